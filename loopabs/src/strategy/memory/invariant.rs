// SPDX-License-Identifier: Apache-2.0
//! The guessed invariant J(k) of the loop head after k > 0 iterations.

use std::collections::{BTreeMap, BTreeSet};

use candidates::{Approach, Comparison, Formula, Monomial, Origin, Template};
use cfa::{BinOp, CmpOp, ExprId, ExprKind, IntTy, UnOp, VarId};

use super::Claim;
use super::iteration::{Change, Iteration, Read};
use crate::builder::{Builder, COUNT, Term};

/// The templates of J(k).
const TEMPLATES: [Template; 9] = [
    Template::Progress,
    Template::Step,
    Template::Values,
    Template::Drift,
    Template::Monotonic,
    Template::Proportion,
    Template::Exit,
    Template::Guard,
    Template::Branch,
];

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

/// The element that the previous iteration has read, in a scan that stops at 0. It counts as 0 if it
/// cannot be read. So if it is not 0, and its object ends with 0, the current element can be read.
pub(crate) struct Passed<'b> {
    /// The address of the current element.
    pub(crate) addr: Term<'b>,
    /// What each iteration adds to that address.
    pub(crate) step: i128,
    pub(crate) ty: IntTy,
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
    /// The elements that scans have just passed, by their auxiliary variables.
    pub(crate) passed: BTreeMap<VarId, Passed<'b>>,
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
        let (counter, passed) = (builder.auxiliary("count"), BTreeMap::new());
        let mut this = Self { builder, iteration, counter, carried, refuted, steps, passed };
        for &Read { addr, ty, .. } in iteration.reads.iter().filter(|read| read.stops_at_zero) {
            if let Some(step) = this.slope(addr).filter(|step| *step != 0) {
                this.passed.insert(builder.auxiliary("passed"), Passed { addr, step, ty });
            }
        }
        this
    }

    pub(crate) fn count(&self) -> Term<'b> {
        self.builder.read(self.counter, COUNT)
    }

    /// The value that a term has in the first iteration.
    pub(crate) fn first(&self, term: Term<'b>) -> Term<'b> {
        term.substitute(&|var| Some(self.carried.get(&var)?.first))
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
        let mut vocabulary = self.vocabulary(&|_| true);
        vocabulary.counter = Some(super::vocabulary::atom(self.count()));
        let (mut all, mut counts) = (Vec::new(), BTreeMap::new());
        for candidate in vocabulary.guess(&TEMPLATES) {
            let claim = match (candidate.template, candidate.origin) {
                (Template::Step, Origin::Quantity(id)) => Claim::Step(self.variable_of(id)),
                (template, origin) => {
                    let count: &mut usize = counts.entry((template, origin)).or_default();
                    *count += 1;
                    Claim::Instance { template, origin, rank: *count }
                }
            };
            all.extend(self.encode(&candidate.formula).map(|holds| (claim, holds)));
        }
        for (rank, (&var, &Passed { ty, .. })) in self.passed.iter().enumerate() {
            let claim =
                Claim::Instance { template: Template::Sentinel, origin: Origin::Other, rank };
            let zero = self.builder.constant(ty, 0);
            all.push((claim, self.builder.read(var, ty).compare(CmpOp::Ne, zero)));
        }
        // Equal conjuncts are one guess, which has the name of the first.
        let mut seen = BTreeSet::new();
        all.retain(|(claim, holds)| seen.insert(holds.id) && !self.refuted.contains(claim));
        all
    }

    pub(crate) fn term(&self, id: ExprId) -> Term<'b> {
        self.count().at(id)
    }

    /// The condition for `formula`; `None` if it speaks of objects or of bits.
    fn encode(&self, formula: &Formula<ExprId>) -> Option<Term<'b>> {
        match *formula {
            Formula::Comparison(Comparison { ref left, op, ref right, ty }) => {
                Some(self.value_of(left, ty).compare(op, self.value_of(right, ty)))
            }
            Formula::OneOf(atom, ref values) => {
                let is = |value| self.term(atom.term).compare(CmpOp::Eq, self.term(value));
                values.iter().map(|value| is(value.term)).reduce(Term::or)
            }
            Formula::Condition(condition, true) => Some(self.term(condition)),
            Formula::HasHeld(approach @ Approach { left, op, right, .. }) => {
                let first = self.first(self.term(left.term).compare(op, self.term(right.term)));
                Some(first.and((self.count() - 1).compare(CmpOp::Le, self.last_passing(approach)?)))
            }
            Formula::StillHolds(approach) => {
                Some(self.count().compare(CmpOp::Le, self.last_passing(approach)?))
            }
            _ => None,
        }
    }

    fn value_of(&self, sum: &candidates::Sum<ExprId>, ty: IntTy) -> Term<'b> {
        let summands = sum.summands.iter().map(|&(factor, monomial)| {
            let value = match monomial {
                Monomial::Linear(x) => self.term(x.term).cast(ty),
                Monomial::Product(x, y) => self.term(x.term).cast(ty) * self.term(y.term).cast(ty),
            };
            (factor, value)
        });
        summands.fold(
            self.builder.constant(ty, sum.constant),
            |total, (factor, value)| match factor {
                1 if total.as_const() == Some(0) => value,
                1 => total + value,
                -1 => total - value,
                _ => total + value * factor,
            },
        )
    }

    /// The number of the last iteration that passes a comparison, if iteration 0 does.
    fn last_passing(&self, approach: Approach<ExprId>) -> Option<Term<'b>> {
        let Approach { left, op, right, pace } = approach;
        let unsigned = IntTy { signed: false, ..left.ty };
        let [left, right] = [left, right].map(|it| self.first(self.term(it.term)).cast(unsigned));
        let distance = (right - left).cast(COUNT) - i128::from(op != CmpOp::Le);
        (pace <= COUNT.max()).then(|| distance / pace)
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

/// The least and the greatest amount that an assignment adds to its variable; `None` unless the
/// amount consists of constants and at most one value of a narrower type.
pub(super) fn increment(Change { old, new }: Change<'_>) -> Option<(i128, i128)> {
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
