// SPDX-License-Identifier: Apache-2.0
//! Loop invariants for loop abstraction, taken from a proof by k-induction.

use cpa_core::{Cx, Engine, Invariants, Verdict};
use loopabs::{Augmented, Loops, Strategy};

use crate::{Error, Task};

/// Invariants at the loop heads of a program that was loaded with [`cfa::Options::loop_sites`].
/// Empty if k-induction finds no proof, since then its invariants do not suffice.
///
/// # Errors
///
/// If the configuration is invalid.
pub fn loop_invariants(cx: &mut Cx, task: &Task, loops: &Loops) -> Result<Invariants, Error> {
    let Task { program, targets, .. } = task;
    // The same program with skips contracted; variables keep their ids.
    let compact = Augmented::fixed(program, loops, |_| Strategy::Base).program;
    let targets = compact.targets(&super::loop_abstraction::property_of(program, targets));
    let task = Task { program: compact.clone(), targets, ..task.nested("loopabs", "kinduction")? };
    let mut kind = super::k_induction(&task)?;
    let mut result = Invariants::new();
    if *kind.run(cx).verdict() != Verdict::True {
        return Ok(result);
    }
    let proved = Engine::invariants(&mut kind);
    result.exprs = proved.exprs.clone();
    for original in &program.loop_statements {
        let copy = compact.loop_statements.iter().find(|copy| copy.span == original.span);
        for case in copy.into_iter().flat_map(|copy| proved.at(copy.head)) {
            result.add_case(original.head, case.clone());
        }
    }
    Ok(result)
}
