// SPDX-License-Identifier: Apache-2.0
//! Finds the check that a failure of a test case belongs to.
//!
//! Usually a check has the span and the fault of the failure. Within the library the two may differ: the
//! specification of `strcpy(a, b)` may have its checks at the arguments, and may leave open what the concrete
//! library knows exactly, as it does for a pointer of unknown origin.

use cfa::{Category, CheckedModule, Fault, Span};
use cfa_vm::{Failure, FailureKind};
use cpa_core::{Check, CheckKind};

/// How well a check describes a failure. The best comes first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Fit {
    /// The check forbids exactly this kind of failure.
    SameKind,
    /// The check stands for faults that the analyses cannot tell apart.
    Limitation,
    /// The check forbids another fault of the same category.
    SameCategory,
}

fn fit(check: &Check, failure: FailureKind) -> Option<Fit> {
    match (&check.kind, failure) {
        (CheckKind::Call(_), FailureKind::Assertion) => Some(Fit::SameKind),
        (CheckKind::Fault(own), FailureKind::Fault(fault)) if *own == fault => Some(Fit::SameKind),
        // These are no faults of the operation at which they show.
        (_, FailureKind::Fault(fault)) if fault.is_leak() || fault == Fault::NonTermination => None,
        (kind, _) if kind.category() == Some(Category::Stack) => None,
        (kind, FailureKind::Fault(_)) if kind.limitation().is_some() => Some(Fit::Limitation),
        (CheckKind::Fault(own), FailureKind::Fault(fault)) => {
            (own.category() == fault.category()).then_some(Fit::SameCategory)
        }
        _ => None,
    }
}

/// Whether `check` forbids exactly the kind of `failure`, so that no proof of the check can hold.
pub(super) fn is_exact(check: &Check, failure: &Failure) -> bool {
    check.span == failure.span && fit(check, failure.kind) == Some(Fit::SameKind)
}

/// Whether a check forbids that kind of failure in the operation or in one of its operands.
pub(super) fn is_within(check: &Check, failure: &Failure) -> bool {
    contains(failure.span, check.span) && fit(check, failure.kind) == Some(Fit::SameKind)
}

/// Whether a check stands for the trap of the failing access, as on a protected page.
pub(super) fn is_trap_of(check: &Check, failure: &Failure) -> bool {
    contains(check.span, failure.span)
        && matches!(check.kind, CheckKind::Unsupported(cfa::Construct::Trap(_)))
}

/// Whether a failure is a broken requirement on an argument of the library, such as a buffer that is
/// smaller than its stated size, and not an invalid access that has taken place.
pub(super) fn is_about_argument(failure: &Failure) -> bool {
    failure.is_survived && !failure.kind.is_survivable()
}

fn contains(outer: Span, inner: Span) -> bool {
    outer.file == inner.file && outer.start <= inner.start && inner.end <= outer.end
}

/// Finds the check to which the `failure` of a concrete run is attributed: one at the failing
/// operation, or else at the innermost call that leads to it. Among checks with the same span, one
/// that `is_proved` is taken only if no other fits.
pub(super) fn check_of<'c>(
    checked: &CheckedModule,
    checks: &'c [Check],
    failure: &Failure,
    is_proved: impl Fn(&Check) -> bool,
) -> Option<&'c Check> {
    if failure.kind == FailureKind::Fault(Fault::StackOverflow) {
        return check_of_overflow(checked, checks, failure, is_proved);
    }
    let best_at = |span: Span| {
        let near =
            checks.iter().filter(|check| contains(span, check.span) || contains(check.span, span));
        let fitting = near.filter_map(|check| Some((check, fit(check, failure.kind)?)));
        // A pointer that has strayed far from its object points to no object in a concrete run.
        let is_open_bounds_check = |check: &Check| {
            check.span == span
                && matches!(
                    check.kind,
                    CheckKind::Fault(Fault::OutOfBoundsRead | Fault::OutOfBoundsWrite)
                )
                && !is_proved(check)
        };
        let may_have_strayed = failure.kind == FailureKind::Fault(Fault::InvalidPointer)
            && checks.iter().any(is_open_bounds_check);
        let rank = |&(check, fit): &(&Check, Fit)| {
            let distance =
                check.span.start.abs_diff(span.start) + check.span.end.abs_diff(span.end);
            let is_open_in_operand = fit == Fit::SameKind
                && contains(span, check.span)
                && !is_proved(check)
                && (check.span == span || !may_have_strayed);
            let is_elsewhere = if is_open_in_operand && is_about_argument(failure) {
                check.span == span
            } else {
                check.span != span
            };
            (!is_open_in_operand, is_elsewhere, is_proved(check), fit, distance)
        };
        fitting.min_by_key(rank).map(|(check, _)| check)
    };
    let found =
        std::iter::once(failure.span).chain(failure.callers.iter().copied()).find_map(best_at);
    found.or_else(|| check_after_return(checks, failure))
}

/// For an overflow of the stack, the open check that guards its operation, or else the innermost call that leads
/// to it. One check guards several calls of a recursion.
fn check_of_overflow<'c>(
    checked: &CheckedModule,
    checks: &'c [Check],
    failure: &Failure,
    is_proved: impl Fn(&Check) -> bool,
) -> Option<&'c Check> {
    let is_open =
        |check: &&Check| check.kind.category() == Some(Category::Stack) && !is_proved(check);
    let open = Vec::from_iter(checks.iter().filter(is_open));
    let guards =
        Vec::from_iter(checked.guards.iter().filter(|it| it.fault == Fault::UnboundedStack));
    std::iter::once(&failure.span).chain(&failure.callers).find_map(|&span| {
        let mut there =
            guards.iter().filter(|it| it.span == span || checked.edge(it.edge).span == span);
        there.find_map(|guard| open.iter().copied().find(|check| check.span == guard.span))
    })
}

/// For a leak at the closing brace of a fuzz target, the check at that of its generated harness.
fn check_after_return<'c>(checks: &'c [Check], failure: &Failure) -> Option<&'c Check> {
    let FailureKind::Fault(fault) = failure.kind else { return None };
    let is_brace = |span: Span| span.end == span.start + 1;
    if !fault.is_leak() || !is_brace(failure.span) {
        return None;
    }
    checks.iter().find(|check| check.kind == CheckKind::Fault(fault) && is_brace(check.span))
}
