// SPDX-License-Identifier: Apache-2.0
//! A depth-first search of all schedules and inputs, which visits each state once.
//!
//! Where some thread is [independent](World::is_independent), only that one is tried: it is a persistent set
//! (Godefroid, *Partial-Order Methods for the Verification of Concurrent Systems*, 1996, chapter 4). Such steps
//! start, create or join a thread, or follow a wake-up, so no cycle consists of them alone.

use cpa_core::interleaving::ThreadId;
use cpa_core::{Cx, Stop};
use module_interp::threads::{Fingerprint, Question, Values, World};
use rustc_hash::FxHashSet;

use crate::{Decision, Executor, Gap};

/// The most values of an input that are all tried.
const MAX_VALUES: i128 = 1024;
/// If an input has too many values to try them all, this many are tried on each side of 0.
const FEW_VALUES: i128 = 3;
/// Executions with more threads than this are cut off.
const MAX_THREADS: usize = 128;
const MAX_SWITCHES: usize = 20_000;
/// The maximum number of visited states, which take 16 bytes each. Beyond the limit the search is
/// incomplete.
const MAX_STATES: usize = 1 << 23;

/// One way to continue an execution: a thread to run, or a way to answer a question about an open
/// input.
#[derive(Clone, Copy)]
enum Choice {
    Thread(ThreadId),
    Answer(Question, Values),
    Generalise(Question),
}

/// A decision with outcomes that are still to be tried.
struct Branching<'p> {
    world: World<'p>,
    /// The outcomes that are still to be tried, the next one last.
    untried: Vec<Choice>,
    /// The length of the schedule that has led here.
    switches: usize,
}

pub(crate) struct Search<'p> {
    /// The world that is advanced next, unless the search must backtrack.
    current: Option<World<'p>>,
    branchings: Vec<Branching<'p>>,
    schedule: Vec<ThreadId>,
    visited: FxHashSet<Fingerprint>,
    /// The first reason why executions have been left out.
    pub(crate) gap: Option<Gap>,
    /// Whether some executions are covered only by more general executions that cannot count as
    /// violations.
    pub(crate) has_generalised: bool,
}

impl<'p> Search<'p> {
    pub(crate) fn new(start: World<'p>) -> Self {
        Self {
            current: Some(start),
            branchings: Vec::new(),
            schedule: Vec::new(),
            visited: FxHashSet::default(),
            gap: None,
            has_generalised: false,
        }
    }

    pub(crate) fn is_over(&self) -> bool {
        self.current.is_none() && self.branchings.is_empty()
    }

    pub(crate) fn states(&self) -> usize {
        self.visited.len()
    }

    /// Continues the search for `decisions` decisions, or fewer if a violation is found or the
    /// search is over.
    pub(crate) fn run(
        &mut self,
        cx: &Cx,
        executor: &mut Executor<'p>,
        decisions: u64,
    ) -> Result<(), Stop> {
        let end = executor.decisions + decisions;
        while executor.decisions < end && executor.violations.is_empty() {
            cx.check()?;
            let Some(mut world) = self.current.take().or_else(|| self.backtrack(executor)) else {
                break;
            };
            let Some(decision) = executor.next_decision(&mut world, &self.schedule) else {
                continue;
            };
            let untried = self.choices(executor, &mut world, decision);
            if !untried.is_empty() {
                self.branchings.push(Branching { world, untried, switches: self.schedule.len() });
            }
        }
        Ok(())
    }

    /// The world after the next outcome of the latest decision.
    fn backtrack(&mut self, executor: &mut Executor<'p>) -> Option<World<'p>> {
        let branching = self.branchings.last_mut()?;
        self.schedule.truncate(branching.switches);
        let choice = branching.untried.pop()?;
        let mut world = if branching.untried.is_empty() {
            self.branchings.pop()?.world
        } else {
            branching.world.clone()
        };
        match choice {
            Choice::Thread(id) => {
                self.schedule.push(id);
                executor.runner.resume(&mut world, id);
            }
            Choice::Answer(question, values) => world.answer(question, values),
            Choice::Generalise(question) => world.generalise(question),
        }
        Some(world)
    }

    /// The outcomes of a decision that must be tried, the first one last.
    fn choices(
        &mut self,
        executor: &Executor<'p>,
        world: &mut World<'p>,
        decision: Decision,
    ) -> Vec<Choice> {
        if world.thread_count() > MAX_THREADS {
            self.gap.get_or_insert(Gap::ManyThreads);
            return Vec::new();
        }
        if self.schedule.len() > MAX_SWITCHES || self.visited.len() >= MAX_STATES {
            self.gap.get_or_insert(Gap::ManyStates);
            return Vec::new();
        }
        if let Decision::Thread(enabled) = &decision
            && let Some(&id) = enabled.iter().rfind(|&&id| world.is_independent(id))
        {
            return vec![Choice::Thread(id)];
        }
        if !self.visited.insert(executor.runner.fingerprint(world)) {
            return Vec::new();
        }
        match decision {
            Decision::Thread(mut enabled) => {
                // The first schedules have few switches, and are easy to read.
                enabled.sort_by_key(|&id| {
                    (world.has_precedence(id), id == world.current(), std::cmp::Reverse(id))
                });
                enabled.into_iter().map(Choice::Thread).collect()
            }
            Decision::Input(question) => self.answers(question),
        }
    }

    /// The outcomes of a question that must be tried, the first one last.
    fn answers(&mut self, question: Question) -> Vec<Choice> {
        let (answer, values) = (|values| Choice::Answer(question, values), question.values);
        if let Some(parts) = question.answers() {
            return parts.into_iter().rev().map(answer).collect();
        }
        if values.count() > MAX_VALUES && question.can_be_generalised && self.gap.is_none() {
            self.has_generalised = true;
            let simplest = values.only(values.simplest_position());
            return vec![Choice::Generalise(question), answer(simplest)];
        }
        self.single_values(question).into_iter().rev().map(answer).collect()
    }

    /// The values of an input that are tried, the simplest first.
    fn single_values(&mut self, question: Question) -> Vec<Values> {
        let (values, simplest) = (question.values, question.values.simplest_position());
        let mut positions = 0..values.count();
        if values.count() > MAX_VALUES {
            self.gap.get_or_insert(Gap::ManyValues(cfa::EdgeId::new(question.edge)));
            positions =
                (simplest - FEW_VALUES).max(0)..(simplest + FEW_VALUES + 1).min(values.count());
        }
        let mut positions = Vec::from_iter(positions);
        positions.sort_by_key(|position| (position - simplest).abs());
        positions.into_iter().map(|position| values.only(position)).collect()
    }
}
