// SPDX-License-Identifier: Apache-2.0
//! Parses preprocessed GNU C.
//!
//! All workarounds for the grammar of tree-sitter-c are here.
//!
//! ```
//! use c_syntax::ast::Item;
//!
//! let ast = c_syntax::parse("typedef int T; T twice(T x) { return (T)+x * 2; }").unwrap();
//! assert!(matches!(ast.items[..], [Item::Decl(_), Item::Function { .. }]));
//! ```
//!
//! # Modules
//!
//! | Modules | Role |
//! |---|---|
//! | [`lines`] | ends of lines, trigraphs and splices in a file that is not preprocessed |
//! | `prepass`, `text` | rewriting of GNU and legacy syntax, with an offset map |
//! | [`attribute_lists`], `attributes`, `annotations` | attributes and pragmas; those that affect layout or symbols |
//! | `check_pragmas` | pragmas that turn checks on and off |
//! | `parse`, `grammar`, `tree` | tree-sitter driver and a compact copy of its tree |
//! | `recovery` | syntax errors in function bodies; the [`ParseTree`], which can be kept |
//! | `repair` | resolution of the typedef-name ambiguity |
//! | `builder`, [`ast`], `contracts`, `prefix_notation` | AST construction, definition and printing |
//! | `parents` | the operands of an expression, and the expression of an operand |
//! | `literal_lists` | long initialisers of literals, which bypass tree-sitter |
//! | [`strings`], `embed` | escape sequences and encodings; the data of `#embed` |
//! | [`lazy_parsing`], [`unused_declarations`] | function bodies and declarations that need not be parsed |
//! | `tokens`, [`edit`], `mangling` | tokens; edits of text; external names for static functions |
//! | [`parallel`] | work on several translation units at once |
//! | `sites` | statements, branches and calls, for instrumentation |
//! | `promises` | attributes such as `nonnull` and `counted_by` |
//! | `usage` | how much of the result of each call a program observes |
//! | [`error`] | diagnostics of the whole front end |

mod annotations;
pub mod ast;
pub mod attribute_lists;
mod attributes;
mod builder;
mod check_pragmas;
mod contracts;
pub mod edit;
mod embed;
pub mod error;
mod file_scope_assembly;
mod grammar;
pub mod lazy_parsing;
pub mod lines;
mod literal_lists;
mod mangling;
pub mod parallel;
mod parents;
mod parse;
mod prefix_notation;
mod prepass;
mod promises;
mod recovery;
mod repair;
mod sites;
pub mod strings;
mod text;
mod tokens;
mod tree;
pub mod unused_declarations;
mod usage;

use cfa::Source;

use ast::Ast;
use error::{LoadError, ParseError};
use lazy_parsing::Skipped;

pub use annotations::{Annotation, Hook, changes_layout};
pub use attributes::{GREATEST, LayoutAttribute, Mode};
pub use check_pragmas::CheckPragmas;
pub use contracts::{Clause, ClauseKind, Contract, Operand, Owner};
pub use embed::expand_embedded_data;
pub use mangling::{MANGLED, mangled_name};
pub use parents::Parents;
pub use promises::{AccessMode, Count, Position, Promise, is_promise};
pub use recovery::{ParseTree, parse_with_recovery};
pub use sites::{Site, SiteKind, sites};
pub use tokens::{Token, on_one_line, tokenize, tokenize_without};
pub use usage::{Usage, usages};

/// Whether `text` contains directives or predefined macros that require preprocessing.
pub fn needs_preprocessor(text: &str) -> bool {
    let directive = |line: &str| {
        line.trim_start()
            .strip_prefix('#')
            .map(|rest| prepass::is_passive_directive(rest.trim_start()))
    };
    text.lines().any(|line| directive(line) == Some(false)) || has_predefined_macro(text)
}

/// Whether `text` may use a predefined macro such as `__LINE__`.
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

/// Prints the syntax tree of a file in prefix notation, such as `Mul(a, Cast(int, b))`, with one
/// line per top-level item.
///
/// # Errors
///
/// [`LoadError::Syntax`] if the file does not parse.
pub fn notation(source: &Source) -> Result<Vec<String>, LoadError> {
    let ast = parse(&source.text);
    Ok(prefix_notation::write(&ast.map_err(|error| error.locate(source, false))?))
}

/// Like [`notation`], with a placeholder for each statement in `holes` (byte ranges). Returns `None`
/// if the file does not parse or if a range is not exactly one statement.
pub fn notation_around(text: &str, holes: &[std::ops::Range<usize>]) -> Option<Vec<String>> {
    let mut ast = parse(text).ok()?;
    for hole in holes {
        let (stmt, _) = ast
            .stmts
            .iter_mut()
            .find(|(_, (start, end))| *hole == (*start as usize..*end as usize))?;
        *stmt = ast::Stmt::Unsupported("<hole>");
    }
    Some(prefix_notation::write(&ast))
}

/// Parses a preprocessed translation unit.
///
/// # Errors
///
/// The first syntax error.
pub fn parse(text: &str) -> Result<Ast<'_>, ParseError> {
    builder::build(Ast::default(), &parse::parse(text, &Skipped::default(), &[], 0)?, text)
}

/// Extends the tree of a unit by the items that have been appended to its `text` from offset `start`
/// on. The earlier text is not parsed again.
///
/// # Errors
///
/// The first syntax error in the new text.
pub fn parse_appended<'a>(
    ast: Ast<'a>,
    text: &'a str,
    start: usize,
) -> Result<Ast<'a>, ParseError> {
    let mut typedefs = Vec::new();
    for item in &ast.items {
        if let ast::Item::Decl(ast::Decl { storage: ast::Storage::Typedef, items, .. }) = item {
            typedefs.extend(items.iter().filter_map(|(declarator, ..)| Some(declarator.name()?.0)));
        }
    }
    let appended = " ".repeat(start) + &text[start..];
    builder::build(ast, &parse::parse(&appended, &Skipped::default(), &typedefs, 0)?, text)
}
