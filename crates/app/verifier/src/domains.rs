// SPDX-License-Identifier: Apache-2.0
//! The registry of abstract domains; see `docs/dev/extending.md`.
//!
//! A domain installs its CPA, and optionally a reducer, refiners and an invariant exporter, into an
//! [`Assembly`]. The CPA algorithm, CEGAR and BAM all run on what was assembled. A domain may also
//! run on the iterator of `algo-absint`.

pub(crate) mod memory;
pub(crate) mod octagon;
pub(crate) mod predicate;
mod shape;
mod shared_values;
mod sign;
mod value;

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;

use algo_absint::Analyser;
use cfa::{ExprId, Exprs, VarId};
use cfa_analysis::Blocks;
use cpa_core::domain::{Cfg, DomainCpa, Passes, Simple};
use cpa_core::{
    Arg, Bfs, Blockwise, CallstackCpa, Composite, Dfs, Engine, ForcedCovering, Handle, LocationCpa,
    Reducers, Refiner, Remerge, ReversePostOrder, State, Statistics, Waitlist,
};
use cpa_interval::IntervalDomain;
use cpa_octagon::OctagonCpa;
use cpa_predicate::{Manager, PredicateCpa};

pub(crate) use self::shared_values::SharedValues;
use crate::config::{Traversal, value};
use crate::{Config, Error, Task};

/// The domains that the options `CompositeCPA.cpas` and `absint.domain` can name.
pub(crate) const DOMAINS: &[Domain] = &[
    Domain::of_cpa("predicate", predicate::install),
    Domain::of_cpa("value", value::install),
    Domain::of::<IntervalDomain>(),
    Domain { name: "octagon", install: octagon::install, interpret: Some(octagon::interpret) },
    Domain::of_cpa("shape", shape::install),
    Domain::of::<sign::SignDomain>(),
    Domain { name: "memory", install: |_, _| Err(RUNS_ALONE), interpret: Some(memory::interpret) },
];

/// A registry entry for an abstract domain: its name in options and the functions that build
/// analyses with it. Other crates can put their own directly into [`Config::domains`].
#[derive(Clone, Copy)]
pub struct Domain {
    /// The unique name of the domain.
    pub name: &'static str,
    /// Adds the domain to an analysis; fails if it does not support the configuration.
    pub install: Install,
    /// Builds the abstract interpreter over the domain, if it can run there.
    pub interpret: Option<Interpret>,
}

/// The type of [`Domain::install`].
pub type Install = fn(&Task, &mut Assembly) -> Result<(), Error>;
/// The type of [`Domain::interpret`]. `None` if the domain does not take the program.
pub type Interpret = fn(&Task) -> Option<Box<dyn Engine>>;

impl Domain {
    /// A domain for all algorithms: abstract interpretation, CPA, CEGAR and BAM.
    pub const fn of<D: Simple + Passes + 'static>() -> Self {
        Self { name: D::NAME, install: install::<D>, interpret: Some(interpret::<D>) }
    }

    /// Registers a domain that implements [`cpa_core::Cpa`] directly, as a domain with a precision
    /// must. Such a domain cannot run in the abstract interpreter.
    pub const fn of_cpa(name: &'static str, install: Install) -> Self {
        Self { name, install, interpret: None }
    }
}

fn install<D: Simple + Passes + 'static>(
    task: &Task,
    assembly: &mut Assembly,
) -> Result<(), Error> {
    let domain = D::new(&task.program, &Cfg::Program(task.program.clone()));
    let mut cpa = domain.and_then(DomainCpa::new).ok_or(ONLY_ABSINT)?;
    if !D::IS_FINITE {
        (cpa, assembly.remerge) = (cpa.widening(), Remerge::Keep);
    }
    let reducer = assembly.bam.as_ref().map(|(blocks, _)| cpa.reducer(blocks.clone()));
    let handle = assembly.composite.add(cpa);
    if let Some(((_, reducers), reducer)) = assembly.bam.as_mut().zip(reducer) {
        reducers.add(handle, reducer);
    }
    Ok(())
}

fn interpret<D: Simple + Passes + 'static>(task: &Task) -> Option<Box<dyn Engine>> {
    Some(task.interpreter(Analyser::<D>::new(&task.program)?))
}

const ONLY_ABSINT: Error =
    Error::Incompatible("a domain for modules requires the technique ABSINT");
const RUNS_ALONE: Error =
    Error::Incompatible("the memory domain runs alone, under the technique CPA, BAM or ABSINT");

/// Omits the addresses of the functions, which differ between runs and must enter no key of a cache.
impl std::fmt::Debug for Domain {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        out.write_str(self.name)
    }
}

impl PartialEq for Domain {
    fn eq(&self, other: &Self) -> bool {
        self.name == other.name
    }
}

value!(
    Domain,
    DOMAINS.iter().map(|domain| domain.name).collect::<Vec<_>>().join(", "),
    |name| DOMAINS.iter().copied().find(|domain| domain.name.eq_ignore_ascii_case(name)),
    |domain: &Self| domain.name.into()
);

/// What an abstract state implies about the program variables.
#[derive(Default, Debug)]
pub struct Facts {
    /// Variables with a known value.
    pub values: BTreeMap<VarId, i128>,
    /// Further conditions that hold.
    pub conjuncts: Vec<ExprId>,
}

/// A function that translates one domain's component of a composite state to variable values and
/// conditions, for exporting invariants.
pub type Exporter = Box<dyn Fn(&State, &mut Exprs, &mut Facts)>;

/// Computes the statistics of one domain.
pub type Reporter = Box<dyn Fn(&Arg) -> Statistics>;

/// A composite CPA under construction, to which each configured domain adds its component,
/// refiners, invariant exporters and statistics.
pub struct Assembly {
    /// The product of the domains so far, starting with locations and call stacks.
    pub composite: Composite,
    /// Under BAM, the blocks and the reducers; each component must add one.
    pub bam: Option<(Rc<Blocks>, Reducers)>,
    /// The refiners, in the order in which they are tried. An exact SMT check of the path follows
    /// them, so a domain without refinement adds none.
    pub refiners: Vec<Box<dyn Refiner>>,
    /// A domain that merges by join or widening must set [`Remerge::Keep`].
    pub remerge: Remerge,
    /// The functions that translate abstract states to expressions, from which the invariants of a
    /// proof are built.
    pub exporters: Vec<Exporter>,
    /// The functions that compute each domain's statistics from the ARG.
    pub reporters: Vec<Reporter>,
    pub(crate) forced_covering: Option<Box<dyn ForcedCovering>>,
    pub(crate) octagon: Option<Handle<OctagonCpa>>,
    pub(crate) predicate: Option<(Handle<PredicateCpa>, Rc<RefCell<Manager>>)>,
    pub(crate) values: Option<Rc<SharedValues>>,
}

impl Assembly {
    /// An analysis of the control flow only.
    pub(crate) fn new(task: &Task, blocks: Option<Rc<Blocks>>) -> Self {
        let Task { program, targets, config, .. } = task;
        let mut locations = LocationCpa::new(program.clone(), targets.clone()).towards_targets();
        if config.summarize {
            locations = locations.summarized(cfa::SummarizedCfa::new(program, targets).nodes());
        }
        let mut composite = Composite::new(program.clone());
        let location = composite.add(locations);
        let callstack = composite.add(CallstackCpa::new(program.clone()));
        Self {
            composite,
            bam: blocks.map(|blocks| (blocks, Reducers::new(location, callstack, program))),
            refiners: Vec::new(),
            remerge: Remerge::Prune,
            exporters: Vec::new(),
            reporters: Vec::new(),
            forced_covering: None,
            octagon: None,
            predicate: None,
            values: None,
        }
    }
}

pub(crate) fn waitlist(config: &Config) -> Box<dyn Waitlist> {
    let order: Box<dyn Waitlist> = match (config.use_rpo, config.traversal) {
        (true, _) => Box::new(ReversePostOrder::callstack_first()),
        (false, Traversal::Dfs) => Box::new(Dfs::default()),
        (false, Traversal::Bfs) => Box::new(Bfs::default()),
    };
    if config.summarize { Box::new(Blockwise::before(order)) } else { order }
}
