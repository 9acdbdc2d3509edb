// SPDX-License-Identifier: Apache-2.0
//! A translation unit with its semantic model, its functions and its contracts.

use std::collections::{BTreeMap, BTreeSet};

use c_sema::types::{FunctionType, Type};
use c_sema::{Declaration, DeclarationKind, UnitModel};
use c_syntax::Clause;
use c_syntax::ast::{Ast, Declarator, Expr, ExprRef, Item, Range, StmtRef, Storage};
use c_syntax::error::{LoadError, ParseError};
use cfa::{LineTable, Source};

use crate::clauses::RESULT;
use crate::code;
use crate::predicates::Predicates;
use crate::region::Region;

/// A declaration or definition of a function at file scope.
#[derive(Clone, Copy)]
pub(crate) struct Function<'a> {
    pub(crate) name: &'a str,
    /// Where the name is written.
    pub(crate) range: Range,
    /// The position of the declaration among the items of the unit.
    pub(crate) item: usize,
    pub(crate) is_static: bool,
    pub(crate) declarator: &'a Declarator<'a>,
    pub(crate) ty: &'a FunctionType,
    pub(crate) body: Option<StmtRef>,
}

fn functions(model: UnitModel<'_>) -> Vec<Function<'_>> {
    let mut found = Vec::new();
    for (item, content) in model.ast().items.iter().enumerate() {
        let (declarators, body) = match content {
            Item::Function { declarator, body, .. } => (vec![declarator], Some(*body)),
            Item::Decl(decl) => (decl.items.iter().map(|item| &item.0).collect(), None),
        };
        for declarator in declarators {
            let declaration = model.declared_by(declarator).map(|id| model.declaration(id));
            if let Some(Declaration { kind: DeclarationKind::Function, ty, storage, .. }) =
                declaration
                && let (Type::Function(ty), Some((name, range))) = (ty, declarator.name())
            {
                let is_static = *storage == Storage::Static;
                found.push(Function { name, range, item, is_static, declarator, ty, body });
            }
        }
    }
    found
}

pub(crate) struct Unit<'a> {
    pub(crate) source: &'a Source,
    pub(crate) model: UnitModel<'a>,
    pub(crate) ast: &'a Ast<'a>,
    pub(crate) functions: Vec<Function<'a>>,
    /// All expressions in source order, the outer ones first.
    pub(crate) exprs: Vec<ExprRef>,
    /// All statements in source order.
    pub(crate) stmts: Vec<StmtRef>,
    /// The expressions that are called.
    pub(crate) callees: BTreeSet<ExprRef>,
    /// The offsets of the static locals that are not `const`.
    pub(crate) static_locals: Vec<u32>,
    /// The functions that the unit defines, but whose calls may run another body.
    pub(crate) overridden: BTreeSet<&'a str>,
    /// The functions that clauses can use as pointer predicates.
    pub(crate) predicates: Predicates<'a>,
    /// The capacity of the set of fresh pointers that the predicates use, which is the same in all
    /// units.
    pub(crate) fresh_capacity: usize,
    /// Whether the code that clauses run counts its loop iterations and recursive calls, because a
    /// clause might not terminate.
    pub(crate) counts_steps: bool,
}

impl<'a> Unit<'a> {
    pub(crate) fn new(source: &'a Source, model: UnitModel<'a>) -> Self {
        let ast = model.ast();
        let outer_first = |(start, end): Range| (start, std::cmp::Reverse(end));
        let mut exprs = Vec::from_iter((0..ast.exprs.len() as u32).map(ExprRef));
        exprs.sort_by_key(|&at| outer_first(ast.expr_range(at)));
        let mut stmts = Vec::from_iter((0..ast.stmts.len() as u32).map(StmtRef));
        stmts.sort_by_key(|&at| outer_first(ast.stmt_range(at)));
        let mut callees = BTreeSet::from_iter(ast.overloads.values().flatten().copied());
        for (expr, _) in &ast.exprs {
            if let Expr::Call(callee, _) = *expr {
                callees.insert(callee);
            }
        }
        let mut static_locals = Vec::new();
        for (_, declaration) in model.declarations() {
            if declaration.storage == Storage::Static
                && !declaration.has_linkage()
                && !declaration.spelling.qualifiers().constant
            {
                static_locals.push(declaration.at);
            }
        }
        Self {
            source,
            model,
            ast,
            functions: functions(model),
            exprs,
            stmts,
            callees,
            static_locals,
            overridden: BTreeSet::new(),
            predicates: BTreeMap::new(),
            fresh_capacity: 0,
            counts_steps: false,
        }
    }

    pub(crate) fn locate(&self, error: ParseError) -> LoadError {
        error.locate(self.source, self.model.options().line_markers)
    }

    pub(crate) fn location(&self, offset: u32) -> cfa::Location {
        let lines = LineTable::new(&self.source.text, self.model.options().line_markers);
        lines.location(&self.source.name, offset)
    }

    pub(crate) fn region(&self, range: Range) -> Region<'_, 'a> {
        Region { unit: self, range }
    }

    /// The expressions in some clauses, at all levels.
    pub(crate) fn exprs_of<'c>(
        &self,
        clauses: impl IntoIterator<Item = &'c Clause>,
    ) -> impl Iterator<Item = ExprRef> {
        clauses.into_iter().flat_map(|clause| self.region(clause.range).exprs())
    }

    pub(crate) fn is_in_clause(&self, offset: u32) -> bool {
        let clauses = &self.ast.clauses;
        let next = clauses.get(clauses.partition_point(|clause| clause.range.1 <= offset));
        next.is_some_and(|clause| clause.range.0 <= offset)
    }

    /// The declarations at file scope of the function with a name.
    pub(crate) fn declarations(&self, name: &str) -> impl Iterator<Item = &Function<'a>> {
        self.functions.iter().filter(move |function| function.name == name)
    }

    pub(crate) fn defines(&self, name: &str) -> bool {
        self.declarations(name).any(|function| function.body.is_some())
    }

    /// The name in the expression `at`, if that expression is an identifier.
    pub(crate) fn identifier(&self, at: ExprRef) -> Option<&'a str> {
        if let Expr::Ident(name) = *self.ast.expr(at) { Some(name) } else { None }
    }

    /// The function that an expression names. One that is called need not be declared.
    pub(crate) fn function_named(&self, at: ExprRef) -> Option<&'a str> {
        let name = self.identifier(at)?;
        let is_function = match self.model.resolve(at).or_else(|| self.model.at_file_scope(name)) {
            Some(id) => self.model.declaration(id).kind == DeclarationKind::Function,
            None => self.callees.contains(&at) && name != RESULT,
        };
        is_function.then_some(name)
    }

    /// The function and the arguments, if an expression is a call by name.
    pub(crate) fn call(&self, at: ExprRef) -> Option<(&'a str, &'a [ExprRef])> {
        let Expr::Call(callee, arguments) = self.ast.expr(at) else { return None };
        Some((self.function_named(*callee)?, arguments))
    }

    /// The declaration of the parameter or local variable that an expression names.
    pub(crate) fn local(&self, at: ExprRef) -> Option<&'a Declaration<'a>> {
        self.model.referent(at).filter(|declaration| {
            matches!(declaration.kind, DeclarationKind::Object | DeclarationKind::Parameter)
                && !declaration.has_linkage()
        })
    }

    /// The tokens in a range on one line, for a message or a comparison.
    pub(crate) fn spelling(&self, range: Range) -> String {
        code::spelling(code::tokens(&self.source.text, range))
    }

    /// The template that copies the expression `at`, with the parentheses that it needs as a
    /// function argument.
    pub(crate) fn quote(&self, at: ExprRef) -> String {
        self.as_argument(at, code::quote(self.ast.expr_range(at)))
    }

    /// Adds the parentheses that the template of an expression needs to be an argument.
    pub(crate) fn as_argument(&self, at: ExprRef, template: String) -> String {
        let template = self.balanced(self.ast.expr_range(at), &template);
        match self.ast.expr(at) {
            Expr::Comma(_) | Expr::Block(_) => format!("({template})"),
            _ => template,
        }
    }

    /// Adds the parentheses that a range cuts off to its template, as for `a) - b` in `(a) - b`.
    pub(crate) fn balanced(&self, range: Range, template: &str) -> String {
        let (unopened, unclosed) = self.cut_parentheses(range);
        format!("{}{template}{}", "(".repeat(unopened), ")".repeat(unclosed))
    }

    /// The numbers of unmatched closing and of unmatched opening parentheses in `range`.
    pub(crate) fn cut_parentheses(&self, range: Range) -> (usize, usize) {
        let (mut unopened, mut unclosed) = (0, 0);
        for token in code::tokens(&self.source.text, range) {
            match token.text {
                "(" => unclosed += 1,
                ")" if unclosed == 0 => unopened += 1,
                ")" => unclosed -= 1,
                _ => {}
            }
        }
        (unopened, unclosed)
    }
}
