// SPDX-License-Identifier: Apache-2.0
//! Named aggregates over the results of one configuration, used by claims and published tables.

use anyhow::{Context, Result, bail};
use itertools::Itertools;

use crate::answer::Cause;
use crate::matrix::{Matrix, Metric, VerdictFilter};
use crate::result::{Record, Status};
use crate::summary::Counts;

/// A function from a column of results to a number.
#[derive(Clone, Debug)]
pub(crate) enum Aggregate {
    Count(fn(&Counts) -> usize),
    UniquelySolved,
    /// The number of results for which [`is_false_alarm`] holds.
    FalseAlarms,
    /// The number of results that are unknown for this cause.
    Cause(Cause),
    /// Reduces a metric over the selected correct results, or over all results if `None`.
    Reduce(fn(&[f64]) -> f64, Option<VerdictFilter>, Metric),
    /// CPU time divided by wall time, over all results.
    CpuPerWall,
}

pub(crate) fn sum(values: &[f64]) -> f64 {
    values.iter().sum()
}

pub(crate) fn mean(values: &[f64]) -> f64 {
    sum(values) / values.len() as f64
}

/// Whether a verifier that does not replay its counterexamples would report a violation of a safe
/// program. As in Stieglmaier (2014), a path that the configured counterexample check refutes is no
/// alarm. `cpa-verify` has no separate cause for that, so its message tells.
fn is_false_alarm(record: &Record) -> bool {
    let is_spurious = matches!(record.cause, Some(Cause::Imprecise | Cause::Unconfirmed));
    let is_refuted = record.reason.as_ref().is_some_and(|reason| reason.contains("' refutes "));
    record.expected.as_deref() == Some("true")
        && (record.status == Status::Wrong || (is_spurious && !is_refuted))
}

impl Aggregate {
    /// Parses a fixed name such as `correct`, `cause NAME`, or `(sum|avg|max) [proofs|alarms|all]
    /// METRIC`, such as `avg proofs cpu` or `sum Number of CEGAR refinements`.
    pub(crate) fn parse(name: &str) -> Result<Self> {
        Ok(match name {
            "tasks" => Self::Count(|c| c.tasks),
            "correct" => Self::Count(Counts::solved),
            "proofs" => Self::Count(|c| c.proofs),
            "alarms" => Self::Count(|c| c.alarms),
            "wrong" => Self::Count(|c| c.of(Status::Wrong)),
            "wrong_proofs" => Self::Count(|c| c.wrong_proofs),
            "wrong_alarms" => Self::Count(|c| c.wrong_alarms),
            "timeouts" => Self::Count(|c| c.of(Status::Timeout)),
            "oom" => Self::Count(|c| c.of(Status::Memory)),
            "other" => Self::Count(Counts::other),
            "solved_by_only_one" => Self::UniquelySolved,
            "false_alarms" => Self::FalseAlarms,
            "cpu_per_wall" => Self::CpuPerWall,
            _ => {
                let (function, rest) = name.split_once(' ').unwrap_or_default();
                let function = match function {
                    "cause" => {
                        let cause = Cause::from_name(rest)
                            .with_context(|| format!("unknown cause '{rest}'"))?;
                        return Ok(Self::Cause(cause));
                    }
                    "sum" => sum,
                    "avg" => mean,
                    "max" => |values: &[f64]| values.iter().copied().fold(f64::MIN, f64::max),
                    _ => bail!("unknown aggregate '{name}'"),
                };
                let (only, metric) = match rest.split_once(' ') {
                    Some(("proofs", metric)) => (Some(VerdictFilter::Proofs), metric),
                    Some(("alarms", metric)) => (Some(VerdictFilter::Alarms), metric),
                    Some(("all", metric)) => (None, metric),
                    _ => (Some(VerdictFilter::All), rest),
                };
                Self::Reduce(function, only, metric.into())
            }
        })
    }

    /// Computes the aggregate over the results in one column of `matrix`; `None` if there is no
    /// data.
    pub(crate) fn of(&self, matrix: &Matrix, column: usize) -> Option<f64> {
        matrix.records(column).next()?;
        let total = |metric| Self::Reduce(sum, None, metric).of(matrix, column);
        match self {
            Self::Count(get) => Some(get(&matrix.counts(column)) as f64),
            Self::UniquelySolved => Some(matrix.uniquely_solved(column) as f64),
            Self::FalseAlarms => {
                Some(matrix.records(column).filter(|r| is_false_alarm(r)).count() as f64)
            }
            Self::Cause(cause) => {
                Some(matrix.records(column).filter(|r| r.cause == Some(*cause)).count() as f64)
            }
            Self::Reduce(function, only, metric) => {
                let records = matrix.records(column).filter(|r| only.is_none_or(|o| o.counts(r)));
                let values = records.filter_map(|record| metric.of(record)).collect_vec();
                (!values.is_empty()).then(|| function(&values))
            }
            Self::CpuPerWall => {
                Some(total(Metric::Cpu)? / total(Metric::Wall).filter(|wall| *wall > 0.0)?)
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_are_parsed() {
        let parts = |name| match Aggregate::parse(name).unwrap() {
            Aggregate::Reduce(function, only, metric) => (function(&[1.0, 3.0]), only, metric),
            other => panic!("{other:?}"),
        };
        assert_eq!(parts("avg proofs cpu"), (2.0, Some(VerdictFilter::Proofs), Metric::Cpu));
        assert_eq!(parts("sum SMT calls"), (4.0, Some(VerdictFilter::All), "SMT calls".into()));
        assert_eq!(parts("max all wall"), (3.0, None, Metric::Wall));
        assert!(
            Aggregate::parse("cause unwinding").is_ok() && Aggregate::parse("cause x").is_err()
        );
        assert!(Aggregate::parse("corect").is_err() && Aggregate::parse("mean cpu").is_err());
    }
}
