// SPDX-License-Identifier: Apache-2.0
//! The arguments that a `printf` format requires (C17 7.21.6.1).

use cfa::{Fault, IntTy, Operands, plain_name};

use crate::ast::Expr;
use crate::lower::call::Call;
use crate::lower::format::format_of;
use crate::lower::{Lower, Val};
use crate::types::Type;
use c_syntax::strings;

/// How a format uses an argument.
#[derive(Clone, Copy)]
enum Argument {
    /// An integer or pointer of so many bits after promotion.
    Integer(u32),
    Float {
        long: bool,
    },
    String {
        wide: bool,
        precision: Precision,
    },
}

#[derive(Clone, Copy)]
enum Precision {
    None,
    Fixed(u32),
    /// The preceding argument.
    Star,
}

/// The arguments of a format; `None` if it has `%n`, positions or an unknown conversion.
fn arguments(mut format: &str, word: u32) -> Option<Vec<Argument>> {
    let mut found = Vec::new();
    while let Some((_, rest)) = format.split_once('%') {
        let end = rest.find(|c: char| !c.is_ascii_digit() && !"-+ #'*.hlqjztL".contains(c))?;
        let (modifiers, mut rest) = (&rest[..end], rest[end..].chars());
        found.extend(modifiers.matches('*').map(|_| Argument::Integer(32)));
        match rest.next()? {
            '%' | 'm' => {}
            conversion @ ('s' | 'S') => {
                let precision = match modifiers.trim_end_matches('l').split_once('.') {
                    None => Precision::None,
                    Some((_, "*")) => Precision::Star,
                    Some((_, "")) => Precision::Fixed(0),
                    Some((_, digits)) => Precision::Fixed(digits.parse().ok()?),
                };
                let wide = conversion == 'S' || modifiers.ends_with('l');
                found.push(Argument::String { wide, precision });
            }
            'c' | 'C' => found.push(Argument::Integer(32)),
            'p' => found.push(Argument::Integer(word)),
            'd' | 'i' | 'o' | 'u' | 'x' | 'X' => found.push(Argument::Integer(match modifiers {
                _ if modifiers.ends_with("ll") || modifiers.ends_with(['q', 'j', 'L']) => 64,
                _ if modifiers.ends_with(['l', 'z', 't']) => word,
                _ => 32,
            })),
            conversion if "aAeEfFgG".contains(conversion) => {
                found.push(Argument::Float { long: modifiers.ends_with('L') })
            }
            _ => return None,
        }
        format = rest.as_str();
    }
    Some(found)
}

impl<'a> Lower<'a> {
    /// Checks the format of a call, if it has one, and the arguments that it consumes. Returns
    /// `None` if they cannot be checked.
    pub(super) fn check_format(&mut self, call: &Call<'_, 'a>, values: &[Val]) -> Option<()> {
        let (name, range) = (plain_name(call.name), call.range);
        let at = match (name, format_of(name)) {
            ("verr" | "verrx", _) => 1,
            // The variant of Windows has no size parameter.
            ("swprintf", _) if values.get(1)?.pointee().is_some() => 1,
            (_, Some(at)) => at,
            (_, None) => return Some(()),
        };
        let (mut format, is_wide) = (*call.args.get(at)?, name.ends_with("wprintf"));
        while let Expr::Cast(_, inner) = self.ast().expr(format) {
            format = *inner;
        }
        let Expr::Str(literal) = self.ast().expr(format) else {
            let (text, bits) =
                (self.word_argument(values, at)?, self.character_bits(&values[at], is_wide));
            let may_be_null = matches!(name, "err" | "errx" | "verr" | "verrx" | "warn" | "warnx");
            let is_read = if may_be_null { text } else { self.exprs.truth_const(true) };
            self.when(is_read, range, |lower| {
                lower.scan_string(text, bits, None, range, |lower, character| {
                    let converts = lower.equals(character, b'%'.into());
                    lower.guard(Fault::UncheckedCall, converts, Operands::None, range);
                });
            });
            return Some(());
        };
        // Wide characters may be spelled as bytes, whose upper halves are zeros.
        let (units, ty) = strings::string(literal)?;
        let units = units.into_iter().filter(|&unit| unit != 0 || !is_wide || ty.bits > 8);
        let text: String = (units.take_while(|&unit| unit != 0))
            .map(|unit| u8::try_from(unit).map_or('?', char::from))
            .collect();
        for (at, argument) in (at + 1..).zip(arguments(&text, self.machine.long_bits())?) {
            match (argument, values.get(at)) {
                _ if name.starts_with('v') => return None,
                (_, None) | (Argument::String { .. }, Some(Val::Int(_, Type::Float(..)))) => {
                    let always = self.exprs.truth_const(true);
                    self.guard(Fault::Precondition, always, Operands::None, range);
                    return self.checks.has(Fault::Precondition).then_some(());
                }
                (Argument::Integer(_) | Argument::Float { .. }, Some(value)) => {
                    let mismatch = self.exprs.truth_const(!self.has_class(value, argument));
                    self.guard_if_possible(Fault::Precondition, mismatch, Operands::None, range);
                }
                (Argument::String { wide: false, .. }, Some(Val::Void)) => {}
                (Argument::String { .. }, Some(Val::Void)) => {
                    let Expr::Str(literal) = self.ast().expr(call.args[at]) else { return None };
                    strings::string(literal).filter(|(_, ty)| ty.bits > 8)?;
                }
                (Argument::String { wide, precision }, Some(value)) => {
                    let word = self.machine.size_type();
                    let limit = match precision {
                        Precision::None => None,
                        Precision::Fixed(most) => Some(self.exprs.constant(word, most.into())),
                        // A negative precision becomes larger than any object.
                        Precision::Star => {
                            let most = self.word_argument(values, at - 1)?;
                            let most = self.exprs.cast(most, IntTy::INT);
                            Some(self.exprs.cast(most, word))
                        }
                    };
                    let text = self.word_argument(values, at)?;
                    let length =
                        self.check_string(text, self.character_bits(value, wide), limit, range);
                    if matches!(name, "sprintf" | "snprintf") {
                        // At least the first byte of the destination is written.
                        let (to, one) =
                            (self.word_argument(values, 0)?, self.exprs.constant(word, 1));
                        let size =
                            if name == "snprintf" { self.word_argument(values, 1)? } else { one };
                        let read = if limit.is_some() {
                            length
                        } else {
                            self.exprs.binary(cfa::BinOp::Add, length, one)
                        };
                        self.when(size, range, |lower| {
                            lower.check_disjoint([to, text], [one, read], range)
                        });
                    }
                }
            }
        }
        Some(())
    }

    /// Whether a promoted argument has the class and width that its conversion reads.
    fn has_class(&self, value: &Val, argument: Argument) -> bool {
        match (value, argument) {
            (
                Val::Int(_, Type::Float(size, _))
                | Val::Opaque(Type::Float(size, _), _)
                | Val::Aggregate(_, Type::Float(size, _)),
                _,
            ) => {
                matches!(argument, Argument::Float { long } if long == (*size > 8))
            }
            (Val::Int(value, _), Argument::Integer(bits)) => {
                self.exprs.ty(*value).bits.max(32) == bits
            }
            (Val::Void, Argument::Integer(bits)) => bits == self.machine.long_bits(),
            _ => matches!(value, Val::Opaque(..)),
        }
    }

    /// The width of the characters of a string. `wchar_t` has 16 bits in code for Windows.
    fn character_bits(&self, string: &Val, wide: bool) -> u32 {
        match string.pointee() {
            _ if !wide => 8,
            Some(Type::Int(IntTy { bits: 16, .. })) => 16,
            _ => 32,
        }
    }
}
