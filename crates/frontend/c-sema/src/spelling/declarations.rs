// SPDX-License-Identifier: Apache-2.0
//! The spellings that specifiers and declarators give to types.

use c_syntax::ast::{Declarator, ExprRef, Param, TypeSpec};
use c_syntax::{on_one_line, tokenize};
use cfa::types::{Length, Qualifiers};

use super::{Form, Meaning, Rank, Spelling};
use crate::analyser::Analyser;
use crate::model::Tag;

impl<'a> Analyser<'_, 'a> {
    /// Applies the derivations of a declarator to the `spelling` of its specifiers. That spelling must be
    /// known before the declarator is analysed, which may hide a typedef name in the specifiers.
    pub(crate) fn derived_spelling(
        &self,
        mut spelling: Spelling,
        mut declarator: &Declarator<'a>,
    ) -> Spelling {
        loop {
            let (form, inner) = match declarator {
                Declarator::Name(..) | Declarator::Abstract => return spelling,
                Declarator::Pointer(inner, own) => (Form::Pointer(*own, spelling.into()), inner),
                Declarator::Array(inner, length) => {
                    let length = length.map_or(Length::Unspecified, |it| self.written_length(it));
                    (Form::Array(spelling.into(), length), inner)
                }
                Declarator::Function(inner, params, _) => {
                    let of = |it: &Param<'a>| {
                        self.derived_spelling(self.spec_spelling(&it.spec), &it.declarator)
                    };
                    (Form::Function(spelling.into(), params.iter().map(of).collect()), inner)
                }
            };
            (spelling, declarator) = (form.into(), inner);
        }
    }

    /// The spelling of the type that specifiers denote.
    pub(crate) fn spec_spelling(&self, spec: &TypeSpec<'a>) -> Spelling {
        match spec {
            TypeSpec::Name(name) => {
                let denoted = match self.typedef(name) {
                    Some(typedef) => typedef.spelling.clone(),
                    None if *name == "bool" && self.lookup(name).is_none() => {
                        Spelling::basic(Some(Rank::Int))
                    }
                    None => Spelling::default(),
                };
                if self.is_inferred(spec) || *name == "auto" {
                    denoted
                } else {
                    denoted.named(name)
                }
            }
            TypeSpec::BitInt { .. } => Spelling::basic(Some(Rank::Int)),
            TypeSpec::Qualified(spec, qualifiers) => self.spec_spelling(spec).with(*qualifiers),
            TypeSpec::Attributed(spec, attribute) if attribute.mode.is_some() => {
                Spelling::default().with(self.spec_spelling(spec).qualifiers())
            }
            TypeSpec::Attributed(spec, _) => self.spec_spelling(spec),
            TypeSpec::TypeofValue(value) => self.model().spelling_of(*value),
            TypeSpec::TypeofType(name) => {
                self.derived_spelling(self.spec_spelling(&name.spec), &name.declarator)
            }
            TypeSpec::Unqualified(spec) => {
                self.spec_spelling(spec).with_only(Qualifiers::default())
            }
            TypeSpec::Words(words) => {
                let rank = Rank::of_keywords(words);
                Spelling {
                    name: Some(words.join(" ").into()),
                    meaning: if rank == Rank::PlainChar {
                        Meaning::Character
                    } else {
                        Meaning::Plain
                    },
                    ..Spelling::basic(Some(rank))
                }
            }
            TypeSpec::Record { union, tag, .. } => {
                let keyword = if *union { "union" } else { "struct" };
                let name = tag.map(|tag| format!("{keyword} {tag}").into());
                Spelling { name, ..Spelling::basic(Some(Rank::NonInteger)) }
            }
            TypeSpec::Enum { at, tag, items, .. } => {
                let definition = match tag.and_then(|tag| self.find_tag(tag)) {
                    Some(Tag::Enum { defined_at, .. }) if items.is_none() => defined_at,
                    _ => *at,
                };
                let constants = self.enumerators.get(&definition).filter(|it| !it.is_empty());
                Spelling {
                    name: tag.map(|tag| format!("enum {tag}").into()),
                    meaning: constants.cloned().map_or(Meaning::Plain, Meaning::Enumeration),
                    ..Spelling::default()
                }
            }
            TypeSpec::StaticAssertion(..) | TypeSpec::Unknown(_) => Spelling::default(),
        }
    }

    fn written_length(&self, length: ExprRef) -> Length {
        if let Some(Ok(count)) = self.model().constant_value(length).map(u64::try_from) {
            return Length::Constant(count);
        }
        let (start, end) = self.ast.expr_range(length);
        let text = self.tables.text.get(start as usize..end as usize).unwrap_or("*");
        Length::Variable(on_one_line(&tokenize(text), |_| None).into())
    }
}

impl Spelling {
    /// The spelling of the typedef `name`, which stands for this spelling.
    fn named(mut self, name: &str) -> Self {
        match name {
            "size_t" | "ssize_t" => self.meaning = Meaning::Size,
            "wchar_t" => self.meaning = Meaning::Character,
            "FILE" => self.meaning = Meaning::Stream,
            _ => {}
        }
        // A name that implies `const` could not declare a variable that is assigned later.
        let implies_const = matches!(
            self.form,
            Form::Basic(own, _) | Form::Pointer(own, _) if own.constant
        );
        if !implies_const || !self.can_be_written() {
            self.name = Some(name.into());
        }
        self
    }

    /// Whether this type, or the type from which it is derived, has a name.
    fn can_be_written(&self) -> bool {
        match &self.form {
            _ if self.name.is_some() => true,
            Form::Basic(..) => false,
            Form::Pointer(_, inner) | Form::Array(inner, _) | Form::Function(inner, _) => {
                inner.can_be_written()
            }
        }
    }
}
