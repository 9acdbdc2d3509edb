// expect: FALSE
int main(void) {
  char a[2] = { 1, 2 }, b[3] = { 0 };
  __CPROVER_array_copy(b, a);
  __CPROVER_assert(b[2] == 0, "the rest has any value");
}
