// SPDX-License-Identifier: Apache-2.0
//! Single executions with random schedules and inputs.
//!
//! No one distribution finds all bugs, so each execution draws a [`Policy`] for its threads and a bias for
//! each place that reads inputs (Groce, Zhang, Eide, Chen and Regehr, *Swarm Testing*, 2012).

use cfa::{Choice, HavocOrigin, Op};
use cfa_replay::threads::{Question, Values, World};
use cpa_core::interleaving::ThreadId;
use cpa_core::{Cx, Stop};
use rand::prelude::*;
use rand_pcg::Pcg64Mcg;
use rustc_hash::FxHashMap;

use crate::{Decision, Executor};

/// The smallest limit on the decisions of a sampled execution. Each doubling of the limit is used
/// for half as many executions.
const SHORTEST: u64 = 400;

/// How the next thread is chosen.
#[derive(Clone, Copy)]
enum Policy {
    /// The current thread continues with this probability; otherwise a random thread runs.
    Sticky(f64),
    /// The threads take turns.
    RoundRobin,
    /// The thread with the highest of random priorities runs. At each switch, it drops below all others with this
    /// probability (Burckhardt, Kothari, Musuvathi and Nagarakatte, *A Randomized Scheduler with Probabilistic
    /// Guarantees of Finding Bugs*, 2010).
    Priorities(f64),
}

struct Execution<'p> {
    world: World<'p>,
    schedule: Vec<ThreadId>,
    policy: Policy,
    priorities: Vec<i64>,
    /// Beyond this many threads, the main thread runs only if no other thread can, so that the
    /// execution does more than create threads.
    wanted_threads: usize,
    /// For the edges that have read inputs, the probability of the simplest answer.
    biases: FxHashMap<usize, f64>,
    /// The number of decisions left before the execution is cut off.
    left: u64,
}

pub(crate) struct Sampler<'p> {
    random: Pcg64Mcg,
    current: Option<Execution<'p>>,
    pub(crate) executions: u64,
}

impl<'p> Sampler<'p> {
    pub(crate) fn new(seed: u64) -> Self {
        Self { random: Pcg64Mcg::seed_from_u64(seed), current: None, executions: 0 }
    }

    pub(crate) fn abandon_execution(&mut self) {
        self.current = None;
    }

    /// Continues sampling for `decisions` decisions, or fewer if a violation is found.
    pub(crate) fn run(
        &mut self,
        cx: &Cx,
        executor: &mut Executor<'p>,
        decisions: u64,
    ) -> Result<(), Stop> {
        let end = executor.decisions + decisions;
        while executor.decisions < end && executor.violations.is_empty() {
            cx.check()?;
            let mut execution = self.current.take().unwrap_or_else(|| self.start(executor));
            match executor.next_decision(&mut execution.world, &execution.schedule) {
                None => continue,
                Some(Decision::Thread(enabled)) => {
                    let id = execution.choose_thread(&mut self.random, enabled);
                    execution.schedule.push(id);
                    executor.runner.resume(&mut execution.world, id);
                }
                Some(Decision::Input(question)) => {
                    let values = execution.choose_answer(&mut self.random, executor, question);
                    execution.world.answer(question, values);
                }
            }
            execution.left -= 1;
            if execution.left > 0 && executor.runner.doubt(&execution.world).is_none() {
                self.current = Some(execution);
            }
        }
        Ok(())
    }

    fn start(&mut self, executor: &Executor<'p>) -> Execution<'p> {
        self.executions += 1;
        let left = SHORTEST << self.executions.trailing_zeros().min(12);
        let rarely = 2.0 / f64::from(self.random.random_range(4..left as u32));
        let policies = [
            Policy::Sticky(0.0),
            Policy::Sticky(0.7),
            Policy::Sticky(1.0 - rarely),
            Policy::RoundRobin,
            Policy::Priorities(0.1),
            Policy::Priorities(rarely),
        ];
        Execution {
            world: executor.runner.start(),
            schedule: Vec::new(),
            policy: policies[self.random.random_range(0..policies.len())],
            priorities: Vec::new(),
            wanted_threads: [2, 3, 4, 8, 32, 1024][self.random.random_range(0..6)],
            biases: FxHashMap::default(),
            left,
        }
    }
}

impl<'p> Execution<'p> {
    fn choose_thread(&mut self, random: &mut Pcg64Mcg, mut enabled: Vec<ThreadId>) -> ThreadId {
        let current = self.world.current();
        if enabled.iter().any(|&id| self.world.has_precedence(id)) {
            enabled.retain(|&id| self.world.has_precedence(id));
        }
        let is_creating = enabled[0] == ThreadId::MAIN && self.world.is_independent(ThreadId::MAIN);
        if is_creating && enabled.len() > self.wanted_threads {
            enabled.remove(0);
        }
        match self.policy {
            Policy::Sticky(stays) if enabled.contains(&current) && random.random_bool(stays) => {
                current
            }
            Policy::Sticky(_) => enabled[random.random_range(0..enabled.len())],
            Policy::RoundRobin => {
                let independent = enabled.iter().find(|&&id| self.world.is_independent(id));
                let next = enabled.iter().find(|&&id| id > current);
                *independent.or(next).unwrap_or(&enabled[0])
            }
            Policy::Priorities(drops) => {
                let any = || random.random_range(0..i64::MAX);
                self.priorities.resize_with(self.world.thread_count(), any);
                if random.random_bool(drops) {
                    self.priorities[current.index()] = -(self.schedule.len() as i64) - 1;
                }
                let highest = enabled.iter().max_by_key(|id| self.priorities[id.index()]);
                *highest.expect("some thread is enabled")
            }
        }
    }

    fn choose_answer(
        &mut self,
        random: &mut Pcg64Mcg,
        executor: &Executor<'p>,
        question: Question,
    ) -> Values {
        let (values, simplest) = (question.values, question.values.simplest_position());
        let Some(answers) = question.answers() else {
            return values.only(match random.random_range(0..8) {
                _ if question.prefers_zero => simplest,
                0 => random.random_range(0..values.count()),
                1 => simplest + random.random_range(-64..=64),
                _ => simplest + random.random_range(0..=4),
            });
        };
        let bias = *self.biases.entry(question.edge).or_insert_with(|| {
            let op = &executor.program.checked.module.graph.edges[question.edge].op;
            let is_choice = matches!(
                op,
                Op::Havoc { origin: HavocOrigin::Nondet { function }, .. } if Choice::of(function).is_some()
            );
            // Most executions should get past the calls of the library that may fail.
            let biases = if is_choice { [1.0, 1.0, 1.0, 0.7] } else { [0.5, 0.5, 0.95, 0.05] };
            biases[random.random_range(0..biases.len())]
        });
        let is_simple = question.prefers_zero || random.random_bool(bias);
        answers[if is_simple { 0 } else { random.random_range(1..answers.len()) }]
    }
}
