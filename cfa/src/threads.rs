// SPDX-License-Identifier: Apache-2.0
//! How a module expresses threads.
//!
//! The library's models of mutexes, conditions and the like are C code over a few [`Primitive`]
//! functions. The body of a primitive says what it does as long as there is one thread, so an analysis
//! that knows nothing of threads is right up to the first [`Construct::Spawn`]. One that does know them
//! gives a call the meaning that is stated here.
//!
//! Each access that another thread may see follows a guard of [`Fault::DataRace`]
//! whose operand is a [`SharedAccess`]. The condition of that guard is always false: a race is no
//! property of one thread's state.

use std::collections::BTreeSet;

use crate::{
    Category, Construct, ExprId, Fault, FuncId, FunctionRole, HavocOrigin, Module, ObjectId, Op,
    Role, Scope, VarId,
};

/// The functions of SV-COMP that begin and end an atomic section.
pub const COMPETITION_SECTION: [&str; 2] = ["__VERIFIER_atomic_begin", "__VERIFIER_atomic_end"];

/// An operation on threads. Each variant gives the function of `models/threads.c` with its parameters.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Primitive {
    /// `__thread_next_number()` returns the number that the next new thread gets. The first thread has 1.
    NextThread,
    /// `__thread_spawn(..)` starts a thread, which calls [`Self::ThreadBody`] with the same arguments.
    Spawn,
    /// `__thread_body(start, c11_start, argument, number)` is all that a new thread does.
    ThreadBody,
    /// `__thread_end(result)` ends the calling thread.
    EndThread,
    /// `__thread_join(identifier)` waits for the end of a thread, and returns its result. It violates a precondition
    /// if the thread has been joined or detached.
    Join,
    /// `__thread_detach(identifier)` says that no thread will join the identified thread. The call
    /// violates a precondition if that thread has been joined or detached.
    Detach,
    /// `__thread_identifier(number)` returns the `pthread_t` of a thread.
    Identifier,
    /// `__thread_yield()` lets other threads go first.
    Yield,
    /// `__thread_await(word, mask)` waits until `*word & mask` is 0. It is an atomic access to the word.
    Await,
    /// `__thread_await_lock(lock, mask)` waits until `*lock & mask` is 0, for a lock that other
    /// threads may hold.
    AwaitLock,
    /// `__thread_await_turn(lock, mask)` waits until `*lock & mask` is 0, for a lock that stands
    /// for a mask of interrupts. Such a wait is not a deadlock, and does not let a thread of lower
    /// priority run.
    AwaitTurn,
    /// `__thread_lock(lock, is_shared)` notes that the thread has taken a lock. It synchronises with the earlier
    /// calls of `__thread_unlock`, unless both are shared.
    Lock,
    /// `__thread_unlock(lock, is_shared)` notes that the thread releases the lock.
    Unlock,
    /// `__thread_acquire(object)` synchronises with the earlier calls of `__thread_release` for that address.
    Acquire,
    /// `__thread_release(object)` synchronises with the later calls of `__thread_acquire` for that
    /// address.
    Release,
    /// `__thread_sleep(queue, is_timed)` waits for `__thread_wake`. A timed wait may end without that.
    Sleep,
    /// `__thread_block(queue, ticks)` waits for `__thread_wake` in a task, which may sleep for ever
    /// without a deadlock. The wait is timed unless `ticks` is 0. A counterexample keeps the order
    /// of the deadlines, where `ticks` is positive.
    Block,
    /// `__thread_prioritise(number, priority)` names the `int` that holds the [`Priority`] of a thread, which may be the next
    /// new one.
    Prioritise,
    /// `__thread_wake(queue, which)` wakes one sleeping thread, counted from 0, or all if `which` is negative. A
    /// number that is too great stands for the last one.
    Wake,
    /// `__thread_begin_atomic(object, order, failure_order)` starts an indivisible operation, in which the accesses
    /// to the object are atomic. The second [`MemoryOrder`] applies if it does not write.
    BeginAtomic,
    /// `__thread_end_atomic()` ends the indivisible operation that `__thread_begin_atomic` has
    /// started.
    EndAtomic,
    /// `__thread_fence(order)` is `atomic_thread_fence`.
    Fence,
    /// `__thread_begin_section()` starts an atomic section of SV-COMP, in which no other thread runs.
    BeginSection,
    /// `__thread_end_section()` ends an atomic section of SV-COMP.
    EndSection,
}

impl Primitive {
    /// All primitives, with the names of their functions.
    pub const ALL: [(Self, &str); 24] = [
        (Self::NextThread, "__thread_next_number"),
        (Self::Spawn, "__thread_spawn"),
        (Self::ThreadBody, "__thread_body"),
        (Self::EndThread, "__thread_end"),
        (Self::Join, "__thread_join"),
        (Self::Detach, "__thread_detach"),
        (Self::Identifier, "__thread_identifier"),
        (Self::Yield, "__thread_yield"),
        (Self::Await, "__thread_await"),
        (Self::AwaitLock, "__thread_await_lock"),
        (Self::AwaitTurn, "__thread_await_turn"),
        (Self::Lock, "__thread_lock"),
        (Self::Unlock, "__thread_unlock"),
        (Self::Acquire, "__thread_acquire"),
        (Self::Release, "__thread_release"),
        (Self::Sleep, "__thread_sleep"),
        (Self::Block, "__thread_block"),
        (Self::Prioritise, "__thread_prioritise"),
        (Self::Wake, "__thread_wake"),
        (Self::BeginAtomic, "__thread_begin_atomic"),
        (Self::EndAtomic, "__thread_end_atomic"),
        (Self::Fence, "__thread_fence"),
        (Self::BeginSection, "__thread_begin_section"),
        (Self::EndSection, "__thread_end_section"),
    ];

    /// The name of the primitive's function.
    pub fn function(self) -> &'static str {
        Self::ALL[self as usize].1
    }

    /// The inverse of [`Self::function`].
    pub fn of(function: &str) -> Option<Self> {
        Self::ALL.iter().find(|(_, name)| *name == function).map(|&(primitive, _)| primitive)
    }
}

/// The priority of a task or a handler. In a counterexample, no thread runs while one with a greater priority can.
/// Proofs do not rely on that.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default, Debug)]
pub struct Priority(pub i32);

impl Priority {
    /// The priority of a handler between its runs. The handler may start regardless of what else is
    /// running.
    pub const DORMANT: Self = Self(-1);
    /// The lowest priority that a handler has while it runs.
    pub const HANDLER: Self = Self(0x10000);
}

/// A `memory_order` (C17 7.17.3), as the number that gcc and clang give it.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub struct MemoryOrder(pub u8);

impl MemoryOrder {
    /// `memory_order_relaxed`
    pub const RELAXED: Self = Self(0);
    /// `memory_order_acquire`
    pub const ACQUIRE: Self = Self(2);
    /// `memory_order_release`
    pub const RELEASE: Self = Self(3);
    /// `memory_order_seq_cst`
    pub const SEQUENTIAL: Self = Self(5);

    /// Whether a load or a fence acquires. Compilers treat `memory_order_consume` so too.
    pub fn acquires(self) -> bool {
        self != Self::RELAXED && self != Self::RELEASE
    }

    /// Whether a store or a fence releases.
    pub fn releases(self) -> bool {
        self.0 >= Self::RELEASE.0
    }
}

/// What an access does to its bytes.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum AccessKind {
    /// The access only reads the bytes.
    Read,
    /// The access writes the bytes, and may also read them.
    Write,
    /// The access ends the lifetime of an object, and so affects all bytes of the object.
    Deallocation,
}

impl AccessKind {
    /// Whether two accesses to the same byte conflict (C17 5.1.2.4p4).
    pub fn conflicts_with(self, other: Self) -> bool {
        self != Self::Read || other != Self::Read
    }
}

/// An access that may race with one of another thread.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub struct SharedAccess {
    /// The first byte.
    pub address: ExprId,
    /// The number of bytes.
    pub bytes: ExprId,
    /// Whether the access reads, writes or deallocates.
    pub kind: AccessKind,
}

/// Whether all analyses of threads can check a fault. Leaks and uninitialised reads need shadow state, although the
/// search of schedules decides some leaks without it. For termination, the state that a loop repeats says nothing
/// about other threads.
pub fn is_checked(fault: Fault) -> bool {
    !matches!(
        fault.category(),
        Category::Leaks | Category::Cleanup | Category::Uninitialized | Category::Termination
    )
}

impl Module {
    /// Whether the program may start a thread with the models of the library.
    pub fn has_threads(&self) -> bool {
        let is_spawn = |op: &Op| matches!(op, Op::Unsupported { construct: Construct::Spawn });
        self.function_of(Primitive::Spawn).is_some()
            && self.graph.edges.iter().any(|edge| is_spawn(&edge.op))
    }

    /// The thread primitive that `func` implements; `None` for any other function.
    pub fn primitive(&self, func: FuncId) -> Option<Primitive> {
        match self.funcs[func.index()].role {
            FunctionRole::Primitive(primitive) => Some(primitive),
            _ => None,
        }
    }

    /// The function of a primitive, if the program is linked with it.
    pub fn function_of(&self, primitive: Primitive) -> Option<FuncId> {
        (0..self.funcs.len()).map(FuncId::new).find(|&func| self.primitive(func) == Some(primitive))
    }

    /// For each function, whether it is a primitive, a model that calls one, or a part of a kernel.
    /// Such a function's accesses to memory are the workings of a lock or the like, and are no
    /// accesses of the program.
    pub fn synchronising_functions(&self) -> Vec<bool> {
        let funcs = (0..self.funcs.len()).map(FuncId::new);
        let mut found = Vec::from_iter(
            funcs.map(|func| self.primitive(func).is_some() || self.is_kernel(func)),
        );
        for edge in &self.graph.edges {
            let caller = self.graph.func(edge.src);
            if let Op::Call { callee, .. } = edge.op
                && self.primitive(callee).is_some()
                && self.is_model(caller)
            {
                found[caller.index()] = true;
            }
        }
        found
    }

    /// The variables of models that point only to objects which the same call has created for the library. The library
    /// fills those before any thread can get at them, so such an access does not race.
    pub fn fresh_library_pointers(&self) -> BTreeSet<VarId> {
        let is_local = |var: &VarId| matches!(self.vars[var.index()].scope, Scope::Local(func) if self.is_model(func));
        let writers = self
            .graph
            .edges
            .iter()
            .filter_map(|edge| Some((edge.op.written().filter(is_local)?, &edge.op)));
        let writers = Vec::from_iter(writers);
        let mut fresh = BTreeSet::from_iter(writers.iter().map(|&(var, _)| var));
        self.funcs.iter().flat_map(|func| &func.params).for_each(|param| _ = fresh.remove(param));
        loop {
            let keeps = |op: &Op| match *op {
                Op::Alloc { kind, .. } => kind.is_supplied(),
                Op::Assign { value, .. } => {
                    self.exprs.converted_var(value).is_some_and(|it| fresh.contains(&it))
                }
                _ => matches!(op, Op::Havoc { origin: HavocOrigin::Uninitialised, .. }),
            };
            let lost = writers.iter().filter(|(var, op)| fresh.contains(var) && !keeps(op));
            let lost = Vec::from_iter(lost.map(|&(var, _)| var));
            if lost.is_empty() {
                return fresh;
            }
            lost.iter().for_each(|var| _ = fresh.remove(var));
        }
    }

    /// The objects of which each thread has its own, with `errno` if that is an object.
    pub fn thread_local_objects(&self) -> BTreeSet<ObjectId> {
        let errno = self.objects.iter().position(|object| object.role == Role::Errno);
        self.thread_locals.iter().copied().chain(errno.map(ObjectId::new)).collect()
    }

    /// Whether each thread has a copy of a global variable: `errno`, the state of the processor, and the temporaries
    /// that pass results and jumps. Other global variables hold state of the library; those of the program
    /// are objects if it has threads.
    pub fn is_per_thread(&self, var: VarId) -> bool {
        let var = &self.vars[var.index()];
        matches!(var.role, Role::Errno | Role::PerThread) || var.temporary && !var.ghost
    }
}
