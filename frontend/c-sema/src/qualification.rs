// SPDX-License-Identifier: Apache-2.0
//! The qualifiers of declared names and of expressions.

use c_syntax::annotations::Annotation;
use c_syntax::ast::{Binary, Expr, ExprRef, Qualifiers, Stmt, TypeSpec, Unary};

use crate::analyser::Analyser;
use crate::layout::{Member, Record};
use crate::literals::is_unsigned_text;
use crate::model::{Declaration, UnitModel};
use crate::qualifiers::{Qualification, Rank};
use crate::types::Type;

impl<'a> Analyser<'_, 'a> {
    /// The qualifiers of the type that specifiers denote.
    pub(crate) fn spec_qualification(&self, spec: &TypeSpec<'a>) -> Qualification {
        match spec {
            TypeSpec::Name(name @ "bool") if self.lookup(name).is_none() => {
                Qualification::Basic(Qualifiers::default(), Some(Rank::Int))
            }
            TypeSpec::BitInt { .. } => Qualification::Basic(Qualifiers::default(), Some(Rank::Int)),
            TypeSpec::Name(name) => {
                self.typedef(name).map(|typedef| typedef.qualification.clone()).unwrap_or_default()
            }
            TypeSpec::Qualified(spec, qualifiers) => {
                self.spec_qualification(spec).with(*qualifiers)
            }
            TypeSpec::Attributed(spec, attribute) if attribute.mode.is_some() => {
                Qualification::default().with(self.spec_qualification(spec).top())
            }
            TypeSpec::Attributed(spec, _) => self.spec_qualification(spec),
            TypeSpec::TypeofValue(value) => self.model().qualification(*value),
            TypeSpec::TypeofType(name) => {
                self.spec_qualification(&name.spec).derive(&name.declarator)
            }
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
}

/// The address space in which a static object lies. Only an AVR has more than one.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum AddressSpace {
    /// The data memory, which ordinary loads and stores access.
    Data,
    /// The program memory, as for `PROGMEM` and `__flash`.
    Flash,
    /// The EEPROM, as for `EEMEM`.
    Eeprom,
}

impl UnitModel<'_> {
    /// Where a declaration puts its object.
    pub fn address_space(self, declaration: &Declaration<'_>) -> AddressSpace {
        let is_avr = self.options().machine.architecture == cfa::Architecture::Avr;
        for annotation in self.ast().annotations.get(&declaration.at).into_iter().flatten() {
            match annotation {
                Annotation::ProgramMemory => return AddressSpace::Flash,
                Annotation::Section(name) if is_avr && name.starts_with(".progmem") => {
                    return AddressSpace::Flash;
                }
                Annotation::Section(name) if is_avr && name.starts_with(".eeprom") => {
                    return AddressSpace::Eeprom;
                }
                _ => {}
            }
        }
        if declaration.qualification.top().flash { AddressSpace::Flash } else { AddressSpace::Data }
    }

    /// The qualifiers of the type of an expression.
    pub fn qualification(self, at: ExprRef) -> Qualification {
        let at = self.chosen(at);
        let written =
            || self.written_type(at).map(|name| name.qualification.clone()).unwrap_or_default();
        let of = |operand: &ExprRef| self.qualification(*operand);
        match self.ast().expr(at) {
            Expr::Ident("nullptr") if self.resolve(at).is_none() => {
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
            Expr::Ident(_) => {
                self.referent(at).map(|name| name.qualification.clone()).unwrap_or_default()
            }
            &Expr::Member { object, field, arrow } => {
                let whole = if arrow { of(&object).target() } else { of(&object) };
                let record = self.accessed_type(object, arrow);
                member_qualification(self.records, &record, &whole, field).unwrap_or_default()
            }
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
            Expr::Cast(..) => written().rvalue(),
            Expr::Compound(..) => written(),
            Expr::Block(stmts) => match stmts.last().map(|last| self.ast().stmt(*last)) {
                Some(Stmt::Expr(value)) => of(value).rvalue(),
                _ => Qualification::default(),
            },
            _ => Qualification::default(),
        }
    }

    /// Whether an expression reads or writes a volatile object, casts that qualifier away from a pointer, or passes such
    /// a pointer to a function.
    pub fn accesses_volatile(self, at: ExprRef) -> bool {
        let own = self.qualification(at);
        let points_to_volatile =
            |pointer: &ExprRef| self.qualification(*pointer).target().top().volatile;
        match self.ast.expr(at) {
            Expr::Update { target, .. } | Expr::Assign(_, target, _) => {
                self.qualification(*target).top().volatile
            }
            Expr::Cast(_, arg) => points_to_volatile(arg) && !own.target().top().volatile,
            Expr::Call(_, args) => args.iter().any(points_to_volatile),
            _ => own.top().volatile && !matches!(own, Qualification::Array(_)),
        }
    }

    /// Whether a structure or union has a volatile member at any depth.
    pub fn has_volatile_member(self, ty: &Type) -> bool {
        members(self.records(), ty)
            .iter()
            .any(|m| m.qualification.top().volatile || self.has_volatile_member(&m.ty))
    }
}

fn member_qualification(
    records: &[Record],
    record: &Type,
    whole: &Qualification,
    field: &str,
) -> Option<Qualification> {
    let found = members(records, record).iter().find_map(|member| match &member.name {
        Some(name) => (name == field).then(|| member.qualification.clone()),
        None => member_qualification(records, &member.ty, &member.qualification, field),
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
