// expect: TRUE
// The counter passes several constants of the program before it equals its limit.
#include <pthread.h>
int input(void);
static char line[16];
static unsigned length;
static void *consume(void *unused) {
  for (;;) {
    int byte = input();
    if (length == sizeof line) length = 0;
    line[length++] = byte == 4 || byte == 8 || byte == 12 ? 0 : byte;
  }
}
int main(void) {
  pthread_t thread;
  pthread_create(&thread, 0, consume, 0);
}
