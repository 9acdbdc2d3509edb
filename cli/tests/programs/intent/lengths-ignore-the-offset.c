// expect: UNKNOWN
// run: --64 --steplimit 500M
// output: 4 open
// Each length is made from the structure, but counts from its start, where the member does not lie.
#include <stddef.h>
#include <stdio.h>
#include <string.h>
struct user { int id; char name[8]; int is_admin; };
struct { struct user user; char more[64]; } all;
int main(void) {
  char input[64] = "";
  size_t length = getchar() & 15;
  switch (getchar()) {
  case 'a': return fread(all.user.name, 1, sizeof all.user, stdin) == 0;
  case 'b': memcpy(all.user.name, input, sizeof all.user + 1); break;
  case 'c': memcpy(all.user.name, input, sizeof all.user + length); break;
  case 'd': memcpy(all.user.name, input, offsetof(struct user, name) + length);
  }
  return 0;
}
