// SPDX-License-Identifier: Apache-2.0
//! The operations of the object-level IR, on one stack.

use std::collections::{BTreeMap, VecDeque};

use cfa::{
    Adjacency, AllocKind, Check, EdgeId, ExprId, Fault, Filling, FuncId, HavocOrigin, IntTy,
    MARGIN, Module, NodeId, ObjectId, ObjectOp, Op, Program, Query, RawGraph, Role, Scope, VarId,
};
use rustc_hash::{FxHashMap, FxHashSet};
use steps::Cost;

use crate::objects::{Kind, Objects, Provenance, Range, Value};
use crate::open_inputs::{OpenInputs, Question, Source};
use crate::stack::{Slots, Stack};

/// A step of the object-level interpreter.
const OBJECT_STEP_COST: Cost = Cost::new(180);

/// The limit on the steps of a replay on the module, and on the bytes of one copy or fill. A longer
/// run is accepted on the evidence of its replay on the flattened program.
pub(crate) const MAX_STEPS: u64 = 1 << 22;

/// The distance in bytes between objects for which the inputs have no address.
const GAP: u64 = 64;

/// Why a step is not completed.
#[derive(Clone, Copy)]
pub(crate) enum Stop {
    /// A check fails, or an access is invalid.
    Fault(Fault),
    /// The operation is undefined in another way, or unsupported.
    Undefined,
    /// The run is too long or too large to be followed.
    TooLong,
    /// The step depends on an open input. It has had no effect, and may be tried again.
    Undecided(Question),
    /// The step depends on something that open inputs do not stand for, which the text names.
    Unmodelled(&'static str),
}

impl From<Question> for Stop {
    fn from(question: Question) -> Self {
        Self::Undecided(question)
    }
}

pub(crate) struct Machine<'p> {
    pub(crate) module: &'p Module,
    graph: &'p RawGraph,
    pub(crate) slots: Slots,
    pub(crate) stack: Stack,
    pub(crate) objects: Objects<'p>,
    /// For each havoc or allocation edge, the queue of input values that its executions consume.
    inputs: FxHashMap<usize, VecDeque<i128>>,
    /// The number of input values that have not been consumed yet.
    pub(crate) unused: usize,
    /// The open inputs, whose values are chosen lazily. If this is `Some`, all inputs are open and
    /// `inputs` is empty.
    pub(crate) open_inputs: Option<OpenInputs>,
    /// Whether an allocation gets an address if the inputs have none for it.
    pub(crate) chooses_addresses: bool,
    /// Whether the instances of local objects get addresses of their own, as in a further thread.
    pub(crate) relocates_locals: bool,
    /// The value of each expression, with the step in which it was computed.
    pub(crate) memo: Vec<(u64, Value)>,
    pub(crate) steps: u64,
    /// How many more bytes all copies and fills together may write one by one.
    pub(crate) bytes_left: u64,
    pub(crate) startup: FxHashSet<usize>,
    /// Where the objects end whose addresses the machine has chosen.
    pub(crate) placed_end: u64,
    /// The local objects whose lifetimes have ended since this was last cleared, if inputs are open.
    pub(crate) expired: Vec<usize>,
    /// The numbers of the threads whose identifiers a later thread may have too.
    pub(crate) stale_identifiers: Vec<i128>,
    /// Whether the run has stored unspecified padding.
    has_padding: bool,
}

fn require(holds: bool, fault: Fault) -> Result<(), Stop> {
    if holds { Ok(()) } else { Err(Stop::Fault(fault)) }
}

impl<'p> Machine<'p> {
    /// Creates an interpreter for `graph`, which is the main graph or the replay graph of the
    /// module of `program`. The inputs are `given` by edges of the flattened program; `memory` has
    /// the contents of uninitialised memory.
    pub(crate) fn new(
        program: &'p Program,
        graph: &'p RawGraph,
        given: &[(EdgeId, i128)],
        memory: &'p BTreeMap<u64, u8>,
    ) -> Self {
        let mut machine = Self::without_inputs(&program.checked.module, graph, memory);
        for (edge, value) in given {
            if let Some(&at) = program.derivation.input_edges.get(edge)
                && at < graph.edges.len()
            {
                machine.inputs.entry(at).or_default().push_back(*value);
                machine.unused += 1;
            }
        }
        machine
    }

    /// A machine whose havocs all give 0. It needs no program.
    pub(crate) fn without_inputs(
        module: &'p Module,
        graph: &'p RawGraph,
        memory: &'p BTreeMap<u64, u8>,
    ) -> Self {
        let mut objects = Objects::new(memory);
        for object in &module.objects {
            let index = objects.create(object.addr, object.size, Kind::Declared);
            let created = objects.get_mut(index);
            created.is_constant = object.constant;
            created.table.clone_from(&object.table);
            created.is_live = object.scope == Scope::Global;
            created.is_librarys = object.visible.is_none();
        }
        for stream in &module.standard_streams {
            objects.get_mut(stream.index()).kind = Kind::Stream;
        }
        let slots = Slots::new(module);
        Self {
            module,
            graph,
            stack: Stack::new(&slots, module.main),
            slots,
            objects,
            inputs: FxHashMap::default(),
            unused: 0,
            bytes_left: u64::MAX,
            open_inputs: None,
            chooses_addresses: false,
            relocates_locals: false,
            memo: vec![(0, Value::default()); module.exprs.len()],
            steps: 0,
            startup: module.startup_edges_of(graph).into_iter().collect(),
            placed_end: *module.machine.object_range().end() as u64 / 4 * 3,
            expired: Vec::new(),
            stale_identifiers: Vec::new(),
            has_padding: false,
        }
    }

    /// The value of a variable; of a local one in the latest activation of its function.
    pub(crate) fn get(&self, var: VarId) -> Value {
        self.stack.get(&self.slots, var)
    }

    pub(crate) fn set(&mut self, var: VarId, value: Value) {
        self.stack.set(&self.slots, var, value);
    }

    /// The edge that is taken from a node; `None` if there is none.
    pub(crate) fn next_edge(
        &mut self,
        leaving: &Adjacency,
        node: NodeId,
    ) -> Result<Option<usize>, Stop> {
        for at in leaving.of(node.index()).iter().map(|&at| at as usize) {
            match self.graph.edges[at].op {
                Op::Assume { cond, truth } if self.holds(cond)? != truth => {}
                _ => return Ok(Some(at)),
            }
        }
        Ok(None)
    }

    /// Whether a branch condition, address or other controlling operand of `op` depends on
    /// unspecified padding. Copying padding does not count. A check counts only if it is the one
    /// expected to fail (`is_failing`): otherwise some padding passes it, and any other ends the
    /// run at an earlier violation.
    pub(crate) fn depends_on_padding(&mut self, op: &Op, is_failing: bool) -> bool {
        if !self.has_padding {
            return false;
        }
        let operands = match (op, op.as_object()) {
            (Op::Assign { .. } | Op::Call { .. }, _) => return false,
            (_, Some(ObjectOp::Check(_))) if !is_failing => return false,
            (&Op::Store { addr, .. }, _) => cfa::ir::ShortList::from([addr]),
            _ => op.operands(),
        };
        operands.into_iter().any(|id| self.eval(id).is_ok_and(|value| value.poison != 0))
    }

    fn input(&mut self, at: usize) -> Option<i128> {
        let value = self.inputs.get_mut(&at)?.pop_front()?;
        self.unused -= 1;
        Some(value)
    }

    /// Executes an edge, and returns the next node.
    pub(crate) fn execute(&mut self, at: usize) -> Result<NodeId, Stop> {
        steps::charge(OBJECT_STEP_COST, 1);
        let edge = &self.graph.edges[at];
        if let Op::Call { callee, ref args, .. } = edge.op {
            let values = self.arguments(args)?;
            return Ok(self.enter(Some(at), callee, &values));
        }
        self.perform(at, &edge.op)?;
        Ok(edge.dst)
    }

    /// Performs an operation of an edge that is no call.
    fn perform(&mut self, at: usize, op: &Op) -> Result<(), Stop> {
        let module = self.module;
        match *op {
            Op::Skip | Op::Assume { .. } => {}
            Op::Unsupported { .. } | Op::Call { .. } => return Err(Stop::Undefined),
            Op::Assign { var, value } => {
                let value = self.value_to_keep(at, value)?;
                self.set(var, value);
            }
            Op::Havoc { var, ref origin } => {
                let value = self.havoc(at, module.vars[var.index()].ty, origin);
                self.set(var, value);
            }
            Op::Load { var, addr, .. } => {
                let ty = module.vars[var.index()].ty;
                let range = self.range(addr, (ty.bits / 8).into(), false)?;
                let value = self.load(at, range, ty)?;
                self.set(var, value);
            }
            Op::Store { addr, value, .. } => {
                let ty = module.exprs.ty(value);
                let range = self.range(addr, (ty.bits / 8).into(), !self.startup.contains(&at))?;
                let value = self.value_to_keep(at, value)?;
                self.objects.store(range, ty, value);
            }
            Op::Zero { addr, size, .. } => {
                let size = self.number(size)?;
                let range = self.range(addr, size, !self.startup.contains(&at))?;
                self.fill(range, size, Value::default())?;
            }
            Op::Alloc { var, size, kind, .. } => {
                let size = self.number(size)? as u64;
                let object = self.allocate(at, size, kind)?;
                if module.vars[var.index()].role == Role::UnmodelledObject {
                    self.objects.get_mut(object).unwritten = Source::Unmodelled;
                }
                self.set(var, self.objects.pointer(object));
            }
            Op::Free { addr } => {
                if let Some(object) = self.freeable(addr)? {
                    self.objects.end_lifetime(object);
                }
            }
            Op::Object(ref op) => self.object_operation(at, op)?,
        }
        Ok(())
    }

    fn havoc(&mut self, at: usize, ty: IntTy, origin: &HavocOrigin) -> Value {
        if let Some(inputs) = &mut self.open_inputs {
            let provenance = Provenance::Input(inputs.read(ty, Source::of(origin), at));
            return Value { provenance, ..Value::default() };
        }
        if *origin == HavocOrigin::Padding {
            self.has_padding = true;
            return Value { poison: ty.wrap(-1), ..Value::default() };
        }
        // The run does not depend on the values for which it has no input.
        let number = self.input(at).unwrap_or(0);
        Value { number, provenance: self.objects.input_provenance, poison: 0 }
    }

    /// The values of the arguments of a call.
    pub(crate) fn arguments(&mut self, args: &[ExprId]) -> Result<Vec<Value>, Stop> {
        args.iter().map(|&arg| self.eval(arg)).collect()
    }

    /// Pushes a frame for `callee`, binds its parameters to `args`, and returns its entry node.
    /// `call` is the call edge; `None` for the first function of a thread.
    pub(crate) fn enter(&mut self, call: Option<usize>, callee: FuncId, args: &[Value]) -> NodeId {
        self.stack.push(&self.slots, call, callee);
        let function = &self.module.funcs[callee.index()];
        for (&param, &value) in function.params.iter().zip(args) {
            self.set(param, value);
        }
        function.body.expect("only functions with a body are called").entry
    }

    /// If `node` is the exit of a called function, pops its frame, passes on its result and returns
    /// the node after the call. Otherwise returns `None`.
    pub(crate) fn leave(&mut self, node: NodeId) -> Option<NodeId> {
        let function = &self.module.funcs[self.graph.func(node).index()];
        if function.body?.exit != node {
            return None;
        }
        let call = &self.graph.edges[self.stack.frames.last()?.call?];
        let result = function.ret.map(|var| self.get(var));
        let frame = self.stack.frames.pop()?;
        self.end_local_objects(frame.objects);
        if let Some((var, value)) = call.op.written().zip(result) {
            self.set(var, value);
        }
        Some(call.dst)
    }

    /// Ends the lifetimes of the local objects of the thread, except for the first `kept` ones.
    pub(crate) fn end_local_objects(&mut self, kept: usize) {
        for object in self.stack.objects.split_off(kept) {
            self.end_local_object(object);
        }
    }

    fn end_local_object(&mut self, object: usize) {
        if self.objects.all[object].is_live {
            self.objects.end_lifetime(object);
            self.expired.extend(self.open_inputs.is_some().then_some(object));
        }
    }

    /// A free address for an object, at some distance from the others.
    pub(crate) fn place(&mut self, size: u64, align: u64) -> Result<u64, Stop> {
        let address = (self.placed_end + GAP).next_multiple_of(GAP.max(align));
        if i128::from(address) + i128::from(size) > *self.module.machine.object_range().end() {
            return Err(Stop::TooLong);
        }
        self.placed_end = address + size;
        Ok(address)
    }

    fn allocate(&mut self, at: usize, size: u64, kind: AllocKind) -> Result<usize, Stop> {
        let align = self.module.alignments.get(&at).copied().unwrap_or(1);
        // As on a real stack, a loop uses the same address again.
        let earlier = self.stack.allocations.get(&at).map(|&object| &self.objects.all[object]);
        let vacant =
            earlier.filter(|it| !it.is_live && it.size == size).map(|it| it.address.into());
        let listed_at = match self.input(at).or(vacant) {
            Some(address) => address as u64,
            None if self.chooses_addresses => self.place(size, align)?,
            None => return Err(Stop::Undefined),
        };
        let address =
            if listed_at.is_multiple_of(align) { listed_at } else { self.place(size, align)? };
        let own_kind = match kind {
            _ if Some(self.module.func_of(at)) == self.module.stream_allocator => Kind::Stream,
            AllocKind::Heap => Kind::Heap,
            AllocKind::Static | AllocKind::Library | AllocKind::ReadOnly => Kind::Supplied,
            AllocKind::Arguments | AllocKind::Stack | AllocKind::VariableLength => Kind::Stack,
        };
        let index = self.objects.create(address, size, own_kind);
        let object = self.objects.get_mut(index);
        object.listed_at = listed_at;
        object.is_constant = kind == AllocKind::ReadOnly;
        if own_kind == Kind::Supplied || kind == AllocKind::Arguments {
            object.unwritten = Source::Environment;
        }
        if own_kind == Kind::Stack {
            self.stack.objects.push(index);
            self.stack.allocations.extend(self.open_inputs.is_some().then_some((at, index)));
        }
        Ok(index)
    }

    fn range(&mut self, pointer: ExprId, bytes: i128, writes: bool) -> Result<Range, Stop> {
        let pointer = self.pointer(pointer)?;
        let (first, last) = (pointer.number, pointer.number + bytes.max(1) - 1);
        match self.objects.range(pointer, bytes, writes) {
            Err(Fault::InvalidPointer) if self.module.is_device_memory(first, last) => Err(
                Stop::Unmodelled("a pointer to a device that is made from the bytes of an integer"),
            ),
            result => result.map_err(Stop::Fault),
        }
    }

    /// The object that `free` would release; `None` for a null pointer.
    fn freeable(&mut self, pointer: ExprId) -> Result<Option<usize>, Stop> {
        if !self.holds(pointer)? {
            return Ok(None);
        }
        let (object, offset) = self.locate(pointer)?.ok_or(Stop::Fault(Fault::InvalidFree))?;
        let found = &self.objects.all[object];
        require(found.is_live || found.kind != Kind::Heap, Fault::DoubleFree)?;
        require(offset == 0 && found.kind == Kind::Heap, Fault::InvalidFree)?;
        Ok(Some(object))
    }

    /// The indices `0..bytes` for a bytewise copy or fill. Fails with [`Stop::TooLong`] if there
    /// are too many bytes.
    fn indices(&mut self, bytes: i128) -> Result<std::ops::Range<u64>, Stop> {
        if bytes > MAX_STEPS.min(self.bytes_left).into() {
            return Err(Stop::TooLong);
        }
        self.bytes_left -= bytes as u64;
        Ok(0..bytes as u64)
    }

    fn fill(&mut self, range: Range, bytes: i128, value: Value) -> Result<(), Stop> {
        if value.number == 0
            && value.poison == 0
            && !matches!(value.provenance, Provenance::Input(_) | Provenance::Unmodelled)
            && bytes == self.objects.all[range.object].size.into()
        {
            self.objects.clear(range.object);
            return Ok(());
        }
        for index in self.indices(bytes)? {
            self.objects.write(range, index, value.byte(0));
        }
        Ok(())
    }

    fn object_operation(&mut self, at: usize, op: &ObjectOp) -> Result<(), Stop> {
        match *op {
            ObjectOp::Check(check) => self.check(check)?,
            ObjectOp::Copy { size, .. } | ObjectOp::Fill { size, .. } if !self.holds(size)? => {}
            ObjectOp::Copy { to, from, size, .. } => {
                let size = self.number(size)?;
                let (to, from) = (self.range(to, size, true)?, self.range(from, size, false)?);
                for index in self.indices(size)? {
                    let byte = self.byte_to_copy(from, index);
                    self.objects.write(to, index, byte);
                }
            }
            ObjectOp::Fill { to, ref value, size } => {
                let size = self.number(size)?;
                let value = match *value {
                    Filling::Byte(value) => self.eval(value)?,
                    Filling::Unmodelled { .. } if self.open_inputs.is_some() => {
                        Value { provenance: Provenance::Unmodelled, ..Value::default() }
                    }
                    Filling::Unmodelled { .. } => Value::default(),
                };
                // The library initialises its read-only objects by fills. Other fills follow a check.
                let object = self.range(to, size, false).map(|range| range.object);
                let is_supplied =
                    object.is_ok_and(|at| self.objects.all[at].kind == Kind::Supplied);
                let to = self.range(to, size, !is_supplied)?;
                self.fill(to, size, value)?;
            }
            ObjectOp::Query { var, pointer, query } => {
                let answer = self.answer(pointer, query)?;
                self.set(var, Value::number(self.module.machine.size_type().wrap(answer)));
            }
            ObjectOp::StorageLive(id) => self.start_lifetime(id)?,
            ObjectOp::StorageDead(pointer) => {
                if let Some((object, _)) = self.locate(pointer)? {
                    self.end_local_object(object);
                }
            }
            ObjectOp::Close(pointer) => {
                if let Some((object, _)) = self.locate(pointer)? {
                    self.objects.end_lifetime(object);
                }
            }
            ObjectOp::When(cond, ref op) => {
                if self.holds(cond)? {
                    self.perform(at, op)?;
                }
            }
            ObjectOp::UnlessSameObject(pointers, ref op) => {
                let (one, other) = (self.eval(pointers[0])?, self.eval(pointers[1])?);
                let object = |value: Value| self.objects.locate(value).map(|found| found.0);
                if object(one) != object(other) {
                    self.perform(at, op)?;
                }
            }
        }
        Ok(())
    }

    fn start_lifetime(&mut self, id: ObjectId) -> Result<(), Stop> {
        let (object, latest) = (&self.module.objects[id.index()], self.stack.instance(id));
        if self.objects.all[latest].is_live {
            if self.open_inputs.is_some() {
                self.objects.forget(latest);
            }
            return Ok(());
        }
        let address = if self.relocates_locals && latest == id.index() {
            self.place(object.size, object.align)?
        } else {
            self.objects.all[latest].address
        };
        let instance = self.objects.create(address, object.size, Kind::Declared);
        self.stack.instances.insert(id, instance);
        self.stack.objects.push(instance);
        Ok(())
    }

    /// The object of a pointer, live or not, and the offset in it.
    pub(crate) fn locate(&mut self, pointer: ExprId) -> Result<Option<(usize, i128)>, Stop> {
        let pointer = self.pointer(pointer)?;
        Ok(self.objects.locate(pointer))
    }

    fn answer(&mut self, pointer: ExprId, query: Query) -> Result<i128, Stop> {
        let found = self.locate(pointer)?;
        let object = found.map(|(object, _)| &self.objects.all[object]);
        Ok(match query {
            Query::Object => object.map_or(0, |object| object.address.into()),
            Query::Offset => match found {
                Some((_, offset)) => offset,
                None => self.number(pointer)?,
            },
            Query::Size => object.map_or(0, |object| object.size.into()),
            Query::DynamicSize => match object {
                Some(object)
                    if matches!(object.kind, Kind::Stack | Kind::Heap | Kind::Supplied) =>
                {
                    object.size.into()
                }
                _ => 0,
            },
            Query::IsUnknown => 0,
            Query::SameObject { other } => {
                found.zip(self.locate(other)?).is_some_and(|(own, other)| own.0 == other.0).into()
            }
            Query::IsDevice { bytes } => {
                let (first, bytes) = (self.number(pointer)?, self.number(bytes)?);
                let is_inside = self.module.is_device_memory(first, first + bytes.max(1) - 1);
                (found.is_none() && is_inside).into()
            }
            Query::Accessible { bytes, write } => {
                let (bytes, pointer) = (self.number(bytes)?, self.pointer(pointer)?);
                self.objects.range(pointer, bytes, write).is_ok().into()
            }
        })
    }

    fn check(&mut self, check: Check) -> Result<(), Stop> {
        match check {
            Check::Guard { cond, fault, .. } => require(!self.holds(cond)?, fault),
            Check::Access { pointer, bytes, write } => {
                let bytes = self.number(bytes)?;
                self.range(pointer, bytes, write).map(drop)
            }
            Check::Disjoint { pointers, bytes } => {
                let are_disjoint = match (self.locate(pointers[0])?, self.locate(pointers[1])?) {
                    (Some((one, to)), Some((other, from))) if one == other => {
                        to + self.number(bytes[0])? <= from || from + self.number(bytes[1])? <= to
                    }
                    _ => true,
                };
                require(are_disjoint, Fault::OverlappingCopy)
            }
            Check::Freeable(pointer) => self.freeable(pointer).map(drop),
            Check::Passable(pointer) => match self.locate(pointer)? {
                Some((object, _)) if !self.objects.all[object].is_live => {
                    self.range(pointer, 0, false).map(drop)
                }
                _ => Ok(()),
            },
            Check::Stream(pointer) => {
                let found = self.locate(pointer)?;
                let is_stream = found.is_none_or(|it| self.objects.all[it.0].kind == Kind::Stream);
                require(is_stream, Fault::Precondition)
            }
            Check::SameObject([left, right]) => {
                let (left, right) = (self.locate(left)?, self.locate(right)?);
                require(left.map(|it| it.0) == right.map(|it| it.0), Fault::UnrelatedPointers)
            }
            Check::NoWrap(pointer) => {
                let is_near = self.locate(pointer)?.is_none_or(|(object, offset)| {
                    (-MARGIN..i128::from(self.objects.all[object].size) + MARGIN).contains(&offset)
                });
                require(is_near, Fault::PointerWraparound)
            }
            Check::InBounds(pointer) => {
                let is_inside = match self.locate(pointer)? {
                    Some((object, offset)) => {
                        (0..=self.objects.all[object].size.into()).contains(&offset)
                    }
                    None => !(1..MARGIN).contains(&self.number(pointer)?),
                };
                require(is_inside, Fault::PointerLeavesObject)
            }
            // Only an `Execution` keeps track of these.
            Check::Initialised(_) | Check::NoLeaks(_) => Ok(()),
        }
    }
}
