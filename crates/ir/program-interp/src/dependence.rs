// SPDX-License-Identifier: Apache-2.0
//! Whether a run depends on its unmodelled values, by dynamic taint analysis (Newsome and Song, 2005).
//!
//! In `t = clock(); log->time = t; a[9] = 0;` the result of `clock` is only copied, so the run gets
//! to the store whatever it is. A value matters once it reaches a branch, an address, a size, or an
//! operand for which an operation may be undefined.
//!
//! A branch need not matter either, as in `if (isatty(1)) colour = 1; a[9] = 0;`. So if tainted values
//! reach nothing but branches, the run is repeated for each combination of their outcomes, feasible
//! or not. If all these runs end at the target, so does the one with the real values.

use std::collections::{BTreeMap, VecDeque};

use cfa::{
    AllocKind, BinOp, EdgeId, ExprId, ExprKind, Fault, HavocOrigin, IntTy, NodeId, Op, Operands,
    Program, Step,
};
use cpa_core::Counterexample;
use module_interp::RunInputs;
use rustc_hash::FxHashMap;

use crate::evaluation::Evaluation;
use crate::interpreter::{WORK_COST, size_of_type};
use crate::memory::Location;
use crate::{End, InputRequest, Inputs, Interpreter};

/// The most steps that all repetitions of a run may execute together. `MAX_PATHS` limits the
/// number of repetitions.
const MAX_STEPS: u64 = 1 << 22;
const MAX_PATHS: usize = 1 << 8;
/// A repetition of a run may be this many times as long as the run, plus `EXTRA_LENGTH`. The limit
/// is needed because firmware that misses the target never ends.
const LENGTH_FACTOR: u64 = 4;
const EXTRA_LENGTH: u64 = 1 << 15;

/// An unmodelled value on which a run depends.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Need {
    /// The edge that chooses the value. Its origin is [`HavocOrigin::Unmodelled`].
    pub edge: EdgeId,
    /// The `edge` that chooses the value or, if it lies in a model of the library, the user's call
    /// that leads there.
    pub site: EdgeId,
    /// The value in this run.
    pub value: i128,
}

/// An execution that reaches a target if unmodelled values, such as the result of `getpid`, are as it
/// needs them. The real ones may differ, so it is no counterexample. An engine that finds one
/// [publishes](cpa_core::Facts::publish) it, and goes on.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct PossibleViolation {
    /// The execution, whose inputs include the unmodelled values.
    pub run: Counterexample,
    /// The unmodelled values on which the execution depends, in the order of the execution. There
    /// is at least one.
    pub needs: Vec<Need>,
}

/// How a run depends on unmodelled values.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Dependence {
    /// The run ends in the same way for all unmodelled values.
    Independent,
    /// The run may end differently unless the listed unmodelled values are as in this run. The list
    /// is not empty.
    Needs(Vec<Need>),
    /// The run is too long to tell, misses its target, or depends on something else, such as
    /// padding.
    Unknown,
}

impl Interpreter {
    /// Repeats the run with these inputs, and returns how it depends on unmodelled values. Without a
    /// `target` the run may end anywhere, and every
    /// tainted branch counts. Requires [`crate::Setup::chooses_unmodelled`].
    pub fn dependence(
        &mut self,
        program: &Program,
        inputs: &RunInputs,
        target: Option<NodeId>,
    ) -> Dependence {
        let mut explorer = Explorer { machine: self, program, inputs, target, steps: 0 };
        match explorer.follow(&[], MAX_STEPS) {
            None => Dependence::Unknown,
            Some(path) if explorer.all_paths_arrive(&path) => Dependence::Independent,
            Some(path) if path.needs.is_empty() => Dependence::Unknown,
            Some(path) => Dependence::Needs(path.needs),
        }
    }
}

/// How unmodelled values, tracked as taint, have influenced the branches and operations of one run.
struct Path {
    needs: Vec<Need>,
    /// The number of tainted branches.
    branches: usize,
    /// Whether a tainted value has mattered elsewhere than in a branch.
    has_tainted_operand: bool,
}

/// Repeats a run with other outcomes of its tainted branches.
struct Explorer<'a> {
    machine: &'a mut Interpreter,
    program: &'a Program,
    inputs: &'a RunInputs,
    target: Option<NodeId>,
    /// The number of steps that all repetitions of the run have executed so far.
    steps: u64,
}

impl Explorer<'_> {
    /// Repeats the run `first` with every combination of outcomes of the branches that depend on
    /// unmodelled values, and returns whether all reach the target. Also `false` if there are too
    /// many combinations, or such a value matters outside a branch.
    fn all_paths_arrive(&mut self, first: &Path) -> bool {
        let inverting_one_more = |inverted: &[usize], path: &Path| {
            let next = inverted.last().map_or(0, |last| last + 1);
            Vec::from_iter((next..path.branches).map(|branch| [inverted, &[branch]].concat()))
        };
        if first.has_tainted_operand || first.branches > MAX_PATHS {
            return false;
        }
        if self.target.is_none() {
            return first.branches == 0;
        }
        let mut open = VecDeque::from(inverting_one_more(&[], first));
        let (mut paths, longest) = (1 + open.len(), LENGTH_FACTOR * self.steps + EXTRA_LENGTH);
        while let Some(inverted) = open.pop_front() {
            let Some(path) = self.follow(&inverted, longest) else { return false };
            paths += path.branches.saturating_sub(inverted[inverted.len() - 1] + 1);
            if path.has_tainted_operand || paths > MAX_PATHS {
                return false;
            }
            open.extend(inverting_one_more(&inverted, &path));
        }
        true
    }

    /// The run in which the tainted branches with these numbers go the other way. `None` if it misses
    /// the target, or if it takes more than `longest` steps or all that are left.
    fn follow(&mut self, inverted: &[usize], longest: u64) -> Option<Path> {
        let last = MAX_STEPS.min(self.steps + longest);
        self.machine.reset(self.program);
        let mut tracker = Tracker {
            variables: vec![None; self.program.vars.len()],
            machine: self.machine,
            program: self.program,
            inputs: Streams::new(self.program, self.inputs, inverted.is_empty()),
            inverted,
            saved: Vec::new(),
            bytes: BTreeMap::new(),
            origins: Vec::new(),
            expressions: FxHashMap::default(),
            branches: 0,
            has_tainted_operand: false,
        };
        while self.steps < last {
            self.steps += 1;
            match (tracker.step().err(), self.target) {
                (None, _) => {}
                (Some(End::Target(node)), Some(target)) if node == target => {
                    tracker.require_pointers(target);
                    return Some(tracker.into_path());
                }
                (Some(_), Some(_)) => return None,
                (Some(_), None) => return Some(tracker.into_path()),
            }
        }
        None
    }
}

/// A set of unmodelled values: an index into [`Tracker::origins`].
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
struct Taint(u32);

/// What a [`Taint`] stands for.
#[derive(Clone, Copy)]
enum Origin {
    Value(Need),
    /// Bits that the interpreter takes to be 0: padding, or those that depend on placement.
    Unspecified,
    /// The union of two earlier taints.
    Union(Taint, Taint),
}

/// Dynamic taint tracking for one run: records which variables and bytes depend on unmodelled
/// values, and where those affect the run.
struct Tracker<'a> {
    machine: &'a mut Interpreter,
    program: &'a Program,
    inputs: Streams<'a>,
    inverted: &'a [usize],
    variables: Vec<Option<Taint>>,
    /// The taints that the locals of the active functions have had before their calls.
    saved: Vec<Option<Taint>>,
    bytes: BTreeMap<Location, Taint>,
    /// What each taint stands for, and whether the taint has reached a branch or another operand
    /// that affects the course of the run.
    origins: Vec<(Origin, bool)>,
    /// The taints of the expressions of the current step.
    expressions: FxHashMap<ExprId, Option<Taint>>,
    branches: usize,
    has_tainted_operand: bool,
}

impl Tracker<'_> {
    fn into_path(mut self) -> Path {
        for index in (0..self.origins.len()).rev() {
            if let (Origin::Union(one, other), true) = self.origins[index] {
                self.mark(one);
                self.mark(other);
            }
        }
        let needs = self.origins.iter().filter_map(|origin| match origin {
            (Origin::Value(need), true) => Some(*need),
            _ => None,
        });
        let Self { branches, has_tainted_operand, .. } = self;
        Path { needs: needs.collect(), branches, has_tainted_operand }
    }

    /// Takes one step, and propagates the taint of its operands to its result.
    fn step(&mut self) -> Result<(), End> {
        let (program, location) = (self.program, self.machine.location());
        steps::charge(WORK_COST, 4 * std::mem::take(&mut self.machine.work));
        self.expressions.clear();
        let node = program.node(location);
        let edge = node.leaving.first().filter(|_| !self.machine.is_target[location.index()]);
        let operands = edge.map(|&edge| program.edge(edge).op.operands()).unwrap_or_default();
        let taints = Vec::from_iter(operands.iter().map(|&operand| self.taint_of(operand)));
        let numbers =
            Vec::from_iter(operands.iter().map(|&it| self.number(it).unwrap_or(0) as u64));
        let op = edge.map(|&edge| &program.edge(edge).op);
        if op.is_some_and(|op| {
            op.accessed().is_some() || matches!(op, Op::Alloc { .. } | Op::Free { .. })
        }) {
            // The first operand is an address, or the size of an allocation.
            self.require(taints[0]);
        }
        match self.machine.advance(program, &mut self.inputs)? {
            Step::Enter(_) => self.enter(&taints),
            Step::Leave(call) => self.leave(call, node.func),
            Step::Edge(taken) if node.leaving.len() > 1 => {
                self.branch(taken, taints.first().copied().flatten());
            }
            Step::Edge(edge) => self.propagate(edge, &taints, &numbers),
        }
        Ok(())
    }

    /// Follows the operation of `edge`, whose operands have had these taints and numbers.
    fn propagate(&mut self, edge: EdgeId, taints: &[Option<Taint>], numbers: &[u64]) {
        let (program, op) = (self.program, &self.program.edge(edge).op);
        let shadow = op.accessed().filter(|&region| program.region(region).shadow);
        let bytes = |ty| (0..size_of_type(ty)).map(|at| (shadow, numbers[0].wrapping_add(at)));
        match *op {
            Op::Assign { var, .. } => self.variables[var.index()] = taints[0],
            Op::Alloc { var, .. } => self.variables[var.index()] = None,
            Op::Havoc { var, ref origin } => {
                let value = self.machine.state.variables[var.index()].number;
                self.variables[var.index()] = self.source(edge, origin, value);
            }
            Op::Load { var, .. } => {
                let loaded = bytes(program.var(var).ty).map(|at| self.bytes.get(&at).copied());
                self.variables[var.index()] = self.union(Vec::from_iter(loaded));
            }
            Op::Store { value, .. } => {
                for location in bytes(program.exprs.ty(value)) {
                    match taints[1] {
                        Some(taint) => self.bytes.insert(location, taint),
                        None => self.bytes.remove(&location),
                    };
                }
            }
            Op::Zero { .. } => {
                self.require(taints[1]);
                clear(&mut self.bytes, (shadow, numbers[0]), numbers[1]);
            }
            _ => {}
        }
    }

    /// Follows the interpreter into a function whose arguments have these taints.
    fn enter(&mut self, arguments: &[Option<Taint>]) {
        let callee = self.program.node(self.machine.location()).func;
        let locals = &self.machine.locals[callee.index()];
        for var in &locals.variables {
            self.saved.push(self.variables[var.index()].take());
        }
        for object in &locals.objects {
            clear(&mut self.bytes, (None, object.addr), object.size);
        }
        for (parameter, &taint) in self.program.func(callee).params.iter().zip(arguments) {
            self.variables[parameter.index()] = taint;
        }
    }

    fn leave(&mut self, call: EdgeId, callee: cfa::FuncId) {
        let returned = self.program.func(callee).ret.and_then(|ret| self.variables[ret.index()]);
        for var in self.machine.locals[callee.index()].variables.iter().rev() {
            self.variables[var.index()] = self.saved.pop().flatten();
        }
        if let Some(result) = self.program.edge(call).op.written() {
            self.variables[result.index()] = returned;
        }
    }

    fn add(&mut self, origin: Origin) -> Taint {
        self.origins.push((origin, false));
        Taint(self.origins.len() as u32 - 1)
    }

    fn mark(&mut self, taint: Taint) {
        self.origins[taint.0 as usize].1 = true;
    }

    fn union(&mut self, taints: impl IntoIterator<Item = Option<Taint>>) -> Option<Taint> {
        let (mut union, mut latest) = (None, None);
        for taint in taints.into_iter().flatten() {
            if latest.replace(taint) != Some(taint) {
                union = Some(union.map_or(taint, |others| self.add(Origin::Union(others, taint))));
            }
        }
        union
    }

    /// The current value of an expression, unless it is undefined.
    fn number(&self, id: ExprId) -> Option<i128> {
        let mut evaluation = Evaluation::new(&self.program.exprs, &self.machine.state.variables);
        let number = evaluation.number(id);
        evaluation.undefined.is_none().then_some(number)
    }

    /// The taint of an expression. The operands that decide whether it is defined are required.
    fn taint_of(&mut self, id: ExprId) -> Option<Taint> {
        let exprs = &self.program.exprs;
        let taint = match exprs.get(id).kind {
            ExprKind::Const(_) => return None,
            ExprKind::Var(var) => return self.variables[var.index()],
            _ if let Some(&taint) = self.expressions.get(&id) => return taint,
            ExprKind::And(a, b) => self.connect(a, b, false),
            ExprKind::Or(a, b) => self.connect(a, b, true),
            ExprKind::Ite(condition, yes, no) => self.select(condition, yes, no),
            ref kind => {
                let mut operands = exprs.operands(id);
                let [left, right] = [(); 2].map(|()| self.taint_of(operands.next()?));
                if let ExprKind::Binary(BinOp::Div | BinOp::Rem | BinOp::Shl | BinOp::Shr, _, b) =
                    *kind
                {
                    self.require(right);
                    self.require(left.filter(|_| self.number(b) == Some(-1)));
                } else if let ExprKind::FloatToInt(..) = kind {
                    self.require(left);
                }
                self.union([left, right])
            }
        };
        self.expressions.insert(id, taint);
        taint
    }

    /// The taint of an operand that is evaluated or not, depending on a tainted `condition`.
    fn speculate(&mut self, condition: Taint, operand: ExprId) -> Option<Taint> {
        let mut evaluation = Evaluation::new(&self.program.exprs, &self.machine.state.variables);
        evaluation.number(operand);
        if evaluation.undefined.is_some() || evaluation.poisoned.is_some() {
            self.require(Some(condition));
        }
        self.taint_of(operand)
    }

    /// The taint of `a && b` (`deciding` is false) or `a || b` (`deciding` is true). There is none if an
    /// untainted operand has the truth value `deciding`.
    fn connect(&mut self, a: ExprId, b: ExprId, deciding: bool) -> Option<Taint> {
        let decides = |this: &Self, operand| (this.number(operand) != Some(0)) == deciding;
        let Some(left) = self.taint_of(a) else {
            return if decides(self, a) { None } else { self.taint_of(b) };
        };
        let right = self.speculate(left, b);
        if right.is_none() && decides(self, b) { None } else { self.union([Some(left), right]) }
    }

    fn select(&mut self, condition: ExprId, yes: ExprId, no: ExprId) -> Option<Taint> {
        let (chosen, other) = if self.number(condition) == Some(0) { (no, yes) } else { (yes, no) };
        let (of_condition, of_chosen) = (self.taint_of(condition), self.taint_of(chosen));
        let Some(of_condition) = of_condition else { return of_chosen };
        let edge = self.program.node(self.machine.location()).leaving[0];
        // The call that has chosen a value replaces it, since it is outside the range of its results.
        if let Some(of_other) = self.speculate(of_condition, other)
            && of_chosen.is_none()
            && let Some(replacement) = self.number(chosen)
            && let (Origin::Value(need), _) = &mut self.origins[of_other.0 as usize]
            && self.program.edge(need.edge).span == self.program.edge(edge).span
            && let Some(var) = self.program.edge(need.edge).op.written()
        {
            need.value = self.program.var(var).ty.wrap(replacement);
        }
        self.union([Some(of_condition), of_chosen])
    }

    /// Records that the run depends on the exact value of an operand with this taint, such as an address.
    fn require(&mut self, taint: Option<Taint>) {
        if let Some(taint) = taint {
            self.mark(taint);
            self.has_tainted_operand = true;
        }
    }

    /// Records that the run depends on the pointers that fail the guard of a target. The guard may
    /// test only the object that the program attributes to a pointer, and that is a guess if its
    /// bytes are unmodelled.
    fn require_pointers(&mut self, target: NodeId) {
        let program = self.program;
        let Some(guard) = program.guards.iter().find(|guard| guard.target == Some(target)) else {
            return;
        };
        let pointers = match guard.operands {
            Operands::Access { address, .. } => vec![address],
            Operands::Binary(_, a, b) if guard.fault == Fault::UnrelatedPointers => vec![a, b],
            _ => return,
        };
        for var in pointers.into_iter().flat_map(|pointer| program.exprs.vars(pointer)) {
            self.require(self.variables[var.index()]);
        }
    }

    /// If the condition of the edge `taken` is tainted, records the dependence, and takes the other edge
    /// instead if this branch is among those to be inverted.
    fn branch(&mut self, taken: EdgeId, condition: Option<Taint>) {
        let Some(taint) = condition else { return };
        self.mark(taint);
        if self.inverted.contains(&self.branches) {
            let edges = &self.program.node(self.program.edge(taken).src).leaving;
            let other = if edges[0] == taken { edges[1] } else { edges[0] };
            self.machine.state.location = self.program.edge(other).dst;
        }
        self.branches += 1;
    }

    /// The taint of the `value` that the havoc `edge` has chosen.
    fn source(&mut self, edge: EdgeId, origin: &HavocOrigin, value: i128) -> Option<Taint> {
        match origin {
            HavocOrigin::Unmodelled { .. } => {
                let mut sites = self.machine.active_calls().iter().copied().chain([edge]);
                let site = sites.rfind(|&site| self.program.is_users(self.program.edge(site).span));
                Some(self.add(Origin::Value(Need { edge, site: site.unwrap_or(edge), value })))
            }
            HavocOrigin::Padding | HavocOrigin::Placement => Some(self.add(Origin::Unspecified)),
            HavocOrigin::LeakedObject(_) => {
                // Any unmodelled value might be the address of the object.
                let mut all = Vec::from_iter(self.bytes.values().copied().map(Some));
                all.extend(self.variables.iter().chain(&self.saved));
                self.union(all)
            }
            _ => None,
        }
    }
}

/// Removes the taint of `size` bytes.
fn clear(bytes: &mut BTreeMap<Location, Taint>, first @ (region, address): Location, size: u64) {
    bytes.extract_if(first..(region, address.saturating_add(size)), |_, _| true).for_each(drop);
}

/// The inputs of a run by edge, so that another path gets the same ones. Further inputs are 0.
struct Streams<'a> {
    program: &'a Program,
    values: FxHashMap<EdgeId, VecDeque<i128>>,
    memory: &'a BTreeMap<u64, u8>,
    /// Whether the run takes the path that these inputs were recorded on.
    is_recorded_path: bool,
    /// The size of the object that is being allocated.
    size: u64,
    /// The addresses of the array `argv`.
    arguments: std::ops::Range<u64>,
}

impl<'a> Streams<'a> {
    fn new(program: &'a Program, inputs: &'a RunInputs, is_recorded_path: bool) -> Self {
        let mut values = FxHashMap::<_, VecDeque<_>>::default();
        for &(edge, value) in &inputs.values {
            values.entry(edge).or_default().push_back(value);
        }
        let memory = &inputs.memory;
        Self { program, values, memory, is_recorded_path, size: 0, arguments: 0..0 }
    }

    fn next(&mut self, edge: EdgeId) -> Option<i128> {
        self.values.get_mut(&edge)?.pop_front()
    }
}

impl Inputs for Streams<'_> {
    fn value(&mut self, request: InputRequest, _ty: IntTy) -> Option<i128> {
        Some(self.next(request.edge).unwrap_or(0))
    }

    fn byte(&mut self, _request: InputRequest, address: u64) -> Option<u8> {
        // Not all bytes make a valid `argv`, and replay has tested only those of the recorded path.
        if !self.is_recorded_path && self.arguments.contains(&address) {
            return None;
        }
        Some(self.memory.get(&address).copied().unwrap_or(0))
    }

    fn address(&mut self, request: InputRequest, size: u64) -> Option<u64> {
        self.size = size;
        let recorded = u64::try_from(self.next(request.edge)?).ok()?;
        // On another path, another object may lie there. The inputs in memory are then others too.
        self.is_recorded_path.then_some(recorded)
    }

    fn allocated(&mut self, request: InputRequest, address: u64) {
        if let Op::Alloc { kind: AllocKind::Arguments, .. } = self.program.edge(request.edge).op {
            self.arguments = address..address.saturating_add(self.size);
        }
    }
}
