// SPDX-License-Identifier: Apache-2.0
//! Violation witnesses with threads (format 2.2).
//!
//! Thread 0 runs `main`, and thread k is created by the k-th listed call of `pthread_create`. The
//! schedule is the order of the statements that synchronise or access shared memory. The format
//! cannot name a switch within a statement, and the inputs are left to the validator too.

use std::collections::{BTreeMap, BTreeSet};

use cpa_core::interleaving::{Action, Ending, Event, Interleaving, ThreadId};

use super::positions::{Positions, call_within};
use super::waypoints::{Passage, Segment, Waypoint};
use crate::source::SourceMap;

/// The segments for an interleaving. The error says why the format cannot describe it.
pub(super) fn segments(
    positions: &Positions<'_>,
    map: &SourceMap<'_>,
    interleaving: &Interleaving,
) -> Result<Vec<Segment>, &'static str> {
    const FOREIGN_THREAD: &str = "the format knows only the threads of pthread_create";
    let (program, all) = (positions.program, &interleaving.events);
    let (events, targets) = match interleaving.ending {
        Ending::Failure { .. } => {
            let (last, earlier) = all.split_last().ok_or(super::NO_END)?;
            (Vec::from_iter(earlier), vec![last])
        }
        Ending::Race { own, other } => {
            let (first, second) = (own.min(other), own.max(other));
            (before_race(all, first, second), vec![&all[first], &all[second]])
        }
        Ending::Deadlock => return Err("the format cannot describe a deadlock"),
    };
    let mut numbers = BTreeMap::from([(ThreadId::MAIN, 0)]);
    // By thread and function. A statement may have many events, but starts only once.
    let mut latest_statements = BTreeMap::new();
    let mut segments = Vec::new();
    for event in events {
        let thread = Some(*numbers.get(&event.thread).ok_or(FOREIGN_THREAD)?);
        let started = positions.statement_just_before(event.span).filter(|&statement| {
            let key = (event.thread, map.function_at(statement));
            program.is_users(statement)
                && latest_statements.insert(key, statement) != Some(statement)
        });
        let waypoint = match event.action {
            Action::Creates(child) => {
                numbers.insert(child, numbers.len());
                let call = call_within(program, event.span, "pthread_create");
                Some(Waypoint::new(Passage::Call, call.ok_or(FOREIGN_THREAD)?))
            }
            Action::Synchronises | Action::Accesses(_) => {
                started.map(|statement| Waypoint::new(Passage::Statement, statement))
            }
            Action::Starts(..) | Action::IsBlocked | Action::Fails => None,
        };
        segments.extend(waypoint.map(|waypoint| vec![Waypoint { thread, ..waypoint }]));
    }
    let mut last = Segment::new();
    for event in targets {
        let thread = Some(*numbers.get(&event.thread).ok_or(FOREIGN_THREAD)?);
        let target = Waypoint::new(Passage::Target, positions.target(event.span));
        last.push(Waypoint { thread, ..target });
    }
    segments.push(last);
    Ok(segments)
}

/// The events that lead to a state in which both accesses of a race are next. The thread of the
/// `first` access waits there. Only the thread of the `second` one and its creators go on.
fn before_race(events: &[Event], first: usize, second: usize) -> Vec<&Event> {
    let mut needed = BTreeSet::from([events[second].thread]);
    let mut between = Vec::new();
    for event in events[first..second].iter().skip(1).rev() {
        if matches!(event.action, Action::Creates(child) if needed.contains(&child)) {
            needed.insert(event.thread);
        }
        if needed.contains(&event.thread) {
            between.push(event);
        }
    }
    events[..first].iter().chain(between.into_iter().rev()).collect()
}
