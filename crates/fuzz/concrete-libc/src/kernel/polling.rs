// SPDX-License-Identifier: Apache-2.0
//! Waits for several descriptors. `poll` and `epoll` have the same bits for their events.

use cfa_vm::Address;
use libc::{EINVAL, EPOLLERR, EPOLLHUP, EPOLLIN, EPOLLOUT};

use super::channels::Special;
use super::waiting::OnSignal;
use crate::call::{Call, Error, Outcome, error, unsupported};
use crate::descriptors::flags;
use crate::file_system::NodeKind;
use crate::library::{Definition, function};
use crate::time::{MICROSECOND, MILLISECOND, NANOSECOND};

pub(super) const READABLE: i32 = EPOLLIN | libc::EPOLLRDNORM;
pub(super) const WRITABLE: i32 = EPOLLOUT | libc::EPOLLWRNORM;
/// The events that put a descriptor into each of the three sets of `select`.
const SELECTED: [i32; 3] = [EPOLLIN | EPOLLHUP | EPOLLERR, EPOLLOUT | EPOLLERR, libc::EPOLLPRI];
/// The sizes of `struct pollfd` and of `struct epoll_event`.
const POLL_ENTRY_SIZE: u64 = 8;
const EVENT_SIZE: u64 = 12;
/// The work of looking at one descriptor, in instructions.
const DESCRIPTOR_WORK: u64 = 15;

pub(super) const FUNCTIONS: &[Definition] = &[
    function("poll", |call| poll(call, milliseconds(call.int(2)))).interruptible(),
    function("ppoll", |call| {
        let timeout = call.load_timeout(call.argument(2), NANOSECOND)?;
        call.with_mask(call.argument(3), |call| poll(call, timeout))
    }),
    function("select", |call| {
        let timeout = call.load_timeout(call.argument(4), MICROSECOND)?;
        let result = select(call, timeout);
        if let Some(timeout @ 1..) = timeout
            && !matches!(result, Err(Error::Stop(_)))
        {
            call.store_duration(call.argument(4), call.time_left().min(timeout), MICROSECOND)?;
        }
        result
    })
    .interruptible(),
    function("pselect", |call| {
        let timeout = call.load_timeout(call.argument(4), NANOSECOND)?;
        call.with_mask(call.argument(5), |call| select(call, timeout))
    }),
    function(
        "epoll_create",
        |call| if call.int(0) > 0 { create_poller(call, 0) } else { error(EINVAL) },
    ),
    function("epoll_create1", |call| create_poller(call, call.int(0))),
    function("epoll_ctl", epoll_ctl),
    function("epoll_wait", epoll_wait).interruptible(),
    function("epoll_pwait", |call| call.with_mask(call.argument(4), epoll_wait)),
];

/// An entry of an instance of `epoll`.
#[derive(Clone, Copy)]
pub(super) struct Interest {
    descriptor: i32,
    file: usize,
    events: i32,
    data: u64,
    /// The events of the latest report, and the [activity](Call::activity) of the file at that time.
    reported: Option<(i32, u64)>,
}

/// `events` if `condition` holds, and otherwise none.
pub(super) fn events_if(condition: bool, events: i32) -> i32 {
    if condition { events } else { 0 }
}

impl Call<'_> {
    /// Those of the `wanted` events that an open file has, with errors and hang-ups.
    pub(super) fn events(&mut self, file: usize, wanted: i32) -> i32 {
        self.machine.charge(DESCRIPTOR_WORK);
        let (now, libc) = (self.elapsed(), &mut *self.libc);
        let (node, access) = (
            libc.descriptors.files[file].node,
            libc.descriptors.files[file].flags & flags::ACCESS_MODE,
        );
        let NodeKind::Special(special) = libc.files.node(node).kind else {
            return (READABLE | WRITABLE) & wanted;
        };
        let events = match special {
            Special::Pipe(id) => {
                let has_hung_up = !libc.has_pipe_end(id, flags::WRITE_ONLY)
                    && file < libc.kernel.queue(id).first_unaware_file;
                let is_broken = !libc.has_pipe_end(id, flags::READ_ONLY);
                let queue = libc.kernel.queue(id);
                events_if(access != flags::WRITE_ONLY && !queue.packets.is_empty(), READABLE)
                    | events_if(access != flags::READ_ONLY && !queue.is_full(), WRITABLE)
                    | events_if(has_hung_up, EPOLLHUP)
                    | events_if(is_broken, EPOLLERR)
            }
            Special::Socket(id) => libc.kernel.socket_events(id),
            Special::Terminal(id) => {
                let queue = libc.kernel.queue(id);
                WRITABLE | events_if(queue.is_ended || !queue.packets.is_empty(), READABLE)
            }
            Special::Counter(counter) => EPOLLOUT | events_if(counter.value > 0, EPOLLIN),
            Special::Timer(timer) => events_if(timer.due.is_some_and(|due| due <= now), EPOLLIN),
            Special::Signals(set) => events_if(libc.pending_signals() & set != 0, EPOLLIN),
            Special::Poller(poller) => {
                events_if(!self.ready_interests(poller).is_empty(), READABLE)
            }
        };
        if wanted & READABLE != 0 && (events & READABLE == 0 || wanted & libc::EPOLLET != 0) {
            self.libc.kernel.await_peer(special);
        }
        events & (wanted | EPOLLERR | EPOLLHUP)
    }

    /// A number that changes whenever something happens to an open file.
    fn activity(&mut self, file: usize) -> u64 {
        let kernel = &mut self.libc.kernel;
        match self.libc.files.node(self.libc.descriptors.files[file].node).kind {
            NodeKind::Special(Special::Counter(counter)) => counter.writes,
            NodeKind::Special(Special::Timer(timer)) => timer.due.unwrap_or(0),
            NodeKind::Special(special) if let Some(queue) = kernel.incoming(special) => {
                kernel.queue(queue).arrivals
                    + kernel.outgoing(special).map_or(0, |it| kernel.queue(it).reliefs)
            }
            _ => kernel.changes,
        }
    }

    /// The positions of the entries of a poller that have events to report, with these events.
    fn ready_interests(&mut self, poller: usize) -> Vec<(usize, i32)> {
        self.libc.kernel.pollers[poller]
            .retain(|it| self.libc.descriptors.files[it.file].references > 0);
        let mut ready = Vec::new();
        for position in 0..self.libc.kernel.pollers[poller].len() {
            let Interest { file, events: wanted, reported, .. } =
                self.libc.kernel.pollers[poller][position];
            let events = self.events(file, wanted);
            let is_known = reported.is_some_and(|(earlier, activity)| {
                wanted & libc::EPOLLONESHOT != 0
                    || wanted & libc::EPOLLET != 0
                        && events & !earlier == 0
                        && activity == self.activity(file)
            });
            if events != 0 && !is_known {
                ready.push((position, events));
            }
        }
        ready
    }
}

fn milliseconds(timeout: i32) -> Option<u64> {
    Some(u64::try_from(timeout).ok()? * MILLISECOND)
}

fn poll(call: &mut Call<'_>, timeout: Option<u64>) -> Outcome {
    let ([entries, length], mut count) = (call.arguments(), 0);
    if length > call.libc.descriptors.limit() {
        return error(EINVAL);
    }
    call.wait_until(timeout, OnSignal::Fail, |call| {
        for entry in (0..length).map(|position| entries + position * POLL_ENTRY_SIZE) {
            let descriptor = call.load(entry, 4)? as i32;
            let events = match call.libc.descriptors.index_of(descriptor) {
                _ if descriptor < 0 => 0,
                Ok(file) => {
                    let wanted = call.load(entry + 4, 2)?;
                    call.events(file, wanted as i32)
                }
                Err(_) => libc::POLLNVAL.into(),
            };
            call.store(entry + 6, 2, events as u64)?;
            count += u64::from(events != 0);
        }
        Ok(count > 0)
    })?;
    Ok(count)
}

fn select(call: &mut Call<'_>, timeout: Option<u64>) -> Outcome {
    let Ok(limit) = u64::try_from(call.int(0)) else { return error(EINVAL) };
    let limit = limit.min(call.libc.descriptors.table_size());
    let mut words: Vec<(Address, u64)> = Vec::new();
    call.wait_until(timeout, OnSignal::Fail, |call| {
        words.clear();
        for (position, wanted) in (1..).zip(SELECTED) {
            let set = call.argument(position);
            for first in (0..limit).step_by(64).filter(|_| set != 0) {
                let (asked, mut ready) = (call.load(set + first / 8, 8)?, 0);
                for bit in (0..(limit - first).min(64)).filter(|bit| asked >> bit & 1 != 0) {
                    let file = call.libc.descriptors.index_of((first + bit) as i32)?;
                    ready |= u64::from(call.events(file, wanted) & wanted != 0) << bit;
                }
                words.push((set + first / 8, ready));
            }
        }
        Ok(words.iter().any(|&(_, ready)| ready != 0))
    })?;
    for &(address, ready) in &words {
        call.store(address, 8, ready)?;
    }
    Ok(words.iter().map(|(_, ready)| u64::from(ready.count_ones())).sum())
}

fn create_poller(call: &mut Call<'_>, mode: i32) -> Outcome {
    call.libc.kernel.pollers.push(Vec::new());
    call.libc.open_special(Special::Poller(call.libc.kernel.pollers.len() - 1), mode)
}

fn poller_argument(call: &mut Call<'_>) -> Outcome<usize> {
    call.libc.descriptors.file(call.int(0))?;
    if let Some(Special::Poller(poller)) = call.libc.special(call.int(0)) {
        Ok(poller)
    } else {
        error(EINVAL)
    }
}

fn epoll_ctl(call: &mut Call<'_>) -> Outcome {
    let (poller, operation, descriptor) = (poller_argument(call)?, call.int(1), call.int(2));
    let file = call.libc.descriptors.index_of(descriptor)?;
    match call.libc.special(descriptor) {
        None => return error(libc::EPERM),
        Some(Special::Poller(inner)) if inner <= poller => {
            return unsupported("an instance of 'epoll' that watches an older one");
        }
        Some(_) => {}
    }
    let mut interest = Interest { descriptor, file, events: 0, data: 0, reported: None };
    if operation != libc::EPOLL_CTL_DEL {
        interest.events = call.load(call.argument(3), 4)? as i32;
        let data = call.machine.memory.peek(call.argument(3) + 4, 8)?;
        interest.data = u64::from_le_bytes(data.as_chunks().0[0]);
        call.libc.kept.push(interest.data);
    }
    let interests = &mut call.libc.kernel.pollers[poller];
    match (
        operation,
        interests.iter().position(|it| (it.descriptor, it.file) == (descriptor, file)),
    ) {
        (libc::EPOLL_CTL_ADD, None) => interests.push(interest),
        (libc::EPOLL_CTL_ADD, Some(_)) => return error(libc::EEXIST),
        (libc::EPOLL_CTL_MOD, Some(position)) => interests[position] = interest,
        (libc::EPOLL_CTL_DEL, Some(position)) => _ = interests.remove(position),
        (libc::EPOLL_CTL_MOD | libc::EPOLL_CTL_DEL, None) => return error(libc::ENOENT),
        _ => return error(EINVAL),
    }
    call.libc.kernel.changes += 1;
    Ok(0)
}

fn epoll_wait(call: &mut Call<'_>) -> Outcome {
    let (poller, mut ready) = (poller_argument(call)?, Vec::new());
    if call.int(2) <= 0 {
        return error(EINVAL);
    }
    call.wait_until(milliseconds(call.int(3)), OnSignal::Fail, |call| {
        ready = call.ready_interests(poller);
        Ok(!ready.is_empty())
    })?;
    ready.truncate(call.int(2) as usize);
    for (earlier, &(position, events)) in ready.iter().enumerate() {
        // A reported entry moves to the end, so that all get their turn.
        let mut interest = call.libc.kernel.pollers[poller].remove(position - earlier);
        interest.reported = Some((events, call.activity(interest.file)));
        call.libc.kernel.pollers[poller].push(interest);
        let entry = call.argument(1) + earlier as u64 * EVENT_SIZE;
        call.store(entry, 4, events as u64)?;
        call.store(entry + 4, 8, interest.data)?;
    }
    Ok(ready.len() as u64)
}
