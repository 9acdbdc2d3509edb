// SPDX-License-Identifier: Apache-2.0
//! How far abstract interpretation has come, as a number by which the efforts of two runs are compared.
//!
//! The modular and the coarse pass run in either order, so the *depth* of a run is not simply its number of passes.
//!
//! | Depth | Passes that have ended |
//! |--:|---|
//! | 0 | at most the floor |
//! | 1 | the modular pass |
//! | 2 | the coarse pass |
//! | 3 | both |
//! | 4 and more | also the precise pass, and one more for each later pass |

use std::sync::Arc;

use algo_absint::{Extent, PassResult};
use cpa_core::{Check, Facts};

pub(crate) const MODULAR: usize = 1;
pub(crate) const COARSE: usize = 2;
pub(crate) const PRECISE: usize = 4;

/// Each pass in `facts`, with the depth of a run that has completed it.
fn with_depths(facts: &Facts) -> Vec<(Arc<PassResult>, usize)> {
    let mut depth = 0;
    let with_depth = |pass: Arc<PassResult>| {
        depth = match pass.extent {
            _ if pass.passes > 2 => pass.passes + 1,
            None => depth,
            Some(Extent::Modular) => depth | MODULAR,
            Some(_) => depth | COARSE,
        };
        (pass, depth)
    };
    facts.results::<PassResult>().filter(|pass| !pass.is_stand_in()).map(with_depth).collect()
}

/// The depth of the run with these `facts`.
pub(crate) fn of(facts: &Facts) -> usize {
    let complete = with_depths(facts).into_iter().filter(|(pass, _)| !pass.is_cut_off);
    complete.map(|(_, depth)| depth).max().unwrap_or(0)
}

/// For each of the `checks`, the [depth](crate::Outlook::depth) at which a pass in `facts` has proved it, if one has.
pub fn depths_of_proofs(facts: &Facts, checks: &[Check]) -> Vec<Option<usize>> {
    let passes = with_depths(facts);
    let first = |check: &Check| {
        let proves =
            |pass: &PassResult| !check.targets.iter().any(|&it| pass.reachable.reaches(it));
        passes.iter().find(|(pass, _)| proves(pass)).map(|&(_, depth)| depth)
    };
    checks.iter().map(first).collect()
}
