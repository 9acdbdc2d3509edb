// SPDX-License-Identifier: Apache-2.0
//! The preconditions of library functions (C17 7.1.4), checked at the call.
//!
//! They come from the entry of a function, unless its model only computes on its arguments. Such a
//! model makes the accesses itself, and [`requirements`] adds what those do not show.

use crate::format_flow::format_of;
use c_expand::Val;
use c_sema::types::{Type, int};
use c_spec::{Clause, Extent, Fact};
use c_syntax::ast::ExprRef;
use cfa::{BinOp, Check, CmpOp, ExprId, ExprKind, Fault, Op, Operands, plain_name};

use crate::aliases::target_of;
use crate::caller::fail;
use crate::entries::{check_entry, implicit_effects};
use crate::format_checks::check_format;
use crate::members::{Source, check_reads_of_model, check_room, doubt_loaded_pointers};
use crate::names::CHARACTERS;
use crate::selection::computes_on_arguments;
use crate::streams::{end_closed_stream, prepare_streams};
use crate::{Call, Caller, called_name};

/// A precondition of a modelled library function. The numbers in the variants are zero-based
/// argument positions.
#[derive(Clone, Copy)]
enum Requirement {
    /// The pointer is not null even if nothing is accessed.
    NonNull(usize),
    /// The pointer at the first position is readable for as many bytes as the product of the
    /// arguments at the listed positions.
    Reads(usize, &'static [usize]),
    Writes(usize, &'static [usize]),
    /// The first argument has room for as many bytes as the second says, even if fewer are written.
    Capacity,
    /// The first argument has room for as many wide characters as the second says, even if fewer
    /// are written, unless the function is the Windows variant without a size.
    WideCapacity,
    /// The first two arguments do not overlap within as many bytes as the third says.
    Disjoint,
    String(usize),
    /// The string in the second argument can be copied to the first.
    Copies,
    /// The string in the second argument can be copied to the first, as by `strncpy`.
    CopiesPadded,
    /// The string in the second argument can be appended to the first, as by `strncat`.
    Appends,
    /// The first argument is an index of glibc's tables for `<ctype.h>`.
    Character,
    NonZero,
    Negatable,
}

/// The preconditions to check before the model of `name` runs, in addition to the model's own
/// accesses and its format. `None` if the function's specification entry states the preconditions
/// instead.
fn requirements(name: &str) -> Option<&'static [Requirement]> {
    use Requirement::*;
    Some(match name {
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
        "strspn" | "strcspn" | "strpbrk" | "strtok" | "strtok_r" | "strsep" => &[String(1)],
        "strtod" | "strtof" | "atof" => &[String(0)],
        "snprintf" | "vsnprintf" => &[Capacity],
        "swprintf" => &[WideCapacity],
        "isalnum" | "isalpha" | "isblank" | "iscntrl" | "isdigit" | "isgraph" | "islower"
        | "isprint" | "ispunct" | "isspace" | "isupper" | "isxdigit" | "tolower" | "toupper" => {
            &[Character]
        }
        "clz" | "clzl" | "clzll" | "ctz" | "ctzl" | "ctzll" => &[NonZero],
        "abs" | "labs" | "llabs" | "imaxabs" => &[Negatable],
        // The models call `memcpy` and `strcpy`, which have the checks.
        "mempcpy" | "strcat" => &[],
        // The entry demands all elements, although the model stops at the first difference.
        "wmemcmp" => return None,
        _ if computes_on_arguments(name) && !forbids_overlap(name) => &[],
        _ => return None,
    })
}

/// Whether the entry of a function forbids overlapping arguments, which no access of a model shows.
fn forbids_overlap(name: &str) -> bool {
    let clauses = c_spec::library::entry(name).map(|entry| entry.all_clauses());
    clauses.into_iter().flatten().any(|clause| matches!(clause, Clause::Disjoint(..)))
}

/// Whether the preconditions of a model imply that all its accesses are valid.
pub fn covers_accesses(model: &str, checks_overlap: bool) -> bool {
    let name = called_name(model);
    Fact::ModelIsPrechecked.holds_for(name)
        || checks_overlap && Fact::ModelIsPrecheckedIfDisjoint.holds_for(name)
}

/// Whether the preconditions of a function need the address of an argument, even of a literal.
pub fn reads_argument(name: &str, position: usize) -> bool {
    let Some(entry) = c_spec::library::entry(plain_name(name)) else { return false };
    entry.all_clauses().into_iter().any(|clause| match clause {
        Clause::Reads(place) => {
            place.pointer.operand.parameter().0 == position && place.extent != Extent::String(None)
        }
        _ => false,
    })
}

/// Emits the checks of a call of a model, given its arguments. A [`Val::Void`] stands for a string
/// literal. What cannot be checked becomes a [`Fault::UncheckedCall`].
pub fn check_preconditions(out: &mut impl Caller, call: &Call<'_>, values: &[Val]) {
    prepare_streams(out, call, values);
    implicit_effects(out, call, values);
    let name = plain_name(called_name(call.name));
    let entry = c_spec::library::entry(target_of(name));
    if let Some(entry) = entry.filter(|_| out.checks_reads()) {
        // The checks of an entry and those of a format for printing cover the pointers that they load.
        let scans = entry.clauses.iter().any(|clause| matches!(clause, Clause::Scans(_)));
        if scans || requirements(name).is_some() && format_of(name).is_none() {
            doubt_loaded_pointers(out, call);
        }
        check_reads_of_model(out, call, entry, values);
    }
    let Some(requirements) = requirements(name) else {
        if let Some(entry) = entry {
            check_entry(out, call, entry, values);
            end_closed_stream(out, entry, values);
        }
        return;
    };
    let checks_memory = out.checks_reads();
    for &requirement in requirements {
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
        String(at) if matches!(values.get(at)?, Val::Void) => {}
        // The models guard the accesses that these stand for.
        Copies | CopiesPadded | Appends if !out.is_selected(Fault::OverlappingCopy) => {}
        NonNull(_) | Capacity | WideCapacity if !out.is_selected(Fault::Precondition) => {}
        NonNull(at) => {
            let mut null = out.exprs().not(arg(at)?);
            if let Some(length) = length_that_permits_null(out, call) {
                null = out.exprs().and(null, arg(length)?);
            }
            if at == 1 && Fact::WritesBlock.holds_for(plain_name(call.name)) {
                // Programs survive a copy of no bytes from a null pointer. The check of the access ends the other executions.
                out.survivable_guard(Fault::NullDereference, null);
            } else {
                out.guard(Fault::NullDereference, null, Operands::None);
            }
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
        Disjoint => {
            out.check(Check::Disjoint { pointers: [arg(0)?, arg(1)?], bytes: [arg(2)?; 2] })
        }
        String(at) => _ = check_string(out, arg(at)?, 8, None),
        Copies => {
            let length = check_string(out, arg(1)?, 8, None);
            let bytes = out.exprs().binary(BinOp::Add, length, one);
            check_range(out, Source::Argument(call.args[0]), arg(0)?, bytes, true);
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
        Character => {
            let cond = out.exprs().outside(first()?, *CHARACTERS.start(), *CHARACTERS.end());
            out.guard(Fault::Precondition, cond, Operands::Value(first()?));
        }
        Negatable => c_expand::arith::check_negation(out, first()?),
        NonZero => {
            let (cond, operands) = (out.exprs().not(first()?), Operands::Value(first()?));
            out.guard(Fault::Precondition, cond, operands);
        }
    }
    Some(())
}

/// The position of the length with whose value 0 a call may have null pointers (C2y, N3322). That
/// holds only for builtins: the headers of glibc still declare the parameters `nonnull`.
fn length_that_permits_null(out: &impl Caller, call: &Call<'_>) -> Option<usize> {
    const C23: u32 = 202_311;
    if !Fact::AcceptsNullIfEmpty.holds_for(plain_name(call.name)) {
        return None;
    }
    let position = call.args.len().checked_sub(1)?;
    let is_builtin =
        |(name, args): (&str, &[ExprRef])| args == call.args && name.starts_with("__builtin_");
    let is_permitted =
        out.options().dialect.standard > C23 && call.ast.calls_by_name().any(is_builtin);
    is_permitted.then_some(position)
}

pub(crate) fn saturating_product(out: &mut impl Caller, a: ExprId, b: ExprId) -> ExprId {
    let overflows = c_expand::arith::overflows(out.exprs(), BinOp::Mul, a, b);
    let most = out.size(-1);
    let product = out.exprs().binary(BinOp::Mul, a, b);
    out.exprs().ite(overflows, most, product)
}

/// Like `check_range`, but checks nothing if `bytes` is 0 at run time.
fn check_buffer(out: &mut impl Caller, arg: ExprRef, pointer: ExprId, bytes: ExprId, write: bool) {
    out.when(bytes, |out| check_range(out, Source::Argument(arg), pointer, bytes, write));
}

/// Checks that a range lies within its object, and within the member array that bounds the `source` of its pointer.
pub(crate) fn check_range(
    out: &mut impl Caller,
    source: Source,
    pointer: ExprId,
    bytes: ExprId,
    write: bool,
) {
    out.check(Check::Access { pointer, bytes, write });
    let (room, fault) = if write {
        (source.room_for_writes(out, pointer), Fault::OutOfBoundsWrite)
    } else {
        (source.room(out, pointer), Fault::OutOfBoundsRead)
    };
    if let Some(room) = room {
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
    // An analysis would otherwise choose between the strings of `c ? "a" : "bc"` for each character.
    let is_choice = matches!(out.exprs().get(text).kind, ExprKind::Ite(..));
    let text =
        if is_choice { out.saved_as(text, &Type::Pointer(int(bits, true).into())) } else { text };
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
