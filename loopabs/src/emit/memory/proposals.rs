// SPDX-License-Identifier: Apache-2.0
//! The candidate invariants that come from `cpa-verify`: those that it would suggest to a user, and
//! the facts that its abstract interpretation has found at the head of a loop.
//!
//! They are tested like the guesses of `guesses`.

use std::collections::BTreeMap;

use c_candidates::{Condition, Guesser};
use cfa::{LoopSite, MachineModel, Program};
use mem_invariants::{Measure, Path, Quantity, Statement};
use numeric::Interval;

use super::frame::{Extent, Frame};
use super::{semantic_model, syntax_trees};
use crate::context::Site;
use crate::emit::{File, clauses_at};

/// What abstract interpretation knows at the heads of loops, by file name and line number.
pub type HeadFacts = BTreeMap<(String, u32), Vec<Statement>>;

/// A candidate invariant from `cpa-verify`.
#[derive(Clone, Debug)]
pub(crate) enum Proposal {
    /// An instance of a template.
    Guessed(Condition),
    /// A fact of abstract interpretation. It holds, but need not be inductive.
    Known(Statement),
    /// A statement that holds unless a count is 0.
    UntilUsedUp(Path, Statement),
}

/// The proposals for each loop of the program. The simpler ones come first.
pub(crate) fn of_all_loops(program: &Program, facts: &HeadFacts) -> Vec<Vec<Proposal>> {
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
        let conditions = guesser.for_loop(statement.span, body);
        let leaving = &program.node(statement.graph.as_ref()?.head).leaving;
        let head = program.location(program.edge(*leaving.first()?).span);
        let known = facts.get(&(head.file, head.line)).into_iter().flatten();
        let parts = known.clone().flat_map(|it| conjuncts(it, program.machine));
        let guarded = Vec::from_iter(conditions.iter().flat_map(Condition::until_used_up));
        let mut all = Vec::from_iter(conditions.into_iter().map(Proposal::Guessed));
        all.extend(parts.map(Proposal::Known));
        all.extend(guarded.into_iter().map(Proposal::Guessed));
        all.extend(known.filter_map(until_used_up).flatten());
        Some(all)
    };
    program.loop_sites.sites.iter().map(|site| of_loop(site).unwrap_or_default()).collect()
}

/// The parts of a statement, of which only some may be inductive.
fn conjuncts(statement: &Statement, machine: MachineModel) -> Vec<Statement> {
    match statement {
        Statement::Terminated(pointer) => {
            let (measure, ty) = (Measure::BytesLeft(pointer.clone()), machine.size_type());
            let (range, nullable) = (Interval::new(1, ty.max()), Some(pointer.clone()));
            vec![Statement::Range(Quantity { measure, ty, range, nullable }), statement.clone()]
        }
        Statement::Range(quantity)
            if quantity.range.as_constant().is_none()
                && !matches!(quantity.measure, Measure::BytesLeft(_)) =>
        {
            let (Interval { low, high }, ty) = (quantity.range, quantity.ty);
            let within = |range| Statement::Range(Quantity { range, ..quantity.clone() });
            [Interval::new(low, ty.max()), Interval::new(ty.min(), high)].map(within).into()
        }
        _ => vec![statement.clone()],
    }
}

/// Like [`Condition::until_used_up`], for the fact that a pointer has room for a count.
fn until_used_up(statement: &Statement) -> Option<[Proposal; 2]> {
    let Statement::Relation { sides, factors, excess: 0, .. } = statement else { return None };
    let [Measure::Integer(count), Measure::BytesLeft(_)] = sides.each_ref().map(|it| &it.measure)
    else {
        return None;
    };
    Some([0, -1].map(|excess| {
        let (sides, factors) = (sides.clone(), *factors);
        let room = Statement::Relation { sides, factors, excess, is_equation: false };
        Proposal::UntilUsedUp(count.clone(), room)
    }))
}

impl Proposal {
    /// Whether it can be written at the loop, and an iteration may change its value.
    pub(super) fn is_relevant(&self, site: &Site<'_>, frame: &Frame) -> bool {
        let (variables, reads_text) = match self {
            Self::Guessed(condition) => (condition.variables(), false),
            Self::Known(statement) | Self::UntilUsedUp(_, statement) => {
                let named = statement.paths().into_iter().flat_map(|path| &path.variables);
                let reads_text =
                    matches!(statement, Statement::Terminated(_) | Statement::Terminator(..));
                (named.map(String::as_str).collect(), reads_text)
            }
        };
        let changes_variable = frame
            .variables
            .keys()
            .filter_map(|&var| site.owner_of_var(var))
            .any(|(owner, _)| variables.contains(&owner.name.as_str()));
        let mut written = frame.memory.values().flat_map(BTreeMap::keys);
        let changes_memory =
            written.any(|extent| reads_text || matches!(extent, Extent::Bytes(..)));
        (changes_variable || changes_memory) && variables.iter().all(|it| site.has_in_scope(it))
    }
}
