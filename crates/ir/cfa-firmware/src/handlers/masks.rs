// SPDX-License-Identifier: Apache-2.0
//! The ghost variables that keep handlers from running, and the code and registers that write them.

use std::collections::{BTreeMap, BTreeSet};

use cfa::firmware::{Bit, Firmware, Handler, Irq, MaskFunctions, Origin, ProcessorState};
use cfa::{Architecture, BinOp, Builder, ExprId, FuncId, IntTy, Module, NodeId, Op, Scope, VarId};
use cfa_analysis::CallGraph;

pub(crate) use crate::devices::FLAG;
use crate::devices::register_stores;
use crate::devices::registers::{MaskBit, OnWrite, Registers};
use itertools::Itertools;

use super::Interrupts;
use super::contexts::Context;
use super::priorities::Priorities;
use crate::devices::processor::{self, Uses};
use crate::refuse;
use cfa::Sites;
use cfa::threads::COMPETITION_SECTION;

/// The functions that delimit an atomic operation in the library models.
const LIBRARY_OPERATION: [&str; 2] = ["__begin_atomic", "__end_atomic"];
/// The functions by which the library models set and clear the mask of signals.
const SIGNAL_MASK: [&str; 2] = ["__hold_signals", "__admit_signals"];

/// The number of the global interrupt enable bit in AVR's status register.
const SREG_I: u32 = 7;

/// The masks and doubts that concern a single handler, in addition to the masks that apply to all
/// handlers.
#[derive(Default, Clone)]
pub(crate) struct Source {
    /// The masks that the hardware has for the handler, which are set after a reset.
    pub(crate) bits: Vec<VarId>,
    /// The masks that are set by masking functions which an option names.
    named: Vec<VarId>,
    /// Pairs of a variable and a reason: while the variable is not 0, the handler may be unable to
    /// run for that reason.
    pub(crate) doubts: Vec<(VarId, &'static str)>,
    /// The variable among `doubts` that is set if the user has not declared the handler and the
    /// program is not seen to enable it.
    unexplained: Option<VarId>,
}

impl Source {
    pub(crate) fn masks(&self) -> impl Iterator<Item = VarId> {
        self.bits.iter().chain(&self.named).copied()
    }
}

/// The ghost variables that model the masking of interrupts and signals. A mask keeps its handlers
/// from running while the mask is not 0.
pub(crate) struct Masks {
    /// The processor's mask: PRIMASK, or the inverse of the bit I of SREG or MIE of `mstatus`.
    pub(crate) processor: Option<VarId>,
    /// The masks that hold back even an NMI: the number of unfinished atomic operations, and
    /// whether a `longjmp` is in progress.
    pub(crate) operations: Vec<VarId>,
    /// The mask that is set while a `longjmp` is in progress.
    pub(crate) jump: Option<VarId>,
    /// The masks for all maskable handlers, including `processor`, `operations` and `jump`.
    pub(crate) global: Vec<VarId>,
    /// Whether some handler is not maskable.
    has_unmaskable: bool,
    /// The masks of single handlers, in the order of [`Interrupts::handlers`].
    pub(crate) sources: Vec<Source>,
    /// The mask for the signals that would interrupt a signal handler. The library models keep the
    /// set of the signals that the program has blocked.
    pub(crate) of_signals: Option<VarId>,
    pub(crate) priorities: Priorities,
    /// The variable that each interrupt clears, so that an exclusive store fails.
    pub(crate) monitor: Option<VarId>,
    /// FAULTMASK, which the return from a maskable handler clears.
    pub(crate) faults: Option<VarId>,
    /// The doubt variables (see [`Source::doubts`]) that are set at the start, and that the program
    /// clears.
    initial_doubts: Vec<VarId>,
    /// The variable among `initial_doubts` that is cleared by any store that enables an interrupt.
    pub(crate) none_enabled: Option<VarId>,
}

/// Adds the interrupt enable bit `bit` to `registers`, and makes its register device memory if the
/// register is not yet.
fn add_bit(module: &mut Module, registers: &mut Registers, bit: MaskBit) {
    let (word, address) = (u64::from(module.machine.int_bits / 8), bit.bit.address);
    let width = if module.machine.architecture == Architecture::Avr { 1 } else { word };
    if !module.is_device_memory(address.into(), address.into()) {
        module.device_memory.push(address & !(width - 1)..=address | (width - 1));
    }
    registers.bits.push(bit);
}

impl Masks {
    /// Creates the variables, and updates them at the calls of the functions that mask. `jump`
    /// is the variable that is not 0 during a `longjmp`.
    pub(crate) fn new(
        module: &mut Module,
        interrupts: &Interrupts,
        (uses, registers): (&Uses, &mut Registers),
        sites: &Sites,
        jump: Option<VarId>,
        firmware: &Firmware,
    ) -> Self {
        let state = |state| interrupts.state.get(&state).copied();
        let mut processor = state(ProcessorState::Mask);
        if module.machine.architecture == Architecture::Avr {
            let mask = processor.unwrap_or_else(|| module.ghost("(masked)", FLAG, Scope::Global));
            module.vars[mask.index()].role = cfa::Role::InterruptMask;
            let bit = Bit::of(sreg_address(module), SREG_I);
            add_bit(
                module,
                registers,
                MaskBit { bit, mask, on_write: OnWrite::Assign, is_readable: true },
            );
            processor = Some(mask);
        }
        let mut updates = BTreeMap::new();
        let mut brackets = Brackets::of_helpers(module, sites, LIBRARY_OPERATION);
        for &[begin, end] in &interrupts.atomic {
            brackets.begins.push(begin);
            brackets.ends.push(end);
        }
        let unfinished = brackets.count(module, "(atomic operations)", &mut updates);
        let operations = Vec::from_iter(unfinished.into_iter().chain(jump));
        let mut global =
            Vec::from_iter(processor.into_iter().chain(state(ProcessorState::FaultMask)));
        global.extend(&operations);
        global.extend(Brackets::of_calls(sites, COMPETITION_SECTION).count(
            module,
            "(atomic sections)",
            &mut updates,
        ));
        let of_signals = interrupts.signals.map(|_| {
            Brackets::of_helpers(module, sites, SIGNAL_MASK).switch(
                module,
                SIGNAL_MASK[0],
                &mut updates,
            )
        });
        let mut masks = Self {
            processor,
            operations,
            jump,
            global,
            has_unmaskable: interrupts.handlers.iter().any(|(_, handler)| handler.is_unmaskable),
            sources: Vec::new(),
            of_signals,
            priorities: Priorities::new(module, interrupts, uses, registers, firmware),
            monitor: state(ProcessorState::Monitor),
            faults: state(ProcessorState::FaultMask),
            initial_doubts: Vec::new(),
            none_enabled: None,
        };
        let mut systick_is_off = None;
        for (_, handler) in &interrupts.handlers {
            let mut source = masks.source(module, handler, uses, registers);
            if uses.starts_systick
                && handler.irq.is_none()
                && handler.origin == Origin::Declared
                && !handler.is_unmaskable
            {
                let is_off = *systick_is_off.get_or_insert_with(|| systick_mask(module, registers));
                masks.initial_doubts.push(is_off);
                source.doubts.push((is_off, "whether a handler runs before SysTick is started"));
            }
            masks.sources.push(source);
        }
        if let Some(var) = processor.and_then(|mask| empty_windows(module, mask, &mut updates)) {
            let what = "whether a handler runs between 'sei' and a 'cli' right after it";
            masks.sources.iter_mut().for_each(|source| source.doubts.push((var, what)));
        }
        for pair in &firmware.critical_sections {
            let name = format!("(sections of {})", pair.mask);
            if let Some(var) = Brackets::of_calls(sites, [&pair.mask, &pair.unmask]).count(
                module,
                &name,
                &mut updates,
            ) {
                masks.add_named(module, interrupts, registers, pair, var);
            }
        }
        for pair in &firmware.mask_functions {
            let calls = Brackets::of_calls(sites, [&pair.mask, &pair.unmask]);
            let var = calls.switch(module, &pair.mask, &mut updates);
            masks.add_named(module, interrupts, registers, pair, var);
        }
        Builder::at_nodes(module, updates);
        masks
    }

    /// Creates the mask variables for the enable bits of `handler`, and adds those bits to
    /// `registers`. Also creates the variables that say when it is doubtful whether the handler can
    /// run.
    fn source(
        &mut self,
        module: &mut Module,
        handler: &Handler,
        uses: &Uses,
        registers: &mut Registers,
    ) -> Source {
        let mut source = Source::default();
        if let Some([set, clear]) = handler.irq.and_then(processor::enable_bits) {
            let mask = module.ghost(&format!("({} masked)", handler.name), FLAG, Scope::Global);
            for (bit, on_write) in [(set, OnWrite::Set), (clear, OnWrite::Clear)] {
                add_bit(module, registers, MaskBit { bit, mask, on_write, is_readable: true });
            }
            source.bits.push(mask);
        }
        if handler.irq == Some(Irq::SYSTICK) {
            source.bits.push(systick_mask(module, registers));
            // An interrupt that is pending is still taken after that bit is cleared.
            let mask = module.ghost("(SysTick is stopped)", FLAG, Scope::Global);
            let (bit, on_write) = (processor::TICKINT, OnWrite::Assign);
            add_bit(module, registers, MaskBit { bit, mask, on_write, is_readable: false });
            source
                .doubts
                .push((mask, "whether SysTick's interrupt is pending when it is disabled"));
        }
        if let Some(bit) = handler.enable {
            let mask = module.ghost(&format!("({} disabled)", handler.name), FLAG, Scope::Global);
            add_bit(
                module,
                registers,
                MaskBit { bit, mask, on_write: OnWrite::Assign, is_readable: true },
            );
            source.bits.push(mask);
        }
        if handler.origin == Origin::Declared && !uses.configured_handlers.contains(&handler.name) {
            return source;
        }
        let is_of_processor = handler.is_unmaskable || handler.irq.is_some_and(|Irq(it)| it < 0);
        if uses.configures_devices && handler.enable.is_none() && !is_of_processor {
            let var =
                module.ghost(&format!("({} unconfigured)", handler.name), FLAG, Scope::Global);
            self.initial_doubts.push(var);
            let what = "whether a device has been told to interrupt; see --interrupt NAME,enable=REGISTER:BIT";
            source.doubts.push((var, what));
            return source;
        }
        let what = "whether a handler runs that the program is not seen to enable";
        let is_arm = module.machine.architecture == Architecture::Arm;
        let is_in_table = !handler.origin.is_guess();
        if is_arm && is_in_table && handler.irq.is_none() && !handler.is_unmaskable {
            let var = *self
                .none_enabled
                .get_or_insert_with(|| module.ghost("(none enabled)", FLAG, Scope::Global));
            self.initial_doubts.push(var);
            source.doubts.push((var, what));
        } else {
            let var = module.ghost(&format!("({} unexplained)", handler.name), FLAG, Scope::Global);
            source.unexplained = Some(var);
            source.doubts.push((var, what));
        }
        source
    }

    /// Makes `var` a mask of the handlers for which a `pair` of masking functions from an option is
    /// meant.
    ///
    /// Unless the option names handlers, all are masked. But if the body of the first function
    /// shows which handlers it masks, only the body counts.
    fn add_named(
        &mut self,
        module: &mut Module,
        interrupts: &Interrupts,
        registers: &Registers,
        pair: &MaskFunctions,
        var: VarId,
    ) {
        let value = module.exprs.constant(module.vars[var.index()].ty, 0);
        Builder::at_startup(module, vec![Op::Assign { var, value }]);
        let named = Vec::from_iter(
            (0..module.funcs.len())
                .map(FuncId::new)
                .filter(|func| *module.funcs[func.index()].name == *pair.mask),
        );
        let functions = CallGraph::of_module(module).reachable(named.iter().copied());
        let stores = register_stores(module)
            .into_iter()
            .filter(|it| functions.contains(&module.func_of(it.edge)));
        let stores = Vec::from_iter(stores);
        let is_modelled = |address: i128| {
            registers.bits.iter().any(|it| {
                i128::from(it.bit.address) & !3 == address & !3
                    && (module.machine.architecture != Architecture::Avr
                        || i128::from(it.bit.address) == address)
            })
        };
        let writes_bits =
            !stores.is_empty() && stores.iter().all(|store| is_modelled(store.address));
        let base = interrupts.state.get(&ProcessorState::BasePriority);
        let writes_base = base.is_some_and(|&base| !values_of(module, &functions, base).is_empty());
        if pair.handlers.is_empty() && stores.is_empty() && !writes_base {
            return self.global.push(var);
        }
        let is_unknown = |index: usize| {
            !self.priorities.is_known(index) && !interrupts.handlers[index].1.is_unmaskable
        };
        let lacks_bits = |(source, (_, handler)): (&Source, &(FuncId, Handler))| {
            source.bits.is_empty() && !handler.is_unmaskable
        };
        let is_unclear = !stores.is_empty()
            && (!writes_bits || self.sources.iter().zip(&interrupts.handlers).any(lacks_bits))
            || writes_base && (0..interrupts.handlers.len()).any(is_unknown);
        if pair.handlers.is_empty() && is_unclear && interrupts.handlers.len() > 1 {
            let MaskFunctions { mask, unmask, .. } = pair;
            let what = format!(
                "'{mask}', which may mask only some of the handlers; name those, as in {mask},{unmask},HANDLER"
            );
            let span = module.funcs[named[0].index()].span;
            refuse(module, &what, span);
        }
        for (index, (_, handler)) in interrupts.handlers.iter().enumerate() {
            let is_followed = writes_bits && !self.sources[index].bits.is_empty()
                || writes_base && self.priorities.is_known(index);
            let applies = if pair.handlers.is_empty() {
                !is_followed
            } else {
                pair.handlers.contains(&handler.name)
            };
            if applies && !handler.is_unmaskable {
                self.sources[index].named.push(var);
            }
        }
    }

    /// The variables whose change may let a handler run.
    pub(crate) fn all(&self) -> impl Iterator<Item = VarId> {
        self.global.iter().copied().chain(self.of_sources()).chain(self.of_signals)
    }

    /// The mask variables that concern only some interrupts.
    pub(crate) fn of_sources(&self) -> impl Iterator<Item = VarId> {
        let own = self
            .sources
            .iter()
            .flat_map(|it| it.masks().chain(it.doubts.iter().map(|(var, _)| *var)));
        own.chain(self.priorities.variables())
    }

    /// The condition that all global masks, which apply to every maskable handler, are 0.
    pub(crate) fn are_clear(&self, module: &mut Module) -> ExprId {
        module.are_zero(&self.global)
    }

    /// The condition that no atomic operation or `longjmp` is in progress, so that an unmaskable
    /// handler may run.
    pub(crate) fn is_between_operations(&self, module: &mut Module) -> ExprId {
        module.are_zero(&self.operations)
    }

    /// Whether an operation leaves all handlers masked.
    pub(crate) fn is_set_by(&self, module: &Module, op: &Op) -> bool {
        let Op::Assign { var, value } = *op else { return false };
        let is_increment =
            matches!(module.exprs.get(value).kind, cfa::ExprKind::Binary(BinOp::Add, ..));
        let for_all = if self.has_unmaskable { &self.operations } else { &self.global };
        for_all.contains(&var) && (is_increment || module.exprs.as_truth(value) == Some(true))
    }

    /// The processor's mask, if the processor sets the mask when it takes an interrupt and clears
    /// the mask afterwards.
    pub(crate) fn set_in_handlers(&self, module: &Module) -> Option<VarId> {
        let architecture = module.machine.architecture;
        self.processor.filter(|_| matches!(architecture, Architecture::Avr | Architecture::RiscV))
    }

    /// Gives the masks their initial values. Returns the text that tells the user what is assumed
    /// about them, if anything.
    ///
    /// A mask that the hardware sets at a reset starts set only if the program begins right after a
    /// reset and visibly clears the mask. Otherwise code that is not analysed may clear the mask,
    /// and the handlers must not be lost.
    pub(crate) fn initialise(
        &self,
        module: &mut Module,
        interrupts: &Interrupts,
        contexts: &[Context],
    ) -> Option<String> {
        let is_cleared = |var: VarId| {
            let values = values_of(module, &contexts[0].functions, var);
            interrupts.is_reset && values.iter().any(|&it| module.exprs.as_const(it) == Some(0))
        };
        let mut set = Vec::from_iter(self.set_in_handlers(module).filter(|&var| is_cleared(var)));
        let mut state =
            format!("interrupts start {}masked", if set.is_empty() { "un" } else { "" });
        if interrupts.startup.changes_masks {
            state = "interrupts start masked or not".into();
        }
        let running =
            BTreeSet::from_iter(contexts.iter().flat_map(|context| &context.functions).copied());
        let may_be_cleared = |var: &VarId| {
            let may_clear = |&value: &ExprId| module.exprs.as_const(value).is_none_or(|it| it == 0);
            interrupts.is_reset && values_of(module, &running, *var).iter().any(may_clear)
        };
        for (source, (_, handler)) in self.sources.iter().zip(&interrupts.handlers) {
            let cleared = Vec::from_iter(source.bits.iter().copied().filter(may_be_cleared));
            if source.bits.is_empty() || cleared.len() < source.bits.len() {
                set.extend(source.unexplained);
            }
            if !source.bits.is_empty() {
                state += &format!(
                    ", '{}' {}",
                    handler.name,
                    if cleared.is_empty() { "enabled" } else { "disabled" }
                );
            }
            set.extend(cleared);
        }
        set.extend(&self.initial_doubts);
        let own = self.all().filter(|var| !self.priorities.variables().any(|it| it == *var));
        let ops = Vec::from_iter(BTreeSet::from_iter(own).into_iter().map(|var| {
            let ty = module.vars[var.index()].ty;
            Op::Assign { var, value: module.exprs.constant(ty, set.contains(&var).into()) }
        }));
        Builder::at_startup(module, ops);
        if module.machine.architecture == Architecture::Avr {
            state += &format!(", SREG is at {:#x}", sreg_address(module));
        }
        (self.processor.is_some() || self.sources.iter().any(|source| !source.bits.is_empty()))
            .then(|| format!("{state}, and functions without a body do not unmask them"))
    }
}

/// A variable that is 1 from a `sei` to a `cli` with no step between them, if there is such a pair. An AVR executes
/// one more instruction after `sei`, and only the compiler knows whether that is the `cli`.
fn empty_windows(
    module: &mut Module,
    mask: VarId,
    updates: &mut BTreeMap<NodeId, Vec<Op>>,
) -> Option<VarId> {
    if module.machine.architecture != Architecture::Avr {
        return None;
    }
    let (edges, leaving) = (&module.graph.edges, module.graph.leaving());
    let entering = edges.iter().counts_by(|edge| edge.dst);
    let assigns = |op: &Op, number| matches!(*op, Op::Assign { var, value } if var == mask && module.exprs.as_const(value) == Some(number));
    let next = |edge: &&cfa::Edge| match *leaving.of(edge.dst.index()) {
        [only] if entering[&edge.dst] == 1 => Some(&edges[only as usize]),
        _ => None,
    };
    let windows = edges.iter().filter(|edge| assigns(&edge.op, 0)).filter_map(|first| {
        let mut later = std::iter::successors(next(&first), next);
        let last = later.find(|edge| edge.op != Op::Skip).filter(|edge| assigns(&edge.op, 1))?;
        Some([(first.src, 1), (last.dst, 0)])
    });
    let bounds = Vec::from_iter(windows.flatten());
    if bounds.is_empty() {
        return None;
    }
    let var = module.ghost("(right after sei)", FLAG, Scope::Global);
    for (node, value) in bounds.into_iter().sorted_by_key(|&(_, value)| value) {
        let value = module.exprs.constant(FLAG, value);
        updates.entry(node).or_default().push(Op::Assign { var, value });
    }
    Some(var)
}

/// A variable that is 1 until SysTick's interrupt is enabled or made pending.
fn systick_mask(module: &mut Module, registers: &mut Registers) -> VarId {
    let mask = module.ghost("(SysTick is off)", FLAG, Scope::Global);
    for bit in [processor::TICKINT, processor::PENDSTSET] {
        add_bit(
            module,
            registers,
            MaskBit { bit, mask, on_write: OnWrite::Set, is_readable: false },
        );
    }
    mask
}

fn sreg_address(module: &Module) -> u64 {
    if module.machine.has_low_ports { 0x3f } else { 0x5f }
}

/// The right-hand sides of all assignments to the variable `assigned` in `functions`.
pub(crate) fn values_of(
    module: &Module,
    functions: &BTreeSet<FuncId>,
    assigned: VarId,
) -> Vec<ExprId> {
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

/// The nodes at which sections of code, such as critical sections, begin and end.
#[derive(Default)]
struct Brackets {
    begins: Vec<NodeId>,
    ends: Vec<NodeId>,
}

impl Brackets {
    /// The sections that the calls of the functions `begin` and `end` delimit.
    fn of_calls(sites: &Sites, [begin, end]: [&str; 2]) -> Self {
        Self { begins: calls_of(sites, begin).collect(), ends: calls_of(sites, end).collect() }
    }

    /// The sections that the calls of two `helpers` of the models delimit. A site only has a name,
    /// which the user's functions may share, so the callee on its edge decides.
    fn of_helpers(module: &Module, sites: &Sites, helpers: [&str; 2]) -> Self {
        let [begins, ends] = helpers.map(|helper| {
            let calls_helper = |op: &Op| {
                matches!(*op, Op::Call { callee, .. } if module.model_name(callee) == Some(helper))
            };
            let edges = module.graph.edges.iter().filter(|edge| calls_helper(&edge.op));
            let spans = Vec::from_iter(edges.map(|edge| edge.span));
            let calls = sites.calls.iter().filter(|(name, _, span)| **name == *helper && spans.contains(span));
            calls.map(|&(_, node, _)| node).collect()
        });
        Self { begins, ends }
    }

    /// Creates a mask variable for sections that do not nest and begin with the function `mask`, and
    /// adds to `updates` the assignments that set it to 1 at each beginning and to 0 at each end.
    fn switch(
        self,
        module: &mut Module,
        mask: &str,
        updates: &mut BTreeMap<NodeId, Vec<Op>>,
    ) -> VarId {
        let var = module.ghost(&format!("(masked by {mask})"), FLAG, Scope::Global);
        for (nodes, value) in [(self.begins, 1), (self.ends, 0)] {
            let value = module.exprs.constant(FLAG, value);
            for node in nodes {
                updates.entry(node).or_default().push(Op::Assign { var, value });
            }
        }
        var
    }

    /// Creates a ghost variable `name` for the nesting depth of these sections, and adds its
    /// increments and decrements to `updates`. `None` if no section begins anywhere.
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
