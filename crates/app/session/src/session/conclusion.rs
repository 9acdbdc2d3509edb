// SPDX-License-Identifier: Apache-2.0
//! Turns the ledger of an analysis that has ended or was abandoned into the result.

use std::time::Duration;

use c_sema::Decisions;
use cpa_core::{Metric, Outcome, Reason, Statistics, Verdict};
use report::{Summary, VerdictLine};
use verifier::resources::memory_used;
use verifier::schedule::Schedule;
use verifier::{SearchReport, Tested};

use super::{Reply, Session};
use crate::ledger::{Ledger, is_cancelled};
use crate::limits::Deadline;
use crate::results::Results;
use crate::timeline::Phase;
use crate::validate::Validator;
use crate::{Detail, Failure, Host, Milestone, explain, library, paths, vacuity};

/// The report of a `search` after the outcomes of some checks in the `ledger` have changed.
fn search_for(ledger: &Ledger, search: &SearchReport) -> SearchReport {
    let outcome = ledger.outcome().unwrap_or_else(|| search.outcome.clone());
    let (stages, log) = (search.stages.clone(), search.log.clone());
    SearchReport { stages, log, ..SearchReport::new(Default::default(), outcome) }
}

impl Session {
    /// Writes the requested files and returns the result. There is no `search` if the analysis was
    /// abandoned.
    pub(crate) fn conclude(
        &self,
        host: &dyn Host,
        ledger: &Ledger,
        search: Option<SearchReport>,
    ) -> Result<Reply, Failure> {
        let Self { request, config, input, limits, .. } = self;
        let (loaded, checked, property) =
            (&ledger.loaded, ledger.loaded.checked(), &input.property);
        self.require_self_check()?;
        if self.cancel.is_cancelled()
            || limits.reached(Deadline::Analysis(self.output_time())).is_some()
        {
            host.reach(Milestone::OutputIsLate);
        }
        let observed = &self.begin_phase(Phase::Output, "writing the results");
        let stopped = || Outcome::unknown(Reason::Stopped(self.stop()));
        let search = &match search {
            Some(search) if self.cancel.is_cancelled() && is_cancelled(&search.outcome) => {
                SearchReport { outcome: stopped(), ..search }
            }
            Some(search) => search,
            None => SearchReport::new(Default::default(), ledger.outcome().unwrap_or_else(stopped)),
        };
        let caller = self.caller();
        let substituted = self.substituted.get_or_init(Decisions::default);
        let mut results = Results {
            outputs: &self.outputs,
            paths: &paths::find(self, ledger)?,
            checked,
            property,
            input,
            ledger,
            search,
            observed,
            request,
            limits,
            caller,
            substituted,
        };
        let (mut questioned, reopened);
        if input.driver.is_some() && !search.outcome.is_proof() {
            questioned = ledger.clone();
            library::questions::raise(&mut questioned);
            if request.max_len.is_none() && !request.is_compared() && !self.cancel.is_cancelled() {
                library::questions::try_long_arrays(&mut questioned);
            }
            reopened = search_for(&questioned, search);
            results.ledger = &questioned;
            if !questioned.questioned_failures.is_empty() {
                results.search = &reopened;
            }
        }
        let (settled, confirmed, changed);
        if request.confirm {
            self.begin_phase(Phase::Confirmation, "confirming the violations");
            settled = results.settle();
            let has_more = settled.violations > results.ledger.violations;
            results.ledger = &settled;
            confirmed = results.confirm();
            if has_more || confirmed.violations < settled.violations {
                changed = search_for(&confirmed, search);
                results.search = &changed;
            }
            results.ledger = &confirmed;
        }
        let mut summary = results.summary()?;
        let of_objects = verifier::object_invariants(&ledger.facts).into_iter();
        summary.invariants.extend(of_objects.map(|(span, text)| (checked.location(span), text)));
        summary.notes.extend(ledger.induction_notes());
        let mut races = ledger
            .checks
            .iter()
            .filter(|it| it.kind == cpa_core::CheckKind::Fault(cfa::Fault::DataRace));
        let is_race_free = races.all(|check| ledger.outcomes[&check.id].is_proof());
        let shared = verifier::shared_objects(&ledger.facts, is_race_free).into_iter();
        summary.shared_objects = shared.map(|object| (object.name, object.protections)).collect();
        results.add_runs(&self.samples, &mut summary)?;
        results.write_harnesses(&mut summary)?;
        explain::advise(&results, self.limit_reached.get(), &mut summary);
        if cfa::Mark::Cover.points(checked).next().is_some() {
            self.begin_phase(Phase::Validation, "searching for the coverage goals");
            vacuity::cover(self, loaded, &ledger.facts, &mut summary)?;
        }
        if summary.verdict == VerdictLine::True && request.input.spec.is_none() {
            self.begin_phase(Phase::Validation, "checking for vacuity");
            vacuity::check(self, loaded, ledger.efforts.steps(), &mut summary)?;
        }
        if input.driver.is_some() {
            self.begin_phase(Phase::Validation, "looking for dead calls");
            summary.functions = library::functions::rows(results.ledger, &summary);
            library::functions::mark_dead_calls(self, results.ledger, &mut summary)?;
        }
        summary.notes.extend(self.incremental.get().and_then(|it| it.note()).map(String::from));
        if let Some(check) = self.self_check.get() {
            let Tested { passes, invariants, runs, states } = check.tested();
            summary.notes.push(format!(
                "the self-check accepted {passes} of the precision levels of abstract interpretation: {invariants} invariants and summaries, and {states} states of {runs} runs"
            ));
            if Schedule::of(config)?.engines.iter().any(|stage| stage.config.explores_module()) {
                summary.notes.push(
                    "the self-check does not test the proofs of the presets memory and memory-bam; it tests the same domain with --preset absint".into(),
                );
            }
        }
        if request.self_check {
            self.begin_phase(Phase::Validation, "validating the witness");
            let hint = match results.search.outcome.verdict() {
                Verdict::False(run) => Some(run),
                Verdict::True | Verdict::Unknown(_) => None,
            };
            results.self_check(
                &Validator { session: self, program: loaded.program(), hint },
                &mut summary,
            )?;
        }
        self.begin_phase(Phase::Output, "writing the results");
        summary.times = self.times();
        let statistics = self.statistics(ledger, search);
        summary.statistics.extend(statistics.iter().map(|(k, v)| (k.into(), v.to_string())));
        if config.is_portfolio() {
            summary.found_by = search.found_by.clone();
        }
        summary.dump = results.dump(&summary).lines().map(String::from).collect();
        if let Some(path) = &request.report {
            results.report(path, &summary, config)?;
        }
        if let Some(directory) = &request.output_path {
            results.write_all(directory, &summary, config)?;
            summary.notes.push(format!(
                "more details are in the directory \"{}\"",
                file_io::shown(directory)
            ));
        }
        summary.statistics.retain(|_| request.stats);
        let is_open =
            summary.reason.is_some() || summary.checks.iter().any(|it| it.doubt().is_some());
        summary.times = if request.explain_unknown && is_open { self.times() } else { Vec::new() };
        summary.advice.retain(|_| request.explain_unknown);
        self.keep_record(ledger, &summary);
        self.keep_refutations(ledger);
        self.keep_corpus(ledger);
        Ok(Reply::Result(summary.into()))
    }

    /// A summary of the checks decided so far, for a run that must end without writing its output
    /// files.
    pub(crate) fn abandon(&self) -> Summary {
        let mut ledger = self.monitor.ledger().clone();
        ledger.iter_mut().for_each(library::questions::raise);
        let mut summary = match &ledger {
            Some(ledger) => ledger.summary(&self.input, self.request.detail > Detail::Statuses),
            None => self.input.summary(),
        };
        if let Some(ledger) = &ledger {
            summary.functions = library::functions::rows(ledger, &summary);
        }
        if self.request.self_check || summary.verdict == VerdictLine::Unknown {
            (summary.verdict, summary.reason) =
                (VerdictLine::Unknown, Some(self.stop().to_string()));
        }
        summary.lacks_checks |= ledger.is_none();
        summary.notes.push(match ledger {
            Some(_) => "the run did not end in time; requested files may be missing".into(),
            None => "the run ended before any check was listed; no file is written".into(),
        });
        if self.request.explain_unknown {
            summary.times = self.times();
        }
        summary
    }

    /// Fails if the self-check has refuted a pass of abstract interpretation.
    fn require_self_check(&self) -> Result<(), Failure> {
        match self.self_check.get().and_then(|check| check.failure()) {
            Some(why) => Err(verifier::Error::SelfCheck(why.into()).into()),
            None => Ok(()),
        }
    }

    /// The time of each phase up to now.
    fn times(&self) -> Vec<(String, Duration)> {
        let mut timeline = self.monitor.timeline();
        timeline.begin(Phase::Output);
        timeline.rows()
    }

    fn statistics(&self, ledger: &Ledger, search: &SearchReport) -> Statistics {
        let loaded = &ledger.loaded;
        let setup = self.monitor.timeline().setup_time();
        let mut all = Statistics::default();
        if let Some(program) = loaded.built_program().filter(|_| !ledger.is_outline) {
            all = all
                .with("Number of program locations", program.nodes.len())
                .with("Number of CFA edges", program.edges.len());
        }
        if !ledger.is_outline {
            all = all.with("Number of module operations", loaded.checked().flow.size());
        }
        all = all
            .with("Number of functions", loaded.checked().module.funcs.len())
            .with("Time for analysis setup", setup);
        for stage in search.stages.iter().filter(|stage| stage.outcome.is_some()) {
            if self.config.is_portfolio() {
                all = all.with(format!("Stage {}", stage.name), stage.cpu_time);
            }
            all = all.and(stage.statistics.clone());
        }
        if let Some(report) = &ledger.campaign.report {
            let (covered, blocks) = report.blocks;
            all = all
                .with("Number of test cases run", report.runs as usize)
                .with("Number of test cases kept", report.corpus.len())
                .with("Number of solver queries for test cases", report.queries as usize)
                .with("Basic blocks reached by test cases", format!("{covered} of {blocks}"));
        }
        let decided = ledger.decided().map(|check| check.id);
        all.and(ledger.efforts.statistics(decided))
            .with("Total steps of the analysis", ledger.steps)
            .with("Total CPU time for cpa-verify", self.limits.cpu_time())
            .with("Memory of the process", Metric::Bytes(memory_used().unwrap_or(0)))
    }
}

#[cfg(test)]
mod tests {
    use std::path::PathBuf;
    use std::sync::Arc;

    use cfa_c::Loaded;
    use cpa_core::{Check, Stop};
    use verifier::{Alarm, AlarmCause, Observer};

    use super::*;
    use crate::host::Silent;
    use crate::request::Request;

    fn session_for(file: PathBuf, report: Option<PathBuf>) -> Session {
        let request = Request { programs: vec![file], report, ..Request::default() };
        Session::new(&request, &(Arc::new(Silent) as _)).unwrap()
    }

    #[test]
    fn the_time_limit_is_the_reason_only_where_more_time_can_help() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("a.c");
        std::fs::write(&file, "int main(int n) { return 1 / n + 1; }").unwrap();
        let session = session_for(file, None);
        let program = session.input.load(&session.input.options, cfa_c::load_module).unwrap();
        let mut ledger = Ledger::new(
            &Loaded::from(&program),
            Check::all(&program.checked, &session.input.property),
        );
        ledger.explain_cancellation(&Stop::Timeout);
        ledger.outlook.is_beyond_search = true;
        let output = |ledger: &Ledger| match session.conclude(&Silent, ledger, None) {
            Ok(Reply::Result(summary)) => summary.lines(Default::default()).join("\n"),
            _ => panic!("there is no result"),
        };
        session.limit_reached.set(Stop::Timeout).unwrap();
        let alarm = Alarm::new(AlarmCause::Range);
        ledger.alarms.insert(ledger.checks[0].id, alarm.clone());
        assert!(output(&ledger).contains("Reason: the time limit was reached"));

        ledger.alarms.insert(ledger.checks[1].id, alarm);
        let text = output(&ledger);
        assert!(text.contains("most often because an index") && !text.contains("limit"), "{text}");

        ledger.outlook.is_coverage_growing = true;
        assert!(
            output(&ledger).contains("a longer --timelimit may decide more: the search for bugs")
        );
    }

    #[test]
    fn open_lines_are_counted_by_their_origin() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("a.c");
        let text = "int main(int n) {\nint a = 1 / n;\nint b = 2 / n;\nreturn (a ^ b) / n; }";
        std::fs::write(&file, text).unwrap();
        let session = session_for(file, None);
        let program = session.input.load(&session.input.options, cfa_c::load_module).unwrap();
        let mut ledger = Ledger::new(
            &Loaded::from(&program),
            Check::all(&program.checked, &session.input.property),
        );
        let origin = Some(ledger.checks[0].span);
        let alarm = |check: &Check| (check.id, Alarm { origin, ..Alarm::new(AlarmCause::Range) });
        ledger.alarms = ledger.checks.iter().map(alarm).collect();
        ledger.explain_cancellation(&Stop::Timeout);
        let Ok(Reply::Result(summary)) = session.conclude(&Silent, &ledger, None) else { panic!() };
        let style = report::text::Style { list_open: true, ..Default::default() };
        let text = summary.lines(style).join("\n");
        assert!(text.contains("`1 / n`, after which an index"), "{text}");
        let result = serde_json::to_value(summary.json()).unwrap();
        assert_eq!([&result["origins"][0]["line"], &result["origins"][0]["open_lines"]], [2, 3]);
        assert_eq!(result["checks"][1]["origin"]["line"], 2);
    }

    #[test]
    fn an_abandoned_analysis_keeps_its_results_and_gets_its_report() {
        let folder = tempfile::tempdir().unwrap();
        let [file, report] = ["a.c", "r.html"].map(|name| folder.path().join(name));
        std::fs::write(&file, "int main(int n) { return 1 / n + 1; }").unwrap();
        let session = session_for(file, Some(report.clone()));
        let program = session.input.load(&session.input.options, cfa_c::load_module).unwrap();
        let checks = Check::all(&program.checked, &session.input.property);
        session.begin_phase(Phase::Loading, "busy");
        *session.monitor.ledger() = Some(Ledger::new(&Loaded::from(&program), checks.clone()));
        session.monitor.decided(&[&checks[1]], &Outcome::proof());
        let alarm = Alarm { known: "divisor in [0, 9]".into(), ..Alarm::new(AlarmCause::Range) };
        let facts = cpa_core::Facts::default();
        facts.publish(Arc::new("a ranking function"));
        session.monitor.interpreted(&Default::default(), &[(checks[0].id, alarm)].into(), &facts);
        assert_eq!(session.monitor.status_line(), "1/2 checks decided, 0 violated; busy");

        // The limit comes in the middle of the results of a further pass.
        session.monitor.reads_pass();
        session.monitor.decided(&[&checks[0]], &Outcome::proof());
        session.limit_reached.set(Stop::Timeout).unwrap();
        let ledger = session.close_ledger(None).unwrap();
        assert!(session.close_ledger(None).is_none());
        assert_eq!(ledger.facts.results::<&str>().count(), 1);
        let Ok(Reply::Result(summary)) = session.conclude(&Silent, &ledger, None) else { panic!() };
        for summary in [*summary, session.abandon()] {
            let result = serde_json::to_value(summary.json()).unwrap();
            assert_eq!(result["reason"], "the time limit was reached");
            let [open, proved] = [0, 1].map(|at| &result["checks"][at]);
            assert_eq!([&open["status"], &proved["status"]], ["unknown", "proved"]);
            assert_eq!([&open["cause"], &open["known"]], ["range", "divisor in [0, 9]"]);
            let text = summary.lines(Default::default()).join("\n");
            assert!(text.contains("`1 / n`: divisor in [0, 9]; the time limit"), "{text}");
        }
        assert!(std::fs::read_to_string(report).unwrap().contains("divisor in [0, 9]"));
    }
}
