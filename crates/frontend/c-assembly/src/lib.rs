// SPDX-License-Identifier: Apache-2.0
//! Gives GNU inline assembly a meaning.
//!
//! A template is translated instruction by instruction, as far as a table knows them:
//!
//! ```c
//! asm("mrs %0, basepri; mov %1, #0xa0; msr basepri, %1" : "=r"(old), "=r"(level));  // old = BASEPRI; BASEPRI = 0xa0;
//! ```
//!
//! Any other instruction makes the registers that it names unknown. Its effect on memory is then
//! over-approximated by the constraints and clobbers, unless the template may do more than those declare.
//!
//! ```
//! use c_assembly::Template;
//!
//! let template = Template::new("1: ldr %0, [%1, #4] @ the status", cfa::Architecture::Arm);
//! assert!(!template.is_barrier() && !template.stores());
//! ```
//!
//! | Module | Contents |
//! |---|---|
//! | `statement` | the operands, and the effects that the constraints and clobbers allow |
//! | `template` | statements, and what their mnemonics say about undeclared effects |
//! | `function` | the other statements of the same function |
//! | `tail_call` | the call of a C function that ends a template |
//! | `instructions` | the table |
//! | `translation` | the code for the instructions of the table |
//! | `processor` | the code for special registers |
//! | `x86` | the instructions that run in the concrete world |

mod function;
mod instructions;
mod processor;
mod statement;
mod tail_call;
mod template;
mod translation;
mod x86;

use c_expand::{Emitter, Val};
use c_sema::types::Type;
use c_syntax::ast::ExprRef;
use cfa::firmware::ProcessorState;
use cfa::{ExprId, HavocOrigin, IntTy, NodeId, VarId};

pub use crate::function::Function;
pub use crate::statement::lower;
pub use crate::template::Template;

/// The type of the variable for a [`ProcessorState`].
pub const STATE_TYPE: IntTy = IntTy { bits: 8, signed: false };

/// An lvalue that has been evaluated.
pub trait Lvalue {
    /// The type of the lvalue.
    fn ty(&self) -> &Type;
    /// The address of the lvalue, if it is in memory.
    fn address(&self) -> Option<ExprId>;
    /// Whether the lvalue is a bit-field.
    fn is_bit_field(&self) -> bool;
}

/// The services of the C front end that are needed to lower one inline assembly statement.
pub trait Host: Emitter + Sized {
    /// The host's representation of an evaluated lvalue.
    type Lvalue: Lvalue;

    /// Evaluates the lvalue of an output operand. The address is fixed here, so that writing
    /// another output does not change it.
    fn output(&mut self, at: ExprRef) -> Self::Lvalue;
    /// Evaluates an expression as an lvalue, if it is one.
    fn lvalue(&mut self, at: ExprRef) -> Option<Self::Lvalue>;
    /// Evaluates an expression.
    fn value(&mut self, at: ExprRef) -> Val;
    /// Reads an lvalue.
    fn rvalue(&mut self, lvalue: &Self::Lvalue) -> Val;
    /// Converts and stores a scalar.
    fn write(&mut self, lvalue: &Self::Lvalue, value: Val);
    /// Assigns an arbitrary value with the given `origin` to `lvalue`.
    fn overwrite(&mut self, lvalue: &Self::Lvalue, origin: HavocOrigin);
    /// Havocs the memory that is reachable through the pointers in `values`.
    fn clobber_reachable(&mut self, values: &[Val]);
    /// Emits the termination of the verified program, for an instruction that traps.
    fn end_process(&mut self);
    /// The current function.
    fn function(&self) -> Function;
    /// The values of the current function's parameters, up to the first that is neither an integer
    /// nor a pointer.
    fn scalar_arguments(&mut self) -> Vec<Val>;
    /// Returns from a naked function, with the value of the register for its result if that is known.
    fn return_from_naked(&mut self, result: Option<Val>);

    /// Calls a function of the program with unmodelled arguments.
    fn call_with_any_arguments(&mut self, name: &str);
    /// Whether a name is that of an object or a function of the program, or of a function that does not return.
    fn is_symbol(&self, name: &str) -> bool;
    /// Whether `name` is the name of a function.
    fn is_function(&self, name: &str) -> bool;
    /// Whether a handler or a thread may interrupt the program.
    fn is_preemptible(&self) -> bool;
    /// Whether the program has threads.
    fn has_threads(&self) -> bool;

    /// The variable for a part of the processor's state; `None` if nothing depends on that.
    fn state(&mut self, state: ProcessorState) -> Option<VarId>;
    /// Continues at a new node that has no other edges, and returns that node as the `begin` for
    /// `end_uninterrupted`.
    fn mark(&mut self) -> NodeId;
    /// Records that no interrupt handler runs between `begin`, a result of `mark`, and the current
    /// node.
    fn end_uninterrupted(&mut self, begin: NodeId);
    /// Records that a variable is loaded from program memory, and not from data memory.
    fn note_flash_load(&mut self, var: VarId);
}
