// SPDX-License-Identifier: Apache-2.0
//! The effects of code that is not analysed: a call that is not followed, and a thread or callback
//! that may run in the *background* at any time.
//!
//! Once an execution may have started such a thread, each step first forgets what the thread can
//! change. What is proved from the rest holds in every interleaving.

use cfa::threads::Primitive;
use cfa::{EdgeId, FuncId, Op, VarId};
use cfa_analysis::Damage;
use mem_invariants::{Heap, Kind};
use mem_tables::Effect;
use mem_values::{Class, FieldId, Flags};

use crate::facts::{Fact, Facts, SideEffect};
use crate::state::{ObjectIndex, State, Value, uninitialised};

/// What code in the background may change around `edge`, within the active `calls` of a unit.
pub(crate) fn background(heap: &Heap, calls: &[EdgeId], edge: EdgeId) -> Effect {
    let (known, module) = (&heap.tables.interference, heap.module());
    if !heap.has_unanalysed_start || known.at_worst() == Damage::None {
        return Effect::default();
    }
    let follows_start =
        |edge: &EdgeId| heap.tables.effects.follows_start(module.graph.edges[edge.index()].src);
    let mut damage = known.at_entry(module.func_of(calls.first().unwrap_or(&edge).index()));
    if calls.iter().chain([&edge]).any(follows_start) {
        damage = damage.max(Damage::Call);
    }
    let enters_thread = |call: &EdgeId| matches!(heap.ir.edge(*call).op, Op::Call { callee, .. } if module.primitive(callee) == Some(Primitive::ThreadBody));
    if calls.iter().any(enters_thread) {
        damage = Damage::All;
    }
    if damage == Damage::Call && !known.calls_later() {
        // The library only writes to memory that it has kept.
        return Effect { objects: damage, ..Effect::default() };
    }
    let releases = damage > Damage::Call || damage == Damage::Call && known.may_free();
    Effect { variables: damage, objects: damage, releases }
}

/// The flags that code in the background may have set in `field`.
pub(crate) fn background_flags(heap: &mut Heap, field: FieldId) -> Flags {
    let effect = heap.background;
    if effect == Effect::default() {
        return Flags::empty();
    }
    let place = heap.field(field).place;
    let is_written = if place.class == Class::GLOBALS && place.bytes > 0 {
        changes_variable(heap, effect, Heap::variable_at(place.first))
    } else {
        heap.is_changed_by(effect.objects, place.class)
    };
    // Even a pointer that stays may lose its object, or the end of its string.
    let mut flags = Flags::empty();
    flags.set(Flags::UNTERMINATED, is_written || may_lose_terminator(heap, field));
    flags.set(
        Flags::DANGLING,
        effect.releases && (place.bytes > 0 || heap.tables.effects.closes_streams),
    );
    if is_written {
        flags |= if place.bytes == 0 { Flags::CLOBBERED } else { Flags::NUMBER | Flags::ZERO };
        flags |= uninitialised(heap);
    }
    flags
}

/// Whether code in the background may change a string to which `field` points.
fn may_lose_terminator(heap: &mut Heap, field: FieldId) -> bool {
    let Effect { variables, objects, .. } = heap.background;
    // Only the library, which changes no variable, is known to spare objects.
    if variables != Damage::None {
        return true;
    }
    let targets = heap.hull(field).targets;
    heap.sets.get(targets).iter().any(|target| heap.is_changed_by(objects, target.class))
}

fn changes_variable(heap: &Heap, effect: Effect, var: VarId) -> bool {
    heap.tables.interference.changes_variable(effect.variables, var)
}

impl State {
    /// Forgets what code in the background may have changed before the current edge.
    pub(crate) fn suffer_background(&mut self, heap: &mut Heap) {
        let effect = heap.background;
        if effect != Effect::default() {
            self.indices().for_each(|index| self.publish(heap, index));
            self.forget(heap, effect);
            // A thread that frees nothing still leaves the scopes of its own locals.
            self.end_anonymous_scopes(heap);
        }
    }

    /// Whether code with the effects `damage` may write to the object at `index`.
    pub(crate) fn is_changed_by(&self, heap: &Heap, damage: Damage, index: ObjectIndex) -> bool {
        let mut targets = heap.sets.get(self.object(index).targets).iter();
        targets.any(|target| heap.is_changed_by(damage, target.class))
    }

    /// Forgets the cells, terminators and lifetimes that code with some `effect` may change. Takes
    /// time in proportion to the state, since it leaves the flags of fields to the caller.
    pub(crate) fn forget(&mut self, heap: &mut Heap, effect: Effect) {
        self.forget_except(heap, effect, |_, _| false);
    }

    /// Forgets what a call of `func` may change, in a pass without fields.
    pub(crate) fn forget_call(&mut self, heap: &mut Heap, func: FuncId) {
        self.forget_except(heap, heap.tables.effects.of(func), |heap, var| {
            let written = heap.estimates.written.get(&func);
            heap.tables.is_users[var.index()] && written.is_some_and(|all| !all.contains(&var))
        });
    }

    /// Like [`Self::forget`], but keeps each global variable that `is_kept`.
    fn forget_except(
        &mut self,
        heap: &mut Heap,
        effect: Effect,
        is_kept: impl Fn(&Heap, VarId) -> bool,
    ) {
        self.evict_cells(heap, |state, heap, cell| {
            match (state.object(cell.object).declared, cell.offset.as_constant()) {
                (Some(Class::GLOBALS), Some(offset)) => {
                    let var = Heap::variable_at(offset as i64);
                    changes_variable(heap, effect, var) && !is_kept(heap, var)
                }
                _ => state.is_changed_by(heap, effect.objects, cell.object),
            }
        });
        Facts::on_side_effect(self, heap, SideEffect::Damage(effect.objects));
        for index in self.indices() {
            if self.is_changed_by(heap, effect.objects, index) {
                self.forget_contents(index);
            }
            let targets = heap.sets.get(self.object(index).targets);
            let may_end = effect.releases
                && !targets.iter().all(|it| heap.is_spared_by(effect.objects, it.class))
                && self.has_class(heap, index, |class| match class.kind {
                    Kind::Declared | Kind::Stack => false,
                    Kind::Stream => {
                        class.declared().is_none() || heap.tables.effects.closes_streams
                    }
                    Kind::Heap | Kind::Library | Kind::Block => true,
                });
            if may_end {
                self.object_mut(index).taint(Flags::DANGLING, Some(heap.users_edge));
            }
        }
    }

    /// Any value that code which is not analysed may give to `var`. All objects must be exposed.
    pub(crate) fn foreign_value(&mut self, heap: &Heap, var: VarId) -> Value {
        let ty = heap.module().vars[var.index()].ty;
        if heap.tables.is_pointer[var.index()] {
            self.stray_pointer(heap, Flags::FOREIGN | Flags::ZERO, ty)
        } else {
            self.any_number(ty)
        }
    }

    /// Turns this state at the entry of `func` into one that includes all states at its exit.
    pub(crate) fn skip_call(&mut self, heap: &mut Heap, func: FuncId) {
        if heap.has_fields() {
            heap.note_unanalysed_start();
            self.pass_call(heap, Damage::All, true);
        } else {
            self.forget_call(heap, func);
        }
        self.frame_mut().clear();
        if let Some(result) = heap.module().funcs[func.index()].ret {
            let old_objects = self.objects.len();
            let value = self.foreign_value(heap, result);
            let estimate = self.call.and_then(|call| heap.estimates.results.get(&call));
            self.narrow_by(heap, value, estimate, old_objects);
            self.set_local(result, value);
        }
    }
}
