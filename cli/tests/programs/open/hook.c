// expect: TRUE
// output: call 'count' only while one of them is running
#include <assert.h>
struct stream { int level; void (*progress)(void *, unsigned); void *context; };
void start(struct stream *), run(void);
static unsigned table[4], calls, limit = 3;
static void count(void *context, unsigned done) { calls = 1, table[done % 4] = done; }
int main(void) {
  struct stream stream = {0, count, 0};
  run();
  assert(calls == 0);
  start(&stream);
  run();
  assert(calls <= 1);
  return table[limit];
}
