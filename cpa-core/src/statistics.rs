// SPDX-License-Identifier: Apache-2.0
//! Typed statistics: labelled counts, times and sizes in a fixed order.

use std::fmt;
use std::time::Duration;

use steps::Steps;

/// The value of one statistic.
#[derive(Clone, PartialEq, Debug)]
pub enum Metric {
    /// A number of events or objects.
    Count(u64),
    /// An average or a quotient.
    Ratio(f64),
    /// A duration.
    Time(Duration),
    /// An amount of work.
    Steps(Steps),
    /// An amount of memory.
    Bytes(u64),
    /// A name, such as that of a back end.
    Text(String),
}

macro_rules! metric_from {
    ($($ty:ty => $variant:ident),*) => {$(
        impl From<$ty> for Metric {
            fn from(value: $ty) -> Self {
                Metric::$variant(value as _)
            }
        }
    )*};
}
metric_from!(u32 => Count, u64 => Count, usize => Count);
metric_from!(f64 => Ratio, Duration => Time, Steps => Steps, String => Text);

impl fmt::Display for Metric {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Metric::Count(count) => write!(f, "{count}"),
            Metric::Ratio(ratio) => write!(f, "{ratio:.2}"),
            Metric::Time(time) => write!(f, "{:.3}s", time.as_secs_f64()),
            Metric::Steps(steps) => write!(f, "{steps:.1}"),
            Metric::Bytes(bytes) => write!(f, "{} MB", bytes / 1_000_000),
            Metric::Text(text) => f.write_str(text),
        }
    }
}

/// Labelled metrics, in insertion order.
#[derive(Clone, PartialEq, Debug, Default)]
pub struct Statistics(Vec<(String, Metric)>);

impl Statistics {
    /// Appends one metric.
    #[must_use]
    pub fn with(mut self, label: impl Into<String>, value: impl Into<Metric>) -> Self {
        self.0.push((label.into(), value.into()));
        self
    }

    /// Appends all metrics of `other`.
    #[must_use]
    pub fn and(mut self, other: Statistics) -> Self {
        self.0.extend(other.0);
        self
    }

    /// The first metric with this label.
    pub fn get(&self, label: &str) -> Option<&Metric> {
        self.iter().find(|(known, _)| *known == label).map(|(_, metric)| metric)
    }

    /// All labels and metrics.
    pub fn iter(&self) -> impl Iterator<Item = (&str, &Metric)> {
        self.0.iter().map(|(label, metric)| (label.as_str(), metric))
    }
}
