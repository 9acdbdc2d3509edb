// SPDX-License-Identifier: Apache-2.0
//! Executions of a module with threads, under a schedule that the caller chooses.
//!
//! A [`Runner`] lets one thread of a [`World`] run until something must be decided:
//!
//! ```text
//! loop {
//!     match runner.advance(&mut world) {
//!         Pause::Switch => runner.resume(&mut world, /* one of world.enabled() */),
//!         Pause::Question(question) => world.answer(question, /* some of its values */),
//!         ...
//!     }
//! }
//! ```
//!
//! Threads are switched at the [primitives](cfa::threads::Primitive), which misses nothing before the first
//! data race. Races are found with vector clocks (`races`). The accesses that have raced can be
//! [made](Runner::adopt_switch_points) further *switch points*; once none is left to add, the schedules cover
//! all sequentially consistent executions (Musuvathi and Qadeer, *Iterative Context Bounding for Systematic
//! Testing of Multithreaded Programs*, 2007, section 3.1).
//!
//! Weaker memory orders may permit further executions. `robustness` tells whether they do.
//!
//! A thread that ends the process, or fails a fatal check, only stops: the others might have run first.

mod fingerprint;
mod history;
mod leaks;
mod locksets;
mod primitives;
mod priorities;
mod races;
mod robustness;
mod script;
mod targets;
mod world;

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use cfa::threads::{AccessKind, SharedAccess};
use cfa::{
    Adjacency, AllocKind, Check, Construct, Fault, HavocOrigin, Module, NodeId, ObjectOp, Op,
    Operands, Program, Scope, Span, VarId,
};
use cpa_core::interleaving::{Action, TextGate, ThreadId};
use rustc_hash::FxHashSet;

pub use self::fingerprint::Fingerprint;
use self::locksets::Locksets;
use self::primitives::FIRST_NUMBER;
use self::races::{Access, Channel, Site};
pub use self::script::{Position, Script, ScriptedTurn};
use self::targets::Targets;
pub use self::world::World;
use self::world::{Status, Thread};
use crate::machine::{Machine, Stop};
use crate::objects::{Kind, Object, Value};
use crate::open_inputs::{OpenInputs, Source};
pub use crate::open_inputs::{Question, Values};
use crate::stack::Frame;

/// The steps after which a thread that does not synchronise lets the others run.
const QUANTUM: u32 = 10_000;
/// The steps after which an RTOS task that does not synchronise lets the others run. A task is more
/// likely than a thread to spin for ever.
const QUANTUM_OF_TASK: u32 = 500;

/// The contents of uninitialised memory are open inputs, so none are listed.
static NO_CONTENTS: BTreeMap<u64, u8> = BTreeMap::new();

/// Why [`Runner::advance`] has returned.
#[derive(Clone, Debug)]
pub enum Pause {
    /// Any enabled thread may go on. If there is none, the execution has ended.
    Switch,
    /// The values of an input must be narrowed.
    Question(Question),
    /// The execution has violated the checks with these targets. It may be advanced further.
    Reached(Vec<NodeId>),
    /// The execution has ended within an atomic section.
    Ended,
    /// The execution cannot be followed, since its objects are too large.
    TooLarge,
    /// The current thread cannot be followed, and has been stopped. The execution may be advanced further.
    Obstacle(Obstacle),
}

/// The fact that a search has tried all schedules and inputs, so that no other finds a further
/// violation with a [`Runner`].
pub struct AllSchedulesTried;

/// A construct that the interpreter for threads cannot execute, with its location.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Obstacle {
    /// The construct that the execution cannot pass.
    pub construct: Construct,
    /// Where the construct is in the user's code.
    pub span: Span,
}

/// An interpreter for programs with threads. It advances one thread of a `World` at a time, detects
/// races and deadlocks, and leaves the choice of schedule and inputs to its caller.
pub struct Runner<'p> {
    program: &'p Program,
    module: &'p Module,
    /// The interpreter. The objects, the inputs and the stack of a world are in the interpreter
    /// only while that world advances.
    machine: Machine<'p>,
    leaving: Adjacency,
    targets: Targets,
    /// The live locals of each node.
    live: Vec<Vec<VarId>>,
    /// The world at the start of the program.
    initial: World<'p>,
    /// The thread-local objects as each thread gets them, once the program has initialised them.
    thread_locals: Option<Vec<(cfa::ObjectId, Rc<Object>)>>,
    /// Whether any execution has been at each node.
    is_visited: Vec<bool>,
    switch_points: FxHashSet<NodeId>,
    /// The nodes at which accesses have conflicted, and which are no switch points yet.
    conflicts: FxHashSet<NodeId>,
    locksets: Locksets,
    /// Whether any execution has performed an atomic operation that is not sequentially consistent.
    has_weak_orders: bool,
    /// Whether executions are tested for robustness, which starts once there are weak orders.
    tests_robustness: bool,
    /// The first atomic operation that may behave as in no interleaving.
    reordered: Option<Span>,
    /// Whether any execution may have lost an object.
    may_leak: bool,
    steps: u64,
}

impl<'p> Runner<'p> {
    /// Creates a runner for the module of `program`. Initially threads switch only at primitives.
    /// The runner reports every guard that fails, and also arrival at any other of the `targets`.
    pub fn new(program: &'p Program, targets: &BTreeSet<NodeId>) -> Self {
        let module = &program.checked.module;
        let mut machine = Machine::new(program, &module.graph, &[], &NO_CONTENTS);
        machine.chooses_addresses = true;
        let main = Thread::new(std::mem::take(&mut machine.stack), module.start, None);
        Self {
            program,
            module,
            initial: World::new(machine.objects.clone(), machine.placed_end, main),
            machine,
            leaving: module.graph.leaving(),
            targets: Targets::new(program, targets),
            live: cfa::liveness::live_locals(module, cpa_core::domain::operands),
            thread_locals: None,
            is_visited: vec![false; module.graph.len()],
            switch_points: FxHashSet::default(),
            conflicts: FxHashSet::default(),
            locksets: Locksets::default(),
            has_weak_orders: false,
            tests_robustness: false,
            reordered: None,
            may_leak: false,
            steps: 0,
        }
    }

    /// The world at the start of the program, in which the first thread is ready to advance.
    pub fn start(&self) -> World<'p> {
        self.initial.clone()
    }

    /// Turns the accesses that have conflicted so far into switch points. Returns `true` if there
    /// are new switch points or the lockset information has changed; earlier worlds, schedules and
    /// fingerprints are then invalid.
    pub fn adopt_switch_points(&mut self) -> bool {
        let known = self.switch_points.len();
        self.switch_points.extend(self.conflicts.drain());
        std::mem::take(&mut self.locksets.has_changed) || self.switch_points.len() > known
    }

    /// Starts to test for [reorderings](Self::reordering) if an execution has had a weak memory
    /// order. Returns `true` if it starts now; earlier worlds, schedules and fingerprints are then invalid.
    pub fn adopt_weak_orders(&mut self) -> bool {
        let starts = self.ignores_weak_orders() && !self.program.options.ignores_memory_orders();
        self.tests_robustness |= starts;
        starts
    }

    /// Whether any execution has performed an atomic operation that is not sequentially consistent,
    /// without a test of whether that matters.
    pub fn ignores_weak_orders(&self) -> bool {
        self.has_weak_orders && !self.tests_robustness
    }

    /// The first atomic operation found whose memory order permits an execution that is no interleaving.
    pub fn reordering(&self) -> Option<Obstacle> {
        let construct = "an atomic operation that weak memory orders may take out of order; \
                         memory_order_seq_cst prevents that";
        Some(Obstacle { construct: construct.into(), span: self.reordered? })
    }

    /// The steps of all executions so far.
    pub fn steps(&self) -> u64 {
        self.steps
    }

    /// Whether any access has raced, whether or not that is checked.
    pub fn has_races(&self) -> bool {
        !self.switch_points.is_empty()
    }

    /// Whether the runner detects every execution that reaches `target`, so that a complete
    /// exploration can prove the target unreachable.
    pub fn decides(&self, target: NodeId) -> bool {
        self.targets.decides(target) && !(self.may_leak && self.targets.is_of_leak(target))
    }

    /// The locations of the program that any execution has been at. They include the tests of the
    /// guards on the edges that leave these locations.
    pub fn visited(&self) -> BTreeSet<NodeId> {
        let ir = &*self.program.derivation;
        let nodes =
            ir.nodes.iter().zip(&self.is_visited).filter_map(|(node, &it)| node.filter(|_| it));
        let is_tried = |edge: usize| {
            self.module.graph.edges.get(edge).is_some_and(|edge| self.is_visited[edge.src.index()])
        };
        let guards = ir.guards.iter().filter(|(guard, edge)| {
            is_tried(*edge)
                && !self.module.is_model(self.module.func_of(*edge))
                && guard.node.is_some()
        });
        nodes.chain(guards.filter_map(|(guard, _)| guard.node)).collect()
    }

    /// Runs the current thread of `world` until a thread switch, a question about an input, a
    /// violation or an obstacle, and returns the reason for pausing.
    pub fn advance(&mut self, world: &mut World<'p>) -> Pause {
        let stale = world.ids().filter(|&id| world.may_reuse_identifier(id));
        self.machine.stale_identifiers = stale.map(|id| FIRST_NUMBER + i128::from(id.0)).collect();
        self.exchange(world);
        let pause = loop {
            if world.thread().status != Status::Running {
                break Pause::Switch;
            }
            if let Some(pause) = self.step(world) {
                break pause;
            }
        };
        self.exchange(world);
        pause
    }

    /// Moves the parts of a world that its current thread changes into the machine, or back.
    fn exchange(&mut self, world: &mut World<'p>) {
        let machine = &mut self.machine;
        std::mem::swap(&mut machine.objects, &mut world.objects);
        std::mem::swap(machine.open_inputs.get_or_insert_default(), &mut world.inputs);
        std::mem::swap(&mut machine.placed_end, &mut world.placed_end);
        std::mem::swap(&mut machine.stack, &mut world.thread_mut().stack);
        machine.relocates_locals = world.current != ThreadId::MAIN;
    }

    /// Lets the current thread take one edge or return from a function. Returns the reason to
    /// pause, if the step gives one.
    fn step(&mut self, world: &mut World<'p>) -> Option<Pause> {
        let thread = world.thread_mut();
        let node = thread.node;
        self.is_visited[node.index()] = true;
        if !std::mem::replace(&mut thread.has_arrived, true)
            && let Some((target, span)) = self.targets.at(node)
        {
            world.record_failure(span, Vec::new(), None);
            return Some(Pause::Reached(vec![target]));
        }
        let thread = world.thread_mut();
        let input = self.leaving.of(node.index()).first().map(|&at| at as usize).filter(|&at| {
            let op = &self.module.graph.edges[at].op;
            matches!(op, Op::Havoc { origin: HavocOrigin::Nondet { .. }, .. })
                && !self.module.is_model(self.module.func_of(at))
        });
        // A kernel's model relies on running from one primitive to the next.
        let is_task = self.module.has_kernel && !self.module.is_model(self.module.graph.func(node));
        let quantum = if is_task { QUANTUM_OF_TASK } else { QUANTUM };
        let is_due = thread.steps >= quantum
            || input.is_some_and(|at| thread.inputs.contains(&at))
            || thread.steps > 0 && self.switch_points.contains(&node);
        if is_due && thread.atomic.is_none() {
            thread.is_busy |= thread.steps >= quantum;
            thread.steps = 0;
            thread.status = Status::Ready { is_independent: false };
            return None;
        }
        thread.inputs.extend(input);
        if input.is_some() {
            world.leave_gate();
        }
        self.machine.steps += 1;
        self.steps += 1;
        let (at, result) = match self.machine.next_edge(&self.leaving, node) {
            Ok(Some(at)) => (Some(at), self.take(world, at)),
            Ok(None) => {
                let call = self.machine.stack.frames.last().and_then(|frame| frame.call);
                let Some(next) = self.machine.leave(node) else { return self.halt(world) };
                if self.gated_function(world, call).is_some_and(|name| name != "pthread_create") {
                    world.pass_gate(true);
                }
                (None, Ok((next, Vec::new())))
            }
            Err(stop) => (self.leaving.of(node.index()).first().map(|&at| at as usize), Err(stop)),
        };
        match result {
            Ok((next, reached)) => {
                self.note_expired_objects(world, node);
                world.thread_mut().move_to(next);
                (!reached.is_empty()).then_some(Pause::Reached(reached))
            }
            Err(stop) => self.stop(world, at.expect("a return does not fail"), stop),
        }
    }

    /// Executes an edge. Returns the next node, and the targets of the races that it completes.
    fn take(&mut self, world: &mut World<'p>, at: usize) -> Result<(NodeId, Vec<NodeId>), Stop> {
        let edge = &self.module.graph.edges[at];
        if self.thread_locals.is_none() && self.is_entry(edge.src) {
            self.keep_thread_locals();
        }
        if let Some(var) = edge.op.written()
            && self.module.vars[var.index()].scope == Scope::Global
            && !self.module.is_per_thread(var)
            && world.threads.len() > 1
        {
            return Err(Stop::Unmodelled(match self.module.vars[var.index()].role {
                cfa::Role::StoredBounds => {
                    "a pointer into a member array that is stored while threads run"
                }
                _ => "a change of the C library's state while threads run",
            }));
        }
        match (&edge.op, edge.op.as_object()) {
            (Op::Unsupported { construct: Construct::Spawn }, _) => Ok((edge.dst, Vec::new())),
            // Its size would need each value of `argc`.
            (Op::Alloc { var, kind: AllocKind::Arguments, .. }, _)
                if !self.live[edge.dst.index()].contains(var) =>
            {
                Ok((edge.dst, Vec::new()))
            }
            (&Op::Call { callee, ref args, result }, _)
                if let Some(primitive) = self.module.primitive(callee) =>
            {
                let args = self.machine.arguments(args)?;
                Ok((edge.dst, self.perform(world, at, primitive, &args, result)?))
            }
            (
                _,
                Some(&ObjectOp::Check(Check::Guard { operands: Operands::Shared(access), .. })),
            ) => Ok((edge.dst, self.access(world, at, access)?)),
            (_, Some(&ObjectOp::Check(Check::NoLeaks(roots)))) => {
                self.check_leaks(world, at, roots).map(|()| (edge.dst, Vec::new()))
            }
            _ => {
                if let Op::Call { callee, .. } = edge.op
                    && world.current != ThreadId::MAIN
                    && !self.module.is_model(callee)
                    && self.is_outside_user_code()
                {
                    let span = self.module.funcs[callee.index()].span;
                    world.record(
                        span,
                        Action::Starts(callee, world.kind(&self.machine.objects)),
                        None,
                    );
                }
                Ok((self.machine.execute(at)?, Vec::new()))
            }
        }
    }

    /// The values of the locals of a `frame` that are live at `node`.
    fn live_values(&self, node: NodeId, frame: &Frame) -> impl Iterator<Item = Value> {
        let value = |&var: &VarId| frame.locals.get(self.machine.slots.position(var)).copied();
        self.live[node.index()].iter().map(move |var| value(var).unwrap_or_default())
    }

    /// Whether the current thread has only models on its stack, as at its start.
    fn is_outside_user_code(&self) -> bool {
        self.machine.stack.frames.iter().all(|frame| self.module.is_model(frame.func))
    }

    fn is_entry(&self, node: NodeId) -> bool {
        self.module.funcs[self.module.main.index()].body.is_some_and(|body| body.entry == node)
    }

    fn keep_thread_locals(&mut self) {
        let all = self.module.thread_local_objects();
        let initial = |id: cfa::ObjectId| (id, Rc::clone(&self.machine.objects.all[id.index()]));
        self.thread_locals = Some(all.into_iter().map(initial).collect());
    }

    /// Marks the current thread as about to end the process. Other threads may still run first,
    /// except within an atomic section, where the result is `Pause::Ended`.
    fn halt(&mut self, world: &mut World<'p>) -> Option<Pause> {
        let thread = world.thread_mut();
        thread.status = Status::Halted;
        (thread.sections > 0).then_some(Pause::Ended)
    }

    /// Handles the reason `stop` for which the edge `at` could not be executed. Returns the
    /// question, violation or obstacle to report, if any.
    fn stop(&mut self, world: &mut World<'p>, at: usize, stop: Stop) -> Option<Pause> {
        let edge = &self.module.graph.edges[at];
        let construct = match (stop, &edge.op) {
            (Stop::Undecided(question), _) => return Some(Pause::Question(question)),
            (Stop::Fault(Fault::UnknownPointer), _) => "a pointer whose object is unknown".into(),
            (Stop::Fault(fault), _) => return self.fail(world, at, fault),
            (Stop::Undefined, Op::Unsupported { construct }) => construct.clone(),
            // The checks that would have ended the execution before this are not selected.
            (Stop::Undefined, _) => "undefined behaviour that is not checked".into(),
            (Stop::TooLong, _) => return Some(Pause::TooLarge),
            (Stop::Unmodelled(what), _) => what.into(),
        };
        Some(self.obstacle(world, at, construct))
    }

    fn obstacle(&mut self, world: &mut World<'p>, at: usize, construct: Construct) -> Pause {
        world.thread_mut().status = Status::Halted;
        Pause::Obstacle(Obstacle { construct, span: self.span_of(self.site(world, at)) })
    }

    /// Handles a `fault` on the edge `at`: records the failure and reports the target of the
    /// matching guard, if there is one. The thread continues only if the fault is not fatal.
    fn fail(&mut self, world: &mut World<'p>, at: usize, fault: Fault) -> Option<Pause> {
        let (edge, site) = (&self.module.graph.edges[at], self.site(world, at));
        let guard = self.targets.guard(self.module, site, fault);
        let goes_on = match edge.op.as_object() {
            Some(&ObjectOp::Check(Check::Guard { is_fatal, .. })) => !is_fatal,
            Some(ObjectOp::Check(Check::InBounds(_) | Check::NoWrap(_) | Check::NoLeaks(_))) => {
                guard.is_none_or(|guard| !guard.is_fatal)
            }
            _ => false,
        };
        let Some(guard) = guard else {
            if goes_on {
                world.thread_mut().move_to(edge.dst);
                return None;
            }
            if self.program.options.faults.contains(&fault) {
                let what = format!("{} that no check stands for", fault.description());
                return Some(self.obstacle(world, at, what.into()));
            }
            return self.halt(world);
        };
        if world.history.is_some() {
            let (operands, object) = self.explain(&edge.op);
            world.record_failure(guard.span, operands, object);
        }
        if goes_on {
            world.thread_mut().move_to(edge.dst);
        } else {
            self.halt(world);
        }
        Some(Pause::Reached(Vec::from_iter(guard.target)))
    }

    /// The details with which to report the failed operation `op`: the values of its operands if it
    /// is a guard, and otherwise the object that it accesses, if any.
    fn explain(&mut self, op: &Op) -> (Vec<i128>, Option<usize>) {
        let machine = &mut self.machine;
        if let Some(&ObjectOp::Check(Check::Guard { mut operands, .. })) = op.as_object() {
            let values = operands.exprs_mut().into_iter().map(|id| machine.number(*id).ok());
            return (values.collect::<Option<_>>().unwrap_or_default(), None);
        }
        let object = op.operands().first().and_then(|&pointer| machine.locate(pointer).ok()?);
        (Vec::new(), object.map(|(object, _)| object))
    }

    /// The call in the user's code that has led into the current function, if that is a model.
    fn user_call(&self, world: &World<'p>) -> Option<usize> {
        let frames = self.machine.stack.frames.iter().rev();
        let outermost = frames.take_while(|frame| self.module.is_model(frame.func)).last()?;
        outermost.call.or(world.thread().creation)
    }

    /// Pairs `edge` with the call in the user's code through which the current thread has entered a
    /// library model, if it is in one.
    fn site(&self, world: &World<'p>, edge: usize) -> Site {
        Site { edge, call: self.user_call(world) }
    }

    /// The span of the operation in the user's code that `site` stands for.
    fn span_of(&self, site: Site) -> Span {
        let edge = &self.module.graph.edges[site.call.unwrap_or(site.edge)];
        match edge.op.as_object() {
            Some(&ObjectOp::Check(Check::Guard { span, .. })) => span,
            _ => edge.span,
        }
    }

    /// Passes the shared access of the data-race guard on the edge `at` to race detection. Returns
    /// the targets of the race checks that this access and an earlier one violate.
    fn access(
        &mut self,
        world: &mut World<'p>,
        at: usize,
        SharedAccess { address, bytes, kind }: SharedAccess,
    ) -> Result<Vec<NodeId>, Stop> {
        let node = self.module.graph.edges[at].src;
        if world.history.is_some()
            && self.switch_points.contains(&node)
            && let site @ Site { call: None, .. } = self.site(world, at)
        {
            world.add_text_gate(TextGate::BeforeAccess(self.span_of(site), kind));
        }
        if world.threads.len() == 1 && world.thread().atomic.is_none() {
            return Ok(Vec::new());
        }
        let Some((object, offset)) = self.machine.locate(address)? else { return Ok(Vec::new()) };
        let size = i128::from(self.machine.objects.all[object].size);
        let bytes = match kind {
            AccessKind::Deallocation => 0..size.max(1),
            _ => offset..offset + self.machine.number(bytes)?,
        };
        if bytes.is_empty() {
            return Ok(Vec::new());
        }
        let site = self.site(world, at);
        let first = (i128::from(self.machine.objects.all[object].address) + offset) as u64;
        if self.tests_robustness && world.may_be_reordered(first, kind) {
            self.reordered = self.reordered.or(Some(self.span_of(site)));
        }
        let is_atomic = world.begin_access(first, kind);
        if !is_atomic {
            world.record(self.span_of(site), Action::Accesses(kind), Some(object));
        }
        let access = Access { bytes, kind, is_atomic, site: Some(site), node: Some(node) };
        let reached = self.compare(world, object, access);
        world.end_access(first, kind);
        Ok(reached)
    }

    /// Records the objects whose lifetimes have ended. The end of a lifetime conflicts with the
    /// accesses of other threads, although it is no race.
    fn note_expired_objects(&mut self, world: &mut World<'p>, node: NodeId) {
        while let Some(object) = self.machine.expired.pop() {
            let found = &self.machine.objects.all[object];
            world.detector.forget_channels(found.address..found.address + found.size);
            if world.threads.len() > 1 && (found.kind != Kind::Declared || world.thread().is_over())
            {
                let (bytes, kind) = (0..found.size.max(1).into(), AccessKind::Deallocation);
                let access = Access { bytes, kind, is_atomic: false, site: None, node: Some(node) };
                self.compare(world, object, access);
            }
        }
    }

    /// Records an `access` to `object` for the lockset and happens-before analyses, and compares it
    /// with earlier accesses. Returns the targets of the violated race checks.
    fn compare(&mut self, world: &mut World<'p>, object: usize, access: Access) -> Vec<NodeId> {
        let (own_event, mut reached) = (world.last_event(), Vec::new());
        let found = &self.machine.objects.all[object];
        if !world.is_alone() {
            let thread = world.thread();
            let excluding =
                thread.held.iter().filter(|it| !it.is_shared || access.kind == AccessKind::Read);
            let sections = (thread.sections > 0).then_some(Channel::Sections);
            let locks = excluding.map(|it| Channel::Object(it.address)).chain(sections).collect();
            self.locksets.note(found.address, &access, world.current, locks);
        }
        let is_librarys = found.is_librarys || found.kind == Kind::Stream;
        for (other, event) in world.detector.access(world.current, object, &access, own_event) {
            // The library has locks for its own state, so its functions stay indivisible.
            let is_internal =
                is_librarys && [&access, &other].iter().all(|it| self.is_in_safe_model(it));
            for side in [&access, &other] {
                let call = side.site.and_then(|site| site.call).filter(|_| is_internal);
                let node = call.map(|call| self.module.graph.edges[call].src).or(side.node);
                let node =
                    node.filter(|node| !side.is_atomic && !self.switch_points.contains(node));
                self.conflicts.extend(node);
            }
            let is_expiry = |it: &Access| it.site.is_none() && it.kind == AccessKind::Deallocation;
            if is_internal || is_expiry(&access) || is_expiry(&other) {
                continue;
            }
            for (side, events) in [(&access, [own_event, event]), (&other, [event, own_event])] {
                let guard =
                    side.site.and_then(|it| self.targets.guard(self.module, it, Fault::DataRace));
                if let Some(target) = guard.and_then(|guard| guard.target) {
                    world.record_race(target, events);
                    reached.push(target);
                }
            }
        }
        reached
    }

    /// Whether an access is one of a function of the library that is thread-safe.
    fn is_in_safe_model(&self, access: &Access) -> bool {
        let call = access.site.and_then(|site| site.call);
        call.is_some_and(|call| match self.module.graph.edges[call].op {
            Op::Call { callee, .. } => {
                let name = &self.module.funcs[callee.index()].name;
                !self.module.has_behaviour(name, cfa::Behaviour::ThreadUnsafe)
            }
            _ => true,
        })
    }

    /// Finds the threads of `world` that are blocked for ever, and returns the targets of the
    /// deadlock checks at which they wait.
    pub fn deadlock(&self, world: &mut World<'p>) -> Vec<NodeId> {
        let mut reached = Vec::new();
        for (thread, site) in world.deadlocked() {
            world.record_blocked(thread, self.span_of(site));
            let guard = self.targets.guard(self.module, site, Fault::Deadlock);
            reached.extend(guard.and_then(|guard| guard.target));
        }
        reached
    }

    /// Why the execution of `world` cannot count as a violation: it depends on a value that no
    /// counterexample may choose, or has ignored task priorities. `None` if it can count.
    pub fn doubt(&self, world: &World<'p>) -> Option<Obstacle> {
        if world.has_ignored_priorities && world.inputs.doubt.is_none() {
            let construct =
                "which schedules the priorities of tasks and their delays exclude".into();
            return Some(Obstacle {
                construct,
                span: self.module.funcs[self.module.main.index()].span,
            });
        }
        let edge = &self.module.graph.edges[world.inputs.doubt?];
        let what = match &edge.op {
            Op::Havoc { origin, .. } if Source::of(origin) == Source::Environment => {
                "arithmetic on an input that has too many values to try"
            }
            Op::Havoc { origin, .. } => origin.unmodelled().unwrap_or("the timing of a handler"),
            _ => "a value that is read or computed here",
        };
        Some(Obstacle { construct: what.into(), span: edge.span })
    }

    /// An initial world for a replay, which records what its threads do. Each of `inputs` is fixed
    /// to one of its remaining values.
    fn start_replay(&self, inputs: &OpenInputs) -> World<'p> {
        let values = Vec::from_iter(inputs.values().map(|(_, value)| value));
        World { inputs: OpenInputs::fixed(&values), history: Some(Box::default()), ..self.start() }
    }
}
