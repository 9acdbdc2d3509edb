// SPDX-License-Identifier: Apache-2.0
//! An abstract domain that infers an invariant for each field of each class of objects.
//!
//! A pointer that is loaded from memory gets its objects, its offset, its nullness and its lifetime from
//! the invariant of its field, which all stores to that field extend. So this proves the access in `last`
//! for any list that `push` has built:
//!
//! ```
//! use std::sync::Arc;
//!
//! use algo_absint::{Analyser, UNITS};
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
//! let domain = cpa_heap::HeapDomain::of(&program).expect("accesses are checked");
//! let mut analyser = Analyser::with_domain(&program, domain);
//! analyser.refine(&cpa_core::Cx::unlimited(), UNITS).expect("there is no limit");
//! let feasible = analyser.feasible();
//! assert!(!program.targets(&property).iter().any(|&node| feasible.reaches(&program, node)));
//! # Ok::<(), cfa_c::LoadError>(())
//! ```
//!
//! `SOUNDNESS.md` says what a state means, and what each shortcut relies on.
//!
//! | Modules | Contents |
//! |---|---|
//! | `domain`, `tables` | the domain value; static properties of the module |
//! | `targets`, `hull`, `heap` | classes, places and points-to sets; sets of values; the invariants of all fields |
//! | `schedule`, `exposure` | which units depend on which unknowns; the objects that numbers may point to |
//! | `flags` | what is flow-sensitive about a field: null, dangling, unterminated |
//! | `form`, `numbers`, `state` | linear forms; their bounds; states |
//! | `eval`, `conditions` | machine arithmetic and comparisons |
//! | `cells`, `blocks`, `strings`, `sentinels`, `lifetimes` | loads and stores; copies and fills; the ends of strings and of tables; allocation and release |
//! | `relations`, `unpacking`, `description` | invariants between two fields; how states guess, assume and check them; their text |
//! | `checks`, `transfer` | alarms; edges |
//! | `join`, `generalisation` | anti-unification and its constraints |
//! | `units`, `entries` | the entry and exit states of functions; the flags at their entries |
//! | `membership` | for the self-check: the meaning of states |

mod blocks;
mod cells;
mod checks;
mod conditions;
mod description;
mod domain;
mod entries;
mod eval;
mod exposure;
mod flags;
mod form;
mod generalisation;
mod heap;
mod hull;
mod join;
mod lifetimes;
mod membership;
mod numbers;
mod relations;
mod schedule;
mod sentinels;
mod state;
mod strings;
mod tables;
mod targets;
mod transfer;
mod units;
mod unpacking;

pub use domain::HeapDomain;
pub use state::State;
