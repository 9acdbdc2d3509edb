// expect: ERROR
// run: --target arm-none-eabi --interrupt handler,irq=5,priority=224 --priority-bits 3
// output: priority=224 does not fit in the device's 3 bits
void handler(void) {}
int main(void) {}
