// SPDX-License-Identifier: Apache-2.0
//! Format-string support shared by the `printf` and `scanf` families.

use c_expand::Val;
use c_sema::types::Type;
use c_syntax::ast::{Ast, Expr, ExprRef};
use c_syntax::strings;
use cfa::{Exprs, IntTy, MachineModel};

/// The bytes of a format argument, if it is a literal.
pub fn literal_format(ast: &Ast<'_>, arg: ExprRef) -> Option<Vec<u8>> {
    literal_text(ast.expr(arg))
}

/// The same for an expression.
pub(crate) fn literal_text(expr: &Expr<'_>) -> Option<Vec<u8>> {
    let Expr::Str(text) = expr else { return None };
    let (units, IntTy { bits: 8, .. }) = strings::string(text, IntTy::INT)? else { return None };
    Some(units.into_iter().map(|unit| unit as u8).take_while(|unit| *unit != 0).collect())
}

/// The characters of a format of 32-bit wide characters, if it is a literal in ASCII.
pub(crate) fn wide_format(ast: &Ast<'_>, arg: ExprRef, machine: MachineModel) -> Option<Vec<u8>> {
    let Expr::Str(text) = ast.expr(arg) else { return None };
    let (units, IntTy { bits: 32, .. }) = strings::string(text, machine.wchar)? else {
        return None;
    };
    let characters = units.into_iter().take_while(|unit| *unit != 0);
    characters.map(|unit| u8::try_from(unit).ok().filter(u8::is_ascii)).collect()
}

/// A field width or a precision.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Count {
    Absent,
    Fixed(u32),
    /// `*`: an argument gives the width or precision.
    Argument,
}

/// A conversion specification of `printf`.
#[derive(Clone, Copy)]
pub(crate) struct Specification<'f> {
    pub(crate) flags: &'f [u8],
    pub(crate) width: Count,
    pub(crate) precision: Count,
    pub(crate) length: &'f [u8],
    pub(crate) conversion: u8,
}

impl<'f> Specification<'f> {
    /// Parses what follows a `%`, and removes it from `rest`; `None` if it is incomplete.
    pub(crate) fn take(rest: &mut &'f [u8]) -> Option<Self> {
        let mut take = |known: &[u8]| {
            let length = rest.iter().position(|c| !known.contains(c)).unwrap_or(rest.len());
            rest.split_off(..length).unwrap_or_default()
        };
        let count = |text: &[u8], empty: Count| match text {
            b"" => Some(empty),
            b"*" => Some(Count::Argument),
            _ => Some(Count::Fixed(std::str::from_utf8(text).ok()?.parse().ok()?)),
        };
        let flags = take(b"-0+ #'");
        let width = count(take(b"*0123456789"), Count::Absent)?;
        let precision = match take(b".") {
            b"" => Count::Absent,
            _ => count(take(b"*0123456789"), Count::Fixed(0))?,
        };
        let length = take(b"hljztqL");
        Some(Self { flags, width, precision, length, conversion: *rest.split_off_first()? })
    }
}

/// Whether a length modifier of a format is empty, `h` or `l`, which even the C libraries for small
/// systems support.
pub(crate) fn is_universal_length(letters: &[u8]) -> bool {
    matches!(letters, b"" | b"h" | b"l")
}

/// The integer type that the length modifier of a format conversion selects, such as `long` for
/// `%ld`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Size {
    Char,
    Short,
    Int,
    Long,
    LongLong,
    /// `size_t` and `ptrdiff_t`.
    Word,
}

impl Size {
    /// Parses a length modifier.
    pub(crate) fn of(letters: &[u8]) -> Option<Size> {
        Some(match letters {
            b"hh" => Size::Char,
            b"h" => Size::Short,
            b"" => Size::Int,
            b"z" | b"t" => Size::Word,
            b"l" => Size::Long,
            b"ll" | b"j" | b"q" => Size::LongLong,
            _ => return None,
        })
    }

    pub(crate) fn bits(self, machine: MachineModel) -> u32 {
        match self {
            Size::Char => 8,
            Size::Short => 16,
            Size::Int => machine.int_bits,
            Size::Word => machine.pointer_bits,
            Size::Long => machine.long_bits,
            Size::LongLong => 64,
        }
    }
}

/// The characters that may stand between a `%` and its conversion.
pub(crate) const MODIFIERS: &[u8] = b"0123456789-+ #'I*$.hlqjzZtL";

/// Whether a format has the conversion `%n`, whatever else it has.
pub(crate) fn contains_percent_n(format: &[u8]) -> bool {
    let mut rest = format.iter();
    while rest.any(|&c| c == b'%') {
        if rest.find(|c| !MODIFIERS.contains(c)) == Some(&b'n') {
            return true;
        }
    }
    false
}

/// Whether an argument may give the callee access to writable memory.
pub(crate) fn may_be_written(ast: &Ast<'_>, exprs: &Exprs, arg: ExprRef, value: &Val) -> bool {
    match value {
        _ if matches!(ast.expr(arg), Expr::Str(_)) => false,
        Val::Int(expr, Type::Pointer(_)) => exprs.as_const(*expr) != Some(0),
        Val::Int(_, Type::VaList) => true,
        Val::Int(..) | Val::Void => false,
        Val::Aggregate(_, ty) => !ty.is_multiword(),
        Val::Opaque(ty, _) => !ty.is_float(),
    }
}
