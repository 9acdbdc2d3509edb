// SPDX-License-Identifier: Apache-2.0
//! Writes of *plain data*, which is no part of an address.
//!
//! A pointer that such a write overlaps becomes invalid, so an access through it fails its own check. After any
//! other write it is a number, and may point to each exposed object.

use cfa::{BinOp, ExprKind, Op, Role};
use mem_unknowns::Heap;
use mem_values::flags::Flags;
use mem_values::hull::Values;
use numeric::Interval;

use crate::cells::Location;
use crate::state::{ObjectIndex, State, Value};

/// The starts of the names of the library models that write only text.
const TEXT_WRITERS: [&str; 4] = ["str", "stp", "__print_", "fgets"];

/// Whether the user has called a function of the C library that writes only text.
pub(crate) fn writes_text(heap: &Heap) -> bool {
    let module = heap.module();
    let Op::Call { callee: func, .. } = module.graph.edges[heap.users_edge.index()].op else {
        return false;
    };
    let name = || cfa::plain_name(&module.funcs[func.index()].name);
    heap.tables.checks_bounds
        && module.is_model(func)
        && TEXT_WRITERS.iter().any(|start| name().starts_with(start))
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

/// Whether the number in `range` that the current edge stores is no half of an address. A small number is none. Nor
/// is a signed member that is a sum or has a known bound, whereas a member that is only copied may be one.
fn is_count(heap: &Heap, range: Interval) -> bool {
    if range.abs().high < SMALL {
        return true;
    }
    let module = heap.module();
    let Op::Store { value, .. } = module.graph.edges[heap.edge.index()].op else { return false };
    let cfa::Expr { kind, ty } = module.exprs.get(value);
    let is_sum = matches!(kind, ExprKind::Binary(BinOp::Add | BinOp::Sub, ..));
    let is_bounded = range.fits(*ty) && range.low > -SMALL;
    ty.signed
        && (is_sum || is_bounded)
        && heap
            .accessed_member()
            .is_some_and(|it| i128::from(it.structure_size) > heap.word_bytes())
}

/// What a pointer holds after the plain data `values` has overwritten some of its bytes.
pub(crate) fn invalid_pointer(values: &Values) -> Values {
    Values::only(Flags::UNDEFINED | Flags::ZERO | values.flags & Flags::UNINITIALISED)
}

/// The lower half of an address may be any number, so a number below this bound is none.
const SMALL: i128 = 1 << 16;

impl State {
    /// Whether the store of `value` to `location` at the current edge writes plain data.
    pub(crate) fn is_plain_data(&self, heap: &Heap, location: Location, value: &Value) -> bool {
        // The address of a device is a constant.
        let is_part = value.ty.bits < heap.word.bits
            && heap.tables.checks_bounds
            && heap.module().device_memory.is_empty();
        stores_variant_number(heap)
            || is_part
                && match location.bytes {
                    1 => {
                        value.as_constant().is_some() && location.offset.as_constant().is_none()
                            || writes_text(heap)
                    }
                    4 => is_count(heap, self.numbers.interval(&value.form)),
                    _ => false,
                }
    }

    /// Whether the anchor of `object` is one of the program's functions or else a number, in a program for a 64-bit host.
    /// No code lies at a fixed address there, so the number is data that was read in place of a function.
    pub(crate) fn is_data_among_functions(&self, heap: &Heap, object: ObjectIndex) -> bool {
        let data = self.object(object);
        heap.word.bits == 64
            && heap.tables.checks_bounds
            && heap.module().device_memory.is_empty()
            && data.flags & Flags::WILD == Flags::NUMBER
            && data.flags.contains(Flags::UNDEFINED)
            && !data.targets.is_empty()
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
