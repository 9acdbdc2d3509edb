// SPDX-License-Identifier: Apache-2.0
//! Preemption by handlers, as a transformation into a sequential program.
//!
//! A *dispatcher* is a generated function that runs handlers any number of times unless they are
//! masked. It is called after each step that conflicts with a handler; all other steps commute with
//! the handlers (Schlich, Noll, Brauer and Brutschy, *Reduction of Interrupt Handler Executions for
//! Model Checking Embedded Software*, 2009).
//!
//! | Module | Role |
//! |---|---|
//! | `masks` | the state that keeps handlers from running |
//! | `contexts` | a copy of each function for each priority at which it runs; the dispatchers |
//! | `pointers` | the objects that no unknown pointer reaches; the targets of function pointers |
//! | `paths` | the edges that a handler may take, and those after which it may return |
//! | `footprints`, `conflicts` | what steps and handlers access; the steps that do not commute with a handler |
//! | `preemption` | the calls of the dispatchers; accesses that are not atomic |
//! | `priorities` | the priorities in the registers of a Cortex-M, and BASEPRI |
//! | `nesting` | handlers that may interrupt themselves |
//! | `jumps` | the steps whose effects outlast a `longjmp` out of a signal handler |
//! | `tasks` | the handlers as threads, if the program has a real-time kernel; it then has no dispatchers |
//! | `vectors` | vector tables |

mod conflicts;
pub(crate) mod contexts;
mod footprints;
mod jumps;
pub(crate) mod masks;
pub(crate) mod nesting;
mod paths;
mod pointers;
pub(crate) mod preemption;
pub(crate) mod priorities;
pub(crate) mod tasks;
pub(crate) mod vectors;

use std::collections::BTreeMap;

use cfa::firmware::{Firmware, Handler, ProcessorState};
use cfa::{FuncId, NodeId, ObjectId, VarId};
use rustc_hash::FxHashMap;

use self::contexts::Context;
use self::masks::Masks;
use self::nesting::Nesting;
use crate::devices::startup::Startup;

/// What the front end knows about handlers. Each variable that they may share with other code must
/// be an object, so that its accesses are loads and stores.
#[derive(Clone, Default)]
pub struct Interrupts {
    /// The interrupt handlers.
    pub handlers: Vec<(FuncId, Handler)>,
    /// The handlers that unmask interrupts before their bodies start.
    pub unmasks_at_entry: Vec<FuncId>,
    /// Whether the entry function runs right after a reset.
    pub(crate) is_reset: bool,
    /// Whether the program calls no function without a body, which might set a priority.
    pub(crate) has_all_code: bool,
    /// What the start-up code may do.
    pub startup: Startup,
    /// The vector tables.
    pub tables: Vec<ObjectId>,
    /// The functions in the vector tables, and in other objects that are declared with a section.
    pub vectors: Vec<FuncId>,
    /// The functions whose address the program may give to the hardware in some other way.
    pub installable: Vec<FuncId>,
    /// The model that runs the handler of the signal whose number it is given.
    pub signals: Option<FuncId>,
    /// The pointer of each indirect call, by the node at which its case for unknown code starts.
    pub called_pointers: BTreeMap<NodeId, cfa::ExprId>,
    /// The ghost variables for the parts of the processor's state that inline assembly accesses.
    pub state: BTreeMap<ProcessorState, VarId>,
    /// The addresses of members of packed structures, each with the alignment in bytes that the compiler knows of.
    pub packed: FxHashMap<cfa::ExprId, u64>,
    /// The first and last nodes of the atomic operations.
    pub atomic: Vec<[NodeId; 2]>,
}

/// The descriptions of the handler function `name`, one for each interrupt that it serves. The
/// user's declarations are used if there are any, otherwise the known vectors, and otherwise one
/// default description.
pub fn handlers_named(firmware: &Firmware, name: &str) -> Vec<Handler> {
    let named = |all: &[Handler]| Vec::from_iter(all.iter().filter(|it| it.name == name).cloned());
    let known =
        [named(&firmware.handlers), named(&firmware.vectors)].into_iter().find(|it| !it.is_empty());
    known.unwrap_or_else(|| vec![Handler { name: name.into(), ..Handler::default() }])
}

/// Which code may preempt which.
pub(crate) struct Preemption {
    pub(crate) masks: Masks,
    /// The program itself, and then the handlers in ascending order of urgency.
    pub(crate) contexts: Vec<Context>,
    /// How handlers interrupt themselves, if they may.
    pub(crate) nesting: Option<Nesting>,
    /// Whether a `longjmp` may leave a signal handler.
    pub(crate) is_left_by_jump: bool,
}
