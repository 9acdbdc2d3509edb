// SPDX-License-Identifier: Apache-2.0
//! The holder that an expression denotes.
//!
//! All members of one name are one holder, and so are all elements of an array. What a pointer to pointers leads
//! to is a holder too, which is later united with the holders whose addresses that pointer gets
//! (Steensgaard, 1996). So are the members of a union. Memory that is accessed through
//! a pointer to another type is not.

use std::mem::{Discriminant, discriminant};

use c_sema::UnitModel;
use c_sema::layout::size_align;
use c_sema::model::{DeclarationId, DeclarationKind};
use c_sema::symbols::{SymbolKey, Symbols};
use c_sema::types::Type;
use c_syntax::ast::{Binary, Expr, ExprRef, Item, Unary};
use rustc_hash::FxHashMap;

use crate::derivation::pointer_operand;

/// A declaration, with the index of its translation unit.
pub(crate) type Variable = (usize, DeclarationId);

/// Where a program keeps pointers.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(crate) enum Site<'a> {
    /// A variable without linkage.
    Variable(Variable),
    /// A variable with linkage.
    Symbol(SymbolKey<'a>),
    /// The members of this name, in all structures.
    Member(&'a str),
    /// The elements of all compound literals.
    Literal,
    /// The result of a function that only direct calls enter.
    Result(SymbolKey<'a>),
    /// The results of all other functions.
    IndirectResult,
    /// The arguments of those other functions that have one position and point to one kind of type.
    IndirectArgument { position: usize, pointee: Option<Pointee> },
}

/// What a pointer points to, as far as compatible types of different units agree on that.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(crate) enum Pointee {
    /// An integer of this many bits.
    Integer(u32),
    Other(Discriminant<Type>),
}

impl Pointee {
    fn of(ty: &Type) -> Self {
        match ty {
            Type::Int(integer) => Pointee::Integer(integer.bits),
            _ => Pointee::Other(discriminant(ty)),
        }
    }
}

/// A site, or the pointers to which the pointers of that site lead.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(crate) struct Holder<'a> {
    pub(crate) site: Site<'a>,
    pub(crate) is_pointee: bool,
}

impl<'a> Holder<'a> {
    /// The holder of the arguments of type `ty` at a `position` of the functions that are called through pointers.
    pub(crate) fn of_argument(position: usize, ty: &Type) -> Self {
        let pointee = match ty {
            Type::Pointer(target) => Some(Pointee::of(target)),
            _ => None,
        };
        Holder::of(Site::IndirectArgument { position, pointee })
    }

    pub(crate) fn of(site: Site<'a>) -> Self {
        Holder { site, is_pointee: false }
    }

    /// The holder to which the pointers of this one lead. Further levels are not told apart.
    pub(crate) fn pointee(self) -> Self {
        Holder { is_pointee: true, ..self }
    }
}

/// A function of the user.
pub(crate) struct Function {
    pub(crate) parameters: Vec<Option<Variable>>,
    /// Whether anything but a direct call may enter the function.
    pub(crate) has_unseen_calls: bool,
}

/// What a call enters.
pub(crate) enum Callee<'p, 'a> {
    /// A function that only direct calls enter.
    Direct(SymbolKey<'a>, &'p Function),
    /// A function whose address is taken.
    Indirect,
    /// A function that the user does not define.
    Library,
}

/// The user's translation units.
pub(crate) struct Program<'p, 'a> {
    pub(crate) units: &'p [UnitModel<'a>],
    pub(crate) symbols: &'p Symbols<'a>,
    pub(crate) functions: FxHashMap<SymbolKey<'a>, Function>,
}

impl<'p, 'a> Program<'p, 'a> {
    pub(crate) fn new(
        units: &'p [UnitModel<'a>],
        symbols: &'p Symbols<'a>,
        has_unseen_calls: impl Fn(&str) -> bool,
    ) -> Self {
        let mut functions = FxHashMap::default();
        for (file, unit) in units.iter().enumerate() {
            for item in &unit.ast().items {
                if let Item::Function { declarator, .. } = item
                    && let Some((name, _)) = declarator.name()
                {
                    let parameters = declarator.params().into_iter().flatten();
                    let parameters =
                        parameters.map(|it| Some((file, unit.declared_by(&it.declarator)?)));
                    let function = Function {
                        parameters: parameters.collect(),
                        has_unseen_calls: has_unseen_calls(name),
                    };
                    functions.insert(symbols.key(file, name), function);
                }
            }
        }
        Program { units, symbols, functions }
    }

    /// What a call of the expression `callee` in the unit `file` enters.
    pub(crate) fn callee(&self, file: usize, callee: ExprRef) -> Callee<'_, 'a> {
        let unit = self.units[file];
        match *unit.ast().expr(unit.chosen(callee)) {
            Expr::Unary(Unary::Deref | Unary::AddrOf, inner) => self.callee(file, inner),
            Expr::Ident(name)
                if unit
                    .referent(unit.chosen(callee))
                    .is_none_or(|it| it.kind == DeclarationKind::Function) =>
            {
                self.function(file, name)
            }
            _ => Callee::Indirect,
        }
    }

    /// The function that `name` denotes in the unit `file`.
    pub(crate) fn function(&self, file: usize, name: &'a str) -> Callee<'_, 'a> {
        let key = self.symbols.key(file, name);
        match self.functions.get(&key) {
            Some(function) if function.has_unseen_calls => Callee::Indirect,
            Some(function) => Callee::Direct(key, function),
            None => Callee::Library,
        }
    }

    /// The holder that a declaration declares.
    pub(crate) fn declared(&self, (file, id): Variable) -> Holder<'a> {
        let declaration = self.units[file].declaration(id);
        Holder::of(if declaration.has_linkage() {
            Site::Symbol(self.symbols.key(file, declaration.name))
        } else {
            Site::Variable((file, id))
        })
    }

    /// The holder of the lvalue or call `at`; for an array, that of its elements.
    pub(crate) fn holder(&self, file: usize, at: ExprRef) -> Option<Holder<'a>> {
        let unit = self.units[file];
        let at = unit.chosen(at);
        match *unit.ast().expr(at) {
            Expr::Ident(_) => Some(self.declared((file, unit.resolve(at)?))),
            Expr::Member { field, .. } => Some(Holder::of(Site::Member(field))),
            Expr::Compound(..) => Some(Holder::of(Site::Literal)),
            Expr::Index(left, right) => self.target(file, pointer_operand(unit, left, right)),
            Expr::Unary(Unary::Deref, pointer) => self.target(file, pointer),
            Expr::Call(callee, _) => self.callee(file, callee).result(),
            _ => None,
        }
    }

    /// The holder to which the value of `pointer` leads, if that value may point to pointers.
    pub(crate) fn target(&self, file: usize, pointer: ExprRef) -> Option<Holder<'a>> {
        let unit = self.units[file];
        let pointer = unit.chosen(pointer);
        let ty = unit.type_of(pointer);
        if !may_lead_to_pointers(&ty) {
            return None;
        }
        match *unit.ast().expr(pointer) {
            Expr::Unary(Unary::AddrOf, lvalue) => self.holder(file, lvalue),
            Expr::Cast(_, inner)
            | Expr::Update { target: inner, .. }
            | Expr::Assign(_, inner, _) => self.target(file, inner),
            Expr::Comma(ref parts) => self.target(file, *parts.last()?),
            Expr::Binary(Binary::Add | Binary::Sub, left, right) => {
                self.target(file, pointer_operand(unit, left, right))
            }
            // The result of `realloc` leads to the pointers of its argument.
            Expr::Call(callee, ref args)
                if matches!(self.callee(file, callee), Callee::Library) =>
            {
                args.iter().find_map(|&arg| self.target(file, arg))
            }
            // The targets of the two arms are united.
            Expr::Cond(condition, yes, no) => {
                self.target(file, yes.unwrap_or(condition)).or_else(|| self.target(file, no))
            }
            _ if matches!(ty, Type::Pointer(_)) => self.holder(file, pointer).map(Holder::pointee),
            _ => self.holder(file, pointer),
        }
    }
}

impl<'a> Callee<'_, 'a> {
    /// The holder of the result, unless the library computes it.
    pub(crate) fn result(&self) -> Option<Holder<'a>> {
        match *self {
            Callee::Direct(key, _) => Some(Holder::of(Site::Result(key))),
            Callee::Indirect => Some(Holder::of(Site::IndirectResult)),
            Callee::Library => None,
        }
    }
}

/// Whether a value of type `ty` may be the address of a pointer.
pub(crate) fn may_lead_to_pointers(ty: &Type) -> bool {
    match ty {
        Type::Pointer(inner) | Type::Array(inner, _) | Type::Vla(inner, _) => match **inner {
            Type::Void | Type::Pointer(_) => true,
            Type::Array(..) | Type::Vla(..) => may_lead_to_pointers(inner),
            _ => false,
        },
        _ => false,
    }
}

/// The name of the innermost member that has the pointer at `offset` bytes in an object of type `ty`.
pub(crate) fn member_at<'a>(unit: UnitModel<'a>, ty: &Type, offset: u64) -> Option<&'a str> {
    let size = |ty: &Type| size_align(ty, unit.records(), unit.machine()).map(|(size, _)| size);
    match ty {
        Type::Array(element, _) => member_at(unit, element, offset.checked_rem(size(element)?)?),
        Type::Record(index) => unit.records()[*index].members.iter().flatten().find_map(|member| {
            let inner = offset.checked_sub(member.bit / 8)?;
            if size(&member.ty).is_some_and(|size| inner >= size) || !has_pointers(unit, &member.ty)
            {
                return None;
            }
            member_at(unit, &member.ty, inner).or(member.name.as_deref())
        }),
        _ => None,
    }
}

/// Whether an object of type `ty` is or contains a pointer.
pub(crate) fn has_pointers(unit: UnitModel<'_>, ty: &Type) -> bool {
    match ty {
        Type::Pointer(_) => true,
        Type::Array(element, _) => has_pointers(unit, element),
        Type::Record(index) => {
            unit.records()[*index].members.iter().flatten().any(|it| has_pointers(unit, &it.ty))
        }
        _ => false,
    }
}
