// SPDX-License-Identifier: Apache-2.0
//! The value analysis with an attempt on large blocks, for `cpa.value.largeBlocks`.
//!
//! Refinement tracks few variables, but stores a state for each branch. Large blocks track all variables, but store
//! few states. So the blocks get a turn if refinement does not end soon, and refinement starts again if they fail.

use algo_explicit::BlockSearch;
use cpa_core::{Arg, Cx, Engine, Facts, Invariants, Outcome, Reason, Statistics, Stop, Verdict};
use steps::{Steps, Stopwatch};

use super::CegarAnalysis;
use crate::features::{Feature, features};
use crate::{Error, Task};

/// The steps of refinement before the blocks.
const FIRST_STEPS: Steps = Steps::mega(40);
/// The steps of the blocks: a fixed amount, and one for each edge, up to a limit.
const BLOCK_STEPS: Steps = Steps::mega(150);
const BLOCK_STEPS_PER_EDGE: Steps = Steps::new(40_000);
const MAX_BLOCK_STEPS: Steps = Steps::giga(2);

#[derive(Clone, Copy)]
enum Phase {
    FirstRefinement,
    Blocks,
    LastRefinement,
}

pub(super) struct WithLargeBlocks {
    task: Task,
    facts: Option<Facts>,
    phase: Phase,
    engine: Box<dyn Engine>,
    /// The work that is left for the phase, unless it is the last.
    steps_left: Steps,
}

/// Whether `cpa.value.largeBlocks` is set, and may help.
pub(super) fn apply_to(task: &Task) -> bool {
    task.config.value_large_blocks && task.config.uses_only("value") && {
        let features = features(&task.program);
        features.contains(&Feature::Loops) && !features.contains(&Feature::Memory)
    }
}

impl WithLargeBlocks {
    pub(super) fn new(task: &Task) -> Result<Self, Error> {
        let (engine, phase) = (Box::new(CegarAnalysis::new(task, None)?), Phase::FirstRefinement);
        Ok(Self { task: task.clone(), facts: None, phase, engine, steps_left: FIRST_STEPS })
    }

    fn start(&mut self, phase: Phase, engine: impl Engine + 'static) {
        (self.phase, self.engine) = (phase, Box::new(engine));
        if let Some(facts) = &self.facts {
            self.engine.share(facts);
        }
    }

    /// Runs the engine within the work that is left. `None` if the phase has ended without a verdict.
    fn attempt(&mut self, cx: &mut Cx) -> Option<Outcome> {
        let watch = Stopwatch::start();
        let outcome = cx.with_share(self.steps_left, |share| self.engine.run(share));
        self.steps_left = self.steps_left.saturating_sub(watch.elapsed());
        let Verdict::Unknown(reason) = outcome.verdict() else { return Some(outcome) };
        if let Err(stop) = cx.check() {
            return Some(Outcome::unknown(Reason::Stopped(stop)));
        }
        // An execution is known to reach the construct, so there is no proof.
        matches!(reason, Reason::Unsupported { .. }).then_some(outcome)
    }
}

impl Engine for WithLargeBlocks {
    fn run(&mut self, cx: &mut Cx) -> Outcome {
        loop {
            if let Phase::LastRefinement = self.phase {
                return self.engine.run(cx);
            }
            if let Some(outcome) = self.attempt(cx) {
                return outcome;
            }
            let Task { program, targets, .. } = &self.task;
            if let Phase::FirstRefinement = self.phase {
                let for_edges = BLOCK_STEPS_PER_EDGE * program.edges.len() as u32;
                self.steps_left = (BLOCK_STEPS + for_edges).min(MAX_BLOCK_STEPS);
                self.start(Phase::Blocks, BlockSearch::new(program.clone(), targets.clone()));
                continue;
            }
            match CegarAnalysis::new(&self.task, None) {
                Ok(analysis) => self.start(Phase::LastRefinement, analysis),
                Err(error) => {
                    return Outcome::unknown(Reason::Stopped(Stop::GaveUp(error.to_string())));
                }
            }
        }
    }

    fn share(&mut self, facts: &Facts) {
        self.engine.share(self.facts.insert(facts.clone()));
    }

    fn statistics(&self) -> Statistics {
        self.engine.statistics()
    }

    fn invariants(&mut self) -> Invariants {
        self.engine.invariants()
    }

    fn graph(&self) -> Option<&Arg> {
        self.engine.graph()
    }
}
