// expect: TRUE
// no-output: translation
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <libintl.h>
#include <locale.h>
int main(void) {
  char text[4];
  strcpy(text, gettext("yes"));
}
