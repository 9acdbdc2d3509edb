// SPDX-License-Identifier: Apache-2.0
//! Tests what a pass claims against concrete runs.

use std::collections::BTreeSet;
use std::sync::atomic::Ordering;

use cfa::{Check, CheckedModule, Construct, Fault, FuncId, NodeId, ObjectOp, Op};
use cpa_core::domain::{Cfg, Interpretable};
use cpa_core::{Cx, Invariants, Stop};
use itertools::Itertools;
use module_interp::{Advance, Concretisation, Execution, Mismatch};
use rustc_hash::FxHashMap;

use super::derivations::Derivations;
use super::{STEPS_PER_RUN, SelfCheck};
use crate::blocks::Functions;
use crate::erased::{AnyDomain, State};
use crate::findings::{Findings, Log};

/// How many visits, summed over all locations, are each compared with the abstract states. Later
/// visits are only sampled.
const DENSE_VISITS: usize = 4_000;
/// After comparisons with states of this total size, only the first visit of a location is compared.
const MAX_WORK: usize = 2_000_000;

/// What a pass claims about all executions.
pub(crate) struct Claims<'a> {
    pub(crate) domain: &'a dyn AnyDomain,
    pub(crate) functions: &'a Functions,
    pub(crate) checked: &'a CheckedModule,
    /// The log of the pass.
    pub(crate) log: &'a Log,
    /// The functions whose states the log does not record.
    pub(crate) unanalysed: &'a BTreeSet<FuncId>,
    /// The results of this pass and the earlier ones.
    pub(crate) findings: &'a Findings,
    /// The loop invariants that the pass exports.
    pub(crate) invariants: &'a Invariants,
}

/// The comparison of the runs with one pass.
struct Comparison<'a, D: Interpretable> {
    check: &'a SelfCheck,
    domain: &'a D,
    claims: &'a Claims<'a>,
    /// The states at each location. The one that has matched last comes first.
    states: FxHashMap<NodeId, Vec<&'a State>>,
    /// How often the concrete runs have visited each location.
    visits: Vec<usize>,
    dense: usize,
    compared: u64,
    /// The total size of the states that have been tried.
    work: usize,
}

impl SelfCheck {
    /// Fails if the pass excludes a location that an execution with several threads has reached.
    fn test_schedules(&self, claims: &Claims<'_>) -> Result<(), Stop> {
        if self.reached_by_threads.is_empty() {
            return Ok(());
        }
        let feasible = claims.findings.feasible(&self.program, claims.functions);
        let Some(&node) =
            self.reached_by_threads.iter().find(|&&it| !feasible.reaches(&self.program, it))
        else {
            return Ok(());
        };
        let why = format!(
            "{}: a schedule fails a proved check, or reaches dead code",
            self.program.place(node)
        );
        Err(Stop::Internal(self.failure.get_or_init(|| why).clone()))
    }

    /// Records `why` at `node` as the failure of the self-check, unless one is recorded already.
    /// Returns the recorded failure as an internal error.
    fn fail(&self, claims: &Claims<'_>, node: NodeId, why: &str) -> Stop {
        let place = claims.checked.location(claims.functions.span(node));
        Stop::Internal(self.failure.get_or_init(|| format!("{place}: {why}")).clone())
    }

    /// Accepts a pass if its invariants are inductive.
    ///
    /// # Errors
    /// [`Stop::Internal`] if a test has failed, which is also recorded.
    pub(crate) fn test_induction(&self, _: &Cx, claims: &Claims<'_>) -> Result<(), Stop> {
        if let Some((node, why)) = claims.log.induction.failure {
            return Err(self.fail(claims, node, why));
        }
        self.passes.fetch_add(1, Ordering::Relaxed);
        self.invariants.fetch_add(claims.log.induction.tested, Ordering::Relaxed);
        Ok(())
    }

    /// Accepts a pass if its invariants are inductive. A pass over the module must
    /// also agree with the concrete runs.
    ///
    /// # Errors
    /// Also if the budget is exhausted.
    pub(crate) fn test<D: Interpretable + Concretisation>(
        &self,
        cx: &Cx,
        claims: &Claims<'_>,
    ) -> Result<(), Stop> {
        if claims.log.induction.failure.is_some() || matches!(claims.functions.cfg, Cfg::Program(_))
        {
            return self.test_induction(cx, claims);
        }
        self.test_schedules(claims)?;
        let mut states = FxHashMap::<_, Vec<_>>::default();
        for visit in &claims.log.states {
            states.entry(visit.node).or_default().push(&visit.state);
        }
        let mut comparison = Comparison {
            check: self,
            domain: claims.domain.get::<D>(),
            claims,
            states,
            visits: vec![0; self.program.checked.module.graph.len()],
            dense: (DENSE_VISITS / self.points.len().max(1)).max(1),
            compared: 0,
            work: 0,
        };
        for inputs in &self.runs {
            cx.check()?;
            let mut execution = Execution::new(&self.program, &self.leaving, inputs);
            comparison
                .follow(&mut execution)
                .map_err(|(node, why)| self.fail(claims, node, &why))?;
        }
        self.states.fetch_add(comparison.compared, Ordering::Relaxed);
        self.test_induction(cx, claims)
    }
}

impl<D: Interpretable + Concretisation> Comparison<'_, D> {
    /// Runs `execution`. Fails with the first location at which it contradicts the pass.
    fn follow(&mut self, execution: &mut Execution<'_>) -> Result<(), (NodeId, Mismatch)> {
        let mut derivations = Derivations::default();
        for _ in 0..STEPS_PER_RUN {
            let node = execution.node();
            if self.is_excluded_trap(node) {
                break;
            }
            let here = |why| (node, why);
            let (comparison, advance) = (self.compare(execution), execution.step());
            // A load whose value is checked at once may already assume that the check holds.
            if !matches!(advance, Advance::Failed(_, Some(Fault::UninitializedRead))) {
                comparison.map_err(here)?;
            }
            match advance {
                Advance::Completed(edge) => {
                    let op = &self.claims.checked.module.graph.edges[edge].op;
                    if derivations.may_hide_fault(op, || self.require_alarm(edge, None).is_ok()) {
                        break;
                    }
                }
                Advance::Entered => {}
                Advance::Failed(edge, fault) => {
                    return self.require_alarm(edge, fault).map_err(here);
                }
                Advance::Ended => break,
            }
        }
        Ok(())
    }

    /// Whether a trap follows `node`, and the pass excludes it. The module offers one at each access that its own,
    /// coarser points-to sets do not exclude.
    fn is_excluded_trap(&self, node: NodeId) -> bool {
        let is_trap = |edge: &cfa::Edge| {
            edge.src == node && matches!(edge.op, Op::Unsupported { construct: Construct::Trap(_) })
        };
        !self.claims.findings.reached.contains(node.index())
            && self.claims.checked.module.graph.edges.iter().any(is_trap)
    }

    /// Compares the current state of `execution` with the claims about its location.
    fn compare(&mut self, execution: &Execution<'_>) -> Result<(), Mismatch> {
        if !self.claims.findings.reached.contains(execution.node().index()) {
            return Err("a run reaches code that is taken to be dead".into());
        }
        if self.is_due(execution.node()) {
            self.compare_states(execution)?;
            self.compare_invariants(execution)?;
        }
        Ok(())
    }

    /// Counts a concrete visit of `node`, and returns whether to compare this visit with the
    /// abstract states. Early visits are all compared, and later ones at growing distances.
    fn is_due(&mut self, node: NodeId) -> bool {
        let visits = &mut self.visits[node.index()];
        *visits += 1;
        if self.work > MAX_WORK {
            return *visits == 1;
        }
        let period = (*visits / self.dense).next_power_of_two();
        // An odd period does not stay in step with the iterations of a loop.
        visits.is_multiple_of(period | 1)
    }

    fn compare_states(&mut self, execution: &Execution<'_>) -> Result<(), Mismatch> {
        let node = execution.node();
        if !self.check.points.contains(&node)
            || self.claims.unanalysed.contains(&self.check.program.checked.module.graph.func(node))
        {
            return Ok(());
        }
        self.compared += 1;
        let states = self.states.entry(node).or_default();
        let mut mismatches = Vec::new();
        for at in 0..states.len() {
            self.work += self.domain.size(states[at].get::<D>());
            match self.domain.admits(states[at].get::<D>(), execution) {
                Ok(()) => {
                    states[..=at].rotate_right(1);
                    return Ok(());
                }
                Err(mismatch) => mismatches.push(mismatch),
            }
        }
        let reasons = mismatches.iter().unique().take(4).join("; ");
        Err(format!("a run lies in none of the {} abstract states: {reasons}", states.len()))
    }

    fn compare_invariants(&self, execution: &Execution<'_>) -> Result<(), Mismatch> {
        let (invariants, node) = (self.claims.invariants, execution.node());
        let cases = invariants.at(node);
        let holds = |&fact: &cfa::ExprId| {
            cfa::eval::eval(&invariants.exprs, fact, &mut |var| execution.variable(var).number)
                != Ok(0)
        };
        if cases.is_empty() || cases.iter().any(|case| case.iter().all(holds)) {
            Ok(())
        } else {
            Err("a run violates the loop invariant that witnesses state".into())
        }
    }

    /// Fails if the pass has proved all guards of `edge`, at which a concrete run has failed. Edges
    /// without guards, and operations that `is_decisive` rejects, are accepted.
    fn require_alarm(&self, edge: usize, fault: Option<Fault>) -> Result<(), Mismatch> {
        let op = &self.check.program.checked.module.graph.edges[edge].op;
        let obligations = self.claims.findings.obligations.iter();
        let mut alarms =
            Vec::from_iter(obligations.filter(|(obligation, _)| obligation.edge.index() == edge));
        // An alarm about memory that is not freed does not cover memory that is lost.
        if let Some(leak) = fault.filter(|fault| fault.is_leak()) {
            alarms.retain(|(obligation, _)| obligation.fault == leak);
        }
        if is_decisive(op) && !alarms.is_empty() && alarms.iter().all(|(_, alarm)| alarm.is_none())
        {
            return Err("a run fails a check that is proved".into());
        }
        Ok(())
    }
}

/// Whether a run that fails at an operation shows that one of its guards can fail.
pub(super) fn is_decisive(op: &Op) -> bool {
    match op.as_object() {
        Some(ObjectOp::Check(Check::Guard { fault, .. })) => !fault.is_reservation(),
        Some(ObjectOp::Check(check)) => matches!(
            check,
            Check::Access { .. } | Check::Freeable(_) | Check::Initialised(_) | Check::NoLeaks(_)
        ),
        _ => matches!(op, Op::Load { .. } | Op::Store { .. } | Op::Free { .. }),
    }
}
