// SPDX-License-Identifier: Apache-2.0
//! Guesses an invariant in the terms that a person would use, such as `0 <= i` and `i <= n`.
//!
//! The vocabulary is that of `strategy::memory`, with the reads and comparisons of the loop. In place of a count of
//! iterations, one induction variable leads, and the others follow it. Conversions and wrap-around are ignored.

use std::collections::BTreeSet;

use candidates::{
    Alternative, Approach, Candidate, Comparison, Formula, Monomial, Origin, Scan, Template, Test,
    Vocabulary,
};
use cfa::{CmpOp, ExprId, ExprKind, VarId};

use super::frame::{Base, Extent, Frame};
use crate::builder::Term;
use crate::strategy::memory::Claim;
use crate::strategy::memory::invariant::{Invariant, Sum, add};
use crate::strategy::memory::iteration::{Cell, Change, Iteration, Read, object_of};
use crate::strategy::memory::vocabulary::atom;

/// The templates of the guesses, in the order in which they are printed.
const TEMPLATES: [Template; 11] = [
    Template::Exit,
    Template::Sentinel,
    Template::Stride,
    Template::Step,
    Template::Drift,
    Template::Monotonic,
    Template::Proportion,
    Template::Branch,
    Template::Test,
    Template::InBounds,
    Template::Lag,
];

/// The greatest stride that is guessed for an unrolled loop.
const MAX_STRIDE: u32 = 256;

/// A candidate in the form in which it is printed.
#[derive(PartialEq)]
pub(super) enum Fact {
    /// The sum is at most 0.
    AtMost(Sum),
    /// The sum is at most 0, unless the variable still has its first value.
    Bound(Sum, VarId),
    Zero(Sum),
    /// The variable has moved by a multiple of its step.
    Strides(VarId),
    /// The variable has made as many steps as the leader.
    Follows(VarId),
    /// The pointer, with the index if there is one, points into its object.
    Readable(VarId, Option<VarId>),
    /// The pointer points into its object, or to its end.
    InBounds(VarId),
    /// The last byte in the object of the pointer is zero.
    EndsWithZero(VarId),
    /// The pointer, with the index if there is one, has not passed the terminator that was marked for it.
    PrecedesMark(VarId, Option<VarId>),
    /// That terminator is still there.
    KeepsMark(VarId),
    /// The pointer has moved by a multiple of this number of bytes.
    Aligned(VarId, i128),
    /// The pointer has moved by as many elements as the leader has counted.
    KeepsPace(VarId),
}

pub(super) struct Guess {
    pub(super) fact: Fact,
    /// Whether it is so rarely wrong that it is made even if nothing can refute it.
    pub(super) is_reliable: bool,
}

/// The base that a pointer variable of a term stands for.
pub(super) fn base_of(iteration: &Iteration<'_>, var: VarId) -> Option<Base> {
    Some(match (object_of(var), iteration.cell_of(var)) {
        (Some(object), _) => Base::Object(object),
        (None, Some(cell)) => {
            let (holder, start) = place_of(iteration, cell)?;
            Base::Loaded(holder.into(), start)
        }
        (None, None) => Base::Value(var),
    })
}

/// The base of a cell and its distance from there, if that is a constant.
pub(super) fn place_of<'b>(iteration: &Iteration<'b>, cell: &Cell<'b>) -> Option<(Base, i64)> {
    let (pointer, offset) = iteration.split(cell.addr)?;
    Some((base_of(iteration, pointer)?, offset.as_const()?.try_into().ok()?))
}

/// The steps that are wrong because callees or nested loops make changes that `iteration` ignores.
pub(super) fn changed_unseen(iteration: &Iteration<'_>, frame: &Frame) -> BTreeSet<Claim> {
    let variables = frame.variables.iter().filter(|(_, target)| target.is_written_by_callee);
    let mut found = BTreeSet::from_iter(variables.map(|(var, _)| Claim::Step(*var)));
    for cell in &iteration.cells {
        let Some((base, start)) = place_of(iteration, cell) else { continue };
        let bytes = Extent::Bytes(start, start.saturating_add((cell.ty.bits / 8).into()));
        let seen = iteration.changes.get(&cell.var).map_or(0, Vec::len);
        if let Some(target) = frame.memory.get(&base).and_then(|targets| targets.get(&bytes))
            && (target.is_written_by_callee || target.causes.len() > seen)
        {
            found.insert(Claim::Step(cell.var));
        }
    }
    found
}

/// The guesses for one loop.
pub(super) struct Guesser {
    pub(super) guesses: Vec<Guess>,
    /// The induction variable by which iterations are counted.
    pub(super) leader: Option<VarId>,
}

impl Guesser {
    /// Makes the guesses. Only variables that C can name (`is_named`) lead or limit others.
    /// If the program `has_marks`, it remembers where it has stored terminators.
    pub(super) fn new(
        invariant: &Invariant<'_>,
        frame: &Frame,
        is_named: &dyn Fn(VarId) -> bool,
        has_marks: bool,
    ) -> Self {
        let vocabulary = vocabulary(invariant, frame, is_named);
        let mut guesses = Vec::<Guess>::new();
        for candidate in vocabulary.guess(&TEMPLATES) {
            let Some(fact) = fact_of(invariant, &candidate) else { continue };
            match guesses.iter_mut().find(|known| known.fact == fact) {
                Some(known) => known.is_reliable |= candidate.is_reliable,
                None => guesses.push(Guess { fact, is_reliable: candidate.is_reliable }),
            }
        }
        let mut further = terminators(invariant, &guesses, has_marks);
        further.extend(distances(invariant));
        for fact in further {
            if guesses.iter().all(|known| known.fact != fact) {
                guesses.push(Guess { fact, is_reliable: false });
            }
        }
        Self { guesses, leader: vocabulary.leader().map(|id| invariant.variable_of(id)) }
    }
}

/// The guesses that a terminator lies ahead of each scan, and of each cursor among the `known` guesses.
fn terminators(invariant: &Invariant<'_>, known: &[Guess], has_marks: bool) -> Vec<Fact> {
    let iteration = invariant.iteration;
    let scans = iteration.reads.iter().filter(|it| it.stops_at_zero && it.ty.bits == 8);
    let mut found = Vec::from_iter(
        scans.filter_map(|it| Some(Fact::EndsWithZero(iteration.split(it.addr)?.0))),
    );
    for guess in known.iter().filter(|_| has_marks) {
        let (pointer, index) = match guess.fact {
            Fact::Readable(pointer, index) => (pointer, index),
            Fact::InBounds(pointer) => (pointer, None),
            _ => continue,
        };
        found.extend([Fact::PrecedesMark(pointer, index), Fact::KeepsMark(pointer)]);
    }
    found
}

/// The guesses for pointers whose steps are unknown, since nested loops or callees move them.
fn distances(invariant: &Invariant<'_>) -> Vec<Fact> {
    let Invariant { carried, iteration, steps, builder, .. } = invariant;
    let is_irregular =
        |var: &VarId| iteration.changes.contains_key(var) && !steps.contains_key(var);
    let (pointers, mut counters): (Vec<_>, Vec<_>) =
        carried.keys().copied().partition(|&var| iteration.is_pointer(var));
    counters.retain(|&var| is_counter(invariant, var) && steps.get(&var).is_none_or(|it| *it > 0));
    let mut found = Vec::new();
    for pointer in pointers.into_iter().filter(is_irregular) {
        if builder.site.has_inner_loop() {
            found.push(Fact::KeepsPace(pointer));
            found.extend((1..=MAX_STRIDE.ilog2()).map(|bits| Fact::Aligned(pointer, 1 << bits)));
        }
        // A count of words or fields grows no faster than the cursor.
        for counter in &counters {
            let mut excess = Sum::new();
            for (var, sign) in [(counter, 1), (&pointer, -1)] {
                add(&mut excess, carried[var].current, sign);
                add(&mut excess, carried[var].first, -sign);
            }
            found.push(Fact::AtMost(excess));
        }
    }
    found
}

fn vocabulary(
    invariant: &Invariant<'_>,
    frame: &Frame,
    is_named: &dyn Fn(VarId) -> bool,
) -> Vocabulary<ExprId> {
    let Invariant { carried, iteration, .. } = invariant;
    let mut vocabulary = invariant.vocabulary(is_named);
    for (&var, quantity) in std::iter::zip(carried.keys(), &mut vocabulary.quantities) {
        if !quantity.is_pointer {
            continue;
        }
        quantity.is_subject = iteration.changes.contains_key(&var);
        let Some(target) = frame.variables.get(&var).filter(|_| quantity.is_subject) else {
            continue;
        };
        for (&other, source) in carried {
            if other != var && target.values.offsets.contains_key(&Base::Value(other)) {
                quantity.sources.push(atom(source.current));
            }
        }
    }
    vocabulary.scans.extend(iteration.reads.iter().filter_map(|it| scan(invariant, it, is_named)));
    let tests = iteration.branches.iter().filter(|it| it.alternative != Alternative::Fails);
    let conditions = tests.map(|branch| branch.cond).chain(iteration.conditions());
    vocabulary.tests.extend(conditions.filter_map(|condition| test(invariant, condition)));
    vocabulary
}

/// The `read`, if its pointer has a name, and the loop changes its index or else that pointer.
fn scan<'b>(
    invariant: &Invariant<'b>,
    read: &Read<'b>,
    is_named: &dyn Fn(VarId) -> bool,
) -> Option<Scan<ExprId>> {
    let (pointer, offset) = invariant.iteration.split(read.addr)?;
    let index = match offset.vars()[..] {
        [] => None,
        [index] => Some(index),
        _ => return None,
    };
    let cursor = index.unwrap_or(pointer);
    if invariant.steps.get(&cursor) == Some(&0) || !is_named(pointer) {
        return None;
    }
    let mut sum = Sum::new();
    add(&mut sum, offset, 1);
    Some(Scan {
        cursor: invariant.quantity_of(cursor)?,
        pointer: invariant.builder.read(pointer, read.addr.ty()).id,
        index: index.map(|index| invariant.carried[&index].current.id),
        is_unconditional: read.precedes_branches && sum[&None] == 0,
    })
}

/// The `condition`, if it compares a counter. What the iteration has added to a variable before the test is left out.
fn test<'b>(invariant: &Invariant<'b>, condition: Term<'b>) -> Option<Test<ExprId>> {
    let ExprKind::Cmp(_, left, right) = condition.kind() else { return None };
    let counter = condition.vars().into_iter().find(|&var| is_counter(invariant, var))?;
    let ty = condition.at(left).ty();
    let [left, right] = [left, right].map(|side| {
        let mut sum = Sum::new();
        add(&mut sum, condition.at(side), 1);
        sum.insert(None, condition.at(side).as_const().unwrap_or(0));
        invariant.linear(&sum)
    });
    // Whatever the relation is, a person would state an order.
    let comparison = Comparison::new(left, CmpOp::Le, right, ty);
    Some(Test { comparison, cursor: invariant.quantity_of(counter) })
}

/// Whether a new value of a loop-carried variable is computed from an old value, unlike a
/// character that is read.
fn is_counter(invariant: &Invariant<'_>, var: VarId) -> bool {
    let mut changes = invariant.iteration.changes.get(&var).into_iter().flatten();
    let is_derived =
        |change: &Change<'_>| change.old.vars().iter().any(|old| change.new.vars().contains(old));
    invariant.carried.contains_key(&var) && changes.any(is_derived)
}

/// The form in which `candidate` is printed; `None` if there is none.
fn fact_of(invariant: &Invariant<'_>, candidate: &Candidate<ExprId>) -> Option<Fact> {
    let variable = |term: ExprId| invariant.term(term).vars().first().copied();
    let at_most = |excess| match candidate.exception {
        Some(id) => Fact::Bound(excess, invariant.variable_of(id)),
        None => Fact::AtMost(excess),
    };
    Some(match (candidate.template, candidate.origin, &candidate.formula) {
        (Template::Stride, Origin::Quantity(id), _) => Fact::Strides(invariant.variable_of(id)),
        (Template::Step, Origin::Quantity(id), _) => Fact::Follows(invariant.variable_of(id)),
        (_, _, Formula::Comparison(Comparison { left, op, right, .. })) => match op {
            CmpOp::Eq if candidate.exception.is_none() => {
                Fact::Zero(difference(invariant, left, right, 0)?)
            }
            CmpOp::Eq | CmpOp::Le => at_most(difference(invariant, left, right, 0)?),
            CmpOp::Lt => at_most(difference(invariant, left, right, 1)?),
            CmpOp::Ne => return None,
        },
        // The previous iteration has passed the test.
        (_, _, &Formula::HasHeld(Approach { left, op, right, pace })) => {
            let constant = i128::from(op != CmpOp::Le) - pace;
            at_most(difference(invariant, &left.into(), &right.into(), constant)?)
        }
        (_, _, &Formula::InBounds(pointer)) => Fact::InBounds(variable(pointer)?),
        (_, _, &Formula::Readable(pointer, index)) => {
            Fact::Readable(variable(pointer)?, index.and_then(variable))
        }
        _ => return None,
    })
}

/// `left - right + constant`; `None` if a side is not linear.
fn difference(
    invariant: &Invariant<'_>,
    left: &candidates::Sum<ExprId>,
    right: &candidates::Sum<ExprId>,
    constant: i128,
) -> Option<Sum> {
    let mut sum = Sum::from([(None, left.constant - right.constant + constant)]);
    for (side, sign) in [(left, 1), (right, -1)] {
        for &(factor, monomial) in &side.summands {
            let Monomial::Linear(atom) = monomial else { return None };
            add(&mut sum, invariant.term(atom.term), sign * factor);
        }
    }
    Some(sum)
}
