// expect: TRUE
// output: Found by: abstract interpretation
// Abstract interpretation knows the ranges, the copies and the terminators of large constant tables.
#include <assert.h>
#define X8(...) __VA_ARGS__, __VA_ARGS__, __VA_ARGS__, __VA_ARGS__, __VA_ARGS__, __VA_ARGS__, __VA_ARGS__, __VA_ARGS__
#define X512(...) X8(X8(X8(__VA_ARGS__)))
unsigned char __VERIFIER_nondet_uchar(void);
struct pair { int step, count; };

static const struct pair pairs[] = {X512({-2, 1}, {3, 2}, {1, 3}, {-1, 4}, {2, 5})};
static const char text[] = {X512('a', 'b', 'c', 'd', 'e', 'f', 'g', 'h', 'i'), 0};

int main(void) {
  int step = pairs[__VERIFIER_nondet_uchar()].step;
  assert(-2 <= step && step <= 3);
  struct pair any = pairs[__VERIFIER_nondet_uchar()], one = pairs[5];
  assert(any.count >= 1 && any.count <= 5 && one.step == -2);
  for (const char *at = text + __VERIFIER_nondet_uchar(); *at; at++) {}
}
