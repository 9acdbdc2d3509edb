// SPDX-License-Identifier: Apache-2.0
//! One invocation of `cpa-verify`, from the input to what is printed.

use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, Instant};

use cfa::{Program, Property, SummarizedCfa};
use cfa_analysis::Blocks;
use cpa_core::{CancelToken, Check, Metric, Statistics};
use report::summary::Summary;
use report::verdict::VerdictLine;
use verifier::resources::memory_used;
use verifier::{Config, Preemption, SearchReport, Until, Verifier};

use crate::args::{Args, Dump, DumpFormat};
use crate::input::{self, Input};
use crate::ledger::Ledger;
use crate::monitor::{Monitor, Observed};
use crate::results::Results;
use crate::validate::{self, Validator, Validity};
use crate::{Failure, dump, limits, output};

/// The most CPU time for deciding whether a proof is vacuous.
const VACUITY_TIME: Duration = Duration::from_secs(2);

/// How long cancelled stages get to report their statistics.
const STATISTICS_GRACE: Duration = Duration::from_millis(500);

/// What is printed on standard output.
pub(crate) enum Reply {
    Text(String),
    Result(Box<Summary>),
}

pub(crate) struct Session {
    pub(crate) args: Args,
    pub(crate) input: Input,
    pub(crate) config: Config,
    pub(crate) start: Instant,
    pub(crate) cancel: CancelToken,
    pub(crate) monitor: Arc<Monitor>,
}

impl Session {
    pub(crate) fn new(args: &Args, config: Config) -> Result<Self, Failure> {
        let mut query_directory =
            config.query_folder.as_ref().filter(|path| !path.is_empty()).map(Into::into);
        if args.dump == Some(Dump::Queries) {
            let missing = "--dump queries requires --output-path".to_owned();
            query_directory = Some(args.output_path.clone().ok_or(missing)?);
        }
        let (mut args, observed) = (output::with_default_paths(args), Default::default());
        let witness =
            input::task::expand(&mut args.programs, &mut args.input).map_err(Failure::Input)?;
        args.validate_witness = args.validate_witness.or(witness);
        let has_witness =
            args.witness.is_some() || args.validate_witness.is_some() || args.self_check;
        let input = Input::read(&args.programs, &args.input, &config, has_witness)
            .map_err(Failure::Input)?;
        args.programs = input.units.iter().map(|unit| unit.path.clone()).collect();
        let monitor = Arc::new(Monitor { args: args.clone(), query_directory, observed });
        Ok(Self { args, input, config, start: Instant::now(), cancel: CancelToken::new(), monitor })
    }

    pub(crate) fn run(&self) -> Result<Reply, Failure> {
        let Self { args, input, config, .. } = self;
        self.monitor.lock().status = "reading the program".into();
        let needs_all = args.dump.is_some() || args.validate_witness.is_some();
        let loader = if needs_all { cfa_c::load } else { cfa_c::load_reachable };
        let options =
            cfa::Options { loop_sites: config.needs_loop_sites(), ..input.options.clone() };
        let program = &input.load(&options, loader)?;
        Ok(Reply::Text(match (args.dump, &args.validate_witness) {
            (Some(Dump::Cfa), _) if !config.summarize => dump::write(program, args.format),
            (Some(Dump::Cfa), _) if args.format == DumpFormat::Text => {
                SummarizedCfa::new(program, &program.targets(&input.property)).dump(program)
            }
            (Some(Dump::Cfa), _) => Err("a summarised CFA is printed as text only".to_owned())?,
            (Some(Dump::Blocks), _) => Blocks::find(program, config.partitioning()).dump(program),
            _ if args.explain_schedule => {
                self.verifier().explain(program, &Check::all(program, &input.property))?.join("\n")
            }
            (_, Some(witness)) => {
                return Ok(Reply::Result(self.validate(program, witness)?.into()));
            }
            (_, None) => return Ok(Reply::Result(self.verify(program)?.into())),
        }))
    }

    /// A verifier for a single verdict, limited to the resources that the process has left.
    pub(crate) fn verifier(&self) -> Verifier {
        Verifier {
            config: limits::remaining(&self.config, self.start),
            until: Until::FirstViolation,
            invariants: false,
            shutdown_grace: Some(Duration::ZERO),
            preemption: Preemption::Signal,
            observer: self.monitor.clone(),
        }
    }

    /// Searches all checks of a property jointly.
    pub(crate) fn search(
        &self,
        verifier: &Verifier,
        program: &Arc<Program>,
        property: &Property,
    ) -> Result<SearchReport, Failure> {
        let checks = Check::all(program, property);
        Ok(verifier.verify(program, &checks, &self.cancel)?.into_decisive())
    }

    /// What is decided so far, for a session that does not return.
    pub(crate) fn abandon(&self, reason: &str) -> Summary {
        let ledger = self.monitor.lock().ledger.clone();
        let mut summary = match ledger {
            Some(ledger) => ledger.summary(&self.input, !self.args.quiet),
            None => self.input.summary(),
        };
        if self.args.self_check || summary.verdict == VerdictLine::Unknown {
            (summary.verdict, summary.reason) = (VerdictLine::Unknown, Some(reason.into()));
        }
        summary.notes.push("the run did not end in time; requested files may be missing".into());
        summary
    }

    /// Resets the monitor and returns what it has observed.
    fn begin_phase(&self, status: &str, ledger: &Ledger) -> Observed {
        let next =
            Observed { status: status.into(), ledger: Some(ledger.clone()), ..Observed::default() };
        std::mem::replace(&mut *self.monitor.lock(), next)
    }

    fn verify(&self, program: &Arc<Program>) -> Result<Summary, Failure> {
        let Self { args, config, input, .. } = self;
        let setup = self.start.elapsed();
        args.output_path.as_deref().map_or(Ok(()), output::create_directory)?;
        let mut verifier = self.verifier();
        let exports = args.witness.is_some() || args.report.is_some() || args.json;
        verifier.invariants = exports || args.self_check || args.dump == Some(Dump::Invariants);
        if args.stats || args.report.is_some() {
            verifier.shutdown_grace = Some(STATISTICS_GRACE);
        }
        if args.input.spec.is_none() && !args.stop_on_fail {
            verifier.until = Until::AllDecided;
        }
        let (property, checks) = (&input.property, Check::all(program, &input.property));
        let mut ledger = Ledger::new(program, &checks);
        self.begin_phase("analysing", &ledger);
        let mut verification = verifier.verify(program, &checks, &self.cancel)?;
        ledger.outcomes = std::mem::take(&mut verification.checks);
        ledger.unreachable = std::mem::take(&mut verification.unreachable);
        ledger.is_closed = true;
        let observed = &self.begin_phase("writing the results", &ledger);
        let log = verification.searches.iter().flat_map(|search| search.log.clone()).collect();
        let search = &SearchReport { log, ..verification.into_decisive() };

        let results = Results { program, property, input, ledger: &ledger, search, observed, args };
        let mut summary = results.summary()?;
        if summary.verdict == VerdictLine::True && args.input.spec.is_none() {
            let mut verifier = self.verifier();
            verifier.config.time_cpu = Some(
                verifier.config.time_cpu.map_or(VACUITY_TIME, |left| VACUITY_TIME.min(left / 2)),
            );
            if verifier.is_vacuous(program, &self.cancel)? {
                let entry = &program.func(program.main).name;
                summary.warnings.push(format!(
                    "TRUE is vacuous: the assumptions exclude every execution of '{entry}'"
                ));
            }
        }
        if args.self_check {
            results.self_check(&Validator { session: self, program }, &mut summary)?;
        }
        let statistics = self.statistics(program, search, setup);
        summary.statistics = statistics.iter().map(|(k, v)| (k.into(), v.to_string())).collect();
        if config.is_portfolio() {
            summary.found_by = search.found_by.clone();
        }
        summary.dump = results.dump(&summary).lines().map(String::from).collect();
        if let Some(path) = &args.report {
            results.report(path, &summary, config)?;
        }
        if let Some(directory) = &args.output_path {
            results.write_all(directory, &summary, config)?;
            summary.notes.push(format!("more details are in the directory {directory:?}"));
        }
        summary.statistics.retain(|_| args.stats);
        Ok(summary)
    }

    fn validate(&self, program: &Arc<Program>, path: &Path) -> Result<Summary, Failure> {
        let text = input::read(path).map_err(Failure::Input)?;
        let malformed =
            |why| Failure::Input(format!("Cannot parse witness {}:\n  {why}", path.display()));
        let witness = validate::read(&text, &self.args.programs).map_err(malformed)?;
        let (verdict, text) = match (Validator { session: self, program }).check(&witness)? {
            Validity::Proof { inductive: true } => (
                VerdictLine::True,
                "accepted: its invariants are inductive and imply the property".into(),
            ),
            Validity::Proof { inductive: false } => (
                VerdictLine::True,
                "accepted: its invariants hold, but the property had to be proved again".into(),
            ),
            Validity::Violation(verdict) => {
                (verdict, "accepted: the execution that it describes reaches the error".into())
            }
            Validity::Rejected(why) => (VerdictLine::Unknown, format!("rejected: {why}")),
            Validity::Unknown(why) => {
                (VerdictLine::Unknown, format!("neither accepted nor rejected: {why}"))
            }
        };
        let mut summary =
            Summary { reason: Some(format!("the witness is {text}")), ..self.input.summary() };
        summary.warnings.extend(witness.warnings);
        if verdict == VerdictLine::True {
            summary.assumptions.extend(program.allocation_assumptions());
        }
        summary.notes.extend(summary.reason.take_if(|_| verdict != VerdictLine::Unknown));
        Ok(Summary { verdict, ..summary })
    }

    fn statistics(&self, program: &Program, search: &SearchReport, setup: Duration) -> Statistics {
        let mut all = Statistics::default()
            .with("Number of program locations", program.nodes.len())
            .with("Number of CFA edges", program.edges.len())
            .with("Number of functions", program.funcs.len())
            .with("Time for analysis setup", setup);
        for stage in search.stages.iter().filter(|stage| stage.outcome.is_some()) {
            if self.config.is_portfolio() {
                all = all.with(format!("Stage {}", stage.name), stage.cpu_time);
            }
            all = all.and(stage.statistics.clone());
        }
        all.with("Total time for cpa-verify", self.start.elapsed())
            .with("Total CPU time for cpa-verify", limits::cpu_time())
            .with("Memory of the process", Metric::Bytes(memory_used().unwrap_or(0)))
    }
}

#[cfg(test)]
mod tests {
    use clap::Parser;
    use cpa_core::Outcome;
    use verifier::Observer;

    use super::*;

    #[test]
    fn an_abandoned_session_reports_what_is_decided() {
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(&file, "int main(int n) { return 1 / n + 1; }").unwrap();
        let args = Args::parse_from([Path::new("cpa-verify"), file.path()]);
        let session = Session::new(&args, Config::preset("default").unwrap()).unwrap();
        let program = session.input.load(&session.input.options, cfa_c::load).unwrap();
        let checks = Check::all(&program, &session.input.property);
        session.begin_phase("busy", &Ledger::new(&program, &checks));
        let proof = Outcome::proof();
        session.monitor.decided(&[&checks[1]], &proof);

        assert_eq!(session.monitor.status_line(), "1/2 checks decided, 0 violated; busy");
        let result = session.abandon("interrupted").json();
        assert_eq!([&result["verdict"], &result["reason"]], ["unknown", "interrupted"]);
        assert_eq!([0, 1].map(|at| &result["checks"][at]["status"]), ["unknown", "proved"]);
    }
}
