// SPDX-License-Identifier: Apache-2.0
//! What the calls through function pointers pass for a parameter of a callback.
//!
//! A type does not say whether a `void *` is a buffer or a context, nor how many elements a pointer
//! without a length has. The calls whose types resemble that of the callback do.

use c_sema::layout::size_align;
use c_sema::{DeclarationKind, types};
use c_syntax::ast::{Expr, ExprRef, Unary};
use cfa::types::{Function, Kind, Type};

use crate::names::Name;
use crate::unit::Unit;

/// What a call passes for a pointer.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Target {
    /// A literal or a null pointer, through which nothing can be written.
    Nothing,
    /// A `void *`, or a pointer to a structure, that the caller only hands on.
    Handle {
        /// Whether it is named like a context.
        is_named: bool,
    },
    /// An array or a variable without pointers, of so many bytes.
    Sized(u64),
    /// The address of a variable with pointers.
    Linked,
    /// Numbers, of which only the execution knows how many.
    Unsized,
}

/// One call through a function pointer.
pub(super) struct Site<'u, 'a> {
    unit: &'u Unit<'a>,
    arguments: &'a [ExprRef],
}

/// The calls in the `units` that may be those of a callback of the type `function`.
pub(super) fn find<'u, 'a>(units: &'u [Unit<'a>], function: &Function) -> Vec<Site<'u, 'a>> {
    let mut sites = Vec::new();
    for unit in units {
        for (expr, _) in &unit.ast.exprs {
            let Expr::Call(callee, arguments) = expr else { continue };
            let is_direct = matches!(unit.ast.expr(*callee), Expr::Ident(_))
                && unit
                    .model
                    .referent(*callee)
                    .is_none_or(|it| it.kind == DeclarationKind::Function);
            if !is_direct
                && let types::Type::Pointer(target) = unit.model.type_of(*callee).decayed()
                && let types::Type::Function(called) = &*target
                && called.params.len() == function.params.len()
                && arguments.len() >= function.params.len()
                && resembles(&called.ret, &function.result)
                && called.params.iter().zip(&function.params).all(|(own, it)| resembles(own, it))
            {
                sites.push(Site { unit, arguments });
            }
        }
    }
    sites
}

fn resembles(one: &types::Type, other: &Type) -> bool {
    match (one, &other.adjusted().kind) {
        (types::Type::Pointer(own), Kind::Pointer(target)) => match (&**own, &target.kind) {
            (types::Type::Int(own), Kind::Integer(integer)) => own.bits == integer.ty.bits,
            (types::Type::Record(_), kind) => {
                matches!(kind, Kind::Record(_) | Kind::Incomplete | Kind::Stream)
            }
            (_, Kind::Record(_)) => false,
            (own, kind) => (*own == types::Type::Void) == (*kind == Kind::Void),
        },
        (types::Type::Pointer(_), _) | (_, Kind::Pointer(_)) => false,
        (own, kind) => (*own == types::Type::Void) == (*kind == Kind::Void),
    }
}

impl Site<'_, '_> {
    fn argument(&self, at: usize) -> ExprRef {
        self.unit.without_casts(self.arguments[at])
    }

    /// The last identifier of an argument that is a variable or a member.
    fn name(&self, at: usize) -> Option<Name> {
        match *self.unit.ast.expr(self.argument(at)) {
            Expr::Ident(name) | Expr::Member { field: name, .. } => Some(Name::new(name)),
            _ => None,
        }
    }

    pub(super) fn target(&self, at: usize) -> Target {
        let (model, argument) = (self.unit.model, self.argument(at));
        let whole = |ty: &types::Type| match size_align(ty, model.records(), model.machine()) {
            _ if self.has_pointer(ty) => Target::Linked,
            // A last member of one element may be flexible.
            Some((size, _)) if !matches!(ty, types::Type::Array(_, Some(..=1))) => {
                Target::Sized(size)
            }
            _ => Target::Unsized,
        };
        match (self.unit.ast.expr(argument), model.type_of(argument)) {
            (Expr::Str(_), _) => Target::Nothing,
            _ if model.is_null_pointer(argument) == Some(true) => Target::Nothing,
            (_, ty @ types::Type::Array(..)) => whole(&ty),
            (&Expr::Unary(Unary::AddrOf, lvalue), _) => {
                let ty = model.type_of(lvalue);
                let is_element = matches!(self.unit.ast.expr(lvalue), Expr::Index(..));
                if is_element && ty.is_real() { Target::Unsized } else { whole(&ty) }
            }
            (_, types::Type::Pointer(target)) if !target.is_real() => {
                Target::Handle { is_named: self.name(at).is_some_and(|it| it.is_handle()) }
            }
            _ => Target::Unsized,
        }
    }

    fn has_pointer(&self, ty: &types::Type) -> bool {
        match ty.innermost_element() {
            types::Type::Record(index) => {
                let mut members = self.unit.model.records()[*index].members.iter().flatten();
                members.any(|member| self.has_pointer(&member.ty))
            }
            ty => ty.is_pointer_like(),
        }
    }

    pub(super) fn constant(&self, at: usize) -> Option<i128> {
        self.unit.model.constant_value(self.arguments[at])
    }

    /// Whether a number is evidently something else than a length, such as an offset. A number that
    /// `is_size` is a length unless its name says otherwise.
    pub(super) fn is_no_length(&self, at: usize, is_size: bool) -> bool {
        self.constant(at).is_none()
            && self
                .name(at)
                .is_some_and(|it| if is_size { it.is_position() } else { !it.is_length() })
    }

    /// Whether a number is the size of something in bytes.
    pub(super) fn counts_bytes(&self, at: usize) -> bool {
        let tokens = self.unit.within(self.unit.ast.expr_range(self.arguments[at]));
        let has = |text| tokens.iter().any(|token| token.text == text);
        has("sizeof") && !has("/") || self.name(at).is_some_and(|it| it.counts_bytes())
    }
}
