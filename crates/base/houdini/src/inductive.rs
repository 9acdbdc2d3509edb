// SPDX-License-Identifier: Apache-2.0
//! Houdini (Flanagan and Leino, *Houdini, an Annotation Assistant for ESC/Java*, 2001): drops
//! refuted candidates until the remaining ones are mutually inductive.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

/// A collection of candidate invariants.
pub trait Candidates {
    /// Identifies one candidate.
    type Candidate;

    /// Removes a candidate, if the collection has it.
    fn discard(&mut self, candidate: &Self::Candidate);
}

impl<C: Ord> Candidates for BTreeSet<C> {
    type Candidate = C;

    fn discard(&mut self, candidate: &C) {
        self.remove(candidate);
    }
}

/// The facts at each program point, by the index of the point.
impl<Fact: PartialEq> Candidates for Vec<Vec<Fact>> {
    type Candidate = (usize, Fact);

    fn discard(&mut self, (point, fact): &(usize, Fact)) {
        self[*point].retain(|other| other != fact);
    }
}

/// The facts at each program point.
impl<Point: Ord, Fact: PartialEq> Candidates for BTreeMap<Point, Vec<Fact>> {
    type Candidate = (Point, Fact);

    fn discard(&mut self, (point, fact): &(Point, Fact)) {
        if let Some(facts) = self.get_mut(point) {
            facts.retain(|other| other != fact);
        }
    }
}

/// The candidates that a verification condition fails to establish. In both variants, an empty list
/// means that the condition establishes all its candidates.
pub enum Refuted<Candidate> {
    /// The condition establishes the other candidates.
    All(Vec<Candidate>),
    /// The condition may fail for other candidates too, and so must be checked again.
    AtLeast(Vec<Candidate>),
}

/// Shrinks `candidates` to a subset that all verification `conditions` establish, if they assume
/// that subset. The subset is the greatest such one, unless `check` refutes a valid candidate.
///
/// `check` checks one condition under the remaining candidates. `assumes` tells whether a condition
/// assumes a candidate, and must therefore be checked again when that candidate is dropped.
///
/// # Errors
/// The first error of `check`. The remaining candidates are then unproved; a later call resumes.
pub fn keep_inductive<Set: Candidates, Condition: Copy + PartialEq, Error>(
    candidates: &mut Set,
    conditions: &[Condition],
    assumes: impl Fn(Condition, &Set::Candidate) -> bool,
    mut check: impl FnMut(Condition, &Set) -> Result<Refuted<Set::Candidate>, Error>,
) -> Result<(), Error> {
    let mut worklist = VecDeque::from(conditions.to_vec());
    while let Some(&condition) = worklist.front() {
        let refuted = match check(condition, candidates)? {
            Refuted::AtLeast(refuted) if !refuted.is_empty() => refuted,
            Refuted::AtLeast(refuted) | Refuted::All(refuted) => {
                worklist.pop_front();
                refuted
            }
        };
        for candidate in refuted {
            candidates.discard(&candidate);
            for &other in conditions {
                if assumes(other, &candidate) && !worklist.contains(&other) {
                    worklist.push_back(other);
                }
            }
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use std::convert::Infallible;

    use super::*;

    #[test]
    fn dropping_a_candidate_rechecks_its_dependants() {
        // Point `p + 1` supports point `p`; nothing supports point 2, and point 3 supports itself.
        let support = [Some(1), Some(2), None, Some(3)];
        let mut candidates = vec![vec!["fact"]; 4];
        let check = |point: usize, left: &Vec<Vec<&'static str>>| {
            let fails = support[point].is_none_or(|by: usize| left[by].is_empty());
            let refuted = left[point].iter().filter(|_| fails).map(|&fact| (point, fact));
            Ok::<_, Infallible>(Refuted::All(refuted.collect()))
        };
        let assumes = |point: usize, &(by, _): &(usize, &str)| support[point] == Some(by);
        keep_inductive(&mut candidates, &[0, 1, 2, 3], assumes, check).unwrap();
        assert_eq!(Vec::from_iter(candidates.iter().map(Vec::len)), [0, 0, 0, 1]);
    }

    #[test]
    fn a_condition_that_refutes_only_some_candidates_is_checked_again() {
        let mut candidates = BTreeSet::from([1, 2, 3, 4, 5]);
        let first_odd = |(), left: &BTreeSet<u32>| {
            let refuted = left.iter().copied().find(|number| number % 2 == 1);
            Ok::<_, Infallible>(Refuted::AtLeast(Vec::from_iter(refuted)))
        };
        keep_inductive(&mut candidates, &[()], |(), _| false, first_odd).unwrap();
        assert_eq!(candidates, BTreeSet::from([2, 4]));
    }
}
