// expect: FALSE
#include <sys/wait.h>
#include <unistd.h>
static pid_t ended[2];
int main(void) {
  for (int i = 0; i < 3; i++)
    if (fork() == 0) _exit(0);
  for (pid_t child, *next = ended; (child = wait(NULL)) > 0;) *next++ = child;
}
