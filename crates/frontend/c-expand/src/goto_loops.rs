// SPDX-License-Identifier: Apache-2.0
//! Recognises the loops that are made of `goto`.
//!
//! Such a loop is a run of statements in one block. It has one of two forms, of which the second is
//! what tools such as CIL make of a `while`:
//!
//! ```c
//! head: S; if (c) goto head;
//! goto head; body: S; head: if (c) goto body;
//! ```
//!
//! No other jump may lead into the statements, so the label `head` dominates them. They must declare
//! nothing for their block, so that they mean the same in a block of their own.

use c_syntax::ast::{Ast, Expr, Item, LabelName, Range, Stmt, StmtRef};
use rustc_hash::FxHashMap;

/// A loop that is made of `goto`.
#[derive(Clone, Copy, Debug)]
pub struct GotoLoop<'a> {
    /// The label at which each iteration begins.
    pub head: LabelName<'a>,
    /// The offset of the statement that has the label `head`, without that label.
    pub after_label: u32,
    /// The last statement.
    pub last: StmtRef,
    /// The text of all statements.
    pub range: Range,
}

/// The loops of a translation unit that are made of `goto`, each by its first statement. Two of them
/// are disjoint or nested.
pub fn goto_loops<'a>(ast: &Ast<'a>) -> FxHashMap<StmtRef, GotoLoop<'a>> {
    let (unit, mut found) = (Unit::new(ast), FxHashMap::default());
    if unit.gotos.is_empty() {
        return found;
    }
    for (statement, _) in &ast.stmts {
        let (Stmt::Block(list) | Stmt::Case(_, list)) = statement else { continue };
        for position in 0..list.len() {
            for label in labels(ast, list[position]) {
                if let Some((first, found_loop)) = unit.loop_at(list, position, label) {
                    found.entry(first).or_insert(found_loop);
                }
            }
        }
    }
    found
}

/// A label of a statement.
#[derive(Clone, Copy)]
struct Label<'a> {
    name: LabelName<'a>,
    /// The statement with this label and the later ones.
    labelled: StmtRef,
    /// The statement with only the later labels.
    inner: StmtRef,
}

/// The labels of a statement, from left to right.
fn labels<'a>(ast: &Ast<'a>, statement: StmtRef) -> impl Iterator<Item = Label<'a>> {
    let label_of = |labelled| match *ast.stmt(labelled) {
        Stmt::Labeled(name, inner) => Some(Label { name, labelled, inner }),
        _ => None,
    };
    std::iter::successors(label_of(statement), move |label| label_of(label.inner))
}

fn without_labels(ast: &Ast<'_>, statement: StmtRef) -> StmtRef {
    labels(ast, statement).last().map_or(statement, |label| label.inner)
}

/// A translation unit with indices for queries about ranges of its text. All lists are ascending.
struct Unit<'u, 'a> {
    ast: &'u Ast<'a>,
    /// The offsets of the `goto` statements, by their labels.
    gotos: FxHashMap<LabelName<'a>, Vec<u32>>,
    /// The labelled statements, the cases and the `switch` statements.
    marked: Vec<&'u (Stmt<'a>, Range)>,
    /// The offsets of the compound literals, which live as long as their block.
    literals: Vec<u32>,
    /// The offsets of the constructs that may jump to a label without a `goto`.
    hidden_jumps: Vec<u32>,
    functions: Vec<Range>,
}

impl<'u, 'a> Unit<'u, 'a> {
    fn new(ast: &'u Ast<'a>) -> Self {
        let body = |item: &Item<'_>| match item {
            Item::Function { body, .. } => Some(ast.stmt_range(*body)),
            Item::Decl(_) => None,
        };
        let mut unit = Self {
            ast,
            gotos: FxHashMap::default(),
            marked: Vec::new(),
            literals: Vec::new(),
            hidden_jumps: Vec::new(),
            functions: ast.items.iter().filter_map(body).collect(),
        };
        for entry @ (statement, (start, _)) in &ast.stmts {
            match statement {
                Stmt::Goto(label) => unit.gotos.entry(*label).or_default().push(*start),
                Stmt::Labeled(..) | Stmt::Case(..) | Stmt::Switch(..) => unit.marked.push(entry),
                Stmt::Jump { is_named: true, .. } | Stmt::Unparsed(_) | Stmt::Unsupported(_) => {
                    unit.hidden_jumps.push(*start);
                }
                _ => {}
            }
        }
        for (expression, (start, _)) in &ast.exprs {
            match expression {
                Expr::Compound(..) => unit.literals.push(*start),
                Expr::LabelAddress(_) => unit.hidden_jumps.push(*start),
                Expr::Assembly(assembly) if assembly.has_labels => unit.hidden_jumps.push(*start),
                _ => {}
            }
        }
        for offsets in unit.gotos.values_mut().chain([&mut unit.literals, &mut unit.hidden_jumps]) {
            offsets.sort_unstable();
        }
        unit.marked.sort_by_key(|(_, (start, _))| *start);
        unit.functions.sort_unstable();
        unit
    }

    /// The offsets of the jumps to `label` in a range of the text.
    fn gotos_to(&self, label: LabelName<'a>, range: Range) -> &[u32] {
        self.gotos.get(&label).map_or(&[], |offsets| within(offsets, range))
    }

    /// The loop whose jumps lead back to the `label` of `list[position]`, with its first statement.
    fn loop_at(
        &self,
        list: &[StmtRef],
        position: usize,
        label: Label<'a>,
    ) -> Option<(StmtRef, GotoLoop<'a>)> {
        let ast = self.ast;
        let rest = (ast.stmt_range(label.labelled).0, ast.stmt_range(*list.last()?).1);
        let &last_jump = self.gotos_to(label.name, rest).last()?;
        let end = list.partition_point(|&statement| ast.stmt_range(statement).0 <= last_jump);
        let statements = &list[position..end];

        let entry_jump = list[..position].last().and_then(|&previous| {
            let jump = without_labels(ast, previous);
            let Stmt::Goto(target) = *ast.stmt(jump) else { return None };
            let mut own = statements.iter().flat_map(|&statement| labels(ast, statement));
            Some((jump, own.find(|label| label.name == target)?))
        });
        let (first, head) = entry_jump.unwrap_or((label.labelled, label));
        let last = *statements.last()?;
        let range = (ast.stmt_range(first).0, ast.stmt_range(last).1);

        let declares = |&statement: &StmtRef| {
            matches!(ast.stmt(without_labels(ast, statement)), Stmt::Decl(_) | Stmt::Defer(_))
        };
        if statements.iter().any(declares)
            || !within(&self.literals, range).is_empty()
            || self.has_other_entry(range)
        {
            return None;
        }
        let after_label = ast.stmt_range(head.inner).0;
        Some((first, GotoLoop { head: head.name, after_label, last, range }))
    }

    /// Whether a jump from elsewhere may lead into a range of the text.
    fn has_other_entry(&self, range: Range) -> bool {
        let earlier = self.functions.partition_point(|&(start, _)| start <= range.0);
        let function = self.functions[..earlier].last().filter(|function| range.1 <= function.1);
        let Some(&function) = function else { return true };
        if !within(&self.hidden_jumps, function).is_empty() {
            return true;
        }
        let first = self.marked.partition_point(|(_, (start, _))| *start < range.0);
        let mut end_of_switch = 0;
        let inside = self.marked[first..].iter().take_while(|(_, (start, _))| *start < range.1);
        for (statement, (start, end)) in inside {
            let is_entry = match *statement {
                Stmt::Switch(..) => {
                    end_of_switch = end_of_switch.max(*end);
                    false
                }
                Stmt::Labeled(label, _) => {
                    self.gotos_to(label, function).len() > self.gotos_to(label, range).len()
                }
                // A case is an entry if it belongs to an enclosing `switch`.
                _ => *start >= end_of_switch,
            };
            if is_entry {
                return true;
            }
        }
        false
    }
}

/// The part of the ascending `offsets` that lies in a range.
fn within(offsets: &[u32], (start, end): Range) -> &[u32] {
    &offsets[offsets.partition_point(|&it| it < start)..offsets.partition_point(|&it| it < end)]
}
