// expect: TRUE
#include <errno.h>
#include <stdio.h>
#include <string.h>
int main(void) {
  char message[64];
  if (!fopen("input", "r")) fprintf(stderr, "%s\n", strcpy(message, strerror(errno)));
}
