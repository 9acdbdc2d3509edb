// SPDX-License-Identifier: Apache-2.0
//! The outcome of a run, from which the summary and the output files are made.

mod reproduction;
mod verdict;
mod witness;

use std::collections::BTreeMap;

use c_load::{Caller, Input};
use c_sema::Decisions;
use cfa::termination::Ranking;
use cfa::{CheckedModule, Fault, Program, Property, Span};
use cpa_core::{Check, CheckId, CheckKind, Counterexample, Verdict};
use file_io::Outputs;
use verifier::SearchReport;

use crate::ledger::Ledger;
use crate::limits::Limits;
use crate::monitor::Observed;
use crate::request::Request;

/// The inputs and outcomes of a finished verification, from which the summary and the output files
/// are made.
pub(crate) struct Results<'a> {
    pub checked: &'a CheckedModule,
    pub property: &'a Property,
    pub input: &'a Input,
    pub ledger: &'a Ledger,
    pub search: &'a SearchReport,
    pub observed: &'a Observed,
    pub request: &'a Request,
    pub limits: &'a Limits,
    pub outputs: &'a Outputs,
    /// Error paths for violations that test cases have shown.
    pub paths: &'a BTreeMap<CheckId, Counterexample>,
    pub caller: Caller,
    pub substituted: &'a Decisions,
}

impl Results<'_> {
    /// The program. If no search has needed it, it is built now.
    pub(crate) fn program(&self) -> &Program {
        self.ledger.loaded.program()
    }

    /// Whether a violation has a path, and is not one that a test case or the compiled program has shown.
    fn is_replayed(&self, run: &Counterexample) -> bool {
        !run.is_test_case && self.ledger.possible.values().all(|possible| possible.run != *run)
    }

    /// The ranking functions of the proved termination checks, with their places. Others are
    /// omitted, because the loops of one macro share a check, and a bound of `--unwind` may make any
    /// counter look like a ranking function.
    fn rankings(&self) -> Vec<(Span, Ranking)> {
        let ledger = self.ledger;
        let is_proved = |check: &&Check| {
            check.kind == CheckKind::Fault(Fault::NonTermination)
                && *ledger.verdict(check.id) == Verdict::True
        };
        let proved = Vec::from_iter(ledger.checks.iter().filter(is_proved).map(|check| check.span));
        let mut rankings = verifier::rankings(&ledger.facts);
        rankings.retain(|(span, _)| proved.contains(span));
        rankings
    }
}
