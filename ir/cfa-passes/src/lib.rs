// SPDX-License-Identifier: Apache-2.0
//! Makes all behaviour explicit that the front end leaves implicit in a module.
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
//! `pipeline/passes.rs` lists the passes in their order, each with what it needs and gives.

mod annotations;
mod arguments;
mod assertions;
mod byte_order;
mod callbacks;
mod copies;
mod firmware;
mod floats;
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
mod pipeline;
mod placement;
mod regions;
mod sections;
mod stubs;
mod survey;
mod tail_recursion;
mod threads;

use std::collections::BTreeMap;

use cfa::builder::RawGraph;
use cfa::objects::Check;
use cfa::{ExprId, Guard, Module, ObjectOp, Op, PointerExpr, Region, Span, VarId};
use cfa_flatten::{addresses, guards};

use crate::pipeline::{Results, State};

pub use annotations::Annotations;
pub use assertions::Failure;
pub use callbacks::{AssumedCall, Callbacks, Effects, OpaqueCall};
pub use cfa::objects::Sites;
pub use cfa_analysis::memory::{Assumption, Escape, NeedsExternalsInMemory};
pub use cfa_flatten::shadow::{Local, Scopes};
pub use cfa_termination::{Measure, Term};
pub use frames::{BitField, Frame, FrameKind, FrameState, FrameTest, Frames, Permit};
pub use linker_symbols::describe_undefined;
pub use literals::{Literal, OVERLAP_OF_LITERALS};
pub use long_jumps::{JumpCall, LongJumps};
pub use lowered::Lowered;
pub use orders::{Operand, Sequencing, UNSPECIFIED_ORDER, Unsequenced, is_shared};
pub use pipeline::Dump;
pub use regions::ArgumentVector;
pub use sections::Linker;
pub use stubs::{Stub, StubArgument};
pub use threads::BitFieldAccess;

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

/// Removes the objects and checks from a module that has been through all passes.
fn flatten(State { mut module, annotations, sites, options, results }: State<'_>) -> Flattened {
    let Results {
        block_ops,
        scratch,
        mut partition,
        valid_accesses: valid,
        tracks_lifetimes,
        hardware,
        mut dead_stores,
        orders: assumed,
        has_memory,
        replay_graph,
        cycles,
        assumptions,
        ..
    } = results;
    let mut uninstrumented = module.clone();
    for (at, original) in block_ops {
        let edge = &mut uninstrumented.graph.edges[at];
        *edge = cfa::Edge { src: edge.src, ..original };
    }
    regions::bypass_guards(&mut uninstrumented, &scratch);
    let Annotations { scopes, lvalues, prechecked, .. } = &annotations;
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
        if let Some(&test) = hardware.device_tests().get(edge)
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
    instrumentation.assumptions.extend(assumptions);
    Flattened {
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
        cycles,
        assumptions: instrumentation.assumptions,
    }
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
