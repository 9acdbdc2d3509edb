// SPDX-License-Identifier: Apache-2.0
//! What code may read, write, allocate, free and call: a flow- and context-insensitive mod/ref
//! analysis (Banning, *An Efficient Way to Find the Side Effects of Procedure Calls and the Aliases
//! of Variables*, 1979). It accepts the operations of a module and those of a program.
//!
//! | Code | Type | Example of a question |
//! |---|---|---|
//! | one operation | [`OpEffect`] | Which bytes does it write? |
//! | some edges, such as a loop | [`Effects`] | Which variables and regions do they write? |
//! | a call, with all callees | [`ModRef`] | Which globals may `f()` change? |
//! | all functions at once | [`Bodies`] | Which of them may free memory, themselves or by a call? |
//!
//! The analysis follows no pointers. It describes memory by the regions that the points-to analysis
//! has given to the operations, and by the objects that they name.

mod bodies;
mod mod_ref;
mod operation;
mod sets;

pub use bodies::{Bodies, direct_callees};
pub use mod_ref::ModRef;
pub use operation::{Access, OpEffect, Size, read_variables};
pub use sets::{Effects, Objects, TrackedVariables};
