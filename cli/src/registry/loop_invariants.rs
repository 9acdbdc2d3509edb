// SPDX-License-Identifier: Apache-2.0
//! Loop invariants for loop abstraction, taken from a proof by k-induction.

use std::collections::BTreeSet;
use std::sync::Arc;

use cfa::{NodeId, Program};
use cpa_core::{Cx, Invariants, Verdict};
use loopabs::{Augmented, Loops, Strategy};

use super::{Analysis, KInductionAnalysis};
use crate::options::Config;
use crate::presets;

/// Invariants at the loop heads of a program that was loaded with [`cfa::Options::loop_sites`].
/// Empty if k-induction finds no proof, since then its invariants do not suffice.
///
/// # Errors
///
/// If the configuration is invalid.
pub fn supplied(
    cx: &mut Cx,
    program: &Program,
    targets: &BTreeSet<NodeId>,
    loops: &Loops,
    config: &Config,
) -> Result<Invariants, String> {
    let mut settings = config.stage_base();
    presets::apply_preset(&mut settings, "kinduction").map_err(|error| error.to_string())?;
    // The same program with skips contracted; variables keep their ids.
    let compact = Augmented::fixed(program, loops, |_| Strategy::Base).program;
    let targets = compact.targets(&super::abstraction::property_of(program, targets));
    let mut kind = KInductionAnalysis::new(Arc::clone(&compact), targets, &settings)?;
    let mut result = Invariants::new();
    if *kind.run(cx).verdict() != Verdict::True {
        return Ok(result);
    }
    let proved = kind.invariants();
    result.exprs = proved.exprs.clone();
    for original in &program.loop_statements {
        let copy = compact.loop_statements.iter().find(|copy| copy.span == original.span);
        for case in copy.into_iter().flat_map(|copy| proved.at(copy.head)) {
            result.add_case(original.head, case.clone());
        }
    }
    Ok(result)
}
