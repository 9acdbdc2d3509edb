// Makes the random sequence of calls that the seed in its argument selects, and prints a line for each.
// A seed also selects which groups of calls occur (swarm testing: Groce et al., 2012).
//
// No call may wait, depend on the type of the file system, or change anything outside the directory "top".
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdio_ext.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <sys/wait.h>
#include <unistd.h>

enum { CALLS = 150, FIRST = 3, DESCRIPTORS = 8, STREAMS = 3, MAPPINGS = 2, PAGE = 4096, PAGES = 4 };
enum { MAX_SIZE = 10000, MAX_QUEUED = 20000, OLD = 1000000000 };

static unsigned long state;
static char top[PATH_MAX], text[2 * MAX_SIZE], data[MAX_SIZE + 1];

static unsigned below(unsigned limit) {
  state = state * 6364136223846793005 + 1442695040888963407;
  return (state >> 33) % limit;
}

#define COUNT(array) (sizeof(array) / sizeof *(array))
#define ONE_OF(type, ...) ((type[]){__VA_ARGS__}[below(COUNT(((type[]){__VA_ARGS__})))])
#define ANY(...) ONE_OF(long, __VA_ARGS__)

// Prints a line at once, so that no stream is involved.
static void say(const char *format, ...) {
  char line[600];
  va_list list;
  va_start(list, format);
  int length = vsnprintf(line, sizeof line - 1, format, list);
  va_end(list);
  line[length] = '\n';
  write(1, line, length + 1);
}

static long result;
// Makes a call, and prints it as the format says, with its result and any error.
#define CALL(call, format, ...) \
  (errno = 0, result = (long)(call), say(format " = %ld, errno %d", ##__VA_ARGS__, result, result < 0 ? errno : 0), result)

static void show_bytes(const char *bytes, long size) {
  unsigned long sum = 0, word;
  long at = 0;
  for (; at + 8 <= size; at += 8) memcpy(&word, bytes + at, 8), sum = sum * 33 + word;
  for (; at < size; at++) sum = sum * 33 + bytes[at];
  if (size > 0) say("  bytes %lx", sum);
}

static long any_size(void) { return below(4) ? below(24) : ANY(100, 1000, 4095, 4096, 4097, 8192, 9000); }
static long any_offset(void) { return below(3) ? below(30) : ANY(-1, -5, 100, 4090, 4096, 5000, 8192, 13000); }
static int any_descriptor(void) { return below(30) ? FIRST + below(1 + below(DESCRIPTORS)) : ANY(-1, 99); }
static int any_start(void) { return below(4) ? AT_FDCWD : any_descriptor(); }
static const char *any_text(void) { return text + below(100); }

// A name that leads to no place above the directory in which it starts.
static const char *any_name(void) {
  if (below(4)) return ONE_OF(char *, "a", "a", "b", "b", "c", "d", "e", "d/a");
  return ONE_OF(char *, "", ".", "./a", "a/", "b/", "c/", "d/", "e/", "d/.", "c/.", "e/.", "d//b", "d/e", "d/e/", "e/a",
                "e/d", "c/a", "a/b", "d/e/a");
}

// A name for a call that creates and opens nothing.
static const char *any_path(void) { return below(12) ? any_name() : ONE_OF(char *, "d/..", "e/../d", "c/../b", "a/.."); }

static int is_type(int descriptor, int type) {
  struct stat status;
  return fstat(descriptor, &status) == 0 && (status.st_mode & S_IFMT) == type;
}

static int type_of_socket(int descriptor) {
  int type = 0;
  getsockopt(descriptor, SOL_SOCKET, SO_TYPE, &type, &(socklen_t){sizeof type});
  return type;
}

// How much a pipe or a socket holds depends on the pieces, so none is ever filled.
static int may_write(int descriptor, long size) {
  static long queued;
  if (!is_type(descriptor, S_IFIFO) && !is_type(descriptor, S_IFSOCK)) return 1;
  return (queued += size + 500) < MAX_QUEUED;
}

static void show_status(struct stat *status) {
  int is_file = S_ISREG(status->st_mode), has_size = is_file || S_ISLNK(status->st_mode);
  say("  mode %o, size %ld, links %ld, modified %ld, changed %d", status->st_mode, has_size ? status->st_size : 0,
      is_file ? status->st_nlink : 0, is_file && status->st_mtime < OLD ? status->st_mtime : -1, is_file && status->st_ctime > OLD);
}

static void show_path(const char *path) {
  size_t length = strlen(top);
  say("  path %s", strncmp(path, top, length) ? "(outside)" : path + length);
}

// Versions of Linux differ in whether a final slash is the first error of `rename`.
static int renamed(int result, const char *old, const char *new) {
  int has_slash = *old && old[strlen(old) - 1] == '/' || *new && new[strlen(new) - 1] == '/';
  if (has_slash && (errno == ENOTEMPTY || errno == EINVAL)) errno = ENOTDIR;
  return result;
}

static void entries(void) {
  const char *name = any_name(), *other = any_name(), *path = any_path();
  int start = any_start(), second = any_start(), mode = ANY(0777, 0755, 0700, 0700, 0600, 0500, 01777), flags;
  switch (below(13)) {
  case 0: CALL(mkdir(name, 0777), "mkdir %s", name); break;
  case 1: CALL(mkdirat(start, name, mode), "mkdirat %d %s %o", start, name, mode); break;
  case 2: CALL(symlinkat(other, start, name), "symlinkat %s %d %s", other, start, name); break;
  case 3: CALL(link(name, other), "link %s %s", name, other); break;
  case 4:
    flags = ANY(0, AT_SYMLINK_FOLLOW, AT_SYMLINK_FOLLOW, 1);
    CALL(linkat(start, name, second, other, flags), "linkat %d %s %d %s %x", start, name, second, other, flags);
    break;
  case 5: CALL(unlink(name), "unlink %s", name); break;
  case 6: path = below(8) ? name : "d/..", CALL(rmdir(path), "rmdir %s", path); break;
  case 7: CALL(remove(name), "remove %s", name); break;
  case 8:
    flags = ANY(0, AT_REMOVEDIR, AT_REMOVEDIR, 1);
    CALL(unlinkat(start, name, flags), "unlinkat %d %s %x", start, name, flags);
    break;
  case 9: CALL(renamed(rename(name, other), name, other), "rename %s %s", name, other); break;
  case 10:
    flags = ANY(0, 0, RENAME_NOREPLACE, RENAME_EXCHANGE, RENAME_EXCHANGE, 3);
    CALL(renamed(renameat2(start, name, second, other, flags), name, other), "renameat2 %d %s %d %s %d", start, name, second, other, flags);
    break;
  case 11: CALL(mknodat(start, name, mode | ANY(S_IFIFO, S_IFREG), 0), "mknodat %d %s %o", start, name, mode); break;
  case 12: CALL(renamed(renameat(start, name, second, other), name, other), "renameat %d %s %d %s", start, name, second, other); break;
  }
}

static void lookups(void) {
  const char *name = any_name(), *path = any_path();
  int start = any_start(), size = ANY(0, 2, 100, 100), flags = ANY(0, 0, AT_SYMLINK_NOFOLLOW, AT_EMPTY_PATH, 1), mode = below(9);
  char buffer[PATH_MAX] = "";
  struct stat status;
  struct dirent **list;
  switch (below(9)) {
  case 0: if (!CALL(stat(path, &status), "stat %s", path)) show_status(&status); break;
  case 1: if (!CALL(lstat(path, &status), "lstat %s", path)) show_status(&status); break;
  case 2:
    if (flags == AT_EMPTY_PATH && below(2)) path = "";
    if (!CALL(fstatat(start, path, &status, flags), "fstatat %d %s %x", start, path, flags)) show_status(&status);
    break;
  case 3: CALL(faccessat(start, path, mode, flags), "faccessat %d %s %d %x", start, path, mode, flags); break;
  case 4: show_bytes(buffer, CALL(readlinkat(start, path, buffer, size), "readlinkat %d %s %d", start, path, size)); break;
  case 5: if (!CALL(realpath(name, buffer) ? 0 : -1, "realpath %s", name)) show_path(buffer); break;
  case 6: if (!CALL(getcwd(buffer, sizeof buffer) ? 0 : -1, "getcwd")) show_path(buffer); break;
  case 7:
    for (int count = CALL(scandirat(start, name, &list, NULL, alphasort), "scandirat %d %s", start, name), i = 0; i < count; i++)
      say("  %s, type %d", list[i]->d_name, list[i]->d_type);
    break;
  case 8:
    sprintf(buffer, "/proc/self/fd/%d", any_descriptor());
    if (!CALL(stat(buffer, &status), "stat %s", buffer)) show_status(&status);
    break;
  }
}

static void directories(void) {
  const char *name = any_name();
  int descriptor = any_descriptor();
  switch (below(4)) {
  case 0: CALL(chdir(name), "chdir %s", name); break;
  case 1: CALL(fchdir(descriptor), "fchdir %d", descriptor); break;
  default: CALL(chdir(top), "chdir to the top"); break;
  }
}

static void attributes(void) {
  const char *name = any_name();
  int start = any_start(), descriptor = any_descriptor(), flags = ANY(0, 0, AT_SYMLINK_NOFOLLOW);
  int mode = ANY(0777, 0755, 0700, 0700, 0644, 0600, 0500, 0400, 0300, 0, 06755);
  long length = any_offset(), time = below(1000), fraction = ANY(0, 0, 5, UTIME_NOW, UTIME_OMIT, OLD);
  struct timespec times[2] = {{1, ANY(0, UTIME_OMIT)}, {time, fraction}};
  switch (below(8)) {
  case 0: CALL(chmod(name, mode), "chmod %s %o", name, mode); break;
  case 1: CALL(fchmod(descriptor, mode), "fchmod %d %o", descriptor, mode); break;
  case 2: CALL(fchmodat(start, name, mode, flags), "fchmodat %d %s %o %x", start, name, mode, flags); break;
  case 3: CALL(fchownat(start, name, ANY(-1, 0, getuid()), -1, flags), "fchownat %d %s %x", start, name, flags); break;
  case 4: CALL(utimensat(start, name, times, flags), "utimensat %d %s %ld %ld %x", start, name, time, fraction, flags); break;
  case 5: CALL(futimens(descriptor, times), "futimens %d %ld %ld", descriptor, time, fraction); break;
  case 6: CALL(truncate(name, length), "truncate %s %ld", name, length); break;
  case 7: mode = ANY(0, 022, 077), CALL(umask(mode), "umask %o", mode); break;
  }
}

static FILE *streams[STREAMS];

static int has_stream(int descriptor) {
  for (int i = 0; i < STREAMS; i++)
    if (streams[i] && fileno(streams[i]) == descriptor) return 1;
  return 0;
}

static void opening(void) {
  const char *name = any_name();
  int start = any_start(), descriptor = any_descriptor(), other = any_descriptor();
  int flags = ANY(O_RDONLY, O_WRONLY, O_RDWR, O_RDWR) | O_NONBLOCK;
  flags |= ANY(0, 0, 0, O_CREAT, O_CREAT, O_CREAT | O_EXCL, O_DIRECTORY, O_PATH, O_TMPFILE);
  flags |= ANY(0, 0, 0, 0, 0, O_TRUNC, O_APPEND, O_NOFOLLOW, O_CLOEXEC, O_SYNC);
  if ((flags & O_TMPFILE) == O_TMPFILE && below(2)) name = ".";
  switch (below(10)) {
  default: CALL(openat(start, name, flags, 0666), "openat %d %s %o", start, name, flags); break;
  case 0: case 1: if (!has_stream(descriptor)) CALL(close(descriptor), "close %d", descriptor); break;
  case 2: CALL(dup(descriptor), "dup %d", descriptor); break;
  case 3: if (other != 99 && !has_stream(other)) CALL(dup2(descriptor, other), "dup2 %d %d", descriptor, other); break;
  case 4:
    CALL(fcntl(descriptor, F_GETFL), "F_GETFL %d", descriptor);
    CALL(fcntl(descriptor, F_GETFD), "F_GETFD %d", descriptor);
    flags = O_NONBLOCK | ANY(0, 0, O_APPEND);
    CALL(fcntl(descriptor, F_SETFL, flags), "F_SETFL %d %o", descriptor, flags);
    break;
  }
}

static void transfers(void) {
  int descriptor = any_descriptor(), origin = ANY(SEEK_SET, SEEK_SET, SEEK_CUR, SEEK_END, SEEK_DATA, SEEK_HOLE, 5), count;
  long size = any_size(), offset = any_offset();
  struct iovec pieces[] = {{data, size / 2}, {data + size / 2, size - size / 2}};
  struct pollfd polled = {descriptor, POLLIN | POLLOUT};
  struct stat status;
  switch (below(13)) {
  case 0: case 1: show_bytes(data, CALL(read(descriptor, data, size), "read %d %ld", descriptor, size)); break;
  case 2: case 3: if (may_write(descriptor, size)) CALL(write(descriptor, any_text(), size), "write %d %ld", descriptor, size); break;
  case 4: show_bytes(data, CALL(pread(descriptor, data, size, offset), "pread %d %ld %ld", descriptor, size, offset)); break;
  case 5: CALL(pwrite(descriptor, any_text(), size, offset), "pwrite %d %ld %ld", descriptor, size, offset); break;
  case 6: if (size > 0) show_bytes(data, CALL(readv(descriptor, pieces, 2), "readv %d %ld", descriptor, size)); break;
  case 7: case 8:
    if (!is_type(descriptor, S_IFDIR)) CALL(lseek(descriptor, offset, origin), "lseek %d %ld %d", descriptor, offset, origin);
    break;
  case 9: CALL(ftruncate(descriptor, offset), "ftruncate %d %ld", descriptor, offset); break;
  case 10: if (!CALL(fstat(descriptor, &status), "fstat %d", descriptor)) show_status(&status); break;
  case 11: CALL(ioctl(descriptor, FIONREAD, &count) ? -1 : count, "FIONREAD %d", descriptor); break;
  case 12: CALL(poll(&polled, 1, 0) < 0 ? -1 : polled.revents, "poll %d", descriptor); break;
  }
}

static void channels(void) {
  int ends[2], descriptor = any_descriptor(), type = ANY(SOCK_STREAM, SOCK_STREAM, SOCK_DGRAM, SOCK_SEQPACKET);
  int options = ANY(0, 0, MSG_PEEK), how = below(3);
  long size = any_size();
  switch (below(8)) {
  case 0: CALL(pipe2(ends, O_NONBLOCK) ? -1 : ends[0], "pipe"); break;
  case 1:
    CALL(socketpair(AF_UNIX, type | SOCK_NONBLOCK, 0, ends) ? -1 : ends[0], "socketpair %d", type);
    // The errors after the end of a socket for messages are not simulated in their order, so these stay open.
    if (type != SOCK_STREAM) fcntl(ends[0], F_DUPFD, 100), fcntl(ends[1], F_DUPFD, 100);
    break;
  case 2: if (!below(3) && type_of_socket(descriptor) != SOCK_DGRAM) CALL(shutdown(descriptor, how), "shutdown %d %d", descriptor, how); break;
  case 3: case 4: if (may_write(descriptor, size)) CALL(send(descriptor, any_text(), size, 0), "send %d %ld", descriptor, size); break;
  default: show_bytes(data, CALL(recv(descriptor, data, size, options), "recv %d %ld %d", descriptor, size, options)); break;
  }
}

// What each stream has done last. C requires a flush or a seek between a write and a read.
static enum { IDLE, READING, WRITING, PUSHED } directions[STREAMS];
static char memories[STREAMS][40];

static void open_stream(int i) {
  const char *name = below(2) ? ONE_OF(char *, "a", "b", "b") : any_name();
  const char *mode = ONE_OF(char *, "r", "r", "r", "w", "a", "r+", "r+", "w+", "a+", "wx", "re");
  static char buffers[STREAMS][5000];
  struct stat status;
  int descriptor = any_descriptor(), buffering = ANY(_IOFBF, _IOFBF, _IOLBF, _IONBF), size = ANY(0, 0, 16, 128, 1000, 5000);
  if (stat(name, &status) == 0 && !S_ISREG(status.st_mode)) return;
  if (streams[i]) {
    if (fileno(streams[i]) < 0 || directions[i] == PUSHED) return;
    if (is_type(fileno(streams[i]), S_IFREG) && !below(3)) name = NULL;
    if (CALL(freopen(name, mode, streams[i]) ? 0 : -1, "freopen %d %s %s", i, name ? name : "NULL", mode))
      fclose(streams[i]), streams[i] = NULL;
  } else switch (below(8)) {
  default: CALL((streams[i] = fopen(name, mode)) ? fileno(streams[i]) : -1, "fopen %d %s %s", i, name, mode); break;
  case 0: case 1: case 2:
    if (has_stream(descriptor) || fcntl(descriptor, F_GETFL) & O_PATH || is_type(descriptor, S_IFDIR)) return;
    CALL((streams[i] = fdopen(descriptor, mode)) ? 0 : -1, "fdopen %d %d %s", i, descriptor, mode);
    break;
  case 3:
    memcpy(memories[i], any_text(), 30), memories[i][below(30)] = 0;
    CALL((streams[i] = fmemopen(memories[i], 30, mode)) ? 0 : -1, "fmemopen %d %s", i, mode);
    return (void)(directions[i] = IDLE);
  }
  directions[i] = IDLE;
  if (streams[i] && below(2))
    CALL(setvbuf(streams[i], size ? buffers[i] : NULL, buffering, size), "setvbuf %d %d %d", i, buffering, size);
}

static void read_stream(int i) {
  FILE *stream = streams[i];
  long size = any_size(), number = 0;
  char *line = NULL, word[20] = "";
  size_t room = 0;
  int byte;
  if (directions[i] == WRITING && CALL(fflush(stream), "fflush %d", i)) return;
  if (directions[i] != PUSHED) directions[i] = READING;
  switch (below(8)) {
  case 0: CALL(getc(stream), "getc %d", i); break;
  case 1: case 2: show_bytes(data, CALL(fread(data, 1, size, stream), "fread %d %ld", i, size)); break;
  case 3: show_bytes(data, CALL(fgets(data, size + 1, stream) ? strlen(data) : -1, "fgets %d %ld", i, size + 1)); break;
  case 4: size = CALL(getline(&line, &room, stream), "getline %d", i), show_bytes(line, size), free(line); break;
  case 5: CALL(fscanf(stream, "%9ld%9[ 0-9]", &number, word), "fscanf %d", i), say("  %ld '%s'", number, word); break;
  case 6: if ((byte = CALL(getc(stream), "getc %d", i)) != EOF) CALL(ungetc(byte, stream), "ungetc %d %d", i, byte); break;
  case 7: if (CALL(getc(stream), "getc %d", i) != EOF) CALL(ungetc('#', stream), "ungetc %d #", i), directions[i] = PUSHED; break;
  }
}

static void write_stream(int i) {
  FILE *stream = streams[i];
  long size = any_size();
  if (!may_write(fileno(stream), size) || directions[i] == PUSHED) return;
  if (directions[i] == READING && CALL(fseek(stream, 0, SEEK_CUR), "fseek %d 0 %d", i, SEEK_CUR)) return;
  directions[i] = WRITING;
  switch (below(4)) {
  case 0: size = ANY('x', '\n'), CALL(putc(size, stream), "putc %d %ld", i, size); break;
  case 1: memcpy(data, any_text(), size), data[size] = 0, CALL(fputs(data, stream), "fputs %d %ld", i, size); break;
  default: CALL(fwrite(any_text(), 1, size, stream), "fwrite %d %ld", i, size); break;
  }
}

static void use_streams(void) {
  int i = below(STREAMS), origin = below(3), choice = below(16);
  long offset = any_offset();
  FILE *stream = streams[i];
  if (!stream || choice == 0) return open_stream(i);
  int descriptor = fileno(stream), has_offset = descriptor < 0 || is_type(descriptor, S_IFREG);
  switch (choice) {
  case 1:
    CALL(fclose(stream), "fclose %d", i), streams[i] = NULL;
    return show_bytes(memories[i], 40);
  case 2: case 3:
    if (directions[i] == PUSHED && (!has_offset || origin == SEEK_CUR)) return;
    if (!CALL(fseek(stream, offset, origin), "fseek %d %ld %d", i, offset, origin)) directions[i] = IDLE;
    break;
  // Versions of glibc differ in what a flush does after `ungetc`.
  case 4: if (directions[i] != PUSHED) CALL(fflush(stream), "fflush %d", i); break;
  case 5: CALL(ftell(stream), "ftell %d", i); break;
  case 6: say("clearerr %d", i), clearerr(stream); break;
  case 7: case 8: case 9: case 10: write_stream(i); break;
  default: read_stream(i); break;
  }
  say("  end %d, error %d, pending %zu, descriptor at %ld", feof(stream), ferror(stream), __fpending(stream),
      lseek(descriptor, 0, SEEK_CUR));
}

// The pages of each mapping, with their protections; -1 if one is unmapped.
static struct { char *start; int descriptor, is_shared, protections[PAGES]; long offset; } mappings[MAPPINGS];

static void map(int i) {
  int descriptor = below(4) ? any_descriptor() : -1, protection = ANY(PROT_NONE, PROT_READ, PROT_READ | PROT_WRITE, PROT_READ | PROT_WRITE);
  int flags = ANY(MAP_SHARED, MAP_SHARED, MAP_PRIVATE) | (descriptor == -1 ? MAP_ANONYMOUS : 0);
  long offset = ANY(0, 0, 0, PAGE, 1);
  struct stat one, other;
  // Two mappings of one file end a simulated run.
  if (mappings[!i].start && !fstat(descriptor, &one) && !fstat(mappings[!i].descriptor, &other) && one.st_ino == other.st_ino) return;
  char *start = mmap(NULL, PAGES * PAGE, protection, flags, descriptor, offset);
  say("mmap %d %d %x %d %ld: errno %d", i, protection, flags, descriptor, offset, start == MAP_FAILED ? errno : 0);
  if (start == MAP_FAILED) return;
  mappings[i].start = start, mappings[i].offset = offset, mappings[i].is_shared = flags & MAP_SHARED;
  mappings[i].descriptor = descriptor == -1 ? -1 : dup2(descriptor, 50 + i);
  for (int page = 0; page < PAGES; page++) mappings[i].protections[page] = protection;
}

static void use_mappings(void) {
  int i = below(MAPPINGS), page = below(1 + below(PAGES)), wanted = ANY(PROT_NONE, PROT_READ, PROT_READ | PROT_WRITE, PROT_READ | PROT_WRITE);
  if (!mappings[i].start) return map(i);
  int *protection = &mappings[i].protections[page], descriptor = mappings[i].descriptor;
  char *start = mappings[i].start + page * PAGE;
  long room = PAGE, at = below(2) ? below(20) : below(PAGE);
  struct stat status;
  if (*protection < 0) return;
  if (!fstat(descriptor, &status)) room = status.st_size - mappings[i].offset - page * PAGE;
  if (room > PAGE) room = PAGE;
  // POSIX leaves open whether a private page shows a change of its file.
  if (descriptor >= 0 && !mappings[i].is_shared && below(8)) wanted &= PROT_READ;
  switch (below(12)) {
  case 0: case 1: if (!CALL(mprotect(start, PAGE, wanted), "mprotect %d %d %d", i, page, wanted)) *protection = wanted; break;
  case 2: CALL(msync(start, PAGE, MS_ASYNC), "msync %d %d", i, page); break;
  case 3: CALL(madvise(start, PAGE, MADV_DONTNEED), "MADV_DONTNEED %d %d", i, page); break;
  case 4: if (page > 0) CALL(munmap(start, PAGE), "munmap %d %d", i, page), *protection = -1; break;
  case 5:
    for (page = 0; page < PAGES; page++)
      if (mappings[i].protections[page] >= 0) CALL(munmap(mappings[i].start + page * PAGE, PAGE), "munmap %d %d", i, page);
    mappings[i].start = NULL;
    break;
  case 6: case 7: case 8:
    if (*protection & PROT_WRITE && at < room) say("store %d %d %ld", i, page, at), start[at] = 'A' + below(26);
    break;
  default: if (*protection && room > 0) say("load %d %d", i, page), show_bytes(start, PAGE); break;
  }
}

static void processes(void);

static void (*const groups[])(void) = {opening, entries,     lookups,      attributes, directories,
                                       transfers, use_streams, use_mappings, channels,   processes};
static int weights[COUNT(groups)], total_weight;

static void make_call(void) {
  int group = 0;
  for (int rest = below(total_weight); rest >= weights[group]; group++) rest -= weights[group];
  groups[group]();
}

// A child makes a few calls while its parent waits.
static void processes(void) {
  static int is_child;
  int status, flushes = below(2);
  for (int i = 0; i < STREAMS; i++)
    if (streams[i] && directions[i] == PUSHED) return;
  if (is_child) return;
  say("fork");
  pid_t child = fork();
  if (child > 0) return waitpid(child, &status, 0), say("the child ends with %d", status);
  is_child = 1, state += 1;
  for (int count = below(6); count > 0; count--) make_call();
  for (int i = 0; i < STREAMS; i++) flushes &= !streams[i] || directions[i] != PUSHED;
  if (flushes) say("exit"), exit(0);
  _exit(0);
}

int main(int argc, char **argv) {
#ifdef NATIVE
  alarm(60);
  closefrom(FIRST);
#endif
  state = atol(argv[1]) * 0x9e3779b97f4a7c15;
  signal(SIGPIPE, SIG_IGN);
  umask(022);
  if (chdir("top") || !getcwd(top, sizeof top)) return 1;
  for (int i = 0; i < 250; i++) text[i] = i % 37 == 36 ? '\n' : i % 5 == 4 ? ' ' : '0' + i % 9;
  for (int i = 250; i < sizeof text; i += 250) memcpy(text + i, text, 250);
  for (int i = 0; i < COUNT(groups); i++) {
    int is_rare = groups[i] == directories || groups[i] == processes;
    weights[i] = groups[i] == opening ? 3 : below(2) * (is_rare ? 1 : groups[i] == use_streams ? 16 : 6);
    total_weight += weights[i];
  }
  for (int count = 0; count < CALLS; count++) make_call();
  _exit(0);
}
