// SPDX-License-Identifier: Apache-2.0
//! The holder that an expression denotes.
//!
//! All members of one name are one holder, and so are all elements of an array. What a pointer to pointers leads
//! to is a holder too, which is later [united](crate::aliases) with the holders whose addresses that pointer gets.
//! So are the members of a union. Memory that is accessed through a pointer to another type is not.

use c_sema::layout::size_align;
use c_sema::symbols::{SymbolKey, Symbols};
use c_sema::types::{FunctionType, Type};
use c_sema::{DeclarationId, DeclarationKind, UnitModel};
use c_spec::Specifications;
use c_syntax::ast::{Binary, Expr, ExprRef, Item, Stmt, Unary};
use rustc_hash::FxHashMap;

use crate::derivation::pointer_operand;
use crate::signatures::{Pointee, Signature};

/// A declaration, with the index of its translation unit.
pub(crate) type Variable = (usize, DeclarationId);

/// An expression, with the index of its translation unit.
pub(crate) type Expression = (usize, ExprRef);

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
    /// The results of the other functions of one signature that point to one kind of type.
    IndirectResult { signature: Signature, pointee: Option<Pointee<'a>> },
    /// The arguments of those other functions that have one position and point to one kind of type.
    IndirectArgument { signature: Signature, position: usize, pointee: Option<Pointee<'a>> },
    /// The arguments that the user's functions get for `...`.
    VariableArgument,
    /// The result of one call of the library, in the unit with this index.
    LibraryResult(usize, ExprRef),
    /// The pointers that the library keeps for the function of this name, or for all functions.
    Kept(Option<&'a str>),
}

/// A site, or the pointers to which the pointers of that site lead.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(crate) struct Holder<'a> {
    pub(crate) site: Site<'a>,
    /// How many pointers are followed from the site: 2 for `**p`.
    pub(crate) dereferences: u32,
}

impl<'a> Holder<'a> {
    pub(crate) fn of(site: Site<'a>) -> Self {
        Holder { site, dereferences: 0 }
    }

    /// The holder to which the pointers of this one lead.
    pub(crate) fn pointee(self) -> Self {
        Holder { dereferences: self.dereferences + 1, ..self }
    }
}

/// A function of the user.
pub(crate) struct Function {
    pub(crate) parameters: Vec<Option<Variable>>,
    signature: Signature,
    ty: FunctionType,
    /// Whether anything but a direct call may enter the function.
    pub(crate) has_unseen_calls: bool,
}

/// What a call enters.
pub(crate) enum Callee<'p, 'a> {
    /// A function that only direct calls enter.
    Direct(SymbolKey<'a>, &'p Function),
    /// A function whose address is taken.
    Indirect(Signature),
    /// The function of this name, which the user does not define.
    Library(&'a str),
}

/// The user's translation units.
pub(crate) struct Program<'p, 'a> {
    pub(crate) units: &'p [UnitModel<'a>],
    pub(crate) symbols: &'p Symbols<'a>,
    pub(crate) specifications: &'p Specifications,
    pub(crate) functions: FxHashMap<SymbolKey<'a>, Function>,
    /// The functions of the library whose addresses are taken, each with the number of its parameters.
    taken: Vec<(&'a str, usize)>,
}

impl<'p, 'a> Program<'p, 'a> {
    pub(crate) fn new(
        units: &'p [UnitModel<'a>],
        symbols: &'p Symbols<'a>,
        specifications: &'p Specifications,
        has_unseen_calls: impl Fn(&str) -> bool,
    ) -> Self {
        let mut functions = FxHashMap::default();
        for (file, unit) in units.iter().enumerate() {
            for item in &unit.ast().items {
                if let Item::Function { declarator, .. } = item
                    && let Some((name, _)) = declarator.name()
                {
                    let parameters = declarator.params().into_iter().flatten();
                    let parameters = Vec::from_iter(
                        parameters.map(|it| Some((file, unit.declared_by(&it.declarator)?))),
                    );
                    let arity = parameters.iter().flatten().count();
                    let ty = match unit.top_level(name, DeclarationKind::Function).map(|it| &it.ty)
                    {
                        Some(Type::Function(function)) => (**function).clone(),
                        _ => FunctionType::unprototyped(Type::Void),
                    };
                    let function = Function {
                        signature: Signature::of(&ty, arity, unit.records()),
                        ty,
                        parameters,
                        has_unseen_calls: has_unseen_calls(name),
                    };
                    functions.insert(symbols.key(file, name), function);
                }
            }
        }
        let mut taken = Vec::new();
        for (file, unit) in units.iter().enumerate() {
            for (_, declaration) in unit.declarations() {
                if let (DeclarationKind::Function, Type::Function(function)) =
                    (declaration.kind, &declaration.ty)
                    && has_unseen_calls(declaration.name)
                    && !functions.contains_key(&symbols.key(file, declaration.name))
                    && !taken.iter().any(|&(name, _)| name == declaration.name)
                {
                    taken.push((declaration.name, function.params.len()));
                }
            }
        }
        Program { units, symbols, specifications, functions, taken }
    }

    /// The names of the functions of the library that a call of `callee` may enter.
    pub(crate) fn library_functions(&self, callee: &Callee<'_, 'a>) -> Vec<&'a str> {
        match *callee {
            Callee::Direct(..) => Vec::new(),
            Callee::Indirect(signature) => self
                .taken
                .iter()
                .filter(|&&(_, own)| own == signature.arity)
                .map(|&(name, _)| name)
                .collect(),
            Callee::Library(name) => vec![name],
        }
    }

    /// What a value of type `ty` points to, if it is a pointer.
    pub(crate) fn pointee(&self, ty: &Type) -> Option<Pointee<'a>> {
        // All units have the same table of records.
        Pointee::of(ty, self.units[0].records())
    }

    /// See [`Signature::of`].
    pub(crate) fn signature(&self, function: &FunctionType, arity: usize) -> Signature {
        Signature::of(function, arity, self.units[0].records())
    }

    /// The holder of the arguments of type `ty` at a `position` of the functions that are called through pointers.
    pub(crate) fn indirect_argument(
        &self,
        signature: Signature,
        position: usize,
        ty: &Type,
    ) -> Holder<'a> {
        Holder::of(Site::IndirectArgument { signature, position, pointee: self.pointee(ty) })
    }

    /// The holder of the results of type `ty` of the functions that are called through pointers.
    pub(crate) fn indirect_result(&self, signature: Signature, ty: &Type) -> Holder<'a> {
        Holder::of(Site::IndirectResult { signature, pointee: self.pointee(ty) })
    }

    /// The holder of the result of `callee`, which has type `ty`, unless the library computes it.
    pub(crate) fn result(&self, callee: &Callee<'_, 'a>, ty: &Type) -> Option<Holder<'a>> {
        match *callee {
            Callee::Direct(key, _) => Some(Holder::of(Site::Result(key))),
            Callee::Indirect(signature) => Some(self.indirect_result(signature, ty)),
            Callee::Library("__builtin_va_arg") => Some(Holder::of(Site::VariableArgument)),
            Callee::Library(_) => None,
        }
    }

    /// What a call of the expression `callee` with `args` in the unit `file` enters.
    pub(crate) fn callee(&self, file: usize, callee: ExprRef, args: &[ExprRef]) -> Callee<'_, 'a> {
        let unit = self.units[file];
        match *unit.ast().expr(unit.chosen(callee)) {
            Expr::Unary(Unary::Deref | Unary::AddrOf, inner) => self.callee(file, inner, args),
            Expr::Ident(name)
                if unit
                    .referent(unit.chosen(callee))
                    .is_none_or(|it| it.kind == DeclarationKind::Function) =>
            {
                self.function(file, name)
            }
            _ => Callee::Indirect(match unit.accessed_type(callee, true) {
                Type::Function(function) => self.signature(&function, args.len()),
                _ => Signature::without_prototype(args.len()),
            }),
        }
    }

    /// The user's function that the expression `callee` names in the unit `file`.
    pub(crate) fn defined(
        &self,
        file: usize,
        callee: ExprRef,
    ) -> Option<(SymbolKey<'a>, &Function)> {
        let declaration = self.units[file].referent(callee)?;
        let key = (declaration.kind == DeclarationKind::Function)
            .then(|| self.symbols.key(file, declaration.name))?;
        Some((key, self.functions.get(&key)?))
    }

    /// The function that `name` denotes in the unit `file`.
    pub(crate) fn function(&self, file: usize, name: &'a str) -> Callee<'_, 'a> {
        let key = self.symbols.key(file, name);
        match self.functions.get(&key) {
            Some(function) if function.has_unseen_calls => Callee::Indirect(function.signature),
            Some(function) => Callee::Direct(key, function),
            None => Callee::Library(name),
        }
    }

    /// The type of the user's function that `name` denotes in the unit `file`, if anything but a direct call may enter it.
    pub(crate) fn type_of_taken_function(
        &self,
        file: usize,
        name: &'a str,
    ) -> Option<&FunctionType> {
        let function = self.functions.get(&self.symbols.key(file, name))?;
        function.has_unseen_calls.then_some(&function.ty)
    }

    /// The holder of the members with this `name`, if a structure of the program has one.
    pub(crate) fn member_named(&self, name: &str) -> Option<Holder<'a>> {
        let records = self.units[0].records();
        let members = records.iter().flat_map(|record| record.members.iter().flatten());
        let name = members.filter_map(|member| member.name.as_deref()).find(|&it| it == name)?;
        Some(Holder::of(Site::Member(name)))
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
            Expr::Call(callee, ref args) => {
                let result = self.result(&self.callee(file, callee, args), &unit.type_of(at));
                Some(result.unwrap_or(Holder::of(Site::LibraryResult(file, at))))
            }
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
            Expr::Block(ref statements)
                if let Stmt::Expr(last) = *unit.ast().stmt(*statements.last()?) =>
            {
                self.target(file, last)
            }
            Expr::Binary(Binary::Add | Binary::Sub, left, right) => {
                self.target(file, pointer_operand(unit, left, right))
            }
            // The result of `realloc` leads to the pointers of its argument.
            Expr::Call(callee, ref args)
                if self.result(&self.callee(file, callee, args), &ty).is_none()
                    && let Some(target) = args.iter().find_map(|&arg| self.target(file, arg)) =>
            {
                Some(target)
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

/// The type `void *`.
pub(crate) fn untyped_pointer() -> Type {
    Type::Pointer(Type::Void.into())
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
