// SPDX-License-Identifier: Apache-2.0
//! Explains by interpolants why an error path is infeasible.
//!
//! Z3 has no interpolation, so a [`Portfolio`] of engines proposes sequences, and each is checked
//! before it is returned.
//!
//! ```
//! use smt::solver::Limits;
//! use smt::{Sort, Stmt, Terms};
//! use smt_itp::{BlockDag, DagEdge, Hints, PathQuery, PathResult, Portfolio, PortfolioConfig};
//!
//! let mut terms = Terms::new();
//! let symbol = terms.symbol("x", Sort::Bv(32));
//! let (x, zero) = (terms.var(symbol, 0), terms.bv(32, 0));
//! let block = |stmt| BlockDag { nodes: 2, edges: vec![DagEdge { from: 0, to: 1, stmt }] };
//! let blocks = vec![block(Stmt::Assign(symbol, zero)), block(Stmt::Assume(terms.ne(x, zero)))];
//! let (query, hints) = (PathQuery { blocks }, Hints::default());
//! let mut portfolio = Portfolio::new(PortfolioConfig::default());
//! let result = portfolio.solve(&mut terms, &query, &hints, &Limits::none());
//! let PathResult::Infeasible(sequence) = result else { panic!("the path is infeasible") };
//! assert_eq!(sequence.interpolants, [terms.eq(x, zero)]);
//! ```
//!
//! * Driver: `portfolio`, `feasibility`, `checker`, `simplify`, `divergence`, `budget`.
//! * Engines: `constants`, `stepwise`, `path_invariants`, `ic3`, `newton`.
//! * Slicing: `graph`, `ssa`, `unsat_core`, `slice`.
//! * Preconditions: `weakest_pre`, `quantifier_elimination`.
//! * Abstraction: `hoare`, `generalise`.
//! * Candidate generation: `vocabulary`, `path_program`, `samples`.
//!
//! A new engine is a function from a `Task` to a `Proposal` and a variant of [`EngineKind`].

mod budget;
mod checker;
mod config;
mod constants;
mod divergence;
mod feasibility;
mod generalise;
mod graph;
mod hoare;
mod ic3;
mod newton;
mod path_invariants;
mod path_program;
mod portfolio;
mod quantifier_elimination;
mod query;
mod samples;
mod simplify;
mod slice;
mod ssa;
mod stepwise;
mod task;
#[cfg(test)]
mod tests;
mod unsat_core;
mod vocabulary;
mod weakest_pre;

pub use budget::{Attempt, Budget};
pub use config::{EngineKind, PortfolioConfig};
pub use portfolio::{EngineStats, Portfolio};
pub use query::{
    BlockDag, CutHint, DagEdge, Hints, PathQuery, PathResult, Sequence, Witness, WitnessStep,
};
