// expect: TRUE
// The last read and the last call take place before the block of their object ends.
static int get(const int *object) { return *object; }

int main(void) {
  int read = ({ int own = 1, *pointer = &own; *pointer; });
  int called = ({ int own = 1; get(&own); });
  return read - called;
}
