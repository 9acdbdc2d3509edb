// expect: FALSE
// run: --64 --steplimit 3G
// output: 6 violations
// Nothing shows that these lengths mean more than the member.
#include <stdio.h>
#include <string.h>
struct account { int id; char name[8]; int is_admin; } accounts[2];
struct series { int values[4]; int count; } series;
static void clear(char *to, size_t size) {
  while (size--) *to++ = 0;
}
int main(void) {
  const char *text = "0123456789a";
  switch (getchar()) {
  case 'a': memcpy(&accounts[0].name, text, strlen(text) + 1); break;
  case 'b': memcpy(&accounts[0].name, text, getchar() == '!' ? 10 : 8); break;
  case 'c': memset(accounts[0].name, 0, sizeof accounts[0]); break;
  case 'd': clear(accounts[0].name, sizeof accounts[0].name + 1); break;
  case 'e': fgets(accounts[0].name, 12, stdin); break;
  case 'f': for (int i = 0; i <= 4; i++) series.values[i] = 0;
  }
  return 0;
}
