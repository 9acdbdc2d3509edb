// SPDX-License-Identifier: Apache-2.0
//! Writes down a run with threads as a [`Script`], which `module-interp` can follow.

use std::cell::RefCell;
use std::collections::VecDeque;
use std::rc::Rc;

use cfa::{Adjacency, EdgeId};
use cfa_vm::{Channel, Instruction, Observer, Pc, Step, ThreadEvent};
use cpa_core::interleaving::ThreadId;
use module_interp::threads::{Position, Script, ScriptedTurn};
use rustc_hash::FxHashMap;
use test_case::TestCase;

use super::Campaign;
use crate::executor::{RUN_WORK, run_traced};

/// The edges that a replay may take for each instruction of the run. It has all checks.
const EDGES_PER_INSTRUCTION: u64 = 4;

/// Records where the turns of the threads end.
struct TurnRecorder {
    leaving: Adjacency,
    turns: Vec<ScriptedTurn>,
    thread: ThreadId,
    /// The number of atomic sections that the thread is in.
    sections: u32,
    /// How often the latest turn has come to each switch point.
    arrivals: FxHashMap<Pc, u32>,
}

impl Observer for TurnRecorder {
    fn step(&mut self, step: &Step<'_>) {
        if self.turns.last().is_none_or(|turn| turn.thread != self.thread) {
            self.turns.push(ScriptedTurn { thread: self.thread, end: None });
            self.arrivals.clear();
            self.sections = 0;
        }
        let edge = || EdgeId::new(self.leaving.of(step.code.node(step.pc).index())[0] as usize);
        let position = match step.instruction {
            Instruction::SwitchPoint { .. } if self.sections == 0 => Some(Position::Before(edge())),
            Instruction::Primitive { .. } if self.sections == 0 => Some(Position::In(edge())),
            _ => None,
        };
        self.turns.last_mut().expect("a turn has begun").end = position.map(|position| {
            let arrivals = self.arrivals.entry(step.pc).or_default();
            *arrivals += 1;
            (position, *arrivals)
        });
    }

    fn thread_event(&mut self, event: ThreadEvent) {
        match event {
            ThreadEvent::Switch { to, .. } => self.thread = ThreadId(to.0.into()),
            ThreadEvent::Acquire(Channel::Sections) => self.sections += 1,
            ThreadEvent::Release(Channel::Sections) => {
                self.sections = self.sections.saturating_sub(1)
            }
            _ => {}
        }
    }
}

impl Campaign {
    /// The script of a test case of the modelled world whose run takes about so much `work`.
    pub(crate) fn script(&mut self, case: &Rc<TestCase>, work: u64) -> Script {
        let process = &mut self.context.executor.complete;
        let graph = &process.machine().code().executable().module.graph;
        // A replay also executes the static initialisers.
        let max_steps = EDGES_PER_INSTRUCTION * work + graph.edges.len() as u64;
        let recorder = Rc::new(RefCell::new(TurnRecorder {
            leaving: graph.leaving(),
            turns: Vec::new(),
            thread: ThreadId::MAIN,
            sections: 0,
            arrivals: FxHashMap::default(),
        }));
        run_traced(process, case, recorder.clone(), work + RUN_WORK);
        let mut values = FxHashMap::<_, VecDeque<_>>::default();
        for &(edge, value) in &process.observations().choices {
            values.entry(edge).or_default().push_back(value);
        }
        let turns = std::mem::take(&mut recorder.borrow_mut().turns);
        Script { turns, values, max_steps }
    }
}
