// SPDX-License-Identifier: Apache-2.0
//! What start-up code in assembly does: the functions that it calls before `main`, as CMSIS calls `SystemInit`, and the objects
//! and masks that it writes.
//!
//! The front end calls the functions like constructors. But some vendors call them before the static objects get their initial values,
//! and so undo what they write to those. And of any other function than `SystemInit` it is only known that the start-up
//! code names it: it may be called any number of times, also after `main`. The code here allows for all that.

use std::collections::{BTreeMap, BTreeSet};

use cfa::firmware::{ProcessorState, SYSTEM_INIT};
use cfa::{
    Builder, ExprId, ExprKind, Filling, FuncId, HavocOrigin, IntTy, Module, NodeId, ObjectId,
    ObjectOp, Op, Options, RegionId, Role, Scope, VarId,
};
use cfa_analysis::{CallGraph, OpEffect};

use crate::devices::{FLAG, root};

/// A variable or an object, as something that may hold an address.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
enum Holder {
    Variable(VarId),
    Object(ObjectId),
}

/// The variables that occur in `exprs`, and the objects whose addresses occur there.
fn named(module: &Module, exprs: impl IntoIterator<Item = ExprId>) -> Vec<Holder> {
    let holder = |id| match module.exprs.get(id).kind {
        ExprKind::Var(var) => Some(Holder::Variable(var)),
        _ => Some(Holder::Object(module.exprs.as_address(id)?.0)),
    };
    cfa::reachable(exprs, |id| module.exprs.operands(id)).into_iter().filter_map(holder).collect()
}

/// For each static variable and object, the variables and objects that its initial value refers to.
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
    /// The locations that are written at constant addresses, as (address, type, region).
    cells: Vec<(ExprId, IntTy, RegionId)>,
    /// An object that the functions may write other than at a constant address.
    other: Option<ObjectId>,
}

impl Writes {
    /// The writes of `func` and of all functions that it may call other than through the entry
    /// function.
    fn of(module: &Module, graph: &CallGraph, func: FuncId) -> Self {
        let functions = graph.reachable_through([func], |it| it != module.main);
        let mut writes = Self::default();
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
                _ => {
                    if let Some(store) = OpEffect::of(&edge.op).store {
                        is_indirect |= module.exprs.as_const(root(module, store.address)).is_none();
                    }
                    passed.extend(named(module, edge.op.operands()));
                }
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

/// The C functions and static objects that the start-up code, which runs before `main`, may call or
/// write.
#[derive(Clone, Default)]
pub struct Startup {
    /// The functions that the start-up code names, each with the name used.
    pub calls: Vec<(FuncId, String)>,
    /// The static objects that the start-up code names.
    pub objects: Vec<ObjectId>,
    /// The constructors, which the start-up code might not call.
    pub constructors: BTreeSet<FuncId>,
    /// The destructors, which the start-up code might not call.
    pub destructors: BTreeSet<FuncId>,
    /// Whether [`Startup::apply`] has let the start-up code change the masks of interrupts.
    pub changes_masks: bool,
}

impl Startup {
    /// Over-approximates the start-up code with unmodelled values: which functions and constructors
    /// it calls, what it writes, and whether it changes the masks in the processor's `state`. With
    /// `has_reset_in_c`, the writes are left out, since such a reset handler is analysed elsewhere.
    /// Returns the text of the assumption for the user, if there is one.
    pub(crate) fn apply(
        &mut self,
        module: &mut Module,
        state: &mut BTreeMap<ProcessorState, VarId>,
        has_reset_in_c: bool,
        options: &Options,
    ) -> Option<String> {
        if has_reset_in_c || options.firmware.may_skip_constructors {
            for &func in &self.constructors {
                if let Some(at) = first_call(module, func) {
                    make_optional(module, at, &module.funcs[func.index()].name.clone());
                }
            }
        }
        if has_reset_in_c
            || options.firmware.may_skip_constructors
            || options.firmware.reset.is_some()
        {
            for at in 0..module.graph.edges.len() {
                if let Op::Call { callee, .. } = module.graph.edges[at].op
                    && self.destructors.contains(&callee)
                {
                    make_optional(module, at, &module.funcs[callee.index()].name.clone());
                }
            }
        }
        if options.entry != "main" {
            return None;
        }
        let mut writes = if has_reset_in_c { Vec::new() } else { writes_to(module, &self.objects) };
        self.changes_masks = options.firmware.may_change_mask;
        if self.changes_masks {
            writes.extend(changes_of_masks(module, state));
        }
        // Each call may have other arguments.
        for at in self.calls.iter().filter_map(|&(func, _)| first_call(module, func)) {
            let arguments = module.graph.edges[at].op.operands().into_iter();
            for var in arguments.flat_map(|it| module.exprs.vars(it)) {
                let what = "an argument that the start-up code passes".into();
                writes.push(Op::Havoc { var, origin: HavocOrigin::Unmodelled { what } });
            }
        }
        loosen_calls(module, self, &writes)
    }
}

/// The edge at which the entry function first calls a function. Constructors come before its own code.
fn first_call(module: &Module, func: FuncId) -> Option<usize> {
    module.graph.edges.iter().position(|edge| {
        matches!(edge.op, Op::Call { callee, .. } if callee == func)
            && module.graph.func(edge.src) == module.main
    })
}

/// Operations that give unmodelled values to the masks of the processor.
fn changes_of_masks(module: &mut Module, state: &mut BTreeMap<ProcessorState, VarId>) -> Vec<Op> {
    let new_mask = || module.ghost("(masked)", FLAG, Scope::Global);
    state.entry(ProcessorState::Mask).or_insert_with(new_mask);
    let mut changes = Vec::new();
    for (mask, bits) in [
        (ProcessorState::Mask, 1),
        (ProcessorState::FaultMask, 1),
        (ProcessorState::BasePriority, 0xff),
    ] {
        let Some(&var) = state.get(&mask) else { continue };
        let (what, any) =
            ("whether the start-up code leaves interrupts masked".into(), module.read(var));
        let bits = module.exprs.constant(module.exprs.ty(any), bits);
        let value = module.exprs.binary(cfa::BinOp::BitAnd, any, bits);
        changes.push(Op::Havoc { var, origin: HavocOrigin::Unmodelled { what } });
        changes.push(Op::Assign { var, value });
    }
    changes
}

/// Lets the calls of the `startup` code be skipped or repeated, except for a sole call of
/// `SystemInit`, and lets static initialisation undo their writes. Inserts the start-up code's own
/// `writes` at the start and after each call. Returns the text of the assumption for the user, or
/// `None` if there are no calls.
fn loosen_calls(module: &mut Module, startup: &Startup, writes: &[Op]) -> Option<String> {
    if !writes.is_empty() {
        let entry = module.funcs[module.main.index()].body.expect("it is the entry function").entry;
        Builder::at_nodes(module, BTreeMap::from([(entry, writes.to_vec())]));
    }
    let call =
        |(func, name): &(FuncId, String)| Some((first_call(module, *func)?, (*func, name.clone())));
    let (mut calls, mut names) = (Vec::new(), Vec::new());
    for (at, (func, name)) in BTreeMap::from_iter(startup.calls.iter().filter_map(call)) {
        calls.push((at, func));
        names.push(name);
    }
    let is_certain = matches!(&startup.calls[..], [(func, only)]
        if only == SYSTEM_INIT && !startup.constructors.contains(func));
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
    let (graph, is_pointer) = (CallGraph::of_module(module), module.pointer_variables());
    for (&(at, func), name) in calls.iter().zip(&names) {
        if !is_certain {
            make_optional(module, at, name);
        }
        if module.funcs[func.index()].ret.is_some_and(|ret| is_pointer[ret.index()]) {
            let what = format!("'{name}', which returns a pointer to the start-up code");
            Builder::after(module, at, |code| code.refuse(&what));
        }
        undo(module, at, &Writes::of(module, &graph, func), name);
    }
    Some(format!(
        "the start-up code calls {} '{}'{} before the entry function, and no static object is read before it has its value",
        if is_certain { "only" } else { "at most" },
        names.join("', '"),
        if is_certain { ", once," } else { "" }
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

/// Emits a branch on an unmodelled value that either continues or jumps back to `start`, so that
/// the start-up code may make its calls again.
fn repeat_from(code: &mut Builder<'_>, start: NodeId) {
    let is_done = unmodelled(code, "whether the start-up code calls more functions");
    code.branch(is_done, start);
}

/// Adds a loop after each return of the entry function that may repeat the start-up code's `calls`,
/// given as (edge index, callee), in any order. Each iteration begins with the operations `writes`.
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

/// Operations that give unmodelled values to the `objects` which the start-up code names, and to those that their initial
/// values lead to.
fn writes_to(module: &mut Module, objects: &[ObjectId]) -> Vec<Op> {
    if objects.is_empty() {
        return Vec::new();
    }
    let (contents, mut writes) = (initial_contents(module), Vec::new());
    let held = |holder| contents.get(&holder).into_iter().flatten().copied();
    for holder in cfa::reachable(objects.iter().copied().map(Holder::Object), held) {
        if let Holder::Object(id) = holder
            && is_writable(module, id)
        {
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

/// Lets an unmodelled value decide whether the call on the edge `at` is skipped. `name` is the
/// callee's name for messages.
fn make_optional(module: &mut Module, at: usize, name: &str) {
    let after = module.graph.edges[at].dst;
    Builder::before(module, at, |code| {
        let is_called = unmodelled(code, &format!("whether the start-up code calls '{name}'"));
        code.branch(is_called, after);
    });
}

/// Surrounds the call on the edge `at` with code that may restore the earlier value of each
/// location in `writes`.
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
