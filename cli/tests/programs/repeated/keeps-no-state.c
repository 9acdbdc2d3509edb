// expect: TRUE
// run: --function digit
// output: 'digit' is called once
#include <string.h>
static char digits[] = "0123456789";
static const char *last_error;
int digit(const char *text) {
  if (strlen(text) > strlen(digits)) last_error = "long";
  return digits[text[0] & 7];
}
