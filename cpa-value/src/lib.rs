// SPDX-License-Identifier: Apache-2.0
//! Tracks the exact values of chosen variables.
//!
//! Explicit-value analysis with solver-free refinement (Beyer and Löwe, *Explicit-State Software
//! Model Checking Based on CEGAR and Interpolation*, 2013; Stieglmaier, 2014, section 2.4).
//!
//! ```
//! use std::{rc::Rc, sync::Arc};
//! use cpa_value::{Precision, ValueCpa, ValueTransfer};
//!
//! let source = cfa::Source { name: "a.c".into(), text: "int main(void) { return 0; }".into() };
//! let program = Arc::new(cfa_c::load(&[source], &Default::default()).unwrap());
//! let transfer = Rc::new(ValueTransfer::new(program.clone()));
//! let mut composite = cpa_core::Composite::new(program);
//! composite.add(ValueCpa::new(transfer, Precision::Full));
//! ```
//!
//! | Modules | Contents |
//! |---|---|
//! | `state`, `lvalue`, `radix_map` | partial assignments of variables and memory cells |
//! | `transfer`, `assume`, `origin` | strongest postcondition, backward propagation |
//! | `cpa`, `precision`, `reducer` | the CPA and its operators for BAM |
//! | `refiner`, `interpolation` | refinement from sliced path prefixes |

mod assume;
mod cpa;
mod interpolation;
mod lvalue;
mod origin;
mod precision;
mod radix_map;
mod reducer;
mod refiner;
mod state;
mod transfer;

pub use crate::cpa::ValueCpa;
pub use crate::lvalue::{Cell, Lvalue, Slot};
pub use crate::precision::{Precision, SlotSet, Tracked};
pub use crate::reducer::ValueReducer;
pub use crate::refiner::{RefinerStatistics, Restart, Tracker, ValueRefiner, ValueTracker};
pub use crate::state::ValueState;
pub use crate::transfer::ValueTransfer;

#[cfg(test)]
mod api_tests;
