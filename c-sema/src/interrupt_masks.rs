// SPDX-License-Identifier: Apache-2.0
//! The instructions of inline assembly that read or write the processor's interrupt mask: PRIMASK of
//! a Cortex-M, the bit I of AVR's SREG, and the bit MIE of RISC-V's `mstatus`.

use cfa::Architecture;

/// The bit of a status register that masks interrupts.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct MaskBit {
    /// Its value in the register.
    pub value: i128,
    /// Whether interrupts are masked if it is set, and the register has no other bits.
    pub masks: bool,
}

impl MaskBit {
    /// That of a processor, if it is known.
    pub fn of(architecture: Architecture) -> Option<Self> {
        match architecture {
            Architecture::Arm => Some(Self { value: 1, masks: true }),
            Architecture::Avr => Some(Self { value: 0x80, masks: false }),
            Architecture::RiscV => Some(Self { value: 8, masks: false }),
            Architecture::X86 | Architecture::AArch64 | Architecture::PowerPc => None,
        }
    }
}

/// How a value is written to the status register.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Update {
    /// It replaces the register.
    Assign,
    /// Its bits are set.
    Set,
    /// Its bits are cleared.
    Clear,
}

/// A value that is written to the status register.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Source {
    /// A number in the template.
    Immediate(i128),
    /// The input of the statement with this index.
    Input(usize),
}

/// An access to the status register.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum MaskAccess {
    /// It is read into the output of the statement with this index.
    Read(usize),
    /// It is written.
    Write(Update, Source),
}

/// An access whose operand is still a word of the template.
enum Instruction<'t> {
    Read(&'t str),
    Write(Update, &'t str),
}

/// The accesses of the `statements` of a template that has so many outputs and inputs. A sequence
/// that saves the register, only masks, and restores it has no effect.
///
/// # Errors
///
/// The mnemonic of an instruction that may unmask interrupts and is not understood.
pub(crate) fn accesses<'t>(
    statements: &[Vec<&'t str>],
    architecture: Architecture,
    [outputs, inputs]: [usize; 2],
) -> Result<Vec<MaskAccess>, &'t str> {
    // The index of `%1` or `%z1` among `count` operands from `first` on; `%[name]` is the only one.
    let index = |word: &str, first: usize, count: usize| {
        let digits = word.strip_prefix('%')?.trim_start_matches(char::is_alphabetic);
        let number = if digits.is_empty() && count == 1 { first } else { digits.parse().ok()? };
        number.checked_sub(first).filter(|&index| index < count)
    };
    let mut found = Vec::new();
    // The registers in which the status is saved, each with the number of accesses before that.
    let mut saved: Vec<(String, usize)> = Vec::new();
    for words in statements {
        let lower = Vec::from_iter(words.iter().map(|word| word.to_ascii_lowercase()));
        let lower = Vec::from_iter(lower.iter().map(String::as_str));
        for instruction in decode(architecture, &lower).ok_or(words[0])? {
            match instruction {
                Instruction::Read(word) => match index(word, 0, outputs) {
                    Some(output) => {
                        saved.push((word.into(), found.len() + 1));
                        found.push(MaskAccess::Read(output));
                    }
                    None => saved.push((word.into(), found.len())),
                },
                Instruction::Write(update, word) => {
                    let input = index(word, outputs, inputs).map(Source::Input);
                    if let Some(source) = input.or(number(word).map(Source::Immediate)) {
                        found.push(MaskAccess::Write(update, source));
                        continue;
                    }
                    let start =
                        saved.iter().rfind(|(register, _)| register == word).ok_or(words[0]);
                    let between = found.split_off(start?.1.min(found.len()));
                    if update != Update::Assign || !between.iter().all(|it| masks(it, architecture))
                    {
                        return Err(words[0]);
                    }
                }
            }
        }
    }
    Ok(found)
}

/// Whether a statement only accesses the mask, waits, or orders memory accesses.
pub(crate) fn only_masks(architecture: Architecture, words: &[&str]) -> bool {
    const WAITS: [&str; 10] =
        ["nop", "dmb", "dsb", "isb", "sev", "wfe", "wfi", "sleep", "wdr", "fence"];
    let lower = Vec::from_iter(words.iter().map(|word| word.to_ascii_lowercase()));
    let lower = Vec::from_iter(lower.iter().map(String::as_str));
    WAITS.contains(&lower[0]) || decode(architecture, &lower).is_some_and(|it| !it.is_empty())
}

/// Whether an access is a write that cannot unmask interrupts.
fn masks(access: &MaskAccess, architecture: Architecture) -> bool {
    let masking = if architecture == Architecture::Arm { Update::Set } else { Update::Clear };
    matches!(*access, MaskAccess::Write(update, _) if update == masking)
}

fn number(word: &str) -> Option<i128> {
    match word.strip_prefix("0x") {
        Some(digits) => i128::from_str_radix(digits, 16).ok(),
        None if matches!(word, "zero" | "x0") => Some(0),
        None => word.parse().ok(),
    }
}

/// The accesses of one instruction; `None` if it may unmask interrupts in another way.
fn decode<'w>(architecture: Architecture, words: &[&'w str]) -> Option<Vec<Instruction<'w>>> {
    use Instruction::{Read, Write};
    // The name of an operand is a word of its own.
    let mut words = words.to_vec();
    words.dedup_by(|name, percent| *percent == "%" && !name.is_empty());
    Some(match (architecture, &words[..]) {
        (Architecture::Arm, ["cpsid", flags]) if flags.contains('i') => {
            vec![Write(Update::Set, "1")]
        }
        (Architecture::Arm, ["cpsie", flags]) if flags.contains('i') => {
            vec![Write(Update::Clear, "1")]
        }
        (Architecture::Arm, ["mrs", to, "primask"]) => vec![Read(to)],
        (Architecture::Arm, ["msr", "primask", from]) => vec![Write(Update::Assign, from)],
        (Architecture::Arm, [mnemonic, register, ..]) if mnemonic.starts_with("msr") => {
            return (*register != "primask" && !register.starts_with("cpsr")).then(Vec::new);
        }
        (Architecture::Avr, ["cli"]) => vec![Write(Update::Clear, "0x80")],
        (Architecture::Avr, ["sei"]) => vec![Write(Update::Set, "0x80")],
        (Architecture::Avr, ["in", to, "__sreg__" | "0x3f" | "63"]) => vec![Read(to)],
        (Architecture::Avr, ["out", "__sreg__" | "0x3f" | "63", from]) => {
            vec![Write(Update::Assign, from)]
        }
        (Architecture::Avr, ["reti" | "bset", ..]) => return None,
        (Architecture::RiscV, [mnemonic, operands @ ..]) if mnemonic.starts_with("csr") => {
            let is_status = |word: &&str| matches!(*word, "mstatus" | "0x300");
            let update = match mnemonic.trim_end_matches('i').chars().next_back() {
                Some('s') => Update::Set,
                Some('c') => Update::Clear,
                _ => Update::Assign,
            };
            match operands {
                [to, register] if is_status(register) => vec![Read(to)],
                [register, from] if is_status(register) => vec![Write(update, from)],
                [to, register, from] if is_status(register) => vec![Read(to), Write(update, from)],
                // The number of the register may be an operand.
                [register, _] if register.starts_with('%') && *mnemonic != "csrr" => return None,
                [_, register, _] if register.starts_with('%') => return None,
                _ => Vec::new(),
            }
        }
        (Architecture::RiscV, ["mret", ..]) => return None,
        _ => Vec::new(),
    })
}

#[cfg(test)]
mod tests {
    use super::MaskAccess::{Read, Write};
    use super::Source::{Immediate, Input};
    use super::*;
    use crate::assembly::Template;

    fn parse(
        architecture: Architecture,
        text: &str,
        counts: [usize; 2],
    ) -> Option<Vec<MaskAccess>> {
        Template::new(text).mask_accesses(architecture, counts).ok()
    }

    #[test]
    fn accesses_are_recognised() {
        let expected = vec![Read(0), Write(Update::Set, Immediate(1))];
        assert_eq!(parse(Architecture::Arm, "MRS %0, primask\n cpsid i", [1, 0]), Some(expected));
        let expected = vec![Write(Update::Assign, Input(0))];
        assert_eq!(parse(Architecture::Arm, "msr PRIMASK, %[key]; isb", [0, 1]), Some(expected));
        let expected = vec![Read(0), Write(Update::Clear, Input(0))];
        assert_eq!(parse(Architecture::RiscV, "csrrc %0, mstatus, %1", [1, 1]), Some(expected));
        assert_eq!(parse(Architecture::Arm, "msr basepri, %0", [0, 1]), Some(vec![]));
    }

    #[test]
    fn a_critical_section_within_a_template_has_no_effect() {
        let text = "in __tmp_reg__,__SREG__\n cli\n wdr\n out __SREG__,__tmp_reg__";
        assert_eq!(parse(Architecture::Avr, text, [0, 0]), Some(vec![]));
        assert_eq!(parse(Architecture::Avr, &text.replace("cli", "sei"), [0, 0]), None);
    }

    #[test]
    fn unknown_values_are_refused() {
        assert_eq!(parse(Architecture::Arm, "msr primask, r0", [0, 0]), None);
        assert_eq!(parse(Architecture::RiscV, "csrs %0, %1", [0, 2]), None);
    }
}
