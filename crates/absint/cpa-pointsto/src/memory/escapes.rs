// SPDX-License-Identifier: Apache-2.0
//! The objects that wild pointers may reach.
//!
//! An object is *exposed* once its address may have become a number that is not [followed](crate::provenance),
//! as by output. It *escapes* once a wild pointer may be used to change it. An escaped object may hold
//! anything, and all that is stored in it escapes too. So a wild access costs as much as any other,
//! and says nothing about the objects that have not escaped.

use cfa::ObjectId;
use cfa_analysis::Damage;
use cpa_core::domain::{Origin, Use};
use fixedbitset::FixedBitSet;
use rustc_hash::FxHashMap;

use super::{Field, FieldId, Memory};
use crate::classes::{Class, Source, Traits};
use crate::targets::TargetSet;
use crate::values::{Flags, Value};

/// The objects of a points-to set escape if it has more targets than this.
const MAX_TARGETS: usize = 1000;

/// The sources of a stored number are exposed if they are more than this.
const MAX_SOURCES: usize = 48;

/// After so many visits of fields, all allocated objects escape. From then on, the cost of the
/// analysis is about linear in the size of the program.
const MAX_WORK: usize = 5_000_000;

#[derive(Default)]
pub(super) struct Escapes {
    /// The sets whose classes are known to be exposed.
    exposed_sets: FixedBitSet,
    /// The sets whose classes are known to have escaped.
    escaped_sets: FixedBitSet,
    /// The targets of each set that have not escaped, as far as they were asked for.
    remainders: FxHashMap<TargetSet, TargetSet>,
    /// The addresses that output or branches may have shown. They are exposed once a plain number is used as a pointer.
    shown: Option<Value>,
    has_numeric_pointers: bool,
    /// Those of them that are converted to text. They escape with the exposed ones, once an unsupported call may read them.
    printed: Option<Value>,
    has_unsupported_reader: bool,
    /// Whether an unsupported call is given a large number without provenance, so that all shown objects escape.
    has_numeric_argument: bool,
    /// Whether a number may be the address of any object.
    is_all_exposed: bool,
    /// Whether a pointer from outside the program is exposed, or unanalysed code may have stored one.
    has_foreign_pointers: bool,
    /// Whether a forged pointer is used for a write or a call, so that exposed objects escape.
    has_forgeries: bool,
    /// Whether all allocated objects escape, since [`MAX_WORK`] is exceeded.
    is_saturated: bool,
    /// The most that code which is not analysed may change. All of that has escaped.
    damage: Damage,
}

impl Memory {
    /// Whether the objects of `class` may hold anything.
    pub(super) fn has_unknown_contents(&self, class: Class) -> bool {
        self.has_escaped(class) && !self.sets.class(class).traits.contains(Traits::READ_ONLY)
    }

    pub(crate) fn has_escaped(&self, class: Class) -> bool {
        self.classes[class.index()].has_escaped
    }

    /// Whether all objects have escaped that a pointer may reach.
    pub(crate) fn is_lost(&self) -> bool {
        self.escapes.damage != Damage::None
    }

    pub(crate) fn has_foreign_pointers(&self) -> bool {
        self.escapes.has_foreign_pointers || self.escapes.damage > Damage::Pointer
    }

    /// Whether the program itself may have made the address of an object of `class` known outside.
    pub(super) fn may_be_known_outside(&self, class: Class) -> bool {
        let data = &self.classes[class.index()];
        data.has_escaped || data.is_exposed
    }

    /// The declared objects whose addresses [may be known outside](Self::may_be_known_outside).
    pub(crate) fn objects_known_outside(&self) -> impl Iterator<Item = ObjectId> {
        let known = self.all_classes().filter(|&class| self.may_be_known_outside(class));
        known.filter_map(|class| match self.sets.class(class).source {
            Source::Object(Origin::Declared(object)) => Some(object),
            _ => None,
        })
    }

    /// The classes that have escaped and have one of the `traits`.
    pub(crate) fn escaped(&self, traits: Traits) -> impl Iterator<Item = Class> {
        let has_trait = move |class| self.sets.class(class).traits.intersects(traits);
        self.all_classes().filter(move |&class| self.has_escaped(class) && has_trait(class))
    }

    fn all_classes(&self) -> impl Iterator<Item = Class> + use<> {
        (0..self.classes.len()).map(Class::new)
    }

    /// Notes that the bits of `value` are converted to text, which has no provenance.
    pub(crate) fn print(&mut self, value: &Value) {
        if self.escapes.has_unsupported_reader {
            self.expose_set(value.targets);
            self.expose_set(value.sources);
        } else {
            let known = self.escapes.printed.unwrap_or(Value::NONE);
            self.escapes.printed = Some(known.computed_from(value, &mut self.sets));
        }
        self.remember_shown(value);
    }

    /// Notes that the bits of `value` are written or tested, so that they may come back as a plain number.
    pub(crate) fn show(&mut self, value: &Value) {
        if self.escapes.has_numeric_argument {
            self.print(value);
        } else {
            self.remember_shown(value);
        }
    }

    fn remember_shown(&mut self, value: &Value) {
        if self.escapes.has_numeric_pointers {
            return self.expose(value);
        }
        let known = self.escapes.shown.unwrap_or(Value::NONE);
        self.escapes.shown = Some(known.computed_from(value, &mut self.sets));
    }

    /// Notes that a library defines the variables `targets`, so that all is exposed that the program stores there.
    pub(crate) fn note_foreign(&mut self, targets: TargetSet) {
        self.sets.classes(targets).for_each(|class| self.classes[class.index()].is_foreign = true);
    }

    /// Notes that a pointer is used which can only be a plain number.
    pub(crate) fn note_numeric_pointer(&mut self) {
        self.escapes.has_numeric_pointers = true;
        if let Some(shown) = self.escapes.shown.take() {
            self.expose(&shown);
        }
    }

    /// Notes that an unsupported call is given an `argument`. That may hold or lead to any printed or exposed address, also as
    /// text. A large number without provenance may be any shown address.
    pub(crate) fn note_unsupported_argument(&mut self, argument: &Value) {
        if !std::mem::replace(&mut self.escapes.has_unsupported_reader, true) {
            self.blame(Use::Unsupported);
            self.escape_exposed_so_far();
            if let Some(printed) = self.escapes.printed.take() {
                self.print(&printed);
            }
        }
        if argument.flags.contains(Flags::NUMERIC)
            && !std::mem::replace(&mut self.escapes.has_numeric_argument, true)
            && let Some(shown) = self.escapes.shown
        {
            self.print(&shown);
        }
    }

    /// Notes that the bits of `value` go where they are not followed.
    pub(crate) fn expose(&mut self, value: &Value) {
        if value.flags.intersects(Flags::FOREIGN | Flags::OF_FOREIGN) {
            self.escapes.has_foreign_pointers = true;
            self.expose_all();
        }
        self.expose_set(value.targets);
        self.expose_set(value.sources);
    }

    fn expose_set(&mut self, set: TargetSet) {
        if self.escapes.has_forgeries || self.escapes.has_unsupported_reader {
            self.blame(Use::Exposure);
            self.escape(set);
        } else if !self.escapes.exposed_sets.contains(set.index()) {
            self.escapes.exposed_sets.grow_and_insert(set.index());
            for class in self.sets.classes(set) {
                self.classes[class.index()].is_exposed = true;
            }
        }
    }

    fn expose_all(&mut self) {
        if !std::mem::replace(&mut self.escapes.is_all_exposed, true) && self.escapes.has_forgeries
        {
            self.suffer(Damage::Pointer, Use::Exposure);
        }
    }

    /// Lets all objects escape that a `pointer` may reach besides its targets, since it has this `usage`.
    pub(crate) fn escape_reach(&mut self, pointer: &Value, usage: Use) {
        self.blame(usage);
        if !pointer.flags.intersects(Flags::FORGED | Flags::FOREIGN) {
            return;
        }
        self.escape(pointer.sources);
        if pointer.flags.intersects(Flags::FOREIGN | Flags::OF_FOREIGN) {
            self.suffer(Damage::Pointer, usage);
        } else if pointer.flags.contains(Flags::OF_EXPOSED) {
            self.escape_exposed(usage);
        }
    }

    /// Lets the exposed objects escape, also in the future.
    fn escape_exposed(&mut self, usage: Use) {
        if std::mem::replace(&mut self.escapes.has_forgeries, true) {
            return;
        }
        if self.escapes.is_all_exposed {
            self.suffer(Damage::Pointer, usage);
        }
        self.escape_exposed_so_far();
    }

    fn escape_exposed_so_far(&mut self) {
        let exposed = self.all_classes().filter(|class| self.classes[class.index()].is_exposed);
        self.escape_classes(exposed.collect());
    }

    /// Notes that `value` is stored in an escaped object.
    pub(crate) fn escape_value(&mut self, value: &Value) {
        self.escape(value.targets);
        self.expose(&Value { targets: TargetSet::EMPTY, ..*value });
    }

    pub(crate) fn escape(&mut self, set: TargetSet) {
        let mut classes = Vec::new();
        self.list_escaping(set, &mut classes);
        self.escape_classes(classes);
    }

    /// Adds the classes of `set` to those that are about to escape, unless it has escaped before.
    fn list_escaping(&mut self, set: TargetSet, classes: &mut Vec<Class>) {
        if !self.escapes.escaped_sets.contains(set.index()) {
            self.escapes.escaped_sets.grow_and_insert(set.index());
            classes.extend(self.sets.classes(set));
        }
    }

    /// Lets the `classes` escape, with all that they point to.
    pub(super) fn escape_classes(&mut self, mut classes: Vec<Class>) {
        let mut numbers = Value::NONE;
        while let Some(class) = classes.pop() {
            let data = &mut self.classes[class.index()];
            if std::mem::replace(&mut data.has_escaped, true) {
                continue;
            }
            self.escapes.remainders = FxHashMap::default();
            self.spills.count();
            classes.extend(&data.successors);
            let fields = data.fields.clone();
            let mut contents = vec![self.initial_pointers(class)];
            for field in fields {
                contents.push(self.fields[field.index()].written);
                if self.has_unknown_contents(class) {
                    self.clobber(field);
                }
            }
            for value in contents {
                let number = Value { targets: TargetSet::EMPTY, ..value };
                numbers = numbers.computed_from(&number, &mut self.sets);
                self.list_escaping(value.targets, &mut classes);
            }
        }
        if numbers.has_provenance() {
            self.expose(&numbers);
        }
    }

    /// Lets a field of an escaped object hold anything.
    pub(super) fn clobber(&mut self, field: FieldId) {
        let Field { class, place, .. } = self.fields[field.index()];
        let description = self.sets.class(class);
        let is_library_state = description.traits.contains(Traits::STREAM)
            || matches!(description.source, Source::Object(Origin::Declared(object)) if self.tables.is_library_state(&self.checked.module, object));
        let mut value = Value::unknown(Flags::ESCAPED, place.ty);
        if !is_library_state {
            value = self.uninitialised(value);
        }
        self.extend_loaded(field, &value);
    }

    /// Lets all that code with the effects `damage` may change escape, also in the future. The current operation is
    /// to blame, by its `usage`.
    pub(crate) fn suffer(&mut self, damage: Damage, usage: Use) {
        if damage > self.escapes.damage {
            (self.escapes.damage, self.escapes.is_all_exposed) = (damage, true);
            self.note_general_escape(usage);
            self.escape_exposed(usage);
            self.escape_classes(self.all_classes().filter(|&it| self.must_escape(it)).collect());
        }
    }

    /// Lets all allocated objects escape if their fields have taken too much work.
    pub(super) fn limit_work(&mut self) {
        if self.work > MAX_WORK && !std::mem::replace(&mut self.escapes.is_saturated, true) {
            self.note_general_escape(Use::Size);
            self.escape_classes(self.all_classes().filter(|&it| self.must_escape(it)).collect());
        }
    }

    /// Whether `class` escapes whatever the program does with its objects.
    pub(super) fn must_escape(&self, class: Class) -> bool {
        let (damage, known) = (self.escapes.damage, &self.tables.interference);
        let description = self.sets.class(class);
        match description.source {
            Source::Object(Origin::Allocated(_)) if self.escapes.is_saturated => true,
            _ if damage == Damage::None => false,
            Source::Variable(var) => known.changes_variable(damage, var),
            // An object without bytes is a function, which anyone may call.
            Source::Object(Origin::Declared(object)) => {
                description.size.least == 0 || known.changes_object(damage, object)
            }
            Source::Object(Origin::Allocated(_)) | Source::Literals => true,
        }
    }

    /// Keeps the points-to set of `value` small, by letting [`Flags::ESCAPED`] stand for targets.
    #[inline]
    pub(crate) fn simplify(&mut self, value: &mut Value) {
        if !value.sources.is_empty()
            && (value.flags.contains(Flags::OF_FOREIGN)
                || self.sets.get(value.sources).len() > MAX_SOURCES)
        {
            let sources = std::mem::replace(&mut value.sources, TargetSet::EMPTY);
            if !value.flags.contains(Flags::OF_FOREIGN) {
                self.expose_set(sources);
                value.flags |= Flags::OF_EXPOSED;
            }
        }
        if value.flags.contains(Flags::OF_EXPOSED) && !value.sources.is_empty() {
            value.sources = self.unexposed(value.sources);
        }
        if value.targets.is_empty() {
            return;
        }
        if self.sets.get(value.targets).len() > MAX_TARGETS {
            self.blame(Use::Size);
            self.escape(value.targets);
            value.flags |= Flags::ESCAPED;
        }
        if value.flags.contains(Flags::ESCAPED) {
            if self.sets.digest(value.targets).traits.contains(Traits::READ_ONLY) {
                value.flags |= Flags::READ_ONLY;
            }
            value.targets = self.remainder(value.targets);
        }
    }

    /// The targets of `set` that are neither exposed nor have escaped.
    fn unexposed(&mut self, set: TargetSet) -> TargetSet {
        let is_known = |class: Class| {
            let data = &self.classes[class.index()];
            data.is_exposed || data.has_escaped
        };
        let kept = self.sets.get(set).iter().filter(|target| !is_known(target.class));
        let kept = Vec::from_iter(kept.copied());
        if kept.len() == self.sets.get(set).len() { set } else { self.sets.of(kept) }
    }

    /// The targets of `set` that have not escaped.
    fn remainder(&mut self, set: TargetSet) -> TargetSet {
        if let Some(&known) = self.escapes.remainders.get(&set) {
            return known;
        }
        let kept = self.sets.get(set).iter().filter(|target| !self.has_escaped(target.class));
        let remainder = self.sets.of(kept.copied().collect());
        self.escapes.remainders.insert(set, remainder);
        remainder
    }
}
