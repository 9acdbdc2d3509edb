// SPDX-License-Identifier: Apache-2.0
//! Moves the state of devices into memory, since threads share no variables.
//!
//! Each variable stays as a copy for one thread: it is loaded before each use, and stored after each assignment.

use std::collections::{BTreeMap, BTreeSet};

use cfa::threads::Primitive;
use cfa::{Builder, Module, NodeId, Object, ObjectId, Op, RegionId, Role, Scope, VarId};

use crate::tasks::{at_entry, call, is_access, primitive};

/// The number of bytes that each variable takes in the shared object.
const SLOT: u64 = 8;

fn is_global_ghost(var: &cfa::Var) -> bool {
    var.ghost && var.scope == Scope::Global
}

/// Adds the object for the shared state of devices. The object has room for the flags that say
/// which addresses a device is given: one flag for each other object.
pub(crate) fn reserve(module: &mut Module) -> ObjectId {
    let slots =
        module.vars.iter().filter(|it| is_global_ghost(it)).count() + module.objects.len() + 1;
    module.objects.push(Object {
        name: module.names.fresh("(devices)"),
        addr: 0,
        align: SLOT,
        size: SLOT * slots as u64,
        scope: Scope::Global,
        region: RegionId::SHARED,
        constant: false,
        is_exposed: false,
        table: None,
        role: Role::Library,
        visible: None,
    });
    ObjectId::new(module.objects.len() - 1)
}

/// Moves the global ghost variables from `first` on into `object`. Other threads may run before
/// each access by the program. A write to one of the `switches` is excepted, since its own code
/// lets them run. Returns the new loads and stores.
pub(crate) fn share(
    module: &mut Module,
    object: ObjectId,
    first: VarId,
    switches: &[VarId],
) -> Vec<usize> {
    let mut slots = BTreeMap::new();
    for var in (first.index()..module.vars.len()).map(VarId::new) {
        if is_global_ghost(&module.vars[var.index()]) && !module.is_per_thread(var) {
            let address = module.exprs.address(
                object,
                (SLOT * slots.len() as u64).into(),
                module.machine.size_type(),
            );
            module.vars[var.index()].role = Role::PerThread;
            slots.insert(var, address);
        }
    }
    let (startup, first_new) = (module.startup_edges(), module.graph.edges.len());
    let (mut reads, mut writes) = (BTreeMap::<NodeId, BTreeSet<VarId>>::new(), Vec::new());
    for at in module.reachable_edges().into_iter().filter(|at| startup.binary_search(at).is_err()) {
        let edge = &module.graph.edges[at];
        let used = edge.op.operands().into_iter().flat_map(|it| module.exprs.vars(it));
        let used = Vec::from_iter(used.filter(|var| slots.contains_key(var)));
        let written = edge.op.written().filter(|var| slots.contains_key(var));
        if !used.is_empty() || written.is_some() {
            reads.entry(edge.src).or_default().extend(used);
        }
        writes.extend(written.map(|var| (at, var)));
    }
    let switching = writes.iter().filter(|(_, var)| switches.contains(var));
    let switching = BTreeSet::from_iter(switching.map(|&(at, _)| module.graph.edges[at].src));
    let (leaving, region) = (module.graph.leaving(), RegionId::SHARED);
    for (node, used) in reads {
        let edges = leaving.of(node.index());
        let yields = !module.is_model(module.graph.func(node)) && !switching.contains(&node);
        Builder::at_node(module, node, edges, module.graph.edges[edges[0] as usize].span, |code| {
            if yields {
                call(code, primitive(code.module, Primitive::Yield), &[]);
            }
            used.into_iter().for_each(|var| code.emit(Op::Load { var, addr: slots[&var], region }));
        });
    }
    let store = |code: &mut Builder<'_>, var: VarId| {
        let value = code.module.read(var);
        code.emit(Op::Store { addr: slots[&var], value, region });
    };
    for (at, var) in writes {
        Builder::after(module, at, |code| store(code, var));
    }
    at_entry(module, module.main, |code| slots.keys().for_each(|&var| store(code, var)));
    (first_new..module.graph.edges.len()).filter(|&at| is_access(module, at)).collect()
}
