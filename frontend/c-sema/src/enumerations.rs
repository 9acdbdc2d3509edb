// SPDX-License-Identifier: Apache-2.0
//! Enumerations (C23 6.7.3.3), including values outside the range of `int`.
//!
//! One such value gives all constants the type of the enumeration. Before gcc 13 and clang 20, those
//! that fit into `int` keep that type. The compilers apply their rule to every standard.

use c_syntax::ast::{Ast, Decl, Expr, ExprRef, Item, Qualifiers, Stmt, TypeSpec};
use c_syntax::attributes::LayoutAttribute;
use cfa::{Compiler, IntTy};
use rustc_hash::FxHashSet;

use crate::declarations::Declarations;
use crate::environment::{Evaluator, Tag};
use crate::qualification::Qualifications;
use crate::qualifiers::{Qualification, Rank};
use crate::types::{Type, int};

/// An enumeration constant with its explicit value.
type Enumerator<'a> = (&'a str, Option<ExprRef>);

/// Defines an enumeration. Its type is unsigned unless a value is negative, and is as wide as `int`
/// if that suffices. With `packed` or short enumerations it has the fewest bits that do; other attributes make it unknown.
pub(crate) fn define<'a>(
    cx: &mut impl Evaluator<'a>,
    tag: Option<&'a str>,
    items: &[Enumerator<'a>],
    attribute: LayoutAttribute,
) -> Type {
    let values = values(cx, items);
    let holds_all =
        |ty: &IntTy| values.as_ref().is_some_and(|all| all.iter().all(|value| fits(*value, *ty)));
    let machine = cx.machine();
    let least = if attribute.packed || machine.short_enums { 8 } else { machine.int_bits };
    let widths = [8, 16, 32, 64].into_iter().filter(|&bits| bits >= least);
    let mut candidates = widths.flat_map(|bits| [false, true].map(|signed| IntTy { bits, signed }));
    let mut ty = candidates.find(holds_all).map_or(Type::Unknown("enumeration"), Type::Int);
    let (dialect, is_wide) = (cx.options().dialect, !holds_all(&machine.int()));
    let keeps_int = !is_wide || !dialect.is_at_least(13, 20);
    for (at, (name, _)) in items.iter().enumerate() {
        let qualification = Qualification::Basic(Qualifiers::default(), Some(Rank::Int));
        cx.innermost().qualifications.insert(name, qualification);
        match (&ty, &values) {
            (Type::Int(_), Some(values)) if keeps_int && fits(values[at], machine.int()) => {
                cx.innermost()
                    .retyped_in_c23
                    .extend((is_wide && dialect.is_assumed).then_some(*name));
                cx.bind_enumerator(name, Some(values[at]), Type::int(machine));
            }
            (Type::Int(_), Some(values)) => cx.bind_enumerator(name, Some(values[at]), ty.clone()),
            _ => cx.bind_enumerator(name, None, ty.clone()),
        }
    }
    if (LayoutAttribute { packed: false, ..attribute }) != LayoutAttribute::default() {
        ty = Type::Unknown("value of an enumeration with an attribute");
    }
    if let Some(tag) = tag
        && let Some(Tag::ForwardEnum(first)) =
            cx.innermost().tags.insert(tag, Tag::Enum(ty.clone()))
        && ty != int(machine.int_bits, false)
    {
        cx.tables_mut().forward_enums.insert(first, ty.clone());
    }
    ty
}

/// Declares or defines an enumeration with a fixed underlying type, which its constants have too.
pub(crate) fn define_fixed<'a>(
    cx: &mut impl Evaluator<'a>,
    tag: Option<&'a str>,
    items: &[Enumerator<'a>],
    underlying: &'a TypeSpec<'a>,
) -> Type {
    let ty = cx.spec_type(underlying);
    let qualification = cx.spec_qualification(underlying).rvalue();
    // Clang converts to such an enumeration by truncation, unlike to `bool`.
    let own = match (&ty, cx.options().dialect.compiler) {
        (Type::Bool, Compiler::Clang) => Type::Unknown("enumeration over bool, with clang"),
        _ => ty.clone(),
    };
    cx.innermost().tags.extend(tag.map(|tag| (tag, Tag::Enum(own.clone()))));
    let mut next = Some(0);
    for (name, explicit) in items {
        let value = explicit.map_or(next, |explicit| cx.constant_value(explicit));
        let value =
            value.filter(|value| ty.storage(cx.machine()).is_some_and(|ty| fits(*value, ty)));
        cx.bind_enumerator(name, value, ty.clone());
        cx.innermost().qualifications.insert(name, qualification.clone());
        next = value.map(|value| value + 1);
    }
    own
}

/// The type of `enum tag` at an offset. Before its definition (a GNU extension) it is `unsigned`,
/// unless an earlier pass has left its type in the tables.
pub(crate) fn refer<'a>(cx: &mut impl Evaluator<'a>, tag: Option<&'a str>, at: u32) -> Type {
    let unsigned = int(cx.machine().int_bits, false);
    let Some(tag) = tag else { return unsigned };
    let first = match cx.find_tag(tag) {
        Some(Tag::Enum(ty)) => return ty.clone(),
        Some(Tag::ForwardEnum(first)) => *first,
        Some(Tag::Record(_)) | None => {
            let first = (cx.file(), at);
            cx.innermost().tags.insert(tag, Tag::ForwardEnum(first));
            first
        }
    };
    cx.tables().forward_enums.get(&first).cloned().unwrap_or(unsigned)
}

/// The values of the enumerators; `None` if one is not constant or too large. Within the list, a
/// constant outside the range of `int` has the type of its expression or predecessor, or 64 bits.
fn values<'a>(cx: &mut impl Evaluator<'a>, items: &[Enumerator<'a>]) -> Option<Vec<i128>> {
    let (mut value, mut ty) = (0, cx.machine().int());
    let mut values = Vec::new();
    for (name, explicit) in items {
        if let Some(explicit) = explicit {
            (value, ty) = cx.typed_constant(*explicit)?;
        }
        ty = [cx.machine().int(), ty, IntTy { bits: 64, ..ty }]
            .into_iter()
            .find(|ty| fits(value, *ty))?;
        cx.bind_enumerator(name, Some(value), Type::Int(ty));
        values.push(value);
        value += 1;
    }
    Some(values)
}

fn fits(value: i128, ty: IntTy) -> bool {
    ty.wrap(value) == value
}

/// Whether the type of the enumeration constant `name`, at a use of it, depends on the version of
/// the compiler, and that is not known.
pub fn depends_on_version<'a>(cx: &mut impl Evaluator<'a>, at: ExprRef, name: &str) -> bool {
    let (file, ast) = (cx.file(), cx.ast());
    cx.scope_of(name).is_some_and(|scope| scope.retyped_in_c23.contains(name))
        && !cx.tables_mut().converted.entry(file).or_insert_with(|| converted(ast)).contains(&at.0)
}

/// Expressions that are immediately converted to a given type, so that only their values matter.
fn converted(ast: &Ast<'_>) -> FxHashSet<u32> {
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
    in_exprs.chain(in_stmts).chain(in_items).map(|at| at.0).collect()
}
