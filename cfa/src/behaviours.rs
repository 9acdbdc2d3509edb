// SPDX-License-Identifier: Apache-2.0
//! What the analyses must know about the library functions of a module, beyond their edges.
//!
//! The front end takes this from its table of facts, so no later stage lists functions by name.

use crate::Module;

/// Something that a function of a library does.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Behaviour {
    /// It may return a second time, after its caller has gone on.
    ReturnsTwice,
    /// It goes on at an earlier call of `setjmp` or `getcontext`.
    Jumps,
    /// It links code to the running program, or looks up its symbols.
    LinksCode,
    /// It can make memory executable.
    MapsCode,
    /// It provides memory that other processes may change at any time.
    SharesMemory,
    /// It changes nothing but whether such memory is there.
    OnlyDetaches,
    /// It keeps memory of the program, which the library may write at any later time. It runs no code of the program.
    WritesLater,
    /// The pointers that it returns or stores lead to memory of the library.
    YieldsOwnMemory,
    /// They lead to such memory, or to memory that the program has given to the library.
    YieldsLentMemory,
    /// It belongs to an installed library that can get addresses only through such functions and its own variables.
    IsInstalled,
    /// It keeps an argument without using it, and later calls may return that.
    KeepsAddresses,
    /// Its first argument says which system call it makes.
    MakesAnySystemCall,
    /// It releases no block of the heap that the program may know, even if the call is unsupported.
    ReleasesNoBlock,
    /// It calls the functions that it is given only before it returns, even if the call is unsupported.
    CallsMeanwhile,
    /// It sends the bytes of a buffer to where the program may read them again.
    SendsBytes,
    /// It closes the standard streams without being given them.
    ClosesAllStreams,
    /// It is `malloc` or a relative whose failure the options decide.
    Allocates,
    /// The objects that it allocates stand for parts of one block. They may be adjacent, and a test case does not tell them apart.
    DividesBlock,
    /// It copies or fills as many bytes as its third argument says, at its first one.
    WritesBlock,
    /// It writes only text to the memory of the program, and so no part of an address.
    WritesText,
    /// It sorts an array whose elements may have any type.
    Sorts,
    /// It exchanges two elements of an array for a function that sorts.
    ExchangesElements,
    /// It goes on for as long as a callback supplies input.
    LoopsOnCallback,
    /// It only rejects some counterexamples. It writes nothing, and reads only the library's own tables.
    FiltersCounterexamples,
    /// It only assumes what holds anyway, for the sake of proofs.
    StatesInvariant,
    /// Its model installs a signal handler.
    InstallsHandler,
    /// It creates a thread or a task.
    CreatesThread,
    /// It chooses the size of the stack of a thread. A model gets that size as its second argument.
    SizesThreadStack,
    /// It may change the limits of the process on its resources.
    SetsLimits,
    /// It calls the exit handlers, one after the other.
    CallsExitHandlers,
    /// It writes state of the library without a lock.
    ThreadUnsafe,
    /// A test harness controls the schedule at its calls.
    Gated,
}

impl Behaviour {
    fn bit(self) -> u64 {
        1 << self as u32
    }
}

/// A set of behaviours.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct Behaviours(u64);

impl Behaviours {
    /// Whether the set has `behaviour`.
    pub fn contains(self, behaviour: Behaviour) -> bool {
        self.0 & behaviour.bit() != 0
    }

    /// The set with one more behaviour.
    #[must_use]
    pub fn with(self, behaviour: Behaviour) -> Self {
        Self(self.0 | behaviour.bit())
    }

    /// Whether the set has no behaviour.
    pub fn is_empty(self) -> bool {
        self.0 == 0
    }
}

impl FromIterator<Behaviour> for Behaviours {
    fn from_iter<I: IntoIterator<Item = Behaviour>>(behaviours: I) -> Self {
        Self(behaviours.into_iter().fold(0, |bits, behaviour| bits | behaviour.bit()))
    }
}

impl Module {
    /// Whether the module has or calls a function of this name, and the library's function of that
    /// name has `behaviour`. The function may be the user's own, so a proof must hold in both cases.
    pub fn has_behaviour(&self, function: &str, behaviour: Behaviour) -> bool {
        self.behaviours.get(function).is_some_and(|known| known.contains(behaviour))
    }

    /// Whether `func` is the model of a library function that has `behaviour`.
    pub fn is_model_with(&self, func: crate::FuncId, behaviour: Behaviour) -> bool {
        self.model_name(func).is_some_and(|name| self.has_behaviour(name, behaviour))
    }

    /// The name of `func` if it is a model or a model's helper. Only such a name tells what a
    /// function does: the user's functions may have any name, also that of a helper.
    pub fn model_name(&self, func: crate::FuncId) -> Option<&str> {
        self.is_model(func).then(|| &*self.funcs[func.index()].name)
    }
}
