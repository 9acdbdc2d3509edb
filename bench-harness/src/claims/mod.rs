// SPDX-License-Identifier: Apache-2.0
//! Machine-independent claims about results, such as rankings, growth rates and equivalences.

mod finding;
mod headline;
mod margin;
mod needs;
mod status;

use std::iter::once;

use anyhow::{Context, Error, Result, bail, ensure};
use itertools::Itertools;
use serde::Deserialize;

use crate::aggregate::{Aggregate, mean};
use crate::answer::Verdict;
use crate::matrix::{Matrix, Metric};
use crate::result::{Record, Status};
use crate::task::is_selected;
use crate::units::{show_number, significant};
use finding::endings;
pub use finding::{Finding, Outcome};
pub use headline::Headline;
use margin::{MIN_TASKS, Quantity, Sides, Tally, too_few};
use needs::Needs;
pub use status::Role;
pub(crate) use status::{Assessment, ClaimStatus};

/// A statement from a publication, with executable checks.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Claim {
    /// The identifier, such as `C2`.
    pub id: String,
    /// The statement in prose.
    pub says: String,
    /// The figures of the publication that support the claim.
    #[serde(default)]
    pub published: String,
    /// A cause of a difference that is known before the run and is no result, such as another
    /// solver. It is shown only if the claim does not hold.
    #[serde(default)]
    pub known_cause: String,
    /// The limit and the number of tasks below which the checks do not decide the claim.
    #[serde(default)]
    needs: Needs,
    /// The checks, all of which must hold.
    pub check: Vec<Check>,
}

/// One testable part of a claim: a predicate on benchmark results, with filters that select tasks.
/// Only tasks that all named configurations have run count.
#[derive(Clone, Debug, Deserialize)]
pub struct Check {
    /// What the check tests of its claim.
    #[serde(default)]
    role: Role,
    /// Only tasks whose CATEGORY/NAME contains one of the texts.
    #[serde(default)]
    select: Vec<String>,
    /// Only tasks with this expected verdict.
    expected: Option<bool>,
    /// Only tasks that all named configurations solve.
    #[serde(default)]
    common: bool,
    /// Only tasks on which this statistic is in the range for all configurations that have it.
    range: Option<Range>,
    /// Only tasks on which this statistic is positive in some configuration. The finding says how many
    /// of the selected tasks those are.
    having: Option<String>,
    #[serde(flatten)]
    kind: Predicate,
}

#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct Range {
    label: String,
    from: Option<f64>,
    to: Option<f64>,
}

#[derive(Clone, Debug, Deserialize)]
#[serde(tag = "kind", rename_all = "kebab-case")]
enum Predicate {
    /// No verdict is wrong.
    NothingWrong { columns: Option<Vec<String>> },
    /// The configuration solves all tasks.
    SolvesAll { column: String },
    /// Each configuration of the sweep leaves a task unsolved.
    NoneSolvesAll { series: String },
    /// The aggregate is no greater in the first column than in the second. A tie holds.
    AtMost { what: String, columns: [String; 2] },
    /// The aggregate is increasing along the columns.
    Order { what: String, columns: Vec<String> },
    /// The column maximises the aggregate, among all columns or the named ones.
    Greatest { what: String, column: String, among: Option<Vec<String>> },
    /// The aggregate `what` rises (if `up`) or falls with the parameter of the sweep `series`.
    /// Kendall's tau must be at least 0.3 in that direction, and the ends of the sweep must differ
    /// in the same direction.
    Trend { what: String, series: String, up: bool },
    /// Growth of a metric with the size in the task name: bounds on the factor by which it grows
    /// from each size to the next, per unit of size, and optionally linearity.
    Growth {
        what: String,
        column: String,
        from: Option<f64>,
        to: Option<f64>,
        #[serde(default)]
        linear: bool,
    },
    /// The metrics are equal on all tasks that both columns solve.
    Same {
        columns: [String; 2],
        #[serde(default)]
        what: Vec<String>,
        /// The claim is about these very programs, so that any number of them suffices.
        #[serde(default)]
        example: bool,
    },
    /// The ratio of an aggregate in two columns is in the interval.
    Ratio { what: String, columns: [String; 2], from: Option<f64>, to: Option<f64> },
    /// The sum of the aggregates `what` is greater than the sum of those in `than`.
    Exceeds { column: String, what: Vec<String>, than: Vec<String> },
    /// The aggregate is in the interval.
    Value { what: String, column: String, from: Option<f64>, to: Option<f64> },
    /// Every selected task has the result `is` in the configuration `column`.
    Result { column: String, is: Expectation },
    /// At least `at_least` tasks are unsolved in the first column but solved in another, within
    /// `within_s` CPU seconds if that is given. With `speedup`, a task also counts if the first
    /// column needs at least that multiple of the other's CPU time.
    Gains { columns: Vec<String>, at_least: usize, within_s: Option<f64>, speedup: Option<f64> },
    /// The first pair of columns gains more tasks than any other pair. A pair gains a task if its
    /// second column solves the task and its first does not.
    GainsMost { pairs: Vec<[String; 2]> },
}

#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "lowercase")]
enum Expectation {
    True,
    False,
    Unsolved,
}

impl Claim {
    /// Returns the status of the claim and the findings of its checks. `unavailable` are
    /// configurations that could not run, and why.
    pub(crate) fn check(&self, matrix: &Matrix, unavailable: &[(String, String)]) -> Assessment {
        let findings = self
            .check
            .iter()
            .map(|check| check.evaluate(matrix, unavailable))
            .dedup()
            .collect_vec();
        let unmet = self.needs.unmet(&findings, matrix, self.columns());
        Assessment::new(findings, unmet)
    }

    /// The configurations and sweeps that the checks name.
    pub fn columns(&self) -> impl Iterator<Item = &String> {
        self.check.iter().flat_map(|check| check.kind.columns())
    }

    /// Fails if there is no check, or one names an unknown aggregate.
    pub(crate) fn validate(&self) -> Result<()> {
        ensure!(!self.check.is_empty(), "claim {} has no check", self.id);
        for check in &self.check {
            let names = match &check.kind {
                Predicate::Order { what, .. }
                | Predicate::AtMost { what, .. }
                | Predicate::Greatest { what, .. }
                | Predicate::Trend { what, .. }
                | Predicate::Ratio { what, .. }
                | Predicate::Value { what, .. } => vec![what],
                Predicate::Exceeds { what, than, .. } => what.iter().chain(than).collect(),
                _ => Vec::new(),
            };
            for name in names {
                Aggregate::parse(name).with_context(|| format!("claim {}", self.id))?;
            }
        }
        Ok(())
    }
}

/// Whether a check holds and what was observed, or the reason why it could not be measured.
type Observation = Result<(Outcome, String)>;

impl Check {
    /// A prefix that names the selected tasks, such as `safe locks: `.
    fn scope(&self, matrix: &Matrix) -> String {
        let expected = self.expected.map(|holds| if holds { "safe" } else { "unsafe" }.to_owned());
        let is_used = |text: &&String| matrix.rows.iter().any(|row| row.task.contains(*text));
        let names = self
            .select
            .iter()
            .filter(is_used)
            .map(|text| text.trim_matches(['/', '-', '_']))
            .join(", ");
        let scope = expected.into_iter().chain((!names.is_empty()).then_some(names)).join(" ");
        if scope.is_empty() { scope } else { scope + ": " }
    }

    fn evaluate(&self, matrix: &Matrix, unavailable: &[(String, String)]) -> Finding {
        let (mut scope, mut selected) = (self.scope(matrix), self.tasks(matrix, self.common));
        if let Some(label) = &self.having {
            let all = selected.rows.len();
            selected.rows.retain(|row| row.values(label).any(|value| value > 0.0));
            scope += &format!("{} of {all} tasks have {label}; ", selected.rows.len());
        }
        let view = View { matrix: &selected, unavailable };
        let (outcome, observed) = self.kind.outcome(&view).unwrap_or_else(|why| {
            (Outcome::lacks(format!("measurements ({scope}{why})")), why.to_string())
        });
        let mut explanation = Vec::new();
        if outcome != Outcome::Agrees {
            // The unsolved tasks show why few are solved in common.
            let tasks = self.tasks(matrix, false);
            let columns = self.kind.columns().into_iter().flat_map(|name| tasks.named(name));
            explanation.extend(columns.unique().filter_map(|column| endings(&tasks, column)));
        }
        Finding { role: self.role, outcome, observed: scope + &observed, explanation }
    }

    /// The results on the selected tasks; if `common`, on those that all named configurations solve.
    fn tasks(&self, matrix: &Matrix, common: bool) -> Matrix {
        let mut matrix = matrix.clone();
        matrix.rows.retain(|row| is_selected(&row.task, &self.select));
        if let Some(holds) = self.expected {
            let text = holds.to_string();
            matrix.rows.retain(|row| row.expected.as_ref().is_some_and(|e| e.starts_with(&text)));
        }
        for name in self.kind.columns() {
            for column in matrix.named(name) {
                let usable = |record: &Record| !common || record.is_solved();
                matrix.rows.retain(|row| row.cells[column].as_ref().is_some_and(usable));
            }
        }
        if let Some(Range { label, from, to }) = &self.range {
            matrix.rows.retain(|row| row.values(label).all(|value| in_range(value, *from, *to)));
        }
        matrix
    }
}

impl Predicate {
    /// The configurations and sweeps that the predicate names.
    fn columns(&self) -> Vec<&String> {
        match self {
            Predicate::NothingWrong { columns } => columns.iter().flatten().collect(),
            Predicate::Order { columns, .. } | Predicate::Gains { columns, .. } => {
                columns.iter().collect()
            }
            Predicate::Greatest { column, among, .. } => {
                among.iter().flatten().chain([column]).collect()
            }
            Predicate::Same { columns, .. }
            | Predicate::AtMost { columns, .. }
            | Predicate::Ratio { columns, .. } => columns.iter().collect(),
            Predicate::GainsMost { pairs } => pairs.iter().flatten().collect(),
            Predicate::SolvesAll { column }
            | Predicate::NoneSolvesAll { series: column }
            | Predicate::Trend { series: column, .. }
            | Predicate::Growth { column, .. }
            | Predicate::Exceeds { column, .. }
            | Predicate::Value { column, .. }
            | Predicate::Result { column, .. } => vec![column],
        }
    }

    fn outcome(&self, view: &View) -> Observation {
        let matrix = view.matrix;
        match self {
            Predicate::NothingWrong { columns } => view.nothing_wrong(columns.as_deref()),
            Predicate::SolvesAll { column } => {
                let (name, column) = (column, view.column(column)?);
                let unsolved = matrix.records(column).filter(|record| !record.is_solved());
                let (unsolved, names) = list(unsolved.map(|record| &record.task));
                let tasks = matrix.records(column).count();
                Ok((
                    Outcome::exactly(unsolved == 0),
                    format!("{name} leaves {unsolved} of {tasks} unsolved{names}"),
                ))
            }
            Predicate::NoneSolvesAll { series } => view.none_solves_all(series),
            Predicate::AtMost { what, columns } => view.at_most(what, columns),
            Predicate::Order { what, columns } => {
                let (_, seen) = view.values(what, columns)?;
                let steps = columns.iter().tuple_windows().map(|(a, b)| view.less(what, a, b));
                Ok(conclude(&steps.collect::<Result<Vec<_>>>()?, &seen))
            }
            Predicate::Greatest { what, column, among } => {
                let others = among.clone().unwrap_or_else(|| matrix.labels().cloned().collect());
                let columns = once(column.clone()).chain(others).unique().collect_vec();
                let (_, seen) = view.values(what, &columns)?;
                let leads = columns[1..].iter().map(|other| view.less(what, other, column));
                Ok(conclude(&leads.collect::<Result<Vec<_>>>()?, &seen))
            }
            Predicate::Trend { what, series, up } => view.trend(what, series, *up),
            Predicate::Growth { what, column, from, to, linear } => {
                view.growth(what, column, (*from, *to), *linear)
            }
            Predicate::Same { columns, what, example } => view.same(columns, what, *example),
            Predicate::Ratio { what, columns, from, to } => view.ratio(what, columns, (*from, *to)),
            Predicate::Exceeds { column, what, than } => view.exceeds(column, what, than),
            Predicate::Value { what, column, from, to } => {
                let value = view.value(what, column)?;
                Ok((
                    Outcome::exactly(in_range(value, *from, *to)),
                    format!("{column}: {what} {}", show_number(value)),
                ))
            }
            Predicate::Result { column, is } => view.result(column, *is),
            Predicate::Gains { columns, at_least, within_s, speedup } => {
                let (count, names) = view.gains(columns, *within_s, *speedup)?;
                let (first, others) = (&columns[0], columns[1..].join(" or "));
                let slower =
                    speedup.map_or(String::new(), |n| format!(" in under {n} times as long"));
                Ok((
                    Outcome::exactly(count >= *at_least),
                    format!("{count} solved by {others}, not by {first}{slower}{names}"),
                ))
            }
            Predicate::GainsMost { pairs } => view.gains_most(pairs),
        }
    }
}

/// Returns the joint outcome of `tallies`, and the text `seen` followed by the numbers of tasks
/// for and against each comparison.
fn conclude(tallies: &[Tally], seen: &str) -> (Outcome, String) {
    let outcome = Outcome::all(tallies.iter().map(|tally| &tally.outcome));
    let votes = tallies.iter().map(|tally| format!("{}:{}", tally.agree, tally.disagree));
    (outcome, format!("{seen}; tasks for and against {}", votes.format(", ")))
}

fn in_range(value: f64, from: Option<f64>, to: Option<f64>) -> bool {
    value >= from.unwrap_or(f64::NEG_INFINITY) && value <= to.unwrap_or(f64::INFINITY)
}

/// The number of names, and the first three in parentheses.
fn list(names: impl Iterator<Item: std::fmt::Display>) -> (usize, String) {
    let names = names.collect_vec();
    let rest = if names.len() > 3 { ", ..." } else { "" };
    let text = format!(" ({}{rest})", names.iter().take(3).join(", "));
    (names.len(), if names.is_empty() { String::new() } else { text })
}

/// The part of the results that a check is about.
struct View<'a> {
    matrix: &'a Matrix,
    unavailable: &'a [(String, String)],
}

impl View<'_> {
    /// Compares the two values that `sides` computes, on all tasks and on each. A task on which a
    /// value is missing has no vote.
    fn compare(&self, quantity: Quantity, sides: impl Fn(&View) -> Result<Sides>) -> Result<Tally> {
        let tasks = self.matrix.rows.iter().filter_map(|row| {
            let matrix = Matrix { columns: self.matrix.columns.clone(), rows: vec![row.clone()] };
            sides(&View { matrix: &matrix, unavailable: self.unavailable }).ok()
        });
        Ok(quantity.tally(sides(self)?, tasks))
    }

    /// Tests the claim that the aggregate `what` is less in the column `smaller` than in the column
    /// `larger`.
    fn less(&self, what: &str, smaller: &str, larger: &str) -> Result<Tally> {
        self.compare(quantity(what)?, |view| {
            Ok(Sides { smaller: view.value(what, smaller)?, larger: view.value(what, larger)? })
        })
    }

    /// ` on N tasks`, unless there is only one.
    fn on_tasks(&self) -> String {
        let tasks = self.matrix.rows.len();
        if tasks == 1 { String::new() } else { format!(" on {tasks} tasks") }
    }

    fn column(&self, name: &str) -> Result<usize> {
        let known =
            self.matrix.column(name).filter(|column| self.matrix.records(*column).next().is_some());
        let reason = self.unavailable.iter().find(|(column, _)| column == name);
        known.with_context(|| format!("{name}: {}", reason.map_or("no results", |(_, why)| why)))
    }

    fn records(&self, column: usize) -> impl Iterator<Item = &Record> {
        self.matrix.records(column)
    }

    fn value(&self, what: &str, column: &str) -> Result<f64> {
        let index = self.column(column)?;
        Aggregate::parse(what)?
            .of(self.matrix, index)
            .with_context(|| format!("{column}: no {what}"))
    }

    /// An aggregate for several columns, and a description of the values.
    fn values(&self, what: &str, columns: &[String]) -> Result<(Vec<f64>, String)> {
        let values: Vec<_> = columns.iter().map(|name| self.value(what, name)).try_collect()?;
        ensure!(values.iter().any(|value| *value != 0.0), "{what} is always 0");
        let seen =
            columns.iter().zip(&values).map(|(c, v)| format!("{c} {}", show_number(*v))).join(", ");
        Ok((values, format!("{what}{}: {seen}", self.on_tasks())))
    }

    fn pairs(&self, [a, b]: &[String; 2]) -> Result<impl Iterator<Item = [&Record; 2]>> {
        Ok(self.matrix.pairs([self.column(a)?, self.column(b)?]))
    }

    fn nothing_wrong(&self, columns: Option<&[String]>) -> Observation {
        let chosen = match columns {
            Some(names) => names.iter().map(|name| self.column(name)).try_collect()?,
            None => (0..self.matrix.columns.len()).collect_vec(),
        };
        let records = || chosen.iter().flat_map(|&column| self.records(column));
        let (wrong, names) = list(records().filter(|r| r.status == Status::Wrong).map(|r| &r.task));
        let verdicts = wrong + records().filter(|record| record.is_solved()).count();
        ensure!(verdicts > 0, "no verdicts");
        Ok((
            Outcome::exactly(wrong == 0),
            format!("{wrong} of {verdicts} verdicts are wrong{names}"),
        ))
    }

    fn none_solves_all(&self, series: &str) -> Observation {
        let sweep = self.matrix.series(series);
        ensure!(!sweep.is_empty() && !self.matrix.rows.is_empty(), "{series}: no results");
        let complete =
            sweep.iter().filter(|(_, column)| self.records(*column).all(Record::is_solved));
        let (count, names) = list(complete.map(|(_, column)| &self.matrix.columns[*column].label));
        let seen = format!("{count} of {} values of {series} solve all tasks{names}", sweep.len());
        Ok((Outcome::exactly(count == 0), seen))
    }

    fn at_most(&self, what: &str, columns: &[String; 2]) -> Observation {
        let (values, seen) = self.values(what, columns)?;
        let mut tally = self.less(what, &columns[0], &columns[1])?;
        if values[0] <= values[1] && self.matrix.rows.len() >= MIN_TASKS {
            tally.outcome = Outcome::Agrees;
        }
        Ok(conclude(&[tally], &seen))
    }

    fn trend(&self, what: &str, series: &str, up: bool) -> Observation {
        let columns = self.matrix.series(series);
        if columns.len() < 3 {
            let unavailable =
                self.unavailable.iter().find(|(column, _)| column.starts_with(series));
            let reason = unavailable
                .map_or("fewer than three values of the parameter", |(_, reason)| reason);
            bail!("{series}: {reason}");
        }
        let aggregate = Aggregate::parse(what)?;
        let point = |(x, column)| Some((x, aggregate.of(self.matrix, column)?));
        let points = columns.iter().copied().filter_map(point).collect_vec();
        if points.len() < 3 {
            bail!("{series}: too few values of {what}");
        }
        ensure!(points.iter().any(|(_, value)| *value != 0.0), "{what} is always 0");
        let tau = kendall(&points);
        let shown: Vec<String> =
            points.iter().map(|(x, y)| format!("{x}: {}", show_number(*y))).collect();
        let label = |position: usize| &self.matrix.columns[columns[position].1].label;
        let (first, last) = (label(0), label(columns.len() - 1));
        let mut ends =
            if up { self.less(what, first, last) } else { self.less(what, last, first) }?;
        let agreement = if up { tau } else { -tau };
        let is_erratic = tau.abs() < 0.3 || ends.outcome != Outcome::exactly(agreement > 0.0);
        if is_erratic && ends.outcome.lacking().is_empty() {
            ends.outcome = Outcome::lacks(format!("a steady trend (tau is {tau:.2})"));
        }
        let (tasks, shown) = (self.on_tasks(), shown.join(", "));
        let seen = format!("{what}{tasks}, {series} by parameter {shown}; tau {tau:.2}");
        Ok(conclude(&[ends], &seen))
    }

    fn growth(
        &self,
        what: &str,
        column: &str,
        (from, to): (Option<f64>, Option<f64>),
        linear: bool,
    ) -> Observation {
        let metric = Metric::from(what);
        let index = self.column(column)?;
        let solved = self.records(index).filter(|record| record.is_solved());
        let mut points: Vec<(f64, f64)> =
            solved.filter_map(|r| Some((number_in(&r.task)?, metric.of(r)?.max(1e-3)))).collect();
        points.sort_by(|a, b| a.0.total_cmp(&b.0));
        ensure!(points.len() >= 3, "{column}: fewer than three solved tasks with a size");
        let shown = points.iter().map(|(size, value)| format!("{size}: {}", show_number(*value)));
        let mut seen = format!("{what}, {column} by size {}", shown.format(", "));
        let mut factors =
            points.iter().tuple_windows().map(|(a, b)| (b.1 / a.1).powf(1.0 / (b.0 - a.0)));
        let mut holds = factors.all(|factor| in_range(factor, from, to));
        if linear {
            let (slope, correlation) = line(&points);
            seen += &format!("; slope {slope:.2}, correlation {correlation:.3}");
            holds &= correlation >= 0.98;
        }
        Ok((Outcome::exactly(holds), seen))
    }

    /// The two results for each task that both `columns` solve correctly.
    fn both(&self, columns: &[String; 2]) -> Result<Vec<[&Record; 2]>> {
        let pairs =
            self.pairs(columns)?.filter(|[a, b]| a.is_solved() && b.is_solved()).collect_vec();
        ensure!(!pairs.is_empty(), "no task that {} and {} solve", columns[0], columns[1]);
        Ok(pairs)
    }

    fn same(&self, columns: &[String; 2], what: &[String], example: bool) -> Observation {
        let pairs = self.both(columns)?;
        for label in what {
            let metric = Metric::from(label);
            if !pairs.iter().flatten().any(|record| metric.of(record).is_some()) {
                bail!("no {label}");
            }
            let different = pairs.iter().find(|[a, b]| metric.of(a) != metric.of(b));
            if let Some([a, b]) = different {
                let [x, y] =
                    [a, b].map(|record| metric.of(record).map_or("none".into(), show_number));
                return Ok((Outcome::Disagrees, format!("{label} on {}: {x} and {y}", a.task)));
            }
        }
        let outcome = if !example && pairs.len() < MIN_TASKS {
            too_few(pairs.len())
        } else {
            Outcome::Agrees
        };
        Ok((outcome, format!("{} agree on {} tasks", columns.join(" and "), pairs.len())))
    }

    fn ratio(
        &self,
        what: &str,
        columns: &[String; 2],
        (from, to): (Option<f64>, Option<f64>),
    ) -> Observation {
        let (values, seen) = self.values(what, columns)?;
        if values[1] == 0.0 {
            bail!("{}: {what} is zero", columns[1]);
        }
        let seen = format!("{seen}; ratio {}", significant(values[0] / values[1], 3));
        let [numerator, denominator] = columns;
        if to == Some(0.0) {
            // No margin lies below this bound: one task refutes it, and those of the other column
            // support it.
            if values[0] > 0.0 {
                return Ok((Outcome::Disagrees, seen));
            }
            return Ok(conclude(&[self.less(what, numerator, denominator)?], &seen));
        }
        let quantity = quantity(what)?;
        let above = from.map(|bound| {
            self.compare(quantity, |view| {
                let smaller = bound * view.value(what, denominator)?;
                Ok(Sides { smaller, larger: view.value(what, numerator)? })
            })
        });
        let below = to.map(|bound| {
            self.compare(quantity, |view| {
                let larger = bound * view.value(what, denominator)?;
                Ok(Sides { smaller: view.value(what, numerator)?, larger })
            })
        });
        Ok(conclude(&above.into_iter().chain(below).collect::<Result<Vec<_>>>()?, &seen))
    }

    fn exceeds(&self, column: &str, what: &[String], than: &[String]) -> Observation {
        let sides = |view: &View| {
            let sum = |names: &[String]| -> Result<f64> {
                names.iter().map(|name| view.value(name, column)).sum()
            };
            Ok(Sides { larger: sum(what)?, smaller: sum(than)? })
        };
        let total = sides(self)?;
        let [larger, smaller] = [(what, total.larger), (than, total.smaller)]
            .map(|(names, value)| format!("{} {}", names.join(" + "), show_number(value)));
        let quantity = quantity(what.first().context("no aggregate is named")?)?;
        Ok(conclude(&[self.compare(quantity, sides)?], &format!("{column}: {larger}, {smaller}")))
    }

    fn gains_most(&self, pairs: &[[String; 2]]) -> Observation {
        let gain =
            |view: &View, pair: &[String; 2]| Ok::<_, Error>(view.gains(pair, None, None)?.0);
        let gains: Vec<_> = pairs.iter().map(|pair| gain(self, pair)).try_collect()?;
        ensure!(gains.iter().any(|&count| count > 0), "nothing is gained");
        let seen = pairs.iter().zip(&gains).map(|([_, name], count)| format!("{name} {count}"));
        let leads = pairs[1..].iter().map(|other| {
            self.compare(Quantity::Count, |view| {
                let (smaller, larger) = (gain(view, other)?, gain(view, &pairs[0])?);
                Ok(Sides { smaller: smaller as f64, larger: larger as f64 })
            })
        });
        let seen = format!("gains: {}", seen.format(", "));
        Ok(conclude(&leads.collect::<Result<Vec<_>>>()?, &seen))
    }

    fn result(&self, column: &str, is: Expectation) -> Observation {
        let index = self.column(column)?;
        let in_time = |record: &Record| !matches!(record.status, Status::Timeout | Status::Memory);
        let matches = |record: &Record| match is {
            Expectation::True => record.verdict == Some(Verdict::True) && in_time(record),
            Expectation::False => record.verdict == Some(Verdict::False) && in_time(record),
            Expectation::Unsolved => record.status != Status::Correct,
        };
        let verdict = |r: &Record| r.verdict.filter(|_| in_time(r)).map(Verdict::name);
        let answers = self.records(index).map(|r| verdict(r).unwrap_or(r.status.name()));
        let seen = format!("{column}{}: {}", self.on_tasks(), answers.unique().join(", "));
        Ok((Outcome::exactly(self.records(index).all(matches)), seen))
    }

    /// Finds the tasks that count for [`Predicate::Gains`]. Returns their number and some of their
    /// names, like [`list`].
    fn gains(
        &self,
        columns: &[String],
        within_s: Option<f64>,
        speedup: Option<f64>,
    ) -> Result<(usize, String)> {
        let columns: Vec<_> = columns.iter().map(|name| self.column(name)).try_collect()?;
        let (&first, others) = columns.split_first().context("no configuration is named")?;
        let gained = self.matrix.rows.iter().filter(|row| {
            let solved = |column: usize| row.cells[column].as_ref().filter(|r| r.is_solved());
            let mut solutions = others.iter().filter_map(|&column| solved(column));
            let is_better = |other: &Record| match solved(first) {
                None => true,
                Some(own) => speedup.is_some_and(|factor| own.cpu_s >= factor * other.cpu_s),
            };
            solutions.any(|r| is_better(r) && within_s.is_none_or(|s| r.cpu_s <= s))
        });
        Ok(list(gained.map(|row| &row.task)))
    }
}

/// Whether the named aggregate counts tasks or measures them.
fn quantity(what: &str) -> Result<Quantity> {
    Ok(match Aggregate::parse(what)? {
        Aggregate::Count(_)
        | Aggregate::UniquelySolved
        | Aggregate::FalseAlarms
        | Aggregate::Cause(_) => Quantity::Count,
        Aggregate::Reduce(..) | Aggregate::CpuPerWall => Quantity::Measurement,
    })
}

/// The trailing number of a task name, ignoring suffixes such as `-1`.
fn number_in(task: &str) -> Option<f64> {
    let name = task.rsplit('/').next()?.split(['.', '-']).next()?;
    let start = name.rfind(|c: char| !c.is_ascii_digit()).map_or(0, |position| position + 1);
    name[start..].parse().ok()
}

/// Kendall's rank correlation coefficient (tau-a) of at least two points.
fn kendall(points: &[(f64, f64)]) -> f64 {
    let pairs = points.iter().array_combinations();
    let signs = pairs.map(|[a, b]| ((b.0 - a.0) * (b.1 - a.1)).partial_cmp(&0.0));
    mean(&signs.map(|sign| sign.map_or(0.0, |sign| f64::from(sign as i8))).collect_vec())
}

/// Slope and correlation of the regression line.
fn line(points: &[(f64, f64)]) -> (f64, f64) {
    let n = points.len() as f64;
    let (mean_x, mean_y) =
        points.iter().fold((0.0, 0.0), |(x, y), point| (x + point.0 / n, y + point.1 / n));
    let sums = points.iter().fold((0.0, 0.0, 0.0), |(xy, xx, yy), (x, y)| {
        let (x, y) = (x - mean_x, y - mean_y);
        (xy + x * y, xx + x * x, yy + y * y)
    });
    (sums.0 / sums.1, sums.0 / (sums.1 * sums.2).sqrt())
}

#[cfg(test)]
mod tests;
