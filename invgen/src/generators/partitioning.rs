// SPDX-License-Identifier: Apache-2.0
//! State partitioning by control variables such as flags, modes and program counters (Jeannet,
//! *Dynamic Partitioning in Linear Relation Analysis*, 2003).
//!
//! The candidates are the set of reachable joint valuations, and guarded equations such as `pc ==
//! 4` implies `shared == local`. Samples provide most valuations; model enumeration closes the set
//! under the transition relation.

use std::collections::{BTreeSet, VecDeque};
use std::time::Duration;

use algo_bmc::query::{Answer, ask};
use cfa::Program;
use cfa::ir::CmpOp;
use cpa_core::{Cx, Stop};
use cpa_predicate::Manager;
use itertools::Itertools;
use smt::solver::Model;
use smt::{TermId, Terms, Value};

use crate::generators::{CandidateGenerator, LoopContext};
use crate::houdini::Candidates;
use crate::memory::layout::Layout;
use crate::observable::Observable;
use crate::sampling::loops::BROAD;
use crate::syntax::{branch_vars, enumerations};
use crate::system::{Segments, TransitionSystem};
use crate::templates::Templates;

/// The maximum number of values of a control variable, and of joint valuations.
const VALUES: usize = 12;
const VALUATIONS: usize = 256;
/// At most one in this many valuations may be sampled only once.
const ONCE: usize = 8;
/// The minimum number of values of a mode variable, and of such variables in a state machine.
const MODE: usize = 3;
const MODES: usize = 2;
/// The maximum number of equations per guard.
const FACTS: usize = 24;
/// Enumeration is limited to `MODELS` models plus one per `MODELS_FOR` sampled valuations.
const MODELS: usize = 10;
const MODELS_FOR: usize = 4;
const TIMEOUT: Duration = Duration::from_millis(500);

/// Whether the program looks like a state machine.
pub(crate) fn has_modes(program: &Program) -> bool {
    enumerations(program).values().filter(|values| values.len() >= MODE).count() >= MODES
}

/// The joint valuations of the control variables at a cut point.
struct ControlStates {
    /// The control variables.
    atoms: Vec<TermId>,
    /// The valuations, as constants.
    rows: BTreeSet<Vec<TermId>>,
}

impl ControlStates {
    /// The disjunction of the valuations.
    fn cases(&self, terms: &mut Terms) -> TermId {
        if self.atoms.is_empty() {
            return Terms::tru();
        }
        let mut cases = Vec::with_capacity(self.rows.len());
        for row in &self.rows {
            let equal: Vec<TermId> =
                self.atoms.iter().zip(row).map(|(&atom, &value)| terms.eq(atom, value)).collect();
            cases.push(terms.and_all(&equal));
        }
        terms.or_all(&cases)
    }

    /// Adds a valuation, projecting out each variable that takes an unsampled value. Returns
    /// whether the set grew.
    fn add(&mut self, mut row: Vec<TermId>) -> bool {
        let count = self.atoms.len();
        for at in (0..self.atoms.len()).rev() {
            if self.rows.iter().all(|known| known[at] != row[at]) {
                self.atoms.remove(at);
                self.rows = self.rows.iter().map(|x| [&x[..at], &x[at + 1..]].concat()).collect();
                row.remove(at);
            }
        }
        self.rows.insert(row) || self.atoms.len() < count
    }
}

/// A cut point with values of its control variables.
type Valuation = (usize, Vec<TermId>);

/// Closes the sets under the transition relation, or drops them all if that is too expensive.
fn close(cx: &Cx, system: &TransitionSystem, controls: &mut [ControlStates]) -> Result<(), Stop> {
    let manager = &mut *system.manager.borrow_mut();
    let mut waiting = VecDeque::from(system.sources());
    let mut models =
        MODELS + controls.iter().map(|control| control.rows.len()).sum::<usize>() / MODELS_FOR;
    while let Some(start) = waiting.pop_front() {
        let unrolling = system.segments(start);
        loop {
            let assumed = start.map_or(Vec::new(), |at| {
                vec![system.invariants[at], controls[at].cases(&mut manager.terms)]
            });
            let found = match new_valuations(cx, manager, unrolling, assumed, controls)? {
                Answer::Unsat => break,
                Answer::Sat(found) if !found.is_empty() && models > 0 => found,
                _ => {
                    controls.iter_mut().for_each(|control| control.atoms.clear());
                    return Ok(());
                }
            };
            models -= 1;
            for (number, row) in found {
                let is_new = controls[number].atoms.len() == row.len() && controls[number].add(row);
                if is_new && start != Some(number) && !waiting.contains(&Some(number)) {
                    waiting.push_back(Some(number));
                }
            }
        }
    }
    Ok(())
}

/// Looks for successor valuations that are not in the sets yet.
fn new_valuations(
    cx: &Cx,
    manager: &mut Manager,
    unrolling: &Segments,
    mut formulas: Vec<TermId>,
    controls: &[ControlStates],
) -> Result<Answer<Vec<Valuation>>, Stop> {
    let mut ends: Vec<(usize, TermId)> = Vec::new();
    let mut roots = Vec::new();
    for (number, path) in unrolling.first_ends() {
        let terms = &mut manager.terms;
        let cases = controls[number].cases(terms);
        let cases = path.instantiate(terms, cases);
        let new = terms.not(cases);
        let new = terms.and(path.pc, new);
        if new == Terms::fls() {
            continue;
        }
        ends.push((number, new));
        roots.push(new);
        for &atom in &controls[number].atoms {
            roots.push(path.instantiate(terms, atom));
        }
    }
    let any: Vec<TermId> = ends.iter().map(|end| end.1).collect();
    formulas.push(manager.terms.or_all(&any));
    let read = |manager: &mut Manager, model: &Model<'_>| {
        let mut values = model.values(&manager.terms, &roots).into_iter().flatten();
        let mut found = Vec::new();
        for &(number, _) in &ends {
            let is_new = values.next() == Some(Value::Bool(true));
            let row = values.by_ref().take(controls[number].atoms.len());
            let row = row.map(|value| manager.terms.value(value)).collect();
            if is_new {
                found.push((number, row));
            }
        }
        found
    };
    ask(cx, manager, &formulas, Some(TIMEOUT), read)
}

/// Generates the reachable control states, and equations guarded by the value of a control
/// variable.
pub(crate) struct Partitioning;

impl CandidateGenerator for Partitioning {
    fn generate(&mut self, cx: &Cx, context: &mut LoopContext) -> Result<Candidates, Stop> {
        let cells = Layout { arrays: Vec::new(), ..context.layout.clone() };
        let samples = context.sample(cx, &cells, BROAD)?;
        let (mut controls, mut candidates): (Vec<_>, Candidates) =
            context.map_points(&cells, &samples, |_, templates| partition(templates));
        close(cx, &context.system, &mut controls)?;
        for (facts, control) in candidates.iter_mut().zip(controls) {
            facts.push(control.cases(&mut context.system.manager.borrow_mut().terms));
        }
        Ok(candidates)
    }
}

/// The sampled control states of one cut point, and its guarded equations.
fn partition(mut templates: Templates) -> (ControlStates, Vec<TermId>) {
    let mut data = templates.atoms();
    let control = control_variables(&templates, &data);
    data.retain(|x| control.iter().all(|chosen| chosen.term != x.term));
    let (always, mut found) = (templates.equations(&data), Vec::new());
    for x in &control {
        for value in x.known().sorted().dedup() {
            let part = data.iter().map(|y| y.select(x.known().positions(|other| other == value)));
            let mut facts = templates.equations(&part.collect_vec());
            facts.retain(|fact| !always.contains(fact));
            let guard = x.compare(templates.manager, CmpOp::Eq, value);
            found.extend(
                facts.iter().take(FACTS).map(|&fact| templates.manager.terms.implies(guard, fact)),
            );
        }
    }
    let Manager { terms, encoder, .. } = templates.manager;
    let row = |at: usize| {
        control.iter().map(|x| Some(encoder.constant(terms, x.values[at]?, x.ty))).collect()
    };
    let rows = (0..templates.samples.len()).filter_map(row).collect();
    (ControlStates { atoms: control.iter().map(|x| x.term).collect(), rows }, found)
}

/// Greedily selects cells and branch variables with few values. Most joint valuations must be
/// sampled repeatedly, which indicates that few are missing (the Good-Turing estimate).
fn control_variables(templates: &Templates, atoms: &[Observable]) -> Vec<Observable> {
    let Templates { program, samples, .. } = templates;
    let tests =
        BTreeSet::from_iter(program.edges.iter().map(|edge| branch_vars(program, &edge.op)));
    let eligible = |x: &&Observable| x.is_total() && x.var.is_none_or(|x| tests.contains(&vec![x]));
    let sized = atoms.iter().filter(eligible).map(|x| (x.known().unique().count(), x));
    let mut chosen = Vec::new();
    for (_, x) in sized.filter(|x| (2..=VALUES).contains(&x.0)).sorted_by_key(|x| x.0) {
        chosen.push(x.clone());
        let counts =
            (0..samples.len()).counts_by(|at| chosen.iter().map(|x| x.values[at]).collect_vec());
        let singletons = counts.values().filter(|&&count| count == 1).count();
        if counts.len() > VALUATIONS || singletons > 1 + counts.len() / ONCE {
            chosen.pop();
        }
    }
    chosen
}
