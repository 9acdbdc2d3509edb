// SPDX-License-Identifier: Apache-2.0
//! Compilation of functions, locations and operations to bytecode.

mod accesses;

use cfa::Program;
use cfa::Step;
use cfa::ids::{EdgeId, ExprId, FuncId, NodeId, VarId};
use cfa::ir::{HavocOrigin, Op, Scope};
use cfa_analysis::CallGraph;
use indexmap::IndexSet;
use rustc_hash::{FxHashMap, FxHashSet};
use steps::Cost;

use crate::code::{Instr, Reg, RegTy, Registers};
use crate::definite_assignment::{DefiniteAssignment, gives_value, lazy_value};
use crate::leaks::RootTable;
use crate::variables::Variables;
use crate::{NanSign, Setup, Storage, TooLarge};

/// Compiling an edge for the interpreter.
const COMPILED_EDGE_COST: Cost = Cost::new(500);

/// A program translated into the register bytecode of the interpreter.
#[derive(Clone, Debug)]
pub struct Code {
    pub(crate) instrs: Vec<Instr>,
    /// The edge that each instruction belongs to.
    pub(crate) places: Vec<EdgeId>,
    pub(crate) registers: Registers,
    /// Objects with fixed addresses that live from the start: address and size.
    pub(crate) global_objects: Vec<(u64, u64)>,
    /// The addresses and sizes of the `global_objects` that are constant.
    pub(crate) constant_objects: Vec<(u64, u64)>,
    /// The contents of the constant objects that have tables, each with its address.
    pub(crate) tables: Vec<(u64, std::sync::Arc<cfa::Table>)>,
    /// The objects with fixed addresses of each function.
    pub(crate) local_objects: Vec<Vec<(u64, u64)>>,
    /// The lowest and highest address at which an access may start, for each bounds check
    /// `Instr::Within`.
    pub(crate) ranges: Vec<(u64, u64)>,
    pub(crate) roots: RootTable,
    pub(crate) storage: Storage,
    pub(crate) heap_start: u64,
    pub(crate) pointer_bits: u32,
    /// The pause locations, sorted by code offset.
    pub(crate) pauses: Vec<(u32, NodeId)>,
}

impl Code {
    /// Compiles a program.
    ///
    /// # Errors
    ///
    /// If it needs more than 2^16 registers.
    pub fn new(program: &Program, setup: &Setup<'_>) -> Result<Code, TooLarge> {
        steps::charge(COMPILED_EDGE_COST, program.edges.len());
        let mut compiler = Compiler::new(program, setup)?;
        compiler.program()?;
        Ok(compiler.finish())
    }
}

/// A jump target, possibly not yet bound.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Label(u32);

pub(crate) struct Compiler<'p> {
    pub(crate) program: &'p Program,
    pub(crate) setup: &'p Setup<'p>,
    pub(crate) variables: Variables,
    assigned: DefiniteAssignment<'p>,
    pub(crate) registers: Registers,
    instrs: Vec<Instr>,
    places: Vec<EdgeId>,
    pauses: Vec<(u32, NodeId)>,
    labels: Vec<Option<u32>>,
    of_nodes: Vec<Option<Label>>,
    of_funcs: Vec<Option<Label>>,
    pending_funcs: Vec<FuncId>,
    recursive: FxHashSet<FuncId>,
    local_objects: Vec<Vec<(u64, u64)>>,
    /// The variables of each function that have an initialisation flag.
    flagged_locals: Vec<Vec<VarId>>,
    /// The last edge of the initialisation of globals, which enters the body of `main`. Constant
    /// objects become read-only there.
    sealing: Option<EdgeId>,
    edge: EdgeId,
    /// The possibly uninitialised variables that the current edge reads.
    pub(crate) uninit_reads: Vec<VarId>,
    /// The registers that hold expressions already computed for the current edge, for reuse as
    /// common subexpressions.
    pub(crate) memo: FxHashMap<ExprId, Reg>,
    pub(crate) journal: Vec<ExprId>,
    pub(crate) conditions: u32,
    temporaries: usize,
    ranges: IndexSet<(u64, u64)>,
}

impl<'p> Compiler<'p> {
    fn new(program: &'p Program, setup: &'p Setup<'p>) -> Result<Self, TooLarge> {
        let variables = Variables::new(program);
        let assigned = DefiniteAssignment::new(program, &variables, setup);
        let mut used: FxHashSet<VarId> =
            program.funcs.iter().flat_map(|f| f.params.iter().copied().chain(f.ret)).collect();
        for edge in &program.edges {
            used.extend(variables.read_by(&edge.op));
            used.extend(edge.op.written());
        }
        let registers = Registers::new(
            program,
            |var| used.contains(&var),
            |var| assigned.flagged.contains(&var),
        )?;
        let mut local_objects = vec![Vec::new(); program.funcs.len()];
        for object in &program.objects {
            if let Scope::Local(func) = object.scope {
                local_objects[func.index()].push((object.addr, object.size));
            }
        }
        let mut flagged_locals = vec![Vec::new(); program.funcs.len()];
        for var in (0..program.vars.len()).map(VarId::new) {
            if let Scope::Local(func) = program.var(var).scope
                && assigned.flagged.contains(&var)
            {
                flagged_locals[func.index()].push(var);
            }
        }
        Ok(Compiler {
            flagged_locals,
            program,
            setup,
            variables,
            assigned,
            registers,
            instrs: Vec::new(),
            places: Vec::new(),
            pauses: Vec::new(),
            labels: Vec::new(),
            of_nodes: vec![None; program.nodes.len()],
            of_funcs: vec![None; program.funcs.len()],
            pending_funcs: Vec::new(),
            recursive: recursive(program),
            local_objects,
            sealing: sealing(program),
            edge: EdgeId::new(0),
            uninit_reads: Vec::new(),
            memo: FxHashMap::default(),
            journal: Vec::new(),
            conditions: 0,
            temporaries: 0,
            ranges: IndexSet::new(),
        })
    }

    pub(crate) fn emit(&mut self, instr: Instr) {
        self.instrs.push(instr);
        self.places.push(self.edge);
    }

    pub(crate) fn temporary(&mut self) -> Result<Reg, TooLarge> {
        self.temporaries += 1;
        self.registers.temporary(self.temporaries - 1)
    }

    pub(crate) fn label(&mut self) -> Label {
        self.labels.push(None);
        Label(self.labels.len() as u32 - 1)
    }

    pub(crate) fn bind(&mut self, label: Label) {
        self.labels[label.0 as usize] = Some(self.instrs.len() as u32);
    }

    fn is_bound(&self, label: Label) -> bool {
        self.labels[label.0 as usize].is_some()
    }

    pub(crate) fn jump(&mut self, label: Label) {
        self.emit(if self.is_bound(label) { Instr::Loop(label.0) } else { Instr::Jump(label.0) });
    }

    /// Emits a conditional jump forwards.
    pub(crate) fn jump_if(&mut self, mut instr: Instr, label: Label) {
        debug_assert!(!self.is_bound(label), "only unconditional jumps lead backwards");
        *destination(&mut instr).expect("a jump") = label.0;
        self.emit(instr);
    }

    fn of_node(&mut self, node: NodeId) -> Label {
        if let Some(label) = self.of_nodes[node.index()] {
            return label;
        }
        let label = self.label();
        self.of_nodes[node.index()] = Some(label);
        label
    }

    fn of_func(&mut self, func: FuncId) -> Label {
        if let Some(label) = self.of_funcs[func.index()] {
            return label;
        }
        let label = self.label();
        self.of_funcs[func.index()] = Some(label);
        self.pending_funcs.push(func);
        label
    }

    fn program(&mut self) -> Result<(), TooLarge> {
        let program = self.program;
        self.prologue(program.main)?;
        self.locations(program.entry)?;
        while let Some(func) = self.pending_funcs.pop() {
            let label = self.of_func(func);
            self.bind(label);
            self.prologue(func)?;
            self.locations(program.func(func).body.expect("called functions have bodies").entry)?;
        }
        Ok(())
    }

    /// A call site of the function, preferably in user code.
    fn call_of(&self, func: FuncId) -> EdgeId {
        let program = self.program;
        let is_call = |edge: &EdgeId| matches!(program.edge(*edge).op, Op::Call { callee, .. } if callee == func);
        let mut calls = (0..program.edges.len()).map(EdgeId::new).filter(is_call);
        let is_own = |edge: &EdgeId| program.is_users(program.edge(*edge).span);
        calls.clone().find(is_own).or_else(|| calls.next()).unwrap_or(self.edge)
    }

    /// Emits the code at the entry of `func`, which starts the lifetimes of its local objects and
    /// marks its locals as uninitialised. A recursive function with local objects at fixed
    /// addresses is unsupported.
    fn prologue(&mut self, func: FuncId) -> Result<(), TooLarge> {
        let program = self.program;
        if !self.local_objects[func.index()].is_empty() {
            if self.recursive.contains(&func) {
                // A second activation would share the objects of the first.
                self.edge = self.call_of(func);
                self.emit(Instr::Unsupported);
            }
            self.emit(Instr::StorageLive(func));
        }
        let params = &program.func(func).params;
        let locals = self.flagged_locals[func.index()].iter().filter(|var| !params.contains(var));
        let flags = Vec::from_iter(locals.filter_map(|&var| self.registers.flag(var)));
        let zero = self.registers.constant(0)?;
        for flag in flags {
            self.emit(Instr::Copy(flag, zero));
        }
        Ok(())
    }

    /// Emits bytecode for all locations that are reachable from `start` within its function.
    fn locations(&mut self, start: NodeId) -> Result<(), TooLarge> {
        let mut branches: Vec<(Label, EdgeId)> = Vec::new();
        let mut next = Some(start);
        loop {
            let node = match next.take() {
                Some(node) => node,
                None => match branches.pop() {
                    Some((label, edge)) => {
                        self.bind(label);
                        self.branch(edge)
                    }
                    None => return Ok(()),
                },
            };
            let label = self.of_node(node);
            if self.is_bound(label) {
                self.jump(label);
            } else {
                self.bind(label);
                if self.setup.pauses.contains(&node) {
                    let here = self.label();
                    self.emit(Instr::Loop(here.0));
                    self.bind(here);
                    self.pauses.push((self.instrs.len() as u32, node));
                }
                next = self.location(node, &mut branches)?;
            }
        }
    }

    /// Emits the instrumentation of a branch and returns its destination.
    fn branch(&mut self, edge: EdgeId) -> NodeId {
        self.edge = edge;
        if self.setup.steps {
            self.emit(Instr::Step(Step::Edge(edge)));
        }
        self.program.edge(edge).dst
    }

    /// Compiles `node` and its leaving edges, and returns the location to compile next; `None` if
    /// the path ends. A branch that is jumped to is added to `branches`, with its label, to be
    /// compiled later.
    fn location(
        &mut self,
        node: NodeId,
        branches: &mut Vec<(Label, EdgeId)>,
    ) -> Result<Option<NodeId>, TooLarge> {
        let program = self.program;
        if self.setup.targets.contains(&node) {
            self.emit(Instr::Target(node));
            return Ok(None);
        }
        match program.node(node).leaving[..] {
            [] => {
                let func = program.node(node).func;
                if program.func(func).body.is_some_and(|body| body.exit == node) {
                    if !self.local_objects[func.index()].is_empty() {
                        self.emit(Instr::StorageDead(func));
                    }
                    self.emit(Instr::Return);
                } else {
                    self.emit(Instr::Halt(node));
                }
                Ok(None)
            }
            [only] => {
                self.begin(only);
                self.operation(only)?;
                if self.sealing == Some(only) {
                    self.emit(Instr::Seal);
                }
                let ends = matches!(program.edge(only).op, Op::Unsupported { .. });
                Ok((!ends).then_some(program.edge(only).dst))
            }
            ref leaving
                if leaving
                    .iter()
                    .any(|edge| !matches!(program.edge(*edge).op, Op::Assume { .. })) =>
            {
                // Only in automata made by hand, as in tests.
                for &edge in leaving {
                    self.edge = edge;
                    let label = self.label();
                    self.jump_if(Instr::JumpTaken(edge, 0), label);
                    branches.push((label, edge));
                }
                self.emit(Instr::Unsupported);
                Ok(None)
            }
            [yes, no, ..] => {
                self.begin(yes);
                let Op::Assume { cond, .. } = program.edge(yes).op else {
                    unreachable!("looked at above")
                };
                let otherwise = self.label();
                self.condition(cond, false, otherwise)?;
                branches.push((otherwise, no));
                Ok(Some(self.branch(yes)))
            }
        }
    }

    fn begin(&mut self, edge: EdgeId) {
        self.edge = edge;
        self.memo.clear();
        self.journal.clear();
        self.conditions = 0;
        self.temporaries = 0;
        self.uninit_reads.clear();
        if self.assigned.is_complete(edge) {
            return;
        }
        let read = self.variables.read_by(&self.program.edge(edge).op);
        self.uninit_reads =
            read.filter(|var| self.assigned.is_maybe_uninit(self.program, edge, *var)).collect();
    }

    /// Emits code that sets the initialisation flag of `var` to `has_value`, if the variable has a
    /// flag.
    fn mark(&mut self, var: VarId, has_value: bool) -> Result<(), TooLarge> {
        if let Some(flag) = self.registers.flag(var) {
            let value = self.registers.constant(u64::from(has_value))?;
            self.emit(Instr::Copy(flag, value));
        }
        Ok(())
    }

    fn operation(&mut self, id: EdgeId) -> Result<(), TooLarge> {
        let op = &self.program.edge(id).op;
        if self.setup.steps && !matches!(op, Op::Call { .. }) {
            self.emit(Instr::Step(Step::Edge(id)));
        }
        let kind = |var: VarId| RegTy::of(self.program.var(var).ty);
        match op {
            Op::Skip => Ok(()),
            Op::Assume { .. } => unreachable!("assumptions come in pairs"),
            Op::Assign { var, value } => {
                let target = self.registers.var(*var);
                let uninit_reads = match lazy_value(self.program, op) {
                    // Compute without checks and propagate the poison.
                    Some(_) => std::mem::take(&mut self.uninit_reads),
                    None => Vec::new(),
                };
                if uninit_reads.is_empty() {
                    self.value_into(*value, target)?;
                    return self.mark(*var, true);
                }
                // The variable may be one of those that the value depends on.
                let has_value = self.temporary()?;
                let one = self.registers.constant(1)?;
                self.emit(Instr::Copy(has_value, one));
                for flag in uninit_reads
                    .iter()
                    .filter_map(|var| self.registers.flag(*var))
                    .collect::<Vec<_>>()
                {
                    self.emit(Instr::BothTrue(has_value, has_value, flag));
                }
                self.value_into(*value, target)?;
                if let Some(flag) = self.registers.flag(*var) {
                    self.emit(Instr::Copy(flag, has_value));
                }
                Ok(())
            }
            Op::Havoc { var, origin } => {
                if !gives_value(origin, self.setup) {
                    return self.mark(*var, false);
                }
                let target = self.registers.var(*var);
                if *origin == HavocOrigin::NanBits {
                    let negative = self.setup.nans == Some(NanSign::Negative);
                    let sign = u64::from(negative) << (self.program.var(*var).ty.bits - 1);
                    let sign = self.registers.constant(sign)?;
                    self.emit(Instr::Copy(target, sign));
                } else if matches!(origin, HavocOrigin::Placement | HavocOrigin::Padding) {
                    let zero = self.registers.constant(0)?;
                    self.emit(Instr::Copy(target, zero));
                } else if let HavocOrigin::LeakedObject(roots) = *origin {
                    let func = self.program.node(self.program.edge(id).src).func;
                    self.emit(Instr::FindLeak(target, roots, func));
                } else {
                    self.emit(Instr::Input(kind(*var), target));
                }
                self.mark(*var, true)
            }
            _ if self.program.is_shadow(op) => self.shadow_access(op),
            Op::Load { .. }
            | Op::Store { .. }
            | Op::Zero { .. }
            | Op::Alloc { .. }
            | Op::Free { .. } => self.access(op),
            Op::Call { callee, args, result } => self.call(id, *callee, args, *result),
            Op::Unsupported { .. } => {
                self.emit(Instr::Unsupported);
                Ok(())
            }
            Op::Object(_) => cfa::removed_by_passes(),
        }
    }

    fn call(
        &mut self,
        id: EdgeId,
        callee: FuncId,
        args: &[ExprId],
        result: Option<VarId>,
    ) -> Result<(), TooLarge> {
        let function = self.program.func(callee);
        let recursive = self.recursive.contains(&callee);
        if recursive {
            let values =
                args.iter().map(|&arg| self.argument(arg)).collect::<Result<Vec<_>, _>>()?;
            self.emit(Instr::Save(callee));
            for (&param, value) in function.params.iter().zip(values) {
                self.emit(Instr::Copy(self.registers.var(param), value));
            }
        } else {
            for (&param, &arg) in function.params.iter().zip(args) {
                self.value_into(arg, self.registers.var(param))?;
            }
        }
        for &param in &function.params {
            self.mark(param, true)?;
        }
        if self.setup.steps {
            self.emit(Instr::Step(Step::Enter(id)));
        }
        let label = self.of_func(callee);
        self.emit(Instr::Call(label.0));
        if self.setup.steps {
            self.emit(Instr::Step(Step::Leave(id)));
        }
        let ret = function.ret.filter(|_| result.is_some());
        let flag = ret
            .filter(|_| self.assigned.no_result.contains(&callee))
            .and_then(|ret| self.registers.flag(ret));
        let mut value = ret.map(|ret| self.registers.var(ret));
        let mut has_value = flag;
        if recursive {
            // The registers of the callee may be those of the caller.
            for reg in [&mut value, &mut has_value].into_iter().flatten() {
                let saved = self.temporary()?;
                self.emit(Instr::Copy(saved, *reg));
                *reg = saved;
            }
            self.emit(Instr::Restore(callee));
        }
        let (Some(result), Some(value), Some(ret)) = (result, value, ret) else { return Ok(()) };
        match (has_value, self.registers.flag(result)) {
            (Some(has_value), _) if self.program.var(result).scope == Scope::Global => {
                self.emit(Instr::NeedValue(has_value, ret));
                self.emit(Instr::Copy(self.registers.var(result), value));
                self.mark(result, true)
            }
            (Some(has_value), Some(flag)) => {
                self.emit(Instr::Copy(self.registers.var(result), value));
                self.emit(Instr::Copy(flag, has_value));
                Ok(())
            }
            _ => {
                self.emit(Instr::Copy(self.registers.var(result), value));
                self.mark(result, true)
            }
        }
    }

    /// The value of an argument in a register that does not change when parameters are written.
    fn argument(&mut self, arg: ExprId) -> Result<Reg, TooLarge> {
        let value = self.value(arg)?;
        if self.program.exprs.as_const(arg).is_some() {
            return Ok(value);
        }
        let saved = self.temporary()?;
        self.emit(Instr::Copy(saved, value));
        Ok(saved)
    }

    fn finish(mut self) -> Code {
        for (at, instr) in self.instrs.iter_mut().enumerate() {
            if let Some(to) = destination(instr) {
                *to = self.labels[*to as usize].expect("all labels are bound");
            }
            if *instr == Instr::Loop(at as u32) {
                *instr = Instr::Idle;
            }
        }
        let globals = || self.program.objects.iter().filter(|object| object.scope == Scope::Global);
        Code {
            // In the order of the code.
            pauses: self.pauses,
            places: self.places,
            roots: RootTable::new(self.program, &self.registers, self.recursive.iter().copied()),
            registers: self.registers,
            global_objects: globals().map(|object| (object.addr, object.size)).collect(),
            constant_objects: globals()
                .filter(|o| o.constant)
                .map(|object| (object.addr, object.size))
                .collect(),
            tables: globals().filter_map(|it| Some((it.addr, it.table.clone()?))).collect(),
            local_objects: self.local_objects,
            ranges: self.ranges.into_iter().collect(),
            storage: self.setup.storage,
            heap_start: self.program.heap_start(),
            pointer_bits: self.program.machine.size_type().bits,
            instrs: self.instrs,
        }
    }
}

/// Where a jump or call leads.
fn destination(instr: &mut Instr) -> Option<&mut u32> {
    match instr {
        Instr::Jump(to)
        | Instr::Loop(to)
        | Instr::JumpZero(_, to)
        | Instr::JumpNonzero(_, to)
        | Instr::JumpEq(_, _, to)
        | Instr::JumpNe(_, _, to)
        | Instr::JumpLtS(_, _, to)
        | Instr::JumpLeS(_, _, to)
        | Instr::JumpLtU(_, _, to)
        | Instr::JumpLeU(_, _, to)
        | Instr::JumpTaken(_, to)
        | Instr::Call(to) => Some(to),
        _ => None,
    }
}

/// The recursive functions.
fn recursive(program: &Program) -> FxHashSet<FuncId> {
    let mut found: FxHashSet<FuncId> = CallGraph::new(program).recursive().into_iter().collect();
    // `main` is active from the start.
    let calls_main = |op: &Op| matches!(op, Op::Call { callee, .. } if *callee == program.main);
    if program.edges.iter().any(|edge| calls_main(&edge.op)) {
        found.insert(program.main);
    }
    found
}

/// The last edge of the initialisation of global variables.
fn sealing(program: &Program) -> Option<EdgeId> {
    let entry = program.func(program.main).body?.entry;
    let mut at = program.entry;
    let mut last = None;
    let mut seen = FxHashSet::default();
    while at != entry && seen.insert(at) {
        let [only] = program.node(at).leaving[..] else { return None };
        last = Some(only);
        at = program.edge(only).dst;
    }
    last
}
