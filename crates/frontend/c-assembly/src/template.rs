// SPDX-License-Identifier: Apache-2.0
//! What the template of GNU inline assembly may do, judged by its mnemonics.

use cfa::{Architecture, Construct};

use crate::instructions::may_branch;

/// Instructions that only wait or order memory accesses.
const BARRIERS: [&str; 6] = ["nop", "rep", "pause", "mfence", "lfence", "sfence"];

/// Instructions whose results come from the environment.
const INPUTS: [&str; 5] = ["in", "inb", "inw", "inl", "rdtsc"];

/// Instructions that run other code or may not continue.
const TRANSFERS: &str = "call calll callq lcall ljmp ret retl retq iret iretq int int3 syscall \
                         sysenter hlt ud2 svc swi bkpt brk udf bl blx bx blr br ecall ebreak \
                         jal jalr jr mret sret tail icall eicall rcall ijmp eijmp reti bctr bctrl \
                         blrl sc rfi trap";

/// The instructions that jump to a name and do not return.
pub(crate) const JUMPS: &str = "b b.w b.n j tail jmp rjmp";

const ARM_CONDITIONS: &str = "eq ne cs hs cc lo mi pl vs vc hi ls ge lt gt le al";

/// The conditional branches of RISC-V, without the suffixes for zero and for unsigned operands.
const RISC_V_BRANCHES: &str = "beq bne blt ble bgt bge";

/// The control transfers that return, or enter the system or a debugger. All other mnemonics of
/// `TRANSFERS` may call any function.
const RETURNS_AND_TRAPS: &str = "ret retl retq iret iretq int int3 syscall sysenter hlt ud2 svc swi \
                                 bkpt brk udf ecall ebreak mret sret reti sc rfi trap";

/// Instructions that change the floating-point environment.
const MODE_SWITCHES: &str = "ldmxcsr vldmxcsr fldcw fldenv vmsr fsrm fsrmi fscsr mtfsf mtfsfi";

/// Whether a constraint admits only memory operands.
pub(crate) fn is_memory(constraint: &str, architecture: Architecture) -> bool {
    let own = match architecture {
        Architecture::Arm | Architecture::AArch64 => 'Q',
        Architecture::RiscV => 'A',
        _ => 'm',
    };
    constraint.chars().all(|c| c == own || "=+&moV".contains(c))
}

/// A template with a blank in place of each comment, and `;` between the statements of a line.
fn without_comments(mut template: &str, architecture: Architecture) -> String {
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

/// A template of x86 with only the first dialect of each `{AT&T|Intel}`. Both mean the same.
fn in_first_dialect(mut template: &str) -> String {
    let mut code = String::new();
    while let Some((before, rest)) = template.split_once('{') {
        code += before;
        let group = rest
            .split_once('}')
            .filter(|(group, _)| !before.ends_with('%') && !group.contains('{'));
        let first = group.and_then(|(group, after)| Some((group.split_once('|')?.0, after)));
        let kept;
        (kept, template) = first.unwrap_or(("{", rest));
        code += kept;
    }
    code + template
}

/// An instruction or a directive.
pub(crate) struct Statement {
    /// The labels that precede the statement.
    pub(crate) labels: Vec<String>,
    /// The mnemonic or directive, in lower case.
    pub(crate) mnemonic: String,
    /// The operands, in lower case and without blanks.
    pub(crate) operands: Vec<String>,
    /// The names and numbers in the statement as they are written, the mnemonic first.
    pub(crate) words: Vec<String>,
}

impl Statement {
    /// Parses one instruction or directive. Leading labels are added to `labels`, all of which then
    /// move to the statement. Returns `None`, and leaves the labels for the next call, if `text`
    /// has no mnemonic.
    fn parse(mut text: &str, labels: &mut Vec<String>) -> Option<Self> {
        let is_separator = |c: char| !c.is_ascii_alphanumeric() && !"_%.=".contains(c);
        while let Some((label, rest)) = text.split_once(':')
            && !label.trim().contains(is_separator)
        {
            labels.push(label.trim().into());
            text = rest;
        }
        let words = text.split(|c| is_separator(c) || c == '=').filter(|word| !word.is_empty());
        let words = Vec::from_iter(words.map(String::from));
        let (_, rest) = text.split_once(words.first()?)?;
        let (mut operands, mut depth) = (vec![String::new()], 0);
        for c in rest.chars().filter(|c| !c.is_whitespace()) {
            depth += i32::from("([{".contains(c)) - i32::from(")]}".contains(c));
            match operands.last_mut() {
                Some(operand) if c != ',' || depth > 0 => operand.push(c.to_ascii_lowercase()),
                _ => operands.push(String::new()),
            }
        }
        operands.retain(|operand| !operand.is_empty());
        Some(Self {
            labels: std::mem::take(labels),
            mnemonic: words[0].to_ascii_lowercase(),
            operands,
            words,
        })
    }
}

/// The statements of a template, without comments.
pub struct Template {
    pub(crate) statements: Vec<Statement>,
    /// The labels after the last statement.
    last_labels: Vec<String>,
    pub(crate) architecture: Architecture,
}

impl Template {
    /// Splits a template into statements.
    pub fn new(text: &str, architecture: Architecture) -> Self {
        let mut code = without_comments(text, architecture);
        if architecture == Architecture::X86 {
            code = in_first_dialect(&code);
        }
        let mut labels = Vec::new();
        let statements = code.split([';', '\n']).filter_map(|it| Statement::parse(it, &mut labels));
        Self { statements: statements.collect(), last_labels: labels, architecture }
    }

    fn words(&self) -> impl Iterator<Item = Vec<&str>> {
        self.statements.iter().map(|statement| statement.words.iter().map(String::as_str).collect())
    }

    /// Removes the last statement if it is the return from a function. Returns whether it was.
    pub(crate) fn split_off_return(&mut self) -> bool {
        let is_return = |last: &mut Statement| {
            matches!(
                (self.architecture, &*last.mnemonic, &*last.operands.concat()),
                (Architecture::Arm, "bx", "lr" | "r14") | (Architecture::RiscV, "ret", "")
            )
        };
        !self.writes_return_address() && self.statements.pop_if(is_return).is_some()
    }

    /// Whether the template is empty, or only waits or orders memory accesses on x86.
    pub fn is_barrier(&self) -> bool {
        self.words().flatten().all(|word| BARRIERS.contains(&word))
    }

    /// Whether all results of the template come from the environment.
    pub(crate) fn reads_inputs(&self) -> bool {
        self.words().all(|words| INPUTS.contains(&words[0]))
    }

    /// Whether this is RISC-V code that can access memory only through its declared memory
    /// operands: no operand is a register address such as `0(a0)`, and only atomic instructions
    /// store.
    pub(crate) fn accesses_only_operands(&self) -> bool {
        let is_plain = |it: &Statement| {
            let is_atomic =
                ["amo", "lr.", "sc."].iter().any(|prefix| it.mnemonic.starts_with(prefix));
            let is_ordinary =
                !it.mnemonic.contains('.') && !is_store(&it.mnemonic, self.architecture);
            (is_atomic || is_ordinary)
                && !it.operands.iter().any(|text| text.contains('(') || text.contains("%a"))
        };
        self.architecture == Architecture::RiscV && self.statements.iter().all(is_plain)
    }

    /// Whether the template has a store instruction. Always false on x86, where the mnemonic does
    /// not tell.
    pub fn stores(&self) -> bool {
        self.statements.iter().any(|statement| is_store(&statement.mnemonic, self.architecture))
    }

    /// Whether the template starts with x86's `ud2`, which ends the process.
    pub(crate) fn traps(&self) -> bool {
        self.words().next().is_some_and(|words| words[0] == "ud2")
    }

    /// Whether the template defines the label `name`.
    pub(crate) fn defines(&self, name: &str) -> bool {
        let labels = self.statements.iter().flat_map(|it| &it.labels);
        labels.chain(&self.last_labels).any(|label| label == name)
    }

    /// Whether the template may skip or repeat an instruction.
    pub(crate) fn has_branch(&self) -> bool {
        self.statements.iter().any(|it| may_branch(it, self.architecture))
    }

    /// Whether the template may load or store at the address in a register, on Arm or RISC-V.
    pub(crate) fn accesses_memory(&self) -> bool {
        let loads = |it: &Statement| {
            it.mnemonic.contains("ldm") || it.operands.iter().any(|text| text.contains(['[', '(']))
        };
        self.stores() || self.statements.iter().any(loads)
    }

    /// The first label that the template branches to and does not define, and that does not satisfy
    /// `is_label`. For `1b` and `1f`, the label is `1`.
    pub(crate) fn foreign_target(&self, is_label: impl Fn(&str) -> bool) -> Option<&str> {
        self.statements.iter().enumerate().find_map(|(at, statement)| {
            let target = statement.branch_target(self.architecture)?;
            let (earlier, later) = self.statements.split_at(at + 1);
            let (label, is_own) = if target.starts_with(|c: char| c.is_ascii_digit()) {
                let has = |part: &[Statement], label: &str| {
                    part.iter().flat_map(|it| &it.labels).any(|own| own == label)
                };
                match target.split_at(target.len() - 1) {
                    (label, "b") => (label, has(earlier, label)),
                    (label, "f") => {
                        (label, has(later, label) || self.last_labels.iter().any(|it| it == label))
                    }
                    _ => return None,
                }
            } else {
                (target, self.defines(target))
            };
            (!is_own && !is_label(label)).then_some(label)
        })
    }

    /// Whether the template may change the address to which the function returns.
    fn writes_return_address(&self) -> bool {
        let is_link = |operand: &String| match self.architecture {
            Architecture::RiscV => is_in("ra x1", operand),
            _ => is_in("lr r14", operand),
        };
        let writes = |it: &Statement| {
            let is_read =
                is_in("bx jr tst cmp", &it.mnemonic) || is_store(&it.mnemonic, self.architecture);
            !is_read && it.operands.first().is_some_and(is_link)
        };
        let moves = |mnemonic: &str| {
            let mut own = self.statements.iter().filter(|it| it.mnemonic == mnemonic);
            own.any(|it| it.words.iter().any(is_link))
        };
        self.statements.iter().any(writes) || moves("pop") && !moves("push")
    }

    /// Finds an effect that the operands of the template do not declare, and returns it as an
    /// unsupported construct: a control transfer, a change of the floating-point environment, or a
    /// use of a name that satisfies `is_symbol`. With `may_call`, the instruction `call` does not
    /// count as a transfer.
    pub(crate) fn undeclared_effect(
        &self,
        may_call: bool,
        is_symbol: impl Fn(&str) -> bool,
        is_function: impl Fn(&str) -> bool,
    ) -> Option<Construct> {
        let word = self.words().find_map(|words| {
            let transfers = is_transfer(&words) && !(may_call && words[0] == "call");
            let sets_rounding = words[0].starts_with("csr")
                && words[0] != "csrr"
                && words.iter().any(|word| is_in("fcsr frm", word));
            if is_in(MODE_SWITCHES, words[0]) || sets_rounding || transfers {
                return Some(words[0]);
            }
            words[1..].iter().copied().find(|word| is_symbol(word))
        })?;
        let what = format!("inline assembly that uses '{word}'");
        Some(if self.may_run_functions(is_function) {
            Construct::asynchronous(what)
        } else {
            what.into()
        })
    }

    /// Whether the template may run a function of the program: it jumps away, or has a word that
    /// satisfies `is_function`.
    fn may_run_functions(&self, is_function: impl Fn(&str) -> bool) -> bool {
        if self.writes_return_address() {
            return true;
        }
        self.words().any(|words| {
            let returns = is_in(RETURNS_AND_TRAPS, words[0])
                || matches!(words[..], ["bx", "lr"] | ["jr", "ra"] | ["blr"]);
            is_transfer(&words) && !returns || words[1..].iter().any(|word| is_function(word))
        })
    }
}

/// Parses an assembler's integer literal, such as `#-4`, `0x1f`, `0b10` or the octal `017`.
pub(crate) fn literal(text: &str) -> Option<i128> {
    let text = text.trim_start_matches('#');
    if let Some(magnitude) = text.strip_prefix('-') {
        return literal(magnitude).map(|value| -value);
    }
    let (digits, radix) = match text.as_bytes() {
        [b'0', b'x', ..] => (&text[2..], 16),
        [b'0', b'b', ..] => (&text[2..], 2),
        [b'0', ..] => (text, 8),
        _ => (text, 10),
    };
    u64::from_str_radix(digits, radix).ok().map(i128::from)
}

impl Statement {
    /// The name or number of the label to which the statement may branch; `None` also for a label
    /// that is made from an operand.
    fn branch_target(&self, architecture: Architecture) -> Option<&str> {
        let stem = self.mnemonic.trim_end_matches(".w").trim_end_matches(".n");
        let is_conditional = match architecture {
            Architecture::Arm => {
                is_in("cbz cbnz", stem)
                    || stem.strip_prefix('b').is_some_and(|rest| is_in(ARM_CONDITIONS, rest))
            }
            Architecture::Avr => stem.starts_with("br"),
            Architecture::RiscV => is_in(RISC_V_BRANCHES, stem.trim_end_matches(['z', 'u'])),
            Architecture::X86 => stem.starts_with('j'),
            Architecture::AArch64 | Architecture::PowerPc => false,
        };
        if !is_conditional && !is_in(JUMPS, &self.mnemonic) {
            return None;
        }
        let operand = self.operands.last()?.trim_start_matches('*');
        let mut words = self.words[1..].iter();
        let word = words.rfind(|word| operand.starts_with(&word.to_ascii_lowercase()))?;
        (word != "." && !word.contains('%')).then_some(word)
    }

    /// Whether the statement may write the register r1 of an AVR, as a multiplication does.
    pub(crate) fn may_change_r1(&self) -> bool {
        self.mnemonic.contains("mul")
            || self.operands.first().is_some_and(|it| matches!(&**it, "r1" | "__zero_reg__"))
    }
}

/// Whether `mnemonic` is that of a store instruction. Always false on x86, where the operands
/// decide.
fn is_store(mnemonic: &str, architecture: Architecture) -> bool {
    let starts_with =
        |prefixes: &[&str]| prefixes.iter().any(|prefix| mnemonic.starts_with(prefix));
    match architecture {
        Architecture::Arm | Architecture::AArch64 => starts_with(&["st", "vst", "swp"]),
        Architecture::RiscV => {
            matches!(mnemonic.trim_start_matches("c."), "sb" | "sh" | "sw" | "sd" | "fsw" | "fsd")
                || starts_with(&["sc.", "amo"])
        }
        Architecture::Avr => matches!(mnemonic, "st" | "std" | "xch" | "las" | "lac" | "lat"),
        Architecture::PowerPc => starts_with(&["st"]),
        Architecture::X86 => false,
    }
}

pub(crate) fn is_in(list: &str, word: &str) -> bool {
    list.split(' ').any(|one| one.eq_ignore_ascii_case(word))
}

/// Whether an instruction with its operands runs other code or may not continue.
fn is_transfer(words: &[&str]) -> bool {
    let is_indirect_jump =
        words[0].starts_with("jmp") && words.iter().any(|word| word.starts_with('%'));
    let writes_counter =
        words.get(1).is_some_and(|word| is_in("pc r15", word)) && !is_in("push pop", words[0]);
    // On Arm, a mnemonic may end with a condition and a width.
    let plain = words[0].split('.').next().unwrap_or_default();
    let is_conditional =
        plain.split_at_checked(plain.len().saturating_sub(2)).is_some_and(|(stem, condition)| {
            is_in("bx blx bl svc", stem) && is_in(ARM_CONDITIONS, condition)
        });
    is_indirect_jump
        || writes_counter
        || is_conditional
        || is_in(TRANSFERS, words[0])
        || is_in("bx blx bl", plain)
}
