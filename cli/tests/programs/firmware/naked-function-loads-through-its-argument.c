// expect: UNKNOWN
// run: --target arm-none-eabi
// output: a naked function that accesses memory
__attribute__((naked)) int next(int *from) { __asm("ldr r0, [r0]\n adds r0, #1\n bx lr"); }
int main(void) { next(0); }
