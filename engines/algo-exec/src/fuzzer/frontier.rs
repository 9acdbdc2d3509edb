// SPDX-License-Identifier: Apache-2.0
//! Solves for the branches and checks that are next to a traced run and that none has taken: the
//! generational search of Godefroid, Levin and Molnar (2008).
//!
//! As in QSYM (Yun et al., 2018), only inputs of the negated condition may change, and the condition
//! is solved alone if the path contradicts it.

use std::collections::BTreeSet;

use cfa::CmpOp;
use cfa_interp::{Decision, TermId, TermKind, Trace};
use cpa_core::{Cx, Stop};
use rustc_hash::{FxHashMap, FxHashSet};
use sat_circuit::{Answer, Circuit, Op, Solver, Word};

/// The maximum number of solver queries for one trace.
const MAX_QUERIES: usize = 64;
const MAX_INPUTS: usize = 8;
const MAX_WORDS: usize = 1 << 13;
const MAX_GATES: usize = 1 << 19;
/// The SAT conflicts in one round of a query. A query gets one round for each time that its goal
/// has been missed, up to `MAX_ROUNDS`.
const CONFLICTS: i32 = 50;
const MAX_ROUNDS: u32 = 32;
/// The most comparisons whose operands are kept for one trace.
const MAX_OPERANDS: usize = 256;
/// The cost of one word of a query's circuit, in back edges of the interpreter.
const WORD_WORK: u64 = 4;
const SOLVER_WORK: u64 = 2000;
const GATE_WORK: u64 = 12;

/// One outcome of an input-dependent branch, which concolic execution tries to reach. The compared
/// bytes are part of the goal, so that each character of a string comparison is a separate goal.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
struct Goal {
    site: u32,
    caller: u32,
    holds: bool,
    /// The constant operand, if the branch tests for equality with a constant that fits in a byte.
    byte: Option<u8>,
    /// The constant that was matched when the site was last visited.
    previous: Option<u8>,
}

/// Inputs that may lead to a goal.
pub(super) struct Solution {
    /// The changed inputs, each as the number of the input request in the run and the new value.
    pub(super) inputs: Vec<(usize, u64)>,
    /// Whether the new inputs match a compared byte. The byte may be one of several that must match
    /// before a new branch is covered.
    pub(super) matches_byte: bool,
}

#[derive(Default)]
pub(super) struct Frontier {
    reached: FxHashSet<Goal>,
    /// For each goal not yet reached, how often a run has taken the other outcome of its decision.
    missed: FxHashMap<Goal, u32>,
    pub(super) queries: u64,
    /// The cost of all queries, in back edges of the interpreter.
    pub(super) work: u64,
}

impl Frontier {
    /// Solves for inputs that flip a decision of `trace` to an outcome not yet reached, the last
    /// decision first. An outcome that stays unreached is tried again at growing intervals.
    pub(super) fn expand(&mut self, cx: &Cx, trace: &Trace) -> Result<Vec<Solution>, Stop> {
        let goals = goals(trace);
        self.reached.extend(&goals);
        self.work += goals.len() as u64 * 2;
        let (mut solutions, limit) = (Vec::new(), self.queries + MAX_QUERIES as u64);
        for (at, taken) in goals.into_iter().enumerate().rev() {
            let goal = Goal { holds: !taken.holds, ..taken };
            if self.reached.contains(&goal) || self.queries == limit {
                continue;
            }
            let missed = self.missed.entry(goal).or_default();
            *missed += 1;
            if missed.is_power_of_two() && missed.ilog2().is_multiple_of(3) {
                cx.check()?;
                let rounds = MAX_ROUNDS.min(*missed + 1);
                let matches_byte = goal.byte.is_some() && !is_match(trace, trace.decisions[at]);
                solutions.extend(
                    self.solve(cx, trace, at, rounds)
                        .map(|inputs| Solution { inputs, matches_byte }),
                );
            }
        }
        Ok(solutions)
    }

    /// Solves for inputs that flip decision `at` of `trace`, preferably keeping earlier decisions;
    /// `rounds` scales the solver's budget. Returns pairs of an input request's number and its new
    /// value, or `None` if no solution is found.
    fn solve(
        &mut self,
        cx: &Cx,
        trace: &Trace,
        at: usize,
        rounds: u32,
    ) -> Option<Vec<(usize, u64)>> {
        self.queries += 1;
        let condition = trace.decisions[at].condition;
        let mut query = Query::new(trace, condition);
        let is_built = query.build(condition);
        self.work +=
            (query.words.len() + query.circuit.size()) as u64 * WORD_WORK + condition as u64 / 8;
        is_built?;
        let as_traced = query.as_traced(condition);
        let negated = query.circuit.not(as_traced);
        if query.circuit.value(negated).is_some() {
            return None;
        }
        let earlier = trace.decisions[..at].iter().map(|decision| decision.condition);
        let earlier = Vec::from_iter(earlier.filter(|term| query.words.contains_key(term)));
        let mut path = Vec::from_iter(earlier.into_iter().map(|term| query.as_traced(term)));
        path.push(negated);
        let mut solver = Solver::default();
        self.work += SOLVER_WORK;
        let allowance = cx.allowance_probe();
        solver.sat().stop_when(move || allowance().is_zero());
        let mut check = |words: &[Word]| {
            words.iter().try_for_each(|&word| solver.blast(&query.circuit, word))?;
            if solver.gates() > MAX_GATES {
                self.work += solver.gates() as u64 * GATE_WORK;
                return None;
            }
            for _ in (0..rounds).take_while(|_| cx.check().is_ok()) {
                let answer = solver.check(&query.circuit, words, Some(CONFLICTS));
                self.work += solver.gates() as u64 * GATE_WORK;
                match answer {
                    Answer::Sat(model) => return Some(model),
                    Answer::Unsat => break,
                    Answer::Unknown => {}
                }
            }
            None
        };
        let alone = check(&[negated])?;
        let model = check(&path).unwrap_or(alone);
        Some(query.inputs.iter().map(|&(request, word)| (request, model.input(word))).collect())
    }
}

/// The distinct pairs of different operands of the last comparisons in a trace.
pub(super) fn operands(trace: &Trace) -> Vec<[u64; 2]> {
    let pairs = trace.terms.iter().rev().filter_map(|term| match term.kind {
        TermKind::Compare(_, _, a, b) => Some([a, b].map(|operand| trace.terms[operand].value)),
        _ => None,
    });
    let mut seen = FxHashSet::default();
    pairs.filter(|pair| pair[0] != pair[1] && seen.insert(*pair)).take(MAX_OPERANDS).collect()
}

/// Whether the operands of a decision are equal.
fn is_match(trace: &Trace, decision: Decision) -> bool {
    matches!(trace.terms[decision.condition].kind,
        TermKind::Compare(_, _, a, b) if trace.terms[a].value == trace.terms[b].value)
}

/// The outcome of each decision of a trace.
fn goals(trace: &Trace) -> Vec<Goal> {
    let mut matched = FxHashMap::default();
    let goal = |&decision: &Decision| {
        let Decision { condition, site, caller } = decision;
        let byte = match trace.terms[condition].kind {
            TermKind::Compare(CmpOp::Eq | CmpOp::Ne, _, a, b) => {
                let constant =
                    [a, b].map(|at| trace.terms[at]).into_iter().find(|it| it.inputs == 0);
                constant.and_then(|term| u8::try_from(term.value).ok())
            }
            _ => None,
        };
        let previous = matched.insert(site, byte.filter(|_| is_match(trace, decision))).flatten();
        Goal { site, caller, holds: trace.terms[condition].value != 0, byte, previous }
    };
    trace.decisions.iter().map(goal).collect()
}

/// A trace as a circuit over a few of its inputs. The other inputs keep their values.
struct Query<'t> {
    trace: &'t Trace,
    /// The inputs that may change.
    free: Vec<TermId>,
    circuit: Circuit,
    /// The circuit words of the terms that depend on the free inputs.
    words: FxHashMap<TermId, Word>,
    /// For each free input, the number of its request in the run and its circuit variable.
    inputs: Vec<(usize, Word)>,
}

impl<'t> Query<'t> {
    /// A query in which the latest inputs of a condition are free.
    fn new(trace: &'t Trace, condition: TermId) -> Self {
        let (mut open, mut free) = (BTreeSet::from([condition]), Vec::new());
        while let Some(term) = open.pop_last().filter(|_| free.len() < MAX_INPUTS) {
            match trace.terms[term].kind {
                TermKind::Input(..) => free.push(term),
                kind => open.extend(kind.operands()),
            }
        }
        let (circuit, words) = Default::default();
        Self { trace, free, circuit, words, inputs: Vec::new() }
    }

    /// Translates the terms up to `last`; `None` if they are too many.
    fn build(&mut self, last: TermId) -> Option<()> {
        let terms = &self.trace.terms;
        let inputs = self.free.iter().fold(0, |all, &input| all | terms[input].inputs);
        for at in (*self.free.last()?..=last).filter(|&at| terms[at].inputs & inputs != 0) {
            let kind = terms[at].kind;
            if self.free.contains(&at) || kind.operands().any(|it| self.words.contains_key(&it)) {
                let word = self.translate(at);
                self.words.insert(at, word);
            }
            if self.circuit.size() > MAX_WORDS {
                return None;
            }
        }
        Some(())
    }

    fn word(&mut self, term: TermId) -> Word {
        let constant = || self.circuit.constant(self.trace.terms[term].value, 64);
        self.words.get(&term).copied().unwrap_or_else(constant)
    }

    fn is_zero(&mut self, term: TermId) -> Word {
        let word = self.word(term);
        self.circuit.apply_constant(Op::Eq, word, 0)
    }

    /// The bit which says that a condition has the outcome that it had in the run.
    fn as_traced(&mut self, condition: TermId) -> Word {
        let fails = self.is_zero(condition);
        if self.trace.terms[condition].value == 0 { fails } else { self.circuit.not(fails) }
    }

    fn translate(&mut self, term: TermId) -> Word {
        let (word, signed) = match self.trace.terms[term].kind {
            TermKind::Constant => (self.word(term), false),
            TermKind::Input(request, ty) => {
                let input = self.circuit.input(self.inputs.len() as u32, ty.bits);
                self.inputs.push((request, input));
                (input, ty.signed)
            }
            TermKind::Wrap(ty, a) => {
                let wide = self.word(a);
                (self.circuit.resize(wide, ty.bits, false), ty.signed)
            }
            TermKind::Binary(op, signed, a, b) => {
                let (a, b) = (self.word(a), self.word(b));
                (self.circuit.binary(op, signed, a, b), false)
            }
            TermKind::Compare(op, signed, a, b) => {
                let (a, b) = (self.word(a), self.word(b));
                (self.circuit.compare(op, signed, a, b), false)
            }
            TermKind::Lookup(table, address) => {
                let (address, mut entry) = (self.word(address), self.circuit.constant(0, 64));
                for &(start, value) in &self.trace.tables[table] {
                    let is_before = self.circuit.apply_constant(Op::Ult, address, start);
                    let value = self.circuit.constant(value, 64);
                    entry = self.circuit.ite(is_before, entry, value);
                }
                (entry, false)
            }
            TermKind::Select(cond, yes, no) => {
                let (fails, yes, no) = (self.is_zero(cond), self.word(yes), self.word(no));
                (self.circuit.ite(fails, no, yes), false)
            }
        };
        self.circuit.resize(word, 64, signed)
    }
}
