// SPDX-License-Identifier: Apache-2.0
//! Parses the translation units of a program and links them, before any type is known.
//!
//! ```
//! let unit = |name: &str, text: &str| cfa::Source { name: name.into(), text: text.into() };
//! let sources = [
//!     unit("main.c", "int twice(int); int main(void) { return twice(21); }"),
//!     unit("twice.c", "int twice(int x) { return 2 * x; }"),
//! ];
//! let (options, _assumptions) = cfa_c::link::review(&sources, &cfa::Options::default())?;
//! let trees = cfa_c::link::parse(&sources, &options, &[])?;
//! let linked = cfa_c::link::link(&sources, &options, trees, cfa_c::link::Kept::Reachable)?;
//! assert_eq!(linked.asts.len(), 2);
//! # Ok::<(), c_syntax::error::LoadError>(())
//! ```
//!
//! Between [`parse`] and [`link`], a caller may change the trees, as for stubs and harnesses.

use std::collections::{BTreeMap, BTreeSet};

use c_sema::{has_vector_table, reachability, symbols};
use c_syntax::error::{LoadError, ParseError};
use c_syntax::lazy_parsing::{self, Skipped};
use c_syntax::{Annotation, Hook, ast};
use cfa::firmware::{Firmware, SYSTEM_INIT};
use cfa::{Options, Source};
use rustc_hash::FxHashMap;

/// The `options` as the pragmas and attributes of the `sources` change them, and the assumptions
/// under which these are modelled. The other steps rely on this one, or on [`c_options::review`].
///
/// # Errors
///
/// A pragma or an attribute whose meaning is not modelled, or a file of 2 GiB or more.
pub fn review(
    sources: &[Source],
    options: &Options,
) -> Result<(Options, BTreeSet<String>), LoadError> {
    check_lengths(sources)?;
    let (mut options, mut assumptions) = (options.clone(), BTreeSet::new());
    for source in sources {
        let tokens = c_syntax::tokenize(&source.text);
        let review = c_options::review(&source.text, &tokens, false, &mut options);
        let review = review.map_err(|error| error.locate(source, options.line_markers))?;
        assumptions.extend(review.assumptions);
    }
    Ok((options, assumptions))
}

/// Extends `skipped`, the parts of each source that the parser ignores, by the function bodies that
/// neither the entry function nor one of `roots` seems to reach. This is a guess: if [`link`] fails
/// without those bodies, they must be parsed after all.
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
    all.extend(options.firmware.startup_calls.iter().map(String::as_str));
    all.extend(
        options
            .firmware
            .handlers
            .iter()
            .chain(&options.firmware.vectors)
            .map(|handler| &*handler.name),
    );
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
/// A syntax error outside function bodies.
pub fn parse<'a>(
    sources: &'a [Source],
    options: &'a Options,
    skipped: &[Skipped],
) -> Result<Vec<ast::Ast<'a>>, LoadError> {
    check_lengths(sources)?;
    let parse_unit = |file: usize| {
        let source = &sources[file];
        let (mut ast, _) = c_syntax::parse_with_recovery(
            &source.text,
            skipped.get(file).cloned().unwrap_or_default(),
        )
        .map_err(|error| error.locate(source, options.line_markers))?;
        ast.check_pragmas = c_syntax::CheckPragmas::of(&source.text)
            .map_err(|error| error.locate(source, options.line_markers))?;
        c_libc::forget_inline_copies(&mut ast, &source.text);
        ast.handlers.extend(options.firmware.handlers.iter().map(|it| (&*it.name, false)));
        let vectors = options.firmware.vectors.iter().map(|it| &*it.name);
        let declared = Vec::from_iter(vectors.filter(|name| declares(&ast, source, name)));
        ast.handlers.extend(declared.into_iter().map(|name| (name, false)));
        // Only a program without an operating system has a vector table. Any may find a section by `__start_NAME`.
        let has_bounds =
            |it: &Annotation| matches!(it, Annotation::Section(name) if !name.contains('.'));
        if options.machine.has_glibc()
            && options.firmware.device_memory.is_empty()
            && !ast.annotations.values().flatten().any(has_bounds)
        {
            ast.in_sections.clear();
        }
        Ok(ast)
    };
    let parsed = c_syntax::parallel::map(options.cores, sources.len(), parse_unit);
    let mut asts = parsed.into_iter().collect::<Result<Vec<_>, _>>()?;
    add_startup_calls(&mut asts, sources, options);
    Ok(asts)
}

/// Whether a unit declares a function called `name`, or uses `name` as an assembler label.
fn declares(ast: &ast::Ast<'_>, source: &Source, name: &str) -> bool {
    let is_label = |annotation: &Annotation| {
        matches!(*annotation, Annotation::Label((start, end))
            if source.text[start as usize..end as usize] == *name)
    };
    ast.declares_function(name) || ast.annotations.values().flatten().any(is_label)
}

/// Whether one of some units has a definition of a function.
fn defines(asts: &[ast::Ast<'_>], name: &str) -> bool {
    asts.iter().flat_map(|ast| &ast.items).any(|item| {
        matches!(item, ast::Item::Function { declarator, .. } if declarator.name().is_some_and(|(own, _)| own == name))
    })
}

/// Registers the functions that firmware's start-up code in assembly calls, such as `SystemInit`,
/// as constructors, so that they run before `main`.
fn add_startup_calls<'a>(asts: &mut [ast::Ast<'a>], sources: &[Source], options: &'a Options) {
    let calls_main = |ast: &ast::Ast<'_>| {
        ast.exprs.iter().any(|(expr, _)| matches!(expr, ast::Expr::Ident("main")))
    };
    let Firmware { reset, startup_calls, .. } = &options.firmware;
    let may_be_in_c = match reset {
        Some(reset) => defines(asts, reset),
        None => startup_calls.iter().all(|name| name == SYSTEM_INIT),
    };
    // A reset handler in a vector table in C is analysed as it is.
    let is_in_c =
        || may_be_in_c && asts.iter().any(has_vector_table) && asts.iter().any(calls_main);
    if options.entry != "main" || is_in_c() {
        return;
    }
    let is_own = |name: &&String| !c_libc::names::is_function(name) || defines(asts, name);
    let names = Vec::from_iter(startup_calls.iter().filter(is_own));
    for (priority, name) in (0..).zip(names) {
        for (ast, source) in asts.iter_mut().zip(sources) {
            if declares(ast, source, name) {
                ast.hooks.push((
                    name,
                    Hook {
                        at_exit: false,
                        priority,
                        is_in_section: false,
                        is_named_by_startup: true,
                    },
                ));
            }
        }
    }
}

/// The definitions that are linked.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Kept {
    /// All definitions.
    All,
    /// The definitions that the entry function, constructors, destructors and interrupt handlers
    /// can reach by a call or an address.
    Reachable,
}

/// Translation units whose symbols are resolved.
pub struct Linked<'a> {
    /// The preprocessed units, in link order.
    pub sources: &'a [Source],
    /// The options with which the units were read.
    pub options: &'a Options,
    /// The tree of each source, without the definitions that are not kept.
    pub asts: Vec<ast::Ast<'a>>,
    /// The definition of each symbol.
    pub symbols: symbols::Symbols<'a>,
    /// For each source, the bodies of the functions that are not kept.
    removed: Vec<Vec<ast::Range>>,
}

/// Resolves the symbols of the trees of the sources.
///
/// # Errors
///
/// Skipped bodies that are kept, syntax errors in the entry function and beside contracts,
/// conflicting symbols, and a missing entry function.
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
            // The model of a kernel calls the intrinsics of the library.
            let model = options.firmware.kernel.as_ref().and(sources.last());
            let is_intrinsic = |name: &str| {
                name.starts_with("__")
                    && model.is_some_and(|it| it.text.contains(&format!("{name}(")))
            };
            let may_name_program =
                |name: &str| c_libc::may_name_program(name, options) && !is_intrinsic(name);
            reachability::prune(&mut asts, symbols, &roots, may_name_program)
        }
        _ => vec![Vec::new(); asts.len()],
    };
    for (source, ast) in sources.iter().zip(&asts) {
        if let Some(error) = ast.errors.first().or_else(|| mistake_in_body(ast, &options.entry)) {
            return Err(error.clone().locate(source, options.line_markers));
        }
    }
    Ok(Linked { sources, options, asts, symbols: symbols?, removed })
}

/// The syntax error in the body of a function, unless compilers are known to accept the construct.
fn mistake_in_body<'t>(ast: &'t ast::Ast<'_>, name: &str) -> Option<&'t ParseError> {
    ast.items.iter().find_map(|item| {
        let ast::Item::Function { declarator, body, .. } = item else { return None };
        let ast::Stmt::Block(contents) = ast.stmt(*body) else { return None };
        let ast::Stmt::Unparsed(unparsed) = ast.stmt(*contents.first()?) else { return None };
        (declarator.name()?.0 == name && !unparsed.error.is_unsupported).then_some(&unparsed.error)
    })
}

/// Whose header declares a symbol.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Declarer {
    /// The program declares it, or nothing does.
    Program,
    /// An installed library other than the C library.
    OtherLibrary,
    /// The C library.
    CLibrary,
}

/// A symbol that a program names but does not define.
#[derive(Clone, Copy)]
pub struct UndefinedSymbol {
    /// Whether it is a function rather than a variable.
    pub is_function: bool,
    /// Where it is declared.
    pub declarer: Declarer,
}

/// The identifiers in the expressions of a unit, each with the offset of its first declaration at
/// file scope.
fn used_identifiers<'a>(ast: &ast::Ast<'a>) -> FxHashMap<&'a str, Option<u32>> {
    let mut used = FxHashMap::default();
    for (expr, _) in &ast.exprs {
        if let ast::Expr::Ident(name) = *expr {
            used.insert(name, None);
        }
    }
    for item in &ast.items {
        let ast::Item::Decl(decl) = item else { continue };
        for (name, (at, _)) in decl.items.iter().filter_map(|(declarator, ..)| declarator.name()) {
            used.entry(name).and_modify(|first| *first = first.or(Some(at)));
        }
    }
    used
}

impl Linked<'_> {
    /// The undefined symbols that `is_wanted` accepts, other than the usual variables of the C
    /// library. A local variable with the name of a declared symbol counts as a use of that.
    pub fn undefined_symbols(
        &self,
        is_wanted: impl Fn(&str) -> bool,
    ) -> BTreeMap<String, UndefinedSymbol> {
        let mut found = BTreeMap::new();
        for (file, (source, ast)) in self.sources.iter().zip(&self.asts).enumerate() {
            for (name, at) in used_identifiers(ast) {
                let key = self.symbols.key(file, name);
                let Some(&symbols::Symbol { definition: None, is_function, .. }) =
                    self.symbols.get(key)
                else {
                    continue;
                };
                let symbol = cfa::plain_name(self.symbols.label(file, name).unwrap_or(name));
                let is_usual = c_libc::names::GLOBALS.iter().any(|(global, _)| *global == symbol);
                if key.unit.is_some() || is_usual || !is_wanted(symbol) {
                    continue;
                }
                let new = UndefinedSymbol { is_function, declarer: Declarer::Program };
                let known = found.entry(symbol.to_owned()).or_insert(new);
                if known.declarer == Declarer::Program
                    && let Some(header) =
                        at.and_then(|at| symbols::system_header_at(&source.text, at))
                {
                    let is_standard = c_spec::library::has_header(header);
                    known.declarer =
                        if is_standard { Declarer::CLibrary } else { Declarer::OtherLibrary };
                }
            }
        }
        found
    }

    /// The code that linking has dropped as unreachable.
    pub fn unreachable_code(&self) -> reachability::UnreachableCode {
        reachability::UnreachableCode::new(&self.asts, &self.symbols, self.removed.clone())
    }
}
