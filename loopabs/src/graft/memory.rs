// SPDX-License-Identifier: Apache-2.0
//! Lowers the statements that only memory abstraction has, and the accesses that it affects.

use cfa::{EdgeId, IntTy, NodeId, Op};

use super::lazy_havoc::Cursor;
use super::{Context, Grafter, Role, Tag};
use crate::augment::Guess;
use crate::summary::{Guard, MemoryStmt, Stmt, Summary};

impl<'p> Grafter<'p> {
    /// Declares the ranges that the statements of a loop's summary havoc.
    pub(super) fn declare_ranges(&mut self, site: usize, stmts: &[Stmt]) {
        for stmt in stmts {
            match stmt {
                &Stmt::Memory(MemoryStmt::HavocRange { region, low, high }) => {
                    self.lazy_havoc.declare(&mut self.out, region, (site, [low, high]));
                }
                Stmt::If(_, then, otherwise) => {
                    self.declare_ranges(site, then);
                    self.declare_ranges(site, otherwise);
                }
                _ => {}
            }
        }
    }

    /// The location at which the ranges are initialised. It follows the zeroing of static objects,
    /// which encodings recognise only at the very beginning.
    pub(super) fn start(&self) -> NodeId {
        let program = self.program;
        let main = program.func(program.main).body.map(|body| body.entry);
        let mut node = program.entry;
        while Some(node) != main
            && let [edge] = program.node(node).leaving[..]
            && let Op::Zero { .. } = program.edge(edge).op
        {
            node = program.edge(edge).dst;
        }
        node
    }

    /// Appends the initialisation of the ranges to the copy of [`Grafter::start`].
    pub(super) fn initialise_ranges(&mut self, original: NodeId, at: NodeId) -> NodeId {
        let func = self.program.node(original).func;
        let (span, tag) = (self.program.func(func).span, Tag::summary(None));
        let mut cursor = Cursor { out: &mut self.out, at, func, span, tag };
        self.lazy_havoc.initialise(&mut cursor);
        cursor.at
    }

    /// Appends what must precede the copy of an edge.
    pub(super) fn prepare(
        &mut self,
        within: Option<Context<'p>>,
        id: EdgeId,
        mut at: NodeId,
    ) -> NodeId {
        let (program, edge) = (self.program, self.program.edge(id));
        let ty = match edge.op {
            Op::Load { var, .. } => program.var(var).ty,
            Op::Store { value, .. } => program.exprs.ty(value),
            _ => return at,
        };
        if let Some(cx) = within {
            let attached = &self.replacements[cx.replacement].before;
            let attached = attached.iter().filter(|(edge, ..)| *edge == id);
            for (_, summary, stmt) in Vec::from_iter(attached.copied()) {
                at = self.stmt(cx, summary, stmt, at);
            }
        }
        let (func, span) = (program.node(edge.src).func, edge.span);
        let tag = Tag::summary(within.and_then(|cx| cx.approximation));
        let mut cursor = Cursor { out: &mut self.out, at, func, span, tag };
        self.lazy_havoc.access(&mut cursor, &edge.op, ty);
        cursor.at
    }

    pub(super) fn memory_stmt(
        &mut self,
        cx: Context<'p>,
        summary: &'p Summary,
        stmt: &'p MemoryStmt,
        at: NodeId,
    ) -> NodeId {
        match *stmt {
            MemoryStmt::Load { var, ty, addr, region } => {
                let (var, addr) = (self.renamed(cx, var), self.expr(cx, summary, addr));
                self.access(cx, at, Op::Load { var, addr, region }, ty)
            }
            MemoryStmt::Store { addr, value, region } => {
                let ty = summary.exprs.ty(value);
                let [addr, value] = [addr, value].map(|id| self.expr(cx, summary, id));
                self.access(cx, at, Op::Store { addr, value, region }, ty)
            }
            MemoryStmt::HavocRange { region, low, high } => {
                let bounds = [low, high].map(|id| self.expr(cx, summary, id));
                let mut cursor = cx.cursor(&mut self.out, at);
                self.lazy_havoc.havoc(&mut cursor, region, (cx.site, [low, high]), bounds);
                cursor.at
            }
            MemoryStmt::Check(claim, holds) => {
                let guess = Guess { site: cx.site, claim };
                self.assert(cx, summary, Guard::Expr(holds), Some(guess), at)
            }
            MemoryStmt::Before(edge, ref stmt) => {
                self.replacements[cx.replacement].before.push((edge, summary, stmt));
                at
            }
        }
    }

    fn access(&mut self, cx: Context<'p>, at: NodeId, op: Op, ty: IntTy) -> NodeId {
        let mut cursor = cx.cursor(&mut self.out, at);
        self.lazy_havoc.access(&mut cursor, &op, ty);
        cursor.append(op);
        cursor.at
    }
}

impl Context<'_> {
    fn cursor(self, out: &mut cfa::Rewriter<Tag>, at: NodeId) -> Cursor<'_> {
        let (func, span) = (self.statement.func, self.statement.span);
        Cursor { out, at, func, span, tag: self.tag(Role::Summary) }
    }
}
