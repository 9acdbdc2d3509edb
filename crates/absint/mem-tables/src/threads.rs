// SPDX-License-Identifier: Apache-2.0
//! Which functions of a program with threads take locks, or start and join threads.

use std::collections::BTreeSet;

use cfa::threads::Primitive;
use cfa::{CheckedModule, Fault, FuncId, Mark, ObjectId};
use cfa_analysis::CallGraph;
use fixedbitset::FixedBitSet;

use crate::bit_set;

/// The functions of a kernel's model that follow a write which enables or masks a handler.
const CHANGES_OF_HANDLERS: [&str; 2] = ["__rtos_after_switch", "__rtos_update_locks"];

/// Whether `checked` starts threads, and has no function or loop contracts. A contract says nothing
/// about what other threads see meanwhile.
pub fn analyses_threads(checked: &CheckedModule) -> bool {
    checked.module.has_threads()
        && !checked.options.has_contracts
        && Mark::IterationStart.points(checked).next().is_none()
}

/// The static properties of a module that starts threads. Bit sets are indexed by function.
pub struct ThreadTables {
    /// Whether accesses are checked for data races.
    pub checks_races: bool,
    /// Whether the program joins or detaches any thread.
    pub has_joins: bool,
    /// The objects of which each thread has its own.
    pub thread_locals: BTreeSet<ObjectId>,
    /// The models that implement locks and the like, and so may write to the word of a lock.
    pub implements_lock: FixedBitSet,
    /// The functions that may call a primitive, directly or not.
    pub synchronises: FixedBitSet,
    /// The functions that may start, end, join or detach a thread, directly or not.
    pub manages_threads: FixedBitSet,
    /// The user's functions that call a function of the library or the kernel which creates a thread.
    pub starts_thread: FixedBitSet,
    /// The functions that may enable a handler beside tasks or set its priority, directly or not.
    pub configures_handlers: FixedBitSet,
}

impl ThreadTables {
    /// The tables of `checked`; `None` unless its threads are analysed.
    pub(crate) fn new(checked: &CheckedModule, calls: &CallGraph) -> Option<Self> {
        let module = &checked.module;
        if !analyses_threads(checked) {
            return None;
        }
        let callers_of = |primitives: &[Primitive]| {
            bit_set(calls.reaching(primitives.iter().filter_map(|&it| module.function_of(it))))
        };
        let is_synchronising = module.synchronising_functions();
        // The state of a kernel is data like any other.
        let implements_lock = (0..module.funcs.len())
            .filter(|&func| is_synchronising[func] && !module.is_kernel(FuncId::new(func)));
        // The user's functions that call a model whose name is accepted.
        let calling = |accepts: &dyn Fn(&str) -> bool| {
            let is_accepted =
                |&callee: &FuncId| module.is_model(callee) && accepts(&checked.func(callee).name);
            let own =
                (0..module.funcs.len()).map(FuncId::new).filter(|&func| !module.is_model(func));
            Vec::from_iter(own.filter(|&func| calls.callees(func).iter().any(is_accepted)))
        };
        let creating = calling(&|name| module.has_behaviour(name, cfa::Behaviour::CreatesThread));
        let configuring = calling(&|name| CHANGES_OF_HANDLERS.contains(&name));
        Some(Self {
            starts_thread: creating.into_iter().map(FuncId::index).collect(),
            configures_handlers: bit_set(calls.reaching(configuring)),
            checks_races: checked.options.faults.contains(&Fault::DataRace),
            has_joins: callers_of(&[Primitive::Join, Primitive::Detach])
                .contains(module.main.index()),
            thread_locals: module.thread_local_objects(),
            implements_lock: implements_lock.collect(),
            synchronises: callers_of(&Primitive::ALL.map(|(primitive, _)| primitive)),
            manages_threads: callers_of(&[
                Primitive::Spawn,
                Primitive::EndThread,
                Primitive::Join,
                Primitive::Detach,
            ]),
        })
    }
}
