// expect: ERROR
// run: --target arm-none-eabi --interrupt handler,irq=1 --interrupt handler,irq=0
// output: given twice with different values
void handler(void) {}
int main(void) {}
