// SPDX-License-Identifier: Apache-2.0
//! Specialises a driver to one execution: loops are unrolled, and choices become constants.

use std::collections::{BTreeMap, VecDeque};
use std::ops::Range;

use itertools::Itertools;

use crate::code::{mentions, substitute};
use crate::listing::{Input, LineId, LineKind, Listing, Scalar};

/// From this length on, a run of equal bytes is written as a call of `memset`.
const LONG_RUN: usize = 16;

/// Something that an execution depends on.
#[derive(Clone, Debug)]
pub enum Event {
    /// The driver chooses a value.
    Choice {
        /// The line that has asked for the value.
        line: LineId,
        /// The value; for a floating-point number, its bits.
        value: i128,
    },
    /// The environment does something unusual, given as a clause such as "an allocation fails".
    Remark(String),
}

impl Event {
    pub(super) fn line(&self) -> Option<LineId> {
        if let Self::Choice { line, .. } = self { Some(*line) } else { None }
    }
}

/// The lines of a program that makes the calls of the execution with these `events`.
pub(super) fn program(listing: &Listing, events: &[Event]) -> Vec<String> {
    let definitions = listing.lines().filter_map(|(LineId(at), line)| match &line.kind {
        LineKind::Definition(name) => Some((name.as_str(), at)),
        _ => None,
    });
    let definitions = BTreeMap::from_iter(definitions);
    let helpers = Vec::from_iter(definitions.iter().filter(|(name, _)| listing.is_helper(name)));
    let bodies = Vec::from_iter(helpers.iter().map(|(_, at)| listing.body(**at)));
    let is_in_helper = |event: &Event| {
        event.line().is_some_and(|it| bodies.iter().any(|body| body.contains(&it.0)))
    };
    let mut replay = Replay {
        listing,
        definitions: &definitions,
        events: events.iter().filter(|event| !is_in_helper(event)).collect(),
        constants: BTreeMap::new(),
        has_left: false,
    };
    let mut body = replay.function("main");
    body.push("return 0;".into());
    let main = braced("int main(void) ", body);
    let used = helpers.iter().filter(|(name, _)| main.iter().any(|line| mentions(line, name)));
    used.flat_map(|(_, at)| helper(listing, **at, events)).chain(main.iter().cloned()).collect()
}

/// The definition at `head`, which repeats its results if it chooses them.
fn helper(listing: &Listing, head: usize, events: &[Event]) -> Vec<String> {
    let Some(start) = listing.0[head].text.strip_suffix('{') else {
        return vec![listing.0[head].text.clone()];
    };
    let (mut body, mut tables) = (Vec::new(), 0);
    for (at, line) in listing.body(head).map(|at| (at, &listing.0[at])) {
        let indent = "  ".repeat(line.depth.saturating_sub(1));
        let text = format!("{indent}{}", line.text).trim_end().to_owned();
        let LineKind::Input(input) = &line.kind else {
            body.extend((line.kind != LineKind::Assumption).then_some(text));
            continue;
        };
        let results = Vec::from_iter(events.iter().filter_map(|event| match *event {
            Event::Choice { line, value } if line.0 == at => Some(literal(input, value)),
            _ => None,
        }));
        if results.iter().all_equal() {
            body.push(text.replace(&input.call, results.first().map_or("0", String::as_str)));
        } else {
            let ty = if let Scalar::Float(_) = input.ty { "double" } else { "long long" };
            tables += 1;
            let number = if tables == 1 { String::new() } else { format!("_{tables}") };
            body.push(format!(
                "{indent}static const {ty} results{number}[] = {{{}}}, *next{number} = results{number};",
                results.join(", ")
            ));
            body.push(text.replace(&input.call, &format!("*next{number}++")));
        }
    }
    braced(start, body)
}

struct Replay<'r> {
    listing: &'r Listing,
    /// The first line of each definition.
    definitions: &'r BTreeMap<&'r str, usize>,
    events: VecDeque<&'r Event>,
    /// The literals that replace variables.
    constants: BTreeMap<String, String>,
    /// Whether the current function has needed a value that the execution did not choose there.
    has_left: bool,
}

impl Replay<'_> {
    fn next_line(&self) -> Option<usize> {
        self.events.iter().find_map(|event| event.line()).map(|line| line.0)
    }

    /// The value that the line `at` chooses, if it makes the next choice.
    fn value(&mut self, at: usize) -> Option<i128> {
        while self.next_line() == Some(at) {
            if let Some(Event::Choice { value, .. }) = self.events.pop_front() {
                return Some(*value);
            }
        }
        None
    }

    /// What a function does, without its last `return`.
    fn function(&mut self, name: &str) -> Vec<String> {
        let Range { start, end } = self.listing.body(self.definitions[name]);
        let mut lines = self.block(start..end - 1);
        if let LineKind::Counters(counters) = &self.listing.0[start].kind
            && lines.iter().any(|line| counters.iter().any(|it| mentions(line, it)))
        {
            lines.insert(0, self.listing.0[start].text.clone());
        }
        self.has_left = false;
        lines
    }

    fn block(&mut self, range: Range<usize>) -> Vec<String> {
        let (outer, mut lines, mut at) = (self.constants.clone(), Vec::new(), range.start);
        while at < range.end && !self.has_left {
            let body = self.listing.body(at);
            let next = if self.listing.0[at].text.ends_with('{') { body.end + 1 } else { at + 1 };
            match self.statement(at, body) {
                Some(more) => lines.extend(more),
                None => self.has_left = true,
            }
            at = next;
        }
        self.constants = outer;
        lines
    }

    /// What the statement that starts in the line `at` does. `None` if the execution has not got there.
    fn statement(&mut self, at: usize, body: Range<usize>) -> Option<Vec<String>> {
        let line = &self.listing.0[at];
        let text = || decided(&substitute(&line.text, |name| self.constants.get(name).cloned()));
        Some(match &line.kind {
            LineKind::Assumption | LineKind::Counters(_) => Vec::new(),
            _ if line.text.is_empty() => Vec::new(),
            LineKind::Call => vec![text() + &self.remarks()],
            LineKind::Input(input) => {
                let value = literal(input, self.value(at)?);
                let Some(variable) = &input.variable else {
                    return Some(vec![line.text.replace(&input.call, &value)]);
                };
                self.constants.insert(variable.clone(), value);
                Vec::new()
            }
            LineKind::When(flag) if self.constants[flag] == "0" => Vec::new(),
            LineKind::When(_) => self.block(body),
            LineKind::Scenario(name) => self.function(name),
            LineKind::Switch(_) => {
                let is_case = |&it: &usize| self.listing.0[it].kind == LineKind::Case;
                let cases = Vec::from_iter(body.filter(is_case));
                let case = usize::try_from(self.value(at)?)
                    .ok()
                    .and_then(|it| cases.get(it))
                    .or(cases.last())?;
                let Range { start, end } = self.listing.body(*case);
                scoped(self.block(start..end - 1))
            }
            LineKind::Repeat(_) => {
                let mut iterations = Vec::new();
                while self.value(at).is_some_and(|again| again != 0) {
                    iterations.push(self.block(body.clone()));
                }
                let series =
                    iterations.into_iter().dedup_with_count().flat_map(
                        |(count, body)| match count {
                            1 => scoped(body),
                            _ => braced(
                                &format!("for (int times = 0; times < {count}; times++) "),
                                body,
                            ),
                        },
                    );
                series.collect()
            }
            LineKind::Fill { counter } => self.fill(counter, body),
            _ => vec![text()],
        })
    }

    /// The statements that give the elements of an array their values.
    fn fill(&mut self, counter: &str, body: Range<usize>) -> Vec<String> {
        let lines = &self.listing.0[body.clone()];
        let inputs = lines.iter().filter(|it| matches!(it.kind, LineKind::Input(_))).count();
        if let [first, .., last] | [first @ last] = lines
            && matches!(&first.kind, LineKind::Input(Input { ty: Scalar::Integer(ty), .. }) if ty.bits == 8)
            && let (1, Some((array, _))) =
                (inputs, last.text.split_once(&format!("[{counter}] = ")))
        {
            let bytes = std::iter::from_fn(|| self.value(body.start).map(|value| value as u8));
            return copy(array, &Vec::from_iter(bytes));
        }
        let mut iterations = Vec::new();
        while !self.has_left && self.next_line().is_some_and(|line| body.contains(&line)) {
            iterations.push(self.block(body.clone()));
        }
        let (mut result, mut start) = (Vec::new(), 0);
        for (count, lines) in iterations.into_iter().dedup_with_count() {
            let at_start = |line: &String| {
                substitute(line, |name| (name == counter).then(|| start.to_string()))
            };
            result.extend(match count {
                1 => scoped(lines.iter().map(at_start).collect()),
                _ => braced(
                    &format!(
                        "for ({counter} = {start}; {counter} < {}; {counter}++) ",
                        start + count
                    ),
                    lines,
                ),
            });
            start += count;
        }
        result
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
            format!(" // {}", plain_text::c_comment(&remarks.iter().unique().join(", ")))
        }
    }
}

/// A `statement` without its choices between null and an argument, whose conditions are constants by now.
fn decided(statement: &str) -> String {
    let mut text = statement.replace("(0 ? 0 : ", "(").replace(", 0 ? 0 : ", ", ");
    while let Some(start) =
        text.find("(1 ? 0 : ").map(|at| at + 1).or(text.find(", 1 ? 0 : ").map(|at| at + 2))
        && let Some(length) = text[start..].find([',', ')'])
    {
        text.replace_range(start..start + length, "0");
    }
    text
}

fn braced(head: &str, body: Vec<String>) -> Vec<String> {
    let mut lines = vec![format!("{head}{{")];
    lines.extend(body.into_iter().map(|line| format!("  {line}")));
    lines.push("}".into());
    lines
}

/// Some statements, in a block of their own if they may declare a variable.
fn scoped(lines: Vec<String>) -> Vec<String> {
    let is_declaration = |line: &String| {
        let start = line.split(['=', '(']).next().unwrap_or_default();
        !line.starts_with(' ') && (start.trim_end().contains(' ') || line.contains(" (*"))
    };
    if lines.iter().any(is_declaration) { braced("", lines) } else { lines }
}

fn literal(input: &Input, value: i128) -> String {
    match input.ty {
        Scalar::Float(ty) => cfa::floats::decimal(ty, value),
        _ if value > i64::MAX.into() => format!("{value}u"),
        _ if value == i64::MIN.into() => format!("({} - 1)", value + 1),
        _ => value.to_string(),
    }
}

/// The statements that store `bytes` in an `array`.
fn copy(array: &str, bytes: &[u8]) -> Vec<String> {
    let run = bytes.iter().rev().take_while(|&byte| Some(byte) == bytes.last()).count();
    let (mut lines, mut start) = (Vec::new(), bytes);
    if let Some(byte) = bytes.last().filter(|_| run >= LONG_RUN) {
        lines.push(format!("memset({array}, {byte}, {});", bytes.len()));
        start = &bytes[..bytes.len() - run];
    }
    if !start.is_empty() {
        lines.push(format!("memcpy({array}, {}, {});", quoted(start), start.len()));
    }
    lines
}

fn quoted(bytes: &[u8]) -> String {
    let escape = |&byte: &u8| match byte {
        b'"' | b'\\' | b'?' => format!("\\{}", char::from(byte)),
        b' '..=b'~' => char::from(byte).to_string(),
        _ => format!("\\{byte:03o}"),
    };
    format!("\"{}\"", bytes.iter().map(escape).join(""))
}
