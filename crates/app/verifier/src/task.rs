// SPDX-License-Identifier: Apache-2.0
//! The inputs of one engine.

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::rc::Rc;
use std::sync::Arc;

use algo_absint::{AbstractInterpreter, Analyser, SelfCheck, Wanted};
use cfa::{CheckedModule, NodeId, Program};
use cfa_passes::Lowered;
use cfa_smt::Encoding;
use cpa_core::domain::Interpretable;
use cpa_core::{Engine, Workers};
use cpa_predicate::{Library, Manager, Settings};
use invgen::SpareCore;
use steps::Steps;

use crate::config::BddChoice;
use crate::{Config, Error, IncrementalRun, Observer};

/// The most steps of one abstraction or coverage query of the predicate analysis. Beyond them the
/// abstraction is weaker, or the state is not covered.
const QUERY_STEPS: Steps = Steps::giga(1);

/// A reachability problem with the configuration of a single analysis.
#[derive(Clone)]
pub struct Task {
    /// The flattened program to analyse, which may be a slice.
    pub program: Arc<Program>,
    /// The locations that must be unreachable.
    pub targets: BTreeSet<NodeId>,
    /// The options that select and configure the analysis. Their limits and schedule are ignored.
    pub config: Config,
    /// The module as it was lowered, before the transformation passes. The loop strategy "memory
    /// abstraction" needs it, and is unavailable without it.
    pub lowered: Option<Arc<Lowered>>,
    pub(crate) observer: Arc<dyn Observer>,
    /// Remarks for the user, shared with nested tasks.
    pub(crate) notes: Rc<RefCell<Vec<String>>>,
    /// Cores for the invariant generator of k-induction, or for the modular pass of abstract interpretation.
    pub(crate) spare_core: Option<SpareCore>,
    pub(crate) self_check: Option<Arc<SelfCheck>>,
    pub(crate) incremental: Option<Arc<IncrementalRun>>,
}

/// The inputs of abstract interpretation of a module, which needs no program.
#[derive(Clone)]
pub(crate) struct ModuleTask {
    pub(crate) checked: Arc<CheckedModule>,
    pub(crate) config: Config,
    pub(crate) workers: Option<Workers>,
    pub(crate) self_check: Option<Arc<SelfCheck>>,
    pub(crate) wanted: Wanted,
    pub(crate) incremental: Option<Arc<IncrementalRun>>,
}

impl ModuleTask {
    /// The engine that runs the passes of an analyser.
    pub(crate) fn interpreter<D: Interpretable>(
        &self,
        analyser: Analyser<D>,
    ) -> AbstractInterpreter {
        let self_check = self.self_check.as_ref().filter(|check| check.is_for(&self.checked));
        let analyser = analyser.checked_by(self_check);
        let wanted = Wanted {
            // Invariants are tested even if nobody asks for them.
            invariants: self.wanted.invariants || self.self_check.is_some(),
            skipped: self.config.absint_without_passes.clone(),
            ..self.wanted.clone()
        };
        AbstractInterpreter::new(analyser, self.config.absint_precision as usize, wanted)
    }
}

impl Task {
    /// A task without an observer.
    pub fn new(program: Arc<Program>, targets: BTreeSet<NodeId>, config: Config) -> Self {
        let (notes, spare_core, self_check, incremental) = Default::default();
        let observer = Arc::new(());
        Self {
            program,
            targets,
            config,
            lowered: None,
            observer,
            notes,
            spare_core,
            self_check,
            incremental,
        }
    }

    /// The engine that runs the passes of an analyser of the program.
    pub(crate) fn interpreter<D: Interpretable>(&self, analyser: Analyser<D>) -> Box<dyn Engine> {
        self.prover(self.on_module().interpreter(analyser))
    }

    /// Wraps `interpreter` in an engine that tries to prove the targets of this task unreachable.
    pub(crate) fn prover(&self, interpreter: AbstractInterpreter) -> Box<dyn Engine> {
        Box::new(interpreter.proving(&self.program, self.targets.clone()))
    }

    /// The task without its program and its targets.
    pub(crate) fn on_module(&self) -> ModuleTask {
        ModuleTask {
            checked: Arc::clone(&self.program.checked),
            config: self.config.clone(),
            workers: self.spare_core.as_ref().map(|core| core.workers.clone()),
            self_check: self.self_check.clone(),
            wanted: Wanted::default(),
            incremental: self.incremental.clone(),
        }
    }

    /// A task with this program and these targets for the nested analysis `preset`, which the
    /// configuration option `option` has selected.
    pub(crate) fn nested(&self, option: &str, preset: &str) -> Result<Self, Error> {
        let config = Config::single_analysis(preset).map_err(|error| error.within(option))?;
        Ok(Self { config, spare_core: None, ..self.clone() })
    }

    pub(crate) fn note(&self, text: String) {
        self.notes.borrow_mut().push(text);
    }

    /// A new solver context. Falls back to bit-vectors if the configured encoding is inexact.
    pub(crate) fn manager(&self) -> Result<Rc<RefCell<Manager>>, Error> {
        let Self { program, config, .. } = self;
        let library = match config.bdd {
            BddChoice::Oxidd => Library::Oxidd,
            #[cfg(feature = "cudd")]
            BddChoice::Cudd => Library::Cudd,
            #[cfg(not(feature = "cudd"))]
            BddChoice::Cudd => return Err(Error::Incompatible("built without the feature 'cudd'")),
        };
        let mut manager = Manager::new(program, config.encoding, library).unwrap_or_else(|why| {
            self.note(format!("{why}, so the program is encoded with bit-vectors"));
            Manager::new(program, Encoding::Bitvector, library).expect("bit-vectors are exact")
        });
        if let Some(log) = self.observer.query_log() {
            manager.record(log);
        }
        manager.configure(Settings {
            computation: config.computation,
            representation: config.formula_type,
            cache: config.abstraction_cache,
            query_steps: Some(QUERY_STEPS),
        });
        Ok(Rc::new(RefCell::new(manager)))
    }
}
