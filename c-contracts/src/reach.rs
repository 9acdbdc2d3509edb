// SPDX-License-Identifier: Apache-2.0
//! What functions may do, by the syntax of their bodies and of the functions that those name.

use std::collections::BTreeSet;

use c_syntax::ast::{Expr, Item, Storage};

use crate::inference::Region;
use crate::unit::Unit;

/// The body of a function.
pub(crate) struct Body<'u, 't> {
    pub(crate) region: Region<'u, 't>,
}

/// The code that calls of some functions may run, other than through pointers from elsewhere.
pub(crate) struct Reach<'u, 't> {
    pub(crate) bodies: Vec<Body<'u, 't>>,
    /// The functions without a body that are named.
    pub(crate) undefined: BTreeSet<String>,
    /// Whether a function is called through a pointer.
    pub(crate) has_indirect_call: bool,
}

impl<'u, 't> Reach<'u, 't> {
    /// Follows the functions that `roots` name, but does not enter `excluded`.
    pub(crate) fn of(units: &'u [Unit<'t>], roots: &[&str], excluded: Option<&str>) -> Self {
        let mut reach =
            Self { bodies: Vec::new(), undefined: BTreeSet::new(), has_indirect_call: false };
        let mut open = Vec::from_iter(roots.iter().map(|&name| name.to_owned()));
        let mut seen = BTreeSet::new();
        while let Some(name) = open.pop() {
            if excluded == Some(name.as_str()) || !seen.insert(name.clone()) {
                continue;
            }
            let found = bodies(units, &name);
            if found.is_empty() {
                reach.undefined.insert(name);
            }
            for body in found {
                reach.scan(&body.region, &mut open);
                reach.bodies.push(body);
            }
        }
        reach
    }

    /// Adds the functions that a body names to `open`.
    fn scan(&mut self, region: &Region<'u, 't>, open: &mut Vec<String>) {
        let unit = region.unit;
        for expr in region.exprs() {
            match *expr {
                Expr::Ident(name) if unit.functions.iter().any(|it| it.name == name) => {
                    open.push(name.to_owned());
                }
                Expr::Call(callee, _) => match *unit.ast.expr(callee) {
                    Expr::Ident(name)
                        if region.is_at_file_scope(name, unit.ast.expr_range(callee))
                            && !declares_variable(unit, name) =>
                    {
                        open.push(name.to_owned());
                    }
                    _ => self.has_indirect_call = true,
                },
                _ => {}
            }
        }
    }
}

/// The bodies of the functions with a name, in all units.
fn bodies<'u, 't>(units: &'u [Unit<'t>], name: &str) -> Vec<Body<'u, 't>> {
    let mut found = Vec::new();
    for unit in units {
        for function in unit.functions.iter().filter(|function| function.name == name) {
            if let Item::Function { body, .. } = &unit.ast.items[function.item] {
                let range = unit.ast.stmt_range(*body);
                found.push(Body { region: Region { unit, range } });
            }
        }
    }
    found
}

/// The variables that a unit declares at file scope, with their storage classes.
fn variables<'t>(unit: &Unit<'t>) -> Vec<(&'t str, Storage)> {
    let mut found = Vec::new();
    for item in &unit.ast.items {
        if let Item::Decl(decl) = item
            && decl.storage != Storage::Typedef
        {
            let objects = decl.items.iter().filter(|item| !item.0.is_function());
            found.extend(objects.filter_map(|item| Some((item.0.name()?.0, decl.storage))));
        }
    }
    found
}

fn declares_variable(unit: &Unit<'_>, name: &str) -> bool {
    variables(unit).iter().any(|variable| variable.0 == name)
}
