// SPDX-License-Identifier: Apache-2.0
//! GNU's `goto *p`, which becomes a case split over the labels whose addresses the function takes.
//!
//! A split for each goto keeps the paths of an analysis apart, but threaded code has as many gotos as
//! labels. There the gotos store their target and share the splits, as in GCC (*factored* computed gotos).
//!
//! The passes tell from the spans of edges where a block is left. So each block with such labels has its
//! own split, which has a span in that block, and passes other targets on to the enclosing block.

use cfa::ir::{CmpOp, IntTy, Op};
use cfa::{ExprId, NodeId};
use itertools::Itertools;
use rustc_hash::FxHashMap;

use crate::ast::{ExprRef, LabelName, Range};
use crate::types::Type;

use super::{Alive, Block, Lower};

/// The greatest product of the numbers of gotos and labels for which each goto has its own case split.
const MAX_SEPARATE_CASES: usize = 1024;

/// A computed goto whose case split is still to be added.
pub(super) struct ComputedGoto {
    from: NodeId,
    target: ExprId,
    alive: Alive,
    /// The enclosing blocks, the outermost first.
    blocks: Vec<Block>,
    range: Range,
}

/// A label with its address.
type Case<'a> = (LabelName<'a>, ExprId);

/// The case splits that the gotos of a function share.
struct Splits<'c, 'a> {
    cases: &'c [Case<'a>],
    /// The value of the variable in which each goto stores its target.
    target: ExprId,
    /// The first node of each split, by its block and the locals that are in scope on the way to it.
    entries: FxHashMap<(Block, Alive), NodeId>,
    /// Where a target that is no label arrives.
    invalid: NodeId,
}

impl<'a> Lower<'a> {
    /// Lowers `goto *value;`. The case split is added at the end of the function.
    pub(super) fn goto_value(&mut self, value: ExprRef, range: Range) {
        let pointer = Type::Pointer(Type::Void.into());
        let value = self.value(value);
        let value = self.convert_int(value, &pointer, range);
        let target = self.saved_as(value, &pointer, range);
        let (from, alive, blocks) = (self.cur, self.cx.alive, self.cx.blocks.clone());
        self.cx.computed_gotos.push(ComputedGoto { from, target, alive, blocks, range });
        self.cur = self.fresh();
    }

    /// Adds the case splits, whose branches end in pending plain gotos.
    pub(super) fn finish_computed_gotos(&mut self, exit: NodeId) {
        let cases = &std::mem::take(&mut self.cx.label_addresses);
        let gotos = std::mem::take(&mut self.cx.computed_gotos);
        if gotos.len() > 1 && gotos.len() * cases.len() > MAX_SEPARATE_CASES {
            return self.factor_gotos(&gotos, cases, exit);
        }
        for ComputedGoto { from, target, alive, range, .. } in gotos {
            self.cur = from;
            self.split_on_label(target, cases, alive, range);
            self.refuse_target(range);
            // The split is repeated after the unsupported edge, which is then relevant whenever a label is.
            self.split_on_label(target, cases, alive, range);
            self.edge(self.cur, exit, Op::Skip, range);
        }
    }

    fn factor_gotos(&mut self, gotos: &[ComputedGoto], cases: &[Case<'a>], exit: NodeId) {
        let target_var = self.typed_temporary(&Type::Pointer(Type::Void.into()));
        let target = self.exprs.var(target_var, self.exprs.ty(gotos[0].target));
        // The number of the goto, so that an invalid target is refused at its own place.
        let number_type = IntTy { bits: 32, signed: false };
        let origin_var = self.temporary(number_type);
        let origin = self.exprs.var(origin_var, number_type);
        let mut splits =
            Splits { cases, target, entries: Default::default(), invalid: self.fresh() };
        for (number, goto) in (0..).zip(gotos) {
            self.cur = goto.from;
            self.emit(Op::Assign { var: target_var, value: goto.target }, goto.range);
            let value = self.exprs.constant(number_type, number);
            self.emit(Op::Assign { var: origin_var, value }, goto.range);
            self.enter_splits(&mut splits, goto);
        }
        let (mut untested, refused) = (splits.invalid, self.fresh());
        let mut alive = gotos[0].alive;
        for (number, goto) in gotos.iter().enumerate() {
            self.cur = untested;
            if number + 1 < gotos.len() {
                let own = self.fresh();
                untested = self.fresh();
                let number = self.exprs.constant(number_type, number as i128);
                let is_own = self.exprs.cmp(CmpOp::Eq, origin, number);
                self.assume(is_own, own, untested, gotos[0].range);
                self.cur = own;
            }
            self.refuse_target(goto.range);
            self.edge(self.cur, refused, Op::Skip, goto.range);
            alive = self.cx.declarations.common(alive, goto.alive);
        }
        self.cur = refused;
        self.split_on_label(target, cases, alive, gotos[0].range);
        self.edge(self.cur, exit, Op::Skip, gotos[0].range);
    }

    /// Continues from the current node through the splits of the blocks around `goto`, from the inside
    /// out, and adds those that are missing.
    fn enter_splits(&mut self, splits: &mut Splits<'_, 'a>, goto: &ComputedGoto) {
        let (mut range, mut tested) = (goto.range, 0);
        for &block in goto.blocks.iter().rev() {
            let scope_within = |case: &Case<'a>| {
                let (alive, at) = self.cx.labels.get(&case.0)?.defined?;
                (block.range.0..block.range.1).contains(&at).then_some((*case, alive))
            };
            let (cases, scopes): (Vec<_>, Vec<_>) =
                splits.cases.iter().filter_map(scope_within).unzip();
            if std::mem::replace(&mut tested, cases.len()) == cases.len() {
                continue;
            }
            // A local that is in scope at none of the labels makes no difference.
            let common = |scope| self.cx.declarations.common(goto.alive, scope);
            let alive = scopes.into_iter().dedup().map(common).max().expect("there are labels");
            if let Some(&entry) = splits.entries.get(&(block, alive)) {
                return self.edge(self.cur, entry, Op::Skip, range);
            }
            let entry = self.fresh();
            splits.entries.insert((block, alive), entry);
            self.flow_to(entry, range);
            // Only in a statement expression can an inner block start at the same place.
            range = if block.has_value { block.range } else { (block.range.0, block.range.0 + 1) };
            self.split_on_label(splits.target, &cases, alive, range);
        }
        self.edge(self.cur, splits.invalid, Op::Skip, range);
    }

    /// Jumps to the label among `cases` whose address is `target`. Continues where there is none.
    fn split_on_label(&mut self, target: ExprId, cases: &[Case<'a>], alive: Alive, range: Range) {
        for &(name, address) in cases {
            let is_target = self.exprs.cmp(CmpOp::Eq, target, address);
            let (yes, no) = (self.fresh(), self.fresh());
            self.assume(is_target, yes, no, range);
            self.cx.gotos.push((yes, name, alive, range));
            self.cur = no;
        }
    }

    fn refuse_target(&mut self, range: Range) {
        self.unsupported("goto to a value that is not a label of the function", range);
    }
}
