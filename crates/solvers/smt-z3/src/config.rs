// SPDX-License-Identifier: Apache-2.0
//! Solver configuration.

/// An SMT-LIB logic for which Z3 has a specialised solver.
#[derive(Copy, Clone, Eq, PartialEq, Debug)]
pub enum Z3Logic {
    /// Quantifier-free bit-vectors.
    QfBv,
    /// Quantifier-free linear integer arithmetic.
    QfLia,
}

/// Settings of a [`Z3Solver`](crate::Z3Solver).
#[derive(Clone, Debug, Default)]
pub struct Z3Config {
    /// The logic of all formulas; `None` selects the general solver.
    pub logic: Option<Z3Logic>,
    /// Without a logic, use the bare SMT core. Its preprocessing would dominate on small formulas.
    pub simple: bool,
    /// Eliminate arrays by Ackermann's reduction. Equations between arrays then yield unknown.
    pub eliminate_arrays: bool,
    /// Further solver parameters, such as `("arith.solver", "2")`.
    pub params: Vec<(String, String)>,
}

impl Z3Config {
    /// The settings for small queries in linear integer arithmetic.
    pub fn integers() -> Self {
        // Cuts by Hermite normal forms cost more than they save here.
        let params = vec![("arith.enable_hnf".into(), "false".into())];
        Self { simple: true, params, ..Self::default() }
    }
}
