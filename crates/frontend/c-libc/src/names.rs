// SPDX-License-Identifier: Apache-2.0
//! The names that the C library defines, and what is known about them apart from a model.

use std::ops::RangeInclusive;

use c_sema::types::{Type, int};
use c_spec::{Clause, Fact, State, library};
use cfa::{FloatTy, MachineModel, plain_name};

use crate::aliases::target_of;

/// Whether the C library defines a function of this name.
pub fn is_function(name: &str) -> bool {
    library::defines(plain_name(name))
}

/// Whether a function, or the one that a builtin stands for, is [`Fact::SideEffectFree`].
pub fn is_side_effect_free(name: &str) -> bool {
    Fact::SideEffectFree.holds_for(name) || Fact::SideEffectFree.holds_for(plain_name(name))
}

/// Whether a function does something that no entry can describe, such as a jump, or changes state on
/// which models and arithmetic depend. One that ends the process does not.
pub fn has_global_effects(name: &str) -> bool {
    let clauses = library::entry(target_of(name)).map_or(&[][..], |entry| &entry.clauses);
    let is_global = |clause: &Clause| match clause {
        Clause::Changes(state) => {
            matches!(state, State::Environment | State::Signals | State::Rounding)
        }
        _ => matches!(clause, Clause::Unsupported(_)),
    };
    clauses.iter().any(is_global) && !clauses.contains(&Clause::NeverReturns)
}

/// Whether a compiler or a standard header may define an identifier that a program does not declare.
pub fn may_be_predefined(name: &str) -> bool {
    matches!(name, "NULL" | "true" | "false" | "nullptr") || belongs_to_implementation(name)
}

/// Whether a function has a model that holds only for glibc.
pub(crate) fn needs_glibc(name: &str) -> bool {
    Fact::ModelNeedsGlibc.holds_for(name) || crate::selection::is_model_for_glibc(name)
}

/// Whether a function of `<stdio.h>` works on a stream.
pub(crate) fn uses_streams(function: &str) -> bool {
    Fact::UsesStreams.holds_for(function.trim_end_matches("_unlocked"))
}

/// The minimum length that is assumed for an array which no file defines: 3 for `__iob`, avr-libc's
/// standard streams, and otherwise 1.
pub fn known_length(array: &str) -> u64 {
    if array == "__iob" { 3 } else { 1 }
}

/// The system calls to which newlib may pass a call of a function, such as `_write` and
/// `_write_r` for `write`.
pub(crate) fn system_calls(function: &str) -> Vec<String> {
    let calls = if let Some(calls) = Fact::NewlibCalls.text_for(function) {
        calls.split(' ').collect()
    } else if Fact::NewlibWrapper.holds_for(function) {
        vec![function]
    } else if uses_streams(function) {
        Fact::ServesNewlibStreams.functions().to_vec()
    } else if function.contains("printf") || function.contains("scanf") {
        vec!["sbrk"]
    } else {
        Vec::new()
    };
    let mut all =
        Vec::from_iter(calls.iter().flat_map(|call| [format!("_{call}"), format!("_{call}_r")]));
    if calls.contains(&"sbrk") && function != "sbrk" {
        let allocator = Fact::NewlibAllocator.functions().iter().copied();
        all.extend(allocator.chain(["__malloc_lock", "__malloc_unlock"]).map(String::from));
    }
    all
}

/// The model that runs the handler of a signal that arrives.
pub const DELIVER_SIGNAL: &str = "__deliver_signal";

/// The model that blocks signals for the duration of a handler, and afterwards restores the earlier mask.
pub const MASK_FOR_HANDLER: &str = "__mask_for_handler";

/// The model that runs the handler of `SIGABRT`, before `abort` ends the process.
pub(crate) const HANDLE_ABORT: &str = "__handle_abort";

/// The model that runs the destructors of `pthread_key_create`, when the thread ends.
pub(crate) const RUN_KEY_DESTRUCTORS: &str = "__run_key_destructors";

/// The model that stores the set of blocked signals in the buffer of `sigsetjmp`.
pub const SAVE_SIGNAL_MASK: &str = "__save_signal_mask";

/// The model that restores the set of blocked signals, before `longjmp` jumps.
pub const RESTORE_SIGNAL_MASK: &str = "__restore_signal_mask";

/// The model that allocates a stream.
pub(crate) const NEW_STREAM: &str = "__allocate_stream";

/// The model for a call that may return in a new child process.
pub(crate) const MAY_BECOME_CHILD: &str = "__may_become_child";

/// The model that reads the strings which the program has given to `putenv`.
pub(crate) const READ_ENVIRONMENT: &str = "__read_environment";

/// The model that waits until no other thread holds the lock of a stream.
pub(crate) const WAIT_FOR_STREAM: &str = "__wait_for_stream";

/// The model that checks, without a data race, that a lock or the like is initialised.
pub(crate) const INSPECT_LOCK: &str = "__inspect_lock";

/// The model of a wait that no thread ends.
pub(crate) const SLEEP_FOREVER: &str = "__sleep_forever";

/// The model that records the object on which signal handlers may run.
pub(crate) const NOTE_SIGNAL_STACK: &str = "__note_signal_stack";

/// The model that records a lower bound on the time that has passed during a sleep.
pub(crate) const NOTE_SLEEP: &str = "__note_sleep";

/// The model that closes the descriptor of a stream.
pub(crate) const CLOSE_DESCRIPTOR: &str = "__close_descriptor_of";

/// The model that records whether an execution relies on `POSIXLY_CORRECT` being set.
pub(crate) const NOTE_POSIXLY_CORRECT: &str = "__note_posixly_correct";

/// The function to which glibc's macro `errno` expands.
pub const ERRNO_LOCATION: &str = "__errno_location";

/// Whether a name that starts with `__` is known to belong to a compiler, a verifier or the library.
pub fn belongs_to_implementation(name: &str) -> bool {
    const PREFIXES: &str = "builtin_ atomic_ sync_ c11_ VERIFIER_ CPROVER_ ESBMC_ isoc libc_ cxa_ \
        ctype_ xpg_ pthread_ sysv_ cpa_";
    let Some(rest) = name.strip_prefix("__") else { return false };
    PREFIXES.split(' ').any(|prefix| rest.starts_with(prefix))
        || is_function(name)
        || rest.ends_with("_chk")
        || has_global_effects(rest)
}

/// Whether a name that starts with `__` looks like that of an intrinsic, of a run-time library of the compiler, of
/// the C library's own version of a function, or of a function of the verifier.
pub(crate) fn may_belong_to_toolchain(name: &str) -> bool {
    const PREFIXES: &str = "aeabi_ afl_ asan_ contract_ cpa_ gcov_ gnu_ hidden_ hwasan_ llvm_ lsan_ msan_ \
        real_ sanitizer_ stack_chk tls_ tsan_ ubsan_";
    let rest = name.strip_prefix("__").unwrap_or_default();
    !rest.starts_with(|first: char| first.is_ascii_lowercase())
        || PREFIXES.split(' ').any(|prefix| rest.starts_with(prefix))
        || is_function(rest)
}

/// Whether a name is reserved for the harness language of CBMC.
pub fn belongs_to_cbmc(name: &str) -> bool {
    name.strip_prefix("__CPROVER_").is_some_and(|rest| !rest.starts_with("file_local_"))
}

/// Whether a name that is called without a declaration may be an operator or a builtin of the
/// compiler, which is unlike any function without a body.
pub(crate) fn may_be_operator(name: &str) -> bool {
    let is_reserved = matches!(name.as_bytes(), [b'_', b'A'..=b'Z', ..]);
    (is_reserved || name.starts_with("__builtin_"))
        && !is_function(name)
        && !is_side_effect_free(name)
}

/// The arguments that the functions of `<ctype.h>` accept; glibc includes every `char`.
pub const CHARACTERS: RangeInclusive<i128> = -128..=255;

/// The initial value of a global variable of the library.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Initial {
    /// A number.
    Value(i128),
    /// The address of a `FILE` object of its own, as for `stdin`.
    Stream,
    /// A value that is not modelled.
    Unmodelled,
}

/// The global variables of the library.
pub const GLOBALS: [(&str, Initial); 24] = [
    ("__iob", Initial::Value(0)),
    ("stdin", Initial::Stream),
    ("stdout", Initial::Stream),
    ("stderr", Initial::Stream),
    ("daylight", Initial::Value(0)),
    ("timezone", Initial::Value(0)),
    ("tzname", Initial::Unmodelled),
    ("getdate_err", Initial::Value(0)),
    ("signgam", Initial::Value(0)),
    ("optarg", Initial::Value(0)),
    ("__last_option", Initial::Value(0)),
    ("__last_argument", Initial::Value(0)),
    ("opterr", Initial::Value(1)),
    ("optind", Initial::Value(1)),
    ("optopt", Initial::Value(b'?' as i128)),
    ("error_message_count", Initial::Value(0)),
    ("error_one_per_line", Initial::Value(0)),
    ("error_print_progname", Initial::Value(0)),
    ("environ", Initial::Unmodelled),
    ("__environ", Initial::Unmodelled),
    ("program_invocation_name", Initial::Unmodelled),
    ("program_invocation_short_name", Initial::Unmodelled),
    ("in6addr_any", Initial::Value(0)),
    ("in6addr_loopback", Initial::Unmodelled),
];

/// The result type that `suffix` denotes in `__VERIFIER_nondet_<suffix>`; `None` for an unknown
/// suffix.
pub fn nondet_type(suffix: &str, machine: MachineModel) -> Option<Type> {
    let long = machine.long_bits;
    Some(match suffix {
        "bool" | "_Bool" => Type::Bool,
        "char" => Type::Int(machine.plain_char()),
        "schar" | "s8" => int(8, true),
        "uchar" | "unsigned_char" | "u8" => int(8, false),
        "short" | "s16" => int(16, true),
        "ushort" | "unsigned_short" | "u16" => int(16, false),
        "int" => Type::int(machine),
        "s32" => int(32, true),
        "uint" | "unsigned" | "unsigned_int" => int(machine.int_bits, false),
        "u32" => int(32, false),
        "long" => int(long, true),
        "ulong" | "unsigned_long" => int(long, false),
        "size_t" => Type::Int(machine.size_type()),
        "longlong" | "s64" | "loff_t" => int(64, true),
        "ulonglong" | "u64" => int(64, false),
        "int128" => int(128, true),
        "uint128" => int(128, false),
        "float" => Type::of_format(FloatTy::F32, machine),
        "double" => Type::double(machine),
        "pointer" | "pchar" | "charp" | "const_char_pointer" => Type::Pointer(Type::Void.into()),
        _ => return None,
    })
}
