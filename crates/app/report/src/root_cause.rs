// SPDX-License-Identifier: Apache-2.0
//! Groups the violations that one fix is likely to remove.
//!
//! If `p = strdup(s)` is not tested, each later use of `p` is a violation, but the user needs only one
//! *finding*. Violations are grouped if they are of one kind, and their offending operands come from the
//! same definitions. Grouping changes how violations are shown, and never the status of a check.

mod origins;

use std::collections::BTreeSet;

use cfa::{CheckedModule, Fault, Span};
use cpa_core::{Check, CheckKind};
use itertools::Itertools;

use self::origins::{Origin, Slice};
use crate::checks::CheckResult;
use crate::source::{SourceMap, is_word};
use crate::summary::Summary;
use crate::violation::Violation;

/// What several violations may have in common.
#[derive(Clone, Debug)]
pub struct RootCause {
    key: Key,
    /// A noun phrase, such as "the value of `depth`".
    pub(crate) description: String,
}

#[derive(Clone, PartialEq, Eq, Debug)]
enum Key {
    /// A declaration of this name does not fit its definition.
    Declaration(String),
    /// The call that ends at this offset fails. Its span may or may not start with an assignment.
    FailedCall { file: u32, end: u32 },
    /// The operands of a fault have these origins.
    Operands(Fault, BTreeSet<Origin>),
}

impl PartialEq for RootCause {
    fn eq(&self, other: &Self) -> bool {
        self.key == other.key
    }
}

impl RootCause {
    /// The cause of a violation of `check`, which is of the given `kind`. `failed_call` is the call of the
    /// library that has to fail for it, if that is known. `None` if the violation stands alone.
    pub fn of(
        checked: &CheckedModule,
        sources: &SourceMap<'_>,
        check: &Check,
        kind: &CheckKind,
        failed_call: Option<Span>,
    ) -> Option<Self> {
        let fault = match *kind {
            CheckKind::Fault(Fault::OutOfBoundsWrite) => Fault::OutOfBoundsRead,
            CheckKind::Fault(Fault::DoubleFree) => Fault::UseAfterFree,
            CheckKind::Fault(Fault::ForbiddenNull) => Fault::NullDereference,
            CheckKind::Fault(fault) => fault,
            _ => return None,
        };
        let of_failed_call = |call: Span| {
            let cfa::Location { file, line, .. } = sources.excerpt(call).location;
            let description = format!("the call at {file}:{line}");
            Some(Self { key: Key::FailedCall { file: call.file, end: call.end }, description })
        };
        let Slice { origins, names } = Slice::of(checked, check);
        let only_call = origins.iter().exactly_one().ok().and_then(Origin::as_call);
        match (fault, only_call.or(failed_call)) {
            (Fault::NullDereference, Some(call)) => of_failed_call(call),
            (Fault::IncompatibleCall | Fault::IncompatibleObject, _) if origins.is_empty() => {
                let text = checked.sources[check.span.file as usize]
                    .text
                    .get(check.span.start as usize..)?;
                let name = text.split(|it| !is_word(it)).find(|word| !word.is_empty())?;
                let description = format!("the declaration of `{name}`");
                Some(Self { key: Key::Declaration(name.into()), description })
            }
            _ if let Some(call) = failed_call => of_failed_call(call),
            _ if origins.is_empty() => None,
            _ => {
                let description = match names.len() {
                    0 => "the same operand".into(),
                    _ => format!("the value of `{}`", names.iter().join("` and `")),
                };
                Some(Self { key: Key::Operands(fault, origins), description })
            }
        }
    }
}

/// The violations with one cause.
pub(crate) struct Finding<'a> {
    /// The most important of them, which stands for all.
    pub(crate) first: &'a CheckResult,
    pub(crate) others: Vec<&'a CheckResult>,
}

impl Finding<'_> {
    /// The role of the other violations beside the first.
    pub(crate) fn role(&self) -> String {
        format!("same cause ({})", self.first.root_cause().map_or("", |it| &it.description))
    }
}

impl CheckResult {
    pub(crate) fn root_cause(&self) -> Option<&RootCause> {
        self.violation()?.root_cause.as_ref()
    }
}

impl Summary {
    /// All violations by their causes, the most important first. A violation that is new against a
    /// baseline is never listed beneath an old one.
    pub(crate) fn findings_by_cause(&self) -> Vec<Finding<'_>> {
        let priority = |check: &CheckResult| check.violation().map(Violation::priority);
        let violated = self.checks.iter().filter(|check| check.violation().is_some());
        let mut findings = Vec::<Finding<'_>>::new();
        for check in violated.sorted_by_key(|check| priority(check)) {
            let is_same = |Finding { first, .. }: &&mut Finding<'_>| {
                check.root_cause().is_some()
                    && first.root_cause() == check.root_cause()
                    && self.is_worse(first) == self.is_worse(check)
            };
            match findings.iter_mut().find(is_same) {
                Some(Finding { first, others })
                    if self.printed.stands_for_cause(check)
                        && priority(check) == priority(first) =>
                {
                    others.push(std::mem::replace(first, check));
                }
                Some(finding) => finding.others.push(check),
                None => findings.push(Finding { first: check, others: Vec::new() }),
            }
        }
        findings
    }
}
