// SPDX-License-Identifier: Apache-2.0
//! Flow-insensitive reachability in the value-flow graph of a module with regions.

use cfa::{ExprId, ExprKind, Module, Op, PointerExpr, RegionId, VarId};
use fixedbitset::FixedBitSet;

/// A node of a value-flow graph.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum Carrier {
    /// An expression.
    Expr(ExprId),
    /// A variable.
    Var(VarId),
    /// The contents of a region.
    Region(RegionId),
    /// The contents of a smaller part of memory, such as an object. Each analysis numbers its own.
    Cell(usize),
}

impl Carrier {
    /// A small number that no other carrier has.
    fn index(self) -> usize {
        match self {
            Self::Expr(id) => 4 * id.index(),
            Self::Var(var) => 4 * var.index() + 1,
            Self::Region(region) => 4 * region.index() + 2,
            Self::Cell(number) => 4 * number + 3,
        }
    }
}

/// A set of carriers.
#[derive(Default)]
pub struct Tainted(FixedBitSet);

impl Tainted {
    /// Whether the set contains `carrier`.
    pub fn contains(&self, carrier: &Carrier) -> bool {
        self.0.contains(carrier.index())
    }
}

/// What the values of `seeds` flow into along `edges`. `propagates` says whether an expression
/// inherits from an operand.
pub fn taint(
    module: &Module,
    edges: &[usize],
    seeds: Vec<Carrier>,
    propagates: impl Fn(ExprId, ExprId) -> bool,
) -> Tainted {
    follow(&flows(module, edges, propagates, |_, _, region| [Carrier::Region(region)]), seeds)
}

/// What the values of `seeds` flow into along `edges`, where memory carries a value only between
/// accesses that name the same object, as `table[i]` and `port.base` do. The result therefore
/// misses the flows through pointers.
pub fn taint_by_name(
    module: &Module,
    edges: &[usize],
    seeds: Vec<Carrier>,
    propagates: impl Fn(ExprId, ExprId) -> bool,
) -> Tainted {
    follow(&flows(module, edges, propagates, |_, address, _| object_cell(module, address)), seeds)
}

/// All expressions, variables and memory cells whose values flow into `sinks`, through any operand.
/// `cells` gives what the load or the store at an edge accesses.
pub fn sources(
    module: &Module,
    edges: &[usize],
    sinks: Vec<Carrier>,
    cells: impl Fn(usize) -> Vec<Carrier>,
) -> Tainted {
    let forward = flows(module, edges, |_, _| true, |at, _, _| cells(at));
    follow(&Vec::from_iter(forward.into_iter().map(|(from, to)| (to, from))), sinks)
}

/// The value-flow node for the declared object that `address` names directly, as in `&table[i]`.
/// `None` if the address comes from a pointer variable.
fn object_cell(module: &Module, mut address: ExprId) -> Option<Carrier> {
    while let ExprKind::Pointer(PointerExpr::Offset { base, .. }) = module.exprs.get(address).kind {
        address = base;
    }
    module.exprs.as_address(address).map(|(object, _)| Carrier::Cell(object.index()))
}

/// The edges of the value-flow graph, between the indices of carriers. `memory` gives the carriers of an access by its edge, address and region.
fn flows<Carriers: IntoIterator<Item = Carrier>>(
    module: &Module,
    edges: &[usize],
    propagates: impl Fn(ExprId, ExprId) -> bool,
    memory: impl Fn(usize, ExprId, RegionId) -> Carriers,
) -> Vec<(u32, u32)> {
    use Carrier::{Expr, Var};
    let mut flows = Vec::new();
    let mut flow =
        |from: Carrier, to: Carrier| flows.push((from.index() as u32, to.index() as u32));
    for id in module.exprs.ids() {
        if let ExprKind::Var(var) = module.exprs.get(id).kind {
            flow(Var(var), Expr(id));
        }
        let operands = module.exprs.operands(id).filter(|&operand| propagates(id, operand));
        operands.for_each(|operand| flow(Expr(operand), Expr(id)));
    }
    for &at in edges {
        match module.graph.edges[at].op {
            Op::Assign { var, value } => flow(Expr(value), Var(var)),
            Op::Load { var, addr, region } => {
                memory(at, addr, region).into_iter().for_each(|it| flow(it, Var(var)))
            }
            Op::Store { addr, value, region } => {
                memory(at, addr, region).into_iter().for_each(|it| flow(Expr(value), it))
            }
            Op::Call { callee, ref args, result } => {
                let callee = &module.funcs[callee.index()];
                args.iter()
                    .zip(&callee.params)
                    .for_each(|(&arg, &param)| flow(Expr(arg), Var(param)));
                callee
                    .ret
                    .iter()
                    .zip(result)
                    .for_each(|(&ret, result)| flow(Var(ret), Var(result)));
            }
            _ => {}
        }
    }
    flows
}

/// The carriers that are reachable from `seeds`, inclusive, along `flows`, which are `(from, to)`
/// pairs of carrier indices.
fn follow(flows: &[(u32, u32)], seeds: Vec<Carrier>) -> Tainted {
    let mut open = Vec::from_iter(seeds.into_iter().map(Carrier::index));
    let indices = flows.iter().map(|&(from, to)| from.max(to) as usize).chain(open.iter().copied());
    let count = indices.max().map_or(0, |last| last + 1);
    // The flows from one carrier form a linked list. Positions count from 1, and 0 ends a list.
    let (mut last, mut previous) = (vec![0u32; count], Vec::with_capacity(flows.len()));
    for (position, &(from, _)) in (1..).zip(flows) {
        previous.push(std::mem::replace(&mut last[from as usize], position));
    }
    let mut tainted = FixedBitSet::with_capacity(count);
    while let Some(next) = open.pop() {
        tainted.insert(next);
        while let Some(at) = (last[next] as usize).checked_sub(1) {
            open.push(flows[at].1 as usize);
            last[next] = previous[at];
        }
    }
    Tainted(tainted)
}
