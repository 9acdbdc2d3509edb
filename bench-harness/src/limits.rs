// SPDX-License-Identifier: Apache-2.0
//! Runs a process tree under CPU time, wall time and memory limits.
//!
//! The tool runs in a process group of its own. Usage comes from a cgroup if available, and otherwise from
//! polling `/proc` for group members and for processes that inherited a marker in their
//! environment. Polling sums resident memory, so shared pages count once per process, and it misses
//! processes that both leave the group and clear their environment. Final figures come from
//! `waitid`, plus the polled usage of descendants that were not waited for.
//!
//! On a timeout the tool gets SIGTERM, then SIGKILL; on memory exhaustion, SIGKILL at once.

use std::fs::File;
use std::path::Path;
use std::process::{Command, Stdio};
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};
use std::{fs, io, thread};

use rustix::param::{clock_ticks_per_second, page_size};

use crate::cgroup::{Cgroup, Cgroups};
use crate::sweeper::{self, MARK};
use crate::sys::{Leader, kill};

/// Resource limits of one run.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Limits {
    /// CPU time of all processes.
    pub cpu: Duration,
    /// Wall time.
    pub wall: Duration,
    /// Resident memory of all processes in bytes.
    pub memory: u64,
}

/// The time beyond its limit that a tool gets to report its own timeout before it is sent SIGTERM.
const TIMEOUT_SLACK: Duration = Duration::from_millis(300);
/// Grace period between SIGTERM and SIGKILL.
const GRACE_PERIOD: Duration = Duration::from_millis(400);
/// The maximum log size in bytes.
const OUTPUT_LIMIT: u64 = 100_000_000;
/// The maximum polling interval.
const MAX_POLL_INTERVAL: Duration = Duration::from_millis(50);
/// A longer time between two polls means that the harness was suspended.
const STALL: Duration = Duration::from_secs(1);
/// Polls between two full scans of `/proc`, which are expensive.
const POLLS_PER_SCAN: u32 = 8;

/// How a run ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Termination {
    /// Normal exit with this code.
    Exited(i32),
    /// Killed by a signal that `cpa-bench` did not send.
    Signal(i32),
    /// Out of CPU or wall time.
    Time,
    /// Out of wall time only because the harness was suspended, alone or with its machine.
    Suspended,
    /// Killed, out of memory.
    Memory,
    /// Killed for exceeding the output limit.
    Output,
    /// Killed because the harness was interrupted.
    Interrupted,
}

impl Termination {
    /// Whether the tool ended by a signal from outside, or says so by its exit code. `scancel` signals
    /// all processes of a job, so the tool may end before the harness knows why.
    pub(crate) fn is_cancellation(self) -> bool {
        let signals = [libc::SIGHUP, libc::SIGINT, libc::SIGTERM, libc::SIGKILL];
        signals.iter().any(|&it| self == Self::Signal(it) || self == Self::Exited(128 + it))
    }

    /// Whether the end says nothing about the tool.
    pub(crate) fn is_cut_short(self) -> bool {
        self == Self::Suspended || self.is_cancellation()
    }
}

/// Termination reason and resource usage of a run.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Outcome {
    pub end: Termination,
    /// CPU time of all processes of the run.
    pub cpu: Duration,
    /// Wall time.
    pub wall: Duration,
    /// Peak of resident memory in bytes.
    pub memory: u64,
}

/// Enforces limits on a command.
pub(crate) struct Supervisor<'a> {
    pub limits: Limits,
    pub cgroups: &'a Cgroups,
    /// Polled regularly; returning `true` kills the run.
    pub stop: &'a dyn Fn() -> bool,
}

impl Supervisor<'_> {
    /// Runs the command, appending both output streams to `log`. Fails if it cannot be started or
    /// monitored. No process survives in either case.
    pub(crate) fn run(&self, command: Command, log: &File) -> io::Result<Outcome> {
        let Supervisor { limits, cgroups, .. } = self;
        static RUNS: AtomicU64 = AtomicU64::new(0);
        let number = RUNS.fetch_add(1, Ordering::Relaxed);
        let mark = sweeper::mark(number);
        let cgroup = cgroups.group(number, limits.memory)?;
        let mut command = cgroup.as_ref().map(|cgroup| cgroup.enter(&command)).unwrap_or(command);
        command.stdin(Stdio::null()).stdout(log.try_clone()?).stderr(log.try_clone()?);
        command.env(MARK, &mark);
        let started = Instant::now();
        let leader = Leader::spawn(&mut command)?;
        let mut group = Group::new(leader, format!("{MARK}={mark}\0"), cgroup);
        let watched = self.watch(&mut group, log, started);
        let wall = started.elapsed();
        group.kill();
        let reaped = group.leader.reap()?;
        let (ended, usage) = watched?;
        let end = match (ended, reaped.exit_code, reaped.signal) {
            (Some(end), _, _) => end,
            (None, Some(0), _) => Termination::Exited(0),
            _ if group.cgroup.as_ref().is_some_and(Cgroup::ran_out_of_memory) => {
                Termination::Memory
            }
            (None, Some(code), _) => Termination::Exited(code),
            // `RLIMIT_CPU` is enforced by a signal.
            _ if reaped.cpu >= limits.cpu => Termination::Time,
            (None, None, signal) => Termination::Signal(signal.unwrap_or(0)),
        };
        let mut outcome = Outcome {
            end,
            cpu: (reaped.cpu + usage.left_over).max(usage.cpu),
            wall,
            memory: reaped.peak_memory.max(usage.peak),
        };
        if let Some(total) = group.cgroup.as_ref().and_then(Cgroup::usage) {
            (outcome.cpu, outcome.memory) = (total.cpu, total.peak.unwrap_or(outcome.memory));
        }
        let is_in_time = outcome.cpu <= limits.cpu && wall - usage.suspended <= limits.wall;
        if matches!(end, Termination::Time | Termination::Exited(_))
            && wall > limits.wall
            && is_in_time
        {
            outcome.end = Termination::Suspended;
        }
        Ok(outcome)
    }

    /// Polls until the leader of the process group exits or a limit is exceeded. Returns why the
    /// run must end (`None` if the tool ended by itself) and the observed usage. The caller kills
    /// the remaining processes.
    fn watch(
        &self,
        group: &mut Group,
        log: &File,
        started: Instant,
    ) -> io::Result<(Option<Termination>, Usage)> {
        let Supervisor { limits, stop, .. } = self;
        let leader = group.leader.id();
        group.leader.set_limits(limits.cpu.saturating_add(Duration::from_secs(5)))?;
        let mut usage = Usage::default();
        let mut pause = Duration::from_millis(1);
        let (mut terminated_at, mut polled_at) = (None, started);
        for poll in 0_u32.. {
            // Back off, keeping the wall time error below 5 % and 50 ms.
            thread::sleep(pause);
            let now = Instant::now();
            if now - polled_at > STALL {
                usage.suspended += now - polled_at;
            }
            polled_at = now;
            pause = (started.elapsed() / 20).clamp(Duration::from_millis(1), MAX_POLL_INTERVAL);
            if group.leader.has_ended()? {
                group.search();
                usage.left_over = group.members().filter(|m| m.pid != leader).map(|m| m.cpu).sum();
                break;
            }
            if pause == MAX_POLL_INTERVAL && poll % POLLS_PER_SCAN == 0 {
                group.search();
            }
            let (cpu, memory) = group.usage();
            usage.cpu = usage.cpu.max(cpu);
            usage.peak = usage.peak.max(memory);
            let over_time = cpu > limits.cpu.saturating_add(TIMEOUT_SLACK)
                || started.elapsed() > limits.wall.saturating_add(TIMEOUT_SLACK);
            let end = if stop() {
                Termination::Interrupted
            } else if memory > limits.memory {
                Termination::Memory
            } else if log.metadata()?.len() > OUTPUT_LIMIT {
                Termination::Output
            } else if over_time {
                if terminated_at.is_none() {
                    group.search();
                    group.terminate();
                }
                if terminated_at.get_or_insert_with(Instant::now).elapsed() < GRACE_PERIOD {
                    continue;
                }
                Termination::Time
            } else {
                continue;
            };
            return Ok((Some(end), usage));
        }
        Ok((terminated_at.map(|_| Termination::Time), usage))
    }
}

/// Usage observed by polling.
#[derive(Default)]
struct Usage {
    /// The maximum total CPU time observed.
    cpu: Duration,
    /// CPU time of processes other than the leader when the leader ended.
    left_over: Duration,
    /// The maximum total resident memory observed, in bytes.
    peak: u64,
    /// The wall time during which nothing was observed.
    suspended: Duration,
}

/// The known processes of a run.
struct Group {
    leader: Leader,
    pids: Vec<i32>,
    /// The entry in `/proc/PID/environ` that marks a process as part of this run.
    mark: String,
    /// Start time of the leader in clock ticks.
    since: u64,
    cgroup: Option<Cgroup>,
}

struct Member {
    pid: i32,
    /// Not a zombie.
    alive: bool,
    cpu: Duration,
    resident: u64,
}

impl Group {
    fn new(leader: Leader, mark: String, cgroup: Option<Cgroup>) -> Group {
        let since = stat(leader.id()).and_then(|fields| fields.number(19)).unwrap_or(0);
        Group { pids: vec![leader.id()], leader, mark, since, cgroup }
    }

    /// Rescans `/proc` for members.
    fn search(&mut self) {
        let Ok(entries) = fs::read_dir("/proc") else { return };
        let pids = entries.flatten().filter_map(|entry| entry.file_name().to_str()?.parse().ok());
        self.pids =
            pids.filter(|pid| *pid == self.leader.id() || self.member(*pid).is_some()).collect();
    }

    fn members(&self) -> impl Iterator<Item = Member> {
        self.pids.iter().filter_map(|pid| self.member(*pid))
    }

    /// CPU time and resident memory at present.
    fn usage(&self) -> (Duration, u64) {
        if let Some(usage) = self.cgroup.as_ref().and_then(Cgroup::usage) {
            return (usage.cpu, usage.current);
        }
        self.members()
            .fold((Duration::ZERO, 0), |(cpu, memory), m| (cpu + m.cpu, memory + m.resident))
    }

    fn terminate(&self) {
        self.members().for_each(|member| kill(member.pid, false));
    }

    /// Kills all members and waits for them, so they cannot disturb the next run. Gives up after a
    /// few seconds on processes stuck in the kernel.
    fn kill(&mut self) {
        for pause in [1, 1, 2, 5, 10, 50, 100, 500, 1000, 2000] {
            if let Some(cgroup) = &self.cgroup {
                cgroup.kill();
            }
            self.leader.kill_group();
            self.search();
            let alive: Vec<i32> =
                self.members().filter(|member| member.alive).map(|member| member.pid).collect();
            if alive.is_empty() {
                break;
            }
            alive.into_iter().for_each(|pid| kill(pid, true));
            thread::sleep(Duration::from_millis(pause));
        }
    }

    /// The state of the process `pid`; `None` if there is no such process, or if the process
    /// belongs to another run.
    fn member(&self, pid: i32) -> Option<Member> {
        let fields = stat(pid)?;
        if !self.leader.leads(pid, fields.number(2)? as i32) {
            // Processes older than the leader cannot be its descendants.
            let later = fields.number(19)? >= self.since;
            if !later
                || !contains(&fs::read(format!("/proc/{pid}/environ")).ok()?, self.mark.as_bytes())
            {
                return None;
            }
        }
        // User and system time of itself and of the children it has waited for.
        let ticks =
            fields.number(11)? + fields.number(12)? + fields.number(13)? + fields.number(14)?;
        let cpu = Duration::from_millis(ticks * 1000 / clock_ticks_per_second());
        let resident = fields.number(21)? * page_size() as u64;
        Some(Member { pid, alive: fields.is_alive(), cpu, resident })
    }
}

/// `/proc/PID/stat` from the third field on: state, parent, group, ...
struct Stat(String);

fn stat(pid: i32) -> Option<Stat> {
    let bytes = fs::read(Path::new("/proc").join(pid.to_string()).join("stat")).ok()?;
    let text = plain_text::decode(&bytes);
    // The second field is the program's name in parentheses and may contain anything.
    Some(Stat(text[text.rfind(')')? + 1..].to_string()))
}

impl Stat {
    fn number(&self, index: usize) -> Option<u64> {
        self.0.split_ascii_whitespace().nth(index)?.parse().ok()
    }

    fn is_alive(&self) -> bool {
        !self.0.trim_start().starts_with(['Z', 'X'])
    }
}

fn contains(bytes: &[u8], part: &[u8]) -> bool {
    bytes.windows(part.len()).any(|window| window == part)
}
