// SPDX-License-Identifier: Apache-2.0
//! The loads from which a divisor is computed.
//!
//! ```c
//! clocks->divider = RCC->PLLCFGR & 63;   // never 0 on the chip, but only its data sheet says so
//! return crystal / clocks->divider;
//! ```
//!
//! The analysis is flow-insensitive, and tells the members of each object apart.

use std::collections::{BTreeMap, BTreeSet};

use cfa::{Check, Fault, Module, ObjectOp, Op};
use cfa_analysis::memory::{Carrier, Tainted, sources};

use crate::devices::addresses::{Addresses, Member};

/// The carriers whose values may flow into a divisor, or into a branch condition of a function that
/// may set a divisor to 0, as the `default` of a `switch` on a register does. `module` must be the
/// module that `addresses` has analysed.
pub(crate) fn divisor_sources(module: &Module, addresses: &Addresses<'_>) -> Tainted {
    let (edges, mut divisors) = (module.reachable_edges(), Vec::new());
    for &at in &edges {
        if let Some(&ObjectOp::Check(Check::Guard { fault: Fault::DivisionByZero, cond, .. })) =
            module.graph.edges[at].op.as_object()
        {
            divisors.push(Carrier::Expr(cond));
        }
    }
    if divisors.is_empty() {
        return Tainted::default();
    }
    let members = |at: usize| -> Vec<(usize, Member)> {
        let (address, ty) = match module.graph.edges[at].op {
            Op::Load { var, addr, .. } => (addr, module.vars[var.index()].ty),
            Op::Store { addr, value, .. } => (addr, module.exprs.ty(value)),
            _ => return Vec::new(),
        };
        addresses.members_at(address, ty.bits, false)
    };
    let is_store = |at: usize| matches!(module.graph.edges[at].op, Op::Store { .. });
    let stored = edges.iter().copied().filter(|&at| is_store(at)).flat_map(members);
    let mut cells = BTreeMap::<usize, BTreeMap<Member, Carrier>>::new();
    for (number, (object, member)) in BTreeSet::from_iter(stored).into_iter().enumerate() {
        cells.entry(object).or_default().insert(member, Carrier::Cell(number));
    }
    let cells_at = |at: usize| {
        let mut own = Vec::new();
        for (object, member) in members(at) {
            if is_store(at) {
                own.push(cells[&object][&member]);
            } else if let Some(all) = cells.get(&object) {
                own.extend(
                    all.iter().filter(|(it, _)| it.may_overlap(member)).map(|(_, cell)| cell),
                );
            }
        }
        own
    };
    let by_value = sources(module, &edges, divisors.clone(), cells_at);
    let (startup, is_zero) = (module.startup_edges(), |id| module.exprs.as_const(id) == Some(0));
    let clears = |&at: &usize| match module.graph.edges[at].op {
        _ if startup.binary_search(&at).is_ok() => false,
        Op::Assign { var, value } => is_zero(value) && by_value.contains(&Carrier::Var(var)),
        Op::Store { value, .. } => {
            is_zero(value) && cells_at(at).iter().any(|it| by_value.contains(it))
        }
        _ => false,
    };
    let clearing =
        BTreeSet::from_iter(edges.iter().copied().filter(clears).map(|at| module.func_of(at)));
    for &at in edges.iter().filter(|&&at| clearing.contains(&module.func_of(at))) {
        if let Op::Assume { cond, .. } = module.graph.edges[at].op {
            divisors.push(Carrier::Expr(cond));
        }
    }
    sources(module, &edges, divisors, cells_at)
}
