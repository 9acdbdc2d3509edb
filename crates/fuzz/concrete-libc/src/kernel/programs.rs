// SPDX-License-Identifier: Apache-2.0
//! Other programs. None is started: a *stand-in* prints what the test case says, reads a pipe on its
//! standard input to the end, and exits with the status of the test case.
//!
//! A program in the directories of the system, or one that is searched for, is taken to be installed.
//! Any other one must be an executable file.

use cfa_vm::{Address, Stop};
use libc::{EACCES, EINVAL, ENOENT};
use test_case::{Act, EntryKind, Part};

use super::channels::{Packet, QueueId, Special};
use super::processes::{ProcessId, State};
use super::waiting::OnSignal;
use crate::call::{Call, Error, Outcome, error, returning_errno, unsupported};
use crate::descriptors::{WORKING_DIRECTORY, flags};
use crate::file_system::{Links, NodeKind};
use crate::library::{Definition, Libc, function};
use crate::signals::delivery::is_fatal;

/// The size of `posix_spawnattr_t`, which starts with its flags, and the offsets of its other members.
const ATTRIBUTES_SIZE: u64 = 336;
const GROUP_OFFSET: u64 = 4;
const DEFAULTS_OFFSET: u64 = 8;
const MASK_OFFSET: u64 = 136;
const NEW_SESSION: i32 = 0x80;
const ALL_FLAGS: u16 = 0xff;
/// How the paths of installed programs start.
const SYSTEM_PREFIXES: [&str; 8] =
    ["/bin/", "/sbin/", "/usr/", "/lib", "/opt/", "/etc/", "/proc/", "/dev/fd/"];

pub(super) const FUNCTIONS: &[Definition] = &[
    function("execv execve", |call| exec(call, false, call.argument(1))).may_fail(ENOENT),
    function("execvp execvpe", |call| exec(call, true, call.argument(1))).may_fail(ENOENT),
    function("execl execle", |call| exec(call, false, 0)),
    function("execlp", |call| exec(call, true, 0)),
    function("system", system),
    function("popen", popen).null_on_error().may_fail(libc::EMFILE),
    function("posix_spawn", |call| returning_errno(posix_spawn(call, false))),
    function("posix_spawnp", |call| returning_errno(posix_spawn(call, true))),
    function("posix_spawn_file_actions_init", |call| {
        call.store(call.argument(0), 8, call.libc.task.programs.actions.len() as u64)?;
        call.libc.task.programs.actions.push(Vec::new());
        Ok(0)
    }),
    function("posix_spawn_file_actions_destroy", |call| {
        actions(call, 0).map(Vec::clear).map(|()| 0)
    }),
    function("posix_spawn_file_actions_addclose", |call| {
        add(call, 1, FileAction::Close(call.int(1)))
    }),
    function("posix_spawn_file_actions_addclosefrom_np", |call| {
        add(call, 1, FileAction::CloseFrom(call.int(1)))
    }),
    function("posix_spawn_file_actions_adddup2", |call| {
        add(call, 2, FileAction::Copy(call.int(1), call.int(2)))
    }),
    function("posix_spawn_file_actions_addopen", |call| {
        let (name, mode, permissions) = (call.string_argument(2)?, call.int(3), call.int(4) as u32);
        add(call, 1, FileAction::Open { descriptor: call.int(1), name, mode, permissions })
    }),
    function("posix_spawn_file_actions_addchdir_np posix_spawn_file_actions_addchdir", |call| {
        let name = call.string_argument(1)?;
        add(call, 0, FileAction::Enter(WORKING_DIRECTORY, name))
    }),
    function("posix_spawn_file_actions_addfchdir_np posix_spawn_file_actions_addfchdir", |call| {
        add(call, 0, FileAction::Enter(call.int(1), b".".into()))
    }),
    function("posix_spawnattr_init", |call| {
        Ok(call.machine.memory.fill(call.argument(0), 0, ATTRIBUTES_SIZE).map(|()| 0)?)
    }),
    function("posix_spawnattr_destroy", |call| Ok(call.load(call.argument(0), 2).map(|_| 0)?)),
    function("posix_spawnattr_setflags", |call| {
        if call.argument(1) as u16 & !ALL_FLAGS != 0 {
            return Ok(EINVAL as u64);
        }
        Ok(call.store(call.argument(0), 2, call.argument(1)).map(|()| 0)?)
    }),
    function("posix_spawnattr_setpgroup", |call| {
        Ok(call.store(call.argument(0) + GROUP_OFFSET, 4, call.argument(1)).map(|()| 0)?)
    }),
    function("posix_spawnattr_setsigdefault", |call| set_signals(call, DEFAULTS_OFFSET)),
    function("posix_spawnattr_setsigmask", |call| set_signals(call, MASK_OFFSET)),
];

/// Another program that has not ended yet.
#[derive(Clone, Copy)]
pub(super) struct StandIn {
    /// The open file and the queue of the pipe that it reads.
    input: Option<(usize, QueueId)>,
    status: u8,
}

#[derive(Clone)]
enum FileAction {
    Close(i32),
    CloseFrom(i32),
    /// Changes the working directory to a path that starts at a descriptor.
    Enter(i32, Vec<u8>),
    Copy(i32, i32),
    Open {
        descriptor: i32,
        name: Vec<u8>,
        mode: i32,
        permissions: u32,
    },
}

/// What the objects of this module stand for in one process.
#[derive(Clone, Default)]
pub(super) struct Handles {
    /// The streams of `popen`, each with its process.
    streams: Vec<(Address, ProcessId)>,
    /// The lists of file actions. The first word of such an object is its position here.
    actions: Vec<Vec<FileAction>>,
}

impl Libc {
    /// Ends the stand-ins that have read all their input, or all of them if the run `is_stuck`
    /// otherwise. Returns whether there was one.
    pub(super) fn end_stand_ins(&mut self, is_stuck: bool) -> bool {
        let before = self.kernel.changes;
        for position in 0..self.kernel.processes.len() {
            let record = &self.kernel.processes[position];
            let State::Replaced(StandIn { input, status }) = record.state else { continue };
            let signal = record.pending.iter().map(|it| it.signal).find(|&it| is_fatal(it));
            if let Some((file, queue)) = input {
                if self.has_pipe_end(queue, flags::WRITE_ONLY) && signal.is_none() && !is_stuck {
                    continue;
                }
                self.kernel.queue(queue).is_drained = false;
                self.descriptors.drop_reference(file);
            }
            self.bury(ProcessId(position), signal.unwrap_or(libc::W_EXITCODE(status.into(), 0)));
        }
        self.kernel.changes != before
    }
}

impl Call<'_> {
    /// Replaces the program of the running process by the stand-in for `command`. Returns its exit.
    fn become_stand_in(&mut self, command: &[u8]) -> Outcome<Stop> {
        let libc = &mut *self.libc;
        libc.activate();
        libc.descriptors.close_for_exec();
        libc.note_dependence_on_contents();
        let position = libc.observations.started_programs;
        libc.observations.started_programs += 1;
        let result = libc.case.peers.program(position).clone();
        libc.observations.note_act(|| Act::Run(command.into(), result.clone()));
        match libc.descriptors.node_of(1).map(|node| libc.files.node(node).kind) {
            Some(NodeKind::Special(special)) if let Some(queue) = libc.kernel.outgoing(special) => {
                let origin = Some((libc.note_contents(Part::Output(position)), 0));
                if !result.output.is_empty() {
                    libc.kernel.push(queue, &result.output, Packet { origin, ..Packet::default() });
                }
            }
            Some(NodeKind::File) => {
                libc.note_contents(Part::Output(position));
                returning_errno(libc.write(1, &result.output).map(|()| 0))?;
            }
            _ => {}
        }
        let mut input = None;
        if let Some(Special::Pipe(queue)) = libc.special(0) {
            input = Some((libc.descriptors.add_reference(0)?, queue));
            libc.kernel.queue(queue).is_drained = true;
            libc.kernel.consume(queue, usize::MAX);
        }
        libc.record().state = State::Replaced(StandIn { input, status: result.status });
        Ok(Stop::Exit(result.status.into()))
    }

    /// Starts `command` in a new process, in which `prepare` runs first.
    fn spawn(
        &mut self,
        command: &[u8],
        prepare: impl FnOnce(&mut Libc) -> Outcome<()>,
    ) -> Outcome<ProcessId> {
        let mut other = self.new_child()?;
        self.libc.switch_to(&mut other);
        let result = prepare(self.libc).and_then(|()| self.become_stand_in(command));
        if result.is_err() {
            self.libc.record().state = State::Reaped;
        }
        self.end_process(&Stop::Exit(0));
        self.libc.switch_to(&mut other);
        result.map(|_| other.task.id)
    }

    /// Implements `fclose` and `pclose`, given the function that closes the stream itself.
    pub(crate) fn close_and_wait(&mut self, close: fn(&mut Self) -> Outcome) -> Outcome {
        let stream = self.argument(0);
        let Some(&(_, child)) = self.libc.task.programs.streams.iter().find(|it| it.0 == stream)
        else {
            return close(self);
        };
        // A failed flush counts only if the program has succeeded.
        let result = self.once_then(
            |call| returning_errno(close(call)),
            |call, errno| match status_of(call, child.number())? {
                0 if errno != 0 => error(errno as i32),
                status => Ok(status),
            },
        );
        if !matches!(result, Err(Error::Stop(_))) {
            self.libc.task.programs.streams.retain(|it| it.0 != stream);
        }
        result
    }
}

fn status_of(call: &mut Call<'_>, child: u64) -> Outcome {
    Ok(call.reap(child as i32, 0, OnSignal::Continue)?.map_or(0, |(_, status)| status as u64))
}

/// The name of a program in the argument at `position`. Reads the strings of the `vector`, unless that is null.
fn program_argument(call: &mut Call<'_>, position: usize, mut vector: Address) -> Outcome<Vec<u8>> {
    let name = call.path_argument(position)?;
    while vector != 0
        && let string @ 1.. = call.load(vector, 8)?
    {
        call.string(string)?;
        vector += 8;
    }
    Ok(name)
}

/// Fails unless there is a program with a `name`. The caller may be one that `searches` for it.
fn require_program(libc: &mut Libc, name: &[u8], searches: bool) -> Outcome<()> {
    let is_installed = if name.starts_with(b"/") {
        SYSTEM_PREFIXES.iter().any(|it| name.starts_with(it.as_bytes()))
    } else {
        searches && !name.is_empty() && !name.contains(&b'/')
    };
    if !is_installed {
        let place = libc.resolve_at(WORKING_DIRECTORY, name, Links::Followed)?;
        let node = libc.existing(&place, EntryKind::File)?;
        if libc.files.node(node).kind != NodeKind::File || !libc.permits(node, libc::X_OK) {
            return error(EACCES);
        }
    }
    Ok(())
}

fn exec(call: &mut Call<'_>, searches: bool, vector: Address) -> Outcome {
    let name = program_argument(call, 0, vector)?;
    require_program(call.libc, &name, searches)?;
    Err(call.become_stand_in(&name)?.into())
}

fn system(call: &mut Call<'_>) -> Outcome {
    if call.argument(0) == 0 {
        return Ok(1);
    }
    let command = call.string_argument(0)?;
    call.once_then(|call| Ok(call.spawn(&command, |_| Ok(()))?.number()), status_of)
}

fn popen(call: &mut Call<'_>) -> Outcome {
    let (command, mode) = (call.string_argument(0)?, call.string_argument(1)?);
    let (access, standard) = match &mode[..] {
        b"r" | b"re" => (flags::READ_ONLY, libc::STDOUT_FILENO),
        b"w" | b"we" => (flags::WRITE_ONLY, libc::STDIN_FILENO),
        _ => return error(EINVAL),
    };
    let [reading, writing] = call.libc.open_pipe(flags::CLOSE_ON_EXEC)?;
    let (own, other) =
        if access == flags::READ_ONLY { (reading, writing) } else { (writing, reading) };
    let child = call.spawn(&command, |libc| Ok(libc.descriptors.copy(other, standard)?))?;
    call.libc.descriptors.close(other)?;
    let stream = call.add_stream(own, access)?;
    call.libc.task.programs.streams.push((stream, child));
    Ok(stream)
}

/// The file actions in the argument at `position`.
fn actions<'c>(call: &'c mut Call<'_>, position: usize) -> Outcome<&'c mut Vec<FileAction>> {
    let index = call.load(call.argument(position), 8)? as usize;
    call.libc
        .task
        .programs
        .actions
        .get_mut(index)
        .map_or_else(|| unsupported("file actions that are not initialised"), Ok)
}

/// Adds an action, after which so many `descriptors` follow in the arguments.
fn add(call: &mut Call<'_>, descriptors: usize, action: FileAction) -> Outcome {
    if (1..=descriptors).any(|position| call.int(position) as u64 >= call.libc.descriptors.limit())
    {
        return Ok(libc::EBADF as u64);
    }
    actions(call, 0)?.push(action);
    Ok(0)
}

fn set_signals(call: &mut Call<'_>, offset: u64) -> Outcome {
    Ok(call.machine.memory.copy(call.argument(0) + offset, call.argument(1), 8).map(|()| 0)?)
}

fn posix_spawn(call: &mut Call<'_>, searches: bool) -> Outcome {
    let [result, _, list, attributes, vector] = call.arguments();
    let name = program_argument(call, 1, vector)?;
    let list = if list == 0 { Vec::new() } else { actions(call, 2)?.clone() };
    let (options, group) = match attributes {
        0 => (0, 0),
        _ => (call.load(attributes, 2)? as i32, call.load(attributes + GROUP_OFFSET, 4)? as i32),
    };
    if options & (libc::POSIX_SPAWN_SETSCHEDPARAM | libc::POSIX_SPAWN_SETSCHEDULER) != 0 {
        return unsupported("the scheduling of another process");
    }
    let child = call.spawn(&name, |libc| {
        if options & NEW_SESSION != 0 {
            libc.start_session()?;
        }
        if options & libc::POSIX_SPAWN_SETPGROUP != 0 {
            libc.set_group(0, group)?;
        }
        for action in list {
            match action {
                FileAction::Close(descriptor) => _ = libc.descriptors.close(descriptor),
                FileAction::CloseFrom(first) => libc.descriptors.close_all(first..=i32::MAX),
                FileAction::Enter(directory, name) => {
                    let place = libc.resolve_at(directory, &name, Links::Followed)?;
                    let node = libc.existing(&place, EntryKind::Directory)?;
                    libc.change_directory(node)?;
                }
                FileAction::Copy(from, to) => libc.descriptors.copy(from, to)?,
                FileAction::Open { descriptor, name, mode, permissions } => {
                    let opened = libc.open(WORKING_DIRECTORY, &name, mode, permissions)?;
                    libc.descriptors.renumber(opened, descriptor)?;
                }
            }
        }
        require_program(libc, &name, searches)
    })?;
    Ok(call.store_if_wanted(result, 4, child.number()).map(|()| 0)?)
}
