// SPDX-License-Identifier: Apache-2.0
//! The function that stands in for one with a contract, and has the same type. It checks the
//! contract, or replaces the call by it.

use std::collections::BTreeSet;
use std::hash::{DefaultHasher, Hash, Hasher};

use c_sema::types::Type;
use c_syntax::ClauseKind::{Ensures, Requires};
use c_syntax::ast::{Declarator, Param, Range};
use c_syntax::error::ParseError;
use c_syntax::{Annotation, Clause, ClauseKind};
use itertools::Itertools;

use crate::Use;
use crate::clauses::{self, RESULT};
use crate::code;
use crate::conditions::{Conditions, Mode, POSTCONDITION, PRECONDITION};
use crate::frames::{self, Frame};
use crate::predicates::{may_assign_pointer, may_use_is_fresh};
use crate::reach::{self, Reach, Sequel};
use crate::unit::{Function, Unit};

/// The name of the function that takes the place of one with a contract.
pub(crate) fn stand_in(function: &str) -> String {
    format!("__contract_{function}")
}

/// A function declaration with its contract clauses, from which the stand-in is generated.
pub(crate) struct Contract<'u, 'a> {
    pub(crate) unit: &'u Unit<'a>,
    pub(crate) declaration: &'u Function<'a>,
    /// The source range from the specifiers of the declaration to its first clause, or else to its
    /// body.
    pub(crate) header: Range,
    pub(crate) clauses: &'a [Clause],
}

impl<'a> Contract<'_, 'a> {
    fn of(&self, kind: ClauseKind) -> impl Iterator<Item = &'a Clause> + Clone {
        clauses::of(self.clauses, kind)
    }

    fn marker(&self) -> String {
        code::marker(self.declaration.range)
    }

    fn params(&self) -> impl Iterator<Item = &Param<'a>> {
        // `(void)` is a parameter without a name and without a type.
        let written = self.declaration.declarator.params().unwrap_or_default().iter();
        written.filter(|param| {
            param.declarator.name().is_some() || !self.declaration.ty.params.is_empty()
        })
    }

    /// The names of the parameters, separated by commas.
    fn arguments(&self) -> Result<String, ParseError> {
        let names: Option<Vec<_>> =
            self.params().map(|param| Some(param.declarator.name()?.0)).collect();
        match names {
            Some(names) if !self.declaration.ty.variadic => Ok(names.join(", ")),
            _ => Err(ParseError::new(
                self.declaration.range.0,
                "a contract of a function with unnamed or variable arguments",
                "name all its parameters",
            )),
        }
    }

    /// A digest of the tokens of the clauses.
    pub(crate) fn digest(&self) -> String {
        let mut hasher = DefaultHasher::new();
        for clause in self.clauses {
            for token in code::tokens(&self.unit.source.text, clause.range) {
                token.text.hash(&mut hasher);
            }
        }
        format!("{:016x}", hasher.finish())
    }

    fn has_result(&self) -> bool {
        self.declaration.ty.ret != Type::Void
    }

    /// The header of the declaration without its storage class, for a function of another name.
    pub(crate) fn renamed(&self, name: &str) -> String {
        let (unit, own) = (self.unit, self.declaration.range);
        let before = code::tokens(&unit.source.text, (self.header.0, own.0)).filter(|token| {
            !["static", "extern", "inline", "__inline", "__inline__"].contains(&token.text)
        });
        let mut annotations = unit.ast.annotations.get(&own.0).into_iter().flatten();
        let specifier = if annotations.contains(&Annotation::Noreturn) { "_Noreturn " } else { "" };
        let after = code::tokens(&unit.source.text, (own.1, self.header.1));
        let after = code::spelling(after.filter(|token| !unit.is_in_clause(token.start as u32)));
        format!("{specifier}{} {name}{after}", code::spelling(before))
    }

    /// Generates the definition of a function `name` with this declaration's signature. The
    /// function runs the statements `body` and, unless it is `void`, declares and returns the
    /// variable for the contract's return value.
    fn function(&self, name: &str, is_static: bool, body: &str) -> Result<String, ParseError> {
        let (marker, header) = (self.marker(), self.renamed(name));
        let (result, returned) = match self.has_result() {
            true => (format!("__typeof__({name}({})) {RESULT};", self.arguments()?), RESULT),
            false => (String::new(), ""),
        };
        let storage = if is_static { "static" } else { "" };
        Ok(format!("{marker}{storage} {header} {{ {result} {body}{marker}return {returned}; }}"))
    }

    /// Whether a precondition may use `is_fresh`.
    fn requires_fresh(&self) -> bool {
        self.of(Requires).any(|clause| may_use_is_fresh(self.unit, clause.range))
    }

    /// The globals from which the fresh arguments of `function` must be separate.
    fn separate_globals(&self, units: &[Unit<'a>], function: &str) -> BTreeSet<&'a str> {
        if !self.requires_fresh() {
            return BTreeSet::new();
        }
        reach::used_globals(units, self.unit, function, self.clauses)
    }

    /// Generates the C function that [`global_test`] names, or the empty string if no globals must
    /// be separate from fresh arguments. The test is a function of its own so that no parameter of
    /// `function` hides a global.
    pub(crate) fn define_global_test(&self, units: &[Unit<'a>], function: &str) -> String {
        let globals = self.separate_globals(units, function);
        if globals.is_empty() {
            return String::new();
        }
        let mut tests =
            globals.iter().map(|name| format!("__cpa_id == __CPROVER_POINTER_OBJECT(&{name})"));
        format!(
            "{}static _Bool {}(__CPROVER_size_t __cpa_id) {{ return {}; }}",
            self.marker(),
            global_test(function),
            tests.join(" || ")
        )
    }

    /// Generates the statements that replace a call of `function`: they assert the preconditions,
    /// havoc the frame and the result, and assume the postconditions.
    fn replacement(&self, units: &[Unit<'a>], function: &str) -> Result<String, ParseError> {
        let (mut conditions, targets) = (
            Conditions::of_function(self.unit, 0, self.clauses),
            frames::targets(self.unit, self.clauses)?,
        );
        let frame = Frame { unit: self.unit, number: 0, targets: &targets };
        let requires = conditions.statements(self.of(Requires), PRECONDITION);
        let overlaps = if self.separate_globals(units, function).is_empty() {
            String::new()
        } else {
            conditions.refusal_of_globals(&global_test(function))
        };
        let ensures = conditions.statements(self.of(Ensures), Mode::Assume);
        let result =
            if self.has_result() { format!("__cpa_havoc({RESULT});") } else { String::new() };
        Ok([
            if self.requires_fresh() { "__cpa_assume_separation();".into() } else { String::new() },
            reach::refusal_of_effects(units, self.unit, self.clauses.iter()),
            conditions.declarations(),
            requires,
            overlaps,
            conditions.saves(),
            departures(units, function),
            reach::refusal_of_static_locals(units, function),
            frame.evaluate(),
            frame.havoc(),
            result,
            ensures,
        ]
        .join(" "))
    }

    /// Generates the statements that enforce the contract: they assume the preconditions, call
    /// `function` with its writes checked against the frame, and assert the postconditions. A
    /// recursive call is replaced by the contract.
    fn enforcement(&self, units: &[Unit<'a>], function: &str) -> Result<String, ParseError> {
        let (mut conditions, targets) = (
            Conditions::of_function(self.unit, 1, self.clauses),
            frames::targets(self.unit, self.clauses)?,
        );
        let frame = Frame { unit: self.unit, number: 1, targets: &targets };
        let requires = conditions.statements(self.of(Requires), Mode::Assume);
        let ensures = conditions.statements(self.of(Ensures), POSTCONDITION);
        let result = if self.has_result() { format!("{RESULT} = ") } else { String::new() };
        let marker = self.marker();
        let call = format!("{marker}{result}{function}({});", self.arguments()?);
        let earlier = self.clauses.iter().filter(|clause| clause.kind != Ensures);
        Ok([
            reach::refusal_of_effects(units, self.unit, earlier),
            conditions.declarations(),
            requires,
            conditions.saves(),
            frame.evaluate(),
            frame.open(),
            "__CPROVER_size_t __cpa_begin = __cpa_frame_begin();".into(),
            call,
            "__cpa_frame_pop();".into(),
            reach::refusal_of_departure(units, self.unit, self.of(Ensures)),
            conditions.after_call(&ensures),
            reach::refusal_of_effects(units, self.unit, self.of(Ensures)),
            self.refusal_of_leak_check(),
        ]
        .join(" "))
    }

    /// Generates an unsupported statement if leaks are checked and a precondition may use
    /// `is_fresh`; otherwise the empty string. The fresh objects belong to the caller, and would
    /// wrongly be reported as leaked.
    fn refusal_of_leak_check(&self) -> String {
        let checks_leaks = self.unit.model.options().faults.iter().any(|fault| fault.is_leak());
        if checks_leaks && self.requires_fresh() {
            format!(
                "{};",
                code::unsupported("leak check with objects that a precondition makes fresh")
            )
        } else {
            String::new()
        }
    }

    /// Generates a statement that makes it unsupported to run more code after the enforced call of
    /// `function`, if a precondition such as `is_fresh` may have replaced the pointers that the
    /// caller passed. Empty if there is no such precondition, or no caller is reached from `entry`.
    fn refusal_of_sequel(&self, units: &[Unit<'a>], entry: &str, function: &str) -> String {
        let mut preconditions = self.of(Requires);
        if !preconditions.any(|clause| may_assign_pointer(self.unit, clause.range)) {
            return String::new();
        }
        let refusal = "__cpa_unsupported(\"code after an enforced call whose arguments a pointer predicate has replaced\");";
        let marker = self.marker();
        match reach::sequel(units, entry, function) {
            Sequel::NoCaller => String::new(),
            Sequel::Return => format!("{marker}if (__cpa_has_exit_handlers()) {refusal}"),
            Sequel::Code => format!("{marker}{refusal}"),
        }
    }

    /// Generates a C block that calls `function` with arbitrary arguments. Pointer arguments are
    /// left uninitialised, and so are invalid.
    fn arbitrary_call(&self, function: &str) -> Result<String, ParseError> {
        let declare = |param: &Param<'a>| {
            let (name, (_, end)) = param.declarator.name().unwrap_or_default();
            if !matches!(param.declarator, Declarator::Name(..)) {
                return format!("void *{name};");
            }
            format!("{}; __cpa_havoc({name});", self.unit.spelling((param.at, end)))
        };
        let marker = self.marker();
        Ok(format!(
            "{marker}{{ {} {function}({}); }}",
            self.params().map(declare).join(" "),
            self.arguments()?
        ))
    }
}

/// The name of the function that tells whether an object is a global which `function` uses.
fn global_test(function: &str) -> String {
    format!("__cpa_is_global_of_{function}")
}

/// Generates the intrinsic calls that model how a replaced call of `function` may fail to return,
/// for example by calling `exit`. They name the functions without a body that `function` may reach.
fn departures(units: &[Unit<'_>], function: &str) -> String {
    let reach = Reach::of(units, &[function], None);
    if reach.has_unknown_callee(units) || reach.undefined.contains(function) {
        return "__cpa_may_call_any();".into();
    }
    let direct = calls_without_body(&reach);
    // A callback may be hidden behind a pointer of any type, or have been passed in an earlier call.
    let callbacks = Reach::of(units, &reach::address_taken(units), None);
    let indirect = if callbacks.has_unknown_callee(units) {
        "__cpa_may_call_any();".into()
    } else {
        calls_without_body(&callbacks)
    };
    if direct.is_empty() || indirect.is_empty() {
        return direct;
    }
    let mut tests = reach.undefined.iter().map(|name| format!("__cpa_is_foreign(\"{name}\")"));
    format!("{direct} if ({}) {{ {indirect} }}", tests.join(" || "))
}

/// Generates `__cpa_may_call("f");` for each function `f` without a body in `reach`, to model that
/// such a function may not return.
fn calls_without_body(reach: &Reach<'_, '_>) -> String {
    reach.undefined.iter().map(|name| format!("__cpa_may_call(\"{name}\");")).join(" ")
}

/// The templates that are generated for one function in one unit.
pub(crate) struct Generated {
    pub(crate) text: String,
    /// A call of the checking function with any arguments.
    pub(crate) call: Option<String>,
}

pub(crate) fn generate<'a>(
    units: &[Unit<'a>],
    entry: &str,
    contract: &Contract<'_, 'a>,
    used: &Use,
    is_enforced: bool,
    is_static: bool,
) -> Result<Generated, ParseError> {
    let Use { function, contract: name } = used;
    if !is_enforced {
        let body = format!(
            "__cpa_assume_contract(\"{function}\", \"{name}\"); {}",
            contract.replacement(units, function)?
        );
        let text = contract.function(&stand_in(function), is_static, &body)?;
        return Ok(Generated { text, call: None });
    }
    let own = Reach::of(std::slice::from_ref(contract.unit), &[function], None).bodies;
    let recursive_call = if own.iter().all(|body| !body.named.contains(&function.as_str())) {
        format!("__cpa_unsupported(\"indirect recursion of '{function}' in another file\");")
    } else if own.iter().any(|body| body.region.declares_state()) {
        "__cpa_unsupported(\"static local beside a recursive call with a contract\");".into()
    } else {
        contract.replacement(units, function)?
    };
    let body = format!(
        "static _Bool __cpa_is_active; if (__cpa_is_active) {{ {recursive_call} }} else {{ __cpa_is_active = 1; {} __cpa_is_active = 0; }}",
        contract.enforcement(units, function)?
            + &contract.refusal_of_sequel(units, entry, function)
    );
    Ok(Generated {
        text: contract.function(&stand_in(function), is_static, &body)?,
        call: Some(contract.arbitrary_call(&stand_in(function))?),
    })
}
