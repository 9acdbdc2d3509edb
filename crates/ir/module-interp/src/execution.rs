// SPDX-License-Identifier: Apache-2.0
//! An execution of the object-level IR, step by step, whose state can be inspected.

use std::collections::BTreeMap;

use cfa::{
    Adjacency, Check, CheckedModule, EdgeId, Fault, HavocOrigin, IntTy, NodeId, ObjectId, ObjectOp,
    Op, Program, Roots, VarId,
};

use crate::machine::{Machine, Stop};
use crate::objects::{Kind, Provenance, Range, Value};
use crate::open_inputs::Source;

/// The inputs of a run of a program. Those that are missing are 0.
#[derive(Clone, Default, Debug)]
pub struct RunInputs {
    /// The values of havocs and the addresses of allocations, in the order of the run for each edge.
    pub values: Vec<(EdgeId, i128)>,
    /// The contents of uninitialised memory, by address.
    pub memory: BTreeMap<u64, u8>,
}

/// Identifies one run-time instance of an object. Each allocation, and each lifetime of a local, is
/// a separate instance.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub struct Instance(usize);

/// What has created an [`Instance`].
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Creator {
    /// The declaration of an object.
    Declaration(ObjectId),
    /// The allocation on the edge with this index.
    Allocation(usize),
}

/// What a value points to.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Pointing {
    /// Nothing: the value is a number.
    Nowhere,
    /// An object, live or not, at an offset in bytes.
    Into(Instance, i128),
    /// The value is computed from an address by integer arithmetic.
    ByAddress,
}

/// The value of a variable, or of some bytes.
#[derive(Clone, Copy, Debug)]
pub struct Concrete {
    /// The number, or the address.
    pub number: i128,
    /// The value's provenance.
    pub pointing: Pointing,
    /// Whether all bits are initialised; always true unless the module is checked for that.
    pub is_initialised: bool,
}

/// What [`Execution::step`] has done. Edges are given by their indices in the module.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Advance {
    /// The step has completed the given edge. A call edge is completed by the return.
    Completed(usize),
    /// The step has entered a function.
    Entered,
    /// The edge has a fault, or else is undefined in another way. That ends the execution.
    Failed(usize, Option<Fault>),
    /// The execution has ended, or cannot be followed further.
    Ended,
}

/// A concrete execution of a module that can be stepped and inspected, so that the self-check can
/// compare it with abstract states. Inputs are plain numbers and never point to objects.
pub struct Execution<'p> {
    machine: Machine<'p>,
    checks_initialisation: bool,
    /// The edges at which leaks are checked, each with a fault that it has a guard for.
    leak_guards: Vec<(EdgeId, Fault)>,
    leaving: &'p Adjacency,
    node: NodeId,
    /// The creator of each object instance, indexed by instance.
    creators: Vec<Creator>,
}

impl<'p> Execution<'p> {
    /// Starts an execution of the module of `program` with the `inputs` of a run of that program.
    /// `leaving` has the edges that leave each node of the module.
    pub fn new(program: &'p Program, leaving: &'p Adjacency, inputs: &'p RunInputs) -> Self {
        let graph = &program.checked.module.graph;
        let machine = Machine::new(program, graph, &inputs.values, &inputs.memory);
        Self::start(&program.checked, machine, leaving)
    }

    /// An execution of a module whose inputs are 0 unless they are [chosen](Self::choose_input). It ends
    /// before its copies and fills would write more than `max_bytes`.
    pub fn of_module(checked: &'p CheckedModule, leaving: &'p Adjacency, max_bytes: u64) -> Self {
        static NO_CONTENTS: BTreeMap<u64, u8> = BTreeMap::new();
        let module = &checked.module;
        let mut machine = Machine::without_inputs(module, &module.graph, &NO_CONTENTS);
        machine.bytes_left = max_bytes;
        Self::start(checked, machine, leaving)
    }

    fn start(checked: &'p CheckedModule, mut machine: Machine<'p>, leaving: &'p Adjacency) -> Self {
        let module = machine.module;
        let checks_initialisation = checked.options.faults.contains(&Fault::UninitializedRead);
        let guards = checked.guards.iter().filter(|guard| guard.fault.is_leak());
        let leak_guards = guards.map(|guard| (guard.edge, guard.fault)).collect();
        machine.objects.input_provenance = Provenance::None;
        machine.chooses_addresses = true;
        let declared = (0..module.objects.len()).map(ObjectId::new);
        let creators = declared.map(Creator::Declaration).collect();
        Self { machine, checks_initialisation, leak_guards, leaving, node: module.start, creators }
    }

    /// Sets the variable of the havoc that was just completed to a number of its type.
    pub fn choose_input(&mut self, var: VarId, number: i128) {
        self.machine.set(var, Value { number, ..self.machine.get(var) });
    }

    /// The current location.
    pub fn node(&self) -> NodeId {
        self.node
    }

    /// Takes the next edge, or returns from a function.
    pub fn step(&mut self) -> Advance {
        self.machine.steps += 1;
        let Some(at) = self.machine.next_edge(self.leaving, self.node).ok().flatten() else {
            let call = self.machine.stack.frames.last().and_then(|frame| frame.call);
            let Some((call, next)) = call.zip(self.machine.leave(self.node)) else {
                return Advance::Ended;
            };
            self.node = next;
            return Advance::Completed(call);
        };
        let op = &self.machine.module.graph.edges[at].op;
        self.node = match self.execute(at) {
            Ok(next) => next,
            Err(Stop::TooLong) => return Advance::Ended,
            Err(Stop::Fault(fault)) => return Advance::Failed(at, Some(fault)),
            Err(_) => return Advance::Failed(at, None),
        };
        if matches!(op, Op::Call { .. }) { Advance::Entered } else { Advance::Completed(at) }
    }

    fn execute(&mut self, at: usize) -> Result<NodeId, Stop> {
        let machine = &mut self.machine;
        let edge = &machine.module.graph.edges[at];
        let creator = match (&edge.op, edge.op.as_object()) {
            // These stand for other placements than the one of this execution.
            (_, Some(ObjectOp::UnlessSameObject(..))) => return Ok(edge.dst),
            (_, Some(ObjectOp::When(..))) => return Err(Stop::TooLong),
            (Op::Alloc { .. }, _) => Some(Creator::Allocation(at)),
            (_, Some(&ObjectOp::StorageLive(id))) => {
                // The declaration makes the contents indeterminate, also of a live object.
                machine.objects.forget(machine.stack.instance(id));
                Some(Creator::Declaration(id))
            }
            _ => None,
        };
        let next = machine.execute(at)?;
        if let Some(creator) = creator {
            self.creators.resize(machine.objects.all.len(), creator);
        }
        if self.checks_initialisation {
            self.track_initialisation(at)?;
        }
        if let Some(&ObjectOp::Check(Check::NoLeaks(roots))) = edge.op.as_object() {
            self.check_leaks(EdgeId::new(at), roots)?;
        }
        Ok(next)
    }

    /// Decides the guards against leaks at `edge`. Within a loop, memory need not be freed yet, so
    /// that fault has no guard there.
    fn check_leaks(&self, edge: EdgeId, roots: Roots) -> Result<(), Stop> {
        for (fault, roots) in [(Fault::MemoryLeak, roots), (Fault::UnfreedMemory, Roots::None)] {
            if self.leak_guards.contains(&(edge, fault)) && self.machine.has_leak(roots) {
                return Err(Stop::Fault(fault));
            }
        }
        Ok(())
    }

    /// Marks what the edge `at`, which has just been executed, leaves uninitialised, or decides its
    /// check of initialisation. The machine propagates the marks bit by bit.
    fn track_initialisation(&mut self, at: usize) -> Result<(), Stop> {
        let machine = &mut self.machine;
        let (op, is_startup) = (&machine.module.graph.edges[at].op, machine.startup.contains(&at));
        match (op, op.as_object()) {
            (&Op::Havoc { var, origin: HavocOrigin::Uninitialised | HavocOrigin::Padding }, _) => {
                let ty = machine.module.vars[var.index()].ty;
                let poison = if is_startup { 0 } else { ty.wrap(-1) };
                machine.set(var, Value { poison, ..machine.get(var) });
            }
            (Op::Alloc { .. }, _) if !is_startup => {
                let newest = machine.objects.get_mut(machine.objects.all.len() - 1);
                newest.is_poisoned =
                    newest.unwritten == Source::Uninitialised && newest.kind != Kind::Stream;
            }
            (_, Some(&ObjectOp::StorageLive(id))) => {
                machine.objects.get_mut(machine.stack.instance(id)).is_poisoned = true;
            }
            (_, Some(&ObjectOp::Check(Check::Initialised(value))))
                if machine.eval(value)?.poison != 0 =>
            {
                return Err(Stop::Fault(Fault::UninitializedRead));
            }
            _ => {}
        }
        Ok(())
    }

    fn concrete(&self, value: Value) -> Concrete {
        let pointing = match (value.provenance, self.machine.objects.locate(value)) {
            (Provenance::Object(_), Some((object, offset))) => {
                Pointing::Into(Instance(object), offset)
            }
            (Provenance::ByAddress, _) => Pointing::ByAddress,
            _ => Pointing::Nowhere,
        };
        let is_initialised = value.poison == 0 || !self.checks_initialisation;
        Concrete { number: value.number, pointing, is_initialised }
    }

    /// The value of a variable; of a local one in the latest activation of its function.
    pub fn variable(&self, var: VarId) -> Concrete {
        self.concrete(self.machine.get(var))
    }

    /// The latest instance of a declared object.
    pub fn declared(&self, object: ObjectId) -> Instance {
        Instance(self.machine.stack.instance(object))
    }

    /// The live objects on the heap, among them open streams.
    pub fn allocated(&self) -> impl Iterator<Item = Instance> {
        self.machine.allocated().map(Instance)
    }

    /// What has created an object.
    pub fn creator(&self, instance: Instance) -> Creator {
        self.creators[instance.0]
    }

    /// The size of an object in bytes.
    pub fn size(&self, instance: Instance) -> i128 {
        self.machine.objects.all[instance.0].size.into()
    }

    /// Whether the lifetime of an object has started and not ended.
    pub fn is_live(&self, instance: Instance) -> bool {
        self.machine.objects.all[instance.0].is_live
    }

    /// The value of `bytes` bytes at an offset, as an unsigned number; `None` outside of the
    /// object.
    pub fn load(&self, instance: Instance, offset: i128, bytes: i64) -> Option<Concrete> {
        if offset < 0 || offset + i128::from(bytes) > self.size(instance) {
            return None;
        }
        let range = Range { object: instance.0, offset: offset as u64 };
        let ty = IntTy { bits: 8 * bytes as u32, signed: false };
        Some(self.concrete(self.machine.objects.load(range, ty)))
    }
}
