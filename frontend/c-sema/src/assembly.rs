// SPDX-License-Identifier: Apache-2.0
//! What the template of GNU inline assembly may do, judged by its mnemonics.

use c_syntax::ast::Assembly;
use cfa::{Architecture, Construct};

use crate::instructions;
use crate::interrupt_masks::{self, MaskAccess, PriorityAccess};

/// Instructions that only wait or order memory accesses.
const BARRIERS: [&str; 6] = ["nop", "rep", "pause", "mfence", "lfence", "sfence"];

/// Instructions whose results come from the environment.
const INPUTS: [&str; 5] = ["in", "inb", "inw", "inl", "rdtsc"];

/// Instructions that run other code or may not continue.
const TRANSFERS: &str = "call calll callq lcall ljmp ret retl retq iret iretq int int3 syscall \
                         sysenter hlt ud2 svc swi bkpt brk udf bl blx bx blr br ecall ebreak \
                         jal jalr jr mret sret tail icall eicall rcall ijmp eijmp reti bctr bctrl \
                         blrl sc rfi trap";

/// The transfers that return, or enter the system or a debugger. The others may call any function.
const RETURNS_AND_TRAPS: &str = "ret retl retq iret iretq int int3 syscall sysenter hlt ud2 svc swi \
                                 bkpt brk udf ecall ebreak mret sret reti sc rfi trap";

/// Instructions that change the floating-point environment.
const MODE_SWITCHES: &str = "ldmxcsr vldmxcsr fldcw fldenv vmsr fsrm fsrmi fscsr mtfsf mtfsfi";

/// Whether a constraint admits only memory operands.
pub fn is_memory(constraint: &str) -> bool {
    constraint.chars().all(|c| "=+&moV".contains(c))
}

/// A template with a blank in place of each comment, and `;` between the statements of a line.
pub fn without_comments(mut template: &str, architecture: Architecture) -> String {
    let (comment, separator) = match architecture {
        Architecture::Arm => ("@", ';'),
        Architecture::AArch64 => ("//", ';'),
        Architecture::Avr => (";", '$'),
        Architecture::X86 | Architecture::RiscV | Architecture::PowerPc => ("#", ';'),
    };
    let mut code = String::new();
    let mut is_quoted = false;
    while let Some(first) = template.chars().next() {
        let starts_line = || code.chars().rev().take_while(|c| *c != '\n').all(char::is_whitespace);
        let (length, replacement) = if is_quoted {
            let is_escape = template.starts_with("\\\"") || template.starts_with("\\\\");
            (if is_escape { 2 } else { first.len_utf8() }, first)
        } else if let Some(rest) = template.strip_prefix("/*") {
            (rest.find("*/").map_or(template.len(), |end| end + 4), ' ')
        } else if template.starts_with(comment)
            || template.starts_with("//")
            || first == '#' && starts_line()
        {
            (template.find('\n').unwrap_or(template.len()), ' ')
        } else {
            (first.len_utf8(), if first == separator { ';' } else { first })
        };
        is_quoted = first != '\n' && is_quoted != (first == '"');
        code.push(replacement);
        template = &template[length..];
    }
    code
}

/// The statements of a template as lists of words, without labels.
pub struct Template<'t>(Vec<Vec<&'t str>>);

impl<'t> Template<'t> {
    /// Splits a template [`without_comments`] into statements.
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

    /// Its accesses to the processor's interrupt mask, given the number of its outputs
    /// and the values of those inputs that are constant.
    ///
    /// # Errors
    ///
    /// The mnemonic of an instruction that may unmask interrupts and is not understood.
    pub fn mask_accesses(
        &self,
        architecture: Architecture,
        outputs: usize,
        inputs: &[Option<i128>],
    ) -> Result<Vec<MaskAccess>, &'t str> {
        interrupt_masks::accesses(&self.0, architecture, outputs, inputs)
    }

    /// Its accesses to BASEPRI, given the numbers of its outputs and inputs.
    pub fn priority_accesses(&self, outputs: usize, inputs: usize) -> Vec<PriorityAccess> {
        interrupt_masks::priority_accesses(&self.0, outputs, inputs)
    }

    /// Whether it only accesses the interrupt mask, waits, or orders memory accesses.
    pub fn only_masks(&self, architecture: Architecture) -> bool {
        self.0.iter().all(|words| interrupt_masks::only_masks(architecture, words))
    }

    /// Whether all its results come from the environment.
    pub fn reads_inputs(&self) -> bool {
        self.0.iter().all(|words| INPUTS.contains(&words[0]))
    }

    /// Whether it stores to the address in a register.
    pub fn stores(&self, architecture: Architecture) -> bool {
        self.0.iter().any(|words| instructions::is_store(words[0], architecture))
    }

    /// Whether it ends the process at once.
    pub fn traps(&self) -> bool {
        self.0.first().is_some_and(|words| words[0] == "ud2")
    }

    /// The unsupported construct, if an instruction or a word that `is_symbol` does more than the operands
    /// declare. With `may_call`, the instruction `call` does not count.
    pub fn undeclared_effect(
        &self,
        may_call: bool,
        is_symbol: impl Fn(&str) -> bool,
        is_function: impl Fn(&str) -> bool,
    ) -> Option<Construct> {
        let word = self.0.iter().find_map(|words| {
            let transfers = is_transfer(words) && !(may_call && words[0] == "call");
            if is_in(MODE_SWITCHES, words[0]) || transfers {
                return Some(words[0]);
            }
            words[1..].iter().copied().find(|word| is_symbol(word))
        })?;
        let construct = Construct::from(format!("inline assembly that uses '{word}'"));
        Some(if self.may_run_functions(is_function) { construct.interfering() } else { construct })
    }

    /// Whether it may run a function of the program: it jumps away, or has a word that `is_function`.
    fn may_run_functions(&self, is_function: impl Fn(&str) -> bool) -> bool {
        self.0.iter().any(|words| {
            let returns = is_in(RETURNS_AND_TRAPS, words[0])
                || matches!(words[..], ["bx", "lr"] | ["jr", "ra"] | ["blr"]);
            is_transfer(words) && !returns || words[1..].iter().any(|word| is_function(word))
        })
    }
}

/// The unsupported construct of an `asm goto`. No edge leads to its labels, so it blocks all proofs.
pub fn jump_to_labels(assembly: &Assembly<'_>) -> Option<Construct> {
    let construct = Construct::from("inline assembly that jumps to labels");
    assembly.has_labels.then(|| construct.interfering())
}

fn is_in(list: &str, word: &str) -> bool {
    list.split(' ').any(|one| one.eq_ignore_ascii_case(word))
}

/// Whether an instruction with its operands runs other code or may not continue.
fn is_transfer(words: &[&str]) -> bool {
    let is_indirect_jump =
        words[0].starts_with("jmp") && words.iter().any(|word| word.starts_with('%'));
    is_indirect_jump || is_in(TRANSFERS, words[0])
}
