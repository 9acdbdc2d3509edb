// SPDX-License-Identifier: Apache-2.0
//! Solver configuration.

/// The logic a solver is made for.
#[derive(Copy, Clone, Eq, PartialEq, Debug)]
pub enum Z3Logic {
    /// Quantifier-free bit-vectors.
    QfBv,
    /// Quantifier-free linear integer arithmetic.
    QfLia,
}

/// Settings of a [`Z3Solver`].
#[derive(Clone, Debug, Default)]
pub struct Z3Config {
    /// The logic of all formulas; None for any mixture.
    pub logic: Option<Z3Logic>,
    /// Z3's SMT core alone, where there is no logic: without the tactics that simplify formulas before it, which for small
    /// formulas take longer than the search.
    pub simple: bool,
    /// Express reads of arrays by variables, so that solvers without arrays can be used. Equations between arrays make the
    /// answer unknown then.
    pub eliminate_arrays: bool,
    /// Give equations of sums of bit vectors to Z3 with the sums that were there before their normal form was made, and in
    /// parts that it does not normalise either. In formulas of many steps the sums of one step are parts of those of the next
    /// ones, and with normal forms each equation has an adder of its own: bounded model checking of programs with arrays
    /// at such positions took thirty times as long.
    pub keep_sums: bool,
    /// Decide each check anew, by clauses that CaDiCaL gets: for single checks of formulas about bit vectors. Cores are all
    /// assumptions then. What is not only about bits is left to Z3's solver.
    pub eager: bool,
    /// Further parameters of Z3's solver, such as `("arith.solver", "2")`, for experiments.
    pub params: Vec<(String, String)>,
}
