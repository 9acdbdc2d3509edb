// SPDX-License-Identifier: Apache-2.0
//! Differential fuzzing of the memory model on the pointer idioms of a [`Grammar`].
//!
//! The verdict must be that of the native runs under sanitizers, or UNKNOWN. Programs are compiled
//! in batches, because linking and starting the sanitizers costs more than a program does.

use std::collections::BTreeMap;
use std::path::Path;
use std::process::Command;

use super::generator::Generator;
use super::{answer, oracle};
use crate::system;

const PRELUDE: &str = "typedef __typeof__(sizeof 0) size_t;
typedef unsigned long word;
void *malloc(size_t), *calloc(size_t, size_t), *realloc(void *, size_t), free(void *);
void *memcpy(void *, const void *, size_t), *memmove(void *, const void *, size_t);
void *memset(void *, int, size_t), reach_error(void);
int __VERIFIER_nondet_int(void);
word __VERIFIER_nondet_ulong(void), sink;
";

const COMPILE: &str = "-w -O0 -pipe -fno-builtin -fno-sanitize-recover=all \
    -fsanitize=address,undefined,pointer-compare,pointer-subtract batch.c -o batch";

const ASAN_OPTIONS: &str = "symbolize=0:detect_leaks=0:detect_invalid_pointer_pairs=2";

/// The number of consecutive seeds whose programs are compiled together.
const BATCH: usize = 400;

const TIME_LIMIT: &str = "2s";

/// The kind of the generated programs.
#[derive(Clone, Copy)]
pub(crate) enum Grammar {
    /// Pointers that stay within their objects, except for the defect.
    Pointers,
    /// Pointers into member arrays. Sanitizers miss an overrun of such an array, but each defect fails in each run.
    Members,
}

impl Grammar {
    fn text(self) -> &'static str {
        match self {
            Self::Pointers => include_str!("pointers.txt"),
            Self::Members => include_str!("members.txt"),
        }
    }

    fn command(self) -> &'static str {
        match self {
            Self::Pointers => "fuzz-pointers",
            Self::Members => "fuzz-members",
        }
    }

    /// The first error of each of the `programs`, which have pointers of `bits` bits.
    fn errors(
        self,
        scratch: &Path,
        programs: &[Program],
        bits: u32,
    ) -> Result<Vec<Option<String>>, String> {
        let overrun = |program: &Program| {
            program.has_defect.then(|| "the access leaves its member".to_owned())
        };
        match self {
            Self::Pointers => execute(scratch, programs, bits),
            Self::Members => Ok(programs.iter().map(overrun).collect()),
        }
    }
}

struct Program {
    seed: u64,
    has_defect: bool,
    /// The definition of the function `scenario` with the seed as a suffix.
    scenario: String,
}

impl Program {
    /// The program of a seed; those of odd seeds have a defect.
    fn new(grammar: Grammar, seed: u64) -> Self {
        let mut generator = Generator::new(grammar.text(), seed);
        let text = generator.scenario(&format!("void scenario{seed}(int k, word x)"), seed);
        let has_defect = seed % 2 == 1;
        Self { seed, has_defect, scenario: generator.resolve_sites(&text, has_defect) }
    }

    fn text(&self) -> String {
        let Self { seed, scenario, .. } = self;
        format!(
            "{PRELUDE}{scenario}int main(void) {{
  int k = __VERIFIER_nondet_int();
  if (k >= 0 && k < 4) scenario{seed}(k, __VERIFIER_nondet_ulong());
}}\n"
        )
    }
}

/// The width of pointers in the program of a seed.
fn pointer_bits(seed: u64) -> u32 {
    if seed % 4 < 2 { 64 } else { 32 }
}

/// Runs programs natively; returns the first error of each.
fn execute(scratch: &Path, programs: &[Program], bits: u32) -> Result<Vec<Option<String>>, String> {
    let scenarios: String = programs.iter().map(|program| &*program.scenario).collect();
    let names: String = programs.iter().map(|one| format!("scenario{}, ", one.seed)).collect();
    let driver = include_str!("batch.c").replace("SCENARIOS", &names);
    system::write(&scratch.join("batch.c"), &format!("{PRELUDE}{scenarios}{driver}"))?;
    oracle::gcc(scratch, &format!("-m{bits} {COMPILE}"))?;
    let mut command = Command::new(scratch.join("batch"));
    let output = system::capture(command.env("ASAN_OPTIONS", ASAN_OPTIONS))?;
    let log = String::from_utf8_lossy(&output.stderr);
    let first_error = |part: &str| {
        part.lines().find(|line| line.to_lowercase().contains("error")).map(str::to_owned)
    };
    let errors: Vec<_> = log.split_terminator("END OF SCENARIO\n").map(first_error).collect();
    if errors.len() != programs.len() {
        return Err(format!("the native run failed: {log}"));
    }
    Ok(errors)
}

#[derive(Default)]
struct Results {
    /// The seeds of the programs on which the verifier does not contradict the native run, by
    /// verdict and, for UNKNOWN, by reason.
    verdicts: BTreeMap<String, Vec<u64>>,
    disagreements: Vec<String>,
}

impl Results {
    /// Writes `program` to `scratch`, verifies it, and records whether the verdict agrees with the
    /// native runs. `error` is the error that those runs have shown, if any.
    fn check(
        &mut self,
        verifier: &Path,
        scratch: &Path,
        program: &Program,
        error: Option<&str>,
    ) -> Result<(), String> {
        let (name, bits) = (format!("{}.c", program.seed), pointer_bits(program.seed));
        let path = scratch.join(&name);
        system::write(&path, &program.text())?;
        let mut command = Command::new(verifier);
        command.args([&format!("--{bits}"), "--json", "--cores", "1", "--timelimit", TIME_LIMIT]);
        let result = answer(&system::capture(command.arg(&path))?);
        let verdict = result.as_ref().map(|result| result["verdict"].as_str().unwrap_or_default());
        let problem = match (verdict, error) {
            (_, Some(error)) if !program.has_defect => format!("unintended defect: {error}"),
            (Err(crash), _) => crash.clone(),
            (Ok("true"), Some(error)) => format!("TRUE, but {error}"),
            (Ok("false"), None) => "FALSE, but no run fails".to_owned(),
            (Ok(verdict), _) => {
                let reason = result.iter().find_map(|result| result["reason"].as_str());
                // Locations would split the programs that share a reason.
                let words = reason.unwrap_or_default().split(' ').filter(|w| !w.contains(&name));
                let row = format!("{} {}", verdict.to_uppercase(), Vec::from_iter(words).join(" "));
                self.verdicts.entry(row.trim_end().to_owned()).or_default().push(program.seed);
                return Ok(());
            }
        };
        self.disagreements.push(format!("{name} (--{bits}): {}", problem.trim_end()));
        Ok(())
    }
}

/// Verifies the programs that `grammar` has for `count` seeds from `first` on.
pub(crate) fn compare(
    grammar: Grammar,
    verifier: &Path,
    count: u64,
    first: u64,
) -> Result<String, String> {
    let scratch = system::temp_dir()?;
    let mut results = Results::default();
    for seeds in Vec::from_iter(first..first + count).chunks(BATCH) {
        for bits in [64, 32] {
            let seeds = seeds.iter().copied().filter(|&seed| pointer_bits(seed) == bits);
            let programs: Vec<_> = seeds.map(|seed| Program::new(grammar, seed)).collect();
            let errors = grammar.errors(scratch.path(), &programs, bits)?;
            for (program, error) in programs.iter().zip(errors) {
                results.check(verifier, scratch.path(), program, error.as_deref())?;
            }
        }
    }
    let Results { verdicts, disagreements } = results;
    let mut lines = disagreements.clone();
    for (row, seeds) in &verdicts {
        lines.push(format!("{:6} like {}.c: {row}", seeds.len(), seeds[0]));
    }
    if !disagreements.is_empty() || verdicts.keys().any(|row| row.starts_with("UNKNOWN")) {
        lines.push(format!("the programs are in {}", scratch.keep().display()));
    }
    let command = grammar.command();
    lines.push(format!("{command}: {count} programs, {} disagreements", disagreements.len()));
    if disagreements.is_empty() { Ok(lines.join("\n")) } else { Err(lines.join("\n")) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_grammar_of_members_expands_completely() {
        for seed in 0..200 {
            let text = Program::new(Grammar::Members, seed).text();
            assert!(text.is_ascii() && !text.contains(['$', '^']), "{text}");
        }
    }

    #[test]
    fn only_seeded_defects_fail_natively() {
        let scratch = system::temp_dir().unwrap();
        let programs: Vec<_> = (0..100).map(|seed| Program::new(Grammar::Pointers, seed)).collect();
        let errors = execute(scratch.path(), &programs, 64).unwrap();
        for (program, error) in programs.iter().zip(&errors) {
            assert!(program.has_defect || error.is_none(), "{error:?} in\n{}", program.text());
        }
        assert!(errors.iter().flatten().count() > 40);
    }
}
