// expect: TRUE
// run: -I musl
// output: no glibc
int main(void) {}
