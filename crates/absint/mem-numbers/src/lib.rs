// SPDX-License-Identifier: Apache-2.0
//! Relates integers cheaply by short linear forms over symbols.
//!
//! The symbols have ranges and a few inequalities.
//!
//! ```
//! use mem_numbers::Numbers;
//! use numeric::Interval;
//!
//! let mut numbers = Numbers::default();
//! let [index, length] = [(); 2].map(|()| numbers.any_in(Interval::new(0, 100)));
//! numbers.assume_at_most(&index.shifted(1), &length).expect("there is such an index");
//! assert_eq!(numbers.bounds(&index), Interval::new(0, 99));
//! assert!(numbers.is_at_most(&index, &length));
//! ```

mod equations;
mod floats;
mod form;
mod generalisation;
mod numbers;
mod simplex;

pub use form::{Form, MAX_COEFFICIENT, Symbol};
pub use generalisation::{Effort, Generalisation, Guesses, Purpose, Witness};
pub use numbers::{FAR, HUGE, Infeasible, Numbers, Range};

/// A step in the search for a bound of a linear form.
const LINEAR_BOUND_COST: steps::Cost = steps::Cost::new(150);
