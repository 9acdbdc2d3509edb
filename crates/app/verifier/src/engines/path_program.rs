// SPDX-License-Identifier: Apache-2.0
//! Checks a counterexample by analysing its path program (Stieglmaier, 2014, section 2.3.4).
//!
//! A proof of the path program makes the CEGAR loop give up, so that the next stage can
//! start. An execution of the path program is one of the original program.
//!
//! The thesis reports any abstract error state that this check does not refute as a violation. FALSE
//! needs an execution, which after a merge is not the path in the graph, so [`ExecutionSearch`] looks
//! for one. It does so with and without the check, and only in the path program.

use std::collections::BTreeSet;
use std::sync::Arc;

use cfa::{EdgeId, NodeId, Program};
use cpa_core::{Arg, ArgId, Cx, Outcome, Reason, Refinement, Refiner, Stop, Target, Verdict};
use steps::Steps;

use crate::error::require;
use crate::{Error, Task};

pub(super) struct PathProgramCheck {
    task: Task,
    preset: String,
}

impl PathProgramCheck {
    pub(super) fn new(task: &Task, preset: &str) -> Result<Self, Error> {
        let task = task.nested("counterexample.checker.config", preset)?;
        require(task.config.cex_checker.is_none(), "counterexample checks cannot be nested")?;
        Ok(Self { task, preset: preset.into() })
    }
}

impl Refiner for PathProgramCheck {
    fn name(&self) -> &'static str {
        "path program"
    }

    fn refine(&mut self, cx: &mut Cx, arg: &Arg, target: ArgId) -> Result<Refinement, Stop> {
        let Some(&Target::Violation(node)) = arg.target(target) else {
            return Ok(Refinement::Inconclusive);
        };
        let program = Arc::new(self.task.program.path_program(&edges_to(arg, target)));
        match check(cx, &self.task, program, node)?.verdict() {
            Verdict::True => {
                let place = self.task.program.place(node);
                Err(Stop::GaveUp(format!("'{}' refutes the path to {place}", self.preset)))
            }
            Verdict::False(cex) => Ok(Refinement::Feasible(cex.clone())),
            Verdict::Unknown(Reason::Stopped(
                stop @ (Stop::Timeout
                | Stop::StepLimit
                | Stop::ShareUsed
                | Stop::MemoryOut
                | Stop::Cancelled),
            )) => Err(stop.clone()),
            Verdict::Unknown(_) => Ok(Refinement::Inconclusive),
        }
    }
}

/// A refiner that tries to confirm an abstract counterexample by bounded model checking of its path
/// program. If it finds no execution, the next refiner gets the path.
pub(super) struct ExecutionSearch {
    task: Task,
    steps: Steps,
    /// The edges of the path program that was searched last, so that the search is not repeated
    /// after a refinement without effect.
    searched: Option<BTreeSet<EdgeId>>,
}

impl ExecutionSearch {
    pub(super) fn new(task: &Task, steps: Steps) -> Result<Self, Error> {
        let task = task.nested("counterexample.searchTime", "bmc-sat")?;
        Ok(Self { task, steps, searched: None })
    }
}

impl Refiner for ExecutionSearch {
    fn name(&self) -> &'static str {
        "execution search"
    }

    fn refine(&mut self, cx: &mut Cx, arg: &Arg, target: ArgId) -> Result<Refinement, Stop> {
        let Some(&Target::Violation(node)) = arg.target(target) else {
            return Ok(Refinement::Inconclusive);
        };
        let edges = edges_to(arg, target);
        if self.searched.as_ref() == Some(&edges) {
            return Ok(Refinement::Inconclusive);
        }
        let path_program = Arc::new(self.task.program.path_program(&edges));
        self.searched = Some(edges);
        let mut share = cx.share(self.steps);
        Ok(match check(&mut share, &self.task, path_program, node)?.verdict() {
            Verdict::False(cex) => Refinement::Feasible(cex.clone()),
            Verdict::True | Verdict::Unknown(_) => Refinement::Inconclusive,
        })
    }
}

/// The edges on the paths of the graph to `target` and to the other targets at its location.
fn edges_to(arg: &Arg, target: ArgId) -> BTreeSet<EdgeId> {
    let is_alike =
        |&id: &ArgId| arg.target(id).is_some() && arg.location(id) == arg.location(target);
    let mut pending: Vec<ArgId> = arg.ids().filter(is_alike).collect();
    let mut seen: BTreeSet<ArgId> = pending.iter().copied().collect();
    let mut edges = BTreeSet::new();
    while let Some(id) = pending.pop() {
        for &(parent, step) in arg.parents(id) {
            edges.insert(step.edge());
            if seen.insert(parent) {
                pending.push(parent);
            }
        }
    }
    edges
}

/// Runs the analysis that `task` configures on `program`, to decide whether `target` is reachable.
fn check(cx: &mut Cx, task: &Task, program: Arc<Program>, target: NodeId) -> Result<Outcome, Stop> {
    let task = Task { program, targets: [target].into(), ..task.clone() };
    Ok(super::build(&task).map_err(|error| Stop::GaveUp(error.to_string()))?.run(cx))
}
