// SPDX-License-Identifier: Apache-2.0
//! Verdicts, and the clamp that turns an unjustified verdict into `Unknown`.

use std::fmt;

use crate::cx::Stop;
use crate::refine::Counterexample;

/// Why the verdict is unknown.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Reason {
    /// The run ended early.
    Stopped(Stop),
    /// A run reaches a construct that is not supported.
    Unsupported {
        /// The construct.
        construct: cfa::Construct,
        /// Where the construct is: file, line and column.
        place: String,
    },
    /// Refinement makes no progress; the text says where.
    Imprecise(String),
    /// The counterexample failed the replay.
    Unconfirmed(String),
    /// A proof was found for an under-approximation.
    NotSound(String),
    /// A counterexample was found for an over-approximation.
    NotPrecise(String),
    /// The loop at this place exceeds the bound that the user has set.
    BoundExceeded(String),
    /// The check holds on the executions within the bounds that the user has set. The loop at this
    /// place may exceed its bound before the check.
    Bounded(String),
    /// The proof of the check depends on the operation at this place, which may fail or has effects
    /// that are left out.
    Blocked(String),
    /// The run stopped at the violation of another check.
    Skipped,
}

impl Reason {
    /// Weakens `Unsupported`, which says that an execution reaches the construct, to `Imprecise`,
    /// which says only that the construct may be reachable. Another analysis may yet prove it
    /// unreachable. Other reasons are unchanged.
    pub fn not_excluded(self) -> Self {
        let Reason::Unsupported { construct, place } = self else { return self };
        Reason::Imprecise(format!(
            "{place}: an unsupported construct may be reachable: {construct}"
        ))
    }
}

impl fmt::Display for Reason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Reason::Stopped(stop) => write!(f, "{stop}"),
            Reason::Unsupported { construct, place } => {
                write!(f, "{place}: not supported: {construct}")
            }
            Reason::Bounded(place) => {
                write!(f, "it holds only up to the unwinding bound of the loop at {place}")
            }
            Reason::BoundExceeded(place) => write!(
                f,
                "the result is bounded: the loop at {place} exceeds its unwinding bound, and proofs cover only the executions within the bounds"
            ),
            Reason::Blocked(place) => write!(f, "it may be cut off by the operation at {place}"),
            Reason::Skipped => f.write_str("the run stopped at the violation of another check"),
            Reason::Imprecise(detail) => write!(f, "the abstraction is too imprecise: {detail}"),
            Reason::Unconfirmed(detail) => {
                write!(f, "the counterexample could not be confirmed: {detail}")
            }
            Reason::NotSound(detail) => {
                write!(f, "a proof was found, but not all states were explored: {detail}")
            }
            Reason::NotPrecise(detail) => {
                write!(f, "a counterexample was found, but it may be spurious: {detail}")
            }
        }
    }
}

/// The answer to a verification task.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Verdict {
    /// The property holds.
    True,
    /// The property is violated by this run.
    False(Counterexample),
    /// Neither was shown.
    Unknown(Reason),
}

impl fmt::Display for Verdict {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Verdict::True => f.write_str("TRUE"),
            Verdict::False(_) => f.write_str("FALSE"),
            Verdict::Unknown(reason) => write!(f, "UNKNOWN ({reason})"),
        }
    }
}

/// Records whether an analysis has covered all executions, so that its proof is valid, and
/// otherwise why not. A loss of soundness cannot be undone.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Assurance {
    not_sound: Vec<String>,
}

impl Assurance {
    /// The assurance of a sound analysis.
    pub fn full() -> Self {
        Self::default()
    }
    /// Whether a proof is valid.
    pub(crate) fn sound(&self) -> bool {
        self.not_sound.is_empty()
    }
    /// Marks the analysis as unsound because it has dropped states, for the reason `why`. Its proof
    /// then becomes UNKNOWN.
    pub(crate) fn lower_sound(&mut self, why: impl Into<String>) {
        self.not_sound.push(why.into());
    }
}

/// A verdict with its assumptions. A proof by an unsound analysis has been replaced by `Unknown`.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Outcome {
    verdict: Verdict,
    assurance: Assurance,
    /// Shared, since thousands of checks have copies of one outcome.
    assumptions: std::sync::Arc<[String]>,
}

impl Outcome {
    /// Creates an outcome, in which TRUE becomes `Unknown` unless `assurance` is sound. The
    /// `assumptions`, which are text for the report, are sorted and deduplicated.
    pub fn conclude(verdict: Verdict, assurance: Assurance, mut assumptions: Vec<String>) -> Self {
        let verdict = match verdict {
            Verdict::True if !assurance.sound() => {
                Verdict::Unknown(Reason::NotSound(assurance.not_sound.join("; ")))
            }
            Verdict::True | Verdict::False(_) | Verdict::Unknown(_) => verdict,
        };
        assumptions.sort();
        assumptions.dedup();
        Self { verdict, assurance, assumptions: assumptions.into() }
    }
    /// A proof without assumptions.
    pub fn proof() -> Self {
        Self::conclude(Verdict::True, Assurance::full(), Vec::new())
    }
    /// An inconclusive outcome without assumptions.
    pub fn unknown(reason: Reason) -> Self {
        Self::conclude(Verdict::Unknown(reason), Assurance::full(), Vec::new())
    }

    /// Adds to the assumptions that the report lists with the verdict. They are only text, and do
    /// not change the verdict.
    #[must_use]
    pub fn assuming(self, assumptions: impl IntoIterator<Item = String>) -> Self {
        let all = self.assumptions.iter().cloned().chain(assumptions).collect();
        Self::conclude(self.verdict, self.assurance, all)
    }

    /// The outcome of several checks together: the first violation, or else the most informative
    /// unknown outcome, or else a proof under all their assumptions.
    pub fn conjunction<'a>(outcomes: impl Iterator<Item = &'a Self> + Clone) -> Self {
        let rank = |outcome: &&Self| match outcome.verdict {
            Verdict::False(_) => 0,
            Verdict::Unknown(Reason::Unsupported { .. }) => 1,
            Verdict::Unknown(Reason::Stopped(_)) => 3,
            Verdict::Unknown(Reason::BoundExceeded(_)) => 4,
            Verdict::Unknown(Reason::Skipped) => 5,
            Verdict::Unknown(Reason::Bounded(_) | Reason::Blocked(_)) => 6,
            Verdict::Unknown(_) => 2,
            Verdict::True => 7,
        };
        let open =
            outcomes.clone().min_by_key(rank).filter(|outcome| outcome.verdict != Verdict::True);
        open.cloned().unwrap_or_else(|| {
            let all = std::collections::BTreeSet::from_iter(outcomes.flat_map(Self::assumptions));
            Self::conclude(Verdict::True, Assurance::full(), all.into_iter().cloned().collect())
        })
    }

    /// The verdict.
    pub fn verdict(&self) -> &Verdict {
        &self.verdict
    }
    /// Whether the verdict is TRUE.
    pub fn is_proof(&self) -> bool {
        self.verdict == Verdict::True
    }
    /// Whether the verdict is FALSE.
    pub fn is_violation(&self) -> bool {
        matches!(self.verdict, Verdict::False(_))
    }
    /// Whether the analysis has covered all executions, and otherwise why not.
    pub fn assurance(&self) -> &Assurance {
        &self.assurance
    }
    /// The assumptions under which the verdict holds, as text for the report, sorted and without
    /// duplicates.
    pub fn assumptions(&self) -> &[String] {
        &self.assumptions
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn conclude(verdict: Verdict, sound: bool) -> String {
        let mut assurance = Assurance::full();
        if !sound {
            assurance.lower_sound("loops were unrolled only 3 times");
        }
        Outcome::conclude(verdict, assurance, Vec::new()).verdict().to_string()
    }

    #[test]
    fn an_unsound_proof_is_no_proof() {
        assert_eq!(conclude(Verdict::True, true), "TRUE");
        assert_eq!(
            conclude(Verdict::True, false),
            "UNKNOWN (a proof was found, but not all states were explored: loops were unrolled only 3 times)"
        );
    }

    #[test]
    fn assumptions_are_listed_once() {
        let outcome = Outcome::conclude(
            Verdict::True,
            Assurance::full(),
            vec!["b".into(), "a".into(), "b".into()],
        );
        assert_eq!(outcome.assumptions(), ["a", "b"]);
    }
}
