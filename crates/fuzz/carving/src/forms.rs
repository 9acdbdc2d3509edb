// SPDX-License-Identifier: Apache-2.0
//! The values that may take the place of an argument, judged by the signature and by the real call.

use std::collections::BTreeSet;

use c_harness::signature::{Meaning, Signature};
use cfa::types::Kind;
use cfa_vm::Address;
use test_case::{Bound, Form, Input};

/// The greatest number that is passed to a function which compares it with a bound.
const MAX_NUMBER: i64 = 65_535;

/// How much of the original object a function may rely on.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum Reliance {
    /// Only on the bytes that its arguments delimit.
    Bounds,
    /// Also on a terminator after those.
    Terminator,
    /// On the size of the object.
    Size,
}

/// A pointer to bytes in a real call.
pub(crate) struct Passed<'a> {
    pub(crate) signature: &'a Signature,
    pub(crate) arguments: &'a [u64],
    /// The position of the parameter.
    pub(crate) position: usize,
    pub(crate) address: Address,
    /// The bytes from there to the end of the object.
    pub(crate) rest: &'a [u8],
    /// Whether the function is known to stop at a terminator, or has not looked at the bytes.
    pub(crate) heeds_terminator: bool,
    /// Whether the call writes to the object.
    pub(crate) is_written: bool,
}

/// Bytes that may be replaced.
pub(crate) struct Buffer {
    pub(crate) input: Input,
    /// The position of the parameter with their number, which may count the terminator.
    pub(crate) length: Option<usize>,
}

impl Passed<'_> {
    /// The bytes that the function is meant to read.
    pub(crate) fn buffer(&self, reliance: Reliance) -> Buffer {
        let Self { signature, rest, .. } = *self;
        let parameter = &signature.parameters[self.position];
        let text = rest.iter().position(|&byte| byte == 0);
        let is_character = |ty: &cfa::types::Type| ty.is_character();
        let target = parameter.ty.target().map(|it| it.target().unwrap_or(it));
        let is_text =
            text.is_some() && (target.is_some_and(is_character) || text == Some(rest.len() - 1));
        let may_be_string = matches!(parameter.meaning, Meaning::Bytes { may_be_string: true });
        let measured = self.measure().filter(|&(count, _)| match reliance {
            Reliance::Bounds => true,
            Reliance::Terminator => text.is_some_and(|it| count == it || count == it + 1),
            Reliance::Size => false,
        });
        let (count, bound, terminator) = match (measured, text) {
            (Some((count, _)), Some(text)) if is_text && count == text + 1 && text > 0 => {
                (text, Bound::Length, 1)
            }
            (Some((count, _)), _) => {
                (count, Bound::Length, usize::from(may_be_string || reliance > Reliance::Bounds))
            }
            (None, Some(text)) if is_text && reliance < Reliance::Size => {
                (text, Bound::Terminator, 1)
            }
            (None, _) => (rest.len(), Bound::Unknown, 0),
        };
        let length = measured.and_then(|(_, length)| length);
        let is_shared =
            |at: usize| signature.parameters.iter().filter(|it| it.measure == Some(at)).count() > 1;
        let is_fixed = bound == Bound::Unknown
            || parameter.meaning == Meaning::Cursor
                && parameter.measure.is_some()
                && measured.is_none()
            || length.is_some_and(is_shared)
            || self
                .arguments
                .iter()
                .any(|&it| it > self.address && it < self.address + count as u64);
        let (least, most) = match bound {
            _ if is_fixed => (count, count),
            Bound::Terminator if !self.heeds_terminator => (count, Form::MAX_BYTES),
            _ => (self.furthest_position(count, length), self.greatest_length(length)),
        };
        // What is written in place keeps its room.
        let surplus = if self.is_written { rest.len() - count } else { 0 }.max(terminator);
        let form = Form::Bytes { least, most: most.max(count), surplus, bound };
        let original = rest[..count].into();
        Buffer { input: Input { name: parameter.name.clone(), original, form }, length }
    }

    /// The number of bytes that another argument gives, with the position of that if it is no pointer to the end.
    fn measure(&self) -> Option<(usize, Option<usize>)> {
        let parameters = &self.signature.parameters;
        let distance = |at: usize| {
            let distance = self.arguments.get(at)?.checked_sub(self.address)? as usize;
            (parameters.get(at)?.ty.is_pointer() && distance <= self.rest.len()).then_some(distance)
        };
        match parameters[self.position].measure {
            Some(at) if parameters[at].ty.is_pointer() => Some((distance(at)?, None)),
            Some(_) if parameters[self.position].meaning == Meaning::Cursor => None,
            Some(at) => {
                let count =
                    usize::try_from(self.arguments[at]).ok().filter(|&it| it <= self.rest.len())?;
                // A length of 0 for a text may stand for that of the string.
                (count > 0 || self.rest.first().is_none_or(|&it| it == 0))
                    .then_some((count, Some(at)))
            }
            None => Some((distance(self.position + 1).filter(|&it| it > 0)?, None)),
        }
    }

    /// The number of bytes that the other arguments may presuppose, as offsets or lengths.
    fn furthest_position(&self, count: usize, length: Option<usize>) -> usize {
        let others = self.signature.parameters.iter().zip(self.arguments).enumerate();
        let needed =
            others.filter(|(at, _)| Some(*at) != length).map(|(_, (parameter, &value))| {
                match (parameter.meaning, value as usize) {
                    (_, value) if value > count + 1 => 0,
                    (Meaning::Position { .. }, value) => value + 1,
                    (Meaning::Size, value) => value,
                    (Meaning::Number { .. }, value) if length.is_none() => value,
                    _ => 0,
                }
            });
        needed.sum::<usize>().min(count)
    }

    /// The most bytes that the parameter at the position `length` can count, besides a terminator.
    fn greatest_length(&self, length: Option<usize>) -> usize {
        let ty = length.and_then(|at| self.signature.parameters[at].ty.integer());
        let bits = ty.map_or(32, |it| (it.bits - u32::from(it.signed)).min(32));
        Form::MAX_BYTES.min((1 << bits) - 2)
    }
}

/// The numbers that the parameter at a `position` admits, given those that real calls have passed: the `original`
/// and all that are `seen`. `None` if there is no other.
pub(crate) fn number(
    signature: &Signature,
    position: usize,
    original: i64,
    seen: &BTreeSet<i64>,
) -> Option<Input> {
    let parameter = &signature.parameters[position];
    let ty = parameter.ty.integer()?;
    let (&least, &greatest) = seen.first().zip(seen.last())?;
    let limit = MAX_NUMBER.min((1 << (ty.bits - u32::from(ty.signed)).min(32)) - 1);
    let form = match (parameter.meaning, &parameter.ty.kind) {
        (Meaning::Size | Meaning::Position { is_checked: false }, _) => return None,
        (_, Kind::Bool) => Form::OneOf(vec![0, 1]),
        (_, Kind::Enum(..)) => Form::OneOf(seen.iter().copied().collect()),
        (Meaning::Position { .. } | Meaning::Number { is_checked: true }, _) => {
            Form::Range(least.min(0), greatest.max(limit))
        }
        _ => Form::Range(least, greatest),
    };
    let has_others = match &form {
        Form::OneOf(all) => all.len() > 1,
        _ => form != Form::Range(original, original),
    };
    let original = original.to_le_bytes()[..].into();
    has_others.then(|| Input { name: parameter.name.clone(), original, form })
}
