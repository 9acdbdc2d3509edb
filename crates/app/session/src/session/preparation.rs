// SPDX-License-Identifier: Apache-2.0
//! Starts a session: reads its inputs within the limits, and plans its outputs.

use std::path::PathBuf;
use std::sync::{Arc, Mutex, OnceLock};
use std::time::Duration;

use baseline::{BaselineFile, Judgement};
use cpa_core::{CancelToken, Stop};
use report::Summary;
use report::change::Change;

use super::reading::read_input;
use super::{Reply, Session};
use crate::limits::Limits;
use crate::monitor::Monitor;
use crate::request::{Dump, Request};
use crate::testing::Samples;
use crate::timeline::Timeline;
use crate::version::Code;
use crate::{Failure, Host, VERSION, old_version, places, queries, version};

impl Session {
    pub(crate) fn new(request: &Request, host: &Arc<dyn Host>) -> Result<Self, Failure> {
        let mut config = request.analysis.config.clone();
        let mut limits = Limits::new(&config);
        limits.grant(&config, request.allowance.time_left);
        if request.old_version.is_some() {
            config = old_version::config_of(&config, request.allowance);
        }
        let mut query_directory: Option<PathBuf> =
            config.query_folder.as_ref().filter(|path| !path.is_empty()).map(plain_text::to_path);
        if request.dump == Some(Dump::Queries) {
            let missing = "--dump queries requires --output-path".to_owned();
            query_directory = Some(request.output_path.clone().ok_or(missing)?);
        }
        let (given, mut request) = (request, places::with_default_paths(request));
        let read = || {
            let samples = Samples::read(given)?;
            let baseline = request.baseline.as_deref().map(BaselineFile::read).transpose()?;
            Ok::<_, Failure>((
                samples,
                baseline,
                read_input(&mut request, given.cache.as_ref().map(|it| it as _))?,
            ))
        };
        let give_up = |limit| host.give_up(conclude_unloaded(&**host, given, limit));
        let (mut samples, baseline, input) =
            limits.enforce(read, &give_up).map_err(Failure::Limit)??;
        let outputs = Arc::new(places::plan(&request, Some(&input), query_directory.as_deref())?);
        let code = if request.is_compared() { Code::of(&input) } else { Code::default() };
        let digest =
            || code.digest(&input, &version::settings(&request, &input, &config), str::to_owned);
        let digest = request.old_version.clone().or_else(|| request.cache.is_some().then(digest));
        for command in &request.tests.samples_from {
            let pause = limits.pause();
            samples.record(command, &input.sources, || host.output_of_tests())?;
            limits.resume(pause);
        }
        let listener = Arc::clone(host);
        let monitor = Arc::new(Monitor {
            request: request.clone(),
            query_directory: query_directory.map(|it| queries::Directory::new(it, outputs.clone())),
            observed: Mutex::default(),
            ledger: Mutex::default(),
            before_pass: Mutex::default(),
            timeline: Mutex::new(Timeline::new(limits.inherited)),
            on_violation: Box::new(move |results| listener.violated(results)),
        });
        Ok(Self {
            shutdown_grace: host.ends_process().then_some(Duration::ZERO),
            request,
            input,
            config,
            limits,
            outputs,
            cancel: CancelToken::new(),
            limit_reached: OnceLock::new(),
            monitor,
            code,
            digest,
            baseline: baseline.map(BaselineFile::into_run),
            since: None,
            doubt: None,
            samples,
            caller: OnceLock::new(),
            is_repeated: OnceLock::new(),
            executable: OnceLock::new(),
            substituted: OnceLock::new(),
            calls: OnceLock::new(),
            alone: Mutex::default(),
            self_check: OnceLock::new(),
            incremental: OnceLock::new(),
        })
    }
}

/// The result of a run that has reached a `limit` before it had read the program.
pub(crate) fn conclude_unloaded(
    host: &dyn Host,
    request: &Request,
    limit: Stop,
) -> Result<Reply, Failure> {
    let request = &places::with_default_paths(request);
    let mut summary = Summary::unknown(VERSION, "", &limit.to_string());
    summary.lacks_checks = true;
    summary.notes.push("the run ended before any check was listed; no file is written".into());
    if request.since.is_some() || request.baseline.is_some() {
        let (revision, judgement) = (request.since.clone(), Judgement::Incomplete);
        let mut change =
            Change { revision, judgement, lines: Some(Default::default()), ..Change::default() };
        change.cut_short(Failure::Limit(limit).to_string());
        summary.change = Some(change);
    }
    let outputs = places::plan(request, None, None)?;
    host.show(&mut summary)?;
    places::finish(&outputs, request, &summary, true)?;
    Ok(Reply::Result(summary.into()))
}
