// SPDX-License-Identifier: Apache-2.0
//! The preconditions of library functions (C17 7.1.4), checked at the call.
//!
//! They cover what a model does not access itself, and calls that are lowered without a model.

use c_expand::Val;
use c_sema::types::{Type, int};
use c_syntax::ast::ExprRef;
use cfa::objects::Check;
use cfa::{BinOp, CmpOp, ExprId, Fault, IntTy, Op, Operands, plain_name};

use crate::caller::fail;
use crate::format::format_of;
use crate::format_checks::check_format;
use crate::members::check_room;
use crate::names::CHARACTERS;
use crate::{Call, Caller, called_name};

/// A requirement on the arguments at some positions.
#[derive(Clone, Copy)]
enum Requirement {
    /// The pointer is not null even if nothing is accessed.
    NonNull(usize),
    /// The pointer can be read for as many bytes as the product of some arguments.
    Reads(usize, &'static [usize]),
    Writes(usize, &'static [usize]),
    /// The first argument has room for as many bytes as the second says, even if fewer are written.
    Capacity,
    /// The same in wide characters, unless the function is the variant of Windows without a size.
    WideCapacity,
    /// Like `Writes(0, &[1])` with a size of type `int`, which may be negative.
    Line,
    /// The same in wide characters.
    WideLine,
    /// The first two arguments do not overlap within as many bytes as the third says.
    Disjoint,
    String(usize),
    WideString(usize),
    /// The string in the second argument can be copied to the first.
    Copies,
    /// The same as by `strncpy`.
    CopiesPadded,
    /// The same as by `strncat`.
    Appends,
    Stream(usize),
    /// The first argument is a stream whose lifetime ends.
    Closes,
    /// The requirement applies unless the argument is null.
    Optional(usize, &'static Requirement),
    /// The first argument is an index of glibc's tables for `<ctype.h>`.
    Character,
    NonZero,
    Negatable,
    /// The argument has no bit in common with the first argument minus one.
    Aligned(usize),
}

/// The requirements of a function, apart from those of its format; `None` if there is no entry.
fn requirements(name: &str) -> Option<&'static [Requirement]> {
    use Requirement::*;
    Some(match name.trim_end_matches("_unlocked") {
        "getpwnam" | "getgrnam" | "execl" | "execle" | "execlp" | "execv" | "execve" | "execvp"
        | "execvpe" => &[String(0)],
        "realpath" => &[Optional(0, &String(0))],
        "getcwd" => &[Optional(0, &Writes(0, &[1]))],
        "getrandom" | "getentropy" => &[Writes(0, &[1])],
        "setvbuf" => &[Stream(0)],
        "memcpy" => &[NonNull(0), NonNull(1), Reads(1, &[2]), Writes(0, &[2]), Disjoint],
        "memmove" => &[NonNull(0), NonNull(1), Reads(1, &[2]), Writes(0, &[2])],
        "memset" => &[NonNull(0), Writes(0, &[2])],
        "memcmp" => &[NonNull(0), NonNull(1), Reads(0, &[2]), Reads(1, &[2])],
        "memmem" => &[NonNull(0), NonNull(2), Reads(0, &[1]), Reads(2, &[3])],
        "memrchr" => &[NonNull(0), Reads(0, &[2])],
        "memchr" | "strnlen" | "strndup" | "strstr" => &[NonNull(0)],
        "memccpy" | "strncmp" | "strncasecmp" | "swab" | "bsearch" => &[NonNull(0), NonNull(1)],
        "qsort" => &[NonNull(0), NonNull(3), Writes(0, &[1, 2])],
        "strcpy" | "stpcpy" => &[Copies],
        "strncpy" | "stpncpy" => &[NonNull(0), NonNull(1), Writes(0, &[2]), CopiesPadded],
        "strncat" => &[NonNull(1), Appends],
        "strspn" | "strcspn" | "strpbrk" | "strtok" | "strtok_r" | "strsep" | "fdopen" => {
            &[String(1)]
        }
        "puts" | "sscanf" | "strtod" | "strtof" | "atof" | "getenv" | "secure_getenv"
        | "unsetenv" | "open" | "open64" | "creat" | "access" | "remove" | "unlink" | "mkdir"
        | "rmdir" | "chdir" | "chmod" | "opendir" | "stat" | "lstat" | "putenv" | "inet_addr"
        | "inet_aton" => &[String(0)],
        "openat" | "inet_pton" => &[String(1)],
        "readlink" => &[String(0), Writes(1, &[2])],
        "fopen" | "fopen64" | "popen" | "rename" | "setenv" => &[String(0), String(1)],
        "perror" | "system" | "openlog" => &[Optional(0, &String(0))],
        "setlocale" => &[Optional(1, &String(1))],
        "error_at_line" => &[Optional(2, &String(2))],
        "snprintf" | "vsnprintf" => &[Capacity],
        "swprintf" => &[WideCapacity],
        "read" | "pread" | "recv" | "recvfrom" => &[Writes(1, &[2])],
        "write" | "pwrite" | "send" | "bind" | "connect" => &[Reads(1, &[2])],
        "sendto" => &[Reads(1, &[2]), Optional(4, &Reads(4, &[5]))],
        "setsockopt" => &[Reads(3, &[4])],
        "fgetws" => &[Stream(2), WideLine],
        "vfwprintf" => &[Stream(0)],
        "fputws" => &[WideString(0), Stream(1)],
        "fread" => &[Stream(3), Writes(0, &[1, 2])],
        "fwrite" => &[Stream(3), Reads(0, &[1, 2])],
        "fgets" => &[Stream(2), Line],
        "fputs" => &[String(0), Stream(1)],
        "fprintf" | "vfprintf" | "fscanf" | "getc" | "fgetc" | "feof" | "ferror" | "clearerr"
        | "fileno" | "fseek" | "ftell" | "rewind" | "fwprintf" | "getwc" | "fgetwc" => &[Stream(0)],
        "putc" | "fputc" | "putwc" | "fputwc" | "ungetc" => &[Stream(1)],
        "getline" => &[Stream(2)],
        "getdelim" => &[Stream(3)],
        "fflush" => &[Optional(0, &Stream(0))],
        "fclose" => &[Stream(0), Closes],
        "isalnum" | "isalpha" | "isblank" | "iscntrl" | "isdigit" | "isgraph" | "islower"
        | "isprint" | "ispunct" | "isspace" | "isupper" | "isxdigit" | "tolower" | "toupper" => {
            &[Character]
        }
        "clz" | "clzl" | "clzll" | "ctz" | "ctzl" | "ctzll" => &[NonZero],
        "abs" | "labs" | "llabs" | "imaxabs" => &[Negatable],
        "memalign" => &[NonZero, Aligned(0)],
        "aligned_alloc" => &[NonZero, Aligned(0), Aligned(1)],
        _ => return None,
    })
}

/// Whether the preconditions of a function without a model are known.
pub fn has_preconditions(name: &str) -> bool {
    requirements(name).is_some()
}

/// Whether the preconditions of a model imply that all its accesses are valid.
pub fn covers_accesses(model: &str, checks_overlap: bool) -> bool {
    match called_name(model) {
        "memcpy" | "memmove" | "memset" | "memcmp" | "read" | "__receive" | "fread" | "fgets"
        | "fgetws" => true,
        // An overlapping copy may overwrite the terminator of its source.
        "strcpy" | "stpcpy" | "strncpy" | "stpncpy" => checks_overlap,
        _ => false,
    }
}

/// Whether the preconditions of a function need the address of an argument, even of a literal.
pub fn reads_argument(name: &str, position: usize) -> bool {
    let mut all = requirements(plain_name(name)).into_iter().flatten();
    all.any(|one| matches!(*one, Requirement::Reads(at, _) if at == position))
}

/// Emits the checks of a call, given its arguments. A [`Val::Void`] stands for a string literal.
/// What cannot be checked becomes a [`Fault::UncheckedCall`].
pub fn check_preconditions(out: &mut impl Caller, call: &Call<'_>, values: &[Val]) {
    let checks_memory = out.is_selected(Fault::OutOfBoundsRead);
    for &requirement in requirements(plain_name(called_name(call.name))).unwrap_or_default() {
        let is_selected = match requirement {
            Requirement::Negatable => out.is_checked(Fault::SignedOverflow),
            _ => checks_memory,
        };
        if is_selected && require(out, call, requirement, values).is_none() {
            fail(out, Fault::UncheckedCall);
        }
    }
    // The `swprintf` of Windows has no size parameter.
    if call.name == "swprintf" && values.get(1).is_some_and(|value| value.pointee().is_some()) {
        check_format(out, call, values, 1);
    } else if let Some(at) = format_of(call.name) {
        check_format(out, call, values, at);
    }
}

/// A pointer or integer argument, converted to `size_t`.
pub(crate) fn word_argument(out: &mut impl Caller, values: &[Val], at: usize) -> Option<ExprId> {
    match *values.get(at)? {
        Val::Int(value, Type::Int(_) | Type::BitInt(_) | Type::Bool | Type::Pointer(_)) => {
            let word = out.machine().size_type();
            Some(out.exprs().cast(value, word))
        }
        _ => None,
    }
}

/// Emits the guards of a requirement; `None` if an argument is missing or not modelled.
fn require(
    out: &mut impl Caller,
    call: &Call<'_>,
    requirement: Requirement,
    values: &[Val],
) -> Option<()> {
    use Requirement::*;
    let (one, wide_bytes) = (out.size(1), i128::from(out.machine().wchar.bits / 8));
    let words = Vec::from_iter((0..values.len()).map(|at| word_argument(out, values, at)));
    let arg = |at: usize| *words.get(at)?;
    let first = || if let Val::Int(value, _) = values.first()? { Some(*value) } else { None };
    match requirement {
        String(at) | WideString(at) | Optional(at, _) if matches!(values.get(at)?, Val::Void) => {}
        // The models guard the accesses that these stand for.
        Copies | CopiesPadded | Appends if !out.is_selected(Fault::OverlappingCopy) => {}
        NonNull(_) | Capacity | WideCapacity if !out.is_selected(Fault::Precondition) => {}
        NonNull(at) => {
            let null = out.exprs().not(arg(at)?);
            out.guard(Fault::NullDereference, null, Operands::None);
        }
        Capacity => return require(out, call, Writes(0, &[1]), values),
        WideCapacity if values.get(1)?.pointee().is_some() => {}
        WideCapacity => {
            let width = out.size(wide_bytes);
            let bytes = saturating_product(out, arg(1)?, width);
            check_buffer(out, call.args[0], arg(0)?, bytes, true);
        }
        Reads(at, factors) | Writes(at, factors) => {
            let mut bytes = arg(factors[0])?;
            for &factor in &factors[1..] {
                bytes = saturating_product(out, bytes, arg(factor)?);
            }
            let pointer = arg(at)?;
            check_buffer(out, call.args[at], pointer, bytes, matches!(requirement, Writes(..)));
        }
        Line | WideLine => {
            let (line, mut bytes) = (arg(0)?, arg(1)?);
            let size = out.exprs().cast(bytes, IntTy::INT);
            let positive = out.exprs().outside(size, i128::MIN, 0);
            if matches!(requirement, WideLine) {
                let width = out.size(wide_bytes);
                bytes = saturating_product(out, bytes, width);
            }
            out.when(positive, |out| check_range(out, call.args[0], line, bytes, true));
        }
        Disjoint => {
            out.check(Check::Disjoint { pointers: [arg(0)?, arg(1)?], bytes: [arg(2)?; 2] })
        }
        String(at) => _ = check_string(out, arg(at)?, 8, None),
        WideString(at) => _ = check_string(out, arg(at)?, 8 * wide_bytes as u32, None),
        Copies => {
            let length = check_string(out, arg(1)?, 8, None);
            let bytes = out.exprs().binary(BinOp::Add, length, one);
            check_range(out, call.args[0], arg(0)?, bytes, true);
            out.check(Check::Disjoint { pointers: [arg(0)?, arg(1)?], bytes: [bytes; 2] });
        }
        CopiesPadded | Appends => {
            let (to, from, limit) = (arg(0)?, arg(1)?, arg(2)?);
            let length = check_string(out, from, 8, Some(limit));
            let terminated = out.exprs().binary(BinOp::Add, length, one);
            let is_short = out.exprs().cmp(CmpOp::Lt, length, limit);
            let (read, mut written) = (out.exprs().ite(is_short, terminated, limit), limit);
            if matches!(requirement, Appends) {
                let before = check_string(out, to, 8, None);
                written = out.exprs().binary(BinOp::Add, before, terminated);
            }
            out.when(limit, |out| {
                out.check(Check::Disjoint { pointers: [to, from], bytes: [written, read] })
            });
        }
        Stream(at) => {
            out.check(Check::Access { pointer: arg(at)?, bytes: one, write: false });
            out.check(Check::Stream(arg(at)?));
        }
        Closes => out.emit(cfa::ObjectOp::Close(arg(0)?).into()),
        Optional(at, inner) => out.when(arg(at)?, |out| require(out, call, *inner, values))?,
        Character => {
            let cond = out.exprs().outside(first()?, *CHARACTERS.start(), *CHARACTERS.end());
            out.guard(Fault::Precondition, cond, Operands::Value(first()?));
        }
        Negatable => c_arith::check_negation(out, first()?),
        NonZero => {
            let (cond, operands) = (out.exprs().not(first()?), Operands::Value(first()?));
            out.guard(Fault::Precondition, cond, operands);
        }
        Aligned(at) => {
            let mask = out.exprs().binary(BinOp::Sub, arg(0)?, one);
            let cond = out.exprs().binary(BinOp::BitAnd, arg(at)?, mask);
            out.guard(Fault::Precondition, cond, Operands::Value(arg(at)?));
        }
    }
    Some(())
}

fn saturating_product(out: &mut impl Caller, a: ExprId, b: ExprId) -> ExprId {
    let overflows = c_arith::overflows(out.exprs(), BinOp::Mul, a, b);
    let most = out.size(-1);
    let product = out.exprs().binary(BinOp::Mul, a, b);
    out.exprs().ite(overflows, most, product)
}

/// Checks a range at `pointer`, the value of `arg`, unless it is empty.
fn check_buffer(out: &mut impl Caller, arg: ExprRef, pointer: ExprId, bytes: ExprId, write: bool) {
    out.when(bytes, |out| check_range(out, arg, pointer, bytes, write));
}

/// Checks that a range lies within its object, and within the member array that `arg` names.
fn check_range(out: &mut impl Caller, arg: ExprRef, pointer: ExprId, bytes: ExprId, write: bool) {
    out.check(Check::Access { pointer, bytes, write });
    if let Some(room) = out.room_in_member(arg, pointer) {
        let fault = if write { Fault::OutOfBoundsWrite } else { Fault::OutOfBoundsRead };
        check_room(out, room, bytes, fault);
    }
}

/// Reads a string of at most `limit` characters of `bits` bits, and returns its length.
pub(crate) fn check_string(
    out: &mut impl Caller,
    text: ExprId,
    bits: u32,
    limit: Option<ExprId>,
) -> ExprId {
    let Some(length) = out.literal_length(text, bits) else {
        return scan_string(out, text, bits, limit, |_, _| {});
    };
    let length = out.size(length as i128);
    limit.map_or(length, |limit| {
        let is_short = out.exprs().cmp(CmpOp::Lt, length, limit);
        out.exprs().ite(is_short, length, limit)
    })
}

/// Emits a loop that visits the characters of a string, and returns their number.
pub(crate) fn scan_string<C: Caller>(
    out: &mut C,
    text: ExprId,
    bits: u32,
    limit: Option<ExprId>,
    visit: impl FnOnce(&mut C, ExprId),
) -> ExprId {
    let word = out.machine().size_type();
    let [zero, one, step] = [0, 1, bits / 8].map(|n| out.exprs().constant(word, n.into()));
    let var = out.temporary(&Type::Int(word));
    let length = out.exprs().var(var, word);
    out.emit(Op::Assign { var, value: zero });
    let [head, body, next, after] = [(); 4].map(|()| out.fresh());
    out.flow_to(head);
    let more = limit.map_or(one, |limit| out.exprs().cmp(CmpOp::Lt, length, limit));
    out.branch(more, body, after);
    out.resume(body);
    let offset = out.exprs().binary(BinOp::Mul, length, step);
    let address = out.exprs().offset(text, offset, 1);
    let character = out.read(address, &int(bits, true));
    let character = out.words(character)[0];
    out.check(Check::Initialised(character));
    out.branch(character, next, after);
    out.resume(next);
    visit(out, character);
    let value = out.exprs().binary(BinOp::Add, length, one);
    out.emit(Op::Assign { var, value });
    out.flow_to(head);
    out.resume(after);
    length
}
