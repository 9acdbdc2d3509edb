// SPDX-License-Identifier: Apache-2.0
//! The set of the ranges that checked conditions have named fresh, if that is only known at run time.
//!
//! It holds no pointers, which would merge their regions. Its code has no loop, so that bounded model
//! checking needs no bound for it.

use c_syntax::Owner;
use c_syntax::ast::ExprRef;

use crate::definitions::Definition;
use crate::predicates::IS_FRESH;
use crate::unit::Unit;

/// The largest capacity of the set of fresh memory ranges, which is also used if a predicate is
/// recursive or has a loop.
const MAX_CAPACITY: usize = 64;
/// The depth of nested predicate calls at which the estimate of the capacity assumes recursion.
const MAX_DEPTH: usize = 8;

/// The capacity for the set of fresh memory ranges: an estimate of the most `is_fresh` calls that
/// one function contract evaluates, including those in predicates. Exceeding the capacity is
/// unsupported.
pub(crate) fn capacity(units: &[Unit<'_>]) -> usize {
    let mut most = 1;
    for unit in units.iter().filter(|unit| !unit.predicates.is_empty()) {
        for contract in &unit.ast.contracts {
            if matches!(contract.owner, Owner::Function { .. }) {
                let mut exprs = unit.exprs_of(&unit.ast.clauses[contract.clauses.clone()]);
                most = most.max(ranges(units, unit, &mut exprs, 0));
            }
        }
    }
    most
}

/// Estimates how many `is_fresh` calls `exprs` evaluate, including those in the predicates that
/// they call, up to `MAX_CAPACITY`. `depth` is the number of enclosing predicate calls.
fn ranges(
    units: &[Unit<'_>],
    unit: &Unit<'_>,
    exprs: &mut dyn Iterator<Item = ExprRef>,
    depth: usize,
) -> usize {
    let mut count = 0;
    for (callee, _) in exprs.filter_map(|at| unit.call(at)) {
        count += usize::from(callee == IS_FRESH);
        if unit.predicates.contains_key(callee) {
            let definition =
                [unit].into_iter().chain(units).find_map(|it| Definition::named(it, callee));
            count += match definition {
                Some(Definition { body, .. }) if depth < MAX_DEPTH && !body.may_repeat() => {
                    ranges(units, body.unit, &mut body.exprs(), depth + 1)
                }
                _ => MAX_CAPACITY,
            };
        }
        if count >= MAX_CAPACITY {
            return MAX_CAPACITY;
        }
    }
    count
}

/// The C text that defines a set of up to `capacity` fresh memory ranges, and the function that
/// adds a range unless it collides with one in the set.
pub(crate) fn definitions(capacity: usize) -> String {
    let slot = |at| {
        format!(
            "if (set->count == {at}) {{ set->object[{at}] = object; set->start[{at}] = start; \
             set->end[{at}] = start + size; set->count = {at} + 1; return 1; }} \
             if (object == set->object[{at}] && (!may_share || start < set->end[{at}] \
             && set->start[{at}] < start + size)) return 0; "
        )
    };
    format!(
        "# 1 \"<contracts>\"
typedef __CPROVER_size_t __cpa_word;
struct __cpa_fresh_set {{ __cpa_word begin, count, object[{capacity}], start[{capacity}], end[{capacity}]; }};
static _Bool __cpa_is_separate(struct __cpa_fresh_set *set, __cpa_word object, __cpa_word start, __cpa_word size, _Bool may_share) {{
  {}
  __cpa_unsupported(\"more than {capacity} fresh pointers in one contract\");
  return 1;
}}
",
        String::from_iter((0..capacity).map(slot))
    )
}
