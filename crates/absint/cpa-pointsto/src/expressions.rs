// SPDX-License-Identifier: Apache-2.0
//! The evaluation of expressions. The numbers of a result always lie within its type.

use cfa::{BinOp, ExprId, ExprKind, Fault, IntTy, PointerExpr, Scope, VarId};
use numeric::Interval;

use crate::domain::Path;
use crate::offsets::Offsets;
use crate::state::{Operator, Slot, State, Term};
use crate::transfer::{Infeasible, Transfer};
use crate::values::{Flags, Trend, Value};

/// The size beyond which only the variables of an expression are visited, since it may have shared
/// parts.
const LARGE_EXPRESSION: u32 = 500;

/// The size beyond which the parts of an expression are not evaluated again under their conditions.
const LARGE_CONDITIONAL: u32 = 40;

impl Transfer<'_> {
    pub(crate) fn is_large(&self, id: ExprId) -> bool {
        self.tables.tree_sizes[id.index()] > LARGE_EXPRESSION
    }

    /// Whether it pays to evaluate the parts of `id` in a copy of the state for each condition.
    pub(crate) fn is_small(&self, id: ExprId) -> bool {
        self.tables.tree_sizes[id.index()] <= LARGE_CONDITIONAL
    }

    pub(crate) fn signed_word(&self) -> IntTy {
        IntTy { signed: true, ..self.memory.word }
    }

    pub(crate) fn evaluate(&mut self, path: &mut Path, id: ExprId) -> Result<Slot, Infeasible> {
        let id = self.tables.unplaced[id.index()];
        let cfa::Expr { ref kind, ty } = *self.exprs.get(id);
        let value = match *kind {
            ExprKind::Const(number) => Value::constant(number),
            ExprKind::Var(var) => return self.read(path, var),
            _ if self.is_large(id) => self.opaque(path, id)?,
            ExprKind::Pointer(pointer) => return self.pointer_operator(path, pointer, ty),
            ExprKind::Cast(operand) => {
                let slot = self.evaluate(path, operand)?;
                return self.convert(path, slot, self.exprs.ty(operand), ty);
            }
            ExprKind::Binary(op, left, right) => return self.binary(path, op, left, right, ty),
            ExprKind::Unary(op, operand) => {
                let operand = self.number(path, operand).map(|slot| path.state[slot])?;
                Value::range(operand.numbers.unary(op, ty))
                    .computed_from(&operand, &mut self.memory.sets)
            }
            ExprKind::Cmp(op, left, right) => {
                let (operands, ty) = self.operands(path, left, right)?;
                let truth = truth_value(self.compare(path, op, operands, ty)?);
                let term = Term { operator: Operator::Compare(op, ty), operands };
                return self.remember(&mut path.state, term, truth);
            }
            ExprKind::Not(_) | ExprKind::And(..) | ExprKind::Or(..) => {
                truth_value(self.truth(path, id)?)
            }
            ExprKind::Ite(cond, yes, no) => match self.truth(path, cond)? {
                Some(truth) => return self.evaluate(path, if truth { yes } else { no }),
                None => self.either(path, self.is_small(id).then_some(cond), [no, yes])?,
            },
            _ => self.opaque(path, id)?,
        };
        Ok(path.state.add(value))
    }

    /// Evaluates `id`, and uses its bits as a number.
    pub(crate) fn number(&mut self, path: &mut Path, id: ExprId) -> Result<Slot, Infeasible> {
        let slot = self.evaluate(path, id)?;
        self.bits(&mut path.state, slot, self.exprs.ty(id))
    }

    /// The number with the bits of `slot`, which has the type `ty`.
    pub(crate) fn bits(
        &mut self,
        state: &mut State,
        slot: Slot,
        ty: IntTy,
    ) -> Result<Slot, Infeasible> {
        if state[slot].is_number() {
            return typed(state, slot, ty);
        }
        self.share(state, slot);
        let mut number = Value::any_number(ty).computed_from(&state[slot], &mut self.memory.sets);
        if !state[slot].may_be_zero() {
            number.exclude_zero();
        }
        self.remember(state, Term::unary(Operator::Bits(ty), slot), number)
    }

    /// The slot for `term`, which has just been evaluated to `value`.
    pub(crate) fn remember(
        &self,
        state: &mut State,
        term: Term,
        mut value: Value,
    ) -> Result<Slot, Infeasible> {
        let Some(slot) = state.find(term) else { return Ok(state.define(term, value)) };
        if state[slot].is_number() {
            value.meet(&state[slot], self.memory.word);
            state[slot] = value.derived_from(&state[slot]);
        } else {
            state[slot].meet(&value, self.memory.word);
        }
        if state[slot].is_empty() { Err(Infeasible) } else { Ok(slot) }
    }

    pub(crate) fn read(&mut self, path: &mut Path, var: VarId) -> Result<Slot, Infeasible> {
        let data = self.checked.var(var);
        let slot = match data.scope {
            Scope::Global => self.read_global(path, var),
            Scope::Local(_) => path.state.local(var),
        };
        typed(&mut path.state, slot, data.ty)
    }

    /// Any value for an expression that is not interpreted. It may use the bits of all its operands.
    fn opaque(&mut self, path: &mut Path, id: ExprId) -> Result<Value, Infeasible> {
        let exprs = self.exprs;
        let is_leaf = |&part: &ExprId| exprs.operands(part).next().is_none();
        let mut operands = Vec::from_iter(exprs.operands(id));
        if self.is_large(id) {
            operands = cfa::reachable([id], |part| exprs.operands(part))
                .into_iter()
                .filter(is_leaf)
                .collect();
        }
        let mut result = Value::any_number(exprs.ty(id));
        for operand in operands {
            let slot = self.number(path, operand)?;
            result = result.computed_from(&path.state[slot], &mut self.memory.sets);
        }
        Ok(if exprs.is_truth(id) { truth_value(None) } else { result })
    }

    /// The join of the `sides` for a false and a true condition.
    fn either(
        &mut self,
        path: &mut Path,
        cond: Option<ExprId>,
        sides: [ExprId; 2],
    ) -> Result<Value, Infeasible> {
        let mut result = Value::NONE;
        for (truth, side) in [false, true].into_iter().zip(sides) {
            let mut case = path.clone();
            if cond.is_none_or(|cond| self.assume(&mut case, cond, truth).is_ok())
                && let Ok(slot) = self.evaluate(&mut case, side)
            {
                result = result.join(&case.state[slot], &mut self.memory.sets);
            }
        }
        if result.is_empty() { Err(Infeasible) } else { Ok(result) }
    }

    /// Converts `slot` from the type `from` to `to`. A conversion that changes no value keeps the slot.
    pub(crate) fn convert(
        &mut self,
        path: &mut Path,
        mut slot: Slot,
        from: IntTy,
        to: IntTy,
    ) -> Result<Slot, Infeasible> {
        if from.bits != to.bits {
            slot = self.bits(&mut path.state, slot, from)?;
        }
        typed(&mut path.state, slot, from)?;
        let old = path.state[slot];
        // The bits of an address are another number in a signed type.
        if from == to || old.is_number() && old.numbers.fits(to) {
            return Ok(slot);
        }
        let mut new = old.reinterpreted(to);
        new.trend.landmark = Trend::NONE.landmark;
        if to.bits < from.bits && new.numbers.contains(0) {
            new.flags |= Flags::ZERO;
        }
        self.remember(&mut path.state, Term::unary(Operator::Cast(from, to), slot), new)
    }

    /// Evaluates a binary operator whose result has the type `result`.
    pub(crate) fn binary(
        &mut self,
        path: &mut Path,
        op: BinOp,
        left: ExprId,
        right: ExprId,
        result: IntTy,
    ) -> Result<Slot, Infeasible> {
        let ty = self.exprs.ty(left);
        let operands = [self.evaluate(path, left)?, self.evaluate(path, right)?];
        let first = self.bits(&mut path.state, operands[0], ty)?;
        let second = self.bits(&mut path.state, operands[1], self.exprs.ty(right))?;
        let values = operands.map(|it| path.state[it]);
        if let Some(address) = self.address_arithmetic(op, ty, values) {
            return Ok(path.state.add(address));
        }
        let term = match [left, right].map(|operand| self.exprs.as_const(operand)) {
            [_, Some(literal)] => Term::unary(Operator::WithLiteral(op, ty, literal as i64), first),
            [Some(literal), _] if matches!(op, BinOp::Add | BinOp::Mul) => {
                Term::unary(Operator::WithLiteral(op, ty, literal as i64), second)
            }
            _ => Term { operator: Operator::Binary(op, ty), operands: [first, second] },
        };
        let ([x, y], sets) = ([first, second].map(|it| &path.state[it]), &mut self.memory.sets);
        let value = arithmetic(op, ty, x, y).computed_from(x, sets).computed_from(y, sets);
        self.remember(&mut path.state, term, value.reinterpreted(result))
    }

    /// The result of an operator on an address that the program has converted to an integer, if the
    /// result is likely to become a pointer again: a sum, or an aligned or tagged address.
    fn address_arithmetic(
        &mut self,
        op: BinOp,
        ty: IntTy,
        [left, right]: [Value; 2],
    ) -> Option<Value> {
        let is_address = |value: &Value| value.flags.contains(Flags::CONVERTED);
        let (address, other) = match (is_address(&left), is_address(&right)) {
            (true, false) => (left, right),
            (false, true) if op != BinOp::Sub => (right, left),
            _ => return None,
        };
        let signed = self.signed_word();
        let amount =
            if other.is_number() { other.numbers.wrap(signed) } else { Interval::of_type(signed) };
        let distances = match op {
            BinOp::Add => amount,
            BinOp::Sub => -amount,
            BinOp::BitAnd if amount.high < 0 => Interval::new(amount.low + 1, 0),
            BinOp::BitOr if amount.low >= 0 => Interval::new(0, amount.high),
            _ => return None,
        };
        let pointer = address.as_pointer(self.memory.word);
        let moved = self.moved(pointer, distances, Offsets::multiples(distances, 1));
        if other.is_number() && !other.has_provenance() {
            return Some(moved);
        }
        // The amount may be the distance to another object, even if a test has bounded it since.
        let other = Value::any_number(ty).computed_from(&other, &mut self.memory.sets);
        Some(moved.join(&other, &mut self.memory.sets))
    }

    fn pointer_operator(
        &mut self,
        path: &mut Path,
        pointer: PointerExpr,
        ty: IntTy,
    ) -> Result<Slot, Infeasible> {
        match pointer {
            PointerExpr::Address(object, offset) => {
                let start = self.start_of(path, object);
                self.displace(&mut path.state, start, offset)
            }
            PointerExpr::Offset { base, index, scale } => {
                let base = self.evaluate(path, base)?;
                if let Some(bytes) = self.constant_distance(index, scale) {
                    return self.displace(&mut path.state, base, bytes);
                }
                let (index, original) = self.index(path, index)?;
                // `(char *)0 + address` is an old way to convert an integer to a pointer.
                if scale == 1 && path.state[base].as_constant() == Some(0) {
                    return Ok(path.state.add(path.state[original].reinterpreted(ty)));
                }
                let Value { numbers, zeros, .. } = path.state[index];
                let (scaled, stride) =
                    (numbers * Interval::constant(scale.into()), i128::from(scale).abs() << zeros);
                if let Some(address) = self.device_address(&path.state[base], scaled) {
                    return Ok(path.state.add(address));
                }
                let pointer = path.state[base].as_pointer(self.memory.word);
                let mut value = self.moved(pointer, scaled, Offsets::multiples(scaled, stride));
                if path.state[original].flags.contains(Flags::CONVERTED) && !pointer.has_object() {
                    let sets = &mut self.memory.sets;
                    value = value
                        .join(&Value::any_number(ty).computed_from(&path.state[index], sets), sets);
                }
                let term = Term { operator: Operator::Index(scale), operands: [base, index] };
                self.remember(&mut path.state, term, value)
            }
            PointerExpr::Distance(left, right) => {
                let operands = [self.evaluate(path, left)?, self.evaluate(path, right)?];
                if path.state[operands[1]].as_constant() == Some(0) {
                    let address = self.converted(&mut path.state, operands[0]);
                    return self.convert(path, address, self.memory.word, ty);
                }
                let distance = self.distance(&path.state, operands, ty);
                Ok(path.state.add(distance))
            }
            PointerExpr::Expose(pointer) => {
                let slot = self.evaluate(path, pointer)?;
                Ok(self.converted(&mut path.state, slot))
            }
        }
    }

    /// The pointer `slot`, converted to an integer.
    fn converted(&mut self, state: &mut State, slot: Slot) -> Slot {
        self.share(state, slot);
        if state[slot].targets.is_empty() {
            return slot;
        }
        state.add(Value { flags: state[slot].flags | Flags::CONVERTED, ..state[slot] })
    }

    /// The pointer to the start of a declared object.
    pub(crate) fn start_of(&mut self, path: &mut Path, object: cfa::ObjectId) -> Slot {
        let term = Term::leaf(Operator::Address(object));
        match path.state.find(term) {
            Some(known) => known,
            // No fact about a function is of any use, and one call may compare a pointer with many.
            None if self.checked.module.objects[object.index()].size == 0 => {
                path.state.add(self.memory.address(object))
            }
            None => path.state.define(term, self.memory.address(object)),
        }
    }

    /// The number of bytes of `index` elements of the size `scale`, if the index is a literal.
    pub(crate) fn constant_distance(&self, index: ExprId, scale: i64) -> Option<i64> {
        let bytes = self.exprs.as_const(index)?.wrapping_mul(scale.into());
        Some(self.signed_word().wrap(bytes) as i64)
    }

    /// Evaluates an index, which has the type of pointers, as a signed number. Also returns its
    /// value as it is, which may be an address that the program has converted.
    fn index(&mut self, path: &mut Path, mut id: ExprId) -> Result<(Slot, Slot), Infeasible> {
        if let ExprKind::Cast(operand) = self.exprs.get(self.tables.unplaced[id.index()]).kind {
            id = operand;
        }
        let (slot, ty) = (self.evaluate(path, id)?, self.exprs.ty(id));
        let number = self.bits(&mut path.state, slot, ty)?;
        let index = self.convert(path, number, ty, self.signed_word())?;
        Ok((index, if ty.bits == self.memory.word.bits && number != slot { slot } else { index }))
    }

    /// `pointer` plus one of the `distances`, which lie in `range`.
    ///
    /// Offsets wrap around, so a long move from far outside an object may lead back into it. As in
    /// the memory domain, short moves are taken not to add up to half of the address space.
    fn moved(&mut self, pointer: Value, range: Interval, distances: Offsets) -> Value {
        let bits = self.memory.word.bits;
        let is_short =
            |range: Interval| range.abs().high <= 1 << if bits == 64 { 40 } else { bits / 2 };
        let sets = &mut self.memory.sets;
        let is_close = pointer.is_near()
            || !pointer.is_wild() && is_short(sets.digest(pointer.targets).offsets.range());
        pointer
            .moved(if is_close || is_short(range) { distances } else { distances.wrapped() }, sets)
    }

    /// `base` plus one of the `distances` as a number, if `base` is an address in device memory.
    fn device_address(&self, base: &Value, distances: Interval) -> Option<Value> {
        let Interval { low, high } = base.numbers;
        if !base.is_number() || !self.checked.module.is_device_memory(low, high) {
            return None;
        }
        Some(Value::range((base.numbers + distances).wrap(self.memory.word)))
    }

    /// The pointer `base` plus some `bytes`.
    pub(crate) fn displace(
        &mut self,
        state: &mut State,
        base: Slot,
        bytes: i64,
    ) -> Result<Slot, Infeasible> {
        if bytes == 0 {
            return Ok(base);
        }
        if let Some(address) = self.device_address(&state[base], Interval::constant(bytes.into())) {
            return Ok(state.add(address));
        }
        let distance = Offsets::constant(bytes);
        let value = self.moved(
            state[base].as_pointer(self.memory.word),
            Interval::constant(bytes.into()),
            distance,
        );
        if !distance.is_constant() {
            return Ok(state.add(value));
        }
        self.remember(state, Term::unary(Operator::Displace(distance.low), base), value)
    }

    /// The difference of two pointers, which has the type `ty`.
    fn distance(&mut self, state: &State, operands: [Slot; 2], ty: IntTy) -> Value {
        let [left, right] = operands.map(|slot| state[slot].as_pointer(self.memory.word));
        let (any, sets) = (Value::any_number(ty), &mut self.memory.sets);
        if !self.checked.options.faults.contains(&Fault::UnrelatedPointers) {
            // The difference may lead from one object to another.
            let far = any.computed_from(&left, sets).computed_from(&right, sets);
            if !self.have_same_object(state, operands) {
                return far;
            }
        }
        if !self.have_same_object(state, operands)
            || [left, right].iter().any(|it| it.is_wild() || it.flags.contains(Flags::STRAY))
        {
            return any;
        }
        let [to, from] =
            [left, right].map(|it| self.memory.sets.digest(it.targets).offsets.range());
        let may_be_null = left.flags.contains(Flags::ZERO);
        let range = if may_be_null { (to - from).join(Interval::constant(0)) } else { to - from };
        Value::range(range.wrap(ty))
    }
}

/// Removes the numbers of `slot` that only a widening has added beyond its type.
pub(crate) fn typed(state: &mut State, slot: Slot, ty: IntTy) -> Result<Slot, Infeasible> {
    if !state[slot].numbers.fits(ty) {
        state[slot].restrict(Interval::of_type(ty));
    }
    if state[slot].is_empty() { Err(Infeasible) } else { Ok(slot) }
}

fn truth_value(truth: Option<bool>) -> Value {
    truth.map_or(Value::range(Interval::BOOL), |truth| Value::constant(truth.into()))
}

/// The result of an operator on two numbers. It is any number where the operator is undefined.
fn arithmetic(op: BinOp, ty: IntTy, left: &Value, right: &Value) -> Value {
    let (x, y) = (left.numbers, right.numbers);
    let is_division = matches!(op, BinOp::Div | BinOp::Rem);
    let mut result = Value::range(match x.binary(op, ty, y) {
        Ok(range) => range,
        Err(_) if is_division && !right.flags.contains(Flags::ZERO) && x.low > ty.min() => {
            Interval::new(-x.abs().high, x.abs().high).meet(Interval::of_type(ty))
        }
        Err(_) => Interval::of_type(ty),
    });
    if op == BinOp::BitOr && !(left.flags & right.flags).contains(Flags::ZERO) {
        result.exclude_zero();
    }
    result.trend.is_computed =
        matches!(op, BinOp::Add | BinOp::Sub | BinOp::Mul | BinOp::Shl) || left.trend.is_computed;
    let landmark = Some(left.trend.landmark).filter(|&it| it != Trend::NONE.landmark);
    match (op, landmark) {
        (BinOp::Add, Some(landmark)) => result.trend.limit(i128::from(landmark) + y.high),
        (BinOp::BitAnd, _) => result.trend.limit(y.high),
        (BinOp::Rem, _) => result.trend.limit(y.high - 1),
        _ => {}
    }
    result.with_zeros(match op {
        BinOp::Add | BinOp::Sub | BinOp::BitOr | BinOp::BitXor => left.zeros.min(right.zeros),
        BinOp::BitAnd => left.zeros.max(right.zeros),
        BinOp::Mul => left.zeros + right.zeros,
        BinOp::Shl if y.leq(Interval::new(0, i128::from(ty.bits) - 1)) => left.zeros + y.low as u8,
        _ => 0,
    })
}
