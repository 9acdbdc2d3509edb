// SPDX-License-Identifier: Apache-2.0
//! Runs an analysis on a program in which each load gives any value.
//!
//! Whether a driver takes a lock twice usually depends on a few variables, although most of its code works on memory.
//! Without loads and stores, the slice for such a property is much smaller, and a refinement cannot choose to track
//! addresses. The abstraction includes all executions, so it gives proofs. Its counterexamples are not reported.
//!
//! With `analysis.ignoreMemoryFirst`, the abstraction is the first step of refinement: if it gives no proof, the analysis
//! starts again on the program itself. With `analysis.ignoreMemoryIfLarge`, each large program gets such an attempt. With
//! `analysis.ignoreMemoryWithBam`, an attempt with BAM precedes both.
//! The other analyses cannot follow recursion, so their abstraction [summarises](super::without_recursion) what it can of it.

use std::collections::VecDeque;
use std::sync::Arc;

use cfa::{Construct, HavocOrigin, NodeId, Op, Program};
use cpa_core::{Arg, Cx, Engine, Invariants, Outcome, Reason, Statistics, Stop, Verdict};
use steps::{Steps, Stopwatch};

use super::without_recursion::{recurses_through_pointers, without_recursion};
use crate::config::Technique;
use crate::features::{Feature, features};
use crate::verifier::SLICED_EDGE_COST;
use crate::{Config, Error, Task};

/// The work on the abstraction of a program that has no unsupported accesses, before the program itself is analysed.
const STEPS_OF_ATTEMPT: Steps = Steps::giga(2);
/// With so many edges, a program is likely to have much code that its property does not depend on.
const MANY_EDGES: usize = 500;

/// An analysis that may follow another.
struct Attempt {
    task: Task,
    /// Whether the program of `task` is the abstraction.
    is_abstract: bool,
}

/// Analyses of the abstraction, which an analysis of the program may follow.
pub(super) struct WithoutMemory {
    engine: Box<dyn Engine>,
    /// Whether `engine` analyses the abstraction.
    is_abstract: bool,
    /// The attempts that follow if `engine` gives no proof.
    later: VecDeque<Attempt>,
    /// The work that is left for `engine`, if that work is limited.
    steps_left: Option<Steps>,
}

/// Whether an attempt on the abstraction precedes the analysis.
pub(super) fn comes_first(task: &Task) -> bool {
    let config = &task.config;
    let may_be_needed = || {
        has_unsupported_accesses(task)
            || config.may_ignore_memory_with_bam() && is_large_with_memory(&task.program)
            || meets_recursion(task)
    };
    task.program.guards.is_empty()
        && (config.may_ignore_memory_first() && may_be_needed() || is_tried_as_large(task))
}

/// Whether `analysis.ignoreMemoryIfLarge` applies.
fn is_tried_as_large(task: &Task) -> bool {
    let config = &task.config;
    config.ignores_memory_if_large
        && config.ignores_memory_first
        && !config.loop_abstraction
        && is_large_with_memory(&task.program)
}

/// Whether calls through pointers may lead to recursion, which the analysis cannot follow.
fn meets_recursion(task: &Task) -> bool {
    task.config.algorithm != Technique::Bam && recurses_through_pointers(&task.program)
}

/// Whether `program` accesses memory, and is large or recursive, as most drivers are.
fn is_large_with_memory(program: &Program) -> bool {
    let features = features(program);
    features.contains(&Feature::Memory)
        && (program.edges.len() >= MANY_EDGES
            || features.contains(&Feature::Large)
            || features.contains(&Feature::Calls))
}

/// Whether an analysis of the program itself would have to show that unsupported accesses are unreachable, which
/// seldom holds.
fn has_unsupported_accesses(task: &Task) -> bool {
    unsupported_accesses(&task.program).any(|target| task.targets.contains(&target))
}

impl WithoutMemory {
    pub(super) fn new(task: &Task) -> Result<Self, Error> {
        steps::charge(SLICED_EDGE_COST, task.program.edges.len());
        let targets = &task.targets - &unsupported_accesses(&task.program).collect();
        let program = without_memory(&task.program).slice(&targets).program;
        let config =
            Config { ignores_memory: false, ignores_memory_first: false, ..task.config.clone() };
        // A search for violations of the abstraction would be in vain.
        let for_proofs =
            Config { continues_after_infeasible: false, cex_search_steps: None, ..config.clone() };
        let abstraction = |config: Config| {
            let inlines = config.algorithm != Technique::Bam;
            let summarised = inlines.then(|| without_recursion(&program, &targets)).flatten();
            let program = summarised.map_or_else(|| program.clone(), Arc::new);
            let task = Task { program, targets: targets.clone(), config, ..task.clone() };
            Attempt { task, is_abstract: true }
        };
        let is_needed = task.config.ignores_memory || has_unsupported_accesses(task);
        let mut later = VecDeque::new();
        if is_needed {
            later.push_back(abstraction(for_proofs.clone()));
        }
        if !task.config.ignores_memory {
            later.push_back(Attempt { task: Task { config, ..task.clone() }, is_abstract: false });
        }
        let is_repetition = is_needed && task.config.algorithm == Technique::Bam;
        // The other options may exclude BAM.
        if task.config.may_ignore_memory_with_bam()
            && !is_repetition
            && let Ok(engine) = super::build(&abstraction(with_bam(for_proofs.clone())).task)
        {
            let steps_left = (!is_needed).then_some(STEPS_OF_ATTEMPT);
            return Ok(Self { engine, is_abstract: true, later, steps_left });
        }
        if !is_needed && (meets_recursion(task) || is_tried_as_large(task)) {
            let engine = super::build(&abstraction(for_proofs).task)?;
            return Ok(Self {
                engine,
                is_abstract: true,
                later,
                steps_left: Some(STEPS_OF_ATTEMPT),
            });
        }
        let Attempt { task, is_abstract } =
            later.pop_front().expect("there is an attempt with or without memory");
        Ok(Self { engine: super::build(&task)?, is_abstract, later, steps_left: None })
    }

    /// Runs the current engine within the work that is left for it.
    fn resume(&mut self, cx: &mut Cx) -> Outcome {
        let Some(left) = self.steps_left else { return self.engine.run(cx) };
        let watch = Stopwatch::start();
        let outcome = cx.with_share(left, |share| self.engine.run(share));
        self.steps_left = Some(left.saturating_sub(watch.elapsed()));
        outcome
    }
}

/// The analysis of `config` with BAM, which summarises recursive and frequent calls.
fn with_bam(config: Config) -> Config {
    // BAM cannot restart anywhere else.
    Config { algorithm: Technique::Bam, value_restart: cpa_value::Restart::Pivot, ..config }
}

/// The targets before the accesses that are not supported. The abstraction includes whatever such an access does, so
/// its proofs settle these targets without showing that they are unreachable.
pub(crate) fn unsupported_accesses(program: &Program) -> impl Iterator<Item = NodeId> {
    let accesses =
        program.checked.unsupported.iter().filter(|it| matches!(it.0, Construct::Access(_)));
    accesses.filter_map(|&(_, point, _)| program.locate(point))
}

fn without_memory(program: &Program) -> Program {
    let mut abstraction = Program { is_exact: false, ..program.clone() };
    let origin = HavocOrigin::Unmodelled { what: "the contents of memory".into() };
    for edge in &mut abstraction.edges {
        edge.op = match edge.op {
            Op::Load { var, .. }
            | Op::Alloc { var, .. }
            | Op::Havoc { var, origin: HavocOrigin::LeakedObject(_) } => {
                Op::Havoc { var, origin: origin.clone() }
            }
            Op::Store { .. }
            | Op::Zero { .. }
            | Op::Free { .. }
            | Op::Unsupported { construct: Construct::Access(_) } => Op::Skip,
            _ => continue,
        };
    }
    abstraction
}

impl Engine for WithoutMemory {
    fn run(&mut self, cx: &mut Cx) -> Outcome {
        let outcome = self.resume(cx);
        let has_failed = match outcome.verdict() {
            Verdict::Unknown(Reason::Stopped(Stop::ShareUsed)) => {
                self.steps_left == Some(Steps::ZERO)
            }
            Verdict::Unknown(Reason::Stopped(Stop::GaveUp(_))) => !self.later.is_empty(),
            Verdict::True | Verdict::Unknown(Reason::Stopped(_)) => false,
            // An unsupported construct may be reached only because of the abstraction, too.
            Verdict::False(_) | Verdict::Unknown(_) => true,
        };
        if !self.is_abstract || !has_failed {
            return outcome;
        }
        match self.later.pop_front().map(|next| (super::build(&next.task), next.is_abstract)) {
            Some((Ok(engine), is_abstract)) => {
                (self.engine, self.is_abstract, self.steps_left) = (engine, is_abstract, None);
                self.run(cx)
            }
            Some((Err(error), _)) => {
                Outcome::unknown(Reason::Stopped(Stop::GaveUp(error.to_string())))
            }
            None => Outcome::unknown(Reason::Imprecise(
                "the property is not proved without the contents of memory".into(),
            )),
        }
    }

    fn statistics(&self) -> Statistics {
        self.engine.statistics()
    }

    // The states of the abstraction belong to the locations of another program.
    fn invariants(&mut self) -> Invariants {
        if self.is_abstract { Invariants::default() } else { self.engine.invariants() }
    }

    fn graph(&self) -> Option<&Arg> {
        self.engine.graph().filter(|_| !self.is_abstract)
    }

    fn predicates(&self) -> Option<String> {
        self.engine.predicates().filter(|_| !self.is_abstract)
    }
}
