// SPDX-License-Identifier: Apache-2.0
//! The command `cpa-loopabs`: reports which strategies apply to the loops of a program, and writes
//! abstracted programs and patches. Everything that it writes has passed `validation`.

mod validation;

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::io::Write;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::sync::{Arc, Mutex};
use std::thread;

use cfa::{MachineModel, Program, Property};
use clap::Parser;
use cpa_core::{CancelToken, Cx, Verdict};
use loopabs::{Augmented, Emitter, Loops, Purpose, Report, Strategy, unified_diff};

use self::validation::{Destination, Emitted, Unit};
use crate::address_space;
use crate::args::{Args, Preprocess, Undefined};
use crate::driver;
use crate::limits::Limits;
use crate::options::Config;
use crate::presets;
use crate::registry::{Analysis, LoopAbstraction, loop_invariants};
use crate::verify::{self, Input, Reply, Source};

/// Writes C programs in which loops are replaced by abstractions, so that verifiers that cannot handle the loops can.
///
/// Prints for each loop which strategies apply, and why the others do not: h (havoc), n (naive), o (output abstraction) and
/// i (invariants, found by k-induction if --strategies names it or a proof needs it) do whatever the loop may do and more,
/// c (constant extrapolation) and p (phase extrapolation) do what the loop does. If an emitted program is safe, so is the
/// original. Exit codes: 0, 1 for wrong arguments or input, 2 if no abstraction leads to a proof.
#[derive(Clone, Parser, Debug)]
#[command(name = "cpa-loopabs", version, max_term_width = 100)]
pub struct LoopArgs {
    /// The C files of the program.
    #[arg(value_name = "PROGRAM.c", required = true)]
    pub programs: Vec<PathBuf>,
    /// Write a patch for each loop and strategy into this folder; they apply with `patch -p1` in the folder of the program.
    #[arg(long, value_name = "DIR")]
    pub emit_patches: Option<PathBuf>,
    /// Write a program with all loops replaced: by the strategies of --strategies, or else by those that lead to a proof.
    #[arg(long, value_name = "FILE")]
    pub emit_program: Option<PathBuf>,
    /// The strategies, separated by commas. For --emit-program each loop gets the first one that applies.
    #[arg(long, value_name = "LIST")]
    pub strategies: Option<String>,
    /// Only the loop that begins in this line; may be given several times.
    #[arg(long, value_name = "FILE:LINE")]
    pub loops: Vec<String>,
    /// Verify the emitted program. (It is always read back and compiled.)
    #[arg(long)]
    pub check: bool,
    /// The property: a .prp file. Without it, the usual error functions and the label ERROR.
    #[arg(long, value_name = "FILE")]
    pub spec: Option<PathBuf>,
    /// The machine has 32-bit int, long and pointers (ILP32). The default is the host's data model.
    #[arg(long = "32", conflicts_with = "lp64")]
    pub ilp32: bool,
    /// The machine has 32-bit int, 64-bit long and pointers (LP64).
    #[arg(long = "64")]
    pub lp64: bool,
    /// The function where the program starts.
    #[arg(long, value_name = "NAME", default_value = "main")]
    pub entry_function: String,
    /// Whether the files go through the C preprocessor of the system first: if they have directives, always, never.
    #[arg(long, value_name = "WHEN", default_value = "auto")]
    pub preprocess: Preprocess,
    /// What a call of an unknown function without body means. Loops with such calls are abstracted
    /// only with `skip`, since the function may be defined in another file.
    #[arg(long, value_name = "MEANING", default_value = "havoc")]
    pub undefined_functions: Undefined,
    /// The analysis that looks for a proof and that verifies emitted programs.
    #[arg(long, value_name = "NAME", default_value = "bmc")]
    pub preset: String,
    /// Limit for the CPU time of each verification.
    #[arg(long, value_name = "TIME", default_value = "60s")]
    pub timelimit: String,
    /// Do not print the report.
    #[arg(long, short)]
    pub quiet: bool,
}

/// Runs `cpa-loopabs` with the given arguments, the first of which is the name of the program.
pub fn main(arguments: impl Iterator<Item = String>) -> ExitCode {
    address_space::bound_reservations();
    let args = match LoopArgs::try_parse_from(arguments) {
        Ok(args) => args,
        Err(error) => {
            let code = u8::from(error.use_stderr());
            // Nothing sensible can be done if the terminal is gone.
            let _ = error.print();
            return ExitCode::from(code);
        }
    };
    let worker = thread::Builder::new()
        .name("loops".into())
        .stack_size(address_space::stack_size(1))
        .spawn(move || Job::run(&args));
    match worker.map(thread::JoinHandle::join) {
        Ok(Ok(Ok(true))) => ExitCode::SUCCESS,
        Ok(Ok(Ok(false))) => ExitCode::from(2),
        Ok(Ok(Err(message))) => {
            eprintln!("Error: {message}");
            ExitCode::from(1)
        }
        Ok(Err(_)) | Err(_) => {
            eprintln!("Error: internal error. This is a fault of cpa-loopabs; please report it.");
            ExitCode::from(3)
        }
    }
}

/// What a run works on.
struct Job<'a> {
    args: &'a LoopArgs,
    input: Input,
    config: Config,
    program: Program,
    property: Property,
    /// The files as the user wrote them.
    originals: Vec<String>,
    loops: Loops,
}

impl<'a> Job<'a> {
    /// Does all that is asked for; false if no abstraction leads to a proof.
    fn run(args: &'a LoopArgs) -> Result<bool, String> {
        let job = Self::new(args)?;
        let reports: Vec<Report> =
            job.loops.reports(&job.program).into_iter().filter(|report| job.is_wanted(report)).collect();
        if let Some(missing) = args.loops.iter().find(|name| !reports.iter().any(|report| is_named(report, name))) {
            return Err(format!("--loops {missing}: no loop statement begins there"));
        }
        say(&format!("Data model: {}", job.program.machine))?;
        // Summaries do not rely on the front end's model of undefined functions, unless asked to.
        let skip = job.input.undefined_functions == cfa::UndefinedFunctions::Skip;
        let is_about_undefined =
            |text: &str| job.program.undefined.iter().any(|name| text.starts_with(&format!("'{name}'")));
        for assumption in job.program.assumptions.iter().filter(|text| skip || !is_about_undefined(text)) {
            say(&format!("Assumed: {assumption}"))?;
        }
        if !args.quiet {
            for report in &reports {
                say(&report.to_string())?;
            }
            if reports.is_empty() {
                say("There is no loop statement.")?;
            }
        }
        if let Some(folder) = &args.emit_patches {
            job.patches(folder, &reports)?;
        }
        args.emit_program.as_ref().map_or(Ok(true), |file| job.program(file, &reports))
    }

    fn new(args: &'a LoopArgs) -> Result<Self, String> {
        let verify_args = verifier_args(args)?;
        let mut config = Config::default();
        presets::apply_preset(&mut config, &args.preset).map_err(|error| error.to_string())?;
        for (key, value) in [("analysis.entryFunction", &args.entry_function), ("limits.time.cpu", &args.timelimit)] {
            config.set(key, value).map_err(|error| error.to_string())?;
        }
        if let Some(strategies) = &args.strategies {
            let wanted = strategies.split(',').map(str::trim).filter(|name| !name.is_empty());
            for name in wanted {
                Strategy::parse(name).ok_or_else(|| format!("--strategies: there is no strategy '{name}'"))?;
            }
            config.loop_strategies = strategies.clone();
        }
        let input = driver::input(&verify_args, &config)?;
        let originals = args.programs.iter().map(|path| driver::read(path)).collect::<Result<Vec<_>, _>>()?;
        let property = match &input.property {
            Some((_, file, text)) => Property::parse(text).map_err(|error| format!("{file}: {error}"))?,
            None => Property::default_errors(),
        };
        let sources: Vec<cfa::Source> =
            input.sources.iter().map(|s| cfa::Source { name: s.name.clone(), text: s.text.clone() }).collect();
        let options = cfa::Options {
            machine: if input.lp64 { MachineModel::Lp64 } else { MachineModel::Ilp32 },
            entry: input.entry.clone(),
            undefined_functions: input.undefined_functions,
            allocation: input.allocation,
            line_markers: input.line_markers,
            loop_sites: true,
        };
        let program = cfa::load(&sources, &options).map_err(|error| format!("Parsing failed: {error}"))?;
        let targets = program.targets(&property);
        let mut loops = Loops::new(&program, &targets, Purpose::Emission);
        if names_invariants(args) {
            let limits = Limits::new(config.time_cpu, config.time_wall, None);
            let mut cx = Cx::new(Box::new(limits), CancelToken::new());
            let known = loop_invariants(&mut cx, &program, &targets, &loops, &config)?;
            if known.locations().next().is_none() {
                say("There are no invariants: k-induction has no proof, or needs none.")?;
            }
            loops = Loops::with_invariants(&program, &targets, Purpose::Emission, &known);
        }
        Ok(Self { args, input, config, program, property, originals, loops })
    }

    fn is_wanted(&self, report: &Report) -> bool {
        self.args.loops.is_empty() || self.args.loops.iter().any(|name| is_named(report, name))
    }

    /// The strategies that are asked for, in their order; all by default.
    fn strategies(&self) -> Vec<Strategy> {
        let names = self.config.loop_strategies.split(',');
        names.filter_map(|name| Strategy::parse(name.trim())).collect()
    }

    /// Emits and validates one file with the given strategies.
    fn emit(
        &self,
        loops: &Loops,
        file: usize,
        chosen: &BTreeMap<usize, Strategy>,
        to: Destination<'_>,
    ) -> Result<Emitted, String> {
        let emitter =
            Emitter::new(&self.program, loops, file, |site| chosen.get(&site).copied().unwrap_or(Strategy::Base));
        let unit = Unit { source: &self.program.sources[file], original: &self.originals[file], lp64: self.input.lp64 };
        unit.emit(&emitter, to)
    }

    fn patches(&self, folder: &Path, reports: &[Report]) -> Result<(), String> {
        fs::create_dir_all(folder).map_err(|error| format!("cannot make {}: {error}", folder.display()))?;
        let wanted = self.strategies();
        let mut names = BTreeSet::new();
        for Report { site, location, applicable, .. } in reports {
            let file = self.program.loop_sites.sites[*site].span.file as usize;
            let base = base_name(&self.args.programs[file]);
            for (strategy, _) in applicable.iter().filter(|(strategy, _)| wanted.contains(strategy)) {
                let emitted = match self.emit(&self.loops, file, &[(*site, *strategy)].into(), Destination::InPlace) {
                    Ok(emitted) => emitted,
                    Err(reason) => {
                        say(&format!("no patch for {location} {strategy}: {reason}"))?;
                        continue;
                    }
                };
                let mut name = format!("{base}.{}.{}.patch", location.line, strategy.name());
                if !names.insert(name.clone()) {
                    name = format!("{base}.{}-{}.{}.patch", location.line, location.column, strategy.name());
                    names.insert(name.clone());
                }
                write(&folder.join(&name), &unified_diff(&base, &self.originals[file], &emitted.text))?;
                emitted.notes.iter().try_for_each(|note| say(&format!("{name}: {note}")))?;
            }
        }
        say(&format!("{} patches in {}", names.len(), folder.display()))
    }

    /// Writes the abstracted program; returns false if it should be a proved one and there is none.
    fn program(&self, path: &Path, reports: &[Report]) -> Result<bool, String> {
        if self.args.programs.len() != 1 {
            return Err("--emit-program: the program must be one file; use --emit-patches for several".to_string());
        }
        let found = match &self.args.strategies {
            Some(_) => Some((self.first_applicable(), self.loops.clone())),
            None => self.proving()?,
        };
        let Some((strategies, loops)) = found else {
            say("No program is written: no strategies were found that lead to a proof; --strategies asks for some")?;
            return Ok(false);
        };
        let emit = |chosen: &BTreeMap<usize, Strategy>| self.emit(&loops, 0, chosen, Destination::File(path));
        let mut chosen: BTreeMap<_, _> = reports.iter().map(|report| (report.site, strategies[report.site])).collect();
        let emitted = emit(&chosen).or_else(|_| {
            // Adds the replacements one by one, to find those that fail validation.
            chosen.values_mut().for_each(|strategy| *strategy = Strategy::Base);
            for report in reports.iter().filter(|report| strategies[report.site] != Strategy::Base) {
                chosen.insert(report.site, strategies[report.site]);
                if let Err(reason) = emit(&chosen) {
                    chosen.insert(report.site, Strategy::Base);
                    say(&format!("loop {} is left alone: {reason}", report.location))?;
                }
            }
            emit(&chosen).map_err(|reason| format!("cannot write {}: {reason}", path.display()))
        })?;
        write(path, &emitted.text)?;
        let name = path.display().to_string();
        let used =
            |Report { site, location, .. }: &Report| format!("{} at {}:{}", chosen[site], location.file, location.line);
        say(&format!("program {name}: {}", reports.iter().map(used).collect::<Vec<_>>().join(", ")))?;
        emitted.notes.iter().try_for_each(|note| say(&format!("{name}: {note}")))?;
        if self.args.check {
            self.verify(&name, emitted.preprocessed)?;
        }
        Ok(true)
    }

    fn first_applicable(&self) -> Vec<Strategy> {
        let wanted = self.strategies();
        let first = |site: usize| {
            let applies = |strategy: &&Strategy| self.loops.summary(site, **strategy).is_ok();
            wanted.iter().find(applies).copied().unwrap_or(Strategy::Base)
        };
        (0..self.program.loop_sites.sites.len()).map(first).collect()
    }

    /// The strategies of a program that was proved, with what they make of the loops.
    fn proving(&self) -> Result<Option<(Vec<Strategy>, Loops)>, String> {
        let limits = Limits::new(self.config.time_cpu, self.config.time_wall, None);
        let mut cx = Cx::new(Box::new(limits), CancelToken::new());
        let program = Augmented::fixed(&self.program, &self.loops, |_| Strategy::Base).program;
        let targets = program.targets(&self.property);
        let mut analysis = LoopAbstraction::for_emission(program, targets, &self.config)?;
        let outcome = analysis.run(&mut cx);
        Ok(match outcome.verdict() {
            Verdict::True => analysis.proof().map(|chosen| (chosen.to_vec(), analysis.loops().clone())),
            Verdict::False(_) | Verdict::Unknown(_) => None,
        })
    }

    fn verify(&self, name: &str, text: String) -> Result<(), String> {
        let source = Source { name: name.to_string(), text };
        let input = Input { sources: vec![source], ..self.input.clone() };
        let limits = Limits::new(self.config.time_cpu, self.config.time_wall, None);
        let args = verifier_args(self.args)?;
        let status = Arc::new(Mutex::new(String::new()));
        let reply = verify::verify(&input, &self.config, &args, limits, CancelToken::new(), status)
            .map_err(|error| format!("{name}: {error:?}"))?;
        let lines = match reply {
            Reply::Lines(lines) => lines,
            Reply::Result(summary) => summary.lines(true, false),
        };
        for line in lines {
            say(&format!("{name}: {line}"))?;
        }
        Ok(())
    }
}

/// Whether --strategies names abstraction by invariants.
fn names_invariants(args: &LoopArgs) -> bool {
    let names = args.strategies.iter().flat_map(|names| names.split(','));
    names.filter_map(|name| Strategy::parse(name.trim())).any(|strategy| strategy == Strategy::Invariant)
}

fn is_named(report: &Report, name: &str) -> bool {
    let Some((file, line)) = name.rsplit_once(':') else { return false };
    let same_file =
        report.location.file == file || Path::new(&report.location.file).file_name().is_some_and(|base| base == file);
    same_file && line.parse() == Ok(report.location.line)
}

/// The same program for `cpa-verify`.
fn verifier_args(args: &LoopArgs) -> Result<Args, String> {
    let mut verifier = Args::try_parse_from(["cpa-verify", "program.c"]).map_err(|error| error.to_string())?;
    verifier.programs.clone_from(&args.programs);
    verifier.spec.clone_from(&args.spec);
    verifier.ilp32 = args.ilp32;
    verifier.lp64 = args.lp64;
    verifier.preprocess = args.preprocess;
    verifier.undefined_functions = args.undefined_functions;
    Ok(verifier)
}

fn base_name(path: &Path) -> String {
    path.file_name().map_or_else(|| path.display().to_string(), |name| name.to_string_lossy().into_owned())
}

fn write(path: &Path, text: &str) -> Result<(), String> {
    fs::write(path, cfa::encoding::encode(text)).map_err(|error| format!("cannot write {}: {error}", path.display()))
}

fn say(line: &str) -> Result<(), String> {
    writeln!(std::io::stdout(), "{line}").map_err(|error| format!("cannot write to standard output: {error}"))
}
