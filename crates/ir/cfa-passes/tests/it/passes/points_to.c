// `a` and `b` share a pointer, and so a region; `c` has its own.
int a[2], b[2], c[2], choice;
int main(void) { int *either = choice ? a : b; return *either + *c; }
