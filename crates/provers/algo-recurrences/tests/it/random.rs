// SPDX-License-Identifier: Apache-2.0
//! Differential testing on random array loops: no reachable error may be excluded.

use std::fmt::Write as _;

use rand::prelude::*;
use rand_pcg::Pcg64Mcg;

use crate::proved_within;

/// The number of elements of each array.
const LENGTH: usize = 16;
/// The maximum dimension of the matrix.
const TABLE: usize = 6;

#[derive(Clone)]
enum Value {
    Constant(i32),
    Variable(usize),
    Counter(usize),
    Element(usize, Place),
    Cell(Place, Place),
    Binary(char, Box<Value>, Box<Value>),
}

/// An index that is affine in the loop counters.
#[derive(Clone, Copy)]
struct Place {
    counter: usize,
    other: Option<(usize, i32)>,
    offset: i32,
    /// Counted from the last row or column.
    from_end: bool,
}

impl Place {
    fn at(&self, counters: &[i32]) -> Option<usize> {
        let other = self.other.map_or(0, |(counter, times)| times * counters[counter]);
        usize::try_from(counters[self.counter] + other + self.offset).ok()
    }

    fn show(&self) -> String {
        let other =
            self.other.map_or(String::new(), |(counter, times)| format!(" + {times} * i{counter}"));
        format!("i{}{other} + ({})", self.counter, self.offset)
    }

    fn show_in_table(&self) -> String {
        if self.from_end { format!("n - 1 - ({})", self.show()) } else { self.show() }
    }
}

enum Statement {
    Assign(usize, Value),
    Store(usize, Place, Value),
    /// Writes a cell of a table with `n` rows and columns.
    Fill(Place, Place, Value),
    If(Value, &'static str, Value, Vec<Statement>, Vec<Statement>),
    /// A counting loop. If `flag` is set, the loop also ends when the variable `t` is 5.
    Loop {
        counter: usize,
        range: Steps,
        flag: bool,
        body: Vec<Statement>,
    },
    /// A pointer traverses an array and increments each element.
    Walk {
        array: usize,
        number: usize,
        range: Steps,
        value: Value,
    },
}

/// The range of a generated counting loop: its start, its step and its condition, which is `<` or
/// `!=` against a constant or `n`.
#[derive(Clone, Copy)]
struct Steps {
    from: i32,
    to: Option<i32>,
    step: i32,
    while_less: bool,
}

/// Longer loops count as diverging.
const MOST_STEPS: usize = 40;

impl Steps {
    fn goes_on(&self, at: i32, n: i32) -> bool {
        let to = self.to.unwrap_or(n);
        if self.while_less { at < to } else { at != to }
    }

    /// The operator and the end in C.
    fn show(&self) -> (&'static str, String) {
        (
            if self.while_less { "<" } else { "!=" },
            self.to.map_or("n".to_string(), |to| to.to_string()),
        )
    }
}

const VARIABLES: [&str; 4] = ["n", "x", "s", "t"];
const ARRAYS: [&str; 2] = ["a", "b"];

/// A reference interpreter with wrap-around; it fails on an out-of-bounds access.
#[derive(Clone, Default)]
struct Memory {
    variables: [i32; 4],
    counters: Vec<i32>,
    arrays: [[i32; LENGTH]; 2],
    /// The contents of the matrix; `None` for an uninitialised cell.
    table: [[Option<i32>; TABLE]; TABLE],
}

impl Memory {
    /// Row and column of a cell, if the table has it.
    fn cell(&self, row: &Place, column: &Place) -> Option<(usize, usize)> {
        let length = usize::try_from(self.variables[0]).ok()?;
        let inside = |place: &Place| {
            let at = place.at(&self.counters).filter(|&at| at < length)?;
            Some(if place.from_end { length - 1 - at } else { at })
        };
        Some((inside(row)?, inside(column)?))
    }

    fn value(&self, value: &Value) -> Option<i32> {
        Some(match value {
            Value::Constant(value) => *value,
            Value::Variable(at) => self.variables[*at],
            Value::Counter(at) => self.counters[*at],
            Value::Element(array, place) => *self.arrays[*array].get(place.at(&self.counters)?)?,
            Value::Cell(row, column) => {
                let (row, column) = self.cell(row, column)?;
                self.table[row][column]?
            }
            Value::Binary(op, a, b) => {
                let (a, b) = (self.value(a)?, self.value(b)?);
                match op {
                    '+' => a.wrapping_add(b),
                    '-' => a.wrapping_sub(b),
                    '*' => a.wrapping_mul(b),
                    _ => a.wrapping_rem(3),
                }
            }
        })
    }

    fn run(&mut self, statements: &[Statement]) -> Option<()> {
        for statement in statements {
            match statement {
                Statement::Assign(at, value) => self.variables[*at] = self.value(value)?,
                Statement::Store(array, place, value) => {
                    let value = self.value(value)?;
                    *self.arrays[*array].get_mut(place.at(&self.counters)?)? = value;
                }
                Statement::Fill(row, column, value) => {
                    let (row, column) = self.cell(row, column)?;
                    self.table[row][column] = Some(self.value(value)?);
                }
                Statement::If(a, op, b, yes, no) => {
                    let (a, b) = (self.value(a)?, self.value(b)?);
                    let holds = match *op {
                        "<" => a < b,
                        "==" => a == b,
                        _ => a != b,
                    };
                    self.run(if holds { yes } else { no })?;
                }
                Statement::Loop { counter, range, flag, body } => {
                    self.counters.resize(self.counters.len().max(counter + 1), 0);
                    self.counters[*counter] = range.from;
                    let mut left = MOST_STEPS;
                    while range.goes_on(self.counters[*counter], self.variables[0])
                        && !(*flag && self.variables[3] == 5)
                    {
                        self.run(body)?;
                        self.counters[*counter] += range.step;
                        left = left.checked_sub(1)?;
                    }
                }
                Statement::Walk { array, number: _, range, value } => {
                    let mut at = range.from;
                    while range.goes_on(at, self.variables[0]) {
                        let value = self.value(value)?;
                        let element = self.arrays[*array].get_mut(usize::try_from(at).ok()?)?;
                        *element = element.wrapping_add(value);
                        at += range.step;
                    }
                }
            }
        }
        Some(())
    }
}

struct ProgramGenerator {
    dice: Pcg64Mcg,
    counters: usize,
    open: Vec<usize>,
    walks: usize,
    table: bool,
}

impl ProgramGenerator {
    fn value(&mut self, depth: usize) -> Value {
        match self.dice.random_range(0..if depth > 2 { 5 } else { 8 }) {
            0 => Value::Constant([0, 1, 2, -1, 5, 100][self.dice.random_range(0..6usize)]),
            1 => Value::Variable(self.dice.random_range(0..4usize)),
            2 | 3 => Value::Counter(self.open[self.dice.random_range(0..self.open.len())]),
            4 | 5 if self.table && self.dice.random_range(0..2) == 0 => {
                Value::Cell(self.place(), self.place())
            }
            4 | 5 => {
                let place = self.place();
                Value::Element(self.dice.random_range(0..2usize), place)
            }
            _ => {
                let op = ['+', '+', '-', '*', '%'][self.dice.random_range(0..5usize)];
                Value::Binary(op, Box::new(self.value(depth + 1)), Box::new(self.value(depth + 1)))
            }
        }
    }

    /// A random array index over the counters of the enclosing loops. In loop nests, it is often a
    /// flattened two-dimensional index.
    fn place(&mut self) -> Place {
        let counter = self.open[self.dice.random_range(0..self.open.len())];
        let offset = [0, 0, 0, 1, -1][self.dice.random_range(0..5usize)];
        let others: Vec<usize> =
            self.open.iter().copied().filter(|&other| other != counter).collect();
        let other = match others.as_slice() {
            [] => None,
            _ if self.dice.random_range(0..2) == 0 => None,
            others => Some((
                others[self.dice.random_range(0..others.len())],
                [2, 3, 4, 1][self.dice.random_range(0..4usize)],
            )),
        };
        Place { counter, other, offset, from_end: self.dice.random_range(0..5) == 0 }
    }

    fn statements(&mut self, depth: usize) -> Vec<Statement> {
        (0..=self.dice.random_range(0..2usize)).map(|_| self.statement(depth)).collect()
    }

    fn statement(&mut self, depth: usize) -> Statement {
        match self.dice.random_range(0..if depth > 2 { 6 } else { 9 }) {
            0 if self.dice.random_range(0..2) == 0 => Statement::Assign(3, Value::Constant(5)),
            1 if self.dice.random_range(0..2) == 0 => self.extremum(),
            0..=2 => Statement::Assign(2 + self.dice.random_range(0..2usize), self.value(1)),
            3 if self.dice.random_range(0..3) == 0 => {
                let (array, range, value) =
                    (self.dice.random_range(0..2usize), self.steps(), self.value(1));
                self.walks += 1;
                Statement::Walk { array, number: self.walks, range, value }
            }
            3..=5 if self.table && self.dice.random_range(0..2) == 0 => {
                let (row, column) = (self.place(), self.place());
                Statement::Fill(row, column, self.value(1))
            }
            3..=5 => {
                let place = self.place();
                Statement::Store(self.dice.random_range(0..2usize), place, self.value(1))
            }
            6 | 7 => {
                let op = ["<", "==", "!="][self.dice.random_range(0..3usize)];
                let (a, b) = (self.value(2), self.value(2));
                Statement::If(a, op, b, self.statements(depth + 1), self.statements(depth + 1))
            }
            _ => self.repeat(depth),
        }
    }

    /// `if (value < s) s = value;` or the same for the greatest value.
    fn extremum(&mut self) -> Statement {
        let (value, var) = (self.value(1), 2 + self.dice.random_range(0..2usize));
        let now = Value::Variable(var);
        let (left, right) = if self.dice.random_range(0..2) == 0 {
            (value.clone(), now)
        } else {
            (now, value.clone())
        };
        Statement::If(left, "<", right, vec![Statement::Assign(var, value)], Vec::new())
    }

    fn steps(&mut self) -> Steps {
        let to = if self.dice.random_range(0..2) == 0 {
            None
        } else {
            Some(2 + self.dice.random_range(0..5usize) as i32)
        };
        let while_less = self.dice.random_range(0..3) > 0;
        Steps {
            from: self.dice.random_range(0..3usize) as i32,
            to,
            step: [1, 1, 1, 2][self.dice.random_range(0..4usize)],
            while_less,
        }
    }

    /// A loop that fills the table.
    fn fill(&mut self) -> Statement {
        let (row, column) = (self.counters, self.counters + 1);
        self.counters += 2;
        self.open.extend([row, column]);
        let value = self.value(2);
        let mut at = |counter| Place {
            counter,
            other: None,
            offset: 0,
            from_end: self.dice.random_range(0..2) == 0,
        };
        let mut body = vec![Statement::Fill(at(row), at(column), value)];
        self.open.clear();
        for counter in [column, row] {
            let range = Steps { from: 0, to: None, step: 1, while_less: true };
            body = vec![Statement::Loop { counter, range, flag: false, body }];
        }
        body.remove(0)
    }

    fn repeat(&mut self, depth: usize) -> Statement {
        let counter = self.counters;
        self.counters += 1;
        self.open.push(counter);
        let body = self.statements(depth + 1);
        self.open.pop();
        let (range, flag) = (self.steps(), self.dice.random_range(0..2) == 0);
        Statement::Loop { counter, range, flag, body }
    }
}

fn show_value(value: &Value) -> String {
    match value {
        Value::Constant(value) => format!("({value})"),
        Value::Variable(at) => VARIABLES[*at].to_string(),
        Value::Counter(at) => format!("i{at}"),
        Value::Element(array, place) => format!("{}[{}]", ARRAYS[*array], place.show()),
        Value::Cell(row, column) => {
            format!("m[{}][{}]", row.show_in_table(), column.show_in_table())
        }
        Value::Binary('%', a, _) => format!("({} % 3)", show_value(a)),
        Value::Binary(op, a, b) => format!("({} {op} {})", show_value(a), show_value(b)),
    }
}

fn show(statements: &[Statement], text: &mut String) {
    for statement in statements {
        match statement {
            Statement::Assign(at, value) => {
                writeln!(text, "{} = {};", VARIABLES[*at], show_value(value)).unwrap()
            }
            Statement::Store(array, place, value) => {
                writeln!(text, "{}[{}] = {};", ARRAYS[*array], place.show(), show_value(value))
                    .unwrap();
            }
            Statement::Fill(row, column, value) => {
                writeln!(
                    text,
                    "m[{}][{}] = {};",
                    row.show_in_table(),
                    column.show_in_table(),
                    show_value(value)
                )
                .unwrap();
            }
            Statement::If(a, op, b, yes, no) => {
                writeln!(text, "if ({} {op} {}) {{", show_value(a), show_value(b)).unwrap();
                show(yes, text);
                writeln!(text, "}} else {{").unwrap();
                show(no, text);
                writeln!(text, "}}").unwrap();
            }
            Statement::Walk { array, number, range, value } => {
                let (array, (op, to), from, step) =
                    (ARRAYS[*array], range.show(), range.from, range.step);
                let value = show_value(value);
                writeln!(
                    text,
                    "for (int *p{number} = {array} + {from}; p{number} {op} {array} + {to}; p{number} += {step}) *p{number} += {value};"
                )
                .unwrap();
            }
            Statement::Loop { counter, range, flag, body } => {
                let ((op, to), from, step) = (range.show(), range.from, range.step);
                let goes_on = if *flag { " && t != 5" } else { "" };
                writeln!(text, "for (int i{counter} = {from}; i{counter} {op} {to}{goes_on}; i{counter} += {step}) {{")
                    .unwrap();
                show(body, text);
                writeln!(text, "}}").unwrap();
            }
        }
    }
}

/// A program that runs the statements with any `n` from 1 to 6 and any `x`, and calls `reach_error`
/// in the given case. The table is
/// an array of arrays, or its rows are numbered in an object of the heap.
fn program(statements: &[Statement], case: &str, heap: bool) -> String {
    let head = format!(
        "extern int __VERIFIER_nondet_int(void); extern void abort(void); void reach_error(void) {{ abort(); }}
        int a[{LENGTH}]; int b[{LENGTH}];
        int main(void) {{ int n = __VERIFIER_nondet_int(); int x = __VERIFIER_nondet_int(); int s = 0; int t = 1;
        if (n < 1 || n > {TABLE}) return 0;\n"
    );
    let mut text = String::new();
    show(statements, &mut text);
    writeln!(text, "if ({case}) reach_error(); return 0; }}").unwrap();
    if heap {
        let text = text.replace("m[", "m[(").replace("][", ") * n + ");
        format!(
            "extern void *malloc(unsigned);\n{head} int *m = malloc(n * n * sizeof(int));\n{text}"
        )
    } else {
        format!("{head} int m[n][n];\n{text}")
    }
}

#[test]
fn reachable_errors_are_not_excluded_in_arrays() {
    reachable_errors_are_not_excluded(false);
}

#[test]
fn reachable_errors_are_not_excluded_in_the_heap() {
    reachable_errors_are_not_excluded(true);
}

fn reachable_errors_are_not_excluded(heap: bool) {
    let proved = |text: &str| {
        proved_within(&mut cpa_core::Cx::unlimited().share(steps::Steps::giga(1)), text)
    };
    let programs = random_tests::rounds(15) as u64;
    let (mut checked, mut strong) = (0, 0);
    for seed in (1..14 * programs).filter(|seed| (seed % 2 == 0) == heap) {
        if checked >= programs {
            break;
        }
        let table = seed % 3 == 0;
        let mut generator = ProgramGenerator {
            dice: Pcg64Mcg::seed_from_u64(seed),
            counters: 0,
            open: Vec::new(),
            walks: 0,
            table: false,
        };
        let mut statements: Vec<Statement> = Vec::new();
        if table {
            statements.push(generator.fill());
        }
        generator.table = table;
        statements
            .extend((0..=generator.dice.random_range(0..3usize)).map(|_| generator.repeat(0)));
        let (n, x) = (
            1 + generator.dice.random_range(0..TABLE) as i32,
            [0, 3, -7, 1000][generator.dice.random_range(0..4usize)],
        );
        let mut memory = Memory { variables: [n, x, 0, 1], ..Memory::default() };
        // Out-of-bounds accesses are undefined.
        if memory.run(&statements).is_none() {
            continue;
        }
        let at = generator.dice.random_range(0..8usize);
        let (row, column) = (at % TABLE, generator.dice.random_range(0..TABLE));
        let (what, value) = match generator.dice.random_range(0..if table { 6 } else { 3 }) {
            3.. if row.max(column) < n as usize && memory.table[row][column].is_some() => {
                (format!("m[{row}][{column}]"), memory.table[row][column].unwrap_or(0))
            }
            0 => ("s".to_string(), memory.variables[2]),
            1 => (format!("a[{at}]"), memory.arrays[0][at]),
            _ => (format!("b[{at}]"), memory.arrays[1][at]),
        };
        // Written such that no literal is out of range.
        let (high, low) = (value / 2, value - value / 2);
        // Fix the input, since another one may produce this result.
        let wrong = program(
            &statements,
            &format!("n == {n} && x == {x} && {what} == ({high}) + ({low})"),
            heap,
        );
        assert!(!proved(&wrong), "proved, but n = {n} and x = {x} reach the error:\n{wrong}");
        let case = format!("n == {n} && x == {x} && {what} != ({high}) + ({low})");
        strong += u64::from(proved(&program(&statements, &case, heap)));
        checked += 1;
    }
    assert_eq!(checked, programs, "most programs stay inside of their arrays");
    assert!(strong >= programs / 3, "what certainly happens is proved for {strong} programs only");
}
