// SPDX-License-Identifier: Apache-2.0
//! The functions that look like the allocator of an arena:
//!
//! ```c
//! void *allocate(size_t size) {
//!   void *block = arena + used;
//!   used += size;
//!   return block;
//! }
//! ```
//!
//! This is only a guess. The domain proves that the blocks are disjoint.

use cfa::{EdgeId, ExprId, ExprKind, FuncId, Module, Op, PointerExpr, Scope, VarId};
use itertools::Itertools;
use rustc_hash::{FxHashMap, FxHashSet};

/// The edges and variables of all functions that look like the bump allocator of an arena.
#[derive(Default)]
pub struct BumpAllocators {
    /// The edges that add a size to a cursor from which the result is computed.
    pub bumps: FxHashSet<EdgeId>,
    /// The variables whose values a bump allocator may return unchanged.
    pub results: FxHashSet<VarId>,
}

/// A variable or structure member from which a value in a possible bump allocator is computed.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
enum Input {
    Variable(VarId),
    /// A member at this offset, in any object.
    Member(i128),
}

impl BumpAllocators {
    /// Finds the bump allocators among `edges` of `module`.
    pub(crate) fn new(module: &Module, edges: &[usize], is_pointer: &[bool]) -> Self {
        let mut found = Self::default();
        let by_function = edges.iter().map(|&at| (module.func_of(at), at)).into_group_map();
        for (func, edges) in by_function {
            let ret = module.funcs[func.index()].ret;
            if let Some(ret) = ret.filter(|ret| is_pointer[ret.index()] && !module.is_model(func)) {
                found.add(module, (func, ret), &edges, is_pointer);
            }
        }
        found
    }

    fn add(
        &mut self,
        module: &Module,
        (func, ret): (FuncId, VarId),
        edges: &[usize],
        is_pointer: &[bool],
    ) {
        let variables = |value| module.exprs.vars(value).into_iter().map(Input::Variable);
        let mut direct = FxHashMap::<Input, Vec<Input>>::default();
        let mut copies = FxHashMap::<VarId, Vec<VarId>>::default();
        let mut writes = Vec::new();
        for &at in edges {
            match module.graph.edges[at].op {
                Op::Assign { var, value } if module.vars[var.index()].scope == Scope::Global => {
                    writes.push((at, Input::Variable(var), value));
                }
                Op::Store { addr, value, .. } => writes.push((at, member(module, addr), value)),
                Op::Assign { var, value } => {
                    direct.entry(Input::Variable(var)).or_default().extend(variables(value));
                    copies.entry(var).or_default().extend(module.exprs.converted_var(value));
                }
                Op::Load { var, addr, .. } => {
                    direct.entry(Input::Variable(var)).or_default().push(member(module, addr));
                }
                Op::Call { result: Some(var), ref args, .. } => {
                    let inputs = args.iter().flat_map(|&arg| variables(arg));
                    direct.entry(Input::Variable(var)).or_default().extend(inputs);
                }
                _ => {}
            }
        }
        let all_inputs = |first: Vec<Input>| {
            cfa::reachable(first, |input| direct.get(&input).into_iter().flatten().copied())
        };
        let of_result = all_inputs(vec![Input::Variable(ret)]);
        let params = module.funcs[func.index()].params.iter();
        let sizes = params.filter(|param| !is_pointer[param.index()]);
        for (at, cursor, value) in writes {
            let inputs = all_inputs(variables(value).collect());
            if inputs.contains(&cursor)
                && of_result.contains(&cursor)
                && sizes.clone().any(|&size| inputs.contains(&Input::Variable(size)))
            {
                self.bumps.insert(EdgeId::new(at));
                let sources = |var| copies.get(&var).into_iter().flatten().copied();
                self.results.extend(cfa::reachable([ret], sources));
            }
        }
    }
}

fn member(module: &Module, address: ExprId) -> Input {
    Input::Member(match module.exprs.get(address).kind {
        ExprKind::Pointer(PointerExpr::Address(_, offset)) => offset.into(),
        ExprKind::Pointer(PointerExpr::Offset { index, scale, .. }) => {
            module.exprs.as_const(index).map_or(0, |index| index.saturating_mul(scale.into()))
        }
        _ => 0,
    })
}
