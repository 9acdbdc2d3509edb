// SPDX-License-Identifier: Apache-2.0
// Models of the functions of <fcntl.h>, <unistd.h>, <sys/stat.h>, <sys/select.h> and <poll.h> that
// work on descriptors and paths. The only state of the system is which descriptors are open: each call
// may fail, and what it yields is an input.

// The result of a system call that fails. The default code is EINTR; 133 is the last one of Linux.
int __failure(void) {
  int error = __VERIFIER_nondet_uchar();
  __set_errno(error >= 1 && error <= 133 ? error : 4);
  return -1;
}

// The result of a system call that returns 0 unless it fails.
int __status(void) {
  __clobber_errno();
  return __VERIFIER_nondet_bool() ? __failure() : 0;
}

// The same for a call on a descriptor.
int __status_of(int file) {
  if (file < 0) {
    __set_errno(9); // EBADF
    return -1;
  }
  if (__status()) return -1;
  // A stream or code without a model may have taken its number.
  if (__descriptor_entry(file) == 1) __over_approximate("whether a closed descriptor is open again");
  return 0;
}

// The entries of the descriptors below 1024, and that of one other.
unsigned char *__descriptor_entries(void) {
  static unsigned char entries[1025];
  return entries;
}

// The descriptor to which the last entry belongs.
int *__high_descriptor(void) {
  static int file;
  return &file;
}

// The entry of a descriptor: 0 if nothing is known, and 1 if the program has closed it. If it holds
// it open, the size of its addresses if that is known, or else 2.
unsigned __descriptor_entry(int file) {
  if (file >= 0 && file < 1024) return __descriptor_entries()[file];
  return file == *__high_descriptor() ? __descriptor_entries()[1024] : 0;
}

void __set_descriptor_entry(int file, unsigned entry) {
  if (file < 0) return;
  if (file >= 1024) *__high_descriptor() = file;
  __descriptor_entries()[file < 1024 ? file : 1024] = entry;
}

// Whether code without a model has run, which may have closed and opened any descriptor.
_Bool *__descriptors_changed(void) {
  static _Bool have_changed;
  return &have_changed;
}

void __descriptors_any(void) { *__descriptors_changed() = 1; }

// A new descriptor. The input 0 gives the first one after the previous new one. One input, which a
// search is unlikely to try, gives those beyond the default limit of Linux.
int __descriptor(void) {
  static unsigned previous = 2;
  unsigned short distance = __VERIFIER_nondet_ushort();
  int file = previous = (previous + 1 + distance) % 1024;
  if (distance == 54321) {
    __over_approximate("whether the process may have descriptors from 1024 on");
    file = __VERIFIER_nondet_int();
    __VERIFIER_assume(file >= 1024);
  }
  if (__descriptor_entry(file) > 1) {
    __VERIFIER_assume(*__descriptors_changed());
    __over_approximate("which descriptors are open");
  }
  __set_descriptor_entry(file, 2);
  return file;
}

// Stores at most `count` bytes from a descriptor. The caller has checked the buffer.
ssize_t __receive(int file, void *buffer, size_t count) {
  __touch(buffer, count);
  if (__status_of(file)) return -1;
  size_t length = __VERIFIER_nondet_size_t();
  if (length > count) length = count;
  for (size_t i = 0; i < length; i++) ((char *)buffer)[i] = __VERIFIER_nondet_char();
  return length;
}

// Passes `count` bytes to a descriptor, or fewer but at least one.
ssize_t __transmit(int file, const void *buffer, size_t count) {
  __touch(buffer, count);
  if (__status_of(file)) return -1;
  size_t length = __VERIFIER_nondet_size_t();
  return length > 0 && length < count ? length : count;
}

int open(const char *path, int flags, ...) { return __status() ? -1 : __descriptor(); }

int openat(int directory, const char *path, int flags, ...) { return __status() ? -1 : __descriptor(); }

int creat(const char *path, unsigned mode) { return __status() ? -1 : __descriptor(); }

// Linux releases the descriptor even if the call fails.
int close(int file) {
  int status = __status_of(file);
  __set_descriptor_entry(file, 1);
  return status;
}

int dup(int file) { return __status_of(file) ? -1 : __descriptor(); }

int dup2(int file, int copy) {
  if (__status_of(copy < 0 ? copy : file)) return -1;
  __set_descriptor_entry(copy, 2);
  return copy;
}

int pipe(int *ends) {
  if (__status()) return -1;
  int first = __descriptor(), second = __descriptor();
  __VERIFIER_assume(first != second);
  ends[0] = first;
  ends[1] = second;
  __over_approximate("whether a pipe yields what the program has written to it");
  return 0;
}

// Unlike `__receive`, this may continue where `scanf` has stopped.
ssize_t read(int file, void *buffer, size_t count) {
  if (file != 0) return __receive(file, buffer, count);
  __touch(buffer, count);
  if (__status_of(0)) return -1;
  size_t length = __VERIFIER_nondet_size_t();
  if (length > count) length = count;
  for (size_t i = 0; i < length; i++) ((char *)buffer)[i] = __VERIFIER_nondet_char();
  return length;
}

ssize_t pread(int file, void *buffer, size_t count, off_t offset) {
  return offset < 0 ? __failure() : __receive(file, buffer, count);
}

ssize_t write(int file, const void *buffer, size_t count) { return __transmit(file, buffer, count); }

ssize_t pwrite(int file, const void *buffer, size_t count, off_t offset) {
  return offset < 0 ? __failure() : __transmit(file, buffer, count);
}

// A size of a file or a position in it.
off_t __position(void) {
  int64_t position = __VERIFIER_nondet_longlong();
  return position & ~0ull >> (65 - 8 * sizeof(off_t));
}

off_t lseek(int file, off_t offset, int whence) {
  if (__status_of(file)) return -1;
  // Only the size of the file, for SEEK_END, is an input.
  if (whence != 0 && (whence != 2 || offset > 0)) __over_approximate("result of 'lseek' from the current position");
  if (whence != 0) return __position();
  if (__VERIFIER_nondet_bool()) {
    __over_approximate("result of 'lseek' on a device");
    return __position();
  }
  return offset < 0 ? __failure() : offset; // SEEK_SET
}

int fsync(int file) { return __status_of(file); }

int ftruncate(int file, off_t size) { return size < 0 ? __failure() : __status_of(file); }

int isatty(int file) { return __status_of(file) == 0; }

int access(const char *path, int mode) { return __status(); }

int unlink(const char *path) { return __status(); }

int remove(const char *path) { return __status(); }

int rename(const char *from, const char *to) { return __status(); }

int mkdir(const char *path, unsigned mode) { return __status(); }

int rmdir(const char *path) { return __status(); }

int chdir(const char *path) { return __status(); }

int chmod(const char *path, unsigned mode) { return __status(); }

// The target is not terminated.
ssize_t readlink(const char *path, char *target, size_t size) {
  __touch(target, size);
  if (size == 0) return __failure();
  if (__status()) return -1;
  size_t length = __VERIFIER_nondet_size_t();
  if (length == 0 || length > size) length = size;
  for (size_t i = 0; i < length; i++) {
    char c = __VERIFIER_nondet_char();
    target[i] = c ? c : 'x';
  }
  return length;
}

// Stores the status of any file.
int __any_stat(struct stat *status) {
  __fill_stat(status);
  if (status->st_size < 0) status->st_size = 0;
  if (status->st_blocks < 0) status->st_blocks = 0;
  if (status->st_blksize <= 0) status->st_blksize = 4096;
  return 0;
}

int fstat(int file, struct stat *status) { return __status_of(file) ? -1 : __any_stat(status); }

int stat(const char *path, struct stat *status) { return __status() ? -1 : __any_stat(status); }

int lstat(const char *path, struct stat *status) { return __status() ? -1 : __any_stat(status); }

// Keeps the ready ones among the first `count` descriptors of a set, and returns their number.
int __ready(unsigned long *set, int count) {
  int bits = 8 * sizeof *set, ready = 0;
  for (int word = 0; set && word < count / bits + (count % bits > 0); word++) {
    unsigned long kept = set[word] & ~__VERIFIER_nondet_ulong();
    if (word == count / bits) kept &= (1ul << count % bits) - 1;
    set[word] = kept;
    ready += __builtin_popcountl(kept);
  }
  return ready;
}

// Linux stores the time that is left. Without a timeout it waits until a descriptor is ready.
int select(int count, void *reading, void *writing, void *exceptional, struct timeval *timeout) {
  if (timeout) {
    unsigned long long seconds = __VERIFIER_nondet_ulonglong();
    uint32_t microseconds = __VERIFIER_nondet_u32() % 1000000;
    if (timeout->tv_sec < 0 || timeout->tv_usec < 0) return __failure();
    unsigned long long most = 0ull + timeout->tv_sec + timeout->tv_usec / 1000000;
    if (seconds > most) seconds = most;
    if (seconds == most && microseconds > timeout->tv_usec) microseconds = 0;
    timeout->tv_sec = seconds;
    timeout->tv_usec = microseconds;
  }
  if (count < 0) return __failure();
  if (__status()) return -1;
  int ready = __ready(reading, count);
  ready += __ready(writing, count);
  ready += __ready(exceptional, count);
  __VERIFIER_assume(ready > 0 || timeout);
  return ready;
}

// POLLERR, POLLHUP and POLLNVAL need not be asked for.
int poll(struct pollfd *files, unsigned long count, int timeout) {
  int ready = 0;
  for (unsigned long i = 0; i < count; i++) files[i].revents = 0;
  if (__status()) return -1;
  for (unsigned long i = 0; i < count; i++) {
    short events = __VERIFIER_nondet_short();
    if (files[i].fd >= 0) files[i].revents = events & (files[i].events | 0x38);
    if (files[i].revents) ready++;
  }
  return ready > 0 || timeout >= 0 ? ready : __failure();
}
