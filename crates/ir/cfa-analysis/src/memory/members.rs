// SPDX-License-Identifier: Apache-2.0
//! What kinds of objects each points-to class has, and how many.

use std::cell::LazyCell;

use cfa::ir::{AllocKind, Op, Scope};
use fixedbitset::FixedBitSet;
use rustc_hash::{FxHashMap, FxHashSet};

use super::Input;
use super::bases::repeated;
use super::points_to::PointsTo;

/// A summary of the objects of a class.
#[derive(Clone, Default)]
pub(super) struct Members {
    /// Whether an execution may have more than one object of the class.
    pub(super) several: bool,
    /// The sizes of the objects in bytes; `None` stands for a size that is not constant.
    pub(super) sizes: FxHashSet<Option<i128>>,
    /// Whether an object of the class is a local of a function that is called repeatedly, at any
    /// depth of the stack.
    pub(super) moves: bool,
    pub(super) on_heap: bool,
    pub(super) on_stack: bool,
    pub(super) freed: bool,
    pub(super) has_literal: bool,
    /// Whether two objects of the class may be adjacent, as those of an obstack are.
    pub(super) are_adjacent: bool,
}

/// Summarises the objects of each points-to class, such as their sizes and whether there are
/// several. The keys are the classes.
pub(super) fn members(input: &Input<'_>, found: &mut PointsTo<'_>) -> FxHashMap<usize, Members> {
    let edges = &input.edges;
    let mut members: FxHashMap<usize, Members> = FxHashMap::default();
    let repeated = LazyCell::new(|| repeated(edges, Some(&input.module.funcs)));
    let reentered = LazyCell::new(|| {
        let mut nodes = FixedBitSet::with_capacity(input.module.graph.len());
        nodes.extend(repeated.ones().map(|at| input.module.graph.edges[at].src.index()));
        nodes
    });
    for (at, object) in input.module.objects.iter().enumerate() {
        let class = members.entry(found.classes.find(at)).or_default();
        class.several |= !class.sizes.is_empty();
        class.sizes.insert(Some(object.size.into()));
        if let Scope::Local(func) = object.scope {
            class.on_stack = true;
            class.moves |= input.module.funcs[func.index()]
                .body
                .is_some_and(|body| reentered.contains(body.entry.index()));
        }
    }
    for literal in &input.environment.literals {
        members.entry(found.classes.find(literal.index())).or_default().has_literal = true;
    }
    for (at, edge) in edges {
        if let (Op::Alloc { kind, size, .. }, Some(class)) = (&edge.op, found.allocated_by(*at)) {
            let class = members.entry(class).or_default();
            class.several |= !class.sizes.is_empty() || repeated.contains(*at);
            class.sizes.insert(input.module.exprs.as_const(*size));
            // The C library frees objects of its own, such as streams.
            class.freed |= edge.span.file as usize >= input.module.library;
            class.are_adjacent |=
                input.module.is_model_with(input.module.func_of(*at), cfa::Behaviour::DividesBlock);
            class.on_heap |=
                matches!(kind, AllocKind::Heap | AllocKind::Library | AllocKind::ReadOnly);
            class.on_stack |= matches!(kind, AllocKind::Stack | AllocKind::VariableLength);
        } else if let Op::Free { addr } = edge.op
            && let Some(class) = found.pointed(addr)
        {
            members.entry(class).or_default().freed = true;
        }
    }
    members
}
