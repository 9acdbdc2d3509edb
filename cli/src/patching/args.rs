// SPDX-License-Identifier: Apache-2.0
//! The command line of `cpa-loopabs`.

use std::path::PathBuf;

use c_load::{Failure, InputOptions};
use clap::Parser;
use clap::builder::{PathBufValueParser, TypedValueParser};
use cli_docs::SelfDescription;
use file_io::console;
use loopabs::{Dialect, Obligations};
use session::RunCache;
use verifier::Config;

/// Replaces the loops of a C program by abstractions, for verifiers that cannot handle them.
///
/// Reports which strategies apply to each loop. h (havoc), n (naive), o (output abstraction) and i
/// (invariants from k-induction) over-approximate the loop, as does m (memory), for pointers and arrays;
/// c (constant extrapolation) and p (phase
/// extrapolation) are exact. If an emitted program passes the selected checks, so does the
/// original; without --checks or --spec, these are the defaults of cpa-verify. Files without
/// `main` are a library, whose functions may be called with any arguments. Exit codes: 0, 1
/// for invalid arguments or input, 2 if no abstraction leads to a proof or the time limit is
/// reached before the output is complete.
#[derive(Clone, Parser, Debug)]
#[command(name = "cpa-loopabs", version, max_term_width = 100)]
pub(super) struct LoopArgs {
    /// The C files of the program, or a task definition (.yml).
    #[arg(value_name = "PROGRAM.c", required_unless_present_any = ["compile_commands", "man", "completions"])]
    pub(super) programs: Vec<PathBuf>,

    #[command(flatten)]
    pub(super) input: InputOptions,
    /// A directory that keeps the preprocessed files.
    #[arg(long, value_name = "DIR", help_heading = "Compiling")]
    #[arg(value_parser = PathBufValueParser::new().try_map(|path| RunCache::open(&path).map(|it| it.warning(|why| console::warn(why)))))]
    pub(super) cache: Option<RunCache>,
    /// Write a patch for each loop and strategy into this directory; apply it with `patch -p1` in
    /// the directory that is printed, the innermost one that contains the program.
    #[arg(long, value_name = "DIR")]
    pub(super) emit_patches: Option<PathBuf>,
    /// Write a program with all loops replaced: by the strategies of --strategies, or else by those
    /// that lead to a proof. If the name ends in .patch, write one patch for all files.
    #[arg(long, value_name = "FILE")]
    pub(super) emit_program: Option<PathBuf>,
    /// The strategies, separated by commas. For --emit-program each loop gets the first one that
    /// applies.
    #[arg(long, value_name = "LIST")]
    pub(super) strategies: Option<String>,
    /// Only the loop that begins in this line; may be given several times.
    #[arg(long, value_name = "FILE:LINE")]
    pub(super) loops: Vec<String>,
    /// Verify the emitted program. (It is always read back and compiled.)
    #[arg(long)]
    pub(super) check: bool,
    /// Let strategy m use only the functions of SV-COMP, as with --spec, in place of those of CBMC.
    #[arg(long)]
    pub(super) sv_comp: bool,
    /// Leave the loops in place, and write the frames and invariants of strategy m as their contracts.
    #[arg(long, value_name = "LANGUAGE", conflicts_with_all = ["check", "sv_comp"])]
    pub(super) annotate: Option<Annotation>,
    /// Only assume the invariants and assertions that have been proved here. By default the emitted
    /// program also asserts that they are inductive, for the other verifier to check.
    #[arg(long)]
    pub(super) trust_invariants: bool,
    /// The analysis that looks for a proof and that verifies emitted programs [default: bmc for the
    /// search, bmc-sat for m, and the default of cpa-verify for --check]
    #[arg(long, value_name = "NAME")]
    pub(super) preset: Option<String>,
    /// Limit for the CPU time of the whole run: loading, searches, output and --check.
    #[arg(long, value_name = "TIME", default_value = "60s")]
    pub(super) timelimit: String,
    /// Limit on the work of each search, such as 20G. It gives the same results on every machine.
    #[arg(long, value_name = "STEPS")]
    pub(super) steplimit: Option<String>,
    /// Do not print the report.
    #[arg(long, short)]
    pub(super) quiet: bool,
    #[command(flatten)]
    pub(super) description: SelfDescription,
}

/// A language for loop contracts.
#[derive(Clone, Copy, clap::ValueEnum, Debug)]
pub(super) enum Annotation {
    /// For `goto-instrument --apply-loop-contracts` and `cpa-verify --apply-loop-contracts`
    Cbmc,
    /// For Frama-C
    Acsl,
}

impl LoopArgs {
    pub(super) fn dialect(&self) -> Dialect {
        match self.annotate {
            Some(Annotation::Cbmc) => Dialect::CbmcContract,
            Some(Annotation::Acsl) => Dialect::Acsl,
            None if self.sv_comp || self.input.spec.is_some() => Dialect::Competition,
            None => Dialect::Cbmc,
        }
    }

    /// The analysis of `--preset`, or else the named one, with the limits of the run.
    pub(super) fn analysis(&self, default: &str) -> Result<Config, Failure> {
        self.named_analysis(self.preset.as_deref().unwrap_or(default))
    }

    /// The analysis of a preset, with the limits of the run.
    pub(super) fn named_analysis(&self, preset: &str) -> Result<Config, Failure> {
        let mut config = Config::preset(preset)?;
        config.set("limits.time.cpu", &self.timelimit)?;
        self.steplimit.iter().try_for_each(|limit| config.set("limits.steps", limit))?;
        Ok(config)
    }

    pub(super) fn obligations(&self) -> Obligations {
        if self.trust_invariants { Obligations::Trusted } else { Obligations::Emitted }
    }
}
