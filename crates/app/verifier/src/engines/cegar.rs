// SPDX-License-Identifier: Apache-2.0
//! The CPA algorithm, CEGAR and BAM over the configured domains.

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::rc::Rc;
use std::sync::Arc;

use algo_bam::{
    Bam, Parts,
    RefinementMode::{CopyOnWrite, InPlace},
    Settings,
};
use algo_cegar::{Cegar, Chain};
use cfa::Program;
use cfa_analysis::Blocks;
use cpa_core::{
    Arg, Cx, Engine, Exploration, Facts, Handle, Invariants, Outcome, Reason, Refiner, Remerge,
    Statistics, Stop, Verdict,
};
use cpa_octagon::OctagonCpa;
use cpa_predicate::{Manager, PathCheck, PredicateCpa};
use loopabs::{Augmented, Order, Strategy, StrategyCpa, StrategyRefiner};
use steps::Steps;

use super::loop_bounds::loop_bounds;
use super::path_program::{ExecutionSearch, PathProgramCheck};
use crate::domains::{Assembly, Exporter, Reporter, SharedValues, predicate, waitlist};
use crate::{Error, Task};

/// Installs the configured domains and returns their refiners, which end with an exact one.
fn install(task: &Task, assembly: &mut Assembly) -> Result<Box<dyn Refiner>, Error> {
    task.config.domains.iter().try_for_each(|domain| (domain.install)(task, assembly))?;
    if assembly.predicate.is_none() {
        if let Some(steps) = search_steps(task, assembly) {
            assembly.refiners.push(Box::new(ExecutionSearch::new(task, steps)?));
        }
        if let Some(preset) = &task.config.cex_checker {
            assembly.refiners.push(Box::new(PathProgramCheck::new(task, preset)?));
        }
        assembly.refiners.push(Box::new(PathCheck::new(task.program.clone(), task.manager()?)));
    }
    Ok(Box::new(assembly.refiners.drain(..).fold(Chain::new(), Chain::then)))
}

/// The steps for a search for an execution to an abstract error state. `None` if there is no such
/// search, because it is turned off or the installed domains merge no states by join or widening.
fn search_steps(task: &Task, assembly: &Assembly) -> Option<Steps> {
    let merges = assembly.remerge == Remerge::Keep;
    let applies = merges && assembly.predicate.is_none() && assembly.bam.is_none();
    task.config.cex_search_steps.filter(|steps| applies && !steps.is_zero())
}

/// Builds the CEGAR engine with block-abstraction memoization over the domains that `task`
/// configures.
///
/// # Errors
/// As for [`build`](super::build).
pub fn bam(task: &Task) -> Result<Bam, Error> {
    bam_sharing(task, None)
}

/// Like [`bam`], for a value analysis that may share its precision with another.
pub(super) fn bam_sharing(task: &Task, values: Option<Rc<SharedValues>>) -> Result<Bam, Error> {
    let config = task.config.clone();
    let blocks = Rc::new(Blocks::find(&task.program, config.partitioning()));
    let mut assembly = Assembly { values, ..Assembly::new(task, Some(blocks)) };
    let refiner = install(task, &mut assembly)?;
    let (blocks, reducers) = assembly.bam.expect("domains only add reducers");
    let settings = Settings {
        remerge: assembly.remerge,
        strategy: if config.bam_copy { CopyOnWrite } else { InPlace },
        waitlist: Box::new(move || waitlist(&config)),
    };
    let parts = Parts { composite: assembly.composite, reducers, blocks, refiner };
    Ok(Bam::new(parts, settings)?.with_reporters(assembly.reporters))
}

/// The loop abstractions among which CEGAR chooses.
#[derive(Clone, Debug)]
pub struct Strategies {
    /// The strategy-augmented CFA, which must be the program of the task.
    pub augmented: Arc<Augmented>,
    /// The precision order of the strategies.
    pub order: Order,
    /// The strategies that may be used.
    pub allowed: BTreeSet<Strategy>,
}

/// A CEGAR loop together with the means to interpret its states.
pub struct CegarAnalysis {
    /// The CEGAR algorithm, which alternates exploration and refinement.
    pub cegar: Cegar,
    /// The predicate component and its solver context, if there is one.
    pub predicate: Option<(Handle<PredicateCpa>, Rc<RefCell<Manager>>)>,
    program: Arc<Program>,
    octagon: Option<Handle<OctagonCpa>>,
    /// The shared store to which the octagon bounds at loop heads are published as candidate
    /// invariants if the analysis ends without a verdict.
    facts: Option<Facts>,
    /// The steps for [`Self::search_past_targets`], if it applies.
    search_steps: Option<Steps>,
    exporters: Vec<Exporter>,
    reporters: Vec<Reporter>,
}

impl CegarAnalysis {
    /// The analysis of a task, optionally with the refinement of loop abstractions.
    ///
    /// # Errors
    /// As for [`build`](super::build).
    pub fn new(task: &Task, strategies: Option<Strategies>) -> Result<Self, Error> {
        Self::sharing(task, strategies, None)
    }

    /// Like [`Self::new`], for a value analysis that may share its precision with another.
    pub(super) fn sharing(
        task: &Task,
        strategies: Option<Strategies>,
        values: Option<Rc<SharedValues>>,
    ) -> Result<Self, Error> {
        let mut assembly = Assembly { values, ..Assembly::new(task, None) };
        let strategies = strategies.map(|Strategies { augmented, order, allowed }| {
            (assembly.composite.add(StrategyCpa::new(augmented.clone(), order, allowed)), augmented)
        });
        let mut refiner = install(task, &mut assembly)?;
        let search_steps = search_steps(task, &assembly);
        let Assembly { composite, remerge, predicate, octagon, exporters, reporters, .. } =
            assembly;
        if let Some((handle, cfa)) = strategies {
            refiner = Box::new(StrategyRefiner::new(refiner, cfa, handle, composite.cpa(handle)));
        }
        let mut exploration = Exploration::new(waitlist(&task.config), remerge);
        if task.config.may_aggregate() {
            exploration = exploration.aggregating();
        }
        let mut cegar = Cegar::new(composite, exploration, refiner);
        if task.config.continues_after_infeasible {
            cegar = cegar.continuing_after_obstacles();
        }
        if let Some(covering) = assembly.forced_covering {
            cegar = cegar.with_forced_covering(covering);
        }
        let program = task.program.clone();
        Ok(Self {
            cegar,
            predicate,
            program,
            octagon,
            facts: None,
            search_steps,
            exporters,
            reporters,
        })
    }

    /// Looks for a violation if an abstract error state has caused the unknown `outcome`. Half of
    /// the steps are for completing the graph, and the rest for searching its paths.
    fn search_past_targets(&mut self, cx: &Cx, outcome: &Outcome) -> Option<Outcome> {
        let steps = self.search_steps?;
        let Verdict::Unknown(reason) = outcome.verdict() else { return None };
        if matches!(reason, Reason::Stopped(stop) if !matches!(stop, Stop::GaveUp(_))) {
            return None;
        }
        let (mut exploring, mut examining) = (cx.share(steps / 2), cx.share(steps));
        self.cegar.search_past_targets(reason.clone(), &mut exploring, &mut examining)
    }
}

impl Engine for CegarAnalysis {
    fn run(&mut self, cx: &mut Cx) -> Outcome {
        let outcome = self.cegar.run(cx);
        let outcome = self.search_past_targets(cx, &outcome).unwrap_or(outcome);
        if let Verdict::Unknown(_) = outcome.verdict()
            && let (Some(octagon), Some(facts)) = (self.octagon, &self.facts)
            && cx.check().is_ok()
        {
            facts.propose(loop_bounds(&self.program, self.cegar.arg(), octagon));
        }
        outcome
    }

    fn share(&mut self, facts: &Facts) {
        self.facts = Some(facts.clone());
    }

    fn statistics(&self) -> Statistics {
        let domains = self.reporters.iter().map(|report| report(self.cegar.arg()));
        domains.fold(self.cegar.statistics(), Statistics::and)
    }

    fn invariants(&mut self) -> Invariants {
        super::invariant_export::export(&self.program, self.cegar.arg(), &self.exporters)
    }

    fn graph(&self) -> Option<&Arg> {
        self.cegar.graph()
    }

    fn predicates(&self) -> Option<String> {
        let (handle, manager) = self.predicate.as_ref()?;
        Some(predicate::predicate_map(self.cegar.arg(), *handle, &manager.borrow()))
    }
}
