// SPDX-License-Identifier: Apache-2.0
//! Incremental SAT instances.
//!
//! An instance holds one formula as clauses and takes all others as assumptions, so nothing is ever
//! retracted. Callers assert the formula of a block first; its instance, with all learnt clauses, is
//! thus found again by later scopes. Functional consistency of arrays, and the values of reads over
//! many writes, are added on demand (Brummayer and Biere, *Lemmas on Demand for the Extensional
//! Theory of Arrays*, 2009).

use std::collections::hash_map::Entry;
use std::rc::Rc;

use indexmap::IndexMap;
use rustc_hash::{FxBuildHasher, FxHashMap};
use sat_circuit::{Answer, Model, Op, Solver, Word};
use smt::{Sort, SymId, TermId, Terms, Value};

use crate::translate::{Cell, Sums, Translator};

/// The maximum number of cached SAT instances. `MAX_VARIABLES` limits the SAT variables in all but
/// the latest instance.
const MAX_INSTANCES: usize = 64;
const MAX_VARIABLES: usize = 300_000;
/// A SAT instance is rebuilt once its variables exceed twice the number after its first query by
/// this amount, since a model must also assign the gates of all earlier queries.
const SLACK: usize = 5_000;

/// Values of variable instances.
pub(crate) type Values = FxHashMap<(SymId, u32), Value>;

/// The result of one decision procedure of the layered solver.
pub(crate) enum Decision {
    Sat(Values),
    /// Unsatisfiable, with the positions of the formulas in an unsatisfiable core.
    Unsat(Vec<usize>),
}

/// Resources for one call of the SAT solver.
pub(crate) struct Effort {
    pub(crate) conflicts: Option<i32>,
    /// Polled while encoding and solving.
    pub(crate) stop: Rc<dyn Fn() -> bool>,
}

struct Instance {
    /// The asserted formula.
    base: TermId,
    translator: Translator,
    solver: Solver,
    /// The SAT variables after the first query.
    first_size: Option<usize>,
}

/// A cache of incremental SAT instances, keyed by the asserted base formula and the number of bits
/// of their inputs, the most recently used last.
pub(crate) struct Instances {
    sums: Sums,
    all: IndexMap<(TermId, u32), Instance, FxBuildHasher>,
}

impl Instances {
    pub(crate) fn new(sums: Sums) -> Self {
        Self { sums, all: IndexMap::default() }
    }

    /// Decides the conjunction of `base` and `formulas`, with all variables restricted to values
    /// below `2^input_bits`, in the cached SAT instance for `base`. `None` if the effort does not
    /// suffice.
    pub(crate) fn decide(
        &mut self,
        terms: &Terms,
        (base, formulas): (TermId, &[TermId]),
        input_bits: u32,
        effort: &Effort,
    ) -> Option<Decision> {
        let known = self.all.shift_remove(&(base, input_bits));
        let is_new = known.is_none();
        let mut instance = known.unwrap_or_else(|| Instance {
            base,
            translator: Translator::new(input_bits, self.sums),
            solver: Solver::default(),
            first_size: None,
        });
        let stop = Rc::clone(&effort.stop);
        instance.solver.sat().stop_when(move || stop());
        if is_new {
            self.evict();
            let word = instance.translator.word(terms, base);
            instance.solver.assert(&instance.translator.circuit, word)?;
        }
        let decision = instance.decide(terms, formulas, effort);
        let size = instance.solver.variables();
        if decision.is_none() || size <= 2 * *instance.first_size.get_or_insert(size) + SLACK {
            self.all.insert((base, input_bits), instance);
        }
        decision
    }

    fn evict(&mut self) {
        let size = |instance: &Instance| instance.solver.variables();
        while self.all.len() >= MAX_INSTANCES
            || self.all.values().map(size).sum::<usize>() > MAX_VARIABLES
        {
            self.all.shift_remove_index(0);
        }
    }
}

impl Instance {
    fn decide(&mut self, terms: &Terms, formulas: &[TermId], effort: &Effort) -> Option<Decision> {
        let words = Vec::from_iter(formulas.iter().map(|&t| self.translator.word(terms, t)));
        if let Some(at) = words.iter().position(|&word| word == Word::FALSE) {
            return Some(Decision::Unsat(vec![at]));
        }
        while !(effort.stop)() {
            let mut model =
                match self.solver.check(&self.translator.circuit, &words, effort.conflicts) {
                    Answer::Sat(model) => model,
                    Answer::Unsat => return Some(Decision::Unsat(self.solver.core().to_vec())),
                    Answer::Unknown => break,
                };
            let conflicting = self.conflicting_cells(&mut model);
            let roots = [&[self.base], formulas].concat();
            let definitions = self.translator.missing_definitions(terms, &roots, &mut model);
            if conflicting.is_empty() && definitions.is_empty() {
                return Some(Decision::Sat(self.values(terms, &mut model)));
            }
            for definition in definitions {
                self.solver.assert(&self.translator.circuit, definition)?;
            }
            for (a, b) in conflicting {
                let circuit = &mut self.translator.circuit;
                let same_index = circuit.apply(Op::Eq, a.index, b.index);
                let same_value = circuit.apply(Op::Eq, a.value, b.value);
                let lemma = circuit.ite(same_index, same_value, Word::TRUE);
                self.solver.assert(circuit, lemma)?;
            }
        }
        None
    }

    /// The pairs of reads of one array to which `model` gives the same index but different values,
    /// which violates the theory of arrays.
    fn conflicting_cells(&self, model: &mut Model) -> Vec<(Cell, Cell)> {
        let mut value = |word| model.value(&self.translator.circuit, word);
        let (mut first_at, mut pairs) = (FxHashMap::default(), Vec::new());
        for &cell in &self.translator.cells {
            match first_at.entry((cell.array, value(cell.index))) {
                Entry::Vacant(entry) => _ = entry.insert(cell),
                Entry::Occupied(first) if value(first.get().value) != value(cell.value) => {
                    pairs.push((*first.get(), cell));
                }
                Entry::Occupied(_) => {}
            }
        }
        pairs
    }

    fn values(&self, terms: &Terms, model: &mut Model) -> Values {
        let Translator { circuit, variables, cells, .. } = &self.translator;
        let instance = |var| terms.as_var(var).expect("it is a variable");
        let scalar = |&(var, input): &(TermId, Word)| {
            let bits = model.input(input).into();
            let value = match terms.sort(var) {
                Sort::Bv(width) => Value::Bv { width, bits },
                _ => Value::Bool(bits == 1),
            };
            (instance(var), value)
        };
        let mut values = Values::from_iter(variables.iter().map(scalar));
        for cell in cells {
            let key = instance(cell.array);
            let [index, element] = [cell.index, cell.value].map(|word| model.value(circuit, word));
            if let Value::Array(array) =
                values.remove(&key).unwrap_or_else(|| terms.default_value(key.0))
            {
                values.insert(key, Value::Array(array.with(index.into(), element.into())));
            }
        }
        values
    }
}
