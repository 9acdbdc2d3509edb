// expect: FALSE
// run: --target avr --device-memory 0x20-0xff
// output: null pointer dereference
unsigned __VERIFIER_nondet_uint(void);

struct port { char padding[0x24], data; };
int main(void) {
  volatile struct port *port = __VERIFIER_nondet_uint() ? (struct port *)0x20 : 0;
  port->data = 1;
}
