// expect: TRUE
#include <stdlib.h>
#include <string.h>
int main(void) {
  char language[6] = "";
  const char *value = getenv("LANG");
  if (value) strncpy(language, value, sizeof language - 1);
  return language[0];
}
