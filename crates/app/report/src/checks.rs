// SPDX-License-Identifier: Apache-2.0
//! The result of each check.

use cfa::{Category, Fault, Location};
use cpa_core::{CheckId, CheckKind};

use crate::source::Excerpt;
use crate::violation::Violation;

/// CWE-617, reachable assertion.
const ASSERTION_CWE: u32 = 617;

/// A class of open checks that call for the same next step. Causes are ordered by their rank.
#[derive(PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct Cause {
    /// A line whose checks have several causes is listed under the cause of least rank. Causes that
    /// lie in the checks themselves take precedence over causes in other operations.
    pub rank: u8,
    /// A stable identifier, such as `range`.
    pub name: &'static str,
    /// A clause that describes the cause.
    pub title: &'static str,
    /// What the user can do.
    pub next_step: &'static str,
    /// Whether the cause is evidence of a bug.
    pub is_evidence: bool,
}

/// Why a check is open.
#[derive(Clone, Debug)]
pub struct Doubt {
    /// The cause under which the check is listed.
    pub cause: &'static Cause,
    /// Why the search has not decided the check.
    pub reason: String,
    /// What holds at the check, such as the range of an offset and the size of its object.
    pub known: Option<String>,
    /// The store, call or release at which abstract interpretation lost the fact that the check
    /// needs.
    pub origin: Option<Excerpt>,
    /// The place of the operation that blocks the check, if one does.
    pub blocker: Option<String>,
    /// If it lies in a small function and is proved for some of its calls, all those calls.
    pub calls: Vec<Call>,
    /// An execution that violates the check if unmodelled values satisfy its
    /// [conditions](Violation::needs).
    pub possible: Option<Box<Violation>>,
    /// Whether the cause lies in the check itself. Otherwise another operation keeps it open.
    pub is_own: bool,
    /// Whether the check is that a counter does not overflow in a step of 1.
    pub is_counter: bool,
    /// The unproved facts from each of which the check would follow, as a trial has confirmed.
    pub missing_facts: Vec<cpa_core::domain::Hypothesis>,
}

/// A call site of the function that contains an open check, with whether the check is proved for
/// that call.
#[derive(Clone, Debug)]
pub struct Call {
    /// The location of the call.
    pub location: Location,
    /// Whether no execution violates the check during this call.
    pub is_proved: bool,
}

impl Call {
    /// For which of some calls a check is open, as in "open for the call at a.c:7, proved for 2 others".
    pub fn summary(calls: &[Self]) -> Option<String> {
        let (proved, open): (Vec<_>, Vec<_>) = calls.iter().partition(|call| call.is_proved);
        let mut places = Vec::from_iter(
            open.iter().map(|call| format!("{}:{}", call.location.file, call.location.line)),
        );
        places.dedup();
        let which = match &places[..] {
            _ if proved.is_empty() => return None,
            [only] if open.len() == 1 => format!("the call at {only}"),
            [first, second, _, _, ..] => {
                format!("{} calls, at {first}, {second} and elsewhere", open.len())
            }
            _ => format!("the calls at {}", places.join(", ")),
        };
        let others = if proved.len() == 1 {
            "1 other".to_owned()
        } else {
            format!("{} others", proved.len())
        };
        Some(format!("open for {which}, proved for {others}"))
    }
}

/// What is known about a check.
#[derive(Clone, Debug)]
pub enum Status {
    /// No execution violates the check.
    Proved,
    /// The check is proved, but only because no execution that passes the other checks reaches it.
    Dead,
    /// The given execution violates the check.
    Violated(Box<Violation>),
    /// No execution reaches the check.
    Unreachable,
    /// No execution within the unwinding bounds violates the check; the reason names a loop.
    Bounded(Doubt),
    /// Another check or a thread keeps this check from being decided; the reason names the place.
    Blocked(Doubt),
    /// The check is undecided.
    Unknown(Doubt),
}

impl Status {
    /// The names of all statuses.
    pub(crate) const NAMES: [&str; 6] =
        ["proved", "violated", "unreachable", "bounded", "blocked", "unknown"];

    /// The name of the status for a reader, in which a proof of dead code is called "dead".
    pub fn label(&self) -> &'static str {
        if let Status::Dead = self { "dead" } else { self.name() }
    }

    /// Whether the check holds only because no execution gets to it.
    pub(crate) fn is_dead(&self) -> bool {
        matches!(self, Status::Dead | Status::Unreachable)
    }

    pub(crate) fn name(&self) -> &'static str {
        Self::NAMES[match self {
            Status::Proved | Status::Dead => 0,
            Status::Violated(_) => 1,
            Status::Unreachable => 2,
            Status::Bounded(_) => 3,
            Status::Blocked(_) => 4,
            Status::Unknown(_) => 5,
        }]
    }
}

/// The stable identifier of a kind of check.
pub fn rule(kind: &CheckKind) -> &'static str {
    match kind {
        CheckKind::Call(_) | CheckKind::Label(_) => "assertion",
        CheckKind::Fault(fault) => fault.name(),
        CheckKind::Unsupported(_) => "unsupported",
    }
}

/// A check with its status.
#[derive(Clone, Debug)]
pub struct CheckResult {
    /// Identifies the check.
    pub id: CheckId,
    /// What the check forbids.
    pub kind: CheckKind,
    /// The checked operation.
    pub source: Excerpt,
    /// For an assertion that is not proved, its [subject](crate::assertion::subject).
    pub subject: Option<String>,
    /// The function that contains the check.
    pub function: Option<cfa::FunctionKey>,
    /// Whether the check is proved, violated or open, with the details.
    pub status: Status,
    /// The check in a baseline; `None` if the check is proved and not dead.
    pub finding: Option<baseline::Finding>,
    /// For an open check, the reason that a [review comment](crate::reviewed) gives for accepting
    /// it.
    pub accepted_because: Option<String>,
}

impl CheckResult {
    /// Whether the check is open, and no `cpa-reviewed` comment accepts it.
    pub(crate) fn needs_review(&self) -> bool {
        self.doubt().is_some() && self.accepted_because.is_none()
    }

    /// The counterexample, if the check is violated.
    pub fn violation(&self) -> Option<&Violation> {
        match &self.status {
            Status::Violated(violation) => Some(violation),
            _ => None,
        }
    }

    /// The counterexample or else the possible violation, if there is one.
    pub fn execution(&self) -> Option<&Violation> {
        self.violation().or_else(|| self.doubt()?.possible.as_deref())
    }

    /// Why the check is bounded, blocked or unknown, if it is.
    pub fn doubt(&self) -> Option<&Doubt> {
        match &self.status {
            Status::Bounded(doubt) | Status::Blocked(doubt) | Status::Unknown(doubt) => Some(doubt),
            _ => None,
        }
    }

    pub(crate) fn function_name(&self) -> Option<&str> {
        self.function.as_ref().map(|function| &*function.name)
    }

    pub(crate) fn fault(&self) -> Option<Fault> {
        match self.kind {
            CheckKind::Fault(fault) => Some(fault),
            _ => None,
        }
    }

    /// Whether it checks the bounds of an access with a subscript, or of a buffer that a call writes.
    pub(crate) fn is_indexed_or_copy(&self) -> bool {
        let text = &self.source.line[self.source.range.clone()];
        let after_name = text.trim_start_matches(|it: char| it.is_alphanumeric() || it == '_');
        let is_call = after_name.len() < text.len() && after_name.trim_start().starts_with('(');
        match self.fault() {
            Some(Fault::OutOfBoundsRead) => !is_call && text.contains('['),
            Some(Fault::OutOfBoundsWrite) => is_call || text.contains('['),
            _ => false,
        }
    }

    /// The stable identifier of its kind.
    pub fn rule(&self) -> &'static str {
        rule(&self.kind)
    }

    /// A noun phrase for the kind of check.
    pub fn description(&self) -> &'static str {
        match self.kind {
            CheckKind::Call(_) | CheckKind::Label(_) => "assertion failure",
            CheckKind::Fault(fault) => fault.description(),
            CheckKind::Unsupported(_) => "unsupported construct",
        }
    }

    pub(crate) fn category(&self) -> &'static str {
        self.kind.category().map_or("unsupported", |category| Category::ALL[category as usize].1)
    }

    pub(crate) fn cwe(&self) -> Option<u32> {
        self.kind.category().map(|_| self.fault().map_or(ASSERTION_CWE, Fault::cwe))
    }

    /// The result in one line.
    pub fn message(&self) -> String {
        let what = match (&self.subject, &self.status) {
            // The detail of a violation names it.
            (Some(subject), status) if !matches!(status, Status::Violated(_)) => {
                format!("failure of {subject}")
            }
            (None, _) if matches!(self.kind, CheckKind::Call(_)) => {
                format!("{} in `{}`", self.description(), self.source.text())
            }
            _ => self.description().into(),
        };
        match &self.status {
            Status::Proved => format!("no {what}"),
            Status::Dead => {
                format!("no {what}: the operation is dead code if the other checks hold")
            }
            Status::Violated(violation) => format!("{what}: {}", violation.detail),
            Status::Unreachable => format!("no {what}: the operation is unreachable"),
            Status::Bounded(doubt) => format!("no {what} within the bounds: {}", doubt.reason),
            Status::Unknown(Doubt { possible: Some(possible), .. }) => {
                format!("possible {what}: {}, {}", possible.detail, possible.condition())
            }
            Status::Unknown(Doubt { reason, known: Some(known), .. }) => {
                format!("{what} is not excluded: {known}; {reason}")
            }
            Status::Blocked(doubt) | Status::Unknown(doubt) => {
                format!("{what} is not excluded: {}", doubt.reason)
            }
        }
    }
}
