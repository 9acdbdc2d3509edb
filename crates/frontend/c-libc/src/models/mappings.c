// SPDX-License-Identifier: Apache-2.0
// Models of `mmap` and `munmap`, with the constants of Linux. A mapping is an object of whole pages. It is
// zero if it is anonymous, and otherwise its contents are inputs. Where a mapping does not behave like an object
// of its own, the program gets an unknown pointer, so that the accesses to that mapping stay open.

// The bytes from the end of a mapping to that of its last page. No page has less than 4096 bytes.
size_t __rest_of_page(size_t length) { return -length & 4095; }

// The list of the mappings whose files the program may write to, as the link to its first element.
void **__changing_mappings(void) {
  static void *first;
  return &first;
}

void __add_changing_mapping(void *start) {
  __over_approximate("the contents of a mapping of a file that the program may also write to");
  struct mapping { void *next, *start; } *added = __new_object(sizeof *added, sizeof(void *));
  added->next = *__changing_mappings();
  added->start = start;
  *__changing_mappings() = added;
}

// The lowering calls this after each call that may write to a file.
void __change_mappings(void) {
  struct mapping { void *next, *start; };
  for (struct mapping *each = *__changing_mappings(); each; each = each->next) __change_object(each->start);
}

// Records a new mapping of a file. Returns whether a store to it may change an earlier mapping, or the
// other way round.
_Bool __may_share_pages(_Bool writes_through) {
  static _Bool has_mapping, has_writing_mapping;
  if (writes_through) has_writing_mapping = 1;
  _Bool may_share = has_mapping && has_writing_mapping;
  has_mapping = 1;
  return may_share;
}

// The two descriptors whose files have been measured last, each plus 1, and the sizes of those files.
unsigned *__newer_measured_file(void) {
  static unsigned file;
  return &file;
}

unsigned *__older_measured_file(void) {
  static unsigned file;
  return &file;
}

uint64_t *__newer_file_size(void) {
  static uint64_t size;
  return &size;
}

uint64_t *__older_file_size(void) {
  static uint64_t size;
  return &size;
}

void __note_file_size(int file, uint64_t size) {
  if (*__newer_measured_file() != file + 1u) {
    *__older_measured_file() = *__newer_measured_file();
    *__older_file_size() = *__newer_file_size();
  }
  *__newer_measured_file() = file + 1u;
  *__newer_file_size() = size;
}

// The descriptor is closed, or belongs to another file from now on.
void __forget_file_size(int file) {
  if (*__newer_measured_file() == file + 1u) *__newer_file_size() = 0;
  if (*__older_measured_file() == file + 1u) *__older_file_size() = 0;
}

// A size that the file of a descriptor is known to reach.
uint64_t __known_file_size(int file) {
  if (*__newer_measured_file() == file + 1u) return *__newer_file_size();
  return *__older_measured_file() == file + 1u ? *__older_file_size() : 0;
}

// The offset of the last page of the latest mapping of a file plus 1, and the greatest such size that
// an earlier mapping needs. Both are 0 without such a mapping.
uint64_t *__size_for_latest_mapping(void) {
  static uint64_t size;
  return &size;
}

uint64_t *__size_for_earlier_mappings(void) {
  static uint64_t size;
  return &size;
}

void **__latest_mapping(void) {
  static void *start;
  return &start;
}

// An access to a page that lies wholly beyond the end of its file raises SIGBUS.
void __note_mapped_file(void *start, int file, uint64_t offset, size_t length) {
  uint64_t size = __known_file_size(file), needed = offset + ((length - 1) & -4096ull) + 1;
  if (offset > size || length > size - offset && needed > size) __rely_on_long_file();
  IF_USED(ftruncate truncate) if (*__size_for_latest_mapping() > *__size_for_earlier_mappings()) *__size_for_earlier_mappings() = *__size_for_latest_mapping();
  IF_USED(ftruncate truncate) *__size_for_latest_mapping() = needed, *__latest_mapping() = start;
}

// Some file gets this size. It may be any of those that are mapped or measured.
void __cut_file(uint64_t size) {
  if (size < *__size_for_latest_mapping() || size < *__size_for_earlier_mappings()) __rely_on_long_file();
  if (size < *__newer_file_size()) *__newer_file_size() = size;
  if (size < *__older_file_size()) *__older_file_size() = size;
}

// Its call tells the analyses that another process may change the memory at unknown pointers.
void *__mapping_shared_with_child(void) { return __unknown_pointer("a shared mapping or file in a program that calls 'fork' or the like"); }

// Whether a child may write to a file whose descriptor has this entry. Even a private mapping shows that.
_Bool __may_child_write(unsigned access) {
  IF_USED(UNUSUAL_MAPPING) return 1;
  IF_USED(WritesThroughDescriptor) if (access != 1) return 1;
  return 0;
}

// The protection has PROT_READ (1) and PROT_WRITE (2). The flags have MAP_SHARED (1) or MAP_PRIVATE (2),
// MAP_FIXED (0x10), MAP_ANONYMOUS (0x20), MAP_GROWSDOWN (0x100), MAP_HUGETLB (0x40000) and
// MAP_FIXED_NOREPLACE (0x100000). The lowering also refuses a call with MAP_FIXED.
void *__map(size_t length, int protection, int flags, int file, int64_t offset) {
  _Bool is_anonymous = flags & 0x20, is_shared = flags & 1, is_writable = protection & 2;
  if (length == 0 || offset % 4096 != 0 || !(flags & 3)) {
    __set_errno(22); // EINVAL
    return (void *)-1;
  }
  if (is_anonymous ? __status() : __status_of(file)) return (void *)-1;
  if (length > (sizeof(size_t) > 4 ? 1ull << 47 : 0x7ffff000)) {
    if (sizeof(size_t) == 4 && length <= 0xfffff000 && __is_unusual()) {
      IF_USED(UNUSUAL_MAPPING) if (!is_anonymous) __may_share_pages(is_shared && is_writable);
      return __unknown_pointer("a mapping of half the address space or more");
    }
    __set_errno(12); // ENOMEM
    return (void *)-1;
  }
  size_t size = length + __rest_of_page(length);
  void *start;
  if (is_anonymous) {
    start = __new_storage(size, 4096);
    __clear(start, size);
  } else {
    unsigned access = __descriptor_entry(file);
    if (access == 2 || (access == 1 && is_shared && is_writable)) __over_approximate("whether a descriptor permits the protection of a mapping");
    if (is_writable) start = __new_storage(size, 4096);
    else start = __new_read_only_storage(size, 4096);
    __note_mapped_file(start, file, offset, length);
    IF_USED(WritesThroughDescriptor) if (access != 1) __add_changing_mapping(start);
    IF_USED(ANY_FORK clone) if (__may_child_write(access)) return __mapping_shared_with_child();
    IF_USED(shm_open) if (is_shared) return __unknown_pointer("a shared mapping in a program that calls 'shm_open'");
    IF_USED(UNUSUAL_MAPPING) if (__may_share_pages(is_shared && is_writable)) return __unknown_pointer("a shared mapping that writes to a file, beside another mapping of a file");
  }
  IF_USED(ANY_FORK clone) if (is_shared) return __mapping_shared_with_child();
  IF_USED(pkey_mprotect mremap) return __unknown_pointer("a mapping in a program that calls 'pkey_mprotect' or 'mremap'");
  IF_USED(mprotect) if (!is_writable) return __unknown_pointer("a mapping that 'mprotect' may make writable");
  IF_USED(UNUSUAL_MAPPING) if (flags & 0x140110) return __unknown_pointer("a mapping at a given address, of a stack or of huge pages");
  IF_USED(UNUSUAL_MAPPING) if (!is_writable && (is_anonymous || !(protection & 1))) return __unknown_pointer("a mapping without write access, and without a file or read access");
  return start;
}

void *mmap(void *hint, size_t length, int protection, int flags, int file, off_t offset) { return __map(length, protection, flags, file, offset); }

void *mmap64(void *hint, size_t length, int protection, int flags, int file, int64_t offset) { return __map(length, protection, flags, file, offset); }

// If only some pages are unmapped, proofs cover both that all are and that none is. The pages must lie
// within one object.
int munmap(void *start, size_t length) {
  if (length == 0 || start == (void *)-1) {
    __set_errno(22); // EINVAL
    return -1;
  }
  if (!start || !__is_whole_object(start, length + __rest_of_page(length))) {
    __over_approximate("result of 'munmap' for other pages than those of one mapping");
    if (__status()) return -1;
    if (!start) return 0;
    char last = ((char *)start)[length - 1];
    if (__VERIFIER_nondet_bool()) return 0;
  }
  IF_USED(ftruncate truncate) if (start == *__latest_mapping() && __is_whole_object(start, length + __rest_of_page(length))) *__size_for_latest_mapping() = 0, *__latest_mapping() = 0;
  __end_storage(start);
  return 0;
}
