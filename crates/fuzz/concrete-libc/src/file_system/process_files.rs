// SPDX-License-Identifier: Apache-2.0
//! The files of `/proc/self`, as in proc(5). Each other file in `/proc` ends the run.

use cfa_vm::ThreadId;
use test_case::Bytes;

use super::{Data, Device, Name, Node, NodeId, NodeKind, Path};
use crate::call::{Outcome, unsupported};
use crate::kernel::channels::Special;
use crate::kernel::processes::ProcessId;
use crate::library::Libc;

pub(super) const DESCRIPTOR_LIST: &[u8] = b"/proc/self/fd";
/// Where the executable is taken to be. A reproducer has it outside the working directory too.
pub(super) const PROGRAM_DIRECTORY: &[u8] = b"/home/build";

/// The process claims 16 MiB of addresses, of which 4 MiB are resident.
const STATM: &str = "4096 1024 512 64 0 512 0\n";
const MEMORY_STATUS: [(&str, u32); 15] = [
    ("VmPeak", 16384),
    ("VmSize", 16384),
    ("VmLck", 0),
    ("VmPin", 0),
    ("VmHWM", 4096),
    ("VmRSS", 4096),
    ("RssAnon", 2048),
    ("RssFile", 2048),
    ("RssShmem", 0),
    ("VmData", 1916),
    ("VmStk", 132),
    ("VmExe", 256),
    ("VmLib", 1792),
    ("VmPTE", 48),
    ("VmSwap", 0),
];

/// Strings with their terminators.
fn terminated(strings: &[Bytes]) -> Vec<u8> {
    strings.iter().flat_map(|string| string.iter().copied().chain([0])).collect()
}

impl Libc {
    /// The last component of the first argument, if that can be the name of a file.
    fn program_file(&self) -> &[u8] {
        let name = self.case.arguments.first().and_then(|it| it.rsplit(|&it| it == b'/').next());
        name.filter(|it| !matches!(*it, b"" | b"." | b"..")).unwrap_or(b"program")
    }

    pub(super) fn program_path(&self) -> Path {
        [PROGRAM_DIRECTORY, b"/", self.program_file()].concat()
    }

    /// The node at a path below `/proc`, in which the directory of the process is named `self`.
    pub(super) fn process_file(&mut self, path: &[u8]) -> Outcome<Option<Node>> {
        let number = self.task.id.number().to_string();
        let link = |target: &[u8]| Node::new(NodeKind::Link, target, 0o777);
        let shortcut = |target| Node::with(NodeKind::Link, Data::Shortcut(target), 0o777);
        let report = |text: Vec<u8>| Node::with(NodeKind::File, Data::Report(text.into()), 0o444);
        Ok(Some(match &path[b"/proc/".len()..] {
            b"self" => link(number.as_bytes()),
            name if name == number.as_bytes() => Node::directory_at(b"/proc/self", 0o555),
            b"self/fd" => Node::directory_at(path, 0o500),
            b"self/exe" => link(&self.program_path()),
            b"self/cwd" => shortcut(self.files.working_directory),
            b"self/root" => shortcut(self.files.root),
            b"self/cmdline" => report(terminated(&self.case.arguments)),
            b"self/environ" => report(terminated(&self.case.environment)),
            b"self/comm" => report([&self.thread_name(ThreadId::MAIN)[..], b"\n"].concat()),
            b"self/statm" => report(STATM.into()),
            b"self/stat" => report(self.stat_of_process()?),
            b"self/status" => report(self.status_of_process()?),
            name if let Some(name) = name.strip_prefix(b"self/fd/") => {
                let mut numbers = self.descriptors.numbers().into_iter();
                let descriptor = numbers.find(|it| it.to_string().as_bytes() == name);
                return Ok(descriptor.and_then(|it| self.descriptors.node_of(it)).map(shortcut));
            }
            _ => return unsupported("a file that shows the state of the system"),
        }))
    }

    /// The name of the process for its status. Ends the run unless the other lines are the simple ones.
    fn name_for_status(&self) -> Outcome<Vec<u8>> {
        let may_have_settings = self.imports.iter().any(|it| it.definition.names == "prctl");
        if may_have_settings || !self.threads.is_empty() || self.task.id != ProcessId::FIRST {
            return unsupported("the status of a child, or of a process with threads or 'prctl'");
        }
        Ok(self.thread_name(ThreadId::MAIN))
    }

    fn stat_of_process(&mut self) -> Outcome<Vec<u8>> {
        let (id, [blocked, ignored, caught]) = (self.task.id.number(), self.signals.masks());
        let (parent, pending) = (id - 1, self.pending_signals());
        let rest = format!(
            ") R {parent} {id} {id} 0 -1 4194304 100 0 0 0 0 0 0 0 20 0 1 0 100 16777216 1024 {} \
             0 0 0 0 0 {pending} {blocked} {ignored} {caught} 0 0 0 17{}\n",
            u64::MAX,
            " 0".repeat(14)
        );
        Ok([format!("{id} (").as_bytes(), &self.name_for_status()?, rest.as_bytes()].concat())
    }

    fn status_of_process(&mut self) -> Outcome<Vec<u8>> {
        let (id, [blocked, ignored, caught]) = (self.task.id.number(), self.signals.masks());
        let (pending, own) = (self.pending_signals(), &self.task.credentials);
        let [users, groups] = [own.users, own.groups]
            .map(|it| format!("{}\t{1}\t{2}\t{1}", it.real, it.effective, it.saved));
        let further = String::from_iter(own.further_groups.iter().map(|it| format!("{it} ")));
        let memory = MEMORY_STATUS.map(|(name, size)| format!("{name}:\t{size:8} kB\n")).concat();
        let (all, size) = ((1_u64 << 41) - 1, self.descriptors.table_size());
        let capabilities = if self.is_root() { all } else { 0 };
        let rest = format!(
            "\nUmask:\t{:04o}\nState:\tR (running)\nTgid:\t{id}\nNgid:\t0\nPid:\t{id}\nPPid:\t{}\n\
             TracerPid:\t0\nUid:\t{users}\nGid:\t{groups}\nFDSize:\t{size}\nGroups:\t{further}\n\
             NStgid:\t{id}\nNSpid:\t{id}\nNSpgid:\t{id}\nNSsid:\t{id}\n{memory}CoreDumping:\t0\n\
             Threads:\t1\nSigQ:\t0/4096\nSigPnd:\t{pending:016x}\nShdPnd:\t{:016x}\n\
             SigBlk:\t{blocked:016x}\nSigIgn:\t{ignored:016x}\nSigCgt:\t{caught:016x}\n\
             CapInh:\t{2:016x}\nCapPrm:\t{capabilities:016x}\nCapEff:\t{capabilities:016x}\n\
             CapBnd:\t{all:016x}\nCapAmb:\t{2:016x}\nNoNewPrivs:\t0\nSeccomp:\t0\n\
             Cpus_allowed:\t1\nCpus_allowed_list:\t0\nMems_allowed:\t1\nMems_allowed_list:\t0\n\
             voluntary_ctxt_switches:\t1\nnonvoluntary_ctxt_switches:\t0\n",
            self.files.creation_mask,
            id - 1,
            0,
        );
        Ok([b"Name:\t", &self.name_for_status()?[..], rest.as_bytes()].concat())
    }

    /// What `readlink` gives for a link.
    pub(crate) fn target_of(&mut self, link: NodeId) -> Outcome<Vec<u8>> {
        let Data::Shortcut(id) = self.files.node(link).data else {
            return Ok(self.contents(link).0.to_vec());
        };
        let Node { kind, ref name, links, .. } = self.files.nodes[id.0];
        let text = match (kind, name) {
            _ if id == NodeId::INPUT => "/home/input".into(),
            _ if id == self.files.root => "/".into(),
            (NodeKind::Device(Device::Output), _) => "/dev/null".into(),
            (NodeKind::Special(Special::Pipe(_)), Name::None) => format!("pipe:[{}]", id.inode()),
            (NodeKind::Special(Special::Socket(_)), Name::None) => {
                format!("socket:[{}]", id.inode())
            }
            _ if let Some(path) = self.files.path_of(id) => {
                return Ok([&path[..], if links == 0 { &b" (deleted)"[..] } else { b"" }].concat());
            }
            _ => return unsupported("the name of an open file that has none, or several"),
        };
        Ok(text.into_bytes())
    }
}
