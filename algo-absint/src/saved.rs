// SPDX-License-Identifier: Apache-2.0
//! Fixpoints as plain data, from which the passes over an edited program start.
//!
//! A pass from nothing needs about ten rounds over all units until the invariants and summaries have
//! grown to their size. With the saved ones, it needs one round that confirms them, and further
//! analyses only where the edit has changed something. That round also makes the result sound,
//! whatever was saved.

use std::sync::{Arc, Mutex};

use cfa::CheckedModule;
use cfa_analysis::outline::Correspondence;
use cpa_core::domain::{Interpretable, Persistent, Unit, UnitStates};
use serde::{Deserialize, Serialize};

use crate::erased::{AnyDomain, Context, State, Summary};
use crate::solver::Solver;
use crate::units::{Key, ModelCall};

/// The result of a pass over the whole program: the unknowns of the domain `D`, and the states of
/// all units.
#[derive(Serialize, Deserialize)]
#[serde(bound(
    serialize = "D::Saved: Serialize, D::Context: Serialize, \
                 D::State: Serialize, D::Summary: Serialize",
    deserialize = "D::Saved: Deserialize<'de>, D::Context: Deserialize<'de>, \
                   D::State: Deserialize<'de>, D::Summary: Deserialize<'de>"
))]
pub struct SavedFixpoint<D: Persistent> {
    /// The name of the precision.
    pass: String,
    unknowns: D::Saved,
    /// The keys of the units that follow [`Unit::START`].
    keys: Vec<Key<D::Context>>,
    states: Vec<UnitStates<D::State, D::Summary>>,
}

impl<D: Persistent> SavedFixpoint<D> {
    /// The counterpart of a saved `key` after an `edit`, given those of the `units` before it.
    fn restored_key(
        &self,
        domain: &mut D,
        edit: &Correspondence,
        units: &[Option<Unit>],
        key: &Key<D::Context>,
    ) -> Option<Key> {
        let mut site = key.site;
        if let Some(ModelCall { edge, owner }) = &mut site {
            (*edge, *owner) = (edit.edge(*edge)?, units[owner.index()]?);
        }
        let context = domain.restore_context(&self.unknowns, edit, units, &key.context)?;
        Some(Key { func: edit.function(key.func)?, context: Context::new::<D>(context), site })
    }
}

/// Where the passes over one program find the fixpoints of an earlier version, or leave their own.
pub struct FixpointStore<D: Persistent> {
    pub(crate) checked: Arc<CheckedModule>,
    /// The correspondence with the earlier version of the program, if there is one.
    edit: Option<Correspondence>,
    fixpoints: Mutex<Vec<Arc<SavedFixpoint<D>>>>,
}

impl<D: Persistent> FixpointStore<D> {
    /// An empty store that saves the first fixpoint of each pass over the whole of `checked`.
    pub fn empty(checked: &Arc<CheckedModule>) -> Self {
        Self { checked: Arc::clone(checked), edit: None, fixpoints: Mutex::default() }
    }

    /// A store whose passes start from the `fixpoints` of the version before an `edit`. It keeps no
    /// others.
    pub fn of_earlier(
        checked: &Arc<CheckedModule>,
        edit: Correspondence,
        fixpoints: Vec<Arc<SavedFixpoint<D>>>,
    ) -> Self {
        Self { edit: Some(edit), fixpoints: Mutex::new(fixpoints), ..Self::empty(checked) }
    }

    /// The fixpoints in the store.
    pub fn fixpoints(&self) -> Vec<Arc<SavedFixpoint<D>>> {
        self.fixpoints.lock().expect("it is held only to copy or add one").clone()
    }

    fn fixpoint_for(&self, solver: &Solver) -> Option<Arc<SavedFixpoint<D>>> {
        self.fixpoints().into_iter().find(|saved| saved.pass == solver.precision.name)
    }
}

/// A [`FixpointStore`] without the type of its domain.
pub(crate) trait AnyStore: Send + Sync {
    /// Saves a fixpoint, if the store keeps new ones and lacks that of this pass.
    fn save(&self, domain: &dyn AnyDomain, solver: &Solver);

    /// Lets a new pass start from the fixpoint of the earlier version, if the store has one.
    fn restore(&self, domain: &mut dyn AnyDomain, solver: &mut Solver);
}

impl<D: Interpretable + Persistent> AnyStore for FixpointStore<D> {
    fn save(&self, domain: &dyn AnyDomain, solver: &Solver) {
        if self.edit.is_some() || self.fixpoint_for(solver).is_some() {
            return;
        }
        let (mut keys, mut states) = (Vec::new(), Vec::new());
        for data in solver.units.ids().map(|unit| &solver.units[unit]) {
            if let Some(Key { func, ref context, site }) = data.key {
                keys.push(Key { func, context: context.get::<D>().clone(), site });
            }
            states.push(UnitStates {
                entry: data.entry.as_deref().map(State::get::<D>).cloned(),
                summary: data.summary.as_ref().map(Summary::get::<D>).cloned(),
            });
        }
        let unknowns = domain.get::<D>().save(&mut states);
        let fixpoint = SavedFixpoint { pass: solver.precision.name.into(), unknowns, keys, states };
        self.fixpoints.lock().expect("it is held only to copy or add one").push(fixpoint.into());
    }

    fn restore(&self, domain: &mut dyn AnyDomain, solver: &mut Solver) {
        let (Some(edit), Some(saved)) = (&self.edit, self.fixpoint_for(solver)) else { return };
        let (mut units, mut states) = (vec![Some(Unit::START)], saved.states.clone());
        for (key, states) in saved.keys.iter().zip(&mut states[1..]) {
            let key = saved.restored_key(domain.get_mut::<D>(), edit, &units, key);
            // An edited function may have other parameters, and gets its states from its calls.
            if key.as_ref().is_none_or(|key| !edit.is_unchanged(key.func)) {
                states.entry = None;
            }
            units.push(key.map(|key| solver.units.with_key(domain, key)));
        }
        domain.get_mut::<D>().restore(&saved.unknowns, edit, &units, &mut states);
        for (unit, UnitStates { entry, summary }) in units.into_iter().zip(states) {
            let Some(unit) = unit else { continue };
            solver.units[unit].entry = entry.map(State::new::<D>).map(Arc::new);
            solver.units[unit].summary = summary.map(Summary::new::<D>);
        }
    }
}
