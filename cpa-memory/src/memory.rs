// SPDX-License-Identifier: Apache-2.0
//! Loads and stores.
//!
//! A write through a pointer that has one live object replaces facts. Any other only weakens them.

use std::sync::Arc;

use cfa::{BinOp, IntTy, RegionId, Scope};
use cfa_analysis::Damage;
use numeric::Interval;

use crate::contents::{Contents, END, Grid, MAX_BYTES, Places, Segment, clamped, places};
use crate::context::Context;
use crate::form::Form;
use crate::state::{State, View};
use crate::value::{Base, Flags, Hull, Object, Pointee, Targets, Value};

/// The most views of a state.
const MAX_VIEWS: usize = 12;
/// The maximum number of cells, segments and zero patterns whose values one read joins.
const MAX_FACTS: usize = 4096;

/// The objects that a valid access may touch, and its offset in them.
pub(crate) struct Access {
    pub(crate) targets: Targets,
    pub(crate) offset: Form,
    pub(crate) range: Interval,
    /// The accessed object, if it is certainly one particular live object, so that a strong update
    /// is possible.
    pub(crate) only: Option<Object>,
}

impl Access {
    pub(crate) fn places(&self, bytes: i64) -> Option<Places> {
        places(&self.offset, self.range, bytes)
    }
}

impl State {
    /// The contents of an object; `None` if it does not exist.
    pub(crate) fn contents(&self, context: &Context, object: Object) -> Option<Arc<Contents>> {
        if let Some(known) = context.constant(object).or_else(|| self.memory.get(object)) {
            return Some(Arc::clone(known));
        }
        let declared = context.declared(object);
        let is_foreign = self.is_open || declared?.scope == Scope::Global;
        let referenced = if is_foreign { Targets::ALL } else { Targets::default() };
        Some(Arc::new(Contents { is_many: declared.is_none(), ..Contents::arbitrary(referenced) }))
    }

    /// Takes the contents of an object out of the state, to be changed and put back.
    pub(crate) fn take_contents(
        &mut self,
        context: &Context,
        object: Object,
    ) -> Option<Arc<Contents>> {
        match self.memory.get_mut(object) {
            Some(contents) => Some(std::mem::replace(contents, Arc::clone(&context.no_contents))),
            None if context.constant(object).is_some() => None,
            None => self.contents(context, object),
        }
    }

    /// The one live object that a pointer certainly has.
    pub(crate) fn only_object(&self, context: &Context, pointer: &Value) -> Option<Object> {
        let base = match pointer.base {
            Base::None => return None,
            Base::Declared(object) => return Some(object),
            Base::Symbol(base) => base,
        };
        let Pointee { targets, flags } = &self.referents.get(base)?.pointee;
        let &[object] = targets.objects() else { return None };
        if !Flags::CONSTANT.contains(*flags) {
            return None;
        }
        // That there is only one is a fact about the object.
        context.note_use(object, 0..0, false);
        self.contents(context, object).is_some_and(|contents| !contents.is_many).then_some(object)
    }

    pub(crate) fn access(&mut self, context: &Context, pointer: &Value) -> Access {
        let (word, Pointee { mut targets, flags }) =
            (context.signed_word(), self.referent(context, pointer).pointee);
        let mut offset = pointer.form;
        if self.may_be_forged(context, pointer, &Pointee { targets: targets.clone(), flags }) {
            targets = targets.union(&self.exposed);
            offset = self.any_number(context, word).form;
        }
        let offset = self.exact(context, offset, word);
        let range = self.constraints.bounds(&offset);
        Access { targets, offset, range, only: self.only_object(context, pointer) }
    }

    /// Adds a read or write of `places` in `object` to the footprint of the function being
    /// summarised. The whole object counts as used unless there is one place and `contents` has no
    /// segment or terminator.
    pub(crate) fn note_use(
        &self,
        context: &Context,
        object: Object,
        contents: &Contents,
        places: Places,
        writes: bool,
    ) {
        if context.constant(object).is_none() {
            let is_plain =
                places.is_one() && contents.segments.is_empty() && contents.terminator.is_none();
            context.note_use(object, if is_plain { places.extent() } else { 0..END }, writes);
        }
    }

    /// The hull of the values at `places`; `None` unless facts cover all places. If the symbolic
    /// `offset` of the access is given, the facts need to cover the places only up to that offset.
    pub(crate) fn read_hull(
        &self,
        context: &Context,
        contents: &Contents,
        places: Places,
        offset: Option<&Form>,
    ) -> Option<Hull> {
        let Grid { stride, bytes, .. } = places.grid;
        let (mut at, mut hull) = (places.grid.start, None::<Hull>);
        for _ in 0..MAX_FACTS {
            if at > places.last {
                return hull;
            }
            context.charge(1);
            let here = Grid { start: at, stride, bytes };
            let zeros = contents
                .zeros_at(at)
                .filter(|it| at + bytes <= it.end && it.has(here, !places.is_one()));
            let scalar = contents.table_cells(at..at + bytes).map(|cell| cell.value).next();
            let scalar = scalar.as_ref().filter(|value| value.bytes() == bytes);
            let (values, end) = if let Some(value) = contents.cell(at, bytes).or(scalar) {
                (self.hull(context, value), at + 1)
            } else if let Some(zeros) = zeros {
                (Hull::numbers(Interval::constant(0)), zeros.end - bytes + 1)
            } else if let Some(found) =
                self.read_segment(context, contents, Places { grid: here, ..places }, offset)
            {
                found
            } else {
                (Hull::numbers(Interval::constant(contents.constant(at, bytes)?)), at + 1)
            };
            hull = Some(hull.map_or_else(|| values.clone(), |hull| hull.join(&values)));
            at = if end > places.last { END + 1 } else { places.grid.next(end) };
        }
        None
    }

    /// The values of a segment that contains the first of `places`, and the offset at which the
    /// segment stops covering the places.
    fn read_segment(
        &self,
        context: &Context,
        contents: &Contents,
        places: Places,
        offset: Option<&Form>,
    ) -> Option<(Hull, i64)> {
        let at = places.grid.start;
        let covers = |segment: &Segment| {
            if segment.grid.bytes != places.grid.bytes || !segment.grid.has(at) {
                return None;
            }
            let mut end = clamped(self.constraints.bounds(&segment.end).low);
            if !places.is_one() && places.grid.stride % segment.grid.stride != 0 {
                end = end.min(at + 1);
            } else if let Some(offset) = offset.filter(|_| end <= places.last) {
                offset.minus(&segment.end).iter().for_each(|it| context.note_comparison(it));
                if self.constraints.is_at_most(&offset.shifted(1), &segment.end) {
                    end = END + 1;
                }
            }
            Some((segment.values.clone()?, end)).filter(|_| end > at)
        };
        contents.segments.iter().filter_map(covers).max_by_key(|found| found.1)
    }

    /// The hull of the values that an access may read in an object.
    pub(crate) fn read_object(
        &self,
        context: &Context,
        object: Object,
        contents: &Contents,
        places: Places,
        offset: &Form,
    ) -> Option<Hull> {
        let Some(declared) = context.constant(object).and(context.declared(object)) else {
            return self.read_hull(context, contents, places, Some(offset));
        };
        if places.is_one() || !context.checks_accesses {
            return self.read_hull(context, contents, places, None);
        }
        // The access may have other objects, which are larger.
        let places =
            Places { last: places.last.min(declared.size as i64 - places.grid.bytes), ..places };
        let mut known = context.constant_hulls.borrow_mut();
        known
            .entry((object, places))
            .or_insert_with(|| self.read_hull(context, contents, places, None))
            .clone()
    }

    /// A value about which nothing is known but the objects that it may point to.
    fn unknown_contents(
        &mut self,
        context: &Context,
        referenced: &Targets,
        ty: IntTy,
        is_pointer: bool,
    ) -> Value {
        if is_pointer {
            let listed = Pointee { targets: referenced.clone(), flags: Flags::all() };
            return self.any_pointer(
                context,
                if referenced.is_all { Pointee::ANY } else { listed },
                ty,
            );
        }
        self.expose(context, referenced);
        self.any_number(context, ty)
    }

    /// Reads a value of type `ty` at `pointer`, which must be valid, and remembers the value for
    /// later reads. `is_pointer` says whether the value is read as a pointer.
    pub(crate) fn load(
        &mut self,
        context: &Context,
        pointer: Value,
        ty: IntTy,
        is_pointer: bool,
        region: RegionId,
    ) -> Value {
        let (access, bytes) = (self.access(context, &pointer), i64::from(ty.bits / 8));
        let Some(places) = access.places(bytes).filter(|_| !access.targets.is_empty()) else {
            return self.unknown_contents(context, &Targets::ALL, ty, is_pointer);
        };
        let is_same = |view: &&View| {
            view.base == pointer.base && view.offset == access.offset && view.value.bytes() == bytes
        };
        let viewed = self
            .views
            .iter()
            .find(is_same)
            .filter(|_| pointer.base != Base::None)
            .map(|view| view.value);
        let (mut referenced, mut hull) = (Targets::default(), None::<Hull>);
        let mut is_known = !access.targets.is_all && viewed.is_none();
        for &object in access.targets.objects() {
            let Some(contents) = self.contents(context, object) else {
                context.note_use(object, 0..0, false);
                continue;
            };
            self.note_use(context, object, &contents, places, false);
            if access.only.is_some()
                && places.is_one()
                && let Some(&value) = contents.cell(places.last, bytes)
            {
                return self.retyped(context, value, ty, is_pointer);
            }
            if access.only.is_some()
                && let Some(value) = self.part_of_cell(context, &contents, places, ty)
            {
                return value;
            }
            referenced = referenced.union(&contents.referenced);
            if is_known {
                match self.read_object(context, object, &contents, places, &access.offset) {
                    Some(values) => {
                        hull = Some(hull.map_or_else(|| values.clone(), |it| it.join(&values)))
                    }
                    None => is_known = false,
                }
            }
        }
        if let Some(value) = viewed {
            return self.retyped(context, value, ty, is_pointer);
        }
        let value = match hull.filter(|_| is_known) {
            Some(hull) => self.instance(context, &hull, ty),
            None if access.targets.is_all => {
                self.unknown_contents(context, &Targets::ALL, ty, is_pointer)
            }
            None => self.unknown_contents(context, &referenced, ty, is_pointer),
        };
        let value = self.retyped(context, value, ty, is_pointer);
        if value.as_constant().is_some() {
            return value;
        }
        let cached =
            access.only.filter(|&object| places.is_one() && context.constant(object).is_none());
        if let Some(object) = cached
            && let Some(mut contents) = self.take_contents(context, object)
        {
            if contents.cells_in(places.extent()).is_empty() {
                Arc::make_mut(&mut contents).set(places.last, value);
            }
            self.memory.insert(object, contents);
        }
        if cached.is_none() || bytes == 1 {
            self.add_view(&pointer, access.offset, region, value);
        }
        value
    }

    /// The value at a single place, extracted from a wider numeric cell that contains the place.
    fn part_of_cell(
        &mut self,
        context: &Context,
        contents: &Contents,
        places: Places,
        ty: IntTy,
    ) -> Option<Value> {
        let extent = Some(places.extent()).filter(|_| places.is_one())?;
        let cell = contents.cells[contents.cells_in(extent.clone())].first()?;
        if cell.value.base != Base::None
            || extent.start < cell.offset
            || cell.offset + cell.value.bytes() < extent.end
        {
            return None;
        }
        let count = Form::constant((8 * (extent.start - cell.offset)).into());
        let form = self.arithmetic(context, BinOp::Shr, cell.value.ty, cell.value.form, count);
        Some(self.converted(context, Value { form, ..cell.value }, ty))
    }

    /// Converts a stored `value` to the type with which it is read. A value that may be a number
    /// becomes a plain number unless it is read as a pointer.
    fn retyped(&mut self, context: &Context, value: Value, ty: IntTy, is_pointer: bool) -> Value {
        let value = self.resolved(context, value);
        if value.base == Base::None && value.ty != ty {
            Value { form: self.simplified(context, value.form, ty), ty, ..value }
        } else if !is_pointer
            && self.flags(&value).contains(Flags::NUMBER)
            && !self.referent(context, &value).pointee.has_objects()
        {
            self.any_number(context, ty)
        } else {
            Value { ty, ..value }
        }
    }

    fn add_view(&mut self, pointer: &Value, offset: Form, region: RegionId, value: Value) {
        if pointer.base != Base::None && !self.flags(pointer).intersects(Flags::NO_OBJECT) {
            let views = Arc::make_mut(&mut self.views);
            if views.len() == MAX_VIEWS {
                // Terminators stay the longest.
                views.remove(
                    views.iter().position(|view| view.value.as_constant() != Some(0)).unwrap_or(0),
                );
            }
            let is_pending = value.bytes() == 1 && value.as_constant().is_none();
            views.push(View { base: pointer.base, offset, region, value, is_pending });
        }
    }

    /// Forgets the views that a write may change. Accesses through different regions are disjoint.
    pub(crate) fn forget_views(
        &mut self,
        context: &Context,
        base: Base,
        access: &Access,
        bytes: i64,
        region: Option<RegionId>,
    ) {
        let survives = |view: &&View| {
            if region.is_some_and(|region| region != view.region) {
                return true;
            }
            if view.base == base && base != Base::None && !access.targets.is_empty() {
                let is_before = |a: &Form, length: i64, b: &Form| {
                    self.constraints.is_at_most(&a.shifted(length.into()), b)
                };
                return is_before(&view.offset, view.value.bytes(), &access.offset)
                    || is_before(&access.offset, bytes, &view.offset);
            }
            let pointer = Value::pointer(view.base, view.offset, context.word);
            !self.referent(context, &pointer).pointee.targets.intersects(&access.targets)
        };
        let kept = Vec::from_iter(self.views.iter().filter(survives).copied());
        if kept.len() < self.views.len() {
            self.views = kept.into();
        }
    }

    /// Forgets all memory that a write through an unknown pointer may change, except for the views,
    /// which [`State::forget_views`] handles.
    pub(crate) fn forget_objects(&mut self, context: &Context) {
        let views = Arc::clone(&self.views);
        self.clobber(context, Damage::Pointer);
        self.views = views;
    }

    /// Writes a value at a valid pointer.
    pub(crate) fn store(
        &mut self,
        context: &Context,
        pointer: Value,
        value: Value,
        region: Option<RegionId>,
    ) {
        let access = self.access(context, &pointer);
        let Some(places) = access.places(value.bytes()) else { return };
        self.forget_views(context, pointer.base, &access, value.bytes(), region);
        if access.targets.is_all {
            self.forget_objects(context);
        }
        for &object in access.targets.objects() {
            let Some(mut contents) = self.take_contents(context, object) else {
                context.note_use(object, 0..0, false);
                continue;
            };
            self.note_use(context, object, &contents, places, true);
            self.write(context, object, Arc::make_mut(&mut contents), &access, places, value);
            if access.only.is_some()
                && (!places.is_one() || context.declared(object).is_none())
                && value.bytes() == 1
                && value.as_constant() == Some(0)
                && self
                    .constraints
                    .is_at_most(&self.referent(context, &pointer).size, &access.offset.shifted(1))
            {
                context.note_use(object, 0..END, true);
                Arc::make_mut(&mut contents).ends_with_zero = context.checks_accesses;
            }
            // The write may have made a segment.
            self.note_use(context, object, &contents, places, true);
            self.memory.insert(object, contents);
        }
        if let Some(region) = region
            && (access.only.is_none()
                || !places.is_one()
                || value.bytes() == 1 && value.as_constant().is_none())
        {
            self.add_view(&pointer, access.offset, region, value);
        }
    }

    fn write(
        &mut self,
        context: &Context,
        object: Object,
        contents: &mut Contents,
        access: &Access,
        places: Places,
        value: Value,
    ) {
        let (is_strong, is_zero) = (access.only.is_some(), value.as_constant() == Some(0));
        if value.base != Base::None {
            let targets = self.referent(context, &value).pointee.targets;
            if !targets.is_subset(&contents.referenced) {
                contents.referenced = contents.referenced.union(&context.whole_sites(&targets));
            }
        }
        let is_exact = is_strong && places.is_one();
        let has_segment = contents
            .segments
            .iter()
            .any(|it| it.grid.has(places.grid.start) && places.is_aligned_with(it.grid));
        let may_straddle = places.grid.bytes > places.grid.stride;
        let before = if is_exact || may_straddle || context.is_coarse() {
            None
        } else {
            self.read_hull(context, contents, places, None)
        };
        if !is_zero {
            self.forget_terminator(
                context,
                contents,
                &access.offset,
                &Form::constant(value.bytes().into()),
            );
            contents.forget_zeros(places);
        } else if is_strong && !is_exact && value.bytes() == 1 && contents.terminator.is_none() {
            contents.terminator = Some(access.offset);
        }
        if !contents.segments.is_empty() || before.is_some() {
            let hull = self.hull(context, &value);
            self.update_segments(context, contents, access, places, Some(&hull));
            if let Some(before) = before {
                let values = before.join(&hull);
                self.add_segment(context, contents, places, values);
            }
        }
        if is_exact {
            contents.set(places.last, value);
            return;
        }
        contents.forget_cells(places);
        if is_strong && !has_segment && !may_straddle {
            context.note_grid(object, places.grid);
        }
    }

    /// Adds the fact that all places have values in a hull, unless it says nothing or nothing new.
    pub(crate) fn add_segment(
        &self,
        context: &Context,
        contents: &mut Contents,
        places: Places,
        values: Hull,
    ) {
        let (grid, end) =
            (places.grid, Form::constant((places.last + places.grid.stride).min(END).into()));
        let is_implied = |segment: &Segment| {
            segment.grid.has(grid.start)
                && places.is_aligned_with(segment.grid)
                && (places.is_one() || grid.stride % segment.grid.stride == 0)
                && self.constraints.interval(&segment.end).low > places.last.into()
                && (!places.is_one() || segment.grid == grid)
        };
        if !context.is_coarse()
            && !is_trivial(&values, grid)
            && !contents.segments.iter().any(is_implied)
        {
            contents.segments.retain(|segment| segment.grid != grid);
            contents.segments.push(Segment { grid, end, values: Some(values) });
        }
    }

    pub(crate) fn forget_terminator(
        &self,
        context: &Context,
        contents: &mut Contents,
        offset: &Form,
        bytes: &Form,
    ) {
        contents.ends_with_zero = false;
        if let Some(terminator) = contents.terminator {
            offset.minus(&terminator).iter().for_each(|it| context.note_comparison(it));
            let is_before = offset
                .plus(1, bytes)
                .is_some_and(|end| self.constraints.is_at_most(&end, &terminator));
            if !is_before && !self.constraints.is_at_most(&terminator.shifted(1), offset) {
                contents.terminator = None;
            }
        }
    }

    /// Updates the segments of `contents` for a write to one of `places`. `values` covers what is
    /// written; `None` stands for arbitrary bytes.
    pub(crate) fn update_segments(
        &self,
        context: &Context,
        contents: &mut Contents,
        access: &Access,
        places: Places,
        values: Option<&Hull>,
    ) {
        let (constraints, offset) = (&self.constraints, &access.offset);
        contents.segments.retain_mut(|segment| {
            let Segment { grid, end, .. } = *segment;
            if places.misses(grid) {
                return true;
            }
            let values =
                values.filter(|_| places.grid.bytes <= MAX_BYTES && places.is_aligned_with(grid));
            let Some(values) = values else {
                // The elements that end before the write are unchanged.
                let untouched = offset.shifted((1 - grid.bytes).into());
                if constraints.is_at_most(&end.shifted((grid.bytes - 1).into()), offset)
                    || constraints.is_at_most(&end, offset) && is_on_grid(&end, grid)
                {
                    return true;
                }
                let least =
                    constraints.bounds(&end).low.min(access.range.low + 1 - i128::from(grid.bytes));
                segment.end = if constraints.is_at_most(&untouched, &end) {
                    untouched
                } else {
                    Form::constant(least.max(grid.start.into()))
                };
                return true;
            };
            if access.only.is_some() {
                offset.minus(&end).iter().for_each(|it| context.note_comparison(it));
            }
            let is_inside = constraints.is_at_most(&offset.shifted(1), &end);
            let extends = !is_inside
                && access.only.is_some()
                && is_on_grid(offset, grid)
                && constraints.is_at_most(offset, &end)
                && (places.grid.start >= grid.start || constraints.is_at_most(&end, offset));
            // A neighbour of an array that is all covered is not part of it.
            let is_neighbour = places.is_one()
                && end.as_constant().is_some()
                && !context.has_grid(access.only, grid);
            if extends && !is_neighbour {
                segment.end = offset.shifted(grid.stride.into());
            } else if constraints.is_at_most(&end, offset) {
                return true;
            }
            let is_replaced = access.only.is_some()
                && places.is_one()
                && places.last == grid.start
                && constraints
                    .is_at_most(&segment.end, &Form::constant((grid.start + grid.stride).into()));
            let old = segment.values.as_ref().filter(|_| !is_replaced);
            let joined = old.map_or_else(|| values.clone(), |old| old.join(values));
            let is_useful = !is_trivial(&joined, grid);
            segment.values = Some(joined);
            is_useful
        });
    }
}

/// Whether `form` always equals `grid.start` modulo `grid.stride`.
pub(crate) fn is_on_grid(form: &Form, grid: Grid) -> bool {
    form.shifted((-grid.start).into()).divided(grid.stride.into()).is_some()
}

/// Whether `values` allows every number that an element of `grid` can hold, and so gives no
/// information.
pub(crate) fn is_trivial(values: &Hull, grid: Grid) -> bool {
    values.pointer.is_none()
        && values.stride == 1
        && values.range.high.saturating_sub(values.range.low) >= (1 << (8 * grid.bytes)) - 1
}
