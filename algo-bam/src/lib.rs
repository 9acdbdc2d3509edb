// SPDX-License-Identifier: Apache-2.0
//! Reuses the analysis of a block wherever the block is entered in the same abstract state.
//!
//! Block-abstraction memoization (BAM; Wonisch, Wehrheim, 2012) with in-place and copy-on-write
//! refinement (Beyer, Friedberger, 2018; section numbers in this crate refer to that paper).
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
//! # struct NoRefiner;
//! # impl Refiner for NoRefiner {
//! #     fn name(&self) -> &'static str { "none" }
//! #     fn refine(&mut self, _: &mut Cx, _: &Arg, _: ArgId) -> Result<Refinement, Stop> {
//! #         Ok(Refinement::Inconclusive)
//! #     }
//! # }
//! let reducers = Reducers::new(location, callstack, &program);
//! let blocks = cfa_analysis::Blocks::find(&program, Default::default()).into();
//! let parts = algo_bam::Parts { composite, reducers, blocks, refiner: Box::new(NoRefiner) };
//! let mut bam = algo_bam::Bam::new(parts, algo_bam::Settings {
//!     waitlist: Box::new(|| Box::new(Dfs::default())),
//!     remerge: Remerge::Prune,
//!     strategy: algo_bam::RefinementMode::CopyOnWrite,
//! })?;
//! assert_eq!(bam.run(&mut Cx::unlimited()).verdict(), &Verdict::True);
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```
//!
//! Any composite whose components have reducers can run inside the blocks. Recursion is handled by
//! a fixpoint over summaries (Reps, Horwitz, Sagiv, 1995). Forced covering and IMPACT refinement
//! are not supported.
//!
//! | Module | Contents |
//! |---|---|
//! | `bam` | the refinement loop |
//! | `block_graph`, `cache` | the ARG of a block for one entry state; the cache of these |
//! | `explore` | nested exploration and the application of summaries |
//! | `flatten` | inlines block graphs into one path for the refiner |
//! | `copy_on_write` | applies a refinement to copies, or in place |
//! | `proof` | checks a proof for completeness and exports it as one ARG |

mod bam;
mod block_graph;
mod cache;
mod copy_on_write;
mod explore;
mod flatten;
mod proof;

pub use bam::{Bam, Counters, Parts, Settings};
pub use block_graph::{BlockGraph, BlockUse, ExitLink, GraphId};
pub use cache::{Cache, CacheCounters};
pub use copy_on_write::RefinementMode;
pub use proof::Proof;
