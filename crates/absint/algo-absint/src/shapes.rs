// SPDX-License-Identifier: Apache-2.0
//! When the pass "shapes" runs.
//!
//! That pass inlines all calls, and keeps an invariant for each shape of the heap. So it may not end even
//! on a small program, and must not keep the later passes waiting.

use cfa::{CopyShape, ObjectOp};
use cpa_core::domain::{Cause, Detail};

use crate::Analyser;
use crate::erased::AnyDomain;

impl Analyser<dyn AnyDomain> {
    /// Whether the domain has shapes, and an open check concerns the identity of an object, or objects are resized.
    pub(crate) fn may_need_shapes(&self) -> bool {
        if !self.domain.benefits_from(Detail::Shapes) {
            return false;
        }
        let mut causes = self.findings.obligations.values().flatten().map(|alarm| alarm.cause);
        let mut edges = self.functions.cfg.checked().module.graph.edges.iter();
        causes.any(|cause| matches!(cause, Cause::Lifetime | Cause::Leak | Cause::NotAnalysed))
            || edges.any(|edge| {
                matches!(
                    edge.op.as_object(),
                    Some(ObjectOp::Copy { shape: CopyShape::Prefix(_), .. })
                ) && self.findings.reached.contains(edge.src.index())
            })
    }
}
