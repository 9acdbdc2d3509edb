// SPDX-License-Identifier: Apache-2.0
//! Per-function lowering state (labels, loops, switches, live objects) and feedback between passes.

use std::rc::Rc;
use std::sync::Arc;

use c_expand::{Alive, Declarations};
use cfa::{ExprId, FuncId, NodeId, VarId};
use rustc_hash::FxHashMap;

use crate::ast::{ExprRef, LabelName, Range};
use crate::types::Type;

use super::computed_gotos::ComputedGoto;
use super::object::LifetimeStart;

pub(super) struct Label {
    pub(super) node: NodeId,
    /// The locals in scope at the label, and its source offset; `None` until the label's definition has
    /// been lowered.
    pub(super) defined: Option<(Alive, u32)>,
}

#[derive(Default)]
pub(super) struct Switch {
    /// The `case` labels, as (constant, upper end of a GNU case range, target node, source range,
    /// locals in scope).
    pub(super) cases: Vec<(ExprId, Option<ExprId>, NodeId, Range, Alive)>,
    pub(super) default: Option<(NodeId, Alive)>,
    pub(super) ty: Option<Type>,
    pub(super) unsupported: bool,
}

/// A block, which bounds the lifetimes of its objects.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(super) struct Block {
    pub(super) range: Range,
    /// Whether the block belongs to a statement expression.
    pub(super) has_value: bool,
}

impl Block {
    pub(super) fn of(range: Range) -> Self {
        Self { range, has_value: false }
    }
}

/// The state of lowering the current function.
pub(super) struct Cx<'a> {
    pub(super) func: FuncId,
    /// The source offset of the definition.
    pub(super) start: u32,
    pub(super) name: Arc<str>,
    pub(super) ret: Type,
    pub(super) ret_var: Option<VarId>,
    /// The hidden parameter for variadic arguments, if they can be read.
    pub(super) arguments: Option<VarId>,
    /// The hidden parameter with the address at which a large structure result is stored.
    pub(super) ret_address: Option<VarId>,
    pub(super) exit: NodeId,
    /// The arguments as they were at the entry, if the size of the result is checked.
    pub(super) saved_arguments: Vec<super::Val>,
    /// The last call so far that has the attribute `musttail`.
    pub(super) tail_call: Option<Range>,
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
    pub(super) declarations: Declarations<Rc<LifetimeStart>>,
    pub(super) alive: Alive,
    pub(super) cleanups: Vec<super::implicit_calls::Cleanup>,
    /// Pending gotos: source node, target label, locals in scope.
    pub(super) gotos: Vec<(NodeId, LabelName<'a>, Alive, Range)>,
    /// The labels whose addresses are taken, with the addresses.
    pub(super) label_addresses: Vec<(LabelName<'a>, ExprId)>,
    pub(super) computed_gotos: Vec<ComputedGoto>,
    pub(super) vforks: Vec<super::vfork::Vfork>,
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
            saved_arguments: Vec::new(),
            tail_call: None,
            blocks: Vec::new(),
            lengths: FxHashMap::default(),
            labels: FxHashMap::default(),
            breaks: Vec::new(),
            continues: Vec::new(),
            switches: Vec::new(),
            temporaries: 0,
            declarations: Declarations::default(),
            alive: Alive::NONE,
            cleanups: Vec::new(),
            gotos: Vec::new(),
            label_addresses: Vec::new(),
            computed_gotos: Vec::new(),
            vforks: Vec::new(),
        }
    }
}
