// SPDX-License-Identifier: Apache-2.0
//! Reads and writes *answers*: the contracts of public functions, and the order of their calls.
//!
//! ```c
//! cpa_protocol(ring_new; ring_put, ring_get; ring_free)
//! struct ring *ring_new(size_t size) cpa_requires(size > 0);
//! void ring_get(struct ring *r, char *item) cpa_requires(cpa_is_fresh(item, 16));
//! ```

use std::collections::BTreeMap;

use c_syntax::ast::{Binary, Expr, ExprRef, Unary};
use c_syntax::{Clause, ClauseKind, Owner, tokenize};
use cfa::Span;
use cfa::types::Type;
use itertools::Itertools;

use super::LeftOut;
use super::calls::{Call, Lifetime};
use super::conditions::Condition;
use super::interface::{Function, Interface, Parameter};
use super::knowledge::{Basis, Facts, Knowledge, Order, Size, Step};
use super::protocol::Protocol;
use super::status::Failure;
use crate::code::mentions;
use crate::place::root;
use crate::unit::{Renaming, Unit};

/// The end of the name of a file of answers.
pub const ANSWERS_SUFFIX: &str = ".cpa.h";
/// What the macros of `<cpa.h>` expand to.
const PROTOCOL_VARIABLE: &str = "__CPROVER_protocol_";
/// The starts of the protocols that only list functions: those that are not called, those whose objects
/// do not overlap with others of their type or of another type, and those whose callbacks do not call the library.
const NEVER: &str = "never:";
const ONE_OBJECT: &str = "one object:";
const ONE_TYPE: &str = "one type:";
const NO_REENTRY: &str = "no reentry:";
/// The start of the protocol that lists the names whose [untried uses](super::untried) a proof may leave out.
const UNTRIED: &str = "untried:";
const TYPE_INVARIANT: &str = "__CPROVER_type_invariant_";
const IS_FRESH: &str = "__CPROVER_is_fresh";
const IS_KEPT: &str = "__CPROVER_is_kept";
pub(super) const RESULT: &str = "__CPROVER_return_value";
/// The constructs of contracts that a driver cannot evaluate as a condition.
const UNSUPPORTED: [&str; 7] = [
    IS_FRESH,
    IS_KEPT,
    "__CPROVER_old",
    "__CPROVER_was_freed",
    "__CPROVER_obeys_contract",
    "__CPROVER_pointer_equals",
    "__CPROVER_pointer_in_range_dfcc",
];

/// The answers in all units, and the clauses that the driver takes care of. An error has its location.
pub(super) fn read(interface: &Interface<'_>) -> Result<(Knowledge, Vec<Span>), String> {
    let (mut knowledge, mut used) = (Knowledge::default(), Vec::new());
    for (file, unit) in (0..).zip(interface.units) {
        for contract in &unit.ast.contracts {
            let Owner::Function { declarator, .. } = &contract.owner else { continue };
            let Some((name, (at, _))) = declarator.name() else { continue };
            let (location, params) = (interface.location(unit, at), declarator.params());
            let Some(function) = interface.function(name) else {
                let clauses = &unit.ast.clauses[contract.clauses.clone()];
                if is_public(interface, name) && clauses.iter().any(|it| forbids_calls(unit, it)) {
                    knowledge.about(name).exclude();
                } else if location.file.ends_with(ANSWERS_SUFFIX)
                    && !name.starts_with(TYPE_INVARIANT)
                {
                    return Err(format!("{location}: {}", not_callable(interface, name)));
                }
                continue;
            };
            let names = params.unwrap_or_default().iter().zip(&function.params);
            let renaming =
                names.filter_map(|(own, it)| Some((own.declarator.name()?.0, it.name.into())));
            let mut reader = Reader {
                unit,
                function,
                renaming: renaming.collect(),
                facts: knowledge.about(name),
            };
            for clause in &unit.ast.clauses[contract.clauses.clone()] {
                if reader.clause(clause) {
                    used.push(Span { file, start: clause.range.0, end: clause.range.1 });
                } else if location.file.ends_with(ANSWERS_SUFFIX) {
                    return Err(format!(
                        "{location}: no driver checks one of the clauses of '{name}'; move it to the library, and use --enforce-contract"
                    ));
                }
            }
            let mut paths = reader.facts.sizes.keys().chain(reader.facts.lifetimes.keys());
            if let Some(path) = paths.find(|path| !reader.is_parameter(root(path))) {
                let problem = format!("'{path}' is no parameter of '{name}', nor a member of one");
                if location.file.ends_with(ANSWERS_SUFFIX) {
                    return Err(format!("{location}: {problem}; name one, without a cast"));
                }
                reader.facts.objection = Some(format!("in its contract, {problem}"));
            }
        }
    }
    let host = &interface.units[interface.host];
    for at in host.tokens.iter().positions(|token| token.text.starts_with(PROTOCOL_VARIABLE)) {
        let Some(literal) = host.tokens[at..].iter().find(|it| it.text.starts_with('"')) else {
            continue;
        };
        let location = interface.location(host, host.tokens[at].start as u32);
        let text = literal.text.trim_matches('"');
        if let Some(names) = text.strip_prefix(UNTRIED) {
            knowledge.untried.extend(names.split(',').map(|it| it.trim().into()));
            continue;
        }
        if let Some(start) =
            [NEVER, ONE_OBJECT, ONE_TYPE, NO_REENTRY].into_iter().find(|it| text.starts_with(it))
        {
            for name in text[start.len()..].split(',').map(str::trim) {
                if !is_public(interface, name) {
                    return Err(format!("{location}: {}", not_callable(interface, name)));
                } else if start == NEVER {
                    knowledge.about(name).exclude();
                } else if start == ONE_TYPE {
                    knowledge.about(name).has_single_type = true;
                } else if start == NO_REENTRY {
                    knowledge.about(name).forbids_reentry = true;
                } else {
                    knowledge.about(name).has_single_object = true;
                }
            }
            continue;
        }
        let order = order(interface, text);
        let order = order.map_err(|error| format!("{location}: {error}"))?;
        for step in order.steps().filter(|step| step.failure.is_some()) {
            knowledge.about(&step.function).failure = step.failure;
        }
        knowledge.orders.push(order);
    }
    Ok((knowledge, used))
}

fn is_public(interface: &Interface<'_>, name: &str) -> bool {
    interface.function(name).is_some() || interface.left_out.iter().any(|it| it.function == name)
}

/// Whether a clause is `cpa_requires(0)`.
fn forbids_calls(unit: &Unit<'_>, clause: &Clause) -> bool {
    matches!(clause.kind, ClauseKind::Requires)
        && clause.operands.iter().any(|it| matches!(unit.ast.expr(it.value), Expr::Number("0")))
}

fn not_callable(interface: &Interface<'_>, name: &str) -> String {
    match interface.left_out.iter().find(|it| it.function == name) {
        Some(left_out) => format!("no driver can call '{name}': {}; remove it", left_out.reason),
        None => format!("'{name}' is not a public function of the library; correct or remove it"),
    }
}

/// Parses the operand of `cpa_protocol`.
fn order(interface: &Interface<'_>, text: &str) -> Result<Order, String> {
    let step = |text: &str| {
        let name = root(text);
        let function = interface.function(name).ok_or_else(|| not_callable(interface, name))?;
        let (comparison, result) = (text.trim_start_matches(name), &function.result);
        let failure = Failure::parse(comparison, result.target().is_some());
        let failure = failure.filter(|_| result.is_number() || result.target().is_some());
        if failure.is_none() && !comparison.is_empty() {
            return Err(format!(
                "'{text}' does not say when the function succeeds; compare a result by '== NUMBER', \
                 '!= 0', '>= 0' or '> 0'"
            ));
        }
        Ok(Step { function: name.into(), failure })
    };
    let phase = |text: &str| -> Result<Vec<Step>, String> {
        text.split(',').map(str::trim).filter(|it| !it.is_empty()).map(step).collect()
    };
    let phases: Vec<_> = text.split(';').map(phase).try_collect()?;
    let [constructors, preparations @ .., operations, destructors] = &phases[..] else {
        return Err("write a protocol as 'CONSTRUCTORS; OPERATIONS; DESTRUCTORS'".into());
    };
    Ok(Order {
        constructors: constructors.clone(),
        preparations: preparations.concat(),
        operations: operations.clone(),
        destructors: destructors.clone(),
    })
}

/// Reads one contract.
struct Reader<'r, 'a> {
    unit: &'r Unit<'a>,
    function: &'r Function<'a>,
    /// The names of the parameters in the definition, by those in the contract.
    renaming: Renaming<'a>,
    facts: &'r mut Facts,
}

impl Reader<'_, '_> {
    fn text(&self, expr: ExprRef) -> String {
        self.unit.text(expr, &self.renaming)
    }

    fn is_parameter(&self, name: &str) -> bool {
        self.function.params.iter().any(|param| param.name == name)
    }

    /// Returns whether the driver follows the whole clause.
    fn clause(&mut self, clause: &Clause) -> bool {
        for operand in &clause.operands {
            let text = self.text(operand.value);
            match clause.kind {
                ClauseKind::Requires => self.require(operand.value),
                ClauseKind::Ensures if is_supported(&text) => self.facts.postconditions.push(text),
                ClauseKind::Frees if self.is_parameter(&text) => {
                    self.facts.lifetimes.insert(text, Lifetime::Transferred);
                }
                _ => return false,
            }
        }
        true
    }

    fn require(&mut self, condition: ExprRef) {
        let (ast, text) = (self.unit.ast, self.text(condition));
        let operands_of = |predicate: &str| match ast.expr(condition) {
            Expr::Call(callee, args) if matches!(ast.expr(*callee), Expr::Ident(it) if *it == predicate) => {
                &args[..]
            }
            _ => &[],
        };
        match *ast.expr(condition) {
            Expr::Binary(Binary::And, left, right) => {
                self.require(left);
                self.require(right);
            }
            Expr::Number("0") => self.facts.exclude(),
            Expr::Number(_) => self.facts.answered.is_complete = true,
            Expr::Binary(Binary::Or, left, right)
                if let Expr::Unary(Unary::Not, pointer) = *ast.expr(left)
                    && self.text(right).starts_with(IS_FRESH) =>
            {
                self.facts.nullable.insert(self.text(pointer));
                self.facts.answered.names.insert(self.text(pointer));
                self.require(right);
            }
            _ if let &[pointer, bytes] = operands_of(IS_FRESH) => {
                let path = self.text(pointer);
                let size = Size { elements: self.elements(&path, bytes), basis: Basis::Answer };
                self.facts.sizes.insert(path, size);
            }
            _ if let &[pointer] = operands_of(IS_KEPT) => {
                self.facts.lifetimes.insert(self.text(pointer), Lifetime::Object);
            }
            _ if !is_supported(&text) => {
                self.facts.objection = Some(format!("no driver can establish '{text}'"));
            }
            _ if self.facts.conditions.iter().any(|known| known.text == text) => {}
            ref other => {
                if let Expr::Binary(Binary::Eq, left, right) = *other
                    && !tokenize(&self.text(right)).iter().any(|it| self.is_parameter(it.text))
                {
                    self.facts.values.insert(self.text(left), self.text(right));
                }
                self.note_null_tests(condition);
                self.facts.answered.names.extend(tokenize(&text).iter().map(|it| it.text.into()));
                self.facts.conditions.push(Condition { text, basis: Basis::Answer });
            }
        }
    }

    /// Notes the parameters that an alternative of a `condition` permits to be null.
    fn note_null_tests(&mut self, condition: ExprRef) {
        let Expr::Binary(Binary::Or, left, right) = *self.unit.ast.expr(condition) else { return };
        for alternative in [left, right] {
            match *self.unit.ast.expr(alternative) {
                Expr::Unary(Unary::Not, operand) | Expr::Binary(Binary::Eq, operand, _) => {
                    self.facts.nullable.insert(self.text(operand));
                }
                _ => self.note_null_tests(alternative),
            }
        }
    }

    /// The number of elements that the pointer `path` has in so many `bytes`.
    fn elements(&self, path: &str, bytes: ExprRef) -> String {
        let param = self.function.params.iter().find(|param| param.name == path);
        let target = param.and_then(|param| param.ty.target());
        let text = self.text(bytes);
        if let Expr::Binary(Binary::Mul, count, size) = *self.unit.ast.expr(bytes)
            && self.text(size).replace([' ', '(', ')'], "") == format!("sizeof*{path}")
        {
            self.text(count)
        } else if target.is_some_and(Type::is_byte) {
            text
        } else if text.replace([' ', '(', ')'], "") == format!("sizeof*{path}") {
            "1".into()
        } else {
            // A parameter has no variable yet when its size is computed.
            let element = target.and_then(|it| it.declare("")).unwrap_or(format!("*{path}"));
            format!("({text}) / sizeof({element})")
        }
    }
}

fn is_supported(condition: &str) -> bool {
    !UNSUPPORTED.iter().any(|name| mentions(condition, name))
}

/// The statement of an `order`.
pub(super) fn protocol(order: &Order) -> String {
    let phase = |steps: &[Step]| {
        let text = |it: &Step| it.function.clone() + &it.failure.unwrap_or_default().success();
        steps.iter().map(text).join(", ")
    };
    let mut phases = vec![phase(&order.constructors)];
    phases.extend(order.preparations.chunks(1).map(phase));
    phases.extend([phase(&order.operations), phase(&order.destructors)]);
    format!("cpa_protocol({})", phases.join("; ").trim())
}

/// The statement that some functions are not called.
pub(super) fn exclusion(functions: &[&LeftOut]) -> String {
    format!("cpa_protocol({NEVER} {})", functions.iter().map(|it| &it.function).join(", "))
}

/// The statement that a proof may leave out the untried uses of some `names`.
pub(super) fn untried(names: &[&str]) -> String {
    format!("cpa_protocol({UNTRIED} {})", names.join(", "))
}

/// The statement that only one of the objects of a `function` is in use at a time.
pub(super) fn single_object(function: &str) -> String {
    format!("cpa_protocol({ONE_OBJECT} {function})")
}

/// The statement that no object of another type is in use together with those of some `functions`.
pub(super) fn single_type(functions: &[&str]) -> String {
    format!("cpa_protocol({ONE_TYPE} {})", functions.join(", "))
}

/// The statement that the callbacks of a `function` do not call the library.
pub(super) fn no_reentry(function: &str) -> String {
    format!("cpa_protocol({NO_REENTRY} {function})")
}

/// The condition that the pointer `path` has so many `elements`, which may be bytes.
pub(super) fn has_elements(path: &str, elements: &str, are_bytes: bool) -> String {
    if are_bytes {
        format!("cpa_is_fresh({path}, {elements})")
    } else if root(elements) == elements {
        format!("cpa_is_fresh({path}, {elements} * sizeof *{path})")
    } else {
        format!("cpa_is_fresh({path}, ({elements}) * sizeof *{path})")
    }
}

/// The answers that state what is guessed and learnt about a `protocol`, but not answered yet.
pub(super) fn write(protocol: &Protocol<'_>) -> Vec<String> {
    let mut lines = Vec::from_iter(protocol.guessed_orders().iter().map(self::protocol));
    let calls = BTreeMap::from_iter(protocol.calls().map(|call| (call.function.name, call)));
    lines.extend(calls.into_values().filter_map(contract));
    lines
}

fn contract(call: &Call<'_>) -> Option<String> {
    let learnt = call.conditions.iter().filter(|it| matches!(it.basis, Basis::Runs | Basis::Bound));
    let mut conditions = Vec::from_iter(learnt.map(|it| it.text.clone()));
    for (at, Parameter { name, ty, .. }) in call.function.params.iter().enumerate() {
        let elements = call.elements(at).filter(|_| call.is_size_guessed(at));
        let size =
            elements.map(|it| has_elements(name, &it, ty.target().is_some_and(Type::is_byte)));
        let is_optional = call.optional.contains(&at);
        conditions.extend(match size {
            Some(size) if is_optional => Some(format!("(!{name} || {size})")),
            None if is_optional && !call.facts.nullable.contains(*name) => {
                Some(format!("(!{name} || {name})"))
            }
            size => size,
        });
    }
    let prototype = call.function.prototype();
    (!conditions.is_empty())
        .then(|| format!("{prototype}\n  cpa_requires({});", conditions.join(" && ")))
}
