// SPDX-License-Identifier: Apache-2.0
//! What a ledger keeps of the questions that violations under a guessed driver raise.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

use c_harness::library::Question;
use cfa_c::Executable;
use cpa_core::CheckId;

/// A violation that has become a question.
#[derive(Clone)]
pub(crate) struct QuestionedFailure {
    pub(crate) question: Question,
    /// The execution, if an engine has found it.
    pub(crate) run: Option<cpa_core::Counterexample>,
    /// What the old version does on the test case, if the campaign has found it.
    pub(crate) old_behaviour: Option<test_case::OldBehaviour>,
}

/// Judges each violation once, for all copies of a ledger.
#[derive(Default)]
pub(crate) struct Judge {
    /// The program, if it is run on test cases.
    pub(super) executable: Option<Arc<Executable>>,
    pub(super) judged: Mutex<BTreeMap<CheckId, Option<Question>>>,
}

impl Judge {
    pub(crate) fn new(executable: Option<Arc<Executable>>) -> Self {
        Self { executable, judged: Mutex::default() }
    }
}
