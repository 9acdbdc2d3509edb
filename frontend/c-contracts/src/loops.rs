// SPDX-License-Identifier: Apache-2.0
//! The clauses of loop contracts as statements before their loops. The pass `iteration` of
//! `cfa-passes` finds what a loop writes, and turns it into one arbitrary iteration.

use c_syntax::ast::{Range, Stmt};
use c_syntax::error::{LoadError, ParseError};
use itertools::Itertools;

use crate::clauses::{ASSIGNMENTS, Group, Kind};
use crate::conditions::{Conditions, Mode};
use crate::frames::{self, Extent, Frame};
use crate::predicates::IS_FRESH;
use crate::reach;
use crate::region::Region;
use crate::termination::bounded;
use crate::tokens;
use crate::unit::Unit;

const ASSERT: Mode = Mode::Assert("__CPROVER_assert");

/// What may change a local variable without assigning it.
const HIDDEN_WRITES: [&str; 8] = [
    "__builtin_va_arg",
    "__builtin_va_start",
    "__builtin_c23_va_start",
    "__builtin_va_copy",
    "__builtin_va_end",
    "asm",
    "__asm",
    "__asm__",
];

/// A loop statement with a contract.
struct Loop {
    range: Range,
    body: Range,
    /// The index of its keyword among the tokens.
    keyword: usize,
}

/// Applies all loop contracts of the unit with an index.
pub(crate) fn apply(units: &mut [Unit<'_>], index: usize) -> Result<(), LoadError> {
    let unit = &units[index];
    let groups = unit.groups.iter().filter(|group| group.is_in_function);
    let mut has_inferred_frames = false;
    let mut loops = Vec::new();
    // The numbers 0 and 1 are those of function contracts.
    for (number, group) in (2..).zip(groups) {
        let Some(found) = find(unit, group).map_err(|error| unit.locate(error))? else { continue };
        let code = code(units, unit, group, &found, number).map_err(|error| unit.locate(error))?;
        has_inferred_frames |= group.of(Kind::Assigns).next().is_none();
        loops.push((found, code));
    }
    let unit = &mut units[index];
    unit.has_frames |= !loops.is_empty();
    unit.has_inferred_frames |= has_inferred_frames;
    // What closes a statement precedes what opens the next one.
    for (found, _) in &loops {
        unit.insert(found.range.1 as usize, "__cpa_loop_end(); }");
    }
    for (found, code) in &loops {
        open(unit, found, code);
    }
    Ok(())
}

/// The loop that a contract belongs to; `None` if its function has a syntax error.
fn find(unit: &Unit<'_>, group: &Group<'_>) -> Result<Option<Loop>, ParseError> {
    let next = unit.token_at(group.start());
    let found = unit.ast.stmts.iter().find_map(|(stmt, range)| {
        let (Stmt::While(_, body) | Stmt::DoWhile(body, _) | Stmt::For { body, .. }) = stmt else {
            return None;
        };
        let (body, keyword) = (unit.ast.stmt_range(*body), unit.token_at(range.0 as usize));
        (unit.token_at(body.0 as usize) == next).then_some(Loop { range: *range, body, keyword })
    });
    if found.is_none() && unit.ast.errors.is_empty() {
        return Err(ParseError::new(
            group.start() as u32,
            "a contract that belongs to no loop",
            "put it before the body of one",
        ));
    }
    Ok(found)
}

/// The indices of the semicolons in the header of a `for` statement.
fn semicolons(unit: &Unit<'_>, found: &Loop) -> Vec<usize> {
    let start = found.keyword + 2;
    let header = &unit.tokens[start..unit.token_at(found.body.0 as usize) - 1];
    tokens::outermost(header).filter(|&at| header[at].text == ";").map(|at| start + at).collect()
}

/// The condition that precedes the first iteration, if it can be evaluated twice. As in CBMC, the
/// invariant of a loop that is not entered need not hold.
fn pure_condition(unit: &Unit<'_>, found: &Loop) -> Option<String> {
    let condition = match (unit.tokens[found.keyword].text, unit.token_at(found.body.0 as usize)) {
        ("while", body) => &unit.tokens[found.keyword + 2..body - 1],
        ("for", _) => {
            let bounds = semicolons(unit, found);
            &unit.tokens[bounds[0] + 1..bounds[1]]
        }
        _ => return None,
    };
    let has_call = condition.windows(2).any(|it| {
        it[1].text == "(" && (tokens::is_identifier(&it[0]) || tokens::nesting(&it[0]) < 0)
    });
    let has_effect =
        has_call || condition.iter().any(|it| it.text == "{" || ASSIGNMENTS.contains(&it.text));
    let marker = unit.marker(condition.first()?.start);
    (!has_effect).then(|| marker + &tokens::text(condition))
}

/// The statements that precede a loop, in the scope of its variables.
fn code<'t>(
    units: &[Unit<'t>],
    unit: &Unit<'t>,
    group: &Group<'t>,
    found: &Loop,
    number: usize,
) -> Result<String, ParseError> {
    let start = match unit.tokens[found.keyword].text {
        "for" => tokens::end(&unit.tokens[semicolons(unit, found)[0]]),
        _ => tokens::end(&unit.tokens[found.keyword]),
    };
    let region = Region { unit, range: (start as u32, found.range.1) };
    let mut targets = frames::targets(unit, group)?;
    for target in &mut targets {
        if let Extent::Lvalue(name) = &target.extent
            && region.is_only_local(name)
        {
            target.extent = Extent::Local(name.clone());
        }
    }
    let is_inferred = group.of(Kind::Assigns).next().is_none();
    let (frame, mut conditions) =
        (Frame { unit, number, targets: &targets }, Conditions::new(unit, number));
    let [base, assumed, step] = [ASSERT, Mode::Assume, ASSERT]
        .map(|mode| conditions.statements(group.of(Kind::Invariant), mode));
    let variant = Variant::new(unit, group, number);
    let mut words = group.clauses.iter().flat_map(|clause| &clause.tokens);
    let mut invariants = group.of(Kind::Invariant).flat_map(|clause| &clause.tokens);
    let refusal = if region.declares_static() {
        "__cpa_unsupported(\"static variable in a loop with a contract\");"
    } else if unit.tokens_of(found.range).iter().any(|it| HIDDEN_WRITES.contains(&it.text)) {
        "__cpa_unsupported(\"variable arguments or assembly in a loop with a contract\");"
    } else if words.any(|token| ["break", "continue"].contains(&token.text)) {
        // It might belong to an enclosing loop, and skip this one.
        "__cpa_unsupported(\"'break' or 'continue' in a clause of a loop contract\");"
    } else if invariants.any(|token| token.text == IS_FRESH) {
        "__cpa_unsupported(\"is_fresh in a loop invariant\");"
    } else {
        ""
    };
    let is_entered = pure_condition(unit, found).unwrap_or_else(|| "1".into());
    let marker = unit.marker(group.start());
    Ok([
        refusal.into(),
        reach::refusal_of_effects(units, group.clauses.iter()),
        conditions.declarations(),
        conditions.saves(),
        variant.declarations,
        frame.evaluate(),
        format!("{marker}__cpa_loop_entry({});", u8::from(is_inferred)),
        frame.loop_targets(),
        format!("if ({is_entered}) {{ {base} {marker}__cpa_havoc_implicit(); __cpa_loop_havoc();"),
        format!("{assumed} {} }}", variant.saves),
        format!("__cpa_loop_step(); {step} {} {marker}__cpa_loop_begin();", variant.check),
    ]
    .join(" "))
}

/// The code for the clause `decreases`, whose terms are compared lexicographically.
#[derive(Default)]
struct Variant {
    declarations: String,
    saves: String,
    check: String,
}

impl Variant {
    fn new(unit: &Unit<'_>, group: &Group<'_>, number: usize) -> Self {
        let Some(clause) = group.of(Kind::Decreases).next() else { return Self::default() };
        let terms = tokens::split(clause.operand(), ",").into_iter().enumerate();
        let terms = terms
            .map(|(at, term)| {
                (format!("__cpa_variant{number}_{at}"), format!("({})", tokens::text(term)))
            })
            .collect_vec();
        let is_less = terms.iter().rfold("0".to_owned(), |rest, (old, new)| {
            format!("{new} < {old} || {new} == {old} && ({rest})")
        });
        let marker = unit.marker(clause.tokens[0].start);
        Self {
            declarations: terms
                .iter()
                .map(|(old, new)| format!("__typeof__({new} + 0) {old};"))
                .join(" "),
            saves: bounded(
                unit,
                terms.iter().map(|(old, new)| format!("{marker}{old} = {new};")).join(" "),
            ),
            check: bounded(unit, format!("{marker}__CPROVER_assert({is_less}, \"\");")),
        }
    }
}

/// Opens a block around a loop, in which `code` follows the first clause of a `for`.
fn open(unit: &mut Unit<'_>, found: &Loop, code: &str) {
    let [keyword, parenthesis] = [0, 1].map(|at| unit.tokens[found.keyword + at]);
    if keyword.text == "for" {
        let first_clause = tokens::end(&unit.tokens[semicolons(unit, found)[0]]);
        unit.replace(keyword.start..tokens::end(&parenthesis), "{");
        unit.insert(first_clause, &format!("{code}{}for (;", unit.marker(keyword.start)));
    } else {
        unit.insert(keyword.start, &format!("{{ {code}"));
    }
}
