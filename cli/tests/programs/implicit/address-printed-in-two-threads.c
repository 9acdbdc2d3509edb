// expect: TRUE
// glibc gives each thread its own buffer for `inet_ntoa`.
#include <arpa/inet.h>
#include <pthread.h>
#include <stdio.h>

static void *show(void *unused) {
  struct in_addr address = {1};
  puts(inet_ntoa(address));
  return 0;
}
int main(void) {
  pthread_t thread;
  pthread_create(&thread, 0, show, 0);
  show(0);
  return pthread_join(thread, 0);
}
