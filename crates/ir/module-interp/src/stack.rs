// SPDX-License-Identifier: Apache-2.0
//! The variables and local objects of one thread.

use cfa::{FuncId, Module, NodeId, ObjectId, Scope, VarId};
use rustc_hash::FxHashMap;

use crate::objects::Value;

/// Where each variable is kept.
pub(crate) struct Slots {
    /// The scope of each variable, and its position among those of that scope.
    of_variables: Vec<(Scope, usize)>,
    /// The number of the locals of each function.
    frame_sizes: Vec<usize>,
    globals: usize,
}

impl Slots {
    pub(crate) fn new(module: &Module) -> Self {
        let (mut frame_sizes, mut globals) = (vec![0; module.funcs.len()], 0);
        let mut of_variables = Vec::new();
        for var in &module.vars {
            let count = match var.scope {
                Scope::Global => &mut globals,
                Scope::Local(func) => &mut frame_sizes[func.index()],
            };
            of_variables.push((var.scope, *count));
            *count += 1;
        }
        Self { of_variables, frame_sizes, globals }
    }

    /// The position of a variable in its frame, or among the globals.
    pub(crate) fn position(&self, var: VarId) -> usize {
        self.of_variables[var.index()].1
    }
}

/// An activation of a function.
#[derive(Clone)]
pub(crate) struct Frame {
    /// The index of the call edge; none for the first function of a thread.
    pub(crate) call: Option<usize>,
    pub(crate) func: FuncId,
    pub(crate) locals: Vec<Value>,
    /// How many local objects the thread had at the call.
    pub(crate) objects: usize,
}

#[derive(Clone, Default)]
pub(crate) struct Stack {
    /// The values of the global variables.
    pub(crate) globals: Vec<Value>,
    pub(crate) frames: Vec<Frame>,
    /// The latest instance of each declared object that has one besides its first.
    pub(crate) instances: FxHashMap<ObjectId, usize>,
    /// The latest object that each allocation on the stack has created, by its edge, if inputs are open.
    pub(crate) allocations: FxHashMap<usize, usize>,
    /// The objects of the active functions.
    pub(crate) objects: Vec<usize>,
}

impl Stack {
    /// The frames from the innermost one, which is at `node`, each with the node at which it goes on.
    pub(crate) fn frames_at(
        &self,
        module: &Module,
        node: NodeId,
    ) -> impl Iterator<Item = (NodeId, &Frame)> {
        self.frames.iter().rev().scan(node, |node, frame| {
            let outer = frame.call.map_or(*node, |call| module.graph.edges[call].dst);
            Some((std::mem::replace(node, outer), frame))
        })
    }

    /// A stack with an activation of `func`, in which all variables are 0.
    pub(crate) fn new(slots: &Slots, func: FuncId) -> Self {
        let mut stack = Self { globals: vec![Value::default(); slots.globals], ..Self::default() };
        stack.push(slots, None, func);
        stack
    }

    pub(crate) fn push(&mut self, slots: &Slots, call: Option<usize>, func: FuncId) {
        let locals = vec![Value::default(); slots.frame_sizes[func.index()]];
        self.frames.push(Frame { call, func, locals, objects: self.objects.len() });
    }

    /// The index of the latest instance of a declared object.
    pub(crate) fn instance(&self, object: ObjectId) -> usize {
        self.instances.get(&object).copied().unwrap_or(object.index())
    }

    /// The value of a variable; of a local one in the latest activation of its function, if there is one.
    pub(crate) fn get(&self, slots: &Slots, var: VarId) -> Value {
        match slots.of_variables[var.index()] {
            (Scope::Global, at) => self.globals[at],
            (Scope::Local(func), at) => {
                let frame = self.frames.iter().rfind(|frame| frame.func == func);
                frame.map_or(Value::default(), |frame| frame.locals[at])
            }
        }
    }

    pub(crate) fn set(&mut self, slots: &Slots, var: VarId, value: Value) {
        match slots.of_variables[var.index()] {
            (Scope::Global, at) => self.globals[at] = value,
            (Scope::Local(func), at) => {
                if let Some(frame) = self.frames.iter_mut().rfind(|frame| frame.func == func) {
                    frame.locals[at] = value;
                }
            }
        }
    }
}
