// expect: FALSE
// run: --steplimit 300M
#include <fcntl.h>
#include <stdio.h>

int choice(void);

int main(void) {
  if (!fopen("/dev/null", "w") || open("/dev/null", O_WRONLY | O_APPEND) < 0) return 1;
  return getchar() / choice();
}
