// SPDX-License-Identifier: Apache-2.0
//! The breadth-first search over the ends of blocks, and the refinement of its precision.

use std::collections::{BTreeSet, VecDeque};
use std::rc::Rc;
use std::sync::Arc;

use cfa::{NodeId, Program};
use cpa_core::{
    Assurance, Convergence, Cx, Engine, Facts, Invariants, Outcome, Progress, Reason, Statistics,
    Stop, Verdict,
};

use crate::block::{Arrival, Obstacle, Paths};
use crate::counterexample::confirm;
use crate::invariants::{candidates, invariants};
use crate::reached::{Reached, Source};
use crate::state::State;
use crate::tables::{Boundary, Tables};

/// How many values of a variable or a symbol are told apart at first, and after a refinement. After
/// a further one, no variable is ranged.
const FEW_VALUES: usize = 32;
const MANY_VALUES: usize = 1024;
/// The memory for the states, and that for a search that can only find violations.
const MAX_BYTES: usize = 48 << 20;
const MAX_BYTES_WITHOUT_PROOF: usize = 6 << 20;
/// The search gives up after so many paths to targets that it could neither confirm nor refine.
const MAX_UNCONFIRMED: usize = 16;
/// The bounds of fewer states say too little to be candidate invariants.
const MIN_STATES_FOR_CANDIDATES: usize = 1000;

/// Decides a program without memory by visiting its states. Resumable and incremental.
pub struct BlockSearch {
    tables: Rc<Tables>,
    facts: Facts,
    paths: Paths,
    round: Round,
    /// The targets for which a counterexample has been returned.
    violated: BTreeSet<NodeId>,
    refinements: usize,
    blocks: u64,
}

/// The search with one precision.
struct Round {
    reached: Reached,
    /// The states that have yet to be expanded; `None` is the initial one.
    waiting: VecDeque<Option<usize>>,
    /// Why the reached states may lack some executions.
    gap: Option<String>,
    /// The targets of the paths that the replay has rejected.
    unconfirmed: Vec<NodeId>,
}

impl Round {
    fn new(tables: &Rc<Tables>, max_values: Option<usize>) -> Self {
        let reached = Reached::new(Rc::clone(tables), max_values);
        Self { reached, waiting: [None].into(), gap: None, unconfirmed: Vec::new() }
    }

    fn give_up(&mut self, why: &str) {
        self.gap.get_or_insert_with(|| why.into());
        self.waiting.clear();
    }
}

impl BlockSearch {
    /// Prepares a search for an execution that reaches one of `targets`.
    pub fn new(program: Arc<Program>, targets: BTreeSet<NodeId>) -> Self {
        let tables = Rc::new(Tables::new(program, &targets));
        Self {
            facts: Facts::new(targets),
            paths: Paths::new(Rc::clone(&tables), FEW_VALUES),
            round: Round::new(&tables, Some(FEW_VALUES)),
            violated: BTreeSet::new(),
            refinements: 0,
            blocks: 0,
            tables,
        }
    }

    fn search(&mut self, cx: &mut Cx) -> Result<Verdict, Stop> {
        let program = &Arc::clone(&self.tables.program);
        while let Some(&id) = self.round.waiting.front() {
            cx.report(&Progress::Convergence(self.convergence()));
            cx.check()?;
            if id.is_some_and(|id| self.round.reached.is_covered(id)) {
                self.round.waiting.pop_front();
                continue;
            }
            let state = self.round.reached.state(id);
            let is_exact = id.is_none_or(|id| self.round.reached.source(id).is_exact);
            if self.facts.is_open(state.location) && !self.violated.contains(&state.location) {
                let search = (&self.round.reached, &mut self.paths);
                if let Some(run) = confirm(cx, program, search, (id, state.location))? {
                    self.violated.insert(state.location);
                    return Ok(Verdict::False(run));
                }
                if !is_exact && self.refine() {
                    continue;
                }
                self.round.unconfirmed.push(state.location);
            }
            self.round.waiting.pop_front();
            self.expand(id, &state, is_exact);
            let round = &mut self.round;
            let max_bytes = if round.gap.is_some() { MAX_BYTES_WITHOUT_PROOF } else { MAX_BYTES };
            if round.reached.bytes > max_bytes {
                round.give_up("the program has too many states");
                if round.reached.len() >= MIN_STATES_FOR_CANDIDATES {
                    self.facts.publish(Arc::new(candidates(program, &round.reached)));
                }
            } else if round.unconfirmed.len() > MAX_UNCONFIRMED {
                round.give_up("too many paths to an error cannot be confirmed");
            }
        }
        self.conclude()
    }

    /// With the first precision every variable has few values or ranges, so the search ends.
    fn convergence(&self) -> Convergence {
        match (&self.round.gap, self.refinements) {
            (Some(_), _) => Convergence::Diverging,
            (None, 0) => Convergence::Converging,
            (None, _) => Convergence::Unknown,
        }
    }

    /// Adds the successors of a state, unless one of its paths leads to a refinement.
    fn expand(&mut self, parent: Option<usize>, state: &State, is_exact: bool) {
        self.blocks += 1;
        let (mut next, mut path) = (Some(self.paths.first(state)), 0);
        while let Some(arrival) = next {
            let source = Source { parent, path, is_exact: is_exact && self.paths.is_exact };
            match arrival {
                Arrival::Exit => {}
                Arrival::At(location) => {
                    let Round { reached, waiting, .. } = &mut self.round;
                    let is_end = self.tables.boundaries[location.index()] == Boundary::Always;
                    match reached.add(location, &self.paths.valuation, source) {
                        id @ Some(_) if is_end && self.facts.is_open(location) => {
                            waiting.push_front(id)
                        }
                        id @ Some(_) => waiting.push_back(id),
                        None => {}
                    }
                }
                Arrival::Blocked(obstacle @ Obstacle::LargeBlock) => {
                    return self.round.give_up(&describe(&self.tables.program, obstacle));
                }
                Arrival::Blocked(_) if !source.is_exact && self.refine() => return,
                Arrival::Blocked(obstacle) => {
                    self.round.gap.get_or_insert_with(|| describe(&self.tables.program, obstacle));
                }
            }
            (next, path) = (self.paths.next(state), path + 1);
        }
    }

    /// Starts again with a higher precision. Returns whether there is one.
    fn refine(&mut self) -> bool {
        let max_values = match self.refinements {
            0 => Some(MANY_VALUES),
            1 if self.round.reached.ranged_variables() > 0 => None,
            _ => return false,
        };
        self.refinements += 1;
        self.paths.max_values = MANY_VALUES;
        self.round = Round::new(&self.tables, max_values);
        true
    }

    /// The verdict when no state is waiting.
    fn conclude(&self) -> Result<Verdict, Stop> {
        let Round { gap, unconfirmed, .. } = &self.round;
        if let Some(gap) = gap {
            return Err(Stop::GaveUp(gap.clone()));
        }
        let is_reached =
            |target: &NodeId| unconfirmed.contains(target) || self.violated.contains(target);
        let (reached, others): (Vec<_>, Vec<_>) =
            self.facts.open().into_iter().partition(is_reached);
        let Some(&target) = reached.first() else { return Ok(Verdict::True) };
        self.facts.prove(others);
        let place = self.tables.program.place(target);
        Err(Stop::GaveUp(format!(
            "{place}: the path to this error can be neither confirmed nor excluded"
        )))
    }
}

fn describe(program: &Program, obstacle: Obstacle) -> String {
    let (edge, what) = match obstacle {
        Obstacle::LargeBlock => return "a block has too many paths".into(),
        Obstacle::Operation(edge) => match &program.edge(edge).op {
            cfa::Op::Unsupported { construct } => (edge, format!("not supported: {construct}")),
            _ => (edge, "the states of this analysis have no memory".into()),
        },
        Obstacle::Recursion(edge) => (edge, "this analysis does not follow recursion".into()),
        Obstacle::Undefined(edge) => (edge, "the operation may be undefined".into()),
        Obstacle::Relation(edge) => (edge, "the condition relates inputs with many values".into()),
    };
    format!("{}: {what}", program.location(program.edge(edge).span))
}

impl Engine for BlockSearch {
    fn run(&mut self, cx: &mut Cx) -> Outcome {
        let verdict =
            self.search(cx).unwrap_or_else(|stop| Verdict::Unknown(Reason::Stopped(stop)));
        Outcome::conclude(verdict, Assurance::full(), self.tables.program.assumptions.clone())
    }

    fn share(&mut self, facts: &Facts) {
        self.facts = facts.clone();
    }

    fn is_incremental(&self) -> bool {
        true
    }

    fn statistics(&self) -> Statistics {
        Statistics::default()
            .with("Number of executed blocks", self.blocks)
            .with("Number of states at the ends of blocks", self.round.reached.len())
            .with("Number of variables tracked as ranges", self.round.reached.ranged_variables())
            .with("Number of refinements", self.refinements)
    }

    fn invariants(&mut self) -> Invariants {
        invariants(&self.tables.program, &self.round.reached)
    }
}
