// SPDX-License-Identifier: Apache-2.0
//! The table of facts about library functions, `entries/facts.txt`.
//!
//! An entry describes one function completely. A fact is one property, with all functions that have
//! it. No other crate keeps such a list, which `cargo xtask tidy` checks.

use std::sync::LazyLock;

use rustc_hash::FxHashMap;

use crate::lexer::{sources, tokens};

/// Defines [`Fact`], whose variants the table spells as they are spelled here.
macro_rules! facts {
    ($($(#[$documentation:meta])* $name:ident,)*) => {
        /// A property of some functions of a library, a compiler or a verifier.
        ///
        /// ```
        /// use c_spec::Fact;
        ///
        /// assert!(Fact::ReturnsTwice.holds_for("vfork"));
        /// assert!(Fact::Forks.functions().contains(&"daemon"));
        /// ```
        #[derive(Clone, Copy, PartialEq, Eq, Debug)]
        pub enum Fact {
            $($(#[$documentation])* $name,)*
        }

        /// All facts with their names, in the order of their declaration.
        const FACTS: &[(Fact, &str)] = &[$((Fact::$name, stringify!($name)),)*];
    };
}

facts! {
    // Control flow
    /// Never returns, even if its declaration does not say so. In a program with one thread, the
    /// end of that thread is the end of the process.
    NeverReturns,
    /// Is a spelling of `setjmp`, whose first argument is the buffer.
    SetsJump,
    /// Is a spelling of `longjmp`.
    LongJump,
    /// Goes on at an earlier call of `getcontext`.
    SwitchesContext,
    /// May return a second time, after its caller has gone on.
    ReturnsTwice,
    /// May run exit handlers.
    RunsExitHandlers,
    /// May end an execution or jump without a failed assertion, though no declaration has to say
    /// so. Builtins are listed without their prefix.
    MayNotReturn,
    /// Ends the process in a way that every verifier knows.
    EndsProcess,
    /// Goes on for as long as a callback supplies input, so the program decides whether it ends.
    LoopsOnCallback,
    /// Calls the functions that it is given only before it returns, also in the calls that are unsupported.
    CallsMeanwhile,

    // Processes and signals
    /// May raise a signal, unblock one or wait for one.
    RunsSignalHandlers,
    /// Reads one environment variable.
    ReadsVariable,
    /// Changes one environment variable.
    ChangesVariable,
    /// Changes state in the library that the program can observe after the caller has returned.
    KeepsState,
    /// Is a spelling of `setjmp` that may save the set of blocked signals.
    SavesSignalMask,
    /// Lets a program wait for some time, or learn that time has passed.
    ObservesTime,
    /// Has a model that installs a signal handler. Other functions that install one are
    /// unsupported.
    InstallsHandler,
    /// Gives the library memory that is written only while a signal handler runs.
    SetsSignalStack,
    /// May change the limits of the process on its resources, such as its stack.
    SetsLimits,
    /// Chooses the size of the stack of a thread.
    SizesThreadStack,
    /// Starts a process that may share memory with this one.
    Forks,
    /// Writes no memory of the program, and runs none of its code but signal handlers.
    SafeAfterVfork,

    // Threads
    /// Is wrapped by a test harness, which controls the schedule at its calls.
    Gated,
    /// Creates a thread, or a task of a real-time kernel.
    CreatesThread,

    // Memory
    /// Changes the protection of a range of pages.
    ProtectsPages,
    /// May make the pages at its first pointer inaccessible, in the calls that are unsupported.
    ChangesPages,
    /// Can make memory executable.
    MapsCode,
    /// Provides memory that other processes may change at any time.
    SharesMemory,
    /// Changes nothing but whether such memory is there.
    OnlyDetaches,
    /// Returns and stores only pointers to memory of the library, except in its unsupported calls.
    YieldsOwnMemory,
    /// Returns and stores only pointers to memory of the library, or to what it has been given to keep or in an unsupported call.
    YieldsLentMemory,
    /// Releases no block of the heap that the program may know, although some of its calls are unsupported.
    ReleasesNoBlock,
    /// Is a spelling of `mmap`.
    CreatesMapping,
    /// Is `malloc` or a relative whose failure the options decide.
    Allocates,
    /// Releases any block of the heap.
    ReleasesBlock,
    /// Is a common function whose type would let it allocate or release a block, but which does
    /// neither.
    OnlyAccessesBlocks,
    /// Makes the memory at its first argument inaccessible under AddressSanitizer.
    Poisons,
    /// Copies a string into a new block of the heap.
    DuplicatesString,

    // Streams and descriptors
    /// Works on a stream, which the library of a small system may leave to functions of the
    /// program.
    UsesStreams,
    /// Sends the bytes of a buffer to where the program may read them again.
    SendsBytes,
    /// Closes the stream, directory or descriptor that is its only argument.
    ClosesArgument,
    /// Closes the standard streams without being given them.
    ClosesAllStreams,
    /// Opens a file with the mode in its second argument, which may select an encoding.
    TakesStreamMode,
    /// Gives a stream the buffer in its second argument.
    SetsBuffer,
    /// Changes the file behind a descriptor, or lets a stream do so.
    WritesThroughDescriptor,
    /// Has a model that converts what it reads from a stream, by a format or to wide characters.
    ConvertsInput,
    /// Opens a stream that has no descriptor.
    OpensStreamWithoutFile,
    /// Opens a channel that has no name, so that no unrelated process can use it.
    OpensPrivateChannel,
    /// May give another process a descriptor, although its entry does not say `changes process`.
    SharesDescriptors,
    /// May let a stream get the descriptor of a channel.
    AttachesChannel,
    /// Opens a file by its path.
    OpensPath,
    /// Delivers the contents of a file, and is not among [`Fact::ModelReadsStream`].
    ReadsFile,
    /// Lets other sockets reach a socket.
    AwaitsPeers,
    /// Reaches another socket by its address.
    AddressesPeer,
    /// Opens a file for a stream.
    OpensFileForStream,
    /// Prints its variable arguments to a stream or a descriptor.
    PrintsToFile,
    /// Lets a program depend on the input, the files, the peers or the environment of a test case.
    ReadsTestCase,

    // Installed libraries. In these names, `*` stands for any text.
    /// Computes, but has a state, so a library must share the program's function.
    ComputesWithState,
    /// Computes, or concerns the caller's own stack and memory, so a library may take it from glibc.
    NeedsNoWorld,
    /// In the installed glibc, it would miss or bypass a state of the simulated process.
    BoundToProcess,

    // Frames
    /// Writes nothing, though no declaration says so.
    WritesNothing,
    /// Writes as many bytes as its third argument says, at its first one.
    WritesBlock,
    /// Writes only the characters of strings.
    WritesText,
    /// Writes at most through its arguments. Builtins are listed without their prefix.
    WritesOnlyArguments,
    /// Writes at most through its arguments and to `errno`.
    WritesAlsoErrno,
    /// Writes at most through its arguments, to `errno` and to a stream.
    WritesAlsoStream,

    // Arguments and results
    /// Returns a structure with a quotient and a remainder.
    Divides,
    /// Accepts a null pointer as its format.
    AcceptsNullFormat,
    /// Is commonly used to copy a string from its second argument to its first.
    CopiesText,
    /// Parses the prefix of an integer, such as `0x`. So do the functions whose names extend its
    /// name.
    ParsesBasePrefix,
    /// Is a mathematical function for `double` whose accuracy the implementation defines.
    Inexact,
    /// Is a mathematical function whose exact result is not 0, unless its first argument is.
    NeverZero,
    /// Accepts null pointers in C2y if its last argument, a length, is 0.
    AcceptsNullIfEmpty,
    /// Prints bytes to the buffer in its first argument.
    PrintsToBuffer,
    /// Returns null, or a pointer into the array that is its first argument. ISO C reserves its name.
    ReturnsIntoFirstArgument,
    /// May have its result before it comes to the terminator of the strings that are its first two arguments.
    MayStopWithinString,
    /// Returns an order, of which C specifies only the sign.
    Compares,
    /// Returns an unspecified non-zero value if a character is in a class.
    ClassifiesCharacter,
    /// Reports success by an unspecified number that is not negative.
    ReturnsAnyOnSuccess,
    /// With the prefix `__builtin_`, returns `int`, and does not count bits.
    BuiltinReturnsInt,
    /// With the prefix `__builtin_`, returns `double`, or with a suffix `float` or `long double`.
    BuiltinReturnsDouble,
    /// With the prefix `__builtin_`, returns `void *`.
    BuiltinReturnsPointer,
    /// With the prefix `__builtin_`, returns nothing.
    BuiltinReturnsNothing,

    // Linking
    /// Is a system call of newlib, which a program for a small system defines itself.
    NewlibSystemCall,
    /// Replaces a part of newlib's allocator if the program defines it.
    NewlibAllocator,
    /// Is passed on by newlib to the system calls in the text, although it uses no stream.
    NewlibCalls,
    /// Is passed on by newlib to the system call of the same name.
    NewlibWrapper,
    /// Has a system call that newlib's streams use.
    ServesNewlibStreams,
    /// May be called by glibc, or by code that GCC generates, where the source has no call.
    Interposable,
    /// Links code to the running program, or looks up its symbols.
    LinksCode,
    /// Is called by zlib itself, which takes the program's definition if there is one.
    CalledInZlib,
    /// Has an ordinary word as its name, which standard C leaves to programs. The text has a letter
    /// for each parameter: `p` for a pointer, and `n` for a number.
    OrdinaryName,
    /// Is a part of the allocator, for which the library takes the program's definition.
    ReplaceableAllocator,

    // The models
    /// Changes no object of a single-threaded program, except `errno` and the targets of `%n`, and
    /// needs no model if its result is discarded. Other models may keep state that no entry shows.
    SideEffectFree,
    /// Has a model that holds only for glibc, in a file whose other models are portable.
    ModelNeedsGlibc,
    /// Has a model in which each character that is read must be initialised.
    ModelInspectsString,
    /// Has no model in C, but leaves the position of each stream as it is.
    KeepsStreamPositions,
    /// Has a model that yields the time.
    ModelReadsClock,
    /// Has a model that knows the handlers and the mask of signals.
    ModelTracksSignals,
    /// Has a model whose inputs depend on the state of a stream.
    ModelTracksStream,
    /// Has preconditions which imply that all accesses of its model are valid.
    ModelIsPrechecked,
    /// Has such preconditions if overlap is checked: an overlapping copy may overwrite the
    /// terminator of its source.
    ModelIsPrecheckedIfDisjoint,
    /// Has its output computed from a literal format.
    ModelInterpretsFormat,
    /// Has a model that itself chooses the characters which it reads.
    ModelReadsCharacters,
    /// Has a model that reads from a stream.
    ModelReadsStream,
    /// Has a model that writes to a stream.
    ModelWritesStream,
    /// Takes part in data races that neither a model nor its entry shows.
    ModelHidesRaces,
    /// Has a model that calls a comparator.
    ModelCallsComparator,
    /// Has a model or an entry that relies on the assumption in the text, which the report lists.
    Assumes,
}

/// The functions for which one fact holds.
#[derive(Clone, Default)]
struct Functions {
    /// The names, in the order of the table.
    names: Vec<&'static str>,
    /// For each name, the text of its row, which is empty for most facts.
    texts: FxHashMap<&'static str, String>,
}

/// The functions of each fact, in the order of [`FACTS`].
static TABLE: LazyLock<Vec<Functions>> = LazyLock::new(|| {
    let mut table = vec![Functions::default(); FACTS.len()];
    for row in sources("facts.txt", include_str!("../entries/facts.txt")) {
        let mut words = tokens(row.text).map(|(_, token)| token);
        let fact = words.next().and_then(Fact::named).expect("a test reads every row");
        let strings = words.by_ref().take_while(|&token| token != ":");
        let text = Vec::from_iter(strings.map(|string| string.trim_matches('"'))).join(" ");
        let functions = &mut table[fact as usize];
        for name in words.map(|word| word.trim_matches('"')) {
            functions.names.push(name);
            functions.texts.insert(name, text.clone());
        }
    }
    table
});

impl Fact {
    /// The fact whose variant has this name.
    pub fn named(name: &str) -> Option<Self> {
        FACTS.iter().find(|(_, own)| *own == name).map(|&(fact, _)| fact)
    }

    /// Whether the table lists exactly this name. Aliases and prefixes are the caller's concern.
    pub fn holds_for(self, function: &str) -> bool {
        self.text_for(function).is_some()
    }

    /// The text of the row that lists a function; `None` if the fact does not hold for it.
    pub fn text_for(self, function: &str) -> Option<&'static str> {
        TABLE[self as usize].texts.get(function).map(String::as_str)
    }

    /// All functions for which the fact holds, in the order of the table.
    pub fn functions(self) -> &'static [&'static str] {
        &TABLE[self as usize].names
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::lexer::is_word;
    use crate::{Clause, Implicit, State, library};

    #[test]
    fn every_fact_lists_distinct_functions() {
        for (Functions { names, texts }, (_, fact)) in TABLE.iter().zip(FACTS) {
            assert!(!names.is_empty(), "{fact} has no row");
            assert!(
                names.iter().all(|name| is_word(&name.replace('*', ""))),
                "{fact} lists more than names"
            );
            assert_eq!(names.len(), texts.len(), "{fact} lists a function twice");
        }
    }

    #[test]
    fn facts_agree_with_entries() {
        let names = tokens(include_str!("../entries/families.txt")).map(|(_, name)| name);
        for (name, entry) in names.filter_map(|name| Some((name, library::entry(name)?))) {
            for clause in entry.all_clauses() {
                let agrees = match clause {
                    Clause::Changes(State::Process) => Fact::Forks.holds_for(name),
                    Clause::Exits => Fact::RunsExitHandlers.holds_for(name),
                    Clause::Sleeps(_) => Fact::ObservesTime.holds_for(name),
                    Clause::Implicit(Implicit::UpdatesState(_)) | Clause::Changes(_) => {
                        !Fact::WritesOnlyArguments.holds_for(name)
                            && !Fact::WritesAlsoErrno.holds_for(name)
                    }
                    _ => true,
                };
                assert!(agrees, "the facts about '{name}' contradict {clause:?}");
            }
        }
    }
}
