// SPDX-License-Identifier: Apache-2.0
//! Marks the accesses that may race, and the atomic sections of SV-COMP. See [`cfa::threads`].

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::Arc;

use cfa::threads::{AccessKind, COMPETITION_SECTION, Primitive, SharedAccess};
use cfa::{
    Builder, Check, ExprId, Fault, FuncId, IntTy, Lvalues, Module, NodeId, ObjectOp, Op, Operands,
    Scope, Span, VarId, lvalue_span,
};
use rustc_hash::{FxHashMap, FxHashSet};

use crate::{Annotations, Executable};

/// By the convention of SV-COMP, the body of a function whose name starts with this is atomic.
const ATOMIC_FUNCTION: &str = "__VERIFIER_atomic_";

/// The text for the report of what is assumed about stubs, whose accesses are not checked for data
/// races.
pub(crate) const STUBS: &str =
    "code without a body makes no access that races, and does not synchronise threads";

/// One read or write of a bit-field. For races it is an access to all the adjacent bit-fields
/// (C17 3.14), whichever bytes its loads and stores have.
#[derive(Clone)]
pub struct BitFieldAccess {
    /// The indices of the access's edges.
    pub edges: Range<usize>,
    /// The bytes of the accessed bit-field and of all adjacent bit-fields.
    pub location: SharedAccess,
}

/// Turns the atomic sections of SV-COMP into calls of primitives.
pub(crate) fn mark_sections(module: &mut Module, calls: &[(Arc<str>, NodeId, Span)]) {
    let [begin, end] = [Primitive::BeginSection, Primitive::EndSection].map(|primitive| {
        let callee = module.function_of(primitive).expect("all primitives are linked");
        Op::Call { callee, args: Vec::new(), result: None }
    });
    for at in 0..module.graph.edges.len() {
        if let Op::Call { callee, .. } = module.graph.edges[at].op
            && let name = &*module.funcs[callee.index()].name
            && name.starts_with(ATOMIC_FUNCTION)
            && !COMPETITION_SECTION.contains(&name)
        {
            Builder::before(module, at, |code| code.emit(begin.clone()));
            Builder::after(module, at, |code| code.emit(end.clone()));
        }
    }
    let mut insertions = BTreeMap::new();
    for (name, node, _) in calls {
        if let Some(at) = COMPETITION_SECTION.iter().position(|own| *own == &**name) {
            insertions.insert(*node, vec![[&begin, &end][at].clone()]);
        }
    }
    Builder::at_nodes(module, insertions);
}

/// Puts a guard of [`Fault::DataRace`] before each access that another thread may see. The locals
/// whose addresses may get to another thread must be allocated dynamically by now.
pub(crate) fn mark_accesses(
    module: &mut Module,
    annotations: &Annotations,
    valid_accesses: &FxHashSet<usize>,
) {
    let mut unmarked = FxHashSet::from_iter(module.startup_edges());
    unmarked.extend(valid_accesses);
    let (is_synchronising, fresh) =
        (module.synchronising_functions(), module.fresh_library_pointers());
    let mut bit_fields = FxHashMap::default();
    for BitFieldAccess { edges, location } in &annotations.bit_fields {
        // Another thread may run between the load and the store of a write.
        let is_marked =
            |at: usize| at == edges.start || matches!(module.graph.edges[at].op, Op::Store { .. });
        bit_fields.extend(edges.clone().map(|at| (at, is_marked(at).then_some(*location))));
    }
    let mut flags: FxHashMap<FuncId, _> = FxHashMap::default();
    for at in module.reachable_edges() {
        let func = module.func_of(at);
        if unmarked.contains(&at) || is_synchronising[func.index()] {
            continue;
        }
        let mut accesses = match bit_fields.get(&at) {
            Some(location) => Vec::from_iter(*location),
            None => accesses(module, at),
        };
        accesses.retain(|access| may_be_shared(module, &fresh, access.address));
        if accesses.is_empty() {
            continue;
        }
        // A constant would leave the guard without a target.
        let var = *flags
            .entry(func)
            .or_insert_with(|| module.ghost("races", IntTy::INT, Scope::Local(func)));
        let (cond, value) = (module.read(var), module.exprs.truth_const(false));
        let outer = module.graph.edges[at].span;
        Builder::before(module, at, |code| {
            code.emit(Op::Assign { var, value });
            for access in accesses {
                code.emit(race_guard(&annotations.lvalues, outer, access, cond));
            }
        });
    }
}

impl Executable {
    /// Marks the atomic sections of a program with threads, given its `calls`, and puts a guard of
    /// [`Fault::DataRace`] before each of its own accesses, since any local object may be shared.
    pub fn mark_for_threads(
        &mut self,
        bit_fields: &[BitFieldAccess],
        calls: &[(Arc<str>, NodeId, Span)],
    ) {
        let module = &mut self.module;
        // The unit of a bit-field may include other members, so no thread runs between its load and its store.
        let mut locations = FxHashMap::default();
        for BitFieldAccess { edges, location } in bit_fields {
            locations
                .extend(edges.clone().map(|at| (at, (at == edges.start).then_some(*location))));
        }
        let cond = module.exprs.truth_const(false);
        for at in 0..module.graph.edges.len() {
            let (func, outer) = (module.func_of(at), module.graph.edges[at].span);
            let accesses = match locations.get(&at) {
                _ if func == module.main || module.is_model(func) => continue,
                Some(location) => Vec::from_iter(*location),
                None => accesses(module, at),
            };
            for access in accesses {
                let guard = race_guard(&self.lvalues, outer, access, cond);
                Builder::before(module, at, |code| code.emit(guard));
            }
        }
        mark_sections(module, calls);
    }
}

/// The guard for an `access` of the operation at `outer`. `cond` must be false in each execution.
fn race_guard(lvalues: &Lvalues, outer: Span, access: SharedAccess, cond: ExprId) -> Op {
    let (span, operands) = (lvalue_span(lvalues, outer, access.address), Operands::Shared(access));
    Check::Guard { fault: Fault::DataRace, span, cond, operands, is_fatal: false }.into()
}

/// The memory accesses of the edge `at` that race detection must consider. A check that a range is
/// readable counts as the read by the library function that it guards.
fn accesses(module: &mut Module, at: usize) -> Vec<SharedAccess> {
    let access = |address, bytes, kind| SharedAccess { address, bytes, kind };
    let op = module.graph.edges[at].op.clone();
    match (&op, op.as_object()) {
        (&Op::Load { var, addr, .. }, _) => {
            let bytes = module.word((module.vars[var.index()].ty.bits / 8).into());
            vec![access(addr, bytes, AccessKind::Read)]
        }
        (&Op::Store { addr, value, .. }, _) => {
            let bytes = module.word((module.exprs.ty(value).bits / 8).into());
            vec![access(addr, bytes, AccessKind::Write)]
        }
        (&Op::Free { addr }, _) | (_, Some(&ObjectOp::Close(addr))) => {
            vec![access(addr, module.word(0), AccessKind::Deallocation)]
        }
        (_, Some(&ObjectOp::Copy { to, from, size, .. })) => {
            vec![access(from, size, AccessKind::Read), access(to, size, AccessKind::Write)]
        }
        (_, Some(&ObjectOp::Fill { to, size, .. })) => vec![access(to, size, AccessKind::Write)],
        (_, Some(&ObjectOp::Check(Check::Access { pointer, bytes, write: false }))) => {
            vec![access(pointer, bytes, AccessKind::Read)]
        }
        // A zeroing belongs to the allocation or declaration of its object.
        _ => Vec::new(),
    }
}

/// Whether `address` may lie in an object that one thread writes and another accesses. This
/// excludes declared locals, constants, and addresses based on the variables `fresh`, which point
/// to new library objects.
fn may_be_shared(module: &Module, fresh: &BTreeSet<VarId>, mut address: ExprId) -> bool {
    use cfa::{ExprKind, PointerExpr};
    while let ExprKind::Pointer(PointerExpr::Offset { base, .. }) = module.exprs.get(address).kind {
        address = base;
    }
    let is_fresh = module.exprs.converted_var(address).is_some_and(|var| fresh.contains(&var));
    !is_fresh
        && module.exprs.as_address(address).is_none_or(|(object, _)| {
            let object = &module.objects[object.index()];
            object.scope == Scope::Global && !object.constant
        })
}
