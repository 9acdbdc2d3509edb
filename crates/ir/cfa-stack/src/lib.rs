// SPDX-License-Identifier: Apache-2.0
//! Reduces the room on the stack to checks of reachability.
//!
//! Frames are summed along the call graph, as by GNATstack, so most programs get no check. What is left
//! of the stack is divided among the recursions and the allocations of variable size. Each gets two guards:
//! [`Fault::UnboundedStack`] fails if it may exceed its share, and [`Fault::StackOverflow`] if it certainly
//! exceeds the whole stack. No execution ends at either. `README.md` says why the bounds hold.
//!
//! ```
//! let text = "int input(void); void nest(void) { while (input()) nest(); } int main(void) { nest(); }";
//! let mut options = cfa::Options::default();
//! options.faults.extend(cfa::Category::Stack.faults());
//! let program = cfa_c::load(&[cfa::Source { name: "a.c".into(), text: text.into() }], &options)?;
//! let guard = program.guards.iter().find(|guard| guard.fault == cfa::Fault::UnboundedStack);
//! assert_eq!(program.text(guard.unwrap().span), "nest()");
//! # Ok::<(), cfa_c::LoadError>(())
//! ```
//!
//! | Modules | Contents |
//! |---|---|
//! | `frames`, `calls`, `stacks` | the sizes of frames; which calls nest; the sizes of the stacks |
//! | `budget` | the calls whose frames do not fit, and the share of everything else |
//! | `allocations`, `recursions` | the guards of `alloca` and variable arrays, and of recursive calls |
//! | `parameters`, `counters`, `values` | what bounds the depth of a recursion |

mod allocations;
mod budget;
mod calls;
mod counters;
mod frames;
mod parameters;
mod recursions;
mod stacks;
mod values;

use std::collections::BTreeMap;
use std::rc::Rc;

use cfa::{Builder, Check, ExprId, Fault, Module, NodeId, Op, Operands, Options, Sites, Span};
use cfa_analysis::Bodies;
use cfa_analysis::memory::{NeedsExternalsInMemory, Survey};

use crate::budget::Budget;
use crate::calls::Calls;
pub use crate::calls::tail_call_marker;
pub use crate::frames::{Declarations, Frame, Frames};
use crate::recursions::Recursion;
use crate::stacks::Stacks;
pub use crate::stacks::{LINUX_SIZE, describe_bytes, process_size};

/// Makes a points-to analysis of a module. Only a recursion with a counter in memory needs one.
pub type Surveyor<'a> = dyn FnMut(&Module) -> Result<Rc<Survey>, NeedsExternalsInMemory> + 'a;

/// The operations that are to be inserted at the entries of functions.
type Prologues = BTreeMap<NodeId, Vec<Op>>;

/// Adds the guards for the stack to a module whose graph has all calls. Returns what proofs assume about the
/// stack, as text for the report.
///
/// # Errors
///
/// Those of the `surveyor`.
pub fn instrument(
    module: &mut Module,
    frames: &Frames,
    sites: &Sites,
    options: &Options,
    surveyor: &mut Surveyor<'_>,
) -> Result<Vec<String>, NeedsExternalsInMemory> {
    let bodies = Bodies::new(module, &module.graph, module.reachable_edges());
    let calls = Calls::new(module, &bodies);
    let stacks = Stacks::new(module, &bodies, &calls, sites, options);
    let mut recursions = Recursion::all(module, &calls);
    for recursion in &mut recursions {
        recursion.find_measure(module, &bodies, surveyor)?;
    }
    let budget = Budget::new(module, frames, &calls, &recursions, &stacks);
    let (edges, mut prologues) = (module.graph.edges.len(), Prologues::new());
    allocations::guard(module, frames, sites, &budget, &mut prologues);
    budget.guard_frames(module, frames, &mut prologues);
    recursions::guard(module, &recursions, frames, &budget, &mut prologues);
    Builder::at_nodes(module, prologues);
    Ok(stacks.assumptions(module.graph.edges.len() > edges))
}

/// The guards of the check at `span`. The stack `overflows` under one condition, and `may_overflow` under another,
/// which the first implies.
fn guards(
    module: &Module,
    span: Span,
    [overflows, may_overflow]: [ExprId; 2],
    operands: Operands,
) -> Vec<Op> {
    let guard = |fault, cond| Check::Guard { fault, span, cond, operands, is_fatal: false }.into();
    let mut ops = vec![guard(Fault::StackOverflow, overflows)];
    if module.exprs.as_truth(may_overflow) != Some(false) {
        ops.push(guard(Fault::UnboundedStack, may_overflow));
    }
    ops
}

/// Inserts operations before an edge that is no branch.
fn insert_before(module: &mut Module, edge: usize, ops: Vec<Op>) {
    Builder::before(module, edge, |code| ops.into_iter().for_each(|op| code.emit(op)));
}

/// The condition that an unsigned `value` is greater than `limit`.
fn exceeds(module: &mut Module, value: ExprId, limit: u64) -> ExprId {
    module.exprs.outside(value, 0, limit.into())
}
