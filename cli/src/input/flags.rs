// SPDX-License-Identifier: Apache-2.0
//! Compiler options in gcc's spellings, on our command line and in a build's.

use std::path::Path;

use clap::{Arg, ArgAction, ArgMatches, Command};

use super::database::resolve;
use crate::compiler::Compiler;

/// Options of a compiler that our command line accepts and ignores, so that a build's flags can be passed.
const IGNORED: &str = "-W -g* -c -pipe -nostdlib -nostartfiles -nodefaultlibs -static -pedantic* -w -MD -MMD -MP -xc --param=*";

/// Our command line in the spelling of clap.
pub(crate) fn respell(arguments: impl Iterator<Item = String>) -> Vec<String> {
    let (mut arguments, mut kept) = (arguments.peekable(), Vec::new());
    while let Some(argument) = arguments.next() {
        let has_value = |next: &String| argument == "--param" || argument == "-x" && next == "c";
        if arguments.next_if(has_value).is_none() && !matches_any(IGNORED, &argument) {
            kept.push(with_two_dashes(argument));
        }
    }
    kept
}

/// Respells gcc's long options, which have a single dash.
fn with_two_dashes(argument: String) -> String {
    for name in ["-include", "-isystem", "-std", "-specs"] {
        match argument.strip_prefix(name) {
            Some("") => return format!("-{name}"),
            Some(value) => return format!("-{name}={}", value.trim_start_matches('=')),
            None => {}
        }
    }
    argument
}

/// The preprocessor's options on our command line, in their order, which matters to `-D` and `-U`.
#[derive(Clone, Debug)]
pub(crate) struct PreprocessorArgs(pub(crate) Vec<String>);

const OPTIONS: [(&str, &str, &str); 5] = [
    ("I", "DIR", "Search a directory for headers"),
    ("D", "NAME[=VALUE]", "Define a macro"),
    ("U", "NAME", "Undefine a macro"),
    ("include", "FILE", "Include a file before each source file; also written -include"),
    ("isystem", "DIR", "Search a directory for system headers; also written -isystem"),
];

impl clap::Args for PreprocessorArgs {
    fn augment_args(command: Command) -> Command {
        command.args(OPTIONS.map(|(name, value, help)| {
            let arg = Arg::new(name)
                .value_name(value)
                .help(help)
                .help_heading("Compiling")
                .action(ArgAction::Append);
            match name.parse::<char>() {
                Ok(letter) => arg.short(letter),
                Err(_) => arg.long(name),
            }
        }))
    }

    fn augment_args_for_update(command: Command) -> Command {
        Self::augment_args(command)
    }
}

impl clap::FromArgMatches for PreprocessorArgs {
    fn from_arg_matches(matches: &ArgMatches) -> Result<Self, clap::Error> {
        let mut found = Vec::new();
        for (name, ..) in OPTIONS {
            let values = matches.get_many::<String>(name).into_iter().flatten();
            let options = values.map(|value| [format!("-{name}"), value.clone()]);
            found.extend(matches.indices_of(name).into_iter().flatten().zip(options));
        }
        found.sort();
        Ok(Self(found.into_iter().flat_map(|(_, option)| option).collect()))
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        Self::from_arg_matches(matches).map(|more| self.0.extend(more.0))
    }
}

/// Preprocessor options with a value, which is attached or follows.
const WITH_VALUE: &str =
    "-D -U -I -include -imacros -isystem -iquote -idirafter -isysroot --sysroot";
/// Options without effect on the program whose value follows.
const SKIPPED_WITH_VALUE: &str = "-o -MF -MT -MQ -MJ -L -l -T -Xassembler --param -z \
    -dumpbase -dumpbase-ext -dumpdir --serialize-diagnostics";
/// Options that affect the program only through predefined macros and the search for headers.
/// Here and below, `*` matches any suffix, and `-fx` and `-mx` stand for their negations too.
const PREDEFINING: &str = "-pthread -nostdinc -undef -trigraphs -fpic -fPIC -fpie -fPIE \
    -ffreestanding -fhosted -fexceptions -fstack-protector* -fcf-protection* -ffile-prefix-map=* \
    -fmacro-prefix-map=* -fsanitize=* -fhardened -fno-canonical-system-headers -no-canonical-prefixes";
/// Options that select the target and its ABI. The probe measures what they do.
const MEASURED: &str = "-m* --target=* -fsigned-char -funsigned-char -fsigned-bitfields \
    -funsigned-bitfields -fshort-enums -fshort-wchar -fpack-struct* -fzero-init-padding-bits=* \
    --specs=* -specs=* -fcommon -fsingle-precision-constant";
/// Options among the other patterns that change the meaning of a program in a way that is not modelled.
const REFUSED: &str = "-Ofast -mdaz-ftz -mpc32 -mpc64 -mrecip* -mlow-precision-* -mllvm -mfp16-format=* \
    -fmerge-all-constants";
/// Options of the linker that change what a symbol denotes, without their dashes and values.
const REFUSED_FOR_LINKER: [&str; 2] = ["wrap", "defsym"];
/// Options that do not change the behaviour of a program without undefined behaviour.
const NEUTRAL: &str = "-- -c -S -o* -g* -M* -W* -w -L* -l* -O* -pedantic* -pipe -pg -pie -no-pie \
    -shared -static -rdynamic -nostdlib --coverage --param=* -Qunused-arguments -xc -fdiagnostics-* \
    -fcolor-diagnostics -fmessage-length=* -fmax-errors=* -fvisibility=* -flto* -ffat-lto-objects \
    -ffunction-sections -fdata-sections -fomit-frame-pointer \
    -fstrict-aliasing -fdelete-null-pointer-checks -fbuiltin* -finline* -funroll-* -ftree-* -fplt \
    -falign-* -funwind-tables -fasynchronous-unwind-tables -fstack-clash-protection -fstack-usage \
    -fsemantic-interposition -fdebug-* -fprofile-* -ftest-coverage -fanalyzer -fident \
    -foptimize-sibling-calls -fno-fast-math -ffp-contract=* -nostartfiles -nodefaultlibs \
    -T* -fjump-tables -fmerge-* -fsplit-wide-types -fmove-loop-invariants -freorder-* -fgcse* \
    -fdefer-pop -fstrict-volatile-bitfields -fcallgraph-info* -fcyclomatic-complexity -save-temps* \
    -fpch-* -fipa-* -fsched* -fpeel-loops -funswitch-loops -fsplit-loops -fcrossjumping -fivopts \
    -fif-conversion* -fexpensive-optimizations -ftracer -fprefetch-loop-arrays -frename-registers \
    -ftoplevel-reorder -fpeephole* -fvect-cost-model* -fno-trapv -fno-unsafe-math-optimizations \
    -fno-finite-math-only -fno-associative-math -fno-reciprocal-math -fno-cx-limited-range \
    -s -p -v -H -static-* -fuse-ld=* -fuse-linker-plugin -fsanitize-* -fcoverage-* -frandom-seed=* \
    -frecord-* -fdump-* -fopt-info* -ftime-* -fverbose-asm -fvar-tracking* -fdwarf2-cfi-asm \
    -feliminate-unused-debug-* -fstandalone-debug -flimit-debug-info -faddrsig -fintegrated-as \
    -ferror-limit=* -fansi-escape-codes -fcaret-diagnostics -fshow-* -ftrack-macro-expansion* \
    -fmacro-backtrace-limit=* -fpermissive -fvisibility-inlines-hidden -ftls-model=* -fstack-check* \
    -fzero-call-used-regs=* -ftrivial-auto-var-init=* -fstrict-flex-arrays* -fconserve-stack \
    -fzero-initialized-in-bss -fkeep-inline-functions -fkeep-static-* -fpatchable-function-entry=* \
    -faggressive-loop-optimizations -fisolate-erroneous-paths-* -fvectorize -fslp-vectorize -floop-* \
    -fgraphite* -fweb -fforce-addr -fstrength-reduce -fcaller-saves -fpartial-inlining \
    -fthread-jumps -fshrink-wrap* -fexcess-precision=standard -fexcess-precision=fast \
    -finput-charset=UTF-8 -finput-charset=utf-8 -fexec-charset=UTF-8 -fexec-charset=utf-8 \
    -funit-at-a-time -fwhole-program \
    -fno-openmp -fno-rounding-math -fno-signaling-nans -fno-gnu89-inline -fno-ms-extensions";

/// What is assumed because `-O` is not passed on. With it, glibc's headers replace modelled functions
/// by their internals.
pub(super) fn about_optimisation(arguments: &[String]) -> Option<String> {
    let level = arguments.iter().rfind(|flag| flag.starts_with("-O"))?;
    (level != "-O0").then(|| "the program does not depend on the macro __OPTIMIZE__".into())
}

/// Whether an argument of the linker changes what a symbol denotes.
fn redefines_symbol(argument: &str) -> bool {
    let name = argument.split('=').next().unwrap_or(argument);
    name.starts_with('-') && REFUSED_FOR_LINKER.contains(&name.trim_start_matches('-'))
}

/// Whether a flag or its positive form matches one of the patterns, which may end in `*`.
fn matches_any(patterns: &str, flag: &str) -> bool {
    let positive = flag.replacen("-fno-", "-f", 1).replacen("-mno-", "-m", 1);
    patterns.split(' ').any(|pattern| {
        [flag, &positive].iter().any(|flag| match pattern.strip_suffix('*') {
            Some(prefix) => flag.starts_with(prefix),
            None => *flag == pattern,
        })
    })
}

/// Whether an option is known to change the meaning of a program in a way that is not modelled.
pub(super) fn is_refused(flag: &str) -> bool {
    matches_any(REFUSED, flag) && !flag.starts_with("-mno-") && !flag.starts_with("-fno-")
}

/// Whether an option is known to keep the meaning of a preprocessed program.
pub(super) fn is_harmless(flag: &str) -> bool {
    !is_refused(flag) && (matches_any(NEUTRAL, flag) || matches_any(PREDEFINING, flag))
        || flag == "-fno-common"
}

/// Adds the arguments of a compiler that runs in a directory. Fails with the first option
/// that may change the meaning of the program in a way that is not modelled.
pub(super) fn interpret(
    compiler: &mut Compiler,
    arguments: &[String],
    directory: &Path,
) -> Result<(), String> {
    let mut words = arguments.iter().flat_map(|word| match word.strip_prefix("-Wp,") {
        Some(list) => list.split(',').collect(),
        None if word == "-Xpreprocessor" => Vec::new(),
        None => vec![word.as_str()],
    });
    while let Some(flag) = words.next() {
        let split = |name| Some((name, flag.strip_prefix(name)?));
        if let Some((name, attached)) = WITH_VALUE.split(' ').find_map(split) {
            let value = match attached {
                "" => words.next().ok_or(flag)?,
                _ if name == "--sysroot" => attached.trim_start_matches('='),
                _ if attached.starts_with(['-', '=']) => return Err(flag.into()),
                _ => attached,
            };
            let value = match name {
                "-D" | "-U" => value.into(),
                "-include" | "-imacros" if !directory.join(value).exists() => value.into(),
                _ => resolve(&directory.join(value)).display().to_string(),
            };
            compiler.preprocessor.extend([name.into(), value]);
            continue;
        }
        match flag {
            "-fwrapv" | "-fno-strict-overflow" => compiler.wrapv = true,
            "-fno-wrapv" | "-fstrict-overflow" => compiler.wrapv = false,
            "-target" => compiler.target.push(format!("--target={}", words.next().ok_or(flag)?)),
            "-fgnu89-inline" => {
                // The attribute gives a single function that meaning of `inline`.
                let define = |word| format!("-D{word}={word} __attribute__((__gnu_inline__))");
                compiler.preprocessor.extend(["inline", "__inline", "__inline__"].map(define));
                compiler.preprocessor.push(flag.into());
            }
            _ if let Some(attached) = flag.strip_prefix("-B") => {
                let folder = if attached.is_empty() { words.next().ok_or(flag)? } else { attached };
                compiler.target.push(format!("-B{}/", resolve(&directory.join(folder)).display()));
            }
            "-ansi" => compiler.standard = Some("c90".into()),
            "-x" if words.next() == Some("c") => {}
            "--std" => compiler.standard = Some(words.next().ok_or(flag)?.into()),
            _ if let Some(("-std" | "--std", standard)) = flag.split_once('=') => {
                compiler.standard = Some(standard.into())
            }
            "-fmath-errno" | "-ftrapping-math" | "-fsigned-zeros" => {}
            "-Xlinker" if words.next().is_some_and(redefines_symbol) => return Err(flag.into()),
            "-Xlinker" => {}
            _ if flag.starts_with("-Wl,") && flag.split(',').any(redefines_symbol) => {
                return Err(flag.into());
            }
            _ if is_refused(flag) => return Err(flag.into()),
            _ if matches_any(MEASURED, flag) => compiler.target.push(flag.into()),
            _ if matches_any(SKIPPED_WITH_VALUE, flag) => _ = words.next(),
            _ if matches_any(PREDEFINING, flag) => compiler.preprocessor.push(flag.into()),
            _ if matches_any(NEUTRAL, flag) || !flag.starts_with(['-', '@']) => {}
            _ => return Err(flag.into()),
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::is_harmless;

    #[test]
    fn the_order_of_compilation_is_harmless() {
        for flag in ["-funit-at-a-time", "-fno-unit-at-a-time", "-ftoplevel-reorder"] {
            assert!(is_harmless(flag), "{flag}");
        }
        assert!(!is_harmless("-fgnu89-inline"));
    }
}
