// SPDX-License-Identifier: Apache-2.0
//! Format-string support shared by the `printf` and `scanf` families, and detection of `%n`.

use cfa::MachineModel;
use cfa::ir::IntTy;

use super::{Lower, Val};
use crate::ast::{Ast, Expr, ExprRef};
use c_syntax::strings;

/// Functions that take a format string, with its argument index.
const FORMATTED: [(&str, usize); 16] = [
    ("printf", 0),
    ("fprintf", 1),
    ("dprintf", 1),
    ("vprintf", 0),
    ("vfprintf", 1),
    ("wprintf", 0),
    ("syslog", 1),
    ("warn", 0),
    ("warnx", 0),
    ("err", 1),
    ("errx", 1),
    ("error", 2),
    ("error_at_line", 4),
    ("sprintf", 1),
    ("snprintf", 2),
    ("swprintf", 2),
];

/// The index of a function's format argument, if any.
pub(super) fn format_of(name: &str) -> Option<usize> {
    let found = FORMATTED.into_iter().find(|(known, _)| *known == cfa::plain_name(name));
    found.map(|(_, at)| at)
}

/// The bytes of a format argument, if it is a literal.
pub(super) fn literal_format(ast: &Ast<'_>, arg: ExprRef) -> Option<Vec<u8>> {
    let Expr::Str(text) = ast.expr(arg) else { return None };
    let (units, IntTy { bits: 8, .. }) = strings::string(text)? else { return None };
    Some(units.into_iter().map(|unit| unit as u8).take_while(|unit| *unit != 0).collect())
}

/// The integer size of a conversion, in ascending order.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Size {
    Char,
    Short,
    Int,
    Long,
    LongLong,
}

impl Size {
    /// Parses a length modifier.
    pub(super) fn of(letters: &[u8]) -> Option<Size> {
        Some(match letters {
            b"hh" => Size::Char,
            b"h" => Size::Short,
            b"" => Size::Int,
            b"l" | b"z" | b"t" => Size::Long,
            b"ll" | b"j" | b"q" => Size::LongLong,
            _ => return None,
        })
    }

    pub(super) fn bits(self, machine: MachineModel) -> u32 {
        match self {
            Size::Char => 8,
            Size::Short => 16,
            Size::Int => 32,
            Size::Long => machine.long_bits(),
            Size::LongLong => 64,
        }
    }
}

impl Lower<'_> {
    /// Whether a call with its format at index `at` may write through `%n`: the format contains it,
    /// or is unknown and followed by a pointer argument.
    pub(super) fn may_use_percent_n(&self, at: usize, args: &[ExprRef], values: &[Val]) -> bool {
        let Some(format) = args.get(at) else { return false };
        if let Expr::Str(literal) = self.ast().expr(*format)
            && let Some((units, _)) = strings::string(literal)
        {
            // Zeros are the upper halves of wide characters that are spelled as bytes.
            let text: String = units
                .into_iter()
                .filter(|unit| *unit != 0)
                .map(|unit| char::from(unit as u8))
                .collect();
            let mut rest = text.as_str();
            while let Some((_, specification)) = rest.split_once('%') {
                let is_modifier = |c: char| c.is_ascii_digit() || "-+ #'I*$.hlqjzZtL".contains(c);
                let mut conversion = specification.trim_start_matches(is_modifier).chars();
                if conversion.next() == Some('n') {
                    return true;
                }
                rest = conversion.as_str();
            }
            return false;
        }
        args.iter().zip(values).skip(at + 1).any(|(arg, value)| self.may_be_written(*arg, value))
    }
}
