// expect: UNKNOWN
// run: --preset absint --verbose
// output: unknown [assertion] `assert(calls == 0)`
// output: unknown [out-of-bounds-write] `table[done]`
#include <assert.h>
struct stream { int level; void (*progress)(void *, unsigned); };
void start(const struct stream *), run(void);
static unsigned table[4], calls;
static void count(void *context, unsigned done) { calls = 1, table[done] = 1; }
int main(void) {
  static const struct stream stream = {0, count};
  start(&stream);
  calls = 0;
  run();
  assert(calls == 0);
}
