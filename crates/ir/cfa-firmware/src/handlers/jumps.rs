// SPDX-License-Identifier: Apache-2.0
//! The steps whose effects outlast a `longjmp` out of a signal handler.
//!
//! In `length++; text[length] = 0;` neither write may conflict with the handler, but the code after
//! `setjmp` can tell whether the jump came before, between or after them. A step that only reads, or
//! only writes to a frame that the jump discards, makes no such difference.

use std::collections::BTreeSet;

use cfa::{AllocKind, FuncId, ObjectId, ObjectOp, Op, RegionId, Scope};
use cfa_analysis::memory::Survey;
use cfa_analysis::{CallGraph, Effects};

use crate::Jumps;

/// Decides which steps have effects that outlast a `longjmp` out of a signal handler.
pub(crate) struct Survivors<'s> {
    survey: &'s Survey,
    jumps: &'s Jumps,
    /// The functions whose frames a jump may keep, since they call `setjmp`, perhaps indirectly.
    kept: BTreeSet<FuncId>,
}

impl<'s> Survivors<'s> {
    pub(crate) fn new(survey: &'s Survey, jumps: &'s Jumps) -> Self {
        let kept = CallGraph::of_module(&survey.module).reaching(jumps.targets.iter().copied());
        Self { survey, jumps, kept }
    }

    /// Whether the step on the edge `at`, which has `effects` on globals and memory, outlasts a
    /// `longjmp`.
    pub(crate) fn include(&self, at: usize, effects: &Effects) -> bool {
        let module = &self.survey.module;
        let is_in_target = self.jumps.targets.contains(&module.func_of(at));
        let op = &module.graph.edges[at].op;
        let changes_lifetime = match (op, op.as_object()) {
            // After the return, a jump to that function is an error.
            (Op::Call { callee, .. }, _) => self.jumps.targets.contains(callee),
            (Op::Alloc { kind, .. }, _) => *kind == AllocKind::Heap || is_in_target,
            (_, Some(ObjectOp::StorageLive(_) | ObjectOp::StorageDead(_))) => is_in_target,
            _ => effects.frees,
        };
        changes_lifetime
            || effects.unsupported
            || !effects.writes.is_empty()
            || effects.stores.iter().any(|&region| self.is_kept(region))
            || self.jumps.local_writes.contains(&at)
    }

    /// Whether an object in a region may outlive a jump.
    fn is_kept(&self, region: RegionId) -> bool {
        let region = &self.survey.partition.regions[region.index()];
        let is_kept = |object: &ObjectId| match self.survey.module.objects[object.index()].scope {
            Scope::Local(func) => self.kept.contains(&func),
            Scope::Global => true,
        };
        region.others || region.objects.iter().any(is_kept)
    }
}
