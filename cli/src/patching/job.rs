// SPDX-License-Identifier: Apache-2.0
//! The loaded program of one run of `cpa-loopabs`, and how its abstractions are emitted and checked.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use c_load::{Failure, Input, users_files};
use cfa::{Program, Source};
use cfa_c::LoadError;
use cpa_core::{CancelToken, Check, Verdict};
use file_io::{Kind, MAX_TEXT_BYTES, Outputs, read_bytes, shown};
use loopabs::{
    Emitter, Guesses, Loops, Purpose, Report, Strategy, in_form_of, same_tokens, unified_diff,
};
use plain_text::{decode, from_os, to_path};
use report::VerdictLine;
use verifier::engines::InductionProof;
use verifier::{Config, Task, Until, Verification, Verifier};

use super::args::LoopArgs;
use super::clock::{Clock, Progress, print};
use super::validation::{Destination, Emitted, Unit};

/// The loaded program and the settings of one run of `cpa-loopabs`.
pub(super) struct Job<'a> {
    pub(super) args: &'a LoopArgs,
    pub(super) input: Input,
    pub(super) config: Config,
    pub(super) clock: &'a Clock,
    /// The strategies that may be emitted, in the order of preference.
    pub(super) wanted: Vec<Strategy>,
    pub(super) program: Arc<Program>,
    /// The contents of each source file before preprocessing.
    pub(super) originals: Vec<String>,
    pub(super) loops: Loops,
}

impl<'a> Job<'a> {
    pub(super) fn new(
        args: &'a LoopArgs,
        config: Config,
        clock: &'a Clock,
    ) -> Result<Self, Failure> {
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

    /// Whether the files have no entry function, so that one stands for their client.
    pub(super) fn is_library(&self) -> bool {
        self.program.options.entry != self.input.options.entry
    }

    /// The names of the checks that the abstractions preserve.
    pub(super) fn checks(&self) -> String {
        match self.args.input.spec {
            Some(_) => self.input.property.name().to_string(),
            None => {
                Vec::from_iter(self.input.categories.iter().map(ToString::to_string)).join(", ")
            }
        }
    }

    /// What all abstractions of the program rely on, each as a line that begins with "Assumed".
    pub(super) fn assumptions(&self) -> Vec<String> {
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
    pub(super) fn description(&self) -> Vec<String> {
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

    pub(super) fn is_wanted(&self, report: &Report) -> bool {
        if self.args.loops.is_empty() {
            // Other callers of the file may run a loop that the named entry does not reach.
            let is_entry_named = self.args.input.entry_function.is_some();
            return report.repeats && (!is_entry_named || self.loops.is_reachable(report.site));
        }
        self.args.loops.iter().any(|name| is_named(report, name))
    }

    /// Emits and validates one file with the given strategies.
    pub(super) fn emit(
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
    pub(super) fn patch(&self, file: usize, name: &str, edited: &str) -> Result<String, String> {
        let stored = decode(&read_bytes(&self.input.units[file].path, MAX_TEXT_BYTES)?);
        Ok(unified_diff(name, &stored, &in_form_of(&stored, edited)))
    }

    pub(super) fn load_emitted(&self, sources: &[Source]) -> Result<Arc<Program>, Failure> {
        let options = cfa::Options { loop_sites: false, ..self.program.options.clone() };
        c_load::load(sources, &options)
    }

    /// The verdict on the selected checks of an emitted program.
    pub(super) fn verdict(
        &self,
        program: &Arc<Program>,
        analysis: Config,
    ) -> Result<Verdict, Failure> {
        let checks = Check::all(&program.checked, &self.input.property);
        Ok(decide(program, &checks, analysis, Until::FirstViolation)?.outcome.verdict().clone())
    }

    pub(super) fn verify(&self, name: &str, sources: &[Source]) -> Result<(), Failure> {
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

/// Checks the places of the files that the options ask for.
fn plan_outputs(args: &LoopArgs, input: &Input) -> Result<Outputs, file_io::Error> {
    let headers = input.sources.iter().flat_map(|source| users_files(&source.text)).map(to_path);
    let units = input.units.iter().map(|unit| unit.path.clone());
    let mut outputs = Outputs::new(args.programs.iter().cloned().chain(units).chain(headers));
    if let Some(folder) = &args.emit_patches {
        outputs.plan_folder(folder)?;
    }
    if let Some(path) = &args.emit_program {
        outputs.plan(path, kind_of(path))?;
    }
    Ok(outputs)
}

/// Decides checks of an emitted program.
pub(super) fn decide(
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

pub(super) fn is_named(report: &Report, name: &str) -> bool {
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
pub(super) fn relative_paths(input: &Input) -> Result<(PathBuf, Vec<String>), String> {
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

/// The kind of the output at `path`. `patch` and `git apply` skip the seal after the last hunk.
pub(super) fn kind_of(path: &Path) -> Kind {
    if is_patch(path) { Kind::SCRIPT } else { Kind::C }
}

pub(super) fn is_patch(path: &Path) -> bool {
    path.extension().is_some_and(|extension| extension == "patch")
}
