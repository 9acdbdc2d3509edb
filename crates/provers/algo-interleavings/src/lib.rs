// SPDX-License-Identifier: Apache-2.0
//! Explores the executions of a program with threads.
//!
//! ```
//! use algo_interleavings::{Explorer, Progress};
//!
//! let text = "int pthread_create(unsigned long *, void *, void *(*)(void *), void *);
//!     int count;
//!     void *add(void *unused) { count++; return 0; }
//!     int main(void) { unsigned long id; pthread_create(&id, 0, add, 0); add(0); }";
//! let property = cfa::Property::of(&[cfa::Category::DataRace]);
//! let options = cfa::Options { faults: property.faults.clone(), ..Default::default() };
//! let program = cfa_c::load(&[cfa::Source { name: "a.c".into(), text: text.into() }], &options)?;
//! let mut explorer = Explorer::new(&program, program.targets(&property));
//! assert!(matches!(explorer.run(&cpa_core::Cx::unlimited()), Ok(Progress::Violation(_))));
//! # Ok::<(), cfa_c::LoadError>(())
//! ```
//!
//! The search is depth first, on the executions of [`module_interp::threads`]. It proves small closed programs,
//! and finds the bugs that need one exact schedule. Those of large programs are left to `algo-fuzz`.
//!
//! A violation is reported only after a replay with concrete inputs.

mod engine;
mod exhaustive;

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use cfa::{NodeId, Program};
use cpa_core::interleaving::ThreadId;
use cpa_core::{Counterexample, Cx, Statistics, Stop};
pub use engine::{MemoryModel, ScheduleSearch};
pub use module_interp::threads::Obstacle;
use module_interp::threads::{Pause, Question, Runner, World};
use steps::Cost;

use self::exhaustive::Search;

/// A decision in the exploration of schedules.
const SCHEDULING_DECISION_COST: Cost = Cost::new(6_000);

/// The number of decisions after which the search adopts new switch points. A decision is the choice
/// of a thread or of the values of an input.
const TURN: u64 = 3000;
/// The number of interpreter steps that count as one decision towards the length of a search's
/// turn.
const STEPS_OF_DECISION: u64 = 250;

/// Why [`Explorer::run`] has returned.
#[derive(Debug)]
pub enum Progress {
    /// An execution reaches a target, which is no longer looked for.
    Violation(Counterexample),
    /// All executions have been explored. The remaining targets are unreachable, except for the
    /// [doubtful](Explorer::doubt) ones.
    Exhausted,
    /// The search finds no further violation, although that proves nothing; [`Explorer::gap`] may say why.
    Finished,
}

/// Why the exhaustive search does not cover all executions.
#[derive(Clone, Debug)]
pub enum Gap {
    /// An execution has come to something that is not modelled.
    Obstacle(Obstacle),
    /// The input that this edge of the module reads has too many values that must be told apart.
    ManyValues(cfa::EdgeId),
    /// The program creates too many threads.
    ManyThreads,
    /// The objects of an execution are too large.
    LargeObjects,
    /// An execution is too long, or there are too many states.
    ManyStates,
}

/// A nondeterministic choice that must be made before an execution can go on: the next thread, or
/// the values of an input.
enum Decision {
    /// The choice of the thread that runs next, from a non-empty list.
    Thread(Vec<ThreadId>),
    Input(Question),
}

/// Advances executions, and keeps what they have found when the search starts again.
struct Executor<'p> {
    program: &'p Program,
    runner: Runner<'p>,
    /// The targets that are looked for.
    open: BTreeSet<NodeId>,
    /// The targets reached by an execution that does not count as a violation, each with the
    /// obstacle on which the execution depends.
    doubtful: BTreeMap<NodeId, Obstacle>,
    violations: VecDeque<Counterexample>,
    /// The first obstacle of any execution.
    obstacle: Option<Obstacle>,
    /// Whether an execution has been cut off for the sizes of its objects.
    has_large_objects: bool,
    /// The most threads that an execution has had.
    threads: usize,
    decisions: u64,
}

impl<'p> Executor<'p> {
    /// Advances a world, to which `schedule` has led, up to the next decision. `None` if its execution ends.
    fn next_decision(&mut self, world: &mut World<'p>, schedule: &[ThreadId]) -> Option<Decision> {
        steps::charge(SCHEDULING_DECISION_COST, 1);
        self.decisions += 1;
        loop {
            let (before, pause) = (self.runner.steps(), self.runner.advance(world));
            self.decisions += (self.runner.steps() - before) / STEPS_OF_DECISION;
            match pause {
                Pause::Question(question) => return Some(Decision::Input(question)),
                Pause::Reached(targets) => self.note_reached(world, schedule, targets),
                Pause::Obstacle(obstacle) => _ = self.obstacle.get_or_insert(obstacle),
                Pause::Ended => {
                    self.runner.note_leaks(world);
                    return None;
                }
                Pause::TooLarge => {
                    self.has_large_objects = true;
                    return None;
                }
                Pause::Switch => {
                    self.threads = self.threads.max(world.thread_count());
                    self.runner.note_leaks(world);
                    let blocked = self.runner.deadlock(world);
                    self.note_reached(world, schedule, blocked);
                    let enabled = world.enabled();
                    return (!enabled.is_empty()).then_some(Decision::Thread(enabled));
                }
            }
        }
    }

    fn note_reached(&mut self, world: &World<'p>, schedule: &[ThreadId], targets: Vec<NodeId>) {
        for target in targets {
            if !self.open.contains(&target) {
                continue;
            }
            if let Some(doubt) = self.runner.doubt(world) {
                self.doubtful.entry(target).or_insert(doubt);
            } else if let Some(run) = self.runner.replay(world, schedule, target) {
                self.open.remove(&target);
                self.violations.push_back(run);
            } else {
                let span = self.program.func(self.program.node(target).func).span;
                let construct = "an execution that its replay does not repeat".into();
                self.doubtful.entry(target).or_insert(Obstacle { construct, span });
            }
        }
    }
}

/// A resumable search for executions with threads that reach some targets.
pub struct Explorer<'p> {
    executor: Executor<'p>,
    search: Search<'p>,
    /// Whether [`Progress::Exhausted`] has been returned.
    is_exhausted: bool,
}

impl<'p> Explorer<'p> {
    /// An explorer that looks for `targets`.
    pub fn new(program: &'p Program, targets: BTreeSet<NodeId>) -> Self {
        let runner = Runner::new(program, &targets);
        let search = Search::new(runner.start());
        let executor = Executor {
            program,
            runner,
            open: targets,
            doubtful: BTreeMap::new(),
            violations: VecDeque::new(),
            obstacle: None,
            has_large_objects: false,
            threads: 1,
            decisions: 0,
        };
        Self { executor, search, is_exhausted: false }
    }

    /// Searches until there is a result. It may be called again after a violation and after an error.
    ///
    /// # Errors
    /// The budget of `cx` is exhausted.
    pub fn run(&mut self, cx: &Cx) -> Result<Progress, Stop> {
        loop {
            if let Some(run) = self.executor.violations.pop_front() {
                return Ok(Progress::Violation(run));
            }
            let runner = &mut self.executor.runner;
            if runner.adopt_switch_points() | runner.adopt_weak_orders() {
                self.search = Search::new(self.executor.runner.start());
            }
            if !self.search.is_over() {
                self.search.run(cx, &mut self.executor, TURN)?;
            } else if self.gap().is_none() && !std::mem::replace(&mut self.is_exhausted, true) {
                return Ok(Progress::Exhausted);
            } else {
                return Ok(Progress::Finished);
            }
        }
    }

    /// After [`Progress::Finished`], whether no other inputs or schedules lead to a further violation.
    fn has_found_all(&self) -> bool {
        let Executor { open, doubtful, .. } = &self.executor;
        let has_doubts = open.iter().any(|target| doubtful.contains_key(target));
        self.search.gap.is_none()
            && (!self.search.has_generalised || self.is_exhausted && !has_doubts)
    }

    /// Why the search cannot end in a proof, if that is known.
    pub fn gap(&self) -> Option<Gap> {
        let Executor { obstacle, runner, .. } = &self.executor;
        let obstacle = obstacle.clone().or_else(|| runner.reordering()).map(Gap::Obstacle);
        let large = self.executor.has_large_objects.then_some(Gap::LargeObjects);
        obstacle.or_else(|| self.search.gap.clone()).or(large)
    }

    /// Whether [`Progress::Exhausted`] says anything about a target. The interpreter does not test all faults.
    pub fn decides(&self, target: NodeId) -> bool {
        self.executor.runner.decides(target)
    }

    /// If executions have reached `target` without counting as violations, the obstacle on which
    /// the first such execution depends.
    pub fn doubt(&self, target: NodeId) -> Option<&Obstacle> {
        self.executor.doubtful.get(&target)
    }

    /// What [`Progress::Exhausted`] assumes about the memory model, as clauses for the user.
    pub fn assumptions(&self) -> Vec<String> {
        let runner = &self.executor.runner;
        let weak = "atomic operations with weaker memory orders behave as in some interleaving";
        let racing = "accesses that race behave as in some interleaving";
        let all = [(runner.ignores_weak_orders(), weak), (runner.has_races(), racing)];
        all.into_iter().filter(|(applies, _)| *applies).map(|(_, text)| text.into()).collect()
    }

    /// The statistics of all runs so far.
    pub fn statistics(&self) -> Statistics {
        Statistics::default()
            .with("Number of visited states", self.search.states())
            .with("Most threads in an execution", self.executor.threads)
    }
}

/// The locations of `program` that the executions reach which can be explored within the budget of
/// `cx`, with the targets of the selected guards that they fail.
pub fn reached_locations(cx: &Cx, program: &Program) -> BTreeSet<NodeId> {
    let selected = program.guards.iter().filter(|it| program.options.faults.contains(&it.fault));
    let targets = selected.filter_map(|guard| guard.target);
    let (mut explorer, mut reached) = (Explorer::new(program, targets.collect()), BTreeSet::new());
    while let Ok(Progress::Violation(run)) = explorer.run(cx) {
        reached.insert(run.end(program));
    }
    reached.extend(explorer.executor.runner.visited());
    reached
}
