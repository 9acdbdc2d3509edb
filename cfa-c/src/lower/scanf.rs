// SPDX-License-Identifier: Apache-2.0
//! The `scanf` family (C11 7.21.6.2) with a literal format.
//!
//! Numbers and words read from a stream are unconstrained inputs, because white space can separate
//! them from earlier input. This also holds after a matching failure: `--5` fails but leaves `-5`.
//! Characters are inputs only if the program reads no numbers or words, which constrain the next
//! character. The results of `sscanf` are unmodelled.

use cfa::ids::{ExprId, NodeId, VarId};
use cfa::ir::{CmpOp, IntTy, Op};

use crate::ast::{Ast, Expr, ExprRef, Range, Unary};
use crate::library;
use crate::types::{Type, int};

use super::call::{Call, nondet_type};
use super::format::{Size, literal_format};
use super::lvalue::{Lvalue, Place};
use super::{Lower, Val};

/// The modelled functions, with the index of their format argument.
pub(super) const SCANNING: [(&str, usize); 3] = [("scanf", 0), ("fscanf", 1), ("sscanf", 1)];

/// Functions of the library that read characters from a stream.
const READING: [&str; 7] = ["getchar", "getc", "fgetc", "fgets", "getdelim", "read", "fread"];

/// The value that a conversion stores.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Stored {
    /// A value of the type with this suffix of `__VERIFIER_nondet_`.
    Number(&'static str),
    /// A character, which may be required not to be white space.
    Character { blank: bool },
    /// A string with an optional maximum length; a word contains no white space.
    Text { most: Option<u32>, word: bool },
}

/// The condition under which a conversion can yield every value of its type.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Unconstrained {
    Always,
    /// If the program reads nothing that restricts the next character.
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
    /// Whether the format constrains the next character of the stream.
    restricts: bool,
    /// Whether a conversion may consume a literal character of the format, as in `%d5`, so that it
    /// is unknown which conversions can succeed.
    unclear: bool,
    /// Whether it only skips white space, which cannot fail.
    only_white_space: bool,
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
    /// Whether the input is a string rather than a stream.
    from_text: bool,
    /// The index of the first argument after the format.
    first: usize,
    /// `None` if the format is not a literal or not fully modelled.
    format: Option<Format>,
}

impl Scan {
    /// Recognises a `scanf` call.
    fn of(ast: &Ast<'_>, name: &str, args: &[ExprRef]) -> Option<Scan> {
        let (known, at) =
            SCANNING.into_iter().find(|(known, _)| *known == cfa::plain_name(name))?;
        let text =
            args.get(at).and_then(|arg| literal_format(ast, *arg)).filter(|text| text.is_ascii());
        let format = text.and_then(|text| format(std::str::from_utf8(&text).ok()?));
        Some(Scan { from_text: known == "sscanf", first: at + 1, format })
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

/// The `&variable` arguments that receive numbers or characters, by index. They are assigned
/// directly and need not be in memory.
fn variables_read(ast: &Ast<'_>, scan: &Scan, args: &[ExprRef]) -> Vec<(usize, ExprRef)> {
    let targets = scan.targets().filter(|(_, (stored, _))| !matches!(stored, Stored::Text { .. }));
    targets.filter_map(|(at, _)| Some((at, variable_in(ast, *args.get(at)?)?))).collect()
}

/// The `&variable` arguments of a call to a bodyless function that do not count as taking an
/// address.
pub(super) fn places_read<'a>(ast: &'a Ast<'a>, name: &str, args: &'a [ExprRef]) -> Vec<ExprRef> {
    let Some(scan) = Scan::of(ast, name, args) else { return Vec::new() };
    variables_read(ast, &scan, args).into_iter().map(|(at, _)| args[at]).collect()
}

/// Whether any format in the program constrains the next character of a stream.
pub(super) fn restricts_characters(asts: &[Ast<'_>]) -> bool {
    asts.iter().any(|ast| {
        let reads_stream = |name: &str| matches!(cfa::plain_name(name), "scanf" | "fscanf");
        let mentions = ast
            .exprs
            .iter()
            .filter(|(expr, _)| matches!(expr, Expr::Ident(name) if reads_stream(name)));
        let scans = ast.calls_by_name().filter_map(|(name, args)| Scan::of(ast, name, args));
        let free = scans.filter(|scan| {
            !scan.from_text && scan.format.as_ref().is_some_and(|format| !format.restricts)
        });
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

/// The value that a conversion stores; `blank` indicates that leading white space is skipped.
fn stored(kind: char, length: &str, width: Option<u32>, blank: bool) -> Option<Stored> {
    let number = |suffixes: [&'static str; 5]| {
        Some(Stored::Number(suffixes[Size::of(length.as_bytes())? as usize]))
    };
    match (kind, length) {
        ('d' | 'i', _) => number(["char", "short", "int", "long", "longlong"]),
        ('u' | 'o' | 'x' | 'X', _) => number(["uchar", "ushort", "uint", "ulong", "ulonglong"]),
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

impl<'a> Lower<'a> {
    /// Lowers a `scanf` call; `None` for other functions and unmodelled formats.
    pub(super) fn scanning(&mut self, call: &Call<'_, 'a>) -> Option<Val> {
        let Call { name, args, range, .. } = *call;
        let scan = Scan::of(self.ast(), name, args)?;
        let format = scan.format.as_ref()?;
        let variables = if call.evaluated.is_none() {
            variables_read(self.ast(), &scan, args)
        } else {
            Vec::new()
        };
        let is_evaluated =
            |at: usize| at + 1 != scan.first && variables.iter().all(|(other, _)| *other != at);
        let values = self.values_except(call, |at| !is_evaluated(at));
        self.call_site(name, range);
        self.check_preconditions(call, &values);
        let begin = self.graph.edges.len();
        let is_invalid = |at: usize| match values.get(at) {
            Some(value @ Val::Int(..)) => value.pointee().is_none(),
            other => other.is_none(),
        };
        if (scan.first..scan.first + format.conversions.len()).any(is_invalid) {
            let always = self.exprs.truth_const(true);
            self.guard(cfa::Fault::Precondition, always, cfa::Operands::None, range);
        }
        if args.len() < scan.first + format.conversions.len() {
            return Some(
                self.unsupported_value(format!("call of '{name}' with too few arguments"), range),
            );
        }
        let is_followed = !scan.from_text && !format.unclear;
        let count = self.temporary(IntTy::INT);
        let after = self.fresh();
        for (number, (at, (stored, any))) in (0..).zip(scan.targets()) {
            let (succeeds, fails) = self.success(name, is_followed, range);
            self.cur = fails;
            if number == 0 {
                self.nothing_read(count, format.may_mismatch.then_some((name, is_followed)), range);
            } else {
                self.counted(count, number, range);
            }
            self.edge(self.cur, after, Op::Skip, range);
            self.cur = succeeds;
            let is_input = is_followed
                && match any {
                    Unconstrained::Always => true,
                    Unconstrained::Alone => !self.libc.characters_restricted,
                    Unconstrained::Never => false,
                };
            let target = match variables.iter().find(|(other, _)| *other == at) {
                Some((_, variable)) => Some(self.lvalue(*variable)),
                None => match &values[at] {
                    Val::Int(addr, Type::Pointer(of)) => {
                        Some(Lvalue::new(Place::Memory(*addr), (**of).clone()))
                    }
                    _ => None,
                },
            };
            if target
                .and_then(|target| self.store_scanned(name, stored, is_input, &target, range))
                .is_none()
            {
                self.unsupported(
                    format!("call of '{name}' with an argument that does not fit its format"),
                    range,
                );
            }
        }
        match format.conversions.len() {
            0 if format.only_white_space => self.counted(count, 0, range),
            0 => self.nothing_read(count, Some((name, is_followed)), range),
            all => self.counted(count, all as i128, range),
        }
        self.flow_to(after, range);
        self.scans.push(begin..self.graph.edges.len());
        self.clobber_errno(range);
        Some(Val::Int(self.exprs.var(count, IntTy::INT), Type::INT))
    }

    /// Branches on an input or unmodelled value; returns the success and failure nodes.
    fn success(&mut self, name: &str, is_input: bool, range: Range) -> (NodeId, NodeId) {
        let value = self.scanned(name, if is_input { "bool" } else { "char" }, is_input, range);
        let condition = self.condition(value, range);
        let (yes, no) = (self.fresh(), self.fresh());
        self.assume(condition, yes, no, range);
        (yes, no)
    }

    /// Sets the number of successful conversions.
    fn counted(&mut self, count: VarId, number: i128, range: Range) {
        let value = self.exprs.constant(IntTy::INT, number);
        self.emit(Op::Assign { var: count, value }, range);
    }

    /// Sets the result when no conversion succeeded: `EOF`, or 0 if `mismatch` permits a matching
    /// failure.
    fn nothing_read(&mut self, count: VarId, mismatch: Option<(&str, bool)>, range: Range) {
        let after = self.fresh();
        if let Some((name, is_input)) = mismatch {
            let (yes, no) = self.success(name, is_input, range);
            self.cur = yes;
            self.counted(count, 0, range);
            self.edge(self.cur, after, Op::Skip, range);
            self.cur = no;
        }
        self.counted(count, -1, range);
        self.flow_to(after, range);
    }

    /// A scanned value, either an input or unmodelled.
    fn scanned(&mut self, name: &str, suffix: &str, is_input: bool, range: Range) -> Val {
        if is_input {
            return self.nondet(&format!("__VERIFIER_nondet_{suffix}"), suffix, None, range);
        }
        let ty = nondet_type(suffix, self.machine).expect("a type of numbers");
        self.unmodelled(name, &ty, range)
    }

    /// Stores the result of a conversion; `None` if the destination has the wrong size or kind.
    fn store_scanned(
        &mut self,
        name: &str,
        stored: Stored,
        is_input: bool,
        to: &Lvalue,
        range: Range,
    ) -> Option<()> {
        let suffix = match stored {
            Stored::Number(suffix) => suffix,
            Stored::Character { .. } | Stored::Text { .. } => "char",
        };
        let (ty, size) = (nondet_type(suffix, self.machine)?, to.ty.storage(self.machine)?.bits);
        let same_size = ty.storage(self.machine)?.bits == size;
        if !same_size || ty.format() != to.ty.format() || to.ty == Type::Bool || to.bits.is_some() {
            return None;
        }
        if let Stored::Text { most, .. } = stored {
            let Place::Memory(addr) = to.place else { return None };
            let size = self.machine.size_type();
            let most = self.constant(most.map_or(size.max(), i128::from), Type::Int(size));
            let func =
                self.library_function(if is_input { "__scan_word" } else { "__scan_text" })?;
            let text = Val::Int(addr, Type::Pointer(int(8, true).into()));
            self.call_values(func, vec![text, most], range);
            return Some(());
        }
        let value = self.scanned(name, suffix, is_input, range);
        if stored == (Stored::Character { blank: false }) {
            let (character, _) = self.integer(value.clone(), range);
            let visible = self.is_visible(character);
            self.only_if(visible, range);
        }
        let value = self.convert_int(value, &to.ty, range);
        self.write(to, value, range);
        Some(())
    }

    /// Whether a character is not white space.
    fn is_visible(&mut self, character: ExprId) -> ExprId {
        let ty = self.exprs.ty(character);
        let [space, first, last] =
            [' ', '\t', '\r'].map(|c| self.exprs.constant(ty, i128::from(u32::from(c))));
        let (before, after) = (
            self.exprs.cmp(CmpOp::Lt, character, first),
            self.exprs.cmp(CmpOp::Lt, last, character),
        );
        let (outside, other) =
            (self.exprs.or(before, after), self.exprs.cmp(CmpOp::Ne, character, space));
        self.exprs.and(outside, other)
    }

    /// Whether a library model reads characters that a `scanf` format may have constrained.
    pub(super) fn reads_restricted(&self) -> bool {
        self.file >= self.library
            && self.libc.characters_restricted
            && READING.contains(&library::called_name(&self.cx.name))
    }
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
        assert_eq!(read("%zu%hhx%f"), [number("ulong"), number("uchar"), number("float")]);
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
