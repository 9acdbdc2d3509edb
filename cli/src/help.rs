// SPDX-License-Identifier: Apache-2.0
//! The three levels of help, and the counterparts of CBMC's options.

use clap::{Arg, CommandFactory};
use verifier::config::PRESETS;

use crate::args::Args;

/// What `-h` prints. It fits a terminal of 80 columns and 24 lines.
const SHORT: &str = "\
Proves or refutes the assertions of a C program, and that its behaviour is
defined. The last line is the verdict: TRUE, FALSE (exit code 10) or UNKNOWN.

Usage: cpa-verify [OPTIONS] PROGRAM.c...

  -I DIR, -D NAME      As for a compiler
  -p PATH              Take files and flags from compile_commands.json
  --function NAME      Start there, with arguments from its signature
  --checks LIST        What to check, such as default,leaks
  --timelimit TIME     The most CPU time, such as 20s
  --sample COMMAND     Search for bugs from a command that runs the program
  --unwind N           Search only the executions with N visits of each loop
  --since REVISION     Tell what has broken since a git revision
  --init               Set a project up for that, with its tests and CI
  --confirm            Compile the program, and run each counterexample
  --list-open          Print all checks that are not decided
  --state-at LINE      Print what is known at a line
  --report FILE.html   Write an interactive report
  --json, --sarif      Print the result in that format
  --project FILE       Run all proofs of a project
  --lsp                Serve an editor

--help lists the common options and presets, and --help-all lists all options.";

/// The options that `--help` lists, by their long names or else by their letters.
const COMMON_OPTIONS: [&str; 32] = [
    "project",
    "since",
    "init",
    "strict",
    "checks",
    "function",
    "unwind",
    "spec",
    "write-harness",
    "I",
    "D",
    "compile-commands",
    "cc",
    "std",
    "target",
    "stub",
    "no-malloc-may-fail",
    "sample",
    "samples-from",
    "corpus",
    "reproducers",
    "preset",
    "timelimit",
    "cores",
    "state-at",
    "explain-unknown",
    "report",
    "json",
    "sarif",
    "list-open",
    "confirm",
    "witness",
];
/// The presets that `--help` lists.
const COMMON_PRESETS: [&str; 10] = [
    "default",
    "absint",
    "execution",
    "bmc-sat",
    "kinduction",
    "predicate",
    "impact",
    "value",
    "value-bam",
    "octagon",
];
/// The end of `--help`.
const FURTHER_HELP: &str = "\
--help-all lists all options, among them those for contracts, firmware, baselines and witnesses.
--print-presets lists all presets, and --print-options the keys of --option.";

/// The help that a word of the command line asks for, if it is `-h`, `--help` or `--help-all`.
pub(crate) fn requested_by(word: &str) -> Option<String> {
    match word {
        "-h" => Some(SHORT.into()),
        "--help" => Some(common_help()),
        "--help-all" => Some(Args::command().render_long_help().to_string()),
        _ => None,
    }
}

fn name_of(option: &Arg) -> Option<String> {
    option.get_long().map(String::from).or(option.get_short().map(String::from))
}

fn common_help() -> String {
    let is_rare = |option: &Arg| name_of(option).is_some_and(|it| !COMMON_OPTIONS.contains(&&*it));
    let command = Args::command().mut_args(|it| if is_rare(&it) { it.hide(true) } else { it });
    let presets = presets(|name| COMMON_PRESETS.contains(&name), false);
    let presets = String::from_iter(presets.lines().map(|line| format!("  {line}\n")));
    let about = command.get_long_about().cloned().unwrap_or_default();
    let ending = format!("Presets:\n{presets}\n{FURTHER_HELP}");
    command.about(about).after_help(ending).render_help().to_string()
}

/// The name of each preset that `is_listed`, with the leading comment of its TOML file or, if `verbose`, with the
/// whole file.
pub(crate) fn presets(is_listed: impl Fn(&str) -> bool, verbose: bool) -> String {
    let listed = || PRESETS.iter().filter(|(name, _)| is_listed(name));
    let width = listed().map(|(name, _)| name.len()).max().unwrap_or(0);
    let describe = |(name, toml): &(&str, &str)| {
        let comment = Vec::from_iter(toml.lines().map_while(|line| line.strip_prefix("# ")));
        match verbose {
            true => format!("{name}\n{toml}\n"),
            false => format!("{name:width$}  {}\n", comment.join(" ")),
        }
    };
    listed().map(describe).collect()
}

/// Options of CBMC, each group with what to do instead.
const CBMC_OPTIONS: [(&str, &str); 18] = [
    (
        "--bounds-check --pointer-check --signed-overflow-check --div-by-zero-check \
         --undefined-shift-check --malloc-may-fail --malloc-fail-null",
        "leave it out, since that is the default",
    ),
    (
        "--unwinding-assertions --no-unwinding-assertions",
        "leave it out; the result says whether --unwind has cut off an execution",
    ),
    (
        "--object-bits --slice-formula --drop-unused-functions --export-file-local-symbols --cover",
        "leave it out, since it is not needed",
    ),
    ("--memory-leak-check --memory-cleanup-check", "write --checks default,cleanup"),
    ("--pointer-primitive-check", "write --checks default,pointer-primitive"),
    ("--unsigned-overflow-check", "write --checks default,unsigned-overflow"),
    ("--conversion-check", "write --checks default,conversion,cast"),
    ("--float-overflow-check", "write --checks default,float-overflow"),
    ("--nan-check", "write --checks default,nan"),
    ("--pointer-overflow-check", "write --checks default,pointer-arithmetic"),
    ("--no-standard-checks", "write --checks assertions"),
    ("--trace --show-properties", "write --verbose"),
    ("--json-ui --xml-ui", "write --json or --sarif"),
    ("--unsigned-char", "write -funsigned-char"),
    ("--c89 --c99 --c11 --c17", "write -std=gnu99, or the like"),
    ("--replace-calls", "write --replace-function OLD=NEW"),
    ("--dfcc", "write --function HARNESS, or leave it out"),
    ("--graphml-witness", "write --witness FILE --witness-format graphml"),
];

/// The message for an unknown option, if it is one of CBMC.
pub(crate) fn cbmc_counterpart(option: &str) -> Option<String> {
    let has_it = |(options, _): &&(&str, &str)| options.split(' ').any(|known| known == option);
    let (_, advice) = CBMC_OPTIONS.iter().find(has_it)?;
    Some(format!("{option} is an option of CBMC; {advice}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_next_step_exists() {
        let command = Args::command();
        for word in session::next_steps().flat_map(|text| text.split([' ', ',', '.', ';', ')'])) {
            if let Some(option) = word.strip_prefix("--") {
                assert!(command.get_arguments().any(|it| it.get_long() == Some(option)), "{word}");
            } else if word.starts_with("cpa_") {
                assert!(c_build::HEADER.contains(&format!("{word}(")), "{word}");
            }
        }
    }

    #[test]
    fn the_common_options_and_presets_exist_and_only_they_are_listed() {
        let names = Vec::from_iter(Args::command().get_arguments().filter_map(name_of));
        for name in COMMON_OPTIONS {
            assert!(names.iter().any(|it| it == name), "{name}");
        }
        for name in COMMON_PRESETS {
            assert!(PRESETS.iter().any(|it| it.0 == name), "{name}");
        }
        let [common, all] = ["--help", "--help-all"].map(|it| requested_by(it).unwrap());
        assert!(common.contains("--since <REVISION>") && !common.contains("--svd <FILE>"));
        assert!(all.contains("--svd <FILE>"));
    }

    #[test]
    fn the_short_help_fits_one_screen() {
        assert!(SHORT.lines().count() < 24 && SHORT.lines().all(|line| line.len() < 80));
    }

    #[test]
    fn the_options_that_are_named_exist_and_those_of_cbmc_do_not() {
        let command = Args::command();
        let exists = |name: &str| command.get_arguments().any(|it| it.get_long() == Some(name));
        let advice = CBMC_OPTIONS.map(|(_, advice)| advice).join(" ");
        for word in SHORT.split([' ', '\n', ',']).chain(advice.split(' ')) {
            assert!(
                word.strip_prefix("--").is_none_or(|it| it.starts_with("help") || exists(it)),
                "{word}"
            );
        }
        for option in CBMC_OPTIONS.iter().flat_map(|(options, _)| options.split(' ')) {
            assert!(!exists(&option[2..]), "{option}");
        }
    }
}
