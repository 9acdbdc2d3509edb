// expect: FALSE
// output: data race
// All 16 bytes of the address are read.
#include <arpa/inet.h>
#include <pthread.h>

static struct in6_addr peer;
static void *update(void *unused) {
  peer.s6_addr[3] = 1;
  return 0;
}
int main(void) {
  pthread_t updater;
  char text[64];
  pthread_create(&updater, 0, update, 0);
  inet_ntop(AF_INET6, &peer, text, sizeof text);
  return pthread_join(updater, 0);
}
