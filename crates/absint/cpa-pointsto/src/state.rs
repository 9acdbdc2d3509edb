// SPDX-License-Identifier: Apache-2.0
//! The state at a point, as a value numbering (Alpern, Wegman and Zadeck, 1988).
//!
//! ```c
//! if (list->length < 8)
//!     table[list->length] = 0;
//! ```
//!
//! The variable `list` has a *slot*, which stands for its concrete value. A *fact* says that the load
//! of `length` through that slot gives a second slot. The test restricts the second slot, and the
//! next load finds it again.

use std::ops::{Index, IndexMut};

use cfa::{BinOp, CmpOp, IntTy, ObjectId, VarId};
use itertools::Itertools;
use smallvec::SmallVec;

use crate::memory::Memory;
use crate::offsets::Bytes;
use crate::races::Actors;
use crate::values::{Value, Widening};

/// The most facts of a state within a block.
const MAX_FACTS: usize = 96;

cfa::entity!(
    /** A name for one concrete value in a state. */
    Slot,
    "s"
);

impl Slot {
    /// The placeholder for an operand that an operator lacks.
    const ABSENT: Self = Self(u32::MAX);
}

/// What a term does with its operands.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Operator {
    /// The current value of a global variable.
    Global(VarId),
    Address(ObjectId),
    /// The current value at a distance from a pointer.
    Load(Bytes, IntTy),
    /// A pointer plus a number of bytes.
    Displace(Bytes),
    /// A pointer plus an index times this scale.
    Index(i64),
    /// The conversion of a number from the first type to the second.
    Cast(IntTy, IntTy),
    /// The bits of a value that may be a pointer, or indeterminate, as a number.
    Bits(IntTy),
    Binary(BinOp, IntTy),
    /// An operator whose right operand is a literal with these bits.
    WithLiteral(BinOp, IntTy, i64),
    Compare(CmpOp, IntTy),
    /// A pointer to the object of two pointers that have passed the check for that.
    CommonObject,
    /// The number of bytes that were allocated at a pointer, if it has an object.
    Size,
}

/// An operator with up to two operands.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Term {
    pub(crate) operands: [Slot; 2],
    pub(crate) operator: Operator,
}

impl Term {
    pub(crate) fn leaf(operator: Operator) -> Self {
        Self::unary(operator, Slot::ABSENT)
    }

    pub(crate) fn unary(operator: Operator, operand: Slot) -> Self {
        Self { operator, operands: [operand, Slot::ABSENT] }
    }

    /// The term for the images of its operands; `None` if one has no image.
    pub(crate) fn renamed(mut self, image: impl Fn(Slot) -> Option<Slot>) -> Option<Self> {
        for operand in self.operands.iter_mut().filter(|operand| **operand != Slot::ABSENT) {
            *operand = image(*operand)?;
        }
        Some(self)
    }
}

/// The equality of a term and a slot.
#[derive(Clone, Copy, PartialEq, Debug)]
pub(crate) struct Fact {
    pub(crate) term: Term,
    pub(crate) slot: Slot,
    /// Whether the slot may know more than a new evaluation of the term would.
    pub(crate) is_informative: bool,
}

/// A set of the first global pointers, by their numbers.
#[derive(Clone, Copy, PartialEq, Default, Debug)]
pub(crate) struct Globals([u64; 4]);

impl Globals {
    pub(crate) const CAPACITY: usize = 4 * 64;

    pub(crate) fn contains(self, number: usize) -> bool {
        self.0[number / 64] >> (number % 64) & 1 == 1
    }

    pub(crate) fn insert(&mut self, number: usize) {
        self.0[number / 64] |= 1 << (number % 64);
    }

    pub(crate) fn union(self, other: Self) -> Self {
        Self(std::array::from_fn(|at| self.0[at] | other.0[at]))
    }

    fn intersection(self, other: Self) -> Self {
        Self(std::array::from_fn(|at| self.0[at] & other.0[at]))
    }
}

/// Whether a `longjmp` is in progress. States that differ in that are kept apart if possible.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Default, Debug)]
pub(crate) enum Jump {
    #[default]
    Absent,
    InProgress,
    /// Either of the others.
    Possible,
}

impl Jump {
    /// Whether all executions of `other` belong to this case.
    pub(crate) fn includes(self, other: Self) -> bool {
        self == other || self == Self::Possible
    }
}

/// The slots that a state has names for.
#[derive(Clone, PartialEq, Default, Debug)]
pub(crate) struct Frame {
    /// The arguments of the current call, as they were at its entry.
    pub(crate) arguments: SmallVec<Slot, 4>,
    /// The local variables, in ascending order. An absent one is indeterminate.
    pub(crate) variables: SmallVec<(VarId, Slot), 8>,
}

impl Frame {
    fn slots(&self) -> impl Iterator<Item = Slot> {
        self.arguments.iter().copied().chain(self.variables.iter().map(|entry| entry.1))
    }

    fn slots_mut(&mut self) -> impl Iterator<Item = &mut Slot> {
        self.arguments.iter_mut().chain(self.variables.iter_mut().map(|entry| &mut entry.1))
    }
}

/// What is known about the local variables and some terms at a point.
#[derive(PartialEq, Default, Debug)]
pub(crate) struct State {
    pub(crate) frame: Frame,
    /// The facts, of which the latest is last.
    pub(crate) facts: Vec<Fact>,
    /// The values of the slots.
    pub(crate) values: Vec<Value>,
    /// The global pointers that no longer hold their initial null.
    pub(crate) assigned: Globals,
    pub(crate) jump: Jump,
    pub(crate) actors: Actors,
}

/// A copy is about to be extended, so it gets spare capacity.
impl Clone for State {
    fn clone(&self) -> Self {
        fn roomy<T: Copy>(items: &[T]) -> Vec<T> {
            let mut copy = Vec::with_capacity(items.len() + 6);
            copy.extend_from_slice(items);
            copy
        }
        steps::charge(crate::POINTS_TO_VALUE_COST, self.values.len().saturating_sub(MAX_FACTS));
        let (facts, values) = (roomy(&self.facts), roomy(&self.values));
        Self { frame: self.frame.clone(), facts, values, ..*self }
    }
}

impl Index<Slot> for State {
    type Output = Value;

    fn index(&self, slot: Slot) -> &Value {
        &self.values[slot.index()]
    }
}

impl IndexMut<Slot> for State {
    fn index_mut(&mut self, slot: Slot) -> &mut Value {
        &mut self.values[slot.index()]
    }
}

impl State {
    pub(crate) fn add(&mut self, value: Value) -> Slot {
        self.values.push(value);
        Slot::new(self.values.len() - 1)
    }

    /// The slot of a local variable.
    pub(crate) fn local(&mut self, var: VarId) -> Slot {
        if let Ok(at) = self.frame.variables.binary_search_by_key(&var, |entry| entry.0) {
            return self.frame.variables[at].1;
        }
        let slot = self.add(Value::INDETERMINATE);
        self.set_local(var, slot);
        slot
    }

    pub(crate) fn set_local(&mut self, var: VarId, slot: Slot) {
        let variables = &mut self.frame.variables;
        match variables.binary_search_by_key(&var, |entry| entry.0) {
            Ok(at) => variables[at].1 = slot,
            Err(at) => variables.insert(at, (var, slot)),
        }
    }

    /// Gives the state exactly the variables `live`, which are in ascending order.
    pub(crate) fn keep_variables(&mut self, live: &[VarId]) {
        if !self.variables().eq(live.iter().copied()) {
            self.frame.variables = live.iter().map(|&var| (var, self.local(var))).collect();
        }
    }

    fn variables(&self) -> impl Iterator<Item = VarId> {
        self.frame.variables.iter().map(|entry| entry.0)
    }

    /// Gives this state and `other` the variables that either has.
    pub(crate) fn share_variables(&mut self, other: &mut Self) {
        if !self.variables().eq(other.variables()) {
            let all = Vec::from_iter(self.variables().merge(other.variables()).dedup());
            self.keep_variables(&all);
            other.keep_variables(&all);
        }
    }

    /// The slot that equals `term`, if a fact says so.
    pub(crate) fn find(&self, term: Term) -> Option<Slot> {
        self.facts.iter().rfind(|fact| fact.term == term).map(|fact| fact.slot)
    }

    /// The terms that equal `slot`.
    pub(crate) fn terms_of(&self, slot: Slot) -> impl Iterator<Item = Term> {
        self.facts.iter().filter(move |fact| fact.slot == slot).map(|fact| fact.term)
    }

    /// Adds a slot for `term`, which has just been evaluated to `value`.
    pub(crate) fn define(&mut self, term: Term, value: Value) -> Slot {
        let slot = self.add(value);
        self.push(Fact { term, slot, is_informative: false });
        slot
    }

    /// Notes that `term`, which has no fact, equals `slot`.
    pub(crate) fn equate(&mut self, term: Term, slot: Slot) {
        self.push(Fact { term, slot, is_informative: true });
    }

    fn push(&mut self, fact: Fact) {
        if self.facts.len() >= MAX_FACTS {
            self.facts.drain(..MAX_FACTS / 4);
        }
        self.facts.push(fact);
    }

    /// Drops the slots that nothing refers to, if they are many. That renumbers the others.
    pub(crate) fn collect_garbage(&mut self) {
        if self.values.len()
            > 2 * (MAX_FACTS + self.frame.variables.len() + self.frame.arguments.len())
        {
            *self = self.compacted(MAX_FACTS);
        }
    }

    /// This state with another `frame`, and with its facts only if it `has_facts`.
    pub(crate) fn with_frame(&self, mut frame: Frame, has_facts: bool) -> Self {
        if has_facts {
            return Self { frame, facts: self.facts.clone(), values: self.values.clone(), ..*self };
        }
        let named = SmallVec::<Slot, 8>::from_iter(frame.slots());
        for slot in frame.slots_mut() {
            *slot = Slot::new(named.iter().position(|it| it == slot).expect("it is listed"));
        }
        let values = named.iter().map(|&slot| self[slot]).collect();
        Self { frame, facts: Vec::new(), values, ..*self }
    }

    /// A copy with only the slots that have a name, and about `most` facts: the latest informative
    /// ones, and those that lead to their operands.
    pub(crate) fn compacted(&self, most: usize) -> Self {
        let mut is_named = vec![false; self.values.len()];
        self.frame.slots().for_each(|slot| is_named[slot.index()] = true);
        let (mut is_reached, mut facts) = (is_named.clone(), Vec::new());
        for fact in &self.facts {
            if fact.term.renamed(|slot| is_reached[slot.index()].then_some(slot)).is_some() {
                is_reached[fact.slot.index()] = true;
                facts.push(*fact);
            }
        }
        let (mut is_operand, mut kept) = (vec![false; self.values.len()], Vec::new());
        for fact in facts.into_iter().rev() {
            let is_wanted = fact.is_informative || is_named[fact.slot.index()];
            if is_operand[fact.slot.index()] || is_wanted && kept.len() < most {
                for operand in fact.term.operands.into_iter().filter(|&it| it != Slot::ABSENT) {
                    is_operand[operand.index()] = !is_named[operand.index()];
                }
                kept.push(fact);
            }
        }
        kept.reverse();
        let (mut state, pairs) = self.common_structure(&kept, self);
        state.values = pairs.iter().map(|&[slot, _]| self[slot]).collect();
        state
    }

    /// The names and those of the `facts` of this state that `other` has too, without values. Each
    /// slot of the result stands for the returned pair of a slot of this state and one of `other`.
    fn common_structure(&self, facts: &[Fact], other: &Self) -> (Self, Vec<[Slot; 2]>) {
        let mut pairs = Pairs { first: vec![None; self.values.len()], all: Vec::new() };
        let mut frame = self.frame.clone();
        for (ours, theirs) in frame.slots_mut().zip(other.frame.slots()) {
            *ours = pairs.slot_for([*ours, theirs]);
        }
        let mut common = Vec::with_capacity(facts.len());
        for fact in facts {
            if let Some(term) = fact.term.renamed(|slot| pairs.first[slot.index()])
                && let Some(theirs) = term.renamed(|slot| Some(pairs.all[slot.index()][1]))
                && let Some(theirs) = other.find(theirs)
            {
                common.push(Fact { term, slot: pairs.slot_for([fact.slot, theirs]), ..*fact });
            }
        }
        (Self { frame, facts: common, values: Vec::new(), ..*self }, pairs.all)
    }

    /// The slot of `other` for each slot of this state, if `other` has all its equalities. `None` also
    /// if this state is not compacted.
    fn embedding(&self, other: &Self) -> Option<SmallVec<Slot, 64>> {
        let mut images = SmallVec::new();
        // The slots are numbered in the order of their first occurrences.
        let map = |images: &mut SmallVec<Slot, 64>, ours: Slot, theirs: Slot| {
            if ours.index() == images.len() {
                images.push(theirs);
            }
            (*images.get(ours.index())? == theirs).then_some(())
        };
        for (ours, theirs) in self.frame.slots().zip(other.frame.slots()) {
            map(&mut images, ours, theirs)?;
        }
        for fact in &self.facts {
            let theirs =
                other.find(fact.term.renamed(|slot| images.get(slot.index()).copied())?)?;
            map(&mut images, fact.slot, theirs)?;
        }
        Some(images)
    }

    /// Whether this compacted state includes `other`.
    pub(crate) fn includes(&self, other: &Self, memory: &mut Memory) -> bool {
        let is_comparable = self.jump.includes(other.jump)
            && self.actors.contains(other.actors)
            && self.assigned.intersection(other.assigned) == self.assigned
            && self.variables().eq(other.variables());
        let Some(images) = is_comparable.then(|| self.embedding(other)).flatten() else {
            return false;
        };
        self.values.iter().zip(images).all(|(own, image)| {
            *own == other[image] || {
                let mut joined = own.join(&other[image], &mut memory.sets);
                memory.simplify(&mut joined);
                joined == *own
            }
        })
    }

    /// Makes this compacted state include `new`, which has the same variables. Returns whether it
    /// has changed.
    pub(crate) fn absorb(&mut self, new: &Self, widening: Widening, memory: &mut Memory) -> bool {
        let assigned = self.assigned.intersection(new.assigned);
        let mut has_changed = std::mem::replace(&mut self.assigned, assigned) != assigned;
        has_changed |= !self.actors.contains(new.actors);
        self.actors |= new.actors;
        if !self.jump.includes(new.jump) {
            (self.jump, has_changed) = (Jump::Possible, true);
        }
        let images = self.embedding(new).unwrap_or_else(|| {
            let (mut state, pairs) = self.common_structure(&self.facts, new);
            state.values = pairs.iter().map(|&[ours, _]| self[ours]).collect();
            (*self, has_changed) = (state, true);
            pairs.iter().map(|&[_, theirs]| theirs).collect()
        });
        for (old, image) in self.values.iter_mut().zip(images) {
            if *old != new[image] {
                let mut joined = old.widen(&new[image], widening, &mut memory.sets);
                memory.simplify(&mut joined);
                has_changed |= std::mem::replace(old, joined) != joined;
            }
        }
        has_changed
    }
}

/// The pairs of slots of two states that become the slots of their join.
struct Pairs {
    all: Vec<[Slot; 2]>,
    /// For each slot of the first state, the first pair that has it.
    first: Vec<Option<Slot>>,
}

impl Pairs {
    fn slot_for(&mut self, pair: [Slot; 2]) -> Slot {
        let new = Slot::new(self.all.len());
        let first = self.first[pair[0].index()].get_or_insert(new).index();
        if let Some(distance) = self.all[first..].iter().position(|&known| known == pair) {
            return Slot::new(first + distance);
        }
        self.all.push(pair);
        new
    }
}
