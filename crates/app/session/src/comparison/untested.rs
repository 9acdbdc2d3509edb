// SPDX-License-Identifier: Apache-2.0
//! Checks the changed functions that no run has entered, each alone and against its old version.
//!
//! The fuzzer runs the harness that `--function` would generate. It starts at the outermost changed caller, since the
//! change may have moved a test there.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use algo_fuzz::{Finding, Plan};
use baseline::{Correspondence, is_auxiliary};
use c_load::{Entry, EntryOptions, Failure, Input, Linkable, LoadingStage};
use cfa_c::link::Kept;
use cfa_c::{Executable, InstalledAddresses};
use report::change::Untested;
use steps::Steps;
use verifier::{Testing, Verification};

use crate::ledger::Ledger;
use crate::old_version::OldVersion;
use crate::session::Session;

/// The most functions that are called alone, and the steps for each.
const MAX_STARTS: usize = 4;
const STEPS: Steps = Steps::mega(250);
/// An edited operation may overflow for greater numbers than before, as a new factor does.
const MAX_ORDINARY: i128 = 65_535;

/// What has become of a changed function that no run has entered.
#[derive(Clone)]
pub(crate) struct Alone {
    pub(super) untested: Untested,
    /// The function that has been called for it.
    pub(super) start: String,
    /// A failure of that call which the old version does not have.
    pub(super) finding: Option<Arc<Finding>>,
}

/// The executable in which the harness of a `function` of the `input` runs. It lets `look` see the linked program.
pub(crate) fn lower_alone(
    input: &Input,
    function: &str,
    installed: &InstalledAddresses,
    mut look: impl FnMut(&Linkable<'_>),
) -> Option<Executable> {
    let (options, mut lowered) =
        (cfa::Options { entry: function.into(), ..input.options.clone() }, None);
    let load = |parsed: c_load::Parsed<'_>| {
        let entry =
            Entry::new(input, parsed, EntryOptions { is_named: true, ..EntryOptions::default() })?;
        entry.load(Kept::Reachable, false, |stage| {
            if let LoadingStage::Linked(it) = stage {
                look(it);
                lowered =
                    cfa_c::lower_executable(&it.linked, concrete_libc::provides, installed).ok();
            }
            false
        })?;
        lowered.as_ref().map(|_| ()).ok_or(Failure::Input(String::new()))
    };
    input
        .with_trees(&input.sources, &input.unused, &options, Kept::Reachable, load)
        .ok()
        .and(lowered)
}

impl Session {
    /// Checks the functions that differ from the `old` version, and that the `verification` has neither run nor proved.
    pub(crate) fn check_untested(
        &self,
        old: &Arc<OldVersion>,
        ledger: &Ledger,
        testing: &Testing,
        verification: &Verification,
    ) {
        let Verification { campaign, checks, .. } = verification;
        if campaign.findings.values().any(|it| it.is_regression()) {
            return;
        }
        let (lines, bodies) = (&ledger.listing.lines, self.code.bodies(&self.input));
        let correspondence = Correspondence::between(&old.result.baseline, lines);
        let rows = correspondence
            .changed_rows()
            .filter(|&row| !is_auxiliary(lines[row].file.as_ref().as_ref()));
        let changed = BTreeSet::from_iter(rows.filter_map(|row| Some(&**bodies.get(&row)?)));
        let mut settled = BTreeSet::from_iter(
            bodies.iter().filter(|(row, _)| lines[**row].is_in_function).map(|(_, name)| &**name),
        );
        let open =
            ledger.checks.iter().filter(|it| checks.get(&it.id).is_none_or(|it| !it.is_proof()));
        for row in open.filter_map(|check| Some(ledger.site(check)?.row)) {
            bodies.get(&row).inspect(|name| _ = settled.remove(name.as_str()));
        }
        // The proofs of a unit test hold only for its own values.
        settled.retain(|_| !testing.plan.is_unit_test());
        let coverage = campaign.report.iter().flat_map(|it| &it.coverage);
        settled.extend(coverage.filter(|it| it.is_entered).map(|it| &*it.name));

        let mut searched = BTreeMap::<&str, Option<Option<Arc<Finding>>>>::new();
        let old_functions =
            BTreeSet::from_iter(old.code.bodies(&old.input).values().map(String::as_str));
        for &function in changed.difference(&settled) {
            let start = self.outermost_caller(function, &changed);
            let may_search = searched.len() < MAX_STARTS
                && old_functions.contains(start)
                && start != self.input.options.entry;
            let search = || self.search_alone(start, old, ledger, testing);
            let result = match searched.get(start) {
                Some(known) => known.as_ref().map(|_| None),
                None if may_search && !self.cancel.is_cancelled() => {
                    searched.entry(start).or_insert_with(search).clone()
                }
                None => None,
            };
            let untested =
                Untested { function: function.into(), is_checked_alone: result.is_some() };
            let alone = Alone { untested, start: start.into(), finding: result.flatten() };
            self.alone.lock().iter_mut().for_each(|all| all.push(alone.clone()));
        }
    }

    /// Of the functions that lead to a `function`, the furthest that is `changed` or also calls another such one.
    fn outermost_caller<'s>(&'s self, function: &'s str, changed: &BTreeSet<&str>) -> &'s str {
        let (lines, bodies) = (&self.code.listing.lines, self.code.bodies(&self.input));
        let (mut seen, mut level, mut outermost) =
            (BTreeSet::from([function]), BTreeSet::from([function]), function);
        while !level.is_empty() && !changed.is_subset(&seen) {
            let callers =
                bodies.iter().filter(|(row, _)| lines[**row].tokens().any(|it| level.contains(it)));
            level = Vec::from_iter(callers.map(|(_, name)| name.as_str()))
                .into_iter()
                .filter(|it| seen.insert(it))
                .collect();
            let calls_other = |caller: &str| {
                let rows = bodies.iter().filter(|(_, name)| *name == caller);
                let mut names = rows.flat_map(|(row, _)| lines[*row].tokens());
                names.any(|it| changed.contains(it) && !seen.contains(it))
            };
            let is_start = |it: &&str| changed.contains(it) || calls_other(it);
            outermost = level.iter().copied().find(is_start).unwrap_or(outermost);
        }
        outermost
    }

    /// The first failure of a `function` that its `old` version does not have; `None` if it cannot be called alone.
    fn search_alone(
        &self,
        function: &str,
        old: &Arc<OldVersion>,
        ledger: &Ledger,
        testing: &Testing,
    ) -> Option<Option<Arc<Finding>>> {
        let installed = self.input.libraries.defined().cloned().unwrap_or_default();
        let executable = lower_alone(&self.input, function, &installed, |_| ())?;
        let Plan { options, .. } = &testing.plan;
        let options =
            concrete_libc::Options { libraries: options.libraries.clone(), ..Default::default() };
        let mut plan = Plan::new(executable.into(), options);
        let change = self.change_of(&plan, ledger, old, Some(function));
        let is_evidence = |finding: &Finding| {
            let span = finding.failure.span;
            let is_own = self
                .input
                .sources
                .get(span.file as usize)
                .is_some_and(|it| (span.end as usize) <= it.text.len());
            let is_extreme = finding.choices.values().any(|value| value.abs() > MAX_ORDINARY);
            let is_rescaled =
                finding.failure.is_survived && is_extreme && change.operations.contains(&span);
            finding.is_regression() && is_own && !is_rescaled
        };
        plan.change = Some(change.clone());
        let finding = self.verifier().fuzz(&plan, STEPS, &self.cancel, is_evidence).ok()?;
        Some(finding.map(Arc::new))
    }
}
