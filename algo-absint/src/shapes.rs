// SPDX-License-Identifier: Apache-2.0
//! When the pass "shapes" runs, and for how long.
//!
//! That pass inlines all calls, and keeps an invariant for each shape of the heap. So it may not end even
//! on a small program, and must not keep the later passes waiting.

use cfa::ObjectOp;
use cfa::objects::CopyShape;
use cpa_core::domain::Cause;
use cpa_core::{Cx, Stop};
use steps::Steps;

use crate::analyser::{Exports, Request};
use crate::erased::AnyDomain;
use crate::{Analyser, Precision};

/// The steps after which the pass is given up.
const BUDGET: Steps = Steps::giga(3);

impl Analyser<dyn AnyDomain> {
    /// Runs a pass that tracks shapes, if that may help. A pass that gives up has no results.
    ///
    /// # Errors
    /// If the budget of `cx` is exhausted.
    pub(crate) fn pass_with_shapes(
        &mut self,
        cx: &Cx,
        precision: Precision,
        request: &Request,
    ) -> Result<Exports, Stop> {
        if !self.domain.benefits_from(precision.detail) || !self.may_need_shapes() {
            return Ok(Exports::nothing());
        }
        let solver = self.start(precision);
        match self.solve(&cx.share(BUDGET), solver, precision, request) {
            Err(Stop::GaveUp(_) | Stop::ShareUsed) => cx.check().map(|()| Exports::nothing()),
            result => result,
        }
    }

    /// Whether an open check concerns the identity of an object, or objects are resized.
    fn may_need_shapes(&self) -> bool {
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
