// SPDX-License-Identifier: Apache-2.0
//! The call of a C function that ends a template, as in the usual handler of a fault:
//!
//! ```c
//! asm("tst lr, #4; ite eq; mrseq r0, msp; mrsne r0, psp; b report_fault");
//! ```

use cfa::Architecture;

use crate::instructions::may_branch;
use crate::template::{JUMPS, Statement, Template, is_in};

/// The call instructions: after them, the callee returns to the template.
const CALLS: &str = "bl call rcall jal";
/// The directives and padding of a literal pool, which may follow the final jump of a template and
/// holds the constants that the code loads.
const LITERAL_POOL: &str = ".word .long .align .balign .p2align .ltorg .pool nop";

/// The call of a C function that ends an assembly template.
pub(crate) struct TailCall {
    pub(crate) callee: String,
    /// Whether the callee returns to the caller of the current function.
    pub(crate) is_jump: bool,
}

/// If `template` ends with a call of or a jump to a name that satisfies `is_function`, removes
/// those instructions and returns the call.
pub(crate) fn split_off(
    template: &mut Template,
    is_function: impl Fn(&str) -> bool,
) -> Option<TailCall> {
    let architecture = template.architecture;
    if !matches!(architecture, Architecture::Arm | Architecture::Avr | Architecture::RiscV) {
        return None;
    }
    let last = template.statements.iter().rposition(|it| !is_in(LITERAL_POOL, &it.mnemonic))?;
    let (code, pool) = template.statements.split_at(last + 1);
    let (name, kept, is_jump) = match code {
        [.., jump] if is_in(JUMPS, &jump.mnemonic) => (only_name(jump)?, last, true),
        [.., call] if is_in(CALLS, &call.mnemonic) && pool.is_empty() => {
            (only_name(call)?, last, false)
        }
        [earlier @ .., load, jump] if jump.mnemonic == "bx" && load.mnemonic == "ldr" => {
            // Another path might get to the jump with another address.
            let is_straight =
                |it: &Statement| it.mnemonic.starts_with("it") || !may_branch(it, architecture);
            if jump.operands.first() != load.operands.first() || !earlier.iter().all(is_straight) {
                return None;
            }
            (loaded_name(load, pool)?, last - 1, true)
        }
        _ => return None,
    };
    let call = is_function(name).then(|| TailCall { callee: name.into(), is_jump })?;
    template.statements.truncate(kept);
    Some(call)
}

/// The operand of a statement, if it has only one, and that is a name.
fn only_name(statement: &Statement) -> Option<&str> {
    match (&statement.words[..], &statement.operands[..]) {
        ([_, name], [operand]) if name.eq_ignore_ascii_case(operand) => Some(name),
        _ => None,
    }
}

/// The name in `ldr r2, =name`, or in the word of the `pool` that `ldr r2, label` loads.
fn loaded_name<'t>(load: &'t Statement, pool: &'t [Statement]) -> Option<&'t str> {
    let ([_, _, name], [_, source]) = (&load.words[..], &load.operands[..]) else { return None };
    if source.strip_prefix('=').is_some_and(|own| name.eq_ignore_ascii_case(own)) {
        return Some(name);
    }
    let word = pool.iter().find(|it| it.labels.contains(name))?;
    let is_plain = name.eq_ignore_ascii_case(source) && is_in(".word .long", &word.mnemonic);
    only_name(word).filter(|_| is_plain)
}
