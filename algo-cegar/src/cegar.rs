// SPDX-License-Identifier: Apache-2.0
//! The CEGAR loop (Beyer, Dangl, Wendler, 2018, Algorithm 4).

use std::collections::BTreeMap;
use std::time::Duration;

use cpa_core::cpa_algorithm::{at_target, never};
use cpa_core::{
    Arg, ArgId, Composite, Cx, Engine, Exploration, ForcedCovering, Outcome, Progress, Reason,
    Refinement, Refiner, StallDetector, Statistics, Status, Stop, Verdict, run,
};
use program_interp::replay;

/// Event counters and timers.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Counters {
    /// The number of targets that a refiner examined.
    pub refinements: u64,
    /// The number of examined targets whose path was refuted.
    pub refuted: u64,
    /// The number of targets whose path was refuted without a change of any precision or state.
    pub unchanged: u64,
    /// The number of examined targets whose path is feasible.
    pub feasible: u64,
    /// The maximum size of the ARG before a refinement.
    pub max_reached: usize,
    /// The time of all refinements, including counterexample replay.
    pub refining: Duration,
    /// The time of the whole loop.
    pub total: Duration,
}

/// A resumable CEGAR loop.
pub struct Cegar {
    cpa: Composite,
    exploration: Exploration,
    refiner: Box<dyn Refiner>,
    fcover: Option<Box<dyn ForcedCovering>>,
    counters: Counters,
    /// The target under refinement; kept so that an interrupted refinement is repeated.
    pending: Option<ArgId>,
    stalls: StallDetector,
    /// Whether the search goes on after a target that is neither confirmed nor excluded.
    continues: bool,
    /// The verdict for the first such target. It replaces TRUE.
    obstacle: Option<Verdict>,
}

impl Cegar {
    /// Creates a CEGAR loop over an exploration, usually one that has not started.
    pub fn new(cpa: Composite, exploration: Exploration, refiner: Box<dyn Refiner>) -> Self {
        Self {
            cpa,
            exploration,
            refiner,
            fcover: None,
            counters: Counters::default(),
            pending: None,
            stalls: StallDetector::default(),
            continues: false,
            obstacle: None,
        }
    }

    /// Enables forced covering: before a node is expanded, `fcover` tries to strengthen its state
    /// so that another node covers it.
    pub fn with_forced_covering(mut self, fcover: Box<dyn ForcedCovering>) -> Self {
        self.fcover = Some(fcover);
        self
    }

    /// Lets the search for a violation go on after a target that is neither confirmed nor excluded.
    pub fn continuing_after_obstacles(self) -> Self {
        Self { continues: true, ..self }
    }

    /// The graph; after TRUE it is the proof.
    pub fn arg(&self) -> &Arg {
        self.exploration.arg()
    }

    /// The counters of all runs so far.
    pub fn counters(&self) -> &Counters {
        &self.counters
    }

    /// Looks for a violation after a run has ended at a target without a verdict, for `reason`.
    ///
    /// Where states are merged, the first abstract error state has only some of its paths. This
    /// explores past the targets until the fixpoint or until `exploring` is exhausted, and then lets
    /// the refiner examine one target at each location, within `examining`. Nothing is refined, and
    /// no later run returns TRUE.
    pub fn search_past_targets(
        &mut self,
        reason: Reason,
        exploring: &mut Cx,
        examining: &mut Cx,
    ) -> Option<Outcome> {
        self.obstacle = Some(Verdict::Unknown(reason));
        match run(exploring, &mut self.cpa, &mut self.exploration, &mut never, None) {
            Ok(_) | Err(Stop::ShareUsed) => {}
            Err(_) => return None,
        }
        let arg = self.exploration.arg();
        let targets: BTreeMap<_, _> =
            arg.ids().filter_map(|id| Some((arg.location(id), (id, arg.target(id)?)))).collect();
        for (id, target) in targets.into_values() {
            examining.check().ok()?;
            if let Ok(Refinement::Feasible(cex)) = self.refiner.refine(examining, arg, id)
                && let violation @ Verdict::False(_) =
                    target.verdict(self.cpa.program(), cex, replay)
            {
                return Some(self.cpa.conclude(Ok(violation)));
            }
        }
        None
    }

    fn verdict(&mut self, cx: &mut Cx) -> Result<Verdict, Stop> {
        loop {
            if let Some(target) = self.pending {
                let start = cx.elapsed();
                let verdict = self.refine(cx, target);
                self.counters.refining += cx.elapsed().saturating_sub(start);
                match verdict? {
                    Some(unknown @ Verdict::Unknown(_)) if self.continues => {
                        self.obstacle.get_or_insert(unknown);
                    }
                    Some(verdict) => return Ok(verdict),
                    None => {}
                }
                self.pending = None;
            }
            // The cast shortens the lifetime of the trait object inside the option.
            let fcover = self.fcover.as_deref_mut().map(|fcover| fcover as &mut dyn ForcedCovering);
            match run(cx, &mut self.cpa, &mut self.exploration, &mut at_target, fcover)? {
                Status::Finished => return self.proved(),
                Status::Target(target) => self.pending = Some(target),
            }
        }
    }

    /// Returns TRUE for a finished exploration, or an internal error if the ARG still contains a
    /// target.
    fn proved(&self) -> Result<Verdict, Stop> {
        self.verify()?;
        if let Some(unknown) = &self.obstacle {
            return Ok(unknown.clone());
        }
        match self.arg().ids().find(|&id| self.arg().target(id).is_some()) {
            Some(target) => Err(Stop::Internal(format!(
                "the exploration ended, but the target {target} was not refuted"
            ))),
            None => Ok(Verdict::True),
        }
    }

    /// Lets the refiner check the path to `target`, and applies the refinement to the ARG if the
    /// path is spurious. Returns the verdict that ends the run, or `None` if exploration continues.
    fn refine(&mut self, cx: &mut Cx, target: ArgId) -> Result<Option<Verdict>, Stop> {
        self.exploration.expand_path(cx, &mut self.cpa, target)?;
        let steps = self.arg().path_to(target).steps;
        let node = self.arg().location(target);
        self.counters.refinements += 1;
        self.counters.max_reached = self.counters.max_reached.max(self.arg().len());
        let refinement = self.refiner.refine(cx, self.exploration.arg(), target)?;
        let (what, changed, covered) = match refinement {
            Refinement::Feasible(cex) => {
                self.report(cx, target, "feasible".to_owned());
                self.counters.feasible += 1;
                let target = self.arg().target(target).expect("exploration stops at targets");
                return Ok(Some(target.verdict(self.cpa.program(), cex, replay)));
            }
            Refinement::Inconclusive => {
                return Err(Stop::GaveUp(format!(
                    "no refiner can tell whether {} is reached",
                    self.cpa.program().place(node)
                )));
            }
            Refinement::Spurious { cuts }
                if self.obstacle.is_some() && cuts.iter().all(|cut| cut.precisions.is_empty()) =>
            {
                // The path would recur, so its target stays in the graph.
                return Ok(None);
            }
            Refinement::Spurious { cuts } => {
                let mut changed = false;
                for cut in &cuts {
                    changed |= self.exploration.cut(&self.cpa, cut);
                }
                let pivots: Vec<String> = cuts.iter().map(|cut| cut.pivot.to_string()).collect();
                (format!("spurious, cut at {}", pivots.join(" ")), changed, false)
            }
            Refinement::Strengthened { nodes, remove } => {
                let applied =
                    self.exploration.apply_strengthening(cx, &mut self.cpa, &nodes, &remove)?;
                (
                    format!("spurious, {} nodes strengthened", nodes.len()),
                    applied.changed,
                    applied.covered.is_some(),
                )
            }
        };
        self.counters.refuted += 1;
        self.counters.unchanged += u64::from(!changed);
        self.report(cx, target, what);
        self.check_refuted(target, covered)?;
        Ok(self.stalls.refuted(self.cpa.program(), steps, changed))
    }

    fn report(&self, cx: &mut Cx, target: ArgId, what: String) {
        let what = format!("{}: {what}", self.refiner.name());
        cx.report(&Progress::Refined { number: self.counters.refinements, target, what });
    }

    /// Guards against wrong proofs: returns an internal error if the refuted `target` is still in
    /// the ARG, or if the waitlist is empty although the refinement has not `covered` a node.
    fn check_refuted(&self, target: ArgId, covered: bool) -> Result<(), Stop> {
        self.verify()?;
        if self.arg().is_alive(target) {
            return Err(Stop::Internal(format!(
                "the target {target} is still there after it was refuted"
            )));
        }
        if self.exploration.waiting() == 0 && !covered {
            return Err(Stop::Internal("nothing is left to explore after a refinement".to_owned()));
        }
        Ok(())
    }

    /// Checks the invariants of the graph under test.
    fn verify(&self) -> Result<(), Stop> {
        if test_assertions::enabled!() {
            self.exploration
                .verify()
                .map_err(|broken| Stop::Internal(format!("the graph is inconsistent: {broken}")))?;
        }
        Ok(())
    }
}

impl Engine for Cegar {
    fn run(&mut self, cx: &mut Cx) -> Outcome {
        let start = cx.elapsed();
        let verdict = self.verdict(cx);
        self.counters.total += cx.elapsed().saturating_sub(start);
        self.cpa.conclude(verdict)
    }

    fn graph(&self) -> Option<&Arg> {
        Some(self.arg())
    }

    fn statistics(&self) -> Statistics {
        let Counters { refinements, refuted, max_reached, refining, total, .. } = self.counters;
        let explored = self.exploration.statistics();
        Statistics::default()
            .with("Size of reached set", self.arg().len())
            // As Stieglmaier (2014) counts them in table 3.1.
            .with("Number of created states", explored.successors + explored.merges)
            .and(explored.report())
            .with("Number of CEGAR refinements", refinements)
            .with("Number of successful refinements", refuted)
            .with("Number of failed refinements", refinements - refuted)
            .with("Max. size of reached set before ref.", max_reached)
            .with("Total time for CPA algorithm", total.saturating_sub(refining))
            .with("Time for refinements", refining)
            .with("Average time for refinement", refining.div_f64(refinements.max(1) as f64))
            .with("Total time for CEGAR algorithm", total)
    }
}
