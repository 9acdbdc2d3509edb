// SPDX-License-Identifier: Apache-2.0
//! Reads the user's description of the hardware around a program.
//!
//! ```
//! let interrupts = vec![board::options::interrupt("SysTick_Handler,priority=3")?];
//! let machine = cfa::MachineModel::named("arm-none-eabi").unwrap();
//! let firmware = board::Description { interrupts, ..Default::default() }.resolve(machine, |_| true)?;
//! assert_eq!(firmware.handlers[0].irq, Some(cfa::firmware::Irq::SYSTICK));
//! # Ok::<(), String>(())
//! ```
//!
//! | Module | Source |
//! |---|---|
//! | [`options`] | the command line |
//! | [`svd`] | a description of the devices in CMSIS-SVD |
//! | [`image`] | the linked ELF file |
//! | [`startup`] | the start-up file in assembly |
//! | `routines`, `thumb`, `masks` | the machine code in those two |
//! | `vectors` | what they say about the reset and the interrupts |
//! | [`avr`] | the header of an AVR |

pub mod avr;
pub mod image;
mod masks;
pub mod options;
mod routines;
pub mod startup;
pub mod svd;
mod thumb;
mod vectors;

use std::ops::RangeInclusive;

use cfa::firmware::{Bit, Firmware, Handler, Irq, MaskFunctions, Origin, Register};
use cfa::{Architecture, MachineModel};
use itertools::Itertools;

use crate::options::{Interrupt, RegisterName, Statement};
pub use crate::vectors::{Routine, VectorTable};

/// The handlers of the processor's own interrupts, as CMSIS and libopencm3 name them.
pub const CORE_HANDLERS: [(&str, Irq); 16] = [
    ("NMI_Handler", Irq(-14)),
    ("HardFault_Handler", Irq::HARD_FAULT),
    ("MemManage_Handler", Irq(-12)),
    ("BusFault_Handler", Irq(-11)),
    ("UsageFault_Handler", Irq(-10)),
    ("DebugMon_Handler", Irq(-4)),
    ("PendSV_Handler", Irq(-2)),
    ("SysTick_Handler", Irq::SYSTICK),
    ("nmi_handler", Irq(-14)),
    ("hard_fault_handler", Irq::HARD_FAULT),
    ("mem_manage_handler", Irq(-12)),
    ("bus_fault_handler", Irq(-11)),
    ("usage_fault_handler", Irq(-10)),
    ("debug_monitor_handler", Irq(-4)),
    ("pend_sv_handler", Irq(-2)),
    ("sys_tick_handler", Irq::SYSTICK),
];

/// The registers of a Cortex-M itself, which an SVD file usually leaves out.
const PRIVATE_PERIPHERALS: RangeInclusive<u64> = 0xe000_0000..=0xe00f_ffff;

/// The words that stand for single bits of the peripherals on a Cortex-M3 or M4. SVD files leave them out too.
const BIT_BAND_ALIAS: RangeInclusive<u64> = 0x4200_0000..=0x43ff_ffff;

/// Where each Cortex-M has its flash and ROM, and its peripherals (Arm, *Armv7-M Architecture Reference Manual*, 2021, B3.1). The first
/// 16 MiB are left out, since such a number is more often an offset than an address.
const MEMORY_MAP: [RangeInclusive<u64>; 2] = [0x0100_0000..=0x1fff_ffff, 0x4000_0000..=0x5fff_ffff];

/// All that the options, the SVD file, the image and the start-up files say about the hardware,
/// before these sources are merged.
#[derive(Default)]
pub struct Description {
    /// Whether the compiler's options name a Cortex-M, and the program is no mere library for it.
    pub is_cortex_m_firmware: bool,
    /// The ranges of `--device-memory`.
    pub device_memory: Vec<RangeInclusive<u64>>,
    /// The values of `--register`.
    pub statements: Vec<Statement>,
    /// The values of `--interrupt`.
    pub interrupts: Vec<Interrupt>,
    /// The values of `--critical-section`.
    pub critical_sections: Vec<MaskFunctions>,
    /// The values of `--interrupt-mask`.
    pub mask_functions: Vec<MaskFunctions>,
    /// The value of `--priority-bits`.
    pub priority_bits: Option<u8>,
    /// The contents of the SVD file.
    pub device: Option<svd::Device>,
    /// The contents of the ELF file.
    pub image: Option<image::Image>,
    /// What the image or the files in assembly say about the vector table.
    pub table: VectorTable,
    /// The contents of the header of an AVR.
    pub avr: avr::Header,
}

impl Description {
    /// Merges all sources into the description of the hardware that the front end uses. `is_known`
    /// tells whether the program or its library defines a function of that name in C.
    ///
    /// # Errors
    ///
    /// What does not fit the target or contradicts something else, with what to do.
    pub fn resolve(
        self,
        machine: MachineModel,
        is_known: impl Fn(&str) -> bool,
    ) -> Result<Firmware, String> {
        let is_arm = machine.architecture == Architecture::Arm;
        let core = CORE_HANDLERS.into_iter().filter(|_| is_arm);
        let core = Vec::from_iter(
            core.filter_map(|(name, irq)| Handler::of_vector(name.into(), irq, Origin::Found)),
        );
        let is_port = |range: &RangeInclusive<u64>| {
            self.avr.ports.as_ref().is_some_and(|ports| range.end() <= ports.end())
        };
        let mut firmware = Firmware {
            lacks_dma: self.avr.ports.is_some()
                && !self.avr.has_dma
                && self.device_memory.iter().all(is_port),
            device_memory: self.device_memory.into_iter().chain(self.avr.ports).collect(),
            vectors: self.avr.vectors,
            two_wire: self.avr.two_wire,
            analog_results: Vec::from_iter(self.avr.analog_result),
            priority_bits: self.priority_bits,
            critical_sections: self.critical_sections,
            mask_functions: self.mask_functions,
            ..Firmware::default()
        };
        if !machine.has_glibc() && (is_arm || machine.architecture == Architecture::RiscV) {
            firmware.startup_calls.push(cfa::firmware::SYSTEM_INIT.into());
        }
        if let Some(device) = self.device {
            firmware
                .device_memory
                .extend(device.ranges.into_iter().chain(is_arm.then_some(PRIVATE_PERIPHERALS)));
            if is_arm && machine.has_unaligned_arm_access && device.may_have_bit_band {
                firmware.device_memory.push(BIT_BAND_ALIAS);
            }
            // The positions of bits are those in a little-endian register.
            firmware.registers = if machine.big_endian { Vec::new() } else { device.registers };
            firmware.analog_results.extend(device.analog_results);
            firmware.priority_bits = firmware.priority_bits.or(device.priority_bits);
            if is_arm {
                firmware.vectors.extend(device.handlers.into_iter().chain(core.clone()));
            }
        }
        if let Some(image) = self.image {
            if image.architecture != Some(machine.architecture) {
                return Err(format!(
                    "--image: the file is not for {}; name its compiler with --cc",
                    machine.processor()
                ));
            }
            firmware.symbols = Some(image.symbols);
        }
        let has_reset_in_c = self.table.reset.as_deref().is_some_and(&is_known);
        let is_start_known = self.table.reset.is_some() || !self.table.start.names.is_empty();
        let Routine { names, data, suspected_objects, may_change_mask, may_enable } =
            self.table.whole_start(is_known);
        firmware.may_skip_constructors =
            is_start_known && names.iter().all(|it| it != vectors::RUNS_CONSTRUCTORS);
        firmware.may_enable_interrupts = may_enable && !has_reset_in_c;
        firmware.startup_objects = [&names[..], &data, &suspected_objects].concat();
        firmware.startup_calls.retain(|it| !names.contains(it));
        if self.table.reset.is_some() {
            firmware.startup_calls.clear();
            firmware.vectors.clear();
        }
        firmware.startup_calls.extend(names);
        firmware.may_change_mask = may_change_mask || firmware.may_enable_interrupts;
        for handler in self.table.handlers {
            // Without the table, what is known about a name is better than nothing.
            let mut known = firmware.vectors.iter().chain(&core);
            let is_guess = self.table.reset.is_none() && !handler.is_unmaskable;
            match known.find(|it| it.name == handler.name && is_guess) {
                Some(known) => firmware.vectors.push(known.clone()),
                None => firmware.vectors.push(handler),
            }
        }
        firmware.reset = self.table.reset;
        firmware.unread_assembly = self.table.unread;
        for statement in self.statements {
            state(&mut firmware, statement, machine)?;
        }
        for Interrupt { mut handler, enable } in options::combined(self.interrupts)? {
            if let Some((name, number)) = enable {
                let Register { address, bytes, .. } = register(&firmware, &name, machine)?;
                if number >= 8 * bytes {
                    return Err(format!(
                        "--interrupt {}: the register has only {} bits",
                        handler.name,
                        8 * bytes
                    ));
                }
                handler.enable = Some(Bit::of(address, number));
            }
            let is_its = |it: &&Handler| it.name == handler.name;
            // A function that serves several interrupts has no number of its own.
            let known = firmware.vectors.iter().filter(is_its).unique_by(|it| it.irq).at_most_one();
            let known = known.ok().and_then(|known| known.or(core.iter().find(is_its)));
            if let Some(known) = known.filter(|_| !handler.is_unmaskable) {
                (handler.irq, handler.enable) =
                    (handler.irq.or(known.irq), handler.enable.or(known.enable));
                handler.is_unmaskable = known.is_unmaskable && handler.irq.is_none();
            }
            validate(&handler, machine)?;
            if let Some((priority, bits)) = handler.priority.zip(firmware.priority_bits)
                && u32::from(priority) >> bits != 0
            {
                return Err(format!(
                    "--interrupt {}: priority={priority} does not fit in the device's {bits} bits; give the number \
                     that NVIC_SetPriority takes, or correct --priority-bits",
                    handler.name
                ));
            }
            firmware.handlers.push(handler);
        }
        if let Some(Irq(irq)) = firmware.handlers.iter().filter_map(|it| it.irq).duplicates().next()
        {
            return Err(format!("--interrupt: two handlers have irq={irq}; correct one"));
        }
        let mut ranges = firmware.device_memory.iter();
        if let Some(range) = ranges.find(|it| i128::from(*it.end()) > machine.size_type().max()) {
            return Err(format!(
                "--device-memory: {:#x} is no address of {} bits; check the range and the target",
                range.end(),
                machine.pointer_bits
            ));
        }
        if is_arm && (self.is_cortex_m_firmware || firmware.reset.is_some()) {
            presume_memory_map(&mut firmware);
        }
        firmware.device_memory = options::merged(&firmware.device_memory);
        firmware.analog_results = options::merged(&firmware.analog_results);
        Ok(firmware)
    }
}

/// Whether a C text has a hexadecimal number that may be the address of a register or of flash on a
/// Cortex-M.
pub fn may_name_cortex_m_memory(text: &str) -> bool {
    text.split("0x").skip(1).any(|rest| {
        let digits = rest.split(|c: char| !c.is_ascii_hexdigit()).next().unwrap_or_default();
        let is_mapped =
            |number| MEMORY_MAP.iter().chain([&PRIVATE_PERIPHERALS]).any(|it| it.contains(&number));
        u64::from_str_radix(digits, 16).is_ok_and(is_mapped)
    })
}

/// Adds the standard flash and peripheral ranges of a Cortex-M as presumed device memory, except a
/// range that overlaps memory which is already declared. The processor's own registers are always
/// added to the device memory.
fn presume_memory_map(firmware: &mut Firmware) {
    for part in MEMORY_MAP {
        let overlaps =
            |it: &RangeInclusive<u64>| it.start() <= part.end() && part.start() <= it.end();
        if !firmware.device_memory.iter().any(overlaps) {
            firmware.presumed_memory.push(part.clone());
            firmware.device_memory.push(part);
        }
    }
    firmware.device_memory.push(PRIVATE_PERIPHERALS);
}

/// The register that an option refers to by `name`. A register without a description has the width
/// of an `int`, or of a byte on AVR.
fn register(
    firmware: &Firmware,
    name: &RegisterName,
    machine: MachineModel,
) -> Result<Register, String> {
    if machine.big_endian {
        return Err("the bits of registers cannot be described for a big-endian target".into());
    }
    let mut known = firmware.registers.iter();
    match *name {
        RegisterName::Named(ref name) => {
            known.find(|it| it.name.as_deref() == Some(name)).cloned().ok_or(format!(
                "no register is named '{name}'; give its address, or PERIPHERAL.REGISTER and --svd"
            ))
        }
        RegisterName::At(address, bytes) => {
            let known = known
                .find(|it| it.address == address && bytes.is_none_or(|bytes| bytes == it.bytes));
            let bytes =
                bytes.unwrap_or(if machine.architecture == Architecture::Avr { 1 } else { 4 });
            Ok(known.cloned().unwrap_or(Register { address, bytes, ..Register::default() }))
        }
    }
}

/// Applies one `--register` option to the description of that register in `firmware`.
fn state(
    firmware: &mut Firmware,
    statement: Statement,
    machine: MachineModel,
) -> Result<(), String> {
    let known = register(firmware, &statement.register, machine)?;
    let last = known.address.saturating_add(u64::from(known.bytes) - 1);
    firmware.analog_results.retain(|it| *it.end() < known.address || last < *it.start());
    let (address, all) = (known.address, u64::MAX >> (64 - 8 * known.bytes));
    if statement
        .reset
        .into_iter()
        .chain(statement.values.iter().map(|it| *it.end()))
        .any(|it| it > all)
    {
        return Err(format!(
            "--register: a value does not fit the {} bytes at {address:#x}",
            known.bytes
        ));
    }
    let kept = statement.kept & all;
    firmware.registers.retain(|it| it.address != address);
    firmware.device_memory.push(address..=address.saturating_add(u64::from(known.bytes) - 1));
    let reset = statement.reset.or(known.reset);
    firmware.registers.push(Register {
        reset,
        writable: kept,
        kept,
        expected: 0,
        values: statement.values,
        ..known
    });
    Ok(())
}

fn validate(handler: &Handler, machine: MachineModel) -> Result<(), String> {
    let (Handler { name, priority, irq, is_unmaskable, .. }, processor) =
        (handler, machine.processor());
    if irq.is_some() && machine.architecture != Architecture::Arm {
        return Err(format!("--interrupt {name}: {processor} has no NVIC; omit irq"));
    }
    if *is_unmaskable && irq.is_some() {
        return Err(format!("--interrupt {name}: the NVIC cannot disable an NMI; omit irq"));
    }
    let masks_all = matches!(machine.architecture, Architecture::Avr | Architecture::RiscV);
    if *is_unmaskable && masks_all {
        return Err(format!("--interrupt {name}: nmi is not supported on {processor}"));
    }
    if priority.is_some_and(|it| it != 0) && masks_all {
        return Err(format!(
            "--interrupt {name}: on {processor}, handlers nest only where they unmask interrupts; omit priority"
        ));
    }
    Ok(())
}

#[cfg(test)]
mod api_tests;
