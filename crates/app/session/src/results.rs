// SPDX-License-Identifier: Apache-2.0
//! Turns the outcome of a run into a summary, a witness, a harness and a report.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::time::{Duration, SystemTime};

use c_load::{Caller, Input};
use c_sema::substitution::Decisions;
use cfa::assertions::{self, AssertionFunction};
use cfa::termination::Ranking;
use cfa::{CheckedModule, Fault, Program, Property, Span};
use cfa_analysis::CallGraph;
use cpa_core::{Check, CheckId, CheckKind, Counterexample, Stop, Verdict};
use file_io::{Kind, Outputs, shown};
use native_run::{ExpectedPlace, build_notes, confirm, settle};
use plain_text::{encode, from_os};
use report::checks::{CheckResult, Status};
use report::harness::Purpose;
use report::html::{self, Extras};
use report::summary::{Summary, UsedContract};
use report::verdict::VerdictLine;
use report::witness::{self, Metadata, Version, file_hash};
use report::{graphml, harness};
use verifier::{Config, SearchReport};

use crate::explain::explain;
use crate::fuzz_input::FuzzInput;
use crate::ledger::Ledger;
use crate::limits::Limits;
use crate::monitor::Observed;
use crate::request::{Request, WitnessFormat};
use crate::validate::{self, Validator, Validity};
use crate::{Detail, Failure, VERSION, library, places};

/// The inputs and outcomes of a finished verification, from which the summary and the output files
/// are made.
pub(crate) struct Results<'a> {
    pub checked: &'a CheckedModule,
    pub property: &'a Property,
    pub input: &'a Input,
    pub ledger: &'a Ledger,
    pub search: &'a SearchReport,
    pub observed: &'a Observed,
    pub request: &'a Request,
    pub limits: &'a Limits,
    pub outputs: &'a Outputs,
    /// Error paths for violations that test cases have shown.
    pub paths: &'a BTreeMap<CheckId, Counterexample>,
    pub caller: Caller,
    pub substituted: &'a Decisions,
}

impl Results<'_> {
    /// The program. If no search has needed it, it is built now.
    pub(crate) fn program(&self) -> &Program {
        self.ledger.loaded.program()
    }

    /// Builds the summary and writes the requested witness.
    pub(crate) fn summary(&self) -> Result<Summary, Failure> {
        let outcome = &self.search.outcome;
        let mut summary = self.ledger.summary(
            self.input,
            self.request.detail > Detail::Statuses || self.request.report.is_some(),
        );
        let notes: BTreeSet<&String> =
            self.search.stages.iter().flat_map(|stage| &stage.notes).collect();
        summary.notes.extend(notes.into_iter().cloned());
        summary.contracts = self.contracts();
        for (span, ranking) in self.rankings() {
            summary.rankings.push((self.checked.location(span), ranking.describe(self.checked)));
        }
        summary.warnings.extend(self.unused_bounds());
        if self.request.describe && self.request.report.is_some() {
            summary.coverage = self.ledger.coverage();
        }
        if self.ledger.checks.is_empty() {
            summary.assumptions = outcome.assumptions().to_vec();
        }
        match outcome.verdict() {
            Verdict::True if !summary.questions.is_empty() => {
                summary.reason = Some(library::questions::REASON.into());
            }
            Verdict::True
                if let Some(driver) = &self.input.driver
                    && let Some(reason) = library::shortfall(driver, self.ledger, &summary) =>
            {
                summary.reason = Some(reason);
                summary.suggestion = Some(
                    "write the driver to a file with --write-harness FILE.c, add the missing \
                     settings and calls, and verify that file."
                        .into(),
                );
            }
            Verdict::True => {
                summary.verdict = VerdictLine::True;
                summary.warnings.extend(self.unchecked());
                self.add_invariants(&mut summary);
                self.write_witness(&mut summary, || self.correctness_witness());
            }
            Verdict::False(run) => {
                let path = self.paths.values().next().filter(|_| run.is_test_case);
                self.write_witness(&mut summary, || self.violation_witness(path.unwrap_or(run)));
                match self.caller {
                    Caller::Startup => {}
                    Caller::Harness => summary.notes.push(
                        "the inputs are a guess; if no caller passes them, edit the harness that \
                         --write-harness FILE.c writes"
                            .into(),
                    ),
                    Caller::Fuzzer => self.crash_files(&mut summary)?,
                }
            }
            Verdict::Unknown(reason) => {
                let explanation = self.ledger.explain(reason, &summary);
                summary.reason = Some(explanation.text);
                summary.statistics.push(("Cause of UNKNOWN".into(), explanation.cause.name.into()));
                if self.caller != Caller::Startup && self.request.max_len.is_none() {
                    summary.notes.push(
                        "fewer inputs may be easier to verify: limit their lengths with --max-len N, \
                         or edit the harness that --write-harness FILE.c writes"
                            .into(),
                    );
                }
                if self.request.explain_unknown || self.request.report.is_some() {
                    summary.advice = explain(self, reason, explanation.is_from_checks);
                }
            }
        }
        Ok(summary)
    }

    /// Whether a violation has a path, and is not one that a test case or the compiled program has shown.
    fn is_replayed(&self, run: &Counterexample) -> bool {
        !run.is_test_case && self.ledger.possible.values().all(|possible| possible.run != *run)
    }

    /// Compiles and runs the program for each possible violation while time remains. Returns a copy
    /// of the ledger in which the reproduced failures are violations.
    pub(crate) fn settle(&self) -> Ledger {
        let mut ledger = self.ledger.clone();
        for check in self.ledger.checks.iter() {
            let Some(possible) = self.ledger.possible_violation(check.id) else { continue };
            let result = if self.limits.has_time(Duration::ZERO) {
                let is_proved = |check: &Check| *self.ledger.verdict(check.id) == Verdict::True;
                settle(
                    self.program(),
                    self.input,
                    self.substituted,
                    &self.ledger.checks,
                    &is_proved,
                    check,
                    possible,
                )
            } else {
                Err(Stop::Timeout.to_string())
            };
            ledger.settle(check.id, result);
        }
        ledger
    }

    /// The contracts that are enforced, or that replace calls.
    fn contracts(&self) -> Vec<UsedContract> {
        let used = self.checked.module.funcs.iter().filter_map(|func| {
            let contract = func.role.contract()?;
            Some(UsedContract {
                name: contract.to_string(),
                digest: contract.digest.to_string(),
                is_enforced: matches!(func.role, cfa::FunctionRole::Enforcement(_)),
            })
        });
        Vec::from_iter(BTreeSet::from_iter(used))
    }

    /// Warnings about the items of `--unwindset` that name no function.
    fn unused_bounds(&self) -> Vec<String> {
        let mut warnings = Vec::new();
        for (name, number, _) in &self.request.input.unwindset {
            let is_mangled = name.starts_with(c_syntax::mangling::MANGLED);
            let is_named = |func: &cfa::Function| {
                *func.name == **name || is_mangled && name.ends_with(&*func.name)
            };
            if !self.checked.module.funcs.iter().any(is_named) {
                warnings.push(format!(
                    "--unwindset {name}.{number} has no effect: the program has no function '{name}'"
                ));
            }
        }
        warnings
    }

    /// Warnings about a proof that checks less than the user may expect.
    fn unchecked(&self) -> Vec<String> {
        let checked = self.checked;
        let mut warnings = Vec::new();
        if is_vacuous(checked, self.property) {
            let entry = &checked.func(checked.module.main).name;
            let missing = match self.request.input.spec {
                Some(_) => "nothing that the property forbids",
                None => "no assertion (is NDEBUG defined?) or other checked operation",
            };
            warnings.push(format!(
                "nothing to check, so TRUE is vacuous: '{entry}' and its callees contain {missing}"
            ));
        }
        if self.property.faults.is_empty()
            && !self.property.calls.iter().any(|call| call == assertions::FAILURE)
        {
            let is_assertion = |name: &&str| {
                AssertionFunction::named(name) == Some(AssertionFunction::Conditional)
                    && checked.find_func(name).is_none_or(|func| checked.func(func).body.is_none())
            };
            let ignored: BTreeSet<&str> =
                checked.calls.iter().map(|(name, ..)| &**name).filter(is_assertion).collect();
            warnings.extend(
                ignored.iter().map(|name| format!("the property does not check calls of '{name}'")),
            );
        }
        warnings
    }

    /// The ranking functions of the proved termination checks, with their places. Others are
    /// omitted, because the loops of one macro share a check, and a bound of `--unwind` may make any
    /// counter look like a ranking function.
    fn rankings(&self) -> Vec<(Span, Ranking)> {
        let ledger = self.ledger;
        let is_proved = |check: &&Check| {
            check.kind == CheckKind::Fault(Fault::NonTermination)
                && *ledger.verdict(check.id) == Verdict::True
        };
        let proved = Vec::from_iter(ledger.checks.iter().filter(is_proved).map(|check| check.span));
        let mut rankings = verifier::rankings(&ledger.facts);
        rankings.retain(|(span, _)| proved.contains(span));
        rankings
    }

    /// Writes the witness that `render` returns, if one is requested. A failure is only reported,
    /// since the verdict does not depend on its witness.
    fn write_witness(
        &self,
        summary: &mut Summary,
        render: impl FnOnce() -> Result<String, String>,
    ) {
        let Some(path) = &self.request.witness else { return };
        match render().map(|text| {
            self.outputs.write(path, places::witness_kind(self.request), &encode(&text))
        }) {
            Ok(Ok(())) => {}
            Ok(Err(error)) => summary.warnings.push(error.into()),
            Err(why) => summary.notes.push(format!("no witness is written: {why}")),
        }
    }

    fn correctness_witness(&self) -> Result<String, String> {
        let (program, invariants) = (self.program(), &self.search.invariants);
        if self.request.witness_format == WitnessFormat::GraphMl {
            return Ok(graphml::correctness(program, invariants, &self.metadata()?));
        }
        let rankings = Vec::from_iter(self.rankings().into_iter().map(|(_, ranking)| ranking));
        Ok(witness::correctness(program, invariants, &rankings, &self.metadata()?))
    }

    fn violation_witness(&self, run: &Counterexample) -> Result<String, String> {
        if !self.is_replayed(run) {
            return Err("a run has shown the violation, and its path is not known".into());
        }
        let render = match self.request.witness_format {
            WitnessFormat::GraphMl => graphml::violation,
            WitnessFormat::V2_0 | WitnessFormat::V2_1 | WitnessFormat::V2_2 => witness::violation,
        };
        Ok(render(self.program(), self.property, run, &self.metadata()?)?)
    }

    /// Writes and runs the harness of each violation, as requested.
    pub(crate) fn execute(&self, summary: &mut Summary) -> Result<(), Failure> {
        let Self { property, request, .. } = self;
        if request.harness.is_none() && !request.confirm {
            return Ok(());
        }
        if request.confirm {
            self.confirm_test_cases(summary);
        }
        let lacks_harness = |check: &CheckResult| {
            check.violation().is_some_and(|it| it.reproducer.is_some())
                && !self.paths.contains_key(&check.id)
        };
        if request.harness.is_some() && summary.checks.iter().any(lacks_harness) {
            let note = "no harness has the arguments and files of a test case; --reproducers DIR writes them";
            summary.notes.push(note.into());
        }
        let violations = summary.checks.iter_mut().filter_map(|check| match &mut check.status {
            Status::Violated(violation) => {
                let check = self.ledger.checks.iter().find(|it| it.id == check.id)?;
                let path =
                    self.ledger.counterexample(check.id).or(self.paths.get(&check.id)).cloned();
                Some((violation, check, path.or_else(|| self.ledger.choices_of_finding(check))?))
            }
            _ => None,
        });
        for (number, (violation, check, ref run)) in (1..).zip(violations) {
            // The test case of a violation with an additional path has been confirmed above.
            let is_additional = self.paths.contains_key(&check.id);
            let is_test_case = self.ledger.finding(check.id).is_some() && !is_additional;
            let program = self.program();
            let notes = build_notes(program, self.input, self.substituted);
            let save = |text: &str| {
                let path = places::harness(request, number);
                path.map_or(Ok(()), |path| self.outputs.write(&path, Kind::C, &encode(text)))
            };
            // The commands of a reproducer supply the other inputs, and have been confirmed above.
            if is_test_case && violation.reproducer.is_some() {
                save(&(harness::values(program, run) + &notes))?;
                continue;
            }
            let is_replayed = !is_test_case && self.is_replayed(run);
            let purpose = if is_replayed { Purpose::Reproduce } else { Purpose::Settle };
            let mut harness = harness::harness(program, property, run, purpose);
            harness.text += &notes;
            save(&harness.text)?;
            if request.confirm && (is_replayed || is_test_case) && !is_additional {
                let place = ExpectedPlace::new(self.checked, harness.fault, check.span)
                    .with_allocation(self.checked, violation);
                violation.confirmation = Some(match self.limits.has_time(Duration::ZERO) {
                    true => confirm(program, self.input, self.substituted, run, &place, &harness),
                    false => Err(Stop::Timeout.to_string()),
                });
            }
        }
        Ok(())
    }

    /// Writes the input of each violation of a fuzz target, or says how to get it.
    fn crash_files(&self, summary: &mut Summary) -> Result<(), Failure> {
        if places::crash_file(self.request, 1).is_none() {
            summary.notes.push("--crash-file FILE writes the input for the fuzz target".into());
            return Ok(());
        }
        let violations = summary.checks.iter().filter(|check| check.violation().is_some());
        let input = |id| match self.ledger.finding(id) {
            Some(finding) => Some(FuzzInput::of_test_case(&finding.case)),
            None => Some(FuzzInput::of(self.program(), self.ledger.counterexample(id)?)),
        };
        let inputs = violations.filter_map(|check| Some((check, input(check.id)?)));
        let paths = (1..).map_while(|number| places::crash_file(self.request, number));
        for (path, (check, FuzzInput { bytes, caveat })) in paths.zip(inputs) {
            self.outputs.write(&path, Kind::Listed, &bytes)?;
            let caveat = caveat.map(|caveat| format!("; {caveat}")).unwrap_or_default();
            let (path, place) = (shown(path), &check.source.location);
            summary
                .notes
                .push(format!("{path} holds the input for the violation at {place}{caveat}"));
        }
        Ok(())
    }

    fn add_invariants(&self, summary: &mut Summary) {
        let invariants = &self.search.invariants;
        if invariants.locations().next().is_some() {
            let known = witness::loop_invariants(self.program(), invariants);
            let located = known.into_iter().map(|it| (self.program().location(it.place), it.text));
            summary.invariants.extend(located);
        }
    }

    /// Writes the HTML report to `path`.
    pub(crate) fn report(
        &self,
        path: &Path,
        summary: &Summary,
        config: &Config,
    ) -> Result<(), Failure> {
        let extras = Extras {
            options: config.effective_values(),
            explored: self.views().picture,
            log: self.log(),
        };
        let kept = crate::limits::time_after_graphs(self.request, self.ledger);
        let has_time = |layout| self.limits.has_time(kept + layout);
        let page = html::report(self.program(), summary, &extras, has_time);
        Ok(self.outputs.write(path, Kind::MARKUP, page.as_bytes())?)
    }

    /// Downgrades the verdict to UNKNOWN unless its witness is accepted.
    pub(crate) fn self_check(
        &self,
        validator: &Validator<'_>,
        summary: &mut Summary,
    ) -> Result<(), Failure> {
        if self.checked.module.has_threads() {
            summary.notes.push("the self-check does not test what is decided about threads".into());
            return Ok(());
        }
        let metadata = self.metadata()?;
        let verdict = self.search.outcome.verdict();
        let text = match verdict {
            Verdict::True => {
                Some(witness::correctness(self.program(), &self.search.invariants, &[], &metadata))
            }
            Verdict::False(run) if !self.is_replayed(run) => return Ok(()),
            Verdict::False(run) => {
                witness::violation(self.program(), self.property, run, &metadata).ok()
            }
            Verdict::Unknown(_) => return Ok(()),
        };
        let checked = match text.map(|text| validate::read(&text, &self.request.programs)) {
            None => Err("there is none".to_string()),
            Some(Err(problems)) => Err(format!("it is malformed: {problems}")),
            Some(Ok(witness)) => match validator.check(&witness)? {
                Validity::Proof { .. } if *verdict == Verdict::True => Ok(()),
                Validity::Violation(_) if *verdict != Verdict::True => Ok(()),
                Validity::Proof { .. } | Validity::Violation(_) => {
                    Err("it says the opposite".to_string())
                }
                Validity::Rejected(why) | Validity::Unknown(why) => Err(why),
            },
        };
        match checked {
            Ok(()) => summary
                .notes
                .push("the witness of the verdict was accepted by the self-check".to_string()),
            Err(why) => {
                summary.reason = Some(format!(
                    "the verdict {} did not pass the self-check: {why}",
                    self.search.outcome.verdict()
                ));
                summary.verdict = VerdictLine::Unknown;
            }
        }
        Ok(())
    }

    /// Whether the line markers of the program are all the user's. A harness and contracts add their own.
    fn follows_only_given_markers(&self) -> bool {
        let Input { is_as_given, options, sources, .. } = self.input;
        *is_as_given
            && options.line_markers
            && sources
                .iter()
                .zip(&self.checked.sources)
                .all(|(given, used)| given.text == used.text)
    }

    fn metadata(&self) -> Result<Metadata, String> {
        let file = |path: &std::path::PathBuf| {
            let bytes = file_io::read_bytes(path, file_io::MAX_TEXT_BYTES)?;
            Ok::<_, String>((from_os(path), file_hash(&bytes)))
        };
        Ok(Metadata {
            version: match self.request.witness_format {
                WitnessFormat::V2_0 | WitnessFormat::GraphMl => Version::V2_0,
                WitnessFormat::V2_1 => Version::V2_1,
                WitnessFormat::V2_2 => Version::V2_2,
            },
            producer: VERSION.to_string(),
            configuration: self.request.analysis.preset.clone(),
            created: SystemTime::now(),
            files: self.request.programs.iter().map(file).collect::<Result<_, _>>()?,
            specification: self.property.to_string(),
            ignores_line_markers: self.follows_only_given_markers(),
        })
    }
}

/// Whether the property holds vacuously: no function that the entry function may call contains one
/// of its calls, labels or guards. An assertion that constant folding has discharged counts.
fn is_vacuous(checked: &CheckedModule, property: &Property) -> bool {
    let reachable = CallGraph::of_checked(checked).reachable([checked.module.main]);
    let is_checked =
        |name: &str| property.calls.iter().chain(&property.labels).any(|wanted| wanted == name);
    !checked.mentions.iter().any(|(name, func)| reachable.contains(func) && is_checked(name))
        && !checked.guards.iter().any(|guard| property.faults.contains(&guard.fault))
}
