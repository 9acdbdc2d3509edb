// SPDX-License-Identifier: Apache-2.0
//! Path formulas of large blocks: a path condition and a symbolic store.
//!
//! Follows adjustable-block encoding (Beyer, Keremoglu and Wendler, 2010), but substitutes
//! assignments instead of introducing SSA equations, so that constants propagate.
//!
//! # Semantics
//!
//! Let `s` be a valuation of the instances of index 0 (the initial state) and `i` one of the others
//! (inputs and choices). A formula *represents* a set of paths if some path leads from `s` to `t`
//! exactly when there is an `i` with `pc(s, i)` and `store(s, i) = t`. The store is meaningless
//! outside the path condition.
//!
//! # Exactness
//!
//! [`PathFormula::post`] preserves representation: `Assume` and `Assign` evaluate their term in the
//! store, and `Havoc` takes a fresh instance.
//!
//! [`PathFormula::merge`] represents the union. The operands may share instances, because each
//! valuation is used for only one of them. In general, a fresh choice variable `b` gives
//! `pc = ite(b, pc1, pc2)` and selects the values. If the conditions are mutually exclusive, any
//! selector that agrees with `pc1` within `pc1 | pc2` suffices: common conjuncts can be dropped,
//! and a complementary pair of conjuncts decides alone.
//!
//! Deterministic branching makes operands exclusive, since `(s, i)` then determines at most one
//! path to each node. Instance counters are merged by maximum, so inputs along a path are distinct.

mod map;

use crate::term::{SymId, Term, TermId, Terms};
use map::PMap;

/// A statement. Its terms must be well-sorted and mention only instances of index 0.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum Stmt {
    /// No effect.
    Skip,
    /// Blocks unless the condition holds.
    Assume(TermId),
    /// The variable takes the value of the term.
    Assign(SymId, TermId),
    /// The variable takes any value of its sort (within its bounds).
    Havoc(SymId),
}

impl Stmt {
    /// The variable that the statement writes.
    pub fn target(self) -> Option<SymId> {
        match self {
            Stmt::Assign(sym, _) | Stmt::Havoc(sym) => Some(sym),
            Stmt::Skip | Stmt::Assume(_) => None,
        }
    }

    /// The term that the statement evaluates.
    pub fn term(self) -> Option<TermId> {
        match self {
            Stmt::Assume(t) | Stmt::Assign(_, t) => Some(t),
            Stmt::Skip | Stmt::Havoc(_) => None,
        }
    }
}

/// The name of the Boolean symbol that selects between operands of a merge that are not exclusive.
pub(crate) const CHOICE: &str = "choice!";

/// The formula of a set of paths through a block; see the [module documentation](self).
#[derive(Clone, Debug)]
pub struct PathFormula {
    /// The path condition, over start values and instances with positive index.
    pub pc: TermId,
    /// The number of statements on the longest of the paths.
    pub length: u32,
    /// Last value of each variable whose value differs from its start value.
    store: PMap<(SymId, TermId)>,
    /// How many instances of a symbol are in use.
    counters: PMap<(SymId, u32)>,
    choices: u32,
}

impl PathFormula {
    /// The formula of the empty path.
    pub fn empty() -> Self {
        PathFormula {
            pc: TermId::TRUE,
            length: 0,
            store: PMap::default(),
            counters: PMap::default(),
            choices: 0,
        }
    }

    /// Whether this is the start of a block: no statement has been added.
    pub fn is_empty(&self) -> bool {
        self.length == 0
    }

    /// The formula of the paths followed by `stmt`.
    pub fn post(&self, terms: &mut Terms, stmt: &Stmt) -> Self {
        let mut next = self.clone();
        next.apply(terms, stmt);
        next
    }

    /// Appends `stmt` to the paths; as [`PathFormula::post`], in place.
    pub fn apply(&mut self, terms: &mut Terms, stmt: &Stmt) {
        self.length += 1;
        match *stmt {
            Stmt::Skip => {}
            Stmt::Assume(cond) => {
                let cond = self.instantiate(terms, cond);
                self.pc = terms.and(self.pc, cond);
            }
            Stmt::Assign(sym, value) => {
                let value = self.instantiate(terms, value);
                self.set(terms, sym, value);
            }
            Stmt::Havoc(sym) => {
                let instance = self.counters.get(key(sym)).map_or(0, |(_, n)| n) + 1;
                self.counters.set(key(sym), Some((sym, instance)));
                let value = terms.var(sym, instance);
                self.set(terms, sym, value);
            }
        }
    }

    /// Binds a variable to a term over start values and instances, without instantiating it.
    pub fn set(&mut self, terms: &mut Terms, sym: SymId, value: TermId) {
        let entry = (value != terms.var(sym, 0)).then_some((sym, value));
        self.store.set(key(sym), entry);
    }

    /// The formula of the paths of both operands. `exclusive` promises that the path conditions
    /// have no common model, which holds when branching is deterministic; it saves the choice
    /// symbol.
    pub fn merge(&self, terms: &mut Terms, other: &Self, exclusive: bool) -> Self {
        let length = self.length.max(other.length);
        // An operand without executions contributes nothing but its length.
        if other.pc == TermId::FALSE {
            return PathFormula { length, ..self.clone() };
        }
        if self.pc == TermId::FALSE {
            return PathFormula { length, ..other.clone() };
        }
        let mut differing = Vec::new();
        self.store.diff(&other.store, |_, mine, theirs| {
            let sym = mine.or(theirs).expect("diff visits keys that one of the maps has").0;
            differing.push((sym, mine.map(|v| v.1), theirs.map(|v| v.1)));
        });
        let mut merged = self.clone();
        merged.length = length;
        merged.choices = self.choices.max(other.choices);
        self.counters.diff(&other.counters, |k, mine, theirs| {
            merged
                .counters
                .set(k, std::cmp::max_by_key(mine, theirs, |entry| entry.map_or(0, |e| e.1)));
        });
        if differing.is_empty() {
            merged.pc = terms.or(self.pc, other.pc);
            return merged;
        }
        let selector = if exclusive {
            merged.pc = terms.or(self.pc, other.pc);
            selector(terms, self.pc, other.pc)
        } else {
            merged.choices += 1;
            let symbol = terms.symbol(CHOICE, crate::term::Sort::Bool);
            let choice = terms.var(symbol, merged.choices);
            merged.pc = terms.ite(choice, self.pc, other.pc);
            choice
        };
        for (sym, mine, theirs) in differing {
            let start = terms.var(sym, 0);
            let value = terms.ite(selector, mine.unwrap_or(start), theirs.unwrap_or(start));
            merged.set(terms, sym, value);
        }
        merged
    }

    /// Sequential composition. The inputs of `next` are renamed to fresh instances.
    pub fn then(&self, terms: &mut Terms, next: &Self) -> Self {
        let choice = terms.symbol(CHOICE, crate::term::Sort::Bool);
        let offset = |sym: SymId| match sym {
            _ if sym == choice => self.choices,
            _ => self.counters.get(key(sym)).map_or(0, |(_, n)| n),
        };
        let shifted = |terms: &mut Terms, term: TermId| {
            terms.substitute(term, &mut |terms: &mut Terms, sym, index| match index {
                0 => self.store.get(key(sym)).map(|(_, value)| value),
                _ => Some(terms.var(sym, index + offset(sym))),
            })
        };
        let condition = shifted(terms, next.pc);
        let values: Vec<(SymId, TermId)> = next.store.iter().collect();
        let values: Vec<(SymId, TermId)> =
            values.into_iter().map(|(sym, t)| (sym, shifted(terms, t))).collect();
        let mut both = self.clone();
        both.pc = terms.and(self.pc, condition);
        both.length += next.length;
        both.choices += next.choices;
        for (sym, n) in next.counters.iter() {
            both.counters.set(key(sym), Some((sym, n + offset(sym))));
        }
        for (sym, value) in values {
            both.set(terms, sym, value);
        }
        both
    }

    /// The last value of a variable, over start values and instances.
    pub fn value(&self, terms: &mut Terms, sym: SymId) -> TermId {
        match self.store.get(key(sym)) {
            Some((_, value)) => value,
            None => terms.var(sym, 0),
        }
    }

    /// The value of `term` (over `var(x,0)`) at the end of the paths, over start values and
    /// instances.
    pub fn instantiate(&self, terms: &mut Terms, term: TermId) -> TermId {
        match terms.get(term) {
            Term::True | Term::False | Term::Bv { .. } | Term::Int(_) => return term,
            &Term::Var { sym, index: 0 } => return self.value(terms, sym),
            _ => {}
        }
        terms.substitute(term, &mut |_, sym, index| match index {
            0 => self.store.get(key(sym)).map(|(_, value)| value),
            _ => None,
        })
    }

    /// The variables whose last value differs from their start value, in the order of their ids.
    pub fn modified(&self) -> impl Iterator<Item = SymId> + '_ {
        self.store.iter().map(|(sym, _)| sym)
    }

    /// The variables whose last values differ between two formulas.
    pub fn changed(&self, other: &Self) -> Vec<SymId> {
        let mut changed = Vec::new();
        self.store.diff(&other.store, |_, mine, theirs| {
            changed.extend(mine.or(theirs).map(|(sym, _)| sym))
        });
        changed
    }

    /// The variables whose last value differs from their start value, with that value.
    pub fn assignments(&self) -> impl Iterator<Item = (SymId, TermId)> + '_ {
        self.store.iter()
    }

    /// A continuation with the same store and instance counters but a trivial path condition. The
    /// condition of the whole path is the conjunction over its pieces.
    pub fn next_piece(&self) -> Self {
        PathFormula { pc: TermId::TRUE, length: 0, ..self.clone() }
    }
}

impl PartialEq for PathFormula {
    /// Whether the formulas are the same syntactically: equal condition and equal values.
    fn eq(&self, other: &Self) -> bool {
        let mut equal = self.pc == other.pc;
        if equal {
            self.store.diff(&other.store, |_, _, _| equal = false);
        }
        equal
    }
}

impl Eq for PathFormula {}

fn key(sym: SymId) -> u32 {
    u32::try_from(sym.index()).expect("symbols are numbered by u32")
}

/// A small condition that equals `pc1` wherever exactly one of `pc1` and `pc2` holds.
fn selector(terms: &mut Terms, pc1: TermId, pc2: TermId) -> TermId {
    let mine = conjuncts(terms, pc1);
    let theirs = conjuncts(terms, pc2);
    let only_mine: Vec<TermId> =
        mine.iter().copied().filter(|c| theirs.binary_search(c).is_err()).collect();
    let only_theirs: Vec<TermId> =
        theirs.iter().copied().filter(|c| mine.binary_search(c).is_err()).collect();
    for &c in &only_mine {
        let negated = terms.not(c);
        if only_theirs.binary_search(&negated).is_ok() {
            return c;
        }
    }
    if only_theirs.len() < only_mine.len() {
        let all = terms.and_all(&only_theirs);
        terms.not(all)
    } else {
        terms.and_all(&only_mine)
    }
}

/// The conjuncts of a condition, sorted.
fn conjuncts(terms: &Terms, pc: TermId) -> Vec<TermId> {
    let mut conjuncts = terms.conjuncts(pc);
    conjuncts.sort_unstable();
    conjuncts
}

#[cfg(test)]
mod tests;
