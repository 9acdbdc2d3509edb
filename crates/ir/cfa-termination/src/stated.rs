// SPDX-License-Identifier: Apache-2.0
//! The ranking functions that the user states, as in `while (a != b) __CPROVER_decreases(a > b ? a : b)`.
//!
//! The front end lowers each term to code that no execution reaches. A copy of that code computes the term for a
//! probe. It has no checks, and a load yields 0 if its address is invalid, so the copy changes no execution.

use std::ops::Range;
use std::rc::Rc;

use cfa::termination::{Quantity, TermId};
use cfa::{BinOp, Builder, Edge, ExprId, ExprKind, IntTy, Module, NodeId, ObjectOp, Op};
use rustc_hash::FxHashMap;

use crate::rankings::{Candidate, emit_load};

/// The clause `decreases` of a loop.
#[derive(Clone)]
pub struct Measure {
    /// The head of the loop.
    pub head: NodeId,
    /// The clause's terms, which are compared lexicographically.
    pub terms: Vec<Term>,
}

/// One term of a [`Measure`].
#[derive(Clone)]
pub struct Term {
    /// The term's source text.
    pub text: String,
    /// The indices of the edges that compute the term.
    pub edges: Range<usize>,
    /// The first and the last node of the code that computes the term.
    pub ends: [NodeId; 2],
    /// The term's value at the last node of its code: an integer or a pointer.
    pub value: ExprId,
}

/// The side-effect-free operations that compute one term of a `decreases` clause, kept so that
/// probes can emit copies of them.
#[derive(PartialEq)]
pub(crate) struct Code {
    operations: Vec<(NodeId, Op, NodeId)>,
    ends: [NodeId; 2],
    value: ExprId,
    pub(crate) ty: IntTy,
    pub(crate) is_pointer: bool,
}

/// The `decreases` clauses whose terms can all be evaluated without side effects, as candidates for
/// ranking functions.
#[derive(Default)]
pub(crate) struct Stated {
    /// The terms, by the heads of their loops.
    pub(crate) of_loops: FxHashMap<NodeId, Vec<Candidate>>,
    /// The text of each [`TermId`].
    pub(crate) texts: Vec<String>,
}

/// Turns the `decreases` clauses `measures` into candidates for ranking functions, and replaces
/// their code in `module` by skip edges. A clause with a term that cannot be evaluated safely is
/// dropped.
pub(crate) fn extract(module: &mut Module, measures: &[Measure]) -> Stated {
    let mut stated = Stated::default();
    for Measure { head, terms } in measures {
        let mut candidates = Vec::new();
        for term in terms {
            let quantity = Quantity::Stated(TermId(stated.texts.len()));
            stated.texts.push(term.text.clone());
            candidates.push(Code::of(module, term).map(|code| Candidate::stated(quantity, code)));
            module.graph.edges[term.edges.clone()].iter_mut().for_each(|edge| edge.op = Op::Skip);
        }
        if let Some(candidates) = candidates.into_iter().collect() {
            stated.of_loops.insert(*head, candidates);
        }
    }
    stated
}

impl Code {
    /// The code that computes `term`; `None` if the term calls a function, has an effect, may not
    /// end, or divides or shifts by a variable.
    fn of(module: &Module, term: &Term) -> Option<Rc<Self>> {
        let mut operations = Vec::new();
        for &Edge { src, dst, ref op, .. } in &module.graph.edges[term.edges.clone()] {
            let op = match *op {
                Op::Skip | Op::Assume { .. } => op.clone(),
                Op::Assign { var, .. } | Op::Load { var, .. }
                    if module.vars[var.index()].temporary =>
                {
                    op.clone()
                }
                _ if matches!(op.as_object(), Some(ObjectOp::Check(_))) => Op::Skip,
                _ => return None,
            };
            operations.push((src, op, dst));
        }
        let operands = operations.iter().flat_map(|(_, op, _)| op.operands()).chain([term.value]);
        let is_partial = |id| {
            matches!(module.exprs.get(id).kind, ExprKind::Binary(BinOp::Div | BinOp::Rem | BinOp::Shl | BinOp::Shr, _, right)
                if module.exprs.as_const(right).is_none_or(|it| it <= 0))
        };
        if cfa::reachable(operands, |id| module.exprs.operands(id)).into_iter().any(is_partial) {
            return None;
        }
        let successors = |node| operations.iter().filter(move |it| it.0 == node).map(|it| it.2);
        let nodes = cfa::reachable([term.ends[0]], successors);
        let goes_on = |&node: &NodeId| {
            let later = cfa::reachable(successors(node), successors);
            node == term.ends[1] || later.contains(&term.ends[1]) && !later.contains(&node)
        };
        if !nodes.iter().all(goes_on) {
            return None;
        }
        let Term { ends, value, .. } = *term;
        let (ty, is_pointer) = (module.exprs.ty(value), module.pointers.contains(&value));
        Some(Rc::new(Self { operations, ends, value, ty, is_pointer }))
    }

    /// Emits a copy of the term's operations into `code`, and returns the expression for its value.
    /// A load from an invalid address yields 0.
    pub(crate) fn emit(&self, code: &mut Builder<'_>) -> ExprId {
        let mut copies = FxHashMap::from_iter([(self.ends[0], code.current)]);
        for (src, op, dst) in &self.operations {
            let [src, dst] =
                [src, dst].map(|node| *copies.entry(*node).or_insert_with(|| code.fresh()));
            code.current = src;
            match *op {
                Op::Load { var, addr, .. } => emit_load(code, var, addr),
                _ => code.emit(op.clone()),
            }
            code.flow_to(dst);
        }
        code.current = copies[&self.ends[1]];
        self.value
    }
}
