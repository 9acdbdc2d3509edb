// expect: TRUE
// run: --64
// run: --32
#include <assert.h>
typedef enum __attribute__((packed)) { IDLE, BUSY = 255 } byte;
enum sign { LOW = -1, HIGH = 128 } __attribute__((packed));
enum __attribute__((packed)) wide { WIDE = 65536 };
struct frame { byte state; enum sign sign; };
int main(void) {
  byte b = BUSY;
  b++;
  assert(sizeof b == 1 && b == IDLE && sizeof(BUSY) == sizeof(int) && (enum sign)-1 < 0);
  assert(sizeof(enum sign) == 2 && sizeof(enum wide) == 4 && sizeof(struct frame) == 4);
}
