// SPDX-License-Identifier: Apache-2.0
//! The ends of lifetimes (C17 6.2.4), and the escape analysis that decides which are tracked.
//!
//! A local whose address cannot outlive its block keeps its fixed address and needs no guard. Any
//! other is allocated anew for each lifetime, which takes another pass of the lowering.

use std::ops::Range;

use cfa::{ExprId, Fault, FuncId, Op, Scope, Span, VarId};
use rustc_hash::{FxHashMap, FxHashSet};

use super::instrumenter::Instrumenter;
use super::provenance::{FIRST_OBJECT, Tag};
use super::shadow::Field;
use crate::lower::lvalue::Place;
use crate::lower::{Binding, Lower};
use crate::types::Type;

/// An object with automatic storage duration.
#[derive(Clone, Copy, Debug)]
pub(in crate::lower) struct Local {
    func: FuncId,
    /// The source offset of its declaration.
    declared_at: u32,
    /// Its block; `None` if it lives until the function returns.
    block: Option<Span>,
    /// Whether it is declared in a statement expression, whose value may point to it.
    in_expression: bool,
}

impl Local {
    fn encloses(&self, offset: Option<u32>) -> bool {
        self.block
            .is_none_or(|block| offset.is_some_and(|at| (block.start..block.end).contains(&at)))
    }
}

impl Lower<'_> {
    /// Records a local of the current block, and the variables that were created for it.
    pub(in crate::lower) fn note_local(
        &mut self,
        binding: &Binding,
        vars: Range<usize>,
        declared_at: u32,
    ) {
        // The outer scopes are those of the file, the parameters and the function body.
        let scope = self.scopes.last().filter(|_| self.scopes.len() > 3);
        let mut block = scope.map(|scope| self.span(scope.range));
        let in_expression = scope.is_some_and(|scope| scope.has_value);
        for var in vars.map(VarId::new) {
            self.checks.declared_at.insert(var, declared_at);
            self.checks
                .block_variables
                .extend(block.filter(|_| !in_expression).map(|block| (var, block)));
        }
        let Binding::Place(Place::Memory(address), ref ty) = *binding else { return };
        if matches!(ty, Type::Vla(..)) {
            // A jump to before the declaration ends the lifetime (C17 6.2.4p7).
            let end = self.scopes.last().map_or(u32::MAX, |scope| scope.range.1);
            let start = self.checks.statement.0.min(declared_at);
            if self.checks.last_label > self.scopes.last().map_or(0, |scope| scope.range.0) {
                block = Some(self.span((start, end)));
            }
        }
        self.checks
            .locals
            .insert(address, Local { func: self.cx.func, declared_at, block, in_expression });
    }

    /// Limits the lifetime of an object to the current statement (C17 6.2.4p8).
    pub(in crate::lower) fn note_temporary(&mut self, address: ExprId, range: crate::ast::Range) {
        let statement = self.checks.statement;
        let block = self.span(statement);
        if let Some(local) = self.checks.locals.get_mut(&address)
            && statement.0 <= range.0
            && range.1 <= statement.1
        {
            *local = Local { block: Some(block), in_expression: true, ..*local };
        }
    }
}

impl Instrumenter<'_, '_> {
    /// Finds the objects that may be freed or escape; returns the allocation edges of the latter.
    pub(super) fn find_mortal_objects(&mut self) -> Vec<(usize, Local)> {
        let mut locals = FxHashMap::default();
        for (index, object) in self.lower.memory.objects.clone().into_iter().enumerate() {
            let address = self.word(object.addr.into());
            locals.extend(
                self.lower.checks.locals.get(&address).map(|&local| (FIRST_OBJECT + index, local)),
            );
        }
        for at in self.edges.clone() {
            match self.lifetime_op(at) {
                Op::Free { addr } => {
                    let pointer = self.pointer(addr);
                    self.mortal.extend(pointer.objects().filter(|&object| {
                        matches!(self.provenance.objects[object].tag, Tag::Heap | Tag::Stream)
                    }));
                }
                Op::Alloc { var, kind, .. }
                    if kind != cfa::AllocKind::Heap && !self.startup.contains(&at) =>
                {
                    let alloca = Local {
                        func: self.func(at),
                        declared_at: 0,
                        block: None,
                        in_expression: false,
                    };
                    let address = self.read(var);
                    locals.insert(
                        self.provenance.sites[&at],
                        *self.lower.checks.locals.get(&address).unwrap_or(&alloca),
                    );
                }
                _ => {}
            }
        }
        if !self.lower.checks.has(Fault::UseAfterScope) {
            return Vec::new();
        }
        let escaping = self.escaping(&locals);
        for &object in &escaping {
            let Local { func, declared_at, .. } = locals[&object];
            match self.provenance.objects[object].tag {
                Tag::Stack => self.mortal.grow_and_insert(object),
                _ => _ = self.lower.wanted.escaping.insert((func, declared_at)),
            }
        }
        let local = |at: &usize| Some((*at, locals[escaping.get(self.provenance.sites.get(at)?)?]));
        self.edges.iter().filter_map(local).collect()
    }

    /// The operation of an edge, where closing a stream counts as freeing it.
    fn lifetime_op(&self, at: usize) -> Op {
        match self.marker(at) {
            Some((super::Marker::Close, addr)) => Op::Free { addr },
            _ => self.op(at),
        }
    }

    /// The locals whose address reaches a variable or object that may outlive them.
    fn escaping(&self, locals: &FxHashMap<usize, Local>) -> FxHashSet<usize> {
        let (lower, callers) = (&*self.lower, self.lower.callers(&self.edges));
        let mut ancestors: FxHashMap<FuncId, FxHashSet<FuncId>> = FxHashMap::default();
        for local in locals.values() {
            ancestors.entry(local.func).or_insert_with(|| {
                lower
                    .transitive_calls(&callers, local.func, |_| true)
                    .into_iter()
                    .map(|at| self.func(at))
                    .collect()
            });
        }
        let mut escaping: FxHashSet<usize> =
            locals.keys().copied().filter(|object| locals[object].in_expression).collect();
        for (index, pointer) in self.provenance.vars.iter().enumerate() {
            let (var, data) = (VarId::new(index), &lower.vars[index]);
            // The variables of callers receive addresses only through results, globals and memory.
            let outlives = |local: &Local| match data.scope {
                Scope::Global => true,
                Scope::Local(func) if func != local.func => false,
                Scope::Local(func) if data.temporary => lower.funcs[func.index()].ret == Some(var),
                Scope::Local(_) => !local.encloses(lower.checks.declared_at.get(&var).copied()),
            };
            escaping.extend(
                pointer.objects().filter(|object| locals.get(object).is_some_and(outlives)),
            );
        }
        for (pointer, members) in self.provenance.regions.iter().zip(&self.provenance.members) {
            let outlives = |local: &Local| {
                members.ones().filter(|&member| member > Tag::Null as usize).any(|member| {
                    locals.get(&member).is_none_or(|holder| {
                        ancestors[&local.func].contains(&holder.func)
                            || holder.func == local.func
                                && !local.encloses(Some(holder.declared_at))
                    })
                })
            };
            escaping.extend(
                pointer.objects().filter(|object| locals.get(object).is_some_and(outlives)),
            );
        }
        // Only exit handlers run after the entry function.
        let is_last =
            |func| func == self.main && ancestors[&func].is_empty() && !lower.has_exit_handlers();
        escaping.retain(|object| locals[object].block.is_some() || !is_last(locals[object].func));
        escaping
    }

    /// Records in the tables when objects are freed or leave their scope.
    pub(super) fn end_lifetimes(&mut self, escaping: &[(usize, Local)]) {
        let mut of_function: FxHashMap<FuncId, Vec<usize>> = FxHashMap::default();
        for at in self.edges.clone() {
            of_function.entry(self.func(at)).or_default().push(at);
            if let Op::Free { addr } = self.lifetime_op(at)
                && let Some(object) = self.pointer(addr).objects().next()
            {
                let freed = self.tag_constant(Tag::Freed);
                self.update(object, Field::Tag, addr, freed)
                    .into_iter()
                    .for_each(|op| self.before(at, op));
            }
        }
        for &(site, local) in escaping {
            let latest =
                self.lower.local_ghost("local", self.lower.machine.size_type(), local.func);
            let (base, expired) = (self.read(latest), self.tag_constant(Tag::OutOfScope));
            let Some(expire) = self.update(self.provenance.sites[&site], Field::Tag, base, expired)
            else {
                continue;
            };
            let reset = Op::Assign { var: latest, value: self.word(0) };
            let entry = self.lower.funcs[local.func.index()].body.expect("it has edges").entry;
            self.at_nodes.entry(entry).or_default().push(reset.clone());
            // Only the latest object of a site is remembered.
            let repeated =
                super::Marker::Unsupported("repeated stack allocation whose address escapes");
            let repeated = self.lower.marker(repeated, base, local.func);
            self.before(site, repeated);
            let value = self.read(self.op(site).written().expect("it allocates"));
            self.after(site, Op::Assign { var: latest, value });
            for &at in &of_function[&local.func] {
                if self.leaves(at, &local) {
                    self.after(at, expire.clone());
                    self.after(at, reset.clone());
                }
            }
        }
    }

    /// Whether control leaves the block of a local after an edge.
    fn leaves(&self, at: usize, local: &Local) -> bool {
        let edges = &self.lower.graph.edges;
        let is_inside = |at: usize| {
            local.block.is_some_and(|block| {
                block.start <= edges[at].span.start && edges[at].span.end <= block.end
            })
        };
        let next = self.leaving.of(edges[at].dst.index());
        self.lower.checks.returns.contains(&edges[at].dst)
            || is_inside(at) && next.iter().any(|&next| !is_inside(next as usize))
    }
}
