// SPDX-License-Identifier: Apache-2.0
//! The flow of values through variables, and through the members and elements of known objects.
//!
//! A flow through whole regions would take each number for any address that may be stored beside it.

use cfa::{ExprId, Module, Op, VarId};
use cfa_analysis::memory::{Carrier, Offset, Provenance, Tainted, taint};
use rustc_hash::FxHashSet;

/// An abstract object, the offset in bytes if that is constant, and a width in bits.
type Member = (usize, Option<i128>, u32);

/// The accesses of a module to such members.
pub(crate) struct Members<'m> {
    module: &'m Module,
    /// The edges that are no stores.
    others: Vec<usize>,
    stores: Vec<(ExprId, Member)>,
    loads: Vec<(VarId, Member)>,
}

impl<'m> Members<'m> {
    pub(crate) fn new(module: &'m Module, provenance: &Provenance, edges: &[usize]) -> Self {
        let members = |address, bits| {
            let pointer = provenance.value(module, address);
            let offset = if let Offset::Constant(it) = pointer.offset { Some(it) } else { None };
            Vec::from_iter(pointer.objects().map(|object| (object, offset, bits)))
        };
        let mut this = Self { module, others: Vec::new(), stores: Vec::new(), loads: Vec::new() };
        for &at in edges {
            match module.graph.edges[at].op {
                Op::Store { addr, value, .. } => {
                    let own = members(addr, module.exprs.ty(value).bits);
                    this.stores.extend(own.into_iter().map(|member| (value, member)));
                }
                Op::Load { var, addr, .. } => {
                    let own = members(addr, module.vars[var.index()].ty.bits);
                    this.loads.extend(own.into_iter().map(|member| (var, member)));
                }
                _ => this.others.push(at),
            }
        }
        this
    }

    /// What the values of `seeds` flow into. `propagates` says whether an expression inherits from an operand.
    pub(crate) fn taint(
        &self,
        mut seeds: Vec<Carrier>,
        propagates: impl Fn(ExprId, ExprId) -> bool,
    ) -> Tainted {
        loop {
            let tainted = taint(self.module, &self.others, seeds.clone(), &propagates);
            let stores =
                self.stores.iter().filter(|(value, _)| tainted.contains(&Carrier::Expr(*value)));
            let members = FxHashSet::from_iter(stores.map(|(_, member)| member));
            let holders = FxHashSet::from_iter(members.iter().map(|it| (it.0, it.2)));
            let loads = self.loads.iter().filter(|&&(_, (object, offset, bits))| match offset {
                Some(_) => [offset, None].iter().any(|&it| members.contains(&(object, it, bits))),
                None => holders.contains(&(object, bits)),
            });
            let known = seeds.len();
            seeds.extend(
                loads.map(|&(var, _)| Carrier::Var(var)).filter(|it| !tainted.contains(it)),
            );
            if seeds.len() == known {
                return tainted;
            }
        }
    }
}
