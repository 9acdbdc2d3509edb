// SPDX-License-Identifier: Apache-2.0
//! Conditions: their truth, and the restriction of a state to one outcome.

use cfa::{BinOp, CmpOp, EdgeId, ExprId, ExprKind, IntTy};
use cpa_core::domain::Use;
use numeric::Interval;
use smallvec::SmallVec;

use crate::domain::Path;
use crate::effects::Question;
use crate::offsets::{Bytes, least_sum};
use crate::state::{Operator, Slot, State, Term};
use crate::targets::{Operation, Target};
use crate::transfer::{Infeasible, Transfer};
use crate::values::{Flags, Value};

/// The most terms through which what is learnt about a result reaches an operand.
const MAX_DEPTH: usize = 4;

impl Transfer<'_> {
    /// The outcome of the branch on `cond` into `sides`, if that is known.
    pub(crate) fn outcome(
        &mut self,
        path: &mut Path,
        cond: ExprId,
        sides: [EdgeId; 2],
    ) -> Result<Option<bool>, Infeasible> {
        if let ExprKind::Cmp(op, pointer, function) = self.exprs.get(cond).kind
            && let Some((function, _)) = self.exprs.as_address(function)
            && self.tables.selections.contains(&sides[usize::from(op == CmpOp::Eq)])
        {
            let pointer = self.evaluate(path, pointer)?;
            return Ok((!self.may_call(path, pointer, function)).then_some(op != CmpOp::Eq));
        }
        if let Some(&(var, address)) = self.syntax.externals.traps.get(&sides[1])
            && !self.may_trap(path, var, address)?
        {
            return Ok(Some(false));
        }
        self.truth(path, cond)
    }

    /// Whether a call through `pointer` may reach `function`. As in an access, an indeterminate
    /// pointer has no object, and a number can only have one of its provenance.
    fn may_call(&mut self, path: &mut Path, pointer: Slot, function: cfa::ObjectId) -> bool {
        let pointer = self.used_pointer(path, pointer);
        let function = self.memory.address(function).targets;
        self.memory.escape_reach(&pointer, Use::Call);
        self.memory.sets.intersect(pointer.targets, function)
            || pointer.is_wild() && self.ask(Question::HasEscaped(function))
    }

    /// Whether `id` is not 0; `None` if both are possible.
    pub(crate) fn truth(
        &mut self,
        path: &mut Path,
        id: ExprId,
    ) -> Result<Option<bool>, Infeasible> {
        Ok(match self.exprs.get(id).kind {
            _ if self.is_large(id) => self.evaluate(path, id).map(|_| None)?,
            ExprKind::Not(operand) => self.truth(path, operand)?.map(|truth| !truth),
            ref kind @ (ExprKind::And(left, right) | ExprKind::Or(left, right)) => {
                let absorbing = matches!(kind, ExprKind::Or(..));
                match self.truth(path, left)? {
                    Some(left) if left == absorbing => Some(left),
                    left => {
                        self.truth(path, right)?.filter(|&it| it == absorbing || left.is_some())
                    }
                }
            }
            ExprKind::Cmp(op, left, right) => {
                let (operands, ty) = self.operands(path, left, right)?;
                self.compare(path, op, operands, ty)?
            }
            _ => {
                let slot = self.evaluate(path, id)?;
                path.state[slot].truth()
            }
        })
    }

    /// The operands of a comparison, and their type.
    pub(crate) fn operands(
        &mut self,
        path: &mut Path,
        left: ExprId,
        right: ExprId,
    ) -> Result<([Slot; 2], IntTy), Infeasible> {
        Ok(([self.evaluate(path, left)?, self.evaluate(path, right)?], self.exprs.ty(left)))
    }

    /// The operands of a comparison as numbers, or `None` if it reveals no bits of an address: it
    /// compares two pointers into one object, or tests a pointer for equality with another or with a
    /// constant.
    fn as_numbers(
        &mut self,
        state: &mut State,
        op: CmpOp,
        operands: [Slot; 2],
        ty: IntTy,
    ) -> Result<Option<[Slot; 2]>, Infeasible> {
        let [left, right] = operands.map(|slot| &state[slot]);
        if !left.is_number() || !right.is_number() {
            let is_discreet = |value: &Value| !value.is_number() || value.as_constant().is_some();
            let is_of_pointers = match op {
                CmpOp::Eq | CmpOp::Ne => is_discreet(left) && is_discreet(right),
                // With narrow pointers, an object may have both signs.
                CmpOp::Lt | CmpOp::Le => {
                    (!ty.signed || ty.bits == 64) && self.have_same_object(state, operands)
                }
            };
            if is_of_pointers {
                for (own, other) in [(left, right), (right, left)] {
                    if !other.is_number()
                        && other
                            .as_pointer(self.memory.word)
                            .for_use()
                            .flags
                            .contains(Flags::FORGED)
                        && !other.may_have_object()
                    {
                        self.memory.expose(own);
                    }
                }
                return Ok(None);
            }
        }
        let numbers = [self.bits(state, operands[0], ty)?, self.bits(state, operands[1], ty)?];
        for [own, other] in [numbers, [numbers[1], numbers[0]]] {
            if !state[other].has_provenance() {
                self.reveal(&state[own]);
            }
        }
        Ok(Some(numbers))
    }

    /// The result of a comparison of two values of type `ty`, if that is known.
    pub(crate) fn compare(
        &mut self,
        path: &mut Path,
        op: CmpOp,
        operands: [Slot; 2],
        ty: IntTy,
    ) -> Result<Option<bool>, Infeasible> {
        let numbers = self.as_numbers(&mut path.state, op, operands, ty)?;
        let [left, right] = numbers.unwrap_or(operands).map(|slot| &path.state[slot]);
        if matches!(op, CmpOp::Eq | CmpOp::Ne) {
            let truths = [left.truth(), right.truth()];
            if truths == [Some(true), Some(false)] || truths == [Some(false), Some(true)] {
                return Ok(Some(op == CmpOp::Ne));
            }
        }
        Ok(numbers.and_then(|_| left.numbers.compare(op, right.numbers)))
    }

    /// Restricts the state to the executions in which `cond` has the value `truth`.
    pub(crate) fn assume(
        &mut self,
        path: &mut Path,
        cond: ExprId,
        truth: bool,
    ) -> Result<(), Infeasible> {
        match self.exprs.get(cond).kind {
            _ if self.is_large(cond) => self.evaluate(path, cond).map(drop),
            ExprKind::Not(operand) => self.assume(path, operand, !truth),
            ExprKind::Cast(operand) if self.exprs.is_truth(operand) => {
                self.assume(path, operand, truth)
            }
            ref kind @ (ExprKind::And(left, right) | ExprKind::Or(left, right)) => {
                if truth == matches!(kind, ExprKind::And(..)) {
                    self.assume(path, left, truth)?;
                    return self.assume(path, right, truth);
                }
                match [self.truth(path, left)?, self.truth(path, right)?] {
                    [Some(known), _] if known != truth => self.assume(path, right, truth),
                    [_, Some(known)] if known != truth => self.assume(path, left, truth),
                    _ => Ok(()),
                }
            }
            ExprKind::Cmp(op, left, right) => {
                let ([left, right], ty) = self.operands(path, left, right)?;
                let (op, left, right) = op.holding(left, right, truth);
                self.assume_comparison(&mut path.state, op, [left, right], ty)
            }
            _ => {
                let slot = self.evaluate(path, cond)?;
                self.assume_truth(&mut path.state, slot, truth)
            }
        }
    }

    /// Restricts `slot` to 0, or to the other values if `truth` is set.
    fn assume_truth(
        &mut self,
        state: &mut State,
        slot: Slot,
        truth: bool,
    ) -> Result<(), Infeasible> {
        let mut value = state[slot];
        self.reveal(&value);
        if truth {
            value.exclude_zero();
        } else if value.may_be_zero() {
            // An indeterminate value stays so, whatever a test has seen.
            value = Value { flags: value.flags & Value::INDETERMINATE.flags, ..Value::NULL };
        } else {
            return Err(Infeasible);
        }
        self.refine(state, slot, value)?;
        // Without its fact, the comparison cannot lead back here.
        let is_comparison = |operator| matches!(operator, Operator::Compare(..));
        if let Some(at) =
            state.facts.iter().position(|it| it.slot == slot && is_comparison(it.term.operator))
            && let Term { operator: Operator::Compare(op, ty), operands } =
                state.facts.remove(at).term
        {
            let (op, left, right) = op.holding(operands[0], operands[1], truth);
            self.assume_comparison(state, op, [left, right], ty)?;
        }
        Ok(())
    }

    fn assume_comparison(
        &mut self,
        state: &mut State,
        op: CmpOp,
        operands: [Slot; 2],
        ty: IntTy,
    ) -> Result<(), Infeasible> {
        let both_ways = [operands, [operands[1], operands[0]]];
        let is_equality = matches!(op, CmpOp::Eq | CmpOp::Ne);
        for [own, other] in both_ways {
            if is_equality && state[other].truth() == Some(false) {
                return self.assume_truth(state, own, op == CmpOp::Ne);
            }
        }
        if op == CmpOp::Eq {
            for [own, other] in both_ways {
                state[own] = self.equal_to(state[own], &state[other]);
            }
        }
        if let Some(numbers) = self.as_numbers(state, op, operands, ty)? {
            return self.assume_of_numbers(state, op, numbers);
        }
        if !is_equality {
            return self.assume_order(state, operands, (op == CmpOp::Lt).into());
        }
        for [own, other] in both_ways {
            let mut value = state[own];
            if op == CmpOp::Eq && state[other].truth() == Some(true) {
                value.exclude_zero();
            } else if op == CmpOp::Ne && self.is_all_ones(&state[other], ty) {
                value.exclude_all_ones();
            } else if let Some(target) = self.only_target(&state[other]).filter(|_| op == CmpOp::Ne)
            {
                value.targets = self.memory.sets.apply(value.targets, Operation::Without(target));
            }
            self.refine(state, own, value)?;
        }
        Ok(())
    }

    /// Whether `value`, of type `ty`, is the number with the bits of [`Value::ALL_ONES`].
    fn is_all_ones(&self, value: &Value, ty: IntTy) -> bool {
        let word = self.memory.word;
        ty.bits == word.bits && value.as_constant().is_some_and(|it| word.wrap(it) == word.max())
    }

    /// The one address that `value` stands for, if it is that precise.
    pub(crate) fn only_target(&self, value: &Value) -> Option<Target> {
        let [target] = self.memory.sets.get(value.targets)[..] else { return None };
        let is_exact = value.has_object() && !value.is_wild() && target.offsets.is_constant();
        self.memory.sets.only_object(value.targets).filter(|_| is_exact).map(|_| target)
    }

    fn assume_of_numbers(
        &self,
        state: &mut State,
        op: CmpOp,
        [left, right]: [Slot; 2],
    ) -> Result<(), Infeasible> {
        let (first, second) = (state[left].numbers, state[right].numbers);
        let ranges = first.assume(op, second).ok_or(Infeasible)?;
        if op != CmpOp::Eq && (op != CmpOp::Ne || first.high < second.high) {
            state[left].trend.limit(second.high - i128::from(op != CmpOp::Le));
        }
        self.restrict(state, left, ranges.0)?;
        self.restrict(state, right, ranges.1)
    }

    /// Restricts two pointers into one object to where the first precedes the second by at least
    /// `gap` bytes.
    fn assume_order(
        &mut self,
        state: &mut State,
        operands: [Slot; 2],
        gap: Bytes,
    ) -> Result<(), Infeasible> {
        let [mut first, mut second] = operands.map(|slot| state[slot]);
        for pointer in [&mut first, &mut second] {
            pointer.tighten(&self.memory.sets);
            if !pointer.has_object() || !pointer.is_near() {
                return Ok(());
            }
        }
        first.room = first.room.max(least_sum(second.room, gap));
        second.before = second.before.max(least_sum(first.before, gap));
        if !first.is_wild() && !second.is_wild() {
            let sets = &mut self.memory.sets;
            let high = sets.digest(second.targets).offsets.high;
            let high = if high == Bytes::MAX { high } else { high - gap };
            first.targets = sets.apply(first.targets, Operation::Within(Bytes::MIN, high));
            second.targets =
                sets.apply(second.targets, Operation::Within(second.before, Bytes::MAX));
        }
        self.refine(state, operands[0], first)?;
        self.refine(state, operands[1], second)
    }

    /// Whether two pointers have the same object, or are both null, unless one is stray.
    pub(crate) fn have_same_object(&self, state: &State, operands: [Slot; 2]) -> bool {
        let only_object = |slot: Slot| {
            let value = &state[slot];
            self.memory
                .sets
                .only_object(value.targets)
                .filter(|_| value.has_object() && !value.is_wild())
        };
        let [one, other] = operands.map(|slot| origin(state, slot));
        one == other && state[one].has_object()
            || only_object(operands[0]).is_some_and(|class| only_object(operands[1]) == Some(class))
            || [[one, other], [other, one]].into_iter().any(|operands| {
                state.find(Term { operator: Operator::CommonObject, operands }).is_some()
            })
    }

    /// Removes the numbers of `slot` that lie outside `range`.
    pub(crate) fn restrict(
        &self,
        state: &mut State,
        slot: Slot,
        range: Interval,
    ) -> Result<(), Infeasible> {
        let mut value = state[slot];
        value.restrict(range);
        self.refine(state, slot, value)
    }

    /// Replaces the value of `slot` by a smaller `value`, and draws the conclusions for the operands
    /// from which the slot is computed.
    pub(crate) fn refine(
        &self,
        state: &mut State,
        slot: Slot,
        value: Value,
    ) -> Result<(), Infeasible> {
        self.refine_within(MAX_DEPTH, state, slot, value)
    }

    fn refine_within(
        &self,
        depth: usize,
        state: &mut State,
        slot: Slot,
        value: Value,
    ) -> Result<(), Infeasible> {
        if value.is_empty() {
            return Err(Infeasible);
        }
        state[slot] = value.initialised().derived_from(&state[slot]);
        let mut terms = SmallVec::<Term, 4>::new();
        for fact in state.facts.iter_mut().filter(|fact| fact.slot == slot) {
            fact.is_informative = true;
            terms.push(fact.term);
        }
        for Term { operator, operands: [operand, _] } in terms {
            match operator {
                Operator::Global(var) => {
                    if let Some(&number) = self.syntax.null_pointers.get(&var)
                        && !value.flags.contains(Flags::ZERO)
                    {
                        state.assigned.insert(number);
                    }
                }
                Operator::Address(_) | Operator::Load(..) => {}
                _ => {
                    if depth > 0
                        && let Some(value) = self.preimage(operator, state[operand], &value)
                    {
                        self.refine_within(depth - 1, state, operand, value)?;
                    }
                }
            }
        }
        Ok(())
    }

    /// The part of `operand` from which `operator` can compute `result`, if that may be less.
    fn preimage(&self, operator: Operator, mut operand: Value, result: &Value) -> Option<Value> {
        match operator {
            Operator::Displace(_) | Operator::Index(_) if result.has_object() => {
                operand = operand.as_pointer(self.memory.word).for_use();
                operand.assume_object();
                operand.flags -= Flags::DANGLING - result.flags;
                if let Operator::Displace(bytes) = operator {
                    operand.before = operand.before.max(least_sum(result.before, -bytes));
                    operand.room = operand.room.max(least_sum(result.room, bytes));
                }
            }
            Operator::Cast(from, to)
                if from.bits <= to.bits && result.is_number() && operand.is_number() =>
            {
                operand.restrict(result.numbers.wrap(from));
            }
            Operator::WithLiteral(op @ (BinOp::Add | BinOp::Sub), ty, literal)
                if result.is_number() && operand.is_number() =>
            {
                let amount =
                    if op == BinOp::Add { i128::from(literal) } else { -i128::from(literal) };
                operand.restrict((result.numbers - Interval::constant(amount)).wrap(ty));
                if result.trend.landmark < i32::MAX {
                    operand.trend.limit(i128::from(result.trend.landmark) - amount);
                }
            }
            _ => return None,
        }
        Some(operand)
    }
}

/// The pointer from which `slot` is computed by pointer arithmetic, as far as the facts tell.
pub(crate) fn origin(state: &State, mut slot: Slot) -> Slot {
    for _ in 0..MAX_DEPTH {
        let is_move =
            |term: &Term| matches!(term.operator, Operator::Displace(_) | Operator::Index(_));
        let Some(term) = state.terms_of(slot).find(is_move) else { break };
        slot = term.operands[0];
    }
    slot
}
