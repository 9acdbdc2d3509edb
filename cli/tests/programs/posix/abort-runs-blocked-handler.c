// expect: FALSE
// output: out-of-bounds-read
#include <signal.h>
#include <stdlib.h>
#include <unistd.h>
static int a[2], k = 5;
static void h(int s) { _exit(a[k]); }
int main(void) {
  sigset_t m; sigemptyset(&m); sigaddset(&m, SIGABRT);
  sigprocmask(SIG_BLOCK, &m, 0);
  signal(SIGABRT, h);
  abort();
}
