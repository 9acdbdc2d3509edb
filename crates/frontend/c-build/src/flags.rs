// SPDX-License-Identifier: Apache-2.0
//! What the options of gcc and clang mean for a program.

use std::path::Path;

use c_options::{is_fast_math, is_neutral, is_predefining, is_refused, matches_any};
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
/// Options that select the target and its ABI. The probe measures what they do.
const MEASURED: &str = "-m* --target=* -fsigned-char -funsigned-char -fsigned-bitfields \
    -funsigned-bitfields -fshort-enums -fshort-wchar -fpack-struct* -fzero-init-padding-bits=* \
    --specs=* -specs=* -fcommon -fsingle-precision-constant";
/// Options of the linker that change what a symbol denotes, without their dashes and values.
const REFUSED_FOR_LINKER: [&str; 2] = ["wrap", "defsym"];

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
            _ if is_predefining(flag) => compiler.preprocessor.push(flag.into()),
            _ if is_neutral(flag) || !flag.starts_with(['-', '@']) => {}
            _ => return Err(flag.into()),
        }
    }
    Ok(())
}
