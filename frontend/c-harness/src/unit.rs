// SPDX-License-Identifier: Apache-2.0
//! The file scope of the translation unit to which a harness is appended.

use std::collections::{BTreeMap, BTreeSet};

use c_sema::types as sema;
use c_syntax::annotations::Annotation;
use c_syntax::ast::{Ast, Declarator, ExprRef, Item, Range, Storage, TypeSpec};
use c_syntax::tokens::{Token, tokenize};
use cfa::{FloatTy, IntTy, Options, Source};

use crate::types::{Function, Integer, Kind, Record, Type};

/// New spellings of identifiers.
pub(crate) type Renaming<'a> = BTreeMap<&'a str, String>;

/// A member of a structure or union.
pub(crate) struct Member<'a> {
    /// `None` for an anonymous structure or union.
    pub(crate) name: Option<&'a str>,
    pub(crate) ty: Type<'a>,
    /// The text of the width of a bit-field.
    pub(crate) width: Option<String>,
}

pub(crate) struct Unit<'a> {
    pub(crate) ast: &'a Ast<'a>,
    /// All units of the program.
    pub(crate) sources: &'a [Source],
    pub(crate) options: &'a Options,
    pub(crate) tokens: Vec<Token<'a>>,
    /// The specifiers that define structures, unions and enumerations.
    tags: BTreeMap<&'a str, &'a TypeSpec<'a>>,
    pub(crate) typedefs: BTreeMap<&'a str, Type<'a>>,
    pub(crate) functions: BTreeMap<&'a str, Type<'a>>,
    pub(crate) noreturn: BTreeSet<&'a str>,
    /// All ordinary identifiers.
    pub(crate) names: BTreeSet<&'a str>,
}

impl<'a> Unit<'a> {
    pub(crate) fn new(
        ast: &'a Ast<'a>,
        text: &'a str,
        sources: &'a [Source],
        options: &'a Options,
    ) -> Self {
        let mut tokens = tokenize(text);
        tokens.retain(|token| token.directive().is_none());
        let mut unit = Self {
            ast,
            sources,
            options,
            tokens,
            tags: BTreeMap::new(),
            typedefs: BTreeMap::new(),
            functions: BTreeMap::new(),
            noreturn: BTreeSet::new(),
            names: BTreeSet::new(),
        };
        // The harness follows all declarations, so a typedef sees the later definition of its tag.
        for item in &ast.items {
            match item {
                Item::Decl(decl) => unit.define_tags(&decl.spec),
                Item::Function { spec, .. } => unit.define_tags(spec),
            }
        }
        for item in &ast.items {
            match item {
                Item::Decl(decl) => {
                    for (declarator, ..) in &decl.items {
                        unit.declare(decl.storage, &decl.spec, declarator);
                    }
                }
                Item::Function { storage, spec, declarator, .. } => {
                    unit.declare(*storage, spec, declarator);
                }
            }
        }
        unit
    }

    fn define_tags(&mut self, spec: &'a TypeSpec<'a>) {
        match spec {
            TypeSpec::Qualified(inner, _) | TypeSpec::Attributed(inner, _) => {
                self.define_tags(inner);
            }
            TypeSpec::Record { tag, fields: Some(fields), .. } => {
                self.tags.extend(tag.map(|tag| (tag, spec)));
                fields.iter().for_each(|field| self.define_tags(&field.spec));
            }
            TypeSpec::Enum { tag, items: Some(items), .. } => {
                self.tags.extend(tag.map(|tag| (tag, spec)));
                self.names.extend(items.iter().map(|(name, _)| name));
            }
            _ => {}
        }
    }

    fn declare(
        &mut self,
        storage: Storage,
        spec: &'a TypeSpec<'a>,
        declarator: &'a Declarator<'a>,
    ) {
        let Some((name, (at, _))) = declarator.name() else { return };
        self.names.insert(name);
        if self.ast.annotations.get(&at).is_some_and(|all| all.contains(&Annotation::Noreturn)) {
            self.noreturn.insert(name);
        }
        let ty = self.resolve(spec, declarator, &Renaming::new());
        if storage == Storage::Typedef {
            self.typedefs.insert(name, named(ty, name));
        } else if let Kind::Function(_) = ty.kind {
            self.functions.insert(name, ty);
        }
    }

    /// The type that a declaration gives to its identifier.
    pub(crate) fn resolve(
        &self,
        spec: &'a TypeSpec<'a>,
        mut declarator: &'a Declarator<'a>,
        renaming: &Renaming<'_>,
    ) -> Type<'a> {
        let mut ty = self.specified(spec);
        loop {
            (ty, declarator) = match declarator {
                Declarator::Name(..) | Declarator::Abstract => return ty,
                Declarator::Pointer(inner, qualifiers) => {
                    (ty.pointer().qualified(*qualifiers), &**inner)
                }
                Declarator::Array(inner, length) => {
                    let length = length.map(|length| self.text(length, renaming));
                    (Type::unnamed(Kind::Array(ty.into(), length)), &**inner)
                }
                Declarator::Function(inner, params, is_variadic) => {
                    let params = params
                        .iter()
                        .map(|param| self.resolve(&param.spec, &param.declarator, renaming))
                        .filter(|ty| !matches!(ty.kind, Kind::Void))
                        .collect();
                    let function = Function { result: ty, params, is_variadic: *is_variadic };
                    (Type::unnamed(Kind::Function(function.into())), &**inner)
                }
            };
        }
    }

    fn specified(&self, spec: &'a TypeSpec<'a>) -> Type<'a> {
        let machine = self.options.machine;
        let tagged = |kind, keyword: &str, tag: Option<&str>| Type {
            name: tag.map(|tag| format!("{keyword} {tag}")),
            ..Type::unnamed(kind)
        };
        let definition = |tag: Option<&str>| tag.and_then(|tag| self.tags.get(tag).copied());
        match spec {
            TypeSpec::Words(words) => {
                let mut kind = basic(sema::keyword_type(words, machine));
                if let (Kind::Integer(integer), ["char"]) = (&mut kind, &words[..]) {
                    integer.is_character = true;
                    integer.ty.signed = !self.options.machine.unsigned_char;
                }
                Type { name: Some(words.join(" ")), ..Type::unnamed(kind) }
            }
            TypeSpec::Name(name) => match self.typedefs.get(name) {
                Some(ty) => ty.clone(),
                None => named(Type::unnamed(basic(sema::named_type(name, machine))), name),
            },
            TypeSpec::Record { union, tag, .. } => {
                let kind = match definition(*tag).unwrap_or(spec) {
                    TypeSpec::Record { at, fields: Some(fields), .. } => {
                        Kind::Record(Record { at: *at, is_union: *union, tag: *tag, fields })
                    }
                    _ => Kind::Incomplete,
                };
                tagged(kind, if *union { "union" } else { "struct" }, *tag)
            }
            TypeSpec::Enum { tag, .. } => match definition(*tag).unwrap_or(spec) {
                TypeSpec::Enum { items: Some(items), .. } if !items.is_empty() => {
                    tagged(Kind::Enum(items), "enum", *tag)
                }
                _ => tagged(Kind::Incomplete, "enum", *tag),
            },
            TypeSpec::Qualified(inner, qualifiers) => self.specified(inner).qualified(*qualifiers),
            TypeSpec::Attributed(inner, attribute) if attribute.mode.is_none() => {
                self.specified(inner)
            }
            TypeSpec::TypeofType(name) => {
                self.resolve(&name.spec, &name.declarator, &Renaming::new())
            }
            TypeSpec::Attributed(..)
            | TypeSpec::BitInt { .. }
            | TypeSpec::Unqualified(_)
            | TypeSpec::TypeofValue(_)
            | TypeSpec::StaticAssertion(..)
            | TypeSpec::Unknown(_) => Type::unnamed(Kind::Other),
        }
    }

    /// The members of a record, without unnamed bit-fields.
    pub(crate) fn members(&self, record: Record<'a>) -> Vec<Member<'a>> {
        let (mut members, unchanged) = (Vec::new(), Renaming::new());
        for field in record.fields {
            if field.declarators.is_empty()
                && let TypeSpec::Record { tag: None, .. } = field.spec.unqualified()
            {
                members.push(Member { name: None, ty: self.specified(&field.spec), width: None });
            }
            for (declarator, width) in &field.declarators {
                let name = declarator.name().map(|(name, _)| name).filter(|name| !name.is_empty());
                members.extend(name.map(|name| Member {
                    name: Some(name),
                    ty: self.resolve(&field.spec, declarator, &unchanged),
                    width: width.map(|width| self.text(width, &unchanged)),
                }));
            }
        }
        members
    }

    /// Whether a value of a type includes a pointer.
    pub(crate) fn has_pointer(&self, ty: &Type<'a>) -> bool {
        // The bound ends the search in a structure that contains itself, which is invalid.
        const MAX_NESTING: usize = 64;
        let mut level = vec![ty.clone()];
        for _ in 0..MAX_NESTING {
            for ty in std::mem::take(&mut level) {
                match ty.kind {
                    Kind::Pointer(_) => return true,
                    Kind::Array(element, _) => level.push(Type::clone(&element)),
                    Kind::Record(record) => {
                        level.extend(self.members(record).into_iter().map(|member| member.ty));
                    }
                    _ => {}
                }
            }
        }
        false
    }

    pub(crate) fn within(&self, (start, end): Range) -> &[Token<'a>] {
        let index =
            |offset: u32| self.tokens.partition_point(|token| token.start < offset as usize);
        &self.tokens[index(start)..index(end).max(index(start))]
    }

    /// The tokens of a range that are no member names.
    pub(crate) fn identifiers(&self, range: Range) -> impl Iterator<Item = &'a str> {
        let tokens = self.within(range);
        (0..tokens.len()).filter(|at| !is_member(tokens, *at)).map(|at| tokens[at].text)
    }

    /// An expression as one line.
    pub(crate) fn text(&self, expr: ExprRef, renaming: &Renaming<'_>) -> String {
        let (tokens, mut text) = (self.within(self.ast.expr_range(expr)), String::new());
        for (at, token) in tokens.iter().enumerate() {
            if let Some(before) = tokens[..at].last()
                && before.start + before.text.len() < token.start
                && !matches!(before.text, "(" | "[")
                && !matches!(token.text, ")" | "]")
            {
                text.push(' ');
            }
            let renamed = renaming.get(token.text).filter(|_| !is_member(tokens, at));
            text += renamed.map_or(token.text, String::as_str);
        }
        text
    }

    /// `size_t`.
    pub(crate) fn size_type(&self) -> IntTy {
        self.options.machine.size_type()
    }
}

/// Whether the token at a position is the name of a member or a tag.
pub(crate) fn is_member(tokens: &[Token<'_>], at: usize) -> bool {
    let before = tokens[..at].last();
    before.is_some_and(|token| matches!(token.text, "." | "->" | "struct" | "union" | "enum"))
}

fn basic<'a>(ty: Option<sema::Type>) -> Kind<'a> {
    match ty {
        Some(sema::Type::Void) => Kind::Void,
        Some(sema::Type::Bool) => Kind::Bool,
        Some(sema::Type::Int(ty)) => {
            Kind::Integer(Integer { ty, is_character: false, is_size: false })
        }
        Some(sema::Type::VaList) => Kind::VaList,
        other => match other.and_then(|ty| ty.format()) {
            Some(FloatTy::F32) => Kind::Float,
            Some(FloatTy::F64) => Kind::Double,
            None => Kind::Other,
        },
    }
}

/// The type of a typedef name. Those of the standard library have a meaning of their own.
fn named<'a>(mut ty: Type<'a>, name: &str) -> Type<'a> {
    match (&mut ty.kind, name) {
        (Kind::Integer(integer), "size_t" | "ssize_t") => integer.is_size = true,
        (Kind::Integer(integer), "wchar_t") => integer.is_character = true,
        (Kind::Record(_) | Kind::Incomplete, "FILE") => ty.kind = Kind::Stream,
        _ => {}
    }
    // No variable of a constant type could be filled.
    if !ty.qualifiers.constant || ty.declare("").is_none() {
        ty.name = Some(name.into());
    }
    ty
}
