// expect: FALSE
// run: --32
extern void reach_error(void);
__attribute__((weak)) int limit = 1;
int main(void) {
  if (limit == 2) reach_error();
}
