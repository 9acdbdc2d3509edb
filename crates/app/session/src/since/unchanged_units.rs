// SPDX-License-Identifier: Apache-2.0
//! Spares the old version from preprocessing the units that read no changed file.

use std::borrow::Cow;
use std::collections::{BTreeSet, HashMap};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::sync::Mutex;

use baseline::{Checkout, Revision, Status};
use c_build::{PreprocessorCache, Unit};
use c_sema::symbols::Interface;
use plain_text::to_path;

use super::Built;
use crate::cache::RunCache;
use crate::version::is_marker;

/// The cache of the work tree, as seen from the `checkout` of a `revision`.
pub(super) struct UnchangedUnits<'a> {
    cache: &'a RunCache,
    revision: &'a Revision,
    checkout: &'a Checkout,
    /// The working directory in the work tree; `None` if no text is taken from there.
    directory: Option<PathBuf>,
    /// What each name in a line marker is in the checkout.
    places: Mutex<HashMap<String, String>>,
}

impl<'a> UnchangedUnits<'a> {
    /// For a `checkout` with the `built` files, which has not been entered yet.
    pub(super) fn new(
        cache: &'a RunCache,
        revision: &'a Revision,
        checkout: &'a Checkout,
        built: &Built,
    ) -> Self {
        // Any other change may let an `#include` find another file.
        let keeps_files =
            revision.changes().iter().all(|it| it.status == Status::Modified && !it.is_link());
        let directory = std::env::current_dir().ok().filter(|_| keeps_files && built.is_empty());
        Self { cache, revision, checkout, directory, places: Mutex::default() }
    }

    /// The text of the same unit of the work tree, if it has the same options and reads the same files.
    fn unchanged(&self, unit: &Unit) -> Option<String> {
        let (changes, directory) = (self.revision.changes(), self.directory.as_ref()?);
        let (text, read) =
            self.cache.original_text(unit, directory, |text| self.checkout.restored(text))?;
        let identity = |file: &Path| file.metadata().ok().map(|it| (it.dev(), it.ino()));
        let changed: BTreeSet<_> =
            changes.iter().map(|it| identity(&it.path)).collect::<Option<_>>()?;
        let is_unchanged = |name: &String| {
            identity(&directory.join(to_path(name))).is_some_and(|it| !changed.contains(&it))
        };
        // An embedded file leaves no line marker, so only its name is known.
        let may_be_changed = |name: &String| {
            changes.iter().any(|it| it.path.file_name() == to_path(name).file_name())
        };
        (read.files.iter().all(is_unchanged) && !read.headers.iter().any(may_be_changed))
            .then(|| self.with_markers_of_checkout(&text))
    }

    fn with_markers_of_checkout(&self, text: &str) -> String {
        let mut places = self.places.lock().expect("no thread panics");
        let adapted = |line| {
            let Some(name) = marked_name(line) else { return Cow::Borrowed(line) };
            let place = places.entry(name.into()).or_insert_with(|| self.checkout.redirected(name));
            Cow::Owned(line.replacen(name, place, 1))
        };
        text.split_inclusive('\n').map(adapted).collect()
    }
}

/// The quoted name of the file, if the `line` is a line marker.
fn marked_name(line: &str) -> Option<&str> {
    is_marker(line).then(|| line.get(line.find('"')?..=line.rfind('"')?))?
}

impl PreprocessorCache for UnchangedUnits<'_> {
    fn preprocessed(
        &self,
        unit: &Unit,
        preprocess: &dyn Fn() -> Result<String, String>,
    ) -> Result<String, String> {
        self.unchanged(unit).map_or_else(preprocess, Ok)
    }

    fn symbols(&self, text: &str, options: &str) -> Option<Interface> {
        self.cache.symbols(&self.checkout.restored(text), options)
    }

    fn keep_symbols(&self, text: &str, options: &str, symbols: &Interface) {
        self.cache.keep_symbols(&self.checkout.restored(text), options, symbols);
    }
}
