// SPDX-License-Identifier: Apache-2.0
//! Variables and memory cells with exactly one value.
//!
//! A constant's relations follow from the bounds of the other variables, so it needs no dimension
//! (the simplest case of the decomposition of Singh, Püschel and Vechev, 2015). Constants also index
//! the reached set.

use std::hash::BuildHasher;
use std::sync::Arc;

use cfa::{RegionId, VarId};
use rustc_hash::FxBuildHasher;

/// A variable or memory cell that may have a known constant value.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub(crate) enum Lvalue {
    Var(VarId),
    /// Bytes at a known address.
    Cell {
        region: RegionId,
        address: i128,
        bytes: u32,
    },
}

/// A persistent partial map from lvalues to values, sorted by lvalue. A vector, since the map is
/// mostly copied, scanned and compared.
#[derive(Clone, PartialEq, Debug, Default)]
pub(crate) struct Constants(Arc<Vec<(Lvalue, i128)>>);

impl Constants {
    pub(crate) fn get(&self, lvalue: Lvalue) -> Option<i128> {
        self.position(lvalue).ok().map(|at| self.0[at].1)
    }

    /// The position of an lvalue, or else that at which it would be inserted.
    fn position(&self, lvalue: Lvalue) -> Result<usize, usize> {
        self.0.binary_search_by(|(other, _)| other.cmp(&lvalue))
    }

    pub(crate) fn insert(&mut self, lvalue: Lvalue, value: i128) {
        match self.position(lvalue) {
            Ok(at) => Arc::make_mut(&mut self.0)[at].1 = value,
            Err(at) => Arc::make_mut(&mut self.0).insert(at, (lvalue, value)),
        }
    }

    /// The constant variables with their values.
    pub(crate) fn vars(&self) -> impl Iterator<Item = (VarId, i128)> + '_ {
        self.0.iter().map_while(|&(lvalue, value)| match lvalue {
            Lvalue::Var(var) => Some((var, value)),
            Lvalue::Cell { .. } => None,
        })
    }

    pub(crate) fn forget(&mut self, gone: impl Fn(Lvalue) -> bool) {
        if self.0.iter().any(|&(lvalue, _)| gone(lvalue)) {
            Arc::make_mut(&mut self.0).retain(|&(lvalue, _)| !gone(lvalue));
        }
    }

    /// Forgets the cells of the region `target` that overlap the addresses `written`, or all its
    /// cells if `written` is `None`.
    pub(crate) fn overwrite(&mut self, target: RegionId, written: Option<std::ops::Range<i128>>) {
        self.forget(|lvalue| match lvalue {
            Lvalue::Cell { region, address, bytes } if region == target => written
                .as_ref()
                .is_none_or(|it| it.start < address + i128::from(bytes) && address < it.end),
            Lvalue::Cell { .. } | Lvalue::Var(_) => false,
        });
    }

    /// Whether every lvalue of `other` has the same constant here, so that this map is at least as
    /// precise.
    pub(crate) fn includes(&self, other: &Self) -> bool {
        other.0.iter().all(|&(lvalue, value)| self.get(lvalue) == Some(value))
    }

    /// A hash of which lvalues are constant, regardless of their values.
    pub(crate) fn shape(&self) -> u64 {
        FxBuildHasher.hash_one(Vec::from_iter(self.0.iter().map(|(lvalue, _)| lvalue)))
    }

    /// A hash of the values of the lvalues of `shape`, if all of them are constant.
    pub(crate) fn content(&self, shape: &Self) -> Option<u64> {
        let mut own = self.0.iter();
        shape.0.iter().try_fold(0, |hash, (wanted, _)| {
            let (lvalue, value) = own.find(|(lvalue, _)| lvalue >= wanted)?;
            (lvalue == wanted).then(|| FxBuildHasher.hash_one((hash, value)))
        })
    }
}
