// SPDX-License-Identifier: Apache-2.0
//! The shape of initialisers (C17 6.7.9): brace elision and the lengths that they imply.

use c_syntax::ast::{Designator, Expr, ExprRef, InitItem};
use c_syntax::strings::string;

use crate::environment::Evaluator;
use crate::layout::size_align;
use crate::types::Type;

/// Matches initialisers with types.
pub trait Initialisers<'a>: Evaluator<'a> {
    /// An array without a length takes it from its initialiser.
    fn completed_by(&mut self, ty: Type, init: Option<ExprRef>) -> Type {
        let (Type::Array(element, None), Some(init)) = (&ty, init) else { return ty };
        let length = match self.ast().expr(init) {
            Expr::Str(text) if is_text_of(element, text) => length_of(text),
            Expr::Init(items) => match items.as_slice() {
                [only] => match self.ast().expr(only.value) {
                    Expr::Str(text) if only.path.is_empty() && is_text_of(element, text) => {
                        length_of(text)
                    }
                    _ => count_elements(self, element, items),
                },
                items => count_elements(self, element, items),
            },
            _ => None,
        };
        Type::Array(element.clone(), length)
    }

    /// The size in bytes of a static object's initialised flexible array member, if known.
    fn flexible_room(&mut self, ty: &Type, init: Option<ExprRef>) -> Option<u64> {
        let (Type::Record(index), Some(init)) = (ty, init) else { return Some(0) };
        let members = self.records()[*index].members.clone().unwrap_or_default();
        let Some(Type::Array(element, None | Some(0))) = members.last().map(|member| &member.ty)
        else {
            return Some(0);
        };
        let Expr::Init(items) = self.ast().expr(init) else { return Some(0) };
        if self.records()[*index].union {
            return None;
        }
        let mut position = 0;
        let mut room = 0;
        for item in items {
            match item.path.as_slice() {
                [] => {}
                [Designator::Field(name)] => {
                    position =
                        members.iter().position(|member| member.name.as_deref() == Some(*name))?;
                }
                [Designator::Field(name), ..] => {
                    position =
                        members.iter().position(|member| member.name.as_deref() == Some(*name))?;
                    if position + 1 == members.len() {
                        return None;
                    }
                }
                _ => return None,
            }
            let value = self.ast().expr(item.value);
            if position + 1 == members.len() {
                let length = match value {
                    Expr::Str(text) if is_text_of(element, text) => length_of(text),
                    Expr::Init(items) => count_elements(self, element, items),
                    _ => None,
                };
                let (size, _) = size_align(element, self.records(), self.machine())?;
                room = room.max(length?.checked_mul(size)?);
            } else {
                let member = members.get(position)?;
                if member.name.is_none() && member.width.is_some() {
                    return None;
                }
                let whole =
                    matches!(value, Expr::Init(_)) || self.takes_whole(&member.ty, item.value);
                if matches!(member.ty, Type::Array(..) | Type::Record(_)) && !whole {
                    return None;
                }
            }
            position += 1;
        }
        Some(room)
    }

    /// Whether `value` initialises the whole object rather than its first subobject.
    fn takes_whole(&mut self, ty: &Type, value: ExprRef) -> bool {
        match (ty, self.ast().expr(value)) {
            (_, Expr::Init(_)) => true,
            (Type::Array(element, _), Expr::Str(text)) => is_text_of(element, text),
            (Type::Array(..), _) => false,
            (Type::Record(_), _) => self.type_of(value) == *ty,
            _ => true,
        }
    }

    /// Whether a record, or an anonymous one within it, has a member of this name.
    fn has_member(&self, record: usize, name: &str) -> bool {
        self.records()[record].members.as_deref().unwrap_or(&[]).iter().any(|member| {
            match (&member.name, &member.ty) {
                (Some(found), _) => found == name,
                (None, Type::Record(inner)) => self.has_member(*inner, name),
                _ => false,
            }
        })
    }
}

impl<'a, T: Evaluator<'a>> Initialisers<'a> for T {}

/// The array length implied by an initialiser list; `None` if a value after a designator
/// continues within the same element.
fn count_elements<'a>(
    cx: &mut impl Evaluator<'a>,
    element: &Type,
    items: &'a [InitItem<'a>],
) -> Option<u64> {
    let (mut at, mut position, mut length) = (0, 0u64, 0u64);
    while let Some(item) = items.get(at) {
        if let Some(Designator::Index(from, to)) = item.path.first() {
            position = u64::try_from(cx.constant_value(to.unwrap_or(*from))?).ok()?;
        }
        if item.path.is_empty() {
            skip_part(cx, element, items, &mut at);
        } else if item.path.len() > 1 && items.get(at + 1).is_some_and(|next| next.path.is_empty())
        {
            return None;
        } else {
            at += 1;
        }
        position += 1;
        length = length.max(position);
    }
    Some(length)
}

/// Skips the items that initialise a subobject with elided braces.
fn skip_part<'a>(
    cx: &mut impl Evaluator<'a>,
    ty: &Type,
    items: &'a [InitItem<'a>],
    at: &mut usize,
) {
    let Some(item) = items.get(*at) else { return };
    if !item.path.is_empty() {
        return;
    }
    let before = *at;
    if !cx.takes_whole(ty, item.value) {
        match ty {
            Type::Array(element, length) => {
                let goes_on = |at: usize| items.get(at).is_some_and(|item| item.path.is_empty());
                for _ in 0..length.unwrap_or(u64::MAX) {
                    if !goes_on(*at) {
                        break;
                    }
                    skip_part(cx, element, items, at);
                }
            }
            Type::Record(index) => {
                let record = &cx.records()[*index];
                let members = record
                    .members
                    .iter()
                    .flatten()
                    .filter(|m| m.name.is_some() || m.width.is_none());
                let types: Vec<Type> = members.map(|member| member.ty.clone()).collect();
                let some = if record.union { types.len().min(1) } else { types.len() };
                types[..some].iter().for_each(|ty| skip_part(cx, ty, items, at));
            }
            _ => {}
        }
    }
    if *at == before {
        *at += 1;
    }
}

/// Whether a string literal can initialise an array of `element`.
pub fn is_text_of(element: &Type, text: &str) -> bool {
    match (element, string(text)) {
        (Type::Int(ty), Some((_, of_text))) => ty.bits == of_text.bits,
        (Type::Int(ty), None) => ty.bits == 8,
        _ => false,
    }
}

/// The array length of a string literal.
fn length_of(text: &str) -> Option<u64> {
    string(text).map(|(units, _)| units.len() as u64 + 1)
}
