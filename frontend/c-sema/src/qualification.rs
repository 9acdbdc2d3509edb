// SPDX-License-Identifier: Apache-2.0
//! The qualifiers of declared names and of expressions.

use c_syntax::ast::{Binary, Expr, ExprRef, Qualifiers, Stmt, TypeName, TypeSpec, Unary};

use crate::environment::Evaluator;
use crate::layout::{Member, Record};
use crate::literals::is_unsigned_text;
use crate::qualifiers::{Qualification, Rank};
use crate::types::Type;

/// Computes qualifiers in the current scope.
pub trait Qualifications<'a>: Evaluator<'a> {
    /// The qualifiers of a declared name.
    fn name_qualification(&self, name: &str) -> Qualification {
        self.scopes()
            .iter()
            .rev()
            .find_map(|scope| scope.qualifications.get(name))
            .cloned()
            .unwrap_or_default()
    }

    /// The qualifiers of the type that specifiers denote.
    fn spec_qualification(&self, spec: &TypeSpec<'a>) -> Qualification {
        match spec {
            TypeSpec::Name(name @ "bool") if self.scope_of(name).is_none() => {
                Qualification::Basic(Qualifiers::default(), Some(Rank::Int))
            }
            TypeSpec::BitInt { .. } => Qualification::Basic(Qualifiers::default(), Some(Rank::Int)),
            TypeSpec::Name(name) => self.name_qualification(name),
            TypeSpec::Qualified(spec, qualifiers) => {
                self.spec_qualification(spec).with(*qualifiers)
            }
            TypeSpec::Attributed(spec, attribute) if attribute.mode.is_some() => {
                Qualification::default().with(self.spec_qualification(spec).top())
            }
            TypeSpec::Attributed(spec, _) => self.spec_qualification(spec),
            TypeSpec::TypeofValue(value) => self.qualification(*value),
            TypeSpec::TypeofType(name) => self.type_qualification(name),
            TypeSpec::Unqualified(spec) => {
                self.spec_qualification(spec).with_only(Qualifiers::default())
            }
            TypeSpec::Words(words) => {
                Qualification::Basic(Qualifiers::default(), Some(Rank::of_keywords(words)))
            }
            TypeSpec::Record { .. } => {
                Qualification::Basic(Qualifiers::default(), Some(Rank::NonInteger))
            }
            TypeSpec::Enum { .. } | TypeSpec::StaticAssertion(..) | TypeSpec::Unknown(_) => {
                Qualification::default()
            }
        }
    }

    /// The qualifiers of a type name.
    fn type_qualification(&self, name: &TypeName<'a>) -> Qualification {
        self.spec_qualification(&name.spec).derive(&name.declarator)
    }

    /// The qualifiers of an expression that has been evaluated.
    fn qualification(&self, at: ExprRef) -> Qualification {
        if let Some(known) = self.tables().qualifications.get(&(self.file(), at.0)) {
            return known.clone();
        }
        let of = |operand: &ExprRef| self.qualification(*operand);
        match self.ast().expr(at) {
            Expr::Ident(name @ "nullptr") if self.scope_of(name).is_none() => {
                Qualification::Basic(Qualifiers::default(), Some(Rank::NullPointer)).pointer()
            }
            Expr::Str(text) if text.starts_with('"') || text.starts_with("u8") => {
                let rank = if is_unsigned_text(text, self.options()) {
                    Rank::Int
                } else {
                    Rank::PlainChar
                };
                Qualification::Array(Qualification::Basic(Qualifiers::default(), Some(rank)).into())
            }
            Expr::Ident(name) => self.name_qualification(name),
            Expr::Unary(Unary::Deref, pointer) => of(pointer).target(),
            Expr::Unary(Unary::AddrOf, object) => of(object).pointer(),
            Expr::Index(array, index) => of(array).join(&of(index)).target(),
            Expr::Update { target, .. } | Expr::Assign(_, target, _) => of(target).rvalue(),
            Expr::Binary(Binary::Add | Binary::Sub, ..) => {
                // Sums can be too long for recursion.
                let (mut first, mut others) = (at, Qualification::default());
                while let Expr::Binary(Binary::Add | Binary::Sub, left, right) =
                    self.ast().expr(first)
                {
                    (first, others) = (*left, others.join(&of(right)));
                }
                others.join(&of(&first))
            }
            Expr::Cond(cond, yes, no) => of(&yes.unwrap_or(*cond)).join(&of(no)),
            Expr::Comma(parts) => parts.last().map(of).unwrap_or_default().rvalue(),
            Expr::Call(callee, _) => match of(callee).target() {
                Qualification::Function(result) => result.rvalue(),
                _ => Qualification::default(),
            },
            Expr::Cast(name, _) => self.type_qualification(name).rvalue(),
            Expr::Compound(name, _) => self.type_qualification(name),
            Expr::Block(stmts) => match stmts.last().map(|last| self.ast().stmt(*last)) {
                Some(Stmt::Expr(value)) => of(value).rvalue(),
                _ => Qualification::default(),
            },
            _ => Qualification::default(),
        }
    }

    /// Keeps the qualifiers of an expression beyond the scope of its names.
    fn remember_qualification(&mut self, at: ExprRef, qualification: Qualification) {
        let key = (self.file(), at.0);
        self.tables_mut().qualifications.insert(key, qualification);
    }

    /// Records the qualifiers of the member access `at`, whose structure has type `record`.
    fn qualify_member(&mut self, at: ExprRef, record: &Type) {
        if let Expr::Member { object, field, arrow } = self.ast().expr(at) {
            let whole = self.qualification(*object);
            let found = member_qualification(
                self,
                record,
                &if *arrow { whole.target() } else { whole },
                field,
            );
            self.remember_qualification(at, found.unwrap_or_default());
        }
    }

    /// Whether a structure or union has a volatile member at any depth.
    fn has_volatile_member(&self, ty: &Type) -> bool {
        members(self.records(), ty)
            .iter()
            .any(|m| m.qualification.top().volatile || self.has_volatile_member(&m.ty))
    }
}

impl<'a, T: Evaluator<'a>> Qualifications<'a> for T {}

fn member_qualification<'a>(
    cx: &impl Evaluator<'a>,
    record: &Type,
    whole: &Qualification,
    field: &str,
) -> Option<Qualification> {
    let found = members(cx.records(), record).iter().find_map(|member| match &member.name {
        Some(name) => (name == field).then(|| member.qualification.clone()),
        None => member_qualification(cx, &member.ty, &member.qualification, field),
    });
    Some(found?.with(Qualifiers { atomic: false, ..whole.top() }))
}

/// The members of a structure or union, or of the elements of an array of them.
fn members<'r>(records: &'r [Record], ty: &Type) -> &'r [Member] {
    match ty {
        Type::Record(index) => records[*index].members.as_deref().unwrap_or_default(),
        Type::Array(element, _) => members(records, element),
        _ => &[],
    }
}
