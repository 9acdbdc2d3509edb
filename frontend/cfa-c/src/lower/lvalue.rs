// SPDX-License-Identifier: Apache-2.0
//! Lvalues: their storage, loads and stores.
//!
//! A scalar whose address is never taken is a variable. Such a structure without arrays is split
//! into one variable per member (scalar replacement of aggregates); a small union or a structure
//! with bit-fields is a single variable, accessed by shifts and masks. Everything else is in
//! memory.

use c_sema::declarations::Declarations;
use c_sema::qualification::Qualifications;
use c_sema::selection::Selection;
use std::rc::Rc;

pub(super) use c_expand::{Place, Slot};
use cfa::ids::{ExprId, RegionId, VarId};
use cfa::ir::{BinOp, FloatTy, HavocOrigin, IntTy, Op};

use crate::ast::{Expr, ExprRef, Range, Unary};
use crate::layout::{Leaf, leaves, non_atomic};
use crate::types::{Type, int};

use super::{Binding, Lower, Val};

/// The maximum number of leaves in an unrolled copy.
pub(super) const PARTS: usize = 256;

const VOLATILE: HavocOrigin = HavocOrigin::External(cfa::firmware::External::Volatile);

const BYTE: IntTy = IntTy { bits: 8, signed: false };

/// The bits of a bit-field.
#[derive(Clone, Copy, Debug)]
pub(super) struct Bits {
    /// The unsigned storage unit that contains the field.
    pub(super) unit: IntTy,
    /// The number of bytes of the unit that exist, if they are accessed one by one.
    pub(super) bytes: Option<u32>,
    /// The lowest bit.
    pub(super) shift: u32,
    /// The bits of its first byte that precede it.
    pub(super) preceding: u32,
    pub(super) width: u32,
}

#[derive(Clone, Debug)]
pub(super) struct Lvalue {
    pub(super) place: Place,
    pub(super) ty: Type,
    pub(super) bits: Option<Bits>,
    /// Whether a read is an input.
    pub(super) is_input: bool,
    /// Whether no handler can interrupt an access or update, which they otherwise could.
    pub(super) is_atomic: bool,
}

impl Lvalue {
    pub(super) fn new(place: Place, ty: Type) -> Self {
        Lvalue { place, ty, bits: None, is_input: false, is_atomic: false }
    }

    fn unmodelled(why: impl Into<Rc<str>>, ty: Type) -> Self {
        Lvalue::new(Place::Unmodelled(why.into()), ty)
    }
}

impl<'a> Lower<'a> {
    /// Lowers an expression as an lvalue.
    pub(super) fn lvalue(&mut self, at: ExprRef) -> Lvalue {
        let mut lvalue = self.designated_object(at);
        lvalue.is_input = self.is_volatile_input(at)
            && !matches!(lvalue.place, Place::Memory(address) if self.exprs.as_const(address).is_some());
        lvalue.is_atomic = self.preemptible && self.qualification(at).top().atomic;
        self.note_lvalue(at, &lvalue);
        lvalue
    }

    fn designated_object(&mut self, at: ExprRef) -> Lvalue {
        if let Some(value) = self.selected(at) {
            return self.lvalue(value);
        }
        if let Some(errno) = self.as_errno(at) {
            return errno;
        }
        let range = self.expr_range(at);
        match self.ast().expr(at) {
            Expr::Ident(name) => self.named(name, range),
            Expr::Unary(Unary::Deref, arg) => {
                let value = self.value(*arg);
                match value {
                    Val::Int(expr, Type::Pointer(inner)) => {
                        self.check_alignment(expr, &inner, range);
                        Lvalue::new(Place::Memory(expr), (*inner).clone())
                    }
                    Val::Opaque(Type::Pointer(inner), why) => {
                        Lvalue::unmodelled(why, (*inner).clone())
                    }
                    _ => {
                        self.unsupported("dereference of a non-pointer", range);
                        Lvalue::unmodelled("dereference", Type::int(self.machine))
                    }
                }
            }
            Expr::Index(array, index) => {
                let begin = self.begin();
                // An array may be a member of a packed structure.
                let checks_alignment = self.is_checked(cfa::Fault::MisalignedAccess)
                    && matches!(self.type_of(*array), Type::Pointer(_));
                let first = self.value(*array);
                let mut pending = [self.subscripted(first, self.expr_range(*array))];
                let (length, second) = (self.array_length(*array), *index);
                let index = self.sequence(begin, &mut pending, second, range);
                let index = c_arith::saturated(&mut self.emitter(range), index);
                let length = length.or_else(|| self.array_length(second));
                let [array] = pending;
                let (array, index) =
                    if array.pointee().is_some() { (array, index) } else { (index, array) };
                match array {
                    Val::Int(base, Type::Pointer(element)) => {
                        self.check_subscript(&index, length, &element, range);
                        if checks_alignment {
                            self.check_alignment(base, &element, range);
                        }
                        let addr = self.element(base, index, &element, false, range);
                        Lvalue::new(Place::Memory(addr), (*element).clone())
                    }
                    Val::Opaque(Type::Pointer(element), why) => {
                        Lvalue::unmodelled(why, (*element).clone())
                    }
                    _ => {
                        self.unsupported("subscript of a non-array", range);
                        Lvalue::unmodelled("subscript", Type::int(self.machine))
                    }
                }
            }
            Expr::Member { object, field, arrow } => {
                let record = if *arrow {
                    if matches!(self.ast().expr(*object), Expr::Unary(Unary::AddrOf, _)) {
                        self.mark_use(at, super::checks::Use::Read);
                    }
                    match self.value(*object) {
                        Val::Int(expr, Type::Pointer(inner)) => {
                            self.check_alignment(expr, &inner, range);
                            Lvalue::new(Place::Memory(expr), (*inner).clone())
                        }
                        Val::Opaque(Type::Pointer(inner), why) => {
                            Lvalue::unmodelled(why, (*inner).clone())
                        }
                        _ => Lvalue::unmodelled("member", Type::Void),
                    }
                } else {
                    self.lvalue(*object)
                };
                if self.has_qualifiers[self.file] {
                    self.qualify_member(at, &record.ty);
                }
                match self.member_of(&record, field) {
                    Some(member) => member,
                    None => {
                        self.unsupported(format!("the member '{field}'"), range);
                        Lvalue::unmodelled("member", Type::int(self.machine))
                    }
                }
            }
            Expr::Str(text) => self.string(text),
            Expr::Compound(name, init) => {
                let base = self.spec_type(&name.spec);
                let ty = self.declarator_type(base, &name.declarator);
                let literal = self.compound_literal(ty, *init, range);
                let is_constant =
                    self.spec_qualification(&name.spec).derive(&name.declarator).top().constant;
                if is_constant && let Place::Memory(address) = literal.place {
                    self.note_literal(address, None);
                }
                let is_static = self.at_file_scope() && self.file < self.library;
                if self.options.nondet_static
                    && is_static
                    && !is_constant
                    && self.unevaluated_at.is_none()
                {
                    self.havoc_lvalue(&literal, false, range);
                }
                literal
            }
            _ => match self.value(at) {
                Val::Aggregate(place, ty) => Lvalue::new(place, ty),
                Val::Opaque(ty, why) => Lvalue::unmodelled(why, ty),
                Val::Int(_, ty) => Lvalue::unmodelled("assignment to an expression", ty),
                Val::Void => Lvalue::unmodelled("void value", Type::Void),
            },
        }
    }

    /// Whether an expression designates an object.
    pub(super) fn is_lvalue(&self, at: ExprRef) -> bool {
        match self.ast().expr(at) {
            Expr::Ident(name @ ("true" | "false" | "nullptr")) if self.lookup(name).is_none() => {
                false
            }
            Expr::Ident(name) => !matches!(self.lookup(name), Some(Binding::Const(..))),
            Expr::Unary(Unary::Deref, _) | Expr::Index(..) | Expr::Member { .. } => true,
            Expr::Str(_) | Expr::Compound(..) => true,
            _ => false,
        }
    }

    fn named(&mut self, name: &str, range: Range) -> Lvalue {
        self.note_reference(name, range);
        match self.lookup(name).cloned() {
            Some(Binding::Var(var, ty)) => {
                Lvalue::new(Place::Vars(Rc::new([Slot { offset: 0, var }]), 0), ty)
            }
            Some(Binding::Place(place, ty)) => Lvalue::new(place, ty),
            Some(Binding::Opaque(ty)) => {
                self.sites.opaque_access(self.cur, name);
                let why = match &ty {
                    Type::Unknown(_) => ty.describe().to_owned(),
                    _ => format!("{} '{name}'", ty.describe()),
                };
                Lvalue::unmodelled(why, ty)
            }
            Some(Binding::Func(func)) => {
                let ty = self.signatures[func.index()].function_type();
                if let Some(place) = self.unallocated(name) {
                    return Lvalue::new(place, Type::Function(ty.into()));
                }
                let addr = self.function_address(func);
                Lvalue::new(Place::Memory(addr), Type::Function(ty.into()))
            }
            None if matches!(name, "__func__" | "__FUNCTION__" | "__PRETTY_FUNCTION__") => {
                let text = self.cx.name.bytes().map(i128::from).collect();
                self.string_object(text, self.plain_char)
            }
            None => {
                self.undeclared(name, range);
                Lvalue::unmodelled("no variable", Type::int(self.machine))
            }
            Some(Binding::Typedef(_) | Binding::Const(..)) => {
                self.unsupported(format!("'{name}' in place of a variable"), range);
                Lvalue::unmodelled("no variable", Type::int(self.machine))
            }
        }
    }

    /// Looks up a member, searching anonymous structures and unions too.
    pub(super) fn member_of(&mut self, record: &Lvalue, name: &str) -> Option<Lvalue> {
        let Type::Record(index) = record.ty else { return self.complex_part(record, name) };
        let (bit, member) = crate::layout::find_member(&self.records, index, name)?;
        let known = self.records[index].layout.is_some();
        let (ty, width) = (member.ty.clone(), member.width);
        let gaps = if width.is_some() { self.padding_to_avoid(record) } else { Vec::new() };
        Some(self.part(&record.place, bit, ty, width, known, &gaps))
    }

    /// The subobject at a bit offset. No access to a bit-field touches the bytes in `gaps`.
    pub(super) fn part(
        &mut self,
        whole: &Place,
        bit: u64,
        ty: Type,
        width: Option<u32>,
        known: bool,
        gaps: &[std::ops::Range<u64>],
    ) -> Lvalue {
        if !known {
            return Lvalue::unmodelled("member of a type whose layout is not known", ty);
        }
        let Some(width) = width else { return Lvalue::new(self.offset_place(whole, bit / 8), ty) };
        let end = bit + u64::from(width) - 1;
        let (bytes, preceding) = ((end / 8 - bit / 8 + 1) as u32, (bit % 8) as u32);
        // On i386 a unit of 64 bits may begin at a multiple of 32.
        let units = [(8u64, 8u64), (16, 16), (32, 32), (64, 64), (64, 32)];
        let smallest = units.into_iter().find(|(unit, step)| end < bit / step * step + unit);
        let has_padding = smallest.is_some_and(|(unit, step)| {
            let start = bit / step * step / 8;
            gaps.iter().any(|gap| start < gap.end && gap.start < start + unit / 8)
        });
        if (self.tables.packed_fields || has_padding) && bytes <= 8 {
            let unit = IntTy { bits: 8 * bytes.next_power_of_two(), signed: false };
            let shift = self.shift_in(8 * bytes, preceding, width);
            let bits = Some(Bits { unit, bytes: Some(bytes), shift, preceding, width });
            return Lvalue { bits, ..Lvalue::new(self.offset_place(whole, bit / 8), ty) };
        }
        let Some((unit, step)) = smallest else {
            return Lvalue::unmodelled("bit-field across units", ty);
        };
        let place = self.offset_place(whole, bit / step * step / 8);
        let unit = IntTy { bits: unit as u32, signed: false };
        let shift = self.shift_in(unit.bits, (bit % step) as u32, width);
        Lvalue {
            bits: Some(Bits { unit, bytes: None, shift, preceding, width }),
            ..Lvalue::new(place, ty)
        }
    }

    /// The lowest bit of a part of an integer of `whole` bits, given its position in address order.
    pub(super) fn shift_in(&self, whole: u32, position: u32, width: u32) -> u32 {
        if self.machine.big_endian { whole - position - width } else { position }
    }

    /// The value at an lvalue: a scalar is loaded, an array or function becomes its address.
    pub(super) fn rvalue(&mut self, lvalue: Lvalue, range: Range) -> Val {
        let Lvalue { place, ty, bits, is_input, is_atomic } = lvalue;
        let storage = ty.storage(self.machine);
        match (&ty, place, storage, bits) {
            (_, Place::Unmodelled(why), ..) => Val::Opaque(ty.decayed(), why),
            (_, place, Some(storage), Some(bits)) => {
                let mut unit = self.load_unit(&place, bits, range);
                if is_input {
                    unit = self.any_integer(VOLATILE, bits.unit, range);
                }
                let expr = self.extract_bits(unit, bits.shift, bits.width, storage);
                self.promoted_field(expr, ty, bits.width, range)
            }
            (_, place, Some(storage), None) => {
                let begin = is_atomic.then(|| self.node_of_its_own(range));
                let expr = self.load(&place, storage, ty.format(), range);
                self.end_atomic(begin, range);
                let value =
                    if is_input { self.havoc(VOLATILE, &ty, range) } else { Val::Int(expr, ty) };
                c_arith::without_padding(&mut self.exprs, value)
            }
            (Type::Array(..) | Type::Vla(..) | Type::Function(_), Place::Memory(addr), ..) => {
                self.note_decay(&ty, range);
                Val::Int(addr, ty.decayed())
            }
            // An array in a value that has no address, such as a returned structure: the array
            // alone moves to memory.
            (Type::Array(..), place @ Place::Vars(..), ..) => {
                let (binding, lifetime) =
                    self.local_binding("(array)", ty.clone(), true, true, range.0);
                self.start_lifetime(&lifetime, true, range);
                match binding {
                    Binding::Place(to @ Place::Memory(addr), _) => {
                        self.note_temporary(addr, range);
                        self.copy(&to, &place, &ty, range);
                        Val::Int(addr, ty.decayed())
                    }
                    _ => Val::Opaque(ty.decayed(), ty.describe().into()),
                }
            }
            (Type::Record(_) | Type::Vector(..), place, ..) => {
                Val::Aggregate(place, non_atomic(&ty, &self.records).clone())
            }
            (_, place, ..) if ty.is_multiword() => self.read_multiword(&place, &ty, range),
            (Type::Void, ..) => Val::Void,
            (_, Place::Memory(addr), ..) => {
                self.size_of(&ty)
                    .into_iter()
                    .for_each(|bytes| self.check_range(addr, bytes, false, range));
                Val::Opaque(ty.decayed(), ty.describe().into())
            }
            _ => Val::Opaque(ty.decayed(), ty.describe().into()),
        }
    }

    /// The value of a bit-field after the integer promotions, which go by its width (C17
    /// 6.3.1.1p2).
    fn promoted_field(&mut self, value: ExprId, ty: Type, width: u32, range: Range) -> Val {
        match ty {
            Type::Int(declared) if width <= self.machine.int_bits => {
                let bits = self.machine.int_bits;
                let promoted = IntTy { bits, signed: width < bits || declared.signed };
                Val::Int(self.exprs.cast(value, promoted), Type::Int(promoted))
            }
            // gcc computes in the width of the field, and clang in the declared type.
            Type::Int(declared)
                if width < declared.bits && self.options.dialect.compiler == cfa::Compiler::Gcc =>
            {
                self.rely_on_dialect("operators compute in the width of a wide bit-field", range);
                let exact = Type::BitInt(IntTy { bits: width, ..declared });
                let storage = exact.storage(self.machine).expect("a scalar type");
                Val::Int(self.exprs.cast(value, storage), exact)
            }
            ty => Val::Int(value, ty),
        }
    }

    fn load_unit(&mut self, place: &Place, bits: Bits, range: Range) -> ExprId {
        let Some(bytes) = bits.bytes else { return self.load(place, bits.unit, None, range) };
        let zero = self.exprs.constant(bits.unit, 0);
        (0..bytes).fold(zero, |unit, at| {
            let place = self.offset_place(place, at.into());
            let byte = self.load(&place, BYTE, None, range);
            self.insert_bits(unit, byte, self.shift_in(8 * bytes, 8 * at, 8), 8)
        })
    }

    fn store_unit(&mut self, place: &Place, bits: Bits, unit: ExprId, range: Range) {
        let Some(bytes) = bits.bytes else { return self.store_at(place, unit, range) };
        let unit = self.saved(unit, range);
        for at in 0..bytes {
            let place = self.offset_place(place, at.into());
            let byte = self.extract_bits(unit, self.shift_in(8 * bytes, 8 * at, 8), 8, BYTE);
            self.store_at(&place, byte, range);
        }
    }

    /// Extracts a bit-field from its storage unit.
    fn extract_bits(&mut self, unit: ExprId, shift: u32, width: u32, storage: IntTy) -> ExprId {
        let ty = self.exprs.ty(unit);
        if !storage.signed {
            let by = self.exprs.constant(ty, i128::from(shift));
            let low = self.exprs.binary(BinOp::Shr, unit, by);
            let mask = self.exprs.constant(ty, (1i128 << width) - 1);
            let low = self.exprs.binary(BinOp::BitAnd, low, mask);
            return self.exprs.cast(low, storage);
        }
        let signed = IntTy { bits: ty.bits, signed: true };
        let unit = self.exprs.cast(unit, signed);
        let up = self.exprs.constant(signed, i128::from(ty.bits - shift - width));
        let high = self.exprs.binary(BinOp::Shl, unit, up);
        let down = self.exprs.constant(signed, i128::from(ty.bits - width));
        let value = self.exprs.binary(BinOp::Shr, high, down);
        self.exprs.cast(value, storage)
    }

    /// The variable that contains an access, and the bit offset within it.
    fn slot(&self, slots: &[Slot], offset: u64, bits: u32) -> Option<(VarId, u32)> {
        slots.iter().find_map(|slot| {
            let width = u64::from(self.vars[slot.var.index()].ty.bits);
            let shift = offset.checked_sub(slot.offset)? * 8;
            (shift + u64::from(bits) <= width)
                .then(|| (slot.var, self.shift_in(width as u32, shift as u32, bits)))
        })
    }

    /// Loads an integer of type `ty`.
    pub(super) fn load(
        &mut self,
        place: &Place,
        ty: IntTy,
        float: Option<FloatTy>,
        range: Range,
    ) -> ExprId {
        match place {
            Place::Vars(slots, offset) => {
                let Some((var, shift)) = self.slot(slots, *offset, ty.bits) else {
                    return self.load_pieces(slots, *offset, ty, range);
                };
                let of_var = self.vars[var.index()].ty;
                let value = self.exprs.var(var, of_var);
                if of_var.bits == ty.bits {
                    return self.exprs.cast(value, ty);
                }
                let unsigned = IntTy { bits: of_var.bits, signed: false };
                let value = self.exprs.cast(value, unsigned);
                let shift = self.exprs.constant(unsigned, i128::from(shift));
                let value = self.exprs.binary(BinOp::Shr, value, shift);
                self.exprs.cast(value, ty)
            }
            Place::Memory(addr) => {
                let var = self.temporary(ty);
                self.vars[var.index()].float = float;
                self.emit(Op::Load { var, addr: *addr, region: RegionId::SHARED }, range);
                let value = self.exprs.var(var, ty);
                if self.machine.big_endian && ty.bits > 8 {
                    // The pass `byte_order` reverses the bytes here if their order can be observed.
                    self.emit(Op::Assign { var, value }, range);
                }
                value
            }
            Place::Unmodelled(why) => {
                self.unsupported(&**why, range);
                let var = self.temporary(ty);
                self.exprs.var(var, ty)
            }
        }
    }

    /// Stores an integer; its type determines the access size.
    pub(super) fn store_at(&mut self, place: &Place, value: ExprId, range: Range) {
        let ty = self.exprs.ty(value);
        match place {
            Place::Vars(slots, offset) => {
                let Some((var, shift)) = self.slot(slots, *offset, ty.bits) else {
                    return self.store_pieces(slots, *offset, value, range);
                };
                let of_var = self.vars[var.index()].ty;
                if of_var.bits == ty.bits {
                    let value = self.exprs.cast(value, of_var);
                    return self.store(var, value, range);
                }
                let old = self.exprs.var(var, of_var);
                let unsigned = IntTy { bits: of_var.bits, signed: false };
                let old = self.exprs.cast(old, unsigned);
                let new = self.insert_bits(old, value, shift, ty.bits);
                let value = self.exprs.cast(new, of_var);
                let value = self.bounded(value, range);
                self.emit(Op::Assign { var, value }, range);
            }
            Place::Memory(addr) => {
                self.emit(Op::Store { addr: *addr, value, region: RegionId::SHARED }, range)
            }
            Place::Unmodelled(why) => self.unsupported(&**why, range),
        }
    }

    /// Splits an access across variables: (variable, bit offset in it, bit offset in the value,
    /// width). Returns `None` if some bytes are not covered.
    fn pieces(
        &self,
        slots: &[Slot],
        offset: u64,
        bits: u32,
    ) -> Option<Vec<(VarId, u32, u32, u32)>> {
        let mut found = Vec::new();
        let mut done = 0;
        while done < bits {
            let (var, shift) = self.slot(slots, offset + u64::from(done / 8), 8)?;
            let whole = self.vars[var.index()].ty.bits;
            let position = self.shift_in(whole, shift, 8);
            let count = (whole - position).min(bits - done);
            found.push((
                var,
                self.shift_in(whole, position, count),
                self.shift_in(bits, done, count),
                count,
            ));
            done += count;
        }
        Some(found)
    }

    /// Loads an integer that spans variables, as in a structure that is passed in equal-sized
    /// chunks.
    fn load_pieces(&mut self, slots: &[Slot], offset: u64, ty: IntTy, range: Range) -> ExprId {
        let Some(pieces) = self.pieces(slots, offset, ty.bits) else {
            self.unsupported("part of a structure", range);
            let var = self.temporary(ty);
            return self.exprs.var(var, ty);
        };
        let unsigned = IntTy { bits: ty.bits, signed: false };
        let mut whole = self.exprs.constant(unsigned, 0);
        for (var, shift, above, count) in pieces {
            let of_var = self.vars[var.index()].ty;
            let value = self.exprs.var(var, of_var);
            let value =
                self.extract_bits(value, shift, count, IntTy { bits: of_var.bits, signed: false });
            let value = self.exprs.cast(value, unsigned);
            whole = self.insert_bits(whole, value, above, count);
        }
        self.exprs.cast(whole, ty)
    }

    fn store_pieces(&mut self, slots: &[Slot], offset: u64, value: ExprId, range: Range) {
        let ty = self.exprs.ty(value);
        let Some(pieces) = self.pieces(slots, offset, ty.bits) else {
            return self.unsupported("part of a structure", range);
        };
        // The value may read the variables being overwritten.
        let value = self.saved(value, range);
        let unsigned = IntTy { bits: ty.bits, signed: false };
        let value = self.exprs.cast(value, unsigned);
        for (var, shift, above, count) in pieces {
            let of_var = self.vars[var.index()].ty;
            let above = self.exprs.constant(unsigned, i128::from(above));
            let part = self.exprs.binary(BinOp::Shr, value, above);
            let old = self.exprs.var(var, of_var);
            let old = self.exprs.cast(old, IntTy { bits: of_var.bits, signed: false });
            let new = self.insert_bits(old, part, shift, count);
            let value = self.exprs.cast(new, of_var);
            self.emit(Op::Assign { var, value }, range);
        }
    }

    /// Inserts the low `width` bits of `value` into `old` at bit `shift`.
    pub(super) fn insert_bits(
        &mut self,
        old: ExprId,
        value: ExprId,
        shift: u32,
        width: u32,
    ) -> ExprId {
        let ty = self.exprs.ty(old);
        let ones = (1i128 << width) - 1;
        let keep = self.exprs.constant(ty, !(ones << shift));
        let old = self.exprs.binary(BinOp::BitAnd, old, keep);
        let value = self.exprs.cast(value, ty);
        let mask = self.exprs.constant(ty, ones);
        let value = self.exprs.binary(BinOp::BitAnd, value, mask);
        let by = self.exprs.constant(ty, i128::from(shift));
        let value = self.exprs.binary(BinOp::Shl, value, by);
        self.exprs.binary(BinOp::BitOr, old, value)
    }

    /// Stores a scalar, already converted to the lvalue's type, and returns the stored value.
    pub(super) fn write(&mut self, lvalue: &Lvalue, value: ExprId, range: Range) -> Val {
        let Some(bits) = lvalue.bits else {
            if let Place::Vars(slots, offset) = &lvalue.place
                && let Some((var, _)) = self.slot(slots, *offset, self.exprs.ty(value).bits)
                && self.vars[var.index()].ty == self.exprs.ty(value)
            {
                self.store(var, value, range);
                return self.read(var, &lvalue.ty);
            }
            let overwritten = self.is_overwritten(value, &lvalue.place);
            self.store_at(&lvalue.place, value, range);
            let ty = self.exprs.ty(value);
            let format = lvalue.ty.format();
            let value =
                if overwritten { self.load(&lvalue.place, ty, format, range) } else { value };
            return Val::Int(value, lvalue.ty.clone());
        };
        let field = IntTy { bits: bits.width, ..self.exprs.ty(value) };
        c_arith::check_narrowing(&mut self.emitter(range), value, field);
        let overwritten = self.is_overwritten(value, &lvalue.place);
        let old = self.load_unit(&lvalue.place, bits, range);
        let new = self.insert_bits(old, value, bits.shift, bits.width);
        let new = self.bounded(new, range);
        self.store_unit(&lvalue.place, bits, new, range);
        let storage = self.exprs.ty(value);
        let (unit, shift) = if overwritten {
            (self.load_unit(&lvalue.place, bits, range), bits.shift)
        } else {
            (self.exprs.cast(value, bits.unit), 0)
        };
        let value = self.extract_bits(unit, shift, bits.width, storage);
        self.promoted_field(value, lvalue.ty.clone(), bits.width, range)
    }

    /// Whether a write to `place` may change `value`.
    fn is_overwritten(&self, value: ExprId, place: &Place) -> bool {
        let Place::Vars(slots, _) = place else { return false };
        self.exprs.vars(value).iter().any(|var| slots.iter().any(|slot| slot.var == *var))
    }

    /// Temporaries for a value of structure type.
    pub(super) fn temporary_place(&mut self, ty: &Type) -> Place {
        match leaves(ty, &self.records, self.machine, PARTS) {
            Some(parts) => {
                let slots: Vec<Slot> = parts
                    .iter()
                    .map(|part| {
                        let var = self.temporary(part.ty);
                        self.vars[var.index()].float = part.float;
                        Slot { offset: part.offset, var }
                    })
                    .collect();
                Place::Vars(slots.into(), 0)
            }
            None => Place::Unmodelled(format!("value of a large {}", ty.describe()).into()),
        }
    }

    /// Variables for the parts of an object.
    pub(super) fn slots(
        &mut self,
        name: &str,
        parts: &[Leaf],
        scope: cfa::ir::Scope,
    ) -> Rc<[Slot]> {
        parts
            .iter()
            .map(|part| {
                let var = self.new_var(&format!("{name}{}", part.path), part.ty, scope, false);
                self.vars[var.index()].float = part.float;
                self.vars[var.index()].member = part.member().map(Into::into);
                Slot { offset: part.offset, var }
            })
            .collect()
    }

    /// `&arg`.
    pub(super) fn address(&mut self, arg: ExprRef, range: Range) -> Val {
        self.mark_use(arg, super::checks::Use::Address);
        let lvalue = self.lvalue(arg);
        let ty = Type::Pointer(lvalue.ty.into());
        match (lvalue.place, lvalue.bits) {
            (Place::Memory(addr), None) => {
                let result = Val::Int(addr, ty);
                if matches!(self.ast().expr(arg), Expr::Index(..)) {
                    self.check_in_bounds(&result, range);
                }
                result
            }
            (Place::Unmodelled(why), _) => Val::Opaque(ty, why),
            (Place::Memory(_) | Place::Vars(..), _) => {
                self.unsupported("address of a non-addressable value", range);
                Val::Opaque(ty, "address".into())
            }
        }
    }

    fn string(&mut self, text: &str) -> Lvalue {
        match crate::literals::string_of(text, self.options) {
            Some((units, ty)) => self.string_object(units, ty),
            None => Lvalue::unmodelled(
                "string literal with unknown characters",
                Type::Array(int(8, true).into(), None),
            ),
        }
    }
}
