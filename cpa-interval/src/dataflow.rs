// SPDX-License-Identifier: Apache-2.0
//! A context-sensitive data-flow analysis with continuous precision refinement (Beyer, Dangl and
//! Wendler, *Boosting k-Induction with Continuously-Refined Invariants*, 2015, section 3).
//!
//! Each round computes a fixpoint at a higher precision than the one before: it widens with
//! thresholds at loop heads and then narrows twice. States are kept apart if they differ in the
//! constant values of *important* variables, those that are tested closest to a target. Paths end
//! at targets, recursive calls and unsupported constructs; a round that meets none is a proof.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

use cfa::{NodeId, Op, Program, VarId};
use cpa_core::{Cx, Stop};
use numeric::Interval;

use crate::set_state::SetState;
use crate::transfer::{Point, Transfer};

/// The number of rounds without partitions, which give up after [`MAX_STEPS`].
pub const BASIC_ROUNDS: u32 = 2;
/// The number of steps after which a basic round gives up.
const MAX_STEPS: u64 = 400_000;
/// The number of states above which no further partition is opened; this bounds the memory.
const MAX_STATES: usize = 50_000;
/// The number of steps between two checks of the budget.
const CHECK_INTERVAL: u64 = 32;
/// The number of descending iterations.
const NARROWINGS: u32 = 2;

/// The precision of one round.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
struct Precision {
    /// The most intervals per variable.
    parts: usize,
    /// The number of joins at a loop head before widening starts.
    delay: u64,
    /// The number of important variables.
    variables: usize,
    /// The most partitions at a point. All further states share one more.
    partitions: usize,
}

impl Precision {
    fn of_round(round: u32) -> Self {
        let Some(refinements) = round.checked_sub(1) else {
            return Self { parts: 1, delay: 2, variables: 0, partitions: 0 };
        };
        Self {
            parts: 12,
            delay: 2u64.saturating_pow(refinements).saturating_mul(30),
            variables: 3usize.saturating_pow(refinements) - 1,
            partitions: 4usize.saturating_pow(refinements).saturating_mul(2),
        }
    }
}

/// The result of one round.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Round {
    /// The states at the reachable loop heads, whose union contains every visit before the first
    /// target, recursive call or unsupported construct. `None` if the round has given up.
    pub heads: Option<BTreeMap<Point, Vec<SetState>>>,
    /// Whether none of these three is reachable.
    pub is_safe: bool,
}

/// The sequence of rounds on one program.
pub struct Refinement {
    transfer: Transfer,
    thresholds: Vec<i128>,
    /// The variables of branch conditions, by their distance from a target.
    tested: Vec<VarId>,
    rounds: u32,
    /// The round in progress; `None` after the last.
    current: Option<Fixpoint>,
}

impl Refinement {
    /// Prepares the analysis of the paths to `targets`.
    pub fn new(program: Arc<Program>, targets: BTreeSet<NodeId>) -> Self {
        let constants = program.exprs.ids().filter_map(|id| program.exprs.as_const(id)).chain([0]);
        let thresholds = BTreeSet::from_iter(constants.flat_map(|c| [c - 1, c, c + 1]));
        let tested = tested_variables(&program, &targets);
        let transfer = Transfer::new(program, targets);
        let current = Some(Fixpoint::new(&transfer, &tested, Precision::of_round(0)));
        Self { transfer, thresholds: Vec::from_iter(thresholds), tested, rounds: 0, current }
    }

    /// Completes the next round. Returns `None` after a proof, or if a higher precision would change
    /// nothing. While a loop needs widening, there is always another round.
    ///
    /// # Errors
    /// If the budget of `cx` runs out; a later call resumes.
    pub fn next_round(&mut self, cx: &Cx) -> Result<Option<Round>, Stop> {
        let Some(fixpoint) = &mut self.current else { return Ok(None) };
        let is_basic = self.rounds < BASIC_ROUNDS;
        let max_steps = if is_basic { MAX_STEPS } else { u64::MAX };
        let round = if fixpoint.ascend(cx, &self.transfer, &self.thresholds, max_steps)? {
            fixpoint.descend(cx, &self.transfer)?
        } else {
            Round { heads: None, is_safe: false }
        };
        let may_improve =
            is_basic || fixpoint.was_limited || fixpoint.important.len() < self.tested.len();
        self.rounds += 1;
        self.current = (may_improve && !round.is_safe)
            .then(|| Fixpoint::new(&self.transfer, &self.tested, Precision::of_round(self.rounds)));
        Ok(Some(round))
    }
}

/// The variables of branch conditions, in the order of a backward breadth-first search.
fn tested_variables(program: &Program, targets: &BTreeSet<NodeId>) -> Vec<VarId> {
    let mut before = vec![Vec::new(); program.nodes.len()];
    for edge in &program.edges {
        before[edge.dst.index()].push(edge.src);
        if let Op::Call { callee, .. } = edge.op
            && let Some(body) = program.func(callee).body
        {
            before[body.entry.index()].push(edge.src);
            before[edge.dst.index()].push(body.exit);
        }
    }
    let (mut queue, mut visited) = (VecDeque::from_iter(targets.iter().copied()), targets.clone());
    let (mut tested, mut known) = (Vec::new(), BTreeSet::new());
    while let Some(node) = queue.pop_front() {
        for &edge in &program.node(node).entering {
            if let Op::Assume { cond, .. } = program.edge(edge).op {
                tested.extend(program.exprs.vars(cond).into_iter().filter(|&x| known.insert(x)));
            }
        }
        queue.extend(before[node.index()].iter().filter(|&&source| visited.insert(source)));
    }
    tested
}

/// The important variables that are constant in all states of a partition, with their values.
type Partition = Vec<(VarId, i128)>;

/// The states at loop heads, join points, function entries and return sites.
type States = BTreeMap<Point, BTreeMap<Partition, SetState>>;

/// The computation of one round.
struct Fixpoint {
    precision: Precision,
    important: Vec<VarId>,
    states: States,
    /// The number of states.
    size: usize,
    /// The states to propagate, by rank.
    worklist: BTreeSet<(Vec<u32>, Point, Partition)>,
    /// How often each state at a loop head has grown.
    updates: BTreeMap<(Point, Partition), u64>,
    /// The descending iteration in progress.
    descent: Option<Descent>,
    descents: u32,
    steps: Steps,
    /// Whether the delay of widening or the number of partitions has not sufficed.
    was_limited: bool,
}

/// One application of the transfer relation to all states.
struct Descent {
    pending: Vec<(Point, Partition)>,
    next: States,
    has_alarm: bool,
}

/// Counts the steps, and checks the budget after every few.
#[derive(Default)]
struct Steps {
    done: u64,
    next_check: u64,
}

impl Steps {
    fn check(&mut self, cx: &Cx) -> Result<(), Stop> {
        if self.done >= self.next_check {
            cx.check()?;
            self.next_check = self.done + CHECK_INTERVAL;
        }
        Ok(())
    }
}

impl Fixpoint {
    fn new(transfer: &Transfer, tested: &[VarId], precision: Precision) -> Self {
        let entry = (Vec::new(), transfer.program.entry);
        Self {
            precision,
            important: tested.iter().copied().take(precision.variables).collect(),
            states: initial_states(&transfer.program, precision),
            size: 1,
            worklist: BTreeSet::from([(transfer.rank(&entry), entry, Partition::new())]),
            updates: BTreeMap::new(),
            descent: None,
            descents: 0,
            steps: Steps::default(),
            was_limited: false,
        }
    }

    fn partition(&self, state: &SetState) -> Partition {
        self.important.iter().filter_map(|&var| Some((var, state.constant(var)?))).collect()
    }

    /// Iterates to a fixpoint. Returns `false` if that takes more than `max_steps`.
    fn ascend(
        &mut self,
        cx: &Cx,
        transfer: &Transfer,
        thresholds: &[i128],
        max_steps: u64,
    ) -> Result<bool, Stop> {
        loop {
            self.steps.check(cx)?;
            let Some((_, point, partition)) = self.worklist.pop_first() else { return Ok(true) };
            if self.steps.done > max_steps {
                return Ok(false);
            }
            let state = &self.states[&point][&partition];
            for (to, new) in propagate(transfer, &point, state, &mut self.steps).arrived {
                self.add(transfer, thresholds, to, new);
            }
        }
    }

    /// Merges a state into its partition at a point.
    fn add(&mut self, transfer: &Transfer, thresholds: &[i128], to: Point, new: SetState) {
        let (program, Precision { parts, delay, partitions, .. }) =
            (&*transfer.program, self.precision);
        let mut partition = self.partition(&new);
        let here = self.states.entry(to.clone()).or_default();
        let has_room = here.len() < partitions && self.size < MAX_STATES;
        if !has_room && !partition.is_empty() && !here.contains_key(&partition) {
            self.was_limited |= self.size < MAX_STATES;
            partition.clear();
        }
        let merged = match here.get(&partition) {
            None => {
                self.size += 1;
                new
            }
            Some(old) if new.leq(old) => return,
            Some(old) if !program.loops.is_head(to.1) => old.join(program, &new),
            Some(old) => {
                let count = self.updates.entry((to.clone(), partition.clone())).or_default();
                *count += 1;
                if *count <= delay {
                    old.join(program, &new)
                } else {
                    self.was_limited = true;
                    let parts = if *count - delay <= delay { parts } else { 1 };
                    old.combine(program, &new, |a, b, ty| {
                        a.widen(b, thresholds, Interval::of_type(ty), parts)
                    })
                }
            }
        };
        here.insert(partition.clone(), merged);
        self.worklist.insert((transfer.rank(&to), to, partition));
    }

    /// Narrows the fixpoint. The states contain all executions before each iteration, hence after it.
    fn descend(&mut self, cx: &Cx, transfer: &Transfer) -> Result<Round, Stop> {
        let program = &*transfer.program;
        let is_safe = loop {
            let Descent { next, has_alarm, .. } = self.apply(cx, transfer)?;
            let descends = next.iter().all(|(point, partitions)| {
                partitions.iter().all(|(partition, new)| {
                    let old = self.states.get(point).and_then(|old| old.get(partition));
                    old.is_some_and(|old| new.leq(old))
                })
            });
            if !descends || next == self.states {
                break !has_alarm;
            }
            self.states = next;
            self.descents += 1;
            if !has_alarm || self.descents == NARROWINGS {
                break !has_alarm;
            }
        };
        let heads = std::mem::take(&mut self.states)
            .into_iter()
            .filter(|((_, node), _)| program.loops.is_head(*node))
            .map(|(point, partitions)| (point, partitions.into_values().collect()));
        Ok(Round { heads: Some(heads.collect()), is_safe })
    }

    /// Propagates all states once.
    fn apply(&mut self, cx: &Cx, transfer: &Transfer) -> Result<Descent, Stop> {
        let program = &*transfer.program;
        let mut descent = self.descent.take().unwrap_or_else(|| {
            let keys = self.states.iter().flat_map(|(point, partitions)| {
                partitions.keys().map(|partition| (point.clone(), partition.clone()))
            });
            let next = initial_states(program, self.precision);
            Descent { pending: keys.collect(), next, has_alarm: false }
        });
        loop {
            if let Err(stop) = self.steps.check(cx) {
                self.descent = Some(descent);
                return Err(stop);
            }
            let Some((point, partition)) = descent.pending.pop() else { return Ok(descent) };
            let Successors { arrived, has_alarm } =
                propagate(transfer, &point, &self.states[&point][&partition], &mut self.steps);
            descent.has_alarm |= has_alarm;
            for (to, new) in arrived {
                let mut partition = self.partition(&new);
                if !self.states.get(&to).is_some_and(|old| old.contains_key(&partition)) {
                    partition.clear();
                }
                let state = descent.next.entry(to).or_default().entry(partition);
                state.and_modify(|old| *old = old.join(program, &new)).or_insert(new);
            }
        }
    }
}

fn initial_states(program: &Program, precision: Precision) -> States {
    let top = BTreeMap::from([(Partition::new(), SetState::top(precision.parts))]);
    States::from([((Vec::new(), program.entry), top)])
}

/// Where the paths from one state end.
struct Successors {
    arrived: Vec<(Point, SetState)>,
    /// Whether one ends at a target, a recursive call or an unsupported construct.
    has_alarm: bool,
}

/// Follows all paths to the next join points, loop heads, function entries and return sites.
fn propagate(
    transfer: &Transfer,
    point: &Point,
    state: &SetState,
    steps: &mut Steps,
) -> Successors {
    let program = &transfer.program;
    let mut stack = vec![(point.clone(), state.clone())];
    let mut result = Successors { arrived: Vec::new(), has_alarm: false };
    while let Some((point, state)) = stack.pop() {
        steps.done += 1;
        let Ok(successors) = transfer.successors(&point, state) else {
            result.has_alarm = true;
            continue;
        };
        for (to, state) in successors {
            let stored = match program.node(to.1).entering[..] {
                [edge] => {
                    program.loops.is_head(to.1) || matches!(program.edge(edge).op, Op::Call { .. })
                }
                _ => true,
            };
            if stored { &mut result.arrived } else { &mut stack }.push((to, state));
        }
    }
    result
}
