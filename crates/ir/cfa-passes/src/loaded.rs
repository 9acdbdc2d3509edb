// SPDX-License-Identifier: Apache-2.0
//! The result of the passes: a module, and its program on demand.

use std::sync::{Arc, Mutex, OnceLock};

use cfa::{CheckedModule, Program};
use cfa_flatten::Flattening;

use crate::Lowered;

/// A [`CheckedModule`] whose [`Program`] is built when it is first asked for. Clones share both.
#[derive(Clone)]
pub struct Loaded {
    checked: Arc<CheckedModule>,
    lowered: Option<Arc<Lowered>>,
    deferred: Arc<Deferred>,
}

struct Deferred {
    /// The input from which the program is built; `None` once it has been consumed.
    flattening: Mutex<Option<Flattening>>,
    program: OnceLock<Arc<Program>>,
}

impl Loaded {
    pub(crate) fn new(
        checked: CheckedModule,
        flattening: Flattening,
        lowered: Option<Lowered>,
    ) -> Self {
        let deferred =
            Deferred { flattening: Mutex::new(Some(flattening)), program: OnceLock::new() };
        Self { checked: checked.into(), lowered: lowered.map(Arc::new), deferred: deferred.into() }
    }

    /// Adds texts to the list of assumptions that the report shows. The code of the module is
    /// unchanged.
    ///
    /// # Panics
    ///
    /// If it has been cloned, or its program has been built.
    #[must_use]
    pub fn assuming(mut self, assumptions: impl IntoIterator<Item = String>) -> Self {
        let checked =
            Arc::get_mut(&mut self.checked).expect("the caller has just loaded the module");
        checked.assumptions.extend(assumptions);
        self
    }

    /// Replaces the options of a module that has just been loaded.
    pub(crate) fn with_options(mut self, options: &cfa::Options) -> Self {
        Arc::get_mut(&mut self.checked)
            .expect("it has not been cloned")
            .options
            .clone_from(options);
        self
    }

    /// The module after all passes, with its guards and flow graph.
    pub fn checked(&self) -> &Arc<CheckedModule> {
        &self.checked
    }

    /// The input of the passes, if loop abstraction may [run them again](crate::iteration::abstract_loops).
    pub fn lowered(&self) -> Option<&Arc<Lowered>> {
        self.lowered.as_ref()
    }

    /// The program. The first call builds it, which takes about as long as the passes have taken.
    pub fn program(&self) -> &Arc<Program> {
        self.deferred.program.get_or_init(|| {
            let flattening = self.deferred.flattening.lock().ok().and_then(|mut slot| slot.take());
            flattening.expect("no earlier call has panicked").into_program(&self.checked).into()
        })
    }

    /// The program, if it has been built.
    pub fn built_program(&self) -> Option<&Arc<Program>> {
        self.deferred.program.get()
    }

    /// Returns the flattened program by value, and builds it first if necessary.
    pub fn into_program(self) -> Program {
        let program = Arc::clone(self.program());
        drop(self);
        Arc::unwrap_or_clone(program)
    }
}

impl From<&Arc<Program>> for Loaded {
    /// Wraps a program that is already built. The input of the passes is not available, so its
    /// loops cannot get guessed contracts.
    fn from(program: &Arc<Program>) -> Self {
        let deferred =
            Deferred { flattening: Mutex::new(None), program: Arc::clone(program).into() };
        Self { checked: Arc::clone(&program.checked), lowered: None, deferred: deferred.into() }
    }
}
