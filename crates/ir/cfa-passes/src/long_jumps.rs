// SPDX-License-Identifier: Apache-2.0
//! `setjmp` and `longjmp` (C17 7.13) as returns and branches.
//!
//! Each activation of a function that calls `setjmp` gets a number, which `setjmp` stores in its buffer
//! with the number of the call. `longjmp` loads both and starts to unwind: each function returns at
//! once, until the activation with that number continues after that call. If the entry function or
//! the routine of a thread is passed, the buffer was not set or its function has returned.
//!
//! An unsupported call of foreign code may jump to any active call of `setjmp`. So may any function
//! without a body, if the address of a buffer is stored or passed on.
//!
//! A signal handler may jump too. Once the pass `preemption` has decided where handlers run,
//! [`Expansion::leave_handlers`] lets the interrupted code unwind from there.

use std::collections::{BTreeMap, BTreeSet};

use cfa::threads::Primitive;
use cfa::{
    BinOp, Builder, Check, CmpOp, Construct, EdgeId, ExprId, Fault, FuncId, HavocOrigin, IntTy,
    Module, NodeId, Op, Operands, Options, RegionId, Scope, Span, VarId,
};
use cfa_analysis::{CallGraph, copied_addresses};
use cfa_flatten::shadow::Scopes;
use rustc_hash::{FxHashMap, FxHashSet};

use crate::Annotations;
use crate::callbacks::refused_calls;

/// The type of the serial number that identifies each activation of a function that calls `setjmp`.
/// It is wide enough never to wrap around.
const ACTIVATION: IntTy = IntTy { bits: 64, signed: false };
/// The type of the numbers, starting at 1, that identify the call sites of `setjmp` and `longjmp`.
const CALL: IntTy = IntTy { bits: 32, signed: false };
const FLAG: IntTy = IntTy { bits: 8, signed: false };

/// The calls of `setjmp` and `longjmp` in a module. Each is a skip edge.
#[derive(Clone, Default)]
pub struct LongJumps {
    /// The calls of `setjmp`, each with the variable for its result.
    pub targets: Vec<JumpCall<VarId>>,
    /// The calls of `longjmp`, each with its second argument.
    pub jumps: Vec<JumpCall<ExprId>>,
    /// The volatile local variables, which keep their values after a `longjmp`.
    pub volatile: FxHashSet<VarId>,
    /// The targets at which all local variables keep their values: the calls of GCC's `__builtin_setjmp`.
    pub keeping_locals: FxHashSet<EdgeId>,
}

/// A call of `setjmp` or `longjmp`.
#[derive(Clone)]
pub struct JumpCall<T> {
    /// The call's edge.
    pub edge: EdgeId,
    /// The address of the `jmp_buf`.
    pub buffer: ExprId,
    /// For `setjmp`, the variable that receives the result; for `longjmp`, the second argument.
    pub value: T,
}

/// The global variables that describe the jump in progress.
struct Unwinding {
    /// The variable that identifies the `longjmp` call site at which the jump began; it holds 0 if
    /// no jump is in progress.
    origin: VarId,
    activation: VarId,
    /// The variable that identifies the `setjmp` call site to which the jump leads.
    target: VarId,
    value: VarId,
}

/// The point after a call of `setjmp` at which a `longjmp` to that call resumes execution.
struct Landing {
    /// The number of the call of `setjmp`.
    number: i128,
    node: NodeId,
    /// The variable with the number of the activation.
    activation: VarId,
}

/// The code that stands for the calls of `setjmp` and `longjmp`.
pub(crate) struct Expansion {
    exits: Exits,
    /// The call edges whose callees may be left by a `longjmp`. Each is followed by code that
    /// continues the unwinding.
    calls: BTreeSet<usize>,
    /// The edges that write the number of activations, which the program cannot observe.
    pub(crate) numbering: FxHashSet<usize>,
    /// The edges after which a local variable has another value if a jump lands in its function.
    pub(crate) local_writes: FxHashSet<usize>,
    pub(crate) assumptions: Vec<String>,
}

impl Expansion {
    /// The variable that is not 0 while a jump is in progress.
    pub(crate) fn in_progress(&self) -> VarId {
        self.exits.unwinding.origin
    }

    /// The functions that call `setjmp`.
    pub(crate) fn targets(&self) -> impl Iterator<Item = FuncId> {
        self.exits.landings.keys().copied()
    }

    /// Extends the records of `setjmp` landings and unwinding edges to functions that another pass
    /// has copied. Each map leads from the original to its copy.
    pub(crate) fn add_copies(
        &mut self,
        funcs: &BTreeMap<FuncId, FuncId>,
        vars: &FxHashMap<VarId, VarId>,
        nodes: &FxHashMap<NodeId, NodeId>,
        edges: &BTreeMap<usize, usize>,
    ) {
        for (original, &copy) in funcs {
            let Some(landings) = self.exits.landings.get(original) else { continue };
            let copies = landings.iter().map(|landing| Landing {
                number: landing.number,
                node: nodes[&landing.node],
                activation: vars[&landing.activation],
            });
            let copies = copies.collect();
            self.exits.landings.insert(copy, copies);
        }
        for (original, &copy) in edges {
            if self.calls.contains(original) {
                self.calls.insert(copy);
            }
            for set in [&mut self.numbering, &mut self.local_writes] {
                if set.contains(original) {
                    set.insert(copy);
                }
            }
        }
    }

    /// Lets a `longjmp` leave a signal or interrupt handler: adds unwinding code after each call
    /// that leads, directly or indirectly, to one of the `dispatchers`.
    ///
    /// Returns the new edges by which jumps arrive at a `setjmp`.
    pub(crate) fn leave_handlers(
        &self,
        module: &mut Module,
        scopes: &Scopes,
        dispatchers: impl IntoIterator<Item = FuncId>,
    ) -> Vec<usize> {
        let first = module.graph.edges.len();
        let calls = &unwinding_calls(module, dispatchers) - &self.calls;
        self.exits.unwind_after(module, scopes, &calls);
        let landings =
            FxHashSet::from_iter(self.exits.landings.values().flatten().map(|it| it.node));
        let added = first..module.graph.edges.len();
        added.filter(|&at| landings.contains(&module.graph.edges[at].dst)).collect()
    }
}

/// Translates the calls of `setjmp` and `longjmp` into assignments, branches and early returns.
/// Returns a description of the new code; `None` if the module has no such calls.
pub(crate) fn expand(
    module: &mut Module,
    annotations: &Annotations,
    options: &Options,
) -> Option<Expansion> {
    let LongJumps { targets, jumps, volatile, keeping_locals } = &annotations.long_jumps;
    if jumps.is_empty() && targets.is_empty() {
        return None;
    }
    module.jump_targets = targets.iter().map(|target| module.graph[target.edge].span).collect();
    let int = module.machine.int();
    let mut global = |name, ty| {
        let var = module.temporary(name, ty, Scope::Global);
        let (start, value) = (module.start, module.exprs.constant(ty, 0));
        module.start = module.graph.node(module.main, true);
        module.graph.edge(
            module.start,
            start,
            Op::Assign { var, value },
            module.funcs[module.main.index()].span,
        );
        var
    };
    let counter = global("(activations)", ACTIVATION);
    let unwinding = Unwinding {
        origin: global("(longjmp)", CALL),
        activation: global("(longjmp activation)", ACTIVATION),
        target: global("(longjmp target)", CALL),
        value: global("(longjmp value)", int),
    };
    let mut calls =
        unwinding_calls(module, jumps.iter().map(|jump| module.func_of(jump.edge.index())));
    let assumptions = assumptions(annotations, &calls);
    let unknown = unknown_jumps(module, annotations);
    calls.extend(unwinding_calls(module, unknown.iter().map(|&(at, _)| module.func_of(at))));

    let mut activations = BTreeMap::new();
    let mut landings: BTreeMap<FuncId, Vec<Landing>> = BTreeMap::new();
    let (mut numbering, mut local_writes) = (FxHashSet::default(), FxHashSet::default());
    let changed =
        Vec::from_iter(targets.iter().map(|target| writes_after(module, target.edge.index())));
    for ((number, target), changed) in (1..).zip(targets).zip(changed) {
        let func = module.func_of(target.edge.index());
        let activation = *activations.entry(func).or_insert_with(|| {
            let var = number_activations(module, func, counter, &mut numbering);
            local_writes.extend(end_activation_of_main(module, annotations, func, var));
            var
        });
        let mut flags = Vec::new();
        for (var, writes) in changed {
            if volatile.contains(&var) || keeping_locals.contains(&target.edge) {
                local_writes.extend(writes);
                continue;
            }
            let flag = module.temporary("changed", FLAG, Scope::Local(func));
            local_writes.extend(writes.into_iter().map(|at| assign_after(module, at, flag, 1)));
            flags.push((var, flag));
        }
        let node = set_jump(module, &unwinding, target, number, activation, &flags);
        landings.entry(func).or_default().push(Landing { number, node, activation });
    }
    let calls_main =
        |edge: &cfa::Edge| matches!(edge.op, Op::Call { callee, .. } if callee == module.main);
    let origins = Vec::from_iter(jumps.iter().map(|jump| module.graph[jump.edge].span));
    let mut exits = Exits {
        unwinding,
        landings,
        origins,
        is_checked: options.faults.contains(&Fault::Precondition)
            && !module.graph.edges.iter().any(calls_main),
        shared_rejection: None,
    };
    if calls.iter().any(|&call| is_thread_body(module, module.func_of(call))) {
        exits.share_rejection(module);
    }
    for (number, jump) in (1..).zip(jumps) {
        Builder::after(module, jump.edge.index(), |code| {
            exits.unwinding.start(code, jump, number);
            exits.unwind(code);
        });
    }
    for (at, origin) in unknown {
        Builder::after(module, at, |code| {
            let choice = code.havoc(origin, IntTy::INT);
            let is_left = code.module.exprs.equals(choice, cfa::UNUSUAL_INPUT);
            code.when(is_left, |code| {
                exits.unwinding.start_anywhere(code, jumps.len() as i128 + 1);
                exits.unwind(code);
            });
        });
    }
    exits.unwind_after(module, &annotations.scopes, &calls);
    Some(Expansion { exits, calls, numbering, local_writes, assumptions })
}

/// The edges at which code without a body may call `longjmp`, each with the origin of the havoc
/// that chooses whether it does.
fn unknown_jumps(module: &Module, annotations: &Annotations) -> Vec<(usize, HavocOrigin)> {
    let mut refused = refused_calls(module, Construct::may_jump);
    refused.extend(annotations.callbacks.clients.iter().map(|edge| edge.index()));
    let mut found = Vec::from_iter(refused.into_iter().map(|at| (at, unknown_jump())));
    let given = annotations.callbacks.calls.iter().flat_map(|call| &call.arguments);
    let copied = copied_addresses(module, given.map(|argument| argument.pointer));
    let is_shared = |target: &JumpCall<VarId>| {
        module.exprs.as_address(target.buffer).is_none_or(|(object, _)| copied.contains(&object))
    };
    if annotations.long_jumps.targets.iter().any(is_shared) {
        for call in &annotations.callbacks.calls {
            if let Some(assumed) = call.assumed() {
                // It is an input, so that a counterexample may pass the call without a jump.
                found.push((
                    call.edge.index(),
                    HavocOrigin::Output { function: assumed.function.clone() },
                ));
            }
        }
    }
    found
}

/// The call edges through which a `longjmp` may unwind: those whose callee is one of the functions
/// `origins`, or calls one directly or indirectly.
fn unwinding_calls(module: &Module, origins: impl IntoIterator<Item = FuncId>) -> BTreeSet<usize> {
    let left = CallGraph::of_module(module).reaching(origins);
    let unwinds = |&at: &usize| matches!(module.graph.edges[at].op, Op::Call { callee, .. } if left.contains(&callee));
    (0..module.graph.edges.len()).filter(unwinds).collect()
}

fn assumptions(annotations: &Annotations, calls: &BTreeSet<usize>) -> Vec<String> {
    let mut found = Vec::new();
    if !annotations.long_jumps.jumps.is_empty() {
        found.push(
            "'longjmp' keeps the values of local arrays, of large local structures and of locals \
             whose address is taken, even if they are not volatile"
                .to_owned(),
        );
    }
    let mut operands = annotations.sequencing.pairs.iter().flat_map(|it| [&it.left, &it.right]);
    if operands.any(|operand| calls.range(operand.edges.clone()).next().is_some()) {
        found.push("operands that may call 'longjmp' are evaluated from left to right".to_owned());
    }
    found
}

/// The edges that write each local variable after a call of `setjmp`.
fn writes_after(module: &Module, call: usize) -> BTreeMap<VarId, Vec<usize>> {
    let (leaving, edges) = (module.graph.leaving(), &module.graph.edges);
    let (mut open, mut seen) = (vec![edges[call].dst], FxHashSet::default());
    let mut found: BTreeMap<VarId, Vec<usize>> = BTreeMap::new();
    while let Some(node) = open.pop() {
        if !seen.insert(node) {
            continue;
        }
        for at in leaving.of(node.index()).iter().map(|&at| at as usize) {
            open.push(edges[at].dst);
            if let Some(var) = edges[at].op.written()
                && let data = &module.vars[var.index()]
                && data.scope != Scope::Global
                && !data.temporary
            {
                found.entry(var).or_default().push(at);
            }
        }
    }
    found
}

fn assign(code: &mut Builder<'_>, var: VarId, value: i128) {
    let value = code.module.exprs.constant(code.module.vars[var.index()].ty, value);
    code.emit(Op::Assign { var, value });
}

/// Inserts an assignment after an edge, and returns the index of its own edge.
fn assign_after(module: &mut Module, at: usize, var: VarId, value: i128) -> usize {
    let assignment = module.graph.edges.len();
    Builder::after(module, at, |code| assign(code, var, value));
    assignment
}

/// Inserts code at the entry of a function.
fn at_entry(module: &mut Module, func: FuncId, build: impl FnOnce(&mut Builder<'_>)) {
    let function = &module.funcs[func.index()];
    let (entry, span) = (function.body.expect("it has edges").entry, function.span);
    let body = module.graph.node(func, false);
    for edge in module.graph.edges.iter_mut().filter(|edge| edge.src == entry) {
        edge.src = body;
    }
    let mut code = Builder::new(module, entry, span);
    build(&mut code);
    code.flow_to(body);
}

/// Inserts code at the entry of `func` that gives each activation a unique number from the global
/// `counter`, and returns the new local that holds it. Adds the new edges to `numbering`.
fn number_activations(
    module: &mut Module,
    func: FuncId,
    counter: VarId,
    numbering: &mut FxHashSet<usize>,
) -> VarId {
    let var = module.temporary("activation", ACTIVATION, Scope::Local(func));
    let first = module.graph.edges.len();
    at_entry(module, func, |code| {
        let (count, one) = (code.module.read(counter), code.module.exprs.constant(ACTIVATION, 1));
        let value = code.module.exprs.binary(BinOp::Add, count, one);
        code.emit(Op::Assign { var: counter, value });
        code.emit(Op::Assign { var, value: count });
    });
    numbering.extend(first..module.graph.edges.len());
    var
}

/// If `func` is the entry function and there are exit handlers, invalidates its `activation` number
/// when its body ends, so that a handler cannot `longjmp` back into it. Returns the inserted
/// assignments.
fn end_activation_of_main(
    module: &mut Module,
    annotations: &Annotations,
    func: FuncId,
    activation: VarId,
) -> Vec<usize> {
    let mut ends = Vec::new();
    if func == module.main && annotations.scopes.has_exit_handlers {
        for at in 0..module.graph.edges.len() {
            if module.func_of(at) == func
                && annotations.scopes.returns.contains(&module.graph.edges[at].dst)
            {
                ends.push(assign_after(module, at, activation, -1));
            }
        }
    }
    ends
}

/// The addresses in a `jmp_buf` of the numbers of the activation and of the call. The models of
/// `<signal.h>` use the bytes that follow.
fn fields(module: &mut Module, buffer: ExprId) -> [ExprId; 2] {
    [buffer, module.exprs.displace(buffer, (ACTIVATION.bits / 8).into())]
}

/// Expands a call of `setjmp`, and returns the node at which a jump to it lands. Each variable in
/// `flags` is indeterminate there if its flag says that it has changed since the call.
fn set_jump(
    module: &mut Module,
    unwinding: &Unwinding,
    call: &JumpCall<VarId>,
    number: i128,
    activation: VarId,
    flags: &[(VarId, VarId)],
) -> NodeId {
    let func = module.func_of(call.edge.index());
    at_entry(module, func, |code| flags.iter().for_each(|&(_, flag)| assign(code, flag, 0)));
    let cfa::Edge { dst: after, span, .. } = module.graph[call.edge];
    Builder::after(module, call.edge.index(), |code| {
        flags.iter().for_each(|&(_, flag)| assign(code, flag, 0));
        let values = [code.module.read(activation), code.module.exprs.constant(CALL, number)];
        for (addr, value) in fields(code.module, call.buffer).into_iter().zip(values) {
            code.emit(Op::Store { addr, value, region: RegionId::SHARED });
        }
        assign(code, call.value, 0);
    });
    let landing = module.graph.node(func, false);
    let mut code = Builder::new(module, landing, span);
    for &(var, flag) in flags {
        let has_changed = code.module.read(flag);
        code.when(has_changed, |code| {
            code.emit(Op::Havoc { var, origin: HavocOrigin::Uninitialised })
        });
    }
    let value = code.module.read(unwinding.value);
    code.emit(Op::Assign { var: call.value, value });
    assign(&mut code, unwinding.origin, 0);
    code.flow_to(after);
    landing
}

impl Unwinding {
    /// Emits the start of a `longjmp`: sets the global jump state from the buffer and value of
    /// `call`, with 1 in place of the value 0. `number` identifies the call site.
    fn start(&self, code: &mut Builder<'_>, call: &JumpCall<ExprId>, number: i128) {
        let [activation, target] = fields(code.module, call.buffer);
        let activation = code.load(activation, ACTIVATION, RegionId::SHARED);
        let target = code.load(target, CALL, RegionId::SHARED);
        // From here on no handler runs, which could start a jump of its own.
        assign(code, self.origin, number);
        code.emit(Op::Assign { var: self.activation, value: activation });
        code.emit(Op::Assign { var: self.target, value: target });
        let exprs = &mut code.module.exprs;
        let one = exprs.constant(exprs.ty(call.value), 1);
        let is_valid = exprs.truth(call.value);
        let value = exprs.ite(is_valid, call.value, one);
        code.emit(Op::Assign { var: self.value, value });
    }

    /// Emits the start of a `longjmp` by unknown code, with an arbitrary target and value. `number`
    /// must differ from the numbers of all `longjmp` call sites.
    fn start_anywhere(&self, code: &mut Builder<'_>, number: i128) {
        assign(code, self.origin, number);
        for var in [self.activation, self.target, self.value] {
            code.emit(Op::Havoc { var, origin: unknown_jump() });
        }
    }
}

fn unknown_jump() -> HavocOrigin {
    HavocOrigin::Unmodelled { what: "'longjmp' by a function without a body".into() }
}

/// The data needed to emit the unwinding code of `longjmp`, which either resumes at a `setjmp` of
/// the current function or returns to its caller.
struct Exits {
    unwinding: Unwinding,
    landings: BTreeMap<FuncId, Vec<Landing>>,
    /// The source spans of the calls of `longjmp`, in the order of their numbers.
    origins: Vec<Span>,
    /// Whether a jump without a target is a fault. In a program that calls its entry function,
    /// the target may still be further up.
    is_checked: bool,
    /// If a jump may leave a thread, the function that rejects the jumps of all threads.
    shared_rejection: Option<FuncId>,
}

fn is_thread_body(module: &Module, func: FuncId) -> bool {
    module.primitive(func) == Some(Primitive::ThreadBody)
}

impl Exits {
    /// Gives each of the `calls` a second exit, for the case that its callee was left by a `longjmp`.
    /// The calls within the same blocks of local objects share the code that continues the unwinding.
    fn unwind_after(&self, module: &mut Module, scopes: &Scopes, calls: &BTreeSet<usize>) {
        let mut blocks = vec![Vec::new(); module.funcs.len()];
        scopes.locals.values().for_each(|local| blocks[local.func.index()].extend(local.block));
        for &(var, block) in &scopes.block_variables {
            // Such a variable no longer keeps an object from leaking once a jump lands outside its block.
            if let Scope::Local(func) = module.vars[var.index()].scope
                && self.landings.contains_key(&func)
            {
                blocks[func.index()].push(block);
            }
        }
        let (origin, mut shared) = (module.read(self.unwinding.origin), FxHashMap::default());
        for &call in calls {
            let (func, span) = (module.func_of(call), module.graph.edges[call].span);
            let encloses = |block: &&Span| block.start <= span.start && span.end <= block.end;
            let around = Vec::from_iter(blocks[func.index()].iter().filter(encloses));
            let unwinding = *shared.entry((func, around)).or_insert_with(|| {
                let start = module.graph.node(func, false);
                self.unwind(&mut Builder::new(module, start, span));
                start
            });
            let test = module.graph.node(func, false);
            let next = std::mem::replace(&mut module.graph.edges[call].dst, test);
            module.graph.branch(&module.exprs, test, origin, [unwinding, next], span);
        }
    }

    /// Emits one step of `longjmp` unwinding: execution resumes at the matching `setjmp` if it
    /// belongs to this activation, and otherwise leaves the function. Code emitted afterwards is
    /// unreachable.
    fn unwind(&self, code: &mut Builder<'_>) {
        let func = code.module.graph.func(code.current);
        for landing in self.landings.get(&func).into_iter().flatten() {
            let [wanted, own, target] =
                [self.unwinding.activation, landing.activation, self.unwinding.target]
                    .map(|var| code.module.read(var));
            let exprs = &mut code.module.exprs;
            let (is_active, is_target) =
                (exprs.cmp(CmpOp::Eq, wanted, own), exprs.equals(target, landing.number));
            let lands = exprs.and(is_active, is_target);
            let passes = exprs.not(lands);
            code.branch(passes, landing.node);
        }
        if func == code.module.main || is_thread_body(code.module, func) {
            match self.shared_rejection {
                Some(callee) => code.emit(Op::Call { callee, args: Vec::new(), result: None }),
                None => self.reject(code),
            }
        }
        let function = &code.module.funcs[func.index()];
        let exit = function.body.expect("it has edges").exit;
        if let Some(result) = function.ret {
            assign(code, result, 0);
        }
        code.flow_to(exit);
        code.current = code.fresh();
    }

    /// Moves the rejection of jumps into a function, so that each `longjmp` has one check for all
    /// threads. That function counts as the user's, since a check in a model belongs to its call.
    fn share_rejection(&mut self, module: &mut Module) {
        let span = module.funcs[module.main.index()].span;
        let (func, body) = module.add_function("(longjmp)", span);
        let code = &mut Builder::new(module, body.entry, span);
        self.reject(code);
        code.flow_to(body.exit);
        self.shared_rejection = Some(func);
    }

    /// Emits the code for a `longjmp` that has found no active `setjmp`: a failing precondition
    /// guard if that is checked, and otherwise an unsupported edge.
    fn reject(&self, code: &mut Builder<'_>) {
        if self.is_checked || self.origins.is_empty() {
            for (number, &span) in (1..).zip(&self.origins) {
                let origin = code.module.read(self.unwinding.origin);
                let cond = code.module.exprs.equals(origin, number);
                let guard = Check::Guard {
                    fault: Fault::Precondition,
                    span,
                    cond,
                    operands: Operands::None,
                    is_fatal: true,
                };
                code.emit(guard.into());
            }
            code.current = code.fresh();
        } else {
            // Code without a body is taken to jump only through a valid buffer.
            let origin = code.module.read(self.unwinding.origin);
            let is_unknown = code.module.exprs.equals(origin, self.origins.len() as i128 + 1);
            let (is_known, dead_end) = (code.module.exprs.not(is_unknown), code.fresh());
            code.branch(is_known, dead_end);
            let construct = "'longjmp' with a buffer that no active function has set".into();
            code.emit(Op::Unsupported { construct });
        }
    }
}
