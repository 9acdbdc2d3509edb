// SPDX-License-Identifier: Apache-2.0
//! Defines the framework in which domains and algorithms cooperate.
//!
//! Configurable program analysis (Beyer, Henzinger, Théoduloz, 2007): the interfaces of domains,
//! refiners and engines, and the CPA++ algorithm (Beyer, Dangl, Wendler, 2018).
//!
//! ```
//! # use std::sync::Arc;
//! use cpa_core::*;
//!
//! let text = "void f(void) {} int main(void) { f(); f(); }".into();
//! let source = cfa::Source { name: "a.c".into(), text };
//! let program = Arc::new(cfa_c::load(&[source], &Default::default())?);
//! let targets = program.targets(&cfa::Property::default_errors());
//! let mut composite = Composite::new(program.clone());
//! let location = composite.add(LocationCpa::new(program.clone(), targets));
//! let callstack = composite.add(CallstackCpa::new(program.clone()));
//! let mut exploration = Exploration::new(Box::new(Dfs::default()), Remerge::Prune);
//! let (cx, abort) = (&mut Cx::unlimited(), &mut cpa_algorithm::at_target);
//! assert_eq!(run(cx, &mut composite, &mut exploration, abort, None)?, Status::Finished);
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```
//!
//! | Module | Contents |
//! |---|---|
//! | `engine`, `facts`, `check` | the interface of engines and what they share; proof obligations |
//! | `verdict`, `invariants`, `statistics` | results |
//! | `cx` | budget, cancellation and progress |
//! | [`domain`] | abstract domains for any algorithm, their queries and products |
//! | `cpa`, `refine`, `reducer` | the interfaces of configurable analyses, refiners and BAM reducers |
//! | `composite`, `erased` | the product of domains chosen at run time |
//! | [`cpa_algorithm`] | CPA++, with a hook for forced covering |
//! | `exploration`, `arg`, `waitlist` | its resumable state |
//! | `aggregation` | edges of the graph that stand for many steps |
//! | `location`, `callstack`, `loopbound` | the control-flow domains |

mod active_loops;
mod aggregation;
mod arg;
mod callstack;
mod check;
mod composite;
mod cpa;
pub mod cpa_algorithm;
mod cx;
pub mod domain;
mod engine;
mod erased;
pub mod evaluator;
mod exploration;
mod facts;
pub mod interleaving;
mod invariants;
mod location;
mod loopbound;
mod reached;
mod reducer;
mod refine;
mod statistics;
mod verdict;
mod waitlist;

pub(crate) use crate::active_loops::active_loops;

pub use crate::arg::{Arg, ArgId, ArgPath};
pub use crate::callstack::{Callstack, CallstackCpa};
pub use crate::check::{Check, CheckId, CheckKind};
pub use crate::composite::{Composite, Precision, State};
pub use crate::cpa::{Adjusted, At, Cpa, Fingerprint, Merge, PartitionKey, Passage, Rank, Target};
pub use crate::cpa_algorithm::{Added, Status, run};
pub use crate::cx::{Budget, CancelToken, Convergence, Cx, Progress, Stop, Unlimited, Workers};
pub use crate::domain::Domain;
pub use crate::engine::Engine;
pub use crate::invariants::Invariants;
pub use crate::location::{LocationCpa, LocationState};
pub use crate::loopbound::{Counting, LoopBoundCpa, LoopCounters};
pub use crate::refine::{
    Counterexample, Cut, Forced, ForcedCovering, Refinement, Refiner, Rest, StallDetector,
    Strengthening,
};
pub use crate::statistics::{Metric, Statistics};
pub use crate::verdict::{Assurance, Outcome, Reason, Verdict};
pub use cfa::Step;
pub use erased::{
    AnyPrecision, AnyState, ComponentPrecision, ComponentState, DynPrecision, DynState, Handle,
};
pub use exploration::{Applied, Counters, Exploration, Remerge};
pub use facts::{Bound, Facts, LoopBounds};
pub use reducer::{PrecisionOf, Reducer, Reducers, Site, StateOf, Unfolding};
pub use waitlist::{Bfs, Blockwise, Dfs, ReversePostOrder, Unrolled, Waitlist};
