// SPDX-License-Identifier: Apache-2.0
//! Intervals as a [`Domain`], for abstract interpretation with trace partitioning.

use std::collections::BTreeSet;
use std::sync::Arc;

use cfa::{ExprId, Exprs, FuncId, NodeId, Op, Program, Step, VarId};
use cpa_core::PartitionKey;
use cpa_core::domain::{Cfg, Detail, Domain, Env, Level, Passes, Simple};
use numeric::{FloatInterval, ValueInterval};

use crate::input_box::{Input, InputBox};
use crate::roles::{factors, flags, single_inputs};
use crate::state::{IntervalState, Value};
use crate::transfer::Transfer;
use crate::widening::{Thresholds, Widening};

/// The number of widenings after which the thresholds are ignored.
const THRESHOLD_WIDENINGS: u32 = 38;
/// The greatest absolute value of a counter for which each value gets its own partition of states.
const MAX_COUNT: u128 = 32;
/// The number of subintervals for each operand of nonlinear operations, if one, two or three such
/// operands are subdivided.
const SUBINTERVALS: [u32; 3] = [64, 16, 8];
/// The maximum number of successive bisections of the input ranges, summed over all inputs.
const MAX_BISECTIONS: u32 = 64;

/// Intervals of variables and memory cells (Cousot and Cousot, 1977). Affine forms refine them
/// between two joins.
///
/// States are kept apart by the values of flags from [`Detail::Full`] on, and by those of small
/// counters from [`Detail::Modes`] on.
#[derive(Clone)]
pub struct IntervalDomain {
    cfg: Cfg,
    pub(crate) transfer: Arc<Transfer>,
    pub(crate) thresholds: Arc<Thresholds>,
    pub(crate) flags: Vec<VarId>,
    counters: Vec<VarId>,
    detail: Detail,
    /// The variables whose intervals are subdivided at the start of each loop iteration.
    factors: Vec<VarId>,
    iteration_starts: BTreeSet<NodeId>,
    /// The inputs whose ranges may be bisected, each with the variable it is assigned to.
    inputs: Vec<(Input, VarId)>,
    part: InputBox,
}

impl IntervalDomain {
    /// Creates the domain for the program of `transfer`. Paths end at the
    /// [alarms](Transfer::alarms) of `transfer`.
    pub fn along(transfer: Arc<Transfer>) -> Self {
        let program = &transfer.program;
        Self {
            cfg: Cfg::Program(Arc::clone(program)),
            thresholds: Thresholds::new(program).into(),
            flags: flags(program, false),
            counters: flags(program, true),
            detail: Detail::Full,
            factors: Vec::new(),
            iteration_starts: BTreeSet::new(),
            inputs: single_inputs(program),
            part: InputBox::default(),
            transfer,
        }
    }

    /// A copy of this domain in which each iteration of a loop starts with up to 512 states that
    /// give the operands of nonlinear floating-point operations narrow intervals. `None` if there
    /// are no such operations.
    pub fn subdividing(&self) -> Option<Self> {
        let factors = factors(&self.transfer.program);
        let heads = self.transfer.program.loops.heads.iter();
        let iteration_starts = heads.flat_map(|&head| self.transfer.skipping(head)).collect();
        (!factors.is_empty()).then(|| Self { factors, iteration_starts, ..self.clone() })
    }

    /// Two domains that each analyse the executions with one half of the values of an input, and
    /// together all that this one does. `None` if no input can be bisected further.
    pub fn bisected(&self) -> Option<[Self; 2]> {
        if self.part.depth() >= MAX_BISECTIONS {
            return None;
        }
        let halves = self.part.bisect(&self.transfer.program, &self.inputs)?;
        Some(halves.map(|part| Self { part, ..self.clone() }))
    }

    pub(crate) fn successors(&self, state: IntervalState, step: Step) -> Vec<IntervalState> {
        let program = &*self.transfer.program;
        let mut next = self.transfer.advance(state, step, || IntervalState::top(program));
        if let Op::Havoc { var, .. } = program.edge(step.edge()).op {
            let values = self.part.interval(program, (step.edge(), 0), var);
            next.iter_mut().for_each(|state| state.set(var, Value::new(values)));
        }
        next
    }

    /// Splits `state` into states that together cover it, by subdividing the intervals of up to
    /// three operands of nonlinear floating-point operations.
    fn subdivide(&self, program: &Program, state: &IntervalState) -> Vec<IntervalState> {
        let mut numbers = BTreeSet::new();
        let wide = self.factors.iter().filter_map(|&var| {
            let ValueInterval::Float(values) = state.interval(var) else { return None };
            let wide = values.is_finite() && (values.high - values.low).is_normal();
            (wide && numbers.insert(state.get(var).number)).then_some((var, values))
        });
        let wide: Vec<_> = wide.take(SUBINTERVALS.len()).collect();
        let mut states = vec![state.clone()];
        for &(var, FloatInterval { ty, low, high, .. }) in &wide {
            let count = SUBINTERVALS[wide.len() - 1];
            let width = (high - low) / f64::from(count);
            let cut = |at| if at == count { high } else { high.min(low + width * f64::from(at)) };
            for state in std::mem::take(&mut states) {
                for (at, mut part) in (0..count).zip(std::iter::repeat(state)) {
                    let values = FloatInterval::new(ty, cut(at), cut(at + 1));
                    part.restrict(program, var, ValueInterval::Float(values));
                    states.push(part);
                }
            }
        }
        states
    }

    fn variables(&self) -> impl Iterator<Item = VarId> + use<> {
        (0..self.transfer.program.vars.len()).map(VarId::new)
    }
}

impl Domain for IntervalDomain {
    const NAME: &str = "interval";
    type State = IntervalState;

    fn cfg(&self) -> &Cfg {
        &self.cfg
    }

    fn top(&mut self) -> IntervalState {
        IntervalState::top(&self.transfer.program)
    }

    fn post(
        &mut self,
        _: &mut Env<'_>,
        state: IntervalState,
        step: Step,
        next: &mut Vec<IntervalState>,
    ) {
        let program = &*self.transfer.program;
        if self.iteration_starts.contains(&step.source(program)) {
            let parts = self.subdivide(program, &state);
            next.extend(parts.into_iter().flat_map(|part| self.successors(part, step)));
        } else {
            next.extend(self.successors(state, step));
        }
    }

    /// Tests inclusion by intervals. Affine forms are not compared, so a state with affine
    /// relations includes only itself.
    fn leq(&mut self, lesser: &IntervalState, greater: &IntervalState) -> bool {
        lesser == greater || greater.covers(&self.transfer.program, lesser) && greater.is_box()
    }

    fn join(&mut self, mut one: IntervalState, other: IntervalState) -> IntervalState {
        one.widen(&self.transfer.program, &other, Widening::None);
        one
    }

    fn widen(&mut self, mut old: IntervalState, new: IntervalState, earlier: u32) -> IntervalState {
        let widening = self.thresholds.schedule(earlier, 0, THRESHOLD_WIDENINGS);
        old.widen(&self.transfer.program, &new, widening);
        old
    }

    fn key(&self, state: &IntervalState, _: Level) -> PartitionKey {
        let constant = |&var: &VarId| Some((var, state.interval(var).as_constant()?));
        let mut features = Vec::new();
        if self.detail >= Detail::Full {
            features.extend(self.flags.iter().filter_map(constant));
        }
        if self.detail >= Detail::Modes {
            let counts = self.counters.iter().filter_map(constant);
            features.extend(counts.filter(|(_, count)| count.unsigned_abs() <= MAX_COUNT));
        }
        PartitionKey::of(features)
    }

    fn forget_dead(&self, state: &mut IntervalState, func: FuncId, live: &[VarId]) {
        for &var in &self.transfer.locals[func.index()] {
            if live.binary_search(&var).is_err() {
                state.vars[var.index()] = Value::top(&self.transfer.program, var);
            }
        }
    }
}

impl Simple for IntervalDomain {
    fn reduce(&self, entry: &IntervalState, shared: impl Fn(VarId) -> bool) -> IntervalState {
        let mut reduced = entry.clone();
        for var in self.variables().filter(|&var| !shared(var)) {
            reduced.vars[var.index()] = Value::top(&self.transfer.program, var);
        }
        reduced
    }

    /// The state after a call: the memory and the `shared` variables of `exit`, and the other
    /// variables of `entry`. Only intervals are taken from `entry`, since the two states number
    /// their values independently.
    fn expand(
        &self,
        entry: &IntervalState,
        exit: &IntervalState,
        shared: impl Fn(VarId) -> bool,
    ) -> IntervalState {
        let mut expanded = exit.clone();
        for var in self.variables().filter(|&var| !shared(var)) {
            expanded.set(var, Value::new(entry.interval(var)));
        }
        expanded
    }
}

impl Passes for IntervalDomain {
    fn new(_: &Arc<Program>, cfg: &Cfg) -> Option<Self> {
        let Cfg::Program(program) = cfg else { return None };
        Some(Self::along(Transfer::everywhere(Arc::clone(program)).into()))
    }

    fn set_detail(&mut self, detail: Detail) {
        self.detail = detail;
    }

    fn conditions(&self, state: &IntervalState, func: FuncId, exprs: &mut Exprs) -> Vec<ExprId> {
        state.facts(&self.transfer.program, func, exprs)
    }
}
