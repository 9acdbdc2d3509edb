// SPDX-License-Identifier: Apache-2.0
//! Where a command may write, and which of its earlier outputs are stale.
//!
//! A command *plans* its outputs before it starts its work, so that a bad place costs no time. Each
//! write checks the place again, since the user may have changed the file meanwhile. An output never
//! replaces an input or a file of the user, and follows no link that leads out of its folder.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::io::{self, BufWriter, Write};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, MutexGuard, PoisonError};

use test_assertions::test_assert;

use crate::atomic::{TEMPORARY_PREFIX, parent, temporary_for};
use crate::listing::{Listing, checksum_of};
use crate::{Error, Kind, shown};

/// The outputs of one command.
#[derive(Default)]
pub struct Outputs {
    /// The device and the inode of each input.
    inputs: BTreeSet<(u64, u64)>,
    subject: String,
    folders: Vec<Folder>,
    /// The planned files, by their paths without links.
    planned: BTreeMap<PathBuf, Kind>,
    /// Those of them that later commands read.
    stored: BTreeSet<PathBuf>,
    /// The paths that this command has written, without links.
    written: Mutex<BTreeSet<PathBuf>>,
}

/// A folder in which the command chooses the names.
struct Folder {
    /// The path as the user has named it.
    named: PathBuf,
    listing: Listing,
    /// The subject under which its outputs are listed. Outputs about others stay there.
    subject: String,
}

/// Where a path leads.
enum Place {
    /// A device or a pipe, such as `/dev/stdout`.
    Stream,
    /// A path without links.
    File(PathBuf),
}

impl Outputs {
    /// No outputs yet, for a command that reads these files.
    pub fn new(inputs: impl IntoIterator<Item = impl AsRef<Path>>) -> Self {
        let inputs = inputs.into_iter().filter_map(|path| fs::metadata(path).ok());
        Self { inputs: inputs.map(|it| (it.dev(), it.ino())).collect(), ..Self::default() }
    }

    /// Names the program that the outputs are about, for folders that several programs share.
    #[must_use]
    pub fn about(self, subject: String) -> Self {
        Self { subject, ..self }
    }

    /// Creates a folder for the results of this command. The earlier results in it become stale.
    ///
    /// # Errors
    /// If it cannot be created or written.
    pub fn plan_folder(&mut self, path: &Path) -> Result<(), Error> {
        self.add_folder(path, String::new()).map_err(Error::writing(path))
    }

    /// Like [`Self::plan_folder`], but only the outputs [about](Self::about) the same program
    /// become stale.
    ///
    /// # Errors
    /// If it cannot be created or written.
    pub fn plan_shared_folder(&mut self, path: &Path) -> Result<(), Error> {
        self.add_folder(path, self.subject.clone()).map_err(Error::writing(path))
    }

    fn add_folder(&mut self, path: &Path, subject: String) -> io::Result<()> {
        if let Some(outer) = self.folder_of(path) {
            require_within(path, &outer.listing.folder)?;
        }
        fs::create_dir_all(path)?;
        let listing = Listing::read(&path.canonicalize()?)?;
        temporary_for(&path.join("-"))?;
        self.folders.push(Folder { named: path.into(), listing, subject });
        Ok(())
    }

    /// Checks that no link leads `path`, which need not exist, out of the directory `root`.
    ///
    /// # Errors
    /// If one does.
    pub fn require_within(root: &Path, path: &Path) -> Result<(), Error> {
        root.canonicalize()
            .and_then(|root| require_within(path, &root))
            .map_err(Error::writing(path))
    }

    /// Checks that a file can be written at `path`. An earlier output there becomes stale.
    ///
    /// # Errors
    /// Why it cannot, with a remedy.
    pub fn plan(&mut self, path: &Path, kind: Kind) -> Result<(), Error> {
        let mut plan = || {
            let Place::File(real) = self.place(path)? else { return Ok(()) };
            self.require_replaceable(path, &real, kind)?;
            temporary_for(&real)?;
            match self.planned.insert(real, kind) {
                Some(_) => refuse("two outputs have this name; rename one"),
                None => Ok(()),
            }
        };
        plan().map_err(Error::writing(path))
    }

    /// Like [`Self::plan`] for a file that later commands read, such as a baseline. It is never stale.
    ///
    /// # Errors
    /// As for `plan`.
    pub fn plan_stored(&mut self, path: &Path, kind: Kind) -> Result<(), Error> {
        if let Ok(Place::File(real)) = self.place(path) {
            self.stored.insert(real);
        }
        self.plan(path, kind)
    }

    /// Writes a file at once. One that has these `contents` already is left as it is.
    ///
    /// # Errors
    /// If the place is not permitted, or the file cannot be written. The old one is then unchanged.
    pub fn write(&self, path: &Path, kind: Kind, contents: &[u8]) -> Result<(), Error> {
        let seal = kind.seal(contents);
        self.put(path, kind, &mut |out| out.write_all(contents).and(out.write_all(seal.as_bytes())))
            .map_err(Error::writing(path))
    }

    /// Like [`Self::write`] for a JSON document, which need not fit into memory as text.
    ///
    /// # Errors
    /// As for `write`.
    pub fn write_with(
        &self,
        path: &Path,
        kind: Kind,
        write: &mut dyn FnMut(&mut dyn Write) -> io::Result<()>,
    ) -> Result<(), Error> {
        test_assert!(!matches!(kind, Kind::Sealed { .. }), "a seal needs the whole text");
        self.put(path, kind, write).map_err(Error::writing(path))
    }

    fn put(
        &self,
        path: &Path,
        kind: Kind,
        write: &mut dyn FnMut(&mut dyn Write) -> io::Result<()>,
    ) -> io::Result<()> {
        let mut fill = |file: &File| {
            let mut out = BufWriter::with_capacity(1 << 16, file);
            write(&mut out).and_then(|()| out.flush())
        };
        let Place::File(real) = self.place(path)? else {
            let written = fill(&File::options().append(true).open(path)?);
            return written.or_else(|it| {
                if it.kind() == io::ErrorKind::BrokenPipe { Ok(()) } else { Err(it) }
            });
        };
        let file = temporary_for(&real)?;
        fill(file.as_file())?;
        let is_as_long = fs::metadata(&real).is_ok_and(|old| {
            file.as_file().metadata().is_ok_and(|new| old.is_file() && old.len() == new.len())
        });
        let is_the_same = is_as_long && checksum_of(&real)? == checksum_of(file.path())?;
        if !is_the_same {
            self.require_replaceable(path, &real, kind)?;
        }
        self.with_listing(path, &real, kind, |listing, subject| {
            listing.add(&real, Some(checksum_of(file.path())?), subject)
        })?
        .transpose()?;
        if !is_the_same {
            file.as_file().sync_data()?;
            file.persist(&real)?;
        }
        self.written().insert(real);
        Ok(())
    }

    /// Creates a directory in a planned folder at once, with what `fill` writes into it. If the user
    /// has changed the one at `path`, it gets the name `PATH.2`, `PATH.3` or so. Returns its path.
    ///
    /// # Errors
    /// If it cannot be written.
    pub fn write_tree(
        &self,
        path: &Path,
        fill: &dyn Fn(&Path) -> io::Result<()>,
    ) -> Result<PathBuf, Error> {
        let write = || {
            let (path, real, folder) = self.free_name(path, &mut |number| match number {
                1 => path.into(),
                _ => path.with_added_extension(number.to_string()),
            })?;
            let scratch = tempfile::TempDir::with_prefix_in(TEMPORARY_PREFIX, parent(&real))?;
            let tree = scratch.path().join("new");
            fs::create_dir(&tree).and_then(|()| fill(&tree))?;
            folder.listing.add(&real, Some(checksum_of(&tree)?), &folder.subject)?;
            if real.exists() {
                fs::rename(&real, scratch.path().join("old"))?;
            }
            fs::rename(tree, real).map(|()| path)
        };
        write().map_err(Error::writing(path))
    }

    /// Creates a file in a planned folder that grows while the command runs. It is named
    /// `STEM-1.EXTENSION`, `STEM-2.EXTENSION` or so, for a `path` that ends in `STEM.EXTENSION`.
    ///
    /// # Errors
    /// If it cannot be created.
    pub fn create_log(&self, path: &Path) -> Result<File, Error> {
        let name = |number: usize| {
            let mut stem = path.file_stem().unwrap_or_default().to_owned();
            stem.push(format!("-{number}"));
            path.with_file_name(stem).with_added_extension(path.extension().unwrap_or_default())
        };
        let create = || {
            let (_, real, folder) = self.free_name(path, &mut { name })?;
            folder.listing.add(&real, None, &folder.subject)?;
            Ok(temporary_for(&real)?.persist(&real)?)
        };
        create().map_err(Error::writing(path))
    }

    /// Takes the first of some names beside `path` at which there is nothing, or a stale output.
    /// Returns it also without links, and its folder.
    fn free_name(
        &self,
        path: &Path,
        name: &mut dyn FnMut(usize) -> PathBuf,
    ) -> io::Result<(PathBuf, PathBuf, &Folder)> {
        let folder = self.folder_of(path).expect("the caller has planned the folder");
        let (directory, mut written) = (self.real_parent(path)?, self.written());
        let stale = folder.listing.paths(&folder.subject);
        for path in (1..).map(name) {
            let real = directory.join(path.file_name().unwrap_or_default());
            let is_free = || {
                fs::symlink_metadata(&real).is_err()
                    || stale.contains(&&*real) && self.is_removable(&real, &folder.listing)
            };
            if !written.contains(&real) && is_free() {
                written.insert(real.clone());
                return Ok((path, real, folder));
            }
        }
        unreachable!("there is no end of names")
    }

    /// Removes the earlier outputs that this command has planned but not written again. Files that
    /// the user has changed stay, and so do those at or below the `kept` paths.
    ///
    /// # Errors
    /// If one cannot be removed.
    pub fn remove_stale(&self, kept: &[PathBuf]) -> Result<(), Error> {
        let kept = BTreeSet::from_iter(kept.iter().filter_map(|path| path.canonicalize().ok()));
        let written = self.written();
        let is_stale = |real: &Path| {
            !written.contains(real)
                && !self.stored.contains(real)
                && !real.ancestors().any(|it| kept.contains(it))
        };
        for (real, &kind) in self.planned.iter().filter(|(real, _)| is_stale(real)) {
            let is_ours = self
                .with_listing(real, real, kind, |it, subject| !it.is_about_another(real, subject));
            let is_earlier = self.require_replaceable(real, real, kind).is_ok()
                && is_ours.is_ok_and(|it| it != Some(false));
            // An empty file may be one that the caller has made for us.
            if is_earlier && fs::metadata(real).is_ok_and(|it| it.len() > 0) {
                fs::remove_file(real).map_err(Error::writing(real))?;
            }
        }
        for Folder { named, listing, subject } in &self.folders {
            for real in listing.paths(subject) {
                if is_stale(real) && self.is_removable(real, listing) {
                    let remove = if real.is_dir() { fs::remove_dir_all } else { fs::remove_file };
                    remove(real).map_err(Error::writing(real))?;
                    let mut above = real.ancestors().skip(1).take_while(|it| *it != listing.folder);
                    // Only an empty directory can be removed.
                    _ = above.try_for_each(fs::remove_dir);
                }
            }
            listing.compact().map_err(Error::writing(named))?;
        }
        for (real, _) in self.planned.iter().filter(|(_, kind)| matches!(kind, Kind::Listed)) {
            if parent(real).exists()
                && self.folders.iter().all(|it| it.listing.folder != parent(real))
            {
                Listing::read(parent(real))
                    .and_then(|it| it.compact())
                    .map_err(Error::writing(real))?;
            }
        }
        Ok(())
    }

    fn is_removable(&self, real: &Path, listing: &Listing) -> bool {
        listing.is_intact(real) == Some(true) && !self.has_input(real)
    }

    /// Whether the file at `real`, or one in the directory there, is an input.
    fn has_input(&self, real: &Path) -> bool {
        fs::symlink_metadata(real).is_ok_and(|metadata| {
            let entries = metadata.is_dir().then(|| fs::read_dir(real).ok()).flatten();
            self.inputs.contains(&(metadata.dev(), metadata.ino()))
                || entries.into_iter().flatten().flatten().any(|it| self.has_input(&it.path()))
        })
    }

    fn written(&self) -> MutexGuard<'_, BTreeSet<PathBuf>> {
        self.written.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The innermost planned folder that contains `path`.
    fn folder_of(&self, path: &Path) -> Option<&Folder> {
        let contains = |it: &&Folder| {
            let rest = path.strip_prefix(&it.named).or(path.strip_prefix(&it.listing.folder));
            rest.is_ok_and(|rest| !rest.starts_with(".."))
        };
        self.folders.iter().filter(contains).max_by_key(|it| it.listing.folder.components().count())
    }

    /// The directory of `path` without links. Within a planned folder, it is created.
    fn real_parent(&self, path: &Path) -> io::Result<PathBuf> {
        let directory = parent(path);
        if let Some(folder) = self.folder_of(path) {
            require_within(directory, &folder.listing.folder)?;
            fs::create_dir_all(directory)?;
        } else if !directory.is_dir() {
            return refuse(&format!("there is no directory {}; create it", shown(directory)));
        }
        directory.canonicalize()
    }

    fn place(&self, path: &Path) -> io::Result<Place> {
        let metadata = fs::metadata(path).ok();
        let name =
            path.file_name().filter(|_| !metadata.as_ref().is_some_and(fs::Metadata::is_dir));
        let Some(name) = name else { return refuse("it is a directory; name a file") };
        let directory = self.real_parent(path)?;
        let real = directory.join(name);
        // `/dev/stdout` is a link, and may lead to a regular file.
        let is_descriptor = directory == Path::new("/dev") || directory.starts_with("/proc");
        let is_special = !real.is_symlink() && metadata.is_some_and(|it| !it.is_file());
        if is_special || is_descriptor && real.exists() {
            return Ok(Place::Stream);
        }
        if !real.is_symlink() {
            return Ok(Place::File(real));
        }
        let folder = self.folder_of(path).map_or(&directory, |it| &it.listing.folder);
        require_within(&real, folder)?;
        real.canonicalize().map(Place::File)
    }

    /// Calls `action` with the list in which the output at `path` belongs and its subject there,
    /// if it belongs in one.
    fn with_listing<T>(
        &self,
        path: &Path,
        real: &Path,
        kind: Kind,
        action: impl FnOnce(&Listing, &str) -> T,
    ) -> io::Result<Option<T>> {
        Ok(match (self.folder_of(path), kind) {
            _ if self.stored.contains(real) => None,
            (Some(folder), _) => Some(action(&folder.listing, &folder.subject)),
            // A command that plans the folder later must leave the file alone.
            (None, Kind::Listed) => {
                Some(action(&Listing::read(parent(real))?, &format!("file of {}", self.subject)))
            }
            (None, _) => None,
        })
    }

    fn require_replaceable(&self, path: &Path, real: &Path, kind: Kind) -> io::Result<()> {
        let Ok(metadata) = fs::metadata(real) else { return Ok(()) };
        if self.has_input(real) {
            return refuse("it is an input of this command; name another file");
        }
        if metadata.permissions().readonly() {
            return refuse("it is read-only; name another file");
        }
        let is_intact = self.with_listing(path, real, kind, |it, _| it.is_intact(real))?.flatten();
        if metadata.len() == 0 || is_intact.map_or_else(|| kind.recognises(real), Ok)? {
            return Ok(());
        }
        refuse(match kind {
            Kind::Editable => "it exists, and may have your edits; remove it, or name another file",
            _ => {
                "it has been edited, or is no earlier output of this kind; remove it, or choose another name"
            }
        })
    }
}

fn refuse<T>(why: &str) -> io::Result<T> {
    Err(io::Error::other(why))
}

/// Fails if a link leads `path` out of a `folder`, whose own path has no links.
fn require_within(path: &Path, folder: &Path) -> io::Result<()> {
    let existing = path.ancestors().find(|it| fs::symlink_metadata(it).is_ok());
    let existing = existing.unwrap_or(Path::new("."));
    if existing.canonicalize().is_ok_and(|real| real.starts_with(folder)) {
        return Ok(());
    }
    refuse(&format!(
        "a link leads it out of {}; remove the link, or name its target",
        shown(folder)
    ))
}
