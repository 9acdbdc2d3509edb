// SPDX-License-Identifier: Apache-2.0
//! Values that are stored like structures of machine words: `__int128`, `long double`, complex
//! numbers and vectors.

use c_sema::layout::{Leaf, leaves, size_align};
use c_sema::types::Type;
use cfa::{ExprId, HavocOrigin, Op};

use crate::places::{load, store_at};
use crate::{Emitter, Place, Slot, Val};

fn word_layout(out: &mut impl Emitter, ty: &Type) -> Vec<Leaf> {
    let machine = out.machine();
    leaves(ty, out.records(), machine, usize::MAX).expect("an arithmetic type")
}

fn load_words(out: &mut impl Emitter, place: &Place, ty: &Type) -> Vec<ExprId> {
    let layout = word_layout(out, ty);
    let load_word = |leaf: Leaf| {
        let place = place.offset(out.exprs(), leaf.offset);
        let word = load(out, &place, leaf.ty, leaf.float);
        out.constant_words().get(&word).copied().unwrap_or(word)
    };
    layout.into_iter().map(load_word).collect()
}

/// The words of an arithmetic value in address order.
pub fn words(out: &mut impl Emitter, value: Val) -> Vec<ExprId> {
    match value {
        Val::Aggregate(place, ty) if ty.is_multiword() => load_words(out, &place, &ty),
        Val::Opaque(ty, why) if ty.is_multiword() => load_words(out, &Place::Unmodelled(why), &ty),
        Val::Int(word, _) => vec![word],
        value => vec![out.integer(value).0],
    }
}

/// Saves words in temporaries that are never written again.
fn place_of_words(out: &mut impl Emitter, words: &[ExprId], ty: &Type) -> Place {
    let mut slots = Vec::new();
    for (leaf, word) in word_layout(out, ty).into_iter().zip(words) {
        let (var, value) = (out.integer_temporary(leaf.ty), out.exprs().cast(*word, leaf.ty));
        out.variable(var).float = leaf.float;
        out.emit(Op::Assign { var, value });
        if out.exprs().as_const(value).is_some() {
            let word = out.exprs().var(var, leaf.ty);
            out.constant_words().insert(word, value);
        }
        slots.push(Slot { offset: leaf.offset, var });
    }
    Place::Vars(slots.into(), 0)
}

/// The value of an arithmetic type that consists of the words, truncated as needed.
pub fn value_of_words(out: &mut impl Emitter, words: &[ExprId], ty: &Type) -> Val {
    let machine = out.machine();
    match ty.storage(machine) {
        Some(storage) => Val::Int(out.exprs().cast(words[0], storage), ty.clone()),
        None => Val::Aggregate(place_of_words(out, words, ty), ty.clone()),
    }
}

/// Emits havocs for an unmodelled value of the multiword type `ty`. `what` describes the value in
/// reports.
pub fn unmodelled(out: &mut impl Emitter, what: &str, ty: &Type) -> Val {
    let mut words = Vec::new();
    for leaf in word_layout(out, ty) {
        let var = out.integer_temporary(leaf.ty);
        out.emit(Op::Havoc { var, origin: HavocOrigin::Unmodelled { what: what.into() } });
        words.push(out.exprs().var(var, leaf.ty));
    }
    value_of_words(out, &words, ty)
}

/// Reads the multiword value at `place` into temporaries, so that later stores do not change the
/// result.
pub fn read(out: &mut impl Emitter, place: &Place, ty: &Type) -> Val {
    let words = load_words(out, place, ty);
    value_of_words(out, &words, ty)
}

/// Lowers a cast from or to a vector, which keeps the bytes; `None` if the sizes of the types
/// differ.
pub fn reinterpret(out: &mut impl Emitter, value: Val, to: &Type) -> Option<Val> {
    let machine = out.machine();
    let size = |ty| size_align(ty, out.records(), machine).map(|(size, _)| size);
    let from = value.ty();
    if size(&from) != size(to) {
        return None;
    }
    let old = words(out, value);
    let place = place_of_words(out, &old, &from);
    let words = load_words(out, &place, to);
    Some(value_of_words(out, &words, to))
}

/// Stores the words of a value, and returns that value.
pub fn write(out: &mut impl Emitter, place: &Place, value: &[ExprId], ty: &Type) -> Val {
    let stored = value_of_words(out, value, ty);
    for (leaf, word) in word_layout(out, ty).into_iter().zip(words(out, stored.clone())) {
        let place = place.offset(out.exprs(), leaf.offset);
        store_at(out, &place, word);
    }
    stored
}
