// The store is unsupported if its address has left its object.
int a[2], b[2];
int main(void) {
  unsigned distance = (unsigned)b - (unsigned)a;
  *(int *)((unsigned)a + distance) = 1;
  return b[0];
}
