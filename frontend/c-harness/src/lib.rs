// SPDX-License-Identifier: Apache-2.0
//! Generates a proof harness, in C, from the signature of a function.
//!
//! ```
//! let text = "int sum(const int *values, unsigned count) { return count ? values[0] : 0; }";
//! let sources = [cfa::Source { name: "sum.c".into(), text: text.into() }];
//! let options = cfa::Options { entry: "sum".into(), ..cfa::Options::default() };
//! let harness = c_harness::generate(&sources, &options, c_harness::Bounds::default())?.unwrap();
//! assert_eq!(harness.assumptions[0], "input: 'values' points to 'count' elements");
//! # Ok::<(), c_harness::Error>(())
//! ```
//!
//! The harness is ordinary C that is appended to the unit which defines the function, where its
//! private types and, if it is static, its name are visible. No later stage knows that it is
//! generated. What it builds is a guess, and [`Harness::assumptions`] states it.
//!
//! # Modules
//!
//! | Modules | Role |
//! |---|---|
//! | `unit`, `types` | the file scope; types as the program spells them |
//! | `roles`, `names` | which pointers are arrays, strings or single objects, and their lengths |
//! | `preconditions`, `purity` | the leading assertions; the functions that they may call |
//! | `builder`, `place`, `code` | the statements that build the inputs, and their assumptions |
//! | `call` | the harness function |

mod builder;
mod call;
mod code;
mod names;
mod place;
mod preconditions;
mod purity;
mod roles;
mod types;
mod unit;

use c_syntax::annotations::Annotation;
use c_syntax::ast::{Ast, Item, Storage};
use cfa::{Options, Source};

use call::Callee;
use unit::Unit;

/// The function that libFuzzer calls with each input.
pub const FUZZ_TARGET: &str = "LLVMFuzzerTestOneInput";
/// The function that libFuzzer calls first, if it is defined.
const FUZZ_INITIALISER: &str = "LLVMFuzzerInitialize";

/// The limits of the inputs.
#[derive(Clone, Copy, Default, Debug)]
pub struct Bounds {
    /// The greatest length of an array or string, in elements; by default whatever can be
    /// allocated.
    pub max_length: Option<u32>,
    /// The longest chain of structures from a parameter, at least 1. By default it is 3, or less if
    /// that needs more than 32 objects.
    pub max_depth: Option<u32>,
    /// Whether inputs and the result stay reachable from static storage, so that they do not leak.
    pub keeps_objects: bool,
}

/// A generated harness.
#[derive(Clone, Debug)]
pub struct Harness {
    /// The index of the source to which it is to be appended.
    pub unit: usize,
    /// Declarations and definitions, without directives or macros.
    pub text: String,
    /// The name of its function, which takes no arguments.
    pub entry: String,
    /// What it builds and which preconditions it assumes, as clauses for the user.
    pub assumptions: Vec<String>,
    /// Whether it restricts anything. If not, the function is as good an entry as the harness.
    pub is_needed: bool,
}

/// Why no harness can be generated for a function.
#[derive(Debug, thiserror::Error)]
#[error("{at}: no inputs can be built for '{function}': {reason}; write a harness for it")]
pub struct Error {
    at: cfa::Location,
    function: String,
    reason: String,
}

/// The reason of an [`Error`].
struct Unsupported(String);

/// The harness of [`Options::entry`], which for [`FUZZ_TARGET`] does what libFuzzer does.
///
/// Returns `None` if the function has no parameters, and if the preprocessed sources do not define
/// it uniquely or do not parse, which is for the front end to report.
///
/// # Errors
///
/// A parameter is a `va_list` or involves a type without a name, the bounds permit too many
/// objects, or a fuzz target has the wrong type.
pub fn generate(
    sources: &[Source],
    options: &Options,
    bounds: Bounds,
) -> Result<Option<Harness>, Error> {
    let name = options.entry.as_str();
    if name != FUZZ_TARGET && sources.iter().all(|it| is_never_given_parameters(&it.text, name)) {
        return Ok(None);
    }
    let mut found = definitions(sources, name);
    found.sort_by_key(|definition| definition.precedence);
    let Definition { unit: index, ast, item, .. } = match &found[..] {
        [] => return Ok(None),
        [first, _, ..] if first.precedence == Precedence::Internal => return Ok(None),
        [first, ..] => first,
    };
    let source = &sources[*index];
    let unit = Unit::new(ast, &source.text, sources, options);
    let Some(callee) = Callee::new(&unit, &ast.items[*item]) else { return Ok(None) };
    let harness = match name {
        FUZZ_TARGET => callee.fuzz_harness(*index, bounds, defines(sources, FUZZ_INITIALISER)),
        _ if callee.has_parameters() => callee.harness(*index, bounds),
        _ => return Ok(None),
    };
    harness.map(Some).map_err(|Unsupported(reason)| {
        let lines = cfa::location::LineTable::new(&source.text, options.line_markers);
        Error { at: lines.location(&source.name, callee.offset), function: name.into(), reason }
    })
}

/// Whether `()` or `(void)` follows a name wherever it occurs, which saves parsing the text.
fn is_never_given_parameters(text: &str, name: &str) -> bool {
    let is_marker =
        |at: usize| text[text[..at].rfind('\n').map_or(0, |it| it + 1)..].starts_with('#');
    text.match_indices(name).all(|(at, _)| {
        let rest = text[at + name.len()..].trim_start();
        rest.starts_with("()") || rest.starts_with("(void)") || is_marker(at)
    })
}

/// Whether one of the preprocessed sources defines a function.
pub fn defines(sources: &[Source], name: &str) -> bool {
    !definitions(sources, name).is_empty()
}

/// Which of several definitions is the entry; the least wins.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Precedence {
    Strong,
    WeakOrInline,
    Internal,
}

struct Definition<'a> {
    unit: usize,
    /// The unit, without the bodies of most other functions.
    ast: Ast<'a>,
    item: usize,
    precedence: Precedence,
}

fn definitions<'a>(sources: &'a [Source], name: &str) -> Vec<Definition<'a>> {
    let find = |(unit, source): (usize, &'a Source)| {
        let skipped = c_syntax::lazy_parsing::other_bodies(&source.text, name)?;
        let ast = c_syntax::parse_with_recovery(&source.text, skipped).ok()?;
        let (item, precedence) = ast.items.iter().enumerate().rev().find_map(|(index, item)| {
            let Item::Function { storage, declarator, .. } = item else { return None };
            let (_, (at, _)) = declarator.name().filter(|(own, _)| *own == name)?;
            let mut annotations = ast.annotations.get(&at).into_iter().flatten();
            let precedence = if *storage == Storage::Static {
                Precedence::Internal
            } else if annotations.any(|it| matches!(it, Annotation::Weak | Annotation::Inline)) {
                Precedence::WeakOrInline
            } else {
                Precedence::Strong
            };
            Some((index, precedence))
        })?;
        Some(Definition { unit, ast, item, precedence })
    };
    sources.iter().enumerate().filter_map(find).collect()
}
