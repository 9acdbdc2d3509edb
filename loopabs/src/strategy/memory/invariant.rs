// SPDX-License-Identifier: Apache-2.0
//! Guesses an invariant J(k) of the loop head after k > 0 iterations, by templates.

use std::collections::{BTreeMap, BTreeSet};

use cfa::{BinOp, CmpOp, ExprId, ExprKind, IntTy, UnOp, VarId};

use super::Claim;
use super::iteration::{Alternative, Branch, Change, Iteration};
use crate::builder::{Builder, COUNT, Term};

/// A sum of terms with their factors. The term `None` is 1.
pub(crate) type Sum = BTreeMap<Option<ExprId>, i128>;

/// A loop-carried variable or cell: the value that one iteration leaves in it is still there in the
/// next.
pub(crate) struct Carried<'b> {
    pub(crate) current: Term<'b>,
    /// The value of the variable or cell when the loop is entered.
    pub(crate) first: Term<'b>,
    /// The auxiliary variable that saves the value at the entry of the loop.
    pub(crate) saved: VarId,
}

/// The guessed invariant J(k) of a loop head after k > 0 iterations: the instances of the
/// templates, without the claims that have been refuted.
pub(crate) struct Invariant<'b> {
    pub(crate) builder: &'b Builder<'b>,
    pub(crate) iteration: &'b Iteration<'b>,
    /// The auxiliary variable k, the number of completed iterations.
    pub(crate) counter: VarId,
    pub(crate) carried: BTreeMap<VarId, Carried<'b>>,
    refuted: &'b BTreeSet<Claim>,
    /// What each iteration adds to the induction variables.
    pub(crate) steps: BTreeMap<VarId, i128>,
}

impl<'b> Invariant<'b> {
    pub(crate) fn new(
        builder: &'b Builder<'b>,
        iteration: &'b Iteration<'b>,
        refuted: &'b BTreeSet<Claim>,
    ) -> Self {
        let site = builder.site;
        let variables = site.effects.vars.iter().filter(|var| site.outlives_iteration(**var));
        let variables = variables.map(|&var| (var, site.program.var(var).ty));
        let (mut carried, mut steps) = (BTreeMap::new(), BTreeMap::new());
        for (var, ty) in variables.chain(iteration.cells.iter().map(|cell| (cell.var, cell.ty))) {
            let (current, saved) =
                (builder.read(var, ty), builder.auxiliary(&format!("first_{var}")));
            carried.insert(var, Carried { current, first: builder.read(saved, ty), saved });
            let new = iteration.end.get(&var).copied().unwrap_or(current);
            if let Some((low, high)) = increment(Change { old: current, new })
                && low == high
                && !refuted.contains(&Claim::Step(var))
            {
                steps.insert(var, low);
            }
        }
        Self { builder, iteration, counter: builder.auxiliary("count"), carried, refuted, steps }
    }

    pub(crate) fn count(&self) -> Term<'b> {
        self.builder.read(self.counter, COUNT)
    }

    /// The value that a term has in the first iteration.
    pub(crate) fn first(&self, term: Term<'b>) -> Term<'b> {
        term.substitute(&|var| Some(self.carried.get(&var)?.first))
    }

    /// The closed form `first + k * step` of an induction variable after k iterations.
    fn induction(&self, var: VarId) -> Term<'b> {
        let first = self.carried[&var].first;
        first + self.count().cast(first.ty()) * self.steps[&var]
    }

    /// What each iteration adds to a term, if that is a constant.
    pub(crate) fn slope(&self, term: Term<'b>) -> Option<i128> {
        let step = |var: VarId| match self.carried.contains_key(&var) {
            true => self.steps.get(&var).copied(),
            false => (!self.builder.site.effects.vars.contains(&var)).then_some(0),
        };
        if !self.iteration.is_known(term) {
            return None;
        }
        if term.vars().into_iter().all(|var| step(var) == Some(0)) {
            return Some(0);
        }
        let of = |id| self.slope(term.at(id));
        let slope = match term.kind() {
            ExprKind::Var(var) => step(var)?,
            ExprKind::Cast(a) => of(a)?,
            ExprKind::Unary(UnOp::Neg, a) => -of(a)?,
            ExprKind::Binary(BinOp::Add, a, b) => of(a)? + of(b)?,
            ExprKind::Binary(BinOp::Sub, a, b) => of(a)? - of(b)?,
            ExprKind::Binary(BinOp::Mul, a, b) => match term.at(a).as_const() {
                Some(factor) => of(b)?.wrapping_mul(factor),
                None => of(a)?.wrapping_mul(term.at(b).as_const()?),
            },
            ExprKind::Binary(BinOp::Shl, a, b) => of(a)?.wrapping_mul(1 << term.at(b).as_const()?),
            _ => return None,
        };
        Some(signed(term.ty()).wrap(slope))
    }

    /// The conjuncts of the guessed invariant, each with the name of its guess.
    pub(crate) fn conjuncts(&self) -> Vec<(Claim, Term<'b>)> {
        let zero = self.builder.constant(COUNT, 0);
        let mut all = vec![(Claim::Counts, self.count().compare(CmpOp::Ne, zero))];
        for (&var, carried) in &self.carried {
            if self.steps.contains_key(&var) {
                let holds = carried.current.compare(CmpOp::Eq, self.induction(var));
                all.push((Claim::Step(var), holds));
            } else {
                all.extend(self.of_variable(var));
            }
        }
        all.extend(self.proportions());
        let mut bounds = self.bounds(Alternative::Leaves);
        if bounds.is_empty() {
            bounds = self.bounds(Alternative::Fails);
        }
        all.extend(bounds);
        for branch in &self.iteration.branches {
            all.extend(self.retained(branch).map(|holds| (Claim::Condition(branch.edge), holds)));
        }
        // Equal conjuncts are one guess, which has the name of the first.
        let mut seen = BTreeSet::new();
        all.retain(|(claim, holds)| seen.insert(holds.id) && !self.refuted.contains(claim));
        all
    }

    /// Whether a guess is so rarely wrong that it is made even if nothing can refute it.
    pub(crate) fn is_reliable(&self, claim: Claim) -> bool {
        let site = self.builder.site;
        let branches = self.iteration.branches.iter();
        let mut exits = branches.filter(|branch| branch.alternative == Alternative::Leaves);
        // The variable only moves in one direction, towards a limit.
        let mut approaches = |var: VarId, rises: bool| {
            let moves = |change: &Change<'_>| {
                increment(*change)
                    .is_some_and(|(low, high)| if rises { low >= 0 } else { high <= 0 })
            };
            let limits = |Branch { cond, .. }: &Branch<'_>| match cond.kind() {
                ExprKind::Cmp(CmpOp::Lt | CmpOp::Le, left, right) => {
                    cond.at(if rises { left } else { right }).vars().contains(&var)
                }
                _ => false,
            };
            self.iteration.changes.get(&var).is_some_and(|all| all.iter().all(moves))
                && exits.any(limits)
        };
        match claim {
            Claim::Step(_) => true,
            Claim::Rises(var) => approaches(var, true),
            Claim::Falls(var) => approaches(var, false),
            // The variable may well step over the value in `if (i == k) break;`.
            Claim::Bound(edge) => exits.any(|branch| {
                branch.edge == edge
                    && (site.condition.contains(&site.program.edge(edge).src)
                        || !matches!(branch.cond.kind(), ExprKind::Cmp(CmpOp::Ne, ..)))
            }),
            Claim::Counts
            | Claim::Drift(_)
            | Claim::Values(_)
            | Claim::Proportion(..)
            | Claim::Condition(_) => false,
        }
    }

    /// The guessed invariants for a variable without a constant step, such as that it takes only
    /// certain values, or never falls below its value at the entry of the loop.
    fn of_variable(&self, var: VarId) -> Vec<(Claim, Term<'b>)> {
        let Carried { current, first, .. } = self.carried[&var];
        let changes = self.iteration.changes.get(&var).map_or(&[][..], Vec::as_slice);
        let mut found = Vec::new();

        let assigned = changes.iter().map(|change| change.new);
        let fixed = Vec::from_iter(assigned.filter(|new| self.iteration.is_invariant(*new)));
        if !fixed.is_empty() && fixed.len() == changes.len() {
            let is = |value: Term<'b>| current.compare(CmpOp::Eq, value);
            let others = fixed.into_iter().map(|value| is(self.first(value)));
            return vec![(Claim::Values(var), others.fold(is(first), Term::or))];
        }

        let (mut may_fall, mut may_rise) = (true, true);
        let increments: Option<Vec<_>> = changes.iter().copied().map(increment).collect();
        if let Some(increments) = increments.filter(|it| !it.is_empty()) {
            let low: i128 = increments.iter().map(|(low, _)| *low.min(&0)).sum();
            let high: i128 = increments.iter().map(|(_, high)| *high.max(&0)).sum();
            (may_fall, may_rise) = (low < 0, high > 0);
            let excess = current.cast(COUNT) - first.cast(COUNT) - self.count() * low;
            found.push((Claim::Drift(var), excess.compare(CmpOp::Le, self.count() * (high - low))));
        }
        if self.is_tested(var) {
            if may_rise {
                found.push((Claim::Rises(var), first.compare(CmpOp::Le, current)));
            }
            if may_fall {
                found.push((Claim::Falls(var), current.compare(CmpOp::Le, first)));
            }
        }
        found
    }

    fn is_tested(&self, var: VarId) -> bool {
        self.iteration.branches.iter().any(|branch| branch.cond.vars().contains(&var))
    }

    /// Equations between variables that move in proportion, but by varying amounts, as a pointer and
    /// the remaining length do.
    fn proportions(&self) -> Vec<(Claim, Term<'b>)> {
        let mut moves = BTreeMap::new();
        for &var in self.carried.keys().filter(|var| !self.steps.contains_key(var)) {
            let mut sum = Sum::new();
            for change in self.iteration.changes.get(&var).into_iter().flatten() {
                add(&mut sum, change.new, 1);
                add(&mut sum, change.old, -1);
            }
            sum.retain(|_, factor| *factor != 0);
            moves.insert(var, sum);
        }
        let mut found = Vec::new();
        for (&leader, unit) in moves.iter().filter(|(var, _)| self.is_tested(**var)) {
            for (&follower, multiple) in moves.iter().filter(|(var, _)| **var != leader) {
                let Some(factor) = ratio(multiple, unit) else { continue };
                let is_mirrored =
                    factor.abs() == 1 && follower < leader && self.is_tested(follower);
                if is_mirrored {
                    continue;
                }
                let [moved, expected] = [follower, leader].map(|var| {
                    let Carried { current, first, .. } = self.carried[&var];
                    current.cast(COUNT) - first.cast(COUNT)
                });
                let holds = moved.compare(CmpOp::Eq, expected * factor);
                found.push((Claim::Proportion(follower, leader), holds));
            }
        }
        found
    }

    /// Guesses bounds on the iteration count k from comparisons of induction variables, such as
    /// `i < n`, that every iteration passes. Only branches whose other side is `alternative` are
    /// used.
    fn bounds(&self, alternative: Alternative) -> Vec<(Claim, Term<'b>)> {
        let mut found = Vec::new();
        for branch in &self.iteration.branches {
            if branch.alternative != alternative || !self.iteration.is_certain(branch.edge) {
                continue;
            }
            let Some(last) = self.last_passing(branch.cond) else { continue };
            let (passes, completed) = (self.first(branch.cond), self.count());
            let bound = passes.and((completed - 1).compare(CmpOp::Le, last));
            found.push((Claim::Bound(branch.edge), bound));
            // A loop that searches for a sentinel ends before it comes to the end of its array.
            if alternative == Alternative::Fails {
                found.push((Claim::Condition(branch.edge), completed.compare(CmpOp::Le, last)));
            }
        }
        found
    }

    /// The number of the last iteration that passes a comparison, if iteration 0 does.
    fn last_passing(&self, cond: Term<'b>) -> Option<Term<'b>> {
        let ExprKind::Cmp(op, left, right) = cond.kind() else { return None };
        let (mut left, mut right) = (cond.at(left), cond.at(right));
        let mut approach = self.slope(left)? - self.slope(right)?;
        if op == CmpOp::Ne && approach < 0 {
            (left, right, approach) = (right, left, -approach);
        }
        if op == CmpOp::Eq || approach <= 0 || approach > COUNT.max() {
            return None;
        }
        let unsigned = IntTy { signed: false, ..left.ty() };
        let distance = self.first(right).cast(unsigned) - self.first(left).cast(unsigned);
        Some((distance.cast(COUNT) - i128::from(op != CmpOp::Le)) / approach)
    }

    /// Guesses an invariant from a branch on a loop-carried variable without a constant step: the
    /// condition itself if the other side fails, and otherwise `a <= b` for the condition `a < b`.
    /// Returns `None` for other branches.
    fn retained(&self, branch: &Branch<'b>) -> Option<Term<'b>> {
        let (cond, vars) = (branch.cond, branch.cond.vars());
        let is_irregular = |var| self.carried.contains_key(var) && !self.steps.contains_key(var);
        if !vars.iter().any(is_irregular) {
            return None;
        }
        match cond.kind() {
            _ if branch.alternative == Alternative::Fails => Some(cond),
            ExprKind::Cmp(CmpOp::Lt, left, right) => {
                Some(cond.at(left).compare(CmpOp::Le, cond.at(right)))
            }
            _ => None,
        }
    }
}

fn signed(ty: IntTy) -> IntTy {
    IntTy { signed: true, ..ty }
}

/// Adds `factor * term` to `sum`, expanding sums, differences and constant multiples, and ignoring
/// casts.
pub(crate) fn add(sum: &mut Sum, term: Term<'_>, factor: i128) {
    let (base, offset) = split(term);
    let mut add_atom = |atom, amount: i128| {
        let total = sum.entry(atom).or_default();
        *total = signed(COUNT).wrap(total.wrapping_add(amount.wrapping_mul(factor)));
    };
    add_atom(None, offset);
    match base.kind() {
        ExprKind::Const(value) => add_atom(None, value),
        ExprKind::Binary(op @ (BinOp::Add | BinOp::Sub), a, b) => {
            add(sum, base.at(a), factor);
            add(sum, base.at(b), if op == BinOp::Add { factor } else { factor.wrapping_neg() });
        }
        ExprKind::Binary(BinOp::Mul, a, b) if let Some(scale) = base.at(b).as_const() => {
            add(sum, base.at(a), factor.wrapping_mul(scale));
        }
        _ => add_atom(Some(base.id), 1),
    }
}

/// The integer other than 0 by which `unit` must be multiplied to give `multiple`.
fn ratio(multiple: &Sum, unit: &Sum) -> Option<i128> {
    let (atom, factor) = unit.first_key_value()?;
    let ratio = multiple.get(atom)? / factor;
    let scaled = unit.iter().map(|(atom, factor)| (*atom, factor * ratio));
    (Sum::from_iter(scaled) == *multiple).then_some(ratio)
}

/// The least and the greatest amount that an assignment adds to its variable; `None` unless the
/// amount consists of constants and at most one value of a narrower type.
pub(crate) fn increment(Change { old, new }: Change<'_>) -> Option<(i128, i128)> {
    let (old_base, old_offset) = split(old);
    let (mut base, offset) = split(new);
    let (mut low, mut high) = (0, 0);
    if base.id != old_base.id
        && let ExprKind::Binary(BinOp::Add, left, right) = base.kind()
    {
        let ((left, left_offset), (addend, addend_offset)) =
            (split(base.at(left)), split(base.at(right)));
        // Only a narrower type bounds the addend usefully.
        if addend.ty().bits >= new.ty().bits {
            return None;
        }
        let shift = left_offset + addend_offset;
        (base, low, high) = (left, addend.ty().min() + shift, addend.ty().max() + shift);
    }
    let constant = signed(new.ty()).wrap(offset - old_offset);
    (base.id == old_base.id).then_some((low + constant, high + constant))
}

/// Splits a term into a base and a constant addend, ignoring casts: `(long)(x + 3) - 1` gives
/// `(x, 2)`.
fn split(term: Term<'_>) -> (Term<'_>, i128) {
    let constant = |id| term.at(id).as_const().map(|value| signed(term.ty()).wrap(value));
    let (rest, added) = match term.kind() {
        ExprKind::Cast(inner) => (inner, Some(0)),
        ExprKind::Binary(BinOp::Add, a, b) if constant(a).is_some() => (b, constant(a)),
        ExprKind::Binary(BinOp::Add, a, b) => (a, constant(b)),
        ExprKind::Binary(BinOp::Sub, a, b) => (a, constant(b).map(|value| -value)),
        _ => return (term, 0),
    };
    let Some(added) = added else { return (term, 0) };
    let (base, offset) = split(term.at(rest));
    (base, offset + added)
}
