// SPDX-License-Identifier: Apache-2.0
// What the generated calls need under Memcheck, in addition to runtime.c. Each difference is printed
// as exceptions.txt would list it:
//
//   inspects:FUNCTION         the call depends on bytes that its entry lets be uninitialised
//   ignores:FUNCTION.MEMBER   the call does not depend on a member that its entry requires
//   keeps:FUNCTION            the library still points to a place, and the entry does not say so
//   crashes:FUNCTION          the sample ends abnormally

#include <sys/syscall.h>
#include <valgrind/memcheck.h>

// The size of the block for a place, which exceeds all that the libraries allocate for themselves.
enum { PLACE_BLOCK = 1 << 21 };

// The required members are numbered from 1. This one stays undefined in the current run.
static int omitted_number;
static const char *omitted_name;
static int required_members;
static bool may_keep, depends_on_undefined_bytes;

static void *move_to_heap(struct place *place, const void *contents) {
  if (!contents) return NULL;
  place->start = malloc(PLACE_BLOCK);
  VALGRIND_MAKE_MEM_NOACCESS(place->start + ROOM, PLACE_BLOCK - ROOM);
  if (place->is_read) memcpy(place->start, contents, least(place->size, ROOM));
  return place->start;
}

static void undefine(const struct place *place) {
  if (place->start) VALGRIND_MAKE_MEM_UNDEFINED(place->start, place->size);
}

static void define_prefix(const struct place *place, size_t size) {
  if (place->start) VALGRIND_MAKE_MEM_DEFINED(place->start, (size_t)least(size, place->size));
}

static bool is_omitted(const char *member) {
  if (++required_members != omitted_number) return false;
  omitted_name = member;
  return true;
}

// Defines a member in each element of a place.
#define DEFINE_MEMBER(place, pointer, member, is_required)   \
  if (place.start && !(is_required && is_omitted(#member)))  \
    for (size_t i = 0; i < place.size / sizeof *pointer; i++) \
      VALGRIND_MAKE_MEM_DEFINED(&pointer[i].member, sizeof pointer[i].member)

static void define_socket_address(const struct place *place) {
  if (!place->start) return;
  define_prefix(place, sizeof(sa_family_t));
  bool has_filler = ((struct sockaddr *)place->start)->sa_family == AF_INET;
  define_prefix(place, has_filler ? offsetof(struct sockaddr_in, sin_zero) : ROOM);
}

// Makes a call, and notes whether it or its result depends on undefined bytes. Only the first word of
// the result counts, since a `long double` has padding.
#define OBSERVE(call)                                                                  \
  unsigned earlier_errors = VALGRIND_COUNT_ERRORS;                                     \
  __auto_type result = call;                                                           \
  VALGRIND_CHECK_MEM_IS_DEFINED(&result, (size_t)least(sizeof result, sizeof(void *))); \
  depends_on_undefined_bytes = VALGRIND_COUNT_ERRORS > earlier_errors

// Whether a place is still reachable after its sample has returned.
static bool is_any_place_kept(void) {
  unsigned long lost, pointed_into, reachable, suppressed;
  // This call overwrites any stale pointers in the registers.
  syscall(SYS_getpid, 0L, 0L, 0L, 0L, 0L, 0L);
  VALGRIND_DO_QUICK_LEAK_CHECK;
  VALGRIND_COUNT_LEAKS(lost, pointed_into, reachable, suppressed);
  // Some unrelated number often points into so large a block, so only its start counts.
  return reachable >= PLACE_BLOCK;
}

static void report_differences(const char *name) {
  if (omitted_name) {
    if (!depends_on_undefined_bytes) dprintf(report, "ignores:%s.%s\n", name, omitted_name);
    return;
  }
  if (depends_on_undefined_bytes) dprintf(report, "inspects:%s\n", name);
  if (!may_keep && is_any_place_kept()) dprintf(report, "keeps:%s\n", name);
}

static void try_under_memcheck(const char *name, void (*sample)(int, ...)) {
  enum { HAS_MORE_MEMBERS = 77 };
  for (omitted_number = 0;; omitted_number++) {
    if (fork() == 0) {
      enter_sandbox();
      sample(0);
      report_differences(name);
      _exit(omitted_number < required_members ? HAS_MORE_MEMBERS : 0);
    }
    int status;
    wait(&status);
    if (WIFEXITED(status) && WEXITSTATUS(status) == HAS_MORE_MEMBERS) continue;
    if (status != 0) dprintf(1, "crashes:%s\n", name);
    return;
  }
}
