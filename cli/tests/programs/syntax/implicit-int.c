// expect: TRUE
#include <assert.h>
count; first = 3, *cursor; table[3];
*pointer; (*hook)();
static *hidden;
typedef number;
typedef void (*handler)(int);
static handler (current);
static enum { NONE };
struct pair { const left; volatile right : 2; };
one(), sum(a, b);
one() { return 1; }
sum(a, b) register a; register *b; { return a + *b; }
static __inline__ twice(const a) { return 2 * a; }
*same(a) int *a; { return a; }
char *nothing(a, b) { return 0; }
int (*choose(wide))() long long wide; { return sizeof wide == 8 ? one : 0; }
main() {
  auto i;
  register *p = &first;
  number n = 1;
  for (register k = 0; k < 2; k++) i = k;
  assert(i == 1 && !count && *same(p) == 3 && sizeof table == 3 * sizeof(int) && !current);
  assert(sum(1, &n) == twice(1) && !nothing(1, 2) && choose(1LL)() == 1 && (const)1.5 == 1);
}
