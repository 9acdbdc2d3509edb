// SPDX-License-Identifier: Apache-2.0
// Models of <dirent.h>, `getcwd` and `realpath`. Names are inputs. A `DIR` is an object on the heap with
// two words: its descriptor, and a pointer to the latest entry.

void *__new_directory(void) {
  void **directory = malloc(2 * sizeof(void *));
  if (directory) directory[1] = 0;
  return directory;
}

void *opendir(const char *path) {
  int file = __open_file(0);
  if (file < 0) return 0;
  int *directory = __new_directory();
  if (directory) *directory = file;
  else __set_descriptor_entry(file, 0);
  return directory;
}

void *fdopendir(int file) {
  if (__status_of(file)) return 0;
  if (__descriptor_entry(file) > 1) __over_approximate("whether a descriptor is that of a directory");
  int *directory = __new_directory();
  if (directory) *directory = file;
  return directory;
}

int dirfd(void *directory) {
  __touch(directory, sizeof(int));
  return *(int *)directory;
}

// The entries that follow are inputs in any case.
void rewinddir(void *directory) { dirfd(directory); }

int closedir(void *directory) {
  if (!directory) {
    __set_errno(22); // EINVAL
    return -1;
  }
  int file = *(int *)directory;
  void *entry = ((void **)directory)[1];
  if (entry) __end_storage(entry);
  free(directory);
  return close(file);
}

// Whether a name is `.` or `..`.
_Bool __is_dots(const unsigned char *name, size_t length) { return length <= 2 && name[0] == '.' && name[length - 1] == '.'; }

// The next entry. Its members are the inode and the position, which stay inputs, the length of the
// record, the type, and the name at the offset `header`. glibc hands out records of the kernel, which
// have no room after their name but padding. That matters only at the end of its buffer.
void *__next_entry(void **directory, size_t header) {
  char *previous = directory[1];
  _Bool is_at_end_of_buffer = __is_unusual();
  if (is_at_end_of_buffer) {
    __over_approximate("whether a directory entry outlasts the next 'readdir', and has the size of its type");
    if (previous) __end_storage(previous);
  }
  if (!__VERIFIER_nondet_bool()) {
    if (__VERIFIER_nondet_bool()) __failure();
    return 0;
  }
  size_t length = __VERIFIER_nondet_uchar();
  if (length == 0) length = 1;
  size_t used = header + length + 1, size = is_at_end_of_buffer ? used : header + 256 + (-header & 7);
  char *entry = __new_storage(size, 8);
  unsigned char *name = (unsigned char *)entry + header;
  for (size_t i = 0; i < length; i++) {
    unsigned char c = __VERIFIER_nondet_uchar();
    if (c == 0 || c == '/') c = 'x';
    name[i] = c;
  }
  // The types are 1 and the even numbers below 16. DT_UNKNOWN is 0, and DT_DIR is 4.
  unsigned char type = __VERIFIER_nondet_uchar() & 15;
  if ((type != 1 && type & 1) || (type != 4 && __is_dots(name, length))) type = 0;
  name[-1] = type;
  *(uint16_t *)(name - 3) = used + (-used & 7);
  entry[size - 1] = 0;
  // Abstract interpretation takes the zero that is stored last for the end of the name.
  name[length] = 0;
  directory[1] = entry;
  return entry;
}

struct dirent *readdir(void *directory) { return __next_entry(directory, __builtin_offsetof(struct dirent, d_name)); }

struct dirent64 *readdir64(void *directory) { return __next_entry(directory, __builtin_offsetof(struct dirent64, d_name)); }

// Stores an absolute path of `length` characters, at least one. Each of its components has from 1 to 255
// characters, and is neither `.` nor `..`.
void __store_path(char *path, size_t length) {
  size_t characters = 0, dots = 0;
  path[0] = '/';
  for (size_t i = 1; i < length; i++) {
    unsigned char c = __VERIFIER_nondet_uchar();
    if (characters == 255) c = '/';
    else if (!c) c = 'x';
    ((unsigned char *)path)[i] = c;
    if (c != '/') characters++;
    if (c == '.') dots++;
    if (c == '/' || i + 1 == length) __VERIFIER_assume(characters > dots || dots > 2);
    if (c == '/') {
      __VERIFIER_assume(i + 1 < length);
      characters = dots = 0;
    }
  }
  path[length] = 0;
}

// A function that fails to find a path may leave parts of it in the buffer.
void __abandon_path(char *buffer, size_t size) {
  if (!buffer || !__is_unusual()) return;
  __over_approximate("whether a failing search for a path writes to its buffer");
  for (size_t i = 0; i < size; i++) buffer[i] = __VERIFIER_nondet_char();
}

// Without a buffer glibc allocates one: of `size` bytes or, if that is 0, of as many as it takes.
char *getcwd(char *buffer, size_t size) {
  if (buffer && size == 0) {
    __set_errno(22); // EINVAL
    return 0;
  }
  if (buffer) __touch(buffer, size);
  size_t length = __any_length();
  if (length == 0) length = 1;
  if (__status()) {
    __abandon_path(buffer, size);
    return 0;
  }
  if (size > 0 && length >= size) {
    __set_errno(34); // ERANGE
    __abandon_path(buffer, size);
    return 0;
  }
  if (!buffer) buffer = malloc(size > 0 ? size : length + 1);
  if (buffer) __store_path(buffer, length);
  return buffer;
}

// A buffer must have PATH_MAX bytes, which is 4096. A symbolic link may lead anywhere.
char *realpath(const char *path, char *buffer) {
  if (!path) {
    __set_errno(22); // EINVAL
    return 0;
  }
  if (__status()) {
    __abandon_path(buffer, 4096);
    return 0;
  }
  size_t length = __VERIFIER_nondet_ushort() % 4096;
  if (!buffer && __is_unusual()) {
    __over_approximate("whether 'realpath' allocates a path that is longer than PATH_MAX");
    length = __any_length();
  }
  if (length == 0) length = 1;
  if (!buffer) buffer = malloc(length + 1);
  if (buffer) __store_path(buffer, length);
  return buffer;
}
