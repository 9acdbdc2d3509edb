// SPDX-License-Identifier: Apache-2.0
//! Interpolation-based refinement (Henzinger et al., 2004; Beyer, Dangl and Wendler, 2018, section
//! 3.2).
//!
//! The abstract counterexample is cut at its abstraction states. If it is infeasible, an inductive
//! interpolant sequence is used in one of three [`Strategy`] variants. Lazy predicate abstraction
//! adds the atoms to the precision and restarts from the first state that lacks one.
//! [`crate::impact`] conjoins the interpolants to the states. The combination does both, as in UFO
//! (Albarghouthi, Gurfinkel and Chechik, 2012).

use std::cell::RefCell;
use std::rc::Rc;
use std::sync::Arc;

use cfa::ir::Op;
use cfa::{NodeId, Program};
use cpa_core::{Arg, ArgId, Counterexample, Cut, Cx, Handle, Refinement, Refiner, Stop};
use rustc_hash::FxHashSet;
use smt::{TermId, Terms};
use smt_itp::{Hints, PathQuery, PathResult, Portfolio, Sequence, Witness};

use crate::abstract_path::{ArgView, Block};
use crate::cpa::PredicateCpa;
use crate::impact::{ATTEMPT_STEPS, Strengthener};
use crate::manager::{Manager, limits};
use crate::precision::{Precision, PredId, Scope, Sharing};
use crate::stats::Times;
use crate::unwinding::Unwinder;

/// How interpolants are used.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum Strategy {
    /// The atoms of the interpolants become predicates.
    #[default]
    Predicate,
    /// The interpolants strengthen the states of the path.
    Impact,
    /// The interpolants strengthen the states of the path, and their atoms become predicates.
    Both,
}

/// Options of a [`PredicateRefiner`].
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct RefinerOptions {
    /// How interpolants are used.
    pub strategy: Strategy,
    /// Where new predicates are tracked.
    pub sharing: Sharing,
    /// Whether atoms become predicates; otherwise whole interpolants do.
    pub split_atoms: bool,
    /// An interpolant with more atoms than this becomes a predicate as a whole, except in
    /// Cartesian abstraction.
    pub max_atoms: usize,
    /// An invariant of the path program with more atoms than this becomes a predicate as a whole,
    /// except in Cartesian abstraction. Such an invariant is inductive without other predicates,
    /// whereas its atoms would have to be enumerated in every iteration.
    pub max_invariant_atoms: usize,
    /// Whether abstract counterexamples are also tried with more iterations of their loops.
    pub unwind: bool,
}

impl Default for RefinerOptions {
    fn default() -> Self {
        Self {
            strategy: Strategy::Predicate,
            sharing: Sharing::Path,
            split_atoms: true,
            max_atoms: 32,
            max_invariant_atoms: 8,
            unwind: false,
        }
    }
}

/// A refined precision, with the ARG nodes from which the exploration could restart (the pivot
/// candidates).
struct RefinedPrecision {
    precision: Precision,
    /// The first abstraction state of the path that gets predicates.
    first: Option<ArgId>,
    /// The first state that gets a predicate it did not track.
    first_new: Option<ArgId>,
}

/// Decides abstract counterexamples and rules out the spurious ones.
pub struct PredicateRefiner {
    program: Arc<Program>,
    manager: Rc<RefCell<Manager>>,
    handle: Handle<PredicateCpa>,
    portfolio: Rc<RefCell<Portfolio>>,
    options: RefinerOptions,
    unwinder: Unwinder,
}

impl PredicateRefiner {
    /// A refiner for the Predicate CPA that `handle` names. The portfolio is shared, so that its
    /// statistics can be read.
    pub fn new(
        program: Arc<Program>,
        manager: Rc<RefCell<Manager>>,
        handle: Handle<PredicateCpa>,
        portfolio: Rc<RefCell<Portfolio>>,
        options: RefinerOptions,
    ) -> Self {
        Self { program, manager, handle, portfolio, options, unwinder: Unwinder::new() }
    }

    fn view<'a>(&self, arg: &'a Arg) -> ArgView<'a> {
        ArgView { arg, handle: self.handle }
    }

    fn solve(
        &self,
        cx: &mut Cx,
        manager: &mut Manager,
        query: &PathQuery,
        hints: &Hints,
    ) -> Result<PathResult, Stop> {
        let start = cx.elapsed();
        let result =
            self.portfolio.borrow_mut().solve(&mut manager.terms, query, hints, &limits(cx));
        Times::add(&mut manager.stats.times.interpolation, cx, start);
        cx.check()?;
        Ok(result)
    }

    /// Whether the target at the end of `path` is in the ARG only because the solver did not decide its
    /// block. That is so if the state before implies the `last` interpolant; the block is then
    /// recorded as infeasible.
    fn was_undecided(
        &self,
        cx: &mut Cx,
        manager: &mut Manager,
        arg: &Arg,
        path: &[ArgId],
        last: TermId,
    ) -> Result<bool, Stop> {
        let &[.., before, target] = path else { return Ok(false) };
        let (view, is_single_block) = (self.view(arg), path.len() == 2);
        let start = view.term(manager, before);
        let block = manager.terms.and(start, view.state(target).entry().pc);
        if !is_single_block && !manager.undecided.contains(&block) {
            return Ok(false);
        }
        let is_refuted = manager.implied(cx, start, last)?;
        if is_refuted {
            manager.cache_feasibility(block, Some(false));
        }
        Ok(is_refuted)
    }

    /// An execution of `path` with further iterations of a loop, if the search is enabled and finds
    /// one in its share of the time.
    fn unwound(
        &mut self,
        cx: &Cx,
        manager: &mut Manager,
        arg: &Arg,
        path: &[ArgId],
        blocks: &[Block],
    ) -> Option<Counterexample> {
        if !self.options.unwind {
            return None;
        }
        let contexts = self.view(arg).contexts(manager, &path[1..]);
        let solver = (&mut manager.terms, &mut *self.portfolio.borrow_mut());
        let (order, witness) = self.unwinder.search(cx, solver, blocks, &contexts)?;
        let blocks = Vec::from_iter(order.into_iter().map(|at| &blocks[at]));
        Some(self.counterexample(manager, &blocks, &witness))
    }

    /// A counterexample that executes `blocks` in order, if the solver finds one within
    /// `ATTEMPT_STEPS`.
    fn confirm(&self, cx: &Cx, manager: &mut Manager, blocks: &[&Block]) -> Option<Counterexample> {
        let query = PathQuery { blocks: blocks.iter().map(|block| block.dag.clone()).collect() };
        let limits = limits(cx).at_most(ATTEMPT_STEPS);
        let witness = self.portfolio.borrow_mut().witness(&mut manager.terms, &query, &limits);
        Some(self.counterexample(manager, blocks, &witness.ok()??))
    }

    fn counterexample(
        &self,
        manager: &mut Manager,
        blocks: &[&Block],
        witness: &Witness,
    ) -> Counterexample {
        let (mut steps, mut inputs) = (Vec::new(), Vec::new());
        for part in &witness.steps {
            if let Some(step) = blocks[part.block].steps[part.edge] {
                steps.push(step);
            }
            if let (Some(value), Some(&step)) = (&part.input, steps.last())
                && let Op::Havoc { var, .. } = &self.program.edges[step.edge().index()].op
            {
                let ty = self.program.vars[var.index()].ty;
                inputs.push((steps.len() - 1, manager.encoder.integer(value.clone(), ty)));
            }
        }
        let initial = |_: &Terms, symbol| {
            witness.initial.iter().find(|(s, _)| *s == symbol).map(|(_, value)| value.clone())
        };
        manager.encoder.counterexample(&mut manager.terms, steps, &inputs, &initial)
    }

    /// The predicates of an interpolant: its atoms, or itself if it has more than `most`.
    fn predicates(&self, manager: &mut Manager, interpolant: TermId, most: usize) -> Vec<PredId> {
        if interpolant == Terms::fls() {
            return vec![manager.predicates.intern(interpolant)];
        }
        let atoms = manager.terms.atoms(interpolant);
        let chosen = if atoms.len() > most { vec![interpolant] } else { atoms };
        chosen.into_iter().map(|atom| manager.predicates.intern(atom)).collect()
    }

    /// The number of atoms up to which an interpolant of `sequence` is split into its atoms. A
    /// larger interpolant becomes one predicate.
    fn most_atoms(&self, manager: &Manager, sequence: &Sequence) -> usize {
        if !self.options.split_atoms {
            0
        } else if is_cartesian(manager) {
            usize::MAX
        } else if sequence.is_invariant {
            self.options.max_invariant_atoms
        } else {
            self.options.max_atoms
        }
    }

    fn scope(&self, location: NodeId) -> Scope {
        match self.options.sharing {
            Sharing::Path | Sharing::Location => Scope::Location(location),
            Sharing::Function => Scope::Function(self.program.node(location).func),
            Sharing::Global => Scope::Global,
        }
    }

    /// Adds the atoms of the interpolants to the precision. If none is new, adds the whole
    /// interpolants, except in Cartesian abstraction.
    fn new_predicates(
        &self,
        manager: &mut Manager,
        arg: &Arg,
        cuts: &[ArgId],
        sequence: &Sequence,
    ) -> Refinement {
        let (interpolants, most) = (&sequence.interpolants, self.most_atoms(manager, sequence));
        let mut tracked = self.track(manager, arg, cuts, interpolants, most);
        if tracked.first_new.is_none() && !is_cartesian(manager) {
            tracked = self.track(manager, arg, cuts, interpolants, 0);
        }
        // Without a new predicate the counterexample recurs, which the CEGAR loop detects.
        let pivot = tracked.first_new.or(tracked.first).or(cuts.first().copied());
        let cuts = pivot.map(|pivot| {
            let precision = self.with_subtree(arg, pivot, tracked.precision);
            Cut { pivot, precisions: vec![self.handle.precision(precision)] }
        });
        Refinement::Spurious { cuts: cuts.into_iter().collect() }
    }

    /// Adds to `precision` the predicates that were found for other paths through `pivot`. The
    /// subtree of the pivot is removed, so these predicates would otherwise have to be found again.
    fn with_subtree(&self, arg: &Arg, pivot: ArgId, precision: Precision) -> Precision {
        let subtree = arg.reachable(&[pivot]).into_iter();
        let all = subtree.map(|node| arg.precision(node).get(self.handle));
        let mut seen = FxHashSet::default();
        all.filter(|other| seen.insert(other.address()))
            .fold(precision, |all, other| all.union(other))
    }

    /// Extends the precision of the last of `cuts` by the predicates of each cut's interpolant, and
    /// finds the pivot candidates. An interpolant with more than `most_atoms` atoms is not split.
    fn track(
        &self,
        manager: &mut Manager,
        arg: &Arg,
        cuts: &[ArgId],
        interpolants: &[TermId],
        most_atoms: usize,
    ) -> RefinedPrecision {
        let mut precision = cuts
            .last()
            .map(|&node| arg.precision(node).get(self.handle).clone())
            .unwrap_or_default();
        let found: Vec<Vec<PredId>> =
            interpolants.iter().map(|&term| self.predicates(manager, term, most_atoms)).collect();
        for (&node, predicates) in cuts.iter().zip(&found) {
            precision.add(self.scope(arg.location(node)), predicates.iter().copied());
        }
        self.share(manager, arg, cuts, &found);
        let is_new = |node: ArgId, predicates: &[PredId]| {
            let known = arg.state(node).get(self.handle).tracked();
            match self.options.sharing {
                // Predicates needed only at a later visit do not justify recomputing this state.
                Sharing::Path => predicates.iter().any(|p| !known.contains(p)),
                Sharing::Location | Sharing::Function | Sharing::Global => {
                    let location = arg.location(node);
                    let wanted = precision.tracked(
                        &manager.shared,
                        self.program.node(location).func,
                        location,
                    );
                    wanted.iter().any(|p| !known.contains(p))
                }
            }
        };
        let along_path = || cuts.iter().copied().zip(&found);
        let first = along_path().find_map(|(node, found)| (!found.is_empty()).then_some(node));
        let first_new = along_path().find_map(|(node, found)| is_new(node, found).then_some(node));
        RefinedPrecision { precision, first, first_new }
    }

    /// Adds the predicates `found` at `cuts` to those that all later abstractions track. Does
    /// nothing with `Sharing::Path`, unless the strategy is `Both`.
    fn share(&self, manager: &mut Manager, arg: &Arg, cuts: &[ArgId], found: &[Vec<PredId>]) {
        if self.options.sharing == Sharing::Path && self.options.strategy != Strategy::Both {
            return;
        }
        for (&node, predicates) in cuts.iter().zip(found) {
            manager.shared.add(self.scope(arg.location(node)), predicates.iter().copied());
        }
    }

    fn spurious(
        &self,
        cx: &mut Cx,
        manager: &mut Manager,
        arg: &Arg,
        path: &[ArgId],
        sequence: &Sequence,
    ) -> Result<Refinement, Stop> {
        let (cuts, interpolants) = (&path[1..path.len() - 1], &sequence.interpolants);
        if self.options.strategy == Strategy::Predicate {
            return Ok(self.new_predicates(manager, arg, cuts, sequence));
        }
        if self.options.strategy == Strategy::Both {
            let most = self.most_atoms(manager, sequence);
            let found: Vec<_> =
                interpolants.iter().map(|&term| self.predicates(manager, term, most)).collect();
            self.share(manager, arg, cuts, &found);
        }
        let mut strengthener = Strengthener::new(self.view(arg));
        for (&node, &interpolant) in cuts.iter().zip(interpolants) {
            if strengthener.strengthen(cx, manager, node, interpolant)? {
                // The whole subtree of a false state is unreachable.
                let remove = arg.children(node).iter().map(|&(child, _)| child).collect();
                return Ok(Refinement::Strengthened { nodes: strengthener.finish(), remove });
            }
        }
        let remove = path.last().copied().into_iter().collect();
        Ok(Refinement::Strengthened { nodes: strengthener.finish(), remove })
    }
}

/// Whether abstractions are Cartesian, that is, conjunctions of predicates. Whole interpolants as
/// predicates would let such abstractions express disjunctions, and so are used only on request.
fn is_cartesian(manager: &Manager) -> bool {
    manager.settings.computation == crate::manager::Computation::Cartesian
}

impl Refiner for PredicateRefiner {
    fn name(&self) -> &'static str {
        match self.options.strategy {
            Strategy::Predicate => "predicate",
            Strategy::Impact => "impact",
            Strategy::Both => "impact and predicate",
        }
    }

    fn refine(&mut self, cx: &mut Cx, arg: &Arg, target: ArgId) -> Result<Refinement, Stop> {
        let path = self.view(arg).abstraction_path(target);
        let shared = Rc::clone(&self.manager);
        let manager = &mut *shared.borrow_mut();
        manager.stats.max_path = manager.stats.max_path.max(path.len() - 1);
        if path.len() == 1 {
            // The program begins at the target.
            return Ok(Refinement::Feasible(Counterexample::default()));
        }
        let mut blocks = Vec::with_capacity(path.len());
        for pair in path.windows(2) {
            blocks.push(self.view(arg).block(manager, pair[0], pair[1])?);
        }
        let cuts = &path[1..path.len() - 1];
        let hints = self.view(arg).hints(manager, cuts);
        let query = PathQuery { blocks: blocks.iter().map(|block| block.dag.clone()).collect() };
        if let Some(counterexample) = self.unwound(cx, manager, arg, &path, &blocks) {
            return Ok(Refinement::Feasible(counterexample));
        }
        let result = self.solve(cx, manager, &query, &hints)?;
        match result {
            PathResult::Feasible(witness) => {
                let blocks = Vec::from_iter(&blocks);
                Ok(Refinement::Feasible(self.counterexample(manager, &blocks, &witness)))
            }
            PathResult::Infeasible(sequence) => {
                if let Some(order) = sequence.unwinding.as_ref().filter(|_| self.options.unwind) {
                    let unwound = Vec::from_iter(order.iter().map(|&at| &blocks[at]));
                    if let Some(counterexample) = self.confirm(cx, manager, &unwound) {
                        return Ok(Refinement::Feasible(counterexample));
                    }
                }
                // The time of the interpolation has earned the search some more.
                if !sequence.is_invariant
                    && let Some(counterexample) = self.unwound(cx, manager, arg, &path, &blocks)
                {
                    return Ok(Refinement::Feasible(counterexample));
                }
                let last = sequence.interpolants.last().copied().unwrap_or(Terms::tru());
                if self.was_undecided(cx, manager, arg, &path, last)? {
                    let cut = Cut { pivot: target, precisions: Vec::new() };
                    return Ok(Refinement::Spurious { cuts: vec![cut] });
                }
                self.spurious(cx, manager, arg, &path, &sequence)
            }
            PathResult::Unknown(reason) => Err(Stop::GaveUp(reason)),
        }
    }
}
