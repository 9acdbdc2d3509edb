// SPDX-License-Identifier: Apache-2.0
//! Differential fuzzing of loop abstraction, with execution as the oracle.
//!
//! A generated program is compiled with gcc and prints its state at a probe. With a call of
//! `reach_error` in exactly that state it is unsafe, and any abstraction that loses the execution
//! is likely to be safe. No emitted program and no `-la` preset may therefore be proved safe.

mod generator;

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsStr;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use generator::{OTHER_UNIT, PROBE, STATE};

use crate::execute::built;

const STRATEGIES: [&str; 6] = ["h", "n", "c", "o", "p", "m"];
const PRESETS: [&str; 5] = ["bmc-la", "value-la", "predicate-la", "octagon-la", "kinduction-la"];

/// Strategy `i` needs a proof by k-induction first, so it is tried on one in this many programs.
const INVARIANT_PERIOD: u64 = 16;

/// One in this many runs with strategy `m` takes the next of the presets; the others take BMC.
const MEMORY_ROTATION_PERIOD: usize = 7;

/// The number of programs whose abstractions are also given to CBMC.
const CBMC_SAMPLE: u64 = 100;

/// The functions of SV-COMP that CBMC 6.6 lacks. The emitted definition of the second has a loop,
/// which the bound would cut off.
const CBMC_PRELUDE: &str = "void reach_error(void) { __CPROVER_assert(0, \"reached\"); }
void __VERIFIER_nondet_memory(void *start, __CPROVER_size_t size) { __CPROVER_havoc_object(start); }
";

/// The check of the safe twin, a program with the same states from which invariants are taken.
const SAFE_CHECK: &str = "if (n != 2 * m) reach_error();";

/// A C definition of `__VERIFIER_nondet_int` that gives the native run a fixed sequence of inputs.
const INPUTS: &str = "int __VERIFIER_nondet_int(void) { static int calls; return ++calls % 4; }\n";

/// Runs `cargo xtask fuzz-loops`, which tests on `count` random programs that loop abstraction
/// never hides a reachable error.
pub(crate) fn run(root: &Path, count: &str, options: &[&str]) -> Result<String, String> {
    let number = |text: &str| text.parse::<u64>().map_err(|_| format!("'{text}' is not a number"));
    let path =
        |text: &str| fs::canonicalize(text).map_err(|error| format!("cannot find {text}: {error}"));
    let (mut first, mut per_program, mut binaries, mut cbmc) = (0, 1, None, None);
    let mut only_memory = false;
    for option in options.chunks(2) {
        match option {
            ["--loops", "all"] => only_memory = false,
            ["--loops", "memory"] => only_memory = true,
            ["--first", seed] => first = number(seed)?,
            ["--per-program", strategies] => per_program = number(strategies)? as usize,
            ["--bin-dir", folder] => binaries = Some(path(folder)?),
            ["--cbmc", file] => cbmc = Some(path(file)?),
            _ => return Err(crate::USAGE.to_owned()),
        }
    }
    let count = number(count)?;
    let binaries = binaries.map_or_else(|| built(root, "", true), Ok)?;
    let scratch = crate::system::temp_dir()?;
    let mut fuzzer = Fuzzer {
        binaries,
        per_program,
        only_memory,
        scratch: scratch.path().to_owned(),
        ..Fuzzer::default()
    };
    fuzzer.write("other.c", OTHER_UNIT)?;
    let mut sampled = 0;
    for seed in first..first + count {
        fuzzer.seed = seed;
        sampled += u64::from(fuzzer.check(cbmc.as_deref().filter(|_| sampled < CBMC_SAMPLE))?);
    }
    let mut lines = fuzzer.failures.clone();
    for (row, counts) in &fuzzer.counts {
        let counts: Vec<String> =
            counts.iter().map(|(what, count)| format!("{count} {what}")).collect();
        lines.push(format!("{row:24}{}", counts.join(", ")));
    }
    lines.push(format!(
        "fuzz-loops: {count} unsafe programs, {sampled} abstracted, {} failures",
        fuzzer.failures.len()
    ));
    if fuzzer.failures.is_empty() && sampled > 0 {
        return Ok(lines.join("\n"));
    }
    Err(format!("{}; the programs are in {}", lines.join("\n"), scratch.keep().display()))
}

#[derive(Default)]
struct Fuzzer {
    binaries: PathBuf,
    scratch: PathBuf,
    /// How many of the applicable strategies are tested on each program.
    per_program: usize,
    /// Whether all programs use the heap, and only memory abstraction is tested.
    only_memory: bool,
    seed: u64,
    /// The number of preset runs with each strategy, to rotate through the presets.
    turns: BTreeMap<&'static str, usize>,
    counts: BTreeMap<String, BTreeMap<&'static str, usize>>,
    failures: Vec<String>,
}

impl Fuzzer {
    /// Generates a program with a reachable error from the current seed, and tests that it is not
    /// proved safe under the chosen loop abstractions, also by `cbmc` if given. Returns whether any
    /// loop was abstracted.
    fn check(&mut self, cbmc: Option<&Path>) -> Result<bool, String> {
        let unbounded = self.seed.is_multiple_of(INVARIANT_PERIOD);
        let with_invariants = unbounded && !self.only_memory;
        let (twin, check) = self.generate(unbounded)?;
        self.write("program.c", &twin.replace(SAFE_CHECK, &check))?;
        self.write("twin.c", &twin)?;
        let strategies = if self.only_memory { vec!["m"] } else { self.least_tested()? };
        let mut seen = BTreeSet::new();
        for strategy in strategies.iter().copied().chain(with_invariants.then_some("i")) {
            let Some(emitted) = self.emit(strategy)? else { continue };
            let emitted = emitted.replace(SAFE_CHECK, &check);
            self.write("emitted.c", &emitted)?;
            if !seen.insert(emitted) {
                continue;
            }
            self.verify(
                &format!("emitted {strategy}"),
                "assertions",
                &["--preset", "bmc", "emitted.c"],
            )?;
            if let Some(cbmc) = cbmc {
                // Without unwinding assertions only the call of `reach_error` can fail.
                self.write("error.c", CBMC_PRELUDE)?;
                let arguments = [
                    "--no-standard-checks",
                    "--no-unwinding-assertions",
                    "--unwind",
                    "8",
                    "-DLA_HAS_NONDET_MEMORY",
                ];
                let result = self.execute(
                    cbmc,
                    &[&arguments[..], &["emitted.c", "other.c", "error.c"]].concat(),
                )?;
                self.record(&format!("CBMC on emitted {strategy}"), result)?;
            }
        }
        // One strategy at a time: a counterexample through a sound one would mask the others.
        for strategy in strategies {
            let turn = self.turns.entry(strategy).or_default();
            *turn += 1;
            // Only BMC decides most programs with memory in time, so it has more turns at those.
            let is_rotated = strategy != "m" || turn.is_multiple_of(MEMORY_ROTATION_PERIOD);
            let preset = PRESETS[if is_rotated { *turn % PRESETS.len() } else { 0 }];
            // The state of the default checks is more that memory abstraction must account for.
            let checks =
                if strategy == "m" && turn.is_multiple_of(2) { "default" } else { "assertions" };
            let option = format!("loopabs.strategies={strategy}");
            let options = ["--option", &option, "--option", "loopabs.fallback=false"];
            let arguments = [&["--preset", preset, "program.c"][..], &options].concat();
            self.verify(&format!("preset {preset} {strategy}"), checks, &arguments)?;
        }
        Ok(!seen.is_empty())
    }

    /// The strategies for the current program: of those that apply, the least tested ones.
    fn least_tested(&mut self) -> Result<Vec<&'static str>, String> {
        let (_, report) = self.execute(
            self.binaries.join("cpa-loopabs"),
            &["--64", "--checks=assertions", "program.c"],
        )?;
        if !report.contains(" strategies: ") {
            self.fail("report", &report)?;
        }
        // Where none can be emitted, some may still be grafted.
        let mut strategies = STRATEGIES.to_vec();
        if strategies.iter().any(|strategy| is_listed(&report, strategy)) {
            strategies.retain(|strategy| is_listed(&report, strategy));
        }
        strategies.sort_by_key(|strategy| self.turns.get(strategy));
        strategies.truncate(self.per_program);
        Ok(strategies)
    }

    /// Generates a program and runs it natively. Returns the program with [`SAFE_CHECK`] at the
    /// first probe that the run reaches, and a replacement statement that calls `reach_error` in
    /// exactly the state observed there.
    fn generate(&self, unbounded: bool) -> Result<(String, String), String> {
        let uses_heap = self.only_memory || self.seed % 2 == 1;
        let template = generator::program(self.seed, unbounded, uses_heap);
        let instantiate = |probe: &dyn Fn(usize) -> String| -> String {
            let parts = template.split(PROBE).enumerate();
            parts
                .map(|(at, part)| if at == 0 { part.to_owned() } else { probe(at) + part })
                .collect()
        };
        let prints =
            STATE.map(|name| format!("__builtin_printf(\" %lld\", (long long){name});")).concat();
        let oracle =
            instantiate(&|at| format!("__builtin_printf(\"{at}\"); {prints} __builtin_exit(0);"));
        self.write("oracle.c", &(oracle + OTHER_UNIT + INPUTS))?;
        let (code, messages) = self.execute("gcc", &["-w", "-pipe", "-o", "oracle", "oracle.c"])?;
        if code != Some(0) {
            return Err(format!("program {} does not compile:\n{messages}", self.seed));
        }
        let (_, output) = self.execute(self.scratch.join("oracle"), &[])?;
        let (reached, values) = output
            .split_once(' ')
            .ok_or_else(|| format!("program {} reaches no probe", self.seed))?;
        let state: Vec<String> = STATE
            .iter()
            .zip(values.split(' '))
            // The twin may be emitted in preprocessed form, where a macro has lost its meaning.
            .filter(|(name, _)| !(unbounded && template.contains(&format!("#define {name} "))))
            .map(|(name, value)| format!("{name} == {value}"))
            .collect();
        let twin =
            instantiate(&|at| if at.to_string() == reached { SAFE_CHECK } else { "" }.to_owned());
        Ok((twin, format!("if ({}) reach_error();", state.join(" && "))))
    }

    /// Runs `cpa-loopabs` to apply `strategy` to all loops where it can, and returns the resulting
    /// C text; `None` if no loop was abstracted.
    fn emit(&mut self, strategy: &str) -> Result<Option<String>, String> {
        let input = if strategy == "i" { "twin.c" } else { "program.c" };
        let arguments = [
            input,
            "--64",
            "--checks=assertions",
            "--timelimit",
            "500ms",
            "--strategies",
            strategy,
            "--emit-program",
            "emitted.c",
        ];
        let dialect = self.seed.is_multiple_of(3).then_some("--sv-comp");
        let arguments = Vec::from_iter(arguments.into_iter().chain(dialect));
        let (code, output) = self.execute(self.binaries.join("cpa-loopabs"), &arguments)?;
        let row = format!("emitted {strategy}");
        // Validation is a safety net: on these programs the emitter itself must be right.
        if code != Some(0) || output.contains("is left alone") {
            self.fail(&row, &output)?;
            return Ok(None);
        }
        let abstracted = output.matches(&format!(" {strategy} at {input}")).count();
        *self.counts.entry(row).or_default().entry("loops abstracted").or_default() += abstracted;
        let text = fs::read_to_string(self.scratch.join("emitted.c"))
            .map_err(|error| format!("emitted.c: {error}"))?;
        Ok((abstracted > 0).then_some(text))
    }

    fn verify(&mut self, row: &str, checks: &str, arguments: &[&str]) -> Result<(), String> {
        // A release build typically decides these programs in a tenth of the time limit.
        let common =
            ["other.c", "--64", "--exit-code-verdict", "--cores", "1", "--timelimit", "300ms"];
        let result = self.execute(
            self.binaries.join("cpa-verify"),
            &[arguments, &common, &["--checks", checks]].concat(),
        )?;
        self.record(row, result)
    }

    /// Counts under `row` the verdict of `cpa-verify` or CBMC, whose exit codes agree. The program
    /// has a reachable error, so a proof of safety is recorded as a failure, as is a crash.
    fn record(&mut self, row: &str, (code, output): (Option<i32>, String)) -> Result<(), String> {
        let verdict = match code {
            Some(10) => "refuted",
            Some(20) if !output.contains("internal error") => "unknown",
            Some(0) => return self.fail(row, "proved safe"),
            _ => return self.fail(row, &output),
        };
        *self.counts.entry(row.to_owned()).or_default().entry(verdict).or_default() += 1;
        Ok(())
    }

    fn fail(&mut self, row: &str, problem: &str) -> Result<(), String> {
        let name = format!("{}.c", self.seed);
        self.failures.push(format!("{name}: {row}: {}", problem.trim_end()));
        let copied = fs::copy(self.scratch.join("program.c"), self.scratch.join(&name));
        copied.map(drop).map_err(|error| format!("cannot write {name}: {error}"))
    }

    /// Runs a command in the scratch directory; returns its exit code and all of its output.
    fn execute(
        &self,
        program: impl AsRef<OsStr>,
        arguments: &[&str],
    ) -> Result<(Option<i32>, String), String> {
        let output = Command::new(&program).args(arguments).current_dir(&self.scratch).output();
        let output = output
            .map_err(|error| format!("cannot run {}: {error}", program.as_ref().display()))?;
        Ok((
            output.status.code(),
            String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned(),
        ))
    }

    fn write(&self, name: &str, text: &str) -> Result<(), String> {
        fs::write(self.scratch.join(name), text)
            .map_err(|error| format!("cannot write {name}: {error}"))
    }
}

/// Whether a report of `cpa-loopabs` lists a strategy as applicable to some loop.
fn is_listed(report: &str, strategy: &str) -> bool {
    let lists =
        report.lines().filter_map(|line| line.split_once(" strategies: ")?.1.split(';').next());
    lists.flat_map(|list| list.split(' ')).any(|listed| listed == strategy)
}
