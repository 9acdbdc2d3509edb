// SPDX-License-Identifier: Apache-2.0
//! The registers of an AVR and the bits that enable its interrupts, from the macros of `<avr/io.h>`.
//!
//! The header gives the number of each vector and the position of each bit, but only the data sheets connect them.

use std::ops::RangeInclusive;

use cfa::firmware::{Bit, Handler, Origin, TwoWirePorts};

/// The interrupt sources, each as (vector name without `_vect`, name of its enable bit, names of
/// the registers that may contain the bit). `#` stands for the number of a device, or for nothing.
/// The hardware clears none of these bits.
const SOURCES: [(&str, &str, &str); 21] = [
    ("INT#", "INT#", "EIMSK GICR GIMSK"),
    ("PCINT#", "PCIE#", "PCICR GIMSK"),
    ("PCINT0", "PCIE", "GIMSK"),
    ("TIMER#_OVF", "TOIE#", "TIMSK#"),
    ("TIMER#_COMP", "OCIE#", "TIMSK#"),
    ("TIMER#_COMPA", "OCIE#A", "TIMSK#"),
    ("TIMER#_COMPB", "OCIE#B", "TIMSK#"),
    ("TIMER#_COMPC", "OCIE#C", "TIMSK#"),
    ("TIMER#_CAPT", "ICIE#", "TIMSK#"),
    ("USART#_RX", "RXCIE#", "UCSR#B"),
    ("USART#_RXC", "RXCIE#", "UCSR#B"),
    ("USART#_UDRE", "UDRIE#", "UCSR#B"),
    ("USART#_TX", "TXCIE#", "UCSR#B"),
    ("USART#_TXC", "TXCIE#", "UCSR#B"),
    ("SPI_STC", "SPIE", "SPCR"),
    ("TWI", "TWIE", "TWCR"),
    ("ADC", "ADIE", "ADCSRA ADCSR"),
    ("ANALOG_COMP", "ACIE", "ACSR"),
    ("ANA_COMP", "ACIE", "ACSR"),
    ("EE_READY", "EERIE", "EECR"),
    ("EE_RDY", "EERIE", "EECR"),
];
/// The interrupt mask register that several timers share on older devices, as (register name,
/// numbers of those timers).
const SHARED_TIMER_MASK: (&str, [&str; 3]) = ("TIMSK", ["0", "1", "2"]);
/// The number of vectors that a device can have.
const MAX_VECTORS: u32 = 128;
/// The marker that starts each line about an interrupt source in the expansion of the [`probe`].
const MARK: &str = "cpa_source";
/// The marker of the probe's line with the addresses of the I/O registers.
const PORTS: &str = "cpa_ports";
/// The marker of the probe's line about the two-wire interface.
const TWO_WIRE: &str = "cpa_two_wire";
/// The marker of the probe's line about the analog-to-digital converter.
const CONVERTER: &str = "cpa_converter";

/// A C text whose expansion by the preprocessor is the input of [`Header::parse`]. The preprocessor
/// must keep the definitions of macros, as with `-dD`.
pub fn probe() -> String {
    let mut text = String::from(
        "#if __has_include(<avr/io.h>)\n#define _SFR_ASM_COMPAT 1\n#include <avr/io.h>\n",
    );
    text +=
        &format!("#if defined RAMSTART && __SFR_OFFSET\n{PORTS} __SFR_OFFSET; RAMSTART;\n#endif\n");
    text += &format!(
        "#if defined TWSR && defined TWCR && defined TWDR\n{TWO_WIRE} TWSR; TWCR; TWDR;\n#endif\n"
    );
    text += &format!("#if defined ADCL && defined ADCH\n{CONVERTER} ADCL; ADCH;\n#endif\n");
    for (vector, bit, registers) in SOURCES {
        // The only USART of a device has a number in the names of its bits, but not in those of its vectors.
        let numbers = ["", "0", "1", "2", "3", "4", "5", "6", "7"]
            .map(|it| (it, it))
            .into_iter()
            .chain([("", "0")]);
        for (outer, inner) in numbers.take(if vector.contains('#') { usize::MAX } else { 1 }) {
            let (vector, bit) = (vector.replace('#', outer), bit.replace('#', inner));
            let shared = (registers == "TIMSK#" && SHARED_TIMER_MASK.1.contains(&inner))
                .then_some(SHARED_TIMER_MASK.0);
            for register in registers.replace('#', inner).split(' ').chain(shared) {
                text += &format!(
                    "#if defined {vector}_vect && defined {bit} && defined {register}\n{MARK} {vector}_vect; {bit}; {register}\n#endif\n"
                );
            }
        }
    }
    text + "#endif\n"
}

/// What `<avr/io.h>` says about the AVR device for which the program is compiled.
#[derive(Clone, Debug, Default)]
pub struct Header {
    /// The interrupt handlers that the device may have.
    pub vectors: Vec<Handler>,
    /// The addresses of the device's I/O registers.
    pub ports: Option<RangeInclusive<u64>>,
    /// The registers of the device's two-wire interface.
    pub two_wire: Option<TwoWirePorts>,
    /// The addresses of the result registers of the analog-to-digital converter.
    pub analog_result: Option<RangeInclusive<u64>>,
    /// Whether the header names a register or a bit for DMA, as the header of the AT90SCR100 does.
    pub has_dma: bool,
}

impl Header {
    /// Reads the expansion of the [`probe`]. The result is empty if the compiler has no
    /// `<avr/io.h>`.
    pub fn parse(expansion: &str) -> Self {
        let two_wire = addresses(expansion, TWO_WIRE);
        Self {
            vectors: vectors(expansion),
            ports: ports(expansion),
            two_wire: two_wire.map(|[status, control, data]| TwoWirePorts {
                status,
                control,
                data,
            }),
            analog_result: addresses(expansion, CONVERTER).map(|[low, high]| low..=high),
            has_dma: expansion.lines().any(|it| it.starts_with("#define") && it.contains("DMA")),
        }
    }
}

fn vectors(expansion: &str) -> Vec<Handler> {
    let code = Vec::from_iter(expansion.lines().filter(|line| !line.starts_with('#'))).join(" ");
    let known = Vec::from_iter(code.split(MARK).skip(1).filter_map(source));
    let handler = |number| {
        let name = format!("__vector_{number}");
        let enable = known.iter().find(|(own, _)| *own == name).map(|&(_, bit)| bit);
        Handler { name, enable, origin: Origin::Found, ..Handler::default() }
    };
    if known.is_empty() { Vec::new() } else { (1..MAX_VECTORS).map(handler).collect() }
}

fn ports(expansion: &str) -> Option<RangeInclusive<u64>> {
    let [first, end] = addresses(expansion, PORTS)?;
    Some(first..=end.checked_sub(1)?)
}

/// Parses the `N` addresses, each ended by a semicolon, that follow the marker `mark` in the
/// probe's `expansion`. `None` if the marker is absent or an address cannot be parsed.
fn addresses<const N: usize>(expansion: &str, mark: &str) -> Option<[u64; N]> {
    let code = String::from_iter(expansion.lines().filter(|line| !line.starts_with('#')))
        .replace([' ', '(', ')'], "");
    let fields = code.split_once(mark)?.1.split(';').take(N);
    fields.map(sum).collect::<Option<Vec<u64>>>()?.try_into().ok()
}

/// Evaluates a sum of numbers such as `0x39+0x20`; `None` if a term is not a number.
fn sum(text: &str) -> Option<u64> {
    text.split('+').map(crate::options::number).sum()
}

/// Parses the probe's line about an interrupt source, such as `__vector_16; 0; ((0x39) + 0x20)`,
/// whose fields are the handler, the bit number and the register address. Returns the handler's
/// name and its enable bit.
fn source(text: &str) -> Option<(String, Bit)> {
    let text = text.replace([' ', '(', ')'], "");
    let [vector, bit, register] = Vec::from_iter(text.split(';'))[..] else { return None };
    let address = sum(register)?;
    Some((vector.into(), Bit { address, number: bit.parse().ok().filter(|it| *it < 8)? }))
}
