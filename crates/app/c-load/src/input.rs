// SPDX-License-Identifier: Apache-2.0
//! Reads the program and the property.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};

use c_build::{Goal, Preprocessed, PreprocessorCache, Remarks, Settings, Unit, read};
use c_harness::library::Driver;
use c_sema::{Decisions, Selector, Substitutions};
use c_syntax::ast::Ast;
use c_syntax::error::ParseError;
use c_syntax::lazy_parsing::Skipped;
use c_syntax::{CheckPragmas, tokenize_without};
use cfa::{
    Allocation, Category, Fault, LineTable, NodeId, Options, Program, Property, Source,
    UndefinedFunctions,
};
use cfa_c::link::Kept;
use cfa_c::{LoadError, Loaded};
use file_io::shown;
use plain_text::{from_os, to_path};
use report::{Summary, VerdictLine};
use verifier::Config;

use crate::library::{self, Library};
use crate::options::{InputOptions, Preprocess, Undefined};
use crate::{Failure, libraries, variation};

/// A verification task before parsing.
pub struct Input {
    /// The translation units, in link order.
    pub units: Vec<Unit>,
    /// The files that the command line names, also those that a harness replaces. `None` with a
    /// compilation database or a task definition, which name further files in ways of their own.
    pub named_files: Option<Vec<PathBuf>>,
    /// The contracts that are enforced or that replace calls.
    pub contracts: c_contracts::Selection,
    /// The notes on contracts, which are known once the sources have been parsed.
    contract_notes: OnceLock<Vec<String>>,
    /// The functions that are removed or replaced.
    pub substitutions: Substitutions,
    /// The assumptions and notes of reading.
    pub remarks: Remarks,
    /// The libraries that runs call.
    pub libraries: libraries::InstalledLibraries,
    /// The generated `main` of a library, which is a part of one of the sources.
    pub driver: Option<Arc<Driver>>,
    /// The files of answers for that driver. The first takes new answers, and need not exist.
    pub answers: Vec<PathBuf>,
    /// The preprocessed text of each unit.
    pub sources: Vec<Source>,
    /// Whether all sources are files as the user has given them, with no code or line markers of ours.
    pub is_as_given: bool,
    /// For each source, the parts that need not be parsed.
    pub unused: Vec<Skipped>,
    /// How the sources are translated.
    pub options: Options,
    /// Whether the target platform and the C dialect were determined by probing a compiler.
    pub(crate) is_measured: bool,
    /// What must not happen.
    pub property: Property,
    /// The name of the property file, if there is one.
    pub(crate) spec: Option<String>,
    /// The categories of checks that are verified if there is no property file.
    pub categories: Vec<Category>,
}

/// Whether a C `file` seems to define `function`, judged without preprocessing.
pub fn defines(file: &Path, function: &str) -> bool {
    c_build::defined_names(&c_build::read(file).unwrap_or_default()).contains(&function)
}

/// The syntax trees of a program after the contracts and the substitutions.
pub struct Parsed<'a> {
    /// The sources, with the code for the contracts.
    pub sources: &'a [Source],
    /// The tree of each source.
    pub asts: Vec<Ast<'a>>,
    /// The options, with the new name of the entry function.
    pub options: Options,
    /// What the substitutions have changed.
    pub decisions: &'a Decisions,
}

/// What a program is read for.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Purpose {
    /// Its checks are decided.
    Verification,
    /// A witness is read. Its expressions may name any declaration.
    Validation,
    /// The source text will be edited and written out, as by `cpa-loopabs`, so unused declarations
    /// are kept.
    Rewriting,
}

impl Input {
    /// Reads the program in `paths`. Source locations follow the line markers of files that are
    /// already preprocessed, except for an SV-COMP property or a validation. With a `library`
    /// request, a program without an entry function gets a driver.
    pub fn read(
        paths: &[PathBuf],
        given: &InputOptions,
        config: &Config,
        purpose: Purpose,
        library: Option<&Library<'_>>,
        cache: Option<&dyn PreprocessorCache>,
    ) -> Result<Self, String> {
        given.validate()?;
        let mut remarks = Remarks::default();
        let named_files = [paths, &given.stub].concat();
        let settings = Settings { cache, ..build_settings(given, config) };
        let library = library.filter(|_| settings.entry == "main");
        let files = [library.map_or(paths, |it| &it.files), &given.stub].concat();
        let Preprocessed { units, texts, target, entry, table, programs } =
            match &given.compile_commands {
                Some(path) => {
                    let goal = build_goal(given, settings.entry, purpose, library);
                    c_build::read_build(path, &files, &settings, goal, &mut remarks)?
                }
                None => c_build::read_files(&files, &settings, &mut remarks)?,
            };
        let wrapv = units[0].compiler.wrapv;
        if wrapv && given.spec.is_some() {
            return Err("-fwrapv cannot be used with --spec; use --checks, or -fno-wrapv".into());
        }
        let dialect =
            target.dialect.unwrap_or_else(|| c_build::default_dialect(given.std.as_deref()));
        let mut levels = units.iter().map(|unit| unit.compiler.flexible_arrays);
        let flexible_arrays = levels.clone().min().unwrap_or_default();
        if levels.any(|level| level != flexible_arrays) {
            let text = "the lowest level of -fstrict-flex-arrays among the files applies to all";
            remarks.assumptions.insert(text.into());
        }
        let firmware =
            given.firmware.resolve(target.machine, &units[0].compiler, table, &entry, &texts)?;
        let mut options = Options {
            nondet_static: given.nondet_static || !given.nondet_static_exclude.is_empty(),
            initialised_statics: given.nondet_static_exclude.clone(),
            links_as_goto_cc: given.link_as_goto_cc,
            machine: target.machine,
            dialect: cfa::Dialect { flexible_arrays, ..dialect },
            entry,
            undefined_functions: match given.undefined_functions {
                None if given.spec.is_some() => UndefinedFunctions::Competition,
                None | Some(Undefined::Havoc) => UndefinedFunctions::Havoc,
                Some(Undefined::Error) => UndefinedFunctions::Error,
                Some(Undefined::Skip) => UndefinedFunctions::Skip,
            },
            specifications: read_specifications(&given.specifications)?,
            allocation: match (&given.spec, given.no_malloc_may_fail) {
                (Some(_), _) => Allocation::NeverFails,
                (None, true) => Allocation::FailsIfTooLarge,
                (None, false) => Allocation::MayFail,
            },
            stack_size: given.stack_size,
            line_markers: false,
            has_fast_math: units.iter().any(|unit| unit.compiler.has_fast_math),
            cores: config.cores,
            firmware,
            ..Options::default()
        };
        let (mut sources, mut trees, mut earlier) = (Vec::new(), Vec::new(), Vec::new());
        let is_reducible = texts.iter().all(|text| text.is_preprocessed);
        let is_as_given = texts.iter().all(|text| !text.is_preprocessed);
        let follows_markers = purpose != Purpose::Validation && given.spec.is_none();
        for (unit, read) in units.iter().zip(texts) {
            options.line_markers |=
                read.is_preprocessed || (follows_markers && origin(&read.text).is_some());
            sources.push(Source { name: from_os(&unit.path), text: read.text });
            // Rewriting may replace the text.
            trees.push(read.tree.filter(|_| purpose != Purpose::Rewriting));
            earlier.push(read.unused);
        }
        for function in &given.vary {
            let mut is_varied = false;
            for (source, tree) in sources.iter_mut().zip(&mut trees) {
                if let Some(text) = variation::vary_calls(&source.text, function) {
                    (source.text, *tree, is_varied) = (text, None, true);
                }
            }
            if !is_varied {
                return Err(format!(
                    "no call of '{function}' passes a string literal or a variable that always holds one, so \
                     --vary has nothing to vary; name the function to which the test gives its texts"
                ));
            }
            remarks.assumptions.insert(format!(
                "where an argument is a literal without a prefix, or a variable with one that is writable or that the test \
                 only reads in place, '{function}' may get any text of the same length (the input 0 keeps a byte), after which the test ends"
            ));
        }
        let (mut driver, mut answers) = (None, Vec::new());
        if let Some(library) = library {
            driver = library.add_driver(&units, &mut sources, &programs, &options)?;
            match &driver {
                Some(driver) => {
                    let edited = driver.used_clauses.iter().map(|clause| clause.file as usize);
                    edited.chain([driver.host.unit]).for_each(|unit| trees[unit] = None);
                    options.line_markers = true;
                    let read = library.answers.iter().map(shown);
                    remarks.assumptions.extend(read.map(|path| format!("callers keep to {path}")));
                    answers.push(library.answers_file());
                    answers.extend(library.answers.iter().skip(1).cloned());
                }
                None => remarks.notes.extend(library.unused_headers()),
            }
        }
        if purpose != Purpose::Rewriting && driver.is_none() {
            let stubs = Vec::from_iter(given.replace_function.iter().map(|(_, new)| &*new.name));
            let found = crate::uncalled_handlers::find(&sources, &options, &stubs);
            options.firmware.vectors.extend(found);
        }
        let substitutions = Substitutions {
            removed: given.remove_function_body.clone(),
            replaced: given.replace_function.clone(),
            stubs: given.stub.clone(),
            links_as_goto_cc: given.link_as_goto_cc,
        };
        remarks.assumptions.extend(given.stub.iter().map(|path| {
            format!("the stubs in {} behave like the functions that they replace", shown(path))
        }));
        for function in &substitutions.removed {
            options.firmware.vectors.retain(|handler| handler.name != function.name);
            remarks
                .assumptions
                .insert(format!("the program's own body of '{}' is removed", function.name));
        }
        for (old, new) in &substitutions.replaced {
            remarks.assumptions.insert(format!("'{}' behaves like '{}'", old.name, new.name));
        }
        let categories =
            Vec::from_iter(BTreeSet::from_iter(given.checks.iter().flatten().copied()));
        let categories = if categories.is_empty() { Category::DEFAULT.into() } else { categories };
        let (mut spec, mut property) = (None, Property::of(&categories));
        if wrapv {
            property.faults.retain(|fault| !Fault::WRAPPING.contains(fault));
        }
        if let Some(path) = &given.spec {
            spec = Some(shown(path.file_stem().unwrap_or_default()));
            property =
                Property::parse(&read(path)?).map_err(|e| format!("{}: {e}", shown(path)))?;
        }
        options.unwinding =
            cfa::Unwinding { default: given.unwind, loops: given.unwindset.clone() };
        property
            .faults
            .extend((options.unwinding != Default::default()).then_some(Fault::UnwindingBound));
        // An option that says what functions without a body do makes stubs of them all.
        if given.spec.is_none()
            && given.undefined_functions.is_none()
            && purpose != Purpose::Rewriting
        {
            property.faults.insert(Fault::MissingCode);
            let replacements = substitutions.replaced.iter().map(|(_, new)| new);
            let stubs = substitutions.removed.iter().chain(replacements);
            options.deliberate_stubs = stubs.map(|it| it.name.to_string()).collect();
        }
        options.faults = property.faults.clone();
        let mut contracts = c_contracts::Selection {
            enforced: given.enforce_contract.clone(),
            replaced: given.replace_call_with_contract.clone(),
            replaces_all: given.replace_all_calls,
            applies_loops: given.apply_loop_contracts,
            peels_loops: given.peel_first_iteration,
            checks_types: false,
            requires_termination: property.faults.contains(&Fault::NonTermination),
            substituted: substitutions.changed_names().map(String::from).collect(),
        };
        if property.faults.contains(&Fault::NonTermination) {
            if purpose == Purpose::Rewriting {
                return Err("loop abstraction does not preserve termination; use cpa-verify".into());
            }
            if contracts.has_functions() {
                return Err(
                    "termination cannot be checked with the contracts of functions, which \
                            hide calls; verify without them"
                        .into(),
                );
            }
            if !contracts.is_empty() && !property.faults.contains(&Fault::UnreachableReached) {
                return Err("a proof of termination relies on the clauses of the contracts; add \
                            their checks with --checks assertions,termination"
                    .into());
            }
        }
        property.faults.extend((!contracts.is_empty()).then_some(Fault::OutsideFrame));
        contracts.checks_types = contracts.is_empty() && c_contracts::has_type_invariants(&sources);
        if contracts.checks_types && !property.faults.contains(&Fault::UnreachableReached) {
            return Err(
                "type invariants are checked as assertions; add 'assertions' to --checks, \
                        or leave out the invariants"
                    .into(),
            );
        }
        let mut unused = vec![Vec::new(); sources.len()];
        if is_reducible && purpose == Purpose::Verification && contracts.is_empty() {
            // A text that has been edited has lost its tree.
            let earlier =
                earlier.into_iter().zip(&trees).map(|(it, tree)| it.filter(|_| tree.is_some()));
            let (roots, earlier) = (roots(given, &options), Vec::from_iter(earlier));
            let found =
                c_syntax::unused_declarations::find(&sources, &roots, options.cores, &earlier);
            unused = found.into_iter().map(|it| it.ranges).collect();
        }
        let has_markers = options.line_markers;
        for (source, unused) in sources.iter().zip(&unused) {
            let located = |error: ParseError| {
                format!("Parsing failed: {}", error.locate(source, has_markers))
            };
            let tokens = tokenize_without(&source.text, unused);
            let review =
                c_options::review(&source.text, &tokens, wrapv, &mut options).map_err(located)?;
            remarks.assumptions.extend(review.assumptions);
            remarks.notes.extend(review.notes);
            let pragmas = CheckPragmas::of(&source.text).map_err(located)?;
            property.faults.extend(pragmas.enabled());
            remarks.notes.extend(pragmas.ignored.iter().map(|setting| {
                format!("'#pragma CPROVER check {setting}' has no effect; --checks decides")
            }));
        }
        let is_measured = target.dialect.is_some();
        let mut input = Self {
            is_as_given: is_as_given && driver.is_none(),
            units,
            named_files: given.compile_commands.is_none().then_some(named_files),
            contracts,
            contract_notes: OnceLock::new(),
            driver: driver.map(Arc::new),
            answers,
            substitutions,
            libraries: libraries::InstalledLibraries::new(given),
            remarks,
            sources,
            unused: unused
                .into_iter()
                .zip(trees)
                .map(|(declarations, tree)| Skipped::new(declarations).reusing(tree))
                .collect(),
            options,
            is_measured,
            property,
            spec,
            categories,
        };
        if purpose == Purpose::Verification {
            input.replace_kernel();
        }
        Ok(input)
    }

    /// The called functions that `--undefined-functions skip` leaves out. There are none with
    /// `--spec`, whose verdict holds under the assumption that they have no effects.
    pub fn skipped_functions(&self, checked: &cfa::CheckedModule) -> Vec<String> {
        if self.options.undefined_functions != UndefinedFunctions::Skip || self.spec.is_some() {
            return Vec::new();
        }
        let mut known = cfa_c::modelled_functions();
        let defined = checked.module.funcs.iter().filter(|func| func.body.is_some());
        known.extend(defined.map(|func| func.name.to_string()));
        known.extend(self.property.calls.iter().cloned());
        let specifications = c_libc::specifications(&self.options).unwrap_or_default();
        let has_meaning = |name: &str| {
            known.contains(cfa::plain_name(name))
                || known.contains(name)
                || name.starts_with("nondet_")
                || c_libc::names::is_side_effect_free(name)
                || c_libc::entry_for(&specifications, name, UndefinedFunctions::Skip).is_some()
                || c_libc::names::belongs_to_implementation(name)
                || cfa::assertions::AssertionFunction::named(name).is_some()
        };
        let called = BTreeSet::from_iter(checked.calls.iter().map(|call| &*call.0));
        called.into_iter().filter(|&name| !has_meaning(name)).map(str::to_owned).collect()
    }

    /// Parses `sources` without their `unused` parts, applies the contracts and the function
    /// substitutions to the syntax trees, and passes the trees to `then`.
    ///
    /// If only reachable code is `kept`, the function bodies that seem unreachable are skipped.
    /// Reachability is only guessed, so if `then` fails, everything is repeated with the skipped
    /// bodies.
    pub fn with_trees<T>(
        &self,
        sources: &[Source],
        unused: &[Skipped],
        options: &Options,
        kept: Kept,
        mut then: impl FnMut(Parsed<'_>) -> Result<T, Failure>,
    ) -> Result<T, Failure> {
        let mut attempt = |skipped: &[Skipped]| {
            let mut asts = cfa_c::link::parse(sources, options, skipped)?;
            for (ast, unit) in asts.iter_mut().zip(&self.units) {
                if unit.compiler.has_common_symbols(options.dialect) {
                    c_sema::symbols::make_common(ast);
                }
            }
            let contracts = self.contracts.decide(sources, &asts, options)?;
            self.contract_notes.get_or_init(|| contracts.notes.clone());
            let (asts, sources, options) =
                (contracts.apply(asts)?, &*contracts.sources, &contracts.options);
            let decisions =
                self.substitutions.decide(sources, &asts, options, c_libc::names::is_function)?;
            // The trees may now borrow new names from the decisions.
            let mut asts = asts;
            for ((changes, ast), source) in decisions.units.iter().zip(&mut asts).zip(sources) {
                changes.apply(ast, &source.text);
            }
            let options = Options { entry: decisions.entry.clone(), ..options.clone() };
            then(Parsed { sources, asts, options, decisions: &decisions })
        };
        if kept == Kept::All
            || !self.contracts.is_empty()
            || self.substitutions.may_change(sources, options)
        {
            return attempt(unused);
        }
        let roots = [c_harness::FUZZ_TARGET, c_harness::FUZZ_INITIALISER];
        attempt(&cfa_c::link::with_unused_bodies(sources, options, &roots, unused)?)
            .or_else(|_| attempt(unused))
    }

    /// Loads the reachable code of instrumented copies of the sources, with the contracts and the
    /// substitutions.
    pub fn load_instrumented(
        &self,
        sources: &[Source],
        options: &Options,
    ) -> Result<Arc<Program>, Failure> {
        let mut options = options.clone();
        if options.entry == c_contracts::ENTRY {
            options.entry.clone_from(&self.options.entry);
        }
        self.with_trees(
            sources,
            &[],
            &options,
            Kept::Reachable,
            |Parsed { sources, asts, options, .. }| {
                let linked = cfa_c::link::link(sources, &options, asts, Kept::Reachable)?;
                Ok(Arc::new(cfa_c::lower(linked)?.into_program()))
            },
        )
    }

    /// Prints `sources` as C text with the function substitutions applied and the contract clauses
    /// removed. Also returns `options`, updated if the entry function was renamed. Requires that no
    /// option selects a contract.
    pub fn printed(
        &self,
        sources: &[Source],
        options: &Options,
    ) -> Result<(Vec<Source>, Options), Failure> {
        let may_have_contracts = sources.iter().any(|source| source.text.contains("__CPROVER_"));
        if !may_have_contracts && !self.substitutions.may_change(sources, options) {
            return Ok((sources.to_vec(), options.clone()));
        }
        self.with_trees(
            sources,
            &[],
            options,
            Kept::All,
            |Parsed { sources, options, decisions, .. }| {
                Ok((decisions.print(sources, &options)?, options))
            },
        )
    }

    /// Applies the function substitutions to the source text and loads the result with `loader`.
    /// The spans of the program thus refer to text that can be edited for another tool.
    pub fn load(&self, options: &Options, loader: Loader) -> Result<Arc<Program>, Failure> {
        let (sources, options) = self.printed(&self.sources, options)?;
        Ok(self.with_assumptions(loader(&sources, &options)?).into_program().into())
    }

    /// Attaches to `loaded` the descriptions of assumptions that the report lists: those made while
    /// reading the input, and those that the program states outside its harness.
    pub fn with_assumptions(&self, loaded: Loaded) -> Loaded {
        let stated = crate::stated_assumptions(loaded.checked()).into_iter().map(|it| it.clause);
        let protocol = self.driver.iter().flat_map(|driver| &driver.assumptions);
        // The loader may have reviewed the sources itself.
        let read =
            self.remarks.assumptions.iter().filter(|it| !loaded.checked().assumptions.contains(it));
        let all = Vec::from_iter(protocol.chain(read).cloned().chain(stated));
        loaded.assuming(all)
    }

    /// What the user is told about how the input was read.
    pub fn notes(&self) -> BTreeSet<&String> {
        let later = self.contract_notes.get().into_iter().flatten().chain(self.libraries.note());
        self.remarks.notes.iter().chain(later).collect()
    }

    /// The names of the functions that have both a contract and a definition, for
    /// `--list-contracts`.
    pub fn enforceable(&self) -> Result<Vec<String>, Failure> {
        let asts = cfa_c::link::parse(&self.sources, &self.options, &[])?;
        Ok(c_contracts::enforceable(&self.sources, &asts, &self.options)?)
    }

    /// A summary that says what is checked, and has no results yet.
    pub fn summary(&self) -> Summary {
        let checked = match &self.spec {
            Some(name) => vec![name.clone()],
            None => self.categories.iter().map(Category::to_string).collect(),
        };
        Summary {
            version: env!("CARGO_PKG_VERSION").into(),
            property: checked.join(","),
            checked,
            has_property_file: self.spec.is_some(),
            notes: self.notes().into_iter().cloned().collect(),
            warnings: self.driver.iter().filter_map(|it| library::shortage(it)).collect(),
            data_model: Some(self.options.machine),
            dialect: self.is_measured.then_some(self.options.dialect),
            wraps: !self.property.faults.contains(&Fault::SignedOverflow),
            ..Summary::default()
        }
    }

    /// The verdict for an execution that reaches `target`.
    pub fn violated(&self, program: &Program, target: NodeId) -> VerdictLine {
        let guard = program.guards.iter().find(|guard| guard.target == Some(target));
        self.verdict_of(guard.map(|guard| guard.fault))
    }

    /// The verdict for a run-time error, or for a failed assertion if there is no `fault`.
    pub fn verdict_of(&self, fault: Option<cfa::Fault>) -> VerdictLine {
        let name = match (fault, self.spec.as_deref()) {
            (Some(fault), Some(spec)) => fault.subproperty().unwrap_or(spec),
            (Some(fault), None) => fault.name(),
            (None, spec) => spec.unwrap_or("unreach-call"),
        };
        VerdictLine::False { property: Some(name.into()) }
    }
}

/// The options that say how files are compiled and chosen.
pub fn build_settings<'a>(given: &'a InputOptions, config: &'a Config) -> Settings<'a> {
    let groups = [
        ("m", &given.machine_flags),
        ("f", &given.flags),
        ("O", &given.optimisation),
        ("W", &given.warnings),
        ("B", &given.prefixes),
        ("-specs=", &given.specs),
    ];
    let mut flags = Vec::new();
    for (letter, values) in groups {
        flags.extend(values.iter().map(|value| format!("-{letter}{value}")));
    }
    Settings {
        cc: given.cc.clone(),
        std: given.std.clone(),
        preprocessor: &given.preprocessor.0,
        flags,
        target: given.target.as_deref(),
        ilp32: given.ilp32,
        lp64: given.lp64,
        preprocess: match given.preprocess {
            Preprocess::Auto => c_build::Preprocess::Auto,
            Preprocess::Always => c_build::Preprocess::Always,
            Preprocess::Never => c_build::Preprocess::Never,
        },
        cache: None,
        ignored_flags: &given.ignore_flag,
        leave_out: &given.leave_out,
        stubs: &given.stub,
        entry: given.entry_function.as_ref().unwrap_or(&config.entry_function),
        functions: functions_in_options(given).collect(),
        selectors: selectors(given).collect(),
        device: given.firmware.svd.as_ref(),
        linked_table: given.firmware.linked_table(),
        cores: config.cores,
        stack_size: verifier::resources::stack_size(1),
    }
}

fn build_goal<'a>(
    given: &InputOptions,
    entry: &str,
    purpose: Purpose,
    library: Option<&'a Library<'_>>,
) -> Goal<'a> {
    let is_rewritten = purpose == Purpose::Rewriting;
    let is_entry_named = given.entry_function.is_some();
    let concerns_contracts = !given.enforce_contract.is_empty() || given.list_contracts;
    Goal {
        needs_entry: is_entry_named || !(is_rewritten || concerns_contracts),
        accepts_fuzz_target: !is_entry_named && entry == "main" && !is_rewritten,
        is_rewritten,
        accepts_library: library.is_some(),
        headers: library.map_or(&[], |it| &it.headers),
    }
}

/// The names whose declarations must be kept even if the program does not use them: the entry
/// function, handlers, functions named in options, and what the C library models and harnesses
/// refer to.
fn roots<'a>(given: &'a InputOptions, options: &'a Options) -> Vec<&'a str> {
    let mut names = vec![&*options.entry];
    names.extend(functions_in_options(given));
    names.extend(options.firmware.vectors.iter().map(|handler| handler.name.as_str()));
    names.extend(options.firmware.startup_calls.iter().map(String::as_str));
    names.extend(c_libc::needed_declarations());
    names
}

/// The functions that options other than `--function` name.
fn functions_in_options(given: &InputOptions) -> impl Iterator<Item = &str> {
    let contracts = given.enforce_contract.iter().chain(&given.replace_call_with_contract);
    selectors(given)
        .map(|selector| &*selector.name)
        .chain(contracts.flat_map(|used| [&*used.function, &*used.contract]))
        .chain(given.firmware.functions())
}

/// The functions that are removed or replaced, and their replacements.
fn selectors(given: &InputOptions) -> impl Iterator<Item = &Selector> {
    let replaced = given.replace_function.iter().flat_map(|(old, new)| [old, new]);
    given.remove_function_body.iter().chain(replaced)
}

/// A function that translates preprocessed sources to a module, such as [`cfa_c::load`] or
/// [`cfa_c::load_reachable`].
pub type Loader = fn(&[Source], &Options) -> Result<Loaded, LoadError>;

/// Loads the reachable code of some sources.
pub fn load(sources: &[Source], options: &Options) -> Result<Arc<Program>, Failure> {
    Ok(Arc::new(cfa_c::load_reachable(sources, options)?))
}

impl From<LoadError> for Failure {
    fn from(error: LoadError) -> Self {
        Failure::Input(match error {
            LoadError::Substitution(message) => message,
            LoadError::NoEntry(_) => {
                format!("Parsing failed: {error}, or name the entry with --function")
            }
            _ => format!("Parsing failed: {error}"),
        })
    }
}

/// The file that the first line marker of a text names.
pub fn origin(text: &str) -> Option<PathBuf> {
    let mut directives = text.split_inclusive('\n').filter(|line| line.starts_with('#'));
    directives.find_map(|line| LineTable::new(line, true).place(line.len() as u32).0.map(to_path))
}

/// The files of `--specifications`.
fn read_specifications(paths: &[PathBuf]) -> Result<Vec<Source>, String> {
    const FORMAT: file_io::Format =
        file_io::Format { name: "file of specifications", version: c_libc::SPECIFICATIONS_VERSION };
    let file = |path: &PathBuf| {
        let text = read(path)?;
        FORMAT
            .accept(c_libc::stated_version(&text))
            .map_err(|it| format!("{}: {it}", shown(path)))?;
        Ok(Source { name: from_os(path), text })
    };
    paths.iter().map(file).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_files_of_a_build_are_parsed_once() {
        let folder = tempfile::tempdir().unwrap();
        let files = [
            ("main.c", "#include <stdlib.h>\nint one(void); int main(void) { return one(); }"),
            ("one.c", "#include <stdio.h>\nint one(void) { return 1; }"),
        ];
        let commands = files.map(|(name, text)| {
            std::fs::write(folder.path().join(name), text).unwrap();
            serde_json::json!({"directory": ".", "file": name, "arguments": ["cc", "-c", name]})
        });
        let database = folder.path().join("compile_commands.json");
        std::fs::write(&database, serde_json::to_string(&commands).unwrap()).unwrap();
        let given = InputOptions { compile_commands: Some(database), ..Default::default() };
        let config = Config::preset("default").unwrap();
        let input = Input::read(&[], &given, &config, Purpose::Verification, None, None).unwrap();
        assert_eq!(Vec::from_iter(input.unused.iter().map(Skipped::reuses_tree)), [true, true]);
    }
}
