// SPDX-License-Identifier: Apache-2.0
//! Types as the program spells them.
//!
//! Unlike those of [`c_sema::types`], they keep typedef names, tags and enumerators, which a
//! harness needs in order to declare variables, and they have no layout, which it leaves to
//! `sizeof`.

use std::rc::Rc;

use c_syntax::ast::{ExprRef, Field, Qualifiers};
use cfa::IntTy;

#[derive(Clone)]
pub(crate) struct Type<'a> {
    pub(crate) kind: Kind<'a>,
    pub(crate) qualifiers: Qualifiers,
    /// The specifiers that denote the type without qualifiers: `unsigned long`, `struct s`,
    /// `size_t`.
    pub(crate) name: Option<String>,
}

#[derive(Clone)]
pub(crate) enum Kind<'a> {
    Void,
    Bool,
    Integer(Integer),
    Float,
    Double,
    /// The enumerators with their explicit values.
    Enum(&'a [(&'a str, Option<ExprRef>)]),
    Pointer(Rc<Type<'a>>),
    /// The element type and the text of the length.
    Array(Rc<Type<'a>>, Option<String>),
    Record(Record<'a>),
    /// A structure or union that the unit does not define.
    Incomplete,
    /// The standard library's type `FILE`.
    Stream,
    Function(Rc<Function<'a>>),
    VaList,
    /// Any other type, for which the harness has no `__VERIFIER_nondet_` function, such as
    /// `long double`.
    Other,
}

#[derive(Clone, Copy)]
pub(crate) struct Integer {
    pub(crate) ty: IntTy,
    /// Whether the type is plain `char` or `wchar_t`, of which strings consist.
    pub(crate) is_character: bool,
    /// Whether the type is `size_t` or `ssize_t`.
    pub(crate) is_size: bool,
}

#[derive(Clone, Copy)]
pub(crate) struct Record<'a> {
    /// The offset of the definition, which identifies it.
    pub(crate) at: u32,
    pub(crate) is_union: bool,
    pub(crate) tag: Option<&'a str>,
    pub(crate) fields: &'a [Field<'a>],
}

pub(crate) struct Function<'a> {
    pub(crate) result: Type<'a>,
    /// The parameter types as declared, before the adjustment of arrays and functions.
    pub(crate) params: Vec<Type<'a>>,
    pub(crate) is_variadic: bool,
}

impl<'a> Type<'a> {
    pub(crate) fn unnamed(kind: Kind<'a>) -> Self {
        Self { kind, qualifiers: Qualifiers::default(), name: None }
    }

    /// `size_t`, given its representation.
    pub(crate) fn size(ty: IntTy) -> Self {
        let kind = Kind::Integer(Integer { ty, is_character: false, is_size: true });
        Self { name: Some("size_t".into()), ..Self::unnamed(kind) }
    }

    /// `unsigned char`.
    pub(crate) fn byte() -> Self {
        let ty = IntTy { bits: 8, signed: false };
        let kind = Kind::Integer(Integer { ty, is_character: false, is_size: false });
        Self { name: Some("unsigned char".into()), ..Self::unnamed(kind) }
    }

    pub(crate) fn pointer(&self) -> Self {
        Self::unnamed(Kind::Pointer(self.clone().into()))
    }

    /// Adds qualifiers; those of an array belong to its elements.
    pub(crate) fn qualified(mut self, more: Qualifiers) -> Self {
        if let Kind::Array(element, _) = &mut self.kind {
            *element = Type::clone(element).qualified(more).into();
            self.name = None;
        } else {
            self.qualifiers.constant |= more.constant;
            self.qualifiers.volatile |= more.volatile;
            self.qualifiers.atomic |= more.atomic;
        }
        self
    }

    /// This type without `const`.
    pub(crate) fn writable(&self) -> Self {
        let mut ty = self.clone();
        ty.qualifiers.constant = false;
        if let Kind::Array(element, _) = &mut ty.kind {
            *element = element.writable().into();
            ty.name = None;
        }
        ty
    }

    /// The type that a parameter has if it is declared with this one (C17 6.7.6.3).
    pub(crate) fn adjusted(&self) -> Self {
        match &self.kind {
            Kind::Array(element, _) => element.pointer(),
            Kind::Function(_) => self.pointer(),
            _ => self.clone(),
        }
    }

    pub(crate) fn target(&self) -> Option<&Type<'a>> {
        if let Kind::Pointer(target) = &self.kind { Some(target) } else { None }
    }

    /// The target of a pointer, or the element of an array.
    pub(crate) fn inner(&self) -> Option<&Type<'a>> {
        if let Kind::Array(element, _) = &self.kind { Some(element) } else { self.target() }
    }

    /// The type of the function that this pointer points to.
    pub(crate) fn signature(&self) -> Option<&Function<'a>> {
        if let Kind::Function(function) = &self.target()?.kind { Some(function) } else { None }
    }

    pub(crate) fn record(&self) -> Option<Record<'a>> {
        if let Kind::Record(record) = self.kind { Some(record) } else { None }
    }

    pub(crate) fn is_void_pointer(&self) -> bool {
        self.target().is_some_and(|target| matches!(target.kind, Kind::Void))
    }

    pub(crate) fn integer(&self) -> Option<Integer> {
        if let Kind::Integer(integer) = self.kind { Some(integer) } else { None }
    }

    pub(crate) fn is_character(&self) -> bool {
        self.integer().is_some_and(|integer| integer.is_character)
    }

    /// Whether the type is `void` or an integer type of one byte.
    pub(crate) fn is_byte(&self) -> bool {
        matches!(self.kind, Kind::Void | Kind::Integer(Integer { ty: IntTy { bits: 8, .. }, .. }))
    }

    /// Whether the type is arithmetic.
    pub(crate) fn is_number(&self) -> bool {
        matches!(
            self.kind,
            Kind::Bool
                | Kind::Integer(_)
                | Kind::Float
                | Kind::Double
                | Kind::Enum(_)
                | Kind::Other
        )
    }

    /// A declaration of `declarator` with this type, or the type name if that is empty. `None` if
    /// the type has no name, like a structure without a tag.
    pub(crate) fn declare(&self, declarator: &str) -> Option<String> {
        let Qualifiers { constant, volatile, atomic, flash } = self.qualifiers;
        let words = [
            (constant, "const "),
            (volatile, "volatile "),
            (atomic, "_Atomic "),
            (flash, "__flash "),
        ];
        let qualifiers: String =
            words.iter().filter(|(is_set, _)| *is_set).map(|(_, word)| *word).collect();
        if let Some(name) = &self.name {
            return Some(format!("{qualifiers}{name} {declarator}").trim_end().into());
        }
        let operand = match declarator.starts_with('*') {
            true => format!("({declarator})"),
            false => declarator.into(),
        };
        match &self.kind {
            Kind::Pointer(target) => target.declare(&format!("*{qualifiers}{declarator}")),
            Kind::Array(element, length) => {
                element.declare(&format!("{operand}[{}]", length.as_deref().unwrap_or_default()))
            }
            Kind::Function(function) => function.declare(&operand, |_| String::new()),
            _ => None,
        }
    }
}

impl Function<'_> {
    /// Like [`Type::declare`], with a name for the parameter at each position.
    pub(crate) fn declare(&self, name: &str, param: impl Fn(usize) -> String) -> Option<String> {
        let params =
            self.params.iter().enumerate().map(|(at, ty)| ty.adjusted().declare(&param(at)));
        let mut params = params.collect::<Option<Vec<_>>>()?;
        if params.is_empty() {
            params.push("void".into());
        } else if self.is_variadic {
            params.push("...".into());
        }
        self.result.declare(&format!("{name}({})", params.join(", ")))
    }
}
