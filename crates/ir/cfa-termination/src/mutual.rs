// SPDX-License-Identifier: Apache-2.0
//! Ranking functions for functions that call each other.
//!
//! ```c
//! int value(const char *at) { return *at == '[' ? list(at) : 0; }   // `at` does not decrease
//! int list(const char *at) { return value(at + 1); }                // `at` increases
//! ```
//!
//! A quantity of one function is followed through the arguments of the calls, so that each function has one. If no call
//! moves it the wrong way, and each cycle through a function has a call that moves it the right way, that function
//! ends. This is size-change termination with one parameter (Lee, Jones and Ben-Amram, 2001).

use std::collections::{BTreeMap, BTreeSet};

use cfa::termination::{CycleId, Direction, ProbeId, Ranking};
use cfa::{FuncId, Module, Op, Scope, Span, VarId};
use itertools::{Itertools, iproduct};

use crate::Arguments;
use crate::cycles::{Cycle, Shape};
use crate::rankings::{Candidate, DIRECTIONS, Progress, emit_probe};
use cfa::Builder;

/// The most quantities that are tried for one mutually recursive group of functions.
const MAX_QUANTITIES: usize = 4;

/// A caller and its callee.
type Pair = (FuncId, FuncId);

/// A function of a mutually recursive group.
pub(crate) struct Member<'c> {
    pub(crate) id: CycleId,
    pub(crate) cycle: &'c Cycle,
    pub(crate) candidates: Vec<Candidate>,
}

/// A group of mutually recursive functions, with the probes that test guessed ranking functions
/// across their calls.
pub(crate) struct Group {
    cycles: BTreeMap<FuncId, (CycleId, Span)>,
    /// The edges of the calls within the group of mutually recursive functions, by caller and
    /// callee.
    calls: BTreeMap<Pair, Vec<usize>>,
    /// For each quantity, what it is in each function, and the variable for its value at the entry.
    quantities: Vec<BTreeMap<FuncId, (Candidate, VarId)>>,
    probes: BTreeMap<(Pair, usize, Direction, Progress), ProbeId>,
}

impl Group {
    /// Creates the probes for the mutually recursive functions `members`. `count` is the number of
    /// all probes so far.
    pub(crate) fn new(module: &mut Module, members: &[Member<'_>], count: &mut u32) -> Self {
        let (mut cycles, mut calls) = (BTreeMap::new(), BTreeMap::<Pair, Vec<usize>>::new());
        for Member { id, cycle, .. } in members {
            let caller = module.graph.func(cycle.head);
            cycles.insert(caller, (*id, cycle.span));
            let Shape::Recursion { calls: edges, .. } = &cycle.shape else { continue };
            for &at in edges {
                if let Op::Call { callee, .. } = module.graph.edges[at].op {
                    calls.entry((caller, callee)).or_default().push(at);
                }
            }
        }
        let mut group = Self { cycles, calls, quantities: Vec::new(), probes: BTreeMap::new() };
        // The calls that a function of the library makes have no probes.
        if group.calls.keys().all(|(_, callee)| group.cycles.contains_key(callee)) {
            group.choose_quantities(module, members);
        }
        let (pairs, quantities) = (group.calls.keys().copied(), 0..group.quantities.len());
        for key in iproduct!(pairs, quantities, DIRECTIONS, [Progress::Strict, Progress::Weak]) {
            group.probes.insert(key, ProbeId(*count));
            *count += 1;
        }
        group
    }

    fn choose_quantities(&mut self, module: &mut Module, members: &[Member<'_>]) {
        let mut found = Vec::new();
        for member in members {
            let func = module.graph.func(member.cycle.head);
            for seed in &member.candidates {
                found.extend(
                    self.follow(module, func, seed.clone()).filter(|it| !found.contains(it)),
                );
            }
        }
        for quantity in found.into_iter().take(MAX_QUANTITIES) {
            let with_variable = |(func, candidate): (FuncId, Candidate)| {
                let var = module.ghost("rank", candidate.ty(), Scope::Local(func));
                (func, (candidate, var))
            };
            self.quantities.push(quantity.into_iter().map(with_variable).collect());
        }
    }

    /// What the quantity `seed` of `func` corresponds to in each function of the group; `None` if
    /// the quantity is not passed on to all the functions.
    fn follow(
        &self,
        module: &mut Module,
        func: FuncId,
        seed: Candidate,
    ) -> Option<BTreeMap<FuncId, Candidate>> {
        let (mut found, mut waiting) = (BTreeMap::from([(func, seed)]), vec![func]);
        while let Some(func) = waiting.pop() {
            for (&(caller, callee), edges) in &self.calls {
                if caller == func
                    && !found.contains_key(&callee)
                    && let Some(passed) =
                        edges.iter().find_map(|&at| found[&func].passed_by(module, at))
                {
                    found.insert(callee, passed);
                    waiting.push(callee);
                }
            }
        }
        (found.len() == self.cycles.len()).then_some(found)
    }

    /// Sets of caller-callee pairs such that every call cycle through `func` contains a pair from
    /// each set. A ranking function must make strict progress only on the calls of one such set.
    fn cuts(&self, func: FuncId) -> Vec<BTreeSet<Pair>> {
        let calls =
            |is_cut: &dyn Fn(&Pair) -> bool| self.calls.keys().copied().filter(is_cut).collect();
        let from_one = self.cycles.keys().map(|&caller| calls(&|pair| pair.0 == caller));
        let is_cut = |cut: &BTreeSet<Pair>| {
            let others = || self.calls.keys().filter(|pair| !cut.contains(pair));
            let callees = |caller| others().filter(move |pair| pair.0 == caller).map(|pair| pair.1);
            !cfa::reachable(callees(func), callees).contains(&func)
        };
        from_one.chain([calls(&|pair| pair.1 == func)]).filter(is_cut).unique().collect()
    }

    /// The guessed ranking functions for the group's functions, each with the probes that must all
    /// be proved to establish it.
    pub(crate) fn rankings(&self) -> Vec<Ranking> {
        let mut rankings = Vec::new();
        for (&func, &(cycle, _)) in &self.cycles {
            for (at, direction, cut) in
                iproduct!(0..self.quantities.len(), DIRECTIONS, self.cuts(func))
            {
                let probe = |&pair: &Pair| {
                    let progress =
                        if cut.contains(&pair) { Progress::Strict } else { Progress::Weak };
                    self.probes[&(pair, at, direction, progress)]
                };
                let components = vec![(self.quantities[at][&func].0.quantity, direction)];
                rankings.push(Ranking {
                    cycle,
                    components,
                    probes: self.calls.keys().map(probe).collect(),
                });
            }
        }
        rankings
    }

    /// Emits the code that saves the values of the quantities at the entry of `func`.
    pub(crate) fn remember(&self, code: &mut Builder<'_>, func: FuncId) {
        for &(ref candidate, var) in self.quantities.iter().map(|quantity| &quantity[&func]) {
            let value = candidate.value(code, &Arguments::default());
            code.emit(Op::Assign { var, value });
        }
    }

    /// Emits the probes before a call from `caller` to `callee`. They compare each candidate
    /// quantity at the caller's entry with its value for the callee's `arguments`, in both
    /// directions.
    pub(crate) fn test(
        &self,
        code: &mut Builder<'_>,
        pair @ (caller, callee): Pair,
        arguments: &Arguments,
    ) {
        for (at, quantity) in self.quantities.iter().enumerate() {
            let values =
                [code.module.read(quantity[&caller].1), quantity[&callee].0.value(code, arguments)];
            for (direction, progress) in iproduct!(DIRECTIONS, [Progress::Strict, Progress::Weak]) {
                let fails = progress.fails(&mut code.module.exprs, direction, values);
                emit_probe(
                    code,
                    self.probes[&(pair, at, direction, progress)],
                    fails,
                    self.cycles[&caller].1,
                );
            }
        }
    }
}
