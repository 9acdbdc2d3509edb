// SPDX-License-Identifier: Apache-2.0
//! Cuts the calls of a unit test, and the states at a function, out of a run.
//!
//! This is *carving* (Elbaum et al., 2006; Kampmann and Zeller, 2019). Both kinds of results are test cases whose
//! arguments a fuzzer can vary. The README of this crate has the rules by which they stay valid uses of the code.
//!
//! | Modules | Contents |
//! |---|---|
//! | `callees`, `streams` | the signature of each function; those of the C library that a scenario may call |
//! | `recorder`, `log` | the observer of a unit test; what it has seen |
//! | `scenarios` | from that log to scenarios |
//! | `states` | the calls of changed functions in any run |
//! | `forms` | the values that may take the place of an argument |

mod callees;
mod forms;
mod log;
mod recorder;
mod scenarios;
mod states;
mod streams;

use std::collections::{BTreeMap, BTreeSet};

use c_harness::signature::Signature;

pub use crate::scenarios::Scenarios;
pub use crate::states::{ChangedCode, State};

/// What the sources say about the functions whose calls may be varied.
#[derive(Default)]
pub struct Interface {
    /// The functions that a unit test names, and those that a change has edited.
    pub signatures: Vec<Signature>,
    /// `None` unless the program is a unit test. Its code is in the [options](concrete_libc::Options) of its runs.
    pub unit_test: Option<UnitTest>,
}

/// What the sources say about a unit test and its library.
#[derive(Default)]
pub struct UnitTest {
    /// A digest of the test's translation units.
    pub digest: u64,
    /// Whether only its name says that it is a test, and it takes input. It is then verified like any program too.
    pub may_be_program: bool,
    /// The functions of the library that its users cannot call.
    pub private: BTreeSet<String>,
    /// Those that no header declares.
    pub undeclared: BTreeSet<String>,
    /// The variables that the library defines.
    pub variables: BTreeSet<String>,
    /// The unit and the offset of each identifier in the test that is named like a kind or a status.
    pub kind_words: BTreeSet<(u32, u32)>,
    /// For each unit of the test, how another program gets its declarations.
    pub preambles: BTreeMap<usize, Preamble>,
}

/// The directives that precede the C text of a scenario.
pub struct Preamble {
    /// Those that include the headers of the library.
    pub library: String,
    /// Those that include the test itself, for its callbacks.
    pub with_test: String,
}
