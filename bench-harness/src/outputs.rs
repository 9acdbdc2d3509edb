// SPDX-License-Identifier: Apache-2.0
//! Writes reports to the places that the user names.
//!
//! The list of outputs in the folder tells whether a report has been edited. A page or a plot that
//! is not listed there, such as one from a repository, is recognised by its text.

use std::path::Path;

use anyhow::Result;
use file_io::{Kind, Outputs};

use crate::files::{name, parent};

/// The page of [`crate::html`].
pub(crate) const HTML: Kind = Kind::Document(|text| {
    text.starts_with("<!DOCTYPE html>")
        && text.contains(r#"<tr id="summaryhead">"#)
        && text.trim_end().ends_with("</html>")
});

/// A plot in SVG.
pub(crate) const SVG: Kind = Kind::Document(|text| {
    let background = r##"opacity="1" fill="#FFFFFF" stroke="none"/>"##;
    text.starts_with("<svg width=")
        && text.lines().nth(1).is_some_and(|line| line.ends_with(background))
        && text.trim_end().ends_with("</svg>")
});

/// Whether something other than a regular file is at `path`, such as a pipe or `/dev/stdout`.
/// Nothing is written beside it.
pub(crate) fn is_special(path: &Path) -> bool {
    let is_descriptor = |folder: &Path| folder == Path::new("/dev") || folder.starts_with("/proc");
    path.exists()
        && (!path.is_file() || parent(path).canonicalize().is_ok_and(|it| is_descriptor(&it)))
}

/// Writes a single report that is made from the `inputs`, and creates its folder if necessary.
pub(crate) fn write(
    path: &Path,
    kind: Kind,
    contents: &[u8],
    inputs: &[impl AsRef<Path>],
) -> Result<()> {
    let mut outputs = Outputs::new(inputs).about(format!("report {}", name(path)));
    if is_special(path) {
        return Ok(outputs.write(path, kind, contents)?);
    }
    // The folder needs a name even if it is the working directory.
    let path = if parent(path) == Path::new("") { &Path::new(".").join(path) } else { path };
    outputs.plan_shared_folder(parent(path))?;
    outputs.write(path, kind, contents)?;
    Ok(outputs.remove_stale(&[])?)
}
