// expect: TRUE
// In the locale "C" no message is translated, so the environment is not read.
#include <locale.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

int main(void) {
  setlocale(LC_ALL, "C");
  char *setting = malloc(16);
  if (!setting) return 1;
  strcpy(setting, "MODE=fast");
  putenv(setting);
  free(setting);
  perror("failed");
  return !strerror(2);
}
