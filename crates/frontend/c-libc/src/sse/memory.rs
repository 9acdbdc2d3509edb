// SPDX-License-Identifier: Apache-2.0
//! The instructions that access memory other than by an assignment of C.

use c_expand::{Place, Val, places, words};
use c_sema::types::{Type, int};

use super::{lanes, unsigned, vector};
use crate::caller::or_unsupported;
use crate::{Call, Caller};

#[derive(Clone, Copy)]
enum Access {
    /// Loads the half of a vector with this number.
    LoadHalf(usize),
    /// Stores the half of a vector with this number.
    StoreHalf(usize),
    /// Stores a value and bypasses the cache.
    NonTemporal,
    /// Stores the bytes for which a mask has the highest bit set.
    Masked,
}

/// Expands a builtin for such an instruction; `None` for other functions.
pub(crate) fn access(out: &mut impl Caller, call: &Call<'_>) -> Option<Val> {
    let access = match call.name.strip_prefix("__builtin_")? {
        "nontemporal_store" => Access::NonTemporal,
        other => match other.strip_prefix("ia32_")? {
            "loadlps" | "loadlpd" => Access::LoadHalf(0),
            "loadhps" | "loadhpd" => Access::LoadHalf(1),
            "storelps" => Access::StoreHalf(0),
            "storehps" => Access::StoreHalf(1),
            "movnti" | "movnti64" | "movntq" | "movntdq" | "movntps" | "movntpd" => {
                Access::NonTemporal
            }
            "maskmovdqu" | "maskmovq" => Access::Masked,
            _ => return None,
        },
    };
    let (pointers, values): (Vec<_>, Vec<_>) =
        out.values(&[]).into_iter().partition(Val::is_pointer_like);
    let result = perform(out, access, &pointers, &values);
    Some(or_unsupported(out, call.name, result))
}

fn perform(out: &mut impl Caller, access: Access, pointers: &[Val], values: &[Val]) -> Option<Val> {
    let [Val::Int(address, Type::Pointer(target))] = pointers else { return None };
    let place = Place::Memory(*address);
    match (access, values) {
        (Access::LoadHalf(half), [value]) => {
            let mut halves = lanes(out, value, unsigned(64))?;
            *halves.get_mut(half)? = places::load(out, &place, unsigned(64), None);
            let result = vector(out, &halves, int(64, false));
            return Some(out.convert(result, &value.ty()));
        }
        (Access::StoreHalf(half), [value]) => {
            let half = *lanes(out, value, unsigned(64))?.get(half)?;
            places::store_at(out, &place, half);
        }
        (Access::NonTemporal, [value]) => {
            let ty = value.ty();
            if !matches!(ty, Type::Vector(..)) && (ty != **target || !ty.is_real()) {
                return None;
            }
            c_expand::arith::check_alignment(out, *address, &ty);
            let value = out.words(value.clone());
            words::write(out, &place, &value, &ty);
        }
        (Access::Masked, [value, mask]) => {
            let (bytes, mask) = (lanes(out, value, unsigned(8))?, lanes(out, mask, unsigned(8))?);
            for (offset, (byte, mask)) in (0..).zip(bytes.into_iter().zip(mask)) {
                let is_stored = out.exprs().outside(mask, 0, i8::MAX.into());
                let place = place.offset(out.exprs(), offset);
                out.when(is_stored, |out| places::store_at(out, &place, byte));
            }
        }
        _ => return None,
    }
    Some(Val::Void)
}
