// SPDX-License-Identifier: Apache-2.0
//! Replays inputs on a program, edge by edge.
//!
//! It confirms the counterexamples of solvers and of the campaign, and gives them their paths.
//!
//! ```
//! let text = "int main(void) { int i = 0; while (i < 9) i++; ERROR: return i; }".into();
//! let program = cfa_c::load(&[cfa::Source { name: "a.c".into(), text }], &Default::default())?;
//! let targets = program.targets(&cfa::Property::default_errors());
//! # use program_interp::*;
//! let mut interpreter = Interpreter::new(&program, &Setup::new(&targets, Storage::Poison), 1 << 20);
//! assert!(matches!(interpreter.run(&program, &mut NoInputs, 100), Some(End::Target(_))));
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```
//!
//! Undefined behaviour ends a run, except that signed arithmetic wraps around and uninitialised
//! reads follow [`Storage`]. Every memory access is checked; a local object at a fixed address is
//! live while its function is active. Pointers have no provenance, so an overflow into another
//! object is detected only if one access spans both or the base address is a constant.
//!
//! - Execution: `interpreter`, `evaluation`, `memory` and its `contents`, `leaks`, and the `acceleration` of
//!   affine loops, without which a counterexample of billions of steps could not be replayed.
//! - Validation: `playback`, `replay`, and the `dependence` of a run on unmodelled values.

mod acceleration;
mod contents;
mod dependence;
mod evaluation;
mod interpreter;
mod leaks;
mod memory;
mod playback;
mod replay;

use std::collections::BTreeSet;

use cfa::eval::Undefined;
use cfa::ir::IntTy;
use cfa::{EdgeId, NodeId, VarId};
use thiserror::Error;

pub use dependence::{Dependence, Need, PossibleViolation};
pub use interpreter::Interpreter;
pub use memory::AccessError;
pub use playback::counterexample;
pub use replay::{ReplayError, replay};

/// The semantics of uninitialised variables and memory.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Storage {
    /// Uninitialised variables and memory are inputs: a variable at its declaration, a byte at its
    /// first read.
    Inputs,
    /// Uninitialised values may be copied, but any other use ends the run with [`End::NeedsValue`].
    Poison,
}

/// The sign of a processor's default NaN.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum NanSign {
    /// The sign bit of the default NaN is clear, as on ARM and RISC-V.
    Positive,
    /// The sign bit of the default NaN is set, as on x86.
    Negative,
}

/// The options of an [`Interpreter`].
#[derive(Clone, Copy, Debug)]
pub struct Setup<'a> {
    /// Locations that end the run with [`End::Target`].
    pub targets: &'a BTreeSet<NodeId>,
    /// The semantics of uninitialised storage.
    pub storage: Storage,
    /// The sign of NaN results whose bits are observed; with `None` these bits are poison.
    pub nans: Option<NanSign>,
    /// Whether the values of [`cfa::HavocOrigin::Unmodelled`] are inputs. Otherwise they are poison.
    pub chooses_unmodelled: bool,
    /// Whether to record steps.
    pub steps: bool,
    /// Locations where every visit consumes fuel, so that a run can pause there.
    pub pauses: &'a BTreeSet<NodeId>,
}

impl<'a> Setup<'a> {
    /// Options without recording and pauses.
    pub fn new(targets: &'a BTreeSet<NodeId>, storage: Storage) -> Self {
        const NOWHERE: &BTreeSet<NodeId> = &BTreeSet::new();
        Self {
            targets,
            storage,
            nans: None,
            chooses_unmodelled: false,
            steps: false,
            pauses: NOWHERE,
        }
    }
}

/// Whether an edge reads a value that is an input only with [`Setup::chooses_unmodelled`].
pub fn is_unmodelled(program: &cfa::Program, edge: EdgeId) -> bool {
    matches!(
        program.edge(edge).op,
        cfa::Op::Havoc { origin: cfa::HavocOrigin::Unmodelled { .. }, .. }
    )
}

/// The point of a run at which an input is requested.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct InputRequest {
    /// The edge that is taken.
    pub edge: EdgeId,
    /// The number of the step from 0.
    pub step: u64,
}

/// The source of a run's nondeterministic values. If `value` or `byte` returns `None`, the run ends
/// with [`End::NeedsInput`].
pub trait Inputs {
    /// The value for a havoc edge; it is wrapped into the type of the variable.
    fn value(&mut self, request: InputRequest, ty: IntTy) -> Option<i128>;

    /// The value of an uninitialised byte.
    fn byte(&mut self, request: InputRequest, addr: u64) -> Option<u8>;

    /// The address of an allocation. By default objects are placed from
    /// [`cfa::Program::heap_start`] on, 16-byte aligned and at least 16 bytes apart.
    fn address(&mut self, _request: InputRequest, _size: u64) -> Option<u64> {
        None
    }

    /// Called after each allocation with the address of the new object.
    fn allocated(&mut self, _request: InputRequest, _address: u64) {}

    /// The next character of an `argv` string, 0 at its end. `None` leaves `argv` uninitialised.
    fn character(&mut self, _request: InputRequest) -> Option<u8> {
        None
    }

    /// Whether to take this edge of a nondeterministic branch. Only hand-built CFAs have these.
    fn takes(&mut self, _request: InputRequest) -> bool {
        false
    }
}

/// No inputs: the first request ends the run.
#[derive(Clone, Copy, Default, Debug)]
pub struct NoInputs;

impl Inputs for NoInputs {
    fn value(&mut self, _request: InputRequest, _ty: IntTy) -> Option<i128> {
        None
    }
    fn byte(&mut self, _request: InputRequest, _addr: u64) -> Option<u8> {
        None
    }
}

/// How a run ends.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum End {
    /// A target is reached.
    Target(NodeId),
    /// `main` returns.
    Returned,
    /// No edge leaves the location: `abort`, `exit`, an assumption that does not hold.
    Halted(NodeId),
    /// The run does not terminate.
    Diverges,
    /// The edge asks for an input, and there is none.
    NeedsInput(EdgeId),
    /// The edge uses a poisoned variable or poisoned memory.
    NeedsValue(EdgeId, Option<VarId>),
    /// The operation of the edge is undefined.
    Undefined(EdgeId, Fault),
    /// The operation of the edge is not supported.
    Unsupported(EdgeId),
    /// The edge exceeds the memory or stack limit.
    Exhausted(EdgeId, &'static str),
}

/// Why an operation is undefined.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Error)]
pub enum Fault {
    /// Evaluating an expression is undefined, as for a division by zero.
    #[error(transparent)]
    Value(#[from] Undefined),
    /// An access to memory is not allowed.
    #[error(transparent)]
    Access(#[from] AccessError),
}
