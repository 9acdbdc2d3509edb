// SPDX-License-Identifier: Apache-2.0
//! The code of a library: its public functions, and all functions that those may call.

use std::collections::{BTreeMap, BTreeSet};

use c_syntax::ast::{Expr, ExprRef, Item, Range};
use cfa::LineTable;

use crate::Trees;

/// The body of a function, or the initialiser of a variable such as a table of functions.
#[derive(Default)]
struct Code<'a> {
    /// The identifiers in the code.
    names: BTreeSet<&'a str>,
    /// The source lines that have an expression; none for an initialiser.
    lines: BTreeSet<u32>,
}

/// For each function that the `public` functions name, directly or not, its number of lines with code.
/// Static functions with the same name count as one.
pub(super) fn of<'a>(trees: Trees<'a>, public: Vec<&'a str>) -> BTreeMap<String, usize> {
    let mut all = BTreeMap::<&str, Code<'_>>::new();
    for (ast, source) in trees.asts.iter().zip(trees.sources) {
        let table = LineTable::new(&source.text, true);
        let mut exprs = Vec::from_iter((0..ast.exprs.len() as u32).map(ExprRef));
        exprs.sort_by_key(|&at| ast.expr_range(at));
        let position = |offset| exprs.partition_point(|&at| ast.expr_range(at).0 < offset);
        let within = |(start, end): Range| exprs[position(start)..position(end)].iter().copied();
        let identifier = |at| if let Expr::Ident(name) = *ast.expr(at) { Some(name) } else { None };
        for item in &ast.items {
            match item {
                Item::Function { declarator, body, .. } => {
                    let Some((name, _)) = declarator.name() else { continue };
                    let (code, body) = (all.entry(name).or_default(), ast.stmt_range(*body));
                    code.names.extend(within(body).filter_map(identifier));
                    code.lines.extend(within(body).map(|at| table.place(ast.expr_range(at).0).1));
                }
                Item::Decl(declaration) => {
                    for (declarator, initialiser, _) in &declaration.items {
                        if let Some(((name, _), value)) = declarator.name().zip(*initialiser) {
                            let names = within(ast.expr_range(value)).filter_map(identifier);
                            all.entry(name).or_default().names.extend(names);
                        }
                    }
                }
            }
        }
    }
    let named_by = |name: &str| all.get(name).map(|code| code.names.clone()).unwrap_or_default();
    let needed = cfa::reachable(public, named_by);
    all.retain(|name, code| needed.contains(name) && !code.lines.is_empty());
    all.into_iter().map(|(name, code)| (name.to_owned(), code.lines.len())).collect()
}
