// SPDX-License-Identifier: Apache-2.0
//! Loop exits: `n` iterations take a back edge, and iteration `n` takes an exit path.

use cfa::NodeId;
use cfa::ir::Op;
use numeric::Interval;
use rustc_hash::FxHashMap;

use crate::error::Result;
use crate::executor::{Executor, Explored, LoopBody};
use crate::loops::summary::{ArrayForm, Exits, Loop, Solved, Summary};
use crate::state::{Origin, State};
use crate::term::polynomial::{Atom, Poly};
use crate::term::store::{ArrayKind, CondId, CondKind};
use crate::term::substitution::Substitution;

/// The maximum number of edges that are followed from a loop head to decide whether a state must
/// leave the loop.
const CONDITIONS: usize = 32;

impl Executor<'_> {
    /// Executes the body once. A path after which the loop condition must fail, for example because
    /// it sets a flag, is treated as an exit path.
    pub(crate) fn iteration(&mut self, scope: &LoopBody, state: State) -> Result<Explored> {
        let mut explored = self.explore(scope.head, state, Some(scope))?;
        if explored.back.len() > 1 {
            for state in std::mem::take(&mut explored.back) {
                match self.forced_exits(scope, &state)? {
                    Some(exits) => explored.exits.extend(exits),
                    None => explored.back.push(state),
                }
            }
        }
        Ok(explored)
    }

    /// If `state` at the loop head must leave the loop through branches alone, the exit nodes with
    /// their states. `None` if the state may enter the body.
    fn forced_exits(
        &mut self,
        scope: &LoopBody,
        state: &State,
    ) -> Result<Option<Vec<(NodeId, State)>>> {
        let program = self.program;
        let mut exits = Vec::new();
        let mut open = vec![(scope.head, state.clone())];
        let mut edges = 0;
        while let Some((node, state)) = open.pop() {
            for edge in &program.node(node).leaving {
                edges += 1;
                if edges > CONDITIONS
                    || !matches!(program.edge(*edge).op, Op::Skip | Op::Assume { .. })
                {
                    return Ok(None);
                }
                let mut branch = state.clone();
                match self.step(&mut branch, *edge)? {
                    None => {}
                    Some(next) if !scope.body.contains(&next) => exits.push((next, branch)),
                    Some(next) if next == scope.head || self.targets.contains(&next) => {
                        return Ok(None);
                    }
                    Some(next) => open.push((next, branch)),
                }
            }
        }
        Ok(Some(exits))
    }

    /// The states after the loop, and those at targets inside it.
    pub(crate) fn leave(&mut self, lp: &Loop, solved: Solved) -> Result<Exits> {
        let Solved { explored, base, summary } = solved;
        let paths =
            explored.back.iter().map(|x| self.terms.and(x.facts[base..].to_vec())).collect();
        let continues = self.terms.or(paths);
        let stops = self.terms.not(continues)?;
        let mut exits = Vec::new();
        let mut hits = Vec::new();
        for (at, (node, mut state)) in explored.exits.into_iter().enumerate() {
            let mut number = 0;
            state.facts.retain(|fact| {
                number += 1;
                let says_more = number <= lp.before.facts.len() || number > base;
                says_more || !matches!(self.terms.cond(*fact), CondKind::AtMostZero(_))
            });
            let states = self.exit_states(lp, &summary, state, (node, at), (continues, stops))?;
            exits.extend(states.into_iter().map(|state| (node, state)));
        }
        for (at, state) in explored.hits.into_iter().enumerate() {
            // The head as location distinguishes these counters from those of exits.
            let exit = (lp.scope.head, at);
            hits.extend(self.exit_states(lp, &summary, state, exit, (continues, stops))?);
        }
        Ok((exits, hits))
    }

    /// Turns `state`, an exit path in terms of the iteration counter, into up to two states: one
    /// for an exit in the first iteration, and one for an exit after a symbolic number of
    /// iterations. `continues` is the condition that an iteration returns to the head, and `stops`
    /// its negation.
    fn exit_states(
        &mut self,
        lp: &Loop,
        summary: &Summary,
        state: State,
        exit: (NodeId, usize),
        (continues, stops): (CondId, CondId),
    ) -> Result<Vec<State>> {
        let time = lp.time;
        let mut states = Vec::new();
        let none = self.after(lp, &state, &Poly::constant(0))?;
        let none = self.at_first(lp, summary, none)?;
        if !self.is_infeasible(&none)? {
            states.push(none);
        }
        if continues == CondId::FALSE {
            return Ok(states);
        }
        let name = self.names.name(Origin::Count(lp.scope.head, exit.0, exit.1), lp.before);
        let parameters = self.parameters();
        let count = self.terms.input(name, parameters, Interval::NATURAL);
        let mut some = self.after(lp, &state, &count)?;
        let counted = self.terms.at_most(&Poly::constant(1), &count)?;
        some.assume(&self.terms, counted);
        let last = self.terms.subst_cond(continues, time, &count.offset(-1)?)?;
        some.assume(&self.terms, last);
        let stopped = self.terms.exists(stops, time, &count)?;
        let not_stopped = self.terms.not(stopped)?;
        let symbol = count.as_atom().expect("an input is an atom");
        if let Some(value) = self.determined(&some.facts, symbol)? {
            some = self.after(lp, &state, &value)?;
            for fact in [counted, last, not_stopped] {
                let fact = self.terms.subst_cond(fact, symbol, &value)?;
                some.assume(&self.terms, fact);
            }
        } else {
            some.assume(&self.terms, not_stopped);
        }
        if !self.is_infeasible(&some)? {
            states.push(some);
        }
        Ok(states)
    }

    fn is_infeasible(&mut self, state: &State) -> Result<bool> {
        if self.guess {
            let known = self.terms.bounds(&state.facts);
            return Ok(state.facts.contains(&CondId::FALSE)
                || known.values().any(|range| range.low > range.high));
        }
        self.excluded(&state.facts, CondId::TRUE)
    }

    /// Substitutes `count` for the iteration counter.
    fn after(&mut self, lp: &Loop, state: &State, count: &Poly) -> Result<State> {
        let map = [(lp.time, count.clone())];
        let mut after = state.clone();
        self.substituted(&mut Substitution::new(map), &mut after)?;
        Ok(after)
    }

    fn substituted(&mut self, subst: &mut Substitution, state: &mut State) -> Result<()> {
        for value in state.vars.values_mut() {
            *value = subst.poly(&mut self.terms, value)?;
        }
        for array in state.memory.values_mut() {
            *array = subst.array(&mut self.terms, *array)?;
        }
        for fact in std::mem::take(&mut state.facts) {
            let fact = subst.cond(&mut self.terms, fact)?;
            if fact == CondId::FALSE {
                state.facts = vec![fact];
                return Ok(());
            }
            state.assume(&self.terms, fact);
        }
        Ok(())
    }

    /// Replaces the unknowns of iteration 0 by their values before the loop.
    fn at_first(&mut self, lp: &Loop, summary: &Summary, mut state: State) -> Result<State> {
        let (head, before) = (lp.scope.head, lp.before);
        let mut parameters = self.parameters();
        parameters.push(Poly::constant(0));
        let mut map = FxHashMap::default();
        for var in lp.vars {
            let Some(old) = before.vars.get(var) else { continue };
            let name = self.names.name(Origin::VariableAt(head, *var), before);
            let ty = self.program.var(*var).ty;
            let unknown = self.terms.input(name, parameters.clone(), Interval::of_type(ty));
            map.extend(unknown.as_atom().map(|atom| (atom, old.clone())));
        }
        let mut arrays = Vec::new();
        for cells in &lp.cells {
            let (ty, old) = (self.cell_type(*cells), self.contents(before, *cells));
            let name = self.names.name(Origin::ContentsAt(head, *cells), before);
            let unknown = ArrayKind::Unknown(name, parameters.clone(), ty);
            arrays.push((self.terms.intern_array(unknown), old));
            let Some(ArrayForm::Elements(elements)) = summary.cells.get(cells) else { continue };
            for (at, (index, _)) in elements.iter().enumerate() {
                let name = self.names.name(Origin::ElementAt(head, *cells, at), before);
                let unknown = self.terms.input(name, parameters.clone(), Interval::of_type(ty));
                let value = self.element(before, old, index)?;
                map.extend(unknown.as_atom().map(|atom| (atom, value.clone())));
            }
        }
        let mut subst = Substitution::new(map);
        for (unknown, old) in arrays {
            subst.and_array(unknown, old);
        }
        self.substituted(&mut subst, &mut state)?;
        Ok(state)
    }

    /// A polynomial that `symbol` must equal, if the facts give an equation or matching lower and
    /// upper bounds for it.
    fn determined(&mut self, facts: &[CondId], symbol: Atom) -> Result<Option<Poly>> {
        let (mut lower, mut upper) = (Vec::new(), Vec::new());
        for fact in facts {
            let value = match self.terms.cond(*fact) {
                CondKind::AtMostZero(value) | CondKind::Zero(value) => value,
                _ => continue,
            };
            let exact = matches!(self.terms.cond(*fact), CondKind::Zero(_));
            let Some((coefficient @ (1 | -1), rest)) = value.linear_in(symbol) else { continue };
            if self.terms.depends(&rest, symbol) {
                continue;
            }
            let bound = rest.scale(-coefficient)?;
            if exact {
                return Ok(Some(bound));
            }
            if coefficient == 1 { upper.push(bound) } else { lower.push(bound) }
        }
        if let Some(both) = lower.iter().find(|bound| upper.contains(bound)) {
            return Ok(Some(both.clone()));
        }
        let known = self.terms.bounds(facts);
        Ok(known.get(&symbol).and_then(|range| range.as_constant()).map(Poly::constant))
    }
}
