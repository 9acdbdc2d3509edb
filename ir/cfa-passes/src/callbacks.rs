// SPDX-License-Identifier: Apache-2.0
//! Keeps the functions that only code outside the program may call, so that their checks are listed.
//!
//! The points-to analysis finds the functions that the arguments of such code reach. Each gets a
//! call that no execution makes. It follows the operation that blocks those checks.
//!
//! The client of a library may call any function with external linkage, or whose address is taken.

use cfa::{ExprId, FuncId, HavocOrigin, Linkage, Module, ObjectId, Op};
use cfa_analysis::memory::{self, Environment, Escape};
use itertools::Itertools;
use rustc_hash::{FxHashMap, FxHashSet};

use crate::builder::Builder;
use crate::copies;

/// How functions may get to code outside the program.
#[derive(Clone, Default)]
pub struct Callbacks {
    /// The functions whose addresses are taken, by their objects.
    pub functions: FxHashMap<ObjectId, FuncId>,
    /// The calls of such code that are given addresses.
    pub calls: Vec<OpaqueCall>,
    /// The index of the edge that stands for the client, if the program is a library.
    pub client: Option<usize>,
}

/// A call of a function that is not analysed.
#[derive(Clone)]
pub struct OpaqueCall {
    /// The index of an edge that follows it.
    pub edge: usize,
    /// Its arguments that may be addresses.
    pub pointers: Vec<ExprId>,
}

/// Adds calls until each function of the user that an opaque call can reach has one.
pub(crate) fn keep(module: &mut Module, callbacks: &Callbacks, mut environment: Environment) {
    if let Some(at) = callbacks.client {
        call_library(module, callbacks, at);
    }
    let pointers = callbacks.calls.iter().flat_map(|call| &call.pointers);
    environment.escaping.extend(pointers.map(|&pointer| Escape { pointer, writable: false }));
    loop {
        let found = uncalled(module, callbacks, &environment);
        if found.is_empty() {
            return;
        }
        for (at, callee) in found {
            keep_after(module, at, callee);
        }
    }
}

/// Adds a call that no execution makes after the edge with the index `at`.
pub(crate) fn keep_after(module: &mut Module, at: usize, callee: FuncId) {
    Builder::after(module, at, |code| {
        let never = code.never();
        code.when(never, |code| call_with_any_arguments(code, callee));
    });
}

/// Adds a call of each function that the client at an edge can name or obtain.
fn call_library(module: &mut Module, callbacks: &Callbacks, at: usize) {
    let taken = FxHashSet::from_iter(callbacks.functions.values().copied());
    let is_callable = |func: &FuncId| {
        let function = &module.funcs[func.index()];
        (function.linkage == Linkage::External || taken.contains(func))
            && function.body.is_some()
            && !module.is_model(*func)
            && *func != module.main
    };
    let callable = Vec::from_iter((0..module.funcs.len()).map(FuncId::new).filter(is_callable));
    Builder::after(module, at, |code| {
        for callee in callable {
            let never = code.never();
            code.when(never, |code| call_with_any_arguments(code, callee));
        }
    });
}

/// The functions that the program does not call and an opaque call can reach, each after the index of
/// that call's edge.
fn uncalled(
    module: &Module,
    callbacks: &Callbacks,
    environment: &Environment,
) -> Vec<(usize, FuncId)> {
    let mut found = Vec::new();
    if callbacks.calls.is_empty() || callbacks.functions.is_empty() {
        return found;
    }
    let reachable = module.reachable_edges();
    let called: FxHashSet<FuncId> = reachable.iter().map(|&at| module.func_of(at)).collect();
    let mut candidates = callbacks.functions.clone();
    candidates.retain(|_, func| {
        module.funcs[func.index()].body.is_some()
            && !module.is_model(*func)
            && !called.contains(func)
    });
    if candidates.is_empty() {
        return found;
    }
    let (mut edges, mut pointers) = (Vec::new(), Vec::new());
    for call in callbacks.calls.iter().filter(|call| reachable.binary_search(&call.edge).is_ok()) {
        edges.extend(std::iter::repeat_n(call.edge, call.pointers.len()));
        pointers.extend(&call.pointers);
    }
    if pointers.is_empty() {
        return found;
    }
    let mut expanded = module.clone();
    copies::expand_units(&mut expanded);
    let objects = Vec::from_iter(candidates.keys().copied().sorted());
    let reached = memory::reachable_objects(&expanded, environment, &pointers, &objects);
    for (edge, objects) in edges.into_iter().zip(reached) {
        for object in objects {
            if let Some(func) = candidates.remove(&object) {
                found.push((edge, func));
            }
        }
    }
    found
}

fn call_with_any_arguments(code: &mut Builder<'_>, callee: FuncId) {
    let origin = HavocOrigin::Unmodelled { what: "call by a function without a body".into() };
    let mut args = Vec::new();
    for param in code.module.funcs[callee.index()].params.clone() {
        let param = code.module.read(param);
        let ty = code.module.exprs.ty(param);
        let arg = code.havoc(origin.clone(), ty);
        if code.module.pointers.contains(&param) {
            code.module.pointers.insert(arg);
        }
        args.push(arg);
    }
    code.emit(Op::Call { callee, args, result: None });
}
