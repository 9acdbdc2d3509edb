// SPDX-License-Identifier: Apache-2.0
//! The flow-insensitive memory: one value for each field of each class.
//!
//! A store of `p->next` extends the field at that offset in each target of `p`. Many operations use
//! the same targets and offset, so they share an *access*, which remembers the join of its fields.

mod escapes;
mod objects;
mod sharing;
mod spills;

use std::collections::BTreeSet;
use std::rc::Rc;
use std::sync::Arc;

use cfa::{CheckedModule, IntTy};
use cpa_core::domain::{Readers, Schedule, Use};
use mem_tables::Tables;
use numeric::Interval;
use rustc_hash::FxHashMap;
use smallvec::SmallVec;

use self::escapes::Escapes;
pub(crate) use self::objects::Site;
use self::spills::Blame;
use crate::POINTS_TO_TARGET_COST;
use crate::classes::{Class, Source, Traits};
use crate::offsets::{Bytes, Elements, Offsets};
use crate::targets::{TargetSet, TargetSets};
use crate::values::{Flags, Trend, Value, Widening};

/// How often computed values enlarge a field before they are widened.
const WIDENING_DELAY: u32 = 2;

/// How often any values enlarge a field before all are widened.
const MAX_GROWTHS: u32 = 48;

/// The number of classes of one size from which a store to all of them gives them the same pointers.
const MANY_CLASSES: usize = 32;

cfa::entity!(
    /** The elements of one type at some offsets in all objects of a class. */
    FieldId,
    "f"
);

cfa::entity!(
    /** An index into the accesses of a [`Memory`]. */
    AccessId,
    "a"
);

/// The size of a value of type `ty`.
pub(crate) fn size_of(ty: IntTy) -> Bytes {
    ty.bits.div_ceil(8) as Bytes
}

/// Values of one type at some offsets.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) struct Place {
    pub(crate) offsets: Offsets,
    pub(crate) ty: IntTy,
}

impl Place {
    pub(crate) fn elements(self) -> Elements {
        Elements { starts: self.offsets, bytes: size_of(self.ty) }
    }
}

/// What a load may give.
#[derive(Clone, Copy)]
pub(crate) struct Loaded {
    /// The values that the program has stored.
    pub(crate) stored: Value,
    /// The values before the first store.
    pub(crate) initial: Value,
}

struct Field {
    class: Class,
    place: Place,
    /// The parts of the objects to which the field is limited, such as a member array in each element of an array.
    window: Option<Elements>,
    /// The values of the stores to exactly this place.
    written: Value,
    /// The values in this place from all overlapping stores; `None` until the field is read.
    loaded: Option<Loaded>,
    /// Whether a store may overwrite only some bytes of a value. What is left of a pointer may lead anywhere in its object.
    is_torn: bool,
    /// The fields that share bytes with this one, including itself.
    overlapping: SmallVec<FieldId, 4>,
    /// The accesses that have the current value of `loaded`.
    subscribers: Vec<AccessId>,
    growths: u32,
    computed_growths: u32,
}

impl Field {
    fn overlaps(&self, other: &Self) -> bool {
        let [own, others] = [self, other].map(|it| it.place.elements());
        own.overlaps(others)
            && (self.window.is_none() && other.window.is_none()
                || self.window.unwrap_or(own).overlaps(other.window.unwrap_or(others)))
    }
}

/// The loads and stores at one place relative to one set of targets.
struct Access {
    fields: Rc<[FieldId]>,
    /// Values that all fields are known to include.
    written: Value,
    loaded: Loaded,
    /// The fields that `loaded` may not include.
    pending: Vec<FieldId>,
    readers: Readers,
}

/// What the analysis has found about a class.
#[derive(Default)]
struct ClassState {
    fields: Vec<FieldId>,
    /// The classes into which `realloc` copies the objects.
    successors: Vec<Class>,
    /// Whether all bytes of an object may be set to 0 at once.
    is_cleared: bool,
    /// Whether the class is a variable that a library defines, and so may read.
    is_foreign: bool,
    is_exposed: bool,
    has_escaped: bool,
    /// Whether another thread than the one that creates an object may get its address.
    is_shared: bool,
}

/// The contents of all objects and global variables, at any time.
pub(crate) struct Memory {
    checked: Arc<CheckedModule>,
    pub(crate) tables: Arc<Tables>,
    /// The analyses that must be repeated, since a value that they have read has grown.
    pub(crate) schedule: Schedule,
    /// The type of pointers and sizes.
    pub(crate) word: IntTy,
    pub(crate) sets: TargetSets,
    classes: Vec<ClassState>,
    /// The starts of the declared objects and of the global variables.
    declared: FxHashMap<Source, TargetSet>,
    sites: FxHashMap<Site, SmallVec<Class, 2>>,
    startup: objects::Startup,
    fields: Vec<Field>,
    field_ids: FxHashMap<(Class, Place, Option<Elements>), FieldId>,
    accesses: Vec<Access>,
    access_ids: FxHashMap<(TargetSet, Place), AccessId>,
    /// The accesses that have got pending fields since the last [`Self::propagate`].
    outdated: Vec<AccessId>,
    escapes: Escapes,
    pub(crate) spills: Blame,
    /// The number of visits of fields so far.
    work: usize,
}

impl Memory {
    pub(crate) fn new(checked: &Arc<CheckedModule>, tables: &Arc<Tables>) -> Self {
        let module = &checked.module;
        Self {
            checked: Arc::clone(checked),
            tables: Arc::clone(tables),
            schedule: Schedule::default(),
            word: module.machine.size_type(),
            sets: TargetSets::new(),
            classes: Vec::new(),
            declared: FxHashMap::default(),
            sites: FxHashMap::default(),
            startup: objects::Startup::new(module, tables),
            fields: Vec::new(),
            field_ids: FxHashMap::default(),
            accesses: Vec::new(),
            access_ids: FxHashMap::default(),
            outdated: Vec::new(),
            escapes: Escapes::default(),
            spills: Blame::default(),
            work: 0,
        }
    }

    /// Accounts for the visits of so many `fields`.
    fn charge(&mut self, fields: usize) {
        self.work += fields;
        steps::charge(POINTS_TO_TARGET_COST, fields);
    }

    /// The access to `place`, relative to a pointer with `targets`. It covers only valid offsets.
    pub(crate) fn access(&mut self, targets: TargetSet, place: Place) -> AccessId {
        let targets = self.sets.unbounded(targets);
        self.bounded_access(targets, place)
    }

    /// The same for an access that stays within the member arrays of the `targets`.
    pub(crate) fn bounded_access(&mut self, targets: TargetSet, place: Place) -> AccessId {
        if let Some(&known) = self.access_ids.get(&(targets, place)) {
            return known;
        }
        self.limit_work();
        let span = place.elements().span().filter(|_| !place.offsets.is_constant());
        let mut fields = Vec::new();
        for target in Rc::clone(self.sets.get(targets)).iter() {
            let offsets = target.offsets.plus(place.offsets);
            let reach = span
                .map(|it| Elements { starts: target.offsets.plus(it.starts).unbounded(), ..it });
            let window = self.sets.member_of(target).or(reach).filter(|it| it.have_gaps());
            fields.extend(self.field(target.class, Place { offsets, ..place }, window));
        }
        let id = AccessId::new(self.accesses.len());
        self.accesses.push(Access {
            fields: fields[..].into(),
            written: Value::NONE,
            loaded: Loaded { stored: Value::NONE, initial: Value::NONE },
            pending: fields,
            readers: Readers::default(),
        });
        self.access_ids.insert((targets, place), id);
        id
    }

    /// The field for the part of `place` that lies within the objects of `class` and starts in the `window`, if there is any.
    fn field(
        &mut self,
        class: Class,
        mut place: Place,
        mut window: Option<Elements>,
    ) -> Option<FieldId> {
        self.charge(1);
        let last = self.sets.class(class).size.last_start(size_of(place.ty));
        place.offsets = place.offsets.within(0, last)?;
        if self.has_unknown_contents(class) {
            (place.offsets, window) = (Offsets::ALL.within(0, last)?, None);
        } else if let Some(Elements { starts, bytes }) =
            window.take_if(|it| it.starts.is_constant())
        {
            place.offsets =
                place.offsets.within(starts.low, starts.low.saturating_add(bytes - 1))?;
        }
        let id = FieldId::new(self.fields.len());
        let known = *self.field_ids.entry((class, place, window)).or_insert(id);
        if known != id {
            return Some(known);
        }
        self.charge(self.classes[class.index()].fields.len() / 2);
        let mut new = Field {
            class,
            place,
            window,
            written: Value::NONE,
            loaded: None,
            is_torn: false,
            overlapping: SmallVec::from([id]),
            subscribers: Vec::new(),
            growths: 0,
            computed_growths: 0,
        };
        for &other in &self.classes[class.index()].fields {
            let data = &mut self.fields[other.index()];
            if data.overlaps(&new) {
                data.overlapping.push(id);
                new.overlapping.push(other);
            }
        }
        self.classes[class.index()].fields.push(id);
        self.fields.push(new);
        Some(id)
    }

    pub(crate) fn fields(&self, access: AccessId) -> &[FieldId] {
        &self.accesses[access.index()].fields
    }

    /// The offsets from the `targets` at which a single value of so many `bytes` has been stored.
    pub(crate) fn written_members(&mut self, targets: TargetSet, bytes: Bytes) -> BTreeSet<Bytes> {
        let mut members = BTreeSet::new();
        for target in Rc::clone(self.sets.get(targets)).iter().filter(|it| it.offsets.is_constant())
        {
            self.charge(self.classes[target.class.index()].fields.len());
            for field in &self.classes[target.class.index()].fields {
                let Field { place, written, .. } = &self.fields[field.index()];
                if place.offsets.is_constant() && size_of(place.ty) == bytes && !written.is_empty()
                {
                    members.insert(place.offsets.low - target.offsets.low);
                }
            }
        }
        members
    }

    /// The fields whose stores may change what `access` reads.
    pub(crate) fn fields_over(&self, access: AccessId) -> impl Iterator<Item = FieldId> {
        self.fields(access).iter().flat_map(|it| &self.fields[it.index()].overlapping).copied()
    }

    /// What a load through `access` may give. The current analysis is repeated if that grows.
    pub(crate) fn load(&mut self, access: AccessId) -> Loaded {
        self.refresh(access);
        let data = &mut self.accesses[access.index()];
        self.schedule.read(&mut data.readers);
        data.loaded
    }

    /// Brings the accesses that have readers up to date, and wakes the readers of those that grow.
    pub(crate) fn propagate(&mut self) {
        self.limit_work();
        while let Some(access) = self.outdated.pop() {
            if !self.accesses[access.index()].readers.is_empty() {
                self.refresh(access);
            }
        }
    }

    fn refresh(&mut self, access: AccessId) {
        if self.accesses[access.index()].pending.is_empty() {
            return;
        }
        let old = self.accesses[access.index()].loaded;
        let mut new = old;
        while let Some(field) = self.accesses[access.index()].pending.pop() {
            self.charge(1);
            let own = self.read(field);
            self.fields[field.index()].subscribers.push(access);
            new.stored = new.stored.join(&own.stored, &mut self.sets);
            new.initial = new.initial.join(&own.initial, &mut self.sets);
            self.simplify(&mut new.stored);
        }
        let data = &mut self.accesses[access.index()];
        data.loaded = new;
        if new.stored != old.stored {
            self.schedule.wake(&mut data.readers);
        }
    }

    fn read(&mut self, field: FieldId) -> Loaded {
        let Field { class, place, loaded, .. } = self.fields[field.index()];
        if let Some(known) = loaded {
            return known;
        }
        let initial = self.initial_value(class, place);
        let stored = if self.classes[class.index()].is_cleared { Value::NULL } else { Value::NONE };
        self.fields[field.index()].loaded = Some(Loaded { stored, initial });
        if self.has_unknown_contents(class) {
            self.clobber(field);
        } else {
            for source in self.fields[field.index()].overlapping.clone() {
                self.transmit(source, field);
            }
        }
        self.read(field)
    }

    /// Adds `value` to the fields of `access`.
    pub(crate) fn store(&mut self, access: AccessId, mut value: Value) {
        // A load finds out anew whether the object may have been released.
        value.flags -= Flags::DANGLING;
        let data = &mut self.accesses[access.index()];
        let joined = data.written.join(&value, &mut self.sets);
        if std::mem::replace(&mut data.written, joined) != joined {
            let fields = Rc::clone(&data.fields);
            let joined = self.with_pointers_of_peers(joined, &fields);
            for &field in fields.iter() {
                self.write(field, &Value { trend: value.trend, ..joined });
            }
        }
    }

    /// Adds to the pointer `value` all that `fields` hold, if they are one member of many classes on
    /// the heap with the same size. Otherwise each would have a large set of its own to extend.
    fn with_pointers_of_peers(&mut self, mut value: Value, fields: &[FieldId]) -> Value {
        let is_peer = |field: &FieldId| {
            let (own, first) = (&self.fields[field.index()], &self.fields[fields[0].index()]);
            let class = self.sets.class(own.class);
            class.traits.contains(Traits::HEAP)
                && class.size.is_exact
                && class.size == self.sets.class(first.class).size
                && own.place == first.place
        };
        if fields.len() >= MANY_CLASSES && !value.targets.is_empty() && fields.iter().all(is_peer) {
            for field in fields {
                value = value.join(&self.fields[field.index()].written, &mut self.sets);
            }
        }
        value
    }

    fn write(&mut self, field: FieldId, value: &Value) {
        self.charge(1);
        let Field { class, place, written: old, growths, computed_growths, .. } =
            self.fields[field.index()];
        if self.classes[class.index()].has_escaped {
            self.blame(Use::StoreInEscaped);
            self.escape_value(value);
        }
        if self.classes[class.index()].is_foreign {
            self.expose(&Value {
                flags: value.flags - Flags::FOREIGN - Flags::OF_FOREIGN,
                ..*value
            });
        }
        if self.classes[class.index()].is_shared {
            self.share_with_threads(value);
        }
        if self.has_unknown_contents(class) {
            return;
        }
        let widening = if growths >= MAX_GROWTHS {
            Widening::All
        } else if computed_growths >= WIDENING_DELAY {
            Widening::Computed
        } else {
            Widening::None
        };
        let mut new = Value { trend: Trend::NONE, ..old.widen(value, widening, &mut self.sets) };
        new.restrict(Interval::of_type(place.ty));
        self.simplify(&mut new);
        if new == old {
            return;
        }
        let data = &mut self.fields[field.index()];
        data.written = new;
        data.growths += 1;
        data.computed_growths += u32::from(value.trend.is_computed);
        for target in data.overlapping.clone() {
            self.transmit(field, target);
        }
        for successor in self.classes[class.index()].successors.clone() {
            self.copy_field(field, successor);
        }
    }

    /// Lets the loads of the field `target` see the stores to `source`, which overlaps it.
    fn transmit(&mut self, source: FieldId, target: FieldId) {
        self.charge(1);
        let (from, to) = (&self.fields[source.index()], &self.fields[target.index()]);
        if to.loaded.is_none() || from.written.is_empty() {
            return;
        }
        let (value, ty) = (from.written, to.place.ty);
        let is_nested = to.place.elements().is_nested_in(from.place.elements());
        let has_uniform_bytes = [Value::NULL, Value::INDETERMINATE].contains(&value.initialised());
        let has_same_width = ty.bits == from.place.ty.bits;
        let seen = if is_nested && (has_same_width || has_uniform_bytes) {
            value.reinterpreted(ty)
        } else {
            // The two may still coincide, and then a pointer keeps its targets.
            let whole = if has_same_width { value.reinterpreted(ty) } else { Value::NONE };
            let bits = Value::any_number(ty).computed_from(&value, &mut self.sets);
            whole.join(&bits, &mut self.sets)
        };
        if !is_nested {
            self.tear(target);
        }
        self.extend_loaded(target, &seen.derived_from(&value));
    }

    /// Notes that a store may overwrite a part of a value in `field`, which has been read.
    fn tear(&mut self, field: FieldId) {
        let data = &mut self.fields[field.index()];
        if !std::mem::replace(&mut data.is_torn, true)
            && let Some(loaded) = data.loaded
        {
            let old = loaded.stored.join(&loaded.initial, &mut self.sets);
            self.extend_loaded(field, &old);
        }
    }

    fn extend_loaded(&mut self, field: FieldId, value: &Value) {
        let data = &mut self.fields[field.index()];
        let Some(loaded) = &mut data.loaded else { return };
        let value = if data.is_torn { value.anywhere(&mut self.sets) } else { *value };
        let joined = loaded.stored.join(&value, &mut self.sets);
        if std::mem::replace(&mut loaded.stored, joined) == joined {
            return;
        }
        for access in data.subscribers.drain(..) {
            let pending = &mut self.accesses[access.index()].pending;
            if pending.is_empty() {
                self.outdated.push(access);
            }
            pending.push(field);
        }
    }

    /// Sets all bytes of one of the `targets` to 0.
    pub(crate) fn clear(&mut self, targets: TargetSet) {
        self.sets.classes(targets).for_each(|class| self.clear_class(class));
    }

    fn clear_class(&mut self, class: Class) {
        let data = &mut self.classes[class.index()];
        if !std::mem::replace(&mut data.is_cleared, true) {
            let (fields, successors) = (data.fields.clone(), data.successors.clone());
            fields.into_iter().for_each(|field| self.extend_loaded(field, &Value::NULL));
            successors.into_iter().for_each(|successor| self.clear_class(successor));
        }
    }

    /// Lets the objects of the class `new` start with the contents of those of `old`, as after
    /// `realloc`.
    pub(crate) fn inherit(&mut self, new: Class, old: Class) {
        let data = &mut self.classes[old.index()];
        if new == old || data.successors.contains(&new) {
            return;
        }
        data.successors.push(new);
        if data.has_escaped {
            self.blame(Use::StoreInEscaped);
            return self.escape_classes(vec![new]);
        }
        for field in data.fields.clone() {
            self.copy_field(field, new);
        }
        if self.classes[old.index()].is_cleared {
            self.clear_class(new);
        }
    }

    fn copy_field(&mut self, field: FieldId, class: Class) {
        let Field { place, window, written, .. } = self.fields[field.index()];
        if !written.is_empty()
            && let Some(copy) = self.field(class, place, window)
        {
            let written = written.unbounded(&mut self.sets);
            self.write(copy, &written);
        }
    }
}
