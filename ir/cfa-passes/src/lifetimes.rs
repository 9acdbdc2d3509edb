// SPDX-License-Identifier: Apache-2.0
//! The lifetimes of local objects (C17 6.2.4).
//!
//! A local whose address cannot outlive its block keeps one address for all its lifetimes and needs no
//! guard. Any other is allocated anew for each lifetime.

use std::collections::BTreeMap;

use cfa::ir::ShortList;
use cfa::{
    AllocKind, ExprId, FuncId, Module, NodeId, ObjectId, ObjectOp, Op, RegionId, Scope, Span, VarId,
};
use rustc_hash::{FxHashMap, FxHashSet};

use crate::builder::Builder;

/// An object with automatic storage duration.
#[derive(Clone, Copy, Debug)]
pub struct Local {
    /// Its function.
    pub func: FuncId,
    /// The source offset of its declaration.
    pub declared_at: u32,
    /// Its block; `None` if it lives until the function returns.
    pub block: Option<Span>,
    /// Whether it is declared in a statement expression, whose value may point to it.
    pub in_expression: bool,
}

impl Local {
    /// Whether its block contains a source offset.
    pub(crate) fn encloses(&self, offset: Option<u32>) -> bool {
        self.block
            .is_none_or(|block| offset.is_some_and(|at| (block.start..block.end).contains(&at)))
    }
}

/// The scopes of the locals of a module.
#[derive(Clone, Default)]
pub struct Scopes {
    /// The local objects, by the expression for their address.
    pub locals: BTreeMap<ExprId, Local>,
    /// The source offsets at which local variables are declared.
    pub declared_at: FxHashMap<VarId, u32>,
    /// The variables of inner blocks, with their blocks.
    pub block_variables: Vec<(VarId, Span)>,
    /// The nodes at which the bodies of functions end. Exit handlers may follow that of `main`.
    pub returns: FxHashSet<NodeId>,
    /// Whether code may run after `main`.
    pub has_exit_handlers: bool,
}

/// Inserts an [`ObjectOp::StorageDead`] wherever control leaves the block of a local object, other
/// than by a return.
pub(crate) fn mark_ends(module: &mut Module, scopes: &Scopes) {
    let mut of_function: FxHashMap<FuncId, Vec<(ExprId, Local)>> = FxHashMap::default();
    for (&address, &local) in &scopes.locals {
        of_function.entry(local.func).or_default().push((address, local));
    }
    let (leaving, edges, mut ends) = (module.graph.leaving(), &module.graph.edges, Vec::new());
    for (at, edge) in edges.iter().enumerate() {
        let func = module.func_of(at);
        let Some(locals) = of_function.get(&func) else { continue };
        let ends_main = scopes.returns.contains(&edge.dst)
            && module.funcs[func.index()].body.is_some_and(|body| body.exit != edge.dst);
        let leaves = |block: Span| {
            let is_inside = |span: Span| block.start <= span.start && span.end <= block.end;
            let mut next = leaving.of(edge.dst.index()).iter();
            is_inside(edge.span) && next.any(|&next| !is_inside(edges[next as usize].span))
        };
        let dying = locals.iter().filter(|(_, local)| ends_main || local.block.is_some_and(leaves));
        let dying = Vec::from_iter(dying.map(|&(address, _)| address));
        if !dying.is_empty() {
            ends.push((at, dying));
        }
    }
    for (at, dying) in ends {
        Builder::after(module, at, |code| {
            dying.into_iter().for_each(|address| code.emit(ObjectOp::StorageDead(address).into()));
        });
    }
}

/// Allocates declared locals dynamically. Returns the expression that replaces each existing one.
pub(crate) fn allocate_dynamically(module: &mut Module, objects: &[ObjectId]) -> Vec<ExprId> {
    let (word, mut vars) = (module.machine.size_type(), FxHashMap::default());
    for &id in objects {
        let object = &module.objects[id.index()];
        let name = module.names.fresh(&object.name.replacen("::", "::&", 1));
        vars.insert(id, VarId::new(module.vars.len()));
        module.vars.push(cfa::Var::temporary(name, word, object.scope));
    }
    let mut images: Vec<ExprId> = Vec::new();
    for id in module.exprs.ids() {
        let exprs = &mut module.exprs;
        let image = match exprs.as_address(id) {
            Some((object, offset)) if vars.contains_key(&object) => {
                let base = exprs.var(vars[&object], word);
                exprs.displace(base, offset.into())
            }
            _ => {
                let operands =
                    ShortList::from_iter(exprs.operands(id).map(|at| images[at.index()]));
                exprs.with_operands(id, &operands)
            }
        };
        images.push(image);
    }
    module.pointers = module.pointers.iter().map(|id| images[id.index()]).collect();
    for at in 0..module.graph.edges.len() {
        let op = &mut module.graph.edges[at].op;
        crate::substitute(op, &images);
        if let Some(&ObjectOp::StorageLive(id)) = op.as_object()
            && let Some(&var) = vars.get(&id)
        {
            let cfa::Object { size, align, .. } = module.objects[id.index()];
            let (size, kind, region) =
                (module.word(size.into()), AllocKind::Stack, RegionId::SHARED);
            module.graph.edges[at].op = Op::Alloc { var, size, kind, region };
            module.alignments.insert(at, align);
        }
    }
    debug_assert!(objects.iter().all(|id| module.objects[id.index()].scope != Scope::Global));
    images
}
