// SPDX-License-Identifier: Apache-2.0
//! Runs the interval engines as analyses.

use cpa_core::{Cx, Engine, Invariants, Outcome};

pub(super) struct Adapter<E>(pub(super) E);

impl<E: Engine> super::Analysis for Adapter<E> {
    fn run(&mut self, cx: &mut Cx) -> Outcome {
        self.0.run(cx)
    }

    fn invariants(&mut self) -> Invariants {
        self.0.invariants()
    }

    fn statistics(&self) -> Vec<(String, String)> {
        self.0.statistics().iter().map(|(label, value)| (label.into(), value.to_string())).collect()
    }
}
