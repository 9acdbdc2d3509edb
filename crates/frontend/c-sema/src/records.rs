// SPDX-License-Identifier: Apache-2.0
//! Declarations and definitions of structures and unions (C17 6.7.2.1, 6.7.2.3).

use c_syntax::ast::{Decl, ExprRef, Field, Item, TypeSpec};
use cfa::{BitFields, IntTy, Packing};
use itertools::Itertools;

use crate::analyser::Analyser;
use crate::layout::{Attributes, Member, Record, lay_out};
use crate::model::{CHECK_THE_MODEL, Tag};
use crate::types::Type;

/// Declares an incomplete structure or union in the current scope, and returns its index in the
/// table of records.
pub(crate) fn declare<'a>(cx: &mut Analyser<'_, 'a>, union: bool, tag: Option<&'a str>) -> usize {
    let index = cx.records.len();
    cx.records.push(Record {
        union,
        tag: tag.map(Into::into),
        defined_at: None,
        members: None,
        layout: None,
    });
    cx.declare_tag(tag, Tag::Record(index));
    index
}

/// The type of a specifier `struct` or `union`, which it declares or defines.
pub(crate) fn resolve<'a>(cx: &mut Analyser<'_, 'a>, spec: &TypeSpec<'a>) -> Type {
    let &TypeSpec::Record { at, union, tag, ref fields, pack, packed, align } = spec else {
        unreachable!("callers pass the specifier of a record")
    };
    let visible = match (tag, fields) {
        (None, _) => None,
        (Some(tag), None) => cx.find_tag(tag),
        // A definition completes only a type of its own scope.
        (Some(tag), Some(_)) => cx.innermost().tags.get(tag).cloned(),
    };
    let earlier = match tag.and_then(|tag| cx.find_tag(tag)) {
        Some(Tag::Record(index)) if cx.options.dialect.is_c23() => Some(index),
        _ => None,
    };
    let index = match visible {
        Some(Tag::Record(index)) if fields.is_none() || cx.records[index].members.is_none() => {
            index
        }
        _ => declare(cx, union, tag),
    };
    if let Some(fields) = fields {
        let requested = align.map(|request| cx.alignment_in_bytes(request));
        let mut known = requested != Some(None);
        let mut members = Vec::new();
        for field in fields {
            known &= add_members(cx, field, packed, &mut members);
        }
        if cx.records[index].members.is_some() {
            cx.reject(at, "a structure or union that is defined again within itself", "rename one");
            return Type::Record(index);
        }
        if let Some(name) =
            members.iter().filter_map(|member| member.name.as_ref()).duplicates().next()
        {
            cx.reject(at, format!("a second member '{name}'"), "rename one of them");
        }
        let machine = cx.machine();
        let limit = match machine.packing {
            Packing::Natural => pack,
            // gcc ignores the pragma then.
            Packing::Packed => None,
            Packing::Limit(bytes) => pack.or(Some(bytes.into())),
        };
        for member in &mut members {
            member.packed |= packed || machine.packing == Packing::Packed;
        }
        let is_dense = limit.is_some() || machine.bit_fields == BitFields::Contiguous;
        cx.tables.has_packed_fields |=
            members.iter().any(|member| member.width.is_some() && (member.packed || is_dense));
        let attributes = Attributes { union, limit, least: requested.flatten() };
        let layout = lay_out(&mut members, attributes, cx.records, machine);
        let layout = if known { layout } else { None };
        cx.records[index] = Record {
            union,
            tag: tag.map(Into::into),
            defined_at: Some(at),
            members: Some(members),
            layout,
        };
        if let Some(earlier) = earlier.filter(|&earlier| is_repeated(cx.records, earlier, index)) {
            cx.declare_tag(tag, Tag::Record(earlier));
            return Type::Record(earlier);
        }
    }
    Type::Record(index)
}

/// Whether a record repeats an earlier one with its tag, which makes them compatible (C23 6.2.7).
fn is_repeated(records: &[Record], earlier: usize, later: usize) -> bool {
    fn is_same(a: &Type, b: &Type, pair: (usize, usize)) -> bool {
        match (a, b) {
            (Type::Pointer(a), Type::Pointer(b)) => is_same(a, b, pair),
            (Type::Array(a, n), Type::Array(b, m)) => n == m && is_same(a, b, pair),
            (&Type::Record(a), &Type::Record(b)) => a == b || (a, b) == pair,
            _ => a == b,
        }
    }
    let (ours, theirs) = (&records[earlier], &records[later]);
    let (Some(these), Some(those)) = (&ours.members, &theirs.members) else { return false };
    earlier != later
        && (ours.union, ours.layout, these.len()) == (theirs.union, theirs.layout, those.len())
        && these.iter().zip(those).all(|(a, b)| {
            (&a.name, a.bit, a.width) == (&b.name, b.bit, b.width)
                && a.spelling.is_qualified_like(&b.spelling)
                && is_same(&a.ty, &b.ty, (earlier, later))
        })
}

/// Appends the members that a field declares; returns whether their layout is known.
fn add_members<'a>(
    cx: &mut Analyser<'_, 'a>,
    field: &Field<'a>,
    is_packed: bool,
    members: &mut Vec<Member>,
) -> bool {
    let base = cx.spec_type(&field.spec);
    let spelling = cx.spec_spelling(&field.spec);
    let mut known = field.plain;
    let mut alignas = None;
    for operand in &field.alignas {
        match cx.constant_value(*operand).and_then(|bytes| u32::try_from(bytes).ok()) {
            Some(0) => {}
            Some(bytes) if bytes.is_power_of_two() => alignas = alignas.max(Some(u64::from(bytes))),
            _ => known = false,
        }
    }
    // Only an untagged structure or union is an anonymous member (C17 6.7.2.1p13). gcc ignores
    // attributes that have no declarator to apply to.
    if field.declarators.is_empty()
        && matches!(field.spec.unqualified(), TypeSpec::Record { tag: None, .. })
    {
        members.push(Member {
            name: None,
            declared_at: None,
            ty: base,
            spelling,
            width: None,
            bit: 0,
            packed: false,
            aligned: alignas,
        });
        return known;
    }
    for (at, (declarator, width)) in field.declarators.iter().enumerate() {
        let ty = cx.declarator_type(base.clone(), declarator);
        let mut ty = cx.folded(ty);
        if is_packed && width.is_none() {
            ty = cx.unaligned_member(&field.spec, declarator).unwrap_or(ty);
        }
        if let Type::Int(IntTy { signed, .. }) = &mut ty
            && width.is_some()
            && cx.machine().unsigned_bit_fields
        {
            match says_signed(cx, &field.spec) {
                Some(says_signed) => *signed &= says_signed,
                None => known = false,
            }
        }
        if !cx.require_complete(&ty, declarator) {
            continue;
        }
        cx.note_promises(&field.spec, declarator, &ty, None);
        let width = width.map(|width| bit_width(cx, width, &ty));
        known &= width != Some(None);
        let attribute = field.attributes.get(at).copied().unwrap_or_default();
        // clang places an aligned bit-field by other rules than gcc.
        let is_gcc = cx.options.dialect.compiler == cfa::Compiler::Gcc;
        known &= is_gcc || width.is_none() || attribute.aligned.is_none();
        members.push(Member {
            name: declarator.name().map(|(name, _)| name.to_owned()),
            declared_at: declarator.name().map(|(_, (start, _))| start),
            ty,
            spelling: cx.derived_spelling(spelling.clone(), declarator),
            width: width.map(|bits| bits.unwrap_or(1)),
            bit: 0,
            packed: attribute.packed,
            aligned: attribute.alignment(cx.machine()).max(alignas),
        });
    }
    known
}

/// Whether an integer type is spelt with `signed`, also through typedefs at file scope, or is an
/// enumeration; `None` if that is unknown.
fn says_signed<'a>(cx: &Analyser<'_, 'a>, spec: &TypeSpec<'a>) -> Option<bool> {
    match spec.unqualified() {
        TypeSpec::Words(words) => Some(words.contains(&"signed")),
        TypeSpec::Enum { .. } | TypeSpec::BitInt { .. } => Some(true),
        TypeSpec::Attributed(spec, _) => says_signed(cx, spec),
        TypeSpec::Name(name) => {
            let declares = |decl: &Decl<'_>| {
                decl.items
                    .iter()
                    .any(|(declarator, ..)| declarator.name().is_some_and(|it| it.0 == *name))
            };
            cx.ast.items.iter().find_map(|item| match item {
                Item::Decl(decl) if declares(decl) => Some(says_signed(cx, &decl.spec)),
                _ => None,
            })?
        }
        _ => None,
    }
}

/// The width of a bit-field, if it is a valid constant and the type is modelled.
fn bit_width<'a>(cx: &mut Analyser<'_, 'a>, width: ExprRef, ty: &Type) -> Option<u32> {
    let bits = cx.constant_value(width)?;
    let room = ty.storage(cx.machine())?.bits;
    let Some(bits) = u32::try_from(bits).ok().filter(|bits| *bits <= room) else {
        let construct = "a bit-field whose width is negative or exceeds its type";
        cx.reject(cx.ast.expr_range(width).0, construct, CHECK_THE_MODEL);
        return None;
    };

    Some(bits)
}
