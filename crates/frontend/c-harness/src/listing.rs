// SPDX-License-Identifier: Apache-2.0
//! Generated C as a list of lines, each with what it is for.
//!
//! A line makes at most one choice. So the line of a nondeterministic value says what the value means,
//! which trials, questions and replays rely on.

use std::ops::Range;

use cfa::{FloatTy, IntTy};

/// The position of a line in generated code, from 0.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct LineId(pub(crate) usize);

#[derive(Clone, PartialEq)]
pub(crate) struct Line {
    /// The number of enclosing blocks.
    pub(crate) depth: usize,
    pub(crate) text: String,
    pub(crate) kind: LineKind,
    /// The function of the library whose call the line belongs to; empty if there is none.
    pub(crate) function: String,
}

/// A `path` is an expression over the parameters of the called function, such as `settings->width`.
#[derive(Clone, PartialEq)]
pub(crate) enum LineKind {
    Plain,
    /// Starts the definition of this name at file scope.
    Definition(String),
    /// Declares the counters of loops.
    Counters(Vec<String>),
    Assumption,
    Input(Input),
    Allocation {
        path: String,
    },
    /// Reads through a pointer that the library has returned, or has passed to the callback `path`.
    Read {
        path: Option<String>,
    },
    /// Reads all of a string that the library has returned.
    ReadString,
    /// Starts a block that runs if the exception with this variable is taken.
    When(String),
    /// Calls the library.
    Call,
    /// Calls the generated function with this name.
    Scenario(String),
    /// Starts a loop over the elements of an array.
    Fill {
        counter: String,
    },
    /// Starts a loop with any number of iterations, each of which calls one of these functions.
    Repeat(Vec<String>),
    /// Starts a choice, with the function that each case calls.
    Switch(Vec<String>),
    /// Starts a case of such a choice. Its last line is `break`.
    Case,
}

/// A nondeterministic value.
#[derive(Clone, PartialEq)]
pub(crate) struct Input {
    /// The part of the line that chooses the value.
    pub(crate) call: String,
    pub(crate) path: String,
    /// The variable that the line declares, if the value is all of its initialiser.
    pub(crate) variable: Option<String>,
    pub(crate) ty: Scalar,
    pub(crate) purpose: Purpose,
    /// For [`Purpose::Unusual`], the precondition that would rule it out.
    pub(crate) usual: String,
}

#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Scalar {
    Truth,
    Integer(IntTy),
    Float(FloatTy),
}

#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Purpose {
    /// A parameter or a member.
    Number,
    /// One of so many enumerators.
    Enumerator(usize),
    /// One of the two addresses for a pointer that the library seems not to follow.
    Item,
    /// The length of an array or a string.
    Length,
    /// An element of an array of numbers, or the result of a callback that delivers input.
    Contents,
    /// A character of a string.
    Character,
    /// The result of any other callback.
    CallbackResult,
    /// Whether a callback stores to a pointer that may or may not be meant as an output.
    CallbackStores,
    /// Whether an allocator that the driver passes fails.
    AllocatorFails,
    /// Whether a call may break a guessed precondition, as by a null pointer or a negative index.
    Unusual,
}

impl Purpose {
    /// Whether the choice is false in an ordinary call.
    pub(crate) fn is_exception(self) -> bool {
        matches!(self, Self::CallbackStores | Self::AllocatorFails | Self::Unusual)
    }
}

#[derive(Default)]
pub(crate) struct Listing(pub(crate) Vec<Line>);

impl Line {
    pub(crate) fn plain(depth: usize, text: impl Into<String>) -> Self {
        Self { depth, text: text.into(), kind: LineKind::Plain, function: String::new() }
    }
}

impl Listing {
    pub(crate) fn text(&self) -> String {
        let indented = |line: &Line| format!("{}{}", "  ".repeat(line.depth), line.text);
        self.0.iter().map(|line| indented(line).trim_end().to_owned() + "\n").collect()
    }

    pub(crate) fn lines(&self) -> impl Iterator<Item = (LineId, &Line)> {
        self.0.iter().enumerate().map(|(at, line)| (LineId(at), line))
    }

    /// Whether the definition of `name` serves the calls of a driver, as a stub does, and makes none.
    pub(crate) fn is_helper(&self, name: &str) -> bool {
        name != "main" && self.0.iter().all(|it| it.kind != LineKind::Scenario(name.into()))
    }

    /// The first line of the [helper](Self::is_helper) to which a line belongs.
    pub(crate) fn helper_at(&self, LineId(line): LineId) -> Option<usize> {
        let head = self.0[..line].iter().rposition(|it| it.depth == 0)?;
        matches!(&self.0[head].kind, LineKind::Definition(name) if self.is_helper(name))
            .then_some(head)
    }

    /// The positions of the lines within the block that starts at `head`. The closing brace follows them.
    pub(crate) fn body(&self, head: usize) -> Range<usize> {
        let inner = self.0[head + 1..].iter().take_while(|line| line.depth > self.0[head].depth);
        head + 1..head + 1 + inner.count()
    }
}

impl std::ops::Index<LineId> for Listing {
    type Output = Line;

    fn index(&self, id: LineId) -> &Line {
        &self.0[id.0]
    }
}
