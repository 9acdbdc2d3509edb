// SPDX-License-Identifier: Apache-2.0
//! Leak detection by a conservative mark phase (Boehm and Weiser, 1988).

use cfa::{AllocKind, Op, Program, Roots, Scope, VarId};
use rustc_hash::FxHashSet;

use crate::Interpreter;
use crate::interpreter::{State, size_of_type};

impl Interpreter {
    /// The address of the first heap object that is unreachable from `roots`.
    pub(crate) fn find_leak(&mut self, program: &Program, roots: Roots) -> Option<u64> {
        let State { variables, saved, activations, memory, .. } = &self.state;
        self.work +=
            (program.edges.len() + variables.len() + saved.len()) / 4 + 8 * memory.objects.len();
        let is_root = |scope: Scope| match scope {
            Scope::Global => roots != Roots::None,
            Scope::Local(it) => roots == Roots::StaticAndStack && activations[it.index()] > 0,
        };
        // The models keep the program's pointers in storage of the library.
        let is_dynamic = |kind: AllocKind| kind == AllocKind::Heap || kind.is_supplied();
        // A pointer to a stack object keeps nothing alive: the object is a root while its frame is.
        let mut stack_pointers = FxHashSet::default();
        for edge in &program.edges {
            if let Op::Alloc { var, kind, .. } = edge.op
                && !is_dynamic(kind)
                && let frame = Scope::Local(program.node(edge.src).func)
                && is_root(if kind == AllocKind::Arguments { Scope::Global } else { frame })
            {
                stack_pointers.insert(var);
            }
        }
        let declared = program.objects.iter().filter(|object| is_root(object.scope));
        let mut objects = Vec::from_iter(declared.map(|object| object.addr));
        let mut pointers = Vec::new();
        let current = (0..).map(VarId::new).zip(variables.iter().copied());
        for (var, value) in current.chain(saved.iter().copied()) {
            let bits = value.number as u64;
            if stack_pointers.contains(&var) {
                objects.push(bits);
            } else if !program.var(var).temporary && is_root(program.var(var).scope) {
                // A variable may hold a sign-extended address, or a structure of two. Temporaries are
                // no roots, since they may hold stale pointers.
                pointers.extend([bits, bits & 0xffff_ffff, bits >> 32]);
            }
        }
        let (mut marked, word) = (FxHashSet::default(), size_of_type(program.machine.size_type()));
        while !(objects.is_empty() && pointers.is_empty()) {
            for object in objects.drain(..).filter_map(|address| memory.objects.get(&address)) {
                self.work += object.contents.footprint() / 2;
                pointers.extend(object.contents.words(word).filter(|&word| word != 0));
            }
            for pointer in pointers.drain(..) {
                if let Some((&address, object)) = memory.objects.range(..=pointer).next_back()
                    && object.allocation.is_some_and(is_dynamic)
                    && pointer - address <= object.size
                    && marked.insert(address)
                {
                    objects.push(address);
                }
            }
        }
        let heap = memory.objects.iter().filter(|(_, it)| it.allocation == Some(AllocKind::Heap));
        heap.map(|(&address, _)| address).find(|address| !marked.contains(address))
    }
}
