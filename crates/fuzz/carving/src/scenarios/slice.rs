// SPDX-License-Identifier: Apache-2.0
//! Chooses the records of a scenario: those that set up the state for a call, and those that go on with its results.

use std::collections::BTreeSet;

use super::Facts;
use super::builder::has_text;
use super::handles::Handle;
use crate::log::{Operation, Position, Source};

/// Of the earlier changes of a handle, a scenario has so many of the first, and as many of the last.
const KEPT_CHANGES: usize = 12;
/// The most records that are looked at for one handle, in either direction.
const MAX_SCANNED: usize = 400;
/// The most later calls, and the most of them that have texts of their own.
const MAX_LATER_CALLS: usize = 24;
const MAX_LATER_TEXTS: usize = 3;
/// The most records of a scenario.
const MAX_RECORDS: usize = 160;

/// Which of the earlier changes of a handle a scenario has.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum History {
    /// Not those with another handle that has been cleaned up since. They tend to belong to an earlier test.
    Live,
    All,
}

/// The positions of the records of the scenario around the call at `target`; `None` if they are too many.
pub(super) fn around(
    facts: &Facts,
    target: Position,
    history: History,
) -> Option<BTreeSet<Position>> {
    let mut pending = later_records(facts, target);
    pending.extend(earlier_changes(facts, Handle::Global, target, target, history));
    pending.push(target);
    let mut chosen = BTreeSet::new();
    while let Some(position) = pending.pop() {
        if chosen.len() == MAX_RECORDS {
            return None;
        } else if !chosen.insert(position) {
            continue;
        }
        for operand in facts.log.records[position].operands() {
            pending.extend(if let Source::Result(it) = operand.source { Some(it) } else { None });
        }
        for &handle in &facts.handles.of[position].taken {
            // After the target, a clean-up does without the changes that were too many to be followed.
            let end = if facts.handles.of[position].is_clean_up {
                position.min(target)
            } else {
                position
            };
            pending.extend(earlier_changes(facts, handle, end, target, history));
        }
    }
    Some(chosen)
}

/// The records before `position` that have given a `handle` its state.
fn earlier_changes(
    facts: &Facts,
    handle: Handle,
    position: Position,
    target: Position,
    history: History,
) -> Vec<Position> {
    let handles = &facts.handles;
    let is_over = |other: Handle| {
        let last = handles.users(other, position.min(target)).0.last();
        other != handle && last.is_some_and(|&it| handles.of[it].is_clean_up)
    };
    let is_change = |&it: &Position| {
        let own = &handles.of[it];
        facts.scanned.update(|count| count + 1);
        let is_stale =
            history == History::Live && it < target && own.taken.iter().any(|&it| is_over(it));
        own.changed.contains(&handle) && !is_stale
    };
    let mut users = handles.users(handle, position).0;
    // A variable of the test may be used again after a clean-up. What the library returns is then gone, or was shared.
    if !matches!(handle, Handle::Result(_)) {
        let since = users.iter().rev().take(MAX_SCANNED).position(|&it| handles.of[it].is_clean_up);
        users = &users[since.map_or(0, |count| users.len() - count)..];
    }
    let first = users.iter().copied().take(MAX_SCANNED).filter(is_change).take(KEPT_CHANGES);
    let last = users.iter().copied().rev().take(MAX_SCANNED).filter(is_change).take(KEPT_CHANGES);
    first.chain(last).collect()
}

/// The records after `target` that go on with what it has made or changed, up to their clean-up.
fn later_records(facts: &Facts, target: Position) -> Vec<Position> {
    let (handles, own) = (&facts.handles, &facts.handles.of[target]);
    let is_made = |handle: &Handle| *handle == Handle::Result(target);
    let mut own = Vec::from_iter(own.changed.iter().copied().chain(own.result.filter(is_made)));
    let (mut followed, mut chosen, mut position) = (own.clone(), Vec::new(), target);
    let (mut calls, mut texts, mut wants_only_clean_up) = (0, 0, false);
    for _ in 0..MAX_SCANNED {
        let next = followed.iter().filter_map(|&it| handles.users(it, position).1.first());
        let Some(&next) = next.min() else { break };
        let (record, involved) = (&facts.log.records[next], &handles.of[next]);
        position = next;
        if !involved.taken.iter().any(|it| followed.contains(it)) {
            // A buffer is filled anew.
            followed.retain(|it| !involved.changed.contains(it));
            continue;
        }
        match &record.operation {
            Operation::Load { tells_kind, .. } => chosen.extend(tells_kind.then_some(next)),
            Operation::Call(_) if involved.is_clean_up => {
                chosen.push(next);
                let count = own.len();
                own.retain(|it| !involved.taken.contains(it));
                if own.len() < count && own.iter().all(|&it| handles.users(it, next).1.is_empty()) {
                    break;
                }
            }
            _ => {
                texts += usize::from(record.call().is_some_and(|it| has_text(facts, it)));
                calls += 1;
                wants_only_clean_up |= calls > MAX_LATER_CALLS || texts > MAX_LATER_TEXTS;
                if wants_only_clean_up && may_move_ownership(facts, next) {
                    break;
                } else if !wants_only_clean_up {
                    chosen.push(next);
                    let new = involved.changed.iter().copied().chain(involved.result);
                    followed.extend(Vec::from_iter(new.filter(|it| !followed.contains(it))));
                }
            }
        }
    }
    chosen
}

/// Whether the record at a `position` may decide who has to free an object, so that no clean-up is safe without it.
pub(super) fn may_move_ownership(facts: &Facts, position: Position) -> bool {
    let (record, own) = (&facts.log.records[position], &facts.handles.of[position]);
    let gives_away = record.operands().iter().any(
        |it| matches!(it.source, Source::Object(id) if facts.log.objects[id].is_freed_by_library),
    );
    let is_store = matches!(record.operation, Operation::Store { .. });
    !own.changed.is_empty() && (own.taken.len() > 1 || is_store || gives_away)
}
