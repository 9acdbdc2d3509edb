// expect: TRUE
// run: --target arm-none-eabi
// Whichever argument `%d` takes, it has the right size.
int printf(const char *, ...);
int main(void) { printf("%s %zu %d", "sizes", sizeof(int), 7); }
