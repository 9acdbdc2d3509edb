// SPDX-License-Identifier: Apache-2.0
//! The result of each check.

use cfa::{Category, Fault};
use cpa_core::{CheckId, CheckKind};

use crate::source::Excerpt;
use crate::violation::Violation;

/// CWE-617, reachable assertion.
const ASSERTION_CWE: u32 = 617;

/// What is known about a check.
#[derive(Clone, Debug)]
pub enum Status {
    /// No execution violates it.
    Proved,
    /// This execution violates it.
    Violated(Box<Violation>),
    /// No execution gets to it.
    Unreachable,
    /// No execution within the unwinding bounds violates it; the text names a loop.
    Bounded(String),
    /// It is undecided for this reason.
    Unknown(String),
}

impl Status {
    /// The names of all statuses.
    pub(crate) const NAMES: [&str; 5] = ["proved", "violated", "unreachable", "bounded", "unknown"];

    pub(crate) fn name(&self) -> &'static str {
        Self::NAMES[match self {
            Status::Proved => 0,
            Status::Violated(_) => 1,
            Status::Unreachable => 2,
            Status::Bounded(_) => 3,
            Status::Unknown(_) => 4,
        }]
    }
}

/// A check with its status.
#[derive(Clone, Debug)]
pub struct CheckResult {
    /// Identifies the check.
    pub id: CheckId,
    /// What it forbids.
    pub kind: CheckKind,
    /// The checked operation.
    pub source: Excerpt,
    /// The function that contains it.
    pub function: Option<cfa::FunctionKey>,
    /// What is known.
    pub status: Status,
}

impl CheckResult {
    /// The counterexample, if the check is violated.
    pub fn violation(&self) -> Option<&Violation> {
        match &self.status {
            Status::Violated(violation) => Some(violation),
            _ => None,
        }
    }

    /// Why the check is bounded or unknown, if it is.
    pub(crate) fn reason(&self) -> Option<&str> {
        match &self.status {
            Status::Bounded(reason) | Status::Unknown(reason) => Some(reason),
            _ => None,
        }
    }

    pub(crate) fn fault(&self) -> Option<Fault> {
        match self.kind {
            CheckKind::Fault(fault) => Some(fault),
            _ => None,
        }
    }

    /// The stable identifier of its kind.
    pub(crate) fn rule(&self) -> &'static str {
        match self.kind {
            CheckKind::Call(_) | CheckKind::Label(_) => "assertion",
            CheckKind::Fault(fault) => fault.name(),
            CheckKind::Unsupported(_) => "unsupported",
        }
    }

    /// A noun phrase for its kind.
    pub(crate) fn description(&self) -> &'static str {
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
    pub(crate) fn message(&self) -> String {
        let what = self.description();
        match &self.status {
            Status::Proved => format!("no {what}"),
            Status::Violated(violation) => format!("{what}: {}", violation.detail),
            Status::Unreachable => format!("no {what}: the operation is unreachable"),
            Status::Bounded(reason) => format!("no {what} within the bounds: {reason}"),
            Status::Unknown(reason) => format!("{what} is not excluded: {reason}"),
        }
    }
}
