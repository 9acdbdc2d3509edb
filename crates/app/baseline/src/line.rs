// SPDX-License-Identifier: Apache-2.0
//! A line of code, and what it took to prove it.

use std::sync::Arc;

use itertools::Itertools;
use serde::{Deserialize, Serialize};

/// Stands for a space within a literal, since spaces separate the tokens of a line.
const SPACE: &str = "\\x20";

/// What a proof has taken, in ascending order.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Effort {
    /// Abstract interpretation to this depth, which grows with each pass.
    Depth(usize),
    /// A search of so many steps.
    Search(u64),
}

impl Effort {
    /// The passes up to the first fixpoint over the whole program. No comparison is complete without them.
    pub const FIRST_FIXPOINT: Self = Self::Depth(3);

    /// Whether it is that of a pass after the precise one. Those split cases within a budget, so a harmless edit may
    /// take their proofs away.
    pub(crate) fn is_late_pass(self) -> bool {
        matches!(self, Self::Depth(5..))
    }
}

/// A line with code, without its spacing and its comments.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Line {
    /// The name of the source file.
    pub file: Arc<str>,
    /// The number of the line in its file. A comparison does not depend on it.
    pub number: u32,
    /// The tokens, separated by spaces.
    pub text: String,
    /// Whether the line belongs to an analysed function.
    pub is_in_function: bool,
    /// Whether the line is the first of an analysed function.
    pub starts_function: bool,
    /// The effort with which all checks of the line are proved, apart from its findings. `None` if the
    /// line is dead or has not been analysed.
    pub proof: Option<Effort>,
}

impl Line {
    /// A line that has not been analysed.
    pub fn new<'t>(file: Arc<str>, number: u32, tokens: impl Iterator<Item = &'t str>) -> Self {
        let text = tokens.map(|token| token.replace(' ', SPACE)).join(" ");
        Self { file, number, text, is_in_function: false, starts_function: false, proof: None }
    }

    /// The tokens of the line.
    pub fn tokens(&self) -> impl Iterator<Item = &str> + Clone {
        self.text.split(' ')
    }
}

/// Whether a token is an identifier or a keyword.
pub(crate) fn is_name(token: &str) -> bool {
    token.starts_with(|c: char| c.is_alphabetic() || c == '_')
}
