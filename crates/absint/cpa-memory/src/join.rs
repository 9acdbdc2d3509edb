// SPDX-License-Identifier: Apache-2.0
//! The join of two states by anti-unification (Plotkin, 1970).
//!
//! Both are walked in parallel, from the variables through the cells. Each pair of objects becomes an
//! object, and each pair of forms a form over new symbols, which `generalisation` then bounds. The
//! result has no garbage, and its numbering depends only on its structure. So a state includes
//! another one if their join is equal to it.

mod guesses;
mod index;

use cfa::BinOp;
use cpa_core::domain::Detail;
use mem_invariants::Heap;
use mem_numbers::{Effort, FAR, Form, Generalisation, HUGE, Purpose, Witness};
use mem_values::{Class, Flags};
use num_integer::gcd;
use numeric::Interval;
use smallvec::SmallVec;

use self::index::CellIndex;
use crate::facts::{Concurrency, Fact, Facts, Shapes, StateFacts, Variants};
use crate::state::{
    Cell, Frame, Object, ObjectIndex, Operation, SPARE_ITEMS, Sharing, State, Value,
};
use crate::{HEAP_JOIN_COST, HEAP_STATE_COST};

/// The most changes that one cell or object can need during a join. A cell may be committed at
/// once, again after its object is settled, and again after it has lost an object that it owns.
const CHANGES_PER_ITEM: usize = 3;
/// The number of rounds of commits that the base cost of a join covers.
const PREPAID_ROUNDS: usize = 2;
/// The number of widenings after which a loop invariant gets no further cells.
pub(crate) const LAST_NEW_CELL: u32 = 3;
/// The number of widenings after which a loop invariant remembers no further operations.
const LAST_NEW_OPERATION: u32 = 8;

/// What an object of a joined state corresponds to in one operand of the join.
#[derive(Clone, Copy, PartialEq, Debug)]
pub(crate) enum Side {
    /// An object of the operand, and the distance in bytes from its anchor there to the anchor in
    /// the joined state.
    Object(ObjectIndex, Form),
    /// A number or an uninitialised variable, with its flags as a pointer.
    Number(Flags),
    /// No counterpart: the object is reached only through a cell of an object that does not exist
    /// in this operand.
    Absent,
}

impl Side {
    pub(crate) fn index(self) -> Option<ObjectIndex> {
        match self {
            Self::Object(index, _) => Some(index),
            Self::Number(_) | Self::Absent => None,
        }
    }
}

/// A cell of a joined state, with its index in each operand in which its object exists.
pub(crate) struct Match {
    pub(crate) cell: Cell,
    pub(crate) positions: [Option<usize>; 2],
}

/// A join in progress: its operands, and the parts of its result so far.
pub(crate) struct Join<'a> {
    pub(crate) heap: &'a mut Heap,
    pub(crate) sides: [&'a State; 2],
    pub(crate) purpose: Purpose,
    pub(crate) forms: Generalisation<'a>,
    pub(crate) pairs: Vec<[Side; 2]>,
    pub(crate) objects: Vec<Object>,
    pub(crate) matches: Vec<Match>,
    pub(crate) facts: StateFacts,
    indices: &'a [CellIndex; 2],
}

/// A join whose result has all its forms and objects, but no cells yet.
pub(crate) struct Joined<'a, 's> {
    pub(crate) sides: &'a mut [&'s mut State; 2],
    pub(crate) purpose: Purpose,
    /// What each object of the result stands for.
    pub(crate) pairs: &'a [[Side; 2]],
    pub(crate) result: &'a mut State,
}

impl State {
    /// An upper bound of the two `sides`. Dirty cells that the result cannot keep are committed in
    /// the operands.
    pub(crate) fn join(heap: &mut Heap, mut sides: [&mut Self; 2], purpose: Purpose) -> Self {
        steps::charge(HEAP_JOIN_COST, 1 + sides[0].objects.len() + sides[0].cells.len());
        let [first, second] = &mut sides;
        Facts::before_join(heap, first, second, purpose);
        if heap.detail >= Detail::Modes && heap.has_fields() && !purpose.is_interface() {
            second.adopt_cells(heap, first);
            if matches!(purpose, Purpose::Merge | Purpose::Widen(..LAST_NEW_CELL)) {
                first.adopt_cells(heap, second);
            }
        }
        for side in &mut sides {
            side.commit_consistent_cells(heap);
            side.normalise();
        }
        let [a, b] = [&*sides[0], &*sides[1]];
        let indices = [CellIndex::of(a), CellIndex::of(b)];
        let forms = Generalisation::new([&a.numbers, &b.numbers], purpose, effort(heap));
        let mut join = Join {
            heap,
            sides: [a, b],
            purpose,
            forms,
            pairs: Vec::with_capacity(a.objects.len().min(b.objects.len()) + SPARE_ITEMS),
            objects: Vec::with_capacity(a.objects.len().min(b.objects.len()) + SPARE_ITEMS),
            matches: Vec::with_capacity(a.cells.len()),
            facts: StateFacts::default(),
            indices: &indices,
        };
        let frames: Vec<Frame> = (0..a.frames.len()).map(|depth| join.frame(depth)).collect();
        Concurrency::join_values(&mut join);
        join.cells();
        Facts::join_forms(&mut join, &frames);
        let operations = join.operations();
        let guesses = join.guesses(&frames);
        let Join { forms, pairs, objects, matches, facts, .. } = join;
        let mut result = Self {
            unit: a.unit,
            frames,
            objects,
            facts,
            operations,
            numbers: forms.finish(&guesses),
            ..Self::empty(0)
        };
        let joined = &mut Joined { sides: &mut sides, purpose, pairs: &pairs, result: &mut result };
        Facts::around_commits(joined, heap, |joined, heap| {
            reconcile(heap, joined.sides, &pairs, &matches)
        });
        for (object, pair) in result.objects.iter_mut().zip(&pairs) {
            let mut sharing = None;
            for (side, own) in sides.iter().zip(pair) {
                let Some(own) =
                    own.index().map(|index| side.object(index)).filter(|it| !it.targets.is_empty())
                else {
                    continue;
                };
                // A commit may have superseded it.
                object.flags |= own.flags & Flags::SUPERSEDED;
                sharing = Some(own.sharing.min(sharing.unwrap_or(Sharing::Private)));
                if let Some(pending) = own.pending {
                    let joined = object.pending.get_or_insert(pending);
                    joined.flags |= pending.flags;
                    joined.has_spilled |= pending.has_spilled;
                }
            }
            object.sharing = sharing.unwrap_or(Sharing::Shared);
        }
        let age = |at: usize| matches[at].positions[0].ok_or(matches[at].positions[1]);
        let mut order = SmallVec::<usize, 64>::from_iter(0..matches.len());
        order.sort_unstable_by_key(|&at| (age(at), at));
        result.cells.reserve(matches.len() + SPARE_ITEMS);
        for at in order {
            let Match { mut cell, positions } = matches[at];
            cell.is_dirty =
                (0..2).any(|side| positions[side].is_some_and(|at| sides[side].cells[at].is_dirty));
            result.cells.push(cell);
        }
        if heap.has_fields() {
            result.changes = sides[0].changes.join(&sides[1].changes);
        }
        result
    }

    /// This state without unused objects and symbols, computed by joining the state with itself.
    pub(crate) fn collected(mut self, heap: &mut Heap, purpose: Purpose) -> Self {
        let mut copy = self.clone();
        Self::join(heap, [&mut self, &mut copy], purpose)
    }

    /// Whether this state, which must be the result of a join, includes `other`. May commit cells
    /// of `other`. `is_interface` says whether the states are entry or exit states of a unit.
    pub(crate) fn includes(&self, heap: &mut Heap, other: &mut Self, is_interface: bool) -> bool {
        self.differs_only_in_flags(other) && self.changes.join(&other.changes) == self.changes
            || Self::join(heap, [&mut self.clone(), other], Purpose::Inclusion(is_interface))
                == *self
    }

    /// Whether both states say the same in the same terms, except about the flags of fields.
    pub(crate) fn differs_only_in_flags(&self, other: &Self) -> bool {
        let Self {
            unit,
            frames,
            objects,
            cells,
            numbers,
            operations,
            changes: _,
            facts,
            actor,
            call,
        } = self;
        (cells.len(), objects.len()) == (other.cells.len(), other.objects.len())
            && (numbers, frames, cells, objects)
                == (&other.numbers, &other.frames, &other.cells, &other.objects)
            && (operations, facts, unit, actor, call)
                == (&other.operations, &other.facts, &other.unit, &other.actor, &other.call)
    }

    /// Whether a variable has values in `other` that it lacks in this state. This quick test saves
    /// most of the inclusion tests that would fail.
    pub(crate) fn evidently_lacks(&self, other: &Self) -> bool {
        self.frame().iter().any(|&(var, ours)| {
            let Some(theirs) = other.local(var).filter(|it| it.object.is_none()) else {
                return false;
            };
            let (general, specific) =
                (self.numbers.interval(&ours.form), other.numbers.interval(&theirs.form));
            ours.object.is_none()
                && specific.fits(theirs.ty)
                && !specific.leq(general)
                && !other.numbers.bounds(&theirs.form).leq(general)
        })
    }

    /// Commits the cells about which a join would lose what a fact needs at their commit.
    fn commit_consistent_cells(&mut self, heap: &mut Heap) {
        for at in 0..self.cells.len() {
            if !self.cells[at].is_dirty {
                continue;
            }
            let cell = self.cells[at];
            if self.object(cell.object).pending.is_none()
                && Facts::commits_before_join(self, heap, &cell)
            {
                self.commit(heap, at);
            }
        }
    }

    /// Makes all numbers exact, and replaces what has only one value by a constant.
    fn normalise(&mut self) {
        let mut held = Vec::new();
        Concurrency::visit_values(&mut self.facts, &mut |value| held.push(*value));
        held.iter_mut().for_each(|value| *value = self.normalised(*value));
        Concurrency::visit_values(&mut self.facts, &mut |value| *value = held.remove(0));
        for depth in 0..self.frames.len() {
            for at in 0..self.frames[depth].len() {
                if !self.is_normal(&self.frames[depth][at].1) {
                    self.frames[depth][at].1 = self.normalised(self.frames[depth][at].1);
                }
            }
        }
        for at in 0..self.cells.len() {
            if !self.is_normal(&self.cells[at].value) {
                self.cells[at].value = self.normalised(self.cells[at].value);
            }
            if !self.numbers.is_folded(&self.cells[at].offset) {
                self.cells[at].offset = self.numbers.folded(&self.cells[at].offset);
            }
        }
    }

    /// Whether `value` is evidently normalised already, as most values are.
    fn is_normal(&self, value: &Value) -> bool {
        self.numbers.is_folded(&value.form)
            && match value.object {
                Some(object) => !value.is_displaced && !self.object(object).targets.is_empty(),
                None => self.numbers.interval(&value.form).fits(value.ty),
            }
    }

    fn normalised(&mut self, value: Value) -> Value {
        let mut value = self.resolved(value);
        value.form = self.numbers.folded(&value.form);
        match value.object {
            Some(object) => {
                value.is_displaced &= self.object(object).flags.intersects(Flags::NO_OBJECT)
            }
            None => value.form = self.reduced(value.form, value.ty),
        }
        value
    }
}

/// The results of `compute` for both operands of a join. Unlike `array::map`, this copies nothing.
#[inline(always)]
fn each_side<T>(mut compute: impl FnMut(usize) -> T) -> [T; 2] {
    [compute(0), compute(1)]
}

/// The effort of the joins in the unit that is being analysed.
pub(crate) fn effort(heap: &Heap) -> Effort {
    match heap.detail {
        Detail::Coarse => Effort::LOW,
        Detail::Full => Effort::MEDIUM,
        Detail::Modes => Effort::HIGH,
        Detail::Conditions => Effort::AFFINE,
        Detail::Shapes => Effort::THOROUGH,
    }
}

/// Commits on each side what the result cannot represent.
///
/// One commit may call for others, so this takes several rounds. If they outnumber the changes that
/// the cells and objects can need, the pass gives up. So a join always returns to a test of the budget.
fn reconcile(heap: &mut Heap, sides: &mut [&mut State; 2], pairs: &[[Side; 2]], matches: &[Match]) {
    let kept = each_side(|side| {
        let mut kept =
            SmallVec::<bool, 64>::from_iter(std::iter::repeat_n(false, sides[side].cells.len()));
        matches.iter().filter_map(|found| found.positions[side]).for_each(|at| kept[at] = true);
        kept
    });
    let occurrences =
        |side: usize, index| pairs.iter().filter(|it| it[side].index() == Some(index)).count();
    let size: usize = sides.iter().map(|side| side.cells.len() + side.objects.len()).sum();
    // A tag may have two partners, one of which makes it dirty again after each commit.
    let mut committed_tags = Vec::new();
    for round in 0..=CHANGES_PER_ITEM * size {
        if round >= PREPAID_ROUNDS {
            steps::charge(HEAP_STATE_COST, size);
        }
        let mut has_changed = false;
        for pair in pairs {
            for (side, other) in [(0, 1), (1, 0)] {
                let Some(index) = pair[side].index() else { continue };
                if !sides[side].object(index).is_private() {
                    continue;
                }
                let own = *sides[side].object(index);
                let partner = pair[other].index().map(|index| *sides[other].object(index));
                let partner = partner.filter(|partner| !partner.targets.is_empty());
                let is_wild = matches!(pair[other], Side::Number(flags) if flags.intersects(Flags::WILD))
                    || pair[other]
                        .index()
                        .is_some_and(|it| sides[other].object(it).flags.intersects(Flags::WILD));
                if is_wild
                    || partner.is_some_and(|it| !it.is_private())
                    || occurrences(side, index) > 1
                {
                    sides[side].publish(heap, index);
                    has_changed = true;
                } else if own.pending.is_some() && partner.is_some_and(|it| it.pending.is_none()) {
                    sides[side].settle(heap, index);
                }
            }
        }
        for side in 0..2 {
            for at in (0..kept[side].len()).filter(|&at| !kept[side][at]) {
                let cell = sides[side].cells[at];
                let is_garbage = sides[side].object(cell.object).is_private()
                    && occurrences(side, cell.object) == 0;
                if cell.is_dirty && !is_garbage {
                    // Without any of its cells, a new object would seem not to be initialised.
                    let mut cells = sides[side].cells.iter().zip(&kept[side]);
                    if !cells.any(|(other, &is_kept)| is_kept && other.object == cell.object) {
                        sides[side].settle(heap, cell.object);
                    }
                    sides[side].commit(heap, at);
                    has_changed = true;
                } else if round == 0 && !cell.is_dirty {
                    sides[side].write_back(heap, at);
                }
            }
        }
        for found in matches {
            if let [Some(one), Some(other)] = found.positions
                && sides[0].cells[one].is_dirty != sides[1].cells[other].is_dirty
            {
                let (side, at) = if sides[0].cells[one].is_dirty { (0, one) } else { (1, other) };
                if Variants::commits_if_mixed(sides[side], heap, &sides[side].cells[at])
                    && !committed_tags.contains(&(side, at))
                {
                    // The commit of a joined tag would mix the variants of both sides.
                    sides[side].commit(heap, at);
                    committed_tags.push((side, at));
                    has_changed = true;
                } else {
                    sides[0].make_dirty(heap, one);
                    sides[1].make_dirty(heap, other);
                }
            }
        }
        if !has_changed {
            return;
        }
    }
    heap.has_given_up = true;
}

impl Join<'_> {
    /// The products and quotients that both operands of the join remember for corresponding operands.
    fn operations(&mut self) -> Vec<Operation> {
        let mut joined = Vec::new();
        if self.purpose.is_interface() || self.heap.is_coarse() {
            return joined;
        }
        // A loop that counts `n / 16` down needs that quotient in its equation.
        let finds_equations = effort(self.heap).finds_equations;
        let is_kept = |it: &&Operation| match it.operands[1].as_constant() {
            None => matches!(it.op, Some(BinOp::Mul | BinOp::Div)),
            Some(_) => finds_equations && matches!(it.op, Some(BinOp::Div | BinOp::Shr)),
        };
        let takes_new =
            matches!(self.purpose, Purpose::Merge | Purpose::Widen(..LAST_NEW_OPERATION));
        let sides = if finds_equations && takes_new { 2 } else { 1 };
        for (side, state) in self.sides.into_iter().enumerate().take(sides) {
            for own in state.operations.iter().filter(is_kept) {
                let new = self.operation(side, own).filter(|it| !joined.contains(it));
                joined.extend(new);
            }
        }
        joined
    }

    /// The counterpart of `ours`, an operation of the operand `side` of the join, if the other operand
    /// knows its result too.
    fn operation(&mut self, side: usize, ours: &Operation) -> Option<Operation> {
        let (right, their_right) = self.forms.translated(side, &ours.operands[1])?;
        let ordered = |a: Form, b: Form| {
            if ours.op == Some(BinOp::Mul) { [a.min(b), a.max(b)] } else { [a, b] }
        };
        let other = self.sides[1 - side];
        let their_result = |left: Form| {
            let wanted = (ours.op, ours.ty, ordered(left, their_right));
            let known = other.operations.iter().find(|it| (it.op, it.ty, it.operands) == wanted);
            known.map(|it| it.result).or_else(|| {
                // A result that is constant is not remembered.
                let left = Some(other.numbers.interval(&left)).filter(|it| it.fits(ours.ty))?;
                let results =
                    left.binary(ours.op?, ours.ty, Interval::constant(right.as_constant()?));
                results.ok()?.as_constant().map(Form::constant)
            })
        };
        let mut lefts = self.forms.translations(side, &ours.operands[0]).into_iter();
        let (left, theirs) =
            lefts.find_map(|(left, theirs)| Some((left, their_result(theirs)?)))?;
        let mut results = [Some(ours.result), Some(theirs)];
        results.rotate_left(side);
        let result = self.forms.form(results, Interval::of_type(ours.ty), Witness::Least);
        Some(Operation { operands: ordered(left, right), result, ..*ours })
    }

    fn frame(&mut self, depth: usize) -> Frame {
        let [a, b] = self.sides.map(|side| &side.frames[depth]);
        let mut frame = Frame::with_capacity(a.len() + SPARE_ITEMS);
        for pair in itertools::merge_join_by(a, b, |ours, theirs| ours.0.cmp(&theirs.0)) {
            let (ours, theirs) = pair.left_and_right();
            if let (Some((var, ours)), Some((_, theirs))) = (ours, theirs) {
                frame.push((*var, self.common_value(ours, theirs)));
                continue;
            }
            let &(var, given) = ours.or(theirs).expect("one side has it");
            let values = [ours, theirs].map(|entry| entry.map(|entry| &entry.1));
            if self.heap.tables.is_pointer[var.index()] {
                frame.push((var, self.value(values, Side::Number(Flags::UNDEFINED))));
            } else if given.object.is_some() {
                frame.push((var, self.value(values, Side::Number(Flags::NUMBER | Flags::ZERO))));
            }
        }
        frame
    }

    /// A value of the joined state that generalises a value of each operand.
    pub(crate) fn common_value(&mut self, ours: &Value, theirs: &Value) -> Value {
        if ours.object.is_some() || theirs.object.is_some() {
            return self.value([Some(ours), Some(theirs)], Side::Absent);
        }
        let form = if ours.form.as_constant().is_some()
            && ours.form.as_constant() == theirs.form.as_constant()
        {
            ours.form
        } else {
            // A cell may have been written with the other signedness.
            let limits = Interval::of_type(ours.ty).join(Interval::of_type(theirs.ty));
            self.forms.form([Some(ours.form), Some(theirs.form)], limits, Witness::Least)
        };
        Value {
            is_initialised: ours.is_initialised && theirs.is_initialised,
            ..Value::number(form, ours.ty)
        }
    }

    /// A value of the joined state that generalises the two `values`. `otherwise` stands in for a
    /// value that is missing in one operand. They must not be two numbers.
    fn value(&mut self, values: [Option<&Value>; 2], otherwise: Side) -> Value {
        let ty = values[0].or(values[1]).expect("one side has a value").ty;
        let is_initialised = values
            .iter()
            .all(|value| value.map_or(otherwise == Side::Absent, |it| it.is_initialised));
        let is_number = values.iter().flatten().all(|value| value.object.is_none());
        if is_number && otherwise == Side::Absent {
            let limits = Interval::of_type(ty);
            let forms = values.map(|value| value.map(|value| value.form));
            let form = self.forms.form(forms, limits, Witness::Least);
            return Value { is_initialised, ..Value::number(form, ty) };
        }
        let index = self.pair(values, otherwise);
        let (mut deltas, mut is_expressible) = ([None; 2], true);
        for side in 0..2 {
            if let (Side::Object(object, shift), Some(value)) =
                (&self.pairs[index.index()][side], values[side])
                && self.exists(side, *object)
            {
                deltas[side] = value.form.minus(shift);
                is_expressible &= deltas[side].is_some();
            }
        }
        let form = match deltas {
            _ if !is_expressible => self.forms.any(Interval::new(-FAR, FAR)),
            [None, None] => Form::ZERO,
            _ => self.forms.offset(deltas),
        };
        let is_displaced = values.iter().flatten().any(|value| value.is_displaced);
        let pointer = Value { is_displaced, is_initialised, ..Value::pointer(index, form, ty) };
        self.join_terminated(values, &pointer);
        pointer
    }

    /// Whether the anchor of `object` may point into an object in operand `side` of the join.
    pub(crate) fn exists(&self, side: usize, object: ObjectIndex) -> bool {
        !self.sides[side].object(object).targets.is_empty()
    }

    /// Finds or adds the object of the joined state that corresponds to the objects of the two
    /// `values`. `otherwise` stands in for a missing value.
    fn pair(&mut self, values: [Option<&Value>; 2], otherwise: Side) -> ObjectIndex {
        let mut pair = each_side(|side| match values[side] {
            None => otherwise,
            Some(&Value { object: Some(object), .. }) => Side::Object(object, Form::ZERO),
            Some(number) => Side::Number(self.sides[side].pointer_flags(number)),
        });
        let objects = each_side(|side| pair[side].index().map(|it| self.sides[side].object(it)));
        let deltas = each_side(|side| values[side].map_or(Form::ZERO, |value| value.form));
        // The anchors stay where they are, unless the members that they lead to differ.
        let is_moved = match objects {
            [Some(a), Some(b)] if a.declared.is_some() && a.declared == b.declared => {
                self.purpose.is_interface() && deltas[0] != deltas[1]
            }
            [Some(a), Some(b)] if self.heap.tracks_shapes() && a.is_private() && b.is_private() => {
                false
            }
            [Some(a), Some(b)] if a.targets == b.targets => self.purpose.is_interface(),
            [Some(a), Some(b)] => {
                let classes = [a, b].map(|object| self.heap.sets.only_class(object.targets));
                let is_cursor = classes[0].is_some()
                    && classes[0] == classes[1]
                    && deltas.iter().any(|delta| delta.as_constant().is_none());
                self.purpose.is_interface() || !is_cursor
            }
            [Some(only), None] | [None, Some(only)] => {
                only.declared.is_none() || otherwise != Side::Absent || !values.contains(&None)
            }
            [None, None] => false,
        };
        let shift = self.shift_into_array(objects, deltas);
        let elements = self.shifts_to_elements(objects, deltas);
        let is_moved = is_moved || shift.is_some() || elements.is_some();
        let is_declared = |known: &Object| known.declared.is_some();
        let is_same = |known: &[Side; 2]| {
            (0..2).all(|side| match (&known[side], &pair[side]) {
                (Side::Object(one, _), Side::Object(other, _)) => one == other,
                // Two numbers need not be equal.
                (&Side::Number(one), &Side::Number(other)) => {
                    one == other
                        && (one == Flags::ZERO || one == Flags::UNDEFINED && values[side].is_none())
                }
                (one, other) => one == other,
            })
        };
        let stays_declared = !is_moved && objects.iter().flatten().all(|it| is_declared(it));
        let found = self.pairs.iter().zip(&self.objects).position(|(known, object)| {
            known[0].index() == pair[0].index()
                && is_same(known)
                && is_declared(object)
                    == (stays_declared && pair.iter().all(|it| it.index().is_some()))
        });
        if let Some(index) = found {
            return ObjectIndex(index as u32);
        }
        if !is_moved {
            return self.add_pair(pair, true);
        }
        // A loop invariant keeps its anchors, which could otherwise move on in each iteration. The move to an
        // element happens only once.
        let is_invariant = matches!(self.purpose, Purpose::Widen(1..) | Purpose::Inclusion(false));
        let deltas = match deltas[1].minus(&deltas[0]) {
            _ if let Some(shifts) = elements => shifts,
            _ if let Some(shift) = shift.or_else(|| self.shift_to_common_anchor(pair)) => {
                [Form::ZERO, shift]
            }
            Some(difference)
                if is_invariant && deltas[0].as_constant().is_some() && objects[0].is_some() =>
            {
                [Form::ZERO, difference]
            }
            _ if is_invariant && objects[0].is_some() => [Form::ZERO; 2],
            _ => deltas,
        };
        for side in (0..2).filter(|&side| deltas[side] != Form::ZERO) {
            if let Side::Object(object, shift) = &mut pair[side] {
                let data = self.sides[side].object(*object);
                let forms = [Some(data.before), Some(data.room), data.terminator()];
                if forms.iter().flatten().all(|form| {
                    form.plus(1, &deltas[side]).and(form.minus(&deltas[side])).is_some()
                }) {
                    *shift = deltas[side];
                }
            }
        }
        self.add_pair(pair, false)
    }

    /// If the first operand has a pointer such as `&table[i].name` relative to the array, and the second one relative
    /// to itself: the distance from the second anchor to the first. Different anchors would blur the stride.
    fn shift_into_array(&self, objects: [Option<&Object>; 2], deltas: [Form; 2]) -> Option<Form> {
        let [Some(ours), Some(theirs)] = objects else { return None };
        let is_member_of_element = !self.purpose.is_interface()
            && deltas[0].content() > self.heap.word_bytes()
            && ours.before.as_constant().is_some()
            && ours.before != theirs.before;
        if !is_member_of_element
            || self.heap.sets.only_class(ours.targets)?
                != self.heap.sets.only_class(theirs.targets)?
        {
            return None;
        }
        ours.before.minus(&theirs.before)
    }

    /// If the operands point to different members of the elements of a declared array, as `&table[i].left` and
    /// `&table[j].right` do: the distances from their anchors to those elements. One offset from the start of
    /// the array would blur the stride. The anchor of one operand may be an element already.
    fn shifts_to_elements(
        &self,
        objects: [Option<&Object>; 2],
        deltas: [Form; 2],
    ) -> Option<[Form; 2]> {
        let objects = [objects[0]?, objects[1]?];
        let class = objects[0].declared.or(objects[1].declared)?;
        // The distance from the start of the array, as far as it selects an element.
        let distances = each_side(|side| match objects[side].declared {
            Some(_) => deltas[side],
            None => objects[side].before,
        });
        let stride = gcd(distances[0].content(), distances[1].content());
        if self.purpose.is_interface()
            || stride <= 2 * self.heap.word_bytes()
            || objects.iter().any(|it| self.heap.sets.in_class(it.targets, class).is_empty())
        {
            return None;
        }
        let shifts = each_side(|side| {
            let element = distances[side].shifted(-distances[side].constant.rem_euclid(stride));
            element.minus(&objects[side].before)
        });
        let shifts = [shifts[0]?, shifts[1]?];
        let members = [deltas[0].minus(&shifts[0])?, deltas[1].minus(&shifts[1])?];
        (members[0] != members[1]).then_some(shifts)
    }

    /// If several arguments of a call point into the object of `pair`: the distance from its anchor in the
    /// second operand to the same offset as in the first. An anchor that followed one argument would make
    /// the offsets of the others variable.
    fn shift_to_common_anchor(&self, pair: [Side; 2]) -> Option<Form> {
        let index = pair[0].index().filter(|_| self.purpose.is_interface())?;
        let (ours, theirs) = (self.sides[0].object(index), self.sides[1].object(pair[1].index()?));
        let arguments = self.sides[0].frame().iter().filter(|entry| entry.1.object == Some(index));
        let is_same_class = self.heap.sets.only_class(ours.targets)?
            == self.heap.sets.only_class(theirs.targets)?;
        let shift = ours.before.as_constant()? - theirs.before.as_constant()?;
        (is_same_class && arguments.count() > 2).then_some(Form::constant(shift))
    }

    fn add_pair(&mut self, pair: [Side; 2], may_be_declared: bool) -> ObjectIndex {
        let mut result = Object::without_targets(Flags::empty(), None);
        let (mut targets, mut before, mut room) = ([result.targets; 2], [None; 2], [None; 2]);
        let mut classes = [None; 2];
        for side in 0..2 {
            match pair[side] {
                Side::Absent => result.is_conditional = true,
                Side::Number(flags) => result.taint(flags, Some(self.heap.users_edge)),
                Side::Object(index, shift) => {
                    let (state, object) = (self.sides[side], self.sides[side].object(index));
                    result.taint(object.flags, object.provenance.cause);
                    result.provenance.field = result.provenance.field.or(object.provenance.field);
                    result.provenance.cause = result.provenance.cause.or(object.provenance.cause);
                    result.is_conditional |= object.is_conditional;
                    classes[side] = object.declared;
                    if !object.targets.is_empty() {
                        let folded = |form: Form| state.numbers.folded(&form);
                        if shift == Form::ZERO {
                            targets[side] = object.targets;
                            (before[side], room[side]) =
                                (Some(folded(object.before)), Some(folded(object.room)));
                        } else {
                            targets[side] = state.targets_at(self.heap, index, &shift);
                            before[side] = object.before.plus(1, &shift).map(folded);
                            room[side] = object.room.minus(&shift).map(folded);
                        }
                    }
                }
            }
        }
        result.targets = match self.purpose.widenings() {
            Some(_) => self.heap.sets.widen(targets[0], targets[1]),
            None => self.heap.sets.union(targets[0], targets[1]),
        };
        if before.iter().any(Option::is_some) {
            let sizes = Interval::new(-HUGE, HUGE);
            result.before = self.forms.offset(before);
            result.room = self.forms.form(room, sizes, Witness::Huge(0));
        }
        Facts::join_object(self, &pair, &mut result);
        result.declared = classes[0].filter(|_| may_be_declared && classes[0] == classes[1]);
        self.pairs.push(pair);
        self.objects.push(result);
        ObjectIndex(self.objects.len() as u32 - 1)
    }

    /// Matches the cells of all pairs of objects, which may lead to more pairs.
    fn cells(&mut self) {
        let [a, b] = self.sides;
        for index in a.indices() {
            let object = a.object(index);
            let class = object.declared.filter(|&class| !self.heap.class(class).is_fixed);
            let Some(other) = class.and_then(|class| b.find_declared(class)) else { continue };
            let is_shared = |(_, cell): (usize, &Cell)| {
                !self.purpose.is_interface() && cell.offset.as_constant().is_none()
                    || self.their_cell(other, &cell.offset, cell.value.bytes()).is_some()
            };
            if (Facts::keeps_declared(self, [index, other])
                || self.cells_of(0, index).any(is_shared))
                && !self.objects.iter().any(|known| known.declared == object.declared)
            {
                self.add_pair(
                    [Side::Object(index, Form::ZERO), Side::Object(other, Form::ZERO)],
                    true,
                );
            }
        }
        // A variable offset may depend on the value of any cell at a constant offset.
        let (mut constant, mut variable) = (0, 0);
        while variable < self.pairs.len() {
            let is_constant = constant < self.pairs.len();
            let done = if is_constant { &mut constant } else { &mut variable };
            self.match_cells(ObjectIndex(*done as u32), is_constant);
            if is_constant {
                self.match_shapes(ObjectIndex(*done as u32));
            }
            *done += 1;
        }
    }

    /// Finds a cell of `object` in the second operand whose variable offset corresponds to the
    /// offset of `cell` in the first operand, as `table[i]` corresponds to `table[0]` where `i`
    /// is 0. Returns the index of the cell and its offset in the join.
    fn moved_cell(
        &self,
        cell: &Cell,
        offset: Form,
        object: ObjectIndex,
        shift: Form,
    ) -> Option<(usize, Form)> {
        if self.purpose.is_interface() || offset.as_constant().is_none() {
            return None;
        }
        self.cells_of(1, object).find_map(|(at, other)| {
            let is_alike =
                other.value.bytes() == cell.value.bytes() && other.offset.as_constant().is_none();
            let (general, instance) =
                self.forms.translated(1, &is_alike.then(|| other.offset.minus(&shift))??)?;
            (instance == offset).then_some((at, general))
        })
    }

    /// Whether a pointer has been written to an object on one side, and a number to the same bytes on the
    /// other. Their join would be a pointer to anything, whereas the invariants can keep them apart by a
    /// tag. Each object comes with the shift of its anchor.
    fn have_different_members(&self, objects: [(ObjectIndex, Form); 2]) -> bool {
        let ([a, b], [(one, our_shift), (other, their_shift)]) = (self.sides, objects);
        let is_different = |ours: &Cell| {
            let offset = ours.offset.minus(&our_shift)?.plus(1, &their_shift)?;
            let theirs = &b.cells[self.their_cell(other, &offset, ours.value.bytes())?];
            let is_wild = |state: &State, value| state.pointer_flags(value).intersects(Flags::WILD);
            Some(
                (ours.is_dirty || theirs.is_dirty)
                    && ours.value.object.is_some() != theirs.value.object.is_some()
                    && is_wild(a, &ours.value) != is_wild(b, &theirs.value),
            )
        };
        a.object(one).declared != Some(Class::GLOBALS)
            && self.cells_of(0, one).any(|(_, cell)| is_different(cell) == Some(true))
    }

    /// Whether the cells at `positions` are clean, and were loaded as a pointer and as any number. Their fields then say
    /// more than their join.
    fn would_lose_pointer(&self, positions: [usize; 2]) -> bool {
        let cells = each_side(|side| &self.sides[side].cells[positions[side]]);
        let is_wild = |side: usize| {
            self.sides[side].pointer_flags(&cells[side].value).intersects(Flags::WILD)
        };
        cells[0].value.object.is_some() != cells[1].value.object.is_some()
            && cells.iter().all(|cell| !cell.is_dirty)
            && is_wild(0) != is_wild(1)
    }

    /// Matches the cells of `object` at constant offsets, or else all that have no match yet.
    fn match_cells(&mut self, object: ObjectIndex, is_constant: bool) {
        let pair = &self.pairs[object.index()];
        let has_work = |side: usize| {
            pair[side].index().is_some_and(|own| {
                self.cells_of(side, own)
                    .any(|(_, cell)| is_constant || cell.offset.as_constant().is_none())
            })
        };
        if !has_work(0) && !has_work(1)
            || self.objects[object.index()].flags.intersects(Flags::WILD)
        {
            return;
        }
        let [ours, theirs] = each_side(|side| match pair[side] {
            Side::Object(index, shift) if self.exists(side, index) => Some((index, shift)),
            _ => None,
        });
        let (side, Some((index, shift))) = (usize::from(ours.is_none()), ours.or(theirs)) else {
            return;
        };
        // Otherwise the cells of a list that grows would be followed further in each iteration.
        if ours.is_none() && self.purpose.widenings().is_some() {
            return;
        }
        if let (Some(ours), Some(theirs)) = (ours, theirs)
            && self.have_different_members([ours, theirs])
        {
            return;
        }
        let state = self.sides[side];
        for (at, cell) in self.cells_of(side, index) {
            let Some(mut offset) = cell.offset.minus(&shift) else { continue };
            let is_matched = || {
                self.matches
                    .iter()
                    .any(|it| it.cell.object == object && it.positions[side] == Some(at))
            };
            if is_constant && offset.as_constant().is_none()
                || !is_constant && is_matched()
                || Shapes::is_element(state, self.heap, cell)
            {
                continue;
            }
            let (mut positions, mut values) = ([None; 2], [None; 2]);
            (positions[side], values[side]) = (Some(at), Some(&cell.value));
            let mut other_offset = Some(offset);
            if offset.as_constant().is_none() {
                let is_wanted = !self.purpose.is_interface() && side == 0 && theirs.is_some();
                let Some(found) = self.forms.translated(0, &offset).filter(|_| is_wanted) else {
                    continue;
                };
                (offset, other_offset) = (found.0, Some(found.1));
            }
            if let (Some(_), Some((other, shift))) = (ours, theirs) {
                let wanted = other_offset.and_then(|offset| offset.plus(1, &shift));
                let found = wanted.and_then(|it| self.their_cell(other, &it, cell.value.bytes()));
                let found = found.or_else(|| {
                    let (found, general) = self.moved_cell(cell, offset, other, shift)?;
                    offset = general;
                    Some(found)
                });
                let is_element = |&at: &usize| {
                    Shapes::is_element(self.sides[1], self.heap, &self.sides[1].cells[at])
                };
                let Some(found) = found.filter(|at| !is_element(at)) else { continue };
                (positions[1], values[1]) = (Some(found), Some(&self.sides[1].cells[found].value));
            }
            if let [Some(one), Some(other)] = positions
                && self.would_lose_pointer([one, other])
            {
                continue;
            }
            let value = match values {
                [Some(ours), Some(theirs)] => self.common_value(ours, theirs),
                _ => self.value(values, Side::Absent),
            };
            // A pointer that overlaps a smaller clean cell allows for that cell already.
            let spares_pointers = |own: &Cell| {
                own.is_plain_data || !own.is_dirty && own.value.ty.bits < self.heap.word.bits
            };
            let is_plain_data = (0..2).all(|side| {
                positions[side].is_none_or(|at| spares_pointers(&self.sides[side].cells[at]))
            });
            self.matches.push(Match {
                cell: Cell { object, offset, value, is_plain_data, ..*cell },
                positions,
            });
        }
    }

    /// The objects of the operands that `pair` names.
    pub(crate) fn objects_of(&self, pair: &[Side; 2]) -> impl Iterator<Item = &Object> {
        (0..2).filter_map(move |side| Some(self.sides[side].object(pair[side].index()?)))
    }
}
