// SPDX-License-Identifier: Apache-2.0
//! What git says about the repository that contains the working directory.

use std::collections::BTreeSet;
use std::ffi::OsStr;
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};
use std::process::Command;

/// The directory of the repository that contains the working directory, which all its work trees share.
///
/// # Errors
/// A message if there is no repository.
pub fn git_directory() -> Result<PathBuf, String> {
    git_path("--git-common-dir")
}

/// The root of the work tree that contains the working directory.
///
/// # Errors
/// A message if there is none.
pub fn work_tree() -> Result<PathBuf, String> {
    git_path("--show-toplevel")
}

/// The files in the index of git that match a `pattern`, relative to the working directory.
///
/// # Errors
/// A message if there is no repository.
pub fn tracked_files(pattern: &str) -> Result<Vec<PathBuf>, String> {
    listed_files(Path::new("."), &["--cached", "--", pattern])
}

/// The default branch of the remote `origin`, or else the current branch; `None` if there is neither.
pub fn default_branch() -> Option<String> {
    let target = |name: &str| {
        let arguments = ["symbolic-ref", "--quiet", "--short", name].map(OsStr::new);
        let text = plain_text::decode(&git(Path::new("."), &arguments).ok()?);
        Some(text.trim().trim_start_matches("origin/").to_owned())
    };
    target("refs/remotes/origin/HEAD").or_else(|| target("HEAD"))
}

pub(crate) fn git_path(option: &str) -> Result<PathBuf, String> {
    let printed = git(Path::new("."), &["rev-parse".as_ref(), OsStr::new(option)])?;
    Ok(PathBuf::from(OsStr::from_bytes(printed.strip_suffix(b"\n").unwrap_or(&printed))))
}

/// The files in the index of the work tree at `root` and of its submodules, relative to `root`. Those
/// whose local changes git is told to overlook are left out.
///
/// # Errors
/// A message if there is no repository.
pub fn all_tracked_files(root: &Path) -> Result<Vec<PathBuf>, String> {
    let files = tagged_files(root, "--recurse-submodules")?.into_iter();
    Ok(files.filter(|&(tag, _)| matches!(tag, b'H' | b'M')).map(|(_, file)| file).collect())
}

/// The tracked files that may differ from the index or be missing, also in submodules, relative to
/// the `root` of the work tree.
///
/// # Errors
/// A message if there is no repository.
pub fn modified_files(root: &Path) -> Result<Vec<PathBuf>, String> {
    let (mut files, mut trees) = (BTreeSet::new(), vec![PathBuf::new()]);
    while let Some(tree) = trees.pop() {
        for (tag, file) in tagged_files(&root.join(&tree), "--modified")? {
            let file = tree.join(file);
            if tag != b'H' {
                files.insert(file);
            } else if is_work_tree(&root.join(&file)) {
                trees.push(file);
            }
        }
    }
    Ok(files.into_iter().collect())
}

/// The files that git does not track, also the ignored ones, relative to the working directory.
///
/// # Errors
/// A message if there is no repository.
pub fn untracked_files() -> Result<Vec<PathBuf>, String> {
    listed_files(Path::new("."), &["--others"])
}

/// Gives a tracked `file` the contents that it has in the index, or in that of its submodule.
///
/// # Errors
/// A message if git fails.
pub fn restore(file: &Path) -> Result<(), String> {
    let tree = file.ancestors().skip(1).find(|it| is_work_tree(it)).unwrap_or(Path::new(""));
    let name = file.strip_prefix(tree).unwrap_or(file).as_os_str();
    let arguments = ["checkout-index".as_ref(), "--force".as_ref(), "--".as_ref(), name];
    git(&Path::new(".").join(tree), &arguments).map(drop)
}

pub(crate) fn is_work_tree(path: &Path) -> bool {
    !path.is_symlink() && path.join(".git").exists()
}

/// The files in the index and those that an `option` adds, each with its tag from `git ls-files -v`.
fn tagged_files(directory: &Path, option: &str) -> Result<Vec<(u8, PathBuf)>, String> {
    let split = |entry: &PathBuf| match entry.as_os_str().as_bytes() {
        [tag, b' ', name @ ..] => Some((*tag, OsStr::from_bytes(name).into())),
        _ => None,
    };
    Ok(listed_files(directory, &["-v", "--cached", option])?.iter().filter_map(split).collect())
}

/// The absolute path of the directory with the index of the work tree.
///
/// # Errors
/// A message if there is no repository.
pub fn index_directory() -> Result<PathBuf, String> {
    git_path("--absolute-git-dir")
}

pub(crate) fn listed_files(directory: &Path, options: &[&str]) -> Result<Vec<PathBuf>, String> {
    let arguments = Vec::from_iter(["ls-files", "-z"].iter().chain(options).map(OsStr::new));
    let listed = git(directory, &arguments)?;
    let files = listed.split(|&byte| byte == 0).filter(|file| !file.is_empty());
    Ok(files.map(|file| OsStr::from_bytes(file).into()).collect())
}

/// Runs git in `directory`, and returns its standard output.
pub(crate) fn git(directory: &Path, arguments: &[&OsStr]) -> Result<Vec<u8>, String> {
    run(Command::new("git"), directory, arguments)
}

/// The same in a submodule.
pub(crate) fn git_in_submodule(directory: &Path, arguments: &[&OsStr]) -> Result<Vec<u8>, String> {
    let mut command = Command::new("git");
    hide_repository(&mut command);
    run(command, directory, arguments)
}

/// Removes the variables by which a hook would lead a `command` to the user's repository.
pub fn hide_repository(command: &mut Command) {
    command.env_remove("GIT_DIR").env_remove("GIT_WORK_TREE").env_remove("GIT_INDEX_FILE");
}

fn run(mut command: Command, directory: &Path, arguments: &[&OsStr]) -> Result<Vec<u8>, String> {
    // The configuration of a repository may name any program as the monitor.
    command.args(["-c", "core.fsmonitor=false"]).args(arguments).current_dir(directory);
    let output =
        subprocess::output(&mut command).map_err(|error| format!("cannot run git: {error}"))?;
    if output.status.success() {
        return Ok(output.stdout);
    }
    let message = String::from_utf8_lossy(&output.stderr);
    Err(format!("git: {}", message.lines().next().unwrap_or("it has failed")))
}
