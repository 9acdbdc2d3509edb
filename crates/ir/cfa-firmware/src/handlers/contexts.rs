// SPDX-License-Identifier: Apache-2.0
//! Execution contexts: the program itself, and the handlers of each priority.
//!
//! A function that runs in several contexts is copied for each. So an interrupted function is never
//! entered again, and its local objects stay apart. The one exception is the context of the handlers that may
//! interrupt themselves; see [`super::nesting`]. Signal handlers that call much of the program get no
//! copies: both of their contexts are that code itself.
//!
//! If the program sets the priorities, each handler has a context, whose dispatcher may run all the others. That
//! makes the call graph recursive, but no execution enters a handler again.

use std::collections::{BTreeMap, BTreeSet};

use cfa::firmware::External;
use cfa::{
    BinOp, Body, Builder, Check, ExprId, ExprKind, FuncId, Function, HavocOrigin, IntTy, Linkage,
    Module, NodeId, ObjectId, ObjectOp, Op, Scope, Sites, Span, VarId,
};
use cfa_analysis::CallGraph;
use itertools::Itertools;
use rustc_hash::{FxHashMap, FxHashSet};

use super::masks::{FLAG, Masks};
use super::nesting::{INNER, OUTER};
use crate::{Annotations, Host};

/// The code that runs at one priority.
#[derive(Default)]
pub(crate) struct Context {
    pub(crate) functions: BTreeSet<FuncId>,
    /// The dispatcher of the handlers that may interrupt this context, if there are any.
    pub(crate) dispatcher: Option<Dispatcher>,
    /// The indices of the contexts whose handlers may interrupt this context.
    pub(crate) interrupters: Vec<usize>,
    /// The global temporaries in which this context's copies of functions return structures.
    pub(crate) returned_parts: Vec<VarId>,
}

/// A generated function that runs interrupt handlers, with the conditions under which a call of the
/// function can run a handler.
#[derive(Clone)]
pub(crate) struct Dispatcher {
    pub(crate) func: FuncId,
    /// The condition that at least one of the dispatcher's handlers is not masked.
    pub(crate) is_active: ExprId,
    /// The condition that none of the masks that apply to all handlers is set.
    is_unmasked: ExprId,
    /// The dispatcher's handlers, each with the condition beyond `is_unmasked` under which it may
    /// run.
    pub(crate) handlers: Vec<(FuncId, ExprId)>,
}

/// The most handlers whose own masks are tested before a dispatcher is called. With more, a branch
/// for the masks of each would make up most of a program.
const MAX_TESTED_HANDLERS: usize = 2;

impl Dispatcher {
    /// A copy of this dispatcher whose call condition considers only the handlers that satisfy
    /// `matters`. The called function is the same, and may still run all its handlers.
    pub(crate) fn for_handlers(
        &self,
        module: &mut Module,
        matters: impl Fn(FuncId) -> bool,
    ) -> Self {
        let handlers =
            Vec::from_iter(self.handlers.iter().copied().filter(|&(func, _)| matters(func)));
        Self::new(module, self.func, self.is_unmasked, handlers)
    }

    /// A copy of this dispatcher whose call condition tests only `masks` among the masks that apply
    /// to all handlers. The called function still tests all masks.
    pub(crate) fn testing(self, module: &mut Module, masks: &[VarId]) -> Self {
        let is_unmasked = module.are_zero(masks);
        Self::new(module, self.func, is_unmasked, self.handlers)
    }

    fn new(
        module: &mut Module,
        func: FuncId,
        is_unmasked: ExprId,
        handlers: Vec<(FuncId, ExprId)>,
    ) -> Self {
        let never = module.exprs.truth_const(false);
        let has_enabled = handlers.iter().fold(never, |any, &(_, own)| module.exprs.or(any, own));
        Self { func, is_active: module.exprs.and(is_unmasked, has_enabled), is_unmasked, handlers }
    }

    pub(crate) fn call(&self) -> Op {
        Op::Call { callee: self.func, args: Vec::new(), result: None }
    }

    /// Emits a call of the dispatcher under the condition `is_active`. With that test in the
    /// caller, no summary of the function has to tell masked states from others.
    pub(crate) fn emit(&self, code: &mut Builder<'_>) {
        if code.module.exprs.as_truth(self.is_active) == Some(true) {
            return code.emit(self.call());
        }
        if self.handlers.len() <= MAX_TESTED_HANDLERS {
            return code.when(self.is_active, |code| code.emit(self.call()));
        }
        code.when(self.is_unmasked, |code| {
            // A disjunction would make abstract domains split and join their states.
            let exprs = &mut code.module.exprs;
            let mut enabled = exprs.constant(IntTy::INT, 0);
            for &(_, is_enabled) in &self.handlers {
                let own = exprs.cast(is_enabled, IntTy::INT);
                enabled = exprs.binary(BinOp::Add, enabled, own);
            }
            let enabled = code.hidden(enabled);
            code.when(enabled, |code| code.emit(self.call()));
        });
    }
}

/// A handler that a dispatcher calls, with what decides whether the handler runs.
#[derive(Clone)]
struct Root {
    func: FuncId,
    /// The input that decides whether the handler runs.
    cause: External,
    /// The masks that apply to this handler in particular.
    masks: Vec<VarId>,
    /// The index of the handler in [`super::Interrupts::handlers`]; `None` for signals.
    handler: Option<usize>,
    /// Whether only atomic operations keep the handler from running.
    is_unmaskable: bool,
    /// The source location that is given to the call of the handler.
    span: Span,
}

/// Splits the program into contexts, copying shared functions so that no function belongs to two
/// contexts, and generates the dispatchers. Returns the contexts in ascending order of urgency,
/// starting with the main program.
pub(crate) fn separate(
    module: &mut Module,
    annotations: &mut Annotations,
    sites: &mut Sites,
    host: &mut dyn Host,
    masks: &Masks,
    is_reentrant: bool,
) -> Vec<Context> {
    let mut levels = levels(module, annotations, sites, masks, is_reentrant);
    let mut taken = CallGraph::of_module(module).reachable([module.main]);
    let mut contexts = vec![Context { functions: taken.clone(), ..Context::default() }];
    let is_shared = shares_much_code(module, &annotations.interrupts, &taken);
    for roots in &mut levels {
        let needed = CallGraph::of_module(module).reachable(roots.iter().map(|root| root.func));
        if is_shared {
            // The program calls the dispatcher of these contexts too, and so must not be masked by it.
            roots.iter_mut().for_each(|root| root.masks.clear());
            let returned_parts =
                returned_parts(module, |it| needed.contains(&it)).into_iter().sorted().collect();
            contexts.push(Context { functions: needed, returned_parts, ..Context::default() });
            continue;
        }
        let mut renaming = Renaming::new(module, needed.intersection(&taken).copied());
        renaming.apply(module, &needed);
        host.annotate_copies(module, sites, &mut renaming);
        let pointers = &mut annotations.interrupts.called_pointers;
        for (node, pointer) in pointers.clone() {
            if needed.contains(&module.graph.func(node)) {
                let node = *renaming.nodes.get(&node).unwrap_or(&node);
                pointers.insert(node, renaming.expr(module, pointer));
            }
        }
        renaming.annotate(annotations);
        roots.iter_mut().for_each(|root| root.func = renaming.func(root.func));
        let functions = BTreeSet::from_iter(needed.into_iter().map(|func| renaming.func(func)));
        taken.extend(&functions);
        let is_global = |var: &VarId| module.vars[var.index()].scope == Scope::Global;
        let returned_parts = renaming.vars.values().copied().filter(is_global).sorted().collect();
        contexts.push(Context { functions, returned_parts, ..Context::default() });
    }
    let roots_of = |context: usize| &levels[context - 1];
    for at in 0..contexts.len() {
        // The handler of this context, if the priorities in the registers say which ones interrupt it.
        let running = (at > 0 && masks.priorities.active.is_some()).then(|| &roots_of(at)[0]);
        let running = running.filter(|root| !root.is_unmaskable).and_then(|root| root.handler);
        let first = match running {
            Some(_) => 1,
            None if is_reentrant && at == INNER => INNER,
            None => at + 1,
        };
        let interrupters =
            Vec::from_iter((first..contexts.len()).filter(|&it| it != at || running.is_none()));
        if is_reentrant && at == INNER || is_shared && at == OUTER {
            contexts[at].dispatcher = contexts[at - 1].dispatcher.clone();
        } else if !interrupters.is_empty() {
            // Of the two copies of the handlers, a dispatcher runs only the first that follows.
            let run = interrupters.iter().filter(|&&it| !(is_reentrant && at == 0 && it == INNER));
            let roots = Vec::from_iter(run.flat_map(|&it| roots_of(it)).cloned());
            let dispatcher = dispatcher(module, &roots, masks, running);
            contexts[at].dispatcher = Some(dispatcher);
        }
        contexts[at].interrupters = interrupters;
    }
    let entry = module.funcs[module.main.index()].body.expect("it is the entry function").entry;
    let call = contexts[0].dispatcher.as_ref().expect("there is a handler").call();
    let first = module.graph.edges.len();
    Builder::at_nodes(module, [(entry, vec![call])].into());
    // No step of the source precedes this call.
    let main = module.funcs[module.main.index()].span;
    module.graph.edges[first].span = Span { end: main.start, ..main };
    contexts
}

/// The edges of the selected functions, in ascending order.
fn edges_of(module: &Module, is_selected: impl Fn(FuncId) -> bool) -> Vec<usize> {
    let selected = Vec::from_iter((0..module.funcs.len()).map(FuncId::new).map(is_selected));
    (0..module.graph.edges.len()).filter(|&at| selected[module.func_of(at).index()]).collect()
}

/// The global temporaries in which the selected functions return structures.
fn returned_parts(module: &Module, is_selected: impl Fn(FuncId) -> bool) -> FxHashSet<VarId> {
    let written = |at: usize| module.graph.edges[at].op.written();
    let own = edges_of(module, is_selected).into_iter().filter_map(written);
    let state = FxHashSet::from_iter(module.startup_edges().into_iter().filter_map(written));
    own.filter(|var| {
        let cfa::Var { scope, temporary, ghost, .. } = module.vars[var.index()];
        scope == Scope::Global && temporary && !ghost && !state.contains(var)
    })
    .collect()
}

/// The most edges of the user's functions that are copied for signal handlers.
const MAX_COPIED_EDGES: usize = 5000;

/// Whether the only handlers are those of signals, and they call so many of the functions of the
/// `program` that copies would multiply its size.
fn shares_much_code(
    module: &Module,
    interrupts: &super::Interrupts,
    program: &BTreeSet<FuncId>,
) -> bool {
    let shared = program & &CallGraph::of_module(module).reachable(interrupts.signals);
    let edges = edges_of(module, |func| shared.contains(&func) && !module.is_model(func));
    interrupts.handlers.is_empty() && !module.has_threads() && edges.len() > MAX_COPIED_EDGES
}

/// Groups the handlers into levels, one for each context, the least urgent first. Handlers that may
/// interrupt themselves get two levels: signal handlers, or else all interrupt handlers if
/// `is_reentrant`.
fn levels(
    module: &Module,
    annotations: &Annotations,
    sites: &Sites,
    masks: &Masks,
    is_reentrant: bool,
) -> Vec<Vec<Root>> {
    let mut by_priority: BTreeMap<_, Vec<Root>> = BTreeMap::new();
    for (index, &(func, ref handler)) in annotations.interrupts.handlers.iter().enumerate() {
        let own_level =
            (masks.priorities.active.is_some() && !handler.is_unmaskable).then_some(index);
        by_priority.entry((handler.urgency(), own_level)).or_default().push(Root {
            func,
            cause: External::Interrupt(handler.name.as_str().into()),
            masks: masks.sources[index].masks().collect(),
            handler: Some(index),
            is_unmaskable: handler.is_unmaskable,
            span: module.funcs[func.index()].span,
        });
    }
    if is_reentrant && annotations.interrupts.signals.is_none() {
        return vec![by_priority.into_values().concat(); 2];
    }
    let signals = annotations.interrupts.signals.map(|func| {
        let mut calls = sites.calls.iter();
        let installation =
            calls.find(|(name, ..)| module.has_behaviour(name, cfa::Behaviour::InstallsHandler));
        let span = installation.map_or(module.funcs[module.main.index()].span, |call| call.2);
        // The program itself does not test the mask, which only serves to avoid needless nesting.
        [None, masks.of_signals].map(|mask| {
            let (cause, masks) = (External::SignalArrives, Vec::from_iter(mask));
            vec![Root { func, cause, masks, handler: None, is_unmaskable: false, span }]
        })
    });
    signals.into_iter().flatten().chain(by_priority.into_values()).collect()
}

/// Generates a dispatcher that runs any sequence of those `roots` which the masks and the
/// priorities permit. `running` is the index of the handler that is being interrupted, if any.
fn dispatcher(
    module: &mut Module,
    roots: &[Root],
    masks: &Masks,
    running: Option<usize>,
) -> Dispatcher {
    let func = FuncId::new(module.funcs.len());
    let body = Body { entry: module.graph.node(func, true), exit: module.graph.node(func, true) };
    // The span is empty, so that no source text is attributed to the function.
    let span = Span { end: roots[0].span.start, ..roots[0].span };
    module.funcs.push(Function {
        name: module.names.fresh("(interrupts)"),
        role: cfa::FunctionRole::Dispatcher,
        linkage: Linkage::Internal,
        meets_devices: false,
        params: Vec::new(),
        ret: None,
        body: Some(body),
        span,
    });
    let mut code = Builder::new(module, body.entry, span);
    let head = code.fresh();
    code.flow_to(head);
    let are_maskable = roots.iter().all(|root| !root.is_unmaskable);
    let unmasked = if are_maskable {
        masks.are_clear(code.module)
    } else {
        masks.is_between_operations(code.module)
    };
    code.branch(unmasked, body.exit);
    let (mut next, mut handlers) = (code.current, Vec::new());
    for root in roots {
        let mut code = Builder::new(module, next, root.span);
        next = code.fresh();
        let mut is_enabled = code.module.are_zero(&root.masks);
        let maskable = root.handler.filter(|_| !root.is_unmaskable);
        let permission = maskable.map(|it| masks.priorities.permission(code.module, it, running));
        if let Some(permission) = &permission {
            is_enabled = code.module.exprs.and(is_enabled, permission.may);
        }
        if !are_maskable && !root.is_unmaskable {
            let is_unmasked = masks.are_clear(code.module);
            is_enabled = code.module.exprs.and(is_enabled, is_unmasked);
        }
        handlers.push((root.func, is_enabled));
        code.branch(is_enabled, next);
        let mut doubts = Vec::from_iter(permission.map(|it| {
            (
                code.module.exprs.not(it.certainly),
                "whether its priority lets a handler run; see --priority-bits",
            )
        }));
        let own = root.handler.iter().flat_map(|&it| &masks.sources[it].doubts);
        doubts.extend(own.map(|&(var, what)| (code.module.read(var), what)));
        choose(&mut code, root, &doubts, next);
        run(&mut code, root, masks);
        code.flow_to(head);
    }
    module.graph.edge(next, body.exit, Op::Skip, span);
    Dispatcher::new(module, func, unmasked, handlers)
}

/// Emits a branch that goes on if an input says that the handler `root` runs, and otherwise jumps
/// to `next`. Where one of the `doubts` holds, so that the handler may be unable to run, a
/// different input decides. A search can thus leave out the doubtful runs and keep the others.
fn choose(code: &mut Builder<'_>, root: &Root, doubts: &[(ExprId, &str)], next: NodeId) {
    let (never, chosen) = (code.module.exprs.truth_const(false), code.fresh());
    let is_doubtful = doubts.iter().fold(never, |any, &(it, _)| code.module.exprs.or(any, it));
    let ask = |code: &mut Builder<'_>| {
        let runs = code.choice(root.cause.clone());
        code.branch(runs, next);
    };
    if code.module.exprs.as_truth(is_doubtful) != Some(false) {
        let otherwise = code.fresh();
        code.branch(is_doubtful, otherwise);
        ask(code);
        doubts.iter().for_each(|&(holds, what)| code.doubt_if(holds, what));
        code.flow_to(chosen);
        code.current = otherwise;
    }
    ask(code);
    code.flow_to(chosen);
}

fn run(code: &mut Builder<'_>, root: &Root, masks: &Masks) {
    let is_signal = root.cause == External::SignalArrives;
    let mask = if is_signal { masks.of_signals } else { masks.set_in_handlers(code.module) };
    let active = masks.priorities.active.as_ref().zip(root.handler).map(|(all, own)| all[own]);
    let set_mask = |code: &mut Builder<'_>, value| {
        let (value, zero) =
            (code.module.exprs.constant(FLAG, value), code.module.exprs.constant(FLAG, 0));
        mask.into_iter().chain(active).for_each(|var| code.emit(Op::Assign { var, value }));
        masks.monitor.into_iter().for_each(|var| code.emit(Op::Assign { var, value: zero }));
    };
    let mut args = Vec::new();
    if is_signal {
        let origin = HavocOrigin::External(External::SignalNumber);
        let number = code.havoc(origin, IntTy { bits: 8, signed: false });
        args.push(code.module.exprs.cast(number, code.module.machine.int()));
    }
    set_mask(code, 1);
    code.emit(Op::Call { callee: root.func, args, result: None });
    set_mask(code, 0);
    if let Some(var) = masks.faults.filter(|_| !root.is_unmaskable) {
        let value = code.module.exprs.constant(FLAG, 0);
        code.emit(Op::Assign { var, value });
    }
}

/// The map from shared functions, and from their variables, objects, nodes and edges, to the copies
/// that one context gets.
#[derive(Default)]
pub struct Renaming {
    /// The copy of each function.
    pub funcs: BTreeMap<FuncId, FuncId>,
    /// The copy of each variable.
    pub vars: FxHashMap<VarId, VarId>,
    /// The copy of each object.
    pub objects: FxHashMap<ObjectId, ObjectId>,
    /// The copy of each node.
    pub nodes: FxHashMap<NodeId, NodeId>,
    /// The copy of each edge.
    pub edges: BTreeMap<usize, usize>,
    /// The copy of each expression.
    pub exprs: FxHashMap<ExprId, ExprId>,
}

impl Renaming {
    /// Adds copies of the `shared` functions and of their variables, objects and nodes to `module`.
    /// The edges are copied later, by `apply`.
    fn new(module: &mut Module, shared: impl Iterator<Item = FuncId>) -> Self {
        let copies = (module.funcs.len()..).map(FuncId::new);
        let mut this = Self { funcs: shared.zip(copies).collect(), ..Self::default() };
        let results = returned_parts(module, |func| this.funcs.contains_key(&func));
        for id in (0..module.vars.len()).map(VarId::new) {
            let var = &module.vars[id.index()];
            let scope = this.scope(var.scope);
            if scope != var.scope || results.contains(&id) {
                let var = var.clone();
                this.vars.insert(id, VarId::new(module.vars.len()));
                module.vars.push(cfa::Var { name: module.names.fresh(&var.name), scope, ..var });
            }
        }
        for (index, object) in module.objects.clone().into_iter().enumerate() {
            let scope = this.scope(object.scope);
            if scope != object.scope {
                this.objects.insert(ObjectId::new(index), ObjectId::new(module.objects.len()));
                let name = module.names.fresh(&object.name);
                module.objects.push(cfa::Object { name, scope, ..object });
            }
        }
        let copy_of = |func| this.funcs.get(&FuncId::new(func)).copied();
        let copies = Vec::from_iter((0..module.funcs.len()).map(copy_of));
        for node in (0..module.graph.len()).map(NodeId::new) {
            if let Some(func) = copies[module.graph.func(node).index()] {
                let is_pinned = module.graph.is_pinned(node);
                this.nodes.insert(node, module.graph.node(func, is_pinned));
            }
        }
        for original in this.funcs.keys() {
            let mut function = module.funcs[original.index()].clone();
            function.params.iter_mut().chain(&mut function.ret).for_each(|it| *it = this.var(*it));
            function.body = function
                .body
                .map(|body| Body { entry: this.nodes[&body.entry], exit: this.nodes[&body.exit] });
            module.funcs.push(function);
        }
        this
    }

    /// The copy of a function, or the function itself if it has none.
    pub fn func(&self, func: FuncId) -> FuncId {
        *self.funcs.get(&func).unwrap_or(&func)
    }

    fn var(&self, var: VarId) -> VarId {
        *self.vars.get(&var).unwrap_or(&var)
    }

    fn scope(&self, scope: Scope) -> Scope {
        match scope {
            Scope::Local(func) => Scope::Local(self.func(func)),
            Scope::Global => Scope::Global,
        }
    }

    /// The expression `id` with each copied variable and object replaced by its copy.
    pub fn expr(&mut self, module: &mut Module, id: ExprId) -> ExprId {
        if let Some(&known) = self.exprs.get(&id) {
            return known;
        }
        let ty = module.exprs.ty(id);
        let image = if let ExprKind::Var(var) = module.exprs.get(id).kind {
            module.exprs.var(self.var(var), ty)
        } else if let Some((object, offset)) = module.exprs.as_address(id) {
            module.exprs.address(*self.objects.get(&object).unwrap_or(&object), offset.into(), ty)
        } else {
            let old = Vec::from_iter(module.exprs.operands(id));
            let new = Vec::from_iter(old.iter().map(|&operand| self.expr(module, operand)));
            if new == old { id } else { module.exprs.with_operands(id, &new) }
        };
        if module.pointers.contains(&id) {
            module.pointers.insert(image);
        }
        self.exprs.insert(id, image);
        image
    }

    fn operation(&mut self, module: &mut Module, op: &mut Op) {
        op.operands_mut().into_iter().for_each(|expr| *expr = self.expr(module, *expr));
        match op {
            Op::Assign { var, .. }
            | Op::Havoc { var, .. }
            | Op::Load { var, .. }
            | Op::Alloc { var, .. } => *var = self.var(*var),
            Op::Call { callee, result, .. } => {
                (*callee, *result) = (self.func(*callee), result.map(|var| self.var(var)));
            }
            Op::Object(op) => match &mut **op {
                ObjectOp::Query { var, .. } => *var = self.var(*var),
                ObjectOp::StorageLive(id) => *id = *self.objects.get(id).unwrap_or(id),
                ObjectOp::Check(Check::Guard { operands, .. }) => {
                    operands.exprs_mut().into_iter().for_each(|it| *it = self.expr(module, *it));
                }
                _ => {}
            },
            Op::Skip | Op::Assume { .. } | Op::Unsupported { .. } => {}
            Op::Store { .. } | Op::Zero { .. } | Op::Free { .. } => {}
        }
    }

    /// Copies the edges of the copied functions, and rewrites the edges of the other functions in
    /// `context` to refer to the copies.
    fn apply(&mut self, module: &mut Module, context: &BTreeSet<FuncId>) {
        for at in edges_of(module, |func| context.contains(&func)) {
            let cfa::Edge { src, dst, mut op, span } = module.graph.edges[at].clone();
            self.operation(module, &mut op);
            let Some((&src, &dst)) = self.nodes.get(&src).zip(self.nodes.get(&dst)) else {
                module.graph.edges[at].op = op;
                continue;
            };
            let copy = module.graph.edges.len();
            module.graph.edge(src, dst, op, span);
            self.edges.insert(at, copy);
            if let Some(&align) = module.alignments.get(&at) {
                module.alignments.insert(copy, align);
            }
        }
    }

    /// Gives the copied expressions and variables the `annotations` of their originals, such as
    /// being `volatile` or being loaded from flash.
    fn annotate(&self, annotations: &mut Annotations) {
        let Annotations { interrupts, program_memory, converted, volatile } = annotations;
        for (original, image) in self.exprs.iter().filter(|(original, image)| original != image) {
            interrupts.packed.extend(interrupts.packed.get(original).map(|&bytes| (*image, bytes)));
            converted.extend(converted.contains(original).then_some(*image));
            volatile.extend(volatile.contains(original).then_some(*image));
        }
        let loads =
            Vec::from_iter(program_memory.loads.iter().filter_map(|var| self.vars.get(var)));
        program_memory.loads.extend(loads);
    }
}
