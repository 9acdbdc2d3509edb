// SPDX-License-Identifier: Apache-2.0
//! The names that the C library defines, and what is known about them apart from a model.

use std::ops::RangeInclusive;
use std::sync::LazyLock;

use c_sema::types::{Type, int};
use cfa::{FloatTy, MachineModel, plain_name};
use rustc_hash::FxHashSet;

use crate::Usage;

type Names = LazyLock<FxHashSet<&'static str>>;

fn names(text: &str) -> FxHashSet<&str> {
    text.lines().filter(|line| !line.starts_with('#')).flat_map(str::split_whitespace).collect()
}

/// Whether the C library defines a function of this name.
pub fn is_function(name: &str) -> bool {
    static NAMES: Names = LazyLock::new(|| names(include_str!("functions.txt")));
    NAMES.contains(plain_name(name))
}

/// Whether a function returns and changes no object of a single-threaded program, except `errno`
/// and the targets of `%n`.
pub fn is_side_effect_free(name: &str) -> bool {
    static NAMES: Names = LazyLock::new(|| {
        names(
            "printf fprintf dprintf vprintf vfprintf wprintf puts fputs putchar fputc putc fwrite write
             perror warn warnx syslog fflush fopen fclose close feof ferror clearerr fileno fseek ftell
             rewind srand srandom clock sleep usleep strerror getpid getenv
             __builtin_prefetch __VERIFIER_atomic_begin __VERIFIER_atomic_end",
        )
    });
    NAMES.contains(name) || NAMES.contains(plain_name(name))
}

/// Whether a function, even without a pointer argument, transfers control, ends or duplicates the
/// process, manages memory, or changes state on which models and arithmetic depend.
pub fn has_global_effects(name: &str) -> bool {
    static NAMES: Names = LazyLock::new(|| {
        names(
            "malloc calloc realloc alloca aligned_alloc memalign valloc pvalloc free brk sbrk mmap mmap64
             fork vfork _Fork daemon execl execle execlp execv execve execvp execvpe fexecve syscall
             setjmp _setjmp sigsetjmp longjmp _longjmp siglongjmp pthread_cancel dlopen
             raise gsignal kill killpg tgkill pthread_kill sigqueue pause sigpause
             fesetround fesetenv fesetmode feupdateenv feenableexcept",
        )
    });
    NAMES.contains(plain_name(name))
}

/// The functions that never return, even if their declarations do not say so. In a program with one
/// thread, the end of that thread is the end of the process.
pub static NORETURN: Names = LazyLock::new(|| {
    names(
        "abort exit _exit _Exit quick_exit pthread_exit thrd_exit
         __assert_fail __assert_rtn __assert_perror_fail __stack_chk_fail __chk_fail __fortify_fail
         __builtin_unreachable __builtin_trap __builtin_abort __builtin_exit __builtin__exit
         __builtin__Exit __VERIFIER_error reach_error",
    )
});

/// The arguments that the functions of `<ctype.h>` accept; glibc includes every `char`.
pub const CHARACTERS: RangeInclusive<i128> = -128..=255;

/// Functions of whose result C specifies only the sign.
const COMPARISONS: [&str; 7] =
    ["memcmp", "bcmp", "strcmp", "strncmp", "strcasecmp", "strncasecmp", "strcoll"];

/// The classes of `<ctype.h>`, whose predicates return an unspecified non-zero value for true.
const CLASSES: [&str; 12] = [
    "alnum", "alpha", "blank", "cntrl", "digit", "graph", "lower", "print", "punct", "space",
    "upper", "xdigit",
];

/// How much of the result of a function C specifies.
pub fn specified_result(name: &str) -> Usage {
    if name.strip_prefix("is").is_some_and(|class| CLASSES.contains(&class)) {
        Usage::Truth
    } else if COMPARISONS.contains(&name) || matches!(name, "puts" | "fputs") {
        Usage::Sign
    } else {
        Usage::Value
    }
}

/// Whether GCC has a builtin for a function that returns only the sign of glibc's result.
pub fn may_return_sign(name: &str) -> bool {
    name == "isdigit" || COMPARISONS.contains(&name)
}

/// The assumption under which the models hold in a program that calls the function.
pub fn assumption(name: &str) -> Option<&'static str> {
    Some(match name {
        "rand" | "random" => {
            "each call of 'rand' or 'random' may return any value from 0 to RAND_MAX, \
                 whatever the seed"
        }
        "qsort" => "the comparator of 'qsort' defines a total order",
        "fesetround" => {
            "operators on constants round to nearest and all others in the current mode, as with gcc -O0"
        }
        "setlocale" | "uselocale" => {
            "the C library behaves as in the \"C\" locale, whichever locale is set"
        }
        "rewind" | "fseek" | "lseek" => {
            "a file may yield any data, even where it was read or written before"
        }
        _ => return None,
    })
}

/// The initial value of a global variable of the library.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Initial {
    /// A number.
    Value(i128),
    /// The address of a distinct stream.
    Stream,
    /// A value that is not modelled.
    Unmodelled,
}

/// The global variables of the library.
pub const GLOBALS: [(&str, Initial); 21] = [
    ("stdin", Initial::Stream),
    ("stdout", Initial::Stream),
    ("stderr", Initial::Stream),
    ("daylight", Initial::Value(0)),
    ("timezone", Initial::Value(0)),
    ("tzname", Initial::Unmodelled),
    ("getdate_err", Initial::Value(0)),
    ("signgam", Initial::Value(0)),
    ("optarg", Initial::Value(0)),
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

/// The type of an input function that is not declared.
pub fn nondet_type(suffix: &str, machine: MachineModel) -> Option<Type> {
    let long = machine.long_bits();
    Some(match suffix {
        "bool" | "_Bool" => Type::Bool,
        "char" | "schar" | "s8" => int(8, true),
        "uchar" | "unsigned_char" | "u8" => int(8, false),
        "short" | "s16" => int(16, true),
        "ushort" | "unsigned_short" | "u16" => int(16, false),
        "int" | "s32" => int(32, true),
        "uint" | "unsigned" | "unsigned_int" | "u32" => int(32, false),
        "long" => int(long, true),
        "ulong" | "unsigned_long" | "size_t" => int(long, false),
        "longlong" | "s64" | "loff_t" => int(64, true),
        "ulonglong" | "u64" => int(64, false),
        "int128" => int(128, true),
        "uint128" => int(128, false),
        "float" => Type::of_format(FloatTy::F32, machine),
        "double" => Type::of_format(FloatTy::F64, machine),
        "pointer" | "pchar" | "charp" | "const_char_pointer" => Type::Pointer(Type::Void.into()),
        _ => return None,
    })
}
