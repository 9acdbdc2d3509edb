// SPDX-License-Identifier: Apache-2.0
//! The values of the local variables that only constants flow into, by a flow-insensitive analysis.
//!
//! ```c
//! void enable(int irq) { NVIC->ISER[irq >> 5] = 1u << (irq & 31); }
//! enable(3); enable(40);   // `irq` is 3 or 40; a range would include the numbers of 36 other interrupts
//! ```

use std::collections::BTreeSet;

use cfa::{ExprId, Module, Op, Scope, VarId};
use itertools::Itertools;
use rustc_hash::FxHashMap;

/// The most combinations of values for which an expression is evaluated.
const MAX_COMBINATIONS: usize = 256;
/// The maximum number of assignments and calls through which a value is traced back. The limit also
/// ends the search for cyclic definitions.
const MAX_DEPTH: usize = 6;

/// A flow-insensitive index of the definitions of each variable, from which the possible values of
/// an expression can be enumerated.
pub(crate) struct Constants {
    /// The values that are assigned or passed to each variable. `None` stands for any other
    /// operation that writes the variable.
    definitions: FxHashMap<VarId, Vec<Option<ExprId>>>,
}

impl Constants {
    /// Collects the definitions in the reachable code of `module`.
    pub(crate) fn new(module: &Module) -> Self {
        let mut definitions = FxHashMap::<_, Vec<_>>::default();
        let mut define = |var, value| definitions.entry(var).or_default().push(value);
        module.funcs[module.main.index()].params.iter().for_each(|&param| define(param, None));
        for at in module.reachable_edges() {
            let op = &module.graph.edges[at].op;
            if let Op::Call { callee, args, .. } = op {
                let params = &module.funcs[callee.index()].params;
                params.iter().zip(args).for_each(|(&param, &arg)| define(param, Some(arg)));
            }
            let value = if let Op::Assign { value, .. } = *op { Some(value) } else { None };
            op.written().into_iter().for_each(|var| define(var, value));
        }
        Self { definitions }
    }

    /// All values of an expression; `None` if they are too many, or not known.
    pub(crate) fn values(&self, module: &Module, id: ExprId) -> Option<BTreeSet<i128>> {
        self.values_within(module, id, MAX_DEPTH)
    }

    fn values_within(&self, module: &Module, id: ExprId, depth: usize) -> Option<BTreeSet<i128>> {
        let exprs = &module.exprs;
        let parts = cfa::reachable([id], |part| exprs.operands(part));
        if parts.into_iter().any(|part| exprs.as_address(part).is_some()) {
            return None;
        }
        let (vars, mut choices) = (Vec::from_iter(exprs.vars(id)), Vec::new());
        for var in &vars {
            let (data, mut own) = (&module.vars[var.index()], BTreeSet::new());
            for &value in self.definitions.get(var).filter(|_| data.scope != Scope::Global)? {
                let values = self.values_within(module, value?, depth.checked_sub(1)?)?;
                own.extend(values.into_iter().map(|it| data.ty.wrap(it)));
            }
            choices.push(own);
        }
        if choices.iter().map(BTreeSet::len).fold(1, usize::saturating_mul) > MAX_COMBINATIONS {
            return None;
        }
        let evaluate = |values: Vec<i128>| {
            let chosen = FxHashMap::from_iter(vars.iter().copied().zip(values));
            cfa::eval(exprs, id, &mut |var| chosen[&var]).ok()
        };
        choices.into_iter().map(Vec::from_iter).multi_cartesian_product().map(evaluate).collect()
    }
}
