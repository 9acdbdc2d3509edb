// SPDX-License-Identifier: Apache-2.0
//! Simple-path constraints (Sheeran, Singh and Stålmarck, 2000), limited to recent loop-head
//! visits.
//!
//! An execution that revisits a loop head with the same call stack and the same live values can be
//! shortened, so a shortest counterexample has no such cycle. Excluding these cycles gives
//! busy-wait loops finitely many paths.
//!
//! Entries of [`HeadVisits`] belong to one activation and last from entering the loop body until
//! leaving the loop.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use cfa::Program;
use cfa::ids::NodeId;
use cfa::ir::Scope;
use cfa::liveness::Current;
use cpa_core::Step;
use rustc_hash::FxHashSet;
use smt::path::PathFormula;
use smt::{BvBin, Sort, SymId, Term, TermId, Terms};

use cfa_smt::Encoder;

/// Constraints with more comparisons are dropped.
const MAX_COMPARISONS: usize = 64;

/// The number of earlier visits compared, hence the longest excluded cycle in iterations.
const VISITS: usize = 3;

/// The limit on subterms and indices inspected per array.
const MAX_TERMS: usize = 200;

/// The recent visits of each enclosing loop head.
#[derive(Clone, Debug, Default)]
pub(crate) struct HeadVisits(Option<Rc<BTreeMap<NodeId, Visits>>>);

/// The path formulas at the last [`VISITS`] visits since loop entry, most recent first.
#[derive(Clone, Debug)]
struct Visits(Rc<[Rc<PathFormula>]>);

impl PartialEq for Visits {
    fn eq(&self, other: &Self) -> bool {
        let mut pairs = self.0.iter().zip(other.0.iter());
        Rc::ptr_eq(&self.0, &other.0)
            || (self.0.len() == other.0.len() && pairs.all(|(left, right)| Rc::ptr_eq(left, right)))
    }
}

impl HeadVisits {
    fn get(&self, head: NodeId) -> Option<&Visits> {
        self.0.as_ref()?.get(&head)
    }

    /// The entries on which both agree.
    pub(crate) fn common(&self, other: &Self) -> Self {
        if self == other {
            return self.clone();
        }
        let left = self.0.iter().flat_map(|heads| heads.iter());
        let same = left.filter(|&(head, visits)| other.get(*head) == Some(visits));
        Self::new(same.map(|(&head, visits)| (head, visits.clone())).collect())
    }

    fn new(heads: BTreeMap<NodeId, Visits>) -> Self {
        Self((!heads.is_empty()).then(|| Rc::new(heads)))
    }
}

impl PartialEq for HeadVisits {
    fn eq(&self, other: &Self) -> bool {
        match (&self.0, &other.0) {
            (Some(left), Some(right)) => Rc::ptr_eq(left, right) || left == right,
            (left, right) => left.is_none() && right.is_none(),
        }
    }
}

/// Generates simple-path constraints for one program.
pub(crate) struct SimplePath {
    /// The locations of each loop, by head.
    bodies: BTreeMap<NodeId, FxHashSet<NodeId>>,
    current: Current,
}

impl SimplePath {
    pub(crate) fn new(program: &Program) -> Self {
        let bodies: BTreeMap<NodeId, FxHashSet<NodeId>> = program
            .loops
            .loops
            .iter()
            .map(|l| (l.head, l.body.iter().copied().collect()))
            .collect();
        let current = Current::at(program, bodies.keys().copied());
        Self { bodies, current }
    }

    /// Updates the visits for a step from a state with formula `path`.
    pub(crate) fn after(
        &self,
        heads: &HeadVisits,
        path: &Rc<PathFormula>,
        program: &Program,
        step: Step,
    ) -> HeadVisits {
        let (from, to) = (step.source(program), step.destination(program));
        let here = program.node(to).func;
        let enters = matches!(step, Step::Enter(_));
        let begins = self.bodies.get(&from).is_some_and(|body| match step {
            Step::Edge(_) => body.contains(&to),
            Step::Enter(_) => program.node(from).func != here,
            Step::Leave(_) => false,
        });
        // On a recursive call, the recorded visits belong to an outer activation.
        let ends = |head: NodeId| {
            program.node(head).func == here && (enters || !self.bodies[&head].contains(&to))
        };
        if !begins && !heads.0.iter().any(|known| known.keys().any(|&head| ends(head))) {
            return heads.clone();
        }
        let mut known = heads.0.as_deref().cloned().unwrap_or_default();
        known.retain(|&head, _| !ends(head));
        if begins {
            let before = known.remove(&from);
            let before = before.iter().flat_map(|visits| visits.0.iter()).take(VISITS - 1);
            let visits = std::iter::once(path).chain(before).cloned().collect();
            known.insert(from, Visits(visits));
        }
        HeadVisits::new(known)
    }

    /// The constraint that the state after `step` differs from earlier visits; `None` if the step
    /// does not reach a loop head or the constraint is trivial or too large.
    pub(crate) fn condition(
        &self,
        terms: &mut Terms,
        encoder: &Encoder,
        heads: &HeadVisits,
        path: &PathFormula,
        step: Step,
    ) -> Option<TermId> {
        // A new activation has no earlier visits.
        let head = match step {
            Step::Edge(_) | Step::Leave(_) => step.destination(encoder.program()),
            Step::Enter(_) => return None,
        };
        let visits = heads.get(head)?;
        let mut conditions: Vec<TermId> = Vec::new();
        for before in &*visits.0 {
            conditions.extend(self.differs(terms, encoder, before, path, head));
        }
        (!conditions.is_empty()).then(|| terms.and_all(&conditions))
    }

    /// The constraint that some value live at `head` differs between two path formulas.
    fn differs(
        &self,
        terms: &mut Terms,
        encoder: &Encoder,
        before: &PathFormula,
        path: &PathFormula,
        head: NodeId,
    ) -> Option<TermId> {
        let (mut differences, mut arrays) = (Vec::new(), Vec::new());
        for symbol in before.changed(path) {
            if !self.is_live(encoder, symbol, head) {
                continue;
            }
            let (old, new) = (before.value(terms, symbol), path.value(terms, symbol));
            if matches!(terms.sort(old), Sort::Array { .. }) {
                arrays.push((old, new));
                continue;
            }
            match terms.ne(old, new) {
                // Trivially different, as with a loop counter.
                TermId::TRUE => return None,
                difference => differences.push(difference),
            }
        }
        for (old, new) in arrays {
            for (old, new) in written_cells(terms, old, new)? {
                differences.push(terms.ne(old, new));
            }
        }
        (differences.len() <= MAX_COMPARISONS).then(|| terms.or_all(&differences))
    }

    /// Whether a symbol must be compared at a loop head. Locals of other functions are dead or
    /// belong to callers, which cannot change them during the loop.
    fn is_live(&self, encoder: &Encoder, symbol: SymId, head: NodeId) -> bool {
        let Some(var) = encoder.variable(symbol) else { return encoder.is_state(symbol) };
        match encoder.program().var(var).scope {
            Scope::Global => true,
            Scope::Local(func) => {
                func == encoder.program().node(head).func && self.current.contains(head, var)
            }
        }
    }
}

/// Pairs of cells such that the arrays differ iff some pair does; `None` if there are too many.
fn written_cells(terms: &mut Terms, old: TermId, new: TermId) -> Option<Vec<(TermId, TermId)>> {
    // Arrays derived from one base array agree at all indices that no store writes.
    let mut seen = FxHashSet::default();
    let (mut origins, mut indices) = (FxHashSet::default(), BTreeSet::new());
    let mut worklist = vec![old, new];
    while let Some(array) = worklist.pop() {
        if !seen.insert(array) {
            continue;
        }
        if seen.len() > MAX_TERMS || indices.len() > MAX_TERMS {
            return None;
        }
        match *terms.get(array) {
            Term::Ite(_, yes, no) => worklist.extend([yes, no]),
            Term::Store { array, base, ref writes } => {
                worklist.push(array);
                let mut offsets = Vec::new();
                writes.for_each(|offset, _| offsets.push(offset));
                let width = terms.width(base);
                for offset in offsets {
                    let offset = terms.bv(width, offset);
                    indices.insert(terms.bv_bin(BvBin::Add, base, offset));
                }
            }
            _ => {
                origins.insert(array);
            }
        }
    }
    if origins.len() > 1 {
        return None;
    }
    let pairs =
        indices.into_iter().map(|index| (terms.select(old, index), terms.select(new, index)));
    Some(pairs.filter(|(old, new)| old != new).collect())
}
