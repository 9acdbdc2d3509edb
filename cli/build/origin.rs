// SPDX-License-Identifier: Apache-2.0
//! Finds the URL and the commit from which others can fetch a checkout.
//!
//! pip builds in a clone of the URL. Cargo and uv build in a clone of a local database, which has no remote, so only its
//! `FETCH_HEAD` names the URL.

use std::path::{Path, PathBuf};
use std::process::Command;

/// The most local repositories that are followed, which may be each other's remotes.
const MAX_CLONES: usize = 4;
/// The hosts that serve a repository over HTTPS under the same path as over SSH, for which a runner has no key.
const FORGES: [&str; 4] = ["github.com", "gitlab.com", "codeberg.org", "bitbucket.org"];

/// Where a checkout comes from.
#[derive(Default)]
pub(crate) struct Origin {
    /// Has no credentials, and no character that a shell or YAML would interpret.
    pub(crate) url: Option<String>,
    pub(crate) commit: String,
    /// Whether the commit is on a local branch, and on no branch of the remote.
    pub(crate) is_unpushed: bool,
    /// The files of git that change with the commit or the remote.
    pub(crate) files: Vec<PathBuf>,
}

/// The origin of the checkout at `root`; `None` if that is not the root of a work tree.
pub(crate) fn of(root: &Path) -> Option<Origin> {
    // An archive may be unpacked within another repository.
    if !root.join(".git").exists() {
        return None;
    }
    let commit = git(root, &["rev-parse", "--verify", "HEAD"])?;
    let branch = git(root, &["symbolic-ref", "HEAD"]);
    let names = ["HEAD", "logs/HEAD", "config", "reftable"].into_iter().chain(branch.as_deref());
    // Cargo takes a missing file for a changed one.
    let files = names.filter_map(|name| git_file(root, name)).filter(|it| it.exists()).collect();
    let (mut repository, mut url, mut is_unpushed) = (root.to_owned(), None, false);
    for _ in 0..MAX_CLONES {
        let Some((name, address)) = remote(&repository) else {
            url = fetched_from(&repository, &commit);
            break;
        };
        let local =
            repository.join(address.strip_prefix("file://").map_or(address.clone(), decoded));
        if !local.is_dir() {
            // A tag, or a commit that was fetched by its name, need not be on a branch of the remote.
            let remotes = format!("--remotes={name}");
            is_unpushed = git(&repository, &["symbolic-ref", "HEAD"]).is_some()
                && git(&repository, &["rev-list", "-1", &commit, "--not", &remotes])
                    != Some(String::new());
            url = public(&address);
            break;
        }
        repository = local;
    }
    Some(Origin { url, commit, is_unpushed, files })
}

/// The name and the address of the remote of the current branch, or else of `origin` or the first remote.
fn remote(repository: &Path) -> Option<(String, String)> {
    let setting = |key: String| git(repository, &["config", "--local", "--get", &key]);
    let branch = git(repository, &["symbolic-ref", "--short", "HEAD"]);
    let upstream = branch.and_then(|branch| setting(format!("branch.{branch}.remote")));
    let all = git(repository, &["remote"])?;
    let mut names = upstream.as_deref().into_iter().chain(["origin"]).chain(all.lines());
    names.find_map(|name| Some((name.into(), setting(format!("remote.{name}.url"))?)))
}

/// The URL from which the last fetch has brought the `commit` or a descendant.
fn fetched_from(repository: &Path, commit: &str) -> Option<String> {
    let text = std::fs::read_to_string(git_file(repository, "FETCH_HEAD")?).ok()?;
    text.lines().find_map(|line| {
        let (tip, description) = line.split_once('\t')?;
        git(repository, &["merge-base", "--is-ancestor", commit, tip])?;
        public(description.rsplit(['\t', ' ']).next()?)
    })
}

/// The URL under which anybody may reach the remote at an `address`, if that can be told.
pub(crate) fn public(address: &str) -> Option<String> {
    let (scheme, authority, path) = match address.split_once("://") {
        Some((scheme, rest)) => rest.split_once('/').map(|(host, path)| (scheme, host, path))?,
        None => address.split_once(':').map(|(host, path)| ("ssh", host, path))?,
    };
    let host = authority.rsplit('@').next()?;
    let scheme = match scheme {
        "https" | "http" | "git" => scheme,
        "ssh" if FORGES.contains(&host) => "https",
        _ => return None,
    };
    // A query may hold a token. With a slash in a password, a part of it would pass for the path.
    let bare = path.split(['?', '#']).next()?.trim_start_matches('/');
    let url = format!("{scheme}://{host}/{bare}");
    let is_plain = url.chars().all(|c| c.is_ascii_alphanumeric() || "-._~/:%+".contains(c));
    (is_plain && !host.is_empty() && !path.contains('@')).then_some(url)
}

/// The path of a file URL without its percent-encoding.
fn decoded(path: &str) -> String {
    let mut parts = path.split('%');
    let mut bytes = Vec::from(parts.next().unwrap_or_default());
    for part in parts {
        match part.get(..2).and_then(|digits| u8::from_str_radix(digits, 16).ok()) {
            Some(byte) => bytes.extend([byte].into_iter().chain(part[2..].bytes())),
            None => bytes.extend("%".bytes().chain(part.bytes())),
        }
    }
    String::from_utf8_lossy(&bytes).into_owned()
}

fn git_file(repository: &Path, name: &str) -> Option<PathBuf> {
    git(repository, &["rev-parse", "--git-path", name]).map(|path| repository.join(path))
}

/// What git prints in a `repository`, if it succeeds.
fn git(repository: &Path, arguments: &[&str]) -> Option<String> {
    let mut command = Command::new("git");
    // A build that a hook has started would otherwise read the hook's repository.
    command.env_remove("GIT_DIR").env_remove("GIT_COMMON_DIR").env_remove("GIT_WORK_TREE");
    let output = command.args(arguments).current_dir(repository).output().ok()?;
    let text = String::from_utf8(output.stdout).ok().filter(|_| output.status.success())?;
    Some(text.trim_end().into())
}
