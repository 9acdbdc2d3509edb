// SPDX-License-Identifier: Apache-2.0
//! Finds the macros of GNU's `<obstack.h>` by which a program allocates and releases whole objects.
//!
//! Each result of `obstack_alloc`, `obstack_copy` and `obstack_copy0` can be an object of its own, unless the program
//! has another way into the chunks, such as `obstack_base` or an object that grows. gnulib's copy has the same macros.

use c_sema::types::Type;
use c_sema::{SemanticModel, UnitModel};
use c_syntax::ast::{Ast, Expr, ExprRef, Item, Range, Stmt, StmtRef};
use rustc_hash::FxHashMap;

/// The helper that makes an object for a position in a chunk.
pub const OBSTACK_OBJECT: &str = "__obstack_object";

/// The helper that ends such objects, and returns the position of the one that it is given.
pub const OBSTACK_RELEASE: &str = "__obstack_release";

/// The members of `struct obstack` that point into a chunk.
const CURSORS: [&str; 4] = ["chunk", "object_base", "next_free", "chunk_limit"];

/// The functions that implement an obstack, without their prefixes.
const IMPLEMENTATION: [&str; 5] =
    ["begin_worker", "newchunk", "allocated_p", "free", "memory_used"];

/// The functions that move those members, or need a pointer into a chunk.
const MOVING: [&str; 7] =
    ["newchunk", "allocated_p", "free", "printf", "printf_chk", "vprintf", "vprintf_chk"];

/// An expansion of `obstack_alloc`, `obstack_copy` or `obstack_copy0`.
#[derive(Clone, Copy)]
pub struct ObstackAllocation {
    /// A use of the variable that has the length.
    pub length: ExprRef,
    /// Whether the macro fills the object.
    pub is_copy: bool,
    /// Whether it appends a null character.
    pub is_terminated: bool,
}

/// The expansions in a program, by their files. There are none unless it uses its obstacks only as allocators.
#[derive(Default)]
pub struct Obstacks {
    /// The allocations, by their statement expressions.
    pub allocations: FxHashMap<(usize, ExprRef), ObstackAllocation>,
    /// For each `obstack_free`, by the declaration of the variable that has the object: a use of that variable, and
    /// the range of the macro.
    pub releases: FxHashMap<(usize, StmtRef), (ExprRef, Range)>,
}

impl Obstacks {
    /// Finds the expansions in the files of a program.
    pub fn new(asts: &[Ast<'_>], model: &SemanticModel<'_>) -> Self {
        let mut found = Self::default();
        let own = Vec::from_iter(asts.iter().enumerate().map(|(file, ast)| found.add(file, ast)));
        let enters = |(file, ast)| enters_chunks(ast, model.unit(file, ast), &own[file]);
        let is_allocator = !found.allocations.is_empty() && !asts.iter().enumerate().any(enters);
        if is_allocator { found } else { Self::default() }
    }

    /// Adds the expansions in a file. Returns where that has code of these macros or of the implementation.
    fn add(&mut self, file: usize, ast: &Ast<'_>) -> Vec<Range> {
        let mut own = Vec::from_iter(ast.items.iter().filter_map(|item| {
            let Item::Function { declarator, range, .. } = item else { return None };
            IMPLEMENTATION.contains(&without_prefix(declarator.name()?.0)?).then_some(*range)
        }));
        for (at, (expr, range)) in (0..).map(ExprRef).zip(&ast.exprs) {
            let Expr::Block(stmts) = expr else { continue };
            if let Some(allocation) = allocation(ast, stmts, &mut own) {
                self.allocations.insert((file, at), allocation);
            } else if let Some(&[test]) = after_declarations(ast, stmts, &["__o", "__obj"])
                && let Stmt::If(arms, _) = ast.stmt(test)
                && let Some(object) = find_name(ast, arms[0].0, "__obj")
            {
                self.releases.insert((file, stmts[1]), (object, *range));
                own.push(ast.stmt_range(test));
            }
        }
        own
    }
}

/// The allocation that has these statements, if any. Its code, without the arguments, is added to `own`.
fn allocation(ast: &Ast<'_>, stmts: &[StmtRef], own: &mut Vec<Range>) -> Option<ObstackAllocation> {
    let inner = |stmt| match expression(ast, stmt)? {
        Expr::Block(stmts) => Some(&stmts[..]),
        _ => None,
    };
    let &[growth, end] = after_declarations(ast, stmts, &["__h"])? else { return None };
    let growth = after_declarations(ast, inner(growth)?, &["__o", "__len"])?;
    after_declarations(ast, inner(end)?, &["__o1", "__value"])?;
    let Stmt::If(arms, _) = ast.stmt(*growth.first()?) else { return None };
    let length = find_name(ast, arms[0].0, "__len")?;
    let mut found = ObstackAllocation { length, is_copy: false, is_terminated: false };
    for &stmt in growth {
        if let Some(Expr::Call(_, args)) = expression(ast, stmt) {
            found.is_copy = true;
            own.extend(args.first().map(|&to| ast.expr_range(to)));
        } else {
            found.is_terminated |= matches!(expression(ast, stmt), Some(Expr::Assign(None, ..)));
            own.push(ast.stmt_range(stmt));
        }
    }
    own.push(ast.stmt_range(end));
    Some(found)
}

fn expression<'t, 'a>(ast: &'t Ast<'a>, stmt: StmtRef) -> Option<&'t Expr<'a>> {
    let Stmt::Expr(expr) = *ast.stmt(stmt) else { return None };
    Some(ast.expr(expr))
}

/// The rest of `stmts`, if they start with the declarations of these `names`.
fn after_declarations<'s>(
    ast: &Ast<'_>,
    stmts: &'s [StmtRef],
    names: &[&str],
) -> Option<&'s [StmtRef]> {
    let declares = |(&stmt, &name): (&StmtRef, &&str)| {
        matches!(ast.stmt(stmt), Stmt::Decl(decl)
            if decl.items.iter().any(|item| item.0.name().is_some_and(|it| it.0 == name)))
    };
    let (first, rest) = stmts.split_at_checked(names.len())?;
    first.iter().zip(names).all(declares).then_some(rest)
}

/// A use of `name` among the operands of the binary operators at `at`.
fn find_name(ast: &Ast<'_>, at: ExprRef, name: &str) -> Option<ExprRef> {
    match *ast.expr(at) {
        Expr::Ident(own) if own == name => Some(at),
        Expr::Binary(_, left, right) => {
            find_name(ast, left, name).or_else(|| find_name(ast, right, name))
        }
        _ => None,
    }
}

/// What follows `obstack_` in the name of a function of glibc, or of its replacement in gnulib.
fn without_prefix(name: &str) -> Option<&str> {
    name.strip_prefix("rpl").unwrap_or(name).trim_start_matches('_').strip_prefix("obstack_")
}

/// Whether a file may get a pointer into a chunk, or move one, outside the ranges `own`.
fn enters_chunks(ast: &Ast<'_>, unit: UnitModel<'_>, own: &[Range]) -> bool {
    ast.exprs.iter().any(|(expr, range)| {
        let enters = match *expr {
            Expr::Member { object, field, .. } => {
                CURSORS.contains(&field) && is_obstack(unit, &unit.type_of(object))
            }
            Expr::Ident(name) => without_prefix(name).is_some_and(|it| MOVING.contains(&it)),
            _ => false,
        };
        enters && !own.iter().any(|own| (own.0..own.1).contains(&range.0))
    })
}

/// Whether `ty` is GNU's `struct obstack`, or leads to one.
pub fn is_obstack(unit: UnitModel<'_>, ty: &Type) -> bool {
    leads_to(unit, ty, "obstack", "object_base")
}

/// The same for the structure of its chunks.
pub fn is_obstack_chunk(unit: UnitModel<'_>, ty: &Type) -> bool {
    leads_to(unit, ty, "_obstack_chunk", "limit")
}

fn leads_to(unit: UnitModel<'_>, ty: &Type, tag: &str, member: &str) -> bool {
    match ty {
        Type::Pointer(inner) | Type::Array(inner, ..) => leads_to(unit, inner, tag, member),
        &Type::Record(record) => {
            let record = &unit.records()[record];
            let mut members = record.members.iter().flatten();
            record.tag.as_deref() == Some(tag)
                && members.any(|it| it.name.as_deref() == Some(member))
        }
        _ => false,
    }
}
