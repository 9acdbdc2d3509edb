// SPDX-License-Identifier: Apache-2.0
//! Initialisers (C11 6.7.9): designators, brace elision, strings and implicit zero-initialisation.

use c_sema::initialisers::Initialisers;
use cfa::ids::{ExprId, RegionId};
use cfa::ir::Op;
use rustc_hash::FxHashMap;

use crate::ast::{Designator, Expr, ExprRef, InitItem, Range};
use crate::layout::{leaves, size_align};
use crate::types::Type;
use c_sema::initialisers::is_text_of;
use c_syntax::strings::string;

use super::lvalue::{Lvalue, PARTS, Place};
use super::unsequenced::{OperandBoundary, OperandStart};
use super::{Lower, Val};

/// The parts of an object that are already initialised.
struct Filled {
    /// The written byte ranges, each with whether it was written completely.
    ranges: Vec<(u64, u64, bool)>,
    /// An upper bound on the written offsets.
    end: u64,
    /// Whether the object is known to be zero, so that zeros need not be written.
    zeroed: bool,
    /// Where the evaluation of the first value began.
    begin: OperandStart,
    /// The initialised member of each union, by offset and type.
    active: FxHashMap<(u64, usize), usize>,
}

/// A subobject being initialised.
#[derive(Clone)]
struct Subobject {
    lvalue: Lvalue,
    /// The byte offset within the complete object.
    offset: u64,
    /// The enclosing unions, by offset and type, each with the member that contains the part.
    unions: Vec<((u64, usize), usize)>,
}

/// A stack of nested aggregates, each with the index of a subobject.
type Levels = Vec<(Subobject, usize)>;

/// Objects in memory with more leaves are zeroed in a single operation.
const MAX_ZEROED_LEAVES: usize = 16;

impl<'a> Lower<'a> {
    /// Initialises an object and zeroes the subobjects without an initialiser. A static object in
    /// memory is zeroed completely first.
    pub(super) fn initialise(
        &mut self,
        place: &Place,
        ty: &Type,
        init: ExprRef,
        is_static: bool,
        range: Range,
    ) {
        let target = Subobject {
            lvalue: Lvalue::new(place.clone(), ty.clone()),
            offset: 0,
            unions: Vec::new(),
        };
        let limit = if matches!(place, Place::Vars(..)) { PARTS } else { MAX_ZEROED_LEAVES };
        let parts = leaves(ty, &self.records, self.machine, limit);
        if let Place::Memory(addr) = place
            && (parts.is_none() || (is_static && ty.storage(self.machine).is_none()))
        {
            match self.flexible_room(ty, Some(init)).filter(|_| is_static) {
                Some(more @ 1..) => self.zero_flexible(*addr, ty, more, range),
                _ => self.zero(*addr, ty, range),
            }
            let mut filled = self.nothing_filled();
            filled.zeroed = true;
            self.fill(&target, init, &mut filled);
            return;
        }
        // The zeros come first, but which ones are needed is known only afterwards.
        let before = self.cur;
        let start = self.fresh();
        self.cur = start;
        let mark = self.graph.edges.len();
        let mut filled = self.nothing_filled();
        self.fill(&target, init, &mut filled);
        let values = self.graph.edges.len() - mark;
        let end = std::mem::replace(&mut self.cur, before);
        for part in parts.unwrap_or_default() {
            let (from, to) = (part.offset, part.offset + u64::from(part.ty.bits / 8));
            if !filled
                .ranges
                .iter()
                .any(|(start, end, whole)| *whole && *start <= from && to <= *end)
            {
                let zero = self.exprs.constant(part.ty, 0);
                let place = self.offset_place(place, part.offset);
                self.store_at(&place, zero, range);
            }
        }
        if end == start {
            return;
        }
        self.flow_to(start, range);
        self.cur = end;
        if self.before_start {
            // Captured initialisers run in edge order.
            self.graph.edges[mark..].rotate_left(values);
        }
    }

    fn nothing_filled(&mut self) -> Filled {
        Filled {
            ranges: Vec::new(),
            end: 0,
            zeroed: false,
            begin: self.begin(),
            active: FxHashMap::default(),
        }
    }

    /// Zeroes an object in memory.
    pub(super) fn zero(&mut self, addr: ExprId, ty: &Type, range: Range) {
        match self.size_of(ty) {
            Some(size) => self.emit(Op::Zero { addr, size, region: RegionId::SHARED }, range),
            None => self.unsupported(format!("size of a {}", ty.describe()), range),
        }
    }

    /// Zeroes a structure and `more` bytes of its flexible array member.
    fn zero_flexible(&mut self, addr: ExprId, ty: &Type, more: u64, range: Range) {
        let Some((size, _)) = size_align(ty, &self.records, self.machine) else { return };
        let size = self.exprs.constant(self.machine.size_type(), i128::from(size + more));
        self.emit(Op::Zero { addr, size, region: RegionId::SHARED }, range);
    }

    fn fill(&mut self, target: &Subobject, init: ExprRef, filled: &mut Filled) {
        let range = self.expr_range(init);
        let ty = target.lvalue.ty.clone();
        for &(union @ (_, index), member) in &target.unions {
            // Selecting another member discards the earlier one, which only a full overwrite
            // models.
            let size = |ty| size_align(ty, &self.records, self.machine).map(|(size, _)| size);
            let whole = Type::Record(index);
            let overwrites = target.lvalue.bits.is_none() && size(&ty) == size(&whole);
            if filled.active.insert(union, member).is_some_and(|earlier| earlier != member)
                && !overwrites
            {
                self.unsupported("initialisers for several members of a union", range);
            }
        }
        match (&ty, self.ast().expr(init)) {
            (Type::Array(element, length), Expr::Str(text)) if is_text_of(element, text) => {
                self.clear(target, filled, range);
                self.fill_string(target, element, *length, text, filled, range);
            }
            (Type::Array(..) | Type::Record(_), Expr::Init(items)) => {
                if let ([item], Type::Array(element, _)) = (items.as_slice(), &ty)
                    && item.path.is_empty()
                    && matches!(self.ast().expr(item.value), Expr::Str(text) if is_text_of(element, text))
                {
                    return self.fill(target, item.value, filled);
                }
                self.clear(target, filled, range);
                self.fill_parts(target, items, &mut 0, 0, true, filled);
            }
            (Type::Record(_), _) => match self.value(init) {
                Val::Aggregate(from, from_ty) if from_ty == ty => {
                    self.copy(&target.lvalue.place, &from, &ty, range);
                    self.note(target, filled);
                }
                Val::Opaque(_, why) => {
                    self.unsupported(format!("initialisation by an unknown {why}"), range)
                }
                _ => self.unsupported("initialiser of another type", range),
            },
            (Type::Array(..), _) => self.unsupported("initialiser of an array", range),
            (Type::Vector(element, count), Expr::Init(_)) => {
                let mut array = target.clone();
                array.lvalue.ty = Type::Array(element.clone(), Some(*count));
                self.fill(&array, init, filled);
            }
            (Type::Vector(..), _) if !matches!(self.type_of(init), Type::Vector(..)) => {
                self.unsupported("initialiser of a vector without braces", range)
            }
            (_, Expr::Init(items)) if items.is_empty() && ty.is_multiword() => {
                self.clear(target, filled, range)
            }
            (_, Expr::Init(items)) => match items.first() {
                Some(item) => self.fill(target, item.value, filled),
                None => {
                    let storage = ty.storage(self.machine);
                    if let Some(storage) = storage {
                        let zero = self.exprs.constant(storage, 0);
                        self.fill_scalar(target, zero, filled, range);
                    }
                }
            },
            _ => {
                let (middle, node) = (self.graph.edges.len(), self.cur);
                let mut value = self.value(init);
                self.read_early(filled.begin, middle, &mut value, range);
                let between =
                    OperandBoundary { node, right: middle..self.graph.edges.len(), saves: 0..0 };
                self.unsequenced(filled.begin, (&[], std::slice::from_ref(&value)), between, range);
                if ty.is_multiword() {
                    self.write_multiword(&target.lvalue, value, range);
                    return self.note(target, filled);
                }
                if ty.storage(self.machine).is_none() {
                    // The value cannot be read either.
                    return;
                }
                let value = self.convert_implicitly(value, &ty, range);
                self.fill_scalar(target, value, filled, range);
            }
        }
    }

    /// Zeroes a subobject that is initialised again, discarding its earlier initialiser.
    fn clear(&mut self, target: &Subobject, filled: &Filled, range: Range) {
        if self.is_filled(target, filled) {
            match target.lvalue.place {
                // Zeros of static objects come before all other values.
                Place::Memory(addr) if !self.before_start => {
                    self.zero(addr, &target.lvalue.ty, range)
                }
                _ => self
                    .unsupported("initialiser of an aggregate that overrides another one", range),
            }
        }
    }

    /// Whether a subobject overlaps an earlier write.
    fn is_filled(&self, target: &Subobject, filled: &Filled) -> bool {
        filled.end > target.offset
            && self.end_of(target).is_some_and(|end| {
                filled.ranges.iter().any(|(from, to, _)| *from < end && target.offset < *to)
            })
    }

    /// The end offset of a subobject, rounded up to a byte for bit-fields.
    fn end_of(&self, target: &Subobject) -> Option<u64> {
        let size = match target.lvalue.bits {
            Some(bits) => u64::from((bits.shift % 8 + bits.width).div_ceil(8)),
            None => size_align(&target.lvalue.ty, &self.records, self.machine)?.0,
        };
        Some(target.offset + size)
    }

    fn fill_scalar(
        &mut self,
        target: &Subobject,
        value: ExprId,
        filled: &mut Filled,
        range: Range,
    ) {
        if filled.zeroed && self.exprs.as_const(value) == Some(0) && !self.is_filled(target, filled)
        {
            return;
        }
        self.write(&target.lvalue, value, range);
        self.note(target, filled);
    }

    fn note(&self, target: &Subobject, filled: &mut Filled) {
        if let Some(end) = self.end_of(target) {
            filled.ranges.push((target.offset, end, target.lvalue.bits.is_none()));
            filled.end = filled.end.max(end);
        }
    }

    fn fill_string(
        &mut self,
        target: &Subobject,
        element: &Type,
        length: Option<u64>,
        text: &str,
        filled: &mut Filled,
        range: Range,
    ) {
        let Some((mut units, _)) = string(text) else {
            return self.unsupported("string literal with unknown characters", range);
        };
        units.push(0);
        units.truncate(usize::try_from(length.unwrap_or(u64::MAX)).unwrap_or(usize::MAX));
        let storage = element.storage(self.machine).expect("characters are integers");
        for (at, unit) in (0u64..).zip(units) {
            let part = self.element_of(target, element, at);
            let value = self.exprs.constant(storage, storage.wrap(unit));
            self.fill_scalar(&part, value, filled, range);
        }
    }

    fn element_of(&mut self, target: &Subobject, element: &Type, at: u64) -> Subobject {
        let size = size_align(element, &self.records, self.machine).map_or(0, |(size, _)| size);
        let place = self.offset_place(&target.lvalue.place, at * size);
        Subobject {
            lvalue: Lvalue::new(place, element.clone()),
            offset: target.offset + at * size,
            unions: target.unions.clone(),
        }
    }

    fn member_target(&mut self, target: &Subobject, index: usize, member: usize) -> Subobject {
        let known = self.records[index].layout.is_some();
        let found = &self.records[index].members.as_ref().expect("a complete type")[member];
        let (bit, ty, width) = (found.bit, found.ty.clone(), found.width);
        let lvalue = self.part(&target.lvalue.place, bit, ty, width, known);
        let mut unions = target.unions.clone();
        unions.extend(self.records[index].union.then_some(((target.offset, index), member)));
        Subobject { lvalue, offset: target.offset + bit / 8, unions }
    }

    /// Initialises the subobjects of an aggregate in order, starting at `position`. With `braced`,
    /// the list and its designators belong to this aggregate.
    fn fill_parts(
        &mut self,
        target: &Subobject,
        items: &'a [InitItem<'a>],
        at: &mut usize,
        mut position: usize,
        braced: bool,
        filled: &mut Filled,
    ) {
        while let Some(item) = items.get(*at) {
            if !item.path.is_empty() {
                if !braced {
                    return;
                }
                *at += 1;
                let range = self.expr_range(item.value);
                let Some((parts, mut levels)) = self.designated(target, &item.path, range) else {
                    continue;
                };
                // The value of a range is evaluated once.
                if parts.len() > 1 && self.has_effects_within(item.value) {
                    self.unsupported("value with effects for several elements", range);
                    continue;
                }
                for part in parts {
                    self.fill(&part, item.value, filled);
                }
                // Continue after the designated subobject, innermost aggregate first.
                while levels.len() > 1
                    && let Some((object, next)) = levels.pop()
                {
                    self.fill_parts(&object, items, at, next, false, filled);
                }
                position = levels.pop().map_or(0, |(_, next)| next);
                continue;
            }
            let Some(part) = self.next_part(target, &mut position) else {
                // Excess initialisers are an error within braces, and otherwise belong to the next
                // object.
                if braced {
                    *at = items.len();
                }
                return;
            };
            if self.takes_whole(&part.lvalue.ty, item.value) {
                self.fill(&part, item.value, filled);
                *at += 1;
            } else {
                let before = *at;
                self.fill_parts(&part, items, at, 0, false, filled);
                if *at == before {
                    // An empty aggregate.
                    *at += 1;
                }
            }
        }
    }

    fn next_part(&mut self, target: &Subobject, position: &mut usize) -> Option<Subobject> {
        match &target.lvalue.ty {
            Type::Array(element, length) => {
                let at = *position as u64;
                *position += 1;
                let element = element.clone();
                length
                    .is_none_or(|length| at < length)
                    .then(|| self.element_of(target, &element, at))
            }
            Type::Record(index) => {
                let index = *index;
                let record = &self.records[index];
                let members = record.members.as_ref()?;
                if record.union && *position > 0 {
                    return None;
                }
                // Unnamed bit-fields are not initialised.
                let skipped = members[(*position).min(members.len())..]
                    .iter()
                    .take_while(|member| member.name.is_none() && member.width.is_some())
                    .count();
                let member = *position + skipped;
                if member >= members.len() {
                    return None;
                }
                *position = member + 1;
                Some(self.member_target(target, index, member))
            }
            _ => None,
        }
    }

    /// Resolves a designator to its subobjects and to the aggregates that enclose the last one,
    /// outermost first, each with the index at which to continue.
    fn designated(
        &mut self,
        target: &Subobject,
        path: &[Designator<'a>],
        range: Range,
    ) -> Option<(Vec<Subobject>, Levels)> {
        let mut parts = vec![target.clone()];
        let mut levels = Vec::new();
        for designator in path {
            let mut found = Vec::new();
            let above = levels.len();
            for part in parts {
                levels.truncate(above);
                match (&part.lvalue.ty.clone(), designator) {
                    (Type::Array(element, _), Designator::Index(from, to)) => {
                        let from = self.constant_value(*from);
                        let to = to.map_or(from, |to| self.constant_value(to));
                        let (Some(from), Some(to)) = (from, to) else {
                            self.unsupported("designator that is not constant", range);
                            return None;
                        };
                        let (Ok(from), Ok(to)) = (u64::try_from(from), u64::try_from(to)) else {
                            return None;
                        };
                        if to.saturating_sub(from) > 100_000 {
                            self.unsupported("designator of many elements", range);
                            return None;
                        }
                        for at in from..=to {
                            found.push(self.element_of(&part, element, at));
                        }
                        levels.push((part, usize::try_from(to).unwrap_or(usize::MAX - 1) + 1));
                    }
                    (Type::Record(index), Designator::Field(name)) => {
                        let members = self.records[*index].members.clone().unwrap_or_default();
                        let direct =
                            members.iter().position(|member| member.name.as_deref() == Some(name));
                        match direct {
                            Some(member) => {
                                found.push(self.member_target(&part, *index, member));
                                levels.push((part, member + 1));
                            }
                            None => {
                                let inner = members.iter().position(|member| {
                                    matches!(&member.ty, Type::Record(inner) if member.name.is_none()
                                        && self.has_member(*inner, name))
                                });
                                let Some(inner) = inner else {
                                    self.unsupported(format!("the member '{name}'"), range);
                                    return None;
                                };
                                let outer = self.member_target(&part, *index, inner);
                                levels.push((part, inner + 1));
                                let one = [Designator::Field(name)];
                                let (inner_parts, inner_levels) =
                                    self.designated(&outer, &one, range)?;
                                found.extend(inner_parts);
                                levels.extend(inner_levels);
                            }
                        }
                    }
                    _ => {
                        self.unsupported("designator that does not fit", range);
                        return None;
                    }
                }
            }
            parts = found;
        }
        Some((parts, levels))
    }

    /// Whether an initialiser has side effects.
    fn has_effects_within(&mut self, init: ExprRef) -> bool {
        match self.ast().expr(init) {
            Expr::Init(items) => items.iter().any(|item| self.has_effects_within(item.value)),
            _ => self.has_effects(|lower| {
                lower.value(init);
            }),
        }
    }
}
