// SPDX-License-Identifier: Apache-2.0
//! Candidate generators. They are untrusted: Houdini proves or drops whatever they propose.

pub(crate) mod intervals;
pub(crate) mod octagons;
pub(crate) mod sampled;

pub use octagons::encode_bounds;

use cfa::liveness::Current;
use cfa_smt::Encoding;
use cpa_core::{Cx, Stop};

use crate::data_flow::DataFlow;
use crate::inductiveness::Candidates;
use crate::memory::layout::Layout;
use crate::sampling::loops::{Sample, sample_loops};
use crate::system::TransitionSystem;
use crate::templates::{Fallback, Templates};

/// Generators in the order in which they run.
pub type Generators = Vec<Box<dyn CandidateGenerator>>;

/// A source of candidate invariants for the cut points of a program.
pub trait CandidateGenerator {
    /// Returns one list of candidates per point, or no lists if the generator does not apply.
    ///
    /// # Errors
    /// If the budget runs out; the generator is then called again later.
    fn generate(&mut self, cx: &Cx, context: &mut LoopContext) -> Result<Candidates, Stop>;

    /// The generators to run after this one, given those of its candidates that could not be
    /// proved. None by default.
    fn follow_up(&self, _context: &mut LoopContext, _failed: Candidates) -> Generators {
        Vec::new()
    }

    /// Whether the candidates may mention memory, which algebraic reasoning cannot exploit.
    fn uses_memory(&self) -> bool {
        false
    }
}

/// The transition system and the data that the generators of loop invariants share.
pub struct LoopContext {
    /// The system, unrolled for at least one segment.
    pub system: TransitionSystem,
    /// The analysis that runs beside the induction.
    pub data_flow: DataFlow,
    layout: Layout,
    /// Liveness at the cut points; computed with the first samples of a program that has memory.
    current: Current,
    samples: Option<Vec<Vec<Sample>>>,
    preconditions: Candidates,
    fallbacks: Vec<Vec<Fallback>>,
}

impl LoopContext {
    pub(crate) fn new(system: TransitionSystem, data_flow: DataFlow) -> Self {
        Self {
            layout: Layout::of(&system.program),
            system,
            data_flow,
            current: Current::default(),
            samples: None,
            preconditions: Vec::new(),
            fallbacks: Vec::new(),
        }
    }

    pub(crate) fn has_bitvectors(&self) -> bool {
        self.system.manager.borrow().encoder.encoding() == Encoding::Bitvector
    }

    /// Whether the program accesses memory.
    pub fn has_memory(&self) -> bool {
        self.layout != Layout::default()
    }

    fn sample(&mut self, cx: &Cx) -> Result<Vec<Vec<Sample>>, Stop> {
        let TransitionSystem { program, cutpoints, .. } = &self.system;
        if self.has_memory() && self.current == Current::default() {
            self.current = Current::at(program, cutpoints.iter().flat_map(|x| x.frames(program)));
        }
        sample_loops(cx, &self.system, &self.current, &self.layout)
    }

    /// Calls `visit` with the index and the templates of each cut point.
    fn map_points<T, R: FromIterator<T>>(
        &self,
        layout: &Layout,
        samples: &[Vec<Sample>],
        mut visit: impl FnMut(usize, Templates) -> T,
    ) -> R {
        let (program, current) = (&*self.system.program, &self.current);
        let manager = &mut *self.system.manager.borrow_mut();
        let at_point = |(at, point): (usize, _)| {
            let (samples, fallbacks) = (&samples[at], Vec::new());
            visit(at, Templates { manager, program, layout, samples, point, current, fallbacks })
        };
        self.system.cutpoints.iter().enumerate().map(at_point).collect()
    }
}
