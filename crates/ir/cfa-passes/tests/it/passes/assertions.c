// The division stays in the graph, behind a branch that is never taken.
// options: division-by-zero
void __assert_fail(const char *, const char *, unsigned, const char *);
int x;
int main(void) { 0 ? (void)0 : __assert_fail(0, 0, 0, 0); return 1 / x; }
