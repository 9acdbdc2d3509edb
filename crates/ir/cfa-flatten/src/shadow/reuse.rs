// SPDX-License-Identifier: Apache-2.0
//! Over-approximates the reuse of addresses.
//!
//! In a program, each object has addresses of its own. A real allocator hands out the address of a freed
//! object again, `realloc` may leave an object in place, and locals share the stack. Only a comparison
//! can tell, so `p == q` becomes `p == q || coincide`. The variable `coincide` has any value if the
//! objects differ and one of them is dead, and is 0 otherwise. In a counterexample it is always 0.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use cfa::ir::ShortList;
use cfa::{
    CmpOp, ExprId, ExprKind, HavocOrigin, IntTy, Module, NodeId, ObjectOp, Op, Scope, VarId,
};
use cfa_analysis::expressions_containing;
use cfa_analysis::memory::{Dependences, Tag};
use fixedbitset::FixedBitSet;
use itertools::Itertools;
use rustc_hash::FxHashMap;

use super::Instrumenter;
use super::state::{Field, TAG};

/// The tag of each kind of dead object, and the tags of the objects that may take its place.
const SUCCESSORS: [(Tag, RangeInclusive<Tag>); 2] =
    [(Tag::Freed, Tag::Library..=Tag::Stream), (Tag::OutOfScope, Tag::Declared..=Tag::Stack)];

/// A test for equality of two addresses, of which one may have outlived its object.
struct Comparison {
    addresses: [ExprId; 2],
    /// The variable that says whether the addresses are equal because one has been used again.
    coincide: VarId,
}

/// Adds the variables `coincide` to the expressions of the edges that leave one node.
struct Rewriter<'a> {
    module: &'a mut Module,
    dependences: &'a mut Dependences,
    /// The expressions that contain one of the stale comparisons of `dependences`.
    affected: &'a FixedBitSet,
    scope: Scope,
    images: FxHashMap<ExprId, ExprId>,
    comparisons: Vec<Comparison>,
}

impl Rewriter<'_> {
    fn rewrite(&mut self, id: ExprId) -> ExprId {
        if !self.affected.contains(id.index()) {
            return id;
        }
        if let Some(&image) = self.images.get(&id) {
            return image;
        }
        let operands = ShortList::from_iter(self.module.exprs.operands(id));
        let operands = ShortList::from_iter(operands.into_iter().map(|it| self.rewrite(it)));
        let mut image = self.module.exprs.with_operands(id, &operands);
        self.dependences.extend_to(id, image);
        if self.dependences.stale_comparisons.contains(&id)
            && let ExprKind::Cmp(op, ..) = self.module.exprs.get(id).kind
        {
            let coincide = self.module.ghost("coincide", IntTy::INT, self.scope);
            let (word, read) = (self.module.machine.size_type(), self.module.read(coincide));
            let exprs = &mut self.module.exprs;
            let addresses = [0, 1].map(|side| exprs.cast(operands[side], word));
            self.comparisons.push(Comparison { addresses, coincide });
            image = if op == CmpOp::Eq {
                exprs.or(image, read)
            } else {
                let are_apart = exprs.not(read);
                exprs.and(image, are_apart)
            };
        }
        self.images.insert(id, image);
        image
    }
}

impl Instrumenter {
    /// Lets each comparison with the address of a dead object have either result. This changes
    /// expressions, and so must precede all other instrumentation.
    pub(super) fn reuse_addresses(&mut self) {
        let mut stale = std::mem::take(&mut self.partition.placement.stale_comparisons);
        stale.retain(|&id| {
            self.module
                .exprs
                .operands(id)
                .any(|it| !self.pointer(it).targets.is_disjoint(&self.may_die))
        });
        if stale.is_empty() {
            return;
        }
        self.partition.placement.stale_comparisons = stale;
        let comparisons = self.rewrite_stale_comparisons();
        self.provenance.note_new_expressions(&self.module, &self.edges);
        for (node, comparisons) in comparisons {
            let at = self.leaving.of(node.index())[0] as usize;
            for comparison in comparisons {
                let ops = self.choose_coincidence(at, &comparison);
                self.at_nodes.entry(node).or_default().extend(ops);
            }
        }
    }

    /// Rewrites the stale comparisons on all edges, and returns them by the node before each.
    fn rewrite_stale_comparisons(&mut self) -> BTreeMap<NodeId, Vec<Comparison>> {
        let (exprs, stale) = (&self.module.exprs, &self.partition.placement.stale_comparisons);
        let affected = expressions_containing(exprs, |id| stale.contains(&id));
        let edges = self.edges.iter().map(|&at| &self.module.graph.edges[at]);
        let edges =
            edges.filter(|edge| edge.op.operands().iter().any(|id| affected.contains(id.index())));
        let mut comparisons = BTreeMap::new();
        for node in Vec::from_iter(edges.map(|edge| edge.src).unique()) {
            let mut rewriter = Rewriter {
                scope: Scope::Local(self.module.graph.func(node)),
                module: &mut self.module,
                dependences: &mut self.partition.placement,
                affected: &affected,
                images: FxHashMap::default(),
                comparisons: Vec::new(),
            };
            // Both edges of a branch must keep the same condition.
            for &at in self.leaving.of(node.index()) {
                let mut op = rewriter.module.graph.edges[at as usize].op.clone();
                for operand in op.operands_mut() {
                    *operand = rewriter.rewrite(*operand);
                }
                rewriter.module.graph.edges[at as usize].op = op;
            }
            comparisons.insert(node, rewriter.comparisons);
        }
        comparisons
    }

    /// The operations that give the variable of a `comparison` at the edge `at` its value.
    fn choose_coincidence(&mut self, at: usize, comparison: &Comparison) -> Vec<Op> {
        let Comparison { addresses: [left, right], coincide: var } = *comparison;
        let mut ops = vec![Op::Assign { var, value: self.module.exprs.constant(IntTy::INT, 0) }];
        let [one, other] = [(left, right), (right, left)]
            .map(|(old, new)| self.may_be_replaced(at, old, new, &mut ops));
        let may_be_replaced = self.module.exprs.or(one, other);
        let are_unrelated = self.are_unrelated([left, right]);
        let cond = self.module.exprs.and(may_be_replaced, are_unrelated);
        ops.push(ObjectOp::When(cond, Op::Havoc { var, origin: HavocOrigin::Placement }).into());
        ops
    }

    /// Builds the condition that the object of `old` is dead, and that the object of `new` is of a kind
    /// that may take its place. Appends the loads that must run first to `ops`.
    fn may_be_replaced(
        &mut self,
        at: usize,
        old: ExprId,
        new: ExprId,
        ops: &mut Vec<Op>,
    ) -> ExprId {
        let mut mortal = Vec::from_iter(self.pointer(old).targets.among(&self.may_die));
        mortal.dedup_by_key(|object| self.shadows.groups.find_mut(*object));
        let tables = mortal.into_iter().map(|object| self.table(object, Field::Tag));
        let tables = Vec::from_iter(tables.unique());
        let mut cond = self.module.exprs.truth_const(false);
        for table in tables {
            let (base, tag) = (self.metadata(old, Field::Base), self.metadata(new, Field::Tag));
            let (load, state) = self.load(at, table, base, TAG);
            ops.push(load);
            let exprs = &mut self.module.exprs;
            for (dead, successors) in SUCCESSORS {
                let is_dead = exprs.equals(state, dead as i128);
                let is_elsewhere =
                    exprs.outside(tag, *successors.start() as i128, *successors.end() as i128);
                let may_succeed = exprs.not(is_elsewhere);
                let case = exprs.and(is_dead, may_succeed);
                cond = exprs.or(cond, case);
            }
        }
        let has_object = self.has_object(old);
        self.module.exprs.and(has_object, cond)
    }
}
