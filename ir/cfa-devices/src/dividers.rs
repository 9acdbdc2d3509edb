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

/// An index into [`Provenance::objects`], and an offset in that object if it is constant.
type Member = (usize, Option<i128>);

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
    let members = |at: usize| -> Vec<Member> {
        let (Op::Load { addr, .. } | Op::Store { addr, .. }) = module.graph.edges[at].op else {
            return Vec::new();
        };
        let pointer = provenance.value(module, addr);
        let offset = match pointer.offset {
            Offset::Constant(offset) => Some(offset),
            _ if dividing.contains(&module.func_of(at)) => None,
            _ => return Vec::new(),
        };
        pointer.objects().map(|object| (object, offset)).collect()
    };
    let is_store = |at: usize| matches!(module.graph.edges[at].op, Op::Store { .. });
    let stored = edges.iter().copied().filter(|&at| is_store(at)).flat_map(members);
    let cells = BTreeMap::from_iter(stored.zip((0..).map(Carrier::Cell)));
    sources(module, &edges, divisors, |at| {
        let mut own = Vec::new();
        for member @ (object, offset) in members(at) {
            if is_store(at) {
                own.push(cells[&member]);
            } else if offset.is_some() {
                own.extend([member, (object, None)].iter().filter_map(|it| cells.get(it)));
            } else {
                own.extend(cells.range(member..(object + 1, None)).map(|(_, cell)| cell));
            }
        }
        own
    })
}
