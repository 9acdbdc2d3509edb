// SPDX-License-Identifier: Apache-2.0
//! The analysis as a prover that raises its precision until all targets are unreachable.

use std::collections::BTreeSet;
use std::sync::Arc;

use cfa::{NodeId, Op, Program};
use cpa_core::{Assurance, Cx, Engine, Facts, Outcome, Reason, Statistics, Stop, Verdict};

use crate::{Analyser, PRECISIONS, SelfCheck};

/// Proves targets unreachable by abstract interpretation. It never reports a violation.
pub struct AbstractInterpreter {
    program: Arc<Program>,
    /// It is made at the first run.
    analyser: Option<Analyser>,
    facts: Facts,
    /// The targets and the unsupported constructs that no precision has excluded.
    alarms: BTreeSet<NodeId>,
    unsupported: BTreeSet<NodeId>,
    /// The index of the next precision.
    next: usize,
    self_check: Option<Arc<SelfCheck>>,
}

impl AbstractInterpreter {
    /// A prover that starts at an index into [`PRECISIONS`].
    /// Its passes are tested as [`Analyser::checked_by`] says.
    pub fn new(
        program: Arc<Program>,
        targets: BTreeSet<NodeId>,
        first: usize,
        self_check: Option<Arc<SelfCheck>>,
    ) -> Self {
        let unsupported =
            program.edges.iter().filter(|edge| matches!(edge.op, Op::Unsupported { .. }));
        let unsupported = unsupported.map(|edge| edge.src).collect();
        let facts = Facts::new(targets.iter().copied());
        Self {
            program,
            analyser: None,
            facts,
            alarms: targets,
            unsupported,
            next: first,
            self_check,
        }
    }

    fn prove(&mut self, cx: &Cx) -> Result<Verdict, Stop> {
        loop {
            let mut open = self.facts.open();
            let Some(&first) = open.intersection(&self.alarms).chain(&self.unsupported).min()
            else {
                return Ok(Verdict::True);
            };
            if self.unsupported.is_empty() {
                open.retain(|target| !self.alarms.contains(target));
                self.facts.prove(open);
            }
            let Some(&precision) = PRECISIONS.get(self.next) else {
                let place = self.program.place(first);
                return Err(Stop::GaveUp(format!("linear invariants do not exclude {place}")));
            };
            self.analyser = self.analyser.take().or_else(|| {
                Some(Analyser::new(&self.program)?.checked_by(self.self_check.as_ref()))
            });
            let Some(analyser) = &mut self.analyser else {
                return Err(Stop::GaveUp("the program has been transformed".into()));
            };
            analyser.refine(cx, precision)?;
            let feasible = analyser.feasible();
            self.alarms.retain(|&node| feasible.reaches(&self.program, node));
            self.unsupported.retain(|&node| feasible.reaches(&self.program, node));
            self.next += 1;
        }
    }
}

impl Engine for AbstractInterpreter {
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
        Statistics::default().with("Number of alarms", self.alarms.union(&self.unsupported).count())
    }
}
