// SPDX-License-Identifier: Apache-2.0
//! Generates a proof harness in C from the signature of a function.
//!
//! ```
//! let text = "int sum(const int *values, unsigned count) { return count ? values[0] : 0; }";
//! let sources = [cfa::Source { name: "sum.c".into(), text: text.into() }];
//! let options = cfa::Options { entry: "sum".into(), ..cfa::Options::default() };
//! let asts = [c_syntax::parse(text).unwrap()];
//! let program = c_harness::Trees { sources: &sources, asts: &asts, options: &options };
//! let harness = c_harness::generate(program, c_harness::Bounds::default())?.unwrap();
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
//! | `declared`, `roles`, `names` | which pointers are arrays, strings or single objects, and their lengths |
//! | `preconditions`, `purity` | the leading assertions; the functions that they may call |
//! | `builder`, `place`, `code`, `listing` | the statements that build the inputs of harnesses and drivers, and their assumptions |
//! | `call` | the harness function |
//! | `repetition`, `lasting_state` | how often it calls the function; whether a call leaves state for the next |
//! | [`signature`] | the roles of parameters, for those who vary real calls |
//! | [`library`] | the driver of a whole library, which calls its functions in any order |

mod builder;
mod call;
mod code;
mod declared;
mod lasting_state;
pub mod library;
mod listing;
mod names;
mod place;
mod preconditions;
mod purity;
mod record_names;
mod repetition;
mod roles;
pub mod signature;
mod unit;
mod words;

/// What the driver of a library needs in order to be run.
pub mod execution {
    pub use crate::library::execution::{
        Allocation, Appendix, Block, Choices, Compiler, ExampleArgument, ExampleCall, FailedCheck,
        LineId, MARKER, ObservedCall, Runner, Trace,
    };
}

use c_sema::SemanticModel;
use c_syntax::Annotation;
use c_syntax::ast::{Ast, Item, Storage};
use cfa::{Options, Source};

use call::Callee;
pub use repetition::Calls;
use unit::Unit;

/// The function that libFuzzer calls with each input.
pub const FUZZ_TARGET: &str = "LLVMFuzzerTestOneInput";
/// The function that libFuzzer calls first, if it is defined.
pub const FUZZ_INITIALISER: &str = "LLVMFuzzerInitialize";
/// The file that generated code opens to get a `FILE *`. A run ends there unless the file exists.
pub const STREAM_FILE: &str = "input";

/// The declaration by which a stub asks whether it can write so many bytes. No compiler knows the function.
pub const WRITABILITY_TEST: &str = "_Bool __CPROVER_w_ok(const void *written, size_t);";

/// The parsed units of a program.
#[derive(Clone, Copy)]
pub struct Trees<'a> {
    /// The preprocessed sources.
    pub sources: &'a [Source],
    /// The syntax trees of the sources, with at least the bodies that the entry function reaches.
    pub asts: &'a [Ast<'a>],
    /// The target, and the name of the entry function.
    pub options: &'a Options,
}

impl<'a> Trees<'a> {
    /// Builds the semantic model of the unit with the index `unit`, without regard to the other
    /// units.
    fn model(self, unit: usize) -> SemanticModel<'a> {
        SemanticModel::of_unit(&self.asts[unit], &self.sources[unit].text, self.options)
    }
}

/// The limits on the arguments that a generated harness builds.
#[derive(Clone, Copy, Default, Debug)]
pub struct Bounds {
    /// The greatest length of an array or string, in elements; by default whatever can be
    /// allocated.
    pub max_length: Option<u32>,
    /// How many structures of a chain from a parameter are built one by one, at least 1. By default
    /// it is 3, or less if that needs more than 32 objects.
    pub max_depth: Option<u32>,
    /// Whether inputs and the result stay reachable from static storage, so that they do not leak.
    pub keeps_objects: bool,
    /// Whether the function is called only once, even if it leaves state for a later call.
    pub is_called_once: bool,
    /// Whether a pointer parameter may point anywhere instead of to a built object, and no
    /// precondition is assumed.
    pub passes_any_pointers: bool,
}

/// A generated harness.
#[derive(Clone, Debug)]
pub struct Harness {
    /// The index of the source to which the harness is to be appended.
    pub unit: usize,
    /// Declarations and definitions, without directives or macros.
    pub text: String,
    /// The name of the harness function, which takes no arguments.
    pub entry: String,
    /// Phrases that tell the user what the harness builds and which preconditions it assumes.
    pub assumptions: Vec<String>,
    /// Whether the harness restricts anything. If not, the called function is as good an entry
    /// function as the harness.
    pub is_needed: bool,
    /// How often the harness calls the function.
    pub calls: Calls,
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
/// Returns `None` if there is nothing to build and one call stands for all, and if the program does
/// not define the function uniquely, which is for the front end to report.
///
/// # Errors
///
/// A parameter is a `va_list` or involves a type without a name, the bounds permit too many
/// objects, or a fuzz target has the wrong type.
pub fn generate(program: Trees<'_>, bounds: Bounds) -> Result<Option<Harness>, Error> {
    let Trees { sources, asts, options } = program;
    let name = options.entry.as_str();
    let mut found = definitions(asts, name);
    found.sort_by_key(|definition| definition.precedence);
    let Definition { unit: index, item, .. } = match &found[..] {
        [] => return Ok(None),
        [first, _, ..] if first.precedence == Precedence::Internal => return Ok(None),
        [first, ..] => first,
    };
    let (source, ast, model) = (&sources[*index], &asts[*index], program.model(*index));
    let unit = Unit::new(model.unit(0, ast), program);
    let Some(callee) = Callee::new(&unit, &ast.items[*item]) else { return Ok(None) };
    let calls = match bounds.is_called_once {
        true => Calls::Once,
        false => Calls::of(&unit, *index, name, callee.shape()),
    };
    let builds = callee.shape().has_parameters && !bounds.passes_any_pointers;
    let harness = match name {
        FUZZ_TARGET => callee.fuzz_harness(*index, bounds, calls, defines(asts, FUZZ_INITIALISER)),
        _ if builds || calls != Calls::Once => callee.harness(*index, bounds, calls),
        _ => return Ok(None),
    };
    harness.map(Some).map_err(|Unsupported(reason)| {
        let lines = cfa::LineTable::new(&source.text, options.line_markers);
        Error { at: lines.location(&source.name, callee.offset), function: name.into(), reason }
    })
}

/// Whether one of `asts` defines the function `name`.
pub fn defines(asts: &[Ast<'_>], name: &str) -> bool {
    !definitions(asts, name).is_empty()
}

/// The rank of a definition of the entry function. If there are several definitions, the one with
/// the lowest rank is used.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Precedence {
    Strong,
    WeakOrInline,
    Internal,
}

struct Definition {
    unit: usize,
    item: usize,
    precedence: Precedence,
}

fn definitions(asts: &[Ast<'_>], name: &str) -> Vec<Definition> {
    let find = |(unit, ast): (usize, &Ast<'_>)| {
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
        Some(Definition { unit, item, precedence })
    };
    asts.iter().enumerate().filter_map(find).collect()
}
