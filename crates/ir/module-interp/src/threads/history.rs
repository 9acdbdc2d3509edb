// SPDX-License-Identifier: Apache-2.0
//! Replays an execution with concrete inputs, and records what its threads do.

use std::collections::BTreeMap;
use std::sync::Arc;

use cfa::threads::AccessKind;
use cfa::{EdgeId, NodeId, Op, Span};
use cpa_core::interleaving::{Action, Ending, Event, Interleaving, TextGate, ThreadId, Turn};
use cpa_core::{Counterexample, Rest};
use rustc_hash::{FxHashMap, FxHashSet};

use super::{Pause, Runner, World};
use crate::open_inputs::Source;

#[derive(Clone, Default)]
pub(super) struct History {
    /// The events, each with the object that it accesses.
    events: Vec<(Event, Option<usize>)>,
    /// Why the latest check has failed, unless that was by a race.
    failure: Option<Ending>,
    /// The latest race of the guard with each target.
    races: BTreeMap<NodeId, Ending>,
    /// The order in which threads pass their gates, which a compiled run follows to reproduce the
    /// schedule; see [`Interleaving::turns`].
    turns: Vec<Turn>,
    /// The next turns of the threads that are at a gate. Each starts when its thread does something that others may notice.
    at_gate: FxHashMap<ThreadId, Turn>,
}

impl World<'_> {
    fn record_of(&mut self, thread: ThreadId, span: Span, action: Action, object: Option<usize>) {
        let Some(history) = &mut self.history else { return };
        // One mask may take several locks.
        let mut locks =
            Vec::from_iter(self.threads[thread.index()].held.iter().filter_map(|lock| lock.call));
        locks.dedup_by(|one, other| one == other && !self.priorities.is_empty());
        let event = (Event { thread, span, action, locks }, object);
        // One call of the library may make many steps.
        if history.events.last() != Some(&event) {
            history.events.push(event);
        }
    }

    /// Notes that the current thread has passed the gate that it is at, if any.
    pub(super) fn leave_gate(&mut self) {
        if let Some(history) = &mut self.history {
            history.turns.extend(history.at_gate.remove(&self.current));
        }
    }

    /// Notes that a call of the current thread takes effect now, after a gate. If `is_followed` is
    /// set, another gate follows the call.
    pub(super) fn pass_gate(&mut self, is_followed: bool) {
        self.leave_gate();
        if let Some(history) = &mut self.history {
            history.turns.push(Turn::of(self.current));
        }
        if is_followed {
            self.add_gate(self.current);
        }
    }

    /// Notes that a thread has come to a gate.
    pub(super) fn add_gate(&mut self, thread: ThreadId) {
        self.history
            .iter_mut()
            .for_each(|history| _ = history.at_gate.insert(thread, Turn::of(thread)));
    }

    /// Notes that the current thread has come to a gate in the user's code.
    pub(super) fn add_text_gate(&mut self, gate: TextGate) {
        self.leave_gate();
        if let Some(history) = &mut self.history {
            history.at_gate.insert(self.current, Turn { thread: self.current, gate: Some(gate) });
        }
    }

    /// Adds an event of the current thread, in a replay.
    pub(super) fn record(&mut self, span: Span, action: Action, object: Option<usize>) {
        if matches!(action, Action::Accesses(_) | Action::Fails) {
            self.leave_gate();
        }
        self.record_of(self.current, span, action, object);
    }

    /// The index of the latest event.
    pub(super) fn last_event(&self) -> usize {
        self.history.as_ref().map_or(0, |history| history.events.len().saturating_sub(1))
    }

    pub(super) fn record_failure(
        &mut self,
        span: Span,
        operands: Vec<i128>,
        object: Option<usize>,
    ) {
        let Some(history) = &mut self.history else { return };
        let frees = |(event, accessed): &(Event, _)| {
            event.action == Action::Accesses(AccessKind::Deallocation) && *accessed == object
        };
        let deallocation = history.events.iter().position(frees);
        history.failure = Some(Ending::Failure { operands, deallocation });
        self.record(span, Action::Fails, None);
    }

    pub(super) fn record_race(&mut self, target: NodeId, [own, other]: [usize; 2]) {
        if let Some(history) = &mut self.history {
            history.races.insert(target, Ending::Race { own, other });
        }
    }

    pub(super) fn record_blocked(&mut self, thread: ThreadId, span: Span) {
        self.record_of(thread, span, Action::IsBlocked, None);
        if let Some(history) = &mut self.history {
            history.turns.extend(history.at_gate.remove(&thread));
            history.failure = Some(Ending::Deadlock);
        }
    }
}

impl History {
    /// Builds the interleaving to report for the violation of `target`, without the accesses to
    /// objects that only one thread has used. `None` if no failure was recorded.
    fn interleaving(mut self, target: NodeId) -> Option<Interleaving> {
        let mut ending = self.races.remove(&target).or(self.failure)?;
        let mut users: FxHashMap<usize, FxHashSet<ThreadId>> = FxHashMap::default();
        for (event, object) in &self.events {
            object.iter().for_each(|&it| _ = users.entry(it).or_default().insert(event.thread));
        }
        let mut named = match &mut ending {
            Ending::Failure { deallocation, .. } => Vec::from_iter(deallocation),
            Ending::Race { own, other } => vec![own, other],
            Ending::Deadlock => Vec::new(),
        };
        let (mut events, old) = (Vec::new(), Vec::from_iter(named.iter().map(|index| **index)));
        for (index, (event, object)) in self.events.into_iter().enumerate() {
            for (new, _) in named.iter_mut().zip(&old).filter(|(_, old)| **old == index) {
                **new = events.len();
            }
            if old.contains(&index) || object.is_none_or(|object| users[&object].len() > 1) {
                events.push(event);
            }
        }
        let turns = [Turn::of(ThreadId::MAIN)].into_iter().chain(self.turns).collect();
        Some(Interleaving { events, ending, turns })
    }
}

impl<'p> Runner<'p> {
    /// The name of the callee of the edge `call`, if the call is in the user's code and the callee
    /// is gated, so that a compiled run can pause a thread there. Always `None`
    /// outside a replay.
    pub(super) fn gated_function(&self, world: &World<'p>, call: Option<usize>) -> Option<&'p str> {
        let call = call.filter(|_| world.history.is_some())?;
        let Op::Call { callee, .. } = self.module.graph.edges[call].op else { return None };
        let name = &*self.module.funcs[callee.index()].name;
        let is_users = !self.module.is_model(self.module.func_of(call));
        (is_users && self.module.has_behaviour(name, cfa::Behaviour::Gated)).then_some(name)
    }

    /// Repeats the execution of `original`, which has just reached `target`, with one value for
    /// each input, and returns it as a counterexample. `schedule` has the thread that was resumed
    /// at each switch. `None` if the repetition misses the target or depends on something
    /// unmodelled.
    pub fn replay(
        &mut self,
        original: &World<'p>,
        schedule: &[ThreadId],
        target: NodeId,
    ) -> Option<Counterexample> {
        let (mut world, mut schedule) = (self.start_replay(&original.inputs), schedule.iter());
        loop {
            match self.advance(&mut world) {
                Pause::Question(_) | Pause::Ended | Pause::TooLarge => return None,
                Pause::Reached(targets) if targets.contains(&target) => break,
                Pause::Reached(_) | Pause::Obstacle(_) => {}
                Pause::Switch => match schedule.next() {
                    Some(&id) if world.enabled().contains(&id) => self.resume(&mut world, id),
                    None if self.deadlock(&mut world).contains(&target) => break,
                    _ => return None,
                },
            }
        }
        let images = self.program.derivation.input_edges.iter().map(|(&image, &at)| (at, image));
        let images = FxHashMap::<usize, EdgeId>::from_iter(images);
        // An uninitialised value is no input unless something has depended on it.
        let values = original
            .inputs
            .values()
            .filter(|(it, _)| it.source != Source::Uninitialised || it.is_narrowed);
        let inputs = values.filter_map(|(input, value)| Some((*images.get(&input.edge)?, value)));
        Some(Counterexample {
            rest: Some(Rest { target, steps: 0, inputs: inputs.collect() }),
            interleaving: Some(Arc::new(world.history?.interleaving(target)?)),
            ..Counterexample::default()
        })
    }
}
