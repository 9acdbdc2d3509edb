// SPDX-License-Identifier: Apache-2.0
//! Location invariants over program variables: the form in which provers export proofs.

use std::collections::BTreeMap;

use cfa::{ExprId, Exprs, NodeId, VarId};

/// The maximum number of disjuncts in the invariant of a location. If there are more, only their
/// common conjuncts are kept.
const MAX_CASES: usize = 64;

/// Location invariants in disjunctive normal form. An expression holds if it is non-zero. A
/// location without cases is unconstrained.
#[derive(Clone, Debug, Default)]
pub struct Invariants {
    /// The expressions; they do not read memory.
    pub exprs: Exprs,
    cases: BTreeMap<NodeId, Vec<Vec<ExprId>>>,
}

impl Invariants {
    /// Creates an empty set of invariants, in which every location is unconstrained.
    pub fn new() -> Self {
        Self { exprs: Exprs::new(), cases: BTreeMap::new() }
    }

    /// Adds a disjunct. The invariant of a location holds only once all its disjuncts are added.
    pub fn add_case(&mut self, node: NodeId, mut conjuncts: Vec<ExprId>) {
        conjuncts.sort_unstable();
        conjuncts.dedup();
        let cases = self.cases.entry(node).or_default();
        if cases.iter().any(|case| case.iter().all(|conjunct| conjuncts.contains(conjunct))) {
            return;
        }
        cases.retain(|case| !conjuncts.iter().all(|conjunct| case.contains(conjunct)));
        cases.push(conjuncts);
        if cases.len() > MAX_CASES {
            let (first, others) = cases.split_first().expect("there are cases");
            let common = |conjunct: &ExprId| others.iter().all(|case| case.contains(conjunct));
            *cases = vec![first.iter().copied().filter(common).collect()];
        }
    }

    /// Drops the conjuncts that mention a variable which `vars` rejects at their location.
    pub fn about(&self, vars: impl Fn(NodeId, VarId) -> bool) -> Self {
        let mut about = Self { exprs: self.exprs.clone(), cases: BTreeMap::new() };
        for (&node, cases) in &self.cases {
            for case in cases {
                let is_about = |conjunct: &ExprId| {
                    self.exprs.vars(*conjunct).into_iter().all(|var| vars(node, var))
                };
                about.add_case(node, case.iter().copied().filter(is_about).collect());
            }
        }
        about
    }

    /// Moves the disjuncts of each node to its `image`, and drops those of a node that has none.
    pub fn relocated(&self, image: impl Fn(NodeId) -> Option<NodeId>) -> Self {
        let mut moved = Self { exprs: self.exprs.clone(), cases: BTreeMap::new() };
        for (&node, cases) in &self.cases {
            let Some(image) = image(node) else { continue };
            for case in cases {
                moved.add_case(image, case.clone());
            }
        }
        moved
    }

    /// The locations with a non-trivial invariant.
    pub fn locations(&self) -> impl Iterator<Item = NodeId> + '_ {
        self.cases
            .iter()
            .filter(|(_, cases)| cases.iter().all(|case| !case.is_empty()))
            .map(|(node, _)| *node)
    }

    /// The disjuncts at a location, as conjunctions.
    pub fn at(&self, node: NodeId) -> &[Vec<ExprId>] {
        self.cases.get(&node).map_or(&[], Vec::as_slice)
    }
}

#[cfg(test)]
mod tests {
    use cfa::IntTy;

    use super::*;

    #[test]
    fn cases_are_only_weakened() {
        let mut invariants = Invariants::new();
        let mut is = |value| {
            let x = invariants.exprs.var(VarId::new(0), IntTy::INT);
            let value = invariants.exprs.constant(IntTy::INT, value);
            invariants.exprs.cmp(cfa::CmpOp::Ne, x, value)
        };
        let facts: Vec<ExprId> = (0..200).map(&mut is).collect();
        let node = NodeId::new(3);
        invariants.add_case(node, vec![facts[0], facts[1], facts[2]]);
        // This case is weaker and subsumes the first.
        invariants.add_case(node, vec![facts[1]]);
        invariants.add_case(node, vec![facts[1], facts[5]]);
        assert_eq!(invariants.at(node), [vec![facts[1]]]);
        let node = NodeId::new(4);
        (10..150).for_each(|at| invariants.add_case(node, vec![facts[0], facts[at]]));
        assert_eq!(invariants.at(node), [vec![facts[0]]]);
        invariants.add_case(node, Vec::new());
        assert_eq!(invariants.locations().collect::<Vec<_>>(), [NodeId::new(3)]);
    }

    #[test]
    fn projection_drops_conjuncts() {
        let mut invariants = Invariants::new();
        let mut is_not = |var, value| {
            let x = invariants.exprs.var(VarId::new(var), IntTy::INT);
            let value = invariants.exprs.constant(IntTy::INT, value);
            invariants.exprs.cmp(cfa::CmpOp::Ne, x, value)
        };
        let (x1, x2, y1) = (is_not(0, 1), is_not(0, 2), is_not(1, 1));
        invariants.add_case(NodeId::new(3), vec![x1, y1]);
        invariants.add_case(NodeId::new(3), vec![x2]);
        invariants.add_case(NodeId::new(4), vec![x1]);
        invariants.add_case(NodeId::new(4), vec![y1]);
        let about = invariants.about(|_, var| var == VarId::new(0));
        assert_eq!(about.at(NodeId::new(3)), [vec![x1], vec![x2]]);
        // One disjunct is trivial.
        assert_eq!(about.locations().collect::<Vec<_>>(), [NodeId::new(3)]);
    }
}
