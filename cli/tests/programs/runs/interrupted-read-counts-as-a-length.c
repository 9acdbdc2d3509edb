// expect: FALSE
// run: --stop-on-fail --steplimit 2G --sample=./program
// output: let call number 1 of `read` be interrupted by SIGHUP (EINTR)
#include <errno.h>
#include <signal.h>
#include <unistd.h>
static void reload(int number) {}
int main(void) {
  int ends[2];
  char line[8];
  sigaction(SIGHUP, &(struct sigaction){.sa_handler = reload}, 0);
  if (pipe(ends)) return 1;
  pid_t child = fork();
  if (child <= 0) _exit(write(ends[1], "ok", 2) != 2);
  long length = read(ends[0], line, sizeof line - 1);
  if (length < 0 && errno != EINTR) return 1;
  line[length] = 0;
}
