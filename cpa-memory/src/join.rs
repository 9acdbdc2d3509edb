// SPDX-License-Identifier: Apache-2.0
//! The join of two states by anti-unification.
//!
//! The two states are walked in parallel. Values that differ get new symbols (`generalisation`), so
//! that each side is an instance of the result; `templates` then bounds those symbols.

use std::sync::Arc;

use cfa::{IntTy, VarId};
use itertools::Itertools;
use numeric::Interval;
use rustc_hash::FxHashMap;
use steps::Cost;

use crate::bits::Bits;
use crate::contents::{Cell, Contents, Places, Segment, clamped};
use crate::context::Context;
use crate::form::{Form, Symbol};
use crate::generalisation::Row;
use crate::memory::is_trivial;
use crate::state::{Effects, Map, State, View};
use crate::templates::Widening;
use crate::value::{Base, Flags, Hull, Object, Referent, Value};

/// What a base of a general state stands for in an instance of it.
#[derive(Clone, Copy, PartialEq, Debug)]
pub(crate) enum BaseInstance {
    /// The base has no counterpart: it occurs only in objects that do not exist in the instance.
    Absent,
    Null,
    Number,
    Base(Base),
}

/// The values of symbols that turn a general state into one of its instances. Symbols that are not
/// listed stand for themselves.
#[derive(Clone, Default, Debug)]
pub struct Substitution {
    pub(crate) forms: FxHashMap<Symbol, Form>,
    pub(crate) bases: FxHashMap<Symbol, BaseInstance>,
}

impl Substitution {
    pub(crate) fn apply(&self, form: &Form) -> Option<Form> {
        form.substituted(|symbol| {
            Some(self.forms.get(&symbol).copied().unwrap_or(Form::symbol(symbol)))
        })
    }
}

/// A form of the joined state, with the two forms of the operands that it generalises.
pub(crate) struct Generalised {
    pub(crate) form: Form,
    pub(crate) instances: [Form; 2],
    pub(crate) ty: IntTy,
    /// The object, if the form is an offset.
    pub(crate) base: Base,
}

pub(crate) struct Join<'s> {
    pub(crate) context: &'s Context,
    pub(crate) sides: [&'s mut State; 2],
    /// The first symbol that may have different values in the two joined states. All later symbols
    /// may differ too.
    pub(crate) first_own: Symbol,
    pub(crate) widening: Option<&'s Widening<'s>>,
    /// The symbols that the join introduces, in ascending order.
    pub(crate) symbols: Vec<Symbol>,
    pub(crate) instances: [Substitution; 2],
    pub(crate) generalised: Vec<Generalised>,
    /// For each joined pointer with a variable offset, the offset minus the size of its object. The
    /// join looks for an upper bound of each of these forms.
    pub(crate) overhangs: Vec<Form>,
    pub(crate) equalities: Vec<Form>,
    /// The known bits of the new symbols that stand for packed values, and their types.
    pub(crate) bits: FxHashMap<Symbol, (Bits, IntTy)>,
    /// The rows of the Gaussian elimination in echelon form, keyed by the latest symbol of each
    /// row's difference.
    pub(crate) rows: FxHashMap<Option<Symbol>, Row>,
    pub(crate) known: FxHashMap<[Form; 2], Form>,
    bases: Vec<([BaseInstance; 2], Base)>,
    pub(crate) referents: Vec<(Symbol, Referent)>,
    /// `Some` while the join postpones forms that have no value in one operand. The flag tells
    /// whether a form has been postponed.
    pub(crate) postponed: Option<bool>,
}

/// The result of [`State::generalise`].
pub(crate) struct Joined {
    pub(crate) state: State,
    /// The substitution that instantiates the joined state to the second operand.
    pub(crate) instance: Substitution,
    /// The comparisons of the widening, restated over the symbols of the joined state.
    pub(crate) comparisons: Vec<Form>,
}

impl State {
    /// An upper bound of two states.
    pub(crate) fn join(mut self, context: &Context, mut other: Self) -> Self {
        steps::charge(Cost::MEMORY_JOIN, self.size() + self.memory.0.len());
        self.generalise(context, &mut other, Symbol::MAX, None).state
    }

    /// The states, or else their join if there are more than `most`.
    pub(crate) fn at_most(context: &Context, states: Vec<Self>, most: usize) -> Vec<Self> {
        if states.len() <= most {
            states
        } else {
            Vec::from_iter(states.into_iter().reduce(|one, other| one.join(context, other)))
        }
    }

    /// Joins this state with `other`, or widens if `widening` is given. In the result, new symbols
    /// replace all symbols from `first_own` on. The only change to the operands is that some of
    /// their values get symbols.
    pub(crate) fn generalise(
        &mut self,
        context: &Context,
        other: &mut Self,
        first_own: Symbol,
        widening: Option<&Widening<'_>>,
    ) -> Joined {
        // What is read here is of no use to the program.
        let footprint = context.footprint.take();
        let mut join = Join {
            context,
            sides: [self, other],
            first_own,
            widening,
            symbols: Vec::new(),
            instances: Default::default(),
            generalised: Vec::new(),
            overhangs: Vec::new(),
            equalities: Vec::new(),
            bits: FxHashMap::default(),
            rows: FxHashMap::default(),
            known: FxHashMap::default(),
            bases: Vec::new(),
            referents: Vec::new(),
            postponed: Some(false),
        };
        let mut state = join.locations();
        if join.postponed.take() == Some(true) {
            state = join.locations();
        }
        join.add_referents(&mut state);
        let comparisons = join.constrain(&mut state);
        state.collected = state.size();
        context.charge(20 + state.collected);
        context.footprint.replace(footprint);
        let [_, instance] = join.instances;
        Joined { state, instance, comparisons }
    }

    /// What a base of a general state stands for when it is matched with the resolved `value` of
    /// this state.
    pub(crate) fn base_instance(&self, context: &Context, value: &Value) -> BaseInstance {
        match value.base {
            Base::None if self.referent(context, value).pointee.flags == Flags::NULL => {
                BaseInstance::Null
            }
            Base::None => BaseInstance::Number,
            base => BaseInstance::Base(base),
        }
    }

    /// The value of type `ty` at `offset` in `contents`, from a cell or else from segments, zeros
    /// or a table. `None` if nothing is known.
    pub(crate) fn peek(
        &mut self,
        context: &Context,
        contents: &Contents,
        offset: i64,
        ty: IntTy,
    ) -> Option<Value> {
        let bytes = (ty.bits / 8).into();
        if let Some(&value) = contents.cell(offset, bytes) {
            return Some(value);
        }
        let hull = self.read_hull(context, contents, Places::one(offset, bytes), None)?;
        Some(self.instance(context, &hull, ty))
    }

    /// The segment of `contents` on the grid of `wanted`, if any. If `wanted` has a constant end
    /// and other facts cover all elements up to there, builds a segment with that end.
    pub(crate) fn peek_segment(
        &self,
        context: &Context,
        contents: &Contents,
        wanted: &Segment,
    ) -> Option<Segment> {
        let (grid, own) = (wanted.grid, contents.segments.iter().find(|it| it.grid == wanted.grid));
        let is_shorter =
            |end: i128| own.is_none_or(|own| own.end.as_constant().is_some_and(|it| it < end));
        if let Some(end) =
            wanted.end.as_constant().filter(|&end| is_shorter(end) && end > grid.start.into())
        {
            let last = grid.next(clamped(end)) - grid.stride;
            if let Some(values) = self.read_hull(context, contents, Places { grid, last }, None) {
                return Some(Segment { values: Some(values), ..*wanted });
            }
        }
        own.cloned()
    }
}

impl Effects {
    fn join(&self, other: &Self) -> Self {
        Self {
            aged: self.aged.union(&other.aged),
            freed: self.freed.union(&other.freed),
            out_of_scope: self.out_of_scope.union(&other.out_of_scope),
            damage: self.damage.max(other.damage),
        }
    }

    pub(crate) fn leq(&self, other: &Self) -> bool {
        self.join(other) == *other
    }
}

impl Join<'_> {
    /// Whether a symbol has the same meaning on both sides.
    pub(crate) fn is_shared(&self, symbol: Symbol) -> bool {
        symbol < self.first_own && self.sides.iter().all(|side| side.constraints.has(symbol))
    }

    fn is_shared_base(&self, base: Symbol) -> bool {
        base < self.first_own && self.sides.iter().all(|side| side.referents.get(base).is_some())
    }

    /// Joins the variables, the memory and the views of both sides. The returned state still lacks
    /// its referents and constraints.
    fn locations(&mut self) -> State {
        let scopes = (0..self.sides[0].scopes.len()).map(|depth| self.scope(depth)).collect();
        let (memory, views) = (self.memory(), self.views());
        let [a, b] = &self.sides;
        // A candidate gives its own symbols new values, so a symbol that both sides have need not
        // be the result of the same operation on both.
        let operations = a.operations.iter().filter(|operation| {
            operation.is_older(self.first_own) && b.operations.contains(operation)
        });
        State {
            scopes,
            memory,
            views: views.into(),
            operations: Arc::new(operations.copied().collect()),
            exposed: a.exposed.union(&b.exposed),
            is_open: a.is_open || b.is_open,
            concurrent: a.concurrent.max(b.concurrent),
            effects: a.effects.join(&b.effects),
            ..State::initial()
        }
    }

    fn scope(&mut self, depth: usize) -> Map<VarId, Value> {
        let [a, b] = [0, 1].map(|side| self.sides[side].scopes[depth].clone());
        if a.is_same(&b) && a.iter().all(|entry| entry.1.is_older(self.first_own)) {
            return a;
        }
        let mut entries = Vec::with_capacity(a.0.len());
        for (var, values) in a.zip(&b) {
            let is_pointer = self.context.is_pointer(var)
                || values.iter().flatten().any(|it| it.base != Base::None);
            if values.contains(&None)
                && (!is_pointer
                    || self
                        .sides
                        .iter()
                        .zip(values)
                        .any(|(side, value)| side.is_open && value.is_none()))
            {
                continue;
            }
            let values = [0, 1].map(|side| {
                Some(
                    values[side]
                        .copied()
                        .unwrap_or_else(|| self.sides[side].absent_value(self.context, var)),
                )
            });
            entries.push((var, self.value(values)));
        }
        Map(entries.into())
    }

    fn memory(&mut self) -> Map<Object, Arc<Contents>> {
        let [a, b] = [0, 1].map(|side| self.sides[side].memory.clone());
        if a.is_same(&b) && self.first_own == Symbol::MAX {
            return a;
        }
        let mut entries = Vec::with_capacity(a.0.len());
        for (object, both) in a.zip(&b) {
            match both {
                [Some(a), Some(b)] if Arc::ptr_eq(a, b) && a.is_older(self.first_own) => {
                    entries.push((object, Arc::clone(a)))
                }
                _ => {
                    let both = [0, 1].map(|side| self.sides[side].contents(self.context, object));
                    let contents = self.contents(both.each_ref().map(Option::as_deref));
                    let is_default = |side: usize| {
                        [&a, &b][side].get(object).is_none()
                            && both[side].as_deref() == Some(&contents)
                    };
                    if !(0..2).any(|side| {
                        is_default(side) && self.sides[side].is_open >= self.sides[1 - side].is_open
                    }) {
                        entries.push((object, contents.into()));
                    }
                }
            }
        }
        Map(entries.into())
    }

    fn views(&mut self) -> Vec<View> {
        let [a, b] = [0, 1].map(|side| Arc::clone(&self.sides[side].views));
        let mut views = Vec::new();
        let is_plain = self.first_own == Symbol::MAX;
        if !is_plain {
            let is_invariant = |view: &&View| {
                self.first_own > Symbol::ORIGIN
                    && view.is_older(self.first_own)
                    && b.iter().any(|it| it.is_same(view))
            };
            return a.iter().filter(is_invariant).copied().collect();
        }
        for view in a.iter() {
            let is_same = |other: &&View| {
                (other.base, other.offset, other.value.ty, other.region)
                    == (view.base, view.offset, view.value.ty, view.region)
            };
            if let Some(other) = b.iter().find(is_same) {
                views.push(View {
                    value: self.value([Some(view.value), Some(other.value)]),
                    is_pending: view.is_pending || other.is_pending,
                    ..*view
                });
            }
        }
        views
    }

    fn contents(&mut self, both: [Option<&Contents>; 2]) -> Contents {
        let word = self.context.signed_word();
        let [Some(a), Some(b)] = both else {
            let side = usize::from(both[0].is_none());
            let mut contents = both[side].expect("the object exists on one side").clone();
            for cell in &mut contents.cells {
                cell.value = self.value([0, 1].map(|at| Some(cell.value).filter(|_| at == side)));
            }
            let ends = contents.segments.iter_mut().map(|segment| &mut segment.end);
            ends.chain(&mut contents.terminator)
                .for_each(|form| *form = self.expressed(side, form));
            return contents;
        };
        let is_many = a.is_many || b.is_many;
        if is_many
            && !(a.cells.is_empty()
                && b.cells.is_empty()
                && a.is_older(Symbol::ORIGIN)
                && b.is_older(Symbol::ORIGIN))
        {
            let [a, b] = [0, 1]
                .map(|side| self.sides[side].folded(self.context, [a, b][side], [a, b][side]));
            return self.contents([Some(&a), Some(&b)]);
        }
        let mut result = Contents {
            zeros: a.common_zeros(b),
            is_many,
            ..Contents::arbitrary(a.referenced.union(&b.referenced))
        };
        let mut end = 0;
        for pair in a.cells.iter().merge_join_by(&b.cells, |a, b| a.offset.cmp(&b.offset)) {
            let (ours, theirs) = pair.left_and_right();
            let Cell { offset, value } = *ours
                .into_iter()
                .chain(theirs)
                .rev()
                .max_by_key(|cell| cell.value.bytes())
                .expect("one side has the cell");
            let value = if offset < end {
                continue;
            } else if ours == theirs && value.is_older(self.first_own) {
                value
            } else if let Some(ours) = self.sides[0].peek(self.context, a, offset, value.ty)
                && let Some(theirs) = self.sides[1].peek(self.context, b, offset, value.ty)
            {
                let is_arbitrary = |side: usize, value: &Value| {
                    value.bytes() == 1
                        && value.base == Base::None
                        && Interval::of_type(value.ty)
                            .leq(self.sides[side].constraints.interval(&value.form))
                };
                if self.widening.is_some() && (is_arbitrary(0, &ours) || is_arbitrary(1, &theirs)) {
                    continue;
                }
                self.value([Some(ours), Some(theirs)])
            } else {
                continue;
            };
            result.cells.push(Cell { offset, value });
            end = offset + value.bytes();
        }
        for wanted in a.segments.iter().chain(&b.segments) {
            if result.segments.iter().all(|segment| segment.grid != wanted.grid)
                && let Some(ours) = self.sides[0].peek_segment(
                    self.context,
                    a,
                    b.segments.iter().find(|it| it.grid == wanted.grid).unwrap_or(wanted),
                )
                && let Some(theirs) = self.sides[1].peek_segment(self.context, b, wanted)
            {
                let values = self.hull(ours.values, theirs.values);
                if !values.as_ref().is_some_and(|values| is_trivial(values, wanted.grid)) {
                    let end = self.form([ours.end, theirs.end], word, Base::None);
                    result.segments.push(Segment { grid: wanted.grid, end, values });
                }
            }
        }
        result.ends_with_zero = a.ends_with_zero && b.ends_with_zero;
        if let (Some(ours), Some(theirs)) = (a.terminator, b.terminator) {
            result.terminator = Some(self.form([ours, theirs], word, Base::None));
        }
        if self.widening.is_some_and(|widening| !widening.keeps_relations) {
            result.zeros.retain(|zeros| a.zeros.contains(zeros));
        }
        result
    }

    fn hull(&self, ours: Option<Hull>, theirs: Option<Hull>) -> Option<Hull> {
        match (ours, theirs) {
            (Some(ours), Some(theirs)) if self.widening.is_some_and(|it| it.widens_hulls) => {
                Some(ours.widen(&theirs))
            }
            (Some(ours), Some(theirs)) => Some(ours.join(&theirs)),
            (ours, theirs) => ours.or(theirs),
        }
    }

    /// Joins the values that a variable or cell has on the two sides. `None` means that a side
    /// lacks the value; at least one side must have it.
    fn value(&mut self, values: [Option<Value>; 2]) -> Value {
        if let [Some(a), Some(b)] = values
            && a == b
            && a.is_older(self.first_own)
        {
            return a;
        }
        // A base that both sides have stays, although one side may know it better.
        let is_shared = matches!(values, [Some(a), Some(b)] if a.base == b.base && matches!(a.base, Base::Symbol(base) if self.is_shared_base(base)));
        let given = values[0].or(values[1]).expect("one side has the value");
        let values = [0, 1]
            .map(|side| values[side].map(|value| self.sides[side].resolved(self.context, value)));
        if !is_shared && values.iter().flatten().all(|value| value.base == Base::None) {
            let is_packed = values.iter().flatten().any(|value| value.is_packed);
            let form = match values.map(|value| value.map(|it| it.form)) {
                [Some(a), Some(b)] if is_packed => self.packed([a, b], given.ty),
                [Some(a), Some(b)] => self.form([a, b], given.ty, Base::None),
                [a, b] => self.expressed(usize::from(a.is_none()), &a.or(b).unwrap_or(Form::ZERO)),
            };
            return Value { is_packed, ..Value::number(form, given.ty) };
        }
        let referents = [0, 1]
            .map(|side| values[side].map(|value| self.sides[side].referent(self.context, &value)));
        let base = if is_shared { given.base } else { self.base(&values, &referents) };
        let offsets = [0, 1].map(|side| {
            let referent = referents[side].as_ref().filter(|it| it.pointee.has_objects())?;
            Some((values[side]?.form, referent.size))
        });
        let size = match base {
            Base::Symbol(base) if !is_shared => {
                self.referents.iter().find(|it| it.0 == base).map(|it| it.1.size)
            }
            _ => None,
        };
        let size = size.or(offsets[0].or(offsets[1]).map(|it| it.1)).unwrap_or(Form::ZERO);
        let ty = IntTy { signed: true, ..given.ty };
        let form = match offsets {
            [Some(a), Some(b)] => self.form([a.0, b.0], ty, base),
            [None, None] => Form::ZERO,
            [a, b] => {
                let (side, (offset, size)) =
                    (usize::from(a.is_none()), a.or(b).expect("one side has an offset"));
                let is_fixed = offset.terms().is_empty()
                    || offset.terms() == size.terms()
                    || values[1 - side].is_none();
                if is_fixed {
                    self.expressed(side, &offset)
                } else {
                    self.offset_or_zero(side, offset, base)
                }
            }
        };
        if self.postponed != Some(true) {
            self.overhangs.extend(form.minus(&size).filter(|_| form.as_constant().is_none()));
        }
        let is_displaced = values.iter().flatten().any(|value| value.is_displaced);
        Value { is_displaced, ..Value::pointer(base, form, given.ty) }
    }

    fn base(&mut self, values: &[Option<Value>; 2], referents: &[Option<Referent>; 2]) -> Base {
        let instances = [0, 1].map(|side| {
            values[side].map_or(BaseInstance::Absent, |it| {
                self.sides[side].base_instance(self.context, &it)
            })
        });
        let is_one_sided = instances.contains(&BaseInstance::Absent);
        let given = instances[usize::from(instances[0] == BaseInstance::Absent)];
        match given {
            BaseInstance::Base(base @ Base::Declared(_))
                if is_one_sided || instances[0] == instances[1] =>
            {
                return base;
            }
            BaseInstance::Base(base @ Base::Symbol(symbol))
                if is_one_sided && self.is_shared_base(symbol) =>
            {
                return base;
            }
            _ => {}
        }
        let fits = |known: &[BaseInstance; 2]| {
            (0..2).all(|side| {
                known[side] == instances[side]
                    || instances[side] == BaseInstance::Absent
                        && matches!(known[side], BaseInstance::Base(_))
            })
        };
        let known = self
            .bases
            .iter()
            .find(|known| fits(&known.0))
            .map(|known| (known.0 == instances, known.1));
        let sizes = referents
            .each_ref()
            .map(|it| it.as_ref().filter(|it| it.pointee.has_objects()).map(|it| it.size));
        match known {
            Some((false, base)) => return base,
            Some((true, base)) if self.postponed.is_some() || !sizes.contains(&None) => {
                return base;
            }
            None if is_one_sided && self.postponed.is_some() => {
                self.postponed = Some(true);
                return Base::None;
            }
            _ => {}
        }
        let size = match sizes {
            [Some(a), Some(b)] => self.form([a, b], self.context.word, Base::None),
            [None, None] => Form::ZERO,
            [a, b] => self.capacity(
                usize::from(a.is_none()),
                a.or(b).unwrap_or(Form::ZERO),
                instances.contains(&BaseInstance::Null),
            ),
        };
        let least_size = self.least_size(referents, &size);
        if let Some((_, base)) = known {
            for (_, referent) in self.referents.iter_mut().filter(|it| Base::Symbol(it.0) == base) {
                (referent.size, referent.least_size) = (size, least_size);
            }
            return base;
        }
        let pointee =
            referents.iter().flatten().map(|it| it.pointee.clone()).reduce(|a, b| a.join(&b));
        let symbol = self.context.fresh();
        self.referents.push((
            symbol,
            Referent { pointee: pointee.expect("one side has the value"), size, least_size },
        ));
        self.bases.push((instances, Base::Symbol(symbol)));
        self.instances[1].bases.insert(symbol, instances[1]);
        Base::Symbol(symbol)
    }

    /// The form in the join for the `size` of an object in operand `side`. If the pointer is null
    /// in the other operand (`is_null`), prefers a multiple of a number that is 0 in that operand.
    fn capacity(&mut self, side: usize, size: Form, is_null: bool) -> Form {
        if let Some(bytes @ 1..) = size.as_constant().filter(|_| is_null) {
            if self.postponed.is_some() {
                self.postponed = Some(true);
                return size;
            }
            let multiple = |it: &Generalised| {
                let count = it.instances[side]
                    .as_constant()
                    .filter(|&count| count > 1 && bytes % count == 0)?;
                let is_capacity = it.instances[1 - side] == Form::ZERO
                    && it.base == Base::None
                    && it.ty.bits >= 32;
                Some((bytes / count, it.form)).filter(|_| is_capacity)
            };
            if let Some(form) = self
                .generalised
                .iter()
                .filter_map(multiple)
                .min()
                .and_then(|(factor, form)| form.times(factor))
            {
                return form;
            }
        }
        self.expressed(side, &size)
    }

    /// The least size of the object of a joined pointer, provided that the joined `size` is 0
    /// whenever the pointer is null.
    fn least_size(&self, referents: &[Option<Referent>; 2], size: &Form) -> Option<i128> {
        let flags =
            referents.iter().flatten().fold(Flags::empty(), |all, it| all | it.pointee.flags);
        if size.terms().is_empty() || flags & Flags::NO_OBJECT != Flags::NULL {
            return None;
        }
        let mut least = i128::MAX;
        for (side, referent) in
            referents.iter().enumerate().filter_map(|(side, it)| Some((side, it.as_ref()?)))
        {
            let constraints = &self.sides[side].constraints;
            if !referent.pointee.has_objects() {
                constraints
                    .is_within(&self.instances[side].apply(size)?, Interval::constant(0))
                    .then_some(())?;
            } else if referent.pointee.flags.contains(Flags::NULL) {
                least = least.min(referent.least_size?);
            } else {
                least = least.min(constraints.interval(&referent.size).low.max(0));
            }
        }
        Some(least)
    }

    fn add_referents(&mut self, state: &mut State) {
        let [a, b] = [0, 1].map(|side| &self.sides[side].referents);
        if a.is_same(b) && self.first_own == Symbol::MAX && self.referents.is_empty() {
            state.referents = a.clone();
            return;
        }
        let shared =
            a.zip(b).filter(|entry| entry.0 < self.first_own).filter_map(|(base, [a, b])| {
                let (a, b) = (a?, b?);
                let least_size = a.least_size.zip(b.least_size).map(|(a, b)| a.min(b));
                Some((
                    base,
                    Referent { pointee: a.pointee.join(&b.pointee), size: a.size, least_size },
                ))
            });
        state.referents = Map(Arc::new(shared.chain(self.referents.iter().cloned()).collect()));
    }
}
