// expect: FALSE
#include <stdio.h>
#include <sys/utsname.h>
int main(void) {
  struct utsname system;
  int number;
  if (scanf("%d", &number) != 1) return uname(&system);
  return number % 1000 == 777 ? 10 / (number / 1000 - 4321) : 0;
}
