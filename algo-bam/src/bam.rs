// SPDX-License-Identifier: Apache-2.0
//! The refinement loop of BAM: explore, flatten the error path, refine, cut.

use std::rc::Rc;
use std::sync::Arc;

use cfa::Program;
use cfa_analysis::Blocks;
use cpa_core::{
    Arg, Composite, Cx, Engine, Outcome, Progress, Reducers, Refinement, Refiner, Remerge,
    StallDetector, Statistics, Stop, Verdict, Waitlist,
};
use program_interp::replay;

use crate::block_graph::GraphId;
use crate::cache::Cache;
use crate::copy_on_write::RefinementMode;
use crate::explore::Found;
use crate::flatten::Flattened;

/// The parts of the analysis that BAM wraps.
pub struct Parts {
    /// The components that run in the blocks.
    pub composite: Composite,
    /// The reducers of the components of the composite CPA.
    pub reducers: Reducers,
    /// The blocks into which the program is divided.
    pub blocks: Rc<Blocks>,
    /// The refiner of the wrapped analysis. It sees each path to a target with all blocks inlined.
    pub refiner: Box<dyn Refiner>,
}

/// The configuration of BAM.
pub struct Settings {
    /// Creates the waitlist of a block graph.
    pub waitlist: Box<dyn Fn() -> Box<dyn Waitlist>>,
    /// The treatment of a merged node's descendants.
    pub remerge: Remerge,
    /// Copy-on-write or in-place refinement.
    pub strategy: RefinementMode,
}

/// Statistics on the exploration and the refinements of BAM.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Counters {
    /// The number of refinements, including those that only recomputed a block whose graph was
    /// changed in place.
    pub refinements: u64,
    /// Recomputations of a block whose graph was changed in place.
    pub holes: u64,
    /// The number of ARG nodes that were taken from a waitlist to compute their successors.
    pub expanded: u64,
    /// The greatest number of block graphs that were on the exploration stack at once.
    pub max_depth: usize,
}

/// Block-abstraction memoization around a composite analysis.
pub struct Bam {
    pub(crate) program: Arc<Program>,
    pub(crate) cpa: Composite,
    pub(crate) reducers: Reducers,
    pub(crate) blocks: Rc<Blocks>,
    pub(crate) settings: Settings,
    pub(crate) store: Cache,
    pub(crate) main: Option<GraphId>,
    pub(crate) counters: Counters,
    refiner: Box<dyn Refiner>,
    pending: Option<Found>,
    stalls: StallDetector,
    reporters: Vec<Box<Reporter>>,
}

/// Computes the statistics of a component, given the graph of the whole program.
type Reporter = dyn Fn(&Arg) -> Statistics;

impl Bam {
    /// Creates the analysis.
    ///
    /// # Errors
    /// If a component has no reducer.
    pub fn new(parts: Parts, settings: Settings) -> Result<Self, Stop> {
        let Parts { composite, reducers, blocks, refiner } = parts;
        if !reducers.cover(&composite) {
            return Err(Stop::GaveUp(format!("one of {:?} has no BAM reducer", composite.names())));
        }
        Ok(Self {
            program: Arc::clone(composite.program()),
            cpa: composite,
            reducers,
            blocks,
            settings,
            store: Cache::default(),
            main: None,
            counters: Counters::default(),
            refiner,
            pending: None,
            stalls: StallDetector::default(),
            reporters: Vec::new(),
        })
    }

    /// Adds the statistics of components to those of the analysis.
    #[must_use]
    pub fn with_reporters(self, reporters: Vec<Box<Reporter>>) -> Self {
        Self { reporters, ..self }
    }

    /// The blocks into which the program is divided.
    pub fn blocks(&self) -> &Blocks {
        &self.blocks
    }

    /// The cache that holds the ARGs of all analysed blocks.
    pub fn store(&self) -> &Cache {
        &self.store
    }

    /// The graph of the whole program; none before the first run.
    pub fn main(&self) -> Option<GraphId> {
        self.main
    }

    /// The event counters of all runs so far.
    pub fn counters(&self) -> &Counters {
        &self.counters
    }

    /// The number of nodes of all graphs.
    pub fn nodes(&self) -> usize {
        self.store.ids().map(|id| self.store.get(id).arg().len()).sum()
    }

    fn verdict(&mut self, cx: &mut Cx) -> Result<Verdict, Stop> {
        loop {
            if let Some(found) = self.pending {
                if let Some(verdict) = self.refine(cx, found)? {
                    return Ok(verdict);
                }
                self.pending = None;
            }
            match self.explore(cx)? {
                None => {
                    self.verify().map_err(|broken| {
                        Stop::Internal(format!("the proof is not complete: {broken}"))
                    })?;
                    return Ok(Verdict::True);
                }
                Some(found) => self.pending = Some(found),
            }
        }
    }

    /// Inlines the blocks on the path to the target `found`, lets the refiner check the path, and
    /// refines the block graphs if the path is spurious. Returns the verdict that ends the run, or
    /// `None` if exploration continues.
    fn refine(&mut self, cx: &mut Cx, found: Found) -> Result<Option<Verdict>, Stop> {
        self.counters.refinements += 1;
        let mut flat = match self.flatten(cx, found)? {
            Flattened::Path(flat) => flat,
            Flattened::Hole(mut frames, frame, node) => {
                self.counters.holes += 1;
                self.fill(&mut frames, frame, node)?;
                self.collect();
                return Ok(None);
            }
        };
        let steps = flat.arg.path_to(flat.target).steps;
        let node = flat.arg.location(flat.target);
        let cuts = match self.refiner.refine(cx, &flat.arg, flat.target)? {
            Refinement::Feasible(cex) => {
                let target = flat.arg.target(flat.target);
                let target = target.ok_or(Stop::Internal("the path ends at no target".into()))?;
                return Ok(Some(target.verdict(&self.program, cex, replay)));
            }
            Refinement::Inconclusive => {
                return Err(Stop::GaveUp(format!(
                    "no refiner can tell whether {} is reached",
                    self.program.place(node)
                )));
            }
            Refinement::Strengthened { .. } => {
                return Err(Stop::GaveUp(
                    "blocks cannot be refined by strengthening states in place".to_owned(),
                ));
            }
            Refinement::Spurious { cuts } => cuts,
        };
        let mut changed = false;
        for cut in &cuts {
            changed |= self.apply(&mut flat, cut)?;
        }
        self.collect();
        let name = self.refiner.name();
        cx.report(&Progress::Refined {
            number: self.counters.refinements,
            target: flat.target,
            what: format!("{name}: spurious"),
        });
        Ok(self.stalls.refuted(&self.program, steps, changed))
    }

    fn collect(&mut self) {
        if let Some(main) = self.main {
            self.store.collect(main);
        }
    }
}

impl Engine for Bam {
    fn run(&mut self, cx: &mut Cx) -> Outcome {
        let verdict = self.verdict(cx);
        self.cpa.conclude(verdict)
    }

    fn statistics(&self) -> Statistics {
        let (run, cache) = (&self.counters, &self.store.counters);
        let own = Statistics::default()
            .with("Number of blocks", self.blocks.ids().count())
            .with("Number of block graphs", self.store.len())
            .with("Number of block graphs made", self.store.created())
            .with("Number of abstract states in block graphs", self.nodes())
            .with("Number of iterations", run.expanded)
            .with("Depth of nested block analyses", run.max_depth)
            .with("Cache hits", cache.hits)
            .with("Cache hits of unfinished blocks", cache.partial)
            .with("Cache misses", cache.misses)
            .with("Number of CEGAR refinements", run.refinements)
            .with("Refinements for missing block abstractions", run.holes)
            .with("Copies of block graphs", cache.copies);
        let Some(main) = self.main else { return own };
        let components = self.reporters.iter().map(|report| report(self.store.get(main).arg()));
        components.fold(own, Statistics::and)
    }
}
