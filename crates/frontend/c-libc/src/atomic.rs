// SPDX-License-Identifier: Apache-2.0
//! The builtins `__sync_*`, `__atomic_*` and clang's `__c11_atomic_*`, which are plain accesses. In a
//! program with threads, primitives around them give their memory orders.

use c_expand::Val;
use c_sema::types::{Type, int};
use c_syntax::ast::Binary;
use cfa::firmware::External;
use cfa::threads::{MemoryOrder, Primitive};
use cfa::{Architecture, BinOp, CmpOp, ExprId, Exprs, Fault, HavocOrigin, IntTy, UnOp};

use crate::caller::{any_result, or_unsupported};
use crate::members::check_element;
use crate::{Call, Caller};

/// The size in bytes of the largest structure for a compare-exchange.
const MAX_COMPARED: i128 = 64;

/// The operator of a read-modify-write operation.
#[derive(Clone, Copy)]
enum Update {
    Plain(BinOp),
    Nand,
}

/// An atomic operation.
enum Access {
    /// Read-modify-write, which returns the new value if the flag is set and otherwise the old
    /// value.
    Update(Update, bool),
    /// Stores a new value and returns the old one, as `__atomic_exchange_n` does.
    Exchange,
    /// An exchange with both values passed by pointer.
    ExchangeBy,
    Load,
    LoadBy,
    Store,
    StoreBy,
    /// Stores 0.
    Clear,
    Set,
    /// Compare-and-swap, which returns its success if the flag is set and otherwise the old value.
    Swap(bool),
    /// Compare-exchange, which updates `*expected` on failure; the flag selects whether the desired
    /// value is passed by pointer.
    SwapBy(bool),
    /// Whether objects of the given size are lock-free.
    IsLockFree,
    Nothing,
}

fn update(name: &str) -> Option<Update> {
    Some(match name {
        "add" => Update::Plain(BinOp::Add),
        "sub" => Update::Plain(BinOp::Sub),
        "and" => Update::Plain(BinOp::BitAnd),
        "or" => Update::Plain(BinOp::BitOr),
        "xor" => Update::Plain(BinOp::BitXor),
        "nand" => Update::Nand,
        _ => return None,
    })
}

/// The operation of a builtin and its minimum number of arguments.
fn known(name: &str) -> Option<(Access, usize)> {
    if let Some(name) = name.strip_prefix("__sync_") {
        return Some(match name {
            "bool_compare_and_swap" => (Access::Swap(true), 3),
            "val_compare_and_swap" => (Access::Swap(false), 3),
            "lock_test_and_set" => (Access::Exchange, 2),
            "lock_release" => (Access::Clear, 1),
            "synchronize" => (Access::Nothing, 0),
            name => match (name.strip_prefix("fetch_and_"), name.strip_suffix("_and_fetch")) {
                (Some(name), _) => (Access::Update(update(name)?, false), 2),
                (_, Some(name)) => (Access::Update(update(name)?, true), 2),
                _ => return None,
            },
        });
    }
    if let Some(name) = name.strip_prefix("__c11_atomic_") {
        return Some(match name {
            "init" | "store" => (Access::Store, 2),
            "load" => (Access::Load, 2),
            "exchange" => (Access::Exchange, 3),
            "compare_exchange_strong" | "compare_exchange_weak" => (Access::SwapBy(false), 5),
            "is_lock_free" => (Access::IsLockFree, 1),
            "thread_fence" | "signal_fence" => (Access::Nothing, 1),
            name => (Access::Update(update(name.strip_prefix("fetch_")?)?, false), 3),
        });
    }
    let name = name.strip_prefix("__atomic_")?;
    Some(match name {
        "is_lock_free" | "always_lock_free" => (Access::IsLockFree, 2),
        "load_n" => (Access::Load, 2),
        "load" => (Access::LoadBy, 3),
        "store_n" => (Access::Store, 3),
        "store" => (Access::StoreBy, 3),
        "exchange_n" => (Access::Exchange, 3),
        "exchange" => (Access::ExchangeBy, 4),
        "compare_exchange_n" => (Access::SwapBy(false), 6),
        "compare_exchange" => (Access::SwapBy(true), 6),
        "test_and_set" => (Access::Set, 2),
        "clear" => (Access::Clear, 2),
        "thread_fence" | "signal_fence" => (Access::Nothing, 1),
        name => match (name.strip_prefix("fetch_"), name.strip_suffix("_fetch")) {
            (Some(name), _) => (Access::Update(update(name)?, false), 3),
            (_, Some(name)) => (Access::Update(update(name)?, true), 3),
            _ => return None,
        },
    })
}

/// Expands a call of an atomic builtin; `None` for other functions.
pub fn atomic(out: &mut impl Caller, call: &Call<'_>) -> Option<Val> {
    let (access, least) = known(call.name)?;
    let values = out.values(&[]);
    out.call_site(call.name);
    if values.len() < least {
        return Some(or_unsupported(out, call.name, None));
    }
    let is_access =
        !matches!(access, Access::Nothing | Access::IsLockFree) && call.name != "__c11_atomic_init";
    if is_access {
        if let Val::Int(object, Type::Pointer(ty)) = &values[0] {
            let is_load = call.name.contains("_load");
            let fault = if is_load { Fault::OutOfBoundsRead } else { Fault::OutOfBoundsWrite };
            check_element(out, call.args[0], *object, ty, fault);
        }
        let [order, failure_order] = memory_orders(out, call.name, &access, &values);
        let arguments = vec![values[0].clone(), order, failure_order];
        out.call_model(Primitive::BeginAtomic.function(), arguments);
    } else if matches!(access, Access::Nothing) && !call.name.ends_with("signal_fence") {
        let [order, _] = memory_orders(out, call.name, &access, &values);
        out.call_model(Primitive::Fence.function(), vec![order]);
    }
    let result = perform(out, call.name, &access, &values);
    if is_access {
        out.call_model(Primitive::EndAtomic.function(), Vec::new());
    }
    Some(or_unsupported(out, call.name, result))
}

/// The memory orders of an atomic builtin, as [order on success, order on failure]. The two can
/// differ only for a compare-exchange.
fn memory_orders(out: &mut impl Caller, name: &str, access: &Access, values: &[Val]) -> [Val; 2] {
    let fixed = match name {
        "__sync_lock_test_and_set" => MemoryOrder::ACQUIRE,
        "__sync_lock_release" => MemoryOrder::RELEASE,
        _ if name.starts_with("__sync_") => MemoryOrder::SEQUENTIAL,
        _ => {
            let last = values.len() - 1;
            let first = if matches!(access, Access::SwapBy(_)) { last - 1 } else { last };
            return [values[first].clone(), values[last].clone()];
        }
    };
    [(); 2].map(|()| out.int_constant(fixed.0.into()))
}

fn perform(out: &mut impl Caller, name: &str, access: &Access, values: &[Val]) -> Option<Val> {
    match access {
        Access::Nothing => return Some(Val::Void),
        Access::IsLockFree => return Some(is_lock_free(out, name, values[0].clone())),
        _ => {}
    }
    let &Val::Int(object, Type::Pointer(ref ty)) = values.first()? else { return None };
    let is_flag = matches!(name, "__atomic_test_and_set" | "__atomic_clear");
    let ty = &if is_flag { int(8, false) } else { (**ty).clone() };
    let machine = out.machine();
    let storage = ty.storage(machine);
    let only_copies = !matches!(access, Access::Clear | Access::Update(..) | Access::Swap(_));
    if *ty == Type::VaList || (storage.is_none() && !(only_copies && matches!(ty, Type::Record(_))))
    {
        return None;
    }
    // The argument at a position, if it points to an object like the atomic one.
    let pointer = |at: usize| match &values[at] {
        Val::Int(address, Type::Pointer(of))
            if of.storage(machine) == storage
                && (storage.is_some() || matches!(**of, Type::Record(_))) =>
        {
            Some(*address)
        }
        _ => None,
    };
    Some(match access {
        Access::Nothing | Access::IsLockFree => Val::Void,
        Access::Load => current(out, object, ty),
        Access::LoadBy | Access::StoreBy => {
            let is_load = matches!(access, Access::LoadBy);
            let (to, from) = if is_load { (pointer(1)?, object) } else { (object, pointer(1)?) };
            let value = current(out, from, ty);
            out.write(to, ty, value);
            Val::Void
        }
        Access::Store => {
            out.write(object, ty, values[1].clone());
            Val::Void
        }
        Access::Clear => {
            let zero = out.constant(0, ty.clone());
            out.write(object, ty, zero);
            Val::Void
        }
        Access::Set => {
            let (old, one) = (current(out, object, ty), out.constant(1, ty.clone()));
            out.write(object, ty, one);
            out.convert(old, &Type::Bool)
        }
        Access::Exchange => {
            let old = current(out, object, ty);
            out.write(object, ty, values[1].clone());
            old
        }
        Access::ExchangeBy => {
            let (source, target) = (pointer(1)?, pointer(2)?);
            let (new, old) = (current(out, source, ty), current(out, object, ty));
            out.write(object, ty, new);
            out.write(target, ty, old);
            Val::Void
        }
        Access::Update(Update::Plain(op @ (BinOp::Add | BinOp::Sub)), new_wanted)
            if !matches!(ty, Type::Int(_) | Type::Bool) =>
        {
            // Only clang's own builtins scale the operand of a pointer.
            let operand_type = match ty {
                Type::Pointer(_) if !name.starts_with("__c11_") => {
                    Type::Pointer(int(8, false).into())
                }
                Type::Pointer(_) | Type::Float(..) => ty.clone(),
                _ => return None,
            };
            let old = current(out, object, ty);
            let left = out.convert(old.clone(), &operand_type);
            let right =
                if ty.is_float() { out.convert(values[1].clone(), ty) } else { values[1].clone() };
            let new = out.arithmetic(
                if *op == BinOp::Add { Binary::Add } else { Binary::Sub },
                left,
                right,
            );
            let new = out.scalar(new, ty);
            let new = Val::Int(out.saved_as(new, ty), ty.clone());
            out.write(object, ty, new.clone());
            if *new_wanted { new } else { old }
        }
        Access::Update(..) if !matches!(ty, Type::Int(_)) => return None,
        Access::Update(update, new_wanted) => {
            let old = current(out, object, ty);
            let [a, b] = [&old, &values[1]].map(|value| out.scalar(value.clone(), ty));
            let new = updated(out.exprs(), *update, a, b, storage?);
            let new = Val::Int(out.saved(new), ty.clone());
            out.write(object, ty, new.clone());
            if *new_wanted { new } else { old }
        }
        Access::Swap(truth_wanted) => {
            let expected = out.scalar(values[1].clone(), ty);
            let expected = out.saved(expected);
            let always = out.exprs().truth_const(true);
            let (old, equal) = swap(out, object, ty, [expected, always], values[2].clone());
            if *truth_wanted {
                out.convert(Val::Int(equal, Type::Int(IntTy::INT)), &Type::Bool)
            } else {
                old
            }
        }
        Access::SwapBy(by_pointer) if storage.is_none() => {
            let (target, of) = (pointer(1)?, values[1].pointee()?);
            let new = if *by_pointer { current(out, pointer(2)?, ty) } else { values[2].clone() };
            let size = out.size_of(of)?;
            let size = out.exprs().as_const(size).filter(|size| *size <= MAX_COMPARED)?;
            let (equal, old) =
                (have_equal_bytes(out, [object, target], size), current(out, object, ty));
            let is_tried = is_not_spurious(out, name, values);
            let equal = out.exprs().and(equal, is_tried);
            let differs = out.exprs().not(equal);
            out.when(equal, |out| out.write(object, ty, new));
            out.when(differs, |out| out.write(target, of, old));
            out.convert(Val::Int(equal, Type::Int(IntTy::INT)), &Type::Bool)
        }
        Access::SwapBy(by_pointer) => {
            let target = pointer(1)?;
            let expected = current(out, target, ty);
            let expected = out.scalar(expected, ty);
            let new = if *by_pointer { current(out, pointer(2)?, ty) } else { values[2].clone() };
            let is_tried = is_not_spurious(out, name, values);
            let (old, equal) = swap(out, object, ty, [expected, is_tried], new);
            let fails = out.exprs().not(equal);
            out.when(fails, |out| out.write(target, ty, old));
            out.convert(Val::Int(equal, Type::Int(IntTy::INT)), &Type::Bool)
        }
    })
}

/// Emits a comparison of `size` bytes, padding included, at the two addresses. Returns a temporary
/// that is true if all are equal.
fn have_equal_bytes(out: &mut impl Caller, objects: [ExprId; 2], size: i128) -> ExprId {
    let step = 1 << size.trailing_zeros().min(3);
    let word = int(8 * step, false);
    let mut equal = out.exprs().truth_const(true);
    for offset in (0..size).step_by(step as usize) {
        let [a, b] = objects.map(|object| {
            let address = out.exprs().displace(object, offset);
            let value = current(out, address, &word);
            out.scalar(value, &word)
        });
        let same = out.exprs().cmp(CmpOp::Eq, a, b);
        equal = out.exprs().and(equal, same);
    }
    out.saved(equal)
}

/// The condition that a compare-exchange does not fail spuriously, as a weak one may except on x86.
fn is_not_spurious(out: &mut impl Caller, name: &str, values: &[Val]) -> ExprId {
    if out.machine().architecture == Architecture::X86 || !is_weak(out.exprs(), name, values) {
        return out.exprs().truth_const(true);
    }
    let fails = out.havoc(HavocOrigin::External(External::SpuriousFailure), &Type::Bool);
    let fails = out.condition(fails);
    out.exprs().not(fails)
}

/// Whether a call is a compare-exchange that may be weak.
fn is_weak(exprs: &Exprs, name: &str, values: &[Val]) -> bool {
    let is_strong =
        matches!(values.get(3), Some(Val::Int(weak, _)) if exprs.as_const(*weak) == Some(0));
    name.ends_with("_weak") || (name.starts_with("__atomic_compare_exchange") && !is_strong)
}

/// The result of a builtin such as `__atomic_is_lock_free`: true under Linux if `size` is a
/// constant power of two up to the pointer size. Otherwise the result depends on the processor and
/// is unmodelled.
fn is_lock_free(out: &mut impl Caller, name: &str, size: Val) -> Val {
    let (size, machine) = (out.promoted(size), out.machine());
    match out.exprs().as_const(size) {
        Some(size @ (1 | 2 | 4 | 8))
            if machine.is_linux && 8 * size <= machine.pointer_bits.into() =>
        {
            out.constant(1, Type::Bool)
        }
        _ => any_result(out, name, &Type::Bool),
    }
}

/// Compare-and-swap, which fails unless it `is_tried`. Returns the old value and the condition of
/// success, which depends only on temporaries if `expected` does.
fn swap(
    out: &mut impl Caller,
    object: ExprId,
    ty: &Type,
    [expected, is_tried]: [ExprId; 2],
    new: Val,
) -> (Val, ExprId) {
    let old = current(out, object, ty);
    let found = out.scalar(old.clone(), ty);
    let equal = out.exprs().cmp(CmpOp::Eq, found, expected);
    let equal = out.exprs().and(equal, is_tried);
    out.when(equal, |out| out.write(object, ty, new));
    (old, equal)
}

fn updated(exprs: &mut Exprs, update: Update, old: ExprId, by: ExprId, ty: IntTy) -> ExprId {
    let wide = IntTy { signed: false, bits: ty.bits.max(32) };
    let (old, by) = (exprs.cast(old, wide), exprs.cast(by, wide));
    let new = match update {
        Update::Plain(op) => exprs.binary(op, old, by),
        Update::Nand => {
            let both = exprs.binary(BinOp::BitAnd, old, by);
            exprs.unary(UnOp::BitNot, both)
        }
    };
    exprs.cast(new, ty)
}

/// The current value of an object, in a temporary.
fn current(out: &mut impl Caller, address: ExprId, ty: &Type) -> Val {
    let value = out.read(address, ty);
    if let Type::Record(_) = ty {
        return value;
    }
    let value = out.scalar(value, ty);
    Val::Int(out.saved_as(value, ty), ty.clone())
}
