// SPDX-License-Identifier: Apache-2.0
//! The tag of a class, and the *variants* of its fields: what each holds for each value of the tag.

use mem_values::{
    Class, FieldId, Flags, Hull, Offsets, Place, Tag, Target, TargetSet, Values, Variant,
};
use numeric::Interval;

use crate::heap::Heap;

/// The number of variants of a field from which writes under further tag values go into one variant
/// for all tag values.
const MAX_VARIANTS: usize = 32;
/// The flags that writes to other objects set, and which no variant therefore excludes.
pub const UNTRACKED: Flags = Flags::UNTERMINATED.union(Flags::SUPERSEDED);

impl Heap {
    /// Makes `place` the tag of its class, which is from now on treated as a tagged union. All
    /// units that access the class become stale.
    pub fn propose_tag(&mut self, place: Place) {
        let (class, mut place) = (place.class, place);
        if !place.is_scalar() {
            place = Place { first: place.first % place.stride, ..place.without_end() };
        }
        let data = &mut self.classes[class.index()];
        (data.tag, data.has_relations) = (Some(Tag { place, unchecked: None }), true);
        for field in self.class(class).fields.clone() {
            self.wake_writers(field);
            self.wake_readers(field);
            self.initialise_variants(field);
        }
        self.wake_users(class);
        // A release changes the variants of the fields that hold pointers, in any class.
        for (footprint, readers) in self.footprints.values_mut() {
            *footprint = None;
            self.schedule.wake(readers);
        }
    }

    /// Adds the values that a field has at the start of the program to its variants.
    pub(crate) fn initialise_variants(&mut self, field: FieldId) {
        let place = self.field(field).place;
        let (Some(tag), Some(values)) = (self.class(place.class).tag, self.first_values(field))
        else {
            return;
        };
        let tags =
            match self.class(place.class).declared().filter(|_| !values.flags.is_indeterminate()) {
                Some(object) => tag.range_of(&self.initial_values(object, tag.place)),
                None => None,
            };
        self.extend_variants(field, tags.unwrap_or(Interval::TOP), &values);
    }

    /// Notes a write of `values` to `field`. `tags` are the values of the field's tag. `None` means
    /// that the writer has not considered the tag, and may have overwritten it.
    pub fn note_variant(&mut self, field: FieldId, values: &Values, tags: Option<Interval>) {
        let place = self.field(field).place;
        let Some(tag) = self.class(place.class).tag else { return };
        if !place.overlaps(tag.place) {
            return self.extend_variants(field, tags.unwrap_or(Interval::TOP), values);
        }
        if tags.is_some() {
            return;
        }
        let is_whole = place.is_aligned_with(tag.place)
            || values.flags == Flags::ZERO && place.bytes >= tag.place.bytes;
        let new = if is_whole { tag.range_of(values) } else { Some(Interval::TOP) };
        self.note_unchecked(place.class, new);
    }

    /// Notes that the tag of `class` may receive the values `new` without an update of the variants
    /// of its members.
    fn note_unchecked(&mut self, class: Class, new: Option<Interval>) {
        let tag = self.classes[class.index()].tag.as_mut().expect("the class has a tag");
        let unchecked = tag.unchecked.into_iter().chain(new).reduce(Interval::join);
        if unchecked != std::mem::replace(&mut tag.unchecked, unchecked) {
            self.class(class).fields.clone().into_iter().for_each(|field| self.wake_readers(field));
        }
    }

    /// Adds `values` to the variant of `field` for the tag values `tags`.
    pub fn extend_variants(&mut self, field: FieldId, mut tags: Interval, values: &Values) {
        let variants = &self.fields[field.index()].variants;
        if variants.len() >= MAX_VARIANTS && variants.iter().all(|variant| variant.tags != tags) {
            tags = Interval::TOP;
        }
        let at_start = |target| Some(Target { offsets: Offsets::constant(0), ..target });
        let has_value = values.flags.contains(Flags::VALUE);
        let targets = if has_value { values.hull.targets } else { TargetSet::EMPTY };
        let new = Variant {
            tags,
            flags: values.flags - UNTRACKED,
            classes: self.sets.restricted(targets, at_start),
            has_numbers: has_value && values.hull.numbers.is_some(),
            has_fragments: !values.hull.fragments.is_empty(),
        };
        self.add_variant(field, new);
    }

    /// Joins `new` into the variant of `field` that has the same tag values.
    fn add_variant(&mut self, field: FieldId, mut new: Variant) {
        let variants = &mut self.fields[field.index()].variants;
        match variants.iter_mut().find(|variant| variant.tags == new.tags) {
            Some(old) => {
                new.flags |= old.flags;
                new.classes = self.sets.union(old.classes, new.classes);
                new.has_numbers |= old.has_numbers;
                new.has_fragments |= old.has_fragments;
                if new == std::mem::replace(old, new) {
                    return;
                }
            }
            None => variants.push(new),
        }
        self.wake_readers(field);
    }

    /// The variants that describe what `field` may hold while its tag lies in `tags`. `None` if the
    /// class has no tag, or if the tag may have got such a value without an update of the variants.
    pub fn variant(
        &self,
        field: FieldId,
        tags: Interval,
    ) -> Option<impl Iterator<Item = &Variant> + Clone> {
        let may_hold = move |other: Interval| !tags.meet(other).is_empty();
        let tag = self.class(self.field(field).place.class).tag?;
        let variants =
            self.field(field).variants.iter().filter(move |variant| may_hold(variant.tags));
        (!tag.unchecked.is_some_and(may_hold)).then_some(variants)
    }

    /// Restricts `values` to what `field` may hold while its tag lies in `tags`.
    pub fn restrict_to_variant(&mut self, field: FieldId, tags: Interval, values: &mut Values) {
        let Some(variants) = self.variant(field, tags) else { return };
        let variants = Vec::from_iter(variants.copied());
        let classes = variants.iter().flat_map(|variant| self.sets.get(variant.classes).iter());
        let mut classes: Vec<Class> = classes.map(|target| target.class).collect();
        classes.sort_unstable();
        values.flags &= variants.iter().fold(UNTRACKED, |flags, variant| flags | variant.flags);
        let Hull { numbers, targets, fragments, .. } = &mut values.hull;
        *targets = self
            .sets
            .restricted(*targets, |it| classes.binary_search(&it.class).is_ok().then_some(it));
        *numbers = numbers.filter(|_| variants.iter().any(|variant| variant.has_numbers));
        if !variants.iter().any(|variant| variant.has_fragments) {
            *fragments = TargetSet::EMPTY;
        }
    }
}
