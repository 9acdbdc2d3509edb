// SPDX-License-Identifier: Apache-2.0
//! A program as a transition system whose transitions are loop-free segments between cut points
//! (large-block encoding; Beyer, Cimatti, Griggio, Keremoglu and Sebastiani, 2009).

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::iter::once;
use std::rc::Rc;
use std::sync::Arc;

use algo_bmc::{Start, Unrolling};
use cfa::ir::Op;
use cfa::{NodeId, Program};
use cpa_core::{ArgId, Counting, Cx, Stop};
use cpa_predicate::Manager;
use itertools::Itertools;
use smt::{PathFormula, TermId};

use crate::cutpoints::{Cutpoint, Cutpoints, Unsupported};
use crate::memory::pointers::Pointers;

/// The unrolling from one cut point, or from the program entry, over a number of segments.
pub struct Segments {
    /// The unrolled program.
    pub unrolling: Unrolling,
    /// For each complete segment, the cut points at which it ends, with their nodes.
    ends: Vec<Vec<(usize, ArgId)>>,
    first_errors: Vec<TermId>,
    pub(crate) pointers: Rc<Pointers>,
}

impl Segments {
    /// Unrolls up to `count` segments. An interrupted call can be repeated.
    pub(crate) fn extend(
        &mut self,
        cx: &mut Cx,
        cutpoints: &Cutpoints,
        count: u32,
    ) -> Result<(), Stop> {
        for next in self.ends.len() as u32 + 1..=count {
            self.unrolling.extend(cx, next)?;
            let end = |&id: &ArgId| {
                let head = self.unrolling.arg().location(id);
                let unexpected =
                    || Stop::Internal(format!("unexpected context at loop head {head}"));
                Ok((cutpoints.number(self.unrolling.calls(id), head).ok_or_else(unexpected)?, id))
            };
            self.ends.push(self.unrolling.frontier().iter().map(end).collect::<Result<_, Stop>>()?);
            if next == 1 {
                self.first_errors = self.last_errors();
            }
        }
        Ok(())
    }

    /// The cut points at which the first segment ends, with their path formulas.
    pub(crate) fn first_ends(&self) -> impl Iterator<Item = (usize, &PathFormula)> {
        self.ends[0].iter().map(|&(point, id)| (point, self.unrolling.path(id)))
    }

    /// The cut points at which all segments but the last end, with their path formulas.
    pub fn inner_ends(&self) -> impl Iterator<Item = (usize, &PathFormula)> {
        self.ends
            .iter()
            .dropping_back(1)
            .flatten()
            .map(|&(point, id)| (point, self.unrolling.path(id)))
    }

    /// The conditions for reaching a target or an unsupported construct in the first segment.
    pub fn first_errors(&self) -> &[TermId] {
        &self.first_errors
    }

    /// The conditions for reaching a target or an unsupported construct in the last segment.
    pub fn last_errors(&self) -> Vec<TermId> {
        let nodes = self.unrolling.violations().into_iter().chain(self.unrolling.unsupported());
        nodes.map(|id| self.unrolling.condition(id)).collect()
    }

    /// The unrolled operations with their source nodes, optionally of the first segment only.
    pub(crate) fn operations(&self, first_only: bool) -> impl Iterator<Item = (ArgId, &Op)> {
        let (program, arg) = (self.unrolling.program(), self.unrolling.arg());
        arg.ids().filter(move |&id| !first_only || self.unrolling.visits(id) == 0).flat_map(
            move |id| {
                let edges = program.node(arg.location(id)).leaving.iter();
                edges.map(move |&edge| (id, &program.edge(edge).op))
            },
        )
    }
}

/// The transition relation of a program, with the invariants proved so far.
pub struct TransitionSystem {
    pub(crate) program: Arc<Program>,
    pub(crate) targets: BTreeSet<NodeId>,
    /// The owner of all terms.
    pub manager: Rc<RefCell<Manager>>,
    /// The cut points (loop heads in calling contexts), which are the control locations of the
    /// system.
    pub cutpoints: Cutpoints,
    pub(crate) entry: Segments,
    /// The unrolling from an arbitrary state at each cut point.
    pub steps: Vec<Segments>,
    pub(crate) invariants: Vec<TermId>,
}

impl TransitionSystem {
    /// Creates the system with trivial invariants. Nothing is unrolled yet.
    ///
    /// # Errors
    /// If the program is recursive or has too many cut points.
    pub fn new(
        program: &Arc<Program>,
        targets: &BTreeSet<NodeId>,
        manager: &Rc<RefCell<Manager>>,
    ) -> Result<Self, Unsupported> {
        let cutpoints = Cutpoints::find(program, targets)?;
        let pointers = Rc::new(Pointers::of(program));
        let from = |start| Segments {
            unrolling: Unrolling::new(program, targets, manager, start, Counting::Visits),
            ends: Vec::new(),
            first_errors: Vec::new(),
            pointers: Rc::clone(&pointers),
        };
        let start = |Cutpoint { calls, head }| Start::Anywhere { calls, node: head };
        let (entry, starts) = (from(Start::Entry), cutpoints.iter().cloned().map(start));
        let steps = starts.map(from).collect();
        let invariants = vec![TermId::TRUE; cutpoints.iter().len()];
        Ok(Self {
            program: Arc::clone(program),
            targets: targets.clone(),
            manager: Rc::clone(manager),
            entry,
            steps,
            invariants,
            cutpoints,
        })
    }

    /// The formula that holds at every visit of each cut point. The symbol `index!` is universally
    /// quantified.
    pub fn invariants(&self) -> &[TermId] {
        &self.invariants
    }

    /// Unrolls `count` segments from every cut point.
    ///
    /// # Errors
    /// If the budget runs out; a later call resumes.
    pub fn extend(&mut self, cx: &mut Cx, count: u32) -> Result<(), Stop> {
        self.steps.iter_mut().try_for_each(|step| step.extend(cx, &self.cutpoints, count))
    }

    /// The sources of transitions: the program entry (`None`), then each cut point.
    pub(crate) fn sources(&self) -> Vec<Option<usize>> {
        once(None).chain((0..self.steps.len()).map(Some)).collect()
    }

    /// The unrolling from a source.
    pub(crate) fn segments(&self, source: Option<usize>) -> &Segments {
        source.map_or(&self.entry, |point| &self.steps[point])
    }

    fn transitions(&self) -> impl Iterator<Item = &PathFormula> {
        once(&self.entry).chain(&self.steps).flat_map(Segments::first_ends).map(|end| end.1)
    }

    /// Whether the path condition of some transition contains nonlinear arithmetic.
    pub(crate) fn multiplies(&self) -> bool {
        self.transitions()
            .any(|path| smt_algebra::has_product(&self.manager.borrow().terms, path.pc))
    }

    /// Whether some transition contains a division, while no path condition contains a nonlinear
    /// product.
    pub(crate) fn only_divides(&self) -> bool {
        let divides = |term| smt_algebra::has_quotient(&self.manager.borrow().terms, term);
        self.transitions().any(|path| divides(path.pc) || path.assignments().any(|x| divides(x.1)))
            && !self.multiplies()
    }
}
