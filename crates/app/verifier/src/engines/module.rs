// SPDX-License-Identifier: Apache-2.0
//! The memory domain under CPA++ and BAM. They explore the module to a fixpoint, which proves each
//! target that it excludes. No violation is reported.

use std::collections::BTreeSet;
use std::sync::Arc;

use algo_absint::{Feasible, ModuleCpa};
use algo_bam::{Bam, Parts, RefinementMode, Settings};
use algo_cegar::{Cegar, Chain};
use cfa::{Op, Program};
use cpa_core::{
    Assurance, CallstackCpa, Composite, Cx, Engine, Exploration, Facts, LocationCpa, Outcome,
    Reason, Reducers, Remerge, Statistics, Stop, Verdict,
};
use cpa_memory::MemoryDomain;

use crate::config::Technique;
use crate::domains::waitlist;
use crate::{Config, Task};

pub(super) struct ModuleAnalysis {
    program: Arc<Program>,
    config: Config,
    facts: Facts,
    cpa: ModuleCpa,
    /// The latest exploration.
    round: Option<Box<dyn Engine>>,
    /// The result, once there is a fixpoint.
    result: Option<Result<Feasible, Stop>>,
}

impl ModuleAnalysis {
    pub(super) fn new(task: &Task) -> Self {
        let (program, config) = (task.program.clone(), task.config.clone());
        let partitioning = (config.algorithm == Technique::Bam).then(|| config.partitioning());
        let cpa = ModuleCpa::new(&program, MemoryDomain::of(&program.checked), partitioning);
        let facts = Facts::new(task.targets.iter().copied());
        Self { program, config, facts, cpa, round: None, result: None }
    }

    /// A new exploration. It has no targets, so nothing is refined, and TRUE says that it is complete.
    fn begin_round(&self) -> Result<Box<dyn Engine>, Stop> {
        self.cpa.begin_round();
        let (skeleton, config) = (self.cpa.skeleton(), self.config.clone());
        let mut composite = Composite::new(skeleton.clone());
        let location = composite.add(LocationCpa::new(skeleton.clone(), BTreeSet::new()));
        let callstack = composite.add(CallstackCpa::new(skeleton.clone()));
        let memory = composite.add(self.cpa.clone());
        let refiner = Box::new(Chain::new());
        let Some(blocks) = self.cpa.blocks() else {
            let exploration = Exploration::new(waitlist(&config), Remerge::Keep);
            return Ok(Box::new(Cegar::new(composite, exploration, refiner)));
        };
        let mut reducers = Reducers::new(location, callstack, &skeleton);
        reducers.add(memory, self.cpa.clone());
        let settings = Settings {
            remerge: Remerge::Keep,
            strategy: RefinementMode::CopyOnWrite,
            waitlist: Box::new(move || waitlist(&config)),
        };
        Ok(Box::new(Bam::new(Parts { composite, reducers, blocks, refiner }, settings)?))
    }

    fn prove(&mut self, cx: &mut Cx) -> Result<Verdict, Stop> {
        loop {
            if let Some(result) = self.result.clone() {
                return self.conclude(&result?);
            }
            let round = match self.round.take() {
                Some(round) => round,
                None => self.begin_round()?,
            };
            match self.round.insert(round).run(cx).verdict() {
                Verdict::True => self.result = self.cpa.end_round().transpose(),
                Verdict::Unknown(reason) => return Ok(Verdict::Unknown(reason.clone())),
                _ => return Err(Stop::Internal("the skeleton of the module has a target".into())),
            }
            if self.result.is_none() {
                self.round = None;
            }
        }
    }

    /// Proves the targets that the fixpoint excludes, if it also excludes all unsupported constructs.
    fn conclude(&self, feasible: &Feasible) -> Result<Verdict, Stop> {
        let program = &*self.program;
        let (mut alarms, proved): (Vec<_>, Vec<_>) =
            self.facts.open().into_iter().partition(|&node| feasible.reaches(program, node));
        let unsupported = program.edges.iter().find(|edge| {
            matches!(edge.op, Op::Unsupported { .. }) && feasible.reaches(program, edge.src)
        });
        match unsupported {
            Some(edge) => alarms = vec![edge.src],
            None => self.facts.prove(proved),
        }
        let Some(&first) = alarms.first() else { return Ok(Verdict::True) };
        let mut why = format!("the invariants do not exclude {}", program.place(first));
        if let Some(name) = self.cpa.skipped_recursion() {
            why += &format!(", and the recursion of '{name}' is not followed");
        }
        Err(Stop::GaveUp(why))
    }
}

impl Engine for ModuleAnalysis {
    fn run(&mut self, cx: &mut Cx) -> Outcome {
        let verdict = self.prove(cx).unwrap_or_else(|stop| Verdict::Unknown(Reason::Stopped(stop)));
        Outcome::conclude(verdict, Assurance::full(), self.program.assumptions.clone())
    }

    fn share(&mut self, facts: &Facts) {
        self.facts = facts.clone();
    }

    fn is_incremental(&self) -> bool {
        true
    }

    fn statistics(&self) -> Statistics {
        self.round.as_ref().map_or_else(Statistics::default, |round| round.statistics())
    }
}
