// SPDX-License-Identifier: Apache-2.0
//! The system calls that the installed glibc makes by itself, as in `nftw` or `iconv_open`. The
//! functions of this crate serve them, so they concern the simulated system.

use confined_libs::protocol::Action;

use super::trouble;
use crate::call::{Call, Errno, Error, Outcome, error};
use crate::library::definition;

/// The system calls of x86-64 that take and return the same as the function of their name.
const PLAIN: &str = "\
    2=open 3=close 4=stat 5=fstat 6=lstat 7=poll 8=lseek 16=ioctl 17=pread64 \
    18=pwrite64 19=readv 20=writev 21=access 22=pipe 23=select 24=sched_yield 28=madvise 32=dup \
    33=dup2 35=nanosleep 37=alarm 39=getpid 41=socket 42=connect 43=accept 44=sendto 45=recvfrom \
    46=sendmsg 47=recvmsg 48=shutdown 49=bind 50=listen 51=getsockname 52=getpeername \
    53=socketpair 54=setsockopt 55=getsockopt 63=uname 72=fcntl 73=flock 74=fsync 75=fdatasync \
    77=ftruncate 80=chdir 81=fchdir 82=rename 83=mkdir 84=rmdir 86=link 87=unlink 88=symlink \
    89=readlink 90=chmod 91=fchmod 92=chown 93=fchown 95=umask 96=gettimeofday 98=getrusage \
    102=getuid 104=getgid 107=geteuid 108=getegid 110=getppid 111=getpgrp 115=getgroups \
    228=clock_gettime 257=openat 263=unlinkat 292=dup3 293=pipe2 \
    318=getrandom 62=kill 125=capget 126=capset 137=statfs 138=fstatfs 157=prctl 186=gettid \
    258=mkdirat 288=accept4 290=eventfd2 319=memfd_create 436=close_range 285=fallocate \
    191=getxattr 192=lgetxattr 193=fgetxattr 194=listxattr 195=llistxattr 196=flistxattr \
    10=mprotect 11=munmap 26=msync 76=truncate 94=lchown 259=mknodat 260=fchownat 262=fstatat \
    264=renameat 265=linkat 266=symlinkat 267=readlinkat 316=renameat2 439=faccessat";
/// Further system calls that are translated, or at least named in a message.
const OTHERS: &str = "\
    0=read 1=write 9=mmap 13=rt_sigaction 14=rt_sigprocmask 25=mremap 56=clone 57=fork \
    58=vfork 59=execve 79=getcwd 99=sysinfo 149=mlock \
    150=munlock 202=futex 204=sched_getaffinity 217=getdents64 \
    229=clock_getres 230=clock_nanosleep 231=exit_group 234=tgkill \
    268=fchmodat 269=faccessat 280=utimensat 302=prlimit64 435=clone3 332=statx \
    444=landlock_create_ruleset";

/// The bytes of memory that the system claims to have.
const TOTAL_MEMORY: u64 = 16 << 30;

fn name_in(table: &'static str, number: i64) -> Option<&'static str> {
    let prefix = format!("{number}=");
    table.split(' ').find_map(|entry| entry.strip_prefix(&prefix))
}

impl Call<'_> {
    /// Performs a system call that is made within a call of `caller`.
    pub(super) fn serve_system_call(
        &mut self,
        caller: &str,
        number: i64,
        arguments: [u64; 6],
    ) -> Outcome<Action> {
        let result = match (name_in(PLAIN, number), name_in(OTHERS, number)) {
            (Some(name), _) => self.run_function(caller, name, &arguments),
            (_, Some(name)) => self.translate(caller, name, arguments),
            (None, None) => trouble(caller, format!("makes the system call {number}")),
        };
        match result {
            Err(Error::Errno(Errno(code))) => Ok(Action::Return(i64::from(-code) as u64)),
            other => other.map(Action::Return),
        }
    }

    fn run_function(&mut self, caller: &str, name: &str, arguments: &[u64]) -> Outcome {
        match definition(name) {
            Some(definition) => self.run_for_library(definition, arguments),
            None => trouble(caller, format!("makes the system call '{name}'")),
        }
    }

    fn translate(&mut self, caller: &str, name: &str, arguments: [u64; 6]) -> Outcome {
        let [first, second, third, fourth, ..] = arguments;
        // The standard streams of glibc stand for those of the program.
        if name == "write" {
            let was_pinned = std::mem::replace(&mut self.libc.task.is_pinned, true);
            let flushed = self.flush_for_library(first as i32);
            self.libc.task.is_pinned = was_pinned;
            flushed?;
        } else if (name, first) == ("read", 0)
            && let Some(count) = self.take_standard_input(second, third)?
        {
            return Ok(count);
        }
        let mut run = |name, arguments: &[u64]| self.run_function(caller, name, arguments);
        match name {
            "read" | "write" => run(name, &arguments),
            // These take no flags.
            "fchmodat" | "faccessat" => run(name, &arguments[..3]),
            "utimensat" if second == 0 => run("futimens", &[first, third]),
            "utimensat" => run(name, &arguments),
            "rt_sigprocmask" => run("sigprocmask", &arguments),
            "prlimit64" if first == 0 && third == 0 => run("getrlimit", &[second, fourth]),
            "clock_nanosleep" if second as i32 == 0 => run("nanosleep", &[third, fourth]),
            // glibc gets here from its own calls of `exit`, as in `argp_parse`.
            "exit_group" => run("exit", &arguments),
            "getcwd" => {
                run(name, &arguments)?;
                Ok(self.string(first)?.len() as u64 + 1)
            }
            // A large file is mapped on this side, so that only the parts in use are lent.
            "mmap" if fourth as i32 & libc::MAP_ANONYMOUS == 0 => run(name, &arguments),
            // As on an older kernel. For the first, glibc then uses `fstatat`.
            "statx" | "landlock_create_ruleset" => error(libc::ENOSYS),
            "getdents64" => self.read_entries(first as i32, second, third),
            "clock_getres" => run(name, &arguments),
            // There is one processor.
            "sched_getaffinity" if second >= 8 => Ok(self.store(third, 8, 1).map(|()| 8)?),
            "sysinfo" => {
                let (uptime, free, processes, unit) = (1, TOTAL_MEMORY / 2, 1, 1);
                let members =
                    [uptime, 0, 0, 0, TOTAL_MEMORY, free, 0, 0, 0, 0, processes, 0, 0, unit];
                Ok(self.store_words(first, &members).map(|()| 0)?)
            }
            // No page is ever swapped out.
            "mlock" | "munlock" if first == 0 && second > 0 => error(libc::ENOMEM),
            "mlock" | "munlock" => Ok(0),
            "tgkill" if third as i32 == libc::SIGABRT => trouble(caller, "aborts"),
            "futex" => trouble(caller, "waits for another thread"),
            // glibc claims a signal of its own before it starts the first thread.
            "rt_sigaction" if first as i32 > libc::SIGSYS => trouble(caller, "starts a thread"),
            "clone" | "clone3" | "fork" | "vfork" | "execve" => {
                trouble(caller, "starts a thread or a program")
            }
            _ => trouble(caller, format!("makes the system call '{name}'")),
        }
    }
}
