// SPDX-License-Identifier: Apache-2.0
//! Pointers to unrelated structures that share a union.
//!
//! ```c
//! struct value { int kind; union { struct text *text; struct item *list; } as; };
//! value->as.list->next = 0;    // fails if the pointer was stored as `text`, and so changes no text
//! ```

use cfa::{Check, ExprId, Fault, Op, Operands, PointerVariant, VarId};
use cpa_core::domain::{Cause, Env, Known};
use mem_invariants::{Heap, Kind};
use mem_numbers::Form;
use mem_values::{Flags, Offsets, TargetSet};
use serde::{Deserialize, Serialize};

use crate::cells::Location;
use crate::facts::{Fact, ObjectFacts, Outcome, Overwrite};
use crate::join::{Join, Side};
use crate::state::{Object, ObjectIndex, State, Value};

/// All data of this fact is in the objects and the classes.
#[derive(Clone, PartialEq, Default, Debug, Serialize, Deserialize)]
pub(crate) struct Unions;

/// The member of a union from which all variables have got their pointers to an object.
#[derive(Clone, Copy, PartialEq, Default, Debug, Serialize, Deserialize)]
pub(crate) struct Selection(Option<PointerVariant>);

/// The `targets` except for those that are only ever stored as another variant than `variant`.
fn valid_targets(heap: &mut Heap, targets: TargetSet, variant: PointerVariant) -> TargetSet {
    let mut kept = heap.sets.get(targets).to_vec();
    kept.retain(|target| {
        let class = heap.class(target.class);
        class.kind != Kind::Heap
            || class.is_merged
            || target.offsets != Offsets::constant(0)
            || !heap.is_other_variant(target.class, variant)
    });
    heap.sets.of(kept)
}

/// Makes the anchor of `object` an invalid pointer where it was stored as another variant than the selected one.
fn exclude_other_variants(heap: &mut Heap, object: &mut Object) {
    let Selection(Some(variant)) = object.facts.unions else { return };
    let valid = valid_targets(heap, object.targets, variant);
    if std::mem::replace(&mut object.targets, valid) != valid {
        object.taint(Flags::UNDEFINED, Some(heap.users_edge));
    }
}

/// Raises an alarm unless the object of `pointer` is certain not to have been stored as another variant. That is
/// more than this pass relies on, since another pass may divide the objects into other classes.
fn check_variant(
    state: &mut State,
    heap: &mut Heap,
    (pointer, variant): (ExprId, PointerVariant),
    env: &mut Env<'_>,
) -> Outcome {
    let (var, pointer) =
        (heap.module().exprs.converted_var(pointer), state.evaluate(heap, pointer)?);
    let classes = pointer.object.map(|object| state.classes_of(heap, object)).unwrap_or_default();
    if !heap.has_fields()
        || state.pointer_flags(&pointer).intersects(Flags::WILD)
        || classes.into_iter().any(|class| heap.may_be_other_variant(class, variant))
    {
        env.alarms.raise(Fault::OtherVariant, Cause::SeveralObjects, Known::Nothing);
        var.into_iter().for_each(|var| select(state, heap, (var, pointer), variant));
    }
    Ok(())
}

/// Notes that the `value` of the local `var` comes from `variant`. The variable gets an object of its own, since other
/// variables may use another member.
fn select(
    state: &mut State,
    heap: &mut Heap,
    (var, value): (VarId, Value),
    variant: PointerVariant,
) {
    let Some(index) = value.object else { return };
    let object = *state.object(index);
    if heap.has_fields()
        && !heap.tracks_shapes()
        && !object.is_private()
        && object.declared.is_none()
        && value.form == Form::ZERO
        && state.local(var).is_some()
        && valid_targets(heap, object.targets, variant) != object.targets
    {
        let facts = ObjectFacts {
            unions: Selection(Some(variant)),
            strings: object.facts.strings,
            ..ObjectFacts::default()
        };
        let own = state.add_object(Object { facts, ..object });
        if state.is_known_terminated(index, &Form::ZERO) {
            state.add_terminated(own, Form::ZERO);
        }
        state.set_local(var, Value { object: Some(own), ..value });
    }
}

impl Unions {
    /// A function of the library is about to access a block at `pointer`. A block at the start of
    /// the object may be meant for any variant, but a later one is a member.
    pub(crate) fn before_block(state: &mut State, heap: &mut Heap, pointer: &Value) {
        if let Some(object) = pointer.object.filter(|_| pointer.form.constant > 0) {
            exclude_other_variants(heap, state.object_mut(object));
        }
    }
}

impl Fact for Unions {
    fn check(
        state: &mut State,
        heap: &mut Heap,
        check: Check,
        env: &mut Env<'_>,
    ) -> Option<Outcome> {
        let Check::Guard { operands: Operands::Variant { pointer, variant }, .. } = check else {
            return None;
        };
        Some(check_variant(state, heap, (pointer, variant), env))
    }

    fn before_write(state: &mut State, heap: &mut Heap, write: &Overwrite<'_>) {
        let (Some((_, Value { object: Some(object), .. })), &Op::Store { value, .. }) =
            (write.as_store(), &heap.ir.edge(heap.edge).op)
        else {
            return;
        };
        let (member, var) = (heap.accessed_member(), heap.module().exprs.converted_var(value));
        let variant = member.and_then(|it| it.variant);
        // An initialiser, or a store through the address of a member, names no variant.
        let keeps_variant = var.is_some_and(|var| {
            heap.tables.guesses.is_loaded(heap.module(), var)
                && !heap.tables.is_pointer[var.index()]
        });
        let is_no_union =
            member.is_some() && var.is_none_or(|var| heap.tables.is_pointer[var.index()]);
        if heap.has_fields() && (variant.is_some() || !keeps_variant && !is_no_union) {
            state
                .classes_of(heap, object)
                .into_iter()
                .for_each(|class| heap.note_stored_as(class, variant));
        }
    }

    fn after_load(
        state: &mut State,
        _: &mut Heap,
        _: Location,
        value: Value,
        _: &mut Vec<State>,
    ) -> Outcome {
        if let Some(object) = value.object.filter(|&it| state.object(it).facts.unions.0.is_some()) {
            state.object_mut(object).facts.unions = Selection(None);
        }
        Ok(())
    }

    fn before_check(state: &mut State, heap: &mut Heap, object: ObjectIndex) -> Outcome {
        let object = state.object_mut(object);
        if object.facts.unions.0.is_some_and(|variant| {
            heap.accessed_member().is_some_and(|it| it.structure_size == variant.structure_size)
        }) {
            exclude_other_variants(heap, object);
        }
        Ok(())
    }

    fn on_unification(state: &mut State, kept: ObjectIndex, _: ObjectIndex, _: &Form) {
        state.object_mut(kept).facts.unions = Selection(None);
    }

    /// An operand without a selection does not matter if it has no target that the selection excludes.
    fn join_object(join: &mut Join<'_>, pair: &[Side; 2], result: &mut Object) {
        let Some(variant) = join.objects_of(pair).find_map(|it| it.facts.unions.0) else { return };
        let others = Vec::from_iter(
            join.objects_of(pair)
                .filter(|it| it.facts.unions.0 != Some(variant))
                .map(|it| it.targets),
        );
        if others.into_iter().all(|targets| valid_targets(join.heap, targets, variant) == targets) {
            result.facts.unions = Selection(Some(variant));
        }
    }
}
