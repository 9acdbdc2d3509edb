// expect: TRUE
// run: --checks default,leaks --sample p --steplimit 400M
// no-output: a test case
// Each block is held in another way when the process ends.
#include <stdio.h>
#include <stdlib.h>

static struct __attribute__((packed)) { char tag; void *block; } packed[2];
static int quit(void *argument) { exit(0); }
static void pair(void *left, int middle, void *right) {}

int main(void) {
  void *local = malloc(1);
  packed[1].block = malloc(2);
  setbuf(stdout, malloc(BUFSIZ));
  pair(malloc(3), quit(malloc(4)), malloc(5));
}
