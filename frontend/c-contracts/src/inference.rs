// SPDX-License-Identifier: Apache-2.0
//! What a loop writes, by its syntax.
//!
//! The local variables are targets of each loop, and a write to one that is missed is unsupported. All
//! else is a guess for a loop without `assigns`, and is checked like a clause.

use std::collections::BTreeSet;

use c_syntax::ast::{
    Ast, Binary, Declarator, Expr, ExprRef, Item, Range, Stmt, StmtRef, Storage, TypeSpec, Unary,
};

use crate::frames::Extent;
use crate::tokens;
use crate::unit::Unit;

/// The repeated part of a loop.
pub(crate) struct Region<'u, 't> {
    pub(crate) unit: &'u Unit<'t>,
    pub(crate) range: Range,
}

fn contains(outer: Range, inner: Range) -> bool {
    outer.0 <= inner.0 && inner.1 <= outer.1
}

/// Whether a declarator declares a `const` object, given whether its base type is `const`.
fn declares_constant(declarator: &Declarator<'_>, is_constant: bool) -> bool {
    match declarator {
        Declarator::Name(..) | Declarator::Abstract => is_constant,
        Declarator::Pointer(inner, qualifiers) => declares_constant(inner, qualifiers.constant),
        Declarator::Array(inner, _) | Declarator::Function(inner, ..) => {
            declares_constant(inner, is_constant)
        }
    }
}

/// Where a name is declared, for a use of it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Origin {
    Global,
    /// In the function around the loop, or with static storage in the loop.
    Local,
    /// Anew in each iteration.
    Loop,
}

impl<'u, 't> Region<'u, 't> {
    fn ast(&self) -> &'u Ast<'t> {
        &self.unit.ast
    }

    pub(crate) fn exprs(&self) -> impl Iterator<Item = &'u Expr<'t>> {
        self.ast().exprs.iter().filter(|it| contains(self.range, it.1)).map(|it| &it.0)
    }

    fn text(&self, at: ExprRef) -> String {
        format!("({})", tokens::text(self.unit.tokens_of(self.ast().expr_range(at))))
    }

    /// The statements that a statement puts in its block: a label opens no scope.
    fn without_labels(&self, at: StmtRef) -> Vec<StmtRef> {
        match self.ast().stmt(at) {
            Stmt::Labeled(_, inner) => self.without_labels(*inner),
            Stmt::Case(_, inner) => inner.iter().flat_map(|&at| self.without_labels(at)).collect(),
            _ => vec![at],
        }
    }

    fn origin(&self, name: &str, used: Range) -> Origin {
        let is_named =
            |it: &Declarator<'_>| it.name().is_some_and(|it| it.0 == name && it.1.0 <= used.0);
        let scopes =
            self.ast().stmts.iter().filter(|it| contains(it.1, used)).flat_map(|(stmt, _)| {
                match stmt {
                    Stmt::Block(inner) | Stmt::Case(_, inner) => &inner[..],
                    Stmt::For { init, .. } => init.as_slice(),
                    _ => &[],
                }
            });
        let blocks =
            self.ast().exprs.iter().filter(|it| contains(it.1, used)).flat_map(|(expr, _)| {
                match expr {
                    Expr::Block(inner) => &inner[..],
                    _ => &[],
                }
            });
        let stmts = scopes.chain(blocks).flat_map(|&at| self.without_labels(at));
        let declared = stmts.filter_map(|at| match self.ast().stmt(at) {
            Stmt::Decl(decl) if decl.items.iter().any(|it| is_named(&it.0)) => {
                let range = self.ast().stmt_range(at);
                Some((
                    range.0,
                    match decl.storage {
                        Storage::Extern => Origin::Global,
                        _ if contains(self.range, range) => Origin::Loop,
                        _ => Origin::Local,
                    },
                ))
            }
            _ => None,
        });
        let is_parameter = || {
            self.ast().items.iter().any(|item| {
                matches!(item, Item::Function { declarator, range, .. }
                    if contains(*range, used) && declarator.params().is_some_and(|all| all.iter().any(|it| is_named(&it.declarator))))
            })
        };
        declared
            .max()
            .map_or_else(|| if is_parameter() { Origin::Local } else { Origin::Global }, |it| it.1)
    }

    /// Whether a name denotes a local variable at the start of the loop.
    pub(crate) fn is_local(&self, name: &str) -> bool {
        self.origin(name, (self.range.0, self.range.0)) == Origin::Local
    }

    /// Whether a use of a name denotes nothing that is declared in a function.
    pub(crate) fn is_at_file_scope(&self, name: &str, used: Range) -> bool {
        self.origin(name, used) == Origin::Global
    }

    /// Whether a variable with static storage is declared in the loop.
    pub(crate) fn declares_static(&self) -> bool {
        self.ast().stmts.iter().any(|(stmt, range)| {
            let Stmt::Decl(decl) = stmt else { return false };
            let has_const = matches!(&decl.spec, TypeSpec::Qualified(_, all) if all.constant);
            contains(self.range, *range)
                && decl.storage == Storage::Static
                && decl.items.iter().any(|item| !declares_constant(&item.0, has_const))
        })
    }

    /// The lvalues that are assigned.
    fn assigned(&self) -> impl Iterator<Item = ExprRef> {
        self.exprs().flat_map(|expr| match expr {
            Expr::Assign(_, target, _) | Expr::Update { target, .. } => vec![*target],
            Expr::Assembly(assembly) => assembly.outputs.iter().map(|it| it.1).collect(),
            _ => Vec::new(),
        })
    }

    /// The variable of which an lvalue is a part, unless it is declared in the loop.
    fn variable(&self, lvalue: ExprRef) -> Option<(&'t str, Origin)> {
        match *self.ast().expr(lvalue) {
            Expr::Ident(name) => Some((name, self.origin(name, self.ast().expr_range(lvalue))))
                .filter(|it| it.1 != Origin::Loop),
            Expr::Member { object, arrow: false, .. } => self.variable(object),
            _ => None,
        }
    }

    /// The lvalues of which one contains this lvalue, whatever a generic selection chooses.
    fn alternatives(&self, lvalue: ExprRef) -> Vec<ExprRef> {
        match self.ast().expr(lvalue) {
            Expr::Generic(_, all) => {
                all.iter().flat_map(|(_, value)| self.alternatives(*value)).collect()
            }
            Expr::Member { object, arrow: false, .. } => self.alternatives(*object),
            _ => vec![lvalue],
        }
    }

    /// Whether a function's body may assign anything but its automatic variables, by name.
    pub(crate) fn assigns_outside(&self) -> bool {
        self.assigned().any(|lvalue| self.declares_static() || !self.is_own(lvalue))
    }

    /// Whether an lvalue is a part of a parameter or of a local variable.
    fn is_own(&self, lvalue: ExprRef) -> bool {
        match *self.ast().expr(lvalue) {
            Expr::Ident(name) => !self.is_at_file_scope(name, self.ast().expr_range(lvalue)),
            Expr::Member { object, arrow: false, .. } => self.is_own(object),
            _ => false,
        }
    }

    /// The variables that are assigned as a whole or in part, without pointers.
    pub(crate) fn locals(&self) -> Vec<Extent> {
        let lvalues = self.assigned().flat_map(|lvalue| self.alternatives(lvalue));
        let variables = lvalues.filter_map(|lvalue| self.variable(lvalue));
        variables.filter(|it| it.1 == Origin::Local).map(|it| Extent::Local(it.0.into())).collect()
    }

    /// A guess at all else that the loop and its callees write.
    pub(crate) fn guessed(&self) -> Vec<Extent> {
        let mut found = self.written();
        let (mut open, mut seen) = (Vec::from_iter(self.callees()), BTreeSet::new());
        while let Some(name) = open.pop() {
            if seen.insert(name)
                && let Some(function) = self.unit.definition(name)
            {
                let callee = Region { unit: self.unit, range: function.range };
                open.extend(callee.callees());
                found.extend(callee.written().into_iter().filter(|extent| {
                    matches!(extent, Extent::Lvalue(name) | Extent::Elements(name)
                        if callee.sees_global(name) && self.sees_global(name))
                }));
            }
        }
        found
    }

    fn callees(&self) -> impl Iterator<Item = &'t str> {
        self.exprs().filter_map(|expr| match expr {
            Expr::Call(callee, _) if let Expr::Ident(name) = self.ast().expr(*callee) => {
                Some(*name)
            }
            _ => None,
        })
    }

    /// Whether a name denotes a variable at file scope at the start of the region.
    fn sees_global(&self, name: &str) -> bool {
        let start = self.range.0;
        let declares =
            |it: &Declarator<'_>| it.name().is_some_and(|it| it.0 == name && it.1.0 < start);
        self.origin(name, (start, start)) == Origin::Global
            && self.ast().items.iter().any(|item| {
                matches!(item, Item::Decl(decl) if decl.items.iter().any(|it| declares(&it.0)))
            })
    }

    /// A guess at what is written by assignments, and through the arguments of calls.
    fn written(&self) -> Vec<Extent> {
        let changing = Vec::from_iter(self.assigned().filter_map(|it| Some(self.variable(it)?.0)));
        let mut guess =
            Guess { region: self, changing, followed: BTreeSet::new(), found: Vec::new() };
        self.assigned().for_each(|lvalue| guess.lvalue(lvalue));
        for expr in self.exprs() {
            let Expr::Call(callee, arguments) = expr else { continue };
            let written =
                arguments.iter().enumerate().filter(|(at, _)| self.may_write(*callee, *at));
            written.for_each(|(_, &argument)| guess.pointer(argument));
        }
        guess.found
    }

    /// The values with which variables of this name are initialised or assigned.
    fn values_of(&self, name: &str) -> Vec<ExprRef> {
        let assigned = self.exprs().filter_map(|expr| match *expr {
            Expr::Assign(None, target, value) => {
                matches!(*self.ast().expr(target), Expr::Ident(own) if own == name).then_some(value)
            }
            _ => None,
        });
        let stmts = self.ast().stmts.iter().filter(|it| contains(self.range, it.1));
        let declared = stmts.flat_map(|(stmt, _)| match stmt {
            Stmt::Decl(decl) => &decl.items[..],
            _ => &[],
        });
        let own = declared.filter(|it| it.0.name().is_some_and(|it| it.0 == name));
        assigned.chain(own.filter_map(|it| it.1)).collect()
    }

    /// Whether the prototype of a function has a pointer to writable memory at a position.
    fn may_write(&self, callee: ExprRef, position: usize) -> bool {
        let Expr::Ident(name) = *self.ast().expr(callee) else { return false };
        let declarators = self.ast().items.iter().flat_map(|item| match item {
            Item::Function { declarator, .. } => vec![declarator],
            Item::Decl(decl) => decl.items.iter().map(|it| &it.0).collect(),
        });
        let mut prototypes = declarators.filter(|it| it.name().is_some_and(|it| it.0 == name));
        prototypes.find_map(|it| it.params()?.get(position)).is_some_and(|param| {
            let is_constant = matches!(&param.spec, TypeSpec::Qualified(_, it) if it.constant);
            !is_constant
                && matches!(param.declarator, Declarator::Pointer(..) | Declarator::Array(..))
        })
    }
}

struct Guess<'r, 'u, 't> {
    region: &'r Region<'u, 't>,
    /// The variables that the loop assigns.
    changing: Vec<&'t str>,
    /// The loop's own pointers whose values have been considered.
    followed: BTreeSet<&'t str>,
    found: Vec<Extent>,
}

impl Guess<'_, '_, '_> {
    /// Whether an expression means the same before the loop and in each iteration.
    fn is_fixed(&self, at: ExprRef) -> bool {
        let range = self.region.ast().expr_range(at);
        self.region.ast().exprs.iter().filter(|it| contains(range, it.1)).all(|(expr, used)| {
            match *expr {
                Expr::Ident(name) => {
                    !self.changing.contains(&name)
                        && self.region.origin(name, *used) != Origin::Loop
                }
                Expr::Call(..) | Expr::Assign(..) | Expr::Update { .. } => false,
                _ => true,
            }
        })
    }

    /// Adds targets that include an lvalue in all iterations.
    fn lvalue(&mut self, at: ExprRef) {
        match (self.region.variable(at), self.region.ast().expr(at)) {
            (Some((name, Origin::Global)), _) => self.found.push(Extent::Lvalue(name.into())),
            (Some((name, _)), _) => self.found.push(Extent::Local(name.into())),
            _ if self.is_fixed(at) => self.found.push(Extent::Lvalue(self.region.text(at))),
            (_, &Expr::Member { object, arrow: false, .. }) => self.lvalue(object),
            (
                _,
                &(Expr::Member { object: pointer, .. }
                | Expr::Index(pointer, _)
                | Expr::Unary(Unary::Deref, pointer)),
            ) => self.pointer(pointer),
            _ => {}
        }
    }

    /// Adds targets that include what a pointer or an array gives access to.
    fn pointer(&mut self, at: ExprRef) {
        match *self.region.ast().expr(at) {
            Expr::Unary(Unary::AddrOf, lvalue) => match *self.region.ast().expr(lvalue) {
                Expr::Index(array, _) => self.pointer(array),
                _ => self.lvalue(lvalue),
            },
            Expr::Cast(_, inner)
            | Expr::Binary(Binary::Add | Binary::Sub, inner, _)
            | Expr::Update { target: inner, .. } => self.pointer(inner),
            Expr::Cond(cond, yes, no) => {
                self.pointer(yes.unwrap_or(cond));
                self.pointer(no);
            }
            Expr::Ident(name) if self.region.variable(at).is_some() => {
                self.found.push(Extent::Elements(name.into()));
            }
            Expr::Ident(name) if self.followed.insert(name) => {
                self.region.values_of(name).into_iter().for_each(|value| self.pointer(value));
            }
            Expr::Member { .. } | Expr::Index(..) | Expr::Unary(Unary::Deref, _)
                if self.is_fixed(at) =>
            {
                self.found.push(Extent::Elements(self.region.text(at)));
            }
            Expr::Member { .. } | Expr::Index(..) => self.lvalue(at),
            _ => {}
        }
    }
}
