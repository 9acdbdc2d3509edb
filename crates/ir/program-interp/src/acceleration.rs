// SPDX-License-Identifier: Apache-2.0
//! Dynamic acceleration of loops with affine updates.
//!
//! One iteration is traced symbolically, with each variable an affine function `base + slope * t`
//! of the iteration number. Each operator bounds the `t` for which its result is exact: no value
//! wraps around and no comparison changes. If the loop-carried variables end at their values for
//! `t + 1`, then by induction all iterations below the least bound follow the traced path and can be
//! skipped. Loops with effects outside variables are not accelerated.

use cfa::{
    BinOp, CmpOp, ExprId, ExprKind, HavocOrigin, IntTy, NodeId, Op, Program, Step, UnOp, VarId,
};
use rustc_hash::{FxHashMap, FxHashSet};
use test_assertions::test_assert;

use crate::evaluation::Value;
use crate::{Interpreter, Storage};

/// The numbers of consecutive loop iterations that acceleration tries to treat as one. Such
/// unrolling makes conditions like `i % 3 == 0` constant.
const PASSES: [u32; 6] = [1, 2, 3, 4, 6, 12];
/// The most edges and operands that are traced for one (unrolled) iteration.
const MAX_WORK: usize = 1 << 14;
/// Below this many iterations, acceleration does not pay.
const MIN_ITERATIONS: i128 = 16;
/// The greatest change per iteration that a value may have in an accelerated loop. A steeper slope
/// overflows within [`MIN_ITERATIONS`]. The bound keeps `i128` arithmetic exact.
const MAX_SLOPE: i128 = (1 << 64) / MIN_ITERATIONS;
/// The iterations of a loop before the first attempt, after a success, and at most after a failure.
const INITIAL_DELAY: u64 = 1 << 10;
const DELAY_AFTER_SUCCESS: u64 = 1 << 5;
const MAX_DELAY: u64 = 1 << 18;

/// Schedules the attempts for one loop with exponential back-off.
#[derive(Clone)]
pub(crate) struct Backoff {
    /// The iterations since the last attempt.
    iterations: u64,
    delay: u64,
}

impl Interpreter {
    /// Called after a back edge. If an attempt is due, skips all further iterations that follow one path.
    pub(crate) fn accelerate(&mut self, program: &Program) {
        let (head, first) = (self.state.location, Backoff { iterations: 0, delay: INITIAL_DELAY });
        let backoff = self.state.backoffs.entry(head).or_insert(first);
        backoff.iterations += 1;
        if backoff.iterations >= backoff.delay {
            // An odd delay does not alias with the period of an inner loop.
            let longer = (2 * backoff.delay + 1).min(MAX_DELAY + 1);
            let skipped = PASSES.iter().find_map(|&passes| self.skip_iterations(program, passes));
            let delay = if skipped.is_some() { DELAY_AFTER_SUCCESS } else { longer };
            self.state.backoffs.insert(head, Backoff { iterations: 0, delay });
        }
    }

    fn skip_iterations(&mut self, program: &Program, passes: u32) -> Option<()> {
        // The first iteration determines the slopes.
        let first = Trace::of(self, program, FxHashMap::default(), passes)?;
        let current = |var: &VarId| self.state.variables[var.index()].number;
        let mut slopes = FxHashMap::default();
        for (var, value) in first.written.iter().filter(|it| first.loop_carried.contains(it.0)) {
            let slope = value.as_ref()?.base - current(var);
            slopes.insert(*var, Some(slope).filter(|slope| slope.abs() <= MAX_SLOPE)?);
        }
        let Trace { slopes, written, end, steps, .. } = Trace::of(self, program, slopes, passes)?;
        let is_inductive = slopes.iter().all(|(var, &slope)| {
            written.get(var) == Some(&Some(Affine { base: current(var) + slope, slope }))
        });
        let count = end.filter(|_| is_inductive)?;
        let steps = u64::try_from(count).ok()?.saturating_mul(steps);
        self.state.step_count = self.state.step_count.saturating_add(steps);
        for (var, value) in written {
            let last = value.map(|it| Value::known(it.base + it.slope * (count - 1)));
            self.state.variables[var.index()] = last.unwrap_or(Value::POISON);
        }
        Some(())
    }
}

/// A value in iteration t: `base + slope * t`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
struct Affine {
    base: i128,
    slope: i128,
}

impl Affine {
    fn constant(base: i128) -> Self {
        Affine { base, slope: 0 }
    }

    fn as_constant(self) -> Option<i128> {
        (self.slope == 0).then_some(self.base)
    }

    fn minus(self, other: Affine) -> Affine {
        Affine { base: self.base - other.base, slope: self.slope - other.slope }
    }

    /// The first iteration in which the affine function is at least `limit`, which it is not in
    /// iteration 0.
    fn reaches(self, limit: i128) -> Option<i128> {
        test_assert!(self.base < limit);
        (self.slope > 0).then(|| (limit - self.base + self.slope - 1) / self.slope)
    }

    /// The first iteration in which the affine function is less than `limit`, which it is not in
    /// iteration 0.
    fn falls_below(self, limit: i128) -> Option<i128> {
        Affine { base: -self.base, slope: -self.slope }.reaches(1 - limit)
    }
}

/// The symbolic execution of one iteration. Its methods return `None` for what cannot be accelerated.
struct Trace<'a> {
    interpreter: &'a Interpreter,
    program: &'a Program,
    /// The increment of each variable per iteration; 0 if absent.
    slopes: FxHashMap<VarId, i128>,
    /// The new values of variables; `None` is poison.
    written: FxHashMap<VarId, Option<Affine>>,
    /// The variables that are read before they are written.
    loop_carried: FxHashSet<VarId>,
    calls: Vec<cfa::EdgeId>,
    /// The first iteration for which the trace may be invalid, if any.
    end: Option<i128>,
    steps: u64,
    work: usize,
}

impl<'a> Trace<'a> {
    /// Traces `passes` iterations from the current location back to that location.
    fn of(
        interpreter: &'a Interpreter,
        program: &'a Program,
        slopes: FxHashMap<VarId, i128>,
        mut passes: u32,
    ) -> Option<Self> {
        let (written, loop_carried, calls, end, steps, work) = Default::default();
        let mut trace =
            Trace { interpreter, program, slopes, written, loop_carried, calls, end, steps, work };
        let mut location = interpreter.location();
        while passes > 0 {
            location = trace.step(location)?.destination(program);
            trace.steps += 1;
            passes -= u32::from(location == interpreter.location());
            if trace.end.is_some_and(|end| end < MIN_ITERATIONS) {
                return None;
            }
        }
        Some(trace)
    }

    fn charge(&mut self) -> Option<()> {
        steps::charge(crate::interpreter::WORK_COST, 2);
        self.work += 1;
        (self.work < MAX_WORK).then_some(())
    }

    fn step(&mut self, location: NodeId) -> Option<Step> {
        let (interpreter, program) = (self.interpreter, self.program);
        self.charge().filter(|()| !interpreter.is_target[location.index()])?;
        let node = program.node(location);
        let Some(&edge) = node.leaving.first() else {
            let function = program.func(node.func);
            let call =
                self.calls.pop().filter(|_| function.body.map(|it| it.exit) == Some(location))?;
            if let Some(result) = program.edge(call).op.written() {
                let value = self.read(function.ret?)?;
                self.written.insert(result, Some(value));
            }
            return Some(Step::Leave(call));
        };
        match (&program.edge(edge).op, &node.leaving[1..]) {
            (&Op::Assume { cond, truth }, &[other]) if self.holds(cond)? != truth => {
                return Some(Step::Edge(other));
            }
            (Op::Assume { .. }, [_]) | (Op::Skip, []) => {}
            (&Op::Assign { var, value }, []) => {
                let value = self.evaluate(value)?;
                self.written.insert(var, Some(value));
            }
            (&Op::Havoc { var, origin: HavocOrigin::Uninitialised }, [])
                if interpreter.storage == Storage::Poison =>
            {
                self.written.insert(var, None);
            }
            (Op::Call { callee, args, .. }, []) => {
                self.calls.push(edge);
                let is_caller = |&call: &_| program.node(program.edge(call).src).func == *callee;
                if interpreter.state.activations[callee.index()] > 0
                    || self.calls.iter().any(is_caller)
                {
                    return None;
                }
                let locals = &interpreter.locals[callee.index()].variables;
                self.written.extend(locals.iter().map(|&var| (var, None)));
                for (&parameter, &argument) in program.func(*callee).params.iter().zip(args) {
                    let value = self.evaluate(argument)?;
                    self.written.insert(parameter, Some(value));
                }
                return Some(Step::Enter(edge));
            }
            _ => return None,
        }
        Some(Step::Edge(edge))
    }

    fn read(&mut self, var: VarId) -> Option<Affine> {
        if let Some(&value) = self.written.get(&var) {
            return value;
        }
        self.loop_carried.insert(var);
        let base = self.interpreter.state.variables[var.index()].as_known()?;
        Some(Affine { base, slope: self.slopes.get(&var).copied().unwrap_or(0) })
    }

    fn evaluate(&mut self, id: ExprId) -> Option<Affine> {
        self.charge()?;
        let (exprs, expr) = (&self.program.exprs, self.program.exprs.get(id));
        let truth = |truth: bool| Affine::constant(truth.into());
        match expr.kind {
            ExprKind::Var(var) => return self.read(var),
            ExprKind::Not(a) => return Some(truth(!self.holds(a)?)),
            ExprKind::And(a, b) => return Some(truth(self.holds(a)? && self.holds(b)?)),
            ExprKind::Or(a, b) => return Some(truth(self.holds(a)? || self.holds(b)?)),
            ExprKind::Ite(condition, yes, no) => {
                let chosen = if self.holds(condition)? { yes } else { no };
                return self.evaluate(chosen);
            }
            _ => {}
        }
        let mut operands = [Affine::constant(0); 2];
        for (value, operand) in operands.iter_mut().zip(exprs.operands(id)) {
            *value = self.evaluate(operand)?;
        }
        let [a, b] = operands;
        let first = Affine::constant(cfa::eval::apply(expr, [a.base, b.base]).ok()?);
        let unwrapped = match expr.kind {
            _ if a.slope == 0 && b.slope == 0 => first,
            ExprKind::Cast(_) => a,
            ExprKind::Unary(UnOp::Neg | UnOp::BitNot, _) => Affine { slope: -a.slope, ..first },
            ExprKind::Cmp(CmpOp::Eq, ..) => truth(self.is_equal(a, b)),
            ExprKind::Cmp(CmpOp::Ne, ..) => truth(!self.is_equal(a, b)),
            ExprKind::Cmp(op, ..) => truth(self.is_less(a, b, op == CmpOp::Le)),
            ExprKind::Binary(op, ..) => Affine { slope: self.slope(op, a, b)?, ..first },
            _ => return None,
        };
        (unwrapped.slope.abs() <= MAX_SLOPE).then(|| self.wrap(expr.ty, unwrapped))
    }

    /// The slope of the result of a binary operator, before it wraps around.
    fn slope(&mut self, op: BinOp, a: Affine, b: Affine) -> Option<i128> {
        let divided_by = |divisor: i128| (a.slope % divisor == 0).then(|| a.slope / divisor);
        match (op, b.as_constant()) {
            (BinOp::Add, _) => Some(a.slope + b.slope),
            (BinOp::Sub, _) => Some(a.slope - b.slope),
            (BinOp::Mul | BinOp::BitAnd, None) if a.slope == 0 => self.slope(op, b, a),
            (BinOp::Mul, Some(factor)) => Some(a.slope * factor),
            (BinOp::Shl, Some(amount)) => Some(a.slope << amount),
            (BinOp::Shr, Some(amount)) => divided_by(1 << amount),
            (BinOp::Div | BinOp::Rem, Some(divisor @ 1..)) if a.base >= 0 => {
                self.until(a.falls_below(0));
                divided_by(divisor).map(|slope| if op == BinOp::Div { slope } else { 0 })
            }
            // The bits up to the highest one of the mask must stay as they are.
            (BinOp::BitAnd, Some(mask @ 1..)) => divided_by(2 << mask.ilog2()).map(|_| 0),
            _ => None,
        }
    }

    /// Limits the trace to the iterations before `iteration`.
    fn until(&mut self, iteration: Option<i128>) {
        self.end = self.end.into_iter().chain(iteration).min();
    }

    /// Wraps `affine` into a type, and limits the trace to the iterations before it would wrap again.
    fn wrap(&mut self, ty: IntTy, affine: Affine) -> Affine {
        let affine = Affine { base: ty.wrap(affine.base), ..affine };
        self.until(affine.reaches(ty.max() + 1));
        self.until(affine.falls_below(ty.min()));
        affine
    }

    fn is_less(&mut self, a: Affine, b: Affine, or_equal: bool) -> bool {
        let gap = a.minus(b);
        let limit = i128::from(or_equal);
        let less = gap.base < limit;
        self.until(if less { gap.reaches(limit) } else { gap.falls_below(limit) });
        less
    }

    fn is_equal(&mut self, a: Affine, b: Affine) -> bool {
        let gap = a.minus(b);
        if gap.base == 0 {
            self.until((gap.slope != 0).then_some(1));
            return true;
        }
        let meets = gap.slope != 0 && gap.base % gap.slope == 0 && -gap.base / gap.slope > 0;
        self.until(meets.then(|| -gap.base / gap.slope));
        false
    }

    fn holds(&mut self, condition: ExprId) -> Option<bool> {
        let value = self.evaluate(condition)?;
        Some(!self.is_equal(value, Affine::constant(0)))
    }
}
