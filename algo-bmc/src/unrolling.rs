// SPDX-License-Identifier: Apache-2.0
//! Incremental unrolling: CPA++ with the Predicate CPA (blk^never) and the loop-bound CPA (Beyer,
//! Dangl and Wendler, 2018, section 4.1).
//!
//! Raising the bound starts a new *epoch*, which expands only the frontier. States of different
//! epochs never merge, so nothing is explored twice.

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::rc::Rc;
use std::sync::Arc;

use cfa::{EdgeId, NodeId, Program};
use cpa_core::cpa_algorithm::{never, run};
use cpa_core::{
    Arg, ArgId, CallstackCpa, Composite, Counting, Cx, Exploration, Handle, LocationCpa,
    LocationState, LoopBoundCpa, Remerge, Stop, Target, Unrolled,
};
use cpa_predicate::{BlockOperator, BlockOptions, Manager, PredicateCpa, PredicateState};
use smt::{PathFormula, TermId};

/// Where an unrolling begins.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Start {
    /// At the entry of the program.
    Entry,
    /// At a location and call stack, with arbitrary values of all variables.
    Anywhere {
        /// The call edges, outermost first.
        calls: Vec<EdgeId>,
        /// The location.
        node: NodeId,
    },
}

/// The program unrolled to a bound, with a path formula for each state.
pub struct Unrolling {
    manager: Rc<RefCell<Manager>>,
    cpa: Composite,
    location: Handle<LocationCpa>,
    callstack: Handle<CallstackCpa>,
    predicate: Handle<PredicateCpa>,
    bound: Handle<LoopBoundCpa>,
    exploration: Exploration,
    start: Start,
    counting: Counting,
    k: u32,
    epoch: u32,
    /// The index of the first node of the current epoch.
    first: usize,
    frontier: Vec<ArgId>,
    started: bool,
}

impl Unrolling {
    /// Creates an empty unrolling. `manager` must belong to `program`.
    pub fn new(
        program: &Arc<Program>,
        targets: &BTreeSet<NodeId>,
        manager: &Rc<RefCell<Manager>>,
        start: Start,
        counting: Counting,
    ) -> Self {
        let mut cpa = Composite::new(Arc::clone(program));
        let location =
            cpa.add(LocationCpa::new(Arc::clone(program), targets.clone()).towards_targets());
        let callstack = CallstackCpa::new(Arc::clone(program));
        // An arbitrary start state has no saved locals of outer activations.
        let callstack = cpa.add(match start {
            Start::Entry => callstack.following_recursion(),
            Start::Anywhere { .. } => callstack,
        });
        let bound = cpa.add(LoopBoundCpa::new(Arc::clone(program), counting, 1));
        let operator = BlockOperator::new(BlockOptions::NEVER, Arc::clone(program));
        let predicate = cpa.add(PredicateCpa::new(Rc::clone(manager), operator));
        Self {
            manager: Rc::clone(manager),
            cpa,
            location,
            callstack,
            predicate,
            bound,
            exploration: Exploration::new(Box::new(Unrolled::default()), Remerge::Prune),
            start,
            counting,
            k: 0,
            epoch: 0,
            first: 0,
            frontier: Vec::new(),
            started: false,
        }
    }

    /// The manager that holds the SMT terms, the encoder and the solvers for the path formulas.
    pub fn manager(&self) -> &Rc<RefCell<Manager>> {
        &self.manager
    }

    /// The program.
    pub fn program(&self) -> &Arc<Program> {
        self.cpa.program()
    }

    /// The graph of the unrolled program.
    pub fn arg(&self) -> &Arg {
        self.exploration.arg()
    }

    /// The reached set and waitlist.
    pub fn exploration(&self) -> &Exploration {
        &self.exploration
    }

    /// The current bound.
    pub fn bound(&self) -> u32 {
        self.k
    }

    /// Unrolls to bound `k`.
    ///
    /// # Errors
    /// If `cx` stops the run; another call with the same bound resumes.
    ///
    /// # Panics
    /// If `k` is less than the current bound.
    pub fn extend(&mut self, cx: &mut Cx, k: u32) -> Result<(), Stop> {
        assert!(k >= self.k, "the bound of an unrolling only grows");
        if k > self.k {
            self.k = k;
            self.epoch += 1;
            self.first = self.exploration.arg().created();
            self.cpa.cpa_mut(self.bound).set_bound(k);
            let precision = self.bound.precision(k);
            for id in std::mem::take(&mut self.frontier) {
                let counters =
                    self.exploration.arg().state(id).get(self.bound).in_epoch(self.epoch);
                let state = self.bound.state(counters);
                self.exploration.reopen(&self.cpa, id, &state, &precision);
            }
        }
        if !self.started {
            self.started = true;
            self.begin(cx)?;
        }
        run(cx, &mut self.cpa, &mut self.exploration, &mut never, None)?;
        let arg = self.exploration.arg();
        let stopped = |&id: &ArgId| {
            let state = arg.state(id);
            state.get(self.bound).at_bound(k, self.counting) && !self.cpa.steps(state).is_empty()
        };
        self.frontier = self.nodes_of_epoch().filter(stopped).collect();
        Ok(())
    }

    fn begin(&mut self, cx: &mut Cx) -> Result<(), Stop> {
        let Start::Anywhere { calls, node } = &self.start else { return Ok(()) };
        let (initial, precision, _) = self.cpa.initial(cx)?;
        let location = LocationState { node: *node, unsupported: None };
        let state = initial
            .with(&self.location.state(location))
            .with(&self.callstack.state(self.cpa.cpa(self.callstack).below(calls)))
            .with(&self.bound.state(self.cpa.cpa(self.bound).start(calls, *node)));
        self.exploration.start_at(&self.cpa, state, precision, *node);
        Ok(())
    }

    fn nodes_of_epoch(&self) -> impl Iterator<Item = ArgId> + '_ {
        let arg = self.exploration.arg();
        (self.first..arg.created()).map(ArgId::new).filter(|&id| arg.is_alive(id))
    }

    /// The error states of the current epoch.
    pub fn violations(&self) -> Vec<ArgId> {
        let arg = self.arg();
        self.nodes_of_epoch()
            .filter(|&id| matches!(arg.target(id), Some(Target::Violation(_))))
            .collect()
    }

    /// The states of the current epoch that reach an unsupported construct.
    pub fn unsupported(&self) -> Vec<ArgId> {
        let arg = self.arg();
        self.nodes_of_epoch()
            .filter(|&id| matches!(arg.target(id), Some(Target::Unsupported { .. })))
            .collect()
    }

    /// The states cut off by the bound.
    pub fn frontier(&self) -> &[ArgId] {
        &self.frontier
    }

    /// The heads of the loops cut off by the bound.
    pub(crate) fn unfinished_loops(&self) -> BTreeSet<NodeId> {
        let arg = self.arg();
        let heads = self.frontier.iter().flat_map(|&id| {
            let counters = arg.state(id).get(self.bound);
            let visited = (self.counting == Counting::Visits).then(|| arg.location(id));
            counters.loops_at_bound(self.k).chain(visited).collect::<Vec<_>>()
        });
        heads.collect()
    }

    /// Prunes the frontier. For soundness, only infeasible states may fail `keep`.
    pub(crate) fn retain_frontier(&mut self, mut keep: impl FnMut(ArgId) -> bool) {
        self.frontier.retain(|&id| keep(id));
    }

    /// The predicate component of a state.
    pub(crate) fn state(&self, id: ArgId) -> &PredicateState {
        self.arg().state(id).get(self.predicate)
    }

    /// The path formula of a state, from the start of the unrolling.
    pub fn path(&self, id: ArgId) -> &PathFormula {
        self.state(id).path()
    }

    /// The path condition of a state.
    pub fn condition(&self, id: ArgId) -> TermId {
        self.path(id).pc
    }

    /// The call stack of a state, outermost first.
    pub fn calls(&self, id: ArgId) -> Vec<EdgeId> {
        let mut calls: Vec<EdgeId> = self.arg().state(id).get(self.callstack).calls().collect();
        calls.reverse();
        calls
    }

    /// The number of loop-head visits on the paths to a state, under [`Counting::Visits`].
    pub fn visits(&self, id: ArgId) -> u32 {
        self.arg().state(id).get(self.bound).visits()
    }
}
