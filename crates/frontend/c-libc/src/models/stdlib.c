// SPDX-License-Identifier: Apache-2.0
// Models of <stdlib.h> and <inttypes.h>. Allocation, `div` and `exit` are in the lowering.

int abs(int x) { return x < 0 ? -x : x; }

long labs(long x) { return x < 0 ? -x : x; }

long long llabs(long long x) { return x < 0 ? -x : x; }

int64_t imaxabs(int64_t x) { return x < 0 ? -x : x; }

// C leaves the sequence open, so each value is an input. RAND_MAX is at least 32767.
int rand(void) {
  int value = __VERIFIER_nondet_int() & (~0u >> 1);
  if (!__is_glibc() && value > 32767) __over_approximate("whether RAND_MAX exceeds 32767");
  return value;
}

// The sequence may repeat after a second seed, or after 1, which is the initial one.
void srand(unsigned seed) {
  static _Bool is_seeded;
  if (is_seeded || seed == 1) __over_approximate("whether 'rand' repeats its sequence");
  is_seeded = 1;
}

void srandom(unsigned seed) { srand(seed); }

// The sequence may repeat unless each call continues the previous one. In a counterexample the state
// is a counter, so that it does not recur.
int rand_r(unsigned *seed) {
  static _Bool has_run;
  static unsigned latest;
  if (has_run && *seed != latest) __over_approximate("whether 'rand_r' repeats its sequence");
  int value = rand();
  ++*seed;
  if (__is_unusual()) {
    __over_approximate("whether 'rand_r' repeats its sequence");
    *seed = __VERIFIER_nondet_uint();
  }
  latest = *seed;
  has_run = 1;
  return value;
}

long random(void) { return (sizeof(int) < 4 ? __VERIFIER_nondet_long() : __VERIFIER_nondet_int()) & 0x7fffffff; }

void *reallocarray(void *old, size_t count, size_t size) {
  return realloc(old, size && count > ~(size_t)0 / size ? ~(size_t)0 : count * size);
}

int posix_memalign(void **result, size_t alignment, size_t size) {
  if (alignment < sizeof(void *) || (alignment & (alignment - 1))) return 22; // EINVAL
  void *object = memalign(alignment, size);
  if (!object) return 12; // ENOMEM
  *result = object;
  return 0;
}

int atoi(const char *text) { return strtol(text, 0, 10); }

long atol(const char *text) { return strtol(text, 0, 10); }

long long atoll(const char *text) { return strtoll(text, 0, 10); }

long strtol(const char *text, char **end, int base) {
  unsigned long most = ~0ul >> 1;
  return __number_char(text, end, base, most, most + 1ull);
}

long long strtoll(const char *text, char **end, int base) {
  unsigned long long most = ~0ull >> 1;
  return __number_char(text, end, base, most, most + 1);
}

unsigned long strtoul(const char *text, char **end, int base) { return __number_char(text, end, base, ~0ul, ~0ul); }

unsigned long long strtoull(const char *text, char **end, int base) { return __number_char(text, end, base, ~0ull, ~0ull); }

int64_t strtoimax(const char *text, char **end, int base) { return strtoll(text, end, base); }

uint64_t strtoumax(const char *text, char **end, int base) { return strtoull(text, end, base); }

double strtod(const char *text, char **end) { return __real_number(text, end, 0); }

float strtof(const char *text, char **end) { return __real_number(text, end, 1); }

double atof(const char *text) { return strtod(text, 0); }

// Registers a handler of `exit` or `quick_exit`, or runs those in reverse order of registration.
// A handler of `on_exit` is given as `other`, with its `argument`.
static void __at_exit(int quick, int run, void (*handler)(void), void (*other)(int, void *), void *argument) {
  static struct entry { struct entry *next; void (*handler)(void), (*other)(int, void *); void *argument; } *latest[2];
  struct entry *entry;
  if (!run) {
    entry = __new_object(sizeof *entry, sizeof(void *));
    entry->next = latest[quick];
    entry->handler = handler;
    IF_USED(on_exit) entry->other = other, entry->argument = argument;
    latest[quick] = entry;
    return;
  }
  while ((entry = latest[quick])) {
    latest[quick] = entry->next;
    IF_USED(on_exit) if (entry->other) { entry->other(__unmodelled_int(), entry->argument); continue; }
    entry->handler();
  }
}

int atexit(void (*handler)(void)) {
  __at_exit(0, 0, handler, 0, 0);
  return 0;
}

int on_exit(void (*handler)(int, void *), void *argument) {
  __at_exit(0, 0, 0, handler, argument);
  return 0;
}

void __run_exit_handlers(void) { __at_exit(0, 1, 0, 0, 0); }

int at_quick_exit(void (*handler)(void)) {
  __at_exit(1, 0, handler, 0, 0);
  return 0;
}

void __run_quick_exit_handlers(void) { __at_exit(1, 1, 0, 0, 0); }

// Insertion sort. The order of elements that compare equal is unspecified; it cannot be observed
// if they are bytewise equal. Another algorithm may compare any two elements, so the checks in the
// comparator see all pairs.
void qsort(void *base, size_t count, size_t size, int (*compare)(const void *, const void *)) {
  char *first = base;
  if (__has_checks())
    for (size_t i = 0; i < count; i++)
      for (size_t j = 0; j < count; j++)
        if (i != j) compare(first + i * size, first + j * size);
  for (size_t i = 1; i < count; i++) {
    for (size_t j = i; j > 0; j--) {
      char *left = first + (j - 1) * size;
      char *right = left + size;
      int order = compare(left, right);
      if (order < 0) break;
      if (order == 0 && (!memcmp(left, right, size) || !__unmodelled_bool())) break;
      __qsort_exchange(left, right, size);
    }
  }
}

// The same for elements of the size of an integer type.
void __qsort_BYTES(void *base, size_t count, int (*compare)(const void *, const void *)) {
  uintBITS_t *a = base;
  if (__has_checks())
    for (size_t i = 0; i < count; i++)
      for (size_t j = 0; j < count; j++)
        if (i != j) compare(a + i, a + j);
  for (size_t i = 1; i < count; i++) {
    for (size_t j = i; j > 0; j--) {
      int order = compare(a + j - 1, a + j);
      if (order < 0) break;
      if (order == 0 && (a[j - 1] == a[j] || !__unmodelled_bool())) break;
      uintBITS_t element = a[j];
      a[j] = a[j - 1];
      a[j - 1] = element;
    }
  }
}

// If the array is too short, this fails before it has moved a part of an element.
void __qsort_exchange(char *left, char *right, size_t size) {
  if (size == 0) return;
  char first = left[0], last = left[size - 1];
  first = right[0], last = right[size - 1];
  __qsort_exchange_bytes(left, right, size);
}

void __qsort_exchange_bytes(char *left, char *right, size_t size) {
  for (size_t k = 0; k < size; k++) {
    char byte = left[k];
    left[k] = right[k];
    right[k] = byte;
  }
}

// Stands for `qsort` if the comparator has side effects: any sequence of comparisons and exchanges.
void __any_order_qsort(void *base, size_t count, size_t size, int (*compare)(const void *, const void *)) {
  if (count < 2) return;
  __over_approximate("the sequence in which 'qsort' calls a comparator that has side effects");
  while (__unmodelled_int()) {
    size_t i = __unmodelled_size_t(), j = __unmodelled_size_t();
    if (i >= count || j >= count) continue;
    char *left = (char *)base + i * size;
    char *right = (char *)base + j * size;
    if (__unmodelled_int()) {
      compare(left, right);
      continue;
    }
    __qsort_exchange(left, right, size);
  }
}

// The same for elements of the size of an integer type.
void __any_order_qsort_BYTES(void *base, size_t count, int (*compare)(const void *, const void *)) {
  uintBITS_t *a = base;
  if (count < 2) return;
  __over_approximate("the sequence in which 'qsort' calls a comparator that has side effects");
  while (__unmodelled_int()) {
    size_t i = __unmodelled_size_t(), j = __unmodelled_size_t();
    if (i >= count || j >= count) continue;
    if (__unmodelled_int()) {
      compare(a + i, a + j);
      continue;
    }
    uintBITS_t element = a[i];
    a[i] = a[j];
    a[j] = element;
  }
}

// Stands for `bsearch` if the comparator has side effects: any sequence of comparisons.
void *__any_order_bsearch(const void *key, const void *base, size_t count, size_t size, int (*compare)(const void *, const void *)) {
  if (count == 0) return 0;
  __over_approximate("the sequence in which 'bsearch' calls a comparator that has side effects");
  void *found = 0;
  while (__unmodelled_int()) {
    size_t i = __unmodelled_size_t();
    if (i >= count) continue;
    void *element = (char *)base + i * size;
    if (compare(key, element) == 0 && __unmodelled_int()) found = element;
  }
  return found;
}

// Finds any one of the elements that equal the key.
void *bsearch(const void *key, const void *base, size_t count, size_t size, int (*compare)(const void *, const void *)) {
  const char *first = base;
  size_t low = 0, high = count;
  while (low < high) {
    size_t middle = low + (high - low) / 2;
    int order = compare(key, first + middle * size);
    if (order < 0) {
      high = middle;
    } else if (order > 0) {
      low = middle + 1;
    } else {
      while (middle > low && compare(key, first + (middle - 1) * size) == 0 && __unmodelled_bool()) middle--;
      while (middle + 1 < high && compare(key, first + (middle + 1) * size) == 0 && __unmodelled_bool()) middle++;
      return (void *)(first + middle * size);
    }
  }
  return 0;
}
