// SPDX-License-Identifier: Apache-2.0
//! The text summary of a result file: wrong verdicts, totals, failure reasons and categories.

use std::collections::BTreeMap;

use std::iter::once;

use itertools::Itertools;

use crate::grid::{Format, Grid, row};
use crate::reasons::Reasons;
use crate::result::{Record, Status};
use crate::units::{show_bytes, show_seconds};
use crate::validation::ValidationStatus;

/// The maximum number of reasons listed.
const MAX_REASONS: usize = 12;

/// Totals over a set of records.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Counts {
    /// The number of records, whatever their status.
    pub tasks: usize,
    /// The number of records with each status.
    pub by_status: BTreeMap<Status, usize>,
    /// Correct TRUE verdicts.
    pub proofs: usize,
    /// Correct FALSE verdicts.
    pub alarms: usize,
    /// The sum of [`Record::score`].
    pub score: i64,
    /// Wrong TRUE verdicts.
    pub wrong_proofs: usize,
    /// Wrong FALSE verdicts.
    pub wrong_alarms: usize,

    /// Total CPU time in seconds.
    pub cpu_all: f64,
}

impl Counts {
    /// Counts a record.
    pub(crate) fn add(&mut self, record: &Record) {
        self.tasks += 1;
        *self.by_status.entry(record.status).or_default() += 1;
        self.cpu_all += record.cpu_s;
        self.score += record.score();
        match (record.status, record.is_proof()) {
            (Status::Correct, true) => self.proofs += 1,
            (Status::Correct, false) => self.alarms += 1,
            (Status::Wrong, true) => self.wrong_proofs += 1,
            (Status::Wrong, false) => self.wrong_alarms += 1,
            _ => {}
        }
    }

    /// The number of correct verdicts.
    pub(crate) fn solved(&self) -> usize {
        self.of(Status::Correct)
    }

    /// The number of runs whose status is unjudged, unknown, error or crash.
    pub(crate) fn other(&self) -> usize {
        let statuses = [Status::Unjudged, Status::Unknown, Status::Error, Status::Crash];
        statuses.into_iter().map(|status| self.of(status)).sum()
    }

    /// How many have this status.
    pub(crate) fn of(&self, status: Status) -> usize {
        self.by_status.get(&status).copied().unwrap_or(0)
    }
}

/// Counts over all records.
pub(crate) fn count<'a>(records: impl IntoIterator<Item = &'a Record>) -> Counts {
    let mut counts = Counts::default();
    records.into_iter().for_each(|record| counts.add(record));
    counts
}

/// Renders the summary.
pub(crate) fn report(records: &[Record]) -> String {
    let mut text = wrong(records);
    let total = count(records);
    totals(&mut text, records, &total);
    evidence(&mut text, records);
    reasons(&mut text, records);
    table(&mut text, records, &total);
    text
}

/// Lists the wrong verdicts; empty if there are none.
pub(crate) fn wrong(records: &[Record]) -> String {
    let mut text = String::new();
    let wrong: Vec<_> = records.iter().filter(|record| record.status == Status::Wrong).collect();
    if !wrong.is_empty() {
        line(&mut text, format!("WRONG VERDICTS: {}", wrong.len()));
        for record in wrong {
            let reason = record.reason.as_deref().unwrap_or_default();
            line(&mut text, format!("  {} ({}): {reason}", record.task, record.property));
        }
        text.push('\n');
    }
    text
}

/// Appends one line, whatever names it contains. Only a line break at its start is kept.
fn line(text: &mut String, content: impl AsRef<str>) {
    let content = content.as_ref().trim_end();
    text.extend(content.starts_with('\n').then_some('\n'));
    text.push_str(&plain_text::one_line(content.strip_prefix('\n').unwrap_or(content)));
    text.push('\n');
}

fn totals(text: &mut String, records: &[Record], total: &Counts) {
    line(text, setup_line(records));
    for status in Status::ALL {
        let number = total.of(status);
        let detail = match status {
            Status::Correct => format!("  (proofs {}, alarms {})", total.proofs, total.alarms),
            _ => String::new(),
        };
        // The key statuses are shown even if zero.
        if number > 0 || matches!(status, Status::Correct | Status::Wrong | Status::Timeout) {
            line(text, format!("{:<9}{number:>6}{detail}", status.name()));
        }
    }
    let solved = total.of(Status::Correct);
    let share = if total.tasks == 0 { 0.0 } else { 100.0 * solved as f64 / total.tasks as f64 };
    line(text, format!("solved {solved} of {} ({share:.1} %), score {}", total.tasks, total.score));
    let mut cpu: Vec<f64> = records.iter().filter(|r| r.is_solved()).map(|r| r.cpu_s).collect();
    let median = median(&mut cpu).map_or("-".into(), show_seconds);
    let memory = records.iter().map(|record| record.memory_bytes).max().unwrap_or(0);
    let [solved, all] = [cpu.iter().fold(0.0, |a, b| a + b), total.cpu_all].map(show_seconds);
    *text += &format!("CPU time: {solved} s on solved tasks (median {median} s), {all} s in total");
    line(text, format!("; peak memory {}", show_bytes(memory)));
}

/// Summarises validation results and lists the unconfirmed verdicts.
fn evidence(text: &mut String, records: &[Record]) {
    let checked: Vec<_> =
        records.iter().filter_map(|record| Some((record, record.validation.as_ref()?))).collect();
    if checked.is_empty() {
        return;
    }
    let confirmed = |proofs: bool| {
        let of = || checked.iter().filter(|(record, _)| record.is_proof() == proofs);
        let good =
            of().filter(|(_, checked)| checked.outcome == ValidationStatus::Confirmed).count();
        format!("{good} of {}", of().count())
    };
    let exceptions: Vec<_> =
        checked.iter().filter(|(_, found)| found.outcome != ValidationStatus::Confirmed).collect();
    let share = 100.0 * exceptions.len() as f64 / checked.len() as f64;
    let (proofs, alarms) = (confirmed(true), confirmed(false));
    let inductive = checked.iter().filter(|(_, found)| found.inductive).count();
    *text += &format!(
        "evidence confirmed for {proofs} proofs ({inductive} inductive) and {alarms} alarms"
    );
    line(text, format!("; {share:.1} % are exceptions"));
    for (record, found) in exceptions {
        let reason = found.reason.as_deref().unwrap_or("no reason given");
        line(text, format!("  {} {}: {reason}", record.task, found.outcome.name()));
    }
}

/// A line that gives the number of tasks, the tool with its options, and the limits. Settings on
/// which the records differ appear as `various`.
fn setup_line(records: &[Record]) -> String {
    let Some(first) = records.first() else { return "no results".into() };
    let same = |f: fn(&Record) -> String| {
        if records.iter().all(|r| f(r) == f(first)) { f(first) } else { "various".into() }
    };
    let command = same(|r| once(&r.tool).chain(&r.options).join(" "));
    let time = same(|r| format!("{} s", r.timelimit_s));
    let memory = same(|r| show_bytes(r.memlimit_bytes));
    format!("{} tasks, {command}, at most {time} CPU time and {memory}", records.len())
}

/// Sorts the values and returns their median.
pub(crate) fn median(values: &mut [f64]) -> Option<f64> {
    values.sort_by(f64::total_cmp);
    match values.len() {
        0 => None,
        n if n % 2 == 1 => Some(values[n / 2]),
        n => Some((values[n / 2 - 1] + values[n / 2]) / 2.0),
    }
}

fn reasons(text: &mut String, records: &[Record]) {
    let mut reasons = Reasons::default();
    records.iter().for_each(|record| _ = reasons.add(record));
    let groups = reasons.by_frequency();
    if groups.is_empty() {
        return;
    }
    line(text, "\nreasons");
    for (count, reason) in groups.iter().take(MAX_REASONS) {
        line(text, format!("{count:>6}  {reason}"));
    }
    if groups.len() > MAX_REASONS {
        let rest: usize = groups[MAX_REASONS..].iter().map(|(count, _)| count).sum();
        line(text, format!("{rest:>6}  {} other reasons", groups.len() - MAX_REASONS));
    }
}

fn table(text: &mut String, records: &[Record], total: &Counts) {
    let mut categories: BTreeMap<&str, Counts> = BTreeMap::new();
    for record in records {
        categories.entry(&record.category).or_default().add(record);
    }
    if categories.len() < 2 {
        return;
    }
    let shown = |&s: &Status| s == Status::Wrong || s != Status::Correct && total.of(s) > 0;
    let present = || Status::ALL.into_iter().filter(shown);
    let header = ["tasks", "correct", "proofs", "alarms"].into_iter();
    let header = row("category", header.chain(present().map(Status::name)).chain(["CPU s"]));
    let cells = |(name, counts): (&&str, &Counts)| {
        let numbers = [counts.tasks, counts.solved(), counts.proofs, counts.alarms].into_iter();
        let numbers = numbers.chain(present().map(|status| counts.of(status)));
        row(name, numbers.map(|n| n.to_string()).chain([show_seconds(counts.cpu_all)]))
    };
    let (rows, footer) = (categories.iter().map(cells).collect(), vec![cells((&"total", total))]);
    *text += &format!("\n{}", Grid { rows, footer, ..Grid::new(header) }.render(Format::Text));
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn medians() {
        assert_eq!(median(&mut []), None);
        assert_eq!(median(&mut [3.0, 1.0, 2.0]), Some(2.0));
        assert_eq!(median(&mut [4.0, 1.0]), Some(2.5));
    }
}
