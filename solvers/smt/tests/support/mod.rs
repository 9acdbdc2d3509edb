// SPDX-License-Identifier: Apache-2.0
//! Test support shared with dependent crates: random terms and a reference evaluator.
#![allow(missing_docs)]

pub mod floats;
pub mod reference;

use crate::term::{BvBin, Sort, TermId, Terms};

/// Runs `cases` cases from a fixed seed, or `PROPTEST_CASES` random ones if that variable is set.
pub fn config(cases: u32) -> proptest::test_runner::Config {
    let default = proptest::test_runner::Config { failure_persistence: None, ..Default::default() };
    if std::env::var_os("PROPTEST_CASES").is_some() {
        return default;
    }
    proptest::test_runner::Config {
        cases,
        rng_seed: proptest::test_runner::RngSeed::Fixed(0),
        ..default
    }
}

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
