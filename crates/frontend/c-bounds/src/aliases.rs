// SPDX-License-Identifier: Apache-2.0
//! The sets of holders that may be the same memory.
//!
//! When two sets are united, so are the sets to which their pointers lead (Steensgaard, 1996, section 5).

use petgraph::unionfind::UnionFind;
use rustc_hash::FxHashMap;

use crate::holders::{Holder, Site};

/// A set of holders that may be the same memory. A concrete run keeps one table of bounds for each set, so that
/// a store of a pointer to a structure overrides an earlier store of a pointer into its first member.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub struct AliasSet(pub usize);

/// A partition of the holders.
pub(crate) struct Aliases<'a> {
    sites: FxHashMap<Site<'a>, usize>,
    sets: UnionFind<usize>,
    /// For each representative, an element of the set to which its pointers lead, once that set is needed.
    pointees: FxHashMap<usize, usize>,
}

impl<'a> Aliases<'a> {
    /// The finest partition in which the two holders of each of the `pairs` are together.
    pub(crate) fn new(pairs: impl IntoIterator<Item = [Holder<'a>; 2]>) -> Self {
        let mut aliases = Aliases {
            sites: FxHashMap::default(),
            sets: UnionFind::new_empty(),
            pointees: FxHashMap::default(),
        };
        for pair in pairs {
            let pair = pair.map(|holder| aliases.set_of(holder).0);
            aliases.unite(pair);
        }
        aliases
    }

    pub(crate) fn set_of(&mut self, holder: Holder<'a>) -> AliasSet {
        let mut element = *self.sites.entry(holder.site).or_insert_with(|| self.sets.new_set());
        for _ in 0..holder.dereferences {
            let representative = self.sets.find_mut(element);
            element = *self.pointees.entry(representative).or_insert_with(|| self.sets.new_set());
        }
        AliasSet(self.sets.find_mut(element))
    }

    fn unite(&mut self, pair: [usize; 2]) {
        let mut next = Some(pair);
        while let Some(pair) = next.take() {
            let [one, other] = pair.map(|element| self.sets.find_mut(element));
            if !self.sets.union(one, other) {
                return;
            }
            let pointees = [one, other].map(|representative| self.pointees.remove(&representative));
            if let Some(pointee) = pointees[0].or(pointees[1]) {
                self.pointees.insert(self.sets.find_mut(one), pointee);
            }
            next = pointees[0].zip(pointees[1]).map(<[usize; 2]>::from);
        }
    }
}
