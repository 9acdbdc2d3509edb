// SPDX-License-Identifier: Apache-2.0
//! The files of a revision in a tree of their own, in which a command of the work tree runs as it is.
//!
//! A [`Checkout`] for the verifier has copies of the work tree's [`BuildFiles`], with their paths redirected into it,
//! and links to the other files that git ignores. Of the files that the revision lacks, C files are empty and other
//! tracked files are absent, unless [`Checkout::add`] adds them. A renamed C file has its old contents under both names.
//! The folders around the copy link to those around the work tree, so that a relative path may leave it.
//!
//! A checkout for a build has only the files of the revision, and no link through which a command could write.

mod database;
mod mirror;

use std::collections::BTreeSet;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};
use std::time::SystemTime;
use std::{fs, io};

use plain_text::{decode, encode, from_os, to_os};

pub use self::database::Database;
use self::mirror::Mirror;
use crate::Role;
use crate::revision::{ChangedFile, Revision, Status, is_source};

/// The extensions of build products, which the verifier does not read.
const PRODUCTS: [&str; 6] = ["o", "obj", "a", "so", "rlib", "rmeta"];
/// A larger file is linked to, and not copied, unless it is C code.
const MAX_COPIED_BYTES: u64 = 1 << 20;

/// What the build of the work tree has made for a program.
#[derive(Default)]
pub struct BuildFiles {
    /// The compilation database, if the program has one.
    pub database: Option<Database>,
    /// The untracked files that the preprocessor has read, by their absolute paths.
    pub generated: BTreeSet<PathBuf>,
}

impl BuildFiles {
    /// Whether a `file` belongs to the work tree of the `revision` or to the folder of this build.
    pub fn covers(&self, revision: &Revision, file: &Path) -> bool {
        self.roots(&revision.root).iter().any(|root| file.starts_with(root))
    }

    /// The folders whose paths are redirected: the work tree at `root`, and those of the build outside it.
    fn roots(&self, root: &Path) -> Vec<PathBuf> {
        let database = self.database.iter();
        let folders = database.flat_map(|it| {
            it.directories.iter().map(PathBuf::as_path).chain(it.path.parent()).chain([&*it.path])
        });
        folders.filter(|folder| !root.starts_with(folder)).chain([root]).map(Into::into).collect()
    }
}

/// A temporary copy of the work tree at another revision, deleted on drop. All paths that its methods take are absolute
/// ones of the work tree or its build.
pub struct Checkout {
    mirror: Mirror,
    root: PathBuf,
    /// The working directory, relative to the root.
    directory: PathBuf,
    /// The compilation database, and the response files that it names.
    database: Option<(PathBuf, BTreeSet<PathBuf>)>,
    /// The files that the revision lacks.
    new_files: Vec<PathBuf>,
    /// The C files that the change deletes without a successor.
    deleted_sources: Vec<PathBuf>,
}

impl Checkout {
    /// The files of the `revision` for the verifier, with the files of the work tree's `build`.
    ///
    /// # Errors
    /// A message if a file cannot be copied.
    pub fn new(revision: &Revision, build: &BuildFiles) -> Result<Self, String> {
        let failed = |error| failure(revision, &error);
        let renamed = revision.renamed_sources()?;
        let mut this = Self::empty(revision, build, true).map_err(failed)?;
        let deleted = revision.sources_with(Status::Deleted).map(|file| file.path.clone());
        this.deleted_sources
            .extend(deleted.filter(|file| renamed.iter().all(|it| it.0.path != *file)));
        this.copy_work_tree(revision, build).map_err(failed)?;
        this.restore(revision)?;
        let is_old_file = |path: &Path| {
            revision.changes().iter().any(|it| it.path == path && it.status != Status::Added)
        };
        for ChangedFile { path, .. } in
            revision.changes().iter().filter(|it| it.status == Status::Added)
        {
            // A folder of the work tree may be a file of the revision.
            if path.ancestors().any(is_old_file) {
                continue;
            }
            let text = match renamed.iter().find(|(_, new)| new == path) {
                Some((old, _)) if old.path.parent() == path.parent() => revision.contents(old)?,
                // The old file finds the headers beside it.
                Some((old, _)) => {
                    encode(&format!("#include \"{}\"\n", from_os(this.mirror.place(&old.path))))
                }
                None => {
                    this.new_files.push(path.clone());
                    if !is_source(path) {
                        continue;
                    }
                    Vec::new()
                }
            };
            this.mirror.vacate(path).and_then(|place| fs::write(place, text)).map_err(failed)?;
        }
        Ok(this)
    }

    /// The files of the `revision` for a build, with copies of the untracked files in `local`.
    ///
    /// # Errors
    /// A message if a file cannot be copied.
    pub fn for_build(
        revision: &Revision,
        build: &BuildFiles,
        local: &[PathBuf],
    ) -> Result<Self, String> {
        let failed = |error| failure(revision, &error);
        let mut this = Self::empty(revision, build, false).map_err(failed)?;
        for file in revision.tracked.iter().chain(local) {
            let copied = match fs::read_link(file) {
                Ok(link) => this.link(file, &from_os(link)),
                Err(_) if file.is_file() => this.copy(file),
                Err(_) => Ok(()),
            };
            copied.map_err(failed)?;
        }
        this.restore(revision)?;
        // With equal times, make does not try to renew a tracked `configure` or parser.
        let now = SystemTime::now();
        for file in this.files() {
            fs::File::open(this.mirror.place(&file))
                .and_then(|it| it.set_modified(now))
                .map_err(failed)?;
        }
        Ok(this)
    }

    fn empty(revision: &Revision, build: &BuildFiles, has_links: bool) -> io::Result<Self> {
        let (root, directory) = (revision.root.clone(), revision.directory.clone());
        let mut mirror = Mirror::new(build.roots(&root), has_links)?;
        mirror.open(&root.join(&directory).components().collect::<PathBuf>())?;
        let database =
            build.database.as_ref().map(|it| (it.path.clone(), it.response_files.clone()));
        Ok(Self {
            mirror,
            root,
            directory,
            database,
            new_files: Vec::new(),
            deleted_sources: Vec::new(),
        })
    }

    fn copy_work_tree(&mut self, revision: &Revision, build: &BuildFiles) -> io::Result<()> {
        for file in revision.tracked.iter().chain(&revision.untracked) {
            let Ok(metadata) = file.symlink_metadata() else { continue };
            let is_product = file.extension().is_some_and(|it| PRODUCTS.iter().any(|&p| it == p));
            let is_small = metadata.len() <= MAX_COPIED_BYTES || Role::of(file) == Role::Code;
            if metadata.is_file() && !is_product && is_small && fs::File::open(file).is_ok() {
                self.copy(file)?;
            } else if let Some(folder) = file.parent() {
                self.mirror.open(folder)?;
            }
        }
        let mut files = build.generated.clone();
        if let Some(database) = &build.database {
            // Through a link, `..` would lead to the work tree.
            let searched = database.searched.iter().filter(|folder| self.mirror.covers(folder));
            for folder in Vec::from_iter(database.directories.iter().chain(searched)) {
                self.mirror.open(folder)?;
            }
            let sources = database.sources.iter().filter(|file| !revision.is_tracked(file));
            files.extend(sources.chain(&database.response_files).chain([&database.path]).cloned());
        }
        files.retain(|file| self.mirror.covers(file) && file.is_file());
        files.iter().try_for_each(|file| self.add(file))
    }

    /// Gives each changed file its old contents, or removes it.
    fn restore(&mut self, revision: &Revision) -> Result<(), String> {
        let failed = |error| failure(revision, &error);
        // A file of the revision may be where the work tree has a folder, and the other way round.
        for ChangedFile { path, .. } in revision.changes() {
            self.mirror.vacate(path).map_err(failed)?;
        }
        for file in revision.changes().iter().filter(|it| it.status != Status::Added) {
            let (path, contents) = (&file.path, revision.contents(file)?);
            if file.was_link {
                self.link(path, &decode(&contents)).map_err(failed)?;
                continue;
            }
            self.write(path, &contents).map_err(failed)?;
            // A script of the build must stay executable.
            let permissions = std::os::unix::fs::PermissionsExt::from_mode(0o755);
            fs::set_permissions(self.mirror.place(path), permissions).map_err(failed)?;
        }
        Ok(())
    }

    fn copy(&mut self, file: &Path) -> io::Result<()> {
        fs::copy(file, self.mirror.vacate(file)?).map(drop)
    }

    fn link(&mut self, file: &Path, target: &str) -> io::Result<()> {
        symlink(to_os(self.redirected(target)), self.mirror.vacate(file)?)
    }

    /// Gives a `file` its current contents in the copy.
    ///
    /// # Errors
    /// If the file cannot be copied.
    pub fn add(&mut self, file: &Path) -> io::Result<()> {
        self.write(file, &fs::read(file)?)
    }

    /// Writes a `file` of the copy. Its commands and its directives are made to name the files of the copy.
    fn write(&mut self, file: &Path, contents: &[u8]) -> io::Result<()> {
        let redirect = |text: &str| self.mirror.redirected(text);
        let text = match &self.database {
            Some((database, _)) if database == file => {
                database::adapted(&file_io::text_of(contents), &self.deleted_sources, &redirect)
            }
            Some((_, response_files)) if response_files.contains(file) => {
                redirect(&decode(contents))
            }
            _ => {
                let text = decode(contents);
                let adapted =
                    |line: &str| if names_file(line) { redirect(line) } else { line.into() };
                text.split_inclusive('\n').map(adapted).collect()
            }
        };
        fs::write(self.mirror.vacate(file)?, encode(&text))
    }

    /// Puts a `file` that the build of the revision has made in the place of that of the work tree.
    ///
    /// # Errors
    /// If the file cannot be written.
    pub fn add_built(&mut self, file: &Path, text: &str) -> io::Result<()> {
        self.new_files.retain(|new| new != file);
        if Role::of(file) == Role::Code || self.database.as_ref().is_some_and(|it| it.0 == file) {
            return self.write(file, &encode(text));
        }
        fs::write(self.mirror.vacate(file)?, encode(&self.redirected(text)))
    }

    /// The ordinary files in the real folders of the copy.
    pub fn files(&self) -> BTreeSet<PathBuf> {
        let (mut files, mut folders) = (BTreeSet::new(), vec![self.mirror.place("/".as_ref())]);
        while let Some(folder) = folders.pop() {
            for entry in fs::read_dir(folder).into_iter().flatten().flatten() {
                match entry.file_type() {
                    Ok(kind) if kind.is_dir() => folders.push(entry.path()),
                    Ok(kind) if kind.is_file() => files.extend(self.original(&entry.path())),
                    _ => {}
                }
            }
        }
        files
    }

    /// The files that the revision lacks.
    pub fn new_files(&self) -> &[PathBuf] {
        &self.new_files
    }

    /// Whether the change deletes a C file, so that what looks like a new harness may be the old program.
    pub fn has_deleted_source(&self) -> bool {
        !self.deleted_sources.is_empty()
    }

    /// The root of the copy.
    pub fn root(&self) -> PathBuf {
        self.place(&self.root)
    }

    /// The directory of the copy that corresponds to the current working directory.
    pub fn working_directory(&self) -> PathBuf {
        self.root().join(&self.directory)
    }

    /// Where the copy has a `file`.
    pub fn place(&self, file: &Path) -> PathBuf {
        self.mirror.place(file)
    }

    /// The inverse of [`Self::place`]; `None` for a path outside the copy.
    pub fn original(&self, place: &Path) -> Option<PathBuf> {
        self.mirror.original(place)
    }

    /// Rewrites the absolute paths in `text` that lead into the work tree or its build so that they lead into the copy.
    pub fn redirected(&self, text: &str) -> String {
        self.mirror.redirected(text)
    }

    /// The inverse of [`Self::redirected`].
    pub fn restored(&self, text: &str) -> String {
        self.mirror.restored(text)
    }
}

fn failure(revision: &Revision, error: &io::Error) -> String {
    format!("cannot copy {}: {error}", revision.root.display())
}

/// Whether a `line` is an `#include`, a `#line` or a line marker.
pub fn names_file(line: &str) -> bool {
    let rest = line.trim_start().strip_prefix('#').unwrap_or_default().trim_start();
    rest.starts_with("include")
        || rest.starts_with("line")
        || rest.starts_with(|c: char| c.is_ascii_digit())
}
