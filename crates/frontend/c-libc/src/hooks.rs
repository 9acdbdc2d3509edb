// SPDX-License-Identifier: Apache-2.0
//! The functions of the program through which the C library of a small system does its work: the system calls of
//! newlib, and the functions of a stream in avr-libc and picolibc.
//!
//! When they are called depends on the library's buffers. So after a call of the library, they run any number of
//! times with any arguments, which no counterexample may rely on. One call is exact: newlib passes a line that is
//! printed as a whole to `_write`.

use c_expand::{Assumption, Val};
use c_sema::types::Type;
use c_spec::Fact;
use cfa::firmware::External;
use cfa::{AllocKind, CmpOp, Construct, FuncId, HavocOrigin, ObjectOp};

use crate::callbacks::call_back_if;
use crate::streams::may_serve_stream;
use crate::{Call, Caller, literal_format, names};

const ARGUMENTS: &str = "when and how the C library calls the program's own functions";
const ASSUMPTION: &str = "the C library calls the program's system calls and stream functions only within its own calls, \
    and the memory that '_sbrk' gives it is otherwise unused";

/// The hooks that `call` may reach: the functions of the program through which the C library does
/// its work, such as newlib's `_write`.
fn hooks(out: &mut impl Caller, call: &Call<'_>) -> Vec<FuncId> {
    if out.machine().has_glibc() || call.model.is_some() {
        return Vec::new();
    }
    let plain = cfa::plain_name(call.name);
    let mut own =
        Vec::from_iter(names::system_calls(plain).iter().filter_map(|it| out.defined_function(it)));
    if names::uses_streams(plain) {
        own.extend(stream_functions(out));
    }
    own
}

/// The functions that may read or write the characters of a stream which the program has made.
pub(crate) fn stream_functions(out: &impl Caller) -> Vec<FuncId> {
    let serves = |func: &FuncId| may_serve_stream(out.parameters(*func), out.records());
    out.taken_functions().into_iter().filter(serves).collect()
}

/// Whether the hooks of `call`, such as newlib's `_write`, are modelled. The hooks that are not
/// modelled get the caller's own arguments, or run before the call ends the process.
fn are_modelled(call: &Call<'_>) -> bool {
    let plain = cfa::plain_name(call.name);
    let opens = Fact::OpensFileForStream.holds_for(plain);
    names::uses_streams(plain) && !opens
        || names::system_calls(plain).first().is_some_and(|it| it == "_sbrk") && plain != "sbrk"
}

/// Emits an unsupported edge before a library call that may run hooks of the program which are not
/// modelled, such as a replacement for newlib's allocator.
pub fn refuse_hooks(out: &mut impl Caller, call: &Call<'_>) {
    let own = hooks(out, call);
    let allocator = own.iter().find(|&&func| Fact::NewlibAllocator.holds_for(out.name_of(func)));
    let Some(&first) = allocator.or(own.first().filter(|_| !are_modelled(call))) else { return };
    let what =
        format!("call of '{}', which may call the program's '{}'", call.name, out.name_of(first));
    out.refuse(Construct::from(what).interfering());
    // Their checks are listed, as blocked.
    let always = out.exprs().truth_const(true);
    for func in own {
        call_back_if(out, always, func);
    }
}

/// Emits, after a library call, the calls of the program's functions through which the library does
/// its work, such as `_write` after `printf`.
pub fn run_hooks(out: &mut impl Caller, call: &Call<'_>) {
    let mut own = hooks(out, call);
    if own.is_empty() || !are_modelled(call) {
        return;
    }
    out.rely_on(Assumption::Library(ASSUMPTION));
    // A function that only writes reads nothing, and none of these opens or closes a file.
    let plain = cfa::plain_name(call.name);
    let only_writes =
        plain.contains("print") || plain.contains("put") || matches!(plain, "fwrite" | "perror");
    let is_needless = |name: &str| {
        name.starts_with("_open")
            || plain != "fclose" && name.starts_with("_close")
            || only_writes && name.starts_with("_read")
    };
    own.retain(|&func| !is_needless(out.name_of(func)));
    let (head, end) = (out.fresh(), out.fresh());
    if let [write] = own[..]
        && out.name_of(write) == "_write"
        && matches!(out.parameters(write), [Type::Int(_), Type::Pointer(_), Type::Int(_)])
        && let Some(line) = whole_line(call)
    {
        let deviates = out.havoc(HavocOrigin::External(External::Deviation), &Type::Bool);
        let (deviates, exact) = (out.condition(deviates), out.fresh());
        out.branch(deviates, head, exact);
        out.resume(exact);
        let is_complete = write_line(out, write, &line);
        out.branch(is_complete, end, head);
        out.resume(head);
    } else {
        out.flow_to(head);
    }
    for func in own {
        let is_called = any(out, &Type::Int(cfa::IntTy::INT));
        let is_called = out.condition(is_called);
        let otherwise = out.enter_if(is_called);
        call_with_any_arguments(out, func);
        out.flow_to(head);
        out.resume(otherwise);
    }
    out.flow_to(end);
}

fn any(out: &mut impl Caller, ty: &Type) -> Val {
    out.any_value(HavocOrigin::Unmodelled { what: ARGUMENTS.into() }, ty)
}

/// The text that `puts` or `printf` prints, if it is a literal of exactly one line that fits
/// newlib's smallest buffer, and the program does not change the buffering.
fn whole_line(call: &Call<'_>) -> Option<Vec<u8>> {
    let &[argument] = call.args else { return None };
    let mut text = literal_format(call.ast, argument).filter(|_| !call.is_indirect)?;
    match cfa::plain_name(call.name) {
        "puts" => text.push(b'\n'),
        "printf" if !text.contains(&b'%') => {}
        _ => return None,
    }
    // The least buffer of newlib has 64 bytes.
    let is_line =
        text.iter().position(|&it| it == b'\n').is_some_and(|at| at + 1 == text.len() && at < 64);
    (is_line && !call.program.sets_buffers).then_some(text)
}

/// Emits a call of the program's `_write` that sends `line` to descriptor 1. Returns the condition
/// that all bytes were written.
fn write_line(out: &mut impl Caller, write: FuncId, line: &[u8]) -> cfa::ExprId {
    let (length, byte) = (line.len() as i128, Type::Int(cfa::IntTy { bits: 8, signed: false }));
    let size = out.size(length);
    let buffer = out.allocate(size, AllocKind::Library, None);
    for (at, &character) in (0..).zip(line) {
        let (address, value) =
            (out.exprs().displace(buffer, at), out.constant(character.into(), byte.clone()));
        out.write(address, &byte, value);
    }
    let values = vec![
        out.int_constant(1),
        Val::Int(buffer, out.parameters(write)[1].clone()),
        out.int_constant(length),
    ];
    let result = out.call_function(write, values);
    out.emit(ObjectOp::Close(buffer).into());
    if !matches!(result, Val::Int(..)) {
        return out.exprs().truth_const(false);
    }
    let written = out.scalar(result, &Type::Int(out.machine().size_type()));
    out.exprs().cmp(CmpOp::Eq, written, size)
}

/// Calls the hook `func` with arbitrary arguments. A pointer parameter that precedes a number gets
/// a temporary buffer of that many bytes, and a pointer to a structure gets a temporary object.
fn call_with_any_arguments(out: &mut impl Caller, func: FuncId) {
    let params = out.parameters(func).to_vec();
    let (mut values, mut buffers) =
        (Vec::from_iter(params.iter().map(|ty| any(out, ty))), Vec::new());
    // A stream is the program's own object.
    for (at, ty) in params
        .iter()
        .enumerate()
        .filter(|_| !may_serve_stream(&params, out.records()))
        .collect::<Vec<_>>()
    {
        let Type::Pointer(pointee) = ty else { continue };
        let size = match (&**pointee, values.get(at + 1)) {
            (Type::Record(_), _) => out.size_of(pointee),
            (_, Some(count @ Val::Int(_, Type::Int(_)))) => {
                let (size, most) = (
                    out.scalar(count.clone(), &Type::Int(out.machine().size_type())),
                    out.machine().int().max(),
                );
                let is_invalid = out.exprs().outside(size, 1, most);
                let is_valid = out.exprs().not(is_invalid);
                out.enter_if(is_valid);
                Some(size)
            }
            _ => None,
        };
        if let Some(size) = size {
            buffers.push(out.allocate(size, AllocKind::Library, None));
            values[at] = Val::Int(buffers[buffers.len() - 1], ty.clone());
        }
    }
    out.call_function(func, values);
    buffers.into_iter().for_each(|buffer| out.emit(ObjectOp::Close(buffer).into()));
}
