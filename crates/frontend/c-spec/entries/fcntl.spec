# SPDX-License-Identifier: Apache-2.0
# <fcntl.h>, <sys/file.h>, <sys/ioctl.h>, <devctl.h>, <sys/select.h> and <poll.h>.

struct flock: inspects l_type, l_whence, l_start, l_len
struct flock64: inspects l_type, l_whence, l_start, l_len

open(path, flags, ... mode): reads string path; returns -1..; changes descriptors
openat(directory, path, flags, ... mode): reads string path; returns -1..; changes descriptors
openat2(directory, path, how, size): reads string path; reads how[size bytes]; returns -1..;
    changes descriptors
creat(path, mode): reads string path; returns -1..; changes descriptors
# LOCK_NB is 4, and LOCK_UN is 8.
flock(file, operation): returns -1..0; when (operation & 12) == 0 { may block }
posix_fadvise(file, offset, length, advice): returns 0..
posix_fallocate(file, offset, length): returns 0..
fallocate(file, mode, offset, length): returns -1..0
readahead(file, offset, size): returns -1..0
sync_file_range(file, offset, length, flags): returns -1..0
splice(from, from_offset, to, to_offset, size, flags): updates *from_offset?; updates *to_offset?;
    returns -1..size
tee(from, to, size, flags): returns -1..size

# A `struct flock` has at most 32 bytes.
fcntl(file, command, ... argument):
    # F_DUPFD, F_DUPFD_CLOEXEC
    when command == 0 || command == 1030 { returns -1..; changes descriptors };
    # F_GETFD, F_GETFL, F_GETSIG, F_GETLEASE, F_SETPIPE_SZ, F_GETPIPE_SZ, F_GET_SEALS
    when command == 1 || command == 3 || command == 11 || command == 1025 || command == 1031
        || command == 1032 || command == 1034 { returns -1.. };
    # F_SETFD, F_SETOWN, F_SETSIG, F_SETLEASE, F_NOTIFY, F_ADD_SEALS
    when command == 2 || command == 8 || command == 10 || command == 1024 || command == 1026
        || command == 1033 { returns -1..0 };
    # F_SETFL
    when command == 4 { returns -1..0; changes descriptors };
    # F_GETOWN gives a process group as a negative number.
    when command == 9 { returns any };
    # F_GETLK, F_GETLK64, F_OFD_GETLK
    when command == 5 || command == 12 || command == 36 {
        may write argument[32 bytes]; inspects all of argument; returns -1..0 };
    # F_SETLK and the same variants
    when command == 6 || command == 13 || command == 37 {
        may read argument[32 bytes]; inspects all of argument; returns -1..0 };
    # F_SETLKW and the same variants
    when command == 7 || command == 14 || command == 38 {
        may read argument[32 bytes]; inspects all of argument; returns -1..0; may block;
        synchronises };
    otherwise { unsupported "a command of 'fcntl' that has no specification" };
    glibc

# The requests have the numbers of x86, Arm and RISC-V. The kernel's `struct termios` has 36 bytes.
ioctl(file, request, ... argument):
    # TCGETS
    when request == 0x5401 { writes argument[36 bytes]; returns -1..0 };
    # TCSETS, TCSETSW, TCSETSF
    when request >= 0x5402 && request <= 0x5404 { reads argument[36 bytes]; returns -1..0 };
    # TIOCGWINSZ
    when request == 0x5413 { writes argument[8 bytes]; returns -1..0 };
    # TIOCSWINSZ
    when request == 0x5414 { reads argument[8 bytes]; returns -1..0 };
    # TIOCGPGRP, TIOCOUTQ, TIOCMGET, FIONREAD, TIOCGETD, TIOCGSID, TIOCGPTN, BLKROGET, BLKSSZGET,
    # SIOCATMARK
    when request == 0x540f || request == 0x5411 || request == 0x5415 || request == 0x541b
        || request == 0x5424 || request == 0x5429 || request == 0x80045430 || request == 0x125e
        || request == 0x1268 || request == 0x8905 { writes argument[4 bytes]; returns -1..0 };
    # TIOCSPGRP, TIOCMBIS, TIOCMBIC, TIOCMSET, TIOCPKT, TIOCSETD, TIOCSPTLCK
    when request == 0x5410 || request >= 0x5416 && request <= 0x5418 || request == 0x5420
        || request == 0x5423 || request == 0x40045431 { reads argument[4 bytes]; returns -1..0 };
    # FIONBIO, FIOASYNC
    when request == 0x5421 || request == 0x5452 { reads argument[4 bytes]; returns -1..0;
        changes descriptors };
    # TIOCSTI
    when request == 0x5412 { reads argument[1 bytes]; returns -1..0 };
    # BLKGETSIZE64
    when request == 0x80081272 || request == 0x80041272 { writes argument[8 bytes]; returns -1..0 };
    # TCSBRK, TCXONC, TCFLSH, TIOCEXCL, TIOCNXCL, TIOCSCTTY, TIOCNOTTY, TIOCSBRK, TIOCCBRK,
    # FIONCLEX, FIOCLEX, BLKRRPART, BLKFLSBUF, FICLONE
    when request >= 0x5409 && request <= 0x540e || request == 0x5422 || request == 0x5427
        || request == 0x5428 || request == 0x5450 || request == 0x5451 || request == 0x125f
        || request == 0x1261 || request == 0x40049409 { returns -1..0 };
    otherwise { unsupported "a request of 'ioctl' that has no specification" };
    glibc
posix_devctl(file, command, data, size, information): unsupported "a command for a device driver"

# The kernel accesses only the words of a set that `count` covers, and Linux updates the timeout.
select(count, readable, writable, exceptional, timeout): updates *timeout? if 0; returns -1..;
    when count <= 1024 { may write *readable?; may write *writable?; may write *exceptional?;
        when timeout == 0 { may block } };
    otherwise { unsupported "a set of more than FD_SETSIZE descriptors" };
    inspects [(count + 7) / 8 bytes] of readable; inspects [(count + 7) / 8 bytes] of writable;
    inspects [(count + 7) / 8 bytes] of exceptional
pselect(count, readable, writable, exceptional, timeout, mask): reads *timeout?; reads *mask?;
    returns -1..; changes signals;
    when count <= 1024 { may write *readable?; may write *writable?; may write *exceptional? };
    otherwise { unsupported "a set of more than FD_SETSIZE descriptors" };
    inspects [(count + 7) / 8 bytes] of readable; inspects [(count + 7) / 8 bytes] of writable;
    inspects [(count + 7) / 8 bytes] of exceptional
__fdelt_chk, __fdelt_warn(file): requires file >= 0 && file < 1024;
    returns 0..31; keeps errno
# The events of a negative descriptor are ignored.
poll(files, count, timeout): updates files[count]?; returns -1..count;
    when timeout < 0 { may block }; inspects fd of files; may inspect events of files
ppoll(files, count, timeout, mask): updates files[count]?; reads *timeout?; reads *mask?;
    returns -1..count; changes signals; when timeout == 0 { may block }; inspects fd of files;
    may inspect events of files

alias open64 = open
alias openat64 = openat
alias creat64 = creat
alias fcntl64 = fcntl
alias posix_fadvise64 = posix_fadvise
alias posix_fallocate64 = posix_fallocate
alias fallocate64 = fallocate
