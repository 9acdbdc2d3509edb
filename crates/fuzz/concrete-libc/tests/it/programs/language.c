#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>

struct point { short x; long y; };
struct flags { unsigned low : 3; signed middle : 5; unsigned high : 24; };
static const char *names[] = {"zero", "one", [5] = "five"};
static int calls;

static int next(void) { return ++calls; }
static struct point moved(struct point point, int by) { point.y += by; return point; }
static long factorial(int n) { return n ? n * factorial(n - 1) : 1; }

static double sum(int count, ...) {
  va_list list;
  double total = 0;
  va_start(list, count);
  while (count--) total += count % 2 ? va_arg(list, int) : va_arg(list, double);
  va_end(list);
  return total;
}

int main(int argc, char **argv) {
  // The order of evaluation is that of gcc.
  printf("%d %d %d\n", next(), next(), next());
  int cells[8] = {0};
  cells[next()] = next() + 1;
  printf("%d %d\n", cells[4], cells[5]);

  struct point point = moved((struct point){-3, 4}, argc);
  struct flags flags = {9, -argc, 1 << 23};
  union { float real; uint32_t bits; } pun = {-1.5f};
  printf("%d %ld %u %d %u %x\n", point.x, point.y, flags.low, flags.middle, flags.high, pun.bits);
  printf("%d %d %d %u %ld\n", -7 / argc, -8 % argc, -argc >> 1, -argc / 2u, (long)(int8_t)(argc * 30));
  printf("%g %d %lu %g\n", (float)argc / 3, (int)-2.9, (unsigned long)1e19, (double)UINT64_MAX);
  printf("%s %ld %g\n", names[5], factorial(20), sum(4, 1, 2.5, 3, 0.25));
  printf("%d %d %x\n", __builtin_popcount(argc), __builtin_clzl(argc), __builtin_bswap32(argc));

  int matrix[argc][3], (*get)(void) = next;
  for (int i = 0; i < argc; i++) matrix[i][2] = i * i;
  char *block = malloc(64), *aligned = (char *)(((uintptr_t)block + 17) & ~(uintptr_t)15);
  *aligned = 1;
  printf("%d %zu %td %d\n", matrix[argc - 1][2], sizeof matrix, aligned - block, get());
  switch (argc) {
  case 1 ... 5: puts("few"); break;
  case 7: puts("seven");
  default: puts("fell through");
  }
}
