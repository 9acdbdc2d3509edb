// expect: UNKNOWN
// run: --checks assertions --bmc-incremental
// output: in another call
void reach_error(void);
unsigned long here(void) { int x; return (unsigned long)&x; }
unsigned long deeper(void) { return here(); }
int main(void) {
  unsigned long first = here();
  if (first != deeper()) reach_error();
}
