// SPDX-License-Identifier: Apache-2.0
//! Abstract states: variables, the objects that they point to, and a cache of cells in those.

use cfa::{BinOp, EdgeId, IntTy, MARGIN, VarId};
use cpa_core::domain::Unit;
use itertools::Itertools;
use mem_invariants::threads::ActorId;
use mem_invariants::{Heap, Kind};
use mem_numbers::{FAR, Form, HUGE, Infeasible, Numbers, Range};
use mem_values::{Changes, Class, FieldId, Flags, Hull, Offsets, TargetSet, Values};
use numeric::Interval;
use serde::{Deserialize, Serialize};

use crate::facts::{Concurrency, Fact, Facts, Folded, ObjectFacts, Shapes, StateFacts, Strings};

/// An index into the objects of one state.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub(crate) struct ObjectIndex(pub(crate) u32);

impl ObjectIndex {
    #[inline]
    pub(crate) fn index(self) -> usize {
        self.0 as usize
    }
}

/// A number, or a pointer into an object.
#[derive(Clone, Copy, PartialEq, Debug, Serialize, Deserialize)]
pub(crate) struct Value {
    pub(crate) object: Option<ObjectIndex>,
    /// The number modulo `2^bits`, or the exact distance in bytes from the anchor of the object.
    pub(crate) form: Form,
    pub(crate) ty: IntTy,
    /// Whether an offset was added while the pointer may have had no object. A null anchor then
    /// does not imply that the value is null.
    pub(crate) is_displaced: bool,
    /// Whether all bits of the value have certainly been written. An operation that makes a value
    /// must set this, and does so only if initialisation is checked.
    pub(crate) is_initialised: bool,
}

impl Value {
    #[inline]
    pub(crate) fn number(form: Form, ty: IntTy) -> Self {
        Self { object: None, form, ty, is_displaced: false, is_initialised: false }
    }

    pub(crate) fn constant(value: i128, ty: IntTy) -> Self {
        Self::number(Form::constant(value), ty)
    }

    pub(crate) fn pointer(object: ObjectIndex, form: Form, ty: IntTy) -> Self {
        Self { object: Some(object), ..Self::number(form, ty) }
    }

    #[inline]
    pub(crate) fn as_constant(&self) -> Option<i128> {
        self.form.as_constant().filter(|_| self.object.is_none()).map(|value| self.ty.wrap(value))
    }

    /// Whether both values are the same number or pointer, initialised or not.
    pub(crate) fn is_same(&self, other: &Self) -> bool {
        *self == Self { is_initialised: self.is_initialised, ..*other }
    }

    #[inline]
    pub(crate) fn bytes(&self) -> i64 {
        self.ty.bits.div_ceil(8).into()
    }

    /// This value as the result of an operation that certainly writes all its bits.
    pub(crate) fn initialised(self, heap: &Heap) -> Self {
        Self { is_initialised: heap.tables.checks_initialisation, ..self }
    }

    /// The flag that a field gets from this value because it may be uninitialised.
    pub(crate) fn initialisation_flag(&self, heap: &Heap) -> Flags {
        if self.is_initialised { Flags::empty() } else { uninitialised(heap) }
    }
}

/// The flag of a value that may be uninitialised; none if that is not checked.
pub(crate) fn uninitialised(heap: &Heap) -> Flags {
    heap.indeterminate() & Flags::UNINITIALISED
}

/// Who else may refer to an object. Each variant is a stronger guarantee than the preceding ones.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub(crate) enum Sharing {
    Shared,
    /// The object was allocated in this activation of the unit, so no variable of a caller refers
    /// to it.
    Young,
    /// No other object of the state stands for the same concrete object, and no field's invariant
    /// covers a pointer to it.
    Private,
}

/// The contents of a new object, which are not yet reflected in the flags of its fields.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(crate) struct Pending {
    /// The contents of the bytes that no dirty cell covers.
    pub(crate) flags: Flags,
    /// Whether the bytes without a dirty cell may also hold values that have been committed to
    /// their fields.
    pub(crate) has_spilled: bool,
}

/// A reference pointer, the *anchor*, and the object that it points into. The forms are meaningless
/// if the anchor points to no object.
#[derive(Clone, Copy, PartialEq, Debug, Serialize, Deserialize)]
pub(crate) struct Object {
    /// Where the anchor may point.
    pub(crate) targets: TargetSet,
    /// What the anchor may be other than a pointer to one of `targets`, such as null or dangling.
    pub(crate) flags: Flags,
    /// The number of bytes of the object before the anchor.
    pub(crate) before: Form,
    pub(crate) room: Form,
    /// The class of the object, if the anchor is the start of a declared object. A state has at
    /// most one such anchor for each declared object.
    pub(crate) declared: Option<Class>,
    pub(crate) sharing: Sharing,
    pub(crate) facts: ObjectFacts,
    /// Whether the object is known only from a cell of another object that may not exist. The
    /// object and its cells then say nothing about executions in which the other object is missing.
    pub(crate) is_conditional: bool,
    /// The contents of a new object that the flags of its fields do not yet reflect. Only a private
    /// object has pending contents.
    pub(crate) pending: Option<Pending>,
    pub(crate) provenance: Provenance,
}

/// Where a pointer comes from. This does not affect the meaning of a state, so any two values
/// compare equal.
#[derive(Clone, Copy, Default, Debug, Serialize, Deserialize)]
pub(crate) struct Provenance {
    /// The field from which the pointer was loaded.
    pub(crate) field: Option<FieldId>,
    /// The edge that has caused the most harmful flag of the pointer.
    pub(crate) cause: Option<EdgeId>,
}

impl PartialEq for Provenance {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

impl Object {
    pub(crate) fn without_targets(flags: Flags, cause: Option<EdgeId>) -> Self {
        Self {
            targets: TargetSet::EMPTY,
            flags,
            before: Form::ZERO,
            room: Form::constant(HUGE),
            declared: None,
            sharing: Sharing::Shared,
            facts: ObjectFacts::default(),
            is_conditional: false,
            pending: None,
            provenance: Provenance { field: None, cause },
        }
    }

    #[inline]
    pub(crate) fn is_private(&self) -> bool {
        self.sharing == Sharing::Private
    }

    /// Adds `flags` to the anchor. If that changes its most harmful flag, records `cause` as the
    /// edge to blame in alarms.
    pub(crate) fn taint(&mut self, flags: Flags, cause: Option<EdgeId>) {
        if !self.flags.contains(flags) && worst(self.flags | flags) != worst(self.flags) {
            self.provenance.cause = cause;
        }
        self.flags |= flags;
    }
}

/// The flag among `flags` that loses the most information about a pointer.
pub(crate) fn worst(flags: Flags) -> Flags {
    let order = [Flags::FOREIGN, Flags::NUMBER, Flags::DANGLING, Flags::UNDEFINED, Flags::ZERO];
    order.into_iter().find(|&flag| flags.contains(flag)).unwrap_or_default()
}

/// The fact that some bytes hold a value, if their object exists.
#[derive(Clone, Copy, PartialEq, Debug, Serialize, Deserialize)]
pub(crate) struct Cell {
    pub(crate) object: ObjectIndex,
    /// The distance in bytes from the anchor of the object to the cell.
    pub(crate) offset: Form,
    pub(crate) value: Value,
    /// Whether the value has not been committed, so that the invariant of the cell's field need not
    /// include it yet.
    pub(crate) is_dirty: bool,
    /// Whether the value is [plain data](crate::cells::plain_data).
    pub(crate) is_plain_data: bool,
    /// The store that has written the cell.
    pub(crate) provenance: Provenance,
}

/// A remembered nonlinear operation with the symbol for its result, so that repeating the operation
/// gives the same symbol. The operator `None` stands for wrap-around into a type.
#[derive(Clone, Copy, PartialEq, Debug)]
pub(crate) struct Operation {
    pub(crate) op: Option<BinOp>,
    pub(crate) ty: IntTy,
    pub(crate) operands: [Form; 2],
    pub(crate) result: Form,
}

/// The variables of one call, in ascending order. An absent one is uninitialised, or any number.
pub(crate) type Frame = Vec<(VarId, Value)>;

/// An abstract state of the memory domain: local variables, objects, cached cells, numeric
/// constraints and flag changes. Stands for the concrete states in which these facts hold, and in
/// which each field of each live object holds a value that its flags and invariant allow, unless a
/// dirty cell or pending contents cover it.
#[derive(PartialEq, Debug, Serialize, Deserialize)]
pub struct State {
    /// The unit in whose analysis the state occurs. The flag changes of the state are relative to
    /// the entry of this unit.
    pub(crate) unit: Unit,
    /// The arguments of the unit as they were at its entry, and then a frame for each active call.
    pub(crate) frames: Vec<Frame>,
    pub(crate) objects: Vec<Object>,
    /// The cached memory cells, the latest one last.
    pub(crate) cells: Vec<Cell>,
    pub(crate) numbers: Numbers,
    #[serde(skip)]
    pub(crate) operations: Vec<Operation>,
    pub(crate) changes: Changes,
    pub(crate) facts: StateFacts,
    /// The thread on whose behalf the state reads and writes the unknowns.
    #[serde(skip)]
    pub(crate) actor: ActorId,
    /// The latest call that the state has entered. It only chooses the unit of the callee.
    #[serde(skip)]
    pub(crate) call: Option<EdgeId>,
}

/// The number of items that a list of a new state can get before it must move.
pub(crate) const SPARE_ITEMS: usize = 3;

/// A copy of `items` with room for a few more.
fn with_spare_room<T: Copy>(items: &[T]) -> Vec<T> {
    if items.is_empty() {
        return Vec::new();
    }
    let mut copy = Vec::with_capacity(items.len() + SPARE_ITEMS);
    copy.extend_from_slice(items);
    copy
}

impl Clone for State {
    fn clone(&self) -> Self {
        Self {
            frames: self.frames.iter().map(|frame| with_spare_room(frame)).collect(),
            objects: with_spare_room(&self.objects),
            cells: with_spare_room(&self.cells),
            numbers: self.numbers.clone(),
            operations: self.operations.clone(),
            changes: self.changes.clone(),
            facts: self.facts.clone(),
            ..*self
        }
    }
}

impl State {
    pub(crate) fn empty(frames: usize) -> Self {
        Self {
            unit: Unit::START,
            frames: vec![Frame::new(); frames],
            objects: Vec::new(),
            cells: Vec::new(),
            numbers: Numbers::default(),
            operations: Vec::new(),
            changes: Changes::default(),
            facts: StateFacts::default(),
            actor: ActorId::START,
            call: None,
        }
    }

    /// Moves the state out, and leaves one that must not be used.
    pub(crate) fn take(&mut self) -> Self {
        std::mem::replace(self, Self::empty(0))
    }

    #[inline]
    pub(crate) fn frame(&self) -> &Frame {
        self.frames.last().expect("a function is active")
    }

    /// The object and the offset of each pointer in the variables of the current call.
    pub(crate) fn pointers_in_frame(&self) -> Vec<(ObjectIndex, Form)> {
        self.frame().iter().filter_map(|(_, value)| Some((value.object?, value.form))).collect()
    }

    pub(crate) fn frame_mut(&mut self) -> &mut Frame {
        self.frames.last_mut().expect("a function is active")
    }

    pub(crate) fn local(&self, var: VarId) -> Option<Value> {
        let frame = self.frame();
        frame.binary_search_by_key(&var, |entry| entry.0).ok().map(|at| frame[at].1)
    }

    pub(crate) fn set_local(&mut self, var: VarId, value: Value) {
        let frame = self.frame_mut();
        match frame.binary_search_by_key(&var, |entry| entry.0) {
            Ok(at) => frame[at].1 = value,
            Err(at) => frame.insert(at, (var, value)),
        }
    }

    /// Whether an argument of the unit points into `object`, which therefore existed at the unit's
    /// entry.
    pub(crate) fn is_argument(&self, object: ObjectIndex) -> bool {
        self.frames[0].iter().any(|entry| entry.1.object == Some(object))
            && self.object(object).sharing == Sharing::Shared
    }

    /// Visits the values of all variables, facts and cells.
    pub(crate) fn visit_values(&mut self, mut visit: impl FnMut(&mut Value)) {
        for frame in &mut self.frames {
            frame.iter_mut().for_each(|entry| visit(&mut entry.1));
        }
        Concurrency::visit_values(&mut self.facts, &mut visit);
        self.cells.iter_mut().for_each(|cell| visit(&mut cell.value));
    }

    /// The number of those values that `is_counted` accepts.
    pub(crate) fn count_values(&mut self, is_counted: impl Fn(&Value) -> bool) -> usize {
        let mut count = 0;
        self.visit_values(|value| count += usize::from(is_counted(value)));
        count
    }

    /// The pointers that only an owning range describes.
    pub(crate) fn folded(&self) -> Vec<Folded> {
        let mut all = Vec::new();
        Shapes::has_folded(self, &mut |folded| {
            all.push(folded);
            false
        });
        all
    }

    /// Whether `holder` has such pointers.
    pub(crate) fn holds_folded(&self, holder: ObjectIndex) -> bool {
        Shapes::has_folded(self, &mut |folded| folded.holder == holder)
    }

    /// The number of variables, cells and folded objects that point into `object`.
    pub(crate) fn references_to(&self, object: ObjectIndex) -> usize {
        let variables = self.frames.iter().flatten().map(|(_, value)| value.object);
        let cells = self.cells.iter().map(|cell| cell.value.object);
        let holes = self.folded().into_iter().map(|it| it.hole);
        variables.chain(cells).chain(holes).filter(|&it| it == Some(object)).count()
    }

    pub(crate) fn is_nonzero_character(&self, value: &Value) -> bool {
        value.object.is_none()
            && value.bytes() == 1
            && self.numbers.interval(&value.form).leq(Interval::new(-255, 255))
            && self.numbers.excludes_zero(&value.form)
    }

    #[inline]
    pub(crate) fn object(&self, index: ObjectIndex) -> &Object {
        &self.objects[index.index()]
    }

    #[inline]
    pub(crate) fn object_mut(&mut self, index: ObjectIndex) -> &mut Object {
        &mut self.objects[index.index()]
    }

    pub(crate) fn indices(&self) -> impl Iterator<Item = ObjectIndex> + use<> {
        (0..self.objects.len() as u32).map(ObjectIndex)
    }

    pub(crate) fn add_object(&mut self, object: Object) -> ObjectIndex {
        self.objects.push(object);
        ObjectIndex(self.objects.len() as u32 - 1)
    }

    /// Whether the anchor at `index` certainly points into a live object.
    pub(crate) fn is_live(&self, index: ObjectIndex) -> bool {
        let object = self.object(index);
        object.flags.is_empty() && !object.is_conditional && !object.targets.is_empty()
    }

    /// The classes that the object at `index` may belong to.
    pub(crate) fn classes_of(&self, heap: &Heap, index: ObjectIndex) -> Vec<Class> {
        heap.sets
            .get(self.object(index).targets)
            .iter()
            .map(|target| target.class)
            .dedup()
            .collect()
    }

    pub(crate) fn find_declared(&self, class: Class) -> Option<ObjectIndex> {
        let index = self.objects.iter().position(|object| object.declared == Some(class))?;
        Some(ObjectIndex(index as u32))
    }

    /// The index of the state's object whose anchor is the start of the declared object `class`.
    /// Adds that object if it is missing.
    pub(crate) fn declared(&mut self, heap: &mut Heap, class: Class) -> ObjectIndex {
        if let Some(index) = self.find_declared(class) {
            return index;
        }
        let mut flags = Flags::empty();
        if heap.class(class).kind == Kind::Stream {
            let status = heap.status(class);
            if heap.has_fields() || heap.tables.effects.closes_streams {
                flags = self.flags_of(heap, status) & Flags::RELEASED;
            }
        }
        let (size, length) = (heap.size(class).low, heap.length_of_fixed_string(class));
        let mut object = Object {
            targets: heap.sets.single(class, 0),
            room: Form::constant(size),
            declared: Some(class),
            ..Object::without_targets(flags, None)
        };
        if heap.is_fixed_string(class) {
            Strings::assume_terminator(
                heap,
                &mut object,
                Form::constant(size - 1),
                length == Some(size - 1),
            );
        }
        self.add_object(object)
    }

    /// Removes the latest object if it is a function to which nothing points. A call through a pointer
    /// compares it with many functions, each of which would otherwise stay until the next join.
    /// The first `kept` objects stay.
    pub(crate) fn drop_compared_function(&mut self, kept: usize) {
        if self.objects.len() <= kept {
            return;
        }
        let last = ObjectIndex(self.objects.len() as u32 - 1);
        if self.object(last).declared.is_some()
            && self.object(last).room == Form::ZERO
            && !Facts::mentions(self, last)
            && self.cells.iter().all(|cell| cell.object != last)
            && self.count_values(|value| value.object == Some(last)) == 0
        {
            self.objects.pop();
        }
    }

    /// The flags of `field` in this state. Records the read, so that the current unit becomes stale
    /// if the field's entry flags grow.
    pub(crate) fn flags_of(&self, heap: &mut Heap, field: FieldId) -> Flags {
        if !heap.has_fields() {
            return Flags::all();
        }
        heap.note_use(field);
        heap.threads.note_use(self.actor, field);
        let unit = &mut heap.flags[heap.schedule.current.index()];
        unit.read.set(field, Flags::all());
        self.changes.get(field, &unit.entry) | crate::unanalysed::background_flags(heap, field)
    }

    /// A pointer with the given `flags` and no known target.
    pub(crate) fn stray_pointer(&mut self, heap: &Heap, flags: Flags, ty: IntTy) -> Value {
        if !heap.has_fields() && flags.contains(Flags::FOREIGN) {
            return self.anonymous_pointer(heap, ty);
        }
        let object = self.add_object(Object::without_targets(flags, Some(heap.users_edge)));
        Value::pointer(object, Form::ZERO, ty)
    }

    pub(crate) fn any_number(&mut self, ty: IntTy) -> Value {
        Value::number(self.numbers.any_in(Interval::of_type(ty)), ty)
    }

    /// The flags that `value` has if it is used as a pointer, such as possibly null or dangling.
    pub(crate) fn pointer_flags(&self, value: &Value) -> Flags {
        let Some(object) = value.object else {
            let range = self.numbers.range(&value.form);
            return flags_of_numbers(&range.wrapped(IntTy { signed: true, ..value.ty }));
        };
        let flags = self.object(object).flags;
        if value.is_displaced && flags.contains(Flags::ZERO) {
            flags | Flags::UNDEFINED
        } else {
            flags
        }
    }

    /// The constant 0 if `value` is certainly a null pointer, and otherwise `value` itself.
    #[inline]
    pub(crate) fn resolved(&self, value: Value) -> Value {
        match value.object.map(|object| self.object(object)) {
            Some(Object { flags: Flags::ZERO, targets: TargetSet::EMPTY, .. })
                if !value.is_displaced =>
            {
                Value { is_initialised: value.is_initialised, ..Value::constant(0, value.ty) }
            }
            _ => value,
        }
    }

    /// A strided interval that includes all values of `form`.
    pub(crate) fn offsets(&self, form: &Form) -> Offsets {
        if let Some(offset) = form.as_constant() {
            return Offsets::constant(offset);
        }
        let bounds = self.numbers.bounds(form);
        Offsets::new(bounds, form.content(), form.constant).unwrap_or(Offsets::constant(bounds.low))
    }

    /// Where a pointer at a distance from the anchor of an object may point.
    pub(crate) fn targets_at(
        &self,
        heap: &mut Heap,
        object: ObjectIndex,
        delta: &Form,
    ) -> TargetSet {
        let Object { targets, before, .. } = self.object(object);
        let moved = heap.sets.moved(*targets, self.offsets(delta));
        if before.as_constant().is_some() || moved.is_empty() {
            return moved;
        }
        let Some(offset) = before.plus(1, delta) else { return moved };
        let bounds = self.offsets(&offset).range;
        if heap.sets.offsets(moved).range.leq(bounds) {
            return moved;
        }
        heap.sets.restricted(moved, |mut target| {
            target.offsets = target.offsets.within(bounds)?;
            Some(target)
        })
    }

    /// Over-approximates the symbolic `value` by flags and a hull, the form in which fields store
    /// values.
    pub(crate) fn abstracted(&mut self, heap: &mut Heap, value: &Value) -> Values {
        let value = self.resolved(*value);
        let Some(index) = value.object else {
            return Values::numbers(self.numbers.range(&value.form).wrapped(value.ty));
        };
        let mut flags = self.pointer_flags(&value);
        let targets = self.targets_at(heap, index, &value.form);
        if targets.is_empty() || heap.may_point_anywhere(flags) {
            return Values::only(flags - Flags::DANGLING - Flags::SUPERSEDED);
        }
        flags |= Flags::VALUE;
        if !self.is_terminated(heap, index, &value.form) {
            flags |= Flags::UNTERMINATED;
        }
        let room = self.object(index).room.minus(&value.form);
        let mut room = room.map_or(-HUGE, |room| -self.numbers.greatest(&room.negated()));
        if !flags.contains(Flags::UNTERMINATED) {
            room = room.max(1);
        }
        Values { flags, hull: Hull { targets, room: room.clamp(-HUGE, HUGE), ..Hull::EMPTY } }
    }

    /// A symbolic value that may be any of the given values. `is_pointer` says whether the
    /// receiving variable is a pointer.
    pub(crate) fn instance(
        &mut self,
        heap: &mut Heap,
        Values { mut flags, mut hull }: Values,
        ty: IntTy,
        is_pointer: bool,
    ) -> Result<Value, Infeasible> {
        if flags.contains(Flags::NUMBER) {
            heap.expose(hull.fragments);
            if flags.contains(Flags::VALUE) {
                // The number may be one of these pointers with some bytes overwritten.
                heap.expose(hull.targets);
            }
        }
        if !flags.contains(Flags::VALUE) {
            hull = Hull::EMPTY;
        }
        flags -= Flags::VALUE | Flags::UNINITIALISED;
        if hull.targets.is_empty() {
            flags -= Flags::DANGLING | Flags::UNTERMINATED | Flags::SUPERSEDED;
            if flags.is_empty() && hull.numbers.is_none() {
                // The field is new, and its writes have yet to run again. Going on finds more fields.
                return Ok(Value::constant(0, ty));
            }
        }
        let is_word = ty.bits == heap.word.bits;
        // The address of a device stays a number, even in a pointer.
        let is_device = |range: Range| {
            let Interval { low, high } = range.wrapped(heap.word).interval;
            heap.module().is_device_memory(low, high)
        };
        let is_device = hull.numbers.is_some_and(is_device);
        let is_number = !is_pointer || is_device && flags.is_empty();
        if !is_word || hull.targets.is_empty() && is_number && !flags.contains(Flags::FOREIGN) {
            if flags.contains(Flags::FOREIGN) {
                heap.expose_all();
            }
            let is_any = flags.intersects(Flags::UNDEFINED | Flags::WILD);
            return Ok(match hull.numbers {
                _ if is_any => self.any_number(ty),
                None => Value::constant(0, ty),
                Some(mut range) => {
                    range = range.wrapped(ty);
                    if flags.contains(Flags::ZERO) {
                        range = range.join(&Range::new(Interval::constant(0)));
                    }
                    Value::number(self.numbers.any(range), ty)
                }
            });
        }
        if is_device || hull.numbers.is_some() && !hull.has_addresses {
            // No object lies there.
            flags |= Flags::UNDEFINED;
        } else if let Some(range) = &hull.numbers {
            flags |= flags_of_numbers(&range.wrapped(heap.signed_word()));
        }
        if hull.targets.is_empty() && flags == Flags::ZERO {
            return Ok(Value::constant(0, ty));
        }
        Ok(self.pointer_instance(heap, flags, &hull, ty))
    }

    fn pointer_instance(&mut self, heap: &mut Heap, flags: Flags, hull: &Hull, ty: IntTy) -> Value {
        let mut object = Object::without_targets(flags - Flags::UNTERMINATED, None);
        if hull.targets.is_empty() || heap.may_point_anywhere(flags) {
            object.flags -= Flags::DANGLING | Flags::SUPERSEDED;
            return Value::pointer(self.add_object(object), Form::ZERO, ty);
        }
        let offset = self.any_offset(heap.sets.offsets(hull.targets));
        let is_string = !flags.contains(Flags::UNTERMINATED);
        if let [target] = heap.sets.get(hull.targets)[..]
            && object.flags.is_empty()
            && heap.class(target.class).kind == Kind::Declared
            && (!is_string || heap.class(target.class).is_fixed && offset.as_constant().is_some())
        {
            let index = self.declared(heap, target.class);
            self.numbers
                .learn(self.object(index).room.minus(&offset), Interval::at_least(hull.room));
            return Value::pointer(index, offset, ty);
        }
        let most = if flags.intersects(Flags::NO_OBJECT) || hull.room < 0 {
            HUGE
        } else {
            heap.word.max()
        };
        let is_before = heap.sets.offsets(hull.targets).range.low < 0;
        let most = if is_before { HUGE } else { most };
        object.targets = hull.targets;
        object.before = offset;
        object.room = self.numbers.any_in(Interval::new(hull.room.min(most - 1), most));
        let index = self.add_object(object);
        if is_string {
            self.add_terminated(index, Form::ZERO);
        }
        Value::pointer(index, Form::ZERO, ty)
    }

    /// A constant, or a form over a fresh symbol, that stands for an arbitrary member of the given
    /// offsets.
    pub(crate) fn any_offset(&mut self, Offsets { range, stride, phase }: Offsets) -> Form {
        if stride == 0 {
            return Form::constant(phase);
        }
        let stride = if stride > 1 << 16 { 1 } else { stride };
        let index = |bound: i128| (bound.clamp(-FAR, FAR) - phase % stride).div_euclid(stride);
        let index = self.numbers.any_in(Interval::new(index(range.low), index(range.high)));
        Form::constant(phase % stride).plus(stride, &index).expect("the numbers are small")
    }
}

/// The flags that the signed numbers in `range` have when used as pointers. No object lies near the
/// address 0.
pub(crate) fn flags_of_numbers(range: &Range) -> Flags {
    let zero = if range.excludes_zero { Flags::empty() } else { Flags::ZERO };
    match range.interval {
        Interval { low: 0, high: 0 } => Flags::ZERO,
        interval if interval.abs().high < MARGIN => zero | Flags::UNDEFINED,
        _ => zero | Flags::NUMBER,
    }
}
