// SPDX-License-Identifier: Apache-2.0
//! What an assertion says: the clause of a contract for which it stands, or the text that it was given.

use cfa::assertions::Claim;
use cfa::{CheckedModule, NodeId, PointId, Program};
use cpa_core::{Check, CheckKind};
use itertools::Itertools;

use crate::source::tokens;
use crate::type_invariant::{conjunct_at, conjunct_of};

/// The assertion functions whose last argument is a message for the report.
const WITH_TEXT: [&str; 4] =
    ["__CPROVER_assert", "__CPROVER_precondition", "__CPROVER_postcondition", "__ESBMC_assert"];

/// The function whose call tells what generated code asserts at `target`. That call directly precedes
/// the failing call in `checked.calls`, and has the same span.
fn marking_call<'p>(checked: &'p CheckedModule, check: &Check, target: PointId) -> Option<&'p str> {
    let at = checked.calls.iter().position(|&(_, point, _)| point == target)?;
    let (name, _, span) = &checked.calls[at.checked_sub(1)?];
    (*span == check.span).then_some(name)
}

/// Which obligation of a contract, such as a precondition or a loop invariant, has failed if an
/// execution reaches `target`; `None` if `check` is an ordinary assertion.
fn claim(checked: &CheckedModule, check: &Check, target: PointId) -> Option<Claim> {
    Claim::asserted_by(marking_call(checked, check, target)?)
}

/// A noun phrase for the conjuncts of invariants that a store checks at `targets`, if there are any.
fn invariant_at_store(
    checked: &CheckedModule,
    check: &Check,
    targets: &[PointId],
) -> Option<String> {
    let conjunct = |&target| conjunct_of(checked, marking_call(checked, check, target)?);
    let conjuncts = targets.iter().map_while(conjunct).unique().join(" && ");
    (!conjuncts.is_empty()).then(|| format!("the invariant `{conjuncts}`"))
}

/// The literal that is the last argument of an assertion, with its quotes.
fn text<'p>(checked: &'p CheckedModule, check: &Check) -> Option<&'p str> {
    let source = &checked.sources[check.span.file as usize].text;
    let all = tokens(source, check.span.start as usize..check.span.end as usize);
    let [callee, .., last, _] = &all[..] else { return None };
    let literal = &source[last.clone()];
    let has_text = WITH_TEXT.contains(&&source[callee.clone()]) && literal.starts_with('"');
    Some(literal).filter(|&literal| has_text && literal != "\"\"")
}

/// A noun phrase for what a check asserts, such as "the postcondition"; `None` if only its code says that.
pub fn subject(checked: &CheckedModule, check: &Check) -> Option<String> {
    let (CheckKind::Call(_), &[target, ..]) = (&check.kind, &check.targets[..]) else {
        return None;
    };
    if conjunct_at(checked, check.span).is_some() {
        return Some("the type invariant".into());
    }
    if let Some(invariant) = invariant_at_store(checked, check, &check.targets) {
        return Some(invariant);
    }
    let name = match claim(checked, check, target) {
        None => return text(checked, check).map(|text| format!("the assertion {text}")),
        Some(Claim::Precondition) => "the precondition",
        Some(Claim::Postcondition) => "the postcondition",
        Some(Claim::InvariantBase | Claim::InvariantStep) => "the loop invariant",
        Some(Claim::Decrease) => "the clause `decreases`",
        Some(Claim::Target) => "the validity of the target",
    };
    Some(name.into())
}

/// A sentence for the failure of an assertion at one of its targets.
pub(crate) fn failure(program: &Program, check: &Check, target: NodeId) -> String {
    let point = check.targets.iter().find(|&&point| program.locate(point) == Some(target));
    let conjunct = point.and_then(|&point| invariant_at_store(&program.checked, check, &[point]));
    let subject = conjunct.or_else(|| subject(&program.checked, check));
    let subject = subject.as_deref().unwrap_or("the assertion");
    match point.and_then(|&point| claim(&program.checked, check, point)) {
        Some(Claim::InvariantBase) => format!("{subject} does not hold before the loop"),
        Some(Claim::InvariantStep) => format!("{subject} does not hold after an iteration"),
        Some(Claim::Target) => "the target of the clause cannot be written".into(),
        _ => format!("{subject} does not hold"),
    }
}
