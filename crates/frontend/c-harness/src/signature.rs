// SPDX-License-Identifier: Apache-2.0
//! What the definition of a function suggests about its arguments, for those who vary the arguments of real calls.

use std::ops::Range;

use c_syntax::Token;
use c_syntax::ast::Item;
use cfa::types::{Kind, Type};

use crate::call::Callee;
use crate::names::Name;
use crate::roles::{self, Array, Extent, Role, Slot, Usage};
use crate::unit::Unit;
use crate::{Trees, words};

/// A function that the program defines.
#[derive(Clone, Debug)]
pub struct Signature {
    /// The position of its translation unit.
    pub unit: usize,
    /// The offset of its name there.
    pub offset: u32,
    /// Its name.
    pub name: String,
    /// Its parameters, without the variable ones.
    pub parameters: Vec<Parameter>,
    /// The type of its result.
    pub result: Type,
    /// Whether it takes further arguments.
    pub is_variadic: bool,
    /// What its name says that it does.
    pub purpose: Purpose,
}

/// What the name of a function says that it does.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Purpose {
    /// It releases what it is given, in whatever state that is.
    CleanUp,
    /// It tells how much an object holds.
    Count,
    /// It gets or removes an element, of which there may have to be one.
    Element,
    /// It tells what kind of thing an object is, or whether an operation has succeeded.
    Kind,
    /// Anything else.
    Other,
}

/// A parameter of a function.
#[derive(Clone, Debug)]
pub struct Parameter {
    /// Its name, which may be empty.
    pub name: String,
    /// Its type, after the adjustment of arrays.
    pub ty: Type,
    /// What it stands for.
    pub meaning: Meaning,
    /// For an array, the position of the parameter with its length or its end.
    pub measure: Option<usize>,
    /// If it points to a structure, the members that point to bytes.
    pub members: Vec<BytesMember>,
}

/// A member of a structure that points to a string, or to bytes with a length.
#[derive(Clone, Debug)]
pub struct BytesMember {
    /// Its name.
    pub name: String,
    /// Its offset in bytes.
    pub offset: usize,
    /// The bytes of the member with the length, followed by those of the members that are at most as great. A string has none.
    pub lengths: Vec<Range<usize>>,
}

/// What a parameter stands for.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Meaning {
    /// It points to bytes, which may need a terminator even if they have a length.
    Bytes {
        /// Whether they may.
        may_be_string: bool,
    },
    /// It points to a pointer to bytes.
    Cursor,
    /// It is a string that the programmer chooses, such as a format or a path.
    Name,
    /// It is a length, a count or a capacity.
    Size,
    /// It is an index or an offset.
    Position {
        /// Whether the function compares it with a bound.
        is_checked: bool,
    },
    /// It is another integer.
    Number {
        /// Whether the function compares it with a bound.
        is_checked: bool,
    },
    /// It is anything else.
    Other,
}

/// The signatures of the functions for which `is_wanted` accepts the position of the unit, the name and its offset.
pub fn signatures(
    program: Trees<'_>,
    is_wanted: impl Fn(usize, &str, u32) -> bool,
) -> Vec<Signature> {
    let mut all = Vec::new();
    for (position, ast) in program.asts.iter().enumerate() {
        let wanted = Vec::from_iter(ast.items.iter().filter(|item| match item {
            Item::Function { declarator, .. } => {
                declarator.name().is_some_and(|(name, (at, _))| is_wanted(position, name, at))
            }
            Item::Decl(_) => false,
        }));
        if !wanted.is_empty() {
            let model = program.model(position);
            let unit = Unit::new(model.unit(0, ast), program);
            let callees = wanted.into_iter().filter_map(|item| Callee::new(&unit, item));
            all.extend(callees.filter_map(|callee| callee.signature(position)));
        }
    }
    all
}

/// Whether an identifier is named like the kind of an object or the status of an operation.
pub fn tells_kind(identifier: &str) -> bool {
    Name::new(identifier).has(words::KINDS)
}

impl Purpose {
    pub(crate) fn of(function: &str, parameters: &[Parameter], result: &Type) -> Self {
        let name = Name::new(function);
        let takes_only_objects = parameters.iter().all(|it| {
            let is_text = it.ty.target().is_some_and(|to| to.is_byte() && to.qualifiers.constant);
            it.ty.is_pointer() && !is_text
        });
        let is_releasing = name.has(words::DESTROYING) || name.has(words::RELEASING);
        if is_releasing && !name.has(words::CONTAINER_ENDS) && takes_only_objects {
            Self::CleanUp
        } else if name.has(words::KINDS) || matches!(result.kind, Kind::Bool | Kind::Enum(..)) {
            Self::Kind
        } else if name.is_length() {
            Self::Count
        } else if name.has(words::CONTAINER_ENDS) || name.has(words::ELEMENT_ACCESSES) {
            Self::Element
        } else {
            Self::Other
        }
    }
}

/// Whether an `if` or a conditional in a `body` compares the variable with this `name` with an upper bound.
fn is_checked(body: &[Token<'_>], name: &str) -> bool {
    let text = |at: usize| body.get(at).map_or("", |it| it.text);
    let is_bound = |operator: usize, other: usize| {
        matches!(text(operator), "<" | "<=" | ">" | ">=") && !matches!(text(other), "0" | "1" | "-")
    };
    let is_in_test = |at: usize| {
        let is_start = |it: &&str| matches!(*it, "if" | "for" | "while" | ";" | "{" | "}");
        let mut rest = body[at..].iter().map(|it| it.text).take_while(|it| !is_start(it));
        body[..at].iter().rev().map(|it| it.text).find(is_start) == Some("if")
            || rest.any(|it| it == "?")
    };
    let mut uses =
        (2..body.len()).filter(|&at| text(at) == name && !matches!(text(at - 1), "." | "->"));
    uses.any(|at| (is_bound(at - 1, at - 2) || is_bound(at + 1, at + 2)) && is_in_test(at))
}

/// The parameters with these `names` of the function with a `body`, given what is known of them and their guessed `roles`.
pub(crate) fn parameters<'n>(
    unit: &Unit<'_>,
    body: &[Token<'_>],
    names: impl Iterator<Item = &'n str>,
    slots: &[Slot],
    roles: &[Role],
) -> Vec<Parameter> {
    let parameter = |(position, name): (usize, &str)| {
        let (slot, role) = (&slots[position], &roles[position]);
        let measure = match role {
            Role::Array(Array { extent: Extent::Length(at) | Extent::Bytes(at), .. })
            | Role::Cursor(Array { extent: Extent::Length(at), .. }) => Some(*at),
            _ => roles.iter().position(|other| *other == Role::End(position)),
        };
        let (ty, members) = (slot.ty.clone(), bytes_members(unit, &slot.ty));
        Parameter {
            name: name.into(),
            ty,
            meaning: meaning(slot, role, is_checked(body, name)),
            measure,
            members,
        }
    };
    names.enumerate().map(parameter).collect()
}

/// The members that point to bytes, if a type is a pointer to a structure.
fn bytes_members(unit: &Unit<'_>, ty: &Type) -> Vec<BytesMember> {
    let Some(record) = ty.target().and_then(Type::record).filter(|it| !it.is_union) else {
        return Vec::new();
    };
    let members = Vec::from_iter(unit.members(record).into_iter().filter(|it| it.width.is_none()));
    let name = |at: usize| members[at].name.unwrap_or_default();
    let slot = |at: usize| Slot {
        name: Name::new(name(at)),
        ty: members[at].ty.clone(),
        usage: Usage::Unknown,
    };
    let roles = roles::of_members(
        &Vec::from_iter((0..members.len()).map(slot)),
        &vec![None; members.len()],
    );
    let bytes = |at: usize| {
        Some(members[at].offset..members[at].offset + members[at].ty.integer()?.bits as usize / 8)
    };
    let member = |(at, role): (usize, &Role)| {
        let target = members[at].ty.target().filter(|it| it.is_byte())?;
        let lengths = match role {
            Role::Array(Array { extent: Extent::Length(length), .. }) => {
                let bounded = (0..roles.len()).filter(|&it| roles[it] == Role::AtMost(*length));
                [*length].into_iter().chain(bounded).map(bytes).collect::<Option<_>>()?
            }
            Role::Array(Array { extent: Extent::Any, is_terminated: true })
                if target.qualifiers.constant && !Name::new(name(at)).has(words::NAMES) =>
            {
                Vec::new()
            }
            _ => return None,
        };
        Some(BytesMember { name: name(at).into(), offset: members[at].offset, lengths })
    };
    roles.iter().enumerate().filter_map(member).collect()
}

fn meaning(slot: &Slot, role: &Role, is_checked: bool) -> Meaning {
    let is_untyped = |target: &Type| target.kind == Kind::Void;
    match (slot.ty.target(), role) {
        (None, _) if slot.ty.integer().is_none() => Meaning::Other,
        (None, _) if slot.name.is_position() => Meaning::Position { is_checked },
        (None, Role::Length | Role::Dimension) => Meaning::Size,
        (None, _) if slot.is_length() => Meaning::Size,
        (None, _) => Meaning::Number { is_checked },
        (Some(target), _) if target.is_character() && slot.name.has(words::NAMES) => Meaning::Name,
        (Some(target), _) if target.target().is_some_and(|it| it.is_byte() && !is_untyped(it)) => {
            Meaning::Cursor
        }
        // The size of an array in a declarator is fixed.
        (_, Role::End(_) | Role::Array(Array { extent: Extent::Declared(_), .. })) => {
            Meaning::Other
        }
        (Some(target), Role::Array(array)) if target.is_byte() => {
            Meaning::Bytes { may_be_string: array.is_terminated }
        }
        (Some(_), _) => Meaning::Other,
    }
}
