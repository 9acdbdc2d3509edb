// SPDX-License-Identifier: Apache-2.0
//! The qualifiers of declarations and expressions, and accesses to volatile objects.

use crate::ast::{Binary, Declarator, Expr, ExprRef, Qualifiers, Stmt, TypeName, TypeSpec, Unary};
use crate::layout::{Member, alignment};
use crate::qualifiers::{Qualification, Rank};
use crate::types::Type;

use super::assumptions::Assumption;
use super::{Binding, Lower, Val};

impl<'a> Lower<'a> {
    /// Records the qualifiers of a name that is declared in the current scope.
    pub(super) fn qualify(
        &mut self,
        spec: &TypeSpec<'a>,
        declarator: &Declarator<'a>,
        init: Option<ExprRef>,
    ) {
        let Some((name, (at, _))) = declarator.name() else { return };
        self.request_alignment(name, at);
        self.note_read_only(name, declarator);
        let mut found = self.spec_qualification(spec).derive(declarator);
        if let (TypeSpec::Name("__auto_type"), Some(init)) = (spec.unqualified(), init) {
            found = self.qualification(init).rvalue().with(found.top());
        }
        self.scopes.last_mut().expect("there is a scope").qualifications.insert(name, found);
    }

    /// Makes a static object read-only if it is defined as `const` and writes are checked.
    pub(super) fn protect_constant(&mut self, name: &str, binding: &Binding) {
        if self.checks.has(cfa::Fault::WriteToConstant)
            && self.name_qualification(name).top().constant
            && let Binding::Place(super::Place::Memory(address), _) = *binding
            && let Some((object, _)) = self.exprs.as_address(address)
        {
            self.memory.objects[object.index()].constant = true;
        }
    }

    fn name_qualification(&self, name: &str) -> Qualification {
        self.scopes
            .iter()
            .rev()
            .find_map(|scope| scope.qualifications.get(name))
            .cloned()
            .unwrap_or_default()
    }

    pub(super) fn spec_qualification(&self, spec: &TypeSpec<'a>) -> Qualification {
        match spec {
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

    pub(super) fn type_qualification(&self, name: &TypeName<'a>) -> Qualification {
        self.spec_qualification(&name.spec).derive(&name.declarator)
    }

    /// The qualifiers of an expression that has been lowered.
    pub(super) fn qualification(&self, at: ExprRef) -> Qualification {
        if let Some(known) = self.qualifications.get(&(self.file, at.0)) {
            return known.clone();
        }
        let of = |operand: &ExprRef| self.qualification(*operand);
        match self.ast().expr(at) {
            Expr::Ident(name) if matches!(self.lookup(name), Some(Binding::Const(..))) => {
                Qualification::default()
            }
            Expr::Str(text) if text.starts_with('"') => Qualification::Array(
                Qualification::Basic(Qualifiers::default(), Some(Rank::PlainChar)).into(),
            ),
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

    /// Records the qualifiers of the member access `at`, whose structure has type `record`.
    pub(super) fn qualify_member(&mut self, at: ExprRef, record: &Type) {
        if self.has_qualifiers[self.file]
            && let Expr::Member { object, field, arrow } = self.ast().expr(at)
        {
            let whole = self.qualification(*object);
            let found = self.member_qualification(
                record,
                &if *arrow { whole.target() } else { whole },
                field,
            );
            self.qualifications.insert((self.file, at.0), found.unwrap_or_default());
        }
    }

    fn member_qualification(
        &self,
        record: &Type,
        whole: &Qualification,
        field: &str,
    ) -> Option<Qualification> {
        let found = self.members(record).iter().find_map(|member| match &member.name {
            Some(name) => (name == field).then(|| member.qualification.clone()),
            None => self.member_qualification(&member.ty, &member.qualification, field),
        });
        Some(found?.with(Qualifiers { atomic: false, ..whole.top() }))
    }

    /// The members of a structure or union, or of the elements of an array of them.
    fn members(&self, ty: &Type) -> &[Member] {
        match ty {
            Type::Record(index) => self.records[*index].members.as_deref().unwrap_or_default(),
            Type::Array(element, _) => self.members(element),
            _ => &[],
        }
    }

    fn has_volatile_member(&self, ty: &Type) -> bool {
        // Without a layout, the structure may illegally contain itself.
        crate::layout::size_align(ty, &self.records, self.machine).is_some()
            && self
                .members(ty)
                .iter()
                .any(|m| m.qualification.top().volatile || self.has_volatile_member(&m.ty))
    }

    /// Records whether the expression that has just been lowered accesses a volatile object.
    /// Casting the qualifier away and passing the address to a library function count as accesses.
    pub(super) fn note_access(&mut self, at: ExprRef, value: &Val) {
        if !self.has_qualifiers[self.file] {
            return;
        }
        let own = self.qualification(at);
        let points_to_volatile =
            |pointer: &ExprRef| self.qualification(*pointer).target().top().volatile;
        let accesses = match self.ast().expr(at) {
            _ if matches!(value, Val::Aggregate(_, ty) if self.has_volatile_member(ty)) => true,
            Expr::Update { target, .. } | Expr::Assign(_, target, _) => {
                self.qualification(*target).top().volatile
            }
            Expr::Cast(_, arg) => {
                value.pointee().is_some() && points_to_volatile(arg) && !own.target().top().volatile
            }
            Expr::Call(callee, args) => {
                args.iter().any(points_to_volatile) && !self.is_user_function(*callee)
            }
            _ => own.top().volatile && !matches!(own, Qualification::Array(_)),
        };
        if accesses && self.unevaluated_at.is_none() {
            self.rely_on(Assumption::Volatile, self.expr_range(at));
        }
        // The value of a statement expression outlives the scope of its names.
        if matches!(own, Qualification::Pointer(..) | Qualification::Array(_)) {
            self.qualifications.insert((self.file, at.0), own);
        }
    }

    fn is_user_function(&self, callee: ExprRef) -> bool {
        matches!(self.ast().expr(callee), Expr::Ident(name)
            if matches!(self.lookup(name), Some(Binding::Func(_))) && self.symbols.definition(self.file, name).is_some())
    }

    /// `_Alignof(T)`, or GNU's `__alignof__(T)`, which gives the preferred alignment.
    pub(super) fn align_of(&mut self, at: ExprRef, name: &'a TypeName<'a>) -> Val {
        let range = self.expr_range(at);
        let ty = self.unevaluated(|lower| lower.sized_type(name));
        let Some(found) =
            alignment(&ty, self.type_qualification(name).top().atomic, &self.records, self.machine)
        else {
            return self.unsupported_value(format!("alignment of a {}", ty.describe()), range);
        };
        let gnu = self.sources[self.file].text[range.0 as usize..].starts_with("__alignof");
        let bytes = if gnu { found.preferred } else { found.required };
        self.constant(i128::from(bytes), Type::Int(self.machine.size_type()))
    }
}
