// expect: UNKNOWN
// run: --steplimit 300M --no-test-cases
// output: `b[i]`
// no-output: `b[i & 3]`
// Only the access in `dependent` is valid because the one in the first argument is.
long sysconf(int);
int a[4], b[4];

int first(int x, int y) { return x; }

int independent(int i) { return b[i & 3]; }

int dependent(int i) { return b[i]; }

int main(void) {
  int i = sysconf(84), j = sysconf(85);
  first(a[i], independent(i));
  first(a[j], dependent(j));
}
