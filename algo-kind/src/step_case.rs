// SPDX-License-Identifier: Apache-2.0
//! The step case: from any state at a cut point that satisfies the invariants, k safe segments
//! imply that the next one is safe.
//!
//! An iteration is a segment between any two loop heads, so nested, consecutive and called loops
//! need no special treatment. See `SOUNDNESS.md`.

use algo_bmc::{Answer, ask};
use cpa_core::{Cx, Stop};
use invgen::inductiveness::is_unsat;
use invgen::{Segments, TransitionSystem, with_instances};
use smt::{TermId, Terms};
use steps::Steps;

/// Whether `test` holds for the condition of some error that is reached from a cut point before the
/// next cut point.
pub(crate) fn errors_contain(system: &TransitionSystem, test: fn(&Terms, TermId) -> bool) -> bool {
    let terms = &system.manager.borrow().terms;
    system.steps.iter().flat_map(Segments::first_errors).any(|&error| test(terms, error))
}

/// Whether polynomial reasoning shows that the invariants alone exclude all errors.
pub(crate) fn holds_algebraically(cx: &Cx, system: &TransitionSystem) -> Result<bool, Stop> {
    let manager = &mut *system.manager.borrow_mut();
    for (step, &invariant) in system.steps.iter().zip(system.invariants()) {
        let known = with_instances(manager, step, true, vec![invariant]);
        let known = manager.terms.and_all(&known);
        for &error in step.first_errors() {
            let formula = manager.terms.and(known, error);
            if !is_unsat(cx, manager, formula)? {
                return Ok(false);
            }
        }
    }
    Ok(true)
}

/// Whether the step case holds: from each cut point, under the invariants, the last unrolled
/// segment reaches no error. The solver gets `max_steps` per cut point, and an undecided query
/// gives `false`.
pub(crate) fn holds(cx: &Cx, system: &TransitionSystem, max_steps: Steps) -> Result<bool, Stop> {
    let manager = &mut *system.manager.borrow_mut();
    for (step, &invariant) in system.steps.iter().zip(system.invariants()) {
        let error = manager.terms.or_all(&step.last_errors());
        if error == TermId::FALSE {
            continue;
        }
        let mut known = vec![invariant];
        for (point, path) in step.inner_ends() {
            for fact in manager.terms.conjuncts(system.invariants()[point]) {
                cx.check()?;
                let fact = path.instantiate(&mut manager.terms, fact);
                known.push(manager.terms.implies(path.pc, fact));
            }
        }
        let formulas = [vec![error], with_instances(manager, step, false, known)].concat();
        if ask(cx, manager, &formulas, Some(max_steps), |_, _| ())? != Answer::Unsat {
            return Ok(false);
        }
    }
    Ok(true)
}
