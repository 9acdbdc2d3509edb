// SPDX-License-Identifier: Apache-2.0
//! Loads and stores, of objects and of global variables.
//!
//! Each store extends the memory at once, so a fact about a load may be dropped at any time. It must
//! be dropped when other code may write to the same bytes.

use cfa::{Behaviour, ExprId, ExprKind, IntTy, Op, PointerExpr, Scope, VarId};
use cpa_core::domain::Use;

use crate::classes::Traits;
use crate::domain::Path;
use crate::effects::{Effect, Later, Question};
use crate::expressions::typed;
use crate::memory::{Place, size_of};
use crate::offsets::{Bytes, Offsets};
use crate::state::{Jump, Operator, Slot, Term};
use crate::targets::TargetSet;
use crate::transfer::{Infeasible, Transfer};
use crate::values::{Flags, Value};

/// The largest constant that is kept apart from the pointer of an [`Address`].
const MAX_OFFSET: i64 = 1 << 28;

/// A pointer plus a constant, as in `p->next`.
#[derive(Clone, Copy)]
pub(crate) struct Address {
    pub(crate) base: Slot,
    pub(crate) offset: Bytes,
}

impl From<Slot> for Address {
    fn from(base: Slot) -> Self {
        Self { base, offset: 0 }
    }
}

/// The bytes that a fact about a load or a global variable depends on.
#[derive(Clone, Copy)]
pub(crate) struct Cell {
    /// The pointer; `None` for a global variable.
    base: Option<Slot>,
    pub(crate) targets: TargetSet,
    pub(crate) is_wild: bool,
    pub(crate) place: Place,
}

impl Transfer<'_> {
    pub(crate) fn address(&mut self, path: &mut Path, id: ExprId) -> Result<Address, Infeasible> {
        let is_small = |bytes: &i64| (-MAX_OFFSET..MAX_OFFSET).contains(bytes);
        let (base, offset) = match self.exprs.get(self.tables.unplaced[id.index()]).kind {
            ExprKind::Pointer(PointerExpr::Address(object, offset)) if is_small(&offset) => {
                (self.start_of(path, object), offset)
            }
            ExprKind::Pointer(PointerExpr::Offset { base, index, scale })
                if let Some(bytes) = self.constant_distance(index, scale).filter(is_small) =>
            {
                (self.evaluate(path, base)?, bytes)
            }
            _ => (self.evaluate(path, id)?, 0),
        };
        Ok(Address { base, offset: offset as Bytes })
    }

    pub(crate) fn read_global(&mut self, path: &mut Path, var: VarId) -> Slot {
        if Some(var) == self.syntax.jump {
            let mut value = Value::NULL;
            if path.state.jump != Jump::Absent {
                value = Value::any_number(self.checked.var(var).ty);
            }
            if path.state.jump == Jump::InProgress {
                value.exclude_zero();
            }
            return path.state.add(value);
        }
        let term = Term::leaf(Operator::Global(var));
        if self.has_later(Later::Calls) {
            let targets = self.memory.variable(var).0;
            if self.ask(Question::HasEscaped(targets)) {
                path.state.facts.retain(|fact| fact.term != term);
            }
        }
        if let Some(known) = path.state.find(term) {
            return known;
        }
        let (targets, place) = self.memory.variable(var);
        let mut value = self.fetch(path, &Value::pointer(targets, 0), place);
        let number = self.syntax.null_pointers.get(&var);
        if value.is_empty() || number.is_some_and(|&it| !path.state.assigned.contains(it)) {
            let initial = if number.is_some() { Value::NULL } else { Value::INDETERMINATE };
            value = value.join(&initial, &mut self.memory.sets);
        }
        if self.is_contended(var) { path.state.add(value) } else { path.state.define(term, value) }
    }

    pub(crate) fn assign(&mut self, path: &mut Path, var: VarId, slot: Slot) {
        if self.checked.var(var).scope != Scope::Global {
            return path.state.set_local(var, slot);
        }
        if Some(var) == self.syntax.jump {
            path.state.jump = match path.state[slot].truth() {
                Some(false) => Jump::Absent,
                Some(true) => Jump::InProgress,
                None => Jump::Possible,
            };
            return;
        }
        let term = Term::leaf(Operator::Global(var));
        self.share(&mut path.state, slot);
        let is_initialiser = self.tables.startup.contains(self.edge.index());
        path.state.facts.retain(|fact| fact.term != term);
        if let Some(&number) = self.syntax.null_pointers.get(&var) {
            if is_initialiser && !path.state.assigned.contains(number) {
                return;
            }
            path.state.assigned.insert(number);
        }
        let (targets, place) = self.memory.variable(var);
        let access = self.memory.access(targets, place);
        let value = if self.is_contended(var) {
            self.published(path.state[slot])
        } else {
            path.state[slot]
        };
        self.note_definition(targets, &value);
        self.memory.store(access, value);
        if !is_initialiser {
            path.effects.push(Effect::Write(access, targets));
            if !self.is_contended(var) {
                path.state.equate(term, slot);
            }
        }
    }

    /// Notes that a library defines the variables `targets`, if the current edge gives them its first `value`.
    fn note_definition(&mut self, targets: TargetSet, value: &Value) {
        if !self.syntax.externals.installed_calls.is_empty()
            && self.tables.startup.contains(self.edge.index())
            && (value.is_wild()
                || self
                    .checked
                    .module
                    .library_variables
                    .contains(&self.checked.edge(self.edge).span))
        {
            self.memory.note_foreign(targets);
        }
    }

    /// What the memory may hold at `place`, relative to a valid `pointer`.
    pub(crate) fn fetch(&mut self, path: &Path, pointer: &Value, place: Place) -> Value {
        let access = self.memory.access(pointer.targets, place);
        self.note_use(access, pointer.targets);
        self.note_concurrent_access(path, pointer, access, false);
        let loaded = self.memory.load(access);
        let mut value = loaded.stored;
        if self.is_in_model() {
            value = value.unbounded(&mut self.memory.sets);
        }
        let Offsets { low, high, .. } = place.offsets;
        let is_written = !pointer.flags.contains(Flags::UNWRITTEN)
            || low == high && pointer.written.cover(low, low + size_of(place.ty));
        if !is_written {
            value = value.join(&loaded.initial, &mut self.memory.sets);
        }
        if pointer.is_wild() {
            let mut unknown = Value::unknown(pointer.flags & Flags::WILD, place.ty);
            unknown.flags |= pointer.flags & Flags::PROVENANCE;
            let unknown = self.memory.uninitialised(Value { sources: pointer.sources, ..unknown });
            value = value.join(&unknown, &mut self.memory.sets);
            self.memory.simplify(&mut value);
        }
        if place.ty.bits != self.memory.word.bits && !value.is_number() {
            let bits = Value::any_number(place.ty).computed_from(&value, &mut self.memory.sets);
            return bits.derived_from(&value);
        }
        if value.is_wild() || self.may_be_released(path, value.targets) {
            value.flags |= Flags::DANGLING;
        }
        value
    }

    /// Reads a value of type `ty` at an `address` that has been checked.
    pub(crate) fn load(
        &mut self,
        path: &mut Path,
        address: Address,
        ty: IntTy,
    ) -> Result<Slot, Infeasible> {
        let term = Term::unary(Operator::Load(address.offset, ty), address.base);
        if self.may_change_at_any_time(&path.state[address.base]) {
            path.state.facts.retain(|fact| fact.term != term);
        }
        let slot = path.state.find(term).unwrap_or_else(|| {
            let place = Place { offsets: Offsets::constant(address.offset.into()), ty };
            let value = self.fetch(path, &path.state[address.base], place);
            if self.has_threads() { path.state.add(value) } else { path.state.define(term, value) }
        });
        typed(&mut path.state, slot, ty)
    }

    /// Whether another process or code that is not analysed may write to the target of `pointer` between any two accesses.
    fn may_change_at_any_time(&mut self, pointer: &Value) -> bool {
        let is_written_later = self.has_later(Later::Writes);
        if !self.tables.has_shared_memory && !is_written_later {
            return false;
        }
        let pointer = pointer.as_pointer(self.memory.word);
        // A variable of the library may have led it to a string of `argv`.
        let is_librarys = self.memory.sets.digest(pointer.targets).traits.contains(Traits::LIBRARY);
        pointer.is_wild()
            || is_written_later && (is_librarys || self.ask(Question::HasEscaped(pointer.targets)))
    }

    /// Writes `slot`, of type `ty`, at an `address` that has been checked.
    pub(crate) fn store(&mut self, path: &mut Path, address: Address, slot: Slot, ty: IntTy) {
        let Address { base, offset } = address;
        self.share(&mut path.state, slot);
        path.state[base].written.add(offset, offset + size_of(ty));
        let place = Place { offsets: Offsets::constant(offset.into()), ty };
        let value = self.published(path.state[slot]);
        self.write(path, base, place, value);
        if !self.has_threads() {
            path.state.equate(Term::unary(Operator::Load(offset, ty), base), slot);
        }
    }

    /// Writes `value` to some of the elements of `place`, relative to the valid pointer `base`.
    pub(crate) fn write(&mut self, path: &mut Path, base: Slot, place: Place, mut value: Value) {
        if size_of(place.ty) == 1 && value.has_provenance() && self.writes_text() {
            value = value.without_provenance();
        }
        let pointer = path.state[base].as_pointer(self.memory.word).for_use();
        let targets = self.written_targets(path, base, place, pointer.targets);
        let access = self.memory.bounded_access(targets, place);
        self.note_concurrent_access(path, &pointer, access, true);
        if !pointer.targets.is_empty() {
            self.note_definition(pointer.targets, &value);
            self.note_use(access, pointer.targets);
            self.memory.store(access, value);
            path.effects.push(Effect::Write(access, pointer.targets));
        }
        if pointer.is_wild() {
            self.memory.escape_reach(&pointer, Use::Store);
            self.memory.escape_value(&value);
            path.effects.extend(pointer.may_reach_escaped().then_some(Effect::WildWrite));
        }
        let is_addressable = pointer.is_wild()
            || self.memory.sets.digest(pointer.targets).traits.contains(Traits::ADDRESSABLE);
        self.forget_loads(path, |this, cell| match cell.base {
            None => false,
            Some(same) if same == base => cell.place.elements().overlaps(place.elements()),
            Some(_) => {
                let accesses =
                    [(cell.targets, cell.place.elements()), (pointer.targets, place.elements())];
                cell.is_wild && is_addressable
                    || this.memory.sets.overlap(accesses)
                    || pointer.may_reach_escaped() && this.ask(Question::HasEscaped(cell.targets))
            }
        });
    }

    /// Whether the current edge belongs to a call of the library that writes only text.
    fn writes_text(&self) -> bool {
        let call = self.contexts[self.unit].users_call.map(|it| &self.checked.edge(it.edge).op);
        matches!(call, Some(&Op::Call { callee, .. }) if self.checked.module.is_model_with(callee, Behaviour::WritesText))
    }

    /// Drops the facts about the cells for which `may_change` holds.
    pub(crate) fn forget_loads(
        &mut self,
        path: &mut Path,
        mut may_change: impl FnMut(&mut Self, Cell) -> bool,
    ) {
        let mut facts = std::mem::take(&mut path.state.facts);
        facts.retain(|fact| {
            let cell = match fact.term {
                Term { operator: Operator::Global(var), .. } => {
                    let (targets, place) = self.memory.variable(var);
                    Cell { base: None, targets, is_wild: false, place }
                }
                Term { operator: Operator::Load(offset, ty), operands: [base, _] } => {
                    let pointer = path.state[base].as_pointer(self.memory.word);
                    let place = Place { offsets: Offsets::constant(offset.into()), ty };
                    Cell {
                        base: Some(base),
                        targets: pointer.targets,
                        is_wild: pointer.is_wild(),
                        place,
                    }
                }
                _ => return true,
            };
            !may_change(self, cell)
        });
        path.state.facts = facts;
    }
}
