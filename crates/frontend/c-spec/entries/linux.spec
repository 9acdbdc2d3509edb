# SPDX-License-Identifier: Apache-2.0
# The interfaces of Linux that have no counterpart in POSIX.

# Descriptors for events
epoll_create, epoll_create1, inotify_init1(argument): returns -1..; changes descriptors
inotify_init(): returns -1..; changes descriptors
pidfd_open, fanotify_init(argument, flags): returns -1..; changes descriptors
pidfd_getpid(file): returns -1..
eventfd, timerfd_create(argument, flags): returns -1..; changes descriptors
epoll_ctl(poller, operation, file, event): returns -1..0;
    # EPOLL_CTL_DEL ignores the event.
    when operation != 2 { reads *event; keeps event->ptr }; may inspect data of event;
    inspects events of event
epoll_wait(poller, events, count, timeout): writes events[count]; returns -1 or 0..count;
    when timeout < 0 { may block }
epoll_pwait(poller, events, count, timeout, mask): writes events[count]; reads *mask?;
    returns -1 or 0..count; changes signals; when timeout < 0 { may block }
eventfd_read(file, value): writes *value; returns -1..0; may block
eventfd_write(file, value): returns -1..0; may block
inotify_add_watch(file, path, mask): reads string path; returns -1..
inotify_rm_watch(file, watch): returns -1..0
signalfd(file, mask, flags): reads *mask; returns -1..; changes descriptors; changes signals
timerfd_gettime(file, value): writes *value; returns -1..0
timerfd_settime(file, flags, value, old): reads *value; writes *old?; returns -1..0
sendfile(to, from, offset, size): updates *offset?; returns -1..size

# The system
sysinfo(information): writes *information; returns -1..0
get_nprocs, get_nprocs_conf(): returns 0..
get_phys_pages, get_avphys_pages():
getauxval(type):
gnu_get_libc_version, gnu_get_libc_release(): returns static string; keeps errno
mount(source, target, type, flags, data): reads string source?; reads string target;
    reads string type?; returns -1..0; when data != 0 { unchecked "the options of a file system" }
umount, swapoff(path): reads string path; returns -1..0
umount2, swapon(path, flags): reads string path; returns -1..0
pivot_root(root, old): reads string root; reads string old; returns -1..0
reboot(command): returns -1..0
# The actions from 2 to 4 read the log.
klogctl(action, buffer, size):
    when action >= 2 && action <= 4 { writes buffer[size]; returns -1 or 0..size };
    otherwise { returns -1.. }

# The process
personality(persona):
setfsuid, setfsgid(id):
# The header has 8 bytes, and the data 12 or 24, depending on the version.
capget(header, data): updates header[8 bytes]; may write data?[24 bytes]; returns -1..0
capset(header, data): updates header[8 bytes]; may read data[24 bytes]; returns -1..0
prctl(option, ... argument):
    # PR_GET_PDEATHSIG, PR_GET_CHILD_SUBREAPER
    when option == 2 || option == 37 { writes argument[4 bytes]; returns -1..0 };
    # PR_SET_NAME
    when option == 15 { may read string argument[16]; returns -1..0 };
    # PR_GET_NAME
    when option == 16 { writes argument[16 bytes]; returns -1..0 };
    # PR_SET_PDEATHSIG, and the options for dumps, capabilities, secure bits, the slack of timers,
    # reaping and new privileges, all of which take numbers
    when option == 1 || option == 3 || option == 4 || option == 7 || option == 8 || option == 23
        || option == 24 || option >= 27 && option <= 30 || option == 36 || option == 38
        || option == 39 || option == 47 { returns any };
    otherwise { unsupported "an option of 'prctl' that has no specification" }
ptrace(request, ...): unsupported "the tracing of a process"

alias sendfile64 = sendfile
