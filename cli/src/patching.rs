// SPDX-License-Identifier: Apache-2.0
//! The command `cpa-loopabs`: reports which strategies apply to the loops of a program, and writes
//! abstracted programs and patches. Everything that it writes has passed `validation`.

mod guesses;
mod program;
mod search;
mod validation;

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::sync::mpsc::{self, RecvTimeoutError};
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};
use std::thread;
use std::time::Duration;

use c_load::{Failure, Input, InputOptions, users_files};
use cfa::{Program, Source};
use cfa_c::LoadError;
use clap::Parser;
use clap::builder::{PathBufValueParser, TypedValueParser};
use cli_docs::SelfDescription;
use cpa_core::{CancelToken, Check, Cx, Stop, Verdict};
use file_io::{Kind, MAX_TEXT_BYTES, Outputs, console, read_bytes, shown};
use loopabs::{
    Dialect, Emitter, Guesses, Loops, Obligations, Purpose, Report, Strategy, in_form_of,
    same_tokens, unified_diff,
};
use plain_text::{decode, encode, from_os, one_line, readable, to_os, to_path};
use report::verdict::VerdictLine;
use session::{Limits, RunCache};
use steps::Steps;
use verifier::engines::InductionProof;
use verifier::resources::{context, stack_size};
use verifier::{Config, Task, Until, Verification, Verifier};

use self::validation::{Destination, Emitted, Unit};
use crate::{gcc_spellings, process};

/// Replaces the loops of a C program by abstractions, for verifiers that cannot handle them.
///
/// Reports which strategies apply to each loop. h (havoc), n (naive), o (output abstraction) and i
/// (invariants from k-induction) over-approximate the loop, as does m (memory), for pointers and arrays;
/// c (constant extrapolation) and p (phase
/// extrapolation) are exact. If an emitted program passes the selected checks, so does the
/// original; without --checks or --spec, these are the defaults of cpa-verify. Files without
/// `main` are a library, whose functions may be called with any arguments. Exit codes: 0, 1
/// for invalid arguments or input, 2 if no abstraction leads to a proof or the time limit is
/// reached before the output is complete.
#[derive(Clone, Parser, Debug)]
#[command(name = "cpa-loopabs", version, max_term_width = 100)]
struct LoopArgs {
    /// The C files of the program, or a task definition (.yml).
    #[arg(value_name = "PROGRAM.c", required_unless_present_any = ["compile_commands", "man", "completions"])]
    programs: Vec<PathBuf>,

    #[command(flatten)]
    input: InputOptions,
    /// A directory that keeps the preprocessed files.
    #[arg(long, value_name = "DIR", help_heading = "Compiling")]
    #[arg(value_parser = PathBufValueParser::new().try_map(|path| RunCache::open(&path)))]
    cache: Option<RunCache>,
    /// Write a patch for each loop and strategy into this directory; apply it with `patch -p1` in
    /// the directory that is printed, the innermost one that contains the program.
    #[arg(long, value_name = "DIR")]
    emit_patches: Option<PathBuf>,
    /// Write a program with all loops replaced: by the strategies of --strategies, or else by those
    /// that lead to a proof. If the name ends in .patch, write one patch for all files.
    #[arg(long, value_name = "FILE")]
    emit_program: Option<PathBuf>,
    /// The strategies, separated by commas. For --emit-program each loop gets the first one that
    /// applies.
    #[arg(long, value_name = "LIST")]
    strategies: Option<String>,
    /// Only the loop that begins in this line; may be given several times.
    #[arg(long, value_name = "FILE:LINE")]
    loops: Vec<String>,
    /// Verify the emitted program. (It is always read back and compiled.)
    #[arg(long)]
    check: bool,
    /// Let strategy m use only the functions of SV-COMP, as with --spec, in place of those of CBMC.
    #[arg(long)]
    sv_comp: bool,
    /// Leave the loops in place, and write the frames and invariants of strategy m as their contracts.
    #[arg(long, value_name = "LANGUAGE", conflicts_with_all = ["check", "sv_comp"])]
    annotate: Option<Annotation>,
    /// Only assume the invariants and assertions that have been proved here. By default the emitted
    /// program also asserts that they are inductive, for the other verifier to check.
    #[arg(long)]
    trust_invariants: bool,
    /// The analysis that looks for a proof and that verifies emitted programs [default: bmc for the
    /// search, bmc-sat for m, and the default of cpa-verify for --check]
    #[arg(long, value_name = "NAME")]
    preset: Option<String>,
    /// Limit for the CPU time of the whole run: loading, searches, output and --check.
    #[arg(long, value_name = "TIME", default_value = "60s")]
    timelimit: String,
    /// Limit on the work of each search, such as 20G. It gives the same results on every machine.
    #[arg(long, value_name = "STEPS")]
    steplimit: Option<String>,
    /// Do not print the report.
    #[arg(long, short)]
    quiet: bool,
    #[command(flatten)]
    description: SelfDescription,
}

/// A language for loop contracts.
#[derive(Clone, Copy, clap::ValueEnum, Debug)]
enum Annotation {
    /// For `goto-instrument --apply-loop-contracts` and `cpa-verify --apply-loop-contracts`
    Cbmc,
    /// For Frama-C
    Acsl,
}

impl LoopArgs {
    fn dialect(&self) -> Dialect {
        match self.annotate {
            Some(Annotation::Cbmc) => Dialect::CbmcContract,
            Some(Annotation::Acsl) => Dialect::Acsl,
            None if self.sv_comp || self.input.spec.is_some() => Dialect::Competition,
            None => Dialect::Cbmc,
        }
    }

    /// The analysis of `--preset`, or else the named one, with the limits of the run.
    fn analysis(&self, default: &str) -> Result<Config, Failure> {
        self.named_analysis(self.preset.as_deref().unwrap_or(default))
    }

    /// The analysis of a preset, with the limits of the run.
    fn named_analysis(&self, preset: &str) -> Result<Config, Failure> {
        let mut config = Config::preset(preset)?;
        config.set("limits.time.cpu", &self.timelimit)?;
        self.steplimit.iter().try_for_each(|limit| config.set("limits.steps", limit))?;
        Ok(config)
    }

    fn obligations(&self) -> Obligations {
        if self.trust_invariants { Obligations::Trusted } else { Obligations::Emitted }
    }
}

/// The value of the option `loopabs.steps`. Only an abstraction can be emitted, so each is tried for long.
const PHASE_STEPS: Steps = Steps::giga(30);

/// How often the watchdog looks at the time limit.
const TICK: Duration = Duration::from_millis(20);
/// The exit code if a requested result is missing, for lack of a proof or of time.
const EXIT_INCOMPLETE: i32 = 2;

/// How far a job has come.
enum Progress {
    Loading,
    /// The loops are being abstracted, and this number of files has been written.
    Abstracting(usize),
    /// All files are written, and `--check` is verifying the named program.
    Checking(String),
}

/// The time limit of one invocation, shared by the job and the watchdog.
struct Clock {
    limits: Limits,
    /// Whether a search must leave time for `--check`.
    is_checked: bool,
    /// The watchdog takes this lock before it ends the process.
    progress: Mutex<Progress>,
    /// The files that are to be written, once the inputs are known.
    outputs: OnceLock<Outputs>,
}

impl Clock {
    fn progress(&self) -> MutexGuard<'_, Progress> {
        self.progress.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Writes a file, which the watchdog cannot leave truncated.
    fn write(&self, path: &Path, kind: Kind, text: &str) -> Result<(), Failure> {
        let mut progress = self.progress();
        if let Progress::Abstracting(files) = &mut *progress {
            *files += 1;
        }
        let outputs = self.outputs.get().expect("`Job::new` has planned the outputs");
        Ok(outputs.write(path, kind, &encode(text)).map_err(String::from)?)
    }

    /// Removes the outputs of earlier runs that this one has not written again.
    fn remove_stale(&self) -> Result<(), Failure> {
        Ok(self.outputs.get().map_or(Ok(()), |it| it.remove_stale(&[])).map_err(String::from)?)
    }

    /// Reports how far the job has come within the time limit, and ends the process.
    fn expire(&self) -> ! {
        let progress = self.progress();
        let _no_further_output = std::io::stdout().lock();
        let incomplete = |when: &str| {
            (format!("The time limit was reached {when}; raise --timelimit"), EXIT_INCOMPLETE)
        };
        let (message, code) = match &*progress {
            Progress::Loading => incomplete("while the program was being loaded"),
            Progress::Abstracting(files) => {
                incomplete(&format!("before the output was complete (files written: {files})"))
            }
            Progress::Checking(name) => {
                (format!("{name}: Reason: {}\n{name}: {}", Stop::Timeout, VerdictLine::Unknown), 0)
            }
        };
        exit(self.remove_stale().and_then(|()| message.lines().try_for_each(print)).map(|()| code))
    }

    /// `config` with the time that is left.
    fn rest(&self, config: &Config) -> Config {
        self.limits.remaining(config, Duration::ZERO)
    }

    /// A context for a search, which leaves time for the output and for `--check`.
    fn search(&self, config: &Config) -> Cx {
        let (rest, part) = (self.rest(config), if self.is_checked { 0.7 } else { 0.9 });
        context(&Config { time_cpu: rest.time_cpu.map(|left| left.mul_f64(part)), ..rest })
    }

    /// `config` with the time that is left, and with at most these steps.
    fn share(&self, config: &Config, steps: Steps) -> Config {
        Config {
            steps: Some(config.steps.map_or(steps, |own| own.min(steps))),
            ..self.rest(config)
        }
    }
}

/// Runs `cpa-loopabs` with arguments in [lossless text](plain_text), the first of which is the name
/// of the program. Once they are accepted, this function ends the process instead of returning.
pub fn main(arguments: impl Iterator<Item = String>) -> ExitCode {
    process::bound_reservations();
    crate::crash::report_fatal_signals();
    let args = match crate::args::parse::<LoopArgs>(gcc_spellings::respell(arguments.map(to_os))) {
        Ok(args) => args,
        Err(error) => {
            let code = u8::from(error.use_stderr());
            // Nothing sensible can be done if the terminal is gone.
            let _ = error.print();
            return ExitCode::from(code);
        }
    };
    if let Some(text) = args.description.text::<LoopArgs>() {
        return u8::from(crate::output::print(text.trim_end()).is_err()).into();
    }
    exit(supervise(args))
}

/// Ends the process without static destructors, since a thread may still be inside the solver.
fn exit(code: Result<i32, Failure>) -> ! {
    signal_hook::low_level::exit(code.unwrap_or_else(|failure| {
        console::say(&format!("Error: {failure}"));
        1
    }))
}

/// Runs the job on a thread with a large stack, and acts as its watchdog. Returns the exit code.
fn supervise(mut args: LoopArgs) -> Result<i32, Failure> {
    let config = Config { loop_steps: PHASE_STEPS, ..args.analysis("bmc")? };
    let clock = Arc::new(Clock {
        limits: Limits::new(&config),
        is_checked: args.check,
        progress: Mutex::new(Progress::Loading),
        outputs: OnceLock::new(),
    });
    c_load::expand_task(&mut args.programs, &mut args.input)?;
    let (sender, receiver) = mpsc::channel();
    let shared = Arc::clone(&clock);
    // The result is sent before the job is dropped, which takes time for a large program.
    let work = move || match Job::new(&args, config, &shared) {
        Ok(job) => _ = sender.send(job.run()),
        Err(failure) => _ = sender.send(Err(failure)),
    };
    let worker = thread::Builder::new().name("loops".into()).stack_size(stack_size(1));
    worker.spawn(work).map_err(verifier::Error::Thread)?;
    loop {
        match receiver.recv_timeout(TICK) {
            Ok(is_complete) => {
                let is_complete = is_complete?;
                clock.remove_stale()?;
                return Ok(if is_complete { 0 } else { EXIT_INCOMPLETE });
            }
            Err(RecvTimeoutError::Timeout) if clock.limits.has_time(Duration::ZERO) => {}
            Err(RecvTimeoutError::Timeout) => clock.expire(),
            Err(RecvTimeoutError::Disconnected) => {
                console::say("Error: internal error. Please report this bug in cpa-loopabs.");
                return Ok(3);
            }
        }
    }
}

/// The loaded program and the settings of one run of `cpa-loopabs`.
struct Job<'a> {
    args: &'a LoopArgs,
    input: Input,
    config: Config,
    clock: &'a Clock,
    /// The strategies that may be emitted, in the order of preference.
    wanted: Vec<Strategy>,
    program: Arc<Program>,
    /// The contents of each source file before preprocessing.
    originals: Vec<String>,
    loops: Loops,
}

impl<'a> Job<'a> {
    /// Returns false if no abstraction leads to a proof.
    fn run(&self) -> Result<bool, Failure> {
        let args = self.args;
        let reports: Vec<Report> = self
            .loops
            .reports(&self.program)
            .into_iter()
            .filter(|report| self.is_wanted(report))
            .collect();
        if let Some(missing) =
            args.loops.iter().find(|name| !reports.iter().any(|report| is_named(report, name)))
        {
            Err(format!("--loops {}: no loop statement begins there", one_line(missing)))?;
        }
        print(&format!("Target: {}", self.program.machine.properties().join(", ")))?;
        print(&format!("Abstractions are valid for these checks only: {}", self.checks()))?;
        self.assumptions().iter().try_for_each(|line| print(line))?;
        self.input.notes().iter().try_for_each(|note| print(&format!("Note: {note}")))?;
        if !args.quiet {
            for report in &reports {
                let mut report = report.clone();
                report.refused.retain(|(strategy, _)| self.wanted.contains(strategy));
                print(&report.to_string())?;
            }
            if reports.is_empty() {
                print("There is no loop statement that repeats.")?;
            }
        }
        if let Some(folder) = &args.emit_patches {
            self.patches(folder, &reports)?;
        }
        args.emit_program.as_ref().map_or(Ok(true), |file| self.program(file, &reports))
    }

    fn new(args: &'a LoopArgs, config: Config, clock: &'a Clock) -> Result<Self, Failure> {
        let wanted = match &args.strategies {
            Some(list) => list.split(',').map(strategy).collect::<Result<_, _>>()?,
            None if args.annotate.is_some() => vec![Strategy::Memory],
            None => config.loop_strategies.clone(),
        };
        if args.annotate.is_some() && wanted != [Strategy::Memory] {
            Err("--annotate: only strategy m has contracts".to_owned())?;
        }
        let mut input = Input::read(
            &args.programs,
            &args.input,
            &config,
            c_load::Purpose::Rewriting,
            None,
            args.cache.as_ref().map(|it| it as _),
        )?;
        if input.options.firmware != Default::default() {
            Err("loops that devices or handlers affect cannot be abstracted; use cpa-verify"
                .to_owned())?;
        }
        if !input.contracts.is_empty() {
            Err("contracts cannot be applied to a program that is rewritten; use cpa-verify"
                .to_owned())?;
        }
        follow_line_markers(&mut input);
        let outputs = plan_outputs(args, &input).map_err(String::from)?;
        clock.outputs.get_or_init(|| outputs);
        let originals =
            input.units.iter().map(|unit| c_build::read(&unit.path)).collect::<Result<_, _>>()?;
        let options = cfa::Options { loop_sites: true, ..input.options.clone() };
        let program = load(args, &mut input, &options)?;
        *clock.progress() = Progress::Abstracting(0);
        let task = Task::new(program.clone(), program.targets(&input.property), config.clone());
        let mut loops = Loops::new(&program, &task.targets, Purpose::Emission);
        if args.strategies.is_some() && wanted.contains(&Strategy::Invariant) {
            match InductionProof::find(&mut clock.search(&config), &task, &loops)? {
                Some(mut proof) => {
                    let known = proof.invariants();
                    loops = Loops::with_proof(
                        &program,
                        &task.targets,
                        Purpose::Emission,
                        &known,
                        args.obligations(),
                    );
                }
                None => print("There are no invariants: k-induction has no proof.")?,
            }
        }
        let loops = loops.with_memory(&program, &task.targets, args.dialect(), &Guesses::Reliable);
        Ok(Self { args, input, config, clock, wanted, program, originals, loops })
    }

    /// The names of the checks that the abstractions preserve.
    fn checks(&self) -> String {
        match self.args.input.spec {
            Some(_) => self.input.property.name().to_string(),
            None => {
                Vec::from_iter(self.input.categories.iter().map(ToString::to_string)).join(", ")
            }
        }
    }

    /// What all abstractions of the program rely on, each as a line that begins with "Assumed".
    fn assumptions(&self) -> Vec<String> {
        let undefined = &self.program.checked.undefined;
        let mut texts = Vec::from_iter(self.program.assumptions.iter().map(|text| &**text));
        // Summaries do not rely on the front end's model of undefined functions, unless asked to.
        let skips = self.input.options.undefined_functions == cfa::UndefinedFunctions::Skip;
        if !skips && !undefined.is_empty() {
            texts.retain(|text| {
                !undefined.iter().any(|name| text.starts_with(&format!("'{name}'")))
            });
            texts.push(
                "a function without a body starts no thread and installs no handler, unless it is \
                 given the address of a function",
            );
        }
        if self.loops.has_missing_code() {
            texts.push("missing code gives no function such as memcpy a state of its own");
        }
        if self.args.trust_invariants {
            texts.push("the invariants that cpa-loopabs has proved (--trust-invariants)");
        }
        let entry = self.args.input.entry_function.iter();
        let entry = entry.map(|name| format!("Assumed: each execution starts in '{name}'"));
        entry.chain(texts.iter().map(|text| format!("Assumed: {text}"))).collect()
    }

    /// The paragraphs in which an emitted file says what it preserves.
    fn description(&self) -> Vec<String> {
        if self.args.annotate.is_some() {
            return vec![
                "cpa-loopabs has added contracts to this file, and has changed no code.".to_owned(),
                format!("They are guesses for a proof of these checks: {}.", self.checks()),
            ];
        }
        let mut paragraphs = vec![
            "cpa-loopabs has abstracted the loops of this file.".to_owned(),
            format!("Preserved checks: {}.", self.checks()),
            "If this program passes all of them, so does the original, with the same macros and \
             headers. Nothing follows for other checks or for termination, and a violation here \
             need not be one of the original."
                .to_owned(),
        ];
        paragraphs.extend(self.assumptions());
        paragraphs
    }

    fn is_wanted(&self, report: &Report) -> bool {
        if self.args.loops.is_empty() {
            // Other callers of the file may run a loop that the named entry does not reach.
            let is_entry_named = self.args.input.entry_function.is_some();
            return report.repeats && (!is_entry_named || self.loops.is_reachable(report.site));
        }
        self.args.loops.iter().any(|name| is_named(report, name))
    }

    /// Emits and validates one file with the given strategies.
    fn emit(
        &self,
        loops: &Loops,
        file: usize,
        chosen: &BTreeMap<usize, Strategy>,
        to: Destination<'_>,
    ) -> Result<Emitted, String> {
        let description = self.description();
        let emitter = Emitter::new(&self.program, loops, file, |site| {
            chosen.get(&site).copied().unwrap_or(Strategy::Base)
        })
        .checked_by(&self.input.property)
        .described_by(&description);
        let unit = Unit {
            source: &self.program.checked.sources[file],
            original: &self.originals[file],
            input: &self.input,
            index: file,
        };
        unit.emit(&emitter, to)
    }

    /// The patch that gives the file with this index and `name` the `edited` text.
    fn patch(&self, file: usize, name: &str, edited: &str) -> Result<String, String> {
        let stored = decode(&read_bytes(&self.input.units[file].path, MAX_TEXT_BYTES)?);
        Ok(unified_diff(name, &stored, &in_form_of(&stored, edited)))
    }

    fn patches(&self, folder: &Path, reports: &[Report]) -> Result<(), Failure> {
        let wanted = &self.wanted;
        let (root, paths) = relative_paths(&self.input)?;
        let mut names = BTreeSet::new();
        let mut notes = BTreeMap::<String, Vec<String>>::new();
        for Report { site, location, applicable, .. } in reports {
            let file = self.program.loop_sites.sites[*site].span.file as usize;
            let base = readable(&paths[file]).replace('/', "-");
            for (strategy, _) in applicable.iter().filter(|(strategy, _)| wanted.contains(strategy))
            {
                let emitted = match self.emit(
                    &self.loops,
                    file,
                    &[(*site, *strategy)].into(),
                    Destination::InPlace,
                ) {
                    Ok(emitted) => emitted,
                    Err(reason) => {
                        print(&format!("no patch for {location} {strategy}: {reason}"))?;
                        continue;
                    }
                };
                let mut name = format!("{base}.{}.{}.patch", location.line, strategy.name());
                if !names.insert(name.clone()) {
                    name = format!(
                        "{base}.{}-{}.{}.patch",
                        location.line,
                        location.column,
                        strategy.name()
                    );
                    names.insert(name.clone());
                }
                let patch = self.patch(file, &paths[file], &emitted.text)?;
                self.clock.write(&folder.join(&name), Kind::Listed, &patch)?;
                for note in emitted.notes {
                    notes.entry(note).or_default().push(name.clone());
                }
            }
        }
        print(&format!("{} patches in {}", names.len(), shown(folder)))?;
        for (note, patches) in notes {
            print(&format!("{}: {note}", patches.join(", ")))?;
        }
        print(&format!("Apply one with `patch -p1` in {}", shown(root)))?;
        print("For several loops of a file in one patch, use --loops and --emit-program FILE.patch")
    }

    fn load_emitted(&self, sources: &[Source]) -> Result<Arc<Program>, Failure> {
        let options = cfa::Options { loop_sites: false, ..self.program.options.clone() };
        c_load::load(sources, &options)
    }

    /// The verdict on the selected checks of an emitted program.
    fn verdict(&self, program: &Arc<Program>, analysis: Config) -> Result<Verdict, Failure> {
        let checks = Check::all(&program.checked, &self.input.property);
        Ok(decide(program, &checks, analysis, Until::FirstViolation)?.outcome.verdict().clone())
    }

    fn verify(&self, name: &str, sources: &[Source]) -> Result<(), Failure> {
        let program = self.load_emitted(sources)?;
        let line = match self.verdict(&program, self.clock.rest(&self.args.analysis("default")?))? {
            Verdict::True => VerdictLine::True,
            Verdict::False(run) => self.input.violated(&program, run.end(&program)),
            Verdict::Unknown(reason) => {
                print(&format!("{name}: Reason: {reason}"))?;
                VerdictLine::Unknown
            }
        };
        print(&format!("{name}: {line}"))
    }
}

/// Prints `text` as one line, whatever names it contains.
fn print(text: &str) -> Result<(), Failure> {
    crate::output::print(&one_line(text))
}

/// Checks the places of the files that the options ask for.
fn plan_outputs(args: &LoopArgs, input: &Input) -> Result<Outputs, file_io::Error> {
    let headers = input.sources.iter().flat_map(|source| users_files(&source.text)).map(to_path);
    let units = input.units.iter().map(|unit| unit.path.clone());
    let mut outputs = Outputs::new(args.programs.iter().cloned().chain(units).chain(headers));
    if let Some(folder) = &args.emit_patches {
        outputs.plan_folder(folder)?;
    }
    if let Some(path) = &args.emit_program {
        outputs.plan(path, program::kind_of(path))?;
    }
    Ok(outputs)
}

/// Decides checks of an emitted program.
fn decide(
    program: &Arc<Program>,
    checks: &[Check],
    analysis: Config,
    until: Until,
) -> Result<Verification, Failure> {
    let verifier = Verifier { until, invariants: false, ..Verifier::new(analysis) };
    Ok(verifier.verify(&program.into(), checks, &CancelToken::new())?)
}

/// Loads the program. Without `main` and `--function` it is a library.
fn load(
    args: &LoopArgs,
    input: &mut Input,
    options: &cfa::Options,
) -> Result<Arc<Program>, Failure> {
    let (sources, substituted) = input.printed(&input.sources, options)?;
    match cfa_c::load_module(&sources, &substituted) {
        Err(LoadError::NoEntry(_)) if args.input.entry_function.is_none() => {}
        loaded => return Ok(input.with_assumptions(loaded?).into_program().into()),
    }
    if args.emit_program.is_some() && (args.check || args.strategies.is_none()) {
        return Err(Failure::Usage(
            "there is no function 'main', so nothing can be proved; name an entry with --function, or \
             choose the abstractions with --strategies and omit --check"
                .into(),
        ));
    }
    let assumption = "there is no 'main': the client calls any functions with any arguments, but no \
        thread or handler that missing code starts accesses the data of a running loop";
    input.remarks.assumptions.insert(assumption.into());
    input.load(options, cfa_c::load_library)
}

fn strategy(name: &str) -> Result<Strategy, String> {
    Strategy::parse(name.trim())
        .ok_or_else(|| format!("--strategies: invalid value '{name}'; use h, n, c, o, p, i or m"))
}

fn is_named(report: &Report, name: &str) -> bool {
    let Some((file, line)) = name.rsplit_once(':') else { return false };
    let same_file = report.location.file == file
        || Path::new(&report.location.file).file_name().is_some_and(|base| base == file);
    same_file && line.parse() == Ok(report.location.line)
}

/// Replaces a preprocessed input by the source file that its line markers name, if that file still
/// preprocesses to the same tokens.
fn follow_line_markers(input: &mut Input) {
    for (unit, source) in input.units.iter_mut().zip(&mut input.sources) {
        let origin = c_load::origin(&source.text).filter(|_| input.options.line_markers);
        let Some(path) = origin.filter(|path| *path != unit.path && path.is_file()) else {
            continue;
        };
        let name = from_os(&path);
        match unit.compiler.preprocess(&path) {
            Ok(text) if same_tokens(&text, &source.text) => {
                (unit.path, *source) = (path, cfa::Source { name, text });
            }
            _ => {
                input.remarks.notes.insert(format!(
                    "{} is edited, because {name} preprocesses differently; pass that file with \
                     its -I and -D options to edit it",
                    source.name
                ));
            }
        }
    }
}

/// The innermost directory that contains all units, and their paths from there.
fn relative_paths(input: &Input) -> Result<(PathBuf, Vec<String>), String> {
    let locate = |path: &Path| {
        path.canonicalize().map_err(|error| format!("cannot find {}: {error}", shown(path)))
    };
    let paths: Vec<_> =
        input.units.iter().map(|unit| locate(&unit.path)).collect::<Result<_, _>>()?;
    let found = paths[0].ancestors().skip(1).find_map(|root| {
        let relative = |path: &PathBuf| path.strip_prefix(root).ok().map(from_os);
        Some((root.to_owned(), paths.iter().map(relative).collect::<Option<_>>()?))
    });
    Ok(found.expect("absolute paths share the root directory"))
}
