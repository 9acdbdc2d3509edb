// expect: FALSE
// run: --32
extern void reach_error(void);
__attribute__((weak)) int hook(void) { return 1; }
int main(void) {
  if (hook() == 2) reach_error();
}
