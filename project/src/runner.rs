// SPDX-License-Identifier: Apache-2.0
//! Runs one proof, or finds its result in the cache.

use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::Instant;

use crate::Args;
use crate::cache::{Cache, digest};
use crate::file::Proof;
use crate::outcome::{Outcome, Output};

pub(crate) struct Runner {
    verifier: PathBuf,
    /// With the digest of the verifier's executable.
    cache: Option<(Cache, String)>,
    writes_reports: bool,
}

impl Runner {
    pub(crate) fn new(verifier: &Path, args: &Args) -> Result<Self, String> {
        let open = |directory: &PathBuf| {
            let at = |path: &Path, error| format!("{}: {error}", path.display());
            let cache = Cache::open(directory.clone()).map_err(|error| at(directory, error))?;
            let executable = std::fs::read(verifier).map_err(|error| at(verifier, error))?;
            Ok::<_, String>((cache, digest([executable])))
        };
        Ok(Self {
            verifier: verifier.into(),
            cache: args.cache.as_ref().map(open).transpose()?,
            writes_reports: args.output_path.is_some(),
        })
    }

    pub(crate) fn run<'p>(&self, proof: &'p Proof) -> Outcome<'p> {
        let (start, mut is_cached) = (Instant::now(), false);
        let output = match &proof.problem {
            Some(problem) => Err(problem.clone()),
            None => {
                self.output(proof, &mut is_cached).map_err(|it| format!("{}: {it}", proof.place))
            }
        };
        Outcome { proof, output, time: (!is_cached).then(|| start.elapsed()) }
    }

    fn output(&self, proof: &Proof, is_cached: &mut bool) -> Result<Output, String> {
        let Some((cache, verifier)) = &self.cache else { return self.verify(proof, &[]) };
        let input = self.execute(proof, &["--print-digest".into()])?;
        let (input, kind) = (input.trim(), if self.writes_reports { "report" } else { "" });
        let key = digest(proof.arguments.iter().map(String::as_str).chain([verifier, input, kind]));
        if let Some(output) = cache.get(&key).and_then(|text| serde_json::from_str(&text).ok()) {
            *is_cached = true;
            return Ok(output);
        }
        let output = self.verify(proof, &[format!("--expect-digest={input}")])?;
        let text = serde_json::to_string(&output).expect("it has only strings as keys");
        if let Err(error) = cache.put(&key, &text) {
            eprintln!("Warning: the result of '{}' is not cached: {error}", proof.name);
        }
        Ok(output)
    }

    fn verify(&self, proof: &Proof, more: &[String]) -> Result<Output, String> {
        let scratch = tempfile::tempdir().map_err(|error| error.to_string())?;
        let (report, mut arguments) = (scratch.path().join("report.html"), vec!["--sarif".into()]);
        arguments.extend(self.writes_reports.then(|| format!("--report={}", report.display())));
        arguments.extend_from_slice(more);
        if !proof.arguments.iter().any(|it| it.starts_with("--cores")) {
            arguments.push("--cores=1".into());
        }
        let sarif = self.execute(proof, &arguments)?;
        let output = Output::new(&sarif, crate::read(&report).ok());
        output.map_err(|error| format!("the result cannot be read: {error}"))
    }

    /// The standard output of the verifier, or its first error.
    fn execute(&self, proof: &Proof, more: &[String]) -> Result<String, String> {
        let mut command = Command::new(&self.verifier);
        command
            .args(&proof.arguments)
            .args(more)
            .current_dir(&proof.directory)
            .stdin(Stdio::null());
        let output =
            command.output().map_err(|error| format!("cannot start the verifier: {error}"))?;
        if output.status.success() {
            return Ok(String::from_utf8_lossy(&output.stdout).into_owned());
        }
        let errors = String::from_utf8_lossy(&output.stderr);
        let message = ["Error: ", "error: "].iter().find_map(|prefix| errors.split_once(prefix));
        Err(match message {
            Some((_, rest)) => rest.split("\n\n").next().unwrap_or(rest).trim().into(),
            None => format!("the verifier ended with {}", output.status),
        })
    }
}
