// expect: TRUE
// run: --function last --max-len 4
// run: --function copy --max-len 4
// run: --function length --max-len 4
// run: --function skip --max-len 4
// run: --function trace --max-len 2
// run: --function count --max-len 6
// run: --function push --max-len 4 --checks default,leaks,uninitialized
// run: --function final --max-len 4
// run: --function name_of
// run: --function visit
// run: --function flags --checks all
// run: --function duplicate --max-len 4 --checks default,leaks
// run: --function old_style --max-len 4
// run: --function list --max-len 4
// run: --function next_byte
// output: is called once, in the initial state
// no-output: Warning
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static void last(const int *values, int n, int *result) { *result = n ? values[n - 1] : 0; }

void copy(void *to, const void *from, size_t size) { memcpy(to, from, size); }

size_t length(const char *text) { return strlen(text); }

void skip(const char **next, const char *end) {
  while (*next < end && **next == ' ') ++*next;
}

unsigned trace(int rows, int columns, unsigned table[rows][columns]) {
  return table[rows - 1][columns - 1];
}

struct node { struct node *next; int value; };
int count(const struct node *node) {
  int nodes = 0;
  for (; node; node = node->next) nodes++;
  return nodes;
}

struct stack { size_t size; short *items; size_t capacity; };
void push(struct stack *stack, short item) {
  if (stack->size != stack->capacity) stack->items[stack->size++] = item;
}

struct packet { const unsigned short length; unsigned char payload[]; };
int final(const struct packet *packet) {
  return packet->length ? packet->payload[packet->length - 1] : 0;
}

enum colour { RED, GREEN };
void name_of(enum colour colour, const char **name) {
  static const char *const names[] = {"red", "green"};
  *name = names[colour];
}

int visit(_Bool (*accept)(int, void *), void *context) {
  int results[2] = {4, 5};
  return results[accept(1, context)];
}

struct options { unsigned level : 2; int delta : 3; union { float ratio; int raw; }; _Bool on[2];
                 enum { SLOW = -1, FAST = 1 } speed; };
int flags(const struct options *options) {
  int table[4] = {0};
  return table[options->level] + table[options->on[1]] + options->delta + (options->raw & 1);
}

char *duplicate(const char *text) { return strdup(text); }

int old_style(bytes, size) unsigned char *bytes; int size; { return size ? bytes[size - 1] : 0; }

typedef int item;
int list(const item *item, size_t list) { return list ? item[list - 1] : 0; }

int next_byte(FILE *file) { return fgetc(file); }
