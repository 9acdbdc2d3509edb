// SPDX-License-Identifier: Apache-2.0
//! Positive, negative and unmeasured cases for each kind of check.

use super::*;
use crate::result::ResultFile;

/// A record for column `NAME` or `NAME k=VALUE` with statistic `n`.
fn record(column: &str, task: &str, solved: bool, cpu: f64, n: f64) -> Record {
    let (config, parameter) =
        column.split_once(" k=").map_or((column, None), |(config, k)| (config, Some(k)));
    let mut value = serde_json::json!({
        "task": task, "category": "a", "property": "unreach-call", "expected": "true",
        "verdict": if solved { "true" } else { "unknown" }, "status": if solved { "correct" } else { "unknown" },
        "reason": null, "cpu_s": cpu, "wall_s": cpu, "memory_bytes": 1, "exit_code": 0, "tool": "t", "options": [],
        "timelimit_s": 10.0, "memlimit_bytes": 1, "config": config, "statistics": { "n": n },
    });
    if let Some(k) = parameter {
        value["parameter"] = serde_json::json!({ "name": "k", "value": k.parse::<f64>().unwrap() });
    }
    serde_json::from_value(value).unwrap()
}

fn matrix(records: Vec<Record>) -> Matrix {
    Matrix::new(vec![ResultFile { name: "x".into(), folder: "".into(), records }])
}

/// Evaluates the `check`, given as TOML, on `matrix`. Returns `holds`, `fails`, `inconclusive` or
/// `unmeasured`.
fn outcome(matrix: &Matrix, check: &str) -> &'static str {
    let claim: Claim =
        toml::from_str(&format!("id = 'C0'\nsays = ''\n[[check]]\n{check}")).unwrap();
    claim.validate().unwrap();
    let assessment = claim.check(matrix, &[("missing".into(), "no such preset".into())]);
    match &assessment.findings[0].outcome {
        Outcome::Agrees => "holds",
        Outcome::Disagrees => "fails",
        Outcome::Undecided(lacking) if lacking[0].starts_with("measurements") => "unmeasured",
        Outcome::Undecided(_) => "inconclusive",
    }
}

/// Builds a matrix in which each record occurs `copies` times, under different task names.
fn repeated(records: &[Record], copies: usize) -> Matrix {
    let copy = |(record, number): (&Record, usize)| Record {
        task: format!("{}{number}", record.task),
        ..record.clone()
    };
    matrix(records.iter().cartesian_product(0..copies).map(copy).collect())
}

#[test]
fn two_configurations() {
    let records = [
        record("a", "a/t_1.x", true, 1.0, 5.0),
        record("a", "a/t_2.x", true, 2.0, 7.0),
        record("a", "a/t_3.x", true, 4.0, 9.0),
        record("b", "a/t_1.x", true, 1.0, 5.0),
        record("b", "a/t_2.x", true, 1.1, 7.0),
        record("b", "a/t_3.x", false, 9.0, 8.0),
    ];
    let (few, many) = (repeated(&records, 1), repeated(&records, 20));
    let check = |text: &str| outcome(&many, text);
    assert_eq!(check("kind = 'nothing-wrong'"), "holds");
    assert_eq!(check("kind = 'solves-all'\ncolumn = 'a'"), "holds");
    assert_eq!(check("kind = 'solves-all'\ncolumn = 'b'"), "fails");
    assert_eq!(check("kind = 'solves-all'\ncolumn = 'b'\nselect = ['t_1', 't_2']"), "holds");
    assert_eq!(check("kind = 'solves-all'\ncolumn = 'missing'"), "unmeasured");
    assert_eq!(check("kind = 'at-most'\nwhat = 'tasks'\ncolumns = ['a', 'b']"), "holds");
    let at_most = "kind = 'at-most'\nwhat = 'correct'\ncolumns = ['a', 'b']";
    assert_eq!([check(at_most), outcome(&few, at_most)], ["fails", "inconclusive"]);
    let faster = "kind = 'gains'\ncolumns = ['a', 'b']\nat_least = 1\nspeedup =";
    assert_eq!([1.5, 2.0].map(|factor| check(&format!("{faster} {factor}"))), ["holds", "fails"]);
    assert_eq!(outcome(&few, "kind = 'same'\ncolumns = ['a', 'b']\nexample = true"), "holds");
    assert_eq!(check("kind = 'order'\nwhat = 'correct'\ncolumns = ['b', 'a']"), "holds");
    assert_eq!(check("kind = 'order'\nwhat = 'correct'\ncolumns = ['a', 'b']"), "fails");
    assert_eq!(check("kind = 'greatest'\nwhat = 'proofs'\ncolumn = 'a'"), "holds");
    assert_eq!(check("kind = 'greatest'\nwhat = 'proofs'\ncolumn = 'b'"), "fails");
    assert_eq!(outcome(&few, "kind = 'growth'\nwhat = 'cpu'\ncolumn = 'a'\nfrom = 2.0"), "holds");
    assert_eq!(outcome(&few, "kind = 'growth'\nwhat = 'cpu'\ncolumn = 'a'\nto = 1.9"), "fails");
    assert_eq!(outcome(&few, "kind = 'growth'\nwhat = 'n'\ncolumn = 'a'\nlinear = true"), "holds");
    assert_eq!(
        outcome(&few, "kind = 'growth'\nwhat = 'n'\ncolumn = 'b'\nlinear = true"),
        "unmeasured"
    );
    assert_eq!(check("kind = 'same'\ncolumns = ['a', 'b']\nwhat = ['n']"), "holds");
    assert_eq!(check("kind = 'same'\ncolumns = ['a', 'b']\nwhat = ['cpu']"), "fails");
    assert_eq!(check("kind = 'same'\ncolumns = ['a', 'b']\nwhat = ['other']"), "unmeasured");
    assert_eq!(
        check("kind = 'ratio'\nwhat = 'sum cpu'\ncolumns = ['b', 'a']\nto = 0.5"),
        "inconclusive"
    );
    assert_eq!(
        check("kind = 'ratio'\nwhat = 'sum cpu'\ncolumns = ['b', 'a']\ncommon = true\nto = 0.5"),
        "fails"
    );
    assert_eq!(check("kind = 'value'\nwhat = 'max n'\ncolumn = 'a'\nfrom = 9\nto = 9"), "holds");
    assert_eq!(
        check("kind = 'value'\nwhat = 'max n'\ncolumn = 'a'\nfrom = 9\nto = 9\nselect = ['t_1']"),
        "fails"
    );
    assert_eq!(check("kind = 'result'\ncolumn = 'b'\nis = 'unsolved'\nselect = ['t_3']"), "holds");
    assert_eq!(check("kind = 'result'\ncolumn = 'b'\nis = 'true'\nselect = ['t_3']"), "fails");
    assert_eq!(
        check("kind = 'gains'\ncolumns = ['b', 'a']\nat_least = 1\nwithin_s = 5.0"),
        "holds"
    );
    assert_eq!(
        check("kind = 'gains'\ncolumns = ['b', 'a']\nat_least = 1\nwithin_s = 3.0"),
        "fails"
    );
    assert_eq!(check("kind = 'gains-most'\npairs = [['b', 'a'], ['a', 'b']]"), "holds");
    assert_eq!(check("kind = 'gains-most'\npairs = [['a', 'b'], ['b', 'a']]"), "fails");
    assert_eq!(check("kind = 'gains-most'\npairs = [['a', 'b']]"), "unmeasured");
    let exceeds = "kind = 'exceeds'\ncolumn = 'a'\nwhat = ['sum n']\nthan = ['sum cpu'";
    assert_eq!(check(&format!("{exceeds}]")), "holds");
    assert_eq!(check(&format!("{exceeds}, 'sum n']")), "fails");
    // Comparing zeros shows nothing, and neither does an empty selection.
    assert_eq!(check("kind = 'order'\nwhat = 'alarms'\ncolumns = ['a', 'b']"), "unmeasured");
    assert_eq!(check("kind = 'solves-all'\ncolumn = 'a'\nexpected = false"), "unmeasured");
    let ratio = "kind = 'ratio'\nwhat = 'correct'\ncolumns = ['b', 'a']";
    assert_eq!(check(&format!("{ratio}\nfrom = 0.3\nto = 0.9")), "holds");
    assert_eq!(check(&format!("{ratio}\nfrom = 0.9")), "fails");
    assert_eq!(check(&format!("{ratio}\nfrom = 0.65")), "inconclusive");
    assert_eq!(check(&format!("{ratio}\nto = 0\nselect = ['t_3']")), "holds");
    assert_eq!(outcome(&few, &format!("{ratio}\nto = 0\nselect = ['t_3']")), "inconclusive");
    assert_eq!(outcome(&few, &format!("{ratio}\nto = 0")), "fails");
    // A lead of one task decides nothing, in either direction, and neither does a tie.
    assert_eq!(outcome(&few, "kind = 'greatest'\nwhat = 'proofs'\ncolumn = 'a'"), "inconclusive");
    assert_eq!(outcome(&few, "kind = 'greatest'\nwhat = 'proofs'\ncolumn = 'b'"), "inconclusive");
    assert_eq!(check("kind = 'greatest'\nwhat = 'tasks'\ncolumn = 'a'"), "inconclusive");
    assert_eq!(outcome(&few, "kind = 'same'\ncolumns = ['a', 'b']"), "inconclusive");
    // The unsolved task has n = 9 in column a, so it is filtered out.
    assert_eq!(
        check("kind = 'solves-all'\ncolumn = 'b'\nrange = { label = 'n', to = 8 }"),
        "holds"
    );
    let solves_all = |label| format!("kind = 'solves-all'\ncolumn = 'b'\nhaving = '{label}'");
    assert_eq!([check(&solves_all("n")), check(&solves_all("holes"))], ["fails", "unmeasured"]);
}

#[test]
fn only_tasks_that_both_ran_are_compared() {
    let runs = [("a", "a/1"), ("a", "a/2"), ("b", "a/1")];
    let matrix = repeated(&runs.map(|(column, task)| record(column, task, true, 1.0, 1.0)), 5);
    let check = "kind = 'order'\nwhat = 'correct'\ncolumns = ['a', 'b']";
    assert_eq!(outcome(&matrix, check), "inconclusive");
}

#[test]
fn causes_are_counted_whatever_the_message() {
    let unknown = |column, cause, reason: &str| Record {
        cause,
        reason: Some(reason.into()),
        ..record(column, "a/t", false, 1.0, 1.0)
    };
    let refuted = unknown("a", Some(crate::answer::Cause::Imprecise), "it refutes the path");
    let matrix = repeated(&[refuted, unknown("b", None, "imprecise")], 5);
    let check = "kind = 'order'\nwhat = 'cause imprecise'\ncolumns = ['b', 'a']";
    assert_eq!(outcome(&matrix, check), "holds");
}

#[test]
fn trends() {
    let series = |solved: [bool; 4]| {
        let at = |k: usize| record(&format!("a k={}", k + 1), "a/t", solved[k], 1.0, k as f64);
        repeated(&[0, 1, 2, 3].map(at), 5)
    };
    let up = "kind = 'trend'\nwhat = 'correct'\nseries = 'a'\nup = true";
    assert_eq!(outcome(&series([false, false, true, true]), up), "holds");
    assert_eq!(outcome(&series([true, true, false, false]), up), "fails");
    assert_eq!(outcome(&series([true; 4]), up), "inconclusive");
    assert_eq!(outcome(&series([false, true, false, true]), up), "holds");
    assert_eq!(outcome(&series([false, true, true, false]), up), "inconclusive");
    assert_eq!(outcome(&series([false; 4]), up), "unmeasured");
    assert_eq!(outcome(&matrix(vec![]), up), "unmeasured");
    let none = "kind = 'none-solves-all'\nseries = 'a'";
    assert_eq!(outcome(&series([false; 4]), none), "holds");
    assert_eq!(outcome(&series([false, false, true, false]), none), "fails");
    assert_eq!(outcome(&matrix(vec![]), none), "unmeasured");
    assert_eq!(kendall(&[(1.0, 1.0), (2.0, 3.0), (3.0, 2.0)]), 1.0 / 3.0);
}

#[test]
fn numbers_in_names() {
    let numbers = ["locks/test_locks_14-2", "ssh/s3_srvr_6.cil-1", "a/none", "a/12"].map(number_in);
    assert_eq!(numbers, [Some(14.0), Some(6.0), None, Some(12.0)]);
}

#[test]
fn a_false_alarm_is_an_unrefuted_path_in_a_safe_program() {
    let count = |expected: &str, reason: &str| {
        let run = Record {
            cause: Some(crate::answer::Cause::Imprecise),
            reason: Some(reason.into()),
            expected: Some(expected.into()),
            ..record("a", "a/t", false, 1.0, 1.0)
        };
        Aggregate::FalseAlarms.of(&matrix(vec![run]), 0).unwrap()
    };
    assert_eq!(count("true", "refinement makes no progress"), 1.0);
    assert_eq!(count("false", "refinement makes no progress"), 0.0);
    assert_eq!(count("true", "'octagon' refutes the path to t.c:3"), 0.0);
}

#[test]
fn too_little_evidence_settles_nothing() {
    let check = |solved, needs: &str| {
        let checks = "check = [{ kind = 'solves-all', column = 'a' }]";
        let text = format!("id = 'C0'\nsays = ''\nneeds = {{ {needs} }}\n{checks}");
        let results = matrix(vec![record("a", "a/t", solved, 1.0, 1.0)]);
        toml::from_str::<Claim>(&text).unwrap().check(&results, &[])
    };
    for (solved, status) in [(true, ClaimStatus::Holds), (false, ClaimStatus::Differs)] {
        assert_eq!(check(solved, "time_s = 10, tasks = 1").status, status);
        assert_eq!(check(solved, "time_s = 18").status, ClaimStatus::Undecided);
        assert_eq!(
            check(solved, "time_s = 18, tasks = 2").lacking,
            ["a limit of 18 s instead of 10 s", "2 tasks instead of 1"]
        );
    }
    assert_eq!(check(true, "tasks = 2, only_to_refute = true").status, ClaimStatus::Holds);
    assert_eq!(check(false, "tasks = 2, only_to_refute = true").status, ClaimStatus::Undecided);
}

#[test]
fn headlines() {
    let results = matrix(vec![
        record("a", "a/1", true, 1.0, 2.0),
        record("a", "a/2", false, 1.0, 50.0),
        record("b", "a/1", true, 1.0, 6.0),
        record("b", "a/2", true, 1.0, 70.0),
    ]);
    let ours = |keys: &str| {
        let text = format!("says = ''\npublished = ''\ncolumns = ['a', 'b']\n{keys}");
        toml::from_str::<Headline>(&text).unwrap().ours(&results).unwrap()
    };
    assert_eq!(ours("what = 'correct'"), "50, 100 % of 2 tasks");
    assert_eq!(ours("what = 'correct'\nbaselines = ['b', 'a']"), "0, 50 % of 2 tasks");
    assert_eq!(ours("what = 'avg n'"), "2.00, 6.00 on 1 solved tasks");
}
