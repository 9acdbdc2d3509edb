// SPDX-License-Identifier: Apache-2.0
//! Differential testing of symbol resolution against gcc and ld.
//!
//! A generated program passes the values that its units see to `observe`. If gcc links it, the
//! verifier must prove that they are those of the native run, and must reach the end with them. If
//! gcc or ld report conflicting declarations, the verifier must report a conflict too.

mod generate;

use std::fs;
use std::path::Path;
use std::process::{Command, Output};

const NATIVE_OBSERVER: &str = r#"int printf(const char *, ...);
void observe(int value) { printf("%d, ", value); }
void finish(void) {}
"#;

enum Outcome {
    Linked,
    Rejected,
    /// The program lacks a definition, which the verifier attributes to the environment.
    Incomplete,
    Mismatch(String),
}

/// Compares how the verifier and the native toolchain link `count` random multi-file programs,
/// generated from consecutive seeds that start at `first`. Programs with undefined references do
/// not count.
pub(crate) fn compare(verifier: &Path, count: u64, first: u64) -> Result<String, String> {
    let verifier =
        verifier.canonicalize().map_err(|error| format!("{}: {error}", verifier.display()))?;
    let (mut linked, mut rejected, mut incomplete, mut mismatches) = (0, 0, 0, 0);
    let mut seed = first;
    while linked + rejected + mismatches < count {
        let folder = crate::system::temp_dir()?;
        match check(&verifier, &generate::program(seed), folder.path())? {
            Outcome::Linked => linked += 1,
            Outcome::Rejected => rejected += 1,
            Outcome::Incomplete => incomplete += 1,
            Outcome::Mismatch(problem) => {
                mismatches += 1;
                eprintln!("seed {seed}, kept in {}: {problem}", folder.keep().display());
            }
        }
        seed += 1;
    }
    let summary = format!(
        "{count} programs: {linked} proved and refuted, {rejected} rejected by both, {mismatches} mismatches \
         ({incomplete} more skipped for undefined references)"
    );
    if mismatches == 0 { Ok(summary) } else { Err(summary) }
}

fn check(verifier: &Path, units: &[String], folder: &Path) -> Result<Outcome, String> {
    let write = |name: &str, text: &str| {
        fs::write(folder.join(name), text).map_err(|error| format!("{name}: {error}"))
    };
    let files: Vec<String> = (0..units.len()).map(|unit| format!("unit{unit}.c")).collect();
    files.iter().zip(units).try_for_each(|(name, text)| write(name, text))?;
    let run = |program: &Path, options: &[&str], observer: &str| -> Result<Output, String> {
        write("observer.c", observer)?;
        let mut command = Command::new(program);
        command.current_dir(folder).env("LC_ALL", "C").args(options).args(&files).arg("observer.c");
        command.output().map_err(|error| format!("cannot run {}: {error}", program.display()))
    };
    let verify = |observer: &str| {
        run(
            verifier,
            &["--checks=assertions", "--64", "--cores", "1", "--timelimit", "60s"],
            observer,
        )
    };

    let gcc = run(
        Path::new("gcc"),
        &["-std=gnu17", "-w", "-fno-builtin", "-fno-common"],
        NATIVE_OBSERVER,
    )?;
    if !gcc.status.success() {
        let messages = text(&gcc);
        if !["multiple definition", "redefinition of", "static declaration of"]
            .iter()
            .any(|m| messages.contains(m))
        {
            return if messages.contains("undefined reference") {
                Ok(Outcome::Incomplete)
            } else {
                Err(messages)
            };
        }
        let answer = text(&verify(NATIVE_OBSERVER)?);
        return Ok(
            match answer.contains("a second definition of") || answer.contains("the linkage of") {
                true => Outcome::Rejected,
                false => Outcome::Mismatch(format!("expected a conflict\n{messages}{answer}")),
            },
        );
    }
    let native = Command::new(folder.join("a.out"))
        .output()
        .map_err(|error| format!("cannot run a.out: {error}"))?;
    if !native.status.success() {
        return Ok(Outcome::Mismatch(format!("the native run ended with {}", native.status)));
    }
    for (violation, verdict) in [("!agrees", "TRUE"), ("agrees", "FALSE")] {
        let answer = text(&verify(&checking_observer(&text(&native), violation))?);
        if !answer.contains(&format!("Verification result: {verdict}")) {
            return Ok(Outcome::Mismatch(format!("expected {verdict}\n{answer}")));
        }
    }
    Ok(Outcome::Linked)
}

fn checking_observer(expected: &str, violation: &str) -> String {
    let count = expected.matches(',').count();
    format!(
        "void reach_error(void);
static int expected[] = {{ {expected}0 }}, seen, agrees = 1;
void observe(int value) {{ if (seen == {count} || expected[seen++] != value) agrees = 0; }}
void finish(void) {{ agrees &= seen == {count}; if ({violation}) reach_error(); }}
"
    )
}

fn text(output: &Output) -> String {
    String::from_utf8_lossy(&[&output.stdout[..], &output.stderr].concat()).into_owned()
}
