# SPDX-License-Identifier: Apache-2.0
# <unistd.h>, <getopt.h>, <sys/uio.h> and <sys/random.h>.

# Reading and writing
read(file, buffer, size): writes buffer[size]?; returns -1..size
pread(file, buffer, size, offset): writes buffer[size]?; returns -1..size
write(file, buffer, size): reads buffer[size]?; returns -1..size
pwrite(file, buffer, size, offset): reads buffer[size]?; returns -1..size
readv(file, vector, count): reads vector[count]?; writes each vector[count].iov_base[.iov_len];
    returns -1..
preadv(file, vector, count, offset): reads vector[count]?;
    writes each vector[count].iov_base[.iov_len]; returns -1..
preadv2(file, vector, count, offset, flags): reads vector[count]?;
    writes each vector[count].iov_base[.iov_len]; returns -1..
writev(file, vector, count): reads vector[count]?; reads each vector[count].iov_base[.iov_len];
    returns -1..
pwritev(file, vector, count, offset): reads vector[count]?;
    reads each vector[count].iov_base[.iov_len]; returns -1..
pwritev2(file, vector, count, offset, flags): reads vector[count]?;
    reads each vector[count].iov_base[.iov_len]; returns -1..
copy_file_range(from, from_offset, to, to_offset, size, flags): updates *from_offset?;
    updates *to_offset?; returns -1..size
# Some devices have negative offsets.
lseek(file, offset, whence):
getentropy(buffer, size): writes buffer[size]?; returns -1..0
getrandom(buffer, size, flags): writes buffer[size]?; returns -1..size
swab(from, to, size): may read from[size]; may write to[size]; keeps errno;
    inspects nothing of from

# Descriptors
close(file): returns -1..0; changes descriptors
posix_close(file, flags): returns -1..0; changes descriptors
close_range(first, last, flags): returns -1..0; changes descriptors
closefrom(first): changes descriptors
dup(file): returns -1..; changes descriptors
dup2(file, copy): returns -1 or copy; changes descriptors
dup3(file, copy, flags): returns -1 or copy; changes descriptors
pipe(ends): writes ends[2]; returns -1..0; changes descriptors
pipe2(ends, flags): writes ends[2]; returns -1..0; changes descriptors
fsync, fdatasync, syncfs, fchdir(file): returns -1..0
sync():
ftruncate(file, length): returns -1..0
# F_LOCK is 1.
lockf(file, command, length): returns -1..0; when command == 1 { may block }
fchown(file, owner, group): returns -1..0
getdtablesize(): returns 0..

# Paths
access, eaccess, euidaccess(path, mode): reads string path; returns -1..0
faccessat(directory, path, mode, flags): reads string path; returns -1..0
chdir, chroot, rmdir, unlink, revoke(path): reads string path; returns -1..0
unlinkat(directory, path, flags): reads string path; returns -1..0
chown, lchown(path, owner, group): reads string path; returns -1..0
fchownat(directory, path, owner, group, flags): reads string path; returns -1..0
link, symlink(old, new): reads string old; reads string new; returns -1..0
linkat(old_directory, old, new_directory, new, flags): reads string old; reads string new;
    returns -1..0
symlinkat(target, directory, path): reads string target; reads string path; returns -1..0
readlink(path, buffer, size): reads string path; writes buffer[size]?;
    initialises buffer[result]; returns -1..size
readlinkat(directory, path, buffer, size): reads string path; writes buffer[size]?;
    initialises buffer[result]; returns -1..size
truncate(path, length): reads string path; returns -1..0
getcwd(path, size): when path != 0 { writes string path[size]; returns null or path };
    when size == 0 { returns null or new string }; otherwise { returns null or new [size] }
get_current_dir_name(): returns null or new string
getwd(path): writes string path[4096]; returns null or path; glibc
acct(path): reads string path?; returns -1..0

# Processes. The identifier of a parent or a group in another namespace is 0.
getpid, gettid(): returns 1..; keeps errno
getppid, getpgrp(): returns 0..; keeps errno
getpgid, getsid(process): returns -1..
setpgid(process, group): returns -1..0
setpgrp, setsid(): returns -1..
fork, _Fork(): returns -1..; changes signals; changes process
vfork(): unsupported "a child process that shares the memory of its parent"
daemon(keep_directory, keep_files): returns -1..0; changes descriptors; changes process
execv, execvp(path, arguments): reads string path; reads strings arguments?; returns -1
execve, execvpe(path, arguments, environment): reads string path; reads strings arguments?;
    reads strings environment?; returns -1
fexecve(file, arguments, environment): reads strings arguments?; reads strings environment?;
    returns -1
execveat(directory, path, arguments, environment, flags): reads string path;
    reads strings arguments?; reads strings environment?; returns -1
execl, execlp(path, first, ...): reads string path; returns -1;
    when first != 0 { reads string first; reads strings ... }
execle(path, first, ...): reads string path; reads string first?; returns -1;
    unchecked "the environment after the variable arguments"
_exit(status): never returns
nice(increment): returns -20..19
alarm(seconds): keeps errno
ualarm(delay, interval):
pause(): returns -1; changes signals; may block
sleep(seconds): returns 0..seconds; sleeps seconds * 1000000000
usleep(microseconds): returns -1..0; sleeps microseconds * 1000
brk(end): unsupported "a change of the program break"
sbrk(increment): unsupported "a change of the program break"
syscall(number, ...): unsupported "a system call by its number"

# Users and groups
getuid, geteuid, getgid, getegid(): keeps errno
setuid, seteuid, setgid, setegid(id): returns -1..0
setreuid, setregid(real, effective): returns -1..0
setresuid, setresgid(real, effective, saved): returns -1..0
getresuid, getresgid(real, effective, saved): writes *real; writes *effective; writes *saved;
    returns -1..0
getgroups(count, groups): writes groups[count]?; when count > 0 { returns -1..count };
    otherwise { returns -1.. }
group_member(group):
getlogin(): returns null or static string
getlogin_r(name, size): writes string name[size] if result == 0
getusershell(): returns null or static string; lends shells; invalidates shells
setusershell, endusershell(): changes descriptors; invalidates shells
getpass(prompt): reads string prompt; returns null or static string; changes streams; lends getpass;
    invalidates getpass
crypt(phrase, setting): reads string phrase; reads string setting; returns null or static string;
    lends crypt; invalidates crypt
encrypt(block, decrypt): updates block[64]

# Terminals
isatty(file): returns 0..1
ttyname(file): returns null or static string
ttyname_r(file, name, size): writes string name[size] if result == 0; returns 0..
ttyslot(): returns -1..
tcgetpgrp(file): returns -1..
tcsetpgrp(file, group): returns -1..0
vhangup(): returns -1..0

# The system. A name that is cut off need not have a terminator.
sysconf, __sysconf(name):
pathconf(path, name): reads string path
fpathconf(file, name):
confstr(name, text, size): writes string text?[size] if result > 0 && size > 0
getpagesize, __getpagesize(): returns 1024..; keeps errno
gethostname, getdomainname(name, size): writes name[size]; returns -1..0
sethostname, setdomainname(name, size): reads name[size]?; returns -1..0
gethostid():
sethostid(id): returns -1..0

# Options. glibc permutes the arguments, although they are declared constant.
getopt, __posix_getopt(count, arguments, letters):
    unsupported "the permutation of arguments"; sets optarg; sets optind; sets optopt; glibc
getopt_long, getopt_long_only(count, arguments, letters, options, index):
    unsupported "the permutation of arguments"; sets optarg; sets optind; sets optopt; glibc

alias pread64 = pread
alias pwrite64 = pwrite
alias preadv64 = preadv
alias pwritev64 = pwritev
alias preadv64v2 = preadv2
alias pwritev64v2 = pwritev2
alias lseek64 = lseek
alias truncate64 = truncate
alias ftruncate64 = ftruncate
alias lockf64 = lockf
