// SPDX-License-Identifier: Apache-2.0
//! The arguments that a `printf` format requires (C17 7.21.6.1), and the stores of `%n`.
//!
//! A format is treated by cases on the literals that it may be (`format_cases`), and its arguments are
//! those of the call or of a `va_list`. Any other format with a conversion is an unchecked call, which
//! may store a count through each pointer among the arguments.

use crate::format_flow::Literal;
use c_expand::Val;
use c_expand::variadic::{self, Mismatch};
use c_sema::types::{Type, int};
use c_spec::Fact;
use c_syntax::ast::{Expr, ExprRef};
use c_syntax::strings;
use cfa::{BinOp, Check, ExprId, Fault, IntTy, MachineModel, Op, Operands, Query, plain_name};

use crate::caller::fail;
use crate::format::{Count, MODIFIERS, Size, Specification, contains_percent_n};
use crate::format::{is_universal_length, may_be_written};
use crate::format_cases::{Format, Translations, by_cases};
use crate::members::{self, Characters, check_room};
use crate::preconditions::{check_string, scan_string, word_argument};
use crate::{Call, Caller};

const OPAQUE_TARGET: &str = "a format that may have '%n', with an argument that is not modelled";

/// How a format uses an argument.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Argument {
    /// An integer with this width in bits after promotion.
    Integer(u32),
    /// The pointer of `%p`. The program may compute its address from the output.
    Pointer,
    Float {
        long: bool,
    },
    String {
        wide: bool,
        precision: Count,
    },
    /// The target of `%n`, an integer with this width in bits.
    Count(u32),
}

impl Argument {
    /// A type as which the argument can be read from a `va_list`.
    pub(crate) fn ty(self, machine: MachineModel) -> Type {
        match self {
            Self::Integer(bits) => int(bits, true),
            Self::Pointer => Type::Pointer(Type::Void.into()),
            Self::Float { long: true } if machine.long_double.size > 8 => {
                Type::long_double(machine)
            }
            Self::Float { .. } => Type::double(machine),
            Self::String { wide: true, .. } => Type::Pointer(Type::Int(machine.wchar).into()),
            Self::String { wide: false, .. } => Type::Pointer(int(8, true).into()),
            Self::Count(bits) => Type::Pointer(int(bits, true).into()),
        }
    }

    fn is_dereferenced(self) -> bool {
        matches!(self, Self::String { .. } | Self::Count(_))
    }
}

/// The arguments that a literal `printf` format requires, as far as the format is understood.
#[derive(PartialEq, Eq)]
enum Demands {
    Known(Vec<Argument>),
    /// The format has positional arguments or a conversion that is not understood.
    Unknown {
        has_percent_n: bool,
    },
}

/// Whether the C libraries for small systems may not support a conversion, such as `%lld`, so that
/// the next conversion consumes its argument.
fn is_optional(specification: Specification<'_>) -> bool {
    !is_universal_length(specification.length)
        || b"aAbBFCS".contains(&specification.conversion)
        || specification.flags.contains(&b'\'')
}

/// Whether it is harmless that conversions take the arguments of earlier ones: all are numbers of
/// one class and width.
fn are_interchangeable(arguments: &[Argument]) -> bool {
    arguments.windows(2).all(|pair| pair[0] == pair[1] && !pair[0].is_dereferenced())
}

/// The arguments that a `printf` format consumes. Returns `None` if the format has positional
/// arguments or an unknown conversion, or if a library that lacks a conversion would read an
/// argument as a string or as another type.
pub(crate) fn arguments(mut format: &[u8], machine: MachineModel) -> Option<Vec<Argument>> {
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
            b'n' => Argument::Count(Size::of(length)?.bits(machine)),
            b'p' => Argument::Pointer,
            b'd' | b'i' | b'o' | b'u' | b'x' | b'X' | b'b' | b'B' => {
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

/// Checks the format `values[at]` of a call and the arguments that it consumes, and stores the counts
/// of `%n`. The stores happen even if nothing is checked. A [`Val::Void`] stands for a string literal.
pub(crate) fn check_format(out: &mut impl Caller, call: &Call<'_>, values: &[Val], at: usize) {
    let name = plain_name(call.name);
    let Some(&format) = call.args.get(at) else { return unchecked(out) };
    let source = match values[at + 1..] {
        [Val::Int(list, Type::VaList)] => Source::List(list),
        _ => Source::Call,
    };
    let checks_memory = out.checks_reads();
    let printing = Printing { call, values, at, source, checks_memory };
    let format =
        Format { pointer: word_argument(out, values, at), possible: out.possible_formats(format) };
    let machine = out.machine();
    let acts = |literal| has_side_effect(&printing.text(literal), machine);
    let has_effect = printing.may_store(out) || format.possible.literals.iter().any(acts);
    if !out.is_in_function() || !(checks_memory || has_effect) {
        return;
    }
    match format.pointer {
        Some(pointer) if !format.possible.is_complete => {
            let may_be_null = Fact::AcceptsNullFormat.holds_for(name);
            let is_read = if may_be_null { pointer } else { out.exprs().truth_const(true) };
            out.when(is_read, |out| {
                let bytes = out.size(1);
                out.check(Check::Access { pointer, bytes, write: false });
                let is_wide =
                    matches!(values[at].pointee(), Some(Type::Int(IntTy { bits: 9.., .. })));
                let bits = character_bits(&values[at], is_wide);
                if let Some(member) =
                    Characters::new(out, members::Source::Argument(call.args[at]), pointer, bits)
                {
                    let length = check_string(out, pointer, bits, None);
                    member.check_end(out, length, None);
                }
                printing.by_cases(out, &format);
            });
        }
        _ => printing.by_cases(out, &format),
    }
}

/// Whether a `printf` format contains `%n`, which stores a count, or `%p`, which exposes an
/// address.
fn has_side_effect(format: &[u8], machine: MachineModel) -> bool {
    contains_percent_n(format)
        || arguments(format, machine).is_some_and(|all| all.contains(&Argument::Pointer))
}

/// If memory accesses are checked, emits a failing `UncheckedCall` guard for a call whose arguments
/// cannot be checked.
fn unchecked(out: &mut impl Caller) {
    if out.is_selected(Fault::OutOfBoundsRead) {
        fail(out, Fault::UncheckedCall);
    }
}

/// Where the arguments of a format are.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Source {
    Call,
    /// In the `va_list` with this value.
    List(ExprId),
}

/// A call of a function that prints a format.
struct Printing<'p> {
    call: &'p Call<'p>,
    values: &'p [Val],
    /// The index of the format among the call's arguments.
    at: usize,
    source: Source,
    checks_memory: bool,
}

impl Printing<'_> {
    fn is_wide(&self) -> bool {
        self.call.name.ends_with("wprintf")
    }

    fn by_cases(&self, out: &mut impl Caller, format: &Format) {
        let machine = out.machine();
        let classify = |literal: &Literal| Some(self.demands(literal, machine));
        by_cases(out, format, Translations::SameCase, classify, |out, demands| match demands {
            Some(Demands::Known(arguments)) => self.known_format(out, &arguments),
            Some(Demands::Unknown { has_percent_n }) => {
                unchecked(out);
                if has_percent_n {
                    self.store_any_counts(out);
                }
            }
            None => self.unknown_format(out, format.pointer),
        });
    }

    /// The text of a format literal up to its terminator, with `?` for each character that does not
    /// fit in a byte.
    fn text(&self, literal: &Literal) -> Vec<u8> {
        // Wide characters may be spelled as bytes, whose upper halves are zeros.
        let skips_zeros = self.is_wide() && literal.character.bits == 8;
        let units = literal.units.iter().filter(|&&unit| unit != 0 || !skips_zeros);
        let units = units.take_while(|&&unit| unit != 0);
        units.map(|&unit| u8::try_from(unit).unwrap_or(b'?')).collect()
    }

    fn demands(&self, literal: &Literal, machine: MachineModel) -> Demands {
        let text = self.text(literal);
        let has_percent_n = contains_percent_n(&text);
        if !self.checks_memory && !has_side_effect(&text, machine) {
            return Demands::Known(Vec::new());
        }
        arguments(&text, machine).map_or(Demands::Unknown { has_percent_n }, Demands::Known)
    }

    fn known_format(&self, out: &mut impl Caller, arguments: &[Argument]) {
        match self.source {
            Source::Call => {
                let (values, args) = (&self.values[self.at + 1..], &self.call.args[self.at + 1..]);
                if self.use_arguments(out, arguments, values, args).is_none() {
                    unchecked(out);
                }
            }
            Source::List(_) if arguments.is_empty() => {}
            Source::List(list) => self.use_list(out, arguments, list),
        }
    }

    /// Emits run-time tests that the `va_list` holds arguments of the types that the format
    /// requires, and then their checks and effects, such as reading `%s` strings and storing `%n`
    /// counts.
    fn use_list(&self, out: &mut impl Caller, arguments: &[Argument], list: ExprId) {
        let (mismatch, after) =
            (Mismatch { wrong: out.fresh(), unknown: out.fresh() }, out.fresh());
        let machine = out.machine();
        let types = Vec::from_iter(arguments.iter().map(|argument| argument.ty(machine)));
        variadic::expect_arguments(out, list, &types, mismatch);
        let mut values = Vec::new();
        for (position, (argument, ty)) in arguments.iter().zip(&types).enumerate() {
            let is_precision = matches!(
                arguments.get(position + 1),
                Some(Argument::String { precision: Count::Argument, .. })
            );
            let is_used = argument.is_dereferenced() || *argument == Argument::Pointer;
            values.push(if is_used || is_precision {
                variadic::argument_at(out, list, position, ty)
            } else {
                Val::opaque(ty.clone())
            });
        }
        self.use_arguments(out, arguments, &values, &[]);
        out.flow_to(after);
        out.resume(mismatch.wrong);
        if out.is_selected(Fault::Precondition) {
            fail(out, Fault::Precondition);
            out.flow_to(after);
        } else {
            out.flow_to(mismatch.unknown);
        }
        out.resume(mismatch.unknown);
        unchecked(out);
        if arguments.iter().any(|argument| matches!(argument, Argument::Count(_))) {
            self.store_any_counts(out);
        }
        out.flow_to(after);
    }

    /// Checks `values` against the `arguments` that a format requires, and emits the stores of
    /// `%n`. `args` are the source expressions of the values, unless those come from a `va_list`.
    /// Returns `None` if some value cannot be checked.
    fn use_arguments(
        &self,
        out: &mut impl Caller,
        arguments: &[Argument],
        values: &[Val],
        args: &[ExprRef],
    ) -> Option<()> {
        let (word, mut is_checked) = (out.machine().size_type(), Some(()));
        for (at, &argument) in arguments.iter().enumerate() {
            let result = match (argument, values.get(at)) {
                (
                    Argument::Count(bits),
                    Some(&Val::Int(pointer, Type::Pointer(_) | Type::Int(_))),
                ) if out.exprs().ty(pointer).bits == word.bits => {
                    let pointer = out.exprs().cast(pointer, word);
                    if let Some(room) =
                        self.source_of(args, at).and_then(|it| it.room(out, pointer))
                    {
                        let bytes = out.size((bits / 8).into());
                        check_room(out, room, bytes, Fault::OutOfBoundsWrite);
                    }
                    let count = out.unmodelled("the count that '%n' stores", &int(bits, true));
                    out.unsequenced_writes(|out| out.write(pointer, &int(bits, true), count));
                    Some(())
                }
                (Argument::Count(_), Some(Val::Opaque(..))) => {
                    out.refuse(OPAQUE_TARGET);
                    Some(())
                }
                (Argument::Pointer, Some(&Val::Int(pointer, Type::Pointer(_)))) => {
                    out.query(Query::Object, pointer);
                    Some(())
                }
                _ if !self.checks_memory => Some(()),
                (_, None)
                | (Argument::Count(_), _)
                | (Argument::String { .. }, Some(Val::Int(_, Type::Float(..)))) => {
                    fail(out, Fault::Precondition);
                    out.is_selected(Fault::Precondition).then_some(())
                }
                (
                    Argument::Integer(_) | Argument::Pointer | Argument::Float { .. },
                    Some(value),
                ) => {
                    if !has_class(out, value, argument) {
                        fail(out, Fault::Precondition);
                    }
                    Some(())
                }
                (Argument::String { wide: false, .. }, Some(Val::Void)) => Some(()),
                (Argument::String { .. }, Some(Val::Void)) => {
                    let is_wide = matches!(self.call.ast.expr(args[at]), Expr::Str(literal)
                        if strings::string(literal, out.machine().wchar)
                            .is_some_and(|(_, ty)| ty.bits > 8));
                    is_wide.then_some(())
                }
                (Argument::String { wide, precision }, Some(_)) => {
                    self.check_text(out, (values, args), at, wide, precision)
                }
            };
            is_checked = is_checked.and(result);
        }
        is_checked
    }

    /// Where the value at position `at` after the format comes from. `args` are the expressions of those values.
    fn source_of(&self, args: &[ExprRef], at: usize) -> Option<members::Source> {
        match self.source {
            Source::Call => args.get(at).copied().map(members::Source::Argument),
            Source::List(_) => self.call.args.last().copied().map(members::Source::LoadedThrough),
        }
    }

    /// Checks that `values[at]`, the argument of a `%s`, is readable up to its terminator or
    /// `precision`, and does not overlap a destination buffer. A precision `*` is `values[at - 1]`.
    /// Returns `None` if the argument cannot be checked.
    fn check_text(
        &self,
        out: &mut impl Caller,
        (values, args): (&[Val], &[ExprRef]),
        at: usize,
        wide: bool,
        precision: Count,
    ) -> Option<()> {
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
        let bits = character_bits(&values[at], wide);
        let length = check_string(out, text, bits, limit);
        if let Some(source) = self.source_of(args, at)
            && let Some(member) = Characters::new(out, source, text, bits)
        {
            member.check_end(out, length, limit);
        }
        // At least the first byte of the destination is written.
        let one = out.exprs().constant(word, 1);
        let size = match plain_name(self.call.name) {
            "sprintf" | "vsprintf" => one,
            "snprintf" | "vsnprintf" => word_argument(out, self.values, 1)?,
            _ => return Some(()),
        };
        let to = word_argument(out, self.values, 0)?;
        let read =
            if limit.is_some() { length } else { out.exprs().binary(BinOp::Add, length, one) };
        out.when(size, |out| {
            out.check(Check::Disjoint { pointers: [to, text], bytes: [one, read] })
        });
        Some(())
    }

    /// Handles a format that is none of the expected literals: scans the string for conversions at
    /// run time, and over-approximates the stores if it contains `%n`.
    fn unknown_format(&self, out: &mut impl Caller, format: Option<ExprId>) {
        let may_store = self.may_store(out);
        let Some(format) = format else {
            unchecked(out);
            return self.store_any_counts(out);
        };
        let [is_in_conversion, has_percent_n] = [(); 2].map(|()| out.integer_temporary(IntTy::INT));
        set_flag(out, is_in_conversion, false);
        set_flag(out, has_percent_n, false);
        let bits = character_bits(&self.values[self.at], self.is_wide());
        scan_string(out, format, bits, None, |out, character| {
            let is_percent = out.exprs().equals(character, b'%'.into());
            if self.checks_memory {
                out.guard(Fault::UncheckedCall, is_percent, Operands::None);
            }
            if !may_store {
                return;
            }
            let [inside, outside, ends, next] = [(); 4].map(|()| out.fresh());
            let state = out.exprs().var(is_in_conversion, IntTy::INT);
            out.branch(state, inside, outside);
            out.resume(outside);
            out.when(is_percent, |out| set_flag(out, is_in_conversion, true));
            out.flow_to(next);
            out.resume(inside);
            let is_modifier = is_one_of(out, character, MODIFIERS);
            out.branch(is_modifier, next, ends);
            out.resume(ends);
            set_flag(out, is_in_conversion, false);
            let is_count = out.exprs().equals(character, b'n'.into());
            out.when(is_count, |out| set_flag(out, has_percent_n, true));
            out.flow_to(next);
        });
        if may_store {
            let has_percent_n = out.exprs().var(has_percent_n, IntTy::INT);
            out.when(has_percent_n, |out| self.store_any_counts(out));
        }
    }

    /// Whether there may be an argument for `%n`.
    fn may_store(&self, out: &mut impl Caller) -> bool {
        self.source != Source::Call || !self.writable_arguments(out).is_empty()
    }

    /// The pointers after the format through which `%n` could store.
    fn writable_arguments(&self, out: &mut impl Caller) -> Vec<&Val> {
        let arguments = self.call.args.iter().zip(self.values).skip(self.at + 1);
        let writable = arguments
            .filter(|(arg, value)| may_be_written(self.call.ast, out.exprs(), **arg, value));
        writable.map(|(_, value)| value).collect()
    }

    /// Over-approximates the stores of `%n` conversions whose arguments are not known.
    fn store_any_counts<C: Caller>(&self, out: &mut C) {
        let store = |out: &mut C| match self.source {
            Source::List(list) => variadic::for_each_pointer(out, list, store_any_count),
            Source::Call => {
                for value in self.writable_arguments(out) {
                    match *value {
                        Val::Int(pointer, _) => store_any_count(out, pointer),
                        _ => out.refuse(OPAQUE_TARGET),
                    }
                }
            }
        };
        // If memory is checked, the call is reported as unchecked anyway.
        if self.checks_memory { store(out) } else { out.unsequenced_writes(store) }
    }
}

fn set_flag(out: &mut impl Caller, var: cfa::VarId, value: bool) {
    let value = out.exprs().constant(IntTy::INT, value.into());
    out.emit(Op::Assign { var, value });
}

/// The condition that `character` is one of `others`, saved in a temporary so that a test of it is
/// a single branch.
fn is_one_of(out: &mut impl Caller, character: ExprId, others: &[u8]) -> ExprId {
    let mut is_one = out.exprs().truth_const(false);
    for &other in others {
        let is_equal = out.exprs().equals(character, other.into());
        is_one = out.exprs().or(is_one, is_equal);
    }
    out.saved(is_one)
}

/// Over-approximates a `%n` of unknown width: stores 0, 1, 2, 4 or 8 unmodelled bytes at `pointer`.
fn store_any_count(out: &mut impl Caller, pointer: ExprId) {
    const WHAT: &str = "what a format with '%n' stores";
    let (byte, after) = (int(8, true), out.fresh());
    for offset in 0..8 {
        // The integer has 1, 2, 4 or 8 bytes.
        if matches!(offset, 0 | 1 | 2 | 4) {
            let goes_on = out.unmodelled(WHAT, &Type::Bool);
            let (goes_on, next) = (out.condition(goes_on), out.fresh());
            out.branch(goes_on, next, after);
            out.resume(next);
        }
        let (address, value) = (out.exprs().displace(pointer, offset), out.unmodelled(WHAT, &byte));
        out.write(address, &byte, value);
    }
    out.flow_to(after);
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
        (_, Argument::Pointer) => {
            has_class(out, value, Argument::Integer(out.machine().pointer_bits))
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
