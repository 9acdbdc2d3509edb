// SPDX-License-Identifier: Apache-2.0
//! Guards of accesses and deallocations.

use cfa::ir::ShortList;
use cfa::{BinOp, Check, CmpOp, ExprId, Fault, ObjectOp, Op, Operands, Span, lvalue_span};
use cfa_analysis::memory::{Pointer, Tag};

use super::Instrumenter;
use super::lifetimes::RELEASABLE;
use super::state::{Field, TAG};

/// A memory operation that is to be guarded, with the points-to set of its pointer and expressions
/// for the metadata of its object.
struct Access {
    edge: usize,
    span: Span,
    pointer: Pointer,
    tag: ExprId,
    base: ExprId,
    operands: Operands,
}

impl Instrumenter {
    pub(super) fn guard_accesses(&mut self) {
        for at in self.edges.clone() {
            match self.op(at) {
                _ if self.startup.contains(&at) => {}
                Op::Load { .. } | Op::Store { .. } if self.is_known_valid(at) => {}
                Op::Load { var, addr, .. } => {
                    let bytes =
                        self.module.word((self.module.vars[var.index()].ty.bits / 8).into());
                    self.guard_access(at, addr, bytes, false);
                }
                Op::Store { addr, value, .. } => {
                    let bytes = self.module.word((self.module.exprs.ty(value).bits / 8).into());
                    self.guard_access(at, addr, bytes, true);
                }
                Op::Free { addr } if self.has(Fault::InvalidFree) => self.guard_free(at, addr),
                Op::Object(op) => match *op {
                    ObjectOp::Check(check) => self.guard_check(at, check),
                    ObjectOp::Query { var, pointer, query } => self.answer(at, var, query, pointer),
                    ObjectOp::UnlessSameObject(pointers, op) => {
                        let cond = self.are_unrelated(pointers);
                        self.before(at, ObjectOp::When(cond, op).into());
                    }
                    _ => {}
                },
                _ => {}
            }
        }
    }

    fn guard_check(&mut self, at: usize, check: Check) {
        match check {
            Check::Access { pointer, bytes, write } => self.guard_access(at, pointer, bytes, write),
            Check::Disjoint { pointers, bytes } => self.guard_overlap(at, pointers, bytes),
            Check::Freeable(pointer) => self.guard_free(at, pointer),
            Check::Stream(pointer) => self.guard_stream(at, pointer),
            Check::Passable(pointer) => self.guard_argument(at, pointer),
            Check::SameObject(pointers) => self.guard_relation(at, pointers),
            Check::NoWrap(pointer) => self.guard_wraparound(at, pointer),
            Check::InBounds(pointer) => self.guard_arithmetic(at, pointer),
            Check::Guard { .. } | Check::Initialised(_) | Check::NoLeaks(_) => {}
        }
    }

    /// Whether an access needs no guard because its whole range was checked before.
    fn is_known_valid(&self, at: usize) -> bool {
        self.annotations.valid.contains(&at)
            || self.annotations.prechecked.contains(&self.module.func_of(at))
    }

    /// Adds a guard at the edge `at` that fails if two valid byte ranges overlap, as `memcpy`
    /// forbids. The ranges start at `pointers` and have the lengths `bytes`. The test does not
    /// depend on where objects are placed.
    fn guard_overlap(&mut self, at: usize, pointers: [ExprId; 2], bytes: [ExprId; 2]) {
        let source = self.pointer(pointers[1]);
        if !self.pointer(pointers[0]).objects().any(|object| source.targets.contains(object)) {
            return;
        }
        let span = self.span(at);
        let accesses = [0, 1].map(|side| self.access(at, span, pointers[side], bytes[side]));
        let offsets = pointers.map(|pointer| self.offset(pointer));
        let mut cond = self.module.exprs.cmp(CmpOp::Eq, accesses[0].base, accesses[1].base);
        for (side, access) in accesses.iter().enumerate() {
            let unknown = self.has_tag(access, Tag::Unknown);
            let exprs = &mut self.module.exprs;
            let end = exprs.binary(BinOp::Add, offsets[side], bytes[side]);
            let conjuncts = [exprs.not(unknown), exprs.cmp(CmpOp::Lt, offsets[1 - side], end)];
            cond = conjuncts.into_iter().fold(cond, |all, one| exprs.and(all, one));
        }
        self.fail_if(&accesses[0], cond, Fault::OverlappingCopy);
    }

    fn access(&mut self, edge: usize, span: Span, address: ExprId, bytes: ExprId) -> Access {
        let [tag, base] = [Field::Tag, Field::Base].map(|field| self.metadata(address, field));
        let operands = Operands::Access { address, base, bytes };
        Access { edge, span, pointer: self.pointer(address), tag, base, operands }
    }

    /// Builds the condition that the object of `access` is of the kind `tag`. The condition is the
    /// constant false if the points-to set has no such object.
    fn has_tag(&mut self, access: &Access, tag: Tag) -> ExprId {
        if !access.pointer.targets.is_disjoint(self.provenance.tagged(tag)) {
            self.module.exprs.equals(access.tag, tag as i128)
        } else {
            self.module.exprs.truth_const(false)
        }
    }

    fn fail_if(&mut self, access: &Access, cond: ExprId, fault: Fault) {
        if self.module.exprs.as_const(cond) != Some(0) {
            self.guard(access.edge, access.span, fault, cond, access.operands);
        }
    }

    /// Adds guards that report `fault` if the accessed object was of one of the `live` kinds but
    /// its metadata now says `dead`, as for a use after `free`.
    fn fail_if_dead(&mut self, access: &Access, live: &[Tag], dead: Tag, fault: Fault) {
        let mut tables = ShortList::new();
        for &tag in live {
            let tagged = self.provenance.tagged(tag);
            let is_mortal = |&object: &usize| self.may_die.contains(object);
            let mortal = access.pointer.targets.among(tagged).find(is_mortal);
            tables.extend(mortal.map(|object| self.table(object, Field::Tag)));
        }
        tables.dedup();
        for table in tables {
            let (load, state) = self.load(access.edge, table, access.base, TAG);
            self.before(access.edge, load);
            let is_dynamic = self.module.exprs.outside(access.tag, 0, Tag::Declared as i128);
            let is_dead = self.module.exprs.equals(state, dead as i128);
            let cond = self.module.exprs.and(is_dynamic, is_dead);
            self.fail_if(access, cond, fault);
        }
    }

    fn guard_access(&mut self, at: usize, address: ExprId, bytes: ExprId, write: bool) {
        if !self.has(Fault::OutOfBoundsRead) {
            return;
        }
        let span = lvalue_span(&self.annotations.lvalues, self.span(at), address);
        let access = &self.access(at, span, address, bytes);
        let [null, invalid, unknown, constant] =
            [Tag::Null, Tag::Invalid, Tag::Unknown, Tag::Constant]
                .map(|tag| self.has_tag(access, tag));
        self.fail_if(access, null, Fault::NullDereference);
        self.fail_if(access, invalid, Fault::InvalidPointer);
        self.fail_if(access, unknown, Fault::UnknownPointer);
        self.fail_if_dead(access, &RELEASABLE, Tag::Freed, Fault::UseAfterFree);
        self.fail_if_dead(access, &[Tag::Stack], Tag::OutOfScope, Fault::UseAfterScope);

        let (offset, size) = (self.offset(address), self.metadata(address, Field::Size));
        let exprs = &mut self.module.exprs;
        let exceeds = match (exprs.as_const(bytes), exprs.as_const(offset)) {
            (Some(1), _) => exprs.cmp(CmpOp::Le, size, offset),
            (_, Some(0)) => exprs.cmp(CmpOp::Lt, size, bytes),
            _ => {
                let last = exprs.binary(BinOp::Sub, size, bytes);
                let (small, beyond) =
                    (exprs.cmp(CmpOp::Lt, size, bytes), exprs.cmp(CmpOp::Lt, last, offset));
                exprs.or(small, beyond)
            }
        };
        let known = exprs.not(unknown);
        let cond = exprs.and(known, exceeds);
        // A valid access to a named object is no check.
        let fault = if write { Fault::OutOfBoundsWrite } else { Fault::OutOfBoundsRead };
        if exprs.is_constant(address) || self.annotations.scopes.locals.contains_key(&address) {
            self.fail_if(access, cond, fault);
        } else {
            self.guard(at, access.span, fault, cond, access.operands);
        }
        if write {
            let read_only = self.has_tag(access, Tag::ReadOnly);
            let cond = self.module.exprs.or(constant, read_only);
            self.fail_if(access, cond, Fault::WriteToConstant);
        }
    }

    /// Adds the guards for a `pointer` that is given to code which is not analysed.
    fn guard_argument(&mut self, at: usize, pointer: ExprId) {
        if self.pointer(pointer).objects().next().is_none() {
            return;
        }
        let zero = self.module.word(0);
        let access = self.access(at, self.span(at), pointer, zero);
        self.fail_if_dead(&access, &RELEASABLE, Tag::Freed, Fault::UseAfterFree);
        self.fail_if_dead(&access, &[Tag::Stack], Tag::OutOfScope, Fault::UseAfterScope);

        let (offset, size) = (self.offset(pointer), self.metadata(pointer, Field::Size));
        if offset != zero {
            let has_object = self.has_object(pointer);
            let is_beyond = self.module.exprs.cmp(CmpOp::Lt, size, offset);
            let cond = self.module.exprs.and(has_object, is_beyond);
            self.guard_if_possible(at, Fault::UncheckedCall, cond, Operands::None);
        }
    }

    fn guard_stream(&mut self, at: usize, pointer: ExprId) {
        let zero = self.module.word(0);
        let access =
            Access { operands: Operands::None, ..self.access(at, self.span(at), pointer, zero) };
        for tag in
            [Tag::Constant, Tag::Declared, Tag::Stack, Tag::Library, Tag::ReadOnly, Tag::Heap]
        {
            let cond = self.has_tag(&access, tag);
            self.fail_if(&access, cond, Fault::Precondition);
        }
    }

    fn guard_free(&mut self, at: usize, address: ExprId) {
        let zero = self.module.word(0);
        let access = &self.access(at, self.span(at), address, zero);
        let [unknown, invalid, heap] =
            [Tag::Unknown, Tag::Invalid, Tag::Heap].map(|tag| self.has_tag(access, tag));
        let cond = self.module.exprs.and(unknown, address);
        self.fail_if(access, cond, Fault::UnknownPointer);
        self.fail_if_dead(access, &[Tag::Heap], Tag::Freed, Fault::DoubleFree);

        let offset = self.offset(address);
        let exprs = &mut self.module.exprs;
        let (at_start, null) = (exprs.not(offset), exprs.not(address));
        let allocated = exprs.and(heap, at_start);
        let valid =
            [unknown, null].into_iter().fold(allocated, |valid, case| exprs.or(valid, case));
        let cond = exprs.not(valid);
        let cond = exprs.or(invalid, cond);
        self.guard(at, access.span, Fault::InvalidFree, cond, access.operands);
    }
}
