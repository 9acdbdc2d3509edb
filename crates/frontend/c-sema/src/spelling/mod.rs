// SPDX-License-Identifier: Apache-2.0
//! How a type is written: its qualifiers (C17 6.7.3) and its names.
//!
//! `const size_t *` and `unsigned long *` are the same [`Type`](crate::types::Type), because they have
//! the same values. Their spellings differ. `_Atomic` affects alignment, `const` the checks, and
//! `volatile` the reported assumptions; harnesses need the names to declare variables.

mod declarations;
mod expressions;

use std::rc::Rc;
use std::sync::Arc;

use cfa::types::{Enumerator, Length, Qualifiers};

pub use expressions::AddressSpace;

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

/// The qualifiers and names of a type and of the types from which it is derived. A spelling may be
/// partial: the default says nothing about its type.
#[derive(Clone, Default, Debug)]
pub struct Spelling {
    pub(crate) form: Form,
    /// The specifiers that denote the type without its qualifiers, such as `struct s` or `size_t`.
    pub(crate) name: Option<Arc<str>>,
    pub(crate) meaning: Meaning,
}

/// How a type is derived.
#[derive(Clone, Debug)]
pub(crate) enum Form {
    /// A basic type, with its qualifiers and rank. The rank is absent for enumerations and for
    /// types that no declaration spells.
    Basic(Qualifiers, Option<Rank>),
    /// A pointer, with its own qualifiers and its target.
    Pointer(Qualifiers, Rc<Spelling>),
    /// An array, with its elements and its written length.
    Array(Rc<Spelling>, Length),
    /// A function, with its result and its parameters before their adjustment.
    Function(Rc<Spelling>, Rc<[Spelling]>),
}

/// What the specifiers of a basic type say about its values.
#[derive(Clone, Default, Debug)]
pub(crate) enum Meaning {
    /// Nothing.
    #[default]
    Plain,
    /// The type is `size_t` or `ssize_t`.
    Size,
    /// The type is plain `char` or `wchar_t`.
    Character,
    /// The type is `FILE`.
    Stream,
    /// The type is an enumeration with these constants.
    Enumeration(Arc<[Enumerator]>),
}

impl Default for Form {
    fn default() -> Self {
        Self::Basic(Qualifiers::default(), None)
    }
}

impl From<Form> for Spelling {
    fn from(form: Form) -> Self {
        Self { form, name: None, meaning: Meaning::Plain }
    }
}

impl Spelling {
    /// An unqualified basic type without a name.
    pub(crate) fn basic(rank: Option<Rank>) -> Self {
        Form::Basic(Qualifiers::default(), rank).into()
    }

    /// The top-level qualifiers; an array has those of its elements.
    pub fn qualifiers(&self) -> Qualifiers {
        match &self.form {
            Form::Basic(own, _) | Form::Pointer(own, _) => *own,
            Form::Array(element, _) => element.qualifiers(),
            Form::Function(..) => Qualifiers::default(),
        }
    }

    /// The rank of a basic type, if it is known.
    pub(crate) fn rank(&self) -> Option<Rank> {
        if let Form::Basic(_, rank) = self.form { rank } else { None }
    }

    fn is_basic(&self) -> bool {
        matches!(self.form, Form::Basic(..))
    }

    /// Whether two spellings have the same qualifiers and ranks, whatever their names are.
    pub(crate) fn is_qualified_like(&self, other: &Self) -> bool {
        match (&self.form, &other.form) {
            (Form::Basic(..), Form::Basic(..)) => {
                self.qualifiers() == other.qualifiers() && self.rank() == other.rank()
            }
            (Form::Pointer(_, ours), Form::Pointer(_, theirs))
            | (Form::Array(ours, _), Form::Array(theirs, _))
            | (Form::Function(ours, _), Form::Function(theirs, _)) => {
                self.qualifiers() == other.qualifiers() && ours.is_qualified_like(theirs)
            }
            _ => false,
        }
    }

    /// Adds top-level qualifiers.
    pub(crate) fn with(&self, more: Qualifiers) -> Self {
        let own = self.qualifiers();
        let all = Qualifiers {
            constant: own.constant || more.constant,
            volatile: own.volatile || more.volatile,
            atomic: own.atomic || more.atomic,
            flash: own.flash || more.flash,
        };
        self.with_only(all)
    }

    /// Replaces the top-level qualifiers. An array loses its name, which stands for other elements.
    pub(crate) fn with_only(&self, all: Qualifiers) -> Self {
        let mut result = self.clone();
        match &mut result.form {
            Form::Basic(own, _) | Form::Pointer(own, _) => *own = all,
            Form::Array(element, _) => {
                *element = element.with_only(all).into();
                result.name = None;
            }
            Form::Function(..) => {}
        }
        result
    }

    /// An unqualified pointer to this type.
    pub(crate) fn pointer(self) -> Self {
        Form::Pointer(Qualifiers::default(), self.into()).into()
    }

    /// The spelling of `*x`, where `x` has this one: that of a pointer's target or an array's
    /// element. A function stays itself, and a basic type gives the default.
    pub(crate) fn target(&self) -> Self {
        match &self.form {
            Form::Basic(..) => Self::default(),
            Form::Pointer(_, target) | Form::Array(target, _) => (**target).clone(),
            Form::Function(..) => self.clone(),
        }
    }

    /// The result of lvalue conversion and decay (C17 6.3.2.1).
    pub(crate) fn rvalue(&self) -> Self {
        if self.is_basic() {
            self.with_only(Qualifiers::default())
        } else {
            self.target().pointer()
        }
    }

    /// The spelling of the result of pointer arithmetic or `?:` on operands with these two. If
    /// both are pointers, the target gets the qualifiers of both targets.
    pub(crate) fn join(&self, other: &Self) -> Self {
        match (self.is_basic(), other.is_basic()) {
            (true, true) => Self::default(),
            (true, false) => other.rvalue(),
            (false, true) => self.rvalue(),
            (false, false) => {
                let (ours, theirs) = (self.target(), other.target());
                if theirs.rank() == Some(Rank::NullPointer) {
                    self.rvalue()
                } else if ours.is_basic() {
                    theirs.with(ours.qualifiers()).pointer()
                } else {
                    ours.with(theirs.qualifiers()).pointer()
                }
            }
        }
    }
}
