// SPDX-License-Identifier: Apache-2.0
//! A whole program: the tables of its entities.

use std::sync::Arc;

use crate::checked::CheckedModule;
use crate::checks::{Faults, Guard};
use crate::derivation::Derivation;
use crate::exprs::Exprs;
use crate::firmware::Firmware;
use crate::ids::{EdgeId, ExprId, FuncId, NodeId, ObjectId, RegionId, VarId};
use crate::ir::{Edge, Function, HavocOrigin, Node, Object, Op, Region, Scope, Span, Var};
use crate::location::Location;
use crate::loops::Loops;
use crate::machine_model::{Dialect, MachineModel};
use crate::marks::Mark;
use crate::names::LoopStatement;
use crate::objects::PointerExpr;
use crate::roles::FunctionRole;
use crate::sites::LoopSites;

/// A source file.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Source {
    /// The file's name for messages.
    pub name: String,
    /// The file's text: preprocessed C, as [`plain_text::decode`] gives it.
    pub text: String,
}

/// The semantics of calls to functions with neither a definition nor a model.
#[derive(Clone, Copy, PartialEq, Eq, Default, Debug)]
pub enum UndefinedFunctions {
    /// The call returns any value and may change whatever is reachable from its arguments.
    #[default]
    Havoc,
    /// The call is not supported.
    Error,
    /// The call returns any value and changes nothing, whatever its arguments are, which is an
    /// assumption.
    Skip,
    /// The convention of SV-COMP's tasks: as [`Self::Skip`], except for the C library and builtins.
    /// Pointers from the environment do not point to variables whose address is never taken.
    Competition,
}

/// When `malloc` and its relatives return a null pointer.
#[derive(Clone, Copy, PartialEq, Eq, Default, Debug)]
pub enum Allocation {
    /// Allocation never fails, whatever the size: the rule of SV-COMP.
    #[default]
    NeverFails,
    /// Allocation fails exactly if the size exceeds [`MachineModel::largest_object`].
    FailsIfTooLarge,
    /// Allocation always fails if the size exceeds [`MachineModel::largest_object`], and otherwise
    /// nondeterministically.
    MayFail,
}

/// How often the heads of loop statements may be visited, if [`crate::Fault::UnwindingBound`] is
/// checked.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Unwinding {
    /// The bound of the loops that have none of their own.
    pub default: Option<u32>,
    /// The bounds of individual loops, each as the name of the function, the number of the loop
    /// within that function, and the bound.
    pub loops: Vec<(String, u32, u32)>,
}

/// Options of the front end.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Options {
    /// The properties of the target platform, such as the sizes of the basic types.
    pub machine: MachineModel,
    /// The compiler and the standard.
    pub dialect: Dialect,
    /// The function where the program starts.
    pub entry: String,
    /// What a call of a function without body means.
    pub undefined_functions: UndefinedFunctions,
    /// The functions that the user has deliberately left without a body. Their calls are no
    /// [missing code](crate::Fault::MissingCode), even if a header declares them.
    pub deliberate_stubs: Vec<String>,
    /// The files with the user's specifications of functions without a body.
    pub specifications: Vec<Source>,
    /// When allocation fails.
    pub allocation: Allocation,
    /// Whether line markers say where the text comes from, as in the output of a preprocessor.
    pub line_markers: bool,
    /// Whether [`Program::loop_sites`] is filled. Skip edges are then not contracted, so that
    /// every loop statement keeps locations of its own.
    pub loop_sites: bool,
    /// Whether an expression is unsupported if not all its evaluation orders can be covered.
    /// Otherwise one order is assumed. Implied by `loop_sites`.
    pub require_all_orders: bool,
    /// The global variables of instrumentation. Accesses to them cause no conflict between
    /// operands, so they take place from left to right unless the program's own accesses conflict.
    pub ghost_variables: Vec<String>,
    /// The faults that get guards; usually [`crate::Property::faults`].
    pub faults: Faults,
    /// The bounds of loops.
    pub unwinding: Unwinding,
    /// The size of the stack in bytes, if the user states it.
    pub stack_size: Option<u64>,
    /// Whether floating-point operations need not follow IEEE 754, as with `-ffast-math`.
    pub has_fast_math: bool,
    /// Device memory and interrupt handlers.
    pub firmware: Firmware,
    /// Whether the objects with static storage that are not `const` start with any values.
    pub nondet_static: bool,
    /// The names of the static objects that keep their initial values despite `nondet_static`.
    pub initialised_statics: Vec<String>,
    /// Whether a call may disagree with the definition that it names, as for `goto-cc`. Such a call is
    /// then no violation, and is unsupported unless its arguments can be passed as they are.
    pub links_as_goto_cc: bool,
    /// Whether contracts have been applied, so that the sources call their intrinsics.
    pub has_contracts: bool,
    /// The names of the functions that are generated for contracts, with their roles.
    pub stand_ins: Vec<(String, FunctionRole)>,
    /// The names of the static variables that are generated for contracts.
    pub contract_state: Vec<String>,
    /// Whether writes are checked against the frame conditions of contracts.
    pub has_frames: bool,
    /// Whether one of the frame conditions is inferred, so that a write outside of it is no error.
    pub has_inferred_frames: bool,
    /// Whether assumptions and replaced calls get [`Mark`]s.
    pub marks_restrictions: bool,
    /// The most threads that parse at once; 0 for one on each core.
    pub cores: u32,
}

impl Default for Options {
    fn default() -> Self {
        Self {
            machine: MachineModel::ILP32,
            dialect: Dialect::default(),
            entry: "main".to_owned(),
            undefined_functions: UndefinedFunctions::default(),
            deliberate_stubs: Vec::new(),
            specifications: Vec::new(),
            allocation: Allocation::default(),
            line_markers: false,
            loop_sites: false,
            require_all_orders: false,
            ghost_variables: Vec::new(),
            faults: Faults::new(),
            unwinding: Unwinding::default(),
            stack_size: None,
            has_fast_math: false,
            firmware: Firmware::default(),
            nondet_static: false,
            initialised_statics: Vec::new(),
            links_as_goto_cc: false,
            has_contracts: false,
            stand_ins: Vec::new(),
            contract_state: Vec::new(),
            has_frames: false,
            has_inferred_frames: false,
            marks_restrictions: false,
            cores: 0,
        }
    }
}

impl Options {
    /// Whether all atomic operations count as sequentially consistent, as they do by the rules of
    /// SV-COMP. Those are the only rules under which no allocation fails.
    pub fn ignores_memory_orders(&self) -> bool {
        self.allocation == Allocation::NeverFails
    }

    /// A copy of the options to which the memory checks are added if the program has threads and
    /// data races are checked. The race checks need them, because what a library function reads
    /// appears only in its memory checks.
    #[must_use]
    pub fn for_threads(&self, has_threads: bool) -> Self {
        let mut options = self.clone();
        if has_threads && self.faults.contains(&crate::Fault::DataRace) {
            options.faults.extend(crate::Category::Memory.faults());
        }
        options
    }
}

/// The flattened control-flow automata of a whole C program, on which solvers work. Pointers are
/// integers, memory is divided into regions, and guards are branches.
#[derive(Clone, Debug)]
pub struct Program {
    /// The properties of the target platform, such as the sizes of the basic types.
    pub machine: MachineModel,
    /// The front-end options with which the program was built.
    pub options: Options,
    /// All variables.
    pub vars: Vec<Var>,
    /// The objects with fixed addresses, in ascending order of their addresses. New objects lie
    /// above all of them.
    pub objects: Vec<Object>,
    /// The memory regions.
    pub regions: Vec<Region>,
    /// All expressions.
    pub exprs: Exprs,
    /// All functions, in the order of their first declaration.
    pub funcs: Vec<Function>,
    /// All locations; those of a function are in reverse post-order.
    pub nodes: Vec<Node>,
    /// All edges, in the order of their source nodes.
    pub edges: Vec<Edge>,
    /// Where the program starts: the initialisation of its global variables, which leads to the
    /// entry of `main`.
    pub entry: NodeId,
    /// The entry function.
    pub main: FuncId,
    /// The loops of all functions.
    pub loops: Loops,
    /// All reachable call sites, also of functions without a body: the name of the function and the
    /// node where the call happens next, its arguments being evaluated.
    pub calls: Vec<(Arc<str>, NodeId, Span)>,
    /// All reachable labels.
    pub labels: Vec<(Arc<str>, NodeId)>,
    /// All reachable marks.
    pub marks: Vec<(Mark, NodeId, Span)>,
    /// The guards in the functions that the entry function may call.
    pub guards: Vec<Guard>,
    /// The ghost variable that counts the live heap objects, if leaks are checked.
    pub heap_counter: Option<VarId>,
    /// The loop statements; empty unless [`Options::loop_sites`] is set.
    pub loop_sites: LoopSites,
    /// The assumptions made beyond the C standard, as text for the report.
    pub assumptions: Vec<String>,
    /// The statements of reachable loop heads.
    pub loop_statements: Vec<LoopStatement>,
    /// The module from which the program is built, with the sources.
    pub checked: Arc<CheckedModule>,
    /// The mapping from the points and edges of the module to those of this program.
    pub derivation: Arc<Derivation>,
    /// Whether each execution of this program is an execution of the module with the same inputs,
    /// so that a counterexample can be replayed on the module. Otherwise a counterexample counts
    /// only if the original program has it too.
    pub is_exact: bool,
    /// The table of [`Program::as_pointer`], by expression.
    pub pointers: Arc<[Option<PointerExpr>]>,
}

/// The assumed upper bound of `argc`.
pub const MAX_ARGC: usize = 1000;

impl Program {
    /// Whether the program may observe the bits of a NaN result.
    pub fn sees_nans(&self) -> bool {
        self.edges
            .iter()
            .any(|edge| matches!(edge.op, Op::Havoc { origin: HavocOrigin::NanBits, .. }))
    }

    /// A location.
    pub fn node(&self, id: NodeId) -> &Node {
        &self.nodes[id.index()]
    }

    /// An edge.
    pub fn edge(&self, id: EdgeId) -> &Edge {
        &self.edges[id.index()]
    }

    /// A variable.
    pub fn var(&self, id: VarId) -> &Var {
        &self.vars[id.index()]
    }

    /// The variables that an operation reads.
    pub fn read_by(&self, op: &Op) -> Vec<VarId> {
        op.operands().into_iter().flat_map(|expr| self.exprs.vars(expr)).collect()
    }

    /// A declared object.
    pub fn object(&self, id: ObjectId) -> &Object {
        &self.objects[id.index()]
    }

    /// The declared object that contains a computed address or ends at it, and the offset in bytes.
    /// For a constant of the program, [`Self::as_address`] tells the object that the source names.
    pub fn object_at(&self, addr: i128) -> Option<(ObjectId, u64)> {
        let addr = u64::try_from(addr).ok()?;
        let index = self.objects.partition_point(|object| object.addr <= addr).checked_sub(1)?;
        let offset = addr - self.objects[index].addr;
        (offset <= self.objects[index].size).then_some((ObjectId::new(index), offset))
    }

    /// A memory region.
    pub fn region(&self, id: RegionId) -> &Region {
        &self.regions[id.index()]
    }

    /// Whether an operation accesses shadow memory.
    pub fn is_shadow(&self, op: &Op) -> bool {
        op.accessed().is_some_and(|region| self.region(region).shadow)
    }

    /// The address where new objects begin: above all objects with fixed addresses, a multiple of
    /// 16.
    pub fn heap_start(&self) -> u64 {
        self.machine.heap_start(self.objects.last().map(|object| object.addr + object.size))
    }

    /// The next 16-byte aligned address after an object, which occupies at least one byte; `None`
    /// on overflow.
    pub fn object_end(&self, start: u64, size: u64) -> Option<u64> {
        let end = start.checked_add(size.max(1))?.checked_next_multiple_of(16)?;
        (i128::from(end) <= self.machine.size_type().max()).then_some(end)
    }

    /// A function.
    pub fn func(&self, id: FuncId) -> &Function {
        &self.funcs[id.index()]
    }

    /// All node ids.
    pub fn node_ids(&self) -> impl Iterator<Item = NodeId> + use<> {
        (0..self.nodes.len()).map(NodeId::new)
    }

    /// All edge ids.
    pub fn edge_ids(&self) -> impl Iterator<Item = EdgeId> + use<> {
        (0..self.edges.len()).map(EdgeId::new)
    }

    /// All operations, each with the function that it is in.
    pub fn operations(&self) -> impl Iterator<Item = (FuncId, &Op)> {
        self.edges.iter().map(|edge| (self.node(edge.src).func, &edge.op))
    }

    /// All pairs of a variable and an expression that is assigned to it, or passed to it as an
    /// argument, anywhere in the program. Loads, havocs and results of calls are not included.
    pub fn assigned(&self) -> impl Iterator<Item = (VarId, ExprId)> {
        self.edges.iter().flat_map(|edge| {
            let (vars, values) = match &edge.op {
                Op::Assign { var, value } => {
                    (std::slice::from_ref(var), std::slice::from_ref(value))
                }
                Op::Call { callee, args, .. } => (&self.func(*callee).params[..], &args[..]),
                _ => (&[][..], &[][..]),
            };
            vars.iter().copied().zip(values.iter().copied())
        })
    }

    /// The external function of the given name, or else the first internal one.
    pub fn find_func(&self, name: &str) -> Option<FuncId> {
        self.checked.find_func(name)
    }

    /// The source location at which a span starts.
    pub fn location(&self, span: Span) -> Location {
        self.checked.location(span)
    }

    /// Whether a span is in a file that the user gave, and not in the definition of a library
    /// function.
    pub fn is_users(&self, span: Span) -> bool {
        self.checked.is_users(span)
    }

    /// The local variables of each function, including parameters and temporaries, indexed by
    /// function.
    pub fn locals(&self) -> Vec<Vec<VarId>> {
        let mut locals = vec![Vec::new(); self.funcs.len()];
        for (index, var) in self.vars.iter().enumerate() {
            if let Scope::Local(func) = var.scope {
                locals[func.index()].push(VarId::new(index));
            }
        }
        locals
    }

    /// The source location of a node, taken from an adjacent edge.
    pub fn place(&self, node: NodeId) -> String {
        let there = self.node(node);
        match there.leaving.iter().chain(&there.entering).next() {
            Some(&edge) => self.location(self.edge(edge).span).to_string(),
            None => node.to_string(),
        }
    }

    /// The source text of a span.
    pub fn text(&self, span: Span) -> &str {
        self.checked.text(span)
    }
}
