// SPDX-License-Identifier: Apache-2.0
//! Error traces show concrete values and omit steps outside the dynamic slice.

use cfa::{Options, Property, Source};
use cpa_core::{Check, Counterexample};
use program_interp::{Interpreter, NoInputs, Setup, Storage};

use crate::source::SourceMap;
use crate::violation::Violation;

fn run(text: &str) -> Vec<String> {
    let source = Source { name: "t.c".into(), text: text.into() };
    let program = cfa_c::load(&[source], &Options::default()).unwrap();
    let property = Property::default_errors();
    let targets = program.targets(&property);
    let setup = Setup { steps: true, ..Setup::new(&targets, Storage::Inputs) };
    let mut machine = Interpreter::new(&program, &setup, 1 << 20);
    machine.limit_steps(10_000);
    machine.run(&program, &mut NoInputs, 10_000).unwrap();
    let steps = machine.steps().iter().copied();
    let run = Counterexample { steps: steps.collect(), ..Counterexample::default() };
    let check = &Check::all(&program.checked, &property)[0];
    crate::path::lines(
        &Violation::new(&program, &SourceMap::new(&program.checked), check, &run).steps,
        false,
    )
}

#[test]
fn the_slice_is_shown_with_values() {
    let lines = run("void reach_error(void); int half(int x) { return x / 2; }\n\
                     int main(void) {\n\
                     int noise = 3; int v[2];\n\
                     int *p = &v[1];\n\
                     *p = half(86) - 1;\n\
                     noise = half(noise);\n\
                     if (v[1] == 42) reach_error();\n}");
    let expected = [
        "t.c:4:5: p = &v[1]   (p = &v + 4 bytes)",
        "t.c:5:6: half() is called   (x = 86)",
        "t.c:1:43: return x / 2   (x = 86)",
        "t.c:5:6: half() returns 43",
        "t.c:5:1: *p = half(86) - 1   (value = 42)",
        "t.c:7:5: reads v[1] = 42",
        "t.c:7:5: [v[1] == 42]",
        "t.c:7:17: the error is reached",
    ];
    assert_eq!(lines, expected);
}

#[test]
fn repeated_iterations_are_elided() {
    let lines = run(
        "void reach_error(void);\nint main(void) {\nint s = 0;\nfor (int i = 0; i < 1000; i++) s += i;\n\
                     if (s == 499500) reach_error();\n}",
    );
    assert!(
        lines.len() < 20 && lines.iter().any(|line| line.ends_with("repeated operations)")),
        "{lines:#?}"
    );
    assert!(lines.contains(&"t.c:4:32: s += i   (s = 499500)".to_string()), "{lines:#?}");
}
