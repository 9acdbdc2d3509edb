// SPDX-License-Identifier: Apache-2.0
//! Regression comparison of two result files.

use std::collections::BTreeMap;
use std::fmt::Write;

use itertools::Itertools;
use plain_text::one_line;

use crate::answer::Verdict;
use crate::result::{Record, Status};
use crate::summary;
use crate::units::show_seconds;

/// The maximum number of slowdowns, and of speedups, to list.
const MAX_CHANGES: usize = 10;
/// A task's change in CPU time is listed only if the ratio reaches this factor and the difference
/// reaches `SECONDS`.
const FACTOR: f64 = 2.0;
const SECONDS: f64 = 1.0;

/// The difference between an old and a new result file.
#[derive(Debug, Default)]
pub struct Comparison<'a> {
    /// Solved before, not solved now.
    pub lost: Vec<Pair<'a>>,
    /// Solved now, not before.
    pub gained: Vec<Pair<'a>>,
    /// Unsolved in both, with different statuses.
    pub changed: Vec<Pair<'a>>,
    /// Solved in both.
    pub both: Vec<Pair<'a>>,
    /// Only in the old file.
    pub dropped: Vec<&'a Record>,
    /// Only in the new file.
    pub added: Vec<&'a Record>,
    /// Wrong in the new file, whatever it was before.
    pub wrong: Vec<&'a Record>,
}

/// The results of one task in the old and in the new result file.
#[derive(Clone, Copy, Debug)]
pub struct Pair<'a> {
    /// The baseline result.
    pub old: &'a Record,
    /// The new result.
    pub new: &'a Record,
}

impl Pair<'_> {
    /// The change in one line.
    fn show(&self) -> String {
        let reason = self.new.reason.as_deref().map(|text| format!(": {text}")).unwrap_or_default();
        let [old, new] = [self.old, self.new].map(|r| match r.status {
            Status::Correct => format!("correct ({})", r.verdict.map_or("", Verdict::name)),
            _ => r.status.name().to_string(),
        });
        one_line(&format!("{}  {old} -> {new}{reason}", name(self.new))).into()
    }

    fn ratio(&self) -> f64 {
        // Times below one clock tick are noise.
        self.new.cpu_s.max(0.01) / self.old.cpu_s.max(0.01)
    }
}

/// The task, and the configuration if it has a name.
fn name(record: &Record) -> String {
    let column = record.column().map_or(String::new(), |column| column + ": ");
    one_line(&(column + &record.task)).into()
}

/// Compares task by task, in the order of `new`. Configurations are matched by name unless each
/// file has only one.
pub fn compare<'a>(old: &'a [Record], new: &'a [Record]) -> Comparison<'a> {
    let single = [old, new].iter().all(|records| records.iter().map(Record::column).all_equal());
    let key = |record: &Record| {
        let (column, task, property) = record.key();
        (if single { String::new() } else { column }, task, property)
    };
    let mut before: BTreeMap<_, _> = old.iter().map(|record| (key(record), record)).collect();
    let mut comparison = Comparison::default();
    for new in new {
        if new.status == Status::Wrong {
            comparison.wrong.push(new);
        }
        let Some(old) = before.remove(&key(new)) else {
            comparison.added.push(new);
            continue;
        };
        let pair = Pair { old, new };
        match (old.is_solved(), new.is_solved()) {
            (true, false) => comparison.lost.push(pair),
            (false, true) => comparison.gained.push(pair),
            (true, true) => comparison.both.push(pair),
            (false, false) if old.status != new.status => comparison.changed.push(pair),
            (false, false) => {}
        }
    }
    comparison.dropped = old.iter().filter(|record| before.contains_key(&key(record))).collect();
    comparison
}

impl Comparison<'_> {
    /// Whether there is a wrong verdict or a task that is no longer solved, or the CPU time on the
    /// tasks solved in both files grew by more than the factor `slower`.
    pub(crate) fn is_regression(&self, slower: Option<f64>) -> bool {
        let too_slow = slower.is_some_and(|factor| self.ratio() > factor);
        !self.wrong.is_empty() || !self.lost.is_empty() || too_slow
    }

    /// New divided by old CPU time, on tasks solved in both.
    fn ratio(&self) -> f64 {
        let sum = |which: fn(&Pair) -> f64| self.both.iter().map(which).sum::<f64>();
        let (old, new) = (sum(|pair| pair.old.cpu_s), sum(|pair| pair.new.cpu_s));
        if old > 0.0 { new / old } else { 1.0 }
    }

    /// Renders the comparison as text.
    pub fn report(&self, new: &[Record]) -> String {
        let mut text = summary::wrong(new);
        for (title, pairs) in
            [("LOST", &self.lost), ("gained", &self.gained), ("changed", &self.changed)]
        {
            if !pairs.is_empty() {
                let _ = writeln!(text, "{title}: {}", pairs.len());
                let _ = writeln!(text, "  {}\n", pairs.iter().map(Pair::show).join("\n  "));
            }
        }
        for (title, records) in
            [("only in the old results", &self.dropped), ("only in the new results", &self.added)]
        {
            if !records.is_empty() {
                let solved = records.iter().filter(|record| record.is_solved()).count();
                let _ = writeln!(text, "{title}: {} tasks, {solved} of them solved", records.len());
            }
        }
        self.times(&mut text);
        let [lost, gained, changed, both] =
            [&self.lost, &self.gained, &self.changed, &self.both].map(Vec::len);
        text += &format!("wrong {}, lost {lost}, gained {gained}, ", self.wrong.len());
        text + &format!("changed {changed}, solved in both {both}\n")
    }

    fn times(&self, text: &mut String) {
        if self.both.is_empty() {
            return;
        }
        let old: f64 = self.both.iter().map(|pair| pair.old.cpu_s).sum();
        let new: f64 = self.both.iter().map(|pair| pair.new.cpu_s).sum();
        let mut ratios: Vec<f64> = self.both.iter().map(Pair::ratio).collect();
        let (ratio, median) = (self.ratio(), summary::median(&mut ratios).unwrap_or(1.0));
        let [old, new] = [old, new].map(show_seconds);
        *text += &format!("CPU time on tasks solved in both: {old} s -> {new} s, ");
        *text += &format!("ratio {ratio:.2}, median ratio {median:.2}\n");
        for (title, exponent) in [("slower", 1), ("faster", -1)] {
            let factor = |pair: &Pair| pair.ratio().powi(exponent);
            let notable = self.both.iter().filter(|pair| {
                (pair.new.cpu_s - pair.old.cpu_s).abs() >= SECONDS && factor(pair) >= FACTOR
            });
            for pair in notable.sorted_by(|a, b| factor(b).total_cmp(&factor(a))).take(MAX_CHANGES)
            {
                let [old, new] = [pair.old, pair.new].map(|record| show_seconds(record.cpu_s));
                let _ = writeln!(text, "  {title}: {}  {old} s -> {new} s", name(pair.new));
            }
        }
    }
}
