// SPDX-License-Identifier: Apache-2.0
//! The cross references through which a number is traced to its definitions, and a pointer to its uses.

use c_sema::types::Type;
use c_sema::{DeclarationKind, UnitModel};
use c_syntax::Parents;
use c_syntax::ast::{Binary, Expr, ExprRef, Item, Range, Stmt, Unary};
use rustc_hash::FxHashMap;

use crate::holders::{Expression, Program, Site};

/// A value that a variable, a member or the result of a function gets.
#[derive(Clone, Copy)]
pub(crate) struct Definition {
    pub(crate) value: Expression,
    /// Whether it is all of the new value and is named in place, unlike an increment or an argument.
    pub(crate) is_plain: bool,
}

/// A loop with a condition.
struct Loop {
    range: Range,
    condition: ExprRef,
    /// The position of the innermost loop around this one.
    outer: Option<usize>,
}

/// The cross references of a program. They ignore the order of statements, and changes through pointers.
#[derive(Default)]
pub(crate) struct References<'a> {
    parents: Vec<Parents>,
    /// The loops of each unit, in the order of their starts.
    loops: Vec<Vec<Loop>>,
    definitions: FxHashMap<Site<'a>, Vec<Definition>>,
    /// The expressions with which each site is compared.
    limits: FxHashMap<Site<'a>, Vec<Expression>>,
    /// The expressions that read the pointer of each site.
    readers: FxHashMap<Site<'a>, Vec<Expression>>,
    /// The site to which each initialiser and each returned value goes.
    targets: FxHashMap<Expression, Site<'a>>,
    /// The values that are assigned to the members of each variable, or of what it points to.
    member_values: FxHashMap<Site<'a>, Vec<Expression>>,
}

impl<'a> References<'a> {
    pub(crate) fn of(program: &Program<'_, 'a>) -> Self {
        let mut found = Self::default();
        for (file, &unit) in program.units.iter().enumerate() {
            found.parents.push(Parents::of(unit.ast()));
            found.loops.push(loops_of(unit));
            for (id, declaration) in unit.declarations() {
                if let Some(value) = declaration.initialiser {
                    found.add_target(program.declared((file, id)).site, (file, value));
                }
            }
            for index in 0..unit.ast().exprs.len() {
                found.add_expression(program, file, ExprRef(index as u32));
            }
            for (name, value) in returned_values(unit) {
                found.add_target(Site::Result(program.symbols.key(file, name)), (file, value));
            }
        }
        found
    }

    fn add_target(&mut self, site: Site<'a>, value: Expression) {
        self.targets.insert(value, site);
        self.definitions.entry(site).or_default().push(Definition { value, is_plain: true });
    }

    fn add_expression(&mut self, program: &Program<'_, 'a>, file: usize, at: ExprRef) {
        let unit = program.units[file];
        let expr = unit.ast().expr(at);
        if matches!(expr, Expr::Ident(_) | Expr::Member { .. } | Expr::Call(..))
            && matches!(unit.type_of(at), Type::Pointer(_))
            && let Some(site) = site_of(program, (file, at))
        {
            self.readers.entry(site).or_default().push((file, at));
        }
        let mut define = |site: Option<Site<'a>>, value, is_plain| {
            let definition = Definition { value: (file, value), is_plain };
            site.into_iter()
                .for_each(|it| self.definitions.entry(it).or_default().push(definition));
        };
        match *expr {
            Expr::Assign(operator, target, value) => {
                define(site_of(program, (file, target)), value, operator.is_none());
                if let Some(owner) = owner_of(program, (file, target)) {
                    self.member_values.entry(owner).or_default().push((file, value));
                }
            }
            // What the variable gets through its address is not known, so no other definition is the only one.
            Expr::Unary(Unary::AddrOf, target) if let Expr::Ident(_) = unit.ast().expr(target) => {
                if !matches!(unit.type_of(target), Type::Record(_) | Type::Array(..)) {
                    define(site_of(program, (file, target)), target, false);
                }
            }
            Expr::Call(callee, ref args)
                if let Some((_, function)) = program.defined(file, callee) =>
            {
                for (parameter, &value) in function.parameters.iter().zip(args) {
                    define(parameter.map(Site::Variable), value, false);
                }
            }
            Expr::Binary(
                Binary::Lt | Binary::Le | Binary::Gt | Binary::Ge | Binary::Ne,
                left,
                right,
            ) => {
                for (one, other) in [(left, right), (right, left)] {
                    if let Some(site @ Site::Variable(_)) = site_of(program, (file, one)) {
                        self.limits.entry(site).or_default().push((file, other));
                    }
                }
            }
            _ => {}
        }
    }

    pub(crate) fn parent(&self, (file, at): Expression) -> Option<ExprRef> {
        self.parents[file].get(at)
    }

    pub(crate) fn definitions(&self, site: Site<'a>) -> &[Definition] {
        self.definitions.get(&site).map_or(&[], Vec::as_slice)
    }

    /// The value of `site`, if it is a variable or a result that has only one.
    pub(crate) fn only_value(
        &self,
        program: &Program<'_, 'a>,
        site: Site<'a>,
    ) -> Option<Expression> {
        let has_others = match site {
            Site::Variable((file, id)) => {
                program.units[file].declaration(id).kind == DeclarationKind::Parameter
            }
            other => matches!(other, Site::Member(_)),
        };
        match *self.definitions(site) {
            [Definition { value, is_plain: true }] if !has_others => Some(value),
            _ => None,
        }
    }

    pub(crate) fn limits(&self, site: Site<'a>) -> &[Expression] {
        self.limits.get(&site).map_or(&[], Vec::as_slice)
    }

    pub(crate) fn readers(&self, site: Site<'a>) -> &[Expression] {
        self.readers.get(&site).map_or(&[], Vec::as_slice)
    }

    /// The site that `value` initialises, or the result that it is.
    pub(crate) fn target(&self, value: Expression) -> Option<Site<'a>> {
        self.targets.get(&value).copied()
    }

    /// The values of the other members of the structure of which the lvalue `member` is one.
    pub(crate) fn values_beside(
        &self,
        program: &Program<'_, 'a>,
        member: Expression,
    ) -> &[Expression] {
        let values = owner_of(program, member).and_then(|it| self.member_values.get(&it));
        values.map_or(&[], Vec::as_slice)
    }

    /// The conditions of the loops around the source `offset` of the unit `file`, from the innermost one.
    pub(crate) fn loop_conditions(
        &self,
        file: usize,
        offset: u32,
    ) -> impl Iterator<Item = ExprRef> {
        let loops = &self.loops[file];
        let last = loops.partition_point(|it| it.range.0 <= offset).checked_sub(1);
        let around = std::iter::successors(last, |&at| loops[at].outer).map(|at| &loops[at]);
        around.filter(move |it| offset < it.range.1).map(|it| it.condition)
    }
}

/// The variable or member that `at` names, or the result of the user's function that it calls.
pub(crate) fn site_of<'a>(program: &Program<'_, 'a>, (file, at): Expression) -> Option<Site<'a>> {
    let unit = program.units[file];
    match *unit.ast().expr(at) {
        Expr::Ident(_) => {
            let id = unit.resolve(at)?;
            matches!(
                unit.declaration(id).kind,
                DeclarationKind::Object | DeclarationKind::Parameter
            )
            .then(|| program.declared((file, id)).site)
        }
        Expr::Member { field, .. } => Some(Site::Member(field)),
        Expr::Call(callee, _) => Some(Site::Result(program.defined(file, callee)?.0)),
        _ => None,
    }
}

/// The variable with which the member expression `at` starts, such as `vector` for `vector[0].length`.
fn owner_of<'a>(program: &Program<'_, 'a>, (file, at): Expression) -> Option<Site<'a>> {
    let ast = program.units[file].ast();
    let Expr::Member { mut object, .. } = *ast.expr(at) else { return None };
    while let Expr::Member { object: outer, .. } | Expr::Index(outer, _) = *ast.expr(object) {
        object = outer;
    }
    site_of(program, (file, object))
}

fn loops_of(unit: UnitModel<'_>) -> Vec<Loop> {
    let mut loops = Vec::from_iter(unit.ast().stmts.iter().filter_map(|(statement, range)| {
        let (Stmt::While(condition, _)
        | Stmt::DoWhile(_, condition)
        | Stmt::For { cond: Some(condition), .. }) = *statement
        else {
            return None;
        };
        Some(Loop { range: *range, condition, outer: None })
    }));
    loops.sort_by_key(|it| it.range.0);
    for at in 1..loops.len() {
        let mut earlier = std::iter::successors(Some(at - 1), |&other| loops[other].outer);
        loops[at].outer = earlier.find(|&other| loops[at].range.0 < loops[other].range.1);
    }
    loops
}

/// The operands of the `return` statements of `unit`, each with the name of its function.
pub(crate) fn returned_values<'a>(unit: UnitModel<'a>) -> Vec<(&'a str, ExprRef)> {
    let mut returns = Vec::from_iter(unit.ast().stmts.iter().filter_map(|(statement, range)| {
        let &Stmt::Return(Some(value)) = statement else { return None };
        Some((range.0, value))
    }));
    returns.sort_by_key(|&(start, _)| start);
    let mut found = Vec::new();
    for item in &unit.ast().items {
        if let Item::Function { declarator, range, .. } = item
            && let Some((name, _)) = declarator.name()
        {
            let [first, end] = [range.0, range.1]
                .map(|offset| returns.partition_point(|&(start, _)| start < offset));
            found.extend(returns[first..end].iter().map(|&(_, value)| (name, value)));
        }
    }
    found
}
