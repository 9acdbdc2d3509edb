// SPDX-License-Identifier: Apache-2.0
//! State-space search, with counterexample confirmation and refinement.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::hash::BuildHasher;
use std::ops::Bound;
use std::sync::Arc;

use cfa::{EdgeId, NodeId, Program};
use cfa_interp::End;
use cpa_core::{
    Convergence, Cx, Engine, Facts, Outcome, Progress, Reason, Statistics, Stop, Verdict,
};
use indexmap::IndexMap;
use rustc_hash::{FxBuildHasher, FxHashSet};

use super::concretisation::{Segment, inputs};
use super::refinement::Precision;
use super::state::State;
use super::symbolic_execution::{Decisions, Path, StepResult, SymbolicExecutor};
use super::thresholds::Thresholds;
use super::widening::Widening;
use crate::verdicts::Problem;

/// The step limit for a test vector that is not yet known to reach a target.
const GUESSED_STEPS: u64 = 1 << 22;

/// Steps between two budget checks.
const SLICE: u32 = 1 << 12;
/// States between two progress reports.
const REPORT_STATES: usize = 1024;
/// Fewer revisits of known states are no evidence of a finite state space.
const MANY_REVISITS: usize = 256;
/// A variable that needs more exact values is probably an unbounded counter.
const MANY_VALUES: usize = 1024;
/// Trial lengths for state matching within one expansion.
const WITHIN: Trial = Trial { lookups: 64, all_lookups: 1 << 10 };
/// Trial lengths for matching across expansions, which pays off for interleavings but only after
/// many states.
const ACROSS: Trial = Trial { lookups: 1 << 13, all_lookups: 1 << 16 };
/// Matching stays enabled while at least one lookup in this many hits.
const MERGE_RATIO: u32 = 16;
/// An expansion is suspended after finding this many states, so a wide fan-out cannot starve deeper
/// states.
const MAX_FAN_OUT: usize = 256;
/// The maximum number of suspended expansions.
const MAX_PAUSED: usize = 16;
/// Approximate bookkeeping bytes per state.
const OVERHEAD: usize = 96;

/// Configuration of the [`ModelChecker`].
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct ModelCheckerOptions {
    /// The initial number of distinct values per variable before widening.
    pub values: usize,
    /// The factor by which that number grows on each restart.
    pub factor: usize,
    /// The approximate limit on the state store, in bytes.
    pub max_bytes: usize,
    /// Choose the tracked variables by CEGAR instead of tracking all.
    pub refine: bool,
    /// Steps into an expansion after which equal states are merged at join points.
    pub merge_after: u64,
    /// Total steps after which they are also merged across expansions.
    pub across_after: u64,
}

impl Default for ModelCheckerOptions {
    fn default() -> Self {
        ModelCheckerOptions {
            values: 16,
            factor: 8,
            max_bytes: 1 << 30,
            refine: false,
            merge_after: 1 << 10,
            across_after: 1 << 24,
        }
    }
}

/// Counters of the [`ModelChecker`].
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct ModelCheckerCounters {
    /// Explorations started.
    pub attempts: u64,
    /// Variables and memory regions tracked in the last exploration.
    pub tracked: usize,
    /// States of the last exploration.
    pub states: usize,
    /// States expanded in the last exploration.
    pub expanded: usize,
    /// Steps in all explorations.
    pub steps: u64,
}

/// The number of lookups after which the hit rate of state matching is assessed.
struct Trial {
    /// Per location.
    lookups: u32,
    /// Over all locations.
    all_lookups: u32,
}

/// How a state was reached first.
struct Origin {
    parent: u32,
    decisions: Decisions,
}

/// The computation of a state's successors at the next loop heads.
struct Expansion {
    /// The index of the state.
    at: usize,
    /// The unfinished paths.
    stack: Vec<Path>,
    steps: u64,
}

/// Why an expansion returned.
enum Expanded {
    /// It is complete.
    Complete,
    /// It was suspended because of its fan-out.
    Suspended,
    /// These decisions may lead to a target.
    Target(NodeId, Decisions),
    /// These decisions may lead to an unsupported operation.
    Unsupported(EdgeId, Decisions),
}

/// An explicit-state model checker with symbolic inputs. Resumable; gives up on recursion.
pub struct ModelChecker {
    problem: Problem,
    executor: SymbolicExecutor,
    thresholds: Thresholds,
    options: ModelCheckerOptions,
    tracked: Precision,
    current: Exploration,
    matching: StateMatching,
    /// Targets with an unconfirmed abstract path, deferred to the next exploration.
    open: BTreeSet<NodeId>,
    counters: ModelCheckerCounters,
    /// How often a known state was reached again since the limit on values was last raised.
    revisits: usize,
    verdict: Option<Verdict>,
}

/// The state space under one precision; discarded on refinement.
#[derive(Default)]
struct Exploration {
    /// The targets being searched for.
    active: BTreeSet<NodeId>,
    widening: Widening,
    seen: IndexMap<Box<[u8]>, Origin, FxBuildHasher>,
    bytes: usize,
    expanded: usize,
    /// Unexpanded states by location; locations are served round-robin.
    waiting: BTreeMap<NodeId, VecDeque<u32>>,
    /// The index of the location served last.
    cursor: usize,
    /// Suspended expansions.
    paused: VecDeque<Expansion>,
    /// The value of `expanded` at which a suspended expansion resumes.
    resume_at: usize,
}

/// The states seen at join points between loop heads.
#[derive(Default)]
struct StateMatching {
    states: FxHashSet<Box<[u8]>>,
    bytes: usize,
    /// Whether they are kept across expansions.
    across: bool,
    /// Lookups and hits by location.
    merges: Vec<(u32, u32)>,
    /// Recent lookups and hits over all locations.
    all_merges: (u32, u32),
}

impl Engine for ModelChecker {
    fn run(&mut self, cx: &mut Cx) -> Outcome {
        let result = match self.verdict.take() {
            Some(verdict) if self.problem.is_current(&verdict) => Ok(verdict),
            _ => self.search(cx),
        };
        self.verdict = result.as_ref().ok().cloned();
        self.problem.outcome(result)
    }

    fn share(&mut self, facts: &Facts) {
        self.problem.facts = facts.clone();
    }

    fn is_incremental(&self) -> bool {
        true
    }

    fn statistics(&self) -> Statistics {
        let counters = self.counters();
        Statistics::default()
            .with("Number of state-space explorations", counters.attempts)
            .with("Number of tracked variables", counters.tracked)
            .with("Number of states", counters.states)
            .with("Number of expanded states", counters.expanded)
            .with("Number of steps between states", counters.steps)
    }
}

impl ModelChecker {
    /// Prepares a search for an execution that reaches one of `targets`.
    pub fn new(
        program: Arc<Program>,
        targets: &BTreeSet<NodeId>,
        options: ModelCheckerOptions,
    ) -> Self {
        let mut states = ModelChecker {
            thresholds: Thresholds::new(&program),
            tracked: Precision::new(&program, !options.refine),
            executor: SymbolicExecutor::new(Arc::clone(&program), targets),
            problem: Problem {
                program,
                facts: Facts::new(targets.iter().copied()),
                max_bytes: options.max_bytes,
            },
            options,
            current: Exploration::default(),
            matching: StateMatching::default(),
            open: targets.clone(),
            counters: ModelCheckerCounters::default(),
            revisits: 0,
            verdict: None,
        };
        states.begin(options.values.max(1));
        states
    }

    /// The counters so far.
    pub fn counters(&self) -> ModelCheckerCounters {
        ModelCheckerCounters {
            tracked: self.tracked.count(),
            states: self.current.seen.len(),
            expanded: self.current.expanded,
            ..self.counters
        }
    }

    /// Begins an exploration for the open targets.
    fn begin(&mut self, limit: usize) {
        if limit != self.current.widening.limit {
            self.revisits = 0;
        }
        self.current = Exploration {
            active: std::mem::take(&mut self.open),
            widening: Widening::new(&self.executor.program, limit),
            cursor: self.current.cursor,
            resume_at: MAX_FAN_OUT,
            ..Exploration::default()
        };
        self.reset_matching(false);
        self.executor.set_targets(&self.current.active);
        self.counters.attempts += 1;
        let start = self.executor.start();
        self.current
            .seen
            .insert(start.pack(), Origin { parent: 0, decisions: Decisions::default() });
        self.current.waiting.entry(start.node).or_default().push_back(0);
    }

    /// The search converges if it keeps reaching known states although no value was widened.
    fn convergence(&self) -> Convergence {
        let Widening { limit, widened, .. } = self.current.widening;
        if limit > MANY_VALUES {
            Convergence::Diverging
        } else if !widened && self.revisits > MANY_REVISITS.max(self.current.seen.len() / 4) {
            Convergence::Converging
        } else {
            Convergence::Unknown
        }
    }

    fn search(&mut self, cx: &mut Cx) -> Result<Verdict, Stop> {
        loop {
            while let Some(mut expansion) = self.current.next() {
                let (expanded, nodes) = (self.current.expanded, self.current.seen.len());
                if expanded.is_multiple_of(REPORT_STATES) {
                    let waiting = nodes.saturating_sub(expanded);
                    cx.report(&Progress::Explored { iterations: expanded as u64, nodes, waiting });
                }
                cx.report(&Progress::Convergence(self.convergence()));
                if self.current.bytes > self.options.max_bytes {
                    self.current.paused.push_front(expansion);
                    return Err(Stop::GaveUp(format!("there are more than {nodes} states")));
                }
                let (at, before) = (expansion.at, expansion.steps);
                let found = cx.check().and_then(|()| self.expand(cx, &mut expansion));
                self.counters.steps += expansion.steps - before;
                match found {
                    Ok(Expanded::Complete) => self.current.expanded += 1,
                    Ok(Expanded::Suspended) => self.current.paused.push_back(expansion),
                    Ok(Expanded::Target(target, _)) if !self.problem.facts.is_open(target) => {
                        self.current.paused.push_front(expansion);
                        self.current.active.remove(&target);
                        self.executor.set_targets(&self.current.active);
                    }
                    Ok(Expanded::Target(target, decisions)) => {
                        // The state may lead to other targets.
                        self.current.paused.push_front(expansion);
                        let segments = self.current.segments(target, at, &decisions);
                        if let Some(verdict) = self.confirm(cx, target, &segments)? {
                            return Ok(verdict);
                        }
                        if self.tracked.refine(cx, &self.executor, &segments)? {
                            self.open.append(&mut self.current.active);
                            self.begin(self.current.widening.limit);
                            continue;
                        }
                        self.current.active.remove(&target);
                        self.open.insert(target);
                        self.executor.set_targets(&self.current.active);
                    }
                    Ok(Expanded::Unsupported(edge, decisions)) => {
                        self.current.paused.push_front(expansion);
                        let end = self.executor.program.edge(edge).src;
                        let segments = self.current.segments(end, at, &decisions);
                        let refined = self.tracked.refine(cx, &self.executor, &segments)?;
                        if !refined && !self.current.widening.widened {
                            let is_reached = self.confirm(cx, end, &segments)?.is_some();
                            return Ok(match self.problem.inconclusive(&End::Unsupported(edge)) {
                                Verdict::Unknown(reason) if !is_reached => {
                                    Verdict::Unknown(reason.not_excluded())
                                }
                                verdict => verdict,
                            });
                        }
                        self.open.append(&mut self.current.active);
                        let factor = if refined { 1 } else { self.options.factor };
                        self.begin(self.current.widening.limit.saturating_mul(factor));
                    }
                    Err(stop) => {
                        self.current.paused.push_front(expansion);
                        return Err(stop);
                    }
                }
            }
            self.open.retain(|&target| self.problem.facts.is_open(target));
            if self.open.is_empty() {
                return Ok(Verdict::True);
            }
            if !self.current.widening.widened {
                let text = "no inputs were found for an abstract error path".to_string();
                return Ok(Verdict::Unknown(Reason::Imprecise(text)));
            }
            self.begin(self.current.widening.limit.saturating_mul(self.options.factor));
        }
    }

    /// Computes successors up to the next loop heads.
    fn expand(&mut self, cx: &Cx, expansion: &mut Expansion) -> Result<Expanded, Stop> {
        if self.options.across_after <= self.counters.steps && !self.matching.across {
            self.reset_matching(true);
        }
        if !self.matching.across {
            self.clear_matching();
        }
        let Expansion { at, stack, steps } = expansion;
        let (mut checked, known) = (*steps, self.current.seen.len());
        while let Some(mut path) = stack.pop() {
            if self.current.seen.len() - known >= MAX_FAN_OUT
                && self.current.paused.len() < MAX_PAUSED
            {
                stack.push(path);
                return Ok(Expanded::Suspended);
            }
            loop {
                if *steps - checked >= u64::from(SLICE) {
                    if let Err(stop) = cx.check() {
                        stack.push(path);
                        return Err(stop);
                    }
                    checked = *steps;
                }
                let node = path.state.node;
                if self.executor.targets[node.index()] {
                    // Keep the path, in case confirmation is interrupted.
                    let decisions = path.decisions.clone();
                    stack.push(path);
                    return Ok(Expanded::Target(node, decisions));
                }
                if !self.executor.relevant[node.index()] {
                    break;
                }
                if self.executor.at_cut_point(&path) {
                    self.reached(path, *at);
                    break;
                }
                let joins = self.matching.across || *steps >= self.options.merge_after;
                if joins
                    && self.executor.joins[node.index()]
                    && path.arrived()
                    && !self.is_new(&mut path)
                {
                    break;
                }
                *steps += 1;
                match self.executor.step(&mut path, stack, None) {
                    Ok(StepResult::Continued) => {
                        *steps += u64::from(self.executor.fast_forward(&mut path, SLICE, joins))
                    }
                    Ok(StepResult::Ended) => break,
                    Ok(StepResult::Unsupported(edge)) => {
                        stack.push(path.clone());
                        return Ok(Expanded::Unsupported(edge, path.decisions));
                    }
                    Err(stop) => {
                        stack.push(path);
                        return Err(stop);
                    }
                }
            }
        }
        Ok(Expanded::Complete)
    }

    /// Resets state matching and sets its scope.
    fn reset_matching(&mut self, across: bool) {
        self.executor.find_joins();
        let merges = vec![(0, 0); self.executor.joins.len()];
        self.matching = StateMatching { across, merges, ..StateMatching::default() };
    }

    fn clear_matching(&mut self) {
        if self.matching.bytes > 0 {
            self.matching.states = FxHashSet::default();
            self.matching.bytes = 0;
        }
    }

    /// Whether the state is new at this join point. Disables matching where the hit rate is low.
    fn is_new(&mut self, path: &mut Path) -> bool {
        let node = path.state.node.index();
        path.state.compact();
        let state = path.state.pack();
        self.matching.bytes += state.len() + OVERHEAD / 2;
        let is_new = self.matching.states.insert(state);
        if self.matching.bytes > self.options.max_bytes / 4 {
            self.clear_matching();
        }
        let Trial { lookups: few, all_lookups } =
            if self.matching.across { ACROSS } else { WITHIN };
        let (lookups, hits) = &mut self.matching.merges[node];
        *lookups += 1;
        *hits += u32::from(!is_new);
        if *lookups >= few && *hits < *lookups / MERGE_RATIO {
            self.executor.joins[node] = false;
        }
        let (lookups, hits) = &mut self.matching.all_merges;
        *lookups += 1;
        *hits += u32::from(!is_new);
        if *lookups >= all_lookups {
            let pays = *hits >= *lookups / MERGE_RATIO;
            self.matching.all_merges = (0, 0);
            if !pays && self.matching.across {
                self.options.across_after = self.counters.steps.saturating_mul(4);
                self.reset_matching(false);
            } else if !pays {
                self.options.merge_after = self.options.merge_after.saturating_mul(4);
            }
        }
        is_new
    }

    /// Abstracts and stores a state that reached a loop head.
    fn reached(&mut self, path: Path, parent: usize) {
        let mut state = path.state;
        self.tracked.forget_others(&mut state);
        state.compact();
        if self.current.widening.widen(&self.executor.program, &self.thresholds, &mut state) {
            state.compact();
        }
        if let indexmap::map::Entry::Vacant(entry) = self.current.seen.entry(state.pack()) {
            let mut decisions = path.decisions;
            decisions.branches.shrink_to_fit();
            decisions.splits.shrink_to_fit();
            self.current.bytes += entry.key().len() + decisions.bytes() + OVERHEAD;
            self.current.waiting.entry(state.node).or_default().push_back(entry.index() as u32);
            entry.insert(Origin { parent: parent as u32, decisions });
        } else {
            self.revisits += 1;
        }
    }

    /// Tries to concretise an abstract path into a replayed counterexample.
    fn confirm(
        &self,
        cx: &Cx,
        target: NodeId,
        segments: &[Segment],
    ) -> Result<Option<Verdict>, Stop> {
        let values = inputs(cx, &self.executor, segments)?;
        let Some(values) = values else { return Ok(None) };
        let verdict = self.problem.confirm(cx, target, &values, BTreeMap::new(), GUESSED_STEPS)?;
        Ok(matches!(verdict, Verdict::False(_)).then_some(verdict))
    }
}

impl Exploration {
    /// Selects the next expansion. Of every four states one is the oldest, one is random and two
    /// are the newest, to find both shallow and deep errors.
    fn next(&mut self) -> Option<Expansion> {
        if self.waiting.is_empty() || self.expanded >= self.resume_at {
            self.resume_at = self.resume_at.max(self.expanded).saturating_mul(2);
            if let Some(paused) = self.paused.pop_front() {
                return Some(paused);
            }
        }
        let later = self
            .waiting
            .range((Bound::Excluded(NodeId::new(self.cursor)), Bound::Unbounded))
            .next();
        let node = *later.or_else(|| self.waiting.first_key_value())?.0;
        self.cursor = node.index();
        let queue = self.waiting.get_mut(&node)?;
        let at = match self.expanded % 4 {
            0 => queue.pop_front(),
            2 => {
                queue.swap_remove_back(FxBuildHasher.hash_one(self.expanded) as usize % queue.len())
            }
            _ => queue.pop_back(),
        }? as usize;
        if queue.is_empty() {
            self.waiting.remove(&node);
        }
        let (bytes, _) = self.seen.get_index(at)?;
        let stack = vec![Path::new(State::unpack(bytes), None)];
        Some(Expansion { at, stack, steps: 0 })
    }

    /// The abstract path through state `last` to a target.
    fn segments<'a>(
        &'a self,
        target: NodeId,
        last: usize,
        decisions: &'a Decisions,
    ) -> Vec<Segment<'a>> {
        let mut segments = vec![Segment { end: target, decisions }];
        let mut at = last;
        while at != 0
            && let Some((bytes, origin)) = self.seen.get_index(at)
        {
            segments.push(Segment { end: State::unpack(bytes).node, decisions: &origin.decisions });
            at = origin.parent as usize;
        }
        segments.reverse();
        segments
    }
}
