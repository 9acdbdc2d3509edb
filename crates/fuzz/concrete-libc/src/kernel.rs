// SPDX-License-Identifier: Apache-2.0
//! What Linux offers beyond files: processes, pipes, sockets, a terminal and users. Nothing real is
//! started or contacted.
//!
//! A process runs until it waits. When all of them wait, the peers of the test case do their next act,
//! or else time passes. A real run can be given the same order of events.
//!
//! The kernel stays inactive, and costs nothing, until a program first needs it.
//!
//! | Modules | Contents |
//! |---|---|
//! | `waiting`, `peers` | calls that wait; what the world outside does meanwhile |
//! | `processes`, `programs` | `fork` and `wait`; the stand-ins for other programs |
//! | `channels`, `polling`, `events` | pipes, and the transfers of all special files; `select`, `poll` and `epoll`; counters and timers |
//! | `buffering` | what the buffers of streams need from these |
//! | `sockets`, `socket_options`, `messages` | connections; their settings; `send` and `recv` |
//! | `names`, `interfaces` | name lookup; the loopback interface, also through netlink |
//! | `timers`, `settings` | the timers that send signals; `prctl` and scheduling |
//! | `terminal`, `users`, `properties` | `<termios.h>`; identities and permissions; further properties of the system |

mod buffering;
pub(crate) mod channels;
mod events;
mod interfaces;
pub(crate) mod messages;
mod names;
mod peers;
mod polling;
pub(crate) mod processes;
mod programs;
mod properties;
mod settings;
mod socket_options;
mod sockets;
mod terminal;
mod timers;
pub(crate) mod users;
pub(crate) mod waiting;

use cfa::Span;
use cfa_vm::{Address, Stop, ThreadId};

use self::processes::{ProcessId, Record};
use self::waiting::Attempt;
use crate::library::{Definition, Libc};

pub(crate) const TABLES: [&[Definition]; 15] = [
    channels::FUNCTIONS,
    events::FUNCTIONS,
    interfaces::FUNCTIONS,
    messages::FUNCTIONS,
    names::FUNCTIONS,
    polling::FUNCTIONS,
    processes::FUNCTIONS,
    programs::FUNCTIONS,
    properties::FUNCTIONS,
    settings::FUNCTIONS,
    socket_options::FUNCTIONS,
    sockets::FUNCTIONS,
    terminal::FUNCTIONS,
    timers::FUNCTIONS,
    users::FUNCTIONS,
];

/// The state that all processes share, apart from their files.
#[derive(Clone, Default)]
pub(crate) struct Kernel {
    /// Counts the events that may end a wait.
    pub(crate) changes: u64,
    /// All processes that there have been; none while the kernel is inactive.
    pub(crate) processes: Vec<Record>,
    queues: Vec<channels::Queue>,
    sockets: Vec<sockets::Socket>,
    pollers: Vec<Vec<polling::Interest>>,
    pub(crate) terminal: Option<terminal::Terminal>,
    peers: peers::Progress,
    pub(crate) locks: Vec<crate::locks::RangeLock>,
    /// The number of calls that have found nothing to do, and were not to wait.
    fruitless_calls: u32,
    /// How the first process has ended.
    pub(crate) first_ending: Option<Stop>,
    /// Where the run has ended, if that was not in the running process.
    pub(crate) stopped_at: Option<Span>,
}

/// The state that a process has of its own, and that no other process changes.
#[derive(Clone, Default)]
pub(crate) struct Task {
    pub(crate) id: ProcessId,
    /// The progress of the current call, and of the calls that threads are to repeat.
    pub(crate) attempt: Attempt,
    pub(crate) unfinished: Vec<(ThreadId, Attempt)>,
    /// The value of [`Kernel::changes`] when the blocked threads were last woken.
    seen_changes: u64,
    /// Whether the process runs within a call in which another one waits.
    is_guest: bool,
    /// Whether the outermost call of the program is one that can be paused and resumed.
    pub(crate) is_resumable: bool,
    /// Whether the current call is part of a larger operation, and thus cannot be repeated.
    pub(crate) is_pinned: bool,
    /// Whether the process was forked in a callback, whose caller exists only in its parent.
    pub(crate) lacks_caller: bool,
    lender: Option<Box<processes::Lender>>,
    fork_handlers: Vec<[Address; 3]>,
    programs: programs::Handles,
    pub(crate) credentials: users::Credentials,
    properties: properties::Properties,
    pub(crate) settings: settings::Settings,
    pub(crate) timers: timers::Timers,
}

impl Kernel {
    #[inline]
    pub(crate) fn is_active(&self) -> bool {
        !self.processes.is_empty()
    }

    /// Whether anything but a thread can make progress while the process sleeps.
    pub(crate) fn has_activity(&self) -> bool {
        self.processes.len() > 1 || !self.queues.is_empty()
    }
}

impl Libc {
    /// Lets the kernel follow all further calls.
    pub(crate) fn activate(&mut self) {
        if !self.kernel.is_active() {
            self.kernel.processes.push(Record::default());
            self.descriptors.closed = Some(Vec::new());
        }
    }

    /// The kernel's record of the running process.
    pub(crate) fn record(&mut self) -> &mut Record {
        self.activate();
        &mut self.kernel.processes[self.task.id.0]
    }
}
