// SPDX-License-Identifier: Apache-2.0
//! Specialises a driver to one execution: loops are unrolled, and choices become constants.

use std::collections::{BTreeMap, VecDeque};

use c_syntax::tokens::tokenize;
use cfa::FloatTy;
use itertools::Itertools;

use super::statements::{self, Helper, Number, Program, Size, Statement, substitute};

/// The functions of `<cpa.h>` that choose values for a driver.
const INPUT_FUNCTIONS: [&str; 2] = ["cpa_make_symbolic", "cpa_nondet_string"];
/// From this length on, a run of equal bytes is written as a call of `memset`.
const LONG_RUN: usize = 16;

/// Something that an execution depends on.
#[derive(Clone, Debug)]
pub enum Event {
    /// A `cpa_nondet_` function returns a value.
    Choice {
        /// The function that has asked for the value.
        caller: String,
        /// The value; for a floating-point number, its bits.
        value: i128,
    },
    /// The environment does something unusual, given as a clause such as "an allocation fails".
    Remark(String),
}

/// The lines of a program that makes the calls of the execution with these `events`.
pub(super) fn program(driver: &Program, events: &[Event]) -> Vec<String> {
    let is_in_scenario = |event: &&Event| match event {
        Event::Choice { caller, .. } => {
            caller == "main"
                || INPUT_FUNCTIONS.contains(&caller.as_str())
                || driver.scenarios.iter().any(|it| it.name == *caller)
        }
        Event::Remark(_) => true,
    };
    let own = events.iter().filter(is_in_scenario).collect();
    let mut replay = Replay { events: own, numbers: BTreeMap::new(), has_ended: false };
    let scenario = match &driver.scenarios[..] {
        [only] => Some(only),
        several => replay.select(several),
    };
    let body = scenario.map(|it| replay.block(&it.body)).unwrap_or_default();
    let mut text = statements::function("int main(void)", &body);
    for helper in driver.helpers.iter().rev() {
        if tokenize(&text).iter().any(|token| token.text == helper.name) {
            text = format!("{}\n{text}", definition(helper, events));
        }
    }
    text.lines().map(String::from).collect()
}

/// The definition of a helper, which repeats its results if it chooses them.
fn definition(helper: &Helper, events: &[Event]) -> String {
    let Some(least) = helper.least_result else { return helper.text.clone() };
    let results = events.iter().filter_map(|event| match event {
        Event::Choice { caller, value } if *caller == helper.name => {
            Some((*value).clamp(least.into(), 1))
        }
        Event::Choice { .. } | Event::Remark(_) => None,
    });
    let results = Vec::from_iter(results);
    if results.iter().all_equal() {
        return format!("{} {{ return {}; }}", helper.text, results.first().unwrap_or(&0));
    }
    let results = results.iter().join(", ");
    format!(
        "{} {{\n  static int calls, results[] = {{{results}}};\n  return results[calls++];\n}}",
        helper.text
    )
}

/// The value of a variable of the driver.
#[derive(Clone)]
struct Value {
    number: i128,
    /// The constant that replaces the variable, unless its address is taken.
    literal: Option<String>,
}

struct Replay<'e> {
    events: VecDeque<&'e Event>,
    numbers: BTreeMap<String, Value>,
    /// Whether the driver has needed a value that the execution no longer chose.
    has_ended: bool,
}

impl Replay<'_> {
    fn next_value(&mut self) -> Option<i128> {
        loop {
            if let Event::Choice { value, .. } = self.events.pop_front()? {
                return Some(*value);
            }
        }
    }

    /// The case that a `switch` takes. The last is the default.
    fn select<'c, T>(&mut self, cases: &'c [T]) -> Option<&'c T> {
        usize::try_from(self.next_value()?).ok().and_then(|at| cases.get(at)).or(cases.last())
    }

    fn block(&mut self, body: &[Statement]) -> Vec<Statement> {
        let (outer, mut result) = (self.numbers.clone(), Vec::new());
        for statement in body {
            if self.has_ended || self.statement(statement, &mut result).is_none() {
                self.has_ended = true;
                break;
            }
        }
        self.numbers = outer;
        result
    }

    /// Appends what `statement` does to `result`. `None` if the execution has ended before.
    fn statement(&mut self, statement: &Statement, result: &mut Vec<Statement>) -> Option<()> {
        match statement {
            Statement::Assume(_) => {}
            Statement::Line(text) => result.push(Statement::Line(self.with_values(text))),
            Statement::Call(text) => {
                result.push(Statement::Line(self.with_values(text) + &self.remarks()))
            }
            Statement::Number(variable) => {
                let number = self.next_value()?;
                let mut literal = Some(literal(variable, number));
                if let Some(value) = literal.take_if(|_| variable.is_address_taken) {
                    result.push(Statement::Line(format!("{} = {value};", variable.declaration)));
                }
                self.numbers.insert(variable.name.clone(), Value { number, literal });
            }
            Statement::Bytes { target, size } => {
                let bytes = self.bytes(self.size(size)?)?;
                result.push(Statement::Line(format!("{target} = {};", buffer(&bytes))));
            }
            Statement::String { target, .. } => {
                let length = self.next_value()?;
                result
                    .push(Statement::Line(format!("{target} = {};", string(&self.bytes(length)?))));
            }
            Statement::Block(body) => result.push(Statement::Block(self.block(body))),
            Statement::Choice(cases) => {
                let case = self.select(cases)?;
                result.push(Statement::Block(self.block(case)));
            }
            Statement::Loop(body) => {
                let mut iterations = Vec::new();
                while self.next_value().is_some_and(|again| again != 0) {
                    iterations.push(self.block(body));
                }
                result.extend(iterations.into_iter().dedup_with_count().map(|(count, body)| {
                    match count {
                        1 => Statement::Block(body),
                        _ => Statement::Repeat { count, body },
                    }
                }));
            }
            Statement::Repeat { .. } => {
                unreachable!("only a replay repeats a fixed number of times")
            }
        }
        Some(())
    }

    fn with_values(&self, code: &str) -> String {
        substitute(code, |name| self.numbers.get(name)?.literal.clone())
    }

    /// A comment on what the environment does before the next choice; empty if it does nothing.
    fn remarks(&mut self) -> String {
        let mut remarks = Vec::new();
        while let Some(Event::Remark(text)) = self.events.front() {
            remarks.push(text);
            self.events.pop_front();
        }
        if remarks.is_empty() {
            String::new()
        } else {
            format!(" // {}", remarks.iter().unique().join(", "))
        }
    }

    fn size(&self, size: &Size) -> Option<i128> {
        let count = match &size.variable {
            Some(name) => self.numbers.get(name)?.number,
            None => 1,
        };
        Some(i128::from(size.factor) * count + i128::from(size.extra))
    }

    fn bytes(&mut self, count: i128) -> Option<Vec<u8>> {
        (0..count).map(|_| self.next_value().map(|value| value as u8)).collect()
    }
}

fn literal(variable: &Number, value: i128) -> String {
    match variable.source {
        "float" => cfa::floats::decimal(FloatTy::F32, value),
        "double" => cfa::floats::decimal(FloatTy::F64, value),
        _ if value > i64::MAX.into() => format!("{value}u"),
        _ if value == i64::MIN.into() => format!("({} - 1)", value + 1),
        _ => value.to_string(),
    }
}

/// An expression that allocates exactly these bytes.
fn buffer(bytes: &[u8]) -> String {
    let size = bytes.len();
    let run = bytes.iter().rev().take_while(|&byte| Some(byte) == bytes.last()).count();
    let (memory, start) = match bytes.last() {
        Some(0) => (format!("calloc({size}, 1)"), &bytes[..size - run]),
        Some(byte) if run >= LONG_RUN => {
            (format!("memset(malloc({size}), {byte}, {size})"), &bytes[..size - run])
        }
        _ => (format!("malloc({size})"), bytes),
    };
    if start.is_empty() {
        memory
    } else {
        format!("memcpy({memory}, {}, {})", quoted(start), start.len())
    }
}

/// An expression that allocates these characters and a terminator.
fn string(characters: &[u8]) -> String {
    let length = characters.len();
    if length >= LONG_RUN && characters.iter().all_equal() {
        format!("memset(calloc({}, 1), {}, {length})", length + 1, characters[0])
    } else {
        format!("strdup({})", quoted(characters))
    }
}

fn quoted(bytes: &[u8]) -> String {
    let escape = |&byte: &u8| match byte {
        b'"' | b'\\' | b'?' => format!("\\{}", char::from(byte)),
        b' '..=b'~' => char::from(byte).to_string(),
        _ => format!("\\{byte:03o}"),
    };
    format!("\"{}\"", bytes.iter().map(escape).join(""))
}
