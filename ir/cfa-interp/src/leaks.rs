// SPDX-License-Identifier: Apache-2.0
//! Leak detection by a conservative mark phase (Boehm and Weiser, 1988).

use cfa::{AllocKind, FuncId, Op, Program, Roots, Scope, VarId};
use rustc_hash::FxHashSet;

use crate::Interpreter;
use crate::code::{Reg, Registers};

/// The registers that may keep heap objects reachable; empty unless leaks are checked.
#[derive(Clone, Debug, Default)]
pub(crate) struct RootTable {
    registers: Vec<(Role, Reg)>,
    /// The function of each edge.
    functions: Vec<FuncId>,
    /// The functions whose registers are saved at each call of them.
    recursive: FxHashSet<FuncId>,
}

#[derive(Clone, Copy, Debug)]
enum Role {
    /// The register holds a variable of the C source with this scope. Temporaries are not roots,
    /// since they may hold stale pointers.
    Variable(Scope),
    /// The address of an object on the stack of a function.
    StackObject(FuncId),
    /// The vector `argv`.
    Arguments,
}

impl RootTable {
    pub(crate) fn new(
        program: &Program,
        registers: &Registers,
        recursive: impl Iterator<Item = FuncId>,
    ) -> Self {
        if program.heap_counter.is_none() {
            return Self::default();
        }
        let named = program.vars.iter().enumerate().filter(|(_, var)| !var.temporary);
        let variables = named.map(|(index, var)| (Role::Variable(var.scope), VarId::new(index)));
        let stack = program.edges.iter().filter_map(|edge| match edge.op {
            Op::Alloc { kind, .. } if kind == AllocKind::Heap || kind.is_supplied() => None,
            Op::Alloc { var, kind: AllocKind::Arguments, .. } => Some((Role::Arguments, var)),
            Op::Alloc { var, .. } => Some((Role::StackObject(program.node(edge.src).func), var)),
            _ => None,
        });
        let register = |(role, var)| Some((role, registers.find(var)?));
        Self {
            registers: variables.chain(stack).filter_map(register).collect(),
            functions: program.edges.iter().map(|edge| program.node(edge.src).func).collect(),
            recursive: recursive.collect(),
        }
    }
}

impl Interpreter {
    /// The roles and contents of the roots in the outer activations of recursive functions. `stack`
    /// has the active functions, outermost first.
    fn saved_roots(&self, stack: &[FuncId]) -> Vec<(Role, u64)> {
        let table = &self.code.roots;
        let mut active = FxHashSet::from_iter([stack[0]]);
        let (mut roots, mut saved) = (Vec::new(), &self.saved[..]);
        for &callee in stack[1..].iter().filter(|callee| table.recursive.contains(callee)) {
            let frame = self.code.registers.frames[callee.index()];
            let (contents, rest) = saved.split_at(frame.end - frame.start);
            saved = rest;
            if active.insert(callee) {
                // The outermost call has saved what a finished activation left behind.
                continue;
            }
            for &(role, reg) in &table.registers {
                if (frame.start..frame.end).contains(&(reg as usize)) {
                    roots.push((role, contents[reg as usize - frame.start]));
                }
            }
        }
        roots
    }

    /// The address of the first heap object that is unreachable from `roots`, or 0.
    pub(crate) fn find_leak(&self, roots: Roots, current: FuncId) -> u64 {
        let (code, allocated) = (&self.code, &self.memory.allocated);
        let (mut active, mut objects, mut pointers) =
            (FxHashSet::<FuncId>::default(), Vec::new(), Vec::<u64>::new());
        // A pointer to a stack object keeps nothing alive: the object is a root while its frame is.
        let mut stack_objects: Vec<u64> = Vec::new();
        if roots != Roots::None {
            objects.extend(&code.global_objects);
        }
        let registers = code.roots.registers.iter();
        let mut contents =
            Vec::from_iter(registers.map(|&(role, reg)| (role, self.content(reg) as u64)));
        if roots == Roots::StaticAndStack {
            let callers =
                self.active_calls().into_iter().map(|call| code.roots.functions[call.index()]);
            let stack = Vec::from_iter(callers.chain([current]));
            contents.extend(self.saved_roots(&stack));
            active.extend(stack);
            objects.extend(active.iter().flat_map(|func| &code.local_objects[func.index()]));
        }
        for (role, content) in contents {
            let is_root = match role {
                Role::Variable(Scope::Global) | Role::Arguments => roots != Roots::None,
                Role::Variable(Scope::Local(func)) | Role::StackObject(func) => {
                    active.contains(&func)
                }
            };
            match role {
                _ if !is_root => {}
                Role::StackObject(_) | Role::Arguments => stack_objects.push(content),
                // A register may hold a sign-extended address, or a union of two.
                _ => pointers.extend([content, content & 0xffff_ffff, content >> 32]),
            }
        }
        objects.extend(
            stack_objects.iter().filter_map(|addr| Some((*addr, allocated.get(addr)?.size))),
        );
        let mut marked = FxHashSet::default();
        while !(objects.is_empty() && pointers.is_empty()) {
            for (addr, size) in objects.drain(..) {
                pointers.extend(self.memory.words(addr, size, code.pointer_bits));
            }
            for pointer in pointers.drain(..) {
                // The models keep the program's pointers in storage of the library.
                if let Some((&addr, object)) = allocated.range(..=pointer).next_back()
                    && (object.kind == AllocKind::Heap || object.kind.is_supplied())
                    && pointer - addr <= object.size
                    && marked.insert(addr)
                {
                    objects.push((addr, object.size));
                }
            }
        }
        let leaked = allocated
            .iter()
            .find(|(addr, object)| object.kind == AllocKind::Heap && !marked.contains(addr));
        leaked.map_or(0, |(&addr, _)| addr)
    }
}
