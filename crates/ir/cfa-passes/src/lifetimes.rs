// SPDX-License-Identifier: Apache-2.0
//! The lifetimes of local objects (C17 6.2.4).
//!
//! A local whose address cannot outlive its block keeps one address for all its lifetimes and needs no
//! guard. Any other is allocated anew for each lifetime. Each end of an allocated object is an operation
//! on its [slot](cfa_analysis::slot_of), so no analysis has to know about blocks or returns.

use std::collections::BTreeMap;

use cfa::ir::ShortList;
use cfa::{
    AllocKind, Builder, ExprId, Fault, FuncId, Module, ObjectId, ObjectOp, Op, Options, RegionId,
    Scope, Span, VarId,
};
use cfa_analysis::StackSlots;
use cfa_flatten::shadow::{Local, Scopes};
use itertools::Itertools;
use rustc_hash::FxHashMap;
use test_assertions::test_assert;

use crate::survey::Surveys;
use crate::{Annotations, NeedsExternalsInMemory};

/// The declared locals whose addresses may outlive them, in ascending order.
pub(crate) fn escaping_objects(
    module: &Module,
    annotations: &Annotations,
    options: &Options,
    surveys: &mut Surveys,
) -> Result<Vec<ObjectId>, NeedsExternalsInMemory> {
    if annotations.scopes.locals.is_empty() {
        return Ok(Vec::new());
    }
    // The analysis of threads takes each declared local to belong to one thread, whatever is checked.
    if !module.has_threads() && !options.faults.contains(&Fault::UseAfterScope) {
        let survey = surveys.of_edges(module, annotations, options)?;
        if !cfa_flatten::shadow::needs_instrumentation(&survey.module, &survey.partition, options) {
            return Ok(Vec::new());
        }
    }
    let survey = surveys.of_pointers(module, annotations, options)?;
    Ok(cfa_flatten::shadow::escaping_objects(module, &annotations.scopes, &survey))
}

/// The addresses of the local objects of a function, indexed by the ranges of their blocks.
struct Locals {
    /// Those that live as long as the call.
    without_block: Vec<ExprId>,
    /// The blocks, ordered by their starts.
    blocks: Vec<(Span, Vec<ExprId>)>,
    /// For each block, the last earlier one that ends later.
    ending_later: Vec<Option<usize>>,
}

impl Locals {
    fn new(locals: Vec<(ExprId, Local)>) -> Self {
        let mut by_block = locals.into_iter().map(|(at, local)| (local.block, at)).into_group_map();
        let without_block = by_block.remove(&None).unwrap_or_default();
        let mut blocks =
            Vec::from_iter(by_block.into_iter().filter_map(|(block, all)| Some((block?, all))));
        blocks.sort_unstable_by_key(|(block, _)| (block.start, block.end));
        let mut ending_later: Vec<Option<usize>> = Vec::new();
        for (at, (block, _)) in blocks.iter().enumerate() {
            let mut earlier = std::iter::successors(at.checked_sub(1), |&it| ending_later[it]);
            let found = earlier.find(|&it| blocks[it].0.end > block.end);
            ending_later.push(found);
        }
        Self { without_block, blocks, ending_later }
    }

    fn all(&self) -> Vec<ExprId> {
        self.blocks.iter().flat_map(|(_, all)| all).chain(&self.without_block).copied().collect()
    }

    /// The objects of the blocks that contain `span` and that `is_wanted` accepts.
    fn around(&self, span: Span, is_wanted: impl Fn(Span) -> bool) -> Vec<ExprId> {
        let mut next =
            self.blocks.partition_point(|(block, _)| block.start <= span.start).checked_sub(1);
        let mut found = Vec::new();
        while let Some(at) = next {
            let (block, objects) = &self.blocks[at];
            let contains = span.end <= block.end;
            if contains && is_wanted(*block) {
                found.extend(objects);
            }
            next = if contains { at.checked_sub(1) } else { self.ending_later[at] };
        }
        found
    }
}

/// Inserts an [`ObjectOp::StorageDead`] after each of the `candidates` among the edges that leaves
/// the block of a local object, other than by a return.
pub(crate) fn mark_ends(
    module: &mut Module,
    scopes: &Scopes,
    candidates: impl IntoIterator<Item = usize>,
) {
    let mut of_function: FxHashMap<FuncId, Vec<(ExprId, Local)>> = FxHashMap::default();
    for (&address, &local) in &scopes.locals {
        of_function.entry(local.func).or_default().push((address, local));
    }
    let of_function =
        FxHashMap::from_iter(of_function.into_iter().map(|(func, all)| (func, Locals::new(all))));
    let (leaving, edges, mut ends) = (module.graph.leaving(), &module.graph.edges, Vec::new());
    for at in candidates {
        let (edge, func) = (&edges[at], module.func_of(at));
        let Some(locals) = of_function.get(&func) else { continue };
        let ends_main = scopes.returns.contains(&edge.dst)
            && module.funcs[func.index()].body.is_some_and(|body| body.exit != edge.dst);
        let next_spans = leaving.of(edge.dst.index()).iter().map(|&next| edges[next as usize].span);
        let next_spans = ShortList::from_iter(next_spans);
        let is_within_edge =
            |span: &Span| edge.span.start <= span.start && span.end <= edge.span.end;
        if !ends_main && next_spans.iter().all(is_within_edge) {
            continue;
        }
        let is_left =
            |block: Span| next_spans.iter().any(|it| it.start < block.start || block.end < it.end);
        let mut dying = if ends_main { locals.all() } else { locals.around(edge.span, is_left) };
        dying.sort_unstable();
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

/// Ends the lifetimes of each function's stack allocations, by inserting an
/// [`ObjectOp::StorageDead`] for each stack slot where the function returns or is left by a long
/// jump.
pub(crate) fn end_frames(module: &mut Module, scopes: &Scopes) {
    let mut ends: BTreeMap<FuncId, Vec<Op>> = BTreeMap::new();
    for (slot, allocations) in StackSlots::new(module).iter() {
        let end = ObjectOp::StorageDead(module.read(slot));
        ends.entry(module.func_of(allocations[0].index())).or_default().push(end.into());
    }
    let mut returns: FxHashMap<FuncId, Vec<usize>> = FxHashMap::default();
    let mut is_main_called = false;
    for (at, edge) in module.graph.edges.iter().enumerate() {
        is_main_called |= matches!(edge.op, Op::Call { callee, .. } if callee == module.main);
        if scopes.returns.contains(&edge.dst) {
            returns.entry(module.func_of(at)).or_default().push(at);
        }
    }
    for (func, ops) in ends {
        let Some(returns @ [.., last]) = returns.get(&func).map(Vec::as_slice) else { continue };
        let cfa::Edge { dst: end_of_body, span, .. } = module.graph.edges[*last];
        let is_exit = module.funcs[func.index()].body.is_some_and(|body| body.exit == end_of_body);
        if func == module.main && is_exit && !is_main_called {
            // The process ends here.
            continue;
        }
        let start = module.graph.node(func, false);
        for &at in returns {
            module.graph.edges[at].dst = start;
        }
        let end = module.graph.chain(start, ops, span);
        module.graph.edge(end, end_of_body, Op::Skip, span);
    }
}

/// Turns the declared local `objects` into stack allocations, so that each lifetime gets a new
/// address. Returns the replacement of every existing expression, indexed by its id.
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
                let is_unchanged = exprs.operands(id).eq(operands.iter().copied());
                if is_unchanged { id } else { exprs.with_operands(id, &operands) }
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
    test_assert!(objects.iter().all(|id| module.objects[id.index()].scope != Scope::Global));
    images
}
