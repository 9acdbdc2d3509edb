// SPDX-License-Identifier: Apache-2.0
//! What the arguments at a call of `mmap` say about the kind of mapping, with the constants of Linux.
//!
//! The model in `models/mappings.c` sees only its parameters. At the call they are mostly constants, so
//! an ordinary program need not contain the cases for unusual mappings at all.

use c_expand::Val;
use c_sema::types::Type;
use c_spec::Fact;
use c_syntax::ast::{Ast, Binary, Expr, ExprRef};
use cfa::{BinOp, Construct, ExprId, Query};

use crate::aliases::target_of;
use crate::behaviours::call_that_writes_later;
use crate::callbacks::refuse_call;
use crate::preconditions::word_argument;
use crate::{Call, Caller};

const PAGE: i128 = 4096;
const PROT_READ: u32 = 1;
const PROT_WRITE: u32 = 2;
const PROT_EXEC: u32 = 4;
const SHM_EXEC: u32 = 0o100_000;
const MAP_SHARED: u32 = 1;
const MAP_FIXED: u32 = 0x10;
const MAP_ANONYMOUS: u32 = 0x20;
/// `MAP_FIXED`, `MAP_GROWSDOWN`, `MAP_HUGETLB` and `MAP_FIXED_NOREPLACE`.
const SPECIAL_PAGES: u32 = MAP_FIXED | 0x14_0100;

/// Whether the arguments of `mmap` evidently ask for accessible, ordinary pages through which no file
/// is written.
pub(crate) fn is_ordinary_mapping(ast: &Ast<'_>, args: &[ExprRef]) -> bool {
    let [Some(protection), Some(flags)] = [2, 3].map(|at| literal_flags(ast, *args.get(at)?))
    else {
        return false;
    };
    let has_file = flags & MAP_ANONYMOUS == 0;
    let has_ordinary_access = if protection & PROT_WRITE != 0 {
        !has_file || flags & MAP_SHARED == 0
    } else {
        has_file && protection & PROT_READ != 0
    };
    has_ordinary_access && flags & SPECIAL_PAGES == 0
}

/// The value of hexadecimal literals that are joined by `|`, which is how the headers spell flags.
fn literal_flags(ast: &Ast<'_>, at: ExprRef) -> Option<u32> {
    match *ast.expr(at) {
        Expr::Number(text) => u32::from_str_radix(text.strip_prefix("0x")?, 16).ok(),
        Expr::Binary(Binary::BitOr, left, right) => {
            Some(literal_flags(ast, left)? | literal_flags(ast, right)?)
        }
        _ => None,
    }
}

/// Whether a call is one of `mmap` that evidently maps no file.
pub fn is_anonymous_mapping(ast: &Ast<'_>, name: &str, args: &[ExprRef]) -> bool {
    let flags = args.get(3).and_then(|&flags| literal_flags(ast, flags));
    Fact::CreatesMapping.holds_for(name) && flags.is_some_and(|it| it & MAP_ANONYMOUS != 0)
}

/// Makes a call of `mmap` unsupported if it has `MAP_FIXED`. Within one writable object, it changes that object, also
/// later through a file or another process. Elsewhere it may replace any memory.
pub(crate) fn refuse_fixed_mapping(out: &mut impl Caller, call: &Call<'_>, values: &[Val]) {
    if !Fact::CreatesMapping.holds_for(call.name) {
        return;
    }
    let fixed = out.size(MAP_FIXED.into());
    let flags = word_argument(out, values, 3).unwrap_or(fixed);
    let is_fixed = out.exprs().binary(BinOp::BitAnd, flags, fixed);
    if out.exprs().as_truth(is_fixed) == Some(false) {
        return;
    }
    let what = "a mapping at a fixed address";
    out.when(is_fixed, |out| {
        let is_outside = may_leave_object(out, values).unwrap_or(fixed);
        // No access to such pages raises a signal.
        if !has_flags(out, values, 2, PROT_READ | PROT_WRITE)
            || !has_flags(out, values, 3, MAP_ANONYMOUS)
        {
            note_changed_pages(out, values);
        }
        let (inside, after) = (out.enter_if(is_outside), out.fresh());
        out.refuse(Construct::from(what).interfering());
        out.flow_to(after);
        out.resume(inside);
        // As a number, the address gives its object to the library and says nothing about its pages.
        let word = Type::Int(out.machine().size_type());
        let start = word_argument(out, values, 0).map(|start| Val::Int(start, word));
        refuse_call(out, call_that_writes_later(call.name, what), start.as_slice());
        out.flow_to(after);
    });
}

/// Whether the argument `at` is a constant with all these `flags`.
fn has_flags(out: &mut impl Caller, values: &[Val], at: usize, flags: u32) -> bool {
    let value = word_argument(out, values, at).and_then(|it| out.exprs().as_const(it));
    value.is_some_and(|it| it & i128::from(flags) == i128::from(flags))
}

/// The condition that the pages of a call of `mmap` are not known to lie within one writable object.
fn may_leave_object(out: &mut impl Caller, values: &[Val]) -> Option<ExprId> {
    let (start, length) = (word_argument(out, values, 0)?, word_argument(out, values, 1)?);
    if !out.checks_reads() {
        return None;
    }
    let mask = out.size(PAGE - 1);
    let (one, exprs) = (out.size(1), out.exprs());
    let last = exprs.binary(BinOp::Sub, length, one);
    let last = exprs.binary(BinOp::BitOr, last, mask);
    let bytes = exprs.binary(BinOp::Add, last, one);
    Some(may_exceed_object(out, start, bytes, true))
}

/// The condition that so many `bytes` at `start` are not known to lie within one object that permits a read or a `write`.
fn may_exceed_object(out: &mut impl Caller, start: ExprId, bytes: ExprId, write: bool) -> ExprId {
    let is_inside = out.query(Query::Accessible { bytes, write }, start);
    let is_unknown = out.query(Query::IsUnknown, start);
    let is_outside = out.exprs().not(is_inside);
    out.exprs().or(is_outside, is_unknown)
}

/// Records a call whose third argument may ask for executable pages.
pub fn note_mapped_code(out: &mut impl Caller, call: &Call<'_>, values: &[Val]) {
    let name = target_of(call.name);
    if !Fact::MapsCode.holds_for(name) {
        return;
    }
    let flag = if Fact::SharesMemory.holds_for(name) { SHM_EXEC } else { PROT_EXEC };
    let flags = word_argument(out, values, 2).and_then(|flags| out.exprs().as_const(flags));
    if flags.is_none_or(|flags| flags & i128::from(flag) != 0) {
        out.note_executable_pages();
    }
}

/// Records that a call may make the pages at the first pointer among its `values` inaccessible.
pub(crate) fn note_changed_pages(out: &mut impl Caller, values: &[Val]) {
    let first = values.iter().find(|value| matches!(value, Val::Int(_, Type::Pointer(_))));
    if let Some(&Val::Int(pointer, _)) = first {
        out.note_protection(pointer, false);
    }
}

/// Records which pages a call of `mprotect` may make inaccessible. The call stays open unless they lie within one object.
pub(crate) fn protect_pages(out: &mut impl Caller, values: &[Val]) {
    let [start, bytes] = [0, 1].map(|at| word_argument(out, values, at));
    let (Some(start), Some(bytes), true) = (start, bytes, out.checks_reads()) else {
        return out.refuse(Construct::Trap(cfa::PROTECTION.into()));
    };
    let stays_readable = has_flags(out, values, 2, PROT_READ);
    out.note_protection(start, stays_readable);
    let is_doubtful = may_exceed_object(out, start, bytes, false);
    out.when(is_doubtful, |out| out.refuse(Construct::Trap(cfa::PROTECTION.into())));
}
