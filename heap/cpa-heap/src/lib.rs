// SPDX-License-Identifier: Apache-2.0
//! Infers an invariant for each field of each class of objects.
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
//! let domain = cpa_heap::HeapDomain::of(&program.checked);
//! let mut analyser = Analyser::with_domain(domain);
//! analyser.refine(&cpa_core::Cx::unlimited(), PRECISE).expect("there is no limit");
//! let feasible = analyser.feasible(&program);
//! assert!(!program.targets(&property).iter().any(|&node| feasible.reaches(&program, node)));
//! # Ok::<(), cfa_c::LoadError>(())
//! ```
//!
//! `SOUNDNESS.md` says what a state means, and what each shortcut relies on. The integers of a state are
//! those of `linear-forms`; flags, points-to sets, templates and tags are those of `cpa-heap-values`. The
//! static properties of the module are in `cpa-heap-tables`, and the invariants in `cpa-heap-unknowns`.
//!
//! | Modules | Contents |
//! |---|---|
//! | `domain` | the domain value |
//! | `state` | states |
//! | `eval`, `conditions`, `wrapping` | machine arithmetic; comparisons; offsets that wrap around |
//! | `cells`, `commits`, `blocks`, `strings`, `sentinels`, `lifetimes` | loads and stores; how stores reach the invariants; copies and fills; the ends of strings and of tables; allocation and release |
//! | `variants` | tagged unions |
//! | `parts` | pools and arenas |
//! | `ownership` | the fields that hold the only pointers to their objects |
//! | `unpacking`, `cursors` | how states guess, assume and check the invariants between two fields |
//! | `checks`, `transfer`, `library` | alarms; edges; summaries of string functions |
//! | `concurrency` | threads, tasks and handlers |
//! | `join` | anti-unification |
//! | `keys`, `units` | the calls that share a unit; the entry and exit states of functions |
//! | `forks`, `saved` | the merge of copies of the fixpoint; its use for an edited program |
//! | `unanalysed`, `anonymous` | code that is not analysed; pointers about which nothing is known |
//! | `export` | states as text, and as conditions |
//! | `membership` | for the self-check: the meaning of states |

mod cells;
mod concurrency;
mod domain;
mod export;
mod fields;
mod forks;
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

pub use cpa_heap_tables::analyses_threads;
pub use cpa_heap_unknowns::threads::SharedObject;
pub use cpa_heap_values::layers::Layers;
pub use domain::HeapDomain;
pub use state::State;
