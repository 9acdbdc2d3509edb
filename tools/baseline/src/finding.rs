// SPDX-License-Identifier: Apache-2.0
//! Findings, and how the findings of two runs are matched.

use itertools::Itertools;
use serde::{Deserialize, Serialize};

use crate::Ranges;

/// Separates the name of a local variable from its number. No C identifier contains this character.
const LOCAL_MARK: char = '@';

/// How likely a check is to fail, in ascending order.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Severity {
    /// The line is proved, but has a review comment. The finding only records that the comment
    /// existed.
    Proved,
    /// An assumption that the program states. Reported only in a comparison with a baseline.
    Assumed,
    /// The check is unproved only because of another open or violated check.
    Blocked,
    /// The check is neither proved nor violated.
    Open,
    /// The check is open, and there is evidence of a bug.
    Suspect,
    /// An execution violates the check.
    Violated,
}

/// A line of a function, without its number, its spacing and its comments.
#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub struct Line {
    /// The name of the source file.
    pub file: String,
    /// The name of the enclosing function; empty at file scope.
    pub function: String,
    /// The tokens of the line, separated by spaces. A local variable is encoded by [`Line::local`].
    pub text: String,
    /// The number of local variables that the function has.
    pub locals: usize,
}

impl Line {
    /// Encodes a local variable as `name@number`, where `number` is its index among the locals of
    /// its function.
    pub fn local(name: &str, number: usize) -> String {
        format!("{name}{LOCAL_MARK}{number}")
    }

    /// A token as it is written in the source.
    pub fn source_token(token: &str) -> &str {
        as_local(token).map_or(token, |(name, _)| name)
    }

    /// Whether `ours`, a text from this line's function, matches `theirs`, a text from the function
    /// of `other`. A local variable may have another name or another number, but not both.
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

/// The context that distinguishes a line from others with the same text in its function.
#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub struct Repetition {
    /// The numbers of lines with the same text before and after this line.
    pub others: [usize; 2],
    /// The [text](Line::text) of the nearest earlier line that has a check.
    pub previous: String,
}

/// A digest of code outside the line of a finding, but relevant to it. If that code is edited, the
/// finding is reported again.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Basis {
    /// The allocation of the accessed object, whose size has no upper bound.
    Allocation(String),
    /// The definition of a function that is not analysed, such as one that cannot be parsed.
    Function(String),
    /// The whole of an assumption, with its macros expanded.
    Assumption(String),
}

impl Basis {
    /// Describes the edit for the user; `None` if `later` has the same digest.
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
    /// The name of the project's proof that has this finding; empty for a single run.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub proof: String,
    /// The line of the check.
    #[serde(flatten)]
    pub line: Line,
    /// The position of the line among the lines with the same text.
    #[serde(flatten)]
    pub repetition: Repetition,
    /// The tokens of the checked operation, as a half-open range of indices into the line.
    pub tokens: [usize; 2],
    /// The kind of the check, such as `out-of-bounds-read`; empty if the finding concerns the whole
    /// run.
    pub rule: String,
    /// The call for which the check is not proved, if its function was analysed separately for each
    /// call.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub call: Option<Line>,
    /// The status of the check.
    pub severity: Severity,
    /// The ranges of the values that the check depends on.
    #[serde(default, skip_serializing_if = "Ranges::is_empty")]
    pub known: Ranges,
    /// A digest of related code, if an edit of that code would not change the ranges.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub basis: Option<Basis>,
    /// If there is evidence of a bug, the number of later operations in the function that are
    /// proved and share a variable with the check. An execution ends at its first fault, so these
    /// operations may have the same bug.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub masked: Option<usize>,
    /// The text of the review comment that accepts the finding.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub review: Option<String>,
}

impl Finding {
    /// Creates the finding for a run whose verdict is not TRUE, although no single check is the
    /// cause.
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

    /// Creates the finding for a review comment that accepts no open check.
    pub fn of_idle_review(file: &str, review: String) -> Self {
        let line = Line { file: file.into(), text: review.clone(), ..Line::default() };
        Self { line, review: Some(review), ..Self::of_run(Severity::Proved) }
    }

    /// The proof, file, function and rule, which must be equal for two findings to match.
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

    /// The file, function and source text of the finding, formatted for the user.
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
