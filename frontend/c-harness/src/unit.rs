// SPDX-License-Identifier: Apache-2.0
//! The declarations of a unit as the program spells them, which the semantic model finds.

use std::collections::BTreeMap;

use c_sema::model::DeclarationKind;
use c_sema::promises::Promises;
use c_sema::spelling::Spelling;
use c_sema::{UnitModel, types as sema};
use c_syntax::ast::{Ast, Declarator, Expr, ExprRef, Param, Range, TypeSpec};
use c_syntax::promises::Count;
use c_syntax::tokens::{Token, tokenize};
use cfa::{FloatTy, IntTy};

use crate::Trees;
use crate::types::{Function, Integer, Kind, Record, Type};

/// The source offset at which names are looked up for the harness. The offset lies after all
/// declarations.
const END: u32 = u32::MAX;

/// A map from identifiers of the source, such as parameter names, to the names that the harness
/// uses for them.
pub(crate) type Renaming<'a> = BTreeMap<&'a str, String>;

/// A member of a structure or union.
#[derive(Clone)]
pub(crate) struct Member<'a> {
    /// The name of the member; `None` for an anonymous structure or union.
    pub(crate) name: Option<&'a str>,
    pub(crate) ty: Type<'a>,
    /// The text of the width of a bit-field.
    pub(crate) width: Option<String>,
    /// The member that an attribute such as `counted_by` names as the length of this member.
    pub(crate) count: Option<&'a Count>,
    /// The offset of the name.
    pub(crate) declared_at: Option<u32>,
}

pub(crate) struct Unit<'a> {
    pub(crate) ast: &'a Ast<'a>,
    pub(crate) model: UnitModel<'a>,
    /// All units of the program.
    pub(crate) program: Trees<'a>,
    pub(crate) tokens: Vec<Token<'a>>,
}

impl<'a> Unit<'a> {
    pub(crate) fn new(model: UnitModel<'a>, program: Trees<'a>) -> Self {
        let mut tokens = tokenize(model.text());
        tokens.retain(|token| token.directive().is_none());
        let mut unit = Self { ast: model.ast(), model, program, tokens };
        unit.respell_callees();
        unit
    }

    /// Updates the tokens of the identifiers that function substitutions have renamed in the syntax
    /// tree, so that text which is copied into the harness has the new names.
    fn respell_callees(&mut self) {
        for &(ref expr, (start, end)) in &self.ast.exprs {
            let Expr::Ident(name) = *expr else { continue };
            let index =
                |offset: u32| self.tokens.partition_point(|one| one.start < offset as usize);
            let range = index(start)..index(end);
            let mut words =
                self.tokens[range].iter_mut().filter(|one| !matches!(one.text, "(" | ")"));
            // The call of a cleanup function has the range of its variable, and an overload has its
            // parameters in its name.
            if let (Some(token), None) = (words.next(), words.next())
                && !self.ast.cleanups.contains_key(&start)
                && !name.contains('(')
            {
                token.text = name;
            }
        }
    }

    /// Whether the unit declares an ordinary identifier at file scope.
    pub(crate) fn declares(&self, name: &str) -> bool {
        let kinds = [DeclarationKind::Function, DeclarationKind::Object];
        match self.model.at_file_scope(name).map(|id| self.model.declaration(id).kind) {
            // A function that only a block declares is not visible to a compiler.
            Some(kind) if kinds.contains(&kind) => self.spelling(name, kind).is_some(),
            found => found.is_some(),
        }
    }

    /// How the last declaration of a name at file scope is written, if it is of this kind.
    pub(crate) fn spelling(&self, name: &str, kind: DeclarationKind) -> Option<Spelling<'a>> {
        self.model.spelling(name, kind, END)
    }

    /// The type of a declared function.
    pub(crate) fn function(&self, name: &str) -> Option<Type<'a>> {
        let Spelling { spec, declarator, .. } = self.spelling(name, DeclarationKind::Function)?;
        Some(self.resolve(spec, declarator, &Renaming::new()))
    }

    /// Whether some declaration says that a function does not return.
    pub(crate) fn is_noreturn(&self, name: &str) -> bool {
        self.promises(name).is_some_and(|promises| promises.never_returns)
    }

    /// What the declarations of a function promise, if anything.
    pub(crate) fn promises(&self, name: &str) -> Option<&'a Promises> {
        self.model.promises(self.model.at_file_scope(name)?)
    }

    /// The type that a declaration gives to its identifier.
    pub(crate) fn resolve(
        &self,
        spec: &'a TypeSpec<'a>,
        declarator: &'a Declarator<'a>,
        renaming: &Renaming<'_>,
    ) -> Type<'a> {
        self.spelled(Spelling { at: END, spec, declarator }, renaming)
    }

    /// The type of a declaration, which sees the typedefs before it. The harness follows all
    /// declarations, so a typedef sees the later definition of its tag.
    fn spelled(&self, spelling: Spelling<'a>, renaming: &Renaming<'_>) -> Type<'a> {
        let Spelling { at, spec, mut declarator } = spelling;
        let mut ty = self.specified(spec, at);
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
                        .map(|Param { spec, declarator, .. }| {
                            self.spelled(Spelling { at, spec, declarator }, renaming)
                        })
                        .filter(|ty| !matches!(ty.kind, Kind::Void))
                        .collect();
                    let function = Function { result: ty, params, is_variadic: *is_variadic };
                    (Type::unnamed(Kind::Function(function.into())), &**inner)
                }
            };
        }
    }

    fn specified(&self, spec: &'a TypeSpec<'a>, at: u32) -> Type<'a> {
        let machine = self.model.machine();
        let tagged = |kind, keyword: &str, tag: Option<&str>| Type {
            name: tag.map(|tag| format!("{keyword} {tag}")),
            ..Type::unnamed(kind)
        };
        let definition = |tag: Option<&str>| tag.and_then(|tag| self.model.tag_definition(tag));
        match spec {
            TypeSpec::Words(words) => {
                let mut kind = basic(sema::keyword_type(words, machine));
                if let (Kind::Integer(integer), ["char"]) = (&mut kind, &words[..]) {
                    integer.is_character = true;
                    integer.ty.signed = !self.model.machine().unsigned_char;
                }
                Type { name: Some(words.join(" ")), ..Type::unnamed(kind) }
            }
            TypeSpec::Name(name) => match self.model.spelling(name, DeclarationKind::Typedef, at) {
                Some(typedef) => named(self.spelled(typedef, &Renaming::new()), name),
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
            TypeSpec::Qualified(inner, qualifiers) => {
                self.specified(inner, at).qualified(*qualifiers)
            }
            TypeSpec::Attributed(inner, attribute) if attribute.mode.is_none() => {
                self.specified(inner, at)
            }
            TypeSpec::TypeofType(name) => self.spelled(
                Spelling { at, spec: &name.spec, declarator: &name.declarator },
                &Renaming::new(),
            ),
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
                members.push(Member {
                    name: None,
                    ty: self.specified(&field.spec, END),
                    width: None,
                    count: None,
                    declared_at: None,
                });
            }
            for (declarator, width) in &field.declarators {
                let name = declarator.name().filter(|(name, _)| !name.is_empty());
                members.extend(name.map(|(name, (at, _))| Member {
                    name: Some(name),
                    ty: self.resolve(&field.spec, declarator, &unchanged),
                    width: width.map(|width| self.text(width, &unchanged)),
                    count: self.ast.count_of(at),
                    declared_at: Some(at),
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

    /// The text of each token in `range`, except for member names and tags. Operators and literals
    /// are included.
    pub(crate) fn identifiers(&self, range: Range) -> impl Iterator<Item = &'a str> {
        let tokens = self.within(range);
        (0..tokens.len()).filter(|at| !is_member(tokens, *at)).map(|at| tokens[at].text)
    }

    /// The source text of `expr` on one line, with identifiers replaced according to `renaming`.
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

    /// The target's integer type for `size_t`.
    pub(crate) fn size_type(&self) -> IntTy {
        self.model.machine().size_type()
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

/// The type that the typedef `name` denotes, given its underlying type `ty`. The names `size_t`,
/// `ssize_t`, `wchar_t` and `FILE` mark the type as a size, a character or a stream.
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
