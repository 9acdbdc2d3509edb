// SPDX-License-Identifier: Apache-2.0
//! The description of a device in CMSIS-SVD.
//!
//! The format cannot say that a register reads back what was written: a data register and a baud rate register are
//! both `read-write`. So that is only [expected](Register::expected).

use std::ops::RangeInclusive;

use cfa::firmware::{Handler, Irq, Origin, Register};
use svd_parser::svd::{Access, ModifiedWriteValues, RegisterInfo, ValidateLevel};

/// The most levels of elements, which bounds the recursion of the XML parser.
const MAX_NESTING: usize = 128;

/// The information that is read from a CMSIS-SVD file.
#[derive(Clone, Debug, Default)]
pub struct Device {
    /// The addresses of the peripherals.
    pub ranges: Vec<RangeInclusive<u64>>,
    /// The registers of the peripherals. Registers that share an address are represented by one, of
    /// whose value nothing is expected.
    pub registers: Vec<Register>,
    /// The addresses of the registers in which analog-to-digital converters seem to deliver their results.
    pub analog_results: Vec<RangeInclusive<u64>>,
    /// The handlers, under the names that CMSIS, Atmel's packs and libopencm3 give them.
    pub handlers: Vec<Handler>,
    /// The number of bits of an interrupt priority that the NVIC implements, if the file states
    /// that number.
    pub priority_bits: Option<u8>,
    /// Whether the device's processor is a Cortex-M3 or M4, or is not named.
    pub may_have_bit_band: bool,
}

/// Whether an element of an XML `text` has [`MAX_NESTING`] others around it.
fn is_nested_too_deeply(mut text: &str) -> bool {
    let mut depth = 0usize;
    while let Some((_, rest)) = text.split_once('<').filter(|_| depth <= MAX_NESTING) {
        let skipped = [("!--", "-->"), ("![CDATA[", "]]>"), ("?", "?>"), ("!", ">")];
        if let Some((_, end)) = skipped.iter().find(|(start, _)| rest.starts_with(start)) {
            text = rest.split_once(end).map_or("", |(_, after)| after);
            continue;
        }
        // The value of an attribute may contain `/>`.
        let mut quote = None;
        let ends_tag = |c: char| {
            match quote {
                None if matches!(c, '"' | '\'') => quote = Some(c),
                _ => quote = quote.filter(|&open| open != c),
            }
            quote.is_none() && c == '>'
        };
        let tag;
        (tag, text) = rest.split_once(ends_tag).unwrap_or((rest, ""));
        depth = match tag.starts_with('/') {
            true => depth.saturating_sub(1),
            false => depth + usize::from(!tag.ends_with('/')),
        };
    }
    depth > MAX_NESTING
}

/// Parses the XML text of a CMSIS-SVD file.
///
/// # Errors
///
/// Why it is not valid, with the line and column if they are known.
pub fn parse(text: &str) -> Result<Device, String> {
    if is_nested_too_deeply(text) {
        return Err(format!("its elements are nested more than {MAX_NESTING} levels deep"));
    }
    let config =
        svd_parser::Config::default().validate_level(ValidateLevel::Disabled).ignore_enums(true);
    let parsed = svd_parser::parse_with_config(&with_standard_access(text), &config)
        .map_err(|error| format!("{error:#}"))?;
    // In the other order, a derived peripheral would get the properties of its base.
    let mut parsed = svd_parser::expand(&parsed).map_err(|error| format!("{error:#}"))?;
    svd_parser::expand_properties(&mut parsed);
    let bits = parsed.cpu.as_ref().and_then(|cpu| u8::try_from(cpu.nvic_priority_bits).ok());
    let mut device =
        Device { priority_bits: bits.filter(|bits| (2..=8).contains(bits)), ..Device::default() };
    device.may_have_bit_band =
        parsed.cpu.as_ref().is_none_or(|cpu| matches!(&*cpu.name, "CM3" | "CM4" | "SC300"));
    for peripheral in &parsed.peripherals {
        let mut add_range = |offset: u32, bytes: u32| {
            let first = peripheral.base_address.saturating_add(offset.into());
            device
                .ranges
                .extend((bytes > 0).then(|| first..=first.saturating_add(u64::from(bytes) - 1)));
        };
        peripheral
            .address_block
            .iter()
            .flatten()
            .for_each(|block| add_range(block.offset, block.size));
        // The format does not state the kind of a peripheral. A wrong guess only withholds a
        // counterexample: proofs take any value for the result of a converter, as for other inputs.
        let may_be_converter = peripheral.name.contains("ADC");
        for info in peripheral.all_registers() {
            let register = register(&peripheral.name, peripheral.base_address, info);
            // A register may lie outside of all blocks.
            add_range(info.address_offset, register.bytes);
            if may_be_converter && has_wide_input(info) {
                let last = register.address.saturating_add(u64::from(register.bytes) - 1);
                device.analog_results.push(register.address..=last);
            }
            device.registers.push(register);
        }
        for interrupt in &peripheral.interrupt {
            let (name, irq) = (&interrupt.name, Irq(interrupt.value.min(i16::MAX as u32) as i16));
            let name = name.trim_end_matches("_IRQn").trim_end_matches("_IRQ");
            let names = [
                format!("{name}_IRQHandler"),
                format!("{name}_Handler"),
                format!("{}_isr", name.to_lowercase()),
            ];
            device.handlers.extend(
                names.into_iter().filter_map(|name| Handler::of_vector(name, irq, Origin::Found)),
            );
        }
    }
    device.registers.sort_by_key(|register| register.address);
    device.registers.dedup_by(|other, kept| {
        let is_alternative = other.address == kept.address;
        kept.expected = if is_alternative { 0 } else { kept.expected };
        is_alternative
    });
    Ok(device)
}

/// Replaces each non-standard `<access>` value in an SVD text, such as `read/clear`, by
/// `read-only`. The parser then accepts the file, and no value is expected to read back from such a
/// field.
fn with_standard_access(text: &str) -> String {
    let mut parts = text.split("<access>");
    let first = String::from(parts.next().unwrap_or_default());
    parts.fold(first, |text, part| match part.split_once("</access>") {
        Some((kind, rest)) if Access::parse_str(kind.trim()).is_none() => {
            text + "<access>read-only</access>" + rest
        }
        _ => text + "<access>" + part,
    })
}

/// Whether a register has a read-only field of at least 8 bits, or has no fields and is read-only
/// as a whole.
fn has_wide_input(info: &RegisterInfo) -> bool {
    let is_input =
        |access: Option<Access>| access.or(info.properties.access) == Some(Access::ReadOnly);
    if info.fields().next().is_none() {
        return is_input(None);
    }
    info.fields().any(|field| field.bit_range.width >= 8 && is_input(field.access))
}

fn register(peripheral: &str, base: u64, info: &RegisterInfo) -> Register {
    let bytes = info.properties.size.unwrap_or(32).div_ceil(8).next_power_of_two().clamp(1, 8);
    let all = u64::MAX >> (64 - 8 * bytes);
    let is_plain =
        |access: Option<Access>, modified: Option<ModifiedWriteValues>, has_read_action: bool| {
            access.or(info.properties.access).is_none_or(|it| it == Access::ReadWrite)
                && modified
                    .or(info.modified_write_values)
                    .is_none_or(|it| it == ModifiedWriteValues::Modify)
                && !has_read_action
                && info.read_action.is_none()
        };
    let (mut used, mut writable) = (0, 0);
    for field in info.fields() {
        let ones = u64::MAX.checked_shr(64u32.saturating_sub(field.bit_range.width)).unwrap_or(0);
        let mask = ones.checked_shl(field.bit_range.offset).unwrap_or(0) & all;
        used |= mask;
        if is_plain(field.access, field.modified_write_values, field.read_action.is_some()) {
            writable |= mask;
        }
    }
    if used == 0 {
        (used, writable) = (all, if is_plain(None, None, false) { all } else { 0 });
    }
    let is_defined = info.properties.reset_mask.is_none_or(|mask| mask & writable == writable);
    let reset = info.properties.reset_value.filter(|_| is_defined).map(|value| value & all);
    // The bits outside of all fields keep their reset values.
    let reserved = if reset.is_some() { all & !used } else { 0 };
    Register {
        name: Some(format!("{peripheral}.{}", info.name).into()),
        address: base.saturating_add(info.address_offset.into()),
        bytes,
        reset,
        writable,
        expected: writable | reserved,
        ..Register::default()
    }
}
