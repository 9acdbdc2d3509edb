// SPDX-License-Identifier: Apache-2.0
// The loop writes a member array through a pointer.
#include <assert.h>
struct queue {
  int used;
  short items[4];
};
static void fill(struct queue *queue) {
  while (queue->used < 4) queue->items[queue->used++] = 7;
}

int main(void) {
  struct queue queue = {0};
  fill(&queue);
  assert(queue.items[2] == 0);
  return 0;
}
