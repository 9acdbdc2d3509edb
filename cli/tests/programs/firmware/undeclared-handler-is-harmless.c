// expect: TRUE
// run: --target arm-none-eabi
// output: the only interrupt handlers are 'on_byte'
static volatile unsigned head;
static char ring[16];

void on_byte(void) { head++; }

int main(void) {
  for (;;) ring[head % 16] = 0;
}
