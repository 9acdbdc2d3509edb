// SPDX-License-Identifier: Apache-2.0
//! The status of a claim and its cause, by the rule in `bench-harness/experiments/README.md`.

use itertools::Itertools;
use serde::Deserialize;

use super::{Finding, Outcome};

/// What a check tests of its claim.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Role {
    /// That there is an effect, and which way it goes.
    #[default]
    Direction,
    /// How large the effect is.
    Magnitude,
}

/// How the results relate to a claim. A claim with several parts has the greatest status of its parts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum ClaimStatus {
    /// All checks agree.
    Holds,
    /// All checks of the direction agree, but not all of the magnitude.
    SameTrend,
    /// The direction is not established and no check disagrees, or the runs were too few or short.
    Undecided,
    /// The direction is not established, and a check disagrees.
    Differs,
}

impl ClaimStatus {
    /// The statuses in the order in which a page counts them.
    pub(crate) const ALL: [Self; 4] =
        [Self::Holds, Self::SameTrend, Self::Differs, Self::Undecided];

    /// The wording on a page.
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Holds => "holds",
            Self::SameTrend => "same trend",
            Self::Undecided => "undecided",
            Self::Differs => "differs",
        }
    }
}

/// What the results of one experiment say about a claim.
#[derive(Clone, Debug)]
pub(crate) struct Assessment {
    pub status: ClaimStatus,
    pub findings: Vec<Finding>,
    /// The evidence that is lacking, first for the claim as a whole and then for its checks.
    pub lacking: Vec<String>,
}

impl Assessment {
    /// Applies the rule to the findings of a claim's checks. `unmet` are the needs of the claim that
    /// the runs do not meet.
    pub(crate) fn new(findings: Vec<Finding>, unmet: Vec<String>) -> Self {
        let all = Outcome::all(findings.iter().map(|finding| &finding.outcome));
        let directions = findings.iter().filter(|finding| finding.role == Role::Direction);
        let direction = Outcome::all(directions.map(|finding| &finding.outcome));
        let status = match all {
            _ if !unmet.is_empty() => ClaimStatus::Undecided,
            Outcome::Agrees => ClaimStatus::Holds,
            _ if direction == Outcome::Agrees => ClaimStatus::SameTrend,
            Outcome::Disagrees => ClaimStatus::Differs,
            Outcome::Undecided(_) => ClaimStatus::Undecided,
        };
        let of_checks = findings.iter().flat_map(|finding| finding.outcome.lacking()).cloned();
        let lacking = unmet.into_iter().chain(of_checks).unique().collect();
        Self { status, findings, lacking }
    }

    /// Why the claim does not hold: what the disagreeing checks observed if they decide the status,
    /// and otherwise what is lacking. `None` if it holds.
    pub(crate) fn cause(&self) -> Option<String> {
        let against = self.findings.iter().filter(|finding| finding.outcome == Outcome::Disagrees);
        let observed = against.map(|finding| &finding.observed).join(". ");
        match self.status {
            ClaimStatus::Holds => None,
            ClaimStatus::SameTrend | ClaimStatus::Differs if !observed.is_empty() => {
                Some(format!("Observed: {observed}."))
            }
            ClaimStatus::SameTrend | ClaimStatus::Differs | ClaimStatus::Undecided => {
                Some(format!("Lacking: {}.", self.lacking.join("; ")))
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn finding(role: Role, outcome: &Outcome) -> Finding {
        Finding { role, outcome: outcome.clone(), observed: "seen".into(), explanation: Vec::new() }
    }

    #[test]
    fn the_status_follows_from_direction_and_magnitude() {
        use ClaimStatus::{Differs, Holds, SameTrend, Undecided};
        let (yes, no, open) = (Outcome::Agrees, Outcome::Disagrees, Outcome::lacks("tasks"));
        let (observed, lacking) = (Some("Observed: seen."), Some("Lacking: tasks."));
        for (direction, magnitude, status, cause) in [
            (&yes, &yes, Holds, None),
            (&yes, &no, SameTrend, observed),
            (&yes, &open, SameTrend, lacking),
            (&no, &yes, Differs, observed),
            (&no, &open, Differs, observed),
            (&open, &no, Differs, observed),
            (&open, &yes, Undecided, lacking),
            (&open, &open, Undecided, lacking),
        ] {
            let findings =
                vec![finding(Role::Direction, direction), finding(Role::Magnitude, magnitude)];
            let assessment = Assessment::new(findings.clone(), Vec::new());
            assert_eq!((assessment.status, assessment.cause().as_deref()), (status, cause));
            assert_eq!(Assessment::new(findings, vec!["time".into()]).status, Undecided);
        }
    }

    #[test]
    fn a_claim_without_a_direction_has_no_trend() {
        let findings = vec![finding(Role::Magnitude, &Outcome::Disagrees)];
        assert_eq!(Assessment::new(findings, Vec::new()).status, ClaimStatus::Differs);
    }
}
