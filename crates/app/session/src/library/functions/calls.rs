// SPDX-License-Identifier: Apache-2.0
//! Which public functions a check concerns.
//!
//! A check in the library concerns the functions that may lead to it. A check in the driver, such as a
//! type invariant or the use of a returned pointer, concerns the calls before it.

use std::collections::{BTreeMap, BTreeSet};

use cfa::{CheckedModule, Definitions, FuncId, FunctionRole, LinkKind, Op, PointId};
use cfa_analysis::CallGraph;
use cpa_core::{Check, CheckKind, Step};
use itertools::Itertools;
use verifier::InductionReport;

use crate::ledger::Ledger;

/// The calls between a generated driver and its library.
pub(super) struct Calls<'m> {
    checked: &'m CheckedModule,
    graph: CallGraph,
    definitions: Definitions,
    /// The public functions that the driver calls, with their names.
    public: BTreeMap<FuncId, &'m str>,
    /// For each function, the public functions during which it may run.
    users: BTreeMap<FuncId, BTreeSet<&'m str>>,
    /// The driver and its helpers, without the type invariants.
    driver: BTreeSet<FuncId>,
    /// The functions that run while a type invariant is checked.
    checking: BTreeSet<FuncId>,
    /// For each function, its calls in the driver and in type invariants.
    sites: BTreeMap<FuncId, Vec<PointId>>,
}

fn is_checker(checked: &CheckedModule, func: FuncId) -> bool {
    matches!(checked.func(func).role, FunctionRole::Enforcement(_))
}

impl<'m> Calls<'m> {
    /// `called` has the names of the public functions that the driver calls.
    pub(super) fn new(checked: &'m CheckedModule, called: &BTreeSet<String>) -> Self {
        let graph = CallGraph::of_checked(checked);
        let all = (0..checked.module.funcs.len()).map(FuncId::new);
        let named = all.clone().map(|func| (func, cfa::plain_name(&checked.func(func).name)));
        let public = BTreeMap::from_iter(named.filter(|&(_, name)| called.contains(name)));
        let mut users = BTreeMap::<_, BTreeSet<_>>::new();
        for (&root, &name) in &public {
            for func in graph.reachable([root]) {
                users.entry(func).or_default().insert(name);
            }
        }
        let is_helper = |func: &FuncId| !public.contains_key(func) && !is_checker(checked, *func);
        let helpers = |func| graph.callees(func).iter().copied().filter(is_helper);
        let driver = BTreeSet::from_iter(cfa::reachable([checked.module.main], helpers));
        let checking = graph.reachable(all.filter(|&func| is_checker(checked, func)));
        let mut sites = BTreeMap::<_, Vec<_>>::new();
        for (link, callee) in checked.flow.calls() {
            let caller = checked.flow.func(link.src);
            if driver.contains(&caller) || checking.contains(&caller) {
                sites.entry(callee).or_default().push(link.src);
            }
        }
        let definitions = Definitions::of(checked);
        Self { checked, graph, definitions, public, users, driver, checking, sites }
    }

    /// The points at which the driver calls the public function `name`.
    pub(super) fn sites(&self, name: &str) -> impl Iterator<Item = PointId> {
        let own = self.public.iter().filter(move |&(_, &other)| other == name);
        let sites = own.filter_map(|(func, _)| self.sites.get(func)).flatten().copied();
        sites.filter(|&point| self.driver.contains(&self.checked.flow.func(point)))
    }

    /// The public functions that the driver calls by calling `callee`.
    fn entered_by(&self, callee: FuncId) -> Vec<&'m str> {
        let further =
            |func| if self.driver.contains(&func) { self.graph.callees(func) } else { &[] };
        let reached = cfa::reachable([callee], |func| further(func).iter().copied());
        reached.iter().filter_map(|func| self.public.get(func).copied()).collect()
    }

    /// The public functions that may be to blame if `check` fails, whatever the values are.
    pub(super) fn concerned_by(&self, check: &Check) -> BTreeSet<&'m str> {
        let flow = &self.checked.flow;
        let points = check.targets.iter().chain(&check.tests).copied();
        let homes = points.clone().map(|point| flow.func(point));
        let homes = homes.chain(self.definitions.function_at(check.span)).dedup();
        let mut found = self.called_before(points.filter(|&point| {
            self.driver.contains(&flow.func(point)) || self.checking.contains(&flow.func(point))
        }));
        found.extend(homes.filter_map(|func| self.users.get(&func)).flatten());
        if found.is_empty() {
            // Nothing tells how an execution gets there, so it may do so during any call.
            found.extend(self.public.values());
        }
        found
    }

    /// The public functions that the driver may have called before it gets to one of the `points`. If
    /// the last call lies in a loop, only the calls in the same iteration count.
    fn called_before(&self, points: impl Iterator<Item = PointId>) -> BTreeSet<&'m str> {
        let flow = &self.checked.flow;
        let (mut found, mut seen) = (BTreeSet::new(), BTreeSet::new());
        // Each point comes with the head of the loop at which the search ends.
        let mut open = Vec::from_iter(points.map(|point| (point, None)));
        while let Some((point, head)) = open.pop() {
            if head == Some(point) || !seen.insert((point, head)) {
                continue;
            }
            let func = flow.func(point);
            if self.checked.entry(func) == Some(point) {
                open.extend(self.sites.get(&func).into_iter().flatten().map(|&call| (call, head)));
            }
            for link in flow.entering(point) {
                let entered = match link.kind {
                    LinkKind::Call(callee) if self.driver.contains(&func) => {
                        self.entered_by(callee)
                    }
                    _ => Vec::new(),
                };
                let around = flow.loops_around(link.src).next().filter(|_| !entered.is_empty());
                open.push((link.src, head.or(around)));
                found.extend(entered);
            }
        }
        found
    }

    /// The public functions for which the induction has not proved `check`; `None` if it does not tell
    /// them apart. The function that contains the check is always among them.
    pub(super) fn suspects(
        &self,
        report: &InductionReport,
        check: &Check,
    ) -> Option<BTreeSet<&'m str>> {
        let suspects = report.suspects.get(&check.id)?;
        let name = |func: &FuncId| self.public.get(func).copied();
        let mut found: BTreeSet<_> = suspects.running.iter().map(name).collect::<Option<_>>()?;
        found
            .extend(suspects.others.difference(&report.driver).flat_map(|&it| self.entered_by(it)));
        let home = self.definitions.function_at(check.span);
        found.extend(report.driver.iter().chain(&home).filter_map(name));
        Some(found)
    }

    /// The public function that the driver has called last in the execution which violates `check`;
    /// `None` if that is not known, or says nothing about the cause.
    pub(super) fn culprit(&self, ledger: &Ledger, check: &Check) -> Option<&'m str> {
        if matches!(check.kind, CheckKind::Fault(fault) if fault.is_leak()) {
            return None;
        }
        if let Some(finding) = ledger.finding(check.id) {
            let places = finding.failure.callers.iter().rev().chain([&finding.failure.span]);
            let mut stack = places.map(|&span| self.definitions.function_at(span)).peekable();
            let is_driver =
                |func: &Option<FuncId>| func.is_some_and(|it| self.driver.contains(&it));
            // A very deep stack lacks its outermost calls.
            stack.next_if(is_driver)?;
            return self.public.get(&stack.find(|func| !is_driver(func))??).copied();
        }
        let run = ledger.counterexample(check.id).filter(|run| run.rest.is_none())?;
        let program = ledger.loaded.program();
        run.steps.iter().rev().find_map(|&step| {
            let edge = program.edge(step.edge());
            let (Step::Enter(_), &Op::Call { callee, .. }) = (step, &edge.op) else { return None };
            let caller = program.node(edge.src).func;
            self.public.get(&callee).copied().filter(|_| self.driver.contains(&caller))
        })
    }
}
