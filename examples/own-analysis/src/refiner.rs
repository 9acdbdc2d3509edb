// SPDX-License-Identifier: Apache-2.0
//! Finds the variables whose values refute a path.

use std::collections::BTreeSet;
use std::sync::Arc;

use cfa::{Op, Program, Step, VarId};
use cpa_core::{Arg, ArgId, Cut, Cx, Handle, Refinement, Refiner, Stop};

use crate::cpa::{ConstantCpa, Constants, Source, post, writes};

pub(crate) struct ConstantRefiner {
    pub(crate) program: Arc<Program>,
    pub(crate) component: Handle<ConstantCpa>,
}

impl ConstantRefiner {
    /// The variables on which the first false condition of a path depends; none if all may hold.
    fn needed(&self, steps: &[Step]) -> BTreeSet<VarId> {
        let (program, mut state) = (&*self.program, Constants::default());
        let is_blocked =
            |&step: &Step| post(program, &state, step).map(|after| state = after).is_none();
        let Some(end) = steps.iter().position(is_blocked) else { return BTreeSet::new() };
        let mut needed = BTreeSet::new();
        if let Op::Assume { cond, .. } = program.edge(steps[end].edge()).op {
            needed.extend(program.exprs.vars(cond));
        }
        for (var, source) in steps[..end].iter().rev().flat_map(|&step| writes(program, step)) {
            match source {
                Source::Expr(expr) if needed.contains(&var) => {
                    needed.extend(program.exprs.vars(expr))
                }
                Source::Var(other) if needed.contains(&var) => needed.extend([other]),
                _ => {}
            }
        }
        needed
    }
}

impl Refiner for ConstantRefiner {
    fn name(&self) -> &'static str {
        "constants"
    }

    fn refine(&mut self, _: &mut Cx, arg: &Arg, target: ArgId) -> Result<Refinement, Stop> {
        let path = arg.path_to(target);
        let (needed, tracked) =
            (self.needed(&path.steps), arg.precision(target).get(self.component));
        if needed.is_subset(tracked) {
            // The next refiner checks the path exactly.
            return Ok(Refinement::Inconclusive);
        }
        let precisions = vec![self.component.precision(&needed | tracked)];
        Ok(Refinement::Spurious { cuts: vec![Cut { pivot: path.nodes[1], precisions }] })
    }
}
