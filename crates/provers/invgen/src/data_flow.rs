// SPDX-License-Identifier: Apache-2.0
//! The continuously refined data-flow analysis beside k-induction (Beyer, Dangl and Wendler,
//! *Boosting k-Induction with Continuously-Refined Invariants*, 2015).
//!
//! With a spare core it runs on a thread of its own. Otherwise it is interleaved with the induction
//! and gets a share of the steps. In both cases the induction waits for the basic rounds when it
//! needs them, and takes later ones as they become available.

pub(crate) mod rounds;

use std::collections::BTreeSet;
use std::sync::mpsc::{self, Receiver, RecvTimeoutError, Sender};
use std::sync::{Arc, OnceLock};
use std::thread::{self, JoinHandle};
use std::time::Duration;

use cfa::{NodeId, Program};
use cpa_core::{CancelToken, Cx, Statistics, Stop, Workers};
use steps::Steps;

use self::rounds::{Refinement, Round};

/// On one core, the data-flow rounds that the induction does not wait for get `1 / SHARE_DIVISOR`
/// of the steps.
const SHARE_DIVISOR: u32 = 5;
/// The wall time between two checks of the budget while a round is waited for.
const WAIT_INTERVAL: Duration = Duration::from_millis(5);

/// The resources for running the data-flow analysis on another thread.
#[derive(Clone)]
pub struct SpareCore {
    /// The workers, of which the data-flow analysis needs one.
    pub workers: Workers,
    /// Cancelled as soon as the analysis has a proof, to interrupt the induction.
    pub on_proof: CancelToken,
}

/// An interval analysis that supplies invariants to k-induction in *rounds* of growing precision,
/// on a spare thread or interleaved. Holds the completed rounds that the induction has not yet
/// consumed.
pub struct DataFlow {
    /// Computes the rounds on the calling thread. `None` if the analysis is on its own thread or
    /// has ended.
    producer: Option<Producer>,
    thread: Option<(JoinHandle<()>, CancelToken)>,
    rounds: Receiver<Report>,
    /// The round that has shown all targets unreachable, if any. It is set before the induction is
    /// interrupted.
    proof: Arc<OnceLock<Round>>,
    /// The number of completed rounds that the induction has consumed.
    taken: u32,
    /// The steps of the analysis up to the last round that was taken.
    steps: Steps,
}

/// A completed round, with the steps of all rounds so far.
struct Report {
    round: Round,
    steps: Steps,
}

/// The part of the data-flow analysis that computes the rounds and sends their results.
struct Producer {
    program: Arc<Program>,
    targets: BTreeSet<NodeId>,
    /// The sequence of rounds. Created only when the first round is computed, since many proofs
    /// need no round.
    refinement: Option<Refinement>,
    /// `None` if the analysis is refined without end.
    rounds_left: Option<u32>,
    steps: Steps,
    /// The steps of the last attempt at the next round, which was interrupted and is lost.
    lost: Steps,
    rounds: Sender<Report>,
    proof: Arc<OnceLock<Round>>,
}

impl Producer {
    /// Computes and sends a round. Returns whether there may be another.
    fn advance(&mut self, cx: &Cx) -> Result<bool, Stop> {
        let begin = cx.steps();
        let refinement = self.refinement.get_or_insert_with(|| {
            let refinement = Refinement::new(self.program.clone(), self.targets.clone());
            match self.rounds_left {
                Some(rounds) => refinement.with_limited_rounds(rounds),
                None => refinement,
            }
        });
        let round = refinement.next_round(cx);
        let spent = cx.steps().saturating_sub(begin);
        self.steps += spent;
        self.lost = if round.is_err() { spent } else { Steps::ZERO };
        let Some(round) = round? else { return Ok(false) };
        if round.is_safe {
            self.proof.get_or_init(|| round.clone());
        }
        self.rounds_left = self.rounds_left.map(|rounds| rounds - 1);
        let is_wanted = self.rounds.send(Report { round, steps: self.steps }).is_ok();
        Ok(is_wanted && self.rounds_left != Some(0) && self.proof.get().is_none())
    }
}

impl DataFlow {
    /// An analysis that has not started. With `max_rounds`, the work of each round is limited too.
    pub(crate) fn new(
        program: &Arc<Program>,
        targets: &BTreeSet<NodeId>,
        max_rounds: Option<u32>,
    ) -> Self {
        let ((sender, rounds), proof) = (mpsc::channel(), Arc::default());
        let producer = (max_rounds != Some(0)).then(|| Producer {
            program: Arc::clone(program),
            targets: targets.clone(),
            refinement: None,
            rounds_left: max_rounds,
            steps: Steps::ZERO,
            lost: Steps::ZERO,
            rounds: sender,
            proof: Arc::clone(&proof),
        });
        Self { producer, thread: None, rounds, proof, taken: 0, steps: Steps::ZERO }
    }

    /// Moves the analysis to a thread, which ends with the last round, with its budget, or when
    /// `self` is dropped. If no thread can be started, the analysis stays interleaved.
    pub fn run_on(&mut self, core: SpareCore) {
        let Some(producer) = self.producer.take() else { return };
        let (cancel, (handover, received)) = (CancelToken::new(), mpsc::channel::<Producer>());
        let builder =
            thread::Builder::new().name("invariants".into()).stack_size(core.workers.stack_size);
        let cancelled = cancel.clone();
        let work = move || {
            let Ok(mut producer) = received.recv() else { return };
            let cx = Cx::new((core.workers.budget)(), cancelled);
            while producer.advance(&cx) == Ok(true) {}
            if producer.proof.get().is_some() {
                core.on_proof.cancel();
            }
        };
        self.thread = builder.spawn(work).ok().map(|thread| (thread, cancel));
        self.producer = handover.send(producer).err().map(|unsent| unsent.0);
    }

    /// The round that has proved the program safe, if there is one.
    pub(crate) fn proof(&self) -> Option<&Round> {
        self.proof.get()
    }

    /// Waits for the next round; `None` if there is none.
    pub(crate) fn next(&mut self, cx: &Cx) -> Result<Option<Round>, Stop> {
        self.advance(cx)?;
        loop {
            match self.rounds.recv_timeout(WAIT_INTERVAL) {
                Ok(report) => return Ok(Some(self.take(report))),
                Err(RecvTimeoutError::Disconnected) => return Ok(None),
                Err(RecvTimeoutError::Timeout) => cx.check()?,
            }
        }
    }

    /// The most precise round that has not been taken, without waiting for one. An analysis on the
    /// calling thread first spends its share of the steps, once the share is twice the steps of its
    /// last interrupted attempt.
    pub(crate) fn latest(&mut self, cx: &Cx) -> Result<Option<Round>, Stop> {
        if let Some(producer) = &self.producer
            && let due = (cx.steps() / SHARE_DIVISOR).saturating_sub(producer.steps)
            && due >= producer.lost * 2
        {
            let share = cx.share(due);
            while self.producer.is_some() && share.check().is_ok() && self.advance(&share).is_ok() {
            }
            cx.check()?;
        }
        let mut latest = None;
        while let Ok(report) = self.rounds.try_recv() {
            latest = Some(self.take(report));
        }
        Ok(latest)
    }

    /// Computes a round, unless the analysis runs on its own thread or has ended.
    fn advance(&mut self, cx: &Cx) -> Result<(), Stop> {
        if let Some(producer) = &mut self.producer
            && !producer.advance(cx)?
        {
            self.producer = None;
        }
        Ok(())
    }

    fn take(&mut self, Report { round, steps }: Report) -> Round {
        self.taken += 1;
        self.steps = steps;
        round
    }

    /// The rounds that were taken and their steps.
    pub fn statistics(&self) -> Statistics {
        let steps = self.producer.as_ref().map_or(self.steps, |producer| producer.steps);
        Statistics::default()
            .with("Number of data-flow rounds", self.taken)
            .with("Steps of data-flow analysis", steps)
            .with("Number of data-flow threads", usize::from(self.thread.is_some()))
    }
}

impl Drop for DataFlow {
    fn drop(&mut self) {
        if let Some((thread, cancel)) = self.thread.take() {
            cancel.cancel();
            // A panic has been reported, and has only ended the rounds.
            _ = thread.join();
        }
    }
}
