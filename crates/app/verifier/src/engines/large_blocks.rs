// SPDX-License-Identifier: Apache-2.0
//! An analysis with an attempt on large blocks, for `cpa.value.largeBlocks` and `invariantGeneration.largeBlocks`.
//!
//! The refinement of values tracks few variables, but stores a state for each branch. Large blocks track all variables, but
//! store few states, and these are the invariant that k-induction lacks in a controller. So the blocks get a turn if the
//! analysis does not end soon, and the analysis starts again if they fail.

use algo_explicit::BlockSearch;
use cpa_core::{Arg, Cx, Engine, Facts, Invariants, Outcome, Reason, Statistics, Stop, Verdict};
use steps::{Steps, Stopwatch};

use super::{CegarAnalysis, k_induction};
use crate::config::Technique;
use crate::features::{Feature, features};
use crate::{Error, Task};

/// The steps before the blocks, for refinement and for k-induction.
const FIRST_STEPS: Steps = Steps::mega(40);
const FIRST_STEPS_OF_INDUCTION: Steps = Steps::mega(200);
/// The steps of the blocks: a fixed amount, and one for each edge, up to a limit.
const BLOCK_STEPS: Steps = Steps::mega(150);
const BLOCK_STEPS_PER_EDGE: Steps = Steps::new(40_000);
const MAX_BLOCK_STEPS: Steps = Steps::giga(2);

#[derive(Clone, Copy)]
enum Phase {
    FirstAnalysis,
    Blocks,
    LastAnalysis,
}

pub(super) struct WithLargeBlocks {
    task: Task,
    facts: Option<Facts>,
    phase: Phase,
    engine: Box<dyn Engine>,
    /// The work that is left for the phase, unless it is the last.
    steps_left: Steps,
}

/// Whether the option for the technique of `task` is set, and may help.
pub(super) fn apply_to(task: &Task) -> bool {
    let config = &task.config;
    let is_wanted = match config.algorithm {
        Technique::Cegar => config.value_large_blocks && config.uses_only("value"),
        Technique::KInduction => config.invariant_large_blocks,
        _ => false,
    };
    is_wanted && {
        let features = features(&task.program);
        features.contains(&Feature::Loops) && !features.contains(&Feature::Memory)
    }
}

/// The analysis of `task` without the blocks, and the steps that it gets before them.
fn analysis(task: &Task) -> Result<(Box<dyn Engine>, Steps), Error> {
    Ok(match task.config.algorithm {
        Technique::KInduction => (Box::new(k_induction(task)?), FIRST_STEPS_OF_INDUCTION),
        _ => (Box::new(CegarAnalysis::new(task, None)?), FIRST_STEPS),
    })
}

impl WithLargeBlocks {
    pub(super) fn new(task: &Task) -> Result<Self, Error> {
        let (engine, steps_left) = analysis(task)?;
        Ok(Self {
            task: task.clone(),
            facts: None,
            phase: Phase::FirstAnalysis,
            engine,
            steps_left,
        })
    }

    fn start(&mut self, phase: Phase, engine: Box<dyn Engine>) {
        (self.phase, self.engine) = (phase, engine);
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
        // No proof passes a construct that an execution is known to reach, and the user's bound holds for the blocks too.
        matches!(reason, Reason::Unsupported { .. } | Reason::NotSound(_)).then_some(outcome)
    }
}

impl Engine for WithLargeBlocks {
    fn run(&mut self, cx: &mut Cx) -> Outcome {
        loop {
            if let Phase::LastAnalysis = self.phase {
                return self.engine.run(cx);
            }
            if let Some(outcome) = self.attempt(cx) {
                return outcome;
            }
            let Task { program, targets, .. } = &self.task;
            if let Phase::FirstAnalysis = self.phase {
                let for_edges = BLOCK_STEPS_PER_EDGE * program.edges.len() as u32;
                self.steps_left = (BLOCK_STEPS + for_edges).min(MAX_BLOCK_STEPS);
                let blocks = BlockSearch::new(program.clone(), targets.clone());
                self.start(Phase::Blocks, Box::new(blocks));
                continue;
            }
            match analysis(&self.task) {
                Ok((engine, _)) => self.start(Phase::LastAnalysis, engine),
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
