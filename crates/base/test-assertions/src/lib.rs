// SPDX-License-Identifier: Apache-2.0
//! Checks internal invariants under test, also in a release build.
//!
//! `./test` reuses the release build of `./verify`, which has no `debug_assert!`. The assertions of this
//! crate are in every build. They run where debug assertions do, and if the variable
//! `CPA_ASSERTIONS` is set, as it is by `./test`. They must not charge steps.
//!
//! ```should_panic
//! let sorted = [2, 1];
//! test_assertions::test_assert!(sorted.is_sorted(), "the caller sorts");
//! ```

use std::sync::LazyLock;

/// Whether the environment asks for the assertions.
#[inline]
pub fn are_requested() -> bool {
    static REQUESTED: LazyLock<bool> =
        LazyLock::new(|| std::env::var_os("CPA_ASSERTIONS").is_some());
    *REQUESTED
}

/// Whether the calling crate is to check its invariants.
#[macro_export]
macro_rules! enabled {
    () => {
        cfg!(debug_assertions) || $crate::are_requested()
    };
}

/// [`assert!`], if the assertions are [`enabled!`].
#[macro_export]
macro_rules! test_assert {
    ($($arguments:tt)*) => {
        if $crate::enabled!() {
            assert!($($arguments)*);
        }
    };
}

/// [`assert_eq!`], if the assertions are [`enabled!`].
#[macro_export]
macro_rules! test_assert_eq {
    ($($arguments:tt)*) => {
        if $crate::enabled!() {
            assert_eq!($($arguments)*);
        }
    };
}
