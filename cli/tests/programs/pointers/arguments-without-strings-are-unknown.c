// expect: UNKNOWN
// run: --32 --checks assertions --preset absint
// run: --64 --checks assertions --preset memory
// output: the invariants do not exclude
// No character is read, so `argv` gets no strings. Its elements are still not null.
void reach_error(void);

int main(int argc, char **argv) {
  int count = 0;
  while (*argv++) count++;
  if (count == 2) reach_error();
}
