// SPDX-License-Identifier: Apache-2.0
//! Ranking functions as transition invariants (Podelski and Rybalchenko, 2004; format 2.1).
//!
//! A transition invariant relates the state at a loop head to every earlier state there, whereas a
//! ranking function starts anew when its loop is entered again. So only a loop that is entered at
//! most once gets one.

use std::collections::BTreeMap;

use cfa::termination::{Direction, Quantity, Ranking};
use cfa::{FuncId, Name, NodeId, Op, Operands, Program, VarId};

use super::LoopInvariant;
use super::lassos::head_after;
use super::positions::Positions;

/// The transition invariants that follow from proved ranking functions over named integers.
pub(super) fn invariants(positions: &Positions<'_>, rankings: &[Ranking]) -> Vec<LoopInvariant> {
    let (program, heads) = (positions.program, positions.loop_heads());
    let invariant = |ranking: &Ranking| {
        let guards =
            program.guards.iter().filter(|it| it.operands == Operands::Cycle(ranking.cycle));
        let head =
            guards.filter_map(|it| it.target).find_map(|it| head_after(program, &heads, it))?;
        if !is_entered_at_most_once(program, head.node) || may_wrap_around(program, ranking) {
            return None;
        }
        LoopInvariant::at(program, head, |names| progress(program, &ranking.components, names))
    };
    rankings.iter().filter_map(invariant).collect()
}

/// Whether a ranking function is a counter, which no probe has tested, of a type that wraps around
/// without an overflow.
fn may_wrap_around(program: &Program, ranking: &Ranking) -> bool {
    let overflows = |var| program.var(var).ty.signed && program.var(var).ty.bits >= 32;
    ranking.probes.is_empty()
        && !matches!(ranking.components[..], [(Quantity::Variable(var), _)] if overflows(var))
}

fn is_entered_at_most_once(program: &Program, head: NodeId) -> bool {
    !program.checked.module.has_threads()
        && program.loops.around(head).count() == 1
        && is_called_at_most_once(program, program.node(head).func)
}

fn is_called_at_most_once(program: &Program, mut func: FuncId) -> bool {
    // A longer chain of callers would be a recursion.
    for _ in &program.funcs {
        let calls = |op: &Op| matches!(*op, Op::Call { callee, .. } if callee == func);
        match Vec::from_iter(program.edges.iter().filter(|edge| calls(&edge.op)))[..] {
            [] => return true,
            [call] if func != program.main && program.loops.innermost(call.src).is_none() => {
                func = program.node(call.src).func;
            }
            _ => return false,
        }
    }
    false
}

/// The condition that some quantities have moved in their directions, in lexicographic order.
fn progress(
    program: &Program,
    components: &[(Quantity, Direction)],
    names: &BTreeMap<VarId, Name>,
) -> Option<String> {
    let (&(quantity, direction), rest) = components.split_first()?;
    let name = |var: VarId| {
        let name = names.get(&var).filter(|name| !name.pointer && !name.text.contains('.'))?;
        program.var(var).float.is_none().then(|| name.text.clone())
    };
    let now = term(program, quantity, name)?;
    let before = term(program, quantity, |var| Some(format!("\\at({}, AnyPrev)", name(var)?)))?;
    let has_moved = match direction {
        Direction::Decreases => format!("{now} < {before}"),
        Direction::Increases => format!("{now} > {before}"),
    };
    if rest.is_empty() {
        return Some(has_moved);
    }
    Some(format!("{has_moved} || ({now} == {before} && ({}))", progress(program, rest, names)?))
}

/// A quantity as an expression that cannot overflow, with the given text for each variable.
fn term(
    program: &Program,
    quantity: Quantity,
    variable: impl Fn(VarId) -> Option<String>,
) -> Option<String> {
    let narrow = |var| variable(var).filter(|_| program.var(var).ty.bits <= 32);
    let (one, sign, other) = match quantity {
        Quantity::Variable(var) => return variable(var),
        Quantity::Difference(one, other) => (one, '-', other),
        Quantity::Sum(one, other) => (one, '+', other),
        Quantity::Lvalue(_) | Quantity::Stated(_) => return None,
    };
    Some(format!("(long long){} {sign} {}", narrow(one)?, narrow(other)?))
}
