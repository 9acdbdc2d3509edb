// SPDX-License-Identifier: Apache-2.0
//! The schedule of a counterexample with threads, with a column for each thread.
//!
//! ```text
//! main thread               | thread 1
//! 12: pthread_create(&id, … |
//!                           | 4: add() starts
//!                           | 5: reads count
//! 5: writes count           |
//! ```

use cfa::threads::AccessKind;
use cfa::{Location, Span};
use cpa_core::interleaving::{Action, Ending, Event, Interleaving, ThreadId, ThreadKind};
use itertools::Itertools;

use crate::source::SourceMap;

/// The maximum number of threads for which a schedule is printed with one column per thread.
/// `MAX_ROWS` limits the rows in a terminal.
const MAX_COLUMNS: usize = 4;
const MAX_ROWS: usize = 24;
/// The total width of the table of a thread schedule, in characters.
const WIDTH: usize = 108;

/// One step of a thread, prepared for output.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ScheduledStep {
    /// The thread that executes the step.
    pub thread: ThreadId,
    /// The title of the thread's column: "thread 1", "task 'blink'".
    pub title: String,
    /// The source location of the step.
    pub place: Location,
    /// Whether the program has several translation units, so that a line alone names no place.
    pub needs_file: bool,
    /// What the thread does in this step: "writes count".
    pub text: String,
    /// Whether the step is one of the operations that constitute the violation.
    pub is_cause: bool,
}

/// The steps of all threads, in the order of the schedule.
pub(crate) fn steps(sources: &SourceMap<'_>, interleaving: &Interleaving) -> Vec<ScheduledStep> {
    let last = interleaving.events.len().saturating_sub(1);
    let step = |(index, event): (usize, &Event)| {
        let source = sources.excerpt(event.span);
        let text = match event.action {
            Action::Starts(func, _) => format!("{}() starts", sources.checked.func(func).name),
            Action::Creates(thread) => format!("creates {thread}"),
            Action::Synchronises => source.text(),
            Action::Accesses(AccessKind::Deallocation) => source.text(),
            Action::Accesses(kind) => format!("{} {}", verb(kind), source.text()),
            Action::IsBlocked => format!("waits in {}", source.text()),
            Action::Fails => format!("fails at {}", source.text()),
        };
        let is_cause = match interleaving.ending {
            Ending::Failure { deallocation, .. } => index == last || deallocation == Some(index),
            Ending::Race { own, other } => index == own || index == other,
            Ending::Deadlock => event.action == Action::IsBlocked,
        };
        let title = name(sources, interleaving, event.thread).trim_start_matches("the ").to_owned();
        ScheduledStep {
            thread: event.thread,
            title,
            place: source.location,
            needs_file: sources.has_several_units(),
            text,
            is_cause,
        }
    };
    let events = interleaving.events.iter().enumerate();
    // Generated code has an empty span.
    let is_written = |span: Span| sources.checked.is_users(span) && span.start < span.end;
    events.filter(|(_, event)| is_written(event.span)).map(step).dedup().collect()
}

/// A thread as a noun phrase. A task or a handler has the name of its function.
fn name(sources: &SourceMap<'_>, interleaving: &Interleaving, thread: ThreadId) -> String {
    let mut own = interleaving.events.iter().filter(|event| event.thread == thread);
    let named = own.find_map(|event| match event.action {
        Action::Starts(func, ThreadKind::Task) => Some(("task", func)),
        Action::Starts(func, ThreadKind::Handler) => Some(("handler", func)),
        _ => None,
    });
    named.map_or_else(
        || thread.to_string(),
        |(kind, func)| format!("the {kind} '{}'", sources.checked.func(func).name),
    )
}

fn verb(kind: AccessKind) -> &'static str {
    match kind {
        AccessKind::Read => "reads",
        AccessKind::Write => "writes",
        AccessKind::Deallocation => "frees",
    }
}

/// A description of the violation if it involves several threads, and related places with their
/// roles. `own` is the span of the check.
pub(crate) fn explain(
    sources: &SourceMap<'_>,
    interleaving: &Interleaving,
    own: Span,
) -> (Option<String>, Vec<(Span, String)>) {
    let events = &interleaving.events;
    let name = |event: &Event| name(sources, interleaving, event.thread);
    let mut related = Vec::new();
    let mut locks = |event: &Event| {
        let taken = format!("{} takes a lock here", name(event));
        related.extend(event.locks.iter().map(|&call| (call, taken.clone())));
        match event.locks.len() {
            0 => "no lock".to_owned(),
            count => crate::count(count, "lock"),
        }
    };
    let mut others = Vec::new();
    let detail = match interleaving.ending {
        Ending::Failure { deallocation, .. } => {
            let freed = deallocation.map(|index| &events[index]);
            others
                .extend(freed.map(|event| (event.span, format!("freed here by {}", name(event)))));
            freed.and(events.last()).map(|event| format!("{} uses it after that", name(event)))
        }
        Ending::Race { own, other } => {
            let [own, other] = [&events[own], &events[other]].map(|event| {
                let action = match event.action {
                    Action::Accesses(kind) => verb(kind),
                    _ => "uses",
                };
                (event.span, format!("{} {action} it, holding {}", name(event), locks(event)))
            });
            others.push(other.clone());
            Some(if own.0 == other.0 { format!("{}, and {}", own.1, other.1) } else { own.1 })
        }
        Ending::Deadlock => {
            let mut detail = None;
            for event in events.iter().filter(|event| event.action == Action::IsBlocked) {
                let text = format!("{} waits for ever, holding {}", name(event), locks(event));
                if event.span == own && detail.is_none() {
                    detail = Some(text);
                } else {
                    others.push((event.span, text));
                }
            }
            detail
        }
    };
    if matches!(interleaving.ending, Ending::Race { .. }) {
        others.retain(|(span, _)| *span != own);
    }
    (detail, others.into_iter().chain(related).collect())
}

/// The threads of some steps, in ascending order.
pub(crate) fn threads(steps: &[ScheduledStep]) -> Vec<ThreadId> {
    steps.iter().map(|step| step.thread).sorted().dedup().collect()
}

/// The title of the column of `thread` in the table of `steps`.
pub(crate) fn title(steps: &[ScheduledStep], thread: ThreadId) -> String {
    steps
        .iter()
        .find(|step| step.thread == thread)
        .map(|step| step.title.clone())
        .unwrap_or_default()
}

/// The steps as a table. Unless `all` is set, a long schedule has only the causes and its last steps.
pub fn lines(steps: &[ScheduledStep], all: bool) -> Vec<String> {
    let first = if all { 0 } else { steps.len().saturating_sub(MAX_ROWS) };
    let earlier = steps[..first].iter().filter(|step| step.is_cause);
    let shown = Vec::from_iter(earlier.chain(&steps[first..]).cloned());
    let threads = threads(&shown);
    let has_files = shown.iter().any(|step| step.needs_file)
        || !shown.iter().map(|step| &step.place.file).all_equal();
    let text = |step: &ScheduledStep| {
        let mark = if step.is_cause { "* " } else { "" };
        let name = step.place.file.rsplit('/').next().unwrap_or_default();
        let file = if has_files { format!("{name}:") } else { String::new() };
        format!("{mark}{file}{}: {}", step.place.line, step.text)
    };
    let mut lines = Vec::from_iter((steps.len() > shown.len()).then(|| {
        format!(
            "({} earlier operations are left out; --verbose shows them)",
            steps.len() - shown.len()
        )
    }));
    if threads.len() > MAX_COLUMNS {
        lines.extend(shown.iter().map(|step| format!("{}: {}", step.title, text(step))));
        return lines;
    }
    let width_of = |&thread: &ThreadId| {
        let own = shown.iter().filter(|step| step.thread == thread).map(text);
        let widest = own.chain([title(steps, thread)]).map(|text| text.chars().count()).max();
        widest.unwrap_or(0).min(WIDTH / threads.len())
    };
    let widths = Vec::from_iter(threads.iter().map(width_of));
    let row = |cell: &dyn Fn(ThreadId) -> String| {
        let mut cells =
            threads.iter().zip(&widths).map(|(&thread, &width)| fit(&cell(thread), width));
        cells.join(" | ").trim_end().to_owned()
    };
    lines.push(row(&|thread| title(steps, thread)));
    for step in &shown {
        lines.push(row(&|thread| if thread == step.thread { text(step) } else { String::new() }));
    }
    lines
}

/// A text that is padded or cut to a width.
fn fit(text: &str, width: usize) -> String {
    if text.chars().count() <= width {
        format!("{text:width$}")
    } else {
        text.chars().take(width - 1).chain(['…']).collect()
    }
}
