// SPDX-License-Identifier: Apache-2.0
//! Lays out the files of a release, and packs them. Their tools find the solver relative to their own location.

use std::ffi::OsStr;
use std::fmt::Write;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::{env, fs};

use crate::{licences, system};

/// The SONAME of Z3, which the dynamic loader looks up.
const SOLVER: &str = "libz3.so.5.4";
const TOOLS: [&str; 3] = ["cpa-verify", "cpa-loopabs", "cpa-bench"];

/// Each supported shell, with the path of its completion script in the archive. `TOOL` stands for
/// the name of the program.
const COMPLETIONS: [(&str, &str); 3] = [
    ("bash", "share/bash-completion/completions/TOOL"),
    ("zsh", "share/zsh/site-functions/_TOOL"),
    ("fish", "share/fish/vendor_completions.d/TOOL.fish"),
];

/// Writes `target/dist/cpa-tools-VERSION-HOST.tar.gz`, and a wheel with the same files beside it.
pub(crate) fn build(root: &Path) -> Result<String, String> {
    let name = format!("cpa-tools-{}-{}", env!("CARGO_PKG_VERSION"), licences::host(root)?);
    let (dist, scratch) = (system::target_dir(root).join("dist"), system::temp_dir()?);
    let prefix = scratch.path().join(&name);
    stage(root, &prefix)?;
    copy(&root.join("scripts/install"), &prefix.join("install"))?;

    let archive = dist.join(format!("{name}.tar.gz"));
    create(&archive, "")?;
    let options = ["--sort=name", "--owner=0", "--group=0", "--mode=go+rX", "-czf"].map(OsStr::new);
    run(Command::new("tar").args(options).arg(&archive).arg("-C").arg(scratch.path()).arg(&name))?;
    let pip = ["-m", "pip", "wheel", "--no-deps", "--wheel-dir"];
    run(Command::new("python3").args(pip).arg(&dist).arg(root))?;
    Ok(format!("dist: wrote {} and a wheel", archive.display()))
}

/// Builds the tools, and lays out all files of a release in `stage` as under an installation prefix.
pub(crate) fn stage(root: &Path, stage: &Path) -> Result<String, String> {
    let binaries = compile(root)?;
    add_solver(root, stage)?;
    for tool in TOOLS {
        let program = add_tool(stage, &binaries, tool)?;
        let generate = |arguments: &[&str], file: &str| {
            let mut command = Command::new(&program);
            command.args(arguments);
            create(&stage.join(file.replace("TOOL", tool)), system::output(command)?)
        };
        generate(&["--man"], "share/man/man1/TOOL.1")?;
        for (shell, file) in COMPLETIONS {
            generate(&["--completions", shell], file)?;
        }
        if tool == "cpa-verify" {
            generate(&["--print-header"], "include/cpa.h")?;
        }
    }
    let documents = stage.join("share/doc/cpa-tools");
    create(&documents.join("THIRD-PARTY-LICENCES"), third_party_licences(root)?)?;
    let files = ["README.md", "CHANGELOG.md", "LICENSE", "NOTICE", "docs", "examples"];
    run(Command::new("cp").arg("-R").args(files).arg(&documents).current_dir(root))?;
    Ok(format!("stage: wrote {}", stage.display()))
}

/// Builds the tools so that they do not refer to the checkout, and returns their directory.
pub(crate) fn compile(root: &Path) -> Result<PathBuf, String> {
    run(system::cargo(root, "build --release --locked").env("CPA_RELOCATABLE", "1"))?;
    Ok(system::target_dir(root).join("release"))
}

/// Copies the solver to where the tools in `stage` look for it.
pub(crate) fn add_solver(root: &Path, stage: &Path) -> Result<(), String> {
    let folder = env::var_os("Z3_LIBRARY_PATH_OVERRIDE")
        .map_or_else(|| root.join("third_party/z3/lib"), PathBuf::from);
    copy(&folder.join(SOLVER), &stage.join("lib/cpa-tools").join(SOLVER))
}

/// Copies a tool from `binaries` into `stage` without its symbols, and returns the new path.
pub(crate) fn add_tool(stage: &Path, binaries: &Path, tool: &str) -> Result<PathBuf, String> {
    let program = stage.join("bin").join(tool);
    copy(&binaries.join(tool), &program)?;
    run(Command::new("strip").arg(&program))?;
    Ok(program)
}

/// The licence texts of all crates that the tools contain.
pub(crate) fn third_party_licences(root: &Path) -> Result<String, String> {
    let mut text = String::new();
    for package in licences::packages(root)? {
        // Writing to a String cannot fail.
        let _ = writeln!(text, "==== {} ({}) ====\n", package.name, package.licence);
        for file in package.licence_files()? {
            let bytes =
                fs::read(&file).map_err(|e| format!("cannot read {}: {e}", file.display()))?;
            let _ = writeln!(text, "{}", String::from_utf8_lossy(&bytes));
        }
    }
    Ok(text)
}

/// Runs a command that must succeed.
pub(crate) fn run(command: &mut Command) -> Result<(), String> {
    let status = command.status().map_err(|error| format!("cannot run {command:?}: {error}"))?;
    status.success().then_some(()).ok_or(format!("{command:?} failed"))
}

/// Writes a file, creating its directory.
fn create(path: &Path, text: impl AsRef<str>) -> Result<(), String> {
    fs::create_dir_all(path.with_file_name(""))
        .map_err(|error| format!("cannot create {}: {error}", path.display()))?;
    system::write(path, text.as_ref())
}

/// Copies a file with its permissions, creating the directory of the copy.
pub(crate) fn copy(from: &Path, to: &Path) -> Result<(), String> {
    create(to, "")?;
    fs::copy(from, to).map(drop).map_err(|error| format!("cannot copy {}: {error}", from.display()))
}
