// SPDX-License-Identifier: Apache-2.0
//! What a session takes from the cache, and what it leaves there.

use cpa_core::Stop;
use report::Summary;
use verifier::{IncrementalRun, Record, Until};

use super::Session;
use crate::cache::ProgramKey;
use crate::ledger::Ledger;
use crate::old_version::Since;
use crate::patience::stall;
use crate::since::profile_of;
use crate::{comparison, version};

impl Session {
    /// Prepares the analysis of the checks in `ledger` to start from what the cache has.
    pub(super) fn resume(&self, ledger: &Ledger) -> Option<IncrementalRun> {
        let (cache, program) = (self.request.cache.as_ref()?, self.program_key());
        let checked = ledger.loaded.checked();
        let earlier = match self.since.as_ref().and_then(Since::old_version) {
            Some(old) => {
                let record =
                    cache.record(&program, &old.digest).ok().flatten().map(|(_, record)| record);
                Ok(Some(comparison::earlier(
                    ledger,
                    &old.result.baseline,
                    record,
                    self.purpose(old),
                )))
            }
            // No record shortens the search within an unwinding bound.
            None if checked.options.unwinding != cfa::Unwinding::default() => return None,
            None => cache.record(&program, self.digest.as_ref()?).map(|found| {
                let (baseline, record) =
                    found.filter(|(_, record)| self.can_resume_from(record))?;
                Some(comparison::earlier(
                    ledger,
                    &baseline,
                    Some(record),
                    verifier::Purpose::Resume,
                ))
            }),
        };
        Some(IncrementalRun::new(
            checked,
            &ledger.checks,
            &self.config,
            earlier,
            cache.refutations(&program),
        ))
    }

    pub(crate) fn program_key(&self) -> ProgramKey {
        ProgramKey::of(&self.input, &version::settings(&self.request, &self.input, &self.config))
    }

    /// Whether the analysis may resume from the cached `record`. A project caches the result of a
    /// proof permanently, so there each open check of the record must have had the full time.
    fn can_resume_from(&self, record: &Record) -> bool {
        !self.request.describe || record.is_complete()
    }

    /// Leaves the record of the analysis in the cache, unless that was cut short by anything but its time limit
    /// or its patience.
    pub(super) fn keep_record(&self, ledger: &Ledger, summary: &Summary) {
        let is_cut_short = self.cancel.is_cancelled()
            && ![Stop::Timeout, stall()].contains(&self.stop())
            || ledger.violations > 0 && self.until() == Until::FirstViolation;
        if let (Some(cache), Some(incremental)) = (&self.request.cache, self.incremental.get())
            && let Some(digest) = &self.digest
            && !is_cut_short
            && let Some(record) = incremental.record(
                &ledger.loaded,
                &ledger.checks,
                |id| &*ledger.outcomes[&id],
                &ledger.alarms,
            )
            && self.can_resume_from(&record)
        {
            cache.keep_record(&self.program_key(), digest, &summary.baseline(), &record);
        }
    }

    /// Leaves the result in the cache, for a later comparison with this version. A run that has stopped at a violation
    /// has not made its usual effort.
    pub(crate) fn keep_result(&self, summary: &Summary) {
        let has_stopped_early = match &summary.change {
            Some(change) => self.since.is_some() && change.judgement != baseline::Judgement::Passed,
            None => self.until() == Until::FirstViolation && summary.violation().is_some(),
        };
        if let (Some(cache), Some(digest)) = (&self.request.cache, &self.digest)
            && summary.version_of_code.is_some()
            && !has_stopped_early
        {
            let baseline = summary.baseline();
            let profile = profile_of(self, &baseline);
            cache.keep_profile(&self.program_key(), &profile);
            cache.keep_result(digest, &self.config, baseline, profile);
        }
    }

    /// Leaves the queries that the induction has refuted in the cache, however the run has ended.
    pub(super) fn keep_refutations(&self, ledger: &Ledger) {
        if let (Some(cache), Some(incremental)) = (&self.request.cache, self.incremental.get())
            && let Some(refutations) = incremental.refutations(&ledger.facts)
        {
            cache.keep_refutations(&self.program_key(), &refutations);
        }
    }

    /// Leaves the test cases of the violations and the corpus in the cache, for the next campaign.
    pub(super) fn keep_corpus(&self, ledger: &Ledger) {
        if let (Some(cache), Some(report)) = (&self.request.cache, &ledger.campaign.report) {
            let failing = ledger.campaign.findings.values().map(|finding| &finding.case);
            cache.keep_corpus(&self.input, failing.chain(&report.corpus));
        }
    }
}
