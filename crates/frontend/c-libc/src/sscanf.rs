// SPDX-License-Identifier: Apache-2.0
//! `sscanf` with a literal format, as a sequence of the helpers in `models/numbers.c`.

use c_expand::Val;
use c_sema::types::{Type, int};
use c_syntax::ast::ExprRef;
use cfa::{BinOp, ExprId, Fault, HavocOrigin, MachineModel, NodeId, Op, VarId, plain_name};

use crate::caller::{clobber_errno, fail};
use crate::format::{Size, literal_format};
use crate::members::{Source, check_element, check_room};
use crate::{Call, Caller, check_preconditions};

const SKIP_BLANKS: &str = "__skip_blanks_char";
/// The description of an implementation choice on which versions of glibc differ: whether `sscanf`
/// converts an incomplete item.
pub(crate) const ACCEPTS_INCOMPLETE_ITEM: &str = "whether 'sscanf' converts an incomplete item";
/// The largest `sscanf` field width that is modelled for libraries other than glibc; avr-libc
/// counts the characters of a conversion in a byte.
const MAX_PORTABLE_WIDTH: i128 = 254;

/// A directive of a format (C17 7.21.6.2).
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Directive {
    /// Any amount of white space.
    Blanks,
    Literal(u8),
    Conversion(Conversion),
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
struct Conversion {
    kind: Kind,
    width: Option<u32>,
    /// Whether the conversion stores to an argument, that is, has no `*`.
    is_stored: bool,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Kind {
    /// An integer conversion. The base is 0 if a prefix determines it.
    Integer {
        size: Size,
        base: u8,
        signed: bool,
    },
    Float,
    Double,
    Characters,
    Word,
    /// `%[`, with a bit for each character that matches.
    Set([u64; 4]),
    /// `%n`.
    Position(Size),
}

impl Kind {
    /// The type that the argument of the conversion points to.
    fn target(self, machine: MachineModel) -> Type {
        match self {
            Kind::Integer { size, .. } | Kind::Position(size) => int(size.bits(machine), false),
            Kind::Float => Type::of_format(cfa::FloatTy::F32, machine),
            Kind::Double => Type::double(machine),
            Kind::Characters | Kind::Word | Kind::Set(_) => int(8, true),
        }
    }

    /// The helper that applies the conversion, and the arguments that follow those common to all
    /// helpers.
    fn helper(self, machine: MachineModel) -> Option<(String, Vec<u64>)> {
        Some(match self {
            Kind::Integer { size, base, signed } => {
                let name = format!("__match_integer_{}", size.bits(machine) / 8);
                (name, vec![base.into(), signed.into()])
            }
            Kind::Float => ("__match_float".into(), Vec::new()),
            Kind::Double => ("__match_double".into(), Vec::new()),
            Kind::Characters => ("__match_characters".into(), Vec::new()),
            Kind::Word => ("__match_word".into(), Vec::new()),
            Kind::Set(words) => ("__match_set".into(), words.to_vec()),
            Kind::Position(_) => return None,
        })
    }
}

/// Parses a format; `None` if it is invalid or not modelled. White space that a conversion skips
/// becomes a directive of its own.
fn directives(mut rest: &[u8]) -> Option<Vec<Directive>> {
    let mut found = Vec::new();
    while let Some(&first) = rest.split_off_first() {
        if first.is_ascii_whitespace() || first == 0x0b {
            found.push(Directive::Blanks);
        } else if first != b'%' {
            found.push(Directive::Literal(first));
        } else if let Some(after) = rest.strip_prefix(b"%") {
            found.extend([Directive::Blanks, Directive::Literal(b'%')]);
            rest = after;
        } else {
            let conversion = conversion(&mut rest)?;
            if !matches!(conversion.kind, Kind::Characters | Kind::Set(_) | Kind::Position(_)) {
                found.push(Directive::Blanks);
            }
            found.push(Directive::Conversion(conversion));
        }
    }
    found.dedup_by(|next, previous| *next == Directive::Blanks && next == previous);
    Some(found)
}

/// Parses what follows a `%`, and removes it from `rest`.
fn conversion(rest: &mut &[u8]) -> Option<Conversion> {
    let mut take = |known: &[u8]| {
        let length = rest.iter().position(|c| !known.contains(c)).unwrap_or(rest.len());
        rest.split_off(..length).unwrap_or_default()
    };
    let is_stored = take(b"*").is_empty();
    let width = match take(b"0123456789") {
        b"" => None,
        digits => Some(std::str::from_utf8(digits).ok()?.parse().ok().filter(|&width| width > 0)?),
    };
    let length = take(b"hljztq");
    let integer = |base, signed| Some(Kind::Integer { size: Size::of(length)?, base, signed });
    let kind = match (*rest.split_off_first()?, length) {
        (b'd', _) => integer(10, true)?,
        (b'i', _) => integer(0, true)?,
        (b'u', _) => integer(10, false)?,
        (b'o', _) => integer(8, false)?,
        (b'x' | b'X', _) => integer(16, false)?,
        (b'n', _) => Kind::Position(Size::of(length)?),
        (letter, b"") if b"aefgAEFG".contains(&letter) => Kind::Float,
        (letter, b"l") if b"aefgAEFG".contains(&letter) => Kind::Double,
        (b'c', b"") => Kind::Characters,
        (b's', b"") => Kind::Word,
        (b'[', b"") => Kind::Set(character_set(rest)?),
        _ => return None,
    };
    let width = width.or((kind == Kind::Characters).then_some(1));
    Some(Conversion { kind, width, is_stored })
}

/// Parses what follows `%[`, and removes it from `rest`. As in glibc, a `-` between two ascending
/// characters denotes a range.
fn character_set(rest: &mut &[u8]) -> Option<[u64; 4]> {
    let is_negated = rest.starts_with(b"^");
    let listed = &rest[usize::from(is_negated)..];
    let end = 1 + listed.get(1..)?.iter().position(|&c| c == b']')?;
    *rest = &listed[end + 1..];
    let mut words = [0u64; 4];
    for (at, &character) in listed[..end].iter().enumerate() {
        let is_range =
            character == b'-' && at > 0 && at + 1 < end && listed[at - 1] <= listed[at + 1];
        let members =
            if is_range { listed[at - 1]..=listed[at + 1] } else { character..=character };
        for member in members {
            words[usize::from(member / 64)] |= 1 << (member % 64);
        }
    }
    Some(if is_negated { words.map(|word| !word) } else { words })
}

/// The helpers that a call with this format needs.
pub(crate) fn helpers(format: &[u8], machine: MachineModel) -> Vec<String> {
    let helper = |directive| match directive {
        Directive::Blanks => Some(SKIP_BLANKS.to_owned()),
        Directive::Literal(_) => None,
        Directive::Conversion(conversion) => Some(conversion.kind.helper(machine)?.0),
    };
    directives(format).into_iter().flatten().filter_map(helper).collect()
}

/// The state of generating the code for one `sscanf` call, directive by directive.
struct Parser {
    text: ExprId,
    /// The address of the next unread character of the input string.
    at: ExprId,
    /// The number of conversions that have been stored.
    stored: i128,
    /// Whether a conversion has been completed, stored or not.
    has_converted: bool,
    result: VarId,
    /// The node at which all paths through the call join.
    end: NodeId,
}

/// Expands a call of `sscanf`; `None` for other functions and unmodelled formats.
pub(crate) fn parsing(out: &mut impl Caller, call: &Call<'_>) -> Option<Val> {
    if plain_name(call.name) != "sscanf" {
        return None;
    }
    let format = literal_format(call.ast, *call.args.get(1)?)?;
    let directives = directives(&format)?;
    // Other libraries differ in their other conversions and in how those fail.
    let is_portable = |it: &Directive| match it {
        Directive::Conversion(Conversion { kind, width, .. }) => {
            *kind == Kind::Word && i128::from(width.unwrap_or(0)) <= MAX_PORTABLE_WIDTH
        }
        // In newlib, `%%` skips no white space.
        Directive::Literal(character) => *character != b'%',
        Directive::Blanks => true,
    };
    if !out.machine().has_glibc() && !directives.iter().all(is_portable) {
        return None;
    }
    if !helpers(&format, out.machine()).iter().all(|helper| out.is_linked(helper)) {
        return None;
    }
    let values = out.values_except(&[1]);
    out.call_site(call.name);
    check_preconditions(out, call, &values);
    let text = out.scalar(values[0].clone(), &string_type());
    let text = out.saved_as(text, &string_type());
    // A conversion may overwrite a variable that a later argument has read.
    let mut arguments = Vec::new();
    for (&arg, value) in call.args.iter().zip(&values).skip(2) {
        arguments.push(match value {
            Val::Int(address, ty @ Type::Pointer(target)) => Some(Argument {
                arg,
                address: out.saved_as(*address, ty),
                target: (**target).clone(),
            }),
            _ => None,
        });
    }
    let is_stored = |it: &&Directive| matches!(it, Directive::Conversion(it) if it.is_stored);
    let count = directives.iter().filter(is_stored).count();
    if arguments.len() < count || arguments[..count].iter().any(Option::is_none) {
        // An unmodelled value may be a valid pointer.
        if !values.iter().any(|value| matches!(value, Val::Opaque(..))) {
            fail(out, Fault::Precondition);
        }
        return Some(
            out.unsupported("call of 'sscanf' without a pointer for each conversion".into()),
        );
    }
    let result = out.temporary(&Type::int(out.machine()));
    let mut parser =
        Parser { text, at: text, stored: 0, has_converted: false, result, end: out.fresh() };
    let mut arguments = arguments.into_iter().flatten();
    out.unsequenced_writes(|out| {
        for directive in directives {
            match directive {
                Directive::Blanks => parser.apply(out, SKIP_BLANKS, Vec::new()),
                Directive::Literal(character) => parser.literal(out, character),
                Directive::Conversion(conversion) => {
                    let argument = conversion.is_stored.then(|| arguments.next()).flatten();
                    parser.convert(out, conversion, argument);
                }
            }
        }
        parser.finish(out, parser.stored);
    });
    let ty = out.machine().int();
    Some(Val::Int(out.exprs().var(result, ty), Type::Int(ty)))
}

fn string_type() -> Type {
    Type::Pointer(int(8, true).into())
}

/// The destination of a conversion.
struct Argument {
    arg: ExprRef,
    address: ExprId,
    /// The type that the argument points to.
    target: Type,
}

impl Parser {
    /// Ends the call with a result.
    fn finish(&self, out: &mut impl Caller, result: i128) {
        let ty = out.machine().int();
        let value = out.exprs().constant(ty, result);
        out.emit(Op::Assign { var: self.result, value });
        out.flow_to(self.end);
    }

    /// Ends the call with a result unless `cond` holds.
    fn require(&self, out: &mut impl Caller, cond: ExprId, result: i128) {
        let (holds, fails) = (out.fresh(), out.fresh());
        out.branch(cond, holds, fails);
        out.resume(fails);
        self.finish(out, result);
        out.resume(holds);
    }

    /// The next character. At the end of the input the call ends, with `EOF` if it has stored nothing.
    fn next_character(&self, out: &mut impl Caller) -> ExprId {
        let character = out.read(self.at, &int(8, false));
        let character = out.words(character)[0];
        let (continues, ends) = (out.fresh(), out.fresh());
        out.branch(character, continues, ends);
        out.resume(ends);
        // glibc may reset `errno` there.
        clobber_errno(out);
        if self.stored == 0 && self.has_converted && !out.machine().has_glibc() {
            let what = "whether 'sscanf' counts a conversion with '*'".into();
            let is_eof = out.havoc(HavocOrigin::Unmodelled { what }, &Type::Bool);
            let is_eof = out.scalar(is_eof, &Type::Bool);
            self.require(out, is_eof, 0);
        }
        self.finish(out, if self.stored == 0 { -1 } else { self.stored });
        out.resume(continues);
        character
    }

    fn literal(&mut self, out: &mut impl Caller, wanted: u8) {
        let character = self.next_character(out);
        let matches = out.exprs().equals(character, wanted.into());
        self.require(out, matches, self.stored);
        let next = out.exprs().displace(self.at, 1);
        self.at = out.saved_as(next, &string_type());
    }

    /// Calls the parsing `helper`, and continues at the character where the helper stops.
    fn apply(&mut self, out: &mut impl Caller, helper: &str, mut values: Vec<Val>) {
        values.insert(0, Val::Int(self.at, string_type()));
        if let Some(end) = out.call_model(helper, values) {
            self.at = out.scalar(end, &string_type());
        }
    }

    /// The number of input characters that have been consumed since the address `start`.
    fn distance(&self, out: &mut impl Caller, start: ExprId) -> ExprId {
        let [end, start] = [self.at, start].map(|at| Val::Int(at, string_type()));
        let distance = out.arithmetic(c_syntax::ast::Binary::Sub, end, start);
        out.scalar(distance, &Type::Int(out.machine().size_type()))
    }

    fn convert(&mut self, out: &mut impl Caller, conversion: Conversion, to: Option<Argument>) {
        let Conversion { kind, width, is_stored } = conversion;
        let (machine, size_type) = (out.machine(), out.machine().size_type());
        let target = kind.target(machine);
        // A character type may access any object.
        let bits = |ty: &Type| ty.storage(machine).map(|storage| storage.bits);
        let fits = |given: &Type| {
            bits(&target) == Some(8)
                || *given == Type::Void
                || bits(given) == bits(&target) && given.format() == target.format()
        };
        if to.as_ref().is_some_and(|to| !fits(&to.target)) {
            fail(out, Fault::Precondition);
            out.unsupported(
                "call of 'sscanf' with an argument that does not fit its format".into(),
            );
        }
        let Some((helper, more)) = kind.helper(machine) else {
            if let Some(to) = to {
                let position = Val::Int(self.distance(out, self.text), Type::Int(size_type));
                out.write(to.address, &target, position);
            }
            return;
        };
        self.next_character(out);
        let address = to.as_ref().map_or_else(|| out.size(0), |to| to.address);
        let width = width.map_or(size_type.max(), |width| size_type.max().min(width.into()));
        let mut values = vec![
            out.constant(width, Type::Int(size_type)),
            out.constant(is_stored.into(), Type::Bool),
            Val::Int(address, Type::Pointer(target.clone().into())),
        ];
        values.extend(more.into_iter().map(|value| out.constant(value.into(), int(64, false))));
        let start = self.at;
        self.apply(out, &helper, values);
        self.require(out, self.at, self.stored);
        let stored_before = self.stored;
        self.stored += i128::from(is_stored);
        self.has_converted = true;
        if !machine.has_glibc() {
            let (length, long, short) = (self.distance(out, start), out.fresh(), out.fresh());
            let is_long = out.exprs().outside(length, 0, MAX_PORTABLE_WIDTH);
            out.branch(is_long, long, short);
            out.resume(long);
            out.unsupported("a word of 255 or more characters in 'sscanf'".into());
            out.flow_to(short);
            out.resume(short);
        }
        if !matches!(kind, Kind::Characters | Kind::Word | Kind::Set(_)) {
            if let Some(to) = to {
                check_element(out, to.arg, to.address, &target, Fault::OutOfBoundsWrite);
            }
        } else if let Some(room) =
            to.and_then(|to| Source::Argument(to.arg).room_for_writes(out, to.address))
        {
            let length = self.distance(out, start);
            let terminator = out.size((kind != Kind::Characters).into());
            let bytes = out.exprs().binary(BinOp::Add, length, terminator);
            check_room(out, room, bytes, Fault::OutOfBoundsWrite);
        }
        if kind == Kind::Characters && width > 1 {
            // glibc 2.41 accepts too few characters. For 2.43, the input has ended before the item.
            let length = self.distance(out, start);
            let is_short = out.exprs().outside(length, width, width);
            out.when(is_short, |out| {
                clobber_errno(out);
                let accepts = out.unmodelled(ACCEPTS_INCOMPLETE_ITEM, &Type::Bool);
                let accepts = out.condition(accepts);
                self.require(out, accepts, if stored_before == 0 { -1 } else { stored_before });
            });
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn members(mut set: &[u8]) -> String {
        let words = character_set(&mut set).unwrap();
        let has = |c: &u8| words[usize::from(c / 64)] >> (c % 64) & 1 == 1;
        (0..128).filter(has).map(char::from).collect()
    }

    #[test]
    fn sets_have_ranges_and_a_leading_bracket() {
        assert_eq!(members(b"a-c_]"), "_abc");
        assert_eq!(members(b"]a-]"), "-]a");
        assert_eq!(members(b"c-a]"), "-ac");
        assert_eq!(members(b"^,]").len(), 127);
    }

    #[test]
    fn other_formats_are_not_modelled() {
        for format in ["%", "%[a", "%[]", "%0s", "%ms", "%Lf", "%ls", "%p", "%1$d"] {
            assert_eq!(directives(format.as_bytes()), None, "{format}");
        }
    }
}
