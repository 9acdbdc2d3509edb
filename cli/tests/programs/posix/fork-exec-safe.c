// expect: TRUE
#include <assert.h>
#include <sys/wait.h>
#include <unistd.h>
static int is_child;
int main(void) {
  char *arguments[] = {"sort", "-u", NULL};
  pid_t child = fork();
  if (child < 0) return 1;
  if (child == 0) {
    is_child = 1;
    execvp(arguments[0], arguments);
    execl("/bin/sh", "sh", "-c", "sort -u", (char *)NULL);
    _exit(127);
  }
  int status;
  pid_t ended = waitpid(child, &status, 0);
  assert(!is_child && (ended == -1 || ended == child));
}
