// expect: TRUE
// run: --target arm-none-eabi --device-memory 0x40000000+0x1000,0xe000e000+0x1000 -g3 -gdwarf-2 -pipe -c -x c -nostdlib -MMD --param max-inline-insns-single=500
#include <stdint.h>
void reach_error(void);
typedef struct { uint8_t size, bytes[7]; } Packet __attribute__((aligned(4)));
static struct { char kind; Packet packet; } message;
static uint32_t blocks = __builtin_bswap32(0x11223344);
int main(void) {
  if (sizeof message != 12 || message.packet.bytes[6] || blocks != 0x44332211) reach_error();
}
