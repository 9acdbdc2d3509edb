// SPDX-License-Identifier: Apache-2.0
//! Lvalues: their storage, loads and stores.
//!
//! A scalar whose address is never taken is a variable. Such a structure without arrays is split
//! into one variable per member (scalar replacement of aggregates); a small union or a structure
//! with bit-fields is a single variable, accessed by shifts and masks. Everything else is in
//! memory.

use std::rc::Rc;

use c_expand::copies::MAX_GAPS;
pub(super) use c_expand::places::PARTS;
use c_expand::places::{self, Bits};
pub(super) use c_expand::{Place, Slot};
use c_sema::{
    Declaration, DeclarationKind, TypeSite, WIDE_BIT_FIELDS, bit_field_value, is_function_name,
    padding,
};
use cfa::ExprId;
use cfa::ir::{FloatTy, HavocOrigin, IntTy};

use crate::ast::{Expr, ExprRef, Range, Unary};
use crate::layout::{Leaf, non_atomic};
use crate::types::{Type, int};

use c_sema::layout::adjacent_bit_fields;
use cfa::threads::AccessKind;

use super::{Binding, Lower, Val};

/// The size in bytes from which the members of a structure are not noted in the module.
const MAX_STRUCTURE_SIZE: u64 = 1 << 28;

const VOLATILE: HavocOrigin = HavocOrigin::External(cfa::firmware::External::Volatile);

#[derive(Clone, Debug)]
pub(super) struct Lvalue {
    pub(super) place: Place,
    pub(super) ty: Type,
    pub(super) bits: Option<Bits>,
    /// Whether each read yields a new input, as for a volatile object if the firmware options say
    /// so.
    pub(super) is_input: bool,
    /// Whether the lvalue is `_Atomic` in a program with threads or handlers, so that an access or
    /// update must not be interrupted.
    pub(super) is_atomic: bool,
    /// Whether the lvalue has the qualifier `__flash`.
    pub(super) is_in_flash: bool,
    /// Whether the lvalue is a number whose store invalidates the pointers in other members of a union.
    pub(super) is_variant_number: bool,
}

impl Lvalue {
    pub(super) fn new(place: Place, ty: Type) -> Self {
        Lvalue {
            place,
            ty,
            bits: None,
            is_input: false,
            is_atomic: false,
            is_in_flash: false,
            is_variant_number: false,
        }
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
        lvalue.is_atomic = self.preemptible && self.unit().spelling_of(at).qualifiers().atomic;
        lvalue.is_in_flash = self.machine.architecture == cfa::Architecture::Avr
            && self.unit().spelling_of(at).qualifiers().flash;
        if let Place::Memory(address) = lvalue.place
            && !self.options.firmware.device_memory.is_empty()
            && self.unit().spelling_of(at).qualifiers().volatile
        {
            self.annotations.firmware.volatile.insert(address);
        }
        lvalue.is_variant_number = matches!(lvalue.place, Place::Memory(_))
            && self.is_checked(cfa::Fault::OutOfBoundsPointer)
            && self.unit().is_variant_number(at);
        self.note_lvalue(at, &lvalue);
        self.check_unsequenced_aliases(at, &lvalue);
        lvalue
    }

    fn designated_object(&mut self, at: ExprRef) -> Lvalue {
        if let Some(value) = self.unit().selected(at) {
            return self.lvalue(value);
        }
        if let Some(errno) = self.as_errno(at) {
            return errno;
        }
        let range = self.expr_range(at);
        match self.ast().expr(at) {
            Expr::Ident(name) => self.named(at, name, range),
            Expr::Unary(Unary::Deref, arg) => {
                let value = self.value(*arg);
                match value {
                    // A plain type may stand in for one with a lowered alignment.
                    Val::Int(expr, Type::Pointer(inner))
                        if matches!(*inner, Type::Unknown(_))
                            && let plain = self.unit().type_of(at)
                            && (plain.is_real() || plain.is_multiword()) =>
                    {
                        Lvalue::new(Place::Memory(expr), plain)
                    }
                    Val::Int(expr, Type::Pointer(inner)) => {
                        self.check_member_bounds(*arg, expr, &inner, range);
                        c_expand::arith::check_alignment(&mut self.emitter(range), expr, &inner);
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
                    && matches!(self.unit().type_of(*array), Type::Pointer(_));
                let subscripted = c_bounds::pointer_operand(self.unit(), *array, *index);
                if matches!(self.ast().expr(subscripted), Expr::Member { arrow: true, .. }) {
                    self.mark_use(at, super::checks::Use::Read);
                }
                let first = self.subscripted_value(*array);
                let mut pending = [self.subscripted(first, self.expr_range(*array))];
                let (length, second) = (self.array_length(*array), *index);
                let counter = self.counter_of(*array);
                let index = self.sequence(begin, &mut pending, second, range);
                let index = c_expand::arith::saturated(&mut self.emitter(range), index);
                let length = length.or_else(|| self.array_length(second));
                let counter = counter.or_else(|| self.counter_of(second));
                let [array] = pending;
                let (array, index) =
                    if array.pointee().is_some() { (array, index) } else { (index, array) };
                match array {
                    Val::Int(base, Type::Pointer(element)) => {
                        self.check_subscript(&index, length, &element, range);
                        if length.is_none() {
                            self.check_start_of_trailing_array(subscripted, &index, range);
                        }
                        if let Some(counter) = counter {
                            self.check_count(counter, &index, &element, range);
                        }
                        if checks_alignment {
                            c_expand::arith::check_alignment(
                                &mut self.emitter(range),
                                base,
                                &element,
                            );
                        }
                        let addr = c_expand::arith::element(
                            &mut self.emitter(range),
                            base,
                            index,
                            &element,
                            false,
                        );
                        self.check_member_bounds(subscripted, addr, &element, range);
                        self.note_row(at, subscripted, addr, &element);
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
                            c_expand::arith::check_alignment(
                                &mut self.emitter(range),
                                expr,
                                &inner,
                            );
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
                self.note_counter(at, &record);
                match self.member_of(&record, field) {
                    Some(member) => {
                        self.forget_member_of_stream(&record, field, &member, range);
                        self.note_member(&record, field, &member, range);
                        if let (&Place::Memory(address), Type::Array(..)) =
                            (&member.place, &member.ty)
                        {
                            self.note_start_of_member(at, address);
                        }
                        if let (&Place::Memory(start), true) = (&record.place, *arrow) {
                            self.check_structure_in_member(
                                *object,
                                (start, &record.ty),
                                &member.ty,
                                range,
                            );
                        }
                        member
                    }
                    None => {
                        self.unsupported(format!("the member '{field}'"), range);
                        Lvalue::unmodelled("member", Type::int(self.machine))
                    }
                }
            }
            Expr::Str(text) => self.string(text),
            Expr::Compound(_, init)
                if self.ast().static_literals.contains(init) && !self.at_file_scope() =>
            {
                self.static_literal(at, *init, range)
            }
            Expr::Compound(_, init) => {
                self.evaluate_type(TypeSite::TypeName(at));
                let literal = self.compound_literal(self.unit().type_of(at), *init, range);
                let is_constant = self.unit().spelling_of(at).qualifiers().constant;
                if is_constant && let Place::Memory(address) = literal.place {
                    self.note_literal(address, None);
                }
                let is_static = self.at_file_scope() && self.file < self.library;
                if self.options.nondet_static
                    && is_static
                    && !is_constant
                    && self.unevaluated_at.is_none()
                {
                    self.havoc_lvalue(&literal, range);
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

    fn named(&mut self, at: ExprRef, name: &str, range: Range) -> Lvalue {
        self.note_reference(at, name, range);
        match self.binding(at).cloned() {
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
            None => match self.unit().referent(at) {
                Some(Declaration { kind: DeclarationKind::Enumerator(None), ty, .. }) => {
                    Lvalue::unmodelled(ty.describe(), ty.clone())
                }
                Some(_) => {
                    self.unsupported(format!("'{name}' in place of a variable"), range);
                    Lvalue::unmodelled("no variable", Type::int(self.machine))
                }
                None if is_function_name(name) => {
                    let text = self.cx.name.bytes().map(i128::from).collect();
                    self.string_object(text, self.plain_char)
                }
                None => {
                    self.undeclared(name, range);
                    Lvalue::unmodelled("no variable", Type::int(self.machine))
                }
            },
        }
    }

    /// Notes that the expression at `range` selects `member`, which has a `name` in `record`.
    fn note_member(&mut self, record: &Lvalue, name: &str, member: &Lvalue, range: Range) {
        let (&Place::Memory(start), &Place::Memory(address), &Type::Record(index), None) =
            (&record.place, &member.place, &record.ty, member.bits)
        else {
            return;
        };
        let Some((bit, _)) = crate::layout::find_member(self.records, index, name) else { return };
        let span = self.span(range);
        let outer = self.memory.members.at(start, span).unwrap_or(cfa::Member {
            offset: 0,
            structure_size: 0,
            variant: None,
        });
        let [offset, end] = [bit / 8, self.size_of_fixed_part(&record.ty)]
            .map(|bytes| u64::from(outer.offset) + bytes);
        if self.exprs.as_address(address).is_none() && offset.max(end) < MAX_STRUCTURE_SIZE {
            let structure_size = outer.structure_size.max(end as u32);
            // A union that is no part of a structure has no tag, and often serves to convert a pointer.
            let variant = if outer.structure_size > 0 {
                self.pointer_variant(index, &member.ty)
            } else {
                None
            };
            self.memory.members.add(
                address,
                span,
                cfa::Member { offset: offset as u32, structure_size, variant },
            );
        }
    }

    /// The variant that a member of type `ty` selects, if `record` is a union of pointers to structures that their
    /// sizes tell apart.
    fn pointer_variant(&self, record: usize, ty: &Type) -> Option<cfa::PointerVariant> {
        let variant = |ty: &Type| {
            let Type::Pointer(target) = ty else { return None };
            Some(cfa::PointerVariant {
                starts_with_pointer: self.unit().start_of_variant(record, target)?,
                structure_size: self.size_of_fixed_part(target) as u32,
            })
        };
        let own = variant(ty).filter(|_| self.is_checked(cfa::Fault::OtherVariant))?;
        let mut all =
            self.records[record].members.iter().flatten().filter_map(|it| variant(&it.ty));
        all.all(|other| other == own || other.structure_size != own.structure_size).then_some(own)
    }

    /// The size in bytes of `ty` without the array or union in which it ends, and without padding.
    fn size_of_fixed_part(&self, ty: &Type) -> u64 {
        match *ty {
            Type::Record(index) if !self.records[index].union => {
                let last =
                    self.records[index].members.iter().flatten().rfind(|it| it.width.is_none());
                last.map_or(0, |last| last.bit / 8 + self.size_of_fixed_part(&last.ty))
            }
            _ => ty.storage(self.machine).map_or(0, |storage| (storage.bits / 8).into()),
        }
    }

    /// Looks up a member, searching anonymous structures and unions too.
    pub(super) fn member_of(&mut self, record: &Lvalue, name: &str) -> Option<Lvalue> {
        let Type::Record(index) = record.ty else { return self.complex_part(record, name) };
        let (bit, member) = crate::layout::find_member(self.records, index, name)?;
        let known = self.records[index].layout.is_some();
        let (ty, width) = (member.ty.clone(), member.width);
        // An access to a bit-field leaves out the padding, so that it depends on no unspecified byte.
        // Where an interrupt may occur, the width of the access matters more.
        let avoids_padding =
            width.is_some() && !self.preemptible && matches!(record.place, Place::Memory(_));
        let gaps = if avoids_padding {
            padding::gaps(&record.ty, self.records, self.machine, MAX_GAPS)
        } else {
            Vec::new()
        };
        let mut part = self.part(&record.place, bit, ty, width, known, &gaps);
        self.note_packing(record, &part, bit / 8);
        if let Some(bits) = &mut part.bits {
            bits.share_location(self.machine, bit, adjacent_bit_fields(self.records, index, name)?);
        }
        Some(part)
    }

    /// The lvalue of the subobject at the offset `bit` in `whole`; unmodelled unless the layout is
    /// `known`. `width` is given for a bit-field, whose accesses avoid the bytes in `gaps`.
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
        match Bits::locate(self.machine, bit, width, self.model.has_packed_fields(), gaps) {
            Some((offset, bits)) => {
                Lvalue { bits: Some(bits), ..Lvalue::new(self.offset_place(whole, offset), ty) }
            }
            None => Lvalue::unmodelled("bit-field across units", ty),
        }
    }

    /// Emits a read of a scalar from `place`. See [`places::load`].
    pub(super) fn load(
        &mut self,
        place: &Place,
        ty: IntTy,
        float: Option<FloatTy>,
        range: Range,
    ) -> ExprId {
        places::load(&mut self.emitter(range), place, ty, float)
    }

    /// Emits a write of a scalar to `place`. See [`places::store_at`].
    pub(super) fn store_at(&mut self, place: &Place, value: ExprId, range: Range) {
        places::store_at(&mut self.emitter(range), place, value);
    }

    /// Creates one temporary for each leaf of an aggregate type. See [`places::temporary_place`].
    pub(super) fn temporary_place(&mut self, ty: &Type) -> Place {
        places::temporary_place(&mut self.emitter((0, 0)), ty)
    }

    /// Adds a byte offset to a storage location.
    pub(super) fn offset_place(&mut self, place: &Place, bytes: u64) -> Place {
        place.offset(&mut self.exprs, bytes)
    }

    /// The value at an lvalue: a scalar is loaded, an array or function becomes its address.
    pub(super) fn rvalue(&mut self, lvalue: Lvalue, range: Range) -> Val {
        self.refuse_atomic_aggregate(&lvalue, range);
        let (Lvalue { place, ty, bits, is_input, .. }, first) =
            (lvalue.clone(), self.graph.edges.len());
        let storage = ty.storage(self.machine);
        match (&ty, place, storage, bits) {
            (_, Place::Unmodelled(why), ..) => Val::Opaque(ty.decayed(), why),
            (_, place, Some(storage), Some(bits)) => {
                let mut unit = places::load_unit(&mut self.emitter(range), &place, bits);
                self.note_bit_field(&lvalue, first, AccessKind::Read);
                if is_input {
                    unit = self.any_integer(VOLATILE, bits.unit, range);
                }
                let expr =
                    places::extract_bits(&mut self.exprs, unit, bits.shift, bits.width, storage);
                self.promoted_field(expr, ty, bits.width, range)
            }
            (_, place, Some(storage), None) => {
                let begin = self.begin_atomic(&lvalue, range);
                let expr = self.load(&place, storage, ty.format(), range);
                self.end_atomic(&lvalue, begin, range);
                let loaded = self.exprs.converted_var(expr).filter(|_| lvalue.is_in_flash);
                self.annotations.firmware.program_memory.loads.extend(loaded);
                let value =
                    if is_input { self.havoc(VOLATILE, &ty, range) } else { Val::Int(expr, ty) };
                c_expand::arith::without_padding(&mut self.exprs, value)
            }
            (Type::Array(..) | Type::Vla(..) | Type::Function(_), Place::Memory(addr), ..) => {
                self.note_decay(&ty, range);
                self.note_array(addr, &ty);
                Val::Int(addr, ty.decayed())
            }
            // An array in a value that has no address, such as a returned structure: the array
            // alone moves to memory.
            (Type::Array(..), place @ Place::Vars(..), ..) => {
                let (binding, lifetime) =
                    self.local_binding("(array)", ty.clone(), true, true, range.0, None);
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
                Val::Aggregate(place, non_atomic(&ty, self.records).clone())
            }
            (_, place, ..) if ty.is_multiword() => {
                c_expand::words::read(&mut self.emitter(range), &place, &ty)
            }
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

    /// The value of a bit-field after the integer promotions.
    fn promoted_field(&mut self, value: ExprId, ty: Type, width: u32, range: Range) -> Val {
        let promoted = bit_field_value(&ty, width, self.options);
        if let (Type::Int(_), Type::BitInt(_)) = (&ty, &promoted) {
            self.rely_on_dialect(WIDE_BIT_FIELDS, range);
        }
        let storage = promoted.storage(self.machine).expect("a bit-field has a scalar type");
        Val::Int(self.exprs.cast(value, storage), promoted)
    }

    /// Stores a scalar, already converted to the lvalue's type, and returns the stored value.
    pub(super) fn write(&mut self, lvalue: &Lvalue, value: ExprId, range: Range) -> Val {
        let storage = self.exprs.ty(value);
        let Some(bits) = lvalue.bits else {
            if let Place::Vars(slots, offset) = &lvalue.place
                && let Some((var, _)) =
                    places::slot(&mut self.emitter(range), slots, *offset, storage.bits)
                && self.vars[var.index()].ty == storage
            {
                self.store(var, value, range);
                return self.read(var, &lvalue.ty);
            }
            let overwritten = self.is_overwritten(value, &lvalue.place);
            let mut stored = value;
            if lvalue.is_variant_number {
                stored = self.saved_as(value, &lvalue.ty, range);
                for var in self.exprs.vars(stored) {
                    self.vars[var.index()].role = cfa::Role::VariantNumber;
                }
            }
            self.store_at(&lvalue.place, stored, range);
            self.note_store(lvalue);
            let format = lvalue.ty.format();
            let value =
                if overwritten { self.load(&lvalue.place, storage, format, range) } else { value };
            return Val::Int(value, lvalue.ty.clone());
        };
        let field = IntTy { bits: bits.width, ..storage };
        c_expand::arith::check_narrowing(&mut self.emitter(range), value, field);
        let overwritten = self.is_overwritten(value, &lvalue.place);
        let first = self.graph.edges.len();
        let old = places::load_unit(&mut self.emitter(range), &lvalue.place, bits);
        let new = places::insert_bits(&mut self.exprs, old, value, bits.shift, bits.width);
        let new = self.bounded(new, range);
        self.open_contracts.written_bit_field = super::contracts::bit_field_of(lvalue);
        places::store_unit(&mut self.emitter(range), &lvalue.place, bits, new);
        self.open_contracts.written_bit_field = None;
        let (unit, shift) = if overwritten {
            (places::load_unit(&mut self.emitter(range), &lvalue.place, bits), bits.shift)
        } else {
            (self.exprs.cast(value, bits.unit), 0)
        };
        self.note_bit_field(lvalue, first, AccessKind::Write);
        let value = places::extract_bits(&mut self.exprs, unit, shift, bits.width, storage);
        self.promoted_field(value, lvalue.ty.clone(), bits.width, range)
    }

    /// Whether a write to `place` may change `value`.
    fn is_overwritten(&self, value: ExprId, place: &Place) -> bool {
        let Place::Vars(slots, _) = place else { return false };
        self.exprs.vars(value).iter().any(|var| slots.iter().any(|slot| slot.var == *var))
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
            (Place::Unmodelled(why), _) if self.is_undefined_weak_object(arg, &ty) => {
                self.havoc(cfa::HavocOrigin::Unmodelled { what: (*why).into() }, &ty, range)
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
