// SPDX-License-Identifier: Apache-2.0
//! Frame conditions: what a function or loop may write and free.

use c_syntax::ast::{Expr, ExprRef, Range, Unary};
use c_syntax::error::ParseError;
use c_syntax::{Clause, ClauseKind, Operand};
use cfa::assertions::Claim;

use crate::clauses;
use crate::code::marker;
use crate::target_functions::Expansion;
use crate::termination::bounded;
use crate::unit::Unit;

/// The memory that one element of an `assigns` or `frees` clause covers, as C text.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum Extent {
    /// A local variable in the `assigns` clause of a loop. The variable is listed by name, so that
    /// its address need not be taken.
    Local(String),
    Lvalue(String),
    /// The bit-field `member` of the structure that the lvalue `structure` designates.
    BitField {
        structure: String,
        member: String,
    },
    Bytes {
        start: String,
        size: String,
    },
    /// A pointer in a `frees` clause, whose object may be freed.
    Freed(String),
}

impl Extent {
    /// C code for the extent's (pointee type, address, size). For a bit-field, all three describe
    /// the enclosing structure.
    pub(crate) fn parts(&self) -> (String, String, String) {
        match self {
            Self::Local(place) | Self::Lvalue(place) | Self::BitField { structure: place, .. } => (
                format!("__typeof__({place})"),
                format!("&({place})"),
                format!("__cpa_size({place})"),
            ),
            Self::Bytes { start, size } => {
                ("char".into(), format!("(char *)({start})"), size.clone())
            }
            Self::Freed(pointer) => ("void".into(), pointer.clone(), "0".into()),
        }
    }

    /// The whole object of a pointer.
    fn object(pointer: &str) -> Self {
        Self::Bytes {
            start: format!("(char *)({pointer}) - __CPROVER_POINTER_OFFSET({pointer})"),
            size: format!("__cpa_OBJECT_SIZE({pointer})"),
        }
    }
}

#[derive(Clone, Debug)]
pub(crate) struct Target {
    pub(crate) extent: Extent,
    /// The condition under which the target belongs to the frame.
    condition: String,
    /// The statements that precede the evaluation of the target.
    preparation: String,
    /// Where the target is written in the source.
    range: Range,
}

/// The elements of the clauses `assigns` and `frees`, each with its clause.
pub(crate) fn listed(all: &[Clause]) -> impl Iterator<Item = (&Clause, Operand)> {
    let lists = clauses::of(all, ClauseKind::Assigns).chain(clauses::of(all, ClauseKind::Frees));
    lists.flat_map(|clause| clause.operands.iter().map(move |&operand| (clause, operand)))
}

/// The targets of the clauses `assigns` and `frees`.
pub(crate) fn targets(unit: &Unit<'_>, clauses: &[Clause]) -> Result<Vec<Target>, ParseError> {
    let mut targets = Vec::new();
    for (&Clause { kind, is_in_function, .. }, Operand { condition, value }) in listed(clauses) {
        let range = unit.ast.expr_range(value);
        let condition = condition.map_or("1".into(), |condition| unit.quote(condition));
        let target =
            |extent, condition, preparation| Target { extent, condition, preparation, range };
        if is_in_function && unit.local(value).is_some() {
            targets.push(target(Extent::Local(unit.quote(value)), condition, String::new()));
        } else if let Some(extent) = extent(unit, value, kind) {
            let is_of_function = !is_in_function && kind == ClauseKind::Assigns;
            let extent = bit_field(unit, value).filter(|_| is_of_function).unwrap_or(extent);
            targets.push(target(extent, condition, String::new()));
        } else if !is_in_function && let Some(expansion) = Expansion::of(unit, value, kind) {
            let mut evaluation = expansion.evaluation(&condition);
            for (extent, is_named) in expansion.extents(kind) {
                targets.push(target(extent, is_named, std::mem::take(&mut evaluation)));
            }
        } else {
            let remedy = "write an lvalue without calls, or use __CPROVER_object_whole, _from or _upto; \
                in a function contract, a void function of this file without loops may call those";
            let construct = format!("the target '{}'", unit.balanced(range, &unit.spelling(range)));
            return Err(ParseError::new(range.0, construct, remedy));
        }
    }
    Ok(targets)
}

/// The extent of an expression that names a bit-field.
fn bit_field(unit: &Unit<'_>, at: ExprRef) -> Option<Extent> {
    let Expr::Member { object, field, arrow } = *unit.ast.expr(at) else { return None };
    unit.model.bit_width(at)?;
    let structure = format!("{}({})", if arrow { "*" } else { "" }, unit.quote(object));
    Some(Extent::BitField { structure, member: field.into() })
}

/// The memory that the expression `at` covers as an element of an `assigns` or `frees` clause,
/// according to `kind`. `None` if the expression is not directly a target, as for a call of one of
/// the program's functions.
pub(crate) fn extent(unit: &Unit<'_>, at: ExprRef, kind: ClauseKind) -> Option<Extent> {
    if let Some((name, arguments)) = unit.call(at) {
        let texts = Vec::from_iter(arguments.iter().map(|&argument| unit.quote(argument)));
        return match (name.strip_prefix("__CPROVER_")?, &texts[..], kind) {
            ("freeable", [pointer], ClauseKind::Frees) => Some(Extent::Freed(pointer.clone())),
            (_, _, ClauseKind::Frees) => None,
            ("typed_target", [_], _) => extent(unit, arguments[0], kind),
            ("object_whole", [pointer], _) => Some(Extent::object(pointer)),
            ("object_from", [pointer], _) => Some(Extent::Bytes {
                start: pointer.clone(),
                size: format!("__cpa_OBJECT_SIZE({pointer}) - __CPROVER_POINTER_OFFSET({pointer})"),
            }),
            ("object_upto", [start, size], _) | ("assignable", [start, size, _], _) => {
                Some(Extent::Bytes { start: start.clone(), size: size.clone() })
            }
            _ => None,
        };
    }
    if unit.region(unit.ast.expr_range(at)).has_expr(|expr| matches!(expr, Expr::Call(..))) {
        return None;
    }
    match unit.ast.expr(at) {
        _ if kind == ClauseKind::Frees => Some(Extent::Freed(unit.quote(at))),
        Expr::Ident(_) | Expr::Unary(Unary::Deref, _) | Expr::Index(..) | Expr::Member { .. } => {
            Some(Extent::Lvalue(unit.quote(at)))
        }
        _ => None,
    }
}

/// Generates the C code for the frame of one contract. The targets are evaluated once, before any
/// is written.
pub(crate) struct Frame<'u, 'a> {
    pub(crate) unit: &'u Unit<'a>,
    /// Makes the generated names unique.
    pub(crate) number: usize,
    pub(crate) targets: &'u [Target],
}

impl Frame<'_, '_> {
    /// Concatenates what `code` generates for each target. `code` is also given the names of the C
    /// variables for the target's address and size.
    fn each(&self, code: impl Fn(&Target, [&str; 2]) -> String) -> String {
        let one = |(at, target): (usize, &Target)| {
            let names = ["start", "size"].map(|part| format!("__cpa_{part}{}_{at}", self.number));
            marker(target.range) + &code(target, [&names[0], &names[1]])
        };
        self.targets.iter().enumerate().map(one).collect()
    }

    /// Generates statements that store the address and the size of each target, other than a loop's
    /// local variable, in new variables and assert that the memory is writable. The address is null
    /// if the target's condition is false.
    pub(crate) fn evaluate(&self) -> String {
        let statements =
            self.each(|Target { extent, condition, preparation, .. }, [start, size]| {
                if matches!(extent, Extent::Local(_)) {
                    return String::new();
                }
                let ((ty, address, bytes), assert) = (extent.parts(), Claim::Target.function());
                format!(
                    "{preparation} {ty} *{start} = 0; __CPROVER_size_t {size} = 0; \
                 if ({condition}) {{ {start} = {address}; {size} = {bytes}; \
                 {assert}(!{start} || __cpa_w_ok({start}, {size})); }}"
                )
            });
        bounded(self.unit, statements)
    }

    /// Generates the statements that push the function's frame, after which each write and each
    /// `free` must be permitted by one of the targets.
    pub(crate) fn open(&self) -> String {
        let permits = self.each(|target, [start, size]| match &target.extent {
            Extent::Freed(_) => format!("__cpa_frame_may_free({start});"),
            Extent::BitField { member, .. } => format!("__cpa_frame_may_write({start}->{member});"),
            _ => format!("__cpa_frame_may_write({start}, {size});"),
        });
        permits + "__cpa_frame_push();"
    }

    /// Generates the effect of a replaced call: statements that havoc the targets of `assigns`, and
    /// nondeterministically free the targets of `frees`.
    pub(crate) fn havoc(&self) -> String {
        "__cpa_havoc_implicit();".to_owned() + &self.each(|target, [start, size]| match &target.extent {
            Extent::Local(_) | Extent::Lvalue(_) => format!("if ({start}) __cpa_havoc(*{start});"),
            Extent::BitField { member, .. } => format!("if ({start}) __cpa_havoc({start}->{member});"),
            Extent::Bytes { .. } => format!("if ({start}) __cpa_havoc_bytes({start}, {size});"),
            Extent::Freed(_) => format!(
                "{{ _Bool __cpa_frees; __cpa_havoc(__cpa_frees); if (__cpa_frees) __builtin_free({start}); }}"
            ),
        })
    }

    /// Generates a call of `__cpa_loop_assigns` for each target of a loop contract. A loop frees
    /// nothing.
    pub(crate) fn loop_targets(&self) -> String {
        self.each(|target, [start, size]| match &target.extent {
            Extent::Local(name) => format!("__cpa_loop_assigns({name});"),
            Extent::Lvalue(_) => format!("__cpa_loop_assigns(*{start});"),
            Extent::Bytes { .. } | Extent::Freed(_) | Extent::BitField { .. } => {
                format!("__cpa_loop_assigns({start}, {size});")
            }
        })
    }
}
