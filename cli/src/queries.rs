// SPDX-License-Identifier: Apache-2.0
//! Logs SMT queries as one SMT-LIB 2 script per solver, with the answers as comments.

use std::fs::{self, File};
use std::io::{BufWriter, Write};
use std::path::PathBuf;
use std::rc::Rc;

use verifier::QueryLog;

/// The maximum size of a file.
const MAX_BYTES: usize = 200_000_000;
/// The maximum number of files per solver role.
const MAX_FILES: usize = 10_000;

/// Creates a logger that writes the SMT queries of each solver to a new file `KIND-N.smt2` in
/// `folder`. I/O errors truncate the log but do not fail the run.
pub(super) fn into_directory(folder: PathBuf) -> QueryLog {
    let _ = fs::create_dir_all(&folder);
    Rc::new(move |kind: &str| {
        let new =
            |number: usize| File::create_new(folder.join(format!("{kind}-{number}.smt2"))).ok();
        let mut file = (1..=MAX_FILES).find_map(new).map(BufWriter::new);
        let mut written = 0;
        Box::new(move |text: &str| {
            let Some(out) = &mut file else { return };
            written += text.len();
            let text = if written > MAX_BYTES { "; the rest is left out\n" } else { text };
            // Flushes before and after each query, since the process may exit during one, and runs no
            // destructors.
            let whole = text.starts_with("; ") || text.starts_with("(check-sat)");
            if out
                .write_all(text.as_bytes())
                .and_then(|()| if whole { out.flush() } else { Ok(()) })
                .is_err()
                || written > MAX_BYTES
            {
                file = None;
            }
        })
    })
}
