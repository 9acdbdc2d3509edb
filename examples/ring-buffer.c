// A ring buffer of any capacity, under any sequence of operations, has no undefined behaviour.
#include <stdbool.h>
#include <stdlib.h>

size_t nondet_size_t(void);
int nondet_int(void);
bool nondet_bool(void);

struct ring {
  int *slots;
  size_t capacity, head, count;
};

static bool ring_init(struct ring *ring, size_t capacity) {
  ring->slots = calloc(capacity, sizeof *ring->slots);
  ring->capacity = capacity;
  ring->head = ring->count = 0;
  return ring->slots != NULL;
}

static bool ring_push(struct ring *ring, int value) {
  if (ring->count == ring->capacity) return false;
  ring->slots[(ring->head + ring->count) % ring->capacity] = value;
  ring->count++;
  return true;
}

static bool ring_pop(struct ring *ring, int *value) {
  if (ring->count == 0) return false;
  *value = ring->slots[ring->head];
  if (++ring->head == ring->capacity) ring->head = 0;
  ring->count--;
  return true;
}

int main(void) {
  struct ring ring;
  size_t capacity = nondet_size_t();
  if (capacity == 0 || !ring_init(&ring, capacity)) return 1;
  while (nondet_bool()) {
    int value = nondet_int();
    if (nondet_bool()) ring_push(&ring, value);
    else ring_pop(&ring, &value);
  }
  free(ring.slots);
}
