// SPDX-License-Identifier: Apache-2.0
//! The values of expressions and loads, with their provenance, padding and open inputs.

use cfa::{BinOp, CmpOp, ExprId, ExprKind, IntTy, PointerExpr};
use numeric::Interval;

use crate::machine::{Machine, Stop};
use crate::objects::{Byte, Objects, Provenance, Range, Value};
use crate::open_inputs::{InputId, OpenInputs, Source};

impl Machine<'_> {
    /// If `value` is an open input, returns its id and the table of all open inputs.
    fn as_input(&self, value: Value) -> Option<(InputId, &OpenInputs)> {
        let Provenance::Input(input) = value.provenance else { return None };
        Some((input, self.open_inputs.as_ref()?))
    }

    /// Resolves `value` to an exact number. Stops with a question if the value is an open input
    /// that still has several possible values.
    pub(crate) fn exact(&self, value: Value) -> Result<Value, Stop> {
        let Some((input, inputs)) = self.as_input(value) else { return Ok(value) };
        let provenance = match inputs.get(input).source {
            Source::Uninitialised => Provenance::None,
            _ => Provenance::ByAddress,
        };
        Ok(Value { number: inputs.exact(input)?, provenance, poison: 0 })
    }

    /// Whether `value op number` holds.
    pub(crate) fn compare(&self, value: Value, op: CmpOp, number: i128) -> Result<bool, Stop> {
        Ok(match self.as_input(value) {
            Some((input, inputs)) => inputs.compare(input, op, number)?,
            None => {
                Interval::constant(value.number).compare(op, Interval::constant(number))
                    == Some(true)
            }
        })
    }

    /// Whether an expression is non-zero.
    pub(crate) fn holds(&mut self, id: ExprId) -> Result<bool, Stop> {
        let value = self.eval(id)?;
        self.compare(value, CmpOp::Ne, 0)
    }

    /// Evaluates an expression to an exact number.
    pub(crate) fn number(&mut self, id: ExprId) -> Result<i128, Stop> {
        let value = self.eval(id)?;
        Ok(self.exact(value)?.number)
    }

    /// Evaluates an expression that is used as a pointer. Stops as unmodelled if the value is an
    /// open input other than uninitialised storage, since its object would be unknown.
    pub(crate) fn pointer(&mut self, id: ExprId) -> Result<Value, Stop> {
        let value = self.eval(id)?;
        match self.as_input(value) {
            Some((input, inputs)) if inputs.get(input).source != Source::Uninitialised => {
                Err(Stop::Unmodelled("a pointer from outside the program"))
            }
            _ => Ok(value),
        }
    }

    /// The value of an expression that the edge `at` assigns or stores. If the expression depends
    /// on something unmodelled, the result is a new unmodelled input, so that the execution depends
    /// on nothing unmodelled until it uses the result.
    pub(crate) fn value_to_keep(&mut self, at: usize, id: ExprId) -> Result<Value, Stop> {
        let result = self.eval(id);
        let Some(inputs) = self.open_inputs.as_mut().filter(|_| result.is_err()) else {
            return result;
        };
        let origin = match result {
            _ if self.module.pointers.contains(&id) => return result,
            Err(Stop::Undecided(question))
                if inputs.get(question.input).source == Source::Unmodelled =>
            {
                question.edge
            }
            Err(Stop::Unmodelled(_)) => at,
            _ => return result,
        };
        let input = inputs.read(self.module.exprs.ty(id), Source::Unmodelled, origin);
        Ok(Value { provenance: Provenance::Input(input), ..Value::default() })
    }

    /// The value of an expression. It may be an open input.
    pub(crate) fn eval(&mut self, id: ExprId) -> Result<Value, Stop> {
        let (exprs, (step, known)) = (&self.module.exprs, self.memo[id.index()]);
        if step == self.steps {
            return Ok(known);
        }
        let expr = exprs.get(id);
        let value = match expr.kind {
            ExprKind::Const(number) => return Ok(Value::number(number)),
            ExprKind::Var(var) => return Ok(self.get(var)),
            ExprKind::Pointer(PointerExpr::Address(object, offset)) => {
                let start = self.objects.pointer(self.stack.instance(object));
                Value { number: expr.ty.wrap(start.number + i128::from(offset)), ..start }
            }
            ExprKind::Ite(cond, yes, no) => {
                let (is_true, cond) = (self.holds(cond)?, self.eval(cond)?);
                let chosen = self.eval(if is_true { yes } else { no })?;
                if cond.poison == 0 { chosen } else { Value { poison: expr.ty.wrap(-1), ..chosen } }
            }
            ExprKind::And(left, _) | ExprKind::Or(left, _)
                if let is_true = self.holds(left)?
                    && is_true == matches!(expr.kind, ExprKind::Or(..)) =>
            {
                let poison = (self.eval(left)?.poison != 0).into();
                Value { poison, ..Value::number(is_true.into()) }
            }
            _ => {
                let mut operands = [Value::default(); 2];
                for (value, operand) in operands.iter_mut().zip(exprs.operands(id)) {
                    *value = self.eval(operand)?;
                }
                self.apply(id, operands)?
            }
        };
        self.memo[id.index()] = (self.steps, value);
        Ok(value)
    }

    /// Applies the outermost operator of the expression `id` to the evaluated `operands`, and
    /// computes the provenance and poisoned bits of the result too.
    fn apply(&self, id: ExprId, mut operands: [Value; 2]) -> Result<Value, Stop> {
        let expr = self.module.exprs.get(id);
        if self.open_inputs.is_some() {
            if let Some(result) = self.apply_to_inputs(expr, &mut operands)? {
                return Ok(result);
            }
            if operands.iter().any(|value| value.provenance == Provenance::Thread) {
                self.check_use_of_identifier(id, operands)?;
            }
            // No pass has made the result independent of where the object is.
            let is_part_of_address = |(value, operand): (&Value, ExprId)| {
                matches!(value.provenance, Provenance::Object(_))
                    && self.module.exprs.ty(operand).bits < self.module.machine.pointer_bits
            };
            if operands.iter().zip(self.module.exprs.operands(id)).any(is_part_of_address) {
                return Err(Stop::Unmodelled("a part of an address"));
            }
        }
        let number = cfa::eval::apply(expr, operands.map(|value| value.number));
        let provenance = provenance(&expr.kind, operands.map(|value| value.provenance));
        let poison = poison(expr, operands);
        Ok(Value { number: number.map_err(|_| Stop::Undefined)?, provenance, poison })
    }

    /// Checks an operator that has a thread identifier as an operand. Stops as unmodelled if the
    /// result could depend on the numbers that a real thread library assigns.
    fn check_use_of_identifier(&self, id: ExprId, operands: [Value; 2]) -> Result<(), Stop> {
        let exprs = &self.module.exprs;
        let is_whole = |id| exprs.ty(id).bits == self.module.machine.pointer_bits;
        let is_identifier = |value: &Value| value.provenance == Provenance::Thread;
        let is_stale =
            |value: &Value| is_identifier(value) && self.stale_identifiers.contains(&value.number);
        let is_distinct = |value: &Value| is_identifier(value) && !is_stale(value);
        let is_exact = exprs.operands(id).all(is_whole)
            && match exprs.get(id).kind {
                ExprKind::Cast(_) | ExprKind::Pointer(PointerExpr::Expose(_)) => is_whole(id),
                ExprKind::Not(_) => true,
                ExprKind::Cmp(CmpOp::Eq | CmpOp::Ne, ..) => {
                    operands.contains(&Value::number(0))
                        || operands[0] == operands[1]
                        || operands.iter().all(is_distinct)
                }
                _ => false,
            };
        if is_exact {
            Ok(())
        } else if operands.iter().any(is_stale) {
            Err(Stop::Unmodelled(
                "the identifier of a thread that has ended, which a new one may have",
            ))
        } else {
            Err(Stop::Unmodelled("the value of the identifier of a thread"))
        }
    }

    /// Handles open inputs among the `operands` of `expr`. Returns the result if no exact value is
    /// needed, as for a comparison that all remaining values decide alike. Otherwise replaces the
    /// inputs by numbers that give the same result and returns `None`, or stops with a question.
    fn apply_to_inputs(
        &self,
        expr: &cfa::Expr,
        operands: &mut [Value; 2],
    ) -> Result<Option<Value>, Stop> {
        let [left, right] = *operands;
        let truth = |holds: bool| Value::number(holds.into());
        match (&expr.kind, self.as_input(left), self.as_input(right)) {
            (_, None, None) => return Ok(None),
            (ExprKind::Cast(_), Some((input, inputs)), _)
                if (expr.ty.bits > 8 || inputs.get(input).values.count() <= 256)
                    && inputs.fits(input, expr.ty)? =>
            {
                return Ok(Some(left));
            }
            (_, Some((input, inputs)), None) if let Some(modulus) = period(expr, right.number) => {
                let needs_sign = matches!(expr.kind, ExprKind::Binary(BinOp::Rem, ..));
                operands[0] = Value::number(inputs.representative(input, modulus, needs_sign)?);
            }
            // It has no object at any offset.
            (ExprKind::Pointer(PointerExpr::Offset { .. }), Some((input, inputs)), _)
                if inputs.get(input).source == Source::Uninitialised =>
            {
                return Ok(Some(left));
            }
            (ExprKind::Pointer(PointerExpr::Expose(_)), ..) => return Ok(Some(left)),
            (&ExprKind::Cmp(op, ..), _, Some(_)) => {
                // The negation of an order has its operands swapped.
                let (negation, ..) = op.holding((), (), false);
                let fails = self.compare(right, negation, self.exact(left)?.number)?;
                return Ok(Some(truth(!fails)));
            }
            (&ExprKind::Cmp(op, ..), ..) => {
                return Ok(Some(truth(self.compare(left, op, right.number)?)));
            }
            (ExprKind::Not(_) | ExprKind::And(..) | ExprKind::Or(..), ..) => {
                let is_true = |value| self.compare(value, CmpOp::Ne, 0).map(truth);
                *operands = [is_true(left)?, is_true(right)?];
            }
            _ => *operands = [self.exact(left)?, self.exact(right)?],
        }
        Ok(None)
    }

    /// The byte at `index` in `from`, as a copy should store it. With open inputs, an uninitialised
    /// byte is copied as an unmodelled one.
    pub(crate) fn byte_to_copy(&self, from: Range, index: u64) -> Byte {
        match self.objects.defined(from, index) {
            // The copy may differ from the original, so no violation may depend on it.
            None if self.open_inputs.is_some() => {
                Value { provenance: Provenance::Unmodelled, ..Value::default() }.byte(0)
            }
            _ => self.objects.read(from, index),
        }
    }

    /// Loads a value on the edge `at`. If inputs are open, bytes without a value become an open
    /// input.
    pub(crate) fn load(&mut self, at: usize, range: Range, ty: IntTy) -> Result<Value, Stop> {
        let Some(inputs) = &mut self.open_inputs else { return Ok(self.objects.load(range, ty)) };
        let (count, objects) = (u64::from(ty.bits / 8), &mut self.objects);
        let source = |objects: &Objects<'_>, index| match objects.defined(range, index) {
            None => Some(objects.all[range.object].unwritten),
            Some(byte) => (byte.provenance == Provenance::Unmodelled).then_some(Source::Unmodelled),
        };
        let mut open = |ty, source| Value {
            provenance: Provenance::Input(inputs.read(ty, source, at)),
            ..Value::default()
        };
        if let Some(first) = source(objects, 0)
            && (1..count).all(|index| source(objects, index) == Some(first))
        {
            let value = open(ty, first);
            objects.store(range, ty, value);
            return Ok(value);
        }
        let mut bytes = [Byte::default(); 8];
        for index in 0..count {
            if let Some(source) = source(objects, index) {
                objects.write(range, index, open(IntTy { bits: 8, signed: false }, source).byte(0));
            }
            bytes[index as usize] = objects.read(range, index);
        }
        let (provenance, bytes) = (bytes[0].provenance, &mut bytes[..count as usize]);
        if let Provenance::Input(input) = provenance
            && (0..)
                .zip(&*bytes)
                .all(|(at, byte)| (byte.provenance, byte.number) == (provenance, at))
            && inputs.fits(input, ty)?
        {
            return Ok(Value { provenance, ..Value::default() });
        }
        for byte in &mut *bytes {
            if let Provenance::Input(input) = byte.provenance {
                *byte = Value::number(inputs.exact(input)?).byte(byte.number.into());
            }
        }
        Ok(Value::of_bytes(ty, |index| bytes[index as usize]))
    }
}

/// A small modulus such that the result of `expr` depends on its first operand only through that
/// operand's remainder and sign; `None` if there is no such modulus. `right` is the second operand.
fn period(expr: &cfa::Expr, right: i128) -> Option<i128> {
    const MAX_PERIOD: i128 = 256;
    let modulus = match expr.kind {
        ExprKind::Cast(_) => 1 << expr.ty.bits,
        ExprKind::Binary(BinOp::Rem, ..) => right,
        ExprKind::Binary(BinOp::BitAnd, ..) if right >= 0 => {
            (right as u128 + 1).next_power_of_two() as i128
        }
        _ => return None,
    };
    (1..=MAX_PERIOD).contains(&modulus).then_some(modulus)
}

/// The provenance of the result of an operator, given that of its operands.
fn provenance(kind: &ExprKind, operands: [Provenance; 2]) -> Provenance {
    match kind {
        ExprKind::Cast(_)
        | ExprKind::Pointer(PointerExpr::Expose(_) | PointerExpr::Offset { .. }) => operands[0],
        ExprKind::Cmp(..) | ExprKind::Not(_) | ExprKind::And(..) | ExprKind::Or(..) => {
            Provenance::None
        }
        _ if operands == [Provenance::None; 2] => Provenance::None,
        _ => Provenance::ByAddress,
    }
}

/// The bits of the result of an operator that depend on poisoned bits.
fn poison(expr: &cfa::Expr, [left, right]: [Value; 2]) -> i128 {
    let all = expr.ty.wrap(-1);
    match expr.kind {
        _ if left.poison == 0 && right.poison == 0 => 0,
        ExprKind::Cast(_) => expr.ty.wrap(left.poison),
        ExprKind::Binary(BinOp::BitOr | BinOp::BitXor, ..) => left.poison | right.poison,
        ExprKind::Binary(BinOp::BitAnd, ..) => {
            (left.poison | right.poison)
                & (left.number | left.poison)
                & (right.number | right.poison)
        }
        ExprKind::Binary(BinOp::Shl | BinOp::Shr, ..) if right.poison == 0 => {
            cfa::eval::apply(expr, [left.poison, right.number]).unwrap_or(all)
        }
        _ => all,
    }
}
