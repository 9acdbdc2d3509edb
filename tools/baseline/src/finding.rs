// SPDX-License-Identifier: Apache-2.0
//! Findings, and when two of different runs concern the same check.

use itertools::Itertools;
use serde::{Deserialize, Serialize};

use crate::Ranges;

/// What separates the name of a local variable from its number. No token of C contains it.
const LOCAL_MARK: char = '@';

/// How likely a check is to fail, in ascending order.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Severity {
    /// It is proved, but has a review. The finding only records how old the review is.
    Proved,
    /// It is no check, but an assumption that the program states. Only a comparison reports it.
    Assumed,
    /// Only another check keeps it from being proved.
    Blocked,
    /// It is not proved.
    Open,
    /// It is not proved, and there is evidence of a bug.
    Suspect,
    /// An execution violates it.
    Violated,
}

/// A line of a function, without its number, its spacing and its comments.
#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub struct Line {
    /// The name of its file.
    pub file: String,
    /// The name of its function; empty at file scope.
    pub function: String,
    /// Its tokens, separated by spaces. A local variable is written as [`Line::local`] says.
    pub text: String,
    /// The number of local variables that the function has.
    pub locals: usize,
}

impl Line {
    /// The token for a local variable, which is the one with this number in its function.
    pub fn local(name: &str, number: usize) -> String {
        format!("{name}{LOCAL_MARK}{number}")
    }

    /// A token as it is written in the source.
    pub fn source_token(token: &str) -> &str {
        as_local(token).map_or(token, |(name, _)| name)
    }

    /// Whether two texts of this line's function are the same, the second one being from `other`. A local
    /// variable may have another name or another number, but not both.
    fn is_same_text(&self, other: &Self, ours: &str, theirs: &str) -> bool {
        let is_same = |(one, another): (&str, &str)| match (as_local(one), as_local(another)) {
            (Some((name, number)), Some((new_name, new_number))) => {
                name == new_name || number == new_number && self.locals == other.locals
            }
            _ => one == another,
        };
        let (ours, theirs) = (ours.split(' '), theirs.split(' '));
        ours.clone().count() == theirs.clone().count() && ours.zip(theirs).all(is_same)
    }

    pub(crate) fn is_same(&self, other: &Self) -> bool {
        (&self.file, &self.function) == (&other.file, &other.function)
            && self.is_same_text(other, &self.text, &other.text)
    }
}

/// The name and the number of a local variable.
fn as_local(token: &str) -> Option<(&str, usize)> {
    let (name, number) = token.split_once(LOCAL_MARK)?;
    Some((name, number.parse().ok()?))
}

/// What tells a line from others with the same text in its function.
#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub struct Repetition {
    /// The numbers of such lines before it and after it.
    pub others: [usize; 2],
    /// The [text](Line::text) of the last line before it that has a check.
    pub previous: String,
}

/// A digest of code outside the line of a finding, on which its acceptance rests.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Basis {
    /// The allocation of the accessed object, whose size has no upper bound.
    Allocation(String),
    /// The function for which an unsupported construct stands.
    Function(String),
    /// The whole of an assumption, with its macros expanded.
    Assumption(String),
}

impl Basis {
    /// What has been edited since; `None` if nothing has.
    fn edit(&self, later: &Self) -> Option<&'static str> {
        let what = match self {
            Self::Allocation(_) => {
                "the allocation of its object, whose size has no bound, is edited"
            }
            Self::Function(_) => "its function, which is not analysed, is edited",
            Self::Assumption(_) => "its condition is edited",
        };
        (self != later).then_some(what)
    }
}

/// A check that is open or violated, or an assumption.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub struct Finding {
    /// The proof of a project that it belongs to; empty for a single run.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub proof: String,
    /// The line of the check.
    #[serde(flatten)]
    pub line: Line,
    /// Its place among the lines with the same text.
    #[serde(flatten)]
    pub repetition: Repetition,
    /// The positions in the line of the first token of the checked operation, and of the one after its last.
    pub tokens: [usize; 2],
    /// The kind of the check, such as `out-of-bounds-read`; empty if it concerns the whole run.
    pub rule: String,
    /// The call for which the check is not proved, if its function was analysed apart for each call.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub call: Option<Line>,
    /// Its status.
    pub severity: Severity,
    /// What is known about its values.
    #[serde(default, skip_serializing_if = "Ranges::is_empty")]
    pub known: Ranges,
    /// What stands in for ranges where an edit would not show in them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub basis: Option<Basis>,
    /// If there is evidence of a bug, the number of later operations in its function that are proved and
    /// share a variable with it. An execution ends at its first fault, so they may have the same bug.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub masked: Option<usize>,
    /// The text of the review that accepts it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub review: Option<String>,
}

impl Finding {
    /// That a run is not proved, although no check says why.
    pub fn of_run(severity: Severity) -> Self {
        let (proof, line, repetition, tokens, rule, known) = Default::default();
        Self {
            proof,
            line,
            repetition,
            tokens,
            rule,
            call: None,
            severity,
            known,
            basis: None,
            masked: None,
            review: None,
        }
    }

    /// That a file has a review which accepts nothing.
    pub fn of_idle_review(file: &str, review: String) -> Self {
        let line = Line { file: file.into(), text: review.clone(), ..Line::default() };
        Self { line, review: Some(review), ..Self::of_run(Severity::Proved) }
    }

    /// What two findings for the same check have in common at least.
    pub(crate) fn scope(&self) -> [&str; 4] {
        [&self.proof, &self.line.file, &self.line.function, &self.rule]
    }

    /// Whether a finding of a later run, in the same [scope](Self::scope), concerns the same check.
    pub(crate) fn is_same_check(&self, later: &Self) -> bool {
        let is_same_call = match (&self.call, &later.call) {
            (Some(old), Some(new)) => old.is_same(new),
            // The first of several calls may be the only one that is left.
            (Some(_), None) | (None, None) => true,
            (None, Some(_)) => false,
        };
        self.tokens == later.tokens
            && self.line.is_same(&later.line)
            && self.is_same_repetition(later)
            && is_same_call
    }

    /// How a finding of a later run for the same check is worse; `None` if it is not.
    pub(crate) fn regression(&self, later: &Self) -> Option<String> {
        if later.severity > self.severity {
            let what = match later.severity {
                Severity::Violated => "it is now violated",
                Severity::Suspect => "there is now evidence of a bug",
                Severity::Open | Severity::Blocked | Severity::Assumed | Severity::Proved => {
                    "it was only blocked by another check"
                }
            };
            return Some(what.into());
        }
        if self.review.is_some() && later.review.is_none() {
            return Some("no review accepts it any more".into());
        }
        if self.masked.is_some() && later.masked > self.masked {
            return Some(
                "a new operation after it uses the same variable, and is proved only for the \
                 executions that pass this check"
                    .into(),
            );
        }
        if let (Some(old), Some(new)) = (&self.basis, &later.basis)
            && let Some(what) = old.edit(new)
        {
            return Some(what.into());
        }
        if later.severity == Severity::Blocked {
            return None;
        }
        self.known.regression(&later.known)
    }

    fn is_same_repetition(&self, later: &Self) -> bool {
        let (old, new) = (&self.repetition, &later.repetition);
        let count = |repetition: &Repetition| repetition.others.iter().sum::<usize>();
        if count(old) == 0 && count(new) == 0 {
            return true;
        }
        (count(old) != count(new) || old.others == new.others)
            && self.line.is_same_text(&later.line, &old.previous, &new.previous)
    }

    /// Its line, as a user is told.
    pub(crate) fn place(&self) -> String {
        let Line { file, function, text, .. } = &self.line;
        let proof = if self.proof.is_empty() { String::new() } else { format!("{}: ", self.proof) };
        let code = text.split(' ').map(Line::source_token).join(" ");
        match (self.rule.as_str(), function.as_str()) {
            ("", _) => format!("{proof}the run as a whole"),
            (_, "") => format!("{proof}{file}: `{code}`"),
            _ => format!("{proof}{file}, in {function}: `{code}`"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn finding(text: &str, locals: usize) -> Finding {
        let line = Line { text: text.into(), locals, ..Line::default() };
        Finding { line, ..Finding::of_run(Severity::Open) }
    }

    #[test]
    fn a_local_may_be_renamed_or_renumbered_but_not_replaced() {
        let old = finding("a@0 [ i@1 ]", 3);
        assert!(old.is_same_check(&finding("a@0 [ index@1 ]", 3)));
        assert!(old.is_same_check(&finding("a@1 [ i@2 ]", 4)));
        assert!(!old.is_same_check(&finding("b@2 [ i@1 ]", 3)));
        assert!(!old.is_same_check(&finding("b@0 [ i@1 ]", 4)));
        assert!(!old.is_same_check(&finding("a [ i@1 ]", 3)));
    }

    #[test]
    fn a_copy_of_a_line_is_another_line() {
        let copy = |others, previous: &str| Finding {
            repetition: Repetition { others, previous: previous.into() },
            ..finding("a [ i ]", 0)
        };
        assert!(copy([0, 0], "x").is_same_check(&copy([0, 0], "y")));
        assert!(copy([0, 0], "x").is_same_check(&copy([1, 0], "x")));
        assert!(!copy([0, 0], "x").is_same_check(&copy([0, 1], "y")));
        assert!(!copy([0, 1], "x").is_same_check(&copy([1, 0], "x")));
    }
}
