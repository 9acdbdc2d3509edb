// SPDX-License-Identifier: Apache-2.0
//! The values of expressions, and what a condition says about its variables.

use cfa::{BinOp, CmpOp, ExprId, ExprKind, IntTy, PointerExpr, VarId};
use numeric::{Congruence, Interval};

use crate::objects::Creation;
use crate::relations::{Linear, Meaning, Term};
use crate::state::Location;
use crate::transfer::Transfer;
use crate::value::{
    self, Anchor, ObjectName, Offsets, Root, ThreadName, Value, Widening, spread_of,
};

impl Transfer<'_, '_> {
    pub(crate) fn variable(&mut self, var: VarId) -> Value {
        let ty = self.module.vars[var.index()].ty;
        let mut value = self.state.variables.entry(var).or_insert(Value::any(ty, true)).clone();
        value.numbers = value.numbers.and_then(|it| it.meet(Interval::of_type(ty)).non_empty());
        if !value.targets.is_empty() {
            let anchor = Anchor { root: Root::Variable(var), index: None };
            value.anchors.push((anchor, Interval::constant(0)));
        }
        let (relations, term) = (&mut self.state.relations, Term::Variable(var));
        if value.targets.is_empty()
            && relations.value(term).is_none_or(|it| it.meaning == Meaning::Number)
        {
            relations.note(term, value.range(ty));
        }
        Value { linear: relations.value(term), ..value }
    }

    /// The numbers that an expression may be.
    pub(crate) fn range(&mut self, id: ExprId) -> Interval {
        self.eval(id).range(self.module.exprs.ty(id))
    }

    pub(crate) fn eval(&mut self, id: ExprId) -> Value {
        let (exprs, expr) = (&self.module.exprs, self.module.exprs.get(id));
        if let Some((_, truth)) = self.decided.filter(|&(condition, _)| condition == id) {
            return Value::of_truth(Some(truth));
        }
        match expr.kind {
            ExprKind::Const(number) => Value::constant(number),
            ExprKind::Var(var) => self.variable(var),
            ExprKind::Pointer(pointer) => self.eval_pointer(pointer, expr.ty),
            ExprKind::Cast(operand) => {
                let (value, from) = (self.eval(operand), exprs.ty(operand));
                let linear = value.as_number().filter(|_| value.range(from).fits(expr.ty));
                if from.bits == expr.ty.bits {
                    let linear = value.linear.filter(|it| it.meaning != Meaning::Number).or(linear);
                    return Value {
                        numbers: value.numbers.map(|it| it.wrap(expr.ty)),
                        linear,
                        ..value
                    };
                }
                let number = Value::number(value.range(from).wrap(expr.ty));
                Value { is_opaque: value.may_be_address(), linear, ..number }
            }
            ExprKind::Unary(op, operand) => {
                let value = self.eval(operand);
                let number = Value::number(value.range(expr.ty).unary(op, expr.ty));
                Value { is_opaque: value.may_be_address(), ..number }
            }
            ExprKind::Binary(op, left, right) => self.binary(op, left, right),
            ExprKind::Cmp(op, left, right) => Value::of_truth(self.compare(op, left, right)),
            ExprKind::Not(operand) => Value::of_truth(self.eval(operand).truth().map(|it| !it)),
            ExprKind::And(left, right) | ExprKind::Or(left, right) => {
                let decisive = matches!(expr.kind, ExprKind::Or(..));
                let truths = [self.eval(left).truth(), self.eval(right).truth()];
                let is_decided = truths.contains(&Some(decisive));
                Value::of_truth(if is_decided { Some(decisive) } else { truths[0].and(truths[1]) })
            }
            ExprKind::Ite(cond, yes, no) => match self.eval(cond).truth() {
                Some(truth) => self.eval(if truth { yes } else { no }),
                None => self.eval(yes).combine(&self.eval(no), Widening::NONE),
            },
            ExprKind::FloatCmp(..) => Value::of_truth(None),
            _ => {
                let is_opaque = exprs.operands(id).any(|it| self.eval(it).may_be_address());
                Value::any(expr.ty, is_opaque)
            }
        }
    }

    fn binary(&mut self, op: BinOp, left: ExprId, right: ExprId) -> Value {
        let (ty, one, other) = (self.module.exprs.ty(left), self.eval(left), self.eval(right));
        let ranges = [one.range(ty), other.range(self.module.exprs.ty(right))];
        let is_opaque = one.may_be_address() || other.may_be_address();
        let Ok(mut exact) = ranges[0].binary_unwrapped(op, ty, ranges[1]) else {
            return Value::any(ty, is_opaque);
        };
        if op == BinOp::Sub {
            exact = exact.meet(self.distance(&one, &other)).non_empty().unwrap_or(exact);
        }
        if !exact.fits(ty) {
            let wrapped = ranges[0].binary(op, ty, ranges[1]).unwrap_or(Interval::of_type(ty));
            return Value { is_opaque, ..Value::number(wrapped) };
        }
        let linear = linear_result(op, [one.as_number(), other.as_number()], ranges);
        Value { is_opaque, linear, ..Value::number(exact) }
    }

    /// The values of `one - other`, as far as the relations tell.
    fn distance(&self, one: &Value, other: &Value) -> Interval {
        let both = one.as_number().zip(other.as_number());
        both.map_or(Interval::TOP, |(one, other)| self.state.relations.distance(one, other))
    }

    fn eval_pointer(&mut self, pointer: PointerExpr, ty: IntTy) -> Value {
        match pointer {
            PointerExpr::Address(object, offset) => {
                let name = self.domain.declared(object);
                let anchor = Anchor { root: Root::Object(object), index: None };
                let anchors = vec![(anchor, Interval::constant(offset.into()))];
                Value { anchors, ..Value::pointer(name, offset.into()) }
            }
            PointerExpr::Offset { base, index, scale } => self.displaced(base, index, scale, ty),
            PointerExpr::Expose(pointer) => self.eval(pointer),
            PointerExpr::Distance(left, right) => match self.offsets_in_one_object(left, right) {
                Some([left, right]) => Value::number((left - right).wrap(ty)),
                None => Value::any(ty, true),
            },
        }
    }

    fn displaced(&mut self, base: ExprId, index: ExprId, scale: i64, ty: IntTy) -> Value {
        let (mut value, subscript, index_type) =
            (self.eval(base), self.eval(index), self.module.exprs.ty(index));
        let elements = subscript.range(index_type).wrap(IntTy { signed: true, ..index_type });
        let bytes = elements * Interval::constant(scale.into());
        let class = Offsets::within(elements).class * Congruence::constant(scale.into());
        let by_index = subscript.as_number().filter(|_| subscript.range(index_type) == elements);
        let starts = value.targets.values().map(|offsets| offsets.range).reduce(Interval::join);
        let by_index = by_index.zip(starts).and_then(|(index, starts)| {
            Some(Linear { meaning: Meaning::Offset, ..index.times(scale.into())?.plus(starts) })
        });
        // Offsets accumulate modulo 2^w, so a long move from far outside may lead back into the object.
        let words = Interval::of_type(IntTy { signed: true, ..ty });
        let is_long = |distances: Interval| distances.abs().high > 1 << (ty.bits / 2);
        if starts
            .is_some_and(|starts| is_long(starts) && is_long(bytes) && !(starts + bytes).leq(words))
        {
            value.targets.values_mut().for_each(|offsets| *offsets = Offsets::within(words));
            value.anchors.clear();
            value.numbers = value.numbers.map(|_| Interval::of_type(ty));
            return Value { thread: None, linear: None, ..value };
        }
        let linear = value.linear_as(Meaning::Offset).map(|base| base.plus(bytes)).or(by_index);
        for offsets in value.targets.values_mut() {
            *offsets = offsets.moved(Offsets { range: bytes, class, window: None });
        }
        let mut subscripted = Vec::new();
        for (anchor, distance) in &mut value.anchors {
            if anchor.index.is_none() && !self.module.exprs.is_constant(index) {
                subscripted.push((Anchor { index: Some((index, scale)), ..*anchor }, *distance));
            }
            *distance = value::displaced(*distance, bytes);
        }
        value.anchors.extend(subscripted);
        value.numbers = value.numbers.map(|numbers| (numbers + bytes).wrap(ty));
        Value { thread: None, linear, ..value }
    }

    /// The offsets of two pointers, if they point into the same object for certain.
    pub(crate) fn offsets_in_one_object(
        &mut self,
        left: ExprId,
        right: ExprId,
    ) -> Option<[Interval; 2]> {
        let (one, other) = (self.eval(left).only_target()?, self.eval(right).only_target()?);
        (one.0 == other.0 && !self.is_summary(one.0)).then_some([one.1.range, other.1.range])
    }

    fn compare(&mut self, op: CmpOp, left: ExprId, right: ExprId) -> Option<bool> {
        let (ty, one, other) = (self.module.exprs.ty(left), self.eval(left), self.eval(right));
        if matches!(op, CmpOp::Eq | CmpOp::Ne) && (one.is_zero() || other.is_zero()) {
            let differs = if one.is_zero() { other.truth() } else { one.truth() };
            return differs.map(|differs| differs == (op == CmpOp::Ne));
        }
        // The identifiers of other threads may be used again.
        if let (CmpOp::Eq | CmpOp::Ne, Some(first), Some(second)) = (op, one.thread, other.thread)
            && (first == ThreadName::MAIN) != (second == ThreadName::MAIN)
        {
            return Some(op == CmpOp::Ne);
        }
        if matches!(op, CmpOp::Eq | CmpOp::Ne)
            && let Some([first, second]) = self.offsets_in_one_object(left, right)
            && first.as_constant().is_some()
            && first == second
        {
            return Some(op == CmpOp::Eq);
        }
        let by_ranges = one.range(ty).compare(op, other.range(ty));
        by_ranges.or_else(|| self.distance(&one, &other).compare(op, Interval::constant(0)))
    }

    fn is_function(&self, object: ObjectName) -> bool {
        self.domain.is_shared(object)
            && matches!(self.domain.creation(object), Creation::Declared(id) if self.module.objects[id.index()].size == 0)
    }

    /// If `left` is a variable and `right` the address of a function, keeps the executions in which
    /// they are equal or differ, as `is_equal` says. Returns `Some(false)` if the comparison is not
    /// handled here, and `None` if no execution remains. A call through a pointer is a chain of
    /// such comparisons.
    fn assume_function(&mut self, left: ExprId, right: ExprId, is_equal: bool) -> Option<bool> {
        let function =
            self.eval(right).only_target().filter(|(object, _)| self.is_function(*object));
        let (Some((function, at)), ExprKind::Var(var)) =
            (function, &self.module.exprs.get(left).kind)
        else {
            return Some(false);
        };
        let mut value = self.variable(*var);
        let is_start = |offsets: &Offsets| *offsets == Offsets::exactly(0);
        if value.is_opaque || !is_start(&at) || !value.targets.values().all(is_start) {
            return Some(false);
        }
        value.targets.retain(|&object, _| (object == function) == is_equal);
        value.numbers =
            value.numbers.filter(|numbers| !is_equal || *numbers != Interval::constant(0));
        (!value.is_empty()).then(|| self.refine(*var, value))??;
        Some(true)
    }

    /// Keeps the executions in which a condition has a truth value; `None` if there is none.
    pub(crate) fn assume(&mut self, cond: ExprId, truth: bool) -> Option<()> {
        self.constrain(cond, truth)?;
        self.end_joined_families();
        self.reduce()
    }

    fn constrain(&mut self, cond: ExprId, truth: bool) -> Option<()> {
        if self.eval(cond).truth() == Some(!truth) {
            return None;
        }
        match self.module.exprs.get(cond).kind {
            ExprKind::Not(operand) => self.constrain(operand, !truth),
            ExprKind::And(left, right) if truth => {
                self.constrain(left, true).and(self.constrain(right, true))
            }
            ExprKind::Or(left, right) if !truth => {
                self.constrain(left, false).and(self.constrain(right, false))
            }
            ExprKind::Cast(operand)
                if self.module.exprs.ty(operand).bits <= self.module.exprs.ty(cond).bits =>
            {
                self.constrain(operand, truth)
            }
            ExprKind::Cmp(op, left, right) => {
                let (op, left, right) = op.holding(left, right, truth);
                for (one, other) in [(left, right), (right, left)] {
                    if matches!(op, CmpOp::Eq | CmpOp::Ne) && self.eval(other).is_zero() {
                        self.constrain(one, op == CmpOp::Ne)?;
                    }
                }
                if matches!(op, CmpOp::Eq | CmpOp::Ne)
                    && (self.assume_function(left, right, op == CmpOp::Eq)?
                        || self.assume_function(right, left, op == CmpOp::Eq)?)
                {
                    return Some(());
                }
                self.constrain_numbers(op, left, right)
            }
            ExprKind::Var(var) => {
                let mut value = self.variable(var);
                let zero = Interval::constant(0);
                if truth {
                    value.numbers =
                        value.numbers.and_then(|it| Some(it.assume(CmpOp::Ne, zero)?.0));
                } else {
                    value = Value { linear: value.as_number(), ..Value::number(zero) };
                }
                self.refine(var, value)
            }
            _ => Some(()),
        }
    }

    fn constrain_numbers(&mut self, op: CmpOp, left: ExprId, right: ExprId) -> Option<()> {
        let (ty, values) = (self.module.exprs.ty(left), [self.eval(left), self.eval(right)]);
        if let Some((one, other)) = values[0].as_number().zip(values[1].as_number()) {
            let known =
                if op == CmpOp::Ne { self.distance(&values[0], &values[1]) } else { Interval::TOP };
            let (distances, _) = known.assume(op, Interval::constant(0))?;
            self.state.relations.constrain(one, other, distances)?;
        }
        let (one, other) = values[0].range(ty).assume(op, values[1].range(ty))?;
        self.restrict(left, one)?;
        self.restrict(right, other)
    }

    /// Assumes that expression `id` lies in `range`, if the expression is a variable or linear in
    /// one term. Returns `None` if the state is found to be infeasible.
    fn restrict(&mut self, id: ExprId, range: Interval) -> Option<()> {
        let value = self.eval(id);
        match self.module.exprs.get(id).kind {
            ExprKind::Cast(operand) if self.range(operand).fits(self.module.exprs.ty(id)) => {
                self.restrict(operand, range)
            }
            ExprKind::Var(var) => match value.numbers.and_then(|it| it.meet(range).non_empty()) {
                Some(numbers) => self.refine(var, Value { numbers: Some(numbers), ..value }),
                None => Some(()),
            },
            _ => value.as_number().map_or(Some(()), |it| self.state.relations.restrict(it, range)),
        }
    }

    /// Replaces the value of `var` by the subset `value`, also in the relations and in the cell
    /// that the variable was loaded from. Returns `None` if the state becomes infeasible.
    fn refine(&mut self, var: VarId, mut value: Value) -> Option<()> {
        value.anchors.retain(|(anchor, _)| anchor.root != Root::Variable(var));
        if let Some((linear, numbers)) = value.as_number().zip(value.numbers) {
            self.state.relations.restrict(linear, numbers)?;
        }
        if let Some(&source) = self.state.sources.get(&var) {
            self.refine_cell(source, value.stored());
        }
        self.state.variables.insert(var, Value { linear: None, ..value });
        Some(())
    }

    fn refine_cell(&mut self, location: Location, value: Value) {
        if let Some(cell) = self.state.cell_mut(location) {
            self.has_new_orders |= cell.value.truth() != value.truth();
            cell.value = value;
        }
    }

    /// Narrows the variables and cells by the relations; `None` if no value is left for one.
    pub(crate) fn reduce(&mut self) -> Option<()> {
        for (Linear { meaning, term, .. }, range) in Vec::from_iter(self.state.relations.values()) {
            match term {
                Term::Variable(var) => {
                    if let Some(value) = self.state.variables.get_mut(&var) {
                        *value = value.within(meaning, range, self.module.vars[var.index()].ty)?;
                    }
                }
                Term::Cell(scalar) => {
                    let block = self.block(scalar.object);
                    let Some(cell) = block.cell(Offsets::exactly(scalar.offset), scalar.width())
                    else {
                        continue;
                    };
                    let value = cell.value.within(meaning, range, scalar.ty)?;
                    if value != cell.value {
                        self.refine_cell(Location::Fixed(scalar.object, scalar.offset), value);
                    }
                }
                _ => {}
            }
        }
        Some(())
    }
}

/// The result of `op` as a linear function of a term, given the linear function and the range of
/// each operand. The operation must not wrap around.
fn linear_result(
    op: BinOp,
    [one, other]: [Option<Linear>; 2],
    ranges: [Interval; 2],
) -> Option<Linear> {
    let [left, right] = ranges;
    let is_left_wider = spread_of(left) >= spread_of(right);
    match op {
        BinOp::Add if one.is_some() && (other.is_none() || is_left_wider) => Some(one?.plus(right)),
        BinOp::Add => Some(other?.plus(left)),
        BinOp::Sub => Some(one?.plus(-right)),
        BinOp::Mul if one.is_some() && (other.is_none() || is_left_wider) => {
            one?.times(right.as_constant()?)
        }
        BinOp::Mul => other?.times(left.as_constant()?),
        BinOp::Shl => one?.times(1 << right.as_constant().filter(|it| (0..32).contains(it))?),
        BinOp::Rem if left.low >= 0 && right.low > 0 => {
            Some(other?.plus(Interval::new(-right.high, -1)))
        }
        _ => None,
    }
}
