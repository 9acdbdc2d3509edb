// SPDX-License-Identifier: Apache-2.0
//! Chaotic iteration with widening and narrowing at loop heads (Cousot and Cousot, 1977).

use std::collections::{BTreeMap, BTreeSet};

use cfa::{ExprKind, FloatOp, NodeId, Program, VarId};
use cpa_core::{Cx, Stop};
use numeric::{FloatInterval, ValueInterval};

use crate::input_box::{Input, InputBox};
use crate::roles::{assignments, closure, flags};
use crate::state::IntervalState;
use crate::trace_partitioning::{Key, Propagator, Segment, partition};
use crate::transfer::{Alarm, Point};

/// The most partitions per loop head.
const MAX_PARTITIONS: usize = 32;
/// The number of updates of a state before widening starts.
const WIDENING_DELAY: u32 = 2;
/// The number of updates after which widening ignores the thresholds.
const THRESHOLD_UPDATES: u32 = 40;
/// The most narrowing passes.
const MAX_NARROWINGS: u32 = 12;
/// The number of subintervals per factor when one, two or three factors are subdivided.
const SUBINTERVALS: [u32; 3] = [64, 16, 8];
/// The most bisections of an input box.
const MAX_DEPTH: u32 = 64;
/// The most steps for one of several input boxes.
const MAX_BOX_STEPS: u64 = 150_000;
/// The most steps in total.
const MAX_STEPS: u64 = 10_000_000;
/// The most loop heads, counting each calling context.
const MAX_HEADS: usize = 4096;

/// Inductive states by loop head.
pub(crate) type Proof = BTreeMap<NodeId, Vec<IntervalState>>;

/// A resumable search for a proof.
pub(crate) trait Solver {
    /// Fails with [`Stop::GaveUp`] if this solver cannot find a proof.
    fn solve(&mut self, cx: &Cx, propagator: &mut Propagator) -> Result<Proof, Stop>;
}

/// A partition of a loop head, or `None` for the start of the program.
type Source = Option<(Point, Key)>;

#[derive(Default)]
struct Head {
    /// The state of each partition and its number of updates.
    states: BTreeMap<Key, (IntervalState, u32)>,
    /// An index into [`Fixpoint::criteria`].
    criterion: usize,
}

/// The iteration for one input box.
#[derive(Default)]
struct Iteration {
    inputs: InputBox,
    /// The inputs read before the first loop.
    read: BTreeSet<(Input, VarId)>,
    heads: BTreeMap<Point, Head>,
    worklist: BTreeSet<Source>,
    alarms: BTreeMap<Source, Alarm>,
    narrowings: u32,
    first_step: u64,
}

impl Iteration {
    fn new(inputs: InputBox, first_step: u64) -> Self {
        Self { inputs, first_step, worklist: BTreeSet::from([None]), ..Self::default() }
    }

    fn sources(&self) -> BTreeSet<Source> {
        let partitions = self.heads.iter().flat_map(|(point, head)| {
            head.states.keys().map(|key| Some((point.clone(), key.clone())))
        });
        partitions.chain([None]).collect()
    }
}

/// Finds inductive intervals.
pub(crate) struct Fixpoint {
    /// Partitioning variables, from fine to coarse: flags and counters, flags, none.
    criteria: [Vec<VarId>; 3],
    /// The variables whose intervals are subdivided at loop heads.
    factors: Vec<VarId>,
    /// Whether a box without a proof is bisected.
    bisect: bool,
    pending: Vec<InputBox>,
    current: Iteration,
    last_step: u64,
    proof: Proof,
}

impl Solver for Fixpoint {
    fn solve(&mut self, cx: &Cx, propagator: &mut Propagator) -> Result<Proof, Stop> {
        loop {
            let result = self.iterate(cx, propagator);
            let (program, current) = (&propagator.transfer.program, &mut self.current);
            match result {
                Ok(()) => {
                    for ((_, node), head) in std::mem::take(&mut current.heads) {
                        let states = self.proof.entry(node).or_default();
                        states.extend(head.states.into_values().map(|(state, _)| state));
                        if states.len() > MAX_PARTITIONS {
                            *states =
                                partition(program, &[], states.drain(..)).into_values().collect();
                        }
                    }
                }
                Err(stop @ Stop::GaveUp(_))
                    if self.bisect && current.inputs.depth() < MAX_DEPTH =>
                {
                    let read = Vec::from_iter(current.read.iter().copied());
                    self.pending.extend(current.inputs.bisect(program, &read).ok_or(stop)?);
                }
                Err(stop) => return Err(stop),
            }
            let Some(inputs) = self.pending.pop() else {
                return Ok(std::mem::take(&mut self.proof));
            };
            *current = Iteration::new(inputs, propagator.steps);
        }
    }
}

impl Fixpoint {
    pub(crate) fn new(propagator: &Propagator, factors: Vec<VarId>, bisect: bool) -> Self {
        let criteria =
            [flags(&propagator.transfer.program, true), propagator.flags.clone(), vec![]];
        let current = Iteration::new(InputBox::default(), propagator.steps);
        let last_step = propagator.steps + MAX_STEPS;
        Self { criteria, factors, bisect, pending: vec![], current, last_step, proof: Proof::new() }
    }

    /// Alternates ascending and descending iteration until inductive states raise no alarm.
    fn iterate(&mut self, cx: &Cx, propagator: &mut Propagator) -> Result<(), Stop> {
        loop {
            let stable = self.ascend(cx, propagator)?;
            let Some(&alarm) = self.current.alarms.values().next() else {
                return stable.then_some(()).ok_or(Stop::GaveUp("too many interval states".into()));
            };
            if !stable
                || self.current.narrowings == MAX_NARROWINGS
                || !self.narrow(cx, propagator)?
            {
                return Err(alarm.stop(&propagator.transfer.program));
            }
            self.current.narrowings += 1;
        }
    }

    /// Widens, inner loops first, until the states are inductive. Returns `false` at a limit.
    fn ascend(&mut self, cx: &Cx, propagator: &mut Propagator) -> Result<bool, Stop> {
        let program = propagator.transfer.program.clone();
        let depth = |source: &&Source| {
            let Some(((calls, node), _)) = source else { return 0 };
            let sites = calls.iter().map(|&call| program.edge(call).src);
            sites.chain([*node]).map(|node| program.loops.around(node).count()).sum::<usize>()
        };
        while let Some(source) = self.current.worklist.iter().max_by_key(depth).cloned() {
            let mut segment = Segment::default();
            self.follow(cx, propagator, &source, &mut segment)?;
            self.current.worklist.remove(&source);
            match segment.alarm {
                Some(alarm) => self.current.alarms.insert(source, alarm),
                None => self.current.alarms.remove(&source),
            };
            for (point, states) in segment.arrived {
                self.update(propagator, &point, states);
            }
            // Bisecting a difficult box is cheaper than narrowing.
            let Iteration { heads, alarms, first_step, .. } = &self.current;
            let difficult = !alarms.is_empty() || propagator.steps > first_step + MAX_BOX_STEPS;
            if heads.len() > MAX_HEADS
                || propagator.steps > self.last_step
                || self.bisect && difficult
            {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// One descending iteration. Returns whether some state shrank.
    fn narrow(&mut self, cx: &Cx, propagator: &mut Propagator) -> Result<bool, Stop> {
        let mut segment = Segment::default();
        for source in self.current.sources() {
            self.follow(cx, propagator, &source, &mut segment)?;
        }
        let program = &propagator.transfer.program;
        let mut shrank = segment.arrived.len() < self.current.heads.len();
        for (point, head) in &mut self.current.heads {
            let arrived = segment.arrived.remove(point).unwrap_or_default();
            let mut arrived = partition(program, &self.criteria[head.criterion], arrived);
            head.states.retain(|key, (state, _)| {
                shrank |= arrived.get(key).is_none_or(|new| !new.covers(program, state));
                let Some(new) = arrived.remove(key) else { return false };
                *state = new;
                state.forget_forms();
                true
            });
        }
        self.current.worklist = self.current.sources();
        self.current.alarms.clear();
        Ok(shrank)
    }

    /// Merges states into a loop head and schedules the partitions that change.
    fn update(&mut self, propagator: &Propagator, point: &Point, states: Vec<IntervalState>) {
        let program = &propagator.transfer.program;
        let Iteration { heads, worklist, alarms, .. } = &mut self.current;
        let head = heads.entry(point.clone()).or_default();
        for (key, mut new) in partition(program, &self.criteria[head.criterion], states) {
            match head.states.get_mut(&key) {
                Some((state, _)) if state.covers(program, &new) => continue,
                Some((state, updates)) => {
                    let widening =
                        propagator.thresholds.schedule(*updates, WIDENING_DELAY, THRESHOLD_UPDATES);
                    state.widen(program, &new, widening);
                    *updates += 1;
                }
                None => {
                    new.forget_forms();
                    head.states.insert(key.clone(), (new, 0));
                }
            }
            worklist.insert(Some((point.clone(), key)));
        }
        while head.states.len() > MAX_PARTITIONS {
            head.criterion += 1;
            let all = std::mem::take(&mut head.states).into_values().map(|(state, _)| state);
            let all = partition(program, &self.criteria[head.criterion], all);
            head.states = all.into_iter().map(|(key, state)| (key, (state, 0))).collect();
            let elsewhere = |source: &Source| source.as_ref().is_none_or(|(at, _)| at != point);
            worklist.retain(elsewhere);
            alarms.retain(|source, _| elsewhere(source));
            worklist.extend(head.states.keys().map(|key| Some((point.clone(), key.clone()))));
        }
    }

    fn follow(
        &mut self,
        cx: &Cx,
        propagator: &mut Propagator,
        source: &Source,
        segment: &mut Segment,
    ) -> Result<(), Stop> {
        let Some((point, key)) = source else {
            // The box applies only here: after a loop head an input may be read repeatedly.
            propagator.follow(cx, &self.current.inputs, propagator.start.clone(), segment)?;
            self.current.read.append(&mut segment.inputs);
            return Ok(());
        };
        let (state, _) = &self.current.heads[point].states[key];
        for state in self.subdivide(&propagator.transfer.program, state) {
            propagator.follow(cx, &InputBox::default(), (point.clone(), state), segment)?;
        }
        Ok(())
    }

    /// Covers a state by states in which the factors have narrow intervals.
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
}

/// The floating-point variables in nonlinear products and quotients, and those copied to them.
pub(crate) fn factors(program: &Program) -> Vec<VarId> {
    let exprs = &program.exprs;
    let nonlinear = exprs.ids().filter(|&id| {
        matches!(exprs.get(id).kind, ExprKind::Float(FloatOp::Mul | FloatOp::Div, ..))
            && exprs.operands(id).all(|operand| exprs.as_const(operand).is_none())
    });
    let source = |(var, value)| Some((var, exprs.converted_var(value)?));
    let copies: Vec<_> = assignments(program).into_iter().filter_map(source).collect();
    let found = closure(nonlinear.flat_map(|id| exprs.vars(id)).collect(), &copies);
    found.into_iter().filter(|&var| program.var(var).float.is_some()).collect()
}
