// expect: UNKNOWN
// run: --preset absint --verbose -D_GNU_SOURCE
// output: unknown [assertion] `assert(result == 1)`
// output: unknown [assertion] `assert(result < 128)`
// Each assertion can fail with glibc on Linux.
#include <assert.h>
#include <stdio.h>
#include <wchar.h>
int __VERIFIER_nondet_int(void);
int main(void) {
  int result;
  switch (__VERIFIER_nondet_int()) {
  case 0:
    if (!(stdout = fopen("/dev/null", "w"))) break;
    result = fileno(stdout);
    assert(result == 1);
    break;
  case 1:
    ungetwc(0x20ac, stdin);
    result = getwchar();
    assert(result < 128);
    break;
  }
}
