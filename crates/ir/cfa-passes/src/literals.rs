// SPDX-License-Identifier: Apache-2.0
//! String literals and constant compound literals may share their storage (C17 6.4.5p7, 6.5.2.5p7).
//!
//! They are never written, so only a comparison can tell. Each has an object of its own, and pointers
//! into two of them that may overlap are equal or not by an unmodelled choice.

use std::collections::BTreeMap;
use std::ops::Neg;

use cfa::{CmpOp, ExprId, ExprKind, HavocOrigin, Module, ObjectId, ObjectOp, Op};
use cfa_analysis::memory::{Offset, Partition, Pointer, Provenance};
use itertools::Itertools;
use rustc_hash::FxHashMap;

use crate::havoc::{Rewrite, rewrite_with_havocs};

/// The unmodelled value on which a counterexample depends if it compares pointers into literals
/// that may overlap.
pub const OVERLAP_OF_LITERALS: &str = "whether literals share their storage";

/// With more literals than this, a pointer is tested against one range that includes them all.
const MAX_RANGES: usize = 8;

/// A string literal or constant compound literal, which C permits to share its storage with other
/// literals.
#[derive(Clone)]
pub struct Literal {
    /// The literal's contents, if they are known.
    pub bytes: Option<Vec<u8>>,
}

impl Literal {
    /// Whether `other` may start `distance` bytes after this literal and share a byte with it.
    pub fn may_overlap(&self, other: &Self, distance: i128) -> bool {
        let (Some(own), Some(others)) = (&self.bytes, &other.bytes) else { return true };
        let (first, second) = if distance < 0 { (others, own) } else { (own, others) };
        let Ok(start) = usize::try_from(distance.abs()) else { return false };
        start < first.len() && first[start..].iter().zip(second).all(|(a, b)| a == b)
    }

    /// The literal's contents, if they have a null character at the end and nowhere else.
    fn as_string(&self) -> Option<&[u8]> {
        let bytes = self.bytes.as_deref()?;
        let (last, others) = bytes.split_last()?;
        (*last == 0 && !others.contains(&0)).then_some(bytes)
    }
}

/// A literal that a pointer may point into.
struct Target<'l> {
    object: ObjectId,
    literal: &'l Literal,
    /// The literal's contents, if they are one null-terminated string; see [`Literal::as_string`].
    string: Option<&'l [u8]>,
}

impl Target<'_> {
    /// A byte that any overlapping literal must have too, used as a key to find candidates quickly:
    /// the first common byte if the other literal starts `distance` bytes later, or for an unknown
    /// distance the last character of a string. `None` if no such byte is known.
    fn shared_byte(&self, distance: Option<i128>) -> Option<u8> {
        match distance {
            Some(distance) => {
                self.literal.bytes.as_ref()?.get(usize::try_from(distance.max(0)).ok()?).copied()
            }
            None => self.string?.iter().nth_back(1).copied(),
        }
    }

    /// Whether the literal may overlap `other` at any distance. Linkers merge a string into the end
    /// of another.
    fn may_overlap_anywhere(&self, other: &Self) -> bool {
        if let (Some(own), Some(others)) = (self.string, other.string) {
            // The null character of the one that ends first must be that of the other.
            return own.iter().rev().zip(others.iter().rev()).all(|(a, b)| a == b);
        }
        let (Some(own), Some(others)) = (&self.literal.bytes, &other.literal.bytes) else {
            return true;
        };
        let mut distances = 1 - others.len() as i128..own.len() as i128;
        distances.any(|distance| self.literal.may_overlap(other.literal, distance))
    }
}

/// Lets the comparisons of pointers into literals that may overlap have either result.
pub(crate) fn over_approximate(
    module: &mut Module,
    literals: &BTreeMap<ObjectId, Literal>,
    partition: &Partition,
    provenance: &mut Provenance,
) {
    let comparisons = &partition.placement.literal_comparisons;
    if comparisons.is_empty() {
        return;
    }
    let (edges, startup) = (module.reachable_edges(), module.startup_edges().into_iter().collect());
    provenance.update(module, partition.regions.len(), &edges, &startup);
    let (mut overlaps, mut by_pointers) = (Overlaps::default(), FxHashMap::default());
    for &id in comparisons {
        let ExprKind::Cmp(CmpOp::Eq | CmpOp::Ne, left, right) = module.exprs.get(id).kind else {
            continue;
        };
        let pointers = [left, right].map(|pointer| provenance.value(module, pointer));
        let objects = by_pointers
            .entry(pointers)
            .or_insert_with_key(|pointers| overlapping(module, literals, provenance, pointers));
        if !objects[0].is_empty() {
            overlaps.insert(id, objects.clone());
        }
    }
    if overlaps.is_empty() {
        return;
    }
    rewrite_with_havocs(
        module,
        &edges,
        |_, id| overlaps.contains_key(&id),
        |rewrite, op| {
            for expr in op.operands_mut() {
                *expr = with_overlaps(rewrite, &overlaps, *expr);
            }
        },
    );
}

/// For each comparison, the literals of each operand that may overlap one of the other operand.
type Overlaps = FxHashMap<ExprId, [Vec<ObjectId>; 2]>;

fn overlapping(
    module: &Module,
    literals: &BTreeMap<ObjectId, Literal>,
    provenance: &Provenance,
    [left, right]: &[Pointer; 2],
) -> [Vec<ObjectId>; 2] {
    let targets = |pointer: &Pointer| {
        let declared = pointer.objects().filter_map(|object| provenance.objects[object].declared);
        Vec::from_iter(declared.filter_map(|object| {
            let literal = literals.get(&object)?;
            Some(Target { object, literal, string: literal.as_string() })
        }))
    };
    let signed = cfa::IntTy { signed: true, ..module.machine.size_type() };
    let distance = match (left.offset, right.offset) {
        (Offset::Constant(a), Offset::Constant(b)) => Some(signed.wrap(a - b)),
        _ => None,
    };
    let (ones, others) = (targets(left), targets(right));
    [with_partner(&ones, &others, distance), with_partner(&others, &ones, distance.map(Neg::neg))]
}

/// The literals in `ones` that a different literal in `others` may overlap by starting `distance`
/// bytes later. `None` stands for any distance.
fn with_partner(
    ones: &[Target<'_>],
    others: &[Target<'_>],
    distance: Option<i128>,
) -> Vec<ObjectId> {
    let by_byte =
        others.iter().into_group_map_by(|other| other.shared_byte(distance.map(Neg::neg)));
    let has_partner = |one: &&Target<'_>| {
        let may_coincide = |other: &Target<'_>| match distance {
            _ if one.object == other.object => false,
            Some(distance) => one.literal.may_overlap(other.literal, distance),
            None => one.may_overlap_anywhere(other),
        };
        match one.shared_byte(distance) {
            None => others.iter().any(may_coincide),
            byte => [None, byte]
                .iter()
                .filter_map(|it| by_byte.get(it))
                .flatten()
                .copied()
                .any(may_coincide),
        }
    };
    ones.iter().filter(has_partner).map(|one| one.object).collect()
}

fn with_overlaps(rewrite: &mut Rewrite<'_>, overlaps: &Overlaps, id: ExprId) -> ExprId {
    if let Some(known) = rewrite.rewritten.get(&(id, true)) {
        return *known;
    }
    let old = Vec::from_iter(rewrite.module.exprs.operands(id));
    let new = Vec::from_iter(old.iter().map(|&operand| with_overlaps(rewrite, overlaps, operand)));
    let mut expr = if new == old { id } else { rewrite.module.exprs.with_operands(id, &new) };
    if let Some(objects) = overlaps.get(&id) {
        let coincide = coincidence(rewrite, [new[0], new[1]], objects);
        let exprs = &mut rewrite.module.exprs;
        expr = if matches!(exprs.get(id).kind, ExprKind::Cmp(CmpOp::Eq, ..)) {
            exprs.or(expr, coincide)
        } else {
            let are_apart = exprs.not(coincide);
            exprs.and(expr, are_apart)
        };
    }
    rewrite.rewritten.insert((id, true), expr);
    expr
}

/// Builds the condition that two `pointers` are equal because literals share their storage. It is
/// an unmodelled choice if each pointer lies in one of its `objects` and the two objects differ,
/// and is false otherwise.
fn coincidence(
    rewrite: &mut Rewrite<'_>,
    pointers: [ExprId; 2],
    objects: &[Vec<ObjectId>; 2],
) -> ExprId {
    let word = rewrite.module.machine.size_type();
    let pointers = pointers.map(|pointer| rewrite.module.exprs.cast(pointer, word));
    let [left, right] = [0, 1].map(|side| lies_in(rewrite, pointers[side], &objects[side]));
    let value = rewrite.module.exprs.and(left, right);
    let ty = rewrite.module.exprs.ty(value);
    let var = rewrite.temporary("overlap", ty);
    let (zero, read) = (rewrite.module.exprs.constant(ty, 0), rewrite.module.read(var));
    let origin = HavocOrigin::Unmodelled { what: OVERLAP_OF_LITERALS.into() };
    rewrite.prelude.extend([
        Op::Assign { var, value: zero },
        ObjectOp::UnlessSameObject(pointers, Op::Assign { var, value }).into(),
        ObjectOp::When(read, Op::Havoc { var, origin }).into(),
    ]);
    read
}

/// Builds the condition that `pointer` lies in or at the end of one of `objects`, which are in
/// ascending order. With many objects, the condition tests one range that spans them all.
fn lies_in(rewrite: &mut Rewrite<'_>, pointer: ExprId, objects: &[ObjectId]) -> ExprId {
    let group_size = if objects.len() > MAX_RANGES { objects.len() } else { 1 };
    let mut result = rewrite.module.exprs.truth_const(false);
    for group in objects.chunks(group_size) {
        let [first, last] =
            [group[0], group[group.len() - 1]].map(|id| &rewrite.module.objects[id.index()]);
        let (low, high) = (first.addr, last.addr + last.size);
        let exprs = &mut rewrite.module.exprs;
        let is_outside = exprs.outside(pointer, low.into(), high.into());
        let is_inside = exprs.not(is_outside);
        result = exprs.or(result, is_inside);
    }
    result
}
