// SPDX-License-Identifier: Apache-2.0
//! Chooses between the short and the long run of a random test.
//!
//! A test states the number of rounds of its long run, and `./test` runs a fifth of them.
//! `cargo xtask random-tests` sets the variable `CPA_RANDOM_FACTOR`, which asks for that multiple of
//! the long run.
//!
//! ```
//! for seed in 0..random_tests::rounds(500) {
//!     // Generate an input from the seed, and compare the result with an oracle.
//! }
//! ```

use proptest::test_runner::{Config, RngSeed};

const FACTOR: &str = "CPA_RANDOM_FACTOR";

/// Whether the long run is asked for.
pub fn is_long_run() -> bool {
    std::env::var_os(FACTOR).is_some()
}

/// The number of rounds to run now, for a test whose long run has `long_run` rounds.
pub fn rounds(long_run: usize) -> usize {
    match std::env::var(FACTOR) {
        Ok(factor) => long_run * factor.parse::<usize>().expect("CPA_RANDOM_FACTOR is a number"),
        Err(_) => long_run.div_ceil(5),
    }
}

/// The configuration of a property test whose long run has `long_run` cases. The seed is fixed,
/// unless `PROPTEST_CASES` asks for a number of fresh cases.
pub fn config(long_run: usize) -> Config {
    let default = Config { failure_persistence: None, ..Config::default() };
    if std::env::var_os("PROPTEST_CASES").is_some() {
        return default;
    }
    Config { cases: rounds(long_run) as u32, rng_seed: RngSeed::Fixed(0), ..default }
}
