// SPDX-License-Identifier: Apache-2.0
//! Tracks linear relations between the variables of a program.
//!
//! Relational numerical domains and the octagon CPA (Stieglmaier, *Octagon-Based Software
//! Verification with CPAchecker*, 2014, section 2.5 and chapters 3 and 4).
//!
//! ```
//! use cpa_octagon::{Octagon, Signed, domain::Domain};
//!
//! let mut octagon: Octagon = Octagon::top(2);
//! octagon.constrain(Signed::plus(0), Signed::minus(1), 3); // x - y <= 3
//! octagon.at_most(1, 4); // y <= 4
//! assert_eq!(octagon.bounds(0).upper(), Some(7));
//! ```
//!
//! | Modules | Contents |
//! |---|---|
//! | `octagon`, `bound` | difference-bound matrices: closure, join, widening |
//! | [`domain`] | one interface to boxes, octagons, affine equalities and polyhedra |
//! | `linear`, `linearisation` | expressions as linear forms |
//! | `state`, `constants`, `floats`, `transfer` | states over program variables; the transfer relation |
//! | `cpa`, `refiner`, `reducer` | the CPA and its operators for CEGAR and BAM |
//! | `interpretation` | [`OctagonDomain`], for the iterator of `algo-absint` |

mod bound;
mod constants;
mod cpa;
pub mod domain;
mod floats;
mod interpretation;
mod linear;
mod linearisation;
mod octagon;
mod reducer;
mod refiner;
mod state;
mod transfer;

pub use crate::bound::Bound;
pub use crate::cpa::{MergeKind, OctagonCpa, OctagonOptions};
pub use crate::interpretation::OctagonDomain;
pub use crate::linear::Linear;
pub use crate::octagon::{Octagon, Signed};
pub use crate::reducer::OctagonReducer;
pub use crate::refiner::OctagonRefiner;
pub use crate::state::{OctagonState, Thresholds};
pub use crate::transfer::{Tracked, Transfer};
