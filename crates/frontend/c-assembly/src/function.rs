// SPDX-License-Identifier: Apache-2.0
//! The function around a statement. A branch in one of its statements may go to a label in another.

use c_syntax::ast::{Ast, Expr, Item};
use cfa::Architecture;

use crate::template::Template;

/// What matters about the C function that contains an assembly statement.
pub struct Function {
    pub(crate) name: String,
    pub(crate) is_naked: bool,
    pub(crate) is_handler: bool,
    /// Whether the current statement is the function's first assembly statement.
    pub(crate) is_first: bool,
    /// The templates of the function's other assembly statements.
    pub(crate) others: Vec<Template>,
}

impl Function {
    /// Describes the function `name` for its assembly statement that starts at the byte `offset`.
    pub fn new(ast: &Ast<'_>, name: &str, offset: u32, architecture: Architecture) -> Self {
        let body = ast.items.iter().find_map(|item| match *item {
            Item::Function { range: (start, end), .. } => {
                (start..end).contains(&offset).then_some(start..end)
            }
            Item::Decl(_) => None,
        });
        let (body, mut is_first, mut others) = (body.unwrap_or_default(), true, Vec::new());
        for &(ref expr, (start, end)) in &ast.exprs {
            if let Expr::Assembly(assembly) = expr
                && body.contains(&start)
                && !(start..end).contains(&offset)
            {
                is_first &= offset < start;
                others.push(Template::new(&assembly.template, architecture));
            }
        }
        Self {
            name: name.into(),
            is_naked: ast.naked.contains(&name),
            is_handler: ast.handlers.iter().any(|&(handler, _)| handler == name),
            is_first,
            others,
        }
    }
}
