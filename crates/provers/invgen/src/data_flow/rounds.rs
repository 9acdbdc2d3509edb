// SPDX-License-Identifier: Apache-2.0
//! A context-sensitive data-flow analysis with continuous precision refinement (Beyer, Dangl and
//! Wendler, *Boosting k-Induction with Continuously-Refined Invariants*, 2015, section 3).
//!
//! Each round is a pass of `algo-absint` that inlines all calls, at a higher precision than the one
//! before. States are kept apart if they differ in the constant values of *important* variables, those
//! that are tested closest to a target. Paths end at targets and unsupported constructs; a round that
//! meets neither is a proof.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

use algo_absint::{Analyser, INLINING, Precision, Visit};
use cfa::{NodeId, Op, Program, VarId};
use cpa_core::{Cx, Stop};
use cpa_interval::{SetDomain, SetPrecision, SetState, Transfer};

use crate::cutpoints::Cutpoint;

/// The number of rounds without partitions, which give up after [`MAX_STEPS`].
pub(crate) const BASIC_ROUNDS: u32 = 2;
/// The number of steps after which a basic round gives up.
const MAX_STEPS: u64 = 400_000;

/// The result of one round of the interval analysis: a pass over the program at one precision.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Round {
    /// The states at the reachable loop heads, whose union contains every visit before the first
    /// target or unsupported construct. `None` if the round has given up. The calling contexts are
    /// exact only without recursion.
    pub heads: Option<BTreeMap<Cutpoint, Vec<SetState>>>,
    /// Whether no target or unsupported construct is reachable.
    pub is_safe: bool,
}

/// Runs the interval analysis of one program in rounds of increasing precision.
pub struct Refinement {
    program: Arc<Program>,
    transfer: Arc<Transfer>,
    /// The variables of branch conditions, by their distance from a target.
    tested: Vec<VarId>,
    /// The number of the next round; `None` after the last.
    next: Option<u32>,
    /// The number of rounds that give up after [`MAX_STEPS`].
    limited_rounds: u32,
}

impl Refinement {
    /// Prepares the analysis of the paths to `targets`.
    pub fn new(program: Arc<Program>, targets: BTreeSet<NodeId>) -> Self {
        let tested = tested_variables(&program, &targets);
        let transfer = Transfer::new(Arc::clone(&program), targets).into();
        Self { program, transfer, tested, next: Some(0), limited_rounds: BASIC_ROUNDS }
    }

    /// Lets the first `limited_rounds` rounds give up as the basic ones do.
    pub(crate) fn with_limited_rounds(self, limited_rounds: u32) -> Self {
        Self { limited_rounds, ..self }
    }

    /// The precisions of the domain and of the iterator in a round.
    fn precisions(&self, round: u32) -> (SetPrecision, Precision) {
        let (parts, delay, variables) = match round.checked_sub(1) {
            None => (1, 2, 0),
            Some(refinements) => (
                12,
                2u32.saturating_pow(refinements).saturating_mul(30),
                3usize.saturating_pow(refinements) - 1,
            ),
        };
        let important = self.tested.iter().copied().take(variables).collect();
        let max_steps = if round < self.limited_rounds { MAX_STEPS } else { u64::MAX };
        (
            SetPrecision { parts, widenings: delay, important },
            Precision { delay, max_steps, ..INLINING },
        )
    }

    /// Computes the next round. Returns `None` after a proof, or if a higher precision would change
    /// nothing. While a loop needs widening, there is always another round.
    ///
    /// # Errors
    /// If the budget of `cx` runs out; a later call starts the round again.
    pub fn next_round(&mut self, cx: &Cx) -> Result<Option<Round>, Stop> {
        let Some(round) = self.next else { return Ok(None) };
        let (sets, precision) = self.precisions(round);
        let may_partition = sets.important.len() < self.tested.len();
        let domain = SetDomain::along(Arc::clone(&self.transfer), sets);
        let mut analyser = Analyser::with_domain(domain);
        let heads = match analyser.loop_visits(cx, precision) {
            Ok(visits) => visits.map(by_cutpoint),
            Err(Stop::GaveUp(_)) => None,
            Err(stop) => return Err(stop),
        };
        let feasible = analyser.feasible(&self.program);
        let is_reached = |&node: &NodeId| feasible.reaches(&self.program, node);
        let is_safe = heads.is_some() && !self.transfer.alarms().iter().any(is_reached);
        let may_improve = round < BASIC_ROUNDS || may_partition || analyser.domain().has_widened();
        self.next = (may_improve && !is_safe).then_some(round + 1);
        Ok(Some(Round { heads, is_safe }))
    }
}

fn by_cutpoint(visits: Vec<Visit<SetState>>) -> BTreeMap<Cutpoint, Vec<SetState>> {
    let mut heads = BTreeMap::<_, Vec<_>>::new();
    for Visit { calls, node, state } in visits {
        heads.entry(Cutpoint { calls, head: node }).or_default().push(state);
    }
    heads
}

/// The variables of branch conditions, in the order of a backward breadth-first search.
fn tested_variables(program: &Program, targets: &BTreeSet<NodeId>) -> Vec<VarId> {
    let mut before = vec![Vec::new(); program.nodes.len()];
    for edge in &program.edges {
        before[edge.dst.index()].push(edge.src);
        if let Op::Call { callee, .. } = edge.op
            && let Some(body) = program.func(callee).body
        {
            before[body.entry.index()].push(edge.src);
            before[edge.dst.index()].push(body.exit);
        }
    }
    let (mut queue, mut visited) = (VecDeque::from_iter(targets.iter().copied()), targets.clone());
    let (mut tested, mut known) = (Vec::new(), BTreeSet::new());
    while let Some(node) = queue.pop_front() {
        for &edge in &program.node(node).entering {
            if let Op::Assume { cond, .. } = program.edge(edge).op {
                tested.extend(program.exprs.vars(cond).into_iter().filter(|&x| known.insert(x)));
            }
        }
        queue.extend(before[node.index()].iter().filter(|&&source| visited.insert(source)));
    }
    tested
}
