// SPDX-License-Identifier: Apache-2.0
//! Starts, watches and ends the helper.
#![allow(unsafe_code)]

use std::cell::RefCell;
use std::io::{self, BufReader, ErrorKind, Read, Write};
use std::os::fd::OwnedFd;
use std::os::unix::net::UnixStream;
use std::os::unix::process::CommandExt;
use std::process::{Child, Command, Stdio};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use serde::de::DeserializeOwned;

use crate::Error;
use crate::protocol::{Export, HELPER_NAME, Loaded, MAX_MESSAGE, Setup, encode};

/// How often the CPU time of a silent helper is read.
const WATCH_INTERVAL: Duration = Duration::from_millis(10);
/// The wall time after which a helper counts as hanging even if it does not compute.
const PATIENCE: Duration = Duration::from_secs(30);
/// The CPU time for loading the libraries.
const LOADING_TIME: Duration = Duration::from_secs(2);
/// The most characters of the helper's own explanation that are shown.
const MAX_REASON: usize = 300;
/// The variable with further folders of the dynamic linker, which the executable itself may need.
const SEARCH_PATH: &str = "LD_LIBRARY_PATH";

/// The process IDs of the running helpers. The system counts their time only when they have ended.
fn running() -> MutexGuard<'static, Vec<u32>> {
    static RUNNING: Mutex<Vec<u32>> = Mutex::new(Vec::new());
    RUNNING.lock().unwrap_or_else(PoisonError::into_inner)
}

/// The CPU time of the helpers of this process that have not ended yet.
pub fn cpu_time_of_helpers() -> Duration {
    running().iter().copied().map(cpu_time).sum()
}

thread_local! {
    /// The running helpers that this thread has started, and the CPU time of those that have ended.
    static OWN: RefCell<(Vec<u32>, Duration)> = RefCell::default();
}

/// The CPU time of all helpers that the calling thread has started.
pub fn cpu_time_of_own_helpers() -> Duration {
    OWN.with_borrow(|(running, ended)| {
        running.iter().copied().map(cpu_time).sum::<Duration>() + *ended
    })
}

fn cpu_time(process: u32) -> Duration {
    let (mut clock, mut time) = (0, libc::timespec { tv_sec: 0, tv_nsec: 0 });
    // SAFETY: the calls write only to the two variables.
    unsafe {
        if libc::clock_getcpuclockid(process as libc::pid_t, &mut clock) == 0 {
            libc::clock_gettime(clock, &mut time);
        }
    }
    Duration::new(time.tv_sec as u64, time.tv_nsec as u32)
}

/// A running helper. It ends with this value, or with the thread that has started it.
pub(crate) struct Helper {
    process: Child,
    /// The CPU time that [`Self::take_cpu_time`] has returned so far.
    taken_time: Duration,
    requests: UnixStream,
    replies: BufReader<UnixStream>,
}

impl Helper {
    pub(crate) fn spawn() -> io::Result<Self> {
        // On a single socket, each read would wake the other side in vain.
        let ((requests, input), (replies, output)) = (UnixStream::pair()?, UnixStream::pair()?);
        requests.set_write_timeout(Some(PATIENCE))?;
        replies.set_read_timeout(Some(WATCH_INTERVAL))?;
        let mut command = Command::new("/proc/self/exe");
        command.arg0(HELPER_NAME).process_group(0).env_clear();
        command.envs(std::env::var_os(SEARCH_PATH).map(|folders| (SEARCH_PATH, folders)));
        // Otherwise the kernel would write to memory that a reset restores.
        command.env("GLIBC_TUNABLES", "glibc.pthread.rseq=0");
        command.stdin(OwnedFd::from(input)).stdout(OwnedFd::from(output)).stderr(Stdio::null());
        let process = command.spawn()?;
        running().push(process.id());
        OWN.with_borrow_mut(|(running, _)| running.push(process.id()));
        Ok(Self { process, taken_time: Duration::ZERO, requests, replies: BufReader::new(replies) })
    }

    /// Lets a new helper load the libraries.
    pub(crate) fn load(&mut self, setup: &Setup) -> Result<Vec<Option<Export>>, Error> {
        self.send(&encode(setup))?;
        self.receive::<Loaded>(LOADING_TIME)?.0.map_err(|reason| {
            let printable = reason.chars().filter(|character| !character.is_control());
            Error::Unavailable(printable.take(MAX_REASON).collect())
        })
    }

    pub(crate) fn send(&mut self, messages: &[u8]) -> Result<(), Error> {
        self.requests.write_all(messages).or(Err(Error::Crash))
    }

    /// The next message and its size in bytes. The helper may compute for about `limit`.
    pub(crate) fn receive<T: DeserializeOwned>(
        &mut self,
        limit: Duration,
    ) -> Result<(T, usize), Error> {
        let mut length = [0; 4];
        self.fill(&mut length, limit)?;
        let length = u32::from_le_bytes(length) as usize;
        if length > MAX_MESSAGE {
            return Err(Error::TooMuchData);
        }
        let mut bytes = vec![0; length];
        self.fill(&mut bytes, limit)?;
        Ok((postcard::from_bytes(&bytes).or(Err(Error::Crash))?, length))
    }

    /// The CPU time that the helper has used since the last call.
    pub(crate) fn take_cpu_time(&mut self) -> Duration {
        let used = cpu_time(self.process.id());
        used.saturating_sub(std::mem::replace(&mut self.taken_time, used))
    }

    fn fill(&mut self, mut buffer: &mut [u8], limit: Duration) -> Result<(), Error> {
        let (start, mut first_reading) = (Instant::now(), None);
        while !buffer.is_empty() {
            match self.replies.read(buffer).map_err(|error| error.kind()) {
                Ok(count @ 1..) => buffer = &mut buffer[count..],
                Err(ErrorKind::WouldBlock | ErrorKind::Interrupted) => {
                    let used = cpu_time(self.process.id());
                    if used.saturating_sub(*first_reading.get_or_insert(used)) > limit {
                        return Err(Error::Hang);
                    }
                }
                Ok(0) | Err(_) => return Err(Error::Crash),
            }
            if !buffer.is_empty() && start.elapsed() > PATIENCE {
                return Err(Error::Hang);
            }
        }
        Ok(())
    }
}

impl Drop for Helper {
    fn drop(&mut self) {
        running().retain(|&process| process != self.process.id());
        // The thread may be ending.
        _ = OWN.try_with(|own| {
            let (running, ended) = &mut *own.borrow_mut();
            *ended += running.extract_if(.., |it| *it == self.process.id()).map(cpu_time).sum();
        });
        // It may have ended by itself.
        _ = self.process.kill();
        _ = self.process.wait();
    }
}
