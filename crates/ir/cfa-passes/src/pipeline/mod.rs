// SPDX-License-Identifier: Apache-2.0
//! Runs the list of passes.
//!
//! As in GCC's pass manager, each pass declares the [properties](Property) of the module that it
//! needs, gives and destroys. A test checks the order of the list against the declarations. With debug
//! assertions, the module is validated after each pass.

mod dump;
mod passes;
mod properties;
mod validation;

use cfa::termination::Cycles;
use cfa::{Edge, ExprId, Module, ObjectId, Op, Options, RawGraph, Sites, VarId};
use cfa_analysis::memory::{NeedsExternalsInMemory, Partition, Provenance};
use cfa_firmware::Hardware;
use rustc_hash::FxHashSet;

pub use self::dump::Dump;
use self::passes::PASSES;
use self::properties::{Properties, Property};
use crate::orders::{Assumed, Expansions};
use crate::sections::Sections;
use crate::survey::Surveys;
use crate::{Annotations, long_jumps};

/// A transformation or an analysis of a module.
#[derive(Clone, Copy)]
struct Pass {
    name: &'static str,
    run: fn(&mut State<'_>) -> PassResult,
    /// What must hold before the pass.
    needs: &'static [Property],
    /// What holds after the pass, even if it has nothing to do.
    gives: &'static [Property],
    /// What no longer holds after the pass. It preserves all other properties.
    destroys: &'static [Property],
}

impl Pass {
    const fn needs(self, needs: &'static [Property]) -> Self {
        Self { needs, ..self }
    }

    const fn gives(self, gives: &'static [Property]) -> Self {
        Self { gives, ..self }
    }

    const fn destroys(self, destroys: &'static [Property]) -> Self {
        Self { destroys, ..self }
    }
}

type PassResult = Result<(), NeedsExternalsInMemory>;

/// A module on its way through the passes.
pub(crate) struct State<'o> {
    pub(crate) module: Module,
    pub(crate) annotations: Annotations,
    pub(crate) sites: Sites,
    pub(crate) options: &'o Options,
    pub(crate) results: Results,
}

/// The analysis results that passes hand on to later passes. A field whose comment names a property
/// is empty until a pass establishes that property.
#[derive(Default)]
pub(crate) struct Results {
    /// The assumptions that the passes have made, as text for the report, in the order of the
    /// passes.
    pub(crate) assumptions: Vec<String>,
    /// The edges that passes have added with addresses that they know to be valid. They get no checks.
    pub(crate) valid_accesses: FxHashSet<usize>,
    /// The loads and stores in place of each copy or fill that has been expanded so far.
    pub(crate) expansions: Expansions,
    /// [`Property::KeptPointsTo`]: the points-to analysis ahead of the regions.
    surveys: Surveys,
    /// [`Property::Jumps`]: the code for `setjmp` and `longjmp`, if there is any.
    jumps: Option<long_jumps::Expansion>,
    /// [`Property::SectionObjects`]: the sections of the linker.
    sections: Sections,
    /// [`Property::HardwareState`]: the registers and the handlers.
    pub(crate) hardware: Hardware,
    /// [`Property::LifetimeEnds`]: whether any check depends on them. Otherwise none is marked.
    pub(crate) tracks_lifetimes: bool,
    /// [`Property::EscapingLocals`]: the locals that need an object for each lifetime, in ascending order.
    escaping_locals: Vec<ObjectId>,
    /// [`Property::TerminationChecks`]: the loops and recursions, with their ranking functions.
    pub(crate) cycles: Cycles,
    /// [`Property::LeakChecksInCycles`]: their edges.
    pub(crate) leak_checks_in_cycles: FxHashSet<usize>,
    /// [`Property::ExpandedCopies`]: the copies and fills as they were before.
    pub(crate) block_ops: Vec<(usize, Edge)>,
    /// [`Property::ExpandedCopies`]: the first edge that the expansion has added.
    first_expanded: usize,
    /// [`Property::PointsTo`]: the regions.
    pub(crate) partition: Partition,
    /// [`Property::PointsTo`]: the edges that the analysis has seen.
    analysed_edges: Vec<usize>,
    /// [`Property::PointsTo`]: whether the program accesses, allocates or frees memory.
    pub(crate) has_memory: bool,
    /// The points-to sets, as of the last pass that updated them.
    pub(crate) provenance: Provenance,
    /// [`Property::StrayingAccesses`]: their edges and addresses.
    straying: Vec<(usize, ExprId)>,
    /// [`Property::ReplayGraph`]: the graph on which counterexamples are replayed.
    pub(crate) replay_graph: RawGraph,
    /// [`Property::Regions`]: the stores that were removed, with their edges.
    pub(crate) dead_stores: Vec<(usize, Op)>,
    /// [`Property::UnknownPointerGuards`]: the variables of the guards.
    pub(crate) scratch: FxHashSet<VarId>,
    /// [`Property::EvaluationOrders`]: the orders that are not encoded.
    pub(crate) orders: Assumed,
}

impl<'o> State<'o> {
    pub(crate) fn new(
        module: Module,
        annotations: Annotations,
        sites: Sites,
        options: &'o Options,
    ) -> Self {
        Self { module, annotations, sites, options, results: Results::default() }
    }

    /// Runs all passes. `observe` is called at the start and after each pass, with its name.
    pub(crate) fn run(&mut self, observe: impl FnMut(&'static str, &Self)) -> PassResult {
        self.run_list(PASSES, observe)
    }

    fn run_list(
        &mut self,
        passes: &[Pass],
        mut observe: impl FnMut(&'static str, &Self),
    ) -> PassResult {
        let mut conclude = |name, state: &Self, properties: &Properties| {
            if test_assertions::enabled!()
                && let Err(problem) = validation::validate(state, properties)
            {
                panic!("the module is invalid after `{name}`: {problem}");
            }
            observe(name, state);
        };
        let mut properties = Properties::of_front_end();
        conclude("lowering", self, &properties);
        for pass in passes {
            properties.advance(pass).expect("a test checks the order of the passes");
            (pass.run)(self)?;
            if !properties.contains(Property::KeptPointsTo) {
                self.results.surveys = Surveys::default();
            }
            conclude(pass.name, self, &properties);
        }
        Ok(())
    }
}
