// SPDX-License-Identifier: Apache-2.0
//! The declarations and the text of a unit.

use std::collections::BTreeMap;
use std::sync::Arc;

use c_sema::{Declaration, DeclarationKind, Promises, UnitModel};
use c_syntax::ast::{Ast, Declarator, Expr, ExprRef, Range};
use c_syntax::{Count, Token, on_one_line, tokenize};
use cfa::IntTy;
use cfa::types::{Function, Kind, Length, RecordType, Type};

use crate::Trees;
use crate::record_names::RecordNames;

/// A map from identifiers of the source, such as parameter names, to the names that the harness
/// uses for them.
pub(crate) type Renaming<'a> = BTreeMap<&'a str, String>;

/// A member of a structure or union.
#[derive(Clone)]
pub(crate) struct Member<'a> {
    /// The name of the member; `None` for an anonymous structure or union.
    pub(crate) name: Option<&'a str>,
    pub(crate) ty: Type,
    /// Its offset in bytes.
    pub(crate) offset: usize,
    /// The width of a bit-field.
    pub(crate) width: Option<u32>,
    /// The member that an attribute such as `counted_by` names as the length of this member.
    pub(crate) count: Option<&'a Count>,
    /// The offset of the name.
    pub(crate) declared_at: Option<u32>,
}

pub(crate) struct Unit<'a> {
    pub(crate) ast: &'a Ast<'a>,
    pub(crate) model: UnitModel<'a>,
    /// All units of the program.
    pub(crate) program: Trees<'a>,
    pub(crate) tokens: Vec<Token<'a>>,
    record_names: RecordNames,
}

impl<'a> Unit<'a> {
    pub(crate) fn new(model: UnitModel<'a>, program: Trees<'a>) -> Self {
        let mut tokens = tokenize(model.text());
        tokens.retain(|token| token.directive().is_none());
        let record_names = RecordNames::new(model);
        let mut unit = Self { ast: model.ast(), model, program, tokens, record_names };
        unit.respell_callees();
        unit
    }

    /// Updates the tokens of the identifiers that function substitutions have renamed in the syntax
    /// tree, so that text which is copied into the harness has the new names.
    fn respell_callees(&mut self) {
        for &(ref expr, (start, end)) in &self.ast.exprs {
            let Expr::Ident(name) = *expr else { continue };
            let index =
                |offset: u32| self.tokens.partition_point(|one| one.start < offset as usize);
            let range = index(start)..index(end);
            let mut words =
                self.tokens[range].iter_mut().filter(|one| !matches!(one.text, "(" | ")"));
            // The call of a cleanup function has the range of its variable, and an overload has its
            // parameters in its name.
            if let (Some(token), None) = (words.next(), words.next())
                && !self.ast.cleanups.contains_key(&start)
                && !name.contains('(')
            {
                token.text = name;
            }
        }
    }

    /// Whether the unit declares an ordinary identifier at file scope.
    pub(crate) fn declares(&self, name: &str) -> bool {
        let kinds = [DeclarationKind::Function, DeclarationKind::Object];
        match self.model.at_file_scope(name).map(|id| self.model.declaration(id).kind) {
            // A function that only a block declares is not visible to a compiler.
            Some(kind) if kinds.contains(&kind) => self.model.top_level(name, kind).is_some(),
            found => found.is_some(),
        }
    }

    fn declared_type(&self, declaration: &Declaration<'_>) -> Type {
        self.record_names.apply(self.model.kept_types().of_declaration(declaration))
    }

    /// The type of a declared function.
    pub(crate) fn function(&self, name: &str) -> Option<Arc<Function>> {
        let declaration = self.model.top_level(name, DeclarationKind::Function)?;
        as_function(self.declared_type(declaration))
    }

    /// The types that all declarations give to the function `name`, in their order.
    pub(crate) fn prototypes(&self, name: &str) -> Vec<Arc<Function>> {
        let history =
            self.model.at_file_scope(name).into_iter().flat_map(|it| self.model.history(it));
        let type_of = |id| self.declared_type(self.model.declaration(id));
        let mut found = Vec::from_iter(history.map(type_of).filter_map(as_function));
        found.reverse();
        found
    }

    /// Whether some declaration says that a function does not return.
    pub(crate) fn is_noreturn(&self, name: &str) -> bool {
        self.promises(name).is_some_and(|promises| promises.never_returns)
    }

    /// What the declarations of a function promise, if anything.
    pub(crate) fn promises(&self, name: &str) -> Option<&'a Promises> {
        self.model.promises(self.model.at_file_scope(name)?)
    }

    /// The type that a declarator gives to its name; `None` if it has no name.
    pub(crate) fn type_of(&self, declarator: &Declarator<'_>) -> Option<Type> {
        let declaration = self.model.declaration(self.model.declared_by(declarator)?);
        Some(self.declared_type(declaration))
    }

    /// The type of the function that a declarator declares.
    pub(crate) fn signature(&self, declarator: &Declarator<'_>) -> Option<Arc<Function>> {
        as_function(self.type_of(declarator)?)
    }

    /// The members of a record, without unnamed bit-fields.
    pub(crate) fn members(&self, record: &RecordType) -> Vec<Member<'a>> {
        let all = self.model.records()[record.id.0].members.iter().flatten();
        let named = all.filter(|member| member.name.is_some() || member.width.is_none());
        let members = named.map(|member| Member {
            name: member.name.as_deref(),
            ty: self.record_names.apply(self.model.kept_types().of_member(member)),
            offset: (member.bit / 8) as usize,
            width: member.width,
            count: member.declared_at.and_then(|at| self.ast.count_of(at)),
            declared_at: member.declared_at,
        });
        members.collect()
    }

    /// Whether a value of a type includes a pointer.
    pub(crate) fn has_pointer(&self, ty: &Type) -> bool {
        // The bound ends the search in a structure that contains itself, which is invalid.
        const MAX_NESTING: usize = 64;
        let mut level = vec![ty.clone()];
        for _ in 0..MAX_NESTING {
            for ty in std::mem::take(&mut level) {
                match ty.kind {
                    Kind::Pointer(_) => return true,
                    Kind::Array(element, _) => level.push(Type::clone(&element)),
                    Kind::Record(record) => {
                        level.extend(self.members(&record).into_iter().map(|member| member.ty));
                    }
                    _ => {}
                }
            }
        }
        false
    }

    pub(crate) fn within(&self, (start, end): Range) -> &[Token<'a>] {
        let index =
            |offset: u32| self.tokens.partition_point(|token| token.start < offset as usize);
        &self.tokens[index(start)..index(end).max(index(start))]
    }

    /// The text of each token in `range`, except for member names and tags. Operators and literals
    /// are included.
    pub(crate) fn identifiers(&self, range: Range) -> impl Iterator<Item = &'a str> {
        let tokens = self.within(range);
        (0..tokens.len()).filter(|at| !is_member(tokens, *at)).map(|at| tokens[at].text)
    }

    /// The source text of `expr` on one line, with identifiers replaced according to `renaming`.
    pub(crate) fn text(&self, expr: ExprRef, renaming: &Renaming<'_>) -> String {
        renamed_text(self.within(self.ast.expr_range(expr)), renaming)
    }

    /// The operand of any casts.
    pub(crate) fn without_casts(&self, mut expr: ExprRef) -> ExprRef {
        while let Expr::Cast(_, operand) = *self.ast.expr(expr) {
            expr = operand;
        }
        expr
    }

    /// Whether termination is checked, so that the loops of a harness must end.
    pub(crate) fn checks_termination(&self) -> bool {
        self.program.options.faults.contains(&cfa::Fault::NonTermination)
    }

    /// The target's integer type for `size_t`.
    pub(crate) fn size_type(&self) -> IntTy {
        self.model.machine().size_type()
    }
}

/// Whether the token at a position is the name of a member or a tag.
pub(crate) fn is_member(tokens: &[Token<'_>], at: usize) -> bool {
    let before = tokens[..at].last();
    before.is_some_and(|token| matches!(token.text, "." | "->" | "struct" | "union" | "enum"))
}

/// The text of `tokens` on one line, with identifiers replaced according to `renaming`.
fn renamed_text(tokens: &[Token<'_>], renaming: &Renaming<'_>) -> String {
    on_one_line(tokens, |at| {
        renaming.get(tokens[at].text).filter(|_| !is_member(tokens, at)).map(String::as_str)
    })
}

/// `ty` with the identifiers in the lengths of its variable-length arrays replaced according to `renaming`.
pub(crate) fn renamed_type(ty: &Type, renaming: &Renaming<'_>) -> Type {
    let mut renamed = ty.clone();
    if let Kind::Pointer(inner) | Kind::Array(inner, _) = &mut renamed.kind {
        *inner = renamed_type(inner, renaming).into();
    }
    if let Kind::Array(_, Length::Variable(text)) = &mut renamed.kind {
        *text = renamed_text(&tokenize(text), renaming).into();
    }
    renamed
}

fn as_function(ty: Type) -> Option<Arc<Function>> {
    if let Kind::Function(function) = ty.kind { Some(function) } else { None }
}
