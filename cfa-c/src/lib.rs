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
    check_lengths(sources)?;
    let mut roots: Vec<&str> = c_libc::imports().collect();
    roots.push(&options.entry);
    roots.extend(options.firmware.handlers.iter().map(|handler| &*handler.name));
    let unused = lazy_parsing::unused_bodies(sources, &roots);
    link(sources, options, &unused, prune).or_else(|_| link(sources, options, &[], prune))
}

fn prune<'a>(asts: &mut [ast::Ast<'a>], symbols: &symbols::Symbols<'a>) {
    reachability::prune(asts, symbols, &Vec::from_iter(c_libc::imports()));
}

fn check_lengths(sources: &[Source]) -> Result<(), LoadError> {
    let long = sources.iter().find(|source| source.text.len() >= 1 << 31);
    long.map_or(Ok(()), |source| Err(LoadError::TooLong(source.name.clone())))
}

fn link(
    sources: &[Source],
    options: &Options,
    skipped: &[Vec<ast::Range>],
    prune: for<'a> fn(&mut [ast::Ast<'a>], &symbols::Symbols<'a>),
) -> Result<Program, LoadError> {
    let mut parsed = Vec::new();
    check_lengths(sources)?;
    for (file, source) in sources.iter().enumerate() {
        let mut ast = c_syntax::parse_with_recovery(
            &source.text,
            skipped.get(file).cloned().unwrap_or_default(),
        )
        .map_err(|error| error.locate(source, options.line_markers))?;
        c_libc::forget_inline_copies(&mut ast, &source.text);
        ast.handlers.extend(options.firmware.handlers.iter().map(|it| (&*it.name, false)));
        parsed.push(ast);
    }
    let symbols = symbols::Symbols::resolve(sources, &parsed, options);
    symbols.iter().for_each(|symbols| prune(&mut parsed, symbols));
    for (source, ast) in sources.iter().zip(&parsed) {
        if let Some(error) = ast.errors.first() {
            return Err(error.clone().locate(source, options.line_markers));
        }
    }
    let symbols = symbols?;
    let declared = || lower::declared_types(sources, &parsed, &symbols, options);
    let library = c_libc::source(&parsed, &symbols, options.machine, declared);
    let mut all = sources.to_vec();
    all.extend(library);
    if let Some(library) = all.get(sources.len()) {
        parsed.push(c_syntax::parse(&library.text).expect("the library can be read"));
    }
    let program = lower::lower(&all, &parsed, &symbols, sources.len(), options)?;
    if cfg!(debug_assertions)
        && let Err(problem) = verify::verify(&program)
    {
        panic!("the lowering broke an invariant: {problem}");
    }
    Ok(program)
}
