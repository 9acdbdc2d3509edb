// expect: UNKNOWN
// run: --target arm-none-eabi
// output: cannot be checked
// Without the formats of C99, newlib prints "zu" and takes the number as the string.
int printf(const char *, ...);
int main(void) { printf("%zu %s", sizeof(int), "bytes"); }
