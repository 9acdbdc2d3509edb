// SPDX-License-Identifier: Apache-2.0
//! Runs the system's C compiler as a preprocessor and syntax checker, and to measure its target.

use std::fs::{self, File};
use std::io::{self, Read};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use cfa::LineTable;
use plain_text::{c_string, decode, encode, from_os, one_line, to_os, to_path};

use crate::paths::operand;

/// The text of `<cpa.h>`.
pub const HEADER: &str = include_str!("cpa.h");

/// Headers that come before newlib's, and make its macros call the functions that are modelled.
const NEWLIB: [(&str, &str); 3] = [
    ("ctype.h", include_str!("newlib/ctype.h")),
    ("errno.h", include_str!("newlib/errno.h")),
    ("stdio.h", include_str!("newlib/stdio.h")),
];

/// The compilers that are tried if none is named.
const DEFAULTS: [&str; 3] = ["cc", "gcc", "clang"];

/// Whether the file name in a line marker denotes a pseudo-file such as `<built-in>`, or a header
/// that comes with the verifier.
pub fn is_built_in(name: &str) -> bool {
    let is_for_newlib = NEWLIB.iter().any(|(own, _)| name.strip_prefix("newlib/") == Some(own));
    name.starts_with('<') || name == "cpa.h" || is_for_newlib
}

/// What the compiler is asked to do.
#[derive(Clone, Copy)]
pub enum Mode {
    /// Run only the preprocessor, and return its output.
    Preprocess,
    /// Preprocess with `-v`, and return the compiler's messages.
    Explain,
    /// Report errors only.
    CheckSyntax,
    /// Translate to assembly.
    Compile,
}

/// How one translation unit is compiled. All texts are [lossless](plain_text).
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Compiler {
    /// The executable; by default the first of cc, gcc and clang that is installed.
    pub executable: Option<String>,
    /// The options that matter only to the preprocessor.
    pub preprocessor: Vec<String>,
    /// The value of `-std`.
    pub standard: Option<String>,
    /// The options that select the target and its ABI, such as `-m32`. The probe measures their
    /// effect.
    pub target: Vec<String>,
    /// Whether signed overflow wraps around.
    pub wrapv: bool,
    /// Whether floating-point operations need not follow IEEE 754, as with `-ffast-math`.
    pub has_fast_math: bool,
    /// The level of `-fstrict-flex-arrays`.
    pub flexible_arrays: cfa::FlexibleArrays,
    /// Whether the target has no operating system, once that is known.
    pub is_bare_metal: bool,
}

/// Whether a command is on the search path.
pub fn is_installed(name: &str) -> bool {
    let path = std::env::var_os("PATH").unwrap_or_default();
    std::env::split_paths(&path).any(|directory| directory.join(to_path(name)).is_file())
}

/// Whether a compiler is named like clang, as `clang-19` is, in whatever directory.
pub fn is_clang(executable: &str) -> bool {
    let name = executable.rsplit('/').next().unwrap_or(executable);
    name.split(['-', '.']).any(|part| part.trim_end_matches(char::is_numeric).ends_with("clang"))
}

impl Compiler {
    /// The name or the path of the executable.
    ///
    /// # Errors
    ///
    /// None is named, and none is installed.
    pub fn executable(&self) -> Result<&str, String> {
        let default = || DEFAULTS.into_iter().find(|name| is_installed(name));
        let found = self.executable.as_deref().or_else(default);
        Ok(found.ok_or("there is no C compiler (cc, gcc or clang); name one with --cc")?)
    }

    /// The paths at which the executable is searched.
    pub fn candidates(&self) -> Vec<PathBuf> {
        let names = self.executable.as_deref().map_or(DEFAULTS.into(), |name| vec![name]);
        let path = std::env::var_os("PATH").unwrap_or_default();
        let directories = std::env::split_paths(&path).chain([PathBuf::new()]);
        directories
            .flat_map(|directory| names.iter().map(move |it| directory.join(to_path(it))))
            .collect()
    }

    /// What the compiler says with `-v` when it preprocesses an empty file.
    pub fn verbose_messages(&self) -> Result<String, String> {
        self.run(Mode::Explain, Path::new("/dev/null"), None)
    }

    /// The options that decide the meaning of a preprocessed file.
    pub fn flags(&self) -> Vec<String> {
        let standard = self.standard.iter().map(|standard| format!("-std={standard}"));
        standard.chain(self.target.iter().cloned()).collect()
    }

    /// Whether `??/` and the like stand for other characters, as in ISO C before C23.
    pub(crate) fn has_trigraphs(&self) -> bool {
        let has_them =
            |it: &str| !it.starts_with("gnu") && !["c23", "c2y", "iso9899:2024"].contains(&it);
        self.standard.as_deref().is_some_and(has_them)
            || self.preprocessor.iter().any(|flag| flag == "-trigraphs")
    }

    /// Whether the standard is C90 or its amendment, without the extensions of GNU.
    pub(crate) fn is_iso_c90(&self) -> bool {
        self.standard
            .as_deref()
            .is_some_and(|it| ["c89", "c90", "iso9899:1990", "iso9899:199409"].contains(&it))
    }

    /// Whether tentative definitions are common symbols, which the linker merges. They were by default before gcc 10 and clang 11.
    pub fn has_common_symbols(&self, dialect: cfa::Dialect) -> bool {
        let last = self.target.iter().rfind(|&flag| flag == "-fcommon" || flag == "-fno-common");
        last.map_or(!dialect.is_at_least(10, 11), |flag| flag == "-fcommon")
    }

    /// Whether the options name a Cortex-M or its architecture.
    pub fn is_for_cortex_m(&self) -> bool {
        let names_it = |flag: &String| match flag.split_once('=') {
            Some(("-mcpu", name)) => name.starts_with("cortex-m"),
            Some(("-march" | "--target", name)) => {
                (name.starts_with("armv") || name.starts_with("thumbv"))
                    && ["6-m", "6s-m", "7-m", "7e-m", "8-m", "1-m", "6m", "7m", "7em", "8m"]
                        .iter()
                        .any(|it| name.contains(it))
            }
            _ => false,
        };
        self.target.iter().any(names_it)
    }

    /// The options of the preprocessor that decide where `#include` finds a header.
    pub(crate) fn search_options(&self) -> Vec<String> {
        let (mut found, mut words) = (Vec::new(), self.preprocessor.iter());
        while let Some(word) = words.next() {
            match word.as_str() {
                "-I" | "-iquote" | "-isystem" | "-idirafter" | "-isysroot" | "--sysroot" => {
                    found.push(word.clone());
                    found.extend(words.next().cloned());
                }
                "-nostdinc" => found.push(word.clone()),
                _ => {}
            }
        }
        found
    }

    /// The preprocessed text of a file, or the first error with advice.
    pub fn preprocess(&self, path: &Path) -> Result<String, String> {
        self.run(Mode::Preprocess, path, None).map_err(|error| {
            let mut wide = self.clone();
            wide.target.retain(|flag| flag != "-m32");
            let advice = if wide != *self && wide.run(Mode::Preprocess, path, None).is_ok() {
                "; install the 32-bit headers (gcc-multilib), or pass --64 if that is the machine"
            } else if error.contains("No such file") || error.contains("file not found") {
                "; add its directory with -I, or build the project if the header is generated"
            } else {
                ""
            };
            format!("Parsing failed: {error}{advice}")
        })
    }

    /// The object file for a file in assembly, which may have directives of the preprocessor.
    ///
    /// # Errors
    ///
    /// The first message of the assembler.
    pub(crate) fn assemble(&self, path: &Path) -> Result<Vec<u8>, String> {
        let executable = self.executable()?;
        let failed = |error: io::Error| format!("cannot run {executable}: {error}");
        let scratch = tempfile::tempdir().map_err(failed)?;
        let object = scratch.path().join("assembled.o");
        let mut command = Command::new(to_os(executable));
        command.env("LC_ALL", "C").stdin(Stdio::null());
        // Otherwise clang may search `--sysroot` for an assembler.
        command.args(is_clang(executable).then_some("-fintegrated-as"));
        command.args(["-w", "-x", "assembler-with-cpp"]);
        command.args(self.target.iter().chain(&self.preprocessor).map(to_os));
        if looks_like_response_file(path) {
            return Err("its name starts with '@'".into());
        }
        command.arg("-c").arg(operand(path)).arg("-o").arg(&object);
        let output = subprocess::output(&mut command).map_err(failed)?;
        if !output.status.success() {
            return Err(first_error(&decode(&output.stderr)));
        }
        Ok(file_io::read_bytes(&object, file_io::MAX_TEXT_BYTES)?)
    }

    /// Runs the compiler in `mode` on the file `path`, or on `text` in place of the file's
    /// contents. Returns the output, or the compiler's first error message.
    pub fn run(&self, mode: Mode, path: &Path, text: Option<&str>) -> Result<String, String> {
        let executable = self.executable()?;
        let failed = |error: io::Error| {
            format!("cannot run {executable}: {error}; name a C compiler with --cc")
        };
        let scratch = tempfile::tempdir().map_err(failed)?;
        let mut command = Command::new(to_os(executable));
        command.env("LC_ALL", "C").stdin(Stdio::null());
        command.args(["-w", "-x", "c"]).args(self.flags().iter().map(to_os));
        let is_copied = text.is_none() && looks_like_response_file(path);
        let contents = is_copied.then(|| crate::read(path)).transpose()?;
        if let Some(text) = text.or(contents.as_deref()) {
            let copy = scratch.path().join("<text>");
            let name = c_string(&from_os(path));
            fs::write(&copy, encode(&format!("#line 1 {name}\n{text}"))).map_err(failed)?;
            // Headers beside the file must be found first, and under the same names.
            match path.parent().filter(|directory| directory.is_dir()) {
                Some(directory) => command.arg("-iquote").arg(operand(directory)).arg(copy),
                None => command.arg("-").stdin(File::open(copy).map_err(failed)?),
            };
        } else {
            command.arg(operand(path));
        }
        match mode {
            Mode::CheckSyntax => command.arg("-fsyntax-only"),
            Mode::Compile => {
                command.args(["-S", "-o", "-"]).args(self.search_options().iter().map(to_os))
            }
            Mode::Preprocess | Mode::Explain => {
                command.args(matches!(mode, Mode::Explain).then_some("-v"));
                fs::write(scratch.path().join("cpa.h"), HEADER).map_err(failed)?;
                if self.is_bare_metal {
                    let directory = scratch.path().join("newlib");
                    fs::create_dir(&directory).map_err(failed)?;
                    for (name, text) in NEWLIB {
                        fs::write(directory.join(name), text).map_err(failed)?;
                    }
                    command.arg("-isystem").arg(directory);
                }
                // `__NO_CTYPE` avoids glibc's character tables, which exist only in its binary.
                command
                    .args(["-E", "-D__NO_CTYPE", "-D__CPA_VERIFY__", "-D__CPROVER__"])
                    .args(self.preprocessor.iter().map(to_os));
                command.arg("-I").arg(scratch.path())
            }
        };
        let output = subprocess::output(&mut command).map_err(failed)?;
        let prefix = format!("{}/", from_os(scratch.path()));
        let read = |bytes| match decode(bytes) {
            // `replace` searches much more slowly.
            text if text.contains(&prefix) => text.replace(&prefix, ""),
            text => text,
        };
        if output.status.success() {
            return Ok(match mode {
                // They are to be the same in each run.
                Mode::Explain => {
                    read(&output.stderr).replace(prefix.trim_end_matches('/'), "<scratch>")
                }
                _ => require_no_utf_16(read(&output.stdout))?,
            });
        }
        // A line break in the name would end the message.
        let name = from_os(path);
        let messages = read(&output.stderr);
        let error = first_error(&messages.replace(&name, &name.replace('\n', "\\n")));
        let mut places = error.match_indices(':').map(|(end, _)| &error[..end]);
        Err(places.find(|file| is_utf_16(file)).map_or_else(|| error.clone(), in_utf_16))
    }
}

/// Whether the name of a file starts with `@`. A driver passes that name on as a word of its own.
fn looks_like_response_file(path: &Path) -> bool {
    path.file_name().is_some_and(|name| name.as_encoded_bytes().starts_with(b"@"))
}

/// The byte order marks of UTF-16.
const UTF_16_MARKS: [&[u8]; 2] = [b"\xff\xfe", b"\xfe\xff"];

fn is_utf_16(file: &str) -> bool {
    let (path, mut start) = (to_path(file), [0; 2]);
    path.is_file()
        && File::open(path).and_then(|mut file| file.read_exact(&mut start)).is_ok()
        && UTF_16_MARKS.contains(&&start[..])
}

/// The error for a `file` in UTF-16.
fn in_utf_16(file: &str) -> String {
    format!("{} is in UTF-16, which the C compiler cannot read; save it as UTF-8", one_line(file))
}

/// Fails if gcc has copied a file in UTF-16 into its `output`, as it does without an error.
fn require_no_utf_16(output: String) -> Result<String, String> {
    let marks = UTF_16_MARKS.iter().filter(|_| !output.is_ascii());
    if let Some(at) = marks.filter_map(|mark| output.find(&format!("\n{}", decode(mark)))).min()
        && let file = LineTable::new(&output, true).location("", at as u32 + 1).file
        && is_utf_16(&file)
    {
        return Err(in_utf_16(&file));
    }
    Ok(output)
}

/// The first line that reports an error in the messages of a compiler or linker, or else the first
/// line.
pub fn first_error(messages: &str) -> String {
    let telling = |line: &&str| {
        line.contains("error:") || line.contains("Error:") || line.contains("undefined reference")
    };
    let line = messages.lines().find(telling).or_else(|| messages.lines().next());
    line.unwrap_or("no message").trim().to_string()
}
