// Both symbols point into one new object.
// options: arm-none-eabi device
extern int _sbss, _ebss;
int main(void) { return &_ebss - &_sbss; }
