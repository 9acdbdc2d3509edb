// SPDX-License-Identifier: Apache-2.0
//! The `printf` family (C17 7.21).6, with a literal format, which is interpreted piece by piece.
//!
//! Conversions that are not modelled, such as those of floating-point numbers, write any string.
//! Output to a stream is only counted, and only if the program uses the count.

use cfa::ids::ExprId;
use cfa::ir::{BinOp, CmpOp, IntTy};

use crate::ast::{Binary, Range};
use crate::library::Usage;
use crate::types::{Type, int};

use super::call::Call;
use super::format::{Size, format_of, literal_format};
use super::{Lower, Val};

/// The functions whose formats are interpreted.
pub(super) const PRINTING: [&str; 5] = ["sprintf", "snprintf", "printf", "fprintf", "dprintf"];

/// A directive of a format string.
#[derive(Clone, PartialEq, Eq, Debug)]
enum Directive {
    Character(u8),
    /// A conversion.
    Argument(Argument),
}

/// A conversion specification.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
struct Argument {
    kind: Conversion,
    /// The minimum field width.
    width: u64,
    fill: Padding,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Conversion {
    /// An integer, sized by its length modifier.
    Number {
        size: Size,
        signed: bool,
        hexadecimal: bool,
    },
    Character,
    /// A string, limited by its precision.
    Text {
        most: Option<u64>,
    },
    /// An unmodelled conversion.
    Any,
}

/// The padding of a field.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Padding {
    Blanks,
    Zeros,
    TrailingBlanks,
}

/// Parses a format; `None` if it contains `%n` or `*`.
fn pieces(format: &[u8]) -> Option<Vec<Directive>> {
    let mut found = Vec::new();
    let mut rest = format;
    while let [first, after @ ..] = rest {
        rest = after;
        if *first != b'%' || rest.first() == Some(&b'%') {
            found.push(Directive::Character(*first));
            rest = if *first == b'%' { &rest[1..] } else { rest };
            continue;
        }
        let mut take = |known: &[u8]| -> &[u8] {
            let length = rest.iter().position(|c| !known.contains(c)).unwrap_or(rest.len());
            let (taken, after) = rest.split_at(length);
            rest = after;
            taken
        };
        let number = |digits: &[u8]| -> Option<u64> {
            if digits.is_empty() { Some(0) } else { std::str::from_utf8(digits).ok()?.parse().ok() }
        };
        let flags = take(b"-0+ #");
        let width = number(take(b"0123456789"))?;
        let precision =
            if take(b".").is_empty() { None } else { Some(number(take(b"0123456789"))?) };
        let length = take(b"hljztqL");
        let (conversion, after) = rest.split_first()?;
        rest = after;
        let plain = flags.iter().all(|flag| b"-0".contains(flag));
        let kind = match (conversion, Size::of(length)) {
            (b'd' | b'i', Some(size)) if plain && precision.is_none() => {
                Conversion::Number { size, signed: true, hexadecimal: false }
            }
            (b'u' | b'x', Some(size)) if plain && precision.is_none() => {
                Conversion::Number { size, signed: false, hexadecimal: *conversion == b'x' }
            }
            (b'c', _) if length.is_empty() => Conversion::Character,
            (b's', _) if length.is_empty() => Conversion::Text { most: precision },
            (b'd' | b'i' | b'u' | b'x' | b'X' | b'o' | b'c' | b's' | b'p', _) => Conversion::Any,
            (b'e' | b'f' | b'g' | b'a' | b'E' | b'F' | b'G' | b'A', _) => Conversion::Any,
            _ => return None,
        };
        let fill = match (flags.contains(&b'-'), flags.contains(&b'0'), kind) {
            (true, ..) => Padding::TrailingBlanks,
            (false, true, Conversion::Number { .. }) => Padding::Zeros,
            _ => Padding::Blanks,
        };
        found.push(Directive::Argument(Argument { kind, width, fill }));
    }
    Some(found)
}

impl<'a> Lower<'a> {
    /// Lowers a call of one of [`PRINTING`]; `None` for other functions and formats.
    pub(super) fn printing(&mut self, call: &Call<'_, 'a>) -> Option<Val> {
        let Call { args, range, .. } = *call;
        let name = cfa::plain_name(call.name);
        let at = format_of(name).filter(|_| PRINTING.contains(&name))?;
        let to_stream = !matches!(name, "sprintf" | "snprintf");
        self.library_function(if to_stream { "__output" } else { name })?;
        let pieces = pieces(&literal_format(self.ast(), *args.get(at)?)?)?;
        let arguments =
            pieces.iter().filter(|piece| matches!(piece, Directive::Argument(_))).count();
        let is_exact = !pieces.iter().any(|piece| {
            matches!(piece, Directive::Argument(Argument { kind: Conversion::Any, .. }))
        });
        if args.len() < at + 1 + arguments
            || (to_stream && (call.usage == Usage::Discarded || !is_exact))
        {
            return None;
        }
        let mut values = self.values_except(call, |other| other == at);
        self.call_site(name, range);
        self.check_preconditions(call, &values);
        let arguments = values.split_off(at + 1);
        let (size_type, pointer) =
            (Type::Int(self.machine.size_type()), Type::Pointer(int(8, true).into()));
        let to = if to_stream {
            self.constant(0, pointer)
        } else {
            self.convert(values[0].clone(), &pointer, range)
        };
        let size = match name {
            "sprintf" => self.constant(self.machine.size_type().max(), size_type.clone()),
            "snprintf" => self.convert(values[1].clone(), &size_type, range),
            _ => self.constant(0, size_type.clone()),
        };
        let target = Buffer { to, size };
        let mut end = self.constant(0, size_type);
        let mut arguments = arguments.into_iter();
        for piece in pieces {
            end = match piece {
                Directive::Character(_) if to_stream => {
                    let one = self.constant(1, Type::INT);
                    self.arithmetic(Binary::Add, end, one, range)
                }
                Directive::Character(c) => {
                    let character = self.constant(i128::from(c as i8), int(8, true));
                    self.print("__print_character", &target, end, vec![character], range)
                }
                Directive::Argument(argument) => {
                    let value = arguments.next().expect("they were counted");
                    self.print_argument(&target, end, argument, value, range)
                }
            };
        }
        if to_stream {
            let result = self.call_values(self.library_function("__output")?, vec![end], range);
            let (count, _) = self.integer(result.clone(), range);
            let failed = self.outside(count, 0, i128::MAX);
            // Only a call that flushes the buffer can fail.
            self.when(failed, range, |lower| {
                let what = format!("whether '{name}' flushes its stream and fails").into();
                let flushes =
                    lower.havoc(cfa::HavocOrigin::Unmodelled { what }, &Type::Bool, range);
                let flushes = lower.condition(flushes, range);
                lower.only_if(flushes, range);
            });
            return Some(result);
        }
        self.print("__print_end", &target, end.clone(), Vec::new(), range);
        Some(self.convert(end, &Type::INT, range))
    }

    /// Calls a library helper that appends to the output; returns the new length.
    fn print(
        &mut self,
        function: &str,
        target: &Buffer,
        end: Val,
        more: Vec<Val>,
        range: Range,
    ) -> Val {
        let Some(func) = self.library_function(function) else {
            return self.unsupported_value(format!("call of '{function}'"), range);
        };
        let mut values = vec![target.to.clone(), target.size.clone(), end];
        values.extend(more);
        self.call_values(func, values, range)
    }

    /// Formats an argument; returns the new output length.
    fn print_argument(
        &mut self,
        target: &Buffer,
        start: Val,
        how: Argument,
        value: Val,
        range: Range,
    ) -> Val {
        let size_type = Type::Int(self.machine.size_type());
        let Argument { kind, width, fill } = how;
        let width = self.constant(
            i128::from(if fill == Padding::TrailingBlanks { 0 } else { width }),
            size_type.clone(),
        );
        let end = match self.printable(kind, &value, range) {
            None => self.print("__print_any", target, start.clone(), Vec::new(), range),
            Some(Printable::Number { amount, negative, name }) => {
                let fill = self.constant(
                    i128::from(if fill == Padding::Zeros { b'0' } else { b' ' }),
                    int(8, true),
                );
                self.print(name, target, start.clone(), vec![amount, negative, width, fill], range)
            }
            Some(Printable::Character(character)) => {
                let one = self.constant(1, size_type.clone());
                let end =
                    self.print("__print_blanks", target, start.clone(), vec![width, one], range);
                self.print("__print_character", target, end, vec![character], range)
            }
            Some(Printable::Text(text, most)) => {
                let most = self.constant(most, size_type.clone());
                self.print("__print_text", target, start.clone(), vec![text, most, width], range)
            }
        };
        if fill != Padding::TrailingBlanks {
            return end;
        }
        let width = self.constant(i128::from(how.width), size_type);
        let (from, _) = self.integer(start, range);
        let (to, ty) = self.integer(end.clone(), range);
        let length = self.exprs.binary(BinOp::Sub, to, from);
        self.print("__print_blanks", target, end, vec![width, Val::Int(length, ty)], range)
    }

    /// Prepares a value for formatting; `None` if the conversion is not modelled.
    fn printable(&mut self, kind: Conversion, value: &Val, range: Range) -> Option<Printable> {
        let Val::Int(expr, ty) = value else { return None };
        let storage = ty.storage(self.machine).filter(|_| ty.format().is_none())?;
        let promoted = if storage.bits < 32 { IntTy::INT } else { storage };
        match kind {
            Conversion::Any => None,
            Conversion::Text { most } => {
                let is_text = matches!(ty, Type::Pointer(of) if of.storage(self.machine).is_some_and(|of| of.bits == 8));
                let most = most.map_or(self.machine.size_type().max(), i128::from);
                is_text.then(|| Printable::Text(value.clone(), most))
            }
            Conversion::Character if promoted.bits == 32 => {
                Some(Printable::Character(self.convert(value.clone(), &int(8, true), range)))
            }
            Conversion::Number { size, signed, hexadecimal } => {
                let bits = size.bits(self.machine);
                if promoted.bits != bits.max(32) || matches!(ty, Type::Pointer(_)) {
                    return None;
                }
                let number = self.exprs.cast(*expr, IntTy { bits, signed });
                let wide = IntTy { bits: bits.max(32), signed: false };
                let number = self.exprs.cast(number, IntTy { signed, ..wide });
                let number = self.saved(number, range);
                let (amount, negative) = if signed {
                    self.sign_magnitude(number)
                } else {
                    (number, self.exprs.truth_const(false))
                };
                let amount = self.exprs.cast(amount, wide);
                let name = match (hexadecimal, wide.bits) {
                    (false, 32) => "__print_decimal_4",
                    (false, _) => "__print_decimal_8",
                    (true, 32) => "__print_hexadecimal_4",
                    (true, _) => "__print_hexadecimal_8",
                };
                let negative = self.exprs.cast(negative, IntTy { bits: 8, signed: false });
                let amount = Val::Int(amount, Type::Int(wide));
                Some(Printable::Number { amount, negative: Val::Int(negative, Type::Bool), name })
            }
            Conversion::Character => None,
        }
    }

    /// The unsigned magnitude of a signed integer, and whether it is negative.
    fn sign_magnitude(&mut self, number: ExprId) -> (ExprId, ExprId) {
        let ty = self.exprs.ty(number);
        let zero = self.exprs.constant(ty, 0);
        let negative = self.exprs.cmp(CmpOp::Lt, number, zero);
        let [zero, number] =
            [zero, number].map(|value| self.exprs.cast(value, IntTy { signed: false, ..ty }));
        let opposite = self.exprs.binary(BinOp::Sub, zero, number);
        (self.exprs.ite(negative, opposite, number), negative)
    }
}

/// An output buffer and its capacity.
struct Buffer {
    to: Val,
    size: Val,
}

/// A value prepared for formatting.
enum Printable {
    /// An integer, with the library helper that formats its magnitude.
    Number {
        amount: Val,
        negative: Val,
        name: &'static str,
    },
    Character(Val),
    /// A string and its maximum length.
    Text(Val, i128),
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn formats_are_pieces() {
        let of = |format: &str| pieces(format.as_bytes());
        let argument = |kind, width, fill| Directive::Argument(Argument { kind, width, fill });
        let int = Conversion::Number { size: Size::Int, signed: true, hexadecimal: false };
        let unsigned_long =
            Conversion::Number { size: Size::Long, signed: false, hexadecimal: true };
        assert_eq!(of("a%%").unwrap(), [Directive::Character(b'a'), Directive::Character(b'%')]);
        assert_eq!(
            of("%d%05d%-7d").unwrap(),
            [
                argument(int, 0, Padding::Blanks),
                argument(int, 5, Padding::Zeros),
                argument(int, 7, Padding::TrailingBlanks),
            ]
        );
        assert_eq!(of("%lx").unwrap(), [argument(unsigned_long, 0, Padding::Blanks)]);
        assert_eq!(
            of("%.3s%c").unwrap(),
            [
                argument(Conversion::Text { most: Some(3) }, 0, Padding::Blanks),
                argument(Conversion::Character, 0, Padding::Blanks),
            ]
        );
        for format in ["%f", "%+d", "%.3d", "%#x", "%p", "%Lf", "%X", "%o", "%ls"] {
            assert_eq!(of(format).unwrap().len(), 1, "{format}");
            assert!(
                matches!(
                    of(format).unwrap()[0],
                    Directive::Argument(Argument { kind: Conversion::Any, .. })
                ),
                "{format}"
            );
        }
        for format in ["%n", "%*d", "%", "%k", "%2$d", "%m"] {
            assert_eq!(of(format), None, "{format}");
        }
    }
}
