# SPDX-License-Identifier: Apache-2.0
# <sys/wait.h>, <sys/resource.h>, <ulimit.h>, <sys/utsname.h>, <sched.h>, <spawn.h> and <dlfcn.h>.

struct sched_param: inspects sched_priority
struct posix_spawnattr_t: inspects __flags
struct posix_spawn_file_actions_t: inspects __actions
struct utsname: sysname string; nodename string; release string; version string; machine string

wait(status): writes *status?; returns -1 or 1..; may block
waitpid(process, status, options): writes *status?; returns -1..; may block
waitid(type, id, information, options): writes *information?; returns -1..0; may block
wait3(status, options, usage): writes *status?; writes *usage? if result > 0; returns -1..;
    may block
wait4(process, status, options, usage): writes *status?; writes *usage? if result > 0; returns -1..;
    may block

getrlimit(resource, limit): writes *limit; returns -1..0
setrlimit(resource, limit): reads *limit; returns -1..0
prlimit(process, resource, limit, old): reads *limit?; writes *old?; returns -1..0
getrusage(who, usage): writes *usage; returns -1..0
getpriority(which, who): returns -20..19
setpriority(which, who, priority): returns -1..0
ulimit(command, ... limit):
uname(names): writes *names; returns -1..0

# Scheduling
sched_yield(): returns -1..0
sched_get_priority_max, sched_get_priority_min, sched_getscheduler(which): returns -1..
sched_getparam(process, parameters): writes *parameters; returns -1..0
sched_setparam(process, parameters): reads *parameters; returns -1..0
sched_setscheduler(process, policy, parameters): reads *parameters; returns -1..
sched_rr_get_interval(process, interval): writes *interval; returns -1..0
sched_getaffinity(process, size, set): writes set[size bytes]; returns -1..0
sched_setaffinity(process, size, set): reads set[size bytes]; returns -1..0
sched_getattr(thread, attributes, size, flags): writes attributes[size bytes]; returns -1..0
# The kernel takes the size from the structure, where 0 stands for 48 bytes, and may correct it.
sched_setattr(thread, attributes, flags): reads attributes[48 bytes];
    may read attributes[attributes->size bytes]; may write attributes[4 bytes]; returns -1..0
sched_getcpu(): returns -1..
getcpu(processor, node): writes *processor?; writes *node?; returns -1..0
__sched_cpucount(size, set): reads set[size bytes]; returns 0..size * 8; keeps errno
# The block may be smaller than the declared type.
__sched_cpualloc(count): returns any
__sched_cpufree(set): frees set?
unshare(flags): returns -1..0
setns(file, type): returns -1..0
clone(function, stack, flags, argument, ...): calls concurrently function(argument); keeps stack;
    unsupported "a process that may share memory"

# Spawning. The actions own a list, which the entries allocate at once and the library on demand.
# Two counters precede the pointer to the list.
posix_spawn, posix_spawnp, pidfd_spawn,
    pidfd_spawnp(process, path, actions, attributes, arguments, environment): writes *process?;
    reads string path; reads *actions?; uses handle actions actions->__actions?; reads *attributes?;
    reads strings arguments; reads strings environment?; returns 0..
posix_spawn_file_actions_init(actions): writes *actions;
    stores null or new handle actions in actions->__actions; returns 0
posix_spawn_file_actions_destroy(actions): reads *actions; may write actions[8 bytes];
    frees handle actions actions->__actions?; returns 0..
posix_spawn_file_actions_addclose, posix_spawn_file_actions_addfchdir,
    posix_spawn_file_actions_addfchdir_np, posix_spawn_file_actions_addclosefrom_np,
    posix_spawn_file_actions_addtcsetpgrp_np(actions, file):
    reads *actions; may write actions[8 bytes]; uses handle actions actions->__actions?;
    returns 0..
posix_spawn_file_actions_adddup2(actions, file, copy):
    reads *actions; may write actions[8 bytes]; uses handle actions actions->__actions?;
    returns 0..
posix_spawn_file_actions_addopen(actions, file, path, flags, mode): reads string path;
    reads *actions; may write actions[8 bytes]; uses handle actions actions->__actions?;
    returns 0..
posix_spawn_file_actions_addchdir, posix_spawn_file_actions_addchdir_np(actions, path):
    reads *actions; may write actions[8 bytes]; uses handle actions actions->__actions?;
    reads string path; returns 0..
posix_spawnattr_init(object): writes *object; returns 0..
posix_spawnattr_destroy(object): updates *object; returns 0..
posix_spawnattr_getflags, posix_spawnattr_getpgroup, posix_spawnattr_getschedparam,
    posix_spawnattr_getschedpolicy, posix_spawnattr_getsigdefault, posix_spawnattr_getcgroup_np,
    posix_spawnattr_getsigmask(attributes, value): reads *attributes; writes *value; returns 0..
posix_spawnattr_setflags, posix_spawnattr_setpgroup, posix_spawnattr_setcgroup_np,
    posix_spawnattr_setschedpolicy(attributes, value): updates *attributes; returns 0..
posix_spawnattr_setschedparam, posix_spawnattr_setsigdefault,
    posix_spawnattr_setsigmask(attributes, value): updates *attributes; reads *value; returns 0..

# Code that is loaded at run time can reach every exported name of the program.
dlopen(path, flags): reads string path?; unsupported "the loading of code at run time"
dlsym(library, name): reads string name; unsupported "the address of a symbol by its name"
dlvsym(library, name, version): reads string name; reads string version;
    unsupported "the address of a symbol by its name"
dlclose(library): unsupported "the unloading of code at run time"
dlerror(): returns null or static string; lends dlerror; invalidates dlerror
dladdr(address, information): keeps address; writes *information

alias getrlimit64 = getrlimit
alias setrlimit64 = setrlimit
alias prlimit64 = prlimit
