// SPDX-License-Identifier: Apache-2.0
//! The licences of the crates that the tools are built from.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use serde_json::Value;

use crate::manifests::{array, text};
use crate::{Finding, system};

/// Licences that permit distribution in an Apache-2.0 binary, given their text.
const ALLOWED: &[&str] = &[
    "Apache-2.0",
    "BSD-2-Clause",
    "BSD-3-Clause",
    "BSL-1.0",
    "Bitstream-Vera",
    "CC0-1.0",
    "ISC",
    "MIT",
    "Unicode-3.0",
    "Unlicense",
    "Zlib",
];

/// A third-party crate.
pub(crate) struct Package {
    /// The crate's name and version.
    pub(crate) name: String,
    /// The crate's SPDX expression; empty if it declares none.
    pub(crate) licence: String,
    folder: PathBuf,
}

/// The third-party crates that the workspace needs on this platform, except for its tests.
pub(crate) fn packages(root: &Path) -> Result<Vec<Package>, String> {
    let command = format!("metadata --format-version=1 --locked --filter-platform={}", host(root)?);
    let metadata: Value = serde_json::from_str(&system::output(system::cargo(root, &command))?)
        .map_err(|error| format!("cargo metadata: {error}"))?;
    let (mut open, mut used) =
        (Vec::from_iter(array(&metadata["workspace_default_members"]).map(text)), BTreeSet::new());
    while let Some(id) = open.pop() {
        let node = array(&metadata["resolve"]["nodes"]).find(|node| node["id"] == *id);
        let is_shipped = |edge: &&Value| array(&edge["dep_kinds"]).any(|it| it["kind"] != "dev");
        let next = node.into_iter().flat_map(|node| array(&node["deps"])).filter(is_shipped);
        open.extend(next.map(|edge| text(&edge["pkg"])).filter(|id| used.insert(id.clone())));
    }
    let is_foreign = |it: &&Value| !it["source"].is_null() && used.contains(&text(&it["id"]));
    let package = |it: &Value| Package {
        name: format!("{} {}", text(&it["name"]), text(&it["version"])),
        licence: text(&it["license"]),
        folder: Path::new(&text(&it["manifest_path"])).with_file_name(""),
    };
    Ok(array(&metadata["packages"]).filter(is_foreign).map(package).collect())
}

/// The target triple of this machine.
pub(crate) fn host(root: &Path) -> Result<String, String> {
    let version = system::output(system::cargo(root, "--version --verbose"))?;
    let host = version.lines().find_map(|line| line.strip_prefix("host: "));
    host.map(str::to_owned).ok_or("cargo names no host".into())
}

fn is_allowed(licence: &str) -> bool {
    let permits = |required: &spdx::LicenseReq| {
        required.license.id().is_some_and(|id| ALLOWED.contains(&id.name))
    };
    spdx::Expression::parse_mode(licence, spdx::ParseMode::LAX).is_ok_and(|it| it.evaluate(permits))
}

/// A finding for each crate that cannot be used under an allowed licence.
pub(crate) fn check(packages: &[Package]) -> Vec<Finding> {
    let finding = |Package { name, licence, .. }: &Package| {
        Finding::new(
            name,
            format!("the licence '{licence}' is not allowed by xtask/src/licences.rs"),
        )
    };
    packages.iter().filter(|package| !is_allowed(&package.licence)).map(finding).collect()
}

impl Package {
    /// The crate's licence files, and those of the libraries that it bundles.
    pub(crate) fn licence_files(&self) -> Result<Vec<PathBuf>, String> {
        let mut files = system::list(&self.folder)?;
        for folder in files.clone().into_iter().filter(|path| path.is_dir()) {
            files.extend(system::list(&folder)?);
        }
        files.retain(|path| {
            let name = path.file_name().unwrap_or_default().to_string_lossy().to_uppercase();
            let is_notice = ["LICEN", "COPYING", "NOTICE"].iter().any(|it| name.starts_with(it));
            is_notice && path.is_file()
        });
        files.sort();
        Ok(files)
    }
}

#[cfg(test)]
mod tests {
    use super::is_allowed;

    #[test]
    fn expressions_are_evaluated() {
        for allowed in ["MIT/Apache-2.0", "GPL-3.0-only OR MIT", "Apache-2.0 WITH LLVM-exception"] {
            assert!(is_allowed(allowed), "{allowed}");
        }
        for refused in ["", "GPL-3.0-only", "MIT AND GPL-3.0-only", "proprietary"] {
            assert!(!is_allowed(refused), "{refused}");
        }
    }
}
