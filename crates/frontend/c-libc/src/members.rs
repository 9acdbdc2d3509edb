// SPDX-License-Identifier: Apache-2.0
//! The bounds of member arrays that are passed to the library, as with `_FORTIFY_SOURCE`.
//!
//! A model knows only the whole object behind a pointer, so these bounds are checked at the call.

use c_expand::Val;
use c_sema::layout::size_align;
use c_sema::types::Type;
use c_spec::{Clause, Entry, Extent, Fact, Operand, Operator, Parameter, Place, Pointer};
use c_syntax::ast::ExprRef;
use cfa::{BinOp, CmpOp, ExprId, Fault, Operands, plain_name};

use crate::preconditions::{check_string, saturating_product, word_argument};
use crate::selection::EXTENT;
use crate::{Call, Caller};

/// Checks that `bytes` bytes fit into the `room` that is left in a member.
pub(crate) fn check_room(out: &mut impl Caller, room: ExprId, bytes: ExprId, fault: Fault) {
    let cond = out.exprs().cmp(CmpOp::Lt, room, bytes);
    out.guard(fault, cond, Operands::Room { bytes, room });
}

/// Checks that an object of type `ty` at `address`, the value of `arg`, lies within its member array.
pub(crate) fn check_element(
    out: &mut impl Caller,
    arg: ExprRef,
    address: ExprId,
    ty: &Type,
    fault: Fault,
) {
    if let Some((size, _)) = size_align(ty, out.records(), out.machine())
        && let Some(room) = out.room_in_member(arg, address)
    {
        let bytes = out.size(size.into());
        check_room(out, room, bytes, fault);
    }
}

/// Checks the reads of a model whose extent the arguments do not give: up to the terminator of a string, or up to
/// a place within a range at which the function has its result.
pub(crate) fn check_reads_of_model(
    out: &mut impl Caller,
    call: &Call<'_>,
    entry: &Entry,
    values: &[Val],
) {
    let may_stop = Fact::MayStopWithinString.holds_for(&entry.names[0]);
    let mut reads = Vec::new();
    for clause in &entry.clauses {
        match clause {
            Clause::Reads(Place { pointer, extent: Extent::String(limit), .. })
            | Clause::Updates(Place { pointer, extent: Extent::String(limit), .. }, _) => {
                reads.push(StringRead { pointer: pointer.clone(), limit, may_stop });
            }
            Clause::MayRead(Place { pointer, extent: Extent::String(limit), .. }) => {
                reads.push(StringRead { pointer: pointer.clone(), limit, may_stop: true });
            }
            Clause::MayRead(Place { pointer, extent: Extent::Elements(count), .. }) => {
                if let Some(range) = Characters::at(out, call, values, pointer)
                    && let Some(count) = evaluate(out, values, count)
                {
                    range.doubt_range(out, call, count, Fault::OutOfBoundsRead);
                }
            }
            Clause::Scans(format) => {
                reads.push(StringRead { pointer: format.clone(), limit: &None, may_stop: false });
            }
            Clause::When { cases, .. } if let Some(case) = cases.first() => {
                for clause in &case.clauses {
                    if let Clause::Reads(Place { pointer, extent: Extent::String(limit), .. }) =
                        clause
                        && is_test_for_presence(&case.condition, &pointer.operand)
                    {
                        let pointer = Pointer { may_be_null: true, ..pointer.clone() };
                        reads.push(StringRead { pointer, limit, may_stop });
                    }
                }
            }
            _ => {}
        }
    }
    for read in reads {
        check_string_in_member(out, call, values, &read);
    }
}

/// A string that a function of the library reads.
struct StringRead<'e> {
    pointer: Pointer,
    /// The greatest number of characters that are read.
    limit: &'e Option<c_spec::Expr>,
    /// Whether the function may have its result before it comes to the terminator.
    may_stop: bool,
}

/// Whether `condition` is `operand != 0`.
fn is_test_for_presence(condition: &c_spec::Expr, operand: &Operand) -> bool {
    use c_spec::Expr::{Binary, Integer, Operand};
    matches!(condition, Binary(Operator::NotEqual, left, right)
        if matches!((&**left, &**right), (Operand(tested), Integer(0)) if tested == operand))
}

/// The value of `count` as a `size_t`, if it is a constant, an argument, or a product of those.
fn evaluate(out: &mut impl Caller, values: &[Val], count: &c_spec::Expr) -> Option<ExprId> {
    match count {
        &c_spec::Expr::Integer(count) => Some(out.size(count)),
        &c_spec::Expr::Operand(Operand::Argument(Parameter(at))) => word_argument(out, values, at),
        c_spec::Expr::Binary(Operator::Multiply, left, right) => {
            let (left, right) = (evaluate(out, values, left)?, evaluate(out, values, right)?);
            Some(saturating_product(out, left, right))
        }
        _ => None,
    }
}

/// Where the library gets a pointer from.
#[derive(Clone, Copy)]
pub(crate) enum Source {
    /// The pointer is the value of this argument.
    Argument(ExprRef),
    /// The pointer is loaded from the memory or the `va_list` to which this argument leads.
    LoadedThrough(ExprRef),
}

impl Source {
    /// The number of bytes from `pointer` to the end of its member array, if a member array may bound it.
    pub(crate) fn room(self, out: &mut impl Caller, pointer: ExprId) -> Option<ExprId> {
        match self {
            Source::Argument(arg) => out.room_in_member(arg, pointer),
            Source::LoadedThrough(arg) => out.room_of_loaded_pointer(arg, pointer),
        }
    }

    /// The [room](Self::room) against which the caller checks all writes through `pointer`.
    pub(crate) fn room_for_writes(self, out: &mut impl Caller, pointer: ExprId) -> Option<ExprId> {
        let room = self.room(out, pointer)?;
        self.note_writes(out, pointer);
        Some(room)
    }

    /// Records that all writes through `pointer` are checked against its room.
    pub(crate) fn note_writes(self, out: &mut impl Caller, pointer: ExprId) {
        if let Source::Argument(arg) = self {
            out.note_checked_destination(arg, pointer);
        }
    }
}

/// A pointer into a member array of characters, or to plain memory in any member array.
pub(crate) struct Characters {
    start: ExprId,
    /// The width of a character.
    bits: u32,
    /// The number of characters from `start` to the end of the member.
    room: ExprId,
}

impl Characters {
    /// The characters of `bits` bits at `start`, if a member array may bound the `source` of that pointer.
    pub(crate) fn new(
        out: &mut impl Caller,
        source: Source,
        start: ExprId,
        bits: u32,
    ) -> Option<Self> {
        let mut room = source.room(out, start)?;
        if bits > 8 {
            let width = out.size((bits / 8).into());
            room = out.exprs().binary(BinOp::Div, room, width);
        }
        Some(Characters { start, bits, room })
    }

    fn at(
        out: &mut impl Caller,
        call: &Call<'_>,
        values: &[Val],
        pointer: &Pointer,
    ) -> Option<Self> {
        let Operand::Argument(Parameter(at)) = pointer.operand else { return None };
        let &Val::Int(start, Type::Pointer(ref element)) = values.get(at)? else { return None };
        let bits = match **element {
            Type::Int(character) => character.bits,
            Type::Void => 8,
            _ => return None,
        };
        Characters::new(out, Source::Argument(*call.args.get(at)?), start, bits)
    }

    /// Whether a read of at most `limit` characters may go beyond the member.
    fn may_be_left(&self, out: &mut impl Caller, limit: Option<ExprId>) -> ExprId {
        match limit {
            Some(limit) => out.exprs().cmp(CmpOp::Lt, self.room, limit),
            None => out.exprs().truth_const(true),
        }
    }

    /// Whether a read of a string of `length` characters, which stops at `limit`, goes beyond the member.
    fn is_left(&self, out: &mut impl Caller, length: ExprId, limit: Option<ExprId>) -> ExprId {
        let may_be_left = self.may_be_left(out, limit);
        let has_no_terminator = out.exprs().cmp(CmpOp::Le, self.room, length);
        out.exprs().and(may_be_left, has_no_terminator)
    }

    /// Checks that a read of a string of `length` characters stops within the member, at the terminator or at `limit`.
    pub(crate) fn check_end(&self, out: &mut impl Caller, length: ExprId, limit: Option<ExprId>) {
        let cond = self.is_left(out, length, limit);
        let (one, width) = (out.size(1), out.size((self.bits / 8).into()));
        let with_terminator = out.exprs().binary(BinOp::Add, length, one);
        let [bytes, room] =
            [with_terminator, self.room].map(|it| out.exprs().binary(BinOp::Mul, it, width));
        out.guard(Fault::OutOfBoundsRead, cond, Operands::Room { bytes, room });
    }

    /// Like [`Self::check_end`], but only leaves the check open, since the function may stop before the terminator.
    /// Headers of archives have numbers that end with a space, and programs customarily pass such a member to `strtol`.
    pub(crate) fn doubt_end(
        &self,
        out: &mut impl Caller,
        call: &Call<'_>,
        length: ExprId,
        limit: Option<ExprId>,
    ) {
        let cond = self.is_left(out, length, limit);
        let what = format!(
            "the number of bytes that '{}' reads in a member array without a terminator",
            plain_name(call.name)
        );
        self.doubt(out, cond, &what, Fault::OutOfBoundsRead);
    }

    /// Leaves an access to at most `count` characters open if the member has fewer, as in `memchr(s.name, 0, 100)`.
    pub(crate) fn doubt_range(
        &self,
        out: &mut impl Caller,
        call: &Call<'_>,
        count: ExprId,
        fault: Fault,
    ) {
        let cond = self.may_be_left(out, Some(count));
        let what = format!(
            "the number of bytes that '{}' accesses in a member array that is shorter than its limit",
            plain_name(call.name)
        );
        self.doubt(out, cond, &what, fault);
    }

    /// Emits a guard that fails where `cond` holds, if the unmodelled number `what` lies beyond the member.
    fn doubt(&self, out: &mut impl Caller, cond: ExprId, what: &str, fault: Fault) {
        if out.exprs().as_truth(cond) != Some(false) {
            out.when(cond, |out| {
                let count = out.unmodelled(what, &Type::Int(out.machine().size_type()));
                let count = out.promoted(count);
                check_room(out, self.room, count, fault);
            });
        }
    }
}

/// Checks that the function stops reading a string within its member array.
fn check_string_in_member(
    out: &mut impl Caller,
    call: &Call<'_>,
    values: &[Val],
    read: &StringRead<'_>,
) -> Option<()> {
    let text = Characters::at(out, call, values, &read.pointer)?;
    let limit = match read.limit {
        Some(limit) => Some(evaluate(out, values, limit)?),
        None => None,
    };
    let mut is_checked = text.may_be_left(out, limit);
    if read.pointer.may_be_null {
        let is_present = out.exprs().truth(text.start);
        is_checked = out.exprs().and(is_checked, is_present);
    }
    if out.exprs().as_truth(is_checked) == Some(false) {
        return None;
    }
    out.when(is_checked, |out| {
        let length = check_string(out, text.start, text.bits, limit.map(|_| text.room));
        if read.may_stop {
            text.doubt_end(out, call, length, None);
        } else {
            text.check_end(out, length, None);
        }
    });
    Some(())
}

/// Leaves the accesses open that a model makes through the pointers that it loads, as `strsep` and `vsscanf` do,
/// if such a pointer may be derived from a member array.
pub(crate) fn doubt_loaded_pointers(out: &mut impl Caller, call: &Call<'_>) {
    for &arg in call.args {
        if let Some(fault) = out.fault_of_loaded_pointers(arg) {
            let what = format!(
                "the number of bytes by which '{}' leaves the member array from which a stored pointer is derived",
                plain_name(call.name)
            );
            let excess = out.unmodelled(&what, &Type::Int(out.machine().size_type()));
            let excess = out.promoted(excess);
            out.guard(fault, excess, Operands::Value(excess));
        }
    }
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
    let room = Source::Argument(call.args[at]).room_for_writes(out, pointer)?;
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
