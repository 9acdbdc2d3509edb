// SPDX-License-Identifier: Apache-2.0
//! Describes the objects of a module closely enough to decide its run-time checks.
//!
//! A pointer that is loaded from memory gets its objects, its offset, its nullness and its lifetime from
//! the invariant of its field, which all stores to that field extend. So this proves the access in `last`
//! for any list that `push` has built:
//!
//! ```
//! use std::sync::Arc;
//!
//! use algo_absint::{Analyser, PRECISE};
//! use cfa::{Category, Options, Property, Source};
//!
//! let text = "void *malloc(unsigned long); int more(void);
//!     struct node { struct node *next; char *name; } *head;
//!     void push(char *name) {
//!       struct node *node = malloc(sizeof *node);
//!       if (node) { node->next = head; node->name = name; head = node; }
//!     }
//!     int last(struct node *node) { while (node->next) node = node->next; return node->name[1]; }
//!     int main(void) { while (more()) push(more() ? \"yes\" : \"no\"); return head && last(head); }";
//! let property = Property::of(&Category::DEFAULT);
//! let options = Options { faults: property.faults.clone(), ..Options::default() };
//! let source = Source { name: "list.c".into(), text: text.into() };
//! let program = Arc::new(cfa_c::load(&[source], &options)?);
//!
//! let domain = cpa_memory::MemoryDomain::of(&program.checked);
//! let mut analyser = Analyser::with_domain(domain);
//! analyser.refine(&cpa_core::Cx::unlimited(), PRECISE).expect("there is no limit");
//! let feasible = analyser.feasible(&program);
//! assert!(!program.targets(&property).iter().any(|&node| feasible.reaches(&program, node)));
//! # Ok::<(), cfa_c::LoadError>(())
//! ```
//!
//! `SOUNDNESS.md` says what a state means, and what each shortcut relies on. The integers of a state are
//! those of `mem-numbers`; flags, points-to sets, templates and tags are those of `mem-values`. The
//! static properties of the module are in `mem-tables`, and the invariants in `mem-invariants`.
//!
//! The domain has a *core*, and *facts* that observe it, such as strings or ownership. Those are
//! listed in the module `facts`. [`Layers`] switches parts of the domain off for one run.
//!
//! | Core | Contents |
//! |---|---|
//! | `scalars` | numbers and pointers: the evaluator, conditions and the checks |
//! | `cells` | loads and stores; copies and fills |
//! | `fields` | the invariants of fields; lifetimes |
//!
//! | Other modules | Contents |
//! |---|---|
//! | `domain`, `state`, `transfer` | the domain value; states; edges |
//! | `modes` | the states of state machines, which are not joined |
//! | `join` | anti-unification |
//! | `keys`, `units` | the calls that share a unit; the entry and exit states of functions |
//! | `saved` | the use of a fixpoint for an edited program |
//! | `handlers`, `visibility` | signals and interrupts; what other code sees of a step |
//! | `unanalysed` | code that is not analysed |
//! | `export` | states as text, and as conditions |
//! | `membership` | for the self-check: the meaning of states |

mod cells;
mod domain;
mod export;
mod facts;
mod fields;
mod handlers;
mod join;
mod keys;
mod membership;
mod modes;
mod saved;
mod scalars;
mod state;
mod transfer;
mod unanalysed;
mod units;
mod visibility;

pub use domain::{MemoryDomain, analyses_threads};
pub use mem_invariants::Statement;
pub use mem_invariants::threads::SharedObject;
pub use mem_values::Layers;
pub use state::State;

/// A transfer of the memory domain, for each object and cell of the state.
const HEAP_STATE_COST: steps::Cost = steps::Cost::new(52);
/// A join of the memory domain, for each object and cell.
const HEAP_JOIN_COST: steps::Cost = steps::Cost::new(1_000);

/// An access, for each target of its pointer.
const TARGET_COST: steps::Cost = steps::Cost::new(30);
