// SPDX-License-Identifier: Apache-2.0
//! The inclusion test: a state is included in a general one if it is an instance of it.

use std::sync::Arc;

use cfa::IntTy;
use numeric::Interval;

use crate::bits::Bits;
use crate::constraints::Relation;
use crate::contents::{Contents, Segment, clamped};
use crate::context::{Context, Footprint};
use crate::form::{Form, Symbol};
use crate::generalisation::witness;
use crate::join::{BaseInstance, Substitution};
use crate::state::{State, View};
use crate::value::{Base, Flags, Value};

struct Matching<'s> {
    context: &'s Context,
    general: &'s State,
    specific: &'s mut State,
    first_own: Symbol,
    /// Forms of the general state that must equal forms of the specific one.
    equations: Vec<[Form; 2]>,
    values: Substitution,
    doubt: Doubt,
    /// The segments of the general state that are compared last, each with the contents of the same
    /// object in the specific state.
    postponed: Vec<(Segment, Contents)>,
}

/// How an inclusion test treats a fact about symbols whose values the variables and cells do not
/// determine.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Doubt {
    /// Values are guessed, and the fact must hold for them.
    Guess,
    /// The fact is assumed to hold. The test may then accept too much, but cannot fail because of a
    /// bad guess.
    Accept,
}

fn require(holds: bool) -> Option<()> {
    holds.then_some(())
}

impl State {
    /// Finds values for the symbols from `first_own` on under which this state includes `specific`.
    /// The only change to `specific` is that some of its values get symbols. If `footprint` is
    /// given, nothing outside the footprint is compared.
    pub(crate) fn includes(
        &self,
        context: &Context,
        specific: &mut Self,
        first_own: Symbol,
        footprint: Option<&Footprint>,
    ) -> Option<Substitution> {
        self.matches(context, specific, first_own, footprint, Doubt::Guess)
    }

    /// Tests inclusion as [`Self::includes`] does. `doubt` selects how to treat facts about symbols
    /// that the variables and cells do not determine.
    pub(crate) fn matches(
        &self,
        context: &Context,
        specific: &mut Self,
        first_own: Symbol,
        footprint: Option<&Footprint>,
        doubt: Doubt,
    ) -> Option<Substitution> {
        context.charge(4 + self.size() / 4);
        require(self.is_open >= specific.is_open && specific.exposed.is_subset(&self.exposed))?;
        require(self.concurrent >= specific.concurrent)?;
        require(first_own == Symbol::ORIGIN || specific.effects.leq(&self.effects))?;
        let used = context.footprint.take();
        let mut matching = Matching {
            context,
            general: self,
            specific,
            first_own,
            equations: Vec::new(),
            values: Substitution::default(),
            doubt,
            postponed: Vec::new(),
        };
        let result = matching
            .locations(footprint)
            .and_then(|()| matching.solve())
            .and_then(|()| matching.postponed_segments())
            .and_then(|()| matching.constraints());
        context.footprint.replace(used);
        result.map(|()| matching.values)
    }
}

impl Matching<'_> {
    fn locations(&mut self, footprint: Option<&Footprint>) -> Option<()> {
        let (general, context) = (self.general, self.context);
        for (depth, ours) in general.scopes.iter().enumerate().rev() {
            for (var, values) in ours.zip(&self.specific.scopes[depth].clone()) {
                match values {
                    [Some(ours), Some(theirs)] => self.value(ours, theirs)?,
                    [Some(ours), None] => {
                        let theirs = self.specific.absent_value(self.context, var);
                        self.value(ours, &theirs)?;
                    }
                    _ if general.is_open
                        || depth == 0
                            && footprint.is_some_and(|it| !it.globals.contains_key(&var)) => {}
                    [None, theirs] => {
                        require(!context.is_pointer(var) && theirs?.base == Base::None)?
                    }
                }
            }
        }
        for (object, both) in general.memory.zip(&self.specific.memory.clone()) {
            match both {
                [Some(a), Some(b)] if Arc::ptr_eq(a, b) && a.is_older(self.first_own) => {}
                [None, _] if footprint.is_some_and(|it| !it.objects.contains_key(&object)) => {}
                _ => {
                    if let Some(theirs) = self.specific.contents(self.context, object) {
                        self.contents(&*general.contents(self.context, object)?, &theirs)?;
                    }
                }
            }
        }
        let has_view = |view: &View| {
            view.is_older(self.first_own) && self.specific.views.iter().any(|it| it.is_same(view))
        };
        require(general.views.iter().all(has_view))?;
        let operations = &self.specific.operations;
        require(general.operations.iter().all(|operation| operations.contains(operation)))?;
        for (base, ours) in general.referents.iter().take_while(|entry| entry.0 < self.first_own) {
            require(self.specific.referents.get(*base)?.pointee.leq(&ours.pointee))?;
        }
        Some(())
    }

    fn contents(&mut self, ours: &Contents, theirs: &Contents) -> Option<()> {
        require(ours.is_many >= theirs.is_many && theirs.referenced.is_subset(&ours.referenced))?;
        require(
            ours.zeros == theirs.zeros || ours.zeros.iter().all(|&zeros| theirs.implies(zeros)),
        )?;
        require(theirs.ends_with_zero || !ours.ends_with_zero)?;
        let word = self.context.signed_word();
        for cell in &ours.cells {
            let value = self.specific.peek(self.context, theirs, cell.offset, cell.value.ty)?;
            self.value(&cell.value, &value)?;
        }
        for segment in &ours.segments {
            if self.doubt == Doubt::Accept {
                self.postponed.push((segment.clone(), theirs.clone()));
                continue;
            }
            let end = self.matching_end(segment, theirs)?;
            let is_longer = segment.end.as_constant().is_some()
                && self.specific.constraints.is_at_most(&segment.end, &end);
            if !is_longer {
                self.form(&segment.end, &end, word)?;
            }
        }
        ours.terminator.map_or(Some(()), |offset| self.form(&offset, &theirs.terminator?, word))
    }

    /// The end of the segment in `theirs`, the contents in the specific state, that has the grid of
    /// `segment`. `None` if there is none, or if `segment` does not include its values.
    fn matching_end(&self, segment: &Segment, theirs: &Contents) -> Option<Form> {
        let Segment { end, values, .. } =
            self.specific.peek_segment(self.context, theirs, segment)?;
        let is_included =
            values.is_none_or(|values| segment.values.as_ref().is_some_and(|all| values.leq(all)));
        is_included.then_some(end)
    }

    /// Whether the matching has found a value for each symbol of `form` from `first_own` on.
    fn is_determined(&self, form: &Form) -> bool {
        form.symbols()
            .all(|symbol| symbol < self.first_own || self.values.forms.contains_key(&symbol))
    }

    fn postponed_segments(&self) -> Option<()> {
        let constraints = &self.specific.constraints;
        for (segment, theirs) in
            self.postponed.iter().filter(|(segment, _)| self.is_determined(&segment.end))
        {
            let least = constraints.interval(&self.values.apply(&segment.end)?).low;
            if least > segment.grid.start.into() {
                let wanted = Segment { end: Form::constant(least), ..segment.clone() };
                let end = constraints.interval(&self.matching_end(&wanted, theirs)?).high;
                require(segment.grid.next(clamped(end)) >= segment.grid.next(clamped(least)))?;
            }
        }
        Some(())
    }

    fn value(&mut self, ours: &Value, theirs: &Value) -> Option<()> {
        if ours == theirs && ours.is_older(self.first_own) {
            return Some(());
        }
        let is_shared = ours.base == theirs.base
            && matches!(ours.base, Base::Symbol(base) if base < self.first_own);
        let theirs = self.specific.resolved(self.context, *theirs);
        let ours = if is_shared { *ours } else { self.general.resolved(self.context, *ours) };
        if ours.base == Base::None {
            require(theirs.base == Base::None)?;
            return self.form(&ours.form, &theirs.form, ours.ty);
        }
        let referent = self.specific.referent(self.context, &theirs);
        require(ours.is_displaced >= theirs.is_displaced)?;
        match ours.base {
            Base::Symbol(base) if base >= self.first_own => {
                let instance = self.specific.base_instance(self.context, &theirs);
                if let Some(known) = self.values.bases.insert(base, instance) {
                    require(known == instance)?;
                } else {
                    let general = self.general.referents.get(base)?;
                    require(referent.pointee.leq(&general.pointee))?;
                    if let Some(least) = general.least_size
                        && referent.pointee.has_objects()
                    {
                        let is_null = referent.pointee.flags.contains(Flags::NULL);
                        let own = if is_null {
                            referent.least_size?
                        } else {
                            self.specific.constraints.interval(&referent.size).low
                        };
                        require(own.max(0) >= least)?;
                    }
                    if referent.pointee.has_objects() || general.least_size.is_some() {
                        let size =
                            if referent.pointee.has_objects() { referent.size } else { Form::ZERO };
                        self.form(&general.size, &size, self.context.word)?;
                    }
                }
            }
            base => require(is_shared || base == theirs.base)?,
        }
        if referent.pointee.has_objects() {
            self.form(&ours.form, &theirs.form, ours.form_type())
        } else {
            Some(())
        }
    }

    fn form(&mut self, ours: &Form, theirs: &Form, ty: IntTy) -> Option<()> {
        if ours == theirs && ours.is_older(self.first_own) {
            return Some(());
        }
        // A form that exceeds the type has several values for one number, so it determines no symbol.
        if self.doubt == Doubt::Accept
            && ours.as_constant().is_none()
            && !self.general.constraints.is_within(ours, Interval::of_type(ty))
        {
            return Some(());
        }
        let theirs = self.specific.exact(self.context, *theirs, ty);
        if let Some(constant) = ours.as_constant() {
            return require(
                self.specific.constraints.is_within(&theirs, Interval::constant(ty.wrap(constant))),
            );
        }
        self.equations.push([*ours, theirs]);
        Some(())
    }

    /// Solves the collected equations for the general state's symbols from `first_own` on. `None`
    /// if no solution is found.
    fn solve(&mut self) -> Option<()> {
        let (first_own, values) = (self.first_own, &mut self.values);
        let (mut open, mut before) = (std::mem::take(&mut self.equations), usize::MAX);
        while !open.is_empty() {
            let is_stuck = std::mem::replace(&mut before, open.len()) == open.len();
            for [ours, theirs] in std::mem::take(&mut open) {
                let unknown = ours
                    .part(|symbol, _| symbol >= first_own && !values.forms.contains_key(&symbol));
                let rest = theirs.minus(&values.apply(&ours.minus(&unknown)?)?)?;
                match *unknown.terms() {
                    [] => {
                        require(self.specific.constraints.is_within(&rest, Interval::constant(0)))?
                    }
                    [(symbol, factor)] => {
                        let folded =
                            || self.specific.constraints.folded(&rest).divided(factor.into());
                        values.forms.insert(symbol, rest.divided(factor.into()).or_else(folded)?);
                    }
                    _ if is_stuck => require(self.doubt == Doubt::Accept)?,
                    _ => open.push([ours, theirs]),
                }
            }
        }
        if self.doubt == Doubt::Accept {
            return Some(());
        }
        for range in
            self.general.constraints.ranges.iter().filter(|range| range.symbol >= first_own)
        {
            values.forms.entry(range.symbol).or_insert(Form::constant(witness(range.interval)));
        }
        for (base, _) in self.general.referents.iter().filter(|entry| entry.0 >= first_own) {
            values.bases.entry(*base).or_insert(BaseInstance::Absent);
        }
        Some(())
    }

    fn constraints(&mut self) -> Option<()> {
        let theirs = &self.specific.constraints;
        for range in self.general.constraints.ranges.iter() {
            require(range.symbol >= self.first_own || theirs.has(range.symbol))?;
            if !self.is_determined(&Form::symbol(range.symbol)) {
                continue;
            }
            let form = self.values.apply(&Form::symbol(range.symbol))?;
            require(theirs.is_within(&form, range.interval))?;
            require(range.bits == Bits::default() || theirs.bits(&form).leq(range.bits))?;
            require(
                !range.excludes_zero || !range.interval.contains(0) || theirs.excludes_zero(&form),
            )?;
        }
        for relation in self.general.constraints.relations.iter() {
            let is_same = |other: &Relation| {
                other.signature == relation.signature && other.form == relation.form
            };
            let is_shared =
                relation.form.is_older(self.first_own) && theirs.relations.iter().any(is_same);
            if !is_shared && (self.doubt == Doubt::Guess || self.is_determined(&relation.form)) {
                require(theirs.entails(&self.values.apply(&relation.form)?))?;
            }
        }
        Some(())
    }
}
