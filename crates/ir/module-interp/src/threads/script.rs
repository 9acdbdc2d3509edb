// SPDX-License-Identifier: Apache-2.0
//! Follows the schedule and the values of a run that another interpreter has made.
//!
//! A script only chooses among the threads that are enabled and the values that are possible. So a
//! wrong script may miss a violation, but cannot cause one.

use std::collections::VecDeque;

use cfa::{EdgeId, NodeId};
use cpa_core::interleaving::ThreadId;
use cpa_core::{Counterexample, Cx};
use rustc_hash::FxHashMap;
use steps::Cost;

use super::{Pause, Runner, World};
use crate::open_inputs::InputId;

/// Handling a pause of an execution, for each of its threads.
const PAUSE_COST: Cost = Cost::new(200);

/// A place in the module at which a thread may give way.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Position {
    /// Before an edge of the user's code.
    Before(EdgeId),
    /// In the primitive that an edge calls.
    In(EdgeId),
}

/// A stretch of an execution in which one thread runs.
#[derive(Clone, Copy, Debug)]
pub struct ScriptedTurn {
    /// The thread that runs.
    pub thread: ThreadId,
    /// Where the turn ends, and how often it comes there outside atomic sections. Without that,
    /// the thread runs for as long as it can.
    pub end: Option<(Position, u32)>,
}

/// The decisions of an execution with threads.
pub struct Script {
    /// The turns, in their order.
    pub turns: Vec<ScriptedTurn>,
    /// The inputs of each edge of the module, in their order. Other inputs are as near to 0 as possible.
    pub values: FxHashMap<EdgeId, VecDeque<i128>>,
    /// The number of edges after which the execution is cut off.
    pub max_steps: u64,
}

impl<'p> Runner<'p> {
    /// The counterexample for the first open target that `script` leads to within the budget of
    /// `cx`. Replaces the switch points.
    pub fn follow(
        &mut self,
        cx: &Cx,
        script: &Script,
        is_open: &dyn Fn(NodeId) -> bool,
    ) -> Option<Counterexample> {
        self.switch_points.clear();
        self.conflicts.clear();
        for turn in &script.turns {
            if let Some((Position::Before(at), _)) = turn.end
                && let Some(edge) = self.module.graph.edges.get(at.index())
                && !self.module.is_model(self.module.graph.func(edge.src))
            {
                self.switch_points.insert(edge.src);
            }
        }
        self.find_target(cx, script, is_open)?;
        // A compiled run must keep the order of the accesses that race, so they need gates.
        self.adopt_switch_points();
        let (world, schedule, target) = self.find_target(cx, script, is_open)?;
        self.replay(&world, &schedule, target)
    }

    /// The first world of `script` that violates an open target, with its schedule and that target.
    fn find_target(
        &mut self,
        cx: &Cx,
        script: &Script,
        is_open: &dyn Fn(NodeId) -> bool,
    ) -> Option<(World<'p>, Vec<ThreadId>, NodeId)> {
        let (mut world, mut schedule) = (self.start(), Vec::new());
        let (mut unread, mut values) = (script.values.clone(), Vec::new());
        let mut turns = VecDeque::from(script.turns.clone());
        let last_step = self.steps + script.max_steps;
        while self.steps < last_step && cx.check().is_ok() {
            steps::charge(PAUSE_COST, world.thread_count());
            let pause = self.advance(&mut world);
            let reached = match &pause {
                _ if self.doubt(&world).is_some() => return None,
                Pause::Reached(targets) => targets.clone(),
                Pause::Switch => self.deadlock(&mut world),
                _ => Vec::new(),
            };
            if let Some(target) = reached.into_iter().find(|&target| is_open(target)) {
                return Some((world, schedule, target));
            }
            match pause {
                Pause::Question(question) => {
                    for id in values.len() as u32..=question.input.0 {
                        let edge = EdgeId::new(world.inputs.get(InputId(id)).edge);
                        values.push(unread.get_mut(&edge).and_then(VecDeque::pop_front));
                    }
                    let value =
                        values[question.input.0 as usize].filter(|_| !question.prefers_zero);
                    world.answer(question, question.values.nearest(value.unwrap_or(0)));
                }
                Pause::Switch => {
                    let thread = self.next_thread(&world, &mut turns)?;
                    schedule.push(thread);
                    self.resume(&mut world, thread);
                }
                Pause::Reached(_) | Pause::Obstacle(_) => {}
                Pause::Ended | Pause::TooLarge => return None,
            }
        }
        None
    }

    /// The thread that runs after a switch. Removes what is over from the remaining `turns`.
    fn next_thread(
        &self,
        world: &World<'p>,
        turns: &mut VecDeque<ScriptedTurn>,
    ) -> Option<ThreadId> {
        let (thread, edges) = (world.thread(), &self.module.graph.edges);
        if let Some((position, arrivals)) = &mut turns.front_mut()?.end {
            let is_there = match *position {
                Position::Before(at) => {
                    thread.steps == 0 && edges.get(at.index())?.src == thread.node
                }
                Position::In(at) => thread.steps > 0 && edges.get(at.index())?.dst == thread.node,
            };
            if is_there && thread.sections == 0 {
                *arrivals -= 1;
            }
            if *arrivals == 0 {
                turns.pop_front();
            }
        }
        let enabled = world.enabled();
        while !enabled.contains(&turns.front()?.thread) {
            turns.pop_front();
        }
        Some(turns[0].thread)
    }
}
