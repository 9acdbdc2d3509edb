// SPDX-License-Identifier: Apache-2.0
//! Finds the functions of firmware that may be interrupt handlers although nothing says so.
//!
//! On Arm and RISC-V a handler is an ordinary `void (void)` function, which only the vector table
//! names. Without that table, proofs take each such function for a handler if nothing names it, and it
//! uses something volatile or atomic or is named like a handler. A wrong guess gives no wrong verdict,
//! since a violation that needs the function is only possible.
//!
//! The search is lexical, because it decides which bodies are parsed.

use std::collections::{BTreeMap, BTreeSet};

use c_syntax::{Token, tokenize};
use cfa::firmware::{Handler, Origin, is_vector_section};
use cfa::{Architecture, Options, Source};

/// The parts of names by which vendors and authors mark handlers, in lower case.
const MARKS: [&str; 2] = ["handler", "isr"];

/// The attributes of functions that run without a call in some other way.
const ROLES: [&str; 6] = ["constructor", "destructor", "interrupt", "signal", "isr", "naked"];

/// The handlers to add to the vectors of `options`. The `stubs` replace other functions.
pub(crate) fn find(sources: &[Source], options: &Options, stubs: &[&str]) -> Vec<Handler> {
    let Options { machine, firmware, entry, .. } = options;
    let is_bare = !machine.is_linux
        && matches!(machine.architecture, Architecture::Arm | Architecture::RiscV);
    if !is_bare || firmware.reset.is_some() {
        return Vec::new();
    }
    let mut program = Outline::default();
    sources.iter().for_each(|source| program.add(&source.text));
    if program.has_vector_table || !program.reached_from(entry).contains("main") {
        return Vec::new();
    }
    let known = firmware.handlers.iter().chain(&firmware.vectors).map(|it| &*it.name);
    program.named.extend(known.chain(firmware.startup_calls.iter().map(String::as_str)));
    program.named.extend(stubs.iter().chain(&c_rtos::PROCEDURES));
    let may_be_handler = |name: &&&str| {
        let (reached, lower) = (program.reached_from(name), name.to_ascii_lowercase());
        !reached.contains("main")
            && (!reached.is_disjoint(&program.volatile)
                || MARKS.iter().any(|it| lower.contains(it)))
    };
    let handler = |&name: &&str| {
        let core = board::CORE_HANDLERS.into_iter().find(|&(core, _)| core == name);
        match core.filter(|_| machine.architecture == Architecture::Arm) {
            Some((_, irq)) => Handler::of_vector(name.into(), irq, Origin::Uncalled),
            None => {
                Some(Handler { name: name.into(), origin: Origin::Uncalled, ..Handler::default() })
            }
        }
    };
    program
        .procedures
        .difference(&program.named)
        .filter(may_be_handler)
        .filter_map(handler)
        .collect()
}

/// Removes from the `vectors` those of [`find`] that one of the `texts` names.
pub(crate) fn drop_named_in(texts: &[&str], vectors: &mut Vec<Handler>) {
    let is_named = |name: &str| texts.iter().any(|text| words(text).any(|word| word == name));
    vectors.retain(|it| it.origin != Origin::Uncalled || !is_named(&it.name));
}

fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|c: char| !c.is_ascii_alphanumeric() && c != '_').filter(|word| !word.is_empty())
}

/// What the words of a program say about its functions.
#[derive(Default)]
struct Outline<'t> {
    /// The words in the body of each function.
    bodies: BTreeMap<&'t str, BTreeSet<&'t str>>,
    /// The `void (void)` functions with a definition and external linkage.
    procedures: BTreeSet<&'t str>,
    /// The words in bodies and initialisers, and the functions that have one of the [`ROLES`].
    named: BTreeSet<&'t str>,
    /// The two qualifiers, and the variables, members and types that are declared with one.
    volatile: BTreeSet<&'t str>,
    has_vector_table: bool,
}

impl<'t> Outline<'t> {
    fn add(&mut self, text: &'t str) {
        self.volatile.extend(["volatile", "__volatile__", "_Atomic"]);
        let tokens = tokenize(text);
        let code = tokens.iter().map(|Token { text, .. }| *text).filter(|it| !it.starts_with('#'));
        let tokens = Vec::from_iter(code);
        self.has_vector_table |= tokens.windows(3).any(
            |it| matches!(it, ["section" | "__section__", "(", name] if is_vector_section(name)),
        );
        let (mut start, mut at) = (0, 0);
        while let Some(&token) = tokens.get(at) {
            let (head, end) = (&tokens[start..at], end_of_group(&tokens, at));
            if token == ";" {
                self.declare(head);
                start = end;
            } else if token == "{"
                && let Some(name) = function_name(head).filter(|_| head.ends_with(&[")"]))
            {
                self.define(head, name, &tokens[at..end]);
                start = end;
            }
            at = end;
        }
    }

    /// Adds a declaration at file scope, without its `;`.
    fn declare(&mut self, tokens: &[&'t str]) {
        let initialiser = tokens.iter().skip_while(|&&it| it != "=");
        self.named.extend(initialiser.flat_map(|it| words(it)));
        if let Some(name) = function_name(tokens) {
            return self.note_attributes(tokens, name);
        }
        for declaration in tokens.split(|&it| it == ";" || it == "{") {
            if declaration.iter().any(|it| self.volatile.contains(it)) {
                let next = declaration.iter().skip(1).chain([&";"]);
                let ends_name =
                    |next| matches!(next, ";" | "," | "[" | "=" | ":" | "__attribute__");
                let names = declaration.iter().zip(next).filter(|(_, next)| ends_name(**next));
                self.volatile.extend(names.map(|(name, _)| *name).filter(|it| is_identifier(it)));
            }
        }
    }

    /// Adds a function whose name is at the position `name` of its `head`.
    fn define(&mut self, head: &[&'t str], name: usize, body: &[&'t str]) {
        self.note_attributes(head, name);
        let (specifiers, parameters) = (&head[..name], &head[name + 1..]);
        if matches!(parameters, ["(", ")"] | ["(", "void", ")"])
            && specifiers.contains(&"void")
            && !specifiers.iter().any(|it| matches!(*it, "static" | "*") || it.contains("inline"))
        {
            self.procedures.insert(head[name]);
        }
        let used = BTreeSet::from_iter(body.iter().copied());
        // Assembly names functions in strings.
        let has_assembly = used.iter().any(|it| it.trim_matches('_') == "asm");
        self.named.extend(used.iter().filter(|_| has_assembly).flat_map(|it| words(it)));
        self.named.extend(&used);
        self.bodies.entry(head[name]).or_default().extend(used);
    }

    fn note_attributes(&mut self, head: &[&'t str], name: usize) {
        let is_role = |pair: &[&str]| {
            matches!(pair[0], "(" | "," | ":" | "::") && ROLES.contains(&pair[1].trim_matches('_'))
        };
        self.named.extend(head.windows(2).any(is_role).then_some(head[name]));
    }

    /// The `function`, and the words in it and in the functions that it names, directly or not.
    fn reached_from<'n>(&self, function: &'n str) -> BTreeSet<&'n str>
    where
        't: 'n,
    {
        let (mut reached, mut open) = (BTreeSet::new(), vec![function]);
        while let Some(word) = open.pop() {
            if reached.insert(word) {
                open.extend(self.bodies.get(word).into_iter().flatten());
            }
        }
        reached
    }
}

fn is_identifier(token: &str) -> bool {
    token.starts_with(|first: char| first.is_ascii_alphabetic() || first == '_')
}

/// The position after the token `at`, or after the brackets that it opens.
fn end_of_group(tokens: &[&str], at: usize) -> usize {
    let mut depth = 0usize;
    let closes = |token: &&str| {
        match *token {
            "(" | "[" | "{" => depth += 1,
            ")" | "]" | "}" => depth = depth.saturating_sub(1),
            _ => {}
        }
        depth == 0
    };
    tokens[at..].iter().position(closes).map_or(tokens.len(), |length| at + length + 1)
}

/// The position of the name, if a declaration is that of a function.
fn function_name(tokens: &[&str]) -> Option<usize> {
    let mut at = 0;
    while let [word, next, rest @ ..] = &tokens[at..] {
        let is_keyword =
            matches!(word.trim_matches('_'), "attribute" | "Atomic" | "Alignas" | "typeof");
        match (*word, *next) {
            ("=" | "{", _) => return None,
            (_, "(") if is_identifier(word) && !is_keyword && rest.first() != Some(&"*") => {
                return Some(at);
            }
            _ => at = end_of_group(tokens, at),
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;

    fn handlers(text: &str) -> Vec<String> {
        let machine = cfa::MachineModel {
            is_linux: false,
            architecture: Architecture::Arm,
            ..cfa::MachineModel::ILP32
        };
        let source = Source { name: "a.c".into(), text: format!("{text} int main(void) {{}}") };
        let found = find(&[source], &Options { machine, ..Options::default() }, &[]);
        found.into_iter().map(|handler| handler.name).collect()
    }

    #[test]
    fn a_procedure_that_nothing_names_is_a_handler_if_it_uses_something_volatile() {
        let text = "typedef volatile int flag; flag set; struct __attribute__((packed)) { volatile int at; int n; } ring;
            static void step(void) { ring.at++; } void a(void) { step(); } void b() { set = 1; }
            void plain(void) { ring.n++; } void tim_isr(void) { ring.n++; } void with(int x) { set = x; }";
        assert_eq!(handlers(text), ["a", "b", "tim_isr"]);
    }

    #[test]
    fn an_unused_function_of_a_kernel_is_none() {
        let text = "volatile int n; void vTaskStartScheduler(void) { n++; } void vTimerInterrupt(void) { n++; }";
        assert_eq!(handlers(text), ["vTimerInterrupt"]);
    }

    #[test]
    fn functions_that_run_in_other_ways_are_none() {
        let text = "volatile int n; void a(void) { n++; } void (*table[])(void) = { a };
            void b(void) __attribute__((constructor)); void b(void) { n++; }
            __attribute__((interrupt)) void c(void) { n++; } void start(void) { n = 0; main(); }";
        assert!(handlers(text).is_empty());
        let table = r#"void a_isr(void) {} int table[2] __attribute__((section(".isr_vector")));"#;
        assert!(handlers(table).is_empty());
    }
}
