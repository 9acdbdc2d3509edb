// SPDX-License-Identifier: Apache-2.0
//! Frame conditions at run time: what the current function or loop with a contract may write and free.
//!
//! The current frame is ghost state: a few ranges of objects, and the address of an object that was
//! allocated when it began. Addresses grow in the reference placement, so the objects above that one
//! are newer than the frame, and may be written. For that, all locals in memory are allocated dynamically.

use std::ops::Range;

use cfa::{
    Adjacency, AllocKind, BinOp, Builder, CmpOp, EdgeId, ExprId, ExprKind, Exprs, IntTy, Module,
    NodeId, ObjectId, Op, Query, RegionId, Scope, Var, VarId,
};
use cfa_analysis::OpEffect;
use itertools::Itertools;

use crate::iteration::Plans;
use crate::{Annotations, Sites};

/// The frame conditions of a module, and the writes that are compared with them.
#[derive(Clone)]
pub struct Frames {
    /// The ghost variables that describe the current frame, which code from the front end reads
    /// too.
    pub state: FrameState,
    /// The frames. Each frame precedes the frames that are nested in it.
    pub frames: Vec<Frame>,
    /// The writes that are compared with the current frame.
    pub tests: Vec<FrameTest>,
    /// Whether the module has the code for its frames already.
    pub(crate) is_instrumented: bool,
}

impl Frames {
    /// Creates an empty set of frames and tests.
    pub fn new(state: FrameState) -> Self {
        Self { state, frames: Vec::new(), tests: Vec::new(), is_instrumented: false }
    }
}

/// The global ghost variables that describe the current frame. They are initially 0.
#[derive(Clone, Copy)]
pub struct FrameState {
    /// The address of a marker object that was allocated when the current frame began; 0 if there
    /// is no frame. Objects at higher addresses are newer than the frame, and may be written.
    pub begin: VarId,
    /// Whether the current frame, or an enclosing frame, belongs to a loop.
    pub is_in_loop: VarId,
    /// Whether the current frame is a [`FrameKind::InferredLoop`].
    pub is_inferred: VarId,
}

/// What a frame belongs to.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum FrameKind {
    /// The frame applies during a call of a function with a contract, or during the evaluation of
    /// contract clauses.
    Call,
    /// A loop with a clause `assigns`.
    Loop,
    /// A loop without an `assigns` clause. Only such a frame contains global variables: all that
    /// the loop writes.
    InferredLoop,
}

/// A frame condition: the memory that a function or loop with a contract may write or free, and the
/// edges between which this restriction applies.
#[derive(Clone)]
pub struct Frame {
    /// What the frame belongs to.
    pub kind: FrameKind,
    /// For a loop, the node from which the targets get any values that satisfy the invariant.
    pub havoc: Option<NodeId>,
    /// The edge after which the frame is the current one.
    pub begin: EdgeId,
    /// The indices of the edges after which the previous frame is current again.
    pub ends: Vec<EdgeId>,
    /// What the frame permits, as evaluated when it begins.
    pub permits: Vec<Permit>,
    /// If this condition holds when the frame would begin, the previous frame stays current.
    pub unless: Option<ExprId>,
}

/// The permission to write some bytes, or to free an object.
#[derive(Clone, Copy)]
pub struct Permit {
    /// The address of the first writable byte, or of the object that may be freed.
    pub start: ExprId,
    /// The number of bytes; `None` for freeing.
    pub size: Option<ExprId>,
    /// A bit-field that may be written besides the bytes at `start`. In the permit that a write
    /// needs, the bit-field to which the written bytes belong.
    pub bit_field: Option<BitField>,
}

impl Permit {
    /// The permission that `op` needs: to write a range, or to free or close an object. `None` if it
    /// does neither.
    pub fn needed_by(op: &Op, exprs: &mut Exprs, vars: &[Var], size_type: IntTy) -> Option<Self> {
        let effect = OpEffect::of(op);
        let (start, size) = match effect.store {
            Some(store) => (store.address, Some(store.size.in_bytes(exprs, vars, size_type))),
            None => (effect.released()?, None),
        };
        Some(Self { start, size, bit_field: None })
    }
}

/// A bit-field in memory.
#[derive(Clone, Copy)]
pub struct BitField {
    /// The address of the bit-field's storage unit.
    pub unit: ExprId,
    /// The width of the storage unit in bits.
    pub unit_bits: u32,
    /// The position of the bit-field's lowest bit in the storage unit.
    pub shift: u32,
    /// The width of the bit-field in bits.
    pub width: u32,
}

impl BitField {
    /// A number other than 0 that tells the bit-field from the other bit-fields at its address, and
    /// fits in 16 bits.
    fn number(self) -> i128 {
        ((self.unit_bits.ilog2() * 64 + self.shift) * 128 + self.width).into()
    }
}

/// A test of whether the current frame permits a write or a deallocation.
#[derive(Clone)]
pub struct FrameTest {
    /// A placeholder assignment. The pass replaces its value by the condition that the current
    /// frame lacks the permission.
    pub edge: EdgeId,
    /// The permission that is needed.
    pub needed: Permit,
}

/// The ghost variables that hold one [`Permit`]. The range from 1 to 0 stands for freeing.
struct Slot {
    object: VarId,
    start: VarId,
    end: VarId,
    /// The [number](BitField::number) of a bit-field at `start`, or 0. It exists if any frame lists one.
    bit_field: Option<VarId>,
}

/// The ghost variables that hold the current frame condition at run time, with one slot for each
/// permitted range.
pub(crate) struct Slots {
    state: FrameState,
    slots: Vec<Slot>,
}

/// Replaces the loops with contracts by single iterations, and adds the code for all frames.
pub(crate) fn instrument(module: &mut Module, annotations: &mut Annotations, sites: &mut Sites) {
    let Some(mut frames) = annotations.frames.take_if(|frames| !frames.is_instrumented) else {
        return;
    };
    annotations.frames = Some(Frames { is_instrumented: true, ..Frames::new(frames.state) });
    let contracts = &annotations.loop_contracts;
    let plans = Plans::new(module, contracts, &annotations.long_jumps);
    let counts = frames.frames.iter().map(|frame| frame.permits.len());
    let slots = Slots::new(module, &frames, counts.fold(plans.most_targets(contracts), usize::max));
    plans.apply(module, contracts, &slots, &mut frames, sites);
    let always_permitted = AlwaysPermitted::of(module, &frames.frames);
    // A handler must see neither targets that violate their invariant, nor one half of a frame.
    let atomic = &mut annotations.firmware.interrupts.atomic;
    // Where one edge ends several frames, the code that is inserted last runs first.
    for frame in &frames.frames {
        let mut restoring = Vec::new();
        Builder::after(module, frame.begin.index(), |code| {
            let first = frame.havoc.unwrap_or(code.current);
            restoring = slots.begin(code, frame);
            atomic.push([first, code.current]);
        });
        for &end in &frame.ends {
            Builder::after(module, end.index(), |code| {
                let first = code.current;
                restoring.iter().for_each(|op| code.emit(op.clone()));
                atomic.push([first, code.current]);
            });
        }
    }
    for &FrameTest { edge, needed } in &frames.tests {
        let Op::Assign { var, mut value } = module.graph[edge].op else {
            unreachable!("the front end emits an assignment for each test");
        };
        if always_permitted.includes(module, needed) {
            value = module.exprs.truth_const(false);
        } else {
            Builder::before(module, edge.index(), |code| value = slots.is_outside(code, needed));
        }
        module.graph[edge].op = Op::Assign { var, value };
    }
}

/// Some bytes of an object with static storage.
struct StaticBytes {
    object: ObjectId,
    offsets: Range<i128>,
}

impl StaticBytes {
    /// The static bytes at `start`; `None` unless `start` is a constant address in an object with
    /// static storage and `size` is constant.
    fn at(module: &Module, start: ExprId, size: ExprId) -> Option<Self> {
        let (object, offset) = module.exprs.as_address(start)?;
        let (first, size) = (i128::from(offset), module.exprs.as_const(size)?);
        let is_static = module.objects[object.index()].scope == Scope::Global;
        is_static.then_some(Self { object, offsets: first..first + size })
    }

    fn includes(&self, other: &Self) -> bool {
        self.object == other.object
            && self.offsets.start <= other.offsets.start
            && other.offsets.end <= self.offsets.end
    }
}

/// For each frame, the static bytes that it certainly lists. A write to bytes that all of them list needs no
/// test. That is so for the writes of a handler, which may run in any frame.
struct AlwaysPermitted(Vec<Vec<StaticBytes>>);

impl AlwaysPermitted {
    fn of(module: &Module, frames: &[Frame]) -> Self {
        let ends = module.graph.edges.iter().map(|edge| edge.dst.index());
        let entering = Adjacency::with_items(module.graph.len(), ends.zip(0..));
        let listed = |frame: &Frame, permit: &Permit| {
            let value = |id| value_after(module, &entering, frame.begin.index(), id);
            StaticBytes::at(module, value(permit.start)?, value(permit.size?)?)
        };
        let of_frame =
            |frame: &Frame| frame.permits.iter().filter_map(|it| listed(frame, it)).collect();
        Self(frames.iter().map(of_frame).collect())
    }

    fn includes(&self, module: &Module, needed: Permit) -> bool {
        let written = needed.size.and_then(|size| StaticBytes::at(module, needed.start, size));
        written.is_some_and(|written| {
            self.0.iter().all(|listed| listed.iter().any(|bytes| bytes.includes(&written)))
        })
    }
}

/// The constant value of the expression `id` after `edge`, if `id` is a constant or a local whose
/// only reaching definition assigns a constant. `entering` has the edges into each node.
fn value_after(module: &Module, entering: &Adjacency, edge: usize, id: ExprId) -> Option<ExprId> {
    let var = match module.exprs.get(id).kind {
        ExprKind::Var(var) if module.vars[var.index()].scope != Scope::Global => var,
        _ => return module.exprs.is_constant(id).then_some(id),
    };
    let edges = &module.graph.edges;
    let defines = |at: usize| edges[at].op.written() == Some(var);
    let earlier = |at: usize| {
        let all = if defines(at) { &[] } else { entering.of(edges[at].src.index()) };
        all.iter().map(|&at| at as usize)
    };
    let definitions = cfa::reachable([edge], earlier).into_iter().filter(|&at| defines(at));
    match edges[definitions.exactly_one().ok()?].op {
        Op::Assign { value, .. } if module.exprs.is_constant(value) => Some(value),
        _ => None,
    }
}

impl Slots {
    fn new(module: &mut Module, frames: &Frames, count: usize) -> Self {
        let mut permits = frames.frames.iter().flat_map(|frame| &frame.permits);
        let has_bit_fields = permits.any(|permit| permit.bit_field.is_some());
        let (word, value, mut ops) = (module.machine.size_type(), module.word(0), Vec::new());
        let mut variable = || {
            let var = module.ghost("(frame)", word, Scope::Global);
            ops.push(Op::Assign { var, value });
            var
        };
        let slot = |_| Slot {
            object: variable(),
            start: variable(),
            end: variable(),
            bit_field: has_bit_fields.then(&mut variable),
        };
        let slots = (0..count).map(slot).collect();
        Builder::at_startup(module, ops);
        Self { state: frames.state, slots }
    }

    /// Emits code that makes `frame` the current frame condition. Returns the operations that
    /// restore the previous one.
    fn begin(&self, code: &mut Builder<'_>, frame: &Frame) -> Vec<Op> {
        let FrameState { begin, is_in_loop, is_inferred } = self.state;
        let (word, func) = (code.module.machine.size_type(), code.module.graph.func(code.current));
        let (zero, one) = (code.module.word(0), code.module.word(1));
        let marker = code.temporary(word);
        let (kind, region) = (AllocKind::Heap, RegionId::SHARED);
        code.emit(Op::Alloc { var: marker, size: one, kind, region });
        let addr = code.module.read(marker);
        code.module.pointers.insert(addr);
        let mut values = vec![
            (begin, code.query(Query::Object, addr)),
            (is_inferred, if frame.kind == FrameKind::InferredLoop { one } else { zero }),
        ];
        code.emit(Op::Free { addr });
        if frame.kind != FrameKind::Call {
            values.push((is_in_loop, one));
        }
        for (at, slot) in self.slots.iter().enumerate() {
            let [object, start, end] = match frame.permits.get(at) {
                None => [zero; 3],
                Some(&Permit { start, size: None, .. }) => {
                    [code.query(Query::Object, start), one, zero]
                }
                Some(&Permit { start, size: Some(size), .. }) => {
                    let [object, offset] =
                        [Query::Object, Query::Offset].map(|query| code.query(query, start));
                    [object, offset, code.module.exprs.binary(BinOp::Add, offset, size)]
                }
            };
            values.extend([(slot.object, object), (slot.start, start), (slot.end, end)]);
            let bit_field = frame.permits.get(at).and_then(|permit| permit.bit_field);
            let number = code.module.word(bit_field.map_or(0, BitField::number));
            values.extend(slot.bit_field.map(|var| (var, number)));
        }
        let mut restoring = Vec::new();
        for &(var, _) in &values {
            let saved = code.module.ghost("frame", word, Scope::Local(func));
            let old = code.module.read(var);
            code.emit(Op::Assign { var: saved, value: old });
            restoring.push(Op::Assign { var, value: code.module.read(saved) });
        }
        let assign = |code: &mut Builder<'_>| {
            values.into_iter().for_each(|(var, value)| code.emit(Op::Assign { var, value }));
        };
        match frame.unless {
            Some(is_omitted) => {
                let begins = code.module.exprs.not(is_omitted);
                code.when(begins, assign);
            }
            None => assign(code),
        }
        restoring
    }

    /// Builds the run-time condition that the current frame forbids writes to global variables that
    /// are not in memory. Every frame does so, except that of a loop without an `assigns` clause.
    pub(crate) fn forbids_variables(&self, code: &mut Builder<'_>) -> ExprId {
        let [begin, is_inferred] =
            [self.state.begin, self.state.is_inferred].map(|var| code.module.read(var));
        let is_listed = code.module.exprs.not(is_inferred);
        code.module.exprs.and(begin, is_listed)
    }

    /// Emits code that tests the write or free `needed` against the current frame, and returns the
    /// condition that it is not permitted.
    pub(crate) fn is_outside(&self, code: &mut Builder<'_>, needed: Permit) -> ExprId {
        let Permit { start: pointer, size, bit_field } = needed;
        let bit_field = bit_field.filter(|_| self.slots.iter().any(|it| it.bit_field.is_some()));
        let bit_field =
            bit_field.map(|it| (code.query(Query::Offset, it.unit), code.module.word(it.number())));
        let [object, offset] =
            [Query::Object, Query::Offset].map(|query| code.query(query, pointer));
        let module = &mut *code.module;
        let begin = module.read(self.state.begin);
        // A pointer without an object fails another check.
        let is_old = module.exprs.cmp(CmpOp::Lt, object, begin);
        let mut is_outside = module.exprs.and(object, is_old);
        if let Some(size) = size {
            is_outside = module.exprs.and(size, is_outside);
        }
        for slot in &self.slots {
            let [listed, start, end] =
                [slot.object, slot.start, slot.end].map(|var| module.read(var));
            let listed_bit_field = slot.bit_field.map(|var| module.read(var));
            let exprs = &mut module.exprs;
            let mut is_covered = match size {
                Some(size) => {
                    let limit = exprs.binary(BinOp::Add, offset, size);
                    let (from, to) =
                        (exprs.cmp(CmpOp::Le, start, offset), exprs.cmp(CmpOp::Le, limit, end));
                    exprs.and(from, to)
                }
                None => exprs.cmp(CmpOp::Lt, end, start),
            };
            if let Some(((unit, number), listed)) = bit_field.zip(listed_bit_field) {
                let (has_unit, has_number) =
                    (exprs.cmp(CmpOp::Eq, unit, start), exprs.cmp(CmpOp::Eq, number, listed));
                let is_listed = exprs.and(has_unit, has_number);
                is_covered = exprs.or(is_covered, is_listed);
            }
            let is_same = exprs.cmp(CmpOp::Eq, object, listed);
            let is_listed = exprs.and(is_same, is_covered);
            let is_other = exprs.not(is_listed);
            is_outside = exprs.and(is_outside, is_other);
        }
        is_outside
    }
}
