// expect: UNKNOWN
// run: --64 --steplimit 1G
// output: index is 6, length is 4
// `text` is first derived from `user.name`, and then gets the bytes of a pointer to the whole structure. The access is valid.
#include <string.h>
struct user { char name[4], city[8]; } user;
char *text, bytes[sizeof text];
int main(void) {
  char *whole = (char *)&user;
  memcpy(bytes, &whole, sizeof whole);
  text = user.name;
  memcpy(&text, bytes, sizeof text);
  text[6] = 1;
}
