// SPDX-License-Identifier: Apache-2.0
//! Replays a counterexample on the object-level IR, from which the passes have made the program.
//!
//! This interpreter knows no regions, points-to sets or shadow state. It has all stores, and evaluates
//! memory checks on the objects themselves, so a fault in those passes cannot cause a FALSE. It takes
//! from the program's run only the inputs and the addresses of allocations. It also follows the
//! bits of unspecified padding, on which no branch, check or address may depend.

mod execution;

use std::collections::{BTreeMap, VecDeque};

use cfa::builder::{Adjacency, RawGraph};
use cfa::objects::{Check, Query};
use cfa::{
    AllocKind, BinOp, Derivation, EdgeId, ExprId, ExprKind, Fault, FuncId, HavocOrigin, MARGIN,
    Module, NodeId, ObjectOp, Op, PointerExpr, Program, Scope, Span, VarId,
};
use rustc_hash::{FxHashMap, FxHashSet};

pub use self::execution::{Advance, Concrete, Creator, Execution, Instance, Pointing, RunInputs};
use crate::ReplayError;
use crate::objects::{Kind, Objects, Provenance, Range, Value};

/// After this many steps and copied bytes the run is accepted as the program's own replay found it.
const MAX_STEPS: u64 = 1 << 22;

/// Why a step ends the run.
enum Stop {
    /// A check fails, or the operation is undefined.
    Violation,
    /// The run is too long to be repeated.
    TooLong,
}

struct Frame {
    call: usize,
    /// The values of the callee's variables in an outer activation.
    saved: Vec<Value>,
    /// How many stack objects existed at the call.
    stack: usize,
}

struct Machine<'p> {
    module: &'p Module,
    graph: &'p RawGraph,
    locals: Vec<Vec<VarId>>,
    vars: Vec<Value>,
    objects: Objects<'p>,
    /// The latest instance of each declared object.
    instances: Vec<usize>,
    /// The objects of the active functions.
    stack: Vec<usize>,
    frames: Vec<Frame>,
    /// The values that each edge takes in turn.
    inputs: FxHashMap<usize, VecDeque<i128>>,
    /// How many of them are left.
    unused: usize,
    /// The value of each expression, with the step in which it was computed.
    memo: Vec<(u64, Value)>,
    steps: u64,
    startup: FxHashSet<usize>,
    /// Where the next over-aligned object is placed.
    aligned_end: u64,
    /// Whether the run has stored unspecified padding.
    has_padding: bool,
}

/// Checks that the module reaches what `target` stands for. `inputs` are the values of the havocs and
/// allocations of the program's run, and `memory` is its uninitialised memory.
///
/// # Errors
///
/// If the run ends elsewhere, or depends on padding.
pub(crate) fn confirm(
    program: &Program,
    inputs: &[(EdgeId, i128)],
    memory: &BTreeMap<u64, u8>,
    target: NodeId,
    length: u64,
) -> Result<(), ReplayError> {
    // Without memory the passes have done nothing that depends on an analysis.
    let has_memory = !program.regions.is_empty() || !program.objects.is_empty();
    if !program.is_exact || !has_memory {
        return Ok(());
    }
    let derivation @ Derivation { module, replay_graph: graph, .. } = &*program.derivation;
    let guard = derivation.guards.iter().find(|(guard, _)| guard.target == Some(target));
    let (fault, failing) = guard.map(|(guard, edge)| (guard.fault, *edge)).unzip();
    if length > MAX_STEPS || fault.is_some_and(|fault| !fault.is_conclusive()) {
        return Ok(());
    }
    // These are decided on the program's run; the module must get to the same place.
    let is_delegated =
        matches!(fault, Some(Fault::MemoryLeak | Fault::UnfreedMemory | Fault::UninitializedRead));
    let (mut machine, leaving) = (Machine::new(derivation, graph, inputs, memory), graph.leaving());
    let (mut node, mut span) = (module.start, module.funcs[module.main.index()].span);
    let place = |span: Span| program.location(span).to_string();
    let differs = |span| ReplayError::Objects { place: place(span) };
    while failing.is_some() || derivation.nodes[node.index()] != Some(target) {
        machine.steps += 1;
        let Some(at) = machine.next_edge(&leaving, node) else {
            node = machine.leave(node).ok_or_else(|| differs(span))?;
            continue;
        };
        let op = &graph.edges[at].op;
        span = graph.edges[at].span;
        if machine.depends_on_padding(op, failing == Some(at)) {
            let what = HavocOrigin::Padding.unmodelled().unwrap_or_default();
            return Err(ReplayError::unmodelled(what, place(span)));
        }
        if failing == Some(at) && is_delegated && machine.unused == 0 {
            return Ok(());
        }
        // Only the program's run decides whether a pointer outside of its object ends an execution.
        let goes_on = match op.as_object() {
            Some(ObjectOp::Check(Check::Guard { is_fatal, .. })) => !is_fatal,
            Some(ObjectOp::Check(Check::InBounds(_) | Check::NoWrap(_))) => true,
            _ => false,
        };
        node = match machine.execute(at) {
            Ok(next) => next,
            Err(Stop::TooLong) => return Ok(()),
            Err(Stop::Violation) if failing == Some(at) => return Ok(()),
            Err(Stop::Violation) if goes_on => graph.edges[at].dst,
            Err(Stop::Violation) => return Err(differs(span)),
        };
        // The module takes more steps only for its checks and for the stores that are dead.
        if machine.steps > MAX_STEPS + 8 * length {
            return Err(differs(span));
        }
    }
    Ok(())
}

fn require(holds: bool) -> Result<(), Stop> {
    if holds { Ok(()) } else { Err(Stop::Violation) }
}

impl<'p> Machine<'p> {
    /// A machine for one of the two graphs of a module. The inputs are `given` for edges of the program.
    fn new(
        Derivation { module, input_edges, .. }: &'p Derivation,
        graph: &'p RawGraph,
        given: &[(EdgeId, i128)],
        memory: &'p BTreeMap<u64, u8>,
    ) -> Self {
        let (mut inputs, mut unused) = (FxHashMap::<_, VecDeque<_>>::default(), 0);
        for (edge, value) in given {
            if let Some(&at) = input_edges.get(edge)
                && at < graph.edges.len()
            {
                inputs.entry(at).or_default().push_back(*value);
                unused += 1;
            }
        }
        let mut locals = vec![Vec::new(); module.funcs.len()];
        for (index, var) in module.vars.iter().enumerate() {
            if let Scope::Local(func) = var.scope {
                locals[func.index()].push(VarId::new(index));
            }
        }
        let mut objects = Objects::new(memory);
        for object in &module.objects {
            let index = objects.create(object.addr, object.size, Kind::Declared);
            objects.all[index].is_constant = object.constant;
            objects.all[index].table.clone_from(&object.table);
            objects.all[index].is_live = object.scope == Scope::Global;
        }
        for stream in &module.standard_streams {
            objects.all[stream.index()].kind = Kind::Stream;
        }
        Self {
            module,
            graph,
            locals,
            vars: vec![Value::default(); module.vars.len()],
            objects,
            instances: (0..module.objects.len()).collect(),
            stack: Vec::new(),
            frames: Vec::new(),
            inputs,
            unused,
            memo: vec![(0, Value::default()); module.exprs.len()],
            steps: 0,
            startup: module.startup_edges_of(graph).into_iter().collect(),
            aligned_end: *module.machine.object_range().end() as u64 / 4 * 3,
            has_padding: false,
        }
    }

    fn next_edge(&mut self, leaving: &Adjacency, node: NodeId) -> Option<usize> {
        let mut edges = leaving.of(node.index()).iter().map(|&at| at as usize);
        edges.find(|&at| match self.graph.edges[at].op {
            Op::Assume { cond, truth } => {
                self.eval(cond).is_ok_and(|value| (value.number != 0) == truth)
            }
            _ => true,
        })
    }

    /// Whether padding decides if or where an operation takes place. A check matters only if it is to
    /// fail: otherwise some padding passes it, and any other ends the run at an earlier violation.
    fn depends_on_padding(&mut self, op: &Op, is_failing: bool) -> bool {
        if !self.has_padding {
            return false;
        }
        let operands = match (op, op.as_object()) {
            (Op::Assign { .. } | Op::Call { .. }, _) => return false,
            (_, Some(ObjectOp::Check(_))) if !is_failing => return false,
            (&Op::Store { addr, .. }, _) => cfa::ir::ShortList::from_slice(&[addr]),
            _ => op.operands(),
        };
        operands.into_iter().any(|id| self.eval(id).is_ok_and(|value| value.padding != 0))
    }

    fn input(&mut self, at: usize) -> Option<i128> {
        let value = self.inputs.get_mut(&at)?.pop_front()?;
        self.unused -= 1;
        Some(value)
    }

    /// Executes an edge, and returns the next node.
    fn execute(&mut self, at: usize) -> Result<NodeId, Stop> {
        let (module, edge) = (self.module, &self.graph.edges[at]);
        let is_protected = !self.startup.contains(&at);
        match edge.op {
            Op::Skip | Op::Assume { .. } => {}
            Op::Unsupported { .. } => return Err(Stop::Violation),
            Op::Assign { var, value } => self.vars[var.index()] = self.eval(value)?,
            Op::Havoc { var, origin: HavocOrigin::Padding } => {
                let padding = module.vars[var.index()].ty.wrap(-1);
                self.vars[var.index()] = Value { padding, ..Value::default() };
                self.has_padding = true;
            }
            // The run does not depend on the values for which it has no input.
            Op::Havoc { var, .. } => {
                let number = self.input(at).unwrap_or(0);
                self.vars[var.index()] =
                    Value { number, provenance: self.objects.input_provenance, padding: 0 };
            }
            Op::Call { callee, ref args, .. } => return self.enter(at, callee, args),
            Op::Load { var, addr, .. } => {
                let ty = module.vars[var.index()].ty;
                let range = self.range(addr, (ty.bits / 8).into(), false)?;
                self.vars[var.index()] = self.objects.load(range, ty);
            }
            Op::Store { addr, value, .. } => {
                let (ty, value) = (module.exprs.ty(value), self.eval(value)?);
                let range = self.range(addr, (ty.bits / 8).into(), is_protected)?;
                self.objects.store(range, ty, value);
            }
            Op::Zero { addr, size, .. } => {
                let size = self.eval(size)?.number;
                let range = self.range(addr, size, is_protected)?;
                self.fill(range, size, Value::default())?;
            }
            Op::Alloc { var, size, kind, .. } => {
                let size = self.eval(size)?.number as u64;
                self.vars[var.index()] = self.allocate(at, size, kind)?;
            }
            Op::Free { addr } => {
                if let Some(object) = self.freeable(addr)? {
                    self.objects.end_lifetime(object);
                }
            }
            Op::Object(ref op) => self.object_operation(op)?,
        }
        Ok(edge.dst)
    }

    fn enter(&mut self, call: usize, callee: FuncId, args: &[ExprId]) -> Result<NodeId, Stop> {
        let values: Vec<Value> =
            args.iter().map(|&arg| self.eval(arg)).collect::<Result<_, _>>()?;
        let locals = self.locals[callee.index()].iter();
        let saved = locals.map(|var| std::mem::take(&mut self.vars[var.index()])).collect();
        self.frames.push(Frame { call, saved, stack: self.stack.len() });
        let function = &self.module.funcs[callee.index()];
        for (param, value) in function.params.iter().zip(values) {
            self.vars[param.index()] = value;
        }
        Ok(function.body.expect("only functions with a body are called").entry)
    }

    /// Returns to the caller if `node` is the exit of a called function.
    fn leave(&mut self, node: NodeId) -> Option<NodeId> {
        let func = self.graph.func(node);
        let function = &self.module.funcs[func.index()];
        if function.body?.exit != node {
            return None;
        }
        let frame = self.frames.pop()?;
        let result = function.ret.map(|var| self.vars[var.index()]);
        for (var, value) in self.locals[func.index()].iter().zip(frame.saved) {
            self.vars[var.index()] = value;
        }
        for object in self.stack.drain(frame.stack..) {
            self.objects.end_lifetime(object);
        }
        let call = &self.graph.edges[frame.call];
        if let Some((var, value)) = call.op.written().zip(result) {
            self.vars[var.index()] = value;
        }
        Some(call.dst)
    }

    fn allocate(&mut self, at: usize, size: u64, kind: AllocKind) -> Result<Value, Stop> {
        let listed_at = self.input(at).ok_or(Stop::Violation)? as u64;
        let mut address = listed_at;
        if let Some(&align) = self.module.alignments.get(&at)
            && !address.is_multiple_of(align)
        {
            address = self.aligned_end.next_multiple_of(align);
            self.aligned_end = address + size + 1;
        }
        let (ends_with_frame, is_constant) = (!kind.is_supplied(), kind == AllocKind::ReadOnly);
        let kind = match kind {
            _ if Some(self.module.func_of(at)) == self.module.stream_allocator => Kind::Stream,
            AllocKind::Heap => Kind::Heap,
            AllocKind::Arguments
            | AllocKind::Static
            | AllocKind::Library
            | AllocKind::ReadOnly
            | AllocKind::Stack
            | AllocKind::VariableLength => Kind::Stack,
        };
        let object = self.objects.create(address, size, kind);
        self.objects.all[object].listed_at = listed_at;
        self.objects.all[object].is_constant = is_constant;
        if kind == Kind::Stack && ends_with_frame {
            self.stack.push(object);
        }
        Ok(self.objects.pointer(object))
    }

    fn range(&mut self, pointer: ExprId, bytes: i128, writes: bool) -> Result<Range, Stop> {
        let pointer = self.eval(pointer)?;
        self.objects.range(pointer, bytes, writes).ok_or(Stop::Violation)
    }

    /// The object that `free` would release; `None` for a null pointer.
    fn freeable(&mut self, pointer: ExprId) -> Result<Option<usize>, Stop> {
        if self.eval(pointer)?.number == 0 {
            return Ok(None);
        }
        let Range { object, offset } = self.range(pointer, 0, false)?;
        require(offset == 0 && self.objects.all[object].kind == Kind::Heap)?;
        Ok(Some(object))
    }

    /// The indices of so many bytes, if there are not too many.
    fn indices(bytes: i128) -> Result<std::ops::Range<u64>, Stop> {
        if bytes > MAX_STEPS.into() { Err(Stop::TooLong) } else { Ok(0..bytes as u64) }
    }

    fn fill(&mut self, range: Range, bytes: i128, value: Value) -> Result<(), Stop> {
        if value.number == 0
            && value.padding == 0
            && bytes == self.objects.all[range.object].size.into()
        {
            self.objects.clear(range.object);
            return Ok(());
        }
        for index in Self::indices(bytes)? {
            self.objects.write(range, index, value.byte(0));
        }
        Ok(())
    }

    fn object_operation(&mut self, op: &ObjectOp) -> Result<(), Stop> {
        match *op {
            ObjectOp::Check(check) => self.check(check)?,
            ObjectOp::Copy { size, .. } | ObjectOp::Fill { size, .. }
                if self.eval(size)?.number == 0 => {}
            ObjectOp::Copy { to, from, size, .. } => {
                let size = self.eval(size)?.number;
                let (to, from) = (self.range(to, size, true)?, self.range(from, size, false)?);
                for index in Self::indices(size)? {
                    self.objects.write(to, index, self.objects.read(from, index));
                }
            }
            ObjectOp::Fill { to, ref value, size } => {
                let size = self.eval(size)?.number;
                let value = match *value {
                    cfa::Filling::Byte(value) => self.eval(value)?,
                    cfa::Filling::Unmodelled { .. } => Value::default(),
                };
                let to = self.range(to, size, true)?;
                self.fill(to, size, value)?;
            }
            ObjectOp::Query { var, pointer, query } => {
                let answer = self.answer(pointer, query)?;
                self.vars[var.index()] =
                    Value::number(self.module.machine.size_type().wrap(answer));
            }
            ObjectOp::StorageLive(id) => {
                if !self.objects.all[self.instances[id.index()]].is_live {
                    let object = &self.module.objects[id.index()];
                    let instance = self.objects.create(object.addr, object.size, Kind::Declared);
                    self.instances[id.index()] = instance;
                    self.stack.push(instance);
                }
            }
            ObjectOp::StorageDead(pointer) | ObjectOp::Close(pointer) => {
                let pointer = self.eval(pointer)?;
                if let Some((object, _)) = self.objects.locate(pointer) {
                    self.objects.end_lifetime(object);
                }
            }
            ObjectOp::When(..) | ObjectOp::UnlessSameObject(..) => {
                unreachable!("only later passes emit these")
            }
        }
        Ok(())
    }

    fn locate(&mut self, pointer: ExprId) -> Result<Option<(usize, i128)>, Stop> {
        let pointer = self.eval(pointer)?;
        Ok(self.objects.locate(pointer))
    }

    fn answer(&mut self, pointer: ExprId, query: Query) -> Result<i128, Stop> {
        let found = self.locate(pointer)?;
        let object = found.map(|(object, _)| &self.objects.all[object]);
        Ok(match query {
            Query::Object => object.map_or(0, |object| object.address.into()),
            Query::Offset => found.map_or(self.eval(pointer)?.number, |(_, offset)| offset),
            Query::Size => object.map_or(0, |object| object.size.into()),
            Query::DynamicSize => match object {
                Some(object) if matches!(object.kind, Kind::Stack | Kind::Heap) => {
                    object.size.into()
                }
                _ => 0,
            },
            Query::IsUnknown => 0,
            Query::IsDevice { bytes } => {
                let (first, bytes) = (self.eval(pointer)?.number, self.eval(bytes)?.number);
                let is_inside = self.module.is_device_memory(first, first + bytes.max(1) - 1);
                (found.is_none() && is_inside).into()
            }
            Query::Accessible { bytes, write } => {
                let bytes = self.eval(bytes)?.number;
                self.range(pointer, bytes, write).is_ok().into()
            }
        })
    }

    fn check(&mut self, check: Check) -> Result<(), Stop> {
        let holds = match check {
            Check::Guard { cond, .. } => self.eval(cond)?.number == 0,
            Check::Access { pointer, bytes, write } => {
                let bytes = self.eval(bytes)?.number;
                self.range(pointer, bytes, write).is_ok()
            }
            Check::Disjoint { pointers, bytes } => {
                match (self.locate(pointers[0])?, self.locate(pointers[1])?) {
                    (Some((one, to)), Some((other, from))) if one == other => {
                        to + self.eval(bytes[0])?.number <= from
                            || from + self.eval(bytes[1])?.number <= to
                    }
                    _ => true,
                }
            }
            Check::Freeable(pointer) => self.freeable(pointer).is_ok(),
            Check::Stream(pointer) => self
                .locate(pointer)?
                .is_none_or(|(at, _)| self.objects.all[at].kind == Kind::Stream),
            Check::SameObject([left, right]) => {
                self.locate(left)?.map(|found| found.0) == self.locate(right)?.map(|found| found.0)
            }
            Check::NoWrap(pointer) => self.locate(pointer)?.is_none_or(|(object, offset)| {
                (-MARGIN..i128::from(self.objects.all[object].size) + MARGIN).contains(&offset)
            }),
            Check::InBounds(pointer) => match self.locate(pointer)? {
                Some((object, offset)) => {
                    (0..=self.objects.all[object].size.into()).contains(&offset)
                }
                None => !(1..MARGIN).contains(&self.eval(pointer)?.number),
            },
            Check::Initialised(_) | Check::NoLeaks(_) => true,
        };
        require(holds)
    }

    fn eval(&mut self, id: ExprId) -> Result<Value, Stop> {
        let (exprs, (step, known)) = (&self.module.exprs, self.memo[id.index()]);
        if step == self.steps {
            return Ok(known);
        }
        let expr = exprs.get(id);
        let value = match expr.kind {
            ExprKind::Var(var) => return Ok(self.vars[var.index()]),
            ExprKind::Pointer(PointerExpr::Address(object, offset)) => {
                let start = self.objects.pointer(self.instances[object.index()]);
                Value { number: expr.ty.wrap(start.number + i128::from(offset)), ..start }
            }
            ExprKind::Ite(cond, yes, no) => {
                let cond = self.eval(cond)?;
                let chosen = self.eval(if cond.number != 0 { yes } else { no })?;
                if cond.padding == 0 {
                    chosen
                } else {
                    Value { padding: expr.ty.wrap(-1), ..chosen }
                }
            }
            ExprKind::And(left, _) | ExprKind::Or(left, _)
                if let left = self.eval(left)?
                    && (left.number != 0) == matches!(expr.kind, ExprKind::Or(..)) =>
            {
                let padding = (left.padding != 0).into();
                Value { padding, ..Value::number((left.number != 0).into()) }
            }
            _ => {
                let mut operands = [Value::default(); 2];
                for (value, operand) in operands.iter_mut().zip(exprs.operands(id)) {
                    *value = self.eval(operand)?;
                }
                let number = cfa::eval::apply(expr, operands.map(|value| value.number));
                let provenance = provenance(&expr.kind, operands.map(|value| value.provenance));
                let padding = padding(expr, operands);
                Value { number: number.map_err(|_| Stop::Violation)?, provenance, padding }
            }
        };
        self.memo[id.index()] = (self.steps, value);
        Ok(value)
    }
}

/// The provenance of the result of an operator, given that of its operands.
fn provenance(kind: &ExprKind, operands: [Provenance; 2]) -> Provenance {
    match kind {
        ExprKind::Cast(_)
        | ExprKind::Pointer(PointerExpr::Expose(_) | PointerExpr::Offset { .. }) => operands[0],
        ExprKind::Cmp(..) | ExprKind::Not(_) | ExprKind::And(..) | ExprKind::Or(..) => {
            Provenance::None
        }
        _ if operands == [Provenance::None; 2] => Provenance::None,
        _ => Provenance::ByAddress,
    }
}

/// The bits of the result of an operator that depend on padding.
fn padding(expr: &cfa::Expr, [left, right]: [Value; 2]) -> i128 {
    let all = expr.ty.wrap(-1);
    match expr.kind {
        _ if left.padding == 0 && right.padding == 0 => 0,
        ExprKind::Cast(_) => expr.ty.wrap(left.padding),
        ExprKind::Binary(BinOp::BitOr | BinOp::BitXor, ..) => left.padding | right.padding,
        ExprKind::Binary(BinOp::BitAnd, ..) => {
            (left.padding | right.padding)
                & (left.number | left.padding)
                & (right.number | right.padding)
        }
        ExprKind::Binary(BinOp::Shl | BinOp::Shr, ..) if right.padding == 0 => {
            cfa::eval::apply(expr, [left.padding, right.number]).unwrap_or(all)
        }
        _ => all,
    }
}
