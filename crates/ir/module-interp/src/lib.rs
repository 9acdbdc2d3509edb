// SPDX-License-Identifier: Apache-2.0
//! Executes a module on its objects, without relying on any analysis.
//!
//! This interpreter knows no regions, points-to sets or shadow state, and shares no code with the
//! interpreter of programs in `program-interp`. So it can check the passes, and abstract interpretation.
//!
//! | Modules | Role |
//! |---|---|
//! | `machine`, `evaluation`, `stack`, `objects` | the interpreter |
//! | `confirmation` | [`confirm`] repeats the run of a counterexample |
//! | `execution`, `leaks`, `concretisation` | an [`Execution`] is compared with abstract states step by step |
//! | [`threads`], `open_inputs` | a stack for each thread; inputs that are chosen only as far as they matter |

mod concretisation;
mod confirmation;
mod evaluation;
mod execution;
mod leaks;
mod machine;
mod objects;
mod open_inputs;
mod stack;
pub mod threads;

pub use concretisation::{Concretisation, Mismatch, require};
pub use confirmation::{Rejection, confirm};
pub use execution::{Advance, Concrete, Creator, Execution, Instance, Pointing, RunInputs};
