// SPDX-License-Identifier: Apache-2.0
//! The C front end: parses, links and lowers preprocessed C to control-flow automata.
//!
//! ```
//! let text = "int twice(int x) { return 2 * x; } int main(void) { return twice(21); }";
//! let source = cfa::Source { name: "twice.c".into(), text: text.into() };
//! let program = cfa_c::load(&[source], &cfa::Options::default())?;
//! assert!(program.find_func("twice").is_some());
//! # Ok::<(), cfa_c::LoadError>(())
//! ```
//!
//! The resulting [`Program`] satisfies the invariants of [`cfa::ir`], which debug builds check.
//! Parsing is in [`c_syntax`], semantic analysis in [`c_sema`], the library in [`c_libc`].
//!
//! [`load`] consists of [`parse`], [`link`] and [`Linked::lower`]. Between the first two, a caller may
//! change the trees, as for stubs and harnesses.

mod lower;

use c_sema::{SemanticModel, layout, literals, qualifiers, reachability, symbols, types};
use c_syntax::lazy_parsing::{self, Skipped};
use c_syntax::{annotations, ast, error};
use cfa::{Options, Program, Source, verify};

pub use c_libc::modelled_functions;
pub use error::LoadError;

/// Parses, links and lowers preprocessed translation units, given in link order.
///
/// # Errors
///
/// Fails on syntax errors, false static assertions, invalid types, conflicting symbols, a missing entry function,
/// and files of 2 GiB or more. A construct that parses but is not modelled is not an error: it
/// becomes an [`Unsupported`](cfa::ir::Op::Unsupported) edge.
pub fn load(sources: &[Source], options: &Options) -> Result<Program, LoadError> {
    link(sources, options, parse(sources, options, &[])?, Kept::All)?.lower()
}

/// Like [`load`], for units without an entry function. One more source supplies it: an unsupported
/// construct that stands for their client, after which each function that it may call has a call.
///
/// # Errors
///
/// Those of [`load`].
pub fn load_library(sources: &[Source], options: &Options) -> Result<Program, LoadError> {
    let entry = "__cpa_library".to_owned();
    let client = Source {
        name: "<client>".into(),
        text: format!("void {entry}(void) {{ __cpa_client(); }}"),
    };
    load(&[sources, &[client]].concat(), &Options { entry, ..options.clone() })
}

/// Like [`load`], but without the definitions that the entry function, constructors, destructors
/// and interrupt handlers cannot reach by a call or an address.
///
/// # Errors
///
/// Those of [`load`], except for syntax errors in the bodies of unreachable functions.
pub fn load_reachable(sources: &[Source], options: &Options) -> Result<Program, LoadError> {
    let load = |skipped| {
        link(sources, options, parse(sources, options, skipped)?, Kept::Reachable)?.lower()
    };
    load(&with_unused_bodies(sources, options, &[], &[])?).or_else(|_| load(&[]))
}

/// What is `skipped` of each source, and a guess at the function bodies that neither the entry function
/// nor one of `roots` reaches. If [`link`] fails without them, they must be parsed after all.
///
/// # Errors
///
/// A file has 2 GiB or more.
pub fn with_unused_bodies(
    sources: &[Source],
    options: &Options,
    roots: &[&str],
    skipped: &[Skipped],
) -> Result<Vec<Skipped>, LoadError> {
    check_lengths(sources)?;
    let mut all: Vec<&str> = c_libc::imports().collect();
    all.push(&options.entry);
    all.extend(roots);
    all.extend(options.firmware.handlers.iter().map(|handler| &*handler.name));
    let mut skipped = skipped.to_vec();
    skipped.resize(sources.len(), Skipped::default());
    lazy_parsing::skip_unused_bodies(sources, &all, options.cores, &mut skipped);
    Ok(skipped)
}

fn check_lengths(sources: &[Source]) -> Result<(), LoadError> {
    let long = sources.iter().find(|source| source.text.len() >= 1 << 31);
    long.map_or(Ok(()), |source| Err(LoadError::TooLong(source.name.clone())))
}

/// The syntax trees of the sources, without what is `skipped` of each.
///
/// # Errors
///
/// A syntax error outside function bodies; [`link`] reports the others.
pub fn parse<'a>(
    sources: &'a [Source],
    options: &'a Options,
    skipped: &[Skipped],
) -> Result<Vec<ast::Ast<'a>>, LoadError> {
    check_lengths(sources)?;
    let parse_unit = |file: usize| {
        let source = &sources[file];
        let mut ast = c_syntax::parse_with_recovery(
            &source.text,
            skipped.get(file).cloned().unwrap_or_default(),
        )
        .map_err(|error| error.locate(source, options.line_markers))?;
        ast.check_pragmas = c_syntax::check_pragmas::CheckPragmas::of(&source.text)
            .map_err(|error| error.locate(source, options.line_markers))?;
        c_libc::forget_inline_copies(&mut ast, &source.text);
        ast.handlers.extend(options.firmware.handlers.iter().map(|it| (&*it.name, false)));
        // Only a program without an operating system has a vector table.
        if options.machine.has_glibc() && options.firmware.device_memory.is_empty() {
            ast.in_sections.clear();
        }
        Ok(ast)
    };
    c_syntax::parallel::map(options.cores, sources.len(), parse_unit).into_iter().collect()
}

/// The definitions that are linked.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Kept {
    /// All of them.
    All,
    /// Those that [`load_reachable`] keeps.
    Reachable,
}

/// Translation units whose symbols are resolved.
pub struct Linked<'a> {
    sources: &'a [Source],
    options: &'a Options,
    asts: Vec<ast::Ast<'a>>,
    symbols: symbols::Symbols<'a>,
    /// For each source, the bodies of the functions that are not kept.
    removed: Vec<Vec<ast::Range>>,
}

/// Resolves the symbols of the trees of the sources.
///
/// # Errors
///
/// Syntax errors in the bodies that are kept, conflicting symbols, and a missing entry function.
pub fn link<'a>(
    sources: &'a [Source],
    options: &'a Options,
    mut asts: Vec<ast::Ast<'a>>,
    kept: Kept,
) -> Result<Linked<'a>, LoadError> {
    let symbols = symbols::Symbols::resolve(sources, &asts, options);
    let removed = match (&symbols, kept) {
        (Ok(symbols), Kept::Reachable) => {
            let roots = Vec::from_iter(c_libc::imports());
            let may_name_program = |name: &str| c_libc::may_name_program(name, options);
            reachability::prune(&mut asts, symbols, &roots, may_name_program)
        }
        _ => vec![Vec::new(); asts.len()],
    };
    for (source, ast) in sources.iter().zip(&asts) {
        if let Some(error) = ast.errors.first() {
            return Err(error.clone().locate(source, options.line_markers));
        }
    }
    Ok(Linked { sources, options, asts, symbols: symbols?, removed })
}

impl Linked<'_> {
    /// The code that is left out.
    pub fn unreachable_code(&self) -> reachability::UnreachableCode {
        reachability::UnreachableCode::new(&self.asts, &self.symbols, self.removed.clone())
    }

    /// Analyses the units, adds the models of the C library that they need, and lowers all of them.
    ///
    /// # Errors
    ///
    /// False static assertions, invalid types and statements, and missing interrupt handlers.
    pub fn lower(self) -> Result<Program, LoadError> {
        let Self { sources, options, asts, symbols, .. } = self;
        let model = SemanticModel::of_program(sources, &asts, options);
        let mut all = sources.to_vec();
        all.extend(c_libc::source(&asts, &symbols, &model, &c_libc::specifications(options)?));
        // The trees and the model may now borrow from the library too.
        let (mut asts, mut model) = (asts, model);
        if let Some(library) = all.get(sources.len()) {
            let ast = c_syntax::parse(&library.text).expect("the library can be read");
            model.add(&ast, &library.text);
            asts.push(ast);
        }
        let program = lower::lower(&all, &asts, &symbols, &model, sources.len(), options, false)?;
        if cfg!(debug_assertions)
            && let Err(problem) = verify::verify(&program)
        {
            panic!("the lowering broke an invariant: {problem}");
        }
        Ok(program)
    }
}
