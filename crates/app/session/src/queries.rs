// SPDX-License-Identifier: Apache-2.0
//! Logs SMT queries as one SMT-LIB 2 script per solver, with the answers as comments.

use std::io::{BufWriter, Write};
use std::path::PathBuf;
use std::rc::Rc;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use file_io::Outputs;
use verifier::QueryLog;

/// The maximum size of a file.
const MAX_BYTES: usize = 200_000_000;
/// The maximum number of files.
const MAX_FILES: usize = 10_000;

/// The planned folder of the queries.
#[derive(Clone)]
pub(crate) struct Directory {
    path: PathBuf,
    outputs: Arc<Outputs>,
    files: Arc<AtomicUsize>,
}

impl Directory {
    pub(crate) fn new(path: PathBuf, outputs: Arc<Outputs>) -> Self {
        Self { path, outputs, files: Arc::default() }
    }
}

/// Creates a logger that writes the SMT queries of each solver to a new file `KIND-N.smt2` in a
/// directory. I/O errors truncate the log but do not fail the run.
pub(super) fn into_directory(Directory { path, outputs, files }: Directory) -> QueryLog {
    Rc::new(move |kind: &str| {
        let has_room = files.fetch_add(1, Ordering::Relaxed) < MAX_FILES;
        let create = || outputs.create_log(&path.join(format!("{kind}.smt2"))).ok();
        let mut file = has_room.then(create).flatten().map(BufWriter::new);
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
