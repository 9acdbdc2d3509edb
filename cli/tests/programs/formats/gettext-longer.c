// expect: UNKNOWN
// output: the translation of a message
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <libintl.h>
#include <locale.h>
int main(void) {
  char text[4];
  setlocale(LC_ALL, "");
  sprintf(text, gettext("yes"));
}
