// SPDX-License-Identifier: Apache-2.0
//! Regions for members of the environment's structures (Burstall, 1972; Bornat, 2000).
//!
//! Pointers from the environment may overlap in any way, so any store through one destroys all that
//! is known about the others. Under the competition's convention, a *flag* (a member that a function
//! sets to a constant and also reads) gets a region of its own if the program visibly accesses it
//! only by name. That there are no other accesses is reported as an assumption.

use std::collections::{BTreeMap, BTreeSet};

use cfa::{Edge, ExprId, Op, Region, RegionId};
use itertools::Itertools;
use rustc_hash::{FxHashMap, FxHashSet};

use crate::ast::ExprRef;
use crate::memory::UnknownAccess;
use crate::types::Type;

use super::Lower;
use super::lvalue::{Lvalue, Place};

/// The index of a structure and the name of a member.
type Member = (usize, String);

#[derive(Default)]
pub(super) struct Members {
    /// The members that each address expression designates.
    addresses: FxHashMap<ExprId, BTreeSet<Member>>,
    /// The structures that may be accessed as a whole.
    whole: FxHashSet<usize>,
}

impl Lower<'_> {
    pub(super) fn note_member(&mut self, record: &Type, name: &str, member: &Lvalue) {
        if self.calls_foreign_pointers()
            && let (&Type::Record(index), &Place::Memory(address)) = (record, &member.place)
            && let (Type::Int(_) | Type::Bool, None) = (&member.ty, member.bits)
            && !self.records[index].union
            && self.records[index].members.iter().flatten().any(|m| m.name.as_deref() == Some(name))
        {
            let members = self.environment.members.addresses.entry(address).or_default();
            members.insert((index, name.to_owned()));
        }
    }

    /// Records that an object of this type, with all its parts, may be accessed as a whole.
    pub(super) fn note_whole(&mut self, ty: &Type) {
        if self.calls_foreign_pointers()
            && let Type::Record(index) = *ty.innermost_element()
            && self.environment.members.whole.insert(index)
        {
            for member in self.records[index].members.clone().into_iter().flatten() {
                self.note_whole(&member.ty);
            }
        }
    }

    /// Records the arguments of a library function such as `memset`.
    pub(super) fn note_bytewise(&mut self, args: &[ExprRef]) {
        if self.calls_foreign_pointers() {
            for &arg in args {
                let ty = self.element_type(arg);
                self.note_whole(&ty);
            }
        }
    }

    /// Moves the accesses of each flag to a new region.
    pub(super) fn separate_flags(
        &mut self,
        unknown: &[UnknownAccess],
        live: &[bool],
        regions: &mut Vec<Region>,
    ) {
        // Each unit has its own structure types.
        if self.environment.members.addresses.is_empty()
            || self.undefined.is_empty()
            || self.library > 1
        {
            return;
        }
        let mut names = BTreeSet::new();
        for ((_, name), accesses) in self.named_accesses(unknown, live) {
            let edges = || accesses.iter().map(|&at| &self.graph.edges[at]);
            let is_read = |at: ExprId| {
                edges().any(|edge| matches!(edge.op, Op::Load { addr, .. } if addr == at))
            };
            let sets = |edge: &Edge| match edge.op {
                Op::Store { addr, value, .. } => {
                    self.exprs.as_const(value).is_some() && is_read(addr)
                }
                _ => false,
            };
            if !edges().any(sets) {
                continue;
            }
            for &at in &accesses {
                if let Op::Load { region, .. } | Op::Store { region, .. } =
                    &mut self.graph.edges[at].op
                {
                    *region = RegionId::new(regions.len());
                }
            }
            regions.push(Region { objects: Vec::new(), ..regions[0].clone() });
            names.insert(format!("'{name}'"));
        }
        if !names.is_empty() {
            self.assumptions.push(format!(
                "in structures from outside the program, these members are accessed only by name: {}",
                names.iter().join(", ")
            ));
        }
    }

    /// The accesses of the members that lie only in the environment and whose address has no other use.
    fn named_accesses(
        &self,
        unknown: &[UnknownAccess],
        live: &[bool],
    ) -> BTreeMap<Member, Vec<usize>> {
        let Members { addresses, whole } = &self.environment.members;
        let foreign = unknown.iter().filter(|access| access.known.is_empty());
        let foreign = FxHashSet::from_iter(foreign.map(|access| access.edge));
        let mut accesses: BTreeMap<Member, Vec<usize>> = BTreeMap::new();
        let (mut uses, mut seen) = (Vec::new(), FxHashSet::default());
        for at in (0..live.len()).filter(|&at| live[at]) {
            let op = &self.graph.edges[at].op;
            let mut operands = op.operands();
            if let Op::Load { addr, .. } | Op::Store { addr, .. } = *op
                && foreign.contains(&at)
                && let Ok(member) =
                    Itertools::exactly_one(addresses.get(&addr).into_iter().flatten())
            {
                accesses.entry(member.clone()).or_default().push(at);
                operands.remove(0);
                operands.extend(self.exprs.operands(addr));
            }
            uses.extend(operands);
        }
        while let Some(id) = uses.pop() {
            if seen.insert(id) {
                uses.extend(self.exprs.operands(id));
                for member in addresses.get(&id).into_iter().flatten() {
                    accesses.remove(member);
                }
            }
        }
        accesses.retain(|(record, _), _| !whole.contains(record));
        accesses
    }
}
