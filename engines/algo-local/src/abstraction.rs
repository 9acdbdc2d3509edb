// SPDX-License-Identifier: Apache-2.0
//! The local program of a function: its control flow with some calls inlined, and a mark for each goal.

use std::collections::{BTreeMap, BTreeSet};

use algo_absint::{Bounds, Point};
use cfa::builder::RawGraph;
use cfa::objects::Check;
use cfa::{
    Body, ExprId, Exprs, FuncId, IntTy, NodeId, ObjectId, ObjectOp, Op, Program, Scope, Span, Var,
    VarId,
};
use rustc_hash::FxHashMap;

use crate::goals::{Claim, Code, Effects, Goal, changes_memory};
use crate::loops::any;
use crate::memory::{Kind, Line, MAX_LINES};
use crate::values::{Pointer, Value};

/// The most edges that are translated for one local program.
const MAX_EDGES: usize = 12_000;
/// A callee with at most this many edges is inlined, while the program has few.
const SMALL_CALLEE: usize = 60;
const FEW_EDGES: usize = 3_000;

/// The only function of a local program.
fn main() -> FuncId {
    FuncId::new(0)
}

/// The number of an inlined call; 0 for the root.
pub(crate) type Instance = usize;

/// What a local program covers.
#[derive(Clone)]
pub(crate) struct Context {
    /// The function in which it starts.
    pub(crate) root: FuncId,
    /// The functions that lead from there to the goals. All calls of them are inlined.
    pub(crate) chain: Vec<FuncId>,
    pub(crate) goals: BTreeSet<Goal>,
}

/// A local program. It reaches the mark of goal `i` if the `i`th goal may fail.
pub(crate) struct Abstraction {
    pub(crate) program: Program,
    /// The goals that it covers.
    pub(crate) goals: Vec<Goal>,
}

struct Activation {
    func: FuncId,
    /// The user's call, if this is a library model.
    call: Option<Span>,
    parent: Option<Instance>,
}

/// An edge of the module in an activation.
struct Step {
    instance: Instance,
    edge: usize,
    /// The activation that it starts, if it is an inlined call.
    callee: Option<Instance>,
}

/// The activations and the feasible edges of a local program.
struct Unfolding {
    activations: Vec<Activation>,
    steps: Vec<Step>,
}

impl Unfolding {
    /// `None` if a call that leads to a goal cannot be inlined.
    fn new(code: &Code<'_>, context: &Context) -> Option<Self> {
        let module = code.module;
        let calls = BTreeSet::from_iter(context.goals.iter().filter_map(|goal| match goal {
            Goal::Holds { call, .. } => *call,
            Goal::Unreachable(_) => None,
        }));
        let mut activations = vec![Activation { func: context.root, call: None, parent: None }];
        let (mut steps, mut instance) = (Vec::new(), 0);
        while let Some(&Activation { func, call, .. }) = activations.get(instance) {
            let entry = module.funcs[func.index()].body?.entry;
            let (mut open, mut seen) = (vec![entry], BTreeSet::from([entry]));
            while let Some(node) = open.pop() {
                for &at in code.leaving.of(node.index()) {
                    let edge = &module.graph.edges[at as usize];
                    let mut step = Step { instance, edge: at as usize, callee: None };
                    if let Op::Call { callee, .. } = edge.op {
                        let call = module.is_model(callee).then(|| call.unwrap_or(edge.span));
                        let is_needed = context.chain.contains(&callee)
                            || call.is_some_and(|call| calls.contains(&call));
                        let is_small =
                            code.sizes[callee.index()] <= SMALL_CALLEE && steps.len() < FEW_EDGES;
                        let is_active =
                            std::iter::successors(Some(instance), |&it| activations[it].parent)
                                .any(|it| activations[it].func == callee);
                        if is_needed && is_active {
                            return None;
                        }
                        if !is_active && (is_needed || is_small) {
                            step.callee = Some(activations.len());
                            activations.push(Activation {
                                func: callee,
                                call,
                                parent: Some(instance),
                            });
                        }
                    }
                    steps.push(step);
                    if code.is_feasible[edge.dst.index()] && seen.insert(edge.dst) {
                        open.push(edge.dst);
                    }
                }
            }
            if steps.len() > MAX_EDGES {
                return None;
            }
            instance += 1;
        }
        Some(Self { activations, steps })
    }
}

/// A gap in the graph in which the global variables take any values.
struct Clobber {
    from: NodeId,
    to: NodeId,
    /// Whether the local variables do too.
    is_total: bool,
}

/// Appends operations at a cursor.
pub(crate) struct Builder<'b> {
    pub(crate) code: &'b Code<'b>,
    pub(crate) bounds: &'b FxHashMap<Point, Bounds>,
    pub(crate) exprs: Exprs,
    pub(crate) vars: Vec<Var>,
    /// The type of the parts of pointers.
    pub(crate) word: IntTy,
    pub(crate) lines: Vec<Line>,
    graph: RawGraph,
    cursor: NodeId,
    /// Where the executions end that violate an assumption.
    end: NodeId,
    nodes: FxHashMap<(Instance, NodeId), NodeId>,
    /// The variables of the module; global ones belong to the root.
    places: BTreeMap<(Instance, VarId), Value<VarId>>,
    starts: BTreeMap<ObjectId, VarId>,
    /// Where each goal fails, once it has occurred.
    failures: BTreeMap<Goal, Option<NodeId>>,
    clobbers: Vec<Clobber>,
}

impl Abstraction {
    /// `None` if the program would be too large or recursive.
    pub(crate) fn new(
        code: &Code<'_>,
        bounds: &FxHashMap<Point, Bounds>,
        context: &Context,
    ) -> Option<Self> {
        let (module, unfolding) = (code.module, Unfolding::new(code, context)?);
        let mut graph = RawGraph::default();
        let [entry, exit, end] = [true, true, false].map(|keep| graph.node(main(), keep));
        let mut builder = Builder {
            code,
            bounds,
            exprs: Exprs::new(),
            vars: Vec::new(),
            word: module.machine.size_type(),
            lines: Vec::new(),
            graph,
            cursor: entry,
            end,
            nodes: FxHashMap::default(),
            places: BTreeMap::new(),
            starts: BTreeMap::new(),
            failures: context.goals.iter().map(|&goal| (goal, None)).collect(),
            clobbers: Vec::new(),
        };
        builder.add_lines(&unfolding);
        for step in &unfolding.steps {
            builder.step(&unfolding.activations, step);
        }
        let first = builder.node(0, module.funcs[context.root.index()].body?.entry);
        builder.finish(entry, first);
        let Builder { exprs, vars, graph, failures, .. } = builder;
        let failures =
            Vec::from_iter(failures.into_iter().filter_map(|(goal, node)| Some((goal, node?))));
        let mark = |(at, &(_, node))| (cfa::Mark::Goal(cfa::GoalId::new(at)), node);
        let marks = failures.iter().enumerate().map(mark).collect();
        let program =
            Program::of_function(module.machine, exprs, vars, graph, Body { entry, exit }, marks);
        Some(Self { program, goals: failures.into_iter().map(|it| it.0).collect() })
    }
}

impl Builder<'_> {
    pub(crate) fn variable(&mut self, ty: IntTy) -> VarId {
        let name = format!("v{}", self.vars.len());
        self.vars.push(Var::temporary(name.into(), ty, Scope::Local(main())));
        VarId::new(self.vars.len() - 1)
    }

    /// The variables that stand for one of the module.
    pub(crate) fn place(&mut self, instance: Instance, var: VarId) -> Value<VarId> {
        let data = &self.code.module.vars[var.index()];
        let key = (if data.scope == Scope::Global { 0 } else { instance }, var);
        if !self.places.contains_key(&key) {
            let place = self.variables(data.ty, self.code.is_pointer[var.index()]);
            self.places.insert(key, place);
        }
        self.places[&key]
    }

    /// The address of a declared object.
    pub(crate) fn start_of(&mut self, object: ObjectId) -> ExprId {
        if !self.starts.contains_key(&object) {
            let var = self.variable(self.word);
            self.starts.insert(object, var);
        }
        self.exprs.var(self.starts[&object], self.word)
    }

    fn emit(&mut self, op: Op) {
        self.cursor = self.graph.chain(self.cursor, vec![op], Span::default());
    }

    pub(crate) fn assign(&mut self, var: VarId, value: ExprId) {
        self.emit(Op::Assign { var, value });
    }

    pub(crate) fn havoc(&mut self, place: Value<VarId>) {
        place.parts().into_iter().for_each(|var| self.emit(Op::Havoc { var, origin: any() }));
    }

    pub(crate) fn arbitrary(&mut self, ty: IntTy) -> ExprId {
        let var = self.variable(ty);
        self.havoc(Value::Number(var));
        self.exprs.var(var, ty)
    }

    /// Goes to `node` if a condition holds, and else continues.
    fn leave_if(&mut self, cond: ExprId, node: NodeId) {
        let next = self.graph.node(main(), false);
        self.graph.branch(&self.exprs, self.cursor, cond, [node, next], Span::default());
        self.cursor = next;
    }

    pub(crate) fn assume(&mut self, cond: ExprId) {
        let fails = self.exprs.not(cond);
        self.leave_if(fails, self.end);
    }

    fn jump(&mut self, node: NodeId) {
        self.graph.edge(self.cursor, node, Op::Skip, Span::default());
    }

    /// Lets a goal fail if a condition holds. The execution may also continue.
    fn goal(&mut self, goal: Goal, fails: ExprId) {
        let Some(failure) = self.failures.get_mut(&goal) else { return };
        let failure = *failure.get_or_insert_with(|| self.graph.node(main(), true));
        let is_chosen = self.arbitrary(IntTy { bits: 8, signed: false });
        let fails = self.exprs.and(is_chosen, fails);
        self.leave_if(fails, failure);
    }

    /// The node at which executions arrive at one of the module. What holds there follows it.
    fn node(&mut self, instance: Instance, node: NodeId) -> NodeId {
        if !self.code.is_feasible[node.index()] {
            return self.end;
        }
        self.ends(instance, node)[0]
    }

    /// The nodes before and after what holds at a node of the module.
    fn ends(&mut self, instance: Instance, node: NodeId) -> [NodeId; 2] {
        let before = self.nodes.get(&(instance, node)).copied().unwrap_or_else(|| {
            let [before, after] = [false; 2].map(|keep| self.graph.node(main(), keep));
            let cursor = std::mem::replace(&mut self.cursor, before);
            self.assume_bounds(instance, Point::At(node));
            let always = self.exprs.truth_const(true);
            self.goal(Goal::Unreachable(node), always);
            self.jump(after);
            self.cursor = cursor;
            self.nodes.insert((instance, node), before);
            before
        });
        [before, NodeId::new(before.index() + 1)]
    }

    /// Gives a line to each of the most frequent kinds of accesses.
    fn add_lines(&mut self, unfolding: &Unfolding) {
        let module = self.code.module;
        let mut uses = BTreeMap::<Kind, (usize, Option<VarId>)>::new();
        for op in unfolding.steps.iter().map(|step| &module.graph.edges[step.edge].op) {
            if let Some(kind) = Kind::of(module, op) {
                let (count, loaded) = uses.entry(kind).or_default();
                (*count, *loaded) = (*count + 1, loaded.or(op.written()));
            }
        }
        let mut uses = Vec::from_iter(uses.into_iter().filter_map(|(kind, (count, loaded))| {
            Some((std::cmp::Reverse(count), kind, loaded.filter(|_| count > 1)?))
        }));
        uses.sort();
        for (_, kind, loaded) in uses.into_iter().take(MAX_LINES) {
            self.add_line(kind, self.code.is_pointer[loaded.index()]);
        }
    }

    fn step(&mut self, activations: &[Activation], &Step { instance, edge: at, callee }: &Step) {
        let module = self.code.module;
        let (edge, next) =
            (&module.graph.edges[at], self.node(instance, module.graph.edges[at].dst));
        self.cursor = self.ends(instance, edge.src)[1];
        match (&edge.op, callee) {
            (&Op::Assume { cond, truth }, _) => {
                let leaving = self.code.leaving.of(edge.src.index());
                let other = leaving.iter().find(|&&other| other as usize != at);
                // The two edges of a branch are translated together.
                if !truth && other.is_some() {
                    return;
                }
                let other = other.map(|&other| module.graph.edges[other as usize].dst);
                let other = other.map_or(self.end, |node| self.node(instance, node));
                let cond = self.condition(instance, cond);
                let targets = if truth { [next, other] } else { [other, next] };
                return self.graph.branch(&self.exprs, self.cursor, cond, targets, Span::default());
            }
            (Op::Call { args, result, .. }, Some(inner)) => {
                let function = &module.funcs[activations[inner].func.index()];
                let body = function.body.expect("called functions have bodies");
                for (&param, &arg) in function.params.iter().zip(args) {
                    let (place, value) = (self.place(inner, param), self.evaluate(instance, arg));
                    self.write(place, value);
                }
                let entry = self.node(inner, body.entry);
                self.jump(entry);
                self.cursor = self.ends(inner, body.exit)[1];
                if let Some((result, returned)) = result.zip(function.ret) {
                    let (place, returned) =
                        (self.place(instance, result), self.place(inner, returned));
                    let value = self.read(returned);
                    self.write(place, value);
                }
            }
            (op, _) => self.operation(instance, at, activations[instance].call, op),
        }
        self.assume_bounds(instance, Point::After(at));
        self.jump(next);
    }

    /// Translates an operation of `edge` that is neither a branch nor an inlined call.
    fn operation(&mut self, instance: Instance, edge: usize, call: Option<Span>, op: &Op) {
        let module = self.code.module;
        let goal = |claim| Goal::Holds { edge, claim, call };
        match (op, op.as_object()) {
            (&Op::Assign { var, value }, _) => {
                let (place, value) = (self.place(instance, var), self.evaluate(instance, value));
                self.write(place, value);
            }
            (&Op::Load { var, addr, .. }, _) => {
                let bytes =
                    self.exprs.constant(self.word, (module.vars[var.index()].ty.bits / 8).into());
                let (address, place) =
                    (self.access(instance, addr, bytes, goal), self.place(instance, var));
                self.load(Kind::of(module, op).expect("it is a load"), address, place);
            }
            (&Op::Store { addr, value, .. }, _) => {
                let bytes =
                    self.exprs.constant(self.word, (module.exprs.ty(value).bits / 8).into());
                let (address, value) =
                    (self.access(instance, addr, bytes, goal), self.evaluate(instance, value));
                self.store(Kind::of(module, op).expect("it is a store"), address, value);
            }
            (&Op::Alloc { var, size, .. }, _) => {
                let size = self.evaluate(instance, size);
                let (size, start) = (self.number(size, self.word), self.arbitrary(self.word));
                self.assume(start);
                let (place, offset) =
                    (self.place(instance, var), self.exprs.constant(self.word, 0));
                self.write(place, Value::Pointer(Pointer { start, offset, size }));
                self.forget_memory();
            }
            (_, Some(&ObjectOp::Check(Check::Access { pointer, bytes, .. }))) => {
                let bytes = self.evaluate(instance, bytes);
                let bytes = self.number(bytes, self.word);
                self.access(instance, pointer, bytes, goal);
            }
            (_, Some(&ObjectOp::Check(Check::Guard { is_fatal, cond, .. }))) => {
                let fails = self.condition(instance, cond);
                self.goal(goal(Claim::Condition), fails);
                if is_fatal {
                    self.leave_if(fails, self.end);
                }
            }
            (
                _,
                Some(outer @ (ObjectOp::When(_, inner) | ObjectOp::UnlessSameObject(_, inner))),
            ) => {
                let is_selected = match *outer {
                    ObjectOp::When(cond, _) => self.condition(instance, cond),
                    _ => self.arbitrary(IntTy::INT),
                };
                let (is_skipped, after) =
                    (self.exprs.not(is_selected), self.graph.node(main(), false));
                self.leave_if(is_skipped, after);
                self.operation(instance, edge, call, inner);
                self.jump(after);
                self.cursor = after;
            }
            _ => self.approximate(instance, op),
        }
    }

    /// Lets all that an operation may write take any values.
    fn approximate(&mut self, instance: Instance, op: &Op) {
        let mut effects = Effects { globals: false, memory: changes_memory(op) };
        match *op {
            Op::Call { callee, .. } => effects = self.code.effects[callee.index()],
            Op::Unsupported { .. } => effects.globals = true,
            _ => {}
        }
        if effects.memory {
            self.forget_memory();
        }
        if effects.globals {
            let next = self.graph.node(main(), false);
            let is_total = matches!(op, Op::Unsupported { .. });
            self.clobbers.push(Clobber { from: self.cursor, to: next, is_total });
            self.cursor = next;
        }
        if let Some(var) = op.written() {
            let place = self.place(instance, var);
            self.havoc(place);
        }
    }

    /// Checks an access, and returns its address.
    fn access(
        &mut self,
        instance: Instance,
        address: ExprId,
        bytes: ExprId,
        goal: impl Fn(Claim) -> Goal,
    ) -> Pointer {
        let address = self.evaluate(instance, address);
        let address = self.pointer(address);
        let (has_object, is_valid) = (self.has_object(address), self.is_in_bounds(address, bytes));
        let (has_none, is_invalid) = (self.exprs.not(has_object), self.exprs.not(is_valid));
        self.goal(goal(Claim::HasObject), has_none);
        self.goal(goal(Claim::InBounds), is_invalid);
        if self.code.checks_accesses {
            let fails = self.exprs.and(has_object, is_invalid);
            self.leave_if(fails, self.end);
        }
        address
    }

    /// Adds what needs all variables: the clobbers, and the path from `entry` to the `first` node.
    fn finish(&mut self, entry: NodeId, first: NodeId) {
        let module = self.code.module;
        let places = std::mem::take(&mut self.places);
        for Clobber { from, to, is_total } in std::mem::take(&mut self.clobbers) {
            self.cursor = from;
            for (&(_, var), &place) in &places {
                if is_total || module.vars[var.index()].scope == Scope::Global {
                    self.havoc(place);
                }
            }
            self.jump(to);
        }
        self.cursor = entry;
        // The entry is no loop head, and has one edge.
        self.arbitrary(IntTy::INT);
        places.into_values().for_each(|place| self.havoc(place));
        for line in self.lines.clone() {
            line.variables().for_each(|var| self.havoc(Value::Number(var)));
        }
        self.forget_memory();
        for var in std::mem::take(&mut self.starts).into_values() {
            self.havoc(Value::Number(var));
            let start = self.exprs.var(var, self.word);
            self.assume(start);
        }
        self.jump(first);
    }
}
