// SPDX-License-Identifier: Apache-2.0
//! The changes that contracts make to the syntax trees.
//!
//! Generated code is appended to the text of its unit, and only that is parsed. The statements for a
//! loop are then moved into its function. They get the ranges of what they stand for, since a range tells
//! to which function a node belongs. Declared names keep their offsets, which identify them.

use std::borrow::Cow;
use std::collections::BTreeSet;

use c_syntax::ast::{
    Ast, Binary, Decl, Declarator, Expr, ExprRef, Item, Range, Stmt, StmtRef, Storage, TypeSpec,
    Unary,
};
use c_syntax::error::LoadError;
use cfa::{Options, Source};
use itertools::Itertools;

use crate::code::{self, Origins, Writer};
use crate::fresh_set;
use crate::stores::StoreCheck;
use crate::unit::Unit;

/// The redirection of a function's uses to its stand-in, with the prototype that must be inserted
/// for the stand-in.
pub(crate) struct Redirection {
    /// The name of the stand-in.
    pub(crate) name: String,
    pub(crate) uses: Vec<ExprRef>,
    /// The source offsets at which the function is used other than by a call, as in `p = f`.
    /// Generated copies of these uses must yield the same address.
    pub(crate) addresses: BTreeSet<u32>,
    /// The code template of the stand-in's declaration, which belongs after the item at the
    /// position `item`.
    pub(crate) prototype: String,
    pub(crate) item: usize,
    /// An offset for the declared name. Only the calls after it see the prototype.
    pub(crate) offset: u32,
}

/// The kind of statement before which a [`Guard`] is inserted.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Guarded {
    Block,
    Jump,
    /// The body of a loop.
    Iteration,
}

/// A call that is added to a statement of the unit, and to all generated copies of that.
pub(crate) struct Guard {
    pub(crate) guarded: Guarded,
    /// The offset of the block, the jump or the loop.
    pub(crate) start: u32,
    pub(crate) callee: String,
    /// A variable that is passed.
    pub(crate) argument: Option<String>,
}

/// A loop's `decreases` clause, whose terms are a ranking function for the loop.
pub(crate) struct Measure {
    pub(crate) stmt: StmtRef,
    pub(crate) range: Range,
    /// The terms of the clause, each with its text as a string literal.
    pub(crate) terms: Vec<(String, ExprRef)>,
}

/// A call that checks a type invariant at the head of a loop.
pub(crate) struct HeadCheck {
    pub(crate) stmt: StmtRef,
    pub(crate) callee: String,
    pub(crate) variable: String,
    /// Whether the address of the variable is passed, rather than its value.
    pub(crate) passes_address: bool,
}

/// What is changed in one unit.
#[derive(Default)]
pub(crate) struct UnitChanges {
    pub(crate) redirections: Vec<Redirection>,
    /// The loops that are replaced, each with the template of its [carrier](crate::loops::carrier).
    pub(crate) loops: Vec<(StmtRef, String)>,
    /// The loops that stay, and whose clauses `decreases` are guesses at their ranking functions.
    pub(crate) measures: Vec<Measure>,
    pub(crate) guards: Vec<Guard>,
    pub(crate) head_checks: Vec<HeadCheck>,
    pub(crate) store_checks: Vec<StoreCheck>,
    /// The template of the new functions and variables.
    pub(crate) definitions: String,
}

/// The generated code of a unit: the prototypes of the stand-ins, the carriers, and the definitions.
struct Appendix {
    /// The offset of the generated code in the text of the unit.
    start: usize,
    origins: Origins,
    changes: UnitChanges,
}

/// The edits to the sources and syntax trees that implement the selected contracts, as returned by
/// [`Selection::decide`](crate::Selection::decide).
pub struct Changes<'s> {
    /// The sources that the changed trees refer to. Generated code is appended, and the clauses are
    /// blanks, except those of replaced loops. So if no contract is used, a compiler can read them.
    pub sources: Cow<'s, [Source]>,
    /// The options, with what the changed trees need.
    pub options: Options,
    /// What the user should know, such as that contracts are not used.
    pub notes: Vec<String>,
    units: Vec<Appendix>,
}

impl<'s> Changes<'s> {
    pub(crate) fn none(sources: &'s [Source], options: Options) -> Self {
        Self { sources: sources.into(), options, notes: Vec::new(), units: Vec::new() }
    }

    /// Records the `changes` of `unit`, appends their generated code to its source text, and blanks
    /// out the clauses that are no longer needed. Units must be added in order.
    pub(crate) fn add(&mut self, unit: &Unit<'_>, changes: UnitChanges) {
        let text = &mut self.sources.to_mut()[self.units.len()].text;
        for clause in &unit.ast.clauses {
            if !clause.is_in_function || changes.loops.is_empty() {
                for token in code::tokens(&unit.source.text, clause.range) {
                    let range = token.start..token.start + token.text.len();
                    text.replace_range(range, &" ".repeat(token.text.len()));
                }
            }
        }
        let mut writer = Writer::new(unit.source, unit.model.options().line_markers);
        changes.redirections.iter().for_each(|redirection| writer.write(&redirection.prototype));
        changes.loops.iter().for_each(|(_, carrier)| writer.write(carrier));
        if !unit.predicates.is_empty() {
            writer.write_library(&fresh_set::definitions(unit.fresh_capacity));
        }
        writer.write(&changes.definitions);
        let start = text.len();
        if !writer.text.is_empty() {
            text.extend([&writer.text, "\n"]);
        }
        self.units.push(Appendix { start, origins: writer.origins, changes });
    }

    /// Applies the changes to `asts`, which must be the trees for which they were decided: parses
    /// the generated code, redirects functions and rewrites loops. The returned trees have no
    /// contracts.
    ///
    /// # Errors
    /// [`LoadError::Syntax`] if a declaration cannot be repeated for its stand-in.
    pub fn apply<'a>(&'a self, mut asts: Vec<Ast<'a>>) -> Result<Vec<Ast<'a>>, LoadError> {
        for ((appendix, ast), source) in self.units.iter().zip(&mut asts).zip(&*self.sources) {
            let Appendix { start, origins, changes } = appendix;
            let first_new = ast.items.len();
            if *start < source.text.len() {
                *ast = c_syntax::parse_appended(std::mem::take(ast), &source.text, *start)
                    .map_err(|error| error.locate(source, true))?;
            }
            remove_contracts(ast, &changes.measures);
            changes.head_checks.iter().rev().for_each(|check| add_head_check(ast, check));
            let sorted = changes.store_checks.iter().sorted_by_key(|check| check.store);
            for checks in sorted.as_slice().chunk_by(|one, other| one.store == other.store) {
                add_store_checks(ast, checks);
            }
            changes.measures.iter().for_each(|measure| state_measure(ast, measure));
            changes.redirections.iter().for_each(|redirection| rename(ast, redirection, origins));
            add_guards(ast, &changes.guards, origins);
            for (carrier, (stmt, _)) in
                (first_new + changes.redirections.len()..).zip(&changes.loops)
            {
                let code = unload(ast, carrier, origins);
                enclose_loop(ast, *stmt, code);
            }
            move_prototypes(ast, &changes.redirections, first_new);
        }
        Ok(asts)
    }
}

/// Erases the expressions of the clauses, except those of the `measures`.
fn remove_contracts(ast: &mut Ast<'_>, measures: &[Measure]) {
    let mut clauses = std::mem::take(&mut ast.clauses);
    clauses.retain(|clause| measures.iter().all(|measure| measure.range != clause.range));
    ast.contracts.clear();
    // A syntax error in a clause has cost the whole body of its function, so it must remain.
    let errors = std::mem::take(&mut ast.errors);
    ast.erase(|at| {
        let next = clauses.get(clauses.partition_point(|clause| clause.range.1 <= at));
        // The block that the parser puts around the body of a `switch` may start with a clause.
        next.is_some_and(|clause| clause.range.0 < at)
    });
    ast.errors = errors;
}

/// Puts the terms of a measure before its loop, as arguments of an intrinsic.
fn state_measure<'a>(ast: &mut Ast<'a>, measure: &'a Measure) {
    let (place, mut arguments) = ((measure.range.0, measure.range.0), Vec::new());
    for (text, term) in &measure.terms {
        arguments.extend([push_expr(ast, Expr::Str(text), place), *term]);
    }
    let callee = push_expr(ast, Expr::Ident("__cpa_loop_measure"), place);
    let call = push_expr(ast, Expr::Call(callee, arguments), place);
    let code = [Stmt::Expr(call), Stmt::Empty].map(|stmt| push_stmt(ast, stmt, place));
    enclose_loop(ast, measure.stmt, code.into());
}

fn push_expr<'a>(ast: &mut Ast<'a>, expr: Expr<'a>, range: Range) -> ExprRef {
    ast.exprs.push((expr, range));
    ExprRef(ast.exprs.len() as u32 - 1)
}

fn push_stmt<'a>(ast: &mut Ast<'a>, stmt: Stmt<'a>, range: Range) -> StmtRef {
    ast.stmts.push((stmt, range));
    StmtRef(ast.stmts.len() as u32 - 1)
}

fn stmt_mut<'t, 'a>(ast: &'t mut Ast<'a>, at: StmtRef) -> &'t mut Stmt<'a> {
    &mut ast.stmts[at.0 as usize].0
}

/// Replaces the statement `at` by a block of the statements `before`, the statement itself, and the
/// statements `after`.
fn enclose(ast: &mut Ast<'_>, at: StmtRef, before: &[StmtRef], after: &[StmtRef]) {
    let inner = std::mem::replace(stmt_mut(ast, at), Stmt::Empty);
    let inner = push_stmt(ast, inner, ast.stmt_range(at));
    *stmt_mut(ast, at) = Stmt::Block([before, &[inner], after].concat());
}

/// Makes `check` the first thing that each iteration of its loop does.
fn add_head_check<'a>(ast: &mut Ast<'a>, check: &'a HeadCheck) {
    let place = match *ast.stmt(check.stmt) {
        Stmt::While(condition, _) | Stmt::For { cond: Some(condition), .. } => {
            ast.expr_range(condition)
        }
        Stmt::DoWhile(body, _) | Stmt::For { body, .. } => {
            let (start, _) = ast.stmt_range(body);
            (start, start)
        }
        _ => unreachable!("`type_invariants` selects loops"),
    };
    let mut argument = push_expr(ast, Expr::Ident(&check.variable), place);
    if check.passes_address {
        argument = push_expr(ast, Expr::Unary(Unary::AddrOf, argument), place);
    }
    let callee = push_expr(ast, Expr::Ident(&check.callee), place);
    let call = push_expr(ast, Expr::Call(callee, vec![argument]), place);
    let mut stmt = std::mem::replace(stmt_mut(ast, check.stmt), Stmt::Empty);
    if let Stmt::While(condition, _) | Stmt::For { cond: Some(condition), .. } = &mut stmt {
        *condition = push_expr(ast, Expr::Comma(vec![call, *condition]), place);
    } else if let Stmt::DoWhile(body, _) | Stmt::For { body, .. } = &mut stmt {
        let first = push_stmt(ast, Stmt::Expr(call), place);
        *body = push_stmt(ast, Stmt::Block(vec![first, *body]), ast.stmt_range(*body));
    }
    *stmt_mut(ast, check.stmt) = stmt;
}

/// The assertion that the callee of `check` returns true for the lvalue `target`.
fn store_assertion<'a>(ast: &mut Ast<'a>, check: &'a StoreCheck, target: ExprRef) -> ExprRef {
    let place = ast.expr_range(check.store);
    let arguments = match *ast.expr(target) {
        Expr::Member { object, arrow: true, .. } => vec![object],
        Expr::Member { object, .. } => {
            vec![push_expr(ast, Expr::Unary(Unary::AddrOf, object), place)]
        }
        _ => Vec::from_iter(check.passes_value.then_some(target)),
    };
    let mut push = |expr| push_expr(ast, expr, place);
    let [callee, failure] =
        [&check.callee, cfa::assertions::FAILURE].map(|name| push(Expr::Ident(name)));
    let details =
        [Expr::Str("\"invariant\""), Expr::Str("\"\""), Expr::Number("0"), Expr::Str("\"\"")]
            .map(&mut push);
    let fails = vec![push(Expr::Call(failure, details.into())), push(Expr::Number("0"))];
    let (holds, fails) = (push(Expr::Call(callee, arguments)), push(Expr::Comma(fails)));
    push(Expr::Binary(Binary::Or, holds, fails))
}

/// Adds all `checks` of one store, in their order, since one may guard the next. The store keeps its value.
fn add_store_checks<'a>(ast: &mut Ast<'a>, checks: &[&'a StoreCheck]) {
    let checked = match &checks[0].new_value {
        Some(name) => split_store(ast, checks, name),
        None => store_then_check(ast, checks),
    };
    ast.exprs[checks[0].store.0 as usize].0 = checked;
}

/// The store of `checks`, followed by them.
fn store_then_check<'a>(ast: &mut Ast<'a>, checks: &[&'a StoreCheck]) -> Expr<'a> {
    let StoreCheck { store, target, is_used, .. } = *checks[0];
    let (original, place) = (ast.expr(store).clone(), ast.expr_range(store));
    let mut sequence = vec![push_expr(ast, original.clone(), place)];
    sequence.extend(checks.iter().map(|check| store_assertion(ast, check, target)));
    match original {
        _ if !is_used => {}
        // The old value is the result of the same step, once that has been undone.
        Expr::Update { increment, prefix: false, .. } => {
            let undone = Expr::Update { increment: !increment, prefix: true, target };
            sequence.extend([undone, original].map(|step| push_expr(ast, step, place)));
        }
        _ => sequence.push(target),
    }
    Expr::Comma(sequence)
}

/// A block that computes the value of the store of `checks` in the new variable `name`. The leading checks
/// that need only this value precede the store.
fn split_store<'a>(ast: &mut Ast<'a>, checks: &[&'a StoreCheck], name: &'a str) -> Expr<'a> {
    let StoreCheck { store, target, is_used, .. } = *checks[0];
    let (original, place) = (ast.expr(store).clone(), ast.expr_range(store));
    let new = push_expr(ast, Expr::Ident(name), ast.expr_range(target));
    let step = |increment| Expr::Update { increment, prefix: true, target: new };
    let (initialiser, change) = match original {
        Expr::Assign(None, _, value) => (value, None),
        Expr::Assign(operator, _, value) => (target, Some(Expr::Assign(operator, new, value))),
        Expr::Update { increment, .. } => (target, Some(step(increment))),
        _ => unreachable!("`stores::checks` selects stores"),
    };
    let declaration = Decl {
        storage: Storage::None,
        spec: TypeSpec::Unqualified(TypeSpec::TypeofValue(target).into()),
        items: vec![(Declarator::Name(name, (place.0, place.0)), Some(initialiser), place)],
    };

    let leading = checks.iter().take_while(|check| check.new_value.is_some()).count();
    let mut sequence = Vec::from_iter(change.map(|change| push_expr(ast, change, place)));
    sequence.extend(checks[..leading].iter().map(|check| store_assertion(ast, check, new)));
    sequence.push(push_expr(ast, Expr::Assign(None, target, new), place));
    sequence.extend(checks[leading..].iter().map(|check| store_assertion(ast, check, target)));
    sequence.push(match original {
        Expr::Update { increment, prefix: false, .. } if is_used => {
            push_expr(ast, step(!increment), place)
        }
        _ => new,
    });
    let statements =
        std::iter::once(Stmt::Decl(declaration.into())).chain(sequence.into_iter().map(Stmt::Expr));
    Expr::Block(statements.map(|stmt| push_stmt(ast, stmt, place)).collect())
}

fn add_guards<'a>(ast: &mut Ast<'a>, guards: &'a [Guard], origins: &Origins) {
    for at in (0..ast.stmts.len() as u32).map(StmtRef) {
        let (guarded, inner) = match *ast.stmt(at) {
            Stmt::Block(_) => (Guarded::Block, at),
            Stmt::Goto(_) | Stmt::GotoValue(_) => (Guarded::Jump, at),
            Stmt::While(_, body) | Stmt::DoWhile(body, _) | Stmt::For { body, .. } => {
                (Guarded::Iteration, body)
            }
            _ => continue,
        };
        let Some(start) = origins.written_at(ast.stmt_range(at).0) else { continue };
        let range = ast.stmt_range(inner);
        let (mut list, place) = (Vec::new(), (range.0, range.0));
        for guard in guards.iter().filter(|guard| (guard.guarded, guard.start) == (guarded, start))
        {
            let callee = push_expr(ast, Expr::Ident(&guard.callee), place);
            let arguments =
                guard.argument.iter().map(|name| push_expr(ast, Expr::Ident(name), place));
            let call = Expr::Call(callee, arguments.collect());
            let call = push_expr(ast, call, place);
            list.push(push_stmt(ast, Stmt::Expr(call), place));
        }
        if list.is_empty() {
            continue;
        }
        // The body may be a loop with a contract, which must remain where it is in the arena.
        let block = StmtRef(ast.stmts.len() as u32);
        if let Stmt::While(_, body) | Stmt::DoWhile(body, _) | Stmt::For { body, .. } =
            stmt_mut(ast, at)
        {
            list.push(std::mem::replace(body, block));
            push_stmt(ast, Stmt::Block(list), range);
        } else {
            enclose(ast, at, &list, &[]);
        }
    }
}

/// Empties the generated function that carries the code for a loop, which is the item at the
/// position `carrier`. Returns the statements of its last block.
fn unload(ast: &mut Ast<'_>, carrier: usize, origins: &Origins) -> Vec<StmtRef> {
    let take = |ast: &mut Ast<'_>, block| match stmt_mut(ast, block) {
        Stmt::Block(list) => std::mem::take(list),
        _ => unreachable!("`loops::carrier` generates blocks"),
    };
    let Item::Function { body, range: whole, .. } = ast.items[carrier] else {
        unreachable!("`Changes::add` writes the carriers after the prototypes");
    };
    let block = take(ast, body).pop().expect("`loops::carrier` ends with a block");
    let (code, (start, end)) = (take(ast, block), ast.stmt_range(block));
    let relocate = |range: &mut Range| {
        if start < range.0 && range.0 < end {
            *range = origins.of(*range);
        }
    };
    ast.exprs.iter_mut().for_each(|(_, range)| relocate(range));
    for (stmt, range) in &mut ast.stmts {
        relocate(range);
        if let Stmt::Decl(decl) = stmt {
            decl.items.iter_mut().for_each(|(_, _, range)| relocate(range));
        }
    }
    let (brace, _) = ast.stmt_range(body);
    ast.erase(|at| brace < at && at < whole.1);
    code
}

/// Surrounds the loop `at` with `code`: the last statement goes after the loop, and the others
/// before it. The initialiser of a `for` loop is moved in front of all these statements.
fn enclose_loop(ast: &mut Ast<'_>, at: StmtRef, mut code: Vec<StmtRef>) {
    if let Stmt::For { init, .. } = stmt_mut(ast, at) {
        code.splice(..0, init.take());
    }
    let (before, after) = code.split_at(code.len() - 1);
    enclose(ast, at, before, after);
}

fn rename<'a>(ast: &mut Ast<'a>, redirection: &'a Redirection, origins: &Origins) {
    for at in &redirection.uses {
        ast.exprs[at.0 as usize].0 = Expr::Ident(&redirection.name);
    }
    for (expr, (start, _)) in &mut ast.exprs {
        if let Expr::Ident(name) = expr
            && origins.written_at(*start).is_some_and(|at| redirection.addresses.contains(&at))
        {
            *name = &redirection.name;
        }
    }
}

/// Moves the prototypes of the stand-ins, which are the items of `ast` from `first` on, each to
/// just after the item that its redirection names.
fn move_prototypes(ast: &mut Ast<'_>, redirections: &[Redirection], first: usize) {
    let prototypes = ast.items.drain(first..first + redirections.len());
    let mut placed = Vec::from_iter(redirections.iter().zip(prototypes));
    placed.sort_by_key(|(redirection, _)| std::cmp::Reverse(redirection.item));
    for (Redirection { item, offset, .. }, mut prototype) in placed {
        if let Item::Decl(decl) = &mut prototype {
            decl.items.iter_mut().for_each(|(declarator, ..)| move_name(declarator, *offset));
        }
        ast.items.insert(item + 1, prototype);
    }
}

fn move_name(declarator: &mut Declarator<'_>, offset: u32) {
    match declarator {
        Declarator::Name(_, range) => *range = (offset, offset),
        Declarator::Pointer(inner, _)
        | Declarator::Array(inner, _)
        | Declarator::Function(inner, ..) => move_name(inner, offset),
        Declarator::Abstract => {}
    }
}
