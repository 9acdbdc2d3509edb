// expect: TRUE
// run: --target arm-none-eabi --device-memory 0x40000000-0x5fffffff
// run: --32 --device-memory 0x40000000+0x20000000
// run: --64 --device-memory 0x40000000-0x5fffffff
// run: --target arm-none-eabi --device-memory 0x40000000-0x5fffffff --checks assertions
// output: Assumed: device memory (0x40000000-0x5fffffff)
unsigned __VERIFIER_nondet_uint(void);

struct uart { volatile unsigned status, data, fifo[8]; volatile struct { unsigned on : 1, mode : 3; } control; };
struct handle { struct uart *uart; int count; } handle;
static struct uart *const uarts[] = {(struct uart *)0x40001000, (struct uart *)0x40002000};
static void send(struct uart *uart, unsigned byte) { uart->data = byte, uart->control.mode = 2; }

int main(void) {
  unsigned i = __VERIFIER_nondet_uint();
  handle.uart = uarts[i & 1];
  send(handle.uart, 1);
  send((struct uart *)(0x40000000ul + 0x400 * (i % 4)), 2);
  ((volatile unsigned *)0x40003000)[i % 64] = handle.uart->fifo[i % 8];
}
