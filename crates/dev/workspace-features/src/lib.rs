// SPDX-License-Identifier: Apache-2.0
//! Makes Cargo choose the same features for one crate as for the whole workspace.
//!
//! Cargo unifies features only over the selected packages, so `cargo test -p CRATE` compiles most
//! dependencies a second time. `cargo test-crate CRATE` also selects this package, whose dependencies
//! enable all those features. It has no code and no tests, so nothing more is compiled.
//!
//! The package is also a default member of the workspace, so `cargo build` reuses the same libraries.

use {rand as _, smt as _};
