// SPDX-License-Identifier: Apache-2.0
//! What the options of gcc and clang mean for a program.

use std::path::Path;

use cfa::FlexibleArrays;
use plain_text::{from_os, to_path};

use crate::Compiler;
use crate::paths::{operand, resolve};

/// Preprocessor options with a value, which is attached or follows.
const WITH_VALUE: &str =
    "-D -U -I -include -imacros -isystem -iquote -idirafter -isysroot --sysroot";
/// Compiler options that do not affect the program and whose value is the next argument. Both words
/// are skipped.
const SKIPPED_WITH_VALUE: &str = "-o -MF -MT -MQ -MJ -L -l -T -Xassembler --param -z \
    -dumpbase -dumpbase-ext -dumpdir --serialize-diagnostics";
/// Options that affect the program only through predefined macros, the search for headers, and
/// syntax that the parser always accepts.
/// Here and below, `*` matches any suffix, and `-fx` and `-mx` stand for their negations too.
const PREDEFINING: &str = "-pthread -nostdinc -undef -trigraphs -fpic -fPIC -fpie -fPIE \
    -ffreestanding -fhosted -fexceptions -fstack-protector* -fcf-protection* -ffile-prefix-map=* \
    -fmacro-prefix-map=* -fsanitize=* -fhardened -fno-canonical-system-headers -no-canonical-prefixes \
    -fdefer-ts -fnamed-loops -fexperimental-late-parse-attributes -fdollars-in-identifiers";
/// Options that select the target and its ABI. The probe measures what they do.
const MEASURED: &str = "-m* --target=* -fsigned-char -funsigned-char -fsigned-bitfields \
    -funsigned-bitfields -fshort-enums -fshort-wchar -fpack-struct* -fzero-init-padding-bits=* \
    --specs=* -specs=* -fcommon -fsingle-precision-constant";
/// Compiler options that are rejected even if they match another list, because they change the
/// meaning of a program in a way that is not modelled.
const REFUSED: &str = "-mdaz-ftz -mpc32 -mpc64 -mrecip* -mlow-precision-* -mllvm* -mfp16-format=* \
    -fmerge-all-constants";
/// Options that free floating-point operations from IEEE 754 or from `errno`. Their negations are not meant.
const FAST_MATH: &str = "-Ofast -ffast-math -funsafe-math-optimizations -ffinite-math-only \
    -fassociative-math -freciprocal-math -fno-signed-zeros -fno-math-errno";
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
    -fzero-call-used-regs=* -ftrivial-auto-var-init=* -fconserve-stack \
    -fzero-initialized-in-bss -fkeep-inline-functions -fkeep-static-* -fpatchable-function-entry=* \
    -faggressive-loop-optimizations -fisolate-erroneous-paths-* -fvectorize -fslp-vectorize -floop-* \
    -fgraphite* -fweb -fforce-addr -fstrength-reduce -fcaller-saves -fpartial-inlining \
    -fthread-jumps -fshrink-wrap* -fexcess-precision=standard -fexcess-precision=fast \
    -finput-charset=UTF-8 -finput-charset=utf-8 -fexec-charset=UTF-8 -fexec-charset=utf-8 \
    -funit-at-a-time -fwhole-program \
    -fno-openmp -fno-rounding-math -fno-signaling-nans -fno-gnu89-inline -fno-ms-extensions";

/// The text of the assumption to report if `arguments` turn optimisation on. `-O` is not passed on
/// to the preprocessor, because glibc's headers would then replace modelled functions by their
/// internals.
pub(crate) fn about_optimisation(arguments: &[String]) -> Option<String> {
    let level = arguments.iter().rfind(|flag| flag.starts_with("-O"))?;
    (level != "-O0").then(|| "the program does not depend on the macro __OPTIMIZE__".into())
}

/// Whether an argument of the linker changes what a symbol denotes.
fn redefines_symbol(argument: &str) -> bool {
    let name = argument.split('=').next().unwrap_or(argument);
    name.starts_with('-') && REFUSED_FOR_LINKER.contains(&name.trim_start_matches('-'))
}

/// Whether a flag or its positive form matches one of the patterns, which may end in `*`.
pub fn matches_any(patterns: &str, flag: &str) -> bool {
    let positive = flag.replacen("-fno-", "-f", 1).replacen("-mno-", "-m", 1);
    patterns.split(' ').any(|pattern| {
        [flag, &positive].iter().any(|flag| match pattern.strip_suffix('*') {
            Some(prefix) => flag.starts_with(prefix),
            None => *flag == pattern,
        })
    })
}

/// Whether an option is known to change the meaning of a program in a way that is not modelled.
pub fn is_refused(flag: &str) -> bool {
    matches_any(REFUSED, flag) && !flag.starts_with("-mno-") && !flag.starts_with("-fno-")
}

/// Whether an option is known to keep the meaning of a preprocessed program.
pub fn is_harmless(flag: &str) -> bool {
    let is_known = matches_any(NEUTRAL, flag) || matches_any(PREDEFINING, flag);
    is_known && !is_refused(flag) && !is_fast_math(flag) || flag == "-fno-common"
}

/// Whether an option lets the compiler change the results of floating-point operations.
pub(crate) fn is_fast_math(flag: &str) -> bool {
    FAST_MATH.split_whitespace().any(|known| known == flag)
}

/// Records in `compiler` the command-line `arguments` of a compilation that runs in `directory`.
/// The error is the first option that may change the meaning of the program in a way that is not
/// modelled.
pub fn interpret(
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
            let path = || directory.join(to_path(value));
            let value = match name {
                // The compiler would take it for a response file or an option.
                "-D" | "-U" if value.starts_with(['@', '-']) => return Err(flag.into()),
                "-D" | "-U" => value.into(),
                "-include" | "-imacros" if !path().exists() => from_os(operand(&to_path(value))),
                _ => from_os(operand(&resolve(&path()))),
            };
            compiler.preprocessor.extend([name.into(), value]);
            continue;
        }
        match flag {
            "-fwrapv" | "-fno-strict-overflow" => compiler.wrapv = true,
            "-fno-wrapv" | "-fstrict-overflow" => compiler.wrapv = false,
            "-fno-strict-flex-arrays" | "-fstrict-flex-arrays=0" => {
                compiler.flexible_arrays = FlexibleArrays::AnyLength;
            }
            "-fstrict-flex-arrays=1" => compiler.flexible_arrays = FlexibleArrays::ZeroOrOne,
            "-fstrict-flex-arrays=2" => compiler.flexible_arrays = FlexibleArrays::Zero,
            "-fstrict-flex-arrays=3" | "-fstrict-flex-arrays" => {
                compiler.flexible_arrays = FlexibleArrays::Incomplete;
            }
            "-target" => compiler.target.push(format!("--target={}", words.next().ok_or(flag)?)),
            "-fgnu89-inline" => {
                // The attribute gives a single function that meaning of `inline`.
                let define = |word| format!("-D{word}={word} __attribute__((__gnu_inline__))");
                compiler.preprocessor.extend(["inline", "__inline", "__inline__"].map(define));
                compiler.preprocessor.push(flag.into());
            }
            _ if flag.starts_with("-B") => {
                let attached = &flag["-B".len()..];
                let folder = if attached.is_empty() { words.next().ok_or(flag)? } else { attached };
                let folder = from_os(resolve(&directory.join(to_path(folder))));
                compiler.target.push(format!("-B{folder}/"));
            }
            "-ansi" => compiler.standard = Some("c90".into()),
            "-x" if words.next() == Some("c") => {}
            "--std" => compiler.standard = Some(words.next().ok_or(flag)?.into()),
            _ if flag.starts_with("-std=") || flag.starts_with("--std=") => {
                compiler.standard = flag.split_once('=').map(|(_, standard)| standard.into())
            }
            "-fmath-errno" | "-ftrapping-math" | "-fno-trapping-math" | "-fsigned-zeros" => {}
            _ if is_fast_math(flag) => {
                compiler.has_fast_math = true;
                compiler.preprocessor.push(flag.replace("-Ofast", "-ffast-math"));
            }
            "-fno-fast-math" | "-fno-finite-math-only" => compiler.preprocessor.push(flag.into()),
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
