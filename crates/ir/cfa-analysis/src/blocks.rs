// SPDX-License-Identifier: Apache-2.0
//! Block partitioning for block-abstraction memoization (Beyer and Friedberger, 2018, section 2.2).
//!
//! A block is a function or a reducible loop, with its transitive callees and its exit locations.
//! Blocks are nested or share only exit locations. Recursive functions are always blocks, because
//! only blocks have summaries.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;

use cfa::{BlockId, EdgeId, FuncId, LoopId, NodeId, Op, Program, RegionId, Scope, VarId};

use crate::effects::{Effects, ModRef};

/// Which parts of a program become BAM blocks.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Partitioning {
    /// Whether functions are blocks.
    pub functions: bool,
    /// Whether loops are blocks.
    pub loops: bool,
    /// The minimum number of locations of a block, callees excluded.
    pub min_size: usize,
}

impl Default for Partitioning {
    fn default() -> Self {
        Self { functions: true, loops: true, min_size: 0 }
    }
}

/// What a block is made of.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum BlockKind {
    /// The body of a function.
    Function(FuncId),
    /// A loop.
    Loop(LoopId),
}

/// A BAM block: a function or loop whose analysis is reused.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Block {
    /// Whether the block is a function or a loop.
    pub kind: BlockKind,
    /// The function that forms the block, or that contains the block's loop.
    pub func: FuncId,
    /// The block's locations in `func`, without those of callees.
    pub own: BTreeSet<NodeId>,
    /// In(B): where the block begins.
    pub entry: NodeId,
    /// Out(B): the function's exit, or the destinations of the loop's exit edges.
    pub exits: BTreeSet<NodeId>,
    /// The functions that run inside the block, also through other functions. The block's own
    /// function is among them if the block is a function or is recursive.
    pub functions: BTreeSet<FuncId>,
    /// Whether the block's function is recursive.
    pub recursive: bool,
    /// The functions on a call cycle with the block's function. The block preserves the locals of
    /// their outer activations.
    pub cycle: BTreeSet<FuncId>,
    /// The variables that any edge inside the block reads or writes, those of called functions
    /// included.
    pub vars: BTreeSet<VarId>,
    /// The variables that the block may modify, excluding locals of other activations.
    pub writes: BTreeSet<VarId>,
    /// The accessed regions.
    pub regions: BTreeSet<RegionId>,
}

impl Block {
    fn new(
        program: &Program,
        mod_ref: &ModRef,
        kind: BlockKind,
        own: BTreeSet<NodeId>,
        entry: NodeId,
        exits: BTreeSet<NodeId>,
    ) -> Self {
        let func = program.node(entry).func;
        let recursive = mod_ref.call_graph().is_recursive(func);
        let direct = Effects::leaving(program, own.iter().copied());
        let effects = mod_ref.with_callees(&direct);
        let mut functions = effects.callees.clone();
        let mut cycle = functions.clone();
        cycle.retain(|&callee| mod_ref.call_graph().same_component(func, callee));
        let results = functions.iter().filter_map(|&callee| program.func(callee).ret);
        let vars = effects.vars().chain(effects.parameters(program)).chain(results).collect();
        // What callees on the cycle write to local variables, they write in other activations.
        let mut writes = effects.writes.clone();
        writes.extend(effects.parameters(program));
        writes.retain(
            |&var| !matches!(program.var(var).scope, Scope::Local(owner) if cycle.contains(&owner)),
        );
        writes.extend(direct.writes);
        if let BlockKind::Function(func) = kind {
            functions.insert(func);
            writes.extend(program.func(func).ret);
        }
        let regions = effects.regions();
        Block { kind, func, own, entry, exits, functions, recursive, cycle, vars, writes, regions }
    }

    /// Whether a location ends the block.
    pub fn ends_at(&self, node: NodeId) -> bool {
        self.exits.contains(&node)
    }

    /// Whether the block may depend on the variable's value at its entry.
    pub fn sees(&self, program: &Program, var: VarId) -> bool {
        match (program.var(var).scope, self.kind) {
            (Scope::Global, _) => self.vars.contains(&var),
            (Scope::Local(func), BlockKind::Function(own)) => {
                func == own && program.func(own).params.contains(&var) && self.vars.contains(&var)
            }
            (Scope::Local(func), BlockKind::Loop(_)) => {
                func == self.func && self.vars.contains(&var)
            }
        }
    }

    /// Whether the block determines the variable's value at its exit; otherwise it preserves it.
    pub fn decides(&self, program: &Program, var: VarId) -> bool {
        match (program.var(var).scope, self.kind) {
            (Scope::Local(func), BlockKind::Function(own)) if func == own => true,
            (Scope::Local(func), _) if func != self.func => false,
            (Scope::Global | Scope::Local(_), _) => self.vars.contains(&var),
        }
    }
}

/// The blocks of a program.
#[derive(Clone, Debug)]
pub struct Blocks {
    blocks: Vec<Block>,
    functions: BTreeMap<FuncId, BlockId>,
    heads: BTreeMap<NodeId, BlockId>,
    main: BlockId,
}

impl Blocks {
    /// Divides a program into blocks.
    pub fn find(program: &Program, partitioning: Partitioning) -> Self {
        let mut nodes: Vec<BTreeSet<NodeId>> = vec![BTreeSet::new(); program.funcs.len()];
        for node in program.node_ids() {
            nodes[program.node(node).func.index()].insert(node);
        }
        let mod_ref = ModRef::new(program);
        let block =
            |kind, own, entry, exits| Block::new(program, &mod_ref, kind, own, entry, exits);

        let mut found = Self {
            blocks: Vec::new(),
            functions: BTreeMap::new(),
            heads: BTreeMap::new(),
            main: BlockId::new(0),
        };
        for (index, nodes) in nodes.iter().enumerate() {
            let func = FuncId::new(index);
            let Some(body) = program.func(func).body else { continue };
            let recursive = mod_ref.call_graph().is_recursive(func);
            let wanted = partitioning.functions && nodes.len() >= partitioning.min_size;
            if func == program.main || recursive || wanted {
                let entry = if func == program.main { program.entry } else { body.entry };
                let exits = BTreeSet::from([body.exit]);
                let id = found.push(block(BlockKind::Function(func), nodes.clone(), entry, exits));
                found.functions.insert(func, id);
                if func == program.main {
                    found.main = id;
                }
            }
        }
        for (index, data) in program.loops.loops.iter().enumerate() {
            if partitioning.loops && data.reducible && data.body.len() >= partitioning.min_size {
                let own: BTreeSet<NodeId> = data.body.iter().copied().collect();
                let leaving = own.iter().flat_map(|&node| &program.node(node).leaving);
                let exits = leaving
                    .map(|&edge| program.edge(edge).dst)
                    .filter(|node| !own.contains(node))
                    .collect();
                let id =
                    found.push(block(BlockKind::Loop(LoopId::new(index)), own, data.head, exits));
                found.heads.insert(data.head, id);
            }
        }
        found
    }

    fn push(&mut self, block: Block) -> BlockId {
        let id = BlockId::new(self.blocks.len());
        self.blocks.push(block);
        id
    }

    /// The block with the given id.
    pub fn get(&self, id: BlockId) -> &Block {
        &self.blocks[id.index()]
    }

    /// The ids of all blocks.
    pub fn ids(&self) -> impl Iterator<Item = BlockId> + use<> {
        (0..self.blocks.len()).map(BlockId::new)
    }

    /// The block of the entry function, which is the whole program.
    pub fn main(&self) -> BlockId {
        self.main
    }

    /// The block formed by the body of `func`; `None` if the partitioning does not make that
    /// function a block.
    pub fn of_function(&self, func: FuncId) -> Option<BlockId> {
        self.functions.get(&func).copied()
    }

    /// The block formed by the loop at `head`; `None` if no loop block begins there.
    pub fn of_head(&self, head: NodeId) -> Option<BlockId> {
        self.heads.get(&head).copied()
    }

    /// The block of the function that `edge` calls; `None` if the edge is not a call or the callee
    /// is not a block.
    pub fn of_call(&self, program: &Program, edge: EdgeId) -> Option<BlockId> {
        match program.edge(edge).op {
            Op::Call { callee, .. } => self.of_function(callee),
            _ => None,
        }
    }

    /// L': all locations of a block, those of called functions included.
    pub fn locations(&self, program: &Program, id: BlockId) -> BTreeSet<NodeId> {
        let block = self.get(id);
        let called = program.node_ids().filter(|&node| {
            let func = program.node(node).func;
            block.functions.contains(&func) && func != block.func
        });
        called.chain(block.own.iter().copied()).chain(block.exits.iter().copied()).collect()
    }

    /// The entries, exits and return sites of all blocks.
    pub fn borders(&self, program: &Program) -> BTreeSet<NodeId> {
        let mut borders = BTreeSet::new();
        for block in &self.blocks {
            borders.insert(block.entry);
            borders.extend(&block.exits);
        }
        let calls = program.edge_ids().filter(|&edge| self.of_call(program, edge).is_some());
        borders.extend(calls.map(|edge| program.edge(edge).dst));
        borders
    }

    /// One line for each block.
    pub fn dump(&self, program: &Program) -> String {
        let mut text = String::new();
        for id in self.ids() {
            let block = self.get(id);
            let name = &program.func(block.func).name;
            let what = match block.kind {
                BlockKind::Function(_) => format!("function {name}"),
                BlockKind::Loop(head) => format!("loop {head} of {name}"),
            };
            let recursive = if block.recursive { ", recursive" } else { "" };
            let list = |nodes: &BTreeSet<NodeId>| {
                nodes.iter().map(NodeId::to_string).collect::<Vec<_>>().join(" ")
            };
            let called: Vec<&str> = block
                .functions
                .iter()
                .filter(|&&func| func != block.func || matches!(block.kind, BlockKind::Loop(_)))
                .map(|&func| &*program.func(func).name)
                .collect();
            let calls = if called.is_empty() {
                String::new()
            } else {
                format!(", calls {}", called.join(" "))
            };
            let _ = writeln!(
                text,
                "{id} {what}{recursive}: {} locations, in {}, out {}, sees {} variables and {} parts of memory{calls}",
                self.locations(program, id).len(),
                block.entry,
                list(&block.exits),
                block.vars.iter().filter(|&&var| block.sees(program, var)).count(),
                block.regions.len(),
            );
        }
        text
    }
}
