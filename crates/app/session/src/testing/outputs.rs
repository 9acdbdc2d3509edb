// SPDX-License-Identifier: Apache-2.0
//! Reproducers, corpus, dictionary and coverage, and what the user is told about the runs.

use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::fs;
use std::io;
use std::path::Path;
use std::time::{Duration, Instant};

use algo_fuzz::{Finding, Report};
use c_load::{Caller, HARNESS_FILE};
use cfa::Span;
use cfa_vm::Resource;
use concrete_libc::{Ending, FailureShim};
use cpa_core::{CheckId, Stop};
use file_io::{Kind, shown};
use native_run::{SanitizerBuild, special_sanitizer};
use plain_text::{encode, from_os, to_path};
use report::checks::Status;
use report::lcov::{FileCoverage, name_span};
use report::{Runs, SampleResult, Summary};
use test_case::dictionary;

use super::recorded::RECORDED_RUNS;
use super::{Samples, findings, fuzz_targets};
use crate::Failure;
use crate::ledger::Confirmations;
use crate::places;
use crate::results::Results;

/// The wall time after which no further test case is confirmed.
const CONFIRMATION_TIME: Duration = Duration::from_secs(120);
/// A construct that cannot be executed is reported if at least one in this many runs ends there.
const NOTABLE_OBSTACLE: u64 = 20;
/// The most functions that the note on a unit test names.
const MAX_VARIED_NAMES: usize = 3;

impl Results<'_> {
    /// Adds what the runs have shown to the summary, and writes the files that the user has asked for.
    pub(crate) fn add_runs(&self, samples: &Samples, summary: &mut Summary) -> Result<(), Failure> {
        self.warn_of_findings(summary);
        self.write_reproducers(summary)?;
        let Some(report) = &self.ledger.campaign.report else {
            let skipped = |option| {
                format!("{option} had no effect: the analysis ended before the program was run")
            };
            summary.notes.extend(samples.requested_by.map(skipped));
            return Ok(());
        };
        let runs = Runs {
            count: report.runs,
            samples: self.sample_results(samples, report, summary),
            files: self.coverage(report),
            is_unit_test: report.scenarios.is_some(),
            varies_change: report.varies_change,
        };
        samples.describe_recordings(report, summary);
        let tests = &self.request.tests;
        self.describe_unit_test(report, summary);
        if let Some(folder) = &tests.write_fuzz_targets {
            let count = fuzz_targets::write(self.outputs, folder, &report.corpus)?;
            summary.notes.push(format!("fuzz targets in {}: {count}", shown(folder)));
        }
        if let Some(path) = &tests.lcov {
            self.outputs.write(path, places::TRACEFILE, &encode(&runs.lcov()))?;
        }
        if let Some(path) = &tests.write_recorded {
            match samples.useful_recordings(report) {
                text if text.is_empty() && path.exists() => {
                    summary
                        .notes
                        .push(format!("{} stays as it is, since no run was kept", shown(path)));
                }
                text => self.outputs.write(path, RECORDED_RUNS, text.as_bytes())?,
            }
        }
        if let Some(path) = &tests.write_dictionary {
            self.outputs.write(path, Kind::SCRIPT, dictionary::print(&report.tokens).as_bytes())?;
        }
        // The check of a change leaves the work tree as it is; the cache keeps the new inputs.
        let is_for_change = self.request.since.is_some() || self.request.old_version.is_some();
        if let Some(folder) = tests.corpus.first().filter(|_| !is_for_change) {
            match extend_corpus(folder, samples, report) {
                Ok(0) => {}
                Ok(count) => summary
                    .notes
                    .push(format!("new inputs in the corpus {}: {count}", folder.display())),
                Err(error) => summary
                    .warnings
                    .push(format!("cannot add to the corpus {}: {error}", folder.display())),
            }
        }
        let is_open =
            summary.lacks_checks || summary.checks.iter().any(|check| check.doubt().is_some());
        if samples.requested_by.is_none() && !(is_open && self.ledger.campaign.takes_input) {
            return Ok(());
        }
        match &report.obstacle {
            Some((ending, 0)) => summary
                .notes
                .push(format!("no run was possible, since each {}", self.phrase(ending))),
            Some((ending, count)) if count * NOTABLE_OBSTACLE >= report.runs => {
                let percentage = count * 100 / report.runs;
                summary.notes.push(format!(
                    "in {percentage} % of the runs, the program {}",
                    self.phrase(ending)
                ));
            }
            _ => {}
        }
        summary.runs = Some(runs).filter(|runs| runs.count > 0);
        Ok(())
    }

    /// Tells what has become of the calls of a unit test, and where its run stops if it does.
    fn describe_unit_test(&self, report: &Report, summary: &mut Summary) {
        if let Some(ending @ (Ending::Unsupported(..) | Ending::Exhausted(..))) =
            &report.test_ending
        {
            summary.warnings.push(format!(
                "the test {}, so its later calls are not varied",
                self.phrase(ending)
            ));
        }
        let varied = report.corpus.iter().filter_map(|case| case.scenario.as_ref());
        let functions =
            BTreeSet::from_iter(varied.flat_map(|it| it.varied_calls()).map(|(name, _)| name));
        if !functions.is_empty() {
            let names = report::text::some_of(&Vec::from_iter(functions), MAX_VARIED_NAMES);
            summary.notes.push(format!(
                "the test's calls of {names} were also run with other arguments; proofs hold only for its own"
            ));
        } else if self.request.tests.unit_test && report.scenarios.unwrap_or(0) == 0 {
            summary.notes.push("no call of a library in another file could be varied".into());
        }
    }

    /// How a run ends, as a phrase with a verb.
    fn phrase(&self, ending: &Ending) -> String {
        let at = |span: &Option<Span>| {
            span.map(|span| format!(" at {}", self.checked.location(span))).unwrap_or_default()
        };
        match ending {
            Ending::Exit(status) => format!("exits with status {status}"),
            Ending::Signal(number) => format!("is killed by signal {number}"),
            Ending::Waiting => "has finished, and waits for the next client or key".into(),
            Ending::Failed => "fails a check".into(),
            Ending::Unsupported(what, span) => {
                format!("stops{} ({what})", at(span))
            }
            Ending::Exhausted(Resource::Work, span) => {
                format!("is cut off{}, since it takes too long", at(span))
            }
            Ending::Exhausted(Resource::Memory, span) => {
                format!("stops{}, since it needs too much memory", at(span))
            }
            Ending::Exhausted(Resource::Stack, span) => {
                format!("stops{}, since its calls nest too deeply", at(span))
            }
        }
    }

    /// The results of the sample commands. A sample that has not run to its end gets a warning.
    fn sample_results(
        &self,
        samples: &Samples,
        report: &Report,
        summary: &mut Summary,
    ) -> Vec<SampleResult> {
        let is_cut_off =
            |ending: &Ending| matches!(ending, Ending::Unsupported(..) | Ending::Exhausted(..));
        let mut results = Vec::new();
        for (command, run) in samples.commands.iter().zip(&report.samples) {
            if is_cut_off(&run.ending) {
                summary
                    .warnings
                    .push(format!("the sample {command:?} {}", self.phrase(&run.ending)));
            }
            if let Ending::Exit(1..) | Ending::Signal(_) = run.ending {
                summary.notes.push(format!("the sample {command:?} {}", self.phrase(&run.ending)));
            }
            let (exit_code, ending) = match &run.ending {
                Ending::Exit(status) => (Some(*status), None),
                other => (None, Some(self.phrase(other))),
            };
            let output = String::from_utf8_lossy(&run.output).into_owned();
            results.push(SampleResult { command: command.clone(), exit_code, ending, output });
        }
        let of_corpus = report.samples.iter().skip(samples.commands.len());
        if let cut_off @ [first, ..] =
            &Vec::from_iter(of_corpus.filter(|run| is_cut_off(&run.ending)))[..]
        {
            let (count, phrase) = (cut_off.len(), self.phrase(&first.ending));
            summary.warnings.push(format!("{count} of the files of the corpus cannot be run to the end; on the first, the program {phrase}"));
        }
        if let left @ 1.. = samples.cases.len() - report.samples.len() {
            summary.warnings.push(format!("{left} of the samples have not been run"));
        }
        results
    }

    /// The coverage of the user's functions. A line has code if an operation starts there, or if it
    /// has the name of the function.
    fn coverage(&self, report: &Report) -> BTreeMap<String, FileCoverage> {
        let mut files = BTreeMap::<String, FileCoverage>::new();
        for function in report.coverage.iter().filter(|it| self.checked.is_users(it.definition)) {
            let name = name_span(self.checked, &function.name, function.definition);
            if let Some(at) = name.map(|span| self.checked.location(span)) {
                let (file, count) =
                    (files.entry(at.file).or_default(), usize::from(function.is_entered));
                *file.functions.entry((at.line, function.name.to_string())).or_default() |= count;
                *file.lines.entry(at.line).or_default() |= count;
            }
            // For lcov, the lines before the name belong to the previous function.
            let is_after_name = |span: Span| span.start > name.unwrap_or(function.definition).start;
            for &(span, is_reached) in
                function.operations.iter().filter(|(span, _)| is_after_name(*span))
            {
                let at = self.checked.location(span);
                let count = usize::from(is_reached);
                *files.entry(at.file).or_default().lines.entry(at.line).or_default() |= count;
            }
        }
        files.remove(HARNESS_FILE);
        files
    }

    /// Warns of each test case that fails a proved check, that uses an uninitialised value, or that
    /// fails where no check is listed.
    fn warn_of_findings(&self, summary: &mut Summary) {
        let campaign = &self.ledger.campaign;
        for check in
            self.ledger.checks.iter().filter(|check| campaign.contradicted.contains(&check.id))
        {
            summary.warnings.push(format!(
                "the check at {} has both a proof and a test case that fails it; unless the test case breaks an \
                 assumption of the proof, please report this as a bug",
                self.checked.location(check.span)
            ));
        }
        for (position, (&span, finding)) in campaign.warnings.iter().enumerate() {
            let origin =
                finding.failure.related.first().map(|&(span, _)| self.checked.location(span));
            let text = format!(
                "a run uses an uninitialized value at {}{}, which only --checks uninitialized counts as a violation: {}",
                self.checked.location(span),
                origin.map(|origin| format!(" (from {origin})")).unwrap_or_default(),
                findings::commands(finding, self.caller).join("; ")
            );
            if position == 0 && summary.violation().is_none() {
                summary.warnings.push(text);
            } else {
                summary.add_background_warning(text);
            }
        }
        for finding in &campaign.unlisted {
            summary.warnings.push(format!(
                "a test case shows {} at {}, where no check is listed: {}",
                findings::description(&finding.failure),
                self.checked.location(finding.failure.span),
                findings::commands(finding, self.caller).join("; ")
            ));
        }
    }

    /// Writes the test case of each violation into a folder, which is named after the place of the violation.
    fn write_reproducers(&self, summary: &mut Summary) -> Result<(), Failure> {
        let Some(parent) = places::reproducers(self.request) else { return Ok(()) };
        let mut violated = summary.checks.iter().filter(|check| check.violation().is_some());
        if self.request.tests.reproducers.is_some()
            && violated.any(|check| !self.ledger.campaign.findings.contains_key(&check.id))
        {
            let note = "a violation with an error path has no reproducer; --harness FILE writes its inputs";
            summary.notes.push(note.into());
        }
        for check in &mut summary.checks {
            let Some(finding) = self.ledger.campaign.findings.get(&check.id) else { continue };
            let at = &check.source.location;
            let file = from_os(to_path(&at.file).file_name().unwrap_or_default());
            let name = to_path(format!("{file}-{}-{}", at.line, at.column));
            let values = self.values_of_finding(check.id);
            let folder = self.outputs.write_tree(&parent.join(name), &|folder| {
                write_finding(folder, finding, self.caller)?;
                values.iter().try_for_each(|text| fs::write(folder.join("values.c"), encode(text)))
            })?;
            if let Status::Violated(violation) = &mut check.status
                && let Some(reproducer) = &mut violation.reproducer
            {
                reproducer.folder = Some(shown(folder));
            }
        }
        Ok(())
    }

    /// The C file with the nondeterministic values of the test case that fails a check, if it has any.
    fn values_of_finding(&self, id: CheckId) -> Option<String> {
        let check = self.ledger.checks.iter().find(|check| check.id == id)?;
        let run = self.ledger.choices_of_finding(check)?;
        Some(report::harness::values(self.program(), &run))
    }

    /// Runs the test case of each violation on a build with sanitizers.
    pub(crate) fn confirm_test_cases(&self, summary: &Summary) -> Confirmations {
        let (mut builds, start) = (BTreeMap::new(), Instant::now());
        let mut results = Confirmations::new();
        for check in &summary.checks {
            let (Some(finding), Some(violation)) =
                (self.ledger.campaign.findings.get(&check.id), check.violation())
            else {
                continue;
            };
            let values = self.values_of_finding(check.id);
            if values.is_some() && violation.reproducer.is_none() {
                // A harness supplies all inputs.
                continue;
            }
            if !self.limits.has_time(Duration::ZERO) || start.elapsed() >= CONFIRMATION_TIME {
                results.insert(check.id, Err(Stop::Timeout.to_string().into()));
                continue;
            }
            let sanitizer = special_sanitizer(finding);
            let build = builds.entry(sanitizer).or_insert_with(|| {
                SanitizerBuild::new(
                    self.checked,
                    self.input,
                    self.substituted,
                    self.caller,
                    sanitizer,
                )
            });
            let result = match build {
                Ok(build) => build.confirm(self.checked, finding, values.as_deref(), violation),
                Err(why) => Err(why.clone().into()),
            };
            results.insert(check.id, result);
        }
        results
    }
}

/// Writes the files of the test case of `finding`, and the C code that injects its failing library
/// call.
fn write_finding(folder: &Path, finding: &Finding, caller: Caller) -> io::Result<()> {
    if caller == Caller::Fuzzer {
        finding.case.write_inputs(folder)?;
    } else {
        finding.case.write_to(folder)?;
    }
    let name = if finding.case.failure.is_some() { "failing-call.c" } else { "signal.c" };
    match FailureShim::of(&finding.case) {
        Some(shim) => fs::write(folder.join(name), shim.source),
        None => Ok(()),
    }
}

/// Adds the inputs that the campaign has kept to a corpus, each named after its digest. Returns how many are new.
fn extend_corpus(folder: &Path, samples: &Samples, report: &Report) -> io::Result<usize> {
    let part = &samples.template.1;
    let mut known =
        HashSet::<_>::from_iter(samples.cases.iter().filter_map(|case| case.part(part)));
    let before = known.len();
    for case in &report.corpus {
        // A test case that comes from another sample has its data elsewhere.
        let others = case.files.values().map(|entry| &entry.contents).chain([&case.input]);
        let Some(input) = case.part(part).or(others.max_by_key(|bytes| bytes.len())) else {
            continue;
        };
        if !input.is_empty() && known.insert(input) {
            let path = folder.join(&project::digest([&**input])[..40]);
            file_io::replace_own_file(&path, input).map_err(io::Error::other)?;
        }
    }
    Ok(known.len() - before)
}
