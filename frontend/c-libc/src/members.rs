// SPDX-License-Identifier: Apache-2.0
//! The bounds of member arrays that are passed to the library, as with `_FORTIFY_SOURCE`.
//!
//! A model knows only the whole object behind a pointer, so these bounds are checked at the call.

use c_expand::Val;
use c_sema::types::Type;
use c_spec::{Clause, Entry, Extent, Fact, Operand, Parameter, Place};
use c_syntax::ast::{Ast, Binary, Expr, ExprRef, Unary};
use cfa::{CmpOp, ExprId, Fault, Operands, plain_name};

use crate::preconditions::{check_string, word_argument};
use crate::selection::EXTENT;
use crate::{Call, Caller};

/// The member expression `s.m` in an argument of the form `s.m`, `s.m + i` or `&s.m[i]`, possibly
/// with a cast. The test is syntactic, so the member need not be an array.
pub fn member_in(ast: &Ast<'_>, mut arg: ExprRef) -> Option<ExprRef> {
    while let Expr::Cast(_, inner) = ast.expr(arg) {
        arg = *inner;
    }
    loop {
        arg = match *ast.expr(arg) {
            Expr::Member { .. } => return Some(arg),
            Expr::Binary(Binary::Add | Binary::Sub, left, _) => left,
            Expr::Unary(Unary::AddrOf, element) => match *ast.expr(element) {
                Expr::Index(array, _) => array,
                _ => return None,
            },
            _ => return None,
        };
    }
}

/// Checks that `bytes` bytes fit into the `room` that is left in a member.
pub(crate) fn check_room(out: &mut impl Caller, room: ExprId, bytes: ExprId, fault: Fault) {
    let cond = out.exprs().cmp(CmpOp::Lt, room, bytes);
    out.guard(fault, cond, Operands::Index { index: room, length: room });
}

/// Checks that the strings which the function of `entry` reads end within their member arrays.
pub(crate) fn check_terminators(
    out: &mut impl Caller,
    call: &Call<'_>,
    entry: &Entry,
    values: &[Val],
) {
    for clause in &entry.clauses {
        if let Clause::Reads(Place { pointer, extent: Extent::String(None), .. }) = clause
            && let Operand::Argument(Parameter(at)) = pointer.operand
            && let (Some(&arg), Some(Val::Int(text, Type::Pointer(character)))) =
                (call.args.get(at), values.get(at))
            && let Type::Int(character) = **character
            && character.bits == 8
            && let Some(room) = out.room_in_member(arg, *text)
        {
            let check = |out: &mut _| {
                let length = check_string(out, *text, 8, None);
                if Fact::MayStopWithinString.holds_for(&entry.names[0]) {
                    doubt_terminator(out, call, room, length);
                } else {
                    check_terminator(out, room, length);
                }
            };
            if pointer.may_be_null {
                out.when(*text, check);
            } else {
                check(out);
            }
        }
    }
}

/// Checks that the terminator of a string of `length` bytes lies within the `room` that is left in a member.
pub(crate) fn check_terminator(out: &mut impl Caller, room: ExprId, length: ExprId) {
    let cond = out.exprs().cmp(CmpOp::Le, room, length);
    out.guard(Fault::OutOfBoundsRead, cond, Operands::Index { index: room, length: room });
}

/// Leaves the check of the terminator open unless it holds. Headers of archives have numbers that end with a space, and
/// programs customarily pass such a member to `strtol`.
fn doubt_terminator(out: &mut impl Caller, call: &Call<'_>, room: ExprId, length: ExprId) {
    let is_beyond = out.exprs().cmp(CmpOp::Le, room, length);
    out.when(is_beyond, |out| {
        let what = format!(
            "how far '{}' reads in a member array without a terminator",
            plain_name(call.name)
        );
        let read = out.unmodelled(&what, &Type::Int(out.machine().size_type()));
        let read = out.promoted(read);
        check_terminator(out, room, read);
    });
}

/// Checks that a model in C stays within the member array that it writes to, if its preconditions do
/// not say how much it writes. That number is computed by `models/extents.c`.
pub(crate) fn check_extent(out: &mut impl Caller, call: &Call<'_>, values: &[Val]) -> Option<()> {
    let name = plain_name(call.name);
    // The `swprintf` of Windows has no size parameter.
    let is_unbounded = matches!(name, "sprintf" | "vsprintf")
        || name == "swprintf" && values[1].pointee().is_some();
    let helper = format!("{EXTENT}{name}");
    if !is_unbounded && !out.is_linked(&helper) {
        return None;
    }
    let at = usize::from(matches!(name, "bcopy" | "swab"));
    let pointer = word_argument(out, values, at)?;
    let room = out.room_in_member(call.args[at], pointer)?;
    let bytes = if is_unbounded {
        let size_type = Type::Int(out.machine().size_type());
        out.unmodelled(&format!("length of the output of '{name}'"), &size_type)
    } else {
        out.call_model(&helper, values.to_vec())?
    };
    let bytes = out.promoted(bytes);
    check_room(out, room, bytes, Fault::OutOfBoundsWrite);
    Some(())
}
