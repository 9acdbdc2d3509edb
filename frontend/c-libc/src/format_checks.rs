// SPDX-License-Identifier: Apache-2.0
//! The arguments that a `printf` format requires (C17 7.21.6.1).

use c_expand::Val;
use c_sema::types::Type;
use c_syntax::ast::Expr;
use c_syntax::strings;
use cfa::objects::Check;
use cfa::{Fault, IntTy, MachineModel, Operands, plain_name};

use crate::caller::fail;
use crate::format::{Count, Size, Specification, format_of, is_universal_length};
use crate::preconditions::{check_string, scan_string, word_argument};
use crate::{Call, Caller};

/// How a format uses an argument.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Argument {
    /// An integer or pointer of so many bits after promotion.
    Integer(u32),
    Float {
        long: bool,
    },
    String {
        wide: bool,
        precision: Count,
    },
}

/// Whether the libraries for small systems may lack a conversion, and leave its argument to the next.
fn is_optional(specification: Specification<'_>) -> bool {
    !is_universal_length(specification.length)
        || b"aAFCS".contains(&specification.conversion)
        || specification.flags.contains(&b'\'')
}

/// Whether it is harmless that conversions take the arguments of earlier ones: all are numbers of
/// one class and width.
fn are_interchangeable(arguments: &[Argument]) -> bool {
    arguments
        .windows(2)
        .all(|pair| pair[0] == pair[1] && !matches!(pair[0], Argument::String { .. }))
}

/// The arguments of a format; `None` if it has `%n`, positions or an unknown conversion, or if a
/// library that lacks a conversion would read an argument as a string or as another type.
fn arguments(mut format: &[u8], machine: MachineModel) -> Option<Vec<Argument>> {
    let mut found = Vec::new();
    // The first argument that the library may leave to a later conversion.
    let mut first_left: Option<usize> = None;
    while let Some(percent) = format.iter().position(|&c| c == b'%') {
        format = &format[percent + 1..];
        let specification = Specification::take(&mut format)?;
        let Specification { width, precision, length, conversion, .. } = specification;
        let start = found.len();
        let counts = [width, precision].into_iter().filter(|&count| count == Count::Argument);
        found.extend(counts.map(|_| Argument::Integer(machine.int_bits)));
        found.push(match conversion {
            b'%' | b'm' => continue,
            b's' | b'S' => {
                Argument::String { wide: conversion == b'S' || length == b"l", precision }
            }
            b'c' | b'C' => Argument::Integer(machine.int_bits),
            b'p' => Argument::Integer(machine.pointer_bits),
            b'd' | b'i' | b'o' | b'u' | b'x' | b'X' => {
                let size = if length == b"L" { Size::LongLong } else { Size::of(length)? };
                Argument::Integer(size.bits(machine).max(machine.int_bits))
            }
            _ if b"aAeEfFgG".contains(&conversion) => Argument::Float { long: length == b"L" },
            _ => return None,
        });
        match first_left {
            Some(first) if !are_interchangeable(&found[first..]) => return None,
            None if !machine.has_glibc() && is_optional(specification) => first_left = Some(start),
            _ => {}
        }
    }
    Some(found)
}

/// Checks the format of a call, if it has one, and the arguments that it consumes. Returns
/// `None` if they cannot be checked.
pub(crate) fn check_format(out: &mut impl Caller, call: &Call<'_>, values: &[Val]) -> Option<()> {
    let name = plain_name(call.name);
    let at = match (name, format_of(name)) {
        ("verr" | "verrx", _) => 1,
        // The variant of Windows has no size parameter.
        ("swprintf", _) if values.get(1)?.pointee().is_some() => 1,
        (_, Some(at)) => at,
        (_, None) => return Some(()),
    };
    let (mut format, is_wide) = (*call.args.get(at)?, name.ends_with("wprintf"));
    while let Expr::Cast(_, inner) = call.ast.expr(format) {
        format = *inner;
    }
    let Expr::Str(literal) = call.ast.expr(format) else {
        let (text, bits) = (word_argument(out, values, at)?, character_bits(&values[at], is_wide));
        let may_be_null = matches!(name, "err" | "errx" | "verr" | "verrx" | "warn" | "warnx");
        let is_read = if may_be_null { text } else { out.exprs().truth_const(true) };
        out.when(is_read, |out| {
            scan_string(out, text, bits, None, |out, character| {
                let converts = out.exprs().equals(character, b'%'.into());
                out.guard(Fault::UncheckedCall, converts, Operands::None);
            });
        });
        return Some(());
    };
    // Wide characters may be spelled as bytes, whose upper halves are zeros.
    let (units, ty) = strings::string(literal, out.machine().wchar)?;
    let units = units.into_iter().filter(|&unit| unit != 0 || !is_wide || ty.bits > 8);
    let text: Vec<u8> = (units.take_while(|&unit| unit != 0))
        .map(|unit| u8::try_from(unit).unwrap_or(b'?'))
        .collect();
    for (at, argument) in (at + 1..).zip(arguments(&text, out.machine())?) {
        match (argument, values.get(at)) {
            _ if name.starts_with('v') => return None,
            (_, None) | (Argument::String { .. }, Some(Val::Int(_, Type::Float(..)))) => {
                fail(out, Fault::Precondition);
                return out.is_selected(Fault::Precondition).then_some(());
            }
            (Argument::Integer(_) | Argument::Float { .. }, Some(value)) => {
                if !has_class(out, value, argument) {
                    fail(out, Fault::Precondition);
                }
            }
            (Argument::String { wide: false, .. }, Some(Val::Void)) => {}
            (Argument::String { .. }, Some(Val::Void)) => {
                let Expr::Str(literal) = call.ast.expr(call.args[at]) else { return None };
                strings::string(literal, out.machine().wchar).filter(|(_, ty)| ty.bits > 8)?;
            }
            (Argument::String { wide, precision }, Some(value)) => {
                let word = out.machine().size_type();
                let limit = match precision {
                    Count::Absent => None,
                    Count::Fixed(most) => Some(out.exprs().constant(word, most.into())),
                    // A negative precision becomes larger than any object.
                    Count::Argument => {
                        let most = word_argument(out, values, at - 1)?;
                        let int = out.machine().int();
                        let most = out.exprs().cast(most, int);
                        Some(out.exprs().cast(most, word))
                    }
                };
                let text = word_argument(out, values, at)?;
                let length = check_string(out, text, character_bits(value, wide), limit);
                if matches!(name, "sprintf" | "snprintf") {
                    // At least the first byte of the destination is written.
                    let (to, one) = (word_argument(out, values, 0)?, out.exprs().constant(word, 1));
                    let size =
                        if name == "snprintf" { word_argument(out, values, 1)? } else { one };
                    let read = if limit.is_some() {
                        length
                    } else {
                        out.exprs().binary(cfa::BinOp::Add, length, one)
                    };
                    out.when(size, |out| {
                        out.check(Check::Disjoint { pointers: [to, text], bytes: [one, read] })
                    });
                }
            }
        }
    }
    Some(())
}

/// Whether a promoted argument has the class and width that its conversion reads.
fn has_class(out: &mut impl Caller, value: &Val, argument: Argument) -> bool {
    match (value, argument) {
        (
            Val::Int(_, Type::Float(size, _))
            | Val::Opaque(Type::Float(size, _), _)
            | Val::Aggregate(_, Type::Float(size, _)),
            _,
        ) => {
            let is_ambiguous = out.machine().long_double.size <= 8;
            matches!(argument, Argument::Float { long } if is_ambiguous || long == (*size > 8))
        }
        (Val::Int(value, _), Argument::Integer(bits)) => {
            out.exprs().ty(*value).bits.max(out.machine().int_bits) == bits
        }
        (Val::Void, Argument::Integer(bits)) => bits == out.machine().pointer_bits,
        _ => matches!(value, Val::Opaque(..)),
    }
}

/// The width of the characters of a string. `wchar_t` has 16 bits in code for Windows.
fn character_bits(string: &Val, wide: bool) -> u32 {
    match string.pointee() {
        _ if !wide => 8,
        Some(Type::Int(IntTy { bits: 16, .. })) => 16,
        _ => 32,
    }
}
