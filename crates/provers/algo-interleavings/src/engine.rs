// SPDX-License-Identifier: Apache-2.0
//! The exploration of schedules as a stage of a portfolio.

use std::collections::BTreeSet;
use std::sync::Arc;

use cfa::{NodeId, Program};
use cpa_core::{Assurance, Cx, Engine, Facts, Outcome, Reason, Statistics, Stop, Verdict};
use module_interp::threads::AllSchedulesTried;

use crate::{Explorer, Gap, Obstacle, Progress};

/// What the proofs of a [`ScheduleSearch`] assume about the memory model, as clauses for the user.
/// The search publishes this in its [`Facts`] before it proves a target.
pub struct MemoryModel(pub Vec<String>);

/// Finds violations with their schedules, and proves targets if it can visit all states.
pub struct ScheduleSearch {
    program: Arc<Program>,
    facts: Facts,
    statistics: Statistics,
}

impl ScheduleSearch {
    /// A search for `targets` in `program`, which must not be a slice.
    pub fn new(program: Arc<Program>, targets: BTreeSet<NodeId>) -> Self {
        Self { program, facts: Facts::new(targets), statistics: Statistics::default() }
    }

    fn search(&self, cx: &Cx, explorer: &mut Explorer<'_>) -> Verdict {
        if !self.program.is_exact {
            return Verdict::Unknown(Reason::Stopped(Stop::GaveUp(
                "the program is an abstraction".into(),
            )));
        }
        let stop = loop {
            match explorer.run(cx) {
                Ok(Progress::Violation(run)) => return Verdict::False(run),
                Ok(Progress::Finished) => {
                    if explorer.has_found_all() {
                        self.facts.publish(Arc::new(AllSchedulesTried));
                    }
                    break Stop::GaveUp("no schedule is left".into());
                }
                Ok(Progress::Exhausted) => {
                    self.facts.publish(Arc::new(MemoryModel(explorer.assumptions())));
                    let holds = |&target: &NodeId| {
                        explorer.decides(target) && explorer.doubt(target).is_none()
                    };
                    if self.facts.open().iter().all(holds) {
                        return Verdict::True;
                    }
                    self.facts.prove(self.facts.open().into_iter().filter(holds));
                }
                Err(stop) => break stop,
            }
        };
        Verdict::Unknown(self.reason(explorer).unwrap_or(Reason::Stopped(stop)))
    }

    /// Why `explorer` cannot prove the open targets, if not for lack of steps.
    fn reason(&self, explorer: &Explorer<'_>) -> Option<Reason> {
        let (place, open) = (|span| self.program.location(span).to_string(), self.facts.open());
        if let Some(Obstacle { construct, span }) = open.iter().find_map(|&it| explorer.doubt(it)) {
            let text =
                format!("{}: it depends on what is not modelled ({construct})", place(*span));
            return Some(Reason::Unconfirmed(text));
        }
        if let Some(&target) = open.iter().find(|&&target| !explorer.decides(target)) {
            let construct = "this kind of check in a program with threads".into();
            return Some(Reason::Unsupported {
                construct,
                place: self.program.place(target).to_string(),
            });
        }
        let gap = match explorer.gap()? {
            Gap::Obstacle(Obstacle { construct, span }) => {
                return Some(Reason::Unsupported { construct, place: place(span) });
            }
            Gap::ManyValues(edge) => {
                format!("{} has too many values", describe_input(&self.program, edge))
            }
            Gap::ManyThreads => "the program creates too many threads".into(),
            Gap::LargeObjects => "the objects of an execution are too large".into(),
            Gap::ManyStates => "the program has too many states".into(),
        };
        Some(Reason::Imprecise(format!("not all schedules can be tried, since {gap}")))
    }
}

impl Engine for ScheduleSearch {
    fn run(&mut self, cx: &mut Cx) -> Outcome {
        let mut explorer = Explorer::new(&self.program, self.facts.open());
        let verdict = self.search(cx, &mut explorer);
        self.statistics = explorer.statistics();
        let assumptions =
            if verdict == Verdict::True { explorer.assumptions() } else { Vec::new() };
        Outcome::conclude(verdict, Assurance::full(), assumptions)
    }

    fn share(&mut self, facts: &Facts) {
        self.facts = facts.clone();
    }

    fn statistics(&self) -> Statistics {
        self.statistics.clone()
    }
}

/// The input that an edge of the module reads, as a noun phrase.
fn describe_input(program: &Program, edge: cfa::EdgeId) -> String {
    let module = &program.checked.module;
    let func = module.func_of(edge.index());
    if module.is_model(func) {
        format!("an input in the model of '{}'", module.funcs[func.index()].name)
    } else {
        format!("the input at {}", program.location(module.graph.edges[edge.index()].span))
    }
}
