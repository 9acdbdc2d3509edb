// SPDX-License-Identifier: Apache-2.0
//! Slicing preserves error reachability.

use std::collections::{BTreeMap, VecDeque};
use std::fmt::Write;

use cfa::{EdgeId, IntTy, MachineModel, Program, Property, Slice};
use expect_test::{Expect, expect};
use program_interp::{End, InputRequest, Inputs, Interpreter, Setup, Storage};
use rand::prelude::*;
use rand_pcg::Pcg64Mcg;

use crate::try_load;

const HEAD: &str =
    "extern void reach_error(void); extern void abort(void); extern unsigned nondet(void);\n";

fn sliced(text: &str) -> (Program, Slice) {
    let program =
        try_load(text, MachineModel::ILP32).unwrap_or_else(|error| panic!("{error}\n{text}"));
    let slice = program.slice(&program.targets(&Property::default_errors()));
    if let Err(problem) = cfa::verify::verify(&slice.program) {
        panic!("{problem}\n{text}\n{}", slice.program.dump());
    }
    (program, slice)
}

/// Slices the program `text`, and compares the remaining steps and the numbers of removed branches
/// and other steps with `expect`.
fn check(text: &str, expect: Expect) {
    let (_, slice) = sliced(&format!("{HEAD}{text}"));
    let mut left = format!("left out: {} branches, {} steps\n", slice.branches, slice.steps);
    for line in
        slice.program.dump().lines().filter(|line| line.contains(" -> ") && line.contains(": "))
    {
        let step = line.split("   //").next().unwrap_or(line);
        let (_, step) = step.split_once(": ").expect("there is a step");
        writeln!(left, "{step}").unwrap();
    }
    expect.assert_eq(&left);
}

#[test]
fn irrelevant_loops_are_removed() {
    check(
        "int main(void) {
            unsigned n = nondet(), sum = 0;
            for (unsigned i = 0; i < n; i++) sum += i;
            unsigned x = nondet();
            if (x > 5) { sum = x; if (sum > 7) sum++; }
            if (x == 3) reach_error();
            return sum; }",
        expect![[r#"
            left out: 3 branches, 7 steps
            skip
            skip
            skip
            [1 != 0]
            [1 == 0]
            skip
            skip
            main::x = nondet()
            [1 != 0]
            [1 == 0]
            skip
            [1 != 0]
            [1 == 0]
            skip
            [main::x == 3]
            [main::x != 3]
            skip
        "#]],
    );
}

#[test]
fn guards_of_aborts_are_kept() {
    check(
        "void check(unsigned c) { if (!c) abort(); }
        int main(void) {
            unsigned n = nondet(), m = nondet(), k = nondet();
            check(n < 10);
            if (m == 1) while (1) { k++; }
            reach_error();
            return 0; }",
        expect![[r#"
            left out: 0 branches, 1 steps
            [check::c != 0]
            [check::c == 0]
            main::n = nondet()
            main::m = nondet()
            skip
            call check((unsigned)(main::n < 10))
            [main::m == 1]
            [main::m != 1]
            skip
        "#]],
    );
}

#[test]
fn irrelevant_arguments_are_zero() {
    check(
        "unsigned log_level; unsigned count(unsigned x, unsigned level) { log_level = level; return x + 1; }
        int main(void) {
            unsigned level = nondet(), x = 0;
            while (nondet()) x = count(x, level);
            if (x == 3) reach_error();
            return 0; }",
        expect![[r#"
            left out: 0 branches, 3 steps
            skip
            count::__ret = count::x + 1
            skip
            skip
            main::x = 0
            main::__tmp1 = nondet()
            [main::__tmp1 != 0]
            [main::__tmp1 == 0]
            main::x = call count(main::x, 0)
            [main::x == 3]
            [main::x != 3]
            skip
        "#]],
    );
}

#[test]
fn memory_is_sliced_by_region() {
    check(
        "unsigned a[10], b[10];
        int main(void) {
            unsigned i = nondet() % 10;
            a[i] = i; b[i] = i + 1;
            if (a[nondet() % 10] == 3) reach_error();
            return 0; }",
        expect![[r#"
            left out: 0 branches, 1 steps
            memset(536870912, 0, 40)
            main::__tmp1 = nondet()
            main::i = main::__tmp1 % 10
            *(unsigned *)(536870912 + main::i * 4) = main::i
            skip
            main::__tmp2 = nondet()
            main::__tmp3 = *(unsigned *)(536870912 + main::__tmp2 % 10 * 4)
            [main::__tmp3 == 3]
            [main::__tmp3 != 3]
            skip
        "#]],
    );
}

#[test]
fn relevance_is_flow_sensitive() {
    check(
        "unsigned a[10], b[10];
        int main(void) {
            unsigned i;
            for (i = 0; i < 10; i++) b[i] = i;
            for (i = 0; i < 10; i++) a[i] = i;
            if (a[nondet() % 10] == 13) reach_error();
            i = 0;
            return 0; }",
        expect![[r#"
            left out: 1 branches, 4 steps
            memset(536870912, 0, 40)
            skip
            skip
            [1 != 0]
            [1 == 0]
            skip
            skip
            main::i = 0
            [main::i < 10]
            [main::i >= 10]
            *(unsigned *)(536870912 + main::i * 4) = main::i
            main::i = main::i + 1
            main::__tmp1 = nondet()
            main::__tmp2 = *(unsigned *)(536870912 + main::__tmp1 % 10 * 4)
            [main::__tmp2 == 13]
            [main::__tmp2 != 13]
            skip
            skip
        "#]],
    );
}

/// Generates programs with many irrelevant statements.
struct Generator {
    random: Pcg64Mcg,
    text: String,
    counters: u32,
    errors: u32,
    in_loop: bool,
}

impl Generator {
    fn program(seed: u64) -> String {
        let mut writer = Generator {
            random: Pcg64Mcg::seed_from_u64(seed),
            text: HEAD.into(),
            counters: 0,
            errors: 0,
            in_loop: false,
        };
        writer.text += "unsigned g, h, k, seen, a[4], b[4]; unsigned *p = &k;\n";
        writer.text += "unsigned f(unsigned x, unsigned y) { unsigned v = 1, w = 2;\n";
        writer.block(3, 1);
        writer.text += "return v; }\nvoid q(unsigned x) { unsigned y = 3, v = 1, w = 2;\n";
        writer.block(3, 2);
        writer.text +=
            "}\nint main(void) { unsigned x = nondet() % 8, y = nondet() % 8, v = 0, w = 0;\n";
        writer.block(6, 3);
        let error = writer.condition();
        let _ = write!(writer.text, "if ({error}) reach_error();\n return 0; }}\n");
        writer.text
    }

    fn block(&mut self, length: usize, depth: u32) {
        for _ in 0..=self.random.random_range(0..length) {
            self.statement(depth);
        }
    }

    fn nested(&mut self, depth: u32) {
        self.text += "{ ";
        self.block(2, depth.saturating_sub(1));
        self.text += "}\n";
    }

    /// Appends a random C statement to the program text. `depth` limits its nesting, and only
    /// functions of smaller depth are called.
    fn statement(&mut self, depth: u32) {
        let (var, value) = (self.var(), self.value());
        let condition = self.condition();
        let kinds = if depth == 0 { 6 } else { 14 };
        let statement = match self.random.random_range(0..kinds) {
            0..=2 => format!("{var} = {value};\n"),
            3 => format!("a[{value} % 4] = {var};\n"),
            4 => format!("b[{value} % 4] = {var};\n"),
            5 => format!("{var} = nondet() % 4;\n"),
            6 => format!("*p = {value}; p = {condition} ? &k : &b[1];\n"),
            7 if depth > 1 => format!("{var} = f({value}, {var});\n"),
            8 if depth > 2 => format!("q({value});\n"),
            9 if self.errors < 2 => {
                self.errors += 1;
                let what = ["reach_error();", "abort();"][self.random.random_range(0..2usize)];
                format!("if ({condition}) {what}\n")
            }
            10 if self.in_loop => {
                format!(
                    "if ({condition}) {}\n",
                    ["break;", "continue;"][self.random.random_range(0..2usize)]
                )
            }
            11 | 12 => {
                let _ = write!(self.text, "if ({condition}) ");
                self.nested(depth);
                if self.random.random_range(0..2) == 0 {
                    self.text += "else ";
                    self.nested(depth);
                }
                return;
            }
            _ => {
                self.counters += 1;
                let i = self.counters;
                let head = match self.random.random_range(0..3) {
                    0 => format!("while ({condition}) "),
                    1 => format!("for (unsigned i{i} = 0; i{i} < {value} % 4; i{i}++) "),
                    _ => format!("unsigned i{i} = 0; while (1) {{ if (i{i}++ > 2) break;\n"),
                };
                let is_open = head.ends_with('\n');
                self.text += &head;
                let outer = std::mem::replace(&mut self.in_loop, true);
                self.nested(depth);
                self.in_loop = outer;
                self.text += if is_open { "}\n" } else { "" };
                return;
            }
        };
        self.text += &statement;
    }

    fn var(&mut self) -> &'static str {
        ["g", "h", "v", "w", "x", "y", "seen"].choose(&mut self.random).unwrap()
    }

    fn value(&mut self) -> String {
        let (var, other) = (self.var(), self.var());
        match self.random.random_range(0..8) {
            0 | 1 => self.random.random_range(0..5usize).to_string(),
            2 => format!("a[{var} % 4]"),
            3 => format!("b[{var} % 4]"),
            4 => format!("({var} + {other})"),
            5 => "k".into(),
            6 => format!("({var} * 3)"),
            _ => var.into(),
        }
    }

    fn condition(&mut self) -> String {
        let (value, other) = (self.value(), self.value());
        let op = *["==", "!=", "<", ">"].choose(&mut self.random).unwrap();
        format!("{value} {op} {other}")
    }
}

/// Records random inputs by edge, or replays them.
struct TestVector {
    random: Option<Pcg64Mcg>,
    kept: BTreeMap<EdgeId, VecDeque<i128>>,
}

impl Inputs for TestVector {
    fn value(&mut self, asked: InputRequest, ty: IntTy) -> Option<i128> {
        let queue = self.kept.entry(asked.edge).or_default();
        match &mut self.random {
            Some(random) => {
                let value = ty.wrap(i128::from(random.next_u64()));
                queue.push_back(value);
                Some(value)
            }
            None => queue.pop_front(),
        }
    }

    fn byte(&mut self, _asked: InputRequest, _addr: u64) -> Option<u8> {
        None
    }
}

fn run(program: &Program, vector: &mut TestVector) -> Option<End> {
    let targets = program.targets(&Property::default_errors());
    let setup = Setup::new(&targets, Storage::Inputs);
    let mut machine = Interpreter::new(program, &setup, 1 << 20);
    machine.run(program, vector, 2000)
}

#[test]
fn slices_reach_errors_where_programs_do() {
    let rounds = random_tests::rounds(100) as u64;
    let (mut errors, mut ends, mut left_out) = (0, 0, 0);
    for seed in 0..rounds {
        let text = Generator::program(seed);
        let (program, slice) = sliced(&text);
        left_out += usize::from(slice.branches > 0);
        for inputs in 0..8 {
            let mut vector = TestVector {
                random: Some(Pcg64Mcg::seed_from_u64(seed * 8 + inputs)),
                kept: BTreeMap::new(),
            };
            // A diverging run may terminate in the slice.
            let Some(end) = run(&program, &mut vector).filter(|end| *end != End::Diverges) else {
                continue;
            };
            vector.random = None;
            let other = run(&slice.program, &mut vector);
            match end {
                End::Target(_) => {
                    errors += 1;
                    assert_eq!(other, Some(end), "seed {seed}\n{text}\n{}", slice.program.dump());
                }
                End::Returned | End::Halted(_) => {
                    ends += 1;
                    let without = matches!(other, Some(End::Returned | End::Halted(_)));
                    assert!(
                        without,
                        "seed {seed}: {end:?}, {other:?}\n{text}\n{}",
                        slice.program.dump()
                    );
                }
                end => panic!("seed {seed}: {end:?}\n{text}"),
            }
        }
    }
    assert!(
        errors > rounds && ends > rounds && left_out * 3 > rounds as usize,
        "{errors} {ends} {left_out}"
    );
}
