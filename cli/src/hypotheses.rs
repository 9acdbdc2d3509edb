// SPDX-License-Identifier: Apache-2.0
//! The hypotheses of abstract interpretation as open checks, stated in terms of the source text.

use std::collections::BTreeMap;

use cfa::CheckedModule;
use cpa_core::domain::{Hypothesis, HypothesisKind};
use cpa_core::{Check, CheckId, CheckKind};
use itertools::Itertools;
use report::checks::Doubt;
use report::source::SourceMap;

use crate::causes;

/// The most objects or hypotheses that one sentence names.
const MAX_NAMED: usize = 3;
/// A pointer that may have other objects or offsets than those whose addresses flow to it.
const WILD_POINTER: &str = "a pointer that was an integer or comes from outside the program";

/// One open check for each operation with a hypothesis, numbered from `first` on, with its doubt.
pub(crate) fn checks(
    sources: &SourceMap<'_>,
    checked: &CheckedModule,
    hypotheses: &[Hypothesis],
    first: CheckId,
) -> Vec<(Check, Doubt)> {
    // The passes may have copied an operation.
    let mut operations = BTreeMap::<_, Vec<&Hypothesis>>::new();
    for hypothesis in hypotheses {
        let key = (checked.edge(hypothesis.edge).span, hypothesis.kind);
        operations.entry(key).or_default().push(hypothesis);
    }
    let mut checks = Vec::new();
    for (id, ((span, kind), copies)) in (first.0..).zip(operations) {
        let objects = copies.iter().flat_map(|it| &it.objects).map(|it| it.describe(checked));
        let cause = copies.iter().find_map(|it| it.cause).map(|edge| checked.edge(edge).span);
        let doubt = Doubt {
            reason: statement(kind, &sources.excerpt(span).text(), &objects.unique().collect_vec()),
            origin: cause.filter(|&span| checked.is_users(span)).map(|span| sources.excerpt(span)),
            is_own: true,
            ..Doubt::new(causes::of_hypothesis())
        };
        let (targets, tests) = Default::default();
        let check = Check { id: CheckId(id), kind: CheckKind::Hypothesis, span, targets, tests };
        checks.push((check, doubt));
    }
    checks
}

/// What a hypothesis of some `kind` says about the `operation`, whose pointer has known `objects`.
fn statement(kind: HypothesisKind, operation: &str, objects: &[String]) -> String {
    let known = listed(objects, "or");
    let claim = match kind {
        HypothesisKind::HoldsPointer => {
            format!("reads a value that was stored as a pointer: null, or one into {known}")
        }
        HypothesisKind::ChangesKnownObjects if objects.is_empty() => {
            "changes no object of the program".to_owned()
        }
        HypothesisKind::ChangesKnownObjects => {
            format!("changes no object of the program but {known}, and none through {WILD_POINTER}")
        }
        HypothesisKind::AccessesKnownObjects if objects.is_empty() => {
            format!("reaches no object of the program through {WILD_POINTER}")
        }
        HypothesisKind::AccessesKnownObjects => {
            format!(
                "reaches no variable or allocation of the program but {known}, and none through {WILD_POINTER}"
            )
        }
        HypothesisKind::CallsKnownFunction if objects.is_empty() => {
            format!("calls a function of the program, and not through {WILD_POINTER}")
        }
        HypothesisKind::WithinStructure(member) => {
            format!(
                "accesses a member of a whole structure, of at least {} bytes",
                member.structure_size
            )
        }
        HypothesisKind::SparesPointers => "writes no byte of a pointer".to_owned(),
        HypothesisKind::CallsKnownFunction => {
            format!("calls {}, and not through {WILD_POINTER}", known.replace("object `", "`"))
        }
        HypothesisKind::KeepsToArguments => {
            "changes only the objects that its pointer arguments point into, and neither frees nor \
             keeps any"
                .to_owned()
        }
    };
    format!("`{operation}` {claim}")
}

/// Why a check is conditional: a clause that names the places of the `hypotheses`.
pub(crate) fn condition(checked: &CheckedModule, hypotheses: &[Hypothesis]) -> String {
    let spans = hypotheses.iter().map(|it| checked.edge(it.edge).span).sorted().dedup();
    let places = Vec::from_iter(spans.map(|span| checked.location(span).to_string()));
    let noun = if places.len() == 1 { "hypothesis" } else { "hypotheses" };
    format!("it holds under the {noun} at {}", listed(&places, "and"))
}

/// The first few `items` as a list in prose, such as "a, b, c or 4 more".
fn listed(items: &[String], conjunction: &str) -> String {
    match items {
        [] => String::new(),
        [only] => only.clone(),
        [first @ .., last] if items.len() <= MAX_NAMED => {
            format!("{} {conjunction} {last}", first.join(", "))
        }
        _ => {
            let (named, more) = (items[..MAX_NAMED].join(", "), items.len() - MAX_NAMED);
            format!("{named} {conjunction} {more} more")
        }
    }
}
