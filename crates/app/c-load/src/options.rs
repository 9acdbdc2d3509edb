// SPDX-License-Identifier: Apache-2.0
//! What the user says about how a program is read.

use std::collections::BTreeSet;
use std::path::PathBuf;

use c_contracts::Use;
use c_sema::Selector;
use cfa::Category;
use clap::ValueEnum;

use crate::firmware::FirmwareOptions;
use crate::flags::PreprocessorOptions;

/// When files are preprocessed.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, ValueEnum)]
pub enum Preprocess {
    /// If they have directives, or if options such as -D are given.
    #[default]
    Auto,
    /// Always.
    Always,
    /// Never.
    Never,
}

/// The semantics of calls to undefined functions.
#[derive(Clone, Copy, PartialEq, Eq, Debug, ValueEnum)]
pub enum Undefined {
    /// Nondeterministic result and contents of whatever is reachable from the arguments.
    Havoc,
    /// The call is not supported.
    Error,
    /// Nondeterministic result and no side effects.
    Skip,
}

/// How a program is read, and what is checked in it. Each field is the option of the same name.
#[derive(Clone, Debug, Default, clap::Args)]
#[command(about = None, long_about = None)]
pub struct InputOptions {
    /// An SV-COMP property file, to be checked by the rules of the competition.
    #[arg(long, value_name = "FILE", help_heading = "What to check")]
    pub spec: Option<PathBuf>,
    /// What to check, separated by commas: assertions, memory, overflow, division, shift, data-race,
    /// deadlock, stack (these eight by default), leaks, uninitialized, unsigned-overflow, conversion, cast,
    /// float-overflow, nan, pointer-arithmetic, alignment, bool, pointer-primitive, cleanup, termination; also
    /// `default`, and `all` for all but the last two.
    #[arg(long, value_name = "LIST", value_delimiter = ',')]
    #[arg(value_parser = categories, help_heading = "What to check")]
    pub checks: Vec<BTreeSet<Category>>,
    /// The options of the preprocessor.
    #[command(flatten)]
    pub preprocessor: PreprocessorOptions,
    /// The language standard, by default the compiler's; also written -std=STANDARD.
    #[arg(long, value_name = "STANDARD", overrides_with = "std", help_heading = "Compiling")]
    pub std: Option<String>,
    /// The C compiler of the build, also a cross compiler. It decides the target, preprocesses, and
    /// compiles counterexamples and emitted programs.
    #[arg(long, value_name = "COMPILER", help_heading = "Compiling")]
    pub cc: Option<String>,
    /// Take compilers and flags from compile_commands.json, or from that file in a build directory.
    /// The program consists of the named files, and of those that they and the entry function need.
    /// If directories are named, only they are searched for these.
    #[arg(long, short = 'p', value_name = "PATH", help_heading = "Compiling")]
    pub compile_commands: Option<PathBuf>,
    /// A file or directory of the compilation database that is no part of the program; may be
    /// repeated.
    #[arg(long, value_name = "PATH", requires = "compile_commands", help_heading = "Compiling")]
    pub leave_out: Vec<PathBuf>,
    /// Assume that a flag in the compilation database has no effect.
    #[arg(
        long,
        value_name = "FLAG",
        allow_hyphen_values = true,
        requires = "compile_commands",
        help_heading = "Compiling"
    )]
    pub ignore_flag: Vec<String>,
    /// Reduce a definition to a declaration before linking, so that another file may define the
    /// function. PATH, a file or directory, selects among several definitions.
    #[arg(long, value_name = "[PATH:]NAME", help_heading = "Environment")]
    pub remove_function_body: Vec<Selector>,
    /// Use the function NEW wherever the program uses OLD, except in the bodies of these two.
    #[arg(long, value_name = "OLD=NEW", value_parser = replacement, help_heading = "Environment")]
    pub replace_function: Vec<(Selector, Selector)>,
    /// A source file whose functions take the place of those with the same names; may be repeated.
    #[arg(long, value_name = "FILE", help_heading = "Environment")]
    pub stub: Vec<PathBuf>,
    /// In a unit test, also call this function with other bytes in the texts that it is passed, as literals or by name; may be repeated.
    #[arg(long, value_name = "FUNCTION", help_heading = "Test cases")]
    pub vary: Vec<String>,
    /// Keep the first of several definitions of a function, and let --remove-function-body name
    /// functions that do not exist.
    #[arg(long, help_heading = "Environment")]
    pub link_as_goto_cc: bool,
    /// Let all static objects that are not `const` start with any values.
    #[arg(long, help_heading = "Environment")]
    pub nondet_static: bool,
    /// Like --nondet-static, except for the objects with this name; may be repeated. It also applies to
    /// --enforce-contract.
    #[arg(long, value_name = "NAME", value_parser = identifier, help_heading = "Environment")]
    pub nondet_static_exclude: Vec<String>,
    /// Check a function against its contract, or against that of another one. Static objects start
    /// with any values, and no harness is needed.
    #[arg(
        long,
        alias = "enforce-contract-rec",
        value_name = "FUNCTION[/CONTRACT]",
        help_heading = "Contracts"
    )]
    pub enforce_contract: Vec<Use>,
    /// Replace the calls of a function by its contract.
    #[arg(long, value_name = "FUNCTION[/CONTRACT]", help_heading = "Contracts")]
    pub replace_call_with_contract: Vec<Use>,
    /// Replace the calls of all functions that have a contract and are not enforced.
    #[arg(long, help_heading = "Contracts")]
    pub replace_all_calls: bool,
    /// Print the functions that have a contract and a definition, and exit.
    #[arg(long, help_heading = "Contracts")]
    pub list_contracts: bool,
    /// Replace the loops that have a contract by it, and check it.
    #[arg(long, help_heading = "Contracts")]
    pub apply_loop_contracts: bool,
    /// Run the first iteration of such a loop from the real state, as CBMC does. A weaker invariant
    /// may then suffice.
    #[arg(long, requires = "apply_loop_contracts", help_heading = "Contracts")]
    pub peel_first_iteration: bool,
    /// A compiler option such as -fwrapv, -funsigned-char, -fshort-enums, -fshort-wchar or
    /// -fpack-struct.
    #[arg(short = 'f', value_name = "FLAG", help_heading = "Compiling")]
    pub flags: Vec<String>,
    /// A library that the program is linked with. Runs call its code in a confined process. By default,
    /// the installed libraries are searched for the functions that their headers declare.
    #[arg(short = 'l', value_name = "NAME", help_heading = "Compiling")]
    pub libraries: Vec<String>,
    /// Search a directory for libraries.
    #[arg(short = 'L', value_name = "DIR", help_heading = "Compiling")]
    pub library_folders: Vec<PathBuf>,
    /// The level of optimisation. Like -W and -g, it is accepted so that a build's flags can be passed.
    #[arg(short = 'O', value_name = "LEVEL", help_heading = "Compiling")]
    pub optimisation: Vec<String>,
    /// The options `-W`, without that prefix.
    #[arg(short = 'W', hide = true)]
    pub warnings: Vec<String>,
    /// The folders of `-B`.
    #[arg(short = 'B', hide = true)]
    pub prefixes: Vec<String>,
    /// The spec files of gcc.
    #[arg(long, hide = true)]
    pub specs: Vec<String>,
    /// A compiler option for the target, such as -mcpu=cortex-m4 or -mmcu=atmega328p.
    #[arg(short = 'm', value_name = "FLAG", help_heading = "Compiling")]
    pub machine_flags: Vec<String>,
    /// The target of a preprocessed program, such as arm-none-eabi, aarch64-linux-gnu,
    /// riscv32-unknown-elf, powerpc-linux-gnu or avr. Any other program is read by TRIPLE-gcc, or by
    /// clang with --cc.
    #[arg(long, value_name = "TRIPLE", help_heading = "Compiling")]
    pub target: Option<String>,
    /// Verify for i386 Linux (ILP32) with SSE arithmetic. By default the compiler decides the target.
    #[arg(long = "32", help_heading = "Compiling")]
    pub ilp32: bool,
    /// Consider only the executions that visit each loop head at most N times in a row. If there are
    /// others, the result is UNKNOWN and says that it is bounded.
    #[arg(long, value_name = "N", help_heading = "What to check")]
    pub unwind: Option<u32>,
    /// Like --unwind for single loops, numbered as by CBMC and separated by commas.
    #[arg(long, value_name = "FUNCTION.LOOP:N", value_delimiter = ',', value_parser = loop_bound, help_heading = "What to check")]
    pub unwindset: Vec<(String, u32, u32)>,
    /// Verify for x86-64 Linux (LP64).
    #[arg(long = "64", help_heading = "Compiling")]
    pub lp64: bool,
    /// The entry function; by default main, or else LLVMFuzzerTestOneInput. cpa-verify builds its
    /// arguments from the signature, and takes its leading assertions as preconditions.
    #[arg(long = "function", value_name = "NAME", help_heading = "What to check")]
    pub entry_function: Option<String>,
    /// When to run the system's C preprocessor (`cc -E`).
    #[arg(long, value_name = "WHEN", default_value = "auto", help_heading = "Compiling")]
    pub preprocess: Preprocess,
    /// The semantics of calls to undefined functions. cpa-loopabs abstracts loops with such calls
    /// only with `skip`. The default is `havoc`, except that the call of a function from a header of
    /// the project is an open check. With --spec, it is the convention of SV-COMP.
    #[arg(long, value_name = "MEANING", help_heading = "Environment")]
    pub undefined_functions: Option<Undefined>,
    /// A file that specifies functions without a body: what each reads, writes and returns. May be
    /// repeated.
    #[arg(long, value_name = "FILE", help_heading = "Environment")]
    pub specifications: Vec<PathBuf>,
    /// Assume that malloc and its relatives succeed unless 2^52 (ILP32: 2^31) bytes are
    /// requested. By default any allocation may fail; with --spec none does, as in SV-COMP.
    #[arg(long, help_heading = "Environment")]
    pub no_malloc_may_fail: bool,
    /// The size of the stack in bytes, or with the suffix K, M or G. By default 8M on Linux, where threads get
    /// the same unless they ask for another size.
    #[arg(long, value_name = "SIZE", value_parser = stack_size, help_heading = "Environment")]
    pub stack_size: Option<u64>,
    /// The hardware around the program.
    #[command(flatten)]
    pub firmware: FirmwareOptions,
}

impl InputOptions {
    /// Refuses options that contradict each other or are out of range, for the library and the
    /// commands alike.
    pub(crate) fn validate(&self) -> Result<(), String> {
        let (ilp32, lp64) = (("--32", self.ilp32), ("--64", self.lp64));
        excludes(("--checks", !self.checks.is_empty()), &[("--spec", self.spec.is_some())])?;
        excludes(("--stack-size", self.stack_size.is_some()), &[("--spec", self.spec.is_some())])?;
        if self.stack_size.is_some()
            && !self.checks.is_empty()
            && !self.checks.iter().any(|item| item.contains(&Category::Stack))
        {
            Err("--stack-size has no effect unless the stack is checked; add 'stack' to --checks")?;
        }
        excludes(("--target", self.target.is_some()), &[ilp32, lp64])?;
        excludes(ilp32, &[lp64])?;
        if self.firmware.priority_bits.is_some_and(|bits| !(2..=8).contains(&bits)) {
            Err("--priority-bits must be from 2 to 8")?;
        }
        Ok(())
    }
}

/// Checks that an option is not given together with one of the `others`. Each is its name and
/// whether it is given.
///
/// # Errors
/// If it is.
pub fn excludes((option, is_given): (&str, bool), others: &[(&str, bool)]) -> Result<(), String> {
    match others.iter().find(|(_, is_other_given)| is_given && *is_other_given) {
        Some((other, _)) => Err(format!("{option} cannot be used with {other}")),
        None => Ok(()),
    }
}

fn replacement(text: &str) -> Result<(Selector, Selector), &'static str> {
    text.split_once('=').map(|(old, new)| (old.into(), new.into())).ok_or("expected OLD=NEW")
}

/// Parses an item `FUNCTION.LOOP:N` of `--unwindset` into the function name, the loop number and
/// the bound.
fn loop_bound(text: &str) -> Result<(String, u32, u32), &'static str> {
    let parts = text.split_once('.').and_then(|(function, rest)| {
        let (number, bound) = rest.split_once(':')?;
        Some((function.to_owned(), number.parse().ok()?, bound.parse().ok()?))
    });
    parts.ok_or("expected FUNCTION.LOOP:N, such as main.0:10")
}

/// Parses the value of `--stack-size` into bytes.
fn stack_size(text: &str) -> Result<u64, &'static str> {
    let (number, unit) =
        text.split_at(text.find(|it: char| !it.is_ascii_digit()).unwrap_or(text.len()));
    let shift = match unit.trim_start() {
        "" | "B" => Some(0),
        "k" | "K" | "KiB" => Some(10),
        "M" | "MiB" => Some(20),
        "G" | "GiB" => Some(30),
        _ => None,
    };
    let bytes = shift.and_then(|shift| number.parse::<u64>().ok()?.checked_mul(1 << shift));
    let bytes = bytes.filter(|bytes| (64..=1 << 40).contains(bytes));
    bytes.ok_or("expected a size from 64 bytes to 1024G, such as 2048, 64K or 8M")
}

/// The categories that an item of `--checks` selects.
fn categories(name: &str) -> Result<BTreeSet<Category>, String> {
    Ok(match name {
        // Many correct programs leave it to the system to free what they still use, or run for ever.
        "all" => {
            let is_optional =
                |it: &Category| matches!(it, Category::Cleanup | Category::Termination);
            Category::ALL.iter().map(|it| it.0).filter(|it| !is_optional(it)).collect()
        }
        "default" => Category::DEFAULT.into(),
        _ => [name.parse().map_err(|expected| format!("{expected}, default, all"))?].into(),
    })
}

fn identifier(text: &str) -> Result<String, String> {
    let is_name = text.chars().all(|it| it.is_alphanumeric() || matches!(it, '_' | '$'));
    is_name.then(|| text.into()).ok_or_else(|| "expected the name of a variable".into())
}
