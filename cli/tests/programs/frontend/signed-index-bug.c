// expect: FALSE
// run: --64
void reach_error(void);
int main(void) { int a[3] = {1, 2, 3}, *p = a + 1; if (-1[p] == -3) reach_error(); return 0; }
