// SPDX-License-Identifier: Apache-2.0
//! Describes a statement to the crate [`candidates`], and writes its guesses as C.
//!
//! The *subjects* are the variables and members that a statement names. Each is compared with 0,
//! with the lengths of the arrays there, and with comparable integers of the function. So
//! `t->slots[i]` gives `0 <= i`, `i < t->size`, `t->slots != 0` and many false guesses.

use std::fmt;

use c_sema::{DeclarationId, DeclarationKind, UnitModel};
use c_syntax::ast::{Binary, Expr, ExprRef, Range, Stmt, StmtRef};
use candidates::{Atom, Comparison, Formula, Monomial, Quantity, Template, Vocabulary};
use cfa::types::Type;
use cfa::{CheckedModule, Declaration, IntTy, Module, Span};
use itertools::Itertools;

use crate::comparability::{Comparability, Entity};
use crate::condition::Condition;
use crate::sites::{Nest, Side, Site, children, statements_around};

/// The most integers, and the most pointers, that are subjects at one site.
const MAX_SUBJECTS: usize = 6;
/// The templates of the candidates, the weaker and simpler ones first.
const TEMPLATES: [Template; 6] = [
    Template::NotNull,
    Template::Sign,
    Template::Limit,
    Template::Order,
    Template::StrictOrder,
    Template::Room,
];

/// A condition that may hold at a site.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Candidate {
    /// Where the condition may hold.
    pub site: Site,
    /// What may hold there.
    pub condition: Condition,
}

/// Guesses the candidates in one translation unit. The semantic model resolves its names, and the
/// module has their types.
pub struct Guesser<'a> {
    checked: &'a CheckedModule,
    /// The last declaration of each name at file scope, which has the most complete type.
    globals: Vec<&'a Declaration>,
    unit: UnitModel<'a>,
    comparability: Comparability<'a>,
}

impl<'a> Guesser<'a> {
    /// The guesser for `unit`, which is the source with the index `file` in `checked`.
    pub fn new(checked: &'a CheckedModule, file: u32, unit: UnitModel<'a>) -> Self {
        let globals = checked.declarations_at(file, u32::MAX - 1);
        Self { checked, globals, unit, comparability: Comparability::of(unit) }
    }

    /// The candidates for the open check at `operation`: before its statement, and before its loop.
    pub fn for_check(&self, operation: Span) -> Vec<Candidate> {
        let Some(nest) = Nest::at(self.unit.ast(), operation.start) else { return Vec::new() };
        let statements = nest.outer_loop.into_iter().chain([nest.statement]).dedup();
        statements
            .flat_map(|it| self.scope(operation.file, &nest, it, Side::Before).guess_for(&nest))
            .collect()
    }

    /// The candidates after the store at `origin`.
    pub fn for_origin(&self, origin: Span) -> Vec<Candidate> {
        match Nest::at(self.unit.ast(), origin.start) {
            Some(nest) if matches!(self.unit.ast().stmt(nest.statement), Stmt::Expr(_)) => {
                self.scope(origin.file, &nest, nest.statement, Side::After).guess_for(&nest)
            }
            _ => Vec::new(),
        }
    }

    /// The candidates for the head of the loop whose text is `whole`. Their subjects are all that
    /// the loop names. `inside` is the offset of a statement that sees the same names as the head.
    pub fn for_loop(&self, whole: Span, inside: u32) -> Vec<Condition> {
        let Some((body, path)) = statements_around(self.unit.ast(), inside) else {
            return Vec::new();
        };
        let begins_there = |&it: &StmtRef| self.unit.ast().stmt_range(it).0 == inside;
        let Some(statement) = path.into_iter().find(begins_there) else { return Vec::new() };
        let nest = Nest { body, statement, outer_loop: None };
        let scope = self.scope(whole.file, &nest, statement, Side::Before);
        let is_in_loop = |it| contains((whole.start, whole.end), self.unit.ast().expr_range(it));
        scope.guess(is_in_loop).into_iter().map(|candidate| candidate.condition).collect()
    }

    fn scope(&self, file: u32, nest: &Nest, statement: StmtRef, side: Side) -> Scope<'_> {
        let ast = self.unit.ast();
        let (start, end) = ast.stmt_range(statement);
        let is_declaration = matches!(ast.stmt(statement), Stmt::Decl(_));
        let all = (0..ast.exprs.len() as u32).map(ExprRef);
        Scope {
            module: &self.checked.module,
            globals: &self.globals,
            visible: self.checked.declarations_at(file, start),
            unit: self.unit,
            comparability: &self.comparability,
            site: Site { statement: Span { file, start, end }, side, is_declaration },
            statement,
            locals: self.unit.locals_at(start),
            expressions: all.filter(|&it| contains(nest.body, ast.expr_range(it))).collect(),
        }
    }
}

/// A variable, a chain of members such as `p->queue.size`, or the sum or difference of two such.
#[derive(Clone)]
struct Term<'a> {
    text: String,
    ty: Type,
    entity: Entity<'a>,
    dereferenced: Vec<String>,
}

/// At one site, the text of a term decides all else about it.
impl PartialEq for Term<'_> {
    fn eq(&self, other: &Self) -> bool {
        self.text == other.text
    }
}

impl Eq for Term<'_> {}

impl fmt::Display for Term<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)
    }
}

impl<'a> Term<'a> {
    /// Whether the two terms have a variable or a chain of members in common.
    fn overlaps(&self, other: &Self) -> bool {
        self.text.split(' ').any(|part| other.text.split(' ').contains(&part))
    }

    fn is_integer(&self) -> bool {
        self.ty.non_boolean_integer().is_some()
    }

    /// A member of the record that this term is or points to.
    fn member(&self, name: &'a str, ty: Type) -> Self {
        let mut dereferenced = self.dereferenced.clone();
        let operator = if self.ty.inner().is_some() { "->" } else { "." };
        if self.ty.is_pointer() {
            dereferenced.push(self.text.clone());
        }
        Self {
            text: format!("{}{operator}{name}", self.text),
            ty,
            entity: Entity::Member(name),
            dereferenced,
        }
    }
}

/// What can be named at a site.
struct Scope<'a> {
    module: &'a Module,
    globals: &'a [&'a Declaration],
    visible: Vec<&'a Declaration>,
    unit: UnitModel<'a>,
    site: Site,
    statement: StmtRef,
    locals: Vec<DeclarationId>,
    comparability: &'a Comparability<'a>,
    /// All expressions of the function.
    expressions: Vec<ExprRef>,
}

impl<'a> Scope<'a> {
    /// All candidates about the innermost statement of `nest`.
    fn guess_for(&self, nest: &Nest) -> Vec<Candidate> {
        self.guess(|it| self.is_part_of(it, nest.statement) || self.is_part_of(it, self.statement))
    }

    /// All candidates about the expressions that `is_subject` accepts. The weaker and simpler come
    /// first.
    fn guess(&self, is_subject: impl Fn(ExprRef) -> bool) -> Vec<Candidate> {
        let own = self.terms(self.expressions.iter().copied().filter(|&it| is_subject(it)));
        let subjects = own.iter().filter(|it| it.is_integer()).take(MAX_SUBJECTS).count();
        let pointers = own.iter().filter(|it| it.ty.is_pointer()).take(MAX_SUBJECTS);
        let integers = self.integers_near(&own);
        let lengths = own.iter().filter_map(|it| it.ty.length()).map(i128::from).collect_vec();

        let quantity = |(index, term): (usize, _)| {
            let term: &Term<'a> = term;
            let ty = term.ty.integer().unwrap_or(self.module.machine.size_type());
            Quantity {
                is_pointer: term.ty.is_pointer(),
                is_subject: term.ty.is_pointer() || index < subjects,
                comparability: self.comparability.class_of(term.entity),
                constants: lengths.clone(),
                ..Quantity::new(Atom { term, ty })
            }
        };
        let vocabulary = Vocabulary::of(integers.iter().chain(pointers).enumerate().map(quantity));
        vocabulary.guess(&TEMPLATES).iter().filter_map(|it| self.in_c(&it.formula)).collect()
    }

    /// The candidate that states `formula`; `None` if that compares a sum with one of its parts.
    fn in_c(&self, formula: &Formula<&Term<'a>>) -> Option<Candidate> {
        match *formula {
            Formula::NotNull(pointer) => {
                Some(self.candidate(format!("{pointer} != 0"), &[pointer]))
            }
            Formula::HasRoom(pointer, count) if !pointer.overlaps(count) => {
                self.capacity(pointer, count)
            }
            Formula::Comparison(ref comparison @ Comparison { ref left, ref right, .. }) => {
                let summands = left.summands.iter().chain(&right.summands);
                let terms = Vec::from_iter(summands.map(|(_, monomial)| match monomial {
                    Monomial::Linear(atom) | Monomial::Product(atom, _) => atom.term,
                }));
                let is_trivial = matches!(terms[..], [one, other] if one.overlaps(other));
                (!is_trivial).then(|| self.candidate(comparison.to_string(), &terms))
            }
            _ => None,
        }
    }

    fn candidate(&self, text: String, terms: &[&Term<'a>]) -> Candidate {
        let dereferenced = terms.iter().flat_map(|it| &it.dereferenced).unique().cloned().collect();
        Candidate {
            site: self.site,
            condition: Condition { text, dereferenced, measured: None, count: None },
        }
    }

    /// The candidate that `pointer` has room for `count` elements.
    fn capacity(&self, pointer: &Term<'a>, count: &Term<'a>) -> Option<Candidate> {
        let element = pointer.ty.target()?;
        let size = if pointer.ty.is_void_pointer() { 1 } else { self.module.size_of(element)? };
        let divisor = if size > 1 { format!(" / sizeof *{}", pointer.text) } else { String::new() };
        let text = format!("{} <= cpa_bytes_left({}){divisor}", count.text, pointer.text);
        let mut candidate = self.candidate(text, &[count, pointer]);
        candidate.condition.measured = Some(pointer.text.clone());
        let is_variable = matches!(count.entity, Entity::Variable(_)) && !count.text.contains(' ');
        candidate.condition.count = (size == 1 && is_variable).then(|| count.text.clone());
        Some(candidate)
    }

    /// The integers among `own`, then the nearest ones in the function, and the members of the
    /// structures that `own` names.
    fn integers_near(&self, own: &[Term<'a>]) -> Vec<Term<'a>> {
        let distance =
            |&it: &ExprRef| self.unit.ast().expr_range(it).0.abs_diff(self.site.statement.start);
        let near = self.terms(self.expressions.iter().copied().sorted_by_key(distance));
        let members = own.iter().flat_map(|holder| self.members(holder));
        let others =
            near.into_iter().filter(Term::is_integer).interleave(members.filter(Term::is_integer));
        let all = own.iter().filter(|it| it.is_integer()).cloned().chain(others);
        all.unique_by(|it| it.text.clone()).collect()
    }

    fn members(&self, holder: &Term<'a>) -> Vec<Term<'a>> {
        let target = holder.ty.target().unwrap_or(&holder.ty);
        let Some(record) = target.record() else { return Vec::new() };
        let members = self.module.record(record.id).members.iter();
        members.filter_map(|it| Some(holder.member(it.name.as_ref()?, it.ty.clone()))).collect()
    }

    /// Whether an expression lies in `statement`, but in no statement within it.
    fn is_part_of(&self, expression: ExprRef, statement: StmtRef) -> bool {
        let ast = self.unit.ast();
        let has_it = |it: StmtRef| contains(ast.stmt_range(it), ast.expr_range(expression));
        has_it(statement) && !children(ast.stmt(statement)).into_iter().any(has_it)
    }

    /// The distinct terms among `chosen`.
    fn terms(&self, chosen: impl Iterator<Item = ExprRef>) -> Vec<Term<'a>> {
        let terms = chosen.filter_map(|it| self.path(it).or_else(|| self.sum(it)));
        terms.unique_by(|it| it.text.clone()).collect()
    }

    fn sum(&self, at: ExprRef) -> Option<Term<'a>> {
        let (operator, left, right) = match *self.unit.ast().expr(at) {
            Expr::Binary(Binary::Add, left, right) => ('+', left, right),
            Expr::Binary(Binary::Sub, left, right) => ('-', left, right),
            _ => return None,
        };
        let (left, right) = (self.path(left)?, self.path(right)?);
        let text = format!("{} {operator} {}", left.text, right.text);
        let machine = self.module.machine;
        let ty = if left.ty.inner().is_some() && right.ty.inner().is_some() {
            IntTy { signed: true, ..machine.size_type() }
        } else {
            // The usual arithmetic conversions.
            let operands = [left.ty.integer()?, right.ty.integer()?, machine.int()];
            operands.into_iter().max_by_key(|ty| (ty.bits, !ty.signed))?
        };
        let dereferenced = [left.dereferenced, right.dereferenced].concat();
        Some(Term { text, ty: ty.into(), entity: left.entity, dereferenced })
    }

    /// The expression as a term, if it is a variable or member that means the same at the site.
    fn path(&self, at: ExprRef) -> Option<Term<'a>> {
        match *self.unit.ast().expr(at) {
            Expr::Member { object, field, .. } => {
                let holder = self.path(object)?;
                let record = holder.ty.inner().unwrap_or(&holder.ty);
                Some(holder.member(field, self.module.type_of_member(record, field)?.clone()))
            }
            Expr::Ident(name) => {
                let id = self.unit.resolve(at)?;
                let is_global = self.unit.declaration(id).has_file_scope();
                let declarations = if is_global { self.globals } else { &self.visible };
                let ty = &declarations.iter().find(|it| *it.name == *name)?.ty;
                self.is_usable(id, ty).then(|| Term {
                    text: name.into(),
                    ty: ty.clone(),
                    entity: Entity::Variable(id.index()),
                    dereferenced: Vec::new(),
                })
            }
            _ => None,
        }
    }

    /// Whether a declaration is of a variable that is in scope and seems to have a value.
    fn is_usable(&self, id: DeclarationId, ty: &Type) -> bool {
        let (unit, declaration) = (self.unit, self.unit.declaration(id));
        let Span { start, end, .. } = self.site.statement;
        let offset = if self.site.side == Side::Before { start } else { end };
        let is_earlier_use =
            |&it: &ExprRef| unit.ast().expr_range(it).0 < offset && unit.resolve(it) == Some(id);
        match declaration.kind {
            DeclarationKind::Parameter => self.locals.contains(&id),
            DeclarationKind::Object if declaration.has_file_scope() => {
                self.locals.iter().all(|&it| unit.declaration(it).name != declaration.name)
            }
            DeclarationKind::Object => {
                let has_value = declaration.initialiser.is_some()
                    || ty.length().is_some()
                    || self.expressions.iter().any(is_earlier_use);
                has_value && self.locals.contains(&id)
            }
            DeclarationKind::Typedef
            | DeclarationKind::Function
            | DeclarationKind::Enumerator(_) => false,
        }
    }
}

fn contains(outer: Range, inner: Range) -> bool {
    outer.0 <= inner.0 && inner.1 <= outer.1
}
