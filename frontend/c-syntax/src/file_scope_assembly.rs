// SPDX-License-Identifier: Apache-2.0
//! Assembly at file scope that only puts numbers into a section of its own, such as the version of a boot loader:
//!
//! ```c
//! asm(".section .version\n version: .word 4 * 256 + 4\n .section .text");
//! ```
//!
//! It changes no execution. A program that declares its label sees an object that no file defines.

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

/// Whether the text of `asm(...)` is of that kind.
pub(crate) fn is_only_data(statement: &str) -> bool {
    let literals = statement.split_once('(').and_then(|(_, rest)| rest.rsplit_once(')'));
    let Some((units, _)) =
        literals.and_then(|(text, _)| strings::string(text.trim(), cfa::IntTy::INT))
    else {
        return false;
    };
    let template =
        String::from_iter(units.into_iter().map(|it| u8::try_from(it).map_or('?', char::from)));
    let mut is_in_data = false;
    for line in template.lines() {
        let is_label =
            |text: &str| text.trim().chars().all(|c| c.is_ascii_alphanumeric() || c == '_');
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
    use super::is_only_data;

    #[test]
    fn numbers_in_a_section_of_their_own_are_data() {
        assert!(is_only_data(
            r#"asm(".section .version\n" "v: .word 4*256+0x4\n .section .text\n")"#
        ));
    }

    #[test]
    fn code_and_symbols_are_not() {
        let templates = [
            r".word 1",
            r".section .init3\n.word 1\n.text",
            r".section .table\n.word main\n.text",
            r".section .table\n.word 1; nop\n.text",
            r".section .table\n.word 1",
            r".set f, g",
            r"f: ret",
        ];
        for template in templates {
            assert!(!is_only_data(&format!("asm(\"{template}\")")), "{template}");
        }
    }
}
