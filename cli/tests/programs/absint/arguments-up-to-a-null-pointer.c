// expect: TRUE
// run: --preset absint --stats
// no-output: Pass precise
// Even the first passes see that the model of `execl` reads no argument after the null pointer.
#include <unistd.h>

int main(void) {
  return execl("/bin/ls", "ls", "-l", "-a", NULL);
}
