// SPDX-License-Identifier: Apache-2.0
//! Lower and upper bounds on the sizes of frames, as gcc and clang lay them out without optimisation.

use std::collections::BTreeMap;

use cfa::{
    Adjacency, AllocKind, ExprId, ExprKind, FuncId, Module, NodeId, ObjectOp, Op, Scope, Span,
};
use cfa_analysis::CallGraph;
use cfa_flatten::shadow::Scopes;
use fixedbitset::FixedBitSet;
use rustc_hash::{FxHashMap, FxHashSet};

/// The fewest words of a frame: the return address and the frame pointer.
const LEAST_WORDS: u64 = 2;
/// The words that a frame may have besides its variables, for saved registers, a canary and alignment.
const SPARE_WORDS: u64 = 16;
/// The bytes that a variadic function may need to save the registers of its arguments.
const SAVED_ARGUMENTS: u64 = 256;
/// The most edges between a tail call and the end of its function.
const MAX_TAIL: usize = 64;

/// What the front end tells about the locals that the source declares.
#[derive(Clone, Default)]
pub struct Declarations {
    /// The declarations of the named locals in memory, by their addresses. A compiler may elide other objects.
    pub objects: FxHashMap<ExprId, Span>,
    /// The spans of the functions that may declare a `register` variable, which takes no memory.
    pub with_registers: FxHashSet<Span>,
    /// The spans of the variadic functions.
    pub variadic: FxHashSet<Span>,
}

/// The size of one activation of a function, without its allocations of variable size.
#[derive(Clone, Copy, Default)]
pub struct Frame {
    /// The fewest bytes; 0 for a function that the user has not written.
    pub least: u64,
    pub(crate) most: u64,
    /// The declaration of the object that takes half of the frame or more, if there is one.
    pub largest: Option<Span>,
}

/// A call of `alloca`, or the declaration of a variable-length array.
#[derive(Clone, Copy)]
pub(crate) struct Allocation {
    pub(crate) edge: usize,
    pub(crate) size: ExprId,
    pub(crate) is_alloca: bool,
}

/// What the functions of a module put on the stack.
pub struct Frames {
    sizes: Vec<Frame>,
    pub(crate) allocations: BTreeMap<FuncId, Vec<Allocation>>,
    /// The nodes before the allocations, and before the tail calls.
    allocating: FixedBitSet,
    tail_calls: FixedBitSet,
}

/// A named object that its function uses.
struct Named {
    size: u64,
    block: Option<Span>,
    declaration: Span,
}

impl Frames {
    /// Measures the functions of a module whose locals still have the addresses that the front end gave them.
    pub fn new(module: &Module, scopes: &Scopes, declarations: &Declarations) -> Self {
        let word = u64::from(module.machine.pointer_bits / 8);
        let nodes = FixedBitSet::with_capacity(module.graph.len());
        let mut frames = Self {
            sizes: vec![Frame::default(); module.funcs.len()],
            allocations: BTreeMap::new(),
            allocating: nodes.clone(),
            tail_calls: nodes,
        };
        let leaving = module.graph.leaving();
        let live = live_operations(module, &leaving);
        frames.add_variables(module, &live, declarations, word);
        let named = frames.add_objects(module, &live, scopes, declarations, word);
        let mut most_arguments = vec![0; module.funcs.len()];
        for (at, edge) in module.graph.edges.iter().enumerate() {
            let Op::Call { callee, args, .. } = &edge.op else { continue };
            let func = module.func_of(at);
            let bytes = |&arg: &ExprId| u64::from(module.exprs.ty(arg).bits / 8).max(word);
            let most = &mut most_arguments[func.index()];
            *most = args.iter().map(bytes).sum::<u64>().max(*most);
            let has_objects = named.contains_key(&func) || frames.allocations.contains_key(&func);
            if !has_objects
                && module.funcs[callee.index()].body.is_some()
                && only_returns(module, &leaving, edge.dst)
            {
                frames.tail_calls.insert(edge.src.index());
            }
        }
        for (index, function) in module.funcs.iter().enumerate() {
            let (func, frame) = (FuncId::new(index), &mut frames.sizes[index]);
            if module.is_model(func) {
                *frame = Frame::default();
                continue;
            }
            let objects = named.get(&func).map_or(&[][..], Vec::as_slice);
            frame.least = frame.least.saturating_add(LEAST_WORDS * word + coexisting(objects));
            let saved = SAVED_ARGUMENTS * u64::from(declarations.variadic.contains(&function.span));
            frame.most =
                frame.most.saturating_add(SPARE_WORDS * word + most_arguments[index] + saved);
            let largest = objects.iter().max_by_key(|object| object.size);
            frame.largest = largest.filter(|it| it.size >= frame.most / 2).map(|it| it.declaration);
        }
        frames
    }

    /// The frame of a function.
    pub fn of(&self, func: FuncId) -> Frame {
        self.sizes.get(func.index()).copied().unwrap_or_default()
    }

    /// The functions of `module` by which a run may fill the stack little by little, each with the number of its
    /// calls that shows this: recursive functions, and those that call `alloca`.
    pub fn growing(&self, module: &Module) -> impl Iterator<Item = (FuncId, u8)> {
        let allocating =
            self.allocations.iter().filter(|(_, all)| all.iter().any(|it| it.is_alloca));
        let recursive = CallGraph::of_module(module).recursive().into_iter().map(|func| (func, 2));
        recursive.chain(allocating.map(|(&func, _)| (func, 1)))
    }

    /// Whether the operation after a node is an allocation that the frame does not include.
    pub fn allocates_at(&self, node: NodeId) -> bool {
        self.allocating.contains(node.index())
    }

    /// Whether the operation after a node is a call for which a compiler may reuse the frame of the caller.
    pub fn is_tail_call_at(&self, node: NodeId) -> bool {
        self.tail_calls.contains(node.index())
    }

    /// Adds a slot for each variable to the upper bounds, and for each named one with a value to the lower bounds.
    fn add_variables(
        &mut self,
        module: &Module,
        live: &[&Op],
        declarations: &Declarations,
        word: u64,
    ) {
        let mut has_value = FixedBitSet::with_capacity(module.vars.len());
        let ops = live.iter().copied();
        let assigned = ops.filter(|op| !matches!(op, Op::Havoc { .. })).filter_map(Op::written);
        let parameters = module.funcs.iter().flat_map(|function| &function.params).copied();
        has_value.extend(assigned.chain(parameters).map(|var| var.index()));
        for (index, var) in module.vars.iter().enumerate().filter(|(_, var)| !var.ghost) {
            let Scope::Local(func) = var.scope else { continue };
            let (frame, bytes) = (&mut self.sizes[func.index()], u64::from(var.ty.bits / 8));
            frame.most += bytes.max(word);
            if !var.temporary
                && has_value[index]
                && !declarations.with_registers.contains(&module.funcs[func.index()].span)
            {
                frame.least += bytes;
            }
        }
    }

    /// Adds the objects of fixed size to the upper bounds, and notes the other allocations. Returns the objects
    /// that count for the lower bounds.
    fn add_objects(
        &mut self,
        module: &Module,
        live: &[&Op],
        scopes: &Scopes,
        declarations: &Declarations,
        word: u64,
    ) -> FxHashMap<FuncId, Vec<Named>> {
        let (mut of_objects, mut of_slots) = (FxHashMap::default(), FxHashMap::default());
        for &address in scopes.locals.keys() {
            if let Some((object, _)) = module.exprs.as_address(address) {
                of_objects.insert(object.index(), address);
            } else if let ExprKind::Var(slot) = module.exprs.get(address).kind {
                of_slots.insert(slot, address);
            }
        }
        let mut fixed = Vec::new();
        for (index, object) in module.objects.iter().enumerate() {
            if let Scope::Local(func) = object.scope {
                fixed.push((func, object.size, object.align, of_objects.get(&index).copied()));
            }
        }
        let (startup, mut seen) = (module.startup_edges(), FxHashSet::default());
        for (edge, cfa::Edge { src, op, .. }) in module.graph.edges.iter().enumerate() {
            let &Op::Alloc { var, size, kind, .. } = op else { continue };
            let (func, address) = (module.func_of(edge), of_slots.get(&var).copied());
            if !matches!(kind, AllocKind::Stack | AllocKind::VariableLength)
                || module.is_model(func)
                || startup.binary_search(&edge).is_ok()
            {
                continue;
            }
            if let Some(size) = module.exprs.as_const(size).filter(|_| address.is_some()) {
                let align = module.alignments.get(&edge).copied().unwrap_or(word);
                // A jump into a block allocates its objects too.
                fixed.extend(seen.insert(var).then_some((func, size as u64, align, address)));
            } else {
                let is_alloca = kind == AllocKind::Stack;
                self.allocations.entry(func).or_default().push(Allocation {
                    edge,
                    size,
                    is_alloca,
                });
                self.allocating.insert(src.index());
            }
        }
        let (used, mut named) = (used_addresses(module, live), FxHashMap::<_, Vec<_>>::default());
        for (func, size, align, address) in fixed {
            let frame = &mut self.sizes[func.index()];
            frame.most = frame.most.saturating_add(size).saturating_add(2 * align.max(word));
            if let Some(address) = address.filter(|&it| used.contains(&base_of(module, it)))
                && let Some(&declaration) = declarations.objects.get(&address)
            {
                let block = scopes.locals[&address].block;
                named.entry(func).or_default().push(Named { size, block, declaration });
            }
        }
        named
    }
}

/// What an address of a local starts from.
#[derive(PartialEq, Eq, Hash)]
enum Base {
    Object(cfa::ObjectId),
    Other(ExprId),
}

fn base_of(module: &Module, address: ExprId) -> Base {
    module.exprs.as_address(address).map_or(Base::Other(address), |(it, _)| Base::Object(it))
}

/// The operations to which a path leads from the entry of their function. A compiler drops the others.
fn live_operations<'m>(module: &'m Module, leaving: &Adjacency) -> Vec<&'m Op> {
    let (mut live, mut is_seen) = (Vec::new(), FixedBitSet::with_capacity(module.graph.len()));
    let mut pending = Vec::from_iter(module.funcs.iter().filter_map(|it| Some(it.body?.entry)));
    while let Some(node) = pending.pop() {
        if !is_seen.put(node.index()) {
            for edge in leaving.of(node.index()).iter().map(|&at| &module.graph.edges[at as usize])
            {
                live.push(&edge.op);
                pending.push(edge.dst);
            }
        }
    }
    live
}

/// The objects and the variables that the accesses, calls and assignments among `ops` mention.
fn used_addresses(module: &Module, ops: &[&Op]) -> FxHashSet<Base> {
    let mut is_used = FixedBitSet::with_capacity(module.exprs.len());
    for op in ops {
        if matches!(op.as_object(), None | Some(ObjectOp::Copy { .. } | ObjectOp::Fill { .. })) {
            is_used.extend(op.operands().iter().map(|operand| operand.index()));
        }
    }
    let mut used = FxHashSet::default();
    for id in (0..module.exprs.len()).rev().map(ExprId::new) {
        if is_used[id.index()] {
            is_used.extend(module.exprs.operands(id).map(|operand| operand.index()));
            if matches!(module.exprs.get(id).kind, ExprKind::Var(_))
                || module.exprs.as_address(id).is_some()
            {
                used.insert(base_of(module, id));
            }
        }
    }
    used
}

/// The most bytes of `objects` that are in scope together. Those of disjoint blocks may share their memory.
fn coexisting(objects: &[Named]) -> u64 {
    let mut of_blocks = BTreeMap::<Option<Span>, u64>::new();
    for object in objects {
        let bytes = of_blocks.entry(object.block).or_default();
        *bytes = bytes.saturating_add(object.size);
    }
    let everywhere = of_blocks.remove(&None).unwrap_or(0);
    let mut blocks =
        Vec::from_iter(of_blocks.into_iter().filter_map(|(block, bytes)| Some((block?, bytes))));
    blocks.sort_by_key(|(block, _)| (block.start, std::cmp::Reverse(block.end)));
    let (mut open, mut most) = (Vec::<(Span, u64)>::new(), everywhere);
    for (inner, bytes) in blocks {
        open.retain(|(outer, _)| inner.start <= outer.end);
        open.push((inner, bytes));
        let around = open.iter().filter(|(outer, _)| inner.end <= outer.end);
        most = around.fold(everywhere, |sum, &(_, bytes)| sum.saturating_add(bytes)).max(most);
    }
    most.min(u64::MAX / 2)
}

/// Whether a function does nothing after `node` but pass on a result.
fn only_returns(module: &Module, leaving: &Adjacency, mut node: NodeId) -> bool {
    for _ in 0..MAX_TAIL {
        let edge = match leaving.of(node.index()) {
            [] => {
                let body = module.funcs[module.graph.func(node).index()].body;
                return body.is_some_and(|body| body.exit == node);
            }
            &[at] => &module.graph.edges[at as usize],
            _ => return false,
        };
        let is_idle = match edge.op {
            Op::Skip | Op::Havoc { .. } => true,
            Op::Assign { var, value } => {
                let var = &module.vars[var.index()];
                (var.temporary || var.scope != Scope::Global)
                    && module.exprs.converted_var(value).is_some()
            }
            ref op => matches!(op.as_object(), Some(ObjectOp::Check(_) | ObjectOp::StorageDead(_))),
        };
        if !is_idle {
            return false;
        }
        node = edge.dst;
    }
    true
}
