// SPDX-License-Identifier: Apache-2.0
//! Builds the release archive and the wheel. Their tools find the solver relative to their own location.

use std::ffi::OsStr;
use std::fmt::Write;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::{env, fs};

use crate::{licences, system};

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
    let binaries = compile(root)?;
    let name = format!("cpa-tools-{}-{}", env!("CARGO_PKG_VERSION"), licences::host(root)?);
    let (target, scratch) = (system::target_dir(root), system::temp_dir()?);
    let stage = scratch.path().join(&name);

    add_solver(&stage)?;
    for tool in TOOLS {
        let program = add_tool(&stage, &binaries, tool)?;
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
    copy(&root.join("scripts/install"), &stage.join("install"))?;

    let archive = target.join("dist").join(format!("{name}.tar.gz"));
    create(&archive, "")?;
    let options = ["--sort=name", "--owner=0", "--group=0", "--mode=go+rX", "-czf"].map(OsStr::new);
    run(Command::new("tar").args(options).arg(&archive).arg("-C").arg(scratch.path()).arg(&name))?;
    pack_wheel(&stage, &target.join("dist"))?;
    Ok(format!("dist: wrote {} and a wheel", archive.display()))
}

/// Builds the tools so that they do not refer to the checkout, and returns their directory.
pub(crate) fn compile(root: &Path) -> Result<PathBuf, String> {
    run(system::cargo(root, "build --release --locked").env("CPA_RELOCATABLE", "1"))?;
    Ok(system::target_dir(root).join("release"))
}

/// Copies the solver to where the tools in `stage` look for it.
pub(crate) fn add_solver(stage: &Path) -> Result<(), String> {
    let solver = env::var_os("Z3_LIBRARY_PATH_OVERRIDE").ok_or("the folder of libz3 is unknown")?;
    let library = Path::new(&solver).join("libz3.so");
    // The link names the file by its SONAME, which the dynamic loader looks up.
    let library = fs::read_link(&library).map_or(library.clone(), |to| library.with_file_name(to));
    copy(&library, &stage.join("lib/cpa-tools").join(library.file_name().unwrap_or_default()))
}

/// Copies a tool from `binaries` into `stage` without its symbols, and returns the new path.
pub(crate) fn add_tool(stage: &Path, binaries: &Path, tool: &str) -> Result<PathBuf, String> {
    let program = stage.join("bin").join(tool);
    copy(&binaries.join(tool), &program)?;
    run(Command::new("strip").arg(&program))?;
    Ok(program)
}

/// The tag of PEP 600 for this machine, whose C library is the oldest that the programs run with.
fn platform_tag() -> Result<String, String> {
    let mut command = Command::new("getconf");
    command.arg("GNU_LIBC_VERSION");
    let version = system::output(command)?.trim().trim_start_matches("glibc ").replace('.', "_");
    Ok(format!("manylinux_{version}_{}", env::consts::ARCH))
}

/// Packs the files of the archive, which it moves out of `stage`, as a wheel (PEP 427). pip puts them into
/// its prefix, so the programs find the solver at the same relative path.
fn pack_wheel(stage: &Path, destination: &Path) -> Result<(), String> {
    let (version, tag) = (env!("CARGO_PKG_VERSION"), format!("py3-none-{}", platform_tag()?));
    let wheel = stage.with_file_name("wheel");
    let [data, info] =
        ["data", "dist-info"].map(|it| wheel.join(format!("cpa_tools-{version}.{it}")));
    let metadata = format!(
        "Metadata-Version: 2.1\nName: cpa-tools\nVersion: {version}\nLicense: Apache-2.0\n\
         Summary: A software verifier for C: cpa-verify, cpa-loopabs and cpa-bench\n"
    );
    create(&info.join("METADATA"), metadata)?;
    let format =
        format!("Wheel-Version: 1.0\nGenerator: xtask\nRoot-Is-Purelib: false\nTag: {tag}\n");
    create(&info.join("WHEEL"), format)?;
    let folders = [
        ("bin", "scripts"),
        ("lib", "data/lib"),
        ("include", "data/include"),
        ("share", "data/share"),
    ];
    for (from, to) in folders {
        let (from, to) = (stage.join(from), data.join(to));
        let moved = fs::create_dir_all(&to).and_then(|()| fs::rename(&from, &to));
        moved.map_err(|error| format!("cannot move {}: {error}", from.display()))?;
    }
    let arguments = ["-m", "wheel", "pack", "--dest-dir"];
    run(Command::new("python3").args(arguments).arg(destination).arg(&wheel))
        .map_err(|error| format!("{error}; it needs the package `wheel` of Python"))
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
