// SPDX-License-Identifier: Apache-2.0
//! The transfer relation on symbolic memory graphs.

use std::collections::BTreeSet;
use std::sync::Arc;

use cfa::liveness::DeadVars;
use cfa::{EdgeId, ExprId, ExprKind, FuncId, HavocOrigin, Op, Program, Scope, VarId};
use cpa_core::{Step, Stop};
use steps::Cost;

use crate::checks::{freed, is_leak_free, shadow_place};
use crate::cpa::ShapeOptions;
use crate::eval::{Computed, Eval, Place, place};
use crate::memory_graph::{
    Address, Cell, End, Graph, Object, ObjectId, ObjectKind, Pointer, Symbol, Value,
};
use crate::range::Range;

/// A transfer of the shape analysis, for each variable, object and symbol.
const SHAPE_TRANSFER_COST: Cost = Cost::new(240);

/// The maximum number of values of a symbol in an address for which an access is split into one
/// case per value.
const CASES: i128 = 16;

/// The maximum number of cases from Boolean operands of one operation.
const DECIDED: usize = 8;

/// The maximum number of widening thresholds.
const THRESHOLDS: usize = 64;

/// A program with the side tables of its abstract semantics.
#[derive(Debug)]
pub(crate) struct Transfer {
    pub(crate) program: Arc<Program>,
    pub(crate) options: ShapeOptions,
    sizes: Vec<u32>,
    dying: DeadVars,
    /// The local variables of each function.
    locals: Vec<Vec<VarId>>,
    /// The objects with fixed addresses that belong to each function.
    objects: Vec<Vec<ObjectId>>,
}

impl Transfer {
    pub(crate) fn new(program: Arc<Program>, options: ShapeOptions) -> Self {
        let mut objects = vec![Vec::new(); program.funcs.len()];
        for (index, object) in program.objects.iter().enumerate() {
            if let Scope::Local(func) = object.scope {
                objects[func.index()].push(ObjectId::Fixed(cfa::ObjectId::new(index)));
            }
        }
        Self {
            sizes: program.exprs.tree_sizes(),
            dying: DeadVars::new(&program),
            locals: program.locals(),
            objects,
            program,
            options,
        }
    }

    fn eval<'a>(&'a self, graph: &'a mut Graph) -> Eval<'a> {
        Eval { program: &self.program, sizes: &self.sizes, options: self.options, graph }
    }

    /// The abstract successors of a step, as a disjunction.
    pub(crate) fn post(&self, graph: &Graph, step: Step) -> Result<Vec<Graph>, Stop> {
        steps::charge(
            SHAPE_TRANSFER_COST,
            graph.vars.len() + graph.objects.len() + graph.symbols.len(),
        );
        let mut next = graph.clone();
        let edge = step.edge();
        let mut graphs = match (step, &self.program.edge(edge).op) {
            (Step::Enter(_), Op::Call { callee, args, .. }) => {
                let mut graphs = self.decided(next, args);
                for graph in &mut graphs {
                    self.enter(graph, edge, *callee, args);
                }
                return Ok(graphs);
            }
            (Step::Leave(_), Op::Call { callee, result, .. }) => {
                self.leave(&mut next, *callee, *result);
                vec![next]
            }
            (Step::Edge(_), op) => self.cases(next, edge, op)?,
            (Step::Enter(_) | Step::Leave(_), _) => vec![next],
        };
        for graph in &mut graphs {
            for var in self.dying.after(edge) {
                graph.vars.remove(var);
            }
        }
        Ok(graphs)
    }

    /// Splits `graph` by the truth value of each Boolean expression among `values`.
    fn decided(&self, graph: Graph, values: &[ExprId]) -> Vec<Graph> {
        let mut graphs = vec![graph];
        for cond in values.iter().filter_map(|&value| self.condition(value)) {
            let mut cases = Vec::new();
            for graph in &graphs {
                for truth in [true, false] {
                    self.assume(graph, cond, truth, &mut cases);
                }
            }
            if cases.len() <= DECIDED {
                graphs = cases;
            }
        }
        graphs
    }

    /// The expression `value` without its outer casts, if that is a comparison, `!`, `&&` or `||`.
    fn condition(&self, value: ExprId) -> Option<ExprId> {
        match self.program.exprs.get(value).kind {
            ExprKind::Cast(arg) => self.condition(arg),
            ExprKind::Not(_) | ExprKind::And(..) | ExprKind::Or(..) | ExprKind::Cmp(..) => {
                Some(value)
            }
            _ => None,
        }
    }

    /// Adds the cases of `cond == truth` to `graphs`.
    fn assume(&self, graph: &Graph, cond: ExprId, truth: bool, graphs: &mut Vec<Graph>) {
        let mut graph = graph.clone();
        for case in self.eval(&mut graph).cases(cond, truth) {
            let mut graph = graph.clone();
            let mut eval = self.eval(&mut graph);
            if case.into_iter().all(|(cond, truth)| eval.assume(cond, truth))
                && !graphs.contains(&graph)
            {
                graphs.push(graph);
            }
        }
    }

    fn enter(&self, graph: &mut Graph, call: EdgeId, callee: FuncId, args: &[ExprId]) {
        let values: Vec<Value> = args.iter().map(|&arg| self.eval(graph).value(arg)).collect();
        // Also drop the caller's variables that are dead after the call.
        for var in self.locals[callee.index()].iter().chain(self.dying.after(call)) {
            graph.vars.remove(var);
        }
        for (&param, value) in self.program.func(callee).params.iter().zip(values) {
            graph.vars.insert(param, value);
        }
        for param in self.dying.unread_params(callee) {
            graph.vars.remove(param);
        }
    }

    fn leave(&self, graph: &mut Graph, callee: FuncId, result: Option<VarId>) {
        let returned = self.program.func(callee).ret.map(|ret| self.eval(graph).var(ret));
        for var in &self.locals[callee.index()] {
            graph.vars.remove(var);
        }
        for object in &self.objects[callee.index()] {
            graph.objects.remove(object);
        }
        if let Some(result) = result {
            match returned {
                Some(value) => graph.vars.insert(result, value),
                None => graph.vars.remove(&result),
            };
        }
    }

    /// Applies an operation, first enumerating small symbolic indices in its address.
    fn cases(&self, graph: Graph, edge: EdgeId, op: &Op) -> Result<Vec<Graph>, Stop> {
        let addr = match op {
            Op::Load { addr, .. } | Op::Store { addr, .. } | Op::Zero { addr, .. } => *addr,
            _ => return self.operation(graph, edge, op),
        };
        let (mut open, mut done) = (vec![graph], Vec::new());
        while let Some(mut graph) = open.pop() {
            match self.index(&mut graph, addr) {
                Some((symbol, numbers)) => open.extend(numbers.into_iter().map(|number| {
                    let mut graph = graph.clone();
                    graph.restrict(symbol, Range::point(number));
                    graph
                })),
                None => done.extend(self.operation(graph, edge, op)?),
            }
        }
        Ok(done)
    }

    /// If `addr` has no definite value, a symbol in it with at most `CASES` possible values, and
    /// those values.
    fn index(&self, graph: &mut Graph, addr: ExprId) -> Option<(Symbol, Vec<i128>)> {
        if let Computed::Value(Value::Int(_) | Value::Pointer(_) | Value::Address(_)) =
            self.eval(graph).eval(addr)
        {
            return None;
        }
        self.program.exprs.vars(addr).into_iter().find_map(|var| {
            let Value::Unknown(symbol) = self.eval(graph).var(var) else { return None };
            let range = graph.range(symbol);
            let values = range.low()..=range.high();
            (range.high() - range.low() < CASES)
                .then(|| (symbol, values.filter(|value| range.contains(*value)).collect()))
        })
    }

    fn operation(&self, mut graph: Graph, edge: EdgeId, op: &Op) -> Result<Vec<Graph>, Stop> {
        match op {
            // The location CPA reports unsupported operations.
            Op::Skip | Op::Unsupported { .. } | Op::Call { .. } => {}
            Op::Assume { cond, truth } => {
                let mut graphs = Vec::new();
                self.assume(&graph, *cond, *truth, &mut graphs);
                return Ok(graphs);
            }
            // The graph itself shows which objects are live.
            Op::Assign { var, .. } if self.program.heap_counter == Some(*var) => {}
            Op::Havoc { var, origin: HavocOrigin::LeakedObject(roots) }
                if is_leak_free(&self.program, graph.clone(), *roots) =>
            {
                graph.vars.insert(*var, Value::Int(0));
            }
            Op::Assign { var, value } => {
                let mut graphs = self.decided(graph, &[*value]);
                for graph in &mut graphs {
                    let value = self.eval(graph).value(*value);
                    graph.vars.insert(*var, value);
                }
                return Ok(graphs);
            }
            Op::Havoc { var, .. } => {
                graph.vars.remove(var);
            }
            Op::Alloc { var, size, .. } => {
                let Value::Int(size) = self.eval(&mut graph).value(*size) else {
                    return Err(self.gave_up(edge, "the size of an object is not known"));
                };
                let size = u64::try_from(size).unwrap_or(u64::MAX);
                let object = graph.allocate(Object::new(size, Some(edge)));
                graph
                    .vars
                    .insert(*var, Value::Pointer(Pointer { object, end: End::First, offset: 0 }));
            }
            Op::Load { var, addr, .. } => {
                let bytes = u64::from(self.program.var(*var).ty.bits / 8);
                let Some(place) = self.place(&mut graph, edge, *addr, bytes)? else {
                    let value = graph.unknown(Range::of(self.program.var(*var).ty));
                    graph.vars.insert(*var, value);
                    return Ok(vec![graph]);
                };
                let loaded = graph.focus(place.object, place.offset, bytes).into_iter().flat_map(
                    |mut graph| {
                        let value = self.load(&mut graph, place, *var, bytes);
                        graph.materialise(value)
                    },
                );
                return Ok(loaded
                    .map(|(mut graph, value)| {
                        if let Value::Pointer(_) = value {
                            // The loaded field certainly points to the materialised node.
                            graph
                                .object_mut(place.object)
                                .store(place.offset, Cell { bytes, value, each: false });
                        }
                        graph.vars.insert(*var, value);
                        graph
                    })
                    .collect());
            }
            Op::Store { addr, value, .. } => {
                let bytes = u64::from(self.program.exprs.ty(*value).bits / 8);
                if let Some(place) = self.place(&mut graph, edge, *addr, bytes)? {
                    let value = self.eval(&mut graph).value(*value);
                    self.add_fixed_object(&mut graph, place.object);
                    graph
                        .object_mut(place.object)
                        .store(place.offset, Cell { bytes, value, each: false });
                }
            }
            Op::Zero { addr, size, .. } => {
                let Value::Int(size) = self.eval(&mut graph).value(*size) else {
                    return Err(self.gave_up(edge, "the size of an object is not known"));
                };
                let bytes = u64::try_from(size).unwrap_or(u64::MAX);
                if bytes > 0
                    && let Some(place) = self.place(&mut graph, edge, *addr, bytes)?
                {
                    self.add_fixed_object(&mut graph, place.object);
                    graph.object_mut(place.object).zero(place.offset, bytes);
                }
            }
            Op::Free { addr } => self.free(&mut graph, edge, *addr)?,
            Op::Object(_) => cfa::removed_by_passes(),
        }
        Ok(vec![graph])
    }

    /// Resolves an access; `None` if it touches no live object. Gives up if the address is unknown.
    fn place(
        &self,
        graph: &mut Graph,
        edge: EdgeId,
        addr: ExprId,
        bytes: u64,
    ) -> Result<Option<Place>, Stop> {
        let addr = self.eval(graph).value(addr);
        let (program, op) = (&self.program, &self.program.edge(edge).op);
        let shadow = if program.is_shadow(op) { op.accessed() } else { None };
        let place = match shadow {
            Some(region) if op.written().is_some() => {
                shadow_place(program, graph, addr, region).or(Ok(None))
            }
            Some(region) => shadow_place(program, graph, addr, region),
            None => place(program, graph, addr, bytes),
        };
        place.map_err(|why| self.gave_up(edge, why))
    }

    /// Adds a fixed-address object to the graph if it is absent.
    fn add_fixed_object(&self, graph: &mut Graph, id: ObjectId) {
        if let ObjectId::Fixed(declared) = id
            && !graph.objects.contains_key(&id)
        {
            let size = self.program.object(declared).size;
            graph.objects.insert(id, Object::new(size, None).into());
        }
    }

    /// Reads `bytes` bytes at `place` as a value of the type of `var`. Unknown contents give a
    /// fresh symbol. Does not assign `var`.
    fn load(&self, graph: &mut Graph, place: Place, var: VarId, bytes: u64) -> Value {
        let ty = self.program.var(var).ty;
        self.add_fixed_object(graph, place.object);
        let object = graph.object(place.object);
        let is_free = object.is_free(place.offset, bytes);
        match object.load(place.offset, bytes).map(|cell| cell.value) {
            Some(Value::Int(value)) => Value::Int(ty.wrap(value)),
            Some(Value::Pointer(pointer)) if ty.bits == self.program.machine.size_type().bits => {
                Value::Pointer(pointer)
            }
            Some(Value::Address(address)) => {
                Value::Address(Address { number: ty.wrap(address.number), ..address })
            }
            Some(Value::Unknown(symbol)) if graph.range(symbol).fits(ty) => Value::Unknown(symbol),
            Some(_) => graph.unknown(Range::of(ty)),
            None => {
                let value = graph.unknown(Range::of(ty));
                if is_free {
                    // The next access sees the same number.
                    graph
                        .object_mut(place.object)
                        .store(place.offset, Cell { bytes, value, each: false });
                }
                value
            }
        }
    }

    fn free(&self, graph: &mut Graph, edge: EdgeId, addr: ExprId) -> Result<(), Stop> {
        match self.eval(graph).value(addr) {
            Value::Int(0) => Ok(()),
            Value::Pointer(Pointer { object, offset: 0, .. })
                if graph.object(object).kind == ObjectKind::Single =>
            {
                // Members of summary nodes may be freed, so liveness is not tracked once there is
                // one.
                if graph.objects.values().all(|object| object.kind != ObjectKind::Summary) {
                    let object = graph.object_mut(object);
                    *object = freed(object);
                }
                Ok(())
            }
            Value::Int(_) | Value::Pointer(_) | Value::Address(_) => {
                Err(self.gave_up(edge, "the argument of free may not be an object"))
            }
            Value::Unknown(_) => Err(self.gave_up(edge, "the argument of free is not known")),
        }
    }

    fn gave_up(&self, edge: EdgeId, why: &str) -> Stop {
        Stop::GaveUp(format!("{}: {why}", self.program.location(self.program.edge(edge).span)))
    }

    /// Garbage-collects the graph.
    pub(crate) fn collect(&self, graph: &mut Graph) {
        graph.collect(&self.program);
    }

    /// Sorted widening thresholds: the constants in comparisons and their neighbours.
    pub(crate) fn thresholds(&self) -> Vec<i128> {
        let exprs = &self.program.exprs;
        let mut bounds = BTreeSet::from([-1, 0, 1]);
        for id in exprs.ids() {
            if let ExprKind::Cmp(_, left, right) = exprs.get(id).kind {
                for constant in [left, right].into_iter().filter_map(|side| exprs.as_const(side)) {
                    bounds.extend([constant - 1, constant, constant + 1]);
                }
            }
        }
        if bounds.len() > THRESHOLDS {
            return vec![0];
        }
        // Assigned constants may be compared with indirectly.
        let mut more = bounds.clone();
        for edge in &self.program.edges {
            if let Op::Assign { value, .. } = edge.op
                && let Some(constant) = exprs.as_const(value)
            {
                more.extend([constant - 1, constant, constant + 1]);
            }
        }
        let chosen = if more.len() > THRESHOLDS { bounds } else { more };
        chosen.into_iter().collect()
    }
    /// Sorted widening thresholds for difference constraints.
    pub(crate) fn distances(&self) -> Vec<i128> {
        let exprs = &self.program.exprs;
        let comparisons = exprs.ids().filter(|id| matches!(exprs.get(*id).kind, ExprKind::Cmp(..)));
        let compared = cfa::reachable(comparisons, |id| exprs.operands(id));
        let constants =
            BTreeSet::from_iter(compared.into_iter().filter_map(|id| exprs.as_const(id)));
        let mut distances = BTreeSet::from([0, 1]);
        if constants.len() <= THRESHOLDS {
            let large = constants.into_iter().filter(|constant: &i128| constant.unsigned_abs() > 1);
            distances.extend(
                large.flat_map(|constant| [constant, constant + 1, -constant, 1 - constant]),
            );
        }
        distances.into_iter().collect()
    }
}
