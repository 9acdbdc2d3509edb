// SPDX-License-Identifier: Apache-2.0
//! Type qualifiers (C17 6.7.3). They do not affect values, so they are stored separately from
//! `Type`: `_Atomic` affects alignment, `const` the checks, and `volatile` the reported assumptions.

use std::rc::Rc;

use c_syntax::ast::{Declarator, Qualifiers};

/// The kind of a basic type, which distinguishes types with the same representation, such as `long`
/// and `long long` in LP64.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Rank {
    /// The `void` to which `nullptr_t` points, which tells it from `void *`.
    NullPointer,
    /// `void`, a standard floating type, a structure or a union.
    NonInteger,
    /// `char` without `signed` or `unsigned`.
    PlainChar,
    /// Any other integer type up to `int`.
    Int,
    /// `long` or `unsigned long`.
    Long,
    /// `long long` or `unsigned long long`.
    LongLong,
}

impl Rank {
    /// The rank of the type that the keywords spell.
    pub(crate) fn of_keywords(words: &[&str]) -> Self {
        match words.iter().filter(|word| **word == "long").count() {
            _ if words.iter().any(|word| matches!(*word, "void" | "float" | "double")) => {
                Self::NonInteger
            }
            0 if words == ["char"] => Self::PlainChar,
            0 => Self::Int,
            1 => Self::Long,
            _ => Self::LongLong,
        }
    }
}

/// The qualifiers of a type and of the types from which it is derived.
#[derive(Clone, PartialEq, Debug)]
pub enum Qualification {
    /// A basic type, with its qualifiers and rank. The rank is absent for enumerations and for
    /// types that no declaration spells.
    Basic(Qualifiers, Option<Rank>),
    /// A pointer, with its own qualifiers and its target.
    Pointer(Qualifiers, Rc<Qualification>),
    /// An array, with its elements.
    Array(Rc<Qualification>),
    /// A function, with its result.
    Function(Rc<Qualification>),
}

impl Default for Qualification {
    fn default() -> Self {
        Self::Basic(Qualifiers::default(), None)
    }
}

impl Qualification {
    /// The top-level qualifiers; an array has those of its elements.
    pub fn top(&self) -> Qualifiers {
        match self {
            Self::Basic(own, _) | Self::Pointer(own, _) => *own,
            Self::Array(element) => element.top(),
            Self::Function(_) => Qualifiers::default(),
        }
    }

    /// The rank of a basic type, if it is known.
    pub(crate) fn rank(&self) -> Option<Rank> {
        if let Self::Basic(_, rank) = self { *rank } else { None }
    }

    /// Adds top-level qualifiers.
    pub(crate) fn with(&self, more: Qualifiers) -> Self {
        let own = self.top();
        let all = Qualifiers {
            constant: own.constant || more.constant,
            volatile: own.volatile || more.volatile,
            atomic: own.atomic || more.atomic,
            flash: own.flash || more.flash,
        };
        self.with_only(all)
    }

    /// Replaces the top-level qualifiers.
    pub(crate) fn with_only(&self, all: Qualifiers) -> Self {
        match self {
            Self::Basic(_, rank) => Self::Basic(all, *rank),
            Self::Pointer(_, target) => Self::Pointer(all, target.clone()),
            Self::Array(element) => Self::Array(element.with_only(all).into()),
            Self::Function(_) => self.clone(),
        }
    }

    /// Applies the derivations of a declarator.
    pub(crate) fn derive(self, declarator: &Declarator<'_>) -> Self {
        match declarator {
            Declarator::Name(..) | Declarator::Abstract => self,
            Declarator::Pointer(inner, own) => Self::Pointer(*own, self.into()).derive(inner),
            Declarator::Array(inner, _) => Self::Array(self.into()).derive(inner),
            Declarator::Function(inner, ..) => Self::Function(self.into()).derive(inner),
        }
    }

    /// An unqualified pointer to this type.
    pub(crate) fn pointer(self) -> Self {
        Self::Pointer(Qualifiers::default(), self.into())
    }

    /// The qualification of `*x`, where `x` has this one: that of a pointer's target or an array's
    /// element. A function stays itself, and a basic type gives the default.
    pub(crate) fn target(&self) -> Self {
        match self {
            Self::Basic(..) => Self::default(),
            Self::Pointer(_, target) | Self::Array(target) => (**target).clone(),
            Self::Function(_) => self.clone(),
        }
    }

    /// The result of lvalue conversion and decay (C17 6.3.2.1).
    pub(crate) fn rvalue(&self) -> Self {
        if matches!(self, Self::Basic(..)) {
            self.with_only(Qualifiers::default())
        } else {
            self.target().pointer()
        }
    }

    /// The qualification of the result of pointer arithmetic or `?:` on operands with these two. If
    /// both are pointers, the target gets the qualifiers of both targets.
    pub(crate) fn join(&self, other: &Self) -> Self {
        match (self.target(), other.target()) {
            _ if matches!((self, other), (Self::Basic(..), Self::Basic(..))) => Self::default(),
            _ if matches!(self, Self::Basic(..)) => other.rvalue(),
            _ if matches!(other, Self::Basic(..)) => self.rvalue(),
            (_, Self::Basic(_, Some(Rank::NullPointer))) => self.rvalue(),
            (Self::Basic(own, _), target) => target.with(own).pointer(),
            (target, other) => target.with(other.top()).pointer(),
        }
    }
}
