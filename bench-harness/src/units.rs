// SPDX-License-Identifier: Apache-2.0
//! Parsing and formatting of durations, sizes and numbers.

use std::time::Duration;

use anyhow::{Error, Result, ensure};
use bytesize::ByteSize;

/// `20s`, `500ms`, `2min`, `1.5h`; a number alone is seconds.
pub(crate) fn parse_duration(text: &str) -> Result<Duration> {
    let duration = match text.parse() {
        Ok(seconds) => Duration::try_from_secs_f64(seconds)?,
        Err(_) => humantime::parse_duration(text)?,
    };
    ensure!(!duration.is_zero(), "must be more than zero");
    Ok(duration)
}

/// `4GB`, `512MB` (powers of 1000), `4GiB`, `512MiB` (powers of 1024); a number alone is bytes.
pub(crate) fn parse_bytes(text: &str) -> Result<u64> {
    let ByteSize(bytes) = text.parse().map_err(Error::msg)?;
    ensure!(bytes > 0, "must be at least one byte");
    Ok(bytes)
}

/// Formats integers exactly and other numbers with three significant digits.
pub(crate) fn show_number(value: f64) -> String {
    if value.fract() == 0.0 { value.to_string() } else { significant(value, 3) }
}

/// Seconds with three significant digits where they matter: `0.05`, `1.23`, `45.6`, `1234`.
pub(crate) fn show_seconds(seconds: f64) -> String {
    match seconds {
        s if s < 10.0 => format!("{s:.2}"),
        s if s < 100.0 => format!("{s:.1}"),
        s => format!("{s:.0}"),
    }
}

/// Rounds to `digits` significant digits, without exponent: `12300`, `45.7`, `0.0457`.
pub(crate) fn significant(value: f64, digits: usize) -> String {
    if value == 0.0 || !value.is_finite() {
        return format!("{value:.0}");
    }
    // Rounding first: 9.996 has three digits as 10.0.
    let rounded: f64 = format!("{value:.*e}", digits.saturating_sub(1)).parse().unwrap_or(value);
    let magnitude = rounded.abs().log10().floor() as i32;
    let decimals = (digits as i32 - 1 - magnitude).max(0) as usize;
    format!("{rounded:.decimals$}")
}

/// Three significant digits without a leading zero, as in Wendler (2010).
pub(crate) fn thesis_seconds(seconds: f64) -> String {
    // The clock resolution is one millisecond.
    let text = if seconds < 0.001 { "0.001".into() } else { significant(seconds, 3) };
    text.strip_prefix('0').map_or(text.clone(), str::to_string)
}

/// An approximate duration: `12 s`, `3 min`, `2 h 5 min`.
pub(crate) fn show_rough(duration: Duration) -> String {
    match duration.as_secs() {
        s if s < 100 => format!("{s} s"),
        s if s < 5400 => format!("{} min", (s + 30) / 60),
        s => format!("{} h {} min", s / 3600, s % 3600 / 60),
    }
}

/// `4 GB`, `512 MB`: the largest unit that leaves a number of at least one.
pub(crate) fn show_bytes(bytes: u64) -> String {
    ByteSize(bytes).display().si().to_string().replace(".0 ", " ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn durations() {
        assert_eq!(parse_duration("20s").unwrap(), Duration::from_secs(20));
        assert_eq!(parse_duration("20").unwrap(), Duration::from_secs(20));
        assert_eq!(parse_duration("500ms").unwrap(), Duration::from_millis(500));
        assert_eq!(parse_duration("1.5 min").unwrap(), Duration::from_secs(90));
        for bad in ["", "s", "0s", "20 parsecs", "-1s", "1e3s", "1.2.3s"] {
            assert!(parse_duration(bad).is_err(), "{bad}");
        }
    }

    #[test]
    fn sizes() {
        assert_eq!(parse_bytes("4GB").unwrap(), 4_000_000_000);
        assert_eq!(parse_bytes("1GiB").unwrap(), 1 << 30);
        assert_eq!(parse_bytes("0.5MB").unwrap(), 500_000);
        for bad in ["", "GB", "0", "0.1B", "4 gigs", "-4GB"] {
            assert!(parse_bytes(bad).is_err(), "{bad}");
        }
    }

    #[test]
    fn significant_digits() {
        let show = |value| significant(value, 3);
        assert_eq!(
            [0.0, 0.04567, 0.9996, 9.996, 45.67, 1234.5].map(show),
            ["0", "0.0457", "1.00", "10.0", "45.7", "1230"]
        );
        assert_eq!(significant(-0.5, 2), "-0.50");
        assert_eq!(
            [0.17, 3.256, 1780.0, 0.0].map(thesis_seconds),
            [".170", "3.26", "1780", ".001"]
        );
    }

    #[test]
    fn shown() {
        assert_eq!(
            [0.046, 1.234, 45.67, 1234.5].map(show_seconds),
            ["0.05", "1.23", "45.7", "1234"]
        );
        assert_eq!(
            [12, 200, 7500].map(|s| show_rough(Duration::from_secs(s))),
            ["12 s", "3 min", "2 h 5 min"]
        );
        assert_eq!([17, 4_000_000_000, 1_500_000].map(show_bytes), ["17 B", "4 GB", "1.5 MB"]);
    }
}
