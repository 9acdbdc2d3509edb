// expect: FALSE
void __assert_func(const char *f, int l, const char *g, const char *e) { for (;;); }
int main(void) {
  __assert_func("f.c", 1, "main", "0");
}
