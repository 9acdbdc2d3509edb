// SPDX-License-Identifier: Apache-2.0
//! One arbitrary iteration in place of a loop.
//!
//! ```text
//! check(I);              the base case, in the real state
//! havoc; assume(I);      I: the type invariants at the head, and the candidates
//! if (C) { B; check(I); stop; }
//! ```

use std::collections::BTreeSet;
use std::ops::Range;
use std::sync::Arc;

use cfa::{EdgeId, FuncId, Loop, NodeId, Op, Program, VarId};
use cpa_core::Stop;
use sat_circuit::{Kind, Word};

use super::candidates::Candidate;
use super::driver::{Scenario, is_checker};
use super::fields::Fields;
use super::frame::{Frame, result_metadata};
use crate::executor::{End, Executor, Frontier};
use crate::memory::Location;
use crate::state::State;

/// The most iterations that are unrolled because constants decide the loop's condition.
const MAX_UNROLLED: usize = 65;
/// The most words that those iterations may add.
const MAX_UNROLLED_WORDS: usize = 4000;
/// The most times that the body of a loop is executed to find its frame.
const MAX_ROUNDS: usize = 16;

/// What the executor records for a proof by induction.
#[derive(Clone)]
pub(crate) enum Event {
    /// A branch on this condition.
    Branch(Word),
    /// The driver chooses among calls.
    Choice { path: Word, condition: Word },
    /// A write at an offset.
    Write(Location, Word),
    /// The bits of an address in the object with this base are used as a number.
    Exposure(u64),
    /// A type invariant reads an integer while it is assumed.
    Read { path: Word, edge: EdgeId, value: Word },
    /// An iteration starts, in which type invariants are assumed.
    Hypothesis { path: Word },
    /// The driver has called a function, within which the paths with these numbers have ended.
    Call { path: Word, callee: FuncId, ends: Range<usize> },
    /// Type invariants have been checked for the effects of the events from the position `since` on.
    Check { since: usize, ends: Range<usize> },
    /// The events from the position `since` on belong to a loop, which was entered on `path`.
    Loop { since: usize, path: Word },
    /// A guess at the invariant of a loop.
    Candidate(Candidate),
}

impl Event {
    /// The condition under which the event takes place, if it is recorded.
    pub(super) fn path(&self) -> Option<Word> {
        match *self {
            Self::Choice { path, .. }
            | Self::Read { path, .. }
            | Self::Hypothesis { path }
            | Self::Call { path, .. }
            | Self::Loop { path, .. } => Some(path),
            Self::Branch(_)
            | Self::Write(..)
            | Self::Exposure(_)
            | Self::Check { .. }
            | Self::Candidate(_) => None,
        }
    }
}

/// The meaning of the calls that check type invariants at the head of the current loop.
#[derive(Clone, Default)]
enum Checks {
    /// They are ordinary calls.
    #[default]
    Executed,
    /// These calls cannot fail, by the induction hypothesis.
    Assumed(Vec<EdgeId>),
    /// Paths end after this call, which is the last.
    OnlyUpTo(EdgeId),
}

/// The additional state of an executor that proves by induction.
pub(crate) struct Induction {
    scenario: Arc<Scenario>,
    pub(super) events: Vec<Event>,
    pub(super) fields: Fields,
    /// The globals that only carry the metadata of a result to the caller.
    pub(super) result_metadata: BTreeSet<VarId>,
    checks: Checks,
    /// Whether a type invariant is being assumed.
    is_assuming: bool,
}

impl Induction {
    pub(super) fn new(scenario: &Arc<Scenario>) -> Self {
        Self {
            scenario: Arc::clone(scenario),
            events: Vec::new(),
            fields: Fields::new(),
            result_metadata: result_metadata(&scenario.driver.program),
            checks: Checks::Executed,
            is_assuming: false,
        }
    }

    /// Whether a branch leads to another scenario.
    pub(crate) fn excludes(&self, edge: EdgeId) -> bool {
        self.scenario.excluded.contains(&edge)
    }

    fn is_choice(&self, node: NodeId) -> bool {
        self.scenario.driver.choices.contains(&node)
    }

    /// Whether the functions with these `entries` all belong to the driver.
    fn is_in_driver(&self, entries: &[NodeId]) -> bool {
        let driver = &self.scenario.driver;
        entries.iter().all(|&entry| driver.functions.contains(&driver.program.node(entry).func))
    }
}

/// An iteration that may still be discarded.
struct Trial {
    /// The state that is back at the head.
    arrival: Option<State>,
    exits: Frontier,
    /// The numbers of path ends and of events before the iteration.
    ends: usize,
    events: usize,
}

/// The calls of a loop that check type invariants, in the order of their execution.
fn invariant_checks(program: &Program, it: &Loop) -> Vec<EdgeId> {
    let is_check = |edge: &EdgeId| {
        matches!(program.edge(*edge).op, Op::Call { callee, .. }
            if is_checker(program, callee))
    };
    // Each iteration runs the nodes before the first inner loop at most once, and in this order.
    let mut nodes = it.body.clone();
    nodes.sort_by_key(|&node| program.node(node).rpo);
    let first = nodes.iter().take_while(|&&node| node == it.head || !program.loops.is_head(node));
    first.flat_map(|&node| &program.node(node).leaving).copied().filter(is_check).collect()
}

impl Executor<'_> {
    pub(super) fn induction(&mut self) -> &mut Induction {
        self.induction.as_mut().expect("`encode` has set it")
    }

    /// Records an event, if this is a proof by induction.
    pub(crate) fn record(&mut self, event: Event) {
        if let Some(induction) = &mut self.induction {
            induction.events.push(event);
        }
    }

    /// Records the `value` that the load `edge` yields, if it belongs to an assumed type invariant.
    pub(crate) fn record_read(&mut self, edge: EdgeId, state: &State, value: Word) {
        if self.induction.as_ref().is_some_and(|induction| induction.is_assuming)
            && !self.program.is_shadow(&self.program.edge(edge).op)
            && !self.has_address(value)
        {
            self.record(Event::Read { path: state.path.word(), edge, value });
        }
    }

    /// Records the condition of a branch, unless that is a guard which need not be proved.
    pub(crate) fn record_branch(&mut self, edges: &[EdgeId], path: Word, condition: Word) {
        let matters = |&edge: &EdgeId| {
            let node = self.program.edge(edge).dst;
            let data = self.program.node(node);
            !data.leaving.is_empty()
                || self.goals.contains(&node)
                || self.program.func(data.func).body.is_some_and(|body| body.exit == node)
        };
        let is_wanted = self.induction.as_ref().is_some_and(|induction| !induction.is_assuming);
        if is_wanted && edges.iter().all(matters) {
            self.record(Event::Branch(condition));
            let node = self.program.edge(edges[0]).src;
            // The choices of an unrolled loop would multiply.
            let is_single =
                self.heads.is_empty() || matches!(self.induction().checks, Checks::Assumed(_));
            if is_single && self.induction().is_choice(node) {
                self.record(Event::Choice { path, condition });
            }
        }
    }

    /// Executes the call `edge`, which may check a type invariant.
    pub(crate) fn call_at(&mut self, edge: EdgeId, state: State) -> Result<Vec<State>, Stop> {
        let Op::Call { callee, ref args, result } = self.program.edge(edge).op else {
            unreachable!("`run` passes only calls");
        };
        let Some(induction) = &mut self.induction else {
            return self.call(callee, args, result, state);
        };
        let checks = std::mem::take(&mut induction.checks);
        let is_assumed = matches!(&checks, Checks::Assumed(edges) if edges.contains(&edge));
        if is_assumed {
            induction.is_assuming = true;
        }
        let leaves_driver = induction.is_in_driver(&self.calls)
            && !induction.scenario.driver.functions.contains(&callee)
            && !is_checker(self.program, callee);
        let (known, path) = (self.unrolling.ends.len(), state.path.word());
        let mut exits = self.call(callee, args, result, state)?;
        if leaves_driver {
            self.record(Event::Call { path, callee, ends: known..self.unrolling.ends.len() });
        }
        if is_assumed {
            self.induction().is_assuming = false;
            let mut new = self.unrolling.ends.split_off(known);
            new.retain(|(end, _)| !matches!(end, End::Target(_)));
            self.unrolling.ends.extend(new);
        }
        if matches!(checks, Checks::OnlyUpTo(last) if last == edge) {
            exits.clear();
        }
        self.induction().checks = checks;
        Ok(exits)
    }

    /// Covers all iterations of a loop from `state`, and adds the states that leave it to `outer`.
    pub(crate) fn cover_loop(
        &mut self,
        it: &Loop,
        mut state: State,
        outer: &mut Frontier,
    ) -> Result<(), Stop> {
        if !it.reducible {
            let place = self.program.place(it.head);
            return Err(Stop::GaveUp(format!("{place}: a jump leads into the loop")));
        }
        let checks = invariant_checks(self.program, it);
        let most_words = self.circuit.size() + MAX_UNROLLED_WORDS;
        for _ in 0..MAX_UNROLLED {
            if !checks.is_empty() || self.circuit.size() > most_words {
                break;
            }
            let trial = self.try_iteration(it, state.clone(), Checks::Executed)?;
            match trial.arrival {
                None => {
                    add_exits(outer, trial.exits);
                    return Ok(());
                }
                Some(arrival) if trial.exits.is_empty() => state = arrival,
                Some(_) => {
                    self.discard(&trial);
                    break;
                }
            }
        }
        if !checks.is_empty() || self.is_loop_of_driver(it) {
            self.resolve_merges(&mut state);
        }
        self.check_invariants(it, &checks, &state, 0)?;
        let step = self.arbitrary_iteration(it, &checks, &state)?;
        if let Some(arrival) = &step.arrival {
            self.check_invariants(it, &checks, arrival, step.events)?;
        }
        self.record(Event::Loop { since: step.events, path: state.path.word() });
        add_exits(outer, step.exits);
        Ok(())
    }

    /// Whether the driver runs a loop, other than an inner one that builds an argument.
    fn is_loop_of_driver(&self, it: &Loop) -> bool {
        self.induction.as_ref().is_some_and(|induction| {
            induction.is_in_driver(&self.calls)
                && (it.parent.is_none() || it.body.iter().any(|&node| induction.is_choice(node)))
        })
    }

    /// Adds to the path of `state` the conditions of merged values that the path implies. After
    /// `if (init(&t) < 0) return;`, the members then have only the values of a successful call.
    fn resolve_merges(&mut self, state: &mut State) {
        for word in Vec::from_iter(state.words()) {
            while let Kind::Ite(cond, ..) =
                self.circuit.kind(state.path.simplify(self.circuit, word))
            {
                let negated = self.circuit.not(cond);
                if !self.is_feasible_with(state, cond) {
                    state.path.assume(self.circuit, negated);
                } else if !self.is_feasible_with(state, negated) {
                    state.path.assume(self.circuit, cond);
                }
                if state.path.decide(self.circuit, cond).is_none() {
                    break;
                }
            }
        }
    }

    /// Executes an iteration from a state that includes `entry` and is closed under iterations.
    fn arbitrary_iteration(
        &mut self,
        it: &Loop,
        checks: &[EdgeId],
        entry: &State,
    ) -> Result<Trial, Stop> {
        let place = self.program.place(it.head);
        let mut frame = Frame::new(self.objects.keys().next_back().copied().unwrap_or(0));
        for _ in 0..MAX_ROUNDS {
            let havoc = self.havoc(&frame, entry)?;
            let assumed = Checks::Assumed(checks.to_vec());
            let trial = self.try_iteration(it, havoc.state.clone(), assumed)?;
            let Some(arrival) = &trial.arrival else { return Ok(trial) };
            let grown = self.grow_frame(&frame, entry, &havoc.state, arrival);
            if grown != frame {
                self.discard(&trial);
                frame = grown;
                continue;
            }
            let events = self.induction().events[trial.events..].to_vec();
            if events.iter().any(|it| matches!(*it, Event::Exposure(base) if frame.is_new(base))) {
                let what = "the loop uses the address of a new object as a number";
                return Err(Stop::GaveUp(format!("{place}: {what}")));
            }
            self.guess_invariants(&frame, &havoc, [entry, arrival], &events);
            return Ok(trial);
        }
        Err(Stop::GaveUp(format!("{place}: the loop writes to ever more places")))
    }

    /// Records the ways in which the type invariants of a loop fail in `state`, to which the events from
    /// the position `since` on have led.
    fn check_invariants(
        &mut self,
        it: &Loop,
        checks: &[EdgeId],
        state: &State,
        since: usize,
    ) -> Result<(), Stop> {
        if let Some(&last) = checks.last() {
            let trial = self.try_iteration(it, state.clone(), Checks::OnlyUpTo(last))?;
            self.record(Event::Check { since, ends: trial.ends..self.unrolling.ends.len() });
        }
        Ok(())
    }

    fn try_iteration(&mut self, it: &Loop, state: State, checks: Checks) -> Result<Trial, Stop> {
        let ends = self.unrolling.ends.len();
        let events = self.induction().events.len();
        if matches!(&checks, Checks::Assumed(edges) if !edges.is_empty()) {
            self.record(Event::Hypothesis { path: state.path.word() });
        }
        let mut exits = Frontier::new();
        let enclosing = std::mem::replace(&mut self.induction().checks, checks);
        let arrivals = self.iterate_once(it, state, &mut exits)?;
        self.induction().checks = enclosing;
        Ok(Trial { arrival: self.merge_all(arrivals), exits, ends, events })
    }

    fn discard(&mut self, trial: &Trial) {
        self.unrolling.ends.truncate(trial.ends);
        self.induction().events.truncate(trial.events);
    }
}

fn add_exits(outer: &mut Frontier, exits: Frontier) {
    for (key, states) in exits {
        outer.entry(key).or_default().extend(states);
    }
}
