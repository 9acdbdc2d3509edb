// SPDX-License-Identifier: Apache-2.0
//! Test support shared with dependent crates: random terms and a reference evaluator.
#![allow(missing_docs)]

pub mod floats;
pub mod reference;

use crate::term::{BvBin, Sort, TermId, Terms};

/// Builds terms, most of one width.
pub struct Builder {
    pub terms: Terms,
    pub width: u32,
}

impl Builder {
    pub fn new(width: u32) -> Self {
        Builder { terms: Terms::new(), width }
    }

    pub fn bool(&mut self, name: &str) -> TermId {
        let sym = self.terms.symbol(name, Sort::Bool);
        self.terms.var(sym, 0)
    }

    pub fn var(&mut self, name: &str) -> TermId {
        self.narrow(name, self.width)
    }

    pub fn narrow(&mut self, name: &str, width: u32) -> TermId {
        let sym = self.terms.symbol(name, Sort::Bv(width));
        self.terms.var(sym, 0)
    }

    pub fn k(&mut self, v: i128) -> TermId {
        self.terms.bv(self.width, v as u128)
    }

    pub fn add(&mut self, a: TermId, b: TermId) -> TermId {
        self.terms.bv_bin(BvBin::Add, a, b)
    }

    pub fn sub(&mut self, a: TermId, b: TermId) -> TermId {
        self.terms.bv_bin(BvBin::Sub, a, b)
    }

    pub fn mul(&mut self, a: TermId, b: TermId) -> TermId {
        self.terms.bv_bin(BvBin::Mul, a, b)
    }
}
