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

/// An access to BASEPRI, by which a Cortex-M masks the handlers of some priorities.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum PriorityAccess {
    /// It is read into the output of the statement with this index.
    Read(usize),
    /// It gets the input with this index, or else a value that is not known.
    Write(Option<usize>),
}

/// Those of the `statements` of a template with so many outputs and inputs.
pub(crate) fn priority_accesses(
    statements: &[Vec<&str>],
    outputs: usize,
    inputs: usize,
) -> Vec<PriorityAccess> {
    let access = |words: &Vec<&str>| {
        let line = words.join(" ").to_ascii_lowercase();
        match Vec::from_iter(line.split(' '))[..] {
            ["mrs", to, "basepri" | "basepri_max"] => {
                index(to, 0, outputs).map(PriorityAccess::Read)
            }
            ["msr", "basepri", from] => Some(PriorityAccess::Write(index(from, outputs, inputs))),
            ["msr", "basepri" | "basepri_max", ..] => Some(PriorityAccess::Write(None)),
            _ => None,
        }
    };
    statements.iter().filter_map(access).collect()
}

/// The index of `%1` or `%z1` among `count` operands from `first` on; `%[name]` is the only one.
fn index(word: &str, first: usize, count: usize) -> Option<usize> {
    let digits = word.strip_prefix('%')?.trim_start_matches(char::is_alphabetic);
    let number = if digits.is_empty() && count == 1 { first } else { digits.parse().ok()? };
    number.checked_sub(first).filter(|&index| index < count)
}

/// An access whose operand is still a word of the template.
enum Instruction<'t> {
    Read(&'t str),
    Write(Update, &'t str),
}

/// The accesses of the `statements` of a template with so many outputs, and inputs that may be
/// `constants`. A sequence that
/// saves the register, only masks, and restores it has no effect.
///
/// # Errors
///
/// The mnemonic of an instruction that may unmask interrupts and is not understood.
pub(crate) fn accesses<'t>(
    statements: &[Vec<&'t str>],
    architecture: Architecture,
    outputs: usize,
    constants: &[Option<i128>],
) -> Result<Vec<MaskAccess>, &'t str> {
    let inputs = constants.len();
    let mut found = Vec::new();
    // The registers in which the status is saved, each with the number of accesses before that.
    let mut saved: Vec<(String, usize)> = Vec::new();
    for words in statements {
        let lower = Vec::from_iter(words.iter().map(|word| word.to_ascii_lowercase()));
        let mut lower = Vec::from_iter(lower.iter().map(String::as_str));
        lower.dedup_by(|name, percent| *percent == "%" && !name.is_empty());
        // The address of SREG may be an operand.
        if let (Architecture::Avr, ["out" | "sts", port, _] | ["in", _, port]) =
            (architecture, &mut lower[..])
            && port.starts_with('%')
            && let input = index(port, outputs, inputs)
            && input.is_none_or(|at| matches!(constants[at], None | Some(0x3f | 0x5f)))
        {
            input.and_then(|at| constants[at]).ok_or(words[0])?;
            *port = "0x3f";
        }
        // So may the number of a register of RISC-V.
        if architecture == Architecture::RiscV && lower[0].starts_with("csr") && lower.len() > 2 {
            let at = if lower[0] == "csrr" || lower.len() > 3 { 2 } else { 1 };
            if let Some(number) = index(lower[at], outputs, inputs).and_then(|it| constants[it]) {
                lower[at] = if number == 0x300 { "mstatus" } else { "other" };
            }
        }
        let instructions = decode(architecture, &lower).ok_or(words[0])?;
        let is_result = |word: &&str| {
            index(word, 0, outputs).is_some_and(|it| found.contains(&MaskAccess::Read(it)))
        };
        if instructions.is_empty() && lower.get(1).is_some_and(is_result) {
            return Err(words[0]);
        }
        for instruction in instructions {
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
    let branch = statements.iter().find(|words| may_skip(architecture, words[0]));
    match branch {
        Some(words) if !found.is_empty() => Err(words[0]),
        _ => Ok(found),
    }
}

/// Whether an instruction may keep a later one from being executed.
fn may_skip(architecture: Architecture, mnemonic: &str) -> bool {
    let prefixes: &[&str] = match architecture {
        Architecture::Arm => &["b", "cb", "it", "tb"],
        Architecture::Avr => &["br", "sbr", "sbic", "sbis", "cpse", "rjmp", "jmp"],
        _ => &["b", "j"],
    };
    prefixes.iter().any(|prefix| mnemonic.to_ascii_lowercase().starts_with(prefix))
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
        (Architecture::Avr, ["reti" | "bset", ..] | ["sts", "0x5f" | "95" | "0x3f" | "63", _]) => {
            return None;
        }
        (
            Architecture::Arm | Architecture::Avr | Architecture::RiscV,
            [".byte" | ".short" | ".hword" | ".word" | ".long" | ".2byte" | ".4byte", ..]
            | [".inst" | ".inst.n" | ".inst.w" | ".insn", ..],
        ) => return None,
        (Architecture::RiscV, [mnemonic, operands @ ..]) if mnemonic.starts_with("csr") => {
            let is_status = |word: &&str| matches!(*word, "mstatus" | "0x300" | "768");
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
    use crate::assembly::{Template, without_comments};

    fn parse(
        architecture: Architecture,
        text: &str,
        counts: [usize; 2],
    ) -> Option<Vec<MaskAccess>> {
        let code = without_comments(text, architecture);
        Template::new(&code).mask_accesses(architecture, counts[0], &vec![None; counts[1]]).ok()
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
        assert_eq!(parse(Architecture::Arm, ".short 0xb662", [0, 0]), None);
        assert_eq!(parse(Architecture::Arm, "beq 1f\n cpsid i\n1:", [0, 0]), None);
        assert_eq!(parse(Architecture::Arm, "mrs %0, primask; eor %0, %0, #1", [1, 0]), None);
        assert_eq!(parse(Architecture::Avr, "sts 0x5f, %0", [0, 1]), None);
    }

    #[test]
    fn comments_are_no_instructions() {
        assert_eq!(parse(Architecture::Arm, "@ was; cpsid i", [0, 0]), Some(vec![]));
        assert_eq!(parse(Architecture::Avr, "nop ; cli", [0, 0]), Some(vec![]));
        let expected = vec![Write(Update::Clear, Immediate(1))];
        assert_eq!(parse(Architecture::Arm, "/* on */ cpsie i", [0, 0]), Some(expected));
    }

    #[test]
    fn a_port_may_be_an_operand() {
        let template = Template::new("out %0, %1");
        let at = |port| template.mask_accesses(Architecture::Avr, 0, &[port, None]);
        assert_eq!(at(Some(0x3f)), Ok(vec![Write(Update::Assign, Input(1))]));
        assert_eq!(at(Some(5)), Ok(vec![]));
        assert_eq!(at(None), Err("out"));
    }
}
