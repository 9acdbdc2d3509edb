// expect: UNKNOWN
// run: --64 --steplimit 500M
// output: 10 open
// Each of these accesses may be meant to leave its member, or may be a fault.
#include <stdio.h>
#include <string.h>
struct frame { unsigned char to[6], from[6]; short type; } frame;
struct account { char name[8]; int is_admin; } account;
struct matrix { float first[2], second[2]; } matrix;
struct image { int width; short red[2], green[2]; } image;
struct entry { char name[8], mode[4], magic[6], version[2]; } entry;
static float trace(const float *cells) { return cells[0] + cells[3]; }
static void fill(void *to, size_t size) { memset(to, 1, size); }
int main(void) {
  char input[32] = "";
  size_t length = getchar() & 15;
  int total = 0;
  switch (getchar()) {
  case 'a': memcpy(frame.to, input, 12); break;
  case 'b': if (length <= sizeof account) memcpy(account.name, input, length); break;
  case 'c': fgets(account.name, sizeof account, stdin); break;
  case 'd': for (size_t i = 0; i < sizeof account; i++) total |= account.name[i]; break;
  case 'e': return trace(matrix.first) > 0;
  case 'f': fill(account.name, 10); break;
  case 'g': sprintf(entry.mode, "%04o", 0644); break;
  case 'h': strcpy(entry.magic, "ustar  "); break;
  case 'i': memcpy(input, frame.to, sizeof frame.to + length % 8); break;
  case 'j': memset(image.red + length % 2 * 2, 0, sizeof image.red);
  }
  return total;
}
