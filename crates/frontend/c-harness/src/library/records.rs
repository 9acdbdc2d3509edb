// SPDX-License-Identifier: Apache-2.0
//! The structures whose members a caller sets: arguments such as settings, and parts of an object.

use std::collections::BTreeSet;

use c_syntax::ast::{Expr, Unary};
use cfa::types::{Kind, Length, RecordType, Type};
use itertools::Itertools;

use super::effects::{Cell, Origin, Use};
use super::handles::{Handle, Memory};
use super::interface::{Function, Interface};
use crate::builder::can_stub;
use crate::names::Name;
use crate::roles::{self, Array, Extent, Role, Slot, Usage};
use crate::unit::{Member, Unit};

/// The deepest nesting of structures and arrays that is filled.
const MAX_NESTING: u32 = 6;

/// Whether `ty` points to a structure of function pointers, with at most one `void *` beside them.
pub(super) fn is_table<'a>(unit: &Unit<'a>, ty: &Type) -> bool {
    let Some(record) = ty.target().and_then(Type::record) else { return false };
    let (functions, others): (Vec<_>, Vec<_>) =
        unit.members(record).into_iter().partition(|member| member.ty.signature().is_some());
    !functions.is_empty() && others.len() <= 1 && others.iter().all(|it| it.ty.is_void_pointer())
}

/// Whether `ty` is a structure that ends in an array without a real length.
pub(super) fn is_flexible<'a>(unit: &Unit<'a>, ty: &Type) -> bool {
    let last = ty.record().and_then(|record| unit.members(record).pop());
    last.is_some_and(|it| {
        matches!(it.ty.kind, Kind::Array(_, Length::Unspecified | Length::Constant(0)))
    })
}

/// Whether a caller can make a value of the type `ty` from numbers, buffers and callbacks.
pub(super) fn can_fill<'a>(interface: &Interface<'a>, unit: &Unit<'a>, ty: &Type) -> bool {
    let mut level = vec![("", ty.clone())];
    for _ in 0..MAX_NESTING {
        for (name, ty) in std::mem::take(&mut level) {
            let is_valid = match &ty.kind {
                _ if let Some(function) = ty.signature() => can_stub(name, function),
                Kind::Pointer(target) => target.is_number() || target.is_byte(),
                Kind::Array(element, _) => {
                    level.push((name, Type::clone(element)));
                    true
                }
                Kind::Record(record) => {
                    let members = unit.members(record).into_iter();
                    level.extend(members.map(|it| (it.name.unwrap_or_default(), it.ty)));
                    let hides_pointer = record.is_union && unit.has_pointer(&ty);
                    interface.is_visible(unit, record) && !is_flexible(unit, &ty) && !hides_pointer
                }
                _ => ty.is_number(),
            };
            if !is_valid {
                return false;
            }
        }
    }
    level.is_empty()
}

/// The members of an object that the library leaves to its caller, by their positions.
#[derive(Clone)]
pub(super) struct CallerMembers<'a> {
    pub(super) unit: &'a Unit<'a>,
    pub(super) record: RecordType,
    /// What is set before the constructor.
    pub(super) settings: Vec<usize>,
    /// The callbacks that are set after the constructor.
    pub(super) callbacks: Vec<usize>,
    /// The buffers that are set before each operation, as in zlib, with their lengths or ends.
    pub(super) buffers: Vec<usize>,
    /// The names of the pointers that mark the start of such a buffer, and of those buffers.
    pub(super) starts: Vec<(&'a str, &'a str)>,
}

impl<'a> CallerMembers<'a> {
    /// `None` if the caller sets nothing.
    pub(super) fn of(
        interface: &'a Interface<'a>,
        handle: &Handle<'a>,
        constructors: &[&'a Function<'a>],
        memory: Memory,
    ) -> Option<Self> {
        let (unit, record) = (handle.family[0].unit, handle.ty.target()?.record()?);
        if record.is_union || !interface.is_visible(unit, record) {
            return None;
        }
        let (settings, callbacks, buffers, starts) = Default::default();
        let mut found = Self { unit, record: record.clone(), settings, callbacks, buffers, starts };
        let initialises = memory == Memory::Caller
            && constructors.iter().all(|function| handle.position(function).is_some());
        if initialises {
            found.find_buffers(handle, constructors);
        }
        let unwritten = unwritten_members(interface);
        for (at, Member { name, ty, .. }) in unit.members(record).iter().enumerate() {
            let Some(name) = name.filter(|it| unwritten.contains(it)) else { continue };
            let is_callback = ty.signature().is_some_and(|function| can_stub(name, function));
            let needs_it = |it: &&Function<'a>| {
                handle.position(it).is_some_and(|object| it.needed_members(object).contains(&name))
            };
            let is_setting = ty.is_number() || is_callback && constructors.iter().any(needs_it);
            if initialises && is_setting && !found.buffers.contains(&at) {
                found.settings.push(at);
            } else if is_callback {
                found.callbacks.push(at);
            }
        }
        let is_empty =
            [&found.settings, &found.callbacks, &found.buffers].iter().all(|it| it.is_empty());
        (!is_empty).then_some(found)
    }

    /// Finds the pointers to bytes that have a length or an end, and to which no function gives memory.
    fn find_buffers(&mut self, handle: &Handle<'a>, constructors: &[&'a Function<'a>]) {
        let is_left_unset = |member: &Member<'a>| {
            let cell = Cell::named(member.name.unwrap_or_default());
            let provides = |it: &&Function<'a>| {
                it.effects.has(Origin::Cell(cell), Use::ReceivesAllocation)
                    || it.effects.frees(Origin::Cell(cell))
                    || (0..it.params.len()).any(|at| it.uses(at, Use::StoredIn(cell)))
            };
            let is_buffer = member.ty.target().is_some_and(|it| it.is_byte() && it.is_number());
            !constructors.iter().any(|it| it.effects.has(Origin::Cell(cell), Use::Assigned))
                && (member.ty.standard_integer().is_some()
                    || is_buffer && !handle.family.iter().any(provides))
        };
        let members = self.unit.members(&self.record);
        let unset = Vec::from_iter(members.iter().positions(is_left_unset));
        let name = |at: usize| members[at].name.unwrap_or_default();
        let slot = |&at: &usize| Slot {
            name: Name::new(name(at)),
            ty: members[at].ty.clone(),
            usage: Usage::Unknown,
        };
        let roles =
            roles::of_members(&Vec::from_iter(unset.iter().map(slot)), &vec![None; unset.len()]);
        for (&at, role) in unset.iter().zip(&roles) {
            if let Role::End(other)
            | Role::Within(other)
            | Role::Array(Array { extent: Extent::Length(other), .. }) = *role
            {
                self.buffers.extend([at, unset[other]]);
            }
        }
        for &at in unset.iter().filter(|at| !self.buffers.contains(at)) {
            if self.buffers.contains(&(at + 1))
                && members[at].ty.target().is_some()
                && members[at].ty.declare("") == members[at + 1].ty.declare("")
            {
                self.starts.push((name(at), name(at + 1)));
            }
        }
    }
}

/// The names of the members that some unit reads, and that no unit writes by name.
fn unwritten_members<'a>(interface: &Interface<'a>) -> BTreeSet<&'a str> {
    let (mut named, mut written) = (BTreeSet::new(), BTreeSet::new());
    for Unit { ast, tokens, .. } in interface.units {
        for (expr, _) in &ast.exprs {
            match *expr {
                Expr::Member { field, .. } => _ = named.insert(field),
                Expr::Assign(_, target, _)
                | Expr::Update { target, .. }
                | Expr::Unary(Unary::AddrOf, target) => {
                    if let Expr::Member { field, .. } = *ast.expr(target) {
                        written.insert(field);
                    }
                }
                _ => {}
            }
        }
        let designators = tokens.windows(3).filter(|it| it[0].text == "." && it[2].text == "=");
        written.extend(designators.map(|it| it[1].text));
    }
    &named - &written
}
