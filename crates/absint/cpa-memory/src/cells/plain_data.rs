// SPDX-License-Identifier: Apache-2.0
//! Writes of *plain data*, which is no part of an address.
//!
//! A pointer that such a write overlaps becomes invalid, so an access through it fails its own check. After any
//! other write it is a number, and may point to each exposed object.

use cfa::Behaviour;
use cfa::PointerExpr;
use cfa::{BinOp, ExprKind, Op, Role};
use mem_invariants::Heap;
use mem_values::{Flags, Target, Values};
use numeric::Interval;

use crate::cells::Location;

use crate::state::{ObjectIndex, State, Value};

/// Whether the user has called a function of the C library that writes only text.
pub(crate) fn writes_text(heap: &Heap) -> bool {
    let module = heap.module();
    let Op::Call { callee: func, .. } = module.graph.edges[heap.users_edge.index()].op else {
        return false;
    };
    heap.tables.checks_bounds && module.is_model_with(func, Behaviour::WritesText)
}

/// Whether the current edge stores a number to a union in place of a pointer.
fn stores_variant_number(heap: &Heap) -> bool {
    let module = heap.module();
    let Op::Store { value, .. } = module.graph.edges[heap.edge.index()].op else { return false };
    module
        .exprs
        .converted_var(value)
        .is_some_and(|var| module.vars[var.index()].role == Role::VariantNumber)
}

/// The size in words of the structure whose member the current edge accesses; 0 if the source names none.
fn words_of_structure(heap: &Heap) -> u32 {
    heap.accessed_member().map_or(0, |it| it.structure_size.div_ceil(heap.word.bits / 8))
}

/// Whether the number in `range` that the current edge stores is no half of an address. A small number is none. Nor
/// is a signed member that is a sum or has a known bound, or a set of flags in a larger structure. A member that is
/// only copied may be one.
fn is_count(heap: &Heap, range: Interval) -> bool {
    if range.abs().high < SMALL {
        return true;
    }
    let module = heap.module();
    let Op::Store { value, .. } = module.graph.edges[heap.edge.index()].op else { return false };
    let cfa::Expr { kind, ty } = module.exprs.get(value);
    let is_sum = matches!(kind, ExprKind::Binary(BinOp::Add | BinOp::Sub, ..));
    let is_bounded = range.fits(*ty) && range.low > -SMALL;
    let changes_flags = matches!(kind, ExprKind::Binary(BinOp::BitOr | BinOp::BitAnd, ..));
    let words = words_of_structure(heap);
    ty.signed && (is_sum || is_bounded) && words > 1 || changes_flags && words > 2
}

/// Whether the current edge stores a word that is no address because of the way in which it is computed: it is a
/// distance, or a narrower integer, as the variable arguments of a call often are.
fn stores_small_word(heap: &Heap) -> bool {
    let exprs = &heap.module().exprs;
    let Op::Store { mut value, .. } = heap.ir.edge(heap.edge).op else { return false };
    loop {
        match exprs.get(value).kind {
            _ if exprs.ty(value).bits < heap.word.bits => return true,
            ExprKind::Pointer(PointerExpr::Distance(_, start)) => {
                return exprs.as_const(start).is_none();
            }
            ExprKind::Cast(operand) => value = operand,
            _ => return false,
        }
    }
}

/// Whether the current edge stores a byte that is also tested for zero, as in `while ((*to++ = *from++))`.
/// No copy of an address ends at a zero byte.
fn stores_tested_byte(heap: &Heap) -> bool {
    let Op::Store { value, .. } = heap.ir.edge(heap.edge).op else { return false };
    heap.module().exprs.converted_var(value).is_some_and(|var| {
        heap.ir.var(var).temporary && heap.tables.roles[var.index()] == mem_tables::Role::Condition
    })
}

/// Whether the current edge stores to `*cursor`, rather than to a byte at a known distance from a pointer.
fn stores_through_variable(heap: &Heap) -> bool {
    let address = heap.ir.edge(heap.edge).op.accessed_address();
    address.is_some_and(|it| heap.module().exprs.converted_var(it).is_some())
        && heap.accessed_member().is_none()
}

/// Whether `target` is a cursor that its own structure keeps for a member array, as in `struct { char *next, text[64]; }`.
/// What is written there is no part of the other members.
pub(crate) fn is_inner_cursor(heap: &mut Heap, Target { class, offsets }: Target) -> bool {
    if offsets.stride != 1
        || !heap.tables.checks_bounds
        || !heap.has_fields()
        || heap.member_texts(class).is_empty()
    {
        return false;
    }
    let mut holders = heap.class(class).holders.iter().map(|&it| heap.field(it));
    holders.any(|it| {
        it.place.class == class
            && heap.sets.in_class(it.hull.targets, class).iter().any(|it| it.offsets.stride == 1)
    })
}

/// What a pointer holds after the plain data `values` has overwritten some of its bytes.
pub(crate) fn invalid_pointer(values: &Values) -> Values {
    Values::only(Flags::UNDEFINED | Flags::ZERO | values.flags & Flags::UNINITIALISED)
}

/// The lower half of an address may be any number, so a number below this bound is none.
const SMALL: i128 = 1 << 16;

impl State {
    pub(crate) fn is_plain_data(&self, heap: &mut Heap, location: Location, value: &Value) -> bool {
        if stores_variant_number(heap) {
            return true;
        }
        // The address of a device is a constant.
        if !heap.tables.checks_bounds || !heap.module().device_memory.is_empty() {
            return false;
        }
        match (location.bytes, heap.word_bytes()) {
            (1, _) => {
                let is_character =
                    value.as_constant().is_some() || self.is_nonzero_character(value);
                let is_at_cursor =
                    location.offset.as_constant().is_none() || stores_through_variable(heap);
                is_character && is_at_cursor
                    || heap
                        .sets
                        .get(self.object(location.object).targets)
                        .to_vec()
                        .into_iter()
                        .any(|it| is_inner_cursor(heap, it))
                    || stores_tested_byte(heap)
                    || writes_text(heap)
            }

            (4, 8) => is_count(heap, self.numbers.interval(&value.form)),
            (8, 8) => {
                value.object.is_none()
                    && (stores_small_word(heap)
                        || self.numbers.interval(&value.form).abs().high < SMALL
                        || value.ty.signed && words_of_structure(heap) > 2)
            }
            _ => false,
        }
    }

    /// Whether the anchor of `object` can lead to no code but the functions that the program names, even if it is a number.
    /// On a 64-bit host no code lies at a fixed address, and the address of other code would have exposed all objects.
    pub(crate) fn leads_to_no_other_code(&self, heap: &mut Heap, object: ObjectIndex) -> bool {
        let flags = self.object(object).flags;
        heap.word.bits == 64
            && heap.module().machine.has_glibc()
            && heap.module().device_memory.is_empty()
            && heap.tables.checks_bounds
            && !heap.tables.may_execute_data
            && heap.has_fields()
            && heap.reach_of(flags) == mem_invariants::Reach::Exposed
    }

    /// Whether `value` is a number of the size of a pointer, about which nothing is known.
    pub(crate) fn is_any_word(&self, heap: &Heap, value: &Value) -> bool {
        value.object.is_none()
            && value.ty.bits == heap.word.bits
            && heap.has_fields()
            && Interval::of_type(value.ty).leq(self.numbers.interval(&value.form))
    }

    /// The `value` that has been loaded from `location`, for a copy of a structure. The copy of an invalid pointer is
    /// invalid too, and not just any number.
    pub(crate) fn as_copied(&mut self, heap: &mut Heap, location: Location, value: Value) -> Value {
        let is_any_word = self.is_any_word(heap, &value);
        let Some(cell) = self
            .cell_at(location)
            .map(|at| self.cells[at])
            .filter(|it| is_any_word && !it.is_dirty)
        else {
            return value;
        };
        let flags = self.flags_without_cells(heap, cell.object, &cell.offset, location.bytes);
        let hull = self.values_of(heap, &cell).hull;
        let has_address =
            flags.contains(Flags::VALUE) && (hull.has_addresses || !hull.targets.is_empty());
        if !flags.contains(Flags::UNDEFINED)
            || flags.intersects(Flags::WILD)
            || has_address
            || self.may_be_covered(heap, &cell)
        {
            return value;
        }
        Value {
            is_initialised: value.is_initialised,
            ..self.stray_pointer(heap, Flags::UNDEFINED, value.ty)
        }
    }
}
