// expect: FALSE
int main(void) {
#ifdef __CPROVER__
  __CPROVER_assert(0, "this is checked");
#endif
}
