// expect: UNKNOWN
// output: may call 'fail'
#include <assert.h>
#include <stdint.h>
struct request { int kind; uintptr_t handler; };
void submit(const struct request *);
static void fail(void) { assert(0); }
int main(void) {
  struct request request = {1, (uintptr_t)fail};
  submit(&request);
}
