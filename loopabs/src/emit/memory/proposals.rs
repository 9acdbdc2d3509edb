// SPDX-License-Identifier: Apache-2.0
//! The candidate invariants that come from `cpa-verify`: those that it would suggest to a user, and
//! the facts that its abstract interpretation has found at the head of a loop.
//!
//! They are conditions in C, and are tested like the guesses of `guesses`.

use std::collections::BTreeMap;

use c_candidates::{Condition, Guesser};
use cfa::{LoopSite, Program};

use super::frame::{Extent, Frame};
use super::{semantic_model, syntax_trees};
use crate::context::Site;
use crate::emit::{File, clauses_at};

/// What abstract interpretation knows at the heads of loops, by file name and line number. Each fact
/// is a line as `cpa-verify --state-at` prints it.
pub type HeadFacts = BTreeMap<(String, u32), Vec<String>>;

/// The proposed conditions for each loop of the program. The simpler conditions come first.
pub(crate) fn of_all_loops(program: &Program, facts: &HeadFacts) -> Vec<Vec<Condition>> {
    let trees = syntax_trees(program);
    let unparsed = Default::default();
    let model = semantic_model(program, &trees, &unparsed);
    let units = Vec::from_iter(trees.iter().enumerate().map(|(file, ast)| {
        let guesser = Guesser::new(&program.checked, file as u32, model.unit(file, ast.as_ref()?));
        Some((guesser, File::new(&program.checked.sources[file].text)))
    }));
    let of_loop = |statement: &LoopSite| {
        let (guesser, file) = units[statement.span.file as usize].as_ref()?;
        let body = u32::try_from(clauses_at(file, statement)?.body.start).ok()?;
        let mut conditions = guesser.for_loop(statement.span, body);
        let leaving = &program.node(statement.graph.as_ref()?.head).leaving;
        let head = program.location(program.edge(*leaving.first()?).span);
        let known = facts.get(&(head.file, head.line)).into_iter().flatten();
        conditions.extend(known.flat_map(|fact| Condition::of_fact(fact)));
        let guarded = Vec::from_iter(conditions.iter().flat_map(Condition::until_used_up));
        Some([conditions, guarded].concat())
    };
    program.loop_sites.sites.iter().map(|site| of_loop(site).unwrap_or_default()).collect()
}

/// Whether a condition can be written at the loop, and an iteration may change its value.
pub(super) fn is_relevant(condition: &Condition, site: &Site<'_>, frame: &Frame) -> bool {
    let variables = condition.variables();
    let changes_variable = frame
        .variables
        .keys()
        .filter_map(|&var| site.owner_of_var(var))
        .any(|(owner, _)| variables.contains(&owner.name.as_str()));
    let mut written = frame.memory.values().flat_map(BTreeMap::keys);
    let changes_cell = written.any(|extent| matches!(extent, Extent::Bytes(..)));
    (changes_variable || changes_cell) && variables.iter().all(|name| site.has_in_scope(name))
}
