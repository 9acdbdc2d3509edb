// SPDX-License-Identifier: Apache-2.0
//! Abstract states.

use std::sync::Arc;

use cfa::{BinOp, IntTy, RegionId, VarId};
use cfa_analysis::Damage;
use numeric::Interval;
use rustc_hash::FxHashSet;

use crate::constraints::{Constraints, INFINITY};
use crate::contents::Contents;
use crate::context::Context;
use crate::form::{Form, Symbol};
use crate::value::{Base, Flags, Hull, Object, Pointee, PointerHull, Referent, Targets, Value};

/// The most relations that survive garbage collection.
const MAX_RELATIONS: usize = 160;

/// A map as a sorted vector that is copied on write. States are small, and mostly share their parts.
#[derive(Clone, PartialEq, Debug)]
pub(crate) struct Map<K, V>(pub(crate) Arc<Vec<(K, V)>>);

impl<K, V> Default for Map<K, V> {
    fn default() -> Self {
        Self(Arc::default())
    }
}

impl<K: Ord + Copy, V: Clone> Map<K, V> {
    fn search(&self, key: K) -> Result<usize, usize> {
        self.0.binary_search_by_key(&key, |entry| entry.0)
    }

    pub(crate) fn get(&self, key: K) -> Option<&V> {
        self.search(key).ok().map(|at| &self.0[at].1)
    }

    pub(crate) fn get_mut(&mut self, key: K) -> Option<&mut V> {
        let at = self.search(key).ok()?;
        Some(&mut self.entries_mut()[at].1)
    }

    pub(crate) fn entries_mut(&mut self) -> &mut Vec<(K, V)> {
        Arc::make_mut(&mut self.0)
    }

    pub(crate) fn insert(&mut self, key: K, value: V) {
        match self.search(key) {
            Ok(at) => self.entries_mut()[at].1 = value,
            Err(at) => self.entries_mut().insert(at, (key, value)),
        }
    }

    pub(crate) fn remove(&mut self, key: K) -> Option<V> {
        let at = self.search(key).ok()?;
        Some(self.entries_mut().remove(at).1)
    }

    pub(crate) fn iter(&self) -> std::slice::Iter<'_, (K, V)> {
        self.0.iter()
    }

    pub(crate) fn retain(&mut self, keep: impl Fn(K, &V) -> bool) {
        if !self.iter().all(|entry| keep(entry.0, &entry.1)) {
            self.entries_mut().retain(|entry| keep(entry.0, &entry.1));
        }
    }

    pub(crate) fn is_same(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.0, &other.0)
    }

    /// The keys of either map in ascending order, with the values that they have.
    pub(crate) fn zip<'a>(
        &'a self,
        other: &'a Self,
    ) -> impl Iterator<Item = (K, [Option<&'a V>; 2])> {
        itertools::merge_join_by(self.iter(), other.iter(), |a, b| a.0.cmp(&b.0)).map(|pair| {
            let (ours, theirs) = pair.left_and_right();
            let key = ours.or(theirs).expect("one map has the key").0;
            (key, [ours, theirs].map(|entry| entry.map(|entry| &entry.1)))
        })
    }
}

/// The fact that the bytes at a pointer hold a value, where a cell cannot state it.
#[derive(Clone, Copy, PartialEq, Debug)]
pub(crate) struct View {
    pub(crate) base: Base,
    pub(crate) offset: Form,
    pub(crate) region: RegionId,
    pub(crate) value: Value,
    /// Whether the viewed value is a character that is not yet known to be zero or nonzero, and so
    /// may end a string.
    pub(crate) is_pending: bool,
}

impl View {
    /// Whether all symbols were created before `first`.
    pub(crate) fn is_older(&self, first: Symbol) -> bool {
        self.value.is_older(first)
            && Value::pointer(self.base, self.offset, self.value.ty).is_older(first)
    }

    /// Whether the two views are equal apart from `is_pending`.
    pub(crate) fn is_same(&self, other: &Self) -> bool {
        *self == Self { is_pending: self.is_pending, ..*other }
    }
}

/// A nonlinear operation whose result has been given a symbol.
#[derive(Clone, Copy, PartialEq, Debug)]
pub(crate) struct Operation {
    /// The operator. `None` stands for wrapping the first operand into the type and dividing by its
    /// preserved stride.
    pub(crate) op: Option<BinOp>,
    pub(crate) ty: IntTy,
    pub(crate) operands: [Form; 2],
    pub(crate) result: Form,
}

impl Operation {
    /// Whether all symbols were created before `first`.
    pub(crate) fn is_older(&self, first: Symbol) -> bool {
        self.operands.iter().chain([&self.result]).all(|form| form.is_older(first))
    }
}

/// The allocations, releases and unknown writes since the entry of the function that is being
/// summarised. Callers update their pointers and memory accordingly.
#[derive(Clone, PartialEq, Default, Debug)]
pub(crate) struct Effects {
    /// The most recent objects of allocation sites that may have allocated again since the function
    /// entry.
    pub(crate) aged: Targets,
    pub(crate) freed: Targets,
    pub(crate) out_of_scope: Targets,
    /// The memory and the global variables that may have been written besides the footprint.
    pub(crate) damage: Damage,
}

/// An abstract state of the memory domain: symbolic values of variables and memory, with linear
/// constraints over the symbols. Stands for the concrete states that agree with these values for
/// some solution of the constraints.
#[derive(Clone, Debug)]
pub struct State {
    /// The global variables, and then the live ones of each active function. An absent variable is
    /// uninitialised, or holds any number.
    pub(crate) scopes: Vec<Map<VarId, Value>>,
    /// The contents of each object. An absent declared object has arbitrary contents. An absent
    /// allocated object does not exist.
    pub(crate) memory: Map<Object, Arc<Contents>>,
    pub(crate) referents: Map<Symbol, Referent>,
    pub(crate) constraints: Constraints,
    /// The known values at pointers that cells cannot express, the latest one last.
    pub(crate) views: Arc<Vec<View>>,
    pub(crate) operations: Arc<Vec<Operation>>,
    /// The objects whose address a number may be (the model PNVI-ae of ISO/IEC TS 6010).
    pub(crate) exposed: Targets,
    /// Whether unanalysed code has run, so that variables and objects which the state does not list
    /// may exist and hold anything.
    pub(crate) is_open: bool,
    /// What unanalysed code may change at any time, because it runs in another thread or as a
    /// handler.
    pub(crate) concurrent: Damage,
    pub(crate) effects: Effects,
    /// The size after the last garbage collection.
    pub(crate) collected: usize,
}

impl State {
    /// The state at the start of the program.
    pub(crate) fn initial() -> Self {
        Self {
            scopes: vec![Map::default(); 2],
            memory: Map::default(),
            referents: Map::default(),
            constraints: Constraints::default(),
            views: Arc::default(),
            operations: Arc::default(),
            exposed: Targets::default(),
            is_open: false,
            concurrent: Damage::None,
            effects: Effects::default(),
            collected: 0,
        }
    }

    /// The state that includes all states with `scopes` variable scopes, after any effects.
    pub(crate) fn top(context: &Context, scopes: usize) -> Self {
        let mut state = Self { scopes: vec![Map::default(); scopes], ..Self::initial() };
        state.clobber(context, Damage::All);
        state.concurrent = context.tables.interference.at_worst();
        state.end_lifetimes(context, &Targets::ALL, Flags::DEAD);
        state
    }

    /// The variables of the innermost function.
    pub(crate) fn frame(&self) -> &Map<VarId, Value> {
        &self.scopes[self.scopes.len() - 1]
    }

    pub(crate) fn frame_mut(&mut self) -> &mut Map<VarId, Value> {
        self.scopes.last_mut().expect("a function is active")
    }

    fn scope_of(&self, context: &Context, var: VarId, writes: bool) -> usize {
        if !context.is_global(var) {
            return self.scopes.len() - 1;
        }
        *context.footprint.borrow_mut().globals.entry(var).or_default() |= writes;
        0
    }

    /// Sets `var` to `value`. Does nothing if the program never reads `var`.
    pub(crate) fn assign(&mut self, context: &Context, var: VarId, value: Value) {
        if !context.tables.is_read[var.index()] {
            return;
        }
        let (scope, ty) =
            (self.scope_of(context, var, true), context.module().vars[var.index()].ty);
        self.scopes[scope].insert(var, Value { ty, ..value });
    }

    pub(crate) fn read(&mut self, context: &Context, var: VarId) -> Value {
        let scope = self.scope_of(context, var, false);
        if let Some(&value) = self.scopes[scope].get(var) {
            return self.resolved(context, value);
        }
        let value = self.absent_value(context, var);
        self.scopes[scope].insert(var, value);
        value
    }

    /// A fresh value for a `var` that the state does not list: arbitrary if unanalysed code has
    /// run, and otherwise uninitialised.
    pub(crate) fn absent_value(&mut self, context: &Context, var: VarId) -> Value {
        if self.is_open {
            self.foreign_value(context, var)
        } else {
            self.uninitialised_value(context, var)
        }
    }

    pub(crate) fn uninitialised_value(&mut self, context: &Context, var: VarId) -> Value {
        let ty = context.module().vars[var.index()].ty;
        if context.is_pointer(var) {
            self.any_pointer(context, Pointee::nothing(Flags::INVALID), ty)
        } else {
            self.any_number(context, ty)
        }
    }

    /// Any value that the environment can give a variable.
    pub(crate) fn foreign_value(&mut self, context: &Context, var: VarId) -> Value {
        let ty = context.module().vars[var.index()].ty;
        if context.is_pointer(var) {
            return self.any_pointer(context, Pointee::ANY, ty);
        }
        self.exposed = Targets::ALL;
        self.any_number(context, ty)
    }

    /// A fresh symbol that may have any value in `range`, or a constant if `range` has only one
    /// value.
    pub(crate) fn unknown(&mut self, context: &Context, range: Interval) -> Form {
        if let Some(value) = range.as_constant().filter(|value| value.abs() < 1 << 70) {
            return Form::constant(value);
        }
        let symbol = context.fresh();
        self.constraints.declare(symbol, range);
        Form::symbol(symbol)
    }

    pub(crate) fn any_number(&mut self, context: &Context, ty: IntTy) -> Value {
        Value::number(self.unknown(context, Interval::of_type(ty)), ty)
    }

    /// A fresh pointer with the targets and flags of `pointee`, an arbitrary offset and an
    /// arbitrary object size.
    pub(crate) fn any_pointer(&mut self, context: &Context, pointee: Pointee, ty: IntTy) -> Value {
        if !pointee.has_objects() {
            return Value::pointer(self.new_base(context, pointee, Form::ZERO), Form::ZERO, ty);
        }
        let size = self.unknown(context, Interval::of_type(context.word));
        let offset = self.unknown(context, Interval::of_type(context.signed_word()));
        Value::pointer(self.new_base(context, pointee, size), offset, ty)
    }

    pub(crate) fn new_base(&mut self, context: &Context, pointee: Pointee, size: Form) -> Base {
        let symbol = context.fresh();
        self.referents.entries_mut().push((symbol, Referent::new(pointee, size)));
        Base::Symbol(symbol)
    }

    /// What is known about the object of a value; a number has none.
    pub(crate) fn referent(&self, context: &Context, value: &Value) -> Referent {
        let pointee = match value.base {
            Base::Symbol(base) => return self.referents.get(base).expect("a base is live").clone(),
            Base::Declared(object) => {
                let size = Form::constant(context.module().objects[object.index()].size.into());
                return Referent::new(context.pointee_of_declared(object), size);
            }
            Base::None => match self.constraints.interval(&value.form).as_constant() {
                Some(number) if value.ty.wrap(number) == 0 => Pointee::nothing(Flags::NULL),
                _ => Pointee::nothing(Flags::NULL | Flags::NUMBER),
            },
        };
        Referent::new(pointee, Form::ZERO)
    }

    /// The value with a simpler base, if its referent has become a null pointer or a declared object.
    pub(crate) fn resolved(&self, context: &Context, value: Value) -> Value {
        let Base::Symbol(base) = value.base else { return value };
        let Pointee { targets, flags } = &self.referents.get(base).expect("a base is live").pointee;
        let is_displaced = value.is_displaced && flags.contains(Flags::NULL);
        match *targets.objects() {
            [] if *flags == Flags::NULL && !targets.is_all && !is_displaced => {
                Value::constant(0, value.ty)
            }
            [object] if Flags::CONSTANT.contains(*flags) && context.declared(object).is_some() => {
                Value::pointer(Base::Declared(object), value.form, value.ty)
            }
            _ => Value { is_displaced, ..value },
        }
    }

    pub(crate) fn expose(&mut self, context: &Context, targets: &Targets) {
        if !targets.is_subset(&self.exposed) {
            self.exposed = self.exposed.union(&context.whole_sites(targets));
        }
    }

    /// Converts `value` to a form that equals it modulo `2^bits`. A pointer gives an arbitrary
    /// number, and its objects become exposed.
    pub(crate) fn as_number(&mut self, context: &Context, value: Value) -> Form {
        if value.base == Base::None {
            return value.form;
        }
        self.expose(context, &self.referent(context, &value).pointee.targets);
        self.any_number(context, value.ty).form
    }

    /// Over-approximates `value` by a hull, using the bounds that the constraints give.
    pub(crate) fn hull(&self, context: &Context, value: &Value) -> Hull {
        let value = self.resolved(context, *value);
        let bounds = self.constraints.bounds(&value.form);
        let (range, content) = (bounds.wrap(value.form_type()), value.form.content().max(1));
        let mut hull = Hull::numbers(range);
        if hull.stride == 1 && range == bounds && (range.low - value.form.constant) % content == 0 {
            hull.stride = content;
        }
        if value.base != Base::None {
            let Referent { mut pointee, size, .. } = self.referent(context, &value);
            if value.is_displaced {
                pointee.flags |= Flags::NUMBER;
            }
            let room = size.minus(&value.form).filter(|_| range == bounds);
            let room = room.map_or(-INFINITY, |room| self.constraints.bounds(&room).low);
            hull.pointer =
                Some(PointerHull { pointee, size: self.constraints.bounds(&size), room });
        }
        hull
    }

    /// A value of type `ty`, over fresh symbols, that stands for an arbitrary member of `hull`.
    pub(crate) fn instance(&mut self, context: &Context, hull: &Hull, ty: IntTy) -> Value {
        let form_type = IntTy { signed: ty.signed || hull.pointer.is_some(), ..ty };
        let Interval { low, high } = hull.range;
        let form = if (2..1 << 20).contains(&hull.stride) && hull.range.fits(form_type) {
            let index = self.unknown(context, Interval::new(0, (high - low) / hull.stride));
            Form::constant(low).plus(hull.stride, &index).expect("the numbers are small")
        } else {
            self.unknown(context, hull.range.wrap(form_type))
        };
        let Some(PointerHull { pointee, size, room }) = &hull.pointer else {
            return Value::number(form, ty);
        };
        let size = self.unknown(context, size.meet(Interval::of_type(context.word)));
        if *room > -INFINITY && hull.range.fits(form_type) {
            // It has a solution, namely a value from which the hull was made.
            _ = self.constraints.assume_at_most(&form.shifted(*room), &size);
        }
        self.resolved_pointer(context, pointee.clone(), size, form, ty)
    }

    fn resolved_pointer(
        &mut self,
        context: &Context,
        pointee: Pointee,
        size: Form,
        offset: Form,
        ty: IntTy,
    ) -> Value {
        let base = self.new_base(context, pointee, size);
        self.resolved(context, Value::pointer(base, offset, ty))
    }

    /// The values of all variables, cells and views.
    pub(crate) fn values(&self) -> impl Iterator<Item = &Value> {
        let vars = self.scopes.iter().flat_map(|scope| scope.iter().map(|entry| &entry.1));
        let cells = self.memory.iter().flat_map(|entry| &entry.1.cells).map(|cell| &cell.value);
        vars.chain(cells).chain(self.views.iter().map(|view| &view.value))
    }

    /// The symbols and bases that are not pinned but in use. Removes the referents, views and
    /// operations that are of no further use.
    pub(crate) fn sweep(&mut self, context: &Context) -> FxHashSet<Symbol> {
        let (pinned, mut live) = (context.pinned.get(), FxHashSet::default());
        let mark = |live: &mut FxHashSet<Symbol>, value: &Value| {
            live.extend(value.form.symbols().filter(|&symbol| symbol >= pinned));
            if let Base::Symbol(base) = value.base {
                live.insert(base);
            }
        };
        let views = std::mem::take(&mut self.views);
        self.values()
            .filter(|value| !value.is_older(pinned))
            .for_each(|value| mark(&mut live, value));
        live.extend(self.memory.iter().flat_map(|entry| entry.1.bounds()).flat_map(Form::symbols));
        let is_live = |live: &FxHashSet<Symbol>, symbol| symbol < pinned || live.contains(&symbol);
        let sizes = self
            .referents
            .iter()
            .filter(|entry| is_live(&live, entry.0))
            .flat_map(|entry| entry.1.size.symbols());
        live.extend(Vec::from_iter(sizes));
        let mut kept = Vec::new();
        for view in views.iter() {
            let has_base = !matches!(view.base, Base::Symbol(base) if !is_live(&live, base));
            if has_base && view.offset.symbols().all(|symbol| is_live(&live, symbol)) {
                mark(&mut live, &view.value);
                kept.push(*view);
            }
        }
        self.views = if kept.len() == views.len() { views } else { kept.into() };
        self.referents.retain(|base, _| is_live(&live, base));
        live.extend(self.referents.iter().flat_map(|entry| entry.1.size.symbols()));
        let is_useful = |operation: &&Operation| {
            operation.operands.iter().flat_map(Form::symbols).all(|symbol| is_live(&live, symbol))
        };
        if !self.operations.iter().all(|operation| is_useful(&operation)) {
            self.operations = Arc::new(self.operations.iter().filter(is_useful).copied().collect());
        }
        live.extend(self.operations.iter().flat_map(|operation| operation.result.symbols()));
        live
    }

    pub(crate) fn size(&self) -> usize {
        self.constraints.ranges.len() + self.constraints.relations.len() + self.referents.0.len()
    }

    pub(crate) fn collect_if_grown(&mut self, context: &Context) {
        if self.size() > self.collected + self.collected / 4 + 24 {
            self.collect(context);
        }
    }

    /// Eliminates the symbols that can no longer be read, and the oldest surplus relations.
    pub(crate) fn collect(&mut self, context: &Context) {
        let (pinned, live) = (context.pinned.get(), self.sweep(context));
        self.constraints.project(|symbol| symbol < pinned || live.contains(&symbol));
        if let Some(surplus @ 1..) = self.constraints.relations.len().checked_sub(MAX_RELATIONS) {
            Arc::make_mut(&mut self.constraints.relations).drain(..surplus);
        }
        self.collected = self.size();
        context.charge(self.collected / 4);
    }
}
