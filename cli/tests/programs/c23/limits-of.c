// expect: TRUE
// run: --64 -std=gnu23
// compilers: gcc-16
typedef unsigned char byte;
int main(void) {
  __VERIFIER_assert(_Maxof(byte) == 255 && _Minof(short) == -32768 && _Maxof(_BitInt(5)) == 15 && 0o17 == 15);
}
