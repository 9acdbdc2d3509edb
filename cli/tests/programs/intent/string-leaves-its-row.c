// expect: FALSE
// run: --64 --steplimit 3G
// output: 7 violations
#include <stdio.h>
#include <string.h>
static const char days[3][3] = {"Mon", "Tue", "We"};
static char names[4][8];
static struct { int count; char hosts[3][8]; } table;
static void copy(char *to, const char *from) { strcpy(to, from); }
static void put(char rows[][8], int index, const char *text) { snprintf(rows[index], 16, "%s", text); }
int main(void) {
  const char *text = "0123456789";
  char *host = table.hosts[0];
  switch (getchar()) {
  case 'a': strcpy(names[0], text); break;
  case 'b': memcpy(names[1], text, strlen(text)); break;
  case 'c': strcpy(&names[1][4], "1234"); break;
  case 'd': copy(names[2], text); break;
  case 'e': put(names, 1, text); break;
  case 'f': strcat(host, text); break;
  case 'g': puts(days[1]);
  }
  return 0;
}
