// expect: UNKNOWN
// run: --64 --preset value-la
// output: the attribute 'cleanup'
extern void reach_error(void);
int n;
static void bye(int *p) { n++; }
int main(void) {
  for (int i = 0; i < 20; i++) { int t __attribute__((cleanup(bye))) = 0; }
  if (n == 20) reach_error();
}
