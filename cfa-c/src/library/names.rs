// SPDX-License-Identifier: Apache-2.0
//! The names that the C library defines, and what is known about them apart from a model.

use std::sync::LazyLock;

use cfa::plain_name;
use rustc_hash::FxHashSet;

type Names = LazyLock<FxHashSet<&'static str>>;

fn names(text: &str) -> FxHashSet<&str> {
    text.lines().filter(|line| !line.starts_with('#')).flat_map(str::split_whitespace).collect()
}

/// Whether the C library defines a function of this name.
pub(crate) fn is_function(name: &str) -> bool {
    static NAMES: Names = LazyLock::new(|| names(include_str!("functions.txt")));
    NAMES.contains(plain_name(name))
}

/// Whether a function returns and changes no object of a single-threaded program, except `errno`
/// and the targets of `%n`.
pub(crate) fn is_side_effect_free(name: &str) -> bool {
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
pub(crate) fn has_global_effects(name: &str) -> bool {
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

/// The assumption under which the models hold in a program that calls the function.
pub(crate) fn assumption(name: &str) -> Option<&'static str> {
    Some(match name {
        "rand" | "random" => {
            "each call of 'rand' or 'random' may return any value from 0 to RAND_MAX, \
                 whatever the seed"
        }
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
pub(crate) enum Initial {
    Value(i128),
    /// The address of a distinct stream.
    Stream,
    Unmodelled,
}

/// The global variables of the library.
pub(crate) const GLOBALS: [(&str, Initial); 21] = [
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
