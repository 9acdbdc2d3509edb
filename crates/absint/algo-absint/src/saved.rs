// SPDX-License-Identifier: Apache-2.0
//! Fixpoints as plain data, from which the passes over an edited program resume.
//!
//! The solver is restored as it was, with the latest analysis of each unit. The units that execute edited
//! code are stale, and so are those whose [premises](cpa_core::domain::Premises) have changed. The
//! ordinary rounds then carry the effects of the edit as far as they go (Seidl, Erhard and Vogler,
//! *Incremental Abstract Interpretation*, 2020).

mod analyses;
mod premises;

use std::sync::{Arc, Mutex};

use cfa::CheckedModule;
use cfa_analysis::outline::{Correspondence, Outline};
use cpa_core::domain::{Interpretable, Persistent, Premises, Unit, UnitStates};
use serde::{Deserialize, Serialize};

use self::analyses::SavedAnalysis;
use crate::analyser::{CHEAP_FIXPOINT, Erased};
use crate::erased::{Context, State, Summary};
use crate::fixpoint::Place;
use crate::precision::COARSE;
use crate::solver::{LoopSite, Solver};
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
    /// For each unit, where its [invariants](UnitStates::invariants) belong.
    loops: Vec<Vec<(LoopSite, Place)>>,
    /// The latest analysis of each unit that is not retired.
    analyses: Vec<Option<SavedAnalysis>>,
    /// `None` if no later run may rely on the analyses.
    premises: Option<Premises>,
    /// The cost of the pass.
    transfers: u64,
}

impl<D: Persistent> SavedFixpoint<D> {
    /// Whether the pass has taken so few transfers that little is gained by resuming it.
    pub fn is_cheap(&self) -> bool {
        self.transfers <= CHEAP_FIXPOINT
    }

    /// Whether this is the fixpoint of the coarse pass.
    pub fn is_coarse(&self) -> bool {
        self.pass == COARSE.name
    }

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
    outline: Arc<Outline>,
    /// The correspondence with the earlier version of the program, if there is one.
    edit: Option<Correspondence>,
    fixpoints: Mutex<Vec<Arc<SavedFixpoint<D>>>>,
}

impl<D: Persistent> FixpointStore<D> {
    /// An empty store that saves the first fixpoint of each pass over the whole of `checked`, which has
    /// `outline`.
    pub fn empty(checked: &Arc<CheckedModule>, outline: &Arc<Outline>) -> Self {
        Self {
            checked: Arc::clone(checked),
            outline: Arc::clone(outline),
            edit: None,
            fixpoints: Mutex::default(),
        }
    }

    /// A store whose passes start from the `fixpoints` of the version before an `edit`. It keeps no
    /// others.
    pub fn of_earlier(
        checked: &Arc<CheckedModule>,
        outline: &Arc<Outline>,
        edit: Correspondence,
        fixpoints: Vec<Arc<SavedFixpoint<D>>>,
    ) -> Self {
        Self { edit: Some(edit), fixpoints: Mutex::new(fixpoints), ..Self::empty(checked, outline) }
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
    fn save(&self, analyser: &Erased, solver: &Solver);

    /// Lets a new pass start from the fixpoint of the earlier version, if the store has one.
    fn restore(&self, analyser: &mut Erased, solver: &mut Solver);
}

impl<D: Interpretable + Persistent> AnyStore for FixpointStore<D> {
    fn save(&self, analyser: &Erased, solver: &Solver) {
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
                invariants: Vec::new(),
            });
        }
        let mut loops = vec![Vec::new(); states.len()];
        for (site, seeds) in &solver.seeds {
            for (&place, invariant) in seeds {
                loops[site.unit.index()].push((site.clone(), place));
                states[site.unit.index()].invariants.push(Some(invariant.get::<D>().clone()));
            }
        }
        let calls = analyses::calls_by_span(&self.checked);
        let analyses =
            solver.units.ids().map(|unit| SavedAnalysis::of(analyser, solver, unit, &calls));
        let fixpoint = SavedFixpoint {
            pass: solver.precision.name.into(),
            unknowns: analyser.domain.get::<D>().save(&mut states),
            keys,
            states,
            loops,
            analyses: analyses.collect(),
            premises: premises::of::<D>(analyser, &self.outline),
            transfers: analyser.fixpoint_steps,
        };
        self.fixpoints.lock().expect("it is held only to copy or add one").push(fixpoint.into());
    }

    fn restore(&self, analyser: &mut Erased, solver: &mut Solver) {
        let (Some(edit), Some(saved)) = (&self.edit, self.fixpoint_for(solver)) else { return };
        let present = premises::of::<D>(analyser, &self.outline);
        let domain = &mut analyser.domain;
        let (mut units, mut states) = (vec![Some(Unit::START)], saved.states.clone());
        for (key, states) in saved.keys.iter().zip(&mut states[1..]) {
            let key = saved.restored_key(domain.get_mut::<D>(), edit, &units, key);
            // A function with other parameters gets its states from its calls.
            if key.as_ref().is_none_or(|key| !edit.has_same_signature(key.func)) {
                states.entry = None;
            }
            units.push(key.map(|key| solver.units.with_key(domain, key)));
        }
        solver.units.schedule(domain).stale.clear();
        domain.get_mut::<D>().restore(&saved.unknowns, edit, &units, &mut states);
        for (&unit, UnitStates { entry, summary, invariants }, loops) in
            itertools::izip!(&units, states, &saved.loops)
        {
            let Some(unit) = unit else { continue };
            solver.units[unit].entry = entry.map(State::new::<D>).map(Arc::new);
            solver.units[unit].summary = summary.map(Summary::new::<D>);
            solver.units.schedule(domain).current = unit;
            solver.units[unit].refinements = solver.units.unknowns(domain).refinements();
            for (invariant, (site, place)) in invariants.into_iter().zip(loops) {
                if let Some((invariant, site)) =
                    invariant.zip(site.restored(&analyser.functions.cfg, edit, unit))
                {
                    solver
                        .seeds
                        .entry(site)
                        .or_default()
                        .insert(*place, State::new::<D>(invariant));
                }
            }
        }
        solver.units.schedule(domain).current = Unit::START;
        solver.saved_transfers = saved.transfers;
        let unchanged = match (&saved.premises, &present) {
            (Some(earlier), Some(present)) => premises::unchanged_functions(earlier, present, edit),
            _ => Default::default(),
        };
        analyses::Resumption { edit, units: &units, unchanged }.restore(
            analyser,
            solver,
            &saved.analyses,
        );
    }
}
