// SPDX-License-Identifier: Apache-2.0
//! The runs in which a test case replaces the arguments of calls: those of a scenario, or of one inner call.

mod inner_call;
mod scenario;

use std::cell::OnceCell;
use std::rc::Rc;
use std::sync::Arc;

use cfa::{FuncId, Linkage, ObjectId, Role, Scope};
use cfa_vm::{Address, Code, Contents, Event, Failure, Kind, Stop};
use rustc_hash::FxHashMap;
use test_case::{Part, Symbol};

use self::scenario::Player;
use crate::call::Call;
use crate::library::Libc;

/// The state of a run that replaces arguments.
#[derive(Clone, Default)]
pub(crate) struct Variation {
    names: Rc<OnceCell<Names>>,
    player: Player,
    /// The work of the machine before the first argument was replaced; `None` until then.
    pub(crate) start: Option<u64>,
}

/// The functions and variables of a program, by their names.
#[derive(Default)]
struct Names {
    functions: FxHashMap<Arc<str>, Vec<FuncId>>,
    function_objects: FxHashMap<FuncId, ObjectId>,
    variables: FxHashMap<Arc<str>, ObjectId>,
}

impl Names {
    fn of(code: &Code) -> Self {
        let (executable, mut names) = (code.executable(), Self::default());
        for (index, function) in executable.module.funcs.iter().enumerate() {
            names.functions.entry(function.name.clone()).or_default().push(FuncId::new(index));
        }
        names.function_objects.extend(executable.functions.iter().map(|(&it, &own)| (own, it)));
        for (index, object) in executable.module.objects.iter().enumerate() {
            if object.scope == Scope::Global && object.role == Role::Ordinary {
                names.variables.insert(object.name.clone(), ObjectId::new(index));
            }
        }
        names
    }
}

impl Libc {
    /// Whether a `failure` occurs in the code of a unit test, or in a call that this code makes.
    fn is_in_test(&self, failure: &Failure, with_callers: bool) -> bool {
        let callers = failure.callers.iter().filter(|_| with_callers);
        std::iter::once(&failure.span).chain(callers).any(|&span| self.options.is_test_code(span))
    }
}

impl Call<'_> {
    fn names(&self) -> &Names {
        self.libc.variation.names.get_or_init(|| Names::of(self.machine.code()))
    }

    /// The function of the program that a `symbol` names.
    fn function_of(&self, symbol: &Symbol) -> Option<FuncId> {
        self.best_function(symbol, |_| true)
    }

    /// The object with the address of that function. Several may have its name, such as `free` and a model of it.
    fn function_object(&self, symbol: &Symbol) -> Option<ObjectId> {
        let objects = &self.names().function_objects;
        Some(objects[&self.best_function(symbol, |it| objects.contains_key(it))?])
    }

    fn best_function(
        &self,
        symbol: &Symbol,
        is_eligible: impl Fn(&FuncId) -> bool,
    ) -> Option<FuncId> {
        let functions = &self.machine.code().executable().module.funcs;
        self.names().functions.get(&symbol.name)?.iter().copied().filter(is_eligible).max_by_key(
            |id| {
                let function = &functions[id.index()];
                let is_external = function.linkage == Linkage::External;
                (function.body.is_some(), function.span.file == symbol.unit, is_external)
            },
        )
    }

    /// Stores the passed value at a `position` in a new block of the heap, or else at the address `to`. Returns its address.
    fn store_passed(&mut self, position: usize, to: Option<Address>) -> Result<Address, Stop> {
        let case = Rc::clone(&self.libc.case);
        let (bytes, input) =
            (&case.passed[position], self.libc.note_contents(Part::Passed(position)));
        let size = case.inputs().nth(position).and_then(|it| it.form.size_for(bytes.len()));
        let size = size.unwrap_or(bytes.len()) as u64;
        let memory = &mut self.machine.memory;
        let to = to.map_or_else(|| memory.allocate(size, 16, Kind::Heap, Contents::Zeroed), Ok)?;
        memory.write(to, bytes)?;
        self.machine.notify(Event::Read { input, offset: 0, bytes, to });
        Ok(to)
    }

    /// The passed number at a `position`.
    fn passed_number(&mut self, position: usize) -> u64 {
        self.libc.note_contents(Part::Passed(position));
        test_case::number(&self.libc.case.passed[position]) as u64
    }

    /// Marks the point from which the run may differ from the real one. What has come before is not to be varied.
    pub(crate) fn begin_variation(&mut self) {
        self.libc.variation.start = Some(self.machine.work());
        let observations = &mut self.libc.observations;
        observations.fixed_inputs = observations.inputs.len();
        observations.fallible_calls.clear();
        observations.call_sites.clear();
        observations.possible_arrivals.clear();
        self.machine.truncate_failures(0);
        if self.libc.case.inner.is_some() {
            self.machine.clear_counts();
        }
    }
}
