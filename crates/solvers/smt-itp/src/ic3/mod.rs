// SPDX-License-Identifier: Apache-2.0
//! IC3/PDR on the path program (Bradley, 2011; Eén, Mishchenko and Brayton, 2011; for control-flow
//! automata, Lange, Neuhäußer and Noll, 2015).
//!
//! Frame `k` of a location contains the states that executions of at most `k` blocks reach there.
//! Once the frames are as deep as the path is long, they interpolate it. The search then goes on for
//! a while, since a fixpoint refutes all unwindings of the path at once. The frames of a path
//! program are kept, and its lemmas are candidates for other path programs.

mod frames;
mod justify;
mod relation;

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet, BinaryHeap};

use indexmap::IndexSet;
use itertools::Itertools;
use rustc_hash::{FxBuildHasher, FxHashMap};
use smt::term::TermId;

use crate::budget::Budget;
use crate::config::PortfolioConfig;
use crate::divergence::Vocabulary;
use crate::generalise::{needed, worst_first};
use crate::path_invariants::invariant_sequence;
use crate::path_program::{Key, PathProgram, Transition};
use crate::query::CutHint;
use crate::task::{Proposal, Task};
use frames::{Frames, INVARIANT, Lemma};
use relation::StepResult;

/// The most literals of a cube.
const MAX_LITERALS: usize = 200;
/// Atoms that are not made of the program's own terms are *foreign*. Many of them indicate that IC3
/// enumerates the values of a counter or an input. It may introduce this many for each block of the
/// path, and the search for a fixpoint ends when it has introduced this many more.
const MAX_FOREIGN_ATOMS: usize = 8;
/// The search for a fixpoint ends this many levels beyond the length of the path.
const MAX_EXTRA_LEVELS: usize = 100;
/// The search for a fixpoint may waste one part in this many of the run's steps.
const FIXPOINT_PARTS: u32 = 3;

/// The interpolation engine that runs IC3 on the path program.
pub(crate) struct Ic3 {
    programs: FxHashMap<Key, Progress>,
    /// The cubes that were excluded at each location, in any path program.
    cubes: BTreeMap<u32, IndexSet<Vec<TermId>, FxBuildHasher>>,
    fixpoint: Budget,
}

/// The state of IC3 on one path program, which is kept so that a later path can continue from it.
#[derive(Default)]
struct Progress {
    frames: Frames,
    /// No execution of at most this many blocks reaches the end.
    depth: usize,
    /// No lemma below this level was added since the last propagation.
    lowest_change: usize,
    /// A level whose frames are inductive and do not reach the end.
    fixpoint: Option<usize>,
    /// The transitions of an execution that reaches the end.
    execution: Option<Vec<usize>>,
}

impl Ic3 {
    pub(crate) fn new(config: &PortfolioConfig) -> Self {
        let fixpoint = Budget::new(config.fixpoint_allowance, FIXPOINT_PARTS);
        Ic3 { programs: FxHashMap::default(), cubes: BTreeMap::new(), fixpoint }
    }

    /// Proposes interpolants for the path, which may be feasible. If an execution of the path
    /// program is found, it is stored in `task`.
    pub(crate) fn interpolate(&mut self, task: &mut Task<'_>) -> Result<Proposal, String> {
        let cuts = task.path.len() - 1;
        if let Some(block) = task.path.formulas.iter().position(Option::is_none) {
            let cut = |i| if i < block { TermId::TRUE } else { TermId::FALSE };
            return Ok(Proposal::Lemmas((0..cuts).map(cut).collect()));
        }
        let outcome = self.search(task);
        let is_short = |unwinding: &Vec<usize>| unwinding.len() <= task.path.len();
        if outcome.is_ok()
            || !task.has_loop()
            || !task.found.unwinding.as_ref().is_some_and(is_short)
        {
            return outcome;
        }
        // The frames cannot tell the path from that execution, unless each cut has its own.
        task.is_unrolled = true;
        let outcome = self.search(task);
        task.is_unrolled = false;
        outcome.map(|proposal| Proposal::Lemmas(proposal.cuts().to_vec()))
    }

    fn search(&mut self, task: &mut Task<'_>) -> Result<Proposal, String> {
        let program = PathProgram::of(task).expect("every block has an execution");
        let key = program.key();
        let mut progress = self.programs.remove(&key).unwrap_or_else(|| self.start(task));
        for (&location, facts) in task.found.invariants.iter().filter(|_| !task.is_unrolled) {
            for &fact in facts {
                let cube = vec![task.terms.not(fact)];
                progress.frames.add(location, Lemma::excluding(task.terms, cube, INVARIANT));
            }
        }
        let mut search = Search {
            vocabulary: Vocabulary::new(task),
            foreign: BTreeSet::new(),
            max_foreign: MAX_FOREIGN_ATOMS * task.path.len(),
            task,
            transitions: &program.transitions,
            progress,
        };
        let outcome = search.refute_path().and_then(|()| {
            search.seek_fixpoint(&mut self.fixpoint);
            search.sequence()
        });
        let progress = search.progress;
        if let Some(execution) = &progress.execution {
            let blocks = execution.iter().map(|&transition| program.transitions[transition].block);
            task.found.unwinding = Some(blocks.collect());
        }
        for (location, hinted) in locations(task) {
            let learnt = progress.frames.lemmas(location).iter().filter(|l| l.level != INVARIANT);
            if let Some(hinted) = hinted {
                self.cubes.entry(hinted).or_default().extend(learnt.map(|l| l.cube.clone()));
            }
        }
        self.programs.insert(key, progress);
        outcome
    }

    /// The frames of level 0. No state is reachable there, so every candidate holds.
    fn start(&self, task: &mut Task<'_>) -> Progress {
        let mut frames = Frames::default();
        for (location, hinted) in locations(task) {
            frames.add(location, Lemma::excluding(task.terms, Vec::new(), 0));
            for cube in hinted.and_then(|hinted| self.cubes.get(&hinted)).into_iter().flatten() {
                frames.add(location, Lemma::excluding(task.terms, cube.clone(), 0));
            }
        }
        Progress { frames, ..Progress::default() }
    }
}

/// Maps each location of the path program to its number in the caller's hints, if there are hints.
fn locations(task: &Task<'_>) -> BTreeMap<u32, Option<u32>> {
    let hinted = |cut| task.hints.cuts.get(cut).map(|hint: &CutHint| hint.location);
    (0..task.path.len() - 1).map(|cut| (task.location(cut), hinted(cut))).collect()
}

/// A proof obligation of IC3: a cube of states at a location that can reach the end of the path
/// program, and must be shown unreachable.
struct Obligation {
    location: u32,
    /// Sorted literals.
    cube: Vec<TermId>,
    /// The transition that the states of the cube take towards the end.
    transition: usize,
    /// The obligation that `transition` leads to; `None` for the end of the path program.
    successor: Option<usize>,
}

/// Whether a frame's predecessors reach a cube.
enum Consecution {
    /// The predecessors cannot reach the cube, nor the more general cube of these literals.
    Blocked(Vec<TermId>),
    /// The cube is reached by the given transition from the given state.
    Reached(usize, justify::State),
}

/// IC3 on one path program.
struct Search<'a, 'b> {
    task: &'a mut Task<'b>,
    transitions: &'a [Transition<'b>],
    progress: Progress,
    vocabulary: Vocabulary,
    /// The atoms in this search's lemmas that are not made of the program's own terms.
    foreign: BTreeSet<TermId>,
    max_foreign: usize,
}

impl Search<'_, '_> {
    /// Deepens the frames until they refute the path.
    fn refute_path(&mut self) -> Result<(), String> {
        let length = self.task.path.len();
        while self.progress.fixpoint.is_none() && self.progress.depth < length {
            if self.progress.execution.as_ref().is_some_and(|found| found.len() <= length) {
                return Err("the path program is feasible".to_owned());
            }
            self.deepen()?;
        }
        Ok(())
    }

    /// Deepens the frames further while that promises a fixpoint.
    fn seek_fixpoint(&mut self, budget: &mut Budget) {
        let is_open =
            |progress: &Progress| progress.fixpoint.is_none() && progress.execution.is_none();
        if !is_open(&self.progress) || !self.task.has_loop() {
            return;
        }
        let Some(attempt) = budget.attempt() else { return };
        self.task.limit(Some(&attempt.within(&self.task.outer)));
        self.max_foreign = self.foreign.len() + MAX_FOREIGN_ATOMS;
        while is_open(&self.progress)
            && self.progress.depth < self.task.path.len() + MAX_EXTRA_LEVELS
            && self.deepen().is_ok()
        {}
        self.task.limit(None);
        if self.progress.fixpoint.is_none() {
            budget.charge(attempt.elapsed());
        }
    }

    /// Extracts an interpolant sequence from the frames, keeping only the lemmas that the
    /// refutation of the path needs.
    fn sequence(&mut self) -> Result<Proposal, String> {
        let (task, frames) = (&mut *self.task, &self.progress.frames);
        let gave_up = || "the solver gave up on the frames".to_owned();
        if let Some(level) = self.progress.fixpoint {
            return invariant_sequence(task, &frames.facts(level)).ok_or_else(gave_up);
        }
        let (mut cuts, mut goal) = (vec![TermId::TRUE; task.path.len() - 1], TermId::FALSE);
        for cut in (0..cuts.len()).rev() {
            let clauses = frames.clauses(task.location(cut), cut + 1);
            let kept = task.open_block(cut + 1).core(&clauses, goal).ok_or_else(gave_up)?;
            let kept =
                needed(&mut task.open_block(cut + 1), kept.iter().rev().copied().collect(), goal)
                    .unwrap_or(kept);
            goal = task.terms.and_all(&kept);
            cuts[cut] = goal;
        }
        Ok(Proposal::Lemmas(cuts))
    }

    /// Shows that one more block does not reach the end, or finds an execution that does.
    fn deepen(&mut self) -> Result<(), String> {
        let top = self.progress.depth;
        while let Consecution::Reached(transition, state) = self.consecution(None, &[], top + 1)? {
            if !self.block(transition, &state, top)? {
                return Ok(());
            }
        }
        self.propagate(top)?;
        self.progress.depth += 1;
        Ok(())
    }

    /// Excludes from frame `top` a state from which `transition` reaches the end. Returns `false` if
    /// it finds an execution instead.
    fn block(
        &mut self,
        transition: usize,
        state: &justify::State,
        top: usize,
    ) -> Result<bool, String> {
        let mut obligations = Vec::new();
        // The lowest level first, and there the latest obligation.
        let mut queue = BinaryHeap::new();
        if !self.add_obligation(&mut obligations, transition, state, None)? {
            return Ok(false);
        }
        queue.push((Reverse(top), 0));
        while let Some((Reverse(level), at)) = queue.pop() {
            let Obligation { location, ref cube, .. } = obligations[at];
            let known = self.progress.frames.excluded_up_to(location, cube);
            let excluded = match known.filter(|&known| known >= level) {
                Some(known) => known,
                None => match self.consecution(Some(location), cube, level)? {
                    Consecution::Blocked(core) => self.learn(location, core, level, top)?,
                    Consecution::Reached(transition, state) => {
                        if !self.add_obligation(&mut obligations, transition, &state, Some(at))? {
                            return Ok(false);
                        }
                        queue.push((Reverse(level), at));
                        queue.push((Reverse(level - 1), obligations.len() - 1));
                        continue;
                    }
                },
            };
            // Higher frames must exclude the cube too. Trying that now finds executions that are
            // longer than the frames are deep; one of those is enough.
            if excluded < top && self.progress.execution.is_none() {
                queue.push((Reverse(excluded + 1), at));
            }
        }
        Ok(true)
    }

    /// Generalises `state`, from which `transition` leads into the obligation `successor` (or to
    /// the end), to a cube and appends that to `obligations`. If `state` is initial, records the
    /// execution instead and returns `false`.
    fn add_obligation(
        &mut self,
        obligations: &mut Vec<Obligation>,
        transition: usize,
        state: &justify::State,
        successor: Option<usize>,
    ) -> Result<bool, String> {
        let Transition { from, formula, .. } = self.transitions[transition];
        let Some(location) = from else {
            let rest = std::iter::successors(successor, |&at| obligations[at].successor);
            let rest = rest.map(|at| obligations[at].transition);
            self.progress.execution = Some(std::iter::once(transition).chain(rest).collect());
            return Ok(false);
        };
        let after = successor.map_or(&[][..], |at| &obligations[at].cube);
        let mut goals = vec![formula.pc];
        goals.extend(after.iter().map(|&literal| formula.instantiate(self.task.terms, literal)));
        let cube = justify::cube(self.task.terms, &goals, state).ok_or("a number is too large")?;
        if cube.len() > MAX_LITERALS {
            return Err("a cube has too many literals".to_owned());
        }
        obligations.push(Obligation { location, cube, transition, successor });
        Ok(true)
    }

    /// Checks whether one transition from frame `level - 1` can reach `cube` at `location`; `None`
    /// is the end of the path program. On a self-loop the negation of the cube is assumed, which
    /// makes this a check of relative induction.
    fn consecution(
        &mut self,
        location: Option<u32>,
        cube: &[TermId],
        level: usize,
    ) -> Result<Consecution, String> {
        let mut is_needed = vec![false; cube.len()];
        for (at, transition) in self.transitions.iter().enumerate() {
            if transition.to != location {
                continue;
            }
            let mut before = self.source_frame(transition, level - 1);
            let Task { terms, solver, attempt, .. } = &mut *self.task;
            if transition.from == location && location.is_some() {
                before.push(Lemma::excluding(terms, cube.to_vec(), level).clause);
            }
            match relation::step(terms, *solver, transition.formula, (&before, cube), attempt) {
                StepResult::Blocked(core) => core.into_iter().for_each(|i| is_needed[i] = true),
                StepResult::Reachable(state) => return Ok(Consecution::Reached(at, state)),
                StepResult::Unknown(why) => return Err(why),
            }
        }
        // The negation of a subcube implies the hypothesis, so the subcube is blocked too.
        let core = cube.iter().zip(is_needed).filter_map(|(&l, is_needed)| is_needed.then_some(l));
        Ok(Consecution::Blocked(core.collect()))
    }

    fn source_frame(&self, transition: &Transition<'_>, level: usize) -> Vec<TermId> {
        transition.from.map_or(Vec::new(), |from| self.progress.frames.clauses(from, level))
    }

    /// Generalises a cube that is blocked at `level` by dropping literals, and adds its lemma at the
    /// highest level up to `top` where it holds. Returns that level.
    fn learn(
        &mut self,
        location: u32,
        mut cube: Vec<TermId>,
        mut level: usize,
        top: usize,
    ) -> Result<usize, String> {
        let known = self.progress.frames.lemmas(location).iter().flat_map(|lemma| &lemma.cube);
        let known = known.map(|&literal| self.task.terms.strip_not(literal).0).collect();
        worst_first(self.task.terms, &mut cube, &known);
        let mut at = 0;
        while at < cube.len() && cube.len() > 1 {
            let mut fewer = cube.clone();
            fewer.remove(at);
            match self.consecution(Some(location), &fewer, level)? {
                Consecution::Blocked(core) => cube = core,
                Consecution::Reached(..) => at += 1,
            }
        }
        while level < top {
            let Consecution::Blocked(core) = self.consecution(Some(location), &cube, level + 1)?
            else {
                break;
            };
            (cube, level) = (core, level + 1);
        }
        self.progress.lowest_change = self.progress.lowest_change.min(level);
        let lemma = Lemma::excluding(self.task.terms, cube, level);
        let atoms = self.task.terms.atoms(lemma.clause).into_iter();
        self.foreign.extend(atoms.filter(|&atom| !self.vocabulary.covers(self.task.terms, atom)));
        self.progress.frames.add(location, lemma);
        if self.foreign.len() > self.max_foreign {
            return Err("the lemmas diverge".to_owned());
        }
        Ok(level)
    }

    /// Raises the lemmas up to level `top` as far as they hold, and looks for a fixpoint.
    fn propagate(&mut self, top: usize) -> Result<(), String> {
        let locations = self.transitions.iter().filter_map(|it| it.to).unique().collect_vec();
        for level in self.progress.lowest_change.min(top)..=top {
            for &location in &locations {
                let mut clauses = Vec::from_iter(self.progress.frames.delta(location, level));
                for transition in self.transitions.iter().filter(|it| it.to == Some(location)) {
                    if !clauses.is_empty() && !self.is_unchanged(transition, level) {
                        let before = self.source_frame(transition, level);
                        clauses =
                            self.task.open(Some(transition.formula)).implied(&before, &clauses);
                    }
                }
                self.progress.frames.raise(location, level, &clauses);
            }
            if self.task.attempt.interrupted() {
                return Err("interrupted".to_owned());
            }
            if self.progress.frames.is_fixpoint(level) {
                self.progress.fixpoint = Some(level);
                break;
            }
        }
        self.progress.lowest_change = top + 1;
        Ok(())
    }

    /// Whether a transition starts in the same states at `level` as one level below.
    fn is_unchanged(&self, transition: &Transition<'_>, level: usize) -> bool {
        let is_equal = |from| self.progress.frames.delta(from, level - 1).next().is_none();
        level > 0 && transition.from.is_none_or(is_equal)
    }
}
