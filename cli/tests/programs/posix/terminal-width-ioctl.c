// expect: TRUE
// TIOCGWINSZ writes one struct winsize, and the width is clamped; clean under ASan.
#include <string.h>
#include <sys/ioctl.h>
int main(void) {
  char rule[133];
  struct winsize window;
  int width = ioctl(1, TIOCGWINSZ, &window) == 0 ? window.ws_col : 80;
  if (width > 132) width = 132;
  memset(rule, '-', width);
  rule[width] = 0;
  return rule[0];
}
