// SPDX-License-Identifier: Apache-2.0
//! Points-to analysis of a [`Module`], and what follows from it.
//!
//! The analysis has two stages (compare Kahlon, *Bootstrapping*, 2008). [`partition`] unifies objects
//! into classes and splits each into fields, which become regions. Over those regions,
//! [`Provenance`] finds the individual objects of each pointer by inclusion.

mod bases;
mod callbacks;
mod classes;
mod members;
mod object_set;
mod padding;
mod placement;
mod points_to;
mod provenance;
mod punning;
mod reach;
mod regions;
mod reuse;
mod survey;
mod taint;
mod worklist;

use std::sync::Arc;

use cfa::pointees::{PointeeId, Pointees};
use cfa::{ExprId, FuncId, Module, ObjectId, Op};

pub use callbacks::nodes_called_by;
pub use object_set::ObjectSet;
pub use placement::{Assumption, Dependence, Dependences, Observation};
pub use provenance::{AbstractObject, Offset, Pointer, Provenance, Source, Tag};
pub use reach::{Callback, Reach, Targets, callbacks};
pub use regions::{Partition, UnknownAccess, partition, regions};
pub use survey::{NeedsExternalsInMemory, Survey};
pub use taint::{Carrier, Tainted, sources, taint, taint_by_name};

/// The inputs of the points-to analysis besides the module, chiefly what code outside the program
/// is given and may point to.
#[derive(Default)]
pub struct Environment {
    /// The pointers that are given to code outside the program.
    pub escaping: Vec<Escape>,
    /// What the types of the `escaping` pointers say about the memory that they point to.
    pub pointees: Arc<Pointees>,
    /// The functions whose addresses are taken, by their objects.
    pub functions: rustc_hash::FxHashMap<ObjectId, FuncId>,
    /// The objects that may share their storage with each other.
    pub literals: Vec<ObjectId>,
    /// Whether pointers from the environment can point only to objects whose address is in memory.
    pub isolated: bool,
    /// Whether all C variables that a pointer from the environment may point to were lowered to
    /// objects in memory, and not to IR variables.
    pub externals_in_memory: bool,
    /// Whether leak checks scan memory, so that no store is dead.
    pub scanned: bool,
    /// Whether the uses of objects after the ends of their lifetimes are checked.
    pub checks_lifetimes: bool,
}

/// A pointer that is given to code outside the program.
#[derive(Clone, Copy)]
pub struct Escape {
    /// The pointer's value.
    pub pointer: ExprId,
    /// What the pointer points to, among [`Environment::pointees`].
    pub pointee: PointeeId,
    /// The size in bytes of the member to which the pointer is confined; `None` for its whole
    /// object.
    pub member_size: Option<u64>,
    /// Whether the pointer has an integer type.
    pub is_integer: bool,
}

/// A module with its reachable edges.
struct Input<'m> {
    module: &'m Module,
    environment: &'m Environment,
    /// The reachable edges with their indices.
    edges: Vec<(usize, &'m cfa::Edge)>,
    /// The edges that may change points-to sets: no skips, and of the assumptions with one condition only
    /// the first. The analysis is flow-insensitive, so the others would add nothing.
    constraints: Vec<(usize, &'m cfa::Edge)>,
    /// The indices of the edges that execute before the entry function.
    startup: rustc_hash::FxHashSet<usize>,
    pointer_bits: u32,
}

impl<'m> Input<'m> {
    fn new(module: &'m Module, environment: &'m Environment) -> Self {
        let edges = module.reachable_edges().into_iter().map(|at| (at, &module.graph.edges[at]));
        let edges = Vec::from_iter(edges);
        let mut conditions = fixedbitset::FixedBitSet::with_capacity(module.exprs.len());
        let constraints = edges.iter().copied().filter(|(_, edge)| match &edge.op {
            Op::Skip => false,
            Op::Assume { cond, .. } => !conditions.put(cond.index()),
            Op::Call { args, result, .. } => !args.is_empty() || result.is_some(),
            _ => true,
        });
        Self {
            module,
            environment,
            constraints: constraints.collect(),
            edges,
            startup: module.startup_edges().into_iter().collect(),
            pointer_bits: module.machine.pointer_bits,
        }
    }
}
