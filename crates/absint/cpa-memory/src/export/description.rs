// SPDX-License-Identifier: Apache-2.0
//! Abstract states as statements, and as conditions in C, one on a line. What C cannot say is a comment.
//!
//! ```text
//! // r points to object `ring` (size 24) at offset 0
//! 1 <= r->size && r->size <= 256
//! r->size <= cpa_bytes_left(r->bytes)
//! r->next < r->size
//! ```

use std::borrow::Cow;

use cfa::Span;
use cfa::types::{Kind, Type};
use itertools::Itertools;
use mem_invariants::{Heap, Measure, Statement};
use mem_values::Flags;
use numeric::Interval;

use super::quantities::{Cases, Column, Measured};
use super::snapshot::{Lvalue, Snapshot};
use crate::state::State;

/// The maximum number of objects that a description names as targets of a pointer.
const MAX_TARGETS: usize = 4;
/// The maximum number of quantities whose pairwise relations are described.
const MAX_RELATED: usize = 48;

/// The flags for a pointer that may not point to a live object, each with the phrase that describes
/// it.
const DEFECTS: [(Flags, &str); 5] = [
    (Flags::FOREIGN, "points to an unknown object"),
    (Flags::ZERO, "is null"),
    (Flags::UNDEFINED, "is uninitialised"),
    (Flags::NUMBER, "is a number"),
    (Flags::DANGLING, "is freed or out of scope"),
];

/// The [`statements`] that a person gets to read.
pub(crate) fn describe(states: &[&State], heap: &Heap, place: Span) -> Vec<String> {
    let machine = heap.module().machine;
    let line = |statement| match statement {
        Statement::Remark(text) => Some(format!("// {text}")),
        Statement::Stride { .. } | Statement::Terminator(..) => None,
        _ => statement.condition(machine, |quantity| quantity.in_source(machine)),
    };
    statements(states, heap, place).into_iter().filter_map(line).collect()
}

/// What holds in all `states` for the variables in scope at `place`, and for what they point to.
pub(crate) fn statements(states: &[&State], heap: &Heap, place: Span) -> Vec<Statement> {
    let (variables, mut scratch) =
        (heap.ir.declarations_at(place.file, place.start), Cow::Borrowed(heap));
    let snapshots =
        states.iter().map(|it| Snapshot::new(it, heap, &mut scratch, &heap.ir, &variables));
    let cases = Cases { snapshots: snapshots.collect(), machine: heap.module().machine };
    let columns = cases.columns();

    let (mut found, mut quantities, mut offsets) = (Vec::new(), Vec::new(), Vec::new());
    for (position, column) in columns.iter().enumerate() {
        let mut own = Vec::new();
        if let Some(ty) = column[0].ty.integer() {
            own.extend(cases.integer(column, ty));
        } else if let Some(target) = column[0].ty.target() {
            found.extend(describe_pointer(&cases, &scratch, column));
            own.extend(cases.bytes_left(column, target));
            offsets.extend(cases.offset(column).filter(|it| !it.is_constant()));
        }
        found.extend(terminators(&cases, heap, column, &columns));
        own.extend(columns[..position].iter().filter_map(|other| cases.distance(other, column)));
        // That a structure fits into its object goes without saying.
        let is_structure =
            |ty: &Type| matches!(ty.kind, Kind::Record(_) | Kind::Incomplete | Kind::Stream);
        if !column[0].ty.inner().is_some_and(is_structure) {
            found.extend(own.iter().map(|it| Statement::Range(it.quantity.clone())));
        }
        quantities.extend(own.into_iter().filter(|quantity| !quantity.is_constant()));
    }
    found.extend(quantities.iter().chain(&offsets).filter_map(|it| cases.stride(it)));
    quantities.truncate(MAX_RELATED);
    for [one, other] in quantities.iter().array_combinations() {
        found.extend(cases.relations(one, other));
    }
    // An offset stands in for the distance from a pointer that is no longer at hand.
    let is_integer = |it: &&Measured| matches!(it.quantity.measure, Measure::Integer(_));
    for (position, offset) in offsets.iter().enumerate().take(MAX_RELATED) {
        found.push(Statement::Range(offset.quantity.clone()));
        let others = quantities.iter().filter(is_integer).chain(&offsets[..position]);
        found.extend(others.flat_map(|other| cases.relations(other, offset)));
    }
    found
}

/// Whether a pointer or array is null or holds a string, and where that ends in terms of the `columns`.
fn terminators(
    cases: &Cases<'_>,
    heap: &Heap,
    text: &Column<'_>,
    columns: &[Column<'_>],
) -> Vec<Statement> {
    let element = text[0].ty.inner().and_then(Type::integer);
    if element.is_none_or(|ty| ty.bits != 8)
        || !Flags::ZERO.contains(cases.flags(text))
        || !is_string(cases, heap, text)
    {
        return Vec::new();
    }
    let path = &text[0].path;
    let mut found = vec![Statement::Terminated(path.clone())];
    let length = |(snapshot, it): (&Snapshot<'_>, &&Lvalue<'_>)| {
        snapshot.state.object(it.value.object?).terminator()?.minus(&it.value.form)
    };
    let lengths = cases.snapshots.iter().zip(text).map(length).collect::<Option<Vec<_>>>();
    let Some(lengths) = lengths.filter(|_| cases.flags(text).is_empty()) else { return found };
    if lengths.iter().all(|length| length.as_constant() == Some(0)) {
        found.push(Statement::Terminator(path.clone(), None));
    }
    for index in columns.iter().filter(|it| it[0].ty.integer().is_some()) {
        if index.iter().zip(&lengths).all(|(it, length)| it.value.form == *length) {
            found.push(Statement::Terminator(path.clone(), Some(index[0].path.clone())));
        }
    }
    found
}

/// Whether a pointer is terminated wherever it has an object.
fn is_string(cases: &Cases<'_>, heap: &Heap, pointer: &Column<'_>) -> bool {
    let is_terminated = |(Snapshot { state, .. }, it): (&Snapshot<'_>, &&Lvalue<'_>)| {
        let object = it.value.object.filter(|&index| !state.object(index).targets.is_empty());
        object.is_none_or(|index| state.is_known_terminated(index, &it.value.form))
    };
    heap.tables.interference.at_worst() == cfa_analysis::Damage::None
        && pointer.iter().any(|it| it.value.object.is_some())
        && cases.snapshots.iter().zip(pointer).all(is_terminated)
}

/// A remark on where a pointer points, and whether it is null.
fn describe_pointer(cases: &Cases<'_>, heap: &Heap, pointer: &Column<'_>) -> Vec<Statement> {
    let path = &pointer[0].path;
    let remark = |phrase: &str| Statement::Remark(format!("{} {phrase}", path.text));
    if pointer.iter().all(|it| it.value.object.is_none()) {
        let forms = Vec::from_iter(pointer.iter().map(|it| Some(it.value.form)));
        let addresses = cases.range(&forms).unwrap_or(Interval::TOP).wrap(heap.word);
        return vec![match addresses.as_constant() {
            Some(address) => Statement::Address(path.clone(), address),
            None if addresses == Interval::of_type(heap.word) => remark("may point anywhere"),
            None => {
                remark(&format!("is an address in {:#x}..{:#x}", addresses.low, addresses.high))
            }
        }];
    }
    let flags = cases.flags(pointer);
    let defects = DEFECTS.iter().filter(|(flag, _)| flags.contains(*flag));
    let mut phrases = Vec::from_iter(describe_targets(cases, heap, pointer));
    if phrases.is_empty() && flags.contains(Flags::FOREIGN | Flags::ZERO) {
        return Vec::new();
    }
    phrases.extend(defects.map(|&(_, phrase)| phrase.to_owned()));
    let mut found = vec![remark(&phrases.join(", or "))];
    if flags.is_empty() && pointer.iter().all(|it| it.is_in_bounds) {
        found.push(Statement::NotNull(path.clone()));
    }
    found
}

/// A phrase on the objects that a pointer may point to; `None` if none is known.
fn describe_targets(cases: &Cases<'_>, heap: &Heap, pointer: &Column<'_>) -> Option<String> {
    let (mut origins, mut sizes, mut offsets) = (Vec::new(), Vec::new(), Vec::new());
    for (Snapshot { state, .. }, lvalue) in cases.snapshots.iter().zip(pointer) {
        let Some(object) = lvalue.value.object.map(|index| state.object(index)) else { continue };
        let classes = heap.sets.get(object.targets).iter().map(|it| heap.class(it.class));
        let Some(limits) = classes.clone().map(|it| it.known_size()).reduce(Interval::join) else {
            continue;
        };
        let from_start = |distance| {
            object.before.plus(1, distance).map_or(Interval::TOP, |it| state.numbers.bounds(&it))
        };
        origins.extend(classes.map(|class| class.origin.filter(|_| !class.is_merged)));
        sizes.push(from_start(&object.room).meet(limits).non_empty().unwrap_or(limits));
        offsets.push(from_start(&lvalue.value.form));
    }
    let names =
        origins.iter().map(|it| it.map_or("an unknown object".into(), |it| it.describe(&heap.ir)));
    let mut names = Vec::from_iter(names.unique());
    if names.len() > MAX_TARGETS {
        let more = names.drain(MAX_TARGETS..).count();
        names.push(format!("{more} others"));
    }
    let (names, size, offset) =
        (names.join(" or "), describe_hull(sizes)?, describe_hull(offsets)?);
    let contents = if is_string(cases, heap, pointer) { "a string in " } else { "" };
    Some(format!("points to {contents}{names} (size {size}) at offset {offset}"))
}

fn describe_hull(ranges: Vec<Interval>) -> Option<String> {
    let hull = ranges.into_iter().reduce(Interval::join)?;
    Some(hull.as_constant().map_or_else(|| format!("in {hull}"), |it| it.to_string()))
}
