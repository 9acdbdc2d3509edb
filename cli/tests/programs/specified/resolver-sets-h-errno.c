// expect: UNKNOWN
// run: --no-test-cases
// output: h_errno
#include <assert.h>
#include <netdb.h>

int main(void) {
  int *error = &h_errno;
  *error = 0;
  gethostbyname("no.such.invalid");
  assert(*error == 0);
}
