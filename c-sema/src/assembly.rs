// SPDX-License-Identifier: Apache-2.0
//! What the template of GNU inline assembly may do, judged by its mnemonics.

use cfa::Architecture;

use crate::interrupt_masks::{self, MaskAccess};

/// Instructions that only wait or order memory accesses.
const BARRIERS: [&str; 6] = ["nop", "rep", "pause", "mfence", "lfence", "sfence"];

/// Instructions whose results come from the environment.
const INPUTS: [&str; 5] = ["in", "inb", "inw", "inl", "rdtsc"];

/// Instructions that run other code or may not continue.
const TRANSFERS: &str = "call calll callq lcall ljmp ret retl retq iret iretq int int3 syscall \
                         sysenter hlt ud2 svc swi bkpt brk udf bl blx bx blr br ecall ebreak \
                         jal jalr jr mret sret tail icall eicall rcall ijmp eijmp reti bctr bctrl \
                         blrl sc rfi trap";

/// Instructions that change the floating-point environment.
const MODE_SWITCHES: &str = "ldmxcsr vldmxcsr fldcw fldenv vmsr fsrm fsrmi fscsr mtfsf mtfsfi";

/// Whether a constraint admits only memory operands.
pub fn is_memory(constraint: &str) -> bool {
    constraint.chars().all(|c| "=+&moV".contains(c))
}

/// The statements of a template as lists of words, without labels.
pub struct Template<'t>(Vec<Vec<&'t str>>);

impl<'t> Template<'t> {
    /// Splits a template into statements.
    pub fn new(template: &'t str) -> Self {
        let is_separator = |c: char| !c.is_ascii_alphanumeric() && !"_%.".contains(c);
        let mut found = Vec::new();
        for mut text in template.split([';', '\n']) {
            while let Some((label, rest)) = text.split_once(':')
                && !label.trim().contains(is_separator)
            {
                text = rest;
            }
            found.push(Vec::from_iter(text.split(is_separator).filter(|word| !word.is_empty())));
        }
        found.retain(|words| !words.is_empty());
        Self(found)
    }

    /// Whether it is empty, or only waits or orders memory accesses.
    pub fn is_barrier(&self) -> bool {
        self.0.iter().flatten().all(|word| BARRIERS.contains(word))
    }

    /// The accesses of a template to the processor's interrupt mask, given the number of its outputs
    /// and the values of those inputs that are constant.
    ///
    /// # Errors
    ///
    /// The mnemonic of an instruction that may unmask interrupts and is not understood.
    pub fn mask_accesses(
        template: &'t str,
        architecture: Architecture,
        outputs: usize,
        inputs: &[Option<i128>],
    ) -> Result<Vec<MaskAccess>, &'t str> {
        let comment = match architecture {
            Architecture::Arm => '@',
            Architecture::Avr => ';',
            _ => '#',
        };
        let pieces = template.split("/*").filter_map(|piece| piece.rsplit("*/").next());
        let lines = pieces.flat_map(str::lines).filter_map(|line| line.split("//").next());
        let lines = lines.filter_map(|line| line.split(comment).next());
        let statements = Vec::from_iter(lines.flat_map(|line| Self::new(line).0));
        interrupt_masks::accesses(&statements, architecture, outputs, inputs)
    }

    /// Whether it only accesses that mask, waits, or orders memory accesses.
    pub fn only_masks(&self, architecture: Architecture) -> bool {
        self.0.iter().all(|words| interrupt_masks::only_masks(architecture, words))
    }

    /// Whether all its results come from the environment.
    pub fn reads_inputs(&self) -> bool {
        self.0.iter().all(|words| INPUTS.contains(&words[0]))
    }

    /// Whether it ends the process at once.
    pub fn traps(&self) -> bool {
        self.0.first().is_some_and(|words| words[0] == "ud2")
    }

    /// An instruction, or a word that `is_symbol`, through which it does more than its operands
    /// declare. With `may_call`, the instruction `call` does not count.
    pub fn undeclared_effect(
        &self,
        may_call: bool,
        is_symbol: impl Fn(&str) -> bool,
    ) -> Option<&'t str> {
        let is_in =
            |list: &str, word: &str| list.split(' ').any(|one| one.eq_ignore_ascii_case(word));
        self.0.iter().find_map(|words| {
            let is_indirect_jump =
                words[0].starts_with("jmp") && words.iter().any(|word| word.starts_with('%'));
            let transfers = is_indirect_jump || is_in(TRANSFERS, words[0]);
            if is_in(MODE_SWITCHES, words[0]) || transfers && !(may_call && words[0] == "call") {
                return Some(words[0]);
            }
            words[1..].iter().copied().find(|word| is_symbol(word))
        })
    }
}
