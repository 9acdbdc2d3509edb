// SPDX-License-Identifier: Apache-2.0
//! What a module does with devices: the values that may be their addresses, the addresses that they
//! may be given, and the stores to their registers. It changes nothing; `cfa-passes` does.

use cfa::{BinOp, ExprId, ExprKind, HavocOrigin, MARGIN, Module, ObjectId, Op, PointerExpr};
use cfa_analysis::memory::{Carrier, Tainted, taint};
use rustc_hash::FxHashSet;

/// A store to an address that is a constant number, such as `TIMSK0 &= ~1`.
pub struct RegisterStore {
    /// The number of its edge.
    pub edge: usize,
    /// The address of the register.
    pub address: i128,
    /// Whether the value is 0 or is computed with `&`.
    pub clears_bits: bool,
}

/// The reachable stores to constant addresses.
pub fn register_stores(module: &Module) -> Vec<RegisterStore> {
    let as_store = |edge: usize| {
        let Op::Store { addr, value, .. } = module.graph.edges[edge].op else { return None };
        let address = module.exprs.as_const(addr)?;
        let clears_bits = module.exprs.as_const(value) == Some(0) || has_mask(module, value);
        Some(RegisterStore { edge, address, clears_bits })
    };
    module.reachable_edges().into_iter().filter_map(as_store).collect()
}

fn has_mask(module: &Module, value: ExprId) -> bool {
    matches!(module.exprs.get(value).kind, ExprKind::Binary(BinOp::BitAnd, ..))
        || module.exprs.operands(value).any(|operand| has_mask(module, operand))
}

/// What may hold a numeric address: whatever an input, or a constant that is large or in device
/// memory, flows into other than as an index or a condition.
pub fn numbers(module: &Module) -> Tainted {
    let (exprs, edges) = (&module.exprs, module.reachable_edges());
    let word = module.machine.size_type();
    let is_address = |&id: &ExprId| {
        exprs.as_const(id).is_some_and(|value| {
            let value = word.wrap(value);
            module.is_device_memory(value, value) || value >= MARGIN
        })
    };
    let inputs = edges.iter().filter_map(|&at| match module.graph.edges[at].op {
        Op::Havoc { var, ref origin }
            if !matches!(origin, HavocOrigin::Uninitialised | HavocOrigin::Padding) =>
        {
            Some(var)
        }
        _ => None,
    });
    let seeds = exprs.ids().filter(is_address).map(Carrier::Expr).chain(inputs.map(Carrier::Var));
    taint(module, &edges, seeds.collect(), |id, operand| carries_address(exprs, id, operand))
}

/// The declared objects into which something other than a number is stored. A survey would not show
/// the stores that the program never reads.
pub fn holders_of_addresses(module: &Module) -> FxHashSet<ObjectId> {
    let mut found = FxHashSet::default();
    for edge in &module.graph.edges {
        if let Op::Store { addr, value, .. } = edge.op
            && module.exprs.as_const(value).is_none()
        {
            found.extend(module.exprs.as_address(addr).map(|(object, _)| object));
        }
    }
    found
}

/// What may hold the address of an object through which a device can affect the program: one that is
/// writable, a function, or a constant that holds an address, such as a descriptor.
pub fn addresses(module: &Module, holders: &FxHashSet<ObjectId>) -> Tainted {
    let (exprs, edges) = (&module.exprs, module.reachable_edges());
    let has_effect = |&id: &ExprId| {
        exprs.as_address(id).is_some_and(|(id, _)| {
            let object = &module.objects[id.index()];
            !object.constant || object.size == 0 || holders.contains(&id)
        })
    };
    let mut seeds = Vec::from_iter(exprs.ids().filter(has_effect).map(Carrier::Expr));
    for &at in &edges {
        if let Op::Alloc { var, .. } = module.graph.edges[at].op {
            seeds.push(Carrier::Var(var));
        }
    }
    taint(module, &edges, seeds, |id, operand| match exprs.get(id).kind {
        ExprKind::Pointer(PointerExpr::Distance(..)) => false,
        _ => carries_address(exprs, id, operand),
    })
}

/// Whether an expression may be an address if its operand is one, and no index or condition.
fn carries_address(exprs: &cfa::Exprs, id: ExprId, operand: ExprId) -> bool {
    match exprs.get(id).kind {
        ExprKind::Pointer(PointerExpr::Offset { base, .. }) => operand == base,
        ExprKind::Ite(_, yes, no) => operand == yes || operand == no,
        _ => !exprs.is_truth(id),
    }
}
