// expect: FALSE
// run: --steplimit 500M
// output: violated queue_read: out-of-bounds write
// no-output: Question
// `read` may write one byte too many, but the run goes on if there is no input. The driver then calls
// `queue_free` twice, since `queue_copy` needs a second object. That cannot explain the earlier failure.
#include <stdlib.h>
#include <unistd.h>
struct queue { char *bytes; };
struct queue *queue_new(void) {
  struct queue *queue = malloc(sizeof *queue);
  if (!queue) return 0;
  queue->bytes = calloc(4, 1);
  if (!queue->bytes) { free(queue); return 0; }
  return queue;
}
void queue_free(struct queue **queue) { free((*queue)->bytes); free(*queue); *queue = 0; }
long queue_read(struct queue *queue) { return read(0, queue->bytes, 5); }
void queue_copy(struct queue *queue, struct queue *from) { queue->bytes[0] = from->bytes[0]; }
