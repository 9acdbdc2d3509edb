// SPDX-License-Identifier: Apache-2.0
//! The inputs of one engine.

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::rc::Rc;
use std::sync::Arc;

use algo_absint::{AbstractInterpreter, Analyser, SelfCheck, Wanted};
use cfa::{NodeId, Program};
use cfa_smt::Encoding;
use cpa_core::Engine;
use cpa_core::domain::Interpretable;
use cpa_predicate::region::Library;
use cpa_predicate::{Manager, Settings};
use invgen::SpareCore;

use crate::config::BddChoice;
use crate::{Config, Error, IncrementalRun, Observer};

/// A reachability problem with the configuration of a single analysis.
#[derive(Clone)]
pub struct Task {
    /// The program.
    pub program: Arc<Program>,
    /// The locations that must be unreachable.
    pub targets: BTreeSet<NodeId>,
    /// The analysis. Limits and schedule are ignored.
    pub config: Config,
    pub(crate) observer: Arc<dyn Observer>,
    /// Remarks for the user, shared with nested tasks.
    pub(crate) notes: Rc<RefCell<Vec<String>>>,
    /// Cores for the invariant generator of k-induction, or for the modular pass of abstract interpretation.
    pub(crate) spare_core: Option<SpareCore>,
    pub(crate) self_check: Option<Arc<SelfCheck>>,
    pub(crate) wanted: Wanted,
    pub(crate) incremental: Option<Arc<IncrementalRun>>,
}

impl Task {
    /// A task without an observer.
    pub fn new(program: Arc<Program>, targets: BTreeSet<NodeId>, config: Config) -> Self {
        let (notes, spare_core, self_check, wanted, incremental) = Default::default();
        let observer = Arc::new(());
        Self {
            program,
            targets,
            config,
            observer,
            notes,
            spare_core,
            self_check,
            wanted,
            incremental,
        }
    }

    /// The engine that runs the passes of an analyser of the program.
    pub fn interpreter<D: Interpretable>(&self, analyser: Analyser<D>) -> Box<dyn Engine> {
        Box::new(self.abstract_interpreter(analyser))
    }

    /// The same engine, with its own type.
    pub(crate) fn abstract_interpreter<D: Interpretable>(
        &self,
        analyser: Analyser<D>,
    ) -> AbstractInterpreter {
        let analyser = analyser.checked_by(self.self_check.as_ref());
        let (targets, first) = (self.targets.clone(), self.config.absint_precision as usize);
        AbstractInterpreter::new(analyser, targets, first, self.wanted.clone())
    }

    /// The same problem for the nested analysis that `option` names.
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
            query_steps: config.query_steps,
        });
        Ok(Rc::new(RefCell::new(manager)))
    }
}
