// SPDX-License-Identifier: Apache-2.0
//! Which functions an edit leaves alone: their code is the same, and so is all that its analysis relies on.

use cfa::{EdgeId, FuncId, ObjectId, Op, Span, VarId};
use cfa_analysis::outline::{Correspondence, Name, Outline};
use cpa_core::domain::{Interpretable, Persistent, Premises};
use rustc_hash::{FxHashMap, FxHashSet};

use crate::analyser::Erased;
use crate::findings::Obligation;

/// The premises of the domain, which is a `D`, with those of the iterator: which guards an operation has,
/// and which operands are also analysed early.
pub(super) fn of<D: Interpretable + Persistent>(
    analyser: &Erased,
    outline: &Outline,
) -> Option<Premises> {
    let mut premises = analyser.domain.get::<D>().premises(outline)?;
    let module = &analyser.functions.cfg.checked().module;
    let mut include = |edge: EdgeId, premise: Name| {
        premises.functions[module.func_of(edge.index()).index()]
            .include((outline.edge(edge), premise));
    };
    let mut of_calls = FxHashMap::<Span, Name>::default();
    for &Obligation { edge, fault, call } in analyser.findings.obligations.keys() {
        match call {
            Some(span) => of_calls.entry(span).or_default().include((outline.edge(edge), fault)),
            None => include(edge, Name::of(fault)),
        }
    }
    for (at, edge) in module.graph.edges.iter().enumerate() {
        if let Op::Call { .. } = edge.op
            && let Some(&guards) = of_calls.get(&edge.span)
        {
            include(EdgeId::new(at), guards);
        }
    }
    for (&start, operands) in &analyser.functions.early_operands {
        let first = analyser.functions.leaving(start).first().map(|&edge| outline.edge(edge));
        for &edge in operands.iter().flat_map(|operand| &operand.region.edges) {
            include(edge, Name::of(first));
        }
    }
    Some(premises)
}

/// The functions of the earlier version, by their old ids, whose analyses still hold after `edit`.
pub(super) fn unchanged_functions(
    earlier: &Premises,
    present: &Premises,
    edit: &Correspondence,
) -> FxHashSet<FuncId> {
    let has_same_variables = earlier.variables.iter().enumerate().all(|(old, premise)| {
        edit.variable(VarId::new(old)).is_none_or(|new| present.variables[new.index()] == *premise)
    });
    let has_same_objects = earlier.objects.iter().enumerate().all(|(old, premise)| {
        edit.object(ObjectId::new(old)).is_none_or(|new| present.objects[new.index()] == *premise)
    });
    if earlier.program != present.program || !has_same_variables || !has_same_objects {
        return FxHashSet::default();
    }
    let is_unchanged = |&old: &FuncId| {
        edit.function(old).is_some_and(|new| {
            edit.is_unchanged(new)
                && present.functions[new.index()] == earlier.functions[old.index()]
        })
    };
    (0..earlier.functions.len()).map(FuncId::new).filter(is_unchanged).collect()
}
