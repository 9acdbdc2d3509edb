// SPDX-License-Identifier: Apache-2.0
//! Sizes, alignments and the layout of structures and unions, including bit-fields, by the rules of
//! the System V ABIs (section 3.1 of the supplement for x86-64) as gcc varies them for a target.
//! Unsupported attributes make a layout unknown.

use cfa::Architecture;
use cfa::ir::{FloatTy, IntTy};
use cfa::{BitFields, MachineModel, Packing};

use crate::spelling::Spelling;
use crate::types::{Type, WIDE_LONG_DOUBLE};

/// A structure or union.
#[derive(Clone, Debug)]
pub struct Record {
    /// Whether the record is a union.
    pub union: bool,
    /// The tag, such as `s` in `struct s`.
    pub tag: Option<std::sync::Arc<str>>,
    /// The source offset of the definition in the text of its unit; `None` while the type is incomplete.
    pub defined_at: Option<u32>,
    /// The members; `None` while the type is incomplete.
    pub members: Option<Vec<Member>>,
    /// The size and alignment; `None` while the type is incomplete, and if the layout is unknown.
    pub layout: Option<Layout>,
}

/// Whether a type leads to a function through pointers, elements and members, as `struct argp *` does.
pub fn leads_to_function(ty: &Type, records: &[Record]) -> bool {
    let (mut open, mut seen) = (vec![ty], std::collections::BTreeSet::new());
    while let Some(ty) = open.pop() {
        match ty {
            Type::Function(_) => return true,
            Type::Pointer(inner) | Type::Array(inner, _) | Type::Vla(inner, _) => open.push(inner),
            Type::Record(index) if seen.insert(*index) => {
                open.extend(records[*index].members.iter().flatten().map(|member| &member.ty));
            }
            _ => {}
        }
    }
    false
}

/// A member; an anonymous structure or union and an unnamed bit-field have no name.
#[derive(Clone, Debug)]
pub struct Member {
    /// The identifier.
    pub name: Option<String>,
    /// The source offset of the member's name in the text of its unit.
    pub declared_at: Option<u32>,
    /// The declared type.
    pub ty: Type,
    /// The qualifiers and names of the type.
    pub spelling: Spelling,
    /// The width of a bit-field.
    pub width: Option<u32>,
    /// The offset in bits from the start of the record; 0 if the layout is unknown.
    pub bit: u64,
    /// Whether the member has the `packed` attribute.
    pub packed: bool,
    /// The minimum alignment in bytes, as set by an attribute.
    pub aligned: Option<u64>,
}

/// The size and alignments of a complete record.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct Layout {
    /// The size in bytes, with padding.
    pub size: u64,
    /// The alignment as a member, in bytes.
    pub align: u64,
    preferred: u64,
    /// Whether `aligned` or `_Alignas` applies to the record or something within it.
    user_aligned: bool,
    /// Whether this is clang's atomic version of the record that is its only member.
    is_atomic: bool,
}

impl Layout {
    /// Raises the alignment to `bytes` and keeps the size, as `aligned` on a `typedef` does.
    pub(crate) fn align_without_padding(&mut self, bytes: u64) {
        if bytes > self.preferred {
            (self.align, self.preferred, self.user_aligned) = (bytes, bytes, true);
        }
    }
}

/// The alignments of a type in bytes. They differ on i386, which aligns 8-byte scalars to 4 bytes
/// within structures.
#[derive(Clone, Copy)]
pub struct Alignment {
    /// The alignment as a member: `_Alignof`.
    pub required: u64,
    /// The alignment as a complete object: `__alignof__`.
    pub preferred: u64,
}

/// The required and preferred alignments of `ty` as in gcc 11 and later; `None` if unknown.
/// `atomic` says whether the type, or the element type of an array, is `_Atomic`.
pub(crate) fn alignment(
    ty: &Type,
    atomic: bool,
    records: &[Record],
    machine: MachineModel,
) -> Option<Alignment> {
    let element = ty.innermost_element();
    let (size, required) = size_align(element, records, machine)?;
    let preferred = match element {
        _ if non_atomic(element, records) != element => required,
        // gcc aligns an array like one of non-atomic elements, but exempts it from the i386 limit.
        _ if atomic && element == ty && matches!(size, 2 | 4 | 8 | 16) => {
            size.min(machine.greatest_align.into()).max(required)
        }
        Type::Record(index) => records[*index].layout?.preferred,
        Type::Complex(part) => alignment(part, false, records, machine)?.preferred,
        _ if size == 8 && limits_members(machine) && *element != Type::VaList => size,
        _ => required,
    };
    Some(Alignment { required: if atomic { preferred } else { required }, preferred })
}

/// Clang's atomic version of a complete record: up to the width of the target's atomic operations,
/// its size is rounded up to a power of two, and is also its alignment.
pub(crate) fn clang_atomic(ty: &Type, records: &mut Vec<Record>, machine: MachineModel) -> Type {
    let is_version = |&index: &usize| {
        non_atomic(&Type::Record(index), records) == ty && Type::Record(index) != *ty
    };
    if let Some(index) = (0..records.len()).find(is_version) {
        return Type::Record(index);
    }
    let Type::Record(index) = *ty else { return ty.clone() };
    let Some(mut layout) = records[index].layout.filter(|layout| !layout.is_atomic) else {
        return ty.clone();
    };
    let widest = match machine.architecture {
        Architecture::Avr => 0,
        Architecture::PowerPc => 4,
        Architecture::RiscV => 16,
        Architecture::X86 | Architecture::Arm | Architecture::AArch64 => {
            u64::from(machine.pointer_bits / 4)
        }
    };
    if layout.size <= widest {
        layout.size = layout.size.next_power_of_two();
        layout.align = layout.size;
    }
    let layout = Layout { preferred: layout.align, user_aligned: true, is_atomic: true, ..layout };
    let value = Member {
        name: None,
        declared_at: None,
        ty: ty.clone(),
        spelling: Spelling::default(),
        width: None,
        bit: 0,
        packed: false,
        aligned: None,
    };
    records.push(Record {
        union: false,
        tag: None,
        defined_at: None,
        members: Some(vec![value]),
        layout: Some(layout),
    });
    Type::Record(records.len() - 1)
}

/// The type of the value of an object: the type itself, unless it is clang's atomic version of a
/// record.
pub fn non_atomic<'t>(ty: &'t Type, records: &'t [Record]) -> &'t Type {
    match *ty {
        Type::Record(index) if records[index].layout.is_some_and(|layout| layout.is_atomic) => {
            records[index].members.iter().flatten().next().map_or(ty, |value| &value.ty)
        }
        _ => ty,
    }
}

/// Whether 8-byte scalars are less aligned within structures than outside, as on i386.
fn limits_members(machine: MachineModel) -> bool {
    machine.scalar_align == 4
}

/// Whether gcc for i386 gives a type a scalar machine mode, or ignores it for being empty.
fn has_scalar_mode(ty: &Type, records: &[Record]) -> bool {
    match (size_align(ty, records, MachineModel::ILP32), ty) {
        (Some((1 | 2 | 4 | 8, _)), Type::Array(element, _)) => has_scalar_mode(element, records),
        (Some((1 | 2 | 4 | 8, _)), Type::Record(index)) => records[*index]
            .members
            .iter()
            .flatten()
            .all(|member| has_scalar_mode(&member.ty, records)),
        (extent, _) => matches!(extent, Some((0 | 1 | 2 | 4 | 8, _))),
    }
}

/// A scalar part of a type: a member, an array element, or the bytes of a small union.
#[derive(Clone, Debug)]
pub struct Leaf {
    /// The offset in bytes.
    pub offset: u64,
    /// The integer type in which the leaf is stored.
    pub ty: IntTy,
    /// The format of the leaf, if it is a floating-point value.
    pub float: Option<FloatTy>,
    /// The access path relative to the object: `.next`, `[2]`.
    pub path: String,
}

impl Leaf {
    /// The access path, unless the leaf is the whole object, or only some words or bit-fields of a
    /// member.
    pub fn member(&self) -> Option<&str> {
        let is_member = !self.path.is_empty() && !self.path.contains('@');
        is_member.then_some(&self.path)
    }
}

/// What the definition of a record says about all its members.
#[derive(Clone, Copy)]
pub struct Attributes {
    /// Whether the record is a union.
    pub union: bool,
    /// The greatest alignment of a member in bytes, as by `#pragma pack`.
    pub limit: Option<u64>,
    /// The least alignment of the record in bytes.
    pub least: Option<u64>,
}

/// The alignment constraints, in bits, on the offset of a member and on its record.
struct Placement {
    /// The alignment of the member's offset, in bits.
    align: u64,
    /// A bit-field does not span more units of this size than its type does.
    unit: Option<u64>,
    /// The least alignment of the record.
    record_align: u64,
}

impl Placement {
    /// The alignment constraints for `member`, whose type has the alignment `natural` in bytes.
    /// `end` is the first free bit of the record, and `limit` is the cap in bytes from
    /// `#pragma pack`.
    fn of(
        member: &Member,
        natural: u64,
        end: u64,
        limit: Option<u64>,
        machine: MachineModel,
    ) -> Self {
        let capped =
            |bytes: u64, limit: Option<u64>| 8 * limit.map_or(bytes, |most| bytes.min(most));
        let asked = member.aligned.unwrap_or(1);
        let Some(width) = member.width else {
            let align = capped(if member.packed { asked } else { asked.max(natural) }, limit);
            return Self { align, unit: None, record_align: align };
        };
        let counts = member.name.is_some() || machine.bit_fields == BitFields::Aapcs;
        if width == 0 {
            // Only the packing of the command line applies to it.
            let limit = match machine.packing {
                Packing::Limit(bytes) => Some(bytes.into()),
                Packing::Natural | Packing::Packed => None,
            };
            let align = capped(asked.max(natural), limit);
            return Self { align, unit: None, record_align: if counts { align } else { 8 } };
        }
        let align = member.aligned.map_or(1, |asked| capped(asked, limit));
        let of_type = capped(if member.packed && limit.is_none() { 1 } else { natural }, limit);
        let has_unit =
            !member.packed && limit.is_none() && machine.bit_fields != BitFields::Contiguous;
        // An aligned field of 64 bits is an ordinary member, which an attribute exempts from i386's limit.
        let is_whole = width == 64 && end.is_multiple_of(64) && !member.packed;
        let own = if is_whole && member.aligned.is_some() && limits_members(machine) {
            capped(8, limit).max(align)
        } else {
            align
        };
        Self {
            align,
            unit: has_unit.then_some(8 * natural),
            record_align: if counts { own.max(of_type) } else { 8 },
        }
    }
}

/// Assigns member offsets and returns the layout of a record, if known.
pub(crate) fn lay_out(
    members: &mut [Member],
    Attributes { union, limit, least }: Attributes,
    records: &[Record],
    machine: MachineModel,
) -> Option<Layout> {
    let (mut end, mut align, mut largest) = (0u64, least.unwrap_or(1) * 8, 0u64);
    let mut user_aligned = least.is_some();
    for member in &mut *members {
        let size = match &member.ty {
            // A flexible array member has no size.
            Type::Array(_, None) => 0,
            ty => size_align(ty, records, machine)?.0.checked_mul(8)?,
        };
        let natural = alignment(&member.ty, member.spelling.qualifiers().atomic, records, machine)?;
        let is_exact = member.packed || member.width.is_some_and(|width| width > 0);
        user_aligned |= member.aligned.is_some_and(|asked| asked >= natural.preferred || is_exact);
        if let Type::Record(index) = member.ty.innermost_element() {
            user_aligned |= records[*index].layout?.user_aligned;
        }
        if union {
            end = 0;
        }
        let placement = Placement::of(member, natural.required, end, limit, machine);
        let width = member.width.map_or(size, u64::from);
        end = end.checked_next_multiple_of(placement.align)?;
        if let Some(unit) = placement.unit
            && (end % unit + width).next_multiple_of(unit) > size.max(unit)
        {
            end = end.checked_next_multiple_of(unit)?;
        }
        member.bit = end;
        end = end.checked_add(width)?;
        (align, largest) = (align.max(placement.record_align), largest.max(end));
    }
    let (size, preferred) = (largest.checked_next_multiple_of(align.max(8))? / 8, align.max(8) / 8);
    // The i386 limit also applies to records that gcc treats as 8-byte scalars.
    let limited = limits_members(machine)
        && size == 8
        && !user_aligned
        && members.iter().all(|member| has_scalar_mode(&member.ty, records));
    Some(Layout {
        size,
        align: if limited { preferred.min(4) } else { preferred },
        preferred,
        user_aligned,
        is_atomic: false,
    })
}

/// Size and alignment in bytes; `None` if unknown or not constant.
pub fn size_align(ty: &Type, records: &[Record], machine: MachineModel) -> Option<(u64, u64)> {
    Some(match ty {
        // GNU C: the size of void and of functions is 1.
        Type::Void | Type::Function(_) | Type::Bool => (1, 1),
        Type::Int(ty) => {
            let size = u64::from(ty.bits / 8);
            (size, machine.align_of(size))
        }
        Type::BitInt(_) => size_align(&Type::Int(ty.storage(machine)?), records, machine)?,
        Type::Float(size, align) => (*size, *align),
        Type::Int128 { .. } => (16, 16),
        Type::Complex(part) => {
            size_align(part, records, machine).map(|(size, align)| (2 * size, align))?
        }
        Type::Vector(element, count) => {
            let size = size_align(element, records, machine)?.0 * count;
            (size, size)
        }
        Type::Pointer(_) => {
            let size = u64::from(machine.pointer_bits / 8);
            (size, machine.align_of(size))
        }
        Type::Array(element, length) => {
            let (size, align) = size_align(element, records, machine)?;
            (size.checked_mul((*length)?)?, align)
        }
        Type::Record(index) => {
            let layout = records[*index].layout?;
            (layout.size, layout.align)
        }
        // The model of a `va_list` uses only its first word.
        Type::VaList => (machine.va_list.size.into(), machine.va_list.align.into()),
        Type::Unknown(WIDE_LONG_DOUBLE) => {
            (machine.long_double.size.into(), machine.long_double.align.into())
        }
        Type::Vla(..) | Type::Unknown(_) => return None,
    })
}

/// The byte offsets of the `_Bool` values within `ty`, outside unions and bit-fields. At most
/// `limit` offsets are returned.
pub fn boolean_offsets(
    ty: &Type,
    records: &[Record],
    machine: MachineModel,
    limit: usize,
) -> Vec<u64> {
    let Some((size, _)) = size_align(ty, records, machine) else { return Vec::new() };
    match ty {
        Type::Bool => vec![0],
        Type::Array(element, Some(length)) => {
            let inner = boolean_offsets(element, records, machine, limit);
            let starts = (0..*length).take(limit).map(|index| size / length * index);
            starts.flat_map(|start| inner.iter().map(move |at| start + at)).take(limit).collect()
        }
        Type::Record(index) if !records[*index].union => {
            let members = records[*index].members.iter().flatten();
            let within = |member: &Member| {
                let start = member.bit / 8;
                boolean_offsets(&member.ty, records, machine, limit)
                    .into_iter()
                    .map(move |at| start + at)
            };
            members.filter(|member| member.width.is_none()).flat_map(within).take(limit).collect()
        }
        _ => Vec::new(),
    }
}

/// The path to the member `name` of `records[index]` through anonymous structures and unions, as
/// pairs of (record index, member position), innermost first.
pub(crate) fn member_path(
    records: &[Record],
    index: usize,
    name: &str,
) -> Option<Vec<(usize, usize)>> {
    records[index].members.iter().flatten().enumerate().find_map(|(position, member)| {
        let mut path = match (&member.name, &member.ty) {
            (Some(found), _) if found == name => Vec::new(),
            (None, Type::Record(inner)) => member_path(records, *inner, name)?,
            _ => return None,
        };
        path.push((index, position));
        Some(path)
    })
}

/// A member of a record or of an anonymous one within it, with its offset in bits.
pub fn find_member<'r>(
    records: &'r [Record],
    index: usize,
    name: &str,
) -> Option<(u64, &'r Member)> {
    let path = member_path(records, index, name)?;
    let mut members =
        path.iter().filter_map(|&(index, at)| records[index].members.as_ref()?.get(at));
    let member = members.next()?;
    Some((member.bit + members.map(|outer| outer.bit).sum::<u64>(), member))
}

/// The bytes of a record that hold the bit-field `name` and the bit-fields next to it. Together they are one
/// memory location (C17 3.14).
pub fn adjacent_bit_fields(
    records: &[Record],
    index: usize,
    name: &str,
) -> Option<std::ops::Range<u64>> {
    let (bit, member) = find_member(records, index, name)?;
    let (inner, at) = *member_path(records, index, name)?.first()?;
    let members = records[inner].members.as_deref()?;
    let is_field =
        |member: &&Member| !records[inner].union && member.width.is_some_and(|it| it > 0);
    let first = members[..at].iter().rev().take_while(is_field).last().unwrap_or(member);
    let last = members[at..].iter().take_while(is_field).last().unwrap_or(member);
    let outer = bit - member.bit;
    Some((outer + first.bit) / 8..(outer + last.bit + u64::from(last.width?)).div_ceil(8))
}

/// Whether a record is treated as raw bytes because it has overlapping members or bit-fields.
fn is_blob(record: &Record) -> bool {
    let members = record.members.as_deref().unwrap_or(&[]);
    record.union || members.iter().any(|member| member.width.is_some())
}

/// Whether a type contains an array.
fn has_array(ty: &Type, records: &[Record]) -> bool {
    match ty {
        Type::Array(..) | Type::Vla(..) | Type::Vector(..) => true,
        Type::Record(index) => records[*index]
            .members
            .as_deref()
            .unwrap_or(&[])
            .iter()
            .any(|member| has_array(&member.ty, records)),
        _ => false,
    }
}

/// The scalar leaves of a type in address order, covering everything but padding. Returns `None` if
/// there are more than `limit` or one is opaque.
pub fn leaves(
    ty: &Type,
    records: &[Record],
    machine: MachineModel,
    limit: usize,
) -> Option<Vec<Leaf>> {
    let mut found = Vec::new();
    add_leaves(ty, 0, "", records, machine, limit, &mut found)?;
    Some(found)
}

/// The leaves of a record that is eligible for scalar replacement: it has no arrays and only small
/// unions, whose members have no padding.
pub fn split(ty: &Type, records: &[Record], machine: MachineModel) -> Option<Vec<Leaf>> {
    if !(matches!(ty, Type::Record(_)) || ty.is_multiword())
        || has_array(ty, records)
        || !small_blobs(ty, records, machine)
    {
        return None;
    }
    leaves(ty, records, machine, 64)
}

fn small_blobs(ty: &Type, records: &[Record], machine: MachineModel) -> bool {
    let Type::Record(index) = ty else { return true };
    let record = &records[*index];
    // Another member can read that padding, which becomes unspecified only in memory.
    let has_padding =
        |member: &Member| !crate::padding::gaps(&member.ty, records, machine, 1).is_empty();
    if record.union && record.members.iter().flatten().any(has_padding) {
        return false;
    }
    if is_blob(record) {
        return record.layout.is_some_and(|layout| matches!(layout.size, 1 | 2 | 4 | 8));
    }
    record
        .members
        .as_deref()
        .unwrap_or(&[])
        .iter()
        .all(|member| small_blobs(&member.ty, records, machine))
}

fn add_leaves(
    ty: &Type,
    offset: u64,
    path: &str,
    records: &[Record],
    machine: MachineModel,
    limit: usize,
    found: &mut Vec<Leaf>,
) -> Option<()> {
    if let Some(storage) = ty.storage(machine) {
        found.push(Leaf { offset, ty: storage, float: ty.format(), path: path.to_owned() });
        return (found.len() <= limit).then_some(());
    }
    match ty {
        Type::Int128 { .. } | Type::Float(..) => {
            for (at, bits) in [(0, 64), (8, if ty.is_float() { 16 } else { 64 })] {
                let word = Type::Int(IntTy { bits, signed: false });
                add_leaves(
                    &word,
                    offset + at,
                    &format!("{path}@{at}"),
                    records,
                    machine,
                    limit,
                    found,
                )?;
            }
        }
        Type::Complex(element) | Type::Vector(element, _) => {
            let array = Type::Array(element.clone(), Some(ty.elements()?.1));
            add_leaves(&array, offset, path, records, machine, limit, found)?;
        }
        Type::Array(element, Some(length)) => {
            let size = size_align(element, records, machine)?.0;
            if *length > limit as u64 {
                return None;
            }
            for at in 0..*length {
                add_leaves(
                    element,
                    offset + at * size,
                    &format!("{path}[{at}]"),
                    records,
                    machine,
                    limit,
                    found,
                )?;
            }
        }
        Type::Record(index) => {
            let record = &records[*index];
            let layout = record.layout?;
            if is_blob(record) {
                let whole = matches!(layout.size, 1 | 2 | 4 | 8);
                let unit = if whole { layout.size } else { layout.align.min(8) };
                if layout.size / unit.max(1) > limit as u64 {
                    return None;
                }
                for at in (0..layout.size).step_by(usize::try_from(unit).ok()?) {
                    let bits = u32::try_from(unit * 8)
                        .ok()
                        .filter(|bits| matches!(bits, 8 | 16 | 32 | 64))?;
                    let path = if whole { path.to_owned() } else { format!("{path}@{at}") };
                    found.push(Leaf {
                        offset: offset + at,
                        ty: IntTy { bits, signed: false },
                        float: None,
                        path,
                    });
                }
                return (found.len() <= limit).then_some(());
            }
            for member in record.members.as_deref()? {
                if matches!(member.ty, Type::Array(_, None)) {
                    continue;
                }
                let path = match &member.name {
                    Some(name) => format!("{path}.{name}"),
                    None => path.to_owned(),
                };
                add_leaves(
                    &member.ty,
                    offset + member.bit / 8,
                    &path,
                    records,
                    machine,
                    limit,
                    found,
                )?;
            }
        }
        _ => return None,
    }
    Some(())
}
