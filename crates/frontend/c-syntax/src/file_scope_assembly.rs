// SPDX-License-Identifier: Apache-2.0
//! Assembly at file scope that changes no execution by itself. It may put numbers into a section of its own, such as the
//! version of a boot loader:
//!
//! ```c
//! asm(".section .version\n version: .word 4 * 256 + 4\n .section .text");
//! ```
//!
//! Or it is a routine without directives, which is local to its file and runs only if it is called. A program that
//! declares such a label sees an object or a function that no file defines.

use crate::strings;

/// The beginnings of the names of the sections whose contents a processor or the start-up code may run or call.
const CODE_SECTIONS: [&str; 10] = [
    ".text",
    ".init",
    ".fini",
    ".preinit",
    ".ctors",
    ".dtors",
    ".vector",
    ".isr",
    ".reset",
    ".trampolines",
];

const NUMBERS: [&str; 8] =
    [".byte", ".short", ".hword", ".word", ".long", ".quad", ".align", ".balign"];

/// Whether an `asm(...)` at file scope changes no execution by itself: it only puts data into a
/// section of its own, or is a routine without directives.
pub(crate) fn is_inert(statement: &str) -> bool {
    let literals = statement.split_once('(').and_then(|(_, rest)| rest.rsplit_once(')'));
    let Some((units, _)) =
        literals.and_then(|(text, _)| strings::string(text.trim(), cfa::IntTy::INT))
    else {
        return false;
    };
    let template =
        String::from_iter(units.into_iter().map(|it| u8::try_from(it).map_or('?', char::from)));
    is_routine(&template) || is_only_data(&template)
}

fn is_label(text: &str) -> bool {
    text.trim().chars().all(|c| c.is_ascii_alphanumeric() || c == '_')
}

fn is_routine(template: &str) -> bool {
    let is_directive = |text: &str| text.trim_start().starts_with('.') || text.contains('=');
    template.split_once(':').is_some_and(|(label, _)| is_label(label))
        && !template.split(['\n', ';', ':', '$']).any(is_directive)
}

fn is_only_data(template: &str) -> bool {
    let mut is_in_data = false;
    for line in template.lines() {
        let line = match line.split_once(':') {
            Some((label, rest)) if is_in_data && is_label(label) => rest,
            _ => line,
        };
        let (directive, operands) =
            line.trim().split_once([' ', '\t']).unwrap_or((line.trim(), ""));
        let is_number =
            |word: &str| word.is_empty() || word.starts_with(|c: char| c.is_ascii_digit());
        let mut words = operands.split([' ', '\t', ',', '+', '-', '*', '(', ')']);
        match directive {
            "" => {}
            ".text" | ".previous" | ".popsection" if operands.is_empty() => is_in_data = false,
            ".section" | ".pushsection" if is_label(&operands.replace('.', "")) => {
                is_in_data = !CODE_SECTIONS.iter().any(|it| operands.trim().starts_with(it));
            }
            _ if is_in_data
                && NUMBERS.contains(&directive)
                && words.all(|it| is_number(it) && is_label(it)) => {}
            _ => return false,
        }
    }
    !is_in_data
}

#[cfg(test)]
mod tests {
    use super::is_inert;

    #[test]
    fn numbers_in_a_section_of_their_own_are_data() {
        assert!(is_inert(r#"asm(".section .version\n" "v: .word 4*256+0x4\n .section .text\n")"#));
    }

    #[test]
    fn a_local_routine_runs_only_if_it_is_called() {
        assert!(is_inert(r#"asm("roll:\n lsl r26\n again: brcc again\n ret")"#));
    }

    #[test]
    fn other_code_and_symbols_may_act() {
        let templates = [
            r".word 1",
            r".section .init3\n.word 1\n.text",
            r".section .table\n.word main\n.text",
            r".section .table\n.word 1; nop\n.text",
            r".section .table\n.word 1",
            r".set f, g",
            r"f: ret; .global f",
            r"f: ret\ng = f",
            r"nop",
        ];
        for template in templates {
            assert!(!is_inert(&format!("asm(\"{template}\")")), "{template}");
        }
    }
}
