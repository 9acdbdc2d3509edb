# SPDX-License-Identifier: Apache-2.0
# <sys/stat.h>, <sys/statvfs.h>, <sys/statfs.h>, <utime.h>, <sys/xattr.h> and <sys/sysmacros.h>.

struct stat: st_size 0..; st_mode 0..0xffff
struct stat64: st_size 0..; st_mode 0..0xffff

stat, lstat(path, status): reads string path; writes *status; returns -1..0
fstat(file, status): writes *status; returns -1..0
fstatat(directory, path, status, flags): reads string path; writes *status; returns -1..0
statx(directory, path, flags, mask, status): reads string path; writes *status; returns -1..0
statvfs, statfs(path, status): reads string path; writes *status; returns -1..0
fstatvfs, fstatfs(file, status): writes *status; returns -1..0

chmod, lchmod, mkdir, mkfifo(path, mode): reads string path; returns -1..0
fchmod(file, mode): returns -1..0
fchmodat(directory, path, mode, flags): reads string path; returns -1..0
mkdirat, mkfifoat(directory, path, mode): reads string path; returns -1..0
mknod(path, mode, device): reads string path; returns -1..0
mknodat(directory, path, mode, device): reads string path; returns -1..0
umask(mask): returns 0..511; keeps errno
gnu_dev_major, gnu_dev_minor(device): keeps errno
gnu_dev_makedev(major, minor): keeps errno

# Without times, these use the current time.
utime(path, times): reads string path; reads *times?; returns -1..0
utimes, lutimes(path, times): reads string path; reads times?[2]; returns -1..0
futimes(file, times): reads times?[2]; returns -1..0
futimesat(directory, path, times): reads string path?; reads times?[2]; returns -1..0
# With UTIME_NOW or UTIME_OMIT, the seconds are ignored.
futimens(file, times): reads times?[2]; returns -1..0; inspects tv_nsec of times;
    may inspect tv_sec of times
utimensat(directory, path, times, flags): reads string path; reads times?[2]; returns -1..0;
    inspects tv_nsec of times; may inspect tv_sec of times

# With a size of 0, these return the size that is needed.
getxattr, lgetxattr(path, name, value, size): reads string path; reads string name;
    writes value[size]?; when size > 0 { returns -1..size }; otherwise { returns -1.. }
fgetxattr(file, name, value, size): reads string name; writes value[size]?;
    when size > 0 { returns -1..size }; otherwise { returns -1.. }
listxattr, llistxattr(path, names, size): reads string path; writes names[size]?;
    when size > 0 { returns -1..size }; otherwise { returns -1.. }
flistxattr(file, names, size): writes names[size]?;
    when size > 0 { returns -1..size }; otherwise { returns -1.. }
setxattr, lsetxattr(path, name, value, size, flags): reads string path; reads string name;
    reads value[size]?; returns -1..0
fsetxattr(file, name, value, size, flags): reads string name; reads value[size]?; returns -1..0
removexattr, lremovexattr(path, name): reads string path; reads string name; returns -1..0
fremovexattr(file, name): reads string name; returns -1..0

alias stat64 = stat
alias lstat64 = lstat
alias fstat64 = fstat
alias fstatat64 = fstatat
alias statvfs64 = statvfs
alias fstatvfs64 = fstatvfs
alias statfs64 = statfs
alias fstatfs64 = fstatfs

# The headers of glibc before 2.33 call these, with the version of the structure.
alias __xstat(_, path, status) = stat(path, status)
alias __xstat64(_, path, status) = stat(path, status)
alias __lxstat(_, path, status) = lstat(path, status)
alias __lxstat64(_, path, status) = lstat(path, status)
alias __fxstat(_, file, status) = fstat(file, status)
alias __fxstat64(_, file, status) = fstat(file, status)
alias __fxstatat(_, directory, path, status, flags) = fstatat(directory, path, status, flags)
alias __fxstatat64(_, directory, path, status, flags) = fstatat(directory, path, status, flags)
