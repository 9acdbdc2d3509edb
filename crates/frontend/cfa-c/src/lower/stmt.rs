// SPDX-License-Identifier: Apache-2.0
//! Lowering of statements.

use c_sema::TypeSite;
use cfa::ir::{CmpOp, ExprKind, HavocOrigin, Op};
use cfa::{LoopKind, LoopStatement, NodeId, SiteKind};
use itertools::Itertools;

use crate::ast::{CaseLabel, ExprRef, Jump, Range, Stmt, StmtRef};
use crate::error::ParseError;
use crate::types::Type;

use super::loop_sites::Header;
use super::lvalue::Place;
use super::{Alive, Block, Lower, Switch, Val};

impl<'a> Lower<'a> {
    /// Lowers a statement inside an expression, turning parse errors into unsupported edges.
    pub(super) fn nested_stmt(&mut self, at: StmtRef) {
        if let Err(ParseError { construct, .. }) = self.stmt(at) {
            self.unsupported(construct, self.ast().stmt_range(at));
        }
    }

    pub(super) fn stmt(&mut self, at: StmtRef) -> Result<(), ParseError> {
        let range = self.ast().stmt_range(at);
        self.checks.statement = range;
        // Selection and iteration statements are blocks (C17 6.8.4p3, 6.8.5p5).
        let depth = self.cx.blocks.len();
        if matches!(
            self.ast().stmt(at),
            Stmt::If(..) | Stmt::Switch(..) | Stmt::While(..) | Stmt::DoWhile(..)
        ) {
            self.cx.blocks.push(Block::of(range));
        }
        self.begin_goto_site(at);
        self.clean_up_before(self.ast().stmt(at));
        match self.ast().stmt(at) {
            Stmt::Empty => {}
            Stmt::Expr(expr) => self.discard(*expr),
            Stmt::Decl(decl) => {
                self.evaluate_type(TypeSite::Specifiers(at));
                self.declaration(decl);
            }
            Stmt::Block(stmts) => {
                let alive = self.cx.alive;
                self.cx.blocks.push(Block::of(range));
                for stmt in stmts {
                    self.stmt(*stmt)?;
                }
                self.leave_block();
                self.cx.alive = alive;
            }
            Stmt::If(arms, otherwise) => self.if_chain(arms, *otherwise, range)?,
            Stmt::While(cond, body) => {
                let (head, start, after) = (self.fresh(), self.fresh(), self.fresh());
                let latch = self.enter_loop(head, range);
                self.loop_statement(LoopKind::PreTest, *body, range);
                let (kind, body) = (SiteKind::While, *body);
                self.begin_site(Header { kind, range, init: None, body, test: head, start, after });
                self.branch(*cond, start, after);
                self.cur = start;
                self.body(body, after, latch)?;
                self.edge(self.cur, latch, Op::Skip, range);
                self.end_site();
                self.cur = after;
            }
            Stmt::DoWhile(body, cond) => {
                let (head, test, after) = (self.fresh(), self.fresh(), self.fresh());
                let latch = self.enter_loop(head, range);
                self.loop_statement(LoopKind::PostTest, *body, range);
                let (kind, body) = (SiteKind::DoWhile, *body);
                self.begin_site(Header { kind, range, init: None, body, test, start: head, after });
                self.body(body, after, test)?;
                self.flow_to(test, range);
                self.branch(*cond, latch, after);
                self.end_site();
                self.cur = after;
            }
            Stmt::For { init, cond, step, body } => {
                self.for_loop(*init, *cond, *step, *body, range)?
            }
            Stmt::Switch(value, body) => self.switch(*value, *body, range)?,
            Stmt::Case(value, stmts) => {
                self.case(*value, range)?;
                for stmt in stmts {
                    self.stmt(*stmt)?;
                }
            }
            Stmt::Labeled(name, inner) => {
                self.place_label(*name, range)?;
                self.checks.last_label = range.0;
                if name.0.starts_with("__CPROVER_ASYNC_") {
                    let thread =
                        cfa::Construct::from(format!("the thread at the label '{}'", name.0));
                    self.unsupported(cfa::Construct::Interfering(thread.into()), range);
                }
                if self.checks.has_memory() {
                    // A jump to the label leaves the labelled block.
                    self.emit(Op::Skip, range);
                }
                self.stmt(*inner)?;
            }
            Stmt::Goto(name) => {
                self.label(*name);
                self.cx.gotos.push((self.cur, *name, self.cx.alive, range));
                self.cur = self.fresh();
            }
            Stmt::GotoValue(value) => self.goto_value(*value, range),
            &Stmt::Jump { jump, skipped, .. } => {
                let (targets, mistake) = match jump {
                    Jump::Break => (&self.cx.breaks, "break outside of a loop or switch"),
                    Jump::Continue => (&self.cx.continues, "continue outside of a loop"),
                };
                match targets.iter().nth_back(skipped) {
                    Some(&node) => self.jump(node, range),
                    None => return Err(ParseError::new(range.0, mistake, "remove it")),
                }
            }
            Stmt::Defer(inner) => self.defer(*inner),
            Stmt::Unparsed(body) => self.unparsed_body(body, range),
            Stmt::Return(value) => self.return_stmt(*value, range),
            Stmt::Unsupported(what) => self.unsupported(*what, range),
        }
        self.cx.blocks.truncate(depth);
        self.end_goto_sites(at);
        Ok(())
    }

    /// Records the current node as a loop head.
    fn loop_statement(&mut self, kind: LoopKind, body: StmtRef, range: Range) {
        let (first, block) = match self.ast().stmt(body) {
            Stmt::Block(stmts) => (stmts.first().copied(), !stmts.is_empty()),
            _ => (None, false),
        };
        let body = self.span(self.ast().stmt_range(first.unwrap_or(body)));
        let span = self.span(range);
        self.loop_statements.push(LoopStatement { head: self.cur, span, kind, body, block });
        self.attach_measure();
    }

    fn body(
        &mut self,
        body: StmtRef,
        on_break: NodeId,
        on_continue: NodeId,
    ) -> Result<(), ParseError> {
        self.cx.breaks.push(on_break);
        self.cx.continues.push(on_continue);
        let done = self.substatement(body);
        self.cx.breaks.pop();
        self.cx.continues.pop();
        done
    }

    /// Lowers the body of a loop, which is a block of its own even without braces (C17 6.8.5p5).
    fn substatement(&mut self, at: StmtRef) -> Result<(), ParseError> {
        if !matches!(self.ast().stmt(at), Stmt::Expr(_)) {
            return self.stmt(at);
        }
        self.cx.blocks.push(Block::of(self.ast().stmt_range(at)));
        let done = self.stmt(at);
        self.cx.blocks.pop();
        done
    }

    fn if_chain(
        &mut self,
        arms: &[(ExprRef, StmtRef)],
        otherwise: Option<StmtRef>,
        range: Range,
    ) -> Result<(), ParseError> {
        let after = self.fresh();
        for (cond, then) in arms {
            let (yes, no) = (self.fresh(), self.fresh());
            self.branch(*cond, yes, no);
            self.cur = yes;
            self.stmt(*then)?;
            self.edge(self.cur, after, Op::Skip, range);
            self.cur = no;
        }
        if let Some(otherwise) = otherwise {
            self.stmt(otherwise)?;
        }
        self.flow_to(after, range);
        Ok(())
    }

    fn for_loop(
        &mut self,
        init: Option<StmtRef>,
        cond: Option<ExprRef>,
        step: Option<ExprRef>,
        body: StmtRef,
        range: Range,
    ) -> Result<(), ParseError> {
        let alive = self.cx.alive;
        self.cx.blocks.push(Block::of(range));
        if let Some(init) = init {
            self.stmt(init)?;
        }
        let (head, start, next, after) = (self.fresh(), self.fresh(), self.fresh(), self.fresh());
        let latch = self.enter_loop(head, range);
        self.loop_statement(LoopKind::PreTest, body, range);
        self.begin_site(Header {
            kind: SiteKind::For,
            range,
            init,
            body,
            test: head,
            start,
            after,
        });
        match cond {
            Some(cond) => self.branch(cond, start, after),
            None => self.edge(self.cur, start, Op::Skip, range),
        }
        self.cur = start;
        self.body(body, after, next)?;
        self.flow_to(next, range);
        if let Some(step) = step {
            self.discard(step);
        }
        self.edge(self.cur, latch, Op::Skip, range);
        self.end_site();
        self.cur = after;
        self.leave_block();
        self.cx.alive = alive;
        Ok(())
    }

    fn switch(&mut self, value: ExprRef, body: StmtRef, range: Range) -> Result<(), ParseError> {
        let value_range = self.expr_range(value);
        let value = self.value(value);
        // Otherwise the labels are converted to the type of a placeholder.
        let is_scalar = matches!(value, Val::Int(..));
        let mut value = self.promoted(value, value_range);
        if !matches!(self.exprs.get(value).kind, ExprKind::Const(_) | ExprKind::Var(_)) {
            value = self.saved(value, value_range);
        }
        let ty = self.exprs.ty(value);
        let dispatch = self.cur;
        let after = self.fresh();
        self.cx.switches.push(Switch { ty: Some(Type::Int(ty)), ..Switch::default() });
        self.cx.breaks.push(after);
        // Code before the first label is unreachable.
        self.cur = self.fresh();
        let done = self.stmt(body);
        self.cx.breaks.pop();
        let switch = self.cx.switches.pop().expect("pushed above");
        done?;
        self.edge(self.cur, after, Op::Skip, range);
        self.cur = dispatch;
        if switch.unsupported {
            self.unsupported("case label that is not constant", range);
        }
        if is_scalar && let Some(case) = switch.cases.iter().duplicates_by(|case| case.0).next() {
            return Err(ParseError::new(case.3.0, "a second label with this value", "remove one"));
        }
        let alive = self.cx.alive;
        for (label, to, node, range, alive_there) in switch.cases {
            let cond = match to {
                None => self.exprs.cmp(CmpOp::Eq, value, label),
                Some(to) => {
                    let (from, to) = (
                        self.exprs.cmp(CmpOp::Le, label, value),
                        self.exprs.cmp(CmpOp::Le, value, to),
                    );
                    self.exprs.and(from, to)
                }
            };
            let (taken, next) = (self.fresh(), self.fresh());
            self.assume(cond, taken, next, range);
            self.jump_into(taken, node, alive, alive_there, range);
            self.cur = next;
        }
        let (node, alive_there) = switch.default.unwrap_or((after, alive));
        self.jump_into(self.cur, node, alive, alive_there, range);
        self.cur = after;
        Ok(())
    }

    fn case(&mut self, value: Option<CaseLabel>, range: Range) -> Result<(), ParseError> {
        let last = value.map(|(from, to)| to.unwrap_or(from));
        let label_range = (range.0, last.map_or(range.0, |last| self.expr_range(last).1));
        let node = self.fresh();
        self.flow_to(node, label_range);
        let Some(ty) = self.cx.switches.last().and_then(|switch| switch.ty.clone()) else {
            return Err(ParseError::new(range.0, "a case label outside of a switch", "remove it"));
        };
        // Labels are constants and are not evaluated here.
        let mut constant = |value: ExprRef| {
            self.cur = self.fresh();
            let found = self.value(value);
            let label = self.convert_int(found, &ty, label_range);
            self.cur = node;
            self.exprs.as_const(label).is_some().then_some(label)
        };
        let label = value.map(|(from, to)| (constant(from), to.map(&mut constant)));
        let alive = self.cx.alive;
        let switch = self.cx.switches.last_mut().expect("checked above");
        match label {
            Some((Some(from), None)) => switch.cases.push((from, None, node, label_range, alive)),
            Some((Some(from), Some(Some(to)))) => {
                switch.cases.push((from, Some(to), node, label_range, alive))
            }
            Some(_) => switch.unsupported = true,
            None => switch.default = Some((node, alive)),
        }
        Ok(())
    }

    fn return_stmt(&mut self, value: Option<ExprRef>, range: Range) {
        if let Some(value) = value {
            self.note_tail_call(value);
        }
        match (value, self.cx.ret_var) {
            (Some(value), Some(var)) => {
                let ty = self.cx.ret.clone();
                self.note_returned_copy(value, var, &ty);
                let value = self.value(value);
                let value = self.convert_implicitly(value, &ty, range);
                self.store(var, value, range);
                self.check_result(range);
            }
            (Some(value), None)
                if matches!(self.cx.ret, Type::Record(_)) || self.cx.ret.is_multiword() =>
            {
                return self.return_record(value, range);
            }
            (Some(value), None) => self.discard(value),
            (None, Some(var)) => {
                self.emit(Op::Havoc { var, origin: HavocOrigin::Uninitialised }, range)
            }
            (None, None) => {}
        }
        self.clean_up_function(Val::Void, range);
        self.check_may_return(range);
        let exit = self.cx.exit;
        self.jump(exit, range);
    }

    /// Emits a jump, havocking the variables whose declarations it bypasses.
    pub(super) fn jump_into(
        &mut self,
        from: NodeId,
        to: NodeId,
        alive: Alive,
        alive_there: Alive,
        range: Range,
    ) {
        let before = std::mem::replace(&mut self.cur, from);
        if self.sites.wanted() {
            // The rest of a `goto` does not belong to the loop statements that it leaves.
            self.emit(Op::Skip, range);
        }
        for lifetime in self.cx.declarations.bypassed(alive, alive_there) {
            self.start_lifetime(&lifetime, false, range);
        }
        self.edge(self.cur, to, Op::Skip, range);
        self.cur = before;
    }

    /// A GNU statement expression.
    pub(super) fn statement_expression(&mut self, stmts: &[StmtRef]) -> Val {
        let alive = self.cx.alive;
        let range = stmts.first().zip(stmts.last());
        let range = range
            .map(|(first, last)| (self.ast().stmt_range(*first).0, self.ast().stmt_range(*last).1));
        self.cx.blocks.push(Block { has_value: true, ..Block::of(range.unwrap_or_default()) });
        let mut value = Val::Void;
        for (at, stmt) in stmts.iter().enumerate() {
            if at + 1 == stmts.len() {
                value = self.last_statement(*stmt);
            } else {
                self.nested_stmt(*stmt);
                self.release_from_obstack(*stmt);
            }
        }
        // A structure must outlive the objects of the block.
        if let Val::Aggregate(from @ Place::Memory(_), ty) = &value {
            let inner = self.cx.blocks.pop();
            let copy = self.value_place(ty, range.unwrap_or_default());
            self.cx.blocks.extend(inner);
            self.copy(&copy, from, ty, range.unwrap_or_default());
            value = Val::Aggregate(copy, ty.clone());
        }
        let value = self.saved_from_cleanups(value, range.unwrap_or_default());
        // An assignment would take over the last operation, and move it out of the block.
        if matches!(value, Val::Int(result, _) if self.last_result(result).is_some()) {
            self.emit(Op::Skip, range.unwrap_or_default());
        }
        self.leave_block();
        self.cx.alive = alive;
        value
    }

    /// The last statement of a statement expression, whose value is that of the whole.
    pub(super) fn last_statement(&mut self, at: StmtRef) -> Val {
        match self.ast().stmt(at) {
            Stmt::Expr(expr) => self.value(*expr),
            Stmt::Labeled(name, inner) => {
                self.labeled_value(*name, *inner, self.ast().stmt_range(at))
            }
            _ => {
                self.nested_stmt(at);
                Val::Void
            }
        }
    }
}
