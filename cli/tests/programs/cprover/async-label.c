// expect: UNKNOWN
// output: the thread at the label
int x;
int main(void) {
__CPROVER_ASYNC_1: x = 1;
  __CPROVER_assert(x == 1, "");
}
