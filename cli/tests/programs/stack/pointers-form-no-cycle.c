// expect: TRUE
#include <stdio.h>
#include <stdlib.h>

static void apply(void (*action)(void)) { action(); }
static void greet(void) { puts("hello"); }
static void repeat(void) { while (getchar() == '+') apply(greet); }
static void finish(void) { if (getchar() == '!') exit(1); }
void (*volatile first)(void) = repeat;

int main(void) {
  atexit(finish);
  first();
}
