// SPDX-License-Identifier: Apache-2.0
//! What the witnesses for each property of SV-COMP contain, and at which columns.

use crate::folder::Folder;

const REACH: &str = "G ! call(reach_error())";
const OVERFLOW: &str = "G ! overflow";
const RACE: &str = "G ! data-race";
const END: &str = "F end";

/// The first line of each program.
const DECLARATIONS: &str = "int __VERIFIER_nondet_int(void); void reach_error(void); \
    int pthread_create(unsigned long *, void *, void *(*)(void *), void *);\n";

fn run(folder: &Folder, arguments: &[&str]) -> String {
    let output = folder.run(&["--spec", "p.prp", "--steplimit", "20G"], arguments);
    String::from_utf8([output.stdout, output.stderr].concat()).unwrap()
}

/// Verifies a program, and returns the folder with its witness `w.yml`.
fn verified(formula: &str, program: &str) -> Folder {
    let folder = Folder::with_program(&format!("{DECLARATIONS}{program}"));
    folder.file("p.prp", format!("CHECK( init(main()), LTL({formula}) )"));
    let printed = run(&folder, &["--witness", "w.yml"]);
    assert!(folder.join("w.yml").exists(), "{printed}");
    folder
}

/// Asserts that each waypoint starts as expected, written `[THREAD] ACTION KIND SOURCE`.
fn check(folder: &Folder, expected: &[&str]) {
    let (program, witness) = (folder.read("p.c"), folder.read("w.yml"));
    let waypoints = report::lint::read(&witness).unwrap().waypoints;
    assert_eq!(waypoints.len(), expected.len(), "{witness}");
    for (waypoint, expected) in waypoints.iter().zip(expected) {
        let line = program.lines().nth(waypoint.at.line as usize - 1).unwrap();
        let source = &line[waypoint.at.column.unwrap() as usize - 1..];
        let thread = waypoint.thread.map(|thread| format!("{thread} ")).unwrap_or_default();
        let found = format!("{thread}{:?} {:?} {source}", waypoint.action, waypoint.kind);
        assert!(found.starts_with(expected), "{found} is not {expected}:\n{witness}");
    }
}

fn assert_accepted(folder: &Folder) {
    let printed = run(folder, &["--validate-witness", "w.yml"]);
    assert!(printed.contains("the witness is accepted"), "{printed}");
}

#[test]
fn a_target_starts_its_full_expression() {
    for (statement, start) in [
        ("x = x + 1;", "x = x"),
        ("int y = 1, z = y | (x + 1);", "y |"),
        ("if ((0 < x + 1)) return 1;", "(0 <"),
        ("for (; x > 9; x = 1 & (x + 1)) { }", "x = 1"),
        ("return (1 &\n (x + 1));", "(1 &"),
    ] {
        let program =
            format!("int main(void) {{ int x = (__VERIFIER_nondet_int()); {statement} }}");
        let folder = verified(OVERFLOW, &program);
        check(&folder, &["Follow FunctionReturn ));", &format!("Follow Target {start}")]);
        assert_accepted(&folder);
    }
}

#[test]
fn a_hang_has_a_stem_and_a_cycle() {
    for (statement, cycle) in [
        ("while (x == 5) { }", "Cycle Branching while"),
        ("while (x == 5 && __VERIFIER_nondet_int()) { }", "Cycle FunctionReturn )) {"),
        ("do { x |= 1; } while (x == 5);", "Cycle Assumption x |="),
        ("again: if (x == 5) goto again;", "Cycle Assumption if"),
        ("spin(0); spin(x);", "Cycle Assumption n &="),
        ("down(x);", "Cycle FunctionEnter ) : 0"),
    ] {
        let program = format!(
            "int down(int n) {{ return n == 5 ? down(n) : 0; }}
            void spin(int n) {{ while (n == 5) {{ n &= 7; }} }}
            int main(void) {{ int x = __VERIFIER_nondet_int(); {statement} }}"
        );
        let folder = verified(END, &program);
        check(&folder, &["Follow FunctionReturn );", cycle]);
        assert!(folder.read("w.yml").contains("format_version: '2.1'"));
    }
}

#[test]
fn only_a_loop_that_is_entered_once_has_a_transition_invariant() {
    let program = "int main(void) {
        for (int n = __VERIFIER_nondet_int(); n > 0; n--) for (int i = 0; i < n; i++) { } }";
    let witness = verified(END, program).read("w.yml");
    report::lint::read(&witness).unwrap();
    assert_eq!(witness.matches("loop_transition_invariant").count(), 1, "{witness}");
    assert!(witness.contains(r"n < \at(n, AnyPrev)"), "{witness}");
}

#[test]
fn threads_have_a_schedule() {
    let program = "int x; void *set(void *p) { x = 1; return 0; }
        int main(void) { unsigned long t; pthread_create(&t, 0, set, 0); if (1 == x) reach_error(); }";
    let (folder, create) = (verified(REACH, program), "0 Follow FunctionEnter ); if");
    check(
        &folder,
        &[create, "1 Follow Assumption x = 1", "0 Follow Assumption if", "0 Follow Target reach"],
    );
    let printed = run(&folder, &["--validate-witness", "w.yml"]);
    assert!(printed.contains("witnesses with threads are not supported"), "{printed}");

    let folder = verified(RACE, program);
    check(&folder, &[create, "1 Follow Target x = 1", "0 Follow Target 1 == x"]);
    assert_eq!(folder.read("w.yml").matches("segment:").count(), 2);
}

#[test]
fn a_loop_of_jumps_has_an_invariant() {
    let program = "int main(void) { int x = 0; again: if (x < 9) { x++; goto again; } if (x != 9) reach_error(); }";
    let folder = verified(REACH, program);
    assert!(folder.read("w.yml").contains("location_invariant"), "{}", folder.read("w.yml"));
    assert_accepted(&folder);
}

#[test]
fn the_verdict_stands_without_its_witness() {
    let folder = verified(END, "int main(void) { while (1) { } }");
    for (arguments, reason) in [
        (["--witness", "/dev/full", "--witness-format", "2.2"], "cannot write /dev/full"),
        (["--witness", "w.graphml", "--witness-format", "graphml"], "only in YAML"),
    ] {
        let printed = run(&folder, &arguments);
        assert!(printed.contains(reason) && printed.contains("result: FALSE"), "{printed}");
    }
}
