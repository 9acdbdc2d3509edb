// expect: FALSE
#include <stdio.h>
int main(void) {
  fwrite("abc", 1, 5, stdout);
}
