// SPDX-License-Identifier: Apache-2.0
//! The side effects of calls that are not analysed in their context.

use std::collections::BTreeSet;

use cfa::{FuncId, Op, Program, RegionId, Scope, VarId};

use crate::state::State;

/// What a function and its callees may write.
#[derive(Default)]
pub(crate) struct Effects {
    vars: BTreeSet<VarId>,
    regions: BTreeSet<RegionId>,
    /// Whether an unsupported construct may write anything.
    anything: bool,
}

impl Effects {
    pub(crate) fn of(program: &Program, func: FuncId) -> Self {
        let (called, mut effects) = (program.called_from(func), Self::default());
        for edge in
            program.edges.iter().filter(|edge| called.contains(&program.node(edge.src).func))
        {
            match edge.op.written() {
                Some(var) => _ = effects.vars.insert(var),
                None => effects.regions.extend(edge.op.accessed()),
            }
            effects.anything |= matches!(edge.op, Op::Unsupported { .. });
        }
        effects
    }

    pub(crate) fn apply(&self, state: &mut State<'_>) {
        let is_global = |var| state.context.program.var(var).scope == Scope::Global;
        state
            .vars
            .retain(|&var, _| !(is_global(var) && (self.anything || self.vars.contains(&var))));
        state.memory.retain(|region, _| !(self.anything || self.regions.contains(region)));
    }
}
