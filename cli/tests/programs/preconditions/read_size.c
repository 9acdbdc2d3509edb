// expect: FALSE
#include <unistd.h>
int main(void) {
  char b[8] = "abc";
  read(0, b, 9);
}
