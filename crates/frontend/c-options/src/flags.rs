// SPDX-License-Identifier: Apache-2.0
//! Which options of gcc and clang keep the meaning of a program.

/// Options that affect the program only through predefined macros, the search for headers, and
/// syntax that the parser always accepts.
/// Here and below, `*` matches any suffix, and `-fx` and `-mx` stand for their negations too.
const PREDEFINING: &str = "-pthread -nostdinc -undef -trigraphs -fpic -fPIC -fpie -fPIE \
    -ffreestanding -fhosted -fexceptions -fstack-protector* -fcf-protection* -ffile-prefix-map=* \
    -fmacro-prefix-map=* -fsanitize=* -fhardened -fno-canonical-system-headers -no-canonical-prefixes \
    -fdefer-ts -fnamed-loops -fexperimental-late-parse-attributes -fdollars-in-identifiers";
/// Compiler options that are rejected even if they match another list, because they change the
/// meaning of a program in a way that is not modelled.
const REFUSED: &str = "-mdaz-ftz -mpc32 -mpc64 -mrecip* -mlow-precision-* -mllvm* -mfp16-format=* \
    -fmerge-all-constants";
/// Options that free floating-point operations from IEEE 754 or from `errno`. Their negations are not meant.
const FAST_MATH: &str = "-Ofast -ffast-math -funsafe-math-optimizations -ffinite-math-only \
    -fassociative-math -freciprocal-math -fno-signed-zeros -fno-math-errno";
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
pub(crate) fn is_harmless(flag: &str) -> bool {
    let is_known = matches_any(NEUTRAL, flag) || matches_any(PREDEFINING, flag);
    is_known && !is_refused(flag) && !is_fast_math(flag) || flag == "-fno-common"
}

/// Whether an option lets the compiler change the results of floating-point operations.
pub fn is_fast_math(flag: &str) -> bool {
    FAST_MATH.split_whitespace().any(|known| known == flag)
}

/// Whether an option matters only to the preprocessor.
pub fn is_predefining(flag: &str) -> bool {
    matches_any(PREDEFINING, flag)
}

/// Whether an option has no effect on a program without undefined behaviour.
pub fn is_neutral(flag: &str) -> bool {
    matches_any(NEUTRAL, flag)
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
