// SPDX-License-Identifier: Apache-2.0
//! The roles that declarations state, which take precedence over all guesses.

use c_sema::Promises;
use c_spec::{Clause, Expr, Operand, Operator, Parameter};
use c_syntax::Count;

use crate::Unsupported;
use crate::place::Place;
use crate::roles::{Array, Extent, Role};
use crate::unit::Member;

fn array(extent: Extent) -> Role {
    Role::Array(Array { extent, is_terminated: false })
}

/// The position of each pointer that the promises give an extent, with that extent.
fn extents(promises: &Promises) -> impl Iterator<Item = (usize, &c_spec::Extent)> {
    promises.clauses.iter().filter_map(|clause| match clause {
        Clause::Reads(place) | Clause::Writes(place, _) => {
            Some((place.pointer.operand.parameter().0, &place.extent))
        }
        _ => None,
    })
}

/// Whether the promises exclude a null pointer for the parameter `at`, as `nonnull` does.
pub(crate) fn forbids_null(promises: &Promises, at: usize) -> bool {
    let pointer = Expr::Operand(Operand::Argument(Parameter(at)));
    promises.clauses.iter().any(|clause| {
        matches!(clause, Clause::Requires(Expr::Binary(Operator::NotEqual, left, _), _) if **left == pointer)
    })
}

/// Adds the arrays and lengths that a function's promises name to the `roles` from its declarators.
pub(crate) fn of_parameters(
    promises: &Promises,
    params: &[Place],
    roles: &mut [Option<Role>],
) -> Result<(), Unsupported> {
    for (at, extent) in extents(promises) {
        let (c_spec::Extent::Elements(count), Some(param)) = (extent, params.get(at)) else {
            continue;
        };
        let extent = match (count, length(count, params, roles)) {
            (&Expr::Operand(Operand::Argument(Parameter(length))), Some(_)) => {
                Extent::Length(length)
            }
            _ if roles[at].is_some() => continue,
            (_, Some(text)) => Extent::Declared(text),
            (_, None) => {
                return Err(Unsupported(format!(
                    "the declared length of {} is not computed from integer parameters",
                    param.subject
                )));
            }
        };
        roles[at] = Some(array(extent));
    }
    Ok(())
}

/// Translates the promised length `expr` to C; `None` unless it consists of numbers, integer
/// parameters and `+ - * /`. Each such parameter without a role gets the role `Length`, so that it
/// is filled first.
fn length(expr: &Expr, params: &[Place], roles: &mut [Option<Role>]) -> Option<String> {
    match expr {
        Expr::Integer(number) => Some(number.to_string()),
        &Expr::Operand(Operand::Argument(Parameter(at))) => {
            let param = params.get(at).filter(|param| param.ty.standard_integer().is_some())?;
            roles[at].get_or_insert(Role::Length);
            Some(param.text.clone())
        }
        Expr::Binary(operator, left, right) => {
            let symbol = match operator {
                Operator::Add => '+',
                Operator::Subtract => '-',
                Operator::Multiply => '*',
                Operator::Divide => '/',
                _ => return None,
            };
            let (left, right) = (length(left, params, roles)?, length(right, params, roles)?);
            Some(format!("({left} {symbol} {right})"))
        }
        _ => None,
    }
}

/// Gives a terminator to each parameter that is promised to be a string.
pub(crate) fn terminate_strings(promises: &Promises, roles: &mut [Role]) {
    for (at, extent) in extents(promises) {
        if *extent == c_spec::Extent::String(None) {
            match roles.get_mut(at) {
                Some(Role::Array(array)) => array.is_terminated = true,
                Some(role) => {
                    *role = Role::Array(Array { extent: Extent::Any, is_terminated: true })
                }
                None => {}
            }
        }
    }
}

/// The position in `members` of the integer member that an attribute such as `counted_by` names.
/// Fails if there is no such member.
pub(crate) fn counter(members: &[Member<'_>], count: &Count) -> Result<usize, Unsupported> {
    let name = count.member.as_str();
    let found = members
        .iter()
        .position(|member| member.name == Some(name) && member.ty.standard_integer().is_some());
    found.ok_or_else(|| {
        Unsupported(format!(
            "the count '{name}' is not an integer of its own beside the member that it counts"
        ))
    })
}

/// The role that attributes such as `counted_by` give to each member: an array for the pointer, a
/// length for its counter, and `None` for all other members.
pub(crate) fn of_members(members: &[Member<'_>]) -> Result<Vec<Option<Role>>, Unsupported> {
    let mut roles = vec![None; members.len()];
    for (at, member) in members.iter().enumerate() {
        let (Some(count), Some(element)) = (member.count, member.ty.target()) else { continue };
        let length = counter(members, count)?;
        let extent = if count.is_in_bytes && !element.is_byte() {
            Extent::Bytes(length)
        } else {
            Extent::Length(length)
        };
        (roles[at], roles[length]) = (Some(array(extent)), Some(Role::Length));
    }
    Ok(roles)
}
