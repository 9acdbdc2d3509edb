// expect: UNKNOWN
// output: does `poll_device` restrict what `read_register` may read, write or return?
// output: does `announce` restrict what `on_receive` may read, write or return?
// Neither callback need write through its pointer, so a failure after such a write is a question.
#include <stddef.h>
static struct device { int bank, registers[4]; } device;
static int kinds[4];
void poll_device(int (*read_register)(void *device, size_t number)) {
  int value = read_register(&device, 2);
  device.registers[device.bank] = value;
}
int announce(void (*on_receive)(unsigned char *packet, size_t size)) {
  unsigned char packet[2] = {1, 2};
  on_receive(packet, sizeof packet);
  return kinds[packet[0]];
}
