// SPDX-License-Identifier: Apache-2.0
//! From the spans of operations to the positions that a witness may name.
//!
//! A span of the CFA is any part of an expression, whereas the format knows only statements, full
//! expressions (C17 6.8p4) and calls. Their extents come from parsing the source again.

use std::cell::OnceCell;
use std::cmp::Reverse;
use std::collections::BTreeSet;

use c_syntax::ast::{Ast, Expr, ExprRef, Range, Stmt, StmtRef};
use cfa::{LoopKind, NodeId, Program, Span};

/// Finds positions in the sources of a program. A source is parsed when it is first needed.
pub(crate) struct Positions<'p> {
    pub(super) program: &'p Program,
    outlines: Vec<OnceCell<Outline<'p>>>,
}

/// Where the head of a loop is in the source.
#[derive(Clone, Copy)]
pub(super) struct LoopHead {
    pub(super) node: NodeId,
    /// The `while` or `for` statement, whose condition is evaluated next. Other loops have none.
    pub(super) pre_test_loop: Option<Span>,
    /// The first statement of each iteration. It has the same scope as the head.
    pub(super) first_statement: Span,
}

/// The parts of one source. Each list of ranges is sorted by their starts, outer ranges first.
#[derive(Default)]
struct Outline<'p> {
    /// The full expressions, and the statements without substatements.
    evaluations: Vec<Range>,
    /// The statements and declarations directly within a block, up to their first substatement.
    /// Loops are left out.
    block_items: Vec<Range>,
    /// The calls and statement expressions that may execute statements of the user.
    detours: Vec<Range>,
    /// Each label with the statement after it.
    labels: Vec<(&'p str, Range)>,
}

impl<'p> Positions<'p> {
    pub(crate) fn new(program: &'p Program) -> Self {
        let outlines = program.checked.sources.iter().map(|_| OnceCell::new()).collect();
        Self { program, outlines }
    }

    fn outline(&self, file: u32) -> &Outline<'p> {
        let text = &self.program.checked.sources[file as usize].text;
        self.outlines[file as usize].get_or_init(|| Outline::of(self.program, text))
    }

    /// The innermost full expression or statement around an operation, which a target must name.
    /// An operation outside of any, such as the end of a block, stands for itself.
    pub(crate) fn target(&self, operation: Span) -> Span {
        innermost(&self.outline(operation.file).evaluations, operation).unwrap_or(operation)
    }

    /// The statement of an operation, if each execution of the operation follows a start of the
    /// statement with no other statement in between.
    pub(super) fn statement_just_before(&self, operation: Span) -> Option<Span> {
        let Outline { block_items, detours, .. } = self.outline(operation.file);
        let statement = innermost(block_items, operation)?;
        let first = detours.partition_point(|&(start, _)| start < statement.start);
        let mut within = detours[first..].iter().take_while(|&&(start, _)| start < statement.end);
        // The arguments of a call are evaluated before it.
        let follows = |&(start, end): &Range| start < operation.start && operation.end < end;
        within.all(follows).then_some(statement)
    }

    /// The heads of the user's loops: loop statements, and labels to which a `goto` jumps back.
    pub(super) fn loop_heads(&self) -> Vec<LoopHead> {
        let (program, mut heads) = (self.program, Vec::new());
        for statement in program.loop_statements.iter().filter(|it| program.is_users(it.span)) {
            heads.push(LoopHead {
                node: statement.head,
                pre_test_loop: (statement.kind == LoopKind::PreTest).then_some(statement.span),
                first_statement: statement.body,
            });
        }
        let mut named = BTreeSet::from_iter(heads.iter().map(|head| head.node));
        let points = BTreeSet::from_iter(program.checked.flow.loop_heads());
        for (label, point) in program.checked.labels.iter().filter(|it| points.contains(&it.1)) {
            if let Some(node) = program.locate(*point)
                && named.insert(node)
                && let Some(first_statement) = self.after_label(label, node)
            {
                heads.push(LoopHead { node, pre_test_loop: None, first_statement });
            }
        }
        heads
    }

    /// The statement after a label in the function of `node`; `None` if local labels share the name.
    fn after_label(&self, label: &str, node: NodeId) -> Option<Span> {
        let function = self.program.func(self.program.node(node).func).span;
        if !self.program.is_users(function) {
            return None;
        }
        let mut found = self.outline(function.file).labels.iter().filter(|&&(name, (start, _))| {
            name == label && (function.start..function.end).contains(&start)
        });
        let &(_, (start, end)) = found.next()?;
        found.next().is_none().then_some(Span { start, end, ..function })
    }
}

/// The call of `function` within an operation, whose span may include the assignment of the result.
pub(super) fn call_within(program: &Program, operation: Span, function: &str) -> Option<Span> {
    let calls = program.calls.iter().filter(|(name, ..)| **name == *function);
    let within = calls.map(|&(_, _, call)| call).filter(|call| {
        call.file == operation.file && operation.start <= call.start && call.end <= operation.end
    });
    within.min_by_key(|call| call.start).filter(|&call| program.text(call).ends_with(')'))
}

/// The last of some sorted ranges that contains `span`.
fn innermost(ranges: &[Range], span: Span) -> Option<Span> {
    let earlier = &ranges[..ranges.partition_point(|&(start, _)| start <= span.start)];
    let &(start, end) = earlier.iter().rfind(|&&(_, end)| span.start < end && span.end <= end)?;
    Some(Span { start, end, ..span })
}

impl<'p> Outline<'p> {
    /// The outline of a source of `program`; empty if the text does not parse.
    fn of(program: &Program, text: &'p str) -> Self {
        let mut outline = Self::default();
        let Ok((ast, _)) = c_syntax::parse_with_recovery(text, Default::default()) else {
            return outline;
        };
        for (statement, range) in &ast.stmts {
            outline.evaluations.extend(evaluations(text, &ast, statement, *range));
            match statement {
                Stmt::Block(items) | Stmt::Case(_, items) => {
                    outline.block_items.extend(items.iter().filter_map(|&it| block_item(&ast, it)));
                }
                &Stmt::Labeled((name, _), inner) => {
                    outline.labels.push((name, ast.stmt_range(inner)));
                }
                _ => {}
            }
        }
        let mut external = crate::inputs::called(program);
        for func in program.funcs.iter().filter(|it| it.body.is_some() && program.is_users(it.span))
        {
            external.remove(&*func.name);
        }
        let is_detour = |expr: &Expr<'_>| match *expr {
            Expr::Call(callee, _) => {
                !matches!(ast.expr(callee), Expr::Ident(name) if external.contains(name))
            }
            Expr::Block(_) => true,
            _ => false,
        };
        let detours = ast.exprs.iter().filter(|(expr, _)| is_detour(expr));
        outline.detours.extend(detours.map(|&(_, range)| range));
        for ranges in [&mut outline.evaluations, &mut outline.block_items, &mut outline.detours] {
            ranges.sort_by_key(|&(start, end)| (start, Reverse(end)));
        }
        outline
    }
}

/// The full expressions of a statement, and its `whole` range if it has no substatement.
fn evaluations(text: &str, ast: &Ast<'_>, statement: &Stmt<'_>, whole: Range) -> Vec<Range> {
    // The tree drops the parentheses around an expression. The outermost ones around a controlling
    // expression belong to the statement.
    let with_parentheses = |expr: ExprRef, of_statement: usize| {
        let (start, end) = ast.expr_range(expr);
        let before = text[..start as usize].bytes().enumerate().rev();
        let tokens = before.filter(|(_, byte)| !byte.is_ascii_whitespace());
        let opening = Vec::from_iter(tokens.take_while(|&(_, byte)| byte == b'('));
        (opening.iter().nth_back(of_statement).map_or(start, |&(at, _)| at as u32), end)
    };
    let plain = |expr| with_parentheses(expr, 0);
    let controlling = |expr| with_parentheses(expr, 1);
    match *statement {
        Stmt::Expr(_) => vec![whole],
        Stmt::Return(value) => value.map(plain).into_iter().chain([whole]).collect(),
        Stmt::Decl(ref declaration) => {
            let initialisers = declaration.items.iter().filter_map(|&(_, value, _)| value);
            initialisers.map(plain).chain([whole]).collect()
        }
        Stmt::If(ref arms, _) => arms.iter().map(|&(test, _)| controlling(test)).collect(),
        Stmt::While(test, _) | Stmt::DoWhile(_, test) | Stmt::Switch(test, _) => {
            vec![controlling(test)]
        }
        Stmt::For { cond, step, .. } => cond.into_iter().chain(step).map(plain).collect(),
        _ => Vec::new(),
    }
}

/// The entry of [`Outline::block_items`] for a statement.
fn block_item(ast: &Ast<'_>, statement: StmtRef) -> Option<Range> {
    let (start, end) = ast.stmt_range(statement);
    match ast.stmt(statement) {
        Stmt::Expr(_) | Stmt::Decl(_) | Stmt::Return(_) => Some((start, end)),
        Stmt::If(arms, _) => Some((start, ast.expr_range(arms.first()?.0).1)),
        Stmt::Switch(operand, _) => Some((start, ast.expr_range(*operand).1)),
        _ => None,
    }
}
