// SPDX-License-Identifier: Apache-2.0
//! What all states share: the classes of objects, their fields, and the invariant of each field.
//!
//! These are the flow-insensitive unknowns of a side-effecting constraint system (Apinis, Seidl and
//! Vojdani, 2012). Each knows the units that have read it, and makes them stale when it grows.

use std::sync::Arc;

use cfa::{CheckedModule, EdgeId, IntTy, Module, ObjectId, Scope, VarId};
use cpa_core::domain::Hypothesis;
use cpa_core::domain::{Detail, Estimates, Origin, Readers, Schedule, Unit};
use mem_tables::Storage;
use mem_tables::Tables;
use mem_values::{
    Class, FieldId, FlagVector, Flags, Hull, Initialisers, Layers, Place, Relation, TargetSets,
    Values, Variant,
};
use numeric::Interval;
use rustc_hash::FxHashMap;
use serde::{Deserialize, Serialize};

use crate::classes::{ClassData, Kind, Site, declared_classes};
use crate::divisions::Divisions;
use crate::entries::{NewFields, UnitFlags};
use crate::exposure::Exposure;
use crate::handlers::Handlers;
use crate::relations::RelationId;
use crate::threads::Threads;
use crate::wild_accesses::Footprints;
use crate::{HEAP_FIELD_COST, HEAP_PLACE_COST};

/// The distance in bytes between consecutive global variables in the pseudo-object
/// [`Class::GLOBALS`].
const VARIABLE_STRIDE: i64 = 16;
/// The number of fields in a class at which memory copies stop adding further fields.
const MANY_FIELDS: usize = 48;
/// The number of extensions after which a bound is widened to infinity instead of to a threshold (a
/// landmark).
pub(crate) const LAST_LANDMARKS: u32 = 8;
/// The accumulated [`Source::weight`] of one edge's enlarging writes from which a field's invariant
/// is widened instead of joined.
const WIDENING_WEIGHT: u32 = 16;
/// The accumulated weight of growths from which the widening of a field invariant ignores its
/// thresholds (landmarks).
const FINAL_WEIGHT: u32 = 32;

/// Where the values come from that are written to a field.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Source {
    /// The values are literals, or the addresses of declared objects.
    Constant,
    /// The values are read from a field and stored unchanged.
    Copy,
    /// The values are the results of operations.
    Computed,
}

impl Source {
    /// How strongly the growth of an invariant by values from this source suggests further growth.
    fn weight(self) -> u32 {
        match self {
            Self::Constant => 1,
            Self::Copy => 4,
            Self::Computed => 8,
        }
    }
}

/// The flow-insensitive information about the bytes at one place in all objects of a class: their
/// invariant, relations and variants.
#[derive(Clone, Serialize, Deserialize)]
pub struct Field {
    /// The bytes that the field covers. `place.bytes` is 0 for the status field of a class.
    pub place: Place,

    /// The invariant of the field. A caller that depends on the invariant must use [`Heap::hull`].
    pub hull: Hull,
    /// For each edge, the total [weight](Source::weight) of its writes that have enlarged the
    /// invariant.
    #[serde(skip)]
    pub(crate) growths: FxHashMap<EdgeId, u32>,
    extensions: u32,
    pub(crate) readers: Readers,
    /// The fields that share bytes with this field, including the field itself.
    pub(crate) overlapping: Vec<FieldId>,
    pub(crate) overlap_readers: Readers,
    /// Whether the program may write to the field after its initialiser.
    pub(crate) is_written: bool,
    /// The relations that involve the field, including relations that have been given up.
    #[serde(skip)]
    pub relations: Vec<RelationId>,
    /// Whether the field may point to an object that another field owns.
    pub(crate) is_borrowing: bool,
    pub(crate) ownership_readers: Readers,
    /// What the field holds for each value of the tag. Empty unless the field's class has a tag.
    pub variants: Vec<Variant>,
    /// An expression in the user's code that reads the field, if the field's class has relations.
    pub(crate) read_at: Option<EdgeId>,
    /// For each flag, the first edge that has set it.
    pub(crate) causes: [Option<EdgeId>; Flags::COUNT],
}

impl Field {
    /// The fields found so far that share bytes with this field, including the field itself.
    pub fn overlapping(&self) -> impl Iterator<Item = FieldId> {
        self.overlapping.iter().copied()
    }

    /// All records of the analyses that depend on the field.
    pub(crate) fn readers_mut(&mut self) -> [&mut Readers; 3] {
        [&mut self.readers, &mut self.overlap_readers, &mut self.ownership_readers]
    }
}

/// The flow-insensitive unknowns of one pass: classes, field invariants, relations and
/// exposure, with the units that read them. Excludes the entry and exit states of units.
#[derive(Clone)]
pub struct Heap {
    /// The analysed module with its guards.
    pub ir: Arc<CheckedModule>,
    /// The static properties of the module.
    pub tables: Arc<Tables>,
    /// The values that the floor has found.
    pub estimates: Arc<Estimates>,
    /// The layers that are switched on.
    pub layers: Layers,
    /// How much the analysis of the current unit distinguishes.
    pub detail: Detail,
    /// The places that seem to hold the state of a state machine. They only partition states.
    pub selectors: Vec<Place>,
    /// The places whose value the program tests for zero. They only partition states.
    pub conditions: Vec<Place>,
    /// The type of pointers and sizes.
    pub word: IntTy,
    /// The sets of targets that invariants and states refer to.
    pub sets: TargetSets,
    /// The data of each class, indexed by [`Class::index`].
    pub classes: Vec<ClassData>,
    pub(crate) sites: FxHashMap<Site, Class>,
    /// The data of each field, indexed by [`FieldId::index`].
    pub fields: Vec<Field>,
    /// The relations between fields, in the order in which they were proposed.
    pub relations: Vec<Relation>,
    /// Maps each place seen so far to the field that covers it.
    pub known: FxHashMap<Place, FieldId>,
    pub(crate) fixed_values: FxHashMap<Place, Values>,
    pub(crate) fixed_offsets: FxHashMap<(Place, u8), Option<Interval>>,
    pub(crate) fixed_lengths: FxHashMap<Class, Option<i128>>,
    pub(crate) footprints: Footprints,
    pub(crate) exposure: Exposure,
    /// The pools and arenas.
    pub divisions: Divisions,
    /// What threads know of each other.
    pub threads: Threads,
    pub(crate) handlers: Handlers,
    /// The units that are stale, and the one that is being analysed.
    pub schedule: Schedule,
    /// The flag information of each unit, indexed by unit.
    pub flags: Vec<UnitFlags>,
    /// The edge that is being analysed.
    pub edge: EdgeId,
    /// The edge that is being analysed or, within a library model, the user's call of the model.
    pub users_edge: EdgeId,
    /// Whether a construct has been reached whose effects the domain does not cover.
    pub has_given_up: bool,
    /// Whether a construct may be reached that starts a thread or callback which is not analysed.
    pub has_unanalysed_start: bool,
    /// What such code may change at any time, at the edge that is being analysed.
    pub background: mem_tables::Effect,
    /// All offsets in the [anonymous](Class::ANONYMOUS) classes; empty if the heap has fields.
    pub anywhere: mem_values::TargetSet,
    pub(crate) new_fields: NewFields,
    /// What the states assume on trial. Their proofs do not count then.
    pub hypothesis: Option<Hypothesis>,
}

impl Heap {
    /// The unknowns at the start of a pass: the declared objects, without fields.
    pub fn new(ir: Arc<CheckedModule>, tables: Arc<Tables>) -> Self {
        let classes = declared_classes(&ir.module, &tables);
        Self {
            word: ir.module.machine.size_type(),
            ir,
            tables,
            estimates: Arc::default(),
            layers: Layers::all(),
            detail: Detail::Full,
            selectors: Vec::new(),
            conditions: Vec::new(),
            sets: TargetSets::default(),
            classes,
            sites: FxHashMap::default(),
            fields: Vec::new(),
            relations: Vec::new(),
            known: FxHashMap::default(),
            fixed_values: FxHashMap::default(),
            fixed_offsets: FxHashMap::default(),
            fixed_lengths: FxHashMap::default(),
            footprints: Footprints::default(),
            exposure: Exposure::default(),
            divisions: Divisions::default(),
            threads: Threads::default(),
            handlers: Handlers::default(),
            schedule: Schedule::default(),
            flags: Vec::new(),
            edge: EdgeId::new(0),
            users_edge: EdgeId::new(0),
            has_given_up: false,
            has_unanalysed_start: false,
            background: Default::default(),
            anywhere: Default::default(),
            new_fields: NewFields::default(),
            hypothesis: None,
        }
    }

    /// Whether states are kept small, so that the pass ends sooner.
    pub fn is_coarse(&self) -> bool {
        self.detail == Detail::Coarse
    }

    /// Whether states keep the objects on the heap apart, and describe which of them own others.
    pub fn tracks_shapes(&self) -> bool {
        self.detail == Detail::Shapes
    }

    /// The code that is analysed.
    #[inline]
    pub fn module(&self) -> &Module {
        &self.ir.module
    }

    /// The member of a structure that the current edge accesses, if the source names one.
    pub fn accessed_member(&self) -> Option<cfa::Member> {
        self.module().members.accessed_by(self.ir.edge(self.edge))
    }

    /// The size of a pointer in bytes.
    #[inline]
    pub fn word_bytes(&self) -> i128 {
        (self.word.bits / 8).into()
    }

    /// The type of differences of pointers.
    #[inline]
    pub fn signed_word(&self) -> IntTy {
        IntTy { signed: true, ..self.word }
    }

    /// What is known of a class.
    #[inline]
    pub fn class(&self, class: Class) -> &ClassData {
        &self.classes[class.index()]
    }

    /// What is known of a field.
    #[inline]
    pub fn field(&self, field: FieldId) -> &Field {
        &self.fields[field.index()]
    }

    /// The offset of a global variable in [`Class::GLOBALS`].
    pub fn offset_of_variable(var: VarId) -> i64 {
        var.index() as i64 * VARIABLE_STRIDE
    }

    /// The global variable at an offset in [`Class::GLOBALS`].
    pub fn variable_at(offset: i64) -> VarId {
        VarId::new((offset / VARIABLE_STRIDE) as usize)
    }

    /// The field of a global variable, if it has one already.
    pub fn field_of_variable(&self, var: VarId) -> Option<FieldId> {
        let bytes = (self.module().vars[var.index()].ty.bits / 8).into();
        self.known_field(Place::scalar(Class::GLOBALS, Self::offset_of_variable(var), bytes))
    }

    /// A bit for each variable in [`Tables::statuses`] that may be nonzero according to `flags`.
    pub fn statuses_among(&self, flags: &FlagVector) -> u64 {
        let is_set = |&var: &VarId| {
            self.field_of_variable(var).is_some_and(|field| flags.get(field).contains(Flags::VALUE))
        };
        self.tables
            .statuses
            .iter()
            .fold(0, |bits, var| bits.rotate_left(1) | u64::from(is_set(var)))
    }

    /// All fields of `class` so far. The current unit becomes stale if the class gets another
    /// field.
    pub fn fields_of(&mut self, class: Class) -> Vec<FieldId> {
        steps::charge(HEAP_FIELD_COST, 1 + self.classes[class.index()].fields.len());
        let data = &mut self.classes[class.index()];
        self.schedule.read(&mut data.field_readers);
        data.fields.clone()
    }

    /// All fields of `class`, for a caller that also depends on how far the array fields extend.
    pub fn fields_with_extents(&mut self, class: Class) -> Vec<FieldId> {
        self.schedule.read(&mut self.classes[class.index()].extent_readers);
        self.fields_of(class)
    }

    /// The fields that may point to an object of `class`. The current unit becomes stale if there
    /// are more later.
    pub fn holders(&mut self, class: Class) -> Vec<FieldId> {
        let data = &mut self.classes[class.index()];
        self.schedule.read(&mut data.holder_readers);
        data.holders.clone()
    }

    fn new_field(&mut self, place: Place) -> FieldId {
        self.fields.push(Field {
            place,

            hull: Hull::EMPTY,
            growths: FxHashMap::default(),
            extensions: 0,
            readers: Readers::default(),
            overlapping: Vec::new(),
            overlap_readers: Readers::default(),
            is_written: false,
            relations: Vec::new(),
            is_borrowing: !self.layers.contains(Layers::OWNERSHIP),
            variants: Vec::new(),
            ownership_readers: Readers::default(),
            read_at: None,
            causes: [None; Flags::COUNT],
        });
        FieldId(self.fields.len() as u32 - 1)
    }

    /// A new field without bytes, whose flags say something about a class.
    pub(crate) fn pseudo_field(&mut self, class: Class) -> FieldId {
        self.new_field(Place::scalar(class, 0, 0))
    }

    /// The status field of `class`, whose flags describe the class as a whole. The field is created
    /// on first use.
    pub fn status(&mut self, class: Class) -> FieldId {
        if let Some(field) = self.class(class).status {
            return field;
        }
        if !self.has_fields() && class != Class::GLOBALS {
            // No flag is ever read, so one field serves all classes.
            return self.status(Class::GLOBALS);
        }
        let field = self.pseudo_field(class);
        self.classes[class.index()].status = Some(field);
        self.initialise(field);
        field
    }

    /// The status field of `class`, which describes the class as a whole, if the field exists
    /// already.
    #[inline]
    pub fn known_status(&self, class: Class) -> Option<FieldId> {
        self.class(class).status
    }

    /// The field for a place, if there is one already.
    #[inline]
    pub fn known_field(&self, place: Place) -> Option<FieldId> {
        self.known.get(&place).copied()
    }

    /// Whether `place` has no field yet and its class already has at least `MANY_FIELDS` fields.
    pub fn is_crowded(&self, place: Place) -> bool {
        self.class(place.class).fields.len() >= MANY_FIELDS && self.known_field(place).is_none()
    }

    /// The field that covers all elements of `place`. Extends an overlapping array field of the
    /// same layout, or creates a field, if necessary.
    pub fn field_at(&mut self, place: Place) -> FieldId {
        assert!(self.has_fields(), "without that layer, states do not ask for fields");
        if let Some(field) = self.known_field(place) {
            return field;
        }
        let (wanted, place) = (place, self.open_ended(place));
        let is_same_array = |field: &FieldId| {
            let other = self.field(*field).place;
            (other.stride, other.bytes, other.run) == (place.stride, place.bytes, place.run)
                && !place.is_scalar()
                && (other.first - place.first) % place.stride == 0
                && other.overlaps(place)
        };
        let array = self.class(place.class).fields.iter().copied().find(is_same_array);
        let field = array.unwrap_or_else(|| self.add_field(place));
        self.known.insert(wanted, field);
        let (data, mut new) = (&mut self.fields[field.index()], place);
        let (grows_down, grows_up) = (new.first < data.place.first, new.last > data.place.last);
        data.extensions += u32::from(grows_down || grows_up);
        let is_widened = data.extensions > LAST_LANDMARKS;
        if is_widened && grows_up {
            new = new.without_end();
        }
        if is_widened && grows_down {
            new.first %= new.stride;
        }
        self.extend_place(field, new);
        field
    }

    /// Adds a new field for `place`, regardless of the fields that its class already has.
    fn add_field(&mut self, place: Place) -> FieldId {
        let field = self.new_field(place);
        let data = &mut self.classes[place.class.index()];
        data.fields.push(field);
        self.schedule.wake(&mut data.field_readers);
        self.outdate_footprints(place.class);
        if place.is_scalar() {
            self.known.insert(place, field);
        }
        self.announce(field);
        field
    }

    /// Makes a field include a place with the same stride and phase.
    fn extend_place(&mut self, field: FieldId, new: Place) {
        let place = &mut self.fields[field.index()].place;
        if new.first < place.first || new.last > place.last {
            (place.first, place.last) = (place.first.min(new.first), place.last.max(new.last));
            self.announce(field);
        }
    }

    /// Extends an array `place` without bound if it reaches the end of the largest object of its
    /// class so far, since it is expected to do so in larger objects too.
    fn open_ended(&self, place: Place) -> Place {
        let size = self.class(place.class).known_size();
        let is_last = i128::from(place.end()) + i128::from(place.stride) > size.high;
        if !place.is_scalar() && size.low < size.high && is_last {
            place.without_end()
        } else {
            place
        }
    }

    /// Registers a new or extended `field`: records the fields that it overlaps, makes the units
    /// stale that have written to its bytes, and adds its initial values.
    fn announce(&mut self, field: FieldId) {
        let place = self.field(field).place;
        for other in self.class(place.class).fields.clone() {
            if !self.field(other).place.overlaps(place) {
                continue;
            }
            for (one, added) in [(field, other), (other, field)] {
                let data = &mut self.fields[one.index()];
                if !data.overlapping.contains(&added) {
                    data.overlapping.push(added);
                }
                self.schedule.wake(&mut data.overlap_readers);
            }
        }
        self.schedule.wake(&mut self.classes[place.class.index()].extent_readers);
        self.initialise(field);
    }

    /// Makes the units stale that have read the invariant of a field.
    pub(crate) fn wake_readers(&mut self, field: FieldId) {
        self.schedule.wake(&mut self.fields[field.index()].readers);
    }

    /// Makes the units stale that have written to a field.
    pub(crate) fn wake_writers(&mut self, field: FieldId) {
        for other in self.field(field).overlapping.clone() {
            self.schedule.wake(&mut self.fields[other.index()].overlap_readers);
        }
        let class = self.field(field).place.class;
        self.schedule.wake(&mut self.classes[class.index()].field_readers);
    }

    /// Makes the units stale that have accessed a field of a class, or changed its flags.
    pub(crate) fn wake_users(&mut self, class: Class) {
        for (unit, flags) in self.flags.iter().enumerate() {
            if self.class(class).fields.iter().any(|&field| !flags.used.get(field).is_empty()) {
                self.schedule.restart(Unit::new(unit));
            }
        }
        self.schedule.restart(self.schedule.current);
    }

    /// The values of `field` at the start of the program: the initial contents of a static object,
    /// and otherwise indeterminate. `None` for allocated objects and pseudo-fields.
    pub(crate) fn first_values(&mut self, field: FieldId) -> Option<Values> {
        let place = self.field(field).place;
        match self.class(place.class).origin {
            _ if place.bytes == 0 => None,
            Some(Origin::Allocated(_)) => None,
            Some(Origin::Declared(object))
                if self.module().objects[object.index()].scope == Scope::Global =>
            {
                Some(self.initial_values(object, place))
            }
            // The start-up code assigns to each global variable.
            None => Some(Values::only(Flags::UNDEFINED)),
            Some(Origin::Declared(_)) => Some(Values::only(self.indeterminate())),
        }
    }

    /// The flags of memory that has never been written.
    pub fn indeterminate(&self) -> Flags {
        if self.tables.checks_initialisation { Flags::INDETERMINATE } else { Flags::UNDEFINED }
    }

    /// Makes the unknowns include what `field` holds at the start of the program.
    pub(crate) fn initialise(&mut self, field: FieldId) {
        let class = self.field(field).place.class;
        if self.known_status(class) == Some(field)
            && self.is_text(class)
            && !self.starts_terminated(class)
        {
            self.add_initial_flags(field, Flags::NO_TERMINATOR);
        }
        let Some(values) = self.first_values(field) else { return };
        self.extend(field, &values.hull, Source::Constant, self.edge);
        self.initialise_variants(field);
        if values.flags.is_indeterminate() {
            return self.new_fields.add(field, values.flags);
        }
        self.add_initial_flags(field, values.flags);
    }

    pub(crate) fn initial_values(&mut self, object: ObjectId, place: Place) -> Values {
        if self.tables.checks_bounds
            && place.first as u64 >= self.module().objects[object.index()].size
        {
            // No valid access gets there.
            return Values::only(Flags::UNDEFINED);
        }
        let initialisers = Initialisers { module: &self.ir.module, contents: &self.tables.initial };
        initialisers.values(object, place, &mut self.sets)
    }

    /// The initial values at `place` in a static object. An object with fixed contents keeps these
    /// values.
    pub fn fixed_values(&mut self, place: Place) -> Values {
        if let Some(&values) = self.fixed_values.get(&place) {
            return values;
        }
        let object = self.class(place.class).declared().expect("only declared objects are fixed");
        let values = self.initial_values(object, place);
        self.fixed_values.insert(place, values);
        values
    }

    /// An interval around the offsets of `place` that may hold `byte`, or `None` if no offset may.
    /// The class of the place must have fixed contents.
    pub fn offsets_of_byte(&mut self, place: Place, byte: u8) -> Option<Interval> {
        if let Some(&known) = self.fixed_offsets.get(&(place, byte)) {
            return known;
        }
        let object = self.class(place.class).declared().expect("only declared objects are fixed");
        let initialisers = Initialisers { module: self.module(), contents: &self.tables.initial };
        let may_have =
            |&at: &i64| initialisers.number(object, at, 1).is_none_or(|it| it == byte.into());
        let found = place.elements().filter(may_have).map(|at| Interval::constant(at.into()));
        let hull = found.reduce(Interval::join);
        self.fixed_offsets.insert((place, byte), hull);
        hull
    }

    /// The fields that a write to a place may change.
    pub fn fields_over(&mut self, place: Place) -> smallvec::SmallVec<FieldId, 4> {
        steps::charge(HEAP_PLACE_COST, 1);
        let own = self.field_at(place);
        self.schedule.read(&mut self.fields[own.index()].overlap_readers);
        if self.field(own).place == place {
            return smallvec::SmallVec::from(&self.field(own).overlapping[..]);
        }
        let overlapping = self.field(own).overlapping.iter().copied();
        overlapping.filter(|&field| self.field(field).place.overlaps(place)).collect()
    }

    /// Notes that the current unit accesses a field.
    #[inline]
    pub fn note_use(&mut self, field: FieldId) {
        self.flags[self.schedule.current.index()].used.set(field, Flags::all());
    }

    /// Whether `field` is an array in a static table that the program never changes. A subrange of
    /// the array then has only the values of its own elements, which may exclude the null pointers
    /// in the last element.
    pub fn is_unchanged_table(&self, field: FieldId) -> bool {
        let Field { place, is_written, .. } = *self.field(field);
        let data = self.class(place.class);
        !is_written
            && place.stride > place.bytes
            && data.kind == Kind::Declared
            && data.declared().is_some()
            && !self.is_local(place.class)
    }

    /// Notes that the program writes to a field.
    pub fn note_write(&mut self, field: FieldId) {
        if self.is_unchanged_table(field) {
            self.wake_readers(field);
        }
        self.fields[field.index()].is_written = true;
    }

    /// The invariant of `field`. The current unit becomes stale if the invariant grows.
    #[inline]
    pub fn hull(&mut self, field: FieldId) -> Hull {
        let data = &mut self.fields[field.index()];
        self.schedule.read(&mut data.readers);
        data.hull
    }

    /// Makes the invariant of `field` include the values `new` that `edge` writes. Widens once
    /// `edge` has enlarged the invariant often enough, as weighted by `source`.
    pub fn extend(&mut self, field: FieldId, new: &Hull, source: Source, edge: EdgeId) {
        let data = &mut self.fields[field.index()];
        let (old, mut grown) = (data.hull, data.hull.join(new, &mut self.sets));
        if grown == old {
            return;
        }
        let weight = data.growths.entry(edge).or_default();
        *weight += source.weight();
        if *weight >= WIDENING_WEIGHT {
            let needed = grown.numbers;
            grown = old.widen(new, data.place.bytes, *weight < FINAL_WEIGHT, &mut self.sets);
            // The guess is assumed at the loads until a store exceeds it.
            if let (Some(range), Some(needed)) = (&mut grown.numbers, needed)
                && let Some(storage) = Storage::at(&self.ir.module, edge)
                && let Some(guess) = self.tables.guesses.threshold(storage, needed.interval.high)
            {
                range.interval.high = range.interval.high.min(guess);
            }
        }
        if let Some(range) = &mut grown.numbers {
            (range.landmarks, range.tests, range.is_assumed) = (Interval::TOP, 0, false);
            if old.numbers.is_none_or(|old| old.interval != range.interval) {
                // A copy passes on the blame.
                let copied =
                    new.numbers.and_then(|new| new.store).filter(|_| source == Source::Copy);
                range.store = copied.or(Some(edge));
            }
        }
        self.set_invariant(field, grown);
    }

    /// Replaces the invariant of a field by a larger one.
    pub(crate) fn set_invariant(&mut self, field: FieldId, grown: Hull) {
        let data = &mut self.fields[field.index()];
        let old = std::mem::replace(&mut data.hull, grown);
        self.schedule.wake(&mut data.readers);
        let class = data.place.class;
        if grown.targets != old.targets {
            for target in Arc::clone(self.sets.get(grown.targets)).iter() {
                if self.sets.get(old.targets).binary_search(target).is_ok() {
                    continue;
                }
                let held = &mut self.classes[target.class.index()];
                self.schedule.wake(&mut held.holder_readers);
                if !self.sets.has_class(old.targets, target.class)
                    && held.holders.last() != Some(&field)
                {
                    held.holders.push(field);
                    self.outdate_footprints(target.class);
                }
            }
        }
        if self.exposure.is_transitive && self.class(class).is_exposed {
            self.expose(grown.targets);
            self.expose(grown.fragments);
        }
    }

    /// Records `cause`, or by default the current edge in the user's code, as the edge that has set
    /// each of `flags` in `field`. A flag keeps its first cause.
    pub fn note_cause(&mut self, field: FieldId, flags: Flags, cause: Option<EdgeId>) {
        let (causes, mut bits) = (&mut self.fields[field.index()].causes, flags.bits());
        while bits != 0 {
            causes[bits.trailing_zeros() as usize].get_or_insert(cause.unwrap_or(self.users_edge));
            bits &= bits - 1;
        }
    }

    /// The first edge that has set one flag of a field.
    pub fn cause(&self, field: FieldId, flag: Flags) -> Option<EdgeId> {
        *self.field(field).causes.get(flag.bits().trailing_zeros() as usize)?
    }
}
