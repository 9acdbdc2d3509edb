// SPDX-License-Identifier: Apache-2.0
#include "observe.h"
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <sys/select.h>
#include <sys/stat.h>
#include <unistd.h>

static char buffer[8] = "####";
static int file, ends[2];
static struct stat status;

#define SEE_SIGN(...) SEE_AS(see_sign, __VA_ARGS__)
#define WITH_FILE see_sign(file = open("file", O_RDWR | O_CREAT | O_TRUNC, 0600)),
// The model adds 3 to its input for a descriptor.
static void see_descriptor(int file) { see(file - 3); }
static void see_sign(long value) { see(value < 0); }

static void cases(void) {
  CASE SEE(open, "missing", O_RDONLY), SEE_AS(see_descriptor, open, "/dev/null", O_RDONLY);
  CASE SEE(openat, AT_FDCWD, "missing", O_RDONLY), SEE_AS(see_descriptor, openat, AT_FDCWD, "/", O_RDONLY);
  CASE SEE(creat, "missing/file", 0600), SEE_SIGN(creat, "file", 0600), SEE(chmod, "file", 0400);
  CASE SEE(close, -1), SEE(close, 99), SEE(close, 0), SEE(dup, -1), SEE_AS(see_descriptor, dup, 1);
  CASE SEE(dup2, 1, 9), SEE(dup2, 1, -2), SEE(dup2, 99, 9), SEE(isatty, 99), SEE(isatty, -1);
  CASE SEE(pipe, ends), see_descriptor(ends[0]), see_descriptor(ends[1]), SEE(fsync, ends[0]);
  CASE WITH_FILE SEE(pwrite, file, "ab", 2, 1), SEE(pread, file, buffer, 4, 2), see_bytes(buffer, 2);
  CASE WITH_FILE SEE(pwrite, file, "a", 1, -1), SEE(pread, file, buffer, 1, -1), SEE(read, file, buffer, 1);
  CASE WITH_FILE SEE(lseek, file, 7, SEEK_SET), SEE(lseek, file, -2, SEEK_CUR), SEE(lseek, file, -1, SEEK_SET);
  CASE WITH_FILE SEE(ftruncate, file, -1), SEE(ftruncate, file, 3), SEE(fstat, -1, &status);
  CASE WITH_FILE SEE(truncate, "file", -1), SEE(truncate, "file", 3), SEE(truncate, "missing", 0);
  CASE SEE(access, "/", R_OK), SEE(access, "missing", R_OK), SEE(unlink, "missing"), SEE(remove, "missing");
  CASE SEE(mkdir, "a", 0700), SEE(rename, "a", "b"), SEE(rmdir, "b"), SEE(chdir, "b");
  CASE SEE(readlink, "/proc/self/root", buffer, 4), see_bytes(buffer, 2), SEE(readlink, "/", buffer, 0);
  CASE SEE(stat, "missing", &status), SEE(lstat, "missing", &status);
  CASE SEE(stat, "/dev/null", &status), see(status.st_size), see(status.st_blksize > 0);
  CASE SEE(fileno, stdin), SEE(fileno, stderr), SEE_AS(see_truth, fdopen, -1, "r"), SEE_AS(see_truth, fdopen, 1, "w");
  FILE *stream;
  CASE see(!(stream = tmpfile())), SEE(fseek, stream, 5, SEEK_SET), SEE(ftell, stream), SEE_AS(see_descriptor, fileno, stream);
  CASE see(!(stream = tmpfile())), CALL(rewind, stream), SEE(ftell, stream);
  fd_set set = {{6}};
  struct timeval timeout = {0, 0};
  CASE SEE(select, 2, 0, &set, 0, 0), see(set.fds_bits[0]), SEE(select, -1, 0, 0, 0, 0);
  CASE SEE(select, 0, &set, 0, 0, &timeout), see(set.fds_bits[0]), see(timeout.tv_sec), see(timeout.tv_usec);
  struct pollfd files[] = {{1, POLLOUT, 7}, {-1, POLLIN, 7}, {99, 0, 7}};
  CASE SEE(poll, files, 3, 0), see(files[0].revents), see(files[1].revents), see(files[2].revents);
}
