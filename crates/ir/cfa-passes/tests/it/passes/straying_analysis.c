// The address of the store comes from `a`, but lies in `b`.
int a[2], b[2];
int main(void) {
  unsigned distance = (unsigned)b - (unsigned)a;
  *(int *)((unsigned)a + distance) = 1;
  return b[0];
}
