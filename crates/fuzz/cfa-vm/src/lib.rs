// SPDX-License-Identifier: Apache-2.0
//! Executes a module for execution as bytecode, with all its checks.
//!
//! ```
//! use cfa_vm::{Code, Library, LibraryFunction, Machine, Stop};
//!
//! /// A library without functions.
//! struct Freestanding;
//!
//! impl Library for Freestanding {
//!     fn call(&mut self, _: &mut Machine, _: LibraryFunction, _: &[u64]) -> Result<u64, Stop> {
//!         unreachable!("the program imports nothing")
//!     }
//! }
//!
//! let text = "int squares[4] = {0, 1, 4, 9};
//!     int square(int x) { return squares[x]; }
//!     int main(void) { return square(1); }";
//! let executable = cfa_c::load_executable(text, |_| false)?;
//! let square = executable.symbols.definitions["square"];
//! let mut machine = Machine::new(Code::new(executable.into(), &|_, _| false).into());
//! machine.initialise(&mut Freestanding).unwrap();
//! assert_eq!(machine.call(&mut Freestanding, square, &[3]), Ok(9));
//!
//! assert_eq!(machine.call(&mut Freestanding, square, &[4]), Err(Stop::Failed));
//! assert_eq!(machine.failures()[0].detail, "index 4 is outside an array of 4 elements");
//! # Ok::<(), cfa_c::LoadError>(())
//! ```
//!
//! | Modules | Contents |
//! |---|---|
//! | `instruction`, `code` | the bytecode of a register machine, and its basic blocks |
//! | `compile` | from control-flow automata to bytecode |
//! | `memory`, `layout` | objects, addresses that name them, and checkpoints; the memory of installed libraries |
//! | `machine`, `interpreter` | the stack and its size, calls, long jumps, breakpoints, watched calls and processes; the loop over instructions |
//! | `threads` | threads, their primitives and their schedule |
//! | `failure`, `explanation` | why an execution stops; what the user is told about a failed check |
//! | `observer` | the analyses that watch an execution: their interface, initialisation, leaks, races, repeated states |

mod code;
mod compile;
mod explanation;
mod failure;
mod instruction;
mod interpreter;
mod layout;
mod machine;
mod memory;
mod observer;
mod operators;
mod threads;

pub use code::{Block, Code, LibraryFunction};
pub use failure::{Failure, FailureKind, Resource, Stop};
pub use instruction::{
    Arguments, Binary, Counter, Global, Instruction, Interval, Pc, Place, Register, Relation, Width,
};
pub use machine::{Checkpoint, ImageId, Library, Machine, POLL_INTERVAL, Position};
pub use memory::{
    Address, Contents, ForeignOwner, ForeignPiece, InvalidAccess, Kind, Memory, Protection,
};
pub use observer::{
    Alarm, Event, Initialisation, InputId, MemoryEvent, Observer, Occasion, Races, SharedObserver,
    Step, Uses,
};
pub use threads::{Channel, ThreadEvent, ThreadId, Turn, TurnEnd, endless_wait};
