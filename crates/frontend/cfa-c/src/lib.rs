// SPDX-License-Identifier: Apache-2.0
//! Lowers the translation units of a C program to one module.
//!
//! ```
//! let text = "int twice(int x) { return 2 * x; } int main(void) { return twice(21); }";
//! let source = cfa::Source { name: "twice.c".into(), text: text.into() };
//! let program = cfa_c::load(&[source], &cfa::Options::default())?;
//! assert!(program.find_func("twice").is_some());
//! # Ok::<(), cfa_c::LoadError>(())
//! ```
//!
//! The resulting [`Program`] satisfies the invariants of [`cfa::ir`], which the tests check.
//! Parsing is in [`c_syntax`], semantic analysis in [`c_sema`], the library in [`c_libc`].
//!
//! Contracts and type invariants are neither assumed nor checked; the crate `c-contracts` applies
//! them. Invalid C that only a compiler tells from valid C is not refused.
//!
//! [`load_module`] consists of [`crate::link::review`], [`crate::link::parse`],
//! [`crate::link::link`] and [`lower()`].

pub mod link;
mod lower;

use std::sync::Arc;

use c_sema::{SemanticModel, layout, literals, symbols, types};
use c_syntax::{ast, error};
use cfa::{Category, MachineModel, Options, Program, Source};
use cfa_passes::{Lowered, NeedsExternalsInMemory};

use crate::link::{Kept, Linked, link, parse, review, with_unused_bodies};
use crate::lower::{Purpose, SourceFacts, Units};

pub use c_libc::modelled_functions;
pub use cfa_passes::{Executable, InstalledAddresses, Loaded};
pub use error::LoadError;

/// Parses, links and lowers preprocessed translation units, given in link order.
///
/// # Errors
///
/// Fails on pragmas and attributes that are not modelled, syntax errors, false static assertions, invalid types, conflicting symbols, a missing entry function,
/// and files of 2 GiB or more. A construct that is not modelled is not an error, nor is a body
/// that cannot be parsed, other than that of the entry function: it
/// becomes an [`Unsupported`](cfa::ir::Op::Unsupported) edge.
pub fn load(sources: &[Source], options: &Options) -> Result<Program, LoadError> {
    load_module(sources, options).map(Loaded::into_program)
}

/// Like [`load`], but stops at the module, and flattens it to a `Program` only on demand.
///
/// ```
/// let text = "#pragma GCC optimize(\"fast-math\")\nint main(void) { return 0; }".into();
/// let refusal = cfa_c::load_module(&[cfa::Source { name: "p.c".into(), text }], &Default::default());
/// assert!(refusal.is_err_and(|error| error.to_string().contains("fast-math")));
/// ```
///
/// # Errors
///
/// Those of [`load`].
pub fn load_module(sources: &[Source], options: &Options) -> Result<Loaded, LoadError> {
    let (options, assumptions) = &review(sources, options)?;
    let loaded = lower(link(sources, options, parse(sources, options, &[])?, Kept::All)?)?;
    Ok(loaded.assuming(assumptions.clone()))
}

/// Like [`load_module`], for units without an entry function. An additional source supplies the
/// entry function: an unsupported construct that stands for the client of the library, followed by
/// a call of each function that the client may call.
///
/// # Errors
///
/// Those of [`load`].
pub fn load_library(sources: &[Source], options: &Options) -> Result<Loaded, LoadError> {
    let entry = "__cpa_library".to_owned();
    let client = Source {
        name: "<client>".into(),
        text: format!("void {entry}(void) {{ __cpa_client(); }}"),
    };
    load_module(&[sources, &[client]].concat(), &Options { entry, ..options.clone() })
}

/// Like [`load`], but without the definitions that the entry function, constructors, destructors
/// and interrupt handlers cannot reach by a call or an address.
///
/// # Errors
///
/// Those of [`load`], except in the bodies of unreachable functions.
pub fn load_reachable(sources: &[Source], options: &Options) -> Result<Program, LoadError> {
    let (options, assumptions) = &review(sources, options)?;
    let load = |skipped| {
        lower(link(sources, options, parse(sources, options, skipped)?, Kept::Reachable)?)
    };
    load(&with_unused_bodies(sources, options, &[], &[])?)
        .or_else(|_| load(&[]))
        .map(|loaded| loaded.assuming(assumptions.clone()).into_program())
}

/// Analyses the units, adds the models of the C library that they need, and lowers all of them.
///
/// # Errors
///
/// False static assertions, invalid types and statements, and missing interrupt handlers.
pub fn lower(linked: Linked<'_>) -> Result<Loaded, LoadError> {
    lower_then(linked, load_lowered)
}

/// Like [`lower()`], and also lowers the units for concrete execution with a C library that has the
/// functions which `is_provided` accepts, and with the `installed` libraries. The executable comes first. The result
/// is `None` unless `proceed` returns true for it.
///
/// # Errors
///
/// Those of [`lower()`].
pub fn lower_with_executable(
    linked: Linked<'_>,
    is_provided: fn(&str) -> bool,
    installed: &InstalledAddresses,
    proceed: impl FnOnce(&Arc<Executable>) -> bool,
) -> Result<Option<(Loaded, Arc<Executable>)>, LoadError> {
    let model = SemanticModel::of_program(linked.sources, &linked.asts, linked.options);
    let executable = Arc::new(executable(&linked, &model, is_provided, installed)?);
    if !proceed(&executable) {
        return Ok(None);
    }
    Ok(Some((lower_analysed(linked, model, load_lowered)?, executable)))
}

fn executable(
    Linked { sources, options, asts, symbols, .. }: &Linked<'_>,
    model: &SemanticModel<'_>,
    is_provided: fn(&str) -> bool,
    installed: &InstalledAddresses,
) -> Result<Executable, LoadError> {
    let mut options = Options { loop_sites: false, ..Options::clone(options) };
    // An execution must end at a fault that the machine would not survive, even if that is not checked.
    options.faults.extend(Category::Memory.faults().chain(Category::Division.faults()));
    let units = Units { sources, asts, symbols, model, library: sources.len() };
    let Some(library) = c_libc::concrete_source(asts, symbols, &options, is_provided) else {
        return lower::lower_for_execution(units, &options, is_provided, installed);
    };
    let (sources, mut asts) = ([sources, std::slice::from_ref(&library)].concat(), asts.clone());
    asts.push(c_syntax::parse(&library.text).expect("the library can be read"));
    let model = SemanticModel::of_program(&sources, &asts, &options);
    let units = Units { sources: &sources, asts: &asts, model: &model, ..units };
    lower::lower_for_execution(units, &options, is_provided, installed)
}

/// Lowers one preprocessed unit for concrete execution on x86-64, with the default
/// checks. `is_provided` says which functions the concrete C library has.
///
/// # Errors
///
/// Those of [`load`].
pub fn load_executable(text: &str, is_provided: fn(&str) -> bool) -> Result<Executable, LoadError> {
    load_executable_with(text, is_provided, &InstalledAddresses::new())
}

/// Like [`load_executable`], for a program that uses `installed` libraries.
///
/// # Errors
///
/// Those of [`load`].
pub fn load_executable_with(
    text: &str,
    is_provided: fn(&str) -> bool,
    installed: &InstalledAddresses,
) -> Result<Executable, LoadError> {
    let sources = [Source { name: "program.c".into(), text: text.into() }];
    let faults = Category::DEFAULT.into_iter().flat_map(Category::faults).collect();
    let options =
        Options { machine: MachineModel::LP64, faults, line_markers: true, ..Options::default() };
    let (options, _) = review(&sources, &options)?;
    let linked = link(&sources, &options, parse(&sources, &options, &[])?, Kept::All)?;
    lower_executable(&linked, is_provided, installed)
}

/// Like [`lower_with_executable`], for a program that is only executed.
///
/// # Errors
///
/// Those of [`lower()`].
pub fn lower_executable(
    linked: &Linked<'_>,
    is_provided: fn(&str) -> bool,
    installed: &InstalledAddresses,
) -> Result<Executable, LoadError> {
    let model = SemanticModel::of_program(linked.sources, &linked.asts, linked.options);
    executable(linked, &model, is_provided, installed)
}

fn load_lowered(
    lowered: Lowered,
    sites: c_expand::Sites,
) -> Result<Loaded, NeedsExternalsInMemory> {
    lowered.load(Box::new(|finished, dead_stores| sites.finish(finished, dead_stores)))
}

/// The module to which [`load`] applies the passes, for their tests.
///
/// # Errors
///
/// Those of [`load`].
pub fn before_passes(sources: &[Source], options: &Options) -> Result<Lowered, LoadError> {
    let (options, _) = &review(sources, options)?;
    let linked = link(sources, options, parse(sources, options, &[])?, Kept::All)?;
    lower_then(linked, |lowered, _| lowered.clone().dump_passes().map(|_| lowered))
}

/// Lowers the units and runs `passes`. If the passes need more variables in memory, both are repeated.
fn lower_then<T>(
    linked: Linked<'_>,
    passes: fn(Lowered, c_expand::Sites) -> Result<T, NeedsExternalsInMemory>,
) -> Result<T, LoadError> {
    let model = SemanticModel::of_program(linked.sources, &linked.asts, linked.options);
    lower_analysed(linked, model, passes)
}

/// A program with so many expressions has its external variables in memory from the start. That is always sound, and
/// finding out that it is needed would take seconds.
const MANY_EXPRESSIONS: usize = 150_000;

/// Like [`lower_then`], given the `model` from semantic analysis.
fn lower_analysed<'a, T>(
    linked: Linked<'a>,
    model: SemanticModel<'a>,
    passes: fn(Lowered, c_expand::Sites) -> Result<T, NeedsExternalsInMemory>,
) -> Result<T, LoadError> {
    let Linked { sources, options, asts, symbols, .. } = linked;
    let mut all = sources.to_vec();
    let has_threads = c_libc::starts_threads(&asts, &symbols, options);
    let specifications = c_libc::specifications(options)?;
    all.extend(c_libc::source(&asts, &symbols, &model, &specifications, has_threads));
    let options = &options.for_threads(has_threads);
    // The trees and the model may now borrow from the library too.
    let (mut asts, mut model) = (asts, model);
    if let Some(library) = all.get(sources.len()) {
        let ast = c_syntax::parse(&library.text).expect("the library can be read");
        model.add(&ast, &library.text);
        asts.push(ast);
    }
    let library = sources.len() - usize::from(options.firmware.kernel.is_some());
    let units = Units { sources: &all, asts: &asts, symbols: &symbols, model: &model, library };
    let facts = SourceFacts::new(units, options, Purpose::Proof)?;
    // Under the competition's convention, the setting also says that foreign pointers are used.
    let skips_attempt = asts.iter().map(|ast| ast.exprs.len()).sum::<usize>() >= MANY_EXPRESSIONS
        && options.undefined_functions != cfa::UndefinedFunctions::Competition;
    for externals_in_memory in [false, true].into_iter().skip(skips_attempt.into()) {
        let (lowered, sites) = lower::lower(units, &facts, options, externals_in_memory)?;
        if let Ok(result) = passes(lowered, sites) {
            return Ok(result);
        }
    }
    unreachable!("the passes fail only if the externals are not in memory")
}
