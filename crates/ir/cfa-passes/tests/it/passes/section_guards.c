// Reading the section of the static objects is unsupported.
// options: arm-none-eabi device
extern int _sbss, _ebss;
int main(void) { int *at = &_sbss; return at < &_ebss ? *at : 0; }
