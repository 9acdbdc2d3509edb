// expect: FALSE
// run: --64
#include <assert.h>
#include <netinet/in.h>
#include <unistd.h>

int main(void) {
  struct sockaddr_in server = {.sin_family = AF_INET};
  int client = socket(AF_INET, SOCK_STREAM, 0);
  if (connect(client, (struct sockaddr *)&server, sizeof server)) return 1;
  assert(write(client, "hello", 5) != 2);
}
