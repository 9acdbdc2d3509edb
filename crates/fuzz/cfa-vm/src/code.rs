// SPDX-License-Identifier: Apache-2.0
//! The bytecode of a program, with the tables that relate it to the source.

use std::sync::Arc;

use cfa::{Fault, FuncId, Operands, Span, VarId};
use cfa_passes::Executable;
use rustc_hash::FxHashMap;

use crate::instruction::{Arguments, Counter, Global, Instruction, Pc, Register};
use crate::memory::Address;

cfa::entity!(
    /** The position of a name in [`Code::imports`]. */
    LibraryFunction,
    "lib"
);

/// A program compiled to instructions of the interpreter.
///
/// All compilations of one executable have the same coverage counters, whichever guards they leave
/// out.
pub struct Code {
    pub(crate) executable: Arc<Executable>,
    pub(crate) instructions: Vec<Instruction>,
    /// The source span of each instruction.
    pub(crate) spans: Vec<Span>,
    /// The location that each instruction leaves.
    pub(crate) nodes: Vec<cfa::NodeId>,
    /// The locations whose operations cannot be executed.
    pub(crate) obstacles: Vec<cfa::NodeId>,
    /// The compiled form of each function of the module; `None` for a function without a body.
    pub(crate) functions: Vec<Option<Function>>,
    pub(crate) arguments: Vec<Register>,
    /// Where the local objects are declared.
    pub(crate) declarations: FxHashMap<cfa::ObjectId, Span>,
    pub(crate) switches: Vec<Switch>,
    /// What the instructions `Require...` test.
    pub(crate) guards: FxHashMap<Pc, Guard>,
    /// What each instruction `Unsupported` stands for, as a noun phrase.
    pub(crate) unsupported: FxHashMap<Pc, Arc<str>>,
    pub(crate) imports: Vec<Arc<str>>,
    /// The function with which a new thread starts, if the program may start one.
    pub(crate) thread_body: Option<FuncId>,
    /// The objects and the global variables of which each thread has its own copy.
    pub(crate) thread_locals: Vec<cfa::ObjectId>,
    pub(crate) thread_globals: Vec<Global>,
    pub(crate) globals: FxHashMap<VarId, Global>,
    pub(crate) layout: crate::layout::Layout,
    /// The address of each declared object with static storage duration.
    pub(crate) addresses: Vec<Address>,
    pub(crate) counters: usize,
}

/// A compiled function. Its parameters are in the registers from 1 on.
pub(crate) struct Function {
    pub(crate) entry: Pc,
    /// The instruction that returns, unless the function never does.
    pub(crate) exit: Option<Pc>,
    pub(crate) counter: Counter,
    /// The number of registers of the function.
    pub(crate) frame_size: usize,
    /// The registers for the addresses of the function's declared objects. These registers start
    /// as 0.
    pub(crate) slots: Vec<Register>,
    pub(crate) variables: FxHashMap<VarId, Register>,
}

/// The fault that a `Require...` instruction tests for, with the operands for its error message.
#[derive(Clone, Copy)]
pub(crate) struct Guard {
    pub(crate) fault: Fault,
    pub(crate) operands: Operands,
    /// Whether a run ends at the fault.
    pub(crate) is_fatal: bool,
}

/// A jump target of a switch.
#[derive(Clone, Copy)]
pub(crate) struct Arm {
    pub(crate) target: Pc,
    pub(crate) counter: Counter,
}

/// A multi-way jump that selects its target by a value.
pub(crate) struct Switch {
    /// The case values with their targets, in ascending order of the values.
    pub(crate) cases: Vec<(u64, Arm)>,
    pub(crate) default: Arm,
    /// The arms for the values from 0 on, as far as a table is worthwhile.
    pub(crate) table: Vec<Arm>,
}

impl Switch {
    #[inline(always)]
    pub(crate) fn arm(&self, value: u64) -> Arm {
        match self.table.get(value as usize) {
            Some(&arm) => arm,
            None => self.search(value),
        }
    }

    pub(crate) fn search(&self, value: u64) -> Arm {
        match self.cases.binary_search_by_key(&value, |&(case, _)| case) {
            Ok(position) => self.cases[position].1,
            Err(_) => self.default,
        }
    }

    fn arms(&self) -> impl Iterator<Item = Arm> {
        self.cases.iter().map(|&(_, arm)| arm).chain([self.default])
    }
}

/// A basic block for coverage: the instructions from the increment of a coverage counter to the
/// next branch or call.
#[derive(Clone, Default)]
pub struct Block {
    /// The source spans of the block's instructions.
    pub spans: Vec<Span>,
    /// The blocks that may follow, also in a called function.
    pub successors: Vec<Counter>,
}

impl Code {
    /// The library function that performs an operation of the IR for which the machine has no
    /// instruction. It takes the index of the edge, and the values of the operands.
    pub const DELEGATED: &str = "__cpa_perform";
    /// The construct at which a run ends if no edge leaves its location.
    pub const DEAD_END: &str =
        "a false assumption, or code that the compiler takes to be unreachable";

    /// The lowered program from which this code was compiled.
    pub fn executable(&self) -> &Arc<Executable> {
        &self.executable
    }

    /// The address of an object with static storage.
    pub fn address_of(&self, object: cfa::ObjectId) -> Address {
        self.addresses[object.index()]
    }

    /// The functions of the library that the program calls.
    pub fn imports(&self) -> &[Arc<str>] {
        &self.imports
    }

    /// The source span of the instruction at `pc`.
    pub fn span(&self, pc: Pc) -> Span {
        self.spans[pc.index()]
    }

    /// The span by which a report refers to the instruction at `pc`. A local object is created at
    /// its first use, but known by its declaration.
    pub(crate) fn related_span(&self, pc: Pc) -> Span {
        let Instruction::Local { object, .. } = self.instructions[pc.index()] else {
            return self.span(pc);
        };
        self.declarations.get(&object).copied().unwrap_or(self.span(pc))
    }

    /// Whether the program may start a thread.
    pub fn has_threads(&self) -> bool {
        self.thread_body.is_some()
    }

    /// Whether the program runs in the modelled world.
    pub(crate) fn is_modelled(&self) -> bool {
        self.executable.world != cfa_passes::World::Concrete
    }

    /// The location that the instruction at `pc` leaves.
    pub fn node(&self, pc: Pc) -> cfa::NodeId {
        self.nodes[pc.index()]
    }

    /// Whether the instruction at `pc` belongs to the program, and not to a model of the library.
    pub fn is_in_program(&self, pc: Pc) -> bool {
        (self.span(pc).file as usize) < self.executable.module.library
    }

    /// The registers that a call passes.
    pub fn arguments(&self, arguments: Arguments) -> &[Register] {
        &self.arguments[arguments.first as usize..][..arguments.count as usize]
    }

    /// The values that the cases of a switch have, each with the counter of its block.
    pub fn cases(&self, switch: u32) -> impl Iterator<Item = (u64, Counter)> {
        self.switches[switch as usize].cases.iter().map(|&(value, arm)| (value, arm.counter))
    }

    pub(crate) fn function(&self, function: FuncId) -> &Function {
        self.functions[function.index()].as_ref().expect("only functions with a body are entered")
    }

    /// The counter of the first block of a function; `None` if the function has no body.
    pub fn entry_counter(&self, function: FuncId) -> Option<Counter> {
        self.functions[function.index()].as_ref().map(|function| function.counter)
    }

    /// The spans of the operations that are in no block, because no path leads to them, or each
    /// path has an operation that cannot be executed.
    pub fn cut_off_spans(&self) -> Vec<Span> {
        let cfa::Module { graph, funcs, .. } = &self.executable.module;
        let (leaving, mut is_compiled) = (graph.leaving(), vec![false; graph.len()]);
        for obstacle in &self.obstacles {
            is_compiled[obstacle.index()] = true;
        }
        let mut pending = Vec::from_iter(funcs.iter().filter_map(|func| Some(func.body?.entry)));
        while let Some(node) = pending.pop() {
            if !std::mem::replace(&mut is_compiled[node.index()], true) {
                let edges = leaving.of(node.index());
                pending.extend(edges.iter().map(|&at| graph.edges[at as usize].dst));
            }
        }
        let operations = graph.edges.iter().filter(|edge| edge.op != cfa::Op::Skip);
        operations.filter(|edge| !is_compiled[edge.src.index()]).map(|edge| edge.span).collect()
    }

    /// Computes the basic blocks of the program, indexed by coverage counter.
    pub fn blocks(&self) -> Vec<Block> {
        let mut blocks = vec![Block::default(); self.counters];
        let functions = self.functions.iter().flatten();
        let entries = functions.map(|it| Arm { target: it.entry, counter: it.counter });
        let others = (0..self.instructions.len()).flat_map(|pc| self.arms_after(pc));
        for Arm { target, counter } in entries.chain(others) {
            blocks[counter.index()] = self.block_at(target);
        }
        blocks
    }

    fn block_at(&self, start: Pc) -> Block {
        let (mut block, mut pc, mut jumps) = (Block::default(), start.index(), Vec::new());
        loop {
            block.spans.push(self.spans[pc]);
            block.successors = self.arms_after(pc).iter().map(|arm| arm.counter).collect();
            match self.instructions[pc] {
                Instruction::Jump { target } if !jumps.contains(&target) => {
                    jumps.push(target);
                    pc = target.index();
                }
                Instruction::Call { function, .. } => {
                    block.successors.push(self.function(function).counter);
                    break;
                }
                Instruction::Jump { .. }
                | Instruction::Return { .. }
                | Instruction::Unsupported => break,
                _ if block.successors.is_empty() => pc += 1,
                _ => break,
            }
        }
        block.spans.dedup();
        block
    }

    /// The blocks of the same function that begin after an instruction.
    fn arms_after(&self, pc: usize) -> Vec<Arm> {
        let next = Pc::new(pc + 1);
        match self.instructions[pc] {
            Instruction::Branch { target, counter, .. }
            | Instruction::BranchIfIn { target, counter, .. } => {
                let jumped = Counter::new(counter.index() + 1);
                vec![Arm { target: next, counter }, Arm { target, counter: jumped }]
            }
            Instruction::Switch { switch, .. } => self.switches[switch as usize].arms().collect(),
            Instruction::Call { counter, .. } | Instruction::CallLibrary { counter, .. } => {
                vec![Arm { target: next, counter }]
            }
            _ => Vec::new(),
        }
    }
}
