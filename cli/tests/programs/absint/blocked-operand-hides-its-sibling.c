// expect: UNKNOWN
// run: --steplimit 300M --no-test-cases
// output: blocked [out-of-bounds-read] `c[i]`
// gcc calls `both` first, and there starts with the last argument.
long sysconf(int);
int a[4], b[4], c[4];

int first(int x, int y) { return x; }

int both(int i) { return first(b[i], c[i]); }

int main(void) {
  int i = (int)sysconf(30) / 1024;
  a[i] ^= both(i);
}
