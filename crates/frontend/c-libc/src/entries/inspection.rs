// SPDX-License-Identifier: Apache-2.0
//! The checks that what a call reads is initialised.
//!
//! A place is taken apart by its type, and each scalar is loaded and checked. Padding is left out.
//! One element with an arbitrary index stands for an array. Some parts are only
//! [possibly](Certainty::Possible) needed: bytes without a type may be padding, and an array in a
//! structure may hold less than it has room for.

use c_expand::Val;
use c_sema::layout::size_align;
use c_sema::types::{Type, int};
use c_spec::{Clause, Extent, Implicit, Inspection, Operand, Parameter, Parts, Place};
use c_syntax::ast::{Binary, Expr, ExprRef, Unary};
use cfa::{BinOp, Check, CmpOp, ExprId, Fault, Query};

use super::Expansion;
use super::operands::{Address, Range, member_of, place_of};
use crate::preconditions::check_string;
use crate::{Caller, names};

/// The families of socket addresses on Linux.
const AF_UNSPEC: i128 = 0;
const AF_UNIX: i128 = 1;
const AF_INET: i128 = 2;
const AF_INET6: i128 = 10;
const AF_NETLINK: i128 = 16;

/// The offsets and sizes of the members that follow the family in an address.
const ADDRESS_MEMBERS: [(i128, &[(u64, u32)]); 4] = [
    (AF_UNSPEC, &[]),
    (AF_INET, &[(2, 2), (4, 4)]),
    (AF_INET6, &[(2, 2), (4, 4), (8, 4), (12, 4), (16, 4), (20, 4), (24, 4)]),
    (AF_NETLINK, &[(4, 4), (8, 4)]),
];

/// The size in bytes of the family, with which each address starts.
const FAMILY_SIZE: u64 = 2;

/// For each member of `struct tm`, the conversions of `strftime` that depend on it (C17 7.27.3.5).
const TIME_CONVERSIONS: [(&str, &str); 11] = [
    ("tm_sec", "crsSTX"),
    ("tm_min", "cMrRsTX"),
    ("tm_hour", "cHIklpPrRsTX"),
    ("tm_mday", "cdDeFsx"),
    ("tm_mon", "bBcDFhmsx"),
    ("tm_year", "cCDFgGsVxyY"),
    ("tm_wday", "aAcgGuUVwW"),
    ("tm_yday", "gGjUVW"),
    ("tm_isdst", "sz"),
    ("tm_gmtoff", "z"),
    ("tm_zone", "Z"),
];

/// Whether a call depends on some memory.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Certainty {
    /// It is a violation if the memory is uninitialised.
    Certain,
    /// The check stays open if the memory may be uninitialised.
    Possible,
}

/// The rest of a place, from some position on.
#[derive(Clone, Copy)]
struct Window {
    start: ExprId,
    /// The number of bytes up to the end of the place. What lies beyond is not checked.
    bytes: ExprId,
}

/// The `inspects` clauses about a place.
fn inspections_of<'c>(clauses: &[&'c Clause], place: &Place) -> Vec<&'c Inspection> {
    let all = clauses.iter().filter_map(|clause| match clause {
        Clause::Inspects(inspection) => Some(inspection),
        _ => None,
    });
    all.filter(|inspection| inspection.operand == place.pointer.operand).collect()
}

/// The letters of the conversions in a format of `strftime`.
fn time_conversions(format: &[i128]) -> Vec<char> {
    let mut characters = format.iter().map(|&unit| char::from(u8::try_from(unit).unwrap_or(0)));
    let mut letters = Vec::new();
    while characters.any(|character| character == '%') {
        letters.extend(characters.find(|&it| !it.is_ascii_digit() && !"_-^#+EO".contains(it)));
    }
    letters
}

impl<'e, C: Caller> Expansion<'e, '_, C> {
    /// Checks the contents of the places of `clauses`, whose bounds have been checked.
    pub(super) fn require_initialised(&mut self, clauses: &[&Clause]) -> Option<()> {
        if !self.out.is_checked(Fault::UninitializedRead) {
            return Some(());
        }
        for &clause in clauses {
            let Some(place) = place_of(clause) else { continue };
            let is_read = !matches!(clause, Clause::Writes(..) | Clause::MayWrite(_));
            match &place.extent {
                // The search for the end of a string checks its characters.
                Extent::String(_) | Extent::Strings => {}
                Extent::Each { count, base, length } if is_read => {
                    self.inspect_buffers(place, count, base, length.as_deref())?;
                }
                Extent::Each { .. } => {}
                Extent::Object | Extent::Elements(_) | Extent::Bytes(_) => {
                    let default = Inspection {
                        parts: Parts::All,
                        operand: place.pointer.operand.clone(),
                        condition: None,
                        is_certain: !matches!(clause, Clause::MayRead(_)),
                    };
                    let mut inspections = inspections_of(clauses, place);
                    if inspections.is_empty() && is_read {
                        inspections.push(&default);
                    }
                    for inspection in inspections {
                        self.inspect_place(clause, place, inspection)?;
                    }
                }
            }
        }
        Some(())
    }

    /// Whether all of a `place` that the entry reads or updates is checked for initialisation.
    pub(super) fn inspects_all(&self, place: &Place) -> bool {
        let inspections = inspections_of(&self.entry.all_clauses(), place);
        inspections.is_empty()
            || inspections.iter().any(|it| it.parts == Parts::All && it.condition.is_none())
    }

    /// Whether the object that is `written` is also an argument that must be initialised, as in
    /// `nanosleep(&time, &time)`.
    pub(super) fn is_also_read(&self, written: &Address) -> bool {
        self.entry.clauses.iter().any(|clause| {
            if let Clause::Reads(place @ Place { extent: Extent::Object, .. }) = clause
                && let Operand::Argument(Parameter(position)) = place.pointer.operand
                && let Some(Val::Int(start, Type::Pointer(pointee))) = self.arguments.get(position)
            {
                *start == written.start && **pointee == written.pointee && self.inspects_all(place)
            } else {
                false
            }
        })
    }

    /// The parts that the library inspects in each structure of type `ty`, if an entry lists them.
    pub(super) fn inspected_in(&self, ty: &Type) -> Option<&'e Parts> {
        self.structure_of(ty)?.inspected.as_ref()
    }

    /// Leaves a check open unless `value`, which the call may read, is initialised.
    pub(super) fn may_inspect_value(&mut self, value: ExprId) -> Option<()> {
        if !self.out.is_checked(Fault::UninitializedRead) {
            return Some(());
        }
        self.inspect_with(Certainty::Possible, |this| {
            this.out.check(Check::Initialised(value));
            Some(())
        })
    }

    /// Emits the checks of `inspect`, which no counterexample may fail unless they are certain.
    fn inspect_with(
        &mut self,
        certainty: Certainty,
        inspect: impl FnOnce(&mut Self) -> Option<()>,
    ) -> Option<()> {
        if certainty == Certainty::Certain {
            return inspect(self);
        }
        let mut outcome = Some(());
        self.possibly("depends on each byte that it is given", |this| outcome = inspect(this))?;
        outcome
    }

    /// Checks the buffers that the `count` elements of a `vector` describe.
    fn inspect_buffers(
        &mut self,
        vector: &Place,
        count: &c_spec::Expr,
        base: &str,
        length: Option<&str>,
    ) -> Option<()> {
        let (vector, count) = (self.address(&vector.pointer)?, self.size(count)?);
        self.when(vector.is_present, |this| {
            this.repeat(Some(count), |this, index| {
                let (start, bytes) = this.buffer(&vector, index, base, length)?;
                this.inspect_bytes(Window { start, bytes })?;
                Some(this.out.exprs().truth_const(true))
            })
        })
    }

    /// Emits one `inspection` of the `place` of `clause`.
    fn inspect_place(
        &mut self,
        clause: &Clause,
        place: &Place,
        inspection: &Inspection,
    ) -> Option<()> {
        if inspection.parts == Parts::Nothing || self.is_literal(&place.pointer.operand) {
            return Some(());
        }
        let range = self.range(place)?;
        let (start, bytes) = (range.address.start, range.bytes);
        let holds = self.optional_condition(inspection.condition.as_ref())?;
        let applies = self.out.exprs().and(range.address.is_present, holds);
        self.when(applies, |this| {
            if matches!(clause, Clause::Updates(..)) && this.is_shared_lock(&range.element) {
                let lock = Val::Int(start, Type::Pointer(Type::Void.into()));
                this.out.call_model(names::INSPECT_LOCK, vec![lock]);
                return Some(());
            }
            // The object may be smaller than such a place.
            let is_valid = if matches!(clause, Clause::MayRead(_) | Clause::MayWrite(_)) {
                this.out.query(Query::Accessible { bytes, write: false }, start)
            } else {
                this.out.exprs().truth_const(true)
            };
            this.when(is_valid, |this| this.inspect_range(&range, inspection))
        })
    }

    /// Whether an updated object of type `ty` is a lock or the like, whose load would count as a race.
    fn is_shared_lock(&self, ty: &Type) -> bool {
        let is_union = matches!(*ty, Type::Record(index) if self.out.records()[index].union);
        self.has_threads()
            && !self.is_users()
            && (is_union || self.entry.has_effect(Implicit::Synchronises))
    }

    fn inspect_range(&mut self, range: &Range, inspection: &Inspection) -> Option<()> {
        let window = Window { start: range.address.start, bytes: range.bytes };
        let ty = self.type_of_contents(range, &inspection.operand);
        let parts = &inspection.parts;
        let is_per_element = matches!(parts, Parts::All | Parts::Members(_));
        let size = self.size_in_bytes(&ty);
        let known_bytes = self.out.exprs().as_const(window.bytes);
        if range.element == Type::Void
            && *parts == Parts::All
            && matches!(ty, Type::Record(_))
            && known_bytes != Some(size.into())
            && known_bytes.is_none_or(|it| it > self.start_of_payload(&ty).into())
            && !self.is_array_of(&ty, &inspection.operand, known_bytes)
        {
            return self.inspect_header_and_payload(window, &ty);
        }
        let is_single = known_bytes.is_some_and(|it| it <= size.into());
        let is_plain_data =
            is_per_element && !is_single && (range.element == Type::Void || size == 1);
        let certainty = if inspection.is_certain && !is_plain_data {
            Certainty::Certain
        } else {
            Certainty::Possible
        };
        self.inspect_with(certainty, |this| {
            if is_per_element && !is_single {
                this.inspect_any_element(window, &ty, parts)
            } else {
                this.inspect_parts(window, &ty, parts)
            }
        })
    }

    /// The type of the first element of a `range`. For bytes, that is the type which the argument points
    /// to before it is converted, if that is a structure or has the size of the range.
    fn type_of_contents(&mut self, range: &Range, operand: &Operand) -> Type {
        if range.element != Type::Void {
            return range.element.clone();
        }
        if let Operand::Argument(Parameter(position)) = *operand
            && let Some(pointee) = self.call.pointee_before_casts(self.out, position)
        {
            let ty = pointee.innermost_element();
            let size = self.size_in_bytes(ty);
            let fills_range = self.out.exprs().as_const(range.bytes) == Some(size.into());
            if size > 1 && (fills_range || matches!(ty, Type::Record(_))) {
                return ty.clone();
            }
        }
        int(8, false)
    }

    /// Whether the call shows that the bytes at `operand` are an array of the structure `ty`: it names
    /// such an array, or measures the bytes in units of `sizeof` that structure.
    fn is_array_of(&mut self, ty: &Type, operand: &Operand, known_bytes: Option<i128>) -> bool {
        let call = self.call;
        let Some(&argument) = call.args.get(operand.parameter().0) else { return false };
        self.offset_of_flexible_array(ty).is_none()
            && (self.names_array(argument, ty, known_bytes)
                || call.args.iter().any(|&other| self.is_multiple_of_sizeof(other, ty)))
    }

    /// Whether `pointer` evidently points to an array of `ty` that has all the bytes in question.
    fn names_array(&mut self, pointer: ExprRef, ty: &Type, known_bytes: Option<i128>) -> bool {
        let expression = self.call.ast.expr(pointer);
        if let Expr::Cast(_, inner)
        | Expr::Unary(Unary::AddrOf, inner)
        | Expr::Index(inner, _)
        | Expr::Binary(Binary::Add, inner, _) = *expression
        {
            return self.names_array(inner, ty, known_bytes);
        }
        let array = self.out.type_of(pointer);
        // The check of the bounds keeps the bytes within a variable, but not within a member.
        let has_all_bytes = matches!(expression, Expr::Ident(_))
            || known_bytes == Some(self.size_in_bytes(&array).into());
        array != *ty && array.innermost_element() == ty && has_all_bytes
    }

    /// Whether the expression `number` has the factor `sizeof` of `ty`, or of an array of `ty`.
    fn is_multiple_of_sizeof(&mut self, number: ExprRef, ty: &Type) -> bool {
        match *self.call.ast.expr(number) {
            Expr::Cast(_, inner) => self.is_multiple_of_sizeof(inner, ty),
            Expr::Binary(Binary::Mul, left, right) => {
                self.is_multiple_of_sizeof(left, ty) || self.is_multiple_of_sizeof(right, ty)
            }
            Expr::SizeofValue(operand) => self.out.type_of(operand).innermost_element() == ty,
            Expr::SizeofType(_) => self.out.named_type(number).is_some_and(|named| named == *ty),
            _ => false,
        }
    }

    /// The offset at which data may follow a header of type `ty`: that of its flexible array, which
    /// may overlap the padding at its end, or else its size.
    fn start_of_payload(&self, ty: &Type) -> u64 {
        self.offset_of_flexible_array(ty).unwrap_or_else(|| self.size_in_bytes(ty))
    }

    /// The offset of the array of no or one element with which `ty` ends, if it does.
    fn offset_of_flexible_array(&self, ty: &Type) -> Option<u64> {
        match *ty {
            Type::Array(_, None | Some(0 | 1)) => Some(0),
            Type::Record(index) => {
                let last = self.out.records()[index].members.as_ref()?.last()?;
                Some(last.bit / 8 + self.offset_of_flexible_array(&last.ty)?)
            }
            _ => None,
        }
    }

    /// Checks the members of the structure `ty` at the start of `window`, and each byte after it.
    fn inspect_header_and_payload(&mut self, window: Window, ty: &Type) -> Option<()> {
        self.inspect_with(Certainty::Possible, |this| this.inspect_value(window, 0, ty))?;
        let offset = self.start_of_payload(ty);
        let header = self.out.size(offset.into());
        let exprs = self.out.exprs();
        let has_payload = exprs.cmp(CmpOp::Lt, header, window.bytes);
        let start = exprs.displace(window.start, offset.into());
        let bytes = exprs.binary(BinOp::Sub, window.bytes, header);
        self.when(has_payload, |this| this.inspect_bytes(Window { start, bytes }))
    }

    /// The size of a type; 0 if it is incomplete.
    fn size_in_bytes(&self, ty: &Type) -> u64 {
        size_align(ty, self.out.records(), self.out.machine()).map_or(0, |(size, _)| size)
    }

    /// Checks bytes of which any may be padding.
    fn inspect_bytes(&mut self, window: Window) -> Option<()> {
        self.inspect_with(Certainty::Possible, |this| {
            this.inspect_any_element(window, &int(8, false), &Parts::All)
        })
    }

    /// Checks the `parts` of an arbitrary one of the elements of type `ty` that fill `window`.
    fn inspect_any_element(&mut self, window: Window, ty: &Type, parts: &Parts) -> Option<()> {
        let size = self.size_in_bytes(ty);
        if size == 0 {
            return Some(());
        }
        let bytes = self.out.size(size.into());
        let count = self.out.exprs().binary(BinOp::Div, window.bytes, bytes);
        self.when(count, |this| {
            let index = this.any_length(count);
            let start = this.out.exprs().offset(window.start, index, size as i64);
            this.inspect_parts(Window { start, bytes }, ty, parts)
        })?;
        if size == 1 {
            return Some(());
        }
        // The window may end within an element.
        let bytes = self.out.exprs().binary(BinOp::Rem, window.bytes, bytes);
        let start = self.out.exprs().offset(window.start, count, size as i64);
        self.when(bytes, |this| this.inspect_bytes(Window { start, bytes }))
    }

    /// The part of `window` that has at most `size` bytes and starts `offset` bytes later.
    fn narrowed(&mut self, window: Window, offset: u64, size: ExprId) -> Window {
        let [skipped, none] = [offset, 0].map(|bytes| self.out.size(bytes.into()));
        let exprs = self.out.exprs();
        let has_rest = exprs.cmp(CmpOp::Le, skipped, window.bytes);
        let rest = exprs.binary(BinOp::Sub, window.bytes, skipped);
        let rest = exprs.ite(has_rest, rest, none);
        let is_shorter = exprs.cmp(CmpOp::Lt, rest, size);
        let bytes = exprs.ite(is_shorter, rest, size);
        Window { start: exprs.displace(window.start, offset.into()), bytes }
    }

    /// Checks the `parts` of the object of type `ty` at the start of `window`.
    fn inspect_parts(&mut self, window: Window, ty: &Type, parts: &Parts) -> Option<()> {
        match parts {
            Parts::Nothing => Some(()),
            Parts::All => self.inspect_value(window, 0, ty),
            Parts::Members(names) => {
                names.iter().try_for_each(|name| self.inspect_member(window, ty, name))
            }
            Parts::Prefix(size) => {
                let size = self.size(size)?;
                let prefix = self.narrowed(window, 0, size);
                let (_, alignment) = self.layout(ty)?;
                match self.out.exprs().as_const(prefix.bytes) {
                    Some(bytes @ 1..=8) if bytes == i128::from(alignment) => {
                        self.inspect_value(prefix, 0, &int(8 * bytes as u32, false))
                    }
                    _ => self.inspect_any_element(prefix, &int(8, false), &Parts::All),
                }
            }
            Parts::SocketAddress => self.inspect_socket_address(window),
            Parts::Conversions(format) => self.inspect_time(window, ty, *format),
        }
    }

    fn inspect_member(&mut self, window: Window, ty: &Type, name: &str) -> Option<()> {
        match member_of(self.out.records(), ty, name) {
            Some((offset, member)) => self.inspect_value(window, offset, &member),
            None if self.is_users() => self.mismatch(format!("there is no member '{name}'")),
            // The structures of other C libraries lack some members.
            None => Some(()),
        }
    }

    /// Checks the value of type `ty` that lies `offset` bytes into `window`.
    fn inspect_value(&mut self, window: Window, offset: u64, ty: &Type) -> Option<()> {
        let size = self.size_in_bytes(ty);
        let [size, end] = [size, offset + size].map(|bytes| self.out.size(bytes.into()));
        let part = self.narrowed(window, offset, size);
        match ty {
            &Type::Record(index) => match self.inspected_in(ty) {
                None | Some(Parts::All) => self.inspect_record(part, index),
                Some(parts) => self.inspect_parts(part, ty, parts),
            },
            Type::Array(element, _) => self.inspect_with(Certainty::Possible, |this| {
                this.inspect_any_element(part, element, &Parts::All)
            }),
            _ if ty.storage(self.out.machine()).is_some() || ty.is_multiword() => {
                let is_inside = self.out.exprs().cmp(CmpOp::Le, end, window.bytes);
                self.when(is_inside, |this| {
                    let value = this.out.read(part.start, ty);
                    for word in this.out.words(value) {
                        this.out.check(Check::Initialised(word));
                    }
                    Some(())
                })
            }
            _ => self.inspect_bytes(part),
        }
    }

    fn inspect_record(&mut self, window: Window, index: usize) -> Option<()> {
        let record = self.out.records()[index].clone();
        if record.union {
            // Any member may be the one in use, and all have the first byte in common.
            self.inspect_value(window, 0, &int(8, false))?;
            // glibc pads its opaque types, such as `pthread_attr_t`, with a member `__size`.
            let mut members = record.members.iter().flatten();
            let is_opaque = members.any(|member| member.name.as_deref() == Some("__size"));
            return if is_opaque { Some(()) } else { self.inspect_bytes(window) };
        }
        for member in record.members.iter().flatten() {
            match member.width {
                None => self.inspect_value(window, member.bit / 8, &member.ty)?,
                Some(width) if member.name.is_some() => {
                    let size = (member.bit % 8 + u64::from(width)).div_ceil(8);
                    let size = self.out.size(size.into());
                    let bytes = self.narrowed(window, member.bit / 8, size);
                    self.inspect_bytes(bytes)?;
                }
                Some(_) => {}
            }
        }
        Some(())
    }

    fn inspect_socket_address(&mut self, window: Window) -> Option<()> {
        if !self.out.machine().is_linux {
            return self.inspect_bytes(window);
        }
        let rest = self.narrowed(window, FAMILY_SIZE, window.bytes);
        self.when(rest.bytes, |this| {
            let family = this.load(window.start, &int(8 * FAMILY_SIZE as u32, false));
            this.out.check(Check::Initialised(family));
            let after = this.out.fresh();
            for (known, members) in ADDRESS_MEMBERS {
                let is_known = this.out.exprs().equals(family, known);
                let other = this.out.enter_if(is_known);
                for &(offset, size) in members {
                    this.inspect_value(window, offset, &int(8 * size, false))?;
                }
                this.out.flow_to(after);
                this.out.resume(other);
            }
            let is_local = this.out.exprs().equals(family, AF_UNIX);
            this.out.when(is_local, |out| {
                // A name that starts with a null byte is no path, and all of its bytes count.
                let length = check_string(out, rest.start, 8, Some(rest.bytes));
                let is_abstract = out.fresh();
                out.branch(length, after, is_abstract);
                out.resume(is_abstract);
            });
            this.inspect_bytes(rest)?;
            this.out.flow_to(after);
            Some(())
        })
    }

    /// Checks the members of a `struct tm` that the argument `format` prints.
    fn inspect_time(&mut self, window: Window, ty: &Type, format: Parameter) -> Option<()> {
        let formats = self.out.possible_formats(*self.call.args.get(format.0)?);
        let is_known = formats.is_complete && formats.messages.is_empty();
        let printed = Vec::from_iter(formats.literals.iter().map(|it| time_conversions(&it.units)));
        for (member, conversions) in TIME_CONVERSIONS {
            let needs_member = |letters: &Vec<char>| conversions.contains(&letters[..]);
            let certainty = if is_known && !printed.iter().any(needs_member) {
                continue;
            } else if is_known && printed.iter().all(needs_member) {
                Certainty::Certain
            } else {
                Certainty::Possible
            };
            self.inspect_with(certainty, |this| this.inspect_member(window, ty, member))?;
        }
        Some(())
    }
}
