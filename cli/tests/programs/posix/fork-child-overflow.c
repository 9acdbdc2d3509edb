// expect: FALSE
// ASan: stack-buffer-overflow in the child.
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>
static void serve(const char *greeting) {
  char reply[4];
  strcpy(reply, greeting);
  write(1, reply, 2);
}
int main(void) {
  pid_t child = fork();
  if (child == 0) { serve("hello"); _exit(0); }
  if (child > 0) waitpid(child, NULL, 0);
  return 0;
}
