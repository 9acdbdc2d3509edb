// SPDX-License-Identifier: Apache-2.0
//! Calls of the program's functions by the library and by other code without a body.

use c_expand::Val;
use c_expand::variadic::for_each_pointer;
use c_sema::layout::leads_to_function;
use c_sema::types::Type;
use c_spec::Fact;
use cfa::{Behaviour, CmpOp, Construct, ExprId, Filling, FuncId, HavocOrigin, ObjectOp, Query};

use crate::aliases::target_of;
use crate::caller::clobber_errno;
use crate::entries::has_pointers;
use crate::mappings::note_changed_pages;
use crate::undefined::{load_pointers, pointer_offsets};
use crate::{Caller, behaviours_of, unmodelled_call};

/// The address-taken functions that `pointer` may point to, each with the run-time condition that
/// it does. If `count` is given, only functions with that many parameters are considered.
fn candidates(
    out: &mut impl Caller,
    pointer: ExprId,
    count: Option<usize>,
) -> Vec<(FuncId, ExprId)> {
    let mut found = Vec::new();
    for func in out.taken_functions() {
        if count.is_none_or(|count| out.parameters(func).len() == count) {
            let address = out.function_address(func);
            let is_equal = out.exprs().cmp(CmpOp::Eq, pointer, address);
            if out.exprs().as_const(is_equal) != Some(0) {
                found.push((func, is_equal));
            }
        }
    }
    found
}

/// Calls a function through a pointer, and discards the result. The call of a library function is unsupported.
pub(crate) fn call_through(out: &mut impl Caller, pointer: ExprId, values: &[Val]) {
    let after = out.fresh();
    for (func, is_called) in candidates(out, pointer, Some(values.len())) {
        let other = out.enter_if(is_called);
        out.call_function(func, values.to_vec());
        out.flow_to(after);
        out.resume(other);
    }
    for func in out.taken_library_functions() {
        let address = out.function_address(func);
        let is_called = out.exprs().cmp(CmpOp::Eq, pointer, address);
        if out.exprs().as_const(is_called) != Some(0) {
            let (other, call) =
                (out.enter_if(is_called), unmodelled_call(out.name_of(func).into()));
            refuse_call(out, call, values);
            out.flow_to(after);
            out.resume(other);
        }
    }
    out.refuse("callback that is no function of the program with these parameters");
    out.flow_to(after);
}

/// Emits an optional call, with unmodelled arguments, of each function of the program that a
/// function pointer in `values` may denote, so that the function's checks are listed. Used after
/// the call that receives the `values`.
pub fn call_back(out: &mut impl Caller, values: &[Val]) {
    for value in values {
        let Val::Int(pointer, Type::Pointer(target)) = value else { continue };
        let Type::Function(ty) = &**target else { continue };
        let count = (!ty.unspecified).then_some(ty.params.len());
        for (func, is_equal) in candidates(out, *pointer, count) {
            call_back_if(out, is_equal, func);
        }
    }
}

/// Emits an unsupported edge for a call with the arguments `values`, together with the possible
/// calls of the functions that the callee can find from them.
pub(crate) fn refuse_call(out: &mut impl Caller, mut call: Construct, values: &[Val]) {
    let mut given = values.to_vec();
    let name = match call.innermost() {
        Construct::UnmodelledCall(name, _) => &**name,
        _ => "",
    };
    // The library and the builtins take functions only from pointers of their types.
    if !call.is_foreign() && !behaviours_of(name).contains(Behaviour::MakesAnySystemCall) {
        given.retain(|value| match value {
            Val::Int(_, ty) | Val::Aggregate(_, ty) => leads_to_function(ty, out.records()),
            _ => false,
        });
    }
    if Fact::ChangesPages.holds_for(target_of(name)) {
        note_changed_pages(out, values);
    }
    if Fact::LinksCode.holds_for(name) {
        call = call.interfering();
    }
    let keeps_to_arguments = call.keeps_to_arguments();
    out.refuse_call(call, &given);
    clobber_errno(out);
    overwrite_arguments(out, values);
    if keeps_to_arguments {
        query_addresses(out, values);
    }
    call_back(out, values);
}

/// Gives unmodelled contents to the writable objects that the arguments of an unsupported call point
/// into. The call may have other effects too.
fn overwrite_arguments(out: &mut impl Caller, values: &[Val]) {
    for value in values {
        let Val::Int(to, Type::Pointer(target)) = value else { continue };
        if matches!(**target, Type::Function(_)) || out.exprs().as_const(*to) == Some(0) {
            continue;
        }
        let (to, has_pointers) = (*to, has_pointers(target, out.records()));
        let bytes = out.size(1);
        let is_writable = out.query(Query::Accessible { bytes, write: true }, to);
        out.when(is_writable, |out| {
            let [size, offset] = [Query::Size, Query::Offset].map(|query| out.query(query, to));
            let to = out.exprs().offset(to, offset, -1);
            let what = "memory that an unsupported call may write".into();
            let value = Filling::Unmodelled { what, unit: 1, has_pointers, is_partial: false };
            out.emit(ObjectOp::Fill { to, value, size }.into());
        });
    }
}

/// Asks for the object of each address that a library may get among `values`, also in an integer, a `va_list` or a structure.
pub(crate) fn query_addresses(out: &mut impl Caller, values: &[Val]) {
    let word = out.machine().size_type();
    for value in values {
        let addresses = match *value {
            Val::Int(list, Type::VaList) => {
                for_each_pointer(out, list, |out, pointer| _ = out.query(Query::Object, pointer));
                continue;
            }
            Val::Int(pointer, Type::Pointer(ref target))
                if !matches!(**target, Type::Function(_))
                    && out.exprs().as_const(pointer) != Some(0) =>
            {
                vec![pointer]
            }
            Val::Int(number, Type::Int(_))
                if out.exprs().ty(number).bits >= word.bits
                    && out.exprs().as_const(number).is_none() =>
            {
                vec![out.exprs().cast(number, word)]
            }
            Val::Aggregate(ref place, ref ty) => match pointer_offsets(out, ty) {
                Some(offsets) => load_pointers(out, place, offsets),
                None => return out.refuse("a structure with so many pointers as an argument"),
            },
            _ => continue,
        };
        addresses.into_iter().for_each(|address| _ = out.query(Query::Object, address));
    }
}

/// Emits a branch that, if `cond` holds, may or may not call `func` with unmodelled arguments.
pub(crate) fn call_back_if(out: &mut impl Caller, cond: ExprId, func: FuncId) {
    let origin = HavocOrigin::Unmodelled { what: "call by a function without a body".into() };
    let choice = out.havoc(origin.clone(), &Type::Int(cfa::IntTy::INT));
    let choice = out.integer(choice).0;
    let is_chosen = out.exprs().equals(choice, 0);
    let cond = out.exprs().and(cond, is_chosen);
    out.when(cond, |out| {
        let params = out.parameters(func).to_vec();
        let values = Vec::from_iter(params.iter().map(|ty| out.any_value(origin.clone(), ty)));
        out.call_function(func, values);
    });
}
