// SPDX-License-Identifier: Apache-2.0
//! Per-function lowering state (labels, loops, switches, live objects) and feedback between passes.

use std::rc::Rc;
use std::sync::Arc;

use cfa::ids::{ExprId, FuncId, NodeId, VarId};
use rustc_hash::FxHashMap;

use crate::ast::{ExprRef, LabelName, Range};
use crate::types::Type;

use super::object::LifetimeStart;

pub(super) struct Label {
    pub(super) node: NodeId,
    /// The variables alive at the label, once it is defined.
    pub(super) defined: Option<Alive>,
}

/// The set of locals in scope, as an index into [`Cx::declarations`]; 0 if empty.
pub(super) type Alive = u32;

#[derive(Default)]
pub(super) struct Switch {
    /// The case constants or ranges, with their targets.
    pub(super) cases: Vec<(ExprId, Option<ExprId>, NodeId, Range, Alive)>,
    pub(super) default: Option<(NodeId, Alive)>,
    pub(super) ty: Option<Type>,
    pub(super) unsupported: bool,
}

/// A block, which bounds the lifetimes of its objects.
pub(super) struct Block {
    pub(super) range: Range,
    /// Whether it is that of a statement expression.
    pub(super) has_value: bool,
}

impl Block {
    pub(super) fn of(range: Range) -> Self {
        Self { range, has_value: false }
    }
}

/// The function that is being lowered.
pub(super) struct Cx<'a> {
    pub(super) func: FuncId,
    /// The source offset of the definition.
    pub(super) start: u32,
    pub(super) name: Arc<str>,
    pub(super) ret: Type,
    pub(super) ret_var: Option<VarId>,
    /// The hidden parameter for variadic arguments, if they can be read.
    pub(super) arguments: Option<VarId>,
    /// The hidden parameter for a large result.
    pub(super) ret_address: Option<VarId>,
    pub(super) exit: NodeId,
    /// The open blocks: the whole definition, its body, and those within that.
    pub(super) blocks: Vec<Block>,
    /// The values of the lengths of variable-length arrays. Each reads a variable that is written
    /// only where its type is declared.
    pub(super) lengths: FxHashMap<ExprRef, ExprId>,
    pub(super) labels: FxHashMap<LabelName<'a>, Label>,
    pub(super) breaks: Vec<NodeId>,
    pub(super) continues: Vec<NodeId>,
    pub(super) switches: Vec<Switch>,
    pub(super) temporaries: u32,
    /// A parent-pointer tree of declarations: predecessor in scope, depth and lifetime start.
    pub(super) declarations: Vec<(Alive, u32, Rc<LifetimeStart>)>,
    pub(super) alive: Alive,
    pub(super) cleanups: Vec<super::implicit_calls::Cleanup>,
    /// Pending gotos: source node, target label, locals in scope.
    pub(super) gotos: Vec<(NodeId, LabelName<'a>, Alive, Range)>,
    /// The labels whose addresses are taken, with the addresses.
    pub(super) label_addresses: Vec<(LabelName<'a>, ExprId)>,
    /// Pending computed gotos: source node, target address, locals in scope.
    pub(super) computed_gotos: Vec<(NodeId, ExprId, Alive, Range)>,
}

impl Cx<'_> {
    pub(super) fn new(
        func: FuncId,
        name: Arc<str>,
        ret: Type,
        ret_var: Option<VarId>,
        exit: NodeId,
    ) -> Self {
        Cx {
            func,
            start: 0,
            name,
            ret,
            ret_var,
            arguments: None,
            ret_address: None,
            exit,
            blocks: Vec::new(),
            lengths: FxHashMap::default(),
            labels: FxHashMap::default(),
            breaks: Vec::new(),
            continues: Vec::new(),
            switches: Vec::new(),
            temporaries: 0,
            declarations: vec![(0, 0, LifetimeStart::Nothing.into())],
            alive: 0,
            cleanups: Vec::new(),
            gotos: Vec::new(),
            label_addresses: Vec::new(),
            computed_gotos: Vec::new(),
        }
    }

    /// Adds an object to the locals in scope.
    pub(super) fn declared(&mut self, lifetime: LifetimeStart) -> Alive {
        let depth = self.declarations[self.alive as usize].1 + 1;
        self.declarations.push((self.alive, depth, lifetime.into()));
        u32::try_from(self.declarations.len() - 1).expect("fewer declarations than bytes")
    }

    /// The objects whose declarations a jump bypasses while entering their scope.
    pub(super) fn bypassed(&self, mut from: Alive, mut to: Alive) -> Vec<Rc<LifetimeStart>> {
        let mut found = Vec::new();
        while from != to {
            let ((from_up, from_depth, _), (to_up, to_depth, lifetime)) =
                (&self.declarations[from as usize], &self.declarations[to as usize]);
            if from_depth > to_depth {
                from = *from_up;
            } else {
                found.push(lifetime.clone());
                to = *to_up;
            }
        }
        found
    }
}
