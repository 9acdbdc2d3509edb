// SPDX-License-Identifier: Apache-2.0
//! The checks of what an entry requires of the arguments (C17 7.1.4).

use c_expand::Val;
use c_sema::types::Type;
use c_spec::{Clause, Expr, Extent, Fact, Keeping, Operand, Parameter, Place, Pointer, Resource};
use cfa::{BinOp, Check, ExprId, Fault, Operands, Query, Scope};

use super::Expansion;
use super::operands::{Address, Range};
use crate::Caller;
use crate::caller::fail;
use crate::format_checks::check_format;
use crate::members::{Characters, Source, check_room};
use crate::preconditions::{check_range, check_string};
use crate::selection::EXTENT;

impl<C: Caller> Expansion<'_, '_, C> {
    pub(super) fn require(&mut self, clause: &Clause) -> Option<()> {
        // The stores of `%n` happen whatever is checked.
        if let Clause::Prints(format) = clause {
            let (at, is_present) = (format.operand.parameter().0, self.address(format)?.is_present);
            return self.when(is_present, |this| {
                check_format(this.out, this.call, this.arguments, at);
                Some(())
            });
        }
        if !self.checks_memory {
            return Some(());
        }
        if let Clause::Keeps(Keeping::Readable(place) | Keeping::Writable(place)) = clause
            && matches!(place.extent, Extent::Elements(_))
        {
            self.doubt_range_in_member(
                place,
                matches!(clause, Clause::Keeps(Keeping::Writable(_))),
            )?;
        }
        // A model makes its own accesses, which are checked.
        let has_model = self.extent == super::Extent::Checks;
        match clause {
            Clause::Reads(place) => self.require_place(place, false)?,
            Clause::Writes(place, _) | Clause::Updates(place, _) => {
                self.require_place(place, true)?
            }
            Clause::MayRead(place) if has_model => self.require_non_null(place)?,
            Clause::MayWrite(place) if has_model => {
                self.require_non_null(place)?;
                // Some models have a function that computes how much they write.
                if !self.out.is_linked(&format!("{EXTENT}{}", self.name)) {
                    self.doubt_range_in_member(place, true)?;
                }
            }
            Clause::MayRead(place) => self.test_place(place, false)?,
            Clause::MayWrite(place) => self.test_place(place, true)?,
            Clause::ReadsVariableStrings => self.require_variable_strings(),
            Clause::Stores { target, member, .. } if !has_model => {
                let (operand, target) = (&target.operand, self.address(target)?);
                self.when(target.is_present, |this| {
                    let (pointer, ty) =
                        this.part(target.start, &target.pointee, member.as_deref())?;
                    let (size, _) = this.layout(&ty)?;
                    let bytes = this.out.size(size.into());
                    this.require_range(operand, pointer, bytes, true);
                    Some(())
                })?;
            }
            Clause::Uses(resource, pointer) | Clause::Frees(resource, pointer, _) => {
                self.require_resource(resource, pointer)?
            }
            Clause::Keeps(Keeping::Readable(place)) if !has_model => self.require_lasting(place)?,
            Clause::Requires(condition, _) => {
                let holds = self.condition(condition)?;
                let fails = self.out.exprs().not(holds);
                let fault = if self.extent == super::Extent::Declaration {
                    Fault::ForbiddenNull
                } else {
                    Fault::Precondition
                };
                self.out.guard(fault, fails, Operands::None);
            }
            Clause::Disjoint(one, other) if self.out.is_selected(Fault::OverlappingCopy) => {
                let (one, other) = (self.range(one)?, self.range(other)?);
                let pointers = [one.address.start, other.address.start];
                let bytes = [one.bytes, other.bytes];
                // An empty range overlaps nothing.
                let has_bytes = self.out.exprs().and(one.bytes, other.bytes);
                self.out.when(has_bytes, |out| out.check(Check::Disjoint { pointers, bytes }));
            }
            Clause::Unchecked(_) if !has_model => fail(self.out, Fault::UncheckedCall),
            _ => {}
        }
        Some(())
    }

    fn guard_non_null(&mut self, address: &Address) {
        if self.out.is_selected(Fault::Precondition) {
            let is_null = self.out.exprs().not(address.start);
            let fails = self.out.exprs().and(address.is_present, is_null);
            self.out.guard(Fault::NullDereference, fails, Operands::None);
        }
    }

    /// Emits a check that the pointer of `place` is not null, unless the entry permits null. The
    /// check applies even if no byte is accessed.
    fn require_non_null(&mut self, place: &Place) -> Option<()> {
        if !place.may_be_absent && !place.pointer.may_be_null {
            let address = self.address(&place.pointer)?;
            self.guard_non_null(&address);
        }
        Some(())
    }

    fn require_place(&mut self, place: &Place, write: bool) -> Option<()> {
        let operand = &place.pointer.operand;
        match &place.extent {
            Extent::String(_) if !write && self.is_literal(operand) => Some(()),
            Extent::String(limit) if !write => {
                if limit.is_some() {
                    self.require_non_null(place)?;
                }
                let length = self.length(operand, limit.as_ref())?;
                self.require_end_in_member(&place.pointer, length, limit.as_ref())
            }
            Extent::Strings if !write => self.require_strings(&place.pointer),
            Extent::Each { count, base, length } => {
                let (vector, count) = (self.address(&place.pointer)?, self.size(count)?);
                self.when(vector.is_present, |this| {
                    this.repeat(Some(count), |this, index| {
                        let (pointer, bytes) =
                            this.buffer(&vector, index, base, length.as_deref())?;
                        this.when(bytes, |this| {
                            let loaded = Operand::Pointee(operand.parameter());
                            this.require_range(&loaded, pointer, bytes, write);
                            Some(())
                        })?;
                        Some(this.out.exprs().truth_const(true))
                    })
                })
            }
            _ => {
                let Range { address, bytes, count, .. } = self.range(place)?;
                if self.out.exprs().as_truth(count) != Some(true) {
                    self.require_non_null(place)?;
                }
                let is_accessed = self.out.exprs().and(address.is_present, bytes);
                self.when(is_accessed, |this| {
                    let pointer = address.start;
                    // Only the function itself can find this fault in a test case.
                    if place.extent == Extent::Object && this.extent != super::Extent::Declaration {
                        this.out.report_at_call(pointer);
                    }
                    this.require_range(operand, pointer, bytes, write);
                    Some(())
                })
            }
        }
    }

    /// Where the value of `operand` comes from.
    fn source(&self, operand: &Operand) -> Option<Source> {
        let &arg = self.call.args.get(operand.parameter().0)?;
        Some(match operand {
            Operand::Argument(_) => Source::Argument(arg),
            Operand::Pointee(_) | Operand::Member(..) => Source::LoadedThrough(arg),
        })
    }

    /// The characters of `bits` bits at `start`, the value of `operand`, if a member array may bound that operand.
    fn member(&mut self, operand: &Operand, start: ExprId, bits: u32) -> Option<Characters> {
        Characters::new(self.out, self.source(operand)?, start, bits)
    }

    /// Checks that a range lies within its object, and within the member array of its pointer, the value of `operand`.
    fn require_range(&mut self, operand: &Operand, pointer: ExprId, bytes: ExprId, write: bool) {
        match self.source(operand) {
            Some(source) => check_range(self.out, source, pointer, bytes, write),
            None => self.out.check(Check::Access { pointer, bytes, write }),
        }
    }

    /// Checks that the read of the string at `pointer`, which has `length` characters, ends within its member array.
    fn require_end_in_member(
        &mut self,
        pointer: &Pointer,
        length: ExprId,
        limit: Option<&Expr>,
    ) -> Option<()> {
        // The call of a model has that check already.
        if self.extent == super::Extent::Checks && matches!(pointer.operand, Operand::Argument(_)) {
            return Some(());
        }
        let Address { start, pointee, is_present } = self.address(pointer)?;
        let Some(member) = self.member(&pointer.operand, start, self.character(&pointee).bits)
        else {
            return Some(());
        };
        let limit = match limit {
            Some(limit) => Some(self.size(limit)?),
            None => None,
        };
        self.when(is_present, |this| {
            if Fact::MayStopWithinString.holds_for(this.name) {
                member.doubt_end(this.out, this.call, length, limit);
            } else {
                member.check_end(this.out, length, limit);
            }
            Some(())
        })
    }

    /// Leaves an access to a part of `place` open if the place goes beyond its member array.
    fn doubt_range_in_member(&mut self, place: &Place, write: bool) -> Option<()> {
        let start = self.address(&place.pointer)?.start;
        let Some(member) = self.member(&place.pointer.operand, start, 8) else { return Some(()) };
        let Range { address, bytes, .. } = self.range(place)?;
        let fault = if write { Fault::OutOfBoundsWrite } else { Fault::OutOfBoundsRead };
        if write {
            self.source(&place.pointer.operand)?.note_writes(self.out, start);
        }
        self.when(address.is_present, |this| {
            member.doubt_range(this.out, this.call, bytes, fault);
            Some(())
        })
    }

    /// Emits an `UncheckedCall` guard that fails unless all of `place` may be read, or written if
    /// `write`. Used where the function may access only a part, so that a failure is no definite
    /// error.
    fn test_place(&mut self, place: &Place, write: bool) -> Option<()> {
        self.require_non_null(place)?;
        if let (Extent::String(limit), false) = (&place.extent, write) {
            return self.test_string(&place.pointer, limit.as_ref());
        }
        self.doubt_range_in_member(place, write)?;
        let Range { address, bytes, .. } = self.range(place)?;
        let is_accessed = self.out.exprs().and(address.is_present, bytes);
        self.when(is_accessed, |this| {
            let is_valid = this.test_access(address.start, bytes, write);
            if write || !this.has_threads() {
                return Some(());
            }
            // The check of a range stands for a read, which may race.
            let read = Check::Access { pointer: address.start, bytes, write };
            this.when(is_valid, |this| {
                this.possibly("reads all of its argument", |this| this.out.check(read))
            })
        })
    }

    /// Emits an `UncheckedCall` guard that fails unless `bytes` bytes at `start` may be read, or
    /// written if `write`. Returns the condition that the access is valid.
    pub(super) fn test_access(&mut self, start: ExprId, bytes: ExprId, write: bool) -> ExprId {
        let is_valid = self.out.query(Query::Accessible { bytes, write }, start);
        let is_invalid = self.out.exprs().not(is_valid);
        self.out.guard(Fault::UncheckedCall, is_invalid, Operands::None);
        is_valid
    }

    fn test_string(&mut self, pointer: &Pointer, limit: Option<&Expr>) -> Option<()> {
        if self.is_literal(&pointer.operand) {
            return Some(());
        }
        let Address { start, pointee, is_present } = self.address(pointer)?;
        let limit = match limit {
            Some(limit) => Some(self.size(limit)?),
            None => None,
        };
        let character = self.character(&pointee);
        let width = i64::from(character.bits / 8);
        let member = self.member(&pointer.operand, start, character.bits);
        self.when(is_present, |this| {
            this.repeat(limit, |this, index| {
                if let Some(member) = &member {
                    member.doubt_end(this.out, this.call, index, None);
                }
                let address = this.out.exprs().offset(start, index, width);
                let bytes = this.out.size(width.into());
                let is_valid = this.test_access(address, bytes, false);
                let invalid = this.out.enter_if(is_valid);
                let loaded = this.load(address, &Type::Int(character));
                this.may_inspect_value(loaded)?;
                let (read, zero) =
                    ((this.out.current(), loaded), this.out.exprs().constant(character, 0));
                Some(this.out.join(read, (invalid, zero), &Type::Int(character)))
            })
        })
    }

    /// Checks that `text`, the value of `operand`, is a string of bytes that ends within its member array.
    fn require_string(&mut self, operand: &Operand, text: ExprId) {
        let length = check_string(self.out, text, 8, None);
        if let Some(member) = self.member(operand, text, 8) {
            member.check_end(self.out, length, None);
        }
    }

    fn require_strings(&mut self, pointer: &Pointer) -> Option<()> {
        let Address { start, pointee, is_present } = self.address(pointer)?;
        let element = match pointee {
            Type::Pointer(_) => pointee,
            Type::Void => Type::Pointer(Type::Void.into()),
            _ => return self.mismatch("a vector of strings has elements that are not pointers"),
        };
        let (stride, _) = self.layout(&element)?;
        self.when(is_present, |this| {
            let room = this.source(&pointer.operand).and_then(|it| it.room(this.out, start));
            this.repeat(None, |this, index| {
                if let Some(room) = room {
                    let (one, width) = (this.out.size(1), this.out.size(stride.into()));
                    let count = this.out.exprs().binary(BinOp::Add, index, one);
                    let bytes = this.out.exprs().binary(BinOp::Mul, count, width);
                    check_room(this.out, room, bytes, Fault::OutOfBoundsRead);
                }
                let address = this.out.exprs().offset(start, index, stride as i64);
                let text = this.load(address, &element);
                this.out.check(Check::Initialised(text));
                this.when(text, |this| {
                    this.require_string(&Operand::Pointee(pointer.operand.parameter()), text);
                    Some(())
                })?;
                Some(text)
            })
        })
    }

    /// Checks that the variable arguments are strings up to a null pointer.
    fn require_variable_strings(&mut self) {
        let end = self.out.fresh();
        for (position, argument) in self.arguments.iter().enumerate().skip(self.entry.required) {
            match *argument {
                Val::Void => {}
                Val::Int(text, Type::Pointer(_)) => {
                    let next = self.out.fresh();
                    self.out.branch(text, next, end);
                    self.out.resume(next);
                    self.require_string(&Operand::Argument(Parameter(position)), text);
                }
                _ => {
                    // An `int` may pass for a null pointer, depending on the calling convention.
                    fail(self.out, Fault::UncheckedCall);
                    return self.out.flow_to(end);
                }
            }
        }
        fail(self.out, Fault::Precondition);
        self.out.flow_to(end);
    }

    /// Emits the checks that a stream or a handle is live. A block is only checked for null here,
    /// and fully when it is freed.
    fn require_resource(&mut self, resource: &Resource, pointer: &Pointer) -> Option<()> {
        if self.is_number(resource, pointer)? {
            return Some(());
        }
        let address = self.address(pointer)?;
        if *resource == Resource::Block {
            self.guard_non_null(&address);
            return Some(());
        }
        self.when(address.is_present, |this| {
            let (pointer, bytes) = (address.start, this.out.size(1));
            this.out.check(Check::Access { pointer, bytes, write: false });
            if let Resource::Handle(kind) = resource {
                this.test_kind(kind, pointer)?;
            } else if this.out.machine().has_glibc()
                || crate::hooks::stream_functions(this.out).is_empty()
            {
                this.out.check(Check::Stream(pointer));
            }
            Some(())
        })
    }

    /// Whether a resource is a handle of an integer type, whose lifetime is not tracked.
    pub(super) fn is_number(&mut self, resource: &Resource, pointer: &Pointer) -> Option<bool> {
        let is_integer = self.operand(&pointer.operand)?.ty.integer().is_some();
        Some(is_integer && matches!(resource, Resource::Handle(_)))
    }

    /// Emits an `UncheckedCall` guard for a `place` that the library keeps and reads in later
    /// calls. The guard fails unless the place is absent, or is known to have static storage
    /// duration.
    fn require_lasting(&mut self, place: &Place) -> Option<()> {
        if !self.is_literal(&place.pointer.operand) {
            let address = self.address(&place.pointer)?;
            if self.out.scope_of(address.start) != Some(Scope::Global) {
                self.out.guard(Fault::UncheckedCall, address.is_present, Operands::None);
            }
        }
        Some(())
    }
}
