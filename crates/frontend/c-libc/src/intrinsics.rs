// SPDX-License-Identifier: Apache-2.0
//! The intrinsic functions that models in C can call.
//!
//! | Intrinsic | Meaning |
//! |---|---|
//! | `__unmodelled_T()` | any value of type `T`; no counterexample may depend on it |
//! | `__unspecified("what")` | the same for an `int` in a model that a test harness may contain, where it is 0 |
//! | `__choose_*()` | a [`Choice`] of the environment |
//! | `__set_errno(v)`, `__clobber_errno()` | writes `errno`, if the program uses it |
//! | `__set_global("x", v)`, `__clobber_global("x")` | the same for a variable of the library |
//! | `__rounding_mode()`, `__set_rounding_mode(v)` | the floating-point rounding mode |
//! | `__has_label("f", "g")` | whether a header selects the variant `g` of a function, as for a strict standard |
//! | `__has_c23_numbers()` | whether the headers of all files select the variants of `strtol` and its relatives for C23 |
//! | `__is_glibc()` | whether the C library of the target is glibc |
//! | `__locale_effect(cond)` | 0; an unmodelled `int` if `cond` holds in a program that may leave the locale "C" |
//! | `__over_approximate("what")` | nothing; proofs cover what follows, but no counterexample may pass |
//! | `__has_checks()` | whether any run-time error is checked |
//! | `__copy(to, from, n)`, `__fill(to, byte, n)` | the operations of the IR; the ranges must be checked |
//! | `__fill_read_only(to, byte, n)` | the same as `__fill`, to initialise read-only storage; a test harness lifts its protection |
//! | `__new_stream()` | a pointer to a new `FILE` |
//! | `__key_of(stream)` | a pointer that identifies a stream, but does not keep it from leaking; null for null |
//! | `__new_object(size, align)` | a pointer to a new object that lives until the process ends; its contents are inputs |
//! | `__arriving_signal()` | the number of a signal from outside, which is an input |
//! | `__new_storage(size, align)`, `__new_read_only_storage(..)` | the same for an object that lives until `__end_storage(start)` |
//! | `__new_block(size, align)`, `__end_block(start)` | `malloc` without a failure, and `free` |
//! | `__clear(start, size)` | sets a new object to 0 |
//! | `__is_whole_object(start, size)` | whether a range is exactly one object |
//! | `__is_writable(start, size)` | whether a range lies within a live, writable object |
//! | `__check_read(start, size)`, `__check_write(..)` | checks a range |
//! | `__inspect(value, ..)` | checks that the values are initialised; they are evaluated only if that is checked |
//! | `__overwrite(start, size, "what")` | checks a range, and gives it unmodelled contents |
//! | `__change_object(start)` | gives an object unmodelled contents if it is live, even if it is read-only |
//! | `__unknown_pointer("what")` | a pointer whose accesses stay open; like `__interfering` if accesses are not checked |
//! | `__touch(buffer, size)` | nothing; a test harness contains the model, and reads the buffer so that a sanitizer checks it |
//! | `__deadlock()`, `__invalid_argument()` | a check that fails wherever it is reached |
//! | `__rely_on_long_file()` | the open check that a mapped file is long enough |
//! | `__unsupported("what")` | an unsupported edge |
//! | `__interfering("what")` | the same for a construct that may also change memory at any later time |

use c_expand::{Assumption, Val};
use c_sema::types::Type;
use c_spec::Fact;
use cfa::firmware::External;
use cfa::{
    AllocKind, Check, Choice, CmpOp, Construct, CopyShape, ExprId, Fault, Filling, HavocOrigin,
    IntTy, ObjectOp, Op, Query, RegionId,
};

use crate::caller::{clobber_errno, fail, over_approximate};
use crate::names::nondet_type;
use crate::{Call, Caller, called_name, literal_format};

/// Expands a call of an intrinsic in a model; `None` for other functions, and for the intrinsics that
/// need the state of the lowering.
pub fn intrinsic(out: &mut impl Caller, call: &Call<'_>) -> Option<Val> {
    if let Some(choice) = Choice::of(call.name) {
        return Some(choose(out, choice));
    }
    let machine = out.machine();
    if let Some(suffix) = call.name.strip_prefix("__unmodelled_") {
        let (model, ty) = (called_name(call.model.as_deref()?), nondet_type(suffix, machine)?);
        let what = match model {
            "qsort" | "bsearch" if ty == Type::Bool => {
                format!("choice of '{model}' between equal elements")
            }
            "__accepts_binary_prefix" => "result of 'strtol'".to_owned(),
            "__accepts_incomplete_item" => crate::sscanf::ACCEPTS_INCOMPLETE_ITEM.to_owned(),
            _ => format!("result of '{model}'"),
        };
        return Some(out.unmodelled(&what, &ty));
    }
    let text = || String::from_utf8(literal_format(call.ast, *call.args.first()?)?).ok();
    match call.name {
        "__touch" => {}
        "__deadlock" => fail(out, Fault::Deadlock),
        "__invalid_argument" => fail(out, Fault::Precondition),
        "__rely_on_long_file" => out.rely_on(Assumption::LongFile),
        "__clobber_errno" => clobber_errno(out),
        "__set_errno" => {
            let values = out.values(&[]);
            out.call_model("__errno_set", values);
        }
        "__set_global" | "__clobber_global" => {
            let value = out.values_except(&[0]).into_iter().nth(1);
            out.write_global(&text()?, value);
        }
        "__has_label" => {
            let label = String::from_utf8(literal_format(call.ast, *call.args.get(1)?)?).ok()?;
            let is_selected = out.has_label(&text()?, &label);
            return Some(out.int_constant(is_selected.into()));
        }
        "__has_c23_numbers" => {
            let is_c23 = out.uses_only_variants(Fact::ParsesBasePrefix.functions(), "__isoc23_");
            return Some(out.int_constant(is_c23.into()));
        }
        "__locale_effect" => return Some(locale_effect(out, call)),
        "__is_big_endian" => return Some(out.int_constant(machine.big_endian.into())),
        "__is_glibc" => return Some(out.int_constant(machine.has_glibc().into())),
        "__over_approximate" => over_approximate(out, &text()?),
        "__arriving_signal" => {
            let origin = HavocOrigin::External(External::SignalNumber);
            return Some(out.havoc(origin, &Type::Int(IntTy { bits: 8, signed: false })));
        }
        "__copy" | "__fill" | "__fill_read_only" => {
            let values = <[Val; 3]>::try_from(out.values(&[])).ok()?;
            let [to, source, size] = values.map(|value| out.integer(value).0);
            let op = if call.name == "__copy" {
                ObjectOp::Copy { to, from: source, size, shape: CopyShape::Units(1) }
            } else {
                let value = out.exprs().cast(source, IntTy { bits: 8, signed: false });
                ObjectOp::Fill { to, value: Filling::Byte(value), size }
            };
            out.emit(op.into());
        }
        "__key_of" => {
            let [stream] = words(out)?;
            return Some(Val::Int(key_of(out, stream), Type::Pointer(Type::Void.into())));
        }
        "__unsupported" => out.refuse(text()?),
        "__interfering" => out.refuse(Construct::Interfering(Box::new(text()?.into()))),
        "__unknown_pointer" => return Some(unknown_pointer(out, &text()?)),
        "__change_object" => {
            let [start] = words(out)?;
            change_object(out, start);
        }
        "__unspecified" => return Some(out.unmodelled(&text()?, &Type::int(machine))),
        "__end_storage" | "__end_block" => {
            let [addr] = words(out)?;
            out.emit(if call.name == "__end_block" {
                Op::Free { addr }
            } else {
                ObjectOp::Close(addr).into()
            });
        }
        "__clear" => {
            let [addr, size] = words(out)?;
            out.emit(Op::Zero { addr, size, region: RegionId::SHARED });
        }
        "__is_whole_object" => {
            let [start, size] = words(out)?;
            let (offset, whole) = (out.query(Query::Offset, start), out.query(Query::Size, start));
            let is_at_start = out.exprs().not(offset);
            let has_size = out.exprs().cmp(CmpOp::Eq, size, whole);
            let is_whole = out.exprs().and(is_at_start, has_size);
            return Some(out.int_value(is_whole));
        }
        "__is_writable" => {
            let [start, bytes] = words(out)?;
            let is_writable = out.query(Query::Accessible { bytes, write: true }, start);
            let is_writable = out.exprs().truth(is_writable);
            return Some(out.int_value(is_writable));
        }
        "__check_read" | "__check_write" => {
            let [pointer, bytes] = words(out)?;
            out.check(Check::Access { pointer, bytes, write: call.name == "__check_write" });
        }
        "__inspect" if !out.options().faults.contains(&Fault::UninitializedRead) => {}
        "__inspect" => {
            for value in out.values(&[]) {
                let (value, _) = out.integer(value);
                out.check(Check::Initialised(value));
            }
        }
        "__overwrite" => {
            let what = String::from_utf8(literal_format(call.ast, *call.args.get(2)?)?).ok()?;
            let [start, size, _] = <[Val; 3]>::try_from(out.values_except(&[2])).ok()?;
            let word = Type::Int(machine.size_type());
            let (to, size) = (out.integer(start).0, out.scalar(size, &word));
            out.check(Check::Access { pointer: to, bytes: size, write: true });
            let what = what.into();
            let value =
                Filling::Unmodelled { what, unit: 1, has_pointers: false, is_partial: false };
            out.emit(ObjectOp::Fill { to, value, size }.into());
        }
        "__new_object" | "__new_block" | "__new_storage" | "__new_read_only_storage" => {
            let [size, align] = words(out)?;
            let align = u64::try_from(out.exprs().as_const(align)?).ok();
            let kind = match call.name {
                "__new_block" => AllocKind::Heap,
                "__new_storage" => AllocKind::Library,
                "__new_read_only_storage" => AllocKind::ReadOnly,
                _ => AllocKind::Static,
            };
            let address = out.allocate(size, kind, align);
            return Some(Val::Int(address, Type::Pointer(Type::Void.into())));
        }
        _ => return None,
    }
    Some(Val::Void)
}

/// The key under which the models record a stream. If leaks are checked, that is its negated address,
/// which no search for pointers follows.
fn key_of(out: &mut impl Caller, stream: ExprId) -> ExprId {
    if !out.options().faults.contains(&Fault::MemoryLeak) {
        return stream;
    }
    let (zero, address) = (out.size(0), out.query(Query::Object, stream));
    out.exprs().binary(cfa::BinOp::Sub, zero, address)
}

/// A pointer to memory that no object describes. Only the open checks of its accesses keep a verdict
/// from relying on that memory, so the pointer is unsupported without them.
fn unknown_pointer(out: &mut impl Caller, what: &str) -> Val {
    let faults = [Fault::UnknownPointer, Fault::OutOfBoundsRead, Fault::OutOfBoundsWrite];
    if !faults.iter().all(|fault| out.options().faults.contains(fault)) {
        out.refuse(Construct::from(what).interfering());
    }
    over_approximate(out, what);
    out.havoc(HavocOrigin::Unmodelled { what: what.into() }, &Type::Pointer(Type::Void.into()))
}

/// Gives unmodelled contents to the object that begins at `start`, unless its lifetime has ended.
fn change_object(out: &mut impl Caller, start: ExprId) {
    let bytes = out.size(1);
    let is_live = out.query(Query::Accessible { bytes, write: false }, start);
    out.when(is_live, |out| {
        let (size, what) = (out.query(Query::Size, start), "memory that the system changes".into());
        let value = Filling::Unmodelled { what, unit: 1, has_pointers: false, is_partial: false };
        out.emit(ObjectOp::Fill { to: start, value, size }.into());
    });
}

/// The arguments of an intrinsic that takes `N` pointers or sizes.
fn words<const N: usize>(out: &mut impl Caller) -> Option<[ExprId; N]> {
    let word = Type::Int(out.machine().size_type());
    let values = <[Val; N]>::try_from(out.values(&[])).ok()?;
    Some(values.map(|value| match value {
        Val::Int(pointer, Type::Pointer(_)) => pointer,
        number => out.scalar(number, &word),
    }))
}

/// Expands the intrinsic by which a model asks whether the locale changes its behaviour. The result
/// is an unmodelled `int` if the argument is true and the program may leave the locale "C", and
/// otherwise 0. In a program that stays in "C", the argument is not evaluated.
fn locale_effect(out: &mut impl Caller, call: &Call<'_>) -> Val {
    let int = out.machine().int();
    let mut effect = out.exprs().constant(int, 0);
    if call.program.changes_locale {
        let cond = out.values(&[]).remove(0);
        let cond = out.condition(cond);
        let origin = HavocOrigin::Unmodelled { what: "a locale other than \"C\"".into() };
        effect = out.havoc_if(cond, effect, origin);
    }
    out.int_value(effect)
}

/// Emits an input for a decision of the environment, such as whether an allocation fails. The type
/// of the value depends on `choice`.
pub(crate) fn choose(out: &mut impl Caller, choice: Choice) -> Val {
    let machine = out.machine();
    let ty = match choice {
        Choice::AllocationFailure
        | Choice::OpenFailure
        | Choice::OutputFailure
        | Choice::PosixlyCorrect
        | Choice::ThreadFailure
        | Choice::SpuriousWakeUp
        | Choice::Timeout => Type::Bool,
        Choice::WokenThread => Type::Int(IntTy { bits: 16, signed: false }),
        Choice::PartialOutput | Choice::StringLength => Type::Int(machine.size_type()),
        Choice::TimeZone | Choice::Implementation => Type::int(machine),
    };
    out.havoc(HavocOrigin::Nondet { function: choice.function().into() }, &ty)
}
