// SPDX-License-Identifier: Apache-2.0
//! The files in which a git work tree and its submodules differ from a revision.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsStr;
use std::fs;
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};

use itertools::Itertools;
use plain_text::{decode, from_os, to_os};

use crate::Role;
use crate::repository::{git, git_in_submodule, git_path, is_work_tree, listed_files};

/// The percentage of their words that two files share if one counts as the other under a new name.
const MIN_SIMILARITY: usize = 50;
/// The files by which the folder of a build is recognised.
const BUILD_MARKERS: [&str; 3] = ["CMakeCache.txt", "meson-info", "config.status"];
/// The start of the mode of an ordinary file.
const ORDINARY: &[u8] = b"100";
/// The modes of git for a symbolic link and for a submodule.
const LINK: &[u8] = b"120000";
const SUBMODULE: &[u8] = b"160000";

/// How a file of the work tree differs from a revision.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Status {
    /// The revision lacks it.
    Added,
    /// The work tree lacks it.
    Deleted,
    /// Its contents, its mode or its type differ.
    Modified,
}

/// A file in which the work tree differs from a revision.
pub struct ChangedFile {
    /// The path relative to the root of the work tree.
    pub name: PathBuf,
    /// The absolute path.
    pub path: PathBuf,
    /// How it differs.
    pub status: Status,
    /// Whether it is a symbolic link in the revision.
    pub(crate) was_link: bool,
    /// The repository that has it.
    tree: Tree,
    /// The file of the work tree that has its old contents, as after a plain renaming.
    copy: Option<PathBuf>,
}

impl ChangedFile {
    /// Whether it is a symbolic link in either version.
    pub fn is_link(&self) -> bool {
        self.was_link || self.path.is_symlink()
    }
}

/// The repository or one of its submodules.
#[derive(Clone)]
struct Tree {
    /// Its root, relative to that of the repository.
    folder: PathBuf,
    /// The name of its old version.
    revision: String,
}

/// A git revision, and the files in which the work tree differs from it.
pub struct Revision {
    /// The hash of the revision's tree.
    hash: String,
    /// The root of the work tree.
    pub(crate) root: PathBuf,
    /// The working directory, relative to the root.
    pub(crate) directory: PathBuf,
    changes: Vec<ChangedFile>,
    /// The files in the index, by their absolute paths.
    pub(crate) tracked: BTreeSet<PathBuf>,
    /// The untracked files that git does not ignore.
    pub(crate) untracked: Vec<PathBuf>,
    /// The submodules whose old version this clone lacks.
    missing: Vec<PathBuf>,
}

impl Revision {
    /// Compares the work tree that contains the working directory with the revision `name`. If the revision is no
    /// ancestor of `HEAD`, their latest common ancestor stands for it, as in a pull request.
    ///
    /// # Errors
    /// A message if there is no such tree or revision.
    pub fn new(name: &str) -> Result<Self, String> {
        let (root, directory) = (git_path("--show-toplevel")?, git_path("--show-prefix")?);
        let untracked = listed_files(&root, &["--others", "--exclude-standard"])?;
        let untracked = untracked.iter().map(|file| root.join(file)).collect();
        let (hash, changes, tracked, missing) = Default::default();
        let mut this = Self { hash, root, directory, changes, tracked, untracked, missing };
        let mut tree = Tree { folder: PathBuf::new(), revision: name.into() };
        let resolve =
            |name: &str| this.word(&tree, &["rev-parse", "--verify", "--end-of-options", name]);
        // A shallow clone may have no common ancestor.
        let base = match this.word(&tree, &["merge-base", "--end-of-options", name, "HEAD"]) {
            Ok(base) => base,
            Err(_) if resolve(name).is_err() && resolve(&format!("origin/{name}")).is_ok() => {
                return Err(format!("this clone has no such branch; name origin/{name}"));
            }
            Err(_) => name.to_owned(),
        };
        let hash = resolve(&format!("{base}^{{tree}}"));
        tree.revision = base;
        this.compare(&tree)?;
        this.hash = hash?;
        let is_new = |file: &&PathBuf| is_source(file) && !this.seems_generated(file);
        for path in Vec::from_iter(this.untracked.iter().filter(is_new).cloned()) {
            let name = path.strip_prefix(&this.root).unwrap_or(&path).to_owned();
            // The index may lack a file of the revision.
            match this.changes.iter_mut().find(|change| change.path == path) {
                Some(change) => change.status = Status::Modified,
                None => this.changes.push(ChangedFile {
                    name,
                    path,
                    status: Status::Added,
                    was_link: false,
                    tree: tree.clone(),
                    copy: None,
                }),
            }
        }
        Ok(this)
    }

    /// Adds the changed and the tracked files of a `tree` and of its submodules.
    fn compare(&mut self, tree: &Tree) -> Result<(), String> {
        // The option overrides a setting that hides the changes of a submodule.
        let options = ["diff", "--raw", "--no-renames", "--ignore-submodules=dirty", "-z"];
        let listed =
            self.git(tree, &[&options[..], &["--end-of-options", &tree.revision, "--"]].concat())?;
        let mut submodules = BTreeSet::new();
        // The fields are `:OLD-MODE NEW-MODE OLD-HASH NEW-HASH STATUS`.
        let entries = listed.split(|&byte| byte == 0).tuples::<(_, _)>();
        let field = |fields: &[u8], index: usize| {
            fields.split(|&byte| byte == b' ').nth(index).map(<[u8]>::to_vec)
        };
        let ordinary = entries.clone().filter(|(fields, _)| fields.get(8..11) == Some(ORDINARY));
        let by_new_hash =
            BTreeMap::from_iter(ordinary.map(|(fields, file)| (field(fields, 3), file)));
        for (fields, file) in entries {
            let name = tree.folder.join(OsStr::from_bytes(file));
            let (path, old_mode) = (self.root.join(&name), fields.get(1..7));
            let status = match fields.last() {
                Some(b'A') => Status::Added,
                Some(b'D') => Status::Deleted,
                _ => Status::Modified,
            };
            if old_mode == Some(SUBMODULE) {
                submodules.insert(path);
            } else if status != Status::Added || fields.get(8..14) != Some(SUBMODULE) {
                let (was_link, tree) = (old_mode == Some(LINK), tree.clone());
                let copy = by_new_hash
                    .get(&field(fields, 2))
                    .filter(|_| status == Status::Deleted && !was_link);
                let copy =
                    copy.map(|file| self.root.join(&tree.folder).join(OsStr::from_bytes(file)));
                self.changes.push(ChangedFile { name, path, status, was_link, tree, copy });
            }
        }
        // An entry is `MODE HASH STAGE`, a tab, and the path.
        for entry in self.git(tree, &["ls-files", "--stage", "-z"])?.split(|&byte| byte == 0) {
            let Some(tab) = entry.iter().position(|&byte| byte == b'\t') else { continue };
            let file = OsStr::from_bytes(&entry[tab + 1..]);
            let folder = tree.folder.join(file);
            let path = self.root.join(&folder);
            if !entry.starts_with(SUBMODULE) {
                self.tracked.insert(path);
            } else if is_work_tree(&path) {
                let old = self.word(
                    tree,
                    &["rev-parse", "--verify", &format!("{}:{}", tree.revision, from_os(file))],
                );
                let mut submodule = Tree { folder, revision: "HEAD".into() };
                let old = old.or_else(|_| {
                    self.word(&submodule, &["hash-object", "-t", "tree", "/dev/null"])
                })?;
                if self.git(&submodule, &["cat-file", "-e", &old]).is_ok() {
                    submodules.remove(&path);
                    submodule.revision = old;
                } else {
                    submodules.insert(path);
                }
                self.compare(&submodule)?;
            }
        }
        self.missing.extend(submodules);
        Ok(())
    }

    fn git(&self, tree: &Tree, arguments: &[&str]) -> Result<Vec<u8>, String> {
        let arguments = Vec::from_iter(arguments.iter().map(to_os));
        let run = if tree.folder.as_os_str().is_empty() { git } else { git_in_submodule };
        run(
            &self.root.join(&tree.folder),
            &Vec::from_iter(arguments.iter().map(|it| it.as_os_str())),
        )
    }

    /// The one word that git prints.
    fn word(&self, tree: &Tree, arguments: &[&str]) -> Result<String, String> {
        Ok(decode(self.git(tree, arguments)?.trim_ascii_end()))
    }

    /// Whether an untracked `file` lies in the folder of a build, or beside its grammar or template.
    fn seems_generated(&self, file: &Path) -> bool {
        let mut folders = file.ancestors().skip(1).take_while(|&folder| folder != self.root);
        let stem = file.with_file_name(file.file_prefix().unwrap_or_default());
        let neighbours = self
            .tracked
            .range(stem.clone()..)
            .take_while(|it| it.as_os_str().as_bytes().starts_with(stem.as_os_str().as_bytes()));
        let mut namesakes = neighbours.filter(|it| it.file_prefix() == file.file_prefix());
        namesakes.any(|it| Role::of(it.strip_prefix(&self.root).unwrap_or(it)) == Role::Build)
            || folders.any(|folder| {
                BUILD_MARKERS.iter().any(|name| folder.join(name).exists())
                    && !self
                        .tracked
                        .range(folder.to_owned()..)
                        .next()
                        .is_some_and(|it| it.starts_with(folder))
            })
    }

    /// A name for the contents of the revision.
    pub fn hash(&self) -> &str {
        &self.hash
    }

    /// The root of the work tree.
    pub fn root(&self) -> &Path {
        &self.root
    }

    /// Whether the work tree is the same as the revision.
    pub fn is_unchanged(&self) -> bool {
        self.changes.is_empty() && self.missing.is_empty()
    }

    /// The files that differ. An untracked C file counts as added, unless git ignores it or it seems generated.
    pub fn changes(&self) -> &[ChangedFile] {
        &self.changes
    }

    /// The changed submodules whose old version this clone lacks, by their absolute paths.
    pub fn missing_submodules(&self) -> &[PathBuf] {
        &self.missing
    }

    /// The files in the index, by their absolute paths.
    pub fn tracked_files(&self) -> impl Iterator<Item = &Path> {
        self.tracked.iter().map(PathBuf::as_path)
    }

    /// Whether the index has the file with this absolute `path`.
    pub fn is_tracked(&self, path: &Path) -> bool {
        self.tracked.contains(path)
    }

    /// The text that the file at `path` has in the revision; `None` if the revision lacks it or has the same.
    pub fn old_text(&self, path: &Path) -> Option<String> {
        let path = path.canonicalize().unwrap_or_else(|_| path.into());
        let change = self.changes.iter().find(|it| it.path == path)?;
        Some(file_io::text_of(&self.contents(change).ok()?))
    }

    /// The edited lines of a `file`, old and new, with a few lines around them.
    pub fn edits(&self, file: &ChangedFile) -> String {
        let old = self.old_text(&file.path).unwrap_or_default();
        let new = file_io::read_text(&file.path).unwrap_or_default();
        similar::TextDiff::from_lines(&old, &new).unified_diff().to_string()
    }

    /// The contents of a `file` in the revision.
    pub(crate) fn contents(
        &self,
        ChangedFile { name, tree, copy, .. }: &ChangedFile,
    ) -> Result<Vec<u8>, String> {
        if let Some(Ok(contents)) = copy.as_ref().map(fs::read) {
            return Ok(contents);
        }
        let name = from_os(name.strip_prefix(&tree.folder).unwrap_or(name));
        self.git(tree, &["cat-file", "--filters", &format!("{}:{name}", tree.revision)])
    }

    pub(crate) fn sources_with(&self, status: Status) -> impl Iterator<Item = &ChangedFile> {
        self.changes.iter().filter(move |change| change.status == status && is_source(&change.name))
    }

    /// Pairs each deleted C file with the added one that shares most of its words, if one shares at least half. A
    /// command that names the added file then finds the old code under that name.
    pub(crate) fn renamed_sources(&self) -> Result<Vec<(&ChangedFile, &Path)>, String> {
        let words = |text: &[u8]| {
            let words = text.split(|byte| !byte.is_ascii_alphanumeric() && *byte != b'_');
            BTreeSet::from_iter(words.filter(|word| !word.is_empty()).map(<[u8]>::to_vec))
        };
        let added = self
            .sources_with(Status::Added)
            .map(|it| (&*it.path, words(&fs::read(&it.path).unwrap_or_default())));
        let added = Vec::from_iter(added);
        let files_with = added
            .iter()
            .enumerate()
            .flat_map(|(index, (_, words))| words.iter().map(move |word| (word, index)))
            .into_group_map();
        let mut candidates = Vec::new();
        for old in self.sources_with(Status::Deleted) {
            let old_words = words(&self.contents(old)?);
            let shared =
                old_words.iter().filter_map(|word| files_with.get(word)).flatten().counts();
            for (&index, common) in shared.into_iter().sorted() {
                let (path, new_words) = &added[index];
                let percentage = 100 * common / (old_words.len() + new_words.len() - common);
                if percentage >= MIN_SIMILARITY {
                    candidates.push((Reverse(percentage), old, *path));
                }
            }
        }
        let mut pairs = Vec::<(&ChangedFile, &Path)>::new();
        for (_, old, new) in candidates.into_iter().sorted_by_key(|it| it.0) {
            if pairs.iter().all(|&(from, to)| from.path != old.path && to != new) {
                pairs.push((old, new));
            }
        }
        Ok(pairs)
    }
}

pub(crate) fn is_source(file: &Path) -> bool {
    file.extension() == Some("c".as_ref())
}
