// SPDX-License-Identifier: Apache-2.0
//! Evaluation in modular arithmetic. A form is reduced into its type only where an operator needs
//! the exact value (Simon and King, *Taming the Wrapping of Integer Arithmetic*, 2007).

use std::ops::RangeInclusive;
use std::sync::Arc;

use cfa::{BinOp, CmpOp, ExprId, ExprKind, IntTy, PointerExpr, UnOp};
use cpa_core::evaluator::{Evaluator, Intervals};
use numeric::{Interval, ValueInterval};
use rustc_hash::FxHashMap;

use crate::bits::Bits;
use crate::context::Context;
use crate::form::Form;
use crate::state::{Operation, State};
use crate::value::{Base, Flags, Object, Value};

/// The maximum number of symbols in the linear form of a value.
pub(crate) const MAX_TERMS: usize = 3;
const MAX_COEFFICIENT: i32 = 1 << 24;
/// The maximum number of nonlinear operations from one loop iteration whose result symbols a state
/// remembers.
const MAX_OPERATIONS: usize = 12;
/// The tree size from which the value of an expression is memoised, and its conditions do not split
/// states.
pub(crate) const LARGE_EXPRESSION: u32 = 200;
/// The greatest difference between `a` and `b` for which the products `a * c` and `b * c` are
/// related.
const MAX_GAP: i128 = 16;

/// The numbers `k` for which `range` meets quadrant `k`: the values of `ty` shifted by
/// `k * 2^bits`.
pub(crate) fn quadrants(range: Interval, ty: IntTy) -> Option<RangeInclusive<i128>> {
    let quadrant = |value: i128| (value.abs() < 1 << 80).then(|| (value - ty.min()) >> ty.bits);
    Some(quadrant(range.low)?..=quadrant(range.high)?)
}

/// Shifts `form` into the values of `ty`, if the same multiple of `2^bits` does so for its whole
/// `range`.
fn shifted_into(form: &Form, range: Interval, ty: IntTy) -> Option<Form> {
    let (first, last) = quadrants(range, ty)?.into_inner();
    (first == last).then(|| form.shifted(-(first << ty.bits)))
}

/// The power of two modulo which a form is constant, also after its reduction into a type.
pub(crate) fn preserved_stride(form: &Form, ty: IntTy) -> i128 {
    1 << form.content().trailing_zeros().min(8).min(ty.bits - 1)
}

type Memo = FxHashMap<ExprId, Value>;

impl State {
    pub(crate) fn evaluate(&mut self, context: &Context, id: ExprId) -> Value {
        self.value(context, id, &mut Memo::default())
    }

    /// Evaluates the expression `id` to a linear form that equals its value, not just modulo
    /// `2^bits`. A pointer gives an arbitrary number, and its object is exposed.
    pub(crate) fn exact_value(&mut self, context: &Context, id: ExprId) -> Form {
        let value = self.evaluate(context, id);
        let form = self.as_number(context, value);
        self.exact(context, form, value.ty)
    }

    fn value(&mut self, context: &Context, id: ExprId, memo: &mut Memo) -> Value {
        if context.tables.tree_sizes[id.index()] < LARGE_EXPRESSION {
            return self.operator(context, id, memo);
        }
        if !memo.contains_key(&id) {
            let value = self.operator(context, id, memo);
            memo.insert(id, value);
        }
        memo[&id]
    }

    fn number(&mut self, context: &Context, id: ExprId, memo: &mut Memo) -> Form {
        let value = self.value(context, id, memo);
        self.as_number(context, value)
    }

    fn operator(&mut self, context: &Context, id: ExprId, memo: &mut Memo) -> Value {
        context.charge(1);
        let exprs = &context.module().exprs;
        let (expr, ty) = (exprs.get(id), exprs.ty(id));
        let form = match expr.kind {
            ExprKind::Const(value) => return Value::constant(value, ty),
            ExprKind::Var(var) => return self.read(context, var),
            ExprKind::Pointer(ref pointer) => {
                return self.pointer_operator(context, pointer, ty, memo);
            }
            ExprKind::Unary(UnOp::Neg, operand) => self.number(context, operand, memo).negated(),
            ExprKind::Unary(UnOp::BitNot, operand) => {
                self.number(context, operand, memo).negated().shifted(-1)
            }
            ExprKind::Cast(operand) => {
                let value = self.value(context, operand, memo);
                return self.converted(context, value, ty);
            }
            ExprKind::Binary(op, left, right) => {
                let (left, right) =
                    (self.value(context, left, memo), self.value(context, right, memo));
                let is_packed = self.packs(context, id);
                return Value { is_packed, ..self.binary(context, op, left, right) };
            }
            ExprKind::Cmp(op, left, right) => {
                let (left, right) =
                    (self.value(context, left, memo), self.value(context, right, memo));
                let truth = self.compare(context, op, left, right);
                self.truth_value(context, truth)
            }
            ExprKind::Not(operand) => {
                let truth = self.truth(context, operand, memo);
                self.truth_value(context, truth.map(|truth| !truth))
            }
            ExprKind::And(left, right) | ExprKind::Or(left, right) => {
                let absorbing = matches!(expr.kind, ExprKind::Or(..));
                let truth = match self.truth(context, left, memo) {
                    Some(left) if left == absorbing => Some(left),
                    left => self
                        .truth(context, right, memo)
                        .filter(|&it| it == absorbing || left.is_some()),
                };
                self.truth_value(context, truth)
            }
            ExprKind::Ite(cond, yes, no) => {
                if let Some(truth) = self.truth(context, cond, memo) {
                    return self.value(context, if truth { yes } else { no }, memo);
                }
                let (yes, no) = (self.value(context, yes, memo), self.value(context, no, memo));
                let hull = self.hull(context, &yes).join(&self.hull(context, &no));
                return self.instance(context, &hull, ty);
            }
            _ => self.floating_point(context, id),
        };
        Value::number(self.simplified(context, form, ty), ty)
    }

    /// Whether an expression sets or clears some bits of a word and keeps the others.
    fn packs(&self, context: &Context, id: ExprId) -> bool {
        let exprs = &context.module().exprs;
        match exprs.get(id).kind {
            ExprKind::Binary(BinOp::BitOr, left, right) => {
                let is_masked = matches!(exprs.get(left).kind, ExprKind::Binary(BinOp::BitAnd, kept, mask)
                    if exprs.as_const(mask).is_some() && exprs.converted_var(kept).is_some());
                is_masked || exprs.as_const(right).is_some() || self.packs(context, left)
            }
            ExprKind::Binary(BinOp::BitAnd, _, mask) => exprs.as_const(mask).is_some_and(|mask| {
                let mask = IntTy { signed: false, ..exprs.ty(id) }.wrap(mask);
                mask.count_ones() > exprs.ty(id).bits / 2
            }),
            ExprKind::Cast(operand) => self.packs(context, operand),
            _ => false,
        }
    }

    pub(crate) fn converted(&mut self, context: &Context, value: Value, ty: IntTy) -> Value {
        if value.ty.bits == ty.bits && value.base != Base::None {
            return Value { ty, ..value };
        }
        let mut form = self.as_number(context, value);
        if value.ty.bits < ty.bits {
            form = self.exact(context, form, value.ty);
        }
        Value {
            is_packed: value.is_packed,
            ..Value::number(self.simplified(context, form, ty), ty)
        }
    }

    fn truth(&mut self, context: &Context, id: ExprId, memo: &mut Memo) -> Option<bool> {
        let value = self.value(context, id, memo);
        self.compare(context, CmpOp::Ne, value, Value::constant(0, value.ty))
    }

    fn truth_value(&mut self, context: &Context, truth: Option<bool>) -> Form {
        self.unknown(
            context,
            truth.map_or(Interval::BOOL, |truth| Interval::constant(truth.into())),
        )
    }

    /// Evaluates the floating-point expression `id` in interval arithmetic. Returns a constant or a
    /// fresh symbol for the bits of the result.
    fn floating_point(&mut self, context: &Context, id: ExprId) -> Form {
        let exprs = &context.module().exprs;
        let mut range = Interval::of_type(exprs.ty(id));
        if context.tables.is_arithmetic[id.index()] {
            let bounds = |var, ty| {
                let value = self.read(context, var);
                let form = self.as_number(context, value);
                ValueInterval::Int(self.constraints.interval(&form).wrap(ty))
            };
            range = Intervals(bounds).evaluate(exprs, id).integers();
        } else {
            // The operands may expose addresses.
            for operand in exprs.operands(id) {
                self.exact_value(context, operand);
            }
        }
        self.unknown(context, range)
    }

    fn pointer_operator(
        &mut self,
        context: &Context,
        pointer: &PointerExpr,
        ty: IntTy,
        memo: &mut Memo,
    ) -> Value {
        match *pointer {
            PointerExpr::Address(object, offset) => Value::pointer(
                Base::Declared(Object::declared(object)),
                Form::constant(offset.into()),
                ty,
            ),
            PointerExpr::Offset { base, index, scale } => {
                let (base, index) =
                    (self.value(context, base, memo), self.number(context, index, memo));
                let bytes = self.signed(index, ty).times(scale.into());
                self.displaced(context, base, bytes)
            }
            PointerExpr::Distance(left, right) => {
                let (left, right) =
                    (self.value(context, left, memo), self.value(context, right, memo));
                self.binary(context, BinOp::Sub, Value { ty, ..left }, Value { ty, ..right })
            }
            PointerExpr::Expose(pointer) => Value { ty, ..self.value(context, pointer, memo) },
        }
    }

    /// Shifts `form` by a multiple of `2^bits` into the signed range of `ty`. Returns `form`
    /// unchanged if no single shift does so for all its values.
    fn signed(&self, form: Form, ty: IntTy) -> Form {
        shifted_into(&form, self.constraints.interval(&form), IntTy { signed: true, ..ty })
            .unwrap_or(form)
    }

    /// A pointer or number plus some bytes, which are arbitrary if `None`.
    pub(crate) fn displaced(
        &mut self,
        context: &Context,
        pointer: Value,
        bytes: Option<Form>,
    ) -> Value {
        let ty = pointer.form_type();
        let form = match bytes.and_then(|bytes| pointer.form.plus(1, &bytes)) {
            Some(sum) => self.simplified(context, sum, ty),
            None => self.any_number(context, ty).form,
        };
        let moves_null = bytes != Some(Form::ZERO) && self.flags(&pointer).contains(Flags::NULL);
        Value { form, is_displaced: pointer.is_displaced || moves_null, ..pointer }
    }

    /// The flags of a symbolic base; other values have none.
    pub(crate) fn flags(&self, value: &Value) -> Flags {
        match value.base {
            Base::Symbol(base) => self.referents.get(base).expect("a base is live").pointee.flags,
            _ => Flags::empty(),
        }
    }

    /// Whether `bytes`, which is added to `address`, may be the distance from the address to
    /// another object. Computing such a distance exposes both objects. A test may have bounded the
    /// distance since, so only a sum within the original object certainly belongs to that object.
    fn may_change_object(&self, context: &Context, address: &Value, bytes: &Form) -> bool {
        let referent = self.referent(context, address);
        let targets = &referent.pointee.targets;
        if targets.is_all || !targets.intersects(&self.exposed) {
            return false;
        }
        let is_within = |offset: Form| {
            self.constraints.entails(&offset.negated())
                && self.constraints.is_at_most(&offset.shifted(1), &referent.size)
        };
        let has_other = self.exposed.is_all || self.exposed.objects().len() > 1;
        has_other && !address.form.plus(1, bytes).is_some_and(is_within)
    }

    fn binary(&mut self, context: &Context, op: BinOp, left: Value, right: Value) -> Value {
        let ty = left.ty;
        let displacement = match (op, left.base, right.base) {
            (_, Base::None, Base::None) => None,
            (BinOp::Add, _, Base::None) => Some((left, self.signed(right.form, ty))),
            (BinOp::Add, Base::None, _) => Some((right, self.signed(left.form, ty))),
            (BinOp::Sub, _, Base::None) => Some((left, self.signed(right.form, ty).negated())),
            (BinOp::Sub, ..) if self.have_same_object(context, &left, &right) => {
                let form = self.arithmetic(context, op, ty, left.form, right.form);
                return Value::number(form, ty);
            }
            _ => None,
        };
        if let Some((address, bytes)) = displacement
            && !self.may_change_object(context, &address, &bytes)
        {
            return self.displaced(context, address, Some(bytes));
        }
        let (a, b) = (self.as_number(context, left), self.as_number(context, right));
        Value::number(self.arithmetic(context, op, ty, a, b), ty)
    }

    pub(crate) fn arithmetic(
        &mut self,
        context: &Context,
        op: BinOp,
        ty: IntTy,
        a: Form,
        b: Form,
    ) -> Form {
        let signed = IntTy { signed: true, ..ty };
        let [x, y] = [&a, &b].map(|form| self.constraints.interval(form).as_constant());
        let small =
            |form: Form| form.as_constant().map_or(form, |it| Form::constant(signed.wrap(it)));
        let linear = match (op, x.map(|x| signed.wrap(x)), y.map(|y| signed.wrap(y))) {
            (BinOp::Add, ..) => small(a).plus(1, &small(b)),
            (BinOp::Sub, ..) => small(a).minus(&small(b)),
            (BinOp::Mul, _, Some(factor)) => a.times(factor),
            (BinOp::Mul, Some(factor), _) => b.times(factor),
            (BinOp::Shl, _, Some(count)) if (0..ty.bits.into()).contains(&count) => {
                a.times(1 << count)
            }
            _ => None,
        };
        if let Some(form) = linear {
            return self.simplified(context, form, ty);
        }
        let mut operands = [a, b].map(|form| self.exact(context, form, ty));
        if op == BinOp::Mul {
            operands.sort();
        }
        self.nonlinear(context, op, ty, operands)
    }

    /// A form that equals `form` modulo `2^bits` of `ty` and has few terms and small numbers. May
    /// introduce a new symbol.
    pub(crate) fn simplified(&mut self, context: &Context, form: Form, ty: IntTy) -> Form {
        if let Some(value) = form.as_constant() {
            return Form::constant(ty.wrap(value));
        }
        if form.constant.abs() > 1 << 70
            || form.terms().iter().any(|term| term.1.abs() > MAX_COEFFICIENT)
        {
            return self.reduced(context, form, self.constraints.interval(&form), ty);
        }
        if form.terms().len() > MAX_TERMS {
            // A name for the sum, which relations tie to its terms.
            let name = self.unknown(context, self.constraints.bounds(&form));
            self.learn(name.minus(&form), Interval::constant(0));
            return name;
        }
        let range = self.constraints.interval(&form);
        if range.fits(ty) { form } else { shifted_into(&form, range, ty).unwrap_or(form) }
    }

    /// A form that equals the value of `form` after wrap-around into `ty`.
    pub(crate) fn exact(&mut self, context: &Context, form: Form, ty: IntTy) -> Form {
        let range = self.constraints.bounds_within(&form, Interval::of_type(ty));
        shifted_into(&form, range, ty).unwrap_or_else(|| self.reduced(context, form, range, ty))
    }

    /// Introduces a symbol for the value of `form`, which lies in `range`, after wrap-around into
    /// `ty`. Returns a form over that symbol, which also replaces `form` in the local variables.
    fn reduced(&mut self, context: &Context, form: Form, range: Interval, ty: IntTy) -> Form {
        let stride = preserved_stride(&form, ty);
        let residue = form.constant.rem_euclid(stride);
        let Interval { low, high } = range.wrap(ty) - Interval::constant(residue);
        let indices = Interval::new(num_integer::div_ceil(low, stride), high.div_euclid(stride));
        let index = self.named(
            context,
            None,
            ty,
            [form, Form::ZERO],
            indices.non_empty().unwrap_or(Interval::BOOL),
        );
        let bits = self.constraints.bits(&form).truncated(ty);
        self.constraints.assume_bits(
            &index,
            bits.binary(BinOp::Shr, Bits::constant(stride.trailing_zeros().into())),
        );
        let result = Form::constant(residue).plus(stride, &index).expect("the numbers are small");
        if range.low >= 0 {
            // Truncation does not increase a number.
            self.learn(form.minus(&result), Interval::NATURAL);
        }
        let is_equal = |value: &Value| value.form == form && value.form_type() == ty;
        if self.frame().iter().any(|entry| is_equal(&entry.1)) {
            let equal =
                self.frame_mut().entries_mut().iter_mut().filter(|entry| is_equal(&entry.1));
            equal.for_each(|entry| entry.1.form = result);
        }
        result
    }

    /// A form for the result of `op` on `operands`, which lies in `range`. Reuses the symbol of an
    /// identical earlier operation, or else creates and remembers one.
    fn named(
        &mut self,
        context: &Context,
        op: Option<BinOp>,
        ty: IntTy,
        operands: [Form; 2],
        range: Interval,
    ) -> Form {
        let is_same = |it: &&Operation| it.op == op && it.ty == ty && it.operands == operands;
        if let Some(result) = self.operations.iter().find(is_same).map(|it| it.result) {
            self.learn(Some(result), range);
            return result;
        }
        let result = self.unknown(context, range);
        if result.as_constant().is_none() {
            // Those of an enclosing loop's invariant stay, so that the iteration preserves it.
            let (pinned, operations) = (context.pinned.get(), Arc::make_mut(&mut self.operations));
            let kept = operations.iter().take_while(|operation| operation.is_older(pinned)).count();
            if operations.len() - kept >= MAX_OPERATIONS {
                operations.remove(kept);
            }
            operations.push(Operation { op, ty, operands, result });
        }
        result
    }

    /// Adds the constraint that `form`, if given, lies in `range`, which must be true of all
    /// executions. A contradiction is ignored, which only loses precision.
    pub(crate) fn learn(&mut self, form: Option<Form>, range: Interval) {
        if let Some(form) = form {
            _ = self.constraints.assume_within(&form, range);
        }
    }

    /// A form for the result of the nonlinear operation `a op b`, whose operands must already lie
    /// in `ty`. Adds linear constraints that relate the result to the operands.
    fn nonlinear(&mut self, context: &Context, op: BinOp, ty: IntTy, [a, b]: [Form; 2]) -> Form {
        let limits = Interval::of_type(ty);
        let [x, y] = [&a, &b]
            .map(|form| self.constraints.bounds(form).meet(limits).non_empty().unwrap_or(limits));
        let divisor = match (op, y.as_constant()) {
            (BinOp::Div | BinOp::Rem, Some(divisor @ 1..)) => Some(divisor),
            (BinOp::Shr, Some(count)) if (0..ty.bits.into()).contains(&count) => Some(1 << count),
            _ => None,
        };
        if let Some(quotient) = divisor.and_then(|divisor| a.divided(divisor)) {
            return if op == BinOp::Rem { Form::ZERO } else { quotient };
        }
        let bits = self.constraints.bits(&a).binary(op, self.constraints.bits(&b)).truncated(ty);
        if let Some(constant) = bits.interval(ty).as_constant() {
            return Form::constant(constant);
        }
        for (form, range, mask) in
            [(a, x, y), (b, y, x)].into_iter().filter(|_| op == BinOp::BitAnd)
        {
            let Some(mask) = mask.as_constant() else { continue };
            // The bits that the operand cannot have do not matter.
            let unused =
                if range.low >= 0 { -1 << (i128::BITS - range.high.leading_zeros()) } else { 0 };
            let cleared = !IntTy { signed: true, ..ty }.wrap(mask | unused);
            if cleared == 0 {
                return form;
            }
            // Clearing the lowest bits rounds down to a multiple.
            if (1..4096).contains(&cleared) && cleared & (cleared + 1) == 0 {
                let quotient = self.nonlinear(
                    context,
                    BinOp::Shr,
                    ty,
                    [form, Form::constant(cleared.count_ones().into())],
                );
                return quotient
                    .times(cleared + 1)
                    .unwrap_or_else(|| self.any_number(context, ty).form);
            }
        }
        let is_product = matches!(op, BinOp::Mul | BinOp::MulOverflows) && x.low >= 0 && y.low >= 0;
        let dividend = is_product.then(|| self.dividend_above([&a, &b], limits)).flatten();
        let range = match x.binary(op, ty, y) {
            _ if dividend.is_some() && op == BinOp::MulOverflows => return Form::ZERO,
            _ if dividend.is_some() => (x * y).meet(limits).non_empty().unwrap_or(limits),
            Ok(range) => range,
            // The guards, if any, have excluded the undefined cases.
            Err(_)
                if op == BinOp::Div && self.constraints.excludes_zero(&b) && x.low > ty.min() =>
            {
                Interval::new(-x.abs().high, x.abs().high).meet(limits)
            }
            Err(_) => limits,
        };
        let result = self.named(
            context,
            Some(op),
            ty,
            [a, b],
            range.meet(bits.interval(ty)).non_empty().unwrap_or(range),
        );
        self.constraints.assume_bits(&result, bits);
        let is_distance = a.terms().iter().any(|&(_, coefficient)| coefficient < 0);
        let mut at_most =
            |bound: &Form, slack| self.learn(bound.minus(&result), Interval::at_least(slack));
        match op {
            BinOp::Rem if x.low >= 0 && y.low > 0 => {
                at_most(&a, 0);
                at_most(&b, 1);
            }
            BinOp::Div if x.low >= 0 && y.low > 0 && divisor.is_none() => at_most(&a, 0),
            // A bisection halves a distance. The relation below shows only over the integers that this shrinks it.
            BinOp::Div | BinOp::Shr if x.low > 0 && divisor == Some(2) && is_distance => {
                at_most(&a, 1)
            }
            BinOp::Mul if let Some(dividend) = dividend => at_most(&dividend, 0),
            BinOp::Mul if (x * y).fits(ty) => self.relate_product([&a, &b], &result),
            BinOp::BitAnd if x.as_constant().is_some() || y.as_constant().is_some() => {}
            BinOp::BitAnd => {
                [(&a, x), (&b, y)]
                    .into_iter()
                    .filter(|it| it.1.low >= 0)
                    .for_each(|it| at_most(it.0, 0));
            }
            _ => {}
        }
        if let Some(divisor) = divisor.filter(|&divisor| op != BinOp::Rem && divisor <= 4096) {
            let least = if op == BinOp::Shr || x.low >= 0 { 0 } else { 1 - divisor };
            self.learn(a.plus(-divisor, &result), Interval::new(least, divisor - 1));
        }
        result
    }

    /// An upper bound of `a * b` within `limits`, for non-negative factors. A bound `n` is found if
    /// one factor is at most `n` divided by the other, as after the usual test for overflow.
    fn dividend_above(&self, [a, b]: [&Form; 2], limits: Interval) -> Option<Form> {
        let mut divisions = self.operations.iter().filter(|it| it.op == Some(BinOp::Div));
        let bounds = |division: &&Operation| {
            let [dividend, divisor] = &division.operands;
            [[a, b], [b, a]].iter().any(|[one, other]| {
                *one == divisor && self.constraints.is_at_most(other, &division.result)
            }) && self.constraints.is_within(dividend, Interval::new(0, limits.high))
        };
        divisions.find(bounds).map(|division| division.operands[0])
    }

    /// Relates the exact `product` of two factors to the products that share a non-negative one, as
    /// in `row * width + width <= height * width`.
    fn relate_product(&mut self, [a, b]: [&Form; 2], product: &Form) {
        if a == b {
            return self.learn(Some(*product), Interval::NATURAL);
        }
        for other in Arc::clone(&self.operations).iter().filter(|it| it.op == Some(BinOp::Mul)) {
            let [c, d] = &other.operands;
            if other.result == *product
                || !(self.constraints.bounds(c) * self.constraints.bounds(d)).fits(other.ty)
            {
                continue;
            }
            for [shared, ours, same, theirs] in
                [[a, b, c, d], [a, b, d, c], [b, a, c, d], [b, a, d, c]]
            {
                if shared == same
                    && self.constraints.entails(&shared.negated())
                    && let Some(difference) = theirs.minus(ours)
                {
                    let Interval { low, high } = self.constraints.bounds(&difference);
                    for (gap, side) in [(low, Interval::NATURAL), (high, -Interval::NATURAL)] {
                        if gap.abs() <= MAX_GAP {
                            self.learn(
                                other.result.minus(product).and_then(|it| it.plus(-gap, shared)),
                                side,
                            );
                        }
                    }
                }
            }
        }
    }
}
