// SPDX-License-Identifier: Apache-2.0
//! The analysis as a prover that raises its precision until all targets are unreachable.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use cfa::{NodeId, Op, Program};
use cfa_interp::Concretisation;
use cpa_core::domain::Interpretable;
use cpa_core::{
    Assurance, Cx, Engine, Facts, Outcome, Progress, Reason, Statistics, Stop, Verdict,
};

use crate::{Alarm, Analyser, Feasible, PRECISIONS, Precision, SelfCheck};

/// What is known after a pass. [`AbstractInterpreter`] publishes one for each in its [`Facts`].
#[derive(Debug)]
pub struct PassResult {
    /// The name of the domain.
    pub domain: &'static str,
    /// The number of the pass in [`PRECISIONS`], from 1.
    pub passes: usize,
    /// What executions can do.
    pub feasible: Feasible,
    /// The guards that are not proved, by their targets.
    pub alarms: BTreeMap<NodeId, Alarm>,
}

/// A method of [`Analyser`] that attaches a self-check.
type Attach<D> = fn(Analyser<D>, Option<&Arc<SelfCheck>>) -> Analyser<D>;

/// Proves targets unreachable by abstract interpretation. It never reports a violation.
/// It does not repeat a pass whose result is in its facts.
pub struct AbstractInterpreter<D: Interpretable> {
    program: Arc<Program>,
    /// It is made at the first run, unless a domain is given.
    analyser: Option<Analyser<D>>,
    facts: Facts,
    /// The targets and the unsupported constructs that no precision has excluded.
    alarms: BTreeSet<NodeId>,
    unsupported: BTreeSet<NodeId>,
    /// The index of the next precision.
    next: usize,
    self_check: Option<Arc<SelfCheck>>,
    attach: Attach<D>,
}

impl<D: Interpretable> AbstractInterpreter<D> {
    /// A prover that starts at an index into [`PRECISIONS`].
    /// Its passes are tested as [`Analyser::checked_by`] says.
    pub fn new(
        program: Arc<Program>,
        targets: BTreeSet<NodeId>,
        first: usize,
        self_check: Option<Arc<SelfCheck>>,
    ) -> Self
    where
        D: Concretisation,
    {
        Self {
            attach: Analyser::checked_by,
            ..Self::without_runs(program, targets, first, self_check)
        }
    }

    /// The same for any domain; see [`Analyser::induction_checked_by`].
    pub fn without_runs(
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
            attach: Analyser::induction_checked_by,
        }
    }

    /// Uses a configured domain, as [`Analyser::with_domain`] does.
    #[must_use]
    pub fn with_domain(mut self, domain: D) -> Self {
        let analyser = Analyser::with_domain(&self.program, domain);
        self.analyser = Some((self.attach)(analyser, self.self_check.as_ref()));
        self
    }

    fn prove(&mut self, cx: &mut Cx) -> Result<Verdict, Stop> {
        while let Some(&precision) = PRECISIONS.get(self.next) {
            self.run_pass(cx, precision)?;
            if self.first_alarm().is_none() {
                break;
            }
        }
        let Some(first) = self.first_alarm() else { return Ok(Verdict::True) };
        let place = self.program.place(first);
        Err(Stop::GaveUp(format!("the invariants do not exclude {place}")))
    }

    /// The first open target or unsupported construct that no pass has excluded.
    fn first_alarm(&self) -> Option<NodeId> {
        let open = self.alarms.iter().find(|&&target| self.facts.is_open(target));
        open.into_iter().chain(self.unsupported.first()).min().copied()
    }

    fn run_pass(&mut self, cx: &mut Cx, precision: Precision) -> Result<(), Stop> {
        self.analyser = self.analyser.take().or_else(|| {
            Some((self.attach)(Analyser::new(&self.program)?, self.self_check.as_ref()))
        });
        let Some(analyser) = &mut self.analyser else {
            return Err(Stop::GaveUp("the domain does not accept this program".into()));
        };
        let ended = analyser.refine(cx, precision);
        if ended.is_ok() || precision.is_modular {
            let alarms = analyser.alarms().into_iter().map(|(node, alarm)| (node, alarm.clone()));
            let (passes, feasible) = (self.next + 1, analyser.feasible());
            let result = Arc::new(PassResult {
                domain: D::NAME,
                passes,
                feasible,
                alarms: alarms.collect(),
            });
            self.facts.publish(Arc::clone(&result));
            self.learn(&result);
            cx.report(&Progress::Interpreted { passes });
        }
        ended
    }

    /// Proves the targets that a pass has excluded, and goes on after it if it was of this domain.
    fn learn(&mut self, result: &PassResult) {
        if result.domain == D::NAME {
            self.next = self.next.max(result.passes);
        }
        self.alarms.retain(|&node| result.feasible.reaches(&self.program, node));
        self.unsupported.retain(|&node| result.feasible.reaches(&self.program, node));
        if self.unsupported.is_empty() {
            self.facts.prove(self.facts.open().difference(&self.alarms).copied());
        }
    }
}

impl<D: Interpretable> Engine for AbstractInterpreter<D> {
    fn run(&mut self, cx: &mut Cx) -> Outcome {
        let verdict = self.prove(cx).unwrap_or_else(|stop| Verdict::Unknown(Reason::Stopped(stop)));
        Outcome::conclude(verdict, Assurance::full(), self.program.assumptions.clone())
    }

    fn share(&mut self, facts: &Facts) {
        self.facts = facts.clone();
        facts.results::<PassResult>().for_each(|result| self.learn(&result));
    }

    fn is_incremental(&self) -> bool {
        true
    }

    fn statistics(&self) -> Statistics {
        Statistics::default().with("Number of alarms", self.alarms.union(&self.unsupported).count())
    }
}
