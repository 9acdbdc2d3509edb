// expect: TRUE
#include <assert.h>
#include <ctype.h>
#include <locale.h>
#include <stdlib.h>
#include <strings.h>
int main(void) {
  setlocale(LC_ALL, "");
  assert(isalpha('a') && toupper('a') == 'A' && !strcasecmp("yes", "YES"));
  char text[] = "1.5 kg", *end;
  strtod(text, &end);
  return *end;
}
