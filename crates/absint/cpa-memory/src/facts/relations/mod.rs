// SPDX-License-Identifier: Apache-2.0
//! The use of relations between fields in a state.
//!
//! An access to a field *unpacks* the fields that are related to it: it loads them into cells, and assumes
//! the relations between those that are clean. The commit of a cell checks its relations against the other
//! cells (Barnett, DeLine, Fähndrich, Leino and Schulte, 2004). A commit also guesses new relations.

mod cursors;
mod membership;

use mem_invariants::{Heap, RelationId};
use mem_numbers::{Form, HUGE, Infeasible};
use mem_values::{
    Bound, Bounds, Compared, FieldId, Flags, Layers, MAX_EXCESS, Place, Quantity, Template, Values,
};
use serde::{Deserialize, Serialize};
use smallvec::SmallVec;

use crate::cells::Block;
use crate::cells::{Location, Places};
use crate::facts::{Fact, Outcome};
use crate::fields::MAX_GUESSED_PLACES;
use crate::state::{Cell, ObjectIndex, Pending, State, Value};

/// The relations themselves are unknowns of the heap.
#[derive(Clone, PartialEq, Default, Debug, Serialize, Deserialize)]
pub(crate) struct Relations;

/// The maximum number of related fields that one access loads into cells.
const MAX_UNPACKED: usize = 6;
/// The flags which indicate that a field may hold a number for which no relation has been checked.
const ARBITRARY: Flags = Flags::UNDEFINED.union(Flags::WILD);

/// A relation that holds between a location and another one, whatever the class of their object is.
struct Link {
    /// The side of the accessed location in the relation: 0 for the lesser field, 1 for the
    /// greater.
    side: usize,
    other: Location,
    template: Template,
    bounds: Bounds,
    /// The lesser and the greater field, for each place of the location.
    fields: SmallVec<[FieldId; 2], 2>,
}

/// Whether `field` counts elements for which a related pointer has room.
fn is_capacity(heap: &Heap, field: FieldId) -> bool {
    heap.relations_of(field).iter().any(|&id| {
        let relation = heap.relation(id);
        relation.fields[0] == field && relation.template.element().is_some()
    })
}

impl State {
    fn quantity(&mut self, template: Template, side: usize, value: Value) -> Quantity {
        let value = self.resolved(value);
        if side == 0 || template.element().is_none() {
            let number =
                value.object.is_none().then(|| self.exact(value.form, template.types[side]));
            let may_be_positive = number.is_some_and(|it| self.numbers.interval(&it).high > 0);
            return Quantity { form: number, may_be_null: false, may_be_positive };
        }
        let object = value.object.map(|object| self.object(object));
        let object = object.filter(|object| !object.targets.is_empty());
        let room = |room: Form| room.minus(&value.form).unwrap_or(Form::constant(-HUGE));
        Quantity {
            form: object.map(|object| room(object.room)),
            may_be_null: self.pointer_flags(&value).intersects(Flags::ZERO | Flags::WILD),
            may_be_positive: false,
        }
    }

    /// The quantity that a stored `value` contributes on `side` when a relation is checked. A
    /// pointer in place of a number counts as 0 if it may be null, since a later test may find it
    /// to be null.
    fn stored_quantity(&mut self, template: Template, side: usize, value: Value) -> Quantity {
        let is_number = side == 0 || template.element().is_none();
        let may_be_null =
            value.object.is_some() && self.pointer_flags(&value).intersects(Flags::NO_OBJECT);
        let value = if is_number && may_be_null { Value::constant(0, value.ty) } else { value };
        self.quantity(template, side, value)
    }

    /// The location of the related field at `other`, given that `location` lies in the field at
    /// `own`.
    fn partner(
        &mut self,
        heap: &mut Heap,
        location: Location,
        own: Place,
        other: Place,
    ) -> Location {
        if own.class == other.class {
            let offset = location.offset.shifted((other.first - own.first).into());
            return Location { offset, bytes: other.bytes, ..location };
        }
        let object = self.declared(heap, other.class);
        Location { object, offset: Form::constant(other.first.into()), bytes: other.bytes }
    }

    /// Whether a cell is related to a pointer, and the state satisfies all its relations.
    fn is_consistent(&mut self, heap: &mut Heap, cell: &Cell) -> bool {
        let links = self.links(heap, cell.location());
        links.iter().any(|link| link.template.kind != Compared::Numbers)
            && links.iter().all(|link| {
                let Some(other) = self.cell_at(link.other) else { return false };
                let mut values = [cell.value, self.cells[other].value];
                values.rotate_left(link.side);
                if link.template.kind == Compared::Cursors {
                    // Otherwise they are being moved to another object.
                    return self.resolved(values[0]).object == self.resolved(values[1]).object;
                }
                let quantities =
                    [0, 1].map(|side| self.quantity(link.template, side, values[side]));
                let excess = Bounds::between(&self.numbers, link.template, quantities).excess;
                match link.bounds.excess {
                    Bound::Vacuous => excess <= Bound::AtMost(0),
                    known => excess <= known,
                }
            })
    }

    /// The relations that hold between `location` and another location, whichever class its object
    /// belongs to.
    fn links(&mut self, heap: &mut Heap, location: Location) -> Vec<Link> {
        let object = self.object(location.object);
        if !self.may_have_relations(heap, location.object)
            || object.flags.intersects(Flags::NO_OBJECT)
            || object.is_conditional
        {
            return Vec::new();
        }
        let places = self.places(heap, location.object, &location.offset, location.bytes);
        if !places.iter().all(|place| place.is_scalar()) {
            return Vec::new();
        }
        if places.len() > 1 {
            heap.share_relations(&places);
        }
        let mut common: Option<Vec<Link>> = None;
        for place in places {
            let Some(field) = heap.known_field(place) else { return Vec::new() };
            let mut own = Vec::new();
            for id in heap.relations_of(field) {
                let relation = heap.relation(id);
                let side = relation.side_of(field);
                let other = heap.field(relation.fields[1 - side]).place;
                heap.hull(field);
                // A smaller object of the class may lack the other field.
                let partner = self.partner(heap, location, place, other);
                let has_partner = heap.size(other.class).low >= other.end().into()
                    || self.least_room(partner.object, &partner.offset) >= other.bytes.into();
                if !has_partner {
                    continue;
                }
                own.push(Link {
                    side,
                    other: partner,
                    template: relation.template,
                    bounds: relation.bounds,
                    fields: SmallVec::from([relation.fields]),
                });
            }
            if let Some(common) = &common {
                own.retain_mut(|link| {
                    let is_same = |it: &&Link| {
                        (it.side, it.other, it.template) == (link.side, link.other, link.template)
                    };
                    let Some(known) = common.iter().find(is_same) else { return false };
                    link.bounds = link.bounds.join(known.bounds);
                    link.fields.extend(&known.fields);
                    true
                });
            }
            common = Some(own);
        }
        common.unwrap_or_default()
    }

    /// Loads the fields that are related to the valid location `first` into cells, transitively,
    /// and assumes the relations between the clean ones, such as `length <= capacity`.
    fn unpack(&mut self, heap: &mut Heap, first: Location) -> Result<(), Infeasible> {
        let (mut locations, mut done) = (SmallVec::<Location, 4>::from_iter([first]), 0);
        while let Some(&location) = locations.get(done) {
            done += 1;
            for link in self.links(heap, location) {
                if locations[..done].contains(&link.other) {
                    continue;
                }
                let mut both = [location, link.other];
                both.rotate_left(link.side);
                self.assume_link(heap, &link, both)?;
                if locations.len() < MAX_UNPACKED && !locations.contains(&link.other) {
                    locations.push(link.other);
                }
            }
        }
        Ok(())
    }

    /// The current flags of the fields on `side` of `link` (0 for the lesser, 1 for the greater),
    /// considering the pending contents of the object of `location`.
    fn flags_of_side(
        &self,
        heap: &mut Heap,
        link: &Link,
        side: usize,
        location: Location,
    ) -> Flags {
        let of_fields: Flags =
            link.fields.iter().map(|pair| self.flags_of(heap, pair[side])).collect();
        match self.object(location.object).pending {
            Some(pending) if pending.has_spilled => pending.flags | of_fields,
            Some(pending) => pending.flags,
            None => of_fields,
        }
    }

    fn assume_link(
        &mut self,
        heap: &mut Heap,
        link: &Link,
        locations: [Location; 2],
    ) -> Result<(), Infeasible> {
        let Link { template, bounds, .. } = *link;
        let unchecked = |side| if template.is_pointer(side) { Flags::WILD } else { ARBITRARY };
        let (mut is_checked, mut is_new) = (true, [false; 2]);
        for (side, location) in locations.into_iter().enumerate() {
            is_checked &= self.object(location.object).pending.is_none();
            if self.cell_at(location).is_none()
                && !self.flags_of_side(heap, link, side, location).intersects(unchecked(side))
            {
                let cell =
                    self.fetch(heap, location, template.types[side], template.is_pointer(side))?;
                self.add_cell(heap, cell);
                is_new[side] = true;
            }
        }
        // A fetch commits the stores that overlap a field, so only now do the flags show a partial write.
        let flags = [0, 1].map(|side| self.flags_of_side(heap, link, side, locations[side]));
        is_checked &= (0..2).all(|side| !flags[side].intersects(unchecked(side)));
        if template.kind == Compared::Cursors {
            let is_checked = is_checked && !(flags[0] | flags[1]).contains(Flags::UNDEFINED);
            return if is_checked {
                self.assume_cursors(heap, bounds, locations, is_new)
            } else {
                Ok(())
            };
        }
        let clean = |location| Some(self.cells[self.cell_at(location)?]).filter(|it| !it.is_dirty);
        let (true, [Some(lesser), Some(greater)]) = (is_checked, locations.map(clean)) else {
            return Ok(());
        };
        let Some(number) = self.quantity(template, 0, lesser.value).form else { return Ok(()) };
        let pointer = self.resolved(greater.value);
        if template.element().is_some() && !flags[1].contains(Flags::UNDEFINED) {
            if self.pointer_flags(&pointer).intersects(ARBITRARY) {
                return Ok(());
            }
            match (bounds.if_null, pointer.as_constant()) {
                (Bound::Vacuous, Some(0)) => return Err(Infeasible),
                (Bound::AtMost(most), Some(0)) => {
                    return self.numbers.assume(&number.shifted(-most));
                }
                (Bound::Vacuous, None) => self.assume_not_null(pointer)?,
                (Bound::AtMost(most), None)
                    if self.numbers.entails(&number.negated().shifted(most + 1)) =>
                {
                    self.assume_not_null(pointer)?;
                }
                _ => {}
            }
        }
        let Some(limit) = self.quantity(template, 1, pointer).form else { return Ok(()) };
        let has_quantity =
            pointer.object.is_none() || !self.pointer_flags(&pointer).intersects(Flags::NO_OBJECT);
        if let Some(object) = pointer.object.filter(|_| has_quantity) {
            self.limit_room(heap, object);
        }
        let is_positive =
            template.kind == Compared::Numbers && self.numbers.interval(&limit).low > 0;
        let excess =
            if is_positive { bounds.excess.min(bounds.if_positive) } else { bounds.excess };
        match excess {
            Bound::Vacuous if has_quantity => Err(Infeasible),
            // The room of a pointer without an object must be able to satisfy it.
            Bound::AtMost(most)
                if has_quantity || self.numbers.interval(&limit).high > HUGE / 2 =>
            {
                let excess = template.excess(&number, &limit);
                excess.map_or(Ok(()), |excess| {
                    self.numbers.assume_with_chains(&excess.shifted(-most))
                })
            }
            _ => Ok(()),
        }
    }

    /// The relations of `field` that a write must be checked against. A relation proposed after the
    /// current analysis of the unit began has not been assumed, and is left to the next analysis.
    fn checked_relations(heap: &mut Heap, field: FieldId) -> SmallVec<RelationId, 4> {
        let mut relations = heap.relations_of(field);
        let unit = heap.schedule.current.index();
        let (all, first_new) = (relations.len(), heap.flags[unit].first_new_relation);
        relations.retain(|id| *id < first_new);
        if relations.len() < all {
            heap.schedule.restart(heap.schedule.current);
        }
        relations
    }

    /// What the other field of a relation may hold, if it has no cell.
    fn partner_values(&self, heap: &mut Heap, place: Place, pending: Option<Pending>) -> Values {
        let mut values = self.values_at(heap, place).0;
        values.flags |= pending.map_or(Flags::empty(), |pending| pending.flags);
        values
    }

    /// A quick test that two cells must pass to have a [likely template](Self::likely_template).
    fn may_be_related(&self, one: &Cell, other: &Cell) -> bool {
        let is_declared = |cell: &Cell| self.object(cell.object).declared.is_some();
        let is_count = |cell: &Cell| cell.value.form.as_constant().is_none();
        let have_fitting_values = match (one.value.object, other.value.object) {
            (None, None) => is_count(one) || is_count(other),
            _ if !one.is_dirty || !other.is_dirty => false,
            (None, Some(_)) => is_count(one),
            (Some(_), None) => is_count(other),
            (Some(first), Some(second)) => first == second,
        };
        have_fitting_values
            && (one.object == other.object || is_declared(one) && is_declared(other))
    }

    /// Guesses a relation between two cells: two pointers that look like cursors, a number that was
    /// written together with a pointer and depends on the pointer's room, or a number that is
    /// bounded by such a capacity, which lies at `place`.
    fn likely_template(
        &self,
        heap: &Heap,
        [lesser, greater]: [Cell; 2],
        place: Place,
    ) -> Option<Template> {
        let (number, types) = (lesser.value.form, [lesser.value.ty, greater.value.ty]);
        if self.is_likely_cursor([lesser, greater]) {
            return Some(Template { types, kind: Compared::Cursors });
        }
        if lesser.value.object.is_some() || number.as_constant().is_some() || types[0].bits < 16 {
            return None;
        }
        let (template, limit) = match greater.value.object {
            Some(object) if lesser.is_dirty && greater.is_dirty => {
                // A cursor advances while a count of the rest goes down.
                if let (Some(step @ 1..), ..0) = (greater.value.form.as_constant(), number.constant)
                    && self.object(object).provenance.field.is_some()
                    && lesser.object == greater.object
                    && step % number.constant == 0
                {
                    return Some(Template {
                        types,
                        kind: Compared::Capacity(step / -number.constant),
                    });
                }
                let room = self.object(object).room.minus(&greater.value.form)?;
                let unit = greater.value.form.content().max(room.content());
                let known = heap.known_field(place).map(|field| heap.relations_of(field));
                let known = known.and_then(|ids| heap.relation(*ids.first()?).template.element());
                let element = known.unwrap_or((unit / number.content()).max(1));
                (Template { types, kind: Compared::Capacity(element) }, room)
            }
            None => {
                heap.known_field(place).filter(|&field| is_capacity(heap, field))?;
                (Template { types, kind: Compared::Numbers }, greater.value.form)
            }
            Some(_) => return None,
        };
        let apart = self.numbers.interval(&number).high * template.element().unwrap_or(1)
            - self.numbers.interval(&limit).low;
        let excess = self.numbers.greatest(&template.excess(&number, &limit)?);
        (excess < apart && (-MAX_EXCESS..=1).contains(&excess)).then_some(template)
    }
}

impl Relations {
    /// An access to `block` may leave its object. Guesses from a use such as
    /// `if (i < list->count) list->items[i]` that `items` is counted by `count`.
    pub(crate) fn on_excess(state: &mut State, heap: &mut Heap, block: Block) {
        let element = block.offset.content();
        if element == 0
            || !heap.has_fields()
            || !heap.layers.contains(Layers::RELATIONS)
            || heap.tracks_shapes()
            || state.object(block.object).room.as_constant().is_some()
        {
            return;
        }
        let holder = state
            .cells
            .iter()
            .rfind(|it| it.value.object == Some(block.object) && it.value.form == Form::ZERO);
        let (Some(pointer), Some(end)) = (holder, block.end()) else { return };
        for count in
            state.cells.iter().filter(|it| it.object == pointer.object && it.value.object.is_none())
        {
            let field = |cell: &Cell| {
                heap.known_field(state.only_place(heap, cell.location())?)
                    .filter(|&it| heap.field(it).place.is_scalar())
            };
            if count.value.form.as_symbol().is_some_and(|it| state.numbers.is_related(it))
                && count
                    .value
                    .form
                    .times(element)
                    .is_some_and(|bytes| state.numbers.is_at_most(&end, &bytes))
                && let [Some(lesser), Some(greater)] = [count, pointer].map(field)
                && !heap.field(lesser).place.overlaps(heap.field(greater).place)
            {
                heap.propose(
                    [lesser, greater],
                    Template {
                        types: [count.value.ty, pointer.value.ty],
                        kind: Compared::Capacity(element),
                    },
                );
            }
        }
    }

    /// Guesses from a test such as `ring->next == ring->size`, whose operands have a `difference`, that
    /// a member stays below a capacity of the same object.
    pub(crate) fn before_disequality(state: &State, heap: &mut Heap, difference: &Form) {
        let &[(one, _), (other, _)] = difference.terms() else { return };
        if !heap.has_fields() || heap.is_coarse() || heap.tracks_shapes() {
            return;
        }
        let cell_of = |symbol| {
            let has_it = |cell: &&Cell| {
                cell.value.object.is_none() && cell.value.form.as_term() == Some((symbol, 1))
            };
            state.cells.iter().rfind(has_it)
        };
        let (Some(one), Some(other)) = (cell_of(one), cell_of(other)) else { return };
        for cells in [[one, other], [other, one]] {
            let field = |cell: &Cell| heap.known_field(state.only_place(heap, cell.location())?);
            if let [Some(count), Some(limit)] = cells.map(field)
                && one.object == other.object
                && !heap.field(count).place.overlaps(heap.field(limit).place)
                && [count, limit].iter().all(|&it| heap.field(it).place.is_scalar())
                && is_capacity(heap, limit)
            {
                let types = cells.map(|cell| cell.value.ty);
                heap.propose([count, limit], Template { types, kind: Compared::Numbers });
            }
        }
    }

    /// Unpacks the fields that are related to the valid `location`, before its load or store.
    pub(crate) fn before_access(
        state: &mut State,
        heap: &mut Heap,
        location: Location,
        is_store: bool,
    ) -> Outcome {
        let Location { object, offset, bytes } = location;
        if !state.may_have_relations(heap, object)
            || !is_store && state.object(object).pending.is_some()
        {
            return Ok(());
        }
        if !is_store {
            state
                .places(heap, object, &offset, bytes)
                .into_iter()
                .for_each(|it| heap.note_name(it));
        }
        state.unpack(heap, location)
    }

    /// Weakens the relations of `field` so that they hold for the committed value of `cell`. Dirty
    /// cells of the related fields are committed too.
    pub(crate) fn on_field_commit(state: &mut State, heap: &mut Heap, field: FieldId, cell: &Cell) {
        for id in State::checked_relations(heap, field) {
            let relation = heap.relation(id);
            let (side, template) = (relation.side_of(field), relation.template);
            let [own, other] = [side, 1 - side].map(|side| heap.field(relation.fields[side]).place);
            let location = state.partner(heap, cell.location(), own, other);
            let (partner, pending) =
                (state.cell_at(location), state.object(location.object).pending);
            let bounds = match (template.kind, partner.map(|at| state.cells[at].value)) {
                (Compared::Cursors, Some(value)) => {
                    let mut pointers = [cell.value, value];
                    pointers.rotate_left(side);
                    state.bounds_of_cursors(heap, pointers)
                }
                (Compared::Cursors, None) => {
                    let own = state.abstracted(heap, &cell.value);
                    Bounds::of_cursors([&own, &state.partner_values(heap, other, pending)])
                }
                (_, value) => {
                    let mut quantities = [state.stored_quantity(template, side, cell.value); 2];
                    quantities[1 - side] = match value {
                        Some(value) => state.stored_quantity(template, 1 - side, value),
                        None => Quantity::of(
                            template,
                            1 - side,
                            &state.partner_values(heap, other, pending),
                        ),
                    };
                    Bounds::between(&state.numbers, template, quantities)
                }
            };
            heap.weaken(id, bounds);
            if let Some(at) = partner.filter(|&at| state.cells[at].is_dirty) {
                state.commit(heap, at);
            }
        }
    }

    /// Weakens the relations of `field` so that they still hold after it receives `values`, in an
    /// object with the given `pending` contents. The fields for which `is_alike` holds receive the
    /// same values at the same time.
    pub(crate) fn on_field_write(
        state: &mut State,
        heap: &mut Heap,
        field: FieldId,
        values: &Values,
        pending: Option<Pending>,
        is_alike: &dyn Fn(FieldId) -> bool,
    ) {
        for id in State::checked_relations(heap, field) {
            let relation = heap.relation(id);
            let side = relation.side_of(field);
            let other = relation.fields[1 - side];
            let mut both = [*values; 2];
            if !is_alike(other) {
                both[1 - side] = state.partner_values(heap, heap.field(other).place, pending);
            }
            heap.weaken(id, Bounds::of_values(relation.template, &both[0], &both[1]));
        }
    }
}

impl Fact for Relations {
    /// If `pointer` may be null and is still in its field, assumes the relations of that field again. A
    /// test since its load may have shown that the count of its elements is positive.
    fn before_check(state: &mut State, heap: &mut Heap, pointer: ObjectIndex) -> Outcome {
        if state.object(pointer).flags != Flags::ZERO
            || heap.is_coarse()
            || heap.threads.are_analysed
        {
            return Ok(());
        }
        let holds_it = |cell: &&Cell| {
            cell.value.object == Some(pointer)
                && !cell.is_dirty
                && state.is_live(cell.object)
                && state.object(cell.object).pending.is_none()
        };
        let holder = state.cells.iter().find(holds_it).map(Cell::location);
        holder.map_or(Ok(()), |location| state.unpack(heap, location))
    }

    /// A join would lose that a number is small wherever the related pointer is null.
    fn commits_before_join(state: &mut State, heap: &mut Heap, cell: &Cell) -> bool {
        state.is_consistent(heap, cell)
    }

    /// Proposes the relations that seem to hold between a cell that is being committed and other cells.
    fn before_commit(state: &mut State, heap: &mut Heap, cell: &Cell, places: &Places, _: &Values) {
        if !heap.layers.contains(Layers::RELATIONS)
            || heap.tracks_shapes()
            || places.len() > MAX_GUESSED_PLACES
            || !places.iter().all(|place| place.is_scalar())
        {
            return;
        }
        for at in 0..state.cells.len() {
            if !state.may_be_related(cell, &state.cells[at]) {
                continue;
            }
            let other = state.cells[at];
            let Some(offset) = other.offset.as_constant() else { continue };
            let classes = [cell.object, other.object].map(|object| state.object(object).declared);
            let distance = cell.offset.as_constant().map(|own| offset - own);
            let place_of_other = |own: Place| match (classes, distance) {
                (_, Some(distance)) if cell.object == other.object => {
                    let first = own.first.checked_add(distance.try_into().ok()?)?;
                    Some(Place::scalar(own.class, first, other.value.bytes()))
                }
                ([Some(_), Some(class)], _) => {
                    Some(Place::scalar(class, offset.try_into().ok()?, other.value.bytes()))
                }
                _ => None,
            };
            let is_valid = |own: Place, place: &Place| {
                place.first >= 0 && !place.overlaps(own) && !heap.class(place.class).is_fixed
            };
            let pair =
                |&own: &Place| Some([own, place_of_other(own).filter(|it| is_valid(own, it))?]);
            let pairs = SmallVec::<[Place; 2], 2>::from_iter(places.iter().filter_map(pair));
            let Some(first) = pairs.first() else { continue };
            for side in 0..2 {
                let (mut cells, greater) = ([*cell, other], first[1 - side]);
                cells.rotate_left(side);
                let Some(template) = state.likely_template(heap, cells, greater) else { continue };
                for mut pair in pairs.iter().copied() {
                    pair.rotate_left(side);
                    let fields = pair.map(|place| heap.field_at(place));
                    heap.propose(fields, template);
                }
            }
        }
    }
}
