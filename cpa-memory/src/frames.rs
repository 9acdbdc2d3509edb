// SPDX-License-Identifier: Apache-2.0
//! The layer of frames: which objects the contract of a loop or function may write.
//!
//! A module tests each write by `object(p) == listed || !(object(p) < marker)`, where the *marker* was
//! allocated when the frame began, and addresses grow. This layer keeps `object(p)` as a pointer, which
//! decides the first test. For the second test, it notes the objects that are newer than all markers.

use cfa::{CmpOp, ExprId, ExprKind, FuncId};
use cpa_core::domain::Origin;
use mem_numbers::form::Form;
use mem_unknowns::Heap;
use mem_values::flags::Flags;

use crate::state::{ObjectIndex, State, Value};

impl State {
    /// Notes that the current edge has allocated `object`.
    pub(crate) fn note_age(&mut self, heap: &Heap, object: ObjectIndex) {
        let Some(frames) = &heap.tables.frames else { return };
        if frames.markers.contains(heap.edge.index()) {
            self.begin_frame();
        } else {
            self.object_mut(object).is_newer_than_frame = true;
        }
    }

    /// Accounts for the frames that a call of `func` may begin.
    pub(crate) fn pass_frames_of(&mut self, heap: &Heap, func: FuncId) {
        if heap.tables.frames.as_ref().is_some_and(|it| it.begins_frame.contains(func.index())) {
            self.begin_frame();
        }
    }

    fn begin_frame(&mut self) {
        self.objects.iter_mut().for_each(|object| object.is_newer_than_frame = false);
    }

    /// The pointer to the start of `object`, if frames are tracked and the object is live.
    pub(crate) fn start_for_frame(
        &mut self,
        heap: &mut Heap,
        object: ObjectIndex,
    ) -> Option<Value> {
        heap.tables.frames.as_ref()?;
        self.abandon_parts(heap, object);
        let data = self.object(object);
        let is_known = data.flags.is_empty() && !self.is_anonymous(heap, object);
        is_known.then(|| Value::pointer(object, data.before.negated(), heap.word))
    }

    /// Whether a comparison is `object(p) < marker`, and is false. `left` is its first operand.
    pub(crate) fn is_newer_than_marker(
        &self,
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
            && self.object(object).is_newer_than_frame
            && self.object(object).flags.is_empty()
            && !self.object(other).flags.intersects(Flags::WILD | Flags::UNDEFINED)
            && self.object(other).before.plus(1, &marker.form) == Some(Form::ZERO)
            && !self.has_class(heap, other, |class| !is_marker(class.origin))
    }
}
