// SPDX-License-Identifier: Apache-2.0
//! The conditions that a program assumes outside its harness.
//!
//! In a harness, `cpa_assume(size <= 8)` says which inputs a proof is about. Anywhere else it is a claim
//! that nothing checks, and so the result lists it.

use std::collections::BTreeSet;

use cfa::{CheckedModule, FuncId, Location, Span};
use itertools::Itertools;
use report::{Identities, SourceMap, StatedAssumption};

/// The name under which the front end records all spellings of an assumption.
const ASSUME: &str = "__VERIFIER_assume";
/// The name prefixes of the functions that create the inputs of a proof.
const INPUT_SOURCES: [&str; 4] =
    ["__VERIFIER_nondet_", "nondet_", "cpa_nondet_", "cpa_make_symbolic"];
/// The name prefix of the calls that are generated for contracts. A contract is listed as a whole,
/// and not by its single assumptions.
const GENERATED: &str = "__cpa_";

/// A condition that the program assumes outside its harness, and that nothing checks.
pub struct Assumption {
    /// The description of the assumption in the report, including its source location.
    pub clause: String,
    /// Where it is written.
    pub location: Location,
    span: Span,
}

impl Assumption {
    /// The assumption together with the data by which a baseline identifies it.
    pub fn identified(&self, identities: &Identities<'_, '_>) -> StatedAssumption {
        StatedAssumption {
            clause: self.clause.clone(),
            location: self.location.clone(),
            finding: identities.finding_of_assumption(self.span),
        }
    }
}

/// All assumptions that `checked` states outside its harness.
pub fn stated_assumptions(checked: &CheckedModule) -> Vec<Assumption> {
    // A task of the competition is a harness as a whole.
    if !checked.options.marks_restrictions {
        return Vec::new();
    }
    let harness = harness_functions(checked);
    let sources = SourceMap::new(checked);
    let mut found = Vec::new();
    for &(ref name, point, span) in &checked.calls {
        if **name != *ASSUME || !checked.is_users(span) {
            continue;
        }
        let (func, text) = (checked.flow.func(point), checked.text(span));
        // A harness for CBMC creates its inputs by leaving variables uninitialised.
        let is_for_cbmc = func == checked.module.main && text.starts_with("__CPROVER_assume");
        if harness.contains(&func) || is_for_cbmc || text.starts_with(GENERATED) {
            continue;
        }
        let call = sources.excerpt(span);
        if !c_build::is_built_in(&call.location.file) {
            let first_line = call.text();
            let rest = if first_line.ends_with([')', '.']) { "" } else { " ..." };
            let clause =
                format!("`{first_line}{rest}` at {} holds; nothing checks it", call.location);
            found.push(Assumption { clause, location: call.location, span });
        }
    }
    found.into_iter().unique_by(|assumption| assumption.clause.clone()).collect()
}

/// The functions that count as part of the harness, because they create inputs.
fn harness_functions(checked: &CheckedModule) -> BTreeSet<FuncId> {
    let is_source = |name: &str| INPUT_SOURCES.iter().any(|start| name.starts_with(start));
    let creations = checked.calls.iter().filter(|(name, ..)| is_source(name));
    creations.map(|&(_, point, _)| checked.flow.func(point)).collect()
}
