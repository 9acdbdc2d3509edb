// expect: UNKNOWN
// run: --verbose --steplimit 300M
// output: unknown [use-after-free] `printf("%m
// `%m` prints the message for `errno`, whose translation looks for the variable LANGUAGE.
#include <locale.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

int main(void) {
  setlocale(LC_ALL, "");
  char *setting = malloc(16);
  if (!setting) return 1;
  strcpy(setting, "MODE=fast");
  putenv(setting);
  free(setting);
  printf("%m\n");
  return 0;
}
