// SPDX-License-Identifier: Apache-2.0
//! Whether the state of an execution lies within an abstract state: the meaning of each kind of fact.
//!
//! Variables and cells give equations for the symbols, and pointers tell which objects of the execution
//! the anchors have. The fields of those objects are then compared with their flags and invariants. A
//! symbol that the equations leave open may take any value, so a mismatch is certain, and a match is not.

mod folded;

use cfa::{IntTy, ObjectId};
use cfa_replay::{
    Concrete, Concretisation, Creator, Execution, Instance, Mismatch, Pointing, require,
};
use mem_numbers::form::Form;
use mem_numbers::numbers::{Numbers, Range};
use mem_unknowns::{Division, Heap, Kind};
use mem_values::flags::{FieldId, Flags};
use mem_values::hull::Values;
use mem_values::tags::Variant;
use mem_values::targets::{Class, Offsets, Place, Target, TargetSet};
use mem_values::templates::{Bound, Compared, Relation};
use numeric::Interval;

use crate::MemoryDomain;
use crate::shapes::OwningRange;
use crate::state::{Cell, Frame, Object, ObjectIndex, State, Value};

/// The maximum number of elements of a concrete array that the self-check compares with the
/// invariant of its field.
const MAX_ELEMENTS: usize = 8;
/// The most bytes that are searched for the end of a string.
const MAX_STRING: i128 = 256;
/// The most bytes at each end of a prefix that are tested for initialisation.
const MAX_PREFIX_BYTES: usize = 32;

/// A form that is congruent to a number modulo `2^bits`.
#[derive(Clone, Copy)]
struct Equation {
    form: Form,
    number: i128,
    bits: u32,
}

struct Membership<'s> {
    heap: &'s Heap,
    state: &'s State,
    execution: &'s Execution<'s>,
    /// The numeric constraints of the abstract state, together with the equations that have a
    /// unique solution.
    numbers: Numbers,
    /// The equations that do not yet have a unique solution.
    open: Vec<Equation>,
    /// For each anchor, the concrete object that it points into, if known.
    instances: Vec<Option<Instance>>,
}

impl Concretisation for MemoryDomain {
    fn admits(&self, state: &State, execution: &Execution<'_>) -> Result<(), Mismatch> {
        if self.heap.divisions.of.values().any(|it| !matches!(it, Division::Abandoned)) {
            // An execution does not know the parts of its objects.
            return Ok(());
        }
        let declared = |object: &Object| {
            let id = self.heap.class(object.declared?).declared()?;
            Some(execution.declared(id))
        };
        let mut membership = Membership {
            heap: &self.heap,
            state,
            execution,
            numbers: state.numbers.clone(),
            open: Vec::new(),
            instances: state.objects.iter().map(declared).collect(),
        };
        membership.variables()?;
        membership.cells()?;
        membership.terminators()?;
        membership.segments()?;
        membership.prefixes()?;
        if self.heap.has_fields() {
            membership.fields()?;
            membership.folded_objects()?;
        }
        Ok(())
    }

    fn size(&self, state: &State) -> usize {
        state.numbers.ranges.len() + state.cells.len() + self.heap.fields.len() / 8
    }
}

impl State {
    /// A cheap inclusion test that compares flags and individual variables, without a join. Returns
    /// `false` only if `other` allows a value that this state lacks.
    pub(crate) fn may_include(&self, heap: &Heap, other: &Self) -> bool {
        let includes = |(ours, theirs): (&Frame, &Frame)| {
            ours.iter().all(|&(var, value)| {
                let given = theirs.iter().find(|entry| entry.0 == var);
                given.is_none_or(|given| self.may_include_value(heap, value, other, given.1))
            })
        };
        // A cell may say more about a field than its flags do.
        let has_cell = |class| {
            other
                .cells
                .iter()
                .any(|cell| heap.sets.has_class(other.object(cell.object).targets, class))
        };
        // The contents of a new object may replace the flags of its class when it is settled.
        let has_pending_object = |class| {
            let mut pending = other.objects.iter().filter(|object| object.pending.is_some());
            pending.any(|object| heap.sets.has_class(object.targets, class))
        };
        // A prefix may say that a field is initialised, although its flags do not.
        let has_prefix = |class| {
            let mut objects = other.prefixes.iter().map(|prefix| other.object(prefix.object));
            objects.any(|object| heap.sets.has_class(object.targets, class))
        };
        let has_flags = |field: FieldId| {
            let class = heap.field(field).place.class;
            let lacking = other.changes.set.get(field) - self.changes.set.get(field);
            lacking.is_empty()
                || lacking == Flags::UNINITIALISED && has_prefix(class)
                || has_cell(class)
                || has_pending_object(class)
        };
        (!heap.has_fields() || (0..heap.fields.len() as u32).map(FieldId).all(has_flags))
            && self.frames.iter().zip(&other.frames).all(includes)
    }

    fn may_include_value(&self, heap: &Heap, ours: Value, other: &Self, theirs: Value) -> bool {
        let (ours, theirs) = (self.resolved(ours), other.resolved(theirs));
        match (ours.object, theirs.object) {
            (None, None) => {
                let [general, specific] =
                    [self.numbers.interval(&ours.form), other.numbers.bounds(&theirs.form)];
                !specific.fits(theirs.ty) || specific.leq(general.wrap(ours.ty))
            }
            (Some(general), Some(specific)) => {
                let (general, specific) = (self.object(general), other.object(specific));
                let is_included = |it: &Target| heap.sets.has_class(general.targets, it.class);
                // A target at which an access would be invalid may have been left out.
                let targets = heap.sets.get(specific.targets);
                general.flags.contains(specific.flags)
                    && (targets.is_empty() || targets.iter().any(is_included))
            }
            (Some(_), None) => self.pointer_flags(&ours).intersects(Flags::NO_OBJECT),
            (None, Some(_)) => false,
        }
    }
}

impl Membership<'_> {
    fn variables(&mut self) -> Result<(), Mismatch> {
        for &(var, value) in self.state.frames[1..].iter().flatten() {
            let name = &self.heap.module().vars[var.index()].name;
            let concrete = self.execution.variable(var);
            self.value(value, concrete).map_err(|why| format!("`{name}` {why}"))?;
        }
        self.solve()
    }

    /// Tests each cell whose concrete address is known against the concrete memory. A matched
    /// pointer may reveal the addresses of further cells.
    fn cells(&mut self) -> Result<(), Mismatch> {
        let mut waiting = self.state.cells.clone();
        while let Some((at, concrete)) =
            waiting.iter().enumerate().find_map(|(at, cell)| Some((at, self.contents(cell)?)))
        {
            let cell = waiting.remove(at);
            self.value(cell.value, concrete).map_err(|why| format!("a cell {why}"))?;
            self.solve()?;
        }
        Ok(())
    }

    /// What the bytes of a cell hold, if its object is live and its address is known.
    fn contents(&self, cell: &Cell) -> Option<Concrete> {
        if self.state.object(cell.object).declared == Some(Class::GLOBALS) {
            let var = Heap::variable_at(cell.offset.as_constant()? as i64);
            return Some(self.execution.variable(var));
        }
        let (instance, offset) = self.address(cell.object, &cell.offset)?;
        self.execution.load(instance, offset, cell.value.bytes())
    }

    /// The concrete object and offset at `distance` from the anchor of `object`. `None` if either
    /// is unknown or the object is not live.
    fn address(&self, object: ObjectIndex, distance: &Form) -> Option<(Instance, i128)> {
        let instance = self.instances[object.index()].filter(|&it| self.execution.is_live(it))?;
        let offset = self.state.object(object).before.plus(1, distance)?;
        Some((instance, self.numbers.bounds(&offset).as_constant()?))
    }

    fn terminators(&self) -> Result<(), Mismatch> {
        for index in self.state.indices() {
            let Some(end) = self.state.object(index).terminator else { continue };
            if let Some((instance, offset)) = self.address(index, &end) {
                require(self.is_zero_at(instance, offset), || {
                    format!("a string does not end at offset {offset}")
                })?;
                if self.state.object(index).is_first_zero
                    && let Some((_, anchor)) = self.address(index, &Form::ZERO)
                {
                    let mut earlier = (anchor..offset).take(MAX_STRING as usize);
                    require(
                        anchor <= offset && !earlier.any(|at| self.is_zero_at(instance, at)),
                        || format!("a string ends before offset {offset}"),
                    )?;
                }
            } else if let Some((instance, anchor)) = self.address(index, &Form::ZERO) {
                let first = anchor.saturating_add(self.numbers.bounds(&end).low);
                require(self.may_be_terminated(instance, first), || "a string has no end".into())?;
            }
        }
        Ok(())
    }

    /// Tests the first elements of each segment against the invariants of their fields.
    fn segments(&self) -> Result<(), Mismatch> {
        for segment in &self.state.segments {
            let (elements, end) = (segment.elements, self.numbers.bounds(&segment.end).low);
            let is_its_object = |object: &Object| {
                object.flags.is_empty()
                    && object.pending.is_none()
                    && self.heap.sets.only_class(object.targets) == Some(elements.class)
            };
            let known =
                self.state.objects.iter().position(is_its_object).and_then(|at| self.instances[at]);
            let declared = self.heap.class(elements.class).declared();
            let instance = known.or(declared.map(|id| self.execution.declared(id)));
            let Some(instance) = instance.filter(|&it| self.execution.is_live(it)) else {
                continue;
            };
            for &field in &self.heap.class(elements.class).fields {
                let place = self.heap.field(field).place;
                let Some(values) =
                    self.values_of(field).filter(|_| place.is_aligned_with(elements))
                else {
                    continue;
                };
                let values = Values { flags: segment.narrowed(values.flags), ..values };
                for offset in place.elements().take(MAX_ELEMENTS).map(i128::from) {
                    if offset < end
                        && elements.starts().includes(Offsets::constant(offset))
                        && let Some(concrete) = self.execution.load(instance, offset, place.bytes)
                    {
                        self.among(&values, concrete, place).map_err(|why| {
                            format!("the written element at offset {offset} {why}")
                        })?;
                    }
                }
            }
        }
        Ok(())
    }

    /// Tests that the bytes at both ends of each prefix are initialised.
    fn prefixes(&self) -> Result<(), Mismatch> {
        for block in self.state.prefixes.iter().map(|prefix| prefix.block()) {
            let Some((instance, start)) = self.address(block.object, &block.offset) else {
                continue;
            };
            let offsets = start..start + self.numbers.bounds(&block.length).low;
            let first = offsets.clone().take(MAX_PREFIX_BYTES);
            for offset in first.chain(offsets.rev().take(MAX_PREFIX_BYTES)) {
                let byte = self.execution.load(instance, offset, 1);
                require(byte.is_none_or(|byte| byte.is_initialised), || {
                    format!("the byte at offset {offset} of a prefix is uninitialised")
                })?;
            }
        }
        Ok(())
    }

    fn is_zero_at(&self, instance: Instance, offset: i128) -> bool {
        self.execution.load(instance, offset, 1).is_some_and(|byte| byte.number == 0)
    }

    /// Whether an object may have a zero byte at an offset or after it.
    fn may_be_terminated(&self, instance: Instance, offset: i128) -> bool {
        let (first, size) = (offset.max(0), self.execution.size(instance));
        size - first > MAX_STRING || (first..size).any(|at| self.is_zero_at(instance, at))
    }

    fn value(&mut self, value: Value, concrete: Concrete) -> Result<(), Mismatch> {
        let Concrete { number, pointing, is_initialised } = concrete;
        require(is_initialised || !value.is_initialised, || "is uninitialised".into())?;
        let Some(index) = value.object else {
            let equation = Equation { form: value.form, number, bits: value.ty.bits };
            return require(self.equate(equation), || format!("is {number}"));
        };
        let (object, flags) = (self.state.object(index), self.state.pointer_flags(&value));
        match pointing {
            _ if flags.intersects(Flags::WILD) => Ok(()),
            Pointing::ByAddress => Ok(()),
            Pointing::Nowhere => {
                let is_null = number == 0 && flags.contains(Flags::ZERO);
                require(is_null || flags.contains(Flags::UNDEFINED), || format!("is {number}"))
            }
            // An indeterminate value may be what the variable has held before.
            Pointing::Into(..) if flags.contains(Flags::UNDEFINED) => Ok(()),
            Pointing::Into(instance, offset) => {
                require(!self.classes_of(instance, object.targets).is_empty(), || {
                    "points to an object that is none of its targets".into()
                })?;
                require(self.is_live(instance) || flags.contains(Flags::DANGLING), || {
                    "dangles".into()
                })?;
                require(
                    *self.instances[index.index()].get_or_insert(instance) == instance,
                    || "is taken to share its object with another pointer".into(),
                )?;
                let (bits, size) = (self.heap.word.bits, self.execution.size(instance));
                if let Some(form) = object.before.plus(1, &value.form) {
                    require(self.equate(Equation { form, number: offset, bits }), || {
                        format!("has the offset {offset}")
                    })?;
                }
                if let Some(form) = object.room.minus(&value.form) {
                    require(self.equate(Equation { form, number: size - offset, bits }), || {
                        format!("has the offset {offset} in an object of {size} bytes")
                    })?;
                }
                Ok(())
            }
        }
    }

    /// Whether the concrete object `instance` counts as live. A declared object always does, since
    /// no pointer to one is used after its lifetime.
    fn is_live(&self, instance: Instance) -> bool {
        self.execution.is_live(instance)
            || matches!(self.execution.creator(instance), Creator::Declaration(_))
    }

    /// The classes in `targets` to which the concrete object `instance` may belong.
    fn classes_of(&self, instance: Instance, targets: TargetSet) -> Vec<Class> {
        let mut classes = Vec::from_iter(self.heap.sets.get(targets).iter().map(|it| it.class));
        classes.dedup();
        classes.retain(|&class| self.may_belong(instance, class));
        classes
    }

    fn may_belong(&self, instance: Instance, class: Class) -> bool {
        match self.execution.creator(instance) {
            _ if class.is_anonymous() => true,
            Creator::Declaration(object) => class == Class::declared(object),
            Creator::Allocation(edge) => {
                self.heap.class(class).allocation.is_some_and(|own| own.index() == edge)
            }
        }
    }

    /// Adds an equation. Returns whether it may have a solution.
    fn equate(&mut self, equation: Equation) -> bool {
        let Equation { form, number, bits } = equation;
        let (bounds, modulus) = (self.numbers.bounds(&form), 1i128 << bits);
        let least = bounds.low + (number - bounds.low).rem_euclid(modulus);
        if least + modulus <= bounds.high {
            self.open.push(equation);
            return true;
        }
        let is_in_range = form.as_symbol().is_none_or(|symbol| {
            let range = &self.state.numbers.ranges[symbol.index()];
            least as u64 & !range.mask == 0
                && (least != 0 || !range.excludes_zero)
                && range.gap().is_none_or(|gap| !gap.contains(least))
        });
        least <= bounds.high
            && is_in_range
            && self.numbers.assume_within(&form, Interval::constant(least)).is_ok()
    }

    /// Tries the open equations again, and tests the inequalities.
    fn solve(&mut self) -> Result<(), Mismatch> {
        for equation in std::mem::take(&mut self.open) {
            require(self.equate(equation), || "the values contradict each other".into())?;
        }
        let is_violated = |relation: &Form| self.numbers.interval(relation).low > 0;
        require(!self.state.numbers.relations.iter().any(is_violated), || {
            "the values violate an inequality".into()
        })
    }

    /// Compares the global variables, the static objects and the objects of the anchors with the flags and
    /// invariants of their fields.
    fn fields(&self) -> Result<(), Mismatch> {
        for &field in &self.heap.class(Class::GLOBALS).fields {
            self.relations_of(None, field)?;
            let var = Heap::variable_at(self.heap.field(field).place.first);
            if let Some(values) = self.values_of(field) {
                self.among(&values, self.execution.variable(var), self.heap.field(field).place)
                    .map_err(|why| {
                        format!("`{}` {why}", self.heap.module().vars[var.index()].name)
                    })?;
            }
        }
        for (index, object) in self.heap.module().objects.iter().enumerate() {
            let id = ObjectId::new(index);
            if object.scope == cfa::Scope::Global
                && self.heap.class(Class::declared(id)).kind == Kind::Declared
            {
                self.fields_of(self.execution.declared(id), Class::declared(id), &[])
                    .map_err(|why| format!("in `{}`, {why}", object.name))?;
            }
        }
        for (object, instance) in self.state.objects.iter().zip(&self.instances) {
            if let Some(instance) = instance.filter(|&it| self.execution.is_live(it))
                && let [class] = self.classes_of(instance, object.targets)[..]
                && object.pending.is_none()
                // The flags of `argv` describe it as it is once the start-up code has filled it.
                && !(object.is_private() && self.heap.class(class).is_vector)
                && !(object.flags.contains(Flags::SUPERSEDED) && self.heap.class(class).is_renewed)
            {
                self.fields_of(instance, class, &[])
                    .map_err(|why| format!("in an object, {why}"))?;
            }
        }
        Ok(())
    }

    /// Tests the fields of an object, except for those under the owning `members` of a folded one.
    fn fields_of(
        &self,
        instance: Instance,
        class: Class,
        members: &[Place],
    ) -> Result<(), Mismatch> {
        for &field in &self.heap.class(class).fields {
            let (Some(values), place) = (self.values_of(field), self.heap.field(field).place)
            else {
                continue;
            };
            if members.iter().any(|member| member.overlaps(place)) {
                continue;
            }
            // The flags of `argv` leave out its last element.
            let word = if self.heap.class(class).is_vector { self.heap.word.bits / 8 } else { 0 };
            let end = self.execution.size(instance) - i128::from(word);
            let offsets =
                place.elements().take_while(|&offset| i128::from(offset + place.bytes) <= end);
            for offset in offsets.take(MAX_ELEMENTS) {
                if let Some(concrete) = self.execution.load(instance, offset.into(), place.bytes) {
                    self.among(&values, concrete, place)
                        .and_then(|()| self.within_variant(instance, field, offset, concrete))
                        .map_err(|why| format!("the field at offset {offset} {why}"))?;
                }
            }
            if members.is_empty() {
                self.relations_of(Some(instance), field)?;
            }
        }
        let (status, unit) =
            (self.heap.known_status(class), &self.heap.flags[self.state.unit.index()]);
        let is_string = status.is_some_and(|status| {
            self.heap.is_text(class)
                && self.heap.is_relied_on_as_string(class)
                && !self.state.changes.get(status, &unit.entry).contains(Flags::NO_TERMINATOR)
        });
        require(!is_string || self.may_be_terminated(instance, 0), || {
            "the string has no end".into()
        })
    }

    /// Tests the value of a field, at an offset of an object, against the variants for its tag.
    fn within_variant(
        &self,
        instance: Instance,
        field: FieldId,
        offset: i64,
        concrete: Concrete,
    ) -> Result<(), Mismatch> {
        let place = self.heap.field(field).place;
        let Some(tag) = self.heap.class(place.class).tag else { return Ok(()) };
        let is_in_tag = |&field: &FieldId| self.heap.field(field).place.overlaps(tag.place);
        let mut parts = self.heap.class(place.class).fields.iter().copied().filter(is_in_tag);
        let at = tag.distance(place).filter(|_| parts.all(|part| self.values_of(part).is_some()));
        let Some(value) =
            at.and_then(|at| self.execution.load(instance, (offset + at).into(), tag.place.bytes))
        else {
            return Ok(());
        };
        let value = tag.ty().wrap(value.number);
        let Some(mut variants) = self.heap.variant(field, Interval::constant(value)) else {
            return Ok(());
        };
        let admits = |variant: &Variant| match concrete.pointing {
            _ if variant.flags.intersects(Flags::UNDEFINED | Flags::WILD) => true,
            Pointing::Into(target, _) => !self.classes_of(target, variant.classes).is_empty(),
            Pointing::ByAddress => true,
            Pointing::Nowhere if concrete.number == 0 => variant.flags.contains(Flags::ZERO),
            Pointing::Nowhere => variant.has_numbers,
        };
        require(variants.any(admits), || format!("does not fit its tag {value}"))
    }

    /// Tests that the concrete memory satisfies the relations in which `field` of `instance` is the
    /// lesser field. `instance` is `None` for a global variable.
    fn relations_of(&self, instance: Option<Instance>, field: FieldId) -> Result<(), Mismatch> {
        for id in self.heap.relations_of(field) {
            let Relation { fields, template, bounds, .. } = self.heap.relation(id);
            let contents = |field: FieldId| {
                let values = self.values_of(field)?;
                let place = self.heap.field(field).place;
                let concrete = match self.heap.class(place.class).declared() {
                    _ if values.flags.intersects(Flags::UNDEFINED | Flags::WILD) => None,
                    _ if place.class == Class::GLOBALS => {
                        Some(self.execution.variable(Heap::variable_at(place.first)))
                    }
                    Some(object) => self.execution.load(
                        self.execution.declared(object),
                        place.first.into(),
                        place.bytes,
                    ),
                    None => self.execution.load(instance?, place.first.into(), place.bytes),
                };
                concrete.filter(|it| it.pointing != Pointing::ByAddress)
            };
            let (true, [Some(lesser), Some(greater)]) = (fields[0] == field, fields.map(contents))
            else {
                continue;
            };
            let number = template.types[0].wrap(lesser.number);
            let (quantity, bound) = match (lesser.pointing, template.kind, greater.pointing) {
                (Pointing::Into(one, from), Compared::Cursors, Pointing::Into(other, to)) => {
                    (if one == other { from - to } else { i128::MAX }, bounds.excess)
                }
                (_, Compared::Cursors, _) if (lesser.number == 0) != (greater.number == 0) => {
                    (0, bounds.if_null)
                }
                (Pointing::Nowhere, Compared::Numbers, Pointing::Nowhere) => {
                    let limit = template.types[1].wrap(greater.number);
                    let bound = if limit > 0 { bounds.if_positive } else { Bound::Unbounded };
                    (number - limit, bound.min(bounds.excess))
                }
                (
                    Pointing::Nowhere,
                    Compared::Capacity(element),
                    Pointing::Into(target, offset),
                ) => (number * element - (self.execution.size(target) - offset), bounds.excess),
                (Pointing::Nowhere, Compared::Capacity(_), _) if greater.number == 0 => {
                    (number, bounds.if_null)
                }
                _ => continue,
            };
            require(Bound::AtMost(quantity) <= bound, || {
                format!("a field is {number}, which violates its relation to another")
            })?;
        }
        Ok(())
    }

    /// The values that a field may have, unless the state says nothing about it.
    fn values_of(&self, field: FieldId) -> Option<Values> {
        let heap = self.heap;
        let place = heap.field(field).place;
        let may_cover = |cell: &Cell| {
            let object = self.state.object(cell.object);
            let offset = object.before.plus(1, &cell.offset).and_then(|it| it.as_constant());
            let own = offset.map(|at| Place::scalar(place.class, at as i64, cell.value.bytes()));
            cell.is_dirty
                && heap.sets.has_class(object.targets, place.class)
                && own.is_none_or(|own| own.overlaps(place))
        };
        let may_hide = |range: &OwningRange| {
            let holder = self.state.object(range.holder);
            let own = range.as_member().zip(holder.before.as_constant()).map(|(offset, before)| {
                Place::scalar(place.class, (before + offset) as i64, heap.word_bytes() as i64)
            });
            heap.sets.has_class(holder.targets, place.class)
                && own.is_none_or(|own| own.overlaps(place))
        };
        if self.state.cells.iter().any(may_cover) || self.state.shapes.ranges.iter().any(may_hide) {
            return None;
        }
        Some(Values { flags: self.flags_of(field)?, hull: heap.field(field).hull })
    }

    /// The flags of a field, if the unit uses it. The callers keep their dirty cells in other fields.
    fn flags_of(&self, field: FieldId) -> Option<Flags> {
        let unit = &self.heap.flags[self.state.unit.index()];
        (!unit.used.get(field).is_empty()).then(|| self.state.changes.get(field, &unit.entry))
    }

    fn among(&self, values: &Values, concrete: Concrete, place: Place) -> Result<(), Mismatch> {
        let (Values { flags, hull }, number) = (*values, concrete.number);
        if self.heap.tables.checks_initialisation && !flags.contains(Flags::UNINITIALISED) {
            require(concrete.is_initialised, || "is uninitialised".into())?;
        }
        if flags.intersects(Flags::UNDEFINED | Flags::WILD) {
            return Ok(());
        }
        let ty = IntTy { bits: 8 * place.bytes as u32, signed: false };
        match concrete.pointing {
            Pointing::Into(instance, offset) if !hull.targets.is_empty() => {
                let includes = |target: &Target| {
                    self.may_belong(instance, target.class)
                        && target.offsets.includes(Offsets::constant(offset))
                };
                let targets = self.heap.sets.get(hull.targets);
                require(flags.contains(Flags::VALUE) && targets.iter().any(includes), || {
                    "points to none of its targets".into()
                })?;
                require(self.execution.size(instance) - offset >= hull.room, || {
                    format!("has fewer than {} bytes after it", hull.room)
                })?;
                if !self.execution.is_live(instance) {
                    return require(
                        self.is_live(instance) || flags.contains(Flags::DANGLING),
                        || "dangles".into(),
                    );
                }
                let is_string = !flags.contains(Flags::UNTERMINATED);
                require(!is_string || self.may_be_terminated(instance, offset), || {
                    "points to a string without an end".into()
                })
            }
            Pointing::ByAddress if !hull.targets.is_empty() => Ok(()),
            _ if ty.wrap(number) == 0 => require(flags.contains(Flags::ZERO), || "is 0".into()),
            _ => {
                let includes = |range: Range| range.wrapped(ty).interval.contains(ty.wrap(number));
                require(flags.contains(Flags::VALUE) && hull.numbers.is_some_and(includes), || {
                    format!("is {number}")
                })
            }
        }
    }
}
