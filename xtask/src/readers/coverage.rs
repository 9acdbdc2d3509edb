// SPDX-License-Identifier: Apache-2.0
//! lcov merges our tracefiles with one from gcov, and genhtml shows the result.

use super::Bench;

/// What precedes the runs that reach a line, in a comment on that line.
const MARK: &str = "// reached by: ";

pub(super) fn check(bench: &mut Bench) -> Result<(), String> {
    for name in bench.programs("coverage")? {
        bench.execute(&format!("gcc --coverage {name}.c -o {name} && echo s | ./{name}"))?;
        bench.execute(&format!("geninfo . --include {name}.c -o test.info"))?;

        bench.execute(&format!(
            "cpa-verify ./{name}.c --cores 1 --steplimit 300M --lcov runs.info"
        ))?;
        let merged = merge(bench, "runs.info")?;
        check_lines(bench, &name, &merged)?;

        bench.write("proofs.toml", &format!("[proofs.main]\nsources = [\"{name}.c\"]\n"))?;
        // The verdict, and so the exit code, does not matter.
        bench.attempt("cpa-verify --project proofs.toml --output-path proofs")?;
        merge(bench, "proofs/coverage.info")?;
    }
    Ok(())
}

/// Merges a tracefile with that of the test, and returns the result.
fn merge(bench: &mut Bench, ours: &str) -> Result<String, String> {
    let messages = bench.execute(&format!(
        "lcov -a test.info -a {ours} -o merged.info && genhtml merged.info -o html"
    ))?;
    let merged = bench.read("merged.info")?;
    if messages.contains("(inconsistent)") || merged.matches("SF:").count() != 1 {
        return Err(format!("{ours} does not merge cleanly:\n{messages}"));
    }
    bench.count("lcov and genhtml", "tracefiles merged");
    Ok(merged)
}

/// Compares the marked lines of a program with the tracefile of its runs, and with the `merged` one.
fn check_lines(bench: &mut Bench, name: &str, merged: &str) -> Result<(), String> {
    let ours = bench.read("runs.info")?;
    for (number, line) in (1..).zip(bench.read(&format!("{name}.c"))?.lines()) {
        let Some((_, runs)) = line.split_once(MARK) else { continue };
        let expected = [matches!(runs, "the verifier" | "both"), runs != "neither"];
        if [is_reached(&ours, number), is_reached(merged, number)] == expected.map(Some) {
            bench.count("lcov and genhtml", "lines as marked");
        } else {
            bench.failures.push(format!("{name}.c:{number}: it should be reached by {runs}"));
        }
    }
    Ok(())
}

/// Returns `None` if the tracefile does not list the line.
fn is_reached(tracefile: &str, line: u32) -> Option<bool> {
    let prefix = format!("DA:{line},");
    tracefile.lines().find_map(|entry| entry.strip_prefix(&prefix)).map(|count| count != "0")
}
