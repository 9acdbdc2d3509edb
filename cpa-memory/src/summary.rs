// SPDX-License-Identifier: Apache-2.0
//! Function summaries: the states at the exit over the symbols of a state at the entry.
//!
//! As in block-abstraction memoization (Wonisch and Wehrheim, 2012), the entry state is reduced to
//! what the function uses, and the exit states are expanded with the rest of the caller's state.

use std::sync::Arc;

use cfa_analysis::Damage;
use numeric::Interval;
use rustc_hash::{FxHashMap, FxHashSet};

use crate::constraints::Infeasible;
use crate::contents::{Cell, Contents, Places, Segment};
use crate::context::{Context, Footprint, Use};
use crate::eval::MAX_TERMS;
use crate::form::{Form, Symbol};
use crate::join::{BaseInstance, Substitution};
use crate::memory::Access;
use crate::state::{Map, State};
use crate::value::{Base, Flags, Object, Pointee, Targets, Value};

/// The effect of a function for all calls that a general entry state includes: that entry state,
/// the exit states and the footprint.
#[derive(Debug)]
pub struct Summary {
    pub(crate) entry: State,
    /// The symbols from this one on arise within the function.
    first_local: Symbol,
    /// The exit states, restricted to what the function may have written.
    exits: Vec<State>,
    pub(crate) footprint: Footprint,
    /// What the function compares, over the symbols of the entry.
    pub(crate) comparisons: Vec<Form>,
    /// Whether the entry state has been reduced to what the footprint needs. The entry state of a
    /// summary that is only assumed contains more.
    pub(crate) is_reduced: bool,
}

impl Summary {
    pub(crate) fn new(
        context: &Context,
        entry: State,
        first_local: Symbol,
        exits: Vec<State>,
        footprint: Footprint,
    ) -> Self {
        let exit = |mut state: State| {
            state.memory.retain(|object, _| footprint.is_written(object));
            state.scopes[0].retain(|var, _| footprint.globals.get(&var) == Some(&true));
            (state.views, state.operations) = Default::default();
            let pinned = context.pinned.replace(first_local);
            state.collect(context);
            context.pinned.set(pinned);
            state
        };
        let exits = exits.into_iter().map(exit).collect();
        Self { entry, first_local, exits, footprint, comparisons: Vec::new(), is_reduced: false }
    }

    /// Removes from the entry state what is outside the footprint and independent of what is inside.
    pub(crate) fn reduce(&mut self, context: &Context) {
        self.is_reduced = true;
        let (entry, footprint) = (&mut self.entry, &self.footprint);
        let is_accessed = |object, cell: &Cell| {
            footprint.objects.get(&object).is_some_and(|it| {
                it.accessed.overlaps(cell.offset..cell.offset + cell.value.bytes())
            })
        };
        let is_whole =
            |object| footprint.objects.get(&object).is_some_and(|it| it.accessed.is_whole());
        let globals = entry.scopes[0]
            .iter()
            .map(|(var, value)| (footprint.globals.contains_key(var), *value));
        let mut values =
            Vec::from_iter(globals.chain(entry.scopes[1].iter().map(|entry| (true, entry.1))));
        for (object, contents) in entry.memory.iter() {
            let cells = contents.cells.iter().filter(|cell| !cell.value.is_older(Symbol::ORIGIN));
            values.extend(cells.map(|cell| (is_accessed(*object, cell), cell.value)));
            values.extend(
                contents
                    .bounds()
                    .map(|&form| (is_whole(*object), Value::number(form, context.word))),
            );
        }
        let Dependences { needed, defined } = Dependences::of(context, entry, &values);
        let defines = |value: &Value| {
            symbols_of(context, entry, value)
                .any(|it| needed.contains(&it) && !defined.contains(&it))
        };
        let (mut globals, mut memory) = (entry.scopes[0].clone(), Vec::new());
        globals.retain(|var, value| footprint.globals.contains_key(&var) || defines(value));
        for (object, contents) in entry.memory.iter() {
            let used = footprint.objects.get(object);
            let defines_bound = |form: &Form| defines(&Value::number(*form, context.word));
            if is_whole(*object)
                || contents.bounds().any(defines_bound) && contents.cells.is_empty()
            {
                memory.push((*object, Arc::clone(contents)));
                continue;
            }
            let reduced = Contents {
                cells: contents
                    .cells
                    .iter()
                    .filter(|cell| is_accessed(*object, cell) || defines(&cell.value))
                    .copied()
                    .collect(),
                segments: contents
                    .segments
                    .iter()
                    .filter(|it| defines_bound(&it.end))
                    .cloned()
                    .collect(),
                terminator: contents.terminator.filter(defines_bound),
                ..accessed_part(contents, used)
            };
            if used.is_some() || !reduced.cells.is_empty() || reduced.bounds().next().is_some() {
                memory.push((*object, reduced.into()));
            }
        }
        (entry.scopes[0], entry.memory.0) = (globals, memory.into());
        let bases: FxHashSet<Base> = entry.values().map(|value| value.base).collect();
        entry.referents.retain(|base, _| bases.contains(&Base::Symbol(base)));
        entry.constraints.project(|symbol| needed.contains(&symbol));
    }

    /// Removes from `state`, a state within the function, the facts inherited from outside the
    /// footprint. Such facts hold for the first call, but not necessarily for other calls that use
    /// the summary.
    pub(crate) fn restrict(&self, state: &mut State) {
        state.scopes[0].retain(|var, _| self.footprint.globals.contains_key(&var));
        for &(object, _) in self.entry.memory.iter() {
            let Some(used) = self.footprint.objects.get(&object) else {
                state.memory.remove(object);
                continue;
            };
            if !used.accessed.is_whole()
                && let Some(contents) = state.memory.get_mut(object)
            {
                *contents = Arc::new(accessed_part(contents, Some(used)));
            }
        }
        state.is_open = true;
    }

    /// The summary's exit states in terms of `caller`, with `None` for each that is infeasible
    /// there. `values` is the substitution under which the summary's entry state includes `caller`.
    pub(crate) fn apply(
        &self,
        context: &Context,
        caller: &State,
        values: &Substitution,
    ) -> Vec<Option<State>> {
        context.footprint.borrow_mut().add(&self.footprint);
        for form in self
            .comparisons
            .iter()
            .filter_map(|form| form.substituted(|it| values.forms.get(&it).copied()))
        {
            context.note_comparison(&form);
        }
        let expand = |exit: &State| {
            context.charge(10 + exit.size() / 2);
            let mut expansion = Expansion {
                context,
                summary: self,
                exit,
                state: caller.clone(),
                values: values.clone(),
                bases: FxHashMap::default(),
            };
            expansion.constraints().ok()?;
            expansion.effects().ok()?;
            expansion.globals();
            let objects = self.footprint.objects.keys().copied();
            objects.filter(|&it| self.footprint.is_written(it)).for_each(|it| expansion.object(it));
            let result = exit.frame().iter().map(|(var, value)| (*var, expansion.value(value)));
            let frame = Map(Arc::new(result.collect()));
            expansion.state.scopes.push(frame);
            Some(expansion.state)
        };
        self.exits.iter().map(expand).collect()
    }
}

/// Restricts `contents` to the cells and zeros in the byte ranges that `used` marks as accessed.
fn accessed_part(contents: &Contents, used: Option<&Use>) -> Contents {
    let ranges = used.map_or(&[][..], |used| &used.accessed.0);
    let is_accessed = |cell: &&Cell| {
        used.is_some_and(|used| {
            used.accessed.overlaps(cell.offset..cell.offset + cell.value.bytes())
        })
    };
    let mut zeros = Vec::new();
    for range in ranges {
        zeros.extend(contents.zeros.iter().filter_map(|zeros| zeros.within(range.clone())));
    }
    let is_read = ranges.iter().any(|range| !range.is_empty());
    Contents {
        cells: contents.cells.iter().filter(is_accessed).copied().collect(),
        segments: Vec::new(),
        zeros,
        terminator: None,
        ends_with_zero: contents.ends_with_zero,
        referenced: if is_read { contents.referenced.clone() } else { Targets::ALL },
        is_many: contents.is_many,
        table: None,
    }
}

/// The symbols of a value, and those of the size of its object.
fn symbols_of(
    context: &Context,
    state: &State,
    value: &Value,
) -> impl Iterator<Item = Symbol> + use<> {
    let size = if let Base::Symbol(_) = value.base {
        state.referent(context, value).size
    } else {
        Form::ZERO
    };
    value.form.symbols().chain(size.symbols())
}

/// The symbols that some values of a state depend on.
struct Dependences {
    needed: FxHashSet<Symbol>,
    /// The symbols that a single one of the values determines on its own.
    defined: FxHashSet<Symbol>,
}

impl Dependences {
    /// Collects the symbols of the `values` marked `true`, and closes the set under the relations
    /// of `state` and under the unmarked values that determine a needed symbol.
    fn of(context: &Context, state: &State, values: &[(bool, Value)]) -> Self {
        let (mut needed, mut defined) = (FxHashSet::default(), FxHashSet::default());
        for (_, value) in values.iter().filter(|value| value.0) {
            needed.extend(symbols_of(context, state, value));
            let forms = [value.form, state.referent(context, value).size];
            defined.extend(
                forms.iter().filter(|form| form.terms().len() == 1).flat_map(Form::symbols),
            );
        }
        let mut count = 0;
        while std::mem::replace(&mut count, needed.len()) != needed.len() {
            for relation in state.constraints.relations.iter() {
                if relation.form.symbols().any(|symbol| needed.contains(&symbol)) {
                    needed.extend(relation.form.symbols());
                }
            }
            for (_, value) in values.iter().filter(|value| !value.0) {
                if symbols_of(context, state, value)
                    .any(|symbol| needed.contains(&symbol) && !defined.contains(&symbol))
                {
                    needed.extend(symbols_of(context, state, value));
                }
            }
        }
        Self { needed, defined }
    }
}

/// The working data for applying one exit state of a summary to the state of a caller.
struct Expansion<'s> {
    context: &'s Context,
    summary: &'s Summary,
    exit: &'s State,
    state: State,
    /// The caller's values of the symbols of the exit state.
    values: Substitution,
    /// Maps each base that arises within the function to a base of the caller.
    bases: FxHashMap<Symbol, Base>,
}

impl Expansion<'_> {
    fn form(&self, form: &Form) -> Option<Form> {
        form.substituted(|symbol| self.values.forms.get(&symbol).copied())
    }

    fn constraints(&mut self) -> Result<(), Infeasible> {
        let entry = &self.summary.entry.constraints;
        for range in self.exit.constraints.ranges.iter() {
            let form = if range.symbol >= self.summary.first_local {
                let form = self.state.unknown(self.context, range.interval);
                self.values.forms.insert(range.symbol, form);
                form
            } else if let Some(&form) = self.values.forms.get(&range.symbol)
                && entry.range(range.symbol).is_some_and(|old| old != range)
            {
                self.state.constraints.assume_within(&form, range.interval)?;
                form
            } else {
                continue;
            };
            if range.excludes_zero && range.interval.contains(0) {
                self.state.constraints.assume_nonzero(&form)?;
            }
        }
        for relation in self.exit.constraints.relations.iter() {
            let is_old = relation.form.is_older(self.summary.first_local);
            let Some(form) = self
                .form(&relation.form)
                .filter(|_| !(is_old && entry.relations.contains(relation)))
            else {
                continue;
            };
            if is_old && self.state.constraints.entails(&form.negated().shifted(1)) {
                return Err(Infeasible);
            }
            self.state.constraints.assume(&form)?;
        }
        Ok(())
    }

    /// Applies the callee's allocations, releases and unknown writes to the caller's state, and
    /// narrows the caller's pointers. Fails if a pointer has no possible value left.
    fn effects(&mut self) -> Result<(), Infeasible> {
        let (state, effects) = (&mut self.state, &self.exit.effects);
        state.clobber(self.context, effects.damage);
        if self.exit.is_open && !state.is_open {
            state.clobber(self.context, Damage::Pointer);
        }
        state.concurrent = state.concurrent.max(self.exit.concurrent);
        state.expose(self.context, &self.exit.exposed);
        let context = self.context;
        state.update_pointees(self.context, &effects.aged, |pointee| {
            let aged = pointee.targets.intersection(&effects.aged);
            pointee.targets = pointee.targets.union(&context.whole_sites(&aged));
        });
        state.effects.aged = state.effects.aged.union(&effects.aged);
        state.end_lifetimes(self.context, &effects.freed, Flags::FREED);
        state.end_lifetimes(self.context, &effects.out_of_scope, Flags::OUT_OF_SCOPE);
        for (base, known) in self
            .exit
            .referents
            .iter()
            .filter(|entry| self.summary.entry.referents.get(entry.0).is_some())
        {
            let Pointee { targets, flags } = &known.pointee;
            match self.values.bases.get(base) {
                Some(BaseInstance::Null) if !flags.intersects(Flags::NULL | Flags::NUMBER) => {
                    return Err(Infeasible);
                }
                Some(&BaseInstance::Base(Base::Declared(object)))
                    if !targets.contains(object) && !flags.contains(Flags::NUMBER) =>
                {
                    return Err(Infeasible);
                }
                Some(&BaseInstance::Base(base @ Base::Symbol(symbol))) => {
                    let old = &state.referents.get(symbol).expect("a base is live").pointee;
                    let new = Pointee {
                        targets: old.targets.intersection(targets),
                        flags: old.flags & *flags,
                    };
                    if new != *old {
                        state.referents.get_mut(symbol).expect("a base is live").pointee = new;
                        if state.is_impossible(
                            self.context,
                            &Value::pointer(base, Form::ZERO, self.context.word),
                        ) {
                            return Err(Infeasible);
                        }
                    }
                }
                _ => {}
            }
        }
        Ok(())
    }

    fn value(&mut self, value: &Value) -> Value {
        let value = self.exit.resolved(self.context, *value);
        let form = match self.form(&value.form) {
            Some(form) => self.state.simplified(self.context, form, value.form_type()),
            None => self.state.unknown(
                self.context,
                self.exit.constraints.interval(&value.form).wrap(value.form_type()),
            ),
        };
        let Base::Symbol(symbol) = value.base else { return Value { form, ..value } };
        let base =
            match self.values.bases.get(&symbol).filter(|_| symbol < self.summary.first_local) {
                Some(&BaseInstance::Base(base)) => base,
                Some(BaseInstance::Null) if !value.is_displaced => {
                    return Value::constant(0, value.ty);
                }
                _ if self.bases.contains_key(&symbol) => self.bases[&symbol],
                _ => {
                    let referent = self.exit.referent(self.context, &value);
                    let size = self.form(&referent.size).filter(|it| it.terms().len() <= MAX_TERMS);
                    let size = size.unwrap_or_else(|| {
                        self.state.unknown(self.context, Interval::of_type(self.context.word))
                    });
                    let base = self.state.new_base(self.context, referent.pointee, size);
                    if Some(size) == self.form(&referent.size)
                        && let Some((_, new)) = self.state.referents.entries_mut().last_mut()
                    {
                        new.least_size = referent.least_size;
                    }
                    self.bases.insert(symbol, base);
                    base
                }
            };
        Value { base, form, ..value }
    }

    fn globals(&mut self) {
        for (&var, _) in self.summary.footprint.globals.iter().filter(|entry| *entry.1) {
            match self.exit.scopes[0].get(var) {
                Some(value) => {
                    let value = self.value(value);
                    self.state.scopes[0].insert(var, value);
                }
                None => _ = self.state.scopes[0].remove(var),
            }
        }
    }

    fn object(&mut self, object: Object) {
        let used = &self.summary.footprint.objects[&object];
        self.state.forget_views_of(self.context, &Targets::from_iter([object]));
        let is_new = self.exit.effects.aged.contains(object)
            || object.newer().is_some_and(|recent| self.exit.effects.aged.contains(recent));
        if !is_new && self.state.contents(self.context, object).is_none() {
            return;
        }
        let Some(theirs) = self.exit.contents(self.context, object) else {
            self.state.memory.remove(object);
            return;
        };
        if used.written.is_whole() {
            let cells = theirs
                .cells
                .iter()
                .map(|cell| Cell { value: self.value(&cell.value), ..*cell })
                .collect();
            let segments = theirs
                .segments
                .iter()
                .filter_map(|it| Some(Segment { end: self.form(&it.end)?, ..it.clone() }));
            let terminator = theirs.terminator.and_then(|offset| self.form(&offset));
            let contents = Contents {
                cells,
                segments: segments.collect(),
                terminator,
                ends_with_zero: theirs.ends_with_zero,
                zeros: theirs.zeros.clone(),
                referenced: theirs.referenced.clone(),
                is_many: theirs.is_many,
                table: None,
            };
            return self.state.memory.insert(object, contents.into());
        }
        let Some(mut shared) = self.state.take_contents(self.context, object) else { return };
        let ours = Arc::make_mut(&mut shared);
        ours.referenced = ours.referenced.union(&theirs.referenced);
        for range in &used.written.0 {
            let (places, offset) = (
                Places::one(range.start, range.end - range.start),
                Form::constant(range.start.into()),
            );
            ours.forget_cells(places);
            ours.forget_zeros(places);
            let access = Access {
                targets: Targets::default(),
                offset,
                range: Interval::constant(offset.constant),
                only: None,
            };
            self.state.update_segments(self.context, ours, &access, places, None);
            self.state.forget_terminator(
                self.context,
                ours,
                &offset,
                &Form::constant(places.grid.bytes.into()),
            );
            if !ours.is_many {
                for cell in &theirs.cells[theirs.cells_in(range.clone())] {
                    ours.set(cell.offset, self.value(&cell.value));
                }
            }
            theirs
                .zeros
                .iter()
                .filter_map(|zeros| zeros.within(range.clone()))
                .for_each(|zeros| ours.add_zeros(zeros));
        }
        self.state.memory.insert(object, shared);
    }
}
