// SPDX-License-Identifier: Apache-2.0
//! Decides the checks of a program with the engines that a configuration selects.
//!
//! The crate `session` adds the reading of files and builds, and the report.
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
//! | [`schedule`], [`features`] | schedules; the program features that select stages |
//! | `verifier`, `run`, `course` | [`Verifier`]; the state that the stages of a run share; the course of a run |
//! | `scheduler`, `queue` | the trait of a stage, and the loop that gives turns to stages; their jobs, shares and cores |
//! | `stages` | the passes of abstract interpretation, the campaign with its head start, the induction, the search and the suggestions |
//! | `decisions` | the outcome of each check; proofs that hold only up to an unwinding bound |
//! | `blocked`, `paths`, `undefined` | dead code that only a failing check cuts off; what may follow a location, or a call of a function without a body |
//! | `unsequenced` | checks that an open one in another operand of their expression may hide |
//! | `incremental`, `effort`, `depth` | what a run takes over from an earlier one; how much work it then spends, also in a comparison; how the efforts of two runs are compared |
//! | `threads` | what is different for a program that starts threads |
//! | `inspection` | the self-check of abstract interpretation, and its states at a line |
//! | `invariants` | the loop invariants that a proof exports |
//! | [`trials`] | quick analyses that try out candidate invariants |
//! | [`engines`] | builds the engine that a configuration describes |
//! | [`domains`] | the registry of abstract domains for the CPA algorithm, CEGAR and BAM |
//! | `concretise` | reproduces counterexamples of slices and loop abstractions |
//! | [`resources`] | per-run accounting of CPU time; memory |

mod blocked;
mod concretise;
pub mod config;
mod course;
mod decisions;
mod depth;
pub mod domains;
mod effort;
pub mod engines;
mod error;
pub mod features;
mod incremental;
mod inspection;
mod invariants;
mod observer;
mod paths;
mod queue;
pub mod resources;
mod results;
mod run;
pub mod schedule;
mod scheduler;
mod stages;
mod task;
mod threads;
pub mod trials;
mod undefined;
mod unsequenced;
mod vacuity;
mod verifier;

pub use algo_absint::{
    Alarm, CallStatus, Cause as AlarmCause, LineStates, Lines, Reachable, Selection, SelfCheck,
    Tested,
};
pub use algo_bmc_sat::induction::Refutations;
pub use config::Config;
pub use depth::depths_of_proofs;
pub use error::Error;
pub use incremental::{Earlier, IncrementalRun, Limits, Precedent, Purpose, Record};
pub use observer::{Activity, Observer, QueryLog, Work};
pub use program_interp::{Need, PossibleViolation};
pub use results::{
    DeadCode, Outlook, SearchReport, StageReport, Verification, may_reach, missing_facts,
    object_invariants, rankings, reached_spans,
};
pub use stages::campaign::{CampaignResults, EarlyResults, HeadStart, Testing};
pub use stages::induction::InductionReport;
pub use task::Task;
pub use threads::shared_objects;
pub use undefined::checks_after_calls;
pub use vacuity::{Condition, Vacuity};
pub use verifier::{Until, Verifier};
