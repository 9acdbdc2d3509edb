// SPDX-License-Identifier: Apache-2.0
//! The functions that start-up code in assembly calls before `main`, as CMSIS calls `SystemInit`.
//!
//! The front end calls them like constructors. But some vendors call them before the static objects get their initial values,
//! and so undo what they write to those. And of any other function than `SystemInit` it is only known that the start-up
//! code names it: it may be called any number of times, also after `main`. The code here allows for all that.

use std::collections::{BTreeMap, BTreeSet};

use cfa::firmware::{Firmware, SYSTEM_INIT};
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

/// Leaves unmodelled what is not known about the calls of such functions. Returns what is assumed.
pub fn loosen_calls(module: &mut Module, firmware: &Firmware) -> Option<String> {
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
        call_after_main(module, &calls);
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

/// Lets executions go back to the `start` of the calls.
fn repeat_from(code: &mut Builder<'_>, start: NodeId) {
    let is_done = unmodelled(code, "whether the start-up code calls more functions");
    code.branch(is_done, start);
}

/// Lets some calls be made again in any order when the entry function has returned.
fn call_after_main(module: &mut Module, calls: &[(usize, FuncId)]) {
    let exit = module.funcs[module.main.index()].body.expect("it is the entry function").exit;
    let edges = module.graph.edges.iter().enumerate();
    let returns = Vec::from_iter(edges.filter(|(_, edge)| edge.dst == exit).map(|(at, _)| at));
    for at in returns {
        Builder::after(module, at, |code| {
            let start = code.current;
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

/// The first static object that the start-up code names and may write, and that the program uses.
pub fn named_object<'m>(module: &'m Module, firmware: &Firmware) -> Option<&'m str> {
    let name_of = |holder| match holder {
        Holder::Object(id) => {
            let object = &module.objects[id.index()];
            (object.role == Role::Ordinary && is_writable(module, id)).then_some(&*object.name)
        }
        Holder::Variable(id) => {
            let var = &module.vars[id.index()];
            (var.role == Role::Ordinary && var.scope == Scope::Global).then_some(&*var.name)
        }
    };
    if firmware.startup_calls.iter().all(|name| name == SYSTEM_INIT) {
        return None;
    }
    let (startup, mut used) = (module.startup_edges(), Vec::new());
    for (at, edge) in module.graph.edges.iter().enumerate() {
        match edge.op {
            _ if startup.binary_search(&at).is_err() => used.extend(edge.op.operands()),
            Op::Assign { value, .. } | Op::Store { value, .. } => used.push(value),
            _ => {}
        }
    }
    let mut names = named(module, used).into_iter().filter_map(name_of);
    names.find(|name| firmware.startup_calls.iter().any(|it| it == name))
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
