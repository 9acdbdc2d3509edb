// SPDX-License-Identifier: Apache-2.0
//! Counterexample caching (Cadar, Dunbar and Engler, 2008): evaluating a formula under earlier
//! models is much cheaper than a solver call and often shows it satisfiable.

use rustc_hash::FxHashMap;
use smt::solver::Model;
use smt::{SymId, Terms, Value};

/// A copy of part of a model: values of SSA instances.
pub(crate) struct Valuation(FxHashMap<(SymId, u32), Value>);

impl Valuation {
    pub(crate) fn new(
        terms: &Terms,
        model: &Model<'_>,
        instances: impl IntoIterator<Item = (SymId, u32)>,
    ) -> Self {
        let entry = |(sym, index)| Some(((sym, index), model.value(terms, sym, index)?));
        Self(instances.into_iter().filter_map(entry).collect())
    }

    /// The valuation as a total function, completed with default values.
    pub(crate) fn lookup(&self, terms: &Terms) -> impl FnMut(SymId, u32) -> Value {
        |sym, index| self.0.get(&(sym, index)).cloned().unwrap_or_else(|| terms.default_value(sym))
    }
}

/// The `N` most recently used models.
#[derive(Default)]
pub(crate) struct ModelCache<const N: usize>(Vec<Valuation>);

impl<const N: usize> ModelCache<N> {
    pub(crate) fn insert(&mut self, model: Valuation) {
        self.0.insert(0, model);
        self.0.truncate(N);
    }

    /// Whether some model passes `test`; that model becomes the most recently used.
    pub(crate) fn any(&mut self, test: impl FnMut(&Valuation) -> bool) -> bool {
        let Some(at) = self.0.iter().position(test) else { return false };
        self.0[..=at].rotate_right(1);
        true
    }
}
