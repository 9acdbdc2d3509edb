// SPDX-License-Identifier: Apache-2.0
//! The ghost variables that keep handlers from running, and the code and registers that write them.

use std::collections::{BTreeMap, BTreeSet};

use cfa::firmware::{Firmware, MaskFunctions};
use cfa::{Architecture, BinOp, ExprId, FuncId, IntTy, Module, NodeId, Op, Scope, VarId};

use super::Interrupts;
use super::contexts::Context;
use crate::Sites;
use crate::builder::Builder;
use crate::threads::COMPETITION_SECTION;

const FLAG: IntTy = IntTy { bits: 8, signed: false };

/// The functions that delimit an atomic operation in the library models.
const LIBRARY_OPERATION: [&str; 2] = ["__begin_atomic", "__end_atomic"];
/// The functions by which those set and clear the mask of signals.
const SIGNAL_MASK: [&str; 2] = ["__hold_signals", "__admit_signals"];

/// The number of the global interrupt enable bit in AVR's status register.
const SREG_I: u32 = 7;
/// The addresses of the first set-enable and clear-enable registers of a Cortex-M's NVIC.
const NVIC_ISER: u64 = 0xe000_e100;
const NVIC_ICER: u64 = 0xe000_e180;

/// What writing a [`RegisterBit`] does.
#[derive(Clone, Copy)]
pub(super) enum OnWrite {
    /// The bit takes the written value.
    Assign,
    /// A 1 sets it.
    Set,
    /// A 1 clears it.
    Clear,
}

/// A bit of device memory that reads as 1 exactly if `mask` is 0.
pub(super) struct RegisterBit {
    /// The address of its byte.
    pub(super) address: u64,
    /// Its number in that byte.
    pub(super) bit: u32,
    pub(super) mask: VarId,
    pub(super) on_write: OnWrite,
}

/// The masks. Each keeps its handlers from running while it is not 0.
pub(super) struct Masks {
    /// That of the processor: PRIMASK, or the inverse of the bit I of SREG or MIE of `mstatus`.
    pub(super) processor: Option<VarId>,
    /// Those that hold back even an NMI: the number of unfinished atomic operations, and whether a
    /// `longjmp` is in progress.
    operations: Vec<VarId>,
    /// Those for all maskable handlers, among them the ones above.
    global: Vec<VarId>,
    /// Whether some handler is not maskable.
    has_unmaskable: bool,
    /// Those of the NVIC, by handler.
    pub(super) of_irq: BTreeMap<u16, VarId>,
    /// That of the signals which would interrupt a signal handler. The models keep the set of those
    /// that the program has blocked.
    pub(super) of_signals: Option<VarId>,
    pub(super) register_bits: Vec<RegisterBit>,
}

impl Masks {
    /// Creates the variables, and updates them at the calls of the functions that mask. `jump`
    /// is the variable that is not 0 during a `longjmp`.
    pub(super) fn new(
        module: &mut Module,
        interrupts: &Interrupts,
        sites: &Sites,
        jump: Option<VarId>,
        firmware: &Firmware,
    ) -> Self {
        let (mut processor, mut register_bits) = (interrupts.mask, Vec::new());
        if module.machine.architecture == Architecture::Avr {
            let mask = processor.unwrap_or_else(|| module.ghost("(masked)", FLAG, Scope::Global));
            module.vars[mask.index()].role = cfa::Role::InterruptMask;
            let (address, bit) = (sreg_address(module), SREG_I);
            register_bits.push(RegisterBit { address, bit, mask, on_write: OnWrite::Assign });
            module.device_memory.push(address..=address);
            processor = Some(mask);
        }
        let mut of_irq = BTreeMap::new();
        for irq in interrupts.handlers.iter().filter_map(|(_, handler)| handler.irq) {
            let mask = module.ghost(&format!("(IRQ {irq} masked)"), FLAG, Scope::Global);
            for (first, on_write) in [(NVIC_ISER, OnWrite::Set), (NVIC_ICER, OnWrite::Clear)] {
                let (address, bit) = (first + u64::from(irq / 8), u32::from(irq % 8));
                register_bits.push(RegisterBit { address, bit, mask, on_write });
                module.device_memory.push(address & !3..=address | 3);
            }
            of_irq.entry(irq).or_insert(mask);
        }
        let mut updates = BTreeMap::new();
        let mut global = Vec::from_iter(processor);
        let mut brackets = Brackets::of_calls(sites, [LIBRARY_OPERATION]);
        for &[begin, end] in &interrupts.atomic {
            brackets.begins.push(begin);
            brackets.ends.push(end);
        }
        let unfinished = brackets.count(module, "(atomic operations)", &mut updates);
        let operations = Vec::from_iter(unfinished.into_iter().chain(jump));
        global.extend(&operations);
        let named = firmware.critical_sections.iter().map(|pair| [&*pair.mask, &*pair.unmask]);
        let sections = Brackets::of_calls(sites, named.chain([COMPETITION_SECTION]));
        global.extend(sections.count(module, "(critical sections)", &mut updates));
        let mut switched_by = |mask: &str, unmask: &str| {
            let var = module.ghost(&format!("(masked by {mask})"), FLAG, Scope::Global);
            for (name, value) in [(mask, 1), (unmask, 0)] {
                let value = module.exprs.constant(FLAG, value);
                for node in calls_of(sites, name) {
                    updates.entry(node).or_default().push(Op::Assign { var, value });
                }
            }
            var
        };
        for MaskFunctions { mask, unmask } in &firmware.mask_functions {
            global.push(switched_by(mask, unmask));
        }
        let of_signals = interrupts.signals.map(|_| switched_by(SIGNAL_MASK[0], SIGNAL_MASK[1]));
        Builder::at_nodes(module, updates);
        let has_unmaskable = interrupts.handlers.iter().any(|(_, handler)| handler.is_unmaskable);
        Self { processor, operations, global, has_unmaskable, of_irq, of_signals, register_bits }
    }

    pub(super) fn all(&self) -> impl Iterator<Item = VarId> {
        self.global.iter().chain(self.of_irq.values()).chain(&self.of_signals).copied()
    }

    /// Whether no mask for all maskable handlers is set.
    pub(super) fn are_clear(&self, module: &mut Module) -> ExprId {
        are_zero(module, &self.global)
    }

    /// Whether no atomic operation is unfinished.
    pub(super) fn is_between_operations(&self, module: &mut Module) -> ExprId {
        are_zero(module, &self.operations)
    }

    /// Whether an operation leaves all handlers masked.
    pub(super) fn is_set_by(&self, module: &Module, op: &Op) -> bool {
        let Op::Assign { var, value } = *op else { return false };
        let is_increment =
            matches!(module.exprs.get(value).kind, cfa::ExprKind::Binary(BinOp::Add, ..));
        let for_all = if self.has_unmaskable { &self.operations } else { &self.global };
        for_all.contains(&var) && (is_increment || module.exprs.as_truth(value) == Some(true))
    }

    /// The processor's mask, if it sets that when it takes an interrupt and clears it afterwards.
    pub(super) fn set_in_handlers(&self, module: &Module) -> Option<VarId> {
        let architecture = module.machine.architecture;
        self.processor.filter(|_| matches!(architecture, Architecture::Avr | Architecture::RiscV))
    }

    /// Gives the masks their initial values, and returns what is assumed about them.
    ///
    /// A mask that is set after a reset starts set only if `program` begins at `main` and visibly
    /// clears it. Otherwise code that is not analysed may do so, and the handlers must not be lost.
    pub(super) fn initialise(&self, module: &mut Module, program: &Context) -> Option<String> {
        let is_reset = &*module.funcs[module.main.index()].name == "main";
        let assigned = |var| values_of(module, &program.functions, var);
        let mut set = Vec::from_iter(self.set_in_handlers(module).filter(|&var| {
            is_reset && assigned(var).iter().any(|&it| module.exprs.as_const(it) == Some(0))
        }));
        let mut state =
            format!("interrupts start {}masked", if set.is_empty() { "un" } else { "" });
        for (irq, &var) in &self.of_irq {
            let may_clear = |&value: &ExprId| module.exprs.as_const(value).is_none_or(|it| it == 0);
            let is_set = is_reset && assigned(var).iter().any(may_clear);
            state += &format!(", IRQ {irq} {}", if is_set { "disabled" } else { "enabled" });
            set.extend(is_set.then_some(var));
        }
        let ops = Vec::from_iter(self.all().map(|var| {
            let ty = module.vars[var.index()].ty;
            Op::Assign { var, value: module.exprs.constant(ty, set.contains(&var).into()) }
        }));
        Builder::at_startup(module, ops);
        if module.machine.architecture == Architecture::Avr {
            state += &format!(", SREG is at {:#x}", sreg_address(module));
        }
        (self.processor.is_some() || !self.of_irq.is_empty())
            .then(|| format!("{state}, and functions without a body do not unmask them"))
    }
}

fn are_zero(module: &mut Module, vars: &[VarId]) -> ExprId {
    let mut result = module.exprs.truth_const(true);
    for &var in vars {
        let value = module.read(var);
        let is_zero = module.exprs.not(value);
        result = module.exprs.and(result, is_zero);
    }
    result
}

fn sreg_address(module: &Module) -> u64 {
    if module.machine.has_low_ports { 0x3f } else { 0x5f }
}

/// The values that some functions assign to a variable.
fn values_of(module: &Module, functions: &BTreeSet<FuncId>, assigned: VarId) -> Vec<ExprId> {
    let edges = module.graph.edges.iter();
    let own = edges.filter(|edge| functions.contains(&module.graph.func(edge.src)));
    own.filter_map(|edge| match edge.op {
        Op::Assign { var, value } if var == assigned => Some(value),
        _ => None,
    })
    .collect()
}

fn calls_of<'s>(sites: &'s Sites, function: &'s str) -> impl Iterator<Item = NodeId> + 's {
    sites.calls.iter().filter(move |(name, ..)| **name == *function).map(|&(_, node, _)| node)
}

/// The nodes at which sections of code that nest begin and end.
#[derive(Default)]
struct Brackets {
    begins: Vec<NodeId>,
    ends: Vec<NodeId>,
}

impl Brackets {
    /// The calls of pairs of functions.
    fn of_calls<'n>(sites: &Sites, pairs: impl IntoIterator<Item = [&'n str; 2]>) -> Self {
        let mut brackets = Self::default();
        for [begin, end] in pairs {
            brackets.begins.extend(calls_of(sites, begin));
            brackets.ends.extend(calls_of(sites, end));
        }
        brackets
    }

    /// Counts the open sections in a new variable, if there are any.
    fn count(
        self,
        module: &mut Module,
        name: &str,
        updates: &mut BTreeMap<NodeId, Vec<Op>>,
    ) -> Option<VarId> {
        if self.begins.is_empty() {
            return None;
        }
        let ty = IntTy { bits: 32, signed: false };
        let var = module.ghost(name, ty, Scope::Global);
        let (depth, one) = (module.read(var), module.exprs.constant(ty, 1));
        let [more, fewer] = [BinOp::Add, BinOp::Sub].map(|op| module.exprs.binary(op, depth, one));
        let fewer = module.exprs.ite(depth, fewer, depth);
        for (nodes, value) in [(self.begins, more), (self.ends, fewer)] {
            for node in nodes {
                updates.entry(node).or_default().push(Op::Assign { var, value });
            }
        }
        Some(var)
    }
}
