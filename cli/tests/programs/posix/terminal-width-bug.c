// expect: FALSE
#include <string.h>
#include <sys/ioctl.h>
int main(void) {
  char rule[132];
  struct winsize window;
  if (ioctl(1, TIOCGWINSZ, &window) == 0) memset(rule, '-', window.ws_col);
}
