// expect: TRUE
#include <stdio.h>
#include <string.h>

int main(void) {
  puts(strsignal(2));
}
