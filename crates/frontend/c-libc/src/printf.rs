// SPDX-License-Identifier: Apache-2.0
//! The output of the `printf` family (C17 7.21.6). A literal format is interpreted piece by piece.
//!
//! Conversions that are not modelled, such as those of floating-point numbers, write any string.
//! Output to a stream is only counted, and only if the program uses the count. Output to a buffer is
//! also interpreted for each literal that a format may be (`format_cases`).

use crate::format_flow::format_of;
use c_expand::Val;
use c_expand::variadic::{self, Mismatch};
use c_sema::types::{Type, int};
use c_spec::Fact;
use cfa::{BinOp, CmpOp, ExprId, Fault, IntTy, MachineModel, Op};

use crate::caller::{clobber_errno, only_if};
use crate::format::{Count, Size, Specification, literal_format, wide_format};
use crate::format_cases::{Format, Translations, by_cases};
use crate::format_checks;
use crate::members::{Source, check_extent, check_room};
use crate::preconditions::word_argument;
use crate::{Call, Caller, Literal, Usage, check_preconditions, expect_open_stream};

/// The most literals that are distinguished for one format; with more, the output is an arbitrary
/// string. Abstract interpretation of a helper takes a time that is quadratic in its cases.
const MAX_CASES: usize = 16;

/// A format with a greater width or precision is not interpreted: the call fails if its count exceeds
/// `INT_MAX`.
const MAX_FIELD: u64 = 1 << 20;

/// A directive of a format string.
#[derive(Clone, PartialEq, Eq, Debug)]
enum Directive {
    Character(u8),
    /// A run of literal characters of the format, which are printed together.
    Characters(Vec<u8>),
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
        radix: Radix,
    },
    Character,
    /// A string, limited by its precision.
    Text {
        most: Option<u64>,
    },
    /// `%lc` in a wide format.
    WideCharacter,
    /// `%ls` in a wide format.
    WideText {
        most: Option<u64>,
    },
    /// An unmodelled conversion, with a bound on its number of characters if it has one.
    Any {
        longest: Option<u64>,
    },
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Radix {
    Binary,
    Decimal,
    Hexadecimal,
}

/// The padding of a field.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Padding {
    Blanks,
    Zeros,
    TrailingBlanks,
}

/// Parses a `printf` format into directives; `None` if it contains `%n` or `*`, or a conversion
/// that may fail.
fn pieces(format: &[u8], is_wide: bool) -> Option<Vec<Directive>> {
    let mut found = Vec::new();
    let mut rest = format;
    while let [first, after @ ..] = rest {
        rest = after;
        if *first != b'%' || rest.first() == Some(&b'%') {
            found.push(Directive::Character(*first));
            rest = if *first == b'%' { &rest[1..] } else { rest };
            continue;
        }
        let Specification { flags, width, precision, length, conversion } =
            Specification::take(&mut rest)?;
        let fixed = |count| match count {
            Count::Absent => Some(None),
            Count::Fixed(number) if u64::from(number) > MAX_FIELD => None,
            Count::Fixed(number) => Some(Some(u64::from(number))),
            Count::Argument => None,
        };
        let (width, precision) = (fixed(width)?.unwrap_or(0), fixed(precision)?);
        let plain = flags.iter().all(|flag| b"-0".contains(flag));
        let kind = match (conversion, Size::of(length)) {
            (b'd' | b'i', Some(size)) if plain && precision.is_none() => {
                Conversion::Number { size, signed: true, radix: Radix::Decimal }
            }
            (b'u' | b'x' | b'b' | b'B', Some(size)) if plain && precision.is_none() => {
                let radix = match conversion {
                    b'u' => Radix::Decimal,
                    b'x' => Radix::Hexadecimal,
                    _ => Radix::Binary,
                };
                Conversion::Number { size, signed: false, radix }
            }
            (b'c', _) if length.is_empty() => Conversion::Character,
            (b's', _) if length.is_empty() => Conversion::Text { most: precision },
            (b'c', _) if is_wide && length == b"l" => Conversion::WideCharacter,
            (b's', _) if is_wide && length == b"l" => Conversion::WideText { most: precision },
            (b'd' | b'i' | b'u' | b'x' | b'X' | b'o' | b'p' | b'b' | b'B', _) => {
                // 64 bits have 22 octal digits. A sign and `0x` may precede them, and a locale adds more.
                let digits = match conversion {
                    b'x' | b'X' | b'p' => 16,
                    b'b' | b'B' => 64,
                    _ => 22,
                };
                let longest = digits.max(precision.unwrap_or(0)) + if plain { 2 } else { 3 };
                let has_locale = flags.iter().any(|flag| b"'I".contains(flag));
                Conversion::Any { longest: (!has_locale).then_some(longest.max(width)) }
            }
            (b'e' | b'f' | b'g' | b'a' | b'E' | b'F' | b'G' | b'A', _) => {
                Conversion::Any { longest: None }
            }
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

/// Whether the libraries for small systems all have a conversion: newlib and avr-libc lack the
/// length modifiers of C99, and avr-libc keeps widths and precisions in a byte.
fn is_universal(directive: &Directive) -> bool {
    let Directive::Argument(Argument { kind, width, .. }) = *directive else { return true };
    let has_kind = match kind {
        Conversion::Number { radix: Radix::Binary, .. } => false,
        Conversion::Number { size, .. } => matches!(size, Size::Short | Size::Int | Size::Long),
        Conversion::Text { most } => most.is_none_or(|most| most < 256),
        Conversion::Character | Conversion::WideCharacter | Conversion::WideText { .. } => true,
        // It may leave its argument to the next conversion.
        Conversion::Any { .. } => false,
    };
    has_kind && width < 256
}

/// Parses a format; `None` if the library of the target may interpret it in another way.
fn interpreted(format: &[u8], is_wide: bool, machine: MachineModel) -> Option<Vec<Directive>> {
    let pieces = pieces(format, is_wide)?;
    (machine.has_glibc() || pieces.iter().all(is_universal)).then_some(pieces)
}

/// The number of arguments that some directives consume.
fn count_arguments(pieces: &[Directive]) -> usize {
    pieces.iter().filter(|piece| matches!(piece, Directive::Argument(_))).count()
}

/// Expands a call of `printf` or a relative; `None` for other functions and formats.
pub(crate) fn printing(out: &mut impl Caller, call: &Call<'_>) -> Option<Val> {
    print_literal(out, call).or_else(|| print_by_cases(out, call))
}

/// Expands a call of a `printf` relative with a literal format and direct arguments, not a
/// `va_list`. Returns `None` for other calls and for formats that are not interpreted.
fn print_literal(out: &mut impl Caller, call: &Call<'_>) -> Option<Val> {
    let Call { args, .. } = *call;
    let name = cfa::plain_name(call.name);
    let at = format_of(name).filter(|_| Fact::ModelInterpretsFormat.holds_for(name))?;
    let (is_wide, to_stream) = (name == "swprintf", Fact::PrintsToFile.holds_for(name));
    if !out.is_linked(if to_stream { "__output" } else { name }) {
        return None;
    }
    let format = match is_wide {
        true => wide_format(call.ast, *args.get(at)?, out.machine())?,
        false => literal_format(call.ast, *args.get(at)?)?,
    };
    let pieces = interpreted(&format, is_wide, out.machine())?;
    let is_exact = !pieces.iter().any(|piece| {
        matches!(piece, Directive::Argument(Argument { kind: Conversion::Any { .. }, .. }))
    });
    if args.len() < at + 1 + count_arguments(&pieces)
        || (to_stream && (call.usage == Usage::Discarded || !is_exact))
    {
        return None;
    }
    let values = out.values_except(&[at]);
    out.call_site(name);
    check_preconditions(out, call, &values);
    expect_open_stream(out, call, &values);
    print_pieces(out, call, &values, pieces, &values[at + 1..])
}

/// Expands `sprintf`, `snprintf` or their `va_list` variants by a case split on the literals that
/// the format may be. For all other formats, the C model over-approximates the output.
fn print_by_cases(out: &mut impl Caller, call: &Call<'_>) -> Option<Val> {
    let name = cfa::plain_name(call.name);
    if !Fact::PrintsToBuffer.holds_for(name) || !out.is_linked(name) {
        return None;
    }
    let (at, declared) = (format_of(name)?, call.declared.as_ref()?);
    let takes_list = declared.params.last() == Some(&Type::VaList);
    let possible = out.possible_formats(*call.args.get(at)?);
    let machine = out.machine();
    let classify = |literal: &Literal| {
        let units = literal.units.iter().take_while(|&&unit| unit != 0);
        let text = Vec::from_iter(units.map(|&unit| unit as u8));
        let pieces = interpreted(&text, false, machine)?;
        let arguments = format_checks::arguments(&text, machine)?;
        let has_arguments = takes_list || call.args.len() > at + arguments.len();
        (has_arguments && literal.character.bits == 8).then(|| (join_characters(pieces), arguments))
    };
    if possible.literals.len() > MAX_CASES
        || possible.literals.iter().all(|literal| classify(literal).is_none())
        || call.args.len() < declared.params.len()
        || !out.is_in_function()
    {
        return None;
    }
    let values = out.values(&declared.params);
    out.call_site(name);
    check_preconditions(out, call, &values);
    let format = Format { pointer: word_argument(out, &values, at), possible };
    let (ty, any_output, after) = (Type::int(machine), out.fresh(), out.fresh());
    let var = out.temporary(&ty);
    by_cases(out, &format, Translations::OtherCase, classify, |out, case| {
        match (case, &values[at + 1..]) {
            (Some((pieces, arguments)), &[Val::Int(list, Type::VaList)]) => {
                let types = Vec::from_iter(arguments.iter().map(|argument| argument.ty(machine)));
                let mismatch = Mismatch { wrong: any_output, unknown: any_output };
                variadic::expect_arguments(out, list, &types, mismatch);
                let read = |(at, ty)| variadic::argument_at(out, list, at, ty);
                let arguments = Vec::from_iter(types.iter().enumerate().map(read));
                let count = print_pieces(out, call, &values, pieces, &arguments);
                finish_case(out, var, count, after);
            }
            (Some((pieces, _)), arguments) if !takes_list => {
                let count = print_pieces(out, call, &values, pieces, arguments);
                finish_case(out, var, count, after);
            }
            _ => out.flow_to(any_output),
        }
        // Each case has jumped.
        let nowhere = out.fresh();
        out.resume(nowhere);
    });
    out.resume(any_output);
    check_extent(out, call, &values);
    let count = out.call_model(name, values.clone());
    finish_case(out, var, count, after);
    out.forget_lists(&values);
    Some(Val::Int(out.exprs().var(var, machine.int()), ty))
}

/// Stores the result of a case in `var`, and continues at `after`.
fn finish_case(out: &mut impl Caller, var: cfa::VarId, count: Option<Val>, after: cfa::NodeId) {
    if let Some(count) = count {
        let value = out.scalar(count, &Type::int(out.machine()));
        out.emit(Op::Assign { var, value });
    }
    out.flow_to(after);
}

/// Joins adjacent characters, which keeps the code of a case short.
fn join_characters(pieces: Vec<Directive>) -> Vec<Directive> {
    let mut joined = Vec::new();
    for piece in pieces {
        match (joined.last_mut(), piece) {
            (Some(Directive::Characters(text)), Directive::Character(next)) => text.push(next),
            (Some(last @ &mut Directive::Character(first)), Directive::Character(next)) => {
                *last = Directive::Characters(vec![first, next]);
            }
            (_, piece) => joined.push(piece),
        }
    }
    joined
}

/// Prints the directives of a format with their `arguments`, and returns the result of the call.
/// `values` are all arguments of the call.
fn print_pieces(
    out: &mut impl Caller,
    call: &Call<'_>,
    values: &[Val],
    pieces: Vec<Directive>,
    arguments: &[Val],
) -> Option<Val> {
    let name = cfa::plain_name(call.name);
    let (is_wide, to_stream) = (name == "swprintf", Fact::PrintsToFile.holds_for(name));
    let (size_type, pointer) = (
        Type::Int(out.machine().size_type()),
        Type::Pointer(int(if is_wide { 32 } else { 8 }, true).into()),
    );
    let to =
        if to_stream { out.constant(0, pointer) } else { out.convert(values[0].clone(), &pointer) };
    let size = match name {
        "sprintf" | "vsprintf" => out.constant(out.machine().size_type().max(), size_type.clone()),
        "snprintf" | "vsnprintf" | "swprintf" => out.convert(values[1].clone(), &size_type),
        _ => out.constant(0, size_type.clone()),
    };
    let room = match (name, &to) {
        ("sprintf" | "vsprintf", &Val::Int(to, _)) => {
            Source::Argument(call.args[0]).room_for_writes(out, to)
        }
        _ => None,
    };
    let target = Buffer { to, size, is_wide };
    let mut end = out.constant(0, size_type.clone());
    let mut arguments = arguments.iter().cloned();
    // The call fails if its count exceeds `INT_MAX`.
    let mut has_long_strings = false;
    for piece in pieces {
        end = match piece {
            Directive::Character(_) if to_stream => {
                let (end, one) = (out.promoted(end), out.size(1));
                Val::Int(out.exprs().binary(BinOp::Add, end, one), size_type.clone())
            }
            Directive::Character(c) => {
                let character = out.constant(i128::from(c as i8), int(8, true));
                print(out, "__print_character", &target, end, vec![character])
            }
            Directive::Characters(text) => print_characters(out, &target, end, &text),
            Directive::Argument(argument) => {
                let value = arguments.next().expect("they were counted");
                has_long_strings |= matches!(argument.kind, Conversion::Text { .. });
                print_argument(out, &target, end, argument, value)
            }
        };
    }
    if to_stream {
        let result = out.call_model("__output", vec![end])?;
        let count = out.promoted(result.clone());
        let failed = out.exprs().outside(count, 0, i128::MAX);
        // Only a call that flushes the buffer can fail.
        out.when(failed, |out| {
            let what = format!("whether '{name}' flushes its stream and fails");
            let flushes = out.unmodelled(&what, &Type::Bool);
            let flushes = out.condition(flushes);
            only_if(out, flushes);
        });
        return Some(result);
    }
    if let Some(room) = room {
        let (length, one) = (out.promoted(end.clone()), out.size(1));
        let bytes = out.exprs().binary(BinOp::Add, length, one);
        check_room(out, room, bytes, Fault::OutOfBoundsWrite);
    }
    print(out, "__print_end", &target, end.clone(), Vec::new());
    if is_wide {
        // Truncation is a failure.
        let (length, size) = (out.promoted(end), out.promoted(target.size));
        let (fits, failure) = (out.exprs().cmp(CmpOp::Lt, length, size), out.size(-1));
        end = Val::Int(out.exprs().ite(fits, length, failure), size_type);
    } else if has_long_strings {
        let (length, most) = (out.promoted(end), out.size(out.machine().int().max()));
        let (fits, failure) = (out.exprs().cmp(CmpOp::Le, length, most), out.size(-1));
        let fails = out.exprs().not(fits);
        out.when(fails, clobber_errno);
        end = Val::Int(out.exprs().ite(fits, length, failure), size_type);
    }
    Some(out.convert(end, &Type::int(out.machine())))
}

/// Calls the formatting helper `function` with the extra arguments `more`, to append to `target`,
/// whose output so far has the length `end`. Returns the new length.
fn print(out: &mut impl Caller, function: &str, target: &Buffer, end: Val, more: Vec<Val>) -> Val {
    let mut values = vec![target.to.clone(), target.size.clone(), end];
    values.extend(more);
    let character = if target.is_wide { "wchar_t" } else { "char" };
    out.call_model(&format!("{function}_{character}"), values)
        .unwrap_or_else(|| out.unsupported(format!("call of '{function}'")))
}

/// Appends some characters to the output; returns the new length.
fn print_characters(out: &mut impl Caller, target: &Buffer, start: Val, text: &[u8]) -> Val {
    let character = IntTy { bits: 8, signed: true };
    let units = text.iter().map(|&byte| character.wrap(byte.into())).collect();
    let Some(from) = out.literal_address(&Literal { file: 0, units, character, is_copied: false })
    else {
        return out.unsupported("object exceeding the address space".into());
    };
    let from = Val::Int(from, Type::Pointer(Type::Int(character).into()));
    let count = out.constant(text.len() as i128, Type::Int(out.machine().size_type()));
    print(out, "__print_characters", target, start, vec![from, count])
}

/// Formats an argument; returns the new output length.
fn print_argument(
    out: &mut impl Caller,
    target: &Buffer,
    start: Val,
    how: Argument,
    value: Val,
) -> Val {
    let size_type = Type::Int(out.machine().size_type());
    let Argument { kind, width, fill } = how;
    let width = out.constant(
        i128::from(if fill == Padding::TrailingBlanks { 0 } else { width }),
        size_type.clone(),
    );
    let end = match printable(out, kind, &value) {
        None => {
            let longest = match kind {
                Conversion::Any { longest: Some(longest) } => longest.into(),
                _ => out.machine().size_type().max(),
            };
            let longest = out.constant(longest, size_type.clone());
            print(out, "__print_any", target, start.clone(), vec![longest])
        }
        Some(Printable::Number { amount, negative, name }) => {
            let fill = out.constant(
                i128::from(if fill == Padding::Zeros { b'0' } else { b' ' }),
                int(8, true),
            );
            print(out, name, target, start.clone(), vec![amount, negative, width, fill])
        }
        Some(Printable::Character(character)) => {
            let one = out.constant(1, size_type.clone());
            let end = print(out, "__print_blanks", target, start.clone(), vec![width, one]);
            let is_converted = target.is_wide && kind == Conversion::Character;
            let name = if is_converted { "__print_byte" } else { "__print_character" };
            print(out, name, target, end, vec![character])
        }
        Some(Printable::Text { text, most, name }) => {
            let most = out.constant(most, size_type.clone());
            print(out, name, target, start.clone(), vec![text, most, width])
        }
    };
    if fill != Padding::TrailingBlanks {
        return end;
    }
    let width = out.constant(i128::from(how.width), size_type.clone());
    let (from, to) = (out.promoted(start), out.promoted(end.clone()));
    let length = out.exprs().binary(BinOp::Sub, to, from);
    print(out, "__print_blanks", target, end, vec![width, Val::Int(length, size_type)])
}

/// Prepares a value for formatting; `None` if the conversion is not modelled.
fn printable(out: &mut impl Caller, kind: Conversion, value: &Val) -> Option<Printable> {
    let Val::Int(expr, ty) = value else { return None };
    let storage = ty.storage(out.machine()).filter(|_| ty.format().is_none())?;
    let promoted = c_sema::types::promote(storage, out.machine());
    match kind {
        Conversion::Any { .. } => None,
        Conversion::Text { most } | Conversion::WideText { most } => {
            let is_narrow = matches!(kind, Conversion::Text { .. });
            let name = if is_narrow { "__print_text" } else { "__print_wide_text" };
            let most = most.map_or(out.machine().size_type().max(), i128::from);
            value.pointee().map(|_| Printable::Text { text: value.clone(), most, name })
        }
        Conversion::WideCharacter if promoted.bits == 32 => {
            Some(Printable::Character(value.clone()))
        }
        Conversion::Character if promoted.bits == out.machine().int_bits => {
            Some(Printable::Character(out.convert(value.clone(), &int(8, true))))
        }
        Conversion::Number { size, signed, radix } => {
            let bits = size.bits(out.machine());
            if promoted.bits != bits.max(out.machine().int_bits) || matches!(ty, Type::Pointer(_)) {
                return None;
            }
            let number = out.exprs().cast(*expr, IntTy { bits, signed });
            let wide = IntTy { bits: bits.max(32), signed: false };
            let number = out.exprs().cast(number, IntTy { signed, ..wide });
            let number = out.saved(number);
            let (amount, negative) = if signed {
                sign_magnitude(out, number)
            } else {
                (number, out.exprs().truth_const(false))
            };
            let amount = out.exprs().cast(amount, wide);
            let name = match (radix, wide.bits) {
                (Radix::Binary, _) => "__print_binary",
                (Radix::Decimal, 32) => "__print_decimal_4",
                (Radix::Decimal, _) => "__print_decimal_8",
                (Radix::Hexadecimal, 32) => "__print_hexadecimal_4",
                (Radix::Hexadecimal, _) => "__print_hexadecimal_8",
            };
            let negative = out.exprs().cast(negative, IntTy { bits: 8, signed: false });
            let amount = Val::Int(amount, Type::Int(wide));
            Some(Printable::Number { amount, negative: Val::Int(negative, Type::Bool), name })
        }
        Conversion::Character | Conversion::WideCharacter => None,
    }
}

/// The unsigned magnitude of a signed integer, and whether it is negative.
fn sign_magnitude(out: &mut impl Caller, number: ExprId) -> (ExprId, ExprId) {
    let ty = out.exprs().ty(number);
    let zero = out.exprs().constant(ty, 0);
    let negative = out.exprs().cmp(CmpOp::Lt, number, zero);
    let [zero, number] =
        [zero, number].map(|value| out.exprs().cast(value, IntTy { signed: false, ..ty }));
    let opposite = out.exprs().binary(BinOp::Sub, zero, number);
    (out.exprs().ite(negative, opposite, number), negative)
}

/// An output buffer and its capacity.
struct Buffer {
    to: Val,
    size: Val,
    /// Whether the buffer holds wide characters.
    is_wide: bool,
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
    /// A string, with its maximum length and the library helper that copies it.
    Text {
        text: Val,
        most: i128,
        name: &'static str,
    },
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn formats_are_pieces() {
        let of = |format: &str| pieces(format.as_bytes(), false);
        let argument = |kind, width, fill| Directive::Argument(Argument { kind, width, fill });
        let int = Conversion::Number { size: Size::Int, signed: true, radix: Radix::Decimal };
        let unsigned_long =
            Conversion::Number { size: Size::Long, signed: false, radix: Radix::Hexadecimal };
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
        for format in ["%f", "%+d", "%.3d", "%#x", "%p", "%Lf", "%X", "%o"] {
            assert_eq!(of(format).unwrap().len(), 1, "{format}");
            assert!(
                matches!(
                    of(format).unwrap()[0],
                    Directive::Argument(Argument { kind: Conversion::Any { .. }, .. })
                ),
                "{format}"
            );
        }
        for format in ["%n", "%*d", "%", "%k", "%2$d", "%m", "%ls", "%lc"] {
            assert_eq!(of(format), None, "{format}");
        }
    }
}
