// expect: TRUE
// run: --checks default,uninitialized
struct item { char tag; short count; };
char get(const char *from) { return *from; }
int main(void) {
  struct item one, other;
  one.tag = one.count = other.tag = other.count = 1;
  char *left = (char *)&one, *right = (char *)&other;
  for (unsigned i = 0; i < sizeof one; i++) {
    int kept = left[i];
    left[i] = get(right + i);
    right[i] = (char)kept;
  }
  return one.count + other.count;
}
