// SPDX-License-Identifier: Apache-2.0
//! Guards of accesses and deallocations.

use cfa::{BinOp, CmpOp, ExprId, Fault, Op, Operands, Span};

use super::instrumenter::Instrumenter;
use super::provenance::{Pointer, Tag};
use super::shadow::{Field, TAG};
use super::{Marker, Use};

/// An operation through a pointer.
struct Access {
    edge: usize,
    span: Span,
    pointer: Pointer,
    tag: ExprId,
    base: ExprId,
    operands: Operands,
}

impl Instrumenter<'_, '_> {
    pub(super) fn guard_accesses(&mut self) {
        for at in self.edges.clone() {
            let (address, bits, usage) = match (self.op(at), self.marker(at)) {
                _ if self.startup.contains(&at) => continue,
                (Op::Load { .. } | Op::Store { .. }, _) if self.is_known_valid(at) => continue,
                (Op::Load { var, addr, .. }, _) => {
                    (addr, self.lower.vars[var.index()].ty.bits, Use::Read)
                }
                (Op::Store { addr, value, .. }, _) => {
                    (addr, self.lower.exprs.ty(value).bits, Use::Write)
                }
                (op, marker) => {
                    self.guard_other(at, &op, marker);
                    continue;
                }
            };
            let bytes = self.word((bits / 8).into());
            self.guard_access(at, address, bytes, usage);
        }
    }

    /// Whether an access needs no guard because its whole range was checked before.
    fn is_known_valid(&self, at: usize) -> bool {
        let func = self.func(at);
        self.lower.checks.valid_edges.contains(&at)
            || self.lower.is_model(func)
                && self.lower.covers_accesses(&self.lower.funcs[func.index()].name)
    }

    /// Guards against an overlap of two valid ranges, independently of where objects are placed.
    fn guard_overlap(&mut self, at: usize, pointers: [ExprId; 2], bytes: [ExprId; 2]) {
        let source = self.pointer(pointers[1]);
        if !self.pointer(pointers[0]).objects().any(|object| source.targets.contains(object)) {
            return;
        }
        let span = self.lower.graph.edges[at].span;
        let accesses = [0, 1].map(|side| self.access(at, span, pointers[side], bytes[side]));
        let offsets = pointers.map(|pointer| self.offset(pointer));
        let mut cond = self.lower.exprs.cmp(CmpOp::Eq, accesses[0].base, accesses[1].base);
        for (side, access) in accesses.iter().enumerate() {
            let unknown = self.has_tag(access, Tag::Unknown);
            let exprs = &mut self.lower.exprs;
            let end = exprs.binary(BinOp::Add, offsets[side], bytes[side]);
            let conjuncts = [exprs.not(unknown), exprs.cmp(CmpOp::Lt, offsets[1 - side], end)];
            cond = conjuncts.into_iter().fold(cond, |all, one| exprs.and(all, one));
        }
        self.fail_if(&accesses[0], cond, Fault::OverlappingCopy);
    }

    fn guard_other(&mut self, at: usize, op: &Op, marker: Option<(Marker, ExprId)>) {
        match (op, marker) {
            (&Op::Free { addr }, _) if self.lower.checks.has(Fault::InvalidFree) => {
                self.guard_free(at, addr)
            }
            (_, Some((Marker::Access { bytes, write }, address))) => {
                self.guard_access(at, address, bytes, if write { Use::Write } else { Use::Read })
            }
            (_, Some((Marker::Stream, pointer))) => self.guard_stream(at, pointer),
            (_, Some((Marker::Extent(vars), pointer))) => {
                let [tag, size] =
                    [Field::Tag, Field::Size].map(|field| self.metadata(pointer, field));
                let is_other = self.lower.outside(tag, Tag::Stack as i128, Tag::Heap as i128);
                let is_unknown = self.lower.equals(tag, Tag::Unknown as i128);
                let (zero, offset) = (self.word(0), self.offset(pointer));
                let size = self.lower.exprs.ite(is_other, zero, size);
                for (var, value) in vars.into_iter().zip([offset, size, is_unknown]) {
                    let value = self.lower.exprs.cast(value, self.lower.machine.size_type());
                    self.before(at, Op::Assign { var, value });
                }
            }
            (_, Some((Marker::Freeable, pointer))) => self.guard_free(at, pointer),
            (_, Some((Marker::Copy { from, written, read }, to))) => {
                self.guard_overlap(at, [to, from], [written, read])
            }
            (_, Some((Marker::Query(var, query), pointer))) => self.answer(at, var, query, pointer),
            (_, Some((Marker::Unrelated { other, var, what }, pointer))) => {
                let cond = self.are_unrelated([pointer, other]);
                let op = self.lower.marker(Marker::Havoc(var, what), cond, self.func(at));
                self.before(at, op);
            }
            _ => {}
        }
    }

    fn access(&mut self, edge: usize, span: Span, address: ExprId, bytes: ExprId) -> Access {
        let [tag, base] = [Field::Tag, Field::Base].map(|field| self.metadata(address, field));
        let operands = Operands::Access { address, base, bytes };
        Access { edge, span, pointer: self.pointer(address), tag, base, operands }
    }

    /// The lvalue that an edge accesses: the first one in its span that has the address.
    fn lvalue_span(&self, at: usize, address: ExprId) -> Span {
        let outer = self.lower.graph.edges[at].span;
        let lvalues = self.lower.checks.lvalues.get(&address);
        let first = lvalues
            .and_then(|all| all.range((outer.file, outer.start)..(outer.file, outer.end)).next());
        first.map_or(outer, |(&(file, start), &end)| Span { file, start, end: end.min(outer.end) })
    }

    /// Whether the pointer has a tag; constantly false if none of its abstract objects has it.
    fn has_tag(&mut self, access: &Access, tag: Tag) -> ExprId {
        if access.pointer.targets.ones().any(|object| self.provenance.objects[object].tag == tag) {
            self.lower.equals(access.tag, tag as i128)
        } else {
            self.lower.exprs.truth_const(false)
        }
    }

    fn fail_if(&mut self, access: &Access, cond: ExprId, fault: Fault) {
        if self.lower.exprs.as_const(cond) != Some(0) {
            self.guard(access.edge, access.span, fault, cond, access.operands);
        }
    }

    /// Guards against an object of the `live` kind whose table entry has become `dead`.
    fn fail_if_dead(&mut self, access: &Access, [live, dead]: [Tag; 2], fault: Fault) {
        let may_die = |&object: &usize| {
            self.mortal.contains(object) && self.provenance.objects[object].tag == live
        };
        let Some(object) = access.pointer.objects().find(may_die) else { return };
        let table = self.table(object, Field::Tag);
        let (load, state) = self.load(access.edge, table, access.base, TAG);
        self.before(access.edge, load);
        let is_dynamic = self.lower.outside(access.tag, 0, Tag::Fixed as i128);
        let is_dead = self.lower.equals(state, dead as i128);
        let cond = self.lower.exprs.and(is_dynamic, is_dead);
        self.fail_if(access, cond, fault);
    }

    fn guard_access(&mut self, at: usize, address: ExprId, bytes: ExprId, usage: Use) {
        if !self.lower.checks.has_memory() {
            return;
        }
        let access = &self.access(at, self.lvalue_span(at, address), address, bytes);
        let [null, invalid, unknown, constant] =
            [Tag::Null, Tag::Invalid, Tag::Unknown, Tag::Constant]
                .map(|tag| self.has_tag(access, tag));
        self.fail_if(access, null, Fault::NullDereference);
        self.fail_if(access, invalid, Fault::InvalidPointer);
        self.fail_if(access, unknown, Fault::UnknownPointer);
        self.fail_if_dead(access, [Tag::Heap, Tag::Freed], Fault::UseAfterFree);
        self.fail_if_dead(access, [Tag::Stream, Tag::Freed], Fault::UseAfterFree);
        self.fail_if_dead(access, [Tag::Stack, Tag::OutOfScope], Fault::UseAfterScope);

        let (offset, size) = (self.offset(address), self.metadata(address, Field::Size));
        let exprs = &mut self.lower.exprs;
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
        if exprs.as_const(address).is_some() || self.lower.checks.locals.contains_key(&address) {
            self.fail_if(access, cond, usage.fault());
        } else {
            self.guard(at, access.span, usage.fault(), cond, access.operands);
        }
        if usage == Use::Write {
            self.fail_if(access, constant, Fault::WriteToConstant);
        }
    }

    fn guard_stream(&mut self, at: usize, pointer: ExprId) {
        let zero = self.word(0);
        let access = Access {
            operands: Operands::None,
            ..self.access(at, self.lower.graph.edges[at].span, pointer, zero)
        };
        for tag in [Tag::Constant, Tag::Fixed, Tag::Stack, Tag::Heap] {
            let cond = self.has_tag(&access, tag);
            self.fail_if(&access, cond, Fault::Precondition);
        }
    }

    fn guard_free(&mut self, at: usize, address: ExprId) {
        let zero = self.word(0);
        let access = &self.access(at, self.lower.graph.edges[at].span, address, zero);
        let [unknown, invalid, heap] =
            [Tag::Unknown, Tag::Invalid, Tag::Heap].map(|tag| self.has_tag(access, tag));
        let cond = self.lower.exprs.and(unknown, address);
        self.fail_if(access, cond, Fault::UnknownPointer);
        self.fail_if_dead(access, [Tag::Heap, Tag::Freed], Fault::DoubleFree);

        let offset = self.offset(address);
        let exprs = &mut self.lower.exprs;
        let (at_start, null) = (exprs.not(offset), exprs.not(address));
        let allocated = exprs.and(heap, at_start);
        let valid =
            [unknown, null].into_iter().fold(allocated, |valid, case| exprs.or(valid, case));
        let cond = exprs.not(valid);
        let cond = exprs.or(invalid, cond);
        self.guard(at, access.span, Fault::InvalidFree, cond, access.operands);
    }
}
