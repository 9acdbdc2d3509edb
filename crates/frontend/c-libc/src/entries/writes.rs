// SPDX-License-Identifier: Apache-2.0
//! The contents of the memory that a function writes.

use c_sema::layout::Record;
use c_sema::types::{Type, int};
use c_spec::{Clause, Expr, Extent, Member, Place, Pointer, Value};
use cfa::{ExprId, Fault, Filling, HavocOrigin, IntTy, ObjectOp, Op, RegionId};

use super::Expansion;
use super::operands::{Address, Range};
use super::values::{Subject, is_owned};
use crate::Caller;

/// The most units of a constant range that are stored one by one, and not by a loop.
const MAX_STORES: u64 = 8;

/// The constant false, as the condition of a write that guarantees neither a terminator nor valid
/// members.
static NEVER: Expr = Expr::Integer(0);

/// Memory that a call writes, with its address and size evaluated before the call's effects.
pub(super) struct Written<'e> {
    shape: Shape<'e>,
    /// The condition under which a written string is terminated, and written members are in range.
    pub(super) condition: Option<&'e Expr>,
    /// Whether the memory is initialised afterwards in any case, as when the call requires it to be.
    ends_initialised: bool,
}

enum Shape<'e> {
    Object(Address),
    Elements(Range),
    String(Range),
    Buffers { vector: Address, count: ExprId, base: &'e str, length: Option<&'e str> },
}

/// A pending store to an output parameter, from a `stores` clause.
pub(super) struct Store {
    is_present: ExprId,
    address: ExprId,
    value: ExprId,
}

/// Objects of one type that get the same contents.
#[derive(Clone, Copy)]
struct Objects<'o> {
    starts: &'o [ExprId],
    /// The condition under which the entries for structures hold and all bytes are initialised.
    holds: ExprId,
    /// Whether all bytes are initialised even if `holds` is false.
    ends_initialised: bool,
    /// Whether the arrays in the objects are initialised to their ends.
    has_full_arrays: bool,
    subject: Subject<'o>,
}

/// Whether the bytes of an object may be those of a pointer.
pub fn has_pointers(ty: &Type, records: &[Record]) -> bool {
    match ty.innermost_element() {
        Type::Record(index) => {
            records[*index].members.iter().flatten().any(|member| has_pointers(&member.ty, records))
        }
        ty => !ty.is_real(),
    }
}

impl<'e, C: Caller> Expansion<'e, '_, C> {
    /// Evaluates the place that `clause` writes. Returns `Some(None)` if the clause writes no
    /// place, and `None` if it does not fit the call.
    pub(super) fn written_by(&mut self, clause: &'e Clause) -> Option<Option<Written<'e>>> {
        let (place, condition): (&Place, _) = match clause {
            Clause::Writes(place, condition) | Clause::Updates(place, condition) => {
                (place, condition.as_ref())
            }
            Clause::MayWrite(place) => {
                let shape = Shape::Elements(self.range(place)?);
                return Some(Some(Written {
                    shape,
                    condition: Some(&NEVER),
                    ends_initialised: false,
                }));
            }
            _ => return Some(None),
        };
        let shape = match &place.extent {
            Extent::Object => Shape::Object(self.range(place)?.address),
            Extent::String(_) => Shape::String(self.range(place)?),
            Extent::Each { count, base, length } => {
                let (vector, count) = (self.address(&place.pointer)?, self.size(count)?);
                Shape::Buffers { vector, count, base, length: length.as_deref() }
            }
            Extent::Elements(_) | Extent::Bytes(_) | Extent::Strings => {
                Shape::Elements(self.range(place)?)
            }
        };
        let ends_initialised = match (clause, &shape) {
            (Clause::Updates(..), _) => self.inspects_all(place),
            (_, Shape::Object(address)) => self.is_also_read(address),
            _ => false,
        };
        Some(Some(Written { shape, condition, ends_initialised }))
    }

    /// Evaluates the `place` of a clause `initialises`, once the result is known.
    pub(super) fn initialised_part(&mut self, place: &Place) -> Option<Written<'e>> {
        let shape = Shape::Elements(self.range(place)?);
        Some(Written { shape, condition: None, ends_initialised: true })
    }

    /// Havocs `place`. If `holds`, the evaluated condition of the write, is true, a string is
    /// terminated and members have their specified values.
    pub(super) fn write(&mut self, place: &Written<'_>, holds: ExprId) -> Option<()> {
        let what = &format!("memory that '{}' writes", self.name);
        match &place.shape {
            Shape::Object(Address { start, pointee, is_present }) => {
                self.when(*is_present, |this| {
                    this.forget_roots(pointee, what);
                    let subject = Subject {
                        what,
                        storage: "output",
                        clauses: &[],
                        depth: 0,
                        is_followed: true,
                    };
                    let ends_initialised = place.ends_initialised;
                    // What the library writes of such a structure, it also accepts.
                    let has_full_arrays = ends_initialised || this.inspected_in(pointee).is_some();
                    let starts = &[*start];
                    let objects =
                        Objects { starts, holds, ends_initialised, has_full_arrays, subject };
                    this.write_part(objects, 0, pointee, None)
                })
            }
            Shape::Elements(range) | Shape::String(range) => {
                let Range { address, count, element, bytes } = range;
                let is_written = self.out.exprs().and(address.is_present, *bytes);
                self.when(is_written, |this| {
                    this.forget_roots(element, what);
                    if place.ends_initialised {
                        this.fill(address.start, *bytes, element, what, false)?;
                    } else {
                        this.overwrite(address.start, *bytes, element, what)?;
                    }
                    if let (Shape::String(_), &Type::Int(character)) = (&place.shape, element) {
                        this.end_string(&[address.start], *count, character, holds, what)?;
                    }
                    Some(())
                })
            }
            Shape::Buffers { vector, count, base, length } => {
                self.when(vector.is_present, |this| {
                    this.repeat(Some(*count), |this, index| {
                        let (start, bytes) = this.buffer(vector, index, base, *length)?;
                        this.when(bytes, |this| this.overwrite(start, bytes, &Type::Void, what))?;
                        Some(this.out.exprs().truth_const(true))
                    })
                })
            }
        }
    }

    /// If leaks are checked and `ty` may hold pointers, blocks counterexamples from here on,
    /// because havocking such an object could cause a spurious leak.
    fn forget_roots(&mut self, ty: &Type, what: &str) {
        if self.checks_leaks() && has_pointers(ty, self.out.records()) {
            self.over_approximate(what);
        }
    }

    /// Havocs `bytes` bytes of an array. If uninitialised reads are checked, the elements may also
    /// be left uninitialised.
    pub(super) fn overwrite(
        &mut self,
        start: ExprId,
        bytes: ExprId,
        element: &Type,
        what: &str,
    ) -> Option<()> {
        self.fill(start, bytes, element, what, self.out.is_checked(Fault::UninitializedRead))
    }

    pub(super) fn fill(
        &mut self,
        to: ExprId,
        size: ExprId,
        element: &Type,
        what: &str,
        is_partial: bool,
    ) -> Option<()> {
        let (_, align) = self.layout(element)?;
        let has_pointers = has_pointers(element, self.out.records());
        let unit = align.min(8) as u32;
        let value = Filling::Unmodelled { what: what.into(), unit, has_pointers, is_partial };
        self.out.emit(ObjectOp::Fill { to, value, size }.into());
        Some(())
    }

    /// If `holds` is true at run time, stores a string terminator at one arbitrary index below
    /// `count` in each of the arrays at `starts`, and initialises the characters before it.
    fn end_string(
        &mut self,
        starts: &[ExprId],
        count: ExprId,
        character: IntTy,
        holds: ExprId,
        what: &str,
    ) -> Option<()> {
        if self.out.exprs().as_truth(holds) == Some(false) {
            return Some(());
        }
        let (ty, length) = (Type::Int(character), self.any_length(count));
        let zero = self.out.exprs().constant(character, 0);
        let value = if self.out.exprs().as_truth(holds) == Some(true) {
            self.concealed(zero, &ty, what)
        } else {
            let any = self.unmodelled(what, &ty);
            self.out.exprs().ite(holds, zero, any)
        };
        let value = self.in_variable(value, &ty);
        for &start in starts {
            if self.out.is_checked(Fault::UninitializedRead) {
                let bytes = self.scaled(length, (character.bits / 8).into());
                self.when(holds, |this| this.fill(start, bytes, &ty, what, false))?;
            }
            let addr = self.out.exprs().offset(start, length, (character.bits / 8).into());
            self.out.emit(Op::Store { addr, value, region: RegionId::SHARED });
        }
        Some(())
    }

    /// Fills the library-owned objects of type `ty` at `starts` with unmodelled contents that
    /// satisfy the specifications of their structures.
    pub(super) fn initialise(
        &mut self,
        starts: &[ExprId],
        ty: &Type,
        subject: Subject<'_>,
    ) -> Option<()> {
        let subject = Subject { depth: subject.depth + 1, is_followed: true, ..subject };
        let holds = self.out.exprs().truth_const(true);
        let objects =
            Objects { starts, holds, ends_initialised: false, has_full_arrays: true, subject };
        self.write_part(objects, 0, ty, None)
    }

    /// Havocs the part of type `ty` at the byte `offset` in each of `objects`. `fact` is what the
    /// structure's specification says about that member's values.
    fn write_part(
        &mut self,
        objects: Objects<'_>,
        offset: u64,
        ty: &Type,
        fact: Option<&Member>,
    ) -> Option<()> {
        let (Objects { holds, subject, .. }, (size, align)) = (objects, self.layout(ty)?);
        let may_hold = self.out.exprs().as_truth(holds) != Some(false);
        match (ty, fact) {
            (Type::Int(_) | Type::Bool | Type::Pointer(_), Some(Member::OneOf(values)))
                if may_hold =>
            {
                let mut value = self.one_of(values, ty, subject)?;
                if self.out.exprs().as_truth(holds).is_none() {
                    let any = self.unmodelled(subject.what, ty);
                    value = self.out.exprs().ite(holds, value, any);
                }
                self.store_in(objects, offset, value, ty);
            }
            (Type::Int(_) | Type::Bool | Type::Pointer(_) | Type::Float(4 | 8, _), _) => {
                let any = self.unmodelled(subject.what, ty);
                self.store_in(objects, offset, any, ty);
            }
            (Type::Array(element, Some(count @ 1..)), Some(Member::Terminated)) => {
                self.write_bytes(objects, offset, size, align, ty)?;
                let starts = objects.starts.iter();
                let starts = starts.map(|&start| self.out.exprs().displace(start, offset.into()));
                let starts = Vec::from_iter(starts);
                let (count, character) = (self.out.size((*count).into()), self.character(element));
                self.end_string(&starts, count, character, holds, subject.what)?;
            }
            (&Type::Record(index), _) => self.write_record(objects, offset, index)?,
            _ => self.write_bytes(objects, offset, size, align, ty)?,
        }
        Some(())
    }

    /// Writes the members and the padding of a structure or union.
    fn write_record(&mut self, objects: Objects<'_>, offset: u64, index: usize) -> Option<()> {
        let (ty, record) = (Type::Record(index), self.out.records()[index].clone());
        let ((size, align), members) = (self.layout(&ty)?, record.members.unwrap_or_default());
        if record.union || members.iter().any(|member| member.width.is_some()) {
            return self.write_bytes(objects, offset, size, align, &ty);
        }
        let (structure, padding) = (self.structure_of(&ty), int(8, false));
        let facts = structure.map_or(&[][..], |structure| &structure.members);
        let mut end = 0;
        for member in members.iter().filter(|member| !matches!(member.ty, Type::Array(_, None))) {
            let (start, name) = (member.bit / 8, member.name.as_deref().unwrap_or_default());
            self.write_bytes(objects, offset + end, start - end, align, &padding)?;
            // Headers hide the members that a strict standard lacks behind two underscores.
            let standard = name.trim_start_matches("__");
            let fact = facts
                .iter()
                .find(|(known, _)| known == name || known == standard)
                .map(|(_, fact)| fact);
            let subject = Subject { storage: name, ..objects.subject };
            self.write_part(Objects { subject, ..objects }, offset + start, &member.ty, fact)?;
            end = start + self.layout(&member.ty)?.0;
        }
        self.write_bytes(objects, offset + end, size - end, align, &padding)
    }

    /// Writes any `size` bytes that hold a value of type `ty`, in units of at most `align` bytes.
    fn write_bytes(
        &mut self,
        objects: Objects<'_>,
        offset: u64,
        size: u64,
        align: u64,
        ty: &Type,
    ) -> Option<()> {
        let (what, unit) =
            (objects.subject.what, 1 << (offset | size | align | 8).trailing_zeros());
        if size / unit <= MAX_STORES {
            let word = int(8 * unit as u32, false);
            for at in (offset..offset + size).step_by(unit as usize) {
                let any = self.unmodelled(what, &word);
                self.store_in(objects, at, any, &word);
            }
            return Some(());
        }
        let is_partial = self.out.is_checked(Fault::UninitializedRead) && !objects.has_full_arrays;
        for &start in objects.starts {
            let (to, size) =
                (self.out.exprs().displace(start, offset.into()), self.out.size(size.into()));
            self.fill(to, size, ty, what, is_partial)?;
        }
        Some(())
    }

    fn store_in(&mut self, objects: Objects<'_>, offset: u64, value: ExprId, ty: &Type) {
        let value = if objects.ends_initialised {
            self.in_variable(value, ty)
        } else {
            self.initialised_if(objects.holds, value, ty, objects.subject.what)
        };
        for &start in objects.starts {
            let addr = self.out.exprs().displace(start, offset.into());
            self.out.emit(Op::Store { addr, value, region: RegionId::SHARED });
        }
    }

    /// The value to store in an output: `value`, or possibly an uninitialised value if `holds` is
    /// false and uninitialised reads are checked.
    fn initialised_if(
        &mut self,
        holds: ExprId,
        mut value: ExprId,
        ty: &Type,
        what: &str,
    ) -> ExprId {
        if self.out.is_checked(Fault::UninitializedRead)
            && self.out.exprs().as_truth(holds) != Some(true)
        {
            let unwritten = self.out.any_value(HavocOrigin::Uninitialised, ty);
            let (unwritten, anyway) =
                (self.out.integer(unwritten).0, self.unmodelled(what, &Type::Bool));
            let is_written = self.out.exprs().or(holds, anyway);
            value = self.out.exprs().ite(is_written, value, unwritten);
        }
        self.in_variable(value, ty)
    }

    /// Chooses the value and address for a `stores` clause, without emitting the store. Returns
    /// `Some(None)` if the target is a null pointer constant, and `None` if the clause does not
    /// fit.
    pub(super) fn stored(
        &mut self,
        clauses: &[&Clause],
        values: &[Value],
        target: &Pointer,
        member: Option<&str>,
        holds: ExprId,
    ) -> Option<Option<Store>> {
        let Address { start, pointee, is_present } = self.address(target)?;
        if self.out.exprs().as_truth(is_present) == Some(false) {
            return Some(None);
        }
        let (address, ty) = self.part(start, &pointee, member)?;
        if !matches!(ty, Type::Int(_) | Type::Bool | Type::Pointer(_)) {
            return self.mismatch("it stores in an object that is no integer or pointer");
        }
        let what = &format!("value that '{}' stores", self.name);
        let subject = Subject { what, storage: "output", clauses, depth: 0, is_followed: true };
        let allocates = matches!(ty, Type::Pointer(_)) && values.iter().any(is_owned);
        let value = if self.out.exprs().as_truth(holds) == Some(true) {
            self.one_of(values, &ty, subject)?
        } else if allocates && self.checks_leaks() {
            // An object that is not stored must not leak.
            let (known, no) = (self.known.len(), self.out.enter_if(holds));
            let (value, end) = (self.one_of(values, &ty, subject), self.out.current());
            self.known.truncate(known);
            self.out.resume(no);
            let (any, here) = (self.unmodelled(what, &ty), self.out.current());
            let joined = self.out.join((end, value.unwrap_or(any)), (here, any), &ty);
            value.and(Some(joined))?
        } else {
            let (value, any) = (self.one_of(values, &ty, subject)?, self.unmodelled(what, &ty));
            self.out.exprs().ite(holds, value, any)
        };
        // Otherwise the object may keep its pointer, whose target an unmodelled one need not reach.
        let mut is_present = is_present;
        if matches!(ty, Type::Pointer(_)) && self.out.exprs().as_truth(holds) != Some(true) {
            let is_changed = self.unmodelled(what, &Type::Bool);
            let is_stored = self.out.exprs().or(holds, is_changed);
            is_present = self.out.exprs().and(is_present, is_stored);
        }
        Some(Some(Store {
            is_present,
            address,
            value: self.initialised_if(holds, value, &ty, what),
        }))
    }

    pub(super) fn perform(&mut self, store: &Store) -> Option<()> {
        let &Store { is_present, address: addr, value } = store;
        self.when(is_present, |this| {
            this.out.emit(Op::Store { addr, value, region: RegionId::SHARED });
            Some(())
        })
    }
}
