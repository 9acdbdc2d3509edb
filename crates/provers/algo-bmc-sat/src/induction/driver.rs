// SPDX-License-Identifier: Apache-2.0
//! The part of a program that chooses the calls of a library.
//!
//! What counts as the driver decides only how a proof is divided, and not whether it holds.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use cfa::{EdgeId, FuncId, FunctionRole, HavocOrigin, NodeId, Op, Program};
use itertools::Itertools;
use rustc_hash::FxHashSet;

/// With so many scenarios, further branches of the entry function are not told apart.
const MAX_SCENARIOS: usize = 32;

/// The functions that call a library, and the branches at which they choose among the calls.
pub struct Driver {
    pub(super) program: Arc<Program>,
    /// The entry function, its callees without parameters that read inputs, the functions that check
    /// type invariants, and their callers.
    pub functions: BTreeSet<FuncId>,
    pub(super) has_invariants: bool,
    /// The branches of which each side leads to a call that the other side lacks.
    pub(super) choices: BTreeSet<NodeId>,
    /// The choices among the driver's functions that an execution makes at most once.
    forks: Vec<NodeId>,
}

/// The executions that take the same branches of the entry function, such as one branch of
/// `if (any()) use_ring(); else use_list();`. No scenario has an effect on another.
pub struct Scenario {
    pub(super) driver: Arc<Driver>,
    /// The branches that these executions do not take.
    pub(super) excluded: BTreeSet<EdgeId>,
    /// The locations that they may reach, whatever the values are.
    nodes: FxHashSet<NodeId>,
}

fn is_input(op: &Op) -> bool {
    matches!(op, Op::Havoc { origin: HavocOrigin::Nondet { .. }, .. })
}

fn callee(op: &Op) -> Option<FuncId> {
    if let Op::Call { callee, .. } = *op { Some(callee) } else { None }
}

/// Whether a function checks a type invariant.
pub(super) fn is_checker(program: &Program, func: FuncId) -> bool {
    matches!(program.func(func).role, FunctionRole::Enforcement(_))
}

impl Driver {
    /// Finds the driver of `program`.
    pub fn of(program: &Arc<Program>) -> Self {
        let calls = program.operations().filter_map(|(caller, op)| Some((callee(op)?, caller)));
        let callers = calls.into_group_map();
        let callers_of = |func| callers.get(&func).into_iter().flatten().copied();
        let checkers = callers.keys().copied().filter(|&func| is_checker(program, func));
        let checking = cfa::reachable(checkers.flat_map(callers_of), callers_of);
        let mut driver = Self {
            program: Arc::clone(program),
            has_invariants: !checking.is_empty(),
            functions: checking.into_iter().chain([program.main]).collect(),
            choices: BTreeSet::new(),
            forks: Vec::new(),
        };
        for (func, _) in program.operations().filter(|(_, op)| is_input(op)) {
            let function = program.func(func);
            if function.params.is_empty()
                && program.is_users(function.span)
                && callers_of(func).contains(&program.main)
            {
                driver.functions.insert(func);
            }
        }
        driver.find_choices();
        if callers.contains_key(&program.main) {
            driver.forks.clear();
        }
        driver
    }

    fn find_choices(&mut self) {
        let program = &*self.program;
        let own = program.node_ids().filter(|&it| self.functions.contains(&program.node(it).func));
        // The calls that follow each location before a loop repeats.
        let mut later = BTreeMap::<NodeId, BTreeSet<(EdgeId, FuncId)>>::new();
        for node in own.sorted_by_key(|&node| program.node(node).rpo).rev() {
            let calls_from = |&id: &EdgeId| {
                let edge = program.edge(id);
                let mut calls = later.get(&edge.dst).cloned().unwrap_or_default();
                calls.extend(callee(&edge.op).map(|func| (id, func)));
                calls
            };
            let sides = Vec::from_iter(program.node(node).leaving.iter().map(calls_from));
            if let [one, other] = &sides[..]
                && !one.is_subset(other)
                && !other.is_subset(one)
            {
                self.choices.insert(node);
                let mut chosen = one.symmetric_difference(other);
                if program.node(node).func == program.main
                    && program.loops.innermost(node).is_none()
                    && chosen.any(|(_, func)| self.functions.contains(func))
                {
                    self.forks.insert(0, node);
                }
            }
            later.insert(node, sides.into_iter().flatten().collect());
        }
    }

    /// Whether the driver has a loop that reads an input and passes arguments to a function of the
    /// program.
    pub fn has_loop_of_calls(&self) -> bool {
        let program = &*self.program;
        let is_call = |op: &Op| {
            matches!(op, Op::Call { callee, args, .. }
                if !args.is_empty() && program.is_users(program.func(*callee).span))
        };
        let loops = program.loops.loops.iter();
        loops.filter(|it| self.functions.contains(&program.node(it.head).func)).any(|it| {
            let edges = it.body.iter().flat_map(|&node| &program.node(node).leaving);
            let mut operations = edges.map(|&edge| &program.edge(edge).op);
            operations.clone().any(is_input) && operations.any(is_call)
        })
    }

    /// Scenarios that together have all executions.
    pub fn scenarios(self: &Arc<Self>) -> Vec<Scenario> {
        let mut scenarios = vec![Scenario::new(self, BTreeSet::new())];
        for fork in &self.forks {
            for index in 0..scenarios.len() {
                if scenarios.len() < MAX_SCENARIOS && scenarios[index].nodes.contains(fork) {
                    let [one, other] = [0, 1].map(|side| {
                        let mut excluded = scenarios[index].excluded.clone();
                        excluded.insert(self.program.node(*fork).leaving[side]);
                        Scenario::new(self, excluded)
                    });
                    scenarios[index] = one;
                    scenarios.push(other);
                }
            }
        }
        scenarios.iter_mut().for_each(Scenario::allow_for_interference);
        scenarios
    }
}

impl Scenario {
    fn new(driver: &Arc<Driver>, excluded: BTreeSet<EdgeId>) -> Self {
        let program = &*driver.program;
        let nodes = cfa::reachable([program.entry], |node| {
            let taken = program.node(node).leaving.iter().filter(|edge| !excluded.contains(edge));
            taken.map(|&edge| program.edge(edge)).flat_map(|edge| {
                let body = callee(&edge.op).and_then(|func| program.func(func).body);
                body.map(|body| body.entry).into_iter().chain([edge.dst])
            })
        });
        Self { driver: Arc::clone(driver), excluded, nodes }
    }

    /// A construct such as the installation of a handler may lead to code to which no edge leads.
    fn allow_for_interference(&mut self) {
        let program = &*self.driver.program;
        let mut own = program.edges.iter().filter(|edge| self.nodes.contains(&edge.src));
        if own.any(
            |it| matches!(&it.op, Op::Unsupported { construct, .. } if construct.may_interfere()),
        ) {
            self.nodes.extend(program.node_ids());
        }
    }

    /// Whether an execution of the scenario may get to `node`, whatever the values are.
    pub fn may_reach(&self, node: NodeId) -> bool {
        self.nodes.contains(&node)
    }

    /// The functions that the scenario may enter.
    pub fn functions(&self) -> BTreeSet<FuncId> {
        self.nodes.iter().map(|&node| self.driver.program.node(node).func).collect()
    }
}
