// SPDX-License-Identifier: Apache-2.0
//! What devices do to a program.
//!
//! | Module | Contents |
//! |---|---|
//! | [`accesses`] | the code in place of the accesses to device memory |
//! | [`constants`] | the few values that an address or a stored value may have |
//! | [`dividers`] | the loads from which a divisor is computed |
//! | [`processor`] | the addresses and meanings of the registers of a Cortex-M |
//! | [`program_memory`] | the objects in the flash and the EEPROM of an AVR |
//! | [`registers`] | the state of registers, and the code for an access to them |
//! | [`startup`] | what start-up code in assembly calls and writes |
//! | [`two_wire`] | the status codes of the I2C device of an AVR |
//! | [`direct_access`] | the objects whose addresses a device is given |
//!
//! The functions here find the accesses that may go to a device.

pub(crate) mod accesses;
mod addresses;
pub(crate) mod constants;
pub(crate) mod direct_access;
pub(crate) mod dividers;
pub(crate) mod processor;
pub(crate) mod program_memory;
pub(crate) mod registers;
pub(crate) mod startup;
pub(crate) mod two_wire;

use std::ops::RangeInclusive;

use cfa::{BinOp, ExprId, ExprKind, FuncId, HavocOrigin, Module, Op, PointerExpr};
use cfa_analysis::CallGraph;
use cfa_analysis::memory::{Carrier, Tainted, taint, taint_by_name};
use rustc_hash::FxHashSet;

/// The type of the variables that mask interrupts.
pub(crate) const FLAG: cfa::IntTy = cfa::IntTy { bits: 8, signed: false };

/// The least constant that counts as an absolute address. A smaller one is more likely a member of
/// the structure at a null pointer. The RAM of an AVR begins here.
const LEAST_ABSOLUTE: i128 = 0x60;

/// A store whose address is a constant number, to which an index may be added, as in `NVIC->IP[irq] = 0x40`.
pub(crate) struct RegisterStore {
    /// The index of the store's edge.
    pub(crate) edge: usize,
    /// The constant part of the address.
    pub(crate) address: i128,
    /// The value that is stored.
    pub(crate) value: ExprId,
}

/// The stores to constant addresses in all functions of `module`.
pub(crate) fn register_stores(module: &Module) -> Vec<RegisterStore> {
    let as_store = |edge: usize| {
        let Op::Store { addr, value, .. } = module.graph.edges[edge].op else { return None };
        Some(RegisterStore { edge, address: module.exprs.as_const(root(module, addr))?, value })
    };
    (0..module.graph.edges.len()).filter_map(as_store).collect()
}

/// The pointer to which the offsets and indices of an address are added.
pub(crate) fn root(module: &Module, mut address: ExprId) -> ExprId {
    loop {
        address = match module.exprs.get(address).kind {
            ExprKind::Pointer(PointerExpr::Offset { base, .. }) => base,
            ExprKind::Binary(BinOp::Add, left, right) => {
                let is_device = |id| is_device_constant(module, id);
                return [left, right].into_iter().find(|&id| is_device(id)).unwrap_or(address);
            }
            _ => return address,
        };
    }
}

/// The sum of the constant parts of an address, in bytes.
pub(crate) fn displacement(module: &Module, address: ExprId) -> i128 {
    let constant = |id| module.exprs.as_const(id).unwrap_or(0);
    match module.exprs.get(address).kind {
        ExprKind::Pointer(PointerExpr::Offset { base, index, scale }) => {
            displacement(module, base) + constant(index) * i128::from(scale)
        }
        ExprKind::Pointer(PointerExpr::Address(_, offset)) => offset.into(),
        _ => constant(address),
    }
}

/// Whether an expression is a constant address in device memory.
pub(crate) fn is_device_constant(module: &Module, id: ExprId) -> bool {
    module.exprs.as_const(id).is_some_and(|value| module.is_device_memory(value, value))
}

/// The carriers that may hold a pointer to a device. Such a pointer is an input, or is `converted`
/// from an integer that an input or a constant in device memory flows into. A pointer that the
/// program makes by reinterpreting the bytes of an integer is missed, and an access through that
/// pointer is not modelled.
///
/// One region often has nearly all objects, so each pointer that is loaded from that region may be
/// a device pointer. If the addresses of the `volatile` lvalues are given, a pointer that is loaded
/// through another pointer counts as a device pointer only for those lvalues. Any other access
/// through such a pointer to a device must then fail a check.
pub(crate) fn device_pointers(
    module: &Module,
    converted: &FxHashSet<ExprId>,
    volatile: Option<&FxHashSet<ExprId>>,
) -> Tainted {
    let (exprs, edges) = (&module.exprs, module.reachable_edges());
    let carries = |id, operand| carries_address(exprs, id, operand);
    let flows = |seeds| taint(module, &edges, seeds, carries);
    let is_address = |&id: &ExprId| {
        exprs.as_const(id).is_some_and(|value| {
            let value = module.machine.size_type().wrap(value);
            module.is_device_memory(value, value)
        })
    };
    let (is_pointer, mut inputs, mut accessed) =
        (module.pointer_variables(), Vec::new(), Vec::new());
    for &at in &edges {
        match module.graph.edges[at].op {
            Op::Havoc { origin: HavocOrigin::Uninitialised | HavocOrigin::Padding, .. } => {}
            Op::Havoc { var, .. } => inputs.push(var),
            Op::Load { var, addr, .. } => accessed.push((addr, Some(var))),
            Op::Store { addr, .. } => accessed.push((addr, None)),
            _ => {}
        }
    }
    // An integer that is made from a pointer stays with the device or object of that.
    let is_exposure =
        |&id: &ExprId| matches!(exprs.get(id).kind, ExprKind::Pointer(PointerExpr::Expose(_)));
    let unstored = Vec::from_iter(
        edges.iter().copied().filter(|&at| !matches!(module.graph.edges[at].op, Op::Store { .. })),
    );
    let seeds = exprs.ids().filter(is_exposure).map(Carrier::Expr).collect();
    let exposed =
        taint(module, &unstored, seeds, |id, operand| addresses::keeps_object(module, id, operand));
    let is_converted =
        |id: ExprId| converted.contains(&id) && !exposed.contains(&Carrier::Expr(id));
    let mut pointers = Tainted::default();
    // What is loaded from a device is an input too.
    loop {
        let is_input = |&&(address, _): &&(ExprId, _)| pointers.contains(&Carrier::Expr(address));
        let all = Vec::from_iter(
            inputs.iter().copied().chain(accessed.iter().filter(is_input).filter_map(|it| it.1)),
        );
        let constants = exprs.ids().filter(is_address).map(Carrier::Expr);
        let numbers = flows(constants.chain(all.iter().copied().map(Carrier::Var)).collect());
        // An offset may have been folded into a constant, and assembly has its own addresses.
        let is_made =
            |&id: &ExprId| is_converted(id) || is_address(&id) && module.pointers.contains(&id);
        let roots = accessed.iter().map(|&(address, _)| root(module, address)).filter(is_address);
        let made = exprs
            .ids()
            .filter(is_made)
            .chain(roots)
            .map(Carrier::Expr)
            .filter(|it| numbers.contains(it));
        let given = all.into_iter().filter(|var| is_pointer[var.index()]).map(Carrier::Var);
        let mut seeds = Vec::from_iter(made.chain(given));
        let mut next = flows(seeds.clone());
        if let Some(volatile) = volatile {
            let addresses = volatile.iter().copied().map(Carrier::Expr);
            seeds.extend(addresses.filter(|it| next.contains(it)));
            next = taint_by_name(module, &edges, seeds, carries);
        }
        let count = |found: &Tainted| {
            accessed.iter().filter(|it| found.contains(&Carrier::Expr(it.0))).count()
        };
        if count(&next) == count(&pointers) {
            return next;
        }
        pointers = next;
    }
}

/// The pointers that come from a constant which is `converted` to a pointer, and is neither null nor in device memory. Those that
/// are loaded through other pointers are missed.
pub(crate) fn absolute_pointers(module: &Module, converted: &FxHashSet<ExprId>) -> Tainted {
    let exprs = &module.exprs;
    let is_absolute = |&id: &ExprId| {
        let is_made = converted.contains(&id)
            || exprs.as_const(id).is_some() && module.pointers.contains(&id);
        let base = match exprs.get(id).kind {
            ExprKind::Binary(BinOp::Add, left, right) => {
                exprs.as_const(left).or(exprs.as_const(right))
            }
            _ => exprs.as_const(id),
        };
        is_made && base.is_some_and(|it| it >= LEAST_ABSOLUTE && !module.is_device_memory(it, it))
    };
    let seeds = exprs.ids().filter(is_absolute).map(Carrier::Expr).collect();
    taint_by_name(module, &module.reachable_edges(), seeds, |id, operand| {
        carries_address(exprs, id, operand)
    })
}

/// Notes that the function of an edge [meets devices](cfa::Function::meets_devices).
pub(crate) fn note_access(module: &mut Module, edge: usize) {
    let func = module.func_of(edge);
    module.funcs[func.index()].meets_devices = true;
}

/// Sets `meets_devices` for each library model that calls, directly or through other models, a
/// model for which that flag is set.
pub(crate) fn note_calling_models(module: &mut Module) {
    let graph = CallGraph::of_module(module);
    let models = (0..module.funcs.len()).map(FuncId::new).filter(|&it| module.is_model(it));
    for func in Vec::from_iter(models) {
        let all = graph.reachable_through([func], |it| module.is_model(it));
        let meets_devices = all.into_iter().any(|it| module.funcs[it.index()].meets_devices);
        module.funcs[func.index()].meets_devices = meets_devices;
    }
}

/// The carriers that may hold an address which is computed from a constant in `range`.
pub(crate) fn made_from_constants(module: &Module, range: &RangeInclusive<i128>) -> Tainted {
    let (exprs, word) = (&module.exprs, module.machine.size_type());
    let is_within =
        |&id: &ExprId| exprs.as_const(id).is_some_and(|it| range.contains(&word.wrap(it)));
    let seeds = exprs.ids().filter(is_within).map(Carrier::Expr).collect();
    taint(module, &module.reachable_edges(), seeds, |id, operand| {
        carries_address(exprs, id, operand)
    })
}

/// Whether an address in `operand` flows into the value of the expression `id`. An address does not
/// flow from an index or from the condition of `?:`, nor into a truth value.
fn carries_address(exprs: &cfa::Exprs, id: ExprId, operand: ExprId) -> bool {
    match exprs.get(id).kind {
        ExprKind::Pointer(PointerExpr::Offset { base, .. }) => operand == base,
        ExprKind::Ite(_, yes, no) => operand == yes || operand == no,
        _ => !exprs.is_truth(id),
    }
}
