// SPDX-License-Identifier: Apache-2.0
//! The values of the options that describe the hardware.

use std::ops::RangeInclusive;

use cfa::firmware::{Handler, Irq, MaskFunctions};
use itertools::Itertools;

/// The number of interrupts that an NVIC can have.
const MAX_IRQS: i16 = 496;
/// The lowest interrupt number that `--interrupt` accepts: that of the first maskable exception of
/// a Cortex-M. The processor's own exceptions have negative numbers.
const MIN_IRQ: i16 = -12;

/// A register, as an option gives it.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum RegisterName {
    /// The address of the register, and perhaps its size in bytes.
    At(u64, Option<u32>),
    /// The name of the register in the SVD file, such as `USART1.BRR`.
    Named(String),
}

/// The value of `--interrupt`.
#[derive(Clone, Debug)]
pub struct Interrupt {
    /// The handler, without its enable bit.
    pub handler: Handler,
    /// The bit that enables the interrupt, as (register, bit number).
    pub enable: Option<(RegisterName, u32)>,
}

/// A parsed `--register` option: what the user states about the values of one hardware register.
#[derive(Clone, Debug)]
pub struct Statement {
    /// The register that the option describes.
    pub register: RegisterName,
    /// A mask of the bits that read back as they were last written.
    pub kept: u64,
    /// The value of the register after a reset.
    pub reset: Option<u64>,
    /// The values that a read may yield.
    pub values: Option<RangeInclusive<u64>>,
}

/// Merges all declarations of each handler into one, so that an option can complete a project file.
///
/// # Errors
///
/// Two of them give different values.
pub(crate) fn combined(interrupts: Vec<Interrupt>) -> Result<Vec<Interrupt>, String> {
    /// Sets `known` to `new` if `known` is `None`. Returns `false` if the two have different
    /// values.
    fn complete<T: PartialEq>(known: &mut Option<T>, new: Option<T>) -> bool {
        if known.is_none() {
            *known = new;
            return true;
        }
        new.is_none() || *known == new
    }
    let mut all = Vec::<Interrupt>::new();
    for Interrupt { handler, enable } in interrupts {
        let Some(known) = all.iter_mut().find(|it| it.handler.name == handler.name) else {
            all.push(Interrupt { handler, enable });
            continue;
        };
        known.handler.is_unmaskable |= handler.is_unmaskable;
        let agrees = complete(&mut known.handler.irq, handler.irq)
            && complete(&mut known.handler.priority, handler.priority)
            && complete(&mut known.enable, enable);
        if !agrees {
            return Err(format!(
                "--interrupt {} is given twice with different values; keep one",
                handler.name
            ));
        }
    }
    Ok(all)
}

/// The addresses in `ranges`, as sorted ranges that neither overlap nor touch.
pub(crate) fn merged(ranges: &[RangeInclusive<u64>]) -> Vec<RangeInclusive<u64>> {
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

pub(crate) fn number(text: &str) -> Option<u64> {
    match text.strip_prefix("0x").or(text.strip_prefix("0X")) {
        Some(digits) => u64::from_str_radix(digits, 16).ok(),
        None => text.parse().ok(),
    }
}

/// Parses an address range of the form `FIRST-LAST` or `BASE+SIZE`. As in the other parsers of this
/// module, the error message says what was expected.
pub fn range(text: &str) -> Result<RangeInclusive<u64>, &'static str> {
    let bounds = || {
        let (first, second) = text.split_once(['-', '+'])?;
        let (first, second) = (number(first)?, number(second)?);
        let last =
            if text.contains('+') { first.checked_add(second.checked_sub(1)?)? } else { second };
        (first <= last).then_some(first..=last)
    };
    bounds().ok_or("expected FIRST-LAST or BASE+SIZE, such as 0x40000000-0x5fffffff or 0x20+0xe0")
}

fn register_name(text: &str) -> Result<RegisterName, String> {
    if !text.starts_with(|c: char| c.is_ascii_digit()) {
        return Ok(RegisterName::Named(text.into()));
    }
    let (address, bytes) =
        text.split_once('+').map_or((text, None), |(address, bytes)| (address, Some(bytes)));
    let bytes = bytes.map(|it| {
        it.parse()
            .ok()
            .filter(|it| [1, 2, 4, 8].contains(it))
            .ok_or("a register has 1, 2, 4 or 8 bytes")
    });
    Ok(RegisterName::At(
        number(address).ok_or(format!("'{address}' is no address"))?,
        bytes.transpose()?,
    ))
}

/// Parses the value of `--interrupt`: `NAME[,irq=N][,priority=N][,enable=REGISTER:BIT][,nmi]`.
pub fn interrupt(text: &str) -> Result<Interrupt, String> {
    let (mut parts, mut enable) = (text.split(','), None);
    let mut handler =
        Handler { name: parts.next().unwrap_or_default().into(), ..Handler::default() };
    for part in parts {
        match part.split_once('=') {
            Some(("irq", value)) => {
                let irq = value.parse().ok().filter(|irq| (MIN_IRQ..MAX_IRQS).contains(irq));
                handler.irq = Some(Irq(
                    irq.ok_or(format!("irq must be from {MIN_IRQ} to {}", MAX_IRQS - 1))?
                ));
            }
            Some(("priority", value)) => {
                handler.priority =
                    Some(value.parse().map_err(|_| "priority must be from 0 to 255")?);
            }
            Some(("enable", value)) => {
                let bit = value
                    .split_once(':')
                    .and_then(|(name, bit)| Some((name, bit.parse().ok().filter(|it| *it < 64)?)));
                let (name, bit) =
                    bit.ok_or("expected enable=REGISTER:BIT, such as enable=0x4001380c:5")?;
                enable = Some((register_name(name)?, bit));
            }
            None if part == "nmi" => handler.is_unmaskable = true,
            _ => {
                return Err("expected irq=N, priority=N, enable=REGISTER:BIT or nmi; repeat the option for each handler".into());
            }
        }
    }
    Ok(Interrupt { handler, enable })
}

/// Parses the value of `--register`: `REGISTER[,keeps[=MASK]][,reset=VALUE][,values=LOW-HIGH]`.
pub fn statement(text: &str) -> Result<Statement, String> {
    let mut parts = text.split(',');
    let register = register_name(parts.next().unwrap_or_default())?;
    let mut statement = Statement { register, kept: 0, reset: None, values: None };
    let number = |text| number(text).ok_or(format!("'{text}' is no number"));
    for part in parts {
        match part.split_once('=') {
            None if part == "keeps" => statement.kept = u64::MAX,
            Some(("keeps", mask)) => statement.kept = number(mask)?,
            Some(("reset", value)) => statement.reset = Some(number(value)?),
            Some(("values", values)) => statement.values = Some(range(values)?),
            _ => return Err("expected keeps, keeps=MASK, reset=VALUE or values=LOW-HIGH".into()),
        }
    }
    if statement.kept == 0 && statement.values.is_none() {
        return Err("add keeps or values=LOW-HIGH; otherwise each read yields any value".into());
    }
    Ok(statement)
}

/// Parses `MASK,UNMASK[,HANDLER...]`: the names of the functions that mask and unmask interrupts,
/// and optionally of the handlers to which the functions apply.
pub fn functions(text: &str) -> Result<MaskFunctions, &'static str> {
    match &Vec::from_iter(text.split(',').map(String::from))[..] {
        [mask, unmask, handlers @ ..] if mask != unmask => Ok(MaskFunctions {
            mask: mask.clone(),
            unmask: unmask.clone(),
            handlers: handlers.to_vec(),
        }),
        _ => Err("expected the names of two functions, separated by a comma"),
    }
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
