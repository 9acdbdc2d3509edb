// SPDX-License-Identifier: Apache-2.0
//! The state of the libraries as a value: the messages that have led to it.
//!
//! The helper gets all its input from requests, so equal requests lead to equal states. A snapshot
//! is thus a copy of the history, and the helper reaches any state by a reset and a replay. Replies
//! are remembered, so a run needs the helper only once it asks something new.

use std::cell::RefCell;
use std::mem::discriminant;
use std::rc::Rc;
use std::sync::Arc;
use std::time::{Duration, Instant};

use rustc_hash::FxHashMap;
use steps::Cost;

use crate::helper::Helper;
use crate::protocol::{Reply, Request, encode};
use crate::{Error, Libraries};

const START_COST: Cost = Cost::new(10_000_000);
const RESET_COST: Cost = Cost::new(150_000);
/// A request whose reply is awaited, and one of a replay.
const EXCHANGE_COST: Cost = Cost::new(30_000);
const REPLAY_COST: Cost = Cost::new(10_000);
/// A byte of a request or of its reply.
const BYTE_COST: Cost = Cost::new(1);
/// An allocation by a library, with the work that typically surrounds it.
const ALLOCATION_COST: Cost = Cost::new(300);
const HANG_COST: Cost = Cost::new(60_000_000);

/// The CPU time for a reply in a [thorough](Dialogue::is_thorough) dialogue, and in others.
const LONG_LIMIT: Duration = Duration::from_secs(1);
const SHORT_LIMIT: Duration = Duration::from_millis(50);
/// All replies of a run together may take this many times the limit of one.
const REPLIES_AT_LIMIT: u32 = 10;
/// The CPU time of a faster reply is not worth measuring.
const NEGLIGIBLE_TIME: Duration = Duration::from_millis(1);

/// The most bytes of the history of one run, and of all remembered exchanges.
const MAX_HISTORY: usize = 256 << 20;
const MAX_REMEMBERED: usize = 32 << 20;
/// Sizes are counted in multiples of this, which covers the bookkeeping. The few bytes that differ
/// between helpers then hardly ever matter.
const SIZE_UNIT: usize = 1024;
/// So many bytes can be sent without waiting for the helper to read them.
const MAX_BATCH: usize = 32 << 10;

/// Identifies a state of the libraries. The default is the state after loading.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Default)]
struct StateId(u64);

/// A request with its reply.
#[derive(Clone)]
struct Exchange {
    request: Rc<[u8]>,
    reply: Rc<Reply>,
    /// The state after the reply.
    state: StateId,
    /// The bytes of memory that it takes.
    size: usize,
    /// About how much CPU time this reply and all earlier ones have taken.
    total_time: Duration,
}

/// A state of the libraries. Its clones develop independently, and share one helper.
#[derive(Clone)]
pub struct Dialogue {
    /// Whether no reply is taken from an earlier run, and the libraries get more time.
    pub is_thorough: bool,
    connection: Rc<RefCell<Connection>>,
    history: Vec<Exchange>,
    size: usize,
}

impl Dialogue {
    /// The state after loading. No helper is started yet.
    pub fn new(libraries: Arc<Libraries>) -> Self {
        let connection = Connection {
            libraries,
            helper: None,
            refusal: None,
            latest: StateId::default(),
            remembered: FxHashMap::default(),
            remembered_size: 0,
        };
        Self {
            is_thorough: false,
            connection: Rc::new(connection.into()),
            history: Vec::new(),
            size: 0,
        }
    }

    /// The reply to a request other than a reset. The work of the helper is charged in steps.
    ///
    /// # Errors
    /// If there is no reply. The state then stays as it was.
    pub fn ask(&mut self, request: &Request) -> Result<Rc<Reply>, Error> {
        if self.size > MAX_HISTORY {
            return Err(Error::TooMuchData);
        }
        let state = self.history.last().map(|exchange| exchange.state).unwrap_or_default();
        let (mut connection, key) = (self.connection.borrow_mut(), (state, encode(request).into()));
        let exchange = if self.is_thorough {
            connection.exchange(&self.history, &key.1, LONG_LIMIT)?
        } else if let Some(known) = connection.remembered.get(&key) {
            known.clone()
        } else {
            let exchange = connection.exchange(&self.history, &key.1, SHORT_LIMIT)?;
            connection.remember(state, exchange.clone());
            exchange
        };
        let reply = Rc::clone(&exchange.reply);
        self.size += exchange.size;
        self.history.push(exchange);
        Ok(reply)
    }
}

/// What the clones of a dialogue share.
struct Connection {
    libraries: Arc<Libraries>,
    /// The helper with its current state.
    helper: Option<(Helper, StateId)>,
    /// Why no helper can be started, once that is known.
    refusal: Option<String>,
    latest: StateId,
    remembered: FxHashMap<(StateId, Rc<[u8]>), Exchange>,
    remembered_size: usize,
}

impl Connection {
    fn remember(&mut self, before: StateId, exchange: Exchange) {
        if self.remembered_size > MAX_REMEMBERED {
            self.remembered.clear();
            self.remembered_size = 0;
        }
        self.remembered_size += exchange.size;
        self.remembered.insert((before, Rc::clone(&exchange.request)), exchange);
    }

    /// Sends a request in the state after `history`. On an error, the helper is ended.
    fn exchange(
        &mut self,
        history: &[Exchange],
        request: &Rc<[u8]>,
        limit: Duration,
    ) -> Result<Exchange, Error> {
        let (mut helper, state) = self.take_helper().map_err(Error::Unavailable)?;
        let current = history.iter().rposition(|exchange| exchange.state == state);
        if current.is_none() && state != StateId::default() {
            steps::charge(RESET_COST, 1);
            helper.send(&encode(&Request::Reset))?;
        }
        replay(&mut helper, &history[current.map_or(0, |position| position + 1)..])?;
        helper.send(request)?;
        let start = Instant::now();
        let (reply, length) = receive(&mut helper, limit, EXCHANGE_COST)?;
        let mut total_time = history.last().map(|last| last.total_time).unwrap_or_default();
        if start.elapsed() > NEGLIGIBLE_TIME {
            total_time += helper.take_cpu_time().min(start.elapsed());
        }
        if total_time > limit * REPLIES_AT_LIMIT {
            steps::charge(HANG_COST, REPLIES_AT_LIMIT as usize);
            return Err(Error::Hang);
        }
        steps::charge(BYTE_COST, request.len() + length);
        self.latest.0 += 1;
        self.helper = Some((helper, self.latest));
        let size = (request.len() + length).next_multiple_of(SIZE_UNIT);
        Ok(Exchange {
            request: Rc::clone(request),
            reply: reply.into(),
            state: self.latest,
            size,
            total_time,
        })
    }

    fn take_helper(&mut self) -> Result<(Helper, StateId), String> {
        if let Some(running) = self.helper.take() {
            return Ok(running);
        } else if let Some(reason) = &self.refusal {
            return Err(reason.clone());
        }
        steps::charge(START_COST, 1);
        let started = self.libraries.start().inspect_err(|it| self.refusal = Some(it.clone()))?;
        Ok((started.0, StateId::default()))
    }
}

/// The next reply and its size in bytes. Charges `cost`, and the work that the reply shows.
fn receive(helper: &mut Helper, limit: Duration, cost: Cost) -> Result<(Reply, usize), Error> {
    let result = helper.receive(limit);
    steps::charge(cost, 1);
    match &result {
        Ok((Reply::Stopped(report), _)) => {
            steps::advance(ALLOCATION_COST.of(report.allocations as usize).min(HANG_COST.of(1)));
        }
        Err(Error::Hang) => steps::charge(HANG_COST, 1),
        Ok(_) | Err(_) => {}
    }
    result
}

/// Repeats exchanges, without waiting for each reply.
fn replay(helper: &mut Helper, mut exchanges: &[Exchange]) -> Result<(), Error> {
    while !exchanges.is_empty() {
        let (mut batch, mut expected) = (Vec::new(), Vec::new());
        while let [next, rest @ ..] = exchanges
            && (batch.is_empty() || batch.len() + next.request.len() <= MAX_BATCH)
        {
            batch.extend_from_slice(&next.request);
            expected.push(&next.reply);
            exchanges = rest;
        }
        helper.send(&batch)?;
        for earlier in expected {
            if !are_alike(earlier, &receive(helper, LONG_LIMIT, REPLAY_COST)?.0) {
                return Err(Error::Divergence);
            }
        }
    }
    Ok(())
}

/// Whether two replies show the same flow of control. Their data may differ in padding and in
/// unused registers.
fn are_alike(one: &Reply, other: &Reply) -> bool {
    match (one, other) {
        (Reply::Stopped(one), Reply::Stopped(other)) => {
            (one.depth, one.errno, discriminant(&one.event))
                == (other.depth, other.errno, discriminant(&other.event))
        }
        _ => discriminant(one) == discriminant(other),
    }
}
