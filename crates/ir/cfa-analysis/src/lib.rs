// SPDX-License-Identifier: Apache-2.0
//! Computes facts about the structure of a whole program without changing it.
//!
//! The analyses accept a finished [`cfa::Program`] or the operations of a graph under construction.
//!
//! ```
//! let text = "int g; void set(void) { g = 1; } int main(void) { set(); return g; }".into();
//! let program = cfa_c::load(&[cfa::Source { name: "a.c".into(), text }], &Default::default())?;
//! let mod_ref = cfa_analysis::ModRef::new(&program);
//! let set = program.find_func("set").expect("it is defined");
//! assert_eq!(mod_ref.call_graph().callees(program.main), [set]);
//! assert!(mod_ref.of_calls([set]).writes.iter().any(|&var| &*program.var(var).name == "g"));
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```
//!
//! - [`CallGraph`]: callees, callers and recursion.
//! - [`effects`]: what operations, loops and calls may read, write, allocate, free and call.
//! - [`memory`]: points-to sets, regions, and dependence on the placement of objects.
//! - [`Interference`]: the storage that code outside the graph cannot change.
//! - [`stack_slots`]: the allocations on the stack that each end of a lifetime concerns.
//! - [`PendingValues`]: the values that keep objects reachable without a visible name.
//! - [`outline`]: names for the parts of a program that survive an edit.
//! - [`Blocks`]: the functions and loops that block-abstraction memoization summarises.

mod blocks;
mod call_graph;
mod effects;
mod interference;
pub mod memory;
pub mod outline;
mod pending_values;
mod stack_slots;
mod subexpressions;

pub use blocks::{Block, BlockKind, Blocks, Partitioning};
pub use call_graph::CallGraph;
pub use effects::{
    Access, Bodies, Effects, ModRef, Objects, OpEffect, Size, TrackedVariables, direct_callees,
    read_variables,
};
pub use interference::{
    Damage, Interference, copied_addresses, entry_points, starts_foreign_code, taken_functions,
};
pub use pending_values::PendingValues;
pub use stack_slots::{StackSlots, may_accumulate, slot_of};
pub use subexpressions::expressions_containing;
