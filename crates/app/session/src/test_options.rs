// SPDX-License-Identifier: Apache-2.0
//! The part of a request that concerns test cases.

use std::path::PathBuf;

/// The test cases that go in and come out. Each field is the option of the same name.
#[derive(Clone, Debug, Default, clap::Args)]
#[command(about = None, long_about = None)]
#[command(group = clap::ArgGroup::new("recorded_runs").args(["samples_from", "recorded"]).multiple(true))]
pub struct TestOptions {
    /// A command that runs the program, such as 'NAME=VALUE program ARGUMENTS < FILE'; may be repeated.
    /// The search for bugs starts from it, on copies in memory of the files that it names or opens.
    #[arg(
        long = "sample",
        value_name = "COMMAND",
        allow_hyphen_values = true,
        help_heading = "Test cases"
    )]
    pub samples: Vec<String>,
    /// A shell command that tests your build, such as 'make check', 'ctest' or 'meson test'; may be repeated.
    /// It runs first, without a sandbox, and its runs of the program become samples if they reach new code.
    #[arg(
        long,
        value_name = "COMMAND",
        help_heading = "Test cases",
        conflicts_with = "no_test_cases"
    )]
    pub samples_from: Vec<String>,
    /// A folder with one input in each file, as for libFuzzer and AFL++; may be repeated. New inputs are added
    /// to the first one. A file is the data of a fuzz target, or standard input, or the argument @@ of a sample.
    #[arg(long, value_name = "DIR", help_heading = "Test cases")]
    pub corpus: Vec<PathBuf>,
    /// Tokens to build inputs from, in the format of libFuzzer and AFL++; may be repeated.
    #[arg(long, value_name = "FILE", help_heading = "Test cases")]
    pub dictionary: Vec<PathBuf>,
    /// Write the tokens that the program compares its input with, in the same format.
    #[arg(long, value_name = "FILE", help_heading = "Test cases")]
    pub write_dictionary: Option<PathBuf>,
    /// Write the test case of each violation into a folder of its own, with a script that runs it.
    #[arg(long, value_name = "DIR", help_heading = "Test cases")]
    pub reproducers: Option<PathBuf>,
    /// Write the lines that the runs have reached, as a tracefile of lcov.
    #[arg(long, value_name = "FILE", help_heading = "Test cases")]
    pub lcov: Option<PathBuf>,
    /// Write the runs of --samples-from and --recorded that reach new code to a file, with the files and variables that they read.
    #[arg(long, value_name = "FILE", requires = "recorded_runs", help_heading = "Test cases")]
    pub write_recorded: Option<PathBuf>,
    /// Start from the runs in such a file, as if --samples-from had recorded them; may be repeated.
    #[arg(
        long,
        value_name = "FILE",
        conflicts_with = "no_test_cases",
        help_heading = "Test cases"
    )]
    pub recorded: Vec<PathBuf>,
    /// Let the runs read this file, or the files in this folder, although they are private; may be repeated.
    /// Their contents may then get into reproducers, recorded runs and the cache.
    #[arg(long, value_name = "PATH", help_heading = "Test cases")]
    pub allow_file: Vec<PathBuf>,
    /// Let --samples-from record this variable of your environment; may be repeated.
    #[arg(long, value_name = "NAME", help_heading = "Test cases")]
    pub allow_variable: Vec<String>,
    /// Take the program for a unit test, whatever its files are called: what it passes into its library is varied.
    #[arg(long, help_heading = "Test cases", conflicts_with = "no_test_cases")]
    pub unit_test: bool,
    /// Verify a unit test as it is, without varying what it passes into its library.
    #[arg(long, help_heading = "Test cases", conflicts_with = "unit_test")]
    pub no_unit_test: bool,
    /// For each function whose calls in a unit test are varied, write a folder with a target for libFuzzer and a corpus.
    #[arg(long, value_name = "DIR", help_heading = "Test cases", conflicts_with_all = ["no_test_cases", "no_unit_test"])]
    pub write_fuzz_targets: Option<PathBuf>,
    /// Do not run the program on test cases. Proofs get all the time, and violations have paths in place of commands.
    #[arg(long, help_heading = "Test cases")]
    #[arg(conflicts_with_all = ["samples", "corpus", "dictionary", "write_dictionary", "reproducers", "lcov"])]
    pub no_test_cases: bool,
}

impl TestOptions {
    /// The name of a testing option that is present on the command line, if any is.
    pub(crate) fn first_given(&self) -> Option<&'static str> {
        let options = [
            ("--sample", !self.samples.is_empty()),
            ("--samples-from", !self.samples_from.is_empty()),
            ("--recorded", !self.recorded.is_empty()),
            ("--corpus", !self.corpus.is_empty()),
            ("--dictionary", !self.dictionary.is_empty()),
            ("--write-dictionary", self.write_dictionary.is_some()),
            ("--reproducers", self.reproducers.is_some()),
            ("--lcov", self.lcov.is_some()),
            ("--unit-test", self.unit_test),
            ("--write-fuzz-targets", self.write_fuzz_targets.is_some()),
        ];
        options.into_iter().find(|&(_, is_given)| is_given).map(|(option, _)| option)
    }
}
