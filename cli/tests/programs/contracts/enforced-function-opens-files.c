// expect: TRUE
// run: --enforce-contract probe
// What the C library records about streams and descriptors is no part of a frame.
#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

int probe(void) __CPROVER_assigns() __CPROVER_ensures(1) {
  int file = open("a", O_RDONLY);
  if (file >= 0) close(file);
  FILE *stream = fopen("a", "r");
  if (!stream) return 0;
  int first = fgetc(stream);
  fclose(stream);
  return first;
}

int main(void) { probe(); }
