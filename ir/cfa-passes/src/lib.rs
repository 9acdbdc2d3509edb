// SPDX-License-Identifier: Apache-2.0
//! The passes that turn a [`Module`] of the object-level IR into the automata that engines analyse,
//! in which pointers are integers, memory is divided into regions, and checks are branches.
//!
//! ```
//! // The front end builds a module and calls `Lowered::into_program`.
//! let text = "int table[4]; int main(void) { return table[2]; }".into();
//! let program = cfa_c::load(&[cfa::Source { name: "a.c".into(), text }], &Default::default())?;
//! let before = &program.derivation.module;
//! assert!(before.exprs.ids().any(|id| before.exprs.as_address(id).is_some()));
//! assert!(program.exprs.ids().all(|id| program.exprs.as_address(id).is_none()));
//! # Ok::<(), cfa_c::LoadError>(())
//! ```
//!
//! | Pass, in order | Effect |
//! |---|---|
//! | `undefined_variables` | lets undefined functions write the variables that no file defines; the front end runs it |
//! | `iteration`, `frames` | replace each loop with a contract by one arbitrary iteration; compare writes with frame conditions |
//! | [`crate::floats::fast_math`] | leaves the results of floating-point operations open, if the compiler may change them |
//! | `arguments` | creates the strings of `argv` |
//! | `assertions` | keeps the code after an assertion of a false constant |
//! | `callbacks` | lets undefined functions call those that they find in memory; keeps the others that only code outside the program may call; lets a client call those of a library |
//! | `long_jumps` | turns `setjmp` and `longjmp` into returns and branches |
//! | `overflows` | lets executions go on after an overflow that is certain |
//! | `tail_recursion` | turns tail calls into loops |
//! | `sections` | creates the sections that the symbols of the linker point into |
//! | `firmware` | turns reads of device memory into inputs; lets interrupt and signal handlers run |
//! | `lifetimes` | marks the ends of blocks; allocates escaping locals dynamically |
//! | [`cfa_termination`] | adds the checks of loops and recursions, and the probes of their ranking functions |
//! | `threads` | marks atomic sections, and the accesses that may race |
//! | `copies` | expands copies and fills into loads and stores |
//! | `byte_order` | reverses the bytes of accesses on a big-endian target, where that can be observed |
//! | `stubs` | generates the writes of undefined functions. Counterexamples are replayed on the graph at this point |
//! | `placement` | over-approximates what depends on the addresses of objects |
//! | `regions` | assigns regions and removes dead stores |
//! | [`crate::orders`] | encodes unspecified evaluation orders |
//! | `literals` | lets pointers into literals that may overlap compare equal |
//! | `linker_symbols` | makes the uses of undefined objects unsupported that only a linker gives a meaning |
//! | [`crate::floats::nans`] | makes the observed bits of NaNs nondeterministic |
//! | [`cfa_flatten::shadow`], `guards` | add shadow state, and expand checks into branches. The program keeps the module before them |
//! | `addresses` | places objects, and turns pointers into integers |

mod arguments;
mod assertions;
mod byte_order;
mod callbacks;
mod copies;
mod firmware;
pub mod floats;
mod frames;
mod havoc;
pub mod iteration;
mod lifetimes;
mod linker_symbols;
mod literals;
mod long_jumps;
mod lowered;
mod orders;
mod overflows;
mod placement;
mod regions;
mod sections;
mod stubs;
mod survey;
mod tail_recursion;
mod threads;
mod undefined_variables;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use cfa::builder::RawGraph;
use cfa::objects::{Check, Query};
use cfa::{
    ExprId, Fault, FuncId, Guard, Module, NodeId, ObjectId, ObjectOp, Op, Options, PointerExpr,
    Region, Span, VarId,
};
use cfa_analysis::memory::{self, Environment};
use cfa_flatten::{addresses, guards};
use rustc_hash::{FxHashMap, FxHashSet};

pub use crate::orders::{Operand, Sequencing, UNSPECIFIED_ORDER, Unsequenced, is_shared};
pub use assertions::Failure;
pub use callbacks::{AssumedCall, Callbacks, Effects, OpaqueCall};
pub use cfa::objects::Sites;
pub use cfa_analysis::memory::{Assumption, Escape};
pub use cfa_flatten::shadow::{Local, Scopes};
pub use cfa_termination::{Measure, Term};
pub use firmware::{Interrupts, handlers_named};
pub use frames::{BitField, Frame, FrameKind, FrameState, FrameTest, Frames, Permit};
pub use linker_symbols::describe_undefined;
pub use literals::{Literal, OVERLAP_OF_LITERALS};
pub use long_jumps::{JumpCall, LongJumps};
pub use lowered::Lowered;
pub use regions::ArgumentVector;
pub use sections::Linker;
pub use stubs::{Stub, StubArgument};
pub use threads::BitFieldAccess;
pub use undefined_variables::{UndefinedVariables, write_undefined_variables};

/// What the passes must know about the source of a module.
#[derive(Clone, Default)]
pub struct Annotations {
    /// The blocks of the locals.
    pub scopes: Scopes,
    /// The evaluations whose order is unspecified.
    pub sequencing: Sequencing,
    /// The handlers, and what masks them.
    pub interrupts: Interrupts,
    /// The integers that are converted to pointers.
    pub converted: FxHashSet<ExprId>,
    /// The addresses of the volatile lvalues and the operands of assembly, if there is device memory.
    pub volatile: FxHashSet<ExprId>,
    /// The symbols and sections of the linker.
    pub linker: Linker,
    /// What lies in the program memory of an AVR.
    pub program_memory: cfa_firmware::devices::program_memory::ProgramMemory,
    /// For each access that a pass tests for device memory, the node before that test.
    device_tests: FxHashMap<usize, NodeId>,
    /// The edges that a pass has added for one step of the hardware. Each path through them ends with the last one.
    device_steps: Vec<std::ops::RangeInclusive<usize>>,
    /// The calls through pointers that no device or input supplies. Only undefined behaviour lets them go to unknown code.
    calls_within_program: FxHashSet<Span>,
    /// The variables that tell which objects a device has been given.
    given_flags: BTreeSet<VarId>,
    /// The functions that stand for code which is not analysed.
    pub stubs: Vec<Stub>,
    /// What types say about the memory that such code is given.
    pub pointees: Arc<cfa::pointees::Pointees>,
    /// How functions may get to such code.
    pub callbacks: Callbacks,
    /// The frame conditions of contracts, if there are any.
    pub frames: Option<Frames>,
    /// Their variables, once the frames have become code.
    frame_state: Option<FrameState>,
    /// The loops with contracts.
    pub loop_contracts: iteration::LoopContracts,
    /// The clauses `decreases` of the loops that their contracts do not replace.
    pub measures: Vec<Measure>,
    /// The failures of assertions that end an execution.
    pub failures: Vec<Failure>,
    /// The lvalues.
    pub lvalues: cfa::lvalues::Lvalues,
    /// The accesses to bit-fields, if the program has threads.
    pub bit_fields: Vec<BitFieldAccess>,
    /// The library models whose accesses are covered by checks at their calls.
    pub prechecked: FxHashSet<FuncId>,
    /// The loads and stores that a pass has added, and whose addresses it knows to be valid. They get no checks.
    valid_accesses: Vec<usize>,
    /// The vector `argv`, if its elements below `argc` are known to be non-null.
    pub arguments: Option<ArgumentVector>,
    /// The edge that terminates `argv`, if its strings are to be objects.
    pub argument_strings: Option<usize>,
    /// The objects that may share their storage.
    pub literals: BTreeMap<ObjectId, Literal>,
    /// The objects that no file defines.
    pub undefined: BTreeSet<ObjectId>,
    /// What functions without a body may change by name.
    pub undefined_variables: UndefinedVariables,
    /// The calls of `setjmp` and `longjmp`.
    pub long_jumps: LongJumps,
    /// The scalar objects whose addresses the environment can certainly obtain.
    pub public: Vec<ObjectId>,
    /// Whether pointers from the environment can point only to objects whose address is in memory.
    pub isolated: bool,
    /// Whether all variables that a pointer from the environment may point to are objects.
    pub externals_in_memory: bool,
}

/// A module without objects and checks, and what the passes have found.
struct Flattened {
    /// The module. Only unreachable edges remain to be removed.
    module: Module,
    /// Its named locations.
    sites: Sites,
    /// See [`cfa::Derivation::replay_graph`].
    replay_graph: RawGraph,
    /// The module before shadow state is added, with its copies and fills as single operations.
    uninstrumented: Module,
    /// See [`cfa::Program::as_pointer`].
    pointers: Vec<Option<PointerExpr>>,
    /// The memory regions.
    regions: Vec<Region>,
    /// The guards, each with the index of the edge that it checks.
    guards: Vec<(Guard, usize)>,
    /// The ghost variable that counts the live heap objects, if leaks are checked.
    heap_counter: Option<VarId>,
    /// The stores that were removed, with the indices of their edges.
    dead_stores: Vec<(usize, Op)>,
    /// What is assumed about the placement of objects, and where first.
    placement: BTreeMap<Assumption, Span>,
    /// The first expression of which only one evaluation order is analysed.
    one_order: Option<Span>,
    /// The operands that are not analysed in both orders.
    unsequenced: Vec<cfa::UnsequencedEdges>,
    /// See [`cfa::Derivation::cycles`].
    cycles: cfa::termination::Cycles,
    /// Further assumptions.
    assumptions: Vec<String>,
}

/// The program dereferences a pointer from the environment, so its module must be built with
/// [`Annotations::externals_in_memory`].
#[derive(Debug)]
pub struct NeedsExternalsInMemory;

/// Runs all passes.
fn run(
    mut module: Module,
    mut annotations: Annotations,
    mut sites: Sites,
    options: &Options,
) -> Result<Flattened, NeedsExternalsInMemory> {
    frames::instrument(&mut module, &mut annotations, &mut sites);
    let strings = annotations.argument_strings.map(|at| arguments::create_strings(&mut module, at));
    let mut assumptions = Vec::from_iter(strings);
    if options.has_fast_math {
        assumptions.extend(crate::floats::fast_math::havoc_results(&mut module));
    }
    assertions::keep_continuations(&mut module, &annotations.failures, &sites);
    assumptions.extend(callbacks::add(&mut module, &mut annotations, options));
    let mut jumps = long_jumps::expand(&mut module, &annotations, options);
    assumptions.extend(jumps.iter().flat_map(|jumps| jumps.assumptions.clone()));
    overflows::continue_if_certain(&mut module);
    // Loop sites require each loop to be contained in its source statement.
    if !options.loop_sites {
        tail_recursion::eliminate(&mut module);
    }
    let sections = sections::allocate(&mut module, &annotations.linker);
    assumptions.extend(sections.assumptions.iter().cloned());
    let hardware =
        firmware::add_hardware(&mut module, &mut annotations, &mut sites, jumps.as_mut(), options);
    cfa::addresses::place(&mut module);
    let asks_liveness = |edge: &cfa::Edge| {
        matches!(edge.op.as_object(), Some(ObjectOp::Query { query: Query::Accessible { .. }, .. }))
    };
    let checks_termination = options.faults.contains(&Fault::NonTermination);
    let has_threads = module.has_threads();
    let tracks_lifetimes = options.faults.contains(&Fault::UseAfterScope)
        || has_threads
        || checks_termination
        || module.graph.edges.iter().any(asks_liveness);
    if tracks_lifetimes {
        let edges = 0..module.graph.edges.len();
        lifetimes::mark_ends(&mut module, &annotations.scopes, edges);
    }
    sections::confine(&mut module, &annotations, &sections, options)?;
    assumptions.extend(firmware::interleave(&mut module, &mut annotations, &hardware, options)?);
    let (mut landings, mut dynamic) = (Vec::new(), Vec::new());
    if let Some(preemption) = hardware.preemption {
        landings = preemption.unwind(&mut module);
        dynamic = preemption.reentered_objects(&module);
    }
    if tracks_lifetimes {
        lifetimes::mark_ends(&mut module, &annotations.scopes, landings);
        dynamic.extend(lifetimes::escaping_objects(&module, &annotations, options)?);
    }
    let mut cycles = Default::default();
    if checks_termination {
        let annotated = cfa_termination::Annotations {
            lvalues: &annotations.lvalues,
            stubs: annotations.stubs.iter().map(|stub| stub.func).collect(),
            measures: &annotations.measures,
        };
        let added = cfa_termination::instrument(&mut module, &annotated, options);
        annotations.valid_accesses.extend(added.loads);
        assumptions.extend(added.assumptions);
        cycles = added.cycles;
    }
    if !dynamic.is_empty() {
        dynamic.sort();
        dynamic.dedup();
        let images = lifetimes::allocate_dynamically(&mut module, &dynamic);
        stubs::substitute(&mut module, &mut annotations.stubs, &images);
        annotations.substitute(&images);
    }
    if has_threads {
        threads::mark_sections(&mut module, &sites);
        threads::mark_accesses(&mut module, &annotations);
        let has_pointers = annotations.stubs.iter().any(|stub| !stub.arguments.is_empty());
        assumptions.extend(has_pointers.then(|| threads::STUBS.into()));
    }
    let mut flattened = flatten(module, &annotations, sites, options, tracks_lifetimes)?;
    flattened.assumptions.extend(assumptions);
    Ok(Flattened { cycles, ..flattened })
}

/// The passes that use the points-to analysis.
fn flatten(
    mut module: Module,
    annotations: &Annotations,
    mut sites: Sites,
    options: &Options,
    tracks_lifetimes: bool,
) -> Result<Flattened, NeedsExternalsInMemory> {
    let is_block_op = |edge: &cfa::Edge| {
        matches!(edge.op.as_object(), Some(ObjectOp::Copy { .. } | ObjectOp::Fill { .. }))
    };
    let edges = module.graph.edges.iter().enumerate();
    let block_ops =
        edges.filter(|(_, edge)| is_block_op(edge)).map(|(at, edge)| (at, edge.clone()));
    let block_ops = Vec::from_iter(block_ops);
    let first_generated = module.graph.edges.len();
    let mut expansions = copies::expand_units(&mut module);
    expansions.extend(annotations.sequencing.expanded.clone());
    let (reachable, has_memory) = (module.reachable_edges(), has_memory(&module));
    let mut partition = memory::partition(&module, &annotations.environment(options))
        .ok_or(NeedsExternalsInMemory)?;
    if module.machine.big_endian {
        byte_order::reverse(&mut module, first_generated, &partition, &expansions);
    }
    let mut straying = Vec::new();
    if !options.faults.contains(&Fault::UnknownPointer) && !partition.placement.straying.is_empty()
    {
        let written = reachable.iter().filter(|&&at| at < first_generated);
        let operations = written.map(|&at| (at, &module.graph.edges[at].op));
        let operations = operations.chain(block_ops.iter().map(|(at, edge)| (*at, &edge.op)));
        let (dependences, stubs) = (&partition.placement, &annotations.stubs);
        straying = placement::straying_accesses(&module, dependences, stubs, operations);
    }
    stubs::define(&mut module, &annotations.stubs, annotations.frame_state, &partition);
    let mut valid = FxHashSet::from_iter(first_generated..module.graph.edges.len());
    valid.extend(&annotations.valid_accesses);
    let mut replay_graph = module.graph.clone();
    for (at, edge) in &block_ops {
        replay_graph.edges[*at] = edge.clone();
    }

    placement::refuse_if_outside(&mut module, &straying);
    placement::over_approximate(&mut module, &mut partition.placement, &reachable);
    let mut dead_stores = regions::assign(&mut module, &partition);
    let scratch =
        regions::guard_unknown_accesses(&mut module, &partition.unknown, &annotations.public);
    let sequencing = &annotations.sequencing;
    let assumed = crate::orders::resolve(
        &mut module,
        sequencing,
        &mut sites,
        &partition,
        &expansions,
        &scratch,
        options,
    );
    let first_generated = module.graph.edges.len();
    copies::expand_prefixes(&mut module, &partition.regions);
    valid.extend(first_generated..module.graph.edges.len());
    if let Some(vector) = annotations.arguments {
        regions::assume_arguments_exist(&mut module, vector);
    }
    literals::over_approximate(&mut module, &annotations.literals, &partition);
    linker_symbols::confine(&mut module, &annotations.undefined, &partition, &valid);
    crate::floats::nans::havoc_observed(&mut module, &partition.regions);
    let mut uninstrumented = module.clone();
    for (at, original) in block_ops {
        let edge = &mut uninstrumented.graph.edges[at];
        *edge = cfa::Edge { src: edge.src, ..original };
    }
    regions::bypass_guards(&mut uninstrumented, &scratch);
    let Annotations { scopes, lvalues, prechecked, .. } = annotations;
    let mut instrumentation = cfa_flatten::shadow::instrument(
        &mut module,
        cfa_flatten::shadow::Annotations { scopes, lvalues, prechecked },
        options,
        &mut partition,
        &valid,
        tracks_lifetimes,
    );
    // Only with addresses as numbers is it evident which guards always fail.
    let addresses::Flat { images, pointers } = addresses::flatten(&mut module);
    let mut guards = guards::expand(&mut module);
    addresses::normalise_branches(&mut module);
    for (guard, edge) in &mut guards {
        guard.operands.exprs_mut().into_iter().for_each(|expr| *expr = images[expr.index()]);
        *edge = *instrumentation.origins.get(edge).unwrap_or(edge);
        // An access to a device passes the checks of the access, and does not skip them.
        if let Some(&test) = annotations.device_tests.get(edge)
            && !module.is_model(module.graph.func(test))
        {
            guard.node = Some(test);
        }
    }
    dead_stores.iter_mut().for_each(|(_, op)| substitute(op, &images));
    if assumed.exits_come_first {
        instrumentation.assumptions.push(
            "an operand that ends the process is evaluated before those to its right; gcc \
             evaluates arguments in reverse"
                .into(),
        );
    }
    if !has_memory && partition.regions.len() == 1 {
        partition.regions.clear();
    }
    Ok(Flattened {
        module,
        sites,
        replay_graph,
        uninstrumented,
        pointers,
        regions: partition.regions,
        guards,
        heap_counter: instrumentation.heap_counter,
        dead_stores,
        placement: partition.placement.assumptions,
        one_order: assumed.one_order,
        unsequenced: assumed.unsequenced,
        cycles: Default::default(),
        assumptions: instrumentation.assumptions,
    })
}

fn has_memory(module: &Module) -> bool {
    module.graph.edges.iter().any(|edge| {
        edge.op.accessed().is_some() || matches!(edge.op, Op::Alloc { .. } | Op::Free { .. })
    })
}

/// Replaces all expressions of an operation by their images.
fn substitute(op: &mut Op, images: &[ExprId]) {
    op.operands_mut().into_iter().for_each(|expr| *expr = images[expr.index()]);
    if let Op::Object(op) = op
        && let ObjectOp::Check(Check::Guard { operands, .. }) = &mut **op
    {
        operands.exprs_mut().into_iter().for_each(|expr| *expr = images[expr.index()]);
    }
}

impl Annotations {
    fn environment(&self, options: &Options) -> Environment {
        let arguments = self.stubs.iter().flat_map(|stub| &stub.arguments);
        let leaks = [Fault::MemoryLeak, Fault::UnfreedMemory];
        Environment {
            escaping: arguments.map(|argument| argument.escape).collect(),
            pointees: Arc::clone(&self.pointees),
            functions: self.callbacks.functions.clone(),
            literals: self.literals.keys().copied().collect(),
            isolated: self.isolated,
            externals_in_memory: self.externals_in_memory,
            scanned: leaks.iter().any(|fault| options.faults.contains(fault)),
        }
    }

    /// Replaces the addresses by their images.
    fn substitute(&mut self, images: &[ExprId]) {
        let locals = std::mem::take(&mut self.scopes.locals).into_iter();
        self.scopes.locals = locals.map(|(at, local)| (images[at.index()], local)).collect();
        self.lvalues = self.lvalues.drain().map(|(at, all)| (images[at.index()], all)).collect();
        for BitFieldAccess { location, .. } in &mut self.bit_fields {
            location.address = images[location.address.index()];
        }
    }
}
