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

use cfa::{AllocKind, EdgeId, Fault, HavocOrigin, IntTy, NodeId, Op, Operands, Program, RegionId};
use cfa_replay::RunInputs;
use cpa_core::Counterexample;
use rustc_hash::FxHashMap;

use crate::code::{Instr, Reg, RegTy};
use crate::{End, InputRequest, Inputs, Interpreter};

/// The most instructions that all repetitions of a run may execute together. `MAX_PATHS` limits the
/// number of repetitions.
const MAX_INSTRUCTIONS: u64 = 1 << 24;
const MAX_PATHS: usize = 1 << 8;
/// A repetition of a run may be this many times as long as the run, plus `EXTRA_LENGTH`. The limit
/// is needed because firmware that misses the target never ends.
const LENGTH_FACTOR: u64 = 4;
const EXTRA_LENGTH: u64 = 1 << 16;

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
    /// Repeats the run with these inputs, and returns how it depends on unmodelled values, with the
    /// number of instructions that this has taken. Without a `target` the run may end anywhere, and
    /// every tainted branch counts. Requires [`crate::Setup::chooses_unmodelled`].
    pub fn dependence(
        &mut self,
        program: &Program,
        inputs: &RunInputs,
        target: Option<NodeId>,
    ) -> (Dependence, u64) {
        let mut explorer = Explorer { machine: self, program, inputs, target, instructions: 0 };
        let dependence = match explorer.follow(&[], MAX_INSTRUCTIONS) {
            None => Dependence::Unknown,
            Some(path) if explorer.all_paths_arrive(&path) => Dependence::Independent,
            Some(path) if path.needs.is_empty() => Dependence::Unknown,
            Some(path) => Dependence::Needs(path.needs),
        };
        (dependence, explorer.instructions)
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
    /// The number of instructions that all repetitions of the run have executed so far.
    instructions: u64,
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
        let (mut paths, longest) =
            (1 + open.len(), LENGTH_FACTOR * self.instructions + EXTRA_LENGTH);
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
    /// the target, or if it takes more than `longest` instructions or all that are left.
    fn follow(&mut self, inverted: &[usize], longest: u64) -> Option<Path> {
        let last = MAX_INSTRUCTIONS.min(self.instructions + longest);
        self.machine.reset();
        let mut tracker = Tracker {
            registers: vec![None; self.machine.code.registers.initial.len()],
            machine: self.machine,
            program: self.program,
            inputs: Streams::new(self.program, self.inputs, inverted.is_empty()),
            inverted,
            saved: Vec::new(),
            bytes: BTreeMap::new(),
            origins: Vec::new(),
            choice: None,
            branches: 0,
            has_tainted_operand: false,
        };
        while self.instructions < last {
            self.instructions += 1;
            tracker.step();
            match (tracker.machine.end(), self.target) {
                (None, _) => {}
                (Some(&End::Target(node)), Some(target)) if node == target => {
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

/// An address in a shadow region or in the memory of the program.
type Location = (Option<RegionId>, u64);

/// Dynamic taint tracking for one run: records which registers and bytes depend on unmodelled
/// values, and where those affect the run.
struct Tracker<'a> {
    machine: &'a mut Interpreter,
    program: &'a Program,
    inputs: Streams<'a>,
    inverted: &'a [usize],
    registers: Vec<Option<Taint>>,
    saved: Vec<Option<Taint>>,
    bytes: BTreeMap<Location, Taint>,
    /// What each taint stands for, and whether the taint has reached a branch or another operand
    /// that affects the course of the run.
    origins: Vec<(Origin, bool)>,
    /// The current edge and the taint of the jumps that have chosen among the values of its conditional
    /// expressions. The results have that taint, as they would after a `Select`.
    choice: Option<(EdgeId, Taint)>,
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

    /// Executes one instruction, and propagates the taint of its operands to its result.
    fn step(&mut self) {
        use Instr::*;
        let edge = self.machine.code.places[self.machine.pc];
        self.choice.take_if(|(chosen_at, _)| *chosen_at != edge);
        match self.machine.code.instrs[self.machine.pc] {
            Copy(d, a) => {
                self.assign(d, &[a]);
                if let Op::Havoc { var, origin: HavocOrigin::Padding | HavocOrigin::Placement } =
                    self.program.edge(edge).op
                    && self.machine.code.registers.find(var) == Some(d)
                {
                    self.registers[d as usize] = Some(self.add(Origin::Unspecified));
                }
            }
            Complement(_, d, a) | Wrap(_, d, a) | Not(d, a) => self.assign(d, &[a]),
            FloatFn(_, _, d, a) | FloatFromInt(_, _, d, a) | FloatToFloat(_, d, a) => {
                self.assign(d, &[a]);
            }
            AddI32(d, a, b) | AddU32(d, a, b) | Add64(d, a, b) => self.assign(d, &[a, b]),
            SubI32(d, a, b) | SubU32(d, a, b) | Sub64(d, a, b) => self.assign(d, &[a, b]),
            MulI32(d, a, b) | MulU32(d, a, b) | Mul64(d, a, b) => self.assign(d, &[a, b]),
            And(d, a, b) | Or(d, a, b) | Xor(d, a, b) => self.assign(d, &[a, b]),
            Eq(d, a, b) | Ne(d, a, b) | LtS(d, a, b) | LeS(d, a, b) => self.assign(d, &[a, b]),
            LtU(d, a, b) | LeU(d, a, b) | MulOverflows(_, d, a, b) => self.assign(d, &[a, b]),
            Float(_, _, d, a, b) | FloatEq(_, d, a, b) => self.assign(d, &[a, b]),
            FloatLt(_, d, a, b) | FloatLe(_, d, a, b) => self.assign(d, &[a, b]),
            BothTrue(d, a, b) => self.connect(d, [a, b], false),
            AnyTrue(d, a, b) => self.connect(d, [a, b], true),
            Select(d, c, a, b) => self.select(edge, d, c, [a, b]),
            Div(_, d, a, b) | Rem(_, d, a, b) => {
                self.require(b);
                if self.machine.content(b) == -1 {
                    self.require(a);
                }
                self.assign(d, &[a, b]);
            }
            Shl(_, d, a, b) | Shr(_, d, a, b) => {
                self.require(b);
                self.assign(d, &[a, b]);
            }
            FloatToInt(_, _, d, a) | Alloc(d, a, _) => {
                self.require(a);
                self.assign(d, &[]);
            }
            JumpZero(a, to) | JumpNonzero(a, to) => return self.branch(&[a], to),
            JumpEq(a, b, to) | JumpNe(a, b, to) => return self.branch(&[a, b], to),
            JumpLtS(a, b, to) | JumpLeS(a, b, to) => return self.branch(&[a, b], to),
            JumpLtU(a, b, to) | JumpLeU(a, b, to) => return self.branch(&[a, b], to),
            Within(a, _) | Free(a) | StorePoison(_, a) => self.require(a),
            Arguments(_, a, size) => {
                self.require(a);
                self.require(size);
            }
            Load(kind, d, a) | LoadLazy(kind, d, a, _) => self.load(kind, d, a, None),
            ShadowLoad(kind, d, a, region) => self.load(kind, d, a, Some(region)),
            Store(kind, a, value) => self.store(kind, a, value, None),
            ShadowStore(kind, a, value, region) => self.store(kind, a, value, Some(region)),
            Zero(a, size) => self.zero(a, size, None),
            ShadowZero(a, size, region) => self.zero(a, size, Some(region)),
            FindLeak(d, ..) => {
                // Any unmodelled value might be the address of the object.
                let mut all = Vec::from_iter(self.bytes.values().copied().map(Some));
                all.extend(self.registers.iter().chain(&self.saved));
                self.registers[d as usize] = self.union(all);
            }
            Input(kind, d) => return self.input(edge, kind, d),
            StorageLive(func) => {
                for (address, size) in self.machine.code.local_objects[func.index()].clone() {
                    self.clear((None, address), size);
                }
            }
            Save(func) => {
                let frame = self.machine.code.registers.frames[func.index()];
                self.saved.extend_from_slice(&self.registers[frame.start..frame.end]);
            }
            Restore(func) => {
                let frame = self.machine.code.registers.frames[func.index()];
                let saved = self.saved.split_off(self.saved.len() - (frame.end - frame.start));
                self.registers[frame.start..frame.end].copy_from_slice(&saved);
            }
            Jump(_) | Loop(_) | JumpTaken(..) | Call(_) | Return | NeedValue(..) => {}
            StorageDead(_) | Seal | Step(_) => {}
            Target(_) | Halt(_) | Unsupported | Idle => {}
        }
        self.machine.single_step(&mut self.inputs);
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

    /// The taint of one or two registers together.
    fn taint_of(&mut self, operands: &[Reg]) -> Option<Taint> {
        let taints = [0, 1].map(|at| self.registers[*operands.get(at)? as usize]);
        self.union(taints)
    }

    fn assign(&mut self, target: Reg, operands: &[Reg]) {
        let taints = [self.taint_of(operands), self.choice.map(|(_, taint)| taint)];
        self.registers[target as usize] = self.union(taints);
    }

    /// Sets the taint of `target`, the result of a logical AND (`deciding` is false) or OR
    /// (`deciding` is true). The result is untainted if an untainted operand has the truth value
    /// `deciding`.
    fn connect(&mut self, target: Reg, operands: [Reg; 2], deciding: bool) {
        let is_settled = operands.iter().any(|&operand| {
            self.registers[operand as usize].is_none()
                && (self.machine.content(operand) != 0) == deciding
        });
        self.assign(target, if is_settled { &[] } else { &operands });
    }

    fn select(&mut self, edge: EdgeId, target: Reg, condition: Reg, [yes, no]: [Reg; 2]) {
        let (chosen, other) =
            if self.machine.content(condition) != 0 { (yes, no) } else { (no, yes) };
        // The call that has chosen a value replaces it, since it is outside the range of its results.
        if self.registers[chosen as usize].is_none()
            && let Some(taint) = self.registers[other as usize]
            && let (Origin::Value(need), _) = &mut self.origins[taint.0 as usize]
            && self.program.edge(need.edge).span == self.program.edge(edge).span
            && let Some(var) = self.program.edge(need.edge).op.written()
        {
            need.value = self.program.var(var).ty.wrap(self.machine.content(chosen));
        }
        self.assign(target, &[condition, chosen]);
    }

    /// Records that the run depends on the exact value of `operand`, such as an address, and hence
    /// on the unmodelled values that taint it. Does nothing for an untainted register.
    fn require(&mut self, operand: Reg) {
        if let Some(taint) = self.registers[operand as usize] {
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
            if let Some(register) = self.machine.code.registers.find(var) {
                self.require(register);
            }
        }
    }

    /// Executes a conditional jump to `destination`. If the `operands` are tainted, records the
    /// dependence, and takes the other way if this branch is among those to be inverted.
    fn branch(&mut self, operands: &[Reg], destination: u32) {
        let (next, destination) = (self.machine.pc + 1, destination as usize);
        let edge = self.machine.code.places[self.machine.pc];
        self.machine.single_step(&mut self.inputs);
        let Some(taint) = self.taint_of(operands) else { return };
        self.mark(taint);
        if !matches!(self.program.edge(edge).op, Op::Assume { .. }) {
            let taints = [Some(taint), self.choice.map(|(_, earlier)| earlier)];
            self.choice = self.union(taints).map(|taint| (edge, taint));
        }
        if self.inverted.contains(&self.branches) {
            self.machine.pc = if self.machine.pc == next { destination } else { next };
        }
        self.branches += 1;
    }

    /// Executes an input instruction of `edge`. The register `target` gets a new taint if the value
    /// is unmodelled, and is untainted otherwise.
    fn input(&mut self, edge: EdgeId, kind: RegTy, target: Reg) {
        self.machine.single_step(&mut self.inputs);
        self.registers[target as usize] = None;
        if crate::is_unmodelled(self.program, edge) {
            let mut sites = self.machine.active_calls().into_iter().chain([edge]);
            let site = sites.rfind(|&site| self.program.is_users(self.program.edge(site).span));
            let value = kind.value(self.machine.registers[target as usize]);
            let need = Need { edge, site: site.unwrap_or(edge), value };
            self.registers[target as usize] = Some(self.add(Origin::Value(need)));
        }
    }

    /// The byte locations of an access of type `kind` through the register `address`, in a shadow
    /// `region` or, for `None`, in program memory. Also records that the run depends on the
    /// address.
    fn access(
        &mut self,
        kind: RegTy,
        address: Reg,
        region: Option<RegionId>,
    ) -> impl Iterator<Item = Location> + use<> {
        self.require(address);
        let first = self.machine.registers[address as usize];
        (0..kind.bytes() as u64).map(move |offset| (region, first.wrapping_add(offset)))
    }

    fn load(&mut self, kind: RegTy, target: Reg, address: Reg, region: Option<RegionId>) {
        let mut taints = [None; size_of::<u64>()];
        for (taint, location) in taints.iter_mut().zip(self.access(kind, address, region)) {
            *taint = self.bytes.get(&location).copied();
        }
        self.registers[target as usize] = self.union(taints);
    }

    fn store(&mut self, kind: RegTy, address: Reg, value: Reg, region: Option<RegionId>) {
        for location in self.access(kind, address, region) {
            match self.registers[value as usize] {
                Some(taint) => self.bytes.insert(location, taint),
                None => self.bytes.remove(&location),
            };
        }
    }

    fn zero(&mut self, address: Reg, size: Reg, region: Option<RegionId>) {
        self.require(address);
        self.require(size);
        let [first, size] = [address, size].map(|reg| self.machine.registers[reg as usize]);
        self.clear((region, first), size);
    }

    fn clear(&mut self, first @ (region, address): Location, size: u64) {
        let range = first..(region, address.saturating_add(size));
        self.bytes.extract_if(range, |_, _| true).for_each(drop);
    }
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
