// SPDX-License-Identifier: Apache-2.0
//! The result of a run.

use std::time::Duration;

use cfa::{Category, Fault, Location, MachineModel};
use serde::{Deserialize, Serialize};

use crate::checks::{CheckResult, Status};
use crate::coverage::Goal;
use crate::verdict::VerdictLine;
use crate::violation::Violation;

/// The result of a run.
#[derive(Clone, Debug, Default)]
pub struct Summary {
    /// The version of the tool.
    pub version: String,
    /// The verdict.
    pub verdict: VerdictLine,
    /// The short name of the property.
    pub property: String,
    /// The target for which the verdict holds; `None` if the run did not get to report it.
    pub data_model: Option<MachineModel>,
    /// The compiler and the standard, if a compiler has decided them.
    pub dialect: Option<cfa::Dialect>,
    /// Why the verdict may mean less than the user expects.
    pub warnings: Vec<String>,
    /// Whether the verdict is TRUE only because there is no assertion, or no execution that the
    /// assumptions admit. It then passes no more than UNKNOWN does.
    pub is_vacuous: bool,
    /// What the user has to say about the use of a library.
    pub questions: Vec<crate::questions::OpenQuestion>,
    /// The reason for UNKNOWN.
    pub reason: Option<String>,
    /// Whether the run has ended before it could list the checks.
    pub lacks_checks: bool,
    /// Which analysis did not end, as a sentence, if many lines are open for that reason.
    pub unfinished: Option<String>,
    /// Another way to run the verifier that is likely to decide more, as an instruction.
    pub suggestion: Option<String>,
    /// The violations that were printed while the analysis was running.
    pub printed: crate::text::Printed,
    /// Suggestions for obtaining a verdict.
    pub advice: Vec<String>,
    /// The CPU time of each phase and stage, if requested. Together they are that of the process.
    pub times: Vec<(String, Duration)>,
    /// The portfolio stage that found the verdict.
    pub found_by: Option<String>,
    /// Notes on how the configuration was applied.
    pub notes: Vec<String>,
    /// Those of the notes and warnings that do not change what the user does next. The short answer leaves them out.
    pub background: Vec<String>,
    /// The assumptions under which the verdict holds.
    pub assumptions: Vec<String>,
    /// The assumptions that the program itself states, a subset of `assumptions`.
    pub stated_assumptions: Vec<StatedAssumption>,
    /// The baseline entries for the `cpa-reviewed` comments that accept no check.
    pub idle_reviews: Vec<baseline::Finding>,
    /// The contracts that are enforced, or that replace calls.
    pub contracts: Vec<UsedContract>,
    /// The lines that have code in the analysed functions, if requested.
    pub coverage: Vec<CoveredLine>,
    /// What runs of test cases have done, if that is of interest.
    pub runs: Option<crate::runs::Runs>,
    /// Requested dumps, printed first.
    pub dump: Vec<String>,
    /// Labels and values of the statistics.
    pub statistics: Vec<(String, String)>,
    /// The names of the checked categories, or of the property.
    pub checked: Vec<String>,
    /// Whether a property file says what is checked.
    pub has_property_file: bool,
    /// Whether signed overflow wraps around instead of being checked.
    pub wraps: bool,
    /// The results of the checks, in source order. Checks that only mark a limitation of the
    /// verifier, such as an unsupported construct, are listed only if they are unknown.
    pub checks: Vec<CheckResult>,
    /// The public functions by status and name, if the program is a library with a generated driver.
    pub functions: Vec<crate::functions::PublicFunction>,
    /// The lines of the program and the effort of the run, if the result is to be compared with another.
    pub version_of_code: Option<crate::change::Version>,
    /// How the checks differ from a baseline, if there is one.
    pub change: Option<crate::change::Change>,
    /// Guessed specifications of the functions without a body that most open lines follow.
    pub drafts: Vec<Draft>,
    /// The coverage goals in source order.
    pub goals: Vec<Goal>,
    /// Loop invariants, if requested, and the invariants of objects.
    pub invariants: Vec<(Location, String)>,
    /// Why loops and recursions end, as phrases such as "`i` increases".
    pub rankings: Vec<(Location, String)>,
    /// The objects that threads share, each with what protects it, as phrases such as "atomic operations".
    pub shared_objects: Vec<(String, Vec<String>)>,
}

/// A condition that the program assumes outside its harness.
#[derive(Clone, Debug)]
pub struct StatedAssumption {
    /// The description of the assumption in the report, including its source location.
    pub clause: String,
    /// Where the assumption is written.
    pub location: Location,
    /// The finding that identifies the assumption in a baseline.
    pub finding: baseline::Finding,
}

/// A specification that is guessed from a prototype, for the user to review.
#[derive(Clone, Debug, Serialize)]
pub struct Draft {
    /// The name of the function.
    pub function: String,
    /// The number of open lines that may follow a call of the function.
    pub open_lines: usize,
    /// The specification entry of the function, in the format of `--specifications`.
    pub specification: String,
}

/// A line with code.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct CoveredLine {
    /// The name of the file that contains the line.
    pub file: String,
    /// The line number.
    pub line: u32,
    /// False only if no execution reaches the line.
    pub may_be_reached: bool,
    /// The functions whose definitions have their names on this line.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub functions: Vec<String>,
}

/// A contract that is used in a run.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug, serde::Serialize, serde::Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct UsedContract {
    /// The name of the function, followed by `/CONTRACT` if the contract is that of another
    /// function.
    pub name: String,
    /// A digest of the contract's preprocessed text, which distinguishes its variants under
    /// different macro definitions.
    pub digest: String,
    /// Whether the function is checked against the contract. Otherwise the contract replaces the
    /// calls.
    pub is_enforced: bool,
}

impl Summary {
    /// The functions whose calls were replaced by contracts, each as `FUNCTION[/CONTRACT]`.
    pub(crate) fn assumed_contracts(&self) -> std::collections::BTreeSet<&str> {
        let assumed = self.contracts.iter().filter(|contract| !contract.is_enforced);
        assumed.map(|contract| contract.name.as_str()).collect()
    }

    /// An UNKNOWN result.
    pub fn unknown(version: &str, property: &str, reason: &str) -> Self {
        Self {
            version: version.to_string(),
            property: property.to_string(),
            reason: Some(reason.to_string()),
            ..Self::default()
        }
    }

    /// Adds a note that the short answer leaves out.
    pub fn add_background_note(&mut self, text: String) {
        self.background.push(text.clone());
        self.notes.push(text);
    }

    /// Adds a warning that the short answer leaves out.
    pub fn add_background_warning(&mut self, text: String) {
        self.background.push(text.clone());
        self.warnings.push(text);
    }

    /// The counterexample that is listed first.
    pub fn violation(&self) -> Option<&Violation> {
        self.checks.iter().filter_map(CheckResult::violation).min_by_key(|it| it.priority())
    }

    /// The open checks that have a possible violation, sorted by ascending number of conditions on
    /// unmodelled values.
    pub fn possible(&self) -> Vec<(&CheckResult, &Violation)> {
        let mut found = Vec::from_iter(
            self.checks
                .iter()
                .filter(|check| check.needs_review())
                .filter_map(|check| Some((check, check.doubt()?.possible.as_deref()?))),
        );
        found.sort_by_key(|(_, possible)| possible.needs.len());
        found
    }

    /// The first counterexample, or else the first possible violation.
    pub(crate) fn execution(&self) -> Option<&Violation> {
        self.violation().or_else(|| Some(self.possible().first()?.1))
    }

    /// Stores the results of the checks, without the limitations of the verifier that are neither
    /// unknown nor violated. Adds notes and warnings if proofs depend on other checks, for example on an
    /// unchecked operation being harmless.
    pub fn set_checks(&mut self, mut checks: Vec<CheckResult>) {
        let is_unknown = |check: &CheckResult| matches!(check.status, Status::Unknown(_));
        checks.retain(|check| {
            check.kind.limitation().is_none() || is_unknown(check) || check.violation().is_some()
        });
        merge_stack_checks(&mut checks);
        let has_proofs = checks.iter().any(|check| {
            matches!(
                check.status,
                Status::Proved | Status::Dead | Status::Unreachable | Status::Bounded(_)
            )
        });
        let ends = |check: &CheckResult| {
            check.violation().is_some() && check.fault().is_some_and(Fault::is_fatal)
        };
        if has_proofs && checks.iter().any(ends) {
            self.add_background_note(
                "an execution ends at its first undefined behaviour, so later checks may be proved \
                 only because of a violation".into(),
            );
        }
        let mut limitations = checks.iter().filter(|check| {
            has_proofs
                && check.kind.limitation().is_some()
                && is_unknown(check)
                && !matches!(check.kind.category(), Some(Category::Assertions | Category::Stack))
        });
        if let Some(first) = limitations.next() {
            let place = &first.source.location;
            let subject = match limitations.count() {
                0 => format!("operation at {place} is"),
                more => format!("operations at {place} and elsewhere ({more} more) are"),
            };
            self.add_background_warning(format!(
                "the proofs of the other checks assume that the unchecked {subject} harmless"
            ));
        }
        self.checks = checks;
    }
}

/// Keeps one of the two checks that a use of the stack has: for an overflow, unless only the other is violated or
/// only the other is open.
fn merge_stack_checks(checks: &mut Vec<CheckResult>) {
    let rank = |check: &CheckResult| match check.status {
        Status::Violated(_) => 2,
        Status::Proved | Status::Dead | Status::Unreachable => 0,
        _ => 1,
    };
    checks.dedup_by(|later, earlier| {
        let is_pair =
            [&*later, &*earlier].iter().all(|it| it.kind.category() == Some(Category::Stack))
                && later.id.0 == earlier.id.0 + 1
                && later.source == earlier.source;
        if is_pair && rank(later) > rank(earlier) {
            std::mem::swap(later, earlier);
        }
        is_pair
    });
}
