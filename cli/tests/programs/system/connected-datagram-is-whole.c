// expect: UNKNOWN
// run: --64 --preset bmc-sat
// output: a part of a datagram
#include <assert.h>
#include <netinet/in.h>
#include <unistd.h>

int main(void) {
  struct sockaddr_in server = {.sin_family = AF_INET};
  int client = socket(AF_INET, SOCK_DGRAM, 0);
  if (connect(client, (struct sockaddr *)&server, sizeof server)) return 1;
  assert(write(client, "hello", 5) != 2);
}
