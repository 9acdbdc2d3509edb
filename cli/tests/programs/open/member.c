// expect: TRUE
#include <assert.h>
struct stream { const int *in; int *out; int count; };
struct codec { int *other; struct stream stream; int state; };
void convert(struct stream *);
int main(void) {
  int in = 1, out = 2, other = 3;
  struct codec codec = {&other, {&in, &out, 0}, 4};
  convert(&codec.stream);
  assert(in == 1 && *codec.other == 3 && codec.state == 4);
}
