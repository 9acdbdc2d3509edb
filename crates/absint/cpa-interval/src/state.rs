// SPDX-License-Identifier: Apache-2.0
//! Interval states: an interval per variable and per memory cell at a known address, in reduced
//! product with value numbering and a zonotope.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::sync::Arc;

use cfa::{CmpOp, ExprId, Exprs, FuncId, Program, Scope, VarId};
use numeric::{FloatInterval, Interval, ValueInterval};
use steps::Cost;

use crate::affine::{NoiseSymbol, Sort, Zonotope};

/// Copying a block of so many variables of a state. The cost of a transfer covers a smaller state.
const BLOCK_COPY_COST: Cost = Cost::new(20_000);
const VARIABLES_PER_BLOCK: usize = 1024;

/// The inputs that a value depends on, as a bit set of their positions on the path. It only guides
/// bisection.
pub(crate) type Taint = u64;

/// The abstract value of a variable or memory cell.
#[derive(Clone, Copy, PartialEq, Debug)]
pub(crate) struct Value {
    pub(crate) interval: ValueInterval,
    pub(crate) taint: Taint,
    /// The value number: values with the same non-zero number have the same bits.
    pub(crate) number: u32,
}

impl Value {
    pub(crate) fn new(interval: ValueInterval) -> Self {
        Self::tainted(interval, 0)
    }

    pub(crate) fn tainted(interval: ValueInterval, taint: Taint) -> Self {
        Self { interval, taint, number: 0 }
    }

    pub(crate) fn top(program: &Program, var: VarId) -> Self {
        let float = program.var(var).float.map(FloatInterval::top);
        Self::new(float.map_or(ValueInterval::top(program.var(var).ty), ValueInterval::Float))
    }
}

/// An abstract state of the interval analysis.
#[derive(PartialEq, Debug, Default)]
pub struct IntervalState {
    pub(crate) vars: Vec<Value>,
    /// Disjoint cells by address, with their widths in bits. Other bytes are unconstrained.
    pub(crate) memory: Arc<BTreeMap<u64, (u32, Value)>>,
    /// The inputs on which any store so far depends.
    pub(crate) memory_taint: Taint,
    /// The inputs on which the branch conditions so far depend.
    pub(crate) path_taint: Taint,
    /// The greatest value number in use.
    pub(crate) numbers: u32,
    /// The affine forms of the values. `None` if the program has no floating-point variables.
    pub(crate) zonotope: Option<Arc<Zonotope>>,
}

impl Clone for IntervalState {
    fn clone(&self) -> Self {
        steps::charge(BLOCK_COPY_COST, self.vars.len() / VARIABLES_PER_BLOCK);
        Self {
            vars: self.vars.clone(),
            memory: Arc::clone(&self.memory),
            zonotope: self.zonotope.clone(),
            ..*self
        }
    }
}

impl IntervalState {
    pub(crate) fn top(program: &Program) -> Self {
        let vars = (0..program.vars.len()).map(|var| Value::top(program, VarId::new(var)));
        let zonotope = program.vars.iter().any(|var| var.float.is_some()).then(Arc::default);
        Self { vars: vars.collect(), zonotope, ..Self::default() }
    }

    /// The possible values of a variable.
    pub(crate) fn interval(&self, var: VarId) -> ValueInterval {
        self.get(var).interval
    }

    pub(crate) fn get(&self, var: VarId) -> Value {
        self.vars[var.index()]
    }

    pub(crate) fn set(&mut self, var: VarId, value: Value) {
        self.vars[var.index()] = self.numbered(value);
    }

    /// Returns `value` with a fresh value number if it has none, so that its copies are known to be
    /// equal.
    pub(crate) fn numbered(&mut self, mut value: Value) -> Value {
        if value.number == 0 {
            self.numbers += 1;
            value.number = self.numbers;
            self.constrain_zonotope(value);
        }
        value
    }

    fn constrain_zonotope(&mut self, value: Value) {
        if let Some(zonotope) = &mut self.zonotope
            && let ValueInterval::Float(bounds @ FloatInterval { ty, low, high, .. }) =
                value.interval
            && bounds.is_finite()
        {
            let symbol = NoiseSymbol { sort: Sort::Float(ty), low, high };
            Arc::make_mut(zonotope).constrain(value.number, symbol);
        }
    }

    fn numbered_values(&self) -> impl Iterator<Item = Value> {
        let cells = self.memory.values().map(|(_, value)| value);
        self.vars.iter().chain(cells).copied().filter(|value| value.number != 0)
    }

    /// Drops all affine relations: every finite float becomes an independent symbol.
    pub(crate) fn forget_forms(&mut self) {
        if self.zonotope.is_some() {
            self.zonotope = Some(Arc::default());
            Vec::from_iter(self.numbered_values())
                .into_iter()
                .for_each(|v| self.constrain_zonotope(v));
        }
    }

    /// Whether the zonotope says no more than the intervals.
    pub(crate) fn is_box(&self) -> bool {
        let mut plain = self.clone();
        plain.forget_forms();
        plain.zonotope == self.zonotope
    }

    /// Garbage-collects the forms of dead values.
    pub(crate) fn collect_forms(&mut self) {
        let live: BTreeSet<u32> = self.numbered_values().map(|value| value.number).collect();
        if let Some(zonotope) = &mut self.zonotope {
            Arc::make_mut(zonotope).retain(|number| live.contains(&number));
        }
    }

    /// Restricts a variable, and all values with its number, to a subset of its interval.
    pub(crate) fn restrict(&mut self, program: &Program, var: VarId, interval: ValueInterval) {
        self.vars[var.index()].interval = interval;
        let number @ 1.. = self.get(var).number else { return };
        self.constrain_zonotope(self.get(var));
        for (other, data) in self.vars.iter_mut().zip(&program.vars) {
            if other.number == number
                && other.interval.as_constant().is_none()
                && interval.fits(data.ty)
            {
                other.interval = interval;
            }
        }
        if self.memory.values().any(|(_, cell)| cell.number == number) {
            let cells = Arc::make_mut(&mut self.memory).values_mut().map(|(_, cell)| cell);
            cells.filter(|cell| cell.number == number).for_each(|cell| cell.interval = interval);
        }
    }

    /// The non-trivial bounds of the source variables that `func` can access, as conditions.
    pub fn facts(&self, program: &Program, func: FuncId, exprs: &mut Exprs) -> Vec<ExprId> {
        let mut facts = Vec::new();
        for (at, (data, value)) in program.vars.iter().zip(&self.vars).enumerate() {
            if data.temporary
                || data.truth
                || ![Scope::Global, Scope::Local(func)].contains(&data.scope)
            {
                continue;
            }
            let Interval { low, high } = value.interval.integers();
            let bounds = match data.float.map(|ty| value.interval.floats(ty)) {
                Some(f) => {
                    [f.low, f.high].map(|x| (!f.nan && x.is_finite()).then(|| f.ty.encode(x)))
                }
                None => {
                    [(low > data.ty.min()).then_some(low), (high < data.ty.max()).then_some(high)]
                }
            };
            let [low, high] = bounds.map(|bound| Some(exprs.constant(data.ty, bound?)));
            let var = Some(exprs.var(VarId::new(at), data.ty));
            let sides =
                if low == high { [var.zip(low), None] } else { [low.zip(var), var.zip(high)] };
            let op = if low == high { CmpOp::Eq } else { CmpOp::Le };
            facts.extend(sides.into_iter().flatten().map(|(left, right)| match data.float {
                Some(ty) => exprs.float_cmp(op, ty, left, right),
                None => exprs.cmp(op, left, right),
            }));
        }
        facts
    }
}

impl fmt::Display for IntervalState {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        (0..self.vars.len()).map(VarId::new).try_for_each(|var| match self.interval(var) {
            ValueInterval::Int(values) => write!(f, "{var}:{values} "),
            ValueInterval::Float(values) => write!(f, "{var}:{values} "),
        })
    }
}
