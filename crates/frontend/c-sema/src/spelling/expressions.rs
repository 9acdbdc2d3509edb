// SPDX-License-Identifier: Apache-2.0
//! The spellings of the types of expressions, and what their qualifiers imply.

use c_syntax::Annotation;
use c_syntax::ast::{Binary, Expr, ExprRef, Stmt, Unary};
use cfa::types::{Length, Qualifiers};

use super::{Form, Rank, Spelling};
use crate::layout::{Member, Record};
use crate::literals::is_unsigned_text;
use crate::model::{Declaration, UnitModel};
use crate::types::Type;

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
        if declaration.spelling.qualifiers().flash {
            AddressSpace::Flash
        } else {
            AddressSpace::Data
        }
    }

    /// The spelling of the type of an expression, as far as its operands tell.
    pub fn spelling_of(self, at: ExprRef) -> Spelling {
        let at = self.chosen(at);
        let written =
            || self.written_type(at).map(|name| name.spelling.clone()).unwrap_or_default();
        let of = |operand: &ExprRef| self.spelling_of(*operand);
        match self.ast().expr(at) {
            Expr::Ident("nullptr") if self.resolve(at).is_none() => {
                Spelling::basic(Some(Rank::NullPointer)).pointer()
            }
            Expr::Str(text) if text.starts_with('"') || text.starts_with("u8") => {
                let rank = if is_unsigned_text(text, self.options()) {
                    Rank::Int
                } else {
                    Rank::PlainChar
                };
                Form::Array(Spelling::basic(Some(rank)).into(), Length::Unspecified).into()
            }
            Expr::Ident(_) => {
                self.referent(at).map(|name| name.spelling.clone()).unwrap_or_default()
            }
            &Expr::Member { object, field, arrow } => {
                let whole = if arrow { of(&object).target() } else { of(&object) };
                let record = self.accessed_type(object, arrow);
                member_spelling(self.records, &record, &whole, field).unwrap_or_default()
            }
            Expr::Unary(Unary::Deref, pointer) => of(pointer).target(),
            Expr::Unary(Unary::AddrOf, object) => of(object).pointer(),
            Expr::Index(array, index) => of(array).join(&of(index)).target(),
            Expr::Update { target, .. } | Expr::Assign(_, target, _) => of(target).rvalue(),
            Expr::Binary(Binary::Add | Binary::Sub, ..) => {
                // Sums can be too long for recursion.
                let (mut first, mut others) = (at, Spelling::default());
                while let Expr::Binary(Binary::Add | Binary::Sub, left, right) =
                    self.ast().expr(first)
                {
                    (first, others) = (*left, others.join(&of(right)));
                }
                others.join(&of(&first))
            }
            Expr::Cond(cond, yes, no) => of(&yes.unwrap_or(*cond)).join(&of(no)),
            Expr::Comma(parts) => parts.last().map(of).unwrap_or_default().rvalue(),
            Expr::Call(callee, _) => match of(callee).target().form {
                Form::Function(result, _) => result.rvalue(),
                _ => Spelling::default(),
            },
            Expr::Cast(..) => written().rvalue(),
            Expr::Compound(..) => written(),
            Expr::Block(stmts) => match stmts.last().map(|last| self.ast().stmt(*last)) {
                Some(Stmt::Expr(value)) => of(value).rvalue(),
                _ => Spelling::default(),
            },
            _ => Spelling::default(),
        }
    }

    /// Whether an expression reads or writes a volatile object, casts that qualifier away from a pointer, or passes such
    /// a pointer to a function.
    pub fn accesses_volatile(self, at: ExprRef) -> bool {
        let own = self.spelling_of(at);
        let points_to_volatile =
            |pointer: &ExprRef| self.spelling_of(*pointer).target().qualifiers().volatile;
        match self.ast.expr(at) {
            Expr::Update { target, .. } | Expr::Assign(_, target, _) => {
                self.spelling_of(*target).qualifiers().volatile
            }
            Expr::Cast(_, arg) => points_to_volatile(arg) && !own.target().qualifiers().volatile,
            Expr::Call(_, args) => args.iter().any(points_to_volatile),
            _ => own.qualifiers().volatile && !matches!(own.form, Form::Array(..)),
        }
    }

    /// Whether a structure or union has a volatile member at any depth.
    pub fn has_volatile_member(self, ty: &Type) -> bool {
        members(self.records(), ty)
            .iter()
            .any(|m| m.spelling.qualifiers().volatile || self.has_volatile_member(&m.ty))
    }
}

fn member_spelling(
    records: &[Record],
    record: &Type,
    whole: &Spelling,
    field: &str,
) -> Option<Spelling> {
    let found = members(records, record).iter().find_map(|member| match &member.name {
        Some(name) => (name == field).then(|| member.spelling.clone()),
        None => member_spelling(records, &member.ty, &member.spelling, field),
    });
    Some(found?.with(Qualifiers { atomic: false, ..whole.qualifiers() }))
}

/// The members of a structure or union, or of the elements of an array of them.
fn members<'r>(records: &'r [Record], ty: &Type) -> &'r [Member] {
    match ty {
        Type::Record(index) => records[*index].members.as_deref().unwrap_or_default(),
        Type::Array(element, _) => members(records, element),
        _ => &[],
    }
}
