// SPDX-License-Identifier: Apache-2.0
//! Computes the invariants of a whole program in any abstract domain.
//!
//! Abstract interpretation (Cousot and Cousot, 1977) of whole programs, which decides many checks at
//! once. It is an iterator with trace partitioning and function summaries for any domain that is
//! [`Interpretable`](cpa_core::domain::Interpretable). An [`Analyser`] runs passes of increasing
//! [`Precision`], and each only adds results.
//!
//! ```
//! use algo_absint::{Analyser, PRECISIONS};
//!
//! let text = "void *malloc(unsigned); unsigned short length(void);
//!     int main(void) { int n = length(), *a = malloc(n * sizeof *a); while (n--) a[n] = n; }";
//! let property = cfa::Property::of(&cfa::Category::DEFAULT);
//! let options = cfa::Options { faults: property.faults.clone(), ..Default::default() };
//! let loaded = cfa_c::load_module(&[cfa::Source { name: "a.c".into(), text: text.into() }], &options)?;
//! let mut analyser = Analyser::with_domain(cpa_memory::MemoryDomain::of(loaded.checked()));
//! analyser.refine(&cpa_core::Cx::unlimited(), PRECISIONS[0]).expect("there is no limit");
//! let (reachable, checks) = (analyser.reachable(), cpa_core::Check::all(loaded.checked(), &property));
//! assert!(checks.iter().flat_map(|check| &check.targets).all(|&target| !reachable.reaches(target)));
//! # Ok::<(), cfa_c::LoadError>(())
//! ```
//!
//! | Modules | Contents |
//! |---|---|
//! | `blocks`, `iterator` | control flow and liveness; trace partitioning and unrolling |
//! | `fixpoint`, `candidate` | loop invariants; when to join and when to widen |
//! | `calls`, `inlining` | how a call is analysed |
//! | `interrupts` | handlers and `longjmp` |
//! | `orders` | operands that a compiler may evaluate before those to their left |
//! | `units`, `solver` | the entry states and summaries of functions; their fixpoint |
//! | `modular`, `focus` | the pass without summaries; more precision where checks are open |
//! | `segments`, `saved` | what is kept for the next analysis of a unit, and for later runs |
//! | `precision`, `analyser`, `findings`, `reachable` | the passes; their results |
//! | `erased` | any domain as a trait object, so that the other modules are compiled only once |
//! | `missing_facts` | the facts that would close open checks, each confirmed by a trial |
//! | `lines` | the states at lines, in terms of the source |
//! | `self_check` | [`SelfCheck`], which tests each pass |
//! | `engine` | [`AbstractInterpreter`], the analysis as a stage of a portfolio |
//! | `skeleton`, `configurable`, `memoization` | [`ModuleCpa`], with which CPA++ or BAM takes the place of the iterator |

mod analyser;
mod blocks;
mod calls;
mod candidate;
mod configurable;
mod engine;
mod erased;
mod findings;
mod fixpoint;
mod focus;
mod inlining;
mod interrupts;
mod iterator;
mod lines;
mod memoization;
mod missing_facts;
mod modular;
mod orders;
mod precision;
mod rankings;
mod reachable;
mod saved;
mod segments;
mod self_check;
mod shapes;
mod short_loops;
mod skeleton;
mod solver;
mod threads;
mod units;

pub use analyser::Analyser;
pub use configurable::{ModuleCpa, ModuleState};
pub use cpa_core::domain::Cause;
pub use engine::{AbstractInterpreter, HeadStart, INVARIANT_PASS, PassResult, Wanted};
pub use findings::{Alarm, CallStatus, Visit};
pub use lines::{Described, LineStates, Lines, Reader, Reading, Selection};
pub use missing_facts::MissingFact;
pub use precision::{
    COARSE, Extent, FLOOR, INLINING, MODES, MODULAR, Nesting, OPEN_FUNCTIONS, PRECISE, PRECISIONS,
    Precision, SHORT_LOOPS,
};
pub use reachable::{Feasible, Reachable};
pub use saved::{FixpointStore, SavedFixpoint};
pub use self_check::{SelfCheck, Tested, spot_check};
