// expect: FALSE
void reach_error(void);
int length(void) { reach_error(); return 1; }
void f(int a[length()]) {}
int main(void) { f(0); }
