// expect: UNKNOWN
// run: --verbose --steplimit 1G
// output: may change
// no-output: proved [assertion]
#include <assert.h>
#include <stdint.h>
struct request { uintptr_t address; };
struct holder { int *pointer; };
union either { const int *in; int *out; };
struct closure { void (*done)(void *, int); void *context; };
struct base { int kind; };
struct derived { struct base base; int *pointer; };
union word { int *pointer; uintptr_t bits; };
void grow(struct base *), use_word(const uintptr_t *);
void submit(const struct request *), send_bytes(const char *), use(const union either *);
void finish(const struct closure *), use_all(int *const *);
int choice(void);
int main(void) {
  int a = 0, b = 0, c = 0, d = 0, e = 0, f = 0, g = 0, *all[2] = {0, &e};
  struct request request = {(uintptr_t)&a};
  struct holder holder = {&b};
  union either either = {.in = &c};
  struct closure closure = {0, &d};
  struct derived derived = {{0}, &f};
  union word word = {&g};
  grow(&derived.base);
  use_word(&word.bits);
  submit(&request);
  send_bytes((const char *)&holder);
  use(&either);
  finish(&closure);
  use_all(all);
  switch (choice()) {
  case 0: assert(a == 0); break;
  case 1: assert(b == 0); break;
  case 2: assert(c == 0); break;
  case 3: assert(d == 0); break;
  case 4: assert(e == 0); break;
  case 5: assert(f == 0); break;
  case 6: assert(g == 0); break;
  }
}
