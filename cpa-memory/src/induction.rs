// SPDX-License-Identifier: Apache-2.0
//! Second opinions on inclusion and on footprints, for the self-check of invariants and summaries.

use numeric::Interval;

use crate::constraints::Constraints;
use crate::context::{Context, Footprint};
use crate::form::{Form, Symbol};
use crate::inclusion::Doubt;
use crate::state::State;

/// The number of sample solutions of a state's constraints that are tested if the state's inclusion
/// cannot be proved.
const SAMPLES: u64 = 12;

/// Whether `general` includes `specific`, as for [`State::includes`]. Entailment between
/// constraints is incomplete, so if it fails, sample solutions of the constraints of `specific` are
/// tested one by one.
pub(crate) fn is_included(
    context: &Context,
    specific: &State,
    general: &State,
    first_own: Symbol,
    footprint: Option<&Footprint>,
) -> bool {
    if general.includes(context, &mut specific.clone(), first_own, footprint).is_some() {
        return true;
    }
    let mut solutions = (0..SAMPLES).filter_map(|seed| solution(specific, seed));
    solutions.all(|constraints| {
        let sample = &mut State { constraints, ..specific.clone() };
        general.matches(context, sample, first_own, footprint, Doubt::Accept).is_some()
    })
}

/// The constraints of `state`, narrowed to one value for each symbol. The result of an operation
/// gets the computed value, and any other symbol its least or greatest value, as chosen by `seed`.
/// `None` if these choices do not lead to a solution.
fn solution(state: &State, seed: u64) -> Option<Constraints> {
    let mut solved = state.constraints.clone();
    for range in state.constraints.ranges.iter() {
        let form = Form::symbol(range.symbol);
        for operation in state.operations.iter().filter(|operation| operation.result == form) {
            solved.assume_within(&form, Interval::constant(operation.value(&solved)?)).ok()?;
        }
        let bounds = solved.bounds(&form);
        let is_least = match seed {
            0 | 1 => seed == 0,
            _ => fxhash((seed, range.symbol)).count_ones().is_multiple_of(2),
        };
        let [near, far] = if is_least {
            [bounds.lower(), bounds.upper()]
        } else {
            [bounds.upper(), bounds.lower()]
        };
        solved.assume_within(&form, Interval::constant(near.or(far).unwrap_or(1))).ok()?;
    }
    solved.may_hold().then_some(solved)
}

fn fxhash(value: impl std::hash::Hash) -> u64 {
    std::hash::BuildHasher::hash_one(&rustc_hash::FxBuildHasher, value)
}

impl State {
    /// Whether this exit state of a function agrees with `entry` on everything that `footprint`
    /// does not write. Callers keep their own values for that part of the state.
    pub(crate) fn respects_frame(&self, entry: &Self, footprint: &Footprint) -> bool {
        if self.effects.damage != cfa_analysis::Damage::None {
            return true;
        }
        for (var, value) in entry.scopes[0].iter() {
            if footprint.globals.get(var) != Some(&true) && self.scopes[0].get(*var) != Some(value)
            {
                return false;
            }
        }
        for (object, before) in entry.memory.iter() {
            let written = footprint.objects.get(object).map(|used| &used.written);
            for cell in &before.cells {
                let bytes = cell.value.bytes();
                let after =
                    self.memory.get(*object).and_then(|after| after.cell(cell.offset, bytes));
                if after != Some(&cell.value)
                    && !written
                        .is_some_and(|written| written.overlaps(cell.offset..cell.offset + bytes))
                {
                    return false;
                }
            }
        }
        true
    }
}
