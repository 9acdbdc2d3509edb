// SPDX-License-Identifier: Apache-2.0
//! Dynamic acceleration of loops with affine updates.
//!
//! One iteration is traced symbolically, with each register an affine function `base + slope * t`
//! of the iteration number. Each instruction bounds the `t` for which its result is exact: no value
//! wraps around and no comparison changes. If the loop-carried registers end at their values for
//! `t + 1`, then by induction all iterations below the least bound follow the traced path and can be
//! skipped. Loops with effects outside registers are not accelerated.

use rustc_hash::{FxHashMap, FxHashSet};

use crate::code::{Instr, Reg, RegTy};
use crate::interpreter::{Interpreter, divide, shift_amount};

/// The numbers of consecutive loop iterations that acceleration tries to treat as one. Such
/// unrolling makes conditions like `i % 3 == 0` constant.
const PASSES: [u32; 6] = [1, 2, 3, 4, 6, 12];
/// The maximum number of instructions that acceleration traces for one (unrolled) loop iteration.
const MAX_INSTRS: u32 = 4096;
/// Below this many iterations, acceleration does not pay.
const MIN_ITERATIONS: i128 = 16;
/// The greatest change per iteration that a register may have in an accelerated loop. A steeper
/// slope overflows within [`MIN_ITERATIONS`]. The bound keeps `i128` arithmetic exact.
const MAX_SLOPE: i128 = (1 << 64) / MIN_ITERATIONS;

/// The content of a register, as a signed number, in iteration t: `base + slope * t`.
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

    fn plus(self, other: Affine) -> Affine {
        Affine { base: self.base + other.base, slope: self.slope + other.slope }
    }

    fn times(self, factor: i128) -> Option<Affine> {
        Some(Affine {
            base: self.base.checked_mul(factor)?,
            slope: self.slope.checked_mul(factor)?,
        })
    }

    fn minus(self, other: Affine) -> Affine {
        Affine { base: self.base - other.base, slope: self.slope - other.slope }
    }

    /// The first iteration in which the affine function is at least `limit`, which it is not in
    /// iteration 0.
    fn reaches(self, limit: i128) -> Option<i128> {
        debug_assert!(self.base < limit);
        (self.slope > 0).then(|| (limit - self.base + self.slope - 1) / self.slope)
    }

    /// The first iteration in which the affine function is less than `limit`, which it is not in
    /// iteration 0.
    fn falls_below(self, limit: i128) -> Option<i128> {
        Affine { base: -self.base, slope: -self.slope }.reaches(1 - limit)
    }
}

/// The symbolic execution of one loop iteration for acceleration, in which each register is an
/// affine function of the iteration number.
struct Trace<'m> {
    interpreter: &'m Interpreter,
    /// The increment of each register per iteration; 0 if absent.
    slopes: &'m FxHashMap<Reg, i128>,
    written: FxHashMap<Reg, Affine>,
    /// Registers that are read before they are written.
    loop_carried: FxHashSet<Reg>,
    /// The first iteration for which the trace may be invalid, if any.
    end: Option<i128>,
    steps: u64,
}

impl<'m> Trace<'m> {
    fn new(interpreter: &'m Interpreter, slopes: &'m FxHashMap<Reg, i128>) -> Self {
        let (written, loop_carried) = (FxHashMap::default(), FxHashSet::default());
        Trace { interpreter, slopes, written, loop_carried, end: None, steps: 0 }
    }

    fn read(&mut self, reg: Reg) -> Affine {
        if let Some(&affine) = self.written.get(&reg) {
            return affine;
        }
        self.loop_carried.insert(reg);
        Affine {
            base: self.interpreter.content(reg),
            slope: self.slopes.get(&reg).copied().unwrap_or(0),
        }
    }

    fn until(&mut self, iteration: Option<i128>) {
        self.end = match (self.end, iteration) {
            (Some(a), Some(b)) => Some(a.min(b)),
            (a, b) => a.or(b),
        };
    }

    /// Shifts `affine` by a multiple of 2^bits so that its value in iteration 0 lies in
    /// `low..low + 2^bits`. Limits the trace to the iterations before the value leaves that range.
    fn within(&mut self, affine: Affine, low: i128, bits: u32) -> Affine {
        let base = low + (affine.base - low).rem_euclid(1 << bits);
        let affine = Affine { base, slope: affine.slope };
        self.until(affine.reaches(low + (1 << bits)));
        self.until(affine.falls_below(low));
        affine
    }

    /// Wraps `affine` into the register representation of the type `kind`, and limits the trace to
    /// the iterations before the value would wrap again.
    fn wrap(&mut self, kind: RegTy, affine: Affine) -> Affine {
        match kind {
            // Registers are read as signed numbers.
            RegTy::U64 => self.within(affine, i128::from(i64::MIN), 64),
            _ => self.within(affine, kind.ty().min(), kind.ty().bits),
        }
    }

    /// Reads `reg` as an affine function of the iteration number, interpreted in the type `kind`.
    fn value(&mut self, kind: RegTy, reg: Reg) -> Affine {
        let affine = self.read(reg);
        if kind == RegTy::U64 { self.within(affine, 0, 64) } else { affine }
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

    fn is_zero(&mut self, reg: Reg) -> bool {
        let affine = self.read(reg);
        self.is_equal(affine, Affine::constant(0))
    }

    /// Quotient and remainder, if they are affine.
    fn divide(&mut self, kind: RegTy, a: Reg, b: Reg) -> Option<(Affine, Affine)> {
        let (a, b) = (self.value(kind, a), self.value(kind, b).as_constant()?);
        if a.slope == 0 {
            let (quotient, rest) = divide(kind, a.base as u64, b as u64).ok()?;
            return Some((constant(quotient), constant(rest)));
        }
        if b <= 0 || a.base < 0 || a.slope % b != 0 {
            return None;
        }
        self.until(a.falls_below(0));
        let quotient = Affine { base: a.base / b, slope: a.slope / b };
        Some((self.wrap(kind, quotient), self.wrap(kind, Affine::constant(a.base % b))))
    }

    fn and(&mut self, a: Reg, b: Reg) -> Option<Affine> {
        let (a, b) = (self.read(a), self.read(b));
        let (affine, mask) = if b.slope == 0 { (a, b.base) } else { (b, a.as_constant()?) };
        // The bits below the highest one of the mask stay as they are.
        let period = (mask as u64).checked_add(1).and_then(u64::checked_next_power_of_two);
        let same = affine.slope == 0
            || period.is_some_and(|period| affine.slope % i128::from(period) == 0);
        same.then(|| constant(affine.base as u64 & mask as u64))
    }

    fn both(&mut self, a: Reg, b: Reg, result: impl Fn(u64, u64) -> u64) -> Option<Affine> {
        let (a, b) = (self.read(a).as_constant()?, self.read(b).as_constant()?);
        Some(constant(result(a as u64, b as u64)))
    }

    fn product(&mut self, kind: RegTy, a: Reg, b: Reg) -> Option<Affine> {
        let (a, b) = (self.read(a), self.read(b));
        let product = match (a.as_constant(), b.as_constant()) {
            (_, Some(factor)) => a.times(factor)?,
            (Some(factor), None) => b.times(factor)?,
            (None, None) => return None,
        };
        Some(self.wrap(kind, product))
    }

    /// Evaluates a non-branching instruction symbolically. Returns its destination register and the
    /// result as an affine function of the iteration number; `None` if the instruction cannot be
    /// accelerated.
    fn result(&mut self, instr: Instr) -> Option<(Reg, Affine)> {
        let truth = |truth: bool| Affine::constant(i128::from(truth));
        Some(match instr {
            Instr::AddI32(d, a, b) => (d, self.sum(RegTy::I32, a, b)),
            Instr::AddU32(d, a, b) => (d, self.sum(RegTy::U32, a, b)),
            Instr::Add64(d, a, b) => (d, self.sum(RegTy::I64, a, b)),
            Instr::SubI32(d, a, b) => (d, self.difference(RegTy::I32, a, b)),
            Instr::SubU32(d, a, b) => (d, self.difference(RegTy::U32, a, b)),
            Instr::Sub64(d, a, b) => (d, self.difference(RegTy::I64, a, b)),
            Instr::MulI32(d, a, b) => (d, self.product(RegTy::I32, a, b)?),
            Instr::MulU32(d, a, b) => (d, self.product(RegTy::U32, a, b)?),
            Instr::Mul64(d, a, b) => (d, self.product(RegTy::I64, a, b)?),
            Instr::Copy(d, a) => (d, self.read(a)),
            Instr::Wrap(kind, d, a) => {
                let affine = self.read(a);
                (d, self.wrap(kind, affine))
            }
            Instr::Complement(kind, d, a) => {
                let complement = Affine::constant(-1).minus(self.read(a));
                (d, self.wrap(kind, complement))
            }
            Instr::And(d, a, b) => (d, self.and(a, b)?),
            Instr::Or(d, a, b) => (d, self.both(a, b, |x, y| x | y)?),
            Instr::Xor(d, a, b) => (d, self.both(a, b, |x, y| x ^ y)?),
            Instr::Div(kind, d, a, b) => (d, self.divide(kind, a, b)?.0),
            Instr::Rem(kind, d, a, b) => (d, self.divide(kind, a, b)?.1),
            Instr::Shl(kind, d, a, b) => {
                let amount = shift_amount(kind, self.read(b).as_constant()? as u64).ok()?;
                let shifted = self.read(a).times(1 << amount)?;
                (d, self.wrap(kind, shifted))
            }
            Instr::Shr(kind, d, a, b) => {
                let amount = shift_amount(kind, self.read(b).as_constant()? as u64).ok()?;
                let (affine, unit) = (self.value(kind, a), 1i128 << amount);
                if affine.slope % unit != 0 {
                    return None;
                }
                let shifted = Affine { base: affine.base >> amount, slope: affine.slope / unit };
                (d, self.wrap(kind, shifted))
            }
            Instr::Eq(d, a, b) => (d, truth(self.compare(a, b, Trace::is_equal))),
            Instr::Ne(d, a, b) => (d, truth(!self.compare(a, b, Trace::is_equal))),
            Instr::LtS(d, a, b) => (d, truth(self.less(RegTy::I64, a, b, false))),
            Instr::LeS(d, a, b) => (d, truth(self.less(RegTy::I64, a, b, true))),
            Instr::LtU(d, a, b) => (d, truth(self.less(RegTy::U64, a, b, false))),
            Instr::LeU(d, a, b) => (d, truth(self.less(RegTy::U64, a, b, true))),
            Instr::Not(d, a) => (d, truth(self.is_zero(a))),
            Instr::BothTrue(d, a, b) => {
                let (a, b) = (self.is_zero(a), self.is_zero(b));
                (d, truth(!a && !b))
            }
            Instr::AnyTrue(d, a, b) => {
                let (a, b) = (self.is_zero(a), self.is_zero(b));
                (d, truth(!a || !b))
            }
            Instr::Select(d, c, a, b) => {
                let chosen = if self.is_zero(c) { b } else { a };
                (d, self.read(chosen))
            }
            _ => return None,
        })
    }

    fn sum(&mut self, kind: RegTy, a: Reg, b: Reg) -> Affine {
        let sum = self.read(a).plus(self.read(b));
        self.wrap(kind, sum)
    }

    fn difference(&mut self, kind: RegTy, a: Reg, b: Reg) -> Affine {
        let difference = self.read(a).minus(self.read(b));
        self.wrap(kind, difference)
    }

    fn compare(
        &mut self,
        a: Reg,
        b: Reg,
        test: impl Fn(&mut Self, Affine, Affine) -> bool,
    ) -> bool {
        let (a, b) = (self.read(a), self.read(b));
        test(self, a, b)
    }

    fn less(&mut self, kind: RegTy, a: Reg, b: Reg, or_equal: bool) -> bool {
        let (a, b) = (self.value(kind, a), self.value(kind, b));
        self.is_less(a, b, or_equal)
    }

    /// Executes `passes` loop iterations symbolically, and returns whether the loop head is reached
    /// again. Returns `false` on a loop exit, at an instruction that cannot be accelerated, or if
    /// the path is valid for too few iterations.
    fn follow(&mut self, passes: u32) -> bool {
        let (interpreter, start) = (self.interpreter, self.interpreter.pc);
        let (mut pc, mut left) = (start, passes);
        let mut calls: Vec<u32> = Vec::new();
        for _ in 0..MAX_INSTRS {
            let instr = interpreter.code.instrs[pc];
            pc += 1;
            let jump = match instr {
                Instr::Loop(to) if to as usize == start => {
                    left -= 1;
                    if left == 0 {
                        return calls.is_empty();
                    }
                    Some(to)
                }
                Instr::Jump(to) | Instr::Loop(to) => Some(to),
                Instr::JumpZero(a, to) => self.is_zero(a).then_some(to),
                Instr::JumpNonzero(a, to) => (!self.is_zero(a)).then_some(to),
                Instr::JumpEq(a, b, to) => self.compare(a, b, Trace::is_equal).then_some(to),
                Instr::JumpNe(a, b, to) => (!self.compare(a, b, Trace::is_equal)).then_some(to),
                Instr::JumpLtS(a, b, to) => self.less(RegTy::I64, a, b, false).then_some(to),
                Instr::JumpLeS(a, b, to) => self.less(RegTy::I64, a, b, true).then_some(to),
                Instr::JumpLtU(a, b, to) => self.less(RegTy::U64, a, b, false).then_some(to),
                Instr::JumpLeU(a, b, to) => self.less(RegTy::U64, a, b, true).then_some(to),
                Instr::Call(to) if interpreter.has_room_for_calls(calls.len()) => {
                    calls.push(pc as u32);
                    Some(to)
                }
                Instr::Return => match calls.pop() {
                    Some(back) => Some(back),
                    None => return false,
                },
                Instr::NeedValue(flag, _) if !self.is_zero(flag) => None,
                Instr::Step(_) if !interpreter.keeps_steps() => {
                    self.steps += 1;
                    None
                }
                _ => {
                    let Some((target, affine)) = self.result(instr) else { return false };
                    self.written.insert(target, affine);
                    None
                }
            };
            if self.end.is_some_and(|end| end < MIN_ITERATIONS) {
                return false;
            }
            if let Some(to) = jump {
                pc = to as usize;
            }
        }
        false
    }
}

/// The affine function that has the register value `content`, read as signed, in every iteration.
fn constant(content: u64) -> Affine {
    Affine::constant(i128::from(content as i64))
}

/// The registers after the accelerated iterations, and their number of steps.
pub(crate) struct Acceleration {
    pub(crate) registers: Vec<(Reg, u64)>,
    pub(crate) steps: u64,
}

/// Computes in closed form the effect of all further iterations of the current loop that follow the
/// same path. `None` if the loop cannot be accelerated. The caller applies the result.
pub(crate) fn accelerate(interpreter: &Interpreter) -> Option<Acceleration> {
    PASSES.iter().find_map(|&passes| iterations(interpreter, passes))
}

fn iterations(interpreter: &Interpreter, passes: u32) -> Option<Acceleration> {
    // The first iteration determines the slopes.
    let unknown = FxHashMap::default();
    let mut first = Trace::new(interpreter, &unknown);
    if !first.follow(passes) {
        return None;
    }
    let changes = first.loop_carried.iter().filter_map(|reg| Some((*reg, first.written.get(reg)?)));
    let slopes: FxHashMap<Reg, i128> =
        changes.map(|(reg, affine)| (reg, affine.base - interpreter.content(reg))).collect();
    if slopes.values().any(|slope| slope.abs() > MAX_SLOPE) {
        return None;
    }
    let mut trace = Trace::new(interpreter, &slopes);
    if !trace.follow(passes) {
        return None;
    }
    let follows = |(reg, slope): (&Reg, &i128)| {
        trace.written.get(reg)
            == Some(&Affine { base: interpreter.content(*reg) + slope, slope: *slope })
    };
    if !slopes.iter().all(follows) {
        return None;
    }
    let count = trace.end.filter(|&end| end >= MIN_ITERATIONS)?;
    let steps = u64::try_from(count).ok()?.checked_mul(trace.steps)?;
    let last = |affine: &Affine| {
        u64::try_from((affine.base + affine.slope * (count - 1)).rem_euclid(1 << 64)).ok()
    };
    let registers = trace.written.iter().map(|(reg, affine)| Some((*reg, last(affine)?)));
    Some(Acceleration { registers: registers.collect::<Option<_>>()?, steps })
}
