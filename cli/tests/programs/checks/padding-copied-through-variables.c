// expect: TRUE
// run: --checks default,uninitialized
struct item { char tag; int count; };
static unsigned char get(const unsigned char *from) { return *from; }
static void put(char *to, char byte) { *to = byte; }
int main(void) {
  struct item original, copy;
  original.tag = 1;
  original.count = 2;
  for (unsigned i = 0; i < sizeof copy; i++) {
    unsigned char first = get((unsigned char *)&original + i), second;
    second = first;
    put((char *)&copy + i, (char)second);
  }
  return copy.count;
}
