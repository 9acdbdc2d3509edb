// SPDX-License-Identifier: Apache-2.0
//! One invocation of `cpa-verify`, from the input to what is printed.

use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, Instant};

use cfa::{Blocks, Program, Property, SummarizedCfa};
use cpa_core::{CancelToken, Check, Metric, Statistics, Until};
use report::summary::Summary;
use report::verdict::VerdictLine;
use verifier::resources::memory_used;
use verifier::{Config, SearchReport, Verifier};

use crate::args::{Args, Dump, DumpFormat};
use crate::input::{self, Input};
use crate::monitor::Monitor;
use crate::results::Results;
use crate::validate::{self, Validator, Validity};
use crate::{Failure, VERSION, dump, limits, output};

/// The status after the analysis has returned.
pub(crate) const WRITING: &str = "writing the results";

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
        let input = Input::read(&args.programs, &args.input, &config).map_err(Failure::Input)?;
        let (args, observed) = (output::with_default_paths(args), Default::default());
        let monitor = Arc::new(Monitor { args: args.clone(), query_directory, observed });
        Ok(Self { args, input, config, start: Instant::now(), cancel: CancelToken::new(), monitor })
    }

    pub(crate) fn run(&self) -> Result<Reply, Failure> {
        let Self { args, input, config, .. } = self;
        self.monitor.lock().status = "reading the program".into();
        let program = &input::load(&input.sources, &input.options)?;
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

    fn verify(&self, program: &Arc<Program>) -> Result<Summary, Failure> {
        let Self { args, config, input: Input { property, name, .. }, .. } = self;
        let setup = self.start.elapsed();
        args.output_path.as_deref().map_or(Ok(()), output::create_directory)?;
        let mut verifier = self.verifier();
        let exports = args.witness.is_some() || args.report.is_some() || args.json;
        verifier.invariants = exports || args.self_check || args.dump == Some(Dump::Invariants);
        if args.stats || args.report.is_some() {
            verifier.shutdown_grace = Some(STATISTICS_GRACE);
        }
        let search = &self.search(&verifier, program, property)?;
        let observed = &std::mem::take(&mut *self.monitor.lock());
        self.monitor.lock().status = WRITING.into();

        let results = Results { program, property, name, search, observed, args };
        let mut summary = results.summary()?;
        if args.self_check {
            results.self_check(&Validator { session: self, program }, &mut summary)?;
        }
        let statistics = self.statistics(program, search, setup);
        summary.statistics = statistics.iter().map(|(k, v)| (k.into(), v.to_string())).collect();
        summary.found_by = search.found_by.clone().filter(|_| config.is_portfolio());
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
            Validity::Proof => (
                VerdictLine::True,
                "accepted: the invariants hold, and the error is not reached".into(),
            ),
            Validity::Violation => (
                VerdictLine::False { property: Some(self.input.name.clone()) },
                "accepted: the execution that it describes reaches the error".into(),
            ),
            Validity::Rejected(why) => (VerdictLine::Unknown, format!("rejected: {why}")),
            Validity::Unknown(why) => {
                (VerdictLine::Unknown, format!("neither accepted nor rejected: {why}"))
            }
        };
        let mut summary =
            Summary::unknown(VERSION, &self.input.name, &format!("the witness is {text}"));
        if verdict == VerdictLine::True {
            summary.assumptions.extend(program.allocation_assumptions());
        }
        summary.notes.extend(summary.reason.take_if(|_| verdict != VerdictLine::Unknown));
        Ok(Summary { verdict, data_model: Some(program.machine), ..summary })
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
