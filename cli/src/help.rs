// SPDX-License-Identifier: Apache-2.0
//! The short help, and the counterparts of CBMC's options.

/// What `-h` prints. It fits a terminal of 80 columns and 24 lines.
pub(crate) const SHORT: &str = "\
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

--help lists all options.";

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
    use clap::CommandFactory;

    use super::*;
    use crate::args::Args;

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
            assert!(word.strip_prefix("--").is_none_or(|it| it == "help" || exists(it)), "{word}");
        }
        for option in CBMC_OPTIONS.iter().flat_map(|(options, _)| options.split(' ')) {
            assert!(!exists(&option[2..]), "{option}");
        }
    }
}
