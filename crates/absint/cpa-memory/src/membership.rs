// SPDX-License-Identifier: Apache-2.0
//! Whether the state of an execution lies within an abstract state: the meaning of each kind of fact.
//!
//! Variables and cells give equations for the symbols, and pointers tell which objects of the execution
//! the anchors have. The fields of those objects are then compared with their flags and invariants. A
//! symbol that the equations leave open may take any value, so a mismatch is certain, and a match is not.

use cfa::{IntTy, ObjectId};
use mem_invariants::{Division, Heap, Kind};
use mem_numbers::{Form, Numbers, Range};
use mem_values::{Class, FieldId, Flags, Offsets, Place, Target, TargetSet, Values};
use module_interp::{
    Concrete, Concretisation, Creator, Execution, Instance, Mismatch, Pointing, require,
};
use numeric::Interval;

use crate::MemoryDomain;
use crate::facts::{Fact, Facts, Folded, Shapes, Variants};
use crate::state::{Cell, Frame, Object, ObjectIndex, State, Value};

/// The maximum number of elements of a concrete array that the self-check compares with the
/// invariant of its field.
pub(crate) const MAX_ELEMENTS: usize = 8;
/// The most bytes that are searched for the end of a string.
pub(crate) const MAX_STRING: i128 = 256;

/// A form that is congruent to a number modulo `2^bits`.
#[derive(Clone, Copy)]
struct Equation {
    form: Form,
    number: i128,
    bits: u32,
}

/// The comparison of one abstract state with an execution.
pub(crate) struct Membership<'s> {
    pub(crate) heap: &'s Heap,
    pub(crate) state: &'s State,
    pub(crate) execution: &'s Execution<'s>,
    /// The numeric constraints of the abstract state, together with the equations that have a
    /// unique solution.
    pub(crate) numbers: Numbers,
    /// The equations that do not yet have a unique solution.
    open: Vec<Equation>,
    /// For each anchor, the concrete object that it points into, if known.
    pub(crate) instances: Vec<Option<Instance>>,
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
        if self.heap.has_fields() {
            membership.fields()?;
        }
        Facts::admits(&membership)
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
        // So may those of an object that only this state has, which supersedes the others.
        let has_object = |state: &Self, class| {
            state.objects.iter().any(|it| heap.sets.has_class(it.targets, class))
        };
        let has_newer_object = |class| {
            heap.class(class).is_renewed && has_object(self, class) && !has_object(other, class)
        };
        // A fact may say that a field is initialised, although its flags do not.
        let has_fact = |class| {
            let mut objects =
                other.indices().filter(|&it| Facts::mentions(other, it)).map(|it| other.object(it));
            objects.any(|object| heap.sets.has_class(object.targets, class))
        };
        let has_flags = |field: FieldId| {
            let class = heap.field(field).place.class;
            let lacking = other.changes.set.get(field) - self.changes.set.get(field);
            lacking.is_empty()
                || lacking == Flags::UNINITIALISED && has_fact(class)
                || has_cell(class)
                || has_pending_object(class)
                || has_newer_object(class)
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
                // If the relations of `other` contradict its ranges, it has no value at all.
                specific.meet(other.numbers.interval(&theirs.form)).is_empty()
                    || !specific.fits(theirs.ty)
                    || specific.leq(general.wrap(ours.ty))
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
    pub(crate) fn address(&self, object: ObjectIndex, distance: &Form) -> Option<(Instance, i128)> {
        let instance = self.instances[object.index()].filter(|&it| self.execution.is_live(it))?;
        let offset = self.state.object(object).before.plus(1, distance)?;
        Some((instance, self.numbers.bounds(&offset).as_constant()?))
    }

    pub(crate) fn is_zero_at(&self, instance: Instance, offset: i128) -> bool {
        self.execution.load(instance, offset, 1).is_some_and(|byte| byte.number == 0)
    }

    /// Whether an object may have a zero byte at an offset or after it.
    pub(crate) fn may_be_terminated(&self, instance: Instance, offset: i128) -> bool {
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
    pub(crate) fn classes_of(&self, instance: Instance, targets: TargetSet) -> Vec<Class> {
        let mut classes = Vec::from_iter(self.heap.sets.get(targets).iter().map(|it| it.class));
        classes.dedup();
        classes.retain(|&class| self.may_belong(instance, class));
        classes
    }

    pub(crate) fn may_belong(&self, instance: Instance, class: Class) -> bool {
        match self.execution.creator(instance) {
            _ if class.is_anonymous() => true,
            Creator::Declaration(object) => class == Class::declared(object),
            Creator::Allocation(edge) => {
                let has_edge = |class| {
                    self.heap.class(class).allocation.is_some_and(|own| own.index() == edge)
                };
                if !self.heap.class(class).is_merged {
                    return has_edge(class) && self.heap.sets.representative(class) == class;
                }
                let mut all = (0..self.heap.classes.len() as u32).map(Class);
                all.any(|own| has_edge(own) && self.heap.sets.representative(own) == class)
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
    pub(crate) fn fields_of(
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
                        .and_then(|()| {
                            Variants::admits_element(self, instance, field, offset, concrete)
                        })
                        .map_err(|why| format!("the field at offset {offset} {why}"))?;
                }
            }
            if members.is_empty() {
                self.relations_of(Some(instance), field)?;
            }
        }
        let (status, unit) =
            (self.heap.known_status(class), &self.heap.flags[self.state.unit.index()]);
        let is_declared = self.heap.class(class).declared().is_some();
        for text in self.heap.class(class).known_texts().iter().filter(|_| is_declared) {
            let has_zero = |start: i64| {
                (start..start + text.place.bytes).any(|at| self.is_zero_at(instance, at.into()))
            };
            let is_claimed =
                !self.state.changes.get(text.status, &unit.entry).contains(Flags::NO_TERMINATOR);
            require(!is_claimed || text.place.elements().all(has_zero), || {
                "a member array has no zero byte".into()
            })?;
        }
        let is_string = status.is_some_and(|status| {
            self.heap.is_text(class)
                && self.heap.is_relied_on_as_string(class)
                && !self.state.changes.get(status, &unit.entry).contains(Flags::NO_TERMINATOR)
        });
        require(!is_string || self.may_be_terminated(instance, 0), || {
            "the string has no end".into()
        })
    }

    /// The values that a field may have, unless the state says nothing about it.
    pub(crate) fn values_of(&self, field: FieldId) -> Option<Values> {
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
        let mut may_hide = |folded: Folded| {
            let holder = self.state.object(folded.holder);
            let own = folded.member.zip(holder.before.as_constant()).map(|(offset, before)| {
                Place::scalar(place.class, (before + offset) as i64, heap.word_bytes() as i64)
            });
            heap.sets.has_class(holder.targets, place.class)
                && own.is_none_or(|own| own.overlaps(place))
        };
        if self.state.cells.iter().any(may_cover) || Shapes::has_folded(self.state, &mut may_hide) {
            return None;
        }
        Some(Values { flags: self.flags_of(field)?, hull: heap.field(field).hull })
    }

    /// The flags of a field, if the unit uses it. The callers keep their dirty cells in other fields.
    pub(crate) fn flags_of(&self, field: FieldId) -> Option<Flags> {
        let unit = &self.heap.flags[self.state.unit.index()];
        (!unit.used.get(field).is_empty()).then(|| self.state.changes.get(field, &unit.entry))
    }

    pub(crate) fn among(
        &self,
        values: &Values,
        concrete: Concrete,
        place: Place,
    ) -> Result<(), Mismatch> {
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
