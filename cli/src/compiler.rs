// SPDX-License-Identifier: Apache-2.0
//! Runs the system's C compiler as a preprocessor and syntax checker.

use std::fs::{self, File};
use std::io;
use std::path::Path;
use std::process::{Command, Stdio};

use cfa::MachineModel;
use cfa::encoding::{decode, encode};

/// The text of `<cpa.h>`.
pub(crate) const HEADER: &str = include_str!("cpa.h");

/// What the compiler is asked to do.
#[derive(Clone, Copy)]
pub(crate) enum Mode {
    Preprocess,
    CheckSyntax,
}

/// How one translation unit is compiled.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct Compiler {
    /// The executable; by default the first of cc, gcc and clang that is installed.
    pub(crate) executable: Option<String>,
    /// The options that matter only to the preprocessor.
    pub(crate) preprocessor: Vec<String>,
    /// The value of `-std`.
    pub(crate) standard: Option<String>,
    pub(crate) semantics: Semantics,
}

/// The options on which all units must agree.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Semantics {
    pub(crate) machine: MachineModel,
    pub(crate) unsigned_char: bool,
    pub(crate) wrapv: bool,
}

impl Default for Semantics {
    fn default() -> Self {
        Self { machine: MachineModel::host(), unsigned_char: false, wrapv: false }
    }
}

impl Semantics {
    /// The data model, the signedness of `char` and the meaning of overflow, as gcc spells them.
    pub(crate) fn flags(self) -> [&'static str; 3] {
        [
            if self.machine == MachineModel::Lp64 { "-m64" } else { "-m32" },
            if self.unsigned_char { "-funsigned-char" } else { "-fsigned-char" },
            if self.wrapv { "-fwrapv" } else { "-fno-wrapv" },
        ]
    }
}

/// Whether a command is on the search path.
pub(crate) fn is_installed(name: &str) -> bool {
    let path = std::env::var_os("PATH").unwrap_or_default();
    std::env::split_paths(&path).any(|directory| directory.join(name).is_file())
}

/// Fails unless a compiler targets the ABI that the front end models.
pub(crate) fn check_target(executable: &str) -> Result<(), String> {
    let output = Command::new(executable).arg("-dumpmachine").output().map_err(|error| {
        format!("cannot run {executable}: {error}; name a C compiler with --cc")
    })?;
    let target = String::from_utf8_lossy(&output.stdout);
    let is_x86 =
        ["x86_64", "i386", "i486", "i586", "i686"].iter().any(|cpu| target.starts_with(cpu));
    if is_x86 && !["mingw", "windows", "cygwin"].iter().any(|system| target.contains(system)) {
        return Ok(());
    }
    Err(format!(
        "{executable} compiles for '{}', but only the System V ABIs of x86 are modelled; \
         approximate the target with --cc cc, --32 or --64, and -funsigned-char",
        target.trim()
    ))
}

impl Compiler {
    pub(crate) fn executable(&self) -> Result<&str, String> {
        let default = || ["cc", "gcc", "clang"].into_iter().find(|name| is_installed(name));
        let found = self.executable.as_deref().or_else(default);
        Ok(found.ok_or("there is no C compiler (cc, gcc or clang); name one with --cc")?)
    }

    pub(crate) fn standard_flag(&self) -> String {
        format!("-std={}", self.standard.as_deref().unwrap_or("gnu11"))
    }

    /// The preprocessed text of a file, or the first error with advice.
    pub(crate) fn preprocess(&self, path: &Path) -> Result<String, String> {
        self.run(Mode::Preprocess, path, None).map_err(|error| {
            let mut wide = self.clone();
            wide.semantics.machine = MachineModel::Lp64;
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

    /// Runs on a file, or on a text in its place. Returns the output or the first error.
    pub(crate) fn run(
        &self,
        mode: Mode,
        path: &Path,
        text: Option<&str>,
    ) -> Result<String, String> {
        let executable = self.executable()?;
        let failed = |error: io::Error| format!("cannot run {executable}: {error}");
        let scratch = tempfile::tempdir().map_err(failed)?;
        let mut command = Command::new(executable);
        command.env("LC_ALL", "C").stdin(Stdio::null());
        command.args(["-w", "-x", "c", &self.standard_flag()]).args(self.semantics.flags());
        if let Some(text) = text {
            let copy = scratch.path().join("<text>");
            fs::write(&copy, encode(&format!("#line 1 {path:?}\n{text}"))).map_err(failed)?;
            // Headers beside the file must be found first, and under the same names.
            match path.parent().filter(|directory| directory.is_dir()) {
                Some(directory) => command.arg("-iquote").arg(directory).arg(copy),
                None => command.arg("-").stdin(File::open(copy).map_err(failed)?),
            };
        } else {
            command.arg(path);
        }
        let header = scratch.path().join("cpa.h");
        match mode {
            Mode::CheckSyntax => command.arg("-fsyntax-only"),
            Mode::Preprocess => {
                fs::write(&header, HEADER).map_err(failed)?;
                // `__NO_CTYPE` avoids glibc's character tables, which exist only in its binary.
                command.args(["-E", "-D__NO_CTYPE"]).args(&self.preprocessor);
                command.arg("-I").arg(scratch.path())
            }
        };
        let output = command.output().map_err(failed)?;
        let read = |bytes| decode(bytes).replace(&*header.to_string_lossy(), "cpa.h");
        if output.status.success() {
            return Ok(read(&output.stdout));
        }
        Err(first_error(&read(&output.stderr)))
    }
}

/// The most telling line among the messages of a compiler or linker.
pub(crate) fn first_error(messages: &str) -> String {
    let telling = |line: &&str| line.contains("error:") || line.contains("undefined reference");
    let line = messages.lines().find(telling).or_else(|| messages.lines().next());
    line.unwrap_or("no message").trim().to_string()
}
