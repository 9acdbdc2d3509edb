// expect: FALSE
#include <assert.h>
struct stream { int *out; int count; };
struct codec { int state; struct stream stream; };
void convert(struct stream *);
int main(void) {
  struct codec codec = {4, {0, 0}};
  convert(&codec.stream);
  assert(codec.stream.count == 0);
}
