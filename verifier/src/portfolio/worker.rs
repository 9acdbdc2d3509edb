// SPDX-License-Identifier: Apache-2.0
//! The thread of a stage: builds its engine, runs it, and reports each violation. The engine does
//! not notice that it is suspended between time slices.

use std::ops::ControlFlow;
use std::panic::{self, AssertUnwindSafe};
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use algo_absint::Wanted;
use cfa::Program;
use cpa_core::{
    Assurance, Budget, Cx, Engine, Invariants, Outcome, Progress, Reason, Stop, Verdict, Workers,
};
use invgen::SpareCore;
use steps::{Cost, Steps, Stopwatch};

use super::Problem;
use super::coroutine::{EngineStatus, Event, Shared, Yielder};
use crate::config::Technique;
use crate::domains::memory;
use crate::resources::{Meter, RunBudget, stack_size, thread_time};
use crate::schedule::Stage;
use crate::task::ModuleTask;
use crate::{Error, StageReport, Task, Verifier};

/// A check of the budget of a stage.
const BUDGET_CHECK_COST: Cost = Cost::new(22);
/// Building an engine, for each edge of its program.
const ENGINE_EDGE_COST: Cost = Cost::new(1_500);

/// The maximum number of helper threads of a stage. Each thread costs an arena of the allocator.
const MAX_WORKERS: usize = 16;

/// A solver that cannot pause may keep other stages waiting for this multiple of the steps of its
/// own stage, and for at least `MIN_OVERRUN`. The work that the solver repeats after a pause is
/// thus a bounded fraction.
const OVERRUN_FACTOR: u32 = 2;
const MIN_OVERRUN: Steps = Steps::mega(300);
/// The minimum number of remaining steps that a stage's budget reports to its engine, so that the
/// engine does not give up by itself. Only the scheduler ends a stage, at the end of a quantum.
const MIN_ALLOWANCE: Steps = Steps::mega(10);

pub(super) struct Worker {
    pub(super) is_resident: bool,
    pub(super) wanted: Wanted,
    /// How many threads the stage may run at the same time.
    pub(super) cores: usize,
    /// The maximum number of steps that the stage will be granted.
    pub(super) max_steps: Steps,
    pub(super) stage: Stage,
    pub(super) problem: Problem,
    pub(super) verifier: Verifier,
    pub(super) meter: Arc<Meter>,
}

impl Worker {
    /// Runs the stage. The engine is freed after the last event, so that a verdict does not
    /// wait for that.
    pub(super) fn run(self, yielder: Yielder) {
        let yielder = Rc::new(yielder);
        let budget = StageBudget {
            _run: self.meter.attach(),
            yielder: Rc::clone(&yielder),
            watch: Stopwatch::start(),
            max_steps: self.max_steps,
            takes_turns: self.stage.takes_turns(),
        };
        let mut cx = Cx::new(Box::new(budget), yielder.shared.cancel.clone());
        let mut engine = None;
        let search = AssertUnwindSafe(|| {
            if self.is_resident && memory::is_selected(&self.stage.config) {
                Ok((self.interpret_module(&mut cx, &yielder, &mut engine), Invariants::new()))
            } else {
                self.search(&mut cx, &yielder, &mut engine)
            }
        });
        yielder.finish(panic::catch_unwind(search).unwrap_or(Err(Error::Panic)));
        // An engine that has panicked may do so again.
        let _ = panic::catch_unwind(AssertUnwindSafe(|| drop(engine)));
    }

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
    fn spare_core(&self, yielder: &Yielder) -> Option<SpareCore> {
        let config = &self.stage.config;
        // k-induction races with its invariant generator, but a step limit promises the same results
        // in each run.
        let would_race =
            config.algorithm == Technique::KInduction && self.verifier.config.steps.is_some();
        if self.cores == 1 || config.loop_abstraction || would_race {
            return None;
        }
        let (meter, shared) = (Arc::clone(&self.meter), Arc::clone(&yielder.shared));
        let budget = move || -> Box<dyn Budget> {
            let stage = Arc::clone(&shared);
            Box::new(HelperBudget { _run: meter.attach(), stage, start: thread_time() })
        };
        let count = self.cores.min(MAX_WORKERS);
        let workers =
            Workers { count, stack_size: stack_size(count + 1), budget: Arc::new(budget) };
        Some(SpareCore { workers, on_proof: yielder.shared.cancel.clone() })
    }

    /// An engine for the targets that are open now.
    fn build(&self, task: &mut Task) -> Result<Box<dyn Engine>, Error> {
        task.targets = self.problem.facts.open();
        let mut engine = crate::engines::build(task)?;
        engine.share(&self.problem.facts);
        steps::charge(ENGINE_EDGE_COST, task.program.edges.len());
        Ok(engine)
    }

    fn wanted(&self) -> Wanted {
        // Invariants are tested even if nobody asks for them.
        let invariants = self.wanted.invariants || self.verifier.self_check.is_some();
        Wanted { invariants, ..self.wanted.clone() }
    }

    /// Runs the passes of abstract interpretation directly on the module, without flattening it.
    /// The passes publish their results in the facts. The engine is left in `engine`, to be freed
    /// later.
    fn interpret_module(
        &self,
        cx: &mut Cx,
        yielder: &Rc<Yielder>,
        engine: &mut Option<Box<dyn Engine>>,
    ) -> StageReport {
        let checked = self.problem.loaded.checked();
        let engine = engine.insert(Box::new(memory::interpreter(ModuleTask {
            checked: Arc::clone(checked),
            debug_info: self.problem.facts.results().next().unwrap_or_default(),
            config: self.stage.config.clone(),
            workers: self.spare_core(yielder).map(|core| core.workers),
            self_check: self.verifier.self_check.clone(),
            wanted: self.wanted(),
            incremental: self.verifier.incremental.clone(),
        })));
        engine.share(&self.problem.facts);
        steps::charge(ENGINE_EDGE_COST, checked.flow.size());
        cx.on_progress(self.listener(Rc::clone(yielder), None));
        StageReport {
            name: self.stage.name.clone(),
            outcome: Some(engine.run(cx)),
            statistics: engine.statistics(),
            ..StageReport::default()
        }
    }

    fn search(
        &self,
        cx: &mut Cx,
        yielder: &Rc<Yielder>,
        engine: &mut Option<Box<dyn Engine>>,
    ) -> Result<(StageReport, Invariants), Error> {
        let Self { stage: Stage { name, config, .. }, verifier, .. } = self;
        let program = self.program();
        let mut task = Task::new(program.clone(), Default::default(), config.clone());
        task.observer = verifier.observer.clone();
        task.self_check = verifier.self_check.clone();
        task.incremental = verifier.incremental.clone();
        task.lowered = self.problem.loaded.lowered().cloned();
        task.wanted = self.wanted();
        task.spare_core = self.spare_core(yielder);
        let engine = engine.insert(self.build(&mut task)?);
        let is_incremental = engine.is_incremental();
        yielder.status.update(|status| EngineStatus { is_incremental, ..status });
        cx.on_progress(self.listener(Rc::clone(yielder), Some(Arc::clone(program))));
        let outcome = loop {
            let outcome = self.repeat_violation(cx).unwrap_or_else(|| engine.run(cx));
            yielder.without_pausing(|| self.test_proofs(cx, &outcome))?;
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
            name: name.clone(),
            outcome: Some(outcome),
            notes: task.notes.take(),
            statistics: engine.statistics(),
            ..StageReport::default()
        };
        Ok((report, invariants))
    }

    /// Passes the progress of the engine on to the observer and to the scheduler.
    fn listener(
        &self,
        yielder: Rc<Yielder>,
        program: Option<Arc<Program>>,
    ) -> impl FnMut(&Progress) + 'static {
        let observer = Arc::clone(&self.verifier.observer);
        let name = self.stage.name.clone();
        move |progress| {
            if let Progress::Convergence(convergence) = *progress {
                return yielder.status.update(|status| EngineStatus { convergence, ..status });
            }
            if let Some(program) = &program {
                observer.progress(&name, program, progress);
            }
            if let Progress::Interpreting { pass } = *progress {
                // The steps so far belong to the pass before.
                if yielder.status.get().pass.is_some() {
                    yielder.pause(Event::Progress);
                }
                yielder.status.update(|status| EngineStatus { pass: Some(pass), ..status });
            } else if let Progress::Interpreted { passes } = *progress {
                observer.pass_ended(&name, passes);
                let is_complete = !yielder.shared.cancel.is_cancelled();
                yielder.pause(Event::PassResult { is_complete });
            }
        }
    }

    /// Tries the inputs of a violation from an earlier run, if this stage executes the program.
    /// Returns the violation that results, if any.
    fn repeat_violation(&self, cx: &Cx) -> Option<Outcome> {
        let incremental = self.verifier.incremental.as_ref();
        let incremental =
            incremental.filter(|_| self.stage.config.algorithm == Technique::Execution)?;
        let (expectations, program) = (incremental.expectations.as_ref()?, self.program());
        let mut saved = std::iter::from_fn(|| expectations.next_violation());
        let run = saved.find_map(|run| run.tried_on(cx, program, &self.problem.facts.open()))?;
        Some(Outcome::conclude(Verdict::False(run), Assurance::full(), program.assumptions.clone()))
    }

    /// Fails if the inputs of a violation contradict a proof.
    fn test_proofs(&self, cx: &Cx, outcome: &Outcome) -> Result<(), Error> {
        let Verdict::False(run) = outcome.verdict() else { return Ok(()) };
        if self.stage.config.algorithm == Technique::Schedules {
            // Its inputs mean nothing without its schedule.
            return Ok(());
        }
        self.problem.test_proofs(cx, self.program(), run)
    }

    /// Reproduces the violation in `outcome` on the original program and reports it to the
    /// scheduler. Returns `Continue` if the stage should search on, and otherwise `Break` with its
    /// final outcome, as for any outcome that is not a violation.
    fn publish(&self, cx: &Cx, yielder: &Yielder, outcome: Outcome) -> ControlFlow<Outcome> {
        let Verdict::False(run) = outcome.verdict() else { return ControlFlow::Break(outcome) };
        let problem = &self.problem;
        if !problem.facts.is_open(run.end(self.program())) {
            return ControlFlow::Continue(());
        }
        let (confirmed, stopped) = yielder
            .without_pausing(|| (problem.confirm(cx, self.program(), run), cx.check().err()));
        let Some(run) = confirmed else {
            let reason = stopped.map(Reason::Stopped).unwrap_or_else(|| {
                yielder.pause(Event::Spurious);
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
        yielder.pause(Event::Violation { outcome, dropped });
        ControlFlow::Continue(())
    }
}

/// The budget of a stage. It never fails: the scheduler watches all limits, and cancels the stage.
struct StageBudget {
    /// Charges the CPU time of this thread to the run.
    _run: RunBudget,
    yielder: Rc<Yielder>,
    watch: Stopwatch,
    max_steps: Steps,
    takes_turns: bool,
}

impl Budget for StageBudget {
    fn check(&self) -> Result<(), Stop> {
        // So even a loop that charges nothing else comes to the end of its quantum.
        steps::charge(BUDGET_CHECK_COST, 1);
        self.yielder.checkpoint();
        Ok(())
    }

    fn allowance(&self) -> Steps {
        let used = self.watch.elapsed();
        let left = self.max_steps.saturating_sub(used).max(MIN_ALLOWANCE);
        if self.takes_turns { left.min(MIN_OVERRUN.max(used * OVERRUN_FACTOR)) } else { left }
    }

    fn elapsed(&self) -> Duration {
        thread_time()
    }
}

/// Charges the CPU time of a further thread to its stage and to the run.
struct HelperBudget {
    _run: RunBudget,
    stage: Arc<Shared>,
    start: Duration,
}

impl Budget for HelperBudget {
    fn check(&self) -> Result<(), Stop> {
        Ok(())
    }
}

impl Drop for HelperBudget {
    fn drop(&mut self) {
        self.stage.add_helper_time(thread_time().saturating_sub(self.start));
    }
}
