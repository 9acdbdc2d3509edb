// SPDX-License-Identifier: Apache-2.0
//! Backtracking search with constraint propagation and restarts.

use std::cmp::Reverse;
use std::collections::VecDeque;

use rand::{RngExt, SeedableRng};
use rand_pcg::Pcg32;
use rustc_hash::FxHashMap;
use smt::term::{SymId, TermId, Terms, Value};

use super::tables::{Domain, Problem, Propagator, Table, ones};

/// The result of a bounded search.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Progress {
    /// A model was found.
    Found(Found),
    /// There is no model.
    Exhausted,
    /// The budget ran out; the search can be resumed.
    Stopped,
}

/// Values for all instances of symbols in a formula.
pub type Found = FxHashMap<(SymId, u32), Value>;

/// The failure limit of the first restart.
const FAILURES: u64 = 50;
/// Growth factor of that limit per cycle of strategies.
const GROWTH: f64 = 1.5;
/// Steps between polls for cancellation.
const POLL_INTERVAL: u64 = 4096;

/// Variable ordering heuristics.
#[derive(Clone, Copy)]
enum VariableOrder {
    /// dom/wdeg: the smallest ratio of domain size to weighted degree.
    Weighted,
    First,
    Last,
}

/// Value ordering heuristics.
#[derive(Clone, Copy)]
enum ValueOrder {
    Least,
    Greatest,
    Random,
}

/// The restart schedule, with multipliers for the failure limit. Static orders find regular
/// solutions quickly; other problems need conflict-directed search.
const STRATEGIES: [(VariableOrder, ValueOrder, u64); 7] = [
    (VariableOrder::Last, ValueOrder::Greatest, 1),
    (VariableOrder::First, ValueOrder::Random, 4),
    (VariableOrder::First, ValueOrder::Greatest, 1),
    (VariableOrder::Weighted, ValueOrder::Random, 4),
    (VariableOrder::First, ValueOrder::Least, 1),
    (VariableOrder::First, ValueOrder::Random, 4),
    (VariableOrder::Last, ValueOrder::Least, 1),
];

/// A decision with the trail length before it.
struct Decision {
    var: usize,
    value: Domain,
    trail: usize,
}

/// A domain wipe-out.
struct Failure;

/// A resumable search for a model.
pub struct FiniteDomainSolver {
    problem: Problem,
    /// Per variable, its constraints and the domain size at or below which each is woken.
    watched: Vec<Vec<(usize, u32)>>,
    /// How often each constraint failed.
    weights: Vec<u64>,
    /// FiniteDomainSolver that were changed, with what they were.
    trail: Vec<(usize, Domain)>,
    queue: VecDeque<usize>,
    queued: Vec<bool>,
    restarts: usize,
    random: Pcg32,
    /// Constraint revisions so far, at the end of the budget, and at the next cancellation poll.
    steps: u64,
    end: u64,
    next_poll: u64,
    begun: bool,
}

impl FiniteDomainSolver {
    /// A solver for `formula`. `None` if a domain exceeds 128 values, most constraints have more
    /// than three variables, or `cancelled` requests cancellation.
    pub fn new(terms: &mut Terms, formula: TermId, cancelled: &dyn Fn() -> bool) -> Option<Self> {
        let problem = Problem::new(terms, formula, cancelled)?;

        let mut watched = vec![Vec::new(); problem.vars.len()];
        for (at, constraint) in problem.constraints.iter().enumerate() {
            for (position, &var) in constraint.vars.iter().enumerate() {
                let threshold = match &constraint.kind {
                    Propagator::Table(table) => table.threshold(position),
                    Propagator::Wide(_) => 1,
                };
                watched[var].push((at, threshold));
            }
        }
        // Sorted so that waking can stop at the first threshold that is not reached.
        watched
            .iter_mut()
            .for_each(|constraints| constraints.sort_by_key(|&(_, threshold)| Reverse(threshold)));
        let count = problem.constraints.len();
        Some(Self {
            problem,
            watched,
            weights: vec![1; count],
            trail: Vec::new(),
            queue: (0..count).collect(),
            queued: vec![true; count],
            restarts: 0,
            random: Pcg32::seed_from_u64(0),
            steps: 0,
            end: 0,
            next_poll: 0,
            begun: false,
        })
    }

    /// Continues the search for about `steps` constraint revisions, or until `cancelled` returns
    /// true.
    pub fn run(&mut self, terms: &Terms, steps: u64, cancelled: &dyn Fn() -> bool) -> Progress {
        self.end = self.steps.saturating_add(steps);
        if !self.begun {
            if self.problem.domains.contains(&0) || self.propagate(terms).is_err() {
                return Progress::Exhausted;
            }
            self.trail.clear();
            self.begun = true;
        }
        while !self.stops(cancelled) {
            let (order, pick, factor) = STRATEGIES[self.restarts % STRATEGIES.len()];
            let cycle = i32::try_from(self.restarts / STRATEGIES.len()).unwrap_or(i32::MAX).min(60);
            let failures = factor * (FAILURES as f64 * GROWTH.powi(cycle)) as u64;
            self.restarts += 1;
            if let Some(progress) = self.attempt(terms, cancelled, (order, pick), failures) {
                return progress;
            }
            self.undo(0);
        }
        Progress::Stopped
    }

    /// One restart; `None` if a limit is reached.
    fn attempt(
        &mut self,
        terms: &Terms,
        cancelled: &dyn Fn() -> bool,
        (order, pick): (VariableOrder, ValueOrder),
        failures: u64,
    ) -> Option<Progress> {
        let mut decisions: Vec<Decision> = Vec::new();
        let mut failed = 0;
        loop {
            if self.stops(cancelled) {
                return None;
            }
            let Some(var) = self.open(order) else { return Some(Progress::Found(self.found())) };
            let value = self.value(var, pick);
            decisions.push(Decision { var, value, trail: self.trail.len() });
            let mut outcome = self.restrict(terms, var, value);
            while outcome.is_err() {
                failed += 1;
                let Some(decision) = decisions.pop() else { return Some(Progress::Exhausted) };
                self.undo(decision.trail);
                if failed > failures {
                    return None;
                }
                let others = self.problem.domains[decision.var] & !decision.value;
                outcome = self.restrict(terms, decision.var, others);
            }
        }
    }

    /// Whether the budget is exhausted or the search is cancelled.
    fn stops(&mut self, cancelled: &dyn Fn() -> bool) -> bool {
        if self.steps >= self.next_poll {
            self.next_poll = self.steps + POLL_INTERVAL;
            if cancelled() {
                self.end = self.steps;
            }
        }
        self.steps >= self.end
    }

    /// The next decision variable; `None` if all are assigned.
    fn open(&self, order: VariableOrder) -> Option<usize> {
        let domains = &self.problem.domains;
        let mut open = (0..domains.len()).filter(|&var| domains[var].count_ones() > 1);
        match order {
            VariableOrder::First => open.next(),
            VariableOrder::Last => open.next_back(),
            VariableOrder::Weighted => {
                let undecided = |constraint: usize| {
                    let vars = &self.problem.constraints[constraint].vars;
                    vars.iter().filter(|&&var| domains[var].count_ones() > 1).count() > 1
                };
                let weight = |var: usize| -> u64 {
                    self.watched[var]
                        .iter()
                        .filter(|(at, _)| undecided(*at))
                        .map(|(at, _)| self.weights[*at])
                        .sum()
                };
                let ratio =
                    |var: usize| f64::from(domains[var].count_ones()) / (weight(var) + 1) as f64;
                open.map(|var| (ratio(var), var))
                    .min_by(|a, b| a.0.total_cmp(&b.0))
                    .map(|(_, var)| var)
            }
        }
    }

    /// The next value to try.
    fn value(&mut self, var: usize, pick: ValueOrder) -> Domain {
        let domain = self.problem.domains[var];
        match pick {
            ValueOrder::Least => 1 << domain.trailing_zeros(),
            ValueOrder::Greatest => 1 << (Domain::BITS - 1 - domain.leading_zeros()),
            ValueOrder::Random => {
                let number = self.random.random_range(0..domain.count_ones()) as usize;
                1 << ones(domain).nth(number).expect("the number is less than their count")
            }
        }
    }

    /// Restricts a domain and propagates.
    fn restrict(&mut self, terms: &Terms, var: usize, values: Domain) -> Result<(), Failure> {
        if values == 0 {
            return Err(Failure);
        }
        self.set(var, values);
        self.propagate(terms)
    }

    fn set(&mut self, var: usize, values: Domain) {
        let old = std::mem::replace(&mut self.problem.domains[var], values);
        if old == values {
            return;
        }
        self.trail.push((var, old));
        let count = values.count_ones();
        for &(constraint, _) in
            self.watched[var].iter().take_while(|&&(_, threshold)| count <= threshold)
        {
            if !std::mem::replace(&mut self.queued[constraint], true) {
                self.queue.push_back(constraint);
            }
        }
    }

    /// Undoes changes until the trail has this length.
    fn undo(&mut self, length: usize) {
        for (var, old) in self.trail.drain(length..).rev() {
            self.problem.domains[var] = old;
        }
    }

    /// Enforces arc consistency (AC-3).
    fn propagate(&mut self, terms: &Terms) -> Result<(), Failure> {
        while let Some(at) = self.queue.pop_front() {
            self.queued[at] = false;
            self.steps += 1;
            let constraint = &self.problem.constraints[at];
            let count = constraint.vars.len();
            let mut kept: [(usize, Domain); 3] = [(0, Domain::MAX); 3];
            match &constraint.kind {
                Propagator::Table(table) => {
                    let supported = self.supported(table, &constraint.vars);
                    for position in 0..count {
                        kept[position] = (constraint.vars[position], supported[position]);
                    }
                }
                Propagator::Wide(_) => match self.last_open(at) {
                    Some(var) => kept[0] = (var, self.forward_check(terms, at, var)),
                    None => continue,
                },
            }
            for &(var, values) in
                kept.iter().take(count).filter(|(_, values)| *values != Domain::MAX)
            {
                if values == 0 {
                    self.weights[at] += 1;
                    for rest in self.queue.drain(..) {
                        self.queued[rest] = false;
                    }
                    return Err(Failure);
                }
                self.set(var, values);
            }
        }
        Ok(())
    }

    fn supported(&self, table: &Table, vars: &[usize]) -> [Domain; 3] {
        let mut domains = [0; 3];
        for (position, &var) in vars.iter().enumerate() {
            domains[position] = self.problem.domains[var];
        }
        table.supported(&domains[..vars.len()])
    }

    /// The only unassigned variable of a constraint, or its last one if all are assigned.
    fn last_open(&self, constraint: usize) -> Option<usize> {
        let vars = &self.problem.constraints[constraint].vars;
        let mut open =
            vars.iter().copied().filter(|&var| self.problem.domains[var].count_ones() > 1);
        match (open.next(), open.next()) {
            (None, _) => vars.last().copied(),
            (var, None) => var,
            _ => None,
        }
    }

    /// Forward checking: the values of `var` that satisfy an otherwise assigned constraint.
    fn forward_check(&self, terms: &Terms, constraint: usize, var: usize) -> Domain {
        let Problem { vars, domains, constraints } = &self.problem;
        let constraint = &constraints[constraint];
        let Propagator::Wide(evaluator) = &constraint.kind else { return domains[var] };
        let mut kept = 0;
        for at in ones(domains[var]) {
            let mut value = |sym, index| {
                let found = constraint
                    .vars
                    .iter()
                    .find(|&&one| (vars[one].sym, vars[one].index) == (sym, index));
                match found {
                    Some(&one) if one == var => vars[var].values[at].clone(),
                    Some(&one) => vars[one].values[domains[one].trailing_zeros() as usize].clone(),
                    None => terms.default_value(sym),
                }
            };
            if evaluator.borrow_mut().run(terms, &mut value) == Some(vec![Value::Bool(true)]) {
                kept |= 1 << at;
            }
        }
        kept
    }

    fn found(&self) -> Found {
        let Problem { vars, domains, .. } = &self.problem;
        let value = |(var, domain): (&super::tables::Variable, &Domain)| {
            ((var.sym, var.index), var.values[domain.trailing_zeros() as usize].clone())
        };
        vars.iter().zip(domains).map(value).collect()
    }
}
