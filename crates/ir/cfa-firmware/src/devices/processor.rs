// SPDX-License-Identifier: Apache-2.0
//! The registers of a Cortex-M itself (*Armv7-M Architecture Reference Manual*, 2021, chapter B3).

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;

use cfa::firmware::{Bit, Handler, Irq, Origin, Register};
use cfa::{Architecture, BinOp, Builder, CmpOp, ExprId, FuncId, Module, Op, VarId};
use cfa_analysis::CallGraph;
use itertools::Itertools;
use rustc_hash::FxHashSet;

use crate::devices::constants::Constants;
use crate::devices::register_stores;
use crate::devices::registers::Registers;

/// The address of the NVIC's first set-enable register. The next two constants give the first
/// clear-enable and priority registers.
const NVIC_ISER: u64 = 0xe000_e100;
const NVIC_ICER: u64 = 0xe000_e180;
const NVIC_IPR: u64 = 0xe000_e400;
/// The address range of the NVIC's set-enable registers.
const SET_ENABLE: RangeInclusive<i128> = 0xe000_e100..=0xe000_e13f;
/// The address of the priority byte of the first system handler with a configurable priority, whose
/// interrupt number is -12.
const SHPR: u64 = 0xe000_ed18;
/// The priority registers: those of the NVIC, and those of the system handlers.
const PRIORITIES: [RangeInclusive<i128>; 2] =
    [0xe000_e400..=0xe000_e5ef, 0xe000_ed18..=0xe000_ed23];
/// The address of SysTick's control register. The next constant gives the reload register.
const SYST_CSR: u64 = 0xe000_e010;
const SYST_RVR: u64 = 0xe000_e014;
/// The register whose bits 8 to 10 say how many bits of a priority do not matter for nesting.
pub(crate) const AIRCR: u64 = 0xe000_ed0c;
/// The register with the address of the vector table.
pub(crate) const VTOR: u64 = 0xe000_ed08;
/// The bit that enables SysTick's interrupt.
pub(crate) const TICKINT: Bit = Bit::of(SYST_CSR, 1);
/// The bit that makes SysTick's interrupt pending.
pub(crate) const PENDSTSET: Bit = Bit::of(0xe000_ed04, 26);
/// The bit-band region: the peripheral addresses each of whose bits may also be accessed as a word
/// of its own.
const BIT_BAND: RangeInclusive<u64> = 0x4000_0000..=0x400f_ffff;
const BIT_BAND_ALIAS: i128 = 0x4200_0000;
/// The address range of a Cortex-M's own memory-mapped registers, such as those of the NVIC and
/// SysTick.
pub(crate) const SYSTEM_CONTROL_SPACE: RangeInclusive<i128> = 0xe000_e000..=0xe000_efff;

/// The NVIC's `[set-enable, clear-enable]` bits for an interrupt; `None` for an exception of the
/// processor, whose number is negative.
pub(crate) fn enable_bits(Irq(number): Irq) -> Option<[Bit; 2]> {
    let number = u32::try_from(number).ok()?;
    Some([NVIC_ISER, NVIC_ICER].map(|first| Bit::of(first, number)))
}

/// The address of the byte with the priority of an interrupt.
pub(crate) fn priority_address(Irq(number): Irq) -> u64 {
    let (first, index) = if number < 0 { (SHPR, number + 12) } else { (NVIC_IPR, number) };
    first + index as u64
}

/// What the text of a program shows about its use of the registers of a Cortex-M.
#[derive(Default)]
pub(crate) struct Uses {
    /// Whether the program stores to a priority register.
    pub(crate) sets_priorities: bool,
    /// Whether the program stores to a set-enable register.
    pub(crate) enables_devices: bool,
    /// Whether the program stores to a device other than the processor, or passes on a pointer to
    /// such a device.
    pub(crate) configures_devices: bool,
    /// Whether the program may enable SysTick's interrupt.
    pub(crate) starts_systick: bool,
    /// The processor registers that the program writes at constant addresses.
    pub(crate) written: Vec<Register>,
    /// The peripheral registers that the program writes at constant addresses: the size in bytes
    /// for each address.
    pub(crate) written_peripherals: BTreeMap<u64, u32>,
    /// The names of the handlers without an enable bit that may read a register which the program
    /// writes, such as a mask of events.
    pub(crate) configured_handlers: BTreeSet<String>,
}

impl Uses {
    /// Finds the uses in the code that the entry function and the `handlers` reach. `volatile` has
    /// the addresses of the volatile lvalues.
    pub(crate) fn of(
        module: &Module,
        handlers: &[(FuncId, Handler)],
        volatile: &FxHashSet<ExprId>,
    ) -> Self {
        let mut uses = Self::default();
        if module.machine.architecture != Architecture::Arm {
            return uses;
        }
        let graph = CallGraph::of_module(module);
        let running = graph.reachable(handlers.iter().map(|(func, _)| *func).chain([module.main]));
        let is_peripheral = |value: &ExprId| {
            let address =
                module.exprs.as_const(*value).filter(|it| !SYSTEM_CONTROL_SPACE.contains(it));
            address.is_some_and(|it| module.is_device_memory(it, it))
                && module.pointers.contains(value)
        };
        uses.configures_devices = module.graph.edges.iter().any(|edge| match &edge.op {
            Op::Assign { value, .. } | Op::Store { value, .. } => is_peripheral(value),
            Op::Call { args, .. } => args.iter().any(is_peripheral),
            _ => false,
        });
        for store in register_stores(module) {
            if !running.contains(&module.func_of(store.edge)) {
                continue;
            }
            if !SYSTEM_CONTROL_SPACE.contains(&store.address) {
                let is_device = module.is_device_memory(store.address, store.address);
                uses.configures_devices |= is_device;
                let address = module.graph.edges[store.edge].op.operands()[0];
                if let Some(address) = module.exprs.as_const(address).filter(|_| is_device) {
                    uses.written_peripherals
                        .insert(address as u64, module.exprs.ty(store.value).bits / 8);
                }
                continue;
            }
            let is_priority = PRIORITIES.iter().any(|range| range.contains(&store.address));
            uses.sets_priorities |= is_priority;
            uses.enables_devices |= SET_ENABLE.contains(&store.address);
            uses.starts_systick |= store.address == SYST_CSR.into()
                && module
                    .exprs
                    .as_const(store.value)
                    .is_none_or(|value| value >> TICKINT.number & 1 == 1);
            let address = store.address as u64 & !3;
            if uses.written.iter().all(|known| known.address != address) {
                uses.written.push(described(address));
            }
        }
        let readers = uses.readers_of_written(module, &running, volatile);
        for (func, handler) in handlers {
            let is_of_device = handler.irq.is_some_and(|Irq(number)| number >= 0);
            if is_of_device
                && handler.enable.is_none()
                && !graph.reachable([*func]).is_disjoint(&readers)
            {
                uses.configured_handlers.insert(handler.name.clone());
            }
        }
        uses
    }

    /// The functions that may read a register of a peripheral which one of the `running` functions writes.
    fn readers_of_written(
        &self,
        module: &Module,
        running: &BTreeSet<FuncId>,
        volatile: &FxHashSet<ExprId>,
    ) -> BTreeSet<FuncId> {
        let may_be_any_register = |address: ExprId| {
            self.configures_devices
                && volatile.contains(&address)
                && module.exprs.as_const(address).is_none()
                && module.exprs.as_address(crate::devices::root(module, address)).is_none()
        };
        let edges = || module.graph.edges.iter();
        let may_write_any = edges().any(|edge| {
            matches!(edge.op, Op::Store { addr, .. } if may_be_any_register(addr))
                && running.contains(&module.graph.func(edge.src))
        });
        let may_be_written = |address: ExprId| match module.exprs.as_const(address) {
            Some(number) if SYSTEM_CONTROL_SPACE.contains(&number) => false,
            Some(number) => {
                may_write_any || self.written_peripherals.contains_key(&(number as u64))
            }
            None => {
                may_be_any_register(address)
                    && (may_write_any || !self.written_peripherals.is_empty())
            }
        };
        let reads =
            edges().filter(|it| matches!(it.op, Op::Load { addr, .. } if may_be_written(addr)));
        reads.map(|edge| module.graph.func(edge.src)).collect()
    }
}

/// The built-in description of the Cortex-M processor register at `address`: which bits are
/// writable and read back, and the reset value if known.
fn described(address: u64) -> Register {
    let register = Register { address, bytes: 4, writable: u32::MAX.into(), ..Register::default() };
    match address {
        SYST_CSR => Register { kept: 0b11, expected: 0b100, reset: Some(0), ..register },
        SYST_RVR => {
            Register { kept: u32::MAX.into(), writable: 0xff_ffff, reset: None, ..register }
        }
        AIRCR => Register { expected: 0x700, writable: 0x700, reset: Some(0), ..register },
        // The current value of SysTick.
        0xe000_e018 => register,
        _ => Register { expected: u32::MAX.into(), ..register },
    }
}

/// The interrupts that have handlers, in a program whose vector table is not known.
pub(crate) struct Served(Vec<Irq>);

impl Served {
    /// The interrupts that `handlers` serve; `None` if the user has declared the handlers, or the
    /// interrupt number of one is not known.
    pub(crate) fn of(handlers: &[(FuncId, Handler)]) -> Option<Self> {
        let known = handlers.iter().filter(|(_, it)| it.origin != Origin::Uncalled);
        let maskable = known.filter(|(_, it)| !it.is_unmaskable);
        let numbers = maskable.map(|(_, it)| it.irq.filter(|_| it.origin != Origin::Declared));
        numbers.collect::<Option<_>>().map(Self)
    }

    /// The set that contains only the interrupt `irq`.
    pub(crate) fn only(irq: Irq) -> Option<Self> {
        Some(Self(vec![irq]))
    }

    /// The bits of `value`, stored to the set-enable register at `address`, that enable interrupts
    /// without a handler.
    fn others(&self, code: &mut Builder<'_>, address: ExprId, mut value: ExprId) -> ExprId {
        let (exprs, machine) = (&mut code.module.exprs, code.module.machine);
        let ty = exprs.ty(value);
        let numbers = self.0.iter().filter_map(|&Irq(number)| u64::try_from(number).ok());
        let words =
            numbers.into_grouping_map_by(|it| it / 32).fold(0, |bits, _, it| bits | 1 << (it % 32));
        for (word, bits) in words.into_iter().sorted().filter(|_| ty.bits == 32) {
            let own = exprs.constant(machine.size_type(), (NVIC_ISER + 4 * word).into());
            let (is_own, mask) =
                (exprs.cmp(CmpOp::Eq, address, own), exprs.constant(ty, ty.wrap(!bits)));
            let rest = exprs.binary(BinOp::BitAnd, value, mask);
            value = exprs.ite(is_own, rest, value);
        }
        value
    }
}

/// Detects the stores to devices whose effects the model of the hardware lacks.
#[derive(Default)]
pub(crate) struct Watch {
    /// Whether the model has priorities that are neither stated nor read from the registers.
    pub(crate) has_fixed_priorities: bool,
    /// If given, the interrupts that have handlers. Enabling any other interrupt is unsupported.
    pub(crate) served: Option<Served>,
    /// The variable that is 1 until the program enables some interrupt.
    pub(crate) none_enabled: Option<VarId>,
    /// The addresses in the bit-band alias of the bits that have a state.
    aliases: Vec<RangeInclusive<i128>>,
}

impl Watch {
    /// Records the bit-band alias addresses of the mask bits and of the registers that keep written
    /// values, so that stores to those addresses are detected. Whether a processor has such aliases
    /// is not known.
    pub(crate) fn follow_aliases(&mut self, registers: &Registers) {
        let bits = registers.bits.iter().map(|it| (it.bit.address, it.bit.number, 1));
        let kept = registers.tracked.iter().map(|it| &it.register).filter(|it| it.kept != 0);
        for (address, first, count) in bits.chain(kept.map(|it| (it.address, 0, 8 * it.bytes))) {
            if BIT_BAND.contains(&address) {
                let alias = BIT_BAND_ALIAS
                    + 32 * i128::from(address - BIT_BAND.start())
                    + 4 * i128::from(first);
                self.aliases.push(alias..=alias + 4 * i128::from(count) - 1);
            }
        }
    }

    /// The part of this watch that concerns devices other than the processor.
    pub(crate) fn of_peripherals(&self) -> Self {
        Self { aliases: self.aliases.clone(), ..Self::default() }
    }

    /// On Arm, emits code that makes the store of `value` to `address` unsupported if it changes a
    /// fixed priority, goes to a watched bit-band alias, or enables an interrupt without a handler.
    /// A store that enables an interrupt in the NVIC also clears `none_enabled`.
    pub(crate) fn store(
        &self,
        code: &mut Builder<'_>,
        constants: &Constants,
        address: ExprId,
        value: ExprId,
    ) {
        if code.module.machine.architecture != Architecture::Arm {
            return;
        }
        let known = constants.values(code.module, address);
        for registers in PRIORITIES.into_iter().filter(|_| self.has_fixed_priorities) {
            let what =
                "a change of interrupt priorities; state them by --interrupt NAME,priority=N";
            where_within(code, (address, &known), registers, |code| code.refuse(what));
        }
        if let Some(var) = self.none_enabled {
            let zero = code.module.exprs.constant(code.module.vars[var.index()].ty, 0);
            where_within(code, (address, &known), SET_ENABLE, |code| {
                code.when(value, |code| code.emit(Op::Assign { var, value: zero }));
            });
        }
        for alias in &self.aliases {
            let what = "a store to the bit-band alias of an enable bit or a described register";
            where_within(code, (address, &known), alias.clone(), |code| code.refuse(what));
        }
        let Some(served) = &self.served else { return };
        let what = "an interrupt that is enabled without a handler; name it with --interrupt";
        where_within(code, (address, &known), SET_ENABLE, |code| {
            let others = served.others(code, address, value);
            if constants.values(code.module, others).is_none_or(|all| all.iter().any(|&it| it != 0))
            {
                let others = code.hidden(others);
                code.when(others, |code| code.refuse(what));
            }
        });
        let exprs = &mut code.module.exprs;
        if exprs.as_const(address) == Some(SYST_CSR.into()) && !served.0.contains(&Irq::SYSTICK) {
            let bit = exprs.constant(exprs.ty(value), 1 << TICKINT.number);
            let is_enabled = exprs.binary(BinOp::BitAnd, value, bit);
            let is_enabled = code.hidden(is_enabled);
            code.when(is_enabled, |code| {
                code.refuse("SysTick's interrupt without a handler; name it with --interrupt");
            });
        }
    }
}

/// Builds `then` for the case that `address` lies in the range `registers`. `known` has the
/// possible values of the address, if they are known.
fn where_within(
    code: &mut Builder<'_>,
    (address, known): (ExprId, &Option<BTreeSet<i128>>),
    registers: RangeInclusive<i128>,
    then: impl FnOnce(&mut Builder<'_>),
) {
    if known.as_ref().is_some_and(|all| all.range(registers.clone()).next().is_none()) {
        return;
    }
    let is_outside = code.module.exprs.outside(address, *registers.start(), *registers.end());
    let is_inside = code.module.exprs.not(is_outside);
    let is_inside = code.hidden(is_inside);
    code.when(is_inside, then);
}
