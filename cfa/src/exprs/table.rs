// SPDX-License-Identifier: Apache-2.0
//! The hash table that gives equal expressions one id.
//!
//! A large program has millions of expressions, which fit no cache. So the table holds a part of each hash beside the
//! id, and neither the table's growth nor an unsuccessful search reads an expression.

use std::hash::BuildHasher;

use hashbrown::HashTable;
use hashbrown::hash_table::Entry;
use rustc_hash::FxBuildHasher;

use crate::ids::ExprId;
use crate::ir::Expr;

/// The 32 bits of an expression's hash that the table keeps.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
struct ShortHash(u32);

impl ShortHash {
    fn of(expr: &Expr) -> Self {
        let hash = FxBuildHasher.hash_one(expr);
        Self((hash ^ (hash >> 32)) as u32)
    }

    /// The hash in both halves of a word, since `hashbrown` uses the lowest and the highest bits.
    fn widened(self) -> u64 {
        u64::from(self.0) << 32 | u64::from(self.0)
    }
}

/// An element of the hash table.
#[derive(Clone, Copy, Debug)]
struct Slot {
    hash: ShortHash,
    id: ExprId,
}

/// Distinct expressions, in the order of their ids.
#[derive(Clone, Debug, Default)]
pub(super) struct Table {
    exprs: Vec<Expr>,
    slots: HashTable<Slot>,
}

impl Table {
    pub(super) fn with_capacity(count: usize) -> Self {
        Self { exprs: Vec::with_capacity(count), slots: HashTable::with_capacity(count) }
    }

    pub(super) fn len(&self) -> usize {
        self.exprs.len()
    }

    #[inline]
    pub(super) fn get(&self, id: ExprId) -> &Expr {
        &self.exprs[id.index()]
    }

    pub(super) fn contains(&self, expr: &Expr) -> bool {
        let hash = ShortHash::of(expr);
        let is_equal = |slot: &Slot| slot.hash == hash && self.get(slot.id) == expr;
        self.slots.find(hash.widened(), is_equal).is_some()
    }

    /// The id of `expr`, which is the next one if the expression is new.
    pub(super) fn insert(&mut self, expr: Expr) -> ExprId {
        let hash = ShortHash::of(&expr);
        let is_equal = |slot: &Slot| slot.hash == hash && self.exprs[slot.id.index()] == expr;
        match self.slots.entry(hash.widened(), is_equal, |slot| slot.hash.widened()) {
            Entry::Occupied(known) => known.get().id,
            Entry::Vacant(place) => {
                let id = ExprId::new(self.exprs.len());
                place.insert(Slot { hash, id });
                self.exprs.push(expr);
                id
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use rustc_hash::FxHashMap;

    use super::*;
    use crate::ir::{ExprKind, IntTy};

    #[test]
    fn expressions_with_the_same_short_hash_get_different_ids() {
        let mut by_hash = FxHashMap::default();
        let scattered = (0..).map(|number: i128| number * number * number);
        let mut constants =
            scattered.map(|value| Expr { kind: ExprKind::Const(value), ty: IntTy::INT });
        let collision =
            |expr: Expr| Some((by_hash.insert(ShortHash::of(&expr).0, expr.clone())?, expr));
        let (one, other) = constants.find_map(collision).unwrap();

        let mut table = Table::default();
        let first = table.insert(one.clone());
        assert!(table.contains(&one) && !table.contains(&other));
        let second = table.insert(other.clone());
        assert_ne!(first, second);
        assert_eq!([table.insert(one), table.insert(other)], [first, second]);
    }
}
