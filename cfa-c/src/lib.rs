// SPDX-License-Identifier: Apache-2.0
//! C programs as typed control-flow automata.
//!
//! [`load`] reads preprocessed C: the pre-pass (`prepass`), tree-sitter and the repair of its trees (`grammar`, `parse`, `repair`),
//! the syntax tree (`syntax`, `ast`), symbol resolution (`symbols`),
//! definitions of library functions (`library`), and the lowering (`lower`). The result is a [`Program`], whose invariants are in
//! [`cfa::ir`] and are checked by [`verify::verify`].

mod ast;
mod attributes;
mod error;
mod grammar;
mod layout;
mod library;
mod links;
mod literals;
mod lower;
mod memory;
mod notation;
mod parse;
mod prepass;
mod qualifiers;
mod repair;
mod static_assertions;
mod symbols;
mod syntax;
mod text;
mod tree;
mod types;

use cfa::{Options, Program, Source, verify};

pub use error::LoadError;
pub use library::{modelled_functions, reading_functions};

/// Whether a text has directives that only a preprocessor understands.
pub fn needs_preprocessor(text: &str) -> bool {
    let directive = |line: &str| {
        line.trim_start().strip_prefix('#').map(|rest| prepass::is_harmless(rest.trim_start()))
    };
    text.lines().any(|line| directive(line) == Some(false)) || has_predefined_macro(text)
}

/// Whether a text may use a macro that the compiler defines, such as `__LINE__`.
fn has_predefined_macro(text: &str) -> bool {
    const PARTS: [&str; 12] = [
        "_Pragma",
        "__LINE__",
        "__FILE__",
        "__COUNTER__",
        "__STDC_",
        "__ATOMIC_",
        "__BYTE_ORDER__",
        "__ORDER_",
        "__SIZEOF_",
        "_MAX__",
        "_TYPE__",
        "__CHAR_BIT__",
    ];
    PARTS.iter().any(|part| text.contains(part))
}

/// The syntax tree of a file in a prefix notation, one line for each declaration and function: `Mul(a, Cast(int, b))`.
pub fn syntax(source: &Source) -> Result<Vec<String>, LoadError> {
    let refuse =
        |(at, construct, advice)| error::syntax_error(source, false, at, construct, advice);
    Ok(notation::write(&read(&source.text, &grammar::Grammar::new()).map_err(refuse)?))
}

/// Like [`syntax`], with a placeholder for each statement in `holes` (byte ranges). Returns `None`
/// if the file does not parse or if a range is not exactly one statement.
pub fn syntax_around(text: &str, holes: &[std::ops::Range<usize>]) -> Option<Vec<String>> {
    let mut ast = read(text, &grammar::Grammar::new()).ok()?;
    for hole in holes {
        let (stmt, _) = ast
            .stmts
            .iter_mut()
            .find(|(_, (start, end))| *hole == (*start as usize..*end as usize))?;
        *stmt = ast::Stmt::Unsupported("<hole>");
    }
    Some(notation::write(&ast))
}

fn read<'a>(text: &'a str, grammar: &grammar::Grammar) -> Result<ast::Ast<'a>, prepass::Refusal> {
    let tree = parse::parse(text, grammar)?;
    let mut ast = syntax::build(&tree, text)?;
    library::forget_inline_copies(&mut ast, text);
    Ok(ast)
}

/// Reads a program.
pub fn load(sources: &[Source], options: &Options) -> Result<Program, LoadError> {
    let grammar = grammar::Grammar::new();
    let mut parsed = Vec::new();
    for source in sources {
        if source.text.len() >= 1 << 31 {
            return Err(LoadError::TooLong(source.name.clone()));
        }
        let refuse = |(at, construct, advice)| {
            error::syntax_error(source, options.line_markers, at, construct, advice)
        };
        let ast = read(&source.text, &grammar).map_err(refuse)?;
        ast.static_asserts
            .iter()
            .try_for_each(|range| static_assertions::check(source, *range, options))?;
        parsed.push(ast);
    }
    let symbols = symbols::Symbols::resolve(sources, &parsed, options)?;
    let library = library::source(&parsed, &symbols);
    let mut all = sources.to_vec();
    all.extend(library);
    if let Some(library) = all.get(sources.len()) {
        parsed.push(read(&library.text, &grammar).expect("the library can be read"));
    }
    let program = lower::lower(&all, &parsed, &symbols, sources.len(), options)?;
    if cfg!(debug_assertions)
        && let Err(problem) = verify::verify(&program)
    {
        panic!("the lowering broke an invariant: {problem}");
    }
    Ok(program)
}
