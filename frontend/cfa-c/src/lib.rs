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
//! # Modules
//!
//! | Modules | Role |
//! |---|---|
//! | `lower` | translation to the object-level IR, on which `cfa-passes` then runs |

mod lower;

use std::collections::BTreeSet;

use c_sema::{layout, literals, qualifiers, reachability, symbols, types};
use c_syntax::{annotations, ast, error, lazy_parsing};
use cfa::{Options, Program, Source, verify};

pub use error::LoadError;
pub use lower::libc::modelled_functions;

/// Parses, links and lowers preprocessed translation units, given in link order.
///
/// # Errors
///
/// Fails on syntax errors, false static assertions, invalid types, conflicting symbols, a missing entry function,
/// and files of 2 GiB or more. A construct that parses but is not modelled is not an error: it
/// becomes an [`Unsupported`](cfa::ir::Op::Unsupported) edge.
pub fn load(sources: &[Source], options: &Options) -> Result<Program, LoadError> {
    link(sources, options, &[], |_, _| {})
}

/// Like [`load`], but without the definitions that the entry function, constructors, destructors
/// and interrupt handlers cannot reach by a call or an address.
///
/// # Errors
///
/// Those of [`load`], except for syntax errors in the bodies of unreachable functions.
pub fn load_reachable(sources: &[Source], options: &Options) -> Result<Program, LoadError> {
    let unused = unused_bodies(sources, options)?;
    link(sources, options, &unused, prune).or_else(|_| link(sources, options, &[], prune))
}

/// The code that [`load_reachable`] leaves out.
#[derive(Debug, Default)]
pub struct UnreachableCode {
    /// For each source, the bodies of those functions in ascending order.
    pub bodies: Vec<Vec<ast::Range>>,
    /// A text for each fact about a symbol to which the expressions in them may contribute.
    pub effects: BTreeSet<String>,
}

/// Like [`load_reachable`], but shows `proceed` what is left out, and lowers the rest only if it agrees.
///
/// # Errors
///
/// Those of [`load_reachable`].
pub fn load_reachable_if(
    sources: &[Source],
    options: &Options,
    proceed: impl FnOnce(&UnreachableCode) -> bool,
) -> Result<Option<Program>, LoadError> {
    let find = |skipped: &[Vec<ast::Range>]| {
        let mut asts = parse(sources, options, skipped)?;
        let mut found =
            UnreachableCode { bodies: asts.iter().map(bodies).collect(), ..Default::default() };
        let symbols = resolve(sources, options, &mut asts, prune)?;
        for (file, ast) in asts.iter().enumerate() {
            let reachable = BTreeSet::from_iter(bodies(ast));
            found.bodies[file].retain(|body| !reachable.contains(body));
            for &name in &ast.taken_in_removed_code {
                if symbols.get(symbols.key(file, name)).is_some() {
                    found.effects.insert(format!("{file} takes the address of {name}"));
                }
            }
            for (expr, _) in &ast.exprs {
                let ast::Expr::Ident(name) = *expr else { continue };
                if symbols.has_divergent_inline(file, name) {
                    found.effects.insert(format!("{file} has another definition of {name}"));
                }
                if symbols.external(name).is_some() && symbols.has_only_weak_references(name) {
                    found.effects.insert(format!("{name} is weak"));
                }
            }
        }
        Ok((asts, symbols, found))
    };
    let (asts, symbols, found) =
        find(&unused_bodies(sources, options)?).or_else(|_: LoadError| find(&[]))?;
    proceed(&found).then(|| lower_with_library(sources, options, asts, &symbols)).transpose()
}

fn bodies(ast: &ast::Ast<'_>) -> Vec<ast::Range> {
    let body = |item: &ast::Item<'_>| match item {
        ast::Item::Function { body, .. } => Some(ast.stmt_range(*body)),
        ast::Item::Decl(_) => None,
    };
    ast.items.iter().filter_map(body).collect()
}

fn unused_bodies(sources: &[Source], options: &Options) -> Result<Vec<Vec<ast::Range>>, LoadError> {
    check_lengths(sources)?;
    let mut roots: Vec<&str> = c_libc::imports().collect();
    roots.push(&options.entry);
    roots.extend(options.firmware.handlers.iter().map(|handler| &*handler.name));
    Ok(lazy_parsing::unused_bodies(sources, &roots))
}

/// What is done to the syntax trees once their symbols are known.
type Pruning = for<'a> fn(&mut [ast::Ast<'a>], &symbols::Symbols<'a>);

fn prune<'a>(asts: &mut [ast::Ast<'a>], symbols: &symbols::Symbols<'a>) {
    reachability::prune(asts, symbols, &Vec::from_iter(c_libc::imports()));
}

fn check_lengths(sources: &[Source]) -> Result<(), LoadError> {
    let long = sources.iter().find(|source| source.text.len() >= 1 << 31);
    long.map_or(Ok(()), |source| Err(LoadError::TooLong(source.name.clone())))
}

fn parse<'a>(
    sources: &'a [Source],
    options: &'a Options,
    skipped: &[Vec<ast::Range>],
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
    c_syntax::parallel::map(sources.len(), parse_unit).into_iter().collect()
}

fn resolve<'a>(
    sources: &'a [Source],
    options: &'a Options,
    parsed: &mut [ast::Ast<'a>],
    prune: Pruning,
) -> Result<symbols::Symbols<'a>, LoadError> {
    let symbols = symbols::Symbols::resolve(sources, parsed, options);
    symbols.iter().for_each(|symbols| prune(parsed, symbols));
    for (source, ast) in sources.iter().zip(&*parsed) {
        if let Some(error) = ast.errors.first() {
            return Err(error.clone().locate(source, options.line_markers));
        }
    }
    symbols
}

fn link(
    sources: &[Source],
    options: &Options,
    skipped: &[Vec<ast::Range>],
    prune: Pruning,
) -> Result<Program, LoadError> {
    let mut parsed = parse(sources, options, skipped)?;
    let symbols = resolve(sources, options, &mut parsed, prune)?;
    lower_with_library(sources, options, parsed, &symbols)
}

fn lower_with_library(
    sources: &[Source],
    options: &Options,
    parsed: Vec<ast::Ast<'_>>,
    symbols: &symbols::Symbols<'_>,
) -> Result<Program, LoadError> {
    let declared = || lower::declared_types(sources, &parsed, symbols, options);
    let library = c_libc::source(&parsed, symbols, options.machine, declared);
    let mut all = sources.to_vec();
    all.extend(library);
    // The trees may now borrow from the library too.
    let mut parsed = parsed;
    if let Some(library) = all.get(sources.len()) {
        parsed.push(c_syntax::parse(&library.text).expect("the library can be read"));
    }
    let program = lower::lower(&all, &parsed, symbols, sources.len(), options)?;
    if cfg!(debug_assertions)
        && let Err(problem) = verify::verify(&program)
    {
        panic!("the lowering broke an invariant: {problem}");
    }
    Ok(program)
}
