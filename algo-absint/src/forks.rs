// SPDX-License-Identifier: Apache-2.0
//! The merge of a *fork*, a copy of the solver and the domain that has analysed some of the units.
//!
//! The receiver absorbs the unknowns and the entry states of the fork, and adopts its analyses. An
//! analysis of either that has read less than the merged values becomes stale. So one that is not
//! stale holds for the merged values, wherever it has run.

use std::sync::Arc;

use cpa_core::domain::{Forkable, Interpretable, Unit};

use crate::erased::{Context, State, Summary};
use crate::solver::Solver;
use crate::units::{Key, ModelCall, Units};

/// A domain and its table of units.
struct Side<'a, D> {
    domain: &'a mut D,
    units: &'a mut Units,
}

impl<D: Interpretable + Forkable> Side<'_, D> {
    /// Maps each unit of `other` to a unit of this side. Missing units are added without states.
    fn units_for(&mut self, other: &Side<'_, D>) -> Vec<Unit> {
        let mut units = vec![Unit::START];
        for key in other.units.ids().filter_map(|unit| other.units[unit].key.as_ref()) {
            let mut context = key.context.get::<D>().clone();
            self.domain.rename_context(other.domain, &units, &mut context);
            let site = key.site.map(|site| ModelCall { owner: units[site.owner.index()], ..site });
            let key = Key { func: key.func, context: Context::new::<D>(context), site };
            units.push(self.units.with_key(self.domain, key));
        }
        units
    }
}

/// A merge in which the receiver has absorbed the unknowns of the fork. In its methods, `theirs` is
/// a unit of the fork, and `own` is the same unit in the receiver.
struct Merge<'a, D: Forkable> {
    receiver: Side<'a, D>,
    fork: Side<'a, D>,
    renaming: D::Renaming,
}

impl<D: Interpretable + Forkable> Merge<'_, D> {
    fn rename(&mut self, state: &mut State) {
        self.receiver.domain.rename_state(
            self.fork.domain,
            &mut self.renaming,
            state.get_mut::<D>(),
        );
    }

    fn renamed_summary(&mut self, theirs: Unit) -> Option<D::Summary> {
        let mut summary = self.fork.units[theirs].summary.as_ref()?.get::<D>().clone();
        self.receiver.domain.rename_summary(self.fork.domain, &mut self.renaming, &mut summary);
        Some(summary)
    }

    /// Merges all that is known of one unit. Returns whether the fork's analysis is adopted.
    fn unit(&mut self, theirs: Unit, own: Unit) -> bool {
        let (in_fork, here) = (self.fork.units[theirs].updates, self.receiver.units[own].updates);
        if !self.entry(theirs, own) {
            self.fork.units.make_stale(self.fork.domain, theirs);
        }
        // If both have found and analysed a new unit, the receiver keeps its own analysis.
        if in_fork.is_analysed && !here.is_analysed {
            self.adopt(theirs, own);
            return true;
        }
        if in_fork.has_summary_changed || here.has_summary_changed {
            let read = self.renamed_summary(theirs);
            if read.as_ref() != self.receiver.units[own].summary.as_ref().map(Summary::get::<D>) {
                self.fork.units.wake_callers(self.fork.domain, theirs);
            }
        }
        false
    }

    /// Makes the receiver's entry state include that of the fork. Returns whether the fork's entry
    /// state includes the result.
    fn entry(&mut self, theirs: Unit, own: Unit) -> bool {
        let has_grown_here = self.receiver.units[own].updates.has_entry_grown;
        let data = &mut self.fork.units[theirs];
        let Some(entry) = data.entry.take().filter(|_| data.updates.has_entry_grown) else {
            return !has_grown_here;
        };
        for (&edge, &count) in &data.growths {
            let known = self.receiver.units[own].growths.entry(edge).or_default();
            *known = count.max(*known);
        }
        let mut entry = Arc::unwrap_or_clone(entry);
        self.rename(&mut entry);
        let Side { domain, units } = &mut self.receiver;
        let mut is_covered = true;
        if let Some(known) = units[own].entry.as_deref().filter(|_| has_grown_here) {
            let (known, new) = (known.get::<D>(), entry.get::<D>());
            is_covered = domain.join_entry(Some(new), known.clone(), None).is_none();
            match domain.join_entry(Some(known), new.clone(), None) {
                None => return is_covered,
                Some(_) if is_covered => {}
                Some(joined) => entry = State::new::<D>(joined),
            }
        }
        units.set_entry(&mut **domain, own, entry);
        is_covered
    }

    /// Replaces the log and the summary of a unit by those in the fork.
    fn adopt(&mut self, theirs: Unit, own: Unit) {
        let mut last = self.fork.units[theirs].last.take().expect("the fork has analysed it");
        let log = &mut Arc::get_mut(&mut last).expect("only the fork has its analyses").log;
        log.states.iter_mut().for_each(|visit| self.rename(&mut visit.state));
        self.receiver.units[own].last = Some(last);
        self.receiver.units[own].refinements = self.fork.units[theirs].refinements;
        self.receiver.units[own].updates.is_analysed = true;
        if self.fork.units[theirs].updates.has_summary_changed
            && let Some(summary) = self.renamed_summary(theirs)
        {
            self.receiver.units.set_summary(self.receiver.domain, own, Summary::new::<D>(summary));
        }
    }
}

impl Solver {
    /// Merges the solver `other` and its domain `fork` into this solver and its `domain`. Returns
    /// `false`, and adopts no analysis, if the domains have made guesses that exclude each other.
    pub(crate) fn merge<D: Interpretable + Forkable>(
        &mut self,
        domain: &mut D,
        mut other: Self,
        mut fork: D,
    ) -> bool {
        if !domain.is_compatible(&fork) {
            return false;
        }
        let mut receiver = Side { domain: &mut *domain, units: &mut self.units };
        let sender = Side { domain: &mut fork, units: &mut other.units };
        let units = receiver.units_for(&sender);
        let Some(renaming) = receiver.domain.absorb(sender.domain, &units) else { return false };
        let mut merge = Merge { receiver, fork: sender, renaming };

        self.costs.extend(other.costs);
        for (mut site, mut seeds) in other.seeds {
            site.unit = units[site.unit.index()];
            seeds.values_mut().for_each(|seed| merge.rename(seed));
            self.seeds.insert(site, seeds);
        }
        let mut adopted = Vec::new();
        for (theirs, &own) in merge.fork.units.ids().zip(&units) {
            if let Some(caller) = merge.fork.units[theirs].first_caller {
                merge.receiver.units[own].first_caller.get_or_insert(units[caller.index()]);
            }
            if merge.unit(theirs, own) {
                let callees = merge.fork.units[theirs].callees.iter();
                merge.receiver.units[own].callees = callees.map(|it| units[it.index()]).collect();
                adopted.push((theirs, own));
            }
        }

        let units_in_fork = merge.fork.units_for(&merge.receiver);
        let renaming = merge.renaming;
        let analyses = domain.adopt(fork, &renaming, &adopted, units_in_fork);
        for (theirs, own) in other.units.ids().zip(units) {
            analyses.add_readers(&mut self.units[own].callers, &other.units[theirs].callers);
        }
        true
    }
}
