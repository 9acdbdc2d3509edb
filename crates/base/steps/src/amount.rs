// SPDX-License-Identifier: Apache-2.0
//! An amount of work, its arithmetic and its textual form.

use std::fmt;
use std::iter::Sum;
use std::ops::{Add, AddAssign, Div, Mul};
use std::str::FromStr;

use serde::{Deserialize, Serialize};

/// The suffixes of amounts with their factors, the largest first.
const SUFFIXES: [(char, u64); 3] = [('G', 1_000_000_000), ('M', 1_000_000), ('k', 1_000)];

/// An amount of work, written as in `250M` or `1.5G`. Arithmetic saturates.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default, Serialize, Deserialize)]
pub struct Steps(u64);

impl Steps {
    /// No work.
    pub const ZERO: Self = Self(0);
    /// More work than any run does.
    pub const MAX: Self = Self(u64::MAX);

    /// This many steps.
    pub const fn new(count: u64) -> Self {
        Self(count)
    }

    /// This many million steps. A million take about a millisecond.
    pub const fn mega(count: u64) -> Self {
        Self(count * 1_000_000)
    }

    /// This many billion steps. A billion take about a second.
    pub const fn giga(count: u64) -> Self {
        Self(count * 1_000_000_000)
    }

    /// The number of steps.
    pub const fn count(self) -> u64 {
        self.0
    }

    /// Whether this is no work.
    pub const fn is_zero(self) -> bool {
        self.0 == 0
    }

    /// The difference, or zero if `other` is larger.
    #[must_use]
    pub const fn saturating_sub(self, other: Self) -> Self {
        Self(self.0.saturating_sub(other.0))
    }

    /// The product with a factor, rounded to a whole step.
    #[must_use]
    pub fn mul_f64(self, factor: f64) -> Self {
        Self((self.0 as f64 * factor).round() as u64)
    }
}

impl Add for Steps {
    type Output = Self;

    #[inline]
    fn add(self, other: Self) -> Self {
        Self(self.0.saturating_add(other.0))
    }
}

impl AddAssign for Steps {
    fn add_assign(&mut self, other: Self) {
        *self = *self + other;
    }
}

impl Mul<u32> for Steps {
    type Output = Self;

    fn mul(self, factor: u32) -> Self {
        Self(self.0.saturating_mul(factor.into()))
    }
}

impl Div<u32> for Steps {
    type Output = Self;

    fn div(self, divisor: u32) -> Self {
        Self(self.0 / u64::from(divisor))
    }
}

impl Sum for Steps {
    fn sum<I: Iterator<Item = Self>>(amounts: I) -> Self {
        amounts.fold(Self::ZERO, Add::add)
    }
}

/// Prints all digits, unless the format has a precision as in `{:.1}`.
impl fmt::Display for Steps {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.is_zero() {
            return f.write_str("0");
        }
        let fitting = SUFFIXES.into_iter().find(|&(_, factor)| factor <= self.0);
        let (suffix, factor) = fitting.unwrap_or(SUFFIXES[SUFFIXES.len() - 1]);
        let number = self.0 as f64 / factor as f64;
        match f.precision() {
            Some(digits) => write!(f, "{number:.digits$}{suffix}"),
            None => write!(f, "{number}{suffix}"),
        }
    }
}

/// The error for a text that is not a valid number of steps, such as `250M`.
#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
#[error("expected a number of steps such as 500M or 20G")]
pub struct ParseStepsError;

/// Parses an amount such as `250M` or `1.5G`. Every amount but 0 needs a suffix, so that nobody
/// mistakes steps for seconds.
impl FromStr for Steps {
    type Err = ParseStepsError;

    fn from_str(text: &str) -> Result<Self, ParseStepsError> {
        if text == "0" {
            return Ok(Self::ZERO);
        }
        for (suffix, factor) in SUFFIXES {
            if let Some(Ok(number)) = text.strip_suffix(suffix).map(str::parse::<f64>)
                && number.is_finite()
                && number >= 0.0
            {
                return Ok(Self(factor).mul_f64(number));
            }
        }
        Err(ParseStepsError)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn amounts_are_printed_as_they_are_parsed() {
        for text in ["0", "0.007k", "12k", "250M", "1.5G", "1.000000001G", "3600G"] {
            assert_eq!(text.parse::<Steps>().unwrap().to_string(), text);
        }
        assert_eq!("1.5G".parse(), Ok(Steps::mega(1500)));
        assert_eq!(format!("{:.1}", Steps::new(1_234_567)), "1.2M");
    }

    #[test]
    fn a_bare_number_is_no_amount() {
        for text in ["20", "", "G", "-1G", "infG", "2T"] {
            assert_eq!(text.parse::<Steps>(), Err(ParseStepsError), "{text}");
        }
    }
}
