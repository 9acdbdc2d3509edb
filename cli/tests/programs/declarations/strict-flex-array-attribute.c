// expect: FALSE
// output: error[out-of-bounds-write]
#include <stdlib.h>
struct packet { int size; char data[1] __attribute__((strict_flex_array(3))); };
int main(void) {
  struct packet *packet = malloc(sizeof *packet + 8);
  if (!packet) return 0;
  for (int i = 0; i < 8; i++) packet->data[i] = 0;
  free(packet);
}
