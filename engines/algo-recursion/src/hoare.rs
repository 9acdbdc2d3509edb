// SPDX-License-Identifier: Apache-2.0
//! Hoare's rule for recursion (1971): each body is checked against its contract, assuming the
//! contracts of all callees. See `SOUNDNESS.md`.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use cfa::Program;
use cfa::ids::{FuncId, NodeId};
use cfa_analysis::{Blocks, Partitioning};
use cpa_core::{Cx, Stop};
use cpa_predicate::Manager;
use invgen::Signature;
use invgen::houdini::{Batch, Candidates, fixpoint};
use smt::{TermId, Terms};

use crate::vcgen::{Body, Failure, Values, encode_body};

/// The verification conditions of a program, with proved and candidate contracts.
pub(crate) struct Proof {
    /// The main program (`None`) and the recursive functions reachable from it.
    pub(crate) bodies: BTreeMap<Option<FuncId>, Body>,
    /// The proved facts, indexed by [`pre`] and [`post`].
    pub(crate) proved: Candidates,
    /// The current candidates, indexed likewise.
    pub(crate) tried: Candidates,
    /// The number of batched queries.
    pub(crate) iterations: u64,
}

impl Proof {
    /// Encodes all bodies, with trivial contracts.
    pub(crate) fn new(
        cx: &Cx,
        manager: &mut Manager,
        program: &Program,
        targets: &BTreeSet<NodeId>,
        signatures: &BTreeMap<FuncId, Signature>,
    ) -> Result<Self, Stop> {
        let loops =
            Blocks::find(program, Partitioning { functions: false, ..Partitioning::default() });
        let mut bodies = BTreeMap::new();
        let mut open = vec![None];
        while let Some(func) = open.pop() {
            cx.check()?;
            if bodies.contains_key(&func) {
                continue;
            }
            let body = encode_body(cx, manager, (program, &loops), targets, signatures, func)?;
            open.extend(body.calls.iter().map(|call| Some(call.callee)));
            bodies.insert(func, body);
        }
        let nothing = vec![Vec::new(); 2 * program.funcs.len()];
        Ok(Self { bodies, proved: nothing.clone(), tried: nothing, iterations: 0 })
    }

    /// Runs Houdini and moves the surviving candidates to the proved facts. Resumable.
    pub(crate) fn establish(
        &mut self,
        cx: &Cx,
        manager: &mut Manager,
        timeout: Duration,
    ) -> Result<(), Stop> {
        let owners = Vec::from_iter(self.bodies.keys().copied());
        let refute = |owner, tried: &Candidates| {
            let (body, terms) = (&self.bodies[&owner], &mut manager.terms);
            let mut claims = Vec::new();
            let calls =
                body.calls.iter().map(|call| (pre(call.callee), call.condition, &call.values));
            let exits = body.exits.iter().filter_map(|exit| Some((post(owner?), exit.0, &exit.1)));
            for (point, guard, values) in calls.chain(exits) {
                for &fact in &tried[point] {
                    let holds = instance(terms, fact, values);
                    let fails = terms.not(holds);
                    claims.push(((point, fact), terms.and(guard, fails)));
                }
            }
            let assumptions =
                [&self.proved, tried].map(|x| assumed(terms, x, owner, body)).concat();
            self.iterations += 1;
            Batch { assumptions, claims }.failing(cx, manager, timeout)
        };
        fixpoint(&mut self.tried, &owners, |_, _| true, refute)?;
        self.proved.iter_mut().zip(&mut self.tried).for_each(|(proved, new)| proved.append(new));
        Ok(())
    }

    /// Removes the calls and exits that the proved contracts make unreachable.
    pub(crate) fn prune(
        &mut self,
        cx: &Cx,
        manager: &mut Manager,
        timeout: Duration,
    ) -> Result<(), Stop> {
        for (&owner, body) in &mut self.bodies {
            let assumptions = assumed(&mut manager.terms, &self.proved, owner, body);
            let mut feasible = |guard| {
                let batch = Batch { assumptions: assumptions.clone(), claims: vec![((), guard)] };
                !batch.failing(cx, manager, timeout).is_ok_and(|failing| failing.is_empty())
            };
            body.calls.retain(|call| feasible(call.condition));
            body.exits.retain(|exit| feasible(exit.0));
        }
        cx.check()
    }

    /// The first failure that the proved contracts do not exclude, with its function.
    pub(crate) fn failure(
        &mut self,
        cx: &Cx,
        manager: &mut Manager,
        timeout: Duration,
    ) -> Result<Option<(Option<FuncId>, Failure)>, Stop> {
        for (&owner, body) in &self.bodies {
            let assumptions = assumed(&mut manager.terms, &self.proved, owner, body);
            let claims = body.failures.iter().map(|failure| failure.1).enumerate().collect();
            self.iterations += 1;
            let failing = Batch { assumptions, claims }.failing(cx, manager, timeout)?;
            if let Some(first) = failing.into_iter().min() {
                return Ok(Some((owner, body.failures[first].0.clone())));
            }
        }
        Ok(None)
    }
}

/// Substitutes actuals for formals.
fn instance(terms: &mut Terms, fact: TermId, values: &Values) -> TermId {
    terms.substitute(fact, &mut |_, symbol, _| {
        Some(*values.get(&symbol).expect("facts are about the atoms of their function"))
    })
}

/// The program point of a function's preconditions.
pub(crate) fn pre(func: FuncId) -> usize {
    2 * func.index()
}

/// The program point of a function's postconditions.
pub(crate) fn post(func: FuncId) -> usize {
    pre(func) + 1
}

/// The precondition of a body and the postconditions of its calls that return.
fn assumed(
    terms: &mut Terms,
    facts: &Candidates,
    owner: Option<FuncId>,
    body: &Body,
) -> Vec<TermId> {
    let mut assumptions = owner.map_or(Vec::new(), |func| facts[pre(func)].clone());
    for call in &body.calls {
        for &fact in &facts[post(call.callee)] {
            let fact = instance(terms, fact, &call.values);
            assumptions.push(terms.implies(call.returned, fact));
        }
    }
    assumptions
}
