// expect: UNKNOWN
// run: --target arm-none-eabi
// output: cannot be checked
// newlib-nano prints "ld" and takes a part of the first number as the second.
int printf(const char *, ...);
int main(void) { printf("%lld %d", 5ll, 7); }
