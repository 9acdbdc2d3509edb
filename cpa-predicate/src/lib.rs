// SPDX-License-Identifier: Apache-2.0
//! Abstracts the states of a program by predicates.
//!
//! The Predicate CPA with adjustable-block encoding, configurable from lazy predicate abstraction
//! to IMPACT.
//!
//! Follows Wendler, *Software Verification based on Adjustable Large-Block Encoding* (2010), and
//! Beyer, Dangl and Wendler, *A Unifying View on SMT-Based Software Verification* (2018).
//!
//! ```
//! use cpa_predicate::Manager;
//! use smt::{BvCmp, PathFormula, Sort, Stmt};
//!
//! # let text = "int main() {}";
//! # let source = cfa::Source { name: "a.c".into(), text: text.into() };
//! # let program = std::sync::Arc::new(cfa_c::load(&[source], &Default::default())?);
//! let mut manager = Manager::new(&program, Default::default(), Default::default())?;
//! let terms = &mut manager.terms;
//! let x = terms.symbol("x", Sort::Bv(8));
//! let (value, one, five) = (terms.var(x, 0), terms.bv(8, 1), terms.bv(8, 5));
//! let block = PathFormula::empty().post(terms, &Stmt::Assign(x, one));
//! let small = terms.bv_cmp(BvCmp::Ult, value, five);
//!
//! // The abstraction of `x = 1` over the predicate `x < 5`.
//! let (top, predicates) = (manager.top(), [manager.predicates.intern(small)]);
//! let post = manager.abstraction(&mut cpa_core::Cx::unlimited(), top, &block, &predicates)?;
//! assert_eq!(manager.formula_term(post.unwrap()), small);
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```
//!
//! - `cpa`, `block`, [`precision`]: the analysis, its block operator and its predicates.
//! - [`abstraction`]: Boolean and Cartesian abstraction.
//! - `formula`, [`region`]: abstraction formulas as terms or BDDs.
//! - `refiner`, `impact`, `forced_covering`, `abstract_path`: refinement by interpolation.
//! - `unwinding`: counterexamples with more iterations than the abstract path.
//! - [`reducer`]: operators for block-abstraction memoization.
//! - `path_check`: counterexample checks for other domains.
//! - `symbolic_execution`, `model_cache`: incremental feasibility checks.
//! - `iterations`, `activations`: loops and recursion within a block.
//! - `manager`, [`stats`]: shared solvers, caches and counters.

mod abstract_path;
mod abstraction;
mod activations;
mod block;
mod cpa;
mod forced_covering;
mod formula;
mod impact;
mod iterations;
mod manager;
mod model_cache;
mod path_check;
mod precision;
mod reducer;
mod refiner;
mod region;
mod stats;
mod symbolic_execution;
mod unwinding;

pub use block::{BlockEnd, BlockOperator, BlockOptions};
pub use cpa::{PredicateCpa, PredicateOptions, PredicateState};
pub use forced_covering::ImpactCovering;
pub use formula::{Formula, Representation};
pub use manager::{Computation, Manager, Scripts, Settings, limits};
pub use path_check::PathCheck;
pub use precision::{Precision, PredId, Predicates, Scope, Sharing};
pub use reducer::{BlockPredicates, PredicateReducer};
pub use refiner::{PredicateRefiner, RefinerOptions, Strategy};
pub use region::{Library, OutOfNodes, RegionId, RegionNode, Regions};
pub use stats::{Statistics, Times};

#[cfg(test)]
mod api_tests;
