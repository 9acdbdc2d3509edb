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
use cfa_analysis::memory::{Carrier, Offset, Provenance, Tainted, sources};

/// The bytes that a load or a store accesses in an abstract object.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Member {
    /// Their offset, if that is constant.
    offset: Option<i128>,
    bytes: i128,
}

impl Member {
    fn may_overlap(self, other: Self) -> bool {
        let offsets = self.offset.zip(other.offset);
        offsets.is_none_or(|(own, its)| own < its + other.bytes && its < own + self.bytes)
    }
}

/// What flows into a divisor. `module` has regions. A flow through an array in a function that does not divide is left
/// out, since that rather holds data.
pub fn divisor_sources(module: &Module, provenance: &Provenance) -> Tainted {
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
    // The indices into `Provenance::objects` of what an edge may access, each with the member.
    let members = |at: usize| -> Vec<(usize, Member)> {
        let (address, ty) = match module.graph.edges[at].op {
            Op::Load { var, addr, .. } => (addr, module.vars[var.index()].ty),
            Op::Store { addr, value, .. } => (addr, module.exprs.ty(value)),
            _ => return Vec::new(),
        };
        let pointer = provenance.value(module, address);
        let offset = match pointer.offset {
            Offset::Constant(offset) => Some(offset),
            _ if dividing.contains(&module.func_of(at)) => None,
            _ => return Vec::new(),
        };
        let member = Member { offset, bytes: (ty.bits / 8).into() };
        pointer.objects().map(|object| (object, member)).collect()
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
