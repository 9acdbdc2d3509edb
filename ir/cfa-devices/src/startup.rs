// SPDX-License-Identifier: Apache-2.0
//! The functions that start-up code in assembly calls before `main`, as CMSIS calls `SystemInit`.
//!
//! The front end calls them like constructors. But some vendors call them before the static objects get their initial values,
//! and so undo what they write to those. And of any other function than `SystemInit` it is only known that the start-up
//! code names it: it may be called any number of times, also after `main`. The code here allows for all that.

use std::collections::{BTreeMap, BTreeSet};

use cfa::firmware::{Firmware, SYSTEM_INIT};
use cfa::objects::Filling;
use cfa::{ExprId, ExprKind, FuncId, HavocOrigin, IntTy, Module, ObjectId, ObjectOp, Op};
use cfa::{NodeId, RegionId, Role, Scope, VarId};
use cfa_analysis::CallGraph;
use cfa_builder::Builder;

use crate::root;

/// What may hold an address.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
enum Holder {
    Variable(VarId),
    Object(ObjectId),
}

/// The variables and the objects that some expressions name.
fn named(module: &Module, exprs: impl IntoIterator<Item = ExprId>) -> Vec<Holder> {
    let holder = |id| match module.exprs.get(id).kind {
        ExprKind::Var(var) => Some(Holder::Variable(var)),
        _ => Some(Holder::Object(module.exprs.as_address(id)?.0)),
    };
    cfa::reachable(exprs, |id| module.exprs.operands(id)).into_iter().filter_map(holder).collect()
}

/// What the initial value of each static variable and object names.
fn initial_contents(module: &Module) -> BTreeMap<Holder, Vec<Holder>> {
    let mut contents = BTreeMap::<_, Vec<_>>::new();
    for at in module.startup_edges() {
        let (holders, value) = match module.graph.edges[at].op {
            Op::Assign { var, value } => (vec![Holder::Variable(var)], value),
            Op::Store { addr, value, .. } => (named(module, [addr]), value),
            _ => continue,
        };
        for holder in holders {
            contents.entry(holder).or_default().extend(named(module, [value]));
        }
    }
    contents
}

/// Whether an object is static and may be written.
fn is_writable(module: &Module, object: ObjectId) -> bool {
    let object = &module.objects[object.index()];
    object.scope == Scope::Global && !object.constant && object.size > 0
}

/// The static storage that some functions write.
#[derive(Default)]
struct Writes {
    variables: BTreeSet<VarId>,
    /// The stores to constant addresses.
    cells: Vec<(ExprId, IntTy, RegionId)>,
    /// An object that they may write in another way.
    other: Option<ObjectId>,
}

impl Writes {
    /// Those of a function and all that it may call other than through the entry function.
    fn of(module: &Module, graph: &CallGraph, func: FuncId) -> Self {
        let callees = |it| graph.callees(it).iter().copied().filter(|&it| it != module.main);
        let (functions, mut writes) = (cfa::reachable([func], callees), Self::default());
        let static_at = |id| module.exprs.as_address(id).filter(|it| is_writable(module, it.0));
        // What is accessed in place, what may get into a pointer, and whether anything is written through one.
        let (mut accessed, mut passed, mut is_indirect) = (Vec::new(), Vec::new(), false);
        let edges = module.graph.edges.iter();
        for edge in edges.filter(|edge| functions.contains(&module.graph.func(edge.src))) {
            writes.variables.extend(edge.op.written().filter(|var| {
                let var = &module.vars[var.index()];
                var.scope == Scope::Global
                    && !var.ghost
                    && matches!(var.role, Role::Ordinary | Role::StaticLocal)
            }));
            match (&edge.op, edge.op.as_object()) {
                (_, Some(ObjectOp::Check(_))) => {}
                (&Op::Load { addr, .. }, _) => accessed.extend(named(module, [addr])),
                (&Op::Store { addr, value, region }, _) if static_at(addr).is_some() => {
                    writes.cells.push((addr, module.exprs.ty(value), region));
                    passed.extend(named(module, [value]));
                }
                (&(Op::Store { addr: to, .. } | Op::Zero { addr: to, .. }), _)
                | (_, Some(&(ObjectOp::Copy { to, .. } | ObjectOp::Fill { to, .. }))) => {
                    is_indirect |= module.exprs.as_const(root(module, to)).is_none();
                    passed.extend(named(module, edge.op.operands()));
                }
                _ => passed.extend(named(module, edge.op.operands())),
            }
        }
        if is_indirect {
            let contents = initial_contents(module);
            let held = |holder| contents.get(&holder).into_iter().flatten().copied();
            passed.extend(accessed.into_iter().flat_map(held));
            writes.other = cfa::reachable(passed, held).into_iter().find_map(|it| match it {
                Holder::Object(object) => is_writable(module, object).then_some(object),
                Holder::Variable(_) => None,
            });
        }
        writes
    }
}

/// Leaves unmodelled what is not known about the calls of such functions, and makes the start-up code's own `writes`
/// wherever it runs. Returns what is assumed.
pub fn loosen_calls(module: &mut Module, firmware: &Firmware, writes: &[Op]) -> Option<String> {
    if !writes.is_empty() {
        let entry = module.funcs[module.main.index()].body.expect("it is the entry function").entry;
        Builder::at_nodes(module, BTreeMap::from([(entry, writes.to_vec())]));
    }
    // Constructors come first in the entry function.
    let first_call = |name: &String| {
        module.graph.edges.iter().enumerate().find_map(|(at, edge)| match edge.op {
            Op::Call { callee, .. } if module.graph.func(edge.src) == module.main => {
                let is_it = *module.funcs[callee.index()].name == **name;
                (is_it && !module.is_model(callee)).then_some((at, callee))
            }
            _ => None,
        })
    };
    let calls = Vec::from_iter(firmware.startup_calls.iter().filter_map(first_call));
    let name = |func: FuncId| module.funcs[func.index()].name.clone();
    let names = Vec::from_iter(calls.iter().map(|&(_, func)| name(func)));
    let is_certain = matches!(&names[..], [only] if &**only == SYSTEM_INIT);
    let (&(first, _), &(last, _)) = calls.first().zip(calls.last())?;
    let start = module.graph.edges[first].src;
    for &(at, func) in &calls {
        // A constructor's call has no place in the source.
        module.graph.edges[at].span = module.funcs[func.index()].span;
    }
    if !is_certain {
        Builder::after(module, last, |code| repeat_from(code, start));
        call_after_main(module, &calls, writes);
    }
    for &(at, _) in calls.iter().filter(|_| !writes.is_empty()) {
        Builder::after(module, at, |code| emit_all(code, writes));
    }
    let graph = CallGraph::of_module(module);
    for (&(at, func), name) in calls.iter().zip(&names) {
        if !is_certain {
            make_optional(module, at, name);
        }
        undo(module, at, &Writes::of(module, &graph, func), name);
    }
    Some(format!(
        "the start-up code calls {} '{}' before the entry function, and no static object is read before it has its value",
        if is_certain { "only" } else { "at most" },
        names.join("', '")
    ))
}

fn unmodelled(code: &mut Builder<'_>, what: &str) -> ExprId {
    code.havoc(HavocOrigin::Unmodelled { what: what.into() }, IntTy::INT)
}

fn emit_all(code: &mut Builder<'_>, ops: &[Op]) {
    for op in ops {
        code.emit(op.clone());
    }
}

/// Lets executions go back to the `start` of the calls.
fn repeat_from(code: &mut Builder<'_>, start: NodeId) {
    let is_done = unmodelled(code, "whether the start-up code calls more functions");
    code.branch(is_done, start);
}

/// Lets some calls be made again in any order when the entry function has returned, each after some `writes`.
fn call_after_main(module: &mut Module, calls: &[(usize, FuncId)], writes: &[Op]) {
    let exit = module.funcs[module.main.index()].body.expect("it is the entry function").exit;
    let edges = module.graph.edges.iter().enumerate();
    let returns = Vec::from_iter(edges.filter(|(_, edge)| edge.dst == exit).map(|(at, _)| at));
    for at in returns {
        Builder::after(module, at, |code| {
            let start = code.current;
            emit_all(code, writes);
            for &(call, func) in calls {
                let cfa::Edge { op, span, .. } = code.module.graph.edges[call].clone();
                let name = &code.module.funcs[func.index()].name;
                let what = format!("whether the start-up code calls '{name}' after 'main'");
                code.span = span;
                let is_called = unmodelled(code, &what);
                code.when(is_called, |code| code.emit(op));
            }
            repeat_from(code, start);
        });
    }
}

/// Operations that give unmodelled values to the `objects` which the start-up code names.
pub fn writes_to(module: &mut Module, objects: &[ObjectId]) -> Vec<Op> {
    let mut writes = Vec::new();
    for &id in objects {
        if is_writable(module, id) {
            let &cfa::Object { ref name, size, align, .. } = &module.objects[id.index()];
            let what = format!("what start-up code in assembly may write to '{name}'").into();
            let unit = if size % 4 == 0 && align % 4 == 0 { 4 } else { 1 };
            let value = Filling::Unmodelled { what, unit, has_pointers: true, is_partial: false };
            let (to, size) = (module.address(id), module.word(size.into()));
            writes.push(ObjectOp::Fill { to, value, size }.into());
        }
    }
    writes
}

/// Lets executions pass by a call.
fn make_optional(module: &mut Module, at: usize, name: &str) {
    let after = module.graph.edges[at].dst;
    Builder::before(module, at, |code| {
        let is_called = unmodelled(code, &format!("whether the start-up code calls '{name}'"));
        code.branch(is_called, after);
    });
}

/// Surrounds a call with code that may restore each thing that it `writes`.
fn undo(module: &mut Module, at: usize, writes: &Writes, name: &str) {
    let mut restoring = Vec::new();
    Builder::before(module, at, |code| {
        for &var in &writes.variables {
            let (copy, value) =
                (code.temporary(code.module.vars[var.index()].ty), code.module.read(var));
            code.emit(Op::Assign { var: copy, value });
            restoring.push(Op::Assign { var, value: code.module.read(copy) });
        }
        for &(addr, ty, region) in &writes.cells {
            restoring.push(Op::Store { addr, value: code.load(addr, ty, region), region });
        }
    });
    restoring.extend(writes.other.map(|object| {
        let object = &module.objects[object.index()].name;
        let what = format!("'{name}', which may write to '{object}' before that has its value");
        Op::Unsupported { construct: what.into() }
    }));
    Builder::after(module, at, |code| {
        for op in restoring {
            let what = format!("whether the static objects get their values after '{name}'");
            let is_undone = unmodelled(code, &what);
            code.when(is_undone, |code| code.emit(op));
        }
    });
}
