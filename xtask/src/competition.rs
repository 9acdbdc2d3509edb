// SPDX-License-Identifier: Apache-2.0
//! Builds the archive for SV-COMP: a ZIP file with one directory, which has the verifier, its
//! licence, a README and `smoketest.sh` (<https://sv-comp.sosy-lab.org/2026/submission.php>).

use std::path::Path;
use std::process::Command;

use crate::dist::{add_solver, add_tool, copy, run, third_party_licences};
use crate::system;

/// The name of the tool, and of the directory in the archive.
const TOOL: &str = "cpa-verify";

/// Directories of the repository, each with the files that keep their relative paths in the archive.
const FILES: [(&str, &[&str]); 4] = [
    (".", &["LICENSE", "NOTICE"]),
    ("contrib/sv-comp", &["README.md", "smoketest.sh", "benchmark.xml"]),
    ("contrib/benchexec", &["cpatools/__init__.py", "cpatools/cpa_verify.py"]),
    (
        ".",
        &[
            "examples/lock-loop.c",
            "examples/lock-loop.yml",
            "examples/lock-loop-bug.c",
            "examples/lock-loop-bug.yml",
            "examples/unreach-call.prp",
        ],
    ),
];

/// Packs the verifier in `binaries` as `target/dist/cpa-verify.zip`, if an unpacked copy of the
/// archive passes its smoke test.
pub(crate) fn build(root: &Path, binaries: &Path) -> Result<String, String> {
    let scratch = system::temp_dir()?;
    let stage = scratch.path().join(TOOL);
    add_solver(root, &stage)?;
    add_tool(&stage, binaries, TOOL)?;
    for (directory, files) in FILES {
        for file in files {
            copy(&root.join(directory).join(file), &stage.join(file))?;
        }
    }
    system::write(&stage.join("THIRD-PARTY-LICENCES"), &third_party_licences(root)?)?;
    run(Command::new("chmod").args(["-R", "go+rX"]).arg(&stage))?;

    let name = format!("{TOOL}.zip");
    run(Command::new("zip").args(["-qrX", &name, TOOL]).current_dir(&scratch))?;
    run(Command::new("unzip").args(["-q", &name, "-d", "unpacked"]).current_dir(&scratch))?;
    let smoke_test = scratch.path().join("unpacked").join(TOOL).join("smoketest.sh");
    run(Command::new(smoke_test).env_remove("LD_LIBRARY_PATH").current_dir(&scratch))?;

    let archive = system::target_dir(root).join("dist").join(&name);
    copy(&scratch.path().join(&name), &archive)?;
    Ok(format!("sv-comp: wrote {}", archive.display()))
}

#[cfg(test)]
mod tests {
    #[test]
    fn the_packed_files_exist() {
        for (directory, files) in super::FILES {
            for file in files {
                assert!(crate::root().join(directory).join(file).is_file(), "{directory}/{file}");
            }
        }
    }
}
