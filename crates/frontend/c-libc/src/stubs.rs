// SPDX-License-Identifier: Apache-2.0
//! The models that a test harness puts in place of the system's functions, so that an execution reads
//! the inputs of a counterexample.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write;

use cfa::Program;

use crate::names;
use crate::selection::{FILE, callees, declaration, defined_name};

/// The C models that a test harness defines in place of the system's library functions, so that
/// they deliver the inputs of a counterexample.
#[derive(Default)]
pub struct Stubs {
    /// The C definitions of the models, with their helpers.
    pub text: String,
    /// The names of all functions that `text` defines.
    pub functions: Vec<String>,
}

/// The linked models that deliver inputs, directly or not, and their helpers.
///
/// They are hidden from shared libraries, whose calls the counterexample does not have.
pub fn reading_functions(program: &Program) -> Stubs {
    let Some(library) = program.checked.sources.iter().find(|source| source.name == FILE) else {
        return Stubs::default();
    };
    let (declarations, definitions) = library.text.split_once("\n\n").unwrap_or_default();
    let own =
        program.funcs.iter().filter(|func| func.body.is_some() && !program.is_users(func.span));
    let names: BTreeSet<&str> = own.map(|func| &*func.name).collect();
    let used = definitions.split("\n\n").filter_map(|text| {
        Some((defined_name(text).filter(|name| names.contains(name))?, text.trim()))
    });
    // Over-approximations are not executable, and the compiler has its own builtins.
    let used: BTreeMap<&str, &str> = used
        .filter(|(name, text)| !text.contains("__unmodelled") && !name.starts_with("__builtin_"))
        .collect();
    let found = reading(&used);
    if found.is_empty() {
        return Stubs::default();
    }
    let mut text = String::new();
    for structure in declarations.lines().filter(|line| line.ends_with("};")) {
        let _ = writeln!(text, "{structure}");
    }
    let called: BTreeSet<&str> = found.iter().flat_map(|name| callees(used[name])).collect();
    for (name, definition) in
        used.iter().filter(|(name, _)| called.contains(*name) || found.contains(*name))
    {
        if found.contains(name) {
            text += "__attribute__((visibility(\"hidden\"))) ";
        }
        text += &declaration(definition);
    }
    for name in &found {
        let _ = writeln!(text, "\n{}", used[name]);
        // Headers may redirect a function to its variant for large files.
        let variant = format!("{name}64");
        if names::is_function(&variant) && !found.contains(&*variant) {
            let _ = writeln!(
                text,
                "__typeof__({name}) {variant} __attribute__((alias(\"{name}\"), visibility(\"hidden\")));"
            );
        }
    }
    Stubs { text, functions: found.into_iter().map(String::from).collect() }
}

/// The definitions that read an input or use `__touch`, their callers, and the helpers that those call.
fn reading<'t>(definitions: &BTreeMap<&'t str, &'t str>) -> BTreeSet<&'t str> {
    let is_replaced = |text: &str| text.contains("__VERIFIER_nondet") || text.contains("__touch");
    let direct = definitions.iter().filter(|(_, text)| is_replaced(text));
    let mut found: BTreeSet<&str> = direct.map(|(name, _)| *name).collect();
    loop {
        let reads = |text: &str| callees(text).any(|word| found.contains(word));
        let is_needed = |name: &str| {
            name.starts_with("__")
                && found.iter().any(|other| callees(definitions[other]).any(|word| word == name))
        };
        let more: Vec<&str> = (definitions.iter())
            .filter(|(name, text)| !found.contains(**name) && (reads(text) || is_needed(name)))
            .map(|(name, _)| *name)
            .collect();
        if more.is_empty() {
            return found;
        }
        found.extend(more);
    }
}
