// SPDX-License-Identifier: Apache-2.0
//! Conditions in C without side effects.

use c_syntax::tokenize;
use itertools::Itertools;

/// The macro for the number of bytes from a pointer to the end of its object.
const BYTES_LEFT: &str = "cpa_bytes_left";
/// The words of a condition that name no variable.
const RESERVED: [&str; 7] = [BYTES_LEFT, "char", "int", "long", "sizeof", "unsigned", "void"];

/// A condition over the variables that are in scope at some place.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Condition {
    /// The condition as the user would write it.
    pub text: String,
    /// The pointers that must not be null if the condition is evaluated, outermost first.
    pub dereferenced: Vec<String>,
    /// The operand of `cpa_bytes_left`, if the condition has one.
    pub measured: Option<String>,
    /// The variable `n`, if the condition is `n <= cpa_bytes_left(p)`.
    pub count: Option<String>,
}

impl Condition {
    /// For `n <= cpa_bytes_left(p)`: that the same holds, or holds with a byte to spare, unless `n`
    /// is 0. The last iteration of a loop over blocks may move `p` by more than is left of `n`.
    pub fn until_used_up(&self) -> Vec<Self> {
        let (Some(count), Some(pointer)) = (&self.count, &self.measured) else { return Vec::new() };
        let guarded = |operator| Self {
            text: format!("{count} == 0 || {count} {operator} {BYTES_LEFT}({pointer})"),
            count: None,
            ..self.clone()
        };
        ["<=", "<"].map(guarded).into()
    }

    /// The text with `expand(p)` in place of `cpa_bytes_left(p)`.
    pub fn with_bytes_left(&self, expand: impl FnOnce(&str) -> String) -> String {
        match &self.measured {
            Some(pointer) => {
                self.text.replace(&format!("{BYTES_LEFT}({pointer})"), &expand(pointer))
            }
            None => self.text.clone(),
        }
    }

    /// The condition after preprocessing.
    pub fn code(&self) -> String {
        self.with_bytes_left(|pointer| {
            format!("(__CPROVER_OBJECT_SIZE({pointer}) - __CPROVER_POINTER_OFFSET({pointer}))")
        })
    }

    /// The names of the variables that the condition reads, without those of members.
    pub fn variables(&self) -> Vec<&str> {
        let tokens = tokenize(&self.text);
        let is_member = |start: usize| {
            let before = &self.text[..start];
            before.ends_with('.') || before.ends_with("->")
        };
        let is_word =
            |text: &str| text.starts_with(|first: char| first.is_alphabetic() || first == '_');
        let words = tokens.iter().filter(|token| is_word(token.text) && !is_member(token.start));
        words.map(|token| token.text).filter(|word| !RESERVED.contains(word)).unique().collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn members_are_no_variables() {
        let condition = Condition {
            text: "t->n <= cpa_bytes_left(rows.cells) / sizeof *rows.cells".to_owned(),
            dereferenced: vec!["t".to_owned()],
            measured: Some("rows.cells".to_owned()),
            count: None,
        };
        assert_eq!(condition.variables(), ["t", "rows"]);
    }
}
