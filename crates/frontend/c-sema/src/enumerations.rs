// SPDX-License-Identifier: Apache-2.0
//! Enumerations (C23 6.7.3.3), including values outside the range of `int`.
//!
//! One such value gives all constants the type of the enumeration. Before gcc 13 and clang 20, those
//! that fit into `int` keep that type. The compilers apply their rule to every standard.

use c_syntax::LayoutAttribute;
use c_syntax::ast::{Ast, Decl, Expr, ExprRef, Item, Stmt, TypeSpec};
use cfa::{Compiler, IntTy};
use rustc_hash::FxHashSet;

use crate::analyser::Analyser;
use crate::model::{DeclarationId, DeclarationKind, Tag};
use crate::spelling::{Rank, Spelling};
use crate::types::{Type, int};

/// An enumeration constant, as (name, the expression after `=` if there is one).
type Enumerator<'a> = (&'a str, Option<ExprRef>);

/// Defines an enumeration. Its type is unsigned unless a value is negative, and is as wide as `int`
/// if that suffices. With `packed` or short enumerations it has the fewest bits that do; other attributes make it unknown.
pub(crate) fn define<'a>(
    cx: &mut Analyser<'_, 'a>,
    at: u32,
    tag: Option<&'a str>,
    items: &[Enumerator<'a>],
    attribute: LayoutAttribute,
) -> Type {
    let (ids, values) = declare_all(cx, at, items);
    let holds_all =
        |ty: &IntTy| values.as_ref().is_some_and(|all| all.iter().all(|value| fits(*value, *ty)));
    let machine = cx.machine();
    let least = if attribute.packed || machine.short_enums { 8 } else { machine.int_bits };
    let widths = [8, 16, 32, 64].into_iter().filter(|&bits| bits >= least);
    let mut candidates = widths.flat_map(|bits| [false, true].map(|signed| IntTy { bits, signed }));
    let mut ty = candidates.find(holds_all).map_or(Type::Unknown("enumeration"), Type::Int);
    let (dialect, is_wide) = (cx.options.dialect, !holds_all(&machine.int()));
    let keeps_int = !is_wide || !dialect.is_at_least(13, 20);
    for (position, &id) in ids.iter().enumerate() {
        let value = match (&ty, &values) {
            (Type::Int(_), Some(values)) => Some(values[position]),
            _ => None,
        };
        let is_int = keeps_int && value.is_some_and(|value| fits(value, machine.int()));
        if is_int && is_wide && dialect.is_assumed {
            cx.retyped_in_c23.insert(id);
        }
        let declaration = &mut cx.tables.declarations[id.index()];
        declaration.kind = DeclarationKind::Enumerator(value);
        declaration.ty = if is_int { Type::int(machine) } else { ty.clone() };
    }
    note_enumerators(cx, at, &ids);
    if (LayoutAttribute { packed: false, ..attribute }) != LayoutAttribute::default() {
        ty = Type::Unknown("value of an enumeration with an attribute");
    }
    if let Some(Tag::ForwardEnum(first)) =
        cx.declare_tag(tag, Tag::Enum { ty: ty.clone(), defined_at: at })
        && ty != int(machine.int_bits, false)
    {
        cx.forward_enums.insert(first, ty.clone());
    }
    ty
}

/// Declares or defines an enumeration with a fixed underlying type, which its constants have too.
pub(crate) fn define_fixed<'a>(
    cx: &mut Analyser<'_, 'a>,
    at: u32,
    tag: Option<&'a str>,
    items: &[Enumerator<'a>],
    underlying: &TypeSpec<'a>,
) -> Type {
    let ty = cx.spec_type(underlying);
    let spelling = cx.spec_spelling(underlying).rvalue();
    // Clang converts to such an enumeration by truncation, unlike to `bool`.
    let own = match (&ty, cx.options.dialect.compiler) {
        (Type::Bool, Compiler::Clang) => Type::Unknown("enumeration over bool, with clang"),
        _ => ty.clone(),
    };
    cx.declare_tag(tag, Tag::Enum { ty: own.clone(), defined_at: at });
    let (mut ids, mut next) = (Vec::new(), Some(0));
    for (name, explicit) in items {
        let value = explicit.map_or(next, |explicit| cx.constant_value(explicit));
        let value =
            value.filter(|value| ty.storage(cx.machine()).is_some_and(|ty| fits(*value, ty)));
        let id = declare(cx, name, at, value, ty.clone());
        cx.tables.declarations[id.index()].spelling = spelling.clone();
        ids.push(id);
        next = value.map(|value| value + 1);
    }
    note_enumerators(cx, at, &ids);
    own
}

/// The type of `enum tag` at an offset. Before its definition (a GNU extension) it is `unsigned`,
/// unless an earlier pass has left its type in the tables.
pub(crate) fn refer<'a>(cx: &mut Analyser<'_, 'a>, tag: Option<&'a str>, at: u32) -> Type {
    let unsigned = int(cx.machine().int_bits, false);
    let Some(tag) = tag else { return unsigned };
    let first = match cx.find_tag(tag) {
        Some(Tag::Enum { ty, .. }) => return ty,
        Some(Tag::ForwardEnum(first)) => first,
        Some(Tag::Record(_)) | None => {
            cx.declare_tag(Some(tag), Tag::ForwardEnum(at));
            at
        }
    };
    cx.forward_enums.get(&first).cloned().unwrap_or(unsigned)
}

/// Declares the enumerators, and returns them with their values; `None` if one is not constant or
/// too large. Within the list, a constant outside the range of `int` has the type of its expression
/// or predecessor, or 64 bits.
fn declare_all<'a>(
    cx: &mut Analyser<'_, 'a>,
    at: u32,
    items: &[Enumerator<'a>],
) -> (Vec<DeclarationId>, Option<Vec<i128>>) {
    let int = cx.machine().int();
    let (mut ids, mut values, mut next) = (Vec::new(), Vec::new(), Some((0, int)));
    for &(name, explicit) in items {
        if let Some(explicit) = explicit {
            let value = cx.constant_value(explicit);
            next = value.zip(cx.model().value_type(explicit).storage(cx.machine()));
        }
        let own = next.and_then(|(value, ty)| {
            let mut types = [int, ty, IntTy { bits: 64, ..ty }].into_iter();
            Some((value, types.find(|ty| fits(value, *ty))?))
        });
        let (value, ty) = own.unzip();
        ids.push(declare(cx, name, at, value, ty.map_or(Type::Unknown("enumeration"), Type::Int)));
        values.push(value);
        next = own.map(|(value, ty)| (value + 1, ty));
    }
    (ids, values.into_iter().collect())
}

/// Records the constants `ids` of the enumeration at an offset, for its spelling.
fn note_enumerators(cx: &mut Analyser<'_, '_>, at: u32, ids: &[DeclarationId]) {
    let constants = ids.iter().filter_map(|id| {
        let declaration = &cx.tables.declarations[id.index()];
        let DeclarationKind::Enumerator(value) = declaration.kind else { return None };
        Some(cfa::types::Enumerator { name: declaration.name.into(), value })
    });
    let constants = constants.collect();
    cx.enumerators.insert(at, constants);
}

fn fits(value: i128, ty: IntTy) -> bool {
    ty.wrap(value) == value
}

/// Declares a constant, whose value may be unknown, of the enumeration at an offset.
fn declare<'a>(
    cx: &mut Analyser<'_, 'a>,
    name: &'a str,
    at: u32,
    value: Option<i128>,
    ty: Type,
) -> DeclarationId {
    let spelling = Spelling::basic(Some(Rank::Int));
    let declaration = cx.named(name, at, DeclarationKind::Enumerator(value), ty, spelling);
    cx.declare(declaration)
}

impl Analyser<'_, '_> {
    /// Whether `at` uses the enumerator `id` where its type matters, and that type depends on the
    /// unknown version of the compiler: `int` before C23, and the type of the enumeration since.
    pub(crate) fn has_version_dependent_type(&mut self, id: DeclarationId, at: ExprRef) -> bool {
        self.retyped_in_c23.contains(&id)
            && !self.converted.get_or_insert_with(|| converted(self.ast)).contains(&at)
    }
}

/// Expressions that are immediately converted to a given type, so that only their values matter.
fn converted(ast: &Ast<'_>) -> FxHashSet<ExprRef> {
    let initialisers = |decl: &Decl<'_>| match decl.spec.unqualified() {
        TypeSpec::Name("__auto_type" | "auto") => Vec::new(),
        _ => decl.items.iter().filter_map(|(_, init, _)| *init).collect(),
    };
    let in_exprs = ast.exprs.iter().flat_map(|(expr, _)| match expr {
        Expr::Assign(None, _, value) | Expr::Cast(_, value) | Expr::Index(_, value) => vec![*value],
        Expr::Init(items) => items.iter().map(|item| item.value).collect(),
        _ => Vec::new(),
    });
    let in_stmts = ast.stmts.iter().flat_map(|(stmt, _)| match stmt {
        Stmt::Return(Some(value)) | Stmt::Case(Some((value, _)), _) => vec![*value],
        Stmt::Decl(decl) => initialisers(decl),
        _ => Vec::new(),
    });
    let in_items = ast.items.iter().flat_map(|item| match item {
        Item::Decl(decl) => initialisers(decl),
        Item::Function { .. } => Vec::new(),
    });
    in_exprs.chain(in_stmts).chain(in_items).collect()
}
