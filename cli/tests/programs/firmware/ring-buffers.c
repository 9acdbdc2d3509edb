// expect: TRUE
// run: --target arm-none-eabi --device-memory 0x40000000-0x5fffffff --interrupt tick
static volatile unsigned *const data = (unsigned *)0x40004404;
struct ring { unsigned char data[100]; volatile unsigned head, tail; } received, sent;
static void put(struct ring *ring, int byte) {
  unsigned next = (ring->head + 1) % 100;
  if (next != ring->tail) ring->data[ring->head] = byte, ring->head = next;
}
static int get(struct ring *ring) {
  if (ring->head == ring->tail) return -1;
  int byte = ring->data[ring->tail];
  ring->tail = (ring->tail + 1) % 100;
  return byte;
}
void tick(void) { put(&received, *data), *data = get(&sent); }
int main(void) { for (;;) put(&sent, get(&received)); }
