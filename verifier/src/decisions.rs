// SPDX-License-Identifier: Apache-2.0
//! The outcome of each check, reported as soon as it is known.
//!
//! A user-given unwinding bound ends the executions that exceed it, so no engine sees what follows.
//! Until such a bound is proved sufficient, the proof of a check that may follow it is reported as
//! [`Reason::Bounded`].

use std::collections::{BTreeMap, BTreeSet};

use cfa::{Fault, NodeId, Op, Program, Property, Span};
use cpa_core::{Check, CheckId, CheckKind, Outcome, Reason, Verdict};
use itertools::Itertools;

use crate::Observer;

pub(crate) struct Decisions<'a> {
    pub(crate) program: &'a Program,
    observer: &'a dyn Observer,
    pub(crate) outcomes: BTreeMap<CheckId, Outcome>,
    /// The checks whose targets were reached or proved unreachable.
    settled: BTreeSet<CheckId>,
    /// The unwinding bounds of the program that are not proved sufficient.
    bounds: Vec<Check>,
    /// The locations that may follow one of them, each with its loop.
    beyond_bounds: BTreeMap<NodeId, Span>,
    /// The proofs that were reported as bounded.
    withheld: Vec<(Check, Outcome)>,
    /// The first unsupported construct that an execution has reached.
    pub(crate) obstacle: Option<Reason>,
}

impl<'a> Decisions<'a> {
    pub(crate) fn new(program: &'a Program, checks: &[Check], observer: &'a dyn Observer) -> Self {
        let mut bounds = Vec::new();
        if program.options.faults.contains(&Fault::UnwindingBound) {
            let faults = [Fault::UnwindingBound].into_iter().collect();
            bounds = Check::all(program, &Property { calls: vec![], labels: vec![], faults });
            bounds.retain(|check| is_bound(check) && !check.targets.is_empty());
        }
        let skipped = |check: &Check| (check.id, Outcome::unknown(Reason::Skipped));
        Self {
            program,
            observer,
            outcomes: checks.iter().map(skipped).collect(),
            settled: BTreeSet::new(),
            beyond_bounds: following(program, &bounds),
            bounds,
            withheld: Vec::new(),
            obstacle: None,
        }
    }

    pub(crate) fn is_settled(&self, check: &Check) -> bool {
        self.settled.contains(&check.id)
    }

    /// Records an outcome as it is.
    pub(crate) fn report(&mut self, checks: &[&Check], outcome: &Outcome) {
        if !checks.is_empty() {
            self.observer.decided(checks, outcome);
            self.outcomes.extend(checks.iter().map(|check| (check.id, outcome.clone())));
        }
    }

    /// Records a counterexample that ends at a target of `check`. For a limitation, it is the reason
    /// why the check is unknown.
    pub(crate) fn reached(&mut self, check: &Check, violation: &Outcome) {
        self.settled.insert(check.id);
        let Some(construct) = check.kind.limitation() else {
            return self.report(&[check], violation);
        };
        let place = self.program.location(check.span).to_string();
        let reason = if is_bound(check) {
            Reason::BoundExceeded(place)
        } else {
            Reason::Unsupported { construct, place }
        };
        if let CheckKind::Unsupported(_) = check.kind {
            self.obstacle.get_or_insert_with(|| reason.clone());
        }
        self.report(&[check], &Outcome::unknown(reason));
    }

    /// Records that the targets of `checks` are unreachable.
    pub(crate) fn proved(&mut self, checks: &[&Check], proof: &Outcome) {
        self.settled.extend(checks.iter().map(|check| check.id));
        let open_bounds = self.bounds.len();
        self.bounds.retain(|bound| checks.iter().all(|check| check.targets != bound.targets));
        if self.bounds.len() < open_bounds {
            self.beyond_bounds = following(self.program, &self.bounds);
            for (check, proof) in std::mem::take(&mut self.withheld) {
                self.report_proof(&[&check], &proof);
            }
        }
        self.report_proof(checks, proof);
    }

    fn report_proof(&mut self, checks: &[&Check], proof: &Outcome) {
        let mut unbounded = Vec::new();
        for &check in checks {
            let mut nodes = check.targets.iter().chain(&check.tests);
            let Some(&span) = nodes.find_map(|node| self.beyond_bounds.get(node)) else {
                unbounded.push(check);
                continue;
            };
            let reason = Reason::Bounded(self.program.location(span).to_string());
            self.report(&[check], &Outcome::unknown(reason).assuming(proof.assumptions().to_vec()));
            self.withheld.push((check.clone(), proof.clone()));
        }
        self.report(&unbounded, proof);
    }
}

fn is_bound(check: &Check) -> bool {
    check.kind == CheckKind::Fault(Fault::UnwindingBound)
}

/// The locations with an interprocedural path from the test of one of `bounds`, each with its loop.
fn following(program: &Program, bounds: &[Check]) -> BTreeMap<NodeId, Span> {
    let mut found = BTreeMap::new();
    if bounds.is_empty() {
        return found;
    }
    let returns = program.edges.iter().filter_map(|edge| match edge.op {
        Op::Call { callee, .. } => Some((program.func(callee).body?.exit, edge.dst)),
        _ => None,
    });
    let returns = returns.into_group_map();
    let mut seen = BTreeSet::new();
    for bound in bounds {
        // A path returns to every caller only from the functions that it has not entered itself.
        let mut open = Vec::from_iter(bound.tests.iter().map(|&test| (test, true)));
        while let Some((node, may_return)) = open.pop() {
            if !seen.insert((node, may_return)) {
                continue;
            }
            found.entry(node).or_insert(bound.span);
            if may_return && let Some(sites) = returns.get(&node) {
                open.extend(sites.iter().map(|&site| (site, true)));
            }
            for edge in program.node(node).leaving.iter().map(|&edge| program.edge(edge)) {
                open.push((edge.dst, may_return));
                if let Op::Call { callee, .. } = edge.op {
                    open.extend(program.func(callee).body.map(|body| (body.entry, false)));
                } else if let Op::Unsupported { .. } = edge.op {
                    // It may lead anywhere.
                    return program.node_ids().map(|node| (node, bound.span)).collect();
                }
            }
        }
    }
    found
}

/// Adds the assumptions of the front end, which apply whichever engine has answered.
pub(crate) fn under_assumptions(program: &Program, outcome: Outcome) -> Outcome {
    let mut assumptions = program.assumptions.clone();
    if *outcome.verdict() == Verdict::True {
        assumptions.extend(program.allocation_assumptions());
    }
    outcome.assuming(assumptions)
}
