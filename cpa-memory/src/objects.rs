// SPDX-License-Identifier: Apache-2.0
//! Operations on whole objects: their lifetimes, copies and fills.

use std::sync::Arc;

use cfa::{IntTy, VarId};
use numeric::Interval;

use crate::contents::{Cell, Contents, END, Grid, Places, Segment, Zeros, clamped};
use crate::context::{Context, Kind, Site};
use crate::form::Form;
use crate::memory::{Access, is_on_grid};
use crate::state::{State, View};
use crate::value::{Base, Flags, Hull, Object, Pointee, Targets, Value};

/// The maximum size in bytes of a range at a variable offset that is written member by member.
const MAX_PIECEWISE: i64 = 256;

impl State {
    /// The contents of a new object, with empty segments for the grids that earlier passes have seen.
    fn new_contents(
        &self,
        context: &Context,
        object: Object,
        referenced: Targets,
    ) -> Arc<Contents> {
        context.note_use(object, 0..END, true);
        let hints = context.hints.borrow();
        let empty =
            |&grid: &Grid| Segment { grid, end: Form::constant(grid.start.into()), values: None };
        let segments = hints
            .grids
            .get(&object)
            .filter(|_| !context.is_coarse())
            .into_iter()
            .flatten()
            .map(empty)
            .collect();
        Arc::new(Contents { segments, ..Contents::arbitrary(referenced) })
    }

    /// Starts a lifetime of a declared object.
    pub(crate) fn declare(&mut self, context: &Context, object: Object) {
        self.memory.insert(object, self.new_contents(context, object, Targets::default()));
        self.forget_views_of(context, &Targets::from_iter([object]));
    }

    pub(crate) fn forget_views_of(&mut self, context: &Context, targets: &Targets) {
        if !self.views.is_empty() && !targets.is_empty() {
            let access = Access {
                targets: targets.clone(),
                offset: Form::ZERO,
                range: Interval::TOP,
                only: None,
            };
            self.forget_views(context, Base::None, &access, 0, None);
        }
    }

    /// Allocates `size` bytes as `recent`, the abstract object for the latest allocation of a site,
    /// and returns a pointer to it. The previous allocation joins the site's older objects.
    /// `referenced` has the objects whose addresses the new bytes may hold.
    pub(crate) fn allocate(
        &mut self,
        context: &Context,
        recent: Object,
        size: Form,
        referenced: Targets,
    ) -> Value {
        let older = recent.older();
        context.note_use(older, 0..END, true);
        if self.is_open {
            self.memory.remove(older);
        } else if context.is_coarse() {
            let both = [recent, older].into_iter().filter_map(|object| self.memory.get(object));
            let referenced =
                both.fold(Targets::default(), |all, contents| all.union(&contents.referenced));
            self.memory.insert(
                older,
                Arc::new(Contents { is_many: true, ..Contents::arbitrary(referenced) }),
            );
        } else if let Some(previous) = self.memory.get(recent).cloned() {
            let contents = match self.memory.get(older).cloned() {
                Some(others) => Arc::new(self.folded(context, &previous, &others)),
                None => previous,
            };
            self.memory.insert(older, contents);
        }
        let aged = Targets::from_iter([recent]);
        self.update_pointees(context, &aged, |pointee| {
            let rename = |&object: &Object| if object == recent { older } else { object };
            if !pointee.targets.is_all {
                pointee.targets = pointee.targets.objects().iter().map(rename).collect();
            }
        });
        self.effects.aged = self.effects.aged.union(&aged);
        self.memory.insert(recent, self.new_contents(context, recent, referenced));
        let is_read_only = context.kind(recent) == Kind::ReadOnly;
        let flags = if is_read_only { Flags::CONSTANT } else { Flags::empty() };
        let base = self.new_base(context, Pointee { targets: aged, flags }, size);
        Value::pointer(base, Form::ZERO, context.word)
    }

    /// Merges the contents `a` and `b` into those of an abstract object that stands for both. Keeps
    /// only the facts without symbols that hold for each.
    pub(crate) fn folded(&self, context: &Context, a: &Contents, b: &Contents) -> Contents {
        let referenced = a.referenced.union(&b.referenced);
        let mut result =
            Contents { zeros: a.common_zeros(b), is_many: true, ..Contents::arbitrary(referenced) };
        result.ends_with_zero = a.ends_with_zero && b.ends_with_zero;
        for places in [a, b].into_iter().flat_map(|contents| self.described_places(contents)) {
            if !result.segments.iter().any(|segment| segment.grid == places.grid)
                && let [Some(ours), Some(theirs)] =
                    [a, b].map(|it| self.read_hull(context, it, places, None))
            {
                self.add_segment(context, &mut result, places, ours.join(&theirs));
            }
        }
        result
    }

    /// The places that each cell and segment certainly describes.
    fn described_places(&self, contents: &Contents) -> Vec<Places> {
        let cells = contents.cells.iter().map(|cell| Places::one(cell.offset, cell.value.bytes()));
        let segments = contents.segments.iter().filter_map(|&Segment { grid, ref end, .. }| {
            let last = grid.next(clamped(self.constraints.bounds(end).low)) - grid.stride;
            (last >= grid.start).then_some(Places { grid, last })
        });
        segments.chain(cells).collect()
    }

    /// Applies `update` to the pointee of every pointer in the state that may point into one of
    /// `targets`.
    pub(crate) fn update_pointees(
        &mut self,
        context: &Context,
        targets: &Targets,
        update: impl Fn(&mut Pointee),
    ) {
        let is_affected = |pointee: &Pointee| pointee.targets.intersects(targets);
        if self.referents.iter().any(|entry| is_affected(&entry.1.pointee)) {
            let pointees =
                self.referents.entries_mut().iter_mut().map(|entry| &mut entry.1.pointee);
            pointees.filter(|pointee| is_affected(pointee)).for_each(&update);
        }
        let holds = |segment: &Segment| {
            segment
                .values
                .as_ref()
                .and_then(|it| it.pointer.as_ref())
                .is_some_and(|it| is_affected(&it.pointee))
        };
        for at in 0..self.memory.0.len() {
            if self.memory.0[at].1.segments.iter().any(holds) {
                let segments = &mut Arc::make_mut(&mut self.memory.entries_mut()[at].1).segments;
                let pointers =
                    segments.iter_mut().filter_map(|it| it.values.as_mut()?.pointer.as_mut());
                pointers
                    .filter(|it| is_affected(&it.pointee))
                    .for_each(|it| update(&mut it.pointee));
            }
        }
        context.charge(self.referents.0.len() / 8);
    }

    /// Notes that any allocated object among `targets` may have been freed or left its scope.
    pub(crate) fn end_lifetimes(&mut self, context: &Context, targets: &Targets, how: Flags) {
        if targets.is_empty() {
            return;
        }
        self.update_pointees(context, targets, |pointee| {
            let possible = |&object: &Object| match context.kind(object) {
                Kind::Declared => Flags::empty(),
                Kind::Stack => Flags::OUT_OF_SCOPE,
                Kind::Heap | Kind::Stream | Kind::Library | Kind::ReadOnly => Flags::FREED,
            };
            let affected =
                pointee.targets.objects().iter().filter(|&&object| targets.contains(object));
            pointee.flags |=
                if pointee.targets.is_all { how } else { how & affected.map(possible).collect() };
        });
        if how.contains(Flags::FREED) {
            self.effects.freed = self.effects.freed.union(targets);
        }
        if how.contains(Flags::OUT_OF_SCOPE) {
            self.effects.out_of_scope = self.effects.out_of_scope.union(targets);
        }
    }

    /// Exposes the objects whose addresses the object of a pointer may hold, as reading its bytes does.
    pub(crate) fn expose_contents(&mut self, context: &Context, pointer: &Value) {
        let targets = self.access(context, pointer).targets;
        if targets.is_all {
            return self.expose(context, &Targets::ALL);
        }
        for &object in targets.objects() {
            if context.kind(object) == Kind::Stream {
                continue;
            }
            // A summary depends on the addresses in an object as soon as it reads one byte of it.
            let read = if context.constant(object).is_some() { 0..0 } else { 0..1 };
            context.note_use(object, read, false);
            if let Some(contents) = self.contents(context, object) {
                self.expose(context, &contents.referenced);
            }
        }
    }

    /// Ends the lifetime of the allocated object that `pointer` points to, if any. `how` is
    /// `OUT_OF_SCOPE` for a stack allocation, and `FREED` otherwise.
    pub(crate) fn release(&mut self, context: &Context, pointer: Value, how: Flags) {
        let Access { targets, only, .. } = self.access(context, &pointer);
        let is_on_stack = how == Flags::OUT_OF_SCOPE;
        let is_released = |object| {
            context.declared(object).is_none()
                && (context.kind(object) == Kind::Stack) == is_on_stack
        };
        let targets = targets.filter(is_released);
        self.end_lifetimes(context, &targets, how);
        if let Some(object) =
            only.filter(|&object| targets.contains(object) && context.checks_accesses)
        {
            context.note_use(object, 0..END, true);
            self.forget_views_of(context, &targets);
            self.memory.remove(object);
            self.update_pointees(context, &targets, |pointee| {
                pointee.targets = pointee.targets.filter(|it| it != object)
            });
        } else if let Base::Symbol(base) = pointer.base
            && context.checks_accesses
            && !targets.is_empty()
        {
            let pointee = &mut self.referents.get_mut(base).expect("a base is live").pointee;
            pointee.targets = pointee.targets.filter(|object| !targets.contains(object));
            self.forget_views_of(context, &targets);
        }
    }

    /// Ends the lifetimes of the stack objects that the current call has allocated into the
    /// variable `slot`.
    pub(crate) fn end_slot(&mut self, context: &Context, slot: VarId) {
        let recent =
            |&edge| context.recent(Site { edge, calls: Vec::new(), owner: None }, Kind::Stack);
        let sites = context
            .whole_sites(&context.tables.slots.allocations(slot).iter().map(recent).collect());
        let is_reentrant = context.tables.reentrant_slots.contains(&slot);
        let mut ended = sites.clone();
        match self.frame().get(slot).copied() {
            Some(latest) => {
                let Pointee { targets, flags } = self.referent(context, &latest).pointee;
                // Otherwise the allocation may have been skipped, and its latest object be a caller's.
                if flags.is_empty() && !targets.is_empty() {
                    self.release(context, latest, Flags::OUT_OF_SCOPE);
                }
                if is_reentrant {
                    ended = sites.intersection(&targets);
                }
            }
            None if is_reentrant && !self.is_open => return,
            None => {}
        }
        self.end_lifetimes(context, &ended, Flags::OUT_OF_SCOPE);
    }

    /// Forgets `bytes` bytes at the valid `pointer`, which may afterwards hold the addresses of the
    /// objects `referenced`. With `keeps_zeros`, known zero bytes and the terminator stay.
    pub(crate) fn forget(
        &mut self,
        context: &Context,
        pointer: &Value,
        bytes: &Form,
        referenced: &Targets,
        keeps_zeros: bool,
    ) {
        let (access, most) =
            (self.access(context, pointer), clamped(self.constraints.bounds(bytes).high));
        let Some(mut places) = access.places(most).filter(|_| most > 0) else { return };
        if let Some(end) = access.offset.plus(1, bytes).filter(|_| bytes.as_constant().is_none()) {
            let length = clamped(self.constraints.bounds(&end).high) - places.grid.start;
            places = Places::one(places.grid.start, length.max(1));
        }
        self.forget_views(context, pointer.base, &access, most, None);
        if access.targets.is_all {
            self.forget_objects(context);
        }
        for &object in access.targets.objects() {
            let Some(mut shared) = self.take_contents(context, object) else {
                context.note_use(object, 0..0, false);
                continue;
            };
            self.note_use(context, object, &shared, places, true);
            let contents = Arc::make_mut(&mut shared);
            contents.referenced = contents.referenced.union(referenced);
            contents.forget_cells(places);
            self.update_segments(context, contents, &access, places, None);
            if !keeps_zeros {
                contents.forget_zeros(places);
                self.forget_terminator(context, contents, &access.offset, bytes);
            }
            self.memory.insert(object, shared);
        }
    }

    /// Changes the contents of an object after [`State::forget`] has recorded the use.
    fn edit(&mut self, context: &Context, object: Object, edit: impl FnOnce(&Self, &mut Contents)) {
        if let Some(mut contents) = self.take_contents(context, object) {
            edit(self, Arc::make_mut(&mut contents));
            if !contents.segments.is_empty() || contents.terminator.is_some() {
                context.note_use(object, 0..END, true);
            }
            self.memory.insert(object, contents);
        }
    }

    /// Sets `bytes` bytes at a valid pointer to one value.
    pub(crate) fn fill(&mut self, context: &Context, pointer: Value, byte: Value, bytes: Form) {
        let (access, is_zero) = (self.access(context, &pointer), byte.as_constant() == Some(0));
        if is_zero
            && self.store_piecewise(context, pointer, &access, &bytes, |_, grid| {
                Some(Value::constant(0, IntTy { bits: 8 * grid.bytes as u32, signed: false }))
            })
        {
            return;
        }
        self.as_number(context, byte);
        self.forget(context, &pointer, &bytes, &Targets::default(), is_zero);
        let (Some(object), Some(end)) = (access.only, access.offset.plus(1, &bytes)) else {
            return;
        };
        let reaches_end = self.constraints.is_at_most(&self.referent(context, &pointer).size, &end);
        let (start, least_end) =
            (clamped(access.range.high), clamped(self.constraints.bounds(&end).low));
        let values = self.hull(context, &byte);
        self.edit(context, object, |state, contents| {
            if !is_zero {
                if start < least_end {
                    let grid = Grid { start, stride: 1, bytes: 1 };
                    state.add_segment(
                        context,
                        contents,
                        Places { grid, last: least_end - 1 },
                        values,
                    );
                }
                return;
            }
            if reaches_end && context.checks_accesses {
                context.note_use(object, start..END, true);
                contents.add_zeros(Zeros::new(start..END));
            } else if start < least_end {
                contents.add_zeros(Zeros::new(start..least_end));
            }
            if reaches_end && start == 0 {
                (contents.referenced, contents.segments) = Default::default();
            }
            if end.as_constant().is_none() && state.constraints.entails(&bytes.negated().shifted(1))
            {
                contents.terminator = Some(end.shifted(-1));
            }
        });
    }

    /// Writes a small range at an uncertain address as separate stores to the elements that
    /// segments describe, so that the segments survive. Returns whether the range was written in
    /// this way.
    fn store_piecewise(
        &mut self,
        context: &Context,
        pointer: Value,
        access: &Access,
        bytes: &Form,
        mut piece: impl FnMut(&mut Self, Grid) -> Option<Value>,
    ) -> bool {
        let Some(size) =
            bytes.as_constant().map(clamped).filter(|size| (1..=MAX_PIECEWISE).contains(size))
        else {
            return false;
        };
        let Some(places) = access.places(size).filter(|it| !(it.is_one() && access.only.is_some()))
        else {
            return false;
        };
        let mut grids = Vec::new();
        for contents in
            access.targets.objects().iter().filter_map(|&object| self.contents(context, object))
        {
            for described in self
                .described_places(&contents)
                .into_iter()
                .map(|it| it.grid)
                .chain(contents.segments.iter().map(|it| it.grid))
            {
                let period = if places.is_one() { END } else { places.grid.stride };
                let start = (described.start - places.grid.start).rem_euclid(period);
                grids.push(Grid { start, ..described });
            }
        }
        grids.sort_by_key(|grid| grid.start);
        let mut done = 0;
        for grid in grids.into_iter().filter(|grid| grid.start + grid.bytes <= size) {
            if grid.start >= done
                && let Some(value) = piece(self, grid)
            {
                self.forget_between(context, pointer, done, grid.start, &Targets::default());
                let at = self.displaced(context, pointer, Some(Form::constant(grid.start.into())));
                self.store(context, at, value, None);
                done = grid.start + grid.bytes;
            }
        }
        self.forget_between(context, pointer, done, size, &Targets::default());
        true
    }

    fn forget_between(
        &mut self,
        context: &Context,
        pointer: Value,
        from: i64,
        to: i64,
        referenced: &Targets,
    ) {
        if from < to {
            let start = self.displaced(context, pointer, Some(Form::constant(from.into())));
            self.forget(context, &start, &Form::constant((to - from).into()), referenced, false);
        }
    }

    /// Copies `bytes` bytes between valid pointers. The ranges may overlap.
    pub(crate) fn copy(&mut self, context: &Context, to: Value, from: Value, bytes: Form) {
        let (source, length) = (self.access(context, &from), self.constraints.bounds(&bytes));
        if length.high <= 0 {
            return;
        }
        let mut referenced = if source.targets.is_all { Targets::ALL } else { Targets::default() };
        let mut sources = Vec::new();
        for &object in source.targets.objects() {
            context.note_use(object, 0..0, false);
            if let (Some(contents), Some(places)) =
                (self.contents(context, object), source.places(clamped(length.high)))
            {
                self.note_use(context, object, &contents, places, false);
                referenced = referenced.union(&contents.referenced);
                sources.push(contents);
            }
        }
        let size = clamped(length.low);
        let facts = self.facts_at(context, from.base, &source, &sources, size, &bytes);
        let target = self.access(context, &to);
        let (Some(object), Some(offset)) = (target.only, target.range.as_constant().map(clamped))
        else {
            let mut done = 0;
            if length.as_constant().is_some() && size <= MAX_PIECEWISE {
                for Cell { offset, value } in facts.cells {
                    self.forget_between(context, to, done, offset, &referenced);
                    let at = self.displaced(context, to, Some(Form::constant(offset.into())));
                    self.store(context, at, value, None);
                    done = offset + value.bytes();
                }
                return self.forget_between(context, to, done, size, &referenced);
            }
            self.forget(context, &to, &bytes, &referenced, false);
            return self.copy_terminator(context, &target, facts.terminator);
        };
        self.forget(context, &to, &bytes, &referenced, false);
        self.edit(context, object, |state, contents| {
            for cell in facts.cells {
                contents.set(cell.offset + offset, cell.value);
                let places = Places::one(cell.offset + offset, cell.value.bytes());
                let access = Access {
                    offset: Form::constant(places.last.into()),
                    range: Interval::constant(places.last.into()),
                    targets: Targets::default(),
                    only: Some(object),
                };
                if !contents.segments.is_empty() {
                    state.update_segments(
                        context,
                        contents,
                        &access,
                        places,
                        Some(&state.hull(context, &cell.value)),
                    );
                }
            }
            for zeros in facts.zeros {
                contents.add_zeros(Zeros::new(zeros.start + offset..(zeros.end + offset).min(END)));
            }
            for Segment { grid, end, values } in facts.segments {
                let grid = Grid { start: grid.start + offset, ..grid };
                contents.segments.retain(|segment| segment.grid != grid);
                contents.segments.push(Segment { grid, end: end.shifted(offset.into()), values });
            }
        });
        self.copy_terminator(context, &target, facts.terminator);
    }

    fn copy_terminator(&mut self, context: &Context, target: &Access, terminator: Option<Form>) {
        if let (Some(object), Some(offset)) =
            (target.only, terminator.and_then(|it| it.plus(1, &target.offset)))
        {
            let offset = self.exact(context, offset, context.signed_word());
            self.edit(context, object, |_, contents| contents.terminator = Some(offset));
        }
    }

    /// The facts about the `bytes` bytes that a copy reads at `source`, with offsets relative to
    /// the first copied byte. `size` is a lower bound of `bytes`.
    fn facts_at(
        &mut self,
        context: &Context,
        base: Base,
        source: &Access,
        sources: &[Arc<Contents>],
        size: i64,
        bytes: &Form,
    ) -> Contents {
        let mut facts = Contents::default();
        if let (Some(_), [contents]) = (source.only, sources) {
            let is_terminator =
                |view: &&View| view.base == base && view.value.as_constant() == Some(0);
            let found = self.views.iter().rfind(is_terminator).map(|view| view.offset);
            let terminator = found.or(contents.terminator).or_else(|| {
                let last = source.offset.plus(1, bytes)?.as_constant().map(clamped)? - 1;
                (size > MAX_PIECEWISE && contents.constant(last, 1) == Some(0))
                    .then_some(Form::constant(last.into()))
            });
            facts.terminator = terminator.and_then(|it| it.minus(&source.offset)).filter(|it| {
                self.constraints.entails(&it.negated())
                    && self.constraints.is_at_most(&it.shifted(1), bytes)
            });
            if let Some(start) = source.range.as_constant().map(clamped) {
                let inside = |cell: &&Cell| {
                    cell.offset >= start && cell.offset + cell.value.bytes() <= start + size
                };
                let cells = contents.cells[contents.cells_in(start..start.saturating_add(size))]
                    .iter()
                    .filter(inside);
                let cells =
                    cells.copied().chain(contents.table_cells(start..start.saturating_add(size)));
                facts.cells =
                    cells.map(|cell| Cell { offset: cell.offset - start, ..cell }).collect();
                let solid = contents.zeros.iter().filter(|zeros| zeros.is_solid());
                let zeros =
                    solid.filter_map(|zeros| zeros.within(start..start.saturating_add(size)));
                facts.zeros =
                    zeros.map(|zeros| Zeros::new(zeros.start - start..zeros.end - start)).collect();
                for segment in contents.segments.iter().filter(|_| {
                    start == 0 && bytes.as_constant().is_none_or(|it| it > MAX_PIECEWISE.into())
                }) {
                    let room = bytes.shifted((1 - segment.grid.bytes).into());
                    let fits = self.constraints.is_at_most(&segment.end, &room)
                        || self.constraints.is_at_most(&segment.end, bytes)
                            && is_on_grid(&segment.end, segment.grid);
                    let end = if fits {
                        segment.end
                    } else if self.constraints.is_at_most(&room, &segment.end) {
                        room
                    } else {
                        continue;
                    };
                    facts.segments.push(Segment { end, ..segment.clone() });
                }
            }
        }
        let Some(places) =
            source.places(size).filter(|_| size <= MAX_PIECEWISE && !source.targets.is_all)
        else {
            return facts;
        };
        // The members of an element of an array, or of one of several objects.
        let period = if places.is_one() { END } else { places.grid.stride };
        for described in sources.iter().flat_map(|it| {
            let first = it.table_cells(places.grid.start..places.grid.start + size);
            let cells = it.cells.iter().copied().chain(first);
            let cells = cells.map(|cell| Places::one(cell.offset, cell.value.bytes()).grid);
            cells.chain(it.segments.iter().map(|segment| segment.grid))
        }) {
            let mut at = (described.start - places.grid.start).rem_euclid(period);
            if places.is_one() && described.start < places.grid.start {
                at = described.next(places.grid.start) - places.grid.start;
            }
            if at + described.bytes > size || !facts.cells_in(at..at + described.bytes).is_empty() {
                continue;
            }
            let grid =
                Grid { start: places.grid.start + at, bytes: described.bytes, ..places.grid };
            let (member, offset) =
                (Places { grid, last: places.last + at }, source.offset.shifted(at.into()));
            let hulls = sources
                .iter()
                .map(|contents| self.read_hull(context, contents, member, Some(&offset)));
            let hulls: Option<Vec<Hull>> = hulls.collect();
            if let Some(hull) = hulls.and_then(|all| all.into_iter().reduce(|a, b| a.join(&b))) {
                let ty = IntTy { bits: 8 * described.bytes as u32, signed: hull.range.low < 0 };
                facts.set(at, self.instance(context, &hull, ty));
            }
        }
        facts
    }
}
