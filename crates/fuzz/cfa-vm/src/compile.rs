// SPDX-License-Identifier: Apache-2.0
//! Compiles the functions of a module to bytecode, in one pass over each.
//!
//! Nodes are laid out depth first, so that most edges fall through. Along such a path, equal
//! subexpressions are computed once (local value numbering), which matters because a guard repeats the
//! operands of its operation.

mod branches;
mod delegation;
mod expressions;
mod operations;
mod placement;
mod threads;
mod variants;

use std::sync::Arc;

use cfa::threads::Primitive;
use cfa::{Adjacency, ExprId, ExprKind, Fault, Module, NodeId, ObjectId, Op, Span, VarId};
use cfa_passes::{Executable, Storage};
use rustc_hash::FxHashMap;
use steps::Cost;

use crate::code::{Code, Function, LibraryFunction};
use crate::instruction::{Counter, Global, Instruction, Pc, Register};
use crate::layout::Layout;
use crate::observer::Occasion;

/// Compiling an edge to bytecode.
const COMPILED_EDGE_COST: Cost = Cost::new(500);

/// The maximum number of expression values that stay cached in registers from one CFA edge to the
/// next.
const MAX_KNOWN_VALUES: usize = 48;
/// The most jumps to jumps that are skipped.
const MAX_THREADED_JUMPS: usize = 8;

/// A place in the code whose position is not known yet. Until the end of its function, the target of a
/// jump is the number of a label.
#[derive(Clone, Copy, PartialEq, Eq)]
struct Label(usize);

#[derive(Clone, Copy, Default)]
struct LabelState {
    position: Option<Pc>,
    is_target: bool,
}

struct Compiler<'a> {
    executable: &'a Executable,
    module: &'a Module,
    is_skipped: &'a dyn Fn(Span, Fault) -> bool,
    leaving: Adjacency,
    /// The number of edges that enter each node.
    in_degrees: Vec<u32>,
    address_variables: placement::AddressVariables,
    variants: FxHashMap<VarId, cfa::PointerVariant>,
    /// For each expression, a Bloom filter of the variables that it reads.
    variable_filters: Vec<u64>,
    imports: FxHashMap<Arc<str>, LibraryFunction>,
    code: Code,
    /// The source span that newly emitted instructions get.
    span: Span,
    /// The location that newly emitted instructions leave.
    node: NodeId,
    current: FunctionState,
}

/// What is known about the function that is being compiled.
#[derive(Default)]
struct FunctionState {
    is_model: bool,
    registers: u32,
    exit: Option<Pc>,
    variables: FxHashMap<VarId, Register>,
    slots: FxHashMap<ObjectId, Register>,
    /// The local objects that have certainly been created when execution reaches the current
    /// instruction, and so need no further `Local` instruction.
    existing: Vec<ObjectId>,
    /// The registers for intermediate values; the first `used_temporaries` are taken.
    temporaries: Vec<Register>,
    used_temporaries: usize,
    /// The expressions whose values are in registers here.
    known: FxHashMap<ExprId, Register>,
    labels: Vec<LabelState>,
    node_labels: FxHashMap<NodeId, Label>,
    /// The worklist of CFA nodes that are jump targets and may not have been compiled yet.
    pending: Vec<NodeId>,
}

impl Code {
    /// Compiles a program without the guards that `is_skipped` accepts. Accesses are always checked.
    pub fn new(executable: Arc<Executable>, is_skipped: &dyn Fn(Span, Fault) -> bool) -> Self {
        let layout = Layout::of(executable.module.machine);
        Self::with_layout(executable, is_skipped, layout)
    }

    /// The program with all guards, and with all objects at other addresses. They keep their order.
    pub fn relocated(&self) -> Self {
        Self::with_layout(Arc::clone(&self.executable), &|_, _| false, self.layout.relocated())
    }

    fn with_layout(
        executable: Arc<Executable>,
        is_skipped: &dyn Fn(Span, Fault) -> bool,
        layout: Layout,
    ) -> Self {
        let module = &executable.module;
        steps::charge(COMPILED_EDGE_COST, module.graph.edges.len());
        let mut in_degrees = vec![0; module.graph.len()];
        for edge in &module.graph.edges {
            in_degrees[edge.dst.index()] += 1;
        }
        let has_body = |function: &cfa::FuncId| module.funcs[function.index()].body.is_some();
        let thread_body = module.function_of(Primitive::ThreadBody).filter(has_body);
        let mut compiler = Compiler {
            executable: &executable,
            module,
            is_skipped,
            leaving: module.graph.leaving(),
            in_degrees,
            address_variables: placement::AddressVariables::new(module),
            variants: variants::selected_variants(module),
            variable_filters: variable_filters(module),
            imports: FxHashMap::default(),
            code: Code {
                executable: Arc::clone(&executable),
                instructions: Vec::new(),
                spans: Vec::new(),
                nodes: Vec::new(),
                declarations: FxHashMap::default(),
                functions: Vec::new(),
                arguments: Vec::new(),
                switches: Vec::new(),
                guards: FxHashMap::default(),
                unsupported: FxHashMap::default(),
                obstacles: Vec::new(),
                imports: Vec::new(),
                thread_body,
                thread_locals: thread_body
                    .iter()
                    .flat_map(|_| module.thread_local_objects())
                    .collect(),
                thread_globals: Vec::new(),
                globals: FxHashMap::default(),
                layout,
                addresses: layout.place_declared(module),
                counters: 0,
            },
            span: Span::default(),
            node: module.start,
            current: FunctionState::default(),
        };
        // The library uses these even if no instruction does.
        for storage in executable.symbols.library_variables.values() {
            if let Storage::Variable(var) = *storage {
                compiler.global(var);
            }
        }
        for function in &module.funcs {
            let compiled = function.body.map(|body| compiler.function(function, body));
            compiler.code.functions.push(compiled);
        }
        let own = compiler.code.globals.iter().filter(|&(&var, _)| module.is_per_thread(var));
        compiler.code.thread_globals = own.map(|(_, &global)| global).collect();
        compiler.code
    }
}

fn filter_of(var: VarId) -> u64 {
    1 << (var.index() % 64)
}

fn variable_filters(module: &Module) -> Vec<u64> {
    let mut filters: Vec<u64> = Vec::with_capacity(module.exprs.len());
    for id in module.exprs.ids() {
        filters.push(match module.exprs.get(id).kind {
            ExprKind::Var(var) => filter_of(var),
            _ => module.exprs.operands(id).fold(0, |all, operand| all | filters[operand.index()]),
        });
    }
    filters
}

impl Compiler<'_> {
    fn function(&mut self, function: &cfa::Function, body: cfa::Body) -> Function {
        self.current = FunctionState { registers: 1, ..FunctionState::default() };
        self.current.is_model = function.span.file as usize >= self.module.library;
        for &param in &function.params {
            self.variable(param);
        }
        let (entry, counter) = (self.next_pc(), self.new_counters(1));
        let first_switch = self.code.switches.len();
        self.span = Span { end: function.span.start, ..function.span };
        self.current.pending.push(body.entry);
        while let Some(node) = self.current.pending.pop() {
            if !self.is_placed(node) {
                self.path_from(node, function, body.exit);
            }
        }
        self.resolve_labels(entry, first_switch);
        if self.current.registers as usize > Register::LIMIT {
            self.code.instructions[entry.index()] = Instruction::Unsupported;
            self.code.unsupported.insert(entry, "a function with over a million values".into());
        }
        let FunctionState { registers, variables, slots, exit, .. } =
            std::mem::take(&mut self.current);
        let slots = slots.into_values().collect();
        Function { entry, exit, counter, frame_size: registers as usize, slots, variables }
    }

    /// Emits the nodes from `start` on, until one has been emitted before or has no successor.
    fn path_from(&mut self, start: NodeId, function: &cfa::Function, exit: NodeId) {
        self.forget_values();
        let mut next = Some(start);
        while let Some(node) = next {
            let label = self.label_of(node);
            if self.is_placed(node) {
                return self.jump(label);
            }
            self.place(label);
            if self.in_degrees[node.index()] > 1 || self.current.known.len() > MAX_KNOWN_VALUES {
                self.forget_values();
            }
            self.node = node;
            if let Some(&(span, edges)) = self.executable.observed.loops.get(&node) {
                self.span = span;
                self.emit(Instruction::Inspect(Occasion::Iteration { edges }));
            }
            let edges = &self.module.graph.edges;
            let Some(edge) = self.leaving.of(node.index()).first().map(|&at| &edges[at as usize])
            else {
                return self.end_path(node == exit, function);
            };
            if edge.op != Op::Skip {
                self.span = edge.span;
            }
            self.switch_point_at(edge);
            next = match edge.op {
                Op::Assume { .. } => self.branch_at(node),
                _ => self.operation(edge).then_some(edge.dst),
            };
        }
    }

    fn end_path(&mut self, is_exit: bool, function: &cfa::Function) {
        if is_exit {
            let value = function.ret.map_or(Register::ZERO, |var| self.variable(var));
            self.span = Span { start: function.span.end.saturating_sub(1), ..function.span };
            self.current.exit = Some(self.next_pc());
            self.emit(Instruction::Return { value });
        } else {
            self.unsupported(Code::DEAD_END);
        }
    }

    fn next_pc(&self) -> Pc {
        Pc::new(self.code.instructions.len())
    }

    fn emit(&mut self, instruction: Instruction) {
        self.code.instructions.push(instruction);
        self.code.spans.push(self.span);
        self.code.nodes.push(self.node);
    }

    fn unsupported(&mut self, construct: &str) {
        self.code.unsupported.insert(self.next_pc(), construct.into());
        self.emit(Instruction::Unsupported);
    }

    /// Allocates `count` consecutive coverage counters and returns the first.
    fn new_counters(&mut self, count: usize) -> Counter {
        self.code.counters += count;
        Counter::new(self.code.counters - count)
    }

    fn new_register(&mut self) -> Register {
        self.current.registers += 1;
        Register(self.current.registers - 1)
    }

    /// The register of a local variable.
    fn variable(&mut self, var: VarId) -> Register {
        if let Some(&register) = self.current.variables.get(&var) {
            return register;
        }
        let register = self.new_register();
        self.current.variables.insert(var, register);
        register
    }

    fn global(&mut self, var: VarId) -> Global {
        let next = Global::new(self.code.globals.len());
        *self.code.globals.entry(var).or_insert(next)
    }

    /// Allocates a register for an intermediate value. The register stays reserved until the cache
    /// of expression values is cleared.
    fn temporary(&mut self) -> Register {
        if self.current.used_temporaries == self.current.temporaries.len() {
            let register = self.new_register();
            self.current.temporaries.push(register);
        }
        self.current.used_temporaries += 1;
        self.current.temporaries[self.current.used_temporaries - 1]
    }

    fn forget_values(&mut self) {
        self.current.known.clear();
        self.current.existing.clear();
        self.current.used_temporaries = 0;
    }

    /// Forgets the values that may depend on a variable.
    fn forget_uses_of(&mut self, var: VarId) {
        let filters = &self.variable_filters;
        self.current.known.retain(|expr, _| filters[expr.index()] & filter_of(var) == 0);
    }

    fn new_label(&mut self) -> Label {
        self.current.labels.push(LabelState::default());
        Label(self.current.labels.len() - 1)
    }

    fn label_of(&mut self, node: NodeId) -> Label {
        if let Some(&label) = self.current.node_labels.get(&node) {
            return label;
        }
        let label = self.new_label();
        self.current.node_labels.insert(node, label);
        label
    }

    fn is_placed(&self, node: NodeId) -> bool {
        let label = self.current.node_labels.get(&node);
        label.is_some_and(|label| self.current.labels[label.0].position.is_some())
    }

    /// Lets a label denote the next instruction.
    fn place(&mut self, label: Label) {
        self.current.labels[label.0].position = Some(self.next_pc());
        if self.current.labels[label.0].is_target {
            self.forget_values();
        }
    }

    /// Marks `label` as a jump target, and returns a placeholder position that `resolve_labels`
    /// later replaces.
    fn target(&mut self, label: Label) -> Pc {
        self.current.labels[label.0].is_target = true;
        Pc::new(label.0)
    }

    fn jump(&mut self, label: Label) {
        let target = self.target(label);
        self.emit(Instruction::Jump { target });
    }

    /// Replaces the labels in the jumps of the current function by positions.
    fn resolve_labels(&mut self, entry: Pc, first_switch: usize) {
        let Code { instructions, switches, .. } = &mut self.code;
        let labels = &self.current.labels;
        let position = |label: Pc| labels[label.index()].position.expect("all targets are placed");
        let unresolved = instructions[entry.index()..].to_vec();
        let resolve = |target: &mut Pc| {
            *target = position(*target);
            for _ in 0..MAX_THREADED_JUMPS {
                match unresolved[target.index() - entry.index()] {
                    Instruction::Jump { target: further } => *target = position(further),
                    _ => break,
                }
            }
        };
        for instruction in &mut instructions[entry.index()..] {
            if let Instruction::Jump { target }
            | Instruction::Branch { target, .. }
            | Instruction::BranchIfIn { target, .. } = instruction
            {
                resolve(target);
            }
        }
        for switch in &mut switches[first_switch..] {
            let cases = switch.cases.iter_mut().map(|(_, arm)| arm);
            for arm in cases.chain(&mut switch.table).chain([&mut switch.default]) {
                resolve(&mut arm.target);
            }
        }
    }
}
