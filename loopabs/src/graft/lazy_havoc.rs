// SPDX-License-Identifier: Apache-2.0
//! Lazy havoc of ranges of memory, for which the CFA has no operation.
//!
//! A havoc only records its range in global variables, which makes the range *stale*. A load from
//! stale memory, anywhere in the program, first materialises an arbitrary value there. The most
//! recently accessed locations are remembered as current, so that they keep their values.

use std::collections::BTreeMap;

use cfa::{
    BinOp, CmpOp, ExprId, FuncId, IntTy, NodeId, Op, RegionId, Rewriter, Scope, Span, Var, VarId,
};

use super::{Tag, nondet};

/// The number of locations in each region that are remembered.
const REMEMBERED: usize = 4;

/// The first and the last address of a range; it is empty if the first is greater.
type Range = [VarId; 2];

/// The variables that describe one region.
#[derive(Default)]
struct Stale {
    /// For each havoc statement, by loop and bounds, the hull of all that it has covered.
    hulls: BTreeMap<Origin, Range>,
    /// The ranges that are current nevertheless, the most recent one first.
    current: Vec<Range>,
}

/// A havoc statement: its loop, and the bounds as its summary has them.
pub(super) type Origin = (usize, [ExprId; 2]);

/// The stale memory of a program.
pub(super) struct LazyHavoc {
    word: IntTy,
    regions: BTreeMap<RegionId, Stale>,
}

/// The place at which edges are appended.
pub(super) struct Cursor<'o> {
    pub(super) out: &'o mut Rewriter<Tag>,
    pub(super) at: NodeId,
    pub(super) func: FuncId,
    pub(super) span: Span,
    pub(super) tag: Tag,
}

impl LazyHavoc {
    pub(super) fn new(word: IntTy) -> Self {
        Self { word, regions: BTreeMap::new() }
    }

    /// Declares a havoc statement. All must be declared before any edge is made.
    pub(super) fn declare(&mut self, out: &mut Rewriter<Tag>, region: RegionId, origin: Origin) {
        let global = |name: &str| Var::temporary(name.into(), self.word, Scope::Global);
        let mut range = || ["__first", "__last"].map(|name| out.var(global(name)));
        let stale = self.regions.entry(region).or_default();
        stale.hulls.entry(origin).or_insert_with(&mut range);
        stale.current.resize_with(REMEMBERED, range);
    }

    /// Makes all ranges empty.
    pub(super) fn initialise(&self, cursor: &mut Cursor<'_>) {
        for stale in self.regions.values() {
            for range in stale.hulls.values().chain(&stale.current) {
                self.clear(cursor, *range);
            }
        }
    }

    /// Makes the addresses from `low` to `high` stale.
    pub(super) fn havoc(
        &self,
        cursor: &mut Cursor<'_>,
        region: RegionId,
        origin: Origin,
        [low, high]: [ExprId; 2],
    ) {
        let stale = &self.regions[&region];
        let hull = stale.hulls[&origin];
        let [first, last] = self.read(cursor, hull);
        let exprs = cursor.out.exprs();
        let (is_lower, is_higher) =
            (exprs.cmp(CmpOp::Lt, low, first), exprs.cmp(CmpOp::Lt, last, high));
        let joined = [exprs.ite(is_lower, low, first), exprs.ite(is_higher, high, last)];
        cursor.assign(hull, joined);
        stale.current.iter().for_each(|range| self.clear(cursor, *range));
    }

    /// Prepares a load or a store of a value of type `ty`.
    pub(super) fn access(&self, cursor: &mut Cursor<'_>, op: &Op, ty: IntTy) {
        let (Op::Load { addr, region, .. } | Op::Store { addr, region, .. }) = *op else { return };
        let Some(stale) = self.regions.get(&region) else { return };
        let exprs = cursor.out.exprs();
        let extent = exprs.constant(self.word, (ty.bits.div_ceil(8) - 1).into());
        let accessed = [addr, exprs.binary(BinOp::Add, addr, extent)];
        let cond = self.is_stale(cursor, stale, accessed);
        let is_stale = cursor.temporary("__stale", IntTy::INT);
        cursor.append(Op::Assign { var: is_stale, value: cond });
        cursor.when(is_stale, |cursor| {
            if let Op::Load { .. } = op {
                // The store is optional, because constant memory may lie within a hull.
                let [is_changed, var] = [IntTy::INT, ty].map(|ty| cursor.temporary("__havoc", ty));
                cursor.append(nondet(is_changed));
                cursor.when(is_changed, |cursor| {
                    cursor.append(nondet(var));
                    let value = cursor.out.exprs().var(var, ty);
                    cursor.append(Op::Store { addr, value, region });
                });
            }
            for pair in stale.current.windows(2).rev() {
                let newer = self.read(cursor, pair[0]);
                cursor.assign(pair[1], newer);
            }
            cursor.assign(stale.current[0], accessed);
        });
    }

    /// Whether a range overlaps a hull, and lies within no range that is current.
    fn is_stale(&self, cursor: &mut Cursor<'_>, stale: &Stale, [low, high]: [ExprId; 2]) -> ExprId {
        let mut is_stale = cursor.out.exprs().truth_const(false);
        for hull in stale.hulls.values() {
            let [first, last] = self.read(cursor, *hull);
            let exprs = cursor.out.exprs();
            let (begins, ends) =
                (exprs.cmp(CmpOp::Le, low, last), exprs.cmp(CmpOp::Le, first, high));
            let overlaps = exprs.and(begins, ends);
            is_stale = exprs.or(is_stale, overlaps);
        }
        for range in &stale.current {
            let [first, last] = self.read(cursor, *range);
            let exprs = cursor.out.exprs();
            let (before, after) =
                (exprs.cmp(CmpOp::Lt, low, first), exprs.cmp(CmpOp::Lt, last, high));
            let is_outside = exprs.or(before, after);
            is_stale = exprs.and(is_stale, is_outside);
        }
        is_stale
    }

    fn read(&self, cursor: &mut Cursor<'_>, range: Range) -> [ExprId; 2] {
        range.map(|var| cursor.out.exprs().var(var, self.word))
    }

    fn clear(&self, cursor: &mut Cursor<'_>, range: Range) {
        let empty = [self.word.max(), 0].map(|end| cursor.out.exprs().constant(self.word, end));
        cursor.assign(range, empty);
    }
}

impl Cursor<'_> {
    pub(super) fn append(&mut self, op: Op) {
        let next = self.out.node(self.func);
        self.out.edge(self.at, next, op, self.span, self.tag);
        self.at = next;
    }

    fn assign(&mut self, range: Range, values: [ExprId; 2]) {
        for (var, value) in range.into_iter().zip(values) {
            self.append(Op::Assign { var, value });
        }
    }

    fn temporary(&mut self, name: &str, ty: IntTy) -> VarId {
        self.out.var(Var::temporary(name.into(), ty, Scope::Local(self.func)))
    }

    /// Appends edges that are taken only if an `int` is not zero.
    fn when(&mut self, flag: VarId, then: impl FnOnce(&mut Self)) {
        let [yes, join] = [(); 2].map(|()| self.out.node(self.func));
        let cond = self.out.exprs().var(flag, IntTy::INT);
        self.out.branch(self.at, cond, [yes, join], self.span, self.tag);
        self.at = yes;
        then(self);
        self.out.edge(self.at, join, Op::Skip, self.span, self.tag);
        self.at = join;
    }
}
