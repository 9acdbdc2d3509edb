// SPDX-License-Identifier: Apache-2.0
//! A driver as a tree whose choices are explicit, and its text.
//!
//! No choice depends on a result of the library, except that a failure may end the driver. The
//! chosen values alone therefore determine the calls of an execution, which `replay` relies on.

use c_syntax::tokens::tokenize;
use itertools::Itertools;

use crate::unit::is_member;

/// The size of a buffer in bytes: `factor * variable + extra`.
#[derive(Clone, PartialEq)]
pub(super) struct Size {
    pub(super) factor: u32,
    pub(super) variable: Option<String>,
    pub(super) extra: u32,
}

impl Size {
    fn text(&self) -> String {
        let product = match (&self.variable, self.factor) {
            (None, factor) => factor.to_string(),
            (Some(variable), 1) => variable.clone(),
            (Some(variable), factor) => format!("{factor} * (size_t){variable}"),
        };
        if self.extra == 0 { product } else { format!("{product} + {}", self.extra) }
    }
}

/// The definition of a variable with any value.
#[derive(Clone, PartialEq)]
pub(super) struct Number {
    pub(super) name: String,
    pub(super) declaration: String,
    /// The end of the name of the `cpa_nondet_` function.
    pub(super) source: &'static str,
    pub(super) is_address_taken: bool,
}

/// A `target` is a declaration or a variable, to which the statement assigns a new object.
#[derive(Clone, PartialEq)]
pub(super) enum Statement {
    /// Code without choices.
    Line(String),
    /// A line that calls the library.
    Call(String),
    Assume(String),
    Number(Number),
    Bytes {
        target: String,
        size: Size,
    },
    String {
        target: String,
        max_length: u32,
    },
    Block(Vec<Statement>),
    /// Any one of several blocks.
    Choice(Vec<Vec<Statement>>),
    /// Any number of repetitions.
    Loop(Vec<Statement>),
    Repeat {
        count: usize,
        body: Vec<Statement>,
    },
}

/// Any one of the `cases`, of which there may be just one or none.
pub(super) fn choice(cases: Vec<Vec<Statement>>) -> Vec<Statement> {
    if cases.len() > 1 { vec![Statement::Choice(cases)] } else { cases.concat() }
}

/// A definition at file scope.
pub(super) struct Helper {
    pub(super) name: String,
    /// The definition, or only the head of a function that has a `least_result`.
    pub(super) text: String,
    /// For a function that returns any number up to 1, the least of them.
    pub(super) least_result: Option<i8>,
}

/// One way to use the library, from the start of the program to its end.
pub(super) struct Scenario {
    /// The name of its function, if the driver has several scenarios.
    pub(super) name: String,
    pub(super) body: Vec<Statement>,
}

pub(super) struct Program {
    pub(super) helpers: Vec<Helper>,
    pub(super) scenarios: Vec<Scenario>,
}

impl Program {
    pub(super) fn text(&self) -> String {
        let mut parts =
            Vec::from_iter(self.helpers.iter().map(|helper| match helper.least_result {
                None => helper.text.clone(),
                Some(least) => format!(
                    "{} {{\n  int result = cpa_nondet_int();\n  \
                 return result > 0 ? 1 : result < 0 ? {least} : 0;\n}}",
                    helper.text
                ),
            }));
        let main = if let [only] = &self.scenarios[..] {
            only.body.clone()
        } else {
            for Scenario { name, body } in &self.scenarios {
                parts.push(function(&format!("static int {name}(void)"), body));
            }
            choice(
                self.scenarios
                    .iter()
                    .map(|it| vec![Statement::Line(format!("{}();", it.name))])
                    .collect(),
            )
        };
        parts.push(function("int main(void)", &main));
        let code = parts.join("\n\n");
        let headers = [("", "cpa.h"), ("fopen(", "stdio.h"), ("strlen(", "string.h")];
        let needed = headers.iter().filter(|(call, _)| code.contains(call));
        format!(
            "{}\n\n{code}\n",
            needed.map(|(_, header)| format!("#include <{header}>")).join("\n")
        )
    }
}

/// The definition of a function that returns 0.
pub(super) fn function(head: &str, body: &[Statement]) -> String {
    let mut body = lines(body);
    body.push("return 0;".into());
    braced(head, body).join("\n")
}

fn braced(head: &str, body: Vec<String>) -> Vec<String> {
    let mut lines = vec![format!("{head} {{").trim_start().to_owned()];
    lines.extend(body.into_iter().map(|line| format!("  {line}")));
    lines.push("}".into());
    lines
}

fn lines(statements: &[Statement]) -> Vec<String> {
    statements.iter().flat_map(Statement::lines).collect()
}

impl Statement {
    /// Whether the statement may declare a variable, and so needs a block of its own.
    fn is_declaration(&self) -> bool {
        match self {
            Self::Line(text) | Self::Call(text) => {
                let target = text.split_once(" = ").map(|(target, _)| target);
                !text.starts_with("if ") && target.is_some_and(|target| target.contains(' '))
            }
            Self::Number(_) | Self::Bytes { .. } | Self::String { .. } => true,
            Self::Assume(_)
            | Self::Block(_)
            | Self::Choice(_)
            | Self::Loop(_)
            | Self::Repeat { .. } => false,
        }
    }

    fn lines(&self) -> Vec<String> {
        match self {
            Self::Line(text) | Self::Call(text) => vec![text.clone()],
            Self::Assume(condition) => vec![format!("cpa_assume({condition});")],
            Self::Number(it) => vec![format!("{} = cpa_nondet_{}();", it.declaration, it.source)],
            Self::Bytes { target, size } => {
                vec![format!("{target} = cpa_nondet_buffer({});", size.text())]
            }
            Self::String { target, max_length } => {
                vec![format!("{target} = cpa_nondet_string({max_length});")]
            }
            Self::Block(body) if !body.iter().any(Self::is_declaration) => lines(body),
            Self::Block(body) => braced("", lines(body)),
            Self::Choice(cases) => switch(cases),
            Self::Repeat { count, body } => {
                braced(&format!("for (int times = 0; times < {count}; times++)"), lines(body))
            }
            Self::Loop(body) => braced("while (cpa_nondet_bool())", lines(body)),
        }
    }
}

/// A `switch` whose last case is the default.
fn switch(cases: &[Vec<Statement>]) -> Vec<String> {
    let mut result = vec!["switch (cpa_nondet_int()) {".to_owned()];
    for (number, case) in cases.iter().enumerate() {
        let label =
            if number + 1 == cases.len() { "default:".into() } else { format!("case {number}:") };
        let mut body = lines(case);
        if let [only] = &body[..] {
            result.push(format!("{label} {only} break;"));
        } else {
            body.push("break;".into());
            result.extend(braced(&label, body));
        }
    }
    result.push("}".into());
    result
}

/// Replaces the variables in C code for which `value` has a text.
pub(super) fn substitute(code: &str, value: impl Fn(&str) -> Option<String>) -> String {
    let (tokens, mut result) = (tokenize(code), code.to_owned());
    for (at, token) in tokens.iter().enumerate().rev() {
        if let Some(text) = value(token.text).filter(|_| !is_member(&tokens, at)) {
            result.replace_range(token.start..token.start + token.text.len(), &text);
        }
    }
    result
}
