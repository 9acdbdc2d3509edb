// SPDX-License-Identifier: Apache-2.0
//! Makes all behaviour explicit that the front end leaves implicit in a module.
//!
//! ```
//! // The front end builds a module and calls `Lowered::load`.
//! let text = "int table[4]; int main(void) { return table[2]; }".into();
//! let loaded = cfa_c::load_module(&[cfa::Source { name: "a.c".into(), text }], &Default::default())?;
//! assert!(loaded.built_program().is_none());
//! let (before, program) = (&loaded.checked().module, loaded.program());
//! assert!(before.exprs.ids().any(|id| before.exprs.as_address(id).is_some()));
//! assert!(program.exprs.ids().all(|id| program.exprs.as_address(id).is_none()));
//! # Ok::<(), cfa_c::LoadError>(())
//! ```
//!
//! `pipeline/passes.rs` lists the passes in their order, each with what it needs and gives.

mod annotations;
mod arguments;
mod assertions;
mod byte_order;
mod callbacks;
mod copies;
mod definite_assignment;
mod endless_cycles;
mod executable;
mod firmware;
mod first_page;
mod floats;
mod frames;
mod fuzz_input;
mod havoc;
mod installed;
pub mod iteration;
mod lifetimes;
mod linker_symbols;
mod literals;
mod loaded;
mod long_jumps;
mod lowered;
mod orders;
mod outline;
mod overflows;
mod pipeline;
mod placement;
mod poisoning;
mod regions;
mod sections;
mod stubs;
mod survey;
mod tail_recursion;
mod threads;
mod unknown_callees;
mod unmapping;
mod variants;

use cfa::{Check, ExprId, ObjectOp, Op};

pub use annotations::Annotations;
pub use assertions::Failure;
pub use callbacks::{AssumedCall, Callbacks, Effects, OpaqueCall};
pub use cfa::Sites;
pub use cfa_analysis::memory::{Assumption, Escape, NeedsExternalsInMemory};
pub use cfa_flatten::shadow::{Local, Scopes};
pub use cfa_termination::{Measure, Term};
pub use executable::{Executable, Export, LinkedSymbols, Observed, ObservedStack, Storage, World};
pub use frames::{BitField, Frame, FrameKind, FrameState, FrameTest, Frames, Permit};
pub use installed::{InstalledAddresses, InstalledSymbols, Passing, Prototype};
pub use linker_symbols::describe_undefined;
pub use literals::{Literal, OVERLAP_OF_LITERALS};
pub use loaded::Loaded;
pub use long_jumps::{JumpCall, LongJumps};
pub use lowered::Lowered;
pub use orders::{Operand, Sequencing, UNSPECIFIED_ORDER, Unsequenced, checks_orders, is_shared};
pub use pipeline::Dump;
pub use regions::ArgumentVector;
pub use sections::Linker;
pub use stubs::{Stub, StubArgument};
pub use threads::BitFieldAccess;

/// Replaces each expression of an operation by its entry in `images`, which is indexed by
/// expression.
fn substitute(op: &mut Op, images: &[ExprId]) {
    op.operands_mut().into_iter().for_each(|expr| *expr = images[expr.index()]);
    if let Op::Object(op) = op
        && let ObjectOp::Check(Check::Guard { operands, .. }) = &mut **op
    {
        operands.exprs_mut().into_iter().for_each(|expr| *expr = images[expr.index()]);
    }
}
