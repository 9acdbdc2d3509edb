// SPDX-License-Identifier: Apache-2.0
//! The folder in which the output of each run is kept.
//!
//! A tool writes into the scratch folder of its run. The log gets its place when the run has ended,
//! so that writing it is not measured.

use std::fs::File;
use std::io;
use std::path::{Path, PathBuf};

use anyhow::Result;
use file_io::{Kind, Outputs, shown};

use crate::configuration::Job;
use crate::files::relative;

/// The log of a run. Like the following, it is a name in the scratch folder and an extension.
pub(crate) const MAIN: &str = "log";
/// The log of the step before a run.
pub(crate) const ABSTRACTION: &str = "abstraction.log";
/// The log of the step after a run.
pub(crate) const VALIDATION: &str = "validation.log";

const KIND: Kind = Kind::Document(is_log);

/// Whether `text` begins like a log: with the command, in the working directory of a run.
pub(crate) fn is_log(text: &str) -> bool {
    text.starts_with("cd \"") && text.lines().next().is_some_and(|it| it.contains("/work\" && "))
}

/// The logs that belong to one result file.
pub(crate) struct Logs {
    folder: PathBuf,
    outputs: Outputs,
}

impl Logs {
    /// Checks the places of the logs of `jobs`, for the result file `results`.
    pub(crate) fn plan(
        folder: &Path,
        results: &Path,
        jobs: &[Job],
        inputs: &[PathBuf],
    ) -> Result<Self> {
        let subject = format!("logs of {}", shown(relative(results, folder)));
        let mut logs = Self { folder: folder.into(), outputs: Outputs::new(inputs).about(subject) };
        logs.outputs.plan_shared_folder(folder)?;
        for job in jobs {
            for path in logs.places(job) {
                logs.outputs.plan(&path, KIND)?;
            }
        }
        Ok(logs)
    }

    /// Removes the earlier logs of `jobs` and, unless the result file `keeps_others`, all the rest.
    pub(crate) fn remove_stale(&self, jobs: &[Job], keeps_others: bool) -> Result<()> {
        if !keeps_others {
            return Ok(self.outputs.remove_stale(&[])?);
        }
        let mut repeated = Outputs::default();
        for path in jobs.iter().flat_map(|job| self.places(job)).filter(|path| path.is_file()) {
            repeated.plan(&path, KIND)?;
        }
        Ok(repeated.remove_stale(&[])?)
    }

    /// The place of the main log of a job, and those of its other logs that are taken.
    fn places(&self, job: &Job) -> Vec<PathBuf> {
        let others = [ABSTRACTION, VALIDATION].map(|log| self.path(job, log));
        let taken = others.into_iter().filter(|path| path.symlink_metadata().is_ok());
        taken.chain([self.path(job, MAIN)]).collect()
    }

    /// The place of one of the logs of a job.
    pub(crate) fn path(&self, Job { configuration, task, .. }: &Job, log: &str) -> PathBuf {
        // No name may lead out of the folder.
        let column = configuration.column().replace(['/', ' '], "_");
        let column = if column == ".." { "__" } else { &column };
        let name = task.name.trim_start_matches('/');
        self.folder.join(column).join(format!("{name}.{}.{log}", task.property))
    }

    /// Copies the logs of a job from its `scratch` folder.
    pub(crate) fn keep(&self, job: &Job, scratch: &Path) -> Result<()> {
        for log in [MAIN, ABSTRACTION, VALIDATION] {
            if let Ok(mut file) = File::open(scratch.join(log)) {
                let path = self.path(job, log);
                self.outputs
                    .write_with(&path, KIND, &mut |out| io::copy(&mut file, out).map(drop))?;
            }
        }
        Ok(())
    }
}
