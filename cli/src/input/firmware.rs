// SPDX-License-Identifier: Apache-2.0
//! The arguments that describe the hardware around a program.

use std::ops::RangeInclusive;

use cfa::firmware::{Firmware, Handler, MaskFunctions};
use cfa::{Architecture, MachineModel};
use itertools::Itertools;

/// The number of interrupts that an NVIC can have.
const MAX_IRQS: u16 = 496;

#[derive(Clone, Debug, clap::Args)]
pub(crate) struct FirmwareArgs {
    /// Addresses of device registers, as FIRST-LAST or BASE+SIZE; may be repeated. Accesses to them
    /// are valid, and each read is an input.
    #[arg(long, value_name = "RANGE", value_delimiter = ',', value_parser = range)]
    #[arg(help_heading = "Firmware")]
    device_memory: Vec<RangeInclusive<u64>>,
    /// Let each read of a volatile scalar be an input, whatever was written to it.
    #[arg(long, help_heading = "Firmware")]
    volatile_inputs: bool,
    /// An interrupt handler, which may run at any time unless interrupts are masked; may be repeated.
    /// With `irq` it must also be enabled in the NVIC. It interrupts the handlers that have a greater
    /// `priority`, which is 0 by default. With `nmi` nothing masks it, and it interrupts all without.
    #[arg(long, value_name = "NAME[,irq=N][,priority=N][,nmi]", value_parser = handler)]
    #[arg(help_heading = "Firmware")]
    interrupt: Vec<Handler>,
    /// Two functions that begin and end a critical section, in which only an NMI runs. Sections nest.
    #[arg(long, value_name = "ENTER,EXIT", value_parser = functions, help_heading = "Firmware")]
    critical_section: Vec<MaskFunctions>,
    /// Two functions that mask and unmask interrupts. One call of the second undoes all of the first.
    #[arg(long, value_name = "DISABLE,ENABLE", value_parser = functions, help_heading = "Firmware")]
    interrupt_mask: Vec<MaskFunctions>,
}

impl FirmwareArgs {
    /// The functions that the options name.
    pub(crate) fn functions(&self) -> impl Iterator<Item = &str> {
        let masks = self.critical_section.iter().chain(&self.interrupt_mask);
        let handlers = self.interrupt.iter().map(|handler| &*handler.name);
        handlers.chain(masks.flat_map(|pair| [&*pair.mask, &*pair.unmask]))
    }

    /// The hardware, or why it does not fit the target.
    pub(crate) fn resolve(&self, machine: MachineModel) -> Result<Firmware, String> {
        let mut ranges = self.device_memory.iter();
        if let Some(range) = ranges.find(|it| i128::from(*it.end()) > machine.size_type().max()) {
            return Err(format!(
                "--device-memory: {:#x} is no address of {} bits; check the range and the target",
                range.end(),
                machine.pointer_bits
            ));
        }
        if let Some(name) = self.interrupt.iter().map(|handler| &handler.name).duplicates().next() {
            return Err(format!("--interrupt {name} is given twice; keep one"));
        }
        for Handler { name, priority, irq, is_unmaskable } in &self.interrupt {
            let processor = machine.processor();
            if irq.is_some() && machine.architecture != Architecture::Arm {
                return Err(format!("--interrupt {name}: {processor} has no NVIC; omit irq"));
            }
            if *is_unmaskable && irq.is_some() {
                return Err(format!(
                    "--interrupt {name}: the NVIC cannot disable an NMI; omit irq"
                ));
            }
            let masks_all = matches!(machine.architecture, Architecture::Avr | Architecture::RiscV);
            if *is_unmaskable && masks_all {
                return Err(format!("--interrupt {name}: nmi is not supported on {processor}"));
            }
            if *priority != 0 && masks_all {
                return Err(format!(
                    "--interrupt {name}: handlers do not nest on {processor}; omit priority"
                ));
            }
        }
        if let Some(irq) = self.interrupt.iter().filter_map(|it| it.irq).duplicates().next() {
            return Err(format!("--interrupt: two handlers have irq={irq}; correct one"));
        }
        Ok(Firmware {
            device_memory: merged(&self.device_memory),
            volatile_inputs: self.volatile_inputs,
            handlers: self.interrupt.clone(),
            critical_sections: self.critical_section.clone(),
            mask_functions: self.interrupt_mask.clone(),
        })
    }
}

/// The same addresses as sorted ranges that neither overlap nor touch.
fn merged(ranges: &[RangeInclusive<u64>]) -> Vec<RangeInclusive<u64>> {
    let sorted = ranges.iter().cloned().sorted_by_key(|range| *range.start());
    let join = |first: RangeInclusive<u64>, second: RangeInclusive<u64>| {
        if *second.start() <= first.end().saturating_add(1) {
            Ok(*first.start()..=*first.end().max(second.end()))
        } else {
            Err((first, second))
        }
    };
    sorted.coalesce(join).collect()
}

fn number(text: &str) -> Option<u64> {
    match text.strip_prefix("0x").or(text.strip_prefix("0X")) {
        Some(digits) => u64::from_str_radix(digits, 16).ok(),
        None => text.parse().ok(),
    }
}

fn range(text: &str) -> Result<RangeInclusive<u64>, &'static str> {
    let bounds = || {
        let (first, second) = text.split_once(['-', '+'])?;
        let (first, second) = (number(first)?, number(second)?);
        let last =
            if text.contains('+') { first.checked_add(second.checked_sub(1)?)? } else { second };
        (first <= last).then_some(first..=last)
    };
    bounds().ok_or("expected FIRST-LAST or BASE+SIZE, such as 0x40000000-0x5fffffff or 0x20+0xe0")
}

fn handler(text: &str) -> Result<Handler, String> {
    let mut parts = text.split(',');
    let mut handler =
        Handler { name: parts.next().unwrap_or_default().into(), ..Handler::default() };
    for part in parts {
        match part.split_once('=') {
            Some(("irq", value)) => {
                let irq = value.parse().ok().filter(|&irq| irq < MAX_IRQS);
                handler.irq = Some(irq.ok_or(format!("irq must be from 0 to {}", MAX_IRQS - 1))?);
            }
            Some(("priority", value)) => {
                handler.priority = value.parse().map_err(|_| "priority must be from 0 to 255")?;
            }
            None if part == "nmi" => handler.is_unmaskable = true,
            _ => {
                return Err(
                    "expected irq=N, priority=N or nmi; repeat the option for each handler".into(),
                );
            }
        }
    }
    Ok(handler)
}

fn functions(text: &str) -> Result<MaskFunctions, &'static str> {
    let names = text.split_once(',').filter(|(mask, unmask)| mask != unmask);
    let (mask, unmask) =
        names.ok_or("expected the names of two functions, separated by a comma")?;
    Ok(MaskFunctions { mask: mask.into(), unmask: unmask.into() })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ranges_are_parsed_and_merged() {
        let ranges = ["0x100+0x100", "32-255", "0x400-0x400"].map(|text| range(text).unwrap());
        assert_eq!(merged(&ranges), [0x20..=0x1ff, 0x400..=0x400]);
        for text in ["0x20", "5-4", "1+0", "0xffffffffffffffff+2", "a-b"] {
            assert!(range(text).is_err(), "{text}");
        }
    }
}
