// SPDX-License-Identifier: Apache-2.0
//! The job of an engine: builds the engine, runs it, and reports each violation. The engine does
//! not notice that it is suspended between quanta.

use std::collections::BTreeSet;
use std::ops::ControlFlow;
use std::rc::Rc;
use std::sync::Arc;

use cfa::{NodeId, Program};
use cpa_core::{Assurance, Cx, Engine, Invariants, Outcome, Reason, Verdict};
use invgen::SpareCore;

use super::Problem;
use crate::concretise::SavedRun;
use crate::config::Technique;
use crate::engines::ENGINE_EDGE_COST;
use crate::queue::{JobContext, JobResult, Yielder};
use crate::schedule::Stage;
use crate::{Error, StageReport, Task, Verifier};

/// What the job of an engine tells its portfolio.
pub(super) enum Message {
    /// A confirmed violation, after which the job goes on.
    Violation {
        outcome: Outcome,
        /// The targets that are no longer of interest.
        dropped: BTreeSet<NodeId>,
    },
    /// A counterexample of the slice could not be reproduced on the original program.
    Spurious,
}

pub(super) struct Worker {
    /// How many threads the engine may run at the same time.
    pub(super) cores: usize,
    pub(super) stage: Stage,
    pub(super) problem: Problem,
    pub(super) verifier: Verifier,
}

impl Worker {
    /// The program to analyse. Loop abstraction works on whole loop statements, so not on a slice.
    fn program(&self) -> &Arc<Program> {
        if self.stage.config.loop_abstraction {
            self.problem.original()
        } else {
            self.problem.program()
        }
    }

    /// The helper threads that the stage's engine may use, and through which a proof can end the
    /// stage. `None` with one core, for loop abstraction (whose inner analyses do not decide the
    /// stage), and for k-induction under a step limit, whose results must be reproducible.
    fn spare_core(&self, job: &JobContext) -> Option<SpareCore> {
        let config = &self.stage.config;
        // k-induction races with its invariant generator, but a step limit promises the same results
        // in each run.
        let would_race =
            config.algorithm == Technique::KInduction && self.verifier.config.steps.is_some();
        let workers =
            job.helpers(self.cores).filter(|_| !config.loop_abstraction && !would_race)?;
        Some(SpareCore { workers, on_proof: job.cx.cancel_token().clone() })
    }

    /// An engine for the targets that are open now.
    fn build(&self, task: &mut Task) -> Result<Box<dyn Engine>, Error> {
        task.targets = self.problem.facts.open();
        let mut engine = crate::engines::build(task)?;
        engine.share(&self.problem.facts);
        steps::charge(ENGINE_EDGE_COST, task.program.edges.len());
        Ok(engine)
    }

    /// Runs the engine until it has no open target or gives up.
    pub(super) fn search(&self, job: &mut JobContext) -> JobResult {
        let Self { stage: Stage { name, config, .. }, verifier, .. } = self;
        let program = self.program();
        let mut task = Task::new(program.clone(), Default::default(), config.clone());
        task.observer = verifier.observer.clone();
        task.self_check = verifier.self_check.clone();
        task.incremental = verifier.incremental.clone();
        task.lowered = self.problem.loaded.lowered().cloned();
        task.spare_core = self.spare_core(job);
        let JobContext { cx, yielder, engine, .. } = job;
        let engine = engine.insert(self.build(&mut task)?);
        yielder.update(|status| status.is_incremental = engine.is_incremental());
        let (observer, listener) = (Arc::clone(&verifier.observer), Rc::clone(yielder));
        let (stage, analysed) = (name.clone(), Arc::clone(program));
        cx.on_progress(move |progress| {
            if !matches!(progress, cpa_core::Progress::Convergence(_)) {
                observer.progress(&stage, &analysed, progress);
            }
            listener.note(progress);
        });
        let mut saved = self.saved_violations();
        let outcome = loop {
            let outcome = self.repeat_violation(cx, &mut saved).unwrap_or_else(|| engine.run(cx));
            yielder.confirming(|| self.test_proofs(cx, &outcome))?;
            if let ControlFlow::Break(outcome) = self.publish(cx, yielder, outcome) {
                break outcome;
            }
            if let Err(stop) = cx.check() {
                break Outcome::unknown(Reason::Stopped(stop));
            }
            if !engine.is_incremental() {
                *engine = self.build(&mut task)?;
            }
        };
        let exports = verifier.invariants && *outcome.verdict() == Verdict::True;
        let invariants = if exports { engine.invariants() } else { Invariants::new() };
        verifier.observer.inspect(name, program, &**engine);
        let report = StageReport {
            outcome: Some(outcome),
            notes: task.notes.take(),
            statistics: engine.statistics(),
            ..StageReport::default()
        };
        Ok((report, invariants))
    }

    /// The inputs of the violations of an earlier run, if this stage executes the program.
    fn saved_violations(&self) -> Vec<SavedRun> {
        if self.stage.config.algorithm == Technique::Execution
            && let Some(incremental) = &self.verifier.incremental
            && let Some(expectations) = &incremental.expectations
        {
            return expectations.violations.clone();
        }
        Vec::new()
    }

    /// Removes and tries `saved` inputs, until one leads to a violation.
    fn repeat_violation(&self, cx: &Cx, saved: &mut Vec<SavedRun>) -> Option<Outcome> {
        let (program, mut saved) = (self.program(), std::iter::from_fn(|| saved.pop()));
        let run = saved.find_map(|run| run.tried_on(cx, program, &self.problem.facts.open()))?;
        Some(Outcome::conclude(Verdict::False(run), Assurance::full(), program.assumptions.clone()))
    }

    /// Fails if the inputs of a violation contradict a proof.
    fn test_proofs(&self, cx: &Cx, outcome: &Outcome) -> Result<(), Error> {
        let Verdict::False(run) = outcome.verdict() else { return Ok(()) };
        if run.interleaving.is_some() {
            // Its inputs mean nothing without its schedule.
            return Ok(());
        }
        self.problem.test_proofs(cx, self.program(), run)
    }

    /// Reproduces the violation in `outcome` on the original program and reports it to the
    /// scheduler. Returns `Continue` if the stage should search on, and otherwise `Break` with its
    /// final outcome, as for any outcome that is not a violation.
    fn publish(&self, cx: &Cx, yielder: &Rc<Yielder>, outcome: Outcome) -> ControlFlow<Outcome> {
        let Verdict::False(run) = outcome.verdict() else { return ControlFlow::Break(outcome) };
        let problem = &self.problem;
        if !problem.facts.is_open(run.end(self.program())) {
            return ControlFlow::Continue(());
        }
        let (confirmed, stopped) =
            yielder.confirming(|| (problem.confirm(cx, self.program(), run), cx.check().err()));
        let Some(run) = confirmed else {
            let reason = stopped.map(Reason::Stopped).unwrap_or_else(|| {
                yielder.tell(Message::Spurious);
                Reason::NotPrecise("it is one of a slice of the program".into())
            });
            return ControlFlow::Break(Outcome::unknown(reason));
        };
        let (wanted, dropped) = problem.split_at(run.end(problem.original()));
        let assumptions = outcome.assumptions().to_vec();
        let outcome =
            Outcome::conclude(Verdict::False(run), outcome.assurance().clone(), assumptions);
        if wanted.is_empty() {
            return ControlFlow::Break(outcome);
        }
        yielder.tell(Message::Violation { outcome, dropped });
        ControlFlow::Continue(())
    }
}
