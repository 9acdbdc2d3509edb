// SPDX-License-Identifier: Apache-2.0
// Models of the functions of <fcntl.h>, <unistd.h>, <sys/stat.h>, <sys/select.h> and <poll.h> that
// work on descriptors and paths. The only state of the system is which descriptors are open, and for
// what: each call may fail, and what it yields is an input.

// Sets `errno` for a system call that fails, and returns it. The default code is EINTR; 133 is the last one
// of Linux, which has neither 41 nor 58. EFAULT, which is 14, needs an invalid pointer.
int __any_error(void) {
  int input = __VERIFIER_nondet_uchar(), error = input >= 1 && input <= 133 ? input : 4;
  IF_USED(__errno_location) if (error == 14 || error == 41 || error == 58) __over_approximate("whether a call can fail with this 'errno'");
  __set_errno(error);
  return error;
}

// The result of a system call that fails.
int __failure(void) {
  __any_error();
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
  __clobber_errno();
  if (__VERIFIER_nondet_bool()) {
    int error = __any_error();
    IF_USED(__errno_location) __expect_error(file, error);
    return -1;
  }
  __expect_open(file);
  return 0;
}

// Rejects a counterexample in which an open descriptor gives EBADF, or a closed one another error.
void __expect_error(int file, int error) {
  if (error == 9 ? __is_open(file) : (*__closed_descriptors() & __descriptor_bit(file)) != 0)
    __over_approximate("whether a call can fail with this 'errno'");
}

// Rejects a counterexample in which a call that needs a file or a device succeeds on a socket.
void __expect_no_socket(int file) {
  if (__descriptor_byte(file) > 4) __over_approximate("whether a socket behaves like a file");
}

// Rejects a counterexample in which a descriptor is a terminal in one call, and none in another.
void __expect_terminal(int file, _Bool is_terminal) {
  static unsigned long long terminals, others;
  IF_USED(socket) if (is_terminal) __expect_no_socket(file);
  if (is_terminal) terminals |= __descriptor_bit(file);
  else others |= __descriptor_bit(file);
  if (terminals & others) __over_approximate("whether a descriptor is a terminal only at times");
}

// Rejects a counterexample unless a descriptor is known to be open. Proofs cover the others: the
// process may have inherited one, and a stream or code without a model may have taken its number.
void __expect_open(int file) {
  if (__is_open(file)) return;
  if (*__closed_descriptors() & __descriptor_bit(file)) __over_approximate("whether a closed descriptor is open again");
  else __over_approximate("whether a descriptor that the program has not opened is open");
}

_Bool __is_open(int file) { return file < 63 ? *__open_descriptors() >> file & 1 : __descriptor_entry(file); }

// The bit of a descriptor in the sets below. Those from 63 on share the last one.
unsigned long long __descriptor_bit(int file) { return 1ull << (file < 63 ? file : 63); }

// The descriptors below 63 that are open in a counterexample, including inherited ones. Proofs
// rely on neither this set nor the next.
unsigned long long *__open_descriptors(void) {
  static unsigned long long set = 7;
  return &set;
}

// The descriptors that the program has closed and not opened again. The last bit is never cleared.
unsigned long long *__closed_descriptors(void) {
  static unsigned long long set;
  return &set;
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

// The byte of a descriptor. It has the entry in its five low bits, the state of a socket in the next
// two, and the mark of messages in the highest.
unsigned __descriptor_byte(int file) {
  if (file >= 0 && file < 1024) return __descriptor_entries()[file];
  return file == *__high_descriptor() ? __descriptor_entries()[1024] : 0;
}

// The entry of a descriptor: 0 unless the program holds it open. Then it is the access to a file
// (1 for reading, 2 for writing, 3 for both), the size of a socket's addresses, or 4 if neither is known.
unsigned __descriptor_entry(int file) { return __descriptor_byte(file) % 32; }

// The state of a socket that the program has created: 1 if it needs a connection and has none, 2 if it
// is for datagrams and has no peer, 3 if it listens, and otherwise 0. Proofs do not rely on it.
unsigned __socket_state(int file) { return __descriptor_byte(file) / 32 % 4; }

// The mark of messages: 128 for a socket that transfers whole messages, such as datagrams, and otherwise 0.
unsigned __mark_of_messages(int file) { return __descriptor_byte(file) & 128; }

void __set_socket_state(int file, unsigned state) {
  unsigned entry = __descriptor_entry(file), mark = __mark_of_messages(file);
  if (entry) __descriptor_entries()[file < 1024 ? file : 1024] = entry + 32 * state + mark;
}

// Rejects a counterexample if a descriptor is a socket without a peer.
void __expect_peer(int file) {
  if (__socket_state(file)) __over_approximate("whether a socket is connected");
}

// Records that the program holds a descriptor open or, with the entry 0, that it has closed it.
void __set_descriptor_entry(int file, unsigned entry) {
  if (file < 0) return;
  IF_USED(CreatesMapping) __forget_file_size(file);
  if (file >= 1024) *__high_descriptor() = file;
  __descriptor_entries()[file < 1024 ? file : 1024] = entry;
  unsigned long long bit = __descriptor_bit(file);
  if (__held_descriptors() & bit) __over_approximate("which descriptor a stream holds");
  if (entry == 0) {
    *__open_descriptors() &= ~bit;
    *__closed_descriptors() |= bit;
  } else if (file < 63) {
    *__open_descriptors() |= bit;
    *__closed_descriptors() &= ~bit;
  }
}

// Whether code without a model has run, which may have closed and opened any descriptor.
_Bool *__descriptors_changed(void) {
  static _Bool have_changed;
  return &have_changed;
}

void __descriptors_any(void) {
  *__descriptors_changed() = 1;
  IF_USED(CreatesMapping) *__newer_file_size() = *__older_file_size() = 0;
}

// The position of the lowest bit that is 0. Unlike the builtins, this needs no multiplication.
unsigned __lowest_absent(unsigned long long set) {
  unsigned long long bit = ~set & (set + 1);
  return !!(bit & 0xaaaaaaaaaaaaaaaa) | !!(bit & 0xcccccccccccccccc) << 1 | !!(bit & 0xf0f0f0f0f0f0f0f0) << 2 |
         !!(bit & 0xff00ff00ff00ff00) << 3 | !!(bit & 0xffff0000ffff0000) << 4 | !!(bit & 0xffffffff00000000) << 5;
}

// Whether a descriptor is the lowest free one, if the process has inherited the unknown ones below it.
_Bool __may_be_lowest(int file) {
  unsigned long long bit = __descriptor_bit(file), below = file < 63 ? bit - 1 : ~0ull;
  return !(*__open_descriptors() & bit | *__closed_descriptors() & below);
}

// A new descriptor with this entry. The input 0 gives the lowest one that is not known to be open.
// A greater input skips descriptors, which the process has then inherited. Two inputs, which a search
// is unlikely to try, give those beyond the default limit of Linux and all the others.
int __descriptor(unsigned entry) {
  static unsigned next_untracked = 63;
  unsigned lowest = __lowest_absent(*__open_descriptors());
  if (lowest == 63) lowest = next_untracked;
  unsigned short distance = __VERIFIER_nondet_ushort();
  int file = (lowest + distance) % 1024;
  if (file < lowest || !__may_be_lowest(file)) file = lowest % 1024;
  if (distance == 54321) {
    __over_approximate("whether the process may have descriptors from 1024 on");
    file = __VERIFIER_nondet_int();
    __VERIFIER_assume(file >= 1024);
  } else if (distance == 43210 || file < lowest || !__may_be_lowest(file)) {
    __over_approximate("whether a new descriptor is the lowest one that is free");
    file = __VERIFIER_nondet_ushort() % 1024;
  }
  if (__descriptor_entry(file)) {
    __VERIFIER_assume(*__descriptors_changed());
    __over_approximate("which descriptors are open");
  }
  *__open_descriptors() |= __descriptor_bit(file) - 1;
  if (file >= 63) next_untracked = file + 1u;
  __set_descriptor_entry(file, entry);
  return file;
}

// The entry of a copy of an open descriptor.
unsigned __entry_of_copy(int file) {
  if (__socket_state(file)) __over_approximate("whether the copy of a socket is connected");
  unsigned entry = __descriptor_entry(file);
  IF_USED(socket) entry += __mark_of_messages(file);
  return entry ? entry : 4;
}

// Whether the program has looked at bytes with MSG_PEEK.
_Bool *__has_peeked(void) {
  static _Bool has_peeked;
  return &has_peeked;
}

// Rejects a counterexample that may receive those bytes again, since they are not kept.
void __expect_new_bytes(void) {
  if (*__has_peeked()) __over_approximate("whether the bytes are received that MSG_PEEK has shown");
}

// Rejects a counterexample with a datagram that is too long for the Internet protocols.
void __expect_length(int file, size_t length) {
  if (length > 65507 && __mark_of_messages(file) && __descriptor_entry(file) > 4) __over_approximate("whether a datagram exceeds the limit of its protocol");
}

// Stores at most `count` bytes from a descriptor. The caller has checked the buffer.
ssize_t __receive(int file, void *buffer, size_t count) {
  __touch(buffer, count);
  if (__status_of(file)) return -1;
  if (__descriptor_entry(file) == 2) __over_approximate("whether a descriptor is open for reading");
  if (__socket_state(file) != 2) __expect_peer(file);
  IF_USED(recv recvfrom) __expect_new_bytes();
  size_t length = __VERIFIER_nondet_size_t();
  if (length > count) length = count;
  IF_USED(socket) __expect_length(file, length);
  for (size_t i = 0; i < length; i++) ((char *)buffer)[i] = __VERIFIER_nondet_char();
  return length;
}

// Passes `count` bytes to a descriptor, or fewer but at least one. A datagram may have a `destination`.
ssize_t __transmit(int file, const void *buffer, size_t count, const void *destination) {
  __touch(buffer, count);
  if (__status_of(file)) return -1;
  if (__descriptor_entry(file) == 1) __over_approximate("whether a descriptor is open for writing");
  if (!destination || __socket_state(file) != 2) __expect_peer(file);
  size_t length = __VERIFIER_nondet_size_t();
  IF_USED(socket) __expect_length(file, count);
  IF_USED(socket) if (length > 0 && length < count && __mark_of_messages(file)) __over_approximate("whether a part of a datagram is sent");
  return length > 0 && length < count ? length : count;
}

// The descriptors on which the program has opened a file that was empty then. Proofs do not rely on them.
unsigned long long *__emptied_descriptors(void) {
  static unsigned long long set;
  return &set;
}

// Opens a file. O_RDONLY is 0, O_WRONLY is 1, O_EXCL is 0x80, O_TRUNC is 0x200, and O_TMPFILE has the bit 0x400000.
int __open_file(int flags) {
  if (__status()) return -1;
  if (flags & 0x400000) __over_approximate("whether a temporary file yields what the program has written to it");
  int access_mode = flags & 3;
  int file = __descriptor(access_mode < 2 ? access_mode + 1 : 3);
  IF_USED(lseek) if (flags & 0x280) *__emptied_descriptors() |= __descriptor_bit(file);
  return file;
}

int open(const char *path, int flags, ...) { return __open_file(flags); }

int openat(int directory, const char *path, int flags, ...) {
  int file = __open_file(flags);
  // An absolute path needs no directory, and AT_FDCWD is negative.
  if (file >= 0 && directory >= 0 && (file == directory || !__is_open(directory)))
    __over_approximate("whether 'openat' succeeds in a directory that is not open");
  return file;
}

int creat(const char *path, unsigned mode) { return __open_file(0x201); }

// Linux releases the descriptor even if the call fails.
int close(int file) {
  int status = __status_of(file);
  __set_descriptor_entry(file, 0);
  return status;
}

int dup(int file) { return __status_of(file) ? -1 : __descriptor(__entry_of_copy(file)); }

int dup2(int file, int copy) {
  if (__status_of(copy < 0 ? copy : file)) return -1;
  __set_descriptor_entry(copy, __entry_of_copy(file));
  return copy;
}

int pipe(int *ends) {
  if (__status()) return -1;
  int first = __descriptor(4), second = __descriptor(4);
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
  IF_USED(recv recvfrom) __expect_new_bytes();
  if (__descriptor_entry(0) == 2) __over_approximate("whether a descriptor is open for reading");
  size_t length = __VERIFIER_nondet_size_t();
  if (length > count) length = count;
  for (size_t i = 0; i < length; i++) ((char *)buffer)[i] = __VERIFIER_nondet_char();
  return length;
}

ssize_t pread(int file, void *buffer, size_t count, off_t offset) {
  IF_USED(socket) __expect_no_socket(file);
  return offset < 0 ? __failure() : __receive(file, buffer, count);
}

ssize_t write(int file, const void *buffer, size_t count) { return __transmit(file, buffer, count, 0); }

ssize_t pwrite(int file, const void *buffer, size_t count, off_t offset) {
  IF_USED(socket) __expect_no_socket(file);
  return offset < 0 ? __failure() : __transmit(file, buffer, count, 0);
}

// A size of a file or a position in it.
off_t __position(void) {
  int64_t position = __VERIFIER_nondet_longlong();
  return position & ~0ull >> (65 - 8 * sizeof(off_t));
}

off_t lseek(int file, off_t offset, int whence) {
  if (__status_of(file)) return -1;
  IF_USED(socket) __expect_no_socket(file);
  // Only the size of the file, for SEEK_END, is an input.
  if (whence != 0 && (whence != 2 || offset > 0)) __over_approximate("result of 'lseek' from the current position");
  if (whence == 2 && *__emptied_descriptors() & __descriptor_bit(file)) __over_approximate("the size of a file that the program has written");
  // Positions in some files, such as /proc/self/mem, may be negative.
  if (whence == 1 && __is_unusual()) return -1 - __position();
  if (whence != 0) {
    off_t position = __position();
    IF_USED(CreatesMapping) if (whence == 2 && offset == 0) __note_file_size(file, position);
    return position;
  }
  if (__VERIFIER_nondet_bool()) {
    __over_approximate("result of 'lseek' on a device");
    return offset < 0 && __is_unusual() ? offset : __position();
  }
  return offset < 0 ? __failure() : offset; // SEEK_SET
}

int fsync(int file) { return __status_of(file); }

int ftruncate(int file, off_t size) {
  if (size < 0) return __failure();
  if (__status_of(file)) return -1;
  IF_USED(socket) __expect_no_socket(file);
  if (__descriptor_entry(file) == 1) __over_approximate("whether a descriptor is open for writing");
  IF_USED(CreatesMapping) __cut_file(size), __note_file_size(file, size);
  return 0;
}

int truncate(const char *path, off_t size) {
  if (size < 0) return __failure();
  if (__status()) return -1;
  IF_USED(CreatesMapping) __cut_file(size);
  return 0;
}

int isatty(int file) {
  _Bool is_terminal = __status_of(file) == 0;
  if (file >= 0) __expect_terminal(file, is_terminal);
  return is_terminal;
}

int access(const char *path, int mode) { return __status(); }

// The result of a call that creates or removes an entry. A final slash or dot may rule out its success.
int __status_of_entry(void) {
  if (__status()) return -1;
  IF_USED(DIRECTORY_NAME) __over_approximate("whether a call can succeed on a path with a final slash or dot");
  return 0;
}

int unlink(const char *path) { return __status_of_entry(); }

int remove(const char *path) { return __status_of_entry(); }

int rename(const char *from, const char *to) { return __status_of_entry(); }

int mkdir(const char *path, unsigned mode) { return __status_of_entry(); }

int rmdir(const char *path) { return __status_of_entry(); }

int chdir(const char *path) { return __status(); }

int chmod(const char *path, unsigned mode) { return __status(); }

// The target is not terminated.
ssize_t readlink(const char *path, char *target, size_t size) {
  __touch(target, size);
  if (size == 0) return __failure();
  if (__status()) return -1;
  size_t length = __VERIFIER_nondet_size_t();
  if (length == 0 || length > size) length = size;
  if (length > 4095) __over_approximate("whether the target of a link has PATH_MAX bytes or more");
  for (size_t i = 0; i < length; i++) {
    char c = __VERIFIER_nondet_char();
    target[i] = c ? c : 'x';
  }
  return length;
}

// Makes a mode of Linux from any number. It has 16 bits, of which the highest 4 give one of seven types,
// by default a regular file (8). Only anonymous files, such as that of `eventfd`, have the type 0.
unsigned __file_mode(unsigned number) {
  unsigned type = number >> 12 & 15, permissions = number & 07777;
  if (number >> 12 == 54321) {
    __over_approximate("whether a file has no type");
    return permissions;
  }
  return (0x1556 >> type & 1 ? type : 8) << 12 | permissions;
}

// The greatest size of a file with this mode in a counterexample. Only regular files (8), directories (4)
// and symbolic links (10) have a size.
int64_t __greatest_size(unsigned mode) {
  unsigned type = mode >> 12;
  return type == 8 ? ~0ull >> 1 : type == 4 ? 1 << 30 : type == 10 ? 4095 : 0;
}

// Gives a counterexample sizes that Linux reports. Proofs cover all others too. The blocks have 512 bytes
// each, and the preferred size of a transfer is a power of two.
void __limit_sizes(struct stat *status) {
  int64_t greatest = __greatest_size(status->st_mode), transfer = status->st_blksize;
  _Bool is_too_large = status->st_size > greatest, has_too_many_blocks = status->st_blocks >= 1ll << 54;
  _Bool has_odd_transfer = (transfer < 512) | (transfer > 1 << 30) | (transfer & transfer - 1) != 0;
  if (!(is_too_large | has_too_many_blocks | has_odd_transfer)) return;
  if (__is_unusual()) {
    __over_approximate("whether a file has sizes that Linux does not report");
    return;
  }
  if (is_too_large) status->st_size = greatest;
  if (has_too_many_blocks) status->st_blocks = 0;
  if (has_odd_transfer) status->st_blksize = 4096;
}

// Stores the status of any file.
int __any_stat(struct stat *status) {
  __fill_stat(status);
  if (__is_glibc()) status->st_mode = __file_mode(status->st_mode);
  // Linux counts links, and the bytes of a block, in 32 bits.
  if (__is_glibc()) status->st_nlink &= 0xffffffff;
  if (__is_glibc()) status->st_blksize &= 0xffffffff;
  if (status->st_size < 0) status->st_size = 0;
  if (status->st_blocks < 0) status->st_blocks = 0;
  if (status->st_blksize <= 0) status->st_blksize = 4096;
  if (__is_glibc()) __limit_sizes(status);
  return 0;
}

// A descriptor is no symbolic link (10), and no directory (4) if it is open for writing. If the program has
// opened it, the program knows whether it is a socket (12).
int fstat(int file, struct stat *status) {
  if (__status_of(file)) return -1;
  __any_stat(status);
  IF_USED(CreatesMapping) __note_file_size(file, status->st_size);
  unsigned type = status->st_mode >> 12, kind = __descriptor_byte(file);
  _Bool is_socket = kind > 4, has_path = kind - 1 < 3, is_written = kind - 2 < 2;
  if (type == 10 | (type == 12 ? has_path : is_socket) | (type == 4 & is_written)) __over_approximate("whether a descriptor belongs to a file of this type");
  return 0;
}

int stat(const char *path, struct stat *status) {
  if (__status()) return -1;
  __any_stat(status);
  if (status->st_mode >> 12 == 10) __over_approximate("whether 'stat' ends at a symbolic link");
  return 0;
}

int lstat(const char *path, struct stat *status) { return __status() ? -1 : __any_stat(status); }

// Keeps the ready ones among the first `count` descriptors of a set, and returns their number.
int __ready(unsigned long *set, int count) {
  int bits = 8 * sizeof *set, ready = 0;
  for (int word = 0; set && word < count / bits + (count % bits > 0); word++) {
    // Linux ignores the words beyond its table of descriptors.
    if (word > 0 && __is_unusual()) {
      __over_approximate("whether the descriptors given to 'select' are open");
      break;
    }
    unsigned long asked = set[word];
    if (word == count / bits) asked &= (1ul << count % bits) - 1;
    unsigned long known = word < 64 / bits ? *__open_descriptors() >> word * bits : 0;
    if (asked & ~known) __over_approximate("whether the descriptors given to 'select' are open");
    unsigned long kept = asked & ~__VERIFIER_nondet_ulong();
    set[word] = kept;
    ready += __builtin_popcountl(kept);
  }
  return ready;
}

// Linux stores the time that is left. Without a timeout it waits until a descriptor is ready.
int select(int count, void *reading, void *writing, void *exceptional, struct timeval *timeout) {
  IF_USED(ModelReadsClock) uint64_t limit = timeout ? timeout->tv_sec * 1000000000ull + timeout->tv_usec * 1000ull : 0;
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
  if (ready == 0 && (timeout->tv_sec || timeout->tv_usec)) __over_approximate("whether 'select' times out with time left");
  IF_USED(ModelReadsClock) if (ready == 0) __note_sleep(limit);
  return ready;
}

// Rejects a counterexample unless `poll` reports POLLNVAL, which is 0x20, exactly for a closed descriptor.
void __expect_events(int file, int events) {
  if (!(events & 0x20)) __expect_open(file);
  else if (events != 0x20 || file >= 63 || !(*__closed_descriptors() & __descriptor_bit(file)))
    __over_approximate("whether 'poll' finds a descriptor closed");
}

// POLLERR, POLLHUP and POLLNVAL need not be asked for.
int poll(struct pollfd *files, unsigned long count, int timeout) {
  int ready = 0;
  if (__is_unusual()) {
    __over_approximate("whether a failing 'poll' stores events");
    return __failure();
  }
  for (unsigned long i = 0; i < count; i++) files[i].revents = 0;
  if (__status()) return -1;
  for (unsigned long i = 0; i < count; i++) {
    short events = __VERIFIER_nondet_short();
    if (files[i].fd < 0) continue;
    files[i].revents = events & (files[i].events | 0x38);
    __expect_events(files[i].fd, files[i].revents);
    if (files[i].revents) ready++;
  }
  IF_USED(ModelReadsClock) if (ready == 0 && timeout > 0) __note_sleep(timeout * 1000000ull);
  return ready > 0 || timeout >= 0 ? ready : __failure();
}
