// SPDX-License-Identifier: Apache-2.0
//! Explicit values before predicates, under CEGAR or BAM (compare Beyer and Löwe, 2013, section 5).
//!
//! An error path that constants refute adds their variables to the precision of the values. Only the
//! other paths get interpolants. As long as there is no predicate, that component excludes next to
//! nothing, but its path formulas take most of the time. So it joins the composite when the first path
//! needs it, and the exploration then restarts with the precision that the values have reached.
//!
//! A counter is the doubtful case: its values may be few, or may unroll a loop without end. From the
//! first path that needs one, the values alone go on with it, and take turns with the composite, which
//! gives such paths to the solver.

use std::rc::Rc;

use cpa_core::{Arg, Cx, Engine, Invariants, Outcome, Reason, Statistics, Stop, Verdict};
use steps::Steps;

use super::cegar::{CegarAnalysis, bam_sharing};
use crate::config::{Technique, Traversal};
use crate::domains::{SharedValues, predicate};
use crate::{Config, Error, Task};

/// The length of the first turn. Each round doubles it.
const FIRST_TURN: Steps = Steps::mega(20);

/// The analysis of the domains `value, predicate`.
pub(super) struct ValuesFirst {
    shared: Rc<SharedValues>,
    /// The analysis whose turn it is.
    current: Box<dyn Engine>,
    /// The other analysis, while both go on.
    waiting: Option<Box<dyn Engine>>,
    /// The task of the composite, until that is built.
    composite: Option<Task>,
    turn: Steps,
}

impl ValuesFirst {
    pub(super) fn new(task: &Task) -> Result<Self, Error> {
        // The composite may be built much later.
        predicate::check_options(&task.config)?;
        let shared = Rc::new(SharedValues::new(task));
        let alone = Task { config: without_predicates(&task.config), ..task.clone() };
        let current = analysis(&alone, &shared)?;
        Ok(Self { shared, current, waiting: None, composite: Some(task.clone()), turn: FIRST_TURN })
    }

    /// The analysis that takes over from the current one, if there is any.
    fn next(&mut self) -> Result<Option<Box<dyn Engine>>, Error> {
        match self.composite.take() {
            Some(task) => analysis(&task, &self.shared).map(Some),
            None => Ok(self.waiting.take()),
        }
    }

    fn take_turns(&mut self, cx: &mut Cx) -> Result<Outcome, Error> {
        loop {
            let is_alone = self.composite.is_none() && self.waiting.is_none();
            if is_alone {
                return Ok(self.current.run(cx));
            }
            let outcome = cx.with_share(self.turn, |turn| self.current.run(turn));
            match outcome.verdict() {
                Verdict::Unknown(Reason::Stopped(Stop::ShareUsed)) if cx.check().is_ok() => {
                    self.turn = self.turn.mul_f64(std::f64::consts::SQRT_2);
                    if self.shared.has_counters()
                        && let Some(next) = self.next()?
                    {
                        self.waiting = Some(std::mem::replace(&mut self.current, next));
                    }
                }
                Verdict::Unknown(Reason::Imprecise(_) | Reason::Stopped(Stop::GaveUp(_))) => {
                    self.current = self.next()?.expect("the analysis is not alone");
                }
                Verdict::True | Verdict::False(_) | Verdict::Unknown(_) => return Ok(outcome),
            }
        }
    }
}

/// The configuration while there are no predicates. No states are merged then, so the traversal need
/// not wait for branches to meet, and a restart is cheap.
fn without_predicates(config: &Config) -> Config {
    let alone = Config {
        domains: config.domains[..1].to_vec(),
        continues_after_infeasible: false,
        ..config.clone()
    };
    if config.algorithm == Technique::Bam {
        return alone;
    }
    let value_restart = cpa_value::Restart::Root;
    Config { traversal: Traversal::Bfs, use_rpo: false, aggregates: true, value_restart, ..alone }
}

fn analysis(task: &Task, shared: &Rc<SharedValues>) -> Result<Box<dyn Engine>, Error> {
    let shared = Some(shared.clone());
    Ok(match task.config.algorithm {
        Technique::Bam => Box::new(bam_sharing(task, shared)?),
        _ => Box::new(CegarAnalysis::sharing(task, None, shared)?),
    })
}

impl Engine for ValuesFirst {
    fn run(&mut self, cx: &mut Cx) -> Outcome {
        let gave_up = |error: Error| Reason::Stopped(Stop::GaveUp(error.to_string()));
        self.take_turns(cx).unwrap_or_else(|error| Outcome::unknown(gave_up(error)))
    }

    fn statistics(&self) -> Statistics {
        self.current.statistics()
    }

    fn invariants(&mut self) -> Invariants {
        self.current.invariants()
    }

    fn graph(&self) -> Option<&Arg> {
        self.current.graph()
    }

    fn predicates(&self) -> Option<String> {
        self.current.predicates()
    }
}
