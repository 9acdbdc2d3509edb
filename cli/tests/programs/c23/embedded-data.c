// expect: TRUE
// run: --64 -std=gnu23
// compilers: gcc-15 gcc-16
static const unsigned char data[] = { 1,
#embed "." __gnu__::__base64__( \
"AP8r" \
"/w==")
, 2 };
int main(void) { __VERIFIER_assert(sizeof data == 6 && data[2] == 255 && data[3] == 43); }
