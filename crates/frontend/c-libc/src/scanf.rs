// SPDX-License-Identifier: Apache-2.0
//! The `scanf` family (C11 7.21.6.2) with a literal format.
//!
//! Numbers and words read from a stream are unconstrained inputs, because white space can separate
//! them from earlier input. This also holds after a matching failure: `--5` fails but leaves `-5`.
//! Characters are inputs only if the program reads no numbers or words, which constrain the next
//! character.

use c_expand::Val;
use c_sema::types::{Type, int};
use c_spec::Fact;
use c_syntax::ast::{Ast, Expr, ExprRef, Unary};
use cfa::{ExprId, Fault, IntTy, NodeId, Op, VarId};

use crate::caller::{any_result, clobber_errno, fail, only_if};
use crate::format::{Size, is_universal_length, literal_format};
use crate::members::{Source, check_element, check_room};
use crate::names::nondet_type;
use crate::{Call, Caller, called_name, check_preconditions, expect_open_stream};

/// The modelled functions, with the index of their format argument.
pub(crate) const SCANNING: [(&str, usize); 2] = [("scanf", 0), ("fscanf", 1)];

/// Whether a model reads characters from a stream, which a `scanf` format may have constrained.
pub fn reads_characters(model: &str) -> bool {
    Fact::ModelReadsCharacters.holds_for(called_name(model))
}

/// The value that a conversion stores.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Stored {
    /// A value of the type with this suffix of `__VERIFIER_nondet_`.
    Number(&'static str),
    /// The character of `%c`. If `blank`, the format skips white space before it, so the character
    /// is not white space.
    Character { blank: bool },
    /// A string with an optional maximum length; a word contains no white space.
    Text { most: Option<u32>, word: bool },
}

/// The condition under which a conversion can yield every value of its type.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Unconstrained {
    Always,
    /// The conversion can yield every value, provided that no format in the program constrains the
    /// next character of a stream.
    Alone,
    /// The feasible values are unknown.
    Never,
}

/// A parsed format string.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
struct Format {
    /// The conversions without assignment suppression.
    conversions: Vec<(Stored, Unconstrained)>,
    /// Whether the input may fail to match before anything is stored.
    may_mismatch: bool,
    /// Whether the format constrains the character that remains next in the stream: after `%d`, for
    /// example, that character is not a digit.
    restricts: bool,
    /// Whether a conversion may consume a literal character of the format, as in `%d5`, so that it
    /// is unknown which conversions can succeed.
    unclear: bool,
    /// Whether the format only skips white space, which fails only if the stream cannot be read.
    only_white_space: bool,
    /// Whether the libraries for small systems may lack one of the format's conversions, even a
    /// suppressed one.
    is_optional: bool,
}

/// The kind of the preceding conversion, which may consume the next character.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Preceding {
    Nothing,
    Integer,
    Float,
    Text,
}

impl Preceding {
    fn of(stored: Stored) -> Preceding {
        match stored {
            Stored::Number("float" | "double") => Preceding::Float,
            Stored::Number(_) => Preceding::Integer,
            Stored::Character { .. } => Preceding::Nothing,
            Stored::Text { .. } => Preceding::Text,
        }
    }

    /// Whether the conversion may read the character.
    fn takes(self, character: char) -> bool {
        match self {
            Preceding::Nothing => false,
            Preceding::Integer => character.is_ascii_alphanumeric(),
            Preceding::Float => character.is_ascii_alphanumeric() || character == '.',
            Preceding::Text => true,
        }
    }
}

/// A call of a `scanf` function.
struct Scan {
    /// The index of the first argument after the format.
    first: usize,
    /// The parsed format; `None` if the format is not a literal or not fully modelled.
    format: Option<Format>,
}

impl Scan {
    /// Recognises a `scanf` call.
    fn of(ast: &Ast<'_>, name: &str, args: &[ExprRef]) -> Option<Scan> {
        let (_, at) = SCANNING.into_iter().find(|(known, _)| *known == cfa::plain_name(name))?;
        let text =
            args.get(at).and_then(|arg| literal_format(ast, *arg)).filter(|text| text.is_ascii());
        let format = text.and_then(|text| format(std::str::from_utf8(&text).ok()?));
        Some(Scan { first: at + 1, format })
    }

    /// The conversions with the positions of their arguments.
    fn targets(&self) -> impl Iterator<Item = (usize, (Stored, Unconstrained))> {
        (self.first..).zip(self.format.iter().flat_map(|format| format.conversions.iter().copied()))
    }
}

/// The variable in an argument `&variable` or `&variable.member`.
fn variable_in(ast: &Ast<'_>, arg: ExprRef) -> Option<ExprRef> {
    let Expr::Unary(Unary::AddrOf, variable) = ast.expr(arg) else { return None };
    let mut whole = *variable;
    while let Expr::Member { object, arrow: false, .. } = ast.expr(whole) {
        whole = *object;
    }
    matches!(ast.expr(whole), Expr::Ident(_)).then_some(*variable)
}

/// The `scanf` arguments of the form `&variable` that receive a number or a character, as (argument
/// index, variable). Such variables are assigned directly and need not be in memory.
fn variables_read(ast: &Ast<'_>, scan: &Scan, args: &[ExprRef]) -> Vec<(usize, ExprRef)> {
    let targets = scan.targets().filter(|(_, (stored, _))| !matches!(stored, Stored::Text { .. }));
    targets.filter_map(|(at, _)| Some((at, variable_in(ast, *args.get(at)?)?))).collect()
}

/// The `&variable` arguments of a `scanf` or `fscanf` call whose variables are assigned directly,
/// so that their addresses do not count as taken. Empty for other functions.
pub fn places_read(ast: &Ast<'_>, name: &str, args: &[ExprRef]) -> Vec<ExprRef> {
    let Some(scan) = Scan::of(ast, name, args) else { return Vec::new() };
    variables_read(ast, &scan, args).into_iter().map(|(at, _)| args[at]).collect()
}

/// Whether any format in the program constrains the next character of a stream.
pub fn restricts_characters(asts: &[Ast<'_>]) -> bool {
    asts.iter().any(|ast| {
        let reads_stream = |name: &str| matches!(cfa::plain_name(name), "scanf" | "fscanf");
        let mentions = ast
            .exprs
            .iter()
            .filter(|(expr, _)| matches!(expr, Expr::Ident(name) if reads_stream(name)));
        let scans = ast.calls_by_name().filter_map(|(name, args)| Scan::of(ast, name, args));
        let free =
            scans.filter(|scan| scan.format.as_ref().is_some_and(|format| !format.restricts));
        mentions.count() > free.count()
    })
}

/// Parses a format; `None` if it is not fully modelled.
fn format(text: &str) -> Option<Format> {
    let mut found = Format { only_white_space: text.trim().is_empty(), ..Format::default() };
    let mut rest = text;
    // Whether white space is skipped before the next directive, and the preceding conversion.
    let (mut blank, mut preceding) = (false, Preceding::Nothing);
    while let Some(first) = rest.chars().next() {
        rest = &rest[first.len_utf8()..];
        if first != '%' || rest.starts_with('%') {
            blank = first.is_ascii_whitespace() || first == '\x0b';
            found.may_mismatch |= !blank && found.conversions.is_empty();
            found.unclear |= !blank && preceding.takes(first);
            preceding = Preceding::Nothing;
            rest = if first == '%' { &rest[1..] } else { rest };
            continue;
        }
        let (suppressed, after) =
            rest.strip_prefix('*').map_or((false, rest), |after| (true, after));
        let digits = after.find(|c: char| !c.is_ascii_digit())?;
        let width: Option<u32> =
            if digits == 0 { None } else { Some(after[..digits].parse().ok()?) };
        let after = &after[digits..];
        let letters = after.find(|c: char| !"hljztqL".contains(c))?;
        let (length, after) = after.split_at(letters);
        let kind = after.chars().next()?;
        rest = &after[kind.len_utf8()..];
        if kind == '[' {
            let set = rest.strip_prefix('^').unwrap_or(rest);
            let set = set.strip_prefix(']').unwrap_or(set);
            rest = &set[set.find(']')? + 1..];
        }
        let stored = stored(kind, length, width, blank)?;
        blank = false;
        preceding = Preceding::of(stored);
        found.is_optional |= !is_universal_length(length.as_bytes())
            || matches!(stored, Stored::Number("float" | "double"));
        found.restricts |= !matches!(stored, Stored::Character { .. });
        found.unclear |= matches!(stored, Stored::Text { word: false, .. });
        let is_text = matches!(stored, Stored::Character { .. } | Stored::Text { word: true, .. });
        found.may_mismatch |= !is_text && found.conversions.is_empty();
        let any = match stored {
            Stored::Number(_) if width.is_none() => Unconstrained::Always,
            Stored::Character { blank: false } | Stored::Text { word: true, .. } => {
                Unconstrained::Always
            }
            Stored::Character { blank: true } => Unconstrained::Alone,
            Stored::Number(_) | Stored::Text { word: false, .. } => Unconstrained::Never,
        };
        if !suppressed {
            found.conversions.push((stored, any));
        }
    }
    found.restricts |= blank;
    Some(found)
}

/// Classifies the `scanf` conversion with the letter `kind`, a `length` modifier and a `width`;
/// `None` if it is not modelled. `blank` says that leading white space is skipped.
fn stored(kind: char, length: &str, width: Option<u32>, blank: bool) -> Option<Stored> {
    let number = |suffixes: [&'static str; 6]| {
        Some(Stored::Number(suffixes[Size::of(length.as_bytes())? as usize]))
    };
    match (kind, length) {
        ('d' | 'i', _) => number(["char", "short", "int", "long", "longlong", "long"]),
        ('u' | 'o' | 'x' | 'X', _) => {
            number(["uchar", "ushort", "uint", "ulong", "ulonglong", "size_t"])
        }
        ('e' | 'f' | 'g' | 'a' | 'E' | 'F' | 'G' | 'A', "") => Some(Stored::Number("float")),
        ('e' | 'f' | 'g' | 'a' | 'E' | 'F' | 'G' | 'A', "l") => Some(Stored::Number("double")),
        ('c', "") if width.is_none_or(|width| width == 1) => {
            Some(Stored::Character { blank: !blank })
        }
        ('s', "") if width != Some(0) => Some(Stored::Text { most: width, word: true }),
        ('[', "") if width != Some(0) => Some(Stored::Text { most: width, word: false }),
        _ => None,
    }
}

/// Expands a `scanf` call; `None` for other functions and unmodelled formats.
pub(crate) fn scanning(out: &mut impl Caller, call: &Call<'_>) -> Option<Val> {
    let Call { name, args, .. } = *call;
    let scan = Scan::of(call.ast, name, args)?;
    let format = scan.format.as_ref()?;
    if !out.machine().has_glibc() && format.is_optional {
        return Some(out.unsupported(format!(
            "call of '{name}' with a conversion that the C library may lack"
        )));
    }
    let variables =
        if call.is_indirect { Vec::new() } else { variables_read(call.ast, &scan, args) };
    let skipped = Vec::from_iter(variables.iter().map(|(at, _)| *at).chain([scan.first - 1]));
    let values = out.values_except(&skipped);
    out.call_site(name);
    check_preconditions(out, call, &values);
    expect_open_stream(out, call, &values);
    let is_invalid = |at: usize| match values.get(at) {
        Some(value @ Val::Int(..)) => value.pointee().is_none(),
        other => other.is_none(),
    };
    if (scan.first..scan.first + format.conversions.len()).any(is_invalid) {
        fail(out, Fault::Precondition);
    }
    if args.len() < scan.first + format.conversions.len() {
        return Some(out.unsupported(format!("call of '{name}' with too few arguments")));
    }
    let is_followed = !format.unclear;
    let (count, after) = (out.temporary(&Type::Int(IntTy::INT)), out.fresh());
    out.unsequenced_writes(|out| {
        for (number, (at, (stored, any))) in (0..).zip(scan.targets()) {
            let (succeeds, fails) = success(out, name, is_followed);
            out.resume(fails);
            if number == 0 {
                nothing_read(out, count, format.may_mismatch.then_some((name, is_followed)));
            } else {
                counted(out, count, number);
            }
            out.flow_to(after);
            out.resume(succeeds);
            let is_input = is_followed
                && match any {
                    Unconstrained::Always => true,
                    Unconstrained::Alone => !call.characters_restricted,
                    Unconstrained::Never => false,
                };
            let target = match (variables.iter().find(|(other, _)| *other == at), &values[at]) {
                (Some(&(_, variable)), _) => {
                    Some((Target::Variable(variable), out.type_of(variable)))
                }
                (None, &Val::Int(address, Type::Pointer(ref of))) => {
                    Some((Target::Memory { arg: args[at], address }, (**of).clone()))
                }
                _ => None,
            };
            if target
                .and_then(|(to, ty)| store_scanned(out, name, stored, is_input, to, &ty))
                .is_none()
            {
                out.unsupported(format!(
                    "call of '{name}' with an argument that does not fit its format"
                ));
            }
        }
        match format.conversions.len() {
            // The standard input is taken to be open for reading.
            0 if format.only_white_space && scan.first == 1 => counted(out, count, 0),
            0 if format.only_white_space => only_skipped(out, count),
            0 => nothing_read(out, count, Some((name, is_followed))),
            all => counted(out, count, all as i128),
        }
        out.flow_to(after);
    });
    clobber_errno(out);
    let count = out.exprs().var(count, IntTy::INT);
    Some(out.int_value(count))
}

/// Where the result of a conversion goes.
#[derive(Clone, Copy)]
enum Target {
    /// The variable `x` of an argument `&x`, which is assigned directly without taking its address.
    Variable(ExprRef),
    Memory {
        arg: ExprRef,
        address: ExprId,
    },
}

/// Branches on whether a `scanf` conversion succeeds, and returns the (success, failure) nodes. The
/// choice is an input if `is_input`, and otherwise unmodelled.
fn success(out: &mut impl Caller, name: &str, is_input: bool) -> (NodeId, NodeId) {
    let value = scanned(out, name, if is_input { "bool" } else { "char" }, is_input);
    let condition = out.condition(value);
    let (yes, no) = (out.fresh(), out.fresh());
    out.branch(condition, yes, no);
    (yes, no)
}

/// Sets the number of successful conversions.
fn counted(out: &mut impl Caller, count: VarId, number: i128) {
    let value = out.exprs().constant(IntTy::INT, number);
    out.emit(Op::Assign { var: count, value });
}

/// Sets the result for a format of white space: 0, or `EOF` if the stream cannot be read.
fn only_skipped(out: &mut impl Caller, count: VarId) {
    let fails = out.unmodelled("whether a stream is open for reading", &Type::Bool);
    let fails = out.condition(fails);
    let [failure, zero] = [-1, 0].map(|number| out.exprs().constant(IntTy::INT, number));
    let value = out.exprs().ite(fails, failure, zero);
    out.emit(Op::Assign { var: count, value });
}

/// Sets `count`, the result of a `scanf` that has stored nothing, to `EOF`. If `mismatch` gives
/// (function name, whether the choice is an input), the result may also be 0 for a matching
/// failure.
fn nothing_read(out: &mut impl Caller, count: VarId, mismatch: Option<(&str, bool)>) {
    let after = out.fresh();
    if let Some((name, is_input)) = mismatch {
        let (yes, no) = success(out, name, is_input);
        out.resume(yes);
        counted(out, count, 0);
        out.flow_to(after);
        out.resume(no);
    }
    counted(out, count, -1);
    out.flow_to(after);
}

/// A scanned value, either an input or unmodelled.
fn scanned(out: &mut impl Caller, name: &str, suffix: &str, is_input: bool) -> Val {
    if is_input {
        return out.input(suffix);
    }
    let ty = nondet_type(suffix, out.machine()).expect("a type of numbers");
    any_result(out, name, &ty)
}

/// Stores the result of a conversion; `None` if the destination has the wrong size or kind.
fn store_scanned(
    out: &mut impl Caller,
    name: &str,
    stored: Stored,
    is_input: bool,
    to: Target,
    ty: &Type,
) -> Option<()> {
    let suffix = match stored {
        Stored::Number(suffix) => suffix,
        Stored::Character { .. } | Stored::Text { .. } => "char",
    };
    let machine = out.machine();
    let expected = nondet_type(suffix, machine)?;
    let same_size = expected.storage(machine)?.bits == ty.storage(machine)?.bits;
    if !same_size || expected.format() != ty.format() || *ty == Type::Bool {
        return None;
    }
    if let Stored::Text { most, .. } = stored {
        let Target::Memory { arg, address } = to else { return None };
        let (size, room) =
            (machine.size_type(), Source::Argument(arg).room_for_writes(out, address));
        let most = out.constant(most.map_or(size.max(), i128::from), Type::Int(size));
        let text = Val::Int(address, Type::Pointer(int(8, true).into()));
        let model = if is_input { "__scan_word" } else { "__scan_text" };
        let bytes = out.call_model(model, vec![text, most])?;
        if let Some(room) = room {
            let bytes = out.promoted(bytes);
            check_room(out, room, bytes, Fault::OutOfBoundsWrite);
        }
        return Some(());
    }
    let value = scanned(out, name, suffix, is_input);
    if stored == (Stored::Character { blank: false }) {
        let character = out.words(value.clone())[0];
        let no_control = out.exprs().outside(character, b'\t'.into(), b'\r'.into());
        let no_space = out.exprs().outside(character, b' '.into(), b' '.into());
        let visible = out.exprs().and(no_control, no_space);
        only_if(out, visible);
    }
    match to {
        Target::Variable(variable) => out.assign(variable, value),
        Target::Memory { arg, address } => {
            check_element(out, arg, address, ty, Fault::OutOfBoundsWrite);
            out.write(address, ty, value);
        }
    }
    Some(())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(text: &str) -> Vec<(Stored, Unconstrained)> {
        format(text).unwrap_or_else(|| panic!("{text}")).conversions
    }

    #[test]
    fn conversions_store_what_the_standard_says() {
        let number = |suffix| (Stored::Number(suffix), Unconstrained::Always);
        assert_eq!(
            read("%d,%hu %lld%%%lf"),
            [number("int"), number("ushort"), number("longlong"), number("double")]
        );
        assert_eq!(read("%*d %3d"), [(Stored::Number("int"), Unconstrained::Never)]);
        assert_eq!(read("%c"), [(Stored::Character { blank: true }, Unconstrained::Alone)]);
        assert_eq!(
            read("%d %c"),
            [number("int"), (Stored::Character { blank: false }, Unconstrained::Always)]
        );
        assert_eq!(
            read("%9s"),
            [(Stored::Text { most: Some(9), word: true }, Unconstrained::Always)]
        );
        assert_eq!(
            read("%[^]%d]x%d"),
            [(Stored::Text { most: None, word: false }, Unconstrained::Never), number("int")]
        );
        assert_eq!(read("%zu%hhx%f"), [number("size_t"), number("uchar"), number("float")]);
        for text in ["%n", "%p", "%Lf", "%2$d", "%ms", "%5c", "%", "%[a", "%l", "%0s"] {
            assert_eq!(format(text), None, "{text}");
        }
    }

    #[test]
    fn literals_that_belong_to_numbers() {
        for (text, unclear) in [
            ("%d,%d", false),
            ("%d.%d", false),
            ("%d-%d", false),
            ("%d 5%d", false),
            ("5%d", false),
            ("%c5", false),
            ("%d5%d", true),
            ("%*ix%d", true),
            ("%f.%d", true),
            ("%s,%d", true),
            ("%s%%", true),
            ("%s ,%d", false),
            ("%[a-z]%d", true),
        ] {
            assert_eq!(format(text).map(|found| found.unclear), Some(unclear), "{text:?}");
        }
    }

    #[test]
    fn what_can_be_read_next() {
        let of = |text: &str| format(text).map(|found| (found.may_mismatch, found.restricts));
        for (text, expected) in [
            ("%d", (true, true)),
            ("%c", (false, false)),
            (" %c", (false, false)),
            ("%c\n", (false, true)),
            ("x%c", (true, false)),
            ("%s", (false, true)),
            ("%c%d", (false, true)),
            ("%*d%c", (true, true)),
            ("", (false, false)),
        ] {
            assert_eq!(of(text), Some(expected), "{text:?}");
        }
    }
}
