// expect: TRUE
// run: --checks default,uninitialized
#include <stdio.h>
#include <unistd.h>

typedef struct { char type; short length; } header;

int main(void) {
  header table[2], *rows = table;
  table[0].type = table[0].length = table[1].type = table[1].length = 1;
  write(1, table, 8);
  write(1, rows, 2 * sizeof *rows);
  fwrite(rows, sizeof(header), 2, stdout);

  struct { header head; char data[2]; } packet;
  packet.head.type = packet.head.length = packet.data[0] = packet.data[1] = 1;
  write(1, &packet.head, sizeof packet);

  long double number = 1;
  fwrite(&number, sizeof number, 1, stdout);
}
