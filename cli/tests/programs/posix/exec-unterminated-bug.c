// expect: FALSE
#include <unistd.h>
int main(void) {
  char *arguments[] = {"sort", "-u"};
  return execvp(arguments[0], arguments);
}
