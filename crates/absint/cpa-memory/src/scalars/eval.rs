// SPDX-License-Identifier: Apache-2.0
//! Evaluation in modular arithmetic. A form is reduced into its type only where an operator needs the
//! exact value (Simon and King, *Taming the Wrapping of Integer Arithmetic*, 2007).

use cfa::{BinOp, CmpOp, ExprId, ExprKind, IntTy, PointerExpr, Scope, UnOp, VarId};
use mem_invariants::Heap;
use mem_numbers::{FAR, Form, Infeasible, Range};
use mem_values::{Class, Flags};
use numeric::Interval;

use super::floats::is_float;
use crate::state::{ObjectIndex, Operation, State, Value};

/// The maximum number of nonlinear operations and conversions whose result symbols a state
/// remembers.
const MAX_OPERATIONS: usize = 12;
/// The size beyond which only the variables of an expression are visited, since such an expression
/// may have shared parts.
const LARGE_EXPRESSION: u32 = 3000;
/// The size beyond which the sides of `?:` are not evaluated again under their conditions. That doubles
/// the work with each level of nesting.
const LARGE_CONDITIONAL: u32 = 40;
/// The largest constant divisor for which a quotient is related to its dividend, and the largest
/// alignment that is recognised in a mask.
const MAX_DIVISOR: i128 = 4096;
/// The maximum number of symbols in the linear form of a value. A longer form gets a symbol of its
/// own.
const MAX_TERMS: usize = 2;

/// Shifts `form` into the values of `ty`, if the same multiple of `2^bits` does so for its whole
/// `range`.
fn shifted_into(form: &Form, range: Interval, ty: IntTy) -> Option<Form> {
    let quadrant = |value: i128| (value - ty.min()) >> ty.bits;
    let first = quadrant(range.low);
    (first == quadrant(range.high)).then(|| form.shifted(-(first << ty.bits)))
}

/// The alignment to which an operator with a constant rounds down, as `& ~7` does to 8.
fn alignment_of(op: BinOp, mask: i128, ty: IntTy) -> Option<i128> {
    let alignment = -IntTy { signed: true, ..ty }.wrap(mask);
    let is_mask = (2..=MAX_DIVISOR).contains(&alignment) && alignment.count_ones() == 1;
    (op == BinOp::BitAnd && is_mask).then_some(alignment)
}

/// The alignment for which `excess` is the misalignment of `address`, such as 8 for `address & 7`.
/// The passes over the module write this as `(address ^ placement & 7) & 7`, since they do not know
/// the real address.
fn alignment_of_excess(heap: &Heap, address: ExprId, excess: ExprId) -> Option<i128> {
    let exprs = &heap.module().exprs;
    let operands = |id, wanted| match exprs.get(id).kind {
        ExprKind::Binary(op, left, right) if op == wanted => Some((left, right)),
        _ => None,
    };
    let (mut real, mask) = operands(excess, BinOp::BitAnd)?;
    if let Some((reference, difference)) = operands(real, BinOp::BitXor)
        && let Some((bits, _)) = operands(difference, BinOp::BitAnd)
        && exprs.converted_var(bits).is_some_and(|var| heap.tables.placements.contains(&var))
    {
        real = reference;
    }
    alignment_of(BinOp::BitAnd, !exprs.as_const(mask)?, exprs.ty(mask)).filter(|_| real == address)
}

impl State {
    pub(crate) fn read(&mut self, heap: &mut Heap, var: VarId) -> Result<Value, Infeasible> {
        let (data, is_pointer) =
            (&heap.module().vars[var.index()], heap.tables.is_pointer[var.index()]);
        let ty = data.ty;
        if data.scope == Scope::Global {
            let globals = self.declared(heap, Class::GLOBALS);
            let offset = Form::constant(Heap::offset_of_variable(var).into());
            let old_objects = self.objects.len();
            let value = self.load(heap, globals, offset, ty, is_pointer)?;
            self.narrow_by(heap, value, heap.estimates.globals.get(&var), old_objects);
            self.assume_hypothesis(heap, value, Some(var))?;
            return Ok(value);
        }
        if let Some(value) = self.local(var) {
            return Ok(self.resolved(value));
        }
        let value = self.uninitialised(heap, var);
        self.set_local(var, value);
        Ok(value)
    }

    pub(crate) fn uninitialised(&mut self, heap: &Heap, var: VarId) -> Value {
        let ty = heap.module().vars[var.index()].ty;
        if heap.tables.is_pointer[var.index()] {
            self.stray_pointer(heap, Flags::UNDEFINED, ty)
        } else {
            self.any_number(ty)
        }
    }

    pub(crate) fn assign(
        &mut self,
        heap: &mut Heap,
        var: VarId,
        value: Value,
    ) -> Result<(), Infeasible> {
        let data = &heap.module().vars[var.index()];
        let value = Value { ty: data.ty, ..value };
        if data.scope == Scope::Global {
            let globals = self.declared(heap, Class::GLOBALS);
            let offset = Form::constant(Heap::offset_of_variable(var).into());
            return self.store(heap, globals, offset, value);
        }
        self.set_local(var, value);
        Ok(())
    }

    /// Converts `value` to a form that equals it modulo `2^bits`. A pointer gives an arbitrary
    /// number, and its object becomes exposed.
    pub(crate) fn as_number(&mut self, heap: &mut Heap, value: Value) -> Form {
        let value = self.resolved(value);
        let Some(object) = value.object else { return value.form };
        self.expose(heap, object);
        self.any_number(value.ty).form
    }

    /// Exposes the classes of `object`, so that a number may from now on be an address within it. A
    /// foreign pointer exposes all objects.
    fn expose(&mut self, heap: &mut Heap, object: ObjectIndex) {
        self.publish(heap, object);
        heap.expose(self.object(object).targets);
        if self.object(object).flags.contains(Flags::FOREIGN) {
            heap.expose_all();
        }
    }

    fn number(&mut self, heap: &mut Heap, id: ExprId) -> Result<Form, Infeasible> {
        let value = self.evaluate(heap, id)?;
        Ok(self.as_number(heap, value))
    }

    /// Evaluates the expression `id` as a number, to a linear form that equals its value and not
    /// just modulo `2^bits`.
    pub(crate) fn exact_value(&mut self, heap: &mut Heap, id: ExprId) -> Result<Form, Infeasible> {
        let form = self.number(heap, id)?;
        Ok(self.exact(form, heap.module().exprs.ty(id)))
    }

    /// An arbitrary value for the expression `id`, which is not interpreted. Exposes all objects
    /// whose addresses the expression may use.
    fn opaque(&mut self, heap: &mut Heap, id: ExprId) -> Result<Value, Infeasible> {
        let (exprs, mut objects) = (&heap.module().exprs, Vec::new());
        let (ty, is_truth, vars) = (exprs.ty(id), exprs.is_truth(id), exprs.vars(id));
        for part in cfa::reachable([id], |part| exprs.operands(part)) {
            objects.extend(exprs.as_address(part).map(|(object, _)| Class::declared(object)));
        }
        for class in objects {
            let targets = heap.sets.single(class, 0);
            heap.expose(targets);
        }
        for var in vars {
            let value = self.read(heap, var)?;
            self.as_number(heap, value);
        }
        let range = if is_truth { Interval::BOOL } else { Interval::of_type(ty) };
        Ok(Value::number(self.numbers.any_in(range), ty))
    }

    pub(crate) fn is_large(heap: &Heap, id: ExprId) -> bool {
        heap.tables.tree_sizes[id.index()] > LARGE_EXPRESSION
    }

    pub(crate) fn evaluate(&mut self, heap: &mut Heap, id: ExprId) -> Result<Value, Infeasible> {
        let id = heap.tables.unplaced[id.index()];
        let cfa::Expr { kind, ty } = heap.module().exprs.get(id).clone();
        let form = match kind {
            ExprKind::Const(value) => return Ok(Value::constant(value, ty)),
            ExprKind::Var(var) => return self.read(heap, var),
            _ if Self::is_large(heap, id) => return self.opaque(heap, id),
            ExprKind::Pointer(pointer) => return self.pointer_operator(heap, pointer, ty),
            ExprKind::Unary(UnOp::Neg, operand) => self.number(heap, operand)?.negated(),
            ExprKind::Unary(UnOp::BitNot, operand) => {
                self.number(heap, operand)?.negated().shifted(-1)
            }
            ExprKind::Cast(operand) => {
                let value = self.evaluate(heap, operand)?;
                return Ok(self.converted(heap, value, ty));
            }
            ExprKind::Binary(..) if is_float(heap, id) => self.floating_point(heap, id)?,
            ExprKind::Binary(op, left, right) => {
                let alignment = alignment_of_excess(heap, left, right).filter(|_| op == BinOp::Sub);
                let left = self.evaluate(heap, left)?;
                if let Some(aligned) = alignment.and_then(|it| self.aligned_down(heap, left, it)) {
                    return Ok(aligned);
                }
                let right = self.evaluate(heap, right)?;
                return Ok(self.binary(heap, op, left, right));
            }
            ExprKind::Cmp(..) | ExprKind::Not(_) | ExprKind::And(..) | ExprKind::Or(..) => {
                match self.truth(heap, id)? {
                    Some(truth) => Form::constant(truth.into()),
                    None => self.numbers.any_in(Interval::BOOL),
                }
            }
            ExprKind::Ite(cond, yes, no) => {
                if let Some(truth) = self.truth(heap, cond)? {
                    return self.evaluate(heap, if truth { yes } else { no });
                }
                let values = [self.evaluate(heap, yes)?, self.evaluate(heap, no)?];
                if values.iter().any(|value| value.object.is_some())
                    || heap.tables.tree_sizes[id.index()] > LARGE_CONDITIONAL
                {
                    return self.either(heap, values, ty);
                }
                let ranges = [(true, yes), (false, no)].map(|(truth, side)| {
                    let mut state = self.clone();
                    state.assume(heap, cond, truth).ok()?;
                    let value = state.number(heap, side).ok()?;
                    Some(state.numbers.range(&value).wrapped(ty))
                });
                let range = ranges.into_iter().flatten().reduce(|one, other| one.join(&other));
                self.numbers.any(range.ok_or(Infeasible)?)
            }
            _ if heap.tables.is_arithmetic[id.index()] => self.floating_point(heap, id)?,
            _ => return self.opaque(heap, id),
        };
        Ok(Value::number(self.simplified(form, ty), ty))
    }

    /// A value that may be either of the two `values`.
    fn either(
        &mut self,
        heap: &mut Heap,
        values: [Value; 2],
        ty: IntTy,
    ) -> Result<Value, Infeasible> {
        for object in values.iter().filter_map(|value| value.object) {
            self.publish(heap, object);
        }
        let [one, other] = values.map(|value| self.abstracted(heap, &value));
        let both = one.join(&other, &mut heap.sets);
        self.instance(heap, both, ty, values.iter().any(|value| value.object.is_some()))
    }

    pub(crate) fn converted(&mut self, heap: &mut Heap, value: Value, ty: IntTy) -> Value {
        if value.ty.bits == ty.bits {
            return Value { ty, ..value };
        }
        let mut form = self.as_number(heap, value);
        if value.ty.bits < ty.bits {
            form = self.exact(form, value.ty);
        }
        Value::number(self.simplified(form, ty), ty)
    }

    fn pointer_operator(
        &mut self,
        heap: &mut Heap,
        pointer: PointerExpr,
        ty: IntTy,
    ) -> Result<Value, Infeasible> {
        Ok(match pointer {
            PointerExpr::Address(object, offset) => {
                let object = self.declared(heap, Class::declared(object));
                Value::pointer(object, Form::constant(offset.into()), ty)
            }
            PointerExpr::Offset { base, index, scale } => {
                let is_subscript = scale > 0 && heap.module().exprs.as_const(index).is_none();
                let is_step = scale > 1
                    && heap
                        .module()
                        .exprs
                        .converted_var(base)
                        .is_some_and(|var| heap.tables.cursors.contains(&var));
                let (base, index) = (self.evaluate(heap, base)?, self.number(heap, index)?);
                if is_subscript || is_step && base.form == Form::ZERO {
                    self.note_subscript(heap, base, scale.into());
                }
                let index = self.exact(index, heap.signed_word());
                self.wrapping_add(heap, base, index, scale)
            }
            PointerExpr::Distance(left, right) => {
                let (left, right) = (self.evaluate(heap, left)?, self.evaluate(heap, right)?);
                let (left, right) = (self.resolved(left), self.resolved(right));
                let distance = match (left.object, right.object) {
                    (Some(one), Some(other)) => self.distance(heap, [left, right], [one, other]),
                    // The distance from a null pointer is an address.
                    _ => self.as_number(heap, left).minus(&self.as_number(heap, right)),
                };
                match distance {
                    Some(distance) => Value::number(self.simplified(distance, ty), ty),
                    None => self.any_number(ty),
                }
            }
            PointerExpr::Expose(pointer) => {
                let pointer = self.evaluate(heap, pointer)?;
                if let Some(object) = pointer.object {
                    self.expose(heap, object);
                    if !self.object(object).targets.is_empty()
                        || self.object(object).flags.contains(Flags::FOREIGN)
                    {
                        heap.note_conversion();
                    }
                }
                Value { ty, ..pointer }
            }
        })
    }

    /// A form over a fresh symbol that stands for an arbitrary multiple of `stride`.
    pub(super) fn any_distance(&mut self, stride: i128) -> Form {
        let steps = self.numbers.any_in(Interval::new(-FAR, FAR));
        steps.times(stride).unwrap_or(steps)
    }

    /// A pointer or a number plus some bytes.
    pub(crate) fn displaced(&mut self, pointer: Value, bytes: Form) -> Value {
        let sum = pointer.form.plus(1, &bytes);
        let Some(object) = pointer.object else {
            let form = match sum {
                Some(sum) => self.simplified(sum, pointer.ty),
                None => self.any_number(pointer.ty).form,
            };
            return Value { form, ..pointer };
        };
        let form = match sum {
            Some(sum) if sum.terms().len() <= MAX_TERMS => sum,
            Some(sum) => self.named(&sum),
            None => self.any_distance(1),
        };
        let is_moved =
            bytes != Form::ZERO && self.object(object).flags.intersects(Flags::NO_OBJECT);
        Value { form, is_displaced: pointer.is_displaced || is_moved, ..pointer }
    }

    /// Shortens `form` to an equal form with one symbol, which constraints tie to the original
    /// terms.
    fn named(&mut self, form: &Form) -> Form {
        let stride = form.content();
        let multiples = form.linear().divided(stride).expect("the content divides");
        let name =
            self.remembered(Some(BinOp::Add), IntTy::INT, [multiples, Form::ZERO], |state| {
                let name = state.numbers.any_in(state.numbers.bounds(&multiples));
                state.numbers.learn(name.minus(&multiples), Interval::constant(0));
                name
            });
        Form::constant(form.constant).plus(stride, &name).unwrap_or(*form)
    }

    fn binary(&mut self, heap: &mut Heap, op: BinOp, left: Value, right: Value) -> Value {
        let (ty, left, right) = (left.ty, self.resolved(left), self.resolved(right));
        let signed = IntTy { signed: true, ..ty };
        let displacement = match (op, left.object, right.object) {
            (BinOp::Add, Some(_), None) => Some((left, self.exact(right.form, signed))),
            (BinOp::Add, None, Some(_)) => Some((right, self.exact(left.form, signed))),
            (BinOp::Sub, Some(_), None) => Some((left, self.exact(right.form, signed).negated())),
            (BinOp::Sub, Some(one), Some(other)) => {
                if let Some(distance) = self.distance(heap, [left, right], [one, other]) {
                    return Value::number(self.simplified(distance, ty), ty);
                }
                None
            }
            _ => None,
        };
        if let Some((address, bytes)) = displacement {
            let sum = self.displaced(address, bytes);
            // A larger number may be the distance to another object.
            if bytes.as_constant().is_some() && self.is_near(heap, &sum)
                || self.is_within_object(&sum)
            {
                return sum;
            }
        }
        for (address, mask) in [(left, right), (right, left)] {
            if let Some(alignment) = mask.as_constant().and_then(|mask| alignment_of(op, mask, ty))
                && let Some(aligned) = self.aligned_down(heap, address, alignment)
            {
                return aligned;
            }
        }
        let (a, b) = (self.as_number(heap, left), self.as_number(heap, right));
        Value::number(self.arithmetic(op, ty, a, b), ty)
    }

    /// A form that equals `a op b` modulo `2^bits` of `ty`.
    pub(crate) fn arithmetic(&mut self, op: BinOp, ty: IntTy, a: Form, b: Form) -> Form {
        let (a, b) = (self.numbers.folded(&a), self.numbers.folded(&b));
        let signed = IntTy { signed: true, ..ty };
        let [x, y] = [a, b].map(|form| form.as_constant().map(|value| signed.wrap(value)));
        let (small_a, small_b) = (x.map_or(a, Form::constant), y.map_or(b, Form::constant));
        let linear = match (op, x, y) {
            (BinOp::Add, ..) => small_a.plus(1, &small_b),
            (BinOp::Sub, ..) => small_a.minus(&small_b),
            (BinOp::Mul, _, Some(factor)) => a.times(factor),
            (BinOp::Mul, Some(factor), _) => b.times(factor),
            (BinOp::Shl, _, Some(count)) if (0..ty.bits.into()).contains(&count) => {
                a.times(1 << count)
            }
            _ => None,
        };
        if let Some(form) = linear {
            return self.simplified(form, ty);
        }
        let mut operands = [self.exact(a, ty), self.exact(b, ty)];
        for (number, mask) in [(operands[0], y), (operands[1], x)] {
            if let Some(alignment) = mask.and_then(|mask| alignment_of(op, mask, ty))
                && let Some(rounded) = self.rounded_down(number, alignment)
            {
                return rounded;
            }
        }
        if op == BinOp::Mul {
            operands.sort_unstable();
        }
        self.remembered(Some(op), ty, operands, |state| state.nonlinear(op, ty, operands))
    }

    /// A form for `number` rounded down to a multiple of `alignment`, a power of two. `None` if the
    /// form would be too large.
    pub(crate) fn rounded_down(&mut self, number: Form, alignment: i128) -> Option<Form> {
        if number.content() % alignment == 0 {
            return Some(number.shifted(-number.constant.rem_euclid(alignment)));
        }
        // No real subtraction of a constant is remembered.
        let operands = [number, Form::constant(alignment)];
        let multiples = self.remembered(Some(BinOp::Sub), IntTy::INT, operands, |state| {
            let Interval { low, high } = state.numbers.bounds(&number);
            let multiples = Interval::new(low.div_euclid(alignment), high.div_euclid(alignment));
            let multiples = state.numbers.any_in(multiples);
            state
                .numbers
                .learn(number.plus(-alignment, &multiples), Interval::new(0, alignment - 1));
            multiples
        });
        multiples.times(alignment)
    }

    /// A form that equals `form` modulo `2^bits` of `ty` and has few terms and a moderate range.
    /// May introduce a new symbol.
    pub(crate) fn simplified(&mut self, form: Form, ty: IntTy) -> Form {
        if let Some(value) = form.as_constant() {
            return Form::constant(ty.wrap(value));
        }
        let range = self.numbers.interval(&form);
        if range.abs().high > FAR {
            return self.exact(form, ty);
        }
        let form =
            if range.fits(ty) { form } else { shifted_into(&form, range, ty).unwrap_or(form) };
        if form.terms().len() > MAX_TERMS { self.named(&form) } else { form }
    }

    /// A form that equals the value of `form` after wrap-around into `ty`.
    pub(crate) fn exact(&mut self, form: Form, ty: IntTy) -> Form {
        let reduced = self.reduced(form, ty);
        if !reduced.has_same_terms(&form) {
            // What is learnt about the new symbol then also holds for the variables.
            let (range, is_multiple) = (self.numbers.interval(&form), form.content() > 1);
            self.visit_values(|value| {
                // The new symbol would hide that a value is a multiple of another.
                let is_better = is_multiple && range.fits(value.ty);
                if value.object.is_none()
                    && value.ty.bits == ty.bits
                    && value.form == form
                    && !is_better
                {
                    value.form = reduced;
                }
            });
        }
        reduced
    }

    /// A form that equals the value of `form` after wrap-around into `ty`. Unlike [`Self::exact`],
    /// leaves the forms of all variables and cells unchanged.
    pub(crate) fn reduced(&mut self, form: Form, ty: IntTy) -> Form {
        if let Some(value) = form.as_constant() {
            return Form::constant(ty.wrap(value));
        }
        let bounds = self.numbers.bounds_within(&form, Interval::of_type(ty));
        if let Some(shifted) = shifted_into(&form, bounds, ty) {
            return shifted;
        }
        self.remembered(None, ty, [form, Form::ZERO], |state| {
            let range = state.numbers.range_with(&form, bounds).wrapped(ty);
            // A size such as `count * sizeof *table` remains a number of whole words.
            let word = i128::from(ty.bits / 8);
            let reduced = if !ty.signed
                && word >= 4
                && form.content() % word == 0
                && form.constant % word == 0
            {
                let Interval { low, high } = range.interval;
                let words =
                    state.numbers.any_in(Interval::new((low + word - 1) / word, high / word));
                words.times(word).expect("the factor is small")
            } else {
                state.numbers.any(range)
            };
            if bounds.low >= 0 {
                // Truncation does not increase a number.
                state.numbers.learn(form.minus(&reduced), Interval::NATURAL);
            } else if bounds.high <= ty.max() {
                state.numbers.learn(reduced.minus(&form), Interval::NATURAL);
            }
            reduced
        })
    }

    /// The result of an operation. Calls `compute` unless the state remembers a result for the same
    /// operands.
    fn remembered(
        &mut self,
        op: Option<BinOp>,
        ty: IntTy,
        operands: [Form; 2],
        compute: impl FnOnce(&mut Self) -> Form,
    ) -> Form {
        let is_same =
            |known: &&Operation| (known.op, known.ty) == (op, ty) && known.operands == operands;
        if let Some(known) = self.operations.iter().find(is_same) {
            return known.result;
        }
        let result = compute(self);
        if result.as_constant().is_none() {
            if self.operations.len() >= MAX_OPERATIONS {
                self.operations.remove(0);
            }
            self.operations.push(Operation { op, ty, operands, result });
        }
        result
    }

    /// A form for the result of the nonlinear operation `a op b`, whose operands must already lie
    /// in `ty`. Adds linear constraints that relate the result to the operands.
    fn nonlinear(&mut self, op: BinOp, ty: IntTy, [a, b]: [Form; 2]) -> Form {
        let limits = Interval::of_type(ty);
        let [left, right] = [&a, &b].map(|form| self.numbers.range(form));
        let [x, y] = [left, right].map(|it| it.interval.meet(limits).non_empty().unwrap_or(limits));
        let divisor = match (op, y.as_constant()) {
            (BinOp::Div | BinOp::Rem, Some(divisor @ 1..)) => Some(divisor),
            (BinOp::Shr, Some(count)) if (0..ty.bits.into()).contains(&count) => Some(1 << count),
            _ => None,
        };
        if let Some(quotient) = divisor.and_then(|divisor| a.divided(divisor)) {
            return if op == BinOp::Rem { Form::ZERO } else { quotient };
        }
        // The assumption is known to hold. It gives the index of a ring buffer its landmark.
        if let (BinOp::Rem, Some(divisor)) = (op, divisor)
            && x.low >= 0
            && x.high < divisor
            && self.numbers.assume(&a.shifted(1 - divisor)).is_ok()
        {
            return a;
        }
        let keeps = |own: &Range, range: Interval, mask: Interval| {
            op == BinOp::BitAnd
                && range.low >= 0
                && mask.as_constant().is_some_and(|mask| own.mask & !(mask as u64) == 0)
        };
        if keeps(&left, x, y) {
            return a;
        }
        if keeps(&right, y, x) {
            return b;
        }
        let is_product = matches!(op, BinOp::Mul | BinOp::MulOverflows) && x.low >= 0 && y.low >= 0;
        let dividend = is_product.then(|| self.dividend_above([&a, &b], limits)).flatten();
        let interval = match x.binary(op, ty, y) {
            _ if dividend.is_some() && op == BinOp::MulOverflows => return Form::ZERO,
            _ if let Some(dividend) = dividend => {
                let most = Interval::at_most(self.numbers.bounds(&dividend).high);
                (x * y).meet(most).non_empty().unwrap_or(limits)
            }
            Ok(interval) => interval,
            // Where such a division is defined, it does not enlarge its dividend.
            Err(_)
                if matches!(op, BinOp::Div | BinOp::Rem)
                    && right.excludes_zero
                    && x.low > ty.min() =>
            {
                Interval::new(-x.abs().high, x.abs().high).meet(limits)
            }
            Err(_) => limits,
        };
        let mask = match op {
            BinOp::BitAnd => left.mask & right.mask,
            BinOp::BitOr | BinOp::BitXor => left.mask | right.mask,
            BinOp::Shr if ty.bits <= 64 && x.low >= 0 && divisor.is_some() => left.mask >> y.low,
            _ => u64::MAX,
        };
        let mut range = Range::new(interval);
        if ty.bits <= 64 && i128::from(mask) < limits.high {
            let within = interval.meet(Interval::new(0, mask.into()));
            range = Range::new(within.non_empty().unwrap_or(interval));
        }
        range.mask &= mask;
        range.excludes_zero |= op == BinOp::BitOr && (left.excludes_zero || right.excludes_zero);
        let result = self.numbers.any(range);
        let mut at_most = |bound: &Form, slack| {
            if bound.as_constant().is_none() && result.as_constant().is_none() {
                self.numbers.learn(bound.minus(&result), Interval::at_least(slack));
            }
        };
        match op {
            BinOp::Rem if x.low >= 0 && y.low > 0 => {
                at_most(&a, 0);
                at_most(&b, 1);
            }
            // The relation below shows only over the integers that halving shrinks a number.
            BinOp::Div | BinOp::Shr if x.low > 0 && divisor == Some(2) && a.terms().len() > 1 => {
                at_most(&a, 1)
            }
            BinOp::Mul if let Some(dividend) = dividend => at_most(&dividend, 0),
            BinOp::Mul if (x * y).fits(ty) => self.relate_product([&a, &b], &result),
            BinOp::Div if x.low >= 0 && y.low > 0 && divisor.is_none() => at_most(&a, 0),
            BinOp::BitAnd if x.as_constant().is_none() && y.as_constant().is_none() => {
                for (operand, _) in [(&a, x), (&b, y)].into_iter().filter(|it| it.1.low >= 0) {
                    at_most(operand, 0);
                }
            }
            // The first step of `index = (index + 1) & (size - 1)` has a constant on the left.
            BinOp::BitAnd if y.low >= 0 && b.constant == -1 => at_most(&b, 0),
            _ => {}
        }
        self.relate_division(Operation { op: Some(op), ty, operands: [a, b], result });
        if let Some(divisor) = divisor.filter(|&divisor| op != BinOp::Rem && divisor <= MAX_DIVISOR)
        {
            let least = if op == BinOp::Shr || x.low >= 0 { 0 } else { 1 - divisor };
            self.numbers.learn(a.plus(-divisor, &result), Interval::new(least, divisor - 1));
        }
        result
    }

    /// Whether an expression is non-zero, if that is known.
    pub(crate) fn truth(
        &mut self,
        heap: &mut Heap,
        id: ExprId,
    ) -> Result<Option<bool>, Infeasible> {
        Ok(match heap.module().exprs.get(id).kind {
            _ if Self::is_large(heap, id) => self.opaque(heap, id).map(|_| None)?,
            ExprKind::Not(operand) => self.truth(heap, operand)?.map(|truth| !truth),
            ref kind @ (ExprKind::And(left, right) | ExprKind::Or(left, right)) => {
                let absorbing = matches!(kind, ExprKind::Or(..));
                match self.truth(heap, left)? {
                    Some(left) if left == absorbing => Some(left),
                    left => {
                        self.truth(heap, right)?.filter(|&it| it == absorbing || left.is_some())
                    }
                }
            }
            ExprKind::Cmp(op, left, right) => self.truth_of_comparison(heap, op, left, right)?,
            _ => {
                let value = self.evaluate(heap, id)?;
                self.compare(heap, CmpOp::Ne, value, Value::constant(0, value.ty))
            }
        })
    }
}
