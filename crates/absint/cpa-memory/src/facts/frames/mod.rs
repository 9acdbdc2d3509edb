// SPDX-License-Identifier: Apache-2.0
//! Frames: which objects the contract of a loop or function may write.
//!
//! A module tests each write by `object(p) == listed || !(object(p) < marker)`, where the *marker* was
//! allocated when the frame began, and addresses grow. This fact keeps `object(p)` as a pointer, which
//! decides the first test. For the second test, it notes the objects that are newer than all markers.

use cfa::{CmpOp, ExprId, ExprKind, FuncId};
use cpa_core::domain::Origin;
use mem_invariants::Heap;
use mem_numbers::Form;
use mem_values::Flags;
use serde::{Deserialize, Serialize};

use crate::facts::{Arenas, Birth, Fact, Lifetime};
use crate::join::{Join, Side};
use crate::state::{Object, ObjectIndex, State, Value};

/// All data of this fact is in the objects.
#[derive(Clone, PartialEq, Default, Debug, Serialize, Deserialize)]
pub(crate) struct Frames;

/// When an object was allocated.
#[derive(Clone, Copy, PartialEq, Default, Debug, Serialize, Deserialize)]
pub(crate) struct Age {
    /// Whether no frame of a contract has begun since then.
    is_newer_than_frame: bool,
}

impl State {
    fn begin_frame(&mut self) {
        self.objects.iter_mut().for_each(|object| object.facts.frames.is_newer_than_frame = false);
    }
}

impl Frames {
    /// Whether a comparison is `object(p) < marker`, and is false. `left` is its first operand.
    pub(crate) fn refutes(
        state: &State,
        heap: &Heap,
        op: CmpOp,
        left: ExprId,
        [start, marker]: [Value; 2],
    ) -> bool {
        let Some(frames) = heap.tables.frames.as_ref().filter(|_| op == CmpOp::Lt) else {
            return false;
        };
        if marker.as_constant() == Some(0) && !start.ty.signed {
            // There is no frame.
            return true;
        }
        let (ExprKind::Var(var), Some(object), Some(other)) =
            (&heap.module().exprs.get(left).kind, start.object, marker.object)
        else {
            return false;
        };
        let is_marker = |origin| matches!(origin, Some(Origin::Allocated(edge)) if frames.markers.contains(edge.index()));
        frames.object_addresses.contains(var)
            && state.object(object).facts.frames.is_newer_than_frame
            && state.object(object).flags.is_empty()
            && !state.object(other).flags.intersects(Flags::WILD | Flags::UNDEFINED)
            && state.object(other).before.plus(1, &marker.form) == Some(Form::ZERO)
            && !state.has_class(heap, other, |class| !is_marker(class.origin))
    }

    /// The pointer to the start of `object`, if frames are tracked and the object is live.
    pub(crate) fn address_of(
        state: &mut State,
        heap: &mut Heap,
        object: ObjectIndex,
    ) -> Option<Value> {
        heap.tables.frames.as_ref()?;
        Arenas::on_use_of_bounds(state, heap, object);
        let data = state.object(object);
        let is_known = data.flags.is_empty() && !state.is_anonymous(heap, object);
        is_known.then(|| Value::pointer(object, data.before.negated(), heap.word))
    }
}

impl Fact for Frames {
    #[inline(always)]
    fn on_lifetime(state: &mut State, heap: &mut Heap, event: Lifetime) {
        let (Some(frames), Lifetime::Birth(object, Birth::Allocated(_))) =
            (&heap.tables.frames, event)
        else {
            return;
        };
        if frames.markers.contains(heap.edge.index()) {
            state.begin_frame();
        } else {
            state.object_mut(object).facts.frames.is_newer_than_frame = true;
        }
    }

    fn join_object(join: &mut Join<'_>, pair: &[Side; 2], result: &mut Object) {
        result.facts.frames.is_newer_than_frame = join.heap.tables.frames.is_some()
            && join.objects_of(pair).all(|object| object.facts.frames.is_newer_than_frame);
    }

    /// Accounts for the frames that a call of `func` may begin.
    fn on_call(state: &mut State, heap: &Heap, func: FuncId, _: Option<&State>) {
        if heap.tables.frames.as_ref().is_some_and(|it| it.begins_frame.contains(func.index())) {
            state.begin_frame();
        }
    }
}
