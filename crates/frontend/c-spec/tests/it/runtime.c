// SPDX-License-Identifier: Apache-2.0
// What the generated calls need. Neither glibc nor the kernel is instrumented by AddressSanitizer,
// so each place ends at an inaccessible page and follows guard bytes, and one that is only read
// lies in read-only pages. The sanitizer tells which results are blocks of the heap, and which are
// freed.

#include <sanitizer/asan_interface.h>
#include <stdarg.h>
#include <stdbool.h>

int __sanitizer_get_ownership(const volatile void *);
size_t __sanitizer_get_allocated_size(const volatile void *);

// Holds every value of every integer type, so that sizes and conditions do not wrap around.
typedef __int128 integer;

enum { ROOM = 16384, GUARD = 0x5a, UNWRITTEN = 0xaa };

static const char *sample_name;
static int report;
// Whether this run passes null wherever the entry allows it.
static bool passes_null;
static bool has_optional_pointer;
// A sample sets this if it is meant to fail, or does so on some systems.
static bool may_fail;

static void expect(bool holds, const char *complaint) {
  const char *variant = passes_null ? " with null pointers" : "";
  if (!holds) dprintf(report, "%s%s: %s\n", sample_name, variant, complaint);
}

// Places

// What the clauses that apply to a call say of one pointer.
struct place {
  size_t size;
  bool is_read, is_written, is_required;
  char *start;
};

static void extend(struct place *place, integer size, bool reads, bool writes, bool is_required) {
  if (size > (integer)place->size) place->size = size;
  place->is_read |= reads;
  place->is_written |= writes;
  place->is_required |= is_required;
}

// Copies the contents of a sample to memory that allows exactly the accesses of the place.
static void *confine(struct place *place, const void *contents) {
  has_optional_pointer |= !place->is_required;
  if (!contents || (passes_null && !place->is_required)) return NULL;
  size_t page = getpagesize(), length = (place->size / page + 1) * page;
  char *pages = mmap(NULL, length + page, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  place->start = pages + length - place->size;
  memset(pages, GUARD, length);
  if (place->is_read) memcpy(place->start, contents, place->size);
  else memset(place->start, UNWRITTEN, place->size);
  mprotect(pages + length, page, PROT_NONE);
  if (!place->is_written) mprotect(pages, length, PROT_READ);
  return place->start;
}

static void check_guard(const struct place *place) {
  if (!place->start) return;
  const char *byte = place->start - 1;
  while (*byte == GUARD && (uintptr_t)byte % getpagesize()) byte--;
  expect(*byte == GUARD, "writes before a place");
}

static bool is_into(const struct place *place, const char *pointer) {
  return place->start && pointer >= place->start && pointer <= place->start + place->size;
}

// Strings and vectors, whose elements have `width` bytes

// The number of elements before the first that is zero, or `limit`.
static integer length_of(const char *start, size_t width, integer limit) {
  static const char zero[16];
  integer count = 0;
  while (start && count < limit && memcmp(start + count * width, zero, width)) count++;
  return count;
}

#define LENGTH(text, limit) length_of(text, sizeof *(text), limit)
#define IS_STRING(text, most) ((text) && LENGTH(text, (most) + 1) <= (most))

static integer least(integer left, integer right) { return left < right ? left : right; }

static bool is_vector(char **strings) {
  while (strings && *strings && IS_STRING(*strings, ROOM)) strings++;
  return strings && !*strings;
}

static inline bool is_block(const void *pointer, integer size) {
  return __sanitizer_get_ownership(pointer) && __sanitizer_get_allocated_size(pointer) >= size;
}

// State of the process

static unsigned open_descriptors(void) {
  unsigned set = 0;
  for (int file = 0; file < 32; file++) set |= (unsigned)(fcntl(file, F_GETFD) != -1) << file;
  return set;
}

static long time_zone(void) { return timezone + daylight + (long)tzname[0]; }

// Helpers of the samples

static void *blank(void) { return calloc(1, ROOM); }
static char *text_of(const char *text) { return strcpy(blank(), text); }
static wchar_t *wide_text_of(const wchar_t *text) { return wcscpy(blank(), text); }

// Fills an argument with a string of its own type of characters.
#define TEXT(argument, text) \
  (sizeof *(argument) == sizeof(wchar_t) ? memcpy(argument, L##text, sizeof L##text) \
                                         : memcpy(argument, text, sizeof text))

static int sample_file(void) { return open("file", O_RDWR); }
static FILE *sample_stream(void) { return fopen("file", "r+"); }
static locale_t sample_locale(void) { return newlocale(LC_ALL_MASK, "C", NULL); }
static int compare_bytes(const char *left, const char *right) { return *left - *right; }
static int do_nothing(void) { return 0; }

// One of a pair of sockets, at which a message has arrived.
static int sample_socket(void) {
  int ends[2];
  socketpair(AF_UNIX, SOCK_STREAM, 0, ends);
  write(ends[1], "a message of some length", 24);
  return ends[0];
}

// The master of a new pseudo-terminal.
static int sample_terminal(void) {
  int file = posix_openpt(O_RDWR | O_NOCTTY);
  may_fail = file < 0;
  return file;
}

// Fills in an address on the loopback interface, and returns its length.
static int loopback_address(void *address, int family) {
  if (family == AF_INET6) {
    *(struct sockaddr_in6 *)address = (struct sockaddr_in6){AF_INET6, .sin6_addr = in6addr_loopback};
    return sizeof(struct sockaddr_in6);
  }
  *(struct sockaddr_in *)address = (struct sockaddr_in){AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
  return sizeof(struct sockaddr_in);
}

static int datagram_socket(int family) {
  may_fail = true;
  return socket(family, SOCK_DGRAM, 0);
}

// Running

// Enters a new directory with a file, a link to it and an empty folder. The standard streams use
// files there.
static void enter_sandbox(void) {
  char name[] = "sample-XXXXXX";
  if (!mkdtemp(name) || chdir(name)) abort();
  report = fcntl(1, F_DUPFD, 100);
  int file = creat("file", 0600);
  dprintf(file, "12 ab\nand a second line\n");
  symlink("file", "link");
  mkdir("folder", 0700);
  dup2(sample_file(), 0);
  dup2(creat("output", 0600), 1);
  dup2(1, 2);
}

static void try_sample(const char *name, void (*sample)(int, ...)) {
  enum { NEEDS_SECOND_RUN = 77 };
  sample_name = name;
  report = 1;
  for (int run = 0; run < 2; run++) {
    passes_null = run == 1;
    if (fork() == 0) {
      enter_sandbox();
      sample(0);
      _exit(has_optional_pointer ? NEEDS_SECOND_RUN : 0);
    }
    int status;
    wait(&status);
    if (WIFEXITED(status) && WEXITSTATUS(status) == NEEDS_SECOND_RUN) continue;
    expect(status == 0, "ends abnormally");
    break;
  }
}
