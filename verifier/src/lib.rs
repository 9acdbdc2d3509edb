// SPDX-License-Identifier: Apache-2.0
//! Decides the checks of a program with the engines that a configuration selects.
//!
//! This is the verifier as a library.
//!
//! ```
//! use cpa_core::{CancelToken, Check, Verdict};
//! use verifier::{Config, Verifier};
//!
//! let text = "void reach_error(void); int __VERIFIER_nondet_int(void);
//!     int main(void) {
//!         int x = __VERIFIER_nondet_int();
//!         if (x == 7) reach_error();
//!         if (x > 5 && x < 3) reach_error();
//!     }";
//! let source = cfa::Source { name: "a.c".into(), text: text.into() };
//! let loaded = cfa_c::load_module(&[source], &Default::default())?;
//! let checks = Check::all(loaded.checked(), &cfa::Property::default_errors());
//!
//! let verifier = Verifier::new(Config::preset("default")?);
//! let result = verifier.verify(&loaded, &checks, &CancelToken::new())?;
//! assert!(matches!(result.checks[&checks[0].id].verdict(), Verdict::False(_)));
//! assert_eq!(result.checks[&checks[1].id].verdict(), &Verdict::True);
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```
//!
//! This is the one crate in which domains and algorithms meet. It prints nothing and writes no
//! files; an [`Observer`] receives progress, graphs and solver queries.
//!
//! | Module | Contents |
//! |---|---|
//! | [`config`] | typed options, presets, TOML files |
//! | [`schedule`], [`features`] | portfolio schedules; the program features that select stages |
//! | `run`, `search` | [`Verifier`]; groups of checks and their slices |
//! | `decisions` | the outcome of each check; proofs that hold only up to an unwinding bound |
//! | `blocked`, `paths`, `undefined` | dead code that only a failing check cuts off; what may follow a location, or a call of a function without a body |
//! | `unsequenced` | checks that an open one in another operand of their expression may hide |
//! | `opening` | the turns in which abstract interpretation proves most checks at once, and the searches between them |
//! | `campaign`, `attribution` | the turns of the search for test cases; the check that a failure of a test case belongs to |
//! | `induction` | the turn that proves a sequence of calls by induction |
//! | `threads` | the turns of the analyses of a program that starts threads |
//! | `inspection` | its self-check, and its states at a line |
//! | `invariants` | the loop invariants that a proof exports |
//! | `trials` | quick analyses for candidate invariants |
//! | `portfolio` | time slicing of stages, one thread each |
//! | [`engines`] | builds the engine that a configuration describes |
//! | [`domains`] | the registry of abstract domains for the CPA algorithm, CEGAR and BAM |
//! | `concretise` | reproduces counterexamples of slices and loop abstractions |
//! | [`resources`] | per-run accounting of CPU time; memory |

mod attribution;
mod blocked;
mod campaign;
mod concretise;
pub mod config;
mod decisions;
pub mod domains;
pub mod engines;
mod error;
pub mod features;
mod incremental;
mod induction;
mod inspection;
mod invariants;
mod observer;
mod obstacles;
mod opening;
mod paths;
mod portfolio;
pub mod resources;
mod results;
mod run;
pub mod schedule;
mod search;
mod task;
mod threads;
mod trials;
mod undefined;
mod unsequenced;
mod vacuity;

pub use algo_absint::{
    Alarm, CallStatus, Cause as AlarmCause, LineStates, Lines, Reachable, SelfCheck, Tested,
};
pub use campaign::{CampaignResults, Testing};
pub use cfa_interp::{Need, PossibleViolation};
pub use config::Config;
pub use cpa_memory::debug_info;
pub use error::Error;
pub use incremental::{IncrementalRun, Record};
pub use induction::InductionFailures;
pub use observer::{Activity, Observer, QueryLog, Work};
pub use results::{
    DeadCode, Outlook, SearchReport, StageReport, Verification, object_invariants, rankings,
};
pub use run::{Until, Verifier};
pub use task::Task;
pub use threads::shared_objects;
pub use undefined::checks_after_calls;
pub use vacuity::{Condition, Vacuity};
