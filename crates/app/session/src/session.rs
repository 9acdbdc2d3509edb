// SPDX-License-Identifier: Apache-2.0
//! One verification, from the input to the summary.

use std::ops::ControlFlow;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, OnceLock};
use std::time::Duration;

use baseline::{Baseline, BaselineFile};
use c_load::{Caller, Entry, Input, Library, Purpose};
use c_sema::substitution::Decisions;
use cfa::{CheckedModule, Program, Property, SummarizedCfa};
use cfa_analysis::Blocks;
use cfa_c::link::Kept;
use cfa_c::{Executable, Loaded};
use cpa_core::{CancelToken, Check, Metric, Outcome, Reason, Statistics, Stop, Verdict};
use file_io::Outputs;
use itertools::Itertools;
use report::summary::Summary;
use report::verdict::VerdictLine;
use verifier::resources::memory_used;
use verifier::schedule::Schedule;
use verifier::{
    Activity, Config, IncrementalRun, Record, SearchReport, SelfCheck, Tested, Testing, Until,
    Verification, Verifier,
};

use crate::cache::ProgramKey;
use crate::ledger::{Ledger, is_cancelled};
use crate::limits::{Deadline, Limits};
use crate::monitor::{Monitor, Observed};
use crate::old_version::Since;
use crate::patience::{Patience, Standing, stall};
use crate::request::{Dump, DumpFormat, Request, SourceLine};
use crate::results::Results;
use crate::testing::Samples;
use crate::timeline::{Phase, Timeline};
use crate::validate::{self, Validator, Validity};
use crate::version::Code;
use crate::{
    Detail, Failure, Host, Milestone, cache, comparison, description, dump, explain, library,
    limits, paths, places, queries, vacuity,
};

/// How long cancelled stages get to report their statistics.
const STATISTICS_GRACE: Duration = Duration::from_millis(500);

/// The part of a time limit that `--self-check` keeps for validating the witness.
const VALIDATION_PART: f64 = 0.25;

/// What a verification gives.
pub enum Reply {
    /// The text that the request has asked for in place of a result. It is empty if the host has
    /// declined or interrupted the verification before its start.
    Text(String),
    /// The result.
    Result(Box<Summary>),
}

/// A verification in progress, as its [`Host`] sees it.
pub struct Session {
    pub(crate) host: Arc<dyn Host>,
    pub(crate) request: Request,
    pub(crate) input: Input,
    pub(crate) config: Config,
    pub(crate) limits: Limits,
    pub(crate) outputs: Arc<Outputs>,
    pub(crate) cancel: CancelToken,
    /// The limit for which the run was cancelled, if it was not by a signal.
    pub(crate) limit_reached: OnceLock<Stop>,
    pub(crate) monitor: Arc<Monitor>,
    /// The lines of the program, if its result is compared with that of another version.
    pub(crate) code: Code,
    /// The name of this version of the program in the cache, if there is a cache.
    pub(crate) digest: Option<String>,
    /// The result in the file of `--baseline`.
    pub(crate) baseline: Option<Baseline>,
    /// The version in the revision of `--since`.
    pub(crate) since: Option<Since>,
    samples: Samples,
    /// How the entry function gets its arguments. Set once the sources are parsed.
    caller: OnceLock<Caller>,
    substituted: OnceLock<Decisions>,
    /// The program lowered for concrete execution. Set during loading, if the program is run on
    /// test cases.
    executable: OnceLock<Arc<Executable>>,
    /// The state of `--self-check`, if requested. Set once the program is loaded.
    self_check: OnceLock<Arc<SelfCheck>>,
    /// The state of the incremental analysis with `--cache`. Set once the program is loaded.
    incremental: OnceLock<Arc<IncrementalRun>>,
}

/// The report of a `search` after the outcomes of some checks in the `ledger` have changed.
fn search_for(ledger: &Ledger, search: &SearchReport) -> SearchReport {
    let outcome = ledger.outcome().unwrap_or_else(|| search.outcome.clone());
    let (stages, log) = (search.stages.clone(), search.log.clone());
    SearchReport { stages, log, ..SearchReport::new(Default::default(), outcome) }
}

/// Reads the program that `request` name. Afterwards, they name its translation units.
pub(crate) fn read_input(request: &mut Request) -> Result<Input, Failure> {
    let named = request.programs.clone();
    let witness =
        c_load::expand_task(&mut request.programs, &mut request.input).map_err(Failure::Input)?;
    request.validate_witness = request.validate_witness.take().or(witness);
    let is_validated = request.validate_witness.is_some() || request.self_check;
    let purpose = if is_validated { Purpose::Validation } else { Purpose::Verification };
    let library = Library::new(&request.programs, &request.input, request.max_len)
        .filter(|_| !request.no_driver);
    let (config, cache) =
        (&request.analysis.config, request.cache.as_ref().map(|cache| cache as _));
    let mut input =
        Input::read(&request.programs, &request.input, config, purpose, library.as_ref(), cache)
            .map_err(Failure::Input)?;
    if input.property.faults.contains(&cfa::Fault::NonTermination) && is_validated {
        let text =
            "witnesses for termination cannot be validated; omit the option that asks for it";
        return Err(Failure::Usage(text.into()));
    }
    input.named_files.take_if(|_| request.programs != named);
    request.programs = input.units.iter().map(|unit| unit.path.clone()).collect();
    Ok(input)
}

impl Session {
    /// The request, in which the files of the program are its translation units.
    pub fn request(&self) -> &Request {
        &self.request
    }

    /// The program as it has been read.
    pub fn input(&self) -> &Input {
        &self.input
    }

    /// The wall time since the start.
    pub fn elapsed(&self) -> Duration {
        self.limits.start.elapsed()
    }

    /// Ends the analysis soon.
    pub fn cancel(&self) {
        self.cancel.cancel();
    }

    pub(crate) fn new(request: &Request, host: Arc<dyn Host>) -> Result<Self, Failure> {
        let config = request.analysis.config.clone();
        let mut limits = Limits::new(&config);
        let mut query_directory: Option<PathBuf> =
            config.query_folder.as_ref().filter(|path| !path.is_empty()).map(plain_text::to_path);
        if request.dump == Some(Dump::Queries) {
            let missing = "--dump queries requires --output-path".to_owned();
            query_directory = Some(request.output_path.clone().ok_or(missing)?);
        }
        let (given, mut request) = (request, places::with_default_paths(request));
        let read = || {
            let samples = Samples::read(given)?;
            let baseline = request.baseline.as_deref().map(BaselineFile::read).transpose()?;
            Ok::<_, Failure>((samples, baseline, read_input(&mut request)?))
        };
        let give_up =
            |limit| host.give_up(crate::watchdog::conclude_unloaded(&*host, given, limit));
        let (mut samples, baseline, input) =
            limits.enforce(read, &give_up).map_err(Failure::Limit)??;
        let outputs = Arc::new(places::plan(&request, Some(&input), query_directory.as_deref())?);
        let code = if request.is_compared() { Code::of(&input) } else { Code::default() };
        let digest =
            || code.digest(&input, &cache::settings(&request, &input, &config), str::to_owned);
        let digest = request.old_version.clone().or_else(|| request.cache.is_some().then(digest));
        for command in &request.tests.samples_from {
            let pause = limits.pause();
            samples.record(command, &input.sources)?;
            limits.resume(pause);
        }
        let monitor = Arc::new(Monitor {
            request: request.clone(),
            query_directory: query_directory.map(|it| queries::Directory::new(it, outputs.clone())),
            observed: Mutex::default(),
            ledger: Mutex::default(),
            timeline: Mutex::new(Timeline::new(limits.inherited)),
            host: Arc::clone(&host),
        });
        Ok(Self {
            host,
            request,
            input,
            config,
            limits,
            outputs,
            cancel: CancelToken::new(),
            limit_reached: OnceLock::new(),
            monitor,
            code,
            digest,
            baseline: baseline.map(BaselineFile::into_run),
            since: None,
            samples,
            caller: OnceLock::new(),
            executable: OnceLock::new(),
            substituted: OnceLock::new(),
            self_check: OnceLock::new(),
            incremental: OnceLock::new(),
        })
    }

    /// Does what the arguments request. Returns `None` if the analysis was abandoned meanwhile.
    pub(crate) fn run(&self) -> Result<Option<Reply>, Failure> {
        let Self { request, input, config, .. } = self;
        self.begin_phase(Phase::Loading, "reading the program");
        let needs_all = request.dump.is_some() || request.validate_witness.is_some();
        let kept =
            if needs_all || request.write_harness.is_some() { Kept::All } else { Kept::Reachable };
        let options = cfa::Options {
            loop_sites: config.needs_loop_sites(),
            marks_restrictions: !needs_all && request.input.spec.is_none(),
            ..input.options.clone()
        };
        self.host.reach(Milestone::LoadingBegins);
        let loaded = self.load(&options, kept);
        self.host.reach(Milestone::LoadingEnds);
        let loaded = &match loaded? {
            ControlFlow::Continue(loaded) => loaded,
            ControlFlow::Break(text) => return Ok(Some(Reply::Text(text))),
        };
        input.reject_invalid_code(loaded.checked())?;
        require_calls(loaded.checked(), &request.input.enforce_contract, &options.entry)?;
        Ok(Some(Reply::Text(match (request.dump, &request.validate_witness) {
            (Some(Dump::Module), _) if request.format == DumpFormat::Text => {
                loaded.checked().dump()
            }
            (Some(Dump::Module), _) => Err("a module is printed as text only".to_owned())?,
            (Some(Dump::Cfa), _) if !config.summarize => {
                dump::write(loaded.program(), request.format)
            }
            (Some(Dump::Cfa), _) if request.format == DumpFormat::Text => {
                let program = loaded.program();
                SummarizedCfa::new(program, &program.targets(&input.property)).dump(program)
            }
            (Some(Dump::Cfa), _) => Err("a summarised CFA is printed as text only".to_owned())?,
            (Some(Dump::Blocks), _) => {
                Blocks::find(loaded.program(), config.partitioning()).dump(loaded.program())
            }
            _ if let Some(place) = &request.state_at => self.states_at(loaded, place)?,
            _ if !request.states_of.is_empty() => {
                self.tell_states(loaded);
                String::new()
            }
            _ if request.explain_schedule => {
                let testing = self.testing().map(Arc::new);
                let verifier = Verifier { until: self.until(), testing, ..self.verifier() };
                verifier
                    .explain(loaded.program(), &Check::all(loaded.checked(), &input.property))?
                    .join("\n")
            }
            (_, Some(witness)) => {
                return Ok(Some(Reply::Result(self.validate(loaded.program(), witness)?.into())));
            }
            (_, None) => return self.verify(loaded),
        })))
    }

    /// The stopping condition: the first violation with `--spec` or `--stop-on-fail`, and otherwise
    /// that all checks are decided. A comparison must not stop at an old violation.
    fn until(&self) -> Until {
        let is_for_comparison = self.since.is_some() || self.request.old_version.is_some();
        if (self.request.input.spec.is_some() || self.request.stop_on_fail) && !is_for_comparison {
            Until::FirstViolation
        } else {
            Until::AllDecided
        }
    }

    /// Parses, links and lowers the program. Returns `Break` with the text to print if the request
    /// ends before lowering, as `--write-harness` does.
    fn load(
        &self,
        options: &cfa::Options,
        kept: Kept,
    ) -> Result<ControlFlow<String, Loaded>, Failure> {
        let Self { request, input, config, .. } = self;
        let mut is_announced = !request.describe;
        input.with_trees(&input.sources, &input.unused, options, kept, |parsed| {
            let decisions = parsed.decisions;
            let entry = Entry::new(input, parsed, request.entry_options())?;
            if let Some(path) = &request.write_harness {
                return Ok(ControlFlow::Break(entry.write(&self.outputs, path)?));
            }
            let caller = entry.caller();
            let is_tested = self.samples.applies(request, config, entry.options(), caller)?;
            let lowered = entry.load(kept, is_tested, |linkable| {
                std::mem::replace(&mut is_announced, true)
                    || self.host.accepts(&description::describe(
                        linkable,
                        request,
                        config,
                        &self.samples,
                    ))
            })?;
            self.caller.get_or_init(|| caller);
            self.substituted.get_or_init(|| decisions.clone());
            let Some((loaded, executable)) = lowered else {
                return Ok(ControlFlow::Break(String::new()));
            };
            if let Some(executable) = executable {
                _ = self.executable.set(executable.into());
            }
            Ok(ControlFlow::Continue(loaded))
        })
    }

    /// A verifier for a single verdict, limited to the resources that the process has left.
    pub(crate) fn verifier(&self) -> Verifier {
        Verifier {
            config: self.limits.remaining(&self.config, self.output_time()),
            until: Until::FirstViolation,
            invariants: false,
            inductive_invariants: false,
            finds_dead_code: false,
            shutdown_grace: Some(Duration::ZERO),
            observer: self.monitor.clone(),
            self_check: self.self_check.get().cloned(),
            skipped_functions: Vec::new(),
            incremental: None,
            testing: None,
        }
    }

    fn caller(&self) -> Caller {
        self.caller.get().copied().unwrap_or(Caller::Startup)
    }

    /// The plan of the search for test cases, if the program is run on any.
    pub(crate) fn testing(&self) -> Option<Testing> {
        let Self { request, input, .. } = self;
        let executable = Arc::clone(self.executable.get()?);
        let mut testing = self.samples.testing(executable, request, input, self.caller());
        // Beside the test cases of the cache, recorded runs would reach no new code, and be dropped.
        if let (Some(cache), None) = (&request.cache, &request.tests.write_recorded) {
            // The names of the files may have changed since the old version.
            let of_old_version =
                self.since.as_ref().and_then(Since::old_version).map(|old| old.corpus.clone());
            let keys = [cache.key_of_corpus(input)].into_iter().chain(of_old_version).dedup();
            testing.plan.earlier_corpus.extend(keys.flat_map(|key| cache.corpus(&key)));
        }
        Some(testing)
    }

    /// Whether the program is run on test cases.
    pub(crate) fn is_tested(&self) -> bool {
        self.executable.get().is_some()
    }

    /// Prepares the analysis of the checks in `ledger` to start from what the cache has.
    fn resume(&self, ledger: &Ledger) -> Option<IncrementalRun> {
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

    fn program_key(&self) -> ProgramKey {
        ProgramKey::of(&self.request, &self.input, &self.config)
    }

    /// Gives the host the states in the files of `--states-of`.
    fn tell_states(&self, loaded: &Loaded) {
        let lines = verifier::Lines {
            files: self.request.states_of.clone(),
            selection: verifier::Selection::All,
        };
        let tell = &mut |found: &_| self.host.states(Ok(found));
        if let Err(stop) = self.verifier().states_at(loaded, lines, &self.cancel, tell) {
            // The analysis knows only that it was cancelled, and the session knows for which limit.
            self.host.states(Err(self.limit_reached.get().unwrap_or(&stop).to_string()));
        }
    }

    /// The text for `--state-at`.
    fn states_at(&self, loaded: &Loaded, place: &SourceLine) -> Result<String, Failure> {
        let first =
            self.request.programs.first().and_then(|path| path.file_name()).unwrap_or_default();
        let file = place.file.as_deref().unwrap_or(Path::new(first));
        let name = format!("{}:{}", file.display(), place.line);
        let wanted = verifier::Lines {
            files: vec![file.into()],
            selection: verifier::Selection::Line(place.line),
        };
        let mut states = None;
        self.verifier()
            .states_at(loaded, wanted, &self.cancel, &mut |found| {
                states = found.values().cloned().reduce(|one, other| [one, other].concat());
            })
            .map_err(|stop| format!("nothing is known at {name}, since {stop}; raise the limit"))?;
        let states = states.ok_or_else(|| {
            format!(
                "{name} is no line of the program with code that may run; name the line of a statement"
            )
        })?;
        let mut lines = Vec::new();
        for (number, facts) in (1..).zip(&states) {
            lines.push(match states.len() {
                1 => format!("At {name}:"),
                count => format!("At {name}, case {number} of {count}:"),
            });
            lines.extend(facts.iter().map(|fact| format!("  {fact}")));
        }
        lines.push(if states.is_empty() {
            format!("No execution reaches {name} without failing a check.")
        } else {
            "What is not listed may have any value, or is not read here.".into()
        });
        Ok(lines.join("\n"))
    }

    /// Fails if the self-check has refuted a pass of abstract interpretation.
    fn require_self_check(&self) -> Result<(), Failure> {
        match self.self_check.get().and_then(|check| check.failure()) {
            Some(why) => Err(verifier::Error::SelfCheck(why.into()).into()),
            None => Ok(()),
        }
    }

    /// Searches all checks of a property jointly.
    pub(crate) fn search(
        &self,
        verifier: &Verifier,
        program: &Arc<Program>,
        property: &Property,
    ) -> Result<SearchReport, Failure> {
        let checks = Check::all(&program.checked, property);
        Ok(verifier.verify(&program.into(), &checks, &self.cancel)?.into_decisive())
    }

    /// The time to reserve for writing the results that are known so far.
    pub(crate) fn output_time(&self) -> Duration {
        let time = |ledger| limits::output_time(&self.request, ledger);
        self.monitor.ledger().as_ref().map_or(Duration::ZERO, time)
    }

    /// Whether the analysis is running, and should end because it has stopped improving.
    pub(crate) fn has_stalled(&self) -> bool {
        let mut ledger = self.monitor.ledger();
        let Some(ledger) = ledger.as_mut().filter(|ledger| !ledger.is_closed) else { return false };
        let now = Standing::of(ledger, self.limits.cpu_time());
        ledger.patience.as_mut().is_some_and(|patience| patience.is_exhausted_at(now))
    }

    /// Ends the recording of results, and returns them. Only the first caller gets them, and has to
    /// pass them to [`Session::conclude`]: the thread of the analysis, or the watchdog.
    pub(crate) fn close_ledger(&self, verification: Option<&mut Verification>) -> Option<Ledger> {
        let mut ledger = self.monitor.ledger();
        let ledger = ledger.as_mut().filter(|ledger| !ledger.is_closed)?;
        if let Some(Verification {
            checks, dead, reachable, alarms, facts, campaign, steps, ..
        }) = verification
        {
            ledger.record(checks.iter().map(|(&id, outcome)| (id, outcome)));
            ledger.dead = std::mem::take(dead);
            ledger.reachable = reachable.take();
            ledger.alarms = std::mem::take(alarms);
            (ledger.facts, ledger.steps) = (facts.clone(), *steps);
            ledger.campaign = std::mem::take(campaign);
        }
        if self.cancel.is_cancelled() || self.limit_reached.get().is_some() {
            ledger.explain_cancellation(&self.stop());
        }
        ledger.is_closed = true;
        Some(ledger.clone())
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
        summary.lacks_checks = ledger.is_none();
        summary.notes.push(match ledger {
            Some(_) => "the run did not end in time; requested files may be missing".into(),
            None => "the run ended before any check was listed; no file is written".into(),
        });
        if self.request.explain_unknown {
            summary.times = self.times();
        }
        summary
    }

    /// Why the run was cancelled.
    fn stop(&self) -> Stop {
        self.limit_reached.get().cloned().unwrap_or(Stop::Cancelled)
    }

    /// Starts charging time to `phase` and sets the status line. Returns the monitor's observations
    /// of the stages so far, and clears them.
    fn begin_phase(&self, phase: Phase, status: &str) -> Observed {
        self.monitor.timeline().begin(phase);
        let next = Observed { status: status.into(), ..Observed::default() };
        std::mem::replace(&mut *self.monitor.lock(), next)
    }

    /// The time of each phase up to now.
    fn times(&self) -> Vec<(String, Duration)> {
        let mut timeline = self.monitor.timeline();
        timeline.begin(Phase::Output);
        timeline.rows()
    }

    fn verify(&self, loaded: &Loaded) -> Result<Option<Reply>, Failure> {
        let Self { request, input, .. } = self;
        let checked = loaded.checked();
        let mut ledger = Ledger::new(loaded, Check::all(checked, &input.property));
        ledger.caller = self.caller();
        ledger.driver.clone_from(&input.driver);
        ledger.judge = library::questions::Judge::new(self.executable.get().cloned()).into();
        if request.is_compared() {
            ledger.list(self.code.listing.clone());
        }
        ledger.patience = Patience::of_run(request, &self.config, &ledger, self.limits.cpu_time());
        ledger.read_reviews().map_err(Failure::Input)?;
        let checks = ledger.checks.clone();
        if let Some(incremental) = self.resume(&ledger) {
            self.incremental.get_or_init(|| Arc::new(incremental));
        }
        let mut testing = self.testing();
        ledger.lacks_paths = (request.witness.is_some() || request.harness.is_some())
            && testing.as_ref().is_some_and(|it| self.samples.hide_paths(it));
        if let (Some(testing), Some(Since::Changed(old))) = (&mut testing, &self.since) {
            self.aim_at_change(testing, &ledger, old);
        }
        *self.monitor.ledger() = Some(ledger);
        if request.self_check {
            self.begin_phase(Phase::Validation, "finding runs for the self-check");
            let check = self.verifier().prepare_self_check(loaded.program(), &self.cancel);
            self.self_check.get_or_init(|| check);
        }
        self.begin_phase(Phase::Verifier(Activity::Search), "analysing");
        let mut verifier = self.verifier();
        verifier.incremental = self.incremental.get().cloned();
        verifier.testing = testing.map(Arc::new);
        verifier.skipped_functions = self.input.skipped_functions(checked);
        if request.self_check {
            let Config { time_cpu, time_wall, .. } = &mut verifier.config;
            for limit in [time_cpu, time_wall].into_iter().flatten() {
                *limit = limit.mul_f64(1.0 - VALIDATION_PART);
            }
        }
        let exports = request.witness.is_some()
            || request.report.is_some()
            || request.detail == Detail::Invariants;
        verifier.inductive_invariants = request.witness.is_some();
        verifier.invariants =
            exports || request.self_check || request.dump == Some(Dump::Invariants);
        if request.stats || request.report.is_some() {
            verifier.shutdown_grace = Some(STATISTICS_GRACE);
        }
        verifier.until = self.until();
        let shows_proofs = request.report.is_some() || request.detail >= Detail::Proofs;
        // Under a guessed driver, the verdict depends on how much code is dead.
        verifier.finds_dead_code =
            shows_proofs && verifier.until == Until::AllDecided || input.driver.is_some();
        let mut verification = verifier.verify(loaded, &checks, &self.cancel)?;
        let Some(ledger) = self.close_ledger(Some(&mut verification)) else { return Ok(None) };
        let reply = self.conclude(&ledger, Some(verification.into_decisive()))?;
        if cfg!(debug_assertions) {
            // Building the program asserts that the list of checks is complete.
            loaded.program();
        }
        Ok(Some(reply))
    }

    /// Writes the requested files and returns the result. There is no `search` if the analysis was
    /// abandoned.
    pub(crate) fn conclude(
        &self,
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
            self.host.reach(Milestone::OutputIsLate);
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
        if input.driver.is_some() && ledger.violations > 0 {
            questioned = ledger.clone();
            library::questions::raise(&mut questioned);
            reopened = search_for(&questioned, search);
            results.ledger = &questioned;
            if !questioned.questioned_failures.is_empty() {
                results.search = &reopened;
            }
        }
        let (settled, confirmed);
        if request.confirm {
            self.begin_phase(Phase::Confirmation, "confirming the violations");
            settled = results.settle();
            if settled.violations > results.ledger.violations {
                confirmed = search_for(&settled, search);
                results.search = &confirmed;
            }
            results.ledger = &settled;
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
        results.execute(&mut summary)?;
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
                "the self-check accepted {passes} of the passes of abstract interpretation: {invariants} invariants and summaries, and {states} states of {runs} runs"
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

    /// Whether the analysis may resume from the cached `record`. A project caches the result of a
    /// proof permanently, so there each open check of the record must have had the full time.
    fn can_resume_from(&self, record: &Record) -> bool {
        !self.request.describe || record.is_complete()
    }

    /// Leaves the record of the analysis in the cache, unless that was cut short by anything but its time limit
    /// or its patience.
    fn keep_record(&self, ledger: &Ledger, summary: &Summary) {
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
            cache.keep_result(digest, &self.config, summary.baseline());
        }
    }

    /// Leaves the queries that the induction has refuted in the cache, however the run has ended.
    fn keep_refutations(&self, ledger: &Ledger) {
        if let (Some(cache), Some(incremental)) = (&self.request.cache, self.incremental.get())
            && let Some(refutations) = incremental.refutations(&ledger.facts)
        {
            cache.keep_refutations(&self.program_key(), &refutations);
        }
    }

    /// Leaves the test cases of the violations and the corpus in the cache, for the next campaign.
    fn keep_corpus(&self, ledger: &Ledger) {
        if let (Some(cache), Some(report)) = (&self.request.cache, &ledger.campaign.report) {
            let failing = ledger.campaign.findings.values().map(|finding| &finding.case);
            cache.keep_corpus(&self.input, failing.chain(&report.corpus));
        }
    }

    fn validate(&self, program: &Arc<Program>, path: &Path) -> Result<Summary, Failure> {
        let text = c_build::read(path).map_err(Failure::Input)?;
        let malformed =
            |why| Failure::Input(format!("Cannot parse witness {}:\n  {why}", path.display()));
        let witness = validate::read(&text, &self.request.programs).map_err(malformed)?;
        let validator = Validator { session: self, program, hint: None };
        let (verdict, text) = match validator.check(&witness)? {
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
        summary.assumptions.clone_from(&program.assumptions);
        if verdict == VerdictLine::True {
            summary.assumptions.extend(program.checked.allocation_assumptions());
        }
        summary.notes.extend(summary.reason.take_if(|_| verdict != VerdictLine::Unknown));
        Ok(Summary { verdict, ..summary })
    }

    fn statistics(&self, ledger: &Ledger, search: &SearchReport) -> Statistics {
        let loaded = &ledger.loaded;
        let setup = self.monitor.timeline().setup_time();
        let mut all = Statistics::default();
        if let Some(program) = loaded.built_program() {
            all = all
                .with("Number of program locations", program.nodes.len())
                .with("Number of CFA edges", program.edges.len());
        }
        all = all
            .with("Number of module operations", loaded.checked().flow.size())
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

/// Fails unless the program contains the function that checks each enforced contract.
fn require_calls(
    checked: &CheckedModule,
    enforced: &[c_contracts::Use],
    entry: &str,
) -> Result<(), Failure> {
    for c_contracts::Use { function, .. } in enforced {
        let is_checker = |func: &cfa::Function| matches!(&func.role, cfa::FunctionRole::Enforcement(contract) if *contract.function == **function);
        if !checked.module.funcs.iter().any(is_checker) {
            return Err(Failure::Usage(format!(
                "'{entry}' never calls '{function}', so its contract would not be checked; \
                 add --function {function}"
            )));
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use verifier::{Alarm, AlarmCause, Observer};

    use super::*;

    fn session_for(file: PathBuf, report: Option<PathBuf>) -> Session {
        struct Silent;
        impl Host for Silent {}
        let request = Request { programs: vec![file], report, ..Request::default() };
        Session::new(&request, Arc::new(Silent)).unwrap()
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
        let output = |ledger: &Ledger| match session.conclude(ledger, None) {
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
        assert!(output(&ledger).contains("a longer --timelimit may decide more: the fuzzer"));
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
        let Ok(Reply::Result(summary)) = session.conclude(&ledger, None) else { panic!() };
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

        session.limit_reached.set(Stop::Timeout).unwrap();
        let ledger = session.close_ledger(None).unwrap();
        assert!(session.close_ledger(None).is_none());
        assert_eq!(ledger.facts.results::<&str>().count(), 1);
        let Ok(Reply::Result(summary)) = session.conclude(&ledger, None) else { panic!() };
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
