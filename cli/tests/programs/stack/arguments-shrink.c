// expect: TRUE
#include <stdio.h>

unsigned __VERIFIER_nondet_uint(void);

static unsigned factorial(unsigned n) { return n ? n * factorial(n - 1) : 1; }
static unsigned gcd(unsigned a, unsigned b) { return b ? gcd(b, a % b) : a; }
static unsigned bits(unsigned n) { return n == 0 ? 0 : 1 + bits(n >> 1); }

static void print(unsigned n) {
  if (n >= 10) print(n / 10);
  putchar('0' + n % 10);
}

static void choose(char *cells, int at) {
  if (at == 8) return;
  cells[at] = getchar();
  choose(cells, at + 1);
}

int main(void) {
  char cells[8];
  choose(cells, 0);
  print(factorial(__VERIFIER_nondet_uint() % 13));
  print(gcd(__VERIFIER_nondet_uint(), __VERIFIER_nondet_uint()) + bits(__VERIFIER_nondet_uint()));
}
