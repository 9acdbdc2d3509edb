// SPDX-License-Identifier: Apache-2.0
//! Makes the hardware of a microcontroller a part of a module.
//!
//! The pipeline of `cfa-passes` is the [`Host`]. It calls [`Hardware::add`],
//! [`Hardware::redirect_accesses`] and [`Hardware::interleave`], in this order. Signal handlers are
//! treated like interrupt handlers.
//!
//! | Module | Contents |
//! |---|---|
//! | `hardware` | the three steps |
//! | `host` | the interface to the pipeline |
//! | `devices` | registers, and the memory that devices may write |
//! | `handlers` | preemption by handlers in a sequential program |
//! | `tasks` | handlers as threads, beside the tasks of a real-time kernel |

mod devices;
mod handlers;
mod hardware;
mod host;
mod tasks;

use cfa::{Builder, Construct, ExprId, Module, Op};
use rustc_hash::FxHashSet;

pub use devices::program_memory::ProgramMemory;
pub use devices::startup::Startup;
pub use handlers::contexts::Renaming;
pub use handlers::{Interrupts, handlers_named};
pub use hardware::Hardware;
pub use host::{Host, Jumps, Software};

/// What the front end knows about a module's use of hardware.
#[derive(Clone, Default)]
pub struct Annotations {
    /// The handlers, and what masks them.
    pub interrupts: Interrupts,
    /// The integers that are converted to pointers.
    pub converted: FxHashSet<ExprId>,
    /// The addresses of the volatile lvalues and the operands of assembly, if there is device memory.
    pub volatile: FxHashSet<ExprId>,
    /// What lies in the program memory of an AVR.
    pub program_memory: ProgramMemory,
}

/// Makes every execution begin with an asynchronous unsupported construct. It is
/// reported at `span`.
fn refuse(module: &mut Module, what: &str, span: cfa::Span) {
    let construct = Construct::asynchronous(what);
    let at = module.graph.edges.len();
    Builder::at_startup(module, vec![Op::Unsupported { construct }]);
    module.graph.edges[at].span = span;
}
