// SPDX-License-Identifier: Apache-2.0
//! Functions that return a formula over pointer predicates, such as `is_list(p, n)`.
//!
//! Each gets a variant for each [`Mode`], and one for where it must hold, in which the returned expressions are translated like
//! clauses. An assumed variant hands back the pointers that it has assigned. A predicate in any other
//! place, such as the condition of an `if`, stays an unsupported call.

use std::collections::{BTreeMap, BTreeSet};

use itertools::Itertools;

use crate::clauses::{ASSIGNMENTS, LOOP_ENTRY, OBEYS, OLD, RESULT};
use crate::conditions::{Conditions, Mode, POSTCONDITION, PRECONDITION, Position};
use crate::definitions::Definition;
use crate::tokens::{self, Tokens};
use crate::unit::Unit;

/// The positions of the arguments that each predicate assigns if it is assumed.
pub(crate) type Predicates<'t> = BTreeMap<&'t str, BTreeSet<usize>>;

pub(crate) const IS_FRESH: &str = "__CPROVER_is_fresh";

const BUILT_IN: [(&str, Option<usize>); 5] = [
    (IS_FRESH, Some(0)),
    ("__CPROVER_pointer_equals", Some(0)),
    ("__CPROVER_pointer_in_range_dfcc", Some(1)),
    ("__CPROVER_is_freeable", None),
    ("__CPROVER_was_freed", None),
];

/// The set of the ranges that have been named fresh, which is only known at run time. It holds no
/// pointers, which would merge their regions. The loop is a `goto`, so that no unwinding bound applies.
const FRESH_SET: &str = "
typedef __CPROVER_size_t __cpa_word;
struct __cpa_fresh_set { __cpa_word begin, count, object[64], start[64], end[64]; };
static _Bool __cpa_add_fresh(struct __cpa_fresh_set *set, __cpa_word object, __cpa_word start, __cpa_word size) {
  if (set->count == 64) __cpa_unsupported(\"more than 64 fresh pointers in one contract\");
  set->object[set->count] = object;
  set->start[set->count] = start;
  set->end[set->count] = start + size;
  set->count++;
  return 1;
}
static _Bool __cpa_is_separate(struct __cpa_fresh_set *set, __cpa_word object, __cpa_word start, __cpa_word size, _Bool may_share) {
  __cpa_word at = 0;
next:
  if (at == set->count) return __cpa_add_fresh(set, object, start, size);
  if (object == set->object[at] && (!may_share || start < set->end[at] && set->start[at] < start + size)) return 0;
  at++;
  goto next;
}";

/// Whether a formula names `is_fresh` or one of the unit's own predicates.
pub(crate) fn may_use_is_fresh(unit: &Unit<'_>, formula: &Tokens<'_>) -> bool {
    formula.iter().any(|it| it.text == IS_FRESH || unit.predicates.contains_key(it.text))
}

/// Whether a formula names a predicate that assigns a pointer if it is assumed.
pub(crate) fn may_assign_pointer(unit: &Unit<'_>, formula: &Tokens<'_>) -> bool {
    let assigns = |name: &str| {
        name == OBEYS || BUILT_IN.iter().any(|known| known.0 == name && known.1.is_some())
    };
    may_use_is_fresh(unit, formula) || formula.iter().any(|token| assigns(token.text))
}

/// The name of the variant of a function.
pub(crate) fn variant(function: &str, mode: Mode, position: Position) -> String {
    let purpose = match mode {
        Mode::Assume if position == Position::Conjunct => "required",
        Mode::Assume => "assumed",
        Mode::Assert(function) => function.trim_start_matches("__CPROVER_"),
    };
    format!("__cpa_{purpose}_{function}")
}

/// Finds the predicates that a unit defines, and appends their variants.
pub(crate) fn define(unit: &mut Unit<'_>) {
    unit.predicates = find(unit);
    if unit.predicates.is_empty() {
        return;
    }
    let (mut prototypes, mut bodies) = (String::new(), String::new());
    for function in unit.definitions().filter(|it| unit.predicates.contains_key(it.name)) {
        let optional =
            [Mode::Assume, PRECONDITION, POSTCONDITION].map(|it| (it, Position::Positive));
        for (mode, position) in optional.into_iter().chain([(Mode::Assume, Position::Conjunct)]) {
            let (header, body) = generate(unit, &function, mode, position);
            prototypes.extend([&header, ";"]);
            bodies.extend([header, body]);
        }
    }
    unit.appendix.extend(["\n# 1 \"<contracts>\"", FRESH_SET, &prototypes, &bodies]);
}

/// The least set of functions that contains those which call a predicate.
fn find<'t>(unit: &Unit<'t>) -> Predicates<'t> {
    let mut known =
        Predicates::from_iter(BUILT_IN.map(|(name, at)| (name, at.into_iter().collect())));
    if !unit.tokens.iter().any(|token| known.contains_key(token.text)) {
        return Predicates::new();
    }
    let functions = Vec::from_iter(unit.definitions().filter(can_be_copied));
    loop {
        let before = known.clone();
        for function in &functions {
            let calls =
                (0..function.body.len()).filter_map(|at| tokens::as_call(function.call_at(at)?));
            for (callee, arguments) in calls {
                let Some(assigned) = before.get(callee) else { continue };
                let passed =
                    assigned.iter().filter_map(|&at| match tokens::bare(arguments.get(at)?) {
                        [name] => function.params.iter().position(|param| *param == name.text),
                        _ => None,
                    });
                known.entry(function.name).or_default().extend(passed);
            }
        }
        if known == before {
            known.retain(|name, _| BUILT_IN.iter().all(|it| it.0 != *name));
            return known;
        }
    }
}

/// Whether a function has no state of its own, and its parameters keep the values of the arguments.
fn can_be_copied(function: &Definition<'_, '_>) -> bool {
    let may_change = function.body.windows(3).any(|near| {
        let [before, name, after] = [0, 1, 2].map(|at| near[at].text);
        let is_whole = !["->", "["].contains(&after);
        function.params.contains(&name)
            && ![".", "->"].contains(&before)
            && (ASSIGNMENTS.contains(&after) || is_whole && ["&", "++", "--"].contains(&before))
    });
    !may_change && !function.mentions(&["static", OLD, LOOP_ENTRY, RESULT, OBEYS])
}

/// The header and the body of a variant.
fn generate<'t>(
    unit: &Unit<'t>,
    function: &Definition<'_, 't>,
    mode: Mode,
    position: Position,
) -> (String, String) {
    let Definition { name, params, body, declarations, .. } = function;
    let assigned = Vec::from_iter(unit.predicates[name].iter().filter(|_| mode == Mode::Assume));
    let own = ["struct __cpa_fresh_set *__cpa_fresh".to_owned()].into_iter();
    let mut all = own
        .chain(assigned.iter().map(|at| format!("void **__cpa_out{at}")))
        .chain((!params.is_empty()).then(|| tokens::text(declarations)));
    let marker = unit.marker(body[0].start);
    let header =
        format!("{marker}static _Bool {}({})", variant(name, mode, position), all.join(", "));
    let hand_back =
        assigned.iter().map(|&&at| format!("*__cpa_out{at} = (void *){};", params[at])).join(" ");
    let statements = function.rewritten(unit, |at| {
        let rest = (body[at].text == "return").then(|| &body[at + 1..])?;
        let length = tokens::find(rest, ";").filter(|&length| length > 0)?;
        let value = Conditions::returned(unit, &rest[..length], mode, position);
        Some((
            length + 2,
            format!("{{ __cpa_result = {value}; {hand_back} return __cpa_result; }}"),
        ))
    });
    (header, format!("{{ __typeof__({name}({})) __cpa_result; {statements} }}", params.join(", ")))
}
