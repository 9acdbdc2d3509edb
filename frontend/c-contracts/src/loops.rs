// SPDX-License-Identifier: Apache-2.0
//! Loop contracts. The first visit of the head asserts the invariant and continues in any state that
//! satisfies it. The second one asserts it again, and ends the execution.

use c_syntax::ast::{Range, Stmt};
use c_syntax::error::{LoadError, ParseError};
use itertools::Itertools;

use crate::clauses::{ASSIGNMENTS, Group, Kind};
use crate::conditions::{Conditions, Mode};
use crate::frames::{self, Extent, Frame, Target};
use crate::inference::Region;
use crate::predicates::IS_FRESH;
use crate::reach;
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

/// The code that is added to a loop.
struct Code {
    /// What precedes it, in the scope of its variables.
    setup: String,
    /// The statement for each visit of its head.
    head: String,
    /// The statement for each way out.
    exit: String,
    slots: usize,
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
    unit.frame_slots = unit.frame_slots.max(loops.iter().map(|(_, code)| code.slots).max());
    unit.has_inferred_frames |= has_inferred_frames;
    // What closes a statement precedes what opens the next one, and inner loops close first.
    let jumps = jumps(unit, &loops).map_err(|error| unit.locate(error))?;
    jumps.iter().for_each(|(range, _)| unit.insert(range.1 as usize, "}"));
    loops.iter().rev().for_each(|(found, code)| close(unit, found, code));
    loops.iter().for_each(|(found, code)| open(unit, found, code));
    jumps.iter().for_each(|(range, exit)| unit.insert(range.0 as usize, &format!("{{ {exit}")));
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

fn code<'t>(
    units: &[Unit<'t>],
    unit: &Unit<'t>,
    group: &Group<'t>,
    found: &Loop,
    number: usize,
) -> Result<Code, ParseError> {
    let start = match unit.tokens[found.keyword].text {
        "for" => tokens::end(&unit.tokens[semicolons(unit, found)[0]]),
        _ => tokens::end(&unit.tokens[found.keyword]),
    };
    let region = Region { unit, range: (start as u32, found.range.1) };
    let mut targets = frames::targets(unit, group)?;
    for target in &mut targets {
        if let Extent::Lvalue(name) = &target.extent
            && region.is_local(name)
        {
            target.extent = Extent::Local(name.clone());
        }
    }
    let is_inferred = group.of(Kind::Assigns).next().is_none();
    let guessed = if is_inferred { region.guessed() } else { Vec::new() };
    let infer = |change: i32| {
        if is_inferred { format!("__cpa_frame_infer({change});") } else { String::new() }
    };
    for extent in region.locals().into_iter().chain(guessed) {
        if targets.iter().all(|target| target.extent != extent) {
            targets.push(Target::inferred(extent, group.start()));
        }
    }
    let (frame, mut conditions) =
        (Frame { unit, number, targets: &targets }, Conditions::new(unit, number));
    let [base, assumed, step] = [ASSERT, Mode::Assume, ASSERT]
        .map(|mode| conditions.statements(group.of(Kind::Invariant), mode));
    let variant = Variant::new(unit, group, number);
    let objects = frame.each_pointer(|object, name| format!("__CPROVER_size_t {name} = {object};"));
    let same_objects = frame.each_pointer(|object, name| {
        format!("if ({name} && {name} != {object}) __cpa_unsupported(\"pointer that a loop with a contract moves to another object\");")
    });
    let mut invariants = group.of(Kind::Invariant).flat_map(|clause| &clause.tokens);
    let statics = if region.declares_static() {
        "__cpa_unsupported(\"static variable in a loop with a contract\");"
    } else if unit.tokens_of(found.range).iter().any(|it| HIDDEN_WRITES.contains(&it.text)) {
        "__cpa_unsupported(\"variable arguments or assembly in a loop with a contract\");"
    } else if invariants.any(|token| token.text == IS_FRESH) {
        "__cpa_unsupported(\"is_fresh in a loop invariant\");"
    } else {
        ""
    };
    let is_entered = pure_condition(unit, found).unwrap_or_else(|| "1".into());
    let entered = format!("__cpa_entered{number}");
    let mut locals = targets.iter().filter_map(|target| match &target.extent {
        Extent::Local(name) => Some(name),
        _ => None,
    });
    Ok(Code {
        setup: [
            format!("__cpa_loop_begin({});", locals.join(", ")),
            format!("_Bool {entered} = 0; {statics}"),
            reach::refusal_of_effects(units, group.clauses.iter()),
            conditions.declarations(),
            conditions.saves(),
            variant.declarations,
            frame.evaluate(),
            objects,
        ]
        .join(" "),
        head: format!(
            "if ({entered}) {{ {step} {} {same_objects} __cpa_stop(); }} {entered} = 1; \
             if ({is_entered}) {{ {base} {} {assumed} {} }} {}",
            variant.check,
            [infer(1), frame.havoc("__cpa_havoc_within"), infer(-1)].concat(),
            variant.saves,
            frame.open() + &infer(1),
        ),
        exit: frame.close(),
        slots: targets.len(),
    })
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

/// The statements that jump out of loops, each with the exit of the outermost one that it leaves.
fn jumps(unit: &Unit<'_>, loops: &[(Loop, Code)]) -> Result<Vec<(Range, String)>, ParseError> {
    let is_in = |found: &Loop, at: u32| (found.range.0..found.range.1).contains(&at);
    let function_of = |at: u32| {
        unit.ast.items.iter().position(|item| matches!(item, c_syntax::ast::Item::Function { range, .. } if (range.0..range.1).contains(&at)))
    };
    let mut jumps = Vec::new();
    for (stmt, range) in &unit.ast.stmts {
        let destination = match stmt {
            Stmt::Return(_) => None,
            Stmt::Goto(label) => unit.ast.stmts.iter().find_map(|(other, at)| {
                let is_label = matches!(other, Stmt::Labeled(own, _) if own == label);
                (is_label && function_of(at.0) == function_of(range.0)).then_some(at.0)
            }),
            Stmt::GotoValue(_)
                if loops.iter().any(|it| function_of(it.0.range.0) == function_of(range.0)) =>
            {
                return Err(ParseError::new(
                    range.0,
                    "a computed goto beside a loop contract",
                    "remove one of them",
                ));
            }
            _ => continue,
        };
        let arrives_in = |found: &Loop| destination.is_some_and(|at| is_in(found, at));
        if loops.iter().any(|(found, _)| arrives_in(found) && !is_in(found, range.0)) {
            return Err(ParseError::new(
                range.0,
                "a jump into a loop with a contract",
                "remove one of them",
            ));
        }
        let left = loops.iter().find(|(found, _)| is_in(found, range.0) && !arrives_in(found));
        jumps.extend(left.map(|(_, code)| (*range, code.exit.clone())));
    }
    Ok(jumps)
}

fn open(unit: &mut Unit<'_>, found: &Loop, Code { setup, head, .. }: &Code) {
    let [keyword, parenthesis] = [0, 1].map(|at| unit.tokens[found.keyword + at]);
    match keyword.text {
        "for" => {
            let [first, second] = semicolons(unit, found)[..] else {
                unreachable!("the loop has been parsed")
            };
            let always = if second == first + 1 { "1" } else { "" };
            unit.replace(keyword.start..tokens::end(&parenthesis), "{");
            unit.insert(
                tokens::end(&unit.tokens[first]),
                &format!("{setup} for (; ({{ {head} }}), ({always}"),
            );
            unit.insert(unit.tokens[second].start, ")");
        }
        "while" => {
            unit.insert(keyword.start, &format!("{{ {setup}"));
            unit.insert(tokens::end(&parenthesis), &format!("({{ {head} }}), ("));
            unit.insert(unit.tokens[unit.token_at(found.body.0 as usize) - 1].start, ")");
        }
        _ => {
            unit.insert(keyword.start, &format!("{{ {setup}"));
            unit.insert(tokens::end(&keyword), &format!("{{ {head}"));
        }
    }
}

fn close(unit: &mut Unit<'_>, found: &Loop, code: &Code) {
    if unit.tokens[found.keyword].text == "do" {
        unit.insert(found.body.1 as usize, "}");
    }
    unit.insert(found.range.1 as usize, &format!("{} __cpa_loop_end(); }}", code.exit));
}
