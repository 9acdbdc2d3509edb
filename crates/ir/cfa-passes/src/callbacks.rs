// SPDX-License-Identifier: Apache-2.0
//! Calls of the program's functions by code outside the program.
//!
//! The points-to analysis finds the functions that the arguments of such code reach. There are two
//! kinds:
//!
//! - A *hook* lies in memory that a function without a body is given, in a pointer of its type, and
//!   has several parameters: `zalloc` in a `z_stream`. From then on, each call of a function without
//!   a body may call it any number of times, with any arguments. This pass adds those calls.
//! - Any other function may be the routine of a thread, a task or a handler, and run at any time. The
//!   call that is given it is unsupported. So that its checks are listed, it gets a call that no
//!   execution makes, after that one.
//!
//! An unsupported call that [calls meanwhile](Construct::calls_meanwhile) is followed by any number of calls of the
//! functions that it reaches.
//!
//! The client of a library may call any function with external linkage, or whose address is taken. So
//! may the code that `dlopen` loads.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use cfa::pointees::{Pointee, PointeeId, Pointees};
use cfa::{
    Builder, Construct, EdgeId, Filling, FuncId, HavocOrigin, IntTy, Linkage, Module, ObjectId,
    ObjectOp, Op, Options, Scope, VarId,
};
use cfa_analysis::memory::{self, Callback, Escape};
use cfa_analysis::starts_foreign_code;
use itertools::Itertools;
use rustc_hash::{FxHashMap, FxHashSet};

use crate::{Annotations, NeedsExternalsInMemory, copies, sections};

/// The most hooks that an assumption lists.
const MAX_NAMES: usize = 8;

/// The ways in which code outside the program may obtain and call the program's functions.
#[derive(Clone, Default)]
pub struct Callbacks {
    /// The functions whose addresses are taken, by their objects.
    pub functions: FxHashMap<ObjectId, FuncId>,
    /// The calls of code outside the program.
    pub calls: Vec<OpaqueCall>,
    /// The edges that stand for unknown code which may call the program: the client of a library, or a
    /// body that cannot be parsed.
    pub clients: Vec<EdgeId>,
}

/// A call of a function that is not analysed.
#[derive(Clone)]
pub struct OpaqueCall {
    /// An edge that follows the call.
    pub edge: EdgeId,
    /// The call's arguments that may be addresses.
    pub arguments: Vec<Escape>,
    /// What is known about the call's effects.
    pub effects: Effects,
}

/// How the effects of an [`OpaqueCall`] are treated.
#[derive(Clone)]
pub enum Effects {
    /// The effects of the call are left out.
    Skipped,
    /// The effects of the call are unsupported, as the given edge records.
    Refused(EdgeId),
    /// The call is assumed to have the effects that its arguments permit.
    Assumed(AssumedCall),
}

impl OpaqueCall {
    pub(crate) fn assumed(&self) -> Option<&AssumedCall> {
        match &self.effects {
            Effects::Assumed(call) => Some(call),
            Effects::Skipped | Effects::Refused(_) => None,
        }
    }

    /// Whether the analysis allows for calls of the functions that the unanalysed callee can find.
    fn may_call_back(&self) -> bool {
        !matches!(self.effects, Effects::Skipped)
    }
}

/// A call of a function without a body that does what its arguments permit.
#[derive(Clone)]
pub struct AssumedCall {
    /// The name of the function.
    pub function: Arc<str>,
    /// The edge that calls the function's stub, or an empty edge if there is no stub.
    pub edge: EdgeId,
}

/// Adds calls of the user's functions that unanalysed code may call back, and repeats until no
/// further function becomes reachable. If there are hooks, returns what is assumed about them as
/// text for the report.
pub(crate) fn add(
    module: &mut Module,
    annotations: &mut Annotations,
    options: &Options,
) -> Result<Option<String>, NeedsExternalsInMemory> {
    for at in &annotations.callbacks.clients {
        call_library(module, &annotations.callbacks, at.index());
    }
    // Contracts and loop summaries have accounted for the writes of each loop already.
    let models_hooks = !options.has_frames && !options.loop_sites;
    let (mut hooks, mut given) = (None::<Hooks>, BTreeSet::new());
    let (mut kept, mut has_foreign_client) = (FxHashSet::default(), false);
    loop {
        let reachable = module.reachable_edges();
        if !has_foreign_client
            && let Some(&at) =
                reachable.iter().find(|&&at| starts_foreign_code(&module.graph.edges[at].op))
        {
            call_library(module, &annotations.callbacks, at);
            has_foreign_client = true;
            continue;
        }
        let mut called = FxHashSet::from_iter(reachable.iter().map(|&at| module.func_of(at)));
        let (mut has_changed, mut meanwhile) = (false, BTreeMap::<_, Vec<_>>::new());
        for (index, callback) in reached(module, annotations, options, &reachable, &called)? {
            let Annotations { callbacks, stubs, .. } = annotations;
            let (call, func) = (&callbacks.calls[index], callbacks.functions[&callback.object]);
            if let Effects::Refused(at) = call.effects
                && matches!(&module.graph[at].op, Op::Unsupported { construct } if construct.calls_meanwhile())
            {
                if is_users(module, func) && given.insert((index, func)) {
                    meanwhile.entry(call.edge).or_default().push(func);
                }
                continue;
            }
            if let Effects::Refused(at) = call.effects
                && is_users(module, func)
                && let Op::Unsupported { construct } = &mut module.graph[at].op
                && !construct.may_interfere()
            {
                *construct = construct.clone().interfering();
                has_changed = true;
            }
            if let Some(assumed) = call.assumed()
                && models_hooks
                && callback.is_typed
                && may_be_hook(module, func)
            {
                if given.insert((index, func)) {
                    let hooks = hooks.get_or_insert_with(|| Hooks::new(module, &callbacks.calls));
                    let stub = hooks.give(module, assumed.edge.index(), func);
                    let stub = stubs.iter_mut().find(|known| Some(known.func) == stub);
                    stub.expect("a call with arguments has one")
                        .modelled_callbacks
                        .push(callback.object);
                    called.insert(func);
                    has_changed = true;
                }
            } else if is_users(module, func)
                && (called.insert(func) || call.may_call_back())
                && kept.insert(func)
            {
                // Even if the program calls it too, the passes must allow for any arguments.
                keep_after(module, call.edge.index(), func);
                has_changed = true;
            }
        }
        for (edge, functions) in &meanwhile {
            call_repeatedly(module, edge.index(), functions);
        }
        if !has_changed && meanwhile.is_empty() {
            let Some(hooks) = hooks else { return Ok(None) };
            hooks.call_from_foreign_code(module);
            return Ok(Some(hooks.describe(module)));
        }
    }
}

/// Whether a function has a body in the user's files.
fn is_users(module: &Module, func: FuncId) -> bool {
    module.funcs[func.index()].body.is_some() && !module.is_model(func)
}

/// Whether `func` is a function of the user with several parameters, and so may be a hook. The
/// routines of threads, tasks and handlers have at most one parameter.
fn may_be_hook(module: &Module, func: FuncId) -> bool {
    is_users(module, func) && module.funcs[func.index()].params.len() > 1
}

/// The code by which functions without a body call hooks.
struct Hooks {
    /// An edge in the function that may call each hook once.
    dispatch: usize,
    /// The ghost variable that says whether any hook has been given to a function without a body.
    has_any: VarId,
    /// For each hook, the variable that says whether the hook has been given to a function without
    /// a body.
    is_given: BTreeMap<FuncId, VarId>,
    /// The stubs, by the edges that used to call them.
    stubs: FxHashMap<usize, FuncId>,
}

impl Hooks {
    /// Creates an initially empty function that calls the hooks, and makes each of `calls` whose
    /// effects are assumed call that function.
    fn new(module: &mut Module, calls: &[OpaqueCall]) -> Self {
        let span = module.funcs[module.main.index()].span;
        let (dispatcher, body) = module.add_function("(hooks)", span);
        let dispatch = module.graph.edges.len();
        module.graph.edge(body.entry, body.exit, Op::Skip, span);
        let has_any = new_flag(module, "(a hook is given)");
        let mut hooks =
            Self { dispatch, has_any, is_given: BTreeMap::new(), stubs: FxHashMap::default() };
        for call in calls.iter().filter_map(OpaqueCall::assumed) {
            hooks.wrap(module, call, dispatcher);
        }
        hooks
    }

    /// Replaces `call` by a call of a new function, in which the writes of the original callee
    /// alternate with calls of the hooks.
    fn wrap(&mut self, module: &mut Module, call: &AssumedCall, dispatcher: FuncId) {
        let cfa::Edge { op, span, .. } = module.graph[call.edge].clone();
        let (wrapper, body) = module.add_function(&format!("(call of {})", call.function), span);
        let (mut writes, mut outer) = (Op::Skip, Vec::new());
        if let Op::Call { callee, args, .. } = op {
            self.stubs.insert(call.edge.index(), callee);
            let mut inner = Vec::new();
            for arg in &args {
                let param =
                    module.temporary("pointer", module.exprs.ty(*arg), Scope::Local(wrapper));
                module.funcs[wrapper.index()].params.push(param);
                let value = module.read(param);
                if module.pointers.contains(arg) {
                    module.pointers.insert(value);
                }
                inner.push(value);
            }
            (writes, outer) = (Op::Call { callee, args: inner, result: None }, args);
        }
        module.graph[call.edge].op = Op::Call { callee: wrapper, args: outer, result: None };

        let mut code = Builder::new(module, body.entry, span);
        let head = code.fresh();
        code.flow_to(head);
        code.emit(writes);
        let has_any = code.module.read(self.has_any);
        code.branch(has_any, body.exit);
        // It is an input, so that a counterexample may pass the call without a hook.
        let goes_on =
            code.havoc(HavocOrigin::Output { function: call.function.clone() }, IntTy::INT);
        code.branch(goes_on, body.exit);
        code.emit(Op::Call { callee: dispatcher, args: Vec::new(), result: None });
        code.flow_to(head);
    }

    /// Inserts code at the call edge `at` that marks `hook` as given, after which functions without
    /// a body may call it with any arguments. Returns the stub of that call, if it has one.
    fn give(&mut self, module: &mut Module, at: usize, hook: FuncId) -> Option<FuncId> {
        let is_given = *self.is_given.entry(hook).or_insert_with(|| {
            let name = format!("({} is given)", module.funcs[hook.index()].name);
            let flag = new_flag(module, &name);
            Builder::after(module, self.dispatch, |code| {
                let is_given = code.module.read(flag);
                code.when(is_given, |code| {
                    let is_called = code.havoc(callback_origin(), IntTy::INT);
                    code.when(is_called, |code| call_with_any_arguments(code, hook));
                });
            });
            flag
        });
        let value = module.exprs.constant(IntTy::INT, 1);
        Builder::before(module, at, |code| {
            code.emit(Op::Assign { var: is_given, value });
            code.emit(Op::Assign { var: self.has_any, value });
        });
        self.stubs.get(&at).copied()
    }

    /// Lets the unsupported calls of foreign code call the hooks too. One round covers any number,
    /// since nothing that hooks write is known after such a call.
    fn call_from_foreign_code(&self, module: &mut Module) {
        let callee = module.func_of(self.dispatch);
        for at in refused_calls(module, Construct::is_foreign) {
            Builder::after(module, at, |code| {
                code.emit(Op::Call { callee, args: Vec::new(), result: None });
            });
        }
    }

    fn describe(&self, module: &Module) -> String {
        let names =
            self.is_given.keys().map(|hook| format!("'{}'", module.funcs[hook.index()].name));
        let mut names = names.sorted().take(MAX_NAMES).join(", ");
        if self.is_given.len() > MAX_NAMES {
            names += &format!(" and {} more", self.is_given.len() - MAX_NAMES);
        }
        format!(
            "functions without a body call {names} only while one of them is running, and not from \
             another thread or a handler"
        )
    }
}

/// The indices of the unsupported edges of some kind in the user's functions.
pub(crate) fn refused_calls(module: &Module, is_of_kind: fn(&Construct) -> bool) -> Vec<usize> {
    let is_wanted = |&at: &usize| {
        matches!(&module.graph.edges[at].op, Op::Unsupported { construct } if is_of_kind(construct))
            && !module.is_model(module.func_of(at))
    };
    (0..module.graph.edges.len()).filter(is_wanted).collect()
}

/// Adds a global ghost variable that is set to 0 at startup.
fn new_flag(module: &mut Module, name: &str) -> VarId {
    let var = module.ghost(name, IntTy::INT, Scope::Global);
    let value = module.exprs.constant(IntTy::INT, 0);
    Builder::at_startup(module, vec![Op::Assign { var, value }]);
    var
}

/// Adds a call of `callee` after the edge `at`, on a branch that no execution takes. The call keeps
/// the function and its checks reachable in the graph.
pub(crate) fn keep_after(module: &mut Module, at: usize, callee: FuncId) {
    Builder::after(module, at, |code| {
        let never = code.never();
        code.when(never, |code| call_with_any_arguments(code, callee));
    });
}

/// Adds any number of calls of some `functions` after the edge `at` of an unsupported call, which gets their results.
fn call_repeatedly(module: &mut Module, at: usize, functions: &[FuncId]) {
    Builder::after(module, at, |code| {
        let (head, after) = (code.fresh(), code.fresh());
        code.flow_to(head);
        let goes_on = code.havoc(callback_origin(), IntTy::INT);
        code.branch(goes_on, after);
        for &callee in functions {
            let is_called = code.havoc(callback_origin(), IntTy::INT);
            code.when(is_called, |code| call_for_library(code, callee));
        }
        code.flow_to(head);
        code.current = after;
    });
}

/// Calls `callee` with any arguments. The object of its result is filled like those of the arguments of an unsupported call.
fn call_for_library(code: &mut Builder<'_>, callee: FuncId) {
    let returned = code.module.funcs[callee.index()].ret.map(|it| code.module.read(it));
    if !returned.is_some_and(|it| code.module.pointers.contains(&it)) {
        return call_with_any_arguments(code, callee);
    }
    let (args, result) =
        (any_arguments(code, callee), code.temporary(code.module.machine.size_type()));
    code.emit(Op::Call { callee, args, result: Some(result) });
    let (to, size) = (code.module.read(result), code.module.word(0));
    code.module.pointers.insert(to);
    let what = "memory that an unsupported call may write".into();
    let value = Filling::Unmodelled { what, unit: 1, has_pointers: true, is_partial: false };
    code.emit(ObjectOp::Fill { to, value, size }.into());
}

/// Keeps the functions that unknown code at the edge `at` may call reachable in the graph, by calls
/// on branches that are never taken. These are the user's functions that are external or have their
/// address taken, except the entry function.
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

/// The functions that unanalysed code can find from the arguments of the calls on `reachable`
/// edges, each paired with the index of its call in `Callbacks::calls`. As a shortcut, the result
/// is empty if the argument types rule out callbacks and all candidate functions are already in
/// `called`.
fn reached(
    module: &Module,
    annotations: &Annotations,
    options: &Options,
    reachable: &[usize],
    called: &FxHashSet<FuncId>,
) -> Result<Vec<(usize, Callback)>, NeedsExternalsInMemory> {
    let Annotations { callbacks, pointees, linker, .. } = annotations;
    let (mut indices, mut arguments, mut may_find) = (Vec::new(), Vec::new(), false);
    for (index, call) in callbacks.calls.iter().enumerate() {
        if reachable.binary_search(&call.edge.index()).is_ok() {
            indices.extend(std::iter::repeat_n(index, call.arguments.len()));
            arguments.extend(call.arguments.iter().copied());
            may_find = may_find
                || call.may_call_back()
                    && call
                        .arguments
                        .iter()
                        .any(|given| may_find_functions(pointees, given.pointee));
        }
    }
    let is_of_interest =
        |&func: &FuncId| is_users(module, func) && (may_find || !called.contains(&func));
    if arguments.is_empty() || !callbacks.functions.values().any(is_of_interest) {
        return Ok(Vec::new());
    }
    let mut environment = annotations.environment(options);
    environment.escaping.extend(&arguments);
    let mut expanded = module.clone();
    copies::expand_units(&mut expanded);
    // If the program must be lowered again, the sooner that is known the better. But the passes for the linker
    // and the hardware have yet to say what their pointers point to.
    let may_stop = !environment.externals_in_memory
        && module.machine.has_glibc()
        && module.device_memory.is_empty()
        && sections::used_symbols(module, linker).is_empty();
    let found = memory::callbacks(&expanded, &environment, &arguments, may_stop)
        .ok_or(NeedsExternalsInMemory)?;
    let of_call = |(index, found)| std::iter::repeat(index).zip(found);
    Ok(indices.into_iter().zip(found).flat_map(of_call).collect())
}

/// Whether, judging by types, outside code may reach a function pointer by following pointers from
/// an argument that points to `start`.
fn may_find_functions(pointees: &Pointees, start: PointeeId) -> bool {
    let nodes = cfa::reachable([start], |id| pointees[id].links().iter().map(|link| link.target));
    nodes.into_iter().any(|id| match &pointees[id] {
        Pointee::Typed { .. } => false,
        Pointee::Untyped { has_callbacks, .. } => *has_callbacks,
        Pointee::Function(functions) => !functions.is_empty(),
    })
}

/// The origin of the values with which a function without a body calls back.
fn callback_origin() -> HavocOrigin {
    HavocOrigin::Unmodelled { what: "call by a function without a body".into() }
}

fn call_with_any_arguments(code: &mut Builder<'_>, callee: FuncId) {
    let args = any_arguments(code, callee);
    code.emit(Op::Call { callee, args, result: None });
}

fn any_arguments(code: &mut Builder<'_>, callee: FuncId) -> Vec<cfa::ExprId> {
    let mut args = Vec::new();
    for param in code.module.funcs[callee.index()].params.clone() {
        let cfa::Var { ty, ghost, .. } = code.module.vars[param.index()];
        if ghost {
            args.push(code.module.exprs.constant(ty, 0));
            continue;
        }
        let param = code.module.read(param);
        let arg = code.havoc(callback_origin(), ty);
        if code.module.pointers.contains(&param) {
            code.module.pointers.insert(arg);
        }
        args.push(arg);
    }
    args
}
