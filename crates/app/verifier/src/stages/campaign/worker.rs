// SPDX-License-Identifier: Apache-2.0
//! The job of one worker of the campaign: fuzzes in batches, and exchanges results between them.

use std::collections::HashSet;
use std::sync::Arc;
use std::sync::mpsc::Receiver;

use algo_fuzz::{Campaign, Discoveries, Finding, Plan, Report};
use cfa::{Fault, Span};
use steps::Steps;

use crate::queue::JobContext;

/// A batch takes the worker's steps so far divided by this number, within the two bounds. So a small
/// program, on which the campaign soon stalls, does not wait for a long batch.
const BATCH_PART: u32 = 2;
const SHORTEST_BATCH: Steps = Steps::mega(3);
const LONGEST_BATCH: Steps = Steps::mega(80);

/// What a worker has found since its last batch.
#[derive(Default)]
pub(super) struct Batch {
    pub(super) findings: Vec<Finding>,
    pub(super) discoveries: Discoveries,
    /// The state of the whole campaign, which only the first worker reports.
    pub(super) report: Option<Report>,
}

/// The checks that the campaign aims at.
pub(super) struct Focus {
    /// The guards that mutants run without.
    pub(super) skipped: HashSet<(Span, Fault)>,
    /// The operations whose checks lack a test case.
    pub(super) open: Vec<Span>,
}

/// What a worker is told between two batches.
#[derive(Clone)]
pub(super) enum Message {
    Focus(Arc<Focus>),
    /// The operations that have lost their proofs.
    Suspects(Arc<[Span]>),
    Discoveries(Arc<Discoveries>),
}

/// Runs the worker with an `index` until it is cancelled or has nothing left to try.
pub(super) fn fuzz(job: &JobContext, plan: &Plan, index: usize, messages: &Receiver<Message>) {
    let JobContext { cx, yielder, .. } = job;
    let is_first = index == 0;
    let started =
        if is_first { Campaign::new(cx, plan) } else { Campaign::worker(cx, plan, index as u64) };
    let mut campaign = match started {
        Ok(campaign) => campaign,
        Err(ending) => {
            let report = Some(Report { obstacle: Some((ending, 0)), ..Report::default() });
            return yielder.tell(Batch { report, ..Batch::default() });
        }
    };
    let mut has_work = true;
    loop {
        let batch = Batch {
            findings: campaign.take_findings(),
            discoveries: campaign.take_discoveries(),
            report: is_first.then(|| campaign.report()),
        };
        // A finding may be followed by others, even if the round that found it was the last.
        has_work |= !batch.findings.is_empty();
        yielder.tell(batch);
        if !has_work || cx.check().is_err() {
            return;
        }
        for message in Vec::from_iter(messages.try_iter()) {
            match message {
                Message::Focus(focus) => campaign.focus(
                    &|span, fault| focus.skipped.contains(&(span, fault)),
                    focus.open.iter().copied().collect(),
                ),
                Message::Suspects(operations) => campaign.suspect(operations.iter().copied()),
                Message::Discoveries(discoveries) => campaign.adopt(&discoveries),
            }
        }
        has_work = campaign
            .fuzz(&cx.share((cx.steps() / BATCH_PART).clamp(SHORTEST_BATCH, LONGEST_BATCH)));
    }
}
