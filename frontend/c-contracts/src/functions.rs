// SPDX-License-Identifier: Apache-2.0
//! Function contracts. Each use of a function is redirected to a generated one with the same type.

use std::collections::{BTreeMap, BTreeSet};
use std::hash::{DefaultHasher, Hash, Hasher};
use std::path::Path;

use c_syntax::ast::{Declarator, Expr, Item, Param, Stmt, Storage, TypeSpec};
use c_syntax::error::{LoadError, ParseError};
use cfa::{FunctionRole, Options};
use itertools::Itertools;

use crate::clauses::{Group, Kind, RESULT};
use crate::conditions::{Conditions, Mode, POSTCONDITION, PRECONDITION};
use crate::frames::{self, Frame};
use crate::predicates::{may_assign_pointer, may_use_is_fresh};
use crate::reach::{self, Reach, Sequel};
use crate::tokens::{self, Tokens};
use crate::unit::{FunctionName, Unit};
use crate::{Selection, Use};

/// The generated entry function.
pub const ENTRY: &str = "__cpa_contract_entry";

/// A declaration or definition of a function at file scope.
#[derive(Clone, Copy)]
struct Declaration<'u, 't> {
    name: &'t str,
    offset: usize,
    is_static: bool,
    is_definition: bool,
    spec: &'u TypeSpec<'t>,
    declarator: &'u Declarator<'t>,
}

fn declarations<'u, 't>(unit: &'u Unit<'t>) -> impl Iterator<Item = Declaration<'u, 't>> {
    unit.functions.iter().map(|name| declaration(unit, name))
}

fn declaration<'u, 't>(unit: &'u Unit<'t>, name: &FunctionName<'t>) -> Declaration<'u, 't> {
    let FunctionName { name, offset, item, declarator } = *name;
    let (storage, spec, declarator, is_definition) = match &unit.ast.items[item] {
        Item::Function { storage, spec, declarator, .. } => (*storage, spec, declarator, true),
        Item::Decl(decl) => (decl.storage, &decl.spec, &decl.items[declarator].0, false),
    };
    let is_static = storage == Storage::Static;
    Declaration { name, offset, is_static, is_definition, spec, declarator }
}

/// The indices of the first token of a declaration, and of its `;` or `{`.
fn header(unit: &Unit<'_>, declaration: Declaration<'_, '_>) -> std::ops::Range<usize> {
    let name = unit.token_at(declaration.offset);
    let start = unit.tokens[..name]
        .iter()
        .rposition(|it| [";", "}"].contains(&it.text))
        .map_or(0, |at| at + 1);
    let length = unit.tokens[name..].iter().position(|it| [";", "{"].contains(&it.text));
    start..length.map_or(unit.tokens.len(), |length| name + length)
}

/// The text of a declaration up to its `;` or `{`, for a function of another name.
fn renamed(unit: &Unit<'_>, declaration: Declaration<'_, '_>, name: &str) -> String {
    let (range, at) = (header(unit, declaration), unit.token_at(declaration.offset));
    let [before, after] = [range.start..at, at + 1..range.end].map(|range| &unit.tokens[range]);
    let before =
        Vec::from_iter(before.iter().copied().filter(|it| {
            !["static", "extern", "inline", "__inline", "__inline__"].contains(&it.text)
        }));
    format!("{} {name}{}", tokens::text(&before), tokens::text(after))
}

/// A declaration with its clauses.
struct Contract<'u, 't> {
    unit: &'u Unit<'t>,
    declaration: Declaration<'u, 't>,
    group: &'u Group<'t>,
}

fn contracts<'u, 't>(unit: &'u Unit<'t>) -> Result<Vec<Contract<'u, 't>>, ParseError> {
    let attach = |group: &'u Group<'t>| {
        let before =
            unit.functions[..unit.functions.partition_point(|it| it.offset < group.start())].last();
        let before = before.map(|name| declaration(unit, name));
        let is_adjacent =
            |it: &Declaration<'_, '_>| header(unit, *it).end >= unit.token_at(group.start());
        let declaration = before.filter(is_adjacent).ok_or_else(|| {
            ParseError::new(
                group.start() as u32,
                "a contract that belongs to no function",
                "put it after the parameters of one",
            )
        })?;
        Ok(Contract { unit, declaration, group })
    };
    unit.groups.iter().filter(|group| !group.is_in_function).map(attach).collect()
}

impl<'t> Contract<'_, 't> {
    fn params(&self) -> impl Iterator<Item = &Param<'t>> {
        let is_void = |it: &&Param<'_>| matches!((&it.spec, &it.declarator), (TypeSpec::Words(words), Declarator::Abstract) if *words == ["void"]);
        self.declaration
            .declarator
            .params()
            .unwrap_or_default()
            .iter()
            .filter(move |it| !is_void(it))
    }

    /// The names of the parameters, separated by commas.
    fn arguments(&self) -> Result<String, ParseError> {
        let is_variadic =
            self.unit.tokens[header(self.unit, self.declaration)].iter().any(|it| it.text == "...");
        let names: Option<Vec<_>> =
            self.params().map(|param| Some(param.declarator.name()?.0)).collect();
        names.filter(|_| !is_variadic).map(|names| names.join(", ")).ok_or_else(|| {
            let construct = "a contract of a function with unnamed or variable arguments";
            ParseError::new(self.declaration.offset as u32, construct, "name all its parameters")
        })
    }

    /// A digest of the tokens of the clauses.
    fn digest(&self) -> String {
        let mut hasher = DefaultHasher::new();
        for token in self.group.clauses.iter().flat_map(|clause| &clause.tokens) {
            token.text.hash(&mut hasher);
        }
        format!("{:016x}", hasher.finish())
    }

    fn has_result(&self) -> bool {
        let is_plain = matches!(self.declaration.declarator, Declarator::Function(inner, ..) if matches!(**inner, Declarator::Name(..)));
        !(is_plain
            && matches!(self.declaration.spec.unqualified(), TypeSpec::Words(words) if *words == ["void"]))
    }

    /// A function whose body has a variable for the result and ends with its return.
    fn function(&self, name: &str, is_static: bool, body: &str) -> Result<String, ParseError> {
        let (marker, header) =
            (self.unit.marker(self.declaration.offset), renamed(self.unit, self.declaration, name));
        let (result, returned) = match self.has_result() {
            true => (format!("__typeof__({name}({})) {RESULT};", self.arguments()?), RESULT),
            false => (String::new(), ""),
        };
        let storage = if is_static { "static" } else { "" };
        Ok(format!("{marker}{storage} {header} {{ {result} {body}{marker}return {returned}; }}"))
    }

    /// Whether a precondition may use `is_fresh`.
    fn requires_fresh(&self) -> bool {
        self.group.of(Kind::Requires).any(|it| may_use_is_fresh(self.unit, &it.tokens))
    }

    /// The globals from which the fresh arguments of `function` must be separate.
    fn separate_globals(&self, units: &[Unit<'_>], function: &str) -> BTreeSet<String> {
        if !self.requires_fresh() {
            return BTreeSet::new();
        }
        let params = Vec::from_iter(self.params().filter_map(|it| Some(it.declarator.name()?.0)));
        reach::used_globals(units, self.unit, function, &self.group.clauses, &params)
    }

    /// The definition of [`global_test`], if it is needed. No parameter hides a global in it.
    fn define_global_test(&self, units: &[Unit<'_>], function: &str) -> String {
        let globals = self.separate_globals(units, function);
        if globals.is_empty() {
            return String::new();
        }
        let mut tests =
            globals.iter().map(|name| format!("__cpa_id == __CPROVER_POINTER_OBJECT(&{name})"));
        format!(
            "{}static _Bool {}(__CPROVER_size_t __cpa_id) {{ return {}; }}",
            self.unit.marker(self.declaration.offset),
            global_test(function),
            tests.join(" || ")
        )
    }

    /// The statements that stand for a call of `function`.
    fn replacement(&self, units: &[Unit<'_>], function: &str) -> Result<String, ParseError> {
        let (mut conditions, targets) = (
            Conditions::of_function(self.unit, 0, self.group),
            frames::targets(self.unit, self.group)?,
        );
        let frame = Frame { unit: self.unit, number: 0, targets: &targets };
        let requires = conditions.statements(self.group.of(Kind::Requires), PRECONDITION);
        let overlaps = if self.separate_globals(units, function).is_empty() {
            String::new()
        } else {
            conditions.refusal_of_globals(&global_test(function))
        };
        let ensures = conditions.statements(self.group.of(Kind::Ensures), Mode::Assume);
        let result =
            if self.has_result() { format!("__cpa_havoc({RESULT});") } else { String::new() };
        Ok([
            if self.requires_fresh() { "__cpa_assume_separation();".into() } else { String::new() },
            reach::refusal_of_effects(units, self.group.clauses.iter()),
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

    /// The statements that check a call of `function`. A recursive call is replaced by the contract.
    fn enforcement(&self, units: &[Unit<'_>], function: &str) -> Result<String, ParseError> {
        let (mut conditions, targets) = (
            Conditions::of_function(self.unit, 1, self.group),
            frames::targets(self.unit, self.group)?,
        );
        let frame = Frame { unit: self.unit, number: 1, targets: &targets };
        let requires = conditions.statements(self.group.of(Kind::Requires), Mode::Assume);
        let ensures = conditions.statements(self.group.of(Kind::Ensures), POSTCONDITION);
        let result = if self.has_result() { format!("{RESULT} = ") } else { String::new() };
        let marker = self.unit.marker(self.declaration.offset);
        let call = format!("{marker}{result}{function}({});", self.arguments()?);
        let earlier = self.group.clauses.iter().filter(|clause| clause.kind != Kind::Ensures);
        Ok([
            reach::refusal_of_effects(units, earlier),
            conditions.declarations(),
            requires,
            conditions.saves(),
            frame.evaluate(),
            frame.open(),
            "__CPROVER_size_t __cpa_begin = __cpa_frame_begin();".into(),
            call,
            "__cpa_frame_pop();".into(),
            reach::refusal_of_departure(units, self.group.of(Kind::Ensures)),
            conditions.after_call(&ensures),
            reach::refusal_of_effects(units, self.group.of(Kind::Ensures)),
        ]
        .join(" "))
    }

    /// The statement that refuses what follows an enforced call whose arguments a predicate has replaced.
    fn refusal_of_sequel(&self, units: &[Unit<'_>], entry: &str, function: &str) -> String {
        let mut preconditions = self.group.of(Kind::Requires);
        if !preconditions.any(|clause| may_assign_pointer(self.unit, &clause.tokens)) {
            return String::new();
        }
        let refusal = "__cpa_unsupported(\"code after an enforced call whose arguments a pointer predicate has replaced\");";
        let marker = self.unit.marker(self.declaration.offset);
        match reach::sequel(units, entry, function) {
            Sequel::NoCaller => String::new(),
            Sequel::Return => format!("{marker}if (__cpa_has_exit_handlers()) {refusal}"),
            Sequel::Code => format!("{marker}{refusal}"),
        }
    }

    /// A block that calls a function with any arguments; pointers are invalid.
    fn arbitrary_call(&self, function: &str) -> Result<String, ParseError> {
        let declare = |param: &Param<'t>| {
            let name = param.declarator.name().map_or("", |it| it.0);
            if !matches!(param.declarator, Declarator::Name(..)) {
                return format!("void *{name};");
            }
            let tokens = &self.unit.tokens[self.unit.token_at(param.at as usize)..];
            let end = tokens.iter().position(|it| it.text == name).map_or(0, |at| at + 1);
            format!("{}; __cpa_havoc({name});", tokens::text(&tokens[..end]))
        };
        let marker = self.unit.marker(self.declaration.offset);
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

/// The statements for the ways in which a replaced call may not return.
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

/// The statements for the ways in which the functions without a body in some code may not return.
fn calls_without_body(reach: &Reach<'_, '_>) -> String {
    reach.undefined.iter().map(|name| format!("__cpa_may_call(\"{name}\");")).join(" ")
}

/// The text that is generated for one function in one unit.
struct Generated {
    text: String,
    /// A call of the checking function with any arguments.
    call: Option<String>,
}

fn generate(
    units: &[Unit<'_>],
    entry: &str,
    contract: &Contract<'_, '_>,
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
    let body = format!(
        "static _Bool __cpa_is_active; if (__cpa_is_active) {{ {} }} else {{ __cpa_is_active = 1; {} __cpa_is_active = 0; }}",
        if reaches(contract.unit, function, |near| near[0].text == function) {
            let is_state = |near: &Tokens<'_>| near[0].text == "static" && near[1].text != "const";
            if reaches(contract.unit, function, is_state) {
                "__cpa_unsupported(\"static local beside a recursive call with a contract\");"
                    .into()
            } else {
                contract.replacement(units, function)?
            }
        } else {
            format!("__cpa_unsupported(\"indirect recursion of '{function}' in another file\");")
        },
        contract.enforcement(units, function)?
            + &contract.refusal_of_sequel(units, entry, function)
    );
    Ok(Generated {
        text: contract.function(&stand_in(function), is_static, &body)?,
        call: Some(contract.arbitrary_call(&stand_in(function))?),
    })
}

/// Whether two adjacent tokens are wanted in the body of a function, or of one that it names.
fn reaches(unit: &Unit<'_>, function: &str, is_wanted: impl Fn(&Tokens<'_>) -> bool) -> bool {
    let bodies = Vec::from_iter(unit.ast.items.iter().filter_map(|item| match item {
        Item::Function { declarator, body, .. } => {
            Some((declarator.name()?.0, unit.ast.stmt_range(*body)))
        }
        Item::Decl(_) => None,
    }));
    let (mut open, mut seen) = (vec![function], Vec::new());
    while let Some(caller) = open.pop() {
        let tokens = bodies
            .iter()
            .filter(|it| it.0 == caller)
            .flat_map(|it| unit.tokens_of(it.1).windows(2));
        for near in tokens {
            let token = &near[0];
            if is_wanted(near) {
                return true;
            }
            if !seen.contains(&token.text) && bodies.iter().any(|it| it.0 == token.text) {
                seen.push(token.text);
                open.push(token.text);
            }
        }
    }
    false
}

/// The name of the function that takes the place of one with a contract.
pub(crate) fn stand_in(function: &str) -> String {
    format!("__contract_{function}")
}

/// Makes all uses of a function in a unit denote its stand-in.
fn redirect(unit: &mut Unit<'_>, function: &str) {
    let Some(first) = declarations(unit).find(|it| it.name == function) else { return };
    let (name, range) = (stand_in(function), header(unit, first));
    let storage = if first.is_static { "static" } else { "" };
    let (offset, prototype) = match first.is_definition {
        true => {
            (unit.tokens[range.start].start, format!("{storage} {};", renamed(unit, first, &name)))
        }
        false => (
            tokens::end(&unit.tokens[range.end]),
            format!("{storage} __typeof__({function}) {name};"),
        ),
    };
    let hidden = hiding_scopes(unit, function);
    let uses = unit.ast.exprs.iter().filter(|(expr, (start, _))| {
        matches!(expr, Expr::Ident(used) if *used == function)
            && !hidden.iter().any(|it| (it.0..it.1).contains(start))
    });
    let starts = Vec::from_iter(
        uses.map(|(_, range)| {
            unit.tokens[unit.token_at(range.0 as usize)..]
                .iter()
                .find(|it| it.text == function)
                .map_or(0, |it| it.start)
        })
        .unique(),
    );
    unit.insert(offset, &prototype);
    starts.into_iter().for_each(|start| unit.replace(start..start + function.len(), &name));
}

/// The ranges in which a parameter or a local variable has the name of a function.
fn hiding_scopes(unit: &Unit<'_>, function: &str) -> Vec<(u32, u32)> {
    let hides =
        |it: &Declarator<'_>| !it.is_function() && it.name().is_some_and(|it| it.0 == function);
    let by_parameters = unit.ast.items.iter().filter_map(|item| match item {
        Item::Function { declarator, range, .. } => {
            declarator.params()?.iter().any(|it| hides(&it.declarator)).then_some(*range)
        }
        Item::Decl(_) => None,
    });
    let by_locals = unit.ast.stmts.iter().filter_map(|(stmt, (_, end))| {
        let inner = match stmt {
            Stmt::Block(inner) | Stmt::Case(_, inner) => &inner[..],
            Stmt::For { init, .. } => init.as_slice(),
            _ => return None,
        };
        let declares = |&&it: &&_| matches!(unit.ast.stmt(it), Stmt::Decl(decl) if decl.items.iter().any(|it| hides(&it.0)));
        inner.iter().find(declares).map(|&it| (unit.ast.stmt_range(it).0, *end))
    });
    by_parameters.chain(by_locals).collect()
}

/// The functions that have a contract and a definition, in alphabetical order.
pub(crate) fn enforceable(units: &[Unit<'_>]) -> Result<Vec<String>, LoadError> {
    let all = selected(units, &Selection { replaces_all: true, ..Selection::default() })?;
    let definitions = units.iter().flat_map(declarations).filter(|it| it.is_definition);
    let defined = Vec::from_iter(definitions.map(|it| it.name));
    let names = all.into_iter().map(|(used, _)| used.function);
    Ok(names.filter(|name| defined.contains(&name.as_str())).sorted().collect())
}

/// The selected functions, each with whether it is enforced.
pub(crate) fn selected(
    units: &[Unit<'_>],
    selection: &Selection,
) -> Result<Vec<(Use, bool)>, LoadError> {
    let enforced = selection.enforced.iter().map(|used| (used.clone(), true));
    let mut all =
        Vec::from_iter(enforced.chain(selection.replaced.iter().map(|used| (used.clone(), false))));
    for unit in units {
        let found = contracts(unit).map_err(|error| unit.locate(error))?;
        all.extend(
            found
                .iter()
                .filter(|_| selection.replaces_all)
                .map(|it| (it.declaration.name.into(), false)),
        );
        all.extend(found.iter().flat_map(|it| it.group.obeyed()).map(|name| (name.into(), false)));
    }
    Ok(all.into_iter().unique_by(|(used, _)| used.function.clone()).collect())
}

/// A contract as one unit has it.
#[derive(Clone)]
struct Occurrence {
    unit: usize,
    place: cfa::Location,
    text: String,
}

impl Occurrence {
    /// Whether another unit has it from the same header. Macros may still name its variables differently.
    fn is_shared_with(&self, other: &Self) -> bool {
        let [file, other_file] = [self, other].map(|it| Path::new(&it.place.file).file_name());
        self.unit != other.unit && file == other_file && self.place.line == other.place.line
    }
}

/// Fails if a function has contracts that differ, or if several have the name that is enforced.
fn check_unique(units: &[Unit<'_>], name: &str, is_enforced: bool) -> Result<(), LoadError> {
    let mut first_in_scope = BTreeMap::new();
    for (index, unit) in units.iter().enumerate() {
        let is_static = declarations(unit).any(|it| it.name == name && it.is_static);
        let scope = (is_static && !is_enforced).then_some(index);
        let found = contracts(unit).map_err(|error| unit.locate(error))?;
        for Contract { group, .. } in found.iter().filter(|it| it.declaration.name == name) {
            let text = group.clauses.iter().map(|it| tokens::text(&it.tokens)).collect();
            let own = Occurrence { unit: index, place: unit.location(group.start()), text };
            let first = first_in_scope.entry(scope).or_insert_with(|| own.clone());
            let (what, remedy) = if first.is_shared_with(&own) {
                continue;
            } else if is_static && first.unit != index {
                (format!("static function '{name}' to enforce"), "verify the files apart")
            } else if first.text != own.text {
                (format!("contract of '{name}'"), "keep one")
            } else {
                continue;
            };
            let construct = format!("a second {what}, after that at {}", first.place);
            return Err(unit.locate(ParseError::new(group.start() as u32, construct, remedy)));
        }
    }
    Ok(())
}

/// Fails if the program uses a name that generated code may have.
pub(crate) fn check_names(units: &[Unit<'_>], selection: &Selection) -> Result<(), LoadError> {
    let all = selected(units, selection)?;
    let stand_ins = BTreeSet::from_iter(all.iter().map(|(used, _)| stand_in(&used.function)));
    // `<cpa.h>` calls this intrinsic.
    let is_reserved = |name: &str| {
        (name.starts_with("__cpa_") && name != "__cpa_unsupported") || stand_ins.contains(name)
    };
    for unit in units {
        let clauses = unit.groups.iter().flat_map(|group| &group.clauses);
        let mut words = unit.tokens.iter().chain(clauses.flat_map(|clause| &clause.tokens));
        if let Some(token) = words.find(|token| is_reserved(token.text)) {
            let construct = format!("the name '{}', which contracts reserve", token.text);
            return Err(unit.locate(ParseError::new(token.start as u32, construct, "rename it")));
        }
    }
    Ok(())
}

/// Enforces and replaces the selected functions.
pub(crate) fn apply(
    units: &mut [Unit<'_>],
    selection: &Selection,
    options: &mut Options,
    notes: &mut Vec<String>,
) -> Result<(), LoadError> {
    let defines = |unit: &Unit<'_>, name: &str| {
        declarations(unit).any(|it| it.is_definition && it.name == name)
    };
    for unit in units.iter_mut() {
        crate::predicates::define(unit);
        options.contract_state.extend(crate::target_functions::define(unit));
    }
    options.contract_state.push("__cpa_is_active".into());
    let mut calls = Vec::new();
    for (used, is_enforced) in selected(units, selection)? {
        let Use { function, contract: name } = &used;
        if is_enforced && !units.iter().any(|unit| defines(unit, function)) {
            return Err(LoadError::Substitution(format!(
                "no file defines '{function}', whose contract is to be enforced"
            )));
        }
        check_unique(units, name, is_enforced)?;
        let has_contract = |unit: &Unit<'_>| {
            contracts(unit).is_ok_and(|all| all.iter().any(|it| it.declaration.name == name))
        };
        let is_implicit = is_enforced && function == name && !units.iter().any(has_contract);
        if is_implicit {
            notes.push(format!("'{name}' has no contract; it is checked against the empty one, which lets it write nothing"));
        }
        let empty = Group { clauses: Vec::new(), is_in_function: false };
        let (mut has_external, mut has_any) = (false, false);
        // The unit with the definition comes first.
        let order = (0..units.len()).sorted_by_key(|&at| !defines(&units[at], function));
        for at in order {
            let unit = &units[at];
            let is_static =
                declarations(unit).find(|it| it.name == function).is_some_and(|it| it.is_static);
            let mut found = contracts(unit).map_err(|error| unit.locate(error))?;
            let definitions = declarations(unit).filter(|it| is_implicit && it.is_definition);
            found.extend(definitions.map(|declaration| Contract {
                unit,
                declaration,
                group: &empty,
            }));
            let Some(contract) = found.iter().rfind(|it| it.declaration.name == name) else {
                continue;
            };
            if !is_static && std::mem::replace(&mut has_external, true) {
                continue;
            }
            let generated =
                generate(units, &options.entry, contract, &used, is_enforced, is_static)
                    .map_err(|error| unit.locate(error))?;
            let test = contract.define_global_test(units, function);
            let claim = cfa::Contract {
                function: function.as_str().into(),
                owner: name.as_str().into(),
                digest: contract.digest().into(),
            };
            let role = if is_enforced {
                FunctionRole::Enforcement(claim)
            } else {
                FunctionRole::Replacement(claim)
            };
            options.stand_ins.push((stand_in(function), role));
            calls.extend(generated.call.filter(|_| !has_any).map(|call| (at, call)));
            has_any = true;
            let unit = &mut units[at];
            unit.appendix += &test;
            unit.appendix += &generated.text;
            unit.has_frames |= is_enforced;
            if is_static {
                redirect(unit, function);
            }
        }
        if !has_any {
            return Err(LoadError::Substitution(format!(
                "no file has a contract of '{name}'; check its name, and the macros that contracts depend on"
            )));
        }
        for unit in units.iter_mut().filter(|_| has_external) {
            if declarations(unit).find(|it| it.name == function).is_some_and(|it| !it.is_static) {
                redirect(unit, function);
            }
        }
    }
    let is_enforced = selection.enforced.iter().any(|used| used.function == options.entry);
    let is_missing = options.entry == "main" && !units.iter().any(|unit| defines(unit, "main"));
    match &calls[..] {
        [(at, call)] if is_enforced || is_missing => {
            units[*at].appendix += &format!("\nvoid {ENTRY}(void) {call}");
            options.entry = ENTRY.into();
        }
        [_, _, ..] if is_enforced || is_missing => {
            return Err(LoadError::Substitution(
                "without a harness, only one contract can be enforced in a run".into(),
            ));
        }
        _ if calls.is_empty() || !units.iter().any(|it| it.appendix.contains("__cpa_allocate")) => {
        }
        _ => notes.push(
            "is_fresh gives an enforced function a new object, whichever its caller passes".into(),
        ),
    }
    options.nondet_static |= !calls.is_empty();
    Ok(())
}
