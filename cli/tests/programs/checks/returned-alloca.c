// expect: FALSE
// output: out of scope
char *f(void) { return __builtin_alloca(4); }
int main(void) {
  *f() = 0;
}
