// SPDX-License-Identifier: Apache-2.0
// What the programs of `cargo xtask fuzz-invariants` have in common.
typedef __SIZE_TYPE__ size_t;
void *malloc(size_t), *calloc(size_t, size_t), *realloc(void *, size_t), free(void *);
void *memcpy(void *, const void *, size_t), *memmove(void *, const void *, size_t);
void *memset(void *, int, size_t), reach_error(void);
void qsort(void *, size_t, size_t, int (*)(const void *, const void *));
char *strcpy(char *, const char *), *strdup(const char *), *strchr(const char *, int);
size_t strlen(const char *);
long strtol(const char *, char **, int);
int snprintf(char *, size_t, const char *, ...);
void *mmap(void *, size_t, int, int, int, long);
int mprotect(void *, size_t, int);
unsigned __VERIFIER_nondet_uint(void);
_Bool __VERIFIER_nondet_bool(void);

struct node { struct node *next; unsigned value; };
struct vector { unsigned *items; int length, capacity; };
struct handler { void (*call)(int *); int *data; };
struct packet { char *data; union { unsigned size; unsigned short size_halves[2]; unsigned char size_bytes[4]; }; };
struct term { int kind; union { char *word; long count; struct term *head; char bytes[8]; }; };
struct record { int kind; char name[8]; int *cell; char tail[8]; int size; };

static struct packet shared_packet;
static struct record records[3];
static struct { char *at; } cursor;
static unsigned total, mode, table[8];
static int first_cell, second_cell, *pointers[2] = {&first_cell, &second_cell};
static struct node *last;

static void count(unsigned amount) { total += amount; }
static int pick(unsigned index) { return table[index & 7] & 15; }
static void put(char *text, int at) { text[at] = 9; }
static void clear(int *cell) { *cell = 0; }
static void increment(int *cell) { *cell = (*cell & 255) + 1; }
static void remember(int *cell) { total = *cell; }
static int descending(const void *a, const void *b) {
  return (*(const int *)a < *(const int *)b) - (*(const int *)a > *(const int *)b);
}

static void each(int *cells, int length, void (*visit)(int *)) {
  for (int i = 0; i < length; i++) visit(cells + i);
}

static int depth(int n, int *sum) {
  if (n == 0) return 0;
  increment(sum);
  return depth(n - 1, sum) + 1;
}

static int with_scratch(int *scratch, int value) {
  if (!scratch) scratch = __builtin_alloca(sizeof *scratch);
  pointers[1] = scratch;
  return *scratch = value;
}

static struct node *push(struct node *next, unsigned value) {
  struct node *node = malloc(sizeof *node);
  if (node) *node = (struct node){next, value};
  return node;
}

static void append(struct vector *vector, unsigned value) {
  if (vector->length == vector->capacity) {
    int capacity = vector->capacity ? 2 * vector->capacity : 2;
    unsigned *items = realloc(vector->items, capacity * sizeof *items);
    if (!items) return;
    vector->items = items;
    vector->capacity = capacity;
  }
  vector->items[vector->length++] = value;
}
