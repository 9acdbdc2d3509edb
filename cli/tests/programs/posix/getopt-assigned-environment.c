// expect: UNKNOWN
// run: --preset bmc
// output: POSIXLY_CORRECT
#include <assert.h>
#include <unistd.h>
extern char **environ;
int main(void) {
  char *variables[] = {"POSIXLY_CORRECT=1", 0}, *arguments[] = {"tool", "file", "-a", 0};
  environ = variables;
  assert(getopt(3, arguments, "a") == -1);
}
