// SPDX-License-Identifier: Apache-2.0
// Compares the definitions that cpa-loopabs emits with the C library, on short strings that end at a
// protected page. Some choices of a summary must give the library's result, or its invalid access.
#define _GNU_SOURCE
#include <ctype.h>
#include <setjmp.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

enum { PAGE = 1 << 16, MOST = 4, RETURNED = 0, BLOCKED, FAULTED };

static struct object { char *start, before[MOST], after[MOST]; size_t size; } objects[3];
static char *pages, *a, *b;
static size_t n;
static jmp_buf back;
static const unsigned char values[] = {0, 1, 2, 3, 4, 'a', 'A'};
static unsigned char choices[8];
static size_t chosen;

static struct object *object_of(const void *at) { return &objects[((char *)at - pages) / (2 * PAGE)]; }
size_t __CPROVER_OBJECT_SIZE(const void *at) { return object_of(at)->size; }
size_t __CPROVER_POINTER_OFFSET(const void *at) { return (char *)at - object_of(at)->start; }
_Bool __CPROVER_same_object(const void *p, const void *q) { return object_of(p) == object_of(q); }
unsigned long long __VERIFIER_nondet_ulonglong(void) { return values[choices[chosen++]]; }
int __VERIFIER_nondet_int(void) { return 0; }
// Of all contents, only those that the library has left can match.
void __CPROVER_havoc_object(void *at) { memcpy(object_of(at)->start, object_of(at)->after, object_of(at)->size); }
void block(void) { _longjmp(back, BLOCKED); }
static void fault(int signal) { _longjmp(back, FAULTED); }

static char *place(int index, size_t size) {
  objects[index].size = size;
  return objects[index].start = pages + (2 * index + 1) * PAGE - size;
}
void *allocate(size_t size) { return place(2, size); }

#define abort block
#define malloc allocate
#include "renamed.c"
#undef abort
#undef malloc

#define SIGN(x) ((order = (x)), (order > 0) - (order < 0))
#define COPY(x) strlen(x)
#define CASES(X)                                                                                  \
  X(, strlen, a) X(, strnlen, a, n) X(, memchr, a, *b, n) X(SIGN, memcmp, a, b, n)               \
  X(SIGN, strcmp, a, b) X(SIGN, strncmp, a, b, n) X(SIGN, strcasecmp, a, b)                      \
  X(SIGN, strncasecmp, a, b, n) X(, strchr, a, *b) X(, strrchr, a, *b) X(, strspn, a, b)         \
  X(, strcspn, a, b) X(, strpbrk, a, b) X(, strstr, a, b) X(, stpcpy, a, b) X(, strcpy, a, b)    \
  X(, strcat, a, b) X(, strncat, a, b, n) X(, strncpy, a, b, n) X(COPY, strdup, a)               \
  X(COPY, strndup, a, n)
#define DEFINE(result, name, ...)                                                                 \
  static long call_##name(int is_summary) {                                                       \
    int order;                                                                                    \
    return (long)result((is_summary ? our_##name : name)(__VA_ARGS__));                           \
  }
#define LIST(result, name, ...) {#name, call_##name},
CASES(DEFINE)
static const struct { const char *name; long (*call)(int); } functions[] = {CASES(LIST)};

static long result;
static int run(long (*call)(int), int is_summary) {
  for (int i = 0; i < 2; i++) memcpy(objects[i].start, objects[i].before, objects[i].size);
  chosen = 0;
  switch (_setjmp(back)) {
  case BLOCKED: return BLOCKED;
  case FAULTED: return FAULTED;
  }
  result = call(is_summary);
  return RETURNED;
}

static int has_same_memory(void) {
  return !memcmp(objects[0].start, objects[0].after, objects[0].size) &&
         !memcmp(objects[1].start, objects[1].after, objects[1].size);
}

// Whether a summary has an execution like that of the library, or an invalid access.
static int covers(long (*call)(int), int *returns) {
  int end = run(call, 0), has_fault = 0;
  long expected = result;
  for (int i = 0; i < 2; i++) memcpy(objects[i].after, objects[i].start, objects[i].size);
  memset(objects[2].after, 'a', MOST);
  size_t hints[3] = {rand() % MOST, rand() % MOST, rand() % MOST};
  memset(choices, 0, sizeof choices);
  for (;;) {
    memcpy(la_ends, hints, sizeof hints);
    int own = run(call, 1);
    has_fault |= own == FAULTED;
    if (own == RETURNED && end == RETURNED && result == expected && has_same_memory()) return ++*returns;
    while (chosen > 0 && ++choices[chosen - 1] == sizeof values) choices[--chosen] = 0;
    if (chosen == 0) return has_fault;
  }
}

#define CLASS(name) for (int c = -128; c < 256; c++) if (!our_##name(c) != !name(c)) return puts(#name), 1;

int main(void) {
  CLASS(isupper) CLASS(islower) CLASS(isalpha) CLASS(isdigit) CLASS(isxdigit) CLASS(isspace)
  CLASS(isprint) CLASS(isgraph) CLASS(isblank) CLASS(iscntrl) CLASS(ispunct) CLASS(isalnum)
  pages = mmap(0, 6 * PAGE, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  for (int i = 0; i < 3; i++) mprotect(pages + 2 * i * PAGE, PAGE, PROT_READ | PROT_WRITE);
  sigaction(SIGSEGV, &(struct sigaction){.sa_handler = fault, .sa_flags = SA_NODEFER}, 0);
  for (size_t f = 0; f < sizeof functions / sizeof *functions; f++) {
    int returns = 0;
    for (int round = 0; round < 400; round++) {
      for (int i = 0; i < 2; i++) {
        place(i, 1 + rand() % (MOST - 1));
        for (int j = 0; j < MOST; j++) objects[i].before[j] = "\0\0aA"[rand() % 4];
      }
      a = objects[0].start + rand() % 2 % objects[0].size;
      b = objects[1].start + rand() % 2 % objects[1].size;
      n = rand() % MOST;
      if (!covers(functions[f].call, &returns)) return printf("%s, round %d\n", functions[f].name, round), 1;
    }
    // A summary that always fails would cover everything.
    if (returns < 40) return printf("%s returns only %d times\n", functions[f].name, returns), 1;
  }
  return 0;
}
