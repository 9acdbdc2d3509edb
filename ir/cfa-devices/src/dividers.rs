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

use cfa::objects::Check;
use cfa::{Fault, Module, ObjectOp, Op};
use cfa_analysis::memory::{Carrier, Tainted, sources};

use crate::addresses::{Addresses, Member};

/// What flows into a divisor. `module` is that of the `addresses`. A flow through an array in a function that does not divide is left
/// out, since that rather holds data.
pub fn divisor_sources(module: &Module, addresses: &Addresses<'_>) -> Tainted {
    let edges = module.reachable_edges();
    let (mut divisors, mut dividing) = (Vec::new(), BTreeSet::new());
    for &at in &edges {
        if let Some(&ObjectOp::Check(Check::Guard { fault: Fault::DivisionByZero, cond, .. })) =
            module.graph.edges[at].op.as_object()
        {
            divisors.push(Carrier::Expr(cond));
            dividing.insert(module.func_of(at));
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
        let mut all = addresses.members_at(address, ty.bits, false);
        all.retain(|(_, it)| it.offset.is_some() || dividing.contains(&module.func_of(at)));
        all
    };
    let is_store = |at: usize| matches!(module.graph.edges[at].op, Op::Store { .. });
    let stored = edges.iter().copied().filter(|&at| is_store(at)).flat_map(members);
    let mut cells = BTreeMap::<usize, BTreeMap<Member, Carrier>>::new();
    for (number, (object, member)) in BTreeSet::from_iter(stored).into_iter().enumerate() {
        cells.entry(object).or_default().insert(member, Carrier::Cell(number));
    }
    sources(module, &edges, divisors, |at| {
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
    })
}
