// SPDX-License-Identifier: Apache-2.0
//! The names that the C library defines, and what is known about them apart from a model.

use std::ops::RangeInclusive;
use std::sync::LazyLock;

use c_sema::types::{Type, int};
use c_spec::{Clause, State, library};
use cfa::{FloatTy, MachineModel, plain_name};
use rustc_hash::FxHashSet;

use crate::aliases::target_of;

type Names = LazyLock<FxHashSet<&'static str>>;

fn names(text: &str) -> FxHashSet<&str> {
    text.split_whitespace().collect()
}

/// Whether the C library defines a function of this name.
pub fn is_function(name: &str) -> bool {
    library::defines(plain_name(name))
}

/// Whether a function changes no object of a single-threaded program, except `errno` and the targets
/// of `%n`, and needs no model if its result is discarded. That is a fact about the models, which
/// may keep state that an entry does not show.
pub fn is_side_effect_free(name: &str) -> bool {
    static NAMES: Names = LazyLock::new(|| {
        names(
            "printf fprintf dprintf vprintf vfprintf wprintf puts fputs putchar fputc putc fwrite write
             perror warn warnx syslog fflush fopen fclose close feof ferror clearerr fileno fseek ftell
             rewind clock sleep usleep strerror getpid getenv
             fwprintf fputws fputwc putwc putwchar vdprintf vwprintf vfwprintf vsyslog vwarn vwarnx
             __builtin_prefetch __VERIFIER_atomic_begin __VERIFIER_atomic_end",
        )
    });
    NAMES.contains(name) || NAMES.contains(plain_name(name))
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
    static NAMES: Names = LazyLock::new(|| {
        names(
            "signal raise sigaction sigprocmask sigemptyset sigfillset sigaddset sigdelset sigismember
             kill killpg pause sigsuspend pthread_sigmask sigblock sigsetmask siginterrupt
             alarm ualarm setitimer
             getopt getopt_long getline getdelim getwchar getwc fgetwc fgetws strerror
             setenv unsetenv putenv towlower towupper iswalnum iswalpha iswblank iswcntrl iswgraph
             iswlower iswprint iswpunct iswspace iswupper",
        )
    });
    NAMES.contains(name) || crate::selection::is_model_for_glibc(name)
}

/// Whether a function of `<stdio.h>` works on a stream.
pub(crate) fn uses_streams(function: &str) -> bool {
    static NAMES: Names = LazyLock::new(|| {
        names(
            "printf fprintf dprintf iprintf fiprintf vprintf vfprintf vdprintf viprintf vfiprintf
             printf_P fprintf_P vfprintf_P puts fputs puts_P fputs_P putchar putc fputc fwrite perror
             wprintf fwprintf putwchar putwc fputwc fputws
             scanf fscanf iscanf fiscanf vscanf vfscanf scanf_P fscanf_P getchar getc fgetc gets
             fgets fread getline getdelim getwchar getwc fgetwc fgetws
             fopen fdopen freopen tmpfile fflush fclose fseek fseeko ftell ftello rewind fgetpos
             fsetpos setbuf setvbuf",
        )
    });
    NAMES.contains(function.trim_end_matches("_unlocked"))
}

/// The minimum length that is assumed for an array which no file defines: 3 for `__iob`, avr-libc's
/// standard streams, and otherwise 1.
pub fn known_length(array: &str) -> u64 {
    if array == "__iob" { 3 } else { 1 }
}

/// The system calls of newlib. A program for a small system defines them itself.
pub(crate) const SYSTEM_CALLS: &str = "_close _close_r _execve _execve_r _exit _fcntl _fcntl_r _fork _fork_r
    _fstat _fstat_r _getentropy _getentropy_r _getpid _getpid_r _gettimeofday _gettimeofday_r _isatty
    _isatty_r _kill _kill_r _link _link_r _lseek _lseek_r _mkdir _mkdir_r _open _open_r _read _read_r
    _rename _rename_r _sbrk _sbrk_r _stat _stat_r _times _times_r _unlink _unlink_r _wait _wait_r
    _write _write_r __malloc_lock __malloc_unlock _malloc_r _calloc_r _realloc_r _free_r _memalign_r";

/// The functions by which a program replaces newlib's allocator.
pub(crate) const ALLOCATOR: [&str; 5] =
    ["_malloc_r", "_calloc_r", "_realloc_r", "_free_r", "_memalign_r"];

/// Whether newlib may allocate or free memory in a function that uses no stream.
fn allocates(function: &str) -> bool {
    static NAMES: Names = LazyLock::new(|| {
        names(
            "malloc calloc realloc reallocarray free aligned_alloc memalign posix_memalign valloc strdup
             strndup strtod strtof strtold atof ecvt fcvt gcvt rand srand random srandom drand48 strtok
             localtime gmtime asctime ctime mktime tzset setenv putenv signal atexit",
        )
    });
    NAMES.contains(function) || function.contains("printf") || function.contains("scanf")
}

/// The [`SYSTEM_CALLS`] to which newlib may pass a call of a function, such as `_write` and
/// `_write_r` for `write`.
pub(crate) fn system_calls(function: &str) -> Vec<String> {
    let calls: &[&str] = match function {
        "exit" | "_Exit" | "quick_exit" => &["exit"],
        "abort" | "raise" => &["exit", "kill", "getpid"],
        "time" | "gettimeofday" => &["gettimeofday"],
        "clock" | "times" => &["times"],
        "remove" | "rename" | "unlink" | "link" => &["unlink", "link", "rename"],
        "open" | "close" | "read" | "write" | "lseek" | "stat" | "fstat" | "isatty" | "fcntl"
        | "sbrk" | "kill" | "getpid" | "fork" | "execve" | "wait" | "mkdir" | "getentropy" => {
            &[function]
        }
        _ if uses_streams(function) => {
            &["write", "read", "open", "close", "lseek", "fstat", "isatty", "sbrk"]
        }
        _ if allocates(function) => &["sbrk"],
        _ => &[],
    };
    let mut all =
        Vec::from_iter(calls.iter().flat_map(|call| [format!("_{call}"), format!("_{call}_r")]));
    if calls.contains(&"sbrk") && function != "sbrk" {
        all.extend(
            ALLOCATOR.into_iter().chain(["__malloc_lock", "__malloc_unlock"]).map(String::from),
        );
    }
    all
}

/// Whether the characters that a model reads must be initialised.
pub fn inspects_string(model: &str) -> bool {
    static NAMES: Names = LazyLock::new(|| {
        names(
            "strlen strnlen strcmp strncmp strcasecmp strncasecmp strcpy strncpy strlcpy strcat strncat
             strlcat strchr strchrnul strrchr strspn strcspn strpbrk strstr strdup strndup strtok
             strtok_r strsep __skip_blanks_char __number_char
             memcmp memchr memrchr rawmemchr wcslen wcsnlen wcscpy wcsncpy wcscat wcsncat wcscmp
             wcsncmp wcschr wcsrchr wcsspn wcscspn wcspbrk wcsstr wcstok wmemcmp wmemchr mbstowcs
             wcstombs mbtowc __skip_blanks_wchar_t __number_wchar_t",
        )
    });
    NAMES.contains(model)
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

/// The model that records a lower bound on the time that has passed during a sleep.
pub(crate) const NOTE_SLEEP: &str = "__note_sleep";

/// The model that closes the descriptor of a stream.
pub(crate) const CLOSE_DESCRIPTOR: &str = "__close_descriptor_of";

/// The model that records whether an execution relies on `POSIXLY_CORRECT` being set.
pub(crate) const NOTE_POSIXLY_CORRECT: &str = "__note_posixly_correct";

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

/// The spellings of `setjmp`, whose first argument is the buffer.
pub const SETJMP: [&str; 5] =
    ["setjmp", "_setjmp", "sigsetjmp", "__sigsetjmp", "__sigsetjmp_cancel"];

/// The spellings of `longjmp`.
pub const LONGJMP: [&str; 4] = ["longjmp", "_longjmp", "siglongjmp", "__longjmp_chk"];

/// The function to which glibc's macro `errno` expands.
pub const ERRNO_LOCATION: &str = "__errno_location";

/// Functions that glibc or code generated by GCC may call where the source does not.
pub const INTERPOSABLE: [&str; 15] = [
    "malloc", "calloc", "realloc", "free", "memcpy", "memmove", "memset", "memcmp", "strlen",
    "strcpy", "puts", "putchar", "fputs", "fputc", "fwrite",
];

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

/// `div` and its relatives.
pub(crate) const DIVISIONS: [&str; 4] = ["div", "ldiv", "lldiv", "imaxdiv"];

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

/// The text of the assumption that the report lists if the program calls the modelled function
/// `name`.
pub fn assumption(name: &str) -> Option<&'static str> {
    Some(match name {
        "rand" | "random" | "rand_r" => {
            "C does not fix the sequence of random numbers, whatever the seed, so a counterexample \
             may need another generator than that of the target"
        }
        "open" | "openat" | "fopen" | "fdopen" | "fileno" | "rewind" | "fseek" | "lseek" => {
            "other processes may change a file at any time, so a counterexample may need one that does"
        }
        "getenv" | "secure_getenv" => {
            "the value of an environment variable has less than 131072 bytes, as on Linux"
        }
        "opendir" | "fdopendir" => {
            "a name in a directory has at most 255 bytes; other processes may change a directory at \
             any time, so a counterexample may need one that does"
        }
        "getcwd" | "realpath" => "a path has less than 131072 bytes, and a name in it at most 255",
        "getpwnam" | "getpwuid" | "getgrnam" | "getgrgid" => {
            "a string in the entry of a user or a group has less than 131072 bytes, and so have the \
             names of a group's members together"
        }
        "mmap" | "mmap64" => {
            "a file that is mapped reaches into the last page of the mapping, and is not changed \
             through another descriptor or by another process"
        }
        "strerror" => {
            "a message of 'strerror' is any text that is no longer than glibc's messages in the \
             locale"
        }
        "signal" | "sigaction" | "sigprocmask" | "pthread_sigmask" | "sigblock" | "sigsetmask"
        | "raise" | "kill" | "killpg" => "no signal is ignored or blocked at the start",
        "inflateInit_" | "inflateInit2_" | "inflateBackInit_" | "deflateInit_"
        | "deflateInit2_" => "zlib is of version 1.2.9 or later",
        "qsort" => "the comparator of 'qsort' defines a total order",
        "fesetround" => {
            "operators on constants round to nearest and all others in the current mode, as with gcc -O0"
        }
        _ => return None,
    })
}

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
