// SPDX-License-Identifier: Apache-2.0
//! A case split on the literals that a format may be.
//!
//! If `c_libc::format_flow` finds three literals, and the first two take the same arguments, the code is
//!
//! ```c
//! if (format == "no %s" || format == "bad %s") { /* as for "%s" */ }
//! else if (format == "line %d") { /* as for "%d" */ }
//! else { /* for any format */ }
//! ```
//!
//! Each test is exact, so a literal that the analysis has missed costs only precision. The pointer is
//! compared through a ghost variable: what matters is which literal it is derived from, and not
//! whether literals share their storage.

use crate::format_flow::{Literal, PossibleFormats};
use c_sema::types::Type;
use cfa::{CmpOp, ExprId, NodeId};

use crate::Caller;
use crate::format::Specification;
use crate::translations::LastTranslation;

/// The maximum length of a format literal whose copies are recognised at run time. The limit is
/// needed because the characters are compared one by one.
const MAX_COPIED: usize = 128;
/// The maximum number of characters that one call compares to recognise copies.
const MAX_COMPARED: usize = 4096;

/// The format argument of a call: its run-time pointer, and the literals that it may denote.
pub(crate) struct Format {
    /// The value of the format argument, unless it is a literal that needs no storage.
    pub(crate) pointer: Option<ExprId>,
    pub(crate) possible: PossibleFormats,
}

/// How a translation of a format literal by `gettext` is treated in a case split on the format.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Translations {
    /// The translation shares all that matters with the literal, and belongs to the literal's case.
    SameCase,
    /// The translation shares too little with the literal, and is treated like any other string.
    OtherCase,
}

/// One branch of a case split on a format: the literals that have the same key.
struct Case<'l, Key> {
    key: Key,
    literals: Vec<&'l Literal>,
}

/// Emits a run-time case split on which literal a format is. `classify` groups the literals by key,
/// and `emit` generates the branch for each key. Unless these branches cover all executions, `emit`
/// is also called with `None` for all other formats.
pub(crate) fn by_cases<C: Caller, Key: PartialEq>(
    out: &mut C,
    Format { pointer, possible }: &Format,
    translations: Translations,
    classify: impl Fn(&Literal) -> Option<Key>,
    mut emit: impl FnMut(&mut C, Option<Key>),
) {
    let is_translated = !possible.messages.is_empty() && LastTranslation::is_needed(out);
    let mut is_complete =
        possible.is_complete && !(is_translated && translations == Translations::OtherCase);
    let mut cases: Vec<Case<'_, Key>> = Vec::new();
    // A search that has overflowed has lost track of the format, and of what is copied.
    let mut room = if possible.is_full() { 0 } else { MAX_COMPARED };
    let mut has_room = |literal: &Literal| {
        let is_compared = literal.is_copied && literal.units.len() <= MAX_COPIED;
        let rest = room.checked_sub(if is_compared { literal.units.len() } else { 0 });
        rest.inspect(|&rest| room = rest).is_some()
    };
    for literal in &possible.literals {
        let Some(key) = classify(literal).filter(|_| possible.is_complete || has_room(literal))
        else {
            is_complete = false;
            continue;
        };
        match cases.iter_mut().find(|case| case.key == key) {
            Some(case) => case.literals.push(literal),
            None => cases.push(Case { key, literals: vec![literal] }),
        }
    }
    if is_complete && cases.len() == 1 {
        return emit(out, cases.pop().map(|case| case.key));
    }
    let (Some(pointer), false) = (*pointer, cases.is_empty()) else { return emit(out, None) };
    // If the tests recognise all literals, the last case needs none.
    is_complete &= !is_translated && !possible.literals.iter().any(|literal| literal.is_copied);
    let otherwise = if is_complete { cases.pop().map(|case| case.key) } else { None };

    let entries = Vec::from_iter(cases.iter().map(|_| out.fresh()));
    let mut targets = Vec::new();
    for (case, &entry) in cases.iter().zip(&entries) {
        targets.extend(case.literals.iter().map(|&literal| (literal, entry)));
    }
    let (copied, addressed): (Vec<_>, Vec<_>) =
        targets.into_iter().partition(|(literal, _)| literal.is_copied);
    let identity = in_ghost(out, pointer);
    jump_by_address(out, identity, &addressed);
    if is_translated && translations == Translations::SameCase {
        let last = LastTranslation::of(out);
        let (translation, message) = last.values(out);
        let is_last = out.exprs().cmp(CmpOp::Eq, identity, translation);
        out.when(is_last, |out| {
            let message = in_ghost(out, message);
            jump_by_address(out, message, &addressed);
        });
    }
    for (literal, entry) in copied {
        jump_if_copy(out, pointer, literal, entry);
    }

    let after = out.fresh();
    emit(out, otherwise);
    out.flow_to(after);
    for (case, entry) in cases.into_iter().zip(entries) {
        out.resume(entry);
        emit(out, Some(case.key));
        out.flow_to(after);
    }
}

/// Saves a pointer in a ghost variable.
fn in_ghost(out: &mut impl Caller, pointer: ExprId) -> ExprId {
    let word = out.machine().size_type();
    let var = out.integer_temporary(word);
    out.variable(var).ghost = true;
    out.emit(cfa::Op::Assign { var, value: pointer });
    out.exprs().var(var, word)
}

/// Jumps to the node of the literal that `pointer` points to, and continues if there is none.
fn jump_by_address(out: &mut impl Caller, pointer: ExprId, targets: &[(&Literal, NodeId)]) {
    for &(literal, target) in targets {
        let Some(address) = out.literal_address(literal) else { continue };
        let (is_equal, next) = (out.exprs().cmp(CmpOp::Eq, pointer, address), out.fresh());
        out.branch(is_equal, target, next);
        out.resume(next);
    }
}

/// The positions of the conversions `d` and `i` among the `units` of a format. The two mean the same to `printf`.
fn decimal_conversions(units: &[i128]) -> Vec<usize> {
    let text = Vec::from_iter(units.iter().map(|&unit| u8::try_from(unit).unwrap_or(b'?')));
    let (mut rest, mut found) = (&text[..], Vec::new());
    while let Some(percent) = rest.iter().position(|&it| it == b'%') {
        rest = &rest[percent + 1..];
        let Some(Specification { conversion, .. }) = Specification::take(&mut rest) else { break };
        found.extend(matches!(conversion, b'd' | b'i').then_some(text.len() - rest.len() - 1));
    }
    found
}

/// Jumps to `target` if the string at `pointer` is the same format as a literal, and otherwise continues.
fn jump_if_copy(out: &mut impl Caller, pointer: ExprId, literal: &Literal, target: NodeId) {
    let length = literal.units.iter().take_while(|&&unit| unit != 0).count();
    if length > MAX_COPIED {
        return;
    }
    let (ty, differs) = (literal.character, out.fresh());
    let decimals = decimal_conversions(&literal.units[..length]);
    for (index, &unit) in literal.units[..length].iter().chain(&[0]).enumerate() {
        let address = out.exprs().displace(pointer, index as i128 * i128::from(ty.bits / 8));
        let character = out.read(address, &Type::Int(ty));
        let character = out.words(character)[0];
        out.check(cfa::Check::Initialised(character));
        let (mut unit, next) = (ty.wrap(unit), out.fresh());
        if decimals.contains(&index) {
            let (is_d, otherwise) = (out.exprs().equals(character, b'd'.into()), out.fresh());
            out.branch(is_d, next, otherwise);
            out.resume(otherwise);
            unit = b'i'.into();
        }
        let is_equal = out.exprs().equals(character, unit);
        out.branch(is_equal, next, differs);
        out.resume(next);
    }
    out.flow_to(target);
    out.resume(differs);
}
