// SPDX-License-Identifier: Apache-2.0
//! Front-end errors.

use cfa::{LineTable, Location, Source};
use thiserror::Error;

/// An error that prevents a program from being loaded.
#[derive(Clone, PartialEq, Eq, Debug, Error)]
pub enum LoadError {
    /// The source is malformed or uses unsupported syntax.
    #[error("{at}: {construct}; {advice}")]
    Syntax {
        /// The source location.
        at: Location,
        /// The offending construct.
        construct: String,
        /// A suggested fix.
        advice: String,
    },
    /// Two declarations of a symbol conflict.
    #[error("{at}: {problem}; {advice}")]
    Annotation {
        /// The location of the second declaration.
        at: Location,
        /// The conflict, with the location of the first declaration.
        problem: String,
        /// A suggested fix.
        advice: &'static str,
    },
    /// The entry function is not defined.
    #[error("there is no function '{0}' with a body; pass all source files of the program")]
    NoEntry(String),
    /// A function that is named as an interrupt handler is not defined.
    #[error("the program defines no function '{0}'; correct the name after --interrupt")]
    NoHandler(String),
    /// A function that an option names is not declared.
    #[error(
        "the program declares no function '{0}'; if it is a macro, name the function that it calls"
    )]
    NoFunction(String),
    /// A function cannot be removed, replaced or exported; the text says what to do.
    #[error("{0}")]
    Substitution(String),
    /// A file of specifications has a mistake; the text says where, and what to do.
    #[error("{0}")]
    Specification(String),
    /// The named source file has 2 GiB or more.
    #[error("{}: the file has 2 GiB or more", plain_text::one_line(.0))]
    TooLong(String),
}

/// A syntax error whose byte offset is not yet resolved to a source location.
#[derive(Clone, Debug)]
pub struct ParseError {
    /// The byte offset.
    pub at: u32,
    /// The offending construct.
    pub construct: String,
    advice: String,
    /// Whether the construct may well be valid C.
    pub is_unsupported: bool,
}

impl ParseError {
    /// An error at a byte offset, with the offending construct and a suggested fix.
    pub fn new(at: u32, construct: impl Into<String>, advice: impl Into<String>) -> Self {
        Self { at, construct: construct.into(), advice: advice.into(), is_unsupported: false }
    }

    /// Like [`Self::new`], for a construct that compilers accept.
    pub(crate) fn unsupported(at: u32, construct: impl Into<String>, advice: &str) -> Self {
        Self { is_unsupported: true, ..Self::new(at, construct, advice) }
    }

    /// Resolves the offset in `source`, optionally honouring line markers.
    pub fn locate(self, source: &Source, line_markers: bool) -> LoadError {
        let at = LineTable::new(&source.text, line_markers).location(&source.name, self.at);
        LoadError::Syntax { at, construct: self.construct, advice: self.advice }
    }
}
