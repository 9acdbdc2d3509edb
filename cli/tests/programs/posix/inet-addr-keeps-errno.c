// expect: TRUE
#include <arpa/inet.h>
#include <assert.h>
#include <errno.h>
int main(void) {
  errno = 0;
  assert(inet_addr("99999999999999999999999") == INADDR_NONE && errno == 0);
}
