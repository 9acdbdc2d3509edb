// SPDX-License-Identifier: Apache-2.0
//! Checks a counterexample by analysing its path program (Stieglmaier, 2014, section 2.3.4).
//!
//! A proof of the path program ends the analysis without a verdict, so that the next stage can
//! start. An execution of the path program is one of the original program. After a merge, an error
//! state has many paths, so the same check also searches those for an execution.

use std::sync::Arc;
use std::time::Duration;

use cpa_core::{Arg, ArgId, Cx, Reason, Refinement, Refiner, Stop, Target, Verdict};

use crate::error::require;
use crate::{Error, Task};

pub(super) struct PathProgramCheck {
    task: Task,
    preset: String,
    /// The time for a search whose failure leaves the path to the next refiner.
    search_time: Option<Duration>,
}

impl PathProgramCheck {
    pub(super) fn new(task: &Task, preset: &str) -> Result<Self, Error> {
        let task = task.nested("counterexample.checker.config", preset)?;
        require(task.config.cex_checker.is_none(), "counterexample checks cannot be nested")?;
        Ok(Self { task, preset: preset.into(), search_time: None })
    }

    /// A check that only looks for an execution, for some time.
    pub(super) fn search(task: &Task, time: Duration) -> Result<Self, Error> {
        Ok(Self { search_time: Some(time), ..Self::new(task, "bmc-sat")? })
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
        let steps = arg.ancestors(target).into_iter().flat_map(|id| arg.parents(id));
        let program = self.task.program.path_program(&steps.map(|(_, step)| step.edge()).collect());
        let task = Task { program: Arc::new(program), targets: [node].into(), ..self.task.clone() };
        let mut checker = super::build(&task).map_err(|error| Stop::GaveUp(error.to_string()))?;
        if let Some(time) = self.search_time {
            return Ok(match checker.run(&mut cx.share(time)).verdict() {
                Verdict::False(cex) => Refinement::Feasible(cex.clone()),
                Verdict::True | Verdict::Unknown(_) => Refinement::Inconclusive,
            });
        }
        match checker.run(cx).verdict() {
            Verdict::True => {
                let place = self.task.program.place(node);
                Err(Stop::GaveUp(format!("'{}' refutes the path to {place}", self.preset)))
            }
            Verdict::False(cex) => Ok(Refinement::Feasible(cex.clone())),
            Verdict::Unknown(Reason::Stopped(
                stop @ (Stop::Timeout | Stop::MemoryOut | Stop::Cancelled),
            )) => Err(stop.clone()),
            Verdict::Unknown(_) => Ok(Refinement::Inconclusive),
        }
    }
}
