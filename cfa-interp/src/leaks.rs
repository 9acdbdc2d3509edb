// SPDX-License-Identifier: Apache-2.0
//! Leak detection by a conservative mark phase (Boehm and Weiser, 1988).

use cfa::{AllocKind, FuncId, Op, Program, Roots, Scope, VarId};
use rustc_hash::FxHashSet;

use crate::Interpreter;
use crate::code::{Reg, Registers};

/// The registers that keep heap objects reachable; empty unless leaks are checked.
#[derive(Clone, Debug, Default)]
pub(crate) struct RootTable {
    registers: Vec<(Scope, Reg)>,
    /// The function of each edge.
    functions: Vec<FuncId>,
}

impl RootTable {
    /// Selects the variables of the source and the addresses of stack objects. Other temporaries
    /// hold stale pointers.
    pub(crate) fn new(program: &Program, registers: &Registers) -> Self {
        if program.heap_counter.is_none() {
            return Self::default();
        }
        let named =
            (0..program.vars.len()).map(VarId::new).filter(|&var| !program.var(var).temporary);
        let stack = program.edges.iter().filter_map(|edge| match edge.op {
            Op::Alloc { var, kind, .. } if kind != AllocKind::Heap => Some(var),
            _ => None,
        });
        let root = |var| Some((program.var(var).scope, registers.find(var)?));
        Self {
            registers: named.chain(stack).filter_map(root).collect(),
            functions: program.edges.iter().map(|edge| program.node(edge.src).func).collect(),
        }
    }
}

impl Interpreter {
    /// The address of the first heap object that is unreachable from `roots`, or 0.
    pub(crate) fn find_leak(&self, roots: Roots, current: FuncId) -> u64 {
        let code = &self.code;
        let (mut scopes, mut objects, mut pointers) =
            (FxHashSet::default(), Vec::new(), Vec::new());
        if roots != Roots::None {
            scopes.insert(Scope::Global);
            objects.extend(&code.global_objects);
        }
        if roots == Roots::StaticAndStack {
            let callers =
                self.active_calls().into_iter().map(|call| code.roots.functions[call.index()]);
            for func in callers.chain([current]).filter(|&func| scopes.insert(Scope::Local(func))) {
                objects.extend(&code.local_objects[func.index()]);
            }
            pointers.extend(&self.saved);
        }
        for &(_, reg) in code.roots.registers.iter().filter(|(scope, _)| scopes.contains(scope)) {
            // A register may hold a sign-extended address, or a union of two.
            let content = self.content(reg) as u64;
            pointers.extend([content, content & 0xffff_ffff, content >> 32]);
        }
        let (allocated, mut marked) = (&self.memory.allocated, FxHashSet::default());
        while !(objects.is_empty() && pointers.is_empty()) {
            for (addr, size) in objects.drain(..) {
                pointers.extend(self.memory.words(addr, size, code.pointer_bits));
            }
            for pointer in pointers.drain(..) {
                if let Some((&addr, object)) = allocated.range(..=pointer).next_back()
                    && pointer - addr <= object.size
                    && marked.insert(addr)
                {
                    objects.push((addr, object.size));
                }
            }
        }
        let leaked =
            allocated.iter().find(|(addr, object)| object.on_heap && !marked.contains(addr));
        leaked.map_or(0, |(&addr, _)| addr)
    }
}
