// expect: FALSE
// output: null-dereference
int main(void) {
  int *none = 0;
  __CPROVER_array_set(none, 1);
}
