// SPDX-License-Identifier: Apache-2.0
//! Drops the candidates that a proof can do without, by bisection as in delta debugging (Zeller and
//! Hildebrandt, *Simplifying and Isolating Failure-Inducing Input*, 2002).

/// A part of the `sufficient` candidates that still `suffices`, in their order. Later candidates
/// are dropped first.
///
/// The result is either all of `sufficient` or a list that `suffices` has accepted, so `suffices`
/// may give up. If each superset of a sufficient list suffices, no candidate of the result is
/// redundant. To keep `k` of `n` candidates takes about `2 k log(n / k)` tests.
///
/// # Errors
/// The first error of `suffices`.
pub fn necessary<Candidate: Clone, Error>(
    sufficient: Vec<Candidate>,
    mut suffices: impl FnMut(&[Candidate]) -> Result<bool, Error>,
) -> Result<Vec<Candidate>, Error> {
    let mut kept = sufficient;
    // The last range lies furthest back, so dropping it does not move the other ranges.
    let mut untested = Vec::from_iter((!kept.is_empty()).then_some(0..kept.len()));
    while let Some(range) = untested.pop() {
        let others = [&kept[..range.start], &kept[range.end..]].concat();
        if suffices(&others)? {
            kept = others;
        } else if range.len() > 1 {
            let middle = range.start + range.len() / 2;
            untested.extend([range.start..middle, middle..range.end]);
        }
    }
    Ok(kept)
}

#[cfg(test)]
mod tests {
    use std::convert::Infallible;

    use super::*;

    fn necessary_of(count: u32, suffices: impl Fn(&[u32]) -> bool) -> Vec<u32> {
        necessary((0..count).collect(), |kept| Ok::<_, Infallible>(suffices(kept))).unwrap()
    }

    #[test]
    fn earlier_candidates_are_preferred() {
        let suffices = |kept: &[u32]| kept.contains(&40) && kept.iter().any(|it| it % 7 == 3);
        assert_eq!(necessary_of(64, suffices), [3, 40]);
    }

    #[test]
    fn the_result_suffices_even_if_a_candidate_needs_another() {
        // Candidate 1 is inductive only together with candidate 6.
        let suffices =
            |kept: &[u32]| kept.contains(&4) && (kept.contains(&6) || !kept.contains(&1));
        assert!(suffices(&necessary_of(8, suffices)));
    }

    #[test]
    fn all_or_no_candidates_may_be_necessary() {
        assert_eq!(necessary_of(5, |_| false), [0, 1, 2, 3, 4]);
        assert!(necessary_of(5, |_| true).is_empty());
        assert!(necessary_of(0, |_| false).is_empty());
    }
}
