// SPDX-License-Identifier: Apache-2.0
//! Replaces loops by summaries that abstraction refinement chooses.
//!
//! Follows Beyer, Lingsch Rosenfeld, Spiessl, *A Unifying Approach for Control-Flow-Based Loop
//! Abstraction* (2022). A [`Strategy`] turns a loop into a [`Summary`], a small structured program
//! over the variables of the control-flow automaton (CFA). Summaries have two back ends:
//!
//! - [`Augmented`] grafts them into the CFA, either one per loop or several as alternatives, among
//!   which [`StrategyCpa`] selects and [`StrategyRefiner`] refines;
//! - [`Emitter`] prints them into the source text and validates the result.
//!
//! [`Strategy::Memory`] has no summary. It guesses a contract, which [`cfa_passes::iteration`] applies.
//!
//! ```
//! use cfa::{Options, Property, Source};
//! use loopabs::{Augmented, Emitter, Loops, Purpose, Strategy};
//!
//! let text = "int main(void) { unsigned x = 1000; while (x > 0) x -= 2; return x; }";
//! let source = Source { name: "countdown.c".into(), text: text.into() };
//! let program = cfa_c::load(&[source], &Options { loop_sites: true, ..Options::default() })?;
//! let targets = program.targets(&Property::default_errors());
//! let loops = Loops::new(&program, &targets, Purpose::Emission);
//!
//! let abstracted = Augmented::fixed(&program, &loops, |_| Strategy::Havoc);
//! assert!(abstracted.program.loops.heads.is_empty());
//!
//! let emitted = Emitter::new(&program, &loops, 0, |_| Strategy::Havoc).preprocessed()?;
//! assert!(emitted.contains("x = __VERIFIER_nondet_uint();"));
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```

mod assertions;
mod augment;
mod builder;
mod closed;
mod context;
mod cpa;
mod effects;
mod emit;
mod graft;
mod loops;
mod modified;
mod names;
mod order;
mod paths;
mod refiner;
mod strategy;
mod summary;
mod updates;

pub use augment::{Augmented, Choice, ChoiceId, Guess};
pub use cpa::{StrategyCpa, StrategyPrecision, StrategyState};
pub use emit::{
    Dialect, EmitError, Emitter, GuessId, Guesses, HeadFacts, Library, in_form_of, same_tokens,
    unified_diff,
};
pub use loops::{Loops, Obligations, Purpose, Report};
pub use order::Order;
pub use refiner::StrategyRefiner;
pub use strategy::Strategy;
pub use summary::{Fidelity, Summary};
