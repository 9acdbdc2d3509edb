// SPDX-License-Identifier: Apache-2.0
//! Interrupt handlers as threads, beside the tasks of a real-time kernel.
//!
//! Each handler is a thread that holds a lock of its own while it runs, and whatever masks the handler shares that lock:
//!
//! ```c
//! __disable_irq();   // takes the scheduler's lock, and shares those of all maskable handlers
//! count++;           // so this does not race with a handler, or with another such section
//! __enable_irq();
//! ```
//!
//! On the hardware no thread ever waits for one of these locks, so each real execution is one of the threads (Miné,
//! *Static Analysis of Run-Time Errors in Embedded Real-Time Parallel C Programs*, 2012, section 4). The threads have
//! more, since they ignore priorities; [`cfa::threads::Priority`] keeps those out of counterexamples.
//!
//! The locks are C code in `models/kernel.c` of `c-rtos`. [`Tasks`] generates the calls of that code, and `sharing`
//! lets all threads see the state of the devices.

mod sharing;

use cfa::firmware::{Irq, Kernel};
use cfa::threads::Primitive;
use cfa::{
    BinOp, Builder, Construct, ExprId, FuncId, HavocOrigin, IntTy, Module, NodeId, ObjectId, Op,
    Role, Scope, VarId,
};
use cfa_analysis::CallGraph;

/// The maximum number of interrupt handlers in a program with a kernel. Must equal
/// `RTOS_MAX_HANDLERS` in the C model.
pub(crate) const MAX_HANDLERS: usize = 64;

/// A condition on interrupt priorities in two versions, since the number of priority bits that the
/// processor implements may be unknown.
#[derive(Clone, Copy)]
pub(crate) struct Condition {
    /// Whether the condition holds on some processor. Proofs use this version.
    pub(crate) may: ExprId,
    /// Whether the condition holds on all processors. Counterexamples use this version.
    pub(crate) certainly: ExprId,
}

/// An interrupt handler.
pub(crate) struct Handler {
    /// The function that handles the interrupt.
    pub(crate) func: FuncId,
    /// The interrupt number on a Cortex-M.
    pub(crate) irq: Option<Irq>,
    /// Whether the masks of the processor let the handler run.
    pub(crate) is_admitted: Condition,
    /// For each handler, whether this one interrupts it.
    pub(crate) preempts: Vec<Condition>,
    /// The variables that disable the handler while they are not 0, whichever thread has set them.
    pub(crate) switches: Vec<VarId>,
    /// Pairs of a variable and a reason: while the variable is not 0, the handler may be unable to
    /// run for that reason.
    pub(crate) doubts: Vec<(VarId, &'static str)>,
    /// The operations that the start of the kernel performs for this handler.
    pub(crate) at_start: Vec<Op>,
}

/// The state of the processor, of which each thread has its own.
pub(crate) struct Processor {
    /// The variables that mask handlers while they are not 0.
    pub(crate) masks: Vec<VarId>,
    /// Whether one of the `masks` is set only in bits that the processor may lack.
    pub(crate) is_unclear: ExprId,
    /// The mask that the processor sets while a handler runs.
    pub(crate) set_in_handlers: Option<VarId>,
    /// The mask that the return from a handler clears.
    pub(crate) cleared_by_return: Option<VarId>,
    /// The variable for IPSR, the Cortex-M register with the number of the exception that is being
    /// handled.
    pub(crate) exception: Option<VarId>,
    /// The remaining variables of the processor's state.
    pub(crate) others: Vec<VarId>,
}

/// Whether a thread admits, masks or runs a handler, as in the C model of the kernel.
#[derive(Clone, Copy)]
enum Relation {
    Admits,
    MayMask,
    Masks,
    Runs,
}

/// The state of the transformation of handlers into threads, between [`Tasks::new`] and
/// [`Tasks::finish`].
pub(crate) struct Tasks {
    processor: Processor,
    handlers: Vec<Handler>,
    /// The variables of the priorities, which all threads share.
    priorities: Vec<VarId>,
    /// The variable that has 1 plus the index of the handler which a thread runs, or 0.
    running: VarId,
    /// The function that brings the locks of a thread in line with its masks.
    update: FuncId,
    /// The first variable for the state of devices.
    first_shared: VarId,
    /// The object that will hold the state of devices.
    shared: ObjectId,
}

impl Tasks {
    /// Makes the kernel's model run the `handlers`, at most [`MAX_HANDLERS`], as threads. The
    /// global ghost variables from `first_shared` on, other than those of the processor, are the
    /// state of devices. Must run before the placement of objects.
    ///
    /// # Panics
    ///
    /// If the module is not linked with a model of `c-rtos`.
    pub(crate) fn new(
        module: &mut Module,
        processor: Processor,
        handlers: Vec<Handler>,
        priorities: Vec<VarId>,
        first_shared: VarId,
    ) -> Self {
        let running = module.ghost("(running handler)", IntTy::INT, Scope::Global);
        let value = module.exprs.constant(IntTy::INT, 0);
        Builder::at_startup(module, vec![Op::Assign { var: running, value }]);
        let (update, shared) = (model(module, "__rtos_update_locks"), sharing::reserve(module));
        let this = Self { processor, handlers, priorities, running, update, first_shared, shared };
        for var in this.thread_variables() {
            module.vars[var.index()].role = Role::PerThread;
        }
        at_entry(module, update, |code| this.update_locks(code));
        at_entry(module, model(module, "__rtos_run_handler"), |code| this.dispatch(code));
        at_entry(module, model(module, "__rtos_check_caller_priority"), |code| {
            this.check_caller(code)
        });
        at_entry(module, model(module, "__rtos_start_tick"), |code| {
            this.handlers.iter().flat_map(|it| &it.at_start).for_each(|op| code.emit(op.clone()));
        });
        if let Some(var) = this.processor.exception {
            at_entry(module, model(module, "__rtos_enter_tick"), |code| {
                assign(code, var, Irq::SYSTICK.vector().into());
            });
        }
        at_entry(module, module.main, |code| {
            (0..this.handlers.len()).for_each(|index| this.start_if_enabled(code, index));
        });
        this
    }

    /// Adds the code that reacts to each write of a mask or of a variable that disables a handler,
    /// and moves the state of devices into shared memory. All accesses to devices must have been
    /// redirected. Returns the edges of the loads and stores that only the generated code leads to,
    /// which are valid and do not race.
    pub(crate) fn finish(&self, module: &mut Module) -> Vec<usize> {
        let (startup, dispatcher) = (module.startup_edges(), model(module, "__rtos_run_handler"));
        let mut edges = module.reachable_edges();
        edges.retain(|at| startup.binary_search(at).is_err() && module.func_of(*at) != dispatcher);
        let written = |&at: &usize| Some((at, module.graph.edges[at].op.written()?));
        let writes = Vec::from_iter(edges.iter().filter_map(written));
        // Only the first thread starts the thread of a handler, early if another thread may enable it.
        let in_threads =
            CallGraph::of_module(module).reachable([primitive(module, Primitive::ThreadBody)]);
        let is_switched_in_thread = |handler: &Handler| {
            writes.iter().any(|(at, var)| {
                handler.switches.contains(var) && in_threads.contains(&module.func_of(*at))
            })
        };
        let starts_early = Vec::from_iter(self.handlers.iter().map(is_switched_in_thread));
        for (at, var) in writes {
            if self.processor.masks.contains(&var) || self.priorities.contains(&var) {
                Builder::after(module, at, |code| self.follow_mask(code, var));
            }
            for index in
                (0..self.handlers.len()).filter(|&it| self.handlers[it].switches.contains(&var))
            {
                let number = [int(module, index)];
                Builder::before(module, at, |code| {
                    call(code, primitive(code.module, Primitive::Yield), &[]);
                    call(code, model(code.module, "__rtos_before_switch"), &number);
                });
                Builder::after(module, at, |code| {
                    call(code, model(code.module, "__rtos_after_switch"), &number);
                    if !starts_early[index] {
                        self.start_if_enabled(code, index);
                    }
                });
            }
        }
        at_entry(module, module.main, |code| {
            call(code, self.update, &[]);
            for index in (0..self.handlers.len()).filter(|&it| starts_early[it]) {
                let number = int(code.module, index);
                call(code, model(code.module, "__rtos_start_handler"), &[number]);
            }
        });
        at_entry(module, primitive(module, Primitive::ThreadBody), |code| {
            self.thread_variables().for_each(|var| assign(code, var, 0));
        });
        let switches = Vec::from_iter(self.handlers.iter().flat_map(|it| &it.switches).copied());
        let mut accesses = sharing::share(module, self.shared, self.first_shared, &switches);
        accesses.extend(accesses_of_locks(module));
        accesses
    }

    fn thread_variables(&self) -> impl Iterator<Item = VarId> {
        let Processor { masks, exception, others, .. } = &self.processor;
        masks.iter().chain(exception).chain(others).copied().chain([self.running])
    }

    fn is_running(&self, module: &mut Module, handler: usize) -> ExprId {
        let running = module.read(self.running);
        module.exprs.equals(running, handler as i128 + 1)
    }

    /// Emits code that starts the thread of the handler `index` if the handler is enabled. A
    /// handler has no thread before, so that the program has fewer threads for longer.
    fn start_if_enabled(&self, code: &mut Builder<'_>, index: usize) {
        let is_enabled = code.module.are_zero(&self.handlers[index].switches);
        let (is_enabled, number) = (code.hidden(is_enabled), int(code.module, index));
        code.when(is_enabled, |code| {
            call(code, model(code.module, "__rtos_start_handler"), &[number])
        });
    }

    /// Emits the update of the thread's locks after a write of the mask or priority `var`. Within a
    /// handler, changing a priority or clearing the mask that the processor has set is unsupported.
    fn follow_mask(&self, code: &mut Builder<'_>, var: VarId) {
        let is_in_handler = code.module.read(self.running);
        if self.priorities.contains(&var) {
            code.when(is_in_handler, |code| {
                code.refuse("a handler that changes a priority beside tasks")
            });
        } else if Some(var) == self.processor.set_in_handlers {
            let is_clear = code.module.are_zero(&[var]);
            let nests = code.module.exprs.and(is_in_handler, is_clear);
            code.when(nests, |code| code.refuse("a handler that unmasks interrupts beside tasks"));
        }
        call(code, self.update, &[]);
    }

    /// Emits the body of the function `update`, which tells the kernel's model for each handler
    /// whether the current thread admits, masks or runs that handler. The model adjusts the
    /// thread's locks accordingly.
    fn update_locks(&self, code: &mut Builder<'_>) {
        code.when(self.processor.is_unclear, |code| {
            code.refuse(
                "a value of BASEPRI that the processor may take for 0; see --priority-bits",
            );
        });
        let are_clear = code.module.are_zero(&self.processor.masks);
        let is_masked = code.module.exprs.not(are_clear);
        let (set_masked, [yes, no]) =
            (model(code.module, "__rtos_set_masked"), [1, 0].map(|it| int(code.module, it)));
        // No other task may run while only some of the locks are held.
        code.when(is_masked, |code| call(code, set_masked, &[yes]));
        for index in 0..self.handlers.len() {
            let arguments = [int(code.module, index), self.relation(code.module, index)];
            call(code, model(code.module, "__rtos_set_relation"), &arguments);
        }
        code.when(are_clear, |code| call(code, set_masked, &[no]));
    }

    /// An expression for the [`Relation`] of the current thread to the handler `index`.
    ///
    /// A running handler masks the handlers of its own priority, but not the less urgent ones,
    /// which it may have interrupted.
    fn relation(&self, module: &mut Module, index: usize) -> ExprId {
        let handler = &self.handlers[index];
        let [admits, may_mask, masks, runs] =
            [Relation::Admits, Relation::MayMask, Relation::Masks, Relation::Runs]
                .map(|it| int(module, it as usize));
        let is_running =
            Vec::from_iter((0..self.handlers.len()).map(|it| self.is_running(module, it)));
        let exprs = &mut module.exprs;
        let if_admitted = exprs.ite(handler.is_admitted.certainly, admits, may_mask);
        let of_task = exprs.ite(handler.is_admitted.may, if_admitted, masks);
        let mut relation = of_task;
        for (other, is_running) in is_running.into_iter().enumerate() {
            let (preempts, is_preempted) =
                (handler.preempts[other], self.handlers[other].preempts[index]);
            let if_less_urgent = exprs.ite(is_preempted.may, admits, masks);
            let if_doubtful = exprs.ite(preempts.may, may_mask, if_less_urgent);
            let of_other = exprs.ite(preempts.certainly, of_task, if_doubtful);
            relation =
                exprs.ite(is_running, if other == index { runs } else { of_other }, relation);
        }
        relation
    }

    /// Emits the body of `__rtos_run_handler`, which runs the handler whose index is its argument
    /// and updates the thread's locks before and after.
    fn dispatch(&self, code: &mut Builder<'_>) {
        let func = code.module.graph.func(code.current);
        let number = code.module.read(code.module.funcs[func.index()].params[0]);
        for index in 0..self.handlers.len() {
            let is_chosen = code.module.exprs.equals(number, index as i128);
            code.when(is_chosen, |code| {
                assign(code, self.running, index as i128 + 1);
                self.processor.set_in_handlers.into_iter().for_each(|var| assign(code, var, 1));
                call(code, self.update, &[]);
                let is_enabled = code.module.are_zero(&self.handlers[index].switches);
                code.when(is_enabled, |code| self.run(code, index));
                let Processor { masks, set_in_handlers, cleared_by_return, .. } = &self.processor;
                set_in_handlers
                    .iter()
                    .chain(cleared_by_return)
                    .for_each(|&var| assign(code, var, 0));
                let are_clear = code.module.are_zero(masks);
                let is_masked = code.module.exprs.not(are_clear);
                code.when(is_masked, |code| {
                    code.refuse("a handler that leaves interrupts masked beside tasks")
                });
                assign(code, self.running, 0);
                call(code, self.update, &[]);
            });
        }
    }

    /// Emits one run of a handler whose thread holds its locks.
    fn run(&self, code: &mut Builder<'_>, index: usize) {
        let handler = &self.handlers[index];
        for &(var, what) in &handler.doubts {
            let is_doubtful = code.module.read(var);
            code.doubt_if(is_doubtful, what);
        }
        for (other, preempts) in handler.preempts.iter().enumerate().filter(|it| it.0 != index) {
            let arguments = [int(code.module, other), preempts.certainly];
            call(code, model(code.module, "__rtos_check_nesting"), &arguments);
        }
        match (self.processor.exception, handler.irq) {
            (Some(var), Some(irq)) => assign(code, var, irq.vector().into()),
            (Some(var), None) => {
                let (what, ty) =
                    ("the number of a handler".into(), code.module.vars[var.index()].ty);
                let (any, zero) = (
                    code.havoc(HavocOrigin::Unmodelled { what }, ty),
                    code.module.exprs.constant(ty, 0),
                );
                let exprs = &mut code.module.exprs;
                let is_zero = exprs.cmp(cfa::CmpOp::Eq, any, zero);
                let is_zero = exprs.cast(is_zero, ty);
                let value = exprs.binary(BinOp::BitOr, any, is_zero);
                code.emit(Op::Assign { var, value });
            }
            (None, _) => {}
        }
        let [number, yes, no] = [index, 1, 0].map(|it| int(code.module, it));
        let set_active = model(code.module, "__rtos_set_active");
        call(code, set_active, &[number, yes]);
        call(code, handler.func, &[]);
        call(code, set_active, &[number, no]);
    }

    /// Emits the check that a handler which calls the kernel is one that the kernel masks: a
    /// precondition fails if the current masks admit the running handler.
    fn check_caller(&self, code: &mut Builder<'_>) {
        for (index, Handler { is_admitted, .. }) in self.handlers.iter().enumerate() {
            let is_running = self.is_running(code.module, index);
            let may_fail = code.module.exprs.and(is_running, is_admitted.may);
            code.when(may_fail, |code| {
                let is_doubtful = code.module.exprs.not(is_admitted.certainly);
                let (what, passes) = (
                    "whether the kernel masks a handler that calls it; see --priority-bits",
                    code.fresh(),
                );
                code.when(is_doubtful, |code| {
                    let fails =
                        code.havoc(HavocOrigin::Unmodelled { what: what.into() }, IntTy::INT);
                    code.branch(fails, passes);
                });
                call(code, model(code.module, "__rtos_fail_precondition"), &[]);
                code.flow_to(passes);
            });
        }
    }
}

/// Makes the kernel functions that the model does not replace unsupported. With a body, such a
/// function would find the kernel's lists empty; without a body, it would pass for a function that
/// does not synchronise. `calls` has the callee's name and the node of each call.
pub(crate) fn refuse_kernel_code<'c>(
    module: &mut Module,
    kernel: &Kernel,
    calls: impl Iterator<Item = (&'c str, NodeId)>,
) {
    let describe = |name: &str| format!("'{name}' of {}, which has no model", kernel.name);
    let has_body =
        |name: &str| module.funcs.iter().any(|it| *it.name == *name && it.body.is_some());
    let undefined = calls.filter(|(name, _)| kernel.undefined.contains(*name) && !has_body(name));
    let refusal = |name| Op::Unsupported { construct: Construct::asynchronous(describe(name)) };
    let refusals = undefined.map(|(name, node)| (node, vec![refusal(name)])).collect();
    Builder::at_nodes(module, refusals);
    for func in (0..module.funcs.len()).map(FuncId::new) {
        let cfa::Function { name, body, span, .. } = &module.funcs[func.index()];
        if body.is_some() && kernel.units.contains(&span.file) {
            let what = describe(name);
            at_entry(module, func, |code| code.refuse(&what));
        }
    }
}

/// The loads and stores of the models that keep the locks of handlers.
fn accesses_of_locks(module: &Module) -> Vec<usize> {
    let roots = [
        "__rtos_update_locks",
        "__rtos_serve_interrupt",
        "__rtos_start_handler",
        "__rtos_after_switch",
    ]
    .map(|it| model(module, it));
    let functions = CallGraph::of_module(module).reachable_through(roots, |it| {
        module.is_model(it) && module.primitive(it) != Some(Primitive::Spawn)
    });
    let is_wanted = |&at: &usize| is_access(module, at) && functions.contains(&module.func_of(at));
    (0..module.graph.edges.len()).filter(is_wanted).collect()
}

fn is_access(module: &Module, at: usize) -> bool {
    matches!(module.graph.edges[at].op, Op::Load { .. } | Op::Store { .. })
}

/// The function `name` of the kernel's model, which must exist.
fn model(module: &Module, name: &str) -> FuncId {
    let mut funcs = (0..module.funcs.len()).map(FuncId::new);
    let found =
        funcs.find(|&func| module.is_kernel(func) && *module.funcs[func.index()].name == *name);
    found.expect("the model has it")
}

fn primitive(module: &Module, primitive: Primitive) -> FuncId {
    module.function_of(primitive).expect("all primitives are linked")
}

/// Inserts code at the start of a function.
fn at_entry(module: &mut Module, func: FuncId, build: impl FnOnce(&mut Builder<'_>)) {
    let cfa::Function { body, span, .. } = module.funcs[func.index()];
    let entry = body.expect("it is defined").entry;
    let edges = (0..).zip(&module.graph.edges).filter(|(_, edge)| edge.src == entry);
    let edges = Vec::from_iter(edges.map(|(at, _)| at));
    // The span is empty, so that no source text is attributed to the code.
    Builder::at_node(module, entry, &edges, cfa::Span { end: span.start, ..span }, build);
}

fn call(code: &mut Builder<'_>, callee: FuncId, arguments: &[ExprId]) {
    let ty = code.module.machine.int();
    let args = arguments.iter().map(|&it| code.module.exprs.cast(it, ty)).collect();
    code.emit(Op::Call { callee, args, result: None });
}

fn assign(code: &mut Builder<'_>, var: VarId, value: i128) {
    let value = code.module.exprs.constant(code.module.vars[var.index()].ty, value);
    code.emit(Op::Assign { var, value });
}

fn int(module: &mut Module, value: usize) -> ExprId {
    module.exprs.constant(module.machine.int(), value as i128)
}
