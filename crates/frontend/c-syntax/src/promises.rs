// SPDX-License-Identifier: Apache-2.0
//! The attributes by which a program promises something to the compiler (GCC manual, "Common
//! Function Attributes"; "Attributes in Clang").
//!
//! This module reads them, and `c_sema::promises` gives them a meaning.

use cfa::FlexibleArrays;

use crate::attributes::{constant, parts};
use crate::text::identifier_at;

/// The names of the attributes that are read as a [`Promise`].
const NAMES: [&str; 25] = [
    "access",
    "align_value",
    "alloc_align",
    "alloc_size",
    "assume",
    "assume_aligned",
    "const",
    "counted_by",
    "counted_by_or_null",
    "format",
    "malloc",
    "musttail",
    "noescape",
    "nonnull",
    "nonnull_if_nonzero",
    "null_terminated_string_arg",
    "pure",
    "reproducible",
    "returns_nonnull",
    "returns_twice",
    "sentinel",
    "sized_by",
    "sized_by_or_null",
    "strict_flex_array",
    "unsequenced",
];

/// Whether an attribute, named without its underscores, is read as a [`Promise`].
pub fn is_promise(name: &str) -> bool {
    NAMES.contains(&name)
}

/// The position of a parameter, counted from 0.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct Position(pub usize);

/// The first operand of gcc's attribute `access`: how a function accesses the memory behind a
/// pointer argument.
#[derive(Clone, Copy, PartialEq, Debug)]
pub enum AccessMode {
    /// `read_only`: the function only reads the memory.
    Read,
    /// `write_only` or `read_write`: the function may write the memory.
    Write,
    /// `none`: the function does not access the memory.
    None,
}

/// An attribute that names the member which holds the length of an array or pointer member:
/// `counted_by`, `sized_by`, or one of them with the suffix `_or_null`.
#[derive(Clone, PartialEq, Debug)]
pub struct Count {
    /// The member that holds the count.
    pub member: String,
    /// Whether the count is in bytes instead of elements.
    pub is_in_bytes: bool,
    /// Whether the pointer may be null with any count.
    pub may_be_null: bool,
}

/// A parsed attribute that states something about calls, arguments or the lengths of members, such
/// as `nonnull(1)`.
#[derive(Clone, PartialEq, Debug)]
pub enum Promise {
    /// `access(mode, pointer, size)`
    Access(AccessMode, Position, Option<Position>),
    /// `nonnull(pointer, ..)`; without operands it concerns all pointers.
    Nonnull(Vec<Position>),
    /// `nonnull_if_nonzero(pointer, size, ..)`: the pointer argument may be null only if one of the
    /// sizes is 0.
    NonnullIfNonzero(Position, Vec<Position>),
    /// clang's `_Nullable` at a parameter.
    Nullable(Position),
    /// `null_terminated_string_arg(pointer)`
    String(Position),
    /// `returns_nonnull`
    ReturnsNonnull,
    /// `returns_twice`
    ReturnsTwice,
    /// `malloc` without operands: no other pointer points to the object of the result.
    Malloc,
    /// `malloc(deallocator, pointer)`: the named function releases the result, which it takes at
    /// this position.
    Deallocator(String, Position),
    /// `alloc_size(factor, ..)`: the size of the returned object is the product of these arguments.
    AllocSize(Vec<Position>),
    /// `counted_by` or a similar attribute, which names the member that holds this member's length.
    Count(Count),
    /// `strict_flex_array(level)`
    StrictFlexArray(FlexibleArrays),
    /// `assume(condition)`, with the offset of the word `assume`.
    Assume(u32),
    /// `musttail`: the call in a `return` statement must be a tail call.
    MustTail,
    /// The named attribute is not modelled, at least not with its operands.
    Other(&'static str),
}

impl Promise {
    /// Reads the attribute whose name is at the offset `at` and is followed by `rest`; `None` if it
    /// is no promise.
    pub(crate) fn read(name: &str, at: u32, rest: &str) -> Option<Self> {
        let name = NAMES.into_iter().find(|known| *known == name)?;
        Some(Self::with_operands(name, at, &operands(rest)).unwrap_or(Self::Other(name)))
    }

    fn with_operands(name: &str, at: u32, operands: &[&str]) -> Option<Self> {
        Some(match (name, operands) {
            ("access", [mode, pointer, size @ ..]) => {
                let mode = match mode.trim_matches('_') {
                    "read_only" => AccessMode::Read,
                    "write_only" | "read_write" => AccessMode::Write,
                    "none" => AccessMode::None,
                    _ => return None,
                };
                Self::Access(mode, position(pointer)?, positions(size)?.pop())
            }
            ("nonnull", pointers) => Self::Nonnull(positions(pointers)?),
            ("nonnull_if_nonzero", [pointer, sizes @ ..]) => {
                Self::NonnullIfNonzero(position(pointer)?, positions(sizes)?)
            }
            ("null_terminated_string_arg", [pointer]) => Self::String(position(pointer)?),
            ("returns_nonnull", []) => Self::ReturnsNonnull,
            ("returns_twice", []) => Self::ReturnsTwice,
            ("malloc", []) => Self::Malloc,
            ("malloc", [function]) => Self::Deallocator(identifier(function)?, Position(0)),
            ("malloc", [function, pointer]) => {
                Self::Deallocator(identifier(function)?, position(pointer)?)
            }
            ("alloc_size", factors) => Self::AllocSize(positions(factors)?),
            ("counted_by" | "counted_by_or_null" | "sized_by" | "sized_by_or_null", [member]) => {
                Self::Count(Count {
                    member: identifier(member)?,
                    is_in_bytes: name.starts_with("sized_by"),
                    may_be_null: name.ends_with("_or_null"),
                })
            }
            ("strict_flex_array", [level]) => Self::StrictFlexArray(match constant(level)? {
                0 => FlexibleArrays::AnyLength,
                1 => FlexibleArrays::ZeroOrOne,
                2 => FlexibleArrays::Zero,
                _ => FlexibleArrays::Incomplete,
            }),
            ("assume", _) => Self::Assume(at),
            ("musttail", []) => Self::MustTail,
            _ => return None,
        })
    }
}

/// The operands in the parentheses with which a text starts.
fn operands(text: &str) -> Vec<&str> {
    let Some(list) = text.trim_start().strip_prefix('(') else { return Vec::new() };
    let mut depth = 1;
    let end = list.bytes().position(|byte| {
        depth += i32::from(byte == b'(') - i32::from(byte == b')');
        depth == 0
    });
    let all = parts(&list[..end.unwrap_or(list.len())]);
    all.into_iter().map(str::trim).filter(|operand| !operand.is_empty()).collect()
}

fn position(operand: &str) -> Option<Position> {
    let number = constant(operand.trim_end_matches(['u', 'U', 'l', 'L']))?;
    Some(Position(number.checked_sub(1)? as usize))
}

fn positions(operands: &[&str]) -> Option<Vec<Position>> {
    operands.iter().copied().map(position).collect()
}

fn identifier(operand: &str) -> Option<String> {
    (identifier_at(operand, 0) == operand).then(|| operand.to_owned())
}
