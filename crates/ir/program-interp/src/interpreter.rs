// SPDX-License-Identifier: Apache-2.0
//! The interpreter: its state, and the control flow of a run.

mod operations;
mod steering;

use cfa::{EdgeId, FuncId, IntTy, NodeId, Op, Program, Scope, Step, VarId};
use rustc_hash::FxHashMap;
use steps::Cost;

use crate::acceleration::Backoff;
use crate::contents::number_of;
use crate::evaluation::Value;
use crate::memory::Memory;
use crate::{End, InputRequest, Inputs, NanSign, NoInputs, Setup, Storage};

/// A unit of work: an edge, or an operator of an expression.
pub(crate) const WORK_COST: Cost = Cost::new(12);

/// The maximum call depth.
const MAX_CALLS: usize = 4_000_000;
/// The maximum number of variables that recursive calls have saved.
const MAX_SAVED: usize = 1 << 24;
/// Runs with less fuel are not accelerated, so that they pause at exact iterations.
const MIN_FUEL: u64 = 1 << 10;

/// One resumable run of a program. Every method must be given the program for which it was created.
pub struct Interpreter {
    pub(crate) storage: Storage,
    nans: Option<NanSign>,
    chooses_unmodelled: bool,
    /// For each location, whether it is one of [`Setup::targets`], and of [`Setup::pauses`].
    pub(crate) is_target: Vec<bool>,
    is_pause: Vec<bool>,
    /// For each variable, whether the program ever writes it.
    is_written: Vec<bool>,
    /// The locals of each function.
    pub(crate) locals: Vec<Locals>,
    max_bytes: usize,
    max_steps: usize,
    pub(crate) state: State,
    /// The state to which a reset returns.
    start: State,
    /// The units of work that have yet to be charged.
    pub(crate) work: usize,
}

#[derive(Clone, Default)]
pub(crate) struct Locals {
    pub(crate) variables: Vec<VarId>,
    pub(crate) objects: Vec<cfa::Object>,
}

#[derive(Clone)]
pub(crate) struct State {
    pub(crate) location: NodeId,
    /// The values of all variables. A local has that of the latest activation of its function.
    pub(crate) variables: Vec<Value>,
    /// The locals of the outer activations of recursive functions.
    pub(crate) saved: Vec<(VarId, Value)>,
    /// The active calls, the outermost first.
    pub(crate) calls: Vec<EdgeId>,
    /// How often each function is active.
    pub(crate) activations: Vec<u32>,
    pub(crate) memory: Memory,
    steps: Vec<Step>,
    pub(crate) step_count: u64,
    /// The number of consecutive edges without an operation or an alternative.
    skips: usize,
    /// The fuel that the run has consumed.
    jumps: u64,
    /// When to try to accelerate each loop, by its head.
    pub(crate) backoffs: FxHashMap<NodeId, Backoff>,
    end: Option<End>,
}

impl Interpreter {
    /// Creates an interpreter at the entry of `program`, which may use about `max_bytes` of memory.
    pub fn new(program: &Program, setup: &Setup<'_>, max_bytes: usize) -> Self {
        let mut is_written = vec![false; program.vars.len()];
        let mut locals = vec![Locals::default(); program.funcs.len()];
        let parameters = program.funcs.iter().flat_map(|function| function.params.iter().copied());
        for var in program.edges.iter().filter_map(|edge| edge.op.written()).chain(parameters) {
            let is_new = !std::mem::replace(&mut is_written[var.index()], true);
            if is_new && let Scope::Local(function) = program.var(var).scope {
                locals[function.index()].variables.push(var);
            }
        }
        let mut state = State {
            location: program.entry,
            variables: vec![Value::POISON; program.vars.len()],
            saved: Vec::new(),
            calls: Vec::new(),
            activations: vec![0; program.funcs.len()],
            memory: Memory::new(program),
            steps: Vec::new(),
            step_count: 0,
            skips: 0,
            jumps: 0,
            backoffs: FxHashMap::default(),
            end: None,
        };
        for object in program.objects.iter().filter(|object| object.size > 0) {
            match object.scope {
                Scope::Global => state.memory.declare(object),
                Scope::Local(function) => locals[function.index()].objects.push(object.clone()),
            }
        }
        state.activate(program.main, &locals);
        Self {
            storage: setup.storage,
            nans: setup.nans,
            chooses_unmodelled: setup.chooses_unmodelled,
            is_target: program.node_ids().map(|node| setup.targets.contains(&node)).collect(),
            is_pause: program.node_ids().map(|node| setup.pauses.contains(&node)).collect(),
            is_written,
            locals,
            max_bytes,
            max_steps: if setup.steps { usize::MAX } else { 0 },
            start: state.clone(),
            state,
            work: 4 * program.edges.len(),
        }
    }

    /// Restarts the program. The initialisation of static objects is executed only once.
    pub fn reset(&mut self, program: &Program) {
        self.state = self.start.clone();
        self.work += program.vars.len() / 4 + 4 * self.state.memory.objects.len();
        while !self.state.memory.is_sealed
            && self.state.end.is_none()
            && let [edge] = program.node(self.state.location).leaving[..]
            && let cfa::Edge { op, dst, .. } = program.edge(edge)
            && matches!(op, Op::Skip | Op::Assign { .. } | Op::Store { .. } | Op::Zero { .. })
            && !program.loops.is_head(*dst)
            && !self.is_pause[dst.index()]
        {
            self.state.end = self.advance(program, &mut NoInputs).err();
        }
        if self.state.step_count > self.start.step_count {
            self.start = self.state.clone();
        }
    }

    /// Records at most `max` steps; further ones are only counted.
    pub fn limit_steps(&mut self, max: usize) {
        self.max_steps = self.max_steps.min(max);
    }

    /// The first steps of the run. Requires [`Setup::steps`].
    pub fn steps(&self) -> &[Step] {
        &self.state.steps
    }

    /// The number of steps so far, whether recorded or not, saturating at `u64::MAX`.
    pub fn step_count(&self) -> u64 {
        self.state.step_count
    }

    /// The fuel that the run has consumed.
    pub fn jumps(&self) -> u64 {
        self.state.jumps
    }

    /// The value of a variable, that of the last activation if it is local; none if the program never
    /// writes it.
    pub fn variable(&self, var: VarId) -> Option<i128> {
        self.is_written[var.index()].then(|| self.state.variables[var.index()].number)
    }

    /// The location at which the run has paused or ended.
    pub fn location(&self) -> NodeId {
        self.state.location
    }

    /// The current location, if it is one of [`Setup::pauses`].
    pub fn pause(&self) -> Option<NodeId> {
        Some(self.location()).filter(|location| self.is_pause[location.index()])
    }

    /// The calls that are active, the outermost first.
    pub fn active_calls(&self) -> &[EdgeId] {
        &self.state.calls
    }

    /// Reads memory; `None` if the access is invalid or the bytes are uninitialised.
    pub fn peek(&self, address: u64, ty: IntTy) -> Option<i128> {
        let bytes = self.state.memory.read((None, address), size_of_type(ty)).ok()?;
        Some(ty.wrap(number_of(bytes)?.into()))
    }

    /// Whether an access to memory would read bytes of an object that were never written.
    pub fn is_unwritten(&self, address: u64, ty: IntTy) -> bool {
        let bytes = self.state.memory.read((None, address), size_of_type(ty));
        bytes.is_ok_and(|bytes| number_of(bytes).is_none())
    }

    /// Runs to the end, or returns `None` when it needs more than `fuel` back edges, calls and visits
    /// of [`Setup::pauses`]. Accelerated iterations consume no fuel.
    pub fn run(&mut self, program: &Program, inputs: &mut dyn Inputs, fuel: u64) -> Option<End> {
        if self.state.end.is_none() {
            self.state.end = self.consume(program, inputs, fuel).err();
            steps::charge(WORK_COST, std::mem::take(&mut self.work));
        }
        self.state.end.clone()
    }

    /// Like [`Interpreter::run`], but ends with [`End::Diverges`] if the state after the next unit of
    /// fuel recurs. That proves non-termination only for runs without inputs.
    pub fn run_watching(
        &mut self,
        program: &Program,
        inputs: &mut dyn Inputs,
        fuel: u64,
    ) -> Option<End> {
        self.run(program, inputs, 0);
        let State { location, variables, saved, calls, memory, .. } = &self.state;
        let point = (*location, memory.version, calls.clone());
        let values = (variables.clone(), saved.clone());
        let last = self.state.jumps.saturating_add(fuel);
        while self.state.jumps < last && self.run(program, inputs, 0).is_none() {
            let State { location, variables, saved, calls, memory, .. } = &self.state;
            if (*location, memory.version, calls) == (point.0, point.1, &point.2)
                && (variables, saved) == (&values.0, &values.1)
            {
                self.state.end = Some(End::Diverges);
            }
        }
        self.state.end.clone()
    }

    fn consume(
        &mut self,
        program: &Program,
        inputs: &mut dyn Inputs,
        fuel: u64,
    ) -> Result<(), End> {
        let last = self.state.jumps.saturating_add(fuel);
        while self.state.jumps <= last {
            let source = program.node(self.state.location);
            let step = self.advance(program, inputs)?;
            let location = self.state.location;
            let is_back_edge = match step {
                Step::Edge(_) => program.node(location).rpo <= source.rpo,
                Step::Enter(_) => false,
                Step::Leave(call) => {
                    program.node(location).rpo <= program.node(program.edge(call).src).rpo
                }
            };
            if is_back_edge && fuel >= MIN_FUEL && self.state.steps.len() >= self.max_steps {
                self.accelerate(program);
            }
            if is_back_edge || matches!(step, Step::Enter(_)) || self.is_pause[location.index()] {
                self.state.jumps += 1;
            }
        }
        Ok(())
    }

    /// Takes the next step, and returns it.
    #[inline]
    pub(crate) fn advance(
        &mut self,
        program: &Program,
        inputs: &mut dyn Inputs,
    ) -> Result<Step, End> {
        let (location, node) = (self.state.location, program.node(self.state.location));
        self.work += 1;
        if self.is_target[location.index()] {
            return Err(End::Target(location));
        }
        let id = match node.leaving[..] {
            [] => return self.leave(program, node.func),
            [only] => only,
            [yes, no] if let Op::Assume { cond, truth } = program.edge(yes).op => {
                if (self.number(program, yes, cond)? != 0) == truth { yes } else { no }
            }
            ref edges => {
                let step = self.state.step_count;
                let taken = edges.iter().find(|&&edge| inputs.takes(InputRequest { edge, step }));
                *taken.ok_or(End::Unsupported(edges[0]))?
            }
        };
        let edge = program.edge(id);
        let is_idle = matches!(edge.op, Op::Skip) && node.leaving.len() == 1;
        self.state.skips = if is_idle { self.state.skips + 1 } else { 0 };
        if self.state.skips > program.edges.len() {
            return Err(End::Diverges);
        }
        if let Op::Call { callee, args, .. } = &edge.op {
            return self.enter(program, id, *callee, args);
        }
        let request = InputRequest { edge: id, step: self.state.step_count };
        self.record(Step::Edge(id));
        if !matches!(edge.op, Op::Skip | Op::Assume { .. }) {
            self.execute(program, request, inputs)?;
        }
        self.state.location = edge.dst;
        if !self.state.memory.is_sealed {
            let main = program.func(program.main).body;
            self.state.memory.is_sealed = main.is_some_and(|body| body.entry == edge.dst);
        }
        Ok(Step::Edge(id))
    }

    fn record(&mut self, step: Step) -> Step {
        self.state.step_count = self.state.step_count.saturating_add(1);
        if self.state.steps.len() < self.max_steps {
            self.state.steps.push(step);
        }
        step
    }

    fn enter(
        &mut self,
        program: &Program,
        call: EdgeId,
        callee: FuncId,
        arguments: &[cfa::ExprId],
    ) -> Result<Step, End> {
        let numbers = arguments.iter().map(|&argument| self.number(program, call, argument));
        let numbers: Vec<i128> = numbers.collect::<Result<_, _>>()?;
        let (state, locals) = (&mut self.state, &self.locals[callee.index()]);
        if state.activations[callee.index()] > 0 {
            if !locals.objects.is_empty() {
                // A second activation would share the objects of the first.
                return Err(End::Unsupported(call));
            }
            let values = locals.variables.iter().map(|&var| (var, state.variables[var.index()]));
            state.saved.extend(values);
        }
        if state.calls.len() >= MAX_CALLS || state.saved.len() > MAX_SAVED {
            return Err(End::Exhausted(call, "stack"));
        }
        self.work += 2 + locals.variables.len() / 4 + 16 * locals.objects.len();
        state.activate(callee, &self.locals);
        for (parameter, number) in program.func(callee).params.iter().zip(numbers) {
            state.variables[parameter.index()] = Value::known(number);
        }
        state.calls.push(call);
        state.location = program.func(callee).body.expect("called functions have bodies").entry;
        Ok(self.record(Step::Enter(call)))
    }

    /// Continues at a location of `function` that no edge leaves.
    fn leave(&mut self, program: &Program, function: FuncId) -> Result<Step, End> {
        let (state, locals) = (&mut self.state, &self.locals[function.index()]);
        if program.func(function).body.is_none_or(|body| body.exit != state.location) {
            return Err(End::Halted(state.location));
        }
        let call = state.calls.pop().ok_or(End::Returned)?;
        let returned = program.func(function).ret.map(|ret| (ret, state.variables[ret.index()]));
        for object in &locals.objects {
            state.memory.remove(object.addr);
        }
        state.activations[function.index()] -= 1;
        if state.activations[function.index()] > 0 {
            for (var, value) in state.saved.drain(state.saved.len() - locals.variables.len()..) {
                state.variables[var.index()] = value;
            }
        }
        state.location = program.edge(call).dst;
        if let (Some(result), Some((ret, value))) = (program.edge(call).op.written(), returned) {
            if value.poison != 0 && program.var(result).scope == Scope::Global {
                return Err(End::NeedsValue(call, Some(ret)));
            }
            state.variables[result.index()] = value;
        }
        Ok(self.record(Step::Leave(call)))
    }
}

impl State {
    /// Starts the lifetimes of the locals of `function`, which are uninitialised.
    fn activate(&mut self, function: FuncId, locals: &[Locals]) {
        self.activations[function.index()] += 1;
        for var in &locals[function.index()].variables {
            self.variables[var.index()] = Value::POISON;
        }
        for object in &locals[function.index()].objects {
            self.memory.declare(object);
        }
    }
}

/// The size of a type in bytes.
pub(crate) fn size_of_type(ty: IntTy) -> u64 {
    ty.bits.div_ceil(8).into()
}
