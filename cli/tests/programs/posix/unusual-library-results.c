// expect: UNKNOWN
// run: --preset absint --verbose -D_GNU_SOURCE
// output: unknown [assertion] `assert(descriptor >= 0)`
// output: unknown [assertion] `assert(skipped == 0)`
// output: unknown [assertion] `assert(decoded < 128)`
// output: unknown [assertion] `assert(after_scan == 2)`
// output: unknown [assertion] `assert(after_message == 0)`
// output: unknown [assertion] `assert(option == -1)`
// output: unknown [assertion] `assert(number == -1)`
// output: unknown [assertion] `assert(number == 1)`
// output: unknown [assertion] `assert(number != -1)`
// Each assertion can fail with glibc on Linux.
#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>
#include <wchar.h>
int __VERIFIER_nondet_int(void);
int main(void) {
  char *arguments[] = {"p", "-ab", 0}, text[4];
  wchar_t wide[4];
  FILE *file;
  int number;
  switch (__VERIFIER_nondet_int()) {
  case 0:
    if (!(file = fmemopen(0, 16, "w+"))) break;
    int descriptor = fileno(file);
    assert(descriptor >= 0);
    break;
  case 1:
    if (!(file = fopen("/dev/null", "w"))) break;
    int skipped = fscanf(file, " ");
    assert(skipped == 0);
    break;
  case 2:
    if (!(file = fopen("input", "r,ccs=UTF-8"))) break;
    int decoded = fgetwc(file);
    assert(decoded < 128);
    break;
  case 3:
    errno = ENOENT;
    sscanf("", "%d", &number);
    int after_scan = errno;
    assert(after_scan == 2);
    break;
  case 4:
    errno = 0;
    getopt(2, arguments, "x");
    int after_message = errno;
    assert(after_message == 0);
    break;
  case 5:
    getopt(2, arguments, "ab");
    optind++;
    int option = getopt(2, arguments, "ab");
    assert(option == -1);
    break;
  case 6:
    number = wcstombs(text, L"\xE0001", 4);
    assert(number == -1);
    break;
  case 7:
    number = swprintf(wide, 4, L"%c", 0xe9);
    assert(number == 1);
    break;
  case 8:
    number = snprintf(0, 0, "%2147483648d", 1);
    assert(number != -1);
    break;
  }
}
