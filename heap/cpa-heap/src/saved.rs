// SPDX-License-Identifier: Apache-2.0
//! Fixpoints as plain data, from which the passes over an edited program start.
//!
//! A pass from nothing needs about ten rounds over all units until the invariants and summaries have grown
//! to their size. With the saved ones, it needs one round that confirms them, and further analyses only where
//! the edit has changed something. That round also makes the result sound, whatever was saved.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

use cfa::CheckedModule;
use cfa_analysis::outline::Correspondence;
use cpa_core::domain::Unit;
use cpa_heap_unknowns::{Heap, Restoration, SavedHeap};
use cpa_heap_values::flags::{Changes, FlagVector};
use cpa_heap_values::targets::Class;
use linear_forms::form::Form;
use serde::{Deserialize, Serialize};

use crate::HeapDomain;
use crate::keys::{Context, Key, Passed};
use crate::state::{Provenance, State};

/// The key, entry state and exit states of a unit, as saved for a later run.
#[derive(Clone, Serialize, Deserialize)]
struct SavedUnit {
    key: Key,
    entry: Option<State>,
    exits: BTreeMap<u64, State>,
    entry_flags: FlagVector,
    used: FlagVector,
}

/// The result of a pass that has ended: the invariants of the heap, and the summary of each function.
#[derive(Clone, Serialize, Deserialize)]
pub struct SavedFixpoint {
    is_coarse: bool,
    heap: SavedHeap,
    units: Vec<SavedUnit>,
}

/// Where the passes over one program find the fixpoints of an earlier version, or leave their own.
pub struct FixpointStore {
    ir: Arc<CheckedModule>,
    /// The correspondence with the earlier version of the program; `None` if there is no earlier
    /// version.
    edit: Option<Correspondence>,
    fixpoints: Mutex<Vec<Arc<SavedFixpoint>>>,
}

impl FixpointStore {
    /// An empty store that saves the first coarse and the first precise fixpoint of the passes over
    /// `checked`.
    pub fn empty(checked: &Arc<CheckedModule>) -> Self {
        Self { ir: Arc::clone(checked), edit: None, fixpoints: Mutex::default() }
    }

    /// A store whose passes start from the `fixpoints` of the version before an `edit`. It keeps no others.
    pub fn of_earlier(
        checked: &Arc<CheckedModule>,
        edit: Correspondence,
        fixpoints: Vec<Arc<SavedFixpoint>>,
    ) -> Self {
        Self { edit: Some(edit), fixpoints: Mutex::new(fixpoints), ..Self::empty(checked) }
    }

    /// The fixpoints in the store.
    pub fn fixpoints(&self) -> Vec<Arc<SavedFixpoint>> {
        self.fixpoints.lock().expect("it is held only to copy or add one").clone()
    }

    fn fixpoint_for(&self, heap: &Heap) -> Option<Arc<SavedFixpoint>> {
        self.fixpoints().into_iter().find(|saved| saved.is_coarse == heap.is_coarse)
    }
}

impl State {
    fn saved(&self, heap: &Heap, saved: &mut SavedHeap) -> Self {
        let mut state = self.clone();
        for object in &mut state.objects {
            object.targets = saved.add_set(heap, object.targets);
        }
        state
    }

    /// This saved state of `unit` in terms of the edited program; `None` if the state mentions
    /// something that the edited program lacks.
    fn restored(&self, heap: &mut Heap, restoration: &Restoration<'_>, unit: Unit) -> Option<Self> {
        let Changes { set, cleared } = &self.changes;
        let changes = Changes { set: restoration.flags(set), cleared: restoration.flags(cleared) };
        let mut state = Self { unit, changes, ..self.clone() };
        let restored = |Provenance { field, cause }| Provenance {
            field: field.and_then(|field| restoration.field(field)),
            cause: restoration.cause(cause),
        };
        for frame in &mut state.frames {
            for (var, _) in frame.iter_mut() {
                *var = restoration.edit.variable(*var)?;
            }
            frame.sort_unstable_by_key(|entry| entry.0);
        }
        for object in &mut state.objects {
            if !restoration.is_complete(object.targets) {
                return None;
            }
            object.targets = restoration.set(heap, object.targets);
            if let Some(class) = &mut object.declared {
                *class = restoration.class(*class)?;
            }
            object.provenance = restored(object.provenance);
        }
        for cell in &mut state.cells {
            if self.object(cell.object).declared == Some(Class::GLOBALS) {
                let offset = restoration.offset_of_variable(cell.offset.as_constant()? as i64)?;
                cell.offset = Form::constant(offset.into());
            }
            cell.provenance = restored(cell.provenance);
        }
        for range in &mut state.numbers.ranges {
            range.store = restoration.cause(range.store);
        }
        Some(state)
    }
}

impl Key {
    /// Translates this saved key to the edited program; `None` if something that it mentions has no
    /// counterpart.
    fn restored(&self, heap: &mut Heap, restoration: &Restoration<'_>) -> Option<Self> {
        let edit = restoration.edit;
        Some(match self {
            Self::Start => Self::Start,
            &Self::Model { func, call, owner } => Self::Model {
                func: edit.function(func)?,
                call: edit.edge(call)?,
                owner: restoration.units[owner.index()]?,
            },
            Self::Function { func, context } => {
                let restored = |&passed| match passed {
                    Passed::Masks(_) => Some(passed),
                    Passed::Null(param) => edit.variable(param).map(Passed::Null),
                    Passed::Object(class, offset) => {
                        Some(Passed::Object(restoration.add_class(heap, class)?, offset))
                    }
                };
                let context = context.iter().map(restored).collect::<Option<Context>>()?;
                Self::Function { func: edit.function(*func)?, context }
            }
        })
    }
}

impl HeapDomain {
    /// Lets the passes use `store`, provided that the store was made for the same module.
    #[must_use]
    pub fn with_store(self, store: Option<Arc<FixpointStore>>) -> Self {
        Self { store: store.filter(|store| Arc::ptr_eq(&store.ir, &self.heap.ir)), ..self }
    }

    /// Saves the fixpoint in the store, if the store keeps new fixpoints and still lacks this one.
    pub(crate) fn save(&self) {
        let is_wanted = |store: &&Arc<FixpointStore>| {
            store.edit.is_none() && store.fixpoint_for(&self.heap).is_none()
        };
        let Some(store) = self.store.as_ref().filter(is_wanted) else { return };
        let (mut heap, mut units) = (SavedHeap::of(&self.heap), Vec::new());
        for (data, flags) in self.units.iter().zip(&self.heap.flags) {
            let mut saved = |state: &State| state.saved(&self.heap, &mut heap);
            units.push(SavedUnit {
                key: data.key.clone(),
                entry: data.entry.as_deref().map(&mut saved),
                exits: data.exits.iter().map(|(&key, exit)| (key, saved(exit))).collect(),
                entry_flags: flags.entry.clone(),
                used: flags.used.clone(),
            });
        }
        let fixpoint = SavedFixpoint { is_coarse: self.heap.is_coarse, heap, units };
        store.fixpoints.lock().expect("it is held only to copy or add one").push(fixpoint.into());
    }

    /// Starts a pass from the fixpoint of the earlier version, if the store has one.
    pub(crate) fn restore(&mut self) {
        let Some(store) = self.store.clone() else { return };
        let (Some(edit), Some(saved)) = (&store.edit, store.fixpoint_for(&self.heap)) else {
            return;
        };
        let mut restoration = Restoration::new(&saved.heap, edit);
        for unit in &saved.units {
            let key = unit.key.restored(&mut self.heap, &restoration);
            restoration.units.push(key.map(|key| self.unit_with(key)));
        }
        restoration.restore_unknowns(&mut self.heap);
        for (saved, &unit) in saved.units.iter().zip(&restoration.units) {
            let Some(unit) = unit else { continue };
            let (heap, data) = (&mut self.heap, &mut self.units[unit.index()]);
            let flags = &mut heap.flags[unit.index()];
            flags.entry = flags.entry.union(&restoration.flags(&saved.entry_flags));
            flags.used = restoration.flags(&saved.used);
            data.uses = Some(flags.used.clone());
            // An edited function may have other parameters, and gets its summary from its calls.
            if data.key.func().is_some_and(|func| edit.is_unchanged(func)) {
                let mut restored = |state: &State| state.restored(heap, &restoration, unit);
                data.entry = saved.entry.as_ref().and_then(&mut restored).map(Arc::new);
                let exits = saved.exits.iter();
                let exits = exits.filter_map(|(&key, exit)| Some((key, restored(exit)?)));
                data.exits = Arc::new(exits.collect());
            }
        }
    }
}
